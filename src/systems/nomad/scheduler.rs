//! Asks whether Nomad's scheduler works, and what has become of its latest work.

use std::collections::BTreeMap;

use indexmap::IndexMap;
use serde::Deserialize;

use super::api::{NomadApi, worst};
use super::causes::NomadWorkEvidence;
use crate::checks::ReadingResult;
use crate::findings::Findings;
use crate::host::{ReadOnlyScript, ScriptOutput};
use crate::text::distinct;
use crate::words::some_of;
use refloat_base::task::join_all;
use refloat_base::words::age;
use refloat_base::words::{count, shorten};
use refloat_facts::last_exit::without_secrets;

/// The seconds after which an evaluation is overdue. Nomad itself gives one to another worker after this time.
const OVERDUE: u64 = 60;
/// The age in seconds up to which a failed allocation is news.
const RECENT: u64 = 600;
/// The most reasons of each kind that a diagnosis shows.
const SHOWN: usize = 3;
/// The most characters of the reason of a failure.
const QUOTE: usize = 2048;
const CLOCK: ReadOnlyScript = ReadOnlyScript { name: "clock.sh", text: "date +%s" };

#[derive(Clone, Default)]
pub struct NomadScheduler {
    pub result: ReadingResult,
    settings: Settings,
    /// The types of jobs that the servers schedule. `None` unless all have told.
    types: Option<Vec<String>>,
    /// The oldest ones.
    pending: Vec<Evaluation>,
    /// The latest ones, as of the allocations.
    blocked: Vec<Evaluation>,
    allocations: Vec<Allocation>,
    /// The leader's time, in seconds since 1970.
    now: Option<u64>,
}

#[derive(Deserialize)]
#[serde(rename_all = "PascalCase")]
struct Configuration {
    scheduler_config: Settings,
}

#[derive(Clone, Default, Deserialize)]
#[serde(default, rename_all = "PascalCase")]
struct Settings {
    pause_eval_broker: bool,
    reject_job_registration: bool,
}

#[derive(Deserialize)]
struct Workers {
    num_schedulers: usize,
    #[serde(default)]
    enabled_schedulers: Vec<String>,
}

#[derive(Clone, Default, Deserialize)]
#[serde(default, rename_all = "PascalCase")]
struct Evaluation {
    #[serde(rename = "JobID")]
    job: String,
    modify_time: u64,
    wait_until: Option<String>,
    #[serde(rename = "FailedTGAllocs")]
    failures: BTreeMap<String, Placement>,
}

/// The clients that the scheduler has tried for a group, by why they did not fit.
#[derive(Clone, Default, Deserialize)]
#[serde(default, rename_all = "PascalCase")]
struct Placement {
    nodes_evaluated: u64,
    constraint_filtered: BTreeMap<String, u64>,
    dimension_exhausted: BTreeMap<String, u64>,
    quota_exhausted: Vec<String>,
}

#[derive(Clone, Default, Deserialize)]
#[serde(default, rename_all = "PascalCase")]
struct Allocation {
    #[serde(rename = "JobID")]
    job: String,
    node_name: String,
    client_status: String,
    client_description: String,
    modify_time: u64,
    task_states: BTreeMap<String, Task>,
}

#[derive(Clone, Default, Deserialize)]
#[serde(default, rename_all = "PascalCase")]
struct Task {
    events: Vec<TaskEvent>,
}

#[derive(Clone, Default, Deserialize)]
#[serde(default, rename_all = "PascalCase")]
struct TaskEvent {
    r#type: String,
    display_message: String,
    fails_task: bool,
}

impl Evaluation {
    /// Whether it waits on purpose, as for the delay of a rescheduling.
    fn is_delayed(&self) -> bool {
        self.wait_until.as_ref().is_some_and(|time| !time.starts_with("0001-"))
    }
}

impl Placement {
    fn why(&self) -> Option<String> {
        if self.nodes_evaluated == 0 {
            return Some("no client of its datacenters and node pool takes work".to_owned());
        }
        let filtered = self.constraint_filtered.keys().map(|rule| format!("clients are ruled out by “{rule}”"));
        let exhausted = self.dimension_exhausted.keys().chain(&self.quota_exhausted);
        let all: Vec<_> = filtered.chain(exhausted.map(|resource| format!("“{resource}” is exhausted"))).collect();
        (!all.is_empty()).then(|| all.join(", and "))
    }
}

impl Allocation {
    /// The event that has failed a task. Nomad's decision not to restart it only follows from that.
    fn failure(&self) -> Option<&TaskEvent> {
        self.task_states.values().find_map(|task| {
            let last = task.events.iter().position(|event| event.fails_task)?;
            task.events[..=last].iter().rfind(|event| event.r#type != "Not Restarting")
        })
    }

    fn why(&self) -> String {
        let why = self.failure().map(|event| format!("{}: {}", event.r#type, event.display_message));
        shorten(&without_secrets(why.as_ref().unwrap_or(&self.client_description)), QUOTE)
    }

    /// Whether its client could not prepare it, before any task began.
    fn lacked_setup(&self) -> bool {
        self.client_status == "failed" && self.failure().is_some_and(|event| event.r#type == "Setup Failure")
    }
}

/// `servers` has the API of each server of the region, if it serves.
pub(super) async fn ask(leader: &NomadApi<'_>, servers: &[Option<NomadApi<'_>>]) -> NomadScheduler {
    let workers = servers.iter().map(|api| async move {
        let workers: Workers = api.as_ref()?.get("/v1/agent/schedulers/config").await.1?;
        Some(if workers.num_schedulers == 0 { Vec::new() } else { workers.enabled_schedulers })
    });
    let (configuration, pending, blocked, allocations, workers, now) = tokio::join!(
        leader.get::<Configuration>("/v1/operator/scheduler/configuration"),
        leader.get("/v1/evaluations?status=pending&namespace=*&per_page=100"),
        leader.get("/v1/evaluations?status=blocked&namespace=*&per_page=20&reverse=true"),
        leader.get("/v1/allocations?namespace=*&per_page=20&reverse=true"),
        join_all(workers.collect::<Vec<_>>()),
        leader.host.script(CLOCK, &[])
    );
    let now = now.and_then(ScriptOutput::json).ok();
    NomadScheduler {
        result: worst([configuration.0, pending.0, ReadingResult::read(now.is_some())]),
        settings: configuration.1.map(|all| all.scheduler_config).unwrap_or_default(),
        types: workers.into_iter().collect::<Option<Vec<_>>>().map(|all| all.concat()),
        pending: pending.1.unwrap_or_default(),
        blocked: blocked.1.unwrap_or_default(),
        allocations: allocations.1.unwrap_or_default(),
        now,
    }
}

impl NomadScheduler {
    fn seconds_since(&self, nanoseconds: u64) -> Option<u64> {
        Some(self.now?.saturating_sub(nanoseconds / 1_000_000_000))
    }

    /// `used` has the types of the jobs that should run.
    pub(super) fn findings(&self, leader: &String, used: &[String], found: &mut Findings) {
        let mut add = |evidence| found.add(std::slice::from_ref(leader), evidence);
        if self.settings.pause_eval_broker {
            add(NomadWorkEvidence::BrokerPaused);
        }
        if self.settings.reject_job_registration {
            add(NomadWorkEvidence::RejectsJobs);
        }
        let types = distinct(used.iter().filter(|kind| self.types.as_ref().is_some_and(|all| !all.contains(kind))));
        if !types.is_empty() {
            add(NomadWorkEvidence::NoScheduler { types });
        }
        let due = self.pending.iter().filter(|evaluation| !evaluation.is_delayed());
        let waits = due.filter_map(|evaluation| Some((&evaluation.job, self.seconds_since(evaluation.modify_time)?)));
        let (jobs, waits): (Vec<_>, Vec<_>) = waits.filter(|(_, seconds)| *seconds > OVERDUE).unzip();
        if let Some(seconds) = waits.into_iter().max() {
            add(NomadWorkEvidence::Unevaluated { jobs: distinct(jobs), seconds });
        }
    }

    /// Blames the clients where one of the jobs that are `down` has had its latest allocation fail in its setup.
    pub(super) fn failed_setups(&self, leader: &String, down: &[String], found: &mut Findings) {
        let latest = |job: &String| self.allocations.iter().find(|allocation| allocation.job == *job);
        let failed: Vec<_> = down.iter().filter_map(latest).filter(|allocation| allocation.lacked_setup()).collect();
        if !failed.is_empty() {
            let jobs = distinct(failed.iter().map(|allocation| &allocation.job));
            let nodes = distinct(failed.iter().map(|allocation| &allocation.node_name));
            found.add(std::slice::from_ref(leader), NomadWorkEvidence::SetupFails { jobs, nodes });
        }
    }

    /// Says why work finds no place, and why it has failed. Either may be the fault of a job, so they change no state.
    pub(super) fn remarks(&self) -> Vec<String> {
        let unplaced = self.blocked.iter().flat_map(|evaluation| {
            evaluation.failures.values().filter_map(move |placement| Some((placement.why()?, &evaluation.job)))
        });
        let unplaced = by_reason(unplaced)
            .map(|(why, jobs)| format!("Nomad finds no place for {}: {why}.", some_of(&distinct(jobs))));
        let failed = self.allocations.iter().filter(|allocation| allocation.client_status == "failed");
        let failed = failed.filter_map(|allocation| {
            let seconds = self.seconds_since(allocation.modify_time).filter(|seconds| *seconds <= RECENT)?;
            Some((allocation.why(), (allocation, seconds)))
        });
        let failed = by_reason(failed).map(|(why, alike)| {
            let (Allocation { job, node_name, .. }, seconds) = alike[0];
            let number = alike.len();
            let latest = count(self.allocations.len(), "allocation");
            format!(
                "Of the latest {latest}, {number} failed, last {job} on {node_name}, {} ago: “{why}”.",
                age(seconds)
            )
        });
        unplaced.chain(failed).collect()
    }
}

/// Groups items whose reasons differ only in IDs and numbers. Each group has its first reason.
fn by_reason<T>(all: impl Iterator<Item = (String, T)>) -> impl Iterator<Item = (String, Vec<T>)> {
    let mut groups: IndexMap<String, (String, Vec<T>)> = IndexMap::new();
    for (why, item) in all {
        let words = why.split(|c: char| !c.is_alphanumeric() && c != '-');
        let key = words.filter(|word| !word.contains(|c: char| c.is_ascii_digit())).collect();
        groups.entry(key).or_insert((why, Vec::new())).1.push(item);
    }
    groups.into_values().take(SHOWN)
}
