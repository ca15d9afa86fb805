//! Picks the one next step for a cluster whose lost servers are back: the duties of the run that gave them up. Pure.

use indexmap::IndexSet;

use crate::team::{Board, BoardRun, ServedCluster};
use refloat_base::health::AdvisedRecovery;
use refloat_report::PendingDuties;

/// Open duties on servers that can be reached.
pub(super) struct DueDuties<'a> {
    pub run: &'a BoardRun,
    pub servers: IndexSet<&'a str>,
}

/// The words for the duties of some runs.
pub(super) fn pending<'a>(runs: impl IntoIterator<Item = &'a BoardRun>) -> PendingDuties {
    PendingDuties::of(runs.into_iter().flat_map(|one| one.run.owed()).map(|duty| &duty.step))
}

/// The runs that have left duties on a cluster.
pub(super) fn owing<'a>(cluster: &'a ServedCluster, board: &'a Board) -> impl Iterator<Item = &'a BoardRun> + Clone {
    board.duties.iter().filter(|one| one.inventory.as_ref().is_some_and(|on| cluster.is_hit_by(&one.run.runbook, on)))
}

impl<'a> DueDuties<'a> {
    pub fn of(cluster: &'a ServedCluster, board: &'a Board) -> Option<Self> {
        let back = &cluster.reading.as_ref().filter(|reading| cluster.duties > 0 && !reading.back.is_empty())?.back;
        let mut runs = owing(cluster, board);
        let is_due = |one: &&BoardRun| one.run.duties.iter().any(|duty| back.contains(&duty.host));
        // a run may have known a server by its address
        let run = runs.clone().find(is_due).or_else(|| runs.next())?;
        Some(Self { run, servers: back.iter().map(String::as_str).collect() })
    }

    /// Whether a recovery would only fence these servers too.
    pub fn replaces(&self, recovery: &AdvisedRecovery) -> bool {
        let fenced = recovery.params.iter().filter(|(name, _)| *name != "servers");
        recovery.runbook.ends_with("/fence-returned")
            && fenced.flat_map(|(_, hosts)| hosts.split(',')).all(|host| self.servers.contains(host.trim()))
    }
}
