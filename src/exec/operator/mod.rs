//! The interface to the person who answers questions. Terminals, command-line options and tests implement it.

pub(super) mod answer;
mod live_output;
pub(super) mod remote;

use std::sync::Arc;

use futures_util::stream::BoxStream;
use serde::{Deserialize, Serialize};

use refloat_base::BoxFuture;
use refloat_base::digest::Digest;
use refloat_base::secret::{MASK, Redacted, Redactor};
use refloat_event::{self as event, QuestionKey, QuestionKind};
use refloat_runbook::{Approvers, Runbook, ValueError, ValueLimits, as_typed};
use refloat_template::Value;
use refloat_view::{ApprovalView, StepView};

/// The points at which a run asks the operator.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum PromptPolicy {
    /// Only where the runbook asks.
    #[default]
    AtGates,
    /// Also before each step that would make a change.
    AtEachChange,
}

/// A question to the operator.
#[derive(Clone, Debug)]
pub struct OperatorQuestion {
    pub step: String,
    pub kind: QuestionKind,
    /// The values that the answer depends on, without refloat's wording. If they change, the question is asked again.
    pub values: serde_json::Value,
    pub message: String,
    /// The start of the message in pieces: the author's words and a value, in turn. Empty for plain text.
    pub markdown: Vec<Redacted>,
    pub expects: ExpectedAnswer,
}

impl OperatorQuestion {
    /// The question as the journal keeps it, in this pass of the loops around it.
    pub(super) fn stored(&self, pass: &[u32], redactor: &Redactor) -> event::RecordedQuestion {
        // a secret could be guessed from its digest
        let values = Digest::of(redactor.redact_data(self.values.clone()).as_value().to_string());
        event::RecordedQuestion {
            step: self.step.clone(),
            key: Some(QuestionKey { kind: self.kind, pass: pass.to_vec(), values }),
            message: redactor.redact(&self.message),
            markdown: self.markdown.clone(),
            brief: None,
            expects: redactor.redact_value(self.expects.words()),
            choices: self.expects.choices().into_iter().map(|choice| redactor.redact_value(choice)).collect(),
            several: matches!(&self.expects, ExpectedAnswer::Answer { limits, .. } if limits.is_list() && limits.values.is_some()),
            sensitive: false,
            answer: None,
        }
    }

    /// Whether it is a sensitive `ask` of this runbook.
    pub fn is_sensitive(&self, book: &Runbook) -> bool {
        self.kind == QuestionKind::Gate && book.sensitive_asks().any(|step| step.path == self.step)
    }
}

/// The answers that a question accepts.
#[derive(Clone, Debug)]
pub enum ExpectedAnswer {
    /// Exactly this text.
    Consent(String),
    /// A value within limits.
    Answer {
        limits: Box<ValueLimits>,
        /// The answer for empty input, or if there is no operator.
        default: Option<String>,
    },
    /// Confirmation of a manual task.
    Deed {
        /// Whether the task can be skipped.
        skip: bool,
    },
    /// A choice to run a step, skip it, or stop the run before it.
    Way {
        /// Whether the step can be skipped.
        skip: bool,
    },
}

impl ExpectedAnswer {
    /// A word that no earlier answer fits: the usual one, and the start of a digest of what is asked now.
    pub(crate) fn new_word(word: &str, values: serde_json::Value, redactor: &Redactor) -> Self {
        // a secret could be guessed from its digest
        let digest = Digest::of(redactor.redact_data(values).as_value().to_string()).short();
        Self::Consent(format!("{word}-{}", &digest[..Self::DIGITS]))
    }

    const DIGITS: usize = 4;

    /// Whether this is a new word for a question that `text` has answered before.
    pub fn was_answered_by(&self, text: &str) -> bool {
        let Self::Consent(word) = self else { return false };
        word.rsplit_once('-').is_some_and(|(usual, digest)| {
            digest.len() == Self::DIGITS
                && (usual == text || text.rsplit_once('-').is_some_and(|(own, _)| own == usual))
        })
    }

    /// Confirms a manual task.
    pub const DONE: &str = "done";
    /// Runs the step.
    pub const GO: &str = "go";
    /// Skips the step.
    pub const SKIP: &str = "skip";
    /// Stops the run before the step.
    pub const STOP: &str = "stop";

    /// The [`words`](Self::words) of a question that takes any text.
    pub const ANY: &str = "a string";

    /// Describes the accepted answers.
    pub fn words(&self) -> String {
        match self {
            Self::Consent(text) => text.clone(),
            Self::Answer { limits, default: None } => limits.in_words(),
            Self::Answer { limits, default: Some(default) } => format!("{}; default {default}", limits.in_words()),
            Self::Deed { skip: false } => Self::DONE.to_owned(),
            Self::Deed { skip: true } => format!("{} or {}", Self::DONE, Self::SKIP),
            Self::Way { skip: true } => format!("{}, {} or {}", Self::GO, Self::SKIP, Self::STOP),
            Self::Way { skip: false } => format!("{} or {}", Self::GO, Self::STOP),
        }
    }

    /// Returns the allowed answers as typed; empty unless they are a closed list.
    pub fn choices(&self) -> Vec<String> {
        match self {
            Self::Answer { limits, .. } => limits.values.iter().flatten().map(as_typed).collect(),
            Self::Deed { skip: true } => vec![Self::DONE.to_owned(), Self::SKIP.to_owned()],
            _ => Vec::new(),
        }
    }

    /// Validates an answer, and returns its value if it has one.
    pub fn accepts(&self, text: &str) -> Result<Option<Value>, AnswerError> {
        let unexpected = |expected| AnswerError::Unexpected { expected, got: text.to_owned() };
        let exactly = |wanted: &str| if text == wanted { Ok(None) } else { Err(unexpected(format!("`{wanted}`"))) };
        match self {
            Self::Consent(wanted) => exactly(wanted),
            Self::Deed { skip: false } => exactly(Self::DONE),
            Self::Deed { skip: true } if [Self::DONE, Self::SKIP].contains(&text) => Ok(None),
            Self::Deed { skip: true } => Err(unexpected(self.words())),
            Self::Answer { .. } if text.is_empty() => Err(AnswerError::Empty),
            Self::Answer { .. } if text.contains(MASK) => Err(AnswerError::Masked),
            Self::Answer { limits, .. } => Ok(Some(limits.typed(&Value::str(text))?)),
            Self::Way { skip } => match text {
                Self::GO | Self::STOP => Ok(None),
                Self::SKIP if *skip => Ok(None),
                _ => Err(unexpected(self.words())),
            },
        }
    }

    /// Interprets typed text as a reply. Text that neither continues nor stops the run is an error, because a typo must not end a
    /// recovery.
    pub fn typed(&self, text: &str) -> Result<String, AnswerError> {
        let is_no = ["no", "n", Self::STOP].iter().any(|word| text.trim().eq_ignore_ascii_case(word));
        match (self, self.accepts(text)) {
            (_, Ok(_)) => Ok(text.to_owned()),
            (Self::Consent(_) | Self::Deed { .. } | Self::Answer { .. }, _) if is_no => Ok(text.to_owned()),
            (Self::Answer { default: Some(default), .. }, _) if text.is_empty() => {
                self.accepts(default).map(|_| default.clone())
            }
            _ if text.is_empty() => Err(AnswerError::Empty),
            (_, Err(why)) => Err(why),
        }
    }

    /// Returns the phrase for a gate that was not passed.
    pub fn refused(&self) -> &'static str {
        match self {
            Self::Consent(_) | Self::Way { .. } => "not confirmed",
            Self::Answer { .. } => "not answered",
            Self::Deed { .. } => "not done by hand",
        }
    }
}

/// Why a text does not answer a question.
#[derive(Debug, thiserror::Error)]
pub enum AnswerError {
    #[error("no answer was typed")]
    Empty,
    #[error("`{MASK}` stands for a hidden text; type the real value")]
    Masked,
    #[error("expected {expected}, got `{got}`")]
    Unexpected { expected: String, got: String },
    #[error(transparent)]
    Limits(#[from] ValueError),
}

/// The reply to a question.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum OperatorReply {
    /// The typed text and its author.
    Typed { text: String, by: String },
    /// No operator is available. Holds the reason and a hint.
    Nobody(String),
}

/// A source of answers and votes.
pub trait Operator: Send + Sync {
    /// Asks a question. Any text but the expected one is a refusal. Dropping the future withdraws the question.
    fn ask<'a>(&'a self, question: &'a OperatorQuestion) -> BoxFuture<'a, OperatorReply>;

    /// Whether the answer was given before the run began, so that no person is asked.
    fn has_answer(&self, _question: &OperatorQuestion) -> bool {
        false
    }

    /// Whether each `confirm` has its answer already, as by `--yes`.
    fn confirms_all(&self) -> bool {
        false
    }

    /// Whether a test or a drill plays the person, so that no time passes at a question.
    fn is_simulated(&self) -> bool {
        false
    }

    /// Receives the calls of a gate's approvers about one question, until the stream is dropped. Implementations must
    /// authenticate callers, and forward ballots only from approvers.
    fn approvers<'a>(&'a self, step: &'a str, approvers: &'a Approvers) -> ApproverCalls<'a>;

    /// Whether a person sits at a terminal.
    fn is_present(&self) -> bool {
        false
    }

    /// Whether somebody is there for the optional question of a step.
    fn attends(&self, _step: &str) -> bool {
        self.is_present()
    }

    /// Whether a command can have the person's terminal now.
    fn lends_terminal(&self) -> bool {
        false
    }

    /// Frees the terminal for a command, once the event `seq` is shown. Dropping the result takes the terminal back.
    fn lend_terminal<'a>(&'a self, _seq: u64, _heading: &'a str) -> BoxFuture<'a, Box<dyn Send + 'a>> {
        Box::pin(async { Box::new(()) as Box<dyn Send> })
    }

    /// Whether people can reach it only through a server.
    fn is_served(&self) -> bool {
        false
    }
}

pub type ApproverCalls<'a> = BoxStream<'a, Result<ApproverCall, NoApprovers>>;

/// Why no more approvers can call.
#[derive(Debug, thiserror::Error)]
pub enum NoApprovers {
    #[error("nobody is left to ask")]
    Closed,
    #[error("cannot listen for approvers: {0}")]
    Listen(#[from] std::io::Error),
    #[error("{file} has too few approvals; add `approvals: {{ {step}: {{ NAME: approve }} }}`")]
    TooFewSimulated { file: String, step: String },
}

/// An approver's request to read the question or to vote on it.
pub struct ApproverCall {
    pub person: AuthenticatedUser,
    /// The ID of the question that the caller read; `None` if the call can reach only this question.
    pub question: Option<String>,
    /// `None` if the caller only reads.
    pub ballot: Option<Ballot>,
    /// Sends back the current state of the gate, or why the vote does not count.
    pub reply: Respond,
}

/// The gate and plan as an approver sees them.
pub struct ApproverView {
    pub gate: ApprovalView,
    /// The steps of the run, as they are known at the gate.
    pub steps: Arc<[StepView]>,
}

type Respond = Box<dyn FnOnce(Result<ApproverView, VoteError>) -> BoxFuture<'static, ()> + Send>;

/// Why a vote does not count.
#[derive(Debug, thiserror::Error)]
pub enum VoteError {
    #[error("the run now asks another question; read that first")]
    Outdated,
    #[error("expected a reason of 1 to {} characters", Ballot::MAX_REASON)]
    Reason,
    #[error("{0} started or resumed this run; another person must approve it")]
    Operator(String),
    #[error("{0} answered this gate; another person must approve it")]
    Answered(String),
    #[error("{0} has approved this already; another person must approve it too")]
    Twice(String),
}

/// An authenticated user.
#[derive(Debug)]
pub struct AuthenticatedUser {
    /// A unique name.
    pub name: String,
    /// The user ID on this machine.
    pub uid: Option<u32>,
}

/// A vote before it is counted.
#[derive(Debug, Serialize, Deserialize)]
pub struct Ballot {
    pub approved: bool,
    pub reason: String,
}

impl Ballot {
    /// Maximum length of a reason, in characters.
    pub const MAX_REASON: usize = 1000;

    /// Refuses a reason that is empty or too long.
    pub fn check_reason(reason: &str) -> Result<(), VoteError> {
        if reason.trim().is_empty() || reason.chars().count() > Self::MAX_REASON {
            return Err(VoteError::Reason);
        }
        Ok(())
    }
}

#[cfg(test)]
mod tests {
    use refloat_base::span::Span;
    use refloat_runbook::ValueType;
    use refloat_text::Sp;

    use super::*;

    #[test]
    fn which_answers_go_on() {
        let limits = |kind, values| {
            let kind = Sp::new(kind, Span::NOWHERE);
            Box::new(ValueLimits { kind, values, min: None, max: None, pattern: None, optional: false })
        };
        let answer =
            |kind, values: Option<Vec<Value>>| ExpectedAnswer::Answer { limits: limits(kind, values), default: None };
        let places = || Some(vec![Value::str("live"), Value::str("trial")]);
        let rows = [
            (ExpectedAnswer::Consent("dc1".to_owned()), "dc1", Some(None)),
            (ExpectedAnswer::Consent("dc1".to_owned()), "dc1 ", None),
            (ExpectedAnswer::Consent("dc1".to_owned()), "", None),
            (ExpectedAnswer::Deed { skip: false }, "done", Some(None)),
            (ExpectedAnswer::Deed { skip: false }, "skip", None),
            (ExpectedAnswer::Deed { skip: true }, "skip", Some(None)),
            (ExpectedAnswer::Deed { skip: true }, "yes", None),
            (answer(ValueType::Int, None), "12", Some(Some(Value::Int(12)))),
            (answer(ValueType::Int, None), "twelve", None),
            (answer(ValueType::Int, None), "", None),
            (answer(ValueType::String, places()), "trial", Some(Some(Value::str("trial")))),
            (answer(ValueType::String, places()), "tria", None),
            (ExpectedAnswer::Way { skip: true }, "skip", Some(None)),
            (ExpectedAnswer::Way { skip: false }, "skip", None),
            (ExpectedAnswer::Way { skip: false }, "stop", Some(None)),
            (ExpectedAnswer::Way { skip: true }, "", None),
        ];
        for (expects, text, expected) in rows {
            assert_eq!(expects.accepts(text).ok(), expected, "{expects:?} {text:?}");
        }
        assert_eq!(answer(ValueType::String, places()).words(), "one of live, trial");
        let is_final = ["no", "tria"].map(|text| answer(ValueType::String, places()).typed(text).is_ok());
        assert_eq!(is_final, [true, false], "a no stops, and a typo is asked again");
    }
}
