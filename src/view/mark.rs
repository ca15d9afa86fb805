//! The symbol before a line.

use schemars::JsonSchema;
use serde::Serialize;

/// What kind of thing a line says.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash, Serialize, JsonSchema)]
#[serde(rename_all = "lowercase")]
pub enum Mark {
    /// As it should be.
    Good,
    /// Not as it should be.
    Bad,
    /// Not known, or to be looked at.
    Doubt,
    /// Not wanted.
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
