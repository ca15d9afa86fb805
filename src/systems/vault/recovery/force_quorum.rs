//! Forces a quorum, for `vault/quorum-loss`: the survivors restart with a peers.json that lists only them.
//!
//! [`force`] has the rules that hold for every product with this Raft library. This module adds what Vault needs to
//! stop, and to take its keys again. [`super::fence`] deals with the lost servers that come back.

use super::guards::{self, NeededStorage};
use super::{VaultLogs, hosts, read_servers_and_note, reading, safety_copies};
use crate::raft::force::{self, ForcedOutput, ForcedQuorum};
use crate::raft::safety_copy::{self, DataSizes, SafetyCopies};
use crate::recovery::{Case, Recovery};
use crate::refusal::{ListedReason, Refusals};
use crate::system::InspectionRequest;
use crate::vault::inputs::VaultParams;
use crate::vault::refusals::CannotGiveUpVault;
use crate::vault::server::{PRODUCT, VaultServers};
use crate::vault::state::is_alive;
use crate::vault::{Vault, risks};
use refloat_quorum::{self as quorum, Advice, ClusterReading, HostSet};

pub struct VaultForce {
    /// The lost servers, the place of the backup, and the params that overrule a refusal.
    pub params: force::ForceParams,
}

#[derive(Default)]
pub struct VaultForceAnswers {
    raft: force::ForceAnswers,
    sizes: DataSizes,
    /// The reasons why a survivor would not start again.
    against_start: Refusals,
}

pub struct VaultForcePlan {
    pub survivors: HostSet,
    pub advice: Advice,
    /// The entries of peers.json, the question, and the note for a late fence.
    pub forced: ForcedOutput,
    pub targets: force::ForceTargets,
    pub safety_copies: SafetyCopies,
}

impl Recovery for VaultForce {
    type Product = Vault;
    type Answers = VaultForceAnswers;
    type Plan = VaultForcePlan;

    fn reasons() -> Vec<ListedReason> {
        [
            &force::REASONS.concat(),
            CannotGiveUpVault::ALL,
            &guards::restart_reasons(),
            CannotForceVault::ALL,
            &guards::setup_reasons(NeededStorage::Raft),
        ]
        .concat()
    }

    async fn read(&self, request: &InspectionRequest<'_, Vault>) -> (VaultServers, VaultForceAnswers) {
        let hosts = hosts(request);
        let servers = read_servers_and_note(request, VaultLogs::Always).await;
        let raft = force::read(&hosts, &servers, &self.advise(&servers, &request.params), &self.params).await;
        let sizes = safety_copy::read(&hosts, &servers, &self.params.copy, true).await;
        let against_start = risks::can_stop(request, &servers, None).await;
        (servers, VaultForceAnswers { raft, sizes, against_start })
    }

    fn plan(&self, case: &Case<'_, Vault>, answers: &VaultForceAnswers, refusals: &mut Refusals) -> VaultForcePlan {
        let servers = case.servers;
        let params = &self.params;
        let advice = self.advise(servers, case.params);
        let survivors = servers.names().without(&params.lost);
        guards::setup(servers, NeededStorage::Raft, refusals);
        guards::give_up(servers, &params.lost, &advice, refusals);
        guards::restart(servers, &survivors, refusals);
        guards::each(servers, &survivors, refusals, |server| {
            server.own.copy_error.clone().map(|trouble| CannotForceVault::Unread { trouble })
        });
        let asked =
            ForcedQuorum { product: &PRODUCT, servers, advice: &advice, params, cluster: None, run: &case.context.run };
        let (mut forced, targets) = asked.judge(&answers.raft, refusals);
        // a leader behind a silent host is only a guess; the refusal says what to repair
        forced.needed |= servers.iter().any(|server| is_alive(server, servers));
        forced.kib = answers.sizes.kib(targets.newest.as_ref());
        refusals.append(&answers.against_start);
        let safety_copies =
            safety_copies(case, &answers.sizes, &params.copy, &targets.to_back_up, &survivors, refusals);
        VaultForcePlan { survivors, advice, forced, targets, safety_copies }
    }
}

impl VaultForce {
    fn advise(&self, servers: &VaultServers, shared: &VaultParams) -> Advice {
        quorum::advise(&ClusterReading { lost: Some(self.params.lost.clone()), ..reading(servers, shared) })
    }
}

reasons! {
    /// A survivor has nothing to start from.
    pub enum CannotForceVault {
        /// The log of a survivor cannot be read.
        Unread { trouble: String } as NoEvidence =>
            "{trouble}, so this survivor has no Raft data that can be read. Repair it, or else name it in `lost`";
    }
}
