//! Fences an old member that comes back after a new cluster was made, for `parts/fence.part.yaml`.
//!
//! [`EtcdFence`] judges that member. [`EtcdReturned`] stands in for the recovery when `etcd/fence-returned` runs alone.

use crate::etcd::Etcd;
use crate::etcd::cluster::EtcdCluster;
use crate::etcd::earlier::{EarlierEtcd, EarlierEtcdMember};
use crate::etcd::given_up::{self, EtcdNote, KeptEtcdCopy};
use crate::etcd::model::{EtcdServer, EtcdServers, those};
use crate::etcd::refusals::EtcdProblem;
use crate::etcd::state::{self, EtcdChecks};
use crate::raft::fence;
use crate::raft::refusals::{NeedsItsVote, NotGivenUp};
use crate::recovery::{Case, Recovery};
use crate::refusal::{ListedReason, RefusalReason as _, Refusals};
use crate::system::InspectionRequest;
use refloat_facts::LogState;
use refloat_facts::etcd::EtcdLog;
use refloat_quorum::{self as quorum, Advice, HostSet, RaftPosition};

/// It reads a member of the new cluster first, and the returned host last.
pub struct EtcdFence;

#[derive(Default)]
pub struct EtcdFencePlan {
    /// Whether the host has other data than the new cluster's. `None` if the step is not on such a host.
    pub due: Option<bool>,
    /// The advice on its writes, unless the question of the recovery has covered them.
    pub advice: Option<Advice>,
}

impl Recovery for EtcdFence {
    type Product = Etcd;
    type Answers = ();
    type Plan = EtcdFencePlan;

    fn reasons() -> Vec<ListedReason> {
        let of_advice = [NeedsItsVote::NoLeader, NeedsItsVote::Leads, NeedsItsVote::Quorum];
        [CannotFenceEtcd::ALL, &of_advice.map(|reason| reason.listed())].concat()
    }

    async fn read(&self, request: &InspectionRequest<'_, Etcd>) -> (EtcdServers, ()) {
        (state::read(request, EtcdChecks::WITH_LOGS).await, ())
    }

    fn plan(&self, case: &Case<'_, Etcd>, (): &(), refusals: &mut Refusals) -> EtcdFencePlan {
        let ([guide, .., returned], Some(name)) = (&case.servers.all[..], &case.context.subject) else {
            refusals.add(CannotFenceEtcd::NoSubject);
            return EtcdFencePlan::default();
        };
        let disk = &returned.own.disk;
        refusals.when(returned.reading.name != *name, CannotFenceEtcd::IsNew);
        let unread = returned.own.problem.as_ref().map(EtcdProblem::to_string).or(disk.error.clone());
        refusals.extend(unread.map(|why| CannotFenceEtcd::Unread { name: name.clone(), why }));
        refusals.when(guide.own.disk.cluster.is_none(), CannotFenceEtcd::IdUnread);
        let due = disk.cluster != guide.own.disk.cluster;
        // the question of the recovery has covered the copies that it could read
        if !due || case.earlier.targets.known.contains(name) {
            return EtcdFencePlan { due: Some(due), advice: None };
        }
        refusals.when(is_stranger(disk, case.earlier), CannotFenceEtcd::Stranger);
        let advice = advise(name, disk, case);
        refusals.extend(fence::refusal(&advice, name));
        EtcdFencePlan { due: Some(due), advice: Some(advice) }
    }
}

/// Whether its data shares neither its cluster's ID nor a member with the hosts that the recovery has read.
fn is_stranger(disk: &EtcdLog, earlier: &EarlierEtcd) -> bool {
    let lists = |url: &String| disk.members.iter().flatten().any(|member| member.urls.contains(url));
    let is_kin = |old: &EarlierEtcdMember| old.disk.cluster == disk.cluster || old.urls.first().is_some_and(lists);
    let mut known = earlier.targets.known.iter().filter_map(|name| earlier.each.get(name));
    disk.state == LogState::Read && !known.any(is_kin)
}

/// Compares the data of the returned host with the copy that the new cluster was made of.
fn advise(name: &String, disk: &EtcdLog, case: &Case<'_, Etcd>) -> Advice {
    let KeptEtcdCopy { term, index, mark } = &case.earlier.plan.kept;
    let mut reading = EtcdCluster::of(case).reading;
    reading.lost = Some(HostSet::of([name]));
    reading.recovered_at = term.zip(*index).map(|(term, index)| RaftPosition { term, index });
    reading.recovered_marks.insert("first".into(), mark.clone().into());
    reading.servers[case.servers.all.len() - 1].marks.insert("first".into(), disk.mark.clone().into());
    quorum::advise(&reading)
}

pub struct EtcdReturned {
    /// The old members that have come back.
    pub lost: HostSet,
}

/// The part of a recovery's plan that its fence reads.
#[derive(Default)]
pub struct EtcdReturnedPlan {
    /// The members of the new cluster.
    pub members: HostSet,
    /// The one of them that has the note.
    pub guide: Option<String>,
    pub note: EtcdNote,
    pub to_fence: HostSet,
    pub needless: Refusals,
}

impl Recovery for EtcdReturned {
    type Product = Etcd;
    type Answers = ();
    type Plan = EtcdReturnedPlan;

    fn reasons() -> Vec<ListedReason> {
        NotGivenUp::ALL.into()
    }

    async fn read(&self, request: &InspectionRequest<'_, Etcd>) -> (EtcdServers, ()) {
        (state::read(request, EtcdChecks { notes: true, ..EtcdChecks::WITH_LOGS }).await, ())
    }

    fn plan(&self, case: &Case<'_, Etcd>, (): &(), _: &mut Refusals) -> EtcdReturnedPlan {
        let all = &case.servers.all;
        let mut needless = Refusals::default();
        let Some((note, guide)) = given_up::latest(all) else {
            needless.add(without_note(all));
            return EtcdReturnedPlan { needless, ..EtcdReturnedPlan::default() };
        };
        needless.on(self.lost.without(&given_up::fences(all).due), NotGivenUp::Another);
        needless.when(!guide.live.works, NotGivenUp::NoSurvivor);
        EtcdReturnedPlan {
            members: those(all, |server| server.own.disk.cluster == guide.own.disk.cluster),
            guide: Some(guide.reading.name.clone()),
            note: note.clone(),
            to_fence: self.lost.only_if(needless.is_empty()),
            needless,
        }
    }
}

fn without_note(all: &[EtcdServer]) -> NotGivenUp {
    given_up::unread(all)
        .map_or(NotGivenUp::NoNote, |(host, why)| NotGivenUp::Unread { host: host.clone(), why: why.clone() })
}

reasons! {
    /// A fence could hit the wrong member.
    pub enum CannotFenceEtcd {
        /// The step is not on an old member.
        NoSubject as WrongUse => "`require: fence` belongs in a step on the old members, with `servers: guide`";
        /// The host is a member of the new cluster.
        IsNew as WrongTarget => "a member of the new cluster needs no fence";
        /// The ID of the new cluster cannot be read.
        IdUnread as NoEvidence => "the ID of the new cluster cannot be read: see `refloat diagnose`";
        /// The returned host has the data of an unknown cluster.
        Stranger as WrongTarget =>
            "it has the data of a cluster that refloat does not know. If it is an old member, stop etcd there by \
             hand. Then close the pending fence";
        /// The returned member cannot be read.
        Unread { name: String, why: String } as NoEvidence => "stop etcd on {name} by hand, and close the pending fence: {why}";
    }
}
