//! Runs the controller actions such as `set`, `note` and `pause`.
//!
//! Values from `set` are recorded as a unit, so that a resumed run has the same values.

use std::collections::HashSet;

use indexmap::IndexMap;

use crate::cancel::CancelLevel;
use crate::markdown;
use crate::resume::memory::last_units;
use crate::resume::outputs;
use crate::resume::replay::replay_unit;
use crate::run::Run;
use crate::walk::halt::{Halt, RunStop};
use crate::walk::place::WalkPosition;
use refloat_action::fleet::Placement;
use refloat_action::{ControllerAction, ControllerOutcome};
use refloat_base::digest::Digest;
use refloat_base::ids::UnitKey;
use refloat_base::secret::Redacted;
use refloat_event::{EventKind, NoteCode, Outcome, Unit, UnitStart};
use refloat_journal::RunLog;
use refloat_plan::HostValues;
use refloat_runbook::{Step, StepBody};
use refloat_template::{EvalError, Value};

use super::inspect::InspectionArguments;

impl Run {
    /// Runs a controller action once, or once for each host of its step.
    pub(crate) async fn controller(
        &self,
        at: &WalkPosition,
        action: &dyn ControllerAction,
        step: &Step,
        hosts: &[String],
    ) -> Result<(), Halt> {
        let mut all = Vec::new();
        for place in places(step, hosts) {
            let wrong = |error: EvalError| {
                RunStop::bad_expression(place.map_or_else(|| error.to_string(), |host| format!("{host}: {error}")))
            };
            let said = match action.inspection() {
                Some(inspect) => match self.inspected(step) {
                    Some(early) => early,
                    None => {
                        self.inspect(at, inspect, step, InspectionArguments::of(at, inspect, place).map_err(wrong)?)
                            .await?
                            .outcome
                    }
                },
                None => action.render(&HostValues::new(&at.scope, place, None)).map_err(wrong)?,
            };
            self.note_untested(step, &said.untested).await?;
            all.push((place, said));
        }
        if let Some(ending) = action.ending() {
            return self.end_early(at, step, ending, &all).await;
        }
        set_outputs(&self.log, at, step, &all).await?;
        self.say(at, step, &all).await?;
        for (place, _) in &all {
            at.scope.outcome(&step.id.value, place.unwrap_or_default(), "ok");
        }
        let pause = all.iter().map(|(_, said)| said.pause).max().unwrap_or_default();
        tokio::select! {
            () = tokio::time::sleep(pause) => Ok(()),
            () = self.cancel.reached(CancelLevel::NoNewWork) => {
                Err(RunStop::cancelled("cancelled during the pause").into())
            }
        }
    }

    /// Records the notes of a step.
    async fn say(&self, at: &WalkPosition, step: &Step, all: &[(Option<&str>, ControllerOutcome)]) -> Result<(), Halt> {
        let mut events = Vec::new();
        for (whole, parts) in merged_notes(all) {
            let text = self.redactor().redact(&whole);
            if self.memory.as_ref().is_some_and(|memory| memory.has_noted(at, step, &text)) {
                continue;
            }
            let mut markdown = markdown::stored(parts, self.redactor());
            // the names of the hosts are a value too
            let hosts = whole.strip_suffix(&parts.concat()).filter(|hosts| !hosts.is_empty() && !markdown.is_empty());
            if let Some(hosts) = hosts {
                markdown = [vec![Redacted::default(), self.redactor().redact(hosts)], markdown].concat();
            }
            let step = Some(step.path.clone());
            events.push(EventKind::Noted { step, by: None, text, note: Some(NoteCode::Plain), markdown });
        }
        self.record(events).await?;
        Ok(())
    }
}

/// The notes of a step, each text once, with its parts. If they differ, each begins with its hosts.
pub(crate) fn merged_notes<'a>(all: &'a [(Option<&str>, ControllerOutcome)]) -> Vec<(String, &'a [String])> {
    let mut notes: IndexMap<&str, (&[String], Vec<&str>)> = IndexMap::new();
    for (place, said) in all {
        if let Some(note) = &said.note {
            notes.entry(note).or_insert((&said.note_parts, Vec::new())).1.extend(place);
        }
    }
    let differ = notes.len() > 1;
    let each = notes.into_iter().map(|(note, (parts, hosts))| {
        (if differ { format!("{}: {note}", hosts.join(", ")) } else { note.to_owned() }, parts)
    });
    each.collect()
}

/// Sets the outputs of a controller step, and records them as one unit for each host.
pub(crate) async fn set_outputs(
    log: &RunLog,
    at: &WalkPosition,
    step: &Step,
    all: &[(Option<&str>, ControllerOutcome)],
) -> Result<(), Halt> {
    let setting: Vec<_> = all.iter().filter(|(_, said)| !said.outputs.is_empty()).collect();
    if setting.is_empty() {
        return Ok(());
    }
    let hosts: Vec<String> = setting.iter().filter_map(|(place, _)| place.map(str::to_owned)).collect();
    let of_this_batch: HashSet<UnitKey> =
        log.with_state(|state| last_units(state, at, step, &hosts).iter().map(|unit| unit.start.key).collect());
    let starts = setting.iter().map(|(place, said)| {
        let unit = Unit { about: place.map(str::to_owned), on: None, ..at.unit(log.run(), step, &Placement::at("")) };
        // start a new attempt for sensitive values, which the journal lacks, and for duties, which need current values
        let anew = step.sensitive || at.late && matches!(step.body, StepBody::Controller(_));
        let attempt = log.with_state(|state| {
            let Some(last) = state.last_attempt(&unit) else { return 1 };
            let is_over = last.end.is_some() && (anew || !of_this_batch.contains(&last.start.key));
            last.start.unit.attempt + u32::from(is_over)
        });
        let unit = Unit { attempt, ..unit };
        let names = said.outputs.keys().cloned().collect::<Vec<_>>().join(", ");
        let summary = if step.sensitive { names } else { said.summary.clone() };
        // a password could be guessed from its digest
        let body = if step.sensitive { summary.clone() } else { json(&said.outputs).to_string() };
        UnitStart::new(unit, Digest::of(body), log.redactor().redact(summary))
    });
    let starts: Vec<UnitStart> = starts.collect();
    let keys: Vec<_> = starts.iter().map(|start| start.key).collect();
    // finish the units that an earlier process started, and keep the values of those that it ended
    let known = |key| log.with_state(|state| state.unit(key).cloned());
    let before: Vec<_> = keys.iter().map(known).collect();
    let new = starts.into_iter().zip(&before).filter(|(_, before)| before.is_none()).map(|(start, _)| start);
    // no host is touched, so drop the permits
    drop(log.start(new.collect()).await?);
    for ((key, before), (place, said)) in keys.into_iter().zip(before).zip(setting) {
        if let Some(unit) = before.filter(|unit| unit.end.is_some()) {
            replay_unit(at, step, &unit)?;
            continue;
        }
        let outputs: Vec<_> = if step.sensitive { Vec::new() } else { said.outputs.iter().collect() };
        log.end(key, Outcome::Ok, outputs::written(outputs, log.redactor()), 0).await?;
        for (name, value) in &said.outputs {
            // masked, but still a string: released versions let command lines read it
            if step.sensitive {
                outputs::mask(log.redactor(), &value.clone().concealed());
            }
            at.scope.output(&step.id.value, place.unwrap_or_default(), name, value);
        }
        if step.sensitive {
            at.scope.outcome(&step.id.value, place.unwrap_or_default(), "ok");
        }
    }
    Ok(())
}

/// Returns the hosts under which a step's outputs are stored; a single `None` if it has no `hosts`.
fn places<'a>(step: &Step, hosts: &'a [String]) -> Vec<Option<&'a str>> {
    if step.hosts.is_none() { vec![None] } else { hosts.iter().map(|host| Some(host.as_str())).collect() }
}

fn json(outputs: &IndexMap<String, Value>) -> serde_json::Value {
    serde_json::Value::Object(outputs.iter().map(|(name, value)| (name.clone(), value.to_json())).collect())
}
