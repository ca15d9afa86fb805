//! Looks at the steps that an outage would run, after the walk has looked at those that would run today.
//!
//! An obstacle that every outage would meet blocks the run. Any other leaves the step unchecked, with the reason.

use std::collections::{HashMap, HashSet};

use indexmap::{IndexMap, IndexSet};

use crate::preflight::lack::{EarlierRemedy, PreflightAnswers, StepObstacle, lacks};
use crate::stop::Halt;
use refloat_action::PreparedAction;
use refloat_action::check::{MissingResource, Prediction};
use refloat_action::guard::Guard;
use refloat_action::probe::{Probe, ProbeKind};
use refloat_base::digest::Digest;
use refloat_base::health::Health;
use refloat_base::reason::Reason;
use refloat_event::{Forecast, NoteCode, RunState, Symptom, UncheckedReason, UncheckedStep};
use refloat_plan::{self as plan, HostValues, NeedKind, NeedRole, PlacedStep};
use refloat_runbook::{Step, StepBody};

use super::Check;

/// The key under which an action that has met no obstacle on a host is not predicted again.
pub(super) fn subject(host: &str, action: &dyn PreparedAction) -> (String, String) {
    let service = action.makes().service_name().map(str::to_owned);
    (host.to_owned(), service.unwrap_or_else(|| Digest::of(action.body()).to_string()))
}

/// The walk's forecast for a step on a host.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum Today {
    Runs,
    /// Its `when` is not known yet.
    MayRun,
    Blocked,
}

/// The steps and hosts that the walk has not skipped.
fn walked(state: &RunState) -> HashMap<(String, String), Today> {
    let mut all = HashMap::new();
    for one in state.forecasts() {
        let today = match one.forecast {
            Forecast::Skipped { .. } => continue,
            Forecast::Blocked { .. } => Today::Blocked,
            _ if one.perhaps.is_some() => Today::MayRun,
            _ => Today::Runs,
        };
        let place = (one.unit.step.clone(), one.unit.about.clone().unwrap_or_default());
        all.entry(place).and_modify(|known: &mut Today| *known = today.max(*known)).or_insert(today);
    }
    all
}

/// The reasons for which steps are unchecked, each with its hosts.
pub(super) type Gaps<'a> = IndexMap<(&'a str, UncheckedReason, String), IndexSet<String>>;

impl Check<'_> {
    pub(super) async fn look_at_outage(&self) -> Result<(), Halt> {
        let book = &self.run.plan.runbook;
        let changing: Vec<&Step> = book.all_steps().into_iter().filter(|step| step.changes_hosts()).collect();
        if changing.is_empty() && self.run.plan.awaited.is_empty() {
            return Ok(());
        }
        let (walked, is_real) = self.run.log.with_state(|state| (walked(state), self.is_real_outage(state)));
        let today = |one: &PlacedStep<'_>| {
            let of = |host: &str| walked.get(&(one.step.path.clone(), host.to_owned())).copied();
            of(&one.placement.subject).or_else(|| if one.step.changes_hosts() { None } else { of("") })
        };
        let mut all = plan::in_outage(&book.steps, &self.at.scope, &self.dry.rehearsed);
        // in a real outage, the walk has met the steps that count
        all.retain(|one| !is_real || today(one).is_some());
        let mut gaps = self.unseen(&changing, &all, is_real);
        let found = self.ask(&all).await?;
        let mut told = HashSet::new();
        for lack in found.into_iter().filter(|lack| today(lack.of) != Some(Today::Blocked)) {
            let of = lack.of;
            let why = self.in_words(&lack);
            let is_spared =
                is_real && (matches!(of.role, NeedRole::Undo | NeedRole::MainPath) || today(of) == Some(Today::MayRun));
            match self.doubt(&lack).or_else(|| is_spared.then(|| "a run can start without it".to_owned())) {
                _ if matches!(lack.unless, EarlierRemedy::Expected) => {}
                Some(doubt) => {
                    let key = (of.step.path.as_str(), UncheckedReason::InDoubt, format!("{why}; {doubt}"));
                    gaps.entry(key).or_default().insert(of.placement.subject.clone());
                }
                None if told.insert((&of.step.path, &of.placement, why.text.clone())) => {
                    let why = if today(of).is_some() { why } else { why.prefixed("in an outage") };
                    let why = self.with_provides_hint(why, lack.opaque.as_deref());
                    let event = self.foreseen_for_sure(of.step, &of.placement, &why);
                    self.run.record([event]).await?;
                }
                None => {}
            }
        }
        gaps.retain(|(path, ..), _| changing.iter().any(|step| step.path == *path));
        let steps = book.all_steps();
        self.add_awaiting(&steps, &all, &mut gaps).await?;
        gaps.sort_by_cached_key(|(path, ..), _| steps.iter().position(|step| step.path == *path));
        self.note_unchecked(gaps, changing.len()).await
    }

    /// Whether the hosts are in trouble now, so that what they lack says nothing about another outage.
    pub(super) fn is_real_outage(&self, state: &RunState) -> bool {
        let is_sick = state.diagnosis().is_some_and(|found| found.state != Health::Healthy);
        self.dry.now || is_sick || self.dry.rehearsed.is_empty() && state.symptom() == Some(Symptom::Present)
    }

    /// Asks the hosts about the needs and actions that the walk has not asked about.
    async fn ask<'a>(&self, all: &'a [PlacedStep<'a>]) -> Result<Vec<StepObstacle<'a>>, Halt> {
        let mut needs = plan::needs(&self.run.plan, all.iter());
        // a lock passes, and the walk has noted what is wrong with an address or with sudo's log
        needs.retain(|need| {
            !matches!(
                need.what,
                NeedKind::Unlocked | NeedKind::Address(_) | NeedKind::Unrecorded(_) | NeedKind::Evidence(_)
            )
        });
        let key = |one: &PlacedStep<'_>| {
            Some((subject(&one.placement.executor, one.action.as_deref()?), one.role == NeedRole::Guards))
        };
        let mut first = IndexMap::new();
        for (n, one) in all.iter().enumerate() {
            if let Some(key) = key(one).filter(|(key, _)| !self.dry.known().passed.contains(key)) {
                first.entry(key).or_insert(n);
            }
        }
        let preflight = self.run.preflight();
        let (asked, verdicts) =
            tokio::join!(self.learn(needs), preflight.predict(first.values().map(|&n| (n, &all[n]))));
        let (_, verdicts) = (asked?, verdicts?);
        let verdict = |(n, one)| Some((n, verdicts.get(first.get(&key(one)?)?)?.clone()));
        let verdicts = all.iter().enumerate().filter_map(verdict);
        // a guard needs its service to exist, and no right to start it
        let counts = |(n, verdict): &(usize, Prediction)| matches!(verdict, Prediction::Blocked(_, missing) if all[*n].role != NeedRole::Guards || *missing == MissingResource::Service);
        let verdicts = verdicts.filter(counts).collect();
        let is_root = |one: &PlacedStep<'_>| preflight.is_root(one.user.as_deref(), &one.placement.executor);
        let found = lacks(all, PreflightAnswers { unmet: &self.dry.known().lacks, verdicts, is_root: &is_root });
        Ok(found.into_iter().map(|(_, lack)| lack).collect())
    }

    fn in_words(&self, lack: &StepObstacle<'_>) -> Reason<String> {
        let mut why = lack.why.redact(self.run.redactor()).draft();
        if lack.of.placement.executor != lack.of.placement.subject {
            why = why.prefixed(format!("on {}", lack.of.placement.executor));
        }
        match lack.of.role {
            NeedRole::Step | NeedRole::MainPath | NeedRole::Branch => why,
            NeedRole::Guards => why.prefixed("for its guards"),
            NeedRole::Undo => why.prefixed("for its undo"),
        }
    }

    /// Why something that a host lacks today may not stop a run.
    fn doubt(&self, lack: &StepObstacle<'_>) -> Option<String> {
        let StepObstacle { of, missing, unless, .. } = lack;
        let makes = of.action.as_ref().map(|action| action.makes()).unwrap_or_default();
        let is_lasting = match missing {
            Some(MissingResource::Room | MissingResource::Source) => false,
            Some(MissingResource::Service) => !makes.service_name().is_some_and(|name| self.is_probed(of, name, true)),
            Some(MissingResource::Path(path)) => {
                of.needs.contains(&NeedKind::Program((*path).to_owned()))
                    || !of.varies && !self.is_probed(of, path, false)
            }
            Some(MissingResource::SafeFolder) => !of.varies,
            Some(MissingResource::Other | MissingResource::Elsewhere) => {
                let is_probed = makes.needs.iter().chain(&makes.thing).any(|path| self.is_probed(of, path, false));
                of.is_own() && !of.varies && makes.removes.is_none() && !is_probed
            }
            Some(
                MissingResource::Program(_)
                | MissingResource::User
                | MissingResource::Host
                | MissingResource::Start
                | MissingResource::WritableMount,
            )
            | None => true,
        };
        match unless {
            _ if of.role == NeedRole::Branch => Some("the command may not get there".to_owned()),
            EarlierRemedy::Perhaps(step) => Some(format!("`{step}` may change that")),
            _ => (!is_lasting).then(|| "an outage may change that".to_owned()),
        }
    }

    /// Whether a `gather` or a `done_when` asks about a path, the folder above it, or a service, and so expects that it may be missing.
    fn is_probed(&self, of: &PlacedStep<'_>, name: &str, is_service: bool) -> bool {
        let scope = self.at.scope.around(&of.step.path).of_items(of.items.clone());
        let view = HostValues::new(&scope, Some(&of.placement.subject), None);
        let folder = name.rsplit_once('/').map_or(name, |(folder, _)| folder);
        let asks = |probe: &Probe| {
            let request = probe.request(&view).unwrap_or_default();
            let mut words = request.split(|c: char| c.is_whitespace() || "\"';".contains(c));
            matches!(probe.kind, ProbeKind::Service(_)) == is_service
                && words.any(|word| {
                    word == name || !is_service && word.trim_end_matches('/') == folder && !folder.is_empty()
                })
        };
        let is_decided = !of.only_if.is_empty();
        let gathered = scope.book().own_steps().into_iter().filter_map(|step| match &step.body {
            StepBody::Gather(probes) if is_decided => Some(probes.values()),
            _ => None,
        });
        gathered.flatten().chain(of.unless.iter().flat_map(|step| &step.done_when).filter_map(Guard::probe)).any(asks)
    }

    /// The changing steps of which the hosts cannot be asked everything.
    fn unseen<'a>(&self, changing: &[&'a Step], all: &[PlacedStep<'a>], is_real: bool) -> Gaps<'a> {
        let mut gaps = Gaps::new();
        let placed: HashSet<&str> = all.iter().map(|one| one.step.path.as_str()).collect();
        for step in changing.iter().filter(|step| !is_real && !placed.contains(step.path.as_str())) {
            gaps.entry((&step.path, UncheckedReason::RuledOut, UncheckedReason::RuledOut.words().to_owned()))
                .or_default();
        }
        for one in all.iter().filter(|one| one.is_own() && !one.reads) {
            let gap = match &one.action {
                _ if self.run.hosts.link(&one.placement.executor).is_none() => UncheckedReason::Unreachable,
                // a command is looked at by its programs alone
                _ if one.step.body.key() == "run" && !one.may_need.1 => continue,
                Some(_) if one.step.body.key() == "run" => UncheckedReason::UnknownPrograms,
                Some(_) => continue,
                None => UncheckedReason::UnknownValues,
            };
            gaps.entry((&one.step.path, gap, gap.words().to_owned()))
                .or_default()
                .insert(one.placement.subject.clone());
        }
        gaps
    }

    async fn note_unchecked(&self, gaps: Gaps<'_>, changing: usize) -> Result<(), Halt> {
        let redact = |text: String| self.run.redactor().redact(text);
        let steps = gaps.into_iter().map(|((step, gap, reason), hosts)| UncheckedStep {
            step: step.to_owned(),
            hosts: hosts.into_iter().collect(),
            code: gap,
            reason: redact(reason),
        });
        let steps: Vec<UncheckedStep> = steps.collect();
        if steps.is_empty() {
            return Ok(());
        }
        let text = redact(format!("unchecked: {}", UncheckedStep::words(&steps, changing)));
        Ok(self.run.record([NoteCode::Unchecked { steps, changing }.in_step(None, text)]).await?)
    }
}
