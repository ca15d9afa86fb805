//! Judges a member's state from all its files.

use super::database::Database;
use super::folder::Folder;
use super::members::{self, Members, WalMember};
use super::snapshot;
use crate::{FormatFault, LogState, ReadFailure};

/// The newest version whose files refloat knows.
const NEWEST: (u64, u64) = (3, 7);
/// The last version that needs a snapshot file to start.
const NEEDS_SNAPSHOT_FILE: (u64, u64) = (3, 6);

/// Whether the folder has a log or is empty, or else why neither.
pub(super) fn state(folder: &Folder, members: Option<&[WalMember]>) -> Result<LogState, FormatFault> {
    let state = judge(folder, members);
    match (&state, folder.db.as_ref().ok().and_then(|db| db.version)) {
        (Err(FormatFault::Damaged(how)), Some((major, minor))) if (major, minor) > NEWEST => {
            Err(ReadFailure(format!("refloat does not know the files of etcd {major}.{minor}; it seems that {how}"))
                .into())
        }
        _ => state,
    }
}

fn judge(folder: &Folder, members: Option<&[WalMember]>) -> Result<LogState, FormatFault> {
    if let Err(FormatFault::Unread(unread)) = &folder.db {
        return Err(unread.clone().into());
    }
    whole_log(folder)?;
    let db = folder.db.as_ref().map_err(|how| FormatFault::Damaged(format!("its database cannot be read: {how}")))?;
    if !has_entries(folder) {
        return Ok(LogState::Empty);
    }
    if folder.db_size == 0 {
        return Err(FormatFault::Damaged(format!("its database is missing: {}/db", folder.snap_path)));
    }
    fits_snapshot(folder, db)?;
    let members = members.ok_or_else(|| ReadFailure(format!("no file in {} has the members", folder.snap_path)))?;
    let own = folder.log.ids.map(|[id, _]| format!("{id:x}"));
    if !members.iter().any(|member| Some(&member.id) == own.as_ref()) {
        return Err(FormatFault::Damaged("it is no member of its own cluster".into()));
    }
    Ok(LogState::Read)
}

/// Whether the log has more than a first start writes.
pub(super) fn has_entries(folder: &Folder) -> bool {
    folder.log.snapshot.index > 0 || folder.log.mark.is_some() || folder.is_purged()
}

/// Checks that the end of the log was read, and that nothing shows it to have been longer.
pub(super) fn whole_log(folder: &Folder) -> Result<(), FormatFault> {
    let Folder { log, wal_path, .. } = folder;
    if let Some(fault) = &folder.log_fault {
        return Err(fault.clone());
    }
    let db = folder.db.as_ref().ok();
    if folder.segments.is_empty()
        && let Some(file) = folder.wal_files.iter().find(|file| file.name.rsplit('.').next() != Some("tmp"))
        && !file.is_folder
    {
        return Err(
            ReadFailure(format!("{wal_path} has no segment, but {}, which refloat does not know", file.name)).into()
        );
    }
    let had_log = db.is_some_and(|db| db.used)
        || (folder.segments.is_empty() && snapshot::newest(&folder.snap_files).count() > 0);
    if had_log && !has_entries(folder) {
        return Err(FormatFault::Damaged(format!("its WAL is missing: {wal_path} has no entries")));
    }
    let last = log.last().index;
    let known = db.filter(|db| !db.busy).map_or(0, |db| db.applied).max(log.commit);
    if has_entries(folder) && known > last {
        let how = format!("{wal_path} ends at {last}, but {known} was committed");
        return Err(FormatFault::Damaged(format!("its WAL has lost entries: {how}")));
    }
    Ok(())
}

/// Checks what etcd needs to start from a snapshot.
fn fits_snapshot(folder: &Folder, db: &Database) -> Result<(), FormatFault> {
    let Folder { log, snap_path, .. } = folder;
    let file = if log.leaps() { None } else { folder.snapshot.as_ref() };
    let index = file.map_or(log.snapshot.index, |file| file.at.index);
    if db.busy {
        return Ok(());
    }
    // A database from the leader waits under this name.
    let waits = folder.snap_files.iter().any(|file| file.name == format!("{index:016x}.snap.db"));
    if db.applied < index && !waits {
        let how = format!("{snap_path}/db ends at {}, and the snapshot is at {index}", db.applied);
        return Err(FormatFault::Damaged(format!("its database is behind its snapshot: {how}")));
    }
    if file.is_none() && !is_unbroken(folder) && db.version.is_some_and(|version| version <= NEEDS_SNAPSHOT_FILE) {
        return Err(FormatFault::Damaged(format!(
            "its snapshot is missing: {snap_path} has no valid file that fits the WAL"
        )));
    }
    Ok(())
}

/// Whether the log has every entry from the first.
fn is_unbroken(folder: &Folder) -> bool {
    folder.snapshot.is_none() && !folder.is_purged() && !folder.log.leaps()
}

/// The latest configuration; `None` if no file has the members that the log builds on.
pub(super) fn members(folder: &Folder) -> Option<Vec<WalMember>> {
    let log = &folder.log;
    let none = Members::new();
    let db = folder.db.as_ref().ok();
    let in_file = if log.leaps() { None } else { folder.snapshot.as_ref() };
    let in_db = db.filter(|db| !db.members.is_empty() && db.applied >= log.snapshot.index);
    let (base, index) = (in_file.and_then(|file| Some((file.members.as_ref()?, file.at.index))))
        .or_else(|| is_unbroken(folder).then_some((&none, 0)))
        .filter(|_| !log.has_skipped)
        .or_else(|| in_db.map(|db| (&db.members, db.applied)))?;
    Some(members::after(base.clone(), log.changes_after(index), db.map_or(&none, |db| &db.members)))
}
