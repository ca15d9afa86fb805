//! A tree of facts and their causes, for explanations.

use serde::Serialize;

use refloat_base::clock::Timestamp;

/// A fact and its causes.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub struct CauseChain {
    pub at: Option<Timestamp>,
    pub what: String,
    pub because: Vec<Self>,
}

impl CauseChain {
    /// A fact without causes yet.
    pub fn new(at: impl Into<Option<Timestamp>>, what: impl Into<String>) -> Self {
        Self { at: at.into(), what: what.into(), because: Vec::new() }
    }

    /// Attaches the causes.
    pub fn on(self, because: impl IntoIterator<Item = Self>) -> Self {
        Self { because: because.into_iter().collect(), ..self }
    }
}
