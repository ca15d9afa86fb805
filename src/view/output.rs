//! Views of a run's live output and downloaded files.

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

/// The tail of a running step's output on one host, without secrets.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct LiveOutput {
    /// The path of the step.
    pub step: String,
    pub host: String,
    /// `stdout`, `stderr`, or `progress` for how far a copy is.
    pub stream: String,
    pub text: String,
}

/// A file that a step has fetched from a host.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, JsonSchema)]
pub struct DownloadView {
    /// Its number in the run, from 1.
    pub number: usize,
    pub step: String,
    pub host: String,
    /// The name that the runbook gave it.
    pub name: String,
    pub bytes: u64,
    /// Its SHA-256 digest.
    pub sha256: String,
}
