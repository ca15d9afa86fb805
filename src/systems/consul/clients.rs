//! Asks what Consul's clients ask: a read and a DNS query at each agent, and whether the catalog has what it serves.

use std::collections::HashMap;

use futures_util::future::join_all;
use serde::Deserialize;
use serde::de::DeserializeOwned;
use serde_json::{Map, Value as Json};

use super::model::{ConsulServer, ConsulServers, SerfMember};
use crate::cause::Cause;
use crate::cause::common::CommonEvidence;
use crate::checks::ServiceChecks;
use crate::consul::causes::ConsulClientEvidence;
use crate::findings::Findings;
use crate::host::{HostAnswer, HttpAnswer, InspectedHost, NoAnswer, ReadOnlyScript, ScriptOutput, ask_if};
use crate::raft::those;
use crate::text::{distinct, mentions};
use crate::trouble;
use refloat_base::address::HostPort;
use refloat_quorum::{HostSet, ServingState};

const DNS: ReadOnlyScript = ReadOnlyScript { name: "dns.sh", text: include_str!("dns.sh") };
/// The seconds in which an agent tells the servers of a change.
const SYNC_SECONDS: &str = "4";
/// The most agents that are asked.
const SAMPLE: usize = 20;
/// The status of a member of gossip that is alive, and of one that has failed.
const ALIVE: u8 = 1;
const FAILED: u8 = 4;

/// The answers of an agent. `None` was not asked, or is unknown.
#[derive(Clone, Default)]
pub struct AgentChecks {
    /// The error of a read through a client agent.
    read: Option<Result<(), String>>,
    knows_no_server: bool,
    dns: Option<Result<(), DnsFault>>,
    catalog: Option<Gap>,
    /// The client agents that gossip has lost, if it has no other.
    lost_clients: usize,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum DnsFault {
    Closed,
    Silent,
    ServerFailure,
}

/// The services and checks of an agent that the catalog lacks.
#[derive(Clone, Default, PartialEq, Eq)]
struct Gap {
    services: Vec<String>,
    /// The checks that are critical on the agent, and pass in the catalog.
    checks: Vec<String>,
    /// The ID for which the catalog keeps its name, if that is another.
    other_id: Option<String>,
}

#[derive(Default, Deserialize)]
#[serde(default, rename_all = "PascalCase")]
struct Listed {
    node: Node,
    services: Map<String, Json>,
}

#[derive(Default, Deserialize)]
#[serde(default)]
struct Node {
    #[serde(rename = "ID")]
    id: String,
}

#[derive(Deserialize)]
struct Check {
    #[serde(rename = "CheckID")]
    id: String,
    #[serde(rename = "Status")]
    status: String,
}

impl Gap {
    fn is_empty(&self) -> bool {
        self.services.is_empty() && self.checks.is_empty()
    }
}

/// Services and the output of checks may hold secrets.
async fn get<T: DeserializeOwned>(host: &InspectedHost<'_>, path: &str) -> HostAnswer<T> {
    host.secretly().within(10).get("consul", path).await?.json()
}

async fn compare(host: &InspectedHost<'_>, server: &ConsulServer) -> HostAnswer<Gap> {
    let (services, checks) = tokio::join!(
        get::<Map<String, Json>>(host, "/v1/agent/services"),
        get::<HashMap<String, Check>>(host, "/v1/agent/checks")
    );
    let (services, checks) = (services?, checks?);
    // a token without the right gets an empty answer
    let hidden = || NoAnswer::Unknown("ACLs may hide it".to_owned());
    if services.is_empty() && checks.is_empty() {
        return if server.own.acls_deny { Err(hidden()) } else { Ok(Gap::default()) };
    }
    let name: String = url::form_urlencoded::byte_serialize(server.own.node_name.as_bytes()).collect();
    let [node, health] = ["catalog", "health"].map(|kind| format!("/v1/{kind}/node/{}", name.replace('+', "%20")));
    let (listed, health) = tokio::join!(get::<Option<Listed>>(host, &node), get::<Vec<Check>>(host, &health));
    let (listed, health) = (listed?.or((!server.own.acls_deny).then(Listed::default)).ok_or_else(hidden)?, health?);
    let is_critical = |id: &String| checks.get(id).is_some_and(|check| check.status == "critical");
    let stale = health.into_iter().filter(|check| check.status == "passing" && is_critical(&check.id));
    let mut gap = Gap {
        services: services.keys().filter(|id| !listed.services.contains_key(*id)).cloned().collect(),
        checks: stale.map(|check| check.id).collect(),
        other_id: Some(listed.node.id)
            .filter(|id| !id.is_empty() && server.node_id.as_ref().is_some_and(|own| own != id)),
    };
    gap.services.sort();
    Ok(gap)
}

/// The part of a gap that lasts.
async fn read_catalog(host: &InspectedHost<'_>, server: &ConsulServer) -> HostAnswer<Gap> {
    let first = compare(host, server).await?;
    if first.is_empty() {
        return Ok(first);
    }
    host.program(&["sleep", SYNC_SECONDS]).await?;
    let mut second = compare(host, server).await?;
    second.services.retain(|id| first.services.contains(id));
    second.checks.retain(|id| first.checks.contains(id));
    Ok(second)
}

/// Any answer but a server failure counts: with ACLs, DNS may hide the name.
async fn read_dns(host: &InspectedHost<'_>, server: &ConsulServer) -> Option<Result<(), DnsFault>> {
    // a container may publish other ports
    let is_native = !server.own.in_pod && server.own.settings.launch.container.is_none();
    let place = server.own.config.dns().filter(|_| server.settings_error.is_none() && is_native)?;
    let HostPort { host: address, port } = HostPort::split(&place);
    let domain = server.own.config.domain.as_deref().unwrap_or("consul");
    match &*host.within(15).script(DNS, &[address, port, domain]).await.and_then(ScriptOutput::text).ok()? {
        "refused" => Some(Err(DnsFault::Closed)),
        "silent" => Some(Err(DnsFault::Silent)),
        "2" => Some(Err(DnsFault::ServerFailure)),
        code => code.parse::<u8>().ok().map(|_| Ok(())),
    }
}

/// Lists the members only if the totals say that no more of them are alive than there are servers.
async fn count_lost_clients(host: &InspectedHost<'_>, server: &ConsulServer) -> usize {
    let suspects =
        server.status.stats.as_ref().is_some_and(|stats| stats.failed > 1 && stats.alive <= stats.servers.len());
    let members = ask_if(suspects, get::<Vec<SerfMember>>(host, "/v1/agent/members")).await.and_then(Result::ok);
    let clients =
        members.into_iter().flatten().filter(|member| member.tags.get("role").is_some_and(|role| role == "node"));
    let states: Vec<u8> = clients.map(|member| member.status).collect();
    if states.contains(&ALIVE) { 0 } else { states.into_iter().filter(|status| *status == FAILED).count() }
}

async fn ask(host: &InspectedHost<'_>, server: &ConsulServer) -> AgentChecks {
    let mut agent = AgentChecks::default();
    if server.own.is_client {
        let anonymous = host.with_env(&[("CONSUL_HTTP_TOKEN", Some(""))]).within(9);
        let answer = anonymous.get("consul", "/v1/catalog/node/refloat?consistent").await;
        agent.knows_no_server =
            matches!(&answer, Ok(HttpAnswer { body, .. }) if mentions(body, &["No known Consul servers"]));
        if !matches!(answer, Ok(HttpAnswer { status: 403, .. })) {
            agent.read = Some(trouble::error(&answer).map_or(Ok(()), Err));
        }
    }
    if matches!(agent.read, Some(Err(_))) {
        return agent;
    }
    let leads = server.leader.is_some() && server.leader == server.address;
    let (dns, catalog, lost) = tokio::join!(
        read_dns(host, server),
        read_catalog(host, server),
        ask_if(leads, count_lost_clients(host, server))
    );
    AgentChecks { dns, catalog: catalog.ok(), lost_clients: lost.unwrap_or(0), ..agent }
}

/// Asks the servers that serve, and then the client agents that run. Without a leader, each would only say so.
pub(super) async fn read(hosts: &[InspectedHost<'_>], servers: &mut [ConsulServer]) {
    let serving = those(servers, |server| server.serves == Some(ServingState::Ok));
    let clients =
        those(servers, |server| !serving.is_empty() && server.own.is_client && server.running && server.is_up);
    let sample = serving.union(&clients.iter().take(SAMPLE).collect::<HostSet>());
    let each = hosts.iter().zip(servers).filter(|(_, server)| server.is_in(&sample));
    join_all(each.map(|(host, server)| async move { server.own.agent = ask(host, server).await }).collect::<Vec<_>>())
        .await;
}

/// The client agents that a join mends.
pub(super) fn apart(servers: &[ConsulServer]) -> HostSet {
    those(servers, |server| server.own.agent.knows_no_server)
}

/// The agents whose name the catalog keeps for an earlier node.
pub(super) fn shadowed(servers: &[ConsulServer]) -> HostSet {
    those(servers, |server| {
        server.own.agent.catalog.as_ref().is_some_and(|gap| !gap.is_empty() && gap.other_id.is_some())
    })
}

/// Asks these servers for the services that their own agents have registered.
pub(super) async fn read_services(hosts: &[InspectedHost<'_>], servers: &mut [ConsulServer], stopped: &[String]) {
    let each =
        hosts.iter().zip(servers).filter(|(_, server)| server.is_in(stopped) && server.running && !server.own.mute);
    let each = each.map(|(host, server)| async move {
        let services = get::<Map<String, Json>>(host, "/v1/agent/services").await.unwrap_or_default();
        server.work = super::words::services(&services.keys().cloned().collect::<Vec<_>>());
    });
    join_all(each.collect::<Vec<_>>()).await;
}

/// The latest complaint of an agent about its registrations.
fn sync_error(server: &ConsulServer) -> Option<&String> {
    let errors = &server.signs.exit.as_ref()?.errors;
    errors.iter().find(|line| mentions(&line.to_lowercase(), &["sync", "registration", "acl not found"]))
}

pub(super) fn findings(servers: &[ConsulServer], found: &mut Findings) {
    found.add(apart(servers), ConsulClientEvidence::KnowsNoServer);
    for fault in [DnsFault::Closed, DnsFault::Silent, DnsFault::ServerFailure] {
        found.add(
            those(servers, |server| server.own.agent.dns == Some(Err(fault))),
            ConsulClientEvidence::DnsFails { fault },
        );
    }
    for server in servers {
        let (host, agent) = ([server.name.clone()], &server.own.agent);
        if let Some(Err(error)) = agent.read.clone().filter(|_| !agent.knows_no_server) {
            found.add(&host, ConsulClientEvidence::ReadFails { error });
        }
        if agent.lost_clients > 1 {
            found.add(&host, ConsulClientEvidence::AllLost { count: agent.lost_clients });
        }
        let Some(Gap { services, checks, other_id }) = agent.catalog.clone().filter(|gap| !gap.is_empty()) else {
            continue;
        };
        found.add(&host, ConsulClientEvidence::NotInCatalog { names: distinct(services.iter().chain(&checks)) });
        match (other_id, sync_error(server)) {
            (Some(id), _) => {
                found.add_detail(ConsulClientEvidence::NameIsTaken { node: server.own.node_name.clone(), id })
            }
            (None, Some(line)) => {
                found.add_detail(CommonEvidence::LogSays {
                    cause: Cause::CATALOG,
                    host: server.name.clone(),
                    line: line.clone(),
                });
            }
            (None, None) => found.add_detail(ConsulClientEvidence::CheckAgentToken),
        }
    }
}

/// Names the client agents that were asked for, and do not run. They leave the state as it is.
pub(super) fn name_stopped(servers: &[ConsulServer], found: &mut Findings) {
    let stopped: Vec<_> =
        servers.iter().filter(|server| server.own.is_client && server.is_up && !server.running).collect();
    found.add(stopped.iter().map(|server| &server.name).collect::<HostSet>(), ConsulClientEvidence::Stopped);
    for (host, line) in
        stopped.iter().filter_map(|server| Some((server.name.clone(), server.signs.failure()?.to_owned()))).take(1)
    {
        found.add_detail(CommonEvidence::LogSays { cause: Cause::CLIENTS, host, line });
    }
}

pub(super) fn checked(servers: &ConsulServers) -> ServiceChecks {
    let any = |holds: fn(&AgentChecks) -> bool| servers.iter().any(|server| holds(&server.own.agent));
    ServiceChecks::of([
        ("reads", true),
        ("DNS", any(|agent| agent.dns.is_some())),
        ("the catalog", any(|agent| agent.catalog.is_some())),
        ("elections", servers.has_logs()),
        ("writes", false),
        ("client agents", any(|agent| agent.read.is_some())),
    ])
    .besides([
        ("the note of the last recovery", crate::raft::given_up::unread(servers).next().is_none()),
        crate::raft::kept::checked(servers),
    ])
}
