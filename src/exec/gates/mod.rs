//! Runs gates, where the operator confirms, answers or does a manual task. The journal records the question, the answer and its
//! author.

pub(super) mod approval;
pub mod approval_socket;
pub(super) mod briefing;
mod fit;
pub(super) mod parts;

use std::time::Duration;

use indexmap::IndexSet;

use crate::cancel::{CancelLevel, CancelSignal};
use crate::decide::memory::{ResumeMemory, last_units};
use crate::decide::skip::SkipCause;
use crate::guards::{Guards, NOT_SHOWN};
use crate::operator::{ExpectedAnswer, Operator, OperatorQuestion, OperatorReply};
use crate::position::WalkPosition;
use crate::preflight::Preflight;
use crate::progress::SharedHostSet;
use crate::progress::gaps::{WaitGaps, WaitReason};
use crate::stop::{Halt, RunStop, StopKind};
use crate::success::StepSuccess;
use crate::units::values::set_outputs;
use crate::{markdown, outputs};
use refloat_action::guard::GuardJudgement;
use refloat_action::{ControllerOutcome, PlaceholderPolicy};
use refloat_base::reason::ReasonCode;
use refloat_base::words::names;
use refloat_event::{EventKind, GateAnswer, NoteCode, QuestionKind, RunState};
use refloat_journal::RunLog;
use refloat_plan::HostValues;
use refloat_runbook::{ANSWER, Approvers, Gate, GateInput, RiskLevel, Step, as_typed};
use refloat_template::{EvalError, RenderedText, Value};
use refloat_view::{BlastRadius, QuestionParts};

use approval::{ApprovalRequest, VoteCollector};
use parts::AddedLines;

/// Polling interval of `done_when` while a gate waits for the operator.
const SEEN_EVERY: Duration = Duration::from_secs(1);

/// The event that ended the wait at a gate.
enum Opened {
    By(OperatorReply),
    Itself(Vec<GuardJudgement>),
    Expired,
}

/// The decision at a gate.
struct Decided {
    answer: GateAnswer,
    by: String,
    text: String,
    /// The accepted value, or the reason for the refusal.
    value: Result<Option<Value>, String>,
}

/// An answer that lets the run continue.
struct Accepted {
    text: String,
    value: Option<Value>,
    /// Whether `done_when` opened the gate, not a person.
    itself: bool,
    /// The person who has skipped an optional task.
    skipped_by: Option<String>,
}

/// Asks the operator at gates, and records the answers.
pub(super) struct Gates<'a> {
    pub(super) log: &'a RunLog,
    pub(super) operator: &'a dyn Operator,
    pub(super) cancel: &'a CancelSignal,
    pub(super) memory: Option<&'a ResumeMemory>,
    pub(super) silent: &'a SharedHostSet,
    pub(super) gaps: &'a WaitGaps,
    pub(super) guards: Guards<'a>,
    pub(super) preflight: Preflight<'a>,
    pub(super) approvals: VoteCollector<'a>,
}

impl Gates<'_> {
    /// Why an optional confirmation is skipped. Once asked, it needs an answer: a resume must not overrule a refusal.
    pub(super) fn waived(&self, at: &WalkPosition, gate: &Gate, step: &Step) -> Option<SkipCause> {
        let has_asked = || self.log.with_state(|state| state.has_asked(&step.path));
        if !gate.optional || !step.is_confirmation() || self.operator.attends(&step.path) || has_asked() {
            return None;
        }
        let message = gate.message.render(&HostValues::new(&at.scope, None, None)).ok()?;
        refloat_action::known(message.told()).ok().map(SkipCause::Unattended)
    }

    /// Runs a gate: asks the operator, waits for approvers, and checks the result.
    pub(super) async fn pass(
        &self,
        at: &WalkPosition,
        gate: &Gate,
        step: &Step,
        hosts: &[String],
    ) -> Result<StepSuccess, Halt> {
        let done = self.guards.done_on_all(at, step, hosts).await?;
        let required =
            if matches!(gate.wants, GateInput::Consent(_)) && done.is_none() { self.required() } else { None };
        if let Some(judgements) = &done {
            self.guards.write_judgements(&step.path, judgements).await?;
            if gate.approvers.is_none() {
                return Ok(StepSuccess::Ok);
            }
        }
        self.preflight.look_ahead(at, None).await?;
        if done.is_none() {
            self.guards.recheck_still(at, step).await?;
        }
        let question = self.question(at, gate, step, hosts, PlaceholderPolicy::No);
        let question =
            question.map_err(|why| RunStop::new(StopKind::Failed, ReasonCode::BadExpression, why.to_string()))?;
        let deadline = gate.deadline.and_then(|deadline| tokio::time::Instant::now().checked_add(deadline));
        let Accepted { text, value, itself, skipped_by } = match done {
            Some(_) => Accepted { text: String::new(), value: None, itself: true, skipped_by: None },
            None => self.answer(at, &question, gate, step, hosts).await?,
        };
        if let Some(by) = skipped_by {
            return Ok(StepSuccess::Skipped(SkipCause::ByOperator(by)));
        }
        if let Some(approvers) = gate.approvers.as_deref().or(required.as_ref()) {
            let asked = question.stored(&at.pass, self.log.redactor());
            let answer = value.is_some().then_some(text.as_str());
            let request = ApprovalRequest { step, approvers, hosts, asked, answer, value: value.as_ref(), deadline };
            self.approve(at, &request).await?;
        }
        self.record_answer(at, step, hosts, &text, value).await?;
        // `question` has evaluated the same
        let lost = given_up(at, gate, hosts).unwrap_or_default();
        if !itself {
            self.note_loss(step, lost).await?;
        }
        if !itself && !step.done_when.is_empty() {
            self.guards.wait_until_done(at, step, hosts).await?;
        }
        self.guards.verify(at, step, hosts).await.map(|()| StepSuccess::Ok)
    }

    /// The approvers that the server's settings require of this run.
    fn required(&self) -> Option<Approvers> {
        let at_least = self.log.with_state(|state| state.header().approvers)? as usize;
        Some(Approvers { at_least, users: IndexSet::new(), groups: IndexSet::new() })
    }

    /// Waits for the required approvers, unless as many have approved an earlier question of this run.
    pub(super) async fn approve_first_change(&self, at: &WalkPosition, step: &Step) -> Result<(), Halt> {
        let is_missing = |required: &Approvers| !self.log.with_state(|state| approval::was_given(state, required));
        let Some(approvers) = self.required().filter(is_missing) else { return Ok(()) };
        let blast = at.blast_after(&at.scope, step);
        let question = OperatorQuestion {
            step: step.path.clone(),
            kind: QuestionKind::Gate,
            values: serde_json::json!(blast.changes.hosts),
            message: format!(
                "A rule of the server requires an approval before the first change.\n{}",
                self.consequences(&blast).join("\n")
            ),
            markdown: Vec::new(),
            expects: ExpectedAnswer::Deed { skip: false },
        };
        let asked = question.stored(&at.pass, self.log.redactor());
        let request = ApprovalRequest {
            step,
            approvers: &approvers,
            hosts: &[],
            asked,
            answer: None,
            value: None,
            deadline: None,
        };
        self.approve(at, &request).await
    }

    async fn approve(&self, at: &WalkPosition, request: &ApprovalRequest<'_>) -> Result<(), Halt> {
        let began = tokio::time::Instant::now();
        let approved = self.approvals.collect(at, request).await;
        self.guards.hosts.silences.forget();
        if !self.operator.is_simulated() {
            self.gaps.waited(WaitReason::Decision, began, self.log);
        }
        approved
    }

    /// Asks a confirmation again, and its approvers too. A yes gives up the writes of `lost` as well.
    pub(super) async fn confirm_again(
        &self,
        at: &WalkPosition,
        gate: &Gate,
        question: &OperatorQuestion,
        step: &Step,
        lost: Vec<String>,
    ) -> Result<(), Halt> {
        self.confirm(at, question, step).await?;
        if let Some(approvers) = gate.approvers.as_deref().or(self.required().as_ref()) {
            let asked = question.stored(&at.pass, self.log.redactor());
            let deadline = gate.deadline.and_then(|deadline| tokio::time::Instant::now().checked_add(deadline));
            self.approve(
                at,
                &ApprovalRequest { step, approvers, hosts: &[], asked, answer: None, value: None, deadline },
            )
            .await?;
        }
        self.note_loss(step, lost).await
    }

    async fn note_loss(&self, step: &Step, hosts: Vec<String>) -> Result<(), Halt> {
        let text = self.log.redactor().redact(format!("agreed to lose writes that only {} may have", hosts.join(", ")));
        let note = (!hosts.is_empty()).then(|| NoteCode::LossAccepted { hosts }.in_step(Some(&step.path), text));
        Ok(self.log.write(note).await?)
    }

    /// The remarks on untested versions, in a destructive run.
    fn untested(&self, at: &WalkPosition) -> impl Iterator<Item = String> + use<> {
        let is_destructive = at.scope.plan().runbook.risk.value == RiskLevel::Destructive;
        let remarks =
            self.log.with_state(|state| state.untested().values().map(ToString::to_string).collect::<Vec<_>>());
        remarks.into_iter().filter(move |_| is_destructive)
    }

    pub(crate) fn consequences(&self, blast: &BlastRadius) -> Vec<String> {
        [self.log.with_state(|state| briefing::changes(blast, state.header())), blast.losses()].concat()
    }

    /// Asks a gate. Later steps and their undo read the first answer for an item and host, so no other is accepted.
    async fn answer(
        &self,
        at: &WalkPosition,
        question: &OperatorQuestion,
        gate: &Gate,
        step: &Step,
        hosts: &[String],
    ) -> Result<Accepted, Halt> {
        let ask = self.ask(at, question, Some(gate), step, hosts);
        let Some(kept) = self.recorded_answer(at, step, hosts) else { return ask.await };
        // in a batch, ask anyway: the question also pauses the batch
        if step.flow.has_items() && at.batches.is_empty() {
            self.silent.lock().clear();
            return Ok(kept);
        }
        let now = ask.await?;
        if now.itself
            || now.value == kept.value
            || self.log.redactor().redact_value(now.text.as_str()).as_str() == kept.text
        {
            return Ok(now);
        }
        let why = format!("this run already uses the answer `{}`; to give another, start a new run", kept.text);
        Err(RunStop::new(StopKind::Refused, ReasonCode::GateRefused, why).into())
    }

    /// The answer to an `ask` that the journal has for this item and one of these hosts.
    fn recorded_answer(&self, at: &WalkPosition, step: &Step, hosts: &[String]) -> Option<Accepted> {
        let value = self.log.with_state(|state| {
            let mut ended = last_units(state, at, step, hosts).into_iter().filter(|unit| unit.end.is_some());
            let unit = ended.find(|unit| unit.start.unit.about.is_some() == step.hosts.is_some())?;
            // the journal has only the mask of an answer with a password
            outputs::read(unit.end.as_ref()?).swap_remove(ANSWER).filter(|answer| answer.gap().is_none())
        })?;
        Some(Accepted { text: as_typed(&value), value: Some(value), itself: false, skipped_by: None })
    }

    /// Asks a question that belongs to no gate. Any answer but the expected one stops the run.
    pub(super) async fn confirm(
        &self,
        at: &WalkPosition,
        question: &OperatorQuestion,
        step: &Step,
    ) -> Result<(), Halt> {
        self.ask(at, question, None, step, &[]).await.map(|_| ())
    }

    /// Asks and records the answer, unless an earlier process has recorded one.
    async fn ask(
        &self,
        at: &WalkPosition,
        question: &OperatorQuestion,
        gate: Option<&Gate>,
        step: &Step,
        hosts: &[String],
    ) -> Result<Accepted, Halt> {
        let mut due = question.stored(&at.pass, self.log.redactor());
        due.brief = gate.and_then(|gate| briefing::question(at, gate, self.log));
        due.sensitive = step.sensitive && matches!(question.expects, ExpectedAnswer::Answer { .. });
        // the journal does not store sensitive answers
        let before = if step.sensitive { None } else { self.memory.and_then(|memory| memory.answered(at, step, &due)) };
        let skipper = |by: &str, text: &str| {
            (matches!(question.expects, ExpectedAnswer::Deed { skip: true }) && text == ExpectedAnswer::SKIP)
                .then(|| by.to_owned())
        };
        if let Some((by, text)) = before
            && let Ok(value) = question.expects.accepts(text)
        {
            self.silent.lock().clear();
            return Ok(Accepted { text: text.to_owned(), value, itself: false, skipped_by: skipper(by, text) });
        }
        self.log.write([due.into()]).await?;
        let links = self.guards.hosts;
        let reply = Box::pin(self.wait_for_reply(at, question, gate, step, hosts));
        let reply = async {
            if self.operator.has_answer(question) {
                return reply.await;
            }
            let began = tokio::time::Instant::now();
            let reply = links.silences.watch_during(|vantage| Some(links.link(vantage)?.look()), reply).await;
            if !self.operator.is_simulated() {
                self.gaps.waited(gate.map_or(WaitReason::Decision, |gate| WaitReason::at(gate, step)), began, self.log);
            }
            reply
        };
        let opened = tokio::select! {
            opened = reply => opened?,
            () = self.cancel.reached(CancelLevel::NoNewWork) => {
                return Err(RunStop::cancelled("cancelled at the question").into());
            }
        };
        if let Opened::Itself(judgements) = &opened {
            self.guards.write_judgements(&step.path, judgements).await?;
        }
        let itself = matches!(opened, Opened::Itself(_));
        let quotes_it = step.sensitive && matches!(opened, Opened::By(OperatorReply::Typed { .. }));
        let Decided { answer, by, text, value } = decide(question, opened);
        let unfit = || format!("{}: expected {}", question.expects.refused(), question.expects.words());
        let value = value.map_err(|why| if quotes_it { unfit() } else { why });
        let skipped_by = skipper(&by, &text);
        let text = if step.sensitive { NOT_SHOWN } else { &text };
        let answered =
            EventKind::Answered { step: step.path.clone(), by, answer, text: self.log.redactor().redact_value(text) };
        self.log.write([answered]).await?;
        self.silent.lock().clear();
        let value = value.map_err(|why| RunStop::new(StopKind::Refused, ReasonCode::GateRefused, why))?;
        Ok(Accepted { text: text.to_owned(), value, itself, skipped_by })
    }

    async fn record_answer(
        &self,
        at: &WalkPosition,
        step: &Step,
        hosts: &[String],
        text: &str,
        value: Option<Value>,
    ) -> Result<(), Halt> {
        let Some(value) = value else { return Ok(()) };
        // only string outputs become secrets, but a sensitive number is a PIN, so mask it too
        if step.sensitive && value.is_number() {
            outputs::mask(self.log.redactor(), &Value::secret(as_typed(&value)));
        }
        let outcome = || {
            let outputs = [(ANSWER.to_owned(), value.clone())].into_iter().collect();
            ControllerOutcome { summary: format!("{ANSWER} = {text}"), outputs, ..ControllerOutcome::default() }
        };
        // steps without hosts read the first answer
        let places = std::iter::once(None).chain(hosts.iter().map(|host| Some(host.as_str())));
        let all: Vec<_> = places.map(|place| (place, outcome())).collect();
        set_outputs(self.log, at, step, &all).await
    }

    /// Waits for the operator or for `done_when`, up to the gate's deadline.
    async fn wait_for_reply(
        &self,
        at: &WalkPosition,
        question: &OperatorQuestion,
        gate: Option<&Gate>,
        step: &Step,
        hosts: &[String],
    ) -> Result<Opened, Halt> {
        let deadline = gate.and_then(|gate| gate.deadline);
        let itself = async {
            let began = tokio::time::Instant::now();
            loop {
                tokio::time::sleep(self.guards.clock.interval(SEEN_EVERY, began.elapsed())).await;
                if let Some(judgements) = self.guards.done_on_all(at, step, hosts).await? {
                    return Ok::<_, Halt>(Opened::Itself(judgements));
                }
            }
        };
        tokio::pin!(itself);
        let watched = gate.is_some() && !step.done_when.is_empty();
        // without an operator or a deadline, the wait for `done_when` would never end
        let unattended = deadline.unwrap_or_else(|| step.surroundings.timeout());
        let opened = async {
            let reply = tokio::select! {
                reply = self.operator.ask(question) => reply,
                opened = &mut itself, if watched => return opened,
            };
            match reply {
                OperatorReply::Nobody(_) if watched => match tokio::time::timeout(unattended, itself).await {
                    Ok(opened) => opened,
                    Err(_) => Ok(Opened::Expired),
                },
                reply => Ok(Opened::By(reply)),
            }
        };
        match deadline {
            Some(deadline) => tokio::time::timeout(deadline, opened).await.unwrap_or(Ok(Opened::Expired)),
            None => opened.await,
        }
    }

    /// Asks for this word. After a start from new readings, a `--confirm` was meant for the old question, so the word differs.
    pub(crate) fn consent(&self, word: String, values: &serde_json::Value) -> ExpectedAnswer {
        match self.log.with_state(RunState::starts_over) {
            0 => ExpectedAnswer::Consent(word),
            count => ExpectedAnswer::new_word(&word, serde_json::json!([values, count]), self.log.redactor()),
        }
    }

    /// Renders the question of a gate.
    pub(super) fn question(
        &self,
        at: &WalkPosition,
        gate: &Gate,
        step: &Step,
        hosts: &[String],
        holes: PlaceholderPolicy,
    ) -> Result<OperatorQuestion, EvalError> {
        let view = HostValues::new(&at.scope, None, None);
        let render = |text: &refloat_template::Text| text.render(&view);
        let known = |text: RenderedText| {
            refloat_action::known(if holes == PlaceholderPolicy::No { text } else { text.sketched() })
        };
        let own = render(&gate.message)?.told();
        let pieces = if holes == PlaceholderPolicy::No { own.parts() } else { Vec::new() };
        let mut message = known(own)?;
        let lost = match given_up(at, gate, hosts) {
            Err(error) if holes != PlaceholderPolicy::No && error.waits_for().is_some() => Vec::new(),
            all => all?,
        };
        if let Some(line) = unnamed_loss(&message, &lost) {
            message = format!("{}\n{line}", message.trim_end());
        }
        let silent: Vec<String> = self.silent.lock().iter().cloned().collect();
        let asks_consent = matches!(gate.wants, GateInput::Consent(_)) || gate.approvers.is_some();
        let blast = asks_consent.then(|| at.blast_after(&at.scope, step));
        // the rest of the blast radius follows from the stored plan
        let mut values = serde_json::json!([message, silent, blast.as_ref().map(|blast| &blast.changes.hosts)]);
        let silent = (!silent.is_empty()).then(|| silent.join(", "));
        let consequences = blast.iter().flat_map(|blast| self.consequences(blast));
        let untested = self.untested(at).filter(|_| asks_consent);
        let is_host = |word: &str| at.scope.plan().inventory.host(word).is_some();
        let (message, markdown) = if let Some(written) = QuestionParts::written(&pieces) {
            let is_final = blast.as_ref().is_some_and(|blast| !blast.losses().is_empty());
            let for_good = is_final.then(|| "Some changes cannot be undone.".to_owned());
            let added = AddedLines {
                act: Vec::new(),
                loss: unnamed_loss(&written.loss.concat(), &lost).into_iter().chain(for_good).collect(),
                to_do: silent
                    .map(|hosts| format!("No answer from {hosts}: make sure that nothing runs there."))
                    .into_iter()
                    .chain(untested)
                    .collect(),
                details: consequences.collect(),
            };
            parts::composed(&written, added, self.log.redactor(), &is_host)
        } else {
            let silent = silent.map(|hosts| format!("No answer, but may still run: {hosts}."));
            let add = |message: String, line| format!("{}\n{line}", message.trim_end());
            let message = silent.into_iter().chain(untested).chain(consequences).fold(message, add);
            (fit::fitted(message, is_host), markdown::stored(&pieces, self.log.redactor()))
        };
        let expects = match &gate.wants {
            GateInput::Consent(Some(text)) => self.consent(known(render(text)?)?, &values),
            GateInput::Consent(None) => self.consent("yes".to_owned(), &values),
            GateInput::Answer { limits, default, found } => {
                let (limits, default) = match found.resolve(limits, default.as_ref(), &view) {
                    Err(error) if holes != PlaceholderPolicy::No && error.waits_for().is_some() => {
                        ((**limits).clone(), None)
                    }
                    resolved => resolved?,
                };
                if found.has_values() {
                    values =
                        serde_json::json!([values, limits.values.iter().flatten().map(as_typed).collect::<Vec<_>>()]);
                }
                ExpectedAnswer::Answer { limits: Box::new(limits), default: default.as_ref().map(as_typed) }
            }
            GateInput::Deed => ExpectedAnswer::Deed { skip: gate.optional },
        };
        Ok(OperatorQuestion { step: step.path.clone(), kind: QuestionKind::Gate, values, message, markdown, expects })
    }
}

/// The sentence on the `lost` hosts that a text does not name.
fn unnamed_loss(text: &str, lost: &[String]) -> Option<String> {
    let unnamed: Vec<&str> = lost.iter().map(String::as_str).filter(|host| !names(text, host)).collect();
    (!unnamed.is_empty()).then(|| format!("May lose: writes that only {} may have.", unnamed.join(", ")))
}

/// The hosts whose writes a confirmation about these hosts gives up.
pub(super) fn given_up(at: &WalkPosition, gate: &Gate, hosts: &[String]) -> Result<Vec<String>, EvalError> {
    let places = hosts.iter().map(|host| Some(host.as_str())).chain(hosts.is_empty().then_some(None));
    let mut all = IndexSet::new();
    for (loses, host) in places.filter_map(|host| Some((gate.loses.as_ref()?, host))) {
        all.extend(loses.host_names(&HostValues::new(&at.scope, host, None))?);
    }
    Ok(all.into_iter().collect())
}

fn decide(question: &OperatorQuestion, opened: Opened) -> Decided {
    let nobody =
        |answer, why: String| Decided { answer, by: "nobody".to_owned(), text: String::new(), value: Err(why) };
    let not = question.expects.refused();
    match opened {
        Opened::By(OperatorReply::Typed { text, by }) => match question.expects.accepts(&text) {
            Ok(value) => Decided { answer: GateAnswer::Accepted, by, text, value: Ok(value) },
            Err(why) => Decided { answer: GateAnswer::Refused, by, text, value: Err(format!("{not}: {why}")) },
        },
        Opened::By(OperatorReply::Nobody(why)) => nobody(GateAnswer::Refused, format!("{not}: {why}")),
        Opened::Itself(_) => {
            let by = "its `done_when`".to_owned();
            let text = "it holds".to_owned();
            Decided { answer: GateAnswer::Accepted, by, text, value: Ok(None) }
        }
        Opened::Expired => nobody(GateAnswer::Expired, format!("{not} in time")),
    }
}
