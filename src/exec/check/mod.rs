//! The dry run: walks the same steps as a run, and predicts each action instead of applying it.
//!
//! Hosts are only read. No code here gets a permit, and the journal of a dry run refuses to record a start.
//!
//! Failures do not end the walk, so one pass reports every obstacle. The outputs of a step that would act are unknown until that
//! step, and so are later observations of the state that it would change.

mod acting;
mod asking;
mod awaited;
mod controller;
mod excuses;
mod first_looks;
mod hooks;
mod lacking;
mod outage;
pub(super) mod roles;
mod symptom;

use std::collections::{HashMap, HashSet};
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, Mutex, MutexGuard, OnceLock, PoisonError};

use indexmap::IndexMap;

use crate::cancel::CancelSignal;
use crate::outputs;
use crate::position::loops::ids_within;
use crate::position::{WalkPosition, is_within};
use crate::preflight::changes::{PredictedChange, PredictedChanges};
use crate::preflight::requirements::UnmetRequirements;
use crate::run::Run;
use crate::run::driver::{StepDriver, UnreachableExecutors};
use crate::stop::{Halt, HaltedStep, RunStop, StopKind};
use crate::success::StepSuccess;
use crate::walk::Wanted;
use refloat_action::check::ObservedChanges;
use refloat_action::fleet::Placement;
use refloat_base::BoxFuture;
use refloat_base::health::{DiagnosedState, Health};
use refloat_base::reason::{Reason, ReasonCode};
use refloat_base::secret::Redacted;
use refloat_event::{EventKind, Forecast, RunEnd, RunState, SkipReason, StepOutcome, Unit, Verdict};
use refloat_journal::JournalError;
use refloat_plan::{HostValues, Plan, StepNeed};
use refloat_runbook::{ReachPolicy, Step, StepBody};
use refloat_template::{UnknownReason, Value};
use refloat_transport::{ClaimCleanup, Transport};

use roles::RehearsalRole;

/// Codes whose subject defaults to the step.
const OF_ONE_STEP: [ReasonCode; 5] = [
    ReasonCode::BadExpression,
    ReasonCode::Unsendable,
    ReasonCode::NotIdentical,
    ReasonCode::ActionBlocked,
    ReasonCode::ActionFailed,
];

/// Codes of obstacles that follow from what the hosts say today. An `end` that holds today keeps a run from them.
const OF_TODAY: [ReasonCode; 9] = [
    ReasonCode::GuardFailed,
    ReasonCode::GuardUnknown,
    ReasonCode::WaitUnmet,
    ReasonCode::VerifyFailed,
    ReasonCode::PickFailed,
    ReasonCode::ProbeFailed,
    ReasonCode::BadOutput,
    ReasonCode::BadExpression,
    ReasonCode::ActionBlocked,
];

/// The predictions so far that affect the forecasts of later steps.
#[derive(Debug)]
pub(super) struct Foresight {
    changes: PredictedChanges,
    /// The changes of pauses, while the recovery is judged without them.
    paused: PredictedChanges,
    /// Maps a step and host (`""`: no host) with an unknown `when` to the step that decides it.
    perhaps: HashMap<(String, String), String>,
    /// The IDs of the `end` steps that hold today, each with the path of the `use` that it finishes, if not the whole run.
    ends: Vec<(String, Option<String>)>,
    /// The requirements checked so far; `lacks` has the unmet ones.
    asked: HashSet<StepNeed>,
    lacks: UnmetRequirements,
    /// The actions that have met no obstacle, by [`outage::subject`].
    passed: HashSet<(String, String)>,
    /// Why a run would be refused on this machine.
    refused: Vec<Reason<String>>,
}

impl Foresight {
    /// Returns the last step that would change the observed state of a host.
    fn decides(&self, host: &str, observes: ObservedChanges) -> Option<&str> {
        self.changes.about(host).find(|change| change.makes.may_show(observes)).map(|change| change.step.as_str())
    }

    /// Returns the `end` that keeps a run from an obstacle of this step today.
    fn spared_by(&self, step: &str, reason: &Reason) -> Option<String> {
        let is_of_today = reason.unreachable.is_empty() && reason.code.is_some_and(|code| OF_TODAY.contains(&code));
        let end = self.ends.iter().find(|(_, user)| user.as_ref().is_none_or(|user| is_within(step, user)));
        if is_of_today { end.map(|(id, _)| id.clone()) } else { None }
    }

    /// Returns the step that decides the unknown `when` of `step` or of a group around it.
    fn perhaps(&self, step: &str, host: Option<&str>) -> Option<&str> {
        let of = |(path, about): &(String, String)| {
            is_within(step, path) && (about.is_empty() || Some(about.as_str()) == host)
        };
        self.perhaps.iter().find(|(key, _)| of(key)).map(|(_, until)| until.as_str())
    }
}

/// Options of a dry run.
#[derive(Clone, Debug, Default)]
#[expect(clippy::struct_excessive_bools, reason = "the options are independent")]
pub struct DryRunOptions {
    /// Expects the outage now: an absent symptom refuses the run.
    pub now: bool,
    /// Also records the requests that a run would send.
    pub explain: bool,
    /// Records the values of probes whole, however long they are.
    pub whole_values: bool,
    /// Ends before the first gate or change, and where a run would end.
    pub first_looks: bool,
    /// Why a run would be refused on this machine, before it asks any host.
    pub refused: Vec<Reason<String>>,
    /// The findings of the runbook's survey.
    pub diagnosis: Option<DiagnosedState>,
    /// The params that `rehearse` set.
    pub rehearsed: Vec<String>,
    pub roles: RehearsalRole,
    /// Receives the outputs at the end. Unlike the journal, it distinguishes unknown values from strings.
    pub outputs: Arc<OnceLock<Value>>,
}

/// Makes a dry run that no journal keeps, and returns its end and its state. The engine lends it for further rehearsals.
pub(crate) type InMemoryCheck =
    fn(Arc<Plan>, DryRunOptions, Arc<dyn Transport>, CancelSignal) -> BoxFuture<'static, InMemoryResult>;

pub(crate) type InMemoryResult = Result<(RunEnd, RunState), Box<dyn std::error::Error + Send + Sync>>;

/// The driver that predicts steps.
#[expect(clippy::struct_excessive_bools, reason = "the options are independent")]
pub(super) struct DryRun {
    now: bool,
    explain: bool,
    whole_values: bool,
    first_looks: bool,
    /// Whether the first looks are over.
    has_stopped: AtomicBool,
    /// The params that `rehearse` set.
    rehearsed: Vec<String>,
    roles: RehearsalRole,
    outputs: Arc<OnceLock<Value>>,
    foresight: Mutex<Foresight>,
    in_memory: InMemoryCheck,
}

impl DryRun {
    pub(super) fn new(dry: DryRunOptions, in_memory: InMemoryCheck) -> Self {
        let foresight = Foresight {
            changes: PredictedChanges::default(),
            paused: PredictedChanges::default(),
            perhaps: HashMap::new(),
            ends: Vec::new(),
            asked: if let RehearsalRole::Other(met) = &dry.roles { met.clone() } else { HashSet::new() },
            lacks: UnmetRequirements::new(),
            passed: HashSet::new(),
            refused: dry.refused,
        };
        Self {
            now: dry.now,
            explain: dry.explain,
            whole_values: dry.whole_values,
            first_looks: dry.first_looks,
            has_stopped: AtomicBool::new(false),
            rehearsed: dry.rehearsed,
            roles: dry.roles,
            outputs: dry.outputs,
            foresight: Mutex::new(foresight),
            in_memory,
        }
    }

    fn check<'a>(&'a self, run: &'a Run, at: &'a WalkPosition) -> Check<'a> {
        Check { run, at, dry: self }
    }

    fn known(&self) -> MutexGuard<'_, Foresight> {
        self.foresight.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

/// A dry run at a place.
#[derive(Clone, Copy)]
struct Check<'a> {
    run: &'a Run,
    at: &'a WalkPosition,
    dry: &'a DryRun,
}

impl StepDriver for DryRun {
    fn start<'a>(&'a self, run: &'a Run, at: &'a WalkPosition) -> BoxFuture<'a, Result<(), Halt>> {
        Box::pin(async move { if self.first_looks { Ok(()) } else { self.check(run, at).look_around().await } })
    }

    fn begin<'a>(&'a self, _run: &'a Run, _at: &'a WalkPosition, step: &'a Step) -> BoxFuture<'a, Result<(), Halt>> {
        self.known().recall_pauses(step);
        Box::pin(async { Ok(()) })
    }

    fn picked_later(&self, at: &WalkPosition, step: &Step) -> Option<String> {
        let given = match &step.body {
            StepBody::Use(uses) => uses.params.values().filter_map(|argument| argument.hosts.as_ref()).collect(),
            _ => Vec::new(),
        };
        step.hosts.iter().chain(given).find_map(|selector| at.scope.waits_for(selector))
    }

    fn awaits_outage(&self, run: &Run, at: &WalkPosition, step: &Step) -> bool {
        let is_healthy = run.log.with_state(|state| !self.check(run, at).is_real_outage(state));
        is_healthy && step.hosts.as_ref().is_some_and(|hosts| at.scope.may_be_empty(hosts))
    }

    fn step<'a>(
        &'a self,
        run: &'a Run,
        at: &'a WalkPosition,
        step: &'a Step,
        hosts: Vec<String>,
    ) -> BoxFuture<'a, Result<StepSuccess, Halt>> {
        Box::pin(async move { self.check(run, at).step(step, hosts).await })
    }

    /// Records a failure or skip as a forecast, and continues.
    fn end<'a>(
        &'a self,
        run: &'a Run,
        at: &'a WalkPosition,
        step: &'a Step,
        ended: Result<StepSuccess, HaltedStep>,
    ) -> BoxFuture<'a, Result<StepSuccess, HaltedStep>> {
        Box::pin(async move {
            let check = self.check(run, at);
            let here = |halt: Halt| (step.path.clone(), halt);
            match ended {
                Ok(StepSuccess::Skipped(why)) => {
                    let (code, reason) = why.explain(run.redactor());
                    check
                        .foresee(step, None, Forecast::Skipped { code, reason })
                        .await
                        .map_err(|error| here(error.into()))?;
                    Ok(StepSuccess::Skipped(why))
                }
                Err((_, Halt::Stop(stop))) if stop.kind != StopKind::Cancelled => {
                    if self.first_looks && !first_looks::only_informs(step) {
                        check.stop_looking(step);
                    }
                    check.obstructed(step, stop.into()).await.map(|()| StepSuccess::Ok).map_err(here)
                }
                ended => ended,
            }
        })
    }

    /// Marks the overall result of an action, group or part as unknown.
    fn keep(&self, at: &WalkPosition, step: &Step, hosts: &[String], outcome: &StepOutcome) {
        let id = &step.id.value;
        at.scope.outcome(id, "", outcome.name());
        self.known().set_pause_aside(step);
        if *outcome != StepOutcome::Ok {
            return;
        }
        match step.body {
            StepBody::Action(_) => at.scope.foresee(id, ""),
            StepBody::Group(_) | StepBody::Use(_) => {
                at.scope.foresee(id, "");
                for host in hosts {
                    at.scope.foresee(id, host);
                }
            }
            _ => {}
        }
    }

    fn unreachable<'a>(
        &'a self,
        run: &'a Run,
        at: &'a WalkPosition,
        step: &'a Step,
        missing: &'a UnreachableExecutors,
    ) -> BoxFuture<'a, Result<(), Halt>> {
        Box::pin(async move {
            let whys: IndexMap<&String, Reason<String>> =
                missing.iter().map(|(host, on)| (host, run.hosts.why_not(host, on))).collect();
            let check = self.check(run, at);
            let events = whys.iter().map(|(host, why)| check.foreseen_unreachable(step, host, why));
            match run.reach(step) {
                ReachPolicy::Required => missing.keys().for_each(|host| at.scope.foresee(&step.id.value, host)),
                ReachPolicy::BestEffort | ReachPolicy::Later => run.lose_unreachable(at, step, &whys),
            }
            Ok(run.record(events.collect::<Vec<_>>()).await?)
        })
    }

    /// Treats an unknown `when` as true, and remembers which step decides it.
    fn wanted(&self, step: &Step, host: Option<&str>, unknown: Option<&UnknownReason>) -> Result<(), RunStop> {
        let key = (step.path.clone(), host.unwrap_or_default().to_owned());
        let perhaps = &mut self.known().perhaps;
        match unknown.and_then(UnknownReason::step) {
            Some(until) => perhaps.insert(key, until.to_string()),
            None => perhaps.remove(&key),
        };
        Ok(())
    }

    fn repeats<'a>(
        &'a self,
        run: &'a Run,
        at: &'a WalkPosition,
        step: &'a Step,
        hosts: &'a [String],
    ) -> BoxFuture<'a, Result<bool, Halt>> {
        Box::pin(async move {
            self.check(run, at).check_guards(step.flow.until(), step, hosts, asking::Asked::Until).await?;
            for id in ids_within(at, step) {
                at.scope.foresee_rounds(id);
            }
            Ok(false)
        })
    }

    fn walk_again<'a>(
        &'a self,
        run: &'a Run,
        at: &'a WalkPosition,
        step: &'a Step,
    ) -> BoxFuture<'a, Result<(), HaltedStep>> {
        Box::pin(run.step(at, step))
    }

    fn finish<'a>(&'a self, run: &'a Run, at: &'a WalkPosition) -> BoxFuture<'a, Result<(), HaltedStep>> {
        Box::pin(async move {
            let check = self.check(run, at);
            if self.first_looks {
                return Ok(());
            }
            if let Some((step, stop)) = run.reached_nobody(at) {
                let blocked = check.foresee(step, None, check.blocked(&stop.reason)).await;
                blocked.map_err(|error| (step.path.clone(), error.into()))?;
            }
            let RehearsalRole::First(other_roles) = &self.roles else { return Ok(()) };
            check.look_at_outage().await.map_err(|halt| (String::new(), halt))?;
            check.look_at_other_roles(other_roles).await.map_err(|halt| (String::new(), halt))
        })
    }

    fn closed(&self, run: &Run, at: &WalkPosition) -> RunEnd {
        let check = self.check(run, at);
        self.outputs.get_or_init(|| check.outputs());
        check.closed()
    }

    /// A dry run holds no claims, and other dry runs may share its links.
    fn claims(&self, _claims: ClaimCleanup) -> Option<ClaimCleanup> {
        None
    }
}

impl Check<'_> {
    /// Checks a leaf step. Only a cancel or a journal error ends the walk.
    async fn step(&self, step: &Step, hosts: Vec<String>) -> Result<StepSuccess, Halt> {
        // report the reasons that would refuse a run before its first step
        let refused = std::mem::take(&mut self.dry.known().refused);
        for reason in refused {
            self.foresee(step, None, self.blocked(&reason)).await?;
        }
        if self.dry.has_stopped.load(Ordering::Relaxed) {
            return Ok(StepSuccess::Ok);
        }
        let checked = match self.run.wanted(self.at, step, hosts).await {
            Ok(Wanted::No(why)) => return Ok(StepSuccess::Skipped(why)),
            _ if self.dry.first_looks && step.needs_person() => {
                self.stop_looking(step);
                let until = "a person starts a run".to_owned();
                let reason = self.run.redactor().redact("not looked at");
                self.foresee(step, None, Forecast::UnknownUntil { step: until, reason }).await?;
                return Ok(StepSuccess::Ok);
            }
            Ok(Wanted::Yes(hosts)) => self.check_step(step, &hosts).await,
            Err(halt) => Err(halt),
        };
        if let Err(halt) = checked {
            self.obstructed(step, halt).await?;
        }
        if self.dry.first_looks {
            self.stop_like_a_run(step);
        }
        Ok(StepSuccess::Ok)
    }

    async fn check_step(&self, step: &Step, hosts: &[String]) -> Result<(), Halt> {
        if let Some(until) = step.flow.run_on.as_ref().and_then(|selector| self.at.scope.waits_for(selector)) {
            let reason = self.run.redactor().redact("its `run_on` hosts are picked there");
            self.at.scope.foresee(&step.id.value, "");
            return Ok(self.foresee(step, None, Forecast::UnknownUntil { step: until, reason }).await?);
        }
        self.look_closer(step, hosts).await?;
        match &step.body {
            StepBody::Action(action) => self.check_action(&**action, step, hosts).await,
            StepBody::Gather(probes) => self.check_gather(probes, step, hosts).await,
            StepBody::Pick(picks) => self.check_pick(picks, step).await,
            StepBody::Judge(judge, guards) => {
                self.check_guards(guards, step, hosts, asking::Asked::Judge(*judge)).await
            }
            StepBody::Wait(wait) => self.check_guards(&wait.until, step, hosts, asking::Asked::Wait(wait.within)).await,
            StepBody::Watch => self.check_watch(step, hosts).await,
            StepBody::Gate(gate) => self.check_gate(gate, step, hosts).await,
            StepBody::Controller(action) => self.check_controller(&**action, step, hosts).await,
            StepBody::Use(_) | StepBody::Group(_) => Ok(()),
        }
    }

    /// The outputs of the runbook. One that cannot be evaluated, or holds a secret, is unknown.
    fn outputs(&self) -> Value {
        let view = HostValues::new(&self.at.scope, None, None);
        let all = self.run.plan.runbook.outputs.iter().map(|(name, expression)| {
            (name.clone(), expression.eval(&view).unwrap_or_else(|error| Value::unasked(error.to_string())))
        });
        let (json, unknown) = outputs::kept(&Value::map(all), self.run.redactor());
        outputs::restore(json.as_value(), "", &unknown)
    }

    /// Builds the closing event: ready, or every obstacle to a run.
    fn closed(&self) -> RunEnd {
        let done = self.run.done(self.at);
        let now = self.dry.now;
        let end = |verdict, reason: Reason<String>, step| RunEnd {
            verdict,
            reason: reason.redact(self.run.redactor()),
            step,
            ..done.clone()
        };
        self.run.log.with_state(|state| {
            let absent = state.forecasts().iter().find_map(|foreseen| match &foreseen.forecast {
                Forecast::Absent { reason } => Some((reason, foreseen.unit.step.clone())),
                _ => None,
            });
            if let (true, Some((why, step))) = (now, absent) {
                let reason = why.draft().prefixed(match state.symptom_hosts().as_slice() {
                    [] => "there is no outage, so a run would be refused".to_owned(),
                    sick => format!("the outage is only on {}, so a run would be refused", sick.join(", ")),
                });
                return end(Verdict::Refused, reason, Some(step));
            }
            let obstacles = state.obstacles();
            let Some(first) = obstacles.first() else {
                return end(Verdict::Ready, Reason::new(ReasonCode::Ready, "a run can start"), None);
            };
            let words = obstacles.iter().map(|obstacle| {
                let host = obstacle.host.map_or_else(String::new, |host| format!("{host}: "));
                format!("{}: {host}{}", obstacle.step, obstacle.reason)
            });
            let text = words.collect::<Vec<_>>().join("\n");
            end(Verdict::NotReady, Reason { text, ..first.reason.draft() }, Some(first.step.to_owned()))
        })
    }

    /// Records a stop as a forecast, so that the walk continues. Cancels and journal errors pass through.
    async fn obstructed(&self, step: &Step, halt: Halt) -> Result<(), Halt> {
        let Halt::Stop(stop) = halt else { return Err(halt) };
        if stop.kind == StopKind::Cancelled {
            return Err(stop.into());
        }
        if let StepBody::Pick(picks) = &step.body {
            for pick in picks {
                self.at.scope.leave_open(&pick.name.value);
            }
        }
        let places: Vec<Option<&str>> = match stop.hosts.as_slice() {
            [] => vec![None],
            hosts => hosts.iter().map(|host| Some(host.as_str())).collect(),
        };
        for place in places {
            self.at.scope.foresee(&step.id.value, place.unwrap_or_default());
            let forecast = match self.dry.picked_later(self.at, step) {
                Some(step) => Forecast::UnknownUntil { step, reason: self.run.redactor().redact(&stop.reason.text) },
                None => self.blocked(&stop.reason),
            };
            self.foresee(step, place.map(Placement::at).as_ref(), forecast).await?;
        }
        Ok(())
    }

    /// Records the forecast of a step, for one placement or as a whole.
    pub(super) async fn foresee(
        &self,
        step: &Step,
        placement: Option<&Placement>,
        forecast: Forecast,
    ) -> Result<(), JournalError> {
        self.foresee_sent(step, placement, forecast, None).await
    }

    /// Like [`Self::foresee`], with the request that a run would send.
    async fn foresee_sent(
        &self,
        step: &Step,
        placement: Option<&Placement>,
        forecast: Forecast,
        sends: Option<Redacted>,
    ) -> Result<(), JournalError> {
        self.run.record([self.foreseen(step, placement, forecast, sends)]).await
    }

    fn foreseen(
        &self,
        step: &Step,
        placement: Option<&Placement>,
        forecast: Forecast,
        sends: Option<Redacted>,
    ) -> EventKind {
        let unit = match placement {
            Some(placement) => self.at.unit(self.run.log.run(), step, placement),
            None => Unit { about: None, on: None, ..self.at.unit(self.run.log.run(), step, &Placement::at("")) },
        };
        let perhaps = self.dry.known().perhaps(&step.path, unit.about.as_deref()).map(str::to_owned);
        let forecast = match (forecast, &perhaps) {
            // a step that may be skipped does not block the run yet
            (Forecast::Blocked { reason }, Some(until)) => Forecast::UnknownUntil {
                step: until.clone(),
                reason: self.run.redactor().redact(format!("not possible now: {reason}")),
            },
            (Forecast::Blocked { reason }, None) if let Some(step) = self.spared_by(step, &reason) => {
                let reason = self.run.redactor().redact(format!("a run would end there now; otherwise: {reason}"));
                Forecast::UnknownUntil { step, reason }
            }
            (Forecast::Blocked { reason }, None) if self.may_follow_from_rehearsal(&reason) => {
                let params = self.dry.rehearsed.join(", ");
                let words = format!("cannot be rehearsed until the system is healthy; for a real case, set {params}");
                Forecast::Blocked { reason: Reason::own(ReasonCode::NotRehearsed, words).redact(self.run.redactor()) }
            }
            // other steps do not share this cause
            (Forecast::Blocked { mut reason }, None) if reason.code.is_some_and(|code| OF_ONE_STEP.contains(&code)) => {
                reason.subject.get_or_insert_with(|| self.run.redactor().redact(&step.path));
                Forecast::Blocked { reason }
            }
            (forecast, _) => forecast,
        };
        EventKind::UnitForeseen { unit, forecast, perhaps, sends }
    }

    fn spared_by(&self, step: &Step, reason: &Reason) -> Option<String> {
        self.dry.known().spared_by(&step.path, reason)
    }

    /// The forecast of an obstacle that holds whatever the step's `when` comes to.
    fn foreseen_for_sure(&self, step: &Step, placement: &Placement, why: &Reason<String>) -> EventKind {
        let unit = self.at.unit(self.run.log.run(), step, placement);
        let subject = why
            .subject
            .clone()
            .or_else(|| why.code.filter(|code| OF_ONE_STEP.contains(code)).map(|_| step.path.clone()));
        let forecast = self.blocked(&Reason { subject, ..why.clone() });
        EventKind::UnitForeseen { unit, forecast, perhaps: None, sends: None }
    }

    /// A rehearsal supposes one failure in a healthy system. Beside a real one, its guards describe no real state.
    fn may_follow_from_rehearsal(&self, reason: &Reason) -> bool {
        let is_judged =
            matches!(reason.code, Some(ReasonCode::GuardFailed | ReasonCode::PickFailed | ReasonCode::WaitUnmet));
        let is_in_trouble = |state: &RunState| {
            let lacks_host = state.hosts().keys().any(|host| state.unreachable(host).is_some());
            state.header().diagnosis.as_ref().is_some_and(|found| match found.state {
                Health::Healthy => false,
                Health::Outage => true,
                _ => lacks_host || found.command.is_some(),
            })
        };
        is_judged
            && reason.unreachable.is_empty()
            && !self.dry.rehearsed.is_empty()
            && self.run.log.with_state(is_in_trouble)
    }

    fn blocked(&self, reason: &Reason<String>) -> Forecast {
        Forecast::Blocked { reason: reason.redact(self.run.redactor()) }
    }

    /// Builds the forecast for an unreachable host, according to the step's `reach`.
    pub(super) fn foreseen_unreachable(&self, step: &Step, host: &str, why: &Reason<String>) -> EventKind {
        let text = |words: &str| self.run.redactor().redact(format!("{words}{why}"));
        let forecast = match self.run.reach(step) {
            ReachPolicy::Required => self.blocked(why),
            ReachPolicy::BestEffort => Forecast::Skipped { code: SkipReason::Unreachable, reason: text("") },
            ReachPolicy::Later => Forecast::Skipped {
                code: SkipReason::Unreachable,
                reason: text("pending until the host is reachable: "),
            },
        };
        self.foreseen(step, Some(&Placement::at(host)), forecast, None)
    }

    /// Returns the last step that would change the observed state of one of these hosts.
    fn decided_by<'a>(&self, hosts: impl IntoIterator<Item = &'a str>, observes: ObservedChanges) -> Option<String> {
        let known = self.dry.known();
        hosts.into_iter().filter_map(|host| known.decides(host, observes)).last().map(str::to_owned)
    }

    /// Returns the last step that would change the running processes of any host.
    fn decided_afar(&self) -> Option<String> {
        let known = self.dry.known();
        let runs = |change: &&PredictedChange| !change.blocked && change.makes.may_show(ObservedChanges::Running);
        known.changes.all().find(runs).map(|change| change.step.clone())
    }
}

/// Returns the stop for an expression that cannot be evaluated.
fn stop(reason: impl Into<String>) -> Halt {
    RunStop::new(StopKind::Refused, ReasonCode::BadExpression, reason).into()
}
