//! Asks the questions that belong to no gate: `run --step`, `on_failure: ask`, a stalled wait, and the takeover of hosts.
//!
//! The journal records them with their answers. A resumed run does not repeat the first two.

use std::collections::BTreeSet;

use indexmap::IndexMap;
use serde_json::json;
use tokio::time::Instant;

use crate::cancel::{CancelLevel, CancelSignal};
use crate::decide::attempt::Attempt;
use crate::decide::memory::ResumeMemory;
use crate::decide::skip::SkipCause;
use crate::operator::{ExpectedAnswer, Operator, OperatorQuestion, OperatorReply, PromptPolicy};
use crate::position::WalkPosition;
use crate::progress::gaps::{WaitGaps, WaitReason};
use crate::stop::{Halt, RunStop, StopKind};
use refloat_action::{Action, RerunEffect};
use refloat_base::ids::RunId;
use refloat_base::reason::ReasonCode;
use refloat_base::span::Span;
use refloat_base::words::first_few;
use refloat_event::{EventKind, GateAnswer, QuestionKind, Unit, Verdict};
use refloat_journal::{JournalError, RunLog};
use refloat_plan as plan;
use refloat_runbook::{OnFailure, Step, ValueLimits, ValueType};
use refloat_template::Value;
use refloat_text::Sp;
use refloat_transport::silences::SilentPorts;

/// Maximum number of commands in a question. The report has them all.
const SHOWN: usize = 12;

const UNDO: &str = "undo";
const STOP: &str = "stop";
const CONTINUE: &str = "continue";

/// The operator's decision on a step.
#[derive(Debug)]
pub(crate) enum StepDecision {
    Go,
    Skip(SkipCause),
}

/// Asks the operator the questions that are not the runbook's.
pub(crate) struct Prompts<'a> {
    pub(crate) log: &'a RunLog,
    pub(crate) operator: &'a dyn Operator,
    pub(crate) asking: PromptPolicy,
    pub(crate) cancel: &'a CancelSignal,
    pub(crate) memory: Option<&'a ResumeMemory>,
    pub(crate) silences: &'a SilentPorts,
    pub(crate) gaps: &'a WaitGaps,
}

impl Prompts<'_> {
    /// Asks whether to start these attempts. `whole`: the step has not started on any host, so it can still be skipped.
    pub(crate) async fn confirm_step(
        &self,
        at: &WalkPosition,
        action: &dyn Action,
        step: &Step,
        fresh: &[Attempt],
        whole: bool,
    ) -> Result<StepDecision, Halt> {
        let by_step = self.asking == PromptPolicy::AtEachChange;
        // an earlier answer counts, even if this process runs without `--step`
        let asked = self.memory.is_some_and(|memory| memory.was_asked(&step.path));
        if fresh.is_empty() || action.effect() == RerunEffect::Reads || !(by_step || asked) || self.is_retry(fresh) {
            return Ok(StepDecision::Go);
        }
        let question = shall_it(at, action, step, fresh, whole)?;
        let due = question.stored(&at.pass, self.log.redactor());
        match self.memory.and_then(|memory| memory.said(at, &due)) {
            Some((by, ExpectedAnswer::SKIP)) => return Ok(StepDecision::Skip(SkipCause::ByOperator(by.to_owned()))),
            Some(_) => return Ok(StepDecision::Go),
            None if !by_step => return Ok(StepDecision::Go),
            None => {}
        }
        self.ask_way(at, &question).await?.map_err(|by| {
            let run = self.log.run();
            let stop = RunStop::cancelled(format!("stopped by {by} before this step"));
            stop.next(format!("to resume step by step: refloat resume {run} --step")).into()
        })
    }

    /// Asks the operator, at a terminal or a server, whether to take over hosts that a finished run of this journal still locks.
    pub(crate) async fn take_over(
        &self,
        at: &WalkPosition,
        step: &str,
        run: &RunId,
        hosts: &[&str],
    ) -> Result<bool, Halt> {
        if !(self.operator.is_present() || self.operator.is_served()) || !self.has_ended(run).await? {
            return Ok(false);
        }
        let report = if self.operator.is_served() { "Its page".to_owned() } else { format!("`refloat report {run}`") };
        let question = OperatorQuestion {
            step: step.to_owned(),
            kind: QuestionKind::Takeover,
            values: json!([run, hosts]),
            message: format!(
                "Run {run} has ended, and still locks {}. {report} shows what it left unfinished.\nTake over from it?",
                hosts.join(", ")
            ),
            markdown: Vec::new(),
            expects: ExpectedAnswer::Way { skip: false },
        };
        // the other run may have been resumed meanwhile
        Ok(self.ask_way(at, &question).await?.is_ok() && self.has_ended(run).await?)
    }

    /// Asks the person at a terminal whether a stalled wait goes on. Parallel branches ask nothing.
    pub(crate) async fn keeps_waiting(
        &self,
        at: &WalkPosition,
        step: &Step,
        waited: &Result<(), Halt>,
    ) -> Result<bool, Halt> {
        let Err(Halt::Stop(RunStop { kind: StopKind::Stalled, reason, .. })) = waited else { return Ok(false) };
        if !self.operator.is_present() || !at.branches.is_empty() {
            return Ok(false);
        }
        let question = OperatorQuestion {
            step: step.path.clone(),
            kind: QuestionKind::Wait,
            values: json!([reason.code, reason.subject]),
            message: format!("{reason}\nKeep waiting? `stop` ends the run, and leaves the hosts as they are."),
            markdown: Vec::new(),
            expects: ExpectedAnswer::Way { skip: false },
        };
        Ok(self.ask_way(at, &question).await?.is_ok())
    }

    async fn has_ended(&self, run: &RunId) -> Result<bool, JournalError> {
        Ok(self.log.end_of(run).await?.is_some_and(|verdict| verdict != Verdict::Detached))
    }

    /// Asks whether to run, skip or stop, and records the answer. The inner error names the user who chose to stop.
    async fn ask_way(
        &self,
        at: &WalkPosition,
        question: &OperatorQuestion,
    ) -> Result<Result<StepDecision, String>, Halt> {
        self.log.write([question.stored(&at.pass, self.log.redactor()).into()]).await?;
        let began = Instant::now();
        let reply = tokio::select! {
            reply = self.operator.ask(question) => reply,
            () = self.cancel.reached(CancelLevel::NoNewWork) => {
                return Err(RunStop::cancelled("cancelled at the question").into());
            }
        };
        self.silences.forget();
        self.gaps.waited(WaitReason::Task, began, self.log);
        let (text, by) = match reply {
            OperatorReply::Typed { text, by } => (text, by),
            OperatorReply::Nobody(why) => (why, "nobody".to_owned()),
        };
        let goes_on = question.expects.accepts(&text).is_ok() && text != ExpectedAnswer::STOP;
        let answer = if goes_on { GateAnswer::Accepted } else { GateAnswer::Refused };
        let step = question.step.clone();
        let typed = self.log.redactor().redact(&text);
        self.log.write([EventKind::Answered { step, by: by.clone(), answer, text: typed }]).await?;
        Ok(match text.as_str() {
            ExpectedAnswer::SKIP if goes_on => Ok(StepDecision::Skip(SkipCause::ByOperator(by))),
            _ if goes_on => Ok(StepDecision::Go),
            _ => Err(by),
        })
    }

    /// Whether these attempts retry units that this process started.
    fn is_retry(&self, fresh: &[Attempt]) -> bool {
        let before = |unit: &Unit| self.memory.is_some_and(|memory| memory.state.unit(&unit.key()).is_some());
        fresh.iter().all(|attempt| attempt.unit.previous_attempt().is_some_and(|former| !before(&former)))
    }

    /// Resolves `on_failure: ask` by asking the operator. Without an answer the run stops.
    ///
    /// `owner` is the step that has the `on_failure`, or `None` for the runbook. `last` removes the choice to continue, because
    /// no step follows or because that would bypass approvers.
    pub(crate) async fn ask_on_failure(
        &self,
        at: &WalkPosition,
        wanted: Option<OnFailure>,
        owner: Option<&str>,
        path: &str,
        stop: &RunStop,
        last: bool,
    ) -> Result<Option<OnFailure>, JournalError> {
        if wanted != Some(OnFailure::Ask) || matches!(stop.kind, StopKind::Cancelled | StopKind::Stalled) {
            return Ok(wanted);
        }
        let choices: &[&str] = if last { &[UNDO, STOP] } else { &[UNDO, STOP, CONTINUE] };
        let values = Some(choices.iter().map(|&choice| Value::str(choice)).collect());
        let kind = Sp::new(ValueType::String, Span::NOWHERE);
        let limits = Box::new(ValueLimits { kind, values, min: None, max: None, pattern: None, optional: false });
        let question = OperatorQuestion {
            step: path.to_owned(),
            kind: QuestionKind::Failure,
            values: json!([owner, stop.reason.code, stop.reason.subject, BTreeSet::from_iter(&stop.hosts)]),
            message: format!("{path}: {}\nWhat now?", stop.reason),
            markdown: Vec::new(),
            expects: ExpectedAnswer::Answer { limits, default: Some(STOP.to_owned()) },
        };
        let due = question.stored(&at.pass, self.log.redactor());
        // Ask again after failed guards, which may now find more than the operator saw, and after an earlier `stop`.
        let is_judged = matches!(
            stop.reason.code,
            Some(ReasonCode::GuardFailed | ReasonCode::GuardUnknown | ReasonCode::SymptomAbsent)
        );
        let decided = if is_judged { None } else { self.memory.and_then(|memory| memory.decided(&due)) };
        match decided {
            Some(UNDO) => return Ok(Some(OnFailure::Undo)),
            Some(CONTINUE) => return Ok(Some(OnFailure::Continue)),
            _ => {}
        }
        self.log.write([due.into()]).await?;
        let began = Instant::now();
        let reply = tokio::select! {
            reply = self.operator.ask(&question) => reply,
            () = self.cancel.reached(CancelLevel::NoNewWork) => {
                OperatorReply::Nobody("cancelled at the question".to_owned())
            }
        };
        self.silences.forget();
        self.gaps.waited(WaitReason::Task, began, self.log);
        let (answer, by, text) = match reply {
            OperatorReply::Typed { text, by } if question.expects.accepts(&text).is_ok() => {
                (GateAnswer::Accepted, by, text)
            }
            OperatorReply::Typed { text, by } => (GateAnswer::Refused, by, text),
            OperatorReply::Nobody(why) => (GateAnswer::Refused, "nobody".to_owned(), why),
        };
        let decision = match (answer, text.as_str()) {
            (GateAnswer::Accepted, UNDO) => OnFailure::Undo,
            (GateAnswer::Accepted, CONTINUE) => OnFailure::Continue,
            _ => OnFailure::Stop,
        };
        let text = self.log.redactor().redact(text);
        self.log.write([EventKind::Answered { step: path.to_owned(), by, answer, text }]).await?;
        Ok(Some(decision))
    }
}

fn shall_it(
    at: &WalkPosition,
    action: &dyn Action,
    step: &Step,
    fresh: &[Attempt],
    whole: bool,
) -> Result<OperatorQuestion, Halt> {
    let ready = at.prepare(action, step, fresh.iter().map(|attempt| &attempt.placement))?;
    let mut what: IndexMap<String, Vec<String>> = IndexMap::new();
    let mut bodies = Vec::new();
    for (attempt, ready) in fresh.iter().zip(ready) {
        bodies.push(json!([attempt.placement.subject, attempt.placement.executor, ready.body()]));
        what.entry(ready.summary()).or_default().push(attempt.placement.to_string());
    }
    let item = at.scope.index().map_or_else(String::new, |index| format!(" (item {index})"));
    let mut lines = vec![format!("Run this step{item}?")];
    lines.extend(first_few(what.iter().map(|(what, placements)| format!("{}: {what}", placements.join(", "))), SHOWN));
    let readers = plan::readers(&at.scope, step);
    if !readers.is_empty() {
        let readers: Vec<String> = readers.iter().map(|reader| format!("`{reader}`")).collect();
        lines.push(format!("It cannot be skipped: {} reads its outputs.", readers.join(", ")));
    }
    let expects = ExpectedAnswer::Way { skip: whole && readers.is_empty() };
    Ok(OperatorQuestion {
        step: step.path.clone(),
        kind: QuestionKind::Step,
        values: bodies.into(),
        message: lines.join("\n"),
        markdown: Vec::new(),
        expects,
    })
}
