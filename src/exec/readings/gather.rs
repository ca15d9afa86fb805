//! Runs `gather` and `look` steps. Each host is a unit, so the journal has the values that later steps depend on.

use indexmap::IndexMap;

use crate::decide::memory::last_units;
use crate::guards::fleet::StepFleet;
use crate::guards::not_shown;
use crate::position::WalkPosition;
use crate::run::Run;
use crate::show::{self, ProbeReading};
use crate::stop::{Halt, RunStop, StopKind};
use crate::units::millis_since;
use crate::{evidence, outputs};
use refloat_action::fleet::{Fleet as _, Placement};
use refloat_action::guard;
use refloat_action::inspect::revealed;
use refloat_action::probe::{NoAnswerReason, Probe, ProbeError, ProbeResult};
use refloat_base::digest::Digest;
use refloat_base::reason::Reason;
use refloat_base::task::join_all;
use refloat_base::words::clip;
use refloat_event::{Outcome, UnitOutputs, UnitStart, UnitState};
use refloat_runbook::{ONLY_ENTRY, Step, StepBody};
use refloat_template::Value;
use refloat_transport::LinkError;

type Values = IndexMap<String, Value>;

impl Run {
    pub(crate) async fn gather(
        &self,
        at: &WalkPosition,
        probes: &IndexMap<String, Probe>,
        step: &Step,
        hosts: &[String],
    ) -> Result<(), Halt> {
        let placements = at.placements(step, hosts)?;
        let attempts = placements.iter().map(|placement| self.units().next_attempt(at, step, placement));
        let names = probes.keys().cloned().collect::<Vec<_>>().join(", ");
        let starts: Vec<UnitStart> = attempts
            .map(|attempt| {
                let summary = self.log.redactor().redact(format!("reads {names}"));
                let body = Digest::of_parts([step.path.as_str(), &names]);
                let asks = evidence::asks(self.redactor(), at, probes, step, &attempt.placement.subject);
                UnitStart { asks, ..UnitStart::new(attempt.unit, body, summary) }
            })
            .collect();
        let keys: Vec<_> = starts.iter().map(|start| start.key).collect();
        let new = self.log.with_state(|state| {
            // reuse the starts of an earlier process, and read again
            starts.into_iter().filter(|start| state.unit(&start.key).is_none()).collect()
        });
        // reading needs no writer, so drop the permits
        drop(self.log.start(new).await?);
        let surface = &self.guards().surface(at, step);
        let ended = join_all(placements.iter().zip(keys).map(|(placement, key)| async move {
            let began = self.clock.elapsed();
            let all = join_all(probes.iter().map(|(name, probe)| surface.read(name, probe, placement)));
            let readings = self.cancel.unless_stopped(all).await;
            let millis = millis_since(&*self.clock, began);
            let readings = match readings {
                Ok(readings) => readings,
                Err(stop) => {
                    let reason = self.redactor().redact(&stop.reason.text);
                    self.log.end(key, Outcome::Cancelled { reason }, self.no_outputs(), millis).await?;
                    return Err(Halt::from(stop));
                }
            };
            let found = surface.values(probes, &readings, &placement.subject);
            let (outcome, outputs) = match &found {
                Ok(values) if !step.sensitive => (Outcome::Ok, outputs::written(values, self.redactor())),
                Ok(_) => (Outcome::Ok, outputs::written([], self.redactor())),
                Err(NoValue { why, .. }) => {
                    let reason = why.redact(self.redactor());
                    (Outcome::Failed { reason }, outputs::written([], self.redactor()))
                }
            };
            let private = probes.keys().zip(&readings).filter(|(_, reading)| reading.is_private);
            let private = private.map(|(name, _)| name.clone()).collect();
            let fingerprint = match &found {
                Ok(values) if step.sensitive => Some(self.fingerprint(values)),
                _ => None,
            };
            self.log.end(key, outcome, UnitOutputs { private, fingerprint, ..outputs }, millis).await?;
            Ok::<_, Halt>((found, readings))
        }))
        .await;
        let mut shown = Vec::new();
        for (placement, ended) in placements.iter().zip(&ended) {
            let readings = ended.iter().flat_map(|(_, readings)| probes.keys().zip(readings));
            shown.extend(readings.map(|(name, reading)| (placement.subject.as_str(), name.as_str(), reading)));
        }
        show::readings(&self.log, step, probes, &shown).await?;
        let mut failed = Vec::new();
        let mut on = Vec::new();
        let mut lost = false;
        let mut kept: Option<&str> = None;
        for (placement, found) in placements.iter().zip(ended) {
            let host = placement.subject.as_str();
            match found?.0 {
                Ok(values) => {
                    // with several executors for one host, the first one's values count
                    if kept.replace(host) == Some(host) {
                        continue;
                    }
                    at.scope.outcome(&step.id.value, host, "ok");
                    for (name, value) in values {
                        outputs::found(self.redactor(), at, step, host, &name, value);
                    }
                }
                Err(NoValue { why, is_lost }) => {
                    at.scope.failed(&step.id.value, host, self.redactor().redact(&why.text).as_str());
                    lost |= is_lost;
                    failed.push(why.prefixed(placement));
                    on.push(host);
                }
            }
        }
        let Some(why) = Reason::join(failed) else { return Ok(()) };
        let kind = if lost { StopKind::Unreachable } else { StopKind::Failed };
        Err(RunStop::of(kind, why).on(on).into())
    }

    /// Reads a finished sensitive `gather` again. Values that have changed since, perhaps by this run, stay unknown.
    pub(crate) async fn gather_secrets_again(&self, at: &WalkPosition, step: &Step) -> Result<(), RunStop> {
        let StepBody::Gather(probes) = &step.body else { return Ok(()) };
        let hosts = step.hosts.as_ref().and_then(|hosts| at.scope.subjects(hosts).ok()).unwrap_or_default();
        let earlier = |unit: &UnitState| {
            let of = &unit.start.unit;
            let placement = Placement { subject: of.host().to_owned(), executor: of.on.clone()? };
            Some((placement, unit.end.as_ref()?.fingerprint.clone()?))
        };
        let earlier: Vec<(Placement, String)> =
            self.log.with_state(|state| last_units(state, at, step, &hosts).into_iter().filter_map(earlier).collect());
        let _secret = self.log.conceal();
        let surface = &self.guards().surface(at, step);
        let reads = earlier.iter().map(|(placement, fingerprint)| async move {
            let readings = join_all(probes.iter().map(|(name, probe)| surface.read(name, probe, placement))).await;
            let found = surface.values(probes, &readings, &placement.subject).ok();
            let changed = || {
                let why = format!("`{}` no longer reads what it read, and secrets are not kept", step.path);
                probes.keys().map(|name| (name.clone(), Value::unasked(why.clone()))).collect()
            };
            at.scope.regain(&step.id.value, &placement.subject);
            for (name, value) in found.filter(|values| self.fingerprint(values) == *fingerprint).unwrap_or_else(changed)
            {
                outputs::found(self.redactor(), at, step, &placement.subject, &name, value);
            }
        });
        self.cancel.unless_stopped(join_all(reads)).await.map(drop)
    }

    /// Tells the values of this run from others. It is so short that very many guesses would fit it.
    fn fingerprint(&self, values: &Values) -> String {
        let values: serde_json::Value = values.values().map(revealed).collect();
        Digest::of_parts([self.log.run().as_str(), &values.to_string()]).short()[..4].to_owned()
    }
}

/// Why a probe returned no value.
struct NoValue {
    why: Box<Reason<String>>,
    /// Whether the connection to the host failed.
    is_lost: bool,
}

impl StepFleet<'_> {
    /// Builds the reason for a probe that returned no value on a host.
    pub(crate) fn failure(&self, probe: &Probe, error: &ProbeError, host: &str) -> Reason<String> {
        let mut why = error.reason();
        if error.is_of_the_link() {
            why.unreachable = probe.from.iter().flat_map(|from| self.resolve(from).unwrap_or_default()).collect();
            why.unreachable.retain(|host| self.link(host).is_err());
            why
        } else if self.step.sensitive {
            Reason { text: not_shown(Some(&error.brief())), ..why }.about(&self.step.path)
        } else {
            let brief = why.code.map(|code| format!("{}: {}", code.words(), error.brief()));
            Reason { brief, ..why }.about(probe.subject(&*self.scope(Some(host), None)))
        }
    }

    /// The values of all probes on a host, or the first failure.
    fn values(
        &self,
        probes: &IndexMap<String, Probe>,
        readings: &[ProbeReading],
        host: &str,
    ) -> Result<Values, NoValue> {
        let value = |((name, probe), reading): ((&String, &Probe), &ProbeReading)| match &reading.value {
            Ok(value) => Ok((name.clone(), value.clone())),
            Err(error) => Err(NoValue {
                why: Box::new(self.failure(probe, error, host).prefixed(name)),
                is_lost: matches!(error, ProbeError::Link(LinkError::Lost { .. } | LinkError::Unreachable { .. })),
            }),
        };
        probes.iter().zip(readings).map(value).collect()
    }

    pub(crate) async fn read(&self, name: &str, probe: &Probe, placement: &Placement) -> ProbeReading {
        let mut heard = None;
        let found = guard::listen(probe, self, placement, probe.gathered(), &mut heard).await;
        let seen = found.as_ref().ok().filter(|found| !found.success).map(|found| found.seen.clone());
        let is_private = found.as_ref().is_ok_and(|found| found.is_private);
        let value = found.and_then(|found| self.value(name, probe, &placement.subject, found));
        let trouble = value.as_ref().err().map(ToString::to_string).or(seen);
        let value = value.or_else(|error| match error.waits_for() {
            None if probe.in_look => {
                Ok(Value::unasked(format!("`{name}` of `{}` failed: {error}", self.step.id.value)))
            }
            _ => Err(error),
        });
        let command = || probe.shell_text(&*self.scope(Some(&placement.subject), None));
        let title = (probe.in_look && name == ONLY_ENTRY).then(command).flatten().map(|command| clip(&command));
        let item = self.at.scope.items().filter(|items| items.round_of.is_none() && !self.step.sensitive);
        let item = item.and_then(|items| items.of.get(&placement.subject).or(items.of.get("")));
        let of_item = |item: &Value| {
            format!("{name} for {}", clip(&item.to_text().unwrap_or_else(|| item.to_json().to_string())))
        };
        let title = title.or_else(|| if probe.in_look { item.map(of_item) } else { None });
        ProbeReading { value, heard: if self.step.show { heard } else { None }, title, trouble, is_private }
    }

    fn value(&self, name: &str, probe: &Probe, host: &str, found: ProbeResult) -> Result<Value, ProbeError> {
        if !probe.keeps(&found) {
            return Err(found.into_error(NoAnswerReason::Absent));
        }
        if let Some(why) = probe.hidden_failure(&found) {
            return Err(ProbeError::Unasked(why));
        }
        let unanswered = probe.is_unanswered(&found, probe.value.as_slice());
        self.at.scope.set_unanswered(&self.step.id.value, host, name, unanswered);
        let value = probe.value(&found, &*self.scope(Some(host), Some(found.result.clone())))?;
        match probe.unfit(&value) {
            Some(why) => Err(ProbeError::Unasked(why.to_owned())),
            None => Ok(value),
        }
    }
}
