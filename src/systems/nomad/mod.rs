//! Nomad. `settings` reads how each server is set up, and `state` how it is doing. `survey` and `ways` say what the
//! advice means for its runbooks.

mod data;
mod members;
mod model;
mod settings;
mod snapshot;
mod state;
mod survey;
mod ways;

use futures_util::future::join_all;

use super::host::{Host, Script, ask_if, typed};
use super::raft::{Node, census, compare, fence, force, safety_copy, seed};
use super::system::{Context, Picture, Refusals, Request, System};
use super::words::minus;
use model::{Cluster, PRODUCT, Params, Server, Targets, Vars, Way, those};
use refloat_quorum::{self as quorum, Reading, State};
use ways::Plan;

const HOLDS_TOKEN: Script = Script { name: "token.sh", text: r#"printenv NOMAD_TOKEN | grep -rqaFf - "$1""# };

pub struct Nomad;

#[derive(Default)]
pub struct Read {
    all: Vec<Server>,
    found: Cluster,
    force: force::Read,
    sizes: safety_copy::Read,
    fence: fence::Read,
    /// The autopilot's reason against a fence.
    unhealthy: Option<String>,
    left: Vec<snapshot::Left>,
    joins: seed::Joins,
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
        ("remove", Way::Remove),
        ("readdress", Way::Readdress),
        ("force", Way::Force),
        ("fence", Way::Fence),
        ("restore", Way::Restore),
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
        if *way == Some(Way::Start) {
            read.all = hosts.iter().map(|(host, vars)| as_asked(host.name, vars, params, context)).collect();
            let hosts: Vec<_> = hosts.iter().map(|(host, _)| host.clone()).collect();
            let nodes: Vec<_> = read.all.iter().map(Server::node).collect();
            return Read { sizes: safety_copy::read(&hosts, &nodes, &params.force.copy, false).await, ..read };
        }
        (read.all, read.found.region) = settings::read(hosts, context.before["region"].as_str()).await;
        if *way == Some(Way::Settings) {
            return read;
        }
        let hosts: Vec<_> = hosts.iter().zip(&read.all).map(|((host, _), it)| client(host, it, params)).collect();
        state::read(&hosts, &mut read.all).await;
        let profiles = read.all.iter_mut().map(|it| (&mut it.reading, it.seen.profile.clone())).collect();
        compare::check(&hosts, profiles, way.is_none()).await;
        let readings: Vec<_> = read.all.iter().map(|it| it.reading.clone()).collect();
        let compared = ask_if(way.is_none(), data::compare(&hosts, &mut read.all));
        let (gaps, _) = tokio::join!(census::gaps(request, &hosts, readings.iter().collect()), compared);
        for it in &mut read.all {
            it.seen.gaps = gaps.clone();
        }
        let (nodes, each): (Vec<Node>, _) =
            (read.all.iter().map(Server::node).collect(), hosts.iter().zip(&mut read.all));
        match way {
            None => {}
            Some(Way::Restore) => {
                read.left = join_all(each.map(|(host, it)| snapshot::read(host, it, params)).collect::<Vec<_>>()).await;
                let own =
                    request.hosts.iter().zip(&read.all).filter(|(_, it)| it.is_server && it.other_region.is_none());
                read.joins = seed::joins::<Self>(own.map(|(host, it)| (host, &it.rpc_address)).collect()).await;
            }
            Some(Way::Fence) => {
                read.fence = fence::read(&hosts, &nodes, context).await;
                let back = nodes.iter().filter(|it| context.subject.as_ref() == Some(&it.name));
                let leaves = |at: &str| back.clone().any(|it| it.address.as_deref() == Some(at));
                read.unhealthy = fence::unhealthy(&hosts, "nomad", leaves, context).await;
            }
            Some(_) => drop(join_all(each.map(|(host, it)| prepare(host, it, params)).collect::<Vec<_>>()).await),
        }
        if matches!(way, Some(Way::Rejoin | Way::Readdress | Way::Force)) {
            read.sizes = safety_copy::read(&hosts, &nodes, &params.force.copy, *way == Some(Way::Force)).await;
        }
        if *way == Some(Way::Force) {
            let lost = Some(params.force.lost.clone());
            read.found.advice = quorum::advise(&quorum::Cluster { lost, ..PRODUCT.cluster(&nodes) });
            read.force = force::read(&hosts, &nodes, &read.found.advice, &params.force).await;
        }
        read
    }

    fn judge(Request { way, params, context, .. }: &Request<'_, Self>, read: Read) -> Picture<Self> {
        let Read { mut all, mut found, force, sizes, fence, unhealthy, left, joins } = read;
        let (nodes, mut refuse) = (&all.iter().map(Server::node).collect::<Vec<_>>(), Refusals::default());
        let (paused, cluster) = (paused(context), survey::cluster(&all, nodes));
        let only = Some([&params.named[..], &paused].concat());
        match way {
            Some(Way::Settings | Way::Force) => {}
            Some(Way::Fence) => {
                (found.advice, found.late) = fence::judge(&PRODUCT, cluster, &fence, context, &mut refuse);
            }
            Some(Way::Start) => found.advice = quorum::advise(&quorum::Cluster { only, can_ask: false, ..cluster }),
            _ => found.advice = quorum::advise(&cluster),
        }
        let (advice, own) = (&found.advice, those(&all, |it| !it.is_in(&found.advice.are.outsiders)));
        let voters = those(&all, |it| it.is_in(&own) && !it.is_in(&advice.are.silent) && !it.seen.config.observer);
        let founder = voters.iter().min_by_key(|name| !all.iter().any(|it| it.bootstraps && it.reading.name == **name));
        let guide = if matches!(way, None | Some(Way::Restore)) { founder } else { advice.newest.as_ref() };
        let (awaited, following) = (params.named.clone(), advice.are.led.clone());
        let targets = Targets { guide: guide.cloned(), awaited, following, ..Targets::default() };
        let mut plan = Plan { all: &all, params, advice, targets, refuse };
        if !matches!(way, None | Some(Way::Settings | Way::Fence)) {
            plan.can_change(&own, *way != Some(Way::Restore));
        }
        let entering = match way {
            Some(Way::Add | Way::Rejoin) => &params.named[..],
            Some(Way::Restore) => &own,
            _ => &[],
        };
        plan.refuse.0.extend(compare::refusals(all.iter().map(|it| &it.reading), entering));
        match way {
            None => (found.messages, found.more) = survey::judge(&all, nodes, advice, params.token.is_some()),
            Some(Way::Settings) => plan.refuse.when(
                !params.mixed && all.iter().any(|it| it.other_region.is_some()),
                "these servers are in several regions; name those of one: `-p servers=GROUP`",
            ),
            Some(Way::Force) => {
                plan.reads_peers(minus(&own, &params.force.lost), &own);
                let cluster = found.region.as_deref();
                let asked = force::Force {
                    product: &PRODUCT,
                    nodes,
                    advice,
                    params: &params.force,
                    cluster,
                    run: &context.run,
                };
                (found.forced, plan.targets.force) = asked.judge(force, &mut plan.refuse);
                plan.targets.guide.clone_from(&plan.targets.force.newest);
            }
            Some(Way::Fence) if found.late.due => leave(&mut plan, context, &mut found.late, unhealthy),
            Some(Way::Fence) => {}
            Some(Way::Restore) => {
                found.more = snapshot::judge(&mut plan, &left, &joins, context);
                plan.refuse.0.extend(joins.refusals.0);
            }
            Some(way) => found.more = plan.mild(*way, &paused),
        }
        let Plan { targets, refuse: mut refusals, .. } = plan;
        let restarted = if matches!(way, Some(Way::Readdress | Way::Force)) { &targets.awaited[..] } else { &[] };
        let work = safety_copy::Work { product: &PRODUCT, params: &params.force.copy, restarted, run: &context.run };
        found.safety_copies = sizes.plan(&work, &targets.force.to_back_up, &mut refusals);
        found.forced.kib = sizes.kib(targets.force.newest.as_ref());
        // a lost server may come back as a client, whose service stays
        all.iter_mut().filter(|it| found.late.due && !it.is_server).for_each(|it| it.has_service = false);
        found.overview = if context.before.is_null() { settings::overview(&all) } else { String::new() };
        found.client = all.iter().filter(|it| it.is_in(targets.guide.as_slice())).flat_map(Server::client).collect();
        let needs = if *way == Some(Way::Force) { targets.awaited.clone() } else { Vec::new() };
        Picture { servers: all, cluster: found, targets, refusals, needs }
    }
}

fn client<'a>(host: &Host<'a>, it: &Server, params: &Params) -> Host<'a> {
    let env: Vec<_> = it.env.iter().map(|(name, value)| (*name, value.as_deref())).collect();
    host.with_env(&env).with_env(&[("NOMAD_TOKEN", params.token.as_deref())])
}

/// Asks what only a change needs. Without a leader, only the files can tell whether the token will work.
async fn prepare(host: &Host<'_>, it: &mut Server, params: &Params) {
    it.seen.has_peers_info = host.path(&format!("{}/peers.info", it.raft_dir)).await.ok().map(|file| file.exists);
    it.seen.knows_token = match it.reading.leader {
        _ if params.token.is_none() || !it.acls => None,
        Some(_) => host.get("nomad", "/v1/operator/raft/configuration?stale").await.ok().map(|it| it.status != 403),
        None => host.within(300).script(HOLDS_TOKEN, &[&it.raft_dir]).await.ok().map(|it| it.exit == 0),
    };
}

fn paused(context: &Context) -> Vec<String> {
    typed(context.before["targets"]["paused"].clone()).unwrap_or_default()
}

/// A server as the way `ask` has left it. Only its next start tells whether the reason of a crash is gone.
fn as_asked(name: &str, vars: &Vars, params: &Params, context: &Context) -> Server {
    let mut it =
        Reading { name: name.into(), ..typed(context.before["each"][name]["reading"].clone()).unwrap_or_default() };
    it.state = if paused(context).contains(&it.name) { State::Stopped } else { it.state };
    it.obstacle.take_if(|code| params.named.contains(&it.name) && (code == "crash" || code == "certificate_expired"));
    it.log = params.answers.iter().find(|(asked, _)| asked == name).map_or(it.log, |(_, log)| log.clone());
    let data_dir = typed(context.before["each"][name]["data_dir"].clone()).unwrap_or_default();
    let seen = model::Seen { pod: vars.pod.clone(), ..model::Seen::default() };
    Server { reading: it, data_dir, seen, ..Server::default() }
}

/// Says how the survivor takes a returned server out of Raft and gossip.
fn leave(plan: &mut Plan<'_>, context: &Context, late: &mut fence::Late, unhealthy: Option<String>) {
    plan.refuse.0.extend(unhealthy.filter(|_| plan.refuse.0.is_empty()));
    plan.refuse.when(plan.advice.members.is_empty(), "the members of the recovered cluster cannot be read; try again");
    plan.can_change(context.subject.as_slice(), false);
    late.client =
        plan.all.iter().filter(|it| it.reading.name == fence::newest(context)).flat_map(Server::client).collect();
    for it in plan.all.iter().filter(|it| it.is_in(context.subject.as_slice())) {
        let unread = settings::unread(it).filter(|_| !it.is_server);
        plan.refuse.0.extend(unread.map(|why| why + "Correct that, or fence it by hand and close the duty"));
        plan.refuse.0.extend(it.seen.id_error.clone().filter(|_| !it.running));
        late.forget = ["server", "force-leave", &it.seen.node_name].map(Into::into).into();
    }
    late.remove = ["operator", "raft", "remove-peer", "-peer-id", &late.id].map(Into::into).into();
}
