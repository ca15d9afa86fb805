//! Repairs a damaged journal: sets the file aside, and copies its readable rows into a new one.

use std::path::{Path, PathBuf};

use rusqlite::Connection;

use super::error::{HistoryDamage, JournalError};
use super::files::PLAN;
use super::folder::{Folder, open_private};
use super::history::RunHistory;
use super::pack::StoredPack;
use super::queries::{log_of, read};
use super::salvage::Salvage;
use super::sqlite::{self, SqliteStore};
use super::store::{ChainHead, EventRow, RowBatch, unpack};
use super::{Journal, document_table, integrity, pack_table, transcript};
use refloat_base::digest::Digest;
use refloat_base::ids::RunId;

/// The result of a repair.
#[derive(Debug)]
pub struct RepairResult {
    /// The new path of the damaged file.
    pub kept: PathBuf,
    /// Each run, newest first.
    pub runs: Vec<(RunId, SavedPart)>,
}

/// The part of a run that was saved.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum SavedPart {
    /// Every event, to the end of the run.
    Whole,
    /// This many events and no end: the run was cut off, or its end is lost. It can be resumed, since hosts record started units.
    Open { events: u64 },
    /// The events up to the first damage: it can be read, not resumed.
    Partly { events: u64, damage: HistoryDamage },
    /// No event, only its output.
    Lost,
}

impl Journal {
    /// Repairs the journal of a state folder; `None`: nothing is damaged. Refused while a run is executed there. Blocking.
    pub fn repair(state: &Path) -> Result<Option<RepairResult>, JournalError> {
        if !state.exists() {
            return Err(JournalError::NoJournal { path: state.to_owned() });
        }
        let folder = Folder::make(state)?;
        if let Some((owner, run)) = folder.runs().into_iter().find_map(|run| Some((folder.owner(&run)?, run))) {
            return Err(JournalError::Alive { run, owner });
        }
        let database = folder.database();
        let sound = || {
            Folder::look(state)?;
            SqliteStore::read(&database)?;
            read(&database, |connection| Ok(integrity::whole(connection, &database))).flatten()
        };
        match sound() {
            Ok(()) => return Ok(None),
            Err(JournalError::Corrupt { .. } | JournalError::Lost { .. }) => {}
            Err(error) => return Err(error),
        }
        // an absent one is an empty one
        open_private(&database)?;
        let new = state.join("journal.new");
        let made = make(&new, &folder, &Salvage::of(&database).map_err(failed("reading", &database))?);
        let put = made.and_then(|runs| Ok(RepairResult { kept: swap(state, &database, &new)?, runs }));
        if put.is_err() {
            let _ = std::fs::remove_file(&new);
        }
        put.map(Some)
    }
}

fn failed<'a>(doing: &'static str, path: &'a Path) -> impl FnOnce(std::io::Error) -> JournalError + 'a {
    move |source| JournalError::file(doing, path, source)
}

/// Writes the salvaged rows into a new file.
fn make(new: &Path, folder: &Folder, salvage: &Salvage) -> Result<Vec<(RunId, SavedPart)>, JournalError> {
    let _ = std::fs::remove_file(new);
    open_private(new)?;
    let mut connection = sqlite::connect_checked(new)?;
    // packs replace their events, which a later repair must not find
    connection.execute_batch("PRAGMA secure_delete = ON").map_err(|error| JournalError::sqlite(new, error))?;
    let documents = read(&folder.database(), document_table::readable).unwrap_or_default();
    let copy = |all: &Connection| {
        documents.iter().try_for_each(|[kind, key, json]| document_table::set(all, kind, key, Some(json)))
    };
    sqlite::change(&mut connection, true, copy).map_err(|error| JournalError::sqlite(new, error))?;
    let mut runs: Vec<RunId> = salvage.runs().cloned().chain(folder.runs()).collect();
    runs.sort_by(|one, other| other.cmp(one));
    runs.dedup();
    let mut save = |run: RunId| {
        let packed = salvage.pack(&run).map(|(pack, base)| (StoredPack { base, bytes: pack.bytes.clone() }, pack));
        let packed = packed.filter(|(packed, _)| packed.open().is_some());
        let loose = salvage.rows(&run, 1);
        let files = folder.run(&run);
        let rows = if let Some((packed, _)) = &packed { unpack(&run, packed, loose) } else { loose };
        let (mut rows, mut saved) = left(&run, rows, &files, packed.is_some());
        if saved == SavedPart::Whole && packed.is_none() && files.exists() && !files.join(PLAN).exists() {
            saved = SavedPart::Partly {
                events: rows.len() as u64,
                damage: HistoryDamage::Blob { seq: 1, file: PLAN.to_owned() },
            };
        }
        if saved != SavedPart::Lost {
            // one row of a pack is enough to have the run indexed
            rows.retain(|row| packed.as_ref().is_none_or(|(_, pack)| row.head.seq >= pack.events));
            keep(&mut connection, new, &run, rows)?;
            if let Some((packed, pack)) = packed {
                let save = |all: &Connection| pack_table::save(all, &pack, Some(&packed.base));
                sqlite::change(&mut connection, true, save).map_err(|error| JournalError::sqlite(new, error))?;
            }
        }
        Ok((run, saved))
    };
    let saved = runs.into_iter().map(&mut save).collect::<Result<Vec<_>, JournalError>>()?;
    // all of it in one file, and no log beside it
    connection.pragma_update(None, "journal_mode", "DELETE").map_err(|error| JournalError::sqlite(new, error))?;
    Ok(saved)
}

/// The rows to keep of a run, and how complete they are. A gap stays a gap, so that the run cannot be resumed past it.
fn left(run: &RunId, mut rows: Vec<EventRow>, folder: &Path, is_packed: bool) -> (Vec<EventRow>, SavedPart) {
    let end = rows.last().map_or(0, |row| row.head.seq);
    // a packed run had an end, and continuing it makes its transcript loose again
    let had_end = is_packed && !folder.join(transcript::NAME).exists();
    let lost_end = had_end && RunHistory::of(run, &rows).state.is_some_and(|state| state.closed().is_none());
    let last = transcript::last(folder).or(lost_end.then_some(end + 2));
    // hosts answered after an event that is gone: its place is kept
    if let Some(seq) = last.filter(|last| *last > end) {
        rows.push(EventRow { head: ChainHead { seq, digest: Digest::of("lost") }, json: "null".to_owned() });
    }
    let history = RunHistory::of(run, &rows);
    let saved = match (history.state, history.damage) {
        (None, _) => SavedPart::Lost,
        (Some(state), None) if state.closed().is_some() => SavedPart::Whole,
        (Some(_), None) => SavedPart::Open { events: history.head.seq },
        (Some(_), Some(damage)) => SavedPart::Partly { events: history.head.seq, damage },
    };
    (rows, saved)
}

fn keep(connection: &mut Connection, new: &Path, run: &RunId, rows: Vec<EventRow>) -> Result<(), JournalError> {
    let batch = RowBatch { run: run.clone(), rows, sync: None, reserve: None, listed: None, done: Box::new(drop) };
    sqlite::commit(connection, &[batch], true).map_err(|error| JournalError::sqlite(new, error))
}

/// Puts the new file in the place of the damaged one, which is kept with its log. At each moment there is one of them.
fn swap(state: &Path, database: &Path, new: &Path) -> Result<PathBuf, JournalError> {
    let free = |name: &PathBuf| !name.exists();
    let mut names = (1..).map(|n| state.join(format!("journal.damaged-{n}.db")));
    let kept = names.find(free).unwrap_or_else(|| state.join("journal.damaged.db"));
    std::fs::hard_link(database, &kept).map_err(failed("keeping", database))?;
    let log = log_of(database);
    // a new file must not take in the log of another
    if log.exists() {
        std::fs::rename(&log, log_of(&kept)).map_err(failed("keeping", &log))?;
    }
    std::fs::rename(new, database).map_err(failed("replacing", database))?;
    std::fs::File::open(state).and_then(|folder| folder.sync_all()).map_err(failed("syncing", state))?;
    Ok(kept)
}
