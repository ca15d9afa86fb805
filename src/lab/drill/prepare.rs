//! Checks a drill offline, reports all mistakes, and prepares its plans.

use std::path::PathBuf;
use std::sync::Arc;

use indexmap::IndexMap;

use crate::Fault;
use crate::answers::ApproverDecisions;
use crate::names::{self, ENV};
use crate::times::Succession;
use refloat_base::diag::{Diagnostic, Diagnostics};
use refloat_base::nearest::suggest;
use refloat_base::secret::SecretError;
use refloat_base::span::{SourceId, Sources};
use refloat_inventory::{HostName, Inventory, NameMeaning, Selector, SelectorNames};
use refloat_plan::{self as plan, OperatorInputs, Plan, RunScope};
use refloat_runbook::{self as runbook, OnFailure, Runbook, SecretFrom, StepBody, TemplateFiles, ValueType};
use refloat_template::Value;
use refloat_text::{Sp, Tree};

use super::expect::RunExpectation;
use super::fault::FaultTime;
use super::file::DrillCase;
use super::fill::{self, Filled, Inputs, OUTPUTS, SETUP, VALUES};
use super::outputs;

/// A part of a drill with steps.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum DrillPart {
    /// The steps before the faults.
    Setup,
    /// The runbook.
    Recover,
    /// The steps after the run.
    Verify,
}

impl DrillPart {
    pub fn word(self) -> &'static str {
        match self {
            Self::Setup => "setup",
            Self::Recover => "recover",
            Self::Verify => "verify",
        }
    }
}

/// The answers of a drill, by the ID or path of their step.
pub(super) type GivenAnswers = IndexMap<Sp<String>, Succession<Sp<String>>>;

/// Everything that a drill needs before its lab starts.
#[derive(Debug)]
pub struct PreparedDrill {
    /// The plan of `setup`.
    pub setup: Arc<Plan>,
    /// The plan of the runbook as in a nightly check: `rehearse` sets the params that the drill does not.
    pub night: Arc<Plan>,
    /// The plan of the runbook.
    pub recover: Arc<Plan>,
    /// The plan of `verify`.
    pub verify: Arc<Plan>,
    /// The faults, with their time (steps by path) and description.
    pub faults: Vec<(FaultTime, String, Vec<Fault>)>,
    /// The answers to questions, by step.
    pub answers: GivenAnswers,
    /// The expected result of the run.
    pub expect: RunExpectation,
    /// Whether something is not known yet. Then only the plan of `setup` can run.
    pub is_partial: bool,
}

/// The information of a lab for its drill. Values may be unknown.
#[derive(Clone)]
pub(super) struct LabAccess {
    /// The source of its inventory.
    pub inventory: SourceId,
    /// The folder that paths in it are relative to.
    pub folder: PathBuf,
    /// Variables with credentials for the APIs of its hosts. Params with `env` read only these.
    pub env: Vec<(String, String)>,
    /// The user's own variables, for `env.NAME`.
    pub variables: Value,
    /// The values of its kit.
    pub values: Value,
    /// The outputs of `setup`, if it has run.
    pub outputs: Option<Value>,
}

impl LabAccess {
    fn inputs(&self, case: &DrillCase, setup: &Runbook) -> Inputs {
        let names = names::Names::default()
            .with(ENV, self.variables.clone())
            .with(VALUES, self.values.clone())
            .with(OUTPUTS, self.outputs.clone().unwrap_or_else(|| outputs::foreseen(setup)));
        let values = case.lab.iter().flat_map(|spec| spec.kit.values()).filter(|(_, is_secret)| *is_secret);
        let sensitive = setup.own_steps().into_iter().filter(|step| step.sensitive);
        let secrets = values.map(|(name, _)| [VALUES, name]).chain(sensitive.map(|step| [OUTPUTS, step.id.as_str()]));
        Inputs { names, secrets: secrets.map(|path| path.map(str::to_owned)).collect() }
    }
}

/// A runbook and the files that it uses.
pub(super) type Linked = (Runbook, TemplateFiles);

/// The runbooks of a case.
pub(super) struct Books {
    pub setup: Arc<Linked>,
    pub recover: Arc<Linked>,
    pub verify: Arc<Linked>,
}

impl Books {
    fn all(&self) -> [&Runbook; 3] {
        [&self.recover.0, &self.setup.0, &self.verify.0]
    }
}

/// A case without errors, and the plan of its runbook.
pub(super) struct Checked<'a> {
    pub recover: Arc<Plan>,
    pub faults: Vec<(FaultTime, String, Vec<Fault>)>,
    planner: Planner<'a>,
    books: Books,
    filled: Filled,
}

/// Plans the runbooks of a case.
struct Planner<'a> {
    case: &'a DrillCase,
    lab: &'a LabAccess,
    inventory: Inventory,
    inputs: Inputs,
    /// The params that the outputs of `setup` will set.
    later: Vec<Sp<String>>,
}

/// Checks a case whose runbooks are valid for the inventory of its lab. `None` if there are errors.
pub(super) fn check<'a>(
    case: &'a DrillCase,
    books: Books,
    (lab, inventory): (&'a LabAccess, Inventory),
    sources: &mut Sources,
    diags: &Diagnostics,
) -> Option<Checked<'a>> {
    let main = &books.recover.0;
    let inputs = lab.inputs(case, &books.setup.0);
    let filled = inputs.fill(&case.written, sources, diags);
    fill::check_steps(&case.setup, &inputs.of_steps(false), sources, diags);
    fill::check_steps(&case.verify, &inputs.of_steps(true), sources, diags);
    let found = Diagnostics::new();
    look(case, &filled, &books, &inventory, &found);
    filled.later.report_others(found, diags);
    keep_secrets(&filled, &books, diags);
    let is_later =
        |(name, tree): &(&Sp<String>, &Tree)| filled.later.touch(tree.span) && main.params.contains_key(name.as_str());
    let later = filled.params.iter().filter(is_later).map(|(name, _)| name.clone()).collect();
    let planner = Planner { case, lab, inventory, inputs, later };
    let recover = planner.plan(&books.recover, &filled.params, sources, diags)?;
    // hosts that are not known yet can be in any selector
    let ignored = Diagnostics::new();
    let faults = faults(&filled, &recover, if filled.later.is_empty() { diags } else { &ignored });
    if lab.outputs.is_some() && !diags.has_errors() {
        filled.later.report_unknown(diags);
    }
    (!diags.has_errors()).then_some(Checked { recover, faults, planner, books, filled })
}

impl Checked<'_> {
    /// Makes the other plans. They have the params of the runbook, so there are no new findings.
    pub(super) fn ready(self, sources: &mut Sources) -> Option<PreparedDrill> {
        let Self { recover, faults, planner, books, filled } = self;
        let mut plan = |book, params| {
            let ignored = Diagnostics::new();
            ignored.tolerate_slips();
            planner.plan(book, params, sources, &ignored)
        };
        let setup = plan(&books.setup, &filled.params)?;
        let verify = plan(&books.verify, &filled.params)?;
        let params = recover.runbook.rehearsed(&filled.params);
        let night = (params.len() != filled.params.len()).then(|| plan(&books.recover, &params)).flatten();
        let night = night.unwrap_or_else(|| Arc::clone(&recover));
        let awaits_setup = planner.lab.outputs.is_none() && fill::mentions(&planner.case.verify, SETUP);
        let is_partial = !filled.later.is_empty() || awaits_setup;
        let Filled { answers, expect, .. } = filled;
        Some(PreparedDrill { setup, night, recover, verify, faults, answers, expect, is_partial })
    }
}

impl Planner<'_> {
    fn plan(
        &self,
        (book, files): &Linked,
        params: &IndexMap<Sp<String>, Tree>,
        sources: &mut Sources,
        diags: &Diagnostics,
    ) -> Option<Arc<Plan>> {
        let mut book = book.clone();
        let mut params = params.clone();
        let gone = leave_out(&mut book, &self.later);
        params.retain(|name, _| !gone.contains(name));
        let env = |name: &str| self.lab.env.iter().find(|(known, _)| known == name).map(|(_, value)| value.clone());
        // the user's own secrets are not used
        let secrets = |_: &SecretFrom| Err(SecretError::NotGiven("drill"));
        let written = Some((&params, self.case.name.span));
        let given = OperatorInputs { params: &[], written, limit: None, dry: false, env: &env, secrets: &secrets };
        let mut plan = plan::build(book, self.inventory.clone(), files, &given, sources, diags)?;
        let unknown = |name: &Sp<String>| (name.value.clone(), Value::unasked("the outputs of `setup` make it"));
        plan.params.extend(self.later.iter().map(unknown));
        plan.of_drill = self.inputs.of_steps(true).0;
        Some(Arc::new(plan))
    }
}

/// The faults of a case on their hosts.
fn faults(filled: &Filled, plan: &Arc<Plan>, diags: &Diagnostics) -> Vec<(FaultTime, String, Vec<Fault>)> {
    let world = RunScope::offline(Arc::clone(plan));
    let mut faults = Vec::new();
    for moment in &filled.faults {
        let path = |step: &Sp<String>| step.clone().map(|step| path_of(&step, &plan.runbook).unwrap_or(step));
        let when = match &moment.when {
            FaultTime::First => FaultTime::First,
            FaultTime::Before(step) => FaultTime::Before(path(step)),
            FaultTime::After(step) => FaultTime::After(path(step)),
        };
        match moment.faults(&world) {
            Ok(all) => faults.push((when, moment.words.clone(), all)),
            Err(why) => diags.push(why),
        }
    }
    faults
}

/// Removes params from a runbook, with the params and targets whose hosts follow from them. Returns all these names.
fn leave_out(book: &mut Runbook, params: &[Sp<String>]) -> Vec<String> {
    let mut gone: Vec<String> = params.iter().map(|name| name.value.clone()).collect();
    let mut done = 0;
    while let Some(name) = gone.get(done).cloned() {
        done += 1;
        book.params.shift_remove(&name);
        book.targets.shift_remove(&name);
        let has_it = |hosts: &Selector| hosts.names().iter().any(|own| own.value == name);
        let follows = |param: &runbook::Param| {
            let default = if param.limits.kind.value.is_target() { param.default.as_ref() } else { None };
            param
                .of
                .iter()
                .chain(&default.and_then(|default| Selector::decode(default, &Diagnostics::new())))
                .any(has_it)
        };
        gone.extend(book.params.iter().filter(|(_, param)| follows(param)).map(|(name, _)| name.clone()));
        gone.extend(book.targets.iter().filter(|(_, target)| has_it(&target.selector)).map(|(name, _)| name.clone()));
    }
    gone
}

/// Refuses a secret for a param or a question that does not keep it.
fn keep_secrets(filled: &Filled, books: &Books, diags: &Diagnostics) {
    let runbook = &books.recover.0;
    for (name, tree) in filled.params.iter().filter(|(_, tree)| filled.secret.touch(tree.span)) {
        if let Some(param) =
            runbook.params.get(name.as_str()).filter(|param| param.limits.kind.value != ValueType::Secret)
        {
            diags
                .error("secret-in-drill", tree.span, format!("this is a secret, and the param `{}` is not", name.value))
                .and(param.name.span, "declared here")
                .help("give the param `type: secret`");
        }
    }
    let answers = filled.answers.iter().flat_map(|(id, given)| given.values().iter().map(move |text| (id, text)));
    for (id, text) in answers.filter(|(_, text)| filled.secret.touch(text.span)) {
        let stores = |book: &Runbook| {
            let path = path_of(id, book);
            book.all_steps().iter().any(|step| Some(&step.path) == path.as_ref() && !step.sensitive)
        };
        if books.all().into_iter().any(stores) {
            diags
                .error(
                    "secret-in-drill",
                    text.span,
                    format!("this is a secret, and step `{}` would store it", id.value),
                )
                .help("give the step `sensitive: true`");
        }
    }
}

/// Checks the references of a case to its runbook and its lab.
fn look(case: &DrillCase, filled: &Filled, books: &Books, inventory: &Inventory, diags: &Diagnostics) {
    let runbook = &books.recover.0;
    let hosts = runbook.params.iter().filter(|(_, param)| param.limits.kind.value.is_target()).map(|(name, _)| name);
    let targets = runbook.targets.keys().chain(hosts).cloned();
    let names = Loose { inventory, targets: targets.collect() };
    for moment in &filled.faults {
        for selector in moment.selectors() {
            selector.check(&names).into_iter().for_each(|finding| diags.push(finding));
            not_the_controller(selector, "a fault", diags);
        }
        match &moment.when {
            FaultTime::Before(id) | FaultTime::After(id) => step(id, runbook, diags),
            FaultTime::First => {}
        }
    }
    for (id, given) in &filled.answers {
        let book = books.all().into_iter().find(|book| path_of(id, book).is_some()).unwrap_or(runbook);
        check_answers(&IndexMap::from([(id.clone(), given.clone())]), book, diags);
    }
    check_approvals(&case.approvals, runbook, diags);
    filled.expect.check(runbook, inventory, diags);
}

/// Checks that every approval belongs to a gate that takes it. Simulated approvers are members of every group.
pub fn check_approvals(approvals: &IndexMap<Sp<String>, ApproverDecisions>, runbook: &Runbook, diags: &Diagnostics) {
    for (id, decisions) in approvals {
        step(id, runbook, diags);
        let path = path_of(&id.value, runbook);
        let Some(found) = runbook.all_steps().into_iter().find(|step| Some(&step.path) == path.as_ref()) else {
            continue;
        };
        let StepBody::Gate(runbook::Gate { approvers: Some(approvers), .. }) = &found.body else {
            let none = Diagnostic::error("approvers", id.span, format!("step `{}` has no `approvers`", id.value));
            diags.push(none.help("remove it, or add `approvers` to the gate"));
            continue;
        };
        let only_users = !approvers.users.is_empty() && approvers.groups.is_empty();
        for name in decisions.keys().filter(|name| only_users && !approvers.users.contains(&name.value)) {
            let stranger = Diagnostic::error("approvers", name.span, format!("`{}` may not approve", name.value));
            diags.push(stranger.help(format!("approvers of this gate: {}", approvers.who())));
        }
    }
}

/// The approvals by the path of their step.
pub fn approvals(
    approvals: &IndexMap<Sp<String>, ApproverDecisions>,
    runbook: &Runbook,
) -> IndexMap<String, ApproverDecisions> {
    approvals.iter().filter_map(|(id, decisions)| Some((path_of(&id.value, runbook)?, decisions.clone()))).collect()
}

/// Checks that every answer belongs to a step with a question.
pub fn check_answers(answers: &IndexMap<Sp<String>, Succession<Sp<String>>>, runbook: &Runbook, diags: &Diagnostics) {
    for (id, _) in answers {
        step(id, runbook, diags);
        let asks = |step: &runbook::Step| {
            let between = step.flow.rolling.as_ref().is_some_and(|rolling| rolling.confirm_after.is_some());
            let fails = step.on_failure.as_ref().is_some_and(|what| what.value == OnFailure::Ask);
            between || fails || step.flow.terminal || matches!(step.body, StepBody::Gate(_))
        };
        let asked = runbook.all_steps().into_iter().find(|step| step.path == id.value || step.id.value == id.value);
        let gate = asked.is_none_or(asks);
        if !gate {
            let message = format!("step `{}` asks no question", id.value);
            diags
                .error("no-question", id.span, message)
                .help("answers are for `confirm`, `ask` and `manual`, and for `rolling` with `confirm_after`");
        }
    }
}

/// Finds the path of a step by its id or path.
fn path_of(name: &str, runbook: &Runbook) -> Option<String> {
    let is = |step: &&&runbook::Step| step.path == name || step.id.value == name;
    runbook.all_steps().iter().find(is).map(|step| step.path.clone())
}

/// Checks that a runbook has a step.
pub fn step(name: &Sp<String>, runbook: &Runbook, diags: &Diagnostics) {
    if path_of(&name.value, runbook).is_none() && !runbook.broken.steps.contains(&name.value) && !name.span.is_nowhere()
    {
        let known: Vec<String> = runbook.all_steps().iter().map(|step| step.id.value.clone()).collect();
        let message = format!("runbook `{}` has no step `{}`", runbook.name.value, name.value);
        let help = suggest(&name.value, known.iter().map(String::as_str));
        diags.error("unknown-step", name.span, message).maybe_help(help);
    }
}

pub(super) fn host(name: &Sp<String>, inventory: &Inventory, diags: &Diagnostics) {
    if inventory.host(&name.value).is_none() && !name.span.is_nowhere() {
        let message = format!("no host `{}`", name.value);
        let help = suggest(&name.value, inventory.hosts().map(|host| host.name.as_str()));
        diags.error("unknown-hosts", name.span, message).maybe_help(help);
    }
}

/// Refuses steps of setup and verify that run on this machine.
pub(super) fn own_hosts_only(part: DrillPart, book: &Runbook, diags: &Diagnostics) {
    for step in book.all_steps() {
        if let (StepBody::Action(_), Some(hosts)) = (&step.body, &step.hosts) {
            not_the_controller(hosts, &format!("a step of `{}`", part.word()), diags);
        }
    }
}

fn not_the_controller(selector: &Selector, what: &str, diags: &Diagnostics) {
    for name in selector.names() {
        if name.value == HostName::CONTROLLER {
            let message = format!("{what} can run only on hosts of the lab, not on the controller");
            diags.error("not-in-the-lab", name.span, message);
        }
    }
}

/// The names of the lab's inventory, and those of the runbook's targets, whose hosts are not known yet.
struct Loose<'a> {
    inventory: &'a Inventory,
    targets: Vec<String>,
}

impl SelectorNames for Loose<'_> {
    fn look_up(&self, name: &str) -> Vec<NameMeaning> {
        let known = self.targets.iter().any(|target| target == name);
        let target = known.then(|| NameMeaning { kind: "target", hosts: Vec::new() });
        target.into_iter().chain(self.inventory.look_up(name)).collect()
    }

    fn known(&self) -> Vec<String> {
        self.targets.iter().cloned().chain(self.inventory.known()).collect()
    }

    fn all_hosts(&self) -> Vec<HostName> {
        self.inventory.all_hosts()
    }
}

/// The answers by the path of their step.
pub fn answers(
    answers: &IndexMap<Sp<String>, Succession<Sp<String>>>,
    runbook: &Runbook,
) -> IndexMap<String, Succession<String>> {
    let path = |step: &Sp<String>| path_of(&step.value, runbook).unwrap_or_else(|| step.value.clone());
    let typed = |(step, given): (&Sp<String>, &Succession<Sp<String>>)| match (path(step), given) {
        (path, Succession::Each(items)) if asks_once_for_list(&path, runbook) => {
            (path, Succession::Any(runbook::joined(items.iter().map(|item| item.as_str()))))
        }
        (path, _) => (path, given.map(|text| text.value.clone())),
    };
    answers.iter().map(typed).collect()
}

/// Whether a list of answers to a step is one answer: it is an `ask` of the type `list`, outside of loops and batches.
fn asks_once_for_list(path: &str, runbook: &Runbook) -> bool {
    let Some(step) = runbook.all_steps().into_iter().find(|step| step.path == path) else { return false };
    let StepBody::Gate(runbook::Gate { wants: runbook::GateInput::Answer { limits, .. }, .. }) = &step.body else {
        return false;
    };
    let repeats = |step: &runbook::Step| step.flow.has_items() || step.flow.rolling.is_some();
    limits.is_list() && !repeats(step) && !runbook.around(step).into_iter().any(repeats)
}
