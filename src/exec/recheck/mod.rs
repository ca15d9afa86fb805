//! Judges again what has allowed a change, if the run was interrupted or has waited for a person since.
//!
//! The *grounds* of a change are the guards, confirmations, picks and backups before it, back to the last point of no return.
//! After a [gap](crate::progress::gaps), a destructive run judges them before its next change, as long as an irreversible one is to come. Any other
//! resumed run judges only its symptoms, and only while none of its changes stands.
//!
//! New readings decide whether the run goes on. Its steps still use the values to which the operator has agreed, so a
//! question is asked again only if they would [do the same](coming) by the new readings.

mod backups;
mod blame;
mod choices;
mod coming;
mod consent;
mod copy_names;
mod grounds;
mod guards;
mod readings;
mod symptom;
mod verdict;

use crate::position::{WalkPosition, is_within};
use crate::run::Run;
use crate::stop::Halt;
use refloat_base::hooks::is_hook;
use refloat_base::ids::UnitKey;
use refloat_base::task::join_all;
use refloat_runbook::{RiskLevel, Step, StepBody};

use grounds::Ground;
use verdict::Finding;

/// One look at the grounds of a step.
struct Recheck<'a> {
    run: &'a Run,
    at: &'a WalkPosition,
    /// The step that is about to act, or to ask.
    step: &'a Step,
    /// The hosts on which it is about to act.
    hosts: &'a [String],
    /// Its units that the journal has as started, and their hosts have not.
    unstarted: &'a [UnitKey],
    /// All steps of the run, in order.
    all: Vec<&'a Step>,
}

impl Run {
    /// Judges the grounds of a change that have aged, asks about what is in doubt, and repeats old backups.
    pub(crate) async fn recheck(
        &self,
        at: &WalkPosition,
        step: &Step,
        hosts: &[String],
        unstarted: &[UnitKey],
    ) -> Result<(), Halt> {
        let gaps = &self.progress.gaps;
        let is_cleanup = || {
            let mut always = self.plan.runbook.around(step).into_iter().flat_map(|group| &group.flow.always);
            is_hook(&step.path) || always.any(|last| is_within(&step.path, &last.path))
        };
        // a duty asks its own guards
        if gaps.count() == 0 || at.late || at.redo.copies.is_some() || is_cleanup() {
            return Ok(());
        }
        let _turn = self.progress.rechecking.lock().await;
        let look = Recheck { run: self, at, step, hosts, unstarted, all: self.plan.runbook.all_steps() };
        // a question and a second backup are gaps too
        loop {
            let seen = gaps.count();
            let grounds = look.aged_grounds().await?;
            if grounds.is_empty() {
                return Ok(());
            }
            look.read_again(&grounds).await?;
            let mut findings = Vec::new();
            for found in join_all(grounds.iter().map(|ground| look.judge(ground, &grounds))).await {
                findings.extend(found?);
            }
            look.decide(findings).await?;
            if gaps.count() == seen {
                look.save_again(&grounds).await?;
            }
            self.cancel.refuse_new_work().await?;
            for ground in &grounds {
                gaps.rechecked(&ground.step.path, seen);
            }
            if gaps.count() == seen {
                return Ok(());
            }
        }
    }

    /// Judges the guards before a person is asked. One that fails afterwards was then not broken by the run's earlier changes.
    pub(crate) async fn judge_before_question(&self, at: &WalkPosition, gate: &Step) -> Result<(), Halt> {
        if at.late || self.operator.is_simulated() || !self.is_careful(gate) {
            return Ok(());
        }
        let all = self.plan.runbook.all_steps();
        Recheck { run: self, at, step: gate, hosts: &[], unstarted: &[], all }.note_broken_guards().await
    }

    /// Whether a group has made a change that stands, on the way to this place.
    pub(crate) fn has_begun(&self, at: &WalkPosition, group: &Step) -> bool {
        self.log.with_state(|state| !blame::hosts_done(state, at, group).is_empty())
    }

    /// Whether all grounds count at a step: the run is destructive, and an irreversible change is to come.
    pub(crate) fn is_careful(&self, step: &Step) -> bool {
        let book = &self.plan.runbook;
        book.risk.value == RiskLevel::Destructive && book.has_irreversible_from(step)
    }
}

impl<'a> Recheck<'a> {
    async fn judge(&self, ground: &Ground<'a>, all: &[Ground<'a>]) -> Result<Vec<Finding<'a>>, Halt> {
        Ok(match &ground.step.body {
            _ if ground.step.ending().is_some() => self.judge_end(ground).into_iter().collect(),
            _ if ground.is_condition => self.judge_condition(ground).into_iter().collect(),
            _ if self.awaits_copy(ground, all) => Vec::new(),
            _ if !ground.step.passed_guards().is_empty() => self.judge_guards(ground).await?,
            StepBody::Gate(gate) => self.judge_consent(ground, gate).into_iter().collect(),
            StepBody::Pick(picks) => picks.iter().filter_map(|pick| self.judge_pick(ground, pick)).collect(),
            _ => self.judge_backup(ground).into_iter().collect(),
        })
    }

    /// The place of a step in the order of the run.
    fn position(&self, path: &str) -> usize {
        self.all.iter().position(|step| step.path == path).unwrap_or_default()
    }
}
