//! The questions, causes and guards that the products with Raft share.

pub mod causes;
pub mod compare;
pub mod copies;
pub mod digests;
pub mod fence;
pub mod force;
mod new_log;
mod node;
pub mod read;

pub use node::{Node, Pod, Product, those};
