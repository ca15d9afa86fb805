//! Run IDs, unit keys and random values.

use std::fmt;

use serde::{Deserialize, Serialize};

use super::digest::Digest;

/// A run: a lower-case ULID. So IDs sort by time, never look like a number, and are safe in paths and shells.
#[derive(Clone, Debug, PartialEq, Eq, Hash, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(transparent)]
pub struct RunId(String);

impl RunId {
    pub fn generate() -> Self {
        Self::after(None)
    }

    /// A new id that sorts behind `last`, the newest one there is, also when the clock was set back since.
    pub fn after(last: Option<&Self>) -> Self {
        let new = ulid::Ulid::generate();
        let last = last.and_then(|last| ulid::Ulid::from_string(&last.0).ok());
        let later = last.map_or(0, |last| last.timestamp_ms() + 1);
        Self(ulid::Ulid::from_parts(new.timestamp_ms().max(later), new.random()).to_string().to_lowercase())
    }

    /// An id from outside, for example from the command line.
    pub fn parse(text: &str) -> Option<Self> {
        let ok = (1..=64).contains(&text.len()) && text.bytes().all(|b| b.is_ascii_lowercase() || b.is_ascii_digit());
        ok.then(|| Self(text.to_owned()))
    }

    pub fn as_str(&self) -> &str {
        &self.0
    }

    /// The Unix time at which it was made; `None` unless it is a ULID.
    pub fn began(&self) -> Option<i64> {
        i64::try_from(ulid::Ulid::from_string(&self.0).ok()?.timestamp_ms() / 1000).ok()
    }
}

impl fmt::Display for RunId {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.0)
    }
}

/// An unguessable string of 40 hexadecimal digits (160 bits).
pub fn nonce() -> String {
    format!("{:020x}{:020x}", ulid::Ulid::generate().random(), ulid::Ulid::generate().random())
}

/// A random number from 0 to 1.
pub fn random() -> f64 {
    // 32 of the random bits
    let bits = u32::try_from(ulid::Ulid::generate().random() & u128::from(u32::MAX)).unwrap_or_default();
    f64::from(bits) / f64::from(u32::MAX)
}

/// The key under which a host claims a unit: the digest of the unit's identity.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(transparent)]
pub struct UnitKey(pub Digest);

impl fmt::Display for UnitKey {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.0.fmt(f)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_new_id_sorts_behind_the_newest_wherever_the_clock_stands() {
        let ahead = RunId::parse("7aaaaaaaaa0000000000000000").expect("an id");
        let next = RunId::after(Some(&ahead));
        assert!(next > ahead && RunId::after(Some(&next)) > next, "{ahead} {next}");
        let past = RunId::parse("00000000010000000000000000").expect("an id");
        let now = RunId::after(Some(&past));
        assert!(now > past && now < ahead && now.as_str()[..6] == RunId::generate().as_str()[..6], "{now}");
    }

    #[test]
    fn ten_characters_tell_the_runs_of_a_journal_apart() {
        let mut last = RunId::generate();
        for _ in 0..100 {
            let next = RunId::after(Some(&last));
            assert!(next.as_str()[..10] > last.as_str()[..10], "{last} {next}");
            last = next;
        }
    }
}
