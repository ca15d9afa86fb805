//! Answers the questions of a run in a drill or a test, from the `answers` and `approvals` in its file.

use std::sync::{Mutex, PoisonError};

use futures_util::{StreamExt as _, stream};
use indexmap::IndexMap;
use schemars::JsonSchema;
use serde::Deserialize;

use super::times::Succession;
use refloat_base::BoxFuture;
use refloat_base::words::{count, last_segment};
use refloat_exec::{
    ApproverCall, ApproverCalls, AuthenticatedUser, Ballot, ExpectedAnswer, NoApprovers, Operator, OperatorQuestion,
    OperatorReply,
};
use refloat_runbook::Approvers;
use refloat_text::Sp;

/// The decision of a simulated approver.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Deserialize, JsonSchema)]
#[serde(rename_all = "lowercase")]
#[schemars(rename = "decision")]
pub enum ApproverDecision {
    /// Approves the gate.
    Approve,
    /// Refuses it.
    Refuse,
}

/// The decisions at one gate, by the name of the approver.
pub type ApproverDecisions = IndexMap<Sp<String>, ApproverDecision>;

/// The answers by the path of their step.
#[derive(Debug)]
pub(super) struct Answers {
    given: IndexMap<String, Succession<String>>,
    /// The number of questions that each step has asked.
    asked: Mutex<IndexMap<String, usize>>,
    approvals: IndexMap<String, ApproverDecisions>,
    /// The operator that is recorded.
    by: &'static str,
}

impl Answers {
    pub(super) fn new(given: IndexMap<String, Succession<String>>, by: &'static str) -> Self {
        Self { given, asked: Mutex::default(), approvals: IndexMap::new(), by }
    }

    pub(super) fn with_approvals(self, approvals: IndexMap<String, ApproverDecisions>) -> Self {
        Self { approvals, ..self }
    }

    /// A sentence for each step that has asked more often than its list of answers is long.
    pub(super) fn used_up(&self) -> Vec<String> {
        let asked = self.asked.lock().unwrap_or_else(PoisonError::into_inner);
        let short = |(step, times): (&String, &usize)| match self.given.get(step)? {
            Succession::Each(all) if all.len() < *times => Some(self.too_few(step, all.len())),
            _ => None,
        };
        asked.iter().filter_map(short).collect()
    }

    fn too_few(&self, step: &str, answers: usize) -> String {
        let id = last_segment(step);
        let answers = count(answers, "answer");
        format!("{} has {answers} for `{id}`, and the step asks once more; add one to its list in `answers`", self.by)
    }

    /// Counts a question of a step, and returns how many came before it.
    fn turn(&self, step: &str) -> usize {
        let mut asked = self.asked.lock().unwrap_or_else(PoisonError::into_inner);
        let times = asked.entry(step.to_owned()).or_default();
        *times += 1;
        *times - 1
    }
}

impl Operator for Answers {
    fn is_simulated(&self) -> bool {
        true
    }

    fn attends(&self, step: &str) -> bool {
        self.given.contains_key(step)
    }

    fn approvers<'a>(&'a self, step: &'a str, _approvers: &'a Approvers) -> ApproverCalls<'a> {
        let call = |(name, decision): (&Sp<String>, &ApproverDecision)| ApproverCall {
            person: AuthenticatedUser { name: format!("{} ({})", name.value, self.by), uid: None },
            question: None,
            ballot: Some(Ballot { approved: *decision == ApproverDecision::Approve, reason: "simulated".to_owned() }),
            reply: Box::new(|_| Box::pin(async {})),
        };
        let id = step.rsplit('/').next().unwrap_or_default();
        let end = NoApprovers::TooFewSimulated { file: self.by.to_owned(), step: id.to_owned() };
        let calls = self.approvals.get(step).into_iter().flatten().map(call).map(Ok);
        stream::iter(calls.chain([Err(end)]).collect::<Vec<_>>()).boxed()
    }

    fn ask<'a>(&'a self, question: &'a OperatorQuestion) -> BoxFuture<'a, OperatorReply> {
        let typed = |text: &String| OperatorReply::Typed { text: text.clone(), by: self.by.to_owned() };
        let reply = match self.given.get(&question.step) {
            Some(Succession::Any(text)) => typed(text),
            Some(Succession::Each(all)) => {
                let none_left = || OperatorReply::Nobody(self.too_few(&question.step, all.len()));
                all.get(self.turn(&question.step)).map_or_else(none_left, typed)
            }
            None if let ExpectedAnswer::Answer { default: Some(text), .. } = &question.expects => {
                OperatorReply::Typed { text: text.clone(), by: format!("{} (the default)", self.by) }
            }
            None => {
                let id = question.step.rsplit('/').next().unwrap_or_default();
                OperatorReply::Nobody(format!("{} has no answer for this step; add `answers: {{ {id}: … }}`", self.by))
            }
        };
        Box::pin(std::future::ready(reply))
    }
}
