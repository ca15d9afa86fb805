//! The result of an action on a host: its change and output, or its error.

use std::time::Duration;

use refloat_base::reason::{Reason, ReasonCode};
use refloat_template::Value;
use refloat_transport::{CommandAnswer, LinkError, UnitWork, WorkResult};

use super::check::{MissingResource, Prediction};
use super::permissions;
use super::words::{clip, exit_words, seconds};

/// The result of a successful action.
#[derive(Debug)]
pub struct ActionResult {
    pub changed: bool,
    /// `result` for the step's `outputs`.
    pub result: Value,
    pub printed: ActionOutput,
    /// A file to store verbatim as an artifact of the run: its name and bytes.
    pub artifact: Option<(String, Vec<u8>)>,
}

impl ActionResult {
    /// A result without output or artifact.
    pub(super) fn new(changed: bool, result: Value) -> Self {
        Self { changed, result, printed: ActionOutput::default(), artifact: None }
    }
}

#[derive(Debug, Default)]
pub struct ActionOutput {
    pub stdout: Vec<u8>,
    pub stderr: Vec<u8>,
    /// The number of bytes cut from the middle of stdout and of stderr.
    pub omitted: [u64; 2],
    /// Whether a process that it started was still running when it ended.
    pub background: bool,
    /// A summary without any output of the host, such as "status 403". A sensitive step shows only this.
    pub brief: Option<String>,
    /// The path and diff of an edited file.
    pub diff: Option<(String, Vec<u8>)>,
    /// A note for the operator.
    pub note: Option<String>,
}

impl From<WorkResult> for ActionOutput {
    fn from(done: WorkResult) -> Self {
        let WorkResult { stdout, stderr, omitted, background, .. } = done;
        Self { stdout, stderr, omitted, background, ..Self::default() }
    }
}

#[derive(Debug, thiserror::Error)]
pub enum ActionError {
    /// The action ran and failed.
    #[error("{reason}")]
    Failed {
        code: ReasonCode,
        reason: String,
        /// The exit code, if a command ended.
        exit: Option<i32>,
        printed: Box<ActionOutput>,
    },
    /// The host stopped the action at its timeout.
    #[error("stopped after {after:?}: {reason}")]
    TimedOut {
        after: Duration,
        /// Detail, such as the condition that it waited for.
        reason: String,
        printed: Box<ActionOutput>,
    },
    /// The operator cancelled the action, or staging failed on another host.
    #[error("{reason}")]
    Cancelled { reason: String, printed: Box<ActionOutput> },
    #[error(transparent)]
    Link(#[from] LinkError),
}

impl ActionError {
    pub fn failed(reason: impl Into<String>) -> Self {
        Self::Failed { code: ReasonCode::ActionFailed, reason: reason.into(), exit: None, printed: Box::default() }
    }

    /// Converts the error to a reason, with the exit code as `found`.
    pub fn reason(&self) -> Reason<String> {
        let reason = |code| Reason::new(code, self.to_string());
        match self {
            Self::Failed { code, exit, .. } => Reason {
                found: exit.map(|exit| exit.to_string()),
                brief: exit.map(|exit| format!("{} with exit {exit}", code.words())),
                ..reason(*code)
            },
            Self::TimedOut { .. } => reason(ReasonCode::TimedOut),
            Self::Cancelled { .. } => reason(ReasonCode::Cancelled),
            Self::Link(error) => error.reason(),
        }
    }

    pub fn printed(self) -> ActionOutput {
        match self {
            Self::Failed { printed, .. } | Self::TimedOut { printed, .. } | Self::Cancelled { printed, .. } => *printed,
            Self::Link(_) => ActionOutput::default(),
        }
    }
}

/// Turns a cancel, timeout or non-zero exit of a built-in script into an error.
pub(super) fn succeed(done: WorkResult, work: &UnitWork) -> Result<WorkResult, ActionError> {
    let done = stopped(done, work)?;
    if done.exit == 0 {
        return Ok(done);
    }
    let said = String::from_utf8_lossy(&done.stderr);
    let reason = match said.trim() {
        "" => format!("exit {}", exit_words(done.exit)),
        text => clip(text),
    };
    Err(ActionError::Failed {
        code: ReasonCode::ActionFailed,
        reason,
        exit: Some(done.exit),
        printed: Box::new(done.into()),
    })
}

/// Turns a cancel or timeout into an error.
pub(super) fn stopped(done: WorkResult, work: &UnitWork) -> Result<WorkResult, ActionError> {
    if done.cancelled {
        let reason = "stopped on the host before it finished".to_owned();
        return Err(ActionError::Cancelled { reason, printed: Box::new(done.into()) });
    }
    if !done.timed_out {
        return Ok(done);
    }
    let said = clip(String::from_utf8_lossy(&done.stderr).trim());
    let idle = if done.idle { work.idle } else { None };
    let after = Duration::from_millis(done.millis);
    let printed = Box::new(done.into());
    Err(match idle {
        Some(idle) => {
            let silent = format!("no output for {}", seconds(idle));
            let reason = if said.is_empty() { silent } else { format!("{silent}: {said}") };
            ActionError::TimedOut { after, reason, printed }
        }
        None => ActionError::TimedOut { after: work.timeout, reason: said, printed },
    })
}

/// The prediction for a check script that failed. A timeout is an error, not an obstacle.
pub(super) fn blocked(answer: &CommandAnswer) -> Result<Prediction, ActionError> {
    let why = clip(&String::from_utf8_lossy(&answer.stderr));
    if answer.timed_out {
        return Err(ActionError::failed(format!("the host did not answer in time: {why}")));
    }
    Ok(Prediction::Blocked(why, missing(answer.exit)))
}

/// Maps the exit code of a built-in script to the missing resource.
pub(super) fn missing(exit: i32) -> MissingResource<'static> {
    match exit {
        permissions::NO_ROOM => MissingResource::Room,
        permissions::READ_ONLY => MissingResource::WritableMount,
        permissions::SHARED_FOLDER => MissingResource::SafeFolder,
        permissions::NOBODY => MissingResource::User,
        _ => MissingResource::Other,
    }
}
