//! Refloat: a declarative runbook engine.
//!
//! A YAML runbook says what recovery means, step by step. This crate reads it ([`text`], [`runbook`]), resolves it
//! against an inventory ([`inventory`], [`plan`]), executes it over plain SSH ([`transport`], [`exec`]), and keeps every
//! decision in a durable journal ([`event`], [`journal`]) from which all output is made ([`view`], [`report`]).
//!
//! Each module is a crate of the workspace; `docs/architecture.md` shows which depends on which.

pub use refloat_action as action;
pub use refloat_base as base;
pub use refloat_check as check;
pub use refloat_cli as cli;
pub use refloat_controller as controller;
pub use refloat_discovery as discovery;
pub use refloat_event as event;
pub use refloat_exec as exec;
pub use refloat_facts as facts;
pub use refloat_http as http;
pub use refloat_inspect as inspect;
pub use refloat_inventory as inventory;
pub use refloat_journal as journal;
pub use refloat_lab as lab;
pub use refloat_notify as notify;
pub use refloat_plan as plan;
pub use refloat_project as project;
pub use refloat_quorum as quorum;
pub use refloat_report as report;
pub use refloat_runbook as runbook;
pub use refloat_serve as serve;
pub use refloat_systems as systems;
pub use refloat_template as template;
pub use refloat_text as text;
pub use refloat_transport as transport;
pub use refloat_view as view;
pub use refloat_watch as watch;

use include_dir::{Dir, include_dir};

static RUNBOOKS: Dir<'_> = include_dir!("$CARGO_MANIFEST_DIR/runbooks");
static TEMPLATES: Dir<'_> = include_dir!("$CARGO_MANIFEST_DIR/templates");

/// Gives the engine the products and the built-in files. Call it before you load a runbook.
pub fn register() {
    inspect::register(systems::all());
    text::built_in::install(&RUNBOOKS, &TEMPLATES);
}
