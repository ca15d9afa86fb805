//! Waits until guards hold: for `wait` steps, and for `done_when` after an action.

use std::time::Duration;

use tokio::time::Instant;

use crate::cancel::CancelLevel;
use crate::position::WalkPosition;
use crate::stop::{Halt, RunStop, StopKind};
use refloat_action::guard::{Guard, GuardJudgement, GuardTruth};
use refloat_action::seconds;
use refloat_base::reason::{Reason, ReasonCode};
use refloat_base::task::join_all;
use refloat_runbook::{Step, Wait};

use super::give_up::awaits_lost_host;
use super::limit::WaitLimit;
use super::{Guards, against, failures};

/// Polling interval of `done_when` after an action.
const DONE_EVERY: Duration = Duration::from_millis(500);

/// The timeout and interval of a poll, and the time for which the guards must hold.
struct Patience<'a> {
    limit: &'a WaitLimit<'a>,
    every: Duration,
    hold: Duration,
}

impl Guards<'_> {
    pub(crate) async fn wait(&self, at: &WalkPosition, wait: &Wait, step: &Step, hosts: &[String]) -> Result<(), Halt> {
        let judgements = self.wait_until(at, wait, step, hosts).await?;
        self.note_silent(&judgements);
        Ok(())
    }

    /// Waits until the guards hold, and returns their last judgements.
    pub(crate) async fn wait_until(
        &self,
        at: &WalkPosition,
        wait: &Wait,
        step: &Step,
        hosts: &[String],
    ) -> Result<Vec<GuardJudgement>, Halt> {
        let limit = &WaitLimit::new(wait.within, step.progress());
        let patience = Patience { limit, every: wait.every, hold: wait.hold };
        let (judgements, held) = self.poll(at, &wait.until, step, hosts, patience).await?;
        self.write_judgements(&step.path, &judgements).await?;
        if held {
            return Ok(judgements);
        }
        let brief = || Reason::new(ReasonCode::WaitUnmet, format!("it did not hold for {}", seconds(wait.hold)));
        let why = failures(&judgements, ReasonCode::WaitUnmet, self.clock.now()).unwrap_or_else(brief);
        let has_given_up = step.surroundings.give_up_after.is_some() && awaits_lost_host(&judgements)
            || judgements.iter().any(GuardJudgement::is_mistaken);
        if has_given_up {
            return Err(unmet(why.prefixed("not met"), &judgements));
        }
        let kind = if limit.follows_progress() { StopKind::Stalled } else { StopKind::Failed };
        Err(RunStop::of(kind, why.prefixed(format!("not met within {limit}"))).on(against(&judgements)).into())
    }

    /// The judgements of `done_when`, if it holds on a host now.
    pub(crate) async fn done_on(
        &self,
        at: &WalkPosition,
        step: &Step,
        host: &str,
    ) -> Result<Option<Vec<GuardJudgement>>, RunStop> {
        let judgements = self.judge(at, &step.done_when, step, &[host.to_owned()]).await?;
        Ok(judgements.iter().all(|j| j.verdict == GuardTruth::Holds).then_some(judgements))
    }

    /// Waits for `done_when` after an action, up to the step's timeout, since the effect may lag.
    pub(crate) async fn wait_until_done(&self, at: &WalkPosition, step: &Step, hosts: &[String]) -> Result<(), Halt> {
        let limit = &WaitLimit::new(step.surroundings.timeout(), None);
        let patience = Patience { limit, every: DONE_EVERY, hold: Duration::ZERO };
        let (judgements, held) = self.poll(at, &step.done_when, step, hosts, patience).await?;
        self.write_judgements(&step.path, &judgements).await?;
        if held {
            return Ok(());
        }
        let why = failures(&judgements, ReasonCode::VerifyFailed, self.clock.now());
        let why = why.unwrap_or_else(|| Reason::new(ReasonCode::VerifyFailed, ""));
        Err(unmet(why.prefixed("ran, but is not shown to be done"), &judgements))
    }

    /// Splits hosts into those where `done_when` already holds and the others.
    pub(crate) async fn partition_done(
        &self,
        at: &WalkPosition,
        step: &Step,
        hosts: Vec<String>,
    ) -> Result<(Vec<String>, Vec<String>), Halt> {
        if step.done_when.is_empty() {
            return Ok((Vec::new(), hosts));
        }
        let asked = join_all(hosts.iter().map(|host| self.done_on(at, step, host))).await;
        let mut done = Vec::new();
        let mut open = Vec::new();
        for (host, judgements) in hosts.into_iter().zip(asked) {
            match judgements? {
                Some(judgements) => {
                    self.write_judgements(&step.path, &judgements).await?;
                    done.push(host);
                }
                None => open.push(host),
            }
        }
        Ok((done, open))
    }

    pub(crate) async fn verify(&self, at: &WalkPosition, step: &Step, hosts: &[String]) -> Result<(), Halt> {
        if step.verify.is_empty() {
            return Ok(());
        }
        let judgements = self.judge(at, &step.verify, step, hosts).await?;
        self.write_judgements(&step.path, &judgements).await?;
        let Some(why) = failures(&judgements, ReasonCode::VerifyFailed, self.clock.now()) else { return Ok(()) };
        Err(unmet(why.prefixed("ran, but the check of its result failed"), &judgements))
    }

    /// Checks the result of a step: `done_when` where it ran, `verify` everywhere.
    pub(crate) async fn follow_up(
        &self,
        at: &WalkPosition,
        step: &Step,
        done: Vec<String>,
        hosts: Vec<String>,
    ) -> Result<(), Halt> {
        if !step.done_when.is_empty() && (step.hosts.is_none() || !hosts.is_empty()) {
            self.require_done(at, step, &hosts).await?;
        }
        self.verify(at, step, &[done, hosts].concat()).await
    }

    /// A service that a reboot has started may put back what a file action has taken away, and no wait mends that.
    async fn require_done(&self, at: &WalkPosition, step: &Step, hosts: &[String]) -> Result<(), Halt> {
        if step.writes_files() {
            if let Some(judgements) = self.done_on_all(at, step, hosts).await? {
                return Ok(self.write_judgements(&step.path, &judgements).await?);
            }
            let placements = at.placements(step, hosts)?;
            let executors: Vec<&str> = placements.iter().map(|placement| placement.executor.as_str()).collect();
            Box::pin(self.require_stopped(at, step, &executors)).await?;
        }
        self.wait_until_done(at, step, hosts).await
    }

    /// Polls guards. Returns the last judgements, and whether the guards held in time.
    async fn poll(
        &self,
        at: &WalkPosition,
        guards: &[Guard],
        step: &Step,
        hosts: &[String],
        patience: Patience<'_>,
    ) -> Result<(Vec<GuardJudgement>, bool), RunStop> {
        let limit = patience.limit;
        let give_up = step.surroundings.give_up_after;
        tokio::select! {
            polled = self.judge_until_held(at, guards, step, hosts, patience) => polled,
            stop = Box::pin(self.service_ends(hosts, give_up.unwrap_or_default())), if give_up.is_some() => Err(stop),
            never = Box::pin(self.follow(at, step, hosts, limit)) => match never {},
        }
    }

    async fn judge_until_held(
        &self,
        at: &WalkPosition,
        guards: &[Guard],
        step: &Step,
        hosts: &[String],
        patience: Patience<'_>,
    ) -> Result<(Vec<GuardJudgement>, bool), RunStop> {
        let cancelled = || RunStop::cancelled("cancelled while waiting");
        let Patience { limit, every, hold } = patience;
        let began = Instant::now();
        let mut since: Option<Instant> = None;
        let mut said = false;
        let mut lost_since = None;
        loop {
            let asked = Instant::now();
            let judgements = self.judge(at, guards, step, hosts).await.map_err(|_| cancelled())?;
            if judgements.iter().all(|j| j.verdict == GuardTruth::Holds) {
                // count from the answer, not from the request
                let held_since = *since.get_or_insert_with(Instant::now);
                if asked.saturating_duration_since(held_since) >= hold || hold.is_zero() {
                    return Ok((judgements, true));
                }
            } else if judgements.iter().any(GuardJudgement::is_mistaken) {
                return Ok((judgements, false));
            } else {
                since = None;
                limit.note_done(&judgements);
                if !std::mem::replace(&mut said, true) {
                    self.note_waiting(step, limit, &judgements).await;
                }
            }
            lost_since = awaits_lost_host(&judgements).then(|| lost_since.unwrap_or(asked));
            if lost_since.zip(step.surroundings.give_up_after).is_some_and(|(lost, after)| lost.elapsed() >= after) {
                return Ok((judgements, false));
            }
            let deadline = limit.deadline();
            let next = (asked + self.clock.interval(every, asked - began)).min(deadline).max(asked + every);
            let next = since.map_or(next, |held_since| next.min(held_since + hold));
            // a poll that starts after the deadline cannot show that the guards held in time
            if next.max(Instant::now()) > deadline {
                return Ok((judgements, false));
            }
            tokio::select! {
                () = tokio::time::sleep_until(next) => {}
                () = self.cancel.reached(CancelLevel::NoNewWork) => return Err(cancelled()),
            }
        }
    }

    /// Notes why the run waits. A journal error surfaces at the next event.
    async fn note_waiting(&self, step: &Step, limit: &WaitLimit<'_>, judgements: &[GuardJudgement]) {
        let why = failures(judgements, ReasonCode::WaitUnmet, self.clock.now()).unwrap_or_default();
        let _ = self.log.note(Some(&step.path), format!("waiting up to {limit}: {why}")).await;
    }

    /// The judgements of `done_when`, if the step has one and it holds on all hosts now.
    pub(crate) async fn done_on_all(
        &self,
        at: &WalkPosition,
        step: &Step,
        hosts: &[String],
    ) -> Result<Option<Vec<GuardJudgement>>, Halt> {
        if step.done_when.is_empty() {
            return Ok(None);
        }
        let judgements = self.judge(at, &step.done_when, step, hosts).await?;
        Ok(judgements.iter().all(|judgement| judgement.verdict == GuardTruth::Holds).then_some(judgements))
    }
}

fn unmet(why: Reason<String>, judgements: &[GuardJudgement]) -> Halt {
    RunStop::of(StopKind::Failed, why).on(against(judgements)).into()
}
