//! The key by which a resumed run finds the answer to a question.

use serde::{Deserialize, Serialize};

use refloat_base::digest::Digest;

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum QuestionKind {
    /// A `confirm`, `ask` or `manual` step.
    Gate,
    /// Whether a step runs, with `--step`.
    Step,
    /// Whether the next batches run.
    Batch,
    /// The reaction to a failure, with `on_failure: ask`.
    Failure,
    /// Whether a run is undone.
    Undo,
    /// Whether duties are carried out.
    Duty,
    /// Whether hosts are taken over from a run that has ended.
    Takeover,
    /// Whether a wait without progress goes on.
    Wait,
    /// Whether a run goes on although what allowed its next change has changed.
    Recheck,
    /// A kind of a later version.
    #[serde(other)]
    Other,
}

/// Identifies a question of a step, regardless of its wording.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct QuestionKey {
    pub kind: QuestionKind,
    /// The numbers of the items and batches around it, from the outside in.
    pub pass: Vec<u32>,
    /// The digest of the values that the answer rests on.
    pub values: Digest,
}
