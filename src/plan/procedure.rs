//! Reduces a runbook to what a reviewer reads: by stage, the changes, the questions and guards, and the point of no return.

use std::collections::{HashMap, HashSet};

use indexmap::{IndexMap, IndexSet};

use super::blast_radius::{add_point, no_return_words};
use super::render::sketch;
use refloat_action::guard::Guard;
use refloat_action::inspect::InspectStep;
use refloat_action::{ControllerAction, RunEnding};
use refloat_runbook::{GateInput, Runbook, Step, StepBody, Sudo};
use refloat_template::SketchScope;
use refloat_view::{ChangeView, HostState, StageView, StepView, host_list};

/// The most columns of a list of hosts.
const HOSTS: usize = 60;

/// `views` are those of a description or a preview. A step that they lack is skipped.
pub fn procedure(book: &Runbook, views: &[StepView]) -> Vec<StageView> {
    let views: HashMap<&str, &StepView> = views.iter().map(|view| (view.step.as_str(), view)).collect();
    let (titles, mut stages) = (book.stages(), Vec::<StageView>::new());
    let mut listed = HashSet::new();
    let mut around: Vec<&Step> = Vec::new();
    for step in book.all_steps() {
        around.retain(|group| group.encloses(&step.path));
        around.push(step);
        let Some(view) = views.get(step.path.as_str()).filter(|view| !is_skipped(view)) else { continue };
        let title = titles.get(step.path.as_str()).copied();
        let same = stages.pop_if(|stage| stage.title == title.unwrap_or_default());
        let mut stage =
            same.unwrap_or_else(|| StageView { title: title.unwrap_or_default().to_owned(), ..Default::default() });
        let is_conditional =
            around.iter().any(|outer| views.get(outer.path.as_str()).is_some_and(|view| view.is_conditional));
        stage.changes.extend(changes(step, view, &around, is_conditional));
        stage.guards.extend(guards(step));
        let reasons = step.inspection().map(InspectStep::reasons).unwrap_or_default();
        stage.refusals.extend(reasons.into_iter().map(|reason| reason.summary).filter(|reason| listed.insert(*reason)));
        add_point(&mut stage.no_return, no_return_words(step, title));
        stages.push(stage);
    }
    stages
}

fn is_skipped(view: &StepView) -> bool {
    !view.hosts.is_empty() && view.hosts.iter().all(|row| row.state == HostState::Skipped)
}

/// One change for the hosts that do the same. `around` ends with the step itself.
fn changes(step: &Step, view: &StepView, around: &[&Step], is_conditional: bool) -> Vec<ChangeView> {
    let (StepBody::Action(action), true) = (&step.body, step.changes_hosts()) else { return Vec::new() };
    let mut alike: IndexMap<String, IndexSet<&String>> = IndexMap::new();
    for row in view.hosts.iter().filter(|row| row.state != HostState::Skipped) {
        alike.entry(row.what.clone()).or_default().extend(&row.host);
    }
    if view.hosts.is_empty() && view.on.is_some() {
        alike.entry(sketch(&**action, step, None)).or_default();
    }
    let written = match &step.surroundings.sudo {
        Some(Sudo::User(user)) => Some(SketchScope::default().of(user.source())),
        _ => None,
    };
    let user = written.or_else(|| view.hosts.iter().find_map(|row| row.user.clone()));
    let how = [
        step.flow.run_on.as_ref().map(|hosts| format!("from {}", hosts.words())),
        around.iter().any(|outer| outer.flow.rolling.is_some()).then(|| "in batches".to_owned()),
        step.flow.repeat.as_ref().map(|repeat| format!("up to {} times", repeat.at_most)),
        step.flow.terminal.then(|| "at your terminal".to_owned()),
    ];
    let change = |(what, hosts)| ChangeView {
        hosts: view.on.clone().unwrap_or_else(|| host_list(hosts, HOSTS)),
        is_duty: around.iter().any(|outer| outer.is_late()),
        is_conditional,
        user: user.clone(),
        has_undo: step.can_be_undone() || step.is_undone_by_itself(),
        how: how.iter().flatten().cloned().collect(),
        title: step.title.clone(),
        what,
    };
    alike.into_iter().map(change).collect()
}

/// A sentence for each way in which a step can hold up the run.
fn guards(step: &Step) -> Vec<String> {
    let (verb, guards) = match &step.body {
        StepBody::Judge(_, guards) => ("Stops if", guards),
        StepBody::Wait(wait) => ("Waits while", &wait.until),
        StepBody::Gate(gate) => {
            let asks = match gate.wants {
                _ if gate.approvers.is_some() => "Asks for approval",
                GateInput::Consent(_) => "Asks you to confirm",
                GateInput::Answer { .. } => "Asks for a value",
                GateInput::Deed => "Asks you to do something by hand",
            };
            return vec![sentence(step.title.as_deref().unwrap_or(asks))];
        }
        StepBody::Controller(action) if let Some(ending) = step.ending() => return vec![end(step, &**action, ending)],
        _ => return Vec::new(),
    };
    if let Some(title) = &step.title {
        return vec![sentence(title)];
    }
    let finding = |guard: &Guard| {
        let message = SketchScope::default().of(guard.message.as_ref()?.source());
        // the rest of a message is advice
        let first = [": ", "; ", ". "].iter().fold(message.trim(), |text, end| text.split(end).next().unwrap_or(text));
        first.contains(char::is_lowercase).then(|| format!("{verb} {first}"))
    };
    let subject = |guard: &Guard| {
        guard
            .probe()
            .map_or_else(|| format!("\"{}\"", step.id.value), |probe| SketchScope::default().of(&probe.asked()))
    };
    let words = |guard| finding(guard).unwrap_or_else(|| format!("Checks {}", subject(guard)));
    guards.iter().map(|guard| sentence(&words(guard))).collect()
}

/// An `end` by its title, or the first sentence of its message.
fn end(step: &Step, action: &dyn ControllerAction, ending: RunEnding) -> String {
    let verb = match (ending, step.when.is_empty()) {
        (RunEnding::Done, true) => "Ends here",
        (RunEnding::Done, false) => "May end here",
        (RunEnding::HandedOver, true) => "Hands over",
        (RunEnding::HandedOver, false) => "May hand over",
    };
    let mut about = step.title.clone();
    action.texts(&mut |text| about = about.take().or_else(|| Some(SketchScope::default().of(text.source()))));
    let first = about.as_deref().and_then(|about| about.trim().split(". ").next());
    sentence(&first.map_or_else(|| verb.to_owned(), |first| format!("{verb}: {first}")))
}

fn sentence(words: &str) -> String {
    format!("{words}{}", if words.ends_with(['.', '?']) { "" } else { "." })
}
