//! The status symbol before a line.

use schemars::JsonSchema;
use serde::Serialize;

/// The status of a line.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash, Serialize, JsonSchema)]
#[serde(rename_all = "lowercase")]
pub enum Mark {
    /// Success.
    Good,
    /// Failure.
    Bad,
    /// Unknown, or needs attention.
    Doubt,
    /// Skipped.
    Skip,
    /// A person is asked, or answers.
    Ask,
    /// Something begins.
    Start,
    /// For the record.
    #[default]
    Fact,
}

impl Mark {
    /// As one character.
    pub fn symbol(self) -> char {
        match self {
            Self::Good => '✓',
            Self::Bad => '✗',
            Self::Doubt => '!',
            Self::Skip => '-',
            Self::Ask => '?',
            Self::Start => '▸',
            Self::Fact => '·',
        }
    }
}
