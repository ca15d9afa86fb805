//! The data model of a runbook, with source spans.

use std::collections::{HashMap, HashSet};
use std::sync::Arc;

use indexmap::IndexMap;
use schemars::JsonSchema;
use serde::Deserialize;

use refloat_action::guard::Guard;
use refloat_action::probe::{ParseFormat, Probe};
use refloat_action::{Action, ControllerAction, RerunEffect};
use refloat_base::span::{SourceId, Span};
use refloat_inventory::Selector;
use refloat_template::{DataTemplate, Expr, Plain, Text};
use refloat_text::{HostAmount, Sp, Tree};

use super::alert::AlertRule;
use super::applies_to::AppliesTo;
use super::diagnose::Proposal;
use super::{Gate, Param, ParamSetting, Pick, Repeat, Retry, Rolling, StepEnvironment, Var, Wait, Watch};

#[derive(Clone, Debug)]
pub struct Runbook {
    /// `area/name`.
    pub name: Sp<String>,
    pub title: Option<String>,
    pub description: Option<String>,
    pub owner: Option<String>,
    pub risk: Sp<RiskLevel>,
    /// At most one run holds each of these.
    pub lock: Vec<Text<Plain>>,
    /// The advice that replaces the steps of an undo by hand, past a point of no return.
    pub instead_of_undo: Option<String>,
    /// Values for the whole run.
    pub params: IndexMap<String, Param>,
    /// Vars expected of each host.
    pub vars: IndexMap<String, Var>,
    /// Static host sets.
    pub targets: IndexMap<String, Target>,
    /// Requirements on the inventory.
    pub applies_to: Vec<AppliesTo>,
    /// Values of params for a dry run to which nobody gives any.
    pub rehearse: IndexMap<Sp<String>, Tree>,
    /// When a diagnosis recommends it. A run never reads this.
    pub diagnose: Vec<Proposal>,
    /// The alerts that it is for. A run never reads this.
    pub alert: Option<AlertRule>,
    /// The steps, in order.
    pub steps: Vec<Step>,
    /// Failure policy of the whole run.
    pub on_failure: OnFailure,
    /// Values exposed to callers and reports.
    pub outputs: IndexMap<String, Expr>,
    /// The durations and counts that params decide.
    pub settings: Vec<ParamSetting>,
    /// Names of what is written and could not be understood.
    pub broken: InvalidDeclarations,
    /// Whether its steps are those of a drill, which uses the names of its runbook and declares none.
    pub of_drill: bool,
    /// The source tree, with includes expanded.
    pub tree: Arc<Tree>,
    /// The files of those parts, by name.
    pub included: IndexMap<String, SourceId>,
    /// The steps that the project's hooks have added, as they are written.
    pub hooks: Vec<Tree>,
}

impl Runbook {
    /// The params of a dry run that is given these: `rehearse` has the others.
    pub fn rehearsed(&self, given: &IndexMap<Sp<String>, Tree>) -> IndexMap<Sp<String>, Tree> {
        let free = |name: &Sp<String>| !given.keys().any(|known| known.value == name.value);
        let rehearsed = self.rehearse.iter().filter(|(name, _)| free(name));
        rehearsed.chain(given).map(|(name, value)| (name.clone(), value.clone())).collect()
    }
}

/// Invalid declarations. They are already reported, so references to them are not reported as unknown.
#[derive(Clone, Debug, Default)]
pub struct InvalidDeclarations {
    /// Sections of which nothing could be understood: `params`, `vars`, `targets`.
    pub sections: HashSet<&'static str>,
    pub params: HashSet<String>,
    pub vars: HashSet<String>,
    /// Targets and picks.
    pub targets: HashSet<String>,
    /// Steps whose body is not known: anything may be an output of theirs.
    pub steps: HashSet<String>,
    /// Further outputs of steps.
    pub outputs: HashMap<String, HashSet<String>>,
}

#[derive(Clone, Debug)]
pub struct Target {
    pub name: Sp<String>,
    pub selector: Selector,
}

/// What a runbook may do to the world.
#[derive(Clone, Copy, Debug, Deserialize, PartialEq, Eq, PartialOrd, Ord, JsonSchema)]
#[serde(rename_all = "kebab-case")]
pub enum RiskLevel {
    /// The runbook changes nothing.
    ReadOnly,
    /// Every change can be undone.
    Reversible,
    /// Changes cannot be undone; a run needs a confirmation.
    Destructive,
}

impl RiskLevel {
    /// The word that authors write.
    pub fn word(self) -> &'static str {
        match self {
            Self::ReadOnly => "read-only",
            Self::Reversible => "reversible",
            Self::Destructive => "destructive",
        }
    }
}

/// What a failure does.
#[derive(Clone, Copy, Debug, Default, Deserialize, PartialEq, Eq, JsonSchema)]
#[serde(rename_all = "lowercase")]
pub enum OnFailure {
    /// Stop the run.
    #[default]
    Stop,
    /// Continue with the next step.
    Continue,
    /// Undo the step, the group or the whole run that has this setting.
    Undo,
    /// Ask the user.
    Ask,
}

/// What an unreachable host means.
#[derive(Clone, Copy, Debug, Default, Deserialize, PartialEq, Eq, JsonSchema)]
#[serde(rename_all = "kebab-case")]
pub enum ReachPolicy {
    /// The step fails.
    #[default]
    Required,
    /// The host is skipped.
    BestEffort,
    /// The step is left as a duty for that host.
    Later,
}

#[derive(Clone, Debug)]
pub struct Step {
    pub span: Span,
    /// Its id, unique in the runbook.
    pub id: Sp<String>,
    /// Its path through groups, `recover/stop`.
    pub path: String,
    pub title: Option<String>,
    /// The stage that begins with it.
    pub stage: Option<String>,
    pub why: Option<String>,
    /// Whom it is about.
    pub hosts: Option<Selector>,
    /// Whether it has `hosts` itself, and not from a group or the defaults.
    pub names_hosts: bool,
    pub flow: StepFlow,
    /// Conditions without which it is skipped.
    pub when: Vec<Expr>,
    /// Guards that say that there is nothing to do (before), or that it is done (after).
    pub done_when: Vec<Guard>,
    /// `symptom` and `require` steps that are asked again immediately before the action.
    pub still: Vec<Sp<String>>,
    /// How long a `symptom` may take to go after the last step.
    pub clears_within: Option<super::SymptomClearing>,
    pub surroundings: StepEnvironment,
    /// Parser for the output of `run`.
    pub parse: Option<ParseFormat>,
    /// Named values of its result.
    pub outputs: IndexMap<String, Expr>,
    /// A log watch around the action.
    pub watch: Option<Watch>,
    /// Guards that must hold after it.
    pub verify: Vec<Guard>,
    /// Guards that hold where there is no way back: asked when an undo is about to begin.
    pub no_return: Vec<Guard>,
    /// Guards that hold where its backup is there: asked before a way of `quorum` overrules that copy.
    pub backed_up: Vec<Guard>,
    /// Surplus actions beside the body: validated, but never run.
    pub besides: Vec<StepBody>,
    pub undo: UndoStrategy,
    pub on_failure: Option<Sp<OnFailure>>,
    pub reach: ReachPolicy,
    /// Whether its output is neither shown nor kept.
    pub sensitive: bool,
    /// Whether its output is shown on screen and in the report.
    pub show: bool,
    /// An empty group stands in for a body that failed to decode.
    pub body: StepBody,
}

/// Control flow of a step over its hosts and items.
#[derive(Clone, Debug, Default)]
pub struct StepFlow {
    /// The host that runs the action instead, once for each of `hosts`.
    pub run_on: Option<Selector>,
    /// The list whose items it is done for, one after the other.
    pub for_each: Option<Expr>,
    /// Rounds until guards hold.
    pub repeat: Option<Repeat>,
    /// Batches over its hosts; of a group: the whole group for each batch.
    pub rolling: Option<Rolling>,
    /// At most so many of its hosts at once.
    pub parallel: Option<usize>,
    /// Of a group: whether its steps run at the same time.
    pub parallel_steps: bool,
    /// So many of its hosts may fail.
    pub tolerate: Option<HostAmount>,
    pub retry: Option<Retry>,
    /// Whether its command gets the person's terminal.
    pub terminal: bool,
    /// Of a group: steps that run whatever happened.
    pub always: Vec<Step>,
    /// Something of it was not understood.
    pub broken: bool,
}

impl StepFlow {
    /// Whether the step runs once for each item, or for each round.
    pub fn has_items(&self) -> bool {
        self.for_each.is_some() || self.repeat.is_some()
    }

    /// The guards of `repeat`.
    pub fn until(&self) -> &[Guard] {
        self.repeat.as_ref().map_or(&[], |repeat| &repeat.until)
    }
}

/// The undo strategy of a step.
#[derive(Clone, Debug)]
pub enum UndoStrategy {
    /// Not at all, and that is right so.
    None,
    /// By these, in this order.
    List(Vec<UndoEntry>),
}

/// A part of how a step is undone.
#[derive(Clone, Debug)]
pub enum UndoEntry {
    /// The action's built-in undo.
    Auto,
    /// A step that is like the one it undoes but for its body.
    Step(Box<Step>),
}

impl Default for UndoStrategy {
    fn default() -> Self {
        Self::List(vec![UndoEntry::Auto])
    }
}

impl UndoStrategy {
    /// By what its action knows and nothing else.
    pub fn is_auto(&self) -> bool {
        matches!(self, Self::List(entries) if matches!(entries[..], [UndoEntry::Auto]))
    }

    /// Whether what its action knows is a part of it.
    pub fn has_auto(&self) -> bool {
        matches!(self, Self::List(entries) if entries.iter().any(|entry| matches!(entry, UndoEntry::Auto)))
    }

    /// The explicit undo steps, without `auto`.
    pub fn steps(&self) -> impl Iterator<Item = &Step> {
        let entries = if let Self::List(entries) = self { entries.as_slice() } else { &[] };
        entries.iter().filter_map(|entry| match entry {
            UndoEntry::Auto => None,
            UndoEntry::Step(step) => Some(&**step),
        })
    }
}

/// The action of a step, or its nested steps.
#[derive(Clone, Debug)]
pub enum StepBody {
    /// A leaf that may change a host.
    Action(Arc<dyn Action>),
    /// A leaf that touches no host.
    Controller(Arc<dyn ControllerAction>),
    /// Probes whose values are kept: a `gather` or a `look`.
    Gather(IndexMap<String, Probe>),
    /// Targets chosen now.
    Pick(Vec<Pick>),
    /// Guards that must hold.
    Judge(JudgeKind, Vec<Guard>),
    /// Guards that must come to hold.
    Wait(Wait),
    /// Logs that must say something: the step's `watch`.
    Watch,
    /// A person agrees, answers or does something.
    Gate(Gate),
    /// Another runbook.
    Use(UseStep),
    /// Steps that belong together.
    Group(Vec<Step>),
}

/// Run another runbook as a step of this one.
#[derive(Clone, Debug)]
pub struct UseStep {
    pub runbook: Sp<String>,
    /// Values for its params.
    pub params: IndexMap<String, PartArgument>,
    /// Span of the `hosts` of the step or of its group, if they become the part's target `hosts`.
    pub hosts: Option<Span>,
    /// The runbook, its steps' paths beginning with this step's. `None`: it could not be understood, which was reported.
    pub book: Option<Arc<Runbook>>,
}

/// The value passed to a param of a part.
#[derive(Clone, Debug)]
pub struct PartArgument {
    /// Span of the param's name.
    pub name: Span,
    /// The value, in the caller's namespace.
    pub data: DataTemplate,
    /// The value as written.
    pub tree: Tree,
    /// For a param of type host or hosts: these.
    pub hosts: Option<Selector>,
}

impl UseStep {
    pub fn steps(&self) -> &[Step] {
        self.book.as_ref().map_or(&[], |book| &book.steps)
    }
}

/// The two kinds of judging step.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum JudgeKind {
    /// Is this the outage that the runbook is for?
    Symptom,
    /// Is it safe?
    Require,
}

impl StepBody {
    /// Whether it shows a person what its probes say, and never fails.
    pub fn is_look(&self) -> bool {
        matches!(self, Self::Gather(probes) if probes.values().any(|probe| probe.in_look))
    }

    /// The key under which an author writes it.
    pub fn key(&self) -> &'static str {
        match self {
            Self::Action(action) => action.key(),
            Self::Controller(action) => action.key(),
            Self::Gather(_) if self.is_look() => "look",
            Self::Gather(_) => "gather",
            Self::Pick(_) => "pick",
            Self::Judge(JudgeKind::Symptom, _) => "symptom",
            Self::Judge(JudgeKind::Require, _) => "require",
            Self::Wait(_) => "wait",
            Self::Watch => "watch",
            Self::Gate(gate) => gate.key(),
            Self::Use(_) => "use",
            Self::Group(_) => "steps",
        }
    }
}

impl Step {
    /// Whether it is a gate with `approvers`, or contains one.
    pub fn needs_approval(&self) -> bool {
        self.and_inside().iter().any(|step| matches!(&step.body, StepBody::Gate(gate) if gate.approvers.is_some()))
    }

    /// The steps inside of it: of a group, or of the runbook that it uses.
    pub fn members(&self) -> &[Self] {
        match &self.body {
            StepBody::Group(members) => members,
            StepBody::Use(uses) => uses.steps(),
            _ => &[],
        }
    }

    /// Every guard around what it does: before it, beside it, after it, and before it is undone.
    pub fn guards(&self) -> impl Iterator<Item = &Guard> {
        let until = self.watch.iter().filter_map(|watch| watch.until.as_ref()).flat_map(|wait| &wait.until);
        let after = self.verify.iter().chain(self.flow.until()).chain(&self.no_return).chain(&self.backed_up);
        self.done_when.iter().chain(until).chain(after)
    }

    /// The ways that a step `follow` names, each with the ID of its `quorum` step.
    pub fn ways(&self) -> Vec<(&str, &str)> {
        if let StepBody::Controller(action) = &self.body { action.ways() } else { Vec::new() }
    }

    /// The guards that are its body: of `require`, `symptom` or `wait`.
    pub fn own_guards(&self) -> &[Guard] {
        match &self.body {
            StepBody::Judge(_, guards) | StepBody::Wait(Wait { until: guards, .. }) => guards,
            _ => &[],
        }
    }

    /// Whether it restarts or reloads a service.
    pub fn restarts_service(&self) -> bool {
        let StepBody::Action(action) = &self.body else { return false };
        action.key() == "service" && action.effect() == RerunEffect::Once
    }

    /// The same, also for a command that reads like a restart or a reload.
    pub fn may_restart(&self) -> bool {
        let StepBody::Action(action) = &self.body else { return false };
        let is_order = |word: &str| ["reload", "restart", "HUP", "SIGHUP"].contains(&word);
        let mut says_so = false;
        action.texts(&mut |text| says_so |= text.source().split([' ', '-', '\n', ';']).any(is_order));
        self.restarts_service() || says_so && action.key() == "run"
    }

    /// Whether it writes files that a service may read.
    pub fn writes_files(&self) -> bool {
        matches!(&self.body, StepBody::Action(action) if action.writes_files())
    }

    /// The steps of its `undo` list. `undo: again` has none of its own.
    pub fn undo_entries(&self) -> impl Iterator<Item = &Self> {
        (!self.is_undone_by_itself()).then(|| self.undo.steps()).into_iter().flatten()
    }

    /// Whether it has `undo: again`, which runs its own action.
    pub fn is_undone_by_itself(&self) -> bool {
        self.undo.steps().any(|entry| match (&self.body, &entry.body) {
            (StepBody::Action(own), StepBody::Action(again)) => Arc::ptr_eq(own, again),
            _ => false,
        })
    }

    /// Whether an undo repeats it, once the files that were written before it are restored.
    pub fn is_repeated(&self) -> bool {
        self.is_undone_by_itself() || self.restarts_service() && self.undo.is_auto()
    }

    /// The title, or else the id.
    pub fn heading(&self) -> &str {
        self.title.as_deref().unwrap_or(&self.id.value)
    }
}
