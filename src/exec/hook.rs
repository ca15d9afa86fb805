//! Callbacks before and after a step, which the run awaits. Drills use them to inject faults.

use refloat_base::BoxFuture;
use refloat_plan::RunScope;

/// Awaited at the boundaries of each step and each group, in the order of the run.
pub trait StepHook: Send + Sync {
    /// Called before a step is opened, so before any of its guards or actions.
    fn before<'a>(&'a self, step: &'a str) -> BoxFuture<'a, ()>;
    /// Called after a step is closed, whatever its outcome.
    fn after<'a>(&'a self, step: &'a str) -> BoxFuture<'a, ()>;
    /// Called after the last step, with the outputs of all steps.
    fn ended(&self, _scope: &RunScope) {}
}

/// A hook that does nothing.
#[derive(Clone, Copy, Debug, Default)]
pub struct IdleHook;

impl StepHook for IdleHook {
    fn before<'a>(&'a self, _step: &'a str) -> BoxFuture<'a, ()> {
        Box::pin(std::future::ready(()))
    }

    fn after<'a>(&'a self, _step: &'a str) -> BoxFuture<'a, ()> {
        Box::pin(std::future::ready(()))
    }
}
