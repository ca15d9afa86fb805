//! Decides on which hosts a symptom is present. A guard on each host of the step speaks for that host; any other, for all.

use indexmap::{IndexMap, IndexSet};

use crate::guards::partial::advice;
use crate::stop::Halt;
use refloat_action::guard::{GuardJudgement, GuardTruth};
use refloat_event::{Forecast, NoteCode, SymptomHosts};
use refloat_runbook::Step;

use super::Check;

/// The forecasts of a step, each with its host.
type Forecasts = Vec<(Option<String>, Forecast)>;

/// The verdicts of a symptom's guards.
#[derive(Default)]
pub(super) struct Findings {
    /// The worst verdict on each host; under `None`, of the guards that speak for all.
    verdicts: IndexMap<Option<String>, GuardTruth>,
    counted: IndexSet<String>,
}

impl Findings {
    pub(super) fn add<'a>(&mut self, judgement: &GuardJudgement, against: impl Iterator<Item = &'a Forecast>) {
        let truth = |one| if matches!(one, &Forecast::Absent { .. }) { GuardTruth::Fails } else { GuardTruth::Unknown };
        self.worsen(judgement.about.clone(), against.map(truth).max().unwrap_or(GuardTruth::Holds));
        self.counted.extend(judgement.counted.iter().cloned());
    }

    /// Adds a guard that cannot be judged yet.
    pub(super) fn add_open(&mut self) {
        self.worsen(None, GuardTruth::Unknown);
    }

    fn worsen(&mut self, host: Option<String>, truth: GuardTruth) {
        let worst = self.verdicts.entry(host).or_insert(truth);
        *worst = truth.max(*worst);
    }

    /// The hosts by their verdicts; `None` if the guards for all decide alone.
    fn hosts(&self, unreachable: Vec<String>) -> Option<SymptomHosts> {
        let of_all = self.verdicts.get(&None).copied().unwrap_or(GuardTruth::Holds);
        let with = |wanted: GuardTruth| -> Vec<String> {
            self.verdicts
                .iter()
                .filter(|(_, own)| of_all.max(**own) == wanted)
                .filter_map(|(host, _)| host.clone())
                .collect()
        };
        match (of_all, self.verdicts.keys().any(Option::is_some)) {
            (GuardTruth::Fails, _) | (GuardTruth::Unknown, false) => None,
            (GuardTruth::Holds, false) if self.counted.is_empty() => None,
            (GuardTruth::Holds, false) => {
                Some(SymptomHosts { present: self.counted.iter().cloned().collect(), ..SymptomHosts::default() })
            }
            (_, true) => {
                let unknown = [with(GuardTruth::Unknown), unreachable].concat();
                Some(SymptomHosts {
                    present: with(GuardTruth::Holds),
                    absent: with(GuardTruth::Fails),
                    unknown,
                    advice: None,
                })
            }
        }
    }
}

impl Check<'_> {
    /// Notes the hosts that have the symptom, and returns the forecasts to record.
    pub(super) async fn check_symptom(
        &self,
        step: &Step,
        findings: &Findings,
        mut found: Forecasts,
    ) -> Result<Forecasts, Halt> {
        let unreachable = self.run.log.with_state(|state| {
            let own = state.forecasts().iter().filter(|one| one.unit.step == step.path);
            own.filter(|one| matches!(one.forecast, Forecast::Blocked { .. }))
                .filter_map(|one| one.unit.about.clone())
                .collect()
        });
        let hosts = findings.hosts(unreachable).filter(|hosts| !hosts.present.is_empty() || !hosts.unknown.is_empty());
        let Some(mut hosts) = hosts else {
            // one absent symptom is enough
            let absent = found.iter().position(|(_, forecast)| matches!(forecast, Forecast::Absent { .. }));
            return Ok(absent.map_or_else(|| found.clone(), |at| vec![found[at].clone()]));
        };
        if !hosts.present.is_empty() && !found.is_empty() {
            let others = [&hosts.absent[..], &hosts.unknown].concat();
            let header = self.run.log.with_state(|state| state.header().clone());
            hosts.advice =
                Some(self.run.redactor().redact(advice(&self.run.plan, &header, step, &hosts.present, &others)));
            found.extend(hosts.present.iter().map(|host| (Some(host.clone()), Forecast::Holds)));
        }
        let said = [("present", &hosts.present), ("absent", &hosts.absent), ("unknown", &hosts.unknown)];
        let said =
            said.iter().filter(|(_, on)| !on.is_empty()).map(|(word, on)| format!("{word} on {}", on.join(", ")));
        let text = self.run.redactor().redact(said.collect::<Vec<_>>().join("; "));
        self.run.record([NoteCode::Symptom(hosts).in_step(Some(&step.path), text)]).await?;
        Ok(found)
    }
}
