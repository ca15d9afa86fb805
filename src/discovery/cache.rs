//! Caches the last good answer of a dynamic inventory.

use std::fs::DirBuilder;
use std::io::Result;
use std::os::unix::fs::{DirBuilderExt as _, MetadataExt as _};
use std::path::{Path, PathBuf};

use refloat_base::clock::{Clock as _, SystemClock, Timestamp};
use refloat_base::digest::Digest;
use refloat_base::words;
use refloat_controller as controller;

/// The size of an answer in bytes. Cloud plugins print several KiB for each host.
pub const MAX_ANSWER: usize = 32 << 20;

pub struct CachedInventory {
    pub text: String,
    pub at: Timestamp,
    pub file: PathBuf,
}

/// The cache file of a source. `scope` is everything else that decides its hosts, so that the hosts of one cluster never stand in
/// for those of another.
pub fn file(source: &Path, scope: &str) -> Option<PathBuf> {
    let key = [source.as_os_str().as_encoded_bytes(), scope.as_bytes()].concat();
    Some(controller::cache()?.join("inventories").join(format!("{}.yaml", Digest::of(&key))))
}

/// Writes the file for this user only: an inventory may hold secrets.
pub fn write(file: &Path, text: &str) -> Result<()> {
    DirBuilder::new().recursive(true).mode(0o700).create(file.parent().unwrap_or(Path::new("/")))?;
    controller::files::replace(file, text.as_bytes(), 0o600)
}

impl CachedInventory {
    pub fn read(file: PathBuf) -> Option<Self> {
        let meta = file.metadata().ok().filter(|meta| meta.is_file() && meta.len() <= MAX_ANSWER as u64)?;
        let text = refloat_text::from_bytes(&std::fs::read(&file).ok()?).ok()?;
        Some(Self { text, at: Timestamp(meta.mtime() * 1_000), file })
    }

    /// Its age, such as `3 h`.
    pub fn age(&self) -> String {
        words::age(SystemClock::default().now().since(self.at).as_secs())
    }
}
