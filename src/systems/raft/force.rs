//! A forced quorum by peers.json: its guards, its hosts and its question. The part `raft/give-up` acts on these.

use indexmap::{IndexMap, IndexSet};
use serde::{Deserialize, Serialize};

use super::given_up::{self, GivenUpNote};
use super::new_log::{self, FileMove, NewLog};
use super::read::ports;
use super::{ProductNames, RaftServer, RaftServers, causes, compare, read, those};
use crate::address::{ip, place};
use crate::cause::Cause;
use crate::host::InspectedHost;
use crate::raft::questions;
use crate::raft::refusals::{CannotEnter, CannotForce, IncompleteInventory, NeedsNoForce, NoRoom, WouldNotStart};
use crate::refusal::{ListedReason, Refusals};
use refloat_base::address::HostPort;
use refloat_facts::raft::RaftLog;
use refloat_quorum::{
    self as quorum, Advice, FromSnapshot, HostSet, ProcessState, QuorumRefusal, RaftMember, ServerRole,
};

/// The params of a forced quorum.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
#[serde(default)]
pub struct ForceParams {
    pub lost: HostSet,
    pub unlisted: HostSet,
    pub allow_outsider: bool,
    pub discard_data: bool,
    #[serde(flatten)]
    pub copy: super::safety_copy::SafetyCopyParams,
}

impl ForceParams {
    /// The params that a survey proposes.
    pub fn advised<D>(servers: &[RaftServer<D>], advice: &Advice) -> Self {
        Self {
            lost: advice.lost.clone(),
            unlisted: causes::gone(advice),
            allow_outsider: is_outsider(servers, advice),
            discard_data: !advice.are.damaged.is_empty(),
            ..Self::default()
        }
    }

    pub fn discarding(discard_data: bool) -> Self {
        Self { discard_data, ..Self::default() }
    }
}

#[derive(Clone, Copy, Debug, Default, Serialize, Deserialize)]
pub struct LastEntry {
    pub term: Option<u64>,
    pub index: u64,
}

#[derive(Clone, Debug, Serialize)]
#[serde(untagged)]
pub enum PeersEntry {
    Server {
        id: Option<String>,
        address: Option<String>,
        non_voter: bool,
    },
    /// With Raft protocol 2.
    Address(String),
}

/// The output `forced`.
#[derive(Clone, Debug, Default, Serialize)]
pub struct ForcedOutput {
    pub needed: bool,
    /// Why the survivors need no peers.json, or the returned servers no fence; otherwise empty.
    pub needless: Refusals,
    /// Four paragraphs: the act, what each server may lose, what to do, and the rest.
    pub question: String,
    /// The word that confirms it.
    pub word: String,
    /// The entries of peers.json, for a runbook without a template.
    pub peers: Vec<PeersEntry>,
    /// The Raft addresses of the survivors.
    pub addresses: Vec<String>,
    /// The Raft ports that only a server can try: those of lost pods, and `unlisted`.
    pub inner_ports: Vec<String>,
    /// The Raft port of each server as the controller can try it, by name.
    pub ports: IndexMap<String, String>,
    /// The `term` and `index` of each copy that was read, by name.
    pub entries: IndexMap<String, LastEntry>,
    /// The lost servers whose data is shown to be no newer.
    pub behind: HostSet,
    /// The checksums of the last entries of the newest copy, for the duties.
    pub checksums: Option<Vec<quorum::TermChecksums>>,
    /// The size of that copy.
    pub kib: u64,
    /// The log of a survivor that starts from its snapshot; otherwise empty.
    pub new_log: Vec<NewLog>,
    /// The moves that put it in the place of the damaged one.
    pub moves: Vec<FileMove>,
    /// The note for the survivors, with which anybody can fence a lost server.
    pub note: GivenUpNote,
    /// The sentence on how to keep the lost servers away that cannot be fenced now.
    pub keep_away: Option<String>,
}

#[derive(Clone, Debug, Default, Serialize)]
pub struct ForceTargets {
    /// The survivor with the newest copy; in a restore of Vault, the server that gets the snapshot.
    pub newest: Option<String>,
    /// The lost servers that can be reached.
    pub fenceable: HostSet,
    /// The lost servers that are pods.
    pub in_pods: HostSet,
    /// The copies that the way may overrule, and that no fence moves aside.
    pub to_back_up: HostSet,
}

impl ForceTargets {
    fn of<D>(servers: &[RaftServer<D>], advice: &Advice, ForceParams { lost, .. }: &ForceParams) -> Self {
        let kept = those(servers, |server| !server.is_in(lost));
        let newest = advice.newest.clone().filter(|name| kept.contains(name)).or_else(|| kept.first().cloned());
        let fenceable = those(servers, |server| server.is_in(lost) && server.state != ProcessState::Silent);
        let to_back_up = HostSet::of(&newest).union(&advice.force.backup).without(&fenceable);
        let in_pods = those(servers, |server| server.is_in(lost) && server.pod.pod_state.is_some());
        Self { newest, fenceable, in_pods, to_back_up }
    }
}

/// The Raft port of a server for the controller. A name in Raft may resolve only on the servers, or no longer.
fn port<D>(server: &RaftServer<D>) -> String {
    let HostPort { host: name, port } = HostPort::split(&server.rpc_address);
    place(if ip(name).is_some() { name } else { &server.inventory_address }, port)
}

/// The Raft ports of those of these pods that have an IP address.
fn pod_ports<D>(servers: &[RaftServer<D>], pods: &[String]) -> HostSet {
    servers
        .iter()
        .filter(|server| server.is_in(pods))
        .map(port)
        .filter(|at| ip(HostPort::split(at).host).is_some())
        .collect()
}

/// The answers that only the run of a forced quorum needs.
#[derive(Clone, Debug, Default)]
pub struct ForceAnswers {
    /// The ports of servers that cannot be fenced, and are not shown to be down.
    answering: HostSet,
    checksums: Option<Vec<quorum::TermChecksums>>,
    /// The files of a survivor that starts from its snapshot.
    damaged: Option<RaftLog>,
}

pub async fn read<D>(
    hosts: &[InspectedHost<'_>],
    servers: &[RaftServer<D>],
    advice: &Advice,
    params: &ForceParams,
) -> ForceAnswers {
    let targets = ForceTargets::of(servers, advice, params);
    let Some(n) = servers.iter().position(|server| server.is_in(targets.newest.as_slice())) else {
        return ForceAnswers::default();
    };
    let unfenced = params.unlisted.union(&pod_ports(servers, &targets.in_pods.without(&targets.fenceable)));
    let mut found =
        ForceAnswers { answering: ports(&hosts[n], "2", &unfenced).await.not_down.into(), ..ForceAnswers::default() };
    let host = hosts[n].within(120);
    if advice.force.from_snapshot.is_some() {
        found.damaged = Some(host.fact(servers[n].log_at()).await.log);
    } else if params.lost.len() > targets.fenceable.len() {
        // a server that comes back may have the only sound copy of an entry; without these, a duty compares positions
        found.checksums = Some(read::checksums(&host.fact(servers[n].log_at().tail()).await.log));
    }
    found
}

/// Whether the newest copy lacks its own server's ID, as after a leave or a wrong peers.json. That needs `allow_outsider`.
pub fn is_outsider<D>(servers: &[RaftServer<D>], Advice { newest, members, are, .. }: &Advice) -> bool {
    let lacks = |id: &String| members.iter().all(|member| member.id != *id);
    let mut own = servers.iter().filter(|server| newest.as_ref() == Some(&server.name));
    own.any(|server| !are.members.contains(&server.name) || server.id.as_ref().is_some_and(lacks))
}

/// A forced quorum as a person has asked for it.
pub struct ForcedQuorum<'a, D> {
    pub product: &'static ProductNames,
    pub servers: &'a RaftServers<D>,
    pub advice: &'a Advice,
    pub params: &'a ForceParams,
    /// The name of the cluster.
    pub cluster: Option<&'a str>,
    /// The ID of the run.
    pub run: &'a str,
}

/// The reasons for which every forced quorum may be refused.
pub const REASONS: [&[ListedReason]; 6] =
    [NeedsNoForce::ALL, CannotForce::ALL, IncompleteInventory::ALL, CannotEnter::ALL, NoRoom::ALL, WouldNotStart::ALL];

impl<D> ForcedQuorum<'_, D> {
    pub fn judge(&self, read: &ForceAnswers, refusals: &mut Refusals) -> (ForcedOutput, ForceTargets) {
        let Self { servers, advice, params, .. } = *self;
        let targets = ForceTargets::of(servers, advice, params);
        let newest = targets.newest.as_deref().unwrap_or("no server");
        // with a leader, logs grow while they are read
        let is_comparable = advice.force.refused != Some(QuorumRefusal::Leader);
        refusals.extend(servers.gaps.refusal());
        self.check_members(newest, &targets, refusals);
        refusals.append(&compare::refusals(servers.iter().map(|server| &server.reading), &advice.survivors));
        refusals.on(read.answering.intersection(&params.unlisted), CannotForce::UnlistedAnswers);
        refusals.on(read.answering.without(&params.unlisted), CannotForce::LostAnswers);
        if is_comparable {
            self.check_data(newest, refusals);
        }

        let needless = self.needless();
        let peer = |server: &RaftServer<D>| PeersEntry::Server {
            id: server.id.clone(),
            address: server.address.clone(),
            non_voter: false,
        };
        let entry = |server: &RaftServer<D>| LastEntry { term: server.log.term, index: server.log.index.unwrap_or(0) };
        let mut forced = ForcedOutput {
            needed: needless.is_empty(),
            needless,
            question: questions::force(self, newest),
            word: self.cluster.unwrap_or("yes").into(),
            peers: self.survivors().map(peer).collect(),
            addresses: self.survivors().filter_map(|survivor| survivor.address.clone()).collect(),
            inner_ports: pod_ports(servers, &targets.in_pods).union(&params.unlisted).to_vec(),
            ports: servers.iter().map(|server| (server.name.clone(), port(server))).collect(),
            entries: servers.iter().map(|server| (server.name.clone(), entry(server))).collect(),
            behind: targets.fenceable.without(&advice.force.gives_up).only_if(is_comparable),
            checksums: read.checksums.clone(),
            ..ForcedOutput::default()
        };
        self.replace_log(read.damaged.as_ref(), &mut forced, refusals);
        if let Some(newest) = servers.named(targets.newest.as_ref()) {
            let survivors: Vec<_> = self.survivors().filter_map(|survivor| survivor.id.as_ref()).collect();
            forced.note = GivenUpNote::of(self.run, newest, advice, &survivors, &forced);
            let away = params.lost.without(&targets.fenceable);
            forced.keep_away = given_up::keep_away(&forced.note, &away, &self.survivors().collect::<Vec<_>>());
        }
        (forced, targets)
    }

    fn needless(&self) -> Refusals {
        let Self { product, servers, advice, .. } = *self;
        let mut needless = Refusals::default();
        match advice.force.refused {
            _ if servers.iter().any(|server| server.leader.is_some() && server.role != ServerRole::Outsider) => {
                needless.add(NeedsNoForce::HasLeader);
            }
            // a host that is not meant to vote is named first
            _ if advice.survivors.len() + advice.lost.len() < servers.len() => {}
            Some(QuorumRefusal::Milder | QuorumRefusal::Partition) => needless.add(NeedsNoForce::Majority { product }),
            _ => {}
        }
        needless
    }

    /// Plans the start from a snapshot, if the advice has one.
    fn replace_log(&self, damaged: Option<&RaftLog>, forced: &mut ForcedOutput, refusals: &mut Refusals) {
        let Some(FromSnapshot { server, index, term }) = &self.advice.force.from_snapshot else { return };
        refusals.of_host(server, (!self.params.discard_data).then_some(CannotForce::DamagedLog { index: *index }));
        let Some((own, damaged)) = self.servers.named(Some(server)).zip(damaged) else { return };
        let Some(floor) = damaged.floor.as_ref().filter(|floor| floor.index == *index) else {
            return refusals.of_host(server, Some(CannotForce::SnapshotUnread));
        };
        let (log, moves) = new_log::plan(&own.raft_dir, damaged, *term, self.run);
        forced.new_log = vec![log];
        forced.moves = moves;
        forced.entries.insert(server.clone(), LastEntry { term: Some(floor.term), index: *index });
    }

    pub fn survivors(&self) -> impl Iterator<Item = &RaftServer<D>> {
        self.servers.iter().filter(|server| !server.is_in(&self.params.lost))
    }

    pub fn survivors_that(&self, holds: impl Fn(&RaftServer<D>) -> bool) -> HostSet {
        those(self.servers, holds).without(&self.params.lost)
    }

    /// Refuses unless the survivors fit the Raft configuration.
    fn check_members(&self, newest: &str, targets: &ForceTargets, refusals: &mut Refusals) {
        let Self {
            advice: Advice { are, members, gone, survivors, lost, force, .. }, product, params, servers, ..
        } = *self;
        let voting = survivors.union(lost);
        refusals.on(servers.names().without(&voting), CannotForce::NotVoting { voting });
        refusals.when(self.survivors().count() == 0, CannotForce::NoSurvivor);
        let without_log = are.empty.union(&are.damaged.only_if(force.from_snapshot.is_none()));
        refusals.on(self.survivors_that(|server| server.is_in(&without_log)), CannotForce::NoLog);
        let is_twin =
            |server: &RaftServer<D>| self.survivors().any(|other| other.name != server.name && other.id == server.id);
        refusals.on(self.survivors_that(is_twin), CannotForce::SameId);
        if members.is_empty() {
            return refusals.add(CannotForce::NoConfiguration { product });
        }

        let addresses = |all: &[RaftMember]| all.iter().map(|member| member.address.clone()).collect::<IndexSet<_>>();
        let differing = self
            .survivors_that(|server| server.is_in(&are.read) && addresses(&server.log.servers) != addresses(members));
        refusals.on(differing, CannotForce::OtherConfiguration { newest: newest.to_owned() });
        let fits = |server: &RaftServer<D>| {
            let entry = members.iter().find(|member| server.id.as_ref() == Some(&member.id));
            // only a lone survivor can move without joining anybody
            let may_move = self.survivors().count() == 1 && !server.address_guessed;
            entry.map_or(may_move && params.allow_outsider, |entry| {
                may_move || server.address.as_ref() == Some(&entry.address)
            })
        };
        refusals.on(self.survivors_that(|server| !fits(server)), CannotForce::NoMember);

        let gone: HostSet = gone.iter().filter(|member| member.voter).map(|member| &member.address).collect();
        // Raft has a pod that was made anew under the ID and the address that it had before
        let remade = targets.in_pods.without(&are.members).len();
        if let Some(command) = servers.iter().find_map(|server| server.pod.scale_up.clone()) {
            refusals.when(!params.discard_data && gone.len() > remade, CannotForce::ScaledDown { command });
        }
        refusals.when(gone.without(&params.unlisted).len() > remade, CannotForce::UnknownVoter { gone });
    }

    /// Refuses unless the newest data is kept.
    fn check_data(&self, newest: &str, refusals: &mut Refusals) {
        let Self { advice, product, params, servers, .. } = *self;
        let newest = newest.to_owned();
        refusals.extend(advice.force.refused.map(|refusal| match refusal {
            QuorumRefusal::Unread => CannotForce::Unread { product },
            QuorumRefusal::TwoHistories => {
                CannotForce::TwoHistories { others: advice.cause(Cause::TWO_HISTORIES).clone(), newest }
            }
            QuorumRefusal::OlderMayWin => CannotForce::OlderMayWin { newest },
            _ => CannotForce::NeedsRepair,
        }));
        if params.discard_data {
            return;
        }
        let newer = advice.force.gives_up.intersection(&params.lost);
        refusals.when(!newer.is_empty(), CannotForce::LostIsNewer { product, newer });
        refusals.on(
            those(servers, |server| {
                server.is_in(&params.lost) && server.state == ProcessState::Silent && server.pod.is_stopped()
            }),
            CannotForce::PodStopped,
        );
    }
}
