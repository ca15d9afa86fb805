//! Checks for a point of no return before an undo, by the `no_return` guards of started steps and by earlier log matches.

use indexmap::IndexMap;

use crate::position::WalkPosition;
use refloat_action::guard::{GuardJudgement, GuardTruth};
use refloat_base::task::join_all;
use refloat_event::{EventKind, RunState};
use refloat_journal::JournalError;
use refloat_runbook::{Step, StepBody};

use super::Undoer;
use super::order::{Point, UndoBatch, past, points};

/// The hosts that prevent an undo.
#[derive(Debug, Default)]
pub(crate) struct Past {
    /// Hosts past a point of no return, with the finding; an empty string for a log match.
    gone: IndexMap<String, String>,
    /// Hosts that may be past it, with the reason for the doubt.
    unknown: IndexMap<String, String>,
}

impl Past {
    /// Reads the hosts from the journal, without judging guards.
    pub(crate) fn known(state: &RunState, steps: &[&Step]) -> Self {
        Self { gone: past(state, steps), unknown: IndexMap::new() }
    }

    pub(crate) fn is_empty(&self) -> bool {
        self.gone.is_empty() && self.unknown.is_empty()
    }

    /// The hosts that are, or may be, past it.
    pub(crate) fn hosts(&self) -> Vec<String> {
        let unknown = self.unknown.keys().filter(|host| !self.gone.contains_key(*host));
        self.gone.keys().chain(unknown).cloned().collect()
    }

    pub(crate) fn words(&self) -> String {
        let gone = self.gone.iter().map(|(host, found)| match found.as_str() {
            "" => host.clone(),
            found => format!("{host} ({found})"),
        });
        let gone: Vec<String> = gone.collect();
        let certain = (!gone.is_empty()).then(|| format!("past the point of no return: {}", gone.join(", ")));
        let doubt =
            |(host, why): (&String, &String)| format!("unknown whether {host} is past the point of no return: {why}");
        certain.into_iter().chain(self.unknown.iter().map(doubt)).collect::<Vec<_>>().join("; ")
    }
}

impl Undoer<'_> {
    /// Judges the `no_return` guards of the started steps. A host that is past the point stays so, even for a later `refloat
    /// undo`.
    pub(crate) async fn check_no_return(&self, at: &WalkPosition, steps: &[&Step]) -> Result<Past, JournalError> {
        let state = self.log.state();
        let mut found = Past::known(&state, steps);
        for point in points(&state, steps) {
            self.judge_point(at, &point, &mut found).await?;
        }
        self.no_return.lock().extend(found.hosts());
        Ok(found)
    }

    /// Whether a point of no return would refuse an undo of these steps now. Records nothing.
    pub(crate) async fn seems_past_return(&self, at: &WalkPosition, state: &RunState, steps: &[&Step]) -> bool {
        if !Past::known(state, steps).is_empty() {
            return true;
        }
        let points = points(state, steps);
        let asked = points.iter().flat_map(|point| point.hosts.iter().map(move |host| (point, host)));
        let asked = asked.map(|(Point { step, item, .. }, host)| async move {
            let at = self.loops.place_of(at, step, *item);
            let judgements = self.guards.judge(&at, &step.no_return, step, std::slice::from_ref(host)).await;
            judgements.is_ok_and(|judgements| worst(&judgements) == GuardTruth::Holds)
        });
        join_all(asked.collect::<Vec<_>>()).await.contains(&true)
    }

    /// Judges the guards again after a service was stopped, since it kept running after the first check.
    pub(crate) async fn recheck_no_return(
        &self,
        at: &WalkPosition,
        back: &UndoBatch<'_>,
    ) -> Result<Past, JournalError> {
        let mut found = Past::default();
        let stopped = matches!(&back.step.body, StepBody::Action(action) if action.key() == "service");
        if stopped && back.step.undo.is_auto() && !back.step.no_return.is_empty() {
            let hosts = back.hosts().into_iter().map(str::to_owned).collect();
            self.judge_point(at, &Point { step: back.step, item: back.item, hosts }, &mut found).await?;
            // the first check got an answer; silence now comes from the stopped service
            found.unknown.clear();
            self.no_return.lock().extend(found.hosts());
        }
        Ok(found)
    }

    async fn judge_point(&self, at: &WalkPosition, point: &Point<'_>, found: &mut Past) -> Result<(), JournalError> {
        let step = point.step;
        let at = &self.loops.place_of(at, step, point.item);
        let mut events = Vec::new();
        let asked = point.hosts.iter().filter(|host| !found.gone.contains_key(*host)).map(|host| async move {
            (host, self.guards.judge(at, &step.no_return, step, std::slice::from_ref(host)).await)
        });
        for (host, judgements) in join_all(asked).await {
            let judgements = match judgements {
                Ok(judgements) => judgements,
                Err(stop) => {
                    found.unknown.insert(host.clone(), stop.reason.text);
                    continue;
                }
            };
            if worst(&judgements) != GuardTruth::Fails {
                self.guards.write_judgements(&step.path, &judgements).await?;
            }
            match worst(&judgements) {
                // write a plain note: the author's message would say the opposite
                GuardTruth::Fails => {
                    self.log.note(Some(&step.path), format!("{host}: not past the point of no return")).await?;
                }
                GuardTruth::Unknown => drop(found.unknown.insert(host.clone(), seen(&judgements, GuardTruth::Unknown))),
                GuardTruth::Holds => {
                    let what = seen(&judgements, GuardTruth::Holds);
                    let step = step.path.clone();
                    let host = host.clone();
                    let seen = self.log.redactor().redact(what.clone());
                    found.gone.insert(host.clone(), what);
                    events.push(EventKind::NoReturn { step, host, seen });
                }
            }
        }
        self.log.write(events).await
    }
}

/// Combines verdicts with a logical AND: a failure outweighs an unknown.
fn worst(judgements: &[GuardJudgement]) -> GuardTruth {
    judgements.iter().map(|judgement| judgement.verdict).max().unwrap_or(GuardTruth::Fails)
}

/// Describes the observations with this verdict. For guards that hold, the author's message comes first.
fn seen(judgements: &[GuardJudgement], verdict: GuardTruth) -> String {
    let judged = judgements.iter().filter(|judgement| judgement.verdict == verdict);
    let words = judged.map(|judgement| {
        let seen = judgement.seen.iter().filter(|seen| seen.verdict == verdict).map(|seen| seen.what.to_string());
        let seen = seen.collect::<Vec<_>>().join("; ");
        match &judgement.message {
            Some(message) if verdict == GuardTruth::Holds => format!("{}: {seen}", message.trim()),
            _ => seen,
        }
    });
    words.collect::<Vec<_>>().join("; ")
}
