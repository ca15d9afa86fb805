//! Selects the grounds of a change that have aged, from the runbook and the journal.

use std::collections::HashSet;
use std::sync::Arc;
use std::time::Duration;

use indexmap::IndexSet;

use crate::position::loops::{loop_count, walk_order};
use crate::position::{WalkPosition, is_in_always};
use crate::stop::Halt;
use refloat_action::guard::{Guard, GuardTruth};
use refloat_base::hooks::is_hook;
use refloat_event::{RunState, SkipReason, StepOpening, StepOutcome, UnitPhase};
use refloat_plan as plan;
use refloat_runbook::{Gate, GateInput, Runbook, Step, StepBody, UseStep, expressions_of, is_live, names_in};
use refloat_template::{AnyText, Expr};

use super::{Recheck, blame};

/// The age from which an inspection is repeated. It takes long, and an answer that comes sooner leaves it about as new.
const INSPECT_AFTER: Duration = Duration::from_secs(2);

/// What a step gives a later change to rest on.
#[derive(Clone, Copy)]
pub(super) enum GroundKind<'a> {
    /// The guards of a `require`, a `symptom`, a `wait` or a `manual` have held.
    Guards,
    /// Its `verify` or `done_when` has held.
    Result,
    /// The `done_when` of a group around the step has held on some hosts, which the group leaves out.
    FoundDone,
    Consent(&'a Gate),
    /// The answer was among the values that an `ask` had read.
    Offer(&'a Gate),
    Backup,
    /// An `end` has let the run go on.
    End,
    /// The step that is about to act, for the readings that it and the later steps use.
    Coming,
}

impl<'a> GroundKind<'a> {
    pub(super) fn is_result(self) -> bool {
        matches!(self, Self::Result | Self::FoundDone)
    }

    /// Those of an earlier step.
    fn all_of(step: &'a Step) -> Vec<Self> {
        let own = match &step.body {
            _ if !step.passed_guards().is_empty() => Some(Self::Guards),
            _ if step.ending().is_some() => Some(Self::End),
            StepBody::Gate(gate) => match &gate.wants {
                GateInput::Consent(_) => Some(Self::Consent(gate)),
                GateInput::Answer { found, .. } if found.has_values() => Some(Self::Offer(gate)),
                _ => None,
            },
            _ => None,
        };
        own.into_iter().chain(has_result(step).then_some(Self::Result)).collect()
    }
}

/// Whether a change has guards that say what it leaves. Those of a loop or a rolling group are about one item or batch.
fn has_result(step: &Step) -> bool {
    let has_passes = step.flow.has_items() || step.flow.rolling.is_some() && !step.members().is_empty();
    let changes = step.and_inside().into_iter().any(Step::changes_hosts);
    changes && !has_passes && step.verify.iter().chain(&step.done_when).any(is_live)
}

/// An earlier step that has allowed a change.
pub(super) struct Ground<'a> {
    pub(super) step: &'a Step,
    /// Its place, with the values that the run has recorded.
    pub(super) at: WalkPosition,
    /// The hosts for which it was opened.
    pub(super) hosts: Vec<String>,
    /// The pass of the loops around it.
    pub(super) pass: Vec<u32>,
    pub(super) kind: GroundKind<'a>,
    /// The steps whose outputs it reads, in order.
    pub(super) sources: Vec<&'a Step>,
    /// Those of them that must be read again.
    pub(super) aged: Vec<&'a Step>,
    /// The age of its own probes.
    pub(super) age: Duration,
}

impl<'a> Ground<'a> {
    /// Its name among the gaps. A step can be several grounds, and each is judged by itself.
    pub(super) fn key(&self) -> String {
        match self.kind {
            GroundKind::Result => format!("{} result", self.step.path),
            GroundKind::FoundDone => format!("{} done", self.step.path),
            _ => self.step.path.clone(),
        }
    }

    pub(super) fn guards(&self) -> Vec<&'a Guard> {
        let step = self.step;
        match self.kind {
            GroundKind::Guards => step.passed_guards().iter().collect(),
            GroundKind::Result => step.verify.iter().chain(&step.done_when).filter(|guard| is_live(guard)).collect(),
            GroundKind::FoundDone => step.done_when.iter().filter(|guard| is_live(guard)).collect(),
            _ => Vec::new(),
        }
    }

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
fn texts_of<'a>(step: &'a Step, kind: GroundKind<'a>) -> Vec<&'a dyn AnyText> {
    let mut texts: Vec<&dyn AnyText> = Vec::new();
    let mut expressions = Vec::new();
    match kind {
        GroundKind::End => expressions.extend(&step.when),
        GroundKind::Consent(gate) | GroundKind::Offer(gate) => {
            gate.texts(&mut |text| texts.push(text));
            expressions.extend(step.when.iter().chain(&gate.loses));
        }
        GroundKind::Guards => {
            for guard in step.passed_guards().iter().filter(|guard| !is_live(guard)) {
                expressions.extend(&step.when);
                expressions.extend(expressions_of(guard));
            }
        }
        GroundKind::Coming => {
            expressions.extend(step.when.iter().chain(&step.flow.for_each));
            step.surroundings.texts(&mut |text| texts.push(text));
            if let StepBody::Action(action) = &step.body {
                action.texts(&mut |text| texts.push(text));
            }
        }
        GroundKind::Result | GroundKind::FoundDone | GroundKind::Backup => {}
    }
    texts.extend(expressions.into_iter().map(|expression| expression as &dyn AnyText));
    texts
}

pub(super) fn is_repeatable(step: &Step) -> bool {
    step.is_reading() && !step.sensitive && !step.flow.has_items()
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
        let mut grounds = self.grounds();
        grounds.retain(|ground| self.has_aged(ground));
        if grounds.is_empty() {
            return Ok(grounds);
        }
        let Some(point) = self.last_point_of_no_return().await? else { return Ok(grounds) };
        let gaps = &self.run.progress.gaps;
        let is_spent = |step: &Step| self.position(&step.path) <= point;
        let (spent, mut grounds): (Vec<_>, Vec<_>) =
            grounds.into_iter().partition(|ground| !matches!(ground.kind, GroundKind::Coming) && is_spent(ground.step));
        for ground in grounds.iter_mut().filter(|ground| matches!(ground.kind, GroundKind::Coming)) {
            ground.aged.retain(|reading| !is_spent(reading));
        }
        for ground in spent {
            gaps.rechecked(&ground.key(), gaps.count());
        }
        Ok(grounds)
    }

    /// All grounds of the step, however old.
    pub(super) fn grounds(&self) -> Vec<Ground<'a>> {
        let book = &self.run.plan.runbook;
        let is_cleanup = |step: &Step| book.around(step).iter().any(|group| is_in_always(group, step));
        let earlier = book.leading_to(self.step).into_iter().filter(|step| !is_cleanup(step));
        let earlier = earlier.flat_map(|step| GroundKind::all_of(step).into_iter().map(move |kind| (step, kind)));
        // earlier batches of the step itself, and the hosts on which it had nothing to do
        let own = has_result(self.step).then_some((self.step, GroundKind::Result));
        let all = earlier.chain(own).filter_map(|(step, kind)| self.ground(step, kind));
        let all = all.chain(self.found_done()).chain(self.backups());
        all.filter(|ground| self.counts(ground)).chain(self.coming()).collect()
    }

    fn found_done(&self) -> impl Iterator<Item = Ground<'a>> {
        self.at.found_done.iter().map(|(path, hosts)| {
            let step = self.all[self.position(path)];
            let loops = self.run.plan.runbook.around(step).into_iter().chain([step]).map(loop_count).sum();
            let mut ground = Ground {
                step,
                at: self.at.with(self.at.scope.around(path)),
                hosts: hosts.to_vec(),
                pass: self.at.pass.iter().copied().take(loops).collect(),
                kind: GroundKind::FoundDone,
                sources: Vec::new(),
                aged: Vec::new(),
                age: Duration::ZERO,
            };
            ground.age = self.run.progress.gaps.age(path, &ground.key());
            ground
        })
    }

    /// The backups before the step, also those of finished batches and items. The guards of
    /// those have done their work, but a later loss still rests on their copies.
    fn backups(&self) -> Vec<Ground<'a>> {
        let book = &self.run.plan.runbook;
        let mut grounds = Vec::new();
        for &step in self.all[..self.position(&self.step.path)].iter().filter(|step| book.is_backup(step)) {
            let (shared, own): (Vec<_>, Vec<_>) =
                book.around(step).into_iter().partition(|group| group.encloses(&self.step.path));
            let is_beside =
                shared.iter().max_by_key(|group| group.path.len()).is_some_and(|group| group.flow.parallel_steps);
            let is_apart = is_hook(&step.path) || own.iter().any(|group| group.is_late() || is_in_always(group, step));
            if is_beside || is_apart || self.run.skips.reason(step).is_some() {
                continue;
            }
            let here = &self.at.pass[..shared.into_iter().map(loop_count).sum::<usize>().min(self.at.pass.len())];
            let passes: IndexSet<Vec<u32>> = self.run.log.with_state(|state| {
                let openings = state.step(&step.path, UnitPhase::Apply).into_iter().flat_map(|known| &known.openings);
                openings.filter(|opening| opening.pass.starts_with(here)).map(|opening| opening.pass.clone()).collect()
            });
            grounds.extend(passes.into_iter().map(|pass| Ground {
                step,
                at: self.at.with(self.at.scope.around(&step.path)),
                hosts: Vec::new(),
                pass,
                kind: GroundKind::Backup,
                sources: Vec::new(),
                aged: Vec::new(),
                age: Duration::ZERO,
            }));
        }
        grounds
    }

    /// Whether the step still rests on a ground.
    fn counts(&self, ground: &Ground<'_>) -> bool {
        let step = ground.step;
        match ground.kind {
            GroundKind::End => self.run.plan.runbook.ended_by(step).is_none_or(|user| user.encloses(&self.step.path)),
            GroundKind::Offer(_) => {
                // a `set` may pass the answer on
                let readers = plan::readers(&ground.at.scope, step);
                let is_done = |reader: &Step| {
                    reader.changes_hosts() && self.position(&reader.path) < self.position(&self.step.path)
                };
                readers.is_empty() || self.all.iter().any(|reader| readers.contains(&reader.path) && !is_done(reader))
            }
            _ if self.is_strict() => true,
            GroundKind::Backup => false,
            // these describe the outage, which the first change may end
            _ if step.is_symptom() || ground.inspects() => self.changes(0, &[]).is_empty(),
            _ => true,
        }
    }

    fn ground(&self, step: &'a Step, kind: GroundKind<'a>) -> Option<Ground<'a>> {
        let run = self.run;
        if run.skips.reason(step).is_some() {
            return None;
        }
        let is_current = step.path == self.step.path;
        let (hosts, pass) = run.log.with_state(|state| {
            let has_run = |opening: &&StepOpening| match kind {
                GroundKind::Result => {
                    !opening.seen.is_empty()
                        && (is_current || opening.outcome.as_ref().is_some_and(StepOutcome::is_good))
                }
                _ => has_passed(opening),
            };
            let opening = opening(state, self.at, step).filter(has_run)?;
            let has_left = |host: &String| {
                let order = |path: &str, pass: &[u32]| walk_order(&run.plan.runbook, path, pass);
                state.left().iter().filter(|left| left.host == *host).any(|left| {
                    let left_at = order(&left.step, &left.pass);
                    // a retry comes back to a host that has since failed further on
                    let is_back = self.hosts.contains(host) && left_at > order(&self.step.path, &self.at.pass);
                    let has_come_back = !step.encloses(&left.step) && left_at < order(&step.path, &opening.pass);
                    !is_back && !has_come_back
                })
            };
            let seen: HashSet<Option<&String>> = opening.seen.keys().map(|(_, host)| host.as_ref()).collect();
            let has_no_result = |host: &String| {
                !seen.contains(&Some(host)) && !seen.contains(&None) || is_current && self.hosts.contains(host)
            };
            let mut hosts = opening.hosts.clone();
            // later batches have no result yet, though an earlier guard may have been judged there in this step
            if is_current && (step.flow.rolling.is_some() || step.flow.parallel.is_some()) {
                hosts.truncate(hosts.iter().rposition(|host| self.hosts.contains(host)).unwrap_or(hosts.len()));
            }
            hosts.retain(|host| !(has_left(host) || matches!(kind, GroundKind::Result) && has_no_result(host)));
            Some((hosts, opening.pass.clone()))
        })?;
        let mut texts = texts_of(step, kind);
        // a guard with a probe may have come to apply; the refusal of an inspection speaks for its own outputs
        let when: Vec<&dyn AnyText> = step.when.iter().map(|expression| expression as &dyn AnyText).collect();
        let is_inspection = |source: &&Step| source.inspection().is_some();
        if matches!(kind, GroundKind::Guards) && !self.sources(step, &when, &[]).iter().any(is_inspection) {
            texts.extend(when);
        }
        let sources = self.sources(step, &texts, &given_up_targets(step));
        let at = self.at.with(self.at.scope.around(&step.path).renamed(self.marks_for_guard(step)));
        let mut ground = Ground { step, at, hosts, pass, kind, aged: Vec::new(), age: Duration::ZERO, sources };
        ground.age = run.progress.gaps.age(&step.path, &ground.key());
        ground.aged = self.aged_readings(step, self.readings(&ground.sources, &ground.pass));
        Some(ground)
    }

    /// The readings from which the coming steps have their hosts, items and values.
    fn coming(&self) -> Option<Ground<'a>> {
        let step = self.step;
        let mut read = HashSet::new();
        for (_, later) in self.coming_steps() {
            let picks: Vec<&str> = self.book_of(later).picks().map(|(_, pick)| pick.name.value.as_str()).collect();
            read.extend(self.sources_of_change(later, &picks).into_iter().map(|source| &source.path));
        }
        let mut sources = self.run.plan.runbook.leading_to(step);
        sources.retain(|source| read.contains(&source.path));
        // an inspection describes a cluster as it was before the run began to work on it
        let is_outrun = |reading: &Step| {
            let changes = self.changes(self.position(&reading.path), &[]);
            reading.inspection().is_some() && changes.iter().any(|change| !self.is_strict() || self.disturbs(change))
        };
        let readings = sources.iter().copied().filter(|source| is_repeatable(source) && !is_outrun(source));
        let (rewritten, others): (Vec<_>, Vec<_>) = readings.partition(|reading| self.is_rewritten(reading));
        let aged = [rewritten, self.aged_readings(step, others)].concat();
        let kind = GroundKind::Coming;
        let pass = self.at.pass.clone();
        (!sources.is_empty()).then(|| Ground {
            step,
            at: self.at.same(),
            hosts: Vec::new(),
            pass,
            kind,
            sources,
            aged,
            age: Duration::ZERO,
        })
    }

    /// The steps from which a change has its values, also those in the content of a file.
    pub(super) fn sources_of_change(&self, step: &'a Step, picked: &[&str]) -> Vec<&'a Step> {
        let mut sources = self.sources(step, &texts_of(step, GroundKind::Coming), picked);
        if step.writes_files() {
            let ids = plan::outputs_read_by(&self.at.scope.around(&step.path), step);
            sources.extend(self.book_of(step).with_sources(ids.iter().map(String::as_str).collect()));
        }
        sources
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
    fn sources(&self, step: &'a Step, texts: &[&'a dyn AnyText], picked: &[&str]) -> Vec<&'a Step> {
        let own = self.book_of(step).sources(texts, picked);
        let Some((user, uses, _)) = self.user_of(step) else { return own };
        let mut passed: Vec<&dyn AnyText> = Vec::new();
        for argument in texts.iter().flat_map(|text| names_in(*text, "params")).filter_map(|name| uses.params.get(name))
        {
            argument.data.texts(&mut |text| passed.push(text));
        }
        let outer = self.sources(user, &passed, &[]);
        if outer.is_empty() { own } else { [outer, vec![user], own].concat() }
    }

    /// The readings among these steps that can be repeated. One from before a change describes the past, if a later one follows it.
    pub(super) fn readings(&self, sources: &[&'a Step], pass: &[u32]) -> Vec<&'a Step> {
        let mut readings: Vec<&Step> = sources.iter().copied().filter(|source| is_repeatable(source)).collect();
        if let [first, .., last] = readings[..] {
            let changes = self.changes(self.position(&first.path), pass);
            let last = self.position(&last.path);
            let latest = changes.iter().map(|change| self.position(&change.step.path)).filter(|at| *at < last).max();
            readings.retain(|reading| Some(self.position(&reading.path)) > latest);
        }
        readings
    }

    fn aged_readings(&self, step: &Step, mut readings: Vec<&'a Step>) -> Vec<&'a Step> {
        readings.retain(|reading| {
            let age = self.run.progress.gaps.age(&reading.path, &step.path);
            if reading.inspection().is_some() { age >= INSPECT_AFTER } else { !age.is_zero() }
        });
        readings
    }

    pub(super) fn has_aged(&self, ground: &Ground<'_>) -> bool {
        match ground.kind {
            // the refusal of an inspection speaks for the steps that follow its advice
            GroundKind::End => !ground.aged.is_empty() && !ground.reads_advice(),
            GroundKind::Backup => !self.old_copies(ground).is_empty(),
            _ => !ground.aged.is_empty() || !ground.age.is_zero() && ground.guards().into_iter().any(is_live),
        }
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
