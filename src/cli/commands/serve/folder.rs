//! Finds the inventories and runbooks of `refloat serve` from its working folder, command line and settings.

use std::path::{Path, PathBuf};
use std::sync::Arc;

use serde_json::json;
use tokio::sync::watch;

use crate::args::default_inventory;
use refloat_base::diag::Diagnostics;
use refloat_base::digest::Digest;
use refloat_base::span::Sources;
use refloat_controller as controller;
use refloat_discovery as discovery;
use refloat_inventory::Inventory;
use refloat_journal::{Journal, JournalError};
use refloat_project as project;
use refloat_serve::folder::{InventorySources, ServedFolder};
use refloat_serve::release::ReleaseLink;
use refloat_serve::settings::ServeSettings;
use refloat_text as text;

/// The inventory names to try when no setting names an inventory.
const USUAL_INVENTORIES: [&str; 8] =
    ["inventory.yaml", "inventory.yml", "inventory.ini", "inventory", "hosts.yaml", "hosts.yml", "hosts.ini", "hosts"];

/// Why a server has no hosts.
#[derive(Debug, thiserror::Error)]
pub enum NoInventory {
    #[error("no inventory here; name one with -i, or under `inventories` in serve.yaml")]
    Unnamed,
    #[error("no inventory {0}")]
    Missing(PathBuf),
}

pub fn link() -> ReleaseLink {
    let entered = controller::var("PWD").map(PathBuf::from);
    std::env::current_dir().map(|real| ReleaseLink::to(&real, entered)).unwrap_or_default()
}

/// The file or folder that has one of the usual names of an inventory.
pub fn usual_inventory() -> Option<PathBuf> {
    USUAL_INVENTORIES.into_iter().map(PathBuf::from).find(|path| path.exists())
}

/// The sources of each inventory as they are written: from `-i`, else from the settings, else by a usual name.
pub(super) fn written(given: &[PathBuf], settings: &ServeSettings) -> Result<Vec<(String, Vec<PathBuf>)>, NoInventory> {
    let single = |sources: Vec<PathBuf>| vec![("default".to_owned(), sources)];
    Ok(match &settings.inventories {
        _ if !given.is_empty() => single(given.to_vec()),
        Some(all) if !all.is_empty() => {
            all.iter().map(|(name, sources)| (name.clone(), sources.0.iter().map(PathBuf::from).collect())).collect()
        }
        _ => {
            let of_ansible =
                Inventory::configured(&controller::environment(), &mut Sources::default(), &Diagnostics::new());
            let all = [default_inventory::of_settings(), Vec::from_iter(usual_inventory()), of_ansible];
            single(all.into_iter().find(|sources| !sources.is_empty()).ok_or(NoInventory::Unnamed)?)
        }
    })
}

/// The sources of each inventory, in the form that runs record.
pub fn inventories(
    given: &[PathBuf],
    settings: &ServeSettings,
    link: &ReleaseLink,
) -> Result<InventorySources, NoInventory> {
    let located = |sources: &[PathBuf]| sources.iter().map(|one| locate(one, link)).collect::<Vec<_>>();
    Ok(written(given, settings)?.into_iter().map(|(name, sources)| (name, located(&sources))).collect())
}

/// Updates the offered inventories and runbooks whenever the settings change.
pub async fn follow(folder: Arc<ServedFolder>, given: Vec<PathBuf>, mut settings: watch::Receiver<Arc<ServeSettings>>) {
    while settings.changed().await.is_ok() {
        let now = Arc::clone(&settings.borrow_and_update());
        match inventories(&given, &now, &folder.link) {
            Ok(all) => folder.offer(all, now.runbook_choice()),
            Err(error) => tracing::warn!("the server keeps its inventories and runbooks: {error}"),
        }
    }
}

/// A server does not start without its inventories. If one goes missing later, its checks say so.
pub fn require_inventories(given: &[PathBuf], settings: &ServeSettings) -> Result<(), NoInventory> {
    let is_missing = |source: &PathBuf| {
        let found = discovery::locate(source);
        !(found.exists() || text::is_file(&found) || discovery::is_inline(&found))
    };
    let missing = written(given, settings)?.into_iter().flat_map(|(_, sources)| sources).find(is_missing);
    missing.map_or(Ok(()), |source| Err(NoInventory::Missing(source)))
}

fn locate(source: &Path, link: &ReleaseLink) -> String {
    let named = if discovery::is_inline(source) { source.to_owned() } else { link.name(&project::find(source, "")) };
    discovery::locate(&named).to_string_lossy().into_owned()
}

/// The project's ID. It separates servers that share a journal but have other folders or files. All releases behind a link
/// share the ID of the first release.
pub async fn project(
    config: Option<&Path>,
    inventory: &[PathBuf],
    link: &ReleaseLink,
    journal: &Journal,
) -> Result<String, JournalError> {
    const KIND: &str = "linked project";
    let digest = |link: &ReleaseLink| {
        let own = [Path::new("."), config.unwrap_or(Path::new("serve.yaml"))];
        let paths = own.into_iter().chain(inventory.iter().map(PathBuf::as_path));
        let paths: Vec<String> = paths.map(|path| locate(path, link)).collect();
        Digest::of_parts(paths.iter().map(String::as_str)).short()
    };
    let real = digest(&ReleaseLink::default());
    let linked = digest(link);
    if real == linked {
        return Ok(real);
    }
    journal.swap(KIND, &linked, None, Some(&json!(real))).await?;
    Ok(journal.get(KIND, &linked).await?.and_then(|first| serde_json::from_value(first).ok()).unwrap_or(real))
}
