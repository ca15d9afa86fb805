//! Answers the questions of a run in a drill or a test, from the `answers` and `approvals` in its file.

use futures_util::{StreamExt as _, stream};
use indexmap::IndexMap;
use schemars::JsonSchema;
use serde::Deserialize;

use crate::base::BoxFuture;
use crate::exec::{Ballot, Call, Calls, Expects, NoApprovers, Operator, Person, Question, Reply};
use crate::runbook::Approvers;
use crate::text::Sp;

/// What a simulated approver decides.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Deserialize, JsonSchema)]
#[serde(rename_all = "lowercase")]
#[schemars(rename = "decision")]
pub enum Decision {
    /// Approves the gate.
    Approve,
    /// Refuses it.
    Refuse,
}

/// The decisions at one gate, by the name of the approver.
pub type Decisions = IndexMap<Sp<String>, Decision>;

/// The answers by the path of their step.
#[derive(Debug)]
pub(super) struct Answers {
    given: IndexMap<String, String>,
    approvals: IndexMap<String, Decisions>,
    /// The operator that is recorded.
    by: &'static str,
}

impl Answers {
    pub(super) fn new(given: IndexMap<String, String>, by: &'static str) -> Self {
        Self { given, approvals: IndexMap::new(), by }
    }

    pub(super) fn with_approvals(self, approvals: IndexMap<String, Decisions>) -> Self {
        Self { approvals, ..self }
    }
}

impl Operator for Answers {
    fn approvers<'a>(&'a self, step: &'a str, _approvers: &'a Approvers) -> Calls<'a> {
        let call = |(name, decision): (&Sp<String>, &Decision)| Call {
            person: Person { name: format!("{} ({})", name.value, self.by), uid: None },
            question: None,
            ballot: Some(Ballot { approved: *decision == Decision::Approve, reason: "simulated".to_owned() }),
            reply: Box::new(|_| Box::pin(async {})),
        };
        let id = step.rsplit('/').next().unwrap_or_default();
        let end = NoApprovers::TooFewSimulated { file: self.by.to_owned(), step: id.to_owned() };
        let calls = self.approvals.get(step).into_iter().flatten().map(call).map(Ok);
        stream::iter(calls.chain([Err(end)]).collect::<Vec<_>>()).boxed()
    }

    fn ask<'a>(&'a self, question: &'a Question) -> BoxFuture<'a, Reply> {
        let reply = match self.given.get(&question.step) {
            Some(text) => Reply::Typed { text: text.clone(), by: self.by.to_owned() },
            None if let Expects::Answer { default: Some(text), .. } = &question.expects => {
                Reply::Typed { text: text.clone(), by: format!("{} (the default)", self.by) }
            }
            None => {
                let id = question.step.rsplit('/').next().unwrap_or_default();
                Reply::Nobody(format!("{} has no answer for this step; add `answers: {{ {id}: … }}`", self.by))
            }
        };
        Box::pin(std::future::ready(reply))
    }
}
