//! The late fence: decides on a lost server that has come back, as the cluster is now.

use serde::{Deserialize, Serialize};

use super::earlier::EarlierInspection;
use super::{ProductNames, RaftServer, read};
use crate::cause::Cause;
use crate::host::{InspectedHost, NoAnswer};
use crate::outputs::LateFenceCommands;
use crate::raft::questions;
use crate::raft::refusals::{CannotFence, NeedsItsVote, RecoveryOverrun};
use crate::refusal::Refusals;
use crate::system::InspectionContext;
use refloat_facts::LogState;
use refloat_facts::raft::RaftLog;
use refloat_quorum::{self as quorum, Advice, ClusterReading, HostSet, QuorumRefusal, RaftMember, ServerReading};

/// The output `late`.
#[derive(Clone, Debug, Default, Serialize)]
pub struct LateFenceOutput {
    /// Whether it must be fenced. A server that a later run has made a member stays.
    pub due: bool,
    /// The words on what the fence loses; empty if nothing.
    pub question: String,
    /// The hosts with those writes. Once it stops, the recovered cluster may overrun the rest of its side unasked.
    pub loses: HostSet,

    /// Why its data cannot be moved aside, though it can be stopped; otherwise empty.
    pub hidden: Refusals,
    /// Its ID in `operator raft list-peers`.
    pub id: String,
    /// Its name in gossip.
    pub name: String,
    #[serde(flatten)]
    pub commands: LateFenceCommands,
}

/// The answers that only a late fence needs.
#[derive(Clone, Debug, Default)]
pub struct FenceAnswers {
    returned: RaftLog,
    /// The run that has last joined the server.
    joined: Option<Result<String, NoAnswer>>,
    /// The log of the survivor that had the newest data.
    pub kept: RaftLog,
    joins_only_empty: bool,
    in_pod: bool,
}

impl FenceAnswers {
    /// Marks a product that adds only servers without data. Its configuration then shows who has joined anew.
    pub fn joining_only_empty(self) -> Self {
        Self { joins_only_empty: true, ..self }
    }
}

/// Reads the returned server and the newest survivor.
pub async fn read<D>(
    hosts: &[InspectedHost<'_>],
    servers: &[RaftServer<D>],
    back: Option<&String>,
    newest: Option<&String>,
) -> FenceAnswers {
    let mut read = FenceAnswers::default();
    for (host, server) in hosts.iter().zip(servers) {
        if back == Some(&server.name) {
            read.returned = host.within(120).fact(server.log_at().tail()).await.log;
            read.in_pod = server.pod.pod_state.is_some();
            read.joined = Some(host.read(&format!("{}/refloat-joined", server.data_dir)).await);
        } else if newest == Some(&server.name) {
            read.kept = host.within(120).fact(server.log_at()).await.log;
        }
    }
    read
}

#[derive(Deserialize)]
#[serde(rename_all = "PascalCase")]
struct Autopilot {
    servers: Vec<Health>,
}

/// A server in `/v1/operator/autopilot/health`.
#[derive(Deserialize)]
#[serde(rename_all = "PascalCase")]
struct Health {
    address: String,
    voter: bool,
    healthy: bool,
}

/// Asks the autopilot, which also knows the servers that have joined since the recovery. Gives a reason against the
/// fence, unless the healthy voters that stay outnumber the unhealthy ones. `leaves` takes a Raft address.
pub async fn unhealthy(
    hosts: &[InspectedHost<'_>],
    api: &str,
    leaves: impl Fn(&str) -> bool,
    newest: Option<&String>,
) -> Option<NeedsItsVote> {
    let host = hosts.iter().find(|host| newest.is_some_and(|name| name == host.name))?;
    // it answers with 429 if a server is unhealthy
    let answer = host.get(api, "/v1/operator/autopilot/health").await.and_then(|response| match response.status {
        429 => response.body::<Autopilot>(),
        _ => response.json(),
    });
    let weight = |server: &Health| if server.healthy { i32::from(!leaves(&server.address)) } else { -1 };
    match answer.map(|health| health.servers) {
        Ok(all) if all.iter().filter(|server| server.voter).map(weight).sum::<i32>() > 0 => None,
        Ok(_) => Some(NeedsItsVote::Unhealthy),
        Err(why) => Some(NeedsItsVote::HealthUnknown { why }),
    }
}

/// `cluster` has the readings of the survivors and of the returned server.
pub fn judge<D>(
    product: &'static ProductNames,
    mut cluster: ClusterReading,
    read: &FenceAnswers,
    context: &InspectionContext,
    earlier: &EarlierInspection<D>,
    refusals: &mut Refusals,
) -> (Advice, LateFenceOutput) {
    let name = context.subject.clone().unwrap_or_default();
    let survivor = cluster.servers.iter().find(|server| Some(&server.name) == earlier.newest());
    let members = survivor.map(|server| server.log.servers.clone()).unwrap_or_default();
    let Some(returned) = cluster.servers.iter_mut().find(|server| server.name == name) else {
        refusals.add(CannotFence::NoSubject);
        return Default::default();
    };
    returned.checksums = read::checksums(&read.returned);
    // it may have joined at another address, and lead from there
    let entry = members.iter().find(|member| returned.id.as_ref() == Some(&member.id));
    returned.address = entry.map(|entry| entry.address.clone()).or(returned.address.take());
    let back = Returned { reading: returned.clone(), members, read, earlier };
    cluster.lost = Some(HostSet::of([&name]));
    cluster.recovered_at = earlier.kept();
    cluster.recovered_checksums.clone_from(&earlier.forced.checksums);
    let advice = quorum::advise(&cluster);

    let recovery = Some(&earlier.forced.note.run).filter(|run| !run.is_empty()).unwrap_or(&context.run);
    let joined = if back.is_among(&back.members) { read.joined.as_ref() } else { None };
    match joined {
        Some(Ok(run)) if run >= recovery => return (advice, LateFenceOutput::default()),
        Some(Err(NoAnswer::Unknown(why))) => refusals.add(CannotFence::JoinUnknown { why: why.clone() }),
        _ => {}
    }
    if back.is_new_pod(&advice) {
        return (advice, LateFenceOutput::default());
    }
    refusals.when(!advice.fence.hosts.contains(&name), CannotFence::Outsider);
    // without its data, nobody can tell whether it has got a vote again
    refusals.when(
        back.reading.has_obstacle(Cause::NOT_MOUNTED) && !read.joins_only_empty,
        CannotFence::NotMounted { product },
    );

    let against = refusal(&advice, &name);
    let needs_log = read.joins_only_empty || back.members.is_empty() && against.is_none();
    let is_unread = read.kept.state != LogState::Read || read.kept.servers.as_ref().is_none_or(Vec::is_empty);
    let has_joined_anew = read.kept.since.zip(earlier.kept()).is_some_and(|(since, kept)| since > kept.index);
    match against {
        _ if needs_log && is_unread => refusals.add(CannotFence::SurvivorUnread),
        _ if read.joins_only_empty && back.is_counted() && has_joined_anew => {
            return (advice, LateFenceOutput::default());
        }
        _ if read.joins_only_empty && back.is_counted() => refusals.add(RecoveryOverrun::OldConfiguration),
        Some(reason) => refusals.add(reason),
        None => refusals.when(back.is_counted() && !has_joined_anew, CannotFence::StillCounted),
    }
    let late = LateFenceOutput {
        due: true,
        loses: advice.fence.loses.union(&back.side()).only_if(!advice.fence.loses.is_empty()),
        id: back.id().unwrap_or("no ID").to_owned(),
        question: questions::fence(&name, &advice.fence),
        ..LateFenceOutput::default()
    };
    (advice, late)
}

/// A lost server that is back.
struct Returned<'a, D> {
    reading: ServerReading,
    /// The configuration of the newest survivor.
    members: Vec<RaftMember>,
    read: &'a FenceAnswers,
    earlier: &'a EarlierInspection<D>,
}

impl<D> Returned<'_, D> {
    fn is_among(&self, members: &[RaftMember]) -> bool {
        members.iter().any(|member| self.reading.id.as_ref() == Some(&member.id))
    }

    /// Its ID in Raft. One that was wiped since it joined is there under an earlier ID.
    fn id(&self) -> Option<&str> {
        let listed = self.members.iter().find(|member| self.reading.address.as_ref() == Some(&member.address));
        listed.map(|member| member.id.as_str()).or(self.reading.id.as_deref())
    }

    /// Whether it is a pod with a new claim. That has a new ID, and joins by itself.
    fn is_new_pod(&self, Advice { are, fence, .. }: &Advice) -> bool {
        let old = self.earlier.newest().and_then(|name| self.earlier.each.get(name)).map(|server| &server.log.servers);
        let is_new = self.read.in_pod && old.is_some_and(|old| !old.is_empty() && !self.is_among(old));
        let is_ours = self.is_among(&self.members) || are.empty.contains(&self.reading.name);
        // `leads` would not count its own vote
        is_new && is_ours && !are.with_leader.is_empty() && fence.loses.is_empty()
    }

    /// Whether the survivor's log has it as a member.
    fn is_counted(&self) -> bool {
        let Some(logged) = self.read.kept.servers.as_ref().map(read::members) else {
            return self.is_among(&self.members);
        };
        let name = std::slice::from_ref(&self.reading.name);
        let is_its_place = |member: &RaftMember| {
            self.reading.address.as_ref() == Some(&member.address) || self.earlier.was_at(name, &member.address)
        };
        self.is_among(&logged) || self.read.joins_only_empty && logged.iter().any(is_its_place)
    }

    /// The lost servers that the recovery could not fence, among the members in its log.
    fn side(&self) -> HostSet {
        let members = &self.reading.log.servers;
        let is_member = |name: &&String| {
            members.is_empty()
                || members.iter().any(|member| self.earlier.was_at(std::slice::from_ref(name), &member.address))
        };
        self.earlier.lost.without(&self.earlier.targets.fenceable).iter().filter(is_member).collect()
    }
}

/// The reason why the advice allows no fence of this server.
pub fn refusal(advice: &Advice, name: &str) -> Option<NeedsItsVote> {
    match advice.fence.refused {
        Some(QuorumRefusal::NoLeader) => Some(NeedsItsVote::NoLeader),
        _ if advice.leader.as_deref() == Some(name) => Some(NeedsItsVote::Leads),
        refused => refused.map(|_| NeedsItsVote::Quorum),
    }
}
