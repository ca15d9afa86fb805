//! `refloat undo`: undoes a run on request, with the run's own plan, journal and unit keys.
//!
//! The undo itself is the same as after a failure; see [`Undoer`]. Obstacles are found before any change. A host on which
//! one step cannot be undone is left entirely alone, and the question says so. Units with an unknown outcome are stopped on their
//! hosts first.

mod checks;

use std::collections::BTreeMap;
use std::sync::Arc;

use indexmap::{IndexMap, IndexSet};

use crate::cancel::CancelLevel;
use crate::closing::as_before;
use crate::gates::Gates;
use crate::live::LiveDriver;
use crate::locks::hosts::{self, HostLocks};
use crate::operator::{ExpectedAnswer, OperatorQuestion};
use crate::outputs;
use crate::position::WalkPosition;
use crate::preflight::Preflight;
use crate::preflight::privilege::DeniedStep;
use crate::run::{Run, RunSetup};
use crate::stop::{Halt, JournalBreakdown, RunStop, StopKind};
use crate::undo::order::{UndoBatch, past, points, undone, unwind};
use crate::undo::preflight::unresolved_units;
use crate::undo::{Left, Undoer};
use refloat_action::fleet::Placement;
use refloat_base::hooks::is_hook;
use refloat_base::reason::ReasonCode;
use refloat_base::words::needs_terminal;
use refloat_event::{EventKind, HostStatus, NoteCode, QuestionKind, RunEnd, RunState, UnitStart, UnitState, Verdict};
use refloat_inventory::HostName;
use refloat_journal::{JournalError, RunLog};
use refloat_plan::{self as plan, Plan, RunScope};
use refloat_runbook::{Step, UndoStrategy};
use refloat_transport::ClaimCleanup;

use checks::UndoChecks;

/// The word that confirms an undo.
const UNDO: &str = "undo";

#[derive(Clone, Debug, PartialEq, Eq)]
pub enum UndoResult {
    /// Everything is undone, except steps with `undo: none`.
    Whole,
    /// Some changes remain. The run's last event lists them, with manual instructions.
    Partly,
    /// Nothing was undone, and the hosts have deleted what they kept for an undo, except those that were `missed`.
    Discarded { missed: Vec<String> },
    /// No host was touched, and the run keeps its earlier end.
    Untouched {
        /// The verdict of the undo request.
        verdict: Verdict,
        why: String,
        /// Suggested commands or manual steps.
        next: Vec<String>,
    },
}

/// Undoes a run, newest step first. `setup.log` is the run's reopened journal; `before` is its end, if it has one.
pub async fn undo_run(setup: RunSetup, before: Option<RunEnd>) -> Result<UndoResult, JournalBreakdown> {
    let plan = Arc::clone(&setup.plan);
    let log = setup.log.clone();
    let state = log.state();
    let steps: Vec<&Step> = plan.runbook.steps.iter().collect();
    let (mut run, at) = Run::new(setup, Box::new(LiveDriver));
    run.replay(&at, &state, &plan.runbook.steps);
    // past the point of no return the undo is refused, so its hosts need no connection
    let all = || unwind(&state, &steps, None).into_iter().chain(undone(&state, &steps, None)).collect();
    let backs: Vec<UndoBatch<'_>> = if past(&state, &steps).is_empty() { all() } else { Vec::new() };
    let asking = points(&state, &steps).into_iter().map(|point| point.step);
    let mut hosts: IndexSet<HostName> = needed(&plan, &backs, asking, &at.scope).into_iter().collect();
    if !backs.is_empty() {
        let paused = state.open_duties().filter(|duty| is_hook(&duty.step)).map(|duty| duty.host.as_str().into());
        hosts.extend(paused.chain(run.hosts_for_hooks(&at)).chain(hosts::with_record(&plan, &state)));
        hosts.extend(UndoChecks::new(&run, &backs, before.as_ref()).hosts(&at));
    }
    let is_cut_off = before.as_ref().is_none_or(|end| end.verdict == Verdict::Detached);
    // a run that was cut off still locks each host that it had reached
    if !backs.is_empty() && (is_cut_off || state.units().any(UnitState::is_unresolved)) {
        hosts.extend(
            state
                .hosts()
                .iter()
                .filter(|(_, status)| matches!(status, HostStatus::Reached(_)))
                .map(|(host, _)| host.as_str().into()),
        );
    }
    let hosts = Vec::from_iter(hosts);
    run.connect(&at, &hosts).await.map_err(|error| JournalBreakdown { error, changed: false })?;
    let over = before.as_ref().map(|closed| hosts::claims(&state, closed.verdict, true));
    if over == Some(ClaimCleanup::Remove) {
        run.progress.bare.lock().extend(state.units().map(|unit| unit.start.unit.host().to_owned()));
    }
    let cancel = run.cancel.clone();
    let work = async {
        let undoer = run.undoer();
        let gates = run.gates();
        let preflight = run.preflight();
        let locks = run.locks();
        let request = UndoRequest { run: &run, log: &log, undoer, gates, preflight, locks };
        let ended = Box::pin(request.execute(&at, &steps, &state, before.clone())).await?;
        run.lift_pauses(&at, false, &[]).await.map(|_| ended)
    };
    let ended = tokio::select! {
        // detach takes priority: it must not stop work on the hosts
        biased;
        () = cancel.reached(CancelLevel::Leave) => None,
        ended = work => Some(ended),
    };
    let ended = ended.unwrap_or_else(|| {
        run.hosts.links.clear();
        Ok(run.left_undoing(before))
    });
    let claims = match &ended {
        Err(_) => ClaimCleanup::Keep,
        Ok((_, UndoResult::Whole)) => ClaimCleanup::Remove,
        Ok((closed, _)) => run.log.with_state(|state| hosts::claims(state, closed.verdict, true)),
    };
    let result = match run.locks().release(claims, claims == ClaimCleanup::Remove).await.and(ended) {
        Ok((closed, undone)) => run.record([EventKind::RunClosed(Box::new(closed))]).await.map(|()| undone),
        Err(error) => Err(error),
    };
    result.map_err(|error| JournalBreakdown { error, changed: true })
}

/// Deletes what the hosts keep for the undo of a run that has ended, and leaves the run as it is.
pub async fn discard(setup: RunSetup, before: Option<RunEnd>) -> Result<UndoResult, JournalBreakdown> {
    let plan = Arc::clone(&setup.plan);
    let log = setup.log.clone();
    let state = log.state();
    let broken = |error| JournalBreakdown { error, changed: false };
    let (mut run, at) = Run::new(setup, Box::new(LiveDriver));
    run.replay(&at, &state, &plan.runbook.steps);
    let hosts: IndexSet<&str> = state.standing().filter_map(|unit| unit.start.unit.on.as_deref()).collect();
    let hosts: Vec<HostName> = hosts.into_iter().filter(|host| !state.has_discarded(host)).map(Into::into).collect();
    run.connect(&at, &hosts).await.map_err(broken)?;
    let mut missed: IndexSet<String> = hosts.iter().map(ToString::to_string).collect();
    missed.retain(|host| run.hosts.link(host).is_none());
    match run.preflight().become_users(&at).await {
        Ok(denied) => missed.extend(denied.into_iter().map(|denied| denied.of.placement.executor.clone())),
        Err(Halt::Stop(_)) => missed.extend(hosts.iter().map(ToString::to_string)),
        Err(Halt::Journal(error)) => return Err(broken(error)),
    }
    run.locks().release(ClaimCleanup::Remove, true).await.map_err(broken)?;
    let hosts: Vec<String> = hosts.iter().map(ToString::to_string).filter(|host| !missed.contains(host)).collect();
    let text = log.redactor().redact(format!("deleted what was kept for an undo on {}", hosts.join(", ")));
    let note = (!hosts.is_empty()).then(|| NoteCode::Discarded { hosts }.in_step(None, text));
    let mut closed = unchanged(&log, before);
    closed.next.retain(|line| !missed.is_empty() || !line.as_str().contains("refloat undo "));
    log.record(note.into_iter().chain([EventKind::RunClosed(Box::new(closed))]).collect()).await.map_err(broken)?;
    Ok(UndoResult::Discarded { missed: missed.into_iter().collect() })
}

/// Returns the hosts to connect to: those of the undo, and those that its guards or the `no_return` guards of `asking` read.
fn needed<'a>(
    plan: &Plan,
    backs: &[UndoBatch<'a>],
    asking: impl Iterator<Item = &'a Step>,
    scope: &RunScope,
) -> Vec<HostName> {
    let mut hosts: IndexSet<HostName> = backs
        .iter()
        .flat_map(|back| back.placements.keys())
        .map(|placement| placement.executor.as_str().into())
        .collect();
    for step in backs.iter().map(|back| back.step).chain(asking) {
        hosts.extend(plan::asked_by([step], &plan.inventory, &scope.around(&step.path).known_targets()));
    }
    hosts.into_iter().collect()
}

/// A run of `refloat undo`.
struct UndoRequest<'a> {
    run: &'a Run,
    log: &'a RunLog,
    undoer: Undoer<'a>,
    gates: Gates<'a>,
    preflight: Preflight<'a>,
    locks: HostLocks<'a>,
}

impl UndoRequest<'_> {
    async fn execute(
        &self,
        at: &WalkPosition,
        steps: &[&Step],
        state: &RunState,
        before: Option<RunEnd>,
    ) -> Result<(RunEnd, UndoResult), JournalError> {
        let left = match self.approve(at, steps, state, before.as_ref()).await {
            Ok(left) => left,
            Err(Halt::Journal(error)) => return Err(error),
            Err(Halt::Stop(stop)) => {
                return self.untouched(stop.verdict(false, false), stop, before).await;
            }
        };
        let by = self.operator();
        let stop = self
            .undoer
            .undo_except(
                at,
                steps,
                None,
                left,
                RunStop::new(StopKind::Failed, ReasonCode::Undone, format!("undone by {by}")),
            )
            .await?;
        if !self.undoer.no_return.lock().is_empty() && stop.kind != StopKind::Unknown {
            // a host passed the point of no return after the confirmation
            return self.untouched(Verdict::NeedsAttention, stop, before).await;
        }
        let redact = |text: &str| self.log.redactor().redact(text);
        let whole = stop.kind != StopKind::Unknown;
        let (verdict, code, reason, next) = if whole {
            (Verdict::Cancelled, ReasonCode::Undone, format!("{}: {}", stop.reason, stop.next.join("; ")), Vec::new())
        } else {
            (Verdict::NeedsAttention, ReasonCode::UndoFailed, stop.reason.text, stop.next)
        };
        let closed = RunEnd {
            verdict,
            reason: self.log.redactor().reason(code, reason),
            step: None,
            next: next.iter().map(|line| redact(line)).collect(),
            outputs: outputs::none(self.log.redactor()),
        };
        if whole {
            self.close_duties(&by).await?;
        }
        Ok((closed, if whole { UndoResult::Whole } else { UndoResult::Partly }))
    }

    /// Ends an undo that changed nothing. The output of a server's job is not shown, so a note gives the reason.
    async fn untouched(
        &self,
        verdict: Verdict,
        stop: RunStop,
        before: Option<RunEnd>,
    ) -> Result<(RunEnd, UndoResult), JournalError> {
        let why = stop.reason.text;
        let next = stop.next;
        if self.gates.operator.is_served() {
            let advice = next.iter().filter(|line| !needs_terminal(line)).cloned();
            let lines: Vec<String> = std::iter::once(format!("Nothing was undone: {why}")).chain(advice).collect();
            self.log.write([NoteCode::Setback.in_step(None, self.log.redactor().redact(lines.join("\n")))]).await?;
        }
        Ok((unchanged(self.log, before), UndoResult::Untouched { verdict, why, next }))
    }

    /// Checks all obstacles, asks the operator, and locks the hosts. Returns the hosts to leave alone.
    async fn approve(
        &self,
        at: &WalkPosition,
        steps: &[&Step],
        state: &RunState,
        end: Option<&RunEnd>,
    ) -> Result<Left, Halt> {
        let backs = unwind(state, steps, None);
        for DeniedStep { of, error } in self.preflight.become_users(at).await? {
            let is_it =
                |back: &UndoBatch<'_>| back.step.path == of.step.path && back.placements.contains_key(&of.placement);
            if !matches!(of.step.undo, UndoStrategy::None) && backs.iter().any(is_it) {
                return Err(RunStop::of(StopKind::Unready, error.reason().prefixed(&of.placement)).into());
            }
        }
        let past = self.undoer.check_no_return(at, steps).await?;
        if !past.is_empty() {
            return Err(self.undoer.refuse_request(at, state, &backs, &past).into());
        }
        let readers = backs.iter().filter(|back| back.step.can_be_undone());
        let readers: Vec<(&Step, &[u32])> = readers.map(|back| (back.step, &back.pass[..])).collect();
        self.run.ask_for_secrets(at, &readers).await.map_err(|(_, halt)| halt)?;
        if let Some(stop) = self.run.find_other_secret(at, &self.run.plan.runbook.all_steps()) {
            return Err(stop.next(format!("to give the first answer again: refloat undo {}", self.log.run())).into());
        }
        let mut left = self.undoer.obstacles(at, &backs).await;
        let meant = backs.iter().filter(|back| !matches!(back.step.undo, UndoStrategy::None));
        let placements: Vec<&Placement> = meant.flat_map(|back| back.placements.keys()).collect();
        if placements.is_empty() {
            // an earlier process undid everything, but did not record its end
            return Ok(Left::new());
        }
        if placements.iter().all(|placement| left.contains_key(&placement.subject)) {
            let out_of_reach =
                |placement: &&Placement| matches!(self.undoer.hosts.links.get(&placement.executor), Some(Err(_)));
            let kind = if placements.iter().all(out_of_reach) { StopKind::Unreachable } else { StopKind::Refused };
            let why: Vec<String> = left.iter().map(|(host, why)| format!("{host}: {why}")).collect();
            let mut stop =
                RunStop::new(kind, ReasonCode::UndoFailed, why.join("; ")).next("to undo by hand, in this order:");
            stop.next.extend(self.undoer.manual_steps(at, state, &backs));
            return Err(stop.into());
        }
        let Some(newest) = backs.first() else { return Ok(Left::new()) };
        let checks = UndoChecks::new(self.run, &backs, end);
        let question = self.question(at, state, &backs, &left);
        let unread = Box::pin(checks.keep_quorum(at)).await?;
        let mut doubts = Box::pin(checks.doubts(at)).await?;
        doubts.extend(unread.map(|line| ("quorum".to_owned(), line)));
        let gaps = self.run.progress.gaps.count();
        self.gates.confirm(at, &self.with_doubts(question, &doubts), newest.step).await?;
        self.locks.acquire(at, &newest.step.path).await?;
        if self.run.progress.gaps.count() > gaps {
            Box::pin(checks.keep_quorum(at)).await?;
        }
        self.undoer.settle(at, state, &mut left).await?;
        self.run.pause(at, &[]).await.map_err(|(_, mut halt)| {
            // a resume would not go on with the undo
            if let Halt::Stop(stop) = &mut halt {
                stop.next = vec![format!("fix the cause, then: refloat undo {}", self.log.run())];
            }
            halt
        })?;
        Ok(left)
    }

    fn question(&self, at: &WalkPosition, state: &RunState, backs: &[UndoBatch<'_>], left: &Left) -> OperatorQuestion {
        let mut lines = vec!["This is undone, newest first:".to_owned()];
        let mut stays = Vec::new();
        let mut needless = Vec::new();
        let all = backs.iter().collect::<Vec<_>>();
        for back in backs {
            let at = &back.place(at, self.undoer.loops);
            let mut what: IndexMap<String, Vec<String>> = IndexMap::new();
            for (placement, keys) in
                back.placements.iter().filter(|(placement, _)| !left.contains_key(&placement.subject))
            {
                match self.undoer.describe(at, back, placement, keys) {
                    Some(text) => what.entry(text).or_default().push(placement.to_string()),
                    None if self.undoer.needs_no_undo(back, &all) => {
                        needless.push(format!("{} on {placement}", back.step.path));
                    }
                    None => stays.push(format!("{} on {placement}", back.step.path)),
                }
            }
            let line = |(what, placements): (String, Vec<String>)| {
                format!("{} on {}: {what}", back.step.path, placements.join(", "))
            };
            lines.extend(what.into_iter().map(line));
        }
        for (words, steps) in [("Needs no undo", needless), ("Not undone (`undo: none`)", stays)] {
            lines.extend((!steps.is_empty()).then(|| format!("{words}: {}", steps.join(", "))));
        }
        let open: Vec<String> = unresolved_units(state)
            .filter(|unit| !left.contains_key(unit.start.unit.host()))
            .map(|unit| format!("{} on {}", unit.start.unit.step, unit.start.unit.host()))
            .collect();
        if !open.is_empty() {
            lines.push(format!("Outcome unknown; what still runs is stopped first: {}", open.join(", ")));
        }
        for unit in state.doubtful_undos().filter(|unit| !left.contains_key(unit.start.unit.host())) {
            let UnitStart { unit, summary, .. } = &unit.start;
            lines.push(format!(
                "May be undone already, and is undone again: {} on {}: {summary}",
                unit.step,
                unit.host()
            ));
        }
        for (host, why) in left {
            lines.push(format!("Nothing is undone on {host}: {why}"));
        }
        let step = backs.first().map_or_else(String::new, |back| back.step.path.clone());
        let values =
            backs.iter().flat_map(|back| back.placements.values().flatten()).map(ToString::to_string).collect();
        OperatorQuestion {
            step,
            kind: QuestionKind::Undo,
            values,
            message: lines.join("\n"),
            markdown: Vec::new(),
            expects: ExpectedAnswer::Consent(UNDO.to_owned()),
        }
    }

    /// Gives the question a word of its own if there are doubts, since `--yes` was typed without knowing them.
    fn with_doubts(&self, question: OperatorQuestion, doubts: &BTreeMap<String, String>) -> OperatorQuestion {
        if doubts.is_empty() {
            return question;
        }
        let values = serde_json::json!([question.values, doubts.keys().collect::<Vec<_>>()]);
        let lines: Vec<&str> = doubts.values().chain([&question.message]).map(String::as_str).collect();
        OperatorQuestion {
            kind: QuestionKind::Recheck,
            expects: ExpectedAnswer::new_word(UNDO, values.clone(), self.log.redactor()),
            values,
            message: lines.join("\n"),
            ..question
        }
    }

    /// Closes the open duties, which an undone run no longer needs.
    async fn close_duties(&self, by: &str) -> Result<(), JournalError> {
        let open = self.log.with_state(|state| state.open_duties().cloned().collect::<Vec<_>>());
        let closed = open.into_iter().filter(|duty| !is_hook(&duty.step)).map(|duty| EventKind::DutyClosed {
            step: duty.step,
            host: duty.host,
            by: by.to_owned(),
            reason: self.log.redactor().redact("the run was undone"),
            done: false,
            replaced_by: None,
        });
        let closed: Vec<EventKind> = closed.collect();
        self.log.write(closed).await
    }

    fn operator(&self) -> String {
        let operator = |state: &RunState| state.sessions().last().map(|(_, resumed)| resumed.operator.clone());
        self.log.with_state(operator).unwrap_or_default()
    }
}

impl Run {
    /// Builds the result of an undo after a detach.
    fn left_undoing(&self, before: Option<RunEnd>) -> (RunEnd, UndoResult) {
        let next = format!("to continue the undo: refloat undo {}", self.log.run());
        let why = "detached before everything was undone".to_owned();
        let closed = if self.log.with_state(RunState::was_undone) {
            RunEnd {
                reason: self.redactor().reason(ReasonCode::Detached, &why),
                next: vec![self.redactor().redact(&*next)],
                ..self.detached()
            }
        } else {
            unchanged(&self.log, before)
        };
        (closed, UndoResult::Untouched { verdict: Verdict::Detached, why, next: vec![next] })
    }
}

fn unchanged(log: &RunLog, before: Option<RunEnd>) -> RunEnd {
    as_before(log, before, "an undo was requested, and changed nothing")
}
