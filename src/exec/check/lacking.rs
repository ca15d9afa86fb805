//! Finds unmet requirements in a dry run: before the first step, and again when a step's requirements become known.

use std::collections::BTreeSet;

use indexmap::{IndexMap, IndexSet};

use crate::preflight::requirements::{RequirementsReport, missing};
use crate::stop::Halt;
use refloat_action::fleet::Placement;
use refloat_base::reason::Reason;
use refloat_event::Forecast;
use refloat_plan::{self as plan, NeedKind, StepNeed};
use refloat_runbook::Step;

use super::Check;

impl Check<'_> {
    /// Checks the requirements that are known before the first step.
    pub(super) async fn look_around(&self) -> Result<(), Halt> {
        let plan = &self.run.plan;
        let coming = plan::coming(&plan.runbook.steps, &mut self.at.scope.ahead(), &|_| false);
        self.find_out(plan::needs(plan, coming.iter().filter(|one| one.is_own()))).await
    }

    /// Checks the requirements of a step that depend on the outputs of earlier steps.
    pub(super) async fn look_closer(&self, step: &Step, hosts: &[String]) -> Result<(), Halt> {
        let needs = plan::needs_now(step, hosts, &mut self.at.scope.same());
        self.find_out(needs).await
    }

    async fn find_out(&self, needs: Vec<StepNeed>) -> Result<(), Halt> {
        for note in self.learn(needs).await? {
            self.run.note(None, note).await?;
        }
        Ok(())
    }

    /// Asks the hosts about the requirements that are not yet checked. Returns their warnings.
    pub(super) async fn learn(&self, mut needs: Vec<StepNeed>) -> Result<IndexSet<String>, Halt> {
        // a requirement that one step meets is met for all
        let met = |need: &StepNeed| StepNeed { step: String::new(), ..need.clone() };
        needs
            .retain(|need| !self.dry.known().asked.contains(&met(need)) && self.dry.known().asked.insert(need.clone()));
        if needs.is_empty() {
            return Ok(IndexSet::new());
        }
        let RequirementsReport { lacks, notes, .. } =
            self.run.preflight().check_requirements(needs.clone(), None).await?;
        let is_met = |need: &&StepNeed| {
            lacks.get(&(need.step.clone(), need.on.clone())).is_none_or(|all| !all.contains_key(&need.what))
        };
        let mut known = self.dry.known();
        known.asked.extend(needs.iter().filter(is_met).map(met));
        for (place, lacks) in lacks {
            known.lacks.entry(place).or_default().extend(lacks);
        }
        Ok(notes)
    }

    /// Returns the forecast for a step's unmet requirements on a host: unknown if earlier steps may provide all, else blocked.
    pub(super) fn lacking(&self, step: &Step, on: &str) -> Option<Forecast> {
        let known = self.dry.known();
        let lacks = known.lacks.get(&(step.path.clone(), on.to_owned()))?;
        let provided = |need: &NeedKind, why: &Reason<String>| known.changes.providing(on, missing(need, why)?).next();
        let (open, blocked): (Vec<_>, Vec<_>) =
            lacks.iter().map(|(need, why)| (provided(need, why), why)).partition(|(by, _)| by.is_some());
        let reason = |all: &[(_, &Reason<String>)]| {
            // two requirements may fail with the same message
            let distinct: IndexMap<_, _> = all.iter().map(|&(_, why)| (&why.text, why)).collect();
            let subjects: Vec<&str> = distinct.values().filter_map(|why| why.subject.as_deref()).collect();
            let subject = (!subjects.is_empty()).then(|| subjects.join(", "));
            Reason { subject, ..Reason::join(distinct.into_values().cloned()).unwrap_or_default() }
                .redact(self.run.redactor())
        };
        let last = known.changes.on(on).find(|change| open.iter().any(|(by, _)| *by == Some(change)));
        Some(match last {
            Some(change) if blocked.is_empty() => {
                Forecast::UnknownUntil { step: change.step.clone(), reason: reason(&open).text }
            }
            _ => {
                let opaque = lacks.iter().find_map(|(need, why)| known.changes.opaque(on, missing(need, why)?));
                self.blocked(&self.with_provides_hint(reason(&blocked).draft(), opaque))
            }
        })
    }

    /// Records unmet requirements on hosts where a step only watches a log.
    pub(super) async fn check_elsewhere(&self, step: &Step, acting: &[String]) -> Result<(), Halt> {
        let here = |(path, on): &&(String, String)| *path == step.path && !acting.contains(on);
        let hosts: BTreeSet<String> = self.dry.known().lacks.keys().filter(here).map(|(_, on)| on.clone()).collect();
        for host in hosts {
            if let Some(lacking) = self.lacking(step, &host) {
                self.foresee(step, Some(&Placement::at(host)), lacking).await?;
            }
        }
        Ok(())
    }
}
