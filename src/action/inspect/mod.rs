//! `inspect`: reads the servers of a registered product, and makes its picture the outputs.
//!
//! `runbook/inspect` adds the steps that follow from it, and `exec/readings/inspect` asks the hosts.

mod asker;
mod once;

use std::fmt;
use std::sync::Arc;

use indexmap::IndexMap;
use schemars::JsonSchema;
use serde::Deserialize;

pub use asker::{LinkAsker, revealed};
pub use refloat_inspect::refusal::ListedReason;

use super::ActionDescription;
use super::controller_action::{ControllerAction, ControllerOutcome};
use refloat_base::diag::Diagnostics;
use refloat_inspect::refusal::Hazard;
use refloat_inspect::shape::RecordShape;
use refloat_inspect::system::{AnySystem, SystemNames};
use refloat_inventory::Selector;
use refloat_template::{AnyText, DataTemplate, EvalError, Scope, UnknownReason, Value};
use refloat_text::{self as text, OneOrMany, Sp, Tree};

/// Read the servers of a built-in system, and get its advice.
#[derive(Deserialize, JsonSchema)]
#[schemars(rename = "inspect", deny_unknown_fields)]
pub struct InspectFields {
    /// The product: `consul`, `etcd`, `nomad`, `postgres` or `vault`.
    system: Option<Sp<String>>,
    /// Instead of `system`: an earlier `inspect` step, to read its cluster as it is now.
    again: Option<Sp<String>>,
    /// All servers, also those that are down; default: `servers`.
    #[schemars(with = "Option<Selector>")]
    servers: Option<Tree>,
    /// The way that the runbook takes. The run is refused unless it is safe.
    require: Option<Sp<String>>,
    /// Whether to look for risks too, for the output `risks` of a survey.
    #[serde(default)]
    risks: bool,
    /// Whether to read the size and the last index of each kept copy, for the output `copies`.
    #[serde(default)]
    copies: bool,
    /// The targets to pick.
    #[serde(default)]
    pick: OneOrMany<Sp<String>>,
    /// The ID under which each server reads its own outputs; default: `server`, and none with `again`.
    r#as: Option<Sp<String>>,
    /// Values that replace the runbook's params of these names.
    #[serde(default)]
    params: IndexMap<Sp<String>, Tree>,
}

pub struct InspectStep {
    id: String,
    pub system: &'static dyn AnySystem,
    pub names: SystemNames,
    pub again: Option<String>,
    pub servers: Selector,
    pub way: Option<String>,
    pub risks: bool,
    pub copies: bool,
    pub params: IndexMap<String, DataTemplate>,
    pub pick: Vec<Sp<String>>,
    pub each: Option<Sp<String>>,
}

impl fmt::Debug for InspectStep {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "inspect {}", self.system.name())
    }
}

/// Reports a name that is not among the known ones.
fn is_known(kind: &str, name: &Sp<String>, known: &[impl AsRef<str>], diags: &Diagnostics) -> bool {
    let known: Vec<&str> = known.iter().map(AsRef::as_ref).collect();
    let is_known = known.contains(&name.value.as_str());
    if !is_known {
        diags
            .error("wrong-value", name.span, format!("`inspect` knows no {kind} `{}`", name.value))
            .maybe_help((!known.is_empty()).then(|| format!("write one of {}", known.join(", "))));
    }
    is_known
}

impl InspectStep {
    /// The reasons for which its way may be refused, in a runbook that declares those params.
    pub fn reasons(&self, declares: impl Fn(&str) -> bool) -> Vec<ListedReason> {
        let gets = |param: &str| match self.params.get(param) {
            Some(value) => !matches!(value, DataTemplate::Literal(Value::Null)),
            None => declares(param),
        };
        let all = self.way.iter().flat_map(|way| self.system.reasons(way));
        all.filter(|reason| reason.hazard != Hazard::WrongUse && reason.param.is_none_or(gets)).collect()
    }

    /// `earlier` has the inspections before it, by their IDs.
    pub fn decode(id: &str, tree: &Tree, earlier: &IndexMap<String, Arc<Self>>, diags: &Diagnostics) -> Option<Self> {
        let mut fields: InspectFields = text::decode(tree, diags)?;
        let all = refloat_inspect::systems();
        let (system, before) = match (&fields.system, &fields.again) {
            (Some(name), None) => {
                is_known("system", name, &all.iter().map(|system| system.name()).collect::<Vec<_>>(), diags);
                (*all.iter().find(|system| system.name() == name.value)?, None)
            }
            (None, Some(step)) => {
                is_known("earlier `inspect` step", step, &earlier.keys().collect::<Vec<_>>(), diags);
                earlier.get(&step.value).map(|before| (before.system, Some(before)))?
            }
            _ => {
                diags.error("missing-key", tree.span, "`inspect` needs either `system` or `again`");
                return None;
            }
        };
        let names = system.names();
        let way = fields.require.filter(|way| is_known("way", way, &names.ways, diags)).map(|way| way.value);
        fields.pick.0.retain(|name| is_known("target", name, &names.targets.keys().collect::<Vec<_>>(), diags));
        fields.params.retain(|name, _| is_known("param", name, &names.params, diags));
        let mut params = before.map(|before| before.params.clone()).unwrap_or_default();
        params.extend(fields.params.into_iter().map(|(name, value)| (name.value, DataTemplate::from_tree(&value))));
        let servers = match (fields.servers, before) {
            (None, Some(before)) => before.servers.clone(),
            (hosts, _) => {
                Selector::decode_anyway(&hosts.unwrap_or(text::from_json(&"servers".into(), tree.span)), diags)
            }
        };
        let each = fields.r#as.or_else(|| before.is_none().then(|| Sp::new("server".to_owned(), tree.span)));
        let again = fields.again.map(|step| step.value);
        Some(Self {
            id: id.to_owned(),
            system,
            names,
            again,
            servers,
            way,
            risks: fields.risks,
            copies: fields.copies,
            params,
            pick: fields.pick.0,
            each,
        })
    }
}

impl ControllerAction for InspectStep {
    fn key(&self) -> &'static str {
        "inspect"
    }

    fn texts<'a>(&'a self, visit: &mut dyn FnMut(&'a dyn AnyText)) {
        self.params.values().for_each(|data| data.texts(visit));
    }

    fn outputs(&self) -> Vec<&str> {
        self.names.cluster.keys()
    }

    fn shape(&self) -> Option<&RecordShape> {
        Some(&self.names.cluster)
    }

    fn inspection(&self) -> Option<&InspectStep> {
        Some(self)
    }

    fn describe(&self) -> ActionDescription {
        ActionDescription::new(format!(
            "reads {} on {}, and compares the servers",
            self.system.name(),
            self.servers.text()
        ))
    }

    /// Only the hosts can tell.
    fn render(&self, _scope: &dyn Scope) -> Result<ControllerOutcome, EvalError> {
        Err(EvalError::unknown(0..0, &UnknownReason::Until(self.id.as_str().into())))
    }
}

/// Gives each server its own part of an inspection.
#[derive(Debug)]
pub struct InspectionShare {
    pub of: Arc<InspectStep>,
    /// The map of its outputs.
    pub own: DataTemplate,
}

impl ControllerAction for InspectionShare {
    fn key(&self) -> &'static str {
        "set"
    }

    fn texts<'a>(&'a self, visit: &mut dyn FnMut(&'a dyn AnyText)) {
        self.own.texts(visit);
    }

    fn outputs(&self) -> Vec<&str> {
        self.of.names.server.keys()
    }

    fn shape(&self) -> Option<&RecordShape> {
        Some(&self.of.names.server)
    }

    fn needs_link(&self) -> bool {
        false
    }

    fn describe(&self) -> ActionDescription {
        ActionDescription::new("keeps what was read for later steps".to_owned())
    }

    fn render(&self, scope: &dyn Scope) -> Result<ControllerOutcome, EvalError> {
        let outputs = match self.own.value(scope)? {
            Value::Map(own) => IndexMap::clone(&own),
            Value::Unknown(gap) => return Err(EvalError::unknown(0..0, &gap)),
            _ => return Err(super::invalid(format!("`{}` has not read this host", self.of.id))),
        };
        Ok(ControllerOutcome { summary: "keeps what was read".to_owned(), outputs, ..ControllerOutcome::default() })
    }
}
