//! Vault. `settings` reads how each server is set up, and `state` how it is doing. `survey` and `ways` say
//! what the advice means for its runbooks.

mod config;
mod members;
mod model;
mod seal;
mod server;
mod settings;
mod state;
mod survey;
mod ways;

pub use state::ending;

use super::host::Host;
use super::raft::{census, fence, force, safety_copy};
use super::system::{Picture, Refusals, Request, System};
use super::words::table;
use model::{Cluster, PRODUCT, Params, Targets, Way};
use refloat_quorum::{self as quorum, Advice};
use server::{Server, cluster, nodes, those};

pub struct Vault;

fn overview(servers: &[Server]) -> String {
    let row = |it: &Server| {
        let [version, id] = [&it.seen.status.version, &it.node_id].map(|it| it.clone().unwrap_or("?".into()));
        let (name, own) = (&it.reading.name, &it.seen.subject);
        [name, &version, &it.seal, &own.service, &own.data_dir, &it.http_addr, &it.rpc_address, &id].map(String::clone)
    };
    let unread =
        servers.iter().filter_map(|it| Some(format!("{} not read: {}\n", it.reading.name, it.unread.as_ref()?)));
    let head = ["server", "Vault", "seal", "service", "data", "API", "Raft", "node ID"];
    table(head, servers.iter().map(row)) + &unread.collect::<String>()
}

impl System for Vault {
    const NAME: &'static str = "vault";
    const WAYS: &'static [(&'static str, Way)] = &[
        ("settings", Way::Settings),
        ("start", Way::Start),
        ("readdress", Way::Readdress),
        ("rejoin", Way::Rejoin),
        ("remove", Way::Remove),
        ("force", Way::Force),
        ("restore", Way::Restore),
        ("fence", Way::Fence),
    ];

    type Way = Way;
    type Params = Params;
    type Vars = server::Vars;
    type Read = (Vec<Server>, Advice, force::Read, fence::Read, safety_copy::Read);
    type Server = Server;
    type Cluster = Cluster;
    type Targets = Targets;

    async fn read(request @ Request { hosts, way, params, context }: &Request<'_, Self>) -> Self::Read {
        let mut servers = settings::read(hosts).await;
        let hosts: Vec<Host<'_>> = hosts.iter().map(|(host, _)| host.clone()).collect();
        let (mut advice, mut force, mut fence, mut sizes) = Default::default();
        if *way != Some(Way::Settings) {
            state::read(&hosts, &mut servers, way.is_none()).await;
            let gaps = census::gaps(request, &hosts, servers.iter().map(|it| &it.reading).collect()).await;
            for it in &mut servers {
                it.seen.gaps = gaps.clone();
            }
            let only = Some(params.only.clone()).filter(|only| !only.is_empty());
            let lost = (*way == Some(Way::Force)).then(|| params.force.lost.clone());
            advice = quorum::advise(&quorum::Cluster { only, lost, ..cluster(&servers) });
        }
        match way {
            Some(Way::Force) => force = force::read(&hosts, &nodes(&servers), &advice, &params.force).await,
            Some(Way::Fence) => fence = fence::read(&hosts, &nodes(&servers), context).await.joining_only_empty(),
            _ => {}
        }
        if matches!(way, Some(Way::Start | Way::Readdress | Way::Force)) {
            sizes = safety_copy::read(&hosts, &nodes(&servers), &params.force.copy, *way != Some(Way::Start)).await;
        }
        (servers, advice, force, fence, sizes)
    }

    fn judge(Request { way, params, context, .. }: &Request<'_, Self>, read: Self::Read) -> Picture<Self> {
        let (servers, advice, force, fence, sizes) = read;
        let threshold = servers.iter().find_map(|it| it.seen.status.t.filter(|keys| *keys > 0));
        let found = Cluster { advice: advice.clone(), overview: overview(&servers), threshold, ..Cluster::default() };
        let (targets, refusals) =
            (Targets { up: those(&servers, |it| it.seen.is_up), ..Targets::default() }, Refusals::default());
        let mut plan = ways::Plan { servers: &servers, params, advice: &advice, found, targets, refusals };
        match way {
            Some(Way::Settings) if params.will_change => plan.supported(params.needs_raft),
            None | Some(Way::Settings | Way::Fence) => {}
            Some(way) => plan.supported(*way != Way::Start),
        }
        match way {
            None => survey::judge(&servers, &mut plan.found),
            Some(Way::Start) if plan.refusals.0.is_empty() => plan.start(),
            Some(Way::Readdress) if plan.refusals.0.is_empty() => plan.readdress(),
            Some(Way::Rejoin) if plan.refusals.0.is_empty() => plan.rejoin(),
            Some(Way::Remove) if plan.refusals.0.is_empty() => plan.remove(),
            Some(Way::Force) => plan.force(force, &context.run),
            Some(Way::Restore) => plan.restore(),
            Some(Way::Fence) => plan.fence(&fence, context),
            Some(_) => {}
        }
        let ways::Plan { mut found, targets, mut refusals, .. } = plan;
        let restarted = if *way == Some(Way::Start) { &[] } else { &targets.waking[..] };
        let work = safety_copy::Work { product: &PRODUCT, params: &params.force.copy, restarted, run: &context.run };
        found.safety_copies = sizes.plan(&work, &targets.force.to_back_up, &mut refusals);
        found.forced.kib = sizes.kib(targets.force.newest.as_ref());
        let needs = if *way == Some(Way::Force) { targets.waking.clone() } else { Vec::new() };
        Picture { servers, cluster: found, targets, refusals, needs }
    }
}
