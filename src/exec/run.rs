//! What all steps of a run share.

use std::collections::{HashMap, HashSet};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::Duration;

use indexmap::IndexSet;

use crate::action::Effect;
use crate::action::fleet::Placement;
use crate::base::clock::Clock;
use crate::base::ids::RunId;
use crate::base::secret::{RedactedJson, Redactor};
use crate::event::{EventKind, Phase, RunState, Unit, UnitState};
use crate::inventory::HostName;
use crate::journal::{JournalError, RunLog};
use crate::plan::{self, Items, Plan, RunFacts, World};
use crate::runbook::{Body, Step};
use crate::transport::{Cursor, Transport};

use super::cancel::Cancel;
use super::halt::Stop;
use super::hook::Hook;
use super::hosts::{self, Hosts, Links};
use super::memory::{Again, Memory};
use super::mode::Mode;
use super::operator::{Asking, Operator, Prompts};
use super::place::{Place, is_within};

/// What a run needs.
pub struct Setup {
    /// What is to be done.
    pub plan: Arc<Plan>,
    /// Its journal, already begun.
    pub log: RunLog,
    /// How hosts are reached.
    pub transport: Arc<dyn Transport>,
    /// Who is asked at the gates.
    pub operator: Arc<dyn Operator>,
    /// What time it is.
    pub clock: Arc<dyn Clock>,
    /// Whether it is to be ended.
    pub cancel: Cancel,
    /// What `run.*` is.
    pub facts: RunFacts,
    /// Who is told of the boundaries of steps.
    pub hook: Arc<dyn Hook>,
    /// How a run goes on that another process began; none: it begins.
    pub again: Option<Again>,
    /// The run from which hosts are taken over.
    pub takeover: Option<RunId>,
    /// What is wanted of a dry run.
    pub dry: Dry,
    /// Where a person is asked.
    pub asking: Asking,
}

/// What is wanted of a dry run.
#[derive(Clone, Debug, Default)]
pub struct Dry {
    /// The outage is there now, and where it is not a run is refused.
    pub now: bool,
    /// What a run would send is written down as well.
    pub explain: bool,
    /// Why a run would be refused on this machine, before it asks any host.
    pub refused: Vec<String>,
}

/// A run that goes on. Its steps borrow it, and change nothing in it but its [`Progress`].
pub(super) struct Run {
    pub(super) plan: Arc<Plan>,
    pub(super) log: RunLog,
    pub(super) hosts: Hosts,
    pub(super) prompts: Prompts,
    pub(super) clock: Arc<dyn Clock>,
    pub(super) cancel: Cancel,
    pub(super) hook: Arc<dyn Hook>,
    pub(super) mode: Box<dyn Mode>,
    /// The run as a process before this one left it.
    pub(super) memory: Option<Memory>,
    /// The steps before the one at which the run began.
    before: IndexSet<String>,
    progress: Mutex<Progress>,
}

/// What steps leave behind for others, wherever these are.
#[derive(Debug, Default)]
pub(super) struct Progress {
    /// The failures over which the run went on.
    pub(super) went_on: Vec<(String, Stop)>,
    /// Hosts that are, or may be, past a point of no return.
    pub(super) no_return: IndexSet<String>,
    /// Hosts that were silent since the last confirmation: not proved dead.
    pub(super) silent: IndexSet<String>,
    /// The items of each `for_each` so far, by the path of its step.
    pub(super) loops: HashMap<String, Vec<Items>>,
    /// Where logs stood when the step of a watch's `since` began.
    pub(super) marked_logs: MarkedLogs,
    /// Hosts that keep no backups any more of what was there before.
    pub(super) bare: HashSet<String>,
    /// What was looked at before the first change, so that it is asked once; none: nobody looks.
    pub(super) looked_at: Option<HashSet<String>>,
}

/// Where logs stood, or why that is not known: by the path of the watch's step and the host.
pub(super) type MarkedLogs = HashMap<String, HashMap<String, Result<Cursor, String>>>;

impl Run {
    /// Before its first step, and without a connection.
    pub(super) fn new(setup: Setup, mode: Box<dyn Mode>) -> (Self, Place) {
        let Setup { plan, log, transport, operator, clock, cancel, facts, hook, again, takeover, asking, .. } = setup;
        let at = Place::start(World::new(Arc::clone(&plan), facts));
        let ticket = log.with_state(|state| hosts::ticket(state, takeover.as_ref()));
        let hosts = Hosts {
            links: Links::new(),
            transport,
            ticket,
            locked: tokio::sync::OnceCell::new(),
            readers: tokio::sync::Semaphore::new(hosts::READERS),
        };
        let memory = again.map(|again| Memory { state: log.state(), again });
        let no_return = memory.iter().flat_map(|memory| memory.state.no_return().keys()).map(|(_, host)| host.clone());
        let progress = Mutex::new(Progress { no_return: no_return.collect(), ..Progress::default() });
        let prompts = Prompts { operator, asking };
        let from = log.with_state(|state| state.header().from.clone());
        let before = from.map_or_else(IndexSet::new, |from| plan::from(&plan, &from).unwrap_or_default());
        (Self { plan, log, hosts, prompts, clock, cancel, hook, mode, memory, before, progress }, at)
    }

    /// Connects to the hosts.
    pub(super) async fn connect(&mut self, at: &Place, hosts: &[HostName]) -> Result<(), JournalError> {
        let (inventory, transport) = (&self.plan.inventory, &*self.hosts.transport);
        self.hosts.links = hosts::connect(hosts, inventory, transport, &self.log, &self.cancel).await?;
        self.tell_links(at);
        Ok(())
    }

    /// Writes events down.
    pub(super) async fn record(&self, events: impl IntoIterator<Item = EventKind>) -> Result<(), JournalError> {
        let events: Vec<EventKind> = events.into_iter().collect();
        if events.is_empty() { Ok(()) } else { self.log.record(events).await.map(|_| ()) }
    }

    /// Writes a note down, of a step or of the run.
    pub(super) async fn note(&self, step: Option<&Step>, text: impl Into<String>) -> Result<(), JournalError> {
        let (step, text) = (step.map(|step| step.path.clone()), self.redactor().redact(text));
        self.record([EventKind::Noted { step, by: None, text }]).await
    }

    /// Outputs of a unit that found nothing.
    pub(super) fn no_outputs(&self) -> RedactedJson {
        self.redactor().redact_json(serde_json::json!({}))
    }

    pub(super) fn progress(&self) -> MutexGuard<'_, Progress> {
        self.progress.lock().unwrap_or_else(PoisonError::into_inner)
    }

    pub(super) fn redactor(&self) -> &Redactor {
        self.log.redactor()
    }

    /// The first attempt of a step at a placement, for the item of this place.
    pub(super) fn unit(&self, at: &Place, step: &Step, placement: &Placement) -> Unit {
        Unit {
            run: self.log.run().clone(),
            step: step.path.clone(),
            item: at.world.index(),
            about: Some(placement.subject.clone()),
            on: Some(placement.executor.clone()),
            phase: at.phase,
            attempt: 1,
            entry: at.entry,
        }
    }

    /// Why a step is skipped, when it is: a person wants it, or the run began behind it.
    pub(super) fn skipped(&self, step: &Step) -> Option<String> {
        if let Some(memory) = self.memory.as_ref().filter(|memory| memory.again.skip.contains(&step.path)) {
            return Some(memory.again.skipped.clone());
        }
        let from = self.log.with_state(|state| state.header().from.clone());
        from.filter(|_| self.before.contains(&step.path)).map(|from| format!("the run started at `{from}`"))
    }

    /// The place in the names of a step, and for one of its items.
    pub(super) fn place_of(&self, at: &Place, step: &Step, item: Option<u32>) -> Place {
        at.with(at.world.around(&step.path).of_items(self.items_of(step, item)))
    }

    /// The items at a place of the list around a step.
    pub(super) fn items_of(&self, step: &Step, item: Option<u32>) -> Option<Items> {
        let progress = self.progress();
        let around = progress.loops.iter().filter(|(path, _)| is_within(&step.path, path));
        let (_, lists) = around.max_by_key(|(path, _)| path.len())?;
        lists.get(usize::try_from(item?).ok()?).cloned()
    }

    /// Whether a step that changes hosts may have done so.
    pub(super) fn has_changed_hosts(&self) -> bool {
        self.log.with_state(|state| changes(&self.plan, state).next().is_some())
    }

    /// Milliseconds since a moment of the run's clock.
    pub(super) fn millis_since(&self, began: Duration) -> u64 {
        u64::try_from(self.clock.elapsed().saturating_sub(began).as_millis()).unwrap_or(u64::MAX)
    }
}

/// What steps that change hosts have done, or may have.
pub(super) fn changes<'a>(plan: &Plan, state: &'a RunState) -> impl Iterator<Item = &'a UnitState> {
    let acts = |step: &&Step| matches!(&step.body, Body::Action(action) if action.effect() != Effect::Reads);
    let acting = plan.runbook.all_steps().into_iter().filter(acts);
    let known: Vec<_> = acting.filter_map(|step| state.step(&step.path, Phase::Apply)).collect();
    let units = known.into_iter().flat_map(|known| &known.units).filter_map(|key| state.unit(key));
    units.filter(|unit| unit.may_have_had_an_effect())
}
