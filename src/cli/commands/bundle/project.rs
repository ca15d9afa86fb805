//! Selects the user's files for a bundle: the runbooks, tests and drills of `runbooks` and the libraries, and what they load.
//!
//! Other files stay out, because they may hold secrets.

use std::collections::{BTreeMap, BTreeSet};
use std::fs;
use std::os::unix::fs::MetadataExt as _;
use std::path::{Component, Path, PathBuf};

use crate::ui::print;
use refloat_base::diag::Diagnostics;
use refloat_base::exit::Exit;
use refloat_base::privilege::PasswordSource;
use refloat_base::span::Sources;
use refloat_controller as controller;
use refloat_inventory::Inventory;
use refloat_lab::drill::{DrillStage, load_drill};
use refloat_lab::test::load_test;
use refloat_project::{self as project, FileKind};
use refloat_runbook::{Runbook, SecretFrom};
use refloat_text::built_in;

/// The runbooks that can be run from this folder, and their files.
#[derive(Debug, Default)]
pub struct ProjectFiles {
    /// The built-in runbooks too.
    pub runbooks: Vec<Runbook>,
    /// The files to pack, by their paths in the bundle.
    pub files: BTreeMap<PathBuf, PathBuf>,
    /// The folders of the libraries in the bundle.
    pub libraries: Vec<PathBuf>,
    /// Files that are loaded too, but are secret, hidden or outside this folder.
    pub left_out: BTreeSet<PathBuf>,
    /// Whether a runbook includes a changed copy of a built-in part.
    pub has_changed_parts: bool,
}

impl ProjectFiles {
    /// Reads all runbooks, and refuses an invalid one: it is of no use in an incident, and may declare a secret. Files in
    /// `secret` are neither read nor packed.
    pub fn read(secret: &[PathBuf]) -> Result<Self, Exit> {
        let mut secret: BTreeSet<FileId> = secret.iter().filter_map(|file| id(file)).collect();
        let mut books = Vec::new();
        let mut files = tests_and_drills();
        for file in project::catalog().into_iter().map(|one| one.file) {
            if id(&file).is_some_and(|id| secret.contains(&id)) {
                continue;
            }
            let mut sources = Sources::default();
            let diags = Diagnostics::new();
            let loaded = project::runbook(&file, None, &mut sources, &diags);
            // a built-in runbook is valid, unless the user has another version of a part of it
            let loaded = if built_in::is_below(&file) || !diags.has_errors() { loaded } else { None };
            let Some(loaded) = loaded else {
                print::error(format!("{0} is invalid; type: refloat validate {0}", file.display()));
                return Err(Exit::Text);
            };
            files.extend(loaded.files);
            books.push(loaded.runbook);
        }
        secret.extend(books.iter().flat_map(Runbook::books).flat_map(secret_files).filter_map(|file| id(&file)));
        let has_changed_parts = files.iter().any(|file| is_changed_part(file));
        let mut all = Self { runbooks: books, has_changed_parts, ..Self::default() };
        let libraries = libraries();
        for file in files.into_iter().filter(|file| !built_in::is_below(file)) {
            let whole = std::path::absolute(&file).unwrap_or_default();
            let in_library = libraries.iter().find_map(|(from, to)| Some(to.join(whole.strip_prefix(from).ok()?)));
            let packed = in_library.unwrap_or_else(|| file.clone());
            if is_inside(&packed) && id(&file).is_none_or(|id| !secret.contains(&id)) {
                all.files.insert(packed, file);
            } else {
                all.left_out.insert(file);
            }
        }
        let is_packed = |folder: &PathBuf| all.files.keys().any(|file| file.starts_with(folder));
        all.libraries = libraries.into_iter().map(|(_, to)| to).filter(is_packed).collect();
        Ok(all)
    }
}

/// The folder of each library, and its place in the bundle. It keeps its name, which may be that of an area.
fn libraries() -> Vec<(PathBuf, PathBuf)> {
    let place = |(number, folder): (usize, PathBuf)| {
        let name = folder.file_name().filter(|name| is_inside(Path::new(name))).unwrap_or("library".as_ref());
        (std::path::absolute(&folder).unwrap_or_default(), Path::new("libraries").join(number.to_string()).join(name))
    };
    (1..).zip(project::libraries()).map(place).collect()
}

/// Whether a file of the user is a part that is also built in, with another text.
fn is_changed_part(file: &Path) -> bool {
    let original = || built_in::get(&project::find(&Path::new(built_in::ROOT).join(file), ""));
    !built_in::is_below(file)
        && FileKind::of(file) == FileKind::Part
        && original().is_some_and(|original| fs::read(file).is_ok_and(|own| own != original))
}

/// The tests and drills, and the files that they load. Those that cannot be read are of no use elsewhere either.
fn tests_and_drills() -> Vec<PathBuf> {
    let mut sources = Sources::default();
    let diags = Diagnostics::new();
    let mut files = project::files_of(FileKind::Test, &[], &diags);
    files.retain(|file| load_test(file, &mut sources, &diags).is_some());
    for file in project::files_of(FileKind::Drill, &[], &diags) {
        let Some(mut drill) = load_drill(&file, &mut sources, &diags) else { continue };
        for case in drill.drill.cases.clone() {
            drill.check(&case, DrillStage::Files, &mut sources, &diags);
        }
        files.append(&mut drill.files);
    }
    files
}

pub fn password_files(inventory: &Inventory) -> Vec<PathBuf> {
    let home = controller::home().unwrap_or_default();
    let files = inventory.hosts().filter_map(|host| match &host.connect.privilege.password {
        Some(PasswordSource::File(path)) => Some(home.join(path.strip_prefix("~/").unwrap_or(path))),
        _ => None,
    });
    files.collect()
}

fn secret_files(book: &Runbook) -> impl Iterator<Item = PathBuf> {
    let home = controller::home().unwrap_or_default();
    let params = book.params.values().filter_map(|param| param.from.as_ref());
    let vars = book.vars.values().filter_map(|var| var.from.as_ref());
    params.chain(vars).filter_map(move |from| match from {
        SecretFrom::File(path) => Some(home.join(path.strip_prefix("~/").unwrap_or(path))),
        SecretFrom::Env(_) | SecretFrom::Command(_) => None,
    })
}

/// Whether a file is below this folder and not hidden.
fn is_inside(file: &Path) -> bool {
    let is_shown = |part| matches!(part, Component::Normal(name) if !name.as_encoded_bytes().starts_with(b"."));
    file.components().all(is_shown)
}

/// The device and the inode: a link is the file that it leads to.
type FileId = (u64, u64);

fn id(file: &Path) -> Option<FileId> {
    fs::metadata(file).ok().map(|meta| (meta.dev(), meta.ino()))
}
