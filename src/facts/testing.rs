//! Hosts and disks for the tests of facts.

use std::collections::BTreeMap;
use std::sync::atomic::{AtomicUsize, Ordering};

use futures_util::FutureExt as _;
use proptest::prelude::ProptestConfig;

use super::disk::{FileReader, FolderEntry, MAX_RANGE};
use super::{FactHost, ReadFailure};
use refloat_base::BoxFuture;

/// The settings of a property test: few cases, unless `PROPTEST_CASES` names a number.
pub(super) fn few_cases(few: u32) -> ProptestConfig {
    const USUAL: u32 = 256;
    let given = ProptestConfig::default();
    ProptestConfig { cases: if given.cases == USUAL { few } else { given.cases }, failure_persistence: None, ..given }
}

/// The result of a reading from [`Local`] or [`Memory`], which never wait.
pub(super) fn finish<T>(reading: impl Future<Output = T>) -> T {
    reading.now_or_never().expect("nothing waits")
}

/// This machine.
pub(super) struct Local;

impl FactHost for Local {
    fn run<'a>(&'a self, script: &'a str, args: &'a [&'a str]) -> BoxFuture<'a, Result<Vec<u8>, ReadFailure>> {
        let said = refloat_base::process::blocking("sh").args(["-ec", script, "sh"]).args(args).output().unwrap();
        let error = || ReadFailure(String::from_utf8_lossy(&said.stderr).trim().to_owned());
        let result = if said.status.success() { Ok(said.stdout.clone()) } else { Err(error()) };
        Box::pin(async { result })
    }
}

/// Files in memory, by absolute path. Counts what is read.
#[derive(Debug, Default)]
pub(super) struct Memory {
    pub files: BTreeMap<String, Vec<u8>>,
    pub requests: AtomicUsize,
    pub bytes: AtomicUsize,
}

impl Memory {
    /// Unpacks `tests/fixtures/facts/NAME.tar.gz` below `/`.
    pub fn fixture(name: &str) -> Self {
        let path = format!("{}/../../tests/fixtures/facts/{name}.tar.gz", env!("CARGO_MANIFEST_DIR"));
        let mut archive = tar::Archive::new(flate2::read::GzDecoder::new(std::fs::File::open(path).unwrap()));
        let entries = archive.entries().unwrap().map(Result::unwrap);
        let files = entries.filter(|entry| entry.header().entry_type().is_file()).map(|mut entry| {
            let mut bytes = Vec::new();
            std::io::Read::read_to_end(&mut entry, &mut bytes).unwrap();
            (format!("/{}", entry.path().unwrap().to_str().unwrap().trim_start_matches("./")), bytes)
        });
        Self { files: files.collect(), ..Self::default() }
    }
}

impl FileReader for Memory {
    fn list<'a>(&'a self, folder: &'a str) -> BoxFuture<'a, Result<Option<Vec<FolderEntry>>, ReadFailure>> {
        self.requests.fetch_add(1, Ordering::Relaxed);
        let prefix = format!("{}/", folder.trim_end_matches('/'));
        let below = self.files.iter().filter_map(|(path, bytes)| {
            let rest = path.strip_prefix(&prefix)?;
            let name = rest.split('/').next()?;
            let is_folder = name != rest;
            Some((
                name,
                FolderEntry { name: name.into(), is_folder, size: if is_folder { 0 } else { bytes.len() as u64 } },
            ))
        });
        let entries: Vec<FolderEntry> = below.collect::<BTreeMap<_, _>>().into_values().collect();
        let result = match entries.is_empty() {
            _ if self.files.contains_key(folder) => Err(ReadFailure(format!("{folder} is not a folder"))),
            true => Ok(None),
            false => Ok(Some(entries)),
        };
        Box::pin(async { result })
    }

    fn read<'a>(&'a self, file: &'a str, offset: u64, length: usize) -> BoxFuture<'a, Result<Vec<u8>, ReadFailure>> {
        self.requests.fetch_add(1, Ordering::Relaxed);
        let result = self.files.get(file).ok_or_else(|| ReadFailure(format!("{file}: no such file"))).map(|all| {
            let rest = all.get(usize::try_from(offset).unwrap()..).unwrap_or_default();
            rest[..length.min(MAX_RANGE).min(rest.len())].to_vec()
        });
        self.bytes.fetch_add(result.as_ref().map_or(0, Vec::len), Ordering::Relaxed);
        Box::pin(async { result })
    }
}
