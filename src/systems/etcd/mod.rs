//! etcd. `settings` and `state` read its members; `survey` and `ways` say what the advice means for its runbooks.

pub mod causes;
mod config;
mod earlier;
mod gateway;
pub mod given_up;
mod members;
pub mod model;
pub mod outputs;
pub mod refusals;
mod risks;
mod settings;
mod state;
mod survey;
mod ways;
pub mod words;

use futures_util::future::join_all;

use super::cause::Cause;
use super::copies::logs::{self, CopySite};
use super::host::InspectedHost;
use super::proposal;
use super::raft::census::UnseenServers;
use super::raft::compare::LogAt;
use super::raft::{census, kept, restart};
use super::refusal::Refusals;
use super::system::{Inspection, InspectionContext, InspectionRequest, System};
use crate::etcd::refusals::{
    CannotChange, CannotCompact, CannotForm, CannotRebuild, CannotReplace, CannotRestore, CannotRetire, CannotStart,
    DiskFull, NoLogin, Problem, Unsupported,
};
use crate::raft::refusals::{CannotEnter, IncompleteInventory, NeedsItsVote, NotGivenUp, WouldNotStart};
use crate::raft::summaries;
use crate::refusal::ListedReason;
use crate::words::CheckedParts;
use earlier::Earlier;
use model::{Server, Setup, Way};
use outputs::{Cluster, Plan};

pub struct Etcd;

impl System for Etcd {
    const NAME: &'static str = "etcd";
    const WAYS: &'static [(&'static str, Way)] = &[
        ("settings", Way::Settings),
        ("start", Way::Start),
        ("restart", Way::Restart),
        ("replace", Way::Replace),
        ("compact", Way::Compact),
        ("force", Way::Force),
        ("restore", Way::Restore),
        ("fence", Way::Fence),
        ("returned", Way::Returned),
    ];

    type Way = Way;
    type Params = model::Params;
    type Vars = model::Vars;
    type Earlier = Earlier;
    type Read = (Vec<Server>, UnseenServers, Refusals);
    type Server = Setup;
    type Cluster = Cluster;
    type Targets = model::Targets;

    async fn read(
        request @ InspectionRequest { hosts, way, params, context, earlier, .. }: &InspectionRequest<'_, Self>,
    ) -> Self::Read {
        let each = hosts
            .iter()
            .map(|(host, vars)| settings::read(host, vars, earlier.as_ref().and_then(|it| it.each.get(host.name))));
        let mut all = join_all(each).await;
        if *way == Some(Way::Settings) {
            return (all, UnseenServers::default(), Refusals::default());
        }
        state::read(hosts, &mut all, params, *way).await;
        let hosts: Vec<_> = hosts.iter().map(|(host, _)| host.clone()).collect();
        if matches!(way, None | Some(Way::Returned)) {
            given_up::read(&hosts, &mut all).await;
        }
        if way.is_none() || context.risks || context.copies {
            read_copies(&hosts, &mut all, context).await;
        }
        let gaps = census::gaps(request, &hosts, all.iter().map(|it| &it.reading).collect());
        let (gaps, next_start) = tokio::join!(gaps, risks::can_stop(request, &all));
        (all, gaps, next_start)
    }

    fn judge(
        InspectionRequest { way, params, context, earlier, .. }: &InspectionRequest<'_, Self>,
        (all, gaps, next_start): Self::Read,
    ) -> Inspection<Self> {
        let none = Earlier::default();
        let earlier = earlier.as_ref().unwrap_or(&none);
        let mut survey = survey::Survey::of(&all, &gaps, params);

        let mut cluster = Cluster::default();
        let mut refusals = Refusals::default();
        if let Some(way) = way {
            (ways::Outcome { needless: cluster.needless, plan: cluster.plan }, refusals) =
                survey.plan(*way, context, earlier);
        }
        refusals.append(&next_start);
        let mut found = survey.findings();
        if way.is_none() {
            let guards = |way, params: &model::Params| {
                let (outcome, refusals) = survey::Survey::of(&all, &gaps, params).plan(way, context, earlier);
                if refusals.is_empty() { outcome.needless } else { refusals }
            };
            let mut sorted = survey.sort();
            sorted.to_restart = survey.to_restart(&found);
            survey.pass_over_unfit(&mut sorted, guards);
            let reachable = model::those(&all, |it| it.signs.reachable);
            cluster.ways = proposal::judge(
                &survey::proposals(&sorted, params),
                survey.advice.state,
                &reachable,
                &mut found,
                |it| guards(it.way, &it.params),
            );
            cluster.plan = Some(Plan::Survey(Box::new(sorted)));
        }
        let survey::Survey { mut advice, targets, .. } = survey;
        let is_rehearsed = context.is_check && *way == Some(Way::Force) && !advice.are.with_leader.is_empty();
        let needs = advice.are.silent.only_if(is_rehearsed).union(&params.only.only_if(*way == Some(Way::Restart)));
        if way.is_none() {
            let has_read = all.iter().all(|it| it.has_read_log || !it.live.works);
            let checked = CheckedParts::of([
                ("reads", true),
                ("writes", false),
                ("elections", all.iter().any(|it| it.signs.shows_log())),
                ("the files of the data", has_read),
                ("the note of the last recovery", given_up::unread(&all).is_none()),
                kept::checked(&survey::shared(&all, &gaps)),
            ]);
            summaries::conclude(&survey::PRODUCT, &mut advice, &found, &checked);
        }
        advice.summary =
            if *way == Some(Way::Settings) { String::new() } else { advice.summary.replace("server", "member") };
        let deferred = cluster.needless.clone();
        Inspection {
            servers: all.into_iter().map(|it| it.own).collect(),
            cluster: Cluster { advice, messages: outputs::messages(&found), ..cluster },
            targets,
            refusals,
            needs,
            deferred,
            may_pass: way.is_none() && found.has(Cause::ELECTION),
        }
    }

    async fn risks(request: &InspectionRequest<'_, Self>, (all, ..): &Self::Read) -> super::system::RiskOutlook {
        crate::risks::outputs::output(&risks::read(request, all).await)
    }

    fn reasons(way: Way) -> Vec<ListedReason> {
        reasons(way).concat()
    }

    fn examples() -> (Vec<Setup>, Vec<Cluster>) {
        (Vec::new(), outputs::examples())
    }
}

async fn read_copies(hosts: &[InspectedHost<'_>], all: &mut [Server], context: &InspectionContext) {
    let sites = hosts.iter().zip(&*all).map(|(host, it)| CopySite {
        host,
        data_dir: &it.own.data_dir,
        reading: &it.reading,
        log: LogAt::Etcd(it.own.log_at()),
    });
    let sites: Vec<_> = sites.collect();
    let listed = logs::read(&sites, given_up::kept(all), context).await;
    for (it, copies) in all.iter_mut().zip(listed) {
        it.profile.copies = copies;
    }
}

fn reasons(way: Way) -> Vec<&'static [ListedReason]> {
    let own = match way {
        Way::Settings => return vec![Problem::ALL],
        Way::Fence => return vec![CannotRetire::ALL, NeedsItsVote::ALL],
        Way::Returned => return vec![NotGivenUp::ALL],
        Way::Start => vec![CannotStart::ALL],
        Way::Restart => restart::REASONS.into(),
        Way::Replace => vec![CannotReplace::ALL, DiskFull::ALL, CannotEnter::ALL],
        Way::Compact => vec![CannotCompact::ALL],
        Way::Force => vec![
            CannotRebuild::ALL,
            CannotForm::ALL,
            DiskFull::ALL,
            IncompleteInventory::ALL,
            CannotEnter::ALL,
            WouldNotStart::ALL,
        ],
        Way::Restore => {
            vec![CannotRestore::ALL, CannotForm::ALL, IncompleteInventory::ALL, CannotEnter::ALL, WouldNotStart::ALL]
        }
    };
    [own, vec![NoLogin::ALL, CannotChange::ALL, Problem::ALL, Unsupported::ALL]].concat()
}
