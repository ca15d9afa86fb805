//! Asks the hosts about the work that an earlier process of the run has left.

use std::collections::HashMap;

use indexmap::{IndexMap, IndexSet};

use crate::position::WalkPosition;
use crate::stop::{RunStop, StopKind};
use refloat_action::RerunEffect;
use refloat_action::fleet::Placement;
use refloat_base::reason::ReasonCode;
use refloat_base::task::join_all;
use refloat_event::{Outcome, StepStage, Unit, UnitPhase, UnitState};
use refloat_runbook::{Step, StepBody};
use refloat_transport::{HostCommand, LinkError};

use super::Preflight;

/// Exits with [`TIDIED`] if a run has no records. They are created with its lock, and removed at its end.
const RECORDS: &str = "[ -d \"$_root/$1\" ] && [ ! -e \"$_root/$1/over\" ] || exit 3";

const TIDIED: i32 = 3;

impl Preflight<'_> {
    /// Stops a run that the journal has as interrupted while its hosts say that it has ended, as after a restore of the
    /// journal. Nothing on the hosts would keep its steps from running twice.
    pub(crate) async fn ended_elsewhere(&self) -> Option<(String, RunStop)> {
        let state = &self.memory?.state;
        let steps: HashMap<&str, &Step> =
            self.plan.runbook.all_steps().into_iter().map(|step| (step.path.as_str(), step)).collect();
        let effect = |unit: &UnitState| match &steps.get(unit.start.unit.step.as_str())?.body {
            StepBody::Action(action) if unit.start.unit.phase == UnitPhase::Apply => Some(action.effect()),
            _ => None,
        };
        let acts = |unit: &UnitState| effect(unit).is_some_and(|effect| effect != RerunEffect::Reads);
        let outcome = |step: &Step| {
            let known = state.step(&step.path, UnitPhase::Apply)?;
            if let StepStage::Closed { outcome, .. } = &known.stage {
                return Some(outcome.is_good());
            }
            // a resume opens a failed step again, but only new work makes new records: until then the earlier end stands
            let (outcome, units) = known.reopened.as_ref()?;
            (!state.units().skip(*units).any(acts)).then(|| outcome.is_good())
        };
        // a process that was killed during cleanup had no steps left to start
        let pending = self.plan.runbook.steps.iter().find(|step| outcome(step) != Some(true));
        let pending = pending.filter(|step| outcome(step).is_none());
        let changes = |unit: &&UnitState| pending.is_some() && acts(unit);
        let in_doubt = |unit: &UnitState| {
            unit.is_unresolved() && effect(unit) == Some(RerunEffect::Once) && !state.is_undone(&unit.start.unit)
        };
        let mut hosts: IndexMap<&str, Vec<&UnitState>> = IndexMap::new();
        for unit in state.unsettled_units().filter(changes).chain(state.units().filter(|unit| in_doubt(unit))) {
            let on = unit.start.unit.on.as_deref().filter(|on| self.plan.inventory.host(on).is_some());
            // a reboot may lose records; each unit checks for that itself
            let boot = on.and_then(|on| self.hosts.link(on)).map(|link| &link.facts().boot_id);
            if let (Some(on), true) = (on, boot.is_some() && boot == unit.boot.as_ref()) {
                hosts.entry(on).or_default().push(unit);
            }
        }
        let has_acted = |host: &str| {
            let mut there = state.units().filter(|unit| unit.start.unit.on.as_deref() == Some(host));
            there.any(|unit| {
                let is_done =
                    unit.end.as_ref().is_some_and(|end| matches!(end.outcome, Outcome::Ok | Outcome::Changed));
                is_done && acts(unit)
            })
        };
        // a host that missed the lock may never have had records
        hosts.retain(|host, _| !state.missed_lock(host) || has_acted(host));
        let run = self.log.run();
        let ask = HostCommand { call: "claimed", argv: Some(vec![run.to_string()]), ..HostCommand::script(RECORDS) };
        let asked: Vec<_> = hosts.keys().filter_map(|host| self.hosts.link(host)).map(|link| link.ask(&ask)).collect();
        let mut answers = self.cancel.unless_stopped(join_all(asked)).await.ok()?.into_iter();
        hosts.retain(|_, _| answers.next().is_some_and(|answer| answer.is_ok_and(|answer| answer.exit == TIDIED)));
        let first = &hosts.values().flatten().next()?.start.unit;
        self.bare.lock().extend(hosts.keys().map(|host| (*host).to_owned()));
        let names = hosts.keys().copied().collect::<Vec<_>>().join(", ");
        let why = format!(
            "the journal has this run as interrupted, but its records on {names} are gone: it has ended there. If the \
             journal was restored from a backup, later steps may have run as well"
        );
        let doubtful = hosts.values().flatten().filter(|unit| in_doubt(unit));
        let marks: IndexSet<String> = doubtful.map(|unit| format!(" --mark {}=ok", unit.start.unit.name())).collect();
        let marks: String = marks.into_iter().collect();
        let stop = RunStop::new(StopKind::Unknown, ReasonCode::Conflict, why).next(format!("check on {names} which steps took effect")).next(
            format!("to run the remaining steps all the same, with --skip for those that have run: refloat resume {run}{marks}"),
        );
        Some((pending.map_or(&first.step, |step| &step.path).clone(), stop))
    }

    /// Tells the links which users earlier processes worked as, so that their files are removed at the end.
    pub(crate) fn restore_users(&self, at: &WalkPosition) {
        let Some(memory) = &self.memory else { return };
        let steps: HashMap<&str, &Step> =
            self.plan.runbook.all_steps().into_iter().map(|step| (step.path.as_str(), step)).collect();
        for unit in memory.state.units().map(|unit| &unit.start.unit) {
            let (Some(step), Some(on)) = (steps.get(unit.step.as_str()), &unit.on) else { continue };
            let placement = Placement { subject: unit.host().to_owned(), executor: on.clone() };
            let user = self.loops.place_of(at, step, unit.item).user(step, &placement);
            if let (Some(user), Some(link)) = (user, self.hosts.link(on)) {
                link.worked_as(Some(&user));
            }
        }
    }

    /// Stops a run if an earlier process left units without an outcome on hosts that are now unreachable.
    pub(crate) fn unreachable_work(&self) -> Option<(String, RunStop)> {
        let state = &self.memory?.state;
        let in_hand = |unit: &&UnitState| {
            let of = &unit.start.unit;
            unit.is_unresolved() && state.step(&of.step, of.phase).is_some_and(|step| !step.stage.is_closed())
        };
        let cut = state.units().filter(in_hand);
        let missing: Vec<(&UnitState, &LinkError)> = cut
            .filter_map(|unit| {
                let of = &unit.start.unit;
                Some((unit, self.hosts.links.get(of.on.as_deref().unwrap_or(of.host()))?.as_ref().err()?))
            })
            .collect();
        let (first, error) = missing.first()?;
        let run = self.log.run();
        let list = |words: fn(&Unit) -> String| {
            let all: IndexSet<String> = missing.iter().map(|(unit, _)| words(&unit.start.unit)).collect();
            all.into_iter().collect::<Vec<_>>().join(", ")
        };
        let units = list(|unit| format!("`{}` on {}", unit.step, unit.host()));
        let hosts = list(|unit| unit.on.clone().unwrap_or_else(|| unit.host().to_owned()));
        let why = format!("the outcome of {units} is unknown, and cannot be asked for now: {error}");
        let first = &first.start.unit;
        let mark = format!("--mark {}", first.name());
        let stop = RunStop::new(StopKind::Unknown, ReasonCode::OutcomeUnknown, why)
            .next(format!("when {hosts} can be reached: refloat resume {run}"))
            .next(format!(
                "if that never happens, set each outcome yourself: refloat resume {run} {mark}=ok (or =failed)"
            ));
        let stop = stop.on(missing.iter().map(|(unit, _)| unit.start.unit.host().to_owned()));
        Some((first.step.clone(), stop))
    }
}
