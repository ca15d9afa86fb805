//! Repeats readings in scopes of their own, so that the run keeps its recorded values.

use indexmap::IndexMap;

use crate::outputs;
use crate::position::{WalkPosition, when};
use crate::progress::gaps::Readings;
use crate::readings::inspect::InspectionArguments;
use crate::stop::{Halt, RunStop, StopKind};
use refloat_action::ControllerAction;
use refloat_action::inspect::InspectStep;
use refloat_action::probe::Probe;
use refloat_base::task::join_all;
use refloat_plan::{HostValues, RunScope};
use refloat_runbook::{Step, StepBody};
use refloat_template::Value;

use super::Recheck;
use super::grounds::{Ground, opening};

impl Recheck<'_> {
    /// Repeats the aged readings of these grounds, all at once, and each once after a gap.
    pub(super) async fn read_again(&self, grounds: &[Ground<'_>]) -> Result<(), Halt> {
        let gaps = &self.run.progress.gaps;
        let known = gaps.readings();
        let aged = grounds.iter().flat_map(|ground| &ground.aged).filter(|step| !known.contains_key(&step.path));
        let due: IndexMap<&str, &Step> = aged.map(|step| (step.path.as_str(), *step)).collect();
        for (path, read) in due.keys().zip(join_all(due.values().map(|step| self.read(step))).await) {
            gaps.keep_reading(path, read?);
        }
        Ok(())
    }

    /// Repeats a reading, and returns a copy of the scope with its outputs.
    pub(super) async fn read(&self, step: &Step) -> Result<RunScope, RunStop> {
        let items = self.run.progress.loops.items_of(step, self.at.scope.index());
        let at = &self.at.with(self.at.scope.around(&step.path).of_items(items).clone());
        self.read_into(at, step).await?;
        Ok(at.scope.same())
    }

    /// Repeats a reading, and sets its outputs in the scope of `at`.
    pub(super) async fn read_into(&self, at: &WalkPosition, step: &Step) -> Result<(), RunStop> {
        let places = self.places(at, step);
        match (&step.body, step.inspection()) {
            (StepBody::Gather(probes), _) => {
                let hosts = places.iter().flatten().map(|host| self.gather(at, probes, step, host));
                self.run.cancel.unless_stopped(join_all(hosts)).await?;
            }
            (_, Some(inspect)) => {
                for host in &places {
                    self.inspect(at, inspect, step, host.as_deref()).await?;
                }
            }
            _ => {}
        }
        Ok(())
    }

    /// Computes the outputs of a step such as `set` anew, in the scope of `at`.
    pub(super) fn compute(&self, at: &WalkPosition, action: &dyn ControllerAction, step: &Step) {
        for host in self.places(at, step) {
            let made = action.render(&HostValues::new(&at.scope, host.as_deref(), None));
            keep(at, step, host.as_deref(), made.map(|inspection| inspection.outputs).map_err(|why| why.to_string()));
        }
    }

    /// The hosts for which an earlier step runs at this place; `None` stands for a step without hosts.
    fn places(&self, at: &WalkPosition, step: &Step) -> Vec<Option<String>> {
        let opened = self.run.log.with_state(|state| Some(opening(state, self.at, step)?.hosts.clone()));
        let opened = if self.run.skips.reason(step).is_none() { opened } else { None };
        let all = match opened {
            None => Vec::new(),
            Some(_) if step.hosts.is_none() => vec![None],
            Some(hosts) => hosts.into_iter().map(Some).collect(),
        };
        all.into_iter().filter(|host| when::holds(at, step, host.as_deref()).unwrap_or(false)).collect()
    }

    async fn gather(&self, at: &WalkPosition, probes: &IndexMap<String, Probe>, step: &Step, host: &String) {
        let placements = at.placements(step, std::slice::from_ref(host)).unwrap_or_default();
        let Some(placement) = placements.first() else { return };
        let surface = &self.run.guards().surface(at, step);
        let values = probes.iter().map(|(name, probe)| async move {
            let unknown = |error| {
                Value::unasked(self.run.progress.gaps.first_failure(
                    &step.path,
                    host,
                    surface.failure(probe, &error, host).text,
                ))
            };
            (name, surface.read(name, probe, placement).await.value.unwrap_or_else(unknown))
        });
        let values = join_all(values).await;
        at.scope.outcome(&step.id.value, host, "ok");
        for (name, value) in values {
            outputs::found(self.run.redactor(), at, step, host, name, value);
        }
    }

    async fn inspect(
        &self,
        at: &WalkPosition,
        inspect: &InspectStep,
        step: &Step,
        host: Option<&str>,
    ) -> Result<(), RunStop> {
        let found = match InspectionArguments::of(at, inspect, host) {
            Ok(given) => self.run.inspect(at, inspect, step, given).await,
            Err(error) => Err(RunStop::bad_expression(error.to_string())),
        };
        match found {
            Err(stop) if stop.kind == StopKind::Cancelled => return Err(stop),
            Err(stop) => {
                let why = self.run.progress.gaps.first_failure(&step.path, host.unwrap_or_default(), stop.reason.text);
                keep(at, step, host, Err(why));
            }
            Ok(found) => keep(at, step, host, Ok(found.outcome.outputs)),
        }
        Ok(())
    }

    /// The place of a ground with the new readings, and with the values that follow from them. The targets stay.
    pub(super) fn renewed(&self, ground: &Ground<'_>, readings: &Readings) -> WalkPosition {
        let all = ground.at.scope.clone();
        let mut is_renewed = false;
        for step in &ground.sources {
            let at = ground.at.with(all.around(&step.path));
            let is_aged = ground.aged.iter().any(|aged| aged.path == step.path);
            match &step.body {
                _ if let Some(read) = readings.get(&step.path)
                    && is_aged =>
                {
                    at.scope.adopt(read, &step.id.value);
                    is_renewed = true;
                }
                StepBody::Controller(action) if is_renewed && !step.is_reading() && !step.flow.has_items() => {
                    self.compute(&at, &**action, step);
                }
                StepBody::Use(uses) if is_renewed => {
                    let hosts = uses.hosts.map(|_| self.places(&at, step).into_iter().flatten().collect());
                    // a param that has become unknown keeps its value
                    let _ = at.scope.begin(&step.path, hosts);
                }
                _ => {}
            }
        }
        ground.at.with(all.around(&ground.step.path))
    }
}

/// Sets the outputs of a step on a host, or the reason why they are unknown.
pub(super) fn keep(
    at: &WalkPosition,
    step: &Step,
    host: Option<&str>,
    outputs: Result<IndexMap<String, Value>, String>,
) {
    let id = &step.id.value;
    let host = host.unwrap_or_default();
    match outputs {
        Ok(outputs) => {
            at.scope.outcome(id, host, "ok");
            for (name, value) in outputs {
                at.scope.output(id, host, &name, &if step.sensitive { value.concealed() } else { value });
            }
        }
        Err(why) => at.scope.lose(id, host, &why),
    }
}
