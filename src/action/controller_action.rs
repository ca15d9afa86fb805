//! Actions that touch no host: they compute a value, add a note, or pause. In a step with hosts, such an action runs
//! once per host, in that host's scope.

use std::fmt::Debug;
use std::time::Duration;

use indexmap::IndexMap;

use refloat_template::{AnyText, Data, EvalError, Scope, Value};

use super::Description;

/// A leaf that touches no host.
pub trait ControllerAction: Debug + Send + Sync {
    /// Its key in a runbook.
    fn key(&self) -> &'static str;
    /// Visits every template and expression, for the reference check.
    fn texts<'a>(&'a self, visit: &mut dyn FnMut(&'a dyn AnyText));
    fn outputs(&self) -> Vec<&str> {
        Vec::new()
    }
    /// An output as it is written.
    fn data(&self, _name: &str) -> Option<&Data> {
        None
    }
    /// The ways that it follows, each with the ID of its `quorum` step.
    fn ways(&self) -> Vec<(&str, &str)> {
        Vec::new()
    }
    /// The inspection that it is. The executor asks the hosts for that, instead of rendering it.
    fn inspection(&self) -> Option<&super::inspect::Inspect> {
        None
    }
    /// The keys of its nested outputs, if they are known.
    fn shape(&self) -> Option<&refloat_inspect::shape::Shape> {
        None
    }
    /// Whether the hosts of its step must be reachable.
    fn needs_link(&self) -> bool {
        true
    }
    /// Describes the unrendered action for a reader new to refloat.
    fn describe(&self) -> Description;
    /// Renders the action, without side effects.
    fn render(&self, scope: &dyn Scope) -> Result<ControllerOutcome, EvalError>;
}

/// A rendered controller action.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct ControllerOutcome {
    /// One line for plans and journals. Holds no secret.
    pub summary: String,
    pub outputs: IndexMap<String, Value>,
    /// Text for the timeline.
    pub note: Option<String>,
    /// Time to pause afterwards.
    pub pause: Duration,
}
