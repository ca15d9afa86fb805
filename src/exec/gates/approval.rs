//! Waits until enough other people have approved a gate.
//!
//! [`Operator::approvers`](crate::Operator::approvers) identifies callers. This module alone decides whether a vote counts,
//! so every channel has the same rules: no operator of the run approves, no person approves twice, and a vote applies only to the
//! question that the voter read.

use std::sync::Arc;

use futures_util::StreamExt as _;
use indexmap::{IndexMap, IndexSet};
use tokio::time::Instant;

use crate::cancel::{CancelLevel, CancelSignal};
use crate::decide::skip::SkippedSteps;
use crate::guards::NOT_SHOWN;
use crate::operator::{ApproverCall, ApproverView, AuthenticatedUser, Ballot, NoApprovers, Operator, VoteError};
use crate::outputs;
use crate::position::WalkPosition;
use crate::position::loops::LoopItems;
use crate::stop::{Halt, RunStop, StopKind};
use refloat_action::seconds;
use refloat_base::digest::Digest;
use refloat_base::reason::ReasonCode;
use refloat_base::secret::Redacted;
use refloat_event::{
    Commit, EventKind, RecordedQuestion, RunState, SkipReason, StepOpening, StepOutcome, UnitPhase, Vote,
};
use refloat_journal::RunLog;
use refloat_plan::Plan;
use refloat_runbook::{Approvers, Step, StepBody};
use refloat_template::Value;
use refloat_view::ApprovalView;

use super::briefing::{GateBriefing, given};

/// A request for approval.
pub(crate) struct ApprovalRequest<'a> {
    pub(crate) step: &'a Step,
    pub(crate) approvers: &'a Approvers,
    pub(crate) hosts: &'a [String],
    pub(crate) asked: RecordedQuestion,
    /// The operator's answer to an `ask`.
    pub(crate) answer: Option<&'a str>,
    /// The answer as the value that later steps read.
    pub(crate) value: Option<&'a Value>,
    pub(crate) deadline: Option<Instant>,
}

/// A request as approvers see it, without secrets.
struct Poll<'a> {
    request: &'a ApprovalRequest<'a>,
    facts: IndexMap<String, String>,
    /// The digest of the question's key, the facts and the run.
    question: Digest,
}

/// Collects the votes of approvers.
pub(crate) struct VoteCollector<'a> {
    pub(crate) plan: &'a Plan,
    pub(crate) log: &'a RunLog,
    pub(crate) operator: &'a dyn Operator,
    pub(crate) cancel: &'a CancelSignal,
    pub(crate) skips: &'a SkippedSteps,
    pub(crate) loops: &'a LoopItems,
}

impl VoteCollector<'_> {
    /// Returns once enough people have approved, in this process or in an earlier one.
    pub(crate) async fn collect(&self, at: &WalkPosition, request: &ApprovalRequest<'_>) -> Result<(), Halt> {
        let poll = self.open_poll(at, request);
        let missing = || self.log.with_state(|state| poll.missing(state));
        let refused = |why: String| {
            let again = format!("to ask again: refloat resume {}", self.log.run());
            Halt::from(RunStop::new(StopKind::Refused, ReasonCode::GateRefused, why).next(again))
        };
        if missing() == 0 {
            return Ok(());
        }
        let briefing = GateBriefing::new(at, request.step, request.hosts, request.value, self.skips, self.log);
        let mut calls = self.operator.approvers(&request.step.path, request.approvers);
        let mut announced = 0;
        let served = self.operator.is_served();
        while missing() > 0 {
            if announced != missing() {
                announced = missing();
                self.log.write([self.log.with_state(|state| poll.announcement(state, served))]).await?;
            }
            let call = tokio::select! {
                biased;
                () = self.cancel.reached(CancelLevel::NoNewWork) => {
                    return Err(RunStop::cancelled("cancelled while waiting for approval").into());
                }
                () = passed(request.deadline) => {
                    let needed = request.approvers.at_least;
                    return Err(refused(format!("not approved in time: {} of {needed} approvals", needed - missing())));
                }
                call = calls.next() => call.unwrap_or(Err(NoApprovers::Closed)),
            };
            let call = call.map_err(|why| refused(format!("not approved: {why}")))?;
            if let Some(vote) = self.handle_call(&poll, &briefing, call).await?.filter(|vote| !vote.approved) {
                return Err(refused(format!("refused by {}: {}", vote.by, vote.reason)));
            }
        }
        Ok(())
    }

    /// Answers a call. A valid vote is durable before the reply.
    async fn handle_call(
        &self,
        poll: &Poll<'_>,
        briefing: &GateBriefing,
        call: ApproverCall,
    ) -> Result<Option<Vote>, Halt> {
        let ApproverCall { person, question, ballot, reply } = call;
        let objection = |ballot| self.log.with_state(|state| poll.objection(state, &person, ballot));
        let outdated = question.filter(|read| *read != poll.question.short()).map(|_| VoteError::Outdated);
        if let Some(why) = outdated.or_else(|| ballot.as_ref().and_then(objection)) {
            reply(Err(why)).await;
            return Ok(None);
        }
        let vote = ballot.map(|ballot| Vote {
            step: poll.request.step.path.clone(),
            question: poll.question,
            by: person.name.clone(),
            uid: person.uid,
            approved: ballot.approved,
            reason: self.log.redactor().redact(ballot.reason.trim()),
        });
        self.log.write(vote.clone().map(EventKind::Voted)).await?;
        let gate = self.log.with_state(|state| poll.view(state, briefing, &person));
        reply(Ok(ApproverView { gate, steps: Arc::clone(&briefing.steps) })).await;
        Ok(vote)
    }

    /// Whether the operator skipped a step, in this process or an earlier one.
    fn is_skipped_by_user(&self, step: &Step) -> bool {
        let by_user = |opening: &StepOpening| {
            matches!(&opening.outcome, Some(StepOutcome::Skipped { code: SkipReason::ByOperator, .. }))
        };
        let before = |state: &RunState| {
            state.step(&step.path, UnitPhase::Apply).is_some_and(|known| known.openings.iter().any(by_user))
        };
        self.skips.reason(step).is_some() || self.log.with_state(before)
    }

    /// The item of the loop around a step, as the journal has it.
    fn describe_item(&self, at: &WalkPosition, step: &Step) -> Option<String> {
        let items = self.loops.items_of(step, at.scope.index())?;
        let words = items.of.values().map(|item| outputs::kept(item, self.log.redactor()).0.as_value().to_string());
        Some(Vec::from_iter(words.collect::<IndexSet<_>>()).join(", "))
    }

    fn open_poll<'a>(&self, at: &WalkPosition, request: &'a ApprovalRequest<'a>) -> Poll<'a> {
        let ApprovalRequest { step, hosts, ref asked, answer, .. } = *request;
        let hidden = |text: String| if step.sensitive { NOT_SHOWN.to_owned() } else { text };
        let steps = self.plan.runbook.all_steps();
        let skipped: Vec<&str> = steps.iter().filter(|step| self.is_skipped_by_user(step)).map(|s| &*s.path).collect();
        let facts = [
            ("hosts", Some(hosts.join(", "))),
            ("batch", at.batch().map(|batch| batch.join(", "))),
            ("item", self.describe_item(at, step).map(hidden)),
            ("skipped", Some(skipped.join(", "))),
            ("answer", answer.map(|answer| hidden(answer.to_owned()))),
        ];
        let known = |(name, words): (&str, Option<String>)| {
            Some((name.to_owned(), self.log.redactor().redact(words.filter(|words| !words.is_empty())?).to_string()))
        };
        let facts: IndexMap<String, String> = facts.into_iter().filter_map(known).collect();
        // a hidden answer must stay out of the digest; the nonce keeps a later question from matching this one
        let once = (step.sensitive && answer.is_some()).then(refloat_base::ids::nonce);
        let shown = facts.iter().filter(|(name, _)| !(step.sensitive && matches!(name.as_str(), "item" | "answer")));
        let run = self.log.run().as_str();
        let shown = shown.collect::<Vec<_>>();
        let question = Digest::of(serde_json::json!([run, step.path, asked.key, shown, once]).to_string());
        Poll { request, facts, question }
    }
}

async fn passed(deadline: Option<Instant>) {
    match deadline {
        Some(deadline) => tokio::time::sleep_until(deadline).await,
        None => std::future::pending().await,
    }
}

impl Poll<'_> {
    fn counts(&self, vote: &Vote) -> bool {
        vote.question == self.question
    }

    /// The approvals that count: those since the last refusal, by people who have not resumed the run since.
    fn approvals<'s>(&self, state: &'s RunState) -> Vec<&'s Vote> {
        let votes = state.votes().iter().rev().map(|(_, vote)| vote).filter(|vote| self.counts(vote));
        votes.take_while(|vote| vote.approved).filter(|vote| !is_operator(state, &vote.by, vote.uid)).collect()
    }

    fn missing(&self, state: &RunState) -> usize {
        self.request.approvers.at_least.saturating_sub(self.approvals(state).len())
    }

    fn cannot_approve(&self, state: &RunState, person: &AuthenticatedUser) -> Option<VoteError> {
        let name = &person.name;
        if is_operator(state, name, person.uid) {
            return Some(VoteError::Operator(name.clone()));
        }
        // on a server, users other than the operator can answer
        let asked = state.questions().iter().rfind(|asked| asked.step == self.request.step.path);
        if asked.and_then(|asked| asked.answer.as_ref()).is_some_and(|(by, ..)| is_same_person(by, name)) {
            return Some(VoteError::Answered(name.clone()));
        }
        let twice = self.approvals(state).iter().any(|vote| is_same_person(&vote.by, name));
        twice.then(|| VoteError::Twice(name.clone()))
    }

    /// Returns why a ballot does not count. An approver may still refuse after approving.
    fn objection(&self, state: &RunState, person: &AuthenticatedUser, ballot: &Ballot) -> Option<VoteError> {
        let barred = || if ballot.approved { self.cannot_approve(state, person) } else { None };
        Ballot::check_reason(&ballot.reason).err().or_else(barred)
    }

    fn announcement(&self, state: &RunState, served: bool) -> EventKind {
        let approved = self.approvals(state).into_iter().map(|vote| vote.by.as_str());
        EventKind::ApprovalAsked {
            step: self.request.step.path.clone(),
            question: self.question,
            message: self.request.asked.message.clone(),
            missing: self.missing(state),
            from: self.request.approvers.who(),
            except: operators(state).into_iter().chain(approved).map(str::to_owned).collect(),
            controller: controller(state).to_owned(),
            served,
        }
    }

    fn view(&self, state: &RunState, briefing: &GateBriefing, reader: &AuthenticatedUser) -> ApprovalView {
        let header = state.header();
        let step = self.request.step;
        let left = |deadline: Instant| std::time::Duration::from_secs((deadline - Instant::now()).as_secs());
        let sources = header.origin.iter().flat_map(|origin| &origin.inventory).map(Redacted::as_str);
        let about = [
            ("inventory", Some(sources.collect::<Vec<_>>().join(", ")).filter(|sources| !sources.is_empty())),
            ("limit", header.origin.as_ref().and_then(|origin| origin.limit.clone())),
            ("commit", header.commit.as_ref().map(Commit::words)),
            ("run by", Some(Vec::from_iter(operators(state)).join(", "))),
            ("reason", header.reason.as_ref().map(ToString::to_string)),
            ("plan", Some(format!("{}, {}", header.plan.short(), header.risk))),
            ("approvers", Some(self.request.approvers.words())),
            ("time left", self.request.deadline.map(|deadline| seconds(left(deadline)))),
        ];
        let about = about.into_iter().filter_map(|(name, words)| Some((name.to_owned(), words?)));
        // a refusal of this gate matters to the reader even if the question has changed since
        let matters = |vote: &Vote| self.counts(vote) || (vote.step == step.path && !vote.approved);
        let votes = state.votes().iter().filter(|(_, vote)| matters(vote));
        ApprovalView {
            run: header.run.to_string(),
            runbook: header.runbook.clone(),
            step: step.path.clone(),
            question: self.question.short(),
            message: self.request.asked.message.to_string(),
            markdown: self.request.asked.markdown.iter().map(ToString::to_string).collect(),
            brief: briefing.brief.as_ref().map(ToString::to_string),
            facts: about.chain(self.facts.clone()).collect(),
            params: briefing.params.clone(),
            given: given(header).into_iter().filter_map(|pair| Some(pair.split_once('=')?.0.to_owned())).collect(),
            changes: briefing.changes.clone(),
            losses: Some(briefing.losses.clone()),
            earlier: briefing.earlier.clone(),
            votes: votes.map(|(at, vote)| format!("{} {}: {}", at.rfc3339(), vote.words(), vote.reason)).collect(),
            by_rule: !matches!(step.body, StepBody::Gate(_)) && self.request.answer.is_none(),
            missing: self.missing(state),
            cannot_approve: self.cannot_approve(state, reader).map(|why| why.to_string()),
        }
    }
}

/// Whether enough people have approved one question of the run, and nobody has refused since.
pub(super) fn was_given(state: &RunState, required: &Approvers) -> bool {
    let mut by_question: IndexMap<Digest, IndexSet<&str>> = IndexMap::new();
    for (_, vote) in state.votes().iter().rev().take_while(|(_, vote)| vote.approved) {
        by_question.entry(vote.question).or_default().insert(&vote.by);
    }
    by_question.values().any(|people| people.len() >= required.at_least)
}

/// Returns the users who started or resumed the run.
fn operators(state: &RunState) -> IndexSet<&str> {
    let later = state.sessions().iter().map(|(_, session)| session.operator.as_str());
    std::iter::once(state.header().operator.as_str()).chain(later).collect()
}

/// The machine that executes the run now.
fn controller(state: &RunState) -> &str {
    state.sessions().last().map_or(&state.header().controller, |(_, session)| &session.controller)
}

/// Whether a user started or resumed the run. Names match on any machine, user IDs only on this one.
fn is_operator(state: &RunState, name: &str, uid: Option<u32>) -> bool {
    let header = state.header();
    let later = state.sessions().iter().map(|(_, session)| (&session.controller, &session.uids));
    let sessions = std::iter::once((&header.controller, &header.uids)).chain(later);
    let mut uids = sessions.filter(|(machine, _)| *machine == controller(state)).flat_map(|(_, uids)| uids);
    uids.any(|known| Some(*known) == uid) || operators(state).iter().any(|one| is_same_person(one, name))
}

/// Single sign-on knows `ada` as `ada@example.com`.
fn is_same_person(one: &str, other: &str) -> bool {
    let is_address_of =
        |address: &str, name: &str| address.split('@').next().is_some_and(|own| own.eq_ignore_ascii_case(name));
    one.eq_ignore_ascii_case(other) || is_address_of(one, other) || is_address_of(other, one)
}
