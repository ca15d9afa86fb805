//! Reasons for a failure, a refusal or the end of a run: a code for programs, and a sentence for people.
//!
//! Codes are promised to users, so they are only ever added. Sentences are free to change, so no decision reads them.

use std::fmt;

use schemars::JsonSchema;
use serde::{Deserialize, Deserializer, Serialize};

use super::secret::{Redacted, Redactor};

/// The kind of a reason.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
#[schemars(rename = "reason-code")]
pub enum ReasonCode {
    /// A guard does not hold.
    GuardFailed,
    /// A guard cannot be judged.
    GuardUnknown,
    /// The outage that the runbook is for is not there.
    SymptomAbsent,
    /// The condition of a `wait` is not met.
    WaitUnmet,
    /// The guards of `repeat` do not hold after its last round.
    RepeatUnmet,
    /// `verify` or `done_when` does not hold after the action.
    VerifyFailed,
    /// A gate or an approver said no, or nobody answered.
    GateRefused,
    /// The facts have changed since a question, and the run's steps still have the old values.
    FactsChanged,
    /// A way of `quorum` lacks a backup, or a question about a loss.
    AdviceUnmet,
    /// Something has started a service that must stay stopped.
    ServiceStarted,
    /// A `pick` cannot choose its hosts.
    PickFailed,
    /// The steps of the runbook have no hosts.
    NoHosts,
    /// A probe of `gather` found nothing.
    ProbeFailed,
    /// A probe of `gather` cannot be asked.
    ProbeUnknown,
    /// A watched log did not show the expected lines in time.
    LogUnmatched,
    /// A watched log showed a line of `never`.
    LogForbidden,
    /// A log cannot be read.
    LogUnreadable,
    /// The command of a `run` step failed.
    CommandFailed,
    /// Another action failed.
    ActionFailed,
    /// An action cannot be carried out as the host is now.
    ActionBlocked,
    /// An action was stopped at its timeout.
    TimedOut,
    /// The output of a step cannot be parsed, or was not stored.
    BadOutput,
    /// More hosts failed than the step tolerates.
    TooManyFailures,
    /// A template, an expression or a selector cannot be evaluated.
    BadExpression,
    /// The data that a step would send to the host is too large or malformed.
    Unsendable,
    /// Content that must be identical differs between hosts.
    NotIdentical,
    /// The host lacks a program.
    MissingProgram,
    /// The folder in which a step runs is missing or closed.
    MissingFolder,
    /// The host lacks a user or a group.
    MissingUser,
    /// A disk lacks the space.
    NoSpace,
    /// refloat cannot keep its records on the host.
    NoRecords,
    /// The host cannot be reached.
    Unreachable,
    /// The host refused the login.
    LoginRefused,
    /// The host's key is unknown or has changed.
    HostKey,
    /// The login works, but its shell is unusable.
    LoginUnusable,
    /// sudo, doas or su refused.
    BecomeRefused,
    /// sudo, doas or su needs a password that works.
    PasswordNeeded,
    /// The connection stands, but allows no further session.
    NoSession,
    /// The connection was lost during a request.
    ConnectionLost,
    /// The work has certainly not started.
    NotStarted,
    /// The work may have run, and nobody can tell.
    OutcomeUnknown,
    /// Another run holds the lock of a runbook or a host.
    Locked,
    /// The plan or a step has changed since it was shown or started.
    PlanChanged,
    /// The hosts or the journal contradict what this process knows of the run.
    Conflict,
    /// A person marked the step as failed.
    MarkedFailed,
    /// Not everything could be undone.
    UndoFailed,
    /// A host is past the point of no return.
    NoReturn,
    /// The verification of the run has not held since a duty.
    Unproved,
    /// A runbook, a param or the inventory is invalid.
    Invalid,
    /// Other users can change a file of the run.
    UntrustedFile,
    /// The journal cannot be used.
    NoJournal,
    /// A job waited too long for a server to start or resume it.
    Expired,
    /// Another error on the controller.
    ControllerError,
    /// A person cancelled the run.
    Cancelled,
    /// A person had the run undone.
    Undone,
    /// The process left before the end of the run.
    Detached,
    /// A check supposes params that do not fit a system in trouble.
    NotRehearsed,
    /// A dry run found nothing in the way.
    Ready,
    /// The run came to its end.
    Done,
    /// The run came to its end, and its symptom is still there.
    SymptomRemains,
    /// The run came to its end, and got no answer on whether its symptom is gone.
    SymptomUnknown,
    /// An `end` step has handed the work over to a person.
    HandedOver,
}

impl ReasonCode {
    /// The code as a phrase: `missing program`.
    pub fn words(self) -> String {
        self.to_string().replace('-', " ")
    }
}

impl fmt::Display for ReasonCode {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.serialize(f)
    }
}

/// Reads a stored code. A code of a later release counts as none.
pub fn stored_code<'de, D: Deserializer<'de>>(deserializer: D) -> Result<Option<ReasonCode>, D::Error> {
    Ok(ReasonCode::deserialize(serde_json::Value::deserialize(deserializer)?).ok())
}

/// A reason. Events hold it with [`Redacted`] texts, and flatten it, so `reason` stays the sentence in JSON.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Reason<T = Redacted> {
    #[serde(rename = "reason")]
    pub text: T,
    /// `None` if a release without codes stored it.
    #[serde(default, deserialize_with = "stored_code", skip_serializing_if = "Option::is_none")]
    pub code: Option<ReasonCode>,
    /// The guard, path, program or lock that it is about. It holds no measurement.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub subject: Option<T>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub expected: Option<T>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub found: Option<T>,
    /// The sentence for channels. It has no text of a host, so nothing that extends `text` extends it.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub brief: Option<T>,
    /// The unreachable hosts that it follows from.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub unreachable: Vec<String>,
}

impl<T> Reason<T> {
    /// The same reason with other texts.
    fn map<U>(&self, convert: impl Fn(&T) -> U) -> Reason<U> {
        Reason {
            text: convert(&self.text),
            code: self.code,
            subject: self.subject.as_ref().map(&convert),
            expected: self.expected.as_ref().map(&convert),
            found: self.found.as_ref().map(&convert),
            brief: self.brief.as_ref().map(&convert),
            unreachable: self.unreachable.clone(),
        }
    }
}

impl<T: fmt::Display> Reason<T> {
    /// All that a channel gets of it: the sentence that was written for channels, or else the code.
    pub fn brief(&self) -> String {
        let code = || self.code.map_or_else(|| "see the details".to_owned(), ReasonCode::words);
        self.brief.as_ref().map_or_else(code, ToString::to_string)
    }
}

impl Reason<String> {
    pub fn new(code: ReasonCode, text: impl Into<String>) -> Self {
        Self { text: text.into(), code: Some(code), ..Self::default() }
    }

    /// A reason whose sentence has no text of a host, so that channels get it too.
    pub fn own(code: ReasonCode, text: impl Into<String>) -> Self {
        let text = text.into();
        Self::new(code, text.clone()).briefly(text)
    }

    /// Sets the sentence for channels.
    pub fn briefly(self, brief: impl Into<String>) -> Self {
        Self { brief: Some(brief.into()), ..self }
    }

    pub fn about(self, subject: impl Into<String>) -> Self {
        Self { subject: Some(subject.into()), ..self }
    }

    /// Puts words before the sentence.
    pub fn prefixed(self, prefix: impl fmt::Display) -> Self {
        Self { text: format!("{prefix}: {}", self.text), ..self }
    }

    /// The first reason, with the sentences of all.
    pub fn join(all: impl IntoIterator<Item = Self>) -> Option<Self> {
        all.into_iter().reduce(|first, next| Self { text: format!("{}; {}", first.text, next.text), ..first })
    }

    /// The reason without secrets.
    pub fn redact(&self, redactor: &Redactor) -> Reason {
        self.map(|text| redactor.redact(text.as_str()))
    }
}

impl Reason {
    pub fn as_str(&self) -> &str {
        self.text.as_str()
    }

    /// A copy to build on.
    pub fn draft(&self) -> Reason<String> {
        self.map(ToString::to_string)
    }
}

impl<T: fmt::Display> fmt::Display for Reason<T> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.text.fmt(f)
    }
}

impl Redactor {
    /// A reason without details.
    pub fn reason(&self, code: ReasonCode, text: impl Into<String>) -> Reason {
        Reason::new(code, text).redact(self)
    }
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn reads_other_releases() {
        for stored in [json!({ "reason": "why" }), json!({ "reason": "why", "code": "from-the-future" })] {
            let reason: Reason = serde_json::from_value(stored).expect("a reason");
            assert_eq!((reason.as_str(), reason.code), ("why", None));
        }
    }

    #[test]
    fn joined_sentence_never_reaches_the_brief() {
        let quote = || Reason::new(ReasonCode::CommandFailed, "exit 1: Marten-12");
        assert_eq!(quote().brief(), "command failed");
        let both = Reason::join([Reason::own(ReasonCode::Locked, "locked by run 1"), quote()]).expect("a reason");
        assert_eq!(both.brief(), "locked by run 1");
    }

    #[test]
    fn redacts_every_text() {
        let redactor = Redactor::default();
        let secret = || "hunter22".to_owned();
        redactor.learn(&secret().into());
        let reason =
            Reason { expected: Some(secret()), found: Some(secret()), ..Reason::new(ReasonCode::Locked, secret()) };
        let stored = json!(reason.about(secret()).redact(&redactor)).to_string();
        assert_eq!(stored.matches("[secret]").count(), 4, "{stored}");
    }
}
