//! The note in which the survivors of a forced quorum keep the servers that it has given up. With it, anybody can fence one that
//! comes back. It has IDs and numbers, and nothing that becomes a path or a command.

use serde::de::DeserializeOwned;
use serde::{Deserialize, Serialize};

use super::force::{ForceTargets, ForcedOutput, LastEntry};
use super::{ProductNames, RaftServer, those};
use crate::cause::common::CommonEvidence;
use crate::copies::{self, history};
use crate::findings::Findings;
use crate::host::{HostAnswer, InspectedHost, NoAnswer};
use crate::keep_away::{self as words, BlockUntil};
use crate::raft::evidence::RaftEvidence;
use crate::raft::refusals::NotGivenUp;
use crate::refusal::Refusals;
use refloat_base::address::HostPort;
use refloat_base::ids::RunId;
use refloat_base::task::join_all;
use refloat_quorum::{self as quorum, Advice, HostSet, LogKind, ProcessState, RaftPosition};

#[derive(Clone, Debug, Default, Serialize, Deserialize)]
pub struct GivenUpNote {
    pub run: String,
    /// The Raft ID of the survivor with the newest data, and the last entries of that.
    pub kept: String,
    pub entry: LastEntry,
    pub checksums: Vec<quorum::TermChecksums>,
    /// The Raft IDs of the servers that it has given up.
    pub lost: Vec<String>,
    /// Their Raft ports.
    #[serde(default)]
    pub ports: Vec<u16>,
    /// Whether a restore has replaced the kept data since.
    #[serde(default)]
    pub restored: bool,
}

/// A server's note of the last forced quorum, and the state of its own fence.
#[derive(Clone, Debug, Default)]
pub struct GivenUpState {
    /// `None` if it has no note.
    note: Option<Result<GivenUpNote, UnreadNote>>,
    /// Whether the peers.json of that note is still a draft.
    is_drafted: bool,
    /// If it was given up: the latest run that has set its data aside or has made it a member, from that recovery on.
    settled_by: Option<HostAnswer<Option<String>>>,
}

/// The output `fences`: the state of the servers that the last forced quorum has given up.
#[derive(Clone, Debug, Default, Serialize)]
pub struct FencesOutput {
    pub run: Option<String>,
    /// Those that are back with their old data.
    pub due: HostSet,
    /// Those that a later run has fenced, or has made members again.
    pub done: HostSet,
    /// The survivors on which a forced quorum has not begun: they are stopped, and its peers.json or the draft of that waits.
    pub waiting: HostSet,
    /// The silent hosts that it may have given up.
    #[serde(skip)]
    pub away: HostSet,
    /// Those that are stopped, and no longer have their old data.
    #[serde(skip)]
    pub fenced: HostSet,
    /// The sentence on how to keep the silent ones away.
    pub keep_away: Option<String>,
}

/// Why a note cannot be read.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct UnreadNote(pub String);

/// `None` if the host has no note.
pub async fn read_note<N: DeserializeOwned>(
    host: &InspectedHost<'_>,
    copies_at: &str,
    is_sound: fn(&N) -> bool,
) -> Option<Result<N, UnreadNote>> {
    let text = match host.read(&format!("{copies_at}.given-up.json")).await {
        Err(NoAnswer::Absent(_)) => return None,
        text => text.map_err(|why| why.to_string()),
    };
    let parse = |text: String| serde_json::from_str(&text).ok().filter(is_sound).ok_or("it is corrupt".to_owned());
    host.is_up().then(|| text.and_then(parse).map_err(UnreadNote))
}

async fn read_settled(
    host: &InspectedHost<'_>,
    data_dir: &str,
    raft_dir: &str,
    since: &str,
) -> HostAnswer<Option<String>> {
    let joined = match host.read(&format!("{data_dir}/refloat-joined")).await {
        Err(NoAnswer::Absent(_)) => None,
        text => Some(text?.trim().to_owned()),
    };
    let aside = copies::list(host, data_dir, false)
        .await?
        .copies
        .into_iter()
        .filter(|copy| copy.path.starts_with(&format!("{raft_dir}.")));
    Ok(aside.map(|copy| copy.run).chain(joined).filter(|run| run.as_str() >= since).max())
}

/// Reads the notes, and what has become of the servers that the latest one names.
pub async fn read<D: Send + Sync>(hosts: &[InspectedHost<'_>], servers: &mut [RaftServer<D>]) {
    let notes = hosts.iter().zip(servers.iter_mut()).map(|(host, server)| async move {
        server.given_up.note =
            read_note(host, &server.copies_at(), |note: &GivenUpNote| RunId::parse(&note.run).is_some()).await;
        if server.given_up.note.is_some() {
            match host.read(&format!("{}/peers.draft", server.raft_dir)).await {
                Ok(_) => server.given_up.is_drafted = true,
                Err(NoAnswer::Absent(_)) => {}
                Err(why) => server.given_up.note = Some(Err(UnreadNote(why.to_string()))),
            }
        }
    });
    join_all(notes.collect::<Vec<_>>()).await;
    let Some(GivenUpNote { run, lost, .. }) = &latest(servers).cloned() else { return };
    let back = hosts
        .iter()
        .zip(servers)
        .filter(|(_, server)| server.is_up && server.id.as_ref().is_some_and(|id| lost.contains(id)));
    let each = back.map(|(host, server)| async move {
        server.given_up.settled_by = Some(read_settled(host, &server.data_dir, &server.raft_dir, run).await);
    });
    join_all(each.collect::<Vec<_>>()).await;
}

fn latest<D>(servers: &[RaftServer<D>]) -> Option<&GivenUpNote> {
    servers.iter().filter_map(in_force).max_by_key(|note| &note.run)
}

/// A server's note, once it has read the peers.json of that run.
fn in_force<D>(server: &RaftServer<D>) -> Option<&GivenUpNote> {
    let found = server.given_up.note.as_ref()?.as_ref().ok();
    if is_pending(server) { None } else { found }
}

fn is_pending<D>(server: &RaftServer<D>) -> bool {
    server.given_up.is_drafted || server.has_peers_json == Some(true)
}

/// The copy that the last forced quorum has gone on with.
pub fn kept<D>(servers: &[RaftServer<D>]) -> Option<history::KeptHistory> {
    let GivenUpNote { run, kept, entry, restored, .. } = latest(servers)?;
    let last = RaftPosition { term: entry.term?, index: entry.index };
    Some(history::KeptHistory { run: run.clone(), last, ids: vec![kept.clone()], mark: None, is_replaced: *restored })
}

/// The sentence on how to keep the `lost` servers of a note away from these survivors.
pub(super) fn keep_away<D>(note: &GivenUpNote, lost: &HostSet, survivors: &[&RaftServer<D>]) -> Option<String> {
    let places =
        survivors.iter().flat_map(|survivor| std::iter::once(&survivor.rpc_address).chain(&survivor.profile.gossip));
    let theirs: Vec<String> = note.ports.iter().map(u16::to_string).collect();
    let ports = places.map(|at| HostPort::split(at).port).chain(theirs.iter().map(String::as_str));
    let names: Vec<String> = survivors.iter().map(|survivor| survivor.name.clone()).collect();
    words::keep_away(lost, &names, ports, BlockUntil::Fenced)
}

/// The servers whose note cannot be read, each with the reason.
pub fn unread<D>(servers: &[RaftServer<D>]) -> impl Iterator<Item = (&String, &String)> {
    servers.iter().filter_map(|server| Some((&server.name, &server.given_up.note.as_ref()?.as_ref().err()?.0)))
}

impl FencesOutput {
    /// A server that has not answered whether it was fenced counts as due.
    pub fn of<D>(servers: &[RaftServer<D>]) -> Self {
        let is_noted = |server: &RaftServer<D>| server.given_up.note.is_some() && is_pending(server);
        let waiting = those(servers, |server| is_noted(server) && server.state == ProcessState::Stopped);
        let Some(note @ GivenUpNote { run, .. }) = latest(servers) else { return Self { waiting, ..Self::default() } };
        let is_open = |server: &RaftServer<D>| matches!(server.given_up.settled_by, Some(Ok(None) | Err(_)));
        let survivors: Vec<_> =
            servers.iter().filter(|server| in_force(server).is_some_and(|own| own.run == *run)).collect();
        // a new leader adds the lost servers again, without a vote, if its gossip still has them
        let listed = survivors.iter().flat_map(|survivor| &survivor.log.servers);
        let members: Vec<_> = listed.filter(|member| member.voter || !note.lost.contains(&member.id)).collect();
        let is_member = |server: &RaftServer<D>| members.iter().any(|member| member.address == server.rpc_address);
        let away = those(servers, |server| !server.is_up && !is_member(server))
            .only_if(!members.is_empty() && !note.lost.is_empty());
        let is_in_use = |server: &&RaftServer<D>| server.is_up && is_member(server) && !is_open(server);
        Self {
            keep_away: keep_away(note, &away, &servers.iter().filter(is_in_use).collect::<Vec<_>>()),
            away,
            fenced: those(servers, |server| {
                server.given_up.settled_by.is_some()
                    && server.state == ProcessState::Stopped
                    && server.log.state == Some(LogKind::Empty)
            }),
            run: Some(run.clone()),
            due: those(servers, |server| is_open(server) && server.log.state != Some(LogKind::Empty)),
            done: those(servers, |server| matches!(&server.given_up.settled_by, Some(Ok(Some(by))) if by > run)),
            waiting,
        }
    }

    /// For a product that admits only servers without data: one to which the survivors give a vote has joined anew.
    pub fn without_new_voters<D>(self, servers: &[RaftServer<D>]) -> Self {
        let survivors = servers.iter().filter(|server| in_force(server).is_some());
        let voters: Vec<_> = survivors.flat_map(|server| &server.log.servers).filter(|member| member.voter).collect();
        let voting = those(servers, |server| voters.iter().any(|member| server.id.as_ref() == Some(&member.id)));
        Self { due: self.due.without(&voting), ..self }
    }

    /// Whether a fence can begin: the survivors have a leader that commits, or that leads beside one of the old servers.
    pub fn can_begin<D>(&self, servers: &[RaftServer<D>], advice: &Advice) -> bool {
        let is_led = servers.iter().any(|server| server.leader.is_some() && in_force(server).is_some());
        !self.due.is_empty() && is_led && (advice.leads || self.has_two_sides(advice))
    }

    /// Whether one of the old servers leads, and so does another server.
    pub fn has_two_sides(&self, Advice { are, .. }: &Advice) -> bool {
        are.leaders.overlaps(&self.due) && !are.leaders.without(&self.due).is_empty()
    }

    /// Says to keep the silent ones away.
    pub fn warn(&self, found: &mut Findings) {
        if let Some(sentence) = self.keep_away.clone() {
            found.add(&self.away, CommonEvidence::Away);
            found.add_detail(CommonEvidence::KeepAway { sentence });
        }
    }

    /// Names those that vote again.
    pub fn findings<D>(&self, product: &'static ProductNames, servers: &[RaftServer<D>], found: &mut Findings) {
        let leaders = servers.iter().filter(|server| server.leader.is_some() && server.leader == server.address);
        let voters: Vec<_> = leaders
            .flat_map(|leader| &leader.log.servers)
            .filter(|member| member.voter)
            .map(|member| &member.id)
            .collect();
        let voting = those(servers, |server| {
            server.is_in(&self.due) && server.id.as_ref().is_some_and(|id| voters.contains(&id))
        });
        found.add(voting, RaftEvidence::NeverFenced { product, run: self.run.clone().unwrap_or_default() });
    }
}

impl GivenUpNote {
    /// The note of a forced quorum that keeps `newest`, and gives up the other members.
    pub fn of<D>(
        run: &str,
        newest: &RaftServer<D>,
        advice: &Advice,
        survivors: &[&String],
        forced: &ForcedOutput,
    ) -> Self {
        let lost = advice.members.iter().filter(|member| !survivors.contains(&&member.id));
        Self {
            run: run.to_owned(),
            kept: newest.id.clone().unwrap_or_default(),
            entry: forced.entries.get(&newest.name).copied().unwrap_or_default(),
            checksums: forced.checksums.clone().unwrap_or_default(),
            lost: lost.clone().map(|member| member.id.clone()).collect(),
            ports: lost.filter_map(|member| HostPort::split(&member.address).port.parse().ok()).collect(),
            restored: false,
        }
    }
}

/// The note that a restore leaves. The `restored` servers are members of its history, and the others stay given up.
pub fn after_restore<D>(servers: &[RaftServer<D>], restored: &HostSet) -> GivenUpNote {
    let is_restored = |id: &String| {
        servers.iter().any(|server| {
            server.is_in(restored) && [&server.id, &server.node_id].iter().any(|own| own.as_ref() == Some(id))
        })
    };
    let mut note = latest(servers).cloned().unwrap_or_default();
    note.lost.retain(|id| !is_restored(id));
    GivenUpNote { restored: true, ..note }
}

/// Gives the outputs that a late fence reads of its recovery. It is `needed` if the servers `lost` are those of the note.
pub fn recall<D>(servers: &[RaftServer<D>], lost: &HostSet) -> (ForcedOutput, ForceTargets) {
    let mut needless = Refusals::default();
    let Some(note) = latest(servers) else {
        let unread =
            unread(servers).map(|(host, why)| NotGivenUp::Unread { host: host.clone(), why: why.clone() }).next();
        needless.add(unread.unwrap_or(NotGivenUp::NoNote));
        return (ForcedOutput { needless, ..ForcedOutput::default() }, ForceTargets::default());
    };
    needless.on(lost.without(&FencesOutput::of(servers).due), NotGivenUp::Another);
    let led = servers
        .iter()
        .filter(|server| server.leader.is_some() && server.given_up.note.is_some() && !server.is_in(lost));
    let newest = led.max_by_key(|server| server.id.as_ref() == Some(&note.kept)).map(|server| server.name.clone());
    needless.when(newest.is_none(), NotGivenUp::NoSurvivor);
    let forced = ForcedOutput {
        needed: needless.is_empty(),
        needless,
        entries: newest.iter().map(|name| (name.clone(), note.entry)).collect(),
        checksums: Some(note.checksums.clone()),
        note: note.clone(),
        ..ForcedOutput::default()
    };
    (forced, ForceTargets { newest, ..ForceTargets::default() })
}
