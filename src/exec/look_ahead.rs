//! Before the first change: whether the hosts have what the later steps need. What can be read now is no reason to fail half
//! way. A run is refused only for what is certain: the step will be carried out, its host lacks something, and no step before
//! it may bring that. The rest is a note.

use std::collections::HashMap;

use futures_util::future::join_all;
use indexmap::{IndexMap, IndexSet};

use crate::action::check::{Affects, Makes, Missing, Prediction};
use crate::action::{ActionError, Ready};
use crate::event::Phase;
use crate::plan::{self, Coming};
use crate::runbook::Step;
use crate::transport::LinkError;

use super::halt::{Halt, Stop, StopKind};
use super::place::Place;
use super::requirements::{Said, missing};
use super::run::Run;

/// What stands in the way of a step on a host.
struct Lack<'a> {
    of: &'a Coming<'a>,
    why: String,
    unless: Unless<'a>,
}

/// Whether it may be gone by then.
enum Unless<'a> {
    No,
    /// This step may happen to change that.
    Perhaps(&'a str),
    /// An earlier step is about just that.
    Expected,
}

/// What an earlier step makes on a host.
struct Change<'a> {
    step: &'a str,
    makes: Makes,
    root: bool,
}

/// What earlier steps mean for something that is missing, now, at these paths.
fn unless<'a>(
    before: &[Change<'a>],
    missing: Missing<'_>,
    at: &[String],
    brings: impl Fn(&Makes) -> bool,
) -> Unless<'a> {
    let may = |change: &&Change<'a>| brings(&change.makes) && (change.root || missing != Missing::User);
    let mut all = before.iter().rev().filter(may).peekable();
    let last = all.peek().map(|change| change.step);
    match last {
        None => Unless::No,
        Some(_) if all.any(|change| change.makes.names(at)) => Unless::Expected,
        Some(step) => Unless::Perhaps(step),
    }
}

impl Run {
    /// Refuses the run while nothing is changed yet, where a later step could not be carried out. Asked again it looks at
    /// what has become known since.
    pub(super) async fn look_ahead(&self, at: &Place) -> Result<(), Halt> {
        if self.has_changed_hosts() {
            return Ok(());
        }
        let looked_at = self.progress().looked_at.take();
        let Some(mut looked_at) = looked_at else { return Ok(()) };
        let mut world = at.world.ahead();
        let coming = plan::coming(&self.plan.runbook.steps, &mut world, &|step| self.is_behind(at, step));
        let new: Vec<bool> = coming.iter().map(|one| looked_at.insert(name(one))).collect();
        let found = self.lacks(&Place::start(world), &coming, &new).await;
        self.progress().looked_at = Some(looked_at);
        let (against, notes) = found?;
        for note in notes {
            self.note(None, note).await?;
        }
        if against.is_empty() {
            return Ok(());
        }
        let against: Vec<String> = against.into_iter().collect();
        let next = "to see everything that is missing: `refloat check` with the same arguments";
        Err(Stop::new(StopKind::Unready, format!("not ready: {}", against.join("; "))).next(next).into())
    }

    /// Steps that are over, or left out by who began the run.
    pub(super) fn is_behind(&self, at: &Place, step: &Step) -> bool {
        let over = || {
            let open =
                self.log.with_state(|state| state.step(&step.path, Phase::Apply).map(|step| step.stage.is_open()));
            at.pass.is_empty() && open == Some(false)
        };
        self.skipped(step).is_some() || over()
    }

    /// What speaks against the run, and what may, of the steps that are `new`.
    async fn lacks(
        &self,
        at: &Place,
        coming: &[Coming<'_>],
        new: &[bool],
    ) -> Result<(IndexSet<String>, IndexSet<String>), Halt> {
        let asked = || coming.iter().zip(new).enumerate().filter(|(_, (_, new))| **new).map(|(n, (one, _))| (n, one));
        let Said { lacks, notes, silent } = self.ask_for(plan::needs(&self.plan, asked().map(|(_, one)| one))).await?;
        let mut verdicts = self.look_at(asked()).await?;
        let mut before: HashMap<&str, Vec<Change<'_>>> = HashMap::new();
        let mut found = Vec::new();
        for (n, one) in coming.iter().enumerate() {
            let (path, on) = (one.step.path.as_str(), one.placement.executor.as_str());
            let own = one.action.as_ref().map(|action| action.makes()).unwrap_or_default();
            let before_it: &[Change<'_>] = before.get(on).map_or(&[], Vec::as_slice);
            let needs = lacks.get(&(path.to_owned(), on.to_owned())).filter(|_| new[n] && !silent.contains(on));
            for (need, why) in needs.into_iter().flatten().filter(|(need, _)| one.needs.contains(need)) {
                let unless = missing(need).map_or(Unless::No, |missing| {
                    let at = if let Missing::Path(path) = missing { vec![path.to_owned()] } else { Vec::new() };
                    unless(before_it, missing, &at, |makes: &Makes| makes.may_provide(missing))
                });
                found.push(Lack { of: one, why: why.clone(), unless });
            }
            if let Some(Prediction::Blocked(why, missing)) = verdicts.remove(&n) {
                let at = if let Affects::Paths(paths) = &own.reach { paths.clone() } else { Vec::new() };
                let brings = |makes: &Makes| makes.may_mend(missing, &own);
                found.push(Lack { of: one, why, unless: unless(before_it, missing, &at, brings) });
            }
            if !one.reads {
                let root = self.is_root(one.user.as_deref(), on);
                before.entry(on).or_default().push(Change { step: path, makes: own, root });
            }
        }
        let (mut against, mut perhaps) = (IndexSet::new(), notes);
        let mut done: IndexMap<(&str, &str), bool> = IndexMap::new();
        for Lack { of, why, unless } in found {
            let key = (of.step.path.as_str(), of.placement.subject.as_str());
            let is_done = match done.get(&key) {
                Some(done) => *done,
                None => self.is_done_now(at, of).await?,
            };
            done.insert(key, is_done);
            let text = format!("{}, {}: {why}", of.step.path, of.placement);
            if is_done {
                continue;
            }
            match unless {
                Unless::Expected => {}
                Unless::Perhaps(step) => drop(perhaps.insert(format!("{text}; `{step}` may change that"))),
                Unless::No if of.certain => drop(against.insert(text)),
                Unless::No => drop(perhaps.insert(format!("{text}; it matters only if the step runs there"))),
            }
        }
        Ok((against, perhaps))
    }

    /// What each action would find now, by its place, where all of it is known and its host answers.
    async fn look_at<'a>(
        &self,
        coming: impl Iterator<Item = (usize, &'a Coming<'a>)>,
    ) -> Result<HashMap<usize, Prediction>, Stop> {
        let mut hosts: IndexMap<&str, Vec<(usize, &dyn Ready)>> = IndexMap::new();
        for (n, one) in coming {
            if let Some(action) = &one.action {
                hosts.entry(&one.placement.executor).or_default().push((n, &**action));
            }
        }
        let asked = join_all(hosts.into_iter().map(async |(host, actions)| {
            let mut verdicts = Vec::new();
            let Some(link) = self.hosts.link(host) else { return verdicts };
            for (n, action) in actions {
                match action.check(link.look()).await {
                    Ok(verdict) => verdicts.push((n, verdict)),
                    // who may not be that user is told by what the step needs
                    Err(ActionError::Link(LinkError::Lost { .. })) => break,
                    Err(_) => {}
                }
            }
            verdicts
        }));
        Ok(self.unless_stopped(asked).await?.into_iter().flatten().collect())
    }

    /// Whether that user (none: the login) is root there, who alone makes users and gives rights.
    pub(super) fn is_root(&self, user: Option<&str>, on: &str) -> bool {
        let login = || Some(self.hosts.links.get(on)?.as_ref().ok()?.facts().login.as_str());
        user.or_else(login).is_none_or(|user| user == "root")
    }

    /// Whether there is nothing to do, as things are.
    async fn is_done_now(&self, at: &Place, of: &Coming<'_>) -> Result<bool, Halt> {
        for step in &of.unless {
            // guards of steps in other parts are read in their names
            let at = &at.with(at.world.around(&step.path));
            let done = self.is_done(at, step, &of.placement.subject).await;
            if done?.is_some() {
                return Ok(true);
            }
        }
        Ok(false)
    }
}

/// A step at a placement, with all that is known of it.
fn name(one: &Coming<'_>) -> String {
    let body = one.action.as_ref().map(|action| action.body()).unwrap_or_default();
    format!(
        "{} {:?} {:?} {:?} {}",
        one.step.path,
        one.placement,
        one.user,
        one.needs,
        crate::base::digest::Digest::of(body)
    )
}
