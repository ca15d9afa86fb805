//! Undoes steps, newest first, for `on_failure: undo`. Reports the changes that it cannot undo, with manual instructions.
//!
//! Like all work, undo units are recorded (in the phase `undo`) before a host is contacted. If a step cannot be undone on a host,
//! older steps are not undone there either: their undo depends on the newer one.

mod manual;
mod no_return;
pub(crate) mod order;
pub(crate) mod preflight;

use indexmap::{IndexMap, IndexSet};
use tokio_util::sync::CancellationToken;
use tracing::{Instrument as _, debug_span};

use crate::decide::memory::ResumeMemory;
use crate::decide::skip::SkipCause;
use crate::guards::Guards;
use crate::hosts::Hosts;
use crate::position::loops::LoopItems;
use crate::position::{WalkPosition, is_within};
use crate::progress::SharedHostSet;
use crate::stop::{Halt, RunStop, StopKind};
use crate::units::{Part, Units};
use refloat_action::Action;
use refloat_action::fleet::Placement;
use refloat_base::digest::Digest;
use refloat_base::ids::UnitKey;
use refloat_base::reason::ReasonCode;
use refloat_base::secret::RedactedJson;
use refloat_base::task::join_all;
use refloat_event::{EventKind, RunState, StepOutcome, Unit, UnitPhase, UnitStart, UnitState};
use refloat_journal::{JournalError, RunLog};
use refloat_plan::Plan;
use refloat_runbook::{RiskLevel, Step, StepBody, UndoEntry, UndoStrategy};
use refloat_transport::HostWriter;

use order::{UndoBatch, named, undone, unwind};

/// Hosts whose changes cannot be undone, with the reasons.
pub(crate) type Left = IndexMap<String, String>;

/// The hosts on which an undo would change something.
pub(crate) fn undoable_hosts(plan: &Plan, state: &RunState) -> IndexSet<String> {
    let steps: Vec<&Step> = plan.runbook.steps.iter().collect();
    let mut hosts = IndexSet::new();
    let mut left = Vec::new();
    for back in unwind(state, &steps, None).iter().filter(|back| !matches!(back.step.undo, UndoStrategy::None)) {
        hosts.extend(back.hosts().into_iter().map(str::to_owned));
        // a host on which one step cannot be undone is left as it is
        if back.step.undo.has_auto() && !matches!(&back.step.body, StepBody::Action(action) if action.undoes_itself()) {
            left.extend(back.hosts().into_iter().map(str::to_owned));
        }
    }
    hosts.retain(|host| !left.contains(host));
    hosts
}

/// Undoes steps, newest first.
pub(crate) struct Undoer<'a> {
    pub(crate) plan: &'a Plan,
    pub(crate) log: &'a RunLog,
    pub(crate) hosts: &'a Hosts,
    pub(crate) memory: Option<&'a ResumeMemory>,
    pub(crate) loops: &'a LoopItems,
    pub(crate) no_return: &'a SharedHostSet,
    pub(crate) bare: &'a SharedHostSet,
    pub(crate) guards: Guards<'a>,
    pub(crate) units: Units<'a>,
}

impl Undoer<'_> {
    /// Undoes these steps, on all hosts or `only` on some, and adds the result to `stop`.
    pub(crate) async fn undo(
        &self,
        at: &WalkPosition,
        steps: &[&Step],
        only: Option<&[String]>,
        stop: RunStop,
    ) -> Result<RunStop, JournalError> {
        self.undo_except(at, steps, only, Left::new(), stop).await
    }

    /// Like [`Self::undo`], but leaves the hosts in `left` alone.
    pub(crate) async fn undo_except(
        &self,
        at: &WalkPosition,
        steps: &[&Step],
        only: Option<&[String]>,
        mut left: Left,
        mut stop: RunStop,
    ) -> Result<RunStop, JournalError> {
        if stop.kind == StopKind::Cancelled {
            return Ok(stop);
        }
        let state = self.log.state();
        let meant = |unit: &&UnitState| !left.contains_key(unit.start.unit.host());
        let is_inside =
            |of: &Unit| of.phase == UnitPhase::Apply && steps.iter().any(|step| is_within(&of.step, &step.path));
        if state.open_units().filter(meant).any(|unit| is_inside(&unit.start.unit)) {
            // a unit may still be running
            return Ok(stop);
        }
        let past = self.check_no_return(at, steps).await?;
        if !past.is_empty() {
            self.refuse_past_return(at, &state, steps, &past, &mut stop);
            return Ok(stop);
        }
        if stop.kind == StopKind::Stalled {
            return Ok(stop);
        }
        let backs = unwind(&state, steps, only);
        // also report the steps that an earlier process undid
        let before = if self.memory.is_some() { undone(&state, steps, only) } else { Vec::new() };
        if backs.is_empty() && before.is_empty() {
            return Ok(stop);
        }
        self.leave_started(at, &backs, &mut left).await?;
        let mut by_hand = Vec::new();
        for back in &backs {
            if self.units.cancel.ends().await {
                let why = format!("{}; cancelled before `{}` was undone", stop.reason, back.step.path);
                let rest = format!("to undo the rest: refloat undo {}", self.log.run());
                return Ok(RunStop { kind: StopKind::Unknown, ..stop.saying(why) }.next(rest));
            }
            let place = back.place(at, self.loops);
            let secret = back.step.sensitive.then(|| self.log.conceal());
            let span = debug_span!("undo", path = %back.step.path);
            Box::pin(self.undo_step(&place.undoing(), back, &mut left)).instrument(span).await?;
            drop(secret);
            for placement in back.placements.keys().filter(|placement| left.contains_key(&placement.subject)) {
                by_hand.extend(self.manual_step(&place, &state, back, placement));
            }
            let past = self.recheck_no_return(at, back).await?;
            if !past.is_empty() {
                return Ok(self.stop_past_return(back, &past, stop));
            }
        }
        if left.is_empty() {
            let none = |back: &&UndoBatch<'_>| matches!(back.step.undo, UndoStrategy::None);
            let (kept, backs): (Vec<&UndoBatch<'_>>, Vec<_>) = before.iter().chain(&backs).partition(none);
            if stop.kind == StopKind::Unknown && kept.is_empty() {
                // the unknown outcome no longer matters: everything is undone
                stop.kind = StopKind::Failed;
            }
            let mut told = Vec::new();
            if !backs.is_empty() {
                let (steps, hosts) = named(&backs);
                told.push(format!("{steps} undone on {hosts}"));
            }
            let (needless, kept): (Vec<_>, Vec<_>) =
                kept.into_iter().partition(|back| self.needs_no_undo(back, &backs));
            for (kept, words) in [(needless, "needed no undo"), (kept, "not undone (`undo: none`)")] {
                let (steps, hosts) = named(&kept);
                told.extend((!kept.is_empty()).then(|| format!("{steps} on {hosts} {words}")));
            }
            return Ok(told.into_iter().fold(stop, RunStop::next));
        }
        let why: Vec<String> = left.iter().map(|(host, why)| format!("{host}: {why}")).collect();
        stop.kind = StopKind::Unknown;
        stop.reason.text = format!("{}; not everything could be undone: {}", stop.reason, why.join("; "));
        if stop.reason.code == Some(ReasonCode::ServiceStarted) {
            // its advice is a new run, which must wait for the undo
            stop.next.clear();
        }
        stop.next.push(format!("when that is fixed, to undo the rest: refloat undo {}", self.log.run()));
        stop.next.push("or by hand, in this order:".to_owned());
        stop.next.extend(by_hand);
        Ok(stop)
    }

    /// Leaves out the hosts on which an undo would move data under a service that something has started.
    async fn leave_started(
        &self,
        at: &WalkPosition,
        backs: &[UndoBatch<'_>],
        left: &mut Left,
    ) -> Result<(), JournalError> {
        for back in backs.iter().filter(|back| back.step.body.key() == "move" && back.step.undo.has_auto()) {
            let at = &back.place(at, self.loops);
            for Placement { subject, executor } in back.placements.keys() {
                if left.contains_key(subject) {
                    continue;
                }
                match Box::pin(self.guards.require_stopped(at, back.step, &[executor])).await {
                    Ok(()) => {}
                    Err(Halt::Stop(_)) => drop(left.insert(
                        subject.clone(),
                        "its service must be stopped first, and Puppet or the like paused. Finish this undo before a new run".to_owned(),
                    )),
                    Err(Halt::Journal(error)) => return Err(error),
                }
            }
        }
        Ok(())
    }

    /// Whether a step with `undo: none` leaves nothing behind. A reversible runbook says so, but that is not true of a
    /// restart whose files are restored while none of the `undone` steps repeats it.
    pub(crate) fn needs_no_undo(&self, back: &UndoBatch<'_>, undone: &[&UndoBatch<'_>]) -> bool {
        let repeats = |step: &Step| step.writes_files() && step.undo.steps().next().is_some();
        let mut earlier = self.plan.runbook.all_steps().into_iter().take_while(|step| step.path != back.step.path);
        let is_restart = back.step.may_restart() || earlier.any(repeats);
        let is_repeated = |host: &str| undone.iter().any(|other| repeats(other.step) && other.hosts().contains(host));
        let is_outdated = back.follows_files && is_restart && !back.hosts().into_iter().all(is_repeated);
        self.plan.runbook.risk.value == RiskLevel::Reversible && !is_outdated
    }

    /// Whether `refloat undo` would undo something, as far as that is known without trying.
    pub(crate) async fn would_work(&self, at: &WalkPosition) -> bool {
        let state = self.log.state();
        let steps = self.plan.runbook.steps.iter().collect::<Vec<_>>();
        undoable_hosts(self.plan, &state).iter().any(|host| !self.bare.lock().contains(host))
            && self.no_return.lock().is_empty()
            && !self.seems_past_return(at, &state, &steps).await
    }

    /// Undoes one step on the hosts where everything newer is undone.
    async fn undo_step(&self, at: &WalkPosition, back: &UndoBatch<'_>, left: &mut Left) -> Result<(), JournalError> {
        let step = back.step;
        for placement in back.placements.keys() {
            if let Some(why) = self.earlier_failure(at, step, placement) {
                left.entry(placement.subject.clone()).or_insert(why);
            }
        }
        let placements: Vec<(Placement, Vec<UnitKey>)> = back
            .placements
            .iter()
            .filter(|(placement, _)| !left.contains_key(&placement.subject))
            .map(|(placement, keys)| (placement.clone(), keys.clone()))
            .collect();
        if placements.is_empty() {
            return Ok(());
        }
        let names = abouts(placements.iter().map(|(placement, _)| placement));
        let batch = if back.is_one_of_many { &back.pass[..] } else { &[] };
        let opened = EventKind::StepOpened {
            step: step.path.clone(),
            phase: UnitPhase::Undo,
            title: self.log.redactor().redact(step.heading()),
            why: None,
            action: step.body.key().to_owned(),
            hosts: names.clone(),
            items: None,
            pass: batch.iter().copied().chain(back.item).collect(),
            list: None,
            unknown: None,
            spellings: std::collections::BTreeMap::new(),
            retries: false,
        };
        self.log.write([opened]).await?;
        let before = left.len();
        let outcome = match &step.undo {
            UndoStrategy::None => SkipCause::NoUndo(step.why.clone().unwrap_or_default()).outcome(self.log.redactor()),
            UndoStrategy::List(entries) => {
                self.undo_list(at, back, entries, placements, left).await?;
                StepOutcome::Changed
            }
        };
        let outcome = if left.len() == before {
            outcome
        } else {
            let why: Vec<String> = left.iter().skip(before).map(|(host, why)| format!("{host}: {why}")).collect();
            StepOutcome::Failed { reason: self.log.redactor().reason(ReasonCode::UndoFailed, why.join("; ")) }
        };
        let path = step.path.clone();
        let reads = RedactedJson::default();
        let closed = EventKind::StepClosed { step: path, phase: UnitPhase::Undo, outcome, reads, without: Vec::new() };
        self.log.write([closed]).await
    }

    /// Runs the action's own undo.
    async fn undo_action(
        &self,
        at: &WalkPosition,
        action: &dyn Action,
        back: &UndoBatch<'_>,
        placements: &[(Placement, Vec<UnitKey>)],
        left: &mut Left,
    ) -> Result<(), JournalError> {
        let step = back.step;
        let mut ready = Vec::new();
        let mut starts = Vec::new();
        let mut links = Vec::new();
        for (placement, keys) in placements {
            if self.is_undone(at, back, placement, at.entry, keys) {
                continue;
            }
            let link = self.units.link_of(placement).map_err(|stop| stop.reason.to_string());
            match link.and_then(|link| {
                Ok((link, self.prepare(at, action, back, placement, keys).map_err(|why| why.to_string())?))
            }) {
                Ok((link, (one, what))) => {
                    let unit = self.units.next_attempt(at, step, placement).unit;
                    let body = Digest::of_parts(["undo", &one.body()]);
                    starts.push(UnitStart::new(unit, body, self.log.redactor().redact(what)));
                    ready.push((placement, keys, one));
                    links.push(link);
                }
                Err(why) => drop(left.insert(placement.subject.clone(), format!("{}: {why}", step.path))),
            }
        }
        let permits = match self.units.locks.acquire(at, &step.path).await {
            Ok(()) => self.units.permits(step, starts).await,
            Err(halt) => Err(halt),
        };
        let permits = match permits {
            Ok(permits) => permits,
            Err(Halt::Journal(error)) => return Err(error),
            Err(Halt::Stop(stop)) => {
                left.extend(ready.iter().map(|(placement, ..)| (placement.subject.clone(), stop.reason.to_string())));
                return Ok(());
            }
        };
        let writers = permits.into_iter().zip(links).map(|(permit, link)| HostWriter::new(link, permit));
        let writers: Vec<HostWriter<'_>> =
            writers.map(|writer| writer.reconnecting_within(step.surroundings.reconnect_within())).collect();
        let part = |((placement, keys, ready), writer): ((_, &'_ Vec<UnitKey>, _), _)| {
            (keys.clone(), Part { placement, ready, writer, begun: false, since: self.units.clock.elapsed() })
        };
        let parts: Vec<(Vec<UnitKey>, Part<'_>)> = ready.into_iter().zip(writers).map(part).collect();
        let work = parts.iter().map(|(keys, part)| {
            self.units.perform(at, step, part, part.ready.undo(&part.writer, keys), CancellationToken::new())
        });
        let ended = join_all(work).await;
        for ((_, part), done) in parts.iter().zip(ended) {
            if let Err(error) = done? {
                left.insert(part.placement.subject.clone(), format!("{}: {error}", step.path));
            }
        }
        Ok(())
    }

    /// Runs the entries of a step's `undo` in order.
    async fn undo_list(
        &self,
        at: &WalkPosition,
        back: &UndoBatch<'_>,
        entries: &[UndoEntry],
        mut placements: Vec<(Placement, Vec<UnitKey>)>,
        left: &mut Left,
    ) -> Result<(), JournalError> {
        let step = back.step;
        for (number, entry) in numbered(entries) {
            let at = &at.at_entry(number);
            placements.retain(|(placement, _)| !left.contains_key(&placement.subject));
            if placements.is_empty() {
                break;
            }
            let entry = match (entry, &step.body) {
                (UndoEntry::Step(entry), _) => entry,
                (UndoEntry::Auto, StepBody::Action(action)) => {
                    self.undo_action(at, &**action, back, &placements, left).await?;
                    continue;
                }
                (UndoEntry::Auto, _) => continue,
            };
            // a failure on one host may have kept the others from starting
            while let Some(stop) = self.undo_entry(at, back, entry, &placements).await? {
                let has_failed = |placement: &Placement| stop.hosts.contains(&placement.subject);
                let names_none = !placements.iter().any(|(placement, _)| has_failed(placement));
                for (placement, _) in placements.extract_if(.., |(placement, _)| names_none || has_failed(placement)) {
                    left.insert(placement.subject, format!("{}: {}", step.path, stop.reason));
                }
            }
        }
        Ok(())
    }

    /// Runs one step of an `undo` where it is still due. Returns why it has failed, if it has.
    async fn undo_entry(
        &self,
        at: &WalkPosition,
        back: &UndoBatch<'_>,
        entry: &Step,
        placements: &[(Placement, Vec<UnitKey>)],
    ) -> Result<Option<RunStop>, JournalError> {
        let hosts = abouts(placements.iter().map(|(placement, _)| placement));
        let open = placements.iter().filter(|(one, keys)| !self.is_undone(at, back, one, at.entry, keys));
        let open: Vec<Placement> = open.map(|(placement, _)| placement.clone()).collect();
        let done = match &entry.body {
            StepBody::Action(action) if !open.is_empty() => self.units.apply(at, &**action, entry, &open).await,
            StepBody::Wait(wait) if !hosts.is_empty() => self.guards.wait(at, wait, entry, &hosts).await,
            _ => Ok(()),
        };
        match done {
            Ok(()) => Ok(None),
            Err(Halt::Journal(error)) => Err(error),
            Err(Halt::Stop(stop)) => Ok(Some(stop)),
        }
    }

    /// Why an earlier process failed to undo the step. Only `--retry-failed` tries again: a person may have undone it
    /// by hand.
    fn earlier_failure(&self, at: &WalkPosition, step: &Step, placement: &Placement) -> Option<String> {
        let memory = self.memory.filter(|memory| !memory.again.retry_failed)?;
        let of = |unit: &&UnitState| {
            let of = &unit.start.unit;
            of.phase == UnitPhase::Undo
                && is_within(&of.step, &step.path)
                && of.item == at.scope.index()
                && of.host() == placement.subject
        };
        let end = memory.state.units().filter(of).last()?.end.as_ref()?;
        (!end.outcome.is_good()).then(|| {
            let why = end.outcome.reason().map_or_else(|| end.outcome.name().to_owned(), |why| why.as_str().to_owned());
            format!("{}: undoing it failed before, and is not retried automatically: {why}", step.path)
        })
    }

    /// Whether this entry of an undo has succeeded since the units in `since`.
    fn is_undone(
        &self,
        at: &WalkPosition,
        back: &UndoBatch<'_>,
        placement: &Placement,
        entry: Option<u32>,
        since: &[UnitKey],
    ) -> bool {
        let first = Unit { phase: UnitPhase::Undo, entry, ..at.unit(self.log.run(), back.step, placement) };
        self.log.with_state(|state| {
            // a repeat counts only if no file was restored after it
            let is_outdated = || {
                let files = self.plan.runbook.all_steps().into_iter().take_while(|step| step.path != back.step.path);
                let files =
                    files.filter(|step| step.writes_files()).filter_map(|step| state.step(&step.path, UnitPhase::Undo));
                let keys = files.flat_map(|step| &step.units).copied();
                let here = keys.filter(|key| state.unit(key).is_some_and(|unit| unit.start.unit.on == first.on));
                !state.is_done_since(&first, &here.collect::<Vec<_>>())
            };
            let is_for_it = state.last_attempt(&first).is_some_and(|undo| undo.undoes_pass(&back.pass));
            is_for_it && state.is_done_since(&first, since) && !(back.repeats() && is_outdated())
        })
    }
}

/// Pairs the entries of an `undo` with the numbers that their units carry. A single entry has no number.
pub(crate) fn numbered(entries: &[UndoEntry]) -> impl Iterator<Item = (Option<u32>, &UndoEntry)> {
    (0..).map(|n| (entries.len() > 1).then_some(n)).zip(entries)
}

/// Returns the distinct subjects of placements.
fn abouts<'a>(placements: impl IntoIterator<Item = &'a Placement>) -> Vec<String> {
    let hosts: IndexSet<&String> = placements.into_iter().map(|placement| &placement.subject).collect();
    hosts.into_iter().cloned().collect()
}

/// Whether a run has changes that can be undone, or an unfinished undo.
pub fn can_be_undone(plan: &Plan, state: &RunState) -> bool {
    let steps: Vec<&Step> = plan.runbook.steps.iter().collect();
    let interrupted = state.was_undone() && state.closed().is_none();
    interrupted || unwind(state, &steps, None).iter().any(|back| !matches!(back.step.undo, UndoStrategy::None))
}
