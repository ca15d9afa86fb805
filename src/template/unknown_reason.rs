//! Reasons for a value to be unknown.

use std::fmt;
use std::sync::Arc;

#[derive(Clone, Debug, PartialEq, Eq)]
pub enum UnknownReason {
    /// This step has not run yet.
    Until(Arc<str>),
    /// It could not be asked. The reason is for people.
    Unasked(Arc<str>),
    /// A part of a text is lost: the middle of a long one, or bytes that are not UTF-8.
    Cut {
        /// Describes the lost part and the cause, for display.
        reason: Arc<str>,
        /// The remaining text.
        left: Arc<str>,
    },
}

impl UnknownReason {
    /// The step that tells, when there is one.
    pub fn step(&self) -> Option<&Arc<str>> {
        match self {
            Self::Until(step) => Some(step),
            Self::Unasked(_) | Self::Cut { .. } => None,
        }
    }

    /// Why it is not known, when no step will tell.
    pub fn reason(&self) -> Option<&Arc<str>> {
        match self {
            Self::Until(_) => None,
            Self::Unasked(reason) | Self::Cut { reason, .. } => Some(reason),
        }
    }
}

impl fmt::Display for UnknownReason {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Until(step) => write!(f, "unknown until {step}"),
            Self::Unasked(reason) | Self::Cut { reason, .. } => write!(f, "unknown: {reason}"),
        }
    }
}
