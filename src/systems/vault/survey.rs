//! The causes that only Vault has, and the recoveries that its survey proposes.

use super::Vault;
use super::inputs::{self, VaultParams, VaultWay};
use super::recovery::rejoin::is_in_place;
use super::recovery::{VaultLogs, read_servers_and_note};
use super::server::{PRODUCT, VaultDetails, VaultServer, VaultServers, cluster};
use super::state::{blocked_api, is_alive};
use crate::cause::Cause;
use crate::checks::ServiceChecks;
use crate::findings::Findings;
use crate::proposal;
use crate::proposal::SurveyProposal;
use crate::raft::causes::RaftFindings;
use crate::raft::earlier::EarlierInspection;
use crate::raft::evidence::WayOn;
use crate::raft::force::is_outsider;
use crate::raft::given_up::{self, FencesOutput};
use crate::raft::summaries;
use crate::raft::{causes, force, kept, overruled, restart, those};
use crate::recovery::Case;
use crate::refusal::Refusals;
use crate::system::{Inspection, InspectionContext, InspectionRequest};
use crate::text::distinct;
use crate::vault::causes::VaultEvidence;
use crate::vault::outputs::{self, VaultOutputs, VaultSurvey};
use refloat_quorum::{self as quorum, Advice, QuorumHealth, ServingState};

pub(super) async fn read(request: &InspectionRequest<'_, Vault>) -> VaultServers {
    read_servers_and_note(request, VaultLogs::UnlessAllWork).await
}

fn each(servers: &[VaultServer], of: impl Fn(&VaultServer) -> Option<String>) -> Vec<String> {
    distinct(servers.iter().filter_map(of))
}

fn of_storage(causes: &mut RaftFindings<'_, VaultDetails>) {
    let RaftFindings { servers, advice, .. } = *causes;
    causes.stores_elsewhere = servers.iter().any(VaultServer::stores_elsewhere);
    let unfit = those(servers, |server| server.unsupported().is_some()).only_if(advice.state != QuorumHealth::Healthy);
    causes.add(unfit, VaultEvidence::Unsupported { setups: each(servers, VaultServer::unsupported) });
    let sealed = those(servers, |server| {
        server.own.seal_status.sealed == Some(true) && server.stores_elsewhere() && !server.finds_no_data()
    });
    let migrating = those(servers, VaultServer::migrates_seal);
    let unsealed = those(servers, |server| server.own.unsealed);
    causes.add(migrating.without(&unsealed), VaultEvidence::AwaitsMigration);
    causes.add(migrating.intersection(&unsealed), VaultEvidence::Migrates);
    let sealed = sealed.without(&migrating);
    if servers.iter().any(VaultServer::is_opaque) {
        causes.explain(Cause::UNREAD, &servers.names());
    } else if !sealed.is_empty() {
        causes.add_detail(VaultEvidence::UnsealByHand { sealed });
    }
    causes.add_detail(VaultEvidence::NameTheFolder);
    causes.add(those(servers, |server| server.own.waits && server.own.lacks_agent), VaultEvidence::NoAgent);
    causes.add(those(servers, |server| server.own.waits && !server.own.lacks_agent), VaultEvidence::WaitsForConsul);
    let error = servers.iter().find_map(|server| server.own.storage_error.clone()).unwrap_or_default();
    causes.add_for_rest(VaultEvidence::StorageFails { error });
    let storage = if servers.iter().any(VaultServer::is_on_consul) { "Consul" } else { "its storage" };
    causes.add(those(servers, VaultServer::finds_no_data), VaultEvidence::StorageIsEmpty { storage });
    if servers.iter().all(|server| server.own.seal_status.initialized == Some(false)) {
        causes.add_detail(VaultEvidence::MayBeNew);
    }
    let refused = those(servers, VaultServer::lacks_token);
    if refused.is_empty() && servers.iter().any(VaultServer::is_on_consul) {
        causes.add_detail(VaultEvidence::CheckConsul);
    }
    causes.add(refused, VaultEvidence::TokenRefused);
    super::lock::add(causes);
    causes.add(those(servers, |server| server.own.restoring), VaultEvidence::Restoring);
}

fn of_split(causes: &mut RaftFindings<'_, VaultDetails>) {
    let advice @ Advice { are, .. } = causes.advice;
    let is_split = are.leaders.overlaps(&are.stale);
    let leaders = advice.cause(Cause::TWO_LEADERS).union(&are.leaders.only_if(is_split));
    let active = are.leaders.clone();
    if is_split && advice.state == QuorumHealth::Degraded {
        return causes.add(
            leaders,
            VaultEvidence::OldClusterServes { active, new: are.read.without(&are.stale), old: are.stale.clone() },
        );
    }
    causes.add(leaders, VaultEvidence::TwoClusters { active });
    causes.add(&are.stale, VaultEvidence::Stale);
    if are.stale.overlaps(&advice.join.loses) {
        causes.add_detail(VaultEvidence::NotComparable);
        causes.add_detail(WayOn::KeepOverruled {
            cause: Cause::STALE,
            product: &PRODUCT,
            led: are.with_leader.clone(),
        });
    }
}

fn of_service(causes: &mut RaftFindings<'_, VaultDetails>) {
    let RaftFindings { servers, advice, .. } = *causes;
    causes.add(
        those(servers, |server| server.own.seal_trouble.is_some()),
        VaultEvidence::Seal { errors: each(servers, |server| server.own.seal_trouble.clone()) },
    );
    causes.add_for_rest(VaultEvidence::ApiRefuses { errors: each(servers, |server| server.own.refusal.clone()) });
    causes.of_own_faults("`vault_ca`, `vault_tls_server_name` and `vault_client_cert` in the inventory");
    causes.add_for_rest(VaultEvidence::NoAnswer);
    causes.add_for_rest(VaultEvidence::Expired);
    causes.add_for_rest(VaultEvidence::Certificate);
    causes.add(causes.unexplained(Cause::CATCHING_UP).without(&advice.are.leaders), VaultEvidence::CatchingUp);

    // without an active server, all requests fail
    let may_lead = servers.iter().any(|server| server.own.active || is_alive(server, servers));
    let failed = those(servers, |server| server.own.setup_error.is_some());
    let refusing =
        those(servers, |server| may_lead && server.own.request == Some(ServingState::Refused) && !server.own.waits)
            .without(&failed);
    let closed = each(servers, |server| blocked_api(server, servers));
    if !refusing.union(&failed).union(&closed).is_empty() {
        causes.explain(Cause::REQUESTS_FAIL, &servers.names());
    }
    let hangs = servers.iter().any(|server| server.own.request == Some(ServingState::Hung))
        || !advice.cause(Cause::NO_ANSWER).is_empty();
    if hangs || !failed.is_empty() {
        causes.explain(Cause::ELECTION, &servers.names());
    }
    causes.add(refusing, VaultEvidence::RequestsFail);
    causes.add(closed, VaultEvidence::ApiClosed);
    causes.add(
        failed,
        VaultEvidence::SetupFails {
            error: servers.iter().find_map(|server| server.own.setup_error.clone()).unwrap_or_default(),
        },
    );
}

/// The input of the advice, with the concerns that only a survey reads.
fn input(servers: &VaultServers) -> quorum::ClusterReading {
    let mut input = cluster(servers);
    input.halted |=
        servers.iter().any(|server| server.own.restoring || server.migrates_seal() || server.unsupported().is_some());
    input.opaque = servers.iter().any(VaultServer::is_opaque);
    let Advice { are, leader, .. } = quorum::advise(&input);
    let works = servers.iter().any(|server| server.own.active && server.reading.serves == Some(ServingState::Ok));
    let fails_alone = |server: &VaultServer| works && server.own.request != Some(ServingState::Ok);
    let lags = |server: &VaultServer| leader.is_some() && (server.own.lags || fails_alone(server));
    // Raft has certificates of its own, and a renewal of the listener's may need an unsealed Vault
    let concerns = [
        (Cause::CERTIFICATE_EXPIRED, those(servers, |server| server.own.expiries != [None, None])),
        (Cause::CERTIFICATE, those(servers, |server| server.certificate_fault(servers).is_some())),
        (
            Cause::CATCHING_UP,
            those(servers, |server| server.is_in(&are.with_leader) && !server.is_in(&are.partitioned) && lags(server)),
        ),
        (Cause::INTERRUPTED, those(servers, |server| server.own.restoring)),
        (Cause::UNSUPPORTED, those(servers, VaultServer::migrates_seal)),
        (Cause::STALE, are.stale),
    ];
    input.concerns.extend(concerns.map(|(code, hosts)| (code.into(), hosts)));
    input
}

fn checked(servers: &VaultServers) -> ServiceChecks {
    let any = |holds: fn(&VaultServer) -> bool| servers.iter().any(holds);
    let has_raft = !any(VaultServer::stores_elsewhere);
    let parts = [
        Some(("reads", any(|server| server.own.request == Some(ServingState::Ok)))),
        any(|server| server.own.seal != "shamir").then(|| ("its seal", any(|server| server.own.seal_checked))),
        any(VaultServer::is_on_consul).then(|| ("Consul's leader", any(|server| server.own.knows_consul_leader))),
        Some(("writes to its storage", false)),
        Some(("logins, quotas and secrets engines", false)),
        has_raft.then(|| ("elections", servers.has_logs())),
    ];
    ServiceChecks::of(parts.into_iter().flatten()).besides([
        ("the files of the data", !any(|server| server.own.is_glanced)),
        ("the note of the last recovery", given_up::unread(servers).next().is_none()),
        kept::checked(servers),
    ])
}

pub fn judge(servers: &VaultServers, context: &InspectionContext, cluster: &mut VaultOutputs) -> Findings {
    let mut input = input(servers);
    let mut found = servers.stability();
    kept::findings(&PRODUCT, servers, &mut found);
    input.concerns.extend(found.concerns());
    cluster.advice = quorum::advise(&input);
    let advice @ Advice { are, join, replace, readdress, .. } = &cluster.advice;
    let may_act = !input.halted && !are.leaders.overlaps(&are.stale);
    let outside = those(servers, |server| !server.own.active && !is_in_place(server, advice))
        .intersection(&join.hosts.union(&replace.hosts));
    // the active server joins again last, once the others can take over
    let moved = those(servers, |server| server.own.active)
        .intersection(&are.moved)
        .intersection(&are.operable)
        .without(&readdress.hosts)
        .only_if(outside.is_empty());
    let may_move = may_act && !moved.is_empty() && are.working.len() >= advice.majority;

    let mut causes = RaftFindings::new(&PRODUCT, servers, advice, found);
    let fences = FencesOutput::of(servers).without_new_voters(servers);
    causes.keep_away(&fences);
    of_storage(&mut causes);
    of_split(&mut causes);
    of_service(&mut causes);
    causes.add(moved.only_if(!may_move), VaultEvidence::ActiveMoved);
    overruled::add(&mut causes, &[]);
    if !advice.force.hosts.is_empty() && !advice.restore.hosts.is_empty() {
        causes.add_detail(VaultEvidence::RestoreDiscards);
    }
    let mut found = causes.finish();
    summaries::conclude(&PRODUCT, &mut cluster.advice, &found, &checked(servers));

    let advice @ Advice { are, start, join, replace, .. } = &cluster.advice;
    let voting = advice.survivors.union(&advice.lost);
    let survey = VaultSurvey {
        summary: super::words::summary(servers, advice),
        hosts: servers.iter().zip(&advice.table).map(|(server, row)| outputs::row(server, row)).collect(),
        waits_for: servers.iter().any(|server| server.own.waits).then_some("consul/survey").into_iter().collect(),
        leads: advice.leads && may_act,
        to_unseal: servers.names().intersection(&start.hosts),
        outsiders: outside.without(&are.members).without(&are.empty),
        to_rejoin: if may_move { moved } else { outside },
        rejoin_loses: summaries::losses(&[join, replace]),
        voting: (voting.len() != servers.len()).then_some(voting),
        missing: are
            .silent
            .union(&are.partitioned)
            .union(&are.damaged)
            .union(&causes::gone(advice))
            .without(&advice.survivors),
        outsider: is_outsider(servers, advice),
        to_restart: restart::due(&PRODUCT, servers, advice, &found).only_if(may_act && !input.stores_elsewhere),
        fences,
    };
    let proposals = proposals(servers, advice, &survey);
    cluster.ways = proposal::judge(&proposals, advice.state, &servers.reachable(), &mut found, |proposal| {
        refusals(proposal, servers, context)
    });
    cluster.messages = outputs::messages(&found);
    cluster.survey = Some(survey);
    found
}

/// The reasons for which the run of a proposal would be refused, or else be needless.
fn refusals(
    proposal: &SurveyProposal<VaultWay, VaultParams>,
    servers: &VaultServers,
    context: &InspectionContext,
) -> Refusals {
    let SurveyProposal { way, params, .. } = proposal;
    let servers = servers.limited_to(proposal.servers.as_ref());
    let case = Case { servers: &servers, params, earlier: &EarlierInspection::default(), context };
    let run = inputs::recovery(*way, params).unasked().plan(&case, Inspection::default());
    if run.refusals.is_empty() { run.cluster.needless } else { run.refusals }
}

fn proposals(
    servers: &VaultServers,
    advice: &Advice,
    survey: &VaultSurvey,
) -> Vec<SurveyProposal<VaultWay, VaultParams>> {
    let VaultSurvey { to_unseal, to_rejoin, .. } = survey;
    // an unseal reads the keys from Consul
    let lacks_token = advice.leader.is_none() && servers.iter().any(VaultServer::lacks_token);
    let can_force = !advice.force.hosts.is_empty();
    let ids = advice.gone.iter().map(|server| server.id.clone()).collect();
    let force = force::ForceParams::advised(servers, advice);
    let restore = force::ForceParams { lost: advice.are.silent.clone(), ..force::ForceParams::discarding(can_force) };
    let returned = force::ForceParams { lost: survey.fences.due.clone(), ..force::ForceParams::default() };
    // sealed servers do no harm, and their rejoin moves the old data aside; but it cannot pass a block
    let is_blocked =
        advice.cause(Cause::PARTITION).overlaps(&returned.lost) && survey.fences.can_begin(servers, advice);
    let needs_fence = is_blocked || survey.fences.has_two_sides(advice);
    vec![
        SurveyProposal::new(
            "fence",
            "vault/fence-returned",
            VaultWay::Returned,
            VaultParams { force: returned, ..VaultParams::default() },
        )
        .when(needs_fence),
        SurveyProposal::new(
            "start",
            PRODUCT.start.0,
            VaultWay::Start,
            VaultParams { only: to_unseal.clone(), ..VaultParams::default() },
        )
        .when(!to_unseal.is_empty() && !lacks_token),
        SurveyProposal::new(
            "restart",
            "vault/rolling-restart",
            VaultWay::Restart,
            VaultParams { only: survey.to_restart.clone(), ..VaultParams::default() },
        )
        .when(!survey.to_restart.is_empty()),
        SurveyProposal::new("readdress", "vault/new-address", VaultWay::Readdress, VaultParams::default())
            .when(!advice.readdress.hosts.is_empty()),
        SurveyProposal::new(
            "rejoin",
            PRODUCT.rejoin,
            VaultWay::Rejoin,
            VaultParams { joining: to_rejoin.clone(), ..VaultParams::default() },
        )
        .when(!to_rejoin.is_empty()),
        SurveyProposal::new(
            "remove",
            "vault/remove-peer",
            VaultWay::Remove,
            VaultParams { ids, ..VaultParams::default() },
        )
        .when(survey.leads && !advice.gone.is_empty()),
        SurveyProposal::new("force", PRODUCT.force, VaultWay::Force, VaultParams { force, ..VaultParams::default() })
            .among(survey.voting.clone())
            .when(can_force)
            .last_resort(),
        SurveyProposal::new(
            "restore",
            PRODUCT.restore,
            VaultWay::Restore,
            VaultParams { force: restore, ..VaultParams::default() },
        )
        .when(!advice.restore.hosts.is_empty())
        .last_resort(),
    ]
}
