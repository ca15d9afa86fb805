//! The differences between two runs of a runbook.

use indexmap::IndexMap;

use refloat_event::{RunState, StepStage, UnitPhase};

/// The outcomes of a run by step.
type Way = IndexMap<(String, &'static str), String>;

fn way(state: &RunState) -> Way {
    let ended = |stage: &StepStage| match stage {
        StepStage::Closed { outcome, .. } => outcome.name().to_owned(),
        StepStage::Open | StepStage::Interrupted => "not ended".to_owned(),
    };
    let step = |step: &refloat_event::StepState| {
        let phase = if step.phase == UnitPhase::Undo { " (undone)" } else { "" };
        ((step.step.clone(), phase), ended(&step.stage))
    };
    state.steps().map(step).collect()
}

/// The differences, one sentence each. The first one is the cause of the others.
pub fn differences(before: &RunState, now: &RunState) -> Vec<String> {
    let was = way(before);
    let is = way(now);
    let all = was.keys().chain(is.keys().filter(|step| !was.contains_key(*step)));
    let word = |way: &Way, step| way.get(step).cloned().unwrap_or_else(|| "not reached".to_owned());
    let mut told: Vec<String> = all
        .filter(|step| was.get(*step) != is.get(*step))
        .map(|step| format!("{}{}: was {}, is now {}", step.0, step.1, word(&was, step), word(&is, step)))
        .collect();
    let closed = |state: &RunState| state.closed().map(|(_, closed)| (closed.verdict, closed.step.clone()));
    if closed(before) != closed(now) {
        let words = |state: &RunState| {
            let (_, closed) = state.closed()?;
            let at = closed.step.as_ref().map(|step| format!(" at {step}")).unwrap_or_default();
            Some(format!("{}{at} ({})", closed.verdict.words(), closed.reason))
        };
        let open = || "not ended".to_owned();
        told.push(format!(
            "the run: was {}, is now {}",
            words(before).unwrap_or_else(open),
            words(now).unwrap_or_else(open)
        ));
    }
    told
}
