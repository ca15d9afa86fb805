//! The size of a page.

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::problem::HttpProblem;

/// The most items of a page.
pub const MAX_LIMIT: usize = 1_000;

/// The maximum number of items.
#[derive(Clone, Copy, Serialize, Deserialize, JsonSchema)]
pub struct PageLimit(#[schemars(range(min = 1, max = MAX_LIMIT))] usize);

impl Default for PageLimit {
    fn default() -> Self {
        Self(100)
    }
}

impl PageLimit {
    pub fn get(self) -> Result<usize, HttpProblem> {
        match self.0 {
            1..=MAX_LIMIT => Ok(self.0),
            _ => Err(HttpProblem::invalid(format!("limit: expected 1 to {MAX_LIMIT}"))),
        }
    }
}
