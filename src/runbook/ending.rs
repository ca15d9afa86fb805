//! Finds the `end` steps of a runbook, and the steps that they may cut off.

use refloat_action::RunEnding;
use refloat_template::Expr;

use super::model::{Runbook, Step, StepBody};

impl Step {
    /// How it ends the run, if it is an `end`.
    pub fn ending(&self) -> Option<RunEnding> {
        if let StepBody::Controller(action) = &self.body { action.ending() } else { None }
    }

    /// Whether it may keep the later steps of its runbook from running. A used runbook does so only by handing over.
    pub fn may_end(&self) -> bool {
        match &self.body {
            StepBody::Group(members) => members.iter().any(Self::may_end),
            StepBody::Use(_) => self.and_inside().iter().any(|step| step.ending() == Some(RunEnding::HandedOver)),
            _ => self.ending().is_some(),
        }
    }
}

impl Runbook {
    /// The used runbook that an `end` finishes, by its `use` step; `None` if it finishes the whole run.
    pub fn ended_by(&self, end: &Step) -> Option<&Step> {
        let user = self.around(end).into_iter().rfind(|outer| matches!(outer.body, StepBody::Use(_)));
        if end.ending() == Some(RunEnding::Done) { user } else { None }
    }

    /// The conditions that are false at a step of this runbook, since an earlier `end` would have kept the run from it.
    pub fn ruled_out(&self, path: &str) -> Vec<&Expr> {
        let all = self.own_steps();
        let Some(position) = all.iter().position(|step| step.path == path) else { return Vec::new() };
        let is_within = |outer: &Step| outer.path == path || outer.encloses(path);
        // a group may pass over its `end`, and its `always` steps run after one
        let lets_through = |group: &Step| {
            let is_certain = group.when.is_empty() && group.done_when.is_empty() && group.flow.for_each.is_none();
            !is_certain && !group.encloses(path) || group.flow.always.iter().any(is_within)
        };
        let ends = all[..position].iter().copied().filter(|step| step.ending().is_some() && step.when.len() == 1);
        ends.filter(|end| !self.around(end).into_iter().any(lets_through)).flat_map(|end| &end.when).collect()
    }
}
