//! Asks the leader whether Nomad has clients, and whether its jobs run.

use futures_util::future::OptionFuture;
use serde::Deserialize;
use url::form_urlencoded::byte_serialize;

use super::api::{NomadApi, worst};
use super::clients;
use super::model::{NomadServer, NomadServers, is_glanced};
use super::scheduler::{self, NomadScheduler};
use crate::cause::Cause;
use crate::checks::{ReadingResult, ServiceChecks};
use crate::findings::Findings;
use crate::host::{InspectedHost, ask_if};
use crate::nomad::causes::NomadWorkEvidence;
use crate::text::distinct;
use refloat_base::task::join_all;
use refloat_quorum::{ServerRole, ServingState};

/// The most jobs that are read.
const JOBS: usize = 500;

#[derive(Clone, Default)]
pub struct NomadWorkload {
    of_clients: ReadingResult,
    of_jobs: ReadingResult,
    scheduler: NomadScheduler,
    /// Whether it knows clients, and none of them takes work.
    lacks_clients: bool,
    /// The jobs that have lost a group of tasks, and find no place for it.
    stranded: Vec<String>,
    /// The service jobs with a group of tasks that has failed, and does not run.
    failing: Vec<String>,
    /// The types of the jobs that should run.
    types: Vec<String>,
    /// Whether there may be more jobs.
    is_cut: bool,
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
    status: String,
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

    fn is_failing(&self) -> bool {
        let is_down = |group: &Group| group.failed > 0 && group.running == 0;
        self.r#type == "service" && !self.stop && self.groups.summary.values().any(is_down)
    }
}

async fn ask(leader: &NomadApi<'_>, servers: &[Option<NomadApi<'_>>]) -> NomadWorkload {
    let jobs = format!("/v1/jobs?namespace=*&per_page={JOBS}");
    let filter = r#"Status=="ready" and SchedulingEligibility=="eligible""#;
    let ready = format!("/v1/nodes?per_page=1&filter={}", byte_serialize(filter.as_bytes()).collect::<String>());
    let ((of_any, any), (of_ready, ready), (of_jobs, jobs), scheduler) = tokio::join!(
        leader.get::<Vec<Node>>("/v1/nodes?per_page=1"),
        leader.get::<Vec<Node>>(&ready),
        leader.get::<Vec<Job>>(&jobs),
        scheduler::ask(leader, servers)
    );
    // beside a client that it shows, an empty list hides nothing
    let ready = ready.or((of_ready == ReadingResult::NeedsToken).then(Vec::new));
    let of_clients = worst([of_any, if ready.is_some() { ReadingResult::Served } else { of_ready }]);
    // before 1.3, Nomad ignores the filter
    let takes_work = |node: &Node| node.status == "ready" && node.scheduling_eligibility == "eligible";
    let lacks_clients =
        any.zip(ready).is_some_and(|(any, ready)| !any.is_empty() && !any.iter().chain(&ready).any(takes_work));
    let jobs = jobs.unwrap_or_default();
    NomadWorkload {
        of_clients,
        of_jobs,
        scheduler,
        lacks_clients,
        is_cut: jobs.len() >= JOBS,
        types: distinct(jobs.iter().filter(|job| !job.stop && job.status != "dead").map(|job| &job.r#type)),
        failing: jobs.iter().filter(|job| job.is_failing()).map(|job| job.id.clone()).collect(),
        stranded: jobs.into_iter().filter(|job| job.is_stranded(lacks_clients)).map(|job| job.id).collect(),
    }
}

/// Asks the leader, also about the named clients.
pub(super) async fn read(hosts: &[InspectedHost<'_>], servers: &mut [NomadServer], has_token: bool) {
    let api = |n: usize| {
        let server: &NomadServer = &servers[n];
        (server.own.is_server && server.serves == Some(ServingState::Ok))
            .then(|| NomadApi::new(&hosts[n], server, has_token))
    };
    let own = (0..servers.len()).filter(|n| servers[*n].role != ServerRole::Outsider);
    let apis: Vec<_> = own.clone().map(api).collect();
    let serving = own.filter_map(|n| Some((n, api(n)?)));
    let (n, leader) = serving.max_by_key(|(n, _)| servers[*n].leader == servers[*n].address).unzip();
    let asked = OptionFuture::from(leader.as_ref().map(|leader| ask(leader, &apis)));
    let (workload, ()) = tokio::join!(asked, clients::read(hosts, servers, leader.as_ref()));
    if let Some(n) = n {
        servers[n].own.workload = workload;
    }
}

/// The job of each allocation that the client in a server's process runs. It needs no leader.
async fn jobs_on(host: &InspectedHost<'_>, server: &NomadServer) -> Option<Vec<String>> {
    let id = host.read(&format!("{}/client-id", server.own.config.client_folder()?)).await.ok()?;
    let filter: String = byte_serialize(format!(r#"NodeID=="{id}" and ClientStatus=="running""#).as_bytes()).collect();
    let path = format!("/v1/allocations?stale&namespace=*&task_states=false&per_page={JOBS}&filter={filter}");
    // the list may hold secrets in its metadata
    let host = host.secretly().within(10);
    let all: Vec<Allocation> = ask_if(server.running, host.get("nomad", &path)).await?.ok()?.json().ok()?;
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
        if !servers.iter().any(|server| server.own.is_client) {
            found.add_detail(NomadWorkEvidence::NameAClient);
        }
    }
    clients::findings(servers, found);
    workload.scheduler.findings(host, &workload.types, found);
    workload.scheduler.failed_setups(host, &workload.failing, found);
    if !workload.stranded.is_empty() {
        found.add([host.clone()], NomadWorkEvidence::Stranded { jobs: workload.stranded.clone() });
    }
}

pub(super) fn remarks(servers: &[NomadServer]) -> Vec<String> {
    told(servers).map(|(_, workload)| workload.scheduler.remarks()).unwrap_or_default()
}

pub(super) fn checked(servers: &NomadServers) -> ServiceChecks {
    let told = told(servers);
    let result = |of: fn(&NomadWorkload) -> &ReadingResult| told.map(|(host, workload)| (host, of(workload)));
    let is_cut = told.is_some_and(|(_, workload)| workload.is_cut);
    let serves = servers.iter().any(|server| server.serves == Some(ServingState::Ok));
    let jobs = if is_cut { "the first jobs" } else { "jobs" };
    ServiceChecks::of([("reads", serves), ("elections", servers.has_logs()), ("writes", false)])
        .with("clients", Cause::REQUESTS_FAIL, result(|workload| &workload.of_clients))
        .with(jobs, Cause::REQUESTS_FAIL, result(|workload| &workload.of_jobs))
        .with("the scheduler", Cause::REQUESTS_FAIL, result(|workload| &workload.scheduler.result))
        .besides([
            ("some jobs", !is_cut),
            ("votes and copies (no token)", !servers.iter().any(is_glanced)),
            ("the note of the last recovery", crate::raft::given_up::unread(servers).next().is_none()),
            crate::raft::kept::checked(servers),
        ])
}
