//! The rules that need no walk over the runbook.

use refloat_event::{EventKind, Outcome, QuestionKind, StepOutcome, Verdict};

use super::{Reached, Rule, Violation};
use crate::stage::commands::Verb;
use crate::stage::history::{Command, Exit, Fate, History, Moment, Process, Question};
use crate::stage::person::{self, PASSPHRASES, TOKEN, Typed};
use crate::story::Story;
use crate::story::book::Body;

type Checked = Result<(), Violation>;

fn require(holds: bool, violation: impl FnOnce() -> Violation) -> Checked {
    if holds { Ok(()) } else { Err(violation()) }
}

/// After a crash or a rejected command, the rest of a history says nothing more.
pub fn check_processes(history: &History) -> Checked {
    for (index, process) in history.processes.iter().enumerate() {
        let said = process.said.join("\n");
        require(process.exit != Exit::Crashed, || {
            Rule::JournalTellsTheTruth.broken("refloat crashes or hangs", &said)
        })?;
        let was_printed = previous(history, index).is_some_and(|before| before.exit != Exit::Killed);
        require(process.exit != Exit::Rejected || !was_printed, || {
            Rule::WayOnWorks.broken("a printed command is rejected", &said)
        })?;
    }
    Ok(())
}

pub fn check_history(story: &Story, history: &History, reached: &mut Reached) -> Checked {
    for (index, process) in history.processes.iter().enumerate().filter(|(_, process)| !process.is_colleague) {
        exit_code_is_true(history, process)?;
        way_on_works(history, index, reached)?;
        starts_over_only_before_a_change(history, &process.run)?;
    }
    for command in &history.commands {
        stops_when_told(history, command)?;
        has_consent(story, history, command)?;
        takes_turns(history, command, reached)?;
        knows_of_other_runs(history, command)?;
        is_in_the_journal(history, command)?;
        reached.rules.insert(Rule::JournalTellsTheTruth);
    }
    for question in &history.questions {
        is_needed(story, history, question)?;
    }
    has_no_secret(history)
}

/// The person's process before this one.
fn previous(history: &History, index: usize) -> Option<&Process> {
    history.processes[..index].iter().rfind(|process| !process.is_colleague)
}

fn questions_of<'a>(history: &'a History, run: &'a str) -> impl Iterator<Item = &'a Question> {
    history.questions.iter().filter(move |question| history.processes[question.process].run == run)
}

fn commands_of<'a>(history: &'a History, run: &'a str) -> impl Iterator<Item = &'a Command> {
    history.commands.iter().filter(move |command| history.run_of(command) == run)
}

fn exit_code_is_true(history: &History, process: &Process) -> Checked {
    match process.exit {
        Exit::Ended(Verdict::Refused | Verdict::Unreachable) => {
            let changes = commands_of(history, &process.run).filter(|command| command.began < process.ended);
            let mut changes = changes.filter(|command| command.line.verb == Verb::Change);
            changes.next().map_or(Ok(()), |command| {
                Err(Rule::JournalTellsTheTruth.broken("it says that nothing was changed", &command.line))
            })
        }
        Exit::Ended(Verdict::Recovered) | Exit::AllUndone => {
            let mut before = history.processes.iter().filter(|it| it.run == process.run && it.began <= process.began);
            require(process.left_locked.is_empty() || before.any(|it| !it.troubled.is_empty()), || {
                Rule::SuccessIsWhole.broken("a host stays locked", process.left_locked[0])
            })
        }
        _ => Ok(()),
    }
}

fn starts_over_only_before_a_change(history: &History, run: &str) -> Checked {
    let Some(moment) = history.started_over(run) else { return Ok(()) };
    require(commands_of(history, run).all(|command| command.began > moment), || {
        Rule::AtMostOnce.broken("a run starts over after a change", run)
    })?;
    require(has_something_happened(history, run, moment), || {
        Rule::InterruptionChangesNothing.broken("a run starts over, though nothing has changed", run)
    })
}

/// Whether the world has moved during a run, another run has been at work, or a host was away.
fn has_something_happened(history: &History, run: &str, until: Moment) -> bool {
    let own = || history.processes.iter().filter(|process| process.run == run);
    let began = own().next().expect("its own process").began;
    history.world(until).moves > history.world(began).moves
        || history.commands.iter().any(|command| history.run_of(command) != run)
        || own().any(|process| !process.troubled.is_empty())
}

fn way_on_works(history: &History, index: usize, reached: &mut Reached) -> Checked {
    let process = &history.processes[index];
    let printed: Vec<Typed> = process.said.iter().flat_map(|line| Typed::all_in(line, &process.typed)).collect();
    for step in printed.iter().flat_map(|typed| &typed.skip) {
        let has_failed = history.journal.iter().any(|(run, _, event)| {
            let EventKind::StepClosed { step: path, outcome: StepOutcome::Failed { .. }, .. } = &event.kind else {
                return false;
            };
            *run == process.run && path == step
        });
        let has_passed = history.journal.iter().any(|(run, _, event)| {
            matches!(&event.kind, EventKind::StepClosed { step: path, outcome, .. } if *run == process.run && path == step && outcome.is_good())
        });
        // a step that has passed may be overruled, or kept from running twice
        require(has_failed || has_passed, || {
            Rule::WayOnWorks.broken("it offers to skip a step that has not failed", step)
        })?;
    }
    let Some(before) = previous(history, index).filter(|before| before.exit != Exit::Killed) else { return Ok(()) };
    reached.rules.insert(Rule::WayOnWorks);
    let is_undisturbed = process.interrupted.is_none() && process.troubled.is_empty() && !process.met_lock;
    let is_idle = history.commands.iter().all(|command| command.process != index)
        && history.questions.iter().all(|question| question.process != index);
    let is_stuck = is_undisturbed
        && is_idle
        && history.world(process.began).is_sound()
        && process.typed.verb != person::Verb::Run
        && process.said.first() == before.said.first()
        && printed.contains(&process.typed);
    require(!is_stuck, || {
        Rule::WayOnWorks.broken("a printed command does nothing, and is printed again", &process.typed)
    })
}

fn stops_when_told(history: &History, command: &Command) -> Checked {
    let Some(told) = history.processes[command.process].interrupted else { return Ok(()) };
    let was_on_its_way = history.journal.iter().any(|(_, moment, event)| {
        let EventKind::UnitsStarted { units } = &event.kind else { return false };
        history.moments[*moment].time <= history.moments[told].time
            && units.iter().any(|unit| command.key.starts_with(&unit.key.to_string()))
    });
    require(was_on_its_way, || Rule::AsWritten.broken("a command starts after Ctrl-C", &command.line))
}

/// A destructive runbook makes no change without a way back before somebody has said yes.
fn has_consent(story: &Story, history: &History, command: &Command) -> Checked {
    if !story.book.is_destructive {
        return Ok(());
    }
    let Some(step) = story.book.step(command.line.step) else { return Ok(()) };
    let is_irreversible = matches!(&step.body, Body::Change(change) if !change.has_undo);
    let is_guarded = story.book.all_steps().iter().any(|it| it.contains(step.id) && it.keys.still.is_some());
    let is_cleanup = story.book.is_in_always(step.id);
    let mut questions = questions_of(history, history.run_of(command)).filter(|it| it.kind == QuestionKind::Gate);
    let is_first = commands_of(history, history.run_of(command)).all(|it| it.began >= command.began);
    let is_declined = history.questions.iter().any(|it| {
        (it.process, it.kind) == (command.process, QuestionKind::Gate)
            && it.step.and_then(|id| story.book.step(id)).is_some_and(|step| step.change().is_some())
            && it.answer.is_none()
            && it.answered < command.began
    });
    require(!is_first || !is_declined, || {
        Rule::AsWritten.broken("a run begins to change hosts after a no", &command.line)
    })?;
    require(
        !is_irreversible
            || is_guarded
            || is_cleanup
            || questions.any(|it| it.answer.is_some() && it.answered < command.began),
        || Rule::AsWritten.broken("a destructive run has asked nobody", &command.line),
    )
}

/// No command comes between those of another process on the same host, unless it has taken the host over.
fn takes_turns(history: &History, command: &Command, reached: &mut Reached) -> Checked {
    let own = &history.processes[command.process];
    for (index, other) in history.processes.iter().enumerate().filter(|(_, other)| other.run != own.run) {
        if other.began > command.began || other.ended < own.began {
            continue;
        }
        reached.rules.insert(Rule::RunsTakeTurns);
        let there = || history.commands.iter().filter(|it| it.process == index && it.host == command.host);
        let is_between = there().any(|it| it.began < command.began) && there().any(|it| it.ended > command.began);
        let has_taken_over = own.typed.takeover.is_some() || other.troubled.contains(&command.host);
        require(!is_between || has_taken_over, || {
            Rule::RunsTakeTurns.broken("two runs change one host", &command.line)
        })?;
    }
    Ok(())
}

/// A run that goes on after another has changed its host names that run, and asks.
fn knows_of_other_runs(history: &History, command: &Command) -> Checked {
    let process = &history.processes[command.process];
    let there = || history.commands.iter().filter(|other| other.host == command.host && other.began < process.began);
    let Some(last) = there().rfind(|other| history.run_of(other) == process.run) else { return Ok(()) };
    let later: Vec<&str> =
        there().filter(|other| other.began > last.began).map(|other| history.run_of(other)).collect();
    let was_named = later.is_empty()
        || later.iter().any(|other| {
            questions_of(history, &process.run).any(|it| it.answer.is_some() && it.message.contains(other))
                || process.typed.takeover.as_deref() == Some(other)
        });
    require(was_named || process.typed.verb != person::Verb::Resume, || {
        Rule::RunsTakeTurns.broken("a run that was overtaken goes on without a question", &command.line)
    })
}

fn is_in_the_journal(history: &History, command: &Command) -> Checked {
    // a host that has lost its records runs an idempotent command again, under the same key
    let was_repeated_before = |moment: Moment| {
        history
            .commands
            .iter()
            .any(|other| other.key == command.key && command.began < other.began && other.began <= moment)
    };
    let mut is_announced = false;
    for (_, moment, event) in history.journal.iter().filter(|(run, ..)| run == history.run_of(command)) {
        let is_own = |key: String| command.key.starts_with(&key);
        match &event.kind {
            EventKind::UnitsStarted { units } if *moment < command.began => {
                is_announced |= units.iter().any(|unit| is_own(unit.key.to_string()));
            }
            EventKind::UnitEnded { key, outcome, .. } if is_own(key.to_string()) && !was_repeated_before(*moment) => {
                let is_true = match outcome {
                    Outcome::Changed => command.fate == Fate::Succeeded && command.ended <= *moment,
                    Outcome::Failed { .. } => command.fate == Fate::Failed && command.ended <= *moment,
                    Outcome::Unknown { .. } => true,
                    _ => false,
                };
                require(is_true, || {
                    let detail = format_args!("{}: {:?}, recorded as {}", command.line, command.fate, outcome.name());
                    Rule::JournalTellsTheTruth.broken("an outcome is not that of the host", detail)
                })?;
            }
            _ => {}
        }
    }
    require(is_announced, || Rule::JournalTellsTheTruth.broken("a command starts before its record", &command.line))
}

/// refloat adds a question only if something has happened.
fn is_needed(story: &Story, history: &History, question: &Question) -> Checked {
    let run = &history.processes[question.process].run;
    let needless = |what| Rule::InterruptionChangesNothing.broken(what, &question.message);
    let is_of_refloat = question.step.and_then(|id| story.book.step(id)).is_some_and(|step| step.change().is_some());
    match question.kind {
        QuestionKind::Recheck => require(has_something_happened(history, run, question.asked), || {
            needless("it asks again, though nothing has changed")
        }),
        QuestionKind::Gate if is_of_refloat => {
            let is_past = commands_of(history, run).any(|command| {
                let mut before = questions_of(history, run).filter(|it| it.kind == QuestionKind::Gate);
                command.began < question.asked && before.any(|it| it.answer.is_some() && it.answered < command.began)
            });
            require(!is_past, || needless("it asks twice whether to run"))
        }
        _ => Ok(()),
    }
}

fn has_no_secret(history: &History) -> Checked {
    let events = history.journal.iter().map(|(.., event)| serde_json::to_string(event).expect("JSON"));
    let files = history.files.iter().map(|file| String::from_utf8_lossy(file).into_owned());
    let said = history.processes.iter().flat_map(|process| process.said.clone());
    let mut texts = events.chain(files).chain(said);
    let leak = texts.find(|text| PASSPHRASES.iter().chain([&TOKEN]).any(|secret| text.contains(secret)));
    leak.map_or(Ok(()), |text| Err(Rule::JournalTellsTheTruth.broken("a secret is stored", text)))
}
