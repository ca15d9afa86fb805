//! The operations in which a run and a dry run differ.
//!
//! [`crate::live::LiveDriver`] applies steps, and [`crate::check::DryRun`] predicts them.

use indexmap::IndexMap;

use crate::position::WalkPosition;
use crate::preflight::privilege::DeniedStep;
use crate::stop::{Halt, HaltedStep, RunStop};
use crate::success::StepSuccess;
use refloat_base::BoxFuture;
use refloat_event::{RunEnd, StepOutcome};
use refloat_runbook::Step;
use refloat_template::UnknownReason;
use refloat_transport::ClaimCleanup;

use super::Run;

/// Maps each host of a step to its unreachable executors.
pub(crate) type UnreachableExecutors = IndexMap<String, Vec<String>>;

/// Executes or predicts the steps that the walk reaches.
pub(crate) trait StepDriver: Send + Sync {
    /// Handles steps that lack a password. A dry run continues, and reports it at each step.
    fn denied(&self, _run: &Run, _at: &WalkPosition, _denied: &[DeniedStep<'_>]) -> Result<(), RunStop> {
        Ok(())
    }

    /// Called before the first step.
    fn start<'a>(&'a self, _run: &'a Run, _at: &'a WalkPosition) -> BoxFuture<'a, Result<(), Halt>> {
        Box::pin(async { Ok(()) })
    }

    /// Returns the step that picks this step's hosts, if they are still unknown. Only a dry run has such steps.
    fn picked_later(&self, _at: &WalkPosition, _step: &Step) -> Option<String> {
        None
    }

    /// Whether only an outage gives a step its hosts, as the first of a `pick` that has chosen none. A dry run skips it.
    fn awaits_outage(&self, _run: &Run, _at: &WalkPosition, _step: &Step) -> bool {
        false
    }

    /// Whether steps are applied, and not only predicted.
    fn changes_hosts(&self) -> bool {
        false
    }

    /// Whether the steps of a group with `parallel_steps` run at the same time. A forecast keeps the written order.
    fn overlaps(&self) -> bool {
        false
    }

    /// Called when a step begins.
    fn begin<'a>(&'a self, _run: &'a Run, _at: &'a WalkPosition, _step: &'a Step) -> BoxFuture<'a, Result<(), Halt>> {
        Box::pin(async { Ok(()) })
    }

    /// Handles a leaf step on these hosts.
    fn step<'a>(
        &'a self,
        run: &'a Run,
        at: &'a WalkPosition,
        step: &'a Step,
        hosts: Vec<String>,
    ) -> BoxFuture<'a, Result<StepSuccess, Halt>>;

    /// Walks a finished step again, such as a backup or a hook. Their code lies below the walk, and reaches it only here.
    fn walk_again<'a>(
        &'a self,
        run: &'a Run,
        at: &'a WalkPosition,
        step: &'a Step,
    ) -> BoxFuture<'a, Result<(), HaltedStep>>;

    /// Called when a step ends; may replace its result.
    fn end<'a>(
        &'a self,
        _run: &'a Run,
        _at: &'a WalkPosition,
        _step: &'a Step,
        ended: Result<StepSuccess, HaltedStep>,
    ) -> BoxFuture<'a, Result<StepSuccess, HaltedStep>> {
        Box::pin(async { ended })
    }

    /// Stores a step's outcome for later steps to read.
    fn keep(&self, at: &WalkPosition, step: &Step, _hosts: &[String], outcome: &StepOutcome) {
        at.scope.outcome(&step.id.value, "", outcome.name());
    }

    /// Handles the unreachable hosts of a step.
    fn unreachable<'a>(
        &'a self,
        run: &'a Run,
        at: &'a WalkPosition,
        step: &'a Step,
        missing: &'a UnreachableExecutors,
    ) -> BoxFuture<'a, Result<(), Halt>>;

    /// Called when no condition of `when` is false for a host. `unknown` is set if a condition depends on a step that has not
    /// run.
    fn wanted(&self, step: &Step, host: Option<&str>, unknown: Option<&UnknownReason>) -> Result<(), RunStop>;

    /// Called between two batches.
    fn pause<'a>(
        &'a self,
        _run: &'a Run,
        _at: &'a WalkPosition,
        _step: &'a Step,
        _batches: BatchProgress<'a>,
    ) -> BoxFuture<'a, Result<(), Halt>> {
        Box::pin(async { Ok(()) })
    }

    /// Whether to judge the guards of `repeat` after a round. A dry run checks one round, and records its forecast for the rest
    /// here.
    fn repeats<'a>(
        &'a self,
        _run: &'a Run,
        _at: &'a WalkPosition,
        _step: &'a Step,
        _hosts: &'a [String],
    ) -> BoxFuture<'a, Result<bool, Halt>> {
        Box::pin(async { Ok(true) })
    }

    /// Checks the guards of `still` right before a step.
    fn still<'a>(&'a self, _run: &'a Run, _at: &'a WalkPosition, _step: &'a Step) -> BoxFuture<'a, Result<(), Halt>> {
        Box::pin(async { Ok(()) })
    }

    /// Checks the result of a group after its last step. `done` hosts needed no work; `open` hosts ran the steps.
    fn follow_up<'a>(
        &'a self,
        _run: &'a Run,
        _at: &'a WalkPosition,
        _step: &'a Step,
        _done: &'a [String],
        _open: &'a [String],
    ) -> BoxFuture<'a, Result<(), Halt>> {
        Box::pin(async { Ok(()) })
    }

    /// Called after the last step.
    fn finish<'a>(&'a self, run: &'a Run, at: &'a WalkPosition) -> BoxFuture<'a, Result<(), HaltedStep>>;

    /// Builds the last event of a completed walk.
    fn closed(&self, run: &Run, at: &WalkPosition) -> RunEnd;

    /// Returns the cleanup for the run's claims on its hosts; `None` if it holds none.
    fn claims(&self, claims: ClaimCleanup) -> Option<ClaimCleanup>;
}

/// The progress of a rolling step.
#[derive(Clone, Copy, Debug)]
pub(crate) struct BatchProgress<'a> {
    /// The number of finished batches.
    pub(crate) done: usize,
    pub(crate) all: usize,
    /// The hosts of the remaining batches.
    pub(crate) rest: &'a [String],
}
