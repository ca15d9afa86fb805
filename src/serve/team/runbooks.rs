//! The description of a runbook, and the fields of its start form.

use std::path::Path;

use indexmap::IndexMap;
use schemars::JsonSchema;
use serde::Serialize;

use crate::app::App;
use crate::caller::{AccessRole, AccessScope, Caller};
use crate::folder::blocking;
use crate::offer::restriction::Restriction;
use crate::problem::HttpProblem;
use refloat_base::diag::{Diagnostics, Severity};
use refloat_base::span::Sources;
use refloat_inventory::Selector;
use refloat_plan::{InventoryTargets, describe};
use refloat_project as project;
use refloat_runbook::{Param, ValueType, as_typed};
use refloat_template::Value;
use refloat_view::RunbookView;

/// A runbook of a server.
#[derive(Clone, Debug, Serialize, JsonSchema)]
pub struct RunbookDetails {
    pub view: RunbookView,
    pub params: Vec<ParamField>,
    /// The inventories on which the caller may see it.
    pub inventories: Vec<String>,
}

/// A param as a field of a form.
#[derive(Clone, Debug, Serialize, JsonSchema)]
pub struct ParamField {
    pub name: String,
    /// As the runbook declares it, such as `int` or `map`.
    pub r#type: &'static str,
    /// The accepted values, in words.
    pub expects: String,
    /// All accepted values, or items of a list; empty if there is no such list.
    pub choices: Vec<String>,
    pub default: Option<String>,
    pub required: bool,
    /// A secret cannot be sent: the server reads it from its `env` or `from`.
    pub secret: bool,
    pub description: Option<String>,
    pub example: Option<String>,
    /// The selector that its hosts must be among.
    pub of: Option<String>,
    /// Whether it can be set to no host or no item, and that differs from not setting it.
    #[serde(skip)]
    pub may_be_none: bool,
}

impl ParamField {
    pub fn takes_hosts(&self) -> bool {
        [ValueType::Host, ValueType::Hosts].map(ValueType::word).contains(&self.r#type)
    }

    fn of(param: &Param) -> Self {
        let limits = &param.limits;
        let kind = param.limits.kind.value;
        let secret = kind == ValueType::Secret;
        Self {
            name: param.name.value.clone(),
            r#type: kind.word(),
            expects: limits.in_words(),
            choices: match kind {
                ValueType::Bool => vec!["true".to_owned(), "false".to_owned()],
                ValueType::Secret => Vec::new(),
                _ => limits.values.iter().flatten().map(as_typed).collect(),
            },
            default: if secret { None } else { param.default.as_ref().map(|tree| as_typed(&Value::as_written(tree))) },
            required: param.default.is_none() && !limits.optional && param.env.is_none() && param.from.is_none(),
            secret,
            description: param.description.clone(),
            example: param.example.clone(),
            of: param.of.as_ref().map(Selector::text),
            may_be_none: (limits.is_list() || limits.min.is_some_and(|min| min < 1.0)) && !limits.optional,
        }
    }
}

impl App {
    /// A conflict if the runbook is invalid.
    pub async fn runbook(&self, caller: &Caller, name: &str) -> Result<RunbookDetails, HttpProblem> {
        caller.require(AccessRole::View, &AccessScope::anywhere(name))?;
        let file = self.folder.runbook(name).await?.file;
        let inventories = self.inventories(caller, AccessRole::View, name);
        blocking(move || details(&file, inventories)).await?
    }

    /// Why a runbook does not start on an inventory, whoever asks.
    pub async fn restriction(&self, runbook: &str, inventory: &str) -> Result<Option<Restriction>, HttpProblem> {
        Ok(Restriction::of(&self.folder.runbook(runbook).await?, inventory, &self.settings.current(), &self.folder))
    }
}

fn details(file: &Path, inventories: Vec<String>) -> Result<RunbookDetails, HttpProblem> {
    let diags = Diagnostics::new();
    let loaded = project::runbook(file, None, &mut Sources::default(), &diags);
    let loaded = if diags.has_errors() { None } else { loaded };
    let Some(project::LoadedRunbook { runbook: book, templates, .. }) = loaded else {
        let first = diags.into_sorted().into_iter().find(|one| one.severity == Severity::Error);
        let first = first.map(|one| one.message).unwrap_or_default();
        let file = file.display();
        return Err(HttpProblem::conflict(format!(
            "the runbook is invalid: {first}; for details: refloat validate {file}"
        )));
    };
    let view = describe(&book, &templates.files, &mut InventoryTargets::new(&book, None, &IndexMap::new()));
    Ok(RunbookDetails { view, params: book.params.values().map(ParamField::of).collect(), inventories })
}
