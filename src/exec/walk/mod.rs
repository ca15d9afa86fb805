//! Walks the steps in order, each over its items, batches and hosts.
//!
//! Items run in sequence, and so do the batches of each item. A group runs all its steps for one batch; a leaf step runs a batch
//! in waves of at most `parallel` hosts. Work that the journal has as done is not repeated, so to continue without a failed host,
//! the walk runs the step again for the other hosts.

mod always;
mod group;
mod nobody;
mod parallel;
mod rounds;

use indexmap::IndexSet;
use tracing::{Instrument as _, debug_span};

use crate::cancel::CancelLevel;
use crate::decide::begun::{goes_on_from_journal, open_units};
use crate::decide::looks;
use crate::decide::outdated::{has_outdated_when, is_retried_for_reader};
use crate::decide::skip::SkipCause;
use crate::evidence;
use crate::outputs::{self, nobody_picked};
use crate::position::branch::sibling_failed;
use crate::position::group::{EnteredGroup, FailureTally};
use crate::position::loops::{hosts_with, ids_within};
use crate::position::{WalkPosition, is_within};
use crate::run::Run;
use crate::run::driver::{BatchProgress, UnreachableExecutors};
use crate::stop::{Halt, HaltedStep, RunStop, StopKind, on_failure};
use crate::success::StepSuccess;
use refloat_base::BoxFuture;
use refloat_base::reason::ReasonCode;
use refloat_base::secret::RedactedJson;
use refloat_event::{EventKind, StepOutcome, Unit, UnitPhase};
use refloat_plan::CurrentItems;
use refloat_runbook::{OnFailure, Step, StepBody};
use refloat_template::Value;

/// The hosts that a step runs for, or the reason to skip it.
pub(super) enum Wanted {
    Yes(Vec<String>),
    No(SkipCause),
}

impl Run {
    /// Runs steps in order.
    pub(super) fn steps<'a>(
        &'a self,
        at: &'a WalkPosition,
        steps: &'a [Step],
    ) -> BoxFuture<'a, Result<(), HaltedStep>> {
        Box::pin(async move {
            for step in steps {
                // a retry tells a step that was left out by its lack of hosts, so one that never has any stays unopened
                if step.hosts.is_none() && at.has_batch_failed() {
                    continue;
                }
                let Some(at) = &self.place_in_walk(at, step) else { continue };
                let at = &self.admit(at, step).await.map_err(|stop| (step.path.clone(), stop.into()))?;
                self.hook.before(&step.path).await;
                self.cancel.refuse_new_work().await.map_err(|stop| (step.path.clone(), stop.into()))?;
                let ended = Box::pin(self.step(at, step)).instrument(debug_span!("step", path = %step.path)).await;
                let ended = ended.inspect_err(|failed| self.stop_siblings(at, step, failed));
                self.hook.after(&step.path).await;
                ended?;
            }
            Ok(())
        })
    }

    pub(super) async fn step(&self, at: &WalkPosition, step: &Step) -> Result<(), HaltedStep> {
        let here = |halt: Halt| (step.path.clone(), halt);
        self.remember_symptom(at, step);
        let picked_later = self.driver.picked_later(at, step).is_some();
        let hosts = if picked_later { None } else { step.hosts.as_ref().map(|hosts| at.scope.subjects(hosts)) };
        let unresolved = hosts.as_ref().and_then(|hosts| Some(hosts.as_ref().err()?.message.clone()));
        let mut hosts = hosts.and_then(Result::ok).unwrap_or_default();
        let has_batch_failed = at.has_batch_failed();
        hosts.retain(|host| !has_batch_failed && (at.includes(host) || self.asks_anyway(at, step, host)));
        let memory = self.memory.as_ref();
        if self.replay_if_done(at, step, &hosts).await.map_err(|stop| here(stop.into()))? {
            return Ok(());
        }
        let lists = match memory.and_then(|memory| memory.items(at, step, &hosts)) {
            Some(lists) => Ok(Some(lists)),
            None => CurrentItems::of(step, &hosts, &at.scope),
        };
        let known = lists.as_ref().ok().and_then(Option::as_ref);
        let cut_off = at.end.step().map(|end| SkipCause::Ended(end.to_owned()));
        let cut_off = cut_off.or(has_batch_failed.then_some(SkipCause::BatchFailed));
        if cut_off.is_none() {
            Box::pin(self.pause_before(at, step, &hosts, known)).await?;
        }
        let (list, unknown) = known.map(|lists| outputs::kept(&as_value(lists), self.redactor())).unzip();
        let spellings = known.map(|lists| outputs::spellings(&as_value(lists), self.redactor())).unwrap_or_default();
        let opened = EventKind::StepOpened {
            step: step.path.clone(),
            phase: UnitPhase::Apply,
            title: self.redactor().redact(step.heading()),
            why: step.why.as_deref().map(|why| self.redactor().redact(why)),
            action: step.body.key().to_owned(),
            hosts: hosts.clone(),
            items: known.and_then(|lists| u32::try_from(lists.len()).ok()),
            pass: at.pass.clone(),
            list,
            unknown,
            spellings,
            retries: step.flow.retry.is_some(),
        };
        self.record([opened]).await.map_err(|error| here(error.into()))?;
        // the outputs of a part are the same for every host
        let own = if matches!(step.body, StepBody::Use(_)) { Vec::new() } else { hosts.clone() };
        at.scope.open(&step.id.value, &own);
        if at.late {
            for host in &own {
                outputs::regain(at, step, host);
            }
        }
        let begun = if cut_off.is_none() { self.driver.begin(self, at, step).await } else { Ok(()) };
        let ended = match (begun, cut_off.or_else(|| self.skips.reason(step)), lists) {
            (_, Some(why), _) => Ok(StepSuccess::Skipped(why)),
            _ if picked_later => Err(here(
                RunStop::new(StopKind::Refused, ReasonCode::BadExpression, "its hosts are not known yet").into(),
            )),
            _ if unresolved.is_some() && self.driver.awaits_outage(self, at, step) => {
                Ok(StepSuccess::Skipped(SkipCause::NoHosts))
            }
            _ if let Some(why) = unresolved => Err(here(RunStop::bad_expression(why).into())),
            (Err(halt), ..) => Err(here(halt)),
            _ if let Err(stop) = nobody::require_named(at, step, &hosts) => Err(here(stop.into())),
            (_, _, Err(none)) => Err(here(RunStop::bad_expression(none.to_string()).on(none.host).into())),
            (Ok(()), None, Ok(lists)) => {
                let _secret = step.sensitive.then(|| self.log.conceal());
                match &step.flow.repeat {
                    Some(repeat) => Box::pin(self.rounds(at, step, repeat, hosts)).await,
                    None => self.items(at, step, hosts, lists).await,
                }
            }
        };
        let ended =
            ended.and_then(|ended| self.require_settled(at, step).map(|()| ended).map_err(|stop| here(stop.into())));
        let ended = self.driver.end(self, at, step, ended).await;
        let outcome = match &ended {
            Ok(StepSuccess::Ok) => StepOutcome::Ok,
            Ok(StepSuccess::Changed) => StepOutcome::Changed,
            Ok(StepSuccess::Skipped(why)) => {
                nobody_picked(at, step);
                why.outcome(self.redactor())
            }
            Err((_, Halt::Stop(stop))) => stop.outcome(self.redactor()),
            // the journal is broken, so the end cannot be recorded
            Err((_, Halt::Journal(_))) => return ended.map(|_| ()),
        };
        self.driver.keep(at, step, &own, &outcome);
        // keep the step open while a unit of an earlier process has no outcome
        let is_own = |unit: &Unit| unit.step == step.path && unit.phase == UnitPhase::Apply;
        if !self.log.with_state(|state| state.open_units().any(|unit| is_own(&unit.start.unit))) {
            let unwanted = matches!(&ended, Ok(StepSuccess::Skipped(SkipCause::WhenFalse)));
            let reads =
                if unwanted { evidence::read_when(self.redactor(), at, step, &own) } else { RedactedJson::default() };
            let without = if has_parts(step) { at.departed() } else { Vec::new() };
            let closed =
                EventKind::StepClosed { step: step.path.clone(), phase: UnitPhase::Apply, outcome, reads, without };
            self.record([closed]).await.map_err(|error| here(error.into()))?;
        }
        match ended {
            Err((path, Halt::Stop(stop))) => self.apply_on_failure(at, step, &own, path, stop).await,
            other => other.map(|_| ()),
        }
    }

    /// Takes the results of a step from the journal, if an earlier process has finished it. Returns whether it has.
    async fn replay_if_done(&self, at: &WalkPosition, step: &Step, hosts: &[String]) -> Result<bool, RunStop> {
        let Some(memory) = self.memory.as_ref().filter(|memory| memory.stands(at, step, hosts)) else {
            return Ok(false);
        };
        if is_retried_for_reader(memory, at, step) || self.log.with_state(|state| has_outdated_when(state, at, step)) {
            return Ok(false);
        }
        let is_needed = self.is_needed_again(at, step);
        let is_gather = matches!(step.body, StepBody::Gather(_));
        if is_needed && !is_gather || !at.late && looks::follows_last_looks(&memory.state, &step.path) {
            return Ok(false);
        }
        self.replay_step(at, &memory.state, step);
        if is_needed {
            Box::pin(self.gather_secrets_again(at, step)).await?;
        }
        Ok(true)
    }

    /// Keeps the run from passing a step in which a unit has no outcome. Later steps would build on work that may still run.
    fn require_settled(&self, at: &WalkPosition, step: &Step) -> Result<(), RunStop> {
        if self.memory.is_none() || !goes_on_from_journal(at, step) {
            return Ok(());
        }
        let Some(unit) = self.log.with_state(|state| open_units(state, &step.path, &at.pass).next().cloned()) else {
            return Ok(());
        };
        let resume = format!("refloat resume {}", self.log.run());
        let why = format!("`{}` has begun on {}, and its outcome is unknown", unit.step, unit.host());
        Err(RunStop::new(StopKind::Unready, ReasonCode::OutcomeUnknown, why)
            .next(format!("to ask the host again: {resume}"))
            .next(format!("if you have found out yourself: {resume} --mark {}=ok, or =failed", unit.name())))
    }

    /// Applies the step's `on_failure`.
    async fn apply_on_failure(
        &self,
        at: &WalkPosition,
        step: &Step,
        hosts: &[String],
        path: String,
        stop: RunStop,
    ) -> Result<(), HaltedStep> {
        if matches!(stop.kind, StopKind::Unready | StopKind::Sibling) {
            return Err((path, stop.into()));
        }
        let written = on_failure(step);
        // nothing goes on after a no, or after a question without an answer
        let is_declined = stop.reason.code == Some(ReasonCode::GateRefused);
        let is_final = is_declined || step.needs_approval();
        let decided = self.prompts().ask_on_failure(at, written, Some(&step.path), &path, &stop, is_final).await;
        let decided = decided.map_err(|error| (path.clone(), error.into()))?;
        let group = matches!(step.body, StepBody::Group(_));
        let about_hosts = group && step.hosts.is_some();
        // a group that fails stops halfway for all its hosts, so the others must not go on as if it were done
        let strands_others = |stop: &RunStop| hosts.iter().any(|host| at.includes(host) && !stop.hosts.contains(host));
        match decided {
            // a group with `hosts` was already undone batch by batch, unless the operator chose the undo just now
            Some(OnFailure::Undo) if !about_hosts || written != decided => {
                let only = (about_hosts && !stop.hosts.is_empty()).then(|| stop.hosts.clone());
                match self.undoer().undo(at, &[step], only.as_deref(), stop).await {
                    Ok(stop) => Err((path, stop.into())),
                    Err(error) => Err((path, error.into())),
                }
            }
            Some(OnFailure::Continue) if stop.kind != StopKind::Cancelled && !is_declined => {
                if !matches!(step.body, StepBody::Gather(_)) {
                    outputs::keep_failure(self.redactor(), at, step, &stop);
                }
                self.progress.went_on.lock().push((path, stop));
                Ok(())
            }
            // a leaf step has already checked this in each wave
            _ if group && !strands_others(&stop) => {
                match self.tolerates(at, step, &mut FailureTally::default(), &stop).await {
                    Ok(true) => Ok(()),
                    Ok(false) => Err((path, stop.into())),
                    Err(halt) => Err((path, halt)),
                }
            }
            _ => Err((path, stop.into())),
        }
    }

    /// Runs a step for each of its items.
    async fn items(
        &self,
        at: &WalkPosition,
        step: &Step,
        hosts: Vec<String>,
        lists: Option<Vec<CurrentItems>>,
    ) -> Result<StepSuccess, HaltedStep> {
        let tally = |hosts: &[String]| FailureTally::new(step.flow.tolerate, hosts.len());
        let Some(lists) = lists else { return self.batches(at, step, hosts.clone(), &mut tally(&hosts)).await };
        if lists.is_empty() {
            return Ok(StepSuccess::Skipped(SkipCause::NoItems));
        }
        self.progress.loops.insert(&step.path, lists.clone());
        let ids = ids_within(at, step);
        let mut ended: Result<Option<StepSuccess>, HaltedStep> = Ok(None);
        for items in lists {
            let index = items.index;
            let mut meant = hosts_with(step, &hosts, &items);
            // a host may have left by another branch while its command ran here
            let is_at_work = |host: &String| {
                let is_it =
                    |unit: &Unit| is_within(&unit.step, &step.path) && unit.item == Some(index) && unit.host() == host;
                self.log.with_state(|state| state.open_units().any(|unit| is_it(&unit.start.unit)))
            };
            meant.retain(|host| !at.has_left_group(host) || is_at_work(host));
            let item = at.of_item(items);
            if index > 0
                && let Err(stop) = self.may_continue(&item, step, &meant).await
            {
                ended = Err((step.path.clone(), stop.into()));
                break;
            }
            let now = self.batches(&item, step, meant.clone(), &mut tally(&meant)).await;
            for id in &ids {
                at.scope.end_item(id, &step.path, index);
            }
            ended = now.and_then(|now| Ok(Some(now.after(ended?))));
            if ended.is_err() || at.end.is_reached() || at.has_batch_failed() {
                break;
            }
        }
        for id in &ids {
            at.scope.end_items(id);
        }
        Ok(ended?.unwrap_or(StepSuccess::Ok))
    }

    /// Runs the batches of a step for one item. `tally` counts the failed hosts.
    pub(super) async fn batches(
        &self,
        at: &WalkPosition,
        step: &Step,
        mut hosts: Vec<String>,
        tally: &mut FailureTally,
    ) -> Result<StepSuccess, HaltedStep> {
        if !matches!(step.body, StepBody::Group(_)) {
            return self.each_batch(at, step, &hosts, tally).await;
        }
        let here = |halt: Halt| (step.path.clone(), halt);
        let at = at.inside(EnteredGroup::default());
        let all = hosts.clone();
        self.leave_as_before(&at, step, &mut hosts, tally);
        if let Some(memory) = &self.memory
            && hosts.is_empty()
            && !all.is_empty()
        {
            // an undo needs the items and outputs that they had
            self.replay_batches(&at, &memory.state, step, &all);
        }
        let meant = match self.wanted(&at, step, hosts.clone()).await {
            // drops the hosts whose `when` is false, and unreachable hosts where `reach` allows it
            Ok(Wanted::Yes(meant)) => meant,
            Ok(Wanted::No(why)) => return Ok(StepSuccess::Skipped(why)),
            // unreachable hosts count as failed before the first batch
            Err(Halt::Stop(stop)) if self.tolerates(&at, step, tally, &stop).await.map_err(here)? => {
                let reached = hosts.iter().filter(|host| !stop.hosts.contains(host)).cloned().collect();
                let meant = self.filter_by_when(&at, step, reached).map_err(here)?;
                if meant.is_empty() {
                    return Ok(StepSuccess::Skipped(SkipCause::BatchFailed));
                }
                meant
            }
            Err(halt) => return Err(here(halt)),
        };
        let at = at.without(hosts.into_iter().filter(|host| !meant.contains(host)));
        self.each_batch(&at, step, &meant, tally).await
    }

    async fn each_batch(
        &self,
        at: &WalkPosition,
        step: &Step,
        hosts: &[String],
        tally: &mut FailureTally,
    ) -> Result<StepSuccess, HaltedStep> {
        let here = |halt: Halt| (step.path.clone(), halt);
        let sizes = step.flow.rolling.as_ref().map(|rolling| rolling.sizes(hosts.len()));
        // a step without hosts still gets one pass
        let sizes = sizes.filter(|sizes| !sizes.is_empty()).unwrap_or_else(|| vec![hosts.len()]);
        let mut rest = hosts;
        let mut ended: Option<StepSuccess> = None;
        for (n, size) in sizes.iter().enumerate() {
            if n > 0 {
                let batches = BatchProgress { done: n, all: sizes.len(), rest };
                self.driver.pause(self, at, step, batches).await.map_err(here)?;
            }
            let (batch, later) = rest.split_at(*size);
            rest = later;
            let number = u32::try_from(n).unwrap_or(u32::MAX);
            let at = if step.flow.rolling.is_some() { &at.of_batch(number, batch) } else { at };
            if n > 0 {
                self.may_continue(at, step, batch).await.map_err(|stop| here(stop.into()))?;
            }
            let now = match &step.body {
                StepBody::Group(members) => self.group(at, step, members, batch, hosts, tally).await?,
                StepBody::Use(uses) => self.part(at, step, uses, batch.to_vec()).await?,
                _ => self.waves(at, step, batch, tally).await.map_err(here)?,
            };
            ended = Some(now.after(ended));
            if at.end.is_reached() || at.has_batch_failed() {
                break;
            }
        }
        Ok(ended.unwrap_or(StepSuccess::Ok))
    }

    /// Runs a leaf step for one batch, in waves.
    async fn waves(
        &self,
        at: &WalkPosition,
        step: &Step,
        batch: &[String],
        tally: &mut FailureTally,
    ) -> Result<StepSuccess, Halt> {
        let most = step.flow.parallel.unwrap_or(usize::MAX).max(1);
        // a step without hosts still gets one wave
        let waves: Vec<&[String]> = if batch.is_empty() { vec![batch] } else { batch.chunks(most).collect() };
        let mut ended: Option<StepSuccess> = None;
        for wave in waves {
            if ended.is_some() {
                self.may_continue(at, step, wave).await?;
            }
            let now = self.wave(at, step, wave.to_vec(), tally).await?;
            ended = Some(now.after(ended));
        }
        Ok(ended.unwrap_or(StepSuccess::Ok))
    }

    async fn wave(
        &self,
        at: &WalkPosition,
        step: &Step,
        mut hosts: Vec<String>,
        tally: &mut FailureTally,
    ) -> Result<StepSuccess, Halt> {
        self.leave_as_before(at, step, &mut hosts, tally);
        let mut at = at.same();
        let mut attempt = 1;
        loop {
            match self.driver.step(self, &at, step, hosts.clone()).await {
                // hosts that succeeded are done, and are not retried
                Err(Halt::Stop(stop)) if self.tries_again(&at, step, attempt.max(stop.tried), &stop).await? => {
                    attempt = attempt.max(stop.tried) + 1;
                    at = at.doing_again(self.units().units_to_retry(&at, step, &stop)?);
                }
                Err(Halt::Stop(stop))
                    if stop.hosts.iter().all(|host| hosts.contains(host))
                        && self.tolerates(&at, step, tally, &stop).await? =>
                {
                    hosts.retain(|host| !stop.hosts.contains(host));
                    if hosts.is_empty() {
                        return Ok(StepSuccess::Ok);
                    }
                    attempt = 1;
                }
                other => return other,
            }
        }
    }

    /// Whether to retry a failed step. Waits for the retry delay before it returns true.
    async fn tries_again(&self, at: &WalkPosition, step: &Step, attempt: u32, stop: &RunStop) -> Result<bool, Halt> {
        let Some(retry) = &step.flow.retry else { return Ok(false) };
        let code = |exit: &Option<i32>| exit.is_some_and(|exit| retry.exit_codes.contains(&exit));
        let meant = retry.exit_codes.is_empty() || (!stop.exits.is_empty() && stop.exits.iter().all(code));
        if attempt >= retry.attempts || !meant || !matches!(stop.kind, StopKind::Failed | StopKind::Unreachable) {
            return Ok(false);
        }
        if self.may_start(at, step).await.is_err() {
            return Ok(false);
        }
        let pause = retry.pause(attempt, refloat_base::ids::random());
        let words = refloat_action::seconds(pause);
        let text = format!("attempt {attempt} of {}: not yet, retrying in {words}: {}", retry.attempts, stop.reason);
        self.note(Some(step), text).await?;
        tokio::select! {
            () = tokio::time::sleep(pause) => Ok(true),
            () = sibling_failed(at) => Ok(false),
            () = self.cancel.reached(CancelLevel::NoNewWork) => {
                Err(RunStop::cancelled("cancelled between attempts").into())
            }
        }
    }

    /// Selects the hosts that a step runs for, by `when` and reachability.
    pub(super) async fn wanted(&self, at: &WalkPosition, step: &Step, hosts: Vec<String>) -> Result<Wanted, Halt> {
        self.guards().require_reachable(at, step, &hosts)?;
        if step.hosts.is_none() {
            return Ok(if self.when(at, step, None)? { Wanted::Yes(hosts) } else { Wanted::No(SkipCause::WhenFalse) });
        }
        if hosts.is_empty() {
            nobody::require_hosts(at, step)?;
            return Ok(Wanted::No(SkipCause::NoHosts));
        }
        let meant = self.filter_by_when(at, step, hosts)?;
        if meant.is_empty() {
            return Ok(Wanted::No(SkipCause::WhenFalse));
        }
        if matches!(&step.body, StepBody::Controller(action) if !action.needs_link()) {
            return Ok(Wanted::Yes(meant));
        }
        let mut missing = UnreachableExecutors::new();
        for placement in at.placements(step, &meant)? {
            if self.hosts.link(&placement.executor).is_none() {
                missing.entry(placement.subject).or_default().push(placement.executor);
            }
        }
        let reached: Vec<String> = meant.into_iter().filter(|host| !missing.contains_key(host)).collect();
        if !missing.is_empty() {
            self.driver.unreachable(self, at, step, &missing).await?;
        }
        if reached.is_empty() {
            let on: IndexSet<String> = missing.into_values().flatten().collect();
            return Ok(Wanted::No(SkipCause::Unreachable(on.into_iter().collect())));
        }
        Ok(Wanted::Yes(reached))
    }
}

/// Whether a host that fails elsewhere can miss a part of a step: a member, or a later item, round, batch or wave.
fn has_parts(step: &Step) -> bool {
    let has_turns = step.flow.has_items() || step.flow.rolling.is_some() || step.flow.parallel.is_some();
    !step.members().is_empty() || has_turns && !matches!(step.body, StepBody::Gate(_))
}

/// Converts items to their recorded form: a list of maps by host.
fn as_value(lists: &[CurrentItems]) -> Value {
    let of = |items: &CurrentItems| Value::map(items.of.iter().map(|(host, item)| (host.clone(), item.clone())));
    lists.iter().map(of).collect()
}
