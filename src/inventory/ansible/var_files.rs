//! The folders `group_vars` and `host_vars` beside a source or a playbook.

use std::collections::HashMap;
use std::io;
use std::path::{Path, PathBuf};
use std::sync::{Arc, OnceLock};

use super::data::entries;
use crate::folder::{unreadable, walk};
use crate::var::Layer;
use crate::vault::VaultError;
use refloat_base::diag::{Diagnostic, Diagnostics};
use refloat_base::span::{SourceId, Sources, Span};
use refloat_text::{self as text, Node, Tree, yaml11};

pub(super) const KINDS: [&str; 2] = ["group_vars", "host_vars"];
const EXTENSIONS: [&str; 3] = ["yml", "yaml", "json"];

/// The files beside one source, by the name of their group or host.
pub struct VarFiles {
    pub groups: HashMap<String, Vec<VarFile>>,
    pub hosts: HashMap<String, Vec<VarFile>>,
}

impl VarFiles {
    pub fn all(&self) -> impl Iterator<Item = &VarFile> {
        self.groups.values().chain(self.hosts.values()).flatten()
    }
}

pub struct VarFile {
    pub source: SourceId,
    pub(super) content: Content,
}

#[derive(Clone)]
pub(super) enum Content {
    Plain(Arc<Layer>),
    Encrypted(Arc<EncryptedFile>),
}

impl Content {
    pub(super) fn plain(&self) -> Option<&Arc<Layer>> {
        if let Self::Plain(layer) = self { Some(layer) } else { None }
    }

    /// The first line of an encrypted file.
    pub(super) fn encrypted(&self) -> Option<Span> {
        if let Self::Encrypted(file) = self { Some(file.header) } else { None }
    }
}

pub(super) struct EncryptedFile {
    /// Its first line. It is the span of all its content, so that no message can quote clear text.
    pub(super) header: Span,
    text: String,
    vars: OnceLock<Arc<Layer>>,
}

impl EncryptedFile {
    /// Its vars. It is decrypted the first time.
    pub(super) fn open(
        &self,
        decrypt: impl FnOnce(&str) -> Result<String, VaultError>,
    ) -> Result<&Arc<Layer>, VaultError> {
        if let Some(vars) = self.vars.get() {
            return Ok(vars);
        }
        let text = text::from_bytes(decrypt(&self.text)?.as_bytes()).map_err(|_| VaultError::NotVars)?;
        let mut tree = yaml11::parse(self.header.source, &text).map_err(|_| VaultError::NotVars)?;
        move_to(self.header, &mut tree);
        let vars = layer(&tree).map_err(|_| VaultError::NotVars)?;
        Ok(self.vars.get_or_init(|| Arc::new(vars)))
    }
}

fn move_to(span: Span, tree: &mut Tree) {
    tree.span = span;
    match &mut tree.value {
        Node::List(items) => items.iter_mut().for_each(|item| move_to(span, item)),
        Node::Map(entries) => {
            for (key, value) in entries {
                key.span = span;
                move_to(span, value);
            }
        }
        _ => {}
    }
}

/// The first line of a file that Ansible Vault has encrypted.
pub fn vault_header(text: &str) -> Option<&str> {
    text.lines().next().filter(|line| line.starts_with("$ANSIBLE_VAULT;"))
}

/// Every file of vars in a folder of sources, whichever hosts and groups there are.
pub fn all_in(folder: &Path) -> Vec<PathBuf> {
    let visible = |path: &Path| !is_hidden(path);
    KINDS.iter().flat_map(|kind| walk(&folder.join(kind), &visible).unwrap_or_default()).collect()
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
        // the names in a file of SOPS are in the clear, so no weaker value stands in for one of them
        let of_sops = EXTENSIONS.map(|extension| folder.join(format!("{name}.sops.{extension}")));
        let paths = paths.iter().chain(of_sops.iter().filter(|path| path.is_file()));
        all.insert(name.to_owned(), paths.filter_map(|path| file(path, sources, diags)).collect());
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
        let file = EncryptedFile { header: Span::new(source, 0..header.len()), text, vars: OnceLock::new() };
        return Some(VarFile { source, content: Content::Encrypted(Arc::new(file)) });
    }
    let source = sources.add(name, text.as_str());
    let vars = yaml11::read(source, &text, diags).and_then(|tree| layer(&tree));
    let mut vars = vars.map_err(|error| diags.push(error)).unwrap_or_default();
    // the metadata of SOPS
    vars.retain(|name, value| name != "sops" || value.get("mac").is_none());
    Some(VarFile { source, content: Content::Plain(Arc::new(vars)) })
}

fn layer(tree: &Tree) -> Result<Layer, Diagnostic> {
    Ok(entries(tree)?.iter().map(|(name, value)| (name.value.clone(), Arc::new(value.clone()))).collect())
}
