//! Links used runbooks into the tree of their caller, so that later passes see one tree of steps. Step paths continue through
//! the `use` step: `restore/see`.

use std::sync::Arc;

use refloat_base::diag::Diagnostics;
use refloat_base::span::{SourceId, Sources};
use refloat_inventory::Selector;
use refloat_text::Sp;

use super::include::FindPart;
use super::model::{Runbook, Step, StepBody};
use super::{HOSTS, parse};

/// Gives the text of a runbook by its name, and says what is wrong when there is none.
pub type FindRunbook<'a> = dyn FnMut(&Sp<String>, &mut Sources, &Diagnostics) -> Option<SourceId> + 'a;

/// Puts the runbooks that this one uses into it, and those that they use.
pub fn link(
    book: &mut Runbook,
    find: &mut FindRunbook<'_>,
    parts: &mut FindPart<'_>,
    sources: &mut Sources,
    diags: &Diagnostics,
) {
    link_steps(&book.name.value, &mut book.steps, find, parts, sources, diags);
}

/// The same for some steps of the runbook with this name.
pub(super) fn link_steps(
    name: &str,
    steps: &mut [Step],
    find: &mut FindRunbook<'_>,
    parts: &mut FindPart<'_>,
    sources: &mut Sources,
    diags: &Diagnostics,
) {
    Linker { find, parts, sources, diags }.steps(steps, &mut vec![name.to_owned()]);
}

/// A runbook used twice is read twice, since its steps have two paths. `Diagnostics` drops the duplicates.
struct Linker<'a, 'f, 'p> {
    find: &'a mut FindRunbook<'f>,
    parts: &'a mut FindPart<'p>,
    sources: &'a mut Sources,
    diags: &'a Diagnostics,
}

impl Linker<'_, '_, '_> {
    fn steps(&mut self, steps: &mut [Step], chain: &mut Vec<String>) {
        put_in(steps, self.diags, &mut |name, path| self.book(name, path, chain));
    }

    fn book(&mut self, name: &Sp<String>, path: &str, chain: &mut Vec<String>) -> Option<Runbook> {
        if name.span.is_nowhere() {
            return None;
        }
        if chain.contains(&name.value) {
            let whole: Vec<&str> = chain.iter().chain([&name.value]).map(String::as_str).collect();
            let message = format!("a runbook cannot use itself: {}", whole.join(" → "));
            self.diags.error("use-circle", name.span, message).help("move the shared steps to a third runbook");
            return None;
        }
        let source = (self.find)(name, self.sources, self.diags)?;
        let mut book = parse::parse_with_parts(source, path, self.parts, self.sources, self.diags)?;
        if book.name.value != name.value && !book.name.span.is_nowhere() {
            let message = format!("expected the runbook `{}`, found `{}`", name.value, book.name.value);
            self.diags.error("name", name.span, message).and(book.name.span, "its name");
        }
        chain.push(name.value.clone());
        self.steps(&mut book.steps, chain);
        chain.pop();
        Some(book)
    }
}

/// Gives each `use` among these steps its runbook, which `book_of` has by its name and the path of the step.
pub(super) fn put_in(
    steps: &mut [Step],
    diags: &Diagnostics,
    book_of: &mut dyn FnMut(&Sp<String>, &str) -> Option<Runbook>,
) {
    for step in steps {
        put_in(&mut step.flow.always, diags, book_of);
        match &mut step.body {
            StepBody::Group(members) => put_in(members, diags, book_of),
            StepBody::Use(uses) => {
                uses.book = book_of(&uses.runbook, &step.path).map(Arc::new);
                let Some(book) = &uses.book else { continue };
                if !step.names_hosts {
                    let inherits = book.takes_hosts() && !uses.params.contains_key(HOSTS);
                    uses.hosts = step.hosts.as_ref().and_then(|hosts| inherits.then(|| hosts.span()));
                }
                for (name, argument) in &mut uses.params {
                    if book.params.get(name).is_some_and(|param| param.limits.kind.is_target()) {
                        argument.hosts = Some(Selector::decode_anyway(&argument.tree, diags));
                    }
                }
            }
            _ => {}
        }
    }
}
