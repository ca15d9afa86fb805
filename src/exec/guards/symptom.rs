//! Makes a symptom unknown if no host could be asked. Treating it as absent would report an outage as healthy.

use crate::position::WalkPosition;
use crate::stop::{RunStop, StopKind};
use refloat_action::guard::{Guard, GuardJudgement, GuardKind, GuardObservation, GuardTruth, ObservationText};
use refloat_base::reason::{Reason, ReasonCode};
use refloat_inventory::Selector;
use refloat_runbook::{JudgeKind, ReachPolicy, Step, StepBody};
use refloat_template::Expr;

use super::Guards;

const NOBODY: &str = "no host could be asked";

impl Guards<'_> {
    /// Stops at a runbook's only symptom if it would hold, or be skipped, because all its hosts are unreachable.
    pub(crate) fn require_reachable(&self, at: &WalkPosition, step: &Step, hosts: &[String]) -> Result<(), RunStop> {
        let is_symptom = |step: &Step| matches!(step.body, StepBody::Judge(JudgeKind::Symptom, _));
        let StepBody::Judge(JudgeKind::Symptom, guards) = &step.body else { return Ok(()) };
        let silent = |host: &String| self.hosts.link(host).is_none();
        let nobody = step.hosts.as_ref().is_some_and(|selector| self.is_silenced(at, selector))
            || step.reach == ReachPolicy::BestEffort
                && step.flow.run_on.is_none()
                && !hosts.is_empty()
                && hosts.iter().all(silent)
            || guards.iter().all(|guard| members(guard).is_some_and(|selector| self.is_silenced(at, selector)));
        let is_alone = || self.plan.runbook.all_steps().into_iter().filter(|step| is_symptom(step)).count() == 1;
        if nobody && step.when.is_empty() && is_alone() {
            let why =
                Reason::new(ReasonCode::Unreachable, format!("cannot tell: {NOBODY}: {}", self.unreachable_hosts()));
            return Err(RunStop::of(StopKind::Unreachable, Reason { unreachable: self.hosts.unreachable(), ..why }));
        }
        Ok(())
    }

    /// Turns a symptom's guard from failed to unknown if it fails only for lack of answers.
    pub(crate) fn mark_unanswered(&self, at: &WalkPosition, guard: &Guard, judged: &mut GuardJudgement) {
        if judged.verdict != GuardTruth::Fails {
            return;
        }
        let silenced = members(guard).is_some_and(|selector| self.is_silenced(at, selector))
            || targets_read(guard).any(|name| self.is_silent_pick(at, name));
        let mut of_hosts = judged.seen.iter().filter(|seen| seen.host.is_some()).peekable();
        let mute = of_hosts.peek().is_some() && of_hosts.all(|seen| seen.unanswered || reads_no_answer(at, seen));
        for seen in judged.seen.iter_mut().filter(|seen| seen.verdict == GuardTruth::Fails) {
            if silenced {
                seen.what = ObservationText::Said(format!("{NOBODY}: {}", self.unreachable_hosts()));
            } else if mute || seen.unanswered {
                seen.what = ObservationText::Said(format!("no answer to judge: {}", seen.what));
            } else {
                continue;
            }
            (seen.verdict, seen.unheard) = (GuardTruth::Unknown, true);
        }
        judged.verdict = judged.seen.iter().map(|seen| seen.verdict).max().unwrap_or(judged.verdict);
        // the author's message may hint at the cause
        if let Some(message) = judged.message.as_deref()
            && judged.verdict == GuardTruth::Unknown
            && let Some(last) = judged.seen.iter_mut().rfind(|seen| seen.unheard)
        {
            last.what = ObservationText::Said(format!("{}; or else: {}", last.what, message.trim()));
        }
    }

    /// Whether a selector is empty only because hosts are unreachable.
    fn is_silenced(&self, at: &WalkPosition, selector: &Selector) -> bool {
        at.scope.resolve(selector).is_ok_and(|hosts| hosts.is_empty())
            && selector.names().iter().any(|name| self.is_silent_pick(at, &name.value))
    }

    /// Whether a picked target is empty because all its candidates are unreachable.
    fn is_silent_pick(&self, at: &WalkPosition, name: &str) -> bool {
        let mut picks = at.scope.book().own_steps().into_iter().flat_map(|step| match &step.body {
            StepBody::Pick(picks) => picks.as_slice(),
            _ => &[],
        });
        let Some(pick) = picks.find(|pick| pick.name.value == name) else { return false };
        match at.scope.resolve(&pick.from) {
            Ok(from) if from.is_empty() => self.is_silenced(at, &pick.from),
            Ok(from) => pick.reachable == Some(true) && from.iter().all(|host| self.hosts.link(host).is_none()),
            Err(_) => false,
        }
    }

    fn unreachable_hosts(&self) -> String {
        format!("unreachable: {}", self.hosts.unreachable().join(", "))
    }
}

/// The hosts that a guard asks.
fn members(guard: &Guard) -> Option<&Selector> {
    match &guard.kind {
        GuardKind::Every(of, _) | GuardKind::Count(of, _) | GuardKind::Agree(of, _) | GuardKind::Differ(of, _) => {
            Some(&of.hosts)
        }
        _ => None,
    }
}

/// The targets that a plain expression reads.
fn targets_read(guard: &Guard) -> impl Iterator<Item = &str> {
    let that = if let GuardKind::That(that) = &guard.kind { that.as_slice() } else { &[] };
    that.iter().flat_map(Expr::references).filter_map(|reference| match reference.path.as_slice() {
        [root, name, ..] if root == "targets" => Some(name.as_str()),
        _ => None,
    })
}

/// Whether a guard has read the null of an optional query that got no answer.
fn reads_no_answer(at: &WalkPosition, seen: &GuardObservation) -> bool {
    let nulls = seen.reads.as_object().into_iter().flatten().filter(|(_, value)| value.is_null());
    nulls.into_iter().any(|(path, _)| {
        let ["outputs", id, name] = path.split('.').collect::<Vec<_>>()[..] else { return false };
        seen.host.as_ref().is_some_and(|host| at.scope.is_unanswered(id, host, name))
    })
}
