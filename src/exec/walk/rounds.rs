//! Runs a step with `repeat` in rounds until its guards hold.
//!
//! A round is an item, so it has its own units. The guards' verdict after a round is a note in the journal. A resumed run follows
//! that note, because the hosts have changed since and the guards could now answer differently.

use indexmap::IndexMap;

use crate::cancel::CancelLevel;
use crate::decide::rounds::RoundEnds;
use crate::guards::failures;
use crate::position::branch::sibling_failed;
use crate::position::group::{EnteredGroup, FailureTally};
use crate::position::loops::hosts_with;
use crate::position::{WalkPosition, is_within};
use crate::run::Run;
use crate::stop::{Halt, HaltedStep, RunStop, StopKind};
use crate::success::StepSuccess;
use refloat_action::guard::{GuardJudgement, GuardTruth};
use refloat_base::reason::ReasonCode;
use refloat_base::task::join_all;
use refloat_base::words::count;
use refloat_event::{LeftHost, NoteCode, Outcome, RoundEnd, RunState, UnitPhase};
use refloat_plan::CurrentItems;
use refloat_runbook::{Repeat, Step, StepBody};

use super::Wanted;

/// Returns the round limit that applies at `index`. `resume --retry-failed` allows `at_most` more each time.
fn limit(index: u32, at_most: u32) -> u32 {
    (index / at_most.max(1) + 1).saturating_mul(at_most)
}

/// Decides the end of a round for a host. `more`: the operator wants rounds beyond a limit that was reached before.
fn decide(holds: bool, index: u32, at_most: u32, more: bool) -> RoundEnd {
    if holds {
        RoundEnd::Done
    } else if index + 1 < limit(index, at_most) || more {
        RoundEnd::Again
    } else {
        RoundEnd::Spent
    }
}

/// The state of a step across its rounds.
struct Looping<'a> {
    step: &'a Step,
    repeat: &'a Repeat,
    /// The rounds that earlier processes recorded.
    before: RoundEnds,
    /// The hosts that have failed, over all rounds.
    tally: FailureTally,
}

impl Run {
    /// Repeats a step until its guards hold for each of its hosts.
    pub(crate) async fn rounds(
        &self,
        at: &WalkPosition,
        step: &Step,
        repeat: &Repeat,
        hosts: Vec<String>,
    ) -> Result<StepSuccess, HaltedStep> {
        let here = |halt: Halt| (step.path.clone(), halt);
        let first = at.of_item(CurrentItems::first_round(step, &hosts));
        // the guards are not asked for hosts that the step leaves out
        let meant = match self.wanted(&first, step, hosts.clone()).await {
            Ok(Wanted::Yes(meant)) => meant,
            Ok(Wanted::No(why)) => return Ok(StepSuccess::Skipped(why)),
            // the first round hits this stop again, and may tolerate it
            Err(Halt::Stop(_)) => hosts.clone(),
            Err(halt) => return Err(here(halt)),
        };
        let undone = self.memory.as_ref().is_some_and(|memory| memory.is_wanted_again(step, &at.pass));
        let before = if undone || at.redo.steps.contains(&step.path) {
            RoundEnds::default()
        } else {
            self.log.with_state(|state| RoundEnds::of(state, step, &at.pass))
        };
        let mut looping = Looping { step, repeat, before, tally: FailureTally::new(step.flow.tolerate, hosts.len()) };
        let mut round = CurrentItems::first_round(step, &meant);
        let mut ended = None;
        while !round.of.is_empty() {
            let at = &self.progress.loops.enter_round(at, step, &hosts, round.clone());
            ended = Some(self.round(at, &mut looping, &round).await?.after(ended));
            if at.end.is_reached() || at.has_batch_failed() {
                break;
            }
            let left = self.left_in_round(at, step);
            round.of.retain(|host, _| !left.contains_key(host) && !at.has_left_group(host));
            // an earlier process may have been interrupted while it undid spent hosts
            self.undo_spent(at, step, |host| looping.before.end(round.index, host) == Some(RoundEnd::Spent)).await?;
            if !self.driver.repeats(self, at, step, &hosts_with(step, &hosts, &round)).await.map_err(here)? {
                break;
            }
            round = self.end_round(at, &mut looping, &round).await?;
        }
        Ok(ended.unwrap_or(StepSuccess::Ok))
    }

    /// Runs a round, or replays it if it has already ended.
    async fn round(
        &self,
        at: &WalkPosition,
        looping: &mut Looping<'_>,
        round: &CurrentItems,
    ) -> Result<StepSuccess, HaltedStep> {
        let Looping { step, before, tally, .. } = looping;
        let hosts: Vec<String> = if step.hosts.is_some() { round.of.keys().cloned().collect() } else { Vec::new() };
        let left: Vec<String> = self.left_in_round(at, step).into_keys().collect();
        // a host that failed in the round has no recorded end, and needs none unless it is retried
        let ends = round.of.keys().map(|host| (host, before.end(round.index, host)));
        let ends = ends.filter(|(host, end)| end.is_some() || self.retries_failed() || !left.contains(host));
        let ends: Option<Vec<RoundEnd>> = ends.map(|(_, end)| end).collect();
        let stands = ends.filter(|ends| !ends.is_empty()).is_some_and(|ends| {
            // later steps read the last round, and a sensitive answer is not in the journal
            let is_needed = ends.contains(&RoundEnd::Done) && self.is_needed_again(at, step);
            !is_needed && !self.memory.as_ref().is_some_and(|memory| memory.reopens_round(at, step))
        });
        if stands {
            tally.fail(&left, "failed in an earlier round");
            let changed = self.log.with_state(|state| {
                self.replay_batches(at, state, step, &hosts);
                has_changed(state, step, round.index, &hosts)
            });
            return Ok(if changed { StepSuccess::Changed } else { StepSuccess::Ok });
        }
        if round.index > 0 {
            self.may_continue(at, step, &hosts).await.map_err(|stop| (step.path.clone(), stop.into()))?;
        }
        self.batches(at, step, hosts, tally).await
    }

    fn retries_failed(&self) -> bool {
        self.memory.as_ref().is_some_and(|memory| memory.again.retry_failed)
    }

    /// The hosts that have failed in a round where that is tolerated, and why.
    fn left_in_round(&self, at: &WalkPosition, step: &Step) -> IndexMap<String, String> {
        let here = |left: &&LeftHost| is_within(&left.step, &step.path) && left.pass.starts_with(&at.pass);
        let told = |left: &LeftHost| (left.host.clone(), left.reason.text.to_string());
        self.log.with_state(|state| state.left().iter().filter(here).map(told).collect())
    }

    /// Judges the guards after a round and records the result. Returns the next round, which may have no hosts.
    async fn end_round(
        &self,
        at: &WalkPosition,
        looping: &mut Looping<'_>,
        round: &CurrentItems,
    ) -> Result<CurrentItems, HaltedStep> {
        let step = looping.step;
        let repeat = looping.repeat;
        let index = round.index;
        let here = |halt: Halt| (step.path.clone(), halt);
        let recorded = |host: &String| looping.before.end(index, host);
        // a spent round only hit the limit, so judge its guards again
        let (open, settled): (Vec<&String>, Vec<&String>) =
            round.of.keys().partition(|host| matches!(recorded(host), None | Some(RoundEnd::Spent)));
        let judged = join_all(open.iter().map(|&host| async move {
            let hosts = if step.hosts.is_some() { std::slice::from_ref(host) } else { &[] };
            self.guards().judge(at, &repeat.until, step, hosts).await
        }));
        let mut ends = IndexMap::new();
        let mut told = Vec::new();
        let mut not_yet = Vec::new();
        for (&host, judgements) in open.iter().zip(judged.await) {
            let judgements = judgements.map_err(|stop| here(stop.into()))?;
            let holds = judgements.iter().all(|judgement| judgement.verdict == GuardTruth::Holds);
            let end = if judgements.iter().any(GuardJudgement::is_mistaken) {
                RoundEnd::Spent
            } else {
                decide(holds, index, repeat.at_most, self.retries_failed() && recorded(host).is_some())
            };
            ends.insert(host.clone(), end);
            if end == RoundEnd::Again { &mut not_yet } else { &mut told }.extend(judgements);
        }
        let with = |wanted: RoundEnd| ends.iter().filter(move |(_, end)| **end == wanted).map(|(host, _)| host.clone());
        let again = settled.into_iter().filter(|host| recorded(host) == Some(RoundEnd::Again)).cloned();
        let next = round.next_round(again.chain(with(RoundEnd::Again)));
        let spent: Vec<String> = with(RoundEnd::Spent).collect();
        let pauses: bool = with(RoundEnd::Again).count() > 0;
        self.record_round(looping, index, ends, (&told, &not_yet)).await.map_err(here)?;
        if let Some(why) = failures(&told, ReasonCode::RepeatUnmet, self.clock.now()) {
            let why = why.prefixed(format!("still not done after {}", count(index as usize + 1, "round")));
            let hosts: Vec<_> = if step.hosts.is_some() { spent.into_iter().collect() } else { Vec::new() };
            let stop = RunStop::of(StopKind::Failed, why).on(hosts);
            self.give_up(at, looping, stop).await?;
        }
        if pauses {
            tokio::select! {
                () = tokio::time::sleep(repeat.delay) => {}
                () = sibling_failed(at) => {}
                () = self.cancel.reached(CancelLevel::NoNewWork) => {
                    return Err(here(RunStop::cancelled("cancelled between rounds").into()));
                }
            }
        }
        Ok(next)
    }

    /// Records the end of a round. `told` are the judgements that end the step for a host, `not_yet` the others.
    async fn record_round(
        &self,
        Looping { step, repeat, .. }: &Looping<'_>,
        index: u32,
        hosts: IndexMap<String, RoundEnd>,
        (told, not_yet): (&[GuardJudgement], &[GuardJudgement]),
    ) -> Result<(), Halt> {
        if hosts.is_empty() {
            return Ok(());
        }
        self.guards().write_judgements(&step.path, told).await?;
        let (said, last) = match failures(not_yet, ReasonCode::RepeatUnmet, self.clock.now()) {
            Some(why) => (format!("not yet: {why}"), index + 1),
            None if hosts.values().all(|end| *end == RoundEnd::Done) => ("done".to_owned(), index),
            None => ("no round is left".to_owned(), index),
        };
        let text = format!("round {} of at most {}: {said}", index + 1, limit(last, repeat.at_most));
        let note = NoteCode::RoundEnded { index, hosts: hosts.into_iter().collect() };
        Ok(self.record([note.in_step(Some(&step.path), self.redactor().redact(text))]).await?)
    }

    /// Fails the hosts that have no round left, like any other failure.
    async fn give_up(&self, at: &WalkPosition, looping: &mut Looping<'_>, stop: RunStop) -> Result<(), HaltedStep> {
        let step = looping.step;
        let is_group = matches!(step.body, StepBody::Group(_));
        let at = &if is_group { at.inside(EnteredGroup::default()) } else { at.same() };
        if self.tolerates(at, step, &mut looping.tally, &stop).await.map_err(|halt| (step.path.clone(), halt))? {
            return self.undo_spent(at, step, |host| stop.hosts.contains(host)).await;
        }
        let hosts = stop.hosts.clone();
        let failed = Err((step.path.clone(), stop.into()));
        if is_group { self.undo_failed(at, step, &hosts, IndexMap::new(), failed).await } else { failed }
    }

    /// Applies a group's `on_failure: undo` to hosts that left it after their last round.
    async fn undo_spent(
        &self,
        at: &WalkPosition,
        step: &Step,
        is_spent: impl Fn(&String) -> bool,
    ) -> Result<(), HaltedStep> {
        let mut left = self.left_in_round(at, step);
        left.retain(|host, _| is_spent(host) && matches!(step.body, StepBody::Group(_)));
        self.undo_failed(at, step, &[], left, Ok(())).await
    }
}

/// Whether the step's own action has changed one of these hosts in a round.
fn has_changed(state: &RunState, step: &Step, index: u32, hosts: &[String]) -> bool {
    let keys = state.step(&step.path, UnitPhase::Apply).map_or(&[][..], |known| known.units_for(Some(index)));
    keys.iter().filter_map(|key| state.unit(key)).any(|unit| {
        hosts.iter().any(|host| host == unit.start.unit.host())
            && unit.end.as_ref().is_some_and(|end| end.outcome == Outcome::Changed)
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn rounds_end_at_the_limit_unless_more_are_wanted() {
        use RoundEnd::{Again, Done, Spent};
        let ends = |at_most, more| (0..4).map(|index| decide(false, index, at_most, more)).collect::<Vec<_>>();
        assert_eq!(ends(2, false), [Again, Spent, Again, Spent]);
        assert_eq!(ends(1, false), [Spent; 4]);
        assert_eq!(ends(2, true), [Again; 4]);
        assert_eq!(decide(true, 1, 2, false), Done);
    }
}
