//! The time that a server gives one request, which a save or a restore through its API may exceed.

use jiff::SignedDuration;
use serde::{Deserialize, Serialize};

/// The pace of a snapshot on a slow server. Vault saves about 15 MB a second on one core.
const BYTES_PER_SECOND: u64 = 10_000_000;

/// The limit that ends a request first.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct RequestLimit {
    /// Its whole seconds.
    pub seconds: u64,
    /// The size of the data above which the request may take longer.
    pub bytes: u64,
    /// Names the setting, and the way on.
    pub advice: String,
}

impl RequestLimit {
    /// Reads a setting, whose bare number means seconds. Zero leaves the default.
    pub fn of(product: &str, setting: &str, given: Option<&str>, default_seconds: Option<i64>) -> Option<Self> {
        let parse = |text: &str| text.parse().map(SignedDuration::from_secs).or_else(|_| text.parse()).ok();
        let given = match given {
            Some(text) => Some(parse(text)?).filter(SignedDuration::is_positive),
            None => None,
        };
        let time = given.or(default_seconds.map(SignedDuration::from_secs))?;
        let seconds = time.as_secs().unsigned_abs();
        Some(Self {
            seconds,
            bytes: seconds.saturating_mul(BYTES_PER_SECOND),
            advice: format!(
                "`{setting}` ends a request after {time:#}. Raise it on each server, and restart {product}"
            ),
        })
    }
}

/// `None` is no limit.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct SnapshotLimits {
    pub save: Option<RequestLimit>,
    pub restore: Option<RequestLimit>,
}

impl SnapshotLimits {
    /// Takes the limits of Go's HTTP server. That for the answer also runs while the request is read.
    pub fn of(read: Option<RequestLimit>, write: Option<RequestLimit>) -> Self {
        Self { restore: write.clone().into_iter().chain(read).min_by_key(|limit| limit.seconds), save: write }
    }
}
