//! Checks guards and probes in a dry run.
//!
//! They execute as in a real run. If an earlier step would change the state that they read, the result is unknown until that
//! step.

use std::time::Duration;

use indexmap::IndexMap;

use crate::guards::NOT_SHOWN;
use crate::stop::{Halt, on_failure};
use crate::{outputs, show};
use refloat_action::check::ObservedChanges;
use refloat_action::clip;
use refloat_action::fleet::Placement;
use refloat_action::guard::{Guard, GuardJudgement, GuardKind, GuardObservation, GuardTruth, after_message, sentence};
use refloat_action::probe::Probe;
use refloat_base::reason::{Reason, ReasonCode};
use refloat_base::task::join_all;
use refloat_event::Forecast;
use refloat_runbook::{JudgeKind, OnFailure, Step};
use refloat_template::Value;

use super::Check;
use super::symptom::Findings;

/// The context in which guards are judged.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Asked {
    /// `require`, `symptom`.
    Judge(JudgeKind),
    /// `wait`, with its timeout. A dry run polls once.
    Wait(Duration),
    /// `verify`, on hosts that need no change.
    Afterwards,
    /// `repeat`, before its first round.
    Until,
}

impl Check<'_> {
    /// Judges the guards of a step now, and records the forecasts.
    pub(super) async fn check_guards(
        &self,
        guards: &[Guard],
        step: &Step,
        hosts: &[String],
        asked: Asked,
    ) -> Result<(), Halt> {
        if self.adds_nothing(asked) {
            return Ok(());
        }
        let mut found: Vec<(Option<String>, Forecast)> = Vec::new();
        let mut findings = Findings::default();
        for guard in guards {
            let selectors = guard.kinds().flat_map(GuardKind::selectors);
            let later = selectors.into_iter().find_map(|selector| self.at.scope.waits_for(selector));
            if let Some(step) = later {
                let reason = self.run.redactor().redact("its hosts are picked there");
                found.push((None, Forecast::UnknownUntil { step, reason }));
                findings.add_open();
                continue;
            }
            let guards = self.run.guards();
            let one = std::slice::from_ref(guard);
            let foreseen = |judgements: &[GuardJudgement]| -> Vec<_> {
                judgements.iter().flat_map(|judgement| self.judged(step, guard, judgement, asked)).collect()
            };
            let mut judgements = guards.judge_once(self.at, one, step, hosts).await?;
            // wait for `within` only if the result counts, not if it depends on an earlier step
            let counts = |(_, forecast): &(_, Forecast)| !matches!(forecast, Forecast::UnknownUntil { .. });
            if !guard.within.is_zero() && foreseen(&judgements).iter().any(counts) {
                judgements = guards.judge(self.at, one, step, hosts).await?;
            }
            guards.write_judgements(&step.path, &judgements).await?;
            guards.note_silent(&judgements);
            for judgement in &judgements {
                let own = self.judged(step, guard, judgement, asked);
                findings.add(judgement, own.iter().map(|(_, forecast)| forecast));
                found.extend(own);
            }
        }
        if asked == Asked::Judge(JudgeKind::Symptom) {
            found = self.check_symptom(step, &findings, found).await?;
        }
        if found.is_empty() && !matches!(asked, Asked::Afterwards | Asked::Until) {
            found.push((None, Forecast::Holds));
        }
        for (host, forecast) in found {
            self.foresee(step, host.map(Placement::at).as_ref(), forecast).await?;
        }
        Ok(())
    }

    /// Returns a forecast for each finding that fails the guard now, or may fail it in a run.
    fn judged(
        &self,
        step: &Step,
        guard: &Guard,
        judgement: &GuardJudgement,
        asked: Asked,
    ) -> Vec<(Option<String>, Forecast)> {
        let redact = |text: String| self.run.redactor().redact(text);
        let all: Vec<&str> = judgement.seen.iter().filter_map(|seen| seen.host.as_deref()).collect();
        if judgement.verdict == GuardTruth::Holds {
            let until = self.decided_by(all, judgement.observes);
            let reason = || redact(format!("holds now: {}", sentence(&judgement.seen)));
            return until.map(|step| (None, Forecast::UnknownUntil { step, reason: reason() })).into_iter().collect();
        }
        let against = judgement.seen.iter().filter(|seen| seen.verdict != GuardTruth::Holds);
        let one = |seen: &GuardObservation| {
            let hosts = seen.host.as_deref().map_or_else(|| all.clone(), |host| vec![host]);
            let until = seen.until.as_ref().map(ToString::to_string);
            // a change on another host may fix this: a server started there can become the leader here
            let afar = || if judgement.others { self.decided_afar() } else { None };
            let changed = || match asked {
                Asked::Judge(JudgeKind::Require) => self.likely_decided_by(guard, &hosts).or_else(afar),
                _ => self.decided_by(hosts.iter().copied(), judgement.observes).or_else(afar),
            };
            let why = match &judgement.message {
                // the author's message describes a finding, not a missing answer
                Some(message) if !seen.unheard && until.is_none() => {
                    after_message(message, [&GuardObservation { host: None, ..seen.clone() }])
                }
                _ => seen.what.to_string(),
            };
            let reason = |code, text| {
                let unreachable = self.unheard_for(guard, judgement, seen);
                Reason { unreachable, ..judgement.reason(seen, code, text) }.redact(self.run.redactor())
            };
            let forecast = match (until.clone().or_else(changed), asked) {
                (Some(step), _) if until.is_some() => Forecast::UnknownUntil { step, reason: redact(why) },
                (Some(step), _) => Forecast::UnknownUntil { step, reason: redact(format!("fails now: {why}")) },
                (None, Asked::Until) => {
                    Forecast::UnknownUntil { step: step.id.value.clone(), reason: redact(format!("fails now: {why}")) }
                }
                (None, Asked::Judge(JudgeKind::Symptom)) if seen.verdict == GuardTruth::Fails => {
                    Forecast::Absent { reason: reason(ReasonCode::SymptomAbsent, why) }
                }
                (None, _) if seen.unheard => Forecast::Blocked { reason: reason(ReasonCode::GuardUnknown, why) },
                (None, Asked::Wait(within)) => {
                    let within = refloat_action::seconds(within);
                    let words = "not met, and no earlier step changes it";
                    Forecast::Blocked {
                        reason: reason(ReasonCode::WaitUnmet, format!("{words} (a run waits {within}): {why}")),
                    }
                }
                (None, Asked::Afterwards) => Forecast::Blocked {
                    reason: reason(ReasonCode::VerifyFailed, format!("no change needed, but `verify` fails: {why}")),
                },
                (None, Asked::Judge(_)) if self.holds_only_in_outage(guard) => Forecast::UnknownUntil {
                    step: step.id.value.clone(),
                    reason: redact(format!("can hold only in an outage: {why}")),
                },
                (None, Asked::Judge(_)) => {
                    Forecast::Blocked { reason: reason(ReasonCode::GuardFailed, why + self.symptom_hint(guard, step)) }
                }
            };
            (seen.host.clone(), forecast)
        };
        against.map(one).collect()
    }

    /// The unreachable hosts whose answers a guard lacks.
    fn unheard_for(&self, guard: &Guard, judgement: &GuardJudgement, seen: &GuardObservation) -> Vec<String> {
        let selectors = guard.kinds().flat_map(GuardKind::selectors);
        let asked: Vec<String> = selectors.filter_map(|hosts| self.at.scope.resolve(hosts).ok()).flatten().collect();
        let is_unheard =
            |host: &String| judgement.seen.iter().any(|one| one.unheard && one.host.as_ref() == Some(host));
        let mut hosts = self.run.hosts.unreachable();
        hosts.retain(|host| match (&seen.host, seen.unheard) {
            (Some(_), false) => false,
            // a count, or another verdict on several hosts
            (None, false) => is_unheard(host),
            // the guard reads outputs that earlier steps could not get
            (None, true) if asked.is_empty() => true,
            (_, true) => asked.contains(host),
        });
        hosts
    }

    pub(super) async fn check_gather(
        &self,
        probes: &IndexMap<String, Probe>,
        step: &Step,
        hosts: &[String],
    ) -> Result<(), Halt> {
        let placements = self.at.placements(step, hosts)?;
        let run: &Self = self;
        let found = join_all(placements.iter().map(|placement| {
            join_all(probes.iter().map(async move |(name, probe)| {
                let hosts = [placement.subject.as_str(), placement.executor.as_str()];
                // the current value is useless if an earlier step changes it
                let until = run.decided_by(hosts, probe.kind.observes());
                let reading = match &until {
                    Some(_) => None,
                    None => Some(self.run.guards().surface(self.at, step).read(name, probe, placement).await),
                };
                (name.as_str(), until, reading)
            }))
        }));
        let found = self.run.cancel.unless_stopped(found).await?;
        let mut kept: Option<&str> = None;
        for (placement, found) in placements.iter().zip(&found) {
            let host = placement.subject.as_str();
            let id = &step.id.value;
            let failure = found.iter().find_map(|(name, _, reading)| {
                let error = reading.as_ref()?.value.as_ref().err().filter(|error| error.waits_for().is_none())?;
                Some(self.run.guards().surface(self.at, step).failure(&probes[*name], error, host).prefixed(name))
            });
            if let Some(why) = failure
                && on_failure(step) == Some(OnFailure::Continue)
            {
                self.go_on_after(step, placement, &why).await?;
                continue;
            }
            // with several executors for one host, the first one's values count
            let counts = kept.replace(host) != Some(host);
            let mut read = Vec::new();
            let mut against = Vec::new();
            if counts {
                self.at.scope.foresee(id, host);
            }
            for &(name, ref until, ref reading) in found {
                match (until, reading.as_ref().map(|reading| &reading.value)) {
                    (None, Some(Ok(value))) => {
                        let told = || {
                            if reading.as_ref().is_some_and(|reading| reading.is_private) {
                                return format!("({})", refloat_action::probe::PRIVATE);
                            }
                            let json = self.run.redactor().redact_json(value.to_json()).as_value().to_string();
                            if self.dry.whole_values { json } else { clip(&json) }
                        };
                        if !step.body.is_look() {
                            read.push(format!(
                                "{name} = {}",
                                if step.sensitive { NOT_SHOWN.to_owned() } else { told() }
                            ));
                        }
                        if counts {
                            outputs::found(self.run.redactor(), self.at, step, host, name, value.clone());
                        }
                    }
                    (None, Some(Err(error))) => {
                        let why = self.run.guards().surface(self.at, step).failure(&probes[name], error, host);
                        let why = if error.is_of_the_link() { why } else { why.prefixed(name) };
                        let reason = why.redact(self.run.redactor());
                        against.push(match error.waits_for() {
                            Some(step) => Forecast::UnknownUntil { step: step.to_string(), reason: reason.text },
                            None => Forecast::Blocked { reason },
                        });
                    }
                    (until, _) => {
                        let until = until.as_ref().unwrap_or(id).clone();
                        if counts {
                            self.at.scope.output(id, host, name, &Value::unknown(until.as_str()));
                        }
                        let reason = self.run.redactor().redact(format!("{name} is read there"));
                        against.push(Forecast::UnknownUntil { step: until, reason });
                    }
                }
            }
            if against.is_empty() && counts {
                self.at.scope.outcome(id, host, "ok");
            }
            if step.body.is_look() {
                // a run goes on without a program, but then the look is of no use
                against.extend(self.lacking(step, &placement.executor));
                read.extend(against.is_empty().then(|| "shows what it finds".to_owned()));
            }
            if !read.is_empty() {
                let what = self.run.redactor().redact(read.join("\n"));
                self.foresee(step, Some(placement), Forecast::Known { what }).await?;
            }
            for forecast in against {
                self.foresee(step, Some(placement), forecast).await?;
            }
        }
        let mut shown = Vec::new();
        for (placement, found) in placements.iter().zip(&found) {
            let asked = found
                .iter()
                .filter_map(|(name, _, reading)| Some((placement.subject.as_str(), *name, reading.as_ref()?)));
            shown.extend(
                asked.filter(|(.., reading)| !reading.value.as_ref().is_err_and(|error| error.waits_for().is_some())),
            );
        }
        Ok(show::readings(&self.run.log, step, probes, &shown).await?)
    }

    /// Records a `gather` that failed on a host with `on_failure: continue`, so that later steps can read the failure.
    async fn go_on_after(&self, step: &Step, placement: &Placement, why: &Reason<String>) -> Result<(), Halt> {
        let redact = |text: &str| self.run.redactor().redact(text);
        self.at.scope.failed(&step.id.value, &placement.subject, redact(&why.text).as_str());
        let what = redact(&format!("fails, and a run goes on: {}", why.text));
        Ok(self.foresee(step, Some(placement), Forecast::Known { what }).await?)
    }

    /// Returns the earlier step that would change the state that a gate's guards observe on these hosts.
    pub(super) fn gate_decided_by(&self, guards: &[Guard], hosts: &[String]) -> Option<String> {
        let observes = guards.iter().map(Guard::observes).max().unwrap_or(ObservedChanges::Nothing);
        self.decided_by(hosts.iter().map(String::as_str), observes)
    }
}
