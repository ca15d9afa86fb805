//! The questions, causes and guards that the products with Raft share.

pub mod broken;
pub mod causes;
pub mod census;
pub mod compare;
pub mod copies;
pub mod digests;
pub mod earlier;
pub mod entries;
pub mod evidence;
pub mod fence;
mod fenced;
pub mod finder;
pub mod force;
pub mod given_up;
pub mod hints;
pub mod kept;
mod latest;
mod new_log;
pub mod overruled;
mod pod;
mod product;
pub mod questions;
pub mod read;
pub mod refusals;
pub mod restart;
pub mod safety_copy;
pub mod seed;
pub mod sequence;
mod server;
pub mod snapshot;
pub mod stability;
pub mod summaries;

pub use pod::PodVars;
pub use product::ProductNames;
pub use server::{ApiStatus, RaftServer, RaftServers, those};
