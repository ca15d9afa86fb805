//! The location of a journal: the state folder, or PostgreSQL.

use std::fmt;
use std::path::{Path, PathBuf};

use super::postgres::{StoreAddress, StorePatience};

/// It is displayed without a password.
#[derive(Clone)]
pub struct JournalLocation {
    pub folder: PathBuf,
    /// The URL of the database that has the journal instead.
    pub store: Option<String>,
    pub patience: StorePatience,
}

impl JournalLocation {
    /// The journal in a state folder.
    pub fn local(folder: &Path) -> Self {
        Self { folder: folder.to_owned(), store: None, patience: StorePatience::Never }
    }
}

impl fmt::Display for JournalLocation {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self.store.as_deref().map(StoreAddress::parse) {
            None => write!(f, "{}", self.folder.display()),
            Some(Ok(address)) => address.fmt(f),
            Some(Err(_)) => f.write_str("the store"),
        }
    }
}
