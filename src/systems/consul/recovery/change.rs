//! The ways for a runbook that has its own guards, such as `consul/single-server-restart`.

use super::{guards, read_settings, safety_copies};
use crate::consul::Consul;
use crate::consul::model::ConsulServers;
use crate::consul::settings::ConsulChecks;
use crate::consul::{risks, state};
use crate::raft::refusals::{NoRoom, WouldNotStart};
use crate::raft::safety_copy::{self, SafetyCopies};
use crate::recovery::only_with;
use crate::recovery::{Case, Recovery};
use crate::refusal::{ListedReason, Refusals};
use crate::system::InspectionRequest;
use refloat_quorum::HostSet;

/// Reads only the settings.
pub struct ConsulSettings;

impl Recovery for ConsulSettings {
    type Product = Consul;
    type Answers = ();
    type Plan = ();

    fn reasons() -> Vec<ListedReason> {
        guards::reasons(ConsulChecks::FOR_READS)
    }

    async fn read(&self, request: &InspectionRequest<'_, Consul>) -> (ConsulServers, ()) {
        (read_settings(request, ConsulChecks::FOR_READS).await.1, ())
    }

    fn plan(&self, case: &Case<'_, Consul>, (): &(), refusals: &mut Refusals) {
        guards::check(case, ConsulChecks::FOR_READS, refusals);
    }
}

/// Also checks that each server would start again, and has room for a backup.
pub struct ConsulChange {
    pub copy: safety_copy::SafetyCopyParams,
}

#[derive(Default)]
pub struct ConsulChangeAnswers {
    sizes: safety_copy::DataSizes,
    /// The reasons why a server would not start again.
    against_start: Refusals,
}

pub struct ConsulChangePlan {
    pub to_back_up: HostSet,
    pub safety_copies: SafetyCopies,
}

impl Recovery for ConsulChange {
    type Product = Consul;
    type Answers = ConsulChangeAnswers;
    type Plan = ConsulChangePlan;

    fn reasons() -> Vec<ListedReason> {
        [WouldNotStart::ALL, &only_with("safety_copy", NoRoom::ALL), &guards::reasons(ConsulChecks::FOR_WRITES)]
            .concat()
    }

    async fn read(&self, request: &InspectionRequest<'_, Consul>) -> (ConsulServers, ConsulChangeAnswers) {
        let (hosts, mut servers) = read_settings(request, ConsulChecks::FOR_WRITES).await;
        state::read_last_entries(&hosts, &mut servers).await;
        let (sizes, against_start) = tokio::join!(
            safety_copy::read(&hosts, &servers, &self.copy, false),
            risks::would_not_start(request, &servers, None)
        );
        (servers, ConsulChangeAnswers { sizes, against_start })
    }

    fn plan(
        &self,
        case: &Case<'_, Consul>,
        answers: &ConsulChangeAnswers,
        refusals: &mut Refusals,
    ) -> ConsulChangePlan {
        guards::check(case, ConsulChecks::FOR_WRITES, refusals);
        refusals.append(&answers.against_start);
        let all = case.servers.names();
        ConsulChangePlan {
            safety_copies: safety_copies(case, &answers.sizes, &self.copy, &all, &all, refusals),
            to_back_up: all,
        }
    }
}
