//! Asks the symptoms again after the last step until they are gone, so that a run does not call an outage over that is still there.
//!
//! The readings and picks that a symptom rests on are repeated, in a copy of the scope.

use std::time::Duration;

use indexmap::{IndexMap, IndexSet};
use tokio::time::{Instant, sleep_until};

use crate::cancel::CancelLevel;
use crate::decide::memory::listed_in;
use crate::position::loops::hosts_with;
use crate::position::{WalkPosition, when};
use crate::run::Run;
use crate::stop::RunStop;
use refloat_action::guard::{self, Guard, GuardJudgement, GuardObservation, GuardTruth};
use refloat_action::seconds;
use refloat_base::patience::stretch;
use refloat_base::task::join_all;
use refloat_event::{NoteCode, RunState, StepOpening, StepOutcome, Symptom, UnitPhase};
use refloat_inventory::HostName;
use refloat_journal::JournalError;
use refloat_plan::{CurrentItems, RunScope};
use refloat_runbook::{ReachPolicy, Step, StepBody, SymptomClearing, is_live};
use refloat_text::built_in;

use super::Recheck;

/// The time limit for asking one symptom once.
const ANSWER_WITHIN: Duration = Duration::from_secs(30);

/// The default of `clears_within` after a change: a service that was just restarted needs a moment.
const CLEARS_WITHIN: Duration = Duration::from_secs(10);

const ASK_EVERY: Duration = Duration::from_secs(1);

/// The pause between two notes on what is still seen.
const NOTE_EVERY: Duration = Duration::from_secs(30);

/// What a `symptom` step says now, for one item or batch.
struct Answer {
    truth: GuardTruth,
    /// The words before what was seen: the item, or why nothing was seen.
    lead: String,
    seen: Vec<GuardObservation>,
}

impl Answer {
    fn unknown(why: impl Into<String>) -> Self {
        Self { truth: GuardTruth::Unknown, lead: why.into(), seen: Vec::new() }
    }
}

/// The answers of a step in one pass of the loops around it.
struct Asked<'a> {
    step: &'a Step,
    answers: Vec<Answer>,
    /// How long its outage may take to end.
    within: Duration,
}

impl Asked<'_> {
    fn truth(&self) -> GuardTruth {
        self.answers.iter().map(|answer| answer.truth).min().unwrap_or(GuardTruth::Unknown)
    }
}

impl Run {
    /// Waits until the symptoms are gone. Notes those that are still there after their time, or that are not seen to be gone.
    pub(crate) async fn await_end_of_symptoms(&self, at: &WalkPosition) -> Result<(), JournalError> {
        if !self.driver.changes_hosts() || self.is_built_in_recovery() {
            return Ok(());
        }
        let began = Instant::now();
        let mut next_note = began;
        let mut left = self.open_outages(at).await;
        while let Some(within) = left.iter().map(|asked| asked.within).max() {
            let time_left = within.saturating_sub(began.elapsed());
            if time_left.is_zero() {
                break;
            }
            if Instant::now() >= next_note {
                next_note = Instant::now() + self.clock.interval(NOTE_EVERY, began.elapsed());
                let time = seconds(Duration::from_secs((time_left + Duration::from_millis(999)).as_secs()));
                self.note(None, format!("waiting up to {time}: {}", self.describe(&left))).await?;
            }
            let pause = self.clock.interval(ASK_EVERY, began.elapsed()).min(time_left);
            let ask_again = async {
                sleep_until(Instant::now() + pause).await;
                self.open_outages(at).await
            };
            left = tokio::select! {
                // every step is done, so a cancel only ends the wait
                biased;
                () = self.cancel.reached(CancelLevel::NoNewWork) => break,
                left = ask_again => left,
            };
        }
        let Some(worst) = left.iter().min_by_key(|asked| asked.truth()) else { return Ok(()) };
        let symptom = if worst.truth() == GuardTruth::Holds { Symptom::Present } else { Symptom::Unknown };
        let text = self.redactor().redact(self.describe(&left));
        self.record([NoteCode::Lingers { of: worst.step.path.clone(), symptom }.in_step(None, text)]).await
    }

    /// Asks each symptom once. Returns one for each outage that is not seen to be over.
    async fn open_outages<'a>(&'a self, at: &'a WalkPosition) -> Vec<Asked<'a>> {
        let all = self.plan.runbook.all_steps();
        let look = |step| Recheck::new(self, at, step);
        let mut looks: Vec<_> = all.iter().copied().filter(|step| step.is_symptom()).map(look).collect();
        looks.retain(|look| look.book_of(look.step).must_clear(look.step) && !look.guards().is_empty());
        let mut questions = Vec::new();
        for look in &looks {
            for opening in self.log.with_state(|state| held(state, look.step)) {
                questions.push(look.ask(opening));
            }
        }
        // each use of a runbook, each item and each batch has its own outage, which is there if all its symptoms hold
        let mut outages: IndexMap<_, Asked<'a>> = IndexMap::new();
        for (pass, asked) in join_all(questions).await.into_iter().filter(|(_, asked)| !asked.answers.is_empty()) {
            let around = self.plan.runbook.around(asked.step).into_iter();
            let outer = around.rev().find(|outer| outer.has_passes() || matches!(outer.body, StepBody::Use(_)));
            let outage = (outer.map(|outer| outer.path.as_str()), pass);
            match outages.get_mut(&outage) {
                Some(first) => {
                    let within = first.within.max(asked.within);
                    if asked.truth() > first.truth() {
                        *first = asked;
                    }
                    first.within = within;
                }
                None => drop(outages.insert(outage, asked)),
            }
        }
        outages.into_values().filter(|asked| asked.truth() != GuardTruth::Fails).collect()
    }

    fn time_to_clear(&self, symptom: &Step) -> Duration {
        match symptom.clears_within {
            Some(SymptomClearing::Within(within)) => stretch(within),
            _ if self.has_changed_hosts() => stretch(CLEARS_WITHIN),
            _ => Duration::ZERO,
        }
    }

    fn describe(&self, left: &[Asked<'_>]) -> String {
        let present =
            self.tell(left, GuardTruth::Holds).map(|(name, seen)| format!("the symptom {name} is still there: {seen}"));
        let unknown = self
            .tell(left, GuardTruth::Unknown)
            .map(|(name, seen)| format!("cannot tell whether the symptom {name} is gone: {seen}"));
        present.chain(unknown).collect::<Vec<_>>().join("; ")
    }

    /// The name of each symptom with this answer, and what was seen of it in all its passes.
    fn tell(&self, left: &[Asked<'_>], truth: GuardTruth) -> impl Iterator<Item = (String, String)> + use<> {
        let mut all: IndexMap<String, IndexMap<&str, Vec<&GuardObservation>>> = IndexMap::new();
        for Asked { step, answers, .. } in left {
            for answer in answers.iter().filter(|answer| answer.truth == truth) {
                all.entry(self.symptom_name(step)).or_default().entry(&answer.lead).or_default().extend(&answer.seen);
            }
        }
        let told = all.into_iter().map(|(name, parts)| {
            let parts = parts.into_iter().map(|(lead, seen)| format!("{lead}{}", guard::sentence(seen)));
            (name, parts.collect::<Vec<_>>().join("; "))
        });
        told.collect::<Vec<_>>().into_iter()
    }

    fn symptom_name(&self, step: &Step) -> String {
        let user = self.plan.runbook.around(step).into_iter().rfind(|outer| matches!(outer.body, StepBody::Use(_)));
        match (&step.title, user) {
            (Some(title), Some(user)) => format!("\"{title}\" of `{}`", user.path),
            (Some(title), None) => format!("\"{title}\""),
            (None, _) => format!("`{}`", step.path),
        }
    }

    /// They verify their own promise, also in stored plans that have no `inspect`.
    fn is_built_in_recovery(&self) -> bool {
        let origin = self.log.with_state(|state| Some(state.header().origin.as_ref()?.runbook.to_string()));
        let is_built_in = self.plan.file.clone().or(origin).is_some_and(|file| built_in::is_below(file.as_ref()));
        is_built_in && !self.plan.runbook.name.value.starts_with("examples/")
    }
}

impl<'a> Recheck<'a> {
    /// Judges the step again where it has held. Returns the pass of that opening too.
    async fn ask(&self, opening: StepOpening) -> (Vec<u32>, Asked<'a>) {
        let step = self.step;
        let scope =
            self.run.progress.symptoms.lock().get(&(step.path.clone(), opening.pass.clone())).map(RunScope::same);
        let answers = match scope {
            None => vec![Answer::unknown("it cannot be asked again")],
            Some(scope) => {
                let then = self.at.in_pass(opening.pass.clone()).with(scope);
                let guards = self.guards();
                match tokio::time::timeout(stretch(ANSWER_WITHIN), self.judge_anew(&guards, &then, &opening)).await {
                    Ok(judged) => judged.unwrap_or_else(|stop| vec![Answer::unknown(stop.reason.text)]),
                    Err(_) => vec![Answer::unknown("no answer in time")],
                }
            }
        };
        (opening.pass, Asked { step, answers, within: self.run.time_to_clear(step) })
    }

    fn guards(&self) -> Vec<&'a Guard> {
        self.book_of(self.step).repeatable_guards(self.step)
    }

    /// Judges the guards on the hosts of an opening, for each item of the step.
    async fn judge_anew(
        &self,
        guards: &[&'a Guard],
        then: &WalkPosition,
        opening: &StepOpening,
    ) -> Result<Vec<Answer>, RunStop> {
        let step = self.step;
        let book = self.book_of(step);
        let sources: IndexSet<&str> =
            guards.iter().flat_map(|guard| book.sources_of(guard)).map(|step| &*step.path).collect();
        let now = if sources.is_empty() { then.same() } else { then.with(then.scope.clone()) };
        let look = Recheck { at: &now, all: Vec::new(), ..*self };
        for source in self.all.iter().filter(|source| sources.contains(&*source.path)) {
            look.renew(source).await?;
        }
        let passes = match listed_in(then, opening, step) {
            Some(own) => own.into_iter().map(|items| (hosts_with(step, &opening.hosts, &items), Some(items))).collect(),
            None => vec![(opening.hosts.clone(), then.scope.items().cloned())],
        };
        let mut all = Vec::new();
        for (mut hosts, items) in passes {
            let of_item = |at: &WalkPosition| at.with(at.scope.of_items(items.clone()));
            let applies = |host: Option<&str>| when::holds(&of_item(then), step, host).unwrap_or(true);
            hosts.retain(|host| applies(Some(host)));
            let is_linked = |host: &String| step.flow.run_on.is_some() || self.run.hosts.link(host).is_some();
            // otherwise the unreachable hosts make it unknown
            if step.reach != ReachPolicy::Required && hosts.iter().any(is_linked) {
                hosts.retain(is_linked);
            }
            let is_skipped = if step.hosts.is_some() { hosts.is_empty() } else { !applies(None) };
            if is_skipped {
                continue;
            }
            let mut judgements = Vec::new();
            for &guard in guards {
                // a guard with a probe compares with the recorded values
                let at = of_item(if is_live(guard) { then } else { &now });
                judgements.extend(self.run.guards().judge_once(&at, std::slice::from_ref(guard), step, &hosts).await?);
            }
            judgements.iter_mut().for_each(doubt_closed_ports);
            all.extend(answer(items.as_ref(), &judgements));
        }
        Ok(all)
    }

    /// Repeats a reading, a computation or a choice in the scope of this look.
    async fn renew(&self, source: &Step) -> Result<(), RunStop> {
        match &source.body {
            _ if source.is_reading() => self.read_into(self.at, source).await?,
            StepBody::Controller(action) if !source.flow.has_items() => self.compute(self.at, &**action, source),
            StepBody::Pick(picks) => {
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

/// A server that gave a bad response, and now gives none, has not recovered.
fn doubt_closed_ports(judgement: &mut GuardJudgement) {
    let mut against = judgement.seen.iter().filter(|seen| seen.verdict == GuardTruth::Fails).peekable();
    if judgement.verdict == GuardTruth::Fails && against.peek().is_some() && against.all(|seen| seen.port_closed) {
        judgement.verdict = GuardTruth::Unknown;
    }
}

/// The openings in which a step has held.
fn held(state: &RunState, step: &Step) -> Vec<StepOpening> {
    let all = state.step(&step.path, UnitPhase::Apply).into_iter().flat_map(|known| &known.openings);
    all.filter(|opening| opening.outcome == Some(StepOutcome::Ok)).cloned().collect()
}

/// Combines the judgements of a step: the symptom is there if all guards hold on some host.
fn answer(items: Option<&CurrentItems>, judgements: &[GuardJudgement]) -> Option<Answer> {
    let truth_on = |host: &Option<String>| {
        judgements
            .iter()
            .filter(|judgement| judgement.about.is_none() || judgement.about == *host)
            .map(|judgement| judgement.verdict)
            .max()
    };
    let is_by_host = judgements.iter().any(|judgement| judgement.about.is_some());
    let places = judgements.iter().filter(|judgement| judgement.about.is_some() == is_by_host);
    let truth = places.filter_map(|judgement| truth_on(&judgement.about)).min()?;
    let tells = |judgement: &&GuardJudgement| {
        judgement.verdict == truth && (judgement.about.is_none() || truth_on(&judgement.about) == Some(truth))
    };
    let seen: Vec<GuardObservation> =
        judgements.iter().filter(tells).flat_map(|judgement| &judgement.seen).cloned().collect();
    // hosts may have different items
    let is_meant = |host: &String| {
        host.is_empty() || seen.iter().any(|observation| observation.host.as_ref().is_none_or(|on| on == host))
    };
    let items = items.filter(|items| items.round_of.is_none()).into_iter().flat_map(|items| &items.of);
    let items: IndexSet<String> =
        items.filter(|(host, _)| is_meant(host)).map(|(_, item)| item.to_json().to_string()).collect();
    let lead = if items.is_empty() { String::new() } else { format!("for {}: ", Vec::from_iter(items).join(", ")) };
    Some(Answer { truth, lead, seen })
}
