//! Decodes a step: its common fields, and exactly one action.

use std::collections::HashSet;
use std::sync::Arc;

use indexmap::{IndexMap, IndexSet};
use schemars::JsonSchema;
use serde::Deserialize;

use refloat_action::guard::Guard;
use refloat_action::inspect::InspectStep;
use refloat_action::probe::{ParseFormat, Probe};
use refloat_action::registry::{self, Leaf};
use refloat_base::diag::Diagnostics;
use refloat_base::span::Span;
use refloat_inventory::Selector;
use refloat_template::{Expr, Plain, Text};
use refloat_text::{self as text, Dur, Node, OneOrMany, Sp, Tree};

use super::model::{InvalidDeclarations, JudgeKind, OnFailure, ReachPolicy, Step, StepBody, StepFlow, UseStep};
use super::{
    Gate, Pick, StepEnvironment, SymptomClearing, Wait, Watch, allowed_fields, default_hosts, flow, inspect, look,
    short_form,
};

/// Step kinds other than the actions of the registry.
const OWN: &[&str] =
    &["gather", "look", "inspect", "pick", "require", "symptom", "wait", "confirm", "ask", "manual", "use", "steps"];

/// A step: one action, and when, where and how it runs.
#[derive(Deserialize, JsonSchema)]
#[schemars(rename = "step", deny_unknown_fields)]
pub(super) struct Fields {
    /// The id, in kebab-case; default: made of the title.
    id: Option<Sp<String>>,
    /// A one-line title: a question or a statement.
    title: Option<String>,
    /// Begins a stage of the procedure, such as `Fence the lost servers`. Screens show stages, and fold their steps.
    stage: Option<String>,
    /// Why the step is needed.
    why: Option<String>,
    /// The hosts it runs on; required for actions on hosts, unless a group or `defaults` has them.
    #[schemars(with = "Option<Selector>")]
    hosts: Option<Tree>,
    /// Conditions; the step is skipped unless all are true.
    when: Option<OneOrMany<Expr>>,
    /// Guards that hold once the step is done: if they hold before, it is skipped; after it, they must hold.
    #[schemars(with = "Option<refloat_action::schema::GuardsForm>")]
    done_when: Option<Tree>,
    /// Earlier `symptom` and `require` steps to check again directly before this one.
    still: Option<OneOrMany<Sp<String>>>,
    /// How long a `symptom` may take to go after the last step, or `never` if it outlasts a good run; default: 10s.
    #[schemars(with = "Option<SymptomClearing>")]
    clears_within: Option<Tree>,
    /// Run commands as root (`true`) or as this user.
    #[schemars(with = "Option<super::schema::SudoForm>")]
    sudo: Option<Tree>,
    /// Environment variables; the safe way to pass values to another interpreter.
    #[serde(default)]
    env: IndexMap<Sp<String>, Text<Plain>>,
    /// The working directory.
    cwd: Option<Text<Plain>>,
    /// The time limit of the action; default: 5m.
    timeout: Option<Sp<Dur>>,
    /// How long the command of `run` may print nothing before it is stopped.
    idle_timeout: Option<Dur>,
    /// The longest wait for a host whose connection is lost, or for a started service that has ended.
    give_up_after: Option<Dur>,
    /// How to parse the output of `run` or `http`.
    #[schemars(with = "Option<refloat_action::schema::ParseForm>")]
    parse: Option<Tree>,
    /// Named values of `result`, for later steps.
    #[serde(default)]
    outputs: IndexMap<String, Expr>,
    /// Lines that the logs must, or must not, have after the action.
    #[schemars(with = "Option<super::watch::Fields>")]
    watch: Option<Tree>,
    /// Guards that must hold after the step.
    #[schemars(with = "Option<refloat_action::schema::GuardsForm>")]
    verify: Option<Tree>,
    /// Guards that hold once the step cannot be undone any more. They are checked before an undo, on the hosts where the
    /// step has started. If they hold or are unknown, nothing is undone.
    #[schemars(with = "Option<refloat_action::schema::GuardsForm>")]
    no_return: Option<Tree>,
    /// Guards that hold on a host where this step has kept a copy of the data. A resumed run makes that copy again, and a run that follows a way of `quorum` needs it.
    #[schemars(with = "Option<refloat_action::schema::GuardsForm>")]
    backed_up: Option<Tree>,
    /// How to undo the step: `auto`, `again`, `none`, or a list of actions. In a list, `auto` undoes what the step did.
    #[schemars(with = "Option<super::schema::UndoForm>")]
    undo: Option<Tree>,
    /// What happens when the step fails: `stop`, `continue`, `undo` or `ask`.
    on_failure: Option<Sp<OnFailure>>,
    /// What to do about an unreachable host: `required`, `best-effort` or `later`.
    #[serde(default)]
    reach: ReachPolicy,
    /// Do not show or store the output.
    #[serde(default)]
    sensitive: bool,
    /// Show the output of `run`, or the values of `gather`, on screen and in the report.
    #[serde(default)]
    show: bool,
}

/// Fields that a step inherits from its group.
#[derive(Clone, Debug, Default)]
pub(super) struct Outer {
    pub hosts: Option<Selector>,
    /// The `hosts` of `defaults`.
    pub default_hosts: Option<Selector>,
    pub run_on: Option<Selector>,
    /// The key by which a group around it goes over items or rounds, and where.
    pub each: Option<(&'static str, Span)>,
    /// Span of an enclosing group's `tolerate`.
    pub tolerate: Option<Span>,
    pub surroundings: StepEnvironment,
    pub reach: ReachPolicy,
    pub path: String,
}

/// Decodes a list of steps. Names of what cannot be understood go to `broken`.
pub(super) fn decode_all(
    trees: &[Tree],
    outer: &Outer,
    diags: &Diagnostics,
    broken: &mut InvalidDeclarations,
) -> Vec<Step> {
    let ids = written_ids(trees).into_iter().collect();
    let mut decoder = Decoder { diags, broken, ids, on_default_hosts: HashSet::new(), inspections: IndexMap::new() };
    decoder.steps(trees, outer)
}

/// The ids that the author gave to these steps, and to those inside of them.
fn written_ids(trees: &[Tree]) -> Vec<String> {
    let of_step = |tree: &Tree| {
        let inside = ["steps", "always"].into_iter().flat_map(|key| match tree.get(key).map(|list| &list.value) {
            Some(Node::List(steps)) => written_ids(steps),
            _ => Vec::new(),
        });
        tree.get("id").and_then(|id| id.value.text()).map(str::to_owned).into_iter().chain(inside).collect::<Vec<_>>()
    };
    trees.iter().flat_map(of_step).collect()
}

pub(super) struct Decoder<'a> {
    pub(super) diags: &'a Diagnostics,
    broken: &'a mut InvalidDeclarations,
    /// The ids that are written anywhere, and those that were made so far.
    ids: IndexSet<String>,
    /// The ids of the steps so far that run on the `hosts` of `defaults`.
    on_default_hosts: HashSet<String>,
    /// The `inspect` steps so far, by their ids.
    inspections: IndexMap<String, Arc<InspectStep>>,
}

impl Decoder<'_> {
    fn steps(&mut self, trees: &[Tree], outer: &Outer) -> Vec<Step> {
        let mut steps = Vec::new();
        let mut refusal = None;
        for (n, tree) in trees.iter().enumerate() {
            let Some(mut step) = self.with_hosts(n, tree, outer) else { continue };
            // an inspection refuses after the symptoms that follow it, so a healthy cluster has "no outage"
            steps.extend(refusal.take_if(|_| step.body.key() != "symptom"));
            let mut next = Vec::new();
            if let Some(own) = step.inspection().and(self.inspections.get(&step.id.value)).cloned() {
                self.on_default_hosts.extend(own.each.iter().map(|id| id.value.clone()));
                (next, refusal) = inspect::followers(&mut step, tree, &own, &mut |tree| self.step(n, tree, outer));
            }
            steps.extend(std::iter::once(step).chain(next));
        }
        steps.into_iter().chain(refusal).collect()
    }

    /// A step, with the `hosts` of `defaults` if it has none and needs some.
    fn with_hosts(&mut self, n: usize, tree: &Tree, outer: &Outer) -> Option<Step> {
        if outer.default_hosts.is_none() || outer.hosts.is_some() || tree.get("hosts").is_some() {
            return self.step(n, tree, outer);
        }
        if !default_hosts::goes_over_hosts(tree) {
            let ids = self.ids.len();
            let step = self.step(n, tree, outer)?;
            if !step.touches_hosts() && !step.reads_of_hosts(&self.on_default_hosts) {
                return Some(step);
            }
            self.ids.truncate(ids);
        }
        let step = self.step(n, tree, &Outer { hosts: outer.default_hosts.clone(), ..outer.clone() })?;
        let same = step.and_inside().into_iter().filter(|inner| inner.hosts == outer.default_hosts);
        self.on_default_hosts.extend(same.map(|inner| inner.id.value.clone()));
        Some(step)
    }

    fn step(&mut self, n: usize, tree: &Tree, outer: &Outer) -> Option<Step> {
        let diags = self.diags;
        if !matches!(tree.value, Node::Map(_)) {
            diags
                .error("wrong-type", tree.span, format!("expected a step, found {}", tree.value.kind()))
                .help("write for example `- { id: restart, hosts: web, run: web restart }`");
            return None;
        }
        let vocabulary: Vec<&str> = registry::keys().chain(OWN.iter().copied()).collect();
        let known: Vec<&str> = vocabulary.iter().chain(flow::KEYS).copied().collect();
        let (_, rest) = text::split(tree, &known);
        let fields: Fields = text::decode_beside(&rest, &known, diags)?;
        let id =
            fields.id.clone().unwrap_or_else(|| Sp::new(self.new_id(n, fields.title.as_deref()), text::head(tree)));
        let path = if outer.path.is_empty() { id.value.clone() } else { format!("{}/{}", outer.path, id.value) };
        let own = StepEnvironment {
            idle_timeout: fields.idle_timeout.map(|Dur(idle)| idle),
            give_up_after: fields.give_up_after.map(|Dur(after)| after),
            ..StepEnvironment::from_fields(fields.sudo.as_ref(), fields.env, fields.cwd, fields.timeout, diags)
        };
        let mut inner = Outer { path: path.clone(), surroundings: own.within(&outer.surroundings), ..outer.clone() };
        if let Some(hosts) = &fields.hosts {
            inner.hosts = Some(Selector::decode_anyway(hosts, diags));
        } else if text::is_slip(tree, "hosts", &known) {
            inner.hosts = Some(Selector::broken(text::head(tree)));
        }
        if fields.reach != ReachPolicy::Required {
            inner.reach = fields.reach;
        }
        let mut flow = StepFlow::decode(tree, diags);
        inner.run_on = flow.run_on.take().or(inner.run_on);
        flow.run_on.clone_from(&inner.run_on);
        inner.each = allowed_fields::loops(tree).next().or(outer.each);
        inner.tolerate = text::key_span(tree, "tolerate").or(outer.tolerate);
        if let Some(always) = tree.get("always") {
            flow.always = self.steps(&text::decode::<Vec<Tree>>(always, diags).unwrap_or_default(), &inner);
        }
        let mut bodies = self.bodies(tree, &id.value, &inner).into_iter();
        let body = bodies.next().or_else(|| alone(tree).then_some(StepBody::Watch));
        let besides: Vec<StepBody> = bodies.collect();
        if body.is_none() || !besides.is_empty() {
            self.broken.steps.insert(id.value.clone());
        }
        let mut body = body.unwrap_or_else(|| StepBody::Group(Vec::new()));
        if let StepBody::Use(uses) = &mut body {
            uses.hosts = text::key_span(tree, "hosts");
            // `defaults` may take a variable from this very step, for the steps after it
            let is_own = |name: &str| tree.get("env").is_some_and(|env| env.get(name).is_some());
            let comes_from_it = |text: &Text| super::names_in(text, "outputs").any(|step| step == id.value);
            inner.surroundings.env.retain(|name, text| is_own(name) || !comes_from_it(text));
        }
        if let Some(outputs) = tree.get("outputs") {
            self.add_outputs(&id.value, Pick::names(outputs));
        }
        let undo = fields.undo.as_ref().map(|tree| self.undo(tree, &id, &body, &inner)).unwrap_or_default();
        let guards = |tree: &Option<Tree>| tree.as_ref().map(|t| Guard::decode_all(t, diags)).unwrap_or_default();
        // a person takes their time, whatever limit the other steps have
        if flow.terminal && tree.get("timeout").is_none() {
            (inner.surroundings.timeout, inner.surroundings.timeout_at) = (None, None);
        }
        let step = Step {
            span: tree.span,
            path,
            title: fields.title,
            stage: fields.stage.filter(|stage| !stage.trim().is_empty()),
            why: fields.why,
            hosts: inner.hosts,
            names_hosts: fields.hosts.is_some(),
            flow,
            when: fields.when.map(|many| many.0).unwrap_or_default(),
            done_when: guards(&fields.done_when),
            still: fields.still.map(|many| many.0).unwrap_or_default(),
            clears_within: fields.clears_within.as_ref().and_then(|tree| SymptomClearing::decode(tree, diags)),
            surroundings: inner.surroundings,
            parse: fields.parse.as_ref().and_then(|tree| ParseFormat::decode(tree, diags)),
            outputs: fields.outputs,
            watch: fields.watch.as_ref().and_then(|tree| Watch::decode(tree, diags)),
            verify: guards(&fields.verify),
            no_return: guards(&fields.no_return),
            backed_up: guards(&fields.backed_up),
            besides,
            undo,
            on_failure: fields.on_failure,
            reach: if body.is_look() && inner.reach == ReachPolicy::Required {
                ReachPolicy::BestEffort
            } else {
                inner.reach
            },
            sensitive: fields.sensitive,
            show: fields.show || body.is_look(),
            body,
            id,
        };
        super::undo::alone(&step, tree.get("undo"), diags);
        super::terminal::check(&step, tree, diags);
        allowed_fields::check(&step, tree, outer.each, inner.tolerate, diags);
        Some(step)
    }

    /// An id for the step at a position: of its title or else that position, with a number behind it if it is taken.
    fn new_id(&mut self, n: usize, title: Option<&str>) -> String {
        let slug = text::slug(title.unwrap_or_default());
        let plain = if slug.is_empty() { format!("step-{}", n + 1) } else { slug };
        let mut id = plain.clone();
        let mut number = 1;
        while !self.ids.insert(id.clone()) {
            number += 1;
            id = format!("{plain}-{number}");
        }
        id
    }

    fn add_outputs(&mut self, step: &str, names: Vec<String>) {
        self.broken.outputs.entry(step.to_owned()).or_default().extend(names);
    }

    /// Everything that the step does: one thing, or it was reported.
    pub(super) fn bodies(&mut self, tree: &Tree, id: &str, inner: &Outer) -> Vec<StepBody> {
        let Node::Map(entries) = &tree.value else { return Vec::new() };
        let found: Vec<_> = entries.iter().filter(|(key, _)| is_body(&key.value)).collect();
        match found.as_slice() {
            [] if alone(tree) => {}
            [] => self.nothing(tree, entries),
            [_] => {}
            [(first, _), more @ ..] => {
                for (other, _) in more.iter().filter(|(other, _)| other.value != first.value) {
                    let message =
                        format!("expected one action in a step, found `{}` and `{}`", first.value, other.value);
                    self.diags
                        .error("two-actions", other.span, message)
                        .label("second action")
                        .and(first.span, "first action")
                        .help("split them into two steps");
                }
            }
        }
        // all are looked at, though only one can stay
        found.into_iter().filter_map(|(key, value)| self.body(key, value, id, inner)).collect()
    }

    fn nothing(&self, tree: &Tree, entries: &[(Sp<String>, Tree)]) {
        let all: Vec<&str> = registry::keys().chain(OWN.iter().copied()).collect();
        // an unknown key is reported with its own suggestion, and it may be what the step does
        let unknown = |key: &Sp<String>| self.diags.has_errors_within(key.span);
        if !entries.iter().any(|(key, _)| unknown(key)) {
            self.diags
                .error("no-action", text::head(tree), "this step does nothing")
                .help(format!("add one of {}", all.join(", ")));
        }
    }

    /// The body of a step whose outputs are those of named probes.
    fn probes(
        &mut self,
        id: &str,
        entries: impl IntoIterator<Item = (Sp<String>, Tree)>,
        decode: fn(&Tree, &Diagnostics) -> Option<Probe>,
    ) -> StepBody {
        let mut probes = IndexMap::new();
        for (name, tree) in entries {
            if !text::is_snake(&name.value) {
                self.diags.push(text::not_snake(&name));
            }
            match decode(&tree, self.diags) {
                Some(probe) => {
                    probes.insert(name.value, probe);
                }
                None => self.add_outputs(id, vec![name.value]),
            }
        }
        StepBody::Gather(probes)
    }

    fn body(&mut self, key: &Sp<String>, tree: &Tree, id: &str, inner: &Outer) -> Option<StepBody> {
        let diags = self.diags;
        if let Some(error) = short_form::error(&key.value, tree) {
            diags.push(error);
            return None;
        }
        if tree.value.says_nothing() && matches!(key.value.as_str(), "gather" | "look" | "pick" | "steps") {
            diags.error("nothing-here", tree.span, format!("`{}` is empty", key.value));
        }
        Some(match key.value.as_str() {
            "gather" => {
                let entries: IndexMap<Sp<String>, Tree> = text::decode(tree, diags)?;
                self.probes(id, entries, Probe::decode_whole)
            }
            "look" => self.probes(id, look::entries(tree, diags)?, look::entry),
            "inspect" => {
                let Some(own) = InspectStep::decode(id, tree, &self.inspections, diags).map(Arc::new) else {
                    self.broken.steps.insert(tree.get("as").and_then(|id| id.text()).unwrap_or("server").to_owned());
                    self.broken.sections.insert("targets");
                    return None;
                };
                self.inspections.insert(id.to_owned(), Arc::clone(&own));
                StepBody::Controller(own)
            }
            "pick" => {
                let picks = Pick::decode_all(tree, diags).unwrap_or_default();
                let lost = |name: &String| !picks.iter().any(|pick| pick.name.value == *name);
                self.broken.targets.extend(Pick::names(tree).into_iter().filter(lost));
                StepBody::Pick(picks)
            }
            "require" => StepBody::Judge(JudgeKind::Require, Guard::decode_all(tree, diags)),
            "symptom" => StepBody::Judge(JudgeKind::Symptom, Guard::decode_all(tree, diags)),
            "wait" => StepBody::Wait(Wait::decode(tree, diags)?),
            gate if Gate::KEYS.contains(&gate) => StepBody::Gate(Gate::decode(gate, tree, diags)?),
            "use" => StepBody::Use(UseStep::decode(tree, diags)?),
            "steps" => {
                let trees: Vec<Tree> = text::decode(tree, diags)?;
                StepBody::Group(self.steps(&trees, inner))
            }
            leaf => match registry::decode(leaf, tree, diags)? {
                Leaf::Action(action) => StepBody::Action(action.into()),
                Leaf::Controller(action) => StepBody::Controller(action.into()),
            },
        })
    }
}

/// Whether a step's `watch` is all that it does.
fn alone(tree: &Tree) -> bool {
    tree.get("watch").is_some() && !tree.entries().iter().any(|(key, _)| is_body(key))
}

pub(super) fn is_body(key: &str) -> bool {
    registry::keys().any(|known| known == key) || OWN.contains(&key)
}
