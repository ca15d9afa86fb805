//! The causes that a survey can find. Their codes are promised.
//!
//! A cause is declared beside its evidence and its sentence, by [`evidence!`]: in `NAME/causes.rs` for one product, in
//! `raft/evidence.rs` for those with Raft, and in [`common`] for all. `docs/causes.md` is made from the doc comments.

#[macro_use]
mod declare;
pub mod common;

use serde::de::Error as _;
use serde::{Deserialize, Deserializer, Serialize};

use refloat_quorum::CauseCode;

#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize)]
pub struct Cause(pub(crate) &'static str);

impl CauseCode for Cause {
    fn code(self) -> &'static str {
        self.0
    }
}

/// A duty reads the causes in the stored outputs of its run.
impl<'de> Deserialize<'de> for Cause {
    fn deserialize<D: Deserializer<'de>>(from: D) -> Result<Self, D::Error> {
        let code = String::deserialize(from)?;
        let known = crate::causes().find(|cause| cause.0 == code);
        known.ok_or_else(|| D::Error::custom(format!("unknown cause `{code}`")))
    }
}

impl Cause {
    /// The causes that explain this one on the same host, so that it needs no sentence of its own there.
    pub fn explained_by(self) -> &'static [Self] {
        match self {
            Self::CATCHING_UP => &[Self::SETTINGS, Self::ADDRESS],
            Self::CRASH => &[Self::BROKEN_FILE],
            Self::NO_ANSWER => &[Self::WAITS_FOR, Self::STARTING, Self::OVERLOADED, Self::ERROR_REPLY],
            Self::REQUESTS_FAIL => &[Self::NO_FORWARDING, Self::WAITS_FOR],
            _ => &[],
        }
    }

    /// Whether it keeps a server out of the advice until a person has mended it.
    pub fn is_obstacle(self) -> bool {
        !matches!(self, Self::DAMAGED | Self::DISK_FULL | Self::TOO_OLD)
    }
}

/// The code, as a reading takes it.
impl From<Cause> for String {
    fn from(cause: Cause) -> Self {
        cause.code().to_owned()
    }
}
