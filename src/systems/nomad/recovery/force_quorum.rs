//! Forces a quorum, for `nomad/quorum-loss`: the survivors restart with a peers.json that lists only them.
//!
//! [`force`] has the rules that hold for every product with this Raft library. [`guards::can_read_peers`] adds what
//! Nomad needs to stop, and to read that file. [`super::fence`] deals with the lost servers that come back.

use super::{guards, in_region, read_for_change, safety_copies};
use crate::nomad::Nomad;
use crate::nomad::model::{NomadRegion, NomadServers, PRODUCT};
use crate::nomad::refusals::{CannotRestartNomad, CannotRunNomad};
use crate::nomad::settings::LogsToRead;
use crate::nomad::{risks, workload};
use crate::raft::force::{self, ForcedOutput, ForcedQuorum};
use crate::raft::given_up;
use crate::raft::safety_copy::{self, DataSizes, SafetyCopies};
use crate::recovery::{Case, Recovery, except};
use crate::refusal::{ListedReason, Refusals};
use crate::system::InspectionRequest;
use refloat_quorum::{self as quorum, Advice, HostSet};

pub struct NomadForce {
    /// The lost servers, the place of the backup, and the params that overrule a refusal.
    pub params: force::ForceParams,
}

#[derive(Default)]
pub struct NomadForceAnswers {
    raft: force::ForceAnswers,
    sizes: DataSizes,
    /// The reasons why a survivor would not start again.
    against_start: Refusals,
}

pub struct NomadForcePlan {
    pub survivors: HostSet,
    pub advice: Advice,
    /// The entries of peers.json, the question, and the note for a late fence.
    pub forced: ForcedOutput,
    pub targets: force::ForceTargets,
    pub safety_copies: SafetyCopies,
}

impl Recovery for NomadForce {
    type Product = Nomad;
    type Answers = NomadForceAnswers;
    type Plan = NomadForcePlan;

    fn reasons() -> Vec<ListedReason> {
        let of_survivors = except(CannotRunNomad::ALL, &[CannotRunNomad::OtherRegion]);
        [&force::REASONS.concat(), &of_survivors, CannotRestartNomad::ALL, &guards::reasons()].concat()
    }

    async fn read(&self, request: &InspectionRequest<'_, Nomad>) -> (NomadRegion, NomadForceAnswers) {
        let (hosts, mut region) = read_for_change(request, LogsToRead::All).await;
        given_up::read(&hosts, &mut region.servers).await;
        workload::read_work(&hosts, &mut region.servers).await;
        let sizes = safety_copy::read(&hosts, &region, &self.params.copy, true).await;
        let against_start = risks::can_stop(request, &region, None).await;
        let raft = force::read(&hosts, &region, &self.advise(&region), &self.params).await;
        (region, NomadForceAnswers { raft, sizes, against_start })
    }

    fn plan(&self, case: &Case<'_, Nomad>, answers: &NomadForceAnswers, refusals: &mut Refusals) -> NomadForcePlan {
        let servers = case.servers;
        let advice = self.advise(servers);
        guards::check(case, &advice, refusals);
        let to_stop = in_region(servers, &advice);
        let survivors = to_stop.without(&self.params.lost);
        guards::can_read_peers(servers, &survivors, &to_stop, refusals);
        let asked = ForcedQuorum {
            product: &PRODUCT,
            servers,
            advice: &advice,
            params: &self.params,
            cluster: servers.name.as_deref(),
            run: &case.context.run,
        };
        let (mut forced, targets) = asked.judge(&answers.raft, refusals);
        forced.kib = answers.sizes.kib(targets.newest.as_ref());
        refusals.append(&answers.against_start.among(&survivors));
        let safety_copies =
            safety_copies(case, &answers.sizes, &self.params.copy, &targets.to_back_up, &survivors, refusals);
        NomadForcePlan { survivors, advice, forced, targets, safety_copies }
    }
}

impl NomadForce {
    fn advise(&self, servers: &NomadServers) -> Advice {
        quorum::advise(&quorum::ClusterReading { lost: Some(self.params.lost.clone()), ..servers.cluster(&PRODUCT) })
    }
}
