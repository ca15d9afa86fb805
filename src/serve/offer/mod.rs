//! Decides which runbooks a server offers, and which of them it starts.
//!
//! | the project has | the server offers |
//! |---|---|
//! | `runbooks` in its settings | what that key names |
//! | runbooks of its own | those, the libraries, and the built-in ones of the systems that its inventories have |
//! | neither | the libraries, and all built-in ones but the examples |
//!
//! Earlier versions offered no built-in runbook in the second case. So that an upgrade gives nobody a new way to lose data, the
//! destructive ones are [restricted](restriction) there.

mod changes;
mod choice;
mod escapes;
mod listing;
pub mod restriction;
mod systems;

pub use choice::RunbookChoice;
pub(crate) use listing::in_one_line;
pub use listing::{InventoryListing, OfferTerms};
pub use systems::InventorySystems;
