//! Repeats a backup whose data may have moved on, under a new name: its `run.id` gets a `+` for each earlier copy.

use std::collections::HashMap;
use std::time::Duration;

use indexmap::IndexMap;

use crate::decide::attempt::Attempt;
use crate::position::{RedoWork, WalkPosition};
use crate::progress::gaps::LONG;
use crate::run::Run;
use crate::stop::{Halt, RunStop, StopKind};
use refloat_action::ServiceAction;
use refloat_action::guard::Guard;
use refloat_base::hooks::is_hook;
use refloat_base::reason::ReasonCode;
use refloat_event::{Outcome, RunState, Unit, UnitPhase, UnitState};
use refloat_plan::HostValues;
use refloat_runbook::{Step, StepBody};
use refloat_template::AnyText;

use super::Recheck;
use super::copy_names::{makes_folder, makes_source, moves_source, uses_copy};
use super::grounds::{Ground, GroundKind};
use super::verdict::{Doubt, Finding};

/// The last copy that a backup has made on a host, before a gap.
pub(super) struct OldCopy {
    unit: UnitState,
    age: Duration,
}

impl OldCopy {
    fn host(&self) -> &str {
        self.unit.start.unit.host()
    }
}

fn has_copied(state: &RunState, unit: &UnitState) -> bool {
    let outcome = unit.end.as_ref().map(|end| &end.outcome);
    matches!(outcome, Some(Outcome::Ok | Outcome::Changed)) && !state.is_undone(&unit.start.unit)
}

/// The number of copies that a unit has made before this attempt.
fn copies_before(state: &RunState, unit: &Unit) -> usize {
    let units = (1..unit.attempt).filter_map(|attempt| state.unit(&Unit { attempt, ..unit.clone() }.key()));
    units.filter(|unit| has_copied(state, unit)).count()
}

/// The last units with which a step has succeeded in a pass.
fn last_copies<'s>(state: &'s RunState, step: &Step, pass: &[u32]) -> Vec<&'s UnitState> {
    let openings = state.step(&step.path, UnitPhase::Apply).into_iter().flat_map(|known| &known.openings);
    let keys = openings.filter(|opening| pass.starts_with(&opening.pass)).flat_map(|opening| &opening.units);
    let mut made: Vec<_> = keys.filter_map(|key| state.unit(key)).filter(|unit| has_copied(state, unit)).collect();
    made.sort_by_key(|unit| unit.start.unit.attempt);
    let last: IndexMap<Unit, &UnitState> = made.into_iter().map(|unit| (unit.start.unit.done(), unit)).collect();
    last.into_values().collect()
}

impl Run {
    /// The place at which these attempts of a step act. A backup gets a name that its earlier copies do not have.
    pub(crate) fn named_for<'a>(
        &self,
        at: &WalkPosition,
        step: &Step,
        attempts: impl Iterator<Item = &'a Attempt>,
    ) -> WalkPosition {
        let own = || {
            let copies = self.log.with_state(|state| attempts.map(|attempt| copies_before(state, &attempt.unit)).max());
            copies.filter(|copies| *copies > 0 && self.plan.runbook.is_backup(step))
        };
        at.with(at.scope.renamed(at.redo.copies.or_else(own).unwrap_or_default()))
    }
}

impl<'a> Recheck<'a> {
    /// The copies of a backup that may lack writes.
    pub(super) fn old_copies(&self, ground: &Ground<'_>) -> Vec<OldCopy> {
        let run = self.run;
        run.log.with_state(|state| {
            let old = last_copies(state, ground.step, &ground.pass).into_iter().filter_map(|unit| {
                let index = state.place_of(&unit.start.key)?;
                let age = run.progress.gaps.age_of_unit(index);
                let is_old = !age.is_zero() && !self.is_at_rest(state, ground.step, unit.start.unit.host(), index);
                is_old.then(|| OldCopy { unit: unit.clone(), age })
            });
            old.collect()
        })
    }

    /// Whether the run itself has taken the data of a host out of service: by a checked stop before the copy with this index,
    /// by a later stop that no start has followed, by moving the data away, or by its last irreversible step.
    fn is_at_rest(&self, state: &RunState, backup: &Step, host: &str, index: usize) -> bool {
        let (before, after) = self.all.split_at(self.position(&backup.path));
        let acted = |step: &&Step| {
            let keys = state.step(&step.path, UnitPhase::Apply).into_iter().flat_map(|known| &known.units);
            let there = keys.filter_map(|key| state.unit(key)).filter(|unit| unit.start.unit.host() == host);
            there.filter(|unit| has_copied(state, unit)).filter_map(|unit| state.place_of(&unit.start.key)).max()
        };
        let service =
            |step: &'a Step| if let StepBody::Action(action) = &step.body { action.as_service() } else { None };
        let mut stops = before.iter().filter(|step| service(step).is_some_and(ServiceAction::checks_stopped));
        let last = after[1..].iter().rfind(|step| step.is_irreversible()).filter(|step| !step.flow.has_items());
        let is_stopped = || {
            let newest =
                after.iter().filter_map(|step| Some((acted(step)?, service(step)?))).max_by_key(|(place, _)| *place);
            newest.is_some_and(|(_, service)| service.runs() == Some(false))
        };
        let mut moves = after.iter().filter(|step| step.body.key() == "move" && acted(step).is_some());
        stops.any(|stop| acted(stop).is_some_and(|stopped| stopped < index))
            || is_stopped()
            || moves.any(|step| moves_source(step, backup))
            || last.is_some_and(|step| acted(step).is_some())
    }

    /// Whether each name of a backup's copy changes with the ID of the run.
    fn can_rename(ground: &Ground<'_>, host: &str) -> bool {
        let first = &ground.at.scope;
        let second = &ground.at.scope.renamed(1);
        let differs = |text: &dyn AnyText| {
            let [first, second] =
                [first, second].map(|scope| text.try_out(&HostValues::new(scope, Some(host), None)).ok());
            first != second
        };
        let mut probes = ground.step.backed_up.iter().filter_map(Guard::probe).peekable();
        let mut is_renamed = false;
        if let (None, StepBody::Action(action)) = (probes.peek(), &ground.step.body) {
            action.texts(&mut |text| is_renamed |= differs(text));
            return is_renamed;
        }
        probes.all(|probe| {
            is_renamed = false;
            probe.texts(&mut |text| is_renamed |= differs(text));
            is_renamed
        })
    }

    /// The other actions so far that belong to a backup, before it and after it.
    fn companions(&self, ground: &Ground<'_>) -> (Vec<&'a Step>, Vec<&'a Step>) {
        let backup = ground.step;
        let book = &self.run.plan.runbook;
        let has_run =
            |step: &&Step| self.run.log.with_state(|state| !last_copies(state, step, &ground.pass).is_empty());
        let earlier = self.all[..self.position(&self.step.path)].iter().copied();
        let steps = earlier.filter(|step| step.changes_hosts() && !book.is_backup(step) && !is_hook(&step.path));
        let (mut before, mut after): (Vec<_>, Vec<_>) =
            steps.filter(has_run).partition(|step| self.position(&step.path) < self.position(&backup.path));
        before.retain(|step| makes_folder(step, backup) || makes_source(step, backup));
        after.retain(|step| uses_copy(step, backup));
        (before, after)
    }

    /// Says why a backup cannot be made again on a host.
    fn obstacle(&self, ground: &Ground<'_>, host: &str) -> Option<String> {
        if !Self::can_rename(ground, host) {
            return Some("A new one would overwrite it, since its name does not change with run.id".to_owned());
        }
        let (before, after) = self.companions(ground);
        let command = before.into_iter().chain(after).find(|step| !["directory", "copy"].contains(&step.body.key()))?;
        Some(format!("A new one needs \"{}\" too, which has no `backed_up`, and is not run twice", command.heading()))
    }

    /// Doubts an old backup that cannot be made again.
    pub(super) fn judge_backup(&self, ground: &Ground<'a>) -> Option<Finding<'a>> {
        let key = |copy: &OldCopy| copy.unit.start.key.to_string();
        let mut copies = self.old_copies(ground);
        copies.retain(|copy| {
            copy.age >= LONG
                && !self.run.progress.gaps.is_settled(&key(copy))
                && self.obstacle(ground, copy.host()).is_some()
        });
        let first = copies.first()?;
        let text = format!(
            "The backup \"{}\" of {} is from {}, and lacks all writes since.\n  {}. Make a backup by hand first.",
            ground.step.heading(),
            copies.iter().map(OldCopy::host).collect::<Vec<_>>().join(", "),
            first.unit.started.rfc3339(),
            self.obstacle(ground, first.host())?,
        );
        Some(Finding::Doubt(Doubt { keys: copies.iter().map(key).collect(), text }))
    }

    /// The old copies of a ground that can be made again.
    fn due_copies(&self, ground: &Ground<'_>) -> Vec<OldCopy> {
        let mut copies = if matches!(ground.kind, GroundKind::Backup) { self.old_copies(ground) } else { Vec::new() };
        copies.retain(|copy| self.obstacle(ground, copy.host()).is_none());
        copies
    }

    /// Whether a guard checks a copy that is about to be made again. It is then judged on the new one.
    pub(super) fn awaits_copy(&self, ground: &Ground<'_>, all: &[Ground<'_>]) -> bool {
        let is_due = |backup: &Ground<'_>| uses_copy(ground.step, backup.step) && !self.due_copies(backup).is_empty();
        all.iter()
            .any(|backup| is_due(backup) || backup.step.path == ground.step.path && !self.due_copies(backup).is_empty())
    }

    /// The number of `+` in the name of the newest copy that a guard checks.
    pub(super) fn marks_for_guard(&self, guard: &Step) -> usize {
        let backups = self.all.iter().filter(|step| !guard.passed_guards().is_empty() && uses_copy(guard, step));
        let marks = self.run.log.with_state(|state| {
            let copies = backups.flat_map(|backup| last_copies(state, backup, &self.at.pass));
            copies.map(|unit| copies_before(state, &unit.start.unit)).max()
        });
        marks.unwrap_or_default()
    }

    /// Makes the old backups among these grounds again, each with the steps that belong to it.
    pub(super) async fn save_again(&self, grounds: &[Ground<'a>]) -> Result<(), Halt> {
        for ground in grounds {
            let backup = ground.step;
            let copies = self.due_copies(ground);
            let hosts: Vec<&str> = copies.iter().map(OldCopy::host).collect();
            let count =
                |state: &RunState| copies.iter().map(|copy| copies_before(state, &copy.unit.start.unit) + 1).max();
            let Some(count) = self.run.log.with_state(count) else { continue };
            let text = format!(
                "the data may have moved on since \"{}\": saving it again; the first copy stays",
                backup.heading()
            );
            self.run.note(Some(self.step), text).await?;
            let (before, after) = self.companions(ground);
            for step in before.into_iter().chain([backup]).chain(after) {
                self.run.cancel.refuse_new_work().await?;
                let only = if step.path == backup.path { Some(&hosts[..]) } else { None };
                self.repeat(step, &ground.pass, only, count).await.map_err(|halt| self.not_saved(backup, halt))?;
            }
            let keys = |copies: &[OldCopy]| copies.iter().map(|copy| copy.unit.start.key).collect::<Vec<_>>();
            if keys(&self.due_copies(ground)) == keys(&copies) {
                return Err(self.not_saved(
                    backup,
                    RunStop::new(StopKind::Failed, ReasonCode::ActionFailed, "the step has made no copy").into(),
                ));
            }
            self.run.progress.gaps.saved();
        }
        Ok(())
    }

    /// Runs a finished step again, on all its hosts or `only` some, for the copy after so many.
    async fn repeat(&self, step: &Step, pass: &[u32], only: Option<&[&str]>, copies: usize) -> Result<(), Halt> {
        let run = self.run;
        let (mut units, pass) = run.log.with_state(|state| {
            let made = last_copies(state, step, pass);
            let last = made.iter().filter_map(|copy| state.last_attempt(&copy.start.unit));
            let units: HashMap<Unit, u32> =
                last.map(|attempt| (attempt.start.unit.done(), attempt.start.unit.attempt)).collect();
            let openings = state.step(&step.path, UnitPhase::Apply).into_iter().flat_map(|known| &known.openings);
            let opening = openings.rev().find(|opening| pass.starts_with(&opening.pass));
            (units, opening.map(|opening| opening.pass.clone()).unwrap_or_default())
        });
        units.retain(|unit, _| only.is_none_or(|only| only.contains(&unit.host())));
        let hosts: Vec<&str> = units.keys().map(Unit::host).collect();
        let place = run.progress.loops.place_in_pass(self.at, step, &pass, &hosts);
        let redo = RedoWork { steps: [step.path.clone()].into(), units, copies: Some(copies), ..RedoWork::default() };
        run.driver.walk_again(run, &place.doing_again(redo), step).await.map_err(|(_, halt)| halt)
    }

    fn not_saved(&self, backup: &Step, halt: Halt) -> Halt {
        match halt {
            Halt::Stop(mut stop) if !matches!(stop.kind, StopKind::Unknown | StopKind::Cancelled) => {
                let resume = format!("refloat resume {} --retry-failed", self.run.log.run());
                stop.kind = StopKind::Unready;
                let why = format!("cannot save the data again: {}", stop.reason);
                let anyway =
                    format!("to go on with the old copy, and lose the writes since: {resume} --skip {}", backup.path);
                stop.saying(why).next(format!("fix the cause, then: {resume}")).next(anyway).into()
            }
            halt => halt,
        }
    }
}
