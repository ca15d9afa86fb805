//! The note in which a promoted standby keeps the timeline that its failover has ended. With it, anybody can
//! fence an old primary that comes back. Without it, the promotion may have been the mistake.

use serde::Deserialize;

use super::inputs::PostgresVars;
use super::model::{PostgresRole, PostgresServer};
use crate::host::InspectedHost;
use crate::keep_away::{self as words, BlockUntil};
use crate::raft::given_up::{FencesOutput, read_note};
use refloat_base::ids::RunId;
use refloat_base::task::join_all;
use refloat_quorum::HostSet;

#[derive(Clone, Debug, Deserialize)]
pub struct FailoverNote {
    run: String,
    timeline: u64,
    /// The names and addresses of the servers that it could not fence. Notes of earlier versions lack them.
    away: Option<Vec<String>>,
}

fn is_writer(server: &PostgresServer) -> bool {
    server.running && server.role == PostgresRole::Primary
}

pub(super) async fn read(hosts: &[(InspectedHost<'_>, PostgresVars)], servers: &mut [PostgresServer]) {
    let promoted = hosts.iter().zip(servers).filter(|(_, server)| is_writer(server) && !server.forks.is_empty());
    let each = promoted.map(|((host, _), server)| async move {
        let is_sound = |note: &FailoverNote| RunId::parse(&note.run).is_some();
        server.note = read_note(host, &server.data, is_sound).await.and_then(Result::ok);
    });
    join_all(each.collect::<Vec<_>>()).await;
}

/// A note counts if its server has the newest timeline, and has left the noted one last.
pub(super) fn fences(servers: &[PostgresServer]) -> FencesOutput {
    let Some(new) = servers.iter().filter(|server| is_writer(server)).max_by_key(|server| server.timeline) else {
        return FencesOutput::default();
    };
    let is_connected = |server: &PostgresServer| server.addresses.iter().any(|at| new.downstream.contains(at));
    let silent: Vec<&PostgresServer> =
        servers.iter().filter(|server| !server.reachable && !is_connected(server)).collect();
    // Patroni fails over without a note
    if new.patroni.is_some() && new.timeline > 1 {
        return FencesOutput { keep_away: keep_away(&silent, new, BlockUntil::Saved), ..FencesOutput::default() };
    }
    let left = new.forks.iter().map(|fork| fork.timeline).max();
    let Some(note) = new.note.as_ref().filter(|note| Some(note.timeline) == left) else {
        return FencesOutput::default();
    };
    let such = |holds: &dyn Fn(&PostgresServer) -> bool| -> HostSet {
        servers
            .iter()
            .filter(|server| server.system == new.system && holds(server))
            .map(|server| server.name.clone())
            .collect()
    };
    let was_away = |server: &PostgresServer| {
        note.away.as_ref().is_none_or(|all| server.addresses.iter().any(|at| all.contains(at)))
    };
    let away: Vec<&PostgresServer> = silent.into_iter().filter(|server| was_away(server)).collect();
    FencesOutput {
        // the note stays after the fence
        keep_away: keep_away(&away, new, BlockUntil::Fenced)
            .map(|sentence| sentence + " A server that has rejoined since the failover needs none of this."),
        away: away.iter().map(|server| &server.name).collect(),
        fenced: such(&|server| server.role == PostgresRole::Fenced),
        run: Some(note.run.clone()),
        due: such(&|server| is_writer(server) && server.timeline == note.timeline && server.manager.is_empty()),
        done: such(&|server| matches!(server.role, PostgresRole::Standby | PostgresRole::Fenced)),
        waiting: HostSet::new(),
    }
}

/// The sentence on how to keep the `lost` servers away from the new primary.
pub(super) fn keep_away(lost: &[&PostgresServer], new: &PostgresServer, until: BlockUntil) -> Option<String> {
    let names: Vec<String> = lost.iter().map(|server| server.name.clone()).collect();
    let ports: Vec<String> = lost.iter().chain([&new]).map(|server| server.port.to_string()).collect();
    words::keep_away(&names, std::slice::from_ref(&new.name), ports.iter().map(String::as_str), until)
}
