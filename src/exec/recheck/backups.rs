//! Repeats a backup whose data may have moved on, under a new name: its `run.id` gets a `+` for each earlier copy.

use std::time::Duration;

use indexmap::IndexMap;

use super::Recheck;
use super::gaps::LONG;
use super::grounds::Ground;
use super::verdict::{Doubt, Finding};
use crate::run::Run;
use crate::units::Attempt;
use crate::walk::halt::{Halt, StopKind};
use crate::walk::place::{Place, Redo};
use refloat_action::Service;
use refloat_action::guard::Guard;
use refloat_event::{Outcome, Phase, RunState, Unit, UnitState};
use refloat_plan::View;
use refloat_runbook::{Body, Step};
use refloat_template::AnyText;

/// The last copy that a backup has made on a host, before a gap.
pub(super) struct OldCopy {
    unit: UnitState,
    age: Duration,
    /// The last attempt to make one, which may have failed.
    attempt: u32,
}

fn has_copied(state: &RunState, unit: &UnitState) -> bool {
    let outcome = unit.end.as_ref().map(|end| &end.outcome);
    matches!(outcome, Some(Outcome::Ok | Outcome::Changed)) && !state.is_undone(&unit.start.unit)
}

impl Run {
    /// The place at which these attempts of a step act. A backup gets a name that its earlier copies do not have.
    pub(crate) fn named_for<'a>(&self, at: &Place, step: &Step, attempts: impl Iterator<Item = &'a Attempt>) -> Place {
        let copies = self.log.with_state(|state| {
            let earlier = |unit: &Unit| {
                let units = (1..unit.attempt).filter_map(|attempt| state.unit(&Unit { attempt, ..unit.clone() }.key()));
                units.filter(|unit| has_copied(state, unit)).count()
            };
            attempts.map(|attempt| earlier(&attempt.unit)).max().unwrap_or_default()
        });
        if copies > 0 && self.plan.runbook.is_backup(step) { at.with(at.scope.renamed(copies)) } else { at.same() }
    }
}

impl<'a> Recheck<'a> {
    /// The copies of a backup that may lack writes.
    pub(super) fn old_copies(&self, ground: &Ground<'_>) -> Vec<OldCopy> {
        let run = self.run;
        run.log.with_state(|state| {
            let known = state.step(&ground.step.path, Phase::Apply);
            let keys = known.into_iter().flat_map(|known| known.openings_in(&ground.pass)).flat_map(|it| &it.units);
            let mut made: Vec<_> = keys.filter_map(|key| state.unit(key)).filter(|it| has_copied(state, it)).collect();
            made.sort_by_key(|unit| unit.start.unit.attempt);
            let last: IndexMap<Unit, &UnitState> =
                made.into_iter().map(|unit| (unit.start.unit.done(), unit)).collect();
            let old = last.into_values().filter_map(|unit| {
                let index = state.place_of(&unit.start.key)?;
                let age = run.progress.gaps.age_of_unit(index);
                let attempt = state.last_attempt(&unit.start.unit)?.start.unit.attempt;
                let is_old = !age.is_zero() && !self.is_at_rest(state, ground.step, unit.start.unit.host(), index);
                is_old.then(|| OldCopy { unit: unit.clone(), age, attempt })
            });
            old.collect()
        })
    }

    /// Whether the run itself has taken the data of a host out of service: by a checked stop before the copy with this index,
    /// or by a later step that moves files or manages a service.
    fn is_at_rest(&self, state: &RunState, backup: &Step, host: &str, index: usize) -> bool {
        let (before, after) = self.all.split_at(self.position(&backup.path));
        let acted = |step: &&Step| {
            let keys = state.step(&step.path, Phase::Apply).into_iter().flat_map(|known| &known.units);
            let there = keys.filter_map(|key| state.unit(key)).filter(|unit| unit.start.unit.host() == host);
            there.filter(|unit| has_copied(state, unit)).filter_map(|unit| state.place_of(&unit.start.key)).max()
        };
        let service = |step: &'a Step| if let Body::Action(action) = &step.body { action.as_service() } else { None };
        let mut stops = before.iter().filter(|step| service(step).is_some_and(Service::checks_stopped));
        let mut later = after.iter().filter(|step| service(step).is_some() || step.body.key() == "move");
        stops.any(|stop| acted(stop).is_some_and(|stopped| stopped < index)) || later.any(|step| acted(step).is_some())
    }

    /// Whether the name of a backup's copy has the ID of the run.
    fn can_rename(ground: &Ground<'_>, host: &str) -> bool {
        let mut texts: Vec<&dyn AnyText> = Vec::new();
        for probe in ground.step.backed_up.iter().filter_map(Guard::probe) {
            probe.texts(&mut |text| texts.push(text));
        }
        if let (true, Body::Action(action)) = (texts.is_empty(), &ground.step.body) {
            action.texts(&mut |text| texts.push(text));
        }
        let (first, second) = (&ground.at.scope, &ground.at.scope.renamed(1));
        let value = |text: &dyn AnyText, scope| text.try_out(&View::new(scope, Some(host), None)).ok();
        texts.iter().any(|text| value(*text, first) != value(*text, second))
    }

    /// Doubts an old backup that cannot be repeated, since its name is fixed.
    pub(super) fn judge_backup(&self, ground: &Ground<'a>) -> Option<Finding<'a>> {
        let key = |copy: &OldCopy| copy.unit.start.key.to_string();
        let mut copies = self.old_copies(ground);
        copies.retain(|copy| {
            let is_fixed = !Self::can_rename(ground, copy.unit.start.unit.host());
            is_fixed && copy.age >= LONG && !self.run.progress.gaps.is_settled(&key(copy))
        });
        let hosts: Vec<&str> = copies.iter().map(|copy| copy.unit.start.unit.host()).collect();
        let text = format!(
            "The backup \"{}\" of {} is from {}, and lacks all writes since.\n  Its name has no run.id, so a new one would \
             overwrite it. Make a backup by hand first.",
            ground.step.heading(),
            hosts.join(", "),
            copies.first()?.unit.started.rfc3339(),
        );
        Some(Finding::Doubt(Doubt { keys: copies.iter().map(key).collect(), text }))
    }

    /// Runs the old backups among these grounds again.
    pub(super) async fn save_again(&self, grounds: &[Ground<'a>]) -> Result<(), Halt> {
        for ground in grounds.iter().filter(|ground| !ground.is_condition && ground.step.changes_hosts()) {
            // the first round may only finish an attempt that an earlier process began
            for _ in 0..2 {
                let mut copies = self.old_copies(ground);
                copies.retain(|copy| Self::can_rename(ground, copy.unit.start.unit.host()));
                if !copies.is_empty() {
                    self.save(ground, &copies).await?;
                }
            }
        }
        Ok(())
    }

    async fn save(&self, ground: &Ground<'a>, copies: &[OldCopy]) -> Result<(), Halt> {
        let (step, run) = (ground.step, self.run);
        let text =
            format!("the data may have moved on since \"{}\": saving it again; the first copy stays", step.heading());
        run.note(Some(self.step), text).await?;
        let redo = Redo {
            steps: [step.path.clone()].into(),
            units: copies.iter().map(|copy| (copy.unit.start.unit.done(), copy.attempt)).collect(),
            saves: true,
            ..Redo::default()
        };
        let hosts: Vec<&str> = copies.iter().map(|copy| copy.unit.start.unit.host()).collect();
        let place = run.progress.loops.place_of(self.at, step, self.at.scope.index());
        let place = place.back_at(step, &ground.pass, &hosts).doing_again(redo);
        Box::pin(run.step(&place, step)).await.map_err(|(_, halt)| match halt {
            Halt::Stop(mut stop) if !matches!(stop.kind, StopKind::Unknown | StopKind::Cancelled) => {
                let resume = format!("refloat resume {} --retry-failed", run.log.run());
                stop.kind = StopKind::Unready;
                let why = format!("cannot save the data again: {}", stop.reason);
                let anyway =
                    format!("to go on with the old copy, and lose the writes since: {resume} --skip {}", step.path);
                stop.saying(why).next(format!("fix the cause, then: {resume}")).next(anyway).into()
            }
            halt => halt,
        })
    }
}
