//! Classifies steps for deferred work (`reach: later`): changes, and the guards before them.

use super::{JudgeKind, ReachPolicy, Runbook, Step, StepBody};
use refloat_action::RerunEffect;
use refloat_action::check::ObservedChanges;
use refloat_action::guard::Guard;

impl Step {
    /// Whether it is an action that may change a host.
    pub fn changes_hosts(&self) -> bool {
        matches!(&self.body, StepBody::Action(action) if action.effect() != RerunEffect::Reads)
    }

    /// Whether later steps may count on it: it is or has an action, or a gate that must be answered. A hook is no part of the work.
    pub fn must_not_be_dropped(&self) -> bool {
        let counts = |step: &&Self| match &step.body {
            StepBody::Action(_) => true,
            StepBody::Gate(gate) => !gate.optional,
            _ => false,
        };
        !refloat_base::hooks::is_hook(&self.path) && self.and_inside().iter().any(counts)
    }

    /// Whether only a run that a person has started gets past it: it is a gate or a change.
    pub fn needs_person(&self) -> bool {
        self.changes_hosts() || matches!(self.body, StepBody::Gate(_))
    }

    /// Whether it is left as a duty, with all its steps, for those of its hosts that are unreachable.
    pub fn is_late(&self) -> bool {
        self.reach == ReachPolicy::Later && self.hosts.is_some()
    }

    /// Whether the step with this path is inside of it, at any depth.
    pub fn encloses(&self, path: &str) -> bool {
        path.strip_prefix(&self.path).is_some_and(|rest| rest.starts_with('/'))
    }
}

impl Runbook {
    /// The groups and parts around a step, from the outside in.
    pub fn around(&self, step: &Step) -> Vec<&Step> {
        self.all_steps().into_iter().filter(|other| other.encloses(&step.path)).collect()
    }

    /// The first change of a late step, unless something looks at the hosts or asks a person before it.
    pub fn unguarded_change<'a>(&self, late: &'a Step) -> Option<&'a Step> {
        let mut gathered = false;
        for step in late.and_inside() {
            let looks =
                |guards: &[Guard]| gathered || guards.iter().any(|guard| guard.observes() != ObservedChanges::Nothing);
            let mut still = step.still.iter().filter_map(|id| self.step(&id.value));
            if still.any(|asked| matches!(&asked.body, StepBody::Judge(JudgeKind::Require, guards) if looks(guards))) {
                return None;
            }
            match &step.body {
                StepBody::Gather(_) => gathered = true,
                _ if step.inspection().is_some() => gathered = true,
                StepBody::Judge(_, guards) if looks(guards) => return None,
                StepBody::Wait(wait) if looks(&wait.until) => return None,
                StepBody::Gate(gate) if !gate.optional => return None,
                _ if step.changes_hosts() => return Some(step),
                _ => {}
            }
        }
        None
    }
}
