//! What a run and a dry run do differently at the steps of one walk. [`crate::exec::steps::live::Live`] acts, [`crate::exec::check::DryRun`] looks.

use indexmap::IndexMap;

use crate::base::BoxFuture;
use crate::event::{Closed, StepOutcome};
use crate::exec::preflight::privilege::Denied;
use crate::exec::run::Run;
use crate::runbook::Step;
use crate::template::UnknownReason;
use crate::transport::Claims;

use super::halt::{Failed, Halt, Stop};
use super::place::Place;
use super::skip::Skip;

/// How a step ended well.
#[derive(Clone, Debug)]
pub(crate) enum Ended {
    Ok,
    Changed,
    Skipped(Skip),
}

impl Ended {
    /// With the part of the step before it: it changed something if one did, and is skipped if both are.
    pub(crate) fn after(self, before: Option<Self>) -> Self {
        match (before, self) {
            (None, now) => now,
            (Some(Self::Skipped(why)), Self::Skipped(_)) => Self::Skipped(why),
            (Some(Self::Changed), _) | (_, Self::Changed) => Self::Changed,
            _ => Self::Ok,
        }
    }
}

/// Hosts that a step is about, and those on which it cannot run since they are unreachable.
pub(crate) type Unreachable = IndexMap<String, Vec<String>>;

/// What happens where the walk arrives.
pub(crate) trait Driver: Send + Sync {
    /// Steps lack a password. A dry run goes on, and reports it at each of them.
    fn denied(&self, _run: &Run, _at: &Place, _denied: &[Denied<'_>]) -> Result<(), Stop> {
        Ok(())
    }

    /// Before the first step.
    fn start<'a>(&'a self, _run: &'a Run, _at: &'a Place) -> BoxFuture<'a, Result<(), Halt>> {
        Box::pin(async { Ok(()) })
    }

    /// The step that picks the hosts of this one, where the walk can arrive before they are picked.
    fn picked_later(&self, _at: &Place, _step: &Step) -> Option<String> {
        None
    }

    /// Whether the steps of a group with `parallel_steps` run at the same time. A forecast keeps the written order.
    fn overlaps(&self) -> bool {
        false
    }

    /// A step begins.
    fn begin<'a>(&'a self, _run: &'a Run, _at: &'a Place, _step: &'a Step) -> BoxFuture<'a, Result<(), Halt>> {
        Box::pin(async { Ok(()) })
    }

    /// A step that is no group, for these hosts.
    fn step<'a>(
        &'a self,
        run: &'a Run,
        at: &'a Place,
        step: &'a Step,
        hosts: Vec<String>,
    ) -> BoxFuture<'a, Result<Ended, Halt>>;

    /// A step has ended: how that counts.
    fn end<'a>(
        &'a self,
        _run: &'a Run,
        _at: &'a Place,
        _step: &'a Step,
        ended: Result<Ended, Failed>,
    ) -> BoxFuture<'a, Result<Ended, Failed>> {
        Box::pin(async { ended })
    }

    /// What later steps read of how a step ended.
    fn keep(&self, at: &Place, step: &Step, _hosts: &[String], outcome: &StepOutcome) {
        at.scope.outcome(&step.id.value, "", outcome.name());
    }

    /// Some hosts of a step cannot be reached.
    fn unreachable<'a>(
        &'a self,
        run: &'a Run,
        at: &'a Place,
        step: &'a Step,
        missing: &'a Unreachable,
    ) -> BoxFuture<'a, Result<(), Halt>>;

    /// Whether a step is wanted for a host: no condition speaks against it, and this one is unknown before another step.
    fn wanted(&self, step: &Step, host: Option<&str>, unknown: Option<&UnknownReason>) -> Result<(), Stop>;

    /// Between two batches, of which `done` are over and `next` is about to begin.
    fn pause<'a>(
        &'a self,
        _run: &'a Run,
        _at: &'a Place,
        _step: &'a Step,
        _batches: Batches<'a>,
    ) -> BoxFuture<'a, Result<(), Halt>> {
        Box::pin(async { Ok(()) })
    }

    /// After a round of a step with `repeat`: whether its guards are asked to decide on another. A dry run looks at one
    /// round, and says here what it knows of the rest.
    fn repeats<'a>(
        &'a self,
        _run: &'a Run,
        _at: &'a Place,
        _step: &'a Step,
        _hosts: &'a [String],
    ) -> BoxFuture<'a, Result<bool, Halt>> {
        Box::pin(async { Ok(true) })
    }

    /// Whether the guards of `still` hold right before a step.
    fn still<'a>(&'a self, _run: &'a Run, _at: &'a Place, _step: &'a Step) -> BoxFuture<'a, Result<(), Halt>> {
        Box::pin(async { Ok(()) })
    }

    /// What must hold after the last step of a group: on the hosts where it was done before, and on those that went through.
    fn follow_up<'a>(
        &'a self,
        _run: &'a Run,
        _at: &'a Place,
        _step: &'a Step,
        _done: &'a [String],
        _open: &'a [String],
    ) -> BoxFuture<'a, Result<(), Halt>> {
        Box::pin(async { Ok(()) })
    }

    /// The last event of a walk that came to its end.
    fn closed(&self, run: &Run, at: &Place) -> Closed;

    /// What becomes of what the run has claimed on its hosts; none: it had nothing there.
    fn claims(&self, claims: Claims) -> Option<Claims>;
}

/// Where a rolling step is among its batches.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Batches<'a> {
    /// How many are over.
    pub(crate) done: usize,
    /// How many there are.
    pub(crate) all: usize,
    /// The hosts of those to come.
    pub(crate) rest: &'a [String],
}
