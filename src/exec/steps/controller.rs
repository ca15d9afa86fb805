//! Runs the controller actions such as `set`, `note` and `pause`.
//!
//! Values from `set` are recorded as a unit, so that a resumed run has the same values.

use indexmap::IndexMap;

use crate::cancel::CancelLevel;
use crate::markdown;
use crate::position::WalkPosition;
use crate::readings::inspect::InspectionArguments;
use crate::run::Run;
use crate::stop::{Halt, RunStop};
use crate::units::values::set_outputs;
use refloat_action::{ControllerAction, ControllerOutcome};
use refloat_base::secret::Redacted;
use refloat_event::{EventKind, NoteCode};
use refloat_plan::HostValues;
use refloat_runbook::Step;
use refloat_template::EvalError;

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
                Some(inspect) => match self.hosts.take_inspected(step) {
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

/// Returns the hosts under which a step's outputs are stored; a single `None` if it has no `hosts`.
fn places<'a>(step: &Step, hosts: &'a [String]) -> Vec<Option<&'a str>> {
    if step.hosts.is_none() { vec![None] } else { hosts.iter().map(|host| Some(host.as_str())).collect() }
}
