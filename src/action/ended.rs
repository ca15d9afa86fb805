//! How an action ended on a host: what it did, what it printed, or why it did not end well.

use std::time::Duration;

use crate::base::reason::{Code, Reason};
use crate::template::Value;
use crate::transport::{Answer, Done, LinkError, Work};

use super::check::{Missing, Prediction};
use super::permissions;
use super::words::{clip, exit_words, seconds};

/// What an action did.
#[derive(Debug)]
pub struct Applied {
    /// Whether the host is now different.
    pub changed: bool,
    /// `result` for the step's `outputs`.
    pub result: Value,
    /// What it printed, for the record.
    pub printed: Printed,
    /// A file of the host to be kept exactly as it is: its name among the run's artifacts, and its bytes.
    pub artifact: Option<(String, Vec<u8>)>,
}

impl Applied {
    /// Without anything printed or kept.
    pub(super) fn new(changed: bool, result: Value) -> Self {
        Self { changed, result, printed: Printed::default(), artifact: None }
    }
}

#[derive(Debug, Default)]
pub struct Printed {
    pub stdout: Vec<u8>,
    pub stderr: Vec<u8>,
    /// How many bytes of each are left out, between the head and the tail of it.
    pub omitted: [u64; 2],
    /// Something that it started was still running when it ended.
    pub background: bool,
    /// How it went, without a word of what was said: "status 403". A sensitive step tells only this.
    pub brief: Option<String>,
    /// A file that it edited, and the lines that went and came.
    pub diff: Option<(String, Vec<u8>)>,
    /// What people should know afterwards.
    pub note: Option<String>,
}

impl From<Done> for Printed {
    fn from(done: Done) -> Self {
        let Done { stdout, stderr, omitted, background, .. } = done;
        Self { stdout, stderr, omitted, background, ..Self::default() }
    }
}

/// Why an action did not end well.
#[derive(Debug, thiserror::Error)]
pub enum ActionError {
    /// It was carried out and failed; what the host said is there.
    #[error("{reason}")]
    Failed {
        code: Code,
        reason: String,
        /// With which code, if it was a command that ended.
        exit: Option<i32>,
        printed: Box<Printed>,
    },
    /// It was stopped at its timeout, on the host.
    #[error("stopped after {after:?}: {reason}")]
    TimedOut {
        /// The timeout.
        after: Duration,
        /// What was waited for.
        reason: String,
        printed: Box<Printed>,
    },
    /// It was ended before its time: by a person, or since another host could not be made ready.
    #[error("{reason}")]
    Cancelled { reason: String, printed: Box<Printed> },
    #[error(transparent)]
    Link(#[from] LinkError),
}

impl ActionError {
    pub fn failed(reason: impl Into<String>) -> Self {
        Self::Failed { code: Code::ActionFailed, reason: reason.into(), exit: None, printed: Box::default() }
    }

    /// The error as a reason. An exit code is what was found.
    pub fn reason(&self) -> Reason<String> {
        let reason = |code| Reason::new(code, self.to_string());
        match self {
            Self::Failed { code, exit, .. } => Reason { found: exit.map(|exit| exit.to_string()), ..reason(*code) },
            Self::TimedOut { .. } => reason(Code::TimedOut),
            Self::Cancelled { .. } => reason(Code::Cancelled),
            Self::Link(error) => error.reason(),
        }
    }

    pub fn printed(self) -> Printed {
        match self {
            Self::Failed { printed, .. } | Self::TimedOut { printed, .. } | Self::Cancelled { printed, .. } => *printed,
            Self::Link(_) => Printed::default(),
        }
    }
}

/// What one of our scripts did, or what it said when it failed.
pub(super) fn succeed(done: Done, work: &Work) -> Result<Done, ActionError> {
    let done = stopped(done, work)?;
    if done.exit == 0 {
        return Ok(done);
    }
    let said = String::from_utf8_lossy(&done.stderr);
    let reason = match said.trim() {
        "" => format!("exit {}", exit_words(done.exit)),
        text => clip(text),
    };
    Err(ActionError::Failed { code: Code::ActionFailed, reason, exit: Some(done.exit), printed: Box::new(done.into()) })
}

/// Whether it ended by itself: the host stopped it at its timeout, or since somebody asked for it.
pub(super) fn stopped(done: Done, work: &Work) -> Result<Done, ActionError> {
    if done.cancelled {
        let reason = "stopped on the host before it finished".to_owned();
        return Err(ActionError::Cancelled { reason, printed: Box::new(done.into()) });
    }
    if !done.timed_out {
        return Ok(done);
    }
    let said = clip(String::from_utf8_lossy(&done.stderr).trim());
    let idle = work.idle.filter(|_| done.idle);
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

/// What a look says that found something in the way. One that did not come to its end has found nothing.
pub(super) fn blocked(answer: &Answer) -> Result<Prediction, ActionError> {
    let why = clip(&String::from_utf8_lossy(&answer.stderr));
    if answer.timed_out {
        return Err(ActionError::failed(format!("the host did not answer in time: {why}")));
    }
    Ok(Prediction::Blocked(why, missing(answer.exit)))
}

/// What one of our scripts lacks that ends with this code.
pub(super) fn missing(exit: i32) -> Missing<'static> {
    match exit {
        permissions::NO_ROOM => Missing::Room,
        permissions::NOBODY => Missing::User,
        _ => Missing::Other,
    }
}
