//! Checks an undo that a person asks for like a change, since the world has moved on after the run.

use std::collections::BTreeMap;

use indexmap::IndexSet;

use crate::position::WalkPosition;
use crate::readings::inspect::InspectionArguments;
use crate::run::Run;
use crate::stop::{Halt, RunStop, StopKind};
use crate::undo::order::UndoBatch;
use refloat_action::RerunEffect;
use refloat_action::inspect::InspectStep;
use refloat_base::reason::ReasonCode;
use refloat_event::{RunEnd, Verdict};
use refloat_inventory::HostName;
use refloat_runbook::{JudgeKind, Step, StepBody};

/// What must be looked at before an undo.
pub(super) struct UndoChecks<'a> {
    run: &'a Run,
    backs: &'a [UndoBatch<'a>],
    /// An unfinished run is often undone just because a guard has failed, so only the guards of a finished one count.
    is_finished: bool,
}

impl<'a> UndoChecks<'a> {
    pub(super) fn new(run: &'a Run, backs: &'a [UndoBatch<'a>], end: Option<&RunEnd>) -> Self {
        Self { run, backs, is_finished: end.is_some_and(|end| end.verdict == Verdict::Recovered) }
    }

    /// The hosts that the checks ask.
    pub(super) fn hosts(&self, at: &WalkPosition) -> Vec<HostName> {
        let plan = &self.run.plan;
        let mut hosts: Vec<HostName> = Vec::new();
        let all = plan.runbook.all_steps();
        let is_guard = |step: &Step| matches!(step.body, StepBody::Judge(JudgeKind::Require, _));
        let has_guards = self.is_finished && all.iter().any(|step| is_guard(step));
        for step in all.into_iter().filter(|step| has_guards && (is_guard(step) || step.is_reading())) {
            let scope = at.scope.around(&step.path);
            let own =
                step.hosts.iter().chain(&step.flow.run_on).flat_map(|hosts| scope.resolve(hosts).unwrap_or_default());
            hosts.extend(own.map(HostName::from));
            hosts.extend(refloat_plan::asked_by([step], &plan.inventory, &scope.known_targets()));
        }
        if !self.stopped().is_empty()
            && let Some((step, inspect)) = self.recovery()
        {
            let servers = at.scope.around(&step.path).resolve(&inspect.servers).unwrap_or_default();
            hosts.extend(servers.into_iter().map(HostName::from));
        }
        hosts
    }

    /// Describes what speaks against the undo: later runs of the runbook, and guards that no longer hold. Each has a lasting name.
    pub(super) async fn doubts(&self, at: &WalkPosition) -> Result<BTreeMap<String, String>, Halt> {
        let later = self.run.memory.iter().flat_map(|memory| memory.again.changed.values());
        let overtakes = |run| format!("Run {run} of this runbook has changed these hosts since. Undo that one first.");
        let mut doubts: BTreeMap<_, _> = later.map(|(_, run)| (run.to_string(), overtakes(run))).collect();
        for back in self.backs.iter().filter(|back| self.is_finished && back.step.can_be_undone()) {
            let at = back.place(at, &self.run.progress.loops).in_pass(back.pass.clone());
            doubts.extend(self.run.broken_guards(&at, back.step).await?);
        }
        Ok(doubts)
    }

    /// Refuses to stop servers that their cluster needs. Returns a doubt if it cannot be read.
    pub(super) async fn keep_quorum(&self, at: &WalkPosition) -> Result<Option<String>, RunStop> {
        let stopped = self.stopped();
        if stopped.is_empty() {
            return Ok(None);
        }
        let Some((step, inspect)) = self.recovery() else { return Ok(None) };
        let at = &at.with(at.scope.around(&step.path));
        let found = match InspectionArguments::of(at, inspect, None) {
            Ok(given) => self.run.inspect(at, inspect, step, given.for_survey()).await,
            Err(error) => Err(RunStop::bad_expression(error.to_string())),
        };
        let quorum = match found {
            Ok(found) => found.quorum,
            Err(stop) if stop.kind == StopKind::Cancelled => return Err(stop),
            Err(stop) => {
                return Ok(Some(format!(
                    "Cannot tell whether the cluster needs {}: {}",
                    stopped.join(", "),
                    stop.reason
                )));
            }
        };
        let needed = quorum.map(|quorum| quorum.cannot_spare(&stopped)).unwrap_or_default();
        if needed.is_empty() {
            return Ok(None);
        }
        let why = format!("the undo would stop {}, and the cluster does not work without that", needed.join(", "));
        Err(RunStop::new(StopKind::Refused, ReasonCode::UndoFailed, why).next("to see what it needs: refloat diagnose"))
    }

    /// The first inspection of a recovery.
    fn recovery(&self) -> Option<(&'a Step, &'a InspectStep)> {
        let steps = self.run.plan.runbook.all_steps().into_iter();
        steps.filter_map(|step| Some((step, step.inspection()?))).find(|(_, inspect)| inspect.way.is_some())
    }

    /// The hosts on which the undo stops a service that the run has started.
    fn stopped(&self) -> Vec<String> {
        let starts = |step: &Step| match &step.body {
            StepBody::Action(action) => {
                action.effect() == RerunEffect::Idempotent
                    && action.as_service().is_some_and(|service| service.runs() == Some(true))
            }
            _ => false,
        };
        let backs = self.backs.iter().filter(|back| back.step.undo.has_auto() && starts(back.step));
        let hosts: IndexSet<&String> = backs.flat_map(|back| back.placements.keys()).map(|on| &on.executor).collect();
        hosts.into_iter().cloned().collect()
    }
}
