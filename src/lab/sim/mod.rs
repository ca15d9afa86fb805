//! Simulated hosts: a transport to hosts whose state a test describes. It runs no program and opens no connection; the
//! executor, the journal and the reports are the usual ones.
//!
//! Time is that of tokio. If the runtime pauses it, time passes only while all tasks wait, so a run of minutes takes
//! milliseconds.
//!
//! Limits: commands of authors do not run; the test describes their results. Folders exist when they are needed,
//! permissions are not checked, and HTTPS is answered without TLS.

mod description;
mod follow;
mod host;
mod link;
mod web;

use std::collections::HashSet;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::Duration;

use indexmap::IndexMap;
use tokio::time::Instant;

use crate::times::Succession;
use refloat_action::simulated::SimulatedFile;
use refloat_base::BoxFuture;
use refloat_base::clock::{Clock, Timestamp};
use refloat_base::diag::Diagnostics;
use refloat_base::ids::UnitKey;
use refloat_event::{StepOutcome, StepStage, StepState, Unit, UnitPhase};
use refloat_exec::StepHook;
use refloat_inventory::{HostName, Inventory};
use refloat_journal::RunLog;
use refloat_transport::{HostAddr, Link, LinkError, Transport};

pub use description::HostDescription;
pub use host::fits;

use host::Host;

/// The start of simulated runs: 2026-01-01, 03:00 UTC.
const BEGIN: Timestamp = Timestamp(1_767_236_400_000);

/// All hosts of a simulated run.
pub struct SimulatedHosts {
    all: IndexMap<String, Mutex<Host>>,
    began: Instant,
    /// The journal of the run, from which a host knows the step of a unit.
    log: Mutex<Option<RunLog>>,
}

impl SimulatedHosts {
    /// The hosts of a test, and the controller. Call it in the runtime of the run, whose time they use.
    pub fn new(inventory: &Inventory, mut world: IndexMap<String, HostDescription>) -> Self {
        let controller = (HostName::CONTROLLER.to_owned(), "127.0.0.1".to_owned());
        let named = inventory.hosts().map(|host| (host.name.to_string(), host.address.clone()));
        let host = |(name, address): (String, String)| {
            let mut host = Host::at(address);
            host.change(world.shift_remove(&name).unwrap_or_default(), &[]);
            (name, Mutex::new(host))
        };
        Self { all: named.chain([controller]).map(host).collect(), began: Instant::now(), log: Mutex::default() }
    }

    /// Sets the journal of the run.
    pub fn attach(&self, log: RunLog) {
        *self.log.lock().unwrap_or_else(PoisonError::into_inner) = Some(log);
    }

    /// Releases the journal of the run.
    pub fn detach(&self) {
        *self.log.lock().unwrap_or_else(PoisonError::into_inner) = None;
    }

    /// The current content of a file.
    pub fn file(&self, host: &str, path: &str) -> Option<String> {
        let content = self.look(host)?.machine.files.read(path)?;
        Some(String::from_utf8_lossy(&content).into_owned())
    }

    /// The commands that the run has started on a host, in order.
    pub fn ran(&self, host: &str) -> Vec<String> {
        self.look(host).map(|host| host.ran.clone()).unwrap_or_default()
    }

    /// Requests that the test does not describe, by host.
    pub fn unknown(&self) -> Vec<(String, Vec<String>)> {
        let unknown = |(name, host): (&String, &Mutex<Host>)| {
            let all =
                host.lock().unwrap_or_else(PoisonError::into_inner).machine.unknown.iter().cloned().collect::<Vec<_>>();
            (!all.is_empty()).then(|| (name.clone(), all))
        };
        self.all.iter().filter_map(unknown).collect()
    }

    fn look(&self, name: &str) -> Option<MutexGuard<'_, Host>> {
        Some(self.all.get(name)?.lock().unwrap_or_else(PoisonError::into_inner))
    }

    /// A reachable host.
    fn get(&self, name: &str) -> Result<MutexGuard<'_, Host>, LinkError> {
        match self.look(name) {
            Some(host) if host.lets_in() => Ok(host),
            _ => Err(LinkError::Unreachable { reason: "the test makes this host unreachable".to_owned() }),
        }
    }

    /// The host with an address, as seen from another host. That answers itself for other names in its `http`.
    fn at(&self, from: &str, address: &str) -> Option<String> {
        if address == "localhost" || address == "::1" || address.starts_with("127.") {
            return Some(from.to_owned());
        }
        let is = |(name, host): &(&String, &Mutex<Host>)| {
            *name == address || host.lock().unwrap_or_else(PoisonError::into_inner).address == address
        };
        let found = self.all.iter().find(is).map(|(name, _)| name.clone());
        found.or_else(|| self.look(from)?.knows(address).then(|| from.to_owned()))
    }

    /// A person has done what a `manual` step asks for: applies its changes on the hosts that it is about.
    pub fn done_by_hand(&self, step: &str) {
        let about = self.with_step(step, |known| self.about(known)).unwrap_or_default();
        about.iter().filter_map(|name| self.look(name)).for_each(|mut host| host.after(step, &[]));
    }

    /// The hosts of a step in this batch; all, if it has none.
    fn about(&self, step: &StepState) -> HashSet<String> {
        let hosts = step.openings.get(step.current).map_or(&[][..], |opening| &opening.hosts);
        if hosts.is_empty() { self.all.keys().cloned().collect() } else { hosts.iter().cloned().collect() }
    }

    /// Asks the journal about a step that has begun.
    fn with_step<T>(&self, step: &str, ask: impl FnOnce(&StepState) -> T) -> Option<T> {
        let log = self.log.lock().unwrap_or_else(PoisonError::into_inner).clone()?;
        log.with_state(|state| state.step(step, UnitPhase::Apply).map(ask))
    }

    /// The time since the run started, as all hosts did.
    fn uptime(&self) -> Duration {
        self.began.elapsed()
    }

    /// The unit of a key.
    fn unit(&self, key: &UnitKey) -> Option<Unit> {
        let log = self.log.lock().unwrap_or_else(PoisonError::into_inner).clone()?;
        log.with_state(|state| state.unit(key).map(|unit| unit.start.unit.clone()))
    }
}

impl Clock for SimulatedHosts {
    fn now(&self) -> Timestamp {
        Timestamp(BEGIN.0 + i64::try_from(self.uptime().as_millis()).unwrap_or(i64::MAX))
    }

    fn elapsed(&self) -> Duration {
        self.uptime()
    }

    /// Only steps and the lines of `log` change a simulated host, so a wait of a day needs about a hundred questions.
    fn interval(&self, every: Duration, waited: Duration) -> Duration {
        let due = self.all.keys().filter_map(|name| self.look(name)?.write_logs()).min();
        let quiet = due.map_or(Duration::MAX, |due| due.saturating_duration_since(Instant::now()));
        (waited / 10).min(quiet).max(every)
    }
}

/// The transport to simulated hosts.
pub struct SimulatedTransport(pub Arc<SimulatedHosts>);

impl Transport for SimulatedTransport {
    fn connect<'a>(&'a self, host: &'a HostAddr) -> BoxFuture<'a, Result<Arc<dyn Link>, LinkError>> {
        let reached = self.0.get(&host.name).map(drop);
        let link = || Arc::new(link::SimLink::new(Arc::clone(&self.0), &host.name)) as Arc<dyn Link>;
        Box::pin(std::future::ready(reached.map(|()| link())))
    }
}

/// When a step has succeeded, applies its `after` changes on all hosts, not only on those where it ran.
impl StepHook for SimulatedHosts {
    fn before<'a>(&'a self, step: &'a str) -> BoxFuture<'a, ()> {
        self.all.keys().filter_map(|name| self.look(name)).for_each(|mut host| host.before(step));
        Box::pin(std::future::ready(()))
    }

    fn after<'a>(&'a self, step: &'a str) -> BoxFuture<'a, ()> {
        let went_well = |known: &StepState| {
            matches!(known.stage, StepStage::Closed { outcome: StepOutcome::Ok | StepOutcome::Changed, .. })
                .then(|| (self.about(known), known.items.unwrap_or(1)))
        };
        if let Some((about, times)) = self.with_step(step, went_well).flatten() {
            for (name, host) in &self.all {
                let times = if about.contains(name) { times } else { 0 };
                host.lock().unwrap_or_else(PoisonError::into_inner).catch_up(step, times);
            }
        }
        Box::pin(std::future::ready(()))
    }
}

/// Checks the description of a host.
pub fn check(things: &HostDescription, diags: &Diagnostics) {
    let said = things.commands.values().flatten().flat_map(|said| said.files.values());
    for tree in things.files.values().chain(said) {
        let _ = SimulatedFile::decode(tree, diags);
    }
    for (name, tree) in things.facts.iter().filter_map(|(name, tree)| Some((name, tree.as_ref()?))) {
        refloat_action::probe::fact::check_described(name, tree, diags);
    }
    things.after.values().flat_map(Succession::values).for_each(|more| check(more, diags));
}
