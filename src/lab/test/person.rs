//! The simulated operator of a test: answers prompts and performs `manual` steps on the simulated hosts.

use std::sync::Arc;

use crate::answers::Answers;
use crate::sim::SimulatedHosts;
use refloat_base::BoxFuture;
use refloat_exec::{ApproverCalls, ExpectedAnswer, Operator, OperatorQuestion, OperatorReply};
use refloat_runbook::Approvers;

pub(super) struct Person {
    pub(super) answers: Answers,
    pub(super) hosts: Arc<SimulatedHosts>,
}

impl Operator for Person {
    fn is_simulated(&self) -> bool {
        true
    }

    fn attends(&self, step: &str) -> bool {
        self.answers.attends(step)
    }

    fn approvers<'a>(&'a self, step: &'a str, approvers: &'a Approvers) -> ApproverCalls<'a> {
        self.answers.approvers(step, approvers)
    }

    fn ask<'a>(&'a self, question: &'a OperatorQuestion) -> BoxFuture<'a, OperatorReply> {
        Box::pin(async move {
            let reply = self.answers.ask(question).await;
            // with `done_when`, the person need not say that it is done
            let refuses = matches!(&reply, OperatorReply::Typed { text, .. } if text != ExpectedAnswer::DONE);
            if matches!(question.expects, ExpectedAnswer::Deed { .. }) && !refuses {
                self.hosts.done_by_hand(&question.step);
            }
            reply
        })
    }
}
