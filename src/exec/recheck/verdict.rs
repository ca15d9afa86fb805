//! Acts on the findings of a recheck: refuses, asks, or lets the run go on.

use indexmap::{IndexMap, IndexSet};

use crate::decide::changes::has_to_retry;
use crate::gates::parts::{AddedLines, composed};
use crate::guards::{failures, no_longer_holds, unmet_code};
use crate::operator::{ExpectedAnswer, OperatorQuestion};
use crate::stop::{Halt, RunStop, StopKind};
use refloat_action::guard::{GuardJudgement, GuardTruth};
use refloat_base::digest::Digest;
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
    /// The question of a gate would read differently now, but a coming step still has the old values.
    Outdated {
        gate: &'a Step,
        step: &'a Step,
    },
}

/// A difference on which only a person can decide.
pub(super) struct Doubt {
    /// Names for what a yes settles. They hold no figures.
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
}

impl Recheck<'_> {
    pub(super) async fn decide(&self, findings: Vec<Finding<'_>>) -> Result<(), Halt> {
        let mut doubts = Vec::new();
        let mut losses = Vec::new();
        let mut broken: IndexMap<&str, (&Step, Vec<GuardJudgement>)> = IndexMap::new();
        let mut outdated = None;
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
                Finding::Outdated { gate, step } => outdated = outdated.or(Some((gate, step))),
            }
        }
        if !broken.is_empty() {
            return Err(self.refusal(&broken.into_values().collect::<Vec<_>>()).await.into());
        }
        if let Some((gate, step)) = outdated {
            let why = format!(
                "the facts have changed since the question of `{}`, and `{}` would still act on the old ones",
                gate.path, step.path
            );
            let stop = RunStop::new(StopKind::Unready, ReasonCode::FactsChanged, why);
            return Err(RunStop { next: self.ways_back().await, ..stop }.into());
        }
        let mut asked = self.ask_about_doubts(doubts).await;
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
        let texts: IndexSet<&str> = doubts.iter().map(|doubt| doubt.text.as_str()).collect();
        let mut lines: Vec<String> = texts.iter().take(SHOWN).map(|text| (*text).to_owned()).collect();
        lines
            .extend((texts.len() > SHOWN).then(|| format!("There are {} more such differences.", texts.len() - SHOWN)));
        let message = format!("{}\nGo on with \"{}\"?", lines.join("\n"), self.step.heading());
        let keys: Vec<String> = doubts.iter().flat_map(|doubt| doubt.keys.clone()).collect();
        self.run.gates().confirm(self.at, &self.question(self.step, &keys, message, "go"), self.step).await?;
        self.run.progress.gaps.settle(keys);
        Ok(())
    }

    async fn ask_about_loss(
        &self,
        Loss { step, gate, keys, message, parts, word, hosts }: Loss<'_>,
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
        // a secret could be guessed from its digest
        let digest = Digest::of(self.run.redactor().redact_data(values.clone()).as_value().to_string()).short();
        let expects = ExpectedAnswer::Consent(format!("{word}-{}", &digest[..4]));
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
