//! The note in which a promoted standby keeps the timeline that its failover has ended. With it, anybody can fence an old primary
//! that comes back. Without it, the promotion may have been the mistake.

use futures_util::future::join_all;
use serde::Deserialize;

use super::model::{Role, Server, Vars};
use crate::host::Host;
use crate::raft::given_up::{Fences, read_note};
use crate::refusal::Refusals;
use crate::words::refusals::postgres::NotGivenUp;
use refloat_base::ids::RunId;
use refloat_quorum::HostSet;

#[derive(Clone, Debug, Deserialize)]
pub struct Note {
    run: String,
    timeline: u64,
}

fn is_writer(it: &Server) -> bool {
    it.running && it.role == Role::Primary
}

pub(super) async fn read(hosts: &[(Host<'_>, Vars)], servers: &mut [Server]) {
    let promoted = hosts.iter().zip(servers).filter(|(_, it)| is_writer(it) && !it.forks.is_empty());
    let each = promoted.map(|((host, _), it)| async move {
        let is_sound = |note: &Note| RunId::parse(&note.run).is_some();
        it.note = read_note(host, &it.data, is_sound).await.and_then(Result::ok);
    });
    join_all(each.collect::<Vec<_>>()).await;
}

/// A note counts if its server has the newest timeline, and has left the noted one last.
pub(super) fn fences(servers: &[Server]) -> Fences {
    let Some(new) = servers.iter().filter(|it| is_writer(it)).max_by_key(|it| it.timeline) else {
        return Fences::default();
    };
    let left = new.forks.iter().map(|fork| fork.timeline).max();
    let Some(note) = new.note.as_ref().filter(|note| Some(note.timeline) == left) else { return Fences::default() };
    let such = |holds: &dyn Fn(&Server) -> bool| -> HostSet {
        servers.iter().filter(|it| it.system == new.system && holds(it)).map(|it| it.name.clone()).collect()
    };
    Fences {
        run: Some(note.run.clone()),
        due: such(&|it| is_writer(it) && it.timeline == note.timeline && it.manager.is_empty()),
        done: such(&|it| matches!(it.role, Role::Standby | Role::Fenced)),
        waiting: HostSet::new(),
    }
}

/// The reason why these servers need no fence; otherwise empty.
pub(super) fn needless(servers: &[Server], named: &HostSet) -> Refusals {
    let mut refusals = Refusals::default();
    refusals.on(named.without(&fences(servers).due), NotGivenUp::Another);
    refusals
}
