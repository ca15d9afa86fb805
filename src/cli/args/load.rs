//! Loads inventories, including dynamic ones, and reports which runbook file is used. [`refloat_project`] loads the rest.

use std::io;
use std::path::{Path, PathBuf};

use super::{CommonArgs, OutputFormat};
use crate::ui::{print, vault};
use refloat_base::diag::Diagnostics;
use refloat_base::exit::Exit;
use refloat_base::span::Sources;
use refloat_controller as controller;
use refloat_discovery::{self as discovery, RefreshPolicy};
use refloat_inventory::{Inventory, InventoryReader, ReaderEnvironment, VaultDecryptor};
use refloat_project as project;
use refloat_report::escape;
use refloat_text::{self as text, built_in};

pub use refloat_project::runbook;

/// Reads inventories for a person, who sees notices and can type the password of a vault.
pub struct InteractiveReader(pub RefreshPolicy);

impl InventoryReader for InteractiveReader {
    fn read(&self, path: &Path, earlier: &[PathBuf]) -> io::Result<String> {
        discovery::read(path, earlier, self.0, |line| errln!("{line}"))
    }

    fn environment(&self) -> ReaderEnvironment {
        controller::environment()
    }

    fn decrypt(&self) -> VaultDecryptor {
        vault::decrypt
    }
}

/// Reads the inventory; several files are merged.
pub fn inventory<P: AsRef<Path>>(
    paths: &[P],
    refresh: RefreshPolicy,
    sources: &mut Sources,
    diags: &Diagnostics,
) -> Option<Inventory> {
    project::inventory(paths, &InteractiveReader(refresh), sources, diags)
}

/// Loads an inventory as it is now, with its texts, and prints the findings.
pub fn fresh(paths: &[PathBuf], common: &CommonArgs) -> Result<(Inventory, Sources), Exit> {
    let mut sources = Sources::default();
    let diags = Diagnostics::new();
    let inventory = inventory(paths, RefreshPolicy::Now, &mut sources, &diags);
    let exit = print::findings_of_a_plan(&sources, &diags.into_sorted(), common);
    if exit != Exit::Ok {
        return Err(Exit::Text);
    }
    Ok((inventory.ok_or(Exit::Text)?, sources))
}

/// Prints which file a runbook is read from, if a user might expect another one.
pub fn tell_which(path: &Path, name: &str, common: &CommonArgs) {
    if common.output == OutputFormat::Json {
        return;
    }
    if built_in::is_below(path) {
        if !common.in_sitting {
            errln!("Using the built-in runbook {name}.");
        }
    } else if text::read(&project::built_in_runbook(name)).is_ok_and(|text| text::read(path).ok() != Some(text)) {
        errln!("Using {}, not the built-in runbook {name}.", escape(&path.display().to_string()));
    }
}
