//! Judges again what has allowed a change, if the run was interrupted or has waited for a person since.
//!
//! The *grounds* of a change are what it rests on, back to the last point of no return: guards, the results of earlier steps,
//! answers, backups, and the readings in the coming steps. After a [gap](crate::progress::gaps), they are judged before the next
//! change.
//!
//! New readings only decide whether the run goes on. A run that has changed nothing starts over with them. Any other keeps the
//! values to which the operator has agreed, and says so if it asks.

mod backups;
mod blame;
mod choices;
mod coming;
mod consent;
mod copy_names;
mod grounds;
mod guards;
mod news;
mod readings;
mod rewrites;
mod symptom;
mod verdict;

use crate::position::{WalkPosition, is_in_always};
use crate::run::Run;
use crate::stop::Halt;
use refloat_base::hooks::is_hook;
use refloat_base::ids::UnitKey;
use refloat_base::task::join_all;
use refloat_runbook::{RiskLevel, Step};

use grounds::{Ground, GroundKind};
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
    /// Whether the step is about to be undone.
    is_undo: bool,
    /// The files that the step writes with values that were read from them.
    rewritten: &'a [String],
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
        let is_cleanup =
            || is_hook(&step.path) || self.plan.runbook.around(step).iter().any(|group| is_in_always(group, step));
        // a duty asks its own guards
        if gaps.count() == 0 && !step.writes_files() || at.late || at.redo.copies.is_some() || is_cleanup() {
            return Ok(());
        }
        let look = Recheck { hosts, unstarted, ..Recheck::new(self, at, step) };
        let rewritten = look.find_rewritten();
        let look = Recheck { rewritten: &rewritten, ..look };
        if gaps.count() == 0 && look.rewritten.is_empty() {
            return Ok(());
        }
        let _turn = self.progress.rechecking.lock().await;
        if !look.rewritten.is_empty() {
            gaps.forget_readings();
        }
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
            let has_doubts = findings.iter().any(|finding| !matches!(finding, Finding::Held(_)));
            look.decide(findings).await?;
            // there may be more doubts than one question shows
            if has_doubts {
                continue;
            }
            look.save_again(&grounds).await?;
            self.cancel.refuse_new_work().await?;
            for ground in &grounds {
                gaps.rechecked(&ground.key(), seen);
            }
            if gaps.count() == seen {
                return Ok(());
            }
        }
    }

    /// Judges the guards before a person is asked. One that fails afterwards was then not broken by the run's earlier changes.
    pub(crate) async fn judge_before_question(&self, at: &WalkPosition, gate: &Step) -> Result<(), Halt> {
        if at.late || self.operator.is_simulated() {
            return Ok(());
        }
        Recheck::new(self, at, gate).settle_own_changes().await
    }

    /// Describes the guards before a step that is about to be undone, if they no longer hold.
    pub(crate) async fn broken_guards(&self, at: &WalkPosition, step: &Step) -> Result<Vec<(String, String)>, Halt> {
        Recheck { is_undo: true, ..Recheck::new(self, at, step) }.describe_broken_guards().await
    }

    /// Whether a group has made a change that stands, on the way to this place.
    pub(crate) fn has_begun(&self, at: &WalkPosition, group: &Step) -> bool {
        self.log.with_state(|state| !blame::hosts_done(state, at, group).is_empty())
    }
}

impl<'a> Recheck<'a> {
    fn new(run: &'a Run, at: &'a WalkPosition, step: &'a Step) -> Self {
        let all = run.plan.runbook.all_steps();
        Self { run, at, step, hosts: &[], unstarted: &[], all, is_undo: false, rewritten: &[] }
    }

    async fn judge(&self, ground: &Ground<'a>, all: &[Ground<'a>]) -> Result<Vec<Finding<'a>>, Halt> {
        Ok(match ground.kind {
            GroundKind::Guards | GroundKind::Result if self.awaits_copy(ground, all) => Vec::new(),
            GroundKind::Guards | GroundKind::Result | GroundKind::FoundDone => self.judge_guards(ground).await?,
            GroundKind::Backup => Vec::from_iter(self.judge_backup(ground)),
            GroundKind::End => Vec::from_iter(self.judge_end(ground, &self.news(ground))),
            GroundKind::Offer(gate) => Vec::from_iter(self.judge_offer(ground, gate, &self.news(ground))),
            GroundKind::Consent(gate) => Vec::from_iter(self.judge_consent(ground, gate).await?),
            GroundKind::Coming => self.judge_coming(ground).await?.into_iter().map(Finding::Differs).collect(),
        })
    }

    /// Whether a destructive run has a change ahead that cannot be undone. Then it takes no doubt for its own doing.
    fn is_strict(&self) -> bool {
        let book = &self.run.plan.runbook;
        !self.is_undo && book.risk.value == RiskLevel::Destructive && book.has_irreversible_from(self.step)
    }

    /// The place of a step in the order of the run.
    fn position(&self, path: &str) -> usize {
        self.all.iter().position(|step| step.path == path).unwrap_or_default()
    }
}
