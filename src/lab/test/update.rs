//! `refloat test --update`: updates `expect` to the actual result. It changes only keys that the author wrote, and
//! never `files` and `commands`.

use crate::drill::ExpectedOutcome;
use refloat_event::{Forecast, RunState, StepOutcome, StepStage, UnitPhase};
use refloat_text::{Node, Tree, yaml};

use super::CaseResult;

/// The content of a test file with an updated `expect`.
pub fn updated(text: &str, expect: &Tree, ended: &CaseResult) -> String {
    let Node::Map(entries) = &expect.value else { return text.to_owned() };
    let mut text = text.to_owned();
    // from the end, so that earlier positions stay valid
    for (key, value) in entries.iter().rev() {
        let Some(seen) = seen(&key.value, ended).filter(|seen| !seen.holds(value)) else { continue };
        let from = value.span.start as usize;
        let to = value.span.end as usize;
        // the span of a block list includes its last line break
        let end = text[from..to].trim_end().len() + from;
        text.replace_range(from..end, &seen.text());
    }
    text
}

/// The actual value of a key.
enum Seen {
    Word(String),
    /// A sentence; the expected value may be a part of it.
    Words(String),
    /// A list; the expected value may be a part of it.
    List(Vec<String>),
}

impl Seen {
    /// Whether the expected value is correct already.
    fn holds(&self, written: &Tree) -> bool {
        let text = |tree: &Tree| tree.value.text().unwrap_or_default().to_owned();
        match (self, &written.value) {
            (Self::Word(word), _) => *word == text(written),
            (Self::Words(words), _) => words.contains(&text(written)),
            (Self::List(all), Node::List(wanted)) if wanted.is_empty() => all.is_empty(),
            (Self::List(all), Node::List(wanted)) => wanted.iter().all(|one| all.contains(&id(&text(one)))),
            (Self::List(_), _) => false,
        }
    }

    fn text(&self) -> String {
        match self {
            Self::Word(word) => word.clone(),
            // without the details in parentheses, which differ from run to run
            Self::Words(words) => {
                let part = words.split(" (").next().unwrap_or_default();
                if yaml::is_plain(part) { part.to_owned() } else { serde_json::json!(part).to_string() }
            }
            Self::List(all) if all.is_empty() => "[]".to_owned(),
            Self::List(all) => format!("[ {} ]", all.join(", ")),
        }
    }
}

/// The actual value of a key; none if the key is not updated.
fn seen(key: &str, ended: &CaseResult) -> Option<Seen> {
    let state = &ended.state;
    let word = Seen::Word;
    let list = Seen::List;
    Some(match key {
        "outcome" => word(ExpectedOutcome::of(ended.closed.verdict)?.word().to_owned()),
        "step" => word(ended.closed.step.as_deref().map_or("null".to_owned(), id)),
        "code" => word(ended.closed.reason.code?.to_string()),
        "message" => Seen::Words(ended.closed.reason.as_str().lines().next().unwrap_or_default().to_owned()),
        "changed" => list(steps(state, UnitPhase::Apply, |outcome| matches!(outcome, StepOutcome::Changed))),
        "skipped" => list(steps(state, UnitPhase::Apply, |outcome| matches!(outcome, StepOutcome::Skipped { .. }))),
        "undone" => {
            list(steps(state, UnitPhase::Undo, |outcome| matches!(outcome, StepOutcome::Changed | StepOutcome::Ok)))
        }
        "duties" => list(state.open_duties().map(|duty| format!("{}/{}", duty.host, id(&duty.step))).collect()),
        "absent" => list(foreseen(state, |forecast| matches!(forecast, Forecast::Absent { .. }))),
        "would_change" => list(foreseen(state, |forecast| matches!(forecast, Forecast::WouldChange { .. }))),
        _ => return None,
    })
}

fn id(path: &str) -> String {
    path.rsplit('/').next().unwrap_or(path).to_owned()
}

fn steps(state: &RunState, phase: UnitPhase, wanted: fn(&StepOutcome) -> bool) -> Vec<String> {
    let ended = |stage: &StepStage| matches!(stage, StepStage::Closed { outcome, .. } if wanted(outcome));
    state.steps().filter(|step| step.phase == phase && ended(&step.stage)).map(|step| id(&step.step)).collect()
}

fn foreseen(state: &RunState, wanted: fn(&Forecast) -> bool) -> Vec<String> {
    let all = state.forecasts().iter().filter(|foreseen| wanted(&foreseen.forecast));
    all.map(|foreseen| id(&foreseen.unit.step)).collect::<indexmap::IndexSet<_>>().into_iter().collect()
}
