//! Chooses the runbooks of a check, and plans them.

use std::cell::OnceCell;
use std::collections::HashSet;
use std::path::{Path, PathBuf};

use super::files;
use super::planned::{PlanAttempt, PlannedRunbook, PlanningScope, origin};
use super::table::CheckTable;
use super::ungrouped::{StandInServers, UngroupedRunbooks};
use refloat_base::diag::{Diagnostic, Diagnostics};
use refloat_base::exit::Exit;
use refloat_base::span::Sources;
use refloat_inventory::Inventory;
use refloat_project::{self as project, CatalogEntry, PlanInputs};
use refloat_runbook::Runbook;
use refloat_view::Readiness;

/// The runbook files, each with its plan or the exit code of why there is none.
pub type RunbookPlans = Vec<(PathBuf, Result<PlannedRunbook, Exit>)>;

/// The reason for a check. A person means the runbooks that they name; a server names all of its folder.
#[derive(Clone, Copy, PartialEq, Eq)]
pub enum CheckOccasion {
    Typed,
    ServerCheck,
    ServerDiagnosis,
}

impl CheckOccasion {
    /// Whether a check may leave a runbook out if it does not apply.
    pub(super) fn may_leave_out(self, file: &PathBuf, named: &[PathBuf]) -> bool {
        !named.contains(file) || self == Self::ServerDiagnosis || (self == Self::ServerCheck && named.len() > 1)
    }
}

/// The runbooks that apply.
pub struct RunbookSelection {
    pub attempts: Vec<(PathBuf, PlanAttempt)>,
    /// Those that wait until their servers are found.
    pub ungrouped: UngroupedRunbooks,
    /// A param that none of several runbooks has.
    pub unknown_param: Option<String>,
}

/// The command line of a check.
pub struct RunbookSelector<'a> {
    named: &'a [PathBuf],
    scope: PlanningScope<'a>,
    occasion: CheckOccasion,
    /// Whether the params are for several runbooks.
    is_shared: bool,
    /// `None` if it is invalid, which the plans report.
    inventory: OnceCell<Option<Inventory>>,
}

impl<'a> RunbookSelector<'a> {
    pub fn new(named: &'a [PathBuf], scope: PlanningScope<'a>, occasion: CheckOccasion) -> Self {
        Self { named, scope, occasion, is_shared: true, inventory: OnceCell::new() }
    }

    fn inventory(&self) -> Option<&Inventory> {
        let read = || {
            let PlanningScope { inventory, read, .. } = self.scope;
            let diags = Diagnostics::new();
            let found = project::inventory(inventory, read, &mut Sources::default(), &diags);
            if diags.has_errors() { None } else { found }
        };
        self.inventory.get_or_init(read).as_ref()
    }

    /// Whether the inventory is valid, or there is none.
    pub fn knows_hosts(&self) -> bool {
        self.scope.inventory.is_empty() || self.inventory().is_some()
    }

    /// Whether the user has named the area or folder of the runbooks.
    fn is_asked_for(&self) -> bool {
        let names = self.named.iter().map(|one| project::runbook_name(&project::find(one, ".yaml")));
        let areas: HashSet<_> = names.map(|name| name.split('/').next().map(str::to_owned)).collect();
        !self.named.is_empty() && (self.occasion == CheckOccasion::Typed || areas.len() == 1)
    }

    /// Plans the runbooks that apply. Those that do not, and the invalid ones, are added to the table.
    pub fn select(&mut self, table: &mut CheckTable) -> Result<RunbookSelection, Vec<Diagnostic>> {
        let diags = Diagnostics::new();
        let mut files = files::runbooks(self.named, self.scope.params, &diags);
        if diags.has_errors() {
            return Err(diags.into_sorted());
        }
        self.is_shared = files.len() > 1;
        // a limit and `servers` say which hosts are meant
        let names_hosts = self.scope.limit.is_some() || self.scope.params.iter().any(|(name, _)| name == "servers");
        let inventory = if self.occasion == CheckOccasion::Typed && !names_hosts { self.inventory() } else { None };
        let mut ungrouped = UngroupedRunbooks::default();
        if let Some(inventory) = inventory {
            let is_beside_own = self.named.is_empty() && files::has_own();
            if is_beside_own {
                files.extend(files::of_systems(inventory, self.scope.params));
            }
            ungrouped = UngroupedRunbooks::take(&mut files, inventory, self.is_asked_for(), is_beside_own);
            self.is_shared |= files.len() + ungrouped.len() > 1;
        }
        let (attempts, left_out) = self.plan(files, &StandInServers::default(), table);
        let unknown_param = if self.is_shared {
            unknown_param(self.scope.params, &attempts, left_out.iter().chain(ungrouped.books()))
        } else {
            None
        };
        Ok(RunbookSelection { attempts, ungrouped, unknown_param })
    }

    /// Plans the runbooks that have waited for the search.
    pub fn select_found(
        &mut self,
        ungrouped: UngroupedRunbooks,
        found: &StandInServers,
        table: &mut CheckTable,
    ) -> Vec<(PathBuf, PlanAttempt)> {
        let files = ungrouped.into_files(found, self.scope.params);
        self.is_shared |= files.len() > 1;
        self.plan(files, found, table).0
    }

    /// Also returns the runbooks that do not apply.
    fn plan(
        &self,
        files: Vec<PathBuf>,
        found: &StandInServers,
        table: &mut CheckTable,
    ) -> (Vec<(PathBuf, PlanAttempt)>, Vec<Runbook>) {
        table.take_revisions(&files);
        let mut attempts = Vec::new();
        let mut left_out = Vec::new();
        let is_asked_for = self.is_asked_for();
        for file in files {
            let book = (!found.is_empty()).then(|| CatalogEntry::read(project::find(&file, ".yaml")).book).flatten();
            let own = book.map(|book| found.params(&book)).unwrap_or_default();
            let params = [self.scope.params, &own[..]].concat();
            let why_not = || project::left_out(&file, &params, is_asked_for || !own.is_empty(), || self.inventory());
            if let Some((book, why)) = self.occasion.may_leave_out(&file, self.named).then(why_not).flatten() {
                table.add_unchecked(&file, &book.name.value, Readiness::LeftOut, &why);
                left_out.push(book);
            } else {
                let attempt = self.attempt(&file, &params, table);
                attempts.push((file, attempt));
            }
        }
        (attempts, left_out)
    }

    fn attempt(&self, file: &Path, params: &[(String, String)], table: &mut CheckTable) -> PlanAttempt {
        let typed = PlanInputs { dry: true, shared: self.is_shared, ..self.scope.inputs(file) };
        let mut attempt = PlanAttempt::in_all_roles(PlanInputs { params, ..typed }, self.scope.params);
        match &mut attempt.planned {
            // the origin keeps no found params, so that this check is compared with the earlier ones
            Ok(planned) => planned.origin = origin(typed, &planned.plan),
            Err(Some(error)) => {
                let row = table.add_unchecked(file, &project::runbook_name(file), Readiness::Invalid, &error.text);
                row.subject.clone_from(&error.subject);
            }
            Err(None) => {}
        }
        attempt
    }
}

fn unknown_param<'a>(
    given: &[(String, String)],
    attempts: &'a [(PathBuf, PlanAttempt)],
    others: impl Iterator<Item = &'a Runbook>,
) -> Option<String> {
    let made: Option<Vec<&PlannedRunbook>> =
        attempts.iter().map(|(_, attempt)| attempt.planned.as_ref().ok()).collect();
    let books: Vec<&Runbook> = made?.into_iter().map(|planned| &planned.plan.runbook).chain(others).collect();
    let known = |name: &str| books.iter().any(|book| book.params.contains_key(project::param_for(book, name)));
    given.iter().map(|(name, _)| name).find(|name| !known(name)).cloned()
}
