//! Connects to the hosts of a run: once, at its start, and concurrently.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::sync::atomic::AtomicBool;
use std::time::Duration;

use futures_util::StreamExt as _;
use futures_util::stream::FuturesUnordered;
use indexmap::IndexMap;
use tokio::sync::{OnceCell, Semaphore, oneshot};
use tokio::time::{Instant, sleep_until};

use crate::cancel::{CancelLevel, CancelSignal};
use crate::host_record::UnfinishedRun;
use crate::recorder;
use refloat_action::{ControllerOutcome, PreparedAction};
use refloat_base::ids::RunId;
use refloat_base::reason::{Reason, ReasonCode};
use refloat_base::sync::Mutex;
use refloat_event::{EventKind, NoteCode, RunMode, RunState};
use refloat_inventory::{Host, HostName, Via};
use refloat_journal::{JournalError, RunLog};
use refloat_plan::Plan;
use refloat_runbook::{Step, StepBody};
use refloat_transport::destination::SshDestination;
use refloat_transport::recording_link::recording;
use refloat_transport::silences::SilentPorts;
use refloat_transport::{
    self as transport, ConnectOptions, HostAddr, Link, LinkError, LinkNotice, LockTicket, Transport, hasty,
};

/// Maximum number of running commands whose output is read at once. Each needs a second shell on its host.
pub(super) const READERS: usize = 5;

/// The age up to which a run takes the inspection of its head start.
const FRESH: Duration = Duration::from_secs(5);

/// The link or the connection error of each host.
pub(super) type Links = IndexMap<String, Result<Arc<dyn Link>, LinkError>>;

/// The result of an `inspect` that was carried out while hosts were still connecting.
pub(super) struct Inspected {
    pub(super) step: String,
    pub(super) outcome: ControllerOutcome,
    pub(super) ended: Instant,
}

pub(super) struct Hosts {
    pub(super) links: Links,
    pub(super) transport: Arc<dyn Transport>,
    /// The ticket that locks the hosts.
    pub(super) ticket: LockTicket,
    /// Set once the hosts are locked.
    pub(super) locked: OnceCell<()>,
    /// Whether locking has started, so that some hosts may be locked.
    pub(super) asked_to_lock: AtomicBool,
    /// Whether the lock is shared with other logins.
    pub(super) shares_lock: AtomicBool,
    /// The record that each host has got.
    pub(super) records: Mutex<BTreeMap<String, UnfinishedRun>>,
    /// A permit for each of the [`READERS`].
    pub(super) readers: Semaphore,
    /// Ports that did not answer.
    pub(super) silences: Arc<SilentPorts>,
    /// The inspection of a head start, until its step takes it.
    pub(super) inspected: Mutex<Option<Inspected>>,
    /// The answers of `ssh -G` so far.
    pub(super) destinations: Mutex<BTreeMap<HostName, SshDestination>>,
}

impl Hosts {
    /// The way to a host by the SSH settings. A simulated run must not depend on those.
    pub(super) async fn destination(&self, host: Option<&Host>) -> SshDestination {
        let is_real = self.links.values().flatten().any(|link| !link.is_simulated());
        if !is_real {
            return SshDestination::default();
        }
        let Some(host) = host else { return SshDestination::default() };
        if let Some(known) = self.destinations.lock().get(&host.name) {
            return known.clone();
        }
        let found = SshDestination::of(&address(&host.name, Some(host))).await;
        self.destinations.lock().insert(host.name.clone(), found.clone());
        found
    }

    /// The link to a host that can be reached.
    pub(super) fn link(&self, host: &str) -> Option<&Arc<dyn Link>> {
        self.links.get(host)?.as_ref().ok()
    }

    /// Returns the link to the host that an action reads from: its source host, or else `own`.
    pub(super) fn source<'a>(
        &'a self,
        ready: &dyn PreparedAction,
        own: &'a dyn Link,
    ) -> Result<&'a dyn Link, LinkError> {
        let Some(source) = ready.source() else { return Ok(own) };
        match self.links.get(&source.host) {
            Some(link) => link.as_deref().map_err(Clone::clone),
            None => Err(LinkError::Unreachable { reason: "not connected".to_owned() }),
        }
    }

    /// The result that the head start has for this step, once.
    pub(super) fn take_inspected(&self, step: &Step) -> Option<ControllerOutcome> {
        let early = self.inspected.lock().take()?;
        (early.step == step.path && early.ended.elapsed() <= FRESH).then_some(early.outcome)
    }

    pub(super) fn unreachable(&self) -> Vec<String> {
        self.links.iter().filter(|(_, link)| link.is_err()).map(|(host, _)| host.clone()).collect()
    }

    /// Explains why a step about `host` cannot run on the executors `on`.
    pub(super) fn why_not(&self, host: &str, on: &[String]) -> Reason<String> {
        let on = on.first().map_or(host, String::as_str);
        let why = match self.links.get(on) {
            Some(Err(error)) => error.reason(),
            _ => Reason::new(ReasonCode::Unreachable, "not connected"),
        };
        let why = Reason { unreachable: vec![on.to_owned()], ..why };
        if on == host { why } else { why.prefixed(on) }
    }
}

/// Whether a run of this plan can have a lock or records on its hosts. Only an action takes those.
pub(super) fn may_lock(plan: &Plan) -> bool {
    plan.runbook.all_steps().iter().any(|step| matches!(step.body, StepBody::Action(_)))
}

/// Builds the ticket with which this process locks hosts.
pub(super) fn ticket(state: &RunState, over: Option<&RunId>) -> LockTicket {
    let header = state.header();
    LockTicket {
        token: format!("{}.{}", header.run, state.sessions().len() + 1),
        owner: format!("{} on {}", header.operator, header.controller),
        over: over.map(ToString::to_string),
    }
}

/// Connects to `hosts` and records each result. A cancel aborts pending connections.
/// If some hosts need much longer than the first, `early` gets the results so far.
pub(super) async fn connect(
    hosts: &[HostName],
    plan: &Plan,
    transport: &dyn Transport,
    log: &RunLog,
    cancel: &CancelSignal,
    mut early: Option<oneshot::Sender<Links>>,
) -> Result<Links, JournalError> {
    let hear = recorder::hear(log);
    let inventory = &plan.inventory;
    // a dry run shares its connections with the checks and runs of other runbooks
    let is_dry = log.with_state(|state| state.header().mode == RunMode::Check);
    let only_reads = !is_dry && !may_lock(plan);
    log.activity().send_modify(|activity| activity.connecting = hosts.iter().map(ToString::to_string).collect());
    let ssh_ports: BTreeSet<u16> = inventory.hosts().filter_map(|host| host.port.or(host.connect.port)).collect();
    let mut waiting: FuturesUnordered<_> = hosts
        .iter()
        .map(|name| {
            let mut addr = address(name, inventory.host(name));
            addr.connect.ssh_ports.extend(&ssh_ports);
            addr.connect.only_reads = only_reads;
            async move {
                let ended = || LinkError::Unreachable { reason: "cancelled while connecting".to_owned() };
                let link = tokio::select! {
                    link = transport.connect(&addr) => link,
                    () = cancel.reached(CancelLevel::NoNewWork) => Err(ended()),
                    () = cancel.reached(CancelLevel::Leave) => Err(ended()),
                };
                (addr, link)
            }
        })
        .collect();
    let mut answered = Links::new();
    let mut records = Vec::new();
    let began = Instant::now();
    let mut late = None;
    loop {
        let next = tokio::select! {
            biased;
            next = waiting.next() => next,
            () = sleep_until(late.unwrap_or(began)), if late.is_some() && early.is_some() => {
                drop(early.take().map(|early| early.send(answered.clone())));
                continue;
            }
        };
        let Some((addr, link)) = next else { break };
        if let Ok(link) = &link {
            late = late.or_else(|| hasty::deadline(&addr, began));
            let log = log.clone();
            link.told(Box::new(move |host, notice| report(host, &notice, &log)));
        }
        // awaited later, or the other connections would stall
        records.push(log.record(vec![event(&addr, &link, log)]));
        log.activity().send_if_modified(|activity| activity.connecting.remove(&addr.name));
        // a simulated run is a test already
        answered.insert(addr.name, link.map(|link| if link.is_simulated() { link } else { recording(link, &hear) }));
    }
    for record in records {
        record.await?;
    }
    // keep the order of the inventory, not of the answers
    Ok(hosts.iter().filter_map(|host| answered.swap_remove_entry(host.as_str())).collect())
}

fn event(host: &HostAddr, link: &Result<Arc<dyn Link>, LinkError>, log: &RunLog) -> EventKind {
    let redactor = log.redactor();
    match link {
        Ok(link) => {
            let facts = link.facts();
            let facts: BTreeMap<String, _> = [
                ("boot_id", facts.boot_id.clone()),
                ("machine_id", facts.machine_id.clone()),
                ("login", facts.login.clone()),
                ("uptime_seconds", facts.uptime.as_secs().to_string()),
            ]
            .into_iter()
            .filter(|(_, value)| !value.is_empty())
            .map(|(name, value)| (name.to_owned(), redactor.redact(value)))
            .collect();
            EventKind::HostReached { host: host.name.clone(), facts }
        }
        Err(error) => EventKind::HostUnreachable {
            host: host.name.clone(),
            reason: error.reason().redact(redactor),
            help: transport::help(error, host).map(|help| redactor.redact(help)),
        },
    }
}

/// Forwards a link's notice to the journal and the live display.
fn report(host: &str, notice: &LinkNotice, log: &RunLog) {
    // the call already queues the event; an error after the end of the run does not matter
    drop(log.record(vec![noted(host, notice, log)]));
    log.activity().send_if_modified(|activity| match notice {
        LinkNotice::Lost { .. } => activity.reconnecting.insert(host.to_owned()),
        LinkNotice::Back => activity.reconnecting.remove(host),
        LinkNotice::Still { .. } | LinkNotice::Forbidden { .. } => false,
    });
}

/// Builds the note for a link's notice.
fn noted(host: &str, notice: &LinkNotice, log: &RunLog) -> EventKind {
    let text = match notice {
        LinkNotice::Lost { why } => format!("{host}: connection lost ({why}); reconnecting"),
        LinkNotice::Still { how } => format!("{host}: {how}"),
        LinkNotice::Back => format!("{host}: connection restored"),
        LinkNotice::Forbidden { why } => format!("{host}: {why}; ports and http are checked on the host itself"),
    };
    NoteCode::Plain.in_step(None, log.redactor().redact(text))
}

/// Builds the transport address of a host. The controller is this machine, whether or not the inventory names it.
pub fn address(name: &HostName, host: Option<&Host>) -> HostAddr {
    let Some(host) = host else {
        return HostAddr {
            name: name.to_string(),
            address: "127.0.0.1".to_owned(),
            user: None,
            port: None,
            connect: ConnectOptions { via: transport::TransportKind::Local, ..ConnectOptions::default() },
        };
    };
    let settings = &host.connect;
    let via = match settings.via {
        Via::Ssh => transport::TransportKind::Ssh,
        Via::Local => transport::TransportKind::Local,
        Via::Exec => transport::TransportKind::Exec { command: settings.command.clone() },
    };
    HostAddr {
        name: host.name.to_string(),
        address: host.address.clone(),
        user: host.user.clone().or_else(|| settings.user.clone()),
        port: host.port.or(settings.port),
        connect: ConnectOptions {
            via,
            ssh_config: settings.ssh_config.clone(),
            identity: settings.identity.clone(),
            ssh_options: settings.ssh_options.clone(),
            ssh_ports: Vec::new(),
            path: settings.path.clone(),
            shell: settings.shell.clone(),
            privilege: settings.privilege.clone(),
            only_reads: false,
        },
    }
}
