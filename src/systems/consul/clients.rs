//! Asks what Consul's clients ask: a read and a DNS query at each agent, and whether the catalog has what it serves.

use std::collections::HashMap;

use serde::Deserialize;
use serde::de::DeserializeOwned;
use serde_json::{Map, Value as Json};

use super::dependencies;
use super::inputs::ConsulParams;
use super::model::{ConsulServer, ConsulServers, SerfMember};
use super::own_service::{self, DnsFault};
use crate::cause::Cause;
use crate::cause::common::CommonEvidence;
use crate::checks::{ReadingResult, RequestLogin, ServiceChecks};
use crate::consul::causes::ConsulClientEvidence;
use crate::findings::Findings;
use crate::host::{HostAnswer, HttpAnswer, InspectedHost, NoAnswer, ask_if};
use crate::raft::those;
use crate::text::{distinct, mentions};
use refloat_base::percent;
use refloat_base::task::join_all;
use refloat_quorum::{HostSet, ServingState};

/// The seconds in which an agent tells the servers of a change.
const SYNC_SECONDS: &str = "4";
/// The most agents that are asked.
const SAMPLE: usize = 20;

/// The answers of an agent. `None` was not asked, or is unknown.
#[derive(Clone, Default)]
pub struct AgentChecks {
    /// The read of the service `consul` through its API.
    pub service: ReadingResult,
    knows_no_server: bool,
    dns: ReadingResult,
    dns_fault: Option<DnsFault>,
    catalog: Option<Gap>,
    /// The client agents that gossip has lost, if it has no other.
    lost_clients: usize,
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
    let services = services?;
    let checks = checks?;
    // a token without the right gets an empty answer
    let hidden = || NoAnswer::Unknown("ACLs may hide it".to_owned());
    if services.is_empty() && checks.is_empty() {
        return if server.own.acls_deny { Err(hidden()) } else { Ok(Gap::default()) };
    }
    let name = percent::encode(&server.own.node_name);
    let [node, health] = ["catalog", "health"].map(|kind| format!("/v1/{kind}/node/{}", name.replace('+', "%20")));
    let (listed, health) = tokio::join!(get::<Option<Listed>>(host, &node), get::<Vec<Check>>(host, &health));
    let listed = listed?.or((!server.own.acls_deny).then(Listed::default)).ok_or_else(hidden)?;
    let health = health?;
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

/// Lists the members only if the totals say that no more of them are alive than there are servers.
async fn count_lost_clients(host: &InspectedHost<'_>, server: &ConsulServer) -> usize {
    let suspects =
        server.status.stats.as_ref().is_some_and(|stats| stats.failed > 1 && stats.alive <= stats.servers.len());
    let members = ask_if(suspects, get::<Vec<SerfMember>>(host, "/v1/agent/members")).await.and_then(Result::ok);
    let clients =
        members.into_iter().flatten().filter(|member| member.tags.get("role").is_some_and(|role| role == "node"));
    let states: Vec<u8> = clients.map(|member| member.status).collect();
    if states.contains(&SerfMember::ALIVE) {
        0
    } else {
        states.into_iter().filter(|status| *status == SerfMember::FAILED).count()
    }
}

/// The answers of a client agent that fails a consistent read. It is asked no more.
async fn failing_client(host: &InspectedHost<'_>) -> Option<AgentChecks> {
    let answer = own_service::anonymous(host).get("consul", "/v1/catalog/node/refloat?consistent").await;
    if matches!(&answer, Ok(HttpAnswer { body, .. }) if mentions(body, &["No known Consul servers"])) {
        return Some(AgentChecks { knows_no_server: true, ..AgentChecks::default() });
    }
    let service = ReadingResult::of_http(&answer, RequestLogin::Missing, "", |_| true);
    service.has_failed().then(|| AgentChecks { service, ..AgentChecks::default() })
}

async fn ask(host: &InspectedHost<'_>, server: &ConsulServer, login: RequestLogin) -> AgentChecks {
    if let Some(failing) = ask_if(server.own.is_client, failing_client(host)).await.flatten() {
        return failing;
    }
    let (service, dns, catalog, lost) = tokio::join!(
        own_service::by_api(host, login),
        own_service::by_dns(host, server, login),
        read_catalog(host, server),
        ask_if(server.leads(), count_lost_clients(host, server))
    );
    AgentChecks {
        service,
        knows_no_server: false,
        dns_fault: dns.as_ref().err().copied(),
        dns: dns.unwrap_or_default(),
        catalog: catalog.ok(),
        lost_clients: lost.unwrap_or(0),
    }
}

/// Asks the servers that serve, and the client agents that run. Without a leader, each would only say so.
pub(super) async fn read(hosts: &[InspectedHost<'_>], servers: &mut [ConsulServer], params: &ConsulParams) {
    let serving = those(servers, |server| server.serves == Some(ServingState::Ok));
    let clients =
        those(servers, |server| !serving.is_empty() && server.own.is_client && server.running && server.is_up);
    let sample = serving.union(&clients.iter().take(SAMPLE).collect::<HostSet>());
    let login = own_service::login(servers, params);
    let teller = dependencies::teller(servers);
    let each = hosts.iter().zip(servers).enumerate().map(async |(n, (host, server))| {
        let (agent, dependencies) = tokio::join!(
            ask_if(server.is_in(&sample), ask(host, server, login)),
            ask_if(teller == Some(n), dependencies::read(host, server))
        );
        server.own.agent = agent.unwrap_or_default();
        server.own.dependencies = dependencies;
    });
    join_all(each.collect::<Vec<_>>()).await;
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

pub(super) fn findings(servers: &ConsulServers, found: &mut Findings) {
    checked(servers).findings(found);
    found.add(apart(servers), ConsulClientEvidence::KnowsNoServer);
    for fault in [DnsFault::Closed, DnsFault::Silent, DnsFault::ServerFailure] {
        found.add(
            those(servers, |server| server.own.agent.dns_fault == Some(fault)),
            ConsulClientEvidence::DnsFails { fault },
        );
    }
    for server in servers.iter() {
        let host = [server.name.clone()];
        let agent = &server.own.agent;
        if agent.lost_clients > 1 {
            found.add(&host, ConsulClientEvidence::AllLost { count: agent.lost_clients });
        }
        let Some(Gap { services, checks, other_id }) = agent.catalog.clone().filter(|gap| !gap.is_empty()) else {
            continue;
        };
        found.add(&host, ConsulClientEvidence::NotInCatalog { names: distinct(services.iter().chain(&checks)) });
        match (other_id, sync_error(server)) {
            (Some(id), _) => {
                found.add_detail(ConsulClientEvidence::NameIsTaken { node: server.own.node_name.clone(), id });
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

/// Whether an answer lacks the service `consul`. A new leader registers it, and a follower learns that, in a moment.
pub(super) fn has_empty_answer(servers: &[ConsulServer]) -> bool {
    let mut results = servers.iter().flat_map(|server| [&server.own.agent.service, &server.own.agent.dns]);
    results.any(|result| matches!(result, ReadingResult::Empty(_)))
}

pub(super) fn checked(servers: &ConsulServers) -> ServiceChecks {
    let reads = |of_clients: bool| {
        let agents = servers.iter().filter(move |server| server.own.is_client == of_clients);
        agents.map(|server| (&server.name, &server.own.agent.service))
    };
    let checks = ServiceChecks::default()
        .with("reads", Cause::REQUESTS_FAIL, reads(false))
        .with("DNS", Cause::DNS, servers.iter().map(|server| (&server.name, &server.own.agent.dns)))
        .and([
            ("the catalog", servers.iter().any(|server| server.own.agent.catalog.is_some())),
            ("elections", servers.has_logs()),
            ("writes", false),
        ])
        .with("client agents", Cause::CLIENTS, reads(true));
    dependencies::checked(servers, checks).besides([
        ("the note of the last recovery", crate::raft::given_up::unread(servers).next().is_none()),
        crate::raft::kept::checked(servers),
        ("votes (no token)", !super::survey::is_whole_unread(servers)),
    ])
}
