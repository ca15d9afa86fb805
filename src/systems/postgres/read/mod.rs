//! Reads each server, and then asks the servers about each other.

pub(super) mod ask;
pub(super) mod copies;
mod hints;
mod locate;
mod log;
mod patroni;
pub(super) mod server;
mod start;
mod wal;

use std::cmp::Reverse;

use super::advice::advise;
use super::advice::view::{PostgresView, sample};
use super::inputs::{PostgresParams, PostgresVars};
use super::model::{HintSource, PostgresServer, RouteToPrimary};
use super::{Postgres, pause};
use crate::address::ip;
use crate::examine::ExaminedServer;
use crate::host::{HostAnswer, InspectedHost, NoAnswer, ask_if};
use crate::members::machine;
use crate::peer_comparison::ServerTraits;
use crate::raft::read::expecting_silence;
use crate::system::InspectionRequest;
use crate::text::distinct;
use ask::{KNOCK, LOGIN, NAMES, ask};
use refloat_base::task::join_all;

/// The purpose of a reading, which limits the waits of its scripts.
#[derive(Clone, Copy, PartialEq, Eq)]
pub enum ReadingPace {
    /// A search for the servers reads only their names, and must leave time for the survey.
    Search,
    /// A survey also reads how the servers differ, if one does not answer.
    Survey,
    /// Only a recovery can afford all waits.
    Recovery,
}

impl ReadingPace {
    fn limit<'a>(self, host: &InspectedHost<'a>) -> InspectedHost<'a> {
        let [connect, query, lookup] = match self {
            Self::Search => ["2", "1", "1"],
            Self::Survey => ["4", "6", "2"],
            Self::Recovery => return host.clone(),
        }
        .map(Some);
        host.with_env(&[("CONNECT_SECONDS", connect), ("QUERY_SECONDS", query), ("LOOKUP_SECONDS", lookup)])
    }
}

/// The primary that a server is to follow, and the server that lends it a `primary_conninfo`.
type Upstream<'a> = (&'a PostgresServer, Option<&'a PostgresServer>);

pub struct PostgresReader<'a> {
    hosts: Vec<(InspectedHost<'a>, PostgresVars)>,
    params: &'a PostgresParams,
    pace: ReadingPace,
}

impl<'a> PostgresReader<'a> {
    pub fn new(request: &'a InspectionRequest<'_, Postgres>, pace: ReadingPace) -> Self {
        let hosts = request.hosts.iter().map(|(host, vars)| (pace.limit(host), vars.clone())).collect();
        Self { hosts, params: &request.params, pace }
    }

    /// Waits only briefly for PostgreSQL on hosts that SSH does not reach, now or in an `earlier` reading. That suits
    /// a survey, and a recovery whose guard `down` waits the full time.
    pub fn expecting_silence(self, earlier: &[PostgresServer]) -> Self {
        let mut away = Vec::new();
        for (host, vars) in self.hosts.iter().filter(|(host, _)| !host.is_up()) {
            away.extend([host.name, host.address].map(String::from));
            away.extend(host.destination.iter().chain(&vars.pg_address).cloned());
        }
        away.extend(earlier.iter().filter(|server| !server.reachable).flat_map(|server| server.addresses.clone()));
        let hosts = self.hosts.iter().map(|(host, vars)| (expecting_silence(host, away.clone()), vars.clone()));
        Self { hosts: hosts.collect(), ..self }
    }

    /// Reads each server, and asks none about another.
    pub async fn alone(&self) -> Vec<PostgresServer> {
        let Self { hosts, params, .. } = self;
        let only_names = self.pace == ReadingPace::Search;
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
            let read = ask_if(server.reachable, Box::pin(server::read(host, &mut server, params, only_names))).await;
            server.machine = ask_if(server.present && only_names, machine(host)).await.flatten();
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
        servers
    }

    /// Also looks up the names that they have for other servers, down to the `weakest` source.
    pub async fn with_hints(&self, weakest: HintSource) -> Vec<PostgresServer> {
        let mut servers = self.alone().await;
        let each =
            self.hosts.iter().zip(&servers).map(|((host, _), server)| hints::resolved(host, server, &servers, weakest));
        for (hints, server) in join_all(each).await.into_iter().zip(&mut servers) {
            server.hints = hints;
        }
        servers
    }

    /// Also reads the marks by which their copies are compared. Those decide who follows, and so who needs a route.
    pub async fn compared(&self) -> Vec<PostgresServer> {
        let mut servers = self.with_hints(HintSource::Slot).await;
        if self.pace == ReadingPace::Survey && servers.iter().any(|server| !server.data.is_empty() && !server.answers) {
            let installed =
                self.hosts.iter().zip(&mut servers).filter(|(_, server)| server.reachable && !server.data.is_empty());
            join_all(installed.map(|((host, _), server)| read_traits(host, server))).await;
        }
        let peers = self.peers(&servers);
        let answers = join_all(servers.iter().map(|server| peers.marks(server))).await;
        update(&mut servers, answers);
        servers
    }

    /// Finds out whether clients reach the servers, and whether those that do not follow could.
    pub async fn add_links(&self, servers: &mut [PostgresServer]) {
        let peers = self.peers(servers);
        let answers = join_all(servers.iter().map(|server| peers.links(server))).await;
        update(servers, answers);
    }

    /// Tries the route of each server that a recovery gives an `upstream`.
    pub async fn add_routes(
        &self,
        servers: &mut [PostgresServer],
        upstream: impl for<'v> Fn(&PostgresView<'v>, &PostgresServer) -> Option<Upstream<'v>>,
    ) {
        let peers = self.peers(servers);
        let each = servers.iter().map(|server| peers.routed(server, upstream(&peers.view, server)));
        let answers = join_all(each.collect::<Vec<_>>()).await;
        update(servers, answers);
    }

    fn peers<'p>(&'p self, servers: &'p [PostgresServer]) -> Peers<'p> {
        Peers { hosts: &self.hosts, params: self.params, view: PostgresView::of(servers, &self.params.server) }
    }
}

fn update(servers: &mut [PostgresServer], answers: Vec<HostAnswer<PostgresServer>>) {
    for (server, answer) in servers.iter_mut().zip(answers) {
        *server = answer.unwrap_or_else(|why| unasked(server, &why));
    }
}

fn unasked(server: &PostgresServer, why: &NoAnswer) -> PostgresServer {
    PostgresServer { problem: why.to_string(), unasked: true, ..server.clone() }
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

    async fn links(&self, server: &PostgresServer) -> HostAnswer<PostgresServer> {
        let view = &self.view;
        let head = view.head.one();
        let mut new = server.clone();
        // a standby that follows has asked the primary already
        let serves = view.following.has(server) || view.head.has(server) && !view.following.some();
        let takes_clients = server.answers && !server.local_only;
        if serves && takes_clients && head.answers {
            new.shut = !matches!(self.knock(head, server, &server.addresses).await?, Some(0..=1));
        } else if advise(view).out.has(server) {
            // a login would wait for one name after the other
            let names = distinct([&head.addresses[..], &server.upstream].concat());
            new.route.cut = !server.upstream_answers && self.knock(server, head, &names).await == Ok(Some(2));
            if !new.route.cut {
                new.route = self.route(server, head, None).await?;
            }
        }
        Ok(new)
    }

    async fn routed(&self, server: &PostgresServer, upstream: Option<Upstream<'_>>) -> HostAnswer<PostgresServer> {
        let Some((primary, donor)) = upstream else { return Ok(server.clone()) };
        Ok(PostgresServer { route: self.route(server, primary, donor).await?, ..server.clone() })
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
