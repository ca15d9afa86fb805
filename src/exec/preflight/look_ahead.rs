//! Checks before the first change that the hosts meet the requirements of later steps, so that a run does not fail halfway.
//!
//! Only a certain obstacle refuses the run: the step will run, its host lacks something, and no earlier step shows a sign of
//! providing it. Other findings become notes, and so do those that the operator has overruled.

use std::collections::HashMap;
use std::sync::atomic::Ordering;

use indexmap::{IndexMap, IndexSet};

use crate::agreement::collision;
use crate::decide::changes::changes;
use crate::position::{WalkPosition, is_within};
use crate::stop::{Halt, RunStop, StopKind, how_to_skip};
use refloat_action::check::{CheckDepth, Prediction};
use refloat_action::{ActionError, PreparedAction};
use refloat_base::reason::{Reason, ReasonCode};
use refloat_base::task::join_all;
use refloat_plan::{self as plan, PendingPick, PlacedStep, RunScope};
use refloat_runbook::{OnFailure, Step};
use refloat_transport::{LinkError, LockTicket};

use super::Preflight;
use super::lack::{EarlierRemedy, PreflightAnswers, StepObstacle, lacks};
use super::requirements::RequirementsReport;

/// An obstacle that refuses the run.
struct Refusal {
    why: Reason<String>,
    /// Its step, unless nothing could let that step work.
    overrulable: Option<String>,
}

/// Suffix of a note about a step that may not run on that host.
const IF_IT_RUNS: &str = "; it matters only if the step runs there";

impl Preflight<'_> {
    /// Refuses the run before its first change if a later step cannot work. A second call checks only the steps that have become
    /// known since. `lock` is the ticket of a run that is about to lock its hosts.
    pub(crate) async fn look_ahead(&self, at: &WalkPosition, lock: Option<&LockTicket>) -> Result<(), Halt> {
        if self.log.with_state(|state| state.early_end().is_some() || changes(self.plan, state).next().is_some()) {
            return Ok(());
        }
        let looked_at = self.looked_at.lock().take();
        let Some(mut looked_at) = looked_at else { return Ok(()) };
        let mut scope = at.scope.ahead();
        // a proof or a lift that cannot work must not hold up the recovery
        let is_left_out = |step: &Step| self.is_over(at, step) || refloat_base::hooks::is_at_end(&step.path);
        let mut coming = plan::coming(&self.plan.runbook.steps, &mut scope, &is_left_out);
        // a look shows what it lacks, and stops no run
        coming.retain(|one| !one.step.body.is_look());
        let new: Vec<bool> = coming.iter().map(|one| looked_at.insert(name(one))).collect();
        let unasked = self.unasked(at, &scope);
        let dropped = self.dropped(at, &scope);
        let found = self.find_obstacles(&WalkPosition::start(scope), &coming, &new, lock).await;
        *self.looked_at.lock() = Some(looked_at);
        let (against, notes) = found?;
        for note in notes {
            // a step is checked again once it is certain to run; do not repeat its notes
            if !self.looked_at.lock().as_mut().is_some_and(|seen| seen.insert(note.clone())) {
                continue;
            }
            self.log.note(None, note).await?;
        }
        let next = self.ways_on(&against, &dropped);
        let dropped = dropped.into_iter().map(|(step, why)| Reason::new(ReasonCode::NoHosts, why).prefixed(step));
        let Some(why) = Reason::join(against.into_iter().map(|one| one.why).chain(unasked).chain(dropped)) else {
            return Ok(());
        };
        Err(RunStop { next, ..RunStop::of(StopKind::Unready, why.prefixed("not ready")) }.into())
    }

    fn ways_on(&self, against: &[Refusal], dropped: &[(&str, String)]) -> Vec<String> {
        let mut next = vec!["to see everything that is missing: `refloat check` with the same arguments".to_owned()];
        let steps: IndexSet<&str> = against.iter().filter_map(|one| one.overrulable.as_deref()).collect();
        if !steps.is_empty() {
            let steps = Vec::from_iter(steps).join(" --overrule ");
            next.push(format!("if you know that it will work, run again with --overrule {steps}"));
        }
        if !dropped.is_empty() {
            let steps: Vec<&str> = dropped.iter().map(|(step, _)| *step).collect();
            next.push(how_to_skip(self.log.run().as_str(), &steps));
        }
        next
    }

    /// The changes that are certain to come, and would be left out for want of hosts.
    fn dropped(&self, at: &WalkPosition, scope: &RunScope) -> Vec<(&str, String)> {
        let mut all = Vec::new();
        let mut passed: Option<&Step> = None;
        for step in self.plan.runbook.all_steps() {
            if passed.is_some_and(|group| group.encloses(&step.path)) {
                continue;
            }
            let scope = scope.around(&step.path);
            let is_over = self.is_over(at, step);
            if step.ending().is_some() && !is_over {
                break;
            }
            let has_none =
                step.hosts.as_ref().is_some_and(|hosts| scope.subjects(hosts).is_ok_and(|all| all.is_empty()));
            if is_over || !scope.is_certain(step) {
                passed = Some(step);
            } else if let Some(why) = scope.dropped(step) {
                all.push((step.path.as_str(), why));
                passed = Some(step);
            } else if has_none {
                passed = Some(step);
            }
        }
        all
    }

    /// The guards that are certain to come, and to have no host to ask.
    fn unasked(&self, at: &WalkPosition, scope: &RunScope) -> Vec<Reason<String>> {
        fn certain<'s>(steps: &'s [Step], all: &mut Vec<&'s Step>) {
            for step in steps.iter().filter(|step| {
                step.when.is_empty()
                    && step.done_when.is_empty()
                    && step.on_failure.as_ref().is_none_or(|policy| policy.value != OnFailure::Continue)
            }) {
                all.push(step);
                certain(if step.hosts.is_none() && !step.flow.has_items() { step.members() } else { &[] }, all);
            }
        }
        let mut steps = Vec::new();
        certain(&self.plan.runbook.steps, &mut steps);
        let goes_on = |step: &&Step| step.ending().is_none() || self.is_over(at, step);
        let before_end: Vec<&str> =
            self.plan.runbook.all_steps().into_iter().take_while(goes_on).map(|step| step.path.as_str()).collect();
        steps.retain(|step| before_end.contains(&step.path.as_str()));
        let of = |step: &Step| {
            let scope = scope.around(&step.path);
            let why =
                scope.unasked(step).or_else(|| if step.hosts.is_none() { scope.nobody_inside(step) } else { None })?;
            Some(Reason::new(ReasonCode::GuardUnknown, why).prefixed(&step.path))
        };
        steps.into_iter().filter(|step| !self.is_over(at, step)).filter_map(of).collect()
    }

    /// Checks the steps that are `new`. Returns the certain obstacles, then the possible ones.
    async fn find_obstacles(
        &self,
        at: &WalkPosition,
        coming: &[PlacedStep<'_>],
        new: &[bool],
        lock: Option<&LockTicket>,
    ) -> Result<(Vec<Refusal>, IndexSet<String>), Halt> {
        let asked = || coming.iter().zip(new).enumerate().filter(|(_, (_, new))| **new).map(|(n, (one, _))| (n, one));
        let RequirementsReport { lacks: mut unmet, notes, silent } =
            self.check_requirements(plan::needs(self.plan, asked().map(|(_, one)| one)), lock).await?;
        unmet.retain(|(_, on), _| !silent.contains(on));
        let is_root = |one: &PlacedStep<'_>| self.is_root(one.user.as_deref(), &one.placement.executor);
        let verdicts = self.predict(asked()).await?;
        let is_new =
            |(n, lack): &(usize, StepObstacle<'_>)| new[*n] && self.hosts.link(&lack.of.placement.executor).is_some();
        let found =
            lacks(coming, PreflightAnswers { unmet: &unmet, verdicts, is_root: &is_root }).into_iter().filter(is_new);
        let found: Vec<StepObstacle<'_>> = self.collisions(coming).chain(found.map(|(_, lack)| lack)).collect();
        let mut against = IndexMap::new();
        let mut perhaps = notes;
        let mut done: IndexMap<(&str, &str, Option<u32>), bool> = IndexMap::new();
        let mut candidates: IndexMap<&PendingPick, IndexMap<&str, Refusal>> = IndexMap::new();
        let overruled = self.log.with_state(|state| state.header().overrule.clone());
        for StepObstacle { of, why, unless, missing, opaque } in found {
            let key =
                (of.step.path.as_str(), of.placement.subject.as_str(), of.items.as_ref().map(|items| items.index));
            let is_done = match done.get(&key) {
                Some(done) => *done,
                None => self.is_done_now(at, of).await?,
            };
            done.insert(key, is_done);
            let why = why.prefixed(format!("{}, {}", of.step.path, of.placement));
            if is_done {
                continue;
            }
            let can_overrule = missing.is_some() && why.code != Some(ReasonCode::Locked);
            let refusal = Refusal { why: why.clone(), overrulable: can_overrule.then(|| of.step.path.clone()) };
            let fetches = of.reads && of.action.is_some();
            match unless {
                EarlierRemedy::Expected => {}
                // a run often makes the file that it fetches, by any program
                EarlierRemedy::Perhaps(_) if fetches => {}
                EarlierRemedy::No if fetches && opaque.is_some() => {}
                // a step often installs the program that proves it
                EarlierRemedy::Perhaps(step) if step == of.step.path => {}
                EarlierRemedy::Perhaps(step) => drop(perhaps.insert(format!("{why}; `{step}` may change that"))),
                EarlierRemedy::No if can_overrule && overruled.iter().any(|step| is_within(&of.step.path, step)) => {
                    perhaps.insert(format!("{why}; overruled"));
                }
                EarlierRemedy::No if of.certain => drop(against.insert(why.to_string(), refusal)),
                EarlierRemedy::No => {
                    if let Some(choice) = &of.if_picked {
                        candidates.entry(choice).or_default().entry(&of.placement.subject).or_insert(refusal);
                    }
                    perhaps.insert(format!("{why}{IF_IT_RUNS}"));
                }
            }
        }
        let cannot = |choice: &PendingPick, host: &str| choice.only_reachable && self.hosts.link(host).is_none();
        for (choice, blocked) in candidates {
            // every candidate is blocked, so the obstacle is certain
            if choice.hosts.iter().all(|host| blocked.contains_key(host.as_str()) || cannot(choice, host)) {
                for refusal in blocked.into_values() {
                    perhaps.shift_remove(&format!("{}{IF_IT_RUNS}", refusal.why));
                    against.insert(refusal.why.to_string(), refusal);
                }
            }
        }
        Ok((against.into_values().collect(), perhaps))
    }

    /// Finds the steps whose hosts would write one file at the same time.
    fn collisions<'a>(&self, coming: &'a [PlacedStep<'a>]) -> impl Iterator<Item = StepObstacle<'a>> {
        let item = |one: &PlacedStep<'_>| one.items.as_ref().map(|items| items.index);
        coming.chunk_by(move |a, b| a.step.path == b.step.path && item(a) == item(b)).filter_map(|all| {
            let of = all.iter().find(|one| one.certain && one.unless.is_empty() && one.is_own())?;
            let is_rolling = |step: &Step| step.flow.rolling.is_some();
            if is_rolling(of.step) || self.plan.runbook.around(of.step).into_iter().any(is_rolling) {
                return None;
            }
            let certain = all.iter().filter(|one| one.certain);
            let ready: Vec<_> = certain.filter_map(|one| Some((&one.placement, one.action.as_deref()?))).collect();
            Some(StepObstacle { of, why: collision(&ready)?, missing: None, unless: EarlierRemedy::No, opaque: None })
        })
    }

    /// Predicts each fully rendered action whose host answers, by its index.
    pub(crate) async fn predict<'a>(
        &self,
        coming: impl Iterator<Item = (usize, &'a PlacedStep<'a>)>,
    ) -> Result<HashMap<usize, Prediction>, RunStop> {
        let mut hosts: IndexMap<&str, Vec<(usize, &dyn PreparedAction)>> = IndexMap::new();
        for (n, one) in coming {
            if let Some(action) = &one.action {
                hosts.entry(&one.placement.executor).or_default().push((n, &**action));
            }
        }
        let asked = join_all(hosts.into_iter().map(async |(host, actions)| {
            let mut verdicts = Vec::new();
            let Some(link) = self.hosts.link(host) else { return verdicts };
            for (n, action) in actions {
                let Ok(source) = self.hosts.source(action, &**link) else { continue };
                match action.check_with(link.look(), source.look(), CheckDepth::Obstacles).await {
                    Ok(verdict) => verdicts.push((n, verdict)),
                    // stop at a lost link; the check of requirements reports other errors, such as a refused user
                    Err(ActionError::Link(LinkError::Lost { .. })) => break,
                    Err(_) => {}
                }
            }
            verdicts
        }));
        Ok(self.cancel.unless_stopped(asked).await?.into_iter().flatten().collect())
    }

    /// Whether `user` (`None`: the login user) is root on a host. Only root creates users and grants rights.
    pub(crate) fn is_root(&self, user: Option<&str>, on: &str) -> bool {
        let login = || Some(self.hosts.links.get(on)?.as_ref().ok()?.facts().login.as_str());
        user.or_else(login).is_none_or(|user| user == "root")
    }

    /// Whether a `done_when` makes the step unnecessary.
    async fn is_done_now(&self, at: &WalkPosition, of: &PlacedStep<'_>) -> Result<bool, Halt> {
        for step in &of.unless {
            // evaluate the guards of another part in that part's scope
            let at = &at.with(at.scope.around(&step.path).of_items(of.items.clone()));
            let done = self.guards.done_on(at, step, &of.placement.subject).await;
            if done?.is_some() {
                return Ok(true);
            }
        }
        Ok(false)
    }

    /// Looks ahead before the first change. An obstacle that one branch finds refuses all branches.
    pub(crate) async fn look_ahead_for_all(&self, at: &WalkPosition) -> Result<(), Halt> {
        // do not take over hosts while the run may still be refused, and take shared locks in their order
        let is_shared = self.hosts.shares_lock.load(Ordering::SeqCst);
        let lock = Some(&self.hosts.ticket).filter(|ticket| ticket.over.is_none() && !is_shared);
        let Some(branch) = at.branches.first() else { return self.look_ahead(at, lock).await };
        if let Some(stop) = branch.fork.unready.get() {
            return Err(stop.clone().into());
        }
        match self.look_ahead(at, lock).await {
            Err(Halt::Stop(stop)) => Err(branch.fork.unready.get_or_init(|| stop).clone().into()),
            other => other,
        }
    }
}

/// Builds a key from a placed step and all that is known of it, to detect steps that need another check.
fn name(one: &PlacedStep<'_>) -> String {
    let body = one.action.as_ref().map(|action| action.body()).unwrap_or_default();
    format!(
        "{} {} {:?} {:?} {:?} {:?} {}",
        one.step.path,
        one.certain,
        one.if_picked.as_ref().map(|choice| &choice.name),
        one.placement,
        one.user,
        one.needs,
        refloat_base::digest::Digest::of(body)
    )
}
