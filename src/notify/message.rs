//! A message, the same for every channel.

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::base::clock::Timestamp;
use crate::base::reason::{Code, stored_code};

/// A message for people, in plain text.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct Message {
    /// The same for a problem and its resolution; letters, digits and `-`.
    pub key: String,
    /// What it is about. Without a topic, every channel gets it.
    pub topics: Vec<Topic>,
    pub status: Status,
    /// The code of the reason why runbooks are not ready.
    #[serde(default, deserialize_with = "stored_code")]
    pub code: Option<Code>,
    /// One line that is enough on a lock screen.
    pub subject: String,
    pub text: String,
    /// When it happened, which may be long before it is delivered.
    pub at: Timestamp,
    pub hosts: Vec<String>,
    pub runbooks: Vec<String>,
}

impl Message {
    /// The same for each attempt to send this message, so that a receiver can drop a repetition.
    pub(super) fn id(&self) -> String {
        format!("{}-{}", self.key, self.at.0)
    }
}

/// What a message is about.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "snake_case")]
pub enum Topic {
    /// The symptom of a runbook is present.
    Outage,
    /// A runbook needs a host that cannot be reached.
    Unreachable,
    /// A runbook is not ready for another reason.
    Blocked,
    /// A runbook, a param or the inventory is invalid.
    Invalid,
    /// A gate waits for approvers; only `refloat serve` sends this.
    Approval,
}

/// Whether something begins or ends.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Status {
    Firing,
    Resolved,
    /// It only shows that the channel works, and leaves nothing open.
    Test,
}
