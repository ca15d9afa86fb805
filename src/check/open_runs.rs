//! Finds the runs that lock the hosts of a diagnosis. It needs no journal.

use std::sync::Arc;
use std::time::Duration;

use futures_util::future::join_all;
use indexmap::{IndexMap, IndexSet};

use refloat_base::ids::RunId;
use refloat_exec::Record;
use refloat_transport::{Link, Locks};
use refloat_view::OpenRun;

const TIMEOUT: Duration = Duration::from_secs(5);

/// Returns the runs, and a warning that names the hosts without an answer.
pub async fn open_runs(links: &[Arc<dyn Link>]) -> (Vec<OpenRun>, Option<String>) {
    let read = async |link: &Arc<dyn Link>| tokio::time::timeout(TIMEOUT, link.locks()).await.ok()?.ok();
    let all: Vec<_> = links.iter().map(|link| link.host()).zip(join_all(links.iter().map(read)).await).collect();
    let mute: Vec<&str> = all.iter().filter(|(_, locks)| locks.is_none()).map(|(host, _)| *host).collect();
    let warning = (!mute.is_empty()).then(|| format!("cannot tell whether a run has locked {}", mute.join(", ")));
    (merge(all.into_iter().filter_map(|(host, locks)| Some((host, locks?)))), warning)
}

fn merge<'a>(hosts: impl Iterator<Item = (&'a str, Locks)>) -> Vec<OpenRun> {
    let mut all: IndexMap<String, OpenRun> = IndexMap::new();
    for (host, locks) in hosts {
        for (holder, text) in locks.holders.into_iter().filter(|(holder, _)| RunId::parse(&holder.run).is_some()) {
            let new = || OpenRun { run: holder.run.clone(), owner: holder.owner, ..OpenRun::default() };
            let it = all.entry(holder.run.clone()).or_insert_with(new);
            it.age_seconds = it.age_seconds.max(holder.since.map(|since| since.as_secs()));
            if it.hosts.last().is_none_or(|last| last != host) {
                it.hosts.push(host.to_owned());
            }
            let Record { runbook, stage, owed, given_up, backed_up } = Record::parse(&text);
            if it.runbook.is_none() && !runbook.is_empty() {
                (it.runbook, it.stage, it.backed_up) = (Some(runbook), stage, backed_up);
                it.given_up = owed.into_iter().chain(given_up).collect::<IndexSet<_>>().into_iter().collect();
            }
        }
    }
    all.into_values().collect()
}
