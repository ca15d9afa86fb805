//! Lifts the pauses of a run at the end of a process, and keeps the others as duties.

use indexmap::IndexMap;

use crate::cancel::{CancelLevel, CancelSignal};
use crate::closing::DutyResult;
use crate::decide::holds::{self, Hold};
use crate::decide::hook_duties::HookDuties;
use crate::other_runs::OtherPause;
use crate::position::WalkPosition;
use crate::run::Run;
use crate::stop::StopKind;
use refloat_base::hooks::{self, HookMoment};
use refloat_base::ids::RunId;
use refloat_event::{Duty, RunState, UnitPhase, Verdict};
use refloat_inventory::HostName;
use refloat_journal::JournalError;
use refloat_runbook::Step;

use super::{Setback, is_silence};

/// The end of one host's pause.
enum Fate<'a> {
    Stays(Hold),
    /// Another run holds the host, and will lift its pause.
    LeftTo(&'a RunId),
    /// The pause has had no effect.
    Needless,
    Lifted,
}

/// All that decides the fate of a pause, besides the journal of its run.
struct Ending<'a> {
    held: IndexMap<String, Hold>,
    others: &'a [OtherPause],
    /// The duties that a person has asked for.
    asked: &'a [Duty],
}

impl<'a> Ending<'a> {
    /// `None` if the run has no pause on the host, and needs none.
    fn fate(&self, pause: &Step, duties: &HookDuties<'_>) -> Option<Fate<'a>> {
        let HookDuties { state, host, .. } = *duties;
        let is_it = |duty: &Duty| duty.step == pause.path && duty.host == host;
        let is_asked = self.asked.iter().any(is_it);
        let is_due = duties.is_open(HookMoment::Lift);
        let hold = if pause.hosts.is_some() && !is_asked && !is_due { self.held.get(host).copied() } else { None };
        let other = self.others.iter().find(|other| is_it(&other.duty) && !other.is_back && !is_asked);
        if !is_due && !duties.is_open(HookMoment::Pause) {
            // a silent host gets its pause with its fence
            let is_first = state.step(&pause.path, UnitPhase::Apply).is_some() && !state.duties().iter().any(is_it);
            return hold.filter(|hold| *hold == Hold::Owed && is_first).map(Fate::Stays);
        }
        Some(match (hold, other) {
            (Some(Hold::Owed), _) => Fate::Stays(Hold::Owed),
            _ if !holds::was_paused(state, pause, host) => Fate::Needless,
            (Some(hold), _) => Fate::Stays(hold),
            (None, Some(other)) => Fate::LeftTo(&other.run),
            (None, None) => Fate::Lifted,
        })
    }
}

impl Run {
    pub(super) fn duties<'a>(&'a self, state: &'a RunState, hook: &'a str, host: &'a str) -> HookDuties<'a> {
        let by = state.sessions().last().map_or(&state.header().operator, |(_, session)| &session.operator).clone();
        HookDuties { state, hook, host, by, redactor: self.redactor() }
    }

    /// Lifts the pauses that nothing holds, and those that a person has `asked` for. Returns the results of these duties.
    /// `has_recovered` says that this process has just finished the recovery.
    ///
    /// A cancel does not keep a lift from starting. One more stops it.
    pub(crate) async fn lift_pauses(
        &mut self,
        at: &WalkPosition,
        has_recovered: bool,
        asked: &[Duty],
    ) -> Result<Vec<(Duty, DutyResult)>, JournalError> {
        let (canceller, cancel) = CancelSignal::pair();
        let outer = std::mem::replace(&mut self.cancel, cancel);
        let relay = async {
            if outer.level() < CancelLevel::StopHosts {
                outer.reached(CancelLevel::StopHosts).await;
                canceller.at_least(CancelLevel::StopHosts);
            }
            std::future::pending().await
        };
        // no step of the recovery follows
        *self.progress.looked_at.lock() = None;
        tokio::select! {
            served = Box::pin(self.settle(at, has_recovered, asked)) => served,
            never = relay => never,
        }
    }

    async fn settle(
        &self,
        at: &WalkPosition,
        has_recovered: bool,
        asked: &[Duty],
    ) -> Result<Vec<(Duty, DutyResult)>, JournalError> {
        let book = &self.plan.runbook;
        let back =
            if has_recovered { self.log.with_state(|state| holds::brought_back(book, state)) } else { Vec::new() };
        if book.hooks.is_empty() && back.is_empty() {
            return Ok(Vec::new());
        }
        let state = self.log.state();
        let mut others = match self.neighbours.pauses(state.header(), &back).await {
            // this run has nothing to lift, and the other runs keep their duties
            Err(error) if book.hooks.is_empty() => {
                tracing::warn!("cannot read the pending work of other runs: {error}");
                Vec::new()
            }
            others => others?,
        };
        let held = holds::held(book, &state, has_recovered || holds::has_finished(book, &state));
        for other in others.iter_mut().filter(|other| !held.contains_key(&other.duty.host)) {
            let OtherPause { run, duty, is_back } = other;
            let mut inherited = state.inherited_pauses().iter();
            *is_back |= inherited.any(|(of, inherited)| {
                of == run.as_str() && inherited.step == duty.step && inherited.host == duty.host
            });
        }
        let ending = Ending { held, others: &others, asked };
        let mut taken = Vec::new();
        let mut failed = Vec::new();
        for lift in book.hooks_at(HookMoment::Lift) {
            let Some((hook, pause)) =
                lift.hook().and_then(|(hook, _)| Some((hook, book.hook_step(hook, HookMoment::Pause)?)))
            else {
                continue;
            };
            let hosts = self.sort_out(at, hook, pause, &ending).await?;
            taken.extend(hosts.iter().map(|host| (hook, host.clone())));
            failed.extend(self.lift(at, hook, lift, hosts).await?.into_iter().map(|(host, why)| (hook, host, why)));
        }
        let is_of = |duty: &Duty, hook: &str, host: &str| {
            duty.host == host && hooks::of(&duty.step).is_some_and(|(own, _)| own == hook)
        };
        for other in others.iter().filter(|other| other.is_back) {
            let is_taken = taken.iter().any(|(hook, host)| is_of(&other.duty, hook, host));
            if let Some(note) = self.neighbours.release(other, self.log.run(), is_taken).await {
                self.note(None, note).await?;
            }
        }
        let result = |duty: &Duty| {
            let why = failed.iter().find(|(hook, host, _)| is_of(duty, hook, host));
            (duty.clone(), why.map_or(DutyResult::Done, |(.., why)| why.clone()))
        };
        Ok(asked.iter().map(result).collect())
    }

    /// Records the fate of each host that needs no lift now, and returns the others.
    async fn sort_out(
        &self,
        at: &WalkPosition,
        hook: &str,
        pause: &Step,
        ending: &Ending<'_>,
    ) -> Result<Vec<String>, JournalError> {
        let state = self.log.state();
        let mut events = Vec::new();
        let mut due = Vec::new();
        let mut notes: IndexMap<String, Vec<&str>> = IndexMap::new();
        let hosts = Self::hosts_of(at, pause);
        for host in &hosts {
            let duties = self.duties(&state, hook, host);
            // a duty or an undo connects only to some hosts
            let is_meant = host == HostName::CONTROLLER || self.hosts.links.contains_key(host);
            let why = match ending.fate(pause, &duties) {
                Some(Fate::Stays(hold)) => {
                    events.extend(duties.keep());
                    if is_meant && holds::was_paused(&state, pause, host) {
                        Some(hold.words().to_owned())
                    } else {
                        None
                    }
                }
                Some(Fate::LeftTo(run)) => {
                    events.extend(duties.end(&format!("left to run {run}")));
                    Some(format!("run {run} holds it"))
                }
                Some(Fate::Needless) => {
                    events.extend(duties.end("there is nothing to lift"));
                    None
                }
                Some(Fate::Lifted) => {
                    due.extend(is_meant.then(|| host.clone()));
                    None
                }
                None => None,
            };
            if let Some(why) = why {
                notes.entry(why).or_default().push(host);
            }
        }
        self.record(events).await?;
        for (why, hosts) in notes {
            self.note(None, format!("the pause of `{hook}` stays on {}: {why}", hosts.join(", "))).await?;
        }
        Ok(due)
    }

    /// Lifts a pause on these hosts. Returns those on which that is left as a duty.
    async fn lift(
        &self,
        at: &WalkPosition,
        hook: &str,
        lift: &Step,
        hosts: Vec<String>,
    ) -> Result<IndexMap<String, DutyResult>, JournalError> {
        let mut reached = Vec::new();
        let mut left = IndexMap::new();
        for host in &hosts {
            if let Some(skip) = self.skips.reason(lift) {
                left.insert(
                    host.clone(),
                    DutyResult::Stopped(Verdict::Refused, skip.explain(self.redactor()).1.to_string()),
                );
            } else if self.is_reached(host) {
                reached.push(host.clone());
            } else {
                left.insert(
                    host.clone(),
                    DutyResult::Unreachable(self.hosts.why_not(host, std::slice::from_ref(host)).text),
                );
            }
        }
        let setbacks = self.run_hook(at, lift, reached, |stop| stop.kind != StopKind::Cancelled).await?;
        for Setback { hosts, path, stop } in setbacks {
            let why = if is_silence(&stop) {
                DutyResult::Unreachable(stop.reason.text.clone())
            } else {
                DutyResult::Stopped(stop.verdict(true, false), format!("{path}: {}", stop.reason))
            };
            left.extend(hosts.into_iter().map(|host| (host, why.clone())));
        }
        for host in &hosts {
            let state = self.log.state();
            let duties = self.duties(&state, hook, host);
            let events = match left.get(host) {
                Some(DutyResult::Unreachable(why) | DutyResult::Stopped(_, why)) => duties.owe_lift(why),
                _ => duties.end("lifted"),
            };
            self.record(events).await?;
        }
        Ok(left)
    }
}
