//! Parses and validates runbooks.
//!
//! [`parse`] reads a file into a [`Runbook`] and records every error that it finds. [`validate`] then runs the checks that need
//! the whole runbook: ids, order, references, selectors. A runbook without recorded errors can be planned.

mod alert;
mod allowed_fields;
mod applies_to;
mod approvers;
mod bind;
mod consent;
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
mod symptom;
mod terminal;
mod tree;
mod undo;
mod uses;
mod validate;
mod wait;
mod watch;

pub use alert::{ALERT_NAME, AlertLabels, AlertRule, LabelError, LabelFault, MappedLabel};
pub use applies_to::AppliesTo;
pub use approvers::Approvers;
pub use diagnose::{FittingProposal, Proposal, ProposalError, RecoveryRank};
pub use gate::{ANSWER, Gate, GateInput};
pub use hook::Hook;
pub use include::{check_part, part_schema};
pub use irreversible::{is_live, names_in};
pub use link::link;
pub use log::{LogError, LogName};
pub use look::ONLY_ENTRY;
pub use model::{
    InvalidDeclarations, JudgeKind, OnFailure, PartArgument, ReachPolicy, RiskLevel, Runbook, Step, StepBody, Target,
    UndoEntry, UndoStrategy, UseStep,
};
pub use params::{Param, ValueError, ValueLimits, ValueType, Var, VarValue, as_typed, joined};
pub use parse::{parse, parse_head, parse_with_parts, schema};
pub use pick::{Pick, Ranking};
pub use repeat::Repeat;
pub use retry::Retry;
pub use rolling::Rolling;
pub use schema::{StepForm, StepKindInfo, all as bodies};
pub use secret::SecretFrom;
pub use settings::{ParamSetting, ParamValues};
pub use surroundings::{StepEnvironment, Sudo};
pub use symptom::{SymptomClearing, expressions_of};
pub use uses::HOSTS;
pub use validate::{TemplateFiles, outputs_of_hosts, validate, validate_survey};
pub use wait::Wait;
pub use watch::{Watch, WatchEntry, WatchPattern};
