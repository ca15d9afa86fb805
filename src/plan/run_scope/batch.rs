//! Keeps the results of a rolling group apart for each batch, so that no step acts on what another batch has found.

use std::collections::HashSet;
use std::sync::Arc;

use super::RunScope;
use crate::part::Part;
use refloat_runbook::{Step, StepBody};

/// One batch of a rolling group.
#[derive(Debug)]
pub(super) struct Batch {
    /// The indexes of the enclosing items and batches, and its own.
    pub(super) pass: Vec<u32>,
    /// The path of the group, with a `/`. The names in the runbooks that it uses begin so.
    prefix: String,
    /// The qualified IDs of the group's own steps.
    steps: HashSet<String>,
    /// The hosts of the other batches. A text that names one of them reads that host's own results.
    pub(super) others: HashSet<String>,
}

impl RunScope {
    /// Enters a batch of a rolling group.
    pub fn in_batch(&self, group: &Step, pass: &[u32], others: impl IntoIterator<Item = String>) -> Self {
        let members = self.book().own_steps().into_iter().filter(|step| group.encloses(&step.path));
        let outer = self.batches.last().into_iter().flat_map(|batch| &batch.others);
        let batch = Batch {
            pass: pass.to_vec(),
            prefix: format!("{}/", group.path),
            steps: members.map(|step| self.qualified(&step.id.value)).collect(),
            others: outer.cloned().chain(others).collect(),
        };
        let mut inside = self.same();
        inside.batches.push(Arc::new(batch));
        inside
    }

    /// Returns to the scope in which a step was opened in this pass.
    pub fn back_in_pass(&self, step: &Step, pass: &[u32]) -> Self {
        let mut scope = Self { batches: Vec::new(), ..self.same() };
        let mut depth = 0;
        for group in self.plan.runbook.around(step) {
            depth += usize::from(group.flow.has_items());
            if group.flow.rolling.is_some() && matches!(group.body, StepBody::Group(_)) {
                depth += 1;
                if let Some(pass) = pass.get(..depth) {
                    scope = scope.around(&group.path).in_batch(group, pass, []);
                }
            }
        }
        scope.around(&step.path)
    }

    pub fn is_in_batch(&self) -> bool {
        !self.batches.is_empty()
    }

    /// The enclosing batches whose group has the step of this qualified ID, outermost first.
    pub(super) fn batches_with<'a>(&'a self, name: &'a str) -> impl DoubleEndedIterator<Item = &'a Arc<Batch>> {
        self.batches.iter().filter(move |batch| batch.steps.contains(name) || name.starts_with(&batch.prefix))
    }

    /// Keeps the params and targets with which a `use` step has begun here.
    pub(crate) fn keep_part(&self, path: &str, part: Part) {
        let part = Arc::new(part);
        let mut known = self.lock();
        for pass in self.batches_with(path).map(|batch| batch.pass.clone()).chain([Vec::new()]) {
            known.parts.insert((path.to_owned(), pass), Arc::clone(&part));
        }
    }

    /// Those of the current batch, or else the latest.
    pub(crate) fn kept_part(&self, path: &str) -> Option<Arc<Part>> {
        let known = self.lock();
        let mut passes = self.batches_with(path).rev().map(|batch| batch.pass.clone()).chain([Vec::new()]);
        passes.find_map(|pass| known.parts.get(&(path.to_owned(), pass)).cloned())
    }
}
