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
use model::{Params, Server, Servers, Targets, Vars, Way};
use outputs::{Cluster, Each};
use refloat_quorum::ProcessState;
use settings::Logs;

const HOLDS_TOKEN: ReadOnlyScript =
    ReadOnlyScript { name: "token.sh", text: r#"printenv NOMAD_TOKEN | grep -rqaFf - "$1""# };

pub struct Nomad;

pub struct Read {
    servers: Servers,
    region: Option<String>,
    answers: plan::Answers,
}

impl System for Nomad {
    const NAME: &'static str = "nomad";
    const WAYS: &'static [(&'static str, Way)] = &[
        ("settings", Way::Settings),
        ("proof", Way::Proof),
        ("ask", Way::Ask),
        ("start", Way::Start),
        ("add", Way::Add),
        ("rejoin", Way::Rejoin),
        ("restart", Way::Restart),
        ("remove", Way::Remove),
        ("readdress", Way::Readdress),
        ("force", Way::Force),
        ("fence", Way::Fence),
        ("returned", Way::Returned),
        ("restore", Way::Restore),
    ];

    type Way = Way;
    type Params = Params;
    type Vars = Vars;
    type Earlier = EarlierInspection;
    type Read = Read;
    type Server = Each;
    type Cluster = Cluster;
    type Targets = Targets;

    async fn read(
        request @ InspectionRequest { hosts, way, params, context, earlier, .. }: &InspectionRequest<'_, Self>,
    ) -> Read {
        let mut answers = plan::Answers::default();
        let none = EarlierInspection::default();
        let earlier = earlier.as_ref().unwrap_or(&none);
        let (mut servers, region) = match way {
            Some(Way::Start) => {
                (Servers::new(hosts.iter().map(|(host, vars)| as_asked(host, vars, params, earlier)).collect()), None)
            }
            None | Some(Way::Proof | Way::Restart) => {
                settings::read(hosts, earlier.site.as_deref(), Logs::OfStopped).await
            }
            _ => settings::read(hosts, earlier.site.as_deref(), Logs::All).await,
        };
        let hosts: Vec<_> = hosts.iter().zip(servers.iter()).map(|((host, _), it)| client(host, it, params)).collect();
        if !matches!(way, Some(Way::Settings | Way::Start)) {
            sequence::read(request, &hosts, &mut servers, *way).await;
        }
        if matches!(way, None | Some(Way::Returned | Way::Force | Way::Restore)) {
            given_up::read(&hosts, &mut servers).await;
        }
        ask_if(way.is_none() || context.risks || context.copies, kept::read(&hosts, &mut servers, context)).await;
        ask_if(way.is_none(), workload::read(&hosts, &mut servers)).await;
        let may_stop = matches!(way, Some(Way::Remove | Way::Force | Way::Fence | Way::Restore));
        ask_if(may_stop, workload::read_work(&hosts, &mut servers)).await;
        let each = hosts.iter().zip(servers.iter_mut());
        match way {
            None | Some(Way::Settings | Way::Start) => {}
            Some(Way::Restore) => {
                answers.left =
                    Some(join_all(each.map(|(host, it)| snapshot::read(host, it, params)).collect::<Vec<_>>()).await);
                let own = request
                    .hosts
                    .iter()
                    .zip(servers.iter())
                    .filter(|(_, it)| it.own.is_server && it.own.other_region.is_none());
                answers.joins = seed::joins::<Self>(own.map(|(host, it)| (host, &it.rpc_address)).collect()).await;
            }
            Some(Way::Fence) => {
                answers.fence = fence::read(&hosts, &servers, context.subject.as_ref(), earlier.newest()).await;
                let leaves = |at: &str| servers.named(context.subject.as_ref()).is_some_and(|it| it.rpc_address == at);
                answers.unhealthy = fence::unhealthy(&hosts, "nomad", leaves, earlier.newest()).await;
            }
            Some(_) => {
                join_all(each.map(|(host, it)| prepare(host, it, params)).collect::<Vec<_>>()).await;
            }
        }
        if matches!(way, Some(Way::Start | Way::Rejoin | Way::Readdress | Way::Force)) {
            answers.sizes = safety_copy::read(&hosts, &servers, &params.force.copy, *way == Some(Way::Force)).await;
        }
        answers.next_start = risks::can_stop(request, &servers).await;
        if *way == Some(Way::Force) {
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
        for it in read.servers.iter_mut().filter(|it| picture.cluster.late.due && !it.own.is_server) {
            it.has_service = false;
        }
        Inspection { servers: read.servers.all.into_iter().map(Each).collect(), ..picture }
    }

    async fn risks(request: &InspectionRequest<'_, Self>, read: &Self::Read) -> super::system::RiskOutlook {
        crate::risks::outputs::output(&risks::read(request, &read.servers).await)
    }

    fn reasons(way: Way) -> Vec<ListedReason> {
        plan::reasons(way).concat()
    }

    fn examples() -> (Vec<Each>, Vec<Cluster>) {
        outputs::examples()
    }
}

fn client<'a>(host: &InspectedHost<'a>, it: &Server, params: &Params) -> InspectedHost<'a> {
    let env: Vec<_> = it.own.env.iter().map(|(name, value)| (*name, value.as_deref())).collect();
    host.with_env(&env).with_env(&[("NOMAD_TOKEN", params.token.as_deref())])
}

/// Asks what only a change needs. Without a leader, only the files can tell whether the token will work.
async fn prepare(host: &InspectedHost<'_>, it: &mut Server, params: &Params) {
    it.own.lacks_peers_info = !host.path(&format!("{}/peers.info", it.raft_dir)).await.is_ok_and(|file| file.exists);
    it.own.knows_token = match it.reading.leader {
        _ if params.token.is_none() || !it.own.acls => None,
        Some(_) => host.get("nomad", "/v1/operator/raft/configuration?stale").await.ok().map(|it| it.status != 403),
        None => host.within(300).script(HOLDS_TOKEN, &[&it.raft_dir]).await.ok().map(|it| it.exit == 0),
    };
}

/// Lets a named server start again: only that tells whether the reason of its crash is gone.
fn trust_start(it: &mut Server, params: &Params) {
    if it.is_in(&params.named) && (it.has_obstacle(Cause::CRASH) || it.has_obstacle(Cause::CERTIFICATE_EXPIRED)) {
        it.reading.obstacle = None;
    }
}

/// A server as the way `ask` has left it.
fn as_asked(host: &InspectedHost<'_>, vars: &Vars, params: &Params, earlier: &EarlierInspection) -> Server {
    let mut it = Server::on(host, vars.pod.clone());
    if let Some(before) = earlier.each.get(host.name) {
        it.reading = before.reading.clone();
        it.data_dir.clone_from(&before.data_dir);
    }
    if it.is_in(&earlier.targets.paused) {
        it.reading.state = ProcessState::Stopped;
    }
    trust_start(&mut it, params);
    if let Some((_, log)) = params.answers.iter().find(|(asked, _)| asked == host.name) {
        it.reading.log = log.clone();
    }
    it
}
