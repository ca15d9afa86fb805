//! Loads a project into a plan: runbooks with their used runbooks, templates and files, plus inventories and params.
//!
//! The caller supplies everything that depends on the process or user: the inventory reader, environment variables and secrets.
//! Nothing is printed: findings go to the caller's `Diagnostics`.

mod alert;
mod applicable;
mod catalog;
mod files;
mod hooks;
mod libraries;
mod params;
mod plan;
mod revision;
mod root;
mod runbook;
mod surveys;
mod typed_paths;

pub use alert::{FilledPlan, UnfilledReason, plan_for_alert};
pub use applicable::{left_out, mentions, param_for, unmet};
pub use catalog::{
    COPY_OF, CatalogEntry, area, area_files, built_in, built_in_digest, built_in_files, catalog, catalog_for,
    is_example, is_in_area, secret_vars, warn_of_old_copy,
};
pub use files::{
    FileKind, built_in_kit, built_in_runbook, companion, files, files_of, find, find_kit, find_runbook, flat, kits,
    new_companion, runbook_name, server_settings,
};
pub use hooks::{check_hooks, has_hooks, hooks_alone, is_hook};
pub use libraries::{check_libraries, has_own_runbooks, libraries, missing_libraries};
pub use params::{GivenParams, ParamPlace};
pub use plan::{PlanInputs, SourcedPlan, inventory, needs_inventory, plan, plan_for};
pub use revision::{inventory_revision, revision, used_files};
pub use root::{config, root, runbooks_folder, untrusted};
pub use runbook::{LoadedRunbook, complete, complete_with_hooks, own_files, parse, read, runbook};
pub use surveys::{ApplicableSurveys, RecoveryRunbook, Survey, SurveyCheck, is_inner, searching_surveys, surveys};
