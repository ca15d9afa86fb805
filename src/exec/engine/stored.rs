//! A run that was read from the journal, for a process that continues it.

use refloat_base::ids::RunId;
use refloat_event::{Duty, Event, EventKind, RunEnd, RunState, RunTakeover};
use refloat_journal::{Journal, JournalError};

use super::error::EngineError;

/// A run as the last process left it.
pub struct StoredRun {
    pub id: RunId,
    pub state: RunState,
    /// The run's own end, ignoring later duties.
    pub(super) end: Option<RunEnd>,
}

impl StoredRun {
    pub(super) async fn read(journal: &Journal, id: RunId) -> Result<Self, JournalError> {
        let events = journal.events(&id).await?;
        Ok(Self { id, state: RunState::fold(&events)?, end: own_end(&events) })
    }

    /// The open duties with these names or hosts; all of them without a name. The name of a replaced duty is no mistake.
    pub fn duties(&self, wanted: &[String]) -> Result<Vec<Duty>, EngineError> {
        let open = || self.state.open_duties();
        let is_known = |name: &str| open().chain(self.replaced(wanted)).any(|duty| duty.is_called(name));
        if let Some(name) = wanted.iter().find(|name| !is_known(name)) {
            return Err(EngineError::NoDuty { name: name.clone(), open: open().map(Duty::name).collect() });
        }
        Ok(open().filter(|duty| is_wanted(duty, wanted)).cloned().collect())
    }

    /// The duties with these names or hosts that a later run has replaced.
    pub fn replaced<'a>(&'a self, wanted: &'a [String]) -> impl Iterator<Item = &'a Duty> {
        self.state.duties().iter().filter(|duty| duty.replaced_by().is_some() && is_wanted(duty, wanted))
    }
}

fn is_wanted(duty: &Duty, wanted: &[String]) -> bool {
    wanted.is_empty() || wanted.iter().any(|name| duty.is_called(name))
}

/// Returns the run's own end, ignoring the sessions of `refloat duty`.
fn own_end(events: &[Event]) -> Option<RunEnd> {
    let mut duty = false;
    let mut end = None;
    for event in events {
        match &event.kind {
            EventKind::RunResumed(resumed) => duty = resumed.verb == RunTakeover::DUTY,
            EventKind::RunClosed(closed) if !duty => end = Some((**closed).clone()),
            _ => {}
        }
    }
    end
}
