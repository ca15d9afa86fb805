//! Evaluates a step's `when` conditions as far as possible before the step runs.

use refloat_runbook::Step;
use refloat_template::Value;

use super::{HostValues, RunScope};

/// The result of `when`, with the text of the deciding condition.
pub(super) enum Condition {
    Holds,
    Fails(String),
    /// Depends on an earlier step, or on the run itself.
    Unknown(String),
}

pub(super) fn condition(step: &Step, host: Option<&str>, scope: &RunScope) -> Condition {
    let mut later = None;
    for when in &step.when {
        // `run.*` has only placeholders before the run
        if when.references().iter().any(|read| read.path.first().is_some_and(|first| first == "run")) {
            later = later.or_else(|| Some(when.words()));
            continue;
        }
        match when.eval(&HostValues::new(scope, host, None)) {
            Ok(Value::Bool(true)) => {}
            Ok(Value::Bool(false)) => return Condition::Fails(when.words()),
            // the run reports evaluation errors
            _ => later = later.or_else(|| Some(when.words())),
        }
    }
    later.map_or(Condition::Holds, Condition::Unknown)
}

/// The hosts that a group's `when` certainly excludes.
pub(super) fn excluded_hosts(step: &Step, hosts: &[String], scope: &RunScope) -> Vec<String> {
    let excluded = |host: &&String| matches!(condition(step, Some(host), scope), Condition::Fails(_));
    hosts.iter().filter(excluded).cloned().collect()
}

/// An "only when" note for the first condition that is still unknown, if any.
pub(super) fn unknown_condition(step: &Step, hosts: &[String], scope: &RunScope) -> Vec<String> {
    let eyes: Vec<Option<&str>> =
        if hosts.is_empty() { vec![None] } else { hosts.iter().map(|h| Some(h.as_str())).collect() };
    let open = eyes.into_iter().find_map(|host| match condition(step, host, scope) {
        Condition::Unknown(when) => Some(format!("only when `{when}`")),
        Condition::Holds | Condition::Fails(_) => None,
    });
    open.into_iter().collect()
}
