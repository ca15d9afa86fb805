//! The size of a page.

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::problem::Problem;

/// The most items of a page.
pub const MAX_LIMIT: usize = 1_000;

/// The maximum number of items.
#[derive(Clone, Copy, Serialize, Deserialize, JsonSchema)]
pub struct Limit(#[schemars(range(min = 1, max = MAX_LIMIT))] usize);

impl Default for Limit {
    fn default() -> Self {
        Self(100)
    }
}

impl Limit {
    pub fn get(self) -> Result<usize, Problem> {
        match self.0 {
            1..=MAX_LIMIT => Ok(self.0),
            _ => Err(Problem::invalid(format!("limit: expected 1 to {MAX_LIMIT}"))),
        }
    }
}
