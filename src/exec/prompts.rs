//! Questions that no step of the runbook asks: whether a step is to run (`run --step`), and what a failure does
//! (`on_failure: ask`). They are written down with their answers, and not asked again by a process that takes the run over.

use indexmap::IndexMap;

use crate::action::{Action, Effect};
use crate::base::span::Span;
use crate::event::{Answer, EventKind, Unit};
use crate::journal::JournalError;
use crate::plan;
use crate::runbook::{Body, Limits, OnFailure, Runbook, Step, ValueType};
use crate::template::Value;
use crate::text::Sp;

use super::attempt::Attempt;
use super::cancel::Grade;
use super::halt::{Halt, Stop, StopKind};
use super::memory::SKIPPED_BY;
use super::operator::{Asking, Expects, Question, Reply};
use super::place::Place;
use super::run::Run;

/// At most so many commands are shown; the report has them all.
const SHOWN: usize = 12;

const UNDO: &str = "undo";
const STOP: &str = "stop";
const CONTINUE: &str = "continue";

/// Which way it goes with a step.
#[derive(Debug)]
pub(super) enum Way {
    /// It is done.
    Go,
    /// It is left out, and why.
    Skip(String),
}

impl Run {
    /// Asks about what is to begin at these placements. `whole`: nothing of the step has begun elsewhere, so that it can be
    /// left out as a whole.
    pub(super) async fn way(
        &self,
        at: &Place,
        action: &dyn Action,
        step: &Step,
        fresh: &[Attempt],
        whole: bool,
    ) -> Result<Way, Halt> {
        let by_step = self.prompts.asking == Asking::AtEachChange;
        // what was answered counts, also when this process was not told to ask
        let asked = self.memory.as_ref().is_some_and(|memory| memory.was_asked(&step.path));
        if fresh.is_empty() || action.effect() == Effect::Reads || !(by_step || asked) || self.tries(fresh) {
            return Ok(Way::Go);
        }
        let question = shall_it(at, action, step, fresh, whole)?;
        let redact = |text: &str| self.redactor().redact(text);
        let message = redact(&question.message);
        let said = self.memory.as_ref().and_then(|memory| memory.said(at, step, &message));
        match said.as_deref() {
            Some(Expects::SKIP) => return Ok(Way::Skip("skipped when asked".to_owned())),
            Some(_) => return Ok(Way::Go),
            None if !by_step => return Ok(Way::Go),
            None => {}
        }
        let expects = redact(&question.expects.words());
        self.record([EventKind::Asked { step: step.path.clone(), message, expects }]).await?;
        let reply = tokio::select! {
            reply = self.prompts.operator.ask(&question) => reply,
            () = self.cancel.reached(Grade::NoNewWork) => {
                return Err(Stop::new(StopKind::Cancelled, "cancelled at the question").into());
            }
        };
        let (text, by) = match reply {
            Reply::Typed { text, by } => (text, by),
            Reply::Nobody(why) => (why, "nobody".to_owned()),
        };
        let goes_on = question.expects.accepts(&text).is_ok() && text != Expects::STOP;
        let answer = if goes_on { Answer::Accepted } else { Answer::Refused };
        let answered = EventKind::Answered { step: step.path.clone(), by: by.clone(), answer, text: redact(&text) };
        self.record([answered]).await?;
        match text.as_str() {
            Expects::SKIP if goes_on => Ok(Way::Skip(format!("{SKIPPED_BY}{by}"))),
            _ if goes_on => Ok(Way::Go),
            _ => {
                let run = self.log.run();
                let stop = Stop::new(StopKind::Cancelled, format!("stopped by {by} before this step"));
                Err(stop.next(format!("to resume step by step: refloat resume {run} --step")).into())
            }
        }
    }

    /// Whether it is another attempt of what this process has begun.
    fn tries(&self, fresh: &[Attempt]) -> bool {
        let before = |unit: &Unit| self.memory.as_ref().is_some_and(|memory| memory.state.unit(&unit.key()).is_some());
        fresh.iter().all(|attempt| attempt.unit.previous_attempt().is_some_and(|former| !before(&former)))
    }
}

fn shall_it(at: &Place, action: &dyn Action, step: &Step, fresh: &[Attempt], whole: bool) -> Result<Question, Halt> {
    let ready = at.prepare(action, step, fresh.iter().map(|attempt| &attempt.placement))?;
    let mut what: IndexMap<String, Vec<String>> = IndexMap::new();
    for (attempt, ready) in fresh.iter().zip(ready) {
        what.entry(ready.summary()).or_default().push(attempt.placement.to_string());
    }
    let item = at.world.index().map_or_else(String::new, |index| format!(" (item {index})"));
    let mut lines = vec![format!("Run this step{item}?")];
    lines.extend(what.iter().take(SHOWN).map(|(what, placements)| format!("{}: {what}", placements.join(", "))));
    if what.len() > SHOWN {
        lines.push(format!("and {} more", what.len() - SHOWN));
    }
    let readers = plan::readers(&at.world, step);
    if !readers.is_empty() {
        let readers: Vec<String> = readers.iter().map(|reader| format!("`{reader}`")).collect();
        lines.push(format!("It cannot be skipped: {} reads its outputs.", readers.join(", ")));
    }
    let expects = Expects::Way { skip: whole && readers.is_empty() };
    Ok(Question { step: step.path.clone(), message: lines.join("\n"), expects })
}

/// What a failure of a step does: what is written on it, else on the runbook that it uses.
pub(super) fn on_failure(step: &Step) -> Option<OnFailure> {
    let of_part = || match &step.body {
        Body::Use(uses) => uses.book.as_ref().map(|book| book.on_failure),
        _ => None,
    };
    step.on_failure.as_ref().map(|on_failure| on_failure.value).or_else(of_part)
}

impl Run {
    /// What a failure does to the whole run.
    pub(super) async fn on_failure_of_all(
        &self,
        at: &Place,
        runbook: &Runbook,
        path: &str,
        stop: Stop,
    ) -> Result<Stop, JournalError> {
        if stop.kind == StopKind::Unready {
            return Ok(stop);
        }
        match self.decide(Some(runbook.on_failure), path, &stop, true).await? {
            Some(OnFailure::Undo) => self.undo(at, &runbook.steps.iter().collect::<Vec<_>>(), None, stop).await,
            _ => Ok(stop),
        }
    }

    /// Asks what a failure does, where that is wanted. Without an answer the run stops. `last`: the user cannot choose to
    /// continue, since nothing follows, or since that would go around approvers.
    pub(super) async fn decide(
        &self,
        wanted: Option<OnFailure>,
        path: &str,
        stop: &Stop,
        last: bool,
    ) -> Result<Option<OnFailure>, JournalError> {
        if wanted != Some(OnFailure::Ask) || stop.kind == StopKind::Cancelled {
            return Ok(wanted);
        }
        let choices: &[&str] = if last { &[UNDO, STOP] } else { &[UNDO, STOP, CONTINUE] };
        let values = Some(choices.iter().map(|&choice| Value::str(choice)).collect());
        let kind = Sp::new(ValueType::String, Span::NOWHERE);
        let limits = Box::new(Limits { kind, values, min: None, max: None, pattern: None, optional: false });
        let question = Question {
            step: path.to_owned(),
            message: format!("{path}: {}\nWhat now?", stop.reason),
            expects: Expects::Answer { limits, default: Some(STOP.to_owned()) },
        };
        let redact = |text: &str| self.log.redactor().redact(text);
        let message = redact(&question.message);
        // who stopped then may want something else now
        match self.memory.as_ref().and_then(|memory| memory.decided(path, &message)) {
            Some(UNDO) => return Ok(Some(OnFailure::Undo)),
            Some(CONTINUE) => return Ok(Some(OnFailure::Continue)),
            _ => {}
        }
        let asked = EventKind::Asked { step: path.to_owned(), message, expects: redact(&question.expects.words()) };
        self.record([asked]).await?;
        let reply = tokio::select! {
            reply = self.prompts.operator.ask(&question) => reply,
            () = self.cancel.reached(Grade::NoNewWork) => Reply::Nobody("cancelled at the question".to_owned()),
        };
        let (answer, by, text) = match reply {
            Reply::Typed { text, by } if question.expects.accepts(&text).is_ok() => (Answer::Accepted, by, text),
            Reply::Typed { text, by } => (Answer::Refused, by, text),
            Reply::Nobody(why) => (Answer::Refused, "nobody".to_owned(), why),
        };
        let decision = match (answer, text.as_str()) {
            (Answer::Accepted, UNDO) => OnFailure::Undo,
            (Answer::Accepted, CONTINUE) => OnFailure::Continue,
            _ => OnFailure::Stop,
        };
        let text = redact(&text);
        self.record([EventKind::Answered { step: path.to_owned(), by, answer, text }]).await?;
        Ok(Some(decision))
    }
}
