//! The events of a run's history. Their texts are redacted, and output is stored beside the journal as a [`BlobRef`].

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};

use super::approval::Vote;
use super::blob::BlobRef;
use super::note::{NoteCode, ShownOrigin};
use super::outcome::{Forecast, Outcome, StepOutcome};
use super::question_key::QuestionKey;
use super::run::{RunEnd, RunHeader, RunTakeover};
use super::unit::{OutputStream, Unit, UnitPhase, UnitStart};
use refloat_base::clock::Timestamp;
use refloat_base::digest::Digest;
use refloat_base::ids::{RunId, UnitKey};
use refloat_base::reason::Reason;
use refloat_base::secret::{Redacted, RedactedJson};

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Event {
    /// From 1, without gaps.
    pub seq: u64,
    /// The controller's wall clock, for people. Nothing is decided by it.
    pub at: Timestamp,
    #[serde(flatten)]
    pub kind: EventKind,
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(tag = "event", rename_all = "snake_case")]
pub enum EventKind {
    /// The run began. Always the first event.
    RunOpened(Box<RunHeader>),
    /// Another process took the run over: after a crash, a detach, or an end that left something to do.
    RunResumed(RunTakeover),
    /// A host answered with its facts.
    HostReached { host: String, facts: BTreeMap<String, Redacted> },
    /// A host did not answer. `help` suggests a fix.
    HostUnreachable {
        host: String,
        #[serde(flatten)]
        reason: Reason,
        #[serde(default, skip_serializing_if = "Option::is_none")]
        help: Option<Redacted>,
    },
    /// A step began. Fixes its `hosts`, and for a `for_each` the number of `items` and their values: `list` has an object for
    /// each item, by host (`""` for a step without hosts). `pass` counts the iterations of the enclosing loops (items and
    /// batches), outermost first.
    StepOpened {
        step: String,
        phase: UnitPhase,
        title: Redacted,
        why: Option<Redacted>,
        action: String,
        hosts: Vec<String>,
        items: Option<u32>,
        #[serde(default, skip_serializing_if = "Vec::is_empty")]
        pass: Vec<u32>,
        #[serde(default, skip_serializing_if = "Option::is_none")]
        list: Option<RedactedJson>,
        /// Why values in `list` are unknown, by JSON pointer. Earlier versions did not record it.
        #[serde(default, skip_serializing_if = "Option::is_none")]
        unknown: Option<BTreeMap<String, Redacted>>,
        /// The text of numbers in `list` such as `1.10`, by JSON pointer.
        #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
        spellings: BTreeMap<String, Redacted>,
        /// Whether the step has `retry`, so that a failed attempt need not be its last.
        #[serde(default, skip_serializing_if = "std::ops::Not::not")]
        retries: bool,
    },
    /// Units are about to start. Durable before any of them touches a host.
    UnitsStarted { units: Vec<UnitStart> },
    /// The position of a log when a unit started, as an opaque cursor.
    CursorTaken { key: UnitKey, log: Redacted, cursor: RedactedJson },
    /// The position of a log for the watch of `step`, if that watch does not start with a unit. The cursor is opaque.
    LogNoted {
        step: String,
        #[serde(default, skip_serializing_if = "Vec::is_empty")]
        pass: Vec<u32>,
        host: String,
        cursor: RedactedJson,
    },
    /// A unit's output. `omitted` bytes between head and tail were dropped, on the host or since the disk here is full.
    UnitOutput { key: UnitKey, stream: OutputStream, blob: BlobRef, omitted: u64, tail: Redacted },
    /// A unit ended. Later steps may read `outputs`; `millis` is measured where it ran.
    UnitEnded {
        key: UnitKey,
        #[serde(flatten)]
        outcome: Outcome,
        outputs: RedactedJson,
        /// Why outputs are unknown, by JSON pointer.
        #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
        unknown: BTreeMap<String, Redacted>,
        /// The text of numbers in `outputs` such as `1.10`, by JSON pointer.
        #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
        spellings: BTreeMap<String, Redacted>,
        /// Whether `outputs` is complete, with hidden values listed in `unknown`. Earlier versions left out the outputs that the
        /// author named.
        #[serde(default, skip_serializing_if = "std::ops::Not::not")]
        whole: bool,
        /// The unit is proved to have left the host unchanged.
        #[serde(default, skip_serializing_if = "std::ops::Not::not")]
        untouched: bool,
        /// The outputs that come from a private file, and are not shown.
        #[serde(default, skip_serializing_if = "Vec::is_empty")]
        private: Vec<String>,
        /// Four hexadecimal digits by which a resume recognises the values of a sensitive `gather`.
        #[serde(default, skip_serializing_if = "Option::is_none")]
        fingerprint: Option<String>,
        millis: u64,
    },
    /// A person set the outcome of a unit that is open or ended `unknown`.
    UnitMarked {
        key: UnitKey,
        #[serde(flatten)]
        outcome: Outcome,
        by: String,
    },
    /// `check` only: the forecast for a unit. `perhaps`: the step that must run before its `when` is known. `sends`: the text
    /// that would be sent to the host, if requested.
    UnitForeseen {
        unit: Unit,
        forecast: Forecast,
        #[serde(default, skip_serializing_if = "Option::is_none")]
        perhaps: Option<String>,
        #[serde(default, skip_serializing_if = "Option::is_none")]
        sends: Option<Redacted>,
    },
    /// A guard was evaluated. `silent`: hosts that did not answer and are not proved dead. `reads`: the values that it read, by
    /// path. `asked`: the query sent to the host.
    GuardJudged {
        step: String,
        guard: Redacted,
        host: Option<String>,
        verdict: GuardVerdict,
        seen: Redacted,
        /// If `seen` is only `true`: the values behind it.
        #[serde(default, skip_serializing_if = "Option::is_none")]
        values: Option<Redacted>,
        message: Option<Redacted>,
        #[serde(default, skip_serializing_if = "Vec::is_empty")]
        silent: Vec<String>,
        #[serde(default, skip_serializing_if = "RedactedJson::is_empty")]
        reads: RedactedJson,
        #[serde(default, skip_serializing_if = "Option::is_none")]
        asked: Option<Redacted>,
    },
    /// A target was picked at run time. `reads`: the values that the choice read, by host and path.
    TargetPicked {
        name: String,
        hosts: Vec<String>,
        why: Redacted,
        #[serde(default, skip_serializing_if = "RedactedJson::is_empty")]
        reads: RedactedJson,
    },
    /// A person was asked. `expects` is the answer that continues the run; `choices` is the closed list of answers, if any.
    Asked {
        step: String,
        message: Redacted,
        expects: Redacted,
        #[serde(default, skip_serializing_if = "Vec::is_empty")]
        choices: Vec<Redacted>,
        /// Whether the answer may have several of the choices.
        #[serde(default, skip_serializing_if = "std::ops::Not::not")]
        several: bool,
        #[serde(default, skip_serializing_if = "Option::is_none")]
        question_key: Option<QuestionKey>,
        /// Whether the answer is a secret.
        #[serde(default, skip_serializing_if = "std::ops::Not::not")]
        sensitive: bool,
        /// The start of `message` in pieces: the author's Markdown and a value, in turn. Empty for plain text.
        #[serde(default, skip_serializing_if = "Vec::is_empty")]
        markdown: Vec<Redacted>,
        /// The author's question without the values of hosts, for channels.
        #[serde(default, skip_serializing_if = "Option::is_none")]
        brief: Option<Redacted>,
    },
    /// The answer.
    Answered { step: String, by: String, answer: GateAnswer, text: Redacted },
    /// A gate waits for `missing` more approvals of a `question`: `from` these people on `controller`, `except` those.
    ApprovalAsked {
        step: String,
        question: Digest,
        message: Redacted,
        missing: usize,
        from: String,
        except: Vec<String>,
        controller: String,
        /// Whether they can answer only through a server.
        #[serde(default, skip_serializing_if = "std::ops::Not::not")]
        served: bool,
    },
    /// An approver approved or refused.
    Voted(Vote),
    /// A watched log had an expected or a forbidden line. `no_return`: undo is refused from here.
    LogMatched {
        step: String,
        host: String,
        log: Redacted,
        entry: Redacted,
        line: Redacted,
        offset: Option<u64>,
        no_return: bool,
    },
    /// A host is past the point of no return of a step, by its `no_return` guards: nothing is undone from here on.
    NoReturn { step: String, host: String, seen: Redacted },
    /// A note of the runbook or of a person. Only an old row lacks `note`, until it is read.
    Noted {
        step: Option<String>,
        by: Option<String>,
        text: Redacted,
        #[serde(flatten)]
        note: Option<NoteCode>,
        /// The text in pieces, as in [`EventKind::Asked`].
        #[serde(default, skip_serializing_if = "Vec::is_empty")]
        markdown: Vec<Redacted>,
    },
    /// A host failed and is left out of the group's later steps, because failures are tolerated or hosts are independent. `pass`
    /// as in [`EventKind::StepOpened`].
    HostLeft {
        step: String,
        host: String,
        #[serde(flatten)]
        reason: Reason,
        #[serde(default, skip_serializing_if = "Vec::is_empty")]
        pass: Vec<u32>,
    },
    /// A step ended. `reads`: the values that made its `when` false, by host (`""` without a host).
    /// `without`: the hosts that had left a group around it, and so may have missed a part of it.
    StepClosed {
        step: String,
        phase: UnitPhase,
        #[serde(flatten)]
        outcome: StepOutcome,
        #[serde(default, skip_serializing_if = "RedactedJson::is_empty")]
        reads: RedactedJson,
        #[serde(default, skip_serializing_if = "Vec::is_empty")]
        without: Vec<String>,
    },
    /// Something that must still be done on a host that could not be reached.
    DutyOpened { step: String, host: String, reason: Redacted },
    /// It was carried out, or (`done` is false) it need not be: a person says so, or a later run has replaced it.
    DutyClosed {
        step: String,
        host: String,
        by: String,
        reason: Redacted,
        done: bool,
        #[serde(default, skip_serializing_if = "Option::is_none")]
        replaced_by: Option<RunId>,
    },
    /// The run ended. Only [`EventKind::RunResumed`] and the notes of people may follow.
    RunClosed(Box<RunEnd>),
}

impl EventKind {
    /// Whether the event must be durable at once, because hosts or people rely on it. Mere observations become durable with the
    /// next such event, before anything else begins.
    pub fn is_relied_on(&self) -> bool {
        match self {
            Self::RunOpened(_)
            | Self::RunResumed(_)
            | Self::UnitsStarted { .. }
            | Self::UnitMarked { .. }
            | Self::Asked { .. }
            | Self::Answered { .. }
            | Self::ApprovalAsked { .. }
            | Self::Voted(_)
            | Self::Noted { by: Some(_), .. }
            | Self::DutyOpened { .. }
            | Self::DutyClosed { .. }
            | Self::RunClosed(_) => true,
            Self::HostReached { .. }
            | Self::HostUnreachable { .. }
            | Self::StepOpened { .. }
            | Self::LogNoted { .. }
            | Self::CursorTaken { .. }
            | Self::UnitOutput { .. }
            | Self::UnitEnded { .. }
            | Self::UnitForeseen { .. }
            | Self::GuardJudged { .. }
            | Self::TargetPicked { .. }
            | Self::LogMatched { .. }
            | Self::NoReturn { .. }
            | Self::Noted { by: None, .. }
            | Self::HostLeft { .. }
            | Self::StepClosed { .. } => false,
        }
    }

    /// The step, origin and text of a [`NoteCode::Shown`].
    pub fn shown(&self) -> Option<(&str, &ShownOrigin, &Redacted)> {
        let Self::Noted { step: Some(step), text, note: Some(NoteCode::Shown(shown)), .. } = self else { return None };
        Some((step, shown, text))
    }

    /// The bytes beside the journal that this event names.
    pub fn blob(&self) -> Option<&BlobRef> {
        match self {
            Self::RunOpened(opened) => Some(&opened.stored),
            Self::UnitOutput { blob, .. } => Some(blob),
            Self::Noted { note: Some(NoteCode::Shown(shown)), .. } => shown.whole.as_ref(),
            Self::RunResumed(_)
            | Self::HostReached { .. }
            | Self::HostUnreachable { .. }
            | Self::StepOpened { .. }
            | Self::UnitsStarted { .. }
            | Self::CursorTaken { .. }
            | Self::LogNoted { .. }
            | Self::UnitEnded { .. }
            | Self::UnitMarked { .. }
            | Self::UnitForeseen { .. }
            | Self::GuardJudged { .. }
            | Self::TargetPicked { .. }
            | Self::Asked { .. }
            | Self::Answered { .. }
            | Self::ApprovalAsked { .. }
            | Self::Voted(_)
            | Self::LogMatched { .. }
            | Self::NoReturn { .. }
            | Self::Noted { .. }
            | Self::HostLeft { .. }
            | Self::StepClosed { .. }
            | Self::DutyOpened { .. }
            | Self::DutyClosed { .. }
            | Self::RunClosed(_) => None,
        }
    }
}

/// A unit's outputs, for later steps.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct UnitOutputs {
    pub values: RedactedJson,
    /// Why values are unknown, by JSON pointer.
    pub unknown: BTreeMap<String, Redacted>,
    /// The text of numbers such as `1.10`, by JSON pointer.
    pub spellings: BTreeMap<String, Redacted>,
    /// Whether `values` has everything that later steps may read.
    pub whole: bool,
    /// The unit is proved to have left the host unchanged.
    pub untouched: bool,
    /// The names of the values that come from a private file.
    pub private: Vec<String>,
    /// What is stored instead of the values of a sensitive `gather`.
    pub fingerprint: Option<String>,
}

impl From<RedactedJson> for UnitOutputs {
    fn from(values: RedactedJson) -> Self {
        Self { values, ..Self::default() }
    }
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum GuardVerdict {
    Holds,
    Fails,
    /// It cannot be decided, which counts as no.
    Unknown,
}

/// A person's answer to a question.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum GateAnswer {
    Accepted,
    Refused,
    /// No answer came before the deadline.
    Expired,
}
