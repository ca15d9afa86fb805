//! etcd. `settings` and `state` read its members; `survey` and `ways` say what the advice means for its runbooks.

mod members;
mod model;
mod settings;
mod state;
mod survey;
mod ways;

use futures_util::future::join_all;

use super::raft::census;
use super::system::{Picture, Refusals, Request, System};
use model::{Cluster, Server, Setup, Way};

pub struct Etcd;

impl System for Etcd {
    const NAME: &'static str = "etcd";
    const WAYS: &'static [(&'static str, Way)] = &[
        ("settings", Way::Settings),
        ("start", Way::Start),
        ("replace", Way::Replace),
        ("compact", Way::Compact),
        ("force", Way::Force),
        ("restore", Way::Restore),
        ("fence", Way::Fence),
    ];

    type Way = Way;
    type Params = model::Params;
    type Vars = model::Vars;
    type Read = Vec<Server>;
    type Server = Setup;
    type Cluster = Cluster;
    type Targets = model::Targets;

    async fn read(request @ Request { hosts, way, params, context }: &Request<'_, Self>) -> Vec<Server> {
        let each = hosts.iter().map(|(host, vars)| settings::read(host, vars, &context.before["each"][host.name]));
        let mut all = join_all(each).await;
        if *way != Some(Way::Settings) {
            state::read(hosts, &mut all, params, *way).await;
            let hosts: Vec<_> = hosts.iter().map(|(host, _)| host.clone()).collect();
            let gaps = census::gaps(request, &hosts, all.iter().map(|it| &it.reading).collect()).await;
            for it in &mut all {
                it.gaps = gaps.clone();
            }
        }
        all
    }

    fn judge(Request { way, params, context, .. }: &Request<'_, Self>, all: Vec<Server>) -> Picture<Self> {
        let (mut found, [mut refusals, mut more]) = (survey::Survey::of(&all, params), <[Refusals; 2]>::default());
        match way {
            None | Some(Way::Settings | Way::Fence) => {}
            Some(Way::Force | Way::Restore) => {
                refusals.0.extend(all.first().and_then(|it| it.gaps.refusal()));
                found.check_hosts(&found.targets.known, &mut refusals);
            }
            Some(_) => found.check_hosts(&params.member, &mut refusals),
        }
        let (needless, plan) = match way {
            None => (None, found.proposals()),
            Some(Way::Settings) => (None, settings::overview(&all, &mut more)),
            Some(Way::Start) => found.start(&mut more),
            Some(Way::Replace) => found.replace(&mut more),
            Some(Way::Compact) => found.compact(&mut more),
            Some(Way::Force) => found.force(&context.run, &mut more),
            Some(Way::Restore) => found.restore(&mut more),
            Some(Way::Fence) => found.fence(context, &mut more),
        };
        // a host that cannot be worked on makes all other reasons doubtful
        let (refusals, needless) = if refusals.0.is_empty() { (more, needless) } else { (refusals, None) };
        let (messages, survey::Survey { mut advice, targets, .. }) = (found.messages(), found);
        advice.summary =
            if *way == Some(Way::Settings) { String::new() } else { advice.summary.replace("server", "member") };
        let cluster = Cluster { advice, messages, needless: needless.unwrap_or_default(), plan };
        Picture { servers: all.into_iter().map(|it| it.own).collect(), cluster, targets, refusals, needs: Vec::new() }
    }
}
