//! The findings of a dry run: the hosts that have a symptom, and the unchecked steps.

use indexmap::IndexSet;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use refloat_base::secret::Redacted;
use refloat_base::words::count;

/// The hosts of a `symptom` step, by what the check found on them.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct SymptomHosts {
    pub present: Vec<String>,
    pub absent: Vec<String>,
    pub unknown: Vec<String>,
    /// How to recover only the hosts that have it, if others lack it.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub advice: Option<Redacted>,
}

/// A step that a check could not look at, or only in part: a change, or a reading that needs the labels of an alert.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct UncheckedStep {
    pub step: String,
    /// Empty if it can run on no host.
    pub hosts: Vec<String>,
    pub code: UncheckedReason,
    pub reason: Redacted,
}

impl UncheckedStep {
    /// The number of steps among these. A step may have several reasons.
    pub fn count(all: &[Self]) -> usize {
        all.iter().map(|one| &one.step).collect::<IndexSet<_>>().len()
    }

    /// `2 of 5 changing steps`.
    pub fn words(all: &[Self], changing: usize) -> String {
        if all.iter().any(|one| one.code == UncheckedReason::NoAlert) {
            return count(Self::count(all), "step");
        }
        format!("{} of {}", Self::count(all), count(changing, "changing step"))
    }
}

/// Why a step is unchecked.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
pub enum UncheckedReason {
    RuledOut,
    Unreachable,
    UnknownValues,
    UnknownPrograms,
    NoAlert,
    /// Something is missing today, and an earlier step or the outage may bring it.
    #[serde(other)]
    InDoubt,
}

impl UncheckedReason {
    pub fn words(self) -> &'static str {
        match self {
            Self::RuledOut => "no host can run it with these params and vars",
            Self::Unreachable => "the host cannot be asked",
            Self::UnknownValues => "its values are known only in a run",
            Self::UnknownPrograms => "its command may need more than the programs that were checked",
            Self::NoAlert => "it needs the values of an alert; only its programs and user were checked",
            Self::InDoubt => "something is missing today",
        }
    }
}
