//! Compares the result of a run with `expect`, and lists all differences.

use std::time::Duration;

use indexmap::IndexSet;
use serde_json::Value;

use super::expect::{ExpectedOutcome, RunExpectation};
use crate::sim::fits;
use refloat_base::reason::Reason;
use refloat_base::words::last_segment;
use refloat_event::{Forecast, ForeseenUnit, RunState, StepOutcome, StepStage, UnitPhase, Verdict};
use refloat_text::Sp;

/// The result of a run.
#[derive(Clone, Copy, Debug)]
pub struct ObservedRun<'a> {
    pub verdict: Verdict,
    pub reason: &'a Reason,
    /// The step at which it ended, if it did not succeed.
    pub step: Option<&'a str>,
    pub took: Duration,
    pub state: &'a RunState,
}

impl ObservedRun<'_> {
    /// The paths of the steps with some outcome.
    fn steps(&self, phase: UnitPhase, wanted: fn(&StepOutcome) -> bool) -> Vec<String> {
        let ended = |stage: &StepStage| matches!(stage, StepStage::Closed { outcome, .. } if wanted(outcome));
        self.state.steps().filter(|s| s.phase == phase && ended(&s.stage)).map(|s| s.step.clone()).collect()
    }

    /// The steps that may have changed something on a host.
    fn touched(&self, host: &str) -> Vec<String> {
        // a failed `gather` has changed nothing
        let outline = &self.state.header().outline;
        let reads = |step: &str| {
            outline
                .iter()
                .any(|planned| planned.step == step && matches!(&*planned.action, "gather" | "look" | "download"))
        };
        let effect = |unit: &&refloat_event::UnitState| {
            unit.start.unit.on.as_deref() == Some(host)
                && !reads(&unit.start.unit.step)
                && unit.may_have_had_an_effect()
        };
        self.state.units().filter(effect).map(|unit| unit.start.unit.step.clone()).collect()
    }
}

impl RunExpectation {
    /// The differences. `read` returns the content of a file on a host.
    pub fn unmet(&self, seen: &ObservedRun<'_>, read: &mut dyn FnMut(&str, &str) -> Option<String>) -> Vec<String> {
        let mut unmet = Vec::new();
        let place = seen.step.map(|step| format!(" at {step}")).unwrap_or_default();
        if ExpectedOutcome::of(seen.verdict) != Some(self.outcome) {
            let ended = ExpectedOutcome::of(seen.verdict).map_or(seen.verdict.words(), ExpectedOutcome::word);
            unmet.push(format!("expected outcome {}, got {ended}{place}: {}", self.outcome.word(), seen.reason));
        }
        if let Some(step) = &self.step
            && !seen.step.is_some_and(|path| is(path, step))
        {
            let at = seen.step.unwrap_or("no step");
            unmet.push(format!("expected the run to end at `{}`, but it ended at {at}: {}", step.value, seen.reason));
        }
        let mut reasons = seen.state.obstacles().into_iter().map(|obstacle| obstacle.reason).chain([seen.reason]);
        if let Some(code) = self.code
            && !reasons.any(|reason| reason.code == Some(code))
        {
            let got = seen.reason.code.map(|code| code.to_string()).unwrap_or_default();
            unmet.push(format!("expected the code `{code}`, got `{got}`: {}", seen.reason));
        }
        if let Some(message) = &self.message
            && !seen.reason.as_str().contains(message.as_str())
        {
            unmet.push(format!("expected a reason with `{message}`, got: {}", seen.reason));
        }
        if let Some(within) = self.within
            && seen.took > within
        {
            let took = seen.took.as_secs_f64();
            let within = within.as_secs_f64();
            unmet.push(format!("expected recovery within {within:.1} s, but it took {took:.1} s"));
        }
        let done = |wanted: fn(&StepOutcome) -> bool, phase| seen.steps(phase, wanted);
        let changed = done(|outcome| matches!(outcome, StepOutcome::Changed), UnitPhase::Apply);
        let skipped = done(|outcome| matches!(outcome, StepOutcome::Skipped { .. }), UnitPhase::Apply);
        let undone = done(|outcome| matches!(outcome, StepOutcome::Changed | StepOutcome::Ok), UnitPhase::Undo);
        for (what, wanted, had) in
            [("changed", &self.changed, changed), ("skipped", &self.skipped, skipped), ("undone", &self.undone, undone)]
        {
            let had: Vec<&str> = had.iter().map(String::as_str).collect();
            unmet.extend(wanted.as_ref().and_then(|wanted| among(what, wanted, &had, is)));
        }
        unmet.extend(self.unforeseen(seen.state));
        let open = seen.state.duties().iter().filter(|duty| duty.end.is_none());
        let open: Vec<String> = open.map(|duty| format!("{}/{}", duty.host, last_segment(&duty.step))).collect();
        let open: Vec<&str> = open.iter().map(String::as_str).collect();
        let same = |had: &str, wanted: &Sp<String>| had == wanted.value;
        unmet.extend(self.duties.as_ref().and_then(|duties| among("duties", duties, &open, same)));
        for host in &self.unchanged {
            let touched = seen.touched(&host.value);
            if !touched.is_empty() {
                unmet.push(format!(
                    "expected no changes on {}, but it was changed by {}",
                    host.value,
                    touched.join(", ")
                ));
            }
        }
        for (name, wanted) in &self.outputs {
            let found = seen.state.closed().map_or(&Value::Null, |(_, closed)| &closed.outputs.as_value()[&name.value]);
            if !agrees(wanted, found) {
                unmet.push(format!("output `{}`: expected {wanted}, found {found}", name.value));
            }
        }
        for (host, files) in &self.files {
            for (path, content) in files {
                unmet.extend(content.unmet(read(&host.value, path)).map(|why| format!("{} {path}: {why}", host.value)));
            }
        }
        unmet
    }

    /// The differences of a dry run.
    fn unforeseen(&self, state: &RunState) -> Vec<String> {
        let of = |wanted: fn(&Forecast) -> bool| {
            let found = state.forecasts().iter().filter(|foreseen| wanted(&foreseen.forecast));
            found
                .map(|foreseen| foreseen.unit.step.as_str())
                .collect::<IndexSet<&str>>()
                .into_iter()
                .collect::<Vec<_>>()
        };
        let absent = of(|forecast| matches!(forecast, Forecast::Absent { .. }));
        let changes = of(|forecast| matches!(forecast, Forecast::WouldChange { .. }));
        let lists = [("absent", &self.absent, absent), ("would_change", &self.would_change, changes)];
        let lists = lists.into_iter().filter_map(|(what, wanted, had)| among(what, wanted.as_ref()?, &had, is));
        let unknown = self.unknown.iter().filter_map(|(step, until)| {
            let of_step = state.forecasts().iter().filter(|foreseen| is(&foreseen.unit.step, step));
            let all: IndexSet<&str> = of_step.filter_map(open_until).collect();
            let said = all.iter().copied().collect::<Vec<_>>().join(", ");
            let said = if all.is_empty() { "known".to_owned() } else { format!("unknown until {said}") };
            let step = &step.value;
            let wanted = &until.value;
            (!all.iter().any(|had| is(had, until)))
                .then(|| format!("expected `{step}` to be unknown until `{wanted}`, but it is {said}"))
        });
        lists.chain(unknown).collect()
    }

    /// The differences of commands. `ran` returns those that ran on a host, in order.
    pub fn unmet_commands(&self, ran: &dyn Fn(&str) -> Vec<String>) -> Vec<String> {
        let unmet = self.commands.iter().filter_map(|(host, wanted)| {
            let had = ran(&host.value);
            let missing = wanted.iter().find(|wanted| !had.iter().any(|had| fits(wanted, had)));
            let wrong = missing.is_some() || wanted.is_empty() && !had.is_empty();
            let expected = missing.map_or("no command", String::as_str);
            let had = if had.is_empty() { "nothing".to_owned() } else { had.join("; ") };
            wrong.then(|| format!("{}: expected to run {expected}, but ran: {had}", host.value))
        });
        unmet.collect()
    }
}

/// Whether a value is as expected. A map may have more keys, and `*` in a string matches anything.
fn agrees(wanted: &Value, found: &Value) -> bool {
    match (wanted, found) {
        (Value::Object(wanted), Value::Object(_)) => wanted.iter().all(|(key, wanted)| agrees(wanted, &found[key])),
        (Value::Array(wanted), Value::Array(found)) => {
            wanted.len() == found.len() && wanted.iter().zip(found).all(|(wanted, found)| agrees(wanted, found))
        }
        (Value::String(wanted), Value::String(found)) => fits(wanted, found),
        _ => wanted == found,
    }
}

/// The step that makes an unknown result known.
fn open_until(foreseen: &ForeseenUnit) -> Option<&str> {
    match &foreseen.forecast {
        Forecast::UnknownUntil { step, .. } => Some(step),
        _ => foreseen.perhaps.as_deref(),
    }
}

/// Whether a step is meant by its id or path.
fn is(path: &str, wanted: &Sp<String>) -> bool {
    path == wanted.value || last_segment(path) == wanted.value
}

fn among(what: &str, wanted: &[Sp<String>], had: &[&str], same: impl Fn(&str, &Sp<String>) -> bool) -> Option<String> {
    let words = |list: &[&str]| if list.is_empty() { "none".to_owned() } else { list.join(", ") };
    let missing: Vec<&str> =
        wanted.iter().filter(|w| !had.iter().any(|had| same(had, w))).map(|w| w.value.as_str()).collect();
    let wrong = if wanted.is_empty() { !had.is_empty() } else { !missing.is_empty() };
    let expected = if wanted.is_empty() { "none" } else { &words(&missing) };
    wrong.then(|| format!("{what}: expected {expected}, got: {}", words(had)))
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::agrees;

    #[test]
    fn outputs_match_by_the_given_keys() {
        let found = json!({ "state": "no leader", "hosts": [{ "name": "a", "up": true }], "more": 1 });
        assert!(agrees(&json!({ "state": "no *", "hosts": [{ "up": true }] }), &found));
        for wanted in [
            json!({ "state": "no" }),
            json!({ "hosts": [] }),
            json!({ "hosts": [{ "up": false }] }),
            json!({ "less": 1 }),
        ] {
            assert!(!agrees(&wanted, &found), "{wanted}");
        }
    }
}
