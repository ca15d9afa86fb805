//! Parses `--backup` and `--program`, the user's own files for a lab.

use std::fs::File;
use std::io::{Error, Result};
use std::os::unix::fs::PermissionsExt as _;
use std::path::PathBuf;

/// The absolute path of a regular file that can be read.
pub fn backup(path: &str) -> Result<PathBuf> {
    if !std::fs::metadata(path)?.is_file() {
        return Err(Error::other("not a regular file"));
    }
    File::open(path)?;
    std::path::absolute(path)
}

/// The same, of a file that can be executed.
pub fn program(path: &str) -> Result<PathBuf> {
    let file = backup(path)?;
    if file.metadata()?.permissions().mode() & 0o111 == 0 { Err(Error::other("not executable")) } else { Ok(file) }
}
