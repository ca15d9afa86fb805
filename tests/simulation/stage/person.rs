//! The person on call. They answer questions, and type the commands that refloat prints.

use std::fmt;
use std::future::pending;
use std::sync::Arc;
use std::time::Duration;

use refloat_base::BoxFuture;
use refloat_event::{EventKind, QuestionKind, UnitPhase, UnitStart, Verdict};
use refloat_exec::{ApproverCalls, ExpectedAnswer, MarkedOutcome, Operator, OperatorQuestion, OperatorReply};
use refloat_runbook::Approvers;
use tokio::time::sleep;

use super::history::{Exit, History, Moment, Process, Question};
use super::{Stage, State, process};
use crate::story::book::Id;

pub const TOKEN: &str = "token-hunter2";
pub const PASSPHRASES: [&str; 2] = ["passphrase-one", "passphrase-two"];

const MOST_COMMANDS: usize = 8;

/// In one process. The world moves less often in any story.
const MOST_RECHECKS: usize = 20;

/// Longer than any wait that refloat calls short.
const THINKING: Duration = Duration::from_mins(2);

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Verb {
    Run,
    Resume,
    Undo,
}

/// A command line.
#[derive(Clone, Debug, PartialEq)]
pub struct Typed {
    pub verb: Verb,
    pub run: String,
    pub retry_failed: bool,
    pub skip: Vec<String>,
    pub marks: Vec<(String, MarkedOutcome)>,
    pub takeover: Option<String>,
}

impl Typed {
    pub fn new_run() -> Self {
        Self::new(Verb::Run, "")
    }

    fn new(verb: Verb, run: &str) -> Self {
        Self { verb, run: run.to_owned(), retry_failed: false, skip: Vec::new(), marks: Vec::new(), takeover: None }
    }

    /// The commands in a line that `last` has printed.
    pub fn all_in(line: &str, last: &Self) -> Vec<Self> {
        if line.contains("start a new run") {
            return vec![Self::new_run()];
        }
        if let Some((_, options)) = line.split_once("the same command with ") {
            return vec![last.clone().with_options(&words(options))];
        }
        let commands = line.split("refloat ").skip(1).filter_map(|command| match words(command)[..] {
            ["resume", run, ref options @ ..] => Some(Self::new(Verb::Resume, run).with_options(options)),
            ["undo", run, ref options @ ..] if options.first() != Some(&"--discard") => {
                Some(Self::new(Verb::Undo, run))
            }
            _ => None,
        });
        commands.collect()
    }

    fn with_options(mut self, mut words: &[&str]) -> Self {
        loop {
            words = match words {
                ["--retry-failed", rest @ ..] => {
                    self.retry_failed = true;
                    rest
                }
                ["--skip", step, rest @ ..] => {
                    self.skip.push((*step).to_owned());
                    rest
                }
                ["--takeover", run, rest @ ..] => {
                    self.takeover = Some((*run).to_owned());
                    rest
                }
                ["--mark", mark, rest @ ..] if let Some((unit, outcome)) = mark.split_once('=') => {
                    let outcome = if outcome == "ok" { MarkedOutcome::Ok } else { MarkedOutcome::Failed };
                    self.marks.push((unit.to_owned(), outcome));
                    rest
                }
                _ => return self,
            };
        }
    }
}

fn words(text: &str) -> Vec<&str> {
    text.split([' ', ',', ';']).filter(|word| !word.is_empty()).collect()
}

impl fmt::Display for Typed {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let mut words = vec!["refloat".to_owned(), format!("{:?}", self.verb).to_lowercase(), self.run.clone()];
        words.extend(self.retry_failed.then(|| "--retry-failed".to_owned()));
        words.extend(self.skip.iter().map(|step| format!("--skip {step}")));
        words.extend(self.marks.iter().map(|(unit, outcome)| format!("--mark {unit}={}", outcome.word())));
        words.extend(self.takeover.iter().map(|run| format!("--takeover {run}")));
        words.retain(|word| !word.is_empty());
        f.write_str(&words.join(" "))
    }
}

impl Stage {
    /// The next decision of the story, among so many ways.
    fn decide(&self, state: &mut State, ways: usize) -> usize {
        state.decided += 1;
        self.story.decisions.get(state.decided - 1).map_or(0, |decision| usize::from(*decision) % ways)
    }
}

/// Starts the runbook, and goes on until it is done, or refloat shows no way on.
pub(super) async fn see_through(stage: &Arc<Stage>) {
    let mut typed = Typed::new_run();
    for _ in 0..MOST_COMMANDS {
        let process = process::run(stage, typed).await;
        let is_hasty = stage.decide(&mut stage.state.lock(), 3) == 1;
        sleep(if is_hasty { Duration::from_millis(5) } else { THINKING }).await;
        let mut state = stage.state.lock();
        if !is_hasty {
            mend(&mut state);
        }
        let ways = ways_on(&state.history, &state.history.processes[process]);
        let Some(Some(next)) = ways.get(stage.decide(&mut state, ways.len().max(1))) else { break };
        // nobody types the same a third time
        if state.history.processes.iter().rev().take(2).filter(|it| it.typed == *next).count() == 2 {
            break;
        }
        typed = next.clone();
        state.pass_gap();
    }
    // commands and colleagues may still be at work
    sleep(THINKING).await;
}

fn mend(state: &mut State) {
    if !state.world.is_sound() || state.runners.values().any(|runner| !runner.is_up) {
        state.world.mend();
        state.runners.values_mut().for_each(|runner| runner.is_up = true);
        state.note("the person mends the hosts".to_owned());
    }
}

/// What the person may type after a process, the most obvious first. `None` is to leave it at that.
fn ways_on(history: &History, last: &Process) -> Vec<Option<Typed>> {
    let undo = Typed::new(Verb::Undo, &last.run);
    let ways = match last.exit {
        Exit::Crashed | Exit::AllUndone => Vec::new(),
        Exit::Ended(Verdict::Recovered | Verdict::HandedOver) => return vec![None, Some(undo)],
        Exit::Killed if history.journal.iter().all(|(run, ..)| *run != last.run) => vec![Typed::new_run()],
        // it prints nothing, so the manual counts
        Exit::Killed if last.typed.verb == Verb::Undo => vec![last.typed.clone()],
        Exit::Killed => {
            let again = Typed { verb: Verb::Resume, run: last.run.clone(), marks: Vec::new(), ..last.typed.clone() };
            vec![again.clone(), undo, again, Typed::new_run()]
        }
        _ => {
            let printed = last.said.iter().flat_map(|line| Typed::all_in(line, &last.typed));
            let is_own = |typed: &Typed| history.processes.iter().all(|it| !it.is_colleague || it.run != typed.run);
            let mut ways: Vec<Typed> = printed.filter(is_own).filter(|typed| is_truthful(history, typed)).collect();
            ways.extend((last.typed.verb != Verb::Undo).then(Typed::new_run));
            ways
        }
    };
    ways.into_iter().map(Some).collect()
}

/// Whether the marks of a command say what a look at the hosts would show.
fn is_truthful(history: &History, typed: &Typed) -> bool {
    typed.marks.iter().all(|(name, outcome)| {
        let events = || history.journal.iter().filter(|(run, ..)| *run == typed.run).map(|(.., event)| &event.kind);
        let mut starts = events().flat_map(|event| match event {
            EventKind::UnitsStarted { units } => &units[..],
            _ => &[],
        });
        // a later item of the step may have ended well
        let has_succeeded = |start: &UnitStart| {
            events().any(|event| matches!(event, EventKind::UnitEnded { key, outcome, .. } if *key == start.key && outcome.is_good()))
        };
        let key = starts
            .rfind(|start| start.unit.name() == *name && start.unit.phase == UnitPhase::Apply && !has_succeeded(start))
            .map(|start| start.key.to_string());
        let is_done =
            history.commands.iter().any(|command| Some(&command.key) == key.as_ref() && command.fate.is_done());
        is_done == (*outcome == MarkedOutcome::Ok)
    })
}

pub(super) struct Person {
    pub stage: Arc<Stage>,
    pub process: usize,
}

impl Person {
    fn answer(&self, state: &mut State, expects: &ExpectedAnswer) -> Option<String> {
        if state.history.processes[self.process].is_colleague {
            return None;
        }
        let decision = self.stage.decide(state, 6);
        let choices = expects.choices();
        match expects {
            ExpectedAnswer::Answer { .. } if choices.is_empty() => Some(PASSPHRASES[decision % 2].to_owned()),
            ExpectedAnswer::Answer { .. } => Some(choices[decision % choices.len()].clone()),
            _ if decision == 5 => None,
            ExpectedAnswer::Consent(word) => Some(word.clone()),
            ExpectedAnswer::Deed { .. } => Some(ExpectedAnswer::DONE.to_owned()),
            ExpectedAnswer::Way { .. } => Some(ExpectedAnswer::GO.to_owned()),
        }
    }

    /// Returns the index of the question in the history, unless the process has died.
    fn read(&self, question: &OperatorQuestion) -> Option<usize> {
        let mut state = self.stage.state.lock();
        state.alive.get(&self.process)?;
        let added =
            state.history.questions.iter().filter(|it| it.process == self.process && it.kind == QuestionKind::Recheck);
        assert!(added.count() < MOST_RECHECKS, "it asks without end");
        let asked = state.note(format!("? {:?} at {}: {}", question.kind, question.step, question.message));
        state.history.questions.push(Question {
            process: self.process,
            kind: question.kind,
            step: Id::parse(&question.step),
            message: question.message.clone(),
            answer: None,
            asked,
            answered: Moment::MAX,
        });
        Some(state.history.questions.len() - 1)
    }
}

impl Operator for Person {
    fn ask<'a>(&'a self, question: &'a OperatorQuestion) -> BoxFuture<'a, OperatorReply> {
        Box::pin(async move {
            let Some(index) = self.read(question) else { return pending().await };
            sleep(THINKING).await;
            let mut state = self.stage.state.lock();
            if !state.history.processes[self.process].is_colleague {
                state.pass_gap();
            }
            let answer = self.answer(&mut state, &question.expects);
            let text = answer.clone().unwrap_or_else(|| "no".to_owned());
            state.history.questions[index].answered = state.note(format!("> {text}"));
            state.history.questions[index].answer = answer;
            OperatorReply::Typed { text, by: "ops".to_owned() }
        })
    }

    fn approvers<'a>(&'a self, _step: &'a str, _approvers: &'a Approvers) -> ApproverCalls<'a> {
        unreachable!("no generated gate has approvers")
    }

    fn is_present(&self) -> bool {
        true
    }
}
