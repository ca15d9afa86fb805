//! Rechecks earlier guards, and asks the operator, before duties change hosts.
//!
//! A duty's own guards (steps of its group, and `require` steps in its `still`) refuse it during the walk. The guards here
//! describe the outage, and may fail because of the recovery. So a failure asks for confirmation instead of refusing.

use indexmap::{IndexMap, IndexSet};

use crate::guards::{failures, no_longer_holds};
use crate::operator::{ExpectedAnswer, OperatorQuestion};
use crate::position::WalkPosition;
use crate::run::Run;
use crate::stop::Halt;
use refloat_action::guard::GuardTruth;
use refloat_base::reason::ReasonCode;
use refloat_base::words::clip;
use refloat_event::{Duty, QuestionKind, StepStage, UnitPhase};
use refloat_plan::{self as plan, HostValues};
use refloat_runbook::{JudgeKind, ReachPolicy, RiskLevel, Step, StepBody};

/// The word that confirms duties.
const DUTY: &str = "duty";

/// An earlier `require` or `symptom` step that applies to a duty.
pub(crate) struct EarlierGuard<'a> {
    pub(crate) step: &'a Step,
    /// Whether a failure on any host counts, not only on the duty's host.
    whole: bool,
}

impl Run {
    /// Returns the guards that apply to a late step: those named by `still`, plus all earlier `require` steps if it has no guard
    /// of its own.
    pub(crate) fn earlier_guards(&self, at: &WalkPosition, late: &Step) -> Vec<EarlierGuard<'_>> {
        let book = &self.plan.runbook;
        let mut named = IndexSet::new();
        for (step, own) in book
            .around(late)
            .into_iter()
            .map(|outer| (outer, false))
            .chain(late.and_inside().into_iter().map(|inner| (inner, true)))
        {
            let scope = at.scope.around(&step.path);
            let still = step.still.iter().filter_map(|id| scope.book().step(&id.value));
            named.extend(
                still
                    .filter(|guard| !own || matches!(guard.body, StepBody::Judge(JudgeKind::Symptom, _)))
                    .map(|guard| guard.path.clone()),
            );
        }
        let bare = at.scope.around(&late.path).book().unguarded_change(late).is_some();
        let was_asked = |step: &Step| {
            let stage = self.log.with_state(|state| Some(state.step(&step.path, UnitPhase::Apply)?.stage.clone()));
            let skipped = stage.as_ref().and_then(StepStage::skipped).is_some();
            // a guard in a loop or in another duty applies only to that item or duty
            let is_apart = book.around(step).iter().any(|outer| outer.flow.has_items() || outer.is_late());
            stage.is_some() && !is_apart && !step.flow.has_items() && (!skipped || step.reach != ReachPolicy::Required)
        };
        let destructive = book.risk.value == RiskLevel::Destructive;
        let before = book.all_steps().into_iter().take_while(|step| step.path != late.path);
        let counts = before.filter_map(|step| {
            let general = bare && matches!(step.body, StepBody::Judge(JudgeKind::Require, _)) && was_asked(step);
            let named = named.contains(&step.path);
            (named || general).then_some(EarlierGuard { step, whole: named || destructive })
        });
        counts.collect()
    }

    /// Asks for confirmation before duties change hosts: if an earlier guard no longer holds, or if the run is destructive and
    /// attended.
    pub(crate) async fn may_serve(
        &self,
        at: &WalkPosition,
        duties: &[(&Duty, &Step)],
        attended: bool,
    ) -> Result<(), Halt> {
        let mut changes = IndexMap::<_, Vec<&str>>::new();
        let mut doubts = IndexSet::new();
        for &(duty, late) in duties {
            let at = self.place_of_duty(at, duty, late);
            let own = changes_of(&at, late, &duty.host);
            if !own.is_empty() {
                doubts.extend(self.doubts(&at, duty, late).await?);
                changes.entry(own).or_default().push(&duty.host);
            }
        }
        let destructive = self.plan.runbook.risk.value == RiskLevel::Destructive;
        if doubts.is_empty() && (!destructive || !attended || changes.is_empty()) {
            return Ok(());
        }
        let Some((_, first)) = duties.first() else {
            return Ok(());
        };
        let mut lines = vec!["A host that is back may have rejoined since the run.".to_owned()];
        lines.extend(
            duties.iter().filter_map(|(_, late)| Some(late.why.as_ref()?.trim().to_owned())).collect::<IndexSet<_>>(),
        );
        for (own, hosts) in changes {
            lines.push(format!("Due on {}:", hosts.join(", ")));
            lines.extend(own.iter().map(|change| format!("- {change}")));
        }
        lines.extend(doubts.iter().cloned());
        let expects = ExpectedAnswer::Consent(DUTY.to_owned());
        let values = duties.iter().map(|(duty, _)| duty.name()).collect();
        let question = OperatorQuestion {
            step: first.path.clone(),
            kind: QuestionKind::Duty,
            values,
            message: lines.join("\n"),
            markdown: Vec::new(),
            expects,
        };
        self.gates().confirm(at, &question, first).await.map_err(|mut halt| {
            if let Halt::Stop(stop) = &mut halt {
                stop.reason.text = doubts.into_iter().chain([stop.reason.to_string()]).collect::<Vec<_>>().join("; ");
            }
            halt
        })
    }

    /// Describes the earlier guards of a duty that no longer hold.
    async fn doubts(&self, at: &WalkPosition, duty: &Duty, late: &Step) -> Result<Vec<String>, Halt> {
        let mut doubts = Vec::new();
        for EarlierGuard { step, whole } in self.earlier_guards(at, late) {
            let counts = |host: &str| {
                step.reach == ReachPolicy::Required || at.includes(host) && self.hosts.link(host).is_some()
            };
            let mut judgements = self.guards().judge_again(&at.later_at(step), step, counts).await?;
            judgements.retain(|judged| {
                let here = |host: &Option<String>| whole || host.as_ref() == Some(&duty.host);
                judged.seen.iter().any(|seen| seen.verdict != GuardTruth::Holds && here(&seen.host))
            });
            let why = failures(&judgements, ReasonCode::GuardFailed, self.clock.now());
            doubts.extend(why.map(|why| format!("{}: {why}", no_longer_holds(step))));
        }
        Ok(doubts)
    }

    /// Returns the place of a duty, like a batch of its host alone. Inner steps that target other hosts still run on those.
    pub(crate) fn place_of_duty(&self, at: &WalkPosition, duty: &Duty, step: &Step) -> WalkPosition {
        let at = at.later_at(step);
        let mut others = step.hosts.as_ref().and_then(|hosts| at.scope.subjects(hosts).ok()).unwrap_or_default();
        self.log.with_state(|state| others.extend(state.left().iter().map(|left| left.host.clone())));
        at.without(others.into_iter().filter(|host| *host != duty.host))
    }
}

/// Describes the changes that a late step may make for a host. The title of a step or group stands for its commands.
fn changes_of(at: &WalkPosition, late: &Step, host: &str) -> Vec<String> {
    let all = late.and_inside();
    let mut lines = IndexSet::new();
    for &step in all.iter().filter(|step| step.changes_hosts()) {
        let (at, StepBody::Action(action), Some(selector)) = (at.later_at(step), &step.body, &step.hosts) else {
            continue;
        };
        let titled = all[1..].iter().find(|outer| outer.title.is_some() && outer.encloses(&step.path)).unwrap_or(&step);
        let scope = at.scope.ahead();
        let sketch =
            |host: Option<&str>| clip(&plan::sketch(&**action, step, Some(&HostValues::new(&scope, host, None))));
        let Ok(hosts) = at.scope.subjects(selector) else {
            lines.insert(format!("{} (on {})", titled.title.clone().unwrap_or_else(|| sketch(None)), selector.words()));
            continue;
        };
        for own in hosts.iter().filter(|own| at.includes(own)) {
            let what = titled.title.clone().unwrap_or_else(|| sketch(Some(own)));
            lines.insert(if own == host { what } else { format!("{what} (on {own})") });
        }
    }
    lines.into_iter().collect()
}
