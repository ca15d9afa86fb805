//! Checks before the first change: passwords ([`privilege`]), the requirements and predictions of later steps
//! ([`requirements`], [`look_ahead`]), and the work of earlier processes ([`earlier_work`]).

pub(super) mod changes;
mod earlier_work;
pub(super) mod lack;
pub(super) mod look_ahead;
pub(super) mod privilege;
pub(super) mod requirements;

use std::collections::HashSet;

use crate::cancel::CancelSignal;
use crate::decide::memory::ResumeMemory;
use crate::decide::skip::SkippedSteps;
use crate::guards::Guards;
use crate::hosts::Hosts;
use crate::position::WalkPosition;
use crate::position::loops::LoopItems;
use crate::progress::SharedHostSet;
use refloat_base::clock::Clock;
use refloat_base::sync::Mutex;
use refloat_event::UnitPhase;
use refloat_journal::RunLog;
use refloat_plan::Plan;
use refloat_runbook::Step;

/// Checks hosts before a run changes them.
pub(super) struct Preflight<'a> {
    pub(super) plan: &'a Plan,
    pub(super) log: &'a RunLog,
    pub(super) hosts: &'a Hosts,
    pub(super) clock: &'a dyn Clock,
    pub(super) cancel: &'a CancelSignal,
    pub(super) memory: Option<&'a ResumeMemory>,
    pub(super) skips: &'a SkippedSteps,
    pub(super) loops: &'a LoopItems,
    pub(super) looked_at: &'a Mutex<Option<HashSet<String>>>,
    pub(super) bare: &'a SharedHostSet,
    pub(super) guards: Guards<'a>,
}

impl Preflight<'_> {
    /// Whether a step has ended or is skipped.
    pub(super) fn is_over(&self, at: &WalkPosition, step: &Step) -> bool {
        let over = || {
            let open =
                self.log.with_state(|state| state.step(&step.path, UnitPhase::Apply).map(|step| step.stage.is_open()));
            at.pass.is_empty() && open == Some(false)
        };
        self.skips.reason(step).is_some() || over()
    }
}
