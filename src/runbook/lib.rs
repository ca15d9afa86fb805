//! Parses and validates runbooks.
//!
//! [`parse`] reads a file into a [`Runbook`] and records every error that it finds. [`validate`] then runs the checks that need
//! the whole runbook: ids, order, references, selectors. A runbook without recorded errors can be planned.

mod allowed_fields;
mod applies_to;
mod approvers;
mod bind;
mod default_hosts;
mod diagnose;
mod ending;
mod flow;
mod gate;
mod hook;
mod include;
mod inspect;
mod irreversible;
mod late;
mod link;
mod log;
mod look;
mod model;
pub mod page;
mod params;
mod parse;
mod pick;
mod repeat;
mod retry;
mod rolling;
mod schema;
mod secret;
mod settings;
mod short_form;
mod slips;
mod step;
mod surroundings;
mod tree;
mod undo;
mod uses;
mod validate;
mod wait;
mod watch;

pub use applies_to::AppliesTo;
pub use approvers::Approvers;
pub use diagnose::{Proposal, ProposalError, Proposed, Rank};
pub use gate::{ANSWER, Gate, Wants};
pub use hook::Hook;
pub use include::{check_part, part_schema};
pub use irreversible::{is_live, names_in};
pub use link::link;
pub use log::{LogError, LogName};
pub use look::ONLY_ENTRY;
pub use model::{Argument, Body, Broken, Judge, OnFailure, Reach, Risk, Runbook, Step, Target, Undo, UndoEntry, Use};
pub use params::{Limits, Param, ValueError, ValueType, Var, VarValue, as_typed};
pub use parse::{parse, parse_head, parse_with_parts, schema};
pub use pick::{Pick, Ranking};
pub use repeat::Repeat;
pub use retry::Retry;
pub use rolling::Rolling;
pub use schema::{About, StepForm, all as bodies};
pub use secret::SecretFrom;
pub use settings::{Setting, Values};
pub use surroundings::{Sudo, Surroundings};
pub use uses::HOSTS;
pub use validate::{Templates, outputs_of_hosts, validate, validate_survey};
pub use wait::Wait;
pub use watch::{Entry, Pattern, Watch};
