//! Runs the steps of a project's hooks. The walk passes over them, since their time depends on what happens:
//!
//! - a pause runs right before the first change of each process: a run, a resume, a duty or an undo;
//! - a proof runs after a finished recovery;
//! - a lift runs at each end, where [`holds`] allows it.
//!
//! A paused host has an open duty from the start of its pause, so the journal knows of it whatever ends the process.

mod lift;

use crate::closing::conclusion;
use crate::decide::holds;
use crate::position::when::{self, WhenResult};
use crate::position::{RedoWork, WalkPosition, is_within};
use crate::run::Run;
use crate::stop::{Halt, HaltedStep, RunStop, StopKind};
use refloat_base::hooks::{self, HookMoment};
use refloat_base::reason::ReasonCode;
use refloat_event::{EventKind, NoteCode, RunEnd, RunState, UnitPhase, Verdict};
use refloat_inventory::HostName;
use refloat_journal::JournalError;
use refloat_plan::{self as plan, CurrentItems};
use refloat_runbook::Step;

/// A step of a hook has stopped on these hosts.
struct Setback {
    hosts: Vec<String>,
    path: String,
    stop: RunStop,
}

/// Whether a step has stopped only because its own hosts do not answer.
fn is_silence(stop: &RunStop) -> bool {
    stop.kind == StopKind::Unreachable
        && !stop.hosts.is_empty()
        && stop.reason.unreachable.iter().all(|host| stop.hosts.contains(host))
}

/// Whether a person has closed the pause of a host.
fn is_waived(state: &RunState, pause: &str, host: &str) -> bool {
    let last = state.duties().iter().rfind(|duty| duty.step == pause && duty.host == host);
    last.and_then(|duty| duty.end.as_ref()).is_some_and(|end| !end.done)
}

impl Run {
    /// The hosts of a hook's step. The controller stands for a hook that has none.
    fn hosts_of(at: &WalkPosition, hook: &Step) -> Vec<String> {
        let of = |hosts| at.scope.inside("").subjects(hosts).unwrap_or_default();
        hook.hosts.as_ref().map_or_else(|| vec![HostName::CONTROLLER.to_owned()], of)
    }

    fn is_reached(&self, host: &str) -> bool {
        host == HostName::CONTROLLER || self.hosts.link(host).is_some()
    }

    /// The hosts that hooks need besides their own, for a process that connects only to some.
    pub(crate) fn hosts_for_hooks(&self, at: &WalkPosition) -> Vec<HostName> {
        let mut all = Vec::new();
        let targets = at.scope.known_targets();
        for hook in self.plan.runbook.steps.iter().filter(|step| step.hook().is_some()) {
            let own = Self::hosts_of(at, hook);
            let inside = hook.and_inside().into_iter().skip(1);
            let named = inside.filter_map(|step| at.scope.around(&step.path).subjects(step.hosts.as_ref()?).ok());
            let asked = plan::asked_by([hook], &self.plan.inventory, &targets);
            let hosts = named.flatten().map(HostName::from).chain(asked);
            all.extend(hosts.filter(|host| host.is_controller() || !own.iter().any(|own| own == host.as_str())));
        }
        all
    }

    /// The place in which a hook runs on these of its hosts. All of it runs again: only the host knows what still holds.
    fn place_of_hook(&self, at: &WalkPosition, hook: &Step, hosts: &[String]) -> WalkPosition {
        let steps = hook.and_inside().iter().map(|step| step.path.clone()).collect();
        let mut redo = RedoWork { steps, ..RedoWork::default() };
        self.log.with_state(|state| {
            let units = state.units().map(|unit| &unit.start.unit).filter(|unit| is_within(&unit.step, &hook.path));
            redo.units.extend(units.map(|unit| (unit.done(), unit.attempt)));
        });
        let others = Self::hosts_of(at, hook).into_iter().filter(|host| !hosts.contains(host));
        WalkPosition::start(at.scope.inside("").of_items(None)).later_at(hook).doing_again(redo).without(others)
    }

    /// The place in which the walk takes a step; `None` if it passes over it. A dry run looks at hooks where they stand.
    pub(crate) fn place_in_walk(&self, at: &WalkPosition, step: &Step) -> Option<WalkPosition> {
        if step.hook().is_none() {
            return Some(at.same());
        }
        let hosts: Vec<String> = Self::hosts_of(at, step).into_iter().filter(|host| self.is_reached(host)).collect();
        (!self.driver.changes_hosts() && !hosts.is_empty()).then(|| self.place_of_hook(at, step, &hosts))
    }

    /// Runs a hook on these hosts. After a stop that `goes_on` accepts, it runs again without the hosts of that stop.
    async fn run_hook(
        &self,
        at: &WalkPosition,
        hook: &Step,
        mut hosts: Vec<String>,
        goes_on: fn(&RunStop) -> bool,
    ) -> Result<Vec<Setback>, JournalError> {
        let mut setbacks = Vec::new();
        while !hosts.is_empty() {
            let (path, stop) = match self.step_again(&self.place_of_hook(at, hook, &hosts), hook).await {
                Ok(_) => break,
                Err((path, Halt::Stop(stop))) => (path, stop),
                Err((_, Halt::Journal(error))) => return Err(error),
            };
            let is_local = goes_on(&stop) && hosts.iter().any(|host| stop.hosts.contains(host));
            let hosts = hosts.extract_if(.., |host| !is_local || stop.hosts.contains(host)).collect();
            setbacks.push(Setback { hosts, path, stop });
        }
        Ok(setbacks)
    }

    /// Runs the pauses if this step is about to change a host.
    pub(crate) async fn pause_before(
        &self,
        at: &WalkPosition,
        step: &Step,
        hosts: &[String],
        items: Option<&Vec<CurrentItems>>,
    ) -> Result<(), HaltedStep> {
        let is_idle = items.is_some_and(Vec::is_empty) || self.skips.reason(step).is_some();
        if self.plan.runbook.hooks.is_empty() || !step.changes_hosts() || hooks::is_hook(&step.path) || is_idle {
            return Ok(());
        }
        let is_wanted = |host: &&String| {
            (step.flow.run_on.is_some() || self.is_reached(host))
                && !matches!(when::eval(at, step, Some(host)), Ok(WhenResult::False))
        };
        let changed: Vec<String> = hosts.iter().filter(is_wanted).cloned().collect();
        if changed.is_empty() || !self.driver.changes_hosts() { Ok(()) } else { self.pause(at, &changed).await }
    }

    /// Pauses the hosts that answer, once in each process. A duty pauses only those that are about to be `changed`.
    pub(crate) async fn pause(&self, at: &WalkPosition, changed: &[String]) -> Result<(), HaltedStep> {
        let mut tried = self.progress.paused.lock().await;
        for hook in self.plan.runbook.hooks_at(HookMoment::Pause) {
            let key = |host: &String| (hook.path.clone(), host.clone());
            let is_due = |host: &String| match tried.get(&key(host)) {
                Some(is_paused) => !is_paused && changed.contains(host),
                None if !at.late || host == HostName::CONTROLLER => true,
                None => changed.contains(host) && !self.log.with_state(|state| is_waived(state, &hook.path, host)),
            };
            let mut hosts = Self::hosts_of(at, hook);
            hosts.retain(|host| self.is_reached(host) && is_due(host));
            if hosts.is_empty() {
                continue;
            }
            let broken = |error: JournalError| (hook.path.clone(), Halt::from(error));
            self.finish_lift(at, hook).await.map_err(broken)?;
            let mut silent = Vec::new();
            for setback in self.run_hook(at, hook, hosts.clone(), is_silence).await.map_err(broken)? {
                if !is_silence(&setback.stop) {
                    return Err((setback.path, self.without_pause(at, hook, &hosts, setback.stop).into()));
                }
                silent.extend(setback.hosts);
            }
            tried.extend(hosts.iter().map(|host| (key(host), !silent.contains(host))));
        }
        Ok(())
    }

    /// Waits for a lift that an earlier process has left running, since it would end the new pause.
    async fn finish_lift(&self, at: &WalkPosition, pause: &Step) -> Result<(), JournalError> {
        let Some(lift) = self.lift_of(pause) else { return Ok(()) };
        if self.log.with_state(|state| state.open_units().any(|unit| is_within(&unit.start.unit.step, &lift.path))) {
            let mut hosts = Self::hosts_of(at, lift);
            let last =
                |state: &RunState| Some(state.step(&lift.path, UnitPhase::Apply)?.openings.last()?.hosts.clone());
            let begun = self.log.with_state(last).unwrap_or_default();
            hosts.retain(|host| begun.is_empty() || begun.contains(host));
            self.run_hook(at, lift, hosts, is_silence).await?;
        }
        Ok(())
    }

    fn lift_of(&self, pause: &Step) -> Option<&Step> {
        self.plan.runbook.hook_step(pause.hook()?.0, HookMoment::Lift)
    }

    /// Turns the stop of a pause into a refusal, to which no `on_failure` of the recovery applies.
    fn without_pause(&self, at: &WalkPosition, pause: &Step, hosts: &[String], mut stop: RunStop) -> RunStop {
        let run = self.log.run();
        let path = &pause.path;
        let is_other = stop.reason.code == Some(ReasonCode::Locked)
            || stop.kind == StopKind::Unready && !stop.reason.text.contains(path.as_str());
        if is_other || matches!(stop.kind, StopKind::Cancelled | StopKind::Unknown) {
            return stop;
        }
        if stop.kind != StopKind::Unready {
            stop.reason.text = format!("the hook `{path}` failed: {}", stop.reason);
        }
        stop.kind = StopKind::Unready;
        stop.hosts.clear();
        if at.late && pause.hosts.is_some() {
            let names: Vec<String> = hosts.iter().map(|host| format!("{host}/{path}")).collect();
            let close = format!("refloat duty {run} {} --close --reason TEXT", names.join(" "));
            let text = format!("{}; to go on without the pause, first: {close}", stop.reason);
            return stop.saying(text);
        }
        stop.next(format!("fix the cause, then: refloat resume {run} --retry-failed"))
            .next(format!("to go on without the pause: refloat resume {run} --retry-failed --skip {path}"))
    }

    /// Opens the duties of a pause that begins.
    pub(crate) async fn note_pause(&self, at: &WalkPosition, step: &Step) -> Result<(), JournalError> {
        let Some((hook, HookMoment::Pause)) = step.hook() else { return Ok(()) };
        if self.lift_of(step).is_none() || self.skips.reason(step).is_some() {
            return Ok(());
        }
        let state = self.log.state();
        let mut events = Vec::<EventKind>::new();
        for host in Self::hosts_of(at, step).iter().filter(|host| at.includes(host)) {
            events.extend(self.duties(&state, hook, host).keep());
        }
        self.record(events).await
    }

    /// Runs the proofs and lifts after the walk, and corrects the run's end.
    pub(crate) async fn end_hooks(&mut self, at: &WalkPosition, mut closed: RunEnd) -> Result<RunEnd, JournalError> {
        if !self.driver.changes_hosts() {
            return Ok(closed);
        }
        let is_finished = closed.verdict.has_done_every_step();
        if is_finished {
            self.locks().inherit().await?;
        } else if self.log.with_state(|state| holds::is_wholly_undone(&self.plan.runbook, state)) {
            let text = self.redactor().redact("only backups and notes are left of the run's changes");
            self.record([NoteCode::WhollyUndone.in_step(None, text)]).await?;
        }
        if is_finished && let Some((hook, Setback { path, stop, .. })) = self.run_proofs(at).await? {
            closed = self.unproved_by(&hook, path, stop, closed);
        }
        let had_duties = self.log.with_state(|state| state.open_duties().any(|duty| hooks::is_hook(&duty.step)));
        self.lift_pauses(at, is_finished, &[]).await?;
        let is_paused = self.log.with_state(|state| state.open_duties().any(|duty| hooks::is_hook(&duty.step)));
        if closed.verdict.has_done_every_step() && (had_duties || is_paused) {
            closed.reason = conclusion(&self.log);
        } else if is_paused && !closed.verdict.may_owe() {
            // a refusal would say that nothing is left to do
            closed.verdict = Verdict::Failed;
        }
        Ok(closed)
    }

    /// Runs the proofs on the hosts that are in service. Returns the first that fails, with its path.
    async fn run_proofs(&self, at: &WalkPosition) -> Result<Option<(String, Setback)>, JournalError> {
        for hook in self.plan.runbook.hooks_at(HookMoment::Proof) {
            let held = self.log.with_state(|state| holds::held(&self.plan.runbook, state, true));
            let mut hosts = Self::hosts_of(at, hook);
            hosts.retain(|host| self.is_reached(host) && !held.contains_key(host));
            if let Some(setback) = self.run_hook(at, hook, hosts, |_| false).await?.pop() {
                return Ok(Some((hook.path.clone(), setback)));
            }
        }
        Ok(None)
    }

    /// The end of a finished recovery whose proof has stopped.
    fn unproved_by(&self, hook: &str, path: String, stop: RunStop, closed: RunEnd) -> RunEnd {
        let resume = format!("refloat resume {}", self.log.run());
        let ways = [
            format!("nothing is undone; to repeat the verification: {resume}"),
            format!("to finish without it: {resume} --skip {hook}"),
        ];
        let verdict = stop.verdict(true, false);
        let reason = stop.reason.prefixed(format!("the recovery is done, but not its verification `{hook}`"));
        RunEnd {
            verdict,
            reason: reason.redact(self.redactor()),
            step: Some(path),
            next: stop.next.into_iter().chain(ways).map(|line| self.redactor().redact(line)).collect(),
            ..closed
        }
    }
}
