//! Decides which changes of a destructive runbook need a person's yes before them.

use super::{RiskLevel, Runbook, Step, StepBody};
use refloat_base::hooks::is_hook;

impl Step {
    /// Whether each run that comes to it asks a person.
    pub fn always_asks(&self) -> bool {
        self.when.is_empty() && matches!(&self.body, StepBody::Gate(gate) if !gate.optional)
    }
}

impl Runbook {
    /// Whether a person must have agreed to the run before this step.
    pub fn needs_consent(&self, step: &Step) -> bool {
        // at a terminal, a person types the change
        if self.risk.value != RiskLevel::Destructive
            || !step.changes_hosts()
            || step.flow.terminal
            || is_hook(&step.path)
        {
            return false;
        }
        let around = self.around(step);
        let mut always = around.iter().flat_map(|group| &group.flow.always);
        let is_cleanup = always.any(|last| last.path == step.path || last.encloses(&step.path));
        !is_cleanup && !self.is_advised(step) && !self.prepares_question(step, &around)
    }

    /// Whether a step belongs to a recovery, which asks if its inspection finds that something may be lost.
    fn is_advised(&self, step: &Step) -> bool {
        let users = self.parts().filter(|(user, ..)| user.encloses(&step.path));
        let book = users.last().map_or(self, |(.., used)| used);
        book.inspects() && book.own_steps().into_iter().any(Step::is_confirmation)
    }

    /// Whether a step comes before a gate, and can be undone, is a backup, or checks its guards once more.
    fn prepares_question(&self, step: &Step, around: &[&Step]) -> bool {
        let is_guarded = around.iter().chain([&step]).any(|one| !one.still.is_empty());
        let mut later = self.all_steps().into_iter().skip_while(|other| other.path != step.path);
        (!step.is_irreversible() || self.is_backup(step) || is_guarded) && later.any(Step::always_asks)
    }

    /// Whether one of its own steps is an `inspect`.
    pub fn inspects(&self) -> bool {
        self.own_steps().iter().any(|step| step.inspection().is_some())
    }
}
