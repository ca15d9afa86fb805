//! Compares the servers with the saved inventory: their IDs and their data folders.
//!
//! A rejoin changes an ID, and data may move, so a difference is a remark. Only signs of lost data are a cause.

use super::compare::LogAt;
use super::{ProductNames, RaftServer, those};
use crate::fact::{EtcdLogAt, RaftLogAt};
use crate::findings::Findings;
use crate::host::{InspectedHost, ReadOnlyScript, ScriptOutput};
use crate::raft::evidence::DisagreementEvidence;
use refloat_facts::LogState;
use refloat_quorum::{ServerReading, ServerRole, ServingState};

const SAME: ReadOnlyScript =
    ReadOnlyScript { name: "same.sh", text: r#"[ "$1" -ef "$2" ] && echo true || echo false"# };

/// The differences of a server from the saved inventory.
#[derive(Clone, Debug, Default)]
pub struct SavedServer {
    /// Whether the inventory has an ID of its kind for this host, and not its own.
    pub has_new_id: bool,
    pub old_folder: Option<OldFolder>,
}

/// The saved data folder of a server that now uses another.
#[derive(Clone, Debug)]
pub struct OldFolder {
    pub path: String,
    pub in_use: String,
    /// The last index of its log, if that was read.
    pub index: Option<u64>,
}

/// Whether a text is a UUID, or else an ID of etcd. Names and addresses are neither.
fn is_uuid(text: &str) -> Option<bool> {
    let is_hex = text.chars().all(|c| c.is_ascii_hexdigit() || c == '-');
    match (text.len(), text.matches('-').count()) {
        (36, 4) if is_hex => Some(true),
        (13..=16, 0) if is_hex => Some(false),
        _ => None,
    }
}

/// `known_as` has the IDs of all products on the host. So it counts only if this service was saved with it.
pub async fn read(
    host: &InspectedHost<'_>,
    service: &str,
    data_dir: &str,
    reading: &ServerReading,
    log: LogAt,
) -> SavedServer {
    let saved = host.services.get(service).and_then(|service| service.data.as_deref());
    if !host.is_up() || reading.role == ServerRole::Outsider {
        return SavedServer::default();
    }
    let Some(path) = saved else {
        return SavedServer::default();
    };
    let has_new_id = reading.id.as_ref().is_some_and(|id| {
        let is_like_it = |name: &String| is_uuid(id).is_some() && is_uuid(name) == is_uuid(id);
        !host.known_as.contains(id) && host.known_as.iter().any(is_like_it)
    });
    let is_elsewhere = path != data_dir
        && !data_dir.is_empty()
        && host.script(SAME, &[path, data_dir]).await.and_then(ScriptOutput::json) == Ok(false);
    if !is_elsewhere {
        return SavedServer { has_new_id, old_folder: None };
    }
    let host = host.within(20);
    let old = |file: &str| file.replacen(data_dir, path, 1);
    let (state, index) = match log {
        LogAt::Raft(at) => {
            let at = RaftLogAt { path: old(&at.path), state_file: at.state_file.as_deref().map(old) };
            let log = host.fact(at.tail()).await.log;
            (log.state, log.index)
        }
        LogAt::Etcd(_) => {
            let log = host.fact(EtcdLogAt { path: path.to_owned(), wal: String::new() }).await;
            (log.state, log.index)
        }
    };
    let index = if state == LogState::Read { index } else { None };
    SavedServer { has_new_id, old_folder: Some(OldFolder { path: path.into(), in_use: data_dir.into(), index }) }
}

pub(super) fn findings<D>(product: &'static ProductNames, servers: &[RaftServer<D>], found: &mut Findings) {
    let own = || servers.iter().filter(|server| server.role != ServerRole::Outsider);
    // without a leader, the newest copy may be one that was not read
    let last = own().filter(|server| server.leader.is_some()).filter_map(|server| server.log.index).max();
    let mut is_explained = false;
    for server in own() {
        let Some(OldFolder { path, in_use, index }) = server.profile.saved.old_folder.clone() else { continue };
        if let Some((index, last)) = index.zip(last).filter(|(index, last)| index > last) {
            is_explained = true;
            found.add([server.name.clone()], DisagreementEvidence::NewerFolder { product, path, in_use, index, last });
        } else {
            found.remark(format!("{} has its data in {in_use}, and by the inventory in {path}.", server.name));
        }
    }
    let changed = those(servers, |server| server.profile.saved.has_new_id);
    // a recovery may give all servers new IDs, and leaves copies
    let has_copies =
        |server: &RaftServer<D>| server.profile.copies.iter().flatten().any(|listing| !listing.copies.is_empty());
    let are_all_new = own().all(|server| server.is_in(&changed) && !has_copies(server));
    if are_all_new && !is_explained && own().any(|server| server.serves == Some(ServingState::Ok)) {
        found.add(changed, DisagreementEvidence::NewIds { product });
    } else if !changed.is_empty() {
        found.remark(format!("The ID of {changed} is not the one that `known_as` has in the inventory."));
    }
}
