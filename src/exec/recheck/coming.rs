//! Compares what the coming changes do by the recorded readings with what they would do by new ones.

use std::collections::{BTreeMap, HashSet};

use indexmap::{IndexMap, IndexSet};

use crate::decide::memory::last_units;
use crate::position::loops::hosts_with;
use crate::position::when::{self, WhenResult};
use crate::position::{WalkPosition, is_in_always, is_within};
use crate::progress::gaps::Readings;
use crate::stop::RunStop;
use refloat_action::PlaceholderPolicy;
use refloat_base::hooks::is_hook;
use refloat_base::words::first_few;
use refloat_inventory::HostName;
use refloat_plan::{self as plan, CurrentItems, HostValues};
use refloat_runbook::{Step, StepBody};

use super::grounds::Ground;
use super::readings::keep;
use super::verdict::Doubt;
use super::{Recheck, blame};

/// The most lines that a question has for one step and side.
const SHOWN: usize = 8;

/// A step, by its position, on one host and for one item.
#[derive(Clone, PartialEq, Eq, Hash)]
struct Task {
    step: usize,
    host: String,
    item: Option<String>,
}

/// What a task does.
struct Effect {
    body: String,
    /// The same for people.
    summary: String,
    is_done: bool,
}

type Effects = IndexMap<Task, Effect>;

impl<'a> Recheck<'a> {
    /// The changes from this step on and the groups around them, each with its position. A cleanup asks nothing, so it is none.
    pub(super) fn coming_steps(&self) -> impl Iterator<Item = (usize, &'a Step)> {
        let book = &self.run.plan.runbook;
        let first = self.position(&self.step.path);
        self.all.iter().copied().enumerate().filter(move |(position, step)| {
            (*position >= first || step.encloses(&self.step.path))
                && step.and_inside().into_iter().any(Step::changes_hosts)
                && !is_hook(&step.path)
                && !book.around(step).iter().any(|group| is_in_always(group, step))
        })
    }

    /// A doubt for each coming step that would do something else by the new readings.
    pub(super) async fn judge_coming(&self, ground: &Ground<'a>) -> Result<Vec<Doubt>, RunStop> {
        let news = self.news(ground);
        if self.differences(ground, &news).is_empty() {
            return Ok(Vec::new());
        }
        Ok(self.differences(ground, &self.steady(ground, &news).await?))
    }

    pub(super) fn differences(&self, ground: &Ground<'a>, news: &Readings) -> Vec<Doubt> {
        if news.is_empty() {
            return Vec::new();
        }
        let old = self.effects(self.at);
        let new = self.effects(&self.renewed(ground, news));
        // once the run is under way, a further item is work for the next run
        let is_under_way = !self.changes(0, &[]).is_empty();
        let differs = |task: &&Task| match (old.get(*task), new.get(*task)) {
            (Some(old), new) => !old.is_done && new.is_none_or(|new| new.body != old.body),
            (None, _) => task.item.is_none() || !is_under_way,
        };
        let key = |task: &Task| {
            let now = new.get(task).map(|effect| &effect.summary);
            serde_json::json!([self.all[task.step].path, task.host, task.item, now]).to_string()
        };
        let mut by_step: BTreeMap<usize, IndexSet<&Task>> = BTreeMap::new();
        for task in old.keys().chain(new.keys()).filter(differs) {
            if !self.run.progress.gaps.is_settled(&key(task)) {
                by_step.entry(task.step).or_default().insert(task);
            }
        }
        let doubt = |(step, tasks): (usize, IndexSet<&Task>)| {
            let side = |effects: &Effects| {
                let lines: IndexSet<&str> =
                    tasks.iter().filter_map(|task| Some(effects.get(*task)?.summary.as_str())).collect();
                let lines = first_few(lines, SHOWN);
                if lines.is_empty() { "leaves that out".to_owned() } else { format!("does this: {}", lines.join("; ")) }
            };
            let step = self.all[step];
            let mut lines = vec![
                format!("New readings would change \"{}\".", step.heading()),
                format!("Going on {}", side(&old)),
                format!("A new run {}", side(&new)),
            ];
            if step.path == self.step.path
                && let Some(path) = self.rewritten.first()
            {
                lines.push(format!("{path} has changed since it was read, and going on overwrites that."));
            }
            let text = lines.join("\n  ");
            Doubt { keys: tasks.into_iter().map(key).collect(), text }
        };
        by_step.into_iter().map(doubt).collect()
    }

    /// The effects of the coming steps at a place. All that follows from its readings is computed anew.
    fn effects(&self, at: &WalkPosition) -> Effects {
        let scope = at.scope.ahead();
        let coming: HashSet<usize> = self.coming_steps().map(|(position, _)| position).collect();
        // the groups whose `when` leaves a host out; `None` stands for all hosts
        let mut left_out: Vec<(&Step, Option<String>)> = Vec::new();
        let mut effects = Effects::new();
        for (position, &step) in self.all.iter().enumerate().filter(|(_, step)| self.run.skips.reason(step).is_none()) {
            let around = self.run.plan.runbook.around(step);
            let is_in_loop = around.iter().any(|group| group.flow.has_items() && group.encloses(&self.step.path));
            let at = &at.with(scope.around(&step.path).of_items(if is_in_loop {
                self.at.scope.items().cloned()
            } else {
                None
            }));
            let (mut hosts, mut unwanted) = split_by_when(at, step);
            // a group that has begun is finished, whatever its `when` says now
            if step.encloses(&self.step.path) {
                let begun = self.run.log.with_state(|state| blame::hosts_done(state, self.at, step));
                hosts.extend(
                    unwanted
                        .extract_if(.., |host| host.as_ref().map_or(!begun.is_empty(), |host| begun.contains(host))),
                );
            }
            if !step.members().is_empty() {
                left_out.extend(unwanted.into_iter().map(|host| (step, host)));
            }
            hosts.retain(|host| {
                !left_out.iter().any(|(group, of)| group.encloses(&step.path) && (of.is_none() || of == host))
            });
            self.derive(at, step, &hosts);
            if coming.contains(&position) {
                let is_in_batch = around.iter().any(|group| group.encloses(&self.step.path));
                let takes_part = |host: &String| {
                    let has_left =
                        || self.run.log.with_state(|state| state.left().iter().any(|left| left.host == *host));
                    (!is_in_batch || self.at.includes(host)) && (self.hosts.contains(host) || !has_left())
                };
                let hosts: Vec<String> = hosts.into_iter().flatten().filter(takes_part).collect();
                self.add_effects(at, position, &hosts, &mut effects);
            }
        }
        effects
    }

    /// Sets what a step derives from earlier values: the outputs of a `set`, the hosts of a `pick`, or the params of a `use`.
    fn derive(&self, at: &WalkPosition, step: &Step, hosts: &[Option<String>]) {
        match &step.body {
            StepBody::Controller(action) if !step.is_reading() && !step.flow.has_items() => {
                for host in hosts {
                    let made = action.render(&HostValues::new(&at.scope, host.as_deref(), None));
                    keep(at, step, host.as_deref(), made.map(|made| made.outputs).map_err(|why| why.to_string()));
                }
            }
            StepBody::Pick(picks) if !hosts.is_empty() => {
                for pick in picks {
                    // a new run would stop there, and so leave the later steps out
                    let chosen = self.run.choose(at, pick).map(|(chosen, _)| chosen).unwrap_or_default();
                    at.scope.pick(&pick.name.value, chosen.into_iter().map(HostName::from).collect());
                }
            }
            StepBody::Use(uses) => {
                // a param that is not known yet keeps its value
                let _ = at.scope.begin(&step.path, uses.hosts.map(|_| hosts.iter().flatten().cloned().collect()));
            }
            _ => {}
        }
    }

    fn has_worked_on_item(&self, group: &Step) -> bool {
        let changes = self.changes(self.position(&group.path), &[]);
        changes.iter().any(|change| group.encloses(&change.step.path) && change.item == self.at.scope.index())
    }

    /// Adds what an action does on its hosts, or the items of a group.
    fn add_effects(&self, at: &WalkPosition, position: usize, hosts: &[String], effects: &mut Effects) {
        let step = self.all[position];
        let is_current = is_within(&self.step.path, &step.path);
        let current_item = if is_current { self.at.scope.index() } else { None };
        let places = match CurrentItems::of(step, hosts, &at.scope) {
            Ok(Some(lists)) => lists.into_iter().map(|items| at.with(at.scope.of_items(Some(items)))).collect(),
            _ if step.flow.repeat.is_some() && is_current => {
                vec![at.with(at.scope.of_items(self.at.scope.items().cloned()))]
            }
            _ => vec![at.same()],
        };
        for at in places {
            let items = step.flow.for_each.as_ref().and(at.scope.items());
            let item_of = |host: &str| Some(items?.of.get(host)?.to_json().to_string());
            // a group finishes the item that it has begun
            let has_begun =
                |index| Some(index) == current_item && !step.members().is_empty() && self.has_worked_on_item(step);
            let is_past = items.is_some_and(|items| Some(items.index) < current_item || has_begun(items.index));
            let StepBody::Action(action) = &step.body else {
                for (host, item) in
                    items.iter().flat_map(|items| items.of.keys()).filter_map(|host| Some((host, item_of(host)?)))
                {
                    let effect = Effect { body: String::new(), summary: format!("the item {item}"), is_done: is_past };
                    effects.insert(Task { step: position, host: host.clone(), item: Some(item) }, effect);
                }
                continue;
            };
            let hosts = items.map_or_else(|| hosts.to_vec(), |items| hosts_with(step, hosts, items));
            for placement in at.placements(step, &hosts).unwrap_or_default() {
                let host = &placement.subject;
                let has_run = || {
                    self.run
                        .log
                        .with_state(|state| !last_units(state, &at, step, std::slice::from_ref(host)).is_empty())
                };
                let is_done = is_past || is_current && !self.hosts.contains(host) && has_run();
                let ready = plan::prepare(&**action, step, &placement, &at.scope, PlaceholderPolicy::Anywhere).ok();
                // a backup is made again anyway, with whatever the host has by then
                let body =
                    if self.run.plan.runbook.is_backup(step) { None } else { ready.as_ref().map(|ready| ready.body()) };
                let summary = ready.map_or_else(|| action.brief(), |ready| ready.summary());
                let effect =
                    Effect { body: body.unwrap_or_default(), summary: format!("on {placement}: {summary}"), is_done };
                effects.insert(Task { step: position, host: placement.to_string(), item: item_of(host) }, effect);
            }
        }
    }
}

/// The hosts of a step that its `when` does not rule out, and the others; `None` stands for a step without hosts.
fn split_by_when(at: &WalkPosition, step: &Step) -> (Vec<Option<String>>, Vec<Option<String>>) {
    let hosts = match &step.hosts {
        Some(hosts) => at.scope.subjects(hosts).unwrap_or_default().into_iter().map(Some).collect(),
        None => vec![None],
    };
    hosts.into_iter().partition(|host| !matches!(when::eval(at, step, host.as_deref()), Ok(WhenResult::False)))
}
