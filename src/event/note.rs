//! Machine-readable codes of notes.

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};

use super::blob::BlobRef;
use super::dry_run::Symptom;
use super::findings::{SymptomHosts, UncheckedStep};
use super::kind::EventKind;
use refloat_base::secret::Redacted;

/// The `code` of a note, with its values. Decisions read this, and people read the text.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(tag = "code", rename_all = "kebab-case")]
pub enum NoteCode {
    /// Text for people only; no decision reads it.
    Plain,
    /// Another process asked to cancel the run.
    CancelRequested,
    /// The step went on without a host that it could not reach.
    HostSkipped { host: String, reason: Redacted },
    /// The last lines that a failed watch saw on a host.
    LogTail { host: String, lines: Redacted },
    /// The run took over the hosts of another, or has finished in its place and inherits its `pauses`.
    TakenOver {
        run: String,
        #[serde(default, skip_serializing_if = "Vec::is_empty")]
        pauses: Vec<InheritedPause>,
    },
    /// An undo has left only what does no harm, such as backups. So the run owes nothing until it is resumed.
    WhollyUndone,
    /// These hosts were silent when the run took its locks, so they have no records until it reaches them.
    NotLocked { hosts: Vec<String> },
    /// These hosts have deleted what they kept for an undo, on request.
    Discarded { hosts: Vec<String> },
    /// Why an undo changed nothing, or a duty stays open. Only a server's process notes it; a terminal shows it.
    Setback,
    /// The drill around the run found something that it did not expect.
    DrillFailed,
    /// The text is for showing as it is: the output of a step, or the lines that an edit has changed.
    Shown(ShownOrigin),
    /// A round of a `repeat` ended, and how for each host (`""`: of a step without hosts). The first has the index 0.
    RoundEnded { index: u32, hosts: BTreeMap<String, RoundEnd> },
    /// A person has agreed that writes which only these hosts have may be lost.
    LossAccepted { hosts: Vec<String> },
    /// These hosts have the backup that a way of `quorum` asks for.
    BackedUp { hosts: Vec<String> },
    /// The result of a `symptom` step in a check, unless all its hosts lack the symptom.
    Symptom(SymptomHosts),
    /// The steps that a check could not look at, among so many that change hosts.
    Unchecked { steps: Vec<UncheckedStep>, changing: usize },
    /// A server has a version, such as `Consul 1.22`, with which no built-in runbook has run.
    Untested { version: String },
    /// The readings have changed before the first change, so the run begins again. Its steps and answers so far do not count.
    StartedOver,
    /// An `end` step has taken effect. The text is its message.
    Ended { handed_over: bool },
    /// After the last step, the symptom of the step `of` is present or unknown.
    Lingers { of: String, symptom: Symptom },
}

/// A pause of another run, which this one must end.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct InheritedPause {
    /// The step that pauses, such as `puppet.pause`.
    pub step: String,
    pub host: String,
    /// Whether the other run has stopped or fenced that host.
    pub stopped: bool,
}

/// The result of the guards of a `repeat` after a round.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum RoundEnd {
    /// They hold.
    Done,
    /// They do not hold, and another round follows.
    Again,
    /// They do not hold, and no round is left.
    Spent,
}

/// The origin of a shown text.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct ShownOrigin {
    pub host: String,
    /// The stream, the probe, or the edited file.
    pub name: Redacted,
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub diff: bool,
    /// How the probe has ended, such as `exit 1`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub ending: Option<Redacted>,
    /// Whether the probe has failed.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub failed: bool,
    /// All of it, if the text is cut.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub whole: Option<BlobRef>,
}

impl NoteCode {
    /// The prefix of the text of [`NoteCode::CancelRequested`].
    pub const CANCEL_TEXT: &str = "another process asked to cancel";

    /// The event of a note that the run makes, in a step or outside.
    pub fn in_step(self, step: Option<&str>, text: Redacted) -> EventKind {
        EventKind::Noted { step: step.map(str::to_owned), by: None, text, note: Some(self), markdown: Vec::new() }
    }

    /// The event of a note that a person or another process makes.
    pub fn by(self, by: &str, text: Redacted) -> EventKind {
        EventKind::Noted { step: None, by: Some(by.to_owned()), text, note: Some(self), markdown: Vec::new() }
    }
}
