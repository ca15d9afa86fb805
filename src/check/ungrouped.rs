//! Finds the servers for the runbooks whose group an inventory lacks, as a diagnosis does.

use std::path::PathBuf;
use std::sync::Arc;

use super::diagnosis::Diagnoser;
use super::files;
use super::members::{SearchResult, SearchStart};
use super::planned::PlanningScope;
use refloat_base::diag::Diagnostics;
use refloat_base::health::area;
use refloat_base::span::Sources;
use refloat_exec::CancelSignal;
use refloat_inventory::Inventory;
use refloat_project::{self as project, CatalogEntry, Survey};
use refloat_runbook::Runbook;
use refloat_transport::Transport;

/// The hosts that stand in for groups, as values of params.
#[derive(Default)]
pub struct StandInServers(Vec<(String, String)>);

impl StandInServers {
    pub(super) fn is_empty(&self) -> bool {
        self.0.is_empty()
    }

    /// The params that give a runbook the hosts of its groups.
    pub(super) fn params(&self, book: &Runbook) -> Vec<(String, String)> {
        let param = |(group, hosts): &(String, String)| {
            let needed = book.applies_to.iter().find(|needed| needed.group == *group)?;
            Some((needed.param(&book.params)?.to_owned(), hosts.clone()))
        };
        self.0.iter().filter_map(param).collect()
    }

    fn has(&self, survey: &Survey) -> bool {
        survey.servers().is_some_and(|(group, _)| self.0.iter().any(|(own, _)| own == group))
    }
}

/// The runbooks that wait for a search.
#[derive(Default)]
pub struct UngroupedRunbooks {
    /// Each under the name by which it was selected.
    runbooks: Vec<(PathBuf, Runbook)>,
    /// The surveys that can find their servers.
    surveys: Vec<Survey>,
    /// Those that none of the runbooks needs. In a project with runbooks of its own, they bring the built-in ones back.
    beside_own: Vec<Survey>,
}

impl UngroupedRunbooks {
    /// Takes those runbooks out of `files` whose servers can be found. Like a diagnosis, a check searches only if the user has
    /// named the system, or if the inventory has the group of none.
    pub(super) fn take(
        files: &mut Vec<PathBuf>,
        inventory: &Inventory,
        is_asked_for: bool,
        is_beside_own: bool,
    ) -> Self {
        let lacks = |group: &str| inventory.group(group).is_none();
        let waiting = files
            .iter()
            .filter_map(|file| Some((file.clone(), CatalogEntry::read(project::find(file, ".yaml")).book?)));
        let mut runbooks: Vec<_> = waiting.filter(|(_, book)| groups(book).any(lacks)).collect();
        if runbooks.is_empty() && !is_beside_own {
            return Self::default();
        }
        let (mut all, grouped): (Vec<_>, Vec<_>) = project::searching_surveys()
            .into_iter()
            .partition(|survey| survey.servers().is_some_and(|(group, _)| lacks(group)));
        if !is_asked_for && !grouped.is_empty() {
            all.clear();
        }
        let finds = |survey: &Survey, book: &Runbook| {
            groups(book).any(|group| survey.servers().is_some_and(|servers| servers.0 == group))
        };
        runbooks.retain(|(_, book)| all.iter().any(|survey| finds(survey, book)));
        files.retain(|file| runbooks.iter().all(|(own, _)| own != file));
        let (surveys, others): (Vec<_>, Vec<_>) =
            all.into_iter().partition(|survey| runbooks.iter().any(|(_, book)| finds(survey, book)));
        Self { runbooks, surveys, beside_own: if is_beside_own { others } else { Vec::new() } }
    }

    pub fn len(&self) -> usize {
        self.runbooks.len()
    }

    pub fn is_empty(&self) -> bool {
        self.runbooks.is_empty()
    }

    pub(super) fn books(&self) -> impl Iterator<Item = &Runbook> {
        self.runbooks.iter().map(|(_, book)| book)
    }

    /// Searches the hosts. `earlier` names the runbooks that were checked on this inventory before. Also returns warnings.
    pub async fn search(
        &mut self,
        scope: PlanningScope<'_>,
        earlier: &[String],
        transport: Arc<dyn Transport>,
        cancel: &CancelSignal,
    ) -> (StandInServers, Vec<String>) {
        let mut sources = Sources::default();
        let is_needed = !self.surveys.is_empty() || !self.beside_own.is_empty();
        let inventory =
            is_needed.then(|| project::inventory(scope.inventory, scope.read, &mut sources, &Diagnostics::new()));
        let Some(inventory) = inventory.flatten() else { return Default::default() };
        // a search becomes root on every host, which a team that has only runbooks of its own does not expect
        let is_expected = |survey: &Survey| {
            let system = area(&survey.name);
            let is_hooked = || {
                files::built_in_of(system, scope.params)
                    .iter()
                    .any(|file| project::has_hooks(&project::find(file, ".yaml")))
            };
            earlier.iter().any(|name| area(name) == system) || project::mentions(&inventory, system) || is_hooked()
        };
        self.beside_own.retain(is_expected);
        let own = self.surveys.len();
        self.surveys.append(&mut self.beside_own);
        let found = Diagnoser { inventory, sources, scope }
            .search(&self.surveys, transport, true, SearchStart::Inventory, cancel)
            .await;
        let (SearchResult { systems, mut silent, .. }, mut warnings) = match found {
            Ok(mut found) => {
                let failures = std::mem::take(&mut found.failures);
                (found, failures.into_iter().map(|why| format!("cannot look for all servers: {why}")).collect())
            }
            Err(error) => (SearchResult::default(), vec![error.words("check")]),
        };
        silent.retain(|host| !systems.iter().any(|system| system.hosts.contains(host)));
        if !silent.is_empty() {
            warnings.push(format!("cannot look for servers on {}: no answer", Vec::from_iter(silent).join(", ")));
        }
        let mut servers = StandInServers::default();
        for system in systems {
            let survey = &self.surveys[system.survey];
            if !system.missing.is_empty() {
                let name = area(&survey.name);
                let missing = system.missing.join(", ");
                warnings.push(format!(
                    "the inventory lacks these servers of {name}: {missing}; add them, also if they are down"
                ));
            }
            servers.0.extend(survey.servers().map(|(group, _)| (group.to_owned(), system.hosts.join(","))));
        }
        self.beside_own = self.surveys.split_off(own);
        (servers, warnings)
    }

    /// The runbooks that have waited, and the built-in ones of the other systems that were found.
    pub(super) fn into_files(self, found: &StandInServers, params: &[(String, String)]) -> Vec<PathBuf> {
        let built_in = self.beside_own.iter().filter(|survey| found.has(survey));
        let built_in = built_in.flat_map(|survey| files::built_in_of(area(&survey.name), params));
        self.runbooks.iter().map(|(file, _)| file.clone()).chain(built_in).collect()
    }
}

/// The groups of `applies_to` for which a param can name other hosts.
fn groups(book: &Runbook) -> impl Iterator<Item = &str> {
    book.applies_to.iter().filter(|needed| needed.param(&book.params).is_some()).map(|needed| needed.group.as_str())
}
