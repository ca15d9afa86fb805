//! Context for approvers: the params, the possible losses, and the steps as known at the gate.

use std::collections::HashSet;
use std::sync::Arc;

use indexmap::IndexMap;

use crate::decide::skip::SkippedSteps;
use crate::position::WalkPosition;
use refloat_base::secret::{MASK, Redacted};
use refloat_base::words::clip;
use refloat_event::{QuestionKind, RunHeader, RunState, UnitPhase};
use refloat_journal::RunLog;
use refloat_plan::{self as plan, AtGate, HostValues, Plan};
use refloat_runbook::{ANSWER, Gate, Step, StepBody, as_typed};
use refloat_template::Value;
use refloat_view::{BlastRadius, HostState, HostView, QUESTION_LABELS, StepView};

/// The context of one gate. It holds no secrets.
pub(crate) struct GateBriefing {
    pub(crate) brief: Option<Redacted>,
    pub(crate) params: IndexMap<String, String>,
    pub(crate) changes: Vec<String>,
    pub(crate) losses: Vec<String>,
    pub(crate) earlier: IndexMap<String, String>,
    pub(crate) steps: Arc<[StepView]>,
}

impl GateBriefing {
    /// `answer` is the operator's reply to an `ask` about `hosts`, which later steps will read.
    pub(crate) fn new(
        at: &WalkPosition,
        gate: &Step,
        hosts: &[String],
        answer: Option<&Value>,
        skips: &SkippedSteps,
        log: &RunLog,
    ) -> Self {
        let scope = at.scope.clone();
        let state = log.state();
        let plan = at.scope.plan();
        if let Some(answer) = answer
            && !gate.sensitive
        {
            for place in hosts.iter().map(String::as_str).chain([""]) {
                scope.output(&gate.id.value, place, ANSWER, answer);
            }
        }
        let all = plan.runbook.all_steps();
        let before: HashSet<&str> = all.iter().map(|step| &*step.path).take_while(|path| *path != gate.path).collect();
        // with `parallel_steps`, a step before the gate may still be pending
        let has_ended = |path: &str| state.step(path, UnitPhase::Apply).is_some_and(|step| step.stage.is_closed());
        let is_over =
            |step: &Step| skips.reason(step).is_some() || before.contains(&*step.path) && has_ended(&step.path);
        let place = AtGate { step: &gate.path, items: at.scope.items(), batch: at.batch(), is_over: &is_over };
        let mut steps = plan::preview_at(&place, &scope, log.redactor());
        for step in steps.iter_mut().filter(|step| step.done) {
            let skip = all.iter().find(|one| one.path == step.step).and_then(|one| skips.reason(one));
            step.hosts = done(&step.step, &state);
            step.how.extend(skip.map(|skip| skip.explain(log.redactor()).1.to_string()));
        }
        let redact = |text: String| log.redactor().redact(text).to_string();
        let blast = at.blast_after(&scope, gate);
        Self {
            brief: if let StepBody::Gate(own) = &gate.body { question(at, own, log) } else { None },
            changes: changes(&blast, state.header()).into_iter().map(redact).collect(),
            params: params(plan).map(|(name, value)| (name.clone(), redact(value))).collect(),
            losses: blast.losses().into_iter().map(redact).collect(),
            earlier: earlier(&gate.path, &state),
            steps: steps.into(),
        }
    }
}

/// The author's question for channels: without the values of hosts, and without its details.
pub(super) fn question(at: &WalkPosition, gate: &Gate, log: &RunLog) -> Option<Redacted> {
    let text = at.scope.plan().brief(&gate.message, &HostValues::new(&at.scope, None, None))?;
    let lead = text.lines().take_while(|line| !line.starts_with(QUESTION_LABELS[2]));
    Some(log.redactor().redact(lead.collect::<Vec<_>>().join("\n")))
}

/// The params that the operator gave, as `name=value`.
pub(super) fn given(header: &RunHeader) -> Vec<&str> {
    header.origin.iter().flat_map(|origin| &origin.params).map(Redacted::as_str).collect()
}

/// Says what a run changes from here on. A procedure also repeats its params: a diagnosis has chosen them.
pub(super) fn changes(blast: &BlastRadius, header: &RunHeader) -> Vec<String> {
    let params = Some(given(header)).filter(|given| header.has_stages() && !given.is_empty());
    params.map(|given| clip(&format!("Params: {}", given.join(" ")))).into_iter().chain([blast.changed()]).collect()
}

/// The params that have a value, in the order of the runbook.
fn params(plan: &Plan) -> impl Iterator<Item = (&String, String)> {
    plan.runbook.params.iter().filter_map(|(name, param)| {
        let words = match (plan.targets.get(name), plan.params.get(name)) {
            (Some(hosts), _) if hosts.is_empty() => (!param.limits.optional).then(|| "no hosts".to_owned())?,
            (Some(hosts), _) => hosts.iter().map(ToString::to_string).collect::<Vec<_>>().join(", "),
            (None, None | Some(Value::Null)) => return None,
            (None, Some(Value::Secret(_))) => MASK.to_owned(),
            (None, Some(value)) => {
                Some(as_typed(value)).filter(|words| !words.is_empty()).unwrap_or_else(|| "empty".to_owned())
            }
        };
        Some((name, words))
    })
}

/// Returns the last result of a step on each host.
fn done(path: &str, state: &RunState) -> Vec<HostView> {
    let keys = state.step(path, UnitPhase::Apply).into_iter().flat_map(|step| &step.units);
    let mut last = IndexMap::new();
    for unit in keys.filter_map(|key| state.unit(key)) {
        let start = &unit.start;
        let failed = unit.end.as_ref().map(|end| &end.outcome).filter(|outcome| !outcome.is_good());
        let what = failed
            .map_or_else(|| start.summary.to_string(), |outcome| format!("{} ({})", start.summary, outcome.name()));
        let state = if failed.is_some() { HostState::Failed } else { HostState::Done };
        let row =
            HostView { step: path.to_owned(), host: start.unit.about.clone(), state, what, ..HostView::default() };
        last.insert((start.unit.item, start.unit.host()), row);
    }
    last.into_values().collect()
}

/// Returns the questions of other gates with their last answers. They may explain which data is lost.
fn earlier(gate: &str, state: &RunState) -> IndexMap<String, String> {
    let gates =
        state.questions().iter().filter(|asked| asked.key.as_ref().is_none_or(|key| key.kind == QuestionKind::Gate));
    let answered = gates.filter(|asked| asked.step != gate).filter_map(|asked| {
        let (by, answer) = asked.accepted()?;
        Some((asked.step.clone(), format!("{}\n{by} answered: {answer}", asked.message.as_str().trim_end())))
    });
    answered.collect()
}
