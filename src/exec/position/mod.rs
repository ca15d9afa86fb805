//! The position of the walk, as a value. Each group, item and batch gets its own place, so no state is set and reset.

pub(crate) mod branch;
pub(crate) mod end;
pub(crate) mod group;
pub(crate) mod loops;
pub(crate) mod when;

use std::collections::{HashMap, HashSet};
use std::sync::Arc;

use indexmap::IndexSet;

use crate::stop::{Halt, RunStop};
use refloat_action::fleet::Placement;
use refloat_action::{Action, PlaceholderPolicy, PreparedAction, StepLogin};
use refloat_base::ids::{RunId, UnitKey};
use refloat_event::{Unit, UnitPhase};
use refloat_plan::{self as plan, CurrentItems, RunScope};
use refloat_runbook::Step;
use refloat_template::EvalError;

use branch::{ForkBranch, ParallelFork};
use end::ReachedEnd;
use group::{DepartedHosts, EnteredGroup, FailureTally};

/// A position in the walk.
#[derive(Debug)]
pub(crate) struct WalkPosition {
    /// The values that templates read here.
    pub(crate) scope: RunScope,
    /// The indexes of the enclosing items and batches, outermost first.
    pub(crate) pass: Vec<u32>,
    pub(crate) phase: UnitPhase,
    /// The index in an `undo` list.
    pub(crate) entry: Option<u32>,
    pub(crate) redo: Arc<RedoWork>,
    /// The hosts of each enclosing batch, outermost first.
    pub(crate) batches: Vec<Arc<[String]>>,
    /// The enclosing branches of `parallel_steps`, outermost first.
    pub(crate) branches: Vec<ForkBranch>,
    /// Whether this is a duty or its proof, after the end of the run. Then `set` runs again, and symptoms are not rechecked.
    pub(crate) late: bool,
    /// The `end` that cuts off the steps here.
    pub(crate) end: ReachedEnd,
    /// The hosts on which an enclosing group has nothing to do, since its `done_when` holds, by the path of that group.
    pub(crate) found_done: Vec<(String, Arc<[String]>)>,
    excluded: Arc<IndexSet<String>>,
    /// The enclosing groups, outermost first.
    groups: Vec<Arc<EnteredGroup>>,
    /// The number of those that lie around an `always` step, which runs whatever has failed in them.
    outside_always: usize,
}

/// Finished work that must run again.
#[derive(Clone, Debug, Default)]
pub(crate) struct RedoWork {
    /// Paths of steps that repeat because earlier work has run again.
    pub(crate) steps: HashSet<String>,
    /// Maps a unit's first attempt to the attempt that ended well while its step failed.
    pub(crate) units: HashMap<Unit, u32>,
    /// Attempts that failed in an earlier process.
    pub(crate) failed: HashSet<UnitKey>,
    /// The number of earlier copies, while a recheck repeats a backup.
    pub(crate) copies: Option<usize>,
    /// The path of an `always` step that may have reversed work, which only a retry does again.
    pub(crate) released_by: Option<String>,
}

impl WalkPosition {
    pub(crate) fn start(scope: RunScope) -> Self {
        Self {
            scope,
            pass: Vec::new(),
            phase: UnitPhase::Apply,
            entry: None,
            redo: Arc::default(),
            batches: Vec::new(),
            branches: Vec::new(),
            late: false,
            end: ReachedEnd::default(),
            found_done: Vec::new(),
            excluded: Arc::default(),
            groups: Vec::new(),
            outside_always: 0,
        }
    }

    pub(crate) fn same(&self) -> Self {
        Self {
            scope: self.scope.same(),
            pass: self.pass.clone(),
            redo: Arc::clone(&self.redo),
            batches: self.batches.clone(),
            branches: self.branches.clone(),
            end: self.end.clone(),
            found_done: self.found_done.clone(),
            excluded: Arc::clone(&self.excluded),
            groups: self.groups.clone(),
            ..*self
        }
    }

    pub(crate) fn with(&self, scope: RunScope) -> Self {
        Self { scope, ..self.same() }
    }

    /// Enters the scope of a step after the end of the run.
    pub(crate) fn later_at(&self, step: &Step) -> Self {
        Self { late: true, ..self.with(self.scope.around(&step.path)).with_own_end() }
    }

    /// Returns a place that no `end` around it cuts off, and whose own `end` reaches no further.
    pub(crate) fn with_own_end(&self) -> Self {
        Self { end: ReachedEnd::default(), ..self.same() }
    }

    /// The changes from a step on. In a duty, its other hosts have their own turn.
    pub(crate) fn blast_after(&self, scope: &RunScope, step: &Step) -> refloat_view::BlastRadius {
        let mut blast = scope.blast_after(&step.path, self.late);
        if self.late {
            for (_, changed) in &mut blast.stages {
                changed.hosts.retain(|host| self.includes(host));
            }
        }
        blast
    }

    /// Enters an item of a step.
    pub(crate) fn of_item(&self, items: CurrentItems) -> Self {
        let pass = [&self.pass[..], &[items.index]].concat();
        Self { pass, ..self.with(self.scope.of_items(Some(items))) }
    }

    /// Enters a batch of a step.
    pub(crate) fn of_batch(&self, n: u32, hosts: &[String]) -> Self {
        let batches = self.batches.iter().cloned().chain([hosts.into()]).collect();
        Self { batches, ..self.in_pass([&self.pass[..], &[n]].concat()) }
    }

    /// The hosts of the innermost batch.
    pub(crate) fn batch(&self) -> Option<&[String]> {
        self.batches.last().map(|batch| &**batch)
    }

    /// Gives the steps of a rolling group the results of this batch alone. `others` are the hosts of its other batches.
    pub(crate) fn with_results_of_batch(&self, group: &Step, others: &[String]) -> Self {
        if group.flow.rolling.is_none() {
            return self.same();
        }
        self.with(self.scope.in_batch(group, &self.pass, others.iter().cloned()))
    }

    pub(crate) fn in_pass(&self, pass: Vec<u32>) -> Self {
        Self { pass, ..self.same() }
    }

    /// Enters a group, which hosts can leave.
    pub(crate) fn inside(&self, group: EnteredGroup) -> Self {
        let groups = self.groups.iter().cloned().chain([Arc::new(group)]).collect();
        let gone = self.gone();
        Self { groups, ..if gone.is_empty() { self.same() } else { self.without(gone) } }
    }

    /// Enters a branch of the innermost group.
    pub(crate) fn in_branch(&self, fork: &Arc<ParallelFork>, number: usize) -> Self {
        let mut place = self.inside(EnteredGroup::default());
        place.branches.push(ForkBranch { fork: Arc::clone(fork), number, depth: self.groups.len() });
        place
    }

    /// Joins the branches of the innermost group: a host that left a branch has left the group.
    pub(crate) fn join(&self, branches: &[Self]) {
        if let Some(group) = self.groups.last() {
            group.state.lock().gone.extend(branches.iter().flat_map(Self::gone));
        }
    }

    /// Returns the hosts that have left an enclosing group with `parallel_steps`, in any branch.
    pub(crate) fn left_beside(&self) -> Vec<String> {
        let groups = self.branches.iter().filter_map(|branch| self.groups[..branch.depth].last());
        groups.flat_map(|group| group.state.lock().gone.clone()).collect()
    }

    /// Returns the place of `always` steps. They run after an `end`, and after a failure of other branches or of a whole batch.
    pub(crate) fn for_always(&self) -> Self {
        let place = self.inside(EnteredGroup::default()).with_own_end();
        Self { branches: Vec::new(), outside_always: place.groups.len(), ..place }
    }

    /// Returns the place of one `always` step, with the hosts that have failed at an earlier one.
    pub(crate) fn for_next_always(&self) -> Self {
        let mut place = self.same();
        place.groups.pop();
        place.groups.push(Arc::default());
        place
    }

    /// Whether all hosts of an enclosing batch have failed. Its later steps do not run, also those on other hosts.
    pub(crate) fn has_batch_failed(&self) -> bool {
        self.groups.iter().skip(self.outside_always).any(|group| group.has_failed())
    }

    /// Whether a host has left an enclosing group. In an `always` step, only a failure in that step counts.
    pub(crate) fn has_left_group(&self, host: &str) -> bool {
        let outside = if self.includes(host) { self.outside_always } else { 0 };
        self.groups.iter().skip(outside).any(|group| group.state.lock().gone.contains(host))
    }

    /// The hosts that have left an enclosing group, and so take no further step here.
    pub(crate) fn departed(&self) -> Vec<String> {
        let all = self.groups.iter().skip(self.outside_always).flat_map(|group| group.state.lock().gone.clone());
        all.collect::<IndexSet<_>>().into_iter().collect()
    }

    pub(crate) fn without(&self, hosts: impl IntoIterator<Item = String>) -> Self {
        Self { excluded: Arc::new(self.excluded.iter().cloned().chain(hosts).collect()), ..self.same() }
    }

    /// Leaves out the hosts on which the `done_when` of a group holds before its first step.
    pub(crate) fn without_done(&self, group: &Step, done: &[String]) -> Self {
        let mut place = self.without(done.iter().cloned());
        if !done.is_empty() {
            place.found_done.push((group.path.clone(), done.into()));
        }
        place
    }

    /// Returns to an earlier step, in its pass and for these of its hosts.
    pub(crate) fn back_at(&self, step: &Step, pass: &[u32], hosts: &[&str]) -> Self {
        let all = step.hosts.as_ref().and_then(|selector| self.scope.subjects(selector).ok()).unwrap_or_default();
        let excluded = Arc::new(all.into_iter().filter(|host| !hosts.contains(&host.as_str())).collect());
        Self { excluded, groups: Vec::new(), ..self.in_pass(pass.to_vec()) }
    }

    pub(crate) fn doing_again(&self, redo: RedoWork) -> Self {
        Self { redo: Arc::new(redo), ..self.same() }
    }

    pub(crate) fn undoing(&self) -> Self {
        Self { phase: UnitPhase::Undo, ..self.same() }
    }

    /// Enters an entry of an `undo` list.
    pub(crate) fn at_entry(&self, entry: Option<u32>) -> Self {
        Self { entry, ..self.same() }
    }

    /// Returns the placements of a step for these hosts: on each host itself, or on every host of `run_on`.
    pub(crate) fn placements(&self, step: &Step, hosts: &[String]) -> Result<Vec<Placement>, RunStop> {
        let Some(run_on) = &step.flow.run_on else {
            return Ok(hosts.iter().map(|host| Placement::at(host.as_str())).collect());
        };
        let runners = self.scope.resolve(run_on).map_err(|why| RunStop::bad_expression(why.message))?;
        if runners.is_empty() && !hosts.is_empty() {
            return Err(RunStop::bad_expression(format!("`run_on: {}` matches no host", run_on.text())));
        }
        let on_each = |subject: &String| {
            let on = |executor: &String| Placement { subject: subject.clone(), executor: executor.clone() };
            runners.iter().map(on).collect::<Vec<_>>()
        };
        Ok(hosts.iter().flat_map(on_each).collect())
    }

    /// Renders an action for each placement.
    pub(crate) fn prepare<'a>(
        &self,
        action: &dyn Action,
        step: &Step,
        placements: impl IntoIterator<Item = &'a Placement>,
    ) -> Result<Vec<Box<dyn PreparedAction>>, Halt> {
        let one = |placement: &Placement| {
            plan::prepare(action, step, placement, &self.scope, PlaceholderPolicy::No).map_err(|error| {
                let stop = RunStop::bad_expression(format!("{placement}: {error}"));
                stop.on([placement.subject.as_str()]).into()
            })
        };
        placements.into_iter().map(one).collect()
    }

    /// The first attempt of a step at a placement, for the item of this place.
    pub(crate) fn unit(&self, run: &RunId, step: &Step, placement: &Placement) -> Unit {
        Unit {
            run: run.clone(),
            step: step.path.clone(),
            item: self.scope.index(),
            about: Some(placement.subject.clone()),
            on: Some(placement.executor.clone()),
            phase: self.phase,
            attempt: 1,
            entry: self.entry,
        }
    }

    /// The user, folder and environment of a step at a placement.
    pub(crate) fn login(&self, step: &Step, placement: &Placement) -> Result<StepLogin, EvalError> {
        plan::surroundings(step, placement, &self.scope)
    }

    /// The user that a step runs as; `None` for the login user.
    pub(crate) fn user(&self, step: &Step, placement: &Placement) -> Option<String> {
        self.login(step, placement).ok()?.user
    }

    pub(crate) fn includes(&self, host: &str) -> bool {
        !self.excluded.contains(host) && self.groups.last().is_none_or(|group| !group.state.lock().gone.contains(host))
    }

    /// Returns the hosts that have left the innermost group.
    fn gone(&self) -> IndexSet<String> {
        self.groups.last().map(|group| group.state.lock().gone.clone()).unwrap_or_default()
    }

    /// Takes the failures of the innermost group after its end.
    pub(crate) fn leaving(&self) -> DepartedHosts {
        self.groups.last().map(|group| std::mem::take(&mut *group.state.lock())).unwrap_or_default()
    }

    /// Whether an enclosing group might continue without one of these hosts.
    pub(crate) fn may_tolerate(&self, hosts: &[String]) -> bool {
        self.groups.iter().any(|group| hosts.iter().any(|host| group.hosts.contains(host)))
    }

    /// Whether these hosts may fail at a step, by its own tally or that of the innermost group that tracks them. If so, they are
    /// excluded from the rest of that group.
    pub(crate) fn tolerates(&self, step: &Step, tally: &mut FailureTally, hosts: &[String], why: &str) -> bool {
        let around = self.groups.iter().rposition(|group| hosts.iter().all(|host| group.hosts.contains(host)));
        let own = tally.bears(hosts);
        tally.fail(hosts, why);
        let tolerated = around.map_or(own, |n| self.groups[n].tolerates(step, own, hosts, why));
        if tolerated {
            let from = around.unwrap_or(self.groups.len().saturating_sub(1));
            for group in &self.groups[from..] {
                group.state.lock().gone.extend(hosts.iter().cloned());
            }
        }
        tolerated
    }
}

/// Whether the path `step` equals `around` or lies inside it.
pub(crate) fn is_within(step: &str, around: &str) -> bool {
    step.strip_prefix(around).is_some_and(|rest| rest.is_empty() || rest.starts_with('/'))
}

/// Whether a step is among the `always` steps of a group, or inside one.
pub(crate) fn is_in_always(group: &Step, step: &Step) -> bool {
    group.flow.always.iter().any(|last| is_within(&step.path, &last.path))
}
