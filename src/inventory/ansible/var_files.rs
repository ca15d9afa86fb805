//! The folders `group_vars` and `host_vars` beside a source.

use std::collections::HashMap;
use std::io;
use std::path::{Path, PathBuf};
use std::sync::Arc;

use super::data::entries;
use crate::base::diag::Diagnostics;
use crate::base::span::{SourceId, Sources, Span};
use crate::inventory::folder::{unreadable, walk};
use crate::inventory::model::Vars;
use crate::text::{self, yaml11};

const EXTENSIONS: [&str; 3] = ["yml", "yaml", "json"];

/// The files beside one source, by the name of their group or host.
pub struct VarFiles {
    pub groups: HashMap<String, Vec<VarFile>>,
    pub hosts: HashMap<String, Vec<VarFile>>,
}

pub struct VarFile {
    pub source: SourceId,
    pub vars: Arc<Vars>,
    /// Its first line, if the whole file is encrypted.
    pub encrypted: Option<Span>,
}

/// The first line of a file that Ansible Vault has encrypted.
pub fn vault_header(text: &str) -> Option<&str> {
    text.lines().next().filter(|line| line.starts_with("$ANSIBLE_VAULT;"))
}

/// Every file of vars in a folder of sources, whichever hosts and groups there are.
pub fn all_in(folder: &Path) -> Vec<PathBuf> {
    let visible = |path: &Path| !is_hidden(path);
    ["group_vars", "host_vars"].iter().flat_map(|kind| walk(&folder.join(kind), &visible).unwrap_or_default()).collect()
}

/// Reads the files of these groups or hosts.
pub fn read<'a>(
    folder: &Path,
    names: impl Iterator<Item = &'a str>,
    sources: &mut Sources,
    diags: &Diagnostics,
) -> HashMap<String, Vec<VarFile>> {
    let mut all = HashMap::new();
    if !folder.is_dir() {
        return all;
    }
    for name in names.filter(|name| !name.is_empty() && !name.contains('/') && !name.starts_with('.')) {
        let paths = files_of(folder, name).map_err(|error| diags.push(unreadable(folder, &error))).unwrap_or_default();
        all.insert(name.to_owned(), paths.iter().filter_map(|path| file(path, sources, diags)).collect());
    }
    all
}

/// Only the first of `NAME`, `NAME.yml`, `NAME.yaml` and `NAME.json` counts.
fn files_of(folder: &Path, name: &str) -> io::Result<Vec<PathBuf>> {
    let counts = |path: &Path| {
        !is_hidden(path) && path.extension().is_none_or(|end| EXTENSIONS.iter().any(|e| end == *e) && !path.is_dir())
    };
    for file in std::iter::once(name.to_owned()).chain(EXTENSIONS.map(|extension| format!("{name}.{extension}"))) {
        let path = folder.join(file);
        if path.try_exists()? {
            return if path.is_dir() { walk(&path, &counts) } else { Ok(vec![path]) };
        }
    }
    Ok(Vec::new())
}

fn is_hidden(path: &Path) -> bool {
    matches!(path.file_name().unwrap_or_default().as_encoded_bytes(), [b'.', ..] | [.., b'~'])
}

fn file(path: &Path, sources: &mut Sources, diags: &Diagnostics) -> Option<VarFile> {
    let text = text::read(path).map_err(|error| diags.push(unreadable(path, &error))).ok()?;
    let name = path.display().to_string();
    if let Some(header) = vault_header(&text) {
        let source = sources.add(name, header);
        return Some(VarFile { source, vars: Arc::default(), encrypted: Some(Span::new(source, 0..header.len())) });
    }
    let source = sources.add(name, text.as_str());
    let vars = yaml11::read(source, &text, diags)
        .and_then(|tree| Ok(entries(&tree)?.iter().map(|(name, value)| (name.value.clone(), value.clone())).collect()));
    let vars: Vars = vars.map_err(|error| diags.push(error)).unwrap_or_default();
    Some(VarFile { source, vars: Arc::new(vars), encrypted: None })
}
