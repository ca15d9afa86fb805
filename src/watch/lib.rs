//! Log watches: [`follow`] streams lines from a cursor, and the pure [`matcher`] judges them. The cursor is taken in the same
//! request as the step's start ([`refloat_transport::UnitWork::cursors`]), so no line is missed and no old line counts.

mod container;
pub mod follow;
mod lines;
pub mod matcher;

pub use follow::LogFollower;
pub use lines::{FollowedItem, LONGEST_LINE};
pub use matcher::{LineExpectation, LineMatch, LinePattern, LogMatcher, MatchCount, MatchProgress, WatchSpec};
pub use refloat_transport::log::{LogCursor, LogPosition, LogSource};
