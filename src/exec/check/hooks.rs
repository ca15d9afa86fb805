//! Keeps a pause out of the forecasts of its recovery: its commands must not make an unmet guard unknown.

use refloat_base::hooks::HookMoment;
use refloat_runbook::Step;

use super::Foresight;

impl Foresight {
    /// Sets the changes aside if this step ends a pause. No step of the recovery has made one yet.
    pub(super) fn set_pause_aside(&mut self, step: &Step) {
        if let Some((_, HookMoment::Pause)) = step.hook() {
            self.paused.append(&mut self.changes);
        }
    }

    /// Puts them back if this step begins a proof or a lift, which may need what a pause has made.
    pub(super) fn recall_pauses(&mut self, step: &Step) {
        if let Some((_, HookMoment::Proof | HookMoment::Lift)) = step.hook() {
            self.paused.append(&mut self.changes);
            self.changes.append(&mut self.paused);
        }
    }
}
