//! Finds the runs that lock the hosts of a diagnosis, or have stopped halfway there. It needs no journal.

use std::sync::Arc;
use std::time::Duration;

use indexmap::{IndexMap, IndexSet};

use refloat_base::ids::RunId;
use refloat_base::task::join_all;
use refloat_exec::UnfinishedRun;
use refloat_transport::{Link, LockListing, RunRecord};
use refloat_view::{OpenRun, PauseView};

const TIMEOUT: Duration = Duration::from_secs(5);

/// Returns the runs, and a warning that names the hosts without an answer.
pub async fn open_runs(links: &[Arc<dyn Link>]) -> (Vec<OpenRun>, Option<String>) {
    let read = async |link: &Arc<dyn Link>| tokio::time::timeout(TIMEOUT, link.locks()).await.ok()?.ok();
    let all: Vec<_> = links.iter().map(|link| link.host()).zip(join_all(links.iter().map(read)).await).collect();
    let mute: Vec<&str> = all.iter().filter(|(_, locks)| locks.is_none()).map(|(host, _)| *host).collect();
    let warning = (!mute.is_empty()).then(|| format!("cannot tell whether a run is open on {}", mute.join(", ")));
    (merge(all.into_iter().filter_map(|(host, locks)| Some((host, locks?)))), warning)
}

/// The runs that lock a host come first, and then the newest.
fn merge<'a>(hosts: impl Iterator<Item = (&'a str, LockListing)>) -> Vec<OpenRun> {
    let mut all: IndexMap<String, OpenRun> = IndexMap::new();
    for (host, locks) in hosts {
        for holder in &locks.holders {
            let open = on(&mut all, &holder.run, host);
            (open.stopped, open.owner) = (false, holder.owner.clone());
            open.age_seconds = open.age_seconds.max(holder.since.map(|since| since.as_secs()));
        }
        for kept in locks.records.iter().filter(|kept| UnfinishedRun::parse(kept).is_open()) {
            let heir = heir(kept, &locks);
            let record = UnfinishedRun::parse(kept);
            let open = on(&mut all, heir, host);
            add_leftovers(open, &record, host);
            if heir == kept.run && open.runbook.is_none() && !record.runbook.is_empty() {
                describe(open, record);
            }
        }
    }
    let mut all: Vec<OpenRun> = all.into_values().filter(|open| RunId::parse(&open.run).is_some()).collect();
    all.sort_by(|one, other| (one.stopped, &other.run).cmp(&(other.stopped, &one.run)));
    all
}

/// The entry of a run that is open on this host.
fn on<'a>(all: &'a mut IndexMap<String, OpenRun>, run: &str, host: &str) -> &'a mut OpenRun {
    let new = || OpenRun { run: run.to_owned(), stopped: true, ..OpenRun::default() };
    let open = all.entry(run.to_owned()).or_insert_with(new);
    add(&mut open.hosts, host.to_owned());
    open
}

fn add<T: PartialEq>(list: &mut Vec<T>, item: T) {
    if !list.contains(&item) {
        list.push(item);
    }
}

/// The run that answers for a record now: the last unfinished one among those that have taken it over, or else its own.
fn heir<'a>(mut kept: &'a RunRecord, locks: &'a LockListing) -> &'a str {
    for _ in &locks.records {
        let is_next = |record: &&RunRecord| {
            kept.successor.as_ref() == Some(&record.run) && UnfinishedRun::parse(record).closed.is_none()
        };
        let Some(next) = locks.records.iter().find(is_next) else { break };
        kept = next;
    }
    &kept.run
}

fn add_leftovers(open: &mut OpenRun, record: &UnfinishedRun, host: &str) {
    for path in &record.set_aside {
        add(&mut open.set_aside, format!("{host}:{path}"));
    }
    for pause in &record.paused {
        let hook = pause.hook.clone();
        let host = pause.host(host).to_owned();
        let lift = pause.lift.clone();
        add(&mut open.paused, PauseView { hook, host, lift });
    }
}

fn describe(open: &mut OpenRun, record: UnfinishedRun) {
    let UnfinishedRun { runbook, owner, stage, owed, given_up, backed_up, closed, handed_over, .. } = record;
    open.handed_over = handed_over;
    (open.runbook, open.stage, open.backed_up, open.closed) = (Some(runbook), stage, backed_up, closed);
    open.given_up = owed.into_iter().chain(given_up).collect::<IndexSet<_>>().into_iter().collect();
    if open.owner.is_empty() {
        open.owner = owner.unwrap_or_default();
    }
}
