//! The built-in runbooks and templates. They have paths below [`ROOT`], and are read like files.

use std::collections::BTreeMap;
use std::fs;
use std::path::{Component, Path, PathBuf};
use std::sync::OnceLock;

use include_dir::Dir;

/// The start of the path of a built-in file.
pub const ROOT: &str = "built-in:";

const FOLDERS: [&str; 2] = ["runbooks", "templates"];

type Files = BTreeMap<PathBuf, &'static [u8]>;

static FILES: OnceLock<Files> = OnceLock::new();

/// Takes the folders that the program holds. Only the first call counts.
pub fn install(runbooks: &'static Dir<'static>, templates: &'static Dir<'static>) {
    FILES.get_or_init(|| from_program(vec![(FOLDERS[0], runbooks), (FOLDERS[1], templates)]));
}

fn from_program(mut folders: Vec<(&str, &'static Dir<'static>)>) -> Files {
    let mut files = Files::new();
    while let Some((name, folder)) = folders.pop() {
        folders.extend(folder.dirs().map(|inner| (name, inner)));
        files.extend(folder.files().map(|file| (Path::new(ROOT).join(name).join(file.path()), file.contents())));
    }
    files
}

fn all() -> &'static Files {
    FILES.get_or_init(from_checkout)
}

/// Reads the folders from the disk, for tests that call the library without the program.
fn from_checkout() -> Files {
    let package = PathBuf::from(std::env::var_os("CARGO_MANIFEST_DIR").unwrap_or_default());
    let checkout = package.ancestors().find(|folder| folder.join("Cargo.lock").exists()).unwrap_or(&package);
    let mut files = Files::new();
    let mut paths = FOLDERS.map(PathBuf::from).to_vec();
    while let Some(path) = paths.pop() {
        let on_disk = checkout.join(&path);
        if let Ok(content) = fs::read(&on_disk) {
            files.insert(Path::new(ROOT).join(path), content.leak());
        } else {
            paths.extend(
                fs::read_dir(on_disk).into_iter().flatten().flatten().map(|entry| path.join(entry.file_name())),
            );
        }
    }
    files
}

/// Whether a path is that of a built-in file, there or not.
pub fn is_below(path: &Path) -> bool {
    path.starts_with(ROOT)
}

pub fn get(path: &Path) -> Option<&'static [u8]> {
    if !is_below(path) {
        return None;
    }
    // there are no links, so `..` takes back the name before it
    let mut plain = PathBuf::new();
    for part in path.components() {
        if part == Component::ParentDir {
            plain.pop();
        } else {
            plain.push(part);
        }
    }
    all().get(&plain).copied()
}

/// The paths of all built-in files, in order.
pub fn files() -> Vec<PathBuf> {
    all().keys().cloned().collect()
}

/// The paths of all built-in runbooks, tests and drills, in order.
pub fn texts() -> Vec<PathBuf> {
    let runbooks = Path::new(ROOT).join("runbooks");
    let mut files = files();
    files.retain(|file| file.starts_with(&runbooks) && file.extension().is_some_and(|ending| ending == "yaml"));
    files
}
