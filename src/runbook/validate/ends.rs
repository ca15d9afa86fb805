//! Refuses an `end` whose meaning is unclear, and warns of steps that it always cuts off.

use refloat_action::RunEnding;
use refloat_template::{Expr, RefBase};

use super::Check;
use crate::{Step, StepBody};

impl Check<'_> {
    /// `size` is the number of the step's hosts, if the inventory tells.
    pub(super) fn end(&self, step: &Step, size: Option<usize>) {
        if !step.may_end() || matches!(step.body, StepBody::Group(_)) {
            return;
        }
        let around = self.known.runbook().around(step);
        let what = if step.ending().is_some() { "`end`" } else { "a runbook that hands over" };
        if let Some((group, (code, key, help))) = around.iter().find_map(|outer| Some((outer, misplaced(step, outer)?)))
        {
            self.diags
                .error(code, step.id.span, format!("{what} cannot be used inside `{key}`"))
                .and(group.id.span, format!("this group has `{key}`"))
                .help(help);
        } else if step.ending() == Some(RunEnding::Done) {
            self.done_for_all(step, &around, size);
        }
        self.cuts_off(step, &around);
    }

    /// One host must not declare the work of the others done.
    fn done_for_all(&self, step: &Step, around: &[&Step], size: Option<usize>) {
        let is_of_host = |when: &&Expr| {
            let mut reads = when.references().iter().filter(|read| read.base == RefBase::Root);
            reads.any(|read| self.known.differs_by_host(&read.path))
        };
        let is_many = |step: &Step, size| step.hosts.as_ref().is_some_and(|hosts| self.known.is_many(hosts, size));
        let own =
            if is_many(step, size) { step.when.iter().find(is_of_host).map(|when| when.source().span) } else { None };
        let narrowed = around.iter().filter(|group| is_many(group, self.size(group))).find_map(|group| {
            let is_partial = group.flow.rolling.is_some() || !group.done_when.is_empty();
            group.when.iter().find(is_of_host).map(|when| when.source().span).or(is_partial.then_some(group.id.span))
        });
        if let Some(span) = own.or(narrowed) {
            self.diags
                .error("which-host", step.id.span, "`end` as `done` would finish the run for all hosts")
                .and(span, "this may hold for only some of them")
                .help("to ask all hosts, write `when: targets.NAME.all(h => …)` outside of batches; to pass over one, set `when` on a group");
        }
    }

    fn cuts_off(&self, step: &Step, around: &[&Step]) {
        if step.ending().is_none() || !step.when.is_empty() || step.names_hosts {
            return;
        }
        let beside = around.last().map_or(&self.known.runbook().steps[..], |group| group.members());
        if let Some(next) = beside.iter().skip_while(|other| other.path != step.path).nth(1) {
            self.diags
                .warning("never-runs", next.id.span, format!("`{}` never runs", next.id.value))
                .and(step.id.span, "the run ends here")
                .help("add `when` to the `end`");
        }
    }
}

/// The code, the key and the help for an `end` that cannot stand in this group.
fn misplaced(step: &Step, group: &Step) -> Option<(&'static str, &'static str, &'static str)> {
    if group.flow.always.iter().any(|last| last.path == step.path || last.encloses(&step.path)) {
        Some(("not-on-this", "always", "move it after the group: here it would also follow a failure"))
    } else if group.flow.parallel_steps {
        Some(("not-parallel", "parallel_steps", "move it before or after the group: the other steps would go on"))
    } else if group.is_late() {
        Some(("not-on-this", "reach: later", "use `require`: a duty runs after the end of its run"))
    } else {
        None
    }
}
