//! Selects the grounds of a change that have aged, from the runbook and the journal.

use std::sync::Arc;
use std::time::Duration;

use crate::decide::changes::changes;
use crate::position::WalkPosition;
use crate::progress::gaps::INTERRUPTED;
use crate::stop::Halt;
use refloat_action::guard::GuardTruth;
use refloat_event::{RunState, SkipReason, StepOpening, StepOutcome, UnitPhase};
use refloat_runbook::{JudgeKind, Runbook, Step, StepBody, UseStep, expressions_of, is_live, names_in};
use refloat_template::{AnyText, Expr};

use super::{Recheck, blame};

/// The age from which an inspection is repeated. It takes long, and an answer that comes sooner leaves it about as new.
const INSPECT_AFTER: Duration = Duration::from_secs(2);

/// An earlier step that has allowed a change.
pub(super) struct Ground<'a> {
    pub(super) step: &'a Step,
    /// Its place, with the values that the run has recorded.
    pub(super) at: WalkPosition,
    /// The hosts for which it was opened.
    pub(super) hosts: Vec<String>,
    /// The pass of the loops around it.
    pub(super) pass: Vec<u32>,
    /// Whether only its `when` and `for_each` count: it is the change itself, a group around it, or an `end` before it.
    pub(super) is_condition: bool,
    /// The steps whose outputs it reads, in order.
    pub(super) sources: Vec<&'a Step>,
    /// Those of them that must be read again.
    pub(super) aged: Vec<&'a Step>,
    /// The age of its own probes.
    pub(super) age: Duration,
}

impl Ground<'_> {
    pub(super) fn inspects(&self) -> bool {
        self.sources.iter().any(|source| source.inspection().is_some())
    }

    /// Whether it reads advice on a way, which describes the cluster before that way has begun.
    pub(super) fn reads_advice(&self) -> bool {
        let advises = |step: &&Step| {
            step.body.key() == "quorum" || step.inspection().is_some_and(|inspection| inspection.way.is_some())
        };
        self.sources.iter().any(advises)
    }
}

/// The latest opening of a step on the way to this place.
pub(super) fn opening<'s>(state: &'s RunState, at: &WalkPosition, step: &Step) -> Option<&'s StepOpening> {
    state.step(&step.path, UnitPhase::Apply)?.openings.iter().rfind(|opening| at.pass.starts_with(&opening.pass))
}

/// Whether a step has let the run go on, also by its `when`.
fn has_passed(opening: &StepOpening) -> bool {
    matches!(opening.outcome, Some(StepOutcome::Ok | StepOutcome::Skipped { code: SkipReason::WhenFalse, .. }))
}

/// The texts of a ground whose values come from earlier steps. A guard with a probe compares with the recorded ones.
fn texts_of(step: &Step, is_condition: bool) -> Vec<&dyn AnyText> {
    let mut texts: Vec<&dyn AnyText> = Vec::new();
    let mut expressions = Vec::new();
    match &step.body {
        _ if is_condition => expressions.extend(step.when.iter().chain(&step.flow.for_each)),
        StepBody::Gate(gate) if step.is_confirmation() => {
            gate.texts(&mut |text| texts.push(text));
            expressions.extend(step.when.iter().chain(&gate.loses));
        }
        StepBody::Pick(picks) => picks.iter().for_each(|pick| pick.texts(&mut |text| texts.push(text))),
        _ => {
            for guard in step.passed_guards().iter().filter(|guard| !is_live(guard)) {
                expressions.extend(&step.when);
                expressions.extend(expressions_of(guard));
            }
        }
    }
    texts.extend(expressions.into_iter().map(|expression| expression as &dyn AnyText));
    texts
}

/// The targets whose writes a confirmation gives up.
fn given_up_targets(step: &Step) -> Vec<&str> {
    let StepBody::Gate(gate) = &step.body else { return Vec::new() };
    let paths = gate.loses.iter().flat_map(Expr::references).map(|reference| reference.path.as_slice());
    paths
        .filter_map(|path| match path {
            [root, name, ..] if root == "targets" => Some(name.as_str()),
            _ => None,
        })
        .collect()
}

impl<'a> Recheck<'a> {
    /// The grounds that must be judged before the step acts.
    pub(super) async fn aged_grounds(&self) -> Result<Vec<Ground<'a>>, Halt> {
        if !self.run.is_careful(self.step) {
            return Ok(self.aged_symptoms());
        }
        let mut grounds = self.grounds();
        grounds.retain(|ground| self.has_aged(ground));
        if grounds.is_empty() {
            return Ok(grounds);
        }
        let Some(point) = self.last_point_of_no_return().await? else { return Ok(grounds) };
        let gaps = &self.run.progress.gaps;
        let (spent, grounds): (Vec<_>, _) =
            grounds.into_iter().partition(|ground| self.position(&ground.step.path) <= point);
        for ground in spent {
            gaps.rechecked(&ground.step.path, gaps.count());
        }
        Ok(grounds)
    }

    /// The steps that told an earlier process that the runbook fits. None counts once a change of the run stands.
    fn aged_symptoms(&self) -> Vec<Ground<'a>> {
        let plan = &self.run.plan;
        let book = &self.run.plan.runbook;
        if self.run.log.with_state(|state| changes(plan, state).any(|unit| !state.is_undone(&unit.start.unit))) {
            return Vec::new();
        }
        let tells_fit = |step: &&Step| {
            matches!(step.body, StepBody::Judge(JudgeKind::Symptom, _)) || book.inspection_of(step, "-safe").is_some()
        };
        let grounds =
            book.leading_to(self.step).into_iter().filter(tells_fit).filter_map(|step| self.ground(step, false));
        grounds.filter(|ground| self.is_of_earlier_process(ground)).collect()
    }

    /// All grounds of the step, however old.
    pub(super) fn grounds(&self) -> Vec<Ground<'a>> {
        let book = &self.run.plan.runbook;
        let earlier = book.leading_to(self.step).into_iter().filter(|step| book.is_ground(step));
        let own: Vec<_> = if self.step.is_irreversible() {
            book.around(self.step).into_iter().chain([self.step]).collect()
        } else {
            Vec::new()
        };
        let cuts_off = |end: &&Step| {
            end.ending().is_some() && book.ended_by(end).is_none_or(|user| user.encloses(&self.step.path))
        };
        let ends = book.leading_to(self.step).into_iter().filter(cuts_off);
        let all = earlier.map(|step| (step, false)).chain(ends.chain(own).map(|step| (step, true)));
        all.filter_map(|(step, is_condition)| self.ground(step, is_condition)).collect()
    }

    fn ground(&self, step: &'a Step, is_condition: bool) -> Option<Ground<'a>> {
        let run = self.run;
        let (hosts, pass) = run.log.with_state(|state| {
            // a backup counts also if the attempt to repeat it has failed
            let counts = |opening: &&StepOpening| match &opening.outcome {
                Some(StepOutcome::Skipped { code: SkipReason::ByOperator, .. }) => false,
                _ => is_condition || step.changes_hosts() || has_passed(opening),
            };
            if run.skips.reason(step).is_some() {
                return None;
            }
            let opening = opening(state, self.at, step).filter(counts)?;
            let has_left = |host: &String| state.left().iter().any(|left| left.host == *host);
            Some((opening.hosts.iter().filter(|host| !has_left(host)).cloned().collect(), opening.pass.clone()))
        })?;
        let mut texts = texts_of(step, is_condition);
        // a guard with a probe may have come to apply; the refusal of an inspection speaks for its own outputs
        let when: Vec<&dyn AnyText> = step.when.iter().map(|expression| expression as &dyn AnyText).collect();
        if !step.passed_guards().is_empty()
            && self.sources(step, &when).iter().all(|source| source.inspection().is_none())
        {
            texts.extend(when);
        }
        let sources = self.sources(step, &texts);
        let at = self.at.with(self.at.scope.around(&step.path).renamed(self.marks_for_guard(step)));
        let age = run.progress.gaps.age(&step.path, &step.path);
        let aged = self.aged_readings(step, &sources, &pass);
        Some(Ground { step, at, hosts, pass, is_condition, sources, aged, age })
    }

    /// The innermost step that uses the runbook of a step.
    fn user_of(&self, step: &Step) -> Option<(&'a Step, &'a UseStep, &'a Arc<Runbook>)> {
        let around = self.run.plan.runbook.parts().filter(|(user, ..)| user.encloses(&step.path));
        around.max_by_key(|(user, ..)| user.path.len())
    }

    /// The runbook in which a step is written.
    pub(super) fn book_of(&self, step: &Step) -> &'a Runbook {
        self.user_of(step).map_or(&self.run.plan.runbook, |(.., used)| used)
    }

    /// The steps whose outputs some texts of a step read, in order. A `use` is among them if it passes such a value on.
    fn sources(&self, step: &'a Step, texts: &[&'a dyn AnyText]) -> Vec<&'a Step> {
        let own = self.book_of(step).sources(texts, &given_up_targets(step));
        let Some((user, uses, _)) = self.user_of(step) else { return own };
        let mut passed: Vec<&dyn AnyText> = Vec::new();
        for argument in texts.iter().flat_map(|text| names_in(*text, "params")).filter_map(|name| uses.params.get(name))
        {
            argument.data.texts(&mut |text| passed.push(text));
        }
        let outer = self.sources(user, &passed);
        if outer.is_empty() { own } else { [outer, vec![user], own].concat() }
    }

    /// The readings among these steps that can be repeated. One from before a change describes the past, if a later one follows it.
    pub(super) fn readings(&self, sources: &[&'a Step], pass: &[u32]) -> Vec<&'a Step> {
        let is_repeatable = |source: &&Step| source.is_reading() && !source.sensitive && !source.flow.has_items();
        let mut readings: Vec<&Step> = sources.iter().copied().filter(is_repeatable).collect();
        if let [first, .., last] = readings[..] {
            let changes = self.changes(self.position(&first.path), pass);
            let last = self.position(&last.path);
            let latest = changes.iter().map(|change| self.position(&change.step.path)).filter(|at| *at < last).max();
            readings.retain(|reading| Some(self.position(&reading.path)) > latest);
        }
        readings
    }

    fn aged_readings(&self, step: &Step, sources: &[&'a Step], pass: &[u32]) -> Vec<&'a Step> {
        let mut readings = self.readings(sources, pass);
        readings.retain(|reading| {
            let age = self.run.progress.gaps.age(&reading.path, &step.path);
            if reading.inspection().is_some() { age >= INSPECT_AFTER } else { !age.is_zero() }
        });
        readings
    }

    pub(super) fn has_aged(&self, ground: &Ground<'_>) -> bool {
        match &ground.step.body {
            // the refusal of an inspection speaks for the steps that follow its advice
            _ if ground.is_condition => !ground.aged.is_empty() && !ground.reads_advice(),
            StepBody::Action(_) => !self.old_copies(ground).is_empty(),
            _ => !ground.aged.is_empty() || !ground.age.is_zero() && ground.step.passed_guards().iter().any(is_live),
        }
    }

    fn is_of_earlier_process(&self, ground: &Ground<'_>) -> bool {
        let age = |source: &&Step| self.run.progress.gaps.age(&source.path, &ground.step.path);
        self.has_aged(ground) && ground.aged.iter().map(age).chain([ground.age]).any(|age| age == INTERRUPTED)
    }

    /// The position of the last point of no return that the run has passed. The grounds before it have done their work.
    async fn last_point_of_no_return(&self) -> Result<Option<usize>, Halt> {
        let earlier = self.run.plan.runbook.leading_to(self.step);
        for step in earlier.into_iter().chain([self.step]).rev().filter(|step| step.has_no_return()) {
            if self.is_past(step).await? {
                return Ok(Some(self.position(&step.path)));
            }
        }
        Ok(None)
    }

    async fn is_past(&self, step: &Step) -> Result<bool, Halt> {
        let done = self.run.log.with_state(|state| blame::hosts_done(state, self.at, step));
        let is_current = step.path == self.step.path || step.encloses(&self.step.path);
        if done.is_empty() || is_current && !self.hosts.iter().all(|host| done.contains(host)) {
            return Ok(false);
        }
        if step.no_return.is_empty() {
            return Ok(true);
        }
        let at = self.at.with(self.at.scope.around(&step.path));
        for host in done.chunks(1) {
            let judged = self.run.guards().judge_once(&at, &step.no_return, step, host).await?;
            if judged.iter().all(|judgement| judgement.verdict != GuardTruth::Fails) {
                return Ok(true);
            }
        }
        Ok(false)
    }
}
