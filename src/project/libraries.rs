//! Reads `libraries` of `refloat.yaml`: folders of shared runbooks, parts, templates and kits.
//!
//! A library is a project with a folder `runbooks`, such a folder itself, or the folder of one area. Its names are those of the
//! project, so neither hides the other: a name that has two files is an error.

use std::ffi::OsStr;
use std::path::{Path, PathBuf};

use indexmap::IndexMap;

use super::files::{CONFIG, FileKind, walk};
use super::root::{config, is_config, runbooks_folder};
use refloat_base::diag::{Diagnostic, Diagnostics};
use refloat_base::span::Sources;
use refloat_text::{self as text, Node, OneOrMany};

const KEY: &str = "libraries";

/// The folders of the project's libraries, each once.
pub fn libraries() -> Vec<PathBuf> {
    read(config()).unwrap_or_default()
}

/// The libraries in which a file finds names. It may be run by its path, from outside of its project.
pub(super) fn libraries_for(file: &Path) -> Vec<PathBuf> {
    let ours = libraries();
    let above = || file.ancestors().skip(1).map(|folder| folder.join(CONFIG)).find(|file| is_config(file));
    if ours.is_empty() { read(above()).unwrap_or_default() } else { ours }
}

/// None if the key cannot be read. Other mistakes are left to their readers.
fn read(settings: Option<PathBuf>) -> Option<Vec<PathBuf>> {
    let Some(file) = settings else { return Some(Vec::new()) };
    let content = text::read(&file).unwrap_or_default();
    if !content.lines().any(|line| line.contains(KEY) && !line.trim_start().starts_with('#')) {
        return Some(Vec::new());
    }
    let diags = Diagnostics::new();
    let tree = text::parse(Sources::default().add(KEY, content.as_str()), &content, &diags)?;
    let Some(written) = tree.get(KEY).filter(|written| written.value != Node::Null) else { return Some(Vec::new()) };
    let names: OneOrMany<String> = text::decode(written, &diags)?;
    let mut folders: Vec<PathBuf> = Vec::new();
    for name in names.0 {
        let folder: PathBuf = file.parent()?.join(name).components().collect();
        if !folders.iter().any(|known| real(known) == real(&folder)) {
            folders.push(folder);
        }
    }
    Some(folders)
}

fn real(path: &Path) -> PathBuf {
    path.canonicalize().unwrap_or_else(|_| path.to_owned())
}

/// The runbooks, parts, tests, drills and kits of a library, if their names are `wanted`.
fn files_in(library: &Path, wanted: &dyn Fn(&Path) -> bool) -> Vec<PathBuf> {
    let runbooks = library.join("runbooks");
    let mut files = Vec::new();
    walk(if runbooks.is_dir() { &runbooks } else { library }, &mut files);
    // a repository also has the YAML of its CI and its editors
    let is_hidden = |file: &Path| {
        file.strip_prefix(library).is_ok_and(|below| below.iter().any(|name| name.as_encoded_bytes().starts_with(b".")))
    };
    let is_shared = |file: &Path| match FileKind::of(file) {
        FileKind::Runbook => runbooks.is_dir() || declared(file, "runbook").is_some(),
        FileKind::Part | FileKind::Test | FileKind::Drill | FileKind::Kit => true,
        FileKind::Inventory | FileKind::Config | FileKind::Server => false,
    };
    files.retain(|file| wanted(file) && !is_hidden(file) && is_shared(file));
    files
}

/// The files of the folder `runbooks` and those of the libraries, if their names are `wanted`. A library may lie in that folder.
pub(super) fn own_and_shared(wanted: &dyn Fn(&Path) -> bool) -> (Vec<PathBuf>, Vec<PathBuf>) {
    let libraries = libraries();
    let mut own = Vec::new();
    walk(&runbooks_folder(), &mut own);
    let folders: Vec<PathBuf> = libraries.iter().map(|library| real(library)).collect();
    own.retain(|file| wanted(file) && !folders.iter().any(|folder| real(file).starts_with(folder)));
    (own, libraries.iter().flat_map(|library| files_in(library, wanted)).collect())
}

/// Whether the project has a runbook that is not a library's.
pub fn has_own_runbooks() -> bool {
    own_and_shared(&|_| true).0.iter().any(|file| FileKind::of(file) == FileKind::Runbook)
}

/// The first of the `candidates` that each library has.
pub(super) fn in_libraries(libraries: Vec<PathBuf>, candidates: impl Fn(&Path) -> Vec<PathBuf>) -> Vec<PathBuf> {
    let first = |library: PathBuf| {
        // the name of an area's folder is a part of the names in it
        let as_area = library.parent().into_iter().flat_map(&candidates).filter(|file| file.starts_with(&library));
        candidates(&library).into_iter().chain(as_area).find(|file| text::is_file(file))
    };
    libraries.into_iter().filter_map(first).collect()
}

/// The libraries that cannot be used, each with what to do.
pub fn missing_libraries() -> Vec<Diagnostic> {
    let Some(libraries) = read(config()) else {
        let unknown = Diagnostic::placeless("unreadable", "cannot tell which libraries refloat.yaml names");
        return vec![unknown.help("`refloat validate` shows the mistake")];
    };
    let missing = |library: PathBuf| {
        let shown = library.display();
        let check_out = format!("if it is a git submodule, run `git submodule update --init {shown}`; else correct");
        let (fault, help) = match std::fs::read_dir(&library) {
            Err(_) if !library.exists() => ("is missing".to_owned(), check_out),
            Err(_) if !library.is_dir() => ("is no folder".to_owned(), "name its folder as one of the".to_owned()),
            Err(error) => (format!("cannot be read: {error}"), "change its permissions, or correct".to_owned()),
            Ok(_) if library.join("templates").is_dir() || !files_in(&library, &|_| true).is_empty() => return None,
            Ok(_) => ("has no runbook and no part".to_owned(), check_out),
        };
        let message = format!("the library {shown} {fault}");
        Some(Diagnostic::placeless("no-runbook", message).help(format!("{help} `{KEY}` in refloat.yaml")))
    };
    libraries.into_iter().filter_map(missing).collect()
}

/// Reports each missing library, and each name that a library shares with the project or with another library.
pub fn check_libraries(diags: &Diagnostics) {
    for missing in missing_libraries() {
        diags.push(missing);
    }
    for (what, [one, other]) in &homonyms(&|_| true) {
        diags.push(clash(what, one, other));
    }
}

/// The clashes that concern one of these files.
pub(super) fn clashes_of(files: &[PathBuf]) -> Vec<Diagnostic> {
    if libraries().is_empty() {
        return Vec::new();
    }
    let names: Vec<Option<&OsStr>> = files.iter().map(|file| file.file_name()).collect();
    let used: Vec<PathBuf> = files.iter().map(|file| real(file)).collect();
    let mut all = homonyms(&|file| names.contains(&file.file_name()));
    all.retain(|(_, both)| both.iter().any(|file| used.contains(&real(file))));
    all.iter().map(|(what, [one, other])| clash(what, one, other)).collect()
}

/// The pairs of files with one name, of which at least one is in a library.
fn homonyms(wanted: &dyn Fn(&Path) -> bool) -> Vec<(String, [PathBuf; 2])> {
    let (own, shared) = own_and_shared(wanted);
    if shared.is_empty() {
        return Vec::new();
    }
    let mut known: IndexMap<String, PathBuf> = own.into_iter().filter_map(|file| Some((name(&file)?, file))).collect();
    let mut pairs = Vec::new();
    for (name, file) in shared.into_iter().filter_map(|file| Some((name(&file)?, file))) {
        let first = known.entry(name.clone()).or_insert_with(|| file.clone());
        if real(first) != real(&file) {
            pairs.push((name, [first.clone(), file]));
        }
    }
    pairs
}

/// `what` is such as "runbook `web/drain`".
pub(super) fn clash(what: &str, one: &Path, other: &Path) -> Diagnostic {
    let message = format!("the {what} has two files: {} and {}", one.display(), other.display());
    Diagnostic::placeless("name", message).help("rename or remove one; no file can replace that of a library")
}

/// The kind and the name of a file that others can name.
fn name(file: &Path) -> Option<String> {
    let (kind, name) = match FileKind::of(file) {
        FileKind::Runbook => ("runbook", declared(file, "runbook")?),
        FileKind::Part => ("part", declared(file, "part")?),
        FileKind::Kit => ("kit", file.parent()?.file_name()?.to_str()?.to_owned()),
        _ => return None,
    };
    Some(format!("{kind} `{name}`"))
}

/// The name below a key, in a file that need not be valid YAML.
pub(super) fn declared(file: &Path, key: &str) -> Option<String> {
    let content = text::read(file).ok()?;
    let name = content.lines().find_map(|line| line.strip_prefix(key)?.strip_prefix(':')?.split_whitespace().next())?;
    Some(name.trim_matches(['"', '\'']).to_owned())
}
