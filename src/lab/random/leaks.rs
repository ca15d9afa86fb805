//! Searches what refloat has stored and printed for the secrets of the lab.

use std::fs;
use std::path::Path;

use indexmap::IndexMap;
use secrecy::ExposeSecret as _;

use crate::journal::{Journal, JournalError, Location};
use crate::lab::stored::Stored;

use super::program::Halt;
use super::record::Entry;

/// A shorter line of a secret may be an ordinary word.
const SHORTEST: usize = 8;

/// The first place of each secret in the journal and the outputs that are in `folder`.
pub(super) fn leaks(values: &IndexMap<String, Stored>, folder: &Path) -> Result<Vec<Entry>, Halt> {
    let mut places = runs(&folder.join("state"))?;
    for file in fs::read_dir(folder)?.flatten() {
        let name = file.file_name().to_string_lossy().into_owned();
        if name.starts_with(|c: char| c.is_ascii_digit()) {
            places.push((name, fs::read(file.path())?));
        }
    }
    let leak = |(name, value): (&String, &Stored)| {
        let mut lines = Vec::new();
        value
            .value()
            .secrets(&mut |secret| lines.extend(secret.expose_secret().lines().map(|it| it.trim().to_owned())));
        lines.retain(|line| line.len() >= SHORTEST && !line.starts_with("-----"));
        let has_it = |bytes: &[u8]| {
            let text = String::from_utf8_lossy(bytes);
            lines.iter().any(|line| text.contains(line))
        };
        let (place, _) = places.iter().find(|(_, bytes)| has_it(bytes))?;
        Some(Entry::Leaked { secret: name.clone(), place: place.clone() })
    };
    Ok(values.iter().filter_map(leak).collect())
}

/// Each run of a journal, unpacked.
fn runs(state: &Path) -> Result<Vec<(String, Vec<u8>)>, Halt> {
    let all = async {
        let (journal, mut all) = (Journal::write_at(&Location::local(state))?, Vec::new());
        for run in journal.ids(usize::MAX).await? {
            all.push((format!("the journal of run {run}"), journal.export(&run).await?));
        }
        Ok::<_, JournalError>(all)
    };
    Ok(tokio::runtime::Builder::new_current_thread().enable_all().build()?.block_on(all)?)
}
