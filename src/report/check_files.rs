//! The result of checking one runbook, for metrics and `JUnit`.

use refloat_base::clock::Timestamp;
use refloat_event::RunState;

/// A dry run, or why there is none.
pub struct CheckedBook<'a> {
    /// The runbook: its name, or its file if the name cannot be read.
    pub name: &'a str,
    /// The dry run.
    pub state: Result<&'a RunState, NotCheckedReason>,
}

/// Why a runbook was not checked.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum NotCheckedReason {
    /// Its text or its inventory is wrong, or there is no journal.
    NotBegun,
    /// The check was ended before its turn.
    Ended,
}

impl NotCheckedReason {
    pub(super) fn words(self) -> &'static str {
        match self {
            Self::NotBegun => "invalid runbook or inventory, or the journal is unavailable",
            Self::Ended => "not checked: the check was cancelled",
        }
    }
}

impl CheckedBook<'_> {
    pub(super) fn seconds(&self) -> f64 {
        let took = self.state.ok().and_then(|state| Some(state.closed()?.0.since(state.opened())));
        took.unwrap_or_default().as_secs_f64()
    }

    /// When it had looked at everything.
    pub(super) fn ended(&self) -> Option<Timestamp> {
        let state = self.state.ok().filter(|state| state.ready().is_some())?;
        state.closed().map(|(at, _)| at)
    }

    pub(super) fn is_ready(&self) -> bool {
        self.state.is_ok_and(|state| state.ready() == Some(true))
    }
}
