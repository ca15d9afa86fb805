//! The questions, causes and guards that the products with Raft share.

pub mod causes;
pub mod census;
pub mod compare;
pub mod copies;
pub mod digests;
pub mod entries;
pub mod fence;
mod fenced;
pub mod finder;
pub mod force;
pub mod hints;
mod latest;
mod new_log;
mod node;
pub mod read;
pub mod safety_copy;
pub mod seed;

pub use node::{Gaps, Node, Pod, Product, those};
