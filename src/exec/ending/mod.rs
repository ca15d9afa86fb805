//! Builds the last event of a run that this process has walked: its verdict, its outputs, and the ways on.

mod hand_over;
pub(crate) mod kept;
mod next;

use crate::closing::conclusion;
use crate::position::WalkPosition;
use crate::run::Run;
use crate::stop::RunStop;
use refloat_base::reason::ReasonCode;
use refloat_event::{RunEnd, RunState, RunTakeover, Symptom, Verdict};
use refloat_plan::HostValues;
use refloat_runbook::{HOSTS, outputs_of_hosts};
use refloat_template::Expr;

impl Run {
    /// Gives a run that has done every step its own verdict if its symptom is not seen to be gone.
    pub(crate) async fn with_remaining_symptom(&self, at: &WalkPosition, closed: RunEnd) -> RunEnd {
        let Some(left) = self.log.with_state(|state| state.lingering().cloned()) else { return closed };
        let run = self.log.run();
        let mut next = vec![format!("to ask again: refloat resume {run}")];
        if self.undoer().would_work(at).await {
            next.push(format!("to undo the changes: refloat undo {run}"));
        }
        if left.symptom == Symptom::Present {
            next.push(format!(
                "if it takes longer to go, or outlasts a good run: add `clears_within: 5m` or `clears_within: never` to `{}`",
                left.step
            ));
        }
        let next = next.into_iter().map(|line| self.redactor().redact(line)).collect();
        RunEnd { verdict: Verdict::SymptomRemains, step: Some(left.step), next, ..closed }
    }

    /// Builds the closing event of a run that finished every step.
    pub(crate) fn done(&self, at: &WalkPosition) -> RunEnd {
        let book = &self.plan.runbook;
        let of = |expression: &Expr, host: Option<&str>| {
            let value = expression.eval(&HostValues::new(&at.scope, host, None));
            value.map_or_else(|error| serde_json::Value::String(format!("unknown: {error}")), |value| value.to_json())
        };
        // as in a part, a per-host output is a map by host name, or the bare value for a single host
        let own = outputs_of_hosts(book);
        let hosts = at.scope.static_targets().get(HOSTS);
        let outputs = book.outputs.iter().map(|(name, expression)| {
            let of_hosts = if own.contains(&name.as_str()) { hosts.map(Vec::as_slice) } else { None };
            let value = match of_hosts {
                None => of(expression, None),
                Some([one]) => of(expression, Some(one.as_str())),
                Some(hosts) => {
                    hosts.iter().map(|host| (host.to_string(), of(expression, Some(host.as_str())))).collect()
                }
            };
            (name.clone(), value)
        });
        let outputs = serde_json::Value::Object(outputs.collect());
        RunEnd {
            verdict: Verdict::Recovered,
            reason: conclusion(&self.log),
            step: None,
            next: Vec::new(),
            outputs: self.redactor().redact_data(outputs),
        }
    }

    /// Builds the closing event after a detach.
    pub(crate) fn detached(&self) -> RunEnd {
        let run = self.log.run();
        let open = self.log.with_state(|state| state.open_units().count());
        let verb = if self.log.with_state(RunState::is_in_duty) { RunTakeover::DUTY } else { RunTakeover::RESUME };
        let reason = match open {
            0 => "detached; nothing runs on the hosts".to_owned(),
            1 => "detached; one step still runs on its host".to_owned(),
            open => format!("detached; {open} steps still run on their hosts"),
        };
        RunEnd {
            verdict: Verdict::Detached,
            reason: self.redactor().reason(ReasonCode::Detached, reason),
            step: self.log.with_state(|state| state.steps().rfind(|s| s.stage.is_open()).map(|s| s.step.clone())),
            next: vec![self.redactor().redact(format!("to resume: refloat {verb} {run}"))],
            outputs: self.no_outputs(),
        }
    }

    pub(crate) async fn stopped(&self, at: &WalkPosition, path: &str, stop: &RunStop) -> RunEnd {
        let past_return = !self.progress.no_return.lock().is_empty();
        // a unit of an earlier process is still open, or a duty has put the proof in doubt
        let open = self.log.with_state(|state| state.open_units().next().is_some() || state.unproved().is_some());
        let verdict = if open { Verdict::NeedsAttention } else { stop.verdict(self.has_changed_hosts(), past_return) };
        let next = self.next(at, path, stop).await;
        RunEnd {
            verdict,
            reason: stop.closing_reason().redact(self.redactor()),
            step: Some(path.to_owned()),
            next: next.into_iter().map(|line| self.redactor().redact(line)).collect(),
            outputs: self.no_outputs(),
        }
    }
}
