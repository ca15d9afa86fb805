//! Says how a step can hold up a run.

use super::NestedStep;
use refloat_action::guard::Guard;
use refloat_action::{ControllerAction, RunEnding};
use refloat_runbook::{Gate, GateInput, Step, StepBody};
use refloat_template::SketchScope;

/// A sentence for each way in which a step can hold up the run. A check `before_changes` is a refusal, so it gives its
/// messages even if it has a title.
pub(super) fn guards(nested: &NestedStep<'_>, before_changes: bool) -> Vec<String> {
    let step = nested.step;
    let (verb, guards) = match &step.body {
        StepBody::Judge(_, guards) => ("Stops if", guards),
        StepBody::Wait(wait) => ("Waits while", &wait.until),
        StepBody::Gate(gate) => return Vec::from_iter(question(nested, gate)),
        StepBody::Controller(action) if let Some(ending) = step.ending() => return vec![end(step, &**action, ending)],
        _ => return Vec::new(),
    };
    if let Some(title) = &step.title {
        let messages = guards.iter().filter_map(|guard| message(guard, &[". "]));
        let quoted: Vec<String> =
            if before_changes { messages.map(|message| format!("\"{message}\"")).collect() } else { Vec::new() };
        let stops = (!quoted.is_empty()).then(|| format!(" It may stop with {}.", quoted.join(", or ")));
        return vec![sentence(title) + &stops.unwrap_or_default()];
    }
    let subject = |guard: &Guard| match guard.probe() {
        Some(probe) => SketchScope::default().of(&probe.asked()),
        None => format!("\"{}\"", step.id.value),
    };
    // the rest of a message is advice
    let words = |guard| match message(guard, &[": ", "; ", ". "]) {
        Some(finding) => format!("{verb} {finding}"),
        None => format!("Checks {}", subject(guard)),
    };
    guards.iter().map(|guard| sentence(&words(guard))).collect()
}

/// A guard's message up to the first of these `ends`, unless it has only placeholders.
fn message(guard: &Guard, ends: &[&str]) -> Option<String> {
    let whole = SketchScope::default().of(guard.message.as_ref()?.source());
    let first = ends.iter().fold(whole.trim(), |text, end| text.split(end).next().unwrap_or(text));
    first.contains(char::is_lowercase).then(|| first.to_owned())
}

/// Describes the question of a gate. A manual step has none: it is listed as a change.
fn question(nested: &NestedStep<'_>, gate: &Gate) -> Option<String> {
    let asks = if nested.is_conditional { "May ask" } else { "Asks" };
    let (whom, what) = match gate.wants {
        GateInput::Deed => return None,
        _ if gate.approvers.is_some() => ("for approval", ""),
        GateInput::Consent(_) => ("you", " to confirm"),
        GateInput::Answer { .. } => ("you", " for a value"),
    };
    let about = nested.step.title.as_ref().map_or_else(|| what.to_owned(), |title| format!(": {title}"));
    Some(sentence(&format!("{asks} {whom}{about}")))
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
