//! Actions that touch no host: they compute a value, add a note, or pause. In a step with hosts, such an action runs
//! once per host, in that host's scope.

use std::fmt::Debug;
use std::time::Duration;

use indexmap::IndexMap;
use schemars::JsonSchema;
use serde::Deserialize;

use refloat_template::{AnyText, DataTemplate, EvalError, Scope, Value};

use super::ActionDescription;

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
    fn data(&self, _name: &str) -> Option<&DataTemplate> {
        None
    }
    /// The ways that it follows, each with the ID of its `quorum` step.
    fn ways(&self) -> Vec<(&str, &str)> {
        Vec::new()
    }
    /// The inspection that it is. The executor asks the hosts for that, instead of rendering it.
    fn inspection(&self) -> Option<&super::inspect::InspectStep> {
        None
    }
    /// The keys of its nested outputs, if they are known.
    fn shape(&self) -> Option<&refloat_inspect::shape::RecordShape> {
        None
    }
    /// How it ends the run, if it is an `end`.
    fn ending(&self) -> Option<RunEnding> {
        None
    }
    /// Whether the hosts of its step must be reachable.
    fn needs_link(&self) -> bool {
        true
    }
    /// Describes the unrendered action for a reader new to refloat.
    fn describe(&self) -> ActionDescription;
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
    /// The note in pieces: the author's words and a value, in turn.
    pub note_parts: Vec<String>,
    /// Time to pause afterwards.
    pub pause: Duration,
    /// The versions that an inspection has found, and with which no built-in runbook has run.
    pub untested: Vec<refloat_inspect::system::UntestedVersion>,
}

/// The way in which a run ends early.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Deserialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
#[schemars(rename = "ending")]
pub enum RunEnding {
    /// Nothing is left to do. In a used runbook, the caller goes on.
    Done,
    /// A person must take it from here.
    HandedOver,
}

impl RunEnding {
    pub fn words(self) -> &'static str {
        match self {
            Self::Done => "ends here, as done",
            Self::HandedOver => "ends here, and hands over",
        }
    }
}
