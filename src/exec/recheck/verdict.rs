//! Acts on the findings of a recheck: refuses, asks, or lets the run go on.

use indexmap::{IndexMap, IndexSet};

use crate::decide::changes::has_to_retry;
use crate::gates::parts::{AddedLines, composed};
use crate::guards::{failures, no_longer_holds, unmet_code};
use crate::operator::{ExpectedAnswer, OperatorQuestion};
use crate::stop::{Halt, RunStop, StopKind};
use refloat_action::guard::{GuardJudgement, GuardTruth};
use refloat_base::reason::{Reason, ReasonCode};
use refloat_event::QuestionKind;
use refloat_runbook::{Gate, JudgeKind, Step, StepBody};
use refloat_view::QuestionParts;

use super::Recheck;
use super::blame::describe;

/// Maximum number of doubts in a question.
const SHOWN: usize = 5;

pub(super) enum Finding<'a> {
    /// Guards that still hold.
    Held(Vec<GuardJudgement>),
    /// A guard of this step fails, and not because of the run.
    Broken(&'a Step, GuardJudgement),
    Doubt(Doubt),
    Loss(Loss<'a>),
    /// A coming step would do something else by the new readings.
    Differs(Doubt),
}

/// A difference on which only a person can decide.
pub(super) struct Doubt {
    /// Names for what a yes settles.
    pub(super) keys: Vec<String>,
    pub(super) text: String,
}

/// A confirmation that no longer covers what would be lost.
pub(super) struct Loss<'a> {
    pub(super) step: &'a Step,
    pub(super) gate: &'a Gate,
    pub(super) keys: Vec<String>,
    /// Its message and its word as they read now.
    pub(super) message: String,
    pub(super) parts: Option<QuestionParts>,
    pub(super) word: String,
    /// The hosts whose writes nobody has given up.
    pub(super) hosts: Vec<String>,
    /// Whether the message has new values, and not only a doubt about the old ones.
    pub(super) is_known: bool,
}

impl Recheck<'_> {
    pub(super) async fn decide(&self, findings: Vec<Finding<'_>>) -> Result<(), Halt> {
        let mut doubts = Vec::new();
        let mut losses = Vec::new();
        let mut broken: IndexMap<&str, (&Step, Vec<GuardJudgement>)> = IndexMap::new();
        let mut differing = Vec::new();
        let guards = self.run.guards();
        for finding in findings {
            match finding {
                Finding::Held(judgements) => guards.write_judgements(&self.step.path, &judgements).await?,
                Finding::Broken(step, judgement) => {
                    guards.write_judgements(&self.step.path, std::slice::from_ref(&judgement)).await?;
                    broken.entry(&step.path).or_insert_with(|| (step, Vec::new())).1.push(judgement);
                }
                Finding::Doubt(doubt) => doubts.push(doubt),
                Finding::Loss(loss) => losses.push(loss),
                Finding::Differs(doubt) => differing.push(doubt),
            }
        }
        let has_news = !(doubts.is_empty() && losses.is_empty() && differing.is_empty());
        if has_news && self.may_start_over() {
            let stop = RunStop::new(StopKind::Unready, ReasonCode::FactsChanged, "the readings have changed");
            return Err(RunStop { starts_over: true, next: self.ways_back().await, ..stop }.into());
        }
        if !broken.is_empty() {
            return Err(self.refusal(&broken.into_values().collect::<Vec<_>>()).await.into());
        }
        // a yes to the question with its new values would start steps that have the old ones
        if let (Some(loss), Some(first)) = (losses.iter().find(|loss| loss.is_known), differing.first()) {
            let gate = &loss.step.path;
            let why = format!(
                "the facts have changed since the question of `{gate}`, and its answer no longer fits. {}",
                first.text
            );
            let stop = RunStop::new(StopKind::Unready, ReasonCode::FactsChanged, why);
            return Err(RunStop { next: self.ways_back().await, ..stop }.into());
        }
        let mut asked = self.ask_about_doubts(differing.into_iter().chain(doubts).collect()).await;
        for loss in losses {
            asked = if asked.is_ok() { self.ask_about_loss(loss).await } else { asked };
        }
        match asked {
            // a no is no failure, so `on_failure` must not undo anything
            Err(Halt::Stop(stop)) if stop.kind == StopKind::Refused => {
                let again = format!("to answer again: {}", self.resume());
                Err(RunStop { kind: StopKind::Unready, next: [vec![again], self.ways_back().await].concat(), ..stop }
                    .into())
            }
            asked => asked,
        }
    }

    /// Whether the run has left nothing behind that a new walk would not know of.
    fn may_start_over(&self) -> bool {
        let has_duties = self.run.log.with_state(|state| state.own_duties().next().is_some());
        !self.run.has_changed_hosts() && self.changes(0, &[]).is_empty() && !has_duties
    }

    async fn refusal(&self, broken: &[(&Step, Vec<GuardJudgement>)]) -> RunStop {
        let why = |(step, judgements): &(&Step, Vec<GuardJudgement>)| {
            let is_symptom = matches!(step.body, StepBody::Judge(JudgeKind::Symptom, _));
            let lead = match judgements.iter().any(|judgement| judgement.verdict == GuardTruth::Fails) {
                _ if !is_symptom || self.names_in_still(self.step, step) => no_longer_holds(step),
                true => "the outage of this run has ended or changed".to_owned(),
                false => "the outage of this run may have ended".to_owned(),
            };
            Some(failures(judgements, unmet_code(step), self.run.clock.now())?.prefixed(lead))
        };
        let why = Reason::join(broken.iter().filter_map(why)).unwrap_or_default();
        // `still` is the author's own rule for this step: its `on_failure` applies, and nothing overrules it
        if broken.iter().any(|(step, _)| self.names_in_still(self.step, step)) {
            return RunStop::of(StopKind::Refused, why);
        }
        let skips: Vec<String> = broken.iter().map(|(step, _)| format!("--skip {}", step.path)).collect();
        let anyway = format!("to go on anyway: refloat resume {} {}", self.run.log.run(), skips.join(" "));
        let stop = RunStop { next: self.ways_back().await, ..RunStop::of(StopKind::Unready, why) };
        stop.next(format!("if this passes: {}", self.resume())).next(anyway)
    }

    /// The ways to give this run up. What it has left on the hosts may take effect without it.
    async fn ways_back(&self) -> Vec<String> {
        let run = self.run.log.run();
        let mut changes = self.changes(0, &[]);
        changes.retain(|change| change.step.can_be_undone());
        let mut ways = Vec::new();
        if !changes.is_empty() && self.run.undoer().would_work(self.at).await {
            ways.push(format!("to take back {}: refloat undo {run}", describe(&changes)));
        }
        ways.push(if self.run.plan.runbook.diagnose.is_empty() {
            "to decide anew, start a new run".to_owned()
        } else {
            "to decide anew: refloat diagnose".to_owned()
        });
        ways
    }

    fn resume(&self) -> String {
        let retry = if self.run.log.with_state(has_to_retry) { " --retry-failed" } else { "" };
        format!("refloat resume {}{retry}", self.run.log.run())
    }

    async fn ask_about_doubts(&self, doubts: Vec<Doubt>) -> Result<(), Halt> {
        if doubts.is_empty() {
            return Ok(());
        }
        // a yes covers only what it has shown; the others come in the next question
        let texts: IndexSet<&str> = doubts.iter().map(|doubt| doubt.text.as_str()).collect();
        let texts: Vec<&str> = texts.into_iter().take(SHOWN).collect();
        let message = format!("{}\nGo on with \"{}\" all the same?", texts.join("\n"), self.step.heading());
        let shown = doubts.iter().filter(|doubt| texts.contains(&doubt.text.as_str()));
        let keys: Vec<String> = shown.flat_map(|doubt| doubt.keys.clone()).collect();
        self.run.gates().confirm(self.at, &self.question(self.step, &keys, message, "go"), self.step).await?;
        self.run.progress.gaps.settle(keys);
        Ok(())
    }

    async fn ask_about_loss(
        &self,
        Loss { step, gate, keys, message, parts, word, hosts, .. }: Loss<'_>,
    ) -> Result<(), Halt> {
        let changed = vec!["The facts have changed, so an earlier answer does not count.".to_owned()];
        let more = Vec::from_iter(
            (!hosts.is_empty())
                .then(|| format!("Not agreed before: writes that only {} may have are lost.", hosts.join(", "))),
        );
        let (message, markdown) = match parts {
            Some(written) => {
                let added = AddedLines { act: changed, loss: more, ..AddedLines::default() };
                composed(&written, added, self.run.redactor(), &|word| self.run.plan.inventory.host(word).is_some())
            }
            None => ([changed, vec![message.trim_end().to_owned()], more].concat().join("\n"), Vec::new()),
        };
        let question = OperatorQuestion { markdown, ..self.question(step, &keys, message, &word) };
        let at = self.at.with(self.at.scope.around(&step.path));
        self.run.gates().confirm_again(&at, gate, &question, step, hosts).await?;
        self.run.progress.gaps.settle(keys);
        Ok(())
    }

    /// Builds a question whose word is new for each finding and after each change, so that no answer from before fits it.
    fn question(&self, step: &Step, keys: &[String], message: String, word: &str) -> OperatorQuestion {
        let values = serde_json::json!([self.run.log.run(), keys, self.changes(0, &[]).len()]);
        let expects = ExpectedAnswer::new_word(word, values.clone(), self.run.redactor());
        OperatorQuestion {
            step: step.path.clone(),
            kind: QuestionKind::Recheck,
            values,
            message,
            markdown: Vec::new(),
            expects,
        }
    }
}
