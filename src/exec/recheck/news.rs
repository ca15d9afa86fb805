//! Sorts what new readings show: the run's own doing, figures that keep moving, and news.

use std::collections::HashMap;
use std::time::Duration;

use crate::progress::gaps::Readings;
use crate::stop::RunStop;
use refloat_plan::RunScope;
use refloat_runbook::{Step, StepBody};
use refloat_template::Value;

use super::Recheck;
use super::blame::Change;
use super::grounds::{Ground, GroundKind};

/// The time between two readings in which a clock or a counter shows that it moves.
const MOMENT: Duration = Duration::from_millis(1100);

/// The outputs of a reading, by host and name.
type Outputs = HashMap<(String, String), Value>;

/// The new value with the old one in each place that has moved again by the next reading.
fn without_moving(old: &Value, new: &Value, next: &Value) -> Value {
    match (old, new, next) {
        _ if new == next => new.clone(),
        (Value::Map(old), Value::Map(new), Value::Map(next)) => Value::map(new.iter().map(|(key, value)| {
            let steady = old.get(key).zip(next.get(key)).map(|(old, next)| without_moving(old, value, next));
            (key.clone(), steady.unwrap_or_else(|| value.clone()))
        })),
        _ => old.clone(),
    }
}

impl Recheck<'_> {
    /// The new readings of a ground that differ from the recorded ones. What the run has changed itself keeps its old value.
    pub(super) fn news(&self, ground: &Ground<'_>) -> Readings {
        let all = self.run.progress.gaps.readings();
        let mut news = Readings::new();
        for (step, read) in ground.aged.iter().filter_map(|step| Some((step, all.get(&step.path)?))) {
            let old = self.recorded(step, read);
            let mut differing = read.outputs_by_host(&step.id.value);
            differing.retain(|key, new| old.get(key) != Some(new));
            if differing.is_empty() {
                continue;
            }
            let changes = self.changes(self.position(&step.path), &ground.pass);
            let read = read.clone();
            for (key @ (host, name), new) in &differing {
                // a question may list the items of a loop; a later step that uses them must still find them
                let is_handled = |old| {
                    matches!(ground.kind, GroundKind::Consent(_)) && self.lacks_only_handled_items(old, new, &changes)
                };
                if let Some(old) = old.get(key).filter(|old| self.is_own_doing(step, key, &changes) || is_handled(old))
                {
                    read.output(&step.id.value, host, name, old);
                }
            }
            news.insert(step.path.clone(), read);
        }
        news
    }

    /// Reads once more after a moment, and leaves out what has moved again. No answer could ever be in time for that.
    pub(super) async fn steady(&self, ground: &Ground<'_>, news: &Readings) -> Result<Readings, RunStop> {
        self.run.cancel.unless_stopped(tokio::time::sleep(MOMENT)).await?;
        let mut steady = Readings::new();
        for (step, read) in ground.aged.iter().filter_map(|step| Some((step, news.get(&step.path)?))) {
            let id = &step.id.value;
            let old = self.recorded(step, read);
            let next = self.read(step).await?.outputs_by_host(id);
            let read = read.clone();
            for (key, new) in read.outputs_by_host(id) {
                // a host that has not answered has not moved
                if let Some((old, next)) = old.get(&key).zip(next.get(&key).filter(|next| next.gap().is_none())) {
                    read.output(id, &key.0, &key.1, &without_moving(old, &new, next));
                }
            }
            steady.insert(step.path.clone(), read);
        }
        Ok(steady)
    }

    /// The outputs that the run has of a reading, for the same item as its repetition.
    fn recorded(&self, step: &Step, read: &RunScope) -> Outputs {
        self.at.scope.around(&step.path).of_items(read.items().cloned()).outputs_by_host(&step.id.value)
    }

    fn is_own_doing(&self, step: &Step, (host, name): &(String, String), changes: &[Change<'_>]) -> bool {
        let StepBody::Gather(probes) = &step.body else { return false };
        let at = self.at.with(self.at.scope.around(&step.path));
        probes.get(name).is_some_and(|probe| self.explains_reading(&at, probe, host, changes))
    }

    /// Whether a list has lost items, and a loop of the run has worked on each of those.
    fn lacks_only_handled_items(&self, old: &Value, new: &Value, changes: &[Change<'_>]) -> bool {
        let (Value::List(old), Value::List(new)) = (old, new) else { return false };
        let items = changes.iter().filter_map(|change| self.run.progress.loops.items_of(change.step, change.item));
        let handled: Vec<Value> = items.flat_map(|items| items.of.into_values()).collect();
        let mut lost = old.iter().filter(|item| !new.contains(item)).peekable();
        lost.peek().is_some() && lost.all(|item| handled.contains(item))
    }
}
