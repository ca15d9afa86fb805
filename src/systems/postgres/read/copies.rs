//! The copies that runs have kept, compared with the primary.

use super::ask::{CONTROL, ScriptLines, ask};
use super::wal;
use crate::copies::{self, CopyForm, CopyListing, CopyStanding, DataCopy, LogEnd, SetAside};
use crate::host::InspectedHost;
use crate::postgres::inputs::PostgresVars;
use crate::postgres::model::{PostgresRole, PostgresServer};
use crate::system::InspectionContext;
use refloat_base::task::join_all;

pub async fn read(
    hosts: &[(InspectedHost<'_>, PostgresVars)],
    servers: &mut [PostgresServer],
    context: &InspectionContext,
) {
    let writers: Vec<usize> =
        (0..servers.len()).filter(|n| servers[*n].running && servers[*n].role == PostgresRole::Primary).collect();
    let leader = if let [only] = writers[..] { Some(only) } else { None };
    let primary = leader.map(|n| (&hosts[n].0, &servers[n]));
    let each = hosts.iter().zip(&*servers).map(|((host, _), server)| async move {
        let mut listed = copies::of_server(host, &server.data, context.copies).await?;
        if context.copies {
            for copy in listed.iter_mut().flat_map(|all| &mut all.copies) {
                compare(host, server, copy, primary).await;
            }
        }
        Some(listed)
    });
    let mut all = join_all(each.collect::<Vec<_>>()).await;
    if let Some(n) = leader {
        let found = empty_start(&servers[n], all.iter().flatten().flatten());
        if let Some(Ok(own)) = &mut all[n] {
            own.empty_start = found.map(Ok);
            own.end = if context.copies { servers[n].lsn.clone().map(LogEnd::Lsn) } else { None };
        }
    }
    for (server, copies) in servers.iter_mut().zip(all) {
        server.copies = copies;
    }
}

/// The latest data that was set aside before `initdb` made the primary. Its system identifier begins with that time.
fn empty_start<'a>(primary: &PostgresServer, all: impl Iterator<Item = &'a CopyListing>) -> Option<SetAside> {
    let made = i64::try_from(primary.system.parse::<u64>().ok()? >> 32).ok()?;
    // pg_upgrade also begins with `initdb`
    let is_older = |copy: &&DataCopy| {
        copy.made <= made && matches!(copy.form, CopyForm::Postgres { version } if version == primary.version)
    };
    let older: Vec<&DataCopy> = all.flat_map(|listing| &listing.copies).filter(is_older).collect();
    let copy = *older.iter().max_by_key(|copy| &copy.run)?;
    let hosts = older.iter().filter(|other| other.run == copy.run).map(|other| &other.host).collect();
    Some(SetAside { copy: Box::new(copy.clone()), hosts })
}

/// Reads the WAL of a copy as that of a stopped server.
async fn compare(
    host: &InspectedHost<'_>,
    owner: &PostgresServer,
    copy: &mut DataCopy,
    primary: Option<(&InspectedHost<'_>, &PostgresServer)>,
) {
    if !matches!(copy.form, CopyForm::Postgres { .. }) {
        return;
    }
    let user = owner.user.clone();
    let bin = owner.bin.clone();
    let mut server =
        PostgresServer { user, bin, data: copy.path.clone(), role: PostgresRole::Fenced, ..PostgresServer::default() };
    let host = host.within(120);
    let Ok(control) = ask(&host, &server, CONTROL, &[]).await else { return };
    if !matches!(wal::read(&host, &mut server, &control, &ScriptLines::default()).await, Ok(None)) {
        return;
    }
    copy.end = server.lsn.clone().map(LogEnd::Lsn);
    if let Some((host, primary)) = primary {
        let theirs =
            if server.commit_mark.is_empty() { None } else { wal::mark(host, primary, server.last_commit).await.ok() };
        copy.standing = standing(&server, primary, theirs.as_deref());
    }
}

/// `theirs` is the primary's mark in the place of the copy's last commit.
fn standing(copy: &PostgresServer, primary: &PostgresServer, theirs: Option<&str>) -> CopyStanding {
    if copy.system.is_empty() || primary.system.is_empty() {
        return CopyStanding::Unknown;
    }
    // the timeline of that commit, which may be an earlier one of the copy
    let line = |server: &PostgresServer| {
        server.forks.iter().find(|fork| fork.at > copy.last_commit).map_or(server.timeline, |fork| fork.timeline)
    };
    let is_on_line =
        copy.system == primary.system && line(copy) == line(primary) && copy.last_commit <= primary.last_record;
    match theirs.filter(|mark| !mark.starts_with("unread")) {
        Some(mark) if copy.system == primary.system && mark == copy.commit_mark => CopyStanding::Contained,
        // two standbys that are promoted apart take the same number
        None if is_on_line && copy.forks.iter().all(|fork| primary.forks.contains(fork)) => CopyStanding::Contained,
        None if copy.commit_mark.is_empty() && copy.system == primary.system => CopyStanding::Unknown,
        _ => CopyStanding::Differs,
    }
}
