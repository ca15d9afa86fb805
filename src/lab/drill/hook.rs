//! Causes faults during the run, before or after a step. The run waits for them.

use std::sync::{Arc, Mutex, PoisonError};

use crate::{Fault, Lab, LabError};
use refloat_base::BoxFuture;
use refloat_exec::{CancelLevel, CancelSignal, Canceller, StepHook};

use super::fault::FaultTime;
use super::observer::{DrillObserver, DrillPhase};

/// Causes each fault once, between steps. If a fault fails, the run is cancelled.
pub(super) struct Breaker {
    pub lab: Lab,
    pub observer: Arc<dyn DrillObserver>,
    pub canceller: Arc<Canceller>,
    pub cancel: CancelSignal,
    pub todo: Mutex<PendingFaults>,
}

/// Faults that are due later, and errors.
#[derive(Default)]
pub(super) struct PendingFaults {
    pub waiting: Vec<(FaultTime, String, Vec<Fault>)>,
    pub failed: Vec<String>,
}

impl Breaker {
    async fn at(&self, is: impl Fn(&FaultTime) -> bool) {
        let due: Vec<_> = {
            let mut todo = self.todo.lock().unwrap_or_else(PoisonError::into_inner);
            let (due, rest) = std::mem::take(&mut todo.waiting).into_iter().partition(|(when, ..)| is(when));
            todo.waiting = rest;
            due
        };
        for (_, words, faults) in due {
            self.observer.phase(&DrillPhase::Broken { words: words.clone() });
            if let Err(why) = apply(&self.lab, faults, &self.cancel).await {
                self.todo.lock().unwrap_or_else(PoisonError::into_inner).failed.push(format!("{words}: {why}"));
                let _ = self.canceller.more();
            }
        }
    }
}

impl StepHook for Breaker {
    fn before<'a>(&'a self, step: &'a str) -> BoxFuture<'a, ()> {
        Box::pin(self.at(move |when| matches!(when, FaultTime::Before(path) if path.value == step)))
    }

    fn after<'a>(&'a self, step: &'a str) -> BoxFuture<'a, ()> {
        Box::pin(self.at(move |when| matches!(when, FaultTime::After(path) if path.value == step)))
    }
}

/// Causes faults, and waits for them. Commands and waits end when the drill is cancelled.
pub(super) async fn apply(lab: &Lab, faults: Vec<Fault>, cancel: &CancelSignal) -> Result<(), LabError> {
    let lab = lab.clone();
    let cancel = cancel.clone();
    tokio::task::spawn_blocking(move || lab.faults_unless(&faults, &|| cancel.level() != CancelLevel::Go)).await?
}
