//! Restores a snapshot or a kept copy, for `consul/snapshot-restore`. It takes one of two ways:
//!
//! - Through the leader, if there is one that accepts the token. No server stops.
//! - Otherwise all servers stop, and their data is moved aside. One starts with the snapshot, as [`seed`] describes.
//!   If any may still have data, that needs `data_is_useless`.
//!
//! Either way, the writes since the snapshot are lost. The runbook reads the snapshot itself.

use super::{following, guards, read_settings};
use crate::consul::Consul;
use crate::consul::model::{ConsulServer, ConsulServers};
use crate::consul::refusals::{ConsulWouldLead, MuteConsul, NoDatacenter, WeakConsulToken};
use crate::consul::settings::ConsulChecks;
use crate::consul::token::TokenUse;
use crate::consul::{risks, token};
use crate::examine::ExaminedServer;
use crate::fact::LastExitOf;
use crate::host::InspectedHost;
use crate::raft::given_up::{self, GivenUpNote};
use crate::raft::refusals::{StrangerMayJoin, WouldNotStart};
use crate::raft::seed::{self, JoinLists, RestoreSeed};
use crate::raft::those;
use crate::recovery::{Case, Recovery};
use crate::refusal::{ListedReason, Refusals};
use crate::system::InspectionContext;
use crate::system::InspectionRequest;
use crate::text::distinct;
use refloat_base::address::HostPort;
use refloat_base::task::join_all;
use refloat_quorum::HostSet;

/// A restore replaces all tokens and keys, so the present ones prove nothing. Only a leader's policies are the best
/// guess at those of the snapshot.
const CHECKS: ConsulChecks = ConsulChecks {
    uses: &[TokenUse::Raft, TokenUse::Proof, TokenUse::Deregister],
    canary: false,
    ..ConsulChecks::FOR_READS
};

pub struct ConsulRestore {
    /// Whether it may replace the data of a cluster that has a leader. The runbook's param is true by default.
    pub beside_leader: bool,
    /// Whether it may stop the servers and move their data aside, though that may be newer.
    pub data_is_useless: bool,
}

#[derive(Default)]
pub struct ConsulRestoreAnswers {
    joins: JoinLists,
    /// Whether the leader would refuse the token for a snapshot.
    token_is_refused: bool,
    /// The servers that crash at each start.
    crashing: HostSet,
    /// The reasons why a server would not start again.
    against_start: Refusals,
}

pub struct ConsulRestorePlan {
    pub targets: seed::RestoreTargets,
    /// `None` through the leader.
    pub founding: Option<ConsulFounding>,
    /// The note that replaces that of the old history.
    pub note: GivenUpNote,
}

/// The start of emptied servers.
pub struct ConsulFounding {
    /// The server that starts with the snapshot.
    pub founder: String,
    /// The server that starts before it, empty, to show that no cluster is in reach.
    pub scout: Option<String>,
    pub seed: RestoreSeed,
}

impl Recovery for ConsulRestore {
    type Product = Consul;
    type Answers = ConsulRestoreAnswers;
    type Plan = ConsulRestorePlan;

    fn reasons() -> Vec<ListedReason> {
        [
            CannotRestoreConsul::ALL,
            StrangerMayJoin::ALL,
            ConsulWouldLead::ALL,
            MuteConsul::ALL,
            NoDatacenter::ALL,
            WouldNotStart::ALL,
            WeakConsulToken::ALL,
            &guards::reasons(CHECKS),
        ]
        .concat()
    }

    async fn read(&self, request: &InspectionRequest<'_, Consul>) -> (ConsulServers, ConsulRestoreAnswers) {
        let (hosts, mut servers) = read_settings(request, CHECKS).await;
        given_up::read(&hosts, &mut servers).await;
        let addresses = servers.iter().map(|server| &server.rpc_address);
        let answers = ConsulRestoreAnswers {
            against_start: risks::would_not_start(request, &servers, None).await,
            joins: seed::joins::<Consul>(request.hosts.iter().zip(addresses).collect()).await,
            token_is_refused: self.token_is_refused(&hosts, &servers).await,
            crashing: crashing(&hosts, &servers).await,
        };
        (servers, answers)
    }

    fn plan(
        &self,
        case: &Case<'_, Consul>,
        answers: &ConsulRestoreAnswers,
        refusals: &mut Refusals,
    ) -> ConsulRestorePlan {
        let servers = case.servers;
        guards::check(case, CHECKS, refusals);
        let entry = self.entry_server(servers);
        let (targets, founding) = match entry {
            Some(entry) if !answers.token_is_refused && !has_two_leaders(servers) => {
                let lacks_program =
                    |server: &ConsulServer| server.told_leader().is_some() && server.own.version.is_none();
                refusals.on(those(servers, lacks_program), CannotRestoreConsul::NotInstalled);
                guards::rights(servers, refusals);
                (seed::RestoreTargets::through(&entry.name, following(servers, case.params)), None)
            }
            _ => {
                self.check_emptying(servers, answers, refusals);
                (
                    seed::RestoreTargets::emptying(servers.names(), entry.is_some()),
                    plan_founding(servers, &answers.joins, case.context),
                )
            }
        };
        ConsulRestorePlan { note: given_up::after_restore(servers, &targets.restored), targets, founding }
    }
}

impl ConsulRestore {
    /// The leader, or else a server that follows it, if the restore may go through one.
    fn entry_server<'a>(&self, servers: &'a [ConsulServer]) -> Option<&'a ConsulServer> {
        let led = || servers.iter().filter(|server| self.beside_leader && server.told_leader().is_some());
        led().find(|server| server.told_leader() == Some(&server.rpc_address)).or_else(|| led().next())
    }

    async fn token_is_refused(&self, hosts: &[InspectedHost<'_>], servers: &[ConsulServer]) -> bool {
        let entry = self.entry_server(servers).filter(|server| server.own.acls == Some(true));
        match hosts.iter().find(|host| entry.is_some_and(|server| server.name == host.name)) {
            Some(host) => !token::may_restore(host).await,
            None => false,
        }
    }

    /// Refuses unless all servers may be stopped, and would start without their data.
    fn check_emptying(&self, servers: &[ConsulServer], answers: &ConsulRestoreAnswers, refusals: &mut Refusals) {
        if !self.data_is_useless && servers.iter().any(|server| server.told_leader().is_some()) {
            refusals.add(if !self.beside_leader {
                CannotRestoreConsul::HasLeader
            } else if has_two_leaders(servers) {
                CannotRestoreConsul::TwoLeaders
            } else {
                CannotRestoreConsul::TokenRefused
            });
        } else {
            self.check_each_server(servers, &answers.crashing, refusals);
        }
        refusals.append(&answers.joins.refusals);
        refusals.append(&answers.against_start);
    }

    fn check_each_server(&self, servers: &[ConsulServer], crashing: &HostSet, refusals: &mut Refusals) {
        let reachable = |holds: &dyn Fn(&ConsulServer) -> bool| those(servers, |server| server.is_up && holds(server));
        refusals.on(those(servers, |server| !server.is_up), CannotRestoreConsul::Unreachable);
        refusals.on(those(servers, |server| server.running && !server.own.has_folder), CannotRestoreConsul::NoFolder);
        refusals.on(those(servers, ConsulServer::is_mute).without(crashing), MuteConsul::NoAnswer);
        refusals.on(reachable(&|server| server.own.datacenter.is_none()), NoDatacenter::NotTold);
        refusals.on(reachable(&|server| server.own.version.is_none()), CannotRestoreConsul::NotInstalled);
        refusals.on(
            reachable(&|server| !self.data_is_useless && server.has_data != Some(false)),
            CannotRestoreConsul::HasData,
        );
        // `plan_founding` makes the first that bootstraps the founder, which does not start empty
        let bootstrapping = those(servers, |server| server.own.bootstraps);
        refusals.on(bootstrapping.get(1..).unwrap_or_default(), ConsulWouldLead::Bootstraps);
        refusals
            .on(those(servers, |server| expected_servers(server) > servers.len()), CannotRestoreConsul::ExpectsMore);
    }
}

fn has_two_leaders(servers: &[ConsulServer]) -> bool {
    distinct(servers.iter().filter_map(ConsulServer::told_leader)).len() > 1
}

/// The least size of its cluster, by its settings. Only a server that bootstraps can be alone.
fn expected_servers(server: &ConsulServer) -> usize {
    server.own.bootstrap_expect.unwrap_or(0).max(if server.own.bootstraps { 1 } else { 2 })
}

/// The servers that run and do not tell their leader, since their service restarts them after each crash.
async fn crashing(hosts: &[InspectedHost<'_>], servers: &[ConsulServer]) -> HostSet {
    let mute = hosts.iter().zip(servers).filter(|(_, server)| server.is_mute()).map(|(host, server)| async move {
        let ExaminedServer { service, log, .. } = server.subject();
        let exit = host.fact(LastExitOf { service: &service, log: log.as_deref() }).await;
        (exit.failed == Some(true)).then_some(&server.name)
    });
    join_all(mute.collect::<Vec<_>>()).await.into_iter().flatten().collect()
}

/// Chooses the founder and the scout. A server that bootstraps must not start empty.
fn plan_founding(servers: &[ConsulServer], joins: &JoinLists, context: &InspectionContext) -> Option<ConsulFounding> {
    let founder = servers.iter().min_by_key(|server| (!server.own.bootstraps, server.own.observer))?;
    // without an address in its settings, Consul takes a private one of its host. The last place is
    // `rpc_address`, which is then only a guess
    let address = founder.own.rpc_places.iter().rev().skip(1).max_by_key(|place| {
        let host = HostPort::split(place).host;
        let ip = host.parse::<std::net::Ipv4Addr>().ok().filter(|ip| !ip.is_loopback());
        (
            joins.addresses.iter().any(|joined| joined == host),
            ip.map(|ip| ip.is_private()),
            **place == founder.rpc_address,
        )
    });
    let address = address.unwrap_or(&founder.rpc_address);
    Some(ConsulFounding {
        founder: founder.name.clone(),
        scout: servers.iter().map(|server| &server.name).find(|name| *name != &founder.name).cloned(),
        seed: RestoreSeed::of(founder.node_id.as_deref(), address, founder.own.protocol, joins, context),
    })
}

reasons! {
    /// A restore would fail, or lose more than it must.
    pub enum CannotRestoreConsul {
        /// A server that would be emptied may have newer data (overrule: data_is_useless).
        HasData as DataLoss =>
            "a server still has data, or its folder is not known; that data may be newer than the snapshot: start \
             the servers with consul/rejoin-after-leave, or first try consul/quorum-loss. If the data is certain to \
             be unusable, add `-p data_is_useless=true`";
        /// The servers have a leader, and `beside_leader` is false.
        HasLeader as WrongTarget => "there is still a leader. To replace its data, leave out `-p beside_leader=false`";
        /// The servers follow several leaders (overrule: data_is_useless).
        TwoLeaders as SplitBrain =>
            "the servers follow different leaders: see `refloat diagnose`. To stop all of them and move their data \
             aside, add `-p data_is_useless=true`";
        /// The leader does not accept the token for a snapshot (overrule: data_is_useless).
        TokenRefused as Failure =>
            "the leader takes no snapshot with this token: export a management token that it and the snapshot both \
             have as CONSUL_HTTP_TOKEN. If there is none, add `-p data_is_useless=true`, which stops all servers and \
             moves their data aside";
        /// The data of a running server is not found.
        NoFolder as NoEvidence => "Consul runs, but its data was not found: set `data_dir: …` in the inventory";
        /// A server cannot be reached, and all must be emptied.
        Unreachable as DataLoss =>
            "it cannot be reached, and its data could overrule the snapshot: bring the host back, or replace it";
        /// Consul is not installed.
        NotInstalled as Failure => "`consul version` fails: install Consul there";
        /// The settings expect more servers than are named.
        ExpectsMore as DataLoss =>
            "its settings expect more servers, whose data the snapshot would replace: name all servers in \
             `servers`, correct `bootstrap_expect`, or see consul/failed-server-rejoin";
    }
}
