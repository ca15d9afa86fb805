//! The note in which a new cluster keeps the IDs of the clusters that it has replaced. With it, anybody can fence an
//! old member that comes back.

use serde::{Deserialize, Serialize};

use super::model::{EtcdServer, those};
use crate::copies::history;
use crate::host::InspectedHost;
use crate::keep_away::{self as words, BlockUntil};
use crate::raft::given_up::{FencesOutput, read_note};
use crate::text::distinct;
use refloat_base::address::HostPort;
use refloat_base::ids::RunId;
use refloat_base::task::join_all;
use refloat_quorum::{HostSet, RaftPosition};

#[derive(Clone, Default, Serialize, Deserialize)]
pub struct EtcdNote {
    pub run: String,
    pub clusters: Vec<String>,
    /// The copy that the new cluster was made of; none for a backup.
    pub kept: Option<KeptEtcdCopy>,
}

/// The end of the newest copy, and the mark of its start.
#[derive(Clone, Default, Serialize, Deserialize)]
pub struct KeptEtcdCopy {
    pub term: Option<u64>,
    pub index: Option<u64>,
    pub mark: Option<String>,
}

impl EtcdNote {
    pub(super) fn of(run: &str, known: &[&EtcdServer], kept: Option<KeptEtcdCopy>) -> Self {
        Self {
            run: run.to_owned(),
            clusters: distinct(known.iter().filter_map(|server| server.own.disk.cluster.as_ref())),
            kept,
        }
    }

    fn gives_up(&self, server: &EtcdServer) -> bool {
        server.own.disk.cluster.as_ref().is_some_and(|id| self.clusters.contains(id))
    }
}

pub(super) async fn read(hosts: &[InspectedHost<'_>], all: &mut [EtcdServer]) {
    let each = hosts.iter().zip(all).filter(|(_, server)| server.own.disk.cluster.is_some()).map(
        |(host, server)| async move {
            let is_sound = |note: &EtcdNote| RunId::parse(&note.run).is_some();
            server.note = read_note(host, &format!("{}/refloat", server.own.data_dir), is_sound).await;
        },
    );
    join_all(each.collect::<Vec<_>>()).await;
}

/// The latest note, with a member of its new cluster. One that serves goes first.
pub(super) fn latest(all: &[EtcdServer]) -> Option<(&EtcdNote, &EtcdServer)> {
    let notes = all.iter().filter_map(|server| Some((server.note.as_ref()?.as_ref().ok()?, server)));
    notes.filter(|(note, server)| !note.gives_up(server)).max_by_key(|(note, server)| (&note.run, server.live.works))
}

pub(super) fn unread(all: &[EtcdServer]) -> Option<(&String, &String)> {
    all.iter().find_map(|server| Some((&server.reading.name, &server.note.as_ref()?.as_ref().err()?.0)))
}

/// The copy that the last new cluster was made of.
pub(super) fn kept(all: &[EtcdServer]) -> Option<history::KeptHistory> {
    let (EtcdNote { run, clusters, kept }, _) = latest(all)?;
    let KeptEtcdCopy { term, index, mark } = kept.clone()?;
    let last = RaftPosition { term: term?, index: index? };
    Some(history::KeptHistory { run: run.clone(), last, ids: clusters.clone(), mark, is_replaced: false })
}

/// The sentence on how to keep the `lost` members away from those of the new cluster.
pub(super) fn keep_away(lost: &HostSet, members: &[&EtcdServer]) -> Option<String> {
    let names: Vec<String> = members.iter().map(|server| server.reading.name.clone()).collect();
    words::keep_away(
        lost,
        &names,
        members.iter().map(|server| HostPort::split(&server.own.address).port),
        BlockUntil::Fenced,
    )
}

pub(super) fn fences(all: &[EtcdServer]) -> FencesOutput {
    let Some((note, new)) = latest(all) else { return FencesOutput::default() };
    let is_fenced = |server: &EtcdServer| server.own.disk.fenced == Some(true) && !server.subject.running;
    let away = those(all, |server| !server.signs.reachable && server.own.entry.is_none());
    let members: Vec<&EtcdServer> =
        all.iter().filter(|server| server.own.disk.cluster == new.own.disk.cluster).collect();
    FencesOutput {
        keep_away: keep_away(&away, &members),
        away,
        fenced: those(all, is_fenced),
        run: Some(note.run.clone()),
        due: those(all, |server| note.gives_up(server)),
        done: those(all, |server| is_fenced(server) || server.own.disk.cluster == new.own.disk.cluster),
        waiting: HostSet::new(),
    }
}
