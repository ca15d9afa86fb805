//! One unit from its claim to its outcome: permitted once its start is durable, staged, carried out, and written down.

use std::time::Duration;

use futures_util::future::join_all;
use indexmap::IndexMap;
use secrecy::{ExposeSecret as _, SecretString};
use tokio_util::sync::CancellationToken;

use crate::action::fleet::Placement;
use crate::action::{ActionError, Applied, Printed, Ready};
use crate::base::BoxFuture;
use crate::base::digest::Digest;
use crate::base::permit::Permit;
use crate::event::{EventKind, Outcome, Outputs, Stream, Unit, UnitStart};
use crate::journal::JournalError;
use crate::plan::View;
use crate::runbook::{Step, ValueType};
use crate::template::Value;
use crate::transport::{Hands, LinkError};

use super::cancel::Grade;
use super::guards::NOT_SHOWN;
use super::halt::{Halt, Stop, StopKind};
use super::outputs;
use super::place::Place;
use super::run::Run;

/// How much of an output stands in the journal itself; the whole lies beside it.
const TAIL: usize = 400;

/// What is killed has so long to end by itself.
const GRACE: Duration = Duration::from_secs(5);

/// A step at a placement, for the n-th time.
#[derive(Clone, Debug)]
pub(super) struct Attempt {
    pub(super) placement: Placement,
    pub(super) unit: Unit,
}

/// A host's part of a step, rendered and permitted.
pub(super) struct Part<'a> {
    pub(super) placement: &'a Placement,
    pub(super) ready: Box<dyn Ready>,
    pub(super) hands: Hands<'a>,
    /// Whether its host has claimed it already: a process before this one had sent it.
    pub(super) begun: bool,
}

/// What became of a part.
pub(super) type Done = Result<Applied, ActionError>;

impl Run {
    /// Writes starts down, and takes up those that a process before this one has written down.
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
                return Err(Stop::new(StopKind::Unknown, why).next(next).on([start.unit.host()]).into());
            }
        }
        let new = starts.iter().zip(&before).filter(|(_, before)| before.is_none()).map(|(start, _)| start.clone());
        let mut new = self.log.start(new.collect()).await?.into_iter().peekable();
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

    /// Does the work of a part and writes down what came of it. It is ended on the host when a person wants that, or when
    /// `cut` is.
    pub(super) async fn carry(
        &self,
        at: &Place,
        step: &Step,
        part: &Part<'_>,
        work: BoxFuture<'_, Done>,
        cut: CancellationToken,
    ) -> Result<Done, JournalError> {
        let began = self.clock.elapsed();
        tokio::pin!(work);
        let mut cancelled = false;
        let done = tokio::select! {
            done = &mut work => done,
            never = self.read_last_lines(step, &part.placement.executor, part.hands.key()) => match never {},
            wanted = async {
                tokio::select! {
                    () = self.cancel.reached(Grade::StopHosts) => true,
                    () = cut.cancelled() => false,
                }
            } => {
                cancelled = wanted;
                if let Some(link) = self.hosts.link(&part.placement.executor) {
                    // an error here shows in the work's own end
                    let _ = link.cancel(part.hands.key(), GRACE).await;
                }
                work.await
            }
        };
        let millis = self.millis_since(began);
        self.log.activity().send_if_modified(|activity| activity.last_lines.remove(part.hands.key()).is_some());
        let done = match kept_quiet(step, done) {
            Err(error) if cut.is_cancelled() && !cancelled && !matches!(error, ActionError::Link(_)) => {
                Err(ActionError::failed("stopped: its log says what it must never say"))
            }
            Err(error) if cancelled && !matches!(error, ActionError::Link(_)) => {
                let reason = match &error {
                    ActionError::Cancelled { .. } => "cancelled".to_owned(),
                    error => format!("cancelled ({error})"),
                };
                Err(ActionError::Cancelled { reason, printed: error.printed() })
            }
            other => other,
        };
        let unbegun = matches!(&done, Err(ActionError::Link(error)) if error.not_started());
        self.write_end(at, step, part, &done, millis, unbegun).await?;
        // what was printed may be large, and each host of the step has some
        let needed = step.parse.is_some();
        Ok(done.map(|all| if needed { all } else { Applied { printed: Printed::default(), ..all } }))
    }

    /// `untouched`: the host is as it was before.
    pub(super) async fn write_end(
        &self,
        at: &Place,
        step: &Step,
        part: &Part<'_>,
        done: &Done,
        millis: u64,
        untouched: bool,
    ) -> Result<(), JournalError> {
        let reason = |text: String| self.redactor().redact(text);
        let nothing = Printed::default();
        let (outcome, outputs, printed) = match done {
            Ok(applied) => {
                let outcome = if applied.changed { Outcome::Changed } else { Outcome::Ok };
                let outputs = match outputs(at, step, &part.placement.subject, applied) {
                    _ if step.sensitive => outputs::written([], self.redactor()),
                    Ok(all) => outputs::written(&all, self.redactor()),
                    Err(stop) => outputs::untold(&stop.reason, self.redactor()),
                };
                (outcome, outputs, &applied.printed)
            }
            Err(ActionError::Failed { reason: why, printed, exit }) => {
                let outcome = Outcome::Failed { reason: reason(why.clone()) };
                let exit: IndexMap<String, Value> =
                    exit.map(|exit| ("exit".to_owned(), exit.into())).into_iter().collect();
                (outcome, outputs::written(exit.iter().filter(|_| !step.sensitive), self.redactor()), printed)
            }
            Err(ActionError::Cancelled { reason: why, printed }) => {
                (Outcome::Cancelled { reason: reason(why.clone()) }, Outputs::default(), printed)
            }
            Err(ActionError::TimedOut { after, reason: why, printed }) => {
                let after_ms = u64::try_from(after.as_millis()).unwrap_or(u64::MAX);
                (Outcome::TimedOut { after_ms, reason: reason(why.clone()) }, Outputs::default(), printed)
            }
            Err(ActionError::Link(error)) => {
                let text = reason(error.to_string());
                let outcome = match error {
                    LinkError::Unreachable { .. } => Outcome::Unreachable { reason: text },
                    error if error.not_started() => Outcome::Failed { reason: text },
                    _ => Outcome::Unknown { reason: text },
                };
                (outcome, Outputs::default(), &nothing)
            }
        };
        let key = *part.hands.key();
        let streams = [(Stream::Stdout, &printed.stdout), (Stream::Stderr, &printed.stderr)];
        for ((stream, bytes), left_out) in streams.into_iter().zip(printed.omitted) {
            if bytes.is_empty() || step.sensitive {
                continue;
            }
            let (blob, omitted) = self.log.blob(bytes.clone()).await?;
            let omitted = omitted + left_out;
            // masked before it is cut, or half a secret could stand at the cut
            let masked = self.redactor().redact_bytes(bytes);
            let tail = String::from_utf8_lossy(&masked[masked.len().saturating_sub(TAIL)..]).into_owned();
            let output = EventKind::UnitOutput { key, stream, blob, omitted, tail: self.redactor().redact(tail) };
            self.record([output]).await?;
        }
        if printed.background {
            let text = format!("{}: a background process that it started still runs", part.hands.host());
            self.note(Some(step), text).await?;
        }
        if let Ok(Applied { artifact: Some((name, bytes)), .. }) = done {
            // hosts and items have their own, whatever the author called it
            let name = format!("{}.{}.{name}", part.placement.subject, &key.to_string()[..8]);
            let blob = self.log.artifact(name, bytes.clone()).await?;
            let tail = self.redactor().redact(format!("{} bytes kept as {}", blob.len, blob.file));
            let kept = EventKind::UnitOutput { key, stream: Stream::Stdout, blob, omitted: 0, tail };
            self.record([kept]).await?;
        }
        self.log.end(key, outcome, Outputs { untouched, ..outputs }, millis).await.map(|_| ())
    }

    /// Keeps the outputs of a step on a host.
    pub(super) fn keep(&self, at: &Place, step: &Step, host: &str, applied: &Applied) -> Result<(), Halt> {
        for (name, value) in outputs(at, step, host, applied)? {
            self.found(at, step, host, &name, value);
        }
        Ok(())
    }

    /// What a step found on a host is an output; of a sensitive one a secret, which is masked wherever it comes up.
    pub(super) fn found(&self, at: &Place, step: &Step, host: &str, name: &str, value: Value) {
        let value = if step.sensitive { value.concealed() } else { value };
        self.mask(&value);
        at.world.output(&step.id.value, host, name, value);
    }

    /// Masks the secrets in a value from now on.
    pub(super) fn mask(&self, value: &Value) {
        value.secrets(&mut |secret| {
            let text = secret.expose_secret().trim();
            if text.len() >= SHORTEST {
                self.redactor().learn(&SecretString::from(text.to_owned()));
            }
        });
    }

    /// Stages everything; or says why not, and then nothing was changed anywhere.
    pub(super) async fn stage(&self, at: &Place, step: &Step, parts: &[Part<'_>]) -> Result<Option<Stop>, Halt> {
        // what has begun was staged by the process before
        let parts: Vec<&Part<'_>> = parts.iter().filter(|part| !part.begun && part.ready.two_phase()).collect();
        if parts.is_empty() {
            return Ok(None);
        }
        let staged = join_all(parts.iter().map(|part| part.ready.stage(&part.hands))).await;
        if staged.iter().all(Result::is_ok) {
            return Ok(None);
        }
        // a copy that cannot be taken back is removed by the host's runner when it ends
        let good = parts.iter().zip(&staged).filter(|(_, staged)| staged.is_ok());
        join_all(good.map(|(part, _)| part.ready.unstage(&part.hands))).await;
        let mut stop: Option<Stop> = None;
        for (part, staged) in parts.into_iter().zip(staged) {
            let done = match staged {
                Ok(()) => Err(ActionError::Cancelled {
                    reason: "rolled back: staging failed on another host".to_owned(),
                    printed: Printed::default(),
                }),
                Err(error) => {
                    let this = stop_of(part.placement, &error, &step.path);
                    stop = Some(match stop.take() {
                        None => this,
                        Some(mut first) => {
                            first.hosts.extend(this.hosts);
                            Stop { reason: format!("{}; {}", first.reason, this.reason), ..first }
                        }
                    });
                    Err(error)
                }
            };
            self.write_end(at, step, part, &done, 0, true).await?;
        }
        let stop = stop.unwrap_or_else(|| Stop::new(StopKind::Failed, "staging failed"));
        Ok(Some(Stop { reason: format!("{} (this step changed no host)", stop.reason), ..stop }))
    }
}

/// What a step gives on a host: what its action has by itself, and what `outputs` names.
fn outputs(at: &Place, step: &Step, host: &str, applied: &Applied) -> Result<IndexMap<String, Value>, Stop> {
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
            return Err(Stop::new(StopKind::Failed, why).on([host]));
        }
        let text = String::from_utf8_lossy(&applied.printed.stdout);
        let told = |why: String| if step.sensitive { NOT_SHOWN.to_owned() } else { why };
        let value = parse
            .apply(&text)
            .map_err(|why| Stop::new(StopKind::Failed, format!("{host}: {}", told(why))).on([host]))?;
        all.insert("value".to_owned(), value);
    }
    let named = named_outputs(at, step, host, &Value::map(all.clone()))?;
    all.extend(named);
    Ok(all)
}

/// The outputs that the author named, worked out from what the action gave.
pub(super) fn named_outputs(at: &Place, step: &Step, host: &str, result: &Value) -> Result<Vec<(String, Value)>, Stop> {
    let named = step.outputs.iter().map(|(name, expression)| {
        let value = expression.eval(&View::new(&at.world, Some(host), Some(result.clone())));
        let failed = |error| Stop::new(StopKind::Failed, format!("{host}: output `{name}`: {error}")).on([host]);
        Ok((name.clone(), value.map_err(failed)?))
    });
    named.collect()
}

/// Shorter texts would be masked in ordinary words.
const SHORTEST: usize = 4;

/// What a sensitive step said is not told where it failed, either.
fn kept_quiet(step: &Step, done: Done) -> Done {
    match done {
        Err(ActionError::Failed { exit, .. }) if step.sensitive => {
            let code = exit.map(|exit| format!("exit {exit} ")).unwrap_or_default();
            let printed = Printed::default();
            Err(ActionError::Failed { reason: format!("{code}{NOT_SHOWN}"), exit, printed })
        }
        Err(ActionError::TimedOut { after, .. }) if step.sensitive => {
            Err(ActionError::TimedOut { after, reason: NOT_SHOWN.to_owned(), printed: Printed::default() })
        }
        done => done,
    }
}

pub(super) fn stop_of(placement: &Placement, error: &ActionError, path: &str) -> Stop {
    let stop = match error {
        ActionError::Link(lost @ (LinkError::Lost { .. } | LinkError::Unknown { .. })) => {
            Stop::new(StopKind::Unknown, format!("{placement}: {lost}"))
                .next(format!("check on {} whether `{path}` took effect", placement.executor))
        }
        ActionError::Link(other @ LinkError::Unreachable { .. }) => {
            Stop::new(StopKind::Unreachable, format!("{placement}: {other}"))
        }
        ActionError::Cancelled { reason, .. } => Stop::new(StopKind::Cancelled, format!("{placement}: {reason}")),
        other => Stop::new(StopKind::Failed, format!("{placement}: {other}")),
    };
    let exit = match error {
        ActionError::Failed { exit, .. } => *exit,
        _ => None,
    };
    let stop = Stop { exits: vec![exit], ..stop };
    stop.on([placement.subject.as_str()])
}
