//! The pauses that other runs hold. A run leaves them in place, and ends those of the hosts that it has brought back.

use crate::closing::record_duties;
use crate::decide::hook_duties::HookDuties;
use crate::stored_run::StoredRun;
use refloat_base::hooks;
use refloat_base::ids::RunId;
use refloat_base::secret::Redactor;
use refloat_event::{Duty, RunHeader, RunState, RunTakeover, UnitPhase};
use refloat_journal::{Journal, JournalError};

/// The other runs of a journal.
pub struct OtherRuns {
    pub(crate) journal: Journal,
    /// This process, as the other runs record it.
    pub(crate) process: RunTakeover,
}

/// An earlier run of the same runbook that has stopped halfway.
pub struct StoppedRun {
    pub(crate) state: RunState,
    /// How it has stopped, such as `failed`.
    pub(crate) words: String,
    /// The command that finishes it.
    pub(crate) resume: String,
}

/// The open pause of another run.
pub(crate) struct OtherPause {
    pub(crate) run: RunId,
    pub(crate) duty: Duty,
    /// Whether this run has brought the host back into the service that the other one took it out of.
    pub(crate) is_back: bool,
}

/// Two inventories may have the same names for their hosts.
fn shares_hosts(one: &RunHeader, other: &RunHeader) -> bool {
    let names = one.locks.as_ref().zip(other.locks.as_ref()).map(|(one, other)| one.inventory == other.inventory);
    let files = one.origin.as_ref().zip(other.origin.as_ref()).map(|(one, other)| one.inventory == other.inventory);
    !one.drill && !other.drill && (names == Some(true) || files == Some(true))
}

fn shares_service(one: &RunHeader, other: &RunHeader) -> bool {
    one.runbook.split('/').next() == other.runbook.split('/').next()
        || one.locks.as_ref().zip(other.locks.as_ref()).is_some_and(|(one, other)| one.overlaps(other))
}

impl OtherRuns {
    /// The pauses of other runs on the hosts of this one, which has brought these hosts `back`.
    pub(crate) async fn pauses(&self, own: &RunHeader, back: &[String]) -> Result<Vec<OtherPause>, JournalError> {
        let mut all = Vec::new();
        for other in self.journal.owing(usize::MAX).await? {
            let header = other.state.header();
            let is_neighbour = header.run != own.run && shares_hosts(own, header);
            let pauses = other.state.open_duties().filter(|duty| is_neighbour && hooks::is_pause(&duty.step));
            all.extend(pauses.map(|duty| OtherPause {
                run: header.run.clone(),
                duty: duty.clone(),
                is_back: back.contains(&duty.host) && shares_service(own, header),
            }));
        }
        Ok(all)
    }

    /// Ends a pause whose host the run `by` has brought back. Unless that run has `taken` it over, the other run owes its
    /// lift. Returns what a person must then do.
    pub(crate) async fn release(&self, other: &OtherPause, by: &RunId, is_taken: bool) -> Option<String> {
        let OtherPause { run, duty, .. } = other;
        let lift = format!("{} is back, and still paused; to lift that: refloat duty {run}", duty.host);
        match Box::pin(self.record(other, by, is_taken)).await {
            Ok(is_owed) => is_owed.then_some(lift),
            Err(error) => {
                tracing::warn!("cannot update the pending work of run {run}: {error}");
                Some(format!("{lift} {}", duty.name()))
            }
        }
    }

    /// Returns whether the other run owes a lift now.
    async fn record(&self, other: &OtherPause, by: &RunId, is_taken: bool) -> Result<bool, JournalError> {
        let StoredRun { state, end, .. } = StoredRun::read(&self.journal, other.run.clone()).await?;
        let (hook, _) = hooks::of(&other.duty.step).unwrap_or(("", hooks::HookMoment::Pause));
        let redactor = Redactor::default();
        let why = format!("run {by} has brought the host back");
        let host = other.duty.host.as_str();
        let by = self.process.operator.clone();
        let duties = HookDuties { state: &state, hook, host, by, redactor: &redactor };
        // a host that has been silent ever since was never paused
        let pause = state.step(&other.duty.step, UnitPhase::Apply);
        let is_owed = !is_taken && pause.is_some_and(|pause| pause.hosts.contains(&other.duty.host));
        let events = if is_owed { duties.owe_lift(&why) } else { duties.end(&why) };
        record_duties(&self.journal.resume_from(&state, self.process.clone()).await?, events, end).await?;
        Ok(is_owed)
    }
}
