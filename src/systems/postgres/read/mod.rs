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

fn unasked(server: &PostgresServer, why: &NoAnswer) -> PostgresServer {
    PostgresServer { problem: why.to_string(), unasked: true, ..server.clone() }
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
        let mut server = PostgresServer {
            name: host.name.into(),
            given: vars.clone(),
            addresses: distinct(names),
            ..PostgresServer::default()
        };
        server.reachable = host.is_up();
        server.port = vars.pg_port.unwrap_or(0);
        server.ids_left = i32::MAX.into();
        if !server.reachable {
            server.addresses = distinct([&server.addresses[..], &host.destination, &host.known_as].concat());
        }
        let read = ask_if(
            server.reachable,
            Box::pin(server::read(host, &mut server, params, way == Some(PostgresWay::Members))),
        )
        .await;
        server.machine = ask_if(server.present && way == Some(PostgresWay::Members), machine(host)).await.flatten();
        if let Some(Err(why)) = read { unasked(&server, &why) } else { server }
    });
    let mut servers = join_all(read).await;
    pause::share(&mut servers);
    // a silent host may have left its old address to another
    let taken: Vec<String> = servers.iter().flat_map(|server| server.own.clone()).collect();
    for ((host, _), server) in hosts.iter().zip(&mut servers).filter(|(_, server)| !server.reachable) {
        server.addresses.retain(|at| !(taken.contains(at) && host.known_as.contains(at)));
    }
    let port = servers.iter().find(|server| !server.data.is_empty()).map_or(5432, |server| server.port);
    servers.iter_mut().filter(|server| server.port == 0).for_each(|server| server.port = port);
    if matches!(way, Some(PostgresWay::Read | PostgresWay::Promote | PostgresWay::Promoted | PostgresWay::Fence)) {
        return servers;
    }
    let weakest = if way == Some(PostgresWay::Members) { HintSource::Hosts } else { HintSource::Slot };
    let hints = join_all(
        hosts.iter().zip(&servers).map(|((host, _), server)| hints::resolved(host, server, &servers, weakest)),
    );
    for (hints, server) in hints.await.into_iter().zip(&mut servers) {
        server.hints = hints;
    }
    if way == Some(PostgresWay::Members) {
        return servers;
    }
    if way.is_none() && servers.iter().any(|server| !server.data.is_empty() && !server.answers) {
        let installed =
            hosts.iter().zip(&mut servers).filter(|(_, server)| server.reachable && !server.data.is_empty());
        join_all(installed.map(|((host, _), server)| read_traits(host, server))).await;
    }
    // the marks decide who follows, and so who needs a route
    for marks in [true, false] {
        let peers = &Peers { hosts, params, view: PostgresView::of(&servers, &params.server) };
        let ask =
            |server| async move { if marks { peers.marks(server).await } else { peers.links(server, way).await } };
        let answers = join_all(servers.iter().map(ask)).await;
        servers = answers
            .into_iter()
            .zip(&servers)
            .map(|(new, server)| new.unwrap_or_else(|why| unasked(server, &why)))
            .collect();
    }
    servers
}

async fn read_traits(host: &InspectedHost<'_>, server: &mut PostgresServer) {
    let conf = server.conf.clone().unwrap_or_else(|| format!("{}/postgresql.conf", server.data));
    let folder = locate::folder(Some(&conf)).unwrap_or_default();
    // in the order in which they count
    let settings = vec![conf, format!("{folder}/conf.d"), format!("{}/postgresql.auto.conf", server.data)];
    let subject = ExaminedServer {
        service: server.unit.clone(),
        data_dir: server.data.clone(),
        settings,
        ..ExaminedServer::default()
    };
    server.traits = ServerTraits::read(host, &subject, None, &[]).await;
}

struct Peers<'a> {
    hosts: &'a [(InspectedHost<'a>, PostgresVars)],
    params: &'a PostgresParams,
    view: PostgresView<'a>,
}

impl Peers<'_> {
    fn host(&self, server: &PostgresServer) -> &InspectedHost<'_> {
        &self.hosts.iter().find(|(host, _)| host.name == server.name).expect("each server is read from a host").0
    }

    async fn marks(&self, server: &PostgresServer) -> HostAnswer<PostgresServer> {
        let mark = async |of, at| wal::mark(self.host(of), of, at).await;
        let head = self.view.head.one();
        let head = ask_if(self.view.ask_head.has(server), mark(head, sample(head, server).0)).await;
        let newest = ask_if(self.view.ask_newest.has(server), mark(self.view.newest.one(), server.last_commit)).await;
        Ok(PostgresServer { mark_at_head: head.transpose()?, mark_at_newest: newest.transpose()?, ..server.clone() })
    }

    async fn links(&self, server: &PostgresServer, way: Option<PostgresWay>) -> HostAnswer<PostgresServer> {
        let view = &self.view;
        let head = self.view.head.one();
        let mut new = server.clone();
        // a standby that follows has asked the primary already
        let serves = view.following.has(server) || view.head.has(server) && !view.following.some();
        match way {
            None if serves && head.answers && server.answers && !server.local_only => {
                new.shut = !matches!(self.knock(head, server, &server.addresses).await?, Some(0..=1));
            }
            None if advise(view).out.has(server) => {
                // a login would wait for one name after the other
                let names = distinct([&head.addresses[..], &server.upstream].concat());
                new.route.cut = !server.upstream_answers && self.knock(server, head, &names).await == Ok(Some(2));
                if !new.route.cut {
                    new.route = self.route(server, head, None).await?;
                }
            }
            Some(PostgresWay::Failover) if ways::followers(view).1.has(server) => {
                new.route = self.route(server, view.newest.one(), None).await?;
            }
            Some(PostgresWay::Rejoin)
                if self.params.server.contains(&server.name) && view.installed.has(server) && head.answers =>
            {
                new.route = self.route(server, head, view.donor(server).0.pop()).await?;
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
        server: &PostgresServer,
        to: &PostgresServer,
        donor: Option<&PostgresServer>,
    ) -> HostAnswer<RouteToPrimary> {
        let known = to.given.pg_address.as_ref().map_or(&to.addresses[..], std::slice::from_ref);
        let mut names = distinct([&server.upstream[..], known].concat());
        let old = server.upstream.first().map_or("", String::as_str);
        let resolved =
            ask(self.host(server), server, NAMES, &names.iter().map(String::as_str).collect::<Vec<_>>()).await?;
        let is_own = |at: &String| {
            server.port == to.port && (server.own.contains(at) || ip(at).is_some_and(|ip| ip.is_loopback()))
        };
        names.retain(|name| {
            resolved.all(name).iter().any(|at| !is_own(at) && (known.contains(at) || *name == known[0]))
        });
        let shared = |name: &str| name.bytes().zip(old.bytes()).take_while(|(new, old)| new == old).count();
        names.sort_by_key(|name| Reverse((ip(name).is_some() == (old.is_empty() || ip(old).is_some()), shared(name))));
        let answers = to.answers;
        let user = server.given.repl_user.as_ref().unwrap_or(&to.repl_user).clone();
        let to = format!("{} {} {}", to.port, names.first().unwrap_or(&known[0]), names.join(" "));
        let mut host = self.host(server).with_env(&[("PRIMARY", Some(&to)), ("REPL_USER", Some(&user))]);
        if let Some(donor) = donor {
            let lent = ask(&self.host(donor).secretly(), donor, LOGIN, &["conninfo"]).await?;
            host = host.with_env(&[("DONOR", Some(&lent.0))]);
        }
        let PostgresParams { password, conninfo, .. } = self.params;
        let host = host.with_env(&[("REPL_PASSWORD", password.as_deref()), ("REPL_OPTIONS", conninfo.as_deref())]);
        let said = ask_if(answers, ask(&host, server, LOGIN, &["try"])).await.transpose()?.unwrap_or_default();
        Ok(RouteToPrimary {
            to,
            user,
            cut: said.has("reaches", "false"),
            refusal: said.get("refusal"),
            rewinder: said.get("rewinder"),
        })
    }
}
