//! Chooses the run to resume: the named run, or else the newest resumable run, unless a later run has changed its hosts.

use std::collections::{BTreeSet, HashMap};

use crate::stored_run::{StoredRun, is_wanted};
use refloat_base::clock::Timestamp;
use refloat_base::ids::RunId;
use refloat_base::reason::ReasonCode;
use refloat_event::{Duty, RunHeader, RunMode, RunState, UnitState, Verdict};
use refloat_inventory::HostName;
use refloat_journal::{Journal, RunStatus, RunSummary};

use super::error::EngineError;

/// The end of a resumable run, and the hosts that other runs have changed since.
pub struct ResumableRun {
    /// `None` if the run was interrupted.
    pub verdict: Option<Verdict>,
    /// Whether the user named no run, and a newer one was passed over.
    pub is_older: bool,
    pub(super) changed: Changed,
}

pub async fn find(journal: &Journal, run: Option<&str>) -> Result<(RunId, ResumableRun), EngineError> {
    let named = match run {
        Some(run) => {
            let summary = journal.summary(&journal.find(run).await?).await?;
            can_resume(&summary)?;
            journal.is_ours(summary.run())?;
            Some(summary.run().clone())
        }
        None => None,
    };
    let mut others = Vec::new();
    let mut can = None;
    // skips dry runs, which cannot be resumed
    for run in journal.openings(|opened| (opened.mode == RunMode::Run).then(|| opened.run.clone())).await? {
        let Ok(summary) = journal.summary(&run).await else { continue };
        // a refused run is resumed only by its ID
        let refused = summary.status == RunStatus::Closed(Verdict::Refused);
        let meant = named.as_ref().map_or_else(|| !refused && journal.is_ours(&run).is_ok(), |named| *named == run);
        match can_resume(&summary) {
            Ok(verdict) if meant => {
                can = Some((summary, verdict));
                break;
            }
            _ => others.push(summary),
        }
    }
    let (summary, verdict) = can.ok_or(EngineError::NoneResumable)?;
    let is_older = named.is_none() && !others.is_empty();
    // older runs may have been resumed since
    others.extend(journal.resumed().await?);
    let run = summary.run();
    let changed = changed_since(&summary.state, &others);
    if named.is_some() {
        return Ok((run.clone(), ResumableRun { verdict, is_older, changed }));
    }
    let named = |other: &RunSummary| format!("run {} ({})", other.run(), other.state.header().runbook.escape_debug());
    let later = others.iter().find(|other| changed.values().any(|(_, run)| run == other.run()));
    let since = later.map(|later| {
        let hosts = changed.iter().filter(|(_, (_, run))| run == later.run()).map(|(host, _)| host.as_str());
        let hosts: Vec<&str> = hosts.collect::<BTreeSet<&str>>().into_iter().collect();
        format!("{} has changed {} since", named(later), hosts.join(", "))
    });
    let over = || others.iter().find(|other| other.state.has_taken_over(run));
    if let Some(since) = since.or_else(|| Some(format!("{} has taken over its hosts", named(over()?)))) {
        let runbook = summary.state.header().runbook.escape_debug().to_string();
        return Err(EngineError::Superseded { run: run.clone(), runbook, since });
    }
    Ok((run.clone(), ResumableRun { verdict, is_older, changed }))
}

/// The hosts of a run that later runs of the same runbook have changed, as far as those were not undone.
pub(super) async fn changed_by_same_runbook(journal: &Journal, of: &RunState) -> Result<Changed, EngineError> {
    let own = of.header();
    let is_later =
        |opened: &RunHeader| opened.mode == RunMode::Run && opened.runbook == own.runbook && opened.run > own.run;
    let mut later = Vec::new();
    for run in journal.openings(|opened| is_later(opened).then(|| opened.run.clone())).await? {
        later.extend(journal.summary(&run).await.ok().filter(|summary| !summary.state.was_undone()));
    }
    Ok(changed_since(of, &later))
}

/// Hosts that another run has changed, with the start of its last change and its ID.
type Changed = HashMap<String, (Timestamp, RunId)>;

/// The hosts of a run that other runs have changed after it. A run that started later counts as later whatever the
/// clock says, unless this one was resumed since.
fn changed_since(of: &RunState, others: &[RunSummary]) -> Changed {
    let mut ours = changed(of.units());
    // a start without an end may have come after a takeover, and never reached its host
    ours.extend(changed(of.units().filter(|unit| unit.end.is_some())));
    let run = &of.header().run;
    let went_on = !of.sessions().is_empty();
    let mut since = Changed::new();
    for other in others.iter().filter(|other| other.run() != run) {
        let began_later = !went_on && other.run() > run;
        for (host, at) in changed(other.state.units()) {
            let later = ours.get(host).is_some_and(|ours| began_later || at > *ours);
            if later && since.get(host).is_none_or(|(known, _)| at > *known) {
                since.insert(host.to_owned(), (at, other.run().clone()));
            }
        }
    }
    since
}

/// The hosts that these units may have changed, with the start of the last change.
fn changed<'a>(units: impl Iterator<Item = &'a UnitState>) -> HashMap<&'a str, Timestamp> {
    let hosts = units.filter(|unit| unit.is_change()).flat_map(|unit| {
        let of = &unit.start.unit;
        [of.about.as_deref(), of.on.as_deref()].into_iter().flatten().map(|host| (host, unit.started))
    });
    hosts.filter(|(host, _)| *host != HostName::CONTROLLER).collect()
}

/// Checks that a run can be resumed. Returns its verdict, if it has one.
fn can_resume(summary: &RunSummary) -> Result<Option<Verdict>, EngineError> {
    let state = &summary.state;
    let error = match summary.status {
        _ if state.header().mode == RunMode::Check => EngineError::WasCheck,
        RunStatus::Alive => EngineError::Running,
        RunStatus::Closed(Verdict::Cancelled) if state.was_undone() => EngineError::WasUndone,
        _ if state.was_undone() => EngineError::UndoIncomplete,
        RunStatus::CutOff => return Ok(None),
        RunStatus::Closed(Verdict::HandedOver) => EngineError::WasHandedOver,
        RunStatus::Closed(Verdict::Recovered | Verdict::Ready | Verdict::NotReady) => {
            if state.open_duties().next().is_some() { EngineError::OnlyDuties } else { EngineError::Done }
        }
        RunStatus::Closed(_)
            if state.closed().is_some_and(|(_, end)| end.reason.code == Some(ReasonCode::ServiceStarted)) =>
        {
            EngineError::WasDisturbed
        }
        RunStatus::Closed(verdict) => return Ok(Some(verdict)),
    };
    Err(error(summary.run().clone()))
}

impl StoredRun {
    /// The open duties with these names or hosts; all of them without a name. The name of a replaced duty is no mistake.
    pub fn duties(&self, wanted: &[String]) -> Result<Vec<Duty>, EngineError> {
        let open = || self.state.open_duties();
        let is_known = |name: &str| open().chain(self.replaced(wanted)).any(|duty| duty.is_called(name));
        if let Some(name) = wanted.iter().find(|name| !is_known(name)) {
            return Err(EngineError::NoDuty { name: name.clone(), open: open().map(Duty::name).collect() });
        }
        Ok(open().filter(|duty| is_wanted(duty, wanted)).cloned().collect())
    }
}
