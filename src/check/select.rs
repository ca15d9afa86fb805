//! Chooses the runbooks of a check, and plans them.

use std::cell::LazyCell;
use std::collections::HashSet;
use std::path::PathBuf;

use super::files;
use super::planned::{Attempt, Planned, Scope};
use super::table::Table;
use refloat_base::diag::{Diagnostic, Diagnostics};
use refloat_base::exit::Exit;
use refloat_base::span::Sources;
use refloat_project::{self as project, Inputs};
use refloat_runbook::Runbook;
use refloat_view::Readiness;

/// The runbook files, each with its plan or the exit code of why there is none.
pub type Plans = Vec<(PathBuf, Result<Planned, Exit>)>;

/// The reason for a check. A person means the runbooks that they name; a server names all of its folder.
#[derive(Clone, Copy, PartialEq, Eq)]
pub enum Occasion {
    Typed,
    ServerCheck,
    ServerDiagnosis,
}

impl Occasion {
    /// Whether a check may leave a runbook out if it does not apply.
    pub(super) fn may_leave_out(self, file: &PathBuf, named: &[PathBuf]) -> bool {
        !named.contains(file) || self == Self::ServerDiagnosis || (self == Self::ServerCheck && named.len() > 1)
    }
}

/// The runbooks that apply.
pub struct Selection {
    pub attempts: Vec<(PathBuf, Attempt)>,
    /// A param that none of several runbooks has.
    pub unknown_param: Option<String>,
}

/// Plans the runbooks that apply. Those that do not, and the invalid ones, are added to the table.
pub fn select(
    named: &[PathBuf],
    scope: Scope<'_>,
    occasion: Occasion,
    table: &mut Table,
) -> Result<Selection, Vec<Diagnostic>> {
    let diags = Diagnostics::new();
    let mut files = files::runbooks(named, scope.params, &diags);
    if diags.has_errors() {
        return Err(diags.into_sorted());
    }
    table.take_revisions(&files);
    let shared = files.len() > 1;
    let inventory = LazyCell::new(|| {
        project::inventory(scope.inventory, scope.read, &mut Sources::default(), &diags).filter(|_| !diags.has_errors())
    });
    let areas = named.iter().map(|one| project::runbook_name(&project::find(one, ".yaml")));
    let areas: HashSet<_> = areas.map(|name| name.split('/').next().map(str::to_owned)).collect();
    let is_asked_for = !named.is_empty() && (occasion == Occasion::Typed || areas.len() == 1);
    let mut left_out = Vec::new();
    files.retain(|file| {
        let in_folder = Some(file).filter(|file| occasion.may_leave_out(file, named));
        let why = |file: &PathBuf| project::left_out(file, scope.params, is_asked_for, || inventory.as_ref());
        let Some((book, why)) = in_folder.and_then(why) else {
            return true;
        };
        table.add_unchecked(file, &book.name.value, Readiness::LeftOut, &why);
        left_out.push(book);
        false
    });
    let plan = |file: PathBuf| {
        let attempt = Attempt::new(Inputs { dry: true, shared, ..scope.inputs(&file) }, scope.params);
        if let Err(Some(error)) = &attempt.planned {
            let row = table.add_unchecked(&file, &project::runbook_name(&file), Readiness::Invalid, &error.text);
            row.subject.clone_from(&error.subject);
        }
        (file, attempt)
    };
    let attempts: Vec<_> = files.into_iter().map(plan).collect();
    let unknown_param = unknown_param(scope.params, &attempts, &left_out).filter(|_| shared);
    Ok(Selection { attempts, unknown_param })
}

fn unknown_param(given: &[(String, String)], attempts: &[(PathBuf, Attempt)], left_out: &[Runbook]) -> Option<String> {
    let made: Option<Vec<&Planned>> = attempts.iter().map(|(_, attempt)| attempt.planned.as_ref().ok()).collect();
    let books: Vec<&Runbook> = made?.into_iter().map(|planned| &planned.plan.runbook).chain(left_out).collect();
    let known = |name: &str| books.iter().any(|book| book.params.contains_key(project::param_for(book, name)));
    given.iter().map(|(name, _)| name).find(|name| !known(name)).cloned()
}
