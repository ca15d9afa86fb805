//! Digests of runbook and inventory files, to detect that a check is out of date.

use std::path::{Path, PathBuf};

use super::runbook::{complete, parse, read};
use refloat_base::diag::Diagnostics;
use refloat_base::digest::Digest;
use refloat_base::span::Sources;
use refloat_inventory::{Inventory, ReaderEnvironment};
use refloat_text::built_in;

/// Of a larger file, such as the program of an inventory, only the size counts.
const LARGEST: u64 = 4 << 20;

/// The files of a runbook and of all that it uses, and those of its hooks. The parts of a built-in runbook do not change.
pub fn used_files(runbook: &Path) -> Vec<PathBuf> {
    let mut sources = Sources::default();
    let diags = Diagnostics::new();
    let mut files = vec![runbook.to_owned()];
    let source = if built_in::is_below(runbook) { None } else { read(runbook, &mut sources, &diags) };
    if let Some(mut book) = source.and_then(|source| parse(source, &mut sources, &diags)) {
        complete(runbook, &mut book, &mut files, &mut sources, &diags);
    }
    files.extend(super::hooks::files_around(runbook));
    files
}

/// A digest of the names and contents of files. It is the same for a copy in another folder.
pub fn revision(files: &[PathBuf]) -> Digest {
    let one = |file: &PathBuf| {
        let content = match std::fs::metadata(file) {
            Ok(meta) if meta.is_file() && meta.len() <= LARGEST => std::fs::read(file).unwrap_or_default(),
            other => other.map_or(0, |meta| meta.len()).to_be_bytes().to_vec(),
        };
        format!("{} {}", Digest::of(content), file.file_name().unwrap_or_default().display())
    };
    let all: Vec<String> = files.iter().map(one).collect();
    Digest::of_parts(all.iter().map(String::as_str))
}

/// The same for the sources of an inventory, with their vars.
pub fn inventory_revision(sources: &[String], env: &ReaderEnvironment) -> Digest {
    revision(&Inventory::files(sources, env))
}
