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
pub use config::ConsulConfig;
pub use model::{ConsulParams, ConsulServer, ConsulTargets, ConsulVars, ConsulWay};
pub use state::ending;

use super::cause::Cause;
use super::host::{InspectedHost, ask_if};
use super::raft::earlier::EarlierInspection;
use super::raft::{fence, force, given_up, kept, safety_copy, seed, sequence};
use super::system::{Inspection, InspectionRequest, System};
use crate::consul::refusals::NoEarlierReading;
use crate::refusal::ListedReason;
use model::{ConsulDetails, ConsulServers};
use outputs::{ConsulOutputs, ConsulServerOutputs};

pub struct Consul;

impl System for Consul {
    const NAME: &'static str = "consul";
    const WAYS: &'static [(&'static str, ConsulWay)] = &[
        ("settings", ConsulWay::Settings),
        ("change", ConsulWay::Change),
        ("add", ConsulWay::Add),
        ("join", ConsulWay::Join),
        ("restart", ConsulWay::Restart),
        ("remove", ConsulWay::Remove),
        ("restore", ConsulWay::Restore),
        ("ask", ConsulWay::Ask),
        ("answer", ConsulWay::Answer),
        ("start", ConsulWay::Start),
        ("rejoin", ConsulWay::Rejoin),
        ("force", ConsulWay::Force),
        ("fence", ConsulWay::Fence),
        ("returned", ConsulWay::Returned),
    ];

    type Way = ConsulWay;
    type Params = ConsulParams;
    type Vars = ConsulVars;
    type Earlier = EarlierInspection<ConsulDetails>;
    type Read = (ConsulServers, plan::Answers);
    type Server = ConsulServerOutputs;
    type Cluster = ConsulOutputs;
    type Targets = ConsulTargets;

    async fn read(
        request @ InspectionRequest { hosts, way, params, context, earlier, .. }: &InspectionRequest<'_, Self>,
    ) -> Self::Read {
        let mut answers = plan::Answers::default();
        let mut servers = ConsulServers::default();
        let none = EarlierInspection::default();
        let earlier = earlier.as_ref().unwrap_or(&none);
        if matches!(way, Some(ConsulWay::Answer | ConsulWay::Start)) {
            for (host, _) in hosts {
                let server = earlier.each.get(host.name).cloned();
                answers.refusals.of_host(host.name, server.is_none().then_some(NoEarlierReading::Earlier));
                servers.all.push(server.unwrap_or_default());
            }
        } else {
            servers.all =
                settings::read(hosts, params, *way, earlier.site.as_deref().or(params.datacenter.as_deref())).await;
        }
        let hosts: Vec<InspectedHost<'_>> =
            hosts.iter().zip(servers.iter()).map(|((host, _), it)| it.client(host, params)).collect();
        match way {
            Some(ConsulWay::Change) => state::read_last_entries(&hosts, &mut servers).await,
            Some(ConsulWay::Settings | ConsulWay::Join | ConsulWay::Restore) => {}
            Some(ConsulWay::Add | ConsulWay::Remove | ConsulWay::Start) => {
                state::read_gossip(&hosts, &mut servers).await
            }
            Some(ConsulWay::Answer) => state::read_answer(&hosts, &mut servers, context).await,
            _ => sequence::read(request, &hosts, &mut servers, *way).await,
        }
        if matches!(way, None | Some(ConsulWay::Returned | ConsulWay::Force | ConsulWay::Restore)) {
            given_up::read(&hosts, &mut servers).await;
        }
        if way.is_none() || context.risks || context.copies {
            kept::read(&hosts, &mut servers, context).await;
        }
        let sizes = ask_if(
            matches!(way, Some(ConsulWay::Change | ConsulWay::Start | ConsulWay::Rejoin | ConsulWay::Force)),
            safety_copy::read(&hosts, &servers, &params.force.copy, *way == Some(ConsulWay::Force)),
        );
        let (sizes, next_start) = tokio::join!(sizes, risks::can_stop(request, &servers));
        (answers.sizes, answers.next_start) = (sizes.unwrap_or_default(), next_start);
        match way {
            None => clients::read(&hosts, &mut servers).await,
            Some(ConsulWay::Force) => {
                let advice = ways::advise_force(&servers, params);
                let shared = force::read(&hosts, &servers, &advice, &params.force);
                (answers.force, answers.refusals) = tokio::join!(shared, guards::can_restart(&hosts, &servers, params));
                clients::read_work(&hosts, &mut servers, &params.force.lost).await;
            }
            Some(ConsulWay::Fence) => {
                answers.fence = fence::read(&hosts, &servers, context.subject.as_ref(), earlier.newest()).await;
                clients::read_work(&hosts, &mut servers, context.subject.as_slice()).await;
                answers.unhealthy = guards::unhealthy(&hosts, &servers, params, earlier).await;
            }
            Some(ConsulWay::Restore) => {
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
        Inspection { servers: servers.all.into_iter().map(ConsulServerOutputs).collect(), ..picture }
    }

    async fn risks(request: &InspectionRequest<'_, Self>, (servers, _): &Self::Read) -> super::system::RiskOutlook {
        crate::risks::outputs::output(&risks::read(request, servers).await)
    }

    fn reasons(way: ConsulWay) -> Vec<ListedReason> {
        plan::reasons(way).concat()
    }

    fn examples() -> (Vec<ConsulServerOutputs>, Vec<ConsulOutputs>) {
        outputs::examples()
    }
}
