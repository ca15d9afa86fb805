//! Tells whether a service that a run has started has ended since.

use std::time::Duration;

use super::Change;
use crate::Ready as _;
use crate::check::Prediction;
use crate::probe::fact;
use refloat_transport::HostReader;

/// The time to read why it has ended.
const TIMEOUT: Duration = Duration::from_secs(20);

/// A step's effect on a service.
pub struct ServiceChange {
    pub name: String,
    /// None if the step stops it.
    pub started: Option<StartedService>,
}

/// A service that should run.
#[derive(Clone, Debug)]
pub struct StartedService(pub(super) Change);

impl StartedService {
    /// Why it does not run, or ends after each start. None if it runs, or if that cannot be read.
    pub async fn has_ended(&self, look: &dyn HostReader, since_start: Duration) -> Option<String> {
        let Change { name, login, .. } = &self.0;
        let is_down = matches!(self.0.check(look).await, Ok(Prediction::WouldChange(_)));
        let exit = fact::last_exit_of(look, login, name, TIMEOUT).await;
        let is_recent = exit.age_seconds.is_none_or(|age| age <= since_start.as_secs() + 1);
        if exit.failed == Some(true) && is_recent {
            return Some(format!("{name} has ended: {}", exit.reason.as_deref().unwrap_or("it failed")));
        }
        is_down.then(|| format!("{name} no longer runs"))
    }
}
