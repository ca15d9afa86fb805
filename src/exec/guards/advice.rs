//! Holds a run to the advice that it follows: no change after a step `follow` without the way's backups and questions.

use std::collections::BTreeMap;

use crate::position::WalkPosition;
use crate::stop::{Halt, RunStop, StopKind};
use refloat_action::guard::GuardTruth;
use refloat_base::reason::ReasonCode;
use refloat_event::{NoteCode, RunState, SkipReason, StepOutcome, StepStage, UnitPhase};
use refloat_quorum::{self as quorum, DuePromises};
use refloat_runbook::Step;

use super::Guards;

/// Whether the run has gone through a step, or has started behind it.
fn has_passed(state: &RunState, step: &Step) -> bool {
    let Some(StepStage::Closed { outcome, .. }) = state.step(&step.path, UnitPhase::Apply).map(|known| &known.stage)
    else {
        return false;
    };
    matches!(outcome, StepOutcome::Ok | StepOutcome::Skipped { code: SkipReason::BeforeStart, .. })
}

/// Whether the last attempt of a step has failed on a host, for any item. What it left there may be half of a backup.
fn has_failed(state: &RunState, step: &Step, host: &str) -> bool {
    let keys = state.step(&step.path, UnitPhase::Apply).into_iter().flat_map(|known| &known.units);
    let there = keys.filter_map(|key| state.unit(key)).filter(|unit| unit.start.unit.about.as_deref() == Some(host));
    let last: BTreeMap<_, _> = there.map(|unit| (unit.start.unit.item, &unit.end)).collect();
    last.into_values().flatten().any(|end| end.outcome.failure().is_some())
}

fn refuse(why: String) -> RunStop {
    RunStop::new(StopKind::Refused, ReasonCode::AdviceUnmet, why)
}

/// The refusal for the hosts that lack a question or a backup. It names both, since `--skip` waives both.
fn unmet(id: &str, way: &str, unasked: &[String], lacking: &[String]) -> Option<RunStop> {
    let mut all = Vec::new();
    if !unasked.is_empty() {
        all.push((
            format!("may lose writes that only {} may have, and no question has said so", unasked.join(", ")),
            format!("a `confirm` with `loses: outputs.{id}.{way}.loses` must be answered with yes"),
        ));
    }
    if !lacking.is_empty() {
        all.push((
            format!("may overrule the data of {}, and there is no backup", lacking.join(", ")),
            format!("on each host of `outputs.{id}.{way}.backup`, an earlier step's `backed_up` must hold"),
        ));
    }
    let (why, next): (Vec<String>, Vec<String>) = all.into_iter().unzip();
    (!why.is_empty()).then(|| next.into_iter().fold(refuse(format!("this step {}", why.join("; it "))), RunStop::next))
}

impl Guards<'_> {
    /// Refuses a change on these hosts unless the promises of each way that the run follows are kept.
    pub(crate) async fn keep_advice(&self, at: &WalkPosition, step: &Step, hosts: &[String]) -> Result<(), Halt> {
        let mut earlier = self.plan.runbook.all_steps();
        earlier.truncate(earlier.iter().position(|other| other.path == step.path).unwrap_or_default());
        let is_in_force =
            |other: &Step| !other.ways().is_empty() && self.log.with_state(|state| has_passed(state, other));
        // a duty has advice of its own
        for follow in earlier.iter().filter(|other| !at.late && is_in_force(other)) {
            let there = at.with(at.scope.around(&follow.path));
            for (id, way) in follow.ways() {
                let anyway = format!("to take the risk: refloat resume {} --skip {}", self.log.run(), follow.path);
                let DuePromises { backup, mut loses } = quorum::due(&there.scope.outputs(id).to_json(), way, hosts)
                    .map_err(|_| {
                        refuse(format!("`{id}` has given no advice, so nobody knows what `{way}` overrules"))
                            .next(&anyway)
                    })?;
                self.log.with_state(|state| loses.retain(|host| !state.accepts_loss(host)));
                let lacking = self.without_backup(at, step, &earlier, backup).await?;
                if let Some(stop) = unmet(id, way, &loses, &lacking) {
                    return Err(stop.next(anyway).into());
                }
            }
        }
        Ok(())
    }

    /// The hosts on which the `backed_up` of no earlier step holds. A step that failed there does not count.
    async fn without_backup(
        &self,
        at: &WalkPosition,
        step: &Step,
        earlier: &[&Step],
        mut hosts: Vec<String>,
    ) -> Result<Vec<String>, Halt> {
        self.log.with_state(|state| hosts.retain(|host| !state.has_backup(host)));
        let mut kept = Vec::new();
        let mut lacking = Vec::new();
        'hosts: for host in hosts {
            let may_count = |other: &Step| {
                !other.backed_up.is_empty() && !self.log.with_state(|state| has_failed(state, other, &host))
            };
            let backups: Vec<&Step> = earlier.iter().copied().filter(|other| may_count(other)).collect();
            for backup in backups {
                let there = at.with(at.scope.around(&backup.path));
                let judged = self.judge_once(&there, &backup.backed_up, backup, std::slice::from_ref(&host)).await?;
                if judged.iter().all(|one| one.verdict == GuardTruth::Holds) {
                    self.write_judgements(&step.path, &judged).await?;
                    kept.push(host);
                    continue 'hosts;
                }
            }
            lacking.push(host);
        }
        let text = self
            .log
            .redactor()
            .redact(format!("a copy of the data of {} is kept, in case it has other writes", kept.join(", ")));
        self.log
            .write((!kept.is_empty()).then(|| NoteCode::BackedUp { hosts: kept }.in_step(Some(&step.path), text)))
            .await?;
        Ok(lacking)
    }
}
