//! Parses a file into a [`Runbook`], reporting all errors at once.

use std::collections::HashSet;
use std::sync::Arc;

use indexmap::IndexMap;
use schemars::JsonSchema;
use serde::Deserialize;

use refloat_base::diag::{Diagnostic, Diagnostics};
use refloat_base::nearest::suggest;
use refloat_base::span::{SourceId, Sources, Span};
use refloat_inventory::Selector;
use refloat_template::{Expr, Plain, Text};
use refloat_text::{self as text, Dur, Node, OneOrMany, Sp, Tree};

use super::include::{self, FindPart};
use super::model::{InvalidDeclarations, OnFailure, RiskLevel, Runbook, Target};
use super::settings::{self, ParamValues};
use super::step::{self, Outer};
use super::{AlertRule, AppliesTo, Param, Proposal, StepEnvironment, Var};

/// The steps to recover a cluster.
#[derive(Deserialize, JsonSchema)]
#[schemars(rename = "runbook", deny_unknown_fields)]
struct Fields {
    /// Its name, `area/name`.
    runbook: Sp<String>,
    /// A one-line title.
    title: Option<String>,
    /// A longer description.
    description: Option<String>,
    /// The team or person that maintains it.
    owner: Option<String>,
    /// What the runbook may change: `read-only`, `reversible` or `destructive`.
    risk: Sp<RiskLevel>,
    /// Parts whose declarations it takes, such as params and defaults.
    #[schemars(with = "Option<OneOrMany<String>>")]
    #[expect(dead_code, reason = "it is expanded before")]
    include: Option<Tree>,
    /// Names of locks; only one run at a time holds each.
    lock: Option<OneOrMany<Text<Plain>>>,
    /// Advice for a run that is past its point of no return. It replaces the list of steps to undo by hand.
    instead_of_undo: Option<String>,
    /// Values for the whole run, set with `-p NAME=VALUE`.
    #[serde(default)]
    #[schemars(with = "IndexMap<String, super::schema::ParamForm>")]
    params: IndexMap<Sp<String>, Tree>,
    /// Values of each host; the inventory can override the defaults.
    #[serde(default)]
    #[schemars(with = "IndexMap<String, super::schema::VarForm>")]
    vars: IndexMap<Sp<String>, Tree>,
    /// Named sets of hosts, fixed when the run is planned.
    #[serde(default)]
    #[schemars(with = "IndexMap<String, Selector>")]
    targets: IndexMap<Sp<String>, Tree>,
    /// Settings for every step; a step or group can override them.
    defaults: Option<Defaults>,
    /// Groups that an inventory must have; otherwise `refloat check FOLDER` leaves the runbook out.
    applies_to: Option<OneOrMany<AppliesTo>>,
    /// Values for `refloat check` when none are given.
    rehearse: Option<Rehearse>,
    /// When `refloat diagnose` recommends this runbook, and with which params.
    diagnose: Option<OneOrMany<Proposal>>,
    /// The alerts that it is for, and the labels that fill its params.
    #[schemars(with = "Option<super::alert::Fields>")]
    alert: Option<Tree>,
    /// The steps, in order.
    #[schemars(with = "Vec<super::schema::StepOrInclude>")]
    steps: Vec<Tree>,
    /// What happens when a step fails: `stop`, `continue`, `undo` or `ask`.
    on_failure: Option<Sp<OnFailure>>,
    /// Values for reports, and for runbooks that use this one.
    #[serde(default)]
    outputs: IndexMap<String, Expr>,
}

/// Settings for every step.
#[derive(Deserialize, JsonSchema)]
#[schemars(rename = "defaults", deny_unknown_fields)]
pub(super) struct Defaults {
    /// The hosts of each step that touches hosts or reads their values, and names none.
    #[schemars(with = "Option<Selector>")]
    hosts: Option<Tree>,
    /// Run commands as root (`true`) or as this user.
    #[schemars(with = "Option<super::schema::SudoForm>")]
    sudo: Option<Tree>,
    /// Environment variables; the safe way to pass values to another interpreter.
    #[serde(default)]
    env: IndexMap<Sp<String>, Text<Plain>>,
    /// The working directory.
    cwd: Option<Text<Plain>>,
    /// The time limit of an action; default: 5m.
    timeout: Option<Sp<Dur>>,
    /// How long to wait for a host whose connection is lost, or for a started service that has ended.
    give_up_after: Option<Dur>,
}

/// Values for `refloat check` when none are given.
#[derive(Deserialize, JsonSchema)]
#[schemars(rename = "rehearse", deny_unknown_fields)]
struct Rehearse {
    /// Values of params, by name.
    #[serde(default)]
    params: IndexMap<Sp<String>, Tree>,
}

impl Rehearse {
    fn check(&self, declared: &IndexMap<String, Param>, broken: &InvalidDeclarations, diags: &Diagnostics) {
        for (name, value) in &self.params {
            match broken.param(name, declared, diags) {
                Some(param) if param.limits.kind.is_target() => drop(Selector::decode(value, diags)),
                Some(param) => drop(param.limits.typed_or_say(value, diags)),
                None => {}
            }
        }
    }
}

impl InvalidDeclarations {
    /// The param that a key names. Reports an unknown one, unless its declaration is invalid.
    pub(super) fn param<'a>(
        &self,
        name: &Sp<String>,
        declared: &'a IndexMap<String, Param>,
        diags: &Diagnostics,
    ) -> Option<&'a Param> {
        let param = declared.get(&name.value);
        if param.is_none() && !self.params.contains(&name.value) && !self.sections.contains("params") {
            diags
                .error("unknown-param", name.span, format!("there is no param `{}`", name.value))
                .maybe_help(suggest(&name.value, declared.keys().map(String::as_str)));
        }
        param
    }
}

/// The schema of a runbook.
pub fn schema() -> serde_json::Value {
    settings::allow_in(text::schema::whole(text::schema::fields::<Fields>))
}

/// Reads a runbook that includes nothing. `None`: the file cannot be used at all; with `Some` there may be errors in
/// `diags` as well.
pub fn parse(source: SourceId, sources: &Sources, diags: &Diagnostics) -> Option<Runbook> {
    decode(Arc::new(tree_of(source, sources, diags)?), IndexMap::new(), "", &ParamValues::new(), sources, diags)
}

/// Reads a runbook with the parts that it includes. The paths of its steps begin with `path`.
pub fn parse_with_parts(
    source: SourceId,
    path: &str,
    find: &mut FindPart<'_>,
    sources: &mut Sources,
    diags: &Diagnostics,
) -> Option<Runbook> {
    let (tree, included) = include::expand(tree_of(source, sources, diags)?, find, sources, diags)?;
    decode(Arc::new(tree), included, path, &ParamValues::new(), sources, diags)
}

/// The same without its steps: all that lists and diagnoses need, in a fraction of the time.
pub fn parse_head(
    source: SourceId,
    find: &mut FindPart<'_>,
    sources: &mut Sources,
    diags: &Diagnostics,
) -> Option<Runbook> {
    let (mut tree, included) = include::expand(tree_of(source, sources, diags)?, find, sources, diags)?;
    if let Node::Map(sections) = &mut tree.value {
        for (key, section) in sections {
            if let ("steps", Node::List(steps)) = (key.as_str(), &mut section.value) {
                steps.clear();
            }
        }
    }
    decode(Arc::new(tree), included, "", &ParamValues::new(), sources, diags)
}

fn tree_of(source: SourceId, sources: &Sources, diags: &Diagnostics) -> Option<Tree> {
    let tree = text::parse_shared(source, &sources.get(source).text, diags)?;
    if let Some(other) = other_kind(&tree) {
        diags.push(other);
        return None;
    }
    Some(tree)
}

/// `params`: those that are known, for its settings.
pub(super) fn decode(
    tree: Arc<Tree>,
    included: IndexMap<String, SourceId>,
    path: &str,
    params: &ParamValues,
    sources: &Sources,
    diags: &Diagnostics,
) -> Option<Runbook> {
    let (filled, settings) = settings::fill(Tree::clone(&tree), params, diags);
    let fields: Fields = text::decode(&filled, diags)?;
    if !fields.runbook.span.is_nowhere() && !fields.runbook.value.split('/').all(text::is_kebab) {
        diags
            .error(
                "name",
                fields.runbook.span,
                format!("expected a name such as `consul/quorum-loss`, found `{}`", fields.runbook.value),
            )
            .help("use lower-case letters, digits and dashes, with slashes between the parts");
    }
    let mut broken = InvalidDeclarations::default();
    for section in ["params", "vars", "targets"] {
        let strange = tree.get(section).is_some_and(|tree| !matches!(tree.value, Node::Map(_) | Node::Null));
        if strange || text::is_slip(&tree, section, &["runbook", "title", "risk", "lock", "steps"]) {
            broken.sections.insert(section);
        }
    }
    let params = named(fields.params, diags, &mut broken.params, Param::decode);
    let vars = named(fields.vars, diags, &mut broken.vars, Var::decode);
    let targets = named(fields.targets, diags, &mut broken.targets, |name, tree, diags| {
        Some(Target { name, selector: Selector::decode_anyway(tree, diags) })
    });
    // of which type they are was not understood: they may be targets as well
    let unsure = params.iter().filter(|(_, param)| param.limits.kind.span.is_nowhere());
    broken.targets.extend(unsure.map(|(name, _)| name.clone()));
    broken.targets.extend(broken.params.iter().cloned());
    fields.rehearse.iter().for_each(|rehearse| rehearse.check(&params, &broken, diags));
    let alert = fields.alert.and_then(|tree| AlertRule::decode(&tree, &params, &broken, diags));
    let default_hosts = fields.defaults.as_ref().and_then(|d| Some(Selector::decode_anyway(d.hosts.as_ref()?, diags)));
    let defaults = fields.defaults.map(|d| StepEnvironment {
        give_up_after: d.give_up_after.map(|Dur(after)| after),
        ..StepEnvironment::from_fields(d.sudo.as_ref(), d.env, d.cwd, d.timeout, diags)
    });
    let outer =
        Outer { surroundings: defaults.unwrap_or_default(), default_hosts, path: path.to_owned(), ..Outer::default() };
    let steps = step::decode_all(&fields.steps, &outer, diags, &mut broken);
    super::slips::check(&fields.steps, sources, diags);
    Some(Runbook {
        name: fields.runbook,
        title: fields.title,
        description: fields.description,
        owner: fields.owner,
        risk: fields.risk,
        lock: fields.lock.map(|many| many.0).unwrap_or_default(),
        instead_of_undo: fields.instead_of_undo,
        params,
        vars,
        targets,
        applies_to: fields.applies_to.map(|many| many.0).unwrap_or_default(),
        rehearse: fields.rehearse.map(|rehearse| rehearse.params).unwrap_or_default(),
        diagnose: fields.diagnose.map(|many| many.0).unwrap_or_default(),
        alert,
        steps,
        on_failure: fields.on_failure.map(|f| f.value).unwrap_or_default(),
        outputs: fields.outputs,
        settings,
        broken,
        of_drill: false,
        tree,
        included,
        hooks: Vec::new(),
    })
}

/// Other files that people try as runbooks: a key that tells them, what they are, and what to do.
const OTHERS: &[(&str, &str, &str)] = &[
    ("test", "a test", "run it with `refloat test`"),
    ("drill", "a drill", "run it with `refloat drill`"),
    ("inventory", "an inventory", "pass it beside a runbook: `-i FILE`"),
    ("part", "a part", "name a runbook that includes it"),
    ("jobs", "a GitHub Actions workflow", "start a runbook with `refloat new`"),
];

/// The same for the first play or task of a file of Ansible, which is a list.
const PLAYBOOKS: &[(&str, &str, &str)] = &[
    ("hosts", "an Ansible playbook", "start a runbook with `refloat new`"),
    ("name", "a list of Ansible tasks", "start a runbook with `refloat new`"),
];

/// One error for a file of another kind: as a runbook, all of its keys would be wrong.
fn other_kind(tree: &Tree) -> Option<Diagnostic> {
    if tree.get("runbook").is_some() && tree.get("test").is_none() && tree.get("drill").is_none() {
        return None;
    }
    let (head, kinds) = match &tree.value {
        Node::List(plays) => (plays.first()?, PLAYBOOKS),
        _ => (tree, OTHERS),
    };
    let (key, what, help) = kinds.iter().find(|(key, ..)| head.get(key).is_some())?;
    let at = text::key_span(head, key).unwrap_or(head.span);
    Some(Diagnostic::error("not-a-runbook", at, format!("expected a runbook, found {what}")).help(*help))
}

impl Runbook {
    /// The same runbook with other steps, which may change hosts, and without its locks and outputs: what a drill does
    /// before and after it.
    pub fn with_steps(&self, name: Sp<String>, steps: &[Tree], diags: &Diagnostics) -> Self {
        let mut found = InvalidDeclarations::default();
        let steps = step::decode_all(steps, &Outer::default(), diags, &mut found);
        let mut broken = self.broken.clone();
        broken.steps.extend(found.steps);
        broken.outputs.extend(found.outputs);
        Self {
            name,
            title: None,
            description: None,
            owner: None,
            // it has no place, so no finding about a drill's steps is due to it
            risk: Sp::new(RiskLevel::Reversible, Span::NOWHERE),
            lock: Vec::new(),
            instead_of_undo: None,
            params: self.params.clone(),
            vars: self.vars.clone(),
            targets: self.targets.clone(),
            applies_to: self.applies_to.clone(),
            rehearse: self.rehearse.clone(),
            diagnose: self.diagnose.clone(),
            alert: None,
            steps,
            on_failure: self.on_failure,
            outputs: IndexMap::new(),
            settings: Vec::new(),
            broken,
            of_drill: true,
            tree: Arc::clone(&self.tree),
            included: self.included.clone(),
            hooks: Vec::new(),
        }
    }
}

/// The entries of a map of named things, whose names are variables.
fn named<T>(
    entries: IndexMap<Sp<String>, Tree>,
    diags: &Diagnostics,
    broken: &mut HashSet<String>,
    decode: impl Fn(Sp<String>, &Tree, &Diagnostics) -> Option<T>,
) -> IndexMap<String, T> {
    entries
        .into_iter()
        .filter_map(|(name, tree)| {
            if !text::is_snake(&name.value) {
                diags.push(text::not_snake(&name));
            }
            let thing = decode(name.clone(), &tree, diags);
            if thing.is_none() {
                broken.insert(name.value.clone());
            }
            thing.map(|thing| (name.value, thing))
        })
        .collect()
}
