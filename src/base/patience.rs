//! The factor of `--patience`, which stretches the time limits of steps in this process.

use std::sync::OnceLock;
use std::time::Duration;

static FACTOR: OnceLock<u32> = OnceLock::new();

/// Sets the factor, before a runbook is loaded. Only the first call counts.
pub fn set(factor: u32) {
    FACTOR.get_or_init(|| factor.max(1));
}

pub fn factor() -> u32 {
    FACTOR.get().copied().unwrap_or(1)
}

pub fn stretch(limit: Duration) -> Duration {
    limit.saturating_mul(factor())
}
