//! Gives the only voter its new address, for `vault/new-address`: it restarts with a peers.json that has that address.

use super::guards::{self, NeededStorage};
use super::{VaultLogs, advise, hosts, read_servers, safety_copies};
use crate::proposal;
use crate::raft::refusals::{NoRoom, WouldNotStart};
use crate::raft::safety_copy::{self, DataSizes, SafetyCopies, SafetyCopyParams};
use crate::recovery::{Case, Recovery};
use crate::refusal::{ListedReason, Refusals};
use crate::system::InspectionRequest;
use crate::vault::refusals::CannotRestartVault;
use crate::vault::server::VaultServers;
use crate::vault::{Vault, risks};
use refloat_quorum::{Advice, HostSet};

pub struct VaultMove {
    pub copy: SafetyCopyParams,
}

#[derive(Default)]
pub struct VaultMoveAnswers {
    sizes: DataSizes,
    /// The reasons why a server would not start again.
    against_start: Refusals,
}

#[derive(Default)]
pub struct VaultMovePlan {
    pub advice: Advice,
    pub needless: Refusals,
    /// The only voter, if it has moved.
    pub moved: HostSet,
    pub to_back_up: HostSet,
    pub safety_copies: SafetyCopies,
}

impl Recovery for VaultMove {
    type Product = Vault;
    type Answers = VaultMoveAnswers;
    type Plan = VaultMovePlan;

    fn reasons() -> Vec<ListedReason> {
        [
            VaultNeedsNoMove::ALL,
            // the advice moves no server that needs a repair
            CannotRestartVault::ALL,
            NoRoom::ALL,
            WouldNotStart::ALL,
            &guards::setup_reasons(NeededStorage::Raft),
        ]
        .concat()
    }

    async fn read(&self, request: &InspectionRequest<'_, Vault>) -> (VaultServers, VaultMoveAnswers) {
        let servers = read_servers(request, VaultLogs::Always).await;
        let sizes = safety_copy::read(&hosts(request), &servers, &self.copy, true).await;
        let against_start = risks::can_stop(request, &servers, None).await;
        (servers, VaultMoveAnswers { sizes, against_start })
    }

    fn plan(&self, case: &Case<'_, Vault>, answers: &VaultMoveAnswers, refusals: &mut Refusals) -> VaultMovePlan {
        let advice = advise(case);
        guards::setup(case.servers, NeededStorage::Raft, refusals);
        if !refusals.is_empty() {
            let needless = proposal::unjudged(advice.state, refusals);
            return VaultMovePlan { advice, needless, ..VaultMovePlan::default() };
        }
        let moved = advice.readdress.hosts.clone();
        let mut needless = Refusals::default();
        needless.when(moved.is_empty(), VaultNeedsNoMove::NotMoved);
        guards::restart(case.servers, &moved, refusals);
        refusals.append(&answers.against_start.among(&moved));
        let to_back_up = moved.union(&advice.readdress.backup);
        let safety_copies = safety_copies(case, &answers.sizes, &self.copy, &to_back_up, &moved, refusals);
        VaultMovePlan { advice, needless, moved, to_back_up, safety_copies }
    }
}

reasons! {
    /// No address must change.
    pub enum VaultNeedsNoMove {
        /// No lone voter has a new address.
        NotMoved as WrongTarget =>
            "no server is the only voter, at a new address and able to start. vault/rejoin moves one of several, \
             and `refloat diagnose` says what keeps one from starting";
    }
}
