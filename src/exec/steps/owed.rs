//! Asks before a run skips a step that an earlier run has made necessary, and has not reached.
//!
//! That run has written a file, say, and stopped before the restart. This one finds the file as it should be, and so its `when`
//! sees no change.

use crate::operator::{ExpectedAnswer, OperatorQuestion};
use crate::position::{WalkPosition, is_within, when};
use crate::run::Run;
use crate::stop::{Halt, RunStop, StopKind};
use refloat_event::{QuestionKind, RunState, StepOutcome, UnitPhase, UnitState};
use refloat_runbook::{Runbook, Step};
use refloat_template::Expr;
use refloat_view::host_list;

/// The steps whose change the `when` of a step asks about.
fn triggers<'a>(book: &'a Runbook, step: &Step) -> Vec<&'a Step> {
    let paths = step.when.iter().flat_map(Expr::references).map(|reference| reference.path.as_slice());
    let ids = paths.filter_map(|path| match path {
        [.., root, id] if root == "outcomes" => Some(id),
        [.., root, id, name] if root == "outputs" && name == "changed" => Some(id),
        _ => None,
    });
    ids.filter_map(|id| book.step(id)).collect()
}

/// Whether a run has made a change with one of the `triggers`, and has not finished the step on this host.
fn is_owed(state: &RunState, triggers: &[&Step], step: &Step, host: &str) -> bool {
    let is_meant = |unit: &UnitState| {
        let of = &unit.start.unit;
        let is_elsewhere = || state.step(&of.step, UnitPhase::Apply).is_some_and(|known| !known.is_about(host));
        triggers.iter().any(|trigger| is_within(&of.step, &trigger.path)) && (of.host() == host || is_elsewhere())
    };
    let openings = state.step(&step.path, UnitPhase::Apply).into_iter().flat_map(|known| &known.openings);
    let mut there = openings.filter(|opening| opening.hosts.iter().any(|one| one == host));
    state.standing().any(is_meant) && !there.any(|opening| opening.outcome.as_ref().is_some_and(StepOutcome::is_good))
}

impl Run {
    pub(crate) async fn ask_before_skipping_owed_work(&self, at: &WalkPosition, step: &Step) -> Result<(), Halt> {
        if self.unfinished.is_empty()
            || self.skips.reason(step).is_some()
            || !step.and_inside().into_iter().any(Step::changes_hosts)
        {
            return Ok(());
        }
        let triggers = triggers(at.scope.book(), step);
        let mut skipped: Vec<String> =
            step.hosts.iter().flat_map(|hosts| at.scope.subjects(hosts).unwrap_or_default()).collect();
        skipped.retain(|host| at.includes(host) && !when::holds(at, step, Some(host)).unwrap_or(true));
        for other in &self.unfinished {
            let hosts: Vec<&String> =
                skipped.iter().filter(|host| is_owed(&other.state, &triggers, step, host)).collect();
            if hosts.is_empty() {
                continue;
            }
            let run = &other.state.header().run;
            let values = serde_json::json!([run, step.path, hosts]);
            let message = format!(
                "Run {run} has made the change that calls for \"{}\" on {}, and has stopped before that step.\n\
                 This run finds nothing to change, and would skip it. Go on without it?",
                step.heading(),
                host_list(hosts, 200)
            );
            let question = OperatorQuestion {
                step: step.path.clone(),
                kind: QuestionKind::Recheck,
                expects: ExpectedAnswer::new_word(ExpectedAnswer::GO, values.clone(), self.redactor()),
                values,
                message,
                markdown: Vec::new(),
            };
            match self.gates().confirm(at, &question, step).await {
                // the step has not failed, so its `on_failure` does not apply
                Err(Halt::Stop(stop)) if stop.kind == StopKind::Refused => {
                    let finish = format!("to finish that run: {}", other.resume);
                    return Err(RunStop { kind: StopKind::Unready, ..stop }.next(finish).into());
                }
                answered => answered?,
            }
        }
        Ok(())
    }
}
