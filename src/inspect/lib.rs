//! The interface between the engine and a product: its trait, the questions that it asks hosts, and the registry.

pub mod backups;
pub mod fact;
pub mod host;
pub mod refusal;
pub mod settings;
pub mod shape;
pub mod system;

use std::sync::OnceLock;

use system::AnySystem;

static SYSTEMS: OnceLock<&[&dyn AnySystem]> = OnceLock::new();

/// Makes products known to the step `inspect`. Only the first call counts.
pub fn register(systems: &'static [&'static dyn AnySystem]) {
    SYSTEMS.get_or_init(|| systems);
}

/// The products that the program has registered.
pub fn systems() -> &'static [&'static dyn AnySystem] {
    SYSTEMS.get().copied().unwrap_or_default()
}
