//! Runs a drill inside the network of its lab: setup, faults, the runbook, verify.

use std::sync::{Arc, Mutex, PoisonError};
use std::time::Duration;

use indexmap::IndexMap;

use crate::answers::Answers;
use crate::{Fault, Lab};
use refloat_base::clock::Clock;
use refloat_base::secret::Redactor;
use refloat_event::{Event, RunEnd, RunMode, RunState, Verdict};
use refloat_exec::{CancelLevel, CancelSignal, Canceller, DryRunOptions, IdleHook, Operator, SessionWiring, StepHook};
use refloat_journal::JournalError;
use refloat_plan::Plan;
use refloat_template::Value;

use super::compare::ObservedRun;
use super::dry_run::{DryRun, RunResult, wrong};
use super::expect::{ExpectedOutcome, RunExpectation};
use super::fault::FaultTime;
use super::file::{Drill, DrillCase};
use super::hook::{Breaker, PendingFaults, apply};
use super::kept::LabDrills;
use super::observer::{DrillObserver, DrillPhase, PartInputs};
use super::outcome::{DrillOutcome, findings, notes, step_times};
use super::outputs::Taker;
use super::prepare::{self, DrillPart, GivenAnswers, PreparedDrill};

/// The state of a drill's setup.
pub struct DrillSetup<'a> {
    /// Whether it has run in this lab already.
    pub is_done: bool,
    /// Whether the lab outlasts the drill, and so keeps the outputs.
    pub is_kept: bool,
    /// Prepares the case again with the outputs, and reports any errors.
    pub prepare: &'a mut (dyn FnMut(&Value) -> Option<PreparedDrill> + Send),
}

/// Runs a case in its lab, whose network this process has joined.
pub async fn carry_out(
    observer: Arc<dyn DrillObserver>,
    (drill, case): (&Drill, &DrillCase),
    (ready, setup): (PreparedDrill, DrillSetup<'_>),
    lab: &Lab,
    clock: Arc<dyn Clock>,
    (canceller, cancel): (Arc<Canceller>, CancelSignal),
) -> DrillOutcome {
    let mut drill = RunningDrill { observer, lab, clock, canceller, cancel, outcome: DrillOutcome::new(drill, case) };
    let ended = Box::pin(drill.all(case, ready, setup)).await;
    let mut outcome = drill.outcome;
    if let Err(why) = ended {
        outcome.unmet.push(why);
    }
    for why in &mut outcome.unmet {
        Redactor::of_process().redact(why.as_str()).as_str().clone_into(why);
    }
    outcome.interrupted = drill.cancel.level() >= CancelLevel::StopHosts;
    outcome.as_expected = outcome.unmet.is_empty() && !outcome.interrupted;
    outcome
}

struct RunningDrill<'a> {
    observer: Arc<dyn DrillObserver>,
    lab: &'a Lab,
    clock: Arc<dyn Clock>,
    canceller: Arc<Canceller>,
    cancel: CancelSignal,
    outcome: DrillOutcome,
}

/// The result of a part.
struct Ran {
    closed: RunEnd,
    state: RunState,
    events: Vec<Event>,
    took: Duration,
}

impl RunningDrill<'_> {
    /// Runs `setup`, and returns the case with its outputs.
    async fn set_up(
        &mut self,
        case: &DrillCase,
        ready: PreparedDrill,
        setup: DrillSetup<'_>,
    ) -> Result<PreparedDrill, String> {
        let lab = self.lab;
        let note = |outputs| {
            if setup.is_kept { LabDrills::set_up(lab, case, outputs).map_err(|e| e.to_string()) } else { Ok(()) }
        };
        note(None)?;
        let copies: Vec<Fault> = ready.faults.iter().flat_map(|(_, _, faults)| faults).filter_map(copy).collect();
        if !copies.is_empty() {
            apply(lab, copies, &self.cancel).await.map_err(|error| error.to_string())?;
        }
        let taker = Arc::new(Taker::default());
        if let Some(ran) = Box::pin(self.steps(DrillPart::Setup, &ready.setup, &ready.answers, taker.clone())).await? {
            self.outcome.before = findings(&ran.events);
            well(DrillPart::Setup, &ran.closed)?;
        }
        let outputs = taker.outputs(Redactor::of_process());
        note(Some(&outputs))?;
        if !ready.is_partial {
            return Ok(ready);
        }
        (setup.prepare)(&outputs).ok_or_else(|| "the outputs of `setup` do not fit the drill".to_owned())
    }

    /// Runs all parts. The error is why the drill stopped early.
    async fn all(&mut self, case: &DrillCase, ready: PreparedDrill, setup: DrillSetup<'_>) -> Result<(), String> {
        let ready = if setup.is_done { ready } else { Box::pin(self.set_up(case, ready, setup)).await? };
        let PreparedDrill { night, recover, verify, faults, answers: given, expect, .. } = ready;
        let answers = Answers::new(prepare::answers(&given, &recover.runbook), "the drill")
            .with_approvals(prepare::approvals(&case.approvals, &recover.runbook));
        let (first, later): (Vec<_>, Vec<_>) = faults.into_iter().partition(|(when, ..)| *when == FaultTime::First);
        if !first.is_empty() && expect.outcome == ExpectedOutcome::Ok {
            self.outcome.whole = Some(self.dry_run(&night, DryRunOptions::default()).await?);
        }
        self.break_first(first).await?;
        let surprised = !later.is_empty();
        self.outcome.broken =
            Some(self.dry_run(&recover, DryRunOptions { now: true, ..DryRunOptions::default() }).await?);
        let ran = Box::pin(self.recover(recover, later, answers)).await?;
        let well_done = ran.closed.verdict == Verdict::Recovered;
        self.judge(&expect, &ran, surprised);
        let verified = Box::pin(self.steps(DrillPart::Verify, &verify, &given, Arc::new(IdleHook))).await?;
        if let Some(ran) = &verified {
            self.outcome.after = findings(&ran.events);
            well(DrillPart::Verify, &ran.closed)?;
        }
        self.outcome.recovered = well_done;
        Ok(())
    }

    async fn break_first(&mut self, faults: Vec<(FaultTime, String, Vec<Fault>)>) -> Result<(), String> {
        if faults.is_empty() {
            return Ok(());
        }
        self.go_on()?;
        let began = self.clock.elapsed();
        let mut all = Vec::new();
        for (_, words, faults) in faults {
            self.observer.phase(&DrillPhase::Broken { words: words.clone() });
            apply(self.lab, faults, &self.cancel).await.map_err(|why| format!("break: {words}: {why}"))?;
            all.push(words);
        }
        self.done("break", &all.join(", "), began);
        Ok(())
    }

    async fn recover(
        &mut self,
        plan: Arc<Plan>,
        later: Vec<(FaultTime, String, Vec<Fault>)>,
        answers: Answers,
    ) -> Result<Ran, String> {
        let breaker = Arc::new(Breaker {
            lab: self.lab.clone(),
            observer: Arc::clone(&self.observer),
            canceller: Arc::clone(&self.canceller),
            cancel: self.cancel.clone(),
            todo: Mutex::new(PendingFaults { waiting: later, failed: Vec::new() }),
        });
        let operator = Arc::new(answers);
        let ran =
            Box::pin(self.execute(DrillPart::Recover, None, plan, operator, Arc::clone(&breaker) as Arc<dyn StepHook>))
                .await?;
        let todo = breaker.todo.lock().unwrap_or_else(PoisonError::into_inner);
        let missed = todo.waiting.iter().map(|(when, words, _)| match when {
            FaultTime::Before(step) => format!("fault not caused: {words}: the run never reached `{}`", step.value),
            FaultTime::After(step) => format!("fault not caused: {words}: the run never finished `{}`", step.value),
            FaultTime::First => format!("fault not caused: {words}"),
        });
        self.outcome.unmet.extend(missed.chain(todo.failed.iter().cloned()));
        Ok(ran)
    }

    /// Makes a dry run.
    async fn dry_run(&mut self, plan: &Arc<Plan>, dry: DryRunOptions) -> Result<DryRun, String> {
        let nobody = Arc::new(Answers::new(IndexMap::new(), "the drill"));
        let ran =
            Box::pin(self.execute(DrillPart::Recover, Some(dry), Arc::clone(plan), nobody, Arc::new(IdleHook))).await?;
        Ok(DryRun::new(&ran.closed, &ran.state))
    }

    fn judge(&mut self, expect: &RunExpectation, ran: &Ran, surprised: bool) {
        let RunEnd { verdict, reason, step, outputs, .. } = &ran.closed;
        let outcome = &mut self.outcome;
        outcome.run = Some(ran.state.header().run.to_string());
        outcome.verdict = Some(verdict.words().to_owned());
        outcome.reason = Some(reason.as_str().to_owned());
        outcome.code = reason.code;
        outcome.outputs = outputs.as_value().clone();
        outcome.recovery_seconds = Some(ran.took.as_secs_f64());
        outcome.steps = step_times(&ran.state);
        outcome.events.clone_from(&ran.events);
        let seen = ObservedRun { verdict: *verdict, reason, step: step.as_deref(), took: ran.took, state: &ran.state };
        let unmet = tokio::task::block_in_place(|| expect.unmet(&seen, &mut |host, path| self.lab.file(host, path)));
        self.outcome.unmet.extend(unmet);
        let outline = &ran.state.header().outline;
        let asked =
            outline.iter().any(|known| Some(&known.step) == ran.closed.step.as_ref() && known.action == "confirm");
        if let Some(broken) = &self.outcome.broken {
            let came = RunResult {
                verdict: ran.closed.verdict,
                step: ran.closed.step.as_deref(),
                surprised: surprised || asked,
            };
            let wrong = wrong(self.outcome.whole.as_ref(), broken, came);
            self.outcome.unmet.extend(wrong);
        }
    }

    /// Runs the steps of setup or verify, if there are any.
    async fn steps(
        &mut self,
        part: DrillPart,
        plan: &Arc<Plan>,
        given: &GivenAnswers,
        hook: Arc<dyn StepHook>,
    ) -> Result<Option<Ran>, String> {
        if plan.runbook.steps.is_empty() {
            return Ok(None);
        }
        let answers = Arc::new(Answers::new(prepare::answers(given, &plan.runbook), "the drill"));
        let ran = Box::pin(self.execute(part, None, Arc::clone(plan), answers, hook)).await?;
        self.outcome.notes.extend(notes(&ran.events, &ran.state));
        Ok(Some(ran))
    }

    async fn execute(
        &mut self,
        part: DrillPart,
        dry: Option<DryRunOptions>,
        plan: Arc<Plan>,
        operator: Arc<dyn Operator>,
        hook: Arc<dyn StepHook>,
    ) -> Result<Ran, String> {
        self.go_on()?;
        let mode = if dry.is_some() { RunMode::Check } else { RunMode::Run };
        self.observer.phase(&DrillPhase::Steps(part, mode));
        let began = self.clock.elapsed();
        let what: Vec<&str> = plan.runbook.steps.iter().map(|step| step.id.value.as_str()).collect();
        let what = what.join(", ");
        let begun = self.observer.begin(part, dry, plan).await;
        let PartInputs { session, transport, shown } = begun.map_err(|error| error.to_string())?;
        let mut events = session.run.log.subscribe(1);
        let wiring = SessionWiring { hook, ..SessionWiring::new(transport, operator, self.cancel.clone()) };
        let closed = session.execute(wiring).await.map_err(|broken| format!("{}: {}", part.word(), broken.error))?;
        let took = self.clock.elapsed().saturating_sub(began);
        if let Some(shown) = shown {
            let _ = shown.await;
        }
        let all = read(&mut events).await.map_err(|error| error.to_string())?;
        let state = RunState::fold(&all).map_err(|error| error.to_string())?;
        match mode {
            RunMode::Run => self.done(part.word(), &what, began),
            RunMode::Check => self.done("check", &DryRun::new(&closed, &state).line(closed.verdict), began),
        }
        Ok(Ran { closed, state, events: all, took })
    }

    /// An error if the drill was cancelled.
    fn go_on(&self) -> Result<(), String> {
        if self.cancel.level() == CancelLevel::Go { Ok(()) } else { Err("cancelled".to_owned()) }
    }

    fn done(&mut self, name: &str, what: &str, began: Duration) {
        let took = self.clock.elapsed().saturating_sub(began);
        self.outcome.phases.push((name.to_owned(), took.as_secs_f64()));
        self.observer.phase(&DrillPhase::Done { name: name.to_owned(), what: what.to_owned(), took });
    }
}

/// All events up to the end of the run.
async fn read(follower: &mut refloat_journal::EventFollower) -> Result<Vec<Event>, JournalError> {
    let mut all = Vec::new();
    while let Some(event) = follower.next().await? {
        let last = matches!(event.kind, refloat_event::EventKind::RunClosed(_));
        all.push(event);
        if last {
            break;
        }
    }
    Ok(all)
}

fn well(part: DrillPart, closed: &RunEnd) -> Result<(), String> {
    if closed.verdict == Verdict::Recovered {
        return Ok(());
    }
    let step = closed.step.as_deref().map(|step| format!(": step `{step}`")).unwrap_or_default();
    Err(format!("{}{step}: {}", part.word(), closed.reason))
}

/// The fault that copies the data, if this one needs a copy.
fn copy(fault: &Fault) -> Option<Fault> {
    match fault {
        Fault::StaleData { host } => Some(Fault::KeepData { host: host.clone() }),
        _ => None,
    }
}
