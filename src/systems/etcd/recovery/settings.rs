//! Reads only the settings, for `etcd/server`. It changes nothing.

use super::guards;
use crate::etcd::cluster::EtcdCluster;
use crate::etcd::model::EtcdServers;
use crate::etcd::refusals::EtcdProblem;
use crate::etcd::{Etcd, settings, words};
use crate::host::NoAnswer;
use crate::raft::census::UnseenServers;
use crate::recovery::{Case, Recovery};
use crate::refusal::{ListedReason, RefusalReason as _, Refusals};
use crate::system::InspectionRequest;

pub struct EtcdSettings;

pub struct EtcdSettingsPlan {
    /// The settings, for people.
    pub table: String,
    pub needless: Refusals,
}

impl Recovery for EtcdSettings {
    type Product = Etcd;
    type Answers = ();
    type Plan = EtcdSettingsPlan;

    fn reasons() -> Vec<ListedReason> {
        vec![EtcdProblem::ProgramsUnknown { why: NoAnswer::Unknown(String::new()) }.listed()]
    }

    async fn read(&self, request: &InspectionRequest<'_, Etcd>) -> (EtcdServers, ()) {
        (EtcdServers { all: settings::read_all(request).await, gaps: UnseenServers::default() }, ())
    }

    fn plan(&self, case: &Case<'_, Etcd>, (): &(), refusals: &mut Refusals) -> EtcdSettingsPlan {
        let mut unknown = Refusals::default();
        for server in &case.servers.all {
            unknown.of_host(&server.reading.name, server.own.settings.unknown.clone());
        }
        let mut needless = Refusals::default();
        guards::overrule(unknown, &EtcdCluster::of(case), refusals, &mut needless);
        EtcdSettingsPlan { table: words::overview(&case.servers.all), needless }
    }
}
