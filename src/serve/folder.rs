//! The runbooks and inventories that a server offers. Requests name them, and never a file.

use std::collections::{BTreeSet, HashMap, HashSet};
use std::path::Path;
use std::sync::Arc;

use indexmap::IndexMap;
use serde_json::json;
use tokio::sync::watch;

use super::entries::Shelf;
pub use super::entries::{RunbookEntry, entries};
use super::offer::{InventorySystems, RunbookChoice};
use super::problem::HttpProblem;
use super::release::ReleaseLink;
use refloat_base::health::area;
use refloat_base::sync::Mutex;
use refloat_journal::{Journal, JournalError};

/// The document kind of the names of inventories, by their sources. The project follows.
pub(super) const INVENTORY_NAME: &str = "inventory name ";

/// The sources of each inventory, as runs record them.
pub type InventorySources = IndexMap<String, Vec<String>>;

pub struct ServedFolder {
    pub link: ReleaseLink,
    inventories: Mutex<Arc<InventorySources>>,
    choice: Mutex<RunbookChoice>,
    /// By the name of each inventory that was tried.
    systems: watch::Sender<HashMap<String, InventorySystems>>,
    /// The name that each list of sources has had: in this release and earlier ones, with and without the link.
    names: Mutex<HashMap<Vec<String>, String>>,
    /// The names of the runbooks that the project has or had, and whether the journal knows each.
    offered: Mutex<HashMap<String, bool>>,
    /// The working folder changes only while this is locked.
    shelf: Arc<tokio::sync::Mutex<Shelf>>,
}

impl ServedFolder {
    pub fn new(link: ReleaseLink, inventories: InventorySources, choice: RunbookChoice) -> Self {
        Self {
            link,
            inventories: Mutex::new(Arc::new(inventories)),
            choice: Mutex::new(choice),
            systems: watch::Sender::default(),
            names: Mutex::default(),
            offered: Mutex::default(),
            shelf: Arc::default(),
        }
    }

    /// Offers other inventories and runbooks from now on.
    pub fn offer(&self, inventories: InventorySources, choice: RunbookChoice) {
        *self.inventories.lock() = Arc::new(inventories);
        *self.choice.lock() = choice;
    }

    /// Notes the systems of an inventory. Only a complete list takes one away.
    pub fn note_systems(&self, inventory: &str, found: InventorySystems) {
        self.systems.send_modify(|all| match all.get_mut(inventory) {
            Some(known) if !found.is_complete => known.add(found),
            _ => drop(all.insert(inventory.to_owned(), found)),
        });
    }

    /// The systems of each inventory that was tried.
    pub fn systems(&self) -> Vec<(String, InventorySystems)> {
        let inventories = self.inventories();
        let all = self.systems.borrow();
        inventories.keys().filter_map(|name| Some((name.clone(), all.get(name)?.clone()))).collect()
    }

    /// Waits until each inventory was tried, if that decides which runbooks are offered.
    pub async fn await_systems(&self) {
        let choice = self.choice.lock().clone();
        if blocking(move || choice.is_beside_own()).await.unwrap_or_default() {
            let is_tried = |all: &HashMap<_, _>| self.inventories().keys().all(|name| all.contains_key(name));
            let _ = self.systems.subscribe().wait_for(is_tried).await;
        }
    }

    /// Whether a runbook is for an inventory. One that is beside the project's own needs its system there.
    pub fn is_for(&self, entry: &RunbookEntry, inventory: &str) -> bool {
        let has_system = |systems: &InventorySystems| systems.present.contains(area(&entry.name));
        !entry.is_beside_own || self.systems.borrow().get(inventory).is_some_and(has_system)
    }

    /// Follows the release link, if it has moved.
    pub async fn enter(&self) {
        let _shelf = self.shelf.lock().await;
        self.link.enter();
    }

    /// The runbooks as their files are now, by name.
    pub async fn runbooks(&self) -> Result<Arc<[RunbookEntry]>, HttpProblem> {
        let mut shelf = Arc::clone(&self.shelf).lock_owned().await;
        let link = self.link.clone();
        let choice = self.choice.lock().clone();
        let systems: BTreeSet<String> = self.systems().iter().flat_map(|(_, systems)| systems.possible()).collect();
        let read = blocking(move || {
            link.enter();
            shelf
                .read(&choice, &systems)
                .into_iter()
                .map(|entry| RunbookEntry { file: link.name(&entry.file), ..entry })
                .collect()
        });
        let all: Arc<[RunbookEntry]> = read.await?;
        let mut offered = self.offered.lock();
        for entry in all.iter() {
            offered.entry(entry.name.clone()).or_default();
        }
        Ok(all)
    }

    /// Whether the project has a runbook with such a name, or had one before its files changed.
    pub async fn has_offered(&self, is_meant: impl Fn(&str) -> bool) -> Result<bool, HttpProblem> {
        self.runbooks().await?;
        Ok(self.offered.lock().keys().any(|name| is_meant(name)))
    }

    /// The areas in which the project has or had a runbook.
    pub fn offered_areas(&self) -> HashSet<String> {
        self.offered.lock().keys().map(|name| area(name).to_owned()).collect()
    }

    /// The one runbook of a name.
    pub async fn runbook(&self, name: &str) -> Result<RunbookEntry, HttpProblem> {
        named(&self.runbooks().await?, name).cloned()
    }

    pub fn inventories(&self) -> Arc<InventorySources> {
        Arc::clone(&self.inventories.lock())
    }

    /// The name and the sources of an inventory. The name may be left out if there is only one.
    pub fn inventory(&self, name: Option<&str>) -> Result<(String, Vec<String>), HttpProblem> {
        let all = self.inventories();
        let found = match name {
            Some(name) => all.get_key_value(name),
            None if all.len() == 1 => all.first(),
            None => None,
        };
        found.map(|(name, sources)| (name.clone(), sources.clone())).ok_or_else(|| {
            let names: Vec<&str> = all.keys().map(String::as_str).collect();
            HttpProblem::not_found(format!("name one of this server's inventories: {}", names.join(", ")))
        })
    }

    /// The name of the inventory that has these sources, or had them.
    pub fn inventory_name(&self, sources: &[String]) -> Option<String> {
        let all = self.inventories();
        let present = all.iter().find(|(_, own)| *own == sources).map(|(name, _)| name.clone());
        present.or_else(|| self.names.lock().get(sources).filter(|name| all.contains_key(*name)).cloned())
    }

    /// All lists of sources that stand for an inventory in the journal, the present one first.
    pub fn recorded_as(&self, name: &str) -> Vec<Vec<String>> {
        let mut all = Vec::from_iter(self.inventories().get(name).cloned());
        let known: Vec<Vec<String>> = self.names.lock().keys().filter(|one| !all.contains(one)).cloned().collect();
        all.extend(known.into_iter().filter(|sources| self.inventory_name(sources).as_deref() == Some(name)));
        all
    }

    /// Stores the names of the present inventories and runbooks, and learns the earlier ones.
    pub async fn remember(&self, journal: &Journal, project: &str) -> Result<(), JournalError> {
        self.remember_inventories(journal, project).await?;
        self.remember_runbooks(journal, project).await
    }

    async fn remember_runbooks(&self, journal: &Journal, project: &str) -> Result<(), JournalError> {
        let offered = self.offered.lock().clone();
        if !offered.is_empty() && offered.values().all(|is_stored| *is_stored) {
            return Ok(());
        }
        let kind = format!("runbook name {project}");
        let mut stored: HashMap<String, _> = journal.documents(&kind).await?.into_iter().collect();
        for name in offered.into_keys() {
            if stored.insert(name.clone(), json!(true)).is_none() {
                journal.put(&kind, &name, &json!(true)).await?;
            }
        }
        self.offered.lock().extend(stored.into_keys().map(|name| (name, true)));
        Ok(())
    }

    async fn remember_inventories(&self, journal: &Journal, project: &str) -> Result<(), JournalError> {
        let resolve = |source: &String| self.link.resolve(Path::new(source)).display().to_string();
        let mut present: HashMap<Vec<String>, String> = HashMap::new();
        for (name, sources) in self.inventories().iter().rev() {
            present.extend([sources.clone(), sources.iter().map(resolve).collect()].map(|one| (one, name.clone())));
        }
        present.retain(|sources, name| self.names.lock().get(sources) != Some(&*name));
        if present.is_empty() {
            return Ok(());
        }
        let kind = format!("{INVENTORY_NAME}{project}");
        for (sources, name) in &present {
            journal.put(&kind, &json!(sources).to_string(), &json!(name)).await?;
        }
        let stored = journal.documents(&kind).await?.into_iter();
        let stored = stored.filter_map(|(key, name)| Some((serde_json::from_str(&key).ok()?, name.as_str()?.into())));
        *self.names.lock() = stored.chain(present).collect();
        Ok(())
    }
}

/// The one runbook of a name among these.
pub fn named<'a>(all: &'a [RunbookEntry], name: &str) -> Result<&'a RunbookEntry, HttpProblem> {
    match all.iter().filter(|entry| entry.name == name).collect::<Vec<_>>()[..] {
        [] => Err(HttpProblem::not_found(format!("this server has no runbook `{name}`"))),
        [entry] => Ok(entry),
        [one, other, ..] => {
            let one = one.file.display();
            let other = other.file.display();
            Err(HttpProblem::conflict(format!("{one} and {other} are both named `{name}`; rename one")))
        }
    }
}

/// Reads files or computes, without holding up other requests.
pub async fn blocking<T: Send + 'static>(work: impl FnOnce() -> T + Send + 'static) -> Result<T, HttpProblem> {
    tokio::task::spawn_blocking(work)
        .await
        .map_err(|panic| HttpProblem::unavailable(format!("bug in refloat: {panic}")))
}
