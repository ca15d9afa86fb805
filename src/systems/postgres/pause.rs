//! A pause of Patroni, and what its end would do to the copies.
//!
//! A resume is a failover. Patroni makes each server follow the one with its lock, rewinds those that cannot, and keeps
//! no copy. If no server has the lock, it promotes a standby.

use super::advice::set::ServerSet;
use super::advice::view::PostgresView;
use super::model::{PostgresRole, PostgresServer};
use refloat_quorum::HostSet;

/// Gives each server the pause of its cluster. A stopped Patroni has only an old note of it, and a blank server none.
pub fn share(servers: &mut [PostgresServer]) {
    let all = ServerSet::of(servers).that(|server| server.patroni.is_some());
    let current = all.that(|server| !server.manager_stopped && server.role != PostgresRole::Blank);
    let is_paused = if current.some() { current } else { all }.any(|server| server.manager_paused);
    servers.iter_mut().filter(|server| server.patroni.is_some()).for_each(|server| server.manager_paused = is_paused);
}

/// The member that has Patroni's lock, if any API names one.
pub fn lock_holder<'a>(view: &PostgresView<'a>) -> Option<&'a str> {
    view.managed.0.iter().find_map(|server| server.patroni.as_ref()?.leader.as_deref())
}

pub fn has_lock(view: &PostgresView<'_>, server: &PostgresServer) -> bool {
    server.patroni.as_ref().is_some_and(|own| Some(&*own.name) == lock_holder(view))
}

/// The worst that a resume may do now.
#[derive(Debug)]
pub enum PatroniResume {
    /// No primary runs. The standbys lack commits of `newer`.
    Promotes {
        newer: HostSet,
    },
    /// These primaries run, and none is shown to have the lock.
    Demotes {
        writers: HostSet,
    },
    /// The `others` have or can take commits that the leader lacks.
    Rewinds {
        leader: HostSet,
        others: HostSet,
    },
    /// The `others` cannot be compared with the leader.
    MayRewind {
        leader: HostSet,
        others: HostSet,
    },
    LosesNothing {
        leader: HostSet,
    },
}

impl PatroniResume {
    pub fn of(view: &PostgresView<'_>) -> Self {
        let PostgresView { writers, ahead, rivals, own_writes, silent, unread, unknown, damaged, unproven, .. } = view;
        let holder = writers.that(|server| has_lock(view, server) && !server.manager_stopped);
        let doubted = silent.and(&[unread, unknown, damaged, unproven, &view.uncompared]);
        let doubted: HostSet = doubted.names().iter().chain(view.missing.iter().map(|hint| &hint.name)).collect();
        let newer = writers.and(&[ahead, rivals, own_writes]).but(&[&holder, unproven]);
        let leader = holder.names();
        if !writers.some() {
            Self::Promotes { newer: view.newer.names() }
        } else if !holder.some() {
            Self::Demotes { writers: writers.names() }
        } else if newer.some() {
            Self::Rewinds { leader, others: newer.names() }
        } else if !doubted.is_empty() {
            Self::MayRewind { leader, others: doubted }
        } else {
            Self::LosesNothing { leader }
        }
    }
}
