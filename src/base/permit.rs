//! Permits, each of which allows one unit to change a host.
//!
//! A [`Permit`] proves that the unit's start is durable in the journal. A `transport::HostWriter` is made from a link and a
//! permit, so unrecorded work does not compile. Only the journal grants permits: `tests/project/architecture` refuses a call
//! of [`Permit::grant`] anywhere else.

use super::ids::UnitKey;

/// Proof that the start of a unit is durable. Not `Clone`: one start, one permit.
#[derive(Debug, PartialEq, Eq)]
pub struct Permit {
    key: UnitKey,
}

impl Permit {
    /// For the journal, after the commit that holds the unit's start.
    pub fn grant(key: UnitKey) -> Self {
        Self { key }
    }

    /// The unit's key, under which the host claims it.
    pub fn key(&self) -> &UnitKey {
        &self.key
    }
}
