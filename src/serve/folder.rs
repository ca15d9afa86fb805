//! The runbooks and inventories that a server offers. Requests name them, and never a file.

use std::path::PathBuf;
use std::sync::Arc;
use std::time::Duration;

use indexmap::IndexMap;
use tokio::sync::Mutex;
use tokio::time::Instant;

use super::problem::Problem;
use crate::base::diag::Diagnostics;
use crate::project::{self, FileKind, Listed};

/// How long the list of runbooks is used before the files are read again.
const FRESH: Duration = Duration::from_secs(2);

pub struct Folder {
    /// The sources of each inventory, as runs record them.
    pub inventories: IndexMap<String, Vec<String>>,
    /// Files, folders and names; none for the default.
    named: Vec<PathBuf>,
    read: Mutex<Option<(Instant, Arc<[Entry]>)>>,
}

/// A runbook, valid or not.
#[derive(Clone, Debug)]
pub struct Entry {
    pub name: String,
    pub file: PathBuf,
    pub title: Option<String>,
    pub owner: Option<String>,
}

impl Entry {
    /// The drill beside it, if there is one.
    #[must_use]
    pub fn drill_file(&self) -> Option<PathBuf> {
        Some(self.file.with_extension("drill.yaml")).filter(|file| crate::text::is_file(file))
    }
}

impl Folder {
    #[must_use]
    pub fn new(inventories: IndexMap<String, Vec<String>>, named: Vec<PathBuf>) -> Self {
        Self { inventories, named, read: Mutex::default() }
    }

    pub async fn runbooks(&self) -> Result<Arc<[Entry]>, Problem> {
        let mut read = self.read.lock().await;
        if let Some((_, all)) = read.as_ref().filter(|(at, _)| at.elapsed() < FRESH) {
            return Ok(Arc::clone(all));
        }
        let named = self.named.clone();
        let all: Arc<[Entry]> = blocking(move || entries(&named)).await?.into();
        *read = Some((Instant::now(), Arc::clone(&all)));
        Ok(all)
    }

    /// The one runbook of a name.
    pub async fn runbook(&self, name: &str) -> Result<Entry, Problem> {
        let all = self.runbooks().await?;
        match all.iter().filter(|entry| entry.name == name).collect::<Vec<_>>()[..] {
            [] => Err(Problem::not_found(format!("this server has no runbook `{name}`"))),
            [entry] => Ok(entry.clone()),
            [one, other, ..] => {
                let (one, other) = (one.file.display(), other.file.display());
                Err(Problem::conflict(format!("{one} and {other} are both named `{name}`; rename one")))
            }
        }
    }

    /// The name and the sources of an inventory. The name may be left out if there is only one.
    pub fn inventory(&self, name: Option<&str>) -> Result<(&str, &[String]), Problem> {
        let found = match name {
            Some(name) => self.inventories.get_key_value(name),
            None => self.inventories.first().filter(|_| self.inventories.len() == 1),
        };
        found.map(|(name, sources)| (name.as_str(), sources.as_slice())).ok_or_else(|| {
            let names: Vec<&str> = self.inventories.keys().map(String::as_str).collect();
            Problem::not_found(format!("name one of this server's inventories: {}", names.join(", ")))
        })
    }

    /// The name of the inventory with these sources.
    #[must_use]
    pub fn inventory_name(&self, sources: &[String]) -> Option<&str> {
        self.inventories.iter().find(|(_, own)| *own == sources).map(|(name, _)| name.as_str())
    }
}

/// The named runbooks. By default those of the folder `runbooks`, or the built-in ones if it has none.
#[must_use]
pub fn entries(named: &[PathBuf]) -> Vec<Entry> {
    let files = project::files_of(FileKind::Runbook, named, &Diagnostics::new());
    let mut listed: Vec<Listed> = files.iter().map(|file| Listed::read(project::find(file, ".yaml"))).collect();
    if listed.is_empty() && named.is_empty() {
        listed.extend(project::built_in());
    }
    let entry = |Listed { file, book }| match book {
        Some(book) => Entry { name: book.name.value, file, title: book.title, owner: book.owner },
        None => Entry { name: project::runbook_name(&file), file, title: None, owner: None },
    };
    let mut all: Vec<Entry> = listed.into_iter().map(entry).collect();
    all.sort_by(|one, other| (&one.name, &one.file).cmp(&(&other.name, &other.file)));
    all.dedup_by(|one, other| one.file == other.file);
    all
}

/// Reads files or computes, without holding up other requests.
pub async fn blocking<T: Send + 'static>(work: impl FnOnce() -> T + Send + 'static) -> Result<T, Problem> {
    tokio::task::spawn_blocking(work).await.map_err(|panic| Problem::unavailable(format!("bug in refloat: {panic}")))
}
