//! The runbooks and templates that are built into the program. They have paths below [`ROOT`], and are read as files are.

use std::path::{Path, PathBuf};

use include_dir::{Dir, include_dir};

/// What the path of a built-in file begins with.
pub const ROOT: &str = "built-in:";

static FOLDERS: [(&str, Dir<'_>); 2] = [
    ("runbooks", include_dir!("$CARGO_MANIFEST_DIR/runbooks")),
    ("templates", include_dir!("$CARGO_MANIFEST_DIR/templates")),
];

/// Whether a path is that of a built-in file, there or not.
pub fn is_below(path: &Path) -> bool {
    path.starts_with(ROOT)
}

pub fn get(path: &Path) -> Option<&'static [u8]> {
    let path = path.strip_prefix(ROOT).ok()?;
    let (_, folder) = FOLDERS.iter().find(|(name, _)| path.starts_with(name))?;
    folder.get_file(path.strip_prefix(path.iter().next()?).ok()?).map(include_dir::File::contents)
}

/// The paths of all built-in files, in order.
pub fn files() -> Vec<PathBuf> {
    let mut folders: Vec<(&str, &Dir<'_>)> = FOLDERS.iter().map(|(name, folder)| (*name, folder)).collect();
    let mut found = Vec::new();
    while let Some((name, folder)) = folders.pop() {
        folders.extend(folder.dirs().map(|inner| (name, inner)));
        found.extend(folder.files().map(|file| Path::new(ROOT).join(name).join(file.path())));
    }
    found.sort();
    found
}

/// The paths of all built-in runbooks, tests and drills, in order.
pub fn texts() -> Vec<PathBuf> {
    let runbooks = Path::new(ROOT).join("runbooks");
    let mut files = files();
    files.retain(|file| file.starts_with(&runbooks) && file.extension().is_some_and(|ending| ending == "yaml"));
    files
}
