//! Judges guards, records each judgement, and describes failures.

mod advice;
pub(super) mod fleet;
mod give_up;
pub(super) mod limit;
pub(super) mod partial;
mod stopped;
pub(super) mod symptom;
pub(super) mod wait;

use std::time::Duration;

use indexmap::IndexMap;
use tokio::time::Instant;

use crate::cancel::CancelSignal;
use crate::evidence::with_evidence;
use crate::hosts::Hosts;
use crate::position::{WalkPosition, when};
use crate::progress::{SharedHostSet, StartedServices};
use crate::stop::{Halt, RunStop, StopKind};
use refloat_action::fleet::Placement;
use refloat_action::guard::{self, Guard, GuardJudgement, GuardObservation, GuardTruth};
use refloat_action::probe::FOR_AUTHOR;
use refloat_base::clock::{Clock, Timestamp};
use refloat_base::reason::{Reason, ReasonCode};
use refloat_base::task::join_all;
use refloat_event::{EventKind, GuardVerdict};
use refloat_journal::{JournalError, RunLog};
use refloat_plan::{HostValues, Plan};
use refloat_runbook::{JudgeKind, Step, StepBody};

use fleet::StepFleet;

/// Polling interval of a guard with `within`.
const AGAIN_EVERY: Duration = Duration::from_millis(500);

/// Placeholder for the output of a sensitive step.
pub(super) const NOT_SHOWN: &str = "(sensitive: not shown)";

/// Appends [`NOT_SHOWN`] to a summary that quotes no host output, such as "status 403".
pub(super) fn not_shown(brief: Option<&str>) -> String {
    brief.map_or_else(|| NOT_SHOWN.to_owned(), |brief| format!("{brief} {NOT_SHOWN}"))
}

/// Judges guards, waits for them, and records the judgements. It only reads from hosts.
pub(super) struct Guards<'a> {
    pub(super) plan: &'a Plan,
    pub(super) log: &'a RunLog,
    pub(super) hosts: &'a Hosts,
    pub(super) clock: &'a dyn Clock,
    pub(super) cancel: &'a CancelSignal,
    pub(super) silent: &'a SharedHostSet,
    pub(super) services: &'a StartedServices,
}

impl<'a> Guards<'a> {
    /// The hosts as the guards and probes of a step see them.
    pub(super) fn surface(&self, at: &'a WalkPosition, step: &'a Step) -> StepFleet<'a> {
        StepFleet { inventory: &self.plan.inventory, hosts: self.hosts, at, step }
    }

    /// Judges guards in the surroundings of `step`: per-host guards on each of `hosts`, the others once. A cancel interrupts it.
    /// The observations of a sensitive step are hidden.
    pub(super) async fn judge(
        &self,
        at: &WalkPosition,
        guards: &[Guard],
        step: &Step,
        hosts: &[String],
    ) -> Result<Vec<GuardJudgement>, RunStop> {
        self.judge_within(at, guards, step, hosts, |guard| guard.within).await
    }

    /// Like [`Self::judge`], but ignores `within`.
    pub(super) async fn judge_once(
        &self,
        at: &WalkPosition,
        guards: &[Guard],
        step: &Step,
        hosts: &[String],
    ) -> Result<Vec<GuardJudgement>, RunStop> {
        self.judge_within(at, guards, step, hosts, |_| Duration::ZERO).await
    }

    async fn judge_within(
        &self,
        at: &WalkPosition,
        guards: &[Guard],
        step: &Step,
        hosts: &[String],
        within: fn(&Guard) -> Duration,
    ) -> Result<Vec<GuardJudgement>, RunStop> {
        let surface = self.surface(at, step);
        let placements = at.placements(step, hosts)?;
        let asked = guards.iter().flat_map(|guard| {
            let at = |host: &String| Some(Placement::at(host.as_str()));
            let placements: Vec<Option<Placement>> = if guard.needs_host() {
                placements.iter().cloned().map(Some).collect()
            } else if !hosts.is_empty() && guard.is_of_each_host() {
                hosts.iter().map(at).collect()
            } else {
                vec![if hosts.len() == 1 { hosts.first().and_then(at) } else { None }]
            };
            placements.into_iter().map(move |placement| (guard, placement))
        });
        let surface = &surface;
        let asked = asked.map(|(guard, placement)| async move {
            let began = Instant::now();
            let deadline = began + within(guard);
            let mut judged = guard::judge(guard, surface, placement.as_ref()).await;
            while judged.verdict != GuardTruth::Holds && Instant::now() + AGAIN_EVERY <= deadline {
                let next = Instant::now() + self.clock.interval(AGAIN_EVERY, began.elapsed());
                tokio::time::sleep_until(next.min(deadline)).await;
                judged = guard::judge(guard, surface, placement.as_ref()).await;
            }
            if !step.sensitive {
                for seen in &mut judged.seen {
                    with_evidence(at, guard, seen, placement.as_ref().map(|placement| placement.subject.as_str()));
                }
            }
            if matches!(step.body, StepBody::Judge(JudgeKind::Symptom, _)) {
                self.mark_unanswered(at, guard, &mut judged);
            }
            if judged.verdict != GuardTruth::Holds
                && let Some(message) = &guard.message
            {
                let host = placement.as_ref().map(|placement| placement.subject.as_str());
                judged.brief = at.scope.plan().brief(message, &HostValues::new(&at.scope, host, None));
            }
            judged
        });
        let asked = join_all(asked);
        let mut judgements = self.cancel.unless_stopped(asked).await?;
        if step.sensitive {
            for judgement in &mut judgements {
                judgement.subject.clone_from(&judgement.guard);
                judgement.seen.iter_mut().for_each(|seen| seen.what = not_shown(seen.brief.as_deref()).into());
            }
        }
        Ok(judgements)
    }

    /// Records judgements: one event for each observation against a guard, or for every observation if none is against it.
    pub(super) async fn write_judgements(&self, step: &str, judgements: &[GuardJudgement]) -> Result<(), JournalError> {
        let redact = |text: &str| self.log.redactor().redact(text);
        let mut events = Vec::new();
        for judgement in judgements {
            // only the first event of a judgement lists the silent hosts
            let mut silent = judgement.silent.clone();
            for seen in decisive(judgement) {
                let (said, values) = match &seen.what {
                    guard::ObservationText::True(values) => (redact("true"), Some(redact(values))),
                    other => (redact(&other.to_string()), None),
                };
                events.push(EventKind::GuardJudged {
                    step: step.to_owned(),
                    guard: redact(&judgement.guard),
                    host: seen.host.clone(),
                    verdict: match seen.verdict {
                        GuardTruth::Holds => GuardVerdict::Holds,
                        GuardTruth::Fails => GuardVerdict::Fails,
                        GuardTruth::Unknown => GuardVerdict::Unknown,
                    },
                    seen: said,
                    values,
                    message: if seen.speaks() { judgement.message.as_deref().map(redact) } else { None },
                    silent: std::mem::take(&mut silent),
                    reads: self.log.redactor().redact_json(seen.reads.clone()),
                    asked: seen.asked.as_deref().map(redact),
                });
            }
        }
        self.log.write(events).await
    }

    /// Runs a `require` or `symptom` step.
    pub(super) async fn require(
        &self,
        at: &WalkPosition,
        guards: &[Guard],
        step: &Step,
        hosts: &[String],
    ) -> Result<(), Halt> {
        let judgements = self.judge(at, guards, step, hosts).await?;
        self.write_judgements(&step.path, &judgements).await?;
        self.note_silent(&judgements);
        let Some(why) = failures(&judgements, unmet_code(step), self.clock.now()) else { return Ok(()) };
        let mut stop = RunStop::of(StopKind::Refused, why).on(against(&judgements));
        if let Some((sick, others)) = partial::split(&judgements)
            && unmet_code(step) == ReasonCode::SymptomAbsent
        {
            stop.reason.text = format!("the symptom is present only on {} ({})", sick.join(", "), stop.reason.text);
            stop = stop
                .next(self.log.with_state(|state| partial::advice(self.plan, state.header(), step, &sick, &others)));
        }
        Err(stop.into())
    }

    /// Remembers silent hosts, so that the next question to the operator names them.
    pub(super) fn note_silent(&self, judgements: &[GuardJudgement]) {
        self.silent.lock().extend(judgements.iter().flat_map(|judgement| judgement.silent.iter().cloned()));
    }

    /// Judges the guards of `still` again, right before an action. Judges all of them, to report every failure. Skips steps whose
    /// `when` is false, as the walk did.
    pub(super) async fn recheck_still(&self, at: &WalkPosition, step: &Step) -> Result<(), Halt> {
        let mut failed = Vec::new();
        for id in &step.still {
            let Some(earlier) = at.scope.book().step(&id.value) else { continue };
            // the recovery has ended the symptom; the duty reported that before it started
            if at.late && matches!(earlier.body, StepBody::Judge(JudgeKind::Symptom, _)) {
                continue;
            }
            let judgements = self.judge_again(at, earlier, |_| true).await?;
            self.write_judgements(&step.path, &judgements).await?;
            self.note_silent(&judgements);
            let why = failures(&judgements, unmet_code(earlier), self.clock.now());
            failed.extend(why.map(|why| why.prefixed(no_longer_holds(earlier))));
        }
        Reason::join(failed).map_or(Ok(()), |why| Err(RunStop::of(StopKind::Refused, why).into()))
    }

    /// Judges the guards of an earlier `require` or `symptom` step, on those of its hosts that count.
    pub(super) async fn judge_again(
        &self,
        at: &WalkPosition,
        earlier: &Step,
        counts: impl Fn(&str) -> bool + Send,
    ) -> Result<Vec<GuardJudgement>, Halt> {
        let StepBody::Judge(_, guards) = &earlier.body else { return Ok(Vec::new()) };
        let hosts = match &earlier.hosts {
            Some(selector) => {
                let mut hosts = at
                    .scope
                    .subjects(selector)
                    .map_err(|why| RunStop::new(StopKind::Refused, ReasonCode::BadExpression, why.message))?;
                hosts.retain(|host| counts(host));
                let hosts = when::filter(hosts, |host| when::holds(at, earlier, Some(host)))?;
                (!hosts.is_empty()).then_some(hosts)
            }
            None => when::holds(at, earlier, None)?.then(Vec::new),
        };
        let Some(hosts) = hosts else { return Ok(Vec::new()) };
        Ok(self.judge(at, guards, earlier, &hosts).await?)
    }
}

/// Says that a guard which has held fails now.
pub(super) fn no_longer_holds(step: &Step) -> String {
    let name =
        step.title.as_ref().map_or_else(|| format!("`{}`", step.id.value), |title| format!("the check \"{title}\""));
    format!("{name} no longer holds")
}

/// Returns the observations against a guard, or all observations if there are none.
fn decisive(judgement: &GuardJudgement) -> Vec<&GuardObservation> {
    let against: Vec<_> = judgement.seen.iter().filter(|seen| seen.verdict != GuardTruth::Holds).collect();
    if against.is_empty() { judgement.seen.iter().collect() } else { against }
}

/// Returns the hosts on which guards do not hold; empty if a failure is not specific to a host.
pub(super) fn against(judgements: &[GuardJudgement]) -> Vec<String> {
    let failed = judgements.iter().filter(|judgement| judgement.verdict != GuardTruth::Holds).flat_map(decisive);
    failed.map(|seen| seen.host.clone()).collect::<Option<Vec<String>>>().unwrap_or_default()
}

/// The code for a guard of a `require` or `symptom` step that does not hold.
pub(super) fn unmet_code(step: &Step) -> ReasonCode {
    if matches!(step.body, StepBody::Judge(JudgeKind::Symptom, _)) {
        ReasonCode::SymptomAbsent
    } else {
        ReasonCode::GuardFailed
    }
}

/// Describes all failures in one sentence, with the time of day; `None` if all guards hold. The cause is the first guard that
/// failed, with the code `unmet`, or else the first that could not be judged.
pub(super) fn failures(judgements: &[GuardJudgement], unmet: ReasonCode, at: Timestamp) -> Option<Reason<String>> {
    let failed = || judgements.iter().filter(|judgement| judgement.verdict != GuardTruth::Holds);
    let causes = failed().flat_map(|judgement| decisive(judgement).into_iter().map(move |seen| (judgement, seen)));
    let (cause, first) = causes.min_by_key(|(_, seen)| !seen.speaks())?;
    // group by message, so that a message for several hosts appears once
    let mut all: IndexMap<Lead<'_>, Vec<&GuardObservation>> = IndexMap::new();
    for judgement in failed() {
        let seen = decisive(judgement);
        all.entry(Lead::of(judgement, &seen)).or_default().extend(seen);
    }
    let words: Vec<String> = all.into_iter().map(|(lead, seen)| lead.with(seen)).collect();
    // a hint for the author stays in the guard's own event
    let words: Vec<&str> =
        words.iter().flat_map(|one| one.split("; ")).filter(|part| !part.starts_with(FOR_AUTHOR)).collect();
    let at = at.rfc3339();
    let time = at.get(11..19).unwrap_or(&at);
    Some(cause.reason(first, unmet, format!("{} [seen at {time} UTC]", words.join("; "))))
}

/// Prefix of the guard's message.
#[derive(PartialEq, Eq, Hash)]
enum Lead<'a> {
    /// The guard could not be judged.
    CannotTell,
    /// The author's message.
    Message(&'a str),
    /// No prefix: the observation is enough.
    Nothing,
}

impl<'a> Lead<'a> {
    fn of(judgement: &'a GuardJudgement, seen: &[&GuardObservation]) -> Self {
        match &judgement.message {
            // the author's message describes a finding, and there is none
            _ if seen.iter().all(|seen| !seen.speaks()) => Self::CannotTell,
            Some(message) => Self::Message(message),
            None => Self::Nothing,
        }
    }

    fn with(&self, seen: Vec<&GuardObservation>) -> String {
        match self {
            Self::CannotTell => format!("cannot tell: {}", guard::sentence(seen)),
            Self::Message(message) => guard::after_message(message, seen),
            Self::Nothing => guard::sentence(seen),
        }
    }
}
