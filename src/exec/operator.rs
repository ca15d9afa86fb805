//! The person at the gates, a seam: a terminal, options of the command line, a test.

use std::sync::Arc;

use futures_util::stream::BoxStream;
use serde::{Deserialize, Serialize};

use crate::base::BoxFuture;
use crate::runbook::{Approvers, Limits};
use crate::template::Value;
use crate::view::ApprovalView;

/// How people are asked.
pub(super) struct Prompts {
    pub(super) operator: Arc<dyn Operator>,
    pub(super) asking: Asking,
}

/// Where a person is asked.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum Asking {
    /// Where the runbook says so.
    #[default]
    AtGates,
    /// And before each step that would change something.
    AtEachChange,
}

/// What a person is asked.
#[derive(Clone, Debug)]
pub struct Question {
    /// The step.
    pub step: String,
    /// What the person reads.
    pub message: String,
    /// Which answers go on.
    pub expects: Expects,
}

/// Which answers to a question go on.
#[derive(Clone, Debug)]
pub enum Expects {
    /// This text.
    Consent(String),
    /// A value that fits.
    Answer {
        /// What it may be.
        limits: Box<Limits>,
        /// What counts when there is nobody, or nothing is typed.
        default: Option<String>,
    },
    /// That it was done.
    Deed,
    /// Which way it goes with a step: it is done, left out where that is possible, or the run ends before it.
    Way {
        /// Whether it can be left out.
        skip: bool,
    },
}

impl Expects {
    /// What is typed when something was done by hand.
    pub const DONE: &str = "done";
    /// What is typed when a step is to be done.
    pub const GO: &str = "go";
    /// What is typed when it is to be left out.
    pub const SKIP: &str = "skip";
    /// What is typed when the run is to end before it.
    pub const STOP: &str = "stop";

    /// What to type, or what fits, in words.
    #[must_use]
    pub fn words(&self) -> String {
        match self {
            Self::Consent(text) => text.clone(),
            Self::Answer { limits, default: None } => limits.in_words(),
            Self::Answer { limits, default: Some(default) } => format!("{}; by default {default}", limits.in_words()),
            Self::Deed => Self::DONE.to_owned(),
            Self::Way { skip: true } => format!("{}, {} or {}", Self::GO, Self::SKIP, Self::STOP),
            Self::Way { skip: false } => format!("{} or {}", Self::GO, Self::STOP),
        }
    }

    /// The value of an answer that goes on, if it has one. The error says why another does not.
    pub fn accepts(&self, text: &str) -> Result<Option<Value>, String> {
        let exactly = |wanted: &str| {
            if text == wanted { Ok(None) } else { Err(format!("expected `{wanted}`, got `{text}`")) }
        };
        match self {
            Self::Consent(wanted) => exactly(wanted),
            Self::Deed => exactly(Self::DONE),
            Self::Answer { .. } if text.is_empty() => Err("no answer was typed".to_owned()),
            Self::Answer { limits, .. } => limits.typed(&Value::str(text)).map(Some),
            Self::Way { skip } => match text {
                Self::GO | Self::STOP => Ok(None),
                Self::SKIP if *skip => Ok(None),
                _ => Err(format!("expected {}, got `{text}`", self.words())),
            },
        }
    }

    /// The reply that a person means by what they typed. The error says what is wrong with a text that neither continues
    /// nor stops the run: a typo must not end a recovery.
    pub fn typed(&self, text: &str) -> Result<String, String> {
        let is_no = ["no", "n", Self::STOP].iter().any(|word| text.trim().eq_ignore_ascii_case(word));
        match (self, self.accepts(text)) {
            (_, Ok(_)) => Ok(text.to_owned()),
            (Self::Consent(_) | Self::Deed, _) if is_no => Ok(text.to_owned()),
            (Self::Answer { default: Some(default), .. }, _) if text.is_empty() => {
                self.accepts(default).map(|_| default.clone())
            }
            _ if text.is_empty() => Err("no answer was typed".to_owned()),
            (_, Err(why)) => Err(why),
        }
    }

    /// How a gate that stays shut is called.
    #[must_use]
    pub fn refused(&self) -> &'static str {
        match self {
            Self::Consent(_) | Self::Way { .. } => "not confirmed",
            Self::Answer { .. } => "not answered",
            Self::Deed => "not done by hand",
        }
    }
}

/// What came back.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Reply {
    /// This was typed, by this person.
    Typed {
        /// The text.
        text: String,
        /// Who.
        by: String,
    },
    /// There is nobody to ask; why, and what to do.
    Nobody(String),
}

/// Somebody who can be asked.
pub trait Operator: Send + Sync {
    /// Asks. A refusal is a text that is not the expected one. The question is withdrawn when the future is dropped.
    fn ask<'a>(&'a self, question: &'a Question) -> BoxFuture<'a, Reply>;

    /// Lets the approvers of a gate call about one question, until the stream is dropped. It must establish who they are,
    /// and pass on no ballot of anybody else.
    fn approvers<'a>(&'a self, step: &'a str, approvers: &'a Approvers) -> Calls<'a>;

    /// Whether people can reach it only through a server.
    fn is_served(&self) -> bool {
        false
    }
}

/// The calls of approvers. An error says why no more can come.
pub type Calls<'a> = BoxStream<'a, Result<Call, String>>;

/// An approver wants to read the question, or to vote on it.
pub struct Call {
    /// Who.
    pub person: Person,
    /// The ID of the question that they have read. None if the call can reach no other.
    pub question: Option<String>,
    /// Their vote, if they cast one.
    pub ballot: Option<Ballot>,
    /// Tells them how the question stands now, or why their vote does not count.
    pub reply: Respond,
}

type Respond = Box<dyn FnOnce(Result<ApprovalView, String>) -> BoxFuture<'static, ()> + Send>;

/// Somebody whose identity is established.
#[derive(Debug)]
pub struct Person {
    /// The name, which no other person has.
    pub name: String,
    /// The user ID on this machine.
    pub uid: Option<u32>,
}

/// A vote before it is counted.
#[derive(Debug, Serialize, Deserialize)]
pub struct Ballot {
    /// Approved, or refused.
    pub approved: bool,
    /// Why.
    pub reason: String,
}

impl Ballot {
    /// The most characters of a reason.
    pub const MAX_REASON: usize = 1000;

    /// Refuses a reason that is empty or too long.
    pub fn check_reason(reason: &str) -> Result<(), String> {
        if reason.trim().is_empty() || reason.chars().count() > Self::MAX_REASON {
            return Err(format!("expected a reason of 1 to {} characters", Self::MAX_REASON));
        }
        Ok(())
    }
}

#[cfg(test)]
mod tests {
    use crate::base::span::Span;
    use crate::runbook::ValueType;
    use crate::text::Sp;

    use super::*;

    #[test]
    fn which_answers_go_on() {
        let limits = |kind, values| {
            let kind = Sp::new(kind, Span::NOWHERE);
            Box::new(Limits { kind, values, min: None, max: None, pattern: None, optional: false })
        };
        let answer = |kind, values: Option<Vec<Value>>| Expects::Answer { limits: limits(kind, values), default: None };
        let places = || Some(vec![Value::str("live"), Value::str("trial")]);
        let rows = [
            (Expects::Consent("dc1".to_owned()), "dc1", Some(None)),
            (Expects::Consent("dc1".to_owned()), "dc1 ", None),
            (Expects::Consent("dc1".to_owned()), "", None),
            (Expects::Deed, "done", Some(None)),
            (Expects::Deed, "yes", None),
            (answer(ValueType::Int, None), "12", Some(Some(Value::Int(12)))),
            (answer(ValueType::Int, None), "twelve", None),
            (answer(ValueType::Int, None), "", None),
            (answer(ValueType::String, places()), "trial", Some(Some(Value::str("trial")))),
            (answer(ValueType::String, places()), "tria", None),
            (Expects::Way { skip: true }, "skip", Some(None)),
            (Expects::Way { skip: false }, "skip", None),
            (Expects::Way { skip: false }, "stop", Some(None)),
            (Expects::Way { skip: true }, "", None),
        ];
        for (expects, text, expected) in rows {
            assert_eq!(expects.accepts(text).ok(), expected, "{expects:?} {text:?}");
        }
        assert_eq!(answer(ValueType::String, places()).words(), "one of live, trial");
    }
}
