//! Runs an action step: renders it for all hosts, records its start, then applies it on all hosts at once.

use indexmap::IndexMap;
use tokio_util::sync::CancellationToken;

use crate::agreement::agree;
use crate::decide::attempt::Attempt;
use crate::position::WalkPosition;
use crate::prompts::StepDecision;
use crate::run::Run;
use crate::stop::{Halt, RunStop, StopKind, add};
use crate::success::StepSuccess;
use crate::units::{Done, Part, keep_outputs, stop_of};
use refloat_action::{Action, LogsToMark, RerunEffect};
use refloat_base::reason::{Reason, ReasonCode};
use refloat_base::task::join_all;
use refloat_journal::JournalError;
use refloat_runbook::Step;

use super::sort::SortedPlacements;
use super::watching::{HostCancelTokens, RunningWatch};

impl Run {
    pub(crate) async fn act(
        &self,
        at: &WalkPosition,
        action: &dyn Action,
        step: &Step,
        hosts: Vec<String>,
    ) -> Result<StepSuccess, Halt> {
        let placements = at.placements(step, &hosts)?;
        let SortedPlacements { fresh, asked, changed, mut failed } =
            self.sort_placements(at, step, placements, action.effect()).await?;
        let at = &self.named_for(at, step, fresh.iter().chain(&asked));
        // judge `done_when` only on hosts where the step has not started
        let has_begun = |host: &String| !fresh.iter().any(|attempt| attempt.placement.subject == *host);
        let (begun, new): (Vec<String>, Vec<String>) = hosts.into_iter().partition(has_begun);
        // an earlier copy must not count for a backup that is made again
        let (done, new) = if at.redo.copies.is_some() {
            (Vec::new(), new)
        } else {
            self.guards().partition_done(at, step, new).await?
        };
        for host in &done {
            at.scope.outcome(&step.id.value, host, "ok");
        }
        let open = |attempt: &Attempt| !done.contains(&attempt.placement.subject);
        let fresh: Vec<Attempt> = fresh.into_iter().filter(open).collect();
        if let StepDecision::Skip(why) = self.prompts().confirm_step(at, action, step, &fresh, begun.is_empty()).await?
        {
            return Ok(StepSuccess::Skipped(why));
        }
        let hosts = [begun, new].concat();
        let has_arrived = self.ask_which_have_arrived(at, action, step, &asked).await?;
        let unarrived = asked.iter().zip(&has_arrived).filter(|(_, has_arrived)| !**has_arrived);
        let starting: Vec<Attempt> = fresh.iter().chain(unarrived.map(|(attempt, _)| attempt)).cloned().collect();
        Box::pin(self.check_before_start(at, step, action.effect(), &starting)).await?;
        let has_arrived = [vec![false; fresh.len()], has_arrived].concat();
        let mut attempts = [fresh, asked].concat();
        let ended = if changed { StepSuccess::Changed } else { StepSuccess::Ok };
        if attempts.is_empty() && (step.watch.is_none() || failed.is_some() || hosts.is_empty()) {
            // still verify the work that this or an earlier process did
            return match failed {
                Some(stop) => Err(stop.into()),
                None => self.guards().follow_up(at, step, done, hosts).await.map(|()| ended),
            };
        }
        let ready = at.prepare(action, step, attempts.iter().map(|attempt| &attempt.placement))?;
        agree(attempts.iter().map(|attempt| &attempt.placement).zip(ready.iter().map(|ready| &**ready)))?;
        if step.flow.terminal {
            for (attempt, ready) in attempts.iter().zip(ready) {
                Box::pin(self.at_terminal(at, action, step, attempt, ready)).await?;
            }
            failed.map_or(Ok(()), Err)?;
            return self.guards().follow_up(at, step, done, hosts).await.map(|()| StepSuccess::Changed);
        }
        self.units().restage(&mut attempts, &ready, &has_arrived).await?;
        let elsewhere = attempts.iter().any(|attempt| attempt.placement.is_elsewhere());
        let acting: Vec<_> = if elsewhere {
            Vec::new()
        } else {
            attempts.iter().map(|attempt| attempt.placement.subject.clone()).collect()
        };
        let mut watching = self.watch(at, step, &hosts, &acting).await?;
        let parts = self.units().begin(at, action, step, &attempts, ready, has_arrived).await?;
        let logs: Vec<LogsToMark> = parts.iter().map(|part| watching.logs(&part.placement.subject)).collect();
        // an action that waits for a state can stop early when its log shows a forbidden line
        let waits = action.effect() == RerunEffect::Idempotent;
        let mut cuts = HostCancelTokens::default();
        if waits {
            cuts.extend(hosts.iter().map(|host| (host.clone(), CancellationToken::new())));
        }
        let work = join_all(parts.iter().zip(logs).map(|(part, logs)| {
            let cut = cuts.get(&part.placement.subject).cloned().unwrap_or_default();
            async move {
                let (logs, noting) = self.noting(part, logs);
                let work = async move { futures_util::join!(part.ready.apply(&part.writer, logs), noting).0 };
                self.units().perform(at, step, part, Box::pin(work), cut).await
            }
        }));
        // a log is followed as soon as its host has noted its end
        let worked: Vec<Result<Done, JournalError>> = watching.beside(self, step, work, &cuts).await?;
        let results = attempts.iter().zip(&parts).zip(worked).map(|((attempt, part), done)| (attempt, part, done));
        let changed = self.keep_results(at, action, step, results.collect(), &watching, &mut failed).await?;
        if let Some(stop) = failed {
            let started = hosts.into_iter().filter(|host| !stop.hosts.contains(host)).collect();
            watching.end(self, step, started).await?;
            return Err(stop.into());
        }
        watching.until_settled(self, at, step, &hosts).await?;
        self.guards().follow_up(at, step, done, hosts).await?;
        Ok(if changed { StepSuccess::Changed } else { ended })
    }

    /// Whether each attempt that an earlier process has recorded has reached its host. No guard is asked for those: it might
    /// see their effect.
    async fn ask_which_have_arrived(
        &self,
        at: &WalkPosition,
        action: &dyn Action,
        step: &Step,
        asked: &[Attempt],
    ) -> Result<Vec<bool>, Halt> {
        // from this lock on, no request of the earlier process can start anything
        if !asked.is_empty() && action.effect() != RerunEffect::Reads {
            self.locks().acquire(at, &step.path).await?;
        }
        Ok(self.units().claimed(at, step, asked).await)
    }

    /// Keeps the outputs and the outcome of each host, and adds the failures to `failed`. Returns whether a host has changed.
    async fn keep_results(
        &self,
        at: &WalkPosition,
        action: &dyn Action,
        step: &Step,
        results: Vec<(&Attempt, &Part<'_>, Result<Done, JournalError>)>,
        watching: &RunningWatch,
        failed: &mut Option<RunStop>,
    ) -> Result<bool, Halt> {
        let mut outcomes: IndexMap<&str, &'static str> = IndexMap::new();
        for (attempt, part, done) in results {
            let host = attempt.placement.subject.as_str();
            match done? {
                Ok(applied) => {
                    self.guards().note_service(&attempt.placement.executor, part.ready.service());
                    // with several executors for one host, the first one's outputs count
                    if !outcomes.contains_key(host) {
                        keep_outputs(self.redactor(), at, step, host, &applied)?;
                    }
                    let outcome = outcomes.entry(host).or_insert("ok");
                    if applied.changed && *outcome == "ok" {
                        *outcome = "changed";
                    }
                }
                Err(error) => {
                    let mut stop = stop_of(&attempt.placement, &error, &step.path);
                    if stop.kind == StopKind::Unknown && self.turns_out_done(at, step, attempt, &error).await? {
                        outcomes.insert(host, "changed");
                        continue;
                    }
                    if stop.kind == StopKind::Unknown {
                        stop.next = self.ways_on(step, &attempt.placement, action.effect());
                    }
                    outcomes.insert(host, "failed");
                    if let Some(why) = watching.never(host) {
                        *stop.reason = Reason::new(ReasonCode::LogForbidden, format!("{host}: {why}"));
                    }
                    add(failed, stop);
                }
            }
        }
        let changed = outcomes.values().any(|outcome| *outcome == "changed");
        for (host, outcome) in outcomes {
            at.scope.outcome(&step.id.value, host, outcome);
        }
        Ok(changed)
    }
}
