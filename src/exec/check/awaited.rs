//! Says what a check could not look at without an alert, and finds the hosts on which an alert's run could not start.

use std::collections::HashSet;

use crate::position::is_within;
use crate::stop::Halt;
use refloat_event::{Forecast, RunState, UncheckedReason};
use refloat_plan::PlacedStep;
use refloat_runbook::Step;

use super::Check;
use super::outage::Gaps;

impl Check<'_> {
    /// Adds the steps that read or change a host, and lack a param that only an alert gives.
    pub(super) async fn add_awaiting<'a>(
        &self,
        steps: &[&'a Step],
        placed: &[PlacedStep<'a>],
        gaps: &mut Gaps<'a>,
    ) -> Result<(), Halt> {
        let waiting = self.run.log.with_state(|state| self.waiting(state));
        for &step in steps.iter().filter(|step| step.touches_hosts() || !step.own_guards().is_empty()) {
            if !waiting.iter().any(|path| is_within(&step.path, path)) {
                continue;
            }
            gaps.retain(|(path, gap, _), _| *path != step.path || *gap != UncheckedReason::UnknownValues);
            gaps.entry((&step.path, UncheckedReason::NoAlert, UncheckedReason::NoAlert.words().to_owned()))
                .or_default();
            self.add_unreachable(step, placed, gaps).await?;
        }
        Ok(())
    }

    /// The paths of the steps that wait for an awaited param, also through other steps.
    fn waiting(&self, state: &RunState) -> HashSet<String> {
        let mut all = HashSet::new();
        let mut names = HashSet::new();
        for one in state.forecasts() {
            if let Forecast::UnknownUntil { step: until, .. } = &one.forecast
                && (self.run.plan.awaits(until) || names.contains(until.as_str()))
            {
                names.extend([one.unit.step.as_str()].into_iter().chain(one.unit.step.rsplit('/').next()));
                all.insert(one.unit.step.clone());
            }
        }
        all
    }

    /// Some host of a large group is always away, so only a step that reaches none is blocked.
    async fn add_unreachable<'a>(
        &self,
        step: &'a Step,
        placed: &[PlacedStep<'a>],
        gaps: &mut Gaps<'a>,
    ) -> Result<(), Halt> {
        let own = placed.iter().filter(|one| one.is_own() && one.step.path == step.path).map(|one| &one.placement);
        let (away, reached): (Vec<_>, Vec<_>) = own.partition(|at| self.run.hosts.link(&at.executor).is_none());
        for at in away {
            if reached.is_empty() {
                let why = self.run.hosts.why_not(&at.subject, std::slice::from_ref(&at.executor));
                self.run.record([self.foreseen_for_sure(step, at, &why)]).await?;
            } else {
                let key =
                    (step.path.as_str(), UncheckedReason::Unreachable, UncheckedReason::Unreachable.words().to_owned());
                gaps.entry(key).or_default().insert(at.subject.clone());
            }
        }
        Ok(())
    }
}
