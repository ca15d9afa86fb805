//! Reads what refloat has stored and printed: which steps ran, and whether it has secrets of the lab.

use std::fs;
use std::path::Path;

use indexmap::IndexMap;
use secrecy::ExposeSecret as _;

use crate::stored::Stored;
use refloat_event::{Event, EventKind, StepOutcome, UnitPhase};
use refloat_journal::{Journal, JournalError, JournalLocation};

use super::program::Halt;
use super::record::Entry;

/// A shorter line of a secret may be an ordinary word.
const SHORTEST: usize = 8;
pub(super) const CHANGING: [&str; 11] =
    ["copy", "directory", "edit", "file", "http", "link", "move", "permissions", "reboot", "run", "service"];

/// A run of the journal.
pub(super) struct Run {
    id: String,
    events: Vec<Event>,
    /// All of it, unpacked.
    bundle: Vec<u8>,
}

/// The changing steps of each runbook that was run, and whether they ran, in the run or in a duty.
pub(super) fn steps(runs: &[Run]) -> IndexMap<String, IndexMap<String, bool>> {
    let mut all: IndexMap<String, IndexMap<String, bool>> = IndexMap::new();
    for Run { events, .. } in runs {
        let Some(EventKind::RunOpened(opened)) = events.first().map(|first| &first.kind) else { continue };
        let steps = all.entry(opened.runbook.clone()).or_default();
        for planned in opened.outline.iter().filter(|planned| CHANGING.contains(&planned.action.as_str())) {
            *steps.entry(planned.step.clone()).or_default() |= events.iter().any(|event| {
                matches!(&event.kind, EventKind::StepClosed {
                    step, phase: UnitPhase::Apply, outcome: StepOutcome::Ok | StepOutcome::Changed, ..
                } if *step == planned.step)
            });
        }
    }
    all
}

/// The first place of each secret in the journal and the outputs that are in `folder`.
pub(super) fn leaks(values: &IndexMap<String, Stored>, runs: Vec<Run>, folder: &Path) -> Result<Vec<Entry>, Halt> {
    let mut places: Vec<_> =
        runs.into_iter().map(|run| (format!("the journal of run {}", run.id), run.bundle)).collect();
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
            .secrets(&mut |secret| lines.extend(secret.expose_secret().lines().map(|line| line.trim().to_owned())));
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

/// Each run of a journal.
pub(super) fn runs(state: &Path) -> Result<Vec<Run>, Halt> {
    let all = async {
        let journal = Journal::write_at(&JournalLocation::local(state))?;
        let mut all = Vec::new();
        for run in journal.ids(usize::MAX).await? {
            all.push(Run {
                id: run.to_string(),
                events: journal.events(&run).await?,
                bundle: journal.export(&run).await?,
            });
        }
        Ok::<_, JournalError>(all)
    };
    Ok(tokio::runtime::Builder::new_current_thread().enable_all().build()?.block_on(all)?)
}
