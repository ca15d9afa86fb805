//! Records the values of a step that touches no host, so that a resumed run has the same.

use std::collections::HashSet;

use indexmap::IndexMap;

use crate::decide::memory::last_units;
use crate::outputs::{self, replay_unit};
use crate::position::WalkPosition;
use crate::stop::Halt;
use refloat_action::ControllerOutcome;
use refloat_action::fleet::Placement;
use refloat_base::digest::Digest;
use refloat_base::ids::UnitKey;
use refloat_event::{Outcome, Unit, UnitStart};
use refloat_journal::RunLog;
use refloat_runbook::{Step, StepBody};
use refloat_template::Value;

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

fn json(outputs: &IndexMap<String, Value>) -> serde_json::Value {
    serde_json::Value::Object(outputs.iter().map(|(name, value)| (name.clone(), value.to_json())).collect())
}
