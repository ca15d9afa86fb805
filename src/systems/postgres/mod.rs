//! PostgreSQL with streaming replication. `read` asks the hosts, `advice` compares the copies, and `survey` and `ways`
//! say what that means for the runbooks.

pub mod advice;
mod members;
pub mod model;
mod read;
mod survey;
pub mod ways;

use serde_json::json;

use super::host::typed;
use super::system::{Picture, Refusals, Request, System};
use advice::view::View;
use model::{Cluster, Params, Server, Targets, Vars, Way};

pub struct Postgres;

impl System for Postgres {
    const NAME: &'static str = "postgres";
    const WAYS: &'static [(&'static str, Way)] = &[
        ("read", Way::Read),
        ("members", Way::Members),
        ("start", Way::Start),
        ("synchronous", Way::Synchronous),
        ("rejoin", Way::Rejoin),
        ("failover", Way::Failover),
        ("promote", Way::Promote),
        ("promoted", Way::Promoted),
        ("fence", Way::Fence),
    ];

    type Way = Way;
    type Params = Params;
    type Vars = Vars;
    type Read = Vec<Server>;
    type Server = Server;
    type Cluster = Cluster;
    type Targets = Targets;

    async fn read(request: &Request<'_, Self>) -> Vec<Server> {
        read::all(&request.hosts, &request.params, request.way).await
    }

    fn judge(Request { way, params, context, .. }: &Request<'_, Self>, servers: Vec<Server>) -> Picture<Self> {
        let earlier = context.before["each"].as_object().into_iter().flatten();
        let earlier: Vec<Server> = earlier.filter_map(|(_, it)| typed(it.clone()).ok()).collect();
        let (view, mut before) = (View::of(&servers, &params.server), View::of(&earlier, &[]));
        before.newest = before.all.that(|it| context.before["targets"]["candidate"] == it.name);
        let (new, foreign) = (before.newest.one(), ways::in_charge(&view));
        let mut cluster =
            Cluster { in_charge: foreign.is_empty(), primary: json!(view.head.one()), ..Cluster::default() };
        let sets = [&view.up, &view.silent, &view.installed, &view.copies, &view.stopped];
        let ([up, silent, installed, copies, to_start], leader) =
            (sets.map(advice::set::Set::names), view.head.names().pop());
        let mut targets = Targets { up, silent, installed, copies, leader, to_start, ..Targets::default() };
        let refusals = match way {
            None => {
                cluster.survey = survey::outputs(&view, &advice::advise(&view));
                cluster.summary.extend(cluster.survey["summary"].as_str());
                Vec::new()
            }
            Some(Way::Members) => {
                cluster.members = members::outputs(&view.all);
                Vec::new()
            }
            Some(Way::Read) => ways::problems(&view.all.that(|it| it.unasked)),
            Some(Way::Promote | Way::Promoted | Way::Fence) if !before.newest.some() => {
                vec!["`again` must name an inspection that has required `failover`".to_owned()]
            }
            Some(Way::Promote) => ways::promote(&view.all, &before),
            Some(Way::Promoted) => {
                let now = view.all.that(|it| it.name == new.name).one();
                let served = ways::followers(&before).0.that(|it| it.last_record >= now.oldest).names();
                let release = !new.released && new.needed > new.confirming(&now.senders);
                (cluster.primary, cluster.plan) = (json!(now), json!({ "served": served, "release": release }));
                ways::problems(&view.all.that(|it| it.unasked || it.timeline == 0))
            }
            Some(Way::Fence) => {
                let back = view.all.that(|it| context.subject.as_ref() == Some(&it.name));
                ways::fence(back.one(), &view.all, new, &mut cluster.plan)
            }
            Some(_) if !cluster.in_charge => foreign,
            Some(Way::Start) => ways::start(&view, &mut cluster),
            Some(Way::Synchronous) => ways::synchronous(&view, params, &mut cluster),
            Some(Way::Rejoin) => ways::rejoin(&view, params, &context.run, &mut cluster, &mut targets),
            Some(Way::Failover) => {
                let refusals = ways::failover(&view, params, &mut cluster, &mut targets);
                cluster.question.extend(ways::of_left_out(context));
                refusals
            }
        };
        let needs = view.all.that(|_| matches!(way, Some(Way::Promote | Way::Promoted))).names();
        Picture { servers, cluster, targets, refusals: Refusals(refusals), needs }
    }
}
