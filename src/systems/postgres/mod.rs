//! PostgreSQL with streaming replication. `read` asks the hosts, `advice` compares the copies, and `survey` and `ways`
//! say what that means for the runbooks.

pub mod advice;
pub mod causes;
pub mod given_up;
mod members;
pub mod model;
pub mod outputs;
mod patroni;
pub mod pause;
mod read;
pub mod refusals;
mod repmgr;
mod risks;
pub mod survey;
pub mod ways;
pub mod words;

use super::proposal;
use super::refusal::Refusals;
use super::system::{Inspection, InspectionContext, InspectionRequest, System};
use crate::postgres::refusals::{
    CannotCancelQuery, CannotChangePostgres, CannotDrivePatroni, CannotFailOver, CannotFencePrimary, CannotLead,
    CannotPromote, CannotRejoinPostgres, CannotRestartPostgres, CannotStartPostgres, CannotSwitchCommits, NoFailover,
    NoGivenUpPrimary, NoPatroni, NoReplicationLogin, OtherManager, PromotionFellShort, UnreadPostgres,
};
use crate::raft::refusals::WouldNotStart;
use crate::refusal::ListedReason;
use advice::view::PostgresView;
use model::{EarlierFailover, PostgresParams, PostgresServer, PostgresTargets, PostgresVars, PostgresWay};
use outputs::{PostgresOutputs, PostgresPlanOutput, PostgresSurvey};
use refloat_quorum::HostSet;

pub struct Postgres;

impl System for Postgres {
    const NAME: &'static str = "postgres";
    const WAYS: &'static [(&'static str, PostgresWay)] = &[
        ("read", PostgresWay::Read),
        ("members", PostgresWay::Members),
        ("start", PostgresWay::Start),
        ("restart", PostgresWay::Restart),
        ("cancel", PostgresWay::Cancel),
        ("synchronous", PostgresWay::Synchronous),
        ("rejoin", PostgresWay::Rejoin),
        ("failover", PostgresWay::Failover),
        ("promote", PostgresWay::Promote),
        ("promoted", PostgresWay::Promoted),
        ("fence", PostgresWay::Fence),
        ("returned", PostgresWay::Returned),
        ("patroni_start", PostgresWay::PatroniStart),
        ("patroni_failover", PostgresWay::PatroniFailover),
        ("patroni_rejoin", PostgresWay::PatroniRejoin),
    ];

    type Way = PostgresWay;
    type Params = PostgresParams;
    type Vars = PostgresVars;
    type Earlier = EarlierFailover;
    type Read = Vec<PostgresServer>;
    type Server = PostgresServer;
    type Cluster = PostgresOutputs;
    type Targets = PostgresTargets;

    async fn read(request: &InspectionRequest<'_, Self>) -> Vec<PostgresServer> {
        let mut servers = read::all(&request.hosts, &request.params, request.way).await;
        if matches!(request.way, None | Some(PostgresWay::Returned)) {
            given_up::read(&request.hosts, &mut servers).await;
        }
        if request.way.is_none() || request.context.risks || request.context.copies {
            read::copies::read(&request.hosts, &mut servers, &request.context).await;
        }
        risks::can_stop(request, &mut servers).await;
        servers
    }

    fn judge(
        InspectionRequest { way, params, context, earlier, .. }: &InspectionRequest<'_, Self>,
        servers: Vec<PostgresServer>,
    ) -> Inspection<Self> {
        let none = EarlierFailover::default();
        let mut picture = plan(&servers, *way, params, context, earlier.as_ref().unwrap_or(&none));
        if way.is_none() {
            let view = PostgresView::of(&servers, &params.server);
            let advice = advice::advise(&view);
            let fences = given_up::fences(&servers);
            let mut found = survey::findings(&view, &advice, &fences);
            let sorted = patroni::PatroniAdvice::of(&view);
            sorted.findings(&mut found);
            let mut proposals = survey::proposals(&view, &advice);
            proposals.extend(sorted.proposals(&view, &advice));
            picture.cluster.ways =
                proposal::judge(&proposals, advice.state, &view.up.names(), &mut found, |proposed| {
                    let Inspection { refusals, cluster, .. } =
                        plan(&servers, Some(proposed.way), &proposed.params, context, &none);
                    if refusals.is_empty() { cluster.needless } else { refusals }
                });
            picture.cluster.patroni = sorted.outputs(&view);
            picture.cluster.summary = words::summary(&view, &advice);
            picture.cluster.survey = Some(PostgresSurvey::of(&view, &advice, &found, fences));
        }
        Inspection { servers, ..picture }
    }

    async fn risks(request: &InspectionRequest<'_, Self>, servers: &Self::Read) -> super::system::RiskOutlook {
        crate::risks::outputs::output(&risks::read(request, servers).await)
    }

    fn reasons(way: PostgresWay) -> Vec<ListedReason> {
        reasons(way).concat()
    }

    fn examples() -> (Vec<PostgresServer>, Vec<PostgresOutputs>) {
        (Vec::new(), outputs::examples())
    }
}

/// The picture, without the outputs of each server. A run and a survey both call this.
fn plan(
    servers: &[PostgresServer],
    way: Option<PostgresWay>,
    params: &PostgresParams,
    context: &InspectionContext,
    earlier: &EarlierFailover,
) -> Inspection<Postgres> {
    let stored = earlier.servers();
    let view = PostgresView::of(servers, &params.server);
    let mut before = PostgresView::of(&stored, &[]);
    before.newest = before.all.that(|server| earlier.targets.candidate.as_ref() == Some(&server.name));
    let new = before.newest.one();
    let by_patroni =
        matches!(way, Some(PostgresWay::PatroniStart | PostgresWay::PatroniFailover | PostgresWay::PatroniRejoin));
    let foreign = if by_patroni { patroni::in_charge(&view) } else { ways::in_charge(&view) };
    let mut cluster = PostgresOutputs {
        in_charge: foreign.is_empty(),
        primary: view.head.one().clone(),
        ..PostgresOutputs::default()
    };
    let sets = [&view.up, &view.silent, &view.installed, &view.copies, &view.stopped];
    let [up, silent, installed, copies, to_start] = sets.map(advice::set::ServerSet::names);
    let leader = view.head.first_name();
    let mut targets = PostgresTargets { up, silent, installed, copies, leader, to_start, ..PostgresTargets::default() };
    // while a primary works, any standby may become the newest
    let is_rehearsed = context.is_check && (view.writers.some() || view.fed.some());
    let mut refusals = match way {
        None => Refusals::default(),
        Some(PostgresWay::Members) => {
            cluster.members = Some(members::outputs(&view.all));
            Refusals::default()
        }
        Some(PostgresWay::Read) => ways::problems(&view.all.that(|server| server.unasked)),
        Some(PostgresWay::Promote | PostgresWay::Promoted | PostgresWay::Fence) if !before.newest.some() => {
            let mut refuse = Refusals::default();
            refuse.add(NoFailover::Earlier);
            refuse
        }
        Some(PostgresWay::Promote) => ways::promote(&view.all, &before),
        Some(PostgresWay::Promoted) => {
            let now = view.all.that(|server| server.name == new.name).one();
            let served = ways::followers(&before).0.that(|server| server.last_record >= now.oldest).names();
            let release = !new.released && new.needed > new.confirming(&now.senders);
            cluster.primary = now.clone();
            cluster.plan = Some(PostgresPlanOutput::Promoted { served, release });
            ways::promoted(&view.all, new)
        }
        Some(PostgresWay::Fence) => {
            let back = view.all.that(|server| context.subject.as_ref() == Some(&server.name));
            ways::fence(back.one(), &view.all, new, &mut cluster)
        }
        Some(PostgresWay::Returned) => {
            cluster.needless = given_up::needless(servers, &params.server);
            Refusals::default()
        }
        // no manager minds that
        Some(PostgresWay::Cancel) => ways::cancel(&view, params, &mut cluster),
        Some(_) if !cluster.in_charge => {
            cluster.needless = proposal::unjudged(advice::advise(&view).state, &foreign);
            foreign
        }
        Some(PostgresWay::PatroniStart) => patroni::start(&view, &mut cluster, &mut targets),
        Some(PostgresWay::PatroniFailover) => patroni::failover(&view, params, &mut cluster, &mut targets),
        Some(PostgresWay::PatroniRejoin) => patroni::rejoin(&view, params, &context.run, &mut cluster),
        Some(PostgresWay::Start) => ways::start(&view, &mut cluster),
        Some(PostgresWay::Restart) => ways::restart(&view, &mut cluster, &mut targets),
        Some(PostgresWay::Synchronous) => ways::synchronous(&view, params, &mut cluster),
        Some(PostgresWay::Rejoin) => ways::rejoin(&view, params, &context.run, &mut cluster, &mut targets),
        Some(PostgresWay::Failover) => {
            let mut refusals = ways::failover(&view, params, &mut cluster, &mut targets);
            refusals.extend(ways::unfit_standbys(&view).filter(|_| is_rehearsed));
            cluster.question = words::with_left_out(&cluster.question, context);
            refusals
        }
    };
    let restarted = targets.to_restart.union(targets.candidate.as_slice());
    for server in servers {
        refusals.append(&server.next_start.among(&restarted));
    }
    let needs = match way {
        Some(PostgresWay::Promote | PostgresWay::Promoted) => view.all.names(),
        Some(PostgresWay::Failover) if is_rehearsed => view.all.names().without(&params.primary),
        _ => HostSet::new(),
    };
    Inspection { servers: Vec::new(), cluster, targets, refusals, needs, ..Inspection::default() }
}

fn reasons(way: PostgresWay) -> Vec<&'static [ListedReason]> {
    let under_patroni = |own: &[&'static [ListedReason]]| {
        [own, &[NoPatroni::ALL, CannotDrivePatroni::ALL, UnreadPostgres::ALL, CannotChangePostgres::ALL]].concat()
    };
    let own = match way {
        PostgresWay::Members => return Vec::new(),
        PostgresWay::Read => return vec![UnreadPostgres::ALL],
        PostgresWay::Promote => return vec![CannotPromote::ALL, NoFailover::ALL],
        PostgresWay::Promoted => return vec![UnreadPostgres::ALL, PromotionFellShort::ALL, NoFailover::ALL],
        PostgresWay::Fence => return vec![CannotFencePrimary::ALL, NoFailover::ALL],
        PostgresWay::Returned => return vec![NoGivenUpPrimary::ALL],
        PostgresWay::PatroniStart => return under_patroni(&[CannotStartPostgres::ALL]),
        PostgresWay::PatroniFailover => return under_patroni(&[CannotFailOver::ALL, CannotLead::ALL]),
        PostgresWay::PatroniRejoin => return under_patroni(&[CannotRejoinPostgres::ALL]),
        PostgresWay::Cancel => return vec![CannotCancelQuery::ALL],
        PostgresWay::Restart => vec![CannotRestartPostgres::ALL, WouldNotStart::ALL],
        PostgresWay::Start => vec![CannotStartPostgres::ALL],
        PostgresWay::Synchronous => vec![CannotSwitchCommits::ALL],
        PostgresWay::Rejoin => vec![CannotRejoinPostgres::ALL, NoReplicationLogin::ALL],
        PostgresWay::Failover => vec![CannotFailOver::ALL, CannotLead::ALL, WouldNotStart::ALL],
    };
    [own, vec![OtherManager::ALL, UnreadPostgres::ALL, CannotChangePostgres::ALL]].concat()
}
