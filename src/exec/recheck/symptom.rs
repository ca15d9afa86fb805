//! Asks the symptoms again after the last step, so that a run does not call an outage over that is still there.
//!
//! The readings and picks that a symptom rests on are repeated, in a copy of the scope. The recoveries of clusters are left out:
//! they verify their own promise, and their symptom may rightly stay, as a dead host does.

use std::time::Duration;

use futures_util::future::join_all;
use indexmap::{IndexMap, IndexSet};

use super::Recheck;
use super::grounds::expressions_of;
use crate::run::Run;
use crate::walk::halt::Stop;
use crate::walk::place::Place;
use crate::walk::progress::changes;
use crate::walk::when;
use refloat_action::guard::{self, Guard, Judgement, Truth};
use refloat_base::patience::stretch;
use refloat_event::{Note, Opening, Phase, RunState, StepOutcome, Symptom};
use refloat_inventory::{HostName, Selector};
use refloat_journal::JournalError;
use refloat_runbook::{Body, Judge, Step, is_live, names_in};
use refloat_template::AnyText;
use refloat_text::built_in;

/// The time limit for asking one symptom again.
const WITHIN: Duration = Duration::from_secs(30);

/// What a `symptom` step says now.
struct Answer<'a> {
    step: &'a Step,
    truth: Truth,
    seen: String,
}

impl Run {
    /// Notes a symptom that is still there, or that is not seen to be gone.
    pub(crate) async fn ask_symptoms_again(&self, at: &Place) -> Result<(), JournalError> {
        if !self.driver.changes_hosts() || self.is_built_in_recovery() {
            return Ok(());
        }
        let all = self.plan.runbook.all_steps();
        let symptoms = all.iter().copied().filter(|step| matches!(step.body, Body::Judge(Judge::Symptom, _)));
        let asked = symptoms.map(async |step| {
            let look = Recheck { run: self, at, step, hosts: &[], unstarted: &[], all: all.clone() };
            Some((look.book_of(step).name.value.as_str(), look.symptom().await?))
        });
        // each runbook is for one outage, which is there if all its symptoms hold
        let mut outages: IndexMap<&str, Answer<'_>> = IndexMap::new();
        for (book, answer) in join_all(asked.collect::<Vec<_>>()).await.into_iter().flatten() {
            if outages.get(book).is_none_or(|first| answer.truth > first.truth) {
                outages.insert(book, answer);
            }
        }
        let Some(Answer { step, truth, seen }) = outages.into_values().min_by_key(|it| it.truth) else { return Ok(()) };
        let name = step.title.as_ref().map_or_else(|| format!("`{}`", step.path), |title| format!("\"{title}\""));
        let (symptom, text) = match truth {
            Truth::Holds => (Symptom::Present, format!("the symptom {name} is still there: {seen}")),
            Truth::Unknown => (Symptom::Unknown, format!("cannot tell whether the symptom {name} is gone: {seen}")),
            Truth::Fails => return Ok(()),
        };
        self.record([Note::Lingers { of: step.path.clone(), symptom }.in_step(None, self.redactor().redact(text))])
            .await
    }

    fn is_built_in_recovery(&self) -> bool {
        let origin = self.log.with_state(|state| Some(state.header().origin.as_ref()?.runbook.to_string()));
        let is_built_in = self.plan.file.clone().or(origin).is_some_and(|file| built_in::is_below(file.as_ref()));
        is_built_in && self.plan.runbook.name.value.strip_prefix("examples/").is_none_or(|name| name == "peers-json")
    }
}

impl<'a> Recheck<'a> {
    /// Judges the step again wherever it has held. `None` if it has nothing to say.
    async fn symptom(&self) -> Option<Answer<'a>> {
        let (step, book) = (self.step, self.book_of(self.step));
        let held = self.run.log.with_state(|state| held(state, step));
        if held.is_empty() || book.own_steps().iter().any(|step| step.inspection().is_some()) {
            return None;
        }
        let unknown = |seen: String| Answer { step, truth: Truth::Unknown, seen };
        let guards: Vec<&Guard> = step.own_guards().iter().filter(|guard| self.can_ask(guard)).collect();
        let is_in_loop = self.run.plan.runbook.around(step).iter().any(|group| group.flow.has_items());
        if guards.is_empty() || is_in_loop {
            let has_changed = self.run.log.with_state(|state| changes(&self.run.plan, state).next().is_some());
            return (!has_changed).then(|| unknown("it cannot be asked again, and no host was changed".to_owned()));
        }
        let asked = join_all(held.iter().map(|opening| self.judge_anew(&guards, opening)));
        let Ok(all) = tokio::time::timeout(stretch(WITHIN), asked).await else {
            return Some(unknown("no answer in time".to_owned()));
        };
        let answers = all.into_iter().flat_map(|judged| match judged {
            Ok(items) => items.iter().filter_map(|judgements| answer(step, judgements)).collect(),
            Err(stop) => vec![unknown(stop.reason.text)],
        });
        answers.min_by_key(|answer| answer.truth)
    }

    /// Whether a guard can tell the present: it asks a host, or rests on readings that can all be repeated.
    fn can_ask(&self, guard: &'a Guard) -> bool {
        let mut readings = self.sources_of(guard).into_iter().filter(|source| source.is_reading()).peekable();
        is_live(guard) || readings.peek().is_some() && readings.all(|it| !it.sensitive && !it.flow.has_items())
    }

    /// The steps whose results a guard reads, also through the targets that it names.
    fn sources_of(&self, guard: &'a Guard) -> Vec<&'a Step> {
        if is_live(guard) {
            return Vec::new();
        }
        let texts: Vec<_> = expressions_of(guard).into_iter().map(|text| text as &dyn AnyText).collect();
        let selected: Vec<_> = guard.kinds().flat_map(guard::GuardKind::selectors).flat_map(Selector::names).collect();
        let named = texts.iter().flat_map(|text| names_in(*text, "targets"));
        let picked: Vec<&str> = named.chain(selected.iter().map(|name| name.value.as_str())).collect();
        self.book_of(self.step).sources(&texts, &picked)
    }

    /// Judges the guards on the hosts of an opening, for each item of the step.
    async fn judge_anew(&self, guards: &[&'a Guard], opening: &Opening) -> Result<Vec<Vec<Judgement>>, Stop> {
        let step = self.step;
        let then = self.at.in_pass(opening.pass.clone()).with(self.at.scope.around(&step.path));
        let now = then.with(then.scope.clone());
        let sources: IndexSet<&str> = guards.iter().flat_map(|it| self.sources_of(it)).map(|it| &*it.path).collect();
        let look = Recheck { at: &now, all: Vec::new(), ..*self };
        for source in self.all.iter().filter(|source| sources.contains(&*source.path)) {
            look.renew(source).await?;
        }
        let items = (0..).map_while(|index| self.run.progress.loops.items_of(step, Some(index))).map(Some);
        let mut all = Vec::new();
        for items in if step.flow.for_each.is_some() { items.collect() } else { vec![None] } {
            let of_item = |at: &Place| at.with(at.scope.of_items(items.clone()));
            let was_asked = |host: &&String| {
                let is_reached = step.flow.run_on.is_some() || self.run.hosts.link(host).is_some();
                is_reached && when::holds(&of_item(&then), step, Some(host)).unwrap_or(false)
            };
            let hosts: Vec<String> = opening.hosts.iter().filter(was_asked).cloned().collect();
            let mut judgements = Vec::new();
            for &guard in guards.iter().filter(|_| step.hosts.is_none() || !hosts.is_empty()) {
                // a guard with a probe compares with the recorded values
                let at = of_item(if is_live(guard) { &then } else { &now });
                judgements.extend(self.run.guards().judge_once(&at, std::slice::from_ref(guard), step, &hosts).await?);
            }
            all.push(judgements);
        }
        Ok(all)
    }

    /// Repeats a reading, a computation or a choice in the scope of this look.
    async fn renew(&self, source: &Step) -> Result<(), Stop> {
        match &source.body {
            _ if source.is_reading() => self.read_into(self.at, source).await?,
            Body::Controller(action) if !source.flow.has_items() => self.compute(self.at, &**action, source),
            Body::Pick(picks) => {
                for pick in picks {
                    let (hosts, _) = self.run.choose(self.at, pick)?;
                    self.at.scope.pick(&pick.name.value, hosts.into_iter().map(HostName::from).collect());
                }
            }
            _ => {}
        }
        Ok(())
    }
}

/// The openings in which a step has held.
fn held(state: &RunState, step: &Step) -> Vec<Opening> {
    let all = state.step(&step.path, Phase::Apply).into_iter().flat_map(|known| &known.openings);
    all.filter(|opening| opening.outcome == Some(StepOutcome::Ok)).cloned().collect()
}

/// Combines the judgements of a step: the symptom is there if all guards hold on some host.
fn answer<'a>(step: &'a Step, judgements: &[Judgement]) -> Option<Answer<'a>> {
    let truth_on = |host: &Option<String>| {
        judgements.iter().filter(|it| it.about.is_none() || it.about == *host).map(|it| it.verdict).max()
    };
    let is_by_host = judgements.iter().any(|it| it.about.is_some());
    let places = judgements.iter().filter(|it| it.about.is_some() == is_by_host);
    let truth = places.filter_map(|it| truth_on(&it.about)).min()?;
    let tells = |it: &&Judgement| it.verdict == truth && (it.about.is_none() || truth_on(&it.about) == Some(truth));
    Some(Answer { step, truth, seen: guard::sentence(judgements.iter().filter(tells).flat_map(|it| &it.seen)) })
}
