//! Whether a step is carried out at all, as far as that is known before a run.

use crate::runbook::Step;
use crate::template::Value;

use super::{RunScope, View};

/// What `when` says now, in the words of the one that decides.
pub(super) enum Condition {
    Holds,
    Fails(String),
    /// A step before it decides.
    Unknown(String),
}

/// Whether a step is carried out, for a host or for none.
pub(super) fn condition(step: &Step, host: Option<&str>, scope: &RunScope) -> Condition {
    let mut later = None;
    for when in &step.when {
        // a run has facts of its own
        if when.references().iter().any(|read| read.path.first().is_some_and(|first| first == "run")) {
            later = later.or_else(|| Some(when.words()));
            continue;
        }
        match when.eval(&View::new(scope, host, None)) {
            Ok(Value::Bool(true)) => {}
            Ok(Value::Bool(false)) => return Condition::Fails(when.words()),
            // what can never be worked out is told by the run
            _ => later = later.or_else(|| Some(when.words())),
        }
    }
    later.map_or(Condition::Holds, Condition::Unknown)
}

/// The hosts for which a group is certainly not carried out.
pub(super) fn excluded_hosts(step: &Step, hosts: &[String], scope: &RunScope) -> Vec<String> {
    let excluded = |host: &&String| matches!(condition(step, Some(host), scope), Condition::Fails(_));
    hosts.iter().filter(excluded).cloned().collect()
}

/// On what it depends whether a step is carried out, if that is not known yet.
pub(super) fn unknown_condition(step: &Step, hosts: &[String], scope: &RunScope) -> Vec<String> {
    let eyes: Vec<Option<&str>> =
        if hosts.is_empty() { vec![None] } else { hosts.iter().map(|h| Some(h.as_str())).collect() };
    let open = eyes.into_iter().find_map(|host| match condition(step, host, scope) {
        Condition::Unknown(when) => Some(format!("only when `{when}`")),
        Condition::Holds | Condition::Fails(_) => None,
    });
    open.into_iter().collect()
}
