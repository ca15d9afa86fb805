//! Looks into an alert: judges the symptom of a runbook with the alert's values, and runs its first looks.

use std::sync::Arc;

use refloat_base::diag::{Diagnostic, Diagnostics, Severity};
use refloat_base::span::Sources;
use refloat_base::words::shorten;
use refloat_event::{Forecast, ForeseenUnit, RunState, SkipReason, Symptom};
use refloat_exec::{CancelSignal, first_looks};
use refloat_inventory::Inventory;
use refloat_project::{self as project, FilledPlan, PlanInputs, UnfilledReason};
use refloat_runbook::{AlertLabels, JudgeKind, LabelError, LabelFault, Runbook, Step, StepBody};
use refloat_template::SketchScope;
use refloat_transport::Transport;
use refloat_view::{AlertFindings, AlertVerdict};

use super::planned::PlannedRunbook;

/// A runbook with the params of an alert, or its findings if nothing can run.
pub struct AlertPlan {
    filled: Result<FilledPlan, Box<AlertFindings>>,
    /// The errors of an invalid runbook.
    pub errors: Vec<Diagnostic>,
}

impl AlertPlan {
    /// `sources` has those of the inventory.
    pub fn new(inputs: PlanInputs<'_>, inventory: &Inventory, labels: &AlertLabels, sources: &mut Sources) -> Self {
        let diags = Diagnostics::new();
        let filled = project::plan_for_alert(inventory, labels, inputs, sources, &diags);
        let mut errors = diags.into_sorted();
        errors.retain(|finding| finding.severity == Severity::Error);
        errors.dedup();
        let unlooked =
            |verdict, why| Box::new(AlertFindings::unlooked(project::runbook_name(inputs.runbook), verdict, why));
        let filled = filled.map_err(|why| {
            let verdict = match why {
                UnfilledReason::Label(LabelError { fault: LabelFault::NoHost { .. }, .. }) => AlertVerdict::NoSuchHost,
                UnfilledReason::Label(_) => AlertVerdict::Refused,
                UnfilledReason::LeftOut(_) => AlertVerdict::LeftOut,
                UnfilledReason::Invalid => AlertVerdict::Invalid,
            };
            unlooked(verdict, errors.first().map_or_else(|| why.to_string(), |error| error.message.clone()))
        });
        // nobody is there to read the commands before they run
        let untrusted =
            filled.iter().find_map(|filled| PlannedRunbook::new(filled.made.clone(), inputs).check_owners().err());
        let filled = untrusted.map_or(filled, |why| Err(unlooked(AlertVerdict::Invalid, why.to_string())));
        Self { filled, errors }
    }

    pub async fn look(self, transport: Arc<dyn Transport>, cancel: CancelSignal) -> AlertFindings {
        let FilledPlan { made, params } = match self.filled {
            Ok(filled) => filled,
            Err(findings) => return *findings,
        };
        let book = &made.plan.runbook;
        let found = match first_looks(Arc::clone(&made.plan), transport, cancel).await {
            Ok(state) => findings(book, &state),
            Err(error) => AlertFindings::unlooked(book.name.value.clone(), AlertVerdict::Unknown, error.to_string()),
        };
        AlertFindings { title: book.title.clone(), params, ..found }
    }
}

fn findings(book: &Runbook, state: &RunState) -> AlertFindings {
    let steps = book.all_steps();
    let step_of = |one: &ForeseenUnit| steps.iter().copied().find(|step| step.path == one.unit.step);
    let is_passed =
        |one: &ForeseenUnit| matches!(one.forecast, Forecast::Skipped { code, .. } if code != SkipReason::Unreachable);
    let met = state.forecasts().iter().filter(|one| !is_passed(one));
    let met: Vec<(&Step, &ForeseenUnit)> = met.filter_map(|one| Some((step_of(one)?, one))).collect();
    // a run would end at a symptom that is absent
    let goes_on = |(_, one): &&(&Step, &ForeseenUnit)| {
        state.symptom() != Some(Symptom::Absent) || !matches!(one.forecast, Forecast::Absent { .. })
    };
    let reached = || met.iter().take_while(goes_on);
    let next = reached().find(|(step, _)| step.needs_person());
    let mut reasons: Vec<String> =
        met.iter().filter(|(step, _)| !step.needs_person()).filter_map(|(step, one)| reason(step, one)).collect();
    reasons.dedup();
    let mut said: Vec<String> = reached().filter_map(|(step, one)| said(book, step, &one.forecast)).collect();
    said.dedup();
    let shown = refloat_report::shown_unkept(state);
    let has_symptom = steps.iter().any(|step| matches!(step.body, StepBody::Judge(JudgeKind::Symptom, _)));
    let is_cut_short = state.closed().is_none_or(|(_, closed)| !closed.verdict.is_final()) && state.ready().is_none();
    let verdict = match state.symptom() {
        Some(Symptom::Present) => AlertVerdict::Present,
        Some(Symptom::Absent) => AlertVerdict::Absent,
        _ if has_symptom || is_cut_short || shown.iter().all(|one| one.failed) => AlertVerdict::Unknown,
        _ => AlertVerdict::Looked,
    };
    if verdict == AlertVerdict::Present && met.iter().any(|(_, one)| matches!(one.forecast, Forecast::Absent { .. })) {
        let hosts = state.symptom_hosts().join(", ");
        reasons.insert(0, format!("It holds on {hosts}, but not for all hosts and items, so a run would be refused:"));
    }
    if reasons.is_empty() && verdict == AlertVerdict::Unknown {
        let otherwise = match (has_symptom, shown.is_empty()) {
            (true, _) => "the symptom was not reached",
            (false, true) => "the runbook begins with no symptom and no look",
            (false, false) => "every look has failed",
        };
        let closed = if is_cut_short { state.closed().map(|(_, closed)| closed.reason.text.to_string()) } else { None };
        reasons.push(closed.unwrap_or_else(|| otherwise.to_owned()));
    }
    AlertFindings {
        runbook: book.name.value.clone(),
        title: None,
        params: indexmap::IndexMap::new(),
        verdict,
        reason: (!reasons.is_empty()).then(|| reasons.join("\n")),
        shown,
        said,
        next: next.map(|(step, _)| gist(step)),
    }
}

/// Why a step has found no symptom, or no answer.
fn reason(step: &Step, one: &ForeseenUnit) -> Option<String> {
    let words = match &one.forecast {
        Forecast::Absent { reason } | Forecast::Blocked { reason } => reason.text.to_string(),
        Forecast::Skipped { reason, .. } => reason.to_string(),
        Forecast::UnknownUntil { step: until, .. } if step.touches_hosts() || !step.own_guards().is_empty() => {
            format!("unknown until {until}")
        }
        _ => return None,
    };
    let host = one.unit.about.as_ref().map(|host| format!(" on {host}")).unwrap_or_default();
    Some(format!("{}{host}: {words}", step.heading()))
}

/// The words of a `note`, or of an `end` that holds for the whole run.
fn said(book: &Runbook, step: &Step, forecast: &Forecast) -> Option<String> {
    let speaks =
        matches!(step.body.key(), "note" | "causes") || step.ending().is_some() && book.ended_by(step).is_none();
    if let Forecast::Known { what } = forecast { speaks.then(|| what.to_string()) } else { None }
}

/// A gate or change in a few words.
fn gist(step: &Step) -> String {
    let words = match (&step.title, &step.body) {
        (None, StepBody::Gate(gate)) => SketchScope::default().of(gate.message.source()),
        (None, StepBody::Action(action)) => refloat_plan::sketch(&**action, step, None),
        _ => step.heading().to_owned(),
    };
    shorten(words.lines().next().unwrap_or_default(), 100)
}
