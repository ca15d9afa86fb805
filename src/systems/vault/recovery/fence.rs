//! Fences a server that a forced quorum or a restore has given up, when it comes back.
//!
//! The pending fence of that run takes [`VaultFence`] at once. `vault/fence-returned` first takes [`VaultReturned`],
//! which finds the run's facts in the survivors' note. [`fence`] has the rules.

use super::guards::{self, NeededStorage};
use super::{VaultLogs, advise, hosts, read_servers, read_servers_and_note};
use crate::cause::Cause;
use crate::host::NoAnswer;
use crate::raft::earlier::EarlierInspection;
use crate::raft::fence::{self, FenceAnswers, LateFenceOutput};
use crate::raft::force::{ForceTargets, ForcedOutput};
use crate::raft::given_up;
use crate::raft::refusals::{CannotFence, NeedsItsVote, NotGivenUp, RecoveryOverrun};
use crate::raft::snapshot::SnapshotMeta;
use crate::recovery::{Case, Recovery};
use crate::refusal::{ListedReason, RefusalReason, Refusals};
use crate::system::InspectionRequest;
use crate::vault::Vault;
use crate::vault::server::{PRODUCT, VaultServer, VaultServers, cluster};
use refloat_quorum::{Advice, ClusterReading, HostSet, RaftMember, ServerRole, ServingState};

/// Finds the servers in the note of the last forced quorum.
pub struct VaultReturned {
    pub lost: HostSet,
}

pub struct VaultReturnedPlan {
    pub advice: Advice,
    /// The facts of the forced quorum, from its note.
    pub forced: ForcedOutput,
    pub targets: ForceTargets,
}

impl Recovery for VaultReturned {
    type Product = Vault;
    type Answers = ();
    type Plan = VaultReturnedPlan;

    fn reasons() -> Vec<ListedReason> {
        [NotGivenUp::ALL, &guards::setup_reasons(NeededStorage::Raft)].concat()
    }

    async fn read(&self, request: &InspectionRequest<'_, Vault>) -> (VaultServers, ()) {
        (read_servers_and_note(request, VaultLogs::Always).await, ())
    }

    fn plan(&self, case: &Case<'_, Vault>, (): &(), refusals: &mut Refusals) -> VaultReturnedPlan {
        guards::setup(case.servers, NeededStorage::Raft, refusals);
        let (forced, targets) = given_up::recall(case.servers, &self.lost);
        VaultReturnedPlan { advice: Advice { lost: self.lost.clone(), ..advise(case) }, forced, targets }
    }
}

/// Judges the host of the step, as the cluster is now.
pub struct VaultFence {
    /// All servers that the recovery has given up.
    pub lost: HostSet,
    /// The meta.json of the snapshot, after a restore.
    pub restored: SnapshotMeta,
}

pub struct VaultFencePlan {
    pub advice: Advice,
    pub late: LateFenceOutput,
}

impl Recovery for VaultFence {
    type Product = Vault;
    type Answers = FenceAnswers;
    type Plan = VaultFencePlan;

    fn reasons() -> Vec<ListedReason> {
        // autopilot is not asked, and Vault adds only servers without data
        let never = [
            NeedsItsVote::Unhealthy.listed(),
            NeedsItsVote::HealthUnknown { why: NoAnswer::Unknown(String::new()) }.listed(),
            CannotFence::NotMounted { product: &PRODUCT }.listed(),
            CannotFence::StillCounted.listed(),
        ];
        let all = [NeedsItsVote::ALL, CannotFence::ALL, RecoveryOverrun::ALL, VaultDataOutOfReach::ALL].concat();
        all.into_iter().filter(|reason| !never.contains(reason)).collect()
    }

    async fn read(&self, request: &InspectionRequest<'_, Vault>) -> (VaultServers, FenceAnswers) {
        let servers = read_servers(request, VaultLogs::Always).await;
        let newest = request.earlier.as_ref().and_then(EarlierInspection::newest);
        let answers = fence::read(&hosts(request), &servers, request.context.subject.as_ref(), newest).await;
        (servers, answers.joining_only_empty())
    }

    fn plan(&self, case: &Case<'_, Vault>, answers: &FenceAnswers, refusals: &mut Refusals) -> VaultFencePlan {
        let (advice, mut late) =
            fence::judge(&PRODUCT, self.reading(case), answers, case.context, case.earlier, refusals);
        // it is stopped all the same, since it may unseal itself
        late.hidden.extend(case.servers.named(case.context.subject.as_ref()).and_then(out_of_reach));
        VaultFencePlan { advice, late }
    }
}

impl VaultFence {
    /// The input of the advice. It counts only the leaders of the recovered cluster, and that of the returned server.
    fn reading(&self, Case { servers, earlier, context, .. }: &Case<'_, Vault>) -> ClusterReading {
        let back = context.subject.as_slice();
        let old: Vec<RaftMember> = earlier.members.iter().cloned().chain(self.restored.members()).collect();
        let is_ours = |member: &RaftMember| {
            old.iter().any(|known| known.id == member.id || known.address == member.address)
                || servers.iter().any(|server| !server.is_in(back) && server.rpc_address == member.address)
        };
        let is_lost = |address: &String| earlier.was_at(&self.lost, address);
        let mut now = cluster(servers);
        for (reading, server) in now.servers.iter_mut().zip(servers.iter()) {
            let members = &server.own.copy.servers;
            let is_foreign = server.is_in(back) && !members.is_empty() && !members.iter().any(is_ours);
            reading.role = if is_foreign { ServerRole::Outsider } else { ServerRole::Server };
            // a survivor that the lost servers have taken over may never serve by itself again
            let is_led = server.own.request == Some(ServingState::Ok) && !server.own.follows.iter().any(is_lost);
            reading.leader.take_if(|_| !server.is_in(back) && !is_led);
        }
        now
    }
}

/// The reason why the data of a server may lie elsewhere than where a fence looks.
fn out_of_reach(server: &VaultServer) -> Option<VaultDataOutOfReach> {
    let is_unread = server.own.settings_trouble.is_some() || server.volume.error.is_some();
    let unmounted = if server.reading.has_obstacle(Cause::NOT_MOUNTED) { server.reading.why.clone() } else { None };
    unmounted.or(if is_unread { server.own.unread.clone() } else { None }).map(|why| VaultDataOutOfReach::Data { why })
}

reasons! {
    /// A fence can only stop the server.
    pub enum VaultDataOutOfReach {
        /// The data of the returned server is not found.
        Data { why: String } as SplitBrain =>
            "Vault is stopped, but its data may lie elsewhere: {why}. Repair that and try the pending fence again, or \
             move vault.db and raft aside and close it";
    }
}
