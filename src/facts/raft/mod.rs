//! The log of the Raft library of Consul, Nomad and Vault: `raft.db` or raft-wal, with its snapshots or a state file.

mod blank;
mod db;
mod entry;
mod folder;
mod frames;
mod log;
mod long_segment;
mod skim;
mod snapshots;
#[cfg(test)]
mod tests;
mod wal;
mod walk;

pub use blank::blank_log;
pub use entry::RaftPeer;
use folder::Reading;
pub use log::{RaftLog, SnapshotBase};
pub use walk::LogExtent;

use super::LogState;
use super::disk::FileReader;

/// The most readings of a log that its server keeps writing to.
const READINGS: usize = 10;

/// Reads what a server has applied to its `state_file`, and none of its log. It never finds damage.
pub async fn read_applied(disk: &dyn FileReader, folder: &str, state_file: &str) -> RaftLog {
    let mut reading = Reading::new(disk);
    let log = reading.applied(folder, state_file, READINGS).await;
    let log = log.unwrap_or_else(|fault| RaftLog::unknown(fault.to_string()));
    RaftLog { store: reading.store.map(Into::into), pending: reading.pending, ..log }
}

/// Reads the log in `folder`. `state_file` is a Bolt database that takes the place of snapshots, as `vault.db` does.
pub async fn read(disk: &dyn FileReader, folder: &str, state_file: Option<&str>, extent: LogExtent) -> RaftLog {
    let folder = folder.strip_suffix('/').filter(|rest| !rest.is_empty()).unwrap_or(folder);
    let mut before = None;
    let mut applied = 0;
    let mut left = READINGS;
    loop {
        let mut reading = Reading::new(disk);
        let log =
            reading.log(folder, state_file, extent).await.unwrap_or_else(|fault| RaftLog::unknown(fault.to_string()));
        let log = (!reading.spoiled).then_some(log);
        left -= 1;
        let mut log = match (log, reading.state) {
            // Bad news counts when it comes twice: a file may have been half written, or just removed.
            (Some(log), _) if log.state == LogState::Read || before.as_ref() == Some(&log) => log,
            // A server that applies entries has a leader, so its state says enough.
            (None, Some(state)) if applied > 0 && state.index > applied => RaftLog::of(state),
            _ if left == 0 => RaftLog::unknown(format!("{folder} kept changing while it was read")),
            (log, state) => {
                (before, applied) = (log, state.map_or(applied, |state| state.index));
                continue;
            }
        };
        // Raft protocol 2 has addresses as IDs, and logs its changes in another form. Vault never spoke it.
        let is_old = |servers: &&mut Vec<RaftPeer>| {
            state_file.is_none() && servers.iter().any(|server| server.id == server.address)
        };
        if let Some(servers) = log.servers.as_mut().filter(is_old) {
            servers.clear();
        }
        log.floor.take_if(|floor| is_old(&&mut floor.servers));
        return RaftLog { store: reading.store.map(Into::into), pending: reading.pending, ..log };
    }
}
