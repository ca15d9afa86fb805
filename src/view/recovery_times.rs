//! Recovery times, month by month.

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

/// The recovery times of one runbook.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct RecoveryTimes {
    /// Its name.
    pub runbook: String,
    /// The months with a recovery, oldest first.
    pub months: Vec<RecoveryMonth>,
}

/// The recoveries of one month.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct RecoveryMonth {
    /// The month in UTC, such as `2026-11`.
    pub month: String,
    /// Those on real hosts.
    pub runs: Option<DurationSummary>,
    /// Those in labs.
    pub drills: Option<DurationSummary>,
}

/// Several durations in short.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct DurationSummary {
    /// The number of durations.
    pub count: usize,
    /// The median in milliseconds; of two in the middle, the shorter.
    pub median_millis: u64,
    /// The longest in milliseconds.
    pub slowest_millis: u64,
}

impl DurationSummary {
    /// None if there are none.
    pub fn of(mut millis: Vec<u64>) -> Option<Self> {
        millis.sort_unstable();
        let count = millis.len();
        let slowest_millis = *millis.last()?;
        Some(Self { count, median_millis: millis[(count - 1) / 2], slowest_millis })
    }
}
