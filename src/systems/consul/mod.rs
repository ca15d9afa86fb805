//! Consul. `settings` reads how each server is set up, and `state` how it is doing. `survey` and `ways` say what the
//! advice means for its runbooks.

mod config;
mod data;
mod guards;
mod members;
mod model;
mod settings;
mod state;
mod survey;
mod ways;

pub use config::Config;
pub use model::{Cluster, Params, Server, Targets, Vars, Way};
pub use state::ending;

use super::host::{Host, ask_if, typed};
use super::raft::{Node, census, fence, force, safety_copy, seed};
use super::system::{Picture, Refusals, Request, System};
use super::words::{minus, union};
use model::{PRODUCT, cluster, nodes};

pub struct Consul;

#[derive(Default)]
pub struct Read {
    servers: Vec<Server>,
    force: force::Read,
    sizes: safety_copy::Read,
    fence: fence::Read,
    joins: seed::Joins,
    /// The reasons against the way that only a question of its own shows.
    refusals: Refusals,
}

impl System for Consul {
    const NAME: &'static str = "consul";
    const WAYS: &'static [(&'static str, Way)] = &[
        ("settings", Way::Settings),
        ("change", Way::Change),
        ("add", Way::Add),
        ("remove", Way::Remove),
        ("restore", Way::Restore),
        ("ask", Way::Ask),
        ("answer", Way::Answer),
        ("start", Way::Start),
        ("rejoin", Way::Rejoin),
        ("force", Way::Force),
        ("fence", Way::Fence),
    ];

    type Way = Way;
    type Params = Params;
    type Vars = Vars;
    type Read = Read;
    type Server = Server;
    type Cluster = Cluster;
    type Targets = Targets;

    async fn read(request @ Request { hosts, way, params, context }: &Request<'_, Self>) -> Read {
        let mut read = Read::default();
        if matches!(way, Some(Way::Answer | Way::Start)) {
            for (host, _) in hosts {
                let server = typed::<Server>(context.before["each"][host.name].clone());
                read.refusals.when(server.is_err(), format!("{}: no earlier inspection has read it", host.name));
                read.servers.push(server.unwrap_or_default());
            }
        } else {
            let datacenter = context.before["datacenter"].as_str().or(params.datacenter.as_deref());
            read.servers = settings::read(hosts, params, *way, datacenter).await;
        }
        let hosts: Vec<Host<'_>> =
            hosts.iter().zip(&read.servers).map(|((host, _), it)| it.client(host, params)).collect();
        match way {
            Some(Way::Settings | Way::Change | Way::Restore | Way::Start) => {}
            Some(Way::Add | Way::Remove) => state::read_gossip(&hosts, &mut read.servers).await,
            Some(Way::Answer) => state::read_answer(&hosts, &mut read.servers, context).await,
            _ => state::read(&hosts, &mut read.servers, *way).await,
        }
        let readings: Vec<_> = read.servers.iter().map(|it| it.reading.clone()).collect();
        let compared = ask_if(way.is_none(), data::compare(&hosts, &mut read.servers, params));
        let (gaps, _) = tokio::join!(census::gaps(request, &hosts, readings.iter().collect()), compared);
        for it in &mut read.servers {
            it.seen.gaps = gaps.clone();
        }
        let nodes: Vec<Node> = nodes(&read.servers);
        if matches!(way, Some(Way::Change | Way::Start | Way::Rejoin | Way::Force)) {
            read.sizes = safety_copy::read(&hosts, &nodes, &params.force.copy, *way == Some(Way::Force)).await;
        }
        if *way == Some(Way::Force) {
            let advice = ways::advise_force(&read.servers, params);
            let (shared, own) = (
                force::read(&hosts, &nodes, &advice, &params.force),
                guards::can_restart(&hosts, &read.servers, params),
            );
            (read.force, read.refusals) = tokio::join!(shared, own);
        } else if *way == Some(Way::Fence) {
            read.fence = fence::read(&hosts, &nodes, context).await;
            read.refusals = guards::stays_healthy(&hosts, &read.servers, params, context).await;
        } else if *way == Some(Way::Restore) {
            let addresses = read.servers.iter().map(|it| &it.rpc_address);
            read.joins = seed::joins::<Self>(request.hosts.iter().zip(addresses).collect()).await;
        }
        read
    }

    fn judge(Request { way, params, context, .. }: &Request<'_, Self>, read: Read) -> Picture<Self> {
        let Read { servers, force, sizes, fence, joins, refusals: mut more } = read;
        let (mut found, mut targets, mut refusals) =
            (Cluster::of(&servers, params), Targets::of(&servers, params), Refusals::default());
        let mut needs = union(&[&params.changed, &params.new, &params.left]);
        guards::settings(&servers, params, *way, &mut refusals);
        match way {
            None => survey::judge(&servers, params, &mut found),
            Some(Way::Settings) => {}
            Some(Way::Change) => targets.force.to_back_up = model::those(&servers, |_| true),
            Some(Way::Add) => guards::add(&servers, params, &targets, &mut refusals),
            Some(Way::Remove) => guards::remove(&servers, params, &targets, &mut found, &mut refusals),
            Some(Way::Restore) => {
                guards::restore(&servers, params, &mut refusals);
                found.seed = ways::restore(&servers, &joins, context, &mut targets);
                more = joins.refusals;
            }
            Some(Way::Ask) => ways::ask(&servers, params, &mut found, &mut targets),
            Some(Way::Answer) => {
                found.answer =
                    servers.iter().find(|it| context.subject.as_ref() == Some(it.name())).map(|it| it.reading.clone());
            }
            Some(Way::Start) => ways::start(&servers, params, context, &mut found, &mut targets, &mut refusals),
            Some(Way::Rejoin) => {
                needs.clone_from(&params.failed);
                ways::rejoin(&servers, params, &mut found, &mut targets, &mut refusals);
            }
            Some(Way::Force) => {
                needs = minus(&model::those(&servers, |_| true), &params.force.lost);
                found.advice = ways::advise_force(&servers, params);
                let is_old = guards::reads_peers(&servers, params, &found.advice, &mut refusals) == 2;
                let (nodes, advice, cluster) = (&nodes(&servers), &found.advice, found.datacenter.as_deref());
                let asked = force::Force {
                    product: &PRODUCT,
                    nodes,
                    advice,
                    params: &params.force,
                    cluster,
                    run: &context.run,
                };
                (found.forced, targets.force) = asked.judge(force, &mut refusals);
                // with protocol 2, peers.json lists only addresses
                found.forced.peers.iter_mut().filter(|_| is_old).for_each(|peer| *peer = peer["address"].take());
            }
            Some(Way::Fence) => {
                (found.advice, found.late) = fence::judge(&PRODUCT, cluster(&servers), &fence, context, &mut refusals);
                ways::leave(&servers, context, &mut found.late);
                more.0.retain(|_| found.late.due && refusals.0.is_empty());
            }
        }
        refusals.0.append(&mut more.0);
        let restarted = match way {
            Some(Way::Force) => &needs[..],
            Some(Way::Change) => &targets.force.to_back_up,
            _ => &[],
        };
        let work = safety_copy::Work { product: &PRODUCT, params: &params.force.copy, restarted, run: &context.run };
        found.safety_copies = sizes.plan(&work, &targets.force.to_back_up, &mut refusals);
        found.forced.kib = sizes.kib(targets.force.newest.as_ref());
        Picture { servers, cluster: found, targets, refusals, needs }
    }
}
