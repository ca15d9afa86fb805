//! The interface through which loading an inventory reads sources and the environment.

use std::io::Result;
use std::path::{Path, PathBuf};

use super::vault::{VaultDecryptor, VaultError};
use refloat_text as text;

/// Gives the text of each source, which may mean running a program.
pub trait InventoryReader {
    /// The text of a source. `earlier` are the sources before it.
    fn read(&self, source: &Path, earlier: &[PathBuf]) -> Result<String>;

    fn environment(&self) -> ReaderEnvironment {
        ReaderEnvironment { home: None, var: |_| None }
    }

    /// It is called only later, for a value that is needed.
    fn decrypt(&self) -> VaultDecryptor {
        |_, _, _| Err(VaultError::NoPassword)
    }
}

/// The environment, which decides which files count besides the sources.
#[derive(Clone, Debug)]
pub struct ReaderEnvironment {
    /// The user's home folder.
    pub home: Option<PathBuf>,
    /// Reads a variable that is set and not empty.
    pub var: fn(&str) -> Option<String>,
}

/// Reads files, and runs nothing.
pub struct PlainFileReader;

impl InventoryReader for PlainFileReader {
    fn read(&self, source: &Path, _: &[PathBuf]) -> Result<String> {
        text::read(source)
    }
}
