//! Holds a run to the advice that it follows: no change after a step `follow` without the way's backups and questions.

use crate::action::guard::Truth;
use crate::base::reason::Code;
use crate::event::{Note, Phase, RunState, SkipReason, Stage, StepOutcome};
use crate::exec::walk::halt::{Halt, Stop, StopKind};
use crate::exec::walk::place::Place;
use crate::quorum::{self, Due};
use crate::runbook::Step;

use super::Guards;

/// Whether the run has gone through a step, or has started behind it.
fn has_passed(state: &RunState, step: &Step) -> bool {
    let Some(Stage::Closed { outcome, .. }) = state.step(&step.path, Phase::Apply).map(|known| &known.stage) else {
        return false;
    };
    matches!(outcome, StepOutcome::Ok | StepOutcome::Skipped { code: SkipReason::BeforeStart, .. })
}

impl Guards<'_> {
    /// Refuses a change on these hosts unless the promises of each way that the run follows are kept.
    pub(crate) async fn keep_advice(&self, at: &Place, step: &Step, hosts: &[String]) -> Result<(), Halt> {
        let mut earlier = self.plan.runbook.all_steps();
        earlier.truncate(earlier.iter().position(|other| other.path == step.path).unwrap_or_default());
        let is_in_force =
            |other: &Step| !other.ways().is_empty() && self.log.with_state(|state| has_passed(state, other));
        // a duty has advice of its own
        for follow in earlier.iter().filter(|other| !at.late && is_in_force(other)) {
            let there = at.with(at.scope.around(&follow.path));
            for (id, way) in follow.ways() {
                let anyway = format!("to take the risk: refloat resume {} --skip {}", self.log.run(), follow.path);
                let refuse = |why: String| Stop::new(StopKind::Refused, Code::AdviceUnmet, why).next(&anyway);
                let Due { backup, mut loses } =
                    quorum::due(&there.scope.outputs(id).to_json(), way, hosts).map_err(|_| {
                        refuse(format!("`{id}` has given no advice, so nobody knows what the {way} overrules"))
                    })?;
                self.log.with_state(|state| loses.retain(|host| !state.accepts_loss(host)));
                if !loses.is_empty() {
                    let names = loses.join(", ");
                    let why =
                        format!("the {way} may lose writes that only {names} may have, and no question has said so");
                    return Err(refuse(why)
                        .next(format!("add a `confirm` with `loses: outputs.{id}.{way}.loses`"))
                        .into());
                }
                let lacking = self.without_backup(at, step, &earlier, backup).await?;
                if !lacking.is_empty() {
                    let why =
                        format!("the {way} may overrule the data of {}, and there is no backup", lacking.join(", "));
                    let next = format!("back up each host of `outputs.{id}.{way}.backup` in a step with `backed_up`");
                    return Err(refuse(why).next(next).into());
                }
            }
        }
        Ok(())
    }

    /// The hosts on which the `backed_up` of no earlier step holds. One that cannot tell has no backup.
    async fn without_backup(
        &self,
        at: &Place,
        step: &Step,
        earlier: &[&Step],
        mut hosts: Vec<String>,
    ) -> Result<Vec<String>, Halt> {
        self.log.with_state(|state| hosts.retain(|host| !state.has_backup(host)));
        let (mut kept, mut lacking) = (Vec::new(), Vec::new());
        'hosts: for host in hosts {
            for backup in earlier.iter().filter(|other| !other.backed_up.is_empty()) {
                let there = at.with(at.scope.around(&backup.path));
                let judged = self.judge_once(&there, &backup.backed_up, backup, std::slice::from_ref(&host)).await?;
                if judged.iter().all(|one| one.verdict == Truth::Holds) {
                    self.write_judgements(&step.path, &judged).await?;
                    kept.push(host);
                    continue 'hosts;
                }
            }
            lacking.push(host);
        }
        let text = self.log.redactor().redact(format!("backed up, as advised: {}", kept.join(", ")));
        self.log
            .write((!kept.is_empty()).then(|| Note::BackedUp { hosts: kept }.in_step(Some(&step.path), text)))
            .await?;
        Ok(lacking)
    }
}
