//! Consul. `settings` reads how each server is set up, and `state` how it is doing. `survey` and `ways` say what the
//! advice means for its runbooks.

pub mod causes;
mod clients;
mod config;
mod data;
mod guards;
mod members;
pub mod model;
pub mod outputs;
mod plan;
pub mod refusals;
mod restore;
mod risks;
mod settings;
mod state;
mod survey;
mod token;
mod ways;
pub mod words;

pub use clients::DnsFault;
pub use config::Config;
pub use model::{Params, Server, Targets, Vars, Way};
pub use state::ending;

use super::cause::Cause;
use super::host::{InspectedHost, ask_if};
use super::raft::earlier::EarlierInspection;
use super::raft::{fence, force, given_up, kept, safety_copy, seed, sequence};
use super::system::{Inspection, InspectionRequest, System};
use crate::consul::refusals::NotRead;
use crate::refusal::ListedReason;
use model::{Details, Servers};
use outputs::{Cluster, Each};

pub struct Consul;

impl System for Consul {
    const NAME: &'static str = "consul";
    const WAYS: &'static [(&'static str, Way)] = &[
        ("settings", Way::Settings),
        ("change", Way::Change),
        ("add", Way::Add),
        ("join", Way::Join),
        ("restart", Way::Restart),
        ("remove", Way::Remove),
        ("restore", Way::Restore),
        ("ask", Way::Ask),
        ("answer", Way::Answer),
        ("start", Way::Start),
        ("rejoin", Way::Rejoin),
        ("force", Way::Force),
        ("fence", Way::Fence),
        ("returned", Way::Returned),
    ];

    type Way = Way;
    type Params = Params;
    type Vars = Vars;
    type Earlier = EarlierInspection<Details>;
    type Read = (Servers, plan::Answers);
    type Server = Each;
    type Cluster = Cluster;
    type Targets = Targets;

    async fn read(
        request @ InspectionRequest { hosts, way, params, context, earlier, .. }: &InspectionRequest<'_, Self>,
    ) -> Self::Read {
        let mut answers = plan::Answers::default();
        let mut servers = Servers::default();
        let none = EarlierInspection::default();
        let earlier = earlier.as_ref().unwrap_or(&none);
        if matches!(way, Some(Way::Answer | Way::Start)) {
            for (host, _) in hosts {
                let server = earlier.each.get(host.name).cloned();
                answers.refusals.of_host(host.name, server.is_none().then_some(NotRead::Earlier));
                servers.all.push(server.unwrap_or_default());
            }
        } else {
            servers.all =
                settings::read(hosts, params, *way, earlier.site.as_deref().or(params.datacenter.as_deref())).await;
        }
        let hosts: Vec<InspectedHost<'_>> =
            hosts.iter().zip(servers.iter()).map(|((host, _), it)| it.client(host, params)).collect();
        match way {
            Some(Way::Change) => state::read_last_entries(&hosts, &mut servers).await,
            Some(Way::Settings | Way::Join | Way::Restore) => {}
            Some(Way::Add | Way::Remove | Way::Start) => state::read_gossip(&hosts, &mut servers).await,
            Some(Way::Answer) => state::read_answer(&hosts, &mut servers, context).await,
            _ => sequence::read(request, &hosts, &mut servers, *way).await,
        }
        if matches!(way, None | Some(Way::Returned | Way::Force | Way::Restore)) {
            given_up::read(&hosts, &mut servers).await;
        }
        if way.is_none() || context.risks || context.copies {
            kept::read(&hosts, &mut servers, context).await;
        }
        let sizes = ask_if(
            matches!(way, Some(Way::Change | Way::Start | Way::Rejoin | Way::Force)),
            safety_copy::read(&hosts, &servers, &params.force.copy, *way == Some(Way::Force)),
        );
        let (sizes, next_start) = tokio::join!(sizes, risks::can_stop(request, &servers));
        (answers.sizes, answers.next_start) = (sizes.unwrap_or_default(), next_start);
        match way {
            None => clients::read(&hosts, &mut servers).await,
            Some(Way::Force) => {
                let advice = ways::advise_force(&servers, params);
                let shared = force::read(&hosts, &servers, &advice, &params.force);
                (answers.force, answers.refusals) = tokio::join!(shared, guards::can_restart(&hosts, &servers, params));
                clients::read_work(&hosts, &mut servers, &params.force.lost).await;
            }
            Some(Way::Fence) => {
                answers.fence = fence::read(&hosts, &servers, context.subject.as_ref(), earlier.newest()).await;
                clients::read_work(&hosts, &mut servers, context.subject.as_slice()).await;
                answers.unhealthy = guards::unhealthy(&hosts, &servers, params, earlier).await;
            }
            Some(Way::Restore) => {
                let addresses = servers.iter().map(|it| &it.rpc_address);
                answers.joins = seed::joins::<Self>(request.hosts.iter().zip(addresses).collect()).await;
                answers.is_barred = restore::is_barred(&hosts, &servers, params).await;
                answers.crashing = restore::crashing(&hosts, &servers).await;
            }
            _ => {}
        }
        (servers, answers)
    }

    fn judge(
        InspectionRequest { way, params, context, earlier, .. }: &InspectionRequest<'_, Self>,
        (servers, answers): Self::Read,
    ) -> Inspection<Self> {
        let mut picture = plan::plan(
            &servers,
            &answers,
            *way,
            params,
            context,
            earlier.as_ref().unwrap_or(&EarlierInspection::default()),
        );
        if way.is_none() {
            picture.may_pass = survey::judge(&servers, params, context, &mut picture.cluster).has(Cause::ELECTION);
        }
        Inspection { servers: servers.all.into_iter().map(Each).collect(), ..picture }
    }

    async fn risks(request: &InspectionRequest<'_, Self>, (servers, _): &Self::Read) -> super::system::RiskOutlook {
        crate::risks::outputs::output(&risks::read(request, servers).await)
    }

    fn reasons(way: Way) -> Vec<ListedReason> {
        plan::reasons(way).concat()
    }

    fn examples() -> (Vec<Each>, Vec<Cluster>) {
        outputs::examples()
    }
}
