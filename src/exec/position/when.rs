//! Evaluates the `when` of a step.

use crate::stop::{Halt, RunStop};
use refloat_plan::HostValues;
use refloat_runbook::Step;
use refloat_template::{UnknownReason, Value};

use super::WalkPosition;

pub(crate) enum WhenResult {
    False,
    /// No condition is false. One may be unknown until another step has run.
    Open(Option<UnknownReason>),
}

pub(crate) fn eval(at: &WalkPosition, step: &Step, host: Option<&str>) -> Result<WhenResult, RunStop> {
    let mut unknown: Option<UnknownReason> = None;
    for expression in &step.when {
        match expression.eval(&HostValues::new(&at.scope, host, None)) {
            Ok(Value::Bool(true)) => {}
            Ok(Value::Bool(false)) => return Ok(WhenResult::False),
            Ok(Value::Unknown(gap @ UnknownReason::Until(_))) => unknown = unknown.or(Some(gap)),
            Ok(Value::Unknown(gap)) => return Err(is_unknown(&gap)),
            Ok(other) => {
                let why = format!("`when` must be true or false, found {}", other.kind());
                return Err(RunStop::bad_expression(why));
            }
            Err(error) => {
                return Err(RunStop::bad_expression(format!("`when`: {error}")));
            }
        }
    }
    Ok(WhenResult::Open(unknown))
}

/// Whether `when` holds in a live run, where it must be known.
pub(crate) fn holds(at: &WalkPosition, step: &Step, host: Option<&str>) -> Result<bool, Halt> {
    match eval(at, step, host)? {
        WhenResult::False => Ok(false),
        WhenResult::Open(None) => Ok(true),
        WhenResult::Open(Some(reason)) => Err(is_unknown(&reason).into()),
    }
}

pub(crate) fn filter(hosts: Vec<String>, holds: impl Fn(&str) -> Result<bool, Halt>) -> Result<Vec<String>, Halt> {
    hosts.into_iter().filter_map(|host| holds(&host).map(|holds| holds.then_some(host)).transpose()).collect()
}

pub(crate) fn is_unknown(reason: &UnknownReason) -> RunStop {
    RunStop::bad_expression(format!("`when` is {reason}"))
}
