//! Fences a server that a forced quorum has given up, when it comes back.
//!
//! The duty of that run takes [`NomadFence`] at once. `nomad/fence-returned` first takes [`NomadReturned`], which
//! finds the run's facts in the survivors' note. [`fence`] has the rules.

use super::{command, guards, read_for_change, read_servers};
use crate::nomad::Nomad;
use crate::nomad::model::{NomadRegion, NomadServer, PRODUCT, cluster};
use crate::nomad::refusals::CannotChangeNomad;
use crate::nomad::settings::LogsToRead;
use crate::nomad::workload;
use crate::outputs::LateFenceCommands;
use crate::raft::earlier::EarlierInspection;
use crate::raft::fence::{self, LateFenceOutput};
use crate::raft::force::{ForceTargets, ForcedOutput};
use crate::raft::given_up;
use crate::raft::refusals::{CannotFence, NeedsItsVote, NotGivenUp};
use crate::recovery::{Case, Recovery};
use crate::refusal::{ListedReason, Refusals};
use crate::system::InspectionRequest;
use refloat_quorum::{self as quorum, Advice, HostSet};

/// Finds the servers in the note of the last forced quorum.
pub struct NomadReturned {
    pub lost: HostSet,
}

pub struct NomadReturnedPlan {
    pub advice: Advice,
    /// The facts of the forced quorum, from its note.
    pub forced: ForcedOutput,
    pub targets: ForceTargets,
}

impl Recovery for NomadReturned {
    type Product = Nomad;
    type Answers = ();
    type Plan = NomadReturnedPlan;

    fn reasons() -> Vec<ListedReason> {
        [NotGivenUp::ALL, &guards::reasons()].concat()
    }

    async fn read(&self, request: &InspectionRequest<'_, Nomad>) -> (NomadRegion, ()) {
        let (hosts, mut region) = read_for_change(request, LogsToRead::All).await;
        given_up::read(&hosts, &mut region.servers).await;
        (region, ())
    }

    fn plan(&self, case: &Case<'_, Nomad>, (): &(), refusals: &mut Refusals) -> NomadReturnedPlan {
        let advice = Advice { lost: self.lost.clone(), ..quorum::advise(&cluster(case.servers)) };
        guards::check(case, &advice, refusals);
        let (forced, targets) = given_up::recall(case.servers, &self.lost);
        NomadReturnedPlan { advice, forced, targets }
    }
}

/// Judges the host of the step, as the cluster is now.
pub struct NomadFence;

#[derive(Default)]
pub struct NomadFenceAnswers {
    raft: fence::FenceAnswers,
    /// Autopilot's reason why the cluster needs the returned server.
    unhealthy: Option<NeedsItsVote>,
}

pub struct NomadFencePlan {
    pub advice: Advice,
    pub late: LateFenceOutput,
}

impl Recovery for NomadFence {
    type Product = Nomad;
    type Answers = NomadFenceAnswers;
    type Plan = NomadFencePlan;

    fn reasons() -> Vec<ListedReason> {
        [NeedsItsVote::ALL, CannotFence::ALL, CannotLeaveNomad::ALL, &guards::change_reasons()].concat()
    }

    async fn read(&self, request: &InspectionRequest<'_, Nomad>) -> (NomadRegion, NomadFenceAnswers) {
        let (hosts, mut region) = read_servers(request, LogsToRead::All).await;
        workload::read_work(&hosts, &mut region.servers).await;
        let newest = request.earlier.as_ref().and_then(EarlierInspection::newest);
        let returned = request.context.subject.as_ref();
        let raft = fence::read(&hosts, &region, returned, newest).await;
        let leaves = |address: &str| region.named(returned).is_some_and(|server| server.rpc_address == address);
        let unhealthy = fence::unhealthy(&hosts, "nomad", leaves, newest).await;
        (region, NomadFenceAnswers { raft, unhealthy })
    }

    fn plan(&self, case: &Case<'_, Nomad>, answers: &NomadFenceAnswers, refusals: &mut Refusals) -> NomadFencePlan {
        let Case { servers, earlier, context, .. } = case;
        let (advice, mut late) = fence::judge(&PRODUCT, cluster(servers), &answers.raft, context, earlier, refusals);
        if let Some(returned) = servers.named(context.subject.as_ref())
            && late.due
        {
            if refusals.is_empty() {
                refusals.extend(answers.unhealthy.clone());
            }
            can_leave(servers, returned, &advice, refusals);
            late.name.clone_from(&returned.own.node_name);
            late.commands = commands(servers.named(earlier.newest()), &late);
        }
        NomadFencePlan { advice, late }
    }
}

/// Refuses unless a returned server can be stopped, and taken out of Raft.
fn can_leave(servers: &[NomadServer], returned: &NomadServer, advice: &Advice, refusals: &mut Refusals) {
    let host = &returned.name;
    refusals.when(advice.members.is_empty(), CannotLeaveNomad::MembersUnread);
    guards::can_change(servers, std::slice::from_ref(host), refusals);
    let unread = if returned.own.is_server { None } else { returned.settings_error.clone() };
    refusals.extend(unread.map(|why| CannotLeaveNomad::SettingsUnread { host: host.clone(), why }));
    let id_error = if returned.running { None } else { returned.own.id_error.clone() };
    refusals.of_host(host, id_error.map(|why| CannotChangeNomad::IdUnknown { why }));
}

fn commands(survivor: Option<&NomadServer>, late: &LateFenceOutput) -> LateFenceCommands {
    LateFenceCommands {
        client: survivor.map(command).unwrap_or_default(),
        forget: ["server", "force-leave", &late.name].map(Into::into).into(),
        remove: ["operator", "raft", "remove-peer", "-peer-id", &late.id].map(Into::into).into(),
    }
}

reasons! {
    /// A returned server cannot be taken out of Raft.
    pub enum CannotLeaveNomad {
        /// The members of the recovered cluster cannot be read.
        MembersUnread as NoEvidence => "the members of the recovered cluster cannot be read; try again";
        /// The settings of the returned server cannot be read.
        SettingsUnread { host: String, why: String } as NoEvidence =>
            "The settings of {host} cannot all be read: {why}. Correct that, or fence it by hand and close the pending \
             fence";
    }
}
