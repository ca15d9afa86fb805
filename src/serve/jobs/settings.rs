//! `jobs` in `serve.yaml`

use std::time::Duration;

use schemars::JsonSchema;
use serde::Deserialize;

use super::job::Lane;
use refloat_base::diag::Diagnostics;
use refloat_text::{Dur, Sp};

const LARGEST: u32 = 10_000;

/// Settings for the jobs that carry out checks, drills and runs.
#[derive(Clone, Debug, Default, Deserialize, JsonSchema)]
#[schemars(deny_unknown_fields)]
pub struct JobSettings {
    /// The most checks that one server runs at once, beside as many diagnoses; by default 2.
    checks: Option<Sp<u32>>,
    /// The most drills that one server runs at once; by default 1.
    drills: Option<Sp<u32>>,
    /// The most jobs of each kind that may wait or run; by default 100.
    max_open: Option<Sp<u32>>,
    /// A run that was interrupted for longer is left to a person; by default 15m.
    resume_within: Option<Dur>,
    /// Time to keep ended jobs and alerts; by default 7d. Their runs stay in the journal.
    keep: Option<Dur>,
    /// A file with the password for sudo, doas or su, as `--become-pass-file`.
    pub(super) become_pass_file: Option<String>,
}

impl JobSettings {
    pub fn validate(&self, diags: &Diagnostics) {
        for number in [self.checks, self.drills, self.max_open].into_iter().flatten() {
            if !(1..=LARGEST).contains(&number.value) {
                diags.error("wrong-value", number.span, format!("expected 1 to {LARGEST}"));
            }
        }
    }

    /// A run never waits for another one.
    pub(super) fn at_once(&self, lane: Lane) -> usize {
        match lane {
            Lane::Runs => LARGEST as usize,
            Lane::Checks | Lane::Diagnoses => self.checks.map_or(2, |number| number.value as usize),
            Lane::Drills => self.drills.map_or(1, |number| number.value as usize),
        }
    }

    pub(super) fn max_open(&self) -> usize {
        self.max_open.map_or(100, |number| number.value as usize)
    }

    pub(super) fn resume_within(&self) -> Duration {
        self.resume_within.map_or(Duration::from_mins(15), Duration::from)
    }

    pub(super) fn keep(&self) -> Duration {
        self.keep.map_or(Duration::from_hours(7 * 24), Duration::from)
    }
}
