//! What loading an inventory needs from its caller.

use std::io::Result;
use std::path::{Path, PathBuf};

use crate::text;

/// Gives the text of each source, which may mean running a program.
pub trait Reader {
    /// The text of a source. `earlier` are the sources before it.
    fn read(&self, source: &Path, earlier: &[PathBuf]) -> Result<String>;

    /// The user's home folder.
    fn home(&self) -> Option<PathBuf>;
}

/// Reads files, and runs nothing.
pub struct Files;

impl Reader for Files {
    fn read(&self, source: &Path, _: &[PathBuf]) -> Result<String> {
        text::read(source)
    }

    fn home(&self) -> Option<PathBuf> {
        None
    }
}
