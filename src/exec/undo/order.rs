//! Selects the steps to undo after a failure, and their order. Pure.
//!
//! Each host is undone newest first. A step that hosts ran at different times, as in batches, is undone in as many parts. A
//! host's part is undone if it may have had an effect and was not undone since. Units that were skipped, changed nothing or never
//! started are left alone. A restart or reload is repeated after the files that were written before it are restored.

use std::collections::HashMap;

use indexmap::{IndexMap, IndexSet};

use crate::position::loops::LoopItems;
use crate::position::{WalkPosition, is_within};
use refloat_action::PreparedAction;
use refloat_action::fleet::Placement;
use refloat_base::ids::UnitKey;
use refloat_event::{RunState, UnitPhase, UnitState};
use refloat_runbook::{Step, StepBody, UndoStrategy};

/// A step to undo for one item, on hosts that ran it consecutively.
#[derive(Debug)]
pub(crate) struct UndoBatch<'a> {
    pub(crate) step: &'a Step,
    pub(crate) item: Option<u32>,
    /// The items and batches around the step when it ran.
    pub(crate) pass: Vec<u32>,
    /// Whether its host has had a turn in other batches too, as a load balancer has. Each is undone by itself.
    pub(crate) is_one_of_many: bool,
    /// Whether files that were written before it are restored, so that a service must read them again.
    pub(crate) follows_files: bool,
    /// The attempts to undo at each placement, oldest first.
    pub(crate) placements: IndexMap<Placement, Vec<UnitKey>>,
}

impl UndoBatch<'_> {
    /// Whether its undo restarts or reloads a service again.
    pub(crate) fn repeats(&self) -> bool {
        self.follows_files && self.step.is_repeated()
    }

    /// Its action as the undo carries it out.
    pub(crate) fn for_undo(&self, action: Box<dyn PreparedAction>) -> Box<dyn PreparedAction> {
        if self.repeats() { action.with_repeat().unwrap_or(action) } else { action }
    }

    /// The place with the item and the results that its units had.
    pub(crate) fn place(&self, at: &WalkPosition, loops: &LoopItems) -> WalkPosition {
        let at = loops.place_of(at, self.step, self.item);
        if self.pass.is_empty() { at } else { at.with(at.scope.back_in_pass(self.step, &self.pass)) }
    }

    pub(crate) fn hosts(&self) -> IndexSet<&str> {
        self.placements.keys().map(|placement| placement.subject.as_str()).collect()
    }
}

/// Returns the batches of these steps that remain to undo, on all hosts or `only` on some.
pub(crate) fn unwind<'a>(state: &RunState, steps: &[&'a Step], only: Option<&[String]>) -> Vec<UndoBatch<'a>> {
    going_back(state, steps, only, false)
}

/// Returns the batches of these steps that are already undone.
pub(crate) fn undone<'a>(state: &RunState, steps: &[&'a Step], only: Option<&[String]>) -> Vec<UndoBatch<'a>> {
    going_back(state, steps, only, true)
}

fn going_back<'a>(state: &RunState, steps: &[&'a Step], only: Option<&[String]>, undone: bool) -> Vec<UndoBatch<'a>> {
    let order: Order = state.units().enumerate().map(|(n, unit)| (unit.start.key, n)).collect();
    let mut parts: Vec<Part<'a>> =
        leaves(steps).into_iter().flat_map(|step| parts(state, step, only, undone)).collect();
    let newest = |part: &Part<'_>| part.keys.iter().filter_map(|key| order.get(key).copied()).max();
    let restored = if undone { Vec::new() } else { restored(state, steps, only) };
    if !undone {
        parts.extend(outdated(state, steps, only, (&parts, &restored), &order));
    }
    parts.sort_by_cached_key(|part| std::cmp::Reverse(newest(part)));
    let mut backs: Vec<UndoBatch<'a>> = Vec::new();
    for (Part { step, item, placement, keys, is_one_of_many }, follows_files) in
        behind_files(state, parts, &restored, &order)
    {
        let pass = keys.last().and_then(|key| state.unit(key)).map(|unit| unit.pass.clone()).unwrap_or_default();
        // hosts that took turns at one file are undone in turns
        let writes = matches!(&step.body, StepBody::Action(action) if action.writes_files());
        let shares =
            |back: &UndoBatch<'_>| writes && back.placements.keys().any(|other| other.executor == placement.executor);
        match backs.last_mut().filter(|back| {
            std::ptr::eq(back.step, step)
                && (back.item, &back.pass, back.follows_files) == (item, &pass, follows_files)
                && !shares(back)
        }) {
            // keep placements in the order in which they ran
            Some(back) => drop(back.placements.shift_insert(0, placement, keys)),
            None => {
                backs.push(UndoBatch {
                    step,
                    item,
                    pass,
                    is_one_of_many,
                    follows_files,
                    placements: IndexMap::from([(placement, keys)]),
                });
            }
        }
    }
    backs
}

/// The position of each unit in the run.
type Order = HashMap<UnitKey, usize>;

/// Whether the undo of a step restores files, and does nothing to make a service read them.
fn only_restores(step: &Step) -> bool {
    step.writes_files() && step.undo.is_auto()
}

/// The parts whose files are restored already.
fn restored<'a>(state: &RunState, steps: &[&'a Step], only: Option<&[String]>) -> Vec<Part<'a>> {
    leaves(steps)
        .into_iter()
        .filter(|step| only_restores(step))
        .flat_map(|step| parts(state, step, only, true))
        .collect()
}

/// The restarts that were undone before files that they had read: those are `pending`, or were `restored` since.
fn outdated<'a>(
    state: &RunState,
    steps: &[&'a Step],
    only: Option<&[String]>,
    (pending, restored): (&[Part<'a>], &[Part<'a>]),
    order: &Order,
) -> Vec<Part<'a>> {
    let undone_at = |part: &Part<'_>| {
        let units = part.keys.iter().filter_map(|key| state.unit(key));
        units.filter_map(|unit| order.get(&state.last_undo(&unit.start.unit)?)).max()
    };
    let is_outdated = |restart: &Part<'a>| {
        let is_pending = |other: &Part<'_>| {
            std::ptr::eq(other.step, restart.step)
                && (other.item, &other.placement) == (restart.item, &restart.placement)
        };
        let restored = restored.iter().filter(|file| undone_at(file) > undone_at(restart));
        let mut files = pending.iter().filter(|part| only_restores(part.step)).chain(restored);
        !pending.iter().any(is_pending) && restart.ran_before(state) && files.any(|file| file.precedes(restart, order))
    };
    let restarts = leaves(steps).into_iter().filter(|step| step.is_repeated());
    restarts.flat_map(|step| parts(state, step, only, true)).filter(is_outdated).collect()
}

/// Moves each restart behind the files that were written before it on its host, but not past another step on its service.
/// `parts` are newest first. Returns each with whether files precede it.
fn behind_files<'a>(
    state: &RunState,
    parts: Vec<Part<'a>>,
    restored: &[Part<'a>],
    order: &Order,
) -> Vec<(Part<'a>, bool)> {
    let mut on: HashMap<&str, Vec<usize>> = HashMap::new();
    for (n, part) in parts.iter().enumerate() {
        on.entry(&part.placement.executor).or_default().push(n);
    }
    let place = |(n, part): (usize, &Part<'a>)| {
        let here = &on[part.placement.executor.as_str()];
        let service = part.service(state);
        // a stop with a later start is a restart, and its undo starts the service
        let is_started =
            || here.iter().take_while(|&&other| other < n).any(|&other| parts[other].service(state) == service);
        let moves = part.step.is_repeated() || service.is_some() && part.step.undo.is_auto() && is_started();
        if !moves && !matches!(part.step.undo, UndoStrategy::None) || !part.ran_before(state) {
            return ((n, 0), false);
        }
        let older = here.iter().copied().filter(|&other| other > n);
        let older = older.take_while(|&other| service.is_none() || parts[other].service(state) != service);
        let file = older.filter(|&other| only_restores(parts[other].step)).last();
        let follows = file.is_some() || restored.iter().any(|file| file.precedes(part, order));
        // behind the same step on the other hosts too; restarts keep the order in which they ran
        let last = |file: usize| {
            (file..parts.len()).take_while(|&index| std::ptr::eq(parts[index].step, parts[file].step)).last()
        };
        match file.and_then(last) {
            Some(file) if moves => ((file, parts.len() - n), true),
            _ => ((n, 0), follows),
        }
    };
    let places: Vec<_> = parts.iter().enumerate().map(place).collect();
    let mut all: Vec<_> = parts.into_iter().zip(places).collect();
    all.sort_by_key(|(_, (place, _))| *place);
    all.into_iter().map(|(part, (_, follows))| (part, follows)).collect()
}

/// Lists the distinct step IDs and hosts of batches.
pub(crate) fn named(backs: &[&UndoBatch<'_>]) -> (String, String) {
    let steps: IndexSet<&str> = backs.iter().map(|back| back.step.id.value.as_str()).collect();
    let mut hosts: Vec<&str> = backs.iter().flat_map(|back| back.hosts()).collect();
    hosts.sort_unstable();
    hosts.dedup();
    (steps.into_iter().collect::<Vec<_>>().join(", "), hosts.join(", "))
}

/// Returns the hosts of these steps that are known to be past a point of no return, with the findings.
pub(crate) fn past(state: &RunState, steps: &[&Step]) -> IndexMap<String, String> {
    let of = |path: &String| steps.iter().any(|step| is_within(path, &step.path));
    let gone = state.no_return().iter().filter(|((step, _), _)| of(step));
    gone.map(|((_, host), seen)| (host.clone(), seen.as_ref().map(ToString::to_string).unwrap_or_default())).collect()
}

/// A step with `no_return` guards, and the hosts on which it has begun and was not undone since.
#[derive(Debug)]
pub(crate) struct Point<'a> {
    pub(crate) step: &'a Step,
    pub(crate) item: Option<u32>,
    pub(crate) hosts: IndexSet<String>,
}

/// The points of no return that these steps may have passed, for each item.
pub(crate) fn points<'a>(state: &RunState, steps: &[&'a Step]) -> Vec<Point<'a>> {
    let mut found = Vec::new();
    for &step in steps.iter().filter(|step| step.hook().is_none()) {
        if !step.no_return.is_empty() {
            let mut items: IndexMap<Option<u32>, IndexSet<String>> = IndexMap::new();
            for part in leaves(&[step]).into_iter().flat_map(|leaf| parts(state, leaf, None, false)) {
                items.entry(part.item).or_default().insert(part.placement.subject);
            }
            found.extend(items.into_iter().map(|(item, hosts)| Point { step, item, hosts }));
        }
        found.extend(points(state, &step.members().iter().collect::<Vec<_>>()));
    }
    found
}

/// A host's part of a step.
struct Part<'a> {
    step: &'a Step,
    item: Option<u32>,
    placement: Placement,
    keys: Vec<UnitKey>,
    is_one_of_many: bool,
}

impl Part<'_> {
    /// Whether it began before another part on the same host.
    fn precedes(&self, other: &Self, order: &Order) -> bool {
        let began = |part: &Self| part.keys.first().and_then(|key| order.get(key));
        self.placement.executor == other.placement.executor && began(self) < began(other)
    }

    /// The name of the service that it manages: the first word of its summary.
    fn service<'s>(&self, state: &'s RunState) -> Option<&'s str> {
        let unit = state.unit(self.keys.first()?)?;
        if self.step.body.key() != "service" {
            return None;
        }
        unit.start.summary.as_str().split(' ').next()
    }

    /// Whether it is no restart of a service that was stopped. Its undo stops that one, before any file is restored.
    fn ran_before(&self, state: &RunState) -> bool {
        let end = self.keys.first().and_then(|key| state.unit(key)?.end.as_ref());
        self.step.is_undone_by_itself() || end.is_none_or(|end| end.outputs.as_value()["before"] != "stopped")
    }
}

fn parts<'a>(state: &RunState, step: &'a Step, only: Option<&[String]>, undone: bool) -> Vec<Part<'a>> {
    let Some(began) = state.step(&step.path, UnitPhase::Apply) else { return Vec::new() };
    let mut places: IndexMap<(Option<u32>, Placement), Vec<&UnitState>> = IndexMap::new();
    for unit in began.units.iter().filter_map(|key| state.unit(key)) {
        let of = &unit.start.unit;
        if only.is_none_or(|only| only.iter().any(|one| one == of.host())) {
            let on = of.on.as_deref().unwrap_or(of.host()).to_owned();
            places.entry((of.item, Placement { subject: of.host().to_owned(), executor: on })).or_default().push(unit);
        }
    }
    let mut all = Vec::new();
    for ((item, placement), mut units) in places {
        // a retry may move a failed host to another batch of its own group, where it has the same turn
        let is_outside = || {
            let mut groups = state.steps().filter(|group| is_within(&step.path, &group.step));
            groups.any(|group| !group.hosts.is_empty() && !group.is_about(&placement.subject))
        };
        let has_had_turn =
            |unit: &UnitState| unit.end.as_ref().is_some_and(|end| end.outcome.is_good()) || is_outside();
        let is_one_of_many = units.windows(2).any(|pair| pair[0].pass != pair[1].pass && has_had_turn(pair[0]));
        units.retain(|unit| state.is_undone(&unit.start.unit) == undone);
        for turn in units.chunk_by(|one, next| !is_one_of_many || one.pass == next.pass) {
            if turn.iter().any(|unit| unit.may_have_had_an_effect()) {
                let keys = turn.iter().map(|unit| unit.start.key).collect();
                all.push(Part { step, item, placement: placement.clone(), keys, is_one_of_many });
            }
        }
    }
    all
}

/// Returns the action steps, in order.
fn leaves<'a>(steps: &[&'a Step]) -> Vec<&'a Step> {
    let mut found = Vec::new();
    // a pause ends with its lift, and not with an undo
    for &step in steps.iter().filter(|step| step.hook().is_none()) {
        if let StepBody::Action(_) = &step.body {
            found.push(step);
        }
        found.extend(leaves(&step.members().iter().collect::<Vec<_>>()));
    }
    found
}

#[cfg(test)]
mod tests {
    use crate::history::{History, unit};
    use refloat_base::diag::Diagnostics;
    use refloat_base::span::Sources;
    use refloat_event::{EventKind, Outcome, Unit};
    use refloat_runbook::{self as runbook, Runbook};

    use super::*;

    const RUNBOOK: &str = "
runbook: test/undo
risk: destructive
steps:
  - id: before
    hosts: a
    service: { name: x, state: stopped }
  - id: recover
    on_failure: undo
    steps:
      - { id: stop, hosts: all, service: { name: x, state: stopped } }
      - { id: look, hosts: all, gather: { x: { read: /x } } }
      - { id: write, hosts: all, file: { path: /x, content: x } }
      - { id: start, hosts: all, service: { name: x, state: started } }
";

    fn runbook() -> Runbook {
        let mut sources = Sources::default();
        let diags = Diagnostics::new();
        let source = sources.add("x.yaml", RUNBOOK);
        runbook::parse(source, &sources, &diags).expect("a runbook")
    }

    fn why<T: Default>() -> T {
        T::default()
    }

    /// A step, a phase, and the outcome on each host.
    type Row<'a> = (&'a str, UnitPhase, &'a [(&'a str, Outcome)]);

    fn history(rows: &[Row<'_>]) -> History {
        let mut history = History::opened();
        for (step, phase, hosts) in rows {
            history.step(step, *phase, &hosts.iter().map(|(host, _)| *host).collect::<Vec<_>>());
            for (host, outcome) in *hosts {
                let mut unit = unit(step, host, *phase);
                while history.state().unit(&unit.key()).is_some() {
                    unit = Unit { attempt: unit.attempt + 1, ..unit };
                }
                history.start(&unit);
                history.end(&unit, outcome.clone());
            }
            history.close(step, *phase, refloat_event::StepOutcome::Changed);
        }
        history
    }

    /// Lists the batches to undo, as `step host host`.
    fn undone(history: &History, only: Option<&[&str]>) -> Vec<String> {
        let runbook = runbook();
        let only = only.map(|only| only.iter().map(|&host| host.to_owned()).collect::<Vec<_>>());
        let group = runbook.step("recover").expect("there");
        let backs = unwind(history.state(), &[group], only.as_deref());
        let words = |back: &UndoBatch<'_>| {
            let hosts: Vec<&str> = back.hosts().into_iter().collect();
            format!("{} {}", back.step.id.value, hosts.join(" "))
        };
        backs.iter().map(words).collect()
    }

    #[test]
    fn newest_first_and_only_what_may_have_had_an_effect() {
        let failed = Outcome::Failed { reason: why() };
        let unknown = Outcome::Unknown { reason: why() };
        let away = Outcome::Unreachable { reason: why() };
        let timed_out = Outcome::TimedOut { after_ms: 1, reason: why() };
        let history = history(&[
            ("before", UnitPhase::Apply, &[("a", Outcome::Changed)]),
            ("recover/stop", UnitPhase::Apply, &[("a", Outcome::Changed), ("b", Outcome::Changed), ("c", Outcome::Ok)]),
            ("recover/look", UnitPhase::Apply, &[("a", failed.clone())]),
            ("recover/write", UnitPhase::Apply, &[("a", Outcome::Changed), ("b", away), ("c", timed_out)]),
            ("recover/start", UnitPhase::Apply, &[("a", failed), ("b", unknown)]),
        ]);
        assert_eq!(undone(&history, None), ["start a b", "write a c", "stop a b"]);
        assert_eq!(undone(&history, Some(&["b"])), ["start b", "stop b"]);
        assert_eq!(undone(&history, Some(&[])), Vec::<String>::new());
    }

    #[test]
    fn what_was_put_back_is_not_put_back_again_unless_it_was_done_again() {
        let mut rows: Vec<Row<'_>> = vec![
            ("recover/stop", UnitPhase::Apply, &[("a", Outcome::Changed), ("b", Outcome::Changed)]),
            ("recover/stop", UnitPhase::Undo, &[("a", Outcome::Changed)]),
        ];
        assert_eq!(undone(&history(&rows), None), ["stop b"]);
        let failed = [("b", Outcome::Failed { reason: why() })];
        rows.push(("recover/stop", UnitPhase::Undo, &failed));
        assert_eq!(undone(&history(&rows), None), ["stop b"], "a failed undo has to be done");
        rows.push(("recover/stop", UnitPhase::Apply, &[("a", Outcome::Changed)]));
        let history = history(&rows);
        assert_eq!(undone(&history, None), ["stop b a"]);
        let runbook = runbook();
        let backs = unwind(history.state(), &[runbook.step("recover").expect("there")], None);
        let second = Unit { attempt: 2, ..unit("recover/stop", "a", UnitPhase::Apply) };
        assert_eq!(backs[0].placements[&Placement::at("a")], [second.key()], "only what was done since");
    }

    #[test]
    fn each_host_goes_back_the_way_it_came() {
        let failed = Outcome::Failed { reason: why() };
        let history = history(&[
            ("recover/stop", UnitPhase::Apply, &[("a", Outcome::Changed)]),
            ("recover/write", UnitPhase::Apply, &[("a", Outcome::Changed)]),
            ("recover/stop", UnitPhase::Apply, &[("b", Outcome::Changed), ("c", failed)]),
        ]);
        assert_eq!(undone(&history, None), ["stop b c", "write a", "stop a"]);
    }

    #[test]
    fn a_point_of_no_return_counts_for_the_group_in_which_it_is() {
        let mut history = history(&[("recover/start", UnitPhase::Apply, &[("a", Outcome::Changed)])]);
        let runbook = runbook();
        let group = runbook.step("recover").expect("there");
        let other = runbook.step("before").expect("there");
        assert!(past(history.state(), &[group]).is_empty());
        for (host, no_return) in [("a", true), ("b", false), ("a", true)] {
            history.push(EventKind::LogMatched {
                step: "recover/start".to_owned(),
                host: host.to_owned(),
                log: why(),
                entry: why(),
                line: why(),
                offset: None,
                no_return,
            });
        }
        assert_eq!(past(history.state(), &[group]), IndexMap::from([("a".to_owned(), String::new())]));
        assert!(past(history.state(), &[other]).is_empty());
    }

    /// One step may be past the point on `a`, and its group on every host that has started.
    #[test]
    fn a_point_of_no_return_is_asked_where_something_was_begun_and_stands() {
        let guard = "no_return: { path: /x, that: not result.exists }";
        let text = RUNBOOK.replace("- id: recover\n", &format!("- id: recover\n    {guard}\n"));
        let text = text.replace("{ id: start, hosts: all,", &format!("{{ id: start, hosts: all, {guard},"));
        let mut sources = Sources::default();
        let diags = Diagnostics::new();
        let source = sources.add("x.yaml", text);
        let runbook = runbook::parse(source, &sources, &diags).expect("a runbook");
        let failed = Outcome::Failed { reason: why() };
        let history = history(&[
            ("recover/stop", UnitPhase::Apply, &[("a", Outcome::Changed), ("b", Outcome::Changed), ("c", Outcome::Ok)]),
            ("recover/write", UnitPhase::Apply, &[("a", Outcome::Changed), ("b", failed)]),
            ("recover/start", UnitPhase::Apply, &[("a", Outcome::Changed), ("d", Outcome::Changed)]),
            ("recover/start", UnitPhase::Undo, &[("d", Outcome::Changed)]),
        ]);
        let steps: Vec<&Step> = runbook.steps.iter().collect();
        let asked = points(history.state(), &steps);
        let asked = asked.iter().map(|point| {
            let hosts: Vec<&str> = point.hosts.iter().map(String::as_str).collect();
            format!("{} {}", point.step.path, hosts.join(" "))
        });
        assert_eq!(asked.collect::<Vec<_>>(), ["recover a b", "recover/start a"]);
    }
}
