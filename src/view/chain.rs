//! Why something is so.

use serde::Serialize;

use crate::base::clock::Timestamp;

/// One link of a chain, and what it rests on.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub struct Because {
    /// When it was so.
    pub at: Option<Timestamp>,
    /// What was so.
    pub what: String,
    /// What that rests on.
    pub because: Vec<Self>,
}

impl Because {
    /// A link that rests on nothing yet.
    pub fn new(at: impl Into<Option<Timestamp>>, what: impl Into<String>) -> Self {
        Self { at: at.into(), what: what.into(), because: Vec::new() }
    }

    /// The same, resting on these.
    pub fn on(self, because: impl IntoIterator<Item = Self>) -> Self {
        Self { because: because.into_iter().collect(), ..self }
    }
}
