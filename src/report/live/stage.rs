//! The stage that a run is in. One line stands for all that goes well in it, unless the stage goes wrong.

use std::collections::BTreeSet;

use crate::fold::LIST;
use refloat_view::host_list;

/// A stage that has begun. `T` is a line of it.
pub(super) struct OpenStage<T> {
    pub title: String,
    changed: BTreeSet<String>,
    /// None: it has gone wrong, and hides nothing any more.
    hidden: Option<Vec<T>>,
    /// Whether a step of it was not skipped.
    has_run: bool,
}

impl<T> OpenStage<T> {
    pub(super) fn new(title: &str) -> Self {
        Self { title: title.to_owned(), changed: BTreeSet::new(), hidden: Some(Vec::new()), has_run: false }
    }

    pub(super) fn step_has_run(&mut self) {
        self.has_run = true;
    }

    pub(super) fn has_changed(&mut self, host: &str) {
        self.changed.insert(host.to_owned());
    }

    /// Takes a line of something that went well, or gives it back to be shown.
    pub(super) fn hide(&mut self, line: T) -> Option<T> {
        let Some(hidden) = &mut self.hidden else { return Some(line) };
        hidden.push(line);
        None
    }

    /// The lines that were held back.
    pub(super) fn unfold(&mut self) -> Vec<T> {
        self.hidden.take().unwrap_or_default()
    }

    /// The words after its title, once it is over; empty if it has changed nothing. None: it needs no line.
    pub(super) fn result(&self) -> Option<String> {
        let hosts = host_list(&self.changed, LIST);
        let changed = if self.changed.is_empty() { String::new() } else { format!("changed {hosts}") };
        (self.has_run && self.hidden.is_some()).then_some(changed)
    }
}
