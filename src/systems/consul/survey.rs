//! The survey of Consul: it reads all servers, sorts them by what they need, and proposes each recovery with its params.

use super::inputs::{self, ConsulParams, ConsulWay};
use super::model::{ConsulServer, ConsulServers, ConsulTokenKind, PRODUCT, cluster, datacenter};
use super::outputs::{self, ConsulSurvey};
use super::recovery::{at_stake, guards, read_settings};
use super::settings::ConsulChecks;
use super::state::Relations;
use super::{Consul, causes, clients, dependencies, gossip};
use crate::cause::Cause;
use crate::findings::Findings;
use crate::proposal::{self, SurveyProposal};
use crate::raft::broken::BrokenFileRepair;
use crate::raft::causes::gone;
use crate::raft::earlier::EarlierInspection;
use crate::raft::force::{self, is_outsider};
use crate::raft::given_up::{self, FencesOutput};
use crate::raft::{kept, restart, sequence, summaries, those};
use crate::recovery::Case;
use crate::system::{Inspection, InspectionRequest};
use crate::witness;
use refloat_quorum::{self as quorum, Advice, HostSet, ProcessState, QuorumHealth};

pub(super) async fn read(request: &InspectionRequest<'_, Consul>) -> ConsulServers {
    let (hosts, mut servers) = read_settings(request, ConsulChecks::FOR_READS).await;
    sequence::read(request, &hosts, &mut servers, Relations::All).await;
    given_up::read(&hosts, &mut servers).await;
    kept::read(&hosts, &mut servers, &request.context).await;
    clients::read(&hosts, &mut servers, &request.params).await;
    servers
}

pub(super) fn judge(case: &Case<'_, Consul>, mut outputs: Inspection<Consul>) -> Inspection<Consul> {
    let servers = case.servers;
    guards::check_each_datacenter(&HostSet::new(), case, ConsulChecks::FOR_READS, &mut outputs.refusals);
    let is_down = |server: &ConsulServer| {
        server.own.outsider.is_some() && server.leader.is_none() && server.has_data == Some(true)
    };
    let down = those(servers, is_down).only_if(case.params.datacenter.is_none());
    let fences = FencesOutput::of(servers);
    let concerns = causes::concerns(servers, &fences);
    let mut input = quorum::ClusterReading {
        can_ask: true,
        other_is_down: !down.is_empty(),
        alarm: dependencies::alarm(servers),
        // with no copy to go by, the answers to clients decide
        stores_elsewhere: is_whole_unread(servers),
        ..cluster(servers)
    };
    input.concerns.extend(concerns.concerns());
    let mut advice = quorum::advise(&input);
    let mut found = causes::findings(servers, &advice, &down, concerns);
    let to_restart = restart::due(&PRODUCT, servers, &advice, &found);
    let repair = BrokenFileRepair::of(servers, &those(servers, |server| server.own.lost_id.is_some()), input);
    let survey = ConsulSurvey { to_restart, fences, repair, ..sort(servers, &advice) };
    let refusals = |SurveyProposal { way, params, servers: own, .. }: &SurveyProposal<ConsulWay, ConsulParams>| {
        let hosts = own.as_ref().or(survey.servers.as_ref()).map(|hosts| hosts.union(&params.agents));
        let run = Case {
            servers: &servers.limited_to(hosts.as_ref()),
            params,
            earlier: &EarlierInspection::default(),
            context: case.context,
        };
        inputs::recovery(*way, params).unasked().plan(&run, Inspection::default()).refusals
    };
    let proposals = proposals(servers, &advice, &survey);
    outputs.cluster.ways = proposal::judge(&proposals, advice.state, &servers.reachable(), &mut found, refusals);
    let checked = clients::checked(servers);
    claim_no_more(servers, &found, &mut advice);
    summaries::conclude(&PRODUCT, &mut advice, &found, &checked);
    clients::name_stopped(servers, &mut found);
    outputs.cluster.messages = outputs::messages(&found);
    outputs.cluster.survey = Some(survey);
    outputs.cluster.advice = advice;
    let logs = servers.iter().map(|server| server.testimony(&server.own.settings));
    // a request to another datacenter may have gone to its only dead server
    let is_remote = [Cause::WAITS_FOR, Cause::OTHER_CLUSTER].map(|cause| !found.hosts(cause).without(&down).is_empty());
    let may_pass = summaries::may_pass(&outputs.cluster.advice, &found)
        || is_remote.contains(&true)
        || clients::has_empty_answer(servers);
    Inspection { remarks: [checked.remarks(), witness::remarks(logs, &found)].concat(), may_pass, ..outputs }
}

/// Whether all servers serve, are too busy for a log to be read, and are all that Raft has. Only a token shows more.
pub(super) fn is_whole_unread(servers: &[ConsulServer]) -> bool {
    let own = || servers.iter().filter(|server| server.own.outsider.is_none());
    let addresses: HostSet = own().map(|server| &server.rpc_address).collect();
    let is_whole = |peers: &HostSet| peers.len() == addresses.len() && peers.without(&addresses).is_empty();
    let lists_all = |server: &ConsulServer| {
        server.own.roster.as_ref().and_then(|roster| roster.peers.as_ref()).is_some_and(is_whole)
    };
    own().any(ConsulServer::leads) && own().all(|server| server.is_too_busy() && lists_all(server))
}

/// Takes back what the advice says of servers that it knows nothing about: of other datacenters, or not asked.
fn claim_no_more(servers: &ConsulServers, found: &Findings, advice: &mut Advice) {
    let here = datacenter(servers);
    for (row, server) in advice.table.iter_mut().zip(servers.iter()) {
        if let Some(what) = server.own.outsider.clone()
            && server.own.datacenter.as_deref() != here
            && !server.own.is_client
        {
            (row.voter, row.leader, row.why) = (None, None, what);
        }
    }
    let unasked = causes::unasked(servers, advice);
    let is_only_doubt = found.all().iter().all(|finding| finding.evidence.cause() == Cause::NOT_ASKED);
    let own = those(servers, |server| server.own.outsider.is_none());
    let rest_works = own.without(&unasked).without(&advice.are.working).is_empty();
    if advice.state == QuorumHealth::Degraded && !unasked.is_empty() && is_only_doubt && rest_works {
        advice.state = QuorumHealth::Unknown;
        advice.summary = format!("Consul has a leader, and refloat could not ask {unasked}.");
    }
}

/// Whether Consul has never run on its host, and the leader's gossip and Raft do not know it.
fn is_new(server: &ConsulServer, best: Option<&ConsulServer>, advice: &Advice) -> bool {
    let members = best.and_then(|best| best.own.roster.as_ref()?.members.as_ref()).filter(|all| !all.is_empty());
    let is_unknown =
        members.is_some_and(|all| all.iter().all(|member| member.name.as_ref() != Some(&server.own.node_name)));
    is_unknown
        && server.node_id.is_none()
        && server.has_data == Some(false)
        && !server.running
        && !server.is_in(&advice.are.members)
}

/// The servers to start without a leader. The run asks the unknown copies first, and then knows which of them it needs.
fn to_start(Advice { are, ask, start, readdress, .. }: &Advice) -> HostSet {
    if !are.with_leader.is_empty() {
        HostSet::new()
    } else if !ask.hosts.is_empty() {
        are.operable.without(&are.empty.union(&are.damaged))
    } else if start.hosts.is_empty() {
        are.electors.union(&readdress.hosts)
    } else {
        start.hosts.union(&start.gives_up.intersection(&are.operable))
    }
}

/// Sorts the servers by the runbook that they need.
fn sort(servers: &ConsulServers, advice: &Advice) -> ConsulSurvey {
    let Advice { are, ask, start, join, force, leads, .. } = advice;
    let best = servers.named(advice.newest.as_ref());
    let doubted = at_stake(servers, advice);
    // servers that have left, or have data from before a recovery, could elect one of their own
    let strays = join.hosts.without(&are.members).intersection(&are.read);
    let one_by_one =
        servers.names().intersection(&join.hosts).intersection(&are.empty.union(&strays.only_if(strays.len() > 1)));
    let new = those(servers, |server| is_new(server, best, advice)).intersection(&one_by_one);
    let to_start = servers.reachable().intersection(&to_start(advice));
    let apart = gossip::kept_out(servers);
    // Consul forgets only a server that has failed in its gossip
    let is_alive =
        |server: &ConsulServer| best.and_then(|best| best.own.roster.as_ref()).is_some_and(|all| all.is_alive(server));
    let own = those(servers, |server| server.own.outsider.is_none());
    let voting = advice.survivors.union(&advice.lost);
    ConsulSurvey {
        best: HostSet::of(&advice.newest),
        raft_protocol: best.and_then(|server| server.own.raft_protocol.clone()),
        gone: gone(advice),
        start_loses: if ask.hosts.is_empty() {
            summaries::loss_with_doubts(start, &doubted)
        } else {
            summaries::loss_after_asking(&ask.hosts)
        },
        join_loses: summaries::loss_with_doubts(join, &doubted),
        replace_loses: summaries::loss_with_doubts(&advice.replace, &doubted),
        returning: start
            .hosts
            .union(&join.hosts)
            .without(&one_by_one.union(&apart))
            .only_if(!are.with_leader.is_empty()),
        joining: are
            .operable
            .intersection(advice.cause(Cause::CATCHING_UP))
            .without(&apart)
            .only_if(*leads && advice.cause(Cause::SETTINGS).is_empty()),
        removable: those(servers, |server| server.is_in(&advice.remove.hosts) && !is_alive(server)),
        // with three servers, Consul mends the address by itself once they have joined
        misplaced: *leads && !advice.readdress.hosts.is_empty() && advice.members.len() == 1 && own.len() < 3,
        stopped: servers.iter().any(|server| server.is_in(&to_start) && server.state == ProcessState::Stopped),
        in_pods: servers.iter().any(|server| server.own.in_pod),
        discard: !are.damaged.is_empty() && force.gives_up.without(&are.damaged).is_empty(),
        forced: (voting.len() < servers.len()).then_some(voting),
        unknown_copies: are.silent.union(&are.damaged).union(&gone(advice)).without(&advice.survivors),
        needs_token: servers.iter().any(|server| {
            server.own.acls_deny && matches!(server.own.token, Some(ConsulTokenKind::None | ConsulTokenKind::Recovery))
        }),
        outsider: is_outsider(servers, advice),
        servers: (own.len() < servers.len()).then_some(own),
        doubted,
        one_by_one: one_by_one.without(&new),
        new,
        to_start,
        apart: clients::apart(servers),
        shadowed: clients::shadowed(servers),
        ..ConsulSurvey::default()
    }
}

fn proposals(
    servers: &ConsulServers,
    advice: &Advice,
    survey: &ConsulSurvey,
) -> Vec<SurveyProposal<ConsulWay, ConsulParams>> {
    let ConsulSurvey { to_start, returning, one_by_one, removable, joining, gone, misplaced, new, .. } = survey;
    let useless = &advice.replace.hosts;
    // the copies that only a start can show decide on the rest
    let first = if advice.ask.hosts.is_empty() { ConsulWay::Start } else { ConsulWay::Ask };
    let start = |name, left: &HostSet| {
        SurveyProposal::new(
            name,
            PRODUCT.start.0,
            first,
            ConsulParams { left: left.clone(), ..ConsulParams::default() },
        )
    };
    let rejoin = |name, failed: &HostSet, discard| {
        let params = ConsulParams {
            failed: failed.clone(),
            force: force::ForceParams::discarding(discard),
            ..ConsulParams::default()
        };
        SurveyProposal::new(name, PRODUCT.rejoin, ConsulWay::Rejoin, params).when(!failed.is_empty())
    };
    let remove = ConsulParams {
        failed: removable.clone(),
        force: force::ForceParams { unlisted: gone.clone(), ..force::ForceParams::default() },
        ..ConsulParams::default()
    };
    let force = force::ForceParams { discard_data: survey.discard, ..force::ForceParams::advised(servers, advice) };
    let restore = ConsulParams {
        changed: servers.names(),
        data_is_useless: !advice.are.damaged.is_empty(),
        ..ConsulParams::default()
    };
    let agents = ConsulParams { agents: survey.apart.clone(), ..ConsulParams::default() };
    let only_votes_lack =
        !joining.is_empty() && !misplaced && returning.union(one_by_one).union(useless).union(new).is_empty();
    let restart = ConsulParams { only: survey.to_restart.clone(), ..ConsulParams::default() };
    let shadowed = ConsulParams { agents: survey.shadowed.clone(), ..ConsulParams::default() };
    let is_old = servers.iter().any(|server| causes::awaits_upgrade(server, servers));
    let needs_backup = !advice.restore.hosts.is_empty() && servers.unequal_expectations().is_empty();
    let own = those(servers, |server| server.own.outsider.is_none());
    let is_bare = own.len() == 1
        && servers.iter().any(|server| server.is_in(&own) && server.has_data == Some(false) && !server.running);
    let alone = || ConsulParams { changed: own.clone(), ..ConsulParams::default() };
    let returned = force::ForceParams { lost: survey.fences.due.clone(), ..force::ForceParams::default() };
    vec![
        SurveyProposal::new(
            "fence",
            "consul/fence-returned",
            ConsulWay::Returned,
            ConsulParams { force: returned, ..ConsulParams::default() },
        )
        .when(survey.fences.can_begin(servers, advice)),
        start("start", to_start).when(!to_start.is_empty()),
        start("set_aside", &survey.repair.hosts).when(!survey.repair.hosts.is_empty()),
        start("bring_back", returning).when(!returning.is_empty() && !misplaced),
        SurveyProposal::new("upgrade", "consul/single-server-raft-upgrade", ConsulWay::Change, alone()).when(is_old),
        SurveyProposal::new("restart", "consul/rolling-restart", ConsulWay::Restart, restart)
            .when(!survey.to_restart.is_empty()),
        SurveyProposal::new(
            "readdress",
            "consul/single-server-new-address",
            ConsulWay::Change,
            ConsulParams::default(),
        )
        .when(*misplaced),
        SurveyProposal::new("wait", "consul/proof", ConsulWay::Settings, ConsulParams::default())
            .among(Some(advice.are.with_leader.clone()))
            .when(only_votes_lack && survey.fences.due.is_empty()),
        SurveyProposal::new(
            "add",
            "consul/add-servers",
            ConsulWay::Add,
            ConsulParams { new: new.clone(), ..ConsulParams::default() },
        )
        .when(!new.is_empty()),
        rejoin("rejoin", one_by_one, false),
        rejoin("replace", useless, true),
        SurveyProposal::new("remove", "consul/failed-server-remove", ConsulWay::Remove, remove)
            .when(advice.leads && !removable.union(gone).is_empty() && joining.is_empty()),
        SurveyProposal::new("join_agents", "consul/join-agents", ConsulWay::Join, agents)
            .when(!survey.apart.is_empty()),
        SurveyProposal::new("deregister", "consul/deregister-old-nodes", ConsulWay::Settings, shadowed)
            .when(!survey.shadowed.is_empty()),
        SurveyProposal::new(
            "force",
            PRODUCT.force,
            ConsulWay::Force,
            ConsulParams { force, ..ConsulParams::default() },
        )
        .among(survey.forced.clone())
        .when(!advice.force.hosts.is_empty() && !is_old)
        .last_resort(),
        SurveyProposal::new("restore", PRODUCT.restore, ConsulWay::Restore, restore).when(needs_backup).last_resort(),
        SurveyProposal::new("reset", "consul/single-server-restart", ConsulWay::Change, alone())
            .when(needs_backup && is_bare),
    ]
}
