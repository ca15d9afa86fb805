//! Gates: a person agrees, answers, or does something by hand, and it is written down who, and what was read.

use std::time::Duration;

use crate::action::ControllerOutcome;
use crate::action::Holes;
use crate::action::guard::{Judgement, Truth};
use crate::event::{Answer, EventKind};
use crate::plan::View;
use crate::runbook::{ANSWER, Gate, Step, Wants};
use crate::template::Value;

use super::approval::Request;
use super::guards::NOT_SHOWN;
use super::halt::{Halt, Stop, StopKind};
use super::memory::last_units;
use super::operator::{Expects, Question, Reply};
use super::place::Place;
use super::run::Run;

/// How often `done_when` is asked while a person does something.
const SEEN_EVERY: Duration = Duration::from_secs(1);

/// What ended the waiting.
enum Opened {
    By(Reply),
    Itself(Vec<Judgement>),
    Expired,
}

/// What was decided.
struct Decided {
    answer: Answer,
    by: String,
    text: String,
    /// Why it is not opened; or the value that it was opened with.
    value: Result<Option<Value>, String>,
}

/// The answer with which the run goes on.
struct Accepted {
    text: String,
    value: Option<Value>,
    /// `done_when` gave it, not a person.
    itself: bool,
}

impl Run {
    pub(super) async fn gate(&self, at: &Place, gate: &Gate, step: &Step, hosts: &[String]) -> Result<(), Halt> {
        let done = self.seen_done(at, step, hosts).await?;
        if let Some(judgements) = &done {
            self.write_judgements(&step.path, judgements).await?;
            if gate.approvers.is_none() {
                return Ok(());
            }
        }
        self.look_ahead(at).await?;
        if done.is_none() {
            self.ask_again(at, step).await?;
        }
        let question = self.question(at, gate, step, Holes::No).map_err(|why| Stop::new(StopKind::Failed, why))?;
        let deadline = gate.deadline.and_then(|deadline| tokio::time::Instant::now().checked_add(deadline));
        let Accepted { text, value, itself } = match done {
            Some(_) => Accepted { text: String::new(), value: None, itself: true },
            None => self.gate_answer(at, &question, gate, step, hosts).await?,
        };
        if let Some(approvers) = &gate.approvers {
            let (message, answer) = (&question.message, value.is_some().then_some(text.as_str()));
            self.approval(at, &Request { step, approvers, hosts, message, answer, deadline }).await?;
        }
        self.keep_answer(at, step, hosts, &text, value).await?;
        if !itself && !step.done_when.is_empty() {
            self.becomes_done(at, step, hosts).await?;
        }
        self.verify(at, step, hosts).await
    }

    /// Asks a gate. Later steps and their undo read the first answer for an item and host, so no other is accepted.
    async fn gate_answer(
        &self,
        at: &Place,
        question: &Question,
        gate: &Gate,
        step: &Step,
        hosts: &[String],
    ) -> Result<Accepted, Halt> {
        let ask = self.asked(at, question, Some(gate), step, hosts);
        let Some(kept) = self.kept_answer(at, question, step, hosts) else { return ask.await };
        // in a batch, the question also holds the batch back
        if step.flow.for_each.is_some() && at.batch.is_none() {
            self.progress().silent.clear();
            return Ok(kept);
        }
        let now = ask.await?;
        if now.itself || now.value == kept.value || self.redactor().redact(now.text.as_str()).as_str() == kept.text {
            return Ok(now);
        }
        let why = format!("this run already uses the answer `{}`; to give another, start a new run", kept.text);
        Err(Stop::new(StopKind::Refused, why).into())
    }

    /// The answer to an `ask` that the journal has for this item and one of these hosts.
    fn kept_answer(&self, at: &Place, question: &Question, step: &Step, hosts: &[String]) -> Option<Accepted> {
        let text = self.log.with_state(|state| {
            let mut ended = last_units(state, at, step, hosts).into_iter().filter(|unit| unit.end.is_some());
            let unit = ended.find(|unit| unit.start.unit.about.is_some() == step.hosts.is_some())?;
            Some(unit.start.summary.as_str().strip_prefix(&summary(""))?.to_owned())
        })?;
        Some(Accepted { value: question.expects.accepts(&text).ok()?, text, itself: false })
    }

    /// Puts a question of a step to the person, and goes on only with the answer that goes on.
    pub(super) async fn put(&self, at: &Place, question: &Question, step: &Step) -> Result<(), Halt> {
        self.asked(at, question, None, step, &[]).await.map(|_| ())
    }

    /// The same, of a gate not longer than the person may take.
    async fn asked(
        &self,
        at: &Place,
        question: &Question,
        gate: Option<&Gate>,
        step: &Step,
        hosts: &[String],
    ) -> Result<Accepted, Halt> {
        let redact = |text: &str| self.log.redactor().redact(text);
        let message = redact(&question.message);
        let before = self.memory.as_ref().and_then(|memory| memory.answered(at, step, &message));
        // the journal does not have a sensitive answer
        let before = before.filter(|text| text != NOT_SHOWN);
        if let Some((text, Ok(value))) = before.map(|text| (text.clone(), question.expects.accepts(&text))) {
            self.progress().silent.clear();
            return Ok(Accepted { text, value, itself: false });
        }
        self.record([EventKind::Asked {
            step: step.path.clone(),
            message,
            expects: redact(&question.expects.words()),
        }])
        .await?;
        let opened = tokio::select! {
            opened = self.opened(at, question, gate, step, hosts) => opened?,
            () = self.cancel.reached(super::Grade::NoNewWork) => {
                return Err(Stop::new(StopKind::Cancelled, "cancelled at the question").into());
            }
        };
        if let Opened::Itself(judgements) = &opened {
            self.write_judgements(&step.path, judgements).await?;
        }
        let itself = matches!(opened, Opened::Itself(_));
        let Decided { answer, by, text, value } = decide(question, opened);
        let text = if step.sensitive { NOT_SHOWN } else { &text };
        let answered = EventKind::Answered { step: step.path.clone(), by, answer, text: redact(text) };
        self.record([answered]).await?;
        self.progress().silent.clear();
        let value = value.map_err(|why| Stop::new(StopKind::Refused, why))?;
        Ok(Accepted { text: text.to_owned(), value, itself })
    }

    async fn keep_answer(
        &self,
        at: &Place,
        step: &Step,
        hosts: &[String],
        text: &str,
        value: Option<Value>,
    ) -> Result<(), Halt> {
        let Some(value) = value else { return Ok(()) };
        let outcome = || {
            let outputs = [(ANSWER.to_owned(), value.clone())].into_iter().collect();
            ControllerOutcome { summary: summary(text), outputs, ..ControllerOutcome::default() }
        };
        // steps without hosts read the first answer
        let places = std::iter::once(None).chain(hosts.iter().map(|host| Some(host.as_str())));
        let all: Vec<_> = places.map(|place| (place, outcome())).collect();
        self.set(at, step, &all).await
    }

    /// Whether there is nothing to do any more, as `done_when` sees it.
    pub(super) async fn seen_done(
        &self,
        at: &Place,
        step: &Step,
        hosts: &[String],
    ) -> Result<Option<Vec<Judgement>>, Halt> {
        if step.done_when.is_empty() {
            return Ok(None);
        }
        let judgements = self.judge(at, &step.done_when, step, hosts).await?;
        Ok(judgements.iter().all(|judgement| judgement.verdict == Truth::Holds).then_some(judgements))
    }

    /// Waits for the person, or until the gate opens itself; not longer than the person may take.
    async fn opened(
        &self,
        at: &Place,
        question: &Question,
        gate: Option<&Gate>,
        step: &Step,
        hosts: &[String],
    ) -> Result<Opened, Halt> {
        let deadline = gate.and_then(|gate| gate.deadline);
        let itself = async {
            loop {
                tokio::time::sleep(SEEN_EVERY).await;
                if let Some(judgements) = self.seen_done(at, step, hosts).await? {
                    return Ok::<_, Halt>(Opened::Itself(judgements));
                }
            }
        };
        tokio::pin!(itself);
        let watched = gate.is_some() && !step.done_when.is_empty();
        // what nobody watches and nobody may answer would be waited for without an end
        let unattended = deadline.unwrap_or_else(|| step.surroundings.timeout());
        let opened = async {
            let reply = tokio::select! {
                reply = self.prompts.operator.ask(question) => reply,
                opened = &mut itself, if watched => return opened,
            };
            match reply {
                Reply::Nobody(_) if watched => match tokio::time::timeout(unattended, itself).await {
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

    pub(super) fn question(&self, at: &Place, gate: &Gate, step: &Step, holes: Holes) -> Result<Question, String> {
        let view = View::new(&at.world, None, None);
        let render = |text: &crate::template::Text| text.render(&view).map_err(|error| error.to_string());
        let known = |rendered: crate::template::Rendered| -> Result<String, String> {
            let rendered = if holes == Holes::No { rendered } else { rendered.shown() };
            crate::action::known(rendered).map_err(|error| error.to_string())
        };
        let mut message = known(render(&gate.message)?.told())?;
        let silent: Vec<String> = self.progress().silent.iter().cloned().collect();
        if !silent.is_empty() {
            message = format!("{message}\nNot proved dead, only silent: {}.", silent.join(", "));
        }
        if matches!(gate.wants, Wants::Consent(_)) || gate.approvers.is_some() {
            message = format!("{}\n{}", message.trim_end(), at.world.blast_after(&step.path).words().join("\n"));
        }
        let expects = match &gate.wants {
            Wants::Consent(Some(text)) => Expects::Consent(known(render(text)?)?),
            Wants::Consent(None) => Expects::Consent("yes".to_owned()),
            Wants::Answer { limits, default } => {
                Expects::Answer { limits: limits.clone(), default: default.as_ref().map(crate::runbook::as_typed) }
            }
            Wants::Deed => Expects::Deed,
        };
        Ok(Question { step: step.path.clone(), message, expects })
    }
}

fn summary(answer: &str) -> String {
    format!("{ANSWER} = {answer}")
}

fn decide(question: &Question, opened: Opened) -> Decided {
    let nobody =
        |answer, why: String| Decided { answer, by: "nobody".to_owned(), text: String::new(), value: Err(why) };
    let not = question.expects.refused();
    match opened {
        Opened::By(Reply::Typed { text, by }) => match question.expects.accepts(&text) {
            Ok(value) => Decided { answer: Answer::Accepted, by, text, value: Ok(value) },
            Err(why) => Decided { answer: Answer::Refused, by, text, value: Err(format!("{not}: {why}")) },
        },
        Opened::By(Reply::Nobody(why)) => nobody(Answer::Refused, format!("{not}: {why}")),
        Opened::Itself(_) => {
            let (by, text) = ("its `done_when`".to_owned(), "it holds".to_owned());
            Decided { answer: Answer::Accepted, by, text, value: Ok(None) }
        }
        Opened::Expired => nobody(Answer::Expired, format!("{not} in time")),
    }
}
