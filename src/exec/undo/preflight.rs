//! Prepares the undo of a run: finds obstacles, and stops units with an unknown outcome.

use std::time::Duration;

use crate::outputs;
use crate::position::WalkPosition;
use crate::stop::Halt;
use crate::units::lost_terminal;
use refloat_action::fleet::Placement;
use refloat_action::{Action, PreparedAction};
use refloat_base::digest::Digest;
use refloat_base::ids::UnitKey;
use refloat_base::reason::ReasonCode;
use refloat_base::task::join_all;
use refloat_event::{Outcome, RunState, UnitPhase, UnitState};
use refloat_journal::JournalError;
use refloat_runbook::{Step, StepBody, UndoEntry, UndoStrategy};
use refloat_transport::{FencedUnit, HostCommand, LinkError};

use super::order::UndoBatch;
use super::{Left, Undoer, numbered};

/// Time for a stopped unit to exit before it is killed.
const GRACE: Duration = Duration::from_secs(5);

/// Tests whether one of these units has a backup in the runner's folder.
const KEPT: &str = r#"r=$_root/$1; shift; for k; do [ ! -e "$r/$k.kept" ] || exit 0; done; exit 1"#;

/// Why a step cannot be undone on a host.
#[derive(Debug, thiserror::Error)]
pub(crate) enum UndoError {
    #[error("the host is unreachable")]
    Unreachable,
    #[error("nothing was prepared")]
    Unprepared,
    #[error("{0}")]
    Render(String),
    #[error("the step has changed since it ran")]
    Changed,
    #[error("`{0}` cannot be undone automatically")]
    NotAutomatic(&'static str),
    #[error(transparent)]
    Link(#[from] LinkError),
    #[error(transparent)]
    Journal(#[from] JournalError),
}

/// Returns the applied units whose outcome is unknown, unless they are undone.
pub(crate) fn unresolved_units(state: &RunState) -> impl Iterator<Item = &UnitState> {
    let applied = state.units().filter(|unit| unit.start.unit.phase == UnitPhase::Apply && unit.is_unresolved());
    applied.filter(|unit| !state.is_undone(&unit.start.unit))
}

impl Undoer<'_> {
    /// Describes the remaining undo entries at a placement; `None` if the step stays as it is.
    pub(crate) fn describe(
        &self,
        at: &WalkPosition,
        back: &UndoBatch<'_>,
        placement: &Placement,
        since: &[UnitKey],
    ) -> Option<String> {
        let step = back.step;
        let UndoStrategy::List(entries) = &step.undo else { return None };
        let ready = |step: &Step| match &step.body {
            StepBody::Action(action) => at.prepare(&**action, step, std::slice::from_ref(placement)).ok()?.pop(),
            _ => None,
        };
        let open = numbered(entries)
            .filter(|(number, _)| back.repeats() || !self.is_undone(at, back, placement, *number, since));
        let lines = open.filter_map(|(_, entry)| match entry {
            UndoEntry::Auto => back.for_undo(ready(step)?).undoes(),
            UndoEntry::Step(entry) => Some(ready(entry)?.summary()),
        });
        let lines: Vec<String> = lines.collect();
        (!lines.is_empty() || !step.undo.is_auto()).then(|| lines.join("; then "))
    }

    /// Renders the action's own undo, with its summary.
    pub(crate) fn prepare(
        &self,
        at: &WalkPosition,
        action: &dyn Action,
        back: &UndoBatch<'_>,
        placement: &Placement,
        keys: &[UnitKey],
    ) -> Result<(Box<dyn PreparedAction>, String), UndoError> {
        if let Some(Err(error)) = self.hosts.links.get(&placement.executor) {
            return Err(error.clone().into());
        }
        let prepared = at.prepare(action, back.step, std::slice::from_ref(placement));
        let ready = match prepared.map(|mut all| all.pop()) {
            Ok(Some(ready)) => back.for_undo(ready),
            Ok(None) => return Err(UndoError::Unprepared),
            Err(Halt::Stop(stop)) => return Err(UndoError::Render(stop.reason.text)),
            Err(Halt::Journal(error)) => return Err(error.into()),
        };
        let now = Digest::of(ready.body());
        let same = |state: &RunState| keys.iter().filter_map(|key| state.unit(key)).all(|unit| unit.start.body == now);
        if !self.log.with_state(same) {
            return Err(UndoError::Changed);
        }
        // a service that was started meanwhile, as by a reboot, has made new data where the old was
        let is_under_service = !self.guards.standing_stops(back.step, &[&placement.executor]).is_empty();
        let suffix = format!(".undone-{}", self.log.run());
        let ready = if is_under_service { ready.setting_aside(&suffix).unwrap_or(ready) } else { ready };
        match ready.undoes() {
            Some(what) => Ok((ready, what)),
            None => Err(UndoError::NotAutomatic(action.key())),
        }
    }

    /// The hosts on which something cannot be undone, and why.
    pub(crate) async fn obstacles(&self, at: &WalkPosition, backs: &[UndoBatch<'_>]) -> Left {
        let mut left = Left::new();
        for back @ UndoBatch { step, placements, .. } in backs {
            let step = *step;
            let at = &back.place(at, self.loops);
            let mut copies = Vec::new();
            for (placement, keys) in placements {
                let UndoStrategy::List(entries) = &step.undo else { continue };
                let auto = numbered(entries).find(|(_, entry)| matches!(entry, UndoEntry::Auto));
                let why = match &step.body {
                    // check the backup only if an interrupted undo has not yet used it
                    StepBody::Action(action)
                        if auto.is_some_and(|(n, _)| !self.is_undone(at, back, placement, n, keys)) =>
                    {
                        copies.push((placement, keys));
                        self.prepare(at, &**action, back, placement, keys).err()
                    }
                    _ => match self.hosts.links.get(&placement.executor) {
                        Some(Err(error)) => Some(error.clone().into()),
                        _ => None,
                    },
                };
                if let Some(why) = why {
                    left.entry(placement.subject.clone()).or_insert_with(|| format!("{}: {why}", step.path));
                }
            }
            copies.retain(|(placement, _)| !left.contains_key(&placement.subject));
            let asked = copies.iter().map(|(placement, keys)| {
                let user = at.user(step, placement);
                self.has_backup(placement, keys, user)
            });
            let asked = join_all(asked).await;
            for ((placement, _), _) in copies.iter().zip(asked).filter(|(_, keeps)| !keeps) {
                let why = format!("{}: the host no longer has the backup", step.path);
                left.entry(placement.subject.clone()).or_insert(why);
                self.bare.lock().insert(placement.subject.clone());
            }
        }
        left
    }

    /// Whether a host still has the backups of these units.
    async fn has_backup(&self, placement: &Placement, keys: &[UnitKey], user: Option<String>) -> bool {
        let changed = |key: &&UnitKey| {
            let end = |state: &RunState| Some(state.unit(key)?.end.as_ref()?.outcome == Outcome::Changed);
            self.log.with_state(end).unwrap_or_default()
        };
        if !keys.iter().any(|key| changed(&key)) {
            return true;
        }
        let Some(link) = self.hosts.link(&placement.executor) else { return false };
        let words = std::iter::once(self.log.run().to_string()).chain(keys.iter().map(ToString::to_string));
        let ask = HostCommand { script: KEPT.to_owned(), argv: Some(words.collect()), user, ..HostCommand::default() };
        link.ask(&ask).await.is_ok_and(|answer| answer.exit == 0)
    }

    /// Ends units with an unknown outcome, on their hosts and in the journal, so that none runs during the undo. Skips
    /// the hosts in `left`.
    pub(crate) async fn settle(
        &self,
        at: &WalkPosition,
        state: &RunState,
        left: &mut Left,
    ) -> Result<(), JournalError> {
        let all = self.plan.runbook.all_steps();
        for unit in unresolved_units(state) {
            let of = &unit.start.unit;
            if left.contains_key(of.host()) {
                continue;
            }
            let Some(step) = all.iter().find(|step| step.path == of.step) else { continue };
            let placement = Placement { subject: of.host().to_owned(), executor: of.on.clone().unwrap_or_default() };
            let user = self.loops.place_of(at, step, of.item).user(step, &placement);
            let fenced = if step.flow.terminal {
                Ok(lost_terminal(self.log))
            } else {
                self.fence(unit, &placement, user.as_deref()).await
            };
            let outcome = fenced.unwrap_or_else(|why| {
                let reason = self.log.redactor().reason(ReasonCode::OutcomeUnknown, why.to_string());
                // it may still run there
                left.entry(placement.subject.clone()).or_insert(format!("{}: {why}", step.path));
                Outcome::Unknown { reason }
            });
            self.log.end(unit.start.key, outcome, outputs::none(self.log.redactor()), 0).await?;
        }
        Ok(())
    }

    /// Stops a unit on its host and returns its outcome. After an error it may still run.
    async fn fence(&self, unit: &UnitState, placement: &Placement, user: Option<&str>) -> Result<Outcome, UndoError> {
        let reason = |text: &str| self.log.redactor().redact(text);
        let failure = |code, text: &str| self.log.redactor().reason(code, text);
        let key = &unit.start.key;
        if unit.start.unit.on.is_none() {
            return Ok(Outcome::Skipped { reason: reason("the run is undone") });
        }
        let Some(link) = self.hosts.link(&placement.executor) else {
            return Err(UndoError::Unreachable);
        };
        link.worked_as(user);
        let restarted = unit.boot.as_ref().is_some_and(|boot| *boot != link.facts().boot_id);
        Ok(match link.fence(key, user).await? {
            FencedUnit::Running => {
                link.cancel(key, GRACE).await?;
                Outcome::Cancelled { reason: reason("stopped for the undo of the run") }
            }
            FencedUnit::Ended { exit: 0 } => Outcome::Changed,
            FencedUnit::Ended { exit } => {
                Outcome::Failed { reason: failure(ReasonCode::ActionFailed, &format!("exit {exit}")) }
            }
            // after a reboot the record may be lost
            FencedUnit::Never if !restarted => {
                Outcome::Unreachable { reason: failure(ReasonCode::NotStarted, "it never started there") }
            }
            FencedUnit::Never | FencedUnit::Lost => Outcome::Unknown {
                reason: failure(ReasonCode::OutcomeUnknown, "the host has no record of how it ended"),
            },
        })
    }
}
