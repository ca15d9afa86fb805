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
    CannotChangeEtcd, CannotCompactEtcd, CannotFenceEtcd, CannotForceEtcd, CannotFormEtcd, CannotReplaceEtcd,
    CannotRestoreEtcd, CannotStartEtcd, EtcdDiskFull, EtcdProblem, NoEtcdLogin, UnsupportedEtcd,
};
use crate::raft::refusals::{CannotEnter, IncompleteInventory, NeedsItsVote, NotGivenUp, WouldNotStart};
use crate::raft::summaries;
use crate::refusal::ListedReason;
use crate::words::CheckedParts;
use earlier::EarlierEtcd;
use model::{EtcdServer, EtcdSetup, EtcdWay};
use outputs::{EtcdOutputs, EtcdPlanOutput};

pub struct Etcd;

impl System for Etcd {
    const NAME: &'static str = "etcd";
    const WAYS: &'static [(&'static str, EtcdWay)] = &[
        ("settings", EtcdWay::Settings),
        ("start", EtcdWay::Start),
        ("restart", EtcdWay::Restart),
        ("replace", EtcdWay::Replace),
        ("compact", EtcdWay::Compact),
        ("force", EtcdWay::Force),
        ("restore", EtcdWay::Restore),
        ("fence", EtcdWay::Fence),
        ("returned", EtcdWay::Returned),
    ];

    type Way = EtcdWay;
    type Params = model::EtcdParams;
    type Vars = model::EtcdVars;
    type Earlier = EarlierEtcd;
    type Read = (Vec<EtcdServer>, UnseenServers, Refusals);
    type Server = EtcdSetup;
    type Cluster = EtcdOutputs;
    type Targets = model::EtcdTargets;

    async fn read(
        request @ InspectionRequest { hosts, way, params, context, earlier, .. }: &InspectionRequest<'_, Self>,
    ) -> Self::Read {
        let each = hosts
            .iter()
            .map(|(host, vars)| settings::read(host, vars, earlier.as_ref().and_then(|it| it.each.get(host.name))));
        let mut all = join_all(each).await;
        if *way == Some(EtcdWay::Settings) {
            return (all, UnseenServers::default(), Refusals::default());
        }
        state::read(hosts, &mut all, params, *way).await;
        let hosts: Vec<_> = hosts.iter().map(|(host, _)| host.clone()).collect();
        if matches!(way, None | Some(EtcdWay::Returned)) {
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
        let none = EarlierEtcd::default();
        let earlier = earlier.as_ref().unwrap_or(&none);
        let mut survey = survey::EtcdCluster::of(&all, &gaps, params);

        let mut cluster = EtcdOutputs::default();
        let mut refusals = Refusals::default();
        if let Some(way) = way {
            (ways::Outcome { needless: cluster.needless, plan: cluster.plan }, refusals) =
                survey.plan(*way, context, earlier);
        }
        refusals.append(&next_start);
        let mut found = survey.findings();
        if way.is_none() {
            let guards = |way, params: &model::EtcdParams| {
                let (outcome, refusals) = survey::EtcdCluster::of(&all, &gaps, params).plan(way, context, earlier);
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
            cluster.plan = Some(EtcdPlanOutput::Survey(Box::new(sorted)));
        }
        let survey::EtcdCluster { mut advice, targets, .. } = survey;
        let is_rehearsed = context.is_check && *way == Some(EtcdWay::Force) && !advice.are.with_leader.is_empty();
        let needs = advice.are.silent.only_if(is_rehearsed).union(&params.only.only_if(*way == Some(EtcdWay::Restart)));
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
            if *way == Some(EtcdWay::Settings) { String::new() } else { advice.summary.replace("server", "member") };
        let deferred = cluster.needless.clone();
        Inspection {
            servers: all.into_iter().map(|it| it.own).collect(),
            cluster: EtcdOutputs { advice, messages: outputs::messages(&found), ..cluster },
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

    fn reasons(way: EtcdWay) -> Vec<ListedReason> {
        reasons(way).concat()
    }

    fn examples() -> (Vec<EtcdSetup>, Vec<EtcdOutputs>) {
        (Vec::new(), outputs::examples())
    }
}

async fn read_copies(hosts: &[InspectedHost<'_>], all: &mut [EtcdServer], context: &InspectionContext) {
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

fn reasons(way: EtcdWay) -> Vec<&'static [ListedReason]> {
    let own = match way {
        EtcdWay::Settings => return vec![EtcdProblem::ALL],
        EtcdWay::Fence => return vec![CannotFenceEtcd::ALL, NeedsItsVote::ALL],
        EtcdWay::Returned => return vec![NotGivenUp::ALL],
        EtcdWay::Start => vec![CannotStartEtcd::ALL],
        EtcdWay::Restart => restart::REASONS.into(),
        EtcdWay::Replace => vec![CannotReplaceEtcd::ALL, EtcdDiskFull::ALL, CannotEnter::ALL],
        EtcdWay::Compact => vec![CannotCompactEtcd::ALL],
        EtcdWay::Force => vec![
            CannotForceEtcd::ALL,
            CannotFormEtcd::ALL,
            EtcdDiskFull::ALL,
            IncompleteInventory::ALL,
            CannotEnter::ALL,
            WouldNotStart::ALL,
        ],
        EtcdWay::Restore => {
            vec![
                CannotRestoreEtcd::ALL,
                CannotFormEtcd::ALL,
                IncompleteInventory::ALL,
                CannotEnter::ALL,
                WouldNotStart::ALL,
            ]
        }
    };
    [own, vec![NoEtcdLogin::ALL, CannotChangeEtcd::ALL, EtcdProblem::ALL, UnsupportedEtcd::ALL]].concat()
}
