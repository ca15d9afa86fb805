//! Finds the inventory when `-i` is missing: in `refloat.yaml`, else in `ansible.cfg`. The verbs that only read hosts
//! then take `inventory.yaml`.

use std::path::{Path, PathBuf};

use super::{CommonArgs, OutputFormat};
use crate::runtime::OrExit as _;
use crate::ui::print;
use refloat_base::diag::{Diagnostic, Diagnostics};
use refloat_base::exit::Exit;
use refloat_base::span::Sources;
use refloat_controller as controller;
use refloat_inventory::{Inventory, ReaderEnvironment};
use refloat_notify::ProjectConfig;
use refloat_project as project;
use refloat_report::escape;

/// The file that `diagnose` offers to save.
pub const SAVED: &str = "inventory.yaml";

/// The effect of a verb on hosts. One that leads to changes takes no inventory by its name alone.
#[derive(Clone, Copy, PartialEq, Eq)]
pub enum InventoryUse {
    Reads,
    Changes,
}

const HOW: &str = "name one with --inventory <FILE>, or as `inventory` in refloat.yaml or ansible.cfg";

/// The inventory paths in `refloat.yaml`. Ignores errors, which the readers of its other keys report.
pub fn of_settings() -> Vec<PathBuf> {
    named(&mut Sources::default(), &Diagnostics::new())
}

/// The same, or else the saved inventory if there is one.
pub fn of_project() -> Vec<PathBuf> {
    let named = of_settings();
    if named.is_empty() && Path::new(SAVED).is_file() { vec![SAVED.into()] } else { named }
}

fn named(sources: &mut Sources, diags: &Diagnostics) -> Vec<PathBuf> {
    let config =
        project::config().and_then(|file| ProjectConfig::parse(project::read(&file, sources, diags)?, sources, diags));
    let Some(root) = root() else { return Vec::new() };
    let from_root = |source: String| {
        let source = PathBuf::from(source);
        let is_here = |path: &Path| path.symlink_metadata().is_ok();
        // a list of hosts and the name of a built-in source are no paths
        if is_here(&root.join(&source)) || is_here(&source) { root.join(source) } else { source }
    };
    config.into_iter().flat_map(|config| config.inventory.0).map(from_root).collect()
}

/// The project's folder, unless the working folder is below it and has an inventory of its own.
fn root() -> Option<PathBuf> {
    let has_own = || ["ansible.cfg", SAVED].iter().any(|name| Path::new(name).is_file());
    Some(project::root()).filter(|root| root.as_os_str().is_empty() || !has_own())
}

/// A variable of the environment. In a subfolder, `ANSIBLE_CONFIG` defaults to the project's file.
fn var(name: &str) -> Option<String> {
    let of_project = || {
        let file = root().filter(|root| !root.as_os_str().is_empty())?.join("ansible.cfg");
        file.is_file().then(|| file.display().to_string())
    };
    controller::var(name).or_else(|| (name == "ANSIBLE_CONFIG").then(of_project).flatten())
}

/// Prints any errors. An invalid `refloat.yaml` does not fall back to `ansible.cfg`: its key may only be misspelt.
fn find(common: &CommonArgs) -> Result<Vec<PathBuf>, Exit> {
    let mut sources = Sources::default();
    let diags = Diagnostics::new();
    let named = named(&mut sources, &diags);
    if !named.is_empty() {
        return Ok(named);
    }
    let of_ansible = Diagnostics::new();
    let configured =
        Inventory::configured(&ReaderEnvironment { var, ..controller::environment() }, &mut sources, &of_ansible);
    // the findings of `ansible.cfg` come again when its inventory is read
    let is_new = |finding: &Diagnostic| configured.iter().all(|path| !path.exists()) || finding.span.is_none();
    let findings: Vec<_> =
        diags.into_sorted().into_iter().chain(of_ansible.into_sorted().into_iter().filter(is_new)).collect();
    let exit = print::findings_of_a_plan(&sources, &findings, common);
    if exit == Exit::Ok { Ok(configured) } else { Err(exit) }
}

/// For a verb that cannot do without an inventory.
pub fn require(given: &mut Vec<PathBuf>, usage: InventoryUse, common: &CommonArgs) -> Result<(), Exit> {
    fill(given, usage, &format!("no inventory; {HOW}"), common)
}

/// The same for a verb that only reads, and has another way.
pub fn require_or(given: &mut Vec<PathBuf>, other: &str, common: &CommonArgs) -> Result<(), Exit> {
    fill(given, InventoryUse::Reads, &format!("no inventory; {other}\nIf you have an inventory, {HOW}"), common)
}

/// For runbooks. Those that need no host but the controller get no inventory.
pub fn require_for(
    given: &mut Vec<PathBuf>,
    runbooks: &[impl AsRef<Path>],
    usage: InventoryUse,
    common: &CommonArgs,
) -> Result<(), Exit> {
    let needy = || runbooks.iter().map(AsRef::as_ref).find(|file| project::needs_inventory(file));
    let Some(file) = given.is_empty().then(needy).flatten() else { return Ok(()) };
    let name = escape(&project::runbook_name(&project::find(file, ".yaml")));
    fill(given, usage, &format!("no inventory, and {name} needs hosts; {HOW}"), common)
}

fn fill(given: &mut Vec<PathBuf>, usage: InventoryUse, missing: &str, common: &CommonArgs) -> Result<(), Exit> {
    if given.is_empty() {
        *given = find(common)?;
        let saved = root().unwrap_or_default().join(SAVED);
        if given.is_empty() && usage == InventoryUse::Reads && saved.is_file() {
            given.push(saved);
        }
        if !given.is_empty() && common.output != OutputFormat::Json {
            let names: Vec<String> = given.iter().map(|path| escape(&path.to_string_lossy())).collect();
            errln!("Using the inventory {}.", names.join(", "));
        }
    }
    if given.is_empty() { Err(format!("{missing}{}", nearby())).or_exit(Exit::Usage) } else { Ok(()) }
}

/// A hint that names likely inventories, or a nearby folder with `ansible.cfg`.
fn nearby() -> String {
    const SHOWN: usize = 4;
    let entries = |folder: &str| {
        let names = Path::new(".").join(folder).read_dir().into_iter().flatten().flatten();
        names.map(|entry| Path::new(folder).join(entry.file_name())).collect::<Vec<_>>()
    };
    let is_usual = |path: &PathBuf| path.file_stem().is_some_and(|stem| stem == "hosts" || stem == "inventory");
    let mut found: Vec<PathBuf> = entries("").into_iter().filter(is_usual).chain(entries("inventories")).collect();
    found.retain(|path| Inventory::is_source(path));
    found.sort();
    let found: Vec<String> = found.iter().take(SHOWN).map(|path| escape(&path.to_string_lossy())).collect();
    match ["ansible", ".."].iter().find(|folder| Path::new(folder).join("ansible.cfg").is_file()) {
        _ if !found.is_empty() => format!("; try -i {}", found.join(" or -i ")),
        Some(folder) => format!("; try in the folder `{folder}`, which has ansible.cfg"),
        None => String::new(),
    }
}
