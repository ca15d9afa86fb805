//! Tells whether a service that a run has started or stopped is still so.

use std::time::Duration;

use super::Change;
use crate::check::{MissingResource, Prediction};
use crate::probe::fact;
use crate::{ActionError, PreparedAction as _};
use refloat_transport::HostReader;

/// The time to read why it has ended.
const TIMEOUT: Duration = Duration::from_secs(20);

/// A step's effect on a service.
#[derive(Clone, Debug)]
pub struct ServiceChange {
    pub name: String,
    /// False if the step stops it.
    pub starts: bool,
    pub(super) wanted: Change,
}

impl ServiceChange {
    /// Whether a started service is down now, or a stopped one runs.
    pub async fn is_reversed(&self, look: &dyn HostReader) -> Result<bool, ActionError> {
        match self.wanted.check(look).await? {
            Prediction::WouldChange(_) => Ok(true),
            Prediction::Blocked(why, missing) if !matches!(missing, MissingResource::Service) => {
                Err(ActionError::failed(why))
            }
            _ => Ok(false),
        }
    }

    /// Why a started service does not run, or ends after each start. None if it runs, or if that cannot be read.
    pub async fn has_ended(&self, look: &dyn HostReader, since_start: Duration) -> Option<String> {
        let Change { name, login, .. } = &self.wanted;
        let is_down = self.is_reversed(look).await.unwrap_or_default();
        let exit = fact::last_exit_of(look, login, name, TIMEOUT).await;
        let is_recent = exit.age_seconds.is_none_or(|age| age <= since_start.as_secs() + 1);
        if exit.failed == Some(true) && is_recent {
            return Some(format!("{name} has ended: {}", exit.reason.as_deref().unwrap_or("it failed")));
        }
        is_down.then(|| format!("{name} no longer runs"))
    }
}
