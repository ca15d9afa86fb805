//! Turns a runbook, an inventory and params into a plan: everything that is known before connecting. Pure.
//!
//! [`Plan`] is fixed for the whole run. [`RunScope`] holds the changing state that expressions read.

mod at_gate;
mod blast_radius;
mod build;
mod condition;
mod describe;
mod drift;
mod external_values;
mod hosts;
mod items;
mod limit;
mod model;
mod needs;
mod outline;
mod params;
mod part;
mod plan_diff;
mod plan_file;
mod preview;
mod render;
mod rendered_fields;
mod restore;
mod run_scope;
mod secrets;
mod start_from;
mod stored;
mod stored_hosts;
mod target_resolver;
pub mod unsupported;
mod vault;
mod view;

pub use at_gate::AtGate;
pub use build::{build, check};
pub use describe::describe;
pub use drift::{Drift, Now, drift};
pub use hosts::{asked_by, needs_inventory, touched};
pub use items::NoItems;
pub use limit::Limit;
pub use model::{Given, Plan, Secrets};
pub use needs::{Choice, Need, Needed, PlacedStep, as_other_users, coming, needs, needs_now};
pub use outline::outline;
pub use params::{listed, named_hosts};
pub use part::PartError;
pub use plan_diff::differences;
pub use plan_file::{PlanFile, PlanFileError};
pub use preview::{preview, preview_at, refuse};
pub use render::{in_full, log_of, prepare, surroundings, watch_spec};
pub use restore::{keeps_param, restore, restore_shown};
pub use run_scope::{Items, RunFacts, RunScope};
pub use start_from::{StartStepError, from, readers};
pub use stored::Stored;
pub use target_resolver::InventoryTargets;
pub use view::View;
