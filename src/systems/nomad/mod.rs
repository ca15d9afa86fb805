//! Nomad. `settings` reads how each server is set up, and `state` how it is doing. `survey` and `ways` say what the
//! advice means for its runbooks.

pub mod causes;
mod data;
mod members;
pub mod model;
pub mod outputs;
mod plan;
pub mod refusals;
mod risks;
mod settings;
mod snapshot;
mod state;
mod survey;
mod ways;
pub mod words;
mod workload;

use futures_util::future::join_all;

use super::cause::Cause;
use super::host::{InspectedHost, ReadOnlyScript, ask_if};
use super::raft::earlier::EarlierInspection;
use super::raft::{fence, force, given_up, kept, safety_copy, seed, sequence};
use super::system::{Inspection, InspectionRequest, System};
use crate::refusal::ListedReason;
use model::{NomadParams, NomadServer, NomadServers, NomadTargets, NomadVars, NomadWay};
use outputs::{NomadOutputs, NomadServerOutputs};
use refloat_quorum::ProcessState;
use settings::LogsToRead;

const HOLDS_TOKEN: ReadOnlyScript =
    ReadOnlyScript { name: "token.sh", text: r#"printenv NOMAD_TOKEN | grep -rqaFf - "$1""# };

pub struct Nomad;

pub struct Read {
    servers: NomadServers,
    region: Option<String>,
    answers: plan::Answers,
}

impl System for Nomad {
    const NAME: &'static str = "nomad";
    const WAYS: &'static [(&'static str, NomadWay)] = &[
        ("settings", NomadWay::Settings),
        ("proof", NomadWay::Proof),
        ("ask", NomadWay::Ask),
        ("start", NomadWay::Start),
        ("add", NomadWay::Add),
        ("rejoin", NomadWay::Rejoin),
        ("restart", NomadWay::Restart),
        ("remove", NomadWay::Remove),
        ("readdress", NomadWay::Readdress),
        ("force", NomadWay::Force),
        ("fence", NomadWay::Fence),
        ("returned", NomadWay::Returned),
        ("restore", NomadWay::Restore),
    ];

    type Way = NomadWay;
    type Params = NomadParams;
    type Vars = NomadVars;
    type Earlier = EarlierInspection;
    type Read = Read;
    type Server = NomadServerOutputs;
    type Cluster = NomadOutputs;
    type Targets = NomadTargets;

    async fn read(
        request @ InspectionRequest { hosts, way, params, context, earlier, .. }: &InspectionRequest<'_, Self>,
    ) -> Read {
        let mut answers = plan::Answers::default();
        let none = EarlierInspection::default();
        let earlier = earlier.as_ref().unwrap_or(&none);
        let (mut servers, region) = match way {
            Some(NomadWay::Start) => (
                NomadServers::new(hosts.iter().map(|(host, vars)| as_asked(host, vars, params, earlier)).collect()),
                None,
            ),
            None | Some(NomadWay::Proof | NomadWay::Restart) => {
                settings::read(hosts, earlier.site.as_deref(), LogsToRead::OfStopped).await
            }
            _ => settings::read(hosts, earlier.site.as_deref(), LogsToRead::All).await,
        };
        let hosts: Vec<_> =
            hosts.iter().zip(servers.iter()).map(|((host, _), server)| client(host, server, params)).collect();
        if !matches!(way, Some(NomadWay::Settings | NomadWay::Start)) {
            sequence::read(request, &hosts, &mut servers, *way).await;
        }
        if matches!(way, None | Some(NomadWay::Returned | NomadWay::Force | NomadWay::Restore)) {
            given_up::read(&hosts, &mut servers).await;
        }
        ask_if(way.is_none() || context.risks || context.copies, kept::read(&hosts, &mut servers, context)).await;
        ask_if(way.is_none(), workload::read(&hosts, &mut servers)).await;
        let may_stop = matches!(way, Some(NomadWay::Remove | NomadWay::Force | NomadWay::Fence | NomadWay::Restore));
        ask_if(may_stop, workload::read_work(&hosts, &mut servers)).await;
        let each = hosts.iter().zip(servers.iter_mut());
        match way {
            None | Some(NomadWay::Settings | NomadWay::Start) => {}
            Some(NomadWay::Restore) => {
                answers.left = Some(
                    join_all(each.map(|(host, server)| snapshot::read(host, server, params)).collect::<Vec<_>>()).await,
                );
                let own = request
                    .hosts
                    .iter()
                    .zip(servers.iter())
                    .filter(|(_, server)| server.own.is_server && server.own.other_region.is_none());
                answers.joins =
                    seed::joins::<Self>(own.map(|(host, server)| (host, &server.rpc_address)).collect()).await;
            }
            Some(NomadWay::Fence) => {
                answers.fence = fence::read(&hosts, &servers, context.subject.as_ref(), earlier.newest()).await;
                let leaves =
                    |at: &str| servers.named(context.subject.as_ref()).is_some_and(|server| server.rpc_address == at);
                answers.unhealthy = fence::unhealthy(&hosts, "nomad", leaves, earlier.newest()).await;
            }
            Some(_) => {
                join_all(each.map(|(host, server)| prepare(host, server, params)).collect::<Vec<_>>()).await;
            }
        }
        if matches!(way, Some(NomadWay::Start | NomadWay::Rejoin | NomadWay::Readdress | NomadWay::Force)) {
            answers.sizes =
                safety_copy::read(&hosts, &servers, &params.force.copy, *way == Some(NomadWay::Force)).await;
        }
        answers.next_start = risks::can_stop(request, &servers).await;
        if *way == Some(NomadWay::Force) {
            answers.force = force::read(&hosts, &servers, &plan::advise_force(&servers, params), &params.force).await;
        }
        Read { servers, region, answers }
    }

    fn judge(
        InspectionRequest { way, params, context, earlier, .. }: &InspectionRequest<'_, Self>,
        mut read: Read,
    ) -> Inspection<Self> {
        let mut picture =
            plan::plan(&read, *way, params, context, earlier.as_ref().unwrap_or(&EarlierInspection::default()));
        if way.is_none() {
            picture.may_pass = survey::judge(&read, params, context, &mut picture.cluster).has(Cause::ELECTION);
        }
        if earlier.is_none() {
            picture.cluster.overview = words::overview(&read.servers);
        }
        // a lost server may come back as a client, whose service stays
        for server in read.servers.iter_mut().filter(|server| picture.cluster.late.due && !server.own.is_server) {
            server.has_service = false;
        }
        Inspection { servers: read.servers.all.into_iter().map(NomadServerOutputs).collect(), ..picture }
    }

    async fn risks(request: &InspectionRequest<'_, Self>, read: &Self::Read) -> super::system::RiskOutlook {
        crate::risks::outputs::output(&risks::read(request, &read.servers).await)
    }

    fn reasons(way: NomadWay) -> Vec<ListedReason> {
        plan::reasons(way).concat()
    }

    fn examples() -> (Vec<NomadServerOutputs>, Vec<NomadOutputs>) {
        outputs::examples()
    }
}

fn client<'a>(host: &InspectedHost<'a>, server: &NomadServer, params: &NomadParams) -> InspectedHost<'a> {
    let env: Vec<_> = server.own.env.iter().map(|(name, value)| (*name, value.as_deref())).collect();
    host.with_env(&env).with_env(&[("NOMAD_TOKEN", params.token.as_deref())])
}

/// Asks what only a change needs. Without a leader, only the files can tell whether the token will work.
async fn prepare(host: &InspectedHost<'_>, server: &mut NomadServer, params: &NomadParams) {
    server.own.lacks_peers_info =
        !host.path(&format!("{}/peers.info", server.raft_dir)).await.is_ok_and(|file| file.exists);
    server.own.knows_token = match server.reading.leader {
        _ if params.token.is_none() || !server.own.acls => None,
        Some(_) => {
            host.get("nomad", "/v1/operator/raft/configuration?stale").await.ok().map(|server| server.status != 403)
        }
        None => host.within(300).script(HOLDS_TOKEN, &[&server.raft_dir]).await.ok().map(|server| server.exit == 0),
    };
}

/// Lets a named server start again: only that tells whether the reason of its crash is gone.
fn trust_start(server: &mut NomadServer, params: &NomadParams) {
    if server.is_in(&params.named)
        && (server.has_obstacle(Cause::CRASH) || server.has_obstacle(Cause::CERTIFICATE_EXPIRED))
    {
        server.reading.obstacle = None;
    }
}

/// A server as the way `ask` has left it.
fn as_asked(
    host: &InspectedHost<'_>,
    vars: &NomadVars,
    params: &NomadParams,
    earlier: &EarlierInspection,
) -> NomadServer {
    let mut server = NomadServer::on(host, vars.pod.clone());
    if let Some(before) = earlier.each.get(host.name) {
        server.reading = before.reading.clone();
        server.data_dir.clone_from(&before.data_dir);
    }
    if server.is_in(&earlier.targets.paused) {
        server.reading.state = ProcessState::Stopped;
    }
    trust_start(&mut server, params);
    if let Some((_, log)) = params.answers.iter().find(|(asked, _)| asked == host.name) {
        server.reading.log = log.clone();
    }
    server
}
