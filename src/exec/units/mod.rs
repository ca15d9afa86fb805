//! Takes a unit from its claim to its outcome: records its start, stages it, applies it, and records its end.

mod attempts;
mod host_records;
mod last_line;
pub(crate) mod values;

use std::time::Duration;

use indexmap::IndexMap;
use tokio_util::sync::CancellationToken;

use crate::cancel::{CancelLevel, CancelSignal};
use crate::decide::attempt::Attempt;
use crate::decide::memory::ResumeMemory;
use crate::guards::{NOT_SHOWN, not_shown};
use crate::hosts::Hosts;
use crate::locks::hosts::HostLocks;
use crate::outputs::{self, named_outputs};
use crate::position::WalkPosition;
use crate::stop::{Halt, RunStop, StopKind, add};
use crate::{evidence, show};
use refloat_action::fleet::Placement;
use refloat_action::probe::ParseError;
use refloat_action::{Action, ActionError, ActionOutput, ActionResult, LogsToMark, PreparedAction, RerunEffect};
use refloat_base::BoxFuture;
use refloat_base::clock::Clock;
use refloat_base::digest::Digest;
use refloat_base::permit::Permit;
use refloat_base::reason::ReasonCode;
use refloat_base::secret::Redactor;
use refloat_base::task::join_all;
use refloat_event::{EventKind, Outcome, OutputStream, UnitOutputs, UnitStart};
use refloat_journal::{JournalError, RunLog};
use refloat_plan::Plan;
use refloat_runbook::{Step, ValueType};
use refloat_template::Value;
use refloat_transport::{HostWriter, Link, LinkError};

/// Bytes of output kept in the event. The full output is stored beside the journal.
const TAIL: usize = 400;

/// Time for a stopped unit to exit before it is killed.
const GRACE: Duration = Duration::from_secs(5);

/// A host's part of a step, rendered and permitted.
pub(super) struct Part<'a> {
    pub(super) placement: &'a Placement,
    pub(super) ready: Box<dyn PreparedAction>,
    pub(super) writer: HostWriter<'a>,
    /// Whether an earlier process sent it, and the host has already claimed it.
    pub(super) begun: bool,
    /// The time at which this process started it, by the run's clock.
    pub(super) since: Duration,
}

pub(super) type Done = Result<ActionResult, ActionError>;

/// Starts units, awaits them, and records their outcomes.
pub(super) struct Units<'a> {
    pub(super) plan: &'a Plan,
    pub(super) log: &'a RunLog,
    pub(super) hosts: &'a Hosts,
    pub(super) clock: &'a dyn Clock,
    pub(super) cancel: &'a CancelSignal,
    pub(super) memory: Option<&'a ResumeMemory>,
    pub(super) locks: HostLocks<'a>,
}

impl<'a> Units<'a> {
    /// Records new starts and reclaims those of earlier processes. Returns a permit for each.
    pub(super) async fn permits(&self, step: &Step, starts: Vec<UnitStart>) -> Result<Vec<Permit>, Halt> {
        let before: Vec<Option<Digest>> = self.log.with_state(|state| {
            starts.iter().map(|start| state.unit(&start.key).map(|unit| unit.start.body)).collect()
        });
        for (start, before) in starts.iter().zip(&before) {
            if before.is_some_and(|before| before != start.body) {
                let secrets =
                    self.plan.runbook.params.iter().filter(|(_, param)| param.limits.kind.value == ValueType::Secret);
                let secrets: Vec<&str> = secrets.map(|(name, _)| name.as_str()).collect();
                let fetched = match secrets.as_slice() {
                    [] => String::new(),
                    names => {
                        format!(
                            "; the runbook is unchanged, so the value of a secret has changed ({})",
                            names.join(", ")
                        )
                    }
                };
                let why = format!("{}: the step has changed since it was started there{fetched}", start.unit.host());
                let next = format!("check on {} whether `{}` took effect", start.unit.host(), step.path);
                return Err(RunStop::new(StopKind::Unknown, ReasonCode::PlanChanged, why)
                    .next(next)
                    .on([start.unit.host()])
                    .into());
            }
        }
        let new = starts.iter().zip(&before).filter(|(_, before)| before.is_none()).map(|(start, _)| start.clone());
        let mut new = self.log.start(new.collect()).await?.into_iter().peekable();
        if step.changes_hosts() && !starts.is_empty() {
            self.locks.leave_record(&step.path).await;
        }
        let mut permits = Vec::new();
        for start in &starts {
            let permit = match new.next_if(|permit: &Permit| *permit.key() == start.key) {
                Some(permit) => permit,
                None => self.log.reclaim(&start.key)?,
            };
            permits.push(permit);
        }
        Ok(permits)
    }

    /// Awaits the work of a part and records its outcome. A cancel or `cut` stops it on the host.
    pub(super) async fn perform(
        &self,
        at: &WalkPosition,
        step: &Step,
        part: &Part<'_>,
        work: BoxFuture<'_, Done>,
        cut: CancellationToken,
    ) -> Result<Done, JournalError> {
        tokio::pin!(work);
        let mut cancelled = false;
        let done = tokio::select! {
            done = &mut work => done,
            never = self.read_last_lines(step, &part.placement.executor, part.writer.key()) => match never {},
            wanted = async {
                tokio::select! {
                    () = self.cancel.reached(CancelLevel::StopHosts) => true,
                    () = cut.cancelled() => false,
                }
            } => {
                cancelled = wanted;
                part.writer.interrupt();
                if let Some(link) = self.hosts.link(&part.placement.executor) {
                    // an error here surfaces in the result of the work
                    let _ = link.cancel(part.writer.key(), GRACE).await;
                }
                work.await
            }
        };
        let millis = millis_since(self.clock, part.since);
        self.log.activity().send_if_modified(|activity| {
            activity.last_lines.remove(part.writer.key());
            activity.tails.remove(part.writer.key()).is_some()
        });
        let done = match kept_quiet(step, done) {
            Err(error) if cut.is_cancelled() && !cancelled && !matches!(error, ActionError::Link(_)) => {
                let reason = "stopped: its log says what it must never say".to_owned();
                Err(ActionError::Failed { code: ReasonCode::LogForbidden, reason, exit: None, printed: Box::default() })
            }
            Err(error) if cancelled && !matches!(error, ActionError::Link(_)) => {
                let reason = match &error {
                    ActionError::Cancelled { .. } => "cancelled".to_owned(),
                    error => format!("cancelled ({error})"),
                };
                Err(ActionError::Cancelled { reason, printed: error.printed().into() })
            }
            // this request has not arrived, but that of an earlier process may have
            Err(ActionError::Link(error)) if self.may_have_begun_before(step, part, &error) => {
                Err(ActionError::Link(LinkError::Unknown {
                    reason: error.to_string(),
                    begun: part.begun,
                    restarted: false,
                }))
            }
            other => other,
        };
        let unbegun = matches!(&done, Err(ActionError::Link(error)) if error.not_started());
        self.record_end(at, step, part, &done, millis, unbegun).await?;
        // drop output that is not parsed: it may be large, and every host has some
        let needed = step.parse.is_some();
        Ok(done.map(|all| if needed { all } else { ActionResult { printed: ActionOutput::default(), ..all } }))
    }

    fn may_have_begun_before(&self, step: &Step, part: &Part<'_>, error: &LinkError) -> bool {
        let is_reclaimed = self.memory.is_some_and(|memory| memory.state.unit(part.writer.key()).is_some());
        let is_unanswered = matches!(error, LinkError::Unreachable { .. }) || part.begun && error.not_started();
        is_reclaimed && is_unanswered && step.changes_hosts()
    }

    /// Records the output and the outcome. `untouched`: the host is as it was before.
    pub(super) async fn record_end(
        &self,
        at: &WalkPosition,
        step: &Step,
        part: &Part<'_>,
        done: &Done,
        millis: u64,
        untouched: bool,
    ) -> Result<(), JournalError> {
        let nothing = ActionOutput::default();
        let (outcome, outputs, printed) = match done {
            Ok(applied) => {
                let outcome = if applied.changed { Outcome::Changed } else { Outcome::Ok };
                let outputs = match outputs(at, step, &part.placement.subject, applied) {
                    _ if step.sensitive => outputs::written([], self.log.redactor()),
                    Ok(all) => outputs::written(&all, self.log.redactor()),
                    Err(stop) => outputs::untold(&stop.reason.text, self.log.redactor()),
                };
                (outcome, outputs, &applied.printed)
            }
            Err(error @ ActionError::Failed { printed, exit, .. }) => {
                let outcome = Outcome::Failed { reason: error.reason().redact(self.log.redactor()) };
                let exit: IndexMap<String, Value> =
                    exit.map(|exit| ("exit".to_owned(), exit.into())).into_iter().collect();
                let shown: Vec<_> = if step.sensitive { Vec::new() } else { exit.iter().collect() };
                (outcome, outputs::written(shown, self.log.redactor()), &**printed)
            }
            Err(ActionError::Cancelled { reason: why, printed }) => {
                (Outcome::Cancelled { reason: self.log.redactor().redact(why) }, UnitOutputs::default(), &**printed)
            }
            Err(ActionError::TimedOut { after, reason: why, printed }) => {
                let after_ms = u64::try_from(after.as_millis()).unwrap_or(u64::MAX);
                (
                    Outcome::TimedOut { after_ms, reason: self.log.redactor().reason(ReasonCode::TimedOut, why) },
                    UnitOutputs::default(),
                    &**printed,
                )
            }
            Err(ActionError::Link(error)) => {
                let reason = error.reason().redact(self.log.redactor());
                let outcome = match error {
                    LinkError::Unreachable { .. } => Outcome::Unreachable { reason },
                    error if error.not_started() => Outcome::Failed { reason },
                    _ => Outcome::Unknown { reason },
                };
                (outcome, UnitOutputs::default(), &nothing)
            }
        };
        let key = *part.writer.key();
        let streams = [(OutputStream::Stdout, &printed.stdout), (OutputStream::Stderr, &printed.stderr)];
        for ((stream, bytes), left_out) in streams.into_iter().zip(printed.omitted) {
            if bytes.is_empty() || step.sensitive {
                continue;
            }
            let (blob, omitted) = self.log.blob(bytes.clone()).await?;
            let omitted = omitted + left_out;
            // mask before truncating, or the cut could leave half a secret
            let masked = self.log.redactor().redact_bytes(bytes);
            let tail = String::from_utf8_lossy(&masked[masked.len().saturating_sub(TAIL)..]).into_owned();
            let output = EventKind::UnitOutput { key, stream, blob, omitted, tail: self.log.redactor().redact(tail) };
            self.log.write([output]).await?;
        }
        show::printed(self.log, step, &part.placement.subject, printed).await?;
        if let Some(note) = &printed.note {
            self.log.note(Some(&step.path), format!("{}: {note}", part.writer.host())).await?;
        }
        if printed.background {
            let text = format!("{}: a background process that it started still runs", part.writer.host());
            self.log.note(Some(&step.path), text).await?;
        }
        if let Ok(ActionResult { artifact: Some((name, bytes)), .. }) = done {
            // make the name unique for each host and item
            let name = format!("{}.{}.{name}", part.placement.subject, &key.to_string()[..8]);
            let blob = self.log.artifact(name, bytes.clone()).await?;
            let tail = self.log.redactor().redact(format!("{} bytes kept as {}", blob.len, blob.file));
            let kept = EventKind::UnitOutput { key, stream: OutputStream::Stdout, blob, omitted: 0, tail };
            self.log.write([kept]).await?;
        }
        self.log.end(key, outcome, UnitOutputs { untouched, ..outputs }, millis).await.map(|_| ())
    }

    /// Stages all parts. If one fails, unstages the others and returns the stop.
    pub(super) async fn stage(
        &self,
        at: &WalkPosition,
        step: &Step,
        parts: &[Part<'_>],
    ) -> Result<Option<RunStop>, Halt> {
        // the previous process already staged the parts that have begun
        let parts: Vec<&Part<'_>> = parts.iter().filter(|part| !part.begun && part.ready.two_phase()).collect();
        if parts.is_empty() {
            return Ok(None);
        }
        let staged = self.stage_all(&parts).await;
        if staged.iter().all(Result::is_ok) {
            return Ok(None);
        }
        // if unstaging fails, the host's runner removes the copy when it exits
        let good = parts.iter().zip(&staged).filter(|(_, staged)| staged.is_ok());
        join_all(good.map(|(part, _)| part.ready.unstage(&part.writer))).await;
        let gave_up = |staged: &Result<(), ActionError>| matches!(staged, Ok(()) | Err(ActionError::Cancelled { .. }));
        let cut_off =
            |staged: &Result<(), ActionError>| matches!(staged, Err(ActionError::Link(LinkError::Unreachable { .. })));
        let failed = !staged.iter().all(gave_up);
        let only_cut_off = failed && staged.iter().all(|staged| gave_up(staged) || cut_off(staged));
        let mut stop: Option<RunStop> = None;
        for (part, staged) in parts.into_iter().zip(staged) {
            let done = match staged {
                Err(error) if !failed || !matches!(error, ActionError::Cancelled { .. }) => {
                    let this = stop_of(part.placement, &error, &step.path);
                    stop = Some(match stop.take() {
                        None => this,
                        Some(mut first) => {
                            first.hosts.extend(this.hosts);
                            let both = format!("{}; {}", first.reason, this.reason);
                            first.saying(both)
                        }
                    });
                    Err(error)
                }
                // record them as unreachable, so that a resumed run restarts all of them
                _ if only_cut_off => {
                    Err(LinkError::Unreachable { reason: "rolled back: another host was lost".to_owned() }.into())
                }
                _ => Err(ActionError::Cancelled {
                    reason: "rolled back: staging failed on another host".to_owned(),
                    printed: Box::default(),
                }),
            };
            self.record_end(at, step, part, &done, millis_since(self.clock, part.since), true).await?;
        }
        let stop = stop.unwrap_or_else(|| RunStop::new(StopKind::Failed, ReasonCode::ActionFailed, "staging failed"));
        let text = format!("{} (this step changed no host)", stop.reason);
        Ok(Some(stop.saying(text)))
    }

    /// Stages all parts at once. A failure or a cancel interrupts the slow ones.
    async fn stage_all(&self, parts: &[&Part<'_>]) -> Vec<Result<(), ActionError>> {
        let interrupt = || parts.iter().for_each(|part| part.writer.interrupt());
        let all = join_all(
            parts.iter().map(|part| async move { part.ready.stage(&part.writer).await.inspect_err(|_| interrupt()) }),
        );
        tokio::pin!(all);
        tokio::select! {
            staged = &mut all => staged,
            () = self.cancel.reached(CancelLevel::StopHosts) => {
                interrupt();
                all.await
            }
        }
    }

    /// A step has left out the hosts without a connection, but an undo meets them: an earlier process may have changed them.
    pub(super) fn link_of(&self, placement: &Placement) -> Result<&'a dyn Link, RunStop> {
        self.hosts.link(&placement.executor).map(|link| &**link).ok_or_else(|| {
            let why = format!("{placement}: cannot be reached");
            RunStop::new(StopKind::Unreachable, ReasonCode::Unreachable, why).on([placement.subject.as_str()])
        })
    }

    /// Creates a writer that reports its progress to the live display.
    fn writer(&self, link: &'a dyn Link, permit: Permit, ready: &dyn PreparedAction) -> HostWriter<'a> {
        let log = self.log;
        let key = *permit.key();
        HostWriter::new(link, permit).reading(self.hosts.source(ready, link)).telling(move |line| {
            log.activity().send_if_modified(|activity| match line {
                Some(line) => {
                    activity.progress.insert(key, log.redactor().redact(line));
                    true
                }
                None => activity.progress.remove(&key).is_some(),
            });
        })
    }

    /// Records the start of all attempts, then stages actions that have two phases.
    pub(super) async fn begin(
        &self,
        at: &WalkPosition,
        action: &dyn Action,
        step: &Step,
        attempts: &'a [Attempt],
        ready: Vec<Box<dyn PreparedAction>>,
        begun: Vec<bool>,
    ) -> Result<Vec<Part<'a>>, Halt> {
        let links = attempts.iter().map(|attempt| self.link_of(&attempt.placement)).collect::<Result<Vec<_>, _>>()?;
        let boots = self.boots(action, attempts);
        let mut bodies = std::collections::HashSet::new();
        let starts = attempts.iter().zip(&ready).map(|(attempt, ready)| {
            let summary = self.log.redactor().redact(ready.summary());
            let body = Digest::of(ready.body());
            let command = bodies.insert(body).then(|| self.log.redactor().redact(ready.in_full().trim_end()));
            let command = command.filter(|command| *command != summary);
            let start = UnitStart { command, ..UnitStart::new(attempt.unit.clone(), body, summary) };
            evidence::with_reads(self.log.redactor(), at, step, start)
        });
        let permits = self.permits(step, starts.collect()).await?;
        let writers = permits.into_iter().zip(links).zip(boots);
        let since = self.clock.elapsed();
        let all = attempts.iter().map(|attempt| &attempt.placement).zip(ready).zip(writers).zip(begun);
        let parts = all.map(|(((placement, ready), ((permit, link), boot)), begun)| {
            let writer = self.writer(link, permit, &*ready).of_boot(boot);
            let writer = writer.reconnecting_within(step.surroundings.reconnect_within());
            Part { placement, ready, writer, begun, since }
        });
        let parts: Vec<Part<'a>> = parts.collect();
        match self.stage(at, step, &parts).await? {
            None => Ok(parts),
            Some(stop) => Err(stop.into()),
        }
    }

    /// Applies an action without guards, watches or retries.
    pub(super) async fn apply(
        &self,
        at: &WalkPosition,
        action: &dyn Action,
        step: &Step,
        placements: &[Placement],
    ) -> Result<(), Halt> {
        if action.effect() != RerunEffect::Reads {
            self.locks.acquire(at, &step.path).await?;
        }
        let ready = at.prepare(action, step, placements)?;
        let mut attempts: Vec<Attempt> = placements.iter().map(|one| self.next_attempt(at, step, one)).collect();
        let known = |attempt: &Attempt| self.log.with_state(|state| state.unit(&attempt.unit.key()).is_some());
        let begun = if attempts.iter().any(known) {
            self.claimed(at, step, &attempts).await
        } else {
            vec![false; attempts.len()]
        };
        self.restage(&mut attempts, &ready, &begun).await?;
        let parts = self.begin(at, action, step, &attempts, ready, begun).await?;
        let ended = join_all(parts.iter().map(|part| {
            let work = part.ready.apply(&part.writer, LogsToMark::default());
            self.perform(at, step, part, work, CancellationToken::new())
        }))
        .await;
        let mut failed: Option<RunStop> = None;
        for (placement, done) in placements.iter().zip(ended) {
            if let Err(error) = done? {
                let stop = stop_of(placement, &error, &step.path);
                add(&mut failed, stop);
            }
        }
        failed.map_or(Ok(()), |stop| Err(stop.into()))
    }
}

/// Stores the outputs of a step on a host in the scope.
pub(super) fn keep_outputs(
    redactor: &Redactor,
    at: &WalkPosition,
    step: &Step,
    host: &str,
    applied: &ActionResult,
) -> Result<(), Halt> {
    for (name, value) in outputs(at, step, host, applied)? {
        outputs::found(redactor, at, step, host, &name, value);
    }
    Ok(())
}

/// Milliseconds since a moment of the run's clock.
pub(super) fn millis_since(clock: &dyn Clock, began: Duration) -> u64 {
    u64::try_from(clock.elapsed().saturating_sub(began).as_millis()).unwrap_or(u64::MAX)
}

/// Evaluates a step's outputs on a host: the action's own, and those that `outputs` names.
fn outputs(
    at: &WalkPosition,
    step: &Step,
    host: &str,
    applied: &ActionResult,
) -> Result<IndexMap<String, Value>, RunStop> {
    let mut all = match &applied.result {
        Value::Map(result) => IndexMap::clone(result),
        _ => IndexMap::new(),
    };
    all.insert("changed".to_owned(), Value::Bool(applied.changed));
    if let Some(parse) = &step.parse {
        if applied.printed.omitted[0] > 0 {
            let why = format!(
                "{host}: cannot parse the output: {} bytes in its middle were dropped; print less",
                applied.printed.omitted[0]
            );
            return Err(RunStop::new(StopKind::Failed, ReasonCode::BadOutput, why).on([host]));
        }
        let output = refloat_action::OutputText::new(&applied.printed.stdout);
        let told = |why: ParseError| if step.sensitive { NOT_SHOWN.to_owned() } else { why.to_string() };
        let value = parse.read(&output).map_err(|why| {
            RunStop::new(StopKind::Failed, ReasonCode::BadOutput, format!("{host}: {}", told(why))).on([host])
        })?;
        all.insert("value".to_owned(), value);
    }
    let named = named_outputs(at, step, host, &Value::map(all.clone()))?;
    all.extend(named);
    Ok(all)
}

/// Removes the output of a sensitive step from its error.
fn kept_quiet(step: &Step, done: Done) -> Done {
    match done {
        Err(ActionError::Failed { code, exit, printed, .. }) if step.sensitive => {
            let brief = printed.brief.or_else(|| exit.map(|exit| format!("exit {exit}")));
            Err(ActionError::Failed { code, reason: not_shown(brief.as_deref()), exit, printed: Box::default() })
        }
        Err(ActionError::TimedOut { after, .. }) if step.sensitive => {
            Err(ActionError::TimedOut { after, reason: NOT_SHOWN.to_owned(), printed: Box::default() })
        }
        done => done,
    }
}

pub(super) fn stop_of(placement: &Placement, error: &ActionError, path: &str) -> RunStop {
    let stop = |kind| RunStop::of(kind, error.reason().prefixed(placement));
    let stop = match error {
        ActionError::Link(LinkError::Lost { .. } | LinkError::Unknown { .. }) => {
            stop(StopKind::Unknown).next(format!("check on {} whether `{path}` took effect", placement.executor))
        }
        ActionError::Link(LinkError::Unreachable { .. }) => stop(StopKind::Unreachable),
        ActionError::Cancelled { .. } => stop(StopKind::Cancelled),
        _ => stop(StopKind::Failed),
    };
    let exit = match error {
        ActionError::Failed { exit, .. } => *exit,
        _ => None,
    };
    let stop = RunStop { exits: vec![exit], ..stop };
    stop.on([placement.subject.as_str()])
}

/// The outcome of a command that had the terminal of a process that has ended. No host keeps track of it.
pub(crate) fn lost_terminal(log: &RunLog) -> Outcome {
    Outcome::Unknown {
        reason: log.redactor().reason(ReasonCode::OutcomeUnknown, "refloat ended while it had the terminal"),
    }
}
