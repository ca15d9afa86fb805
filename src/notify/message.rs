//! The message type, shared by all channels.

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use refloat_base::clock::Timestamp;
use refloat_base::health::area;
use refloat_base::reason::{ReasonCode, stored_code};
use refloat_http::is_url;

/// A message for people, in plain text.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Message {
    /// The same for a problem and its resolution; letters, digits and `-`.
    pub key: String,
    /// Without a topic, every channel gets it.
    pub topics: Vec<Topic>,
    pub status: MessageStatus,
    /// The code of the reason why runbooks are not ready.
    #[serde(default, deserialize_with = "stored_code")]
    pub code: Option<ReasonCode>,
    /// One line that is enough on a lock screen.
    pub subject: String,
    pub text: String,
    /// When it happened, which may be long before it is delivered.
    pub at: Timestamp,
    pub hosts: Vec<String>,
    pub runbooks: Vec<String>,
    #[serde(flatten)]
    pub about: MessageScope,
    /// The recipients of a mail who have it already.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub reached: Vec<String>,
    /// Whether it only opens or closes an alert, which a chat does not have. A message before it says the same.
    #[serde(skip)]
    pub is_echo: bool,
}

/// The subject of a message, as far as it decides which channels get it.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct MessageScope {
    /// A server's name for the inventory.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub inventory: Option<String>,
    /// The survey of the cluster.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub survey: Option<String>,
    /// The channel that does not work.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub channel: Option<String>,
}

impl MessageScope {
    pub fn inventory(name: Option<&str>) -> Self {
        Self { inventory: name.map(str::to_owned), ..Self::default() }
    }

    pub fn cluster(inventory: &str, survey: &str) -> Self {
        Self { survey: Some(survey.to_owned()), ..Self::inventory(Some(inventory)) }
    }
}

impl Message {
    /// A message about no host and no runbook.
    pub fn new(
        key: String,
        topics: Vec<Topic>,
        status: MessageStatus,
        subject: String,
        text: String,
        at: Timestamp,
    ) -> Self {
        let hosts = Vec::new();
        let runbooks = Vec::new();
        let reached = Vec::new();
        Self {
            key,
            topics,
            status,
            code: None,
            subject,
            text,
            at,
            hosts,
            runbooks,
            about: MessageScope::default(),
            reached,
            is_echo: false,
        }
    }

    /// The area of its cluster, or else those of its runbooks.
    pub(super) fn areas(&self) -> impl Iterator<Item = &str> {
        let names = if self.about.survey.is_some() { self.about.survey.as_slice() } else { &self.runbooks };
        names.iter().map(|name| area(name))
    }

    /// The subject behind a sign for its status, for chats.
    pub(super) fn headline(&self) -> String {
        let mark = match self.status {
            MessageStatus::Firing => "🔴",
            MessageStatus::Info => "🔵",
            MessageStatus::Resolved | MessageStatus::Test => "✅",
        };
        format!("{mark} {}", self.subject)
    }

    /// The text for chats, which show it below the subject: without a first line that the subject has.
    pub(super) fn body(&self) -> &str {
        let repeated = self.text.split_once('\n').filter(|(first, _)| self.subject.ends_with(&format!(": {first}")));
        repeated.map_or(&self.text, |(_, rest)| rest.trim_start())
    }

    /// The lines that end with a URL, each with it.
    pub(super) fn links(&self) -> impl Iterator<Item = (&str, &str)> {
        self.text.lines().filter_map(|line| Some((line, line.rsplit_once(": ").filter(|(_, url)| is_url(url))?.1)))
    }

    /// The same for each attempt to send this message, so that a receiver can drop a repetition.
    pub(super) fn id(&self) -> String {
        format!("{}-{}", self.key, self.at.0)
    }
}

/// The topic of a message.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "snake_case")]
pub enum Topic {
    /// A survey finds an outage, or the symptom of a runbook is present and no survey finds that clients are served.
    Outage,
    /// A part of a cluster has failed, but clients are served.
    Degraded,
    /// A host cannot be reached, or the state of a cluster is unknown.
    Unreachable,
    /// A runbook is not ready for another reason.
    Blocked,
    /// A runbook, a param, the inventory or a setting is invalid.
    Invalid,
    /// A run waits for an approval or an answer; only `refloat serve` sends this.
    Approval,
    /// A run has ended, in any way.
    Run,
    /// A run has failed, needs attention, or was interrupted.
    Failure,
    /// A run has left work for a host.
    Duty,
    /// The journal is running out of space.
    Storage,
}

/// Whether something begins or ends.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum MessageStatus {
    Firing,
    Resolved,
    /// Something has happened that leaves nothing open.
    Info,
    /// It only shows that the channel works, and leaves nothing open.
    Test,
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn chat_gets_the_summary_once() {
        let body = |subject: &str| {
            let text = "No leader.\n\nRead at 3.".to_owned();
            Message::new(String::new(), Vec::new(), MessageStatus::Firing, subject.into(), text, Timestamp(0))
                .body()
                .to_owned()
        };
        assert_eq!(body("Outage on prod: No leader."), "Read at 3.");
        assert_eq!(body("Outage on prod: No lea…"), "No leader.\n\nRead at 3.");
    }
}
