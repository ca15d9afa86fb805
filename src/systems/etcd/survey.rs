//! The survey: it finds the causes that only etcd has, and proposes recoveries with their params. Pure.

use super::causes::EtcdEvidence;
use super::cluster::{EtcdCluster, checked, client_troubles};
use super::inputs::{self, EtcdParams, EtcdWay};
use super::model::{EtcdServer, PRODUCT, those};
use super::outputs::{self, EtcdPlanOutput, EtcdSalvage, EtcdSurvey};
use super::{Etcd, given_up, words};
use crate::cause::Cause;
use crate::findings::Findings;
use crate::proposal::{self, SurveyProposal};
use crate::raft::causes::RaftFindings;
use crate::raft::{restart, summaries};
use crate::recovery::Case;
use crate::refusal::Refusals;
use crate::system::Inspection;
use crate::text::distinct;
use crate::witness;
use refloat_base::address::HostPort;
use refloat_facts::LogState;
use refloat_quorum::{Advice, HostSet, ProcessState, QuorumHealth, QuorumRefusal, RankedCopies, ServerRole};

pub(super) fn judge(
    case: &Case<'_, Etcd>,
    cluster: &EtcdCluster<'_>,
    mut outputs: Inspection<Etcd>,
) -> Inspection<Etcd> {
    let mut found = findings(cluster);
    let mut survey = sort(cluster, &found);
    pass_over_unfit(case, cluster, &mut survey);
    let reachable = those(&case.servers.all, |server| server.signs.reachable);
    outputs.cluster.ways =
        proposal::judge(&proposals(&survey, case.params), cluster.advice.state, &reachable, &mut found, |proposal| {
            refusals(case, proposal.way, &proposal.params)
        });
    summaries::conclude(&PRODUCT, &mut outputs.cluster.advice, &found, &checked(case.servers));
    outputs.cluster.plan = Some(EtcdPlanOutput::Survey(Box::new(survey)));
    outputs.cluster.messages = outputs::messages(&found);
    let logs = case.servers.all.iter().map(|server| server.signs.testimony(&server.reading.name, Some(&server.found)));
    let may_pass = summaries::may_pass(&outputs.cluster.advice, &found);
    Inspection { remarks: witness::remarks(logs, &found), may_pass, ..outputs }
}

/// The reasons for which the runbook of a way would stop, with these params.
fn refusals(case: &Case<'_, Etcd>, way: EtcdWay, params: &EtcdParams) -> Refusals {
    let outputs = inputs::recovery(way, params).unasked().plan(&Case { params, ..*case }, Inspection::default());
    if outputs.refusals.is_empty() { outputs.deferred } else { outputs.refusals }
}

pub(super) fn findings(cluster: &EtcdCluster<'_>) -> Findings {
    let EtcdCluster { servers, advice, copies: RankedCopies { intact, foreign, .. }, led, .. } = cluster;
    let all = &servers.all;
    let shared = servers.shared();
    let mut causes = RaftFindings::new(&PRODUCT, &shared, advice, client_troubles(servers));
    let unmanaged = those(all, EtcdServer::is_unmanaged).only_if(advice.state != QuorumHealth::Healthy);
    for server in cluster.named(&unmanaged) {
        if let Some(why) = server.own.problem.clone() {
            let alike = cluster.among(&unmanaged, |other| other.own.problem == server.own.problem);
            causes.add(alike, EtcdEvidence::NotManaged { why });
        }
    }
    if let Some(EtcdServer { subject, .. }) = cluster.named(advice.cause(Cause::FILE_ACCESS)).first() {
        causes
            .add_for_rest(EtcdEvidence::FileAccess { file: subject.volume.denied.clone(), user: subject.user.clone() });
    }
    causes.keep_away(&given_up::fences(all));
    causes.add(
        causes.unexplained(Cause::SILENT).only_if(advice.leads && advice.are.alive.is_empty()),
        EtcdEvidence::SilentBesideLeader,
    );
    causes.add_for_rest(EtcdEvidence::Certificate);
    causes.add_for_rest(EtcdEvidence::RequestsFail);
    causes.add(
        cluster.locked().only_if(cluster.params.password.is_none()),
        EtcdEvidence::NoLogin { user: cluster.params.user.clone() },
    );
    let has_crashed = |server: &EtcdServer| {
        server.condition.crash.is_some() && !server.condition.full && !server.profile.trouble.lacks_memory
    };
    causes.add(cluster.among(intact, has_crashed), EtcdEvidence::Crash);
    // the others get new data anyway
    causes.explain(Cause::CRASH, &shared.names().without(&advice.are.unknown));

    if let Some((new, ids)) = set_up_apart(cluster) {
        causes.add(new, EtcdEvidence::SetUpApart { ids });
    }

    causes.add(foreign, EtcdEvidence::TwoHistories { newest: advice.newest.clone().unwrap_or_default() });
    causes.explain(Cause::DIVERGED, &shared.names().only_if(!foreign.is_empty()));
    if let Some(EtcdSalvage { host, file, index, log_index }) = salvage(all) {
        let file = shlex::try_quote(&file).unwrap_or_default().into_owned();
        causes.add_detail(EtcdEvidence::FromDatabase { name: host.clone(), index, file });
        if let Some(last) = log_index {
            causes.add_detail(EtcdEvidence::WalGoesFurther { host, index, last });
        }
    }
    causes.add(led.intersection(advice.cause(Cause::DAMAGED)), EtcdEvidence::ServesWithoutFiles);
    causes.add(led.intersection(advice.cause(Cause::NOT_ASKED)), EtcdEvidence::NotCompared);
    let corrupt = those(all, |server| server.has_alarm("CORRUPT"));
    if let Some(revision) = cluster.named(&corrupt).iter().map(|server| server.live.revision).min() {
        causes.add(corrupt, EtcdEvidence::Corrupt { revision });
    }
    let idle = intact.intersection(&cluster.able).without(led);
    let waiting = cluster.among(&idle, |server| server.reading.state == ProcessState::Running);
    let waiting = waiting.only_if(cluster.elects() && cluster.returning.is_empty());
    causes.add_election(&waiting, EtcdEvidence::NotServingYet);
    if !cluster.among(&waiting, |server| !server.live.answers && server.profile.trouble.leaderless.is_none()).is_empty()
    {
        causes.add_detail(EtcdEvidence::CheckUrl);
    }
    let lagging = causes.unexplained(Cause::CATCHING_UP);
    causes.add(lagging.intersection(&cluster.learners), EtcdEvidence::Learner);
    causes.add(lagging.without(&cluster.learners), EtcdEvidence::NotInPlace);
    causes.finish()
}

/// The members that run without data, with their cluster IDs, if those differ.
fn set_up_apart(cluster: &EtcdCluster<'_>) -> Option<(HostSet, Vec<String>)> {
    let new = cluster.among(cluster.advice.cause(Cause::NO_DATA), |server| {
        server.subject.running && server.own.disk.state == LogState::Empty
    });
    let ids = distinct(cluster.named(&new).iter().filter_map(|server| server.own.disk.cluster.as_ref()));
    (ids.len() > 1).then_some((new, ids))
}

/// The sound database of a damaged copy, if no other copy has as much.
fn salvage(all: &[EtcdServer]) -> Option<EtcdSalvage> {
    let sound =
        all.iter().rev().filter(|server| server.is_known()).filter_map(|server| Some((server.floor()?, server)));
    // the indexes of two clusters cannot be compared
    let clusters = distinct(sound.clone().filter_map(|(_, server)| server.own.disk.cluster.as_ref()));
    if clusters.len() > 1 {
        return None;
    }
    let (index, best) = sound.max_by_key(|(index, _)| *index)?;
    let is_newest = all.iter().filter(|server| server.is_copy()).all(|server| server.own.disk.index < Some(index));
    is_newest.then(|| EtcdSalvage {
        host: best.reading.name.clone(),
        file: format!("{}/member/snap/db", best.own.data_dir),
        index,
        log_index: best.own.disk.index.filter(|last| *last > index),
    })
}

/// Sorts the members by the runbook that they need.
fn sort(cluster: &EtcdCluster<'_>, found: &Findings) -> EtcdSurvey {
    let EtcdCluster { servers, advice, copies: copies @ RankedCopies { broken, rivals, .. }, able, .. } = cluster;
    let Advice { are, start, join, readdress, force, gone, .. } = advice;
    let all = &servers.all;
    let clear = rivals.is_empty() && !all.iter().any(|server| server.is_unmanaged() || server.is_barred());
    let leads = clear && advice.leads;
    let may_replace = leads && are_surely_gone(cluster);
    let here = cluster.led.intersection(&cluster.holders).union(broken).union(&are.alive);
    // etcd adds no member while another is away, and takes only one learner
    let away = those(all, |server| server.own.entry.is_some()).without(&here).union(advice.cause(Cause::UNLISTED));
    let lacks_vote =
        |server: &EtcdServer| server.live.works && (server.reading.role == ServerRole::Server || !broken.is_empty());
    let never_formed = set_up_apart(cluster).is_some_and(|(new, _)| cluster.known.without(&new).is_empty());

    let at_risk = advice.replace.loses.union(&cluster.dropped());
    EtcdSurvey {
        replace_loses: words::replacement(&at_risk, !advice.replace.loses.is_empty()),
        replace_risks: at_risk,
        hosts: all.iter().zip(&advice.table).map(|(server, row)| outputs::row(server, row, advice, copies)).collect(),
        over_quota: clear && all.iter().any(EtcdServer::is_over_quota),
        start_loses: summaries::losses(&[start, join, readdress]),
        returning: cluster.returning.only_if(clear && cluster.elects()),
        learners: cluster.among(&cluster.learners, lacks_vote).only_if(leads),
        best: HostSet::of(&advice.newest),
        replace: broken.intersection(able).without(&are.ahead).only_if(may_replace && away.is_empty()),
        gone: if may_replace { gone.iter().map(|member| member.id.clone()).collect() } else { Vec::new() },
        force: clear && force.refused.is_none(),
        split: force.refused == Some(QuorumRefusal::Partition),
        no_data: clear && !advice.restore.hosts.is_empty() && !never_formed,
        able: able.clone(),
        doubtful: copies.doubtful.clone(),
        salvage: salvage(all),
        to_restart: restart::due(&PRODUCT, &servers.shared(), advice, found),
        fences: given_up::fences(all),
        lost: Some(cluster.known.without(able)).filter(|lost| !lost.is_empty()),
    }
}

/// Whether no host can be a member that the advice takes for gone. A silent one may be, at an unknown address.
/// So may one at that member's address, whose settings were misread.
fn are_surely_gone(EtcdCluster { servers, advice: Advice { are, gone, .. }, .. }: &EtcdCluster<'_>) -> bool {
    let has_its_address = |server: &EtcdServer| {
        let own = &server.own.settings.addresses;
        gone.iter().any(|member| own.iter().any(|address| address == HostPort::parse(&member.address).host))
    };
    let mut unlisted = servers.all.iter().filter(|server| server.own.entry.is_none());
    gone.is_empty() || !unlisted.any(|server| server.is_in(&are.silent) || has_its_address(server))
}

/// Keeps a member that has no data and needs a repair from holding up the others.
fn pass_over_unfit(case: &Case<'_, Etcd>, cluster: &EtcdCluster<'_>, survey: &mut EtcdSurvey) {
    let can_join =
        |name: &&String| refusals(case, EtcdWay::Replace, &replacing(Some(name), survey, case.params)).is_empty();
    survey.replace = HostSet::of(survey.replace.iter().find(can_join)).union(&survey.replace);

    let anew = starting_anew(survey, case.params);
    let unfit = refusals(case, EtcdWay::Force, &anew).hosts().intersection(&cluster.copies.broken);
    let without_unfit = EtcdParams { lost: anew.lost.union(&unfit), ..anew };
    if survey.force && !unfit.is_empty() && refusals(case, EtcdWay::Force, &without_unfit).is_empty() {
        survey.able = survey.able.without(&without_unfit.lost);
        survey.lost = Some(without_unfit.lost);
    }
}

fn replacing(member: Option<&String>, survey: &EtcdSurvey, given: &EtcdParams) -> EtcdParams {
    EtcdParams { member: HostSet::of(member), remove: HostSet::of(&survey.gone), ..given.clone() }
}

fn starting_anew(survey: &EtcdSurvey, given: &EtcdParams) -> EtcdParams {
    EtcdParams {
        lost: survey.lost.clone().unwrap_or_default(),
        discard_data: !survey.doubtful.is_empty(),
        ..given.clone()
    }
}

/// `given` has the login of the survey.
fn proposals(survey: &EtcdSurvey, given: &EtcdParams) -> Vec<SurveyProposal<EtcdWay, EtcdParams>> {
    let replace = replacing(survey.replace.first(), survey, given);
    let anew = starting_anew(survey, given);
    let returned = EtcdParams { lost: survey.fences.due.clone(), ..given.clone() };
    vec![
        SurveyProposal::new("fence", "etcd/fence-returned", EtcdWay::Returned, returned)
            .when(!survey.fences.due.is_empty()),
        SurveyProposal::new("compact", "etcd/nospace", EtcdWay::Compact, given.clone()).when(survey.over_quota),
        SurveyProposal::new("start", PRODUCT.start.0, EtcdWay::Start, given.clone()).when(!survey.returning.is_empty()),
        SurveyProposal::new(
            "restart",
            "etcd/rolling-restart",
            EtcdWay::Restart,
            EtcdParams { only: survey.to_restart.clone(), ..given.clone() },
        )
        .when(!survey.to_restart.is_empty()),
        SurveyProposal::new("promote", PRODUCT.start.0, EtcdWay::Start, EtcdParams { promote: true, ..given.clone() })
            .when(!survey.learners.is_empty()),
        SurveyProposal::new("replace", PRODUCT.rejoin, EtcdWay::Replace, replace)
            .when(!survey.replace.is_empty() || !survey.gone.is_empty()),
        SurveyProposal::new("force", PRODUCT.force, EtcdWay::Force, anew.clone()).when(survey.force).last_resort(),
        SurveyProposal::new(
            "salvage",
            PRODUCT.restore,
            EtcdWay::Restore,
            EtcdParams { discard_data: true, ..anew.clone() },
        )
        .when(survey.no_data && survey.salvage.is_some())
        .last_resort(),
        SurveyProposal::new("restore", PRODUCT.restore, EtcdWay::Restore, anew).when(survey.no_data).last_resort(),
    ]
}
