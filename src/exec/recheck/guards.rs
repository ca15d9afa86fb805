//! Judges earlier guards again. One with a probe asks anew, and compares with the recorded values. Any other gets new readings.

use crate::guards::{failures, no_longer_holds, unmet_code};
use crate::outputs::HIDDEN;
use crate::position::loops::hosts_with;
use crate::position::{WalkPosition, is_within, when};
use crate::stop::Halt;
use refloat_action::guard::{Guard, GuardJudgement, GuardKind, GuardTruth};
use refloat_base::task::join_all;
use refloat_event::UnitPhase;
use refloat_runbook::{JudgeKind, ReachPolicy, Step, StepBody, is_live};

use super::Recheck;
use super::blame::{Blame, Change, describe};
use super::grounds::{Ground, GroundKind, is_repeatable, opening};
use super::verdict::{Doubt, Finding};

/// A judgement, with its guard and the place at which it was made.
struct Judged<'a> {
    guard: &'a Guard,
    at: WalkPosition,
    judgement: GuardJudgement,
}

impl Judged<'_> {
    /// The hosts that speak against the guard; `None` stands for all together.
    fn against(&self) -> Vec<Option<&str>> {
        let seen = self.judgement.seen.iter().filter(|seen| seen.verdict != GuardTruth::Holds);
        let hosts: Vec<_> = seen.map(|seen| seen.host.as_deref()).collect();
        if hosts.is_empty() { vec![None] } else { hosts }
    }

    /// Names the failure on a host, regardless of its values.
    fn key(&self, step: &Step, host: Option<&str>) -> String {
        serde_json::json!([step.path, self.judgement.guard, self.at.scope.index(), host]).to_string()
    }
}

impl<'a> Recheck<'a> {
    pub(super) async fn judge_guards(&self, ground: &Ground<'a>) -> Result<Vec<Finding<'a>>, Halt> {
        let is_due = |guard: &Guard| {
            !ground.aged.is_empty() && (!is_live(guard) || !ground.inspects())
                || is_live(guard) && !ground.age.is_zero()
        };
        let (held, broken): (Vec<_>, Vec<_>) = self
            .judge_each(ground, &is_due)
            .await?
            .into_iter()
            .partition(|judged| judged.judgement.verdict == GuardTruth::Holds);
        let mut findings = vec![Finding::Held(held.into_iter().map(|judged| judged.judgement).collect())];
        for alike in broken.chunk_by(|one, next| std::ptr::eq(one.guard, next.guard)) {
            let changes = self.changes_since_held(ground, alike[0].guard);
            findings.extend(alike.iter().filter_map(|judged| self.finding(ground, judged, &changes)));
        }
        Ok(findings)
    }

    /// Decides what follows from a guard that no longer holds, after these changes of the run.
    fn finding(&self, ground: &Ground<'a>, judged: &Judged<'a>, changes: &[Change<'_>]) -> Option<Finding<'a>> {
        let step = ground.step;
        let mut hosts = judged.against();
        let is_still = self.names_in_still(self.step, step);
        hosts.retain(|host| is_still || !self.run.progress.gaps.is_settled(&judged.key(step, *host)));
        let services = || changes.iter().filter(|change| change.step.body.key() == "service");
        // a wait or a result is often a state that the next start or stop ends
        let is_over = match step.body {
            StepBody::Judge(..) => false,
            StepBody::Wait(_) if !self.is_strict() => true,
            _ if ground.kind.is_result() => {
                hosts.iter().all(|host| services().any(|change| host.is_none_or(|host| change.is_on(host))))
            }
            _ => services().next().is_some(),
        };
        let broken = || Some(Finding::Broken(step, judged.judgement.clone()));
        let doubt = || {
            let keys = hosts.iter().map(|host| judged.key(step, *host)).collect();
            Some(Finding::Doubt(Doubt { keys, text: self.both_readings(ground, &judged.judgement, changes) }))
        };
        match hosts.iter().map(|host| self.blame(ground, judged, *host, changes)).max()? {
            // `--skip` overrules a guard, but would also take the outputs from a change
            Blame::Others if ground.kind.is_result() => doubt(),
            Blame::Others => broken(),
            Blame::Unclear if is_still => broken(),
            Blame::Own if is_still && is_live(judged.guard) => broken(),
            Blame::Unclear if !is_over => doubt(),
            Blame::Unclear | Blame::Own => None,
        }
    }

    /// Settles what the run's own changes have broken before a question. The other guards are known to hold up to it. An
    /// inspection takes too long for this.
    pub(super) async fn settle_own_changes(&self) -> Result<(), Halt> {
        let gaps = &self.run.progress.gaps;
        let mut grounds = self.grounds();
        grounds.retain(|ground| {
            (ground.kind.is_result() || matches!(ground.kind, GroundKind::Guards | GroundKind::Coming))
                && !self.has_aged(ground)
        });
        for ground in &mut grounds {
            ground.aged = match ground.kind {
                GroundKind::Coming => {
                    let gathers = |source: &&Step| is_repeatable(source) && source.inspection().is_none();
                    ground.sources.iter().copied().filter(gathers).collect()
                }
                _ if ground.inspects() => Vec::new(),
                _ => self.readings(&ground.sources, &ground.pass),
            };
        }
        grounds.retain(|ground| !self.changes_since_read(ground).is_empty());
        gaps.forget_readings();
        self.read_again(&grounds).await?;
        for ground in &grounds {
            if matches!(ground.kind, GroundKind::Coming) {
                gaps.settle(self.differences(ground, &self.news(ground)).into_iter().flat_map(|doubt| doubt.keys));
                continue;
            }
            let judged = self.judge_each(ground, &|guard| is_live(guard) || !ground.inspects()).await?;
            for broken in judged.iter().filter(|judged| judged.judgement.verdict != GuardTruth::Holds) {
                gaps.settle(broken.against().into_iter().map(|host| broken.key(ground.step, host)));
            }
            gaps.judge_before(&ground.step.path, &self.step.path);
        }
        Ok(())
    }

    /// Judges each `require` before the step, once for all steps of its pass. Returns those that fail, with words for a person.
    pub(super) async fn describe_broken_guards(&self) -> Result<Vec<(String, String)>, Halt> {
        let gaps = &self.run.progress.gaps;
        let name = |ground: &Ground<'_>| serde_json::json!([ground.step.path, ground.pass]).to_string();
        let mut grounds = self.grounds();
        grounds.retain(|ground| {
            matches!(ground.step.body, StepBody::Judge(JudgeKind::Require, _))
                && self.has_aged(ground)
                && !gaps.is_settled(&name(ground))
        });
        gaps.settle(grounds.iter().map(name));
        gaps.forget_readings();
        self.read_again(&grounds).await?;
        let mut broken = Vec::new();
        for ground in &grounds {
            let texts = self.judge_guards(ground).await?.into_iter().filter_map(|finding| match finding {
                Finding::Broken(_, judgement) => Some(self.both_readings(ground, &judgement, &[])),
                Finding::Doubt(doubt) => Some(doubt.text),
                _ => None,
            });
            broken.extend(texts.take(1).map(|text| (ground.step.path.clone(), text)));
        }
        Ok(broken)
    }

    /// Judges some guards of a ground, for each of its items.
    async fn judge_each(
        &self,
        ground: &Ground<'a>,
        is_due: &(dyn Fn(&Guard) -> bool + Sync),
    ) -> Result<Vec<Judged<'a>>, Halt> {
        let step = ground.step;
        let renewed = self.renewed(ground, &self.run.progress.gaps.readings());
        let mut asked = Vec::new();
        for guard in ground.guards().into_iter().filter(|guard| is_due(guard)) {
            let at = if is_live(guard) { &ground.at } else { &renewed };
            if step.flow.for_each.is_none() || matches!(ground.kind, GroundKind::FoundDone) {
                asked.push((guard, at.same(), ground.hosts.clone()));
                continue;
            }
            for items in (0..).map_while(|index| self.run.progress.loops.items_of(step, Some(index))) {
                let hosts = hosts_with(step, &ground.hosts, &items);
                asked.push((guard, at.of_item(items), hosts));
            }
        }
        let all =
            join_all(asked.into_iter().map(|(guard, at, hosts)| self.judge_one(ground, guard, at, &renewed, hosts)))
                .await;
        Ok(all.into_iter().collect::<Result<Vec<_>, _>>()?.into_iter().flatten().collect())
    }

    async fn judge_one(
        &self,
        ground: &Ground<'a>,
        guard: &'a Guard,
        at: WalkPosition,
        renewed: &WalkPosition,
        mut hosts: Vec<String>,
    ) -> Result<Vec<Judged<'a>>, Halt> {
        let step = ground.step;
        let guards = self.run.guards();
        // a `when` that has become unknown is no reason to leave the guard out
        let applies = |host: Option<&str>| {
            when::holds(&at, step, host).unwrap_or(true)
                || !ground.inspects() && when::holds(renewed, step, host).unwrap_or(false)
        };
        let must_answer =
            step.reach == ReachPolicy::Required && !matches!(step.body, StepBody::Judge(JudgeKind::Symptom, _));
        hosts.retain(|host| applies(Some(host)) && (must_answer || self.run.hosts.link(host).is_some()));
        if if step.hosts.is_some() { hosts.is_empty() } else { !applies(None) } {
            return Ok(Vec::new());
        }
        let one = std::slice::from_ref(guard);
        // `within` would wait in vain for a guard that the run has broken itself
        let judgements = if self.changes_since_held(ground, guard).is_empty() {
            guards.judge(&at, one, step, &hosts).await?
        } else {
            guards.judge_once(&at, one, step, &hosts).await?
        };
        Ok(judgements.into_iter().map(|judgement| Judged { guard, at: at.same(), judgement }).collect())
    }

    pub(super) fn names_in_still(&self, step: &Step, guard: &Step) -> bool {
        step.still.iter().any(|id| self.book_of(step).step(&id.value).is_some_and(|named| named.path == guard.path))
    }

    /// The changes since a guard was last seen to hold: in its own step, by a `still`, or before a question.
    fn changes_since_held(&self, ground: &Ground<'_>, guard: &Guard) -> Vec<Change<'a>> {
        let first = if is_live(guard) { ground.step } else { ground.aged.first().unwrap_or(&ground.step) };
        let has_asked = |step: &&&Step| {
            let has_acted = |state: &_| !super::blame::hosts_done(state, self.at, step).is_empty();
            is_live(guard) && self.names_in_still(step, ground.step) && self.run.log.with_state(has_acted)
        };
        let still = self.all[..self.position(&self.step.path)].iter().filter(has_asked).map(|step| step.path.clone());
        let gate = if is_live(guard) || !ground.inspects() {
            self.run.progress.gaps.judged_before(&ground.step.path)
        } else {
            None
        };
        let judged = still.chain(gate).chain([first.path.clone()]);
        let since = judged.map(|path| self.position(&path)).max().unwrap_or_default();
        let mut changes = self.changes(since, &ground.pass);
        // a result follows the changes of its own step
        if !matches!(ground.kind, GroundKind::FoundDone) {
            changes.retain(|change| !is_within(&change.step.path, &ground.step.path));
        }
        changes
    }

    fn blame(&self, ground: &Ground<'_>, judged: &Judged<'_>, host: Option<&str>, changes: &[Change<'_>]) -> Blame {
        let lacks_secret = judged.judgement.seen.iter().any(|seen| seen.what.to_string().contains(HIDDEN));
        match (&judged.guard.kind, judged.guard.probe()) {
            _ if lacks_secret => {
                if self.is_strict() {
                    Blame::Unclear
                } else {
                    Blame::Own
                }
            }
            (_, Some(probe)) => self.blame_probe(&judged.at, probe, host, changes),
            (GuardKind::Down(_), _) if judged.judgement.verdict == GuardTruth::Fails => {
                self.blame_open_port(host, changes)
            }
            (GuardKind::Down(_) | GuardKind::Up(_), _) if changes.is_empty() => Blame::Others,
            (GuardKind::Down(_) | GuardKind::Up(_), _) => Blame::Unclear,
            _ => self.blame_readings(ground, host, changes),
        }
    }

    /// Shows what a guard saw when it held, what it sees now, and what the run has done in between.
    fn both_readings(&self, ground: &Ground<'_>, now: &GuardJudgement, changes: &[Change<'_>]) -> String {
        let step = ground.step;
        let run = self.run;
        let then = run.log.with_state(|state| {
            let is_against = |host: &Option<String>| {
                now.seen
                    .iter()
                    .any(|seen| seen.verdict != GuardTruth::Holds && (seen.host == *host || seen.host.is_none()))
            };
            let guard = run.redactor().redact(&now.guard);
            let seen =
                opening(state, self.at, step)?.seen.iter().filter(|((of, host), _)| *of == guard && is_against(host));
            let seen =
                seen.map(|((_, host), seen)| host.as_ref().map_or(seen.to_string(), |host| format!("{host}: {seen}")));
            let seen = Some(seen.collect::<Vec<_>>().join("; ")).filter(|seen| !seen.is_empty());
            let opened = state.step(&step.path, UnitPhase::Apply)?.opened.rfc3339();
            Some(format!("{} [seen at {opened}]", seen.as_deref().unwrap_or("it held")))
        });
        let why = failures(std::slice::from_ref(now), unmet_code(step), run.clock.now()).unwrap_or_default();
        let own = if changes.is_empty() {
            String::new()
        } else {
            format!("\n  This run has done since: {}", describe(changes))
        };
        let news = match ground.kind {
            GroundKind::Result | GroundKind::FoundDone => format!("the result of \"{}\" is gone", step.heading()),
            _ => no_longer_holds(step),
        };
        format!("Something has changed: {news}.\n  Before: {}\n  Now: {why}{own}", then.unwrap_or_default())
    }
}
