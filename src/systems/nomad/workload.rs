//! Asks the leader whether Nomad has clients, and whether its jobs run.

use futures_util::future::join_all;
use serde::Deserialize;
use serde::de::DeserializeOwned;
use url::form_urlencoded::byte_serialize;

use super::model::{NomadServer, NomadServers};
use crate::checks::ServiceChecks;
use crate::findings::Findings;
use crate::host::{HostAnswer, InspectedHost, ask_if};
use crate::nomad::causes::NomadWorkEvidence;
use refloat_quorum::ServingState;

/// The most jobs that are read.
const JOBS: usize = 500;

#[derive(Clone, Default)]
pub struct NomadWorkload {
    /// Whether it knows clients, and none of them takes work.
    lacks_clients: bool,
    /// The jobs that have lost a group of tasks, and find no place for it.
    stranded: Vec<String>,
    /// Whether these are of all jobs.
    is_whole: bool,
}

#[derive(Deserialize)]
#[serde(rename_all = "PascalCase")]
struct Node {
    status: String,
    scheduling_eligibility: String,
}

#[derive(Default, Deserialize)]
#[serde(default, rename_all = "PascalCase")]
struct Job {
    #[serde(rename = "ID")]
    id: String,
    r#type: String,
    stop: bool,
    #[serde(rename = "JobSummary")]
    groups: Summary,
}

#[derive(Default, Deserialize)]
#[serde(default, rename_all = "PascalCase")]
struct Summary {
    summary: std::collections::HashMap<String, Group>,
}

#[derive(Default, Deserialize)]
#[serde(default, rename_all = "PascalCase")]
struct Group {
    queued: u64,
    starting: u64,
    running: u64,
    lost: u64,
    complete: u64,
    failed: u64,
}

#[derive(Deserialize)]
struct Allocation {
    #[serde(rename = "JobID")]
    job: String,
    #[serde(rename = "NodeID")]
    node: String,
}

impl Job {
    /// While a client takes work, a job that never found a place is a fault of that job. Batch jobs wait by design.
    fn is_stranded(&self, lacks_clients: bool) -> bool {
        let has_run = |group: &Group| group.lost + group.complete + group.failed > 0;
        let only_waits = |group: &Group| group.queued > 0 && group.running + group.starting == 0;
        let is_down = |group: &Group| (lacks_clients || has_run(group)) && only_waits(group);
        self.r#type == "service" && !self.stop && self.groups.summary.values().any(is_down)
    }
}

/// The lists may hold secrets in their metadata.
async fn list<T: DeserializeOwned>(host: &InspectedHost<'_>, path: &str) -> HostAnswer<Vec<T>> {
    host.secretly().within(10).get("nomad", path).await?.json()
}

async fn ask(host: &InspectedHost<'_>) -> HostAnswer<NomadWorkload> {
    let jobs = format!("/v1/jobs?namespace=*&per_page={JOBS}");
    let filter = r#"Status=="ready" and SchedulingEligibility=="eligible""#;
    let ready = format!("/v1/nodes?per_page=1&filter={}", byte_serialize(filter.as_bytes()).collect::<String>());
    let (any, ready, jobs) =
        tokio::join!(list::<Node>(host, "/v1/nodes?per_page=1"), list::<Node>(host, &ready), list::<Job>(host, &jobs));
    let (any, ready, jobs) = (any?, ready?, jobs?);
    // before 1.3, Nomad ignores the filter
    let takes_work = |node: &Node| node.status == "ready" && node.scheduling_eligibility == "eligible";
    let lacks_clients = !any.is_empty() && !any.iter().chain(&ready).any(takes_work);
    Ok(NomadWorkload {
        lacks_clients,
        is_whole: jobs.len() < JOBS,
        stranded: jobs.into_iter().filter(|job| job.is_stranded(lacks_clients)).map(|job| job.id).collect(),
    })
}

pub(super) async fn read(hosts: &[InspectedHost<'_>], servers: &mut [NomadServer]) {
    let serving = hosts.iter().zip(servers).filter(|(_, server)| server.serves == Some(ServingState::Ok));
    let own = serving.filter(|(_, server)| server.own.is_server && server.own.other_region.is_none());
    if let Some((host, server)) = own.max_by_key(|(_, server)| server.leader == server.address) {
        server.own.workload = ask(host).await.ok();
    }
}

/// The job of each allocation that the client in a server's process runs. It needs no leader.
async fn jobs_on(host: &InspectedHost<'_>, server: &NomadServer) -> Option<Vec<String>> {
    let id = host.read(&format!("{}/client-id", server.own.config.client_folder()?)).await.ok()?;
    let filter: String = byte_serialize(format!(r#"NodeID=="{id}" and ClientStatus=="running""#).as_bytes()).collect();
    let path = format!("/v1/allocations?stale&namespace=*&task_states=false&per_page={JOBS}&filter={filter}");
    let all = ask_if(server.running, list::<Allocation>(host, &path)).await?.ok()?;
    Some(all.into_iter().filter(|allocation| allocation.node == id).map(|allocation| allocation.job).collect())
}

/// Says of each server that is also a client what a stop takes out of service.
pub(super) async fn read_work(hosts: &[InspectedHost<'_>], servers: &mut [NomadServer]) {
    let both =
        hosts.iter().zip(servers).filter(|(_, server)| server.own.is_server && server.own.config.client == Some(true));
    let each = both.map(|(host, server)| async move {
        server.work = Some(super::words::allocations(jobs_on(host, server).await.as_deref()));
    });
    join_all(each.collect::<Vec<_>>()).await;
}

fn told(servers: &[NomadServer]) -> Option<(&String, &NomadWorkload)> {
    servers.iter().find_map(|server| Some((&server.name, server.own.workload.as_ref()?)))
}

/// Whether no job can run, and one should.
pub(super) fn is_down(servers: &[NomadServer]) -> bool {
    told(servers).is_some_and(|(_, workload)| workload.lacks_clients && !workload.stranded.is_empty())
}

pub(super) fn findings(servers: &[NomadServer], found: &mut Findings) {
    let Some((host, workload)) = told(servers) else { return };
    if workload.lacks_clients {
        found.add([host.clone()], NomadWorkEvidence::NoClients);
    }
    if !workload.stranded.is_empty() {
        found.add([host.clone()], NomadWorkEvidence::Stranded { jobs: workload.stranded.clone() });
    }
}

pub(super) fn checked(servers: &NomadServers) -> ServiceChecks {
    let workload = told(servers).map(|(_, workload)| workload);
    let is_cut = workload.is_some_and(|workload| !workload.is_whole);
    ServiceChecks::of([
        ("reads", true),
        ("clients", workload.is_some()),
        (if is_cut { "some jobs" } else { "jobs" }, workload.is_some() && !is_cut),
        ("elections", servers.has_logs()),
        ("writes", false),
    ])
    .besides([
        ("the note of the last recovery", crate::raft::given_up::unread(servers).next().is_none()),
        crate::raft::kept::checked(servers),
    ])
}
