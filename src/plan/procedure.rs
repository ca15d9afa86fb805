//! Reduces a runbook to what a reviewer reads: by stage, the changes, the questions and guards, and the point of no
//! return. The refusals and the late steps are kept apart.

mod changes;
mod guards;
mod script;
mod ways;

use std::collections::{HashMap, HashSet};

use indexmap::IndexMap;

use super::blast_radius::{add_point, no_return_words};
use refloat_action::inspect::ListedReason;
use refloat_runbook::{OnFailure, Runbook, Step, StepBody, UseStep};
use refloat_view::{HostState, ProcedureView, RefusalGroup, StageView, StepView};

pub(super) use script::{ScriptFiles, script_comment};

/// A step with its view and the steps around it.
struct NestedStep<'a> {
    step: &'a Step,
    view: &'a StepView,
    /// From the outside in, and at last the step itself.
    around: Vec<&'a Step>,
    /// The runbook that it is written in.
    book: &'a Runbook,
    is_conditional: bool,
}

/// `views` are those of a description or a preview. A step that they lack is skipped.
pub fn procedure(book: &Runbook, files: &ScriptFiles, views: &[StepView]) -> ProcedureView {
    let titles = book.stages();
    let steps = nested(book, views);
    let forks = ways::forks(&steps);
    let mut whole = ProcedureView::default();
    let mut refusals = IndexMap::<Option<&str>, Vec<ListedReason>>::new();
    let mut late_refusals = Vec::new();
    let mut last_change = None;
    let mut has_changed = false;
    for nested in &steps {
        let step = nested.step;
        let title = titles.get(nested.step.path.as_str()).copied();
        let way = ways::way_of(nested, &forks);
        let changes = changes::changes(nested, script_comment(book, step, files).as_deref(), last_change, way);
        let mut found = StageView {
            title: title.unwrap_or_default().to_owned(),
            way: way.map(|way| way.view.clone()),
            guards: guards::guards(nested, !has_changed).into_iter().collect(),
            on_failure: on_failure(book, nested).into_iter().collect(),
            no_return: Vec::from_iter(no_return_words(step, title)),
            changes,
            ..StageView::default()
        };
        last_change = if found.changes.is_empty() { last_change } else { Some(nested) };
        has_changed |= step.changes_hosts();
        if let Some(late) = nested.around.iter().find(|outer| outer.is_late()) {
            let rest = StageView { title: found.title.clone(), way: found.way.take(), ..StageView::default() };
            let mention = (late.path == step.path).then(|| changes::late(nested));
            add_stage(&mut whole.stages, StageView { changes: Vec::from_iter(mention), ..rest });
            extend(&mut whole.late, found);
            late_refusals.extend(reasons(step, nested.book));
        } else {
            add_stage(&mut whole.stages, found);
            let stage = has_changed.then(|| title.unwrap_or_default());
            refusals.entry(stage).or_default().extend(reasons(step, nested.book));
        }
    }
    let mut listed = HashSet::new();
    let refusals =
        refusals.into_iter().map(|(stage, all)| (stage.map(str::to_owned), refusal_groups(all, &mut listed)));
    whole.refusals = refusals.filter(|(_, groups)| !groups.is_empty()).collect();
    whole.late_refusals = refusal_groups(late_refusals, &mut HashSet::new());
    whole
}

/// The steps that may run.
fn nested<'a>(book: &'a Runbook, views: &'a [StepView]) -> Vec<NestedStep<'a>> {
    let views: HashMap<&str, &StepView> = views.iter().map(|view| (view.step.as_str(), view)).collect();
    let is_skipped =
        |view: &StepView| !view.hosts.is_empty() && view.hosts.iter().all(|row| row.state == HostState::Skipped);
    let mut all = Vec::new();
    let mut around = Vec::<&Step>::new();
    for step in book.all_steps() {
        around.retain(|group| group.encloses(&step.path));
        let used = around.iter().rev().find_map(|outer| match &outer.body {
            StepBody::Use(uses) => uses.book.as_deref(),
            _ => None,
        });
        around.push(step);
        let Some(view) = views.get(step.path.as_str()).filter(|view| !is_skipped(view)) else { continue };
        // a change stays in sight, as one that runs if needed
        if is_turned_off(&around) && !step.changes_hosts() {
            continue;
        }
        let is_conditional =
            around.iter().any(|outer| views.get(outer.path.as_str()).is_some_and(|view| view.is_conditional));
        all.push(NestedStep { step, view, around: around.clone(), book: used.unwrap_or(book), is_conditional });
    }
    all
}

/// Whether a `use` passes `false` for a param that one of these nested steps has as its condition.
fn is_turned_off(around: &[&Step]) -> bool {
    let mut passed = None;
    around.iter().any(|step| {
        let mut params = step.when.iter().filter_map(|condition| condition.source().trim().strip_prefix("params."));
        let is_off = passed.is_some_and(|uses: &UseStep| {
            params.any(|name| uses.params.get(name).is_some_and(|given| given.tree.value.text() == Some("false")))
        });
        if let StepBody::Use(uses) = &step.body {
            passed = Some(uses);
        }
        is_off
    })
}

/// Says so if a failure undoes this change without a command of the person.
fn on_failure(book: &Runbook, nested: &NestedStep<'_>) -> Option<String> {
    let groups = nested.around.iter().rev().filter_map(|outer| Some(outer.on_failure.as_ref()?.value));
    if !nested.step.changes_hosts() || !nested.step.can_be_undone() {
        return None;
    }
    groups.chain([book.on_failure]).find_map(|setting| match setting {
        OnFailure::Undo => Some("refloat undoes what it can of this, without asking.".to_owned()),
        OnFailure::Ask => Some("refloat asks whether to undo this.".to_owned()),
        OnFailure::Stop | OnFailure::Continue => None,
    })
}

/// Continues the last stage, or begins the next one. A step of which nothing is told begins no way.
fn add_stage(stages: &mut Vec<StageView>, next: StageView) {
    let is_silent = next.changes.is_empty() && next.guards.is_empty() && next.no_return.is_empty();
    let same = stages.pop_if(|last| last.title == next.title && (last.way == next.way || is_silent));
    let mut stage =
        same.unwrap_or_else(|| StageView { title: next.title.clone(), way: next.way.clone(), ..StageView::default() });
    extend(&mut stage, next);
    stages.push(stage);
}

fn extend(stage: &mut StageView, next: StageView) {
    stage.changes.extend(next.changes);
    stage.on_failure.extend(next.on_failure);
    if stage.changes.is_empty() { &mut stage.first_guards } else { &mut stage.guards }.extend(next.guards);
    for point in next.no_return {
        add_point(&mut stage.no_return, Some(point));
    }
}

/// The reasons for which a step of this runbook may refuse.
pub(super) fn reasons(step: &Step, book: &Runbook) -> Vec<ListedReason> {
    step.inspection().map(|inspect| inspect.reasons(|param| book.params.contains_key(param))).unwrap_or_default()
}

/// The reasons that are not `listed` yet, by hazard, the worst first.
pub(super) fn refusal_groups(mut reasons: Vec<ListedReason>, listed: &mut HashSet<&'static str>) -> Vec<RefusalGroup> {
    reasons.sort_by_key(|reason| reason.hazard);
    reasons.retain(|reason| listed.insert(reason.summary));
    let groups = reasons.chunk_by(|one, next| one.hazard == next.hazard).map(|alike| RefusalGroup {
        heading: alike[0].hazard.heading(),
        reasons: alike.iter().map(|reason| reason.summary).collect(),
    });
    groups.collect()
}
