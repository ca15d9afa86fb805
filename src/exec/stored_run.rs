//! A run that was read from the journal, for a process that continues it.

use refloat_base::ids::RunId;
use refloat_event::{Duty, Event, EventKind, RunEnd, RunState, RunTakeover};
use refloat_journal::{Journal, JournalError};

/// A run as the last process left it.
pub struct StoredRun {
    pub id: RunId,
    pub state: RunState,
    /// The run's own end, ignoring later duties.
    pub(crate) end: Option<RunEnd>,
}

impl StoredRun {
    pub(crate) async fn read(journal: &Journal, id: RunId) -> Result<Self, JournalError> {
        let events = journal.events(&id).await?;
        Ok(Self { id, state: RunState::fold(&events)?, end: own_end(&events) })
    }

    /// The duties with these names or hosts that a later run has replaced.
    pub fn replaced<'a>(&'a self, wanted: &'a [String]) -> impl Iterator<Item = &'a Duty> {
        self.state.duties().iter().filter(|duty| duty.replaced_by().is_some() && is_wanted(duty, wanted))
    }
}

pub(crate) fn is_wanted(duty: &Duty, wanted: &[String]) -> bool {
    wanted.is_empty() || wanted.iter().any(|name| duty.is_called(name))
}

/// Returns the run's own end, ignoring the sessions of `refloat duty`. A resume that was killed has left it without one.
fn own_end(events: &[Event]) -> Option<RunEnd> {
    let mut duty = false;
    let mut end = None;
    for event in events {
        match &event.kind {
            EventKind::RunResumed(resumed) => {
                duty = resumed.verb == RunTakeover::DUTY;
                end.take_if(|_| resumed.verb == RunTakeover::RESUME);
            }
            EventKind::RunClosed(closed) if !duty => end = Some((**closed).clone()),
            _ => {}
        }
    }
    end
}
