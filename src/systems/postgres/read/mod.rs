//! Reads each server, and then asks the servers about each other.

pub(super) mod ask;
pub(super) mod copies;
mod hints;
mod locate;
mod log;
pub(super) mod server;
mod wal;

use std::cmp::Reverse;

use futures_util::future::join_all;

use super::advice::advise;
use super::advice::view::{PostgresView, sample};
use super::model::{HintSource, PostgresParams, PostgresServer, PostgresVars, PostgresWay, RouteToPrimary};
use super::{pause, ways};
use crate::address::ip;
use crate::examine::ExaminedServer;
use crate::host::{HostAnswer, InspectedHost, NoAnswer, ask_if};
use crate::members::machine;
use crate::peer_comparison::ServerTraits;
use crate::text::distinct;
use ask::{KNOCK, LOGIN, NAMES, ask};

fn unasked(it: &PostgresServer, why: &NoAnswer) -> PostgresServer {
    PostgresServer { problem: why.to_string(), unasked: true, ..it.clone() }
}

/// Shortens the waits of the scripts: a search must leave time for the survey, and only a recovery can afford all.
fn hurried<'a>(host: &InspectedHost<'a>, way: Option<PostgresWay>) -> InspectedHost<'a> {
    let [connect, query, lookup] = match way {
        None => ["4", "6", "2"],
        Some(PostgresWay::Members) => ["2", "1", "1"],
        Some(_) => return host.clone(),
    }
    .map(Some);
    host.with_env(&[("CONNECT_SECONDS", connect), ("QUERY_SECONDS", query), ("LOOKUP_SECONDS", lookup)])
}

pub async fn all(
    hosts: &[(InspectedHost<'_>, PostgresVars)],
    params: &PostgresParams,
    way: Option<PostgresWay>,
) -> Vec<PostgresServer> {
    let hosts: &Vec<_> = &hosts.iter().map(|(host, vars)| (hurried(host, way), vars.clone())).collect();
    let read = hosts.iter().map(|(host, vars)| async move {
        let names = [vars.pg_address.as_deref().unwrap_or(host.address), host.address, host.name];
        let mut it = PostgresServer {
            name: host.name.into(),
            given: vars.clone(),
            addresses: distinct(names),
            ..PostgresServer::default()
        };
        it.reachable = host.is_up();
        it.port = vars.pg_port.unwrap_or(0);
        it.ids_left = i32::MAX.into();
        if !it.reachable {
            it.addresses = distinct([&it.addresses[..], &host.destination, &host.known_as].concat());
        }
        let read =
            ask_if(it.reachable, Box::pin(server::read(host, &mut it, params, way == Some(PostgresWay::Members))))
                .await;
        it.machine = ask_if(it.present && way == Some(PostgresWay::Members), machine(host)).await.flatten();
        if let Some(Err(why)) = read { unasked(&it, &why) } else { it }
    });
    let mut servers = join_all(read).await;
    pause::share(&mut servers);
    // a silent host may have left its old address to another
    let taken: Vec<String> = servers.iter().flat_map(|it| it.own.clone()).collect();
    for ((host, _), it) in hosts.iter().zip(&mut servers).filter(|(_, it)| !it.reachable) {
        it.addresses.retain(|at| !(taken.contains(at) && host.known_as.contains(at)));
    }
    let port = servers.iter().find(|it| !it.data.is_empty()).map_or(5432, |it| it.port);
    servers.iter_mut().filter(|it| it.port == 0).for_each(|it| it.port = port);
    if matches!(way, Some(PostgresWay::Read | PostgresWay::Promote | PostgresWay::Promoted | PostgresWay::Fence)) {
        return servers;
    }
    let weakest = if way == Some(PostgresWay::Members) { HintSource::Hosts } else { HintSource::Slot };
    let hints =
        join_all(hosts.iter().zip(&servers).map(|((host, _), it)| hints::resolved(host, it, &servers, weakest)));
    for (hints, it) in hints.await.into_iter().zip(&mut servers) {
        it.hints = hints;
    }
    if way == Some(PostgresWay::Members) {
        return servers;
    }
    if way.is_none() && servers.iter().any(|it| !it.data.is_empty() && !it.answers) {
        let installed = hosts.iter().zip(&mut servers).filter(|(_, it)| it.reachable && !it.data.is_empty());
        join_all(installed.map(|((host, _), it)| read_traits(host, it))).await;
    }
    // the marks decide who follows, and so who needs a route
    for marks in [true, false] {
        let peers = &Peers { hosts, params, view: PostgresView::of(&servers, &params.server) };
        let ask = |it| async move { if marks { peers.marks(it).await } else { peers.links(it, way).await } };
        let answers = join_all(servers.iter().map(ask)).await;
        servers =
            answers.into_iter().zip(&servers).map(|(new, it)| new.unwrap_or_else(|why| unasked(it, &why))).collect();
    }
    servers
}

async fn read_traits(host: &InspectedHost<'_>, it: &mut PostgresServer) {
    let conf = it.conf.clone().unwrap_or_else(|| format!("{}/postgresql.conf", it.data));
    let folder = locate::folder(Some(&conf)).unwrap_or_default();
    // in the order in which they count
    let settings = vec![conf, format!("{folder}/conf.d"), format!("{}/postgresql.auto.conf", it.data)];
    let subject =
        ExaminedServer { service: it.unit.clone(), data_dir: it.data.clone(), settings, ..ExaminedServer::default() };
    it.traits = ServerTraits::read(host, &subject, None, &[]).await;
}

struct Peers<'a> {
    hosts: &'a [(InspectedHost<'a>, PostgresVars)],
    params: &'a PostgresParams,
    view: PostgresView<'a>,
}

impl Peers<'_> {
    fn host(&self, it: &PostgresServer) -> &InspectedHost<'_> {
        &self.hosts.iter().find(|(host, _)| host.name == it.name).expect("each server is read from a host").0
    }

    async fn marks(&self, it: &PostgresServer) -> HostAnswer<PostgresServer> {
        let mark = async |of, at| wal::mark(self.host(of), of, at).await;
        let head = self.view.head.one();
        let head = ask_if(self.view.ask_head.has(it), mark(head, sample(head, it).0)).await;
        let newest = ask_if(self.view.ask_newest.has(it), mark(self.view.newest.one(), it.last_commit)).await;
        Ok(PostgresServer { mark_at_head: head.transpose()?, mark_at_newest: newest.transpose()?, ..it.clone() })
    }

    async fn links(&self, it: &PostgresServer, way: Option<PostgresWay>) -> HostAnswer<PostgresServer> {
        let view = &self.view;
        let head = self.view.head.one();
        let mut new = it.clone();
        // a standby that follows has asked the primary already
        let serves = view.following.has(it) || view.head.has(it) && !view.following.some();
        match way {
            None if serves && head.answers && it.answers && !it.local_only => {
                new.shut = !matches!(self.knock(head, it, &it.addresses).await?, Some(0..=1));
            }
            None if advise(view).out.has(it) => {
                // a login would wait for one name after the other
                let names = distinct([&head.addresses[..], &it.upstream].concat());
                new.route.cut = !it.upstream_answers && self.knock(it, head, &names).await == Ok(Some(2));
                if !new.route.cut {
                    new.route = self.route(it, head, None).await?;
                }
            }
            Some(PostgresWay::Failover) if ways::followers(view).1.has(it) => {
                new.route = self.route(it, view.newest.one(), None).await?;
            }
            Some(PostgresWay::Rejoin)
                if self.params.server.contains(&it.name) && view.installed.has(it) && head.answers =>
            {
                new.route = self.route(it, head, view.donor(it).0.pop()).await?;
            }
            _ => {}
        }
        Ok(new)
    }

    /// The exit code of `pg_isready` at the best of these names.
    async fn knock(&self, from: &PostgresServer, to: &PostgresServer, names: &[String]) -> HostAnswer<Option<u8>> {
        let user = to.given.repl_user.as_ref().unwrap_or(&self.view.head.one().repl_user);
        let args = ["-h", &names.join(","), "-p", &to.port.to_string(), "-U", user];
        Ok(ask(self.host(from), from, KNOCK, &args).await?.get("exit"))
    }

    /// Finds the names of a primary that this server can use, with those first that are most like the one that it has.
    async fn route(
        &self,
        it: &PostgresServer,
        to: &PostgresServer,
        donor: Option<&PostgresServer>,
    ) -> HostAnswer<RouteToPrimary> {
        let known = to.given.pg_address.as_ref().map_or(&to.addresses[..], std::slice::from_ref);
        let mut names = distinct([&it.upstream[..], known].concat());
        let old = it.upstream.first().map_or("", String::as_str);
        let resolved = ask(self.host(it), it, NAMES, &names.iter().map(String::as_str).collect::<Vec<_>>()).await?;
        let is_own =
            |at: &String| it.port == to.port && (it.own.contains(at) || ip(at).is_some_and(|ip| ip.is_loopback()));
        names.retain(|name| {
            resolved.all(name).iter().any(|at| !is_own(at) && (known.contains(at) || *name == known[0]))
        });
        let shared = |name: &str| name.bytes().zip(old.bytes()).take_while(|(new, old)| new == old).count();
        names.sort_by_key(|name| Reverse((ip(name).is_some() == (old.is_empty() || ip(old).is_some()), shared(name))));
        let answers = to.answers;
        let user = it.given.repl_user.as_ref().unwrap_or(&to.repl_user).clone();
        let to = format!("{} {} {}", to.port, names.first().unwrap_or(&known[0]), names.join(" "));
        let mut host = self.host(it).with_env(&[("PRIMARY", Some(&to)), ("REPL_USER", Some(&user))]);
        if let Some(donor) = donor {
            let lent = ask(&self.host(donor).secretly(), donor, LOGIN, &["conninfo"]).await?;
            host = host.with_env(&[("DONOR", Some(&lent.0))]);
        }
        let PostgresParams { password, conninfo, .. } = self.params;
        let host = host.with_env(&[("REPL_PASSWORD", password.as_deref()), ("REPL_OPTIONS", conninfo.as_deref())]);
        let said = ask_if(answers, ask(&host, it, LOGIN, &["try"])).await.transpose()?.unwrap_or_default();
        Ok(RouteToPrimary {
            to,
            user,
            cut: said.has("reaches", "false"),
            refusal: said.get("refusal"),
            rewinder: said.get("rewinder"),
        })
    }
}
