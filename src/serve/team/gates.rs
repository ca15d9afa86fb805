//! Answers and approvals. The process that executes a run decides whether they count.

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use super::acts::AuditEntry;
use super::start::check_text;
use crate::app::App;
use crate::caller::{AccessRole, Caller};
use crate::problem::HttpProblem;
use refloat_base::sealed::OneTimeKey;
use refloat_base::task::join_all;
use refloat_event::{RecordedQuestion, RunMode, RunState};
use refloat_exec::Ballot;
use refloat_journal::{ListFilter, ListedRun, RunRequestKind};
use refloat_view::PendingApproval;

/// A question to the operator of a run.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct OpenQuestion {
    /// Its number in the run, which an answer names.
    pub question: usize,
    pub step: String,
    pub message: String,
    /// The expected input.
    pub expects: String,
    /// The answers to choose from, if it has a closed list.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub choices: Vec<String>,
    /// Whether the answer may have several of the choices, divided by commas.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub several: bool,
    /// Whether the answer is a secret, which is neither shown nor stored.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub sensitive: bool,
}

impl OpenQuestion {
    /// The question that a run waits at, if a process executes it.
    pub fn of(state: &RunState) -> Option<Self> {
        let last = state.questions().last().filter(|last| last.answer.is_none() && state.closed().is_none())?;
        Some(Self::new(state.asked(), last))
    }

    pub fn new(number: usize, last: &RecordedQuestion) -> Self {
        let message = last.message.to_string();
        let expects = last.expects.to_string();
        let choices = last.choices.iter().map(ToString::to_string).collect();
        let RecordedQuestion { several, sensitive, .. } = *last;
        Self { question: number, step: last.step.clone(), message, expects, choices, several, sensitive }
    }
}

/// An answer, as typed at a terminal.
#[derive(Clone, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct NewAnswer {
    /// The number of the question that was read.
    pub question: usize,
    pub text: String,
}

/// An approval or a refusal.
#[derive(Clone, Debug, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct NewVote {
    /// The ID of the question that was read.
    pub question: String,
    pub approved: bool,
    pub reason: String,
}

/// The gates that wait for approvers.
#[derive(Clone, Debug, Default, Serialize, Deserialize, JsonSchema)]
pub struct PendingApprovals {
    pub waiting: Vec<PendingApproval>,
    /// Runs that may wait too: their process did not answer.
    pub silent: Vec<String>,
}

impl App {
    /// Answers a question of a run that a server executes. After a wrong answer the question stays open.
    pub async fn answer(&self, caller: &Caller, id: &str, answer: NewAnswer) -> Result<(), HttpProblem> {
        let found = self.run(caller, id).await?;
        let run = found.run.clone();
        let scope = self.scope(&found);
        let NewAnswer { question, text } = answer;
        let work = async {
            caller.require(AccessRole::Run, &scope)?;
            self.offers(&found).await?;
            check_text("the answer", &text)?;
            // an answer to any other question may be a secret too, so it does not go into the journal
            let open =
                OpenQuestion::of(&self.journal.summary(&run).await?.state).filter(|open| open.question == question);
            let open =
                open.ok_or_else(|| HttpProblem::conflict("the run does not wait at this question; look at it again"))?;
            let want = if open.sensitive {
                let address = self.ask(&caller.name, &run, &RunRequestKind::Address { question }).await?;
                let sealed = OneTimeKey::new().and_then(|key| key.seal(&text, &address));
                RunRequestKind::Secret {
                    question,
                    sealed: sealed.map_err(|error| HttpProblem::unavailable(error.to_string()))?,
                }
            } else {
                RunRequestKind::Answer { question, text }
            };
            self.ask(&caller.name, &run, &want).await.map(drop)
        };
        AuditEntry::on_run(caller, "answer", &scope, &run).perform(&self.journal, work).await
    }

    pub async fn approvals(&self, caller: &Caller) -> Result<PendingApprovals, HttpProblem> {
        let runs = self.runs(caller, running()).await?;
        let want = RunRequestKind::Approval { groups: caller.groups.clone() };
        let answers = join_all(runs.iter().map(|one| self.call_gate(caller, one, &want))).await;
        let mut all = PendingApprovals::default();
        for (one, answer) in runs.iter().zip(answers) {
            match answer {
                Ok(pending) => all.waiting.push(pending),
                Err(problem) if problem.status.is_server_error() => all.silent.push(one.run.to_string()),
                Err(_) => {}
            }
        }
        Ok(all)
    }

    /// The pending approval of a run. A conflict if there is none.
    pub async fn approval(&self, caller: &Caller, id: &str) -> Result<PendingApproval, HttpProblem> {
        let run = self.run(caller, id).await?;
        self.call_gate(caller, &run, &RunRequestKind::Approval { groups: caller.groups.clone() }).await
    }

    /// Returns the state of the approval once the vote is durable.
    pub async fn vote(&self, caller: &Caller, id: &str, vote: NewVote) -> Result<PendingApproval, HttpProblem> {
        let run = self.run(caller, id).await?;
        let scope = self.scope(&run);
        let NewVote { question, approved, reason } = vote;
        let work = async {
            caller.require(AccessRole::Approve, &scope)?;
            Ballot::check_reason(&reason).map_err(|why| HttpProblem::invalid(why.to_string()))?;
            self.call_gate(
                caller,
                &run,
                &RunRequestKind::Vote { groups: caller.groups.clone(), question, approved, reason },
            )
            .await
        };
        let what = if approved { "approve" } else { "refuse" };
        AuditEntry::on_run(caller, what, &scope, &run.run).perform(&self.journal, work).await
    }

    async fn call_gate(
        &self,
        caller: &Caller,
        found: &ListedRun,
        want: &RunRequestKind,
    ) -> Result<PendingApproval, HttpProblem> {
        let run = &found.run;
        let mut pending: PendingApproval = serde_json::from_str(&self.ask(&caller.name, run, want).await?)
            .map_err(|error| HttpProblem::unavailable(format!("cannot read the answer of run {run}: {error}")))?;
        if let Some(inventory) = self.inventory_of(found) {
            pending.gate.facts.shift_insert(0, "inventory".to_owned(), inventory);
        }
        if let Err(problem) = caller.require(AccessRole::Approve, &self.scope(found)) {
            pending.gate.cannot_approve = Some(problem.message);
            pending.may_refuse = false;
        }
        Ok(pending)
    }
}

/// The runs on real hosts that a process executes now.
pub(super) fn running() -> ListFilter {
    ListFilter {
        mode: Some(RunMode::Run),
        drill: Some(false),
        states: vec![ListedRun::RUNNING.to_owned()],
        ..ListFilter::default()
    }
}
