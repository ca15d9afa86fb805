//! Makes and validates the runbooks of a drill, each once: its variants share most of them.

use std::collections::HashSet;
use std::path::PathBuf;
use std::sync::Arc;

use super::file::{Drill, DrillCase};
use super::prepare::{Books, DrillPart, Linked, own_hosts_only};
use refloat_base::diag::Diagnostics;
use refloat_base::span::{SourceId, Sources};
use refloat_inventory::Inventory;
use refloat_project as project;
use refloat_runbook as runbook;
use refloat_text::{Sp, Tree};

/// The runbooks that were made so far. Their findings are reported when they are made.
pub(super) struct Shelf {
    source: SourceId,
    runbook_path: PathBuf,
    drill_path: PathBuf,
    recover: Option<Arc<Linked>>,
    /// The runbooks of `setup` and `verify`, with their steps.
    others: Vec<(DrillPart, Vec<Tree>, Arc<Linked>)>,
    /// The runbooks that were validated, with the source of the inventory.
    validated: Vec<(Arc<Linked>, SourceId)>,
}

impl Shelf {
    pub(super) fn new(source: SourceId, runbook_path: PathBuf, drill_path: PathBuf) -> Self {
        Self { source, runbook_path, drill_path, recover: None, others: Vec::new(), validated: Vec::new() }
    }

    /// The runbooks of a case. Adds the files that it reads to `files`.
    pub(super) fn books(
        &mut self,
        drill: &Drill,
        case: &DrillCase,
        files: &mut Vec<PathBuf>,
        sources: &mut Sources,
        diags: &Diagnostics,
    ) -> Option<Books> {
        if self.recover.is_none() {
            let mut book = project::parse(self.source, sources, diags)?;
            if book.name.value != drill.runbook.value {
                let message = format!("the name of this runbook is `{}`", book.name.value);
                diags.error("name", drill.runbook.span, message).and(book.name.span, "named here");
            }
            // the lab of a built-in drill lacks what the project's hooks need
            let is_built_in = refloat_text::built_in::is_below(&self.drill_path);
            let complete = if is_built_in { project::complete } else { project::complete_with_hooks };
            let templates = complete(&self.runbook_path, &mut book, files, sources, diags);
            self.recover = Some(Arc::new((book, templates)));
        }
        let recover = self.recover.clone()?;
        let mut other = |part: DrillPart, steps: &[Tree]| {
            if let Some((.., made)) = self.others.iter().find(|(its, written, _)| *its == part && written == steps) {
                return Arc::clone(made);
            }
            let name = Sp::new(format!("{}/{}", drill.name.value, part.word()), drill.name.span);
            let mut book = recover.0.with_steps(name, steps, diags);
            own_hosts_only(part, &book, diags);
            let templates = project::complete(&self.drill_path, &mut book, files, sources, diags);
            let made = Arc::new((book, templates));
            self.others.push((part, steps.to_vec(), Arc::clone(&made)));
            made
        };
        let setup = other(DrillPart::Setup, &case.setup);
        let verify = other(DrillPart::Verify, &case.verify);
        Some(Books { setup, recover, verify })
    }

    /// Validates the runbooks for an inventory, unless that was done.
    pub(super) fn validate(
        &mut self,
        books: &Books,
        (source, inventory): (SourceId, &Inventory),
        sources: &Sources,
        diags: &Diagnostics,
    ) {
        for linked in [&books.setup, &books.recover, &books.verify] {
            // the books may have been read for other diagnostics, which alone know what their authors have allowed
            let spans = linked.0.all_steps().into_iter().map(|step| step.span).chain([linked.0.name.span]);
            let files: HashSet<SourceId> = spans.filter(|span| !span.is_nowhere()).map(|span| span.source).collect();
            for file in files {
                refloat_text::allowances(file, &sources.get(file).text, diags);
            }
            if !self.validated.iter().any(|(done, of)| Arc::ptr_eq(done, linked) && *of == source) {
                runbook::validate(&linked.0, sources, &linked.1, Some(inventory), diags);
                self.validated.push((Arc::clone(linked), source));
            }
        }
    }
}
