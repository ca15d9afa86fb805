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
    CannotCancel, CannotChange, CannotDrive, CannotFailOver, CannotLead, CannotPromote, CannotRejoin, CannotRestart,
    CannotRetire, CannotStart, CannotSwitch, FellShort, NoFailover, NoLogin, NoPatroni, NotGivenUp, Unread,
    Unsupported,
};
use crate::raft::refusals::WouldNotStart;
use crate::refusal::ListedReason;
use advice::view::View;
use model::{Earlier, Params, Server, Targets, Vars, Way};
use outputs::{Cluster, Plan, Survey};
use refloat_quorum::HostSet;

pub struct Postgres;

impl System for Postgres {
    const NAME: &'static str = "postgres";
    const WAYS: &'static [(&'static str, Way)] = &[
        ("read", Way::Read),
        ("members", Way::Members),
        ("start", Way::Start),
        ("restart", Way::Restart),
        ("cancel", Way::Cancel),
        ("synchronous", Way::Synchronous),
        ("rejoin", Way::Rejoin),
        ("failover", Way::Failover),
        ("promote", Way::Promote),
        ("promoted", Way::Promoted),
        ("fence", Way::Fence),
        ("returned", Way::Returned),
        ("patroni_start", Way::PatroniStart),
        ("patroni_failover", Way::PatroniFailover),
        ("patroni_rejoin", Way::PatroniRejoin),
    ];

    type Way = Way;
    type Params = Params;
    type Vars = Vars;
    type Earlier = Earlier;
    type Read = Vec<Server>;
    type Server = Server;
    type Cluster = Cluster;
    type Targets = Targets;

    async fn read(request: &InspectionRequest<'_, Self>) -> Vec<Server> {
        let mut servers = read::all(&request.hosts, &request.params, request.way).await;
        if matches!(request.way, None | Some(Way::Returned)) {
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
        servers: Vec<Server>,
    ) -> Inspection<Self> {
        let none = Earlier::default();
        let mut picture = plan(&servers, *way, params, context, earlier.as_ref().unwrap_or(&none));
        if way.is_none() {
            let view = View::of(&servers, &params.server);
            let advice = advice::advise(&view);
            let fences = given_up::fences(&servers);
            let mut found = survey::findings(&view, &advice, &fences);
            let sorted = patroni::Sorted::of(&view);
            sorted.findings(&mut found);
            let mut proposals = survey::proposals(&view, &advice);
            proposals.extend(sorted.proposals(&view, &advice));
            picture.cluster.ways = proposal::judge(&proposals, advice.state, &view.up.names(), &mut found, |it| {
                let Inspection { refusals, cluster, .. } = plan(&servers, Some(it.way), &it.params, context, &none);
                if refusals.is_empty() { cluster.needless } else { refusals }
            });
            picture.cluster.patroni = sorted.outputs(&view);
            picture.cluster.summary = words::summary(&view, &advice);
            picture.cluster.survey = Some(Survey::of(&view, &advice, &found, fences));
        }
        Inspection { servers, ..picture }
    }

    async fn risks(request: &InspectionRequest<'_, Self>, servers: &Self::Read) -> super::system::RiskOutlook {
        crate::risks::outputs::output(&risks::read(request, servers).await)
    }

    fn reasons(way: Way) -> Vec<ListedReason> {
        reasons(way).concat()
    }

    fn examples() -> (Vec<Server>, Vec<Cluster>) {
        (Vec::new(), outputs::examples())
    }
}

/// The picture, without the outputs of each server. A run and a survey both call this.
fn plan(
    servers: &[Server],
    way: Option<Way>,
    params: &Params,
    context: &InspectionContext,
    earlier: &Earlier,
) -> Inspection<Postgres> {
    let stored = earlier.servers();
    let view = View::of(servers, &params.server);
    let mut before = View::of(&stored, &[]);
    before.newest = before.all.that(|it| earlier.targets.candidate.as_ref() == Some(&it.name));
    let new = before.newest.one();
    let by_patroni = matches!(way, Some(Way::PatroniStart | Way::PatroniFailover | Way::PatroniRejoin));
    let foreign = if by_patroni { patroni::in_charge(&view) } else { ways::in_charge(&view) };
    let mut cluster = Cluster { in_charge: foreign.is_empty(), primary: view.head.one().clone(), ..Cluster::default() };
    let sets = [&view.up, &view.silent, &view.installed, &view.copies, &view.stopped];
    let [up, silent, installed, copies, to_start] = sets.map(advice::set::Set::names);
    let leader = view.head.first_name();
    let mut targets = Targets { up, silent, installed, copies, leader, to_start, ..Targets::default() };
    // while a primary works, any standby may become the newest
    let is_rehearsed = context.is_check && (view.writers.some() || view.fed.some());
    let mut refusals = match way {
        None => Refusals::default(),
        Some(Way::Members) => {
            cluster.members = Some(members::outputs(&view.all));
            Refusals::default()
        }
        Some(Way::Read) => ways::problems(&view.all.that(|it| it.unasked)),
        Some(Way::Promote | Way::Promoted | Way::Fence) if !before.newest.some() => {
            let mut refuse = Refusals::default();
            refuse.add(NoFailover::Earlier);
            refuse
        }
        Some(Way::Promote) => ways::promote(&view.all, &before),
        Some(Way::Promoted) => {
            let now = view.all.that(|it| it.name == new.name).one();
            let served = ways::followers(&before).0.that(|it| it.last_record >= now.oldest).names();
            let release = !new.released && new.needed > new.confirming(&now.senders);
            cluster.primary = now.clone();
            cluster.plan = Some(Plan::Promoted { served, release });
            ways::promoted(&view.all, new)
        }
        Some(Way::Fence) => {
            let back = view.all.that(|it| context.subject.as_ref() == Some(&it.name));
            ways::fence(back.one(), &view.all, new, &mut cluster)
        }
        Some(Way::Returned) => {
            cluster.needless = given_up::needless(servers, &params.server);
            Refusals::default()
        }
        // no manager minds that
        Some(Way::Cancel) => ways::cancel(&view, params, &mut cluster),
        Some(_) if !cluster.in_charge => {
            cluster.needless = proposal::unjudged(advice::advise(&view).state, &foreign);
            foreign
        }
        Some(Way::PatroniStart) => patroni::start(&view, &mut cluster, &mut targets),
        Some(Way::PatroniFailover) => patroni::failover(&view, params, &mut cluster, &mut targets),
        Some(Way::PatroniRejoin) => patroni::rejoin(&view, params, &context.run, &mut cluster),
        Some(Way::Start) => ways::start(&view, &mut cluster),
        Some(Way::Restart) => ways::restart(&view, &mut cluster, &mut targets),
        Some(Way::Synchronous) => ways::synchronous(&view, params, &mut cluster),
        Some(Way::Rejoin) => ways::rejoin(&view, params, &context.run, &mut cluster, &mut targets),
        Some(Way::Failover) => {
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
        Some(Way::Promote | Way::Promoted) => view.all.names(),
        Some(Way::Failover) if is_rehearsed => view.all.names().without(&params.primary),
        _ => HostSet::new(),
    };
    Inspection { servers: Vec::new(), cluster, targets, refusals, needs, ..Inspection::default() }
}

fn reasons(way: Way) -> Vec<&'static [ListedReason]> {
    let under_patroni = |own: &[&'static [ListedReason]]| {
        [own, &[NoPatroni::ALL, CannotDrive::ALL, Unread::ALL, CannotChange::ALL]].concat()
    };
    let own = match way {
        Way::Members => return Vec::new(),
        Way::Read => return vec![Unread::ALL],
        Way::Promote => return vec![CannotPromote::ALL, NoFailover::ALL],
        Way::Promoted => return vec![Unread::ALL, FellShort::ALL, NoFailover::ALL],
        Way::Fence => return vec![CannotRetire::ALL, NoFailover::ALL],
        Way::Returned => return vec![NotGivenUp::ALL],
        Way::PatroniStart => return under_patroni(&[CannotStart::ALL]),
        Way::PatroniFailover => return under_patroni(&[CannotFailOver::ALL, CannotLead::ALL]),
        Way::PatroniRejoin => return under_patroni(&[CannotRejoin::ALL]),
        Way::Cancel => return vec![CannotCancel::ALL],
        Way::Restart => vec![CannotRestart::ALL, WouldNotStart::ALL],
        Way::Start => vec![CannotStart::ALL],
        Way::Synchronous => vec![CannotSwitch::ALL],
        Way::Rejoin => vec![CannotRejoin::ALL, NoLogin::ALL],
        Way::Failover => vec![CannotFailOver::ALL, CannotLead::ALL, WouldNotStart::ALL],
    };
    [own, vec![Unsupported::ALL, Unread::ALL, CannotChange::ALL]].concat()
}
