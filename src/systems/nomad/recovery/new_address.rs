//! Tells Raft the new address of the only voter, for `nomad/new-address`. The server restarts with a peers.json.

use super::{guards, read_for_change, safety_copies};
use crate::nomad::Nomad;
use crate::nomad::model::{NomadRegion, cluster};
use crate::nomad::refusals::{CannotRestartNomad, CannotRunNomad, UnplacedNomad};
use crate::nomad::risks;
use crate::nomad::settings::LogsToRead;
use crate::raft::refusals::{NoRoom, WouldNotStart};
use crate::raft::safety_copy::{self, DataSizes, SafetyCopies, SafetyCopyParams};
use crate::recovery::{Case, Recovery, except, only_with};
use crate::refusal::{ListedReason, Refusals};
use crate::system::InspectionRequest;
use refloat_quorum::{self as quorum, Advice, HostSet};

pub struct NomadReaddress {
    pub copy: SafetyCopyParams,
}

#[derive(Default)]
pub struct NomadReaddressAnswers {
    sizes: DataSizes,
    /// The reasons why a server would not start again.
    against_start: Refusals,
}

pub struct NomadReaddressPlan {
    pub advice: Advice,
    /// The server with the newest copy.
    pub moved: HostSet,
    pub to_back_up: HostSet,
    pub safety_copies: SafetyCopies,
}

impl Recovery for NomadReaddress {
    type Product = Nomad;
    type Answers = NomadReaddressAnswers;
    type Plan = NomadReaddressPlan;

    fn reasons() -> Vec<ListedReason> {
        [
            &except(CannotRunNomad::ALL, &[CannotRunNomad::Silent, CannotRunNomad::OtherRegion]),
            CannotRestartNomad::ALL,
            UnplacedNomad::ALL,
            WouldNotStart::ALL,
            &only_with("safety_copy", NoRoom::ALL),
            &guards::reasons(),
        ]
        .concat()
    }

    async fn read(&self, request: &InspectionRequest<'_, Nomad>) -> (NomadRegion, NomadReaddressAnswers) {
        let (hosts, region) = read_for_change(request, LogsToRead::All).await;
        let sizes = safety_copy::read(&hosts, &region, &self.copy, false).await;
        let against_start = risks::can_stop(request, &region, None).await;
        (region, NomadReaddressAnswers { sizes, against_start })
    }

    fn plan(
        &self,
        case: &Case<'_, Nomad>,
        answers: &NomadReaddressAnswers,
        refusals: &mut Refusals,
    ) -> NomadReaddressPlan {
        let advice = quorum::advise(&cluster(case.servers));
        guards::check(case, &advice, refusals);
        let moved = HostSet::of(&advice.newest);
        guards::can_read_peers(case.servers, &moved, &moved, refusals);
        guards::have_address(case.servers, &moved, refusals);
        refusals.append(&answers.against_start.among(&moved));
        let to_back_up = moved.union(&advice.readdress.backup);
        let safety_copies = safety_copies(case, &answers.sizes, &self.copy, &to_back_up, &moved, refusals);
        NomadReaddressPlan { advice, moved, to_back_up, safety_copies }
    }
}
