//! Follows what a datacenter depends on: its primary, the other datacenters, and the CA of its service mesh.
//!
//! One server is asked. None of these reads needs a token.

use jiff::Timestamp;
use serde::Deserialize;

use super::causes::ConsulDependencyEvidence;
use super::model::ConsulServer;
use super::own_service::{anonymous, judge};
use crate::checks::{ReadingResult, RequestLogin, ServiceChecks};
use crate::findings::Findings;
use crate::host::{HttpAnswer, InspectedHost, ask_if};
use refloat_base::percent;
use refloat_base::task::join_all;
use refloat_quorum::ServingState;

/// The most other datacenters that are asked.
const SAMPLE: usize = 20;
/// The seconds in which replication tries again after its first errors.
const RETRY_SECONDS: &str = "4";

/// The result for each dependency. `None` is one that the datacenter does not have.
#[derive(Clone, Default)]
pub struct ConsulDependencies {
    primary: Option<(String, ReadingResult)>,
    replication: Option<ReadingResult>,
    others: Vec<(String, ReadingResult)>,
    ca: Option<ReadingResult>,
}

#[derive(Deserialize)]
#[serde(rename_all = "PascalCase")]
#[expect(clippy::struct_field_names, reason = "they are Consul's")]
struct Replication {
    last_success: String,
    last_error: String,
    /// Consul 1.8 has none.
    #[serde(default)]
    last_error_message: String,
}

#[derive(Deserialize)]
struct Roots {
    #[serde(rename = "ActiveRootID")]
    active: String,
}

impl Replication {
    /// Without a token for it, replication has neither an error nor a success.
    fn result(self) -> ReadingResult {
        let time = |text: &str| text.parse::<Timestamp>().ok().filter(|time| *time > Timestamp::UNIX_EPOCH);
        match (time(&self.last_success), time(&self.last_error)) {
            (None, None) => ReadingResult::NotMade,
            (success, error) if success >= error => ReadingResult::Served,
            _ if self.last_error_message.is_empty() => ReadingResult::Refused(format!("error at {}", self.last_error)),
            _ => ReadingResult::Refused(self.last_error_message),
        }
    }
}

async fn read_datacenter(host: &InspectedHost<'_>, site: String) -> (String, ReadingResult) {
    let name = percent::encode(&site);
    let answer = host.get("consul", &format!("/v1/status/leader?dc={name}")).await;
    let has_leader = |answer: &HttpAnswer| answer.body::<String>().is_ok_and(|leader| !leader.is_empty());
    (site, judge(&answer, RequestLogin::NotNeeded, "a leader", has_leader))
}

async fn read_others(host: &InspectedHost<'_>, known: &[Option<&String>]) -> Vec<(String, ReadingResult)> {
    let all = host.get("consul", "/v1/catalog/datacenters").await.and_then(HttpAnswer::json::<Vec<String>>);
    let others = all.into_iter().flatten().filter(|site| !known.contains(&Some(site))).take(SAMPLE);
    join_all(others.map(|site| read_datacenter(host, site)).collect::<Vec<_>>()).await
}

/// Reports only an error that outlasts the next try.
async fn read_replication(host: &InspectedHost<'_>) -> ReadingResult {
    let read = async || {
        let status = host.get("consul", "/v1/acl/replication").await.and_then(HttpAnswer::json);
        status.map_or(ReadingResult::NotMade, Replication::result)
    };
    let first = read().await;
    if first.has_failed() && host.program(&["sleep", RETRY_SECONDS]).await.is_ok() { read().await } else { first }
}

async fn read_ca(host: &InspectedHost<'_>) -> ReadingResult {
    match host.get("consul", "/v1/connect/ca/roots").await {
        // the leader has not loaded that setting
        Ok(answer) if answer.body.contains("Connect must be enabled") => ReadingResult::NotMade,
        answer => {
            let has_root = |answer: &HttpAnswer| answer.body::<Roots>().is_ok_and(|roots| !roots.active.is_empty());
            judge(&answer, RequestLogin::NotNeeded, "an active root", has_root)
        }
    }
}

/// The place of the server to ask: the leader, or else a follower whose requests reach it.
pub(super) fn teller(servers: &[ConsulServer]) -> Option<usize> {
    let can_tell = |server: &ConsulServer| {
        let is_led = server.own.outsider.is_none() && server.leader.is_some();
        is_led && server.serves.is_none_or(|serves| serves == ServingState::Ok)
    };
    (0..servers.len()).filter(|n| can_tell(&servers[*n])).min_by_key(|n| !servers[*n].leads())
}

pub(super) async fn read(host: &InspectedHost<'_>, server: &ConsulServer) -> ConsulDependencies {
    let host = &anonymous(host);
    let own = &server.own;
    let primary = own.config.primary_datacenter.as_deref().map(str::to_lowercase);
    let primary = if own.secondary == Some(true) && own.datacenter.is_some() { primary } else { None };
    let known = [own.datacenter.as_ref(), primary.as_ref()];
    let of_primary = async {
        let primary = read_datacenter(host, primary.clone()?).await;
        let replicates = own.acls == Some(true) && !primary.1.has_failed();
        Some((primary, ask_if(replicates, read_replication(host)).await))
    };
    let (of_primary, others, ca) =
        tokio::join!(of_primary, read_others(host, &known), ask_if(own.config.has_mesh(), read_ca(host)));
    let (primary, replication) = of_primary.unzip();
    ConsulDependencies { primary, replication: replication.flatten(), others, ca }
}

fn error(result: &ReadingResult) -> Option<String> {
    match result {
        ReadingResult::Refused(error) => Some(error.clone()),
        ReadingResult::Empty(wanted) => Some(format!("the answer lacks {wanted}")),
        _ => None,
    }
}

/// The server that was asked, with its results.
fn told(servers: &[ConsulServer]) -> Option<(&String, &ConsulDependencies)> {
    servers.iter().find_map(|server| Some((&server.name, server.own.dependencies.as_ref()?)))
}

pub(super) fn findings(servers: &[ConsulServer], found: &mut Findings) {
    let Some((host, ConsulDependencies { primary, replication, others, ca })) = told(servers) else { return };
    let mut add = |evidence| found.add([host.clone()], evidence);
    let failure = |(site, result): &(String, ReadingResult)| Some((site.clone(), error(result)?));
    if let Some((site, error)) = primary.as_ref().and_then(failure) {
        add(ConsulDependencyEvidence::Primary { site, error });
    }
    if let Some(error) = replication.as_ref().and_then(error) {
        add(ConsulDependencyEvidence::Replication { error });
    }
    for (site, error) in others.iter().filter_map(failure) {
        add(ConsulDependencyEvidence::Datacenter { site, error });
    }
    if let Some(error) = ca.as_ref().and_then(error) {
        add(ConsulDependencyEvidence::Authority { error });
    }
}

/// The summary if the servers refuse all tokens. Only the primary can look one up, and they deny what it does not
/// confirm.
pub(super) fn alarm(servers: &[ConsulServer]) -> Option<String> {
    let (site, _) = told(servers)?.1.primary.as_ref().filter(|(_, result)| result.has_failed())?;
    let denies = |server: &ConsulServer| {
        matches!(&server.own.agent.service, ReadingResult::LoginRefused(error) if error.starts_with("status 500"))
            && server.own.config.down_policy.as_deref() == Some("deny")
    };
    let mut serving = servers.iter().filter(|server| server.serves == Some(ServingState::Ok)).peekable();
    (serving.peek().is_some() && serving.all(denies))
        .then(|| format!("Consul has a leader, and refuses tokens, since it cannot look them up in {site}."))
}

/// Adds the dependencies that the datacenter has to a verdict.
pub(super) fn checked(servers: &[ConsulServer], checks: ServiceChecks) -> ServiceChecks {
    let Some((_, ConsulDependencies { primary, replication, others, ca })) = told(servers) else { return checks };
    let parts: [(_, Vec<_>); 4] = [
        ("the primary datacenter", primary.iter().map(|(_, result)| result).collect()),
        ("ACL replication", replication.iter().collect()),
        ("other datacenters", others.iter().map(|(_, result)| result).collect()),
        ("the CA's root", ca.iter().collect()),
    ];
    let parts = parts.into_iter().filter(|(_, results)| !results.is_empty());
    checks.and(parts.map(|(name, results)| (name, results.iter().all(|result| **result == ReadingResult::Served))))
}
