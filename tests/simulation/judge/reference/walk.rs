//! One walk over the runbook, for one process.

use std::collections::{BTreeMap, BTreeSet};

use refloat_event::{QuestionKind, Verdict};

use super::evidence::Fact;
use super::guess::Guesses;
use super::memory::{Memory, Turn, UndoState, Unit};
use super::place::{Frame, Place, Redo};
use super::read::Output;
use crate::judge::{Rule, Violation};
use crate::stage::commands::Verb;
use crate::stage::history::{Exit, History, Moment, Process, Question};
use crate::stage::person;
use crate::stage::world::World;
use crate::story::Story;
use crate::story::book::{Ending, Host, Id, Step};

/// Why a walk leaves a step.
#[derive(Clone, Debug)]
pub enum Halt {
    /// A step has failed on these hosts; on none, if the failure is that of no host.
    Failed(Vec<Host>),
    /// An outcome is unknown.
    Unknown,
    /// A person has said no to a gate.
    Declined,
    /// refloat will not go on. No step has failed, so `on_failure` does not apply.
    Refused,
    /// A parallel branch has failed.
    Sibling,
    End(Ending),
    /// The process was killed, or told to stop.
    Cut,
    /// The history does not fit this walk.
    Broken(Violation),
}

impl From<Violation> for Halt {
    fn from(violation: Violation) -> Self {
        Self::Broken(violation)
    }
}

pub type Flow<T = ()> = Result<T, Halt>;

pub struct Walk<'a> {
    pub story: &'a Story,
    pub history: &'a History,
    pub index: usize,
    pub process: &'a Process,
    pub memory: Memory,
    guesses: &'a mut Guesses,
    /// The commands of the process that no step has explained yet, by their index in the history.
    pub commands: Vec<usize>,
    /// The same for the questions of gates.
    pub questions: Vec<&'a Question>,
    /// The backups with a new name. Each may be the turn of its step, or a second copy after a gap.
    second_copies: Vec<usize>,
    /// The end of the latest thing that the next step has to wait for.
    pub now: Moment,
    pub frames: Vec<Frame>,
    pub outputs: BTreeMap<(Id, Option<Host>), Output>,
    pub picks: BTreeMap<Id, Vec<Host>>,
    /// What the steps so far have established.
    pub grounds: Vec<Fact>,
    /// The backups since the last change without an undo.
    pub backups: Vec<Fact>,
    /// The steps whose work an `always` may have released, and that were not repeated.
    pub released: Vec<Id>,
    /// The turns of earlier processes that this one has taken for done.
    pub passed: BTreeSet<Turn>,
    /// The hosts whose failure was tolerated.
    pub departed: BTreeSet<Host>,
    /// What guards have established on those hosts since, outside of the group that they have left.
    pub seen_since_leaving: Vec<Fact>,
    /// Whether it has gone on after a failure, by `on_failure: continue`.
    pub has_failed: bool,
    /// An `end` whose group has failed all the same.
    pub hidden_end: Option<Ending>,
    /// The hosts that a branch has left out, since they were guessed to fail in another.
    pub presumed_gone: BTreeSet<Host>,
}

impl<'a> Walk<'a> {
    pub fn new(story: &'a Story, history: &'a History, index: usize, memory: Memory, guesses: &'a mut Guesses) -> Self {
        let process = &history.processes[index];
        let own = (0..history.commands.len()).filter(|command| history.commands[*command].process == index);
        let (second_copies, commands) = own.partition(|it| history.commands[*it].line.verb == Verb::SaveAgain);
        let now = process.began.max(history.started_over(&process.run).unwrap_or_default());
        let questions: Vec<&Question> = history
            .questions
            .iter()
            .filter(|it| it.process == index && it.asked > now && is_written(story, it))
            .collect();
        Self {
            story,
            history,
            index,
            process,
            memory,
            guesses,
            second_copies,
            commands,
            questions,
            now,
            frames: Vec::new(),
            outputs: BTreeMap::new(),
            picks: BTreeMap::new(),
            grounds: Vec::new(),
            backups: Vec::new(),
            released: Vec::new(),
            passed: BTreeSet::new(),
            departed: BTreeSet::new(),
            seen_since_leaving: Vec::new(),
            has_failed: false,
            hidden_end: None,
            presumed_gone: BTreeSet::new(),
        }
    }

    /// When the first command or question has begun that no step has explained yet; [`Moment::MAX`] if there is none.
    pub fn first_unexplained(&self) -> Moment {
        let command = self.commands.first().map(|index| self.history.commands[*index].began);
        command.into_iter().chain(self.questions.first().map(|question| question.asked)).min().unwrap_or(Moment::MAX)
    }

    pub fn whole_process(&mut self) -> Result<(), Violation> {
        self.drop_undos_of_lost_starts();
        let has_succeeded = matches!(self.process.exit, Exit::Ended(Verdict::Recovered | Verdict::HandedOver));
        let has_excuse = self.process.exit == Exit::Rejected || self.is_interrupted() || self.may_refuse();
        let is_idle = self.first_unexplained() == Moment::MAX;
        if is_idle && !has_succeeded && self.process.exit != Exit::AllUndone && has_excuse && self.guess() {
            return Ok(());
        }
        let ended = match self.process.typed.verb {
            person::Verb::Undo => self.undo_on_request(),
            person::Verb::Run | person::Verb::Resume => self.runbook(),
        };
        if let Err(Halt::Broken(violation)) = ended {
            return Err(violation);
        }
        self.require_explained_until(Moment::MAX)?;
        self.require_true_exit(&ended)
    }

    fn runbook(&mut self) -> Flow {
        let typed = &self.process.typed;
        let redo = match (typed.retry_failed, typed.skip.is_empty()) {
            (true, _) => Redo::UndoneAndFailed,
            (false, false) => Redo::Undone,
            // an unknown outcome that has caused an undo does not come again
            (false, true)
                if self.may_have_undone() && self.processes().any(|it| !it.troubled.is_empty()) && self.guess() =>
            {
                Redo::Undone
            }
            (false, true) => Redo::Nothing,
        };
        if typed.verb == person::Verb::Resume {
            self.reach_rule(Rule::InterruptionChangesNothing);
        }
        self.wait_for_question_about_other_runs();
        if redo > Redo::Nothing {
            self.finish_undo()?;
        }
        let ended = match self.steps(&self.story.book.steps, &Place { redo, ..Place::default() }) {
            Ok(()) | Err(Halt::End(Ending::Done)) if self.has_failed => Err(Halt::Failed(Vec::new())),
            Ok(()) | Err(Halt::End(Ending::Done)) => self.may_stop_for_undone_work(),
            Err(Halt::End(ending)) => self.may_stop_for_undone_work().and(Err(Halt::End(ending))),
            ended => ended,
        };
        match ended {
            Err(halt) if self.story.book.undoes_on_failure => Err(self.undo_after(halt, |_| true)),
            ended => ended,
        }
    }

    fn wait_for_question_about_other_runs(&mut self) {
        let others = || self.history.processes.iter().filter(|it| !it.run.is_empty() && it.run != self.process.run);
        let first = self.own_questions().next().filter(|question| {
            self.process.typed.verb == person::Verb::Resume
                && question.kind == QuestionKind::Recheck
                && question.asked < self.first_unexplained()
        });
        if let Some(question) = first.filter(|question| others().any(|other| question.message.contains(&other.run))) {
            self.wait_for(question.answered);
        }
    }

    /// Nothing that has begun before a moment may be left without a step.
    pub fn require_explained_until(&self, moment: Moment) -> Result<(), Violation> {
        if let Some(question) = self.questions.first().filter(|question| question.asked < moment) {
            return Err(Rule::InterruptionChangesNothing.broken("a gate asks out of turn", &question.message));
        }
        let first = self.commands.first().map(|index| &self.history.commands[*index]);
        let Some(line) = first.filter(|command| command.began < moment).map(|it| &it.line) else { return Ok(()) };
        let has_run = self.memory.units.values().any(|unit| {
            unit.undo != UndoState::Undone && self.history.commands[unit.command].line.effect() == line.effect()
        });
        let has_run_elsewhere = self.memory.units.keys().any(|turn| turn.step == line.step);
        Err(match line.verb {
            Verb::Revert => Rule::UndoTakesBack.broken("it takes back what is not due", line),
            _ if has_run => Rule::AtMostOnce.broken("a command starts again", line),
            _ if has_run_elsewhere => {
                Rule::OnlyThere.broken("a command runs for a host or item that has no turn", line)
            }
            _ => Rule::AsWritten.broken("a step runs that must not", line),
        })
    }

    fn require_true_exit(&mut self, ended: &Flow) -> Result<(), Violation> {
        let due = match ended {
            Ok(()) if self.process.typed.verb == person::Verb::Undo => Some(Exit::AllUndone),
            Ok(()) => Some(Exit::Ended(Verdict::Recovered)),
            Err(Halt::End(_)) => Some(Exit::Ended(Verdict::HandedOver)),
            Err(_) => None,
        };
        let exit = self.process.exit;
        let detail = format!("{exit:?}, where the runbook gives {ended:?}");
        match exit {
            Exit::Ended(Verdict::Recovered | Verdict::HandedOver) if due == Some(exit) => {
                self.reach_rule(Rule::SuccessIsWhole);
                self.require_nothing_undone()?;
                self.require_one_secret()
            }
            _ if due == Some(exit) => Ok(()),
            Exit::Ended(Verdict::Recovered | Verdict::HandedOver) => {
                Err(Rule::SuccessIsWhole.broken("it ends well, though work is left", detail))
            }
            Exit::AllUndone => Err(Rule::UndoTakesBack.broken("it says undone, though work is left", detail)),
            _ if due.is_none() || self.is_interrupted() => Ok(()),
            _ => Err(Rule::AsWritten.broken("it fails, though every step is done", detail)),
        }
    }

    /// A run that succeeds has undone only the work of hosts that have failed.
    fn require_nothing_undone(&self) -> Result<(), Violation> {
        self.passed_though_undone().map_or(Ok(()), |unit| {
            Err(Rule::SuccessIsWhole
                .broken("it ends well, though a change is undone", &self.history.commands[unit.command].line))
        })
    }

    fn passed_though_undone(&self) -> Option<&Unit> {
        let has_failed = |host| {
            self.memory.left.iter().any(|turn| turn.host == host) || host.is_some_and(|it| self.departed.contains(&it))
        };
        let undone = self.memory.units.iter().find(|(turn, unit)| {
            unit.undo == UndoState::Undone && !has_failed(turn.host) && self.passed.contains(*turn)
        });
        undone.map(|(_, unit)| unit)
    }

    /// A plain resume has not met the failure again that has caused an undo. It may first finish that undo.
    pub fn may_stop_for_undone_work(&mut self) -> Flow {
        if self.passed_though_undone().is_none() {
            return Ok(());
        }
        match self.guess_among(3) {
            0 => Ok(()),
            1 => Err(Halt::Refused),
            _ => Err(Halt::Failed(Vec::new())),
        }
    }

    /// False in the first walk.
    pub fn guess(&mut self) -> bool {
        self.guess_among(2) == 1
    }

    /// `likely` in the first walk. It changes only the order of the search.
    pub fn guess_likely(&mut self, likely: bool) -> bool {
        self.guess() != likely
    }

    pub fn guess_among(&mut self, count: usize) -> usize {
        self.guesses.among(count)
    }

    pub fn reach(&mut self, construct: &'static str) {
        self.memory.reached.constructs.insert(construct);
    }

    pub fn reach_rule(&mut self, rule: Rule) {
        self.memory.reached.rules.insert(rule);
    }

    pub fn world(&self) -> &'a World {
        self.history.world(self.now)
    }

    pub fn wait_for(&mut self, moment: Moment) {
        self.now = self.now.max(moment.min(self.process.ended));
    }

    pub fn step(&self, id: Id) -> &'a Step {
        self.story.book.step(id).expect("`validate` knows every reference")
    }

    pub fn is_interrupted(&self) -> bool {
        self.process.interrupted.is_some()
    }

    /// Stands before each thing that the run records, and that the hosts do not show.
    pub fn may_be_cut(&mut self, place: &Place<'_>) -> Flow {
        let is_last = place.has_branches_around() || self.first_unexplained() == Moment::MAX;
        if self.is_interrupted() && is_last && self.guess() { Err(Halt::Cut) } else { Ok(()) }
    }

    /// The processes of the run, up to this one.
    pub fn processes(&self) -> impl Iterator<Item = &'a Process> + use<'a> {
        let own = self.process;
        self.history.processes[..=self.index].iter().filter(move |process| process.run == own.run)
    }

    /// Whether the run may have lost track of a host.
    pub fn was_troubled(&self, host: Host) -> bool {
        self.processes().any(|process| process.troubled.contains(&host))
    }

    /// The questions that refloat has added in this process.
    pub fn own_questions(&self) -> impl Iterator<Item = &'a Question> + use<'a> {
        let story = self.story;
        let index = self.index;
        self.history.questions.iter().filter(move |it| it.process == index && !is_written(story, it))
    }

    /// Whether something has happened for which refloat may stop before a change.
    pub fn may_refuse(&self) -> bool {
        let began = self.processes().next().expect("this one").began;
        self.history.world(self.process.ended).moves > self.history.world(began).moves
            || self.process.met_lock
            || self.processes().any(|process| !process.troubled.is_empty())
            || self.own_questions().any(|question| question.answer.is_none())
            || self.has_two_secrets()
    }

    fn has_two_secrets(&self) -> bool {
        let own = |question: &&Question| {
            question.process <= self.index && self.history.processes[question.process].run == self.process.run
        };
        let answers = || self.history.questions.iter().filter(own).filter_map(|question| question.answer.as_deref());
        person::PASSPHRASES.iter().all(|secret| answers().any(|answer| answer == *secret))
    }

    /// Takes the next command of a step on a host. It must start after all that it has to wait for.
    pub fn take_command(&mut self, is_undo: bool, step: Id, subject: Host, item: &str) -> Flow<Option<usize>> {
        let is_meant = |index: &usize| {
            let line = &self.history.commands[*index].line;
            (line.verb == Verb::Revert, line.step, line.subject, line.item.as_str()) == (is_undo, step, subject, item)
        };
        let Some(position) = self.commands.iter().position(is_meant) else {
            let copy =
                self.second_copies.iter().position(|it| is_meant(it) && self.history.commands[*it].began > self.now);
            return Ok(copy.map(|position| self.second_copies.remove(position)));
        };
        let command = &self.history.commands[self.commands[position]];
        if command.began < self.now {
            let rule = if is_undo { Rule::UndoTakesBack } else { Rule::AsWritten };
            return Err(rule.broken("a command starts before its turn", &command.line).into());
        }
        Ok(Some(self.commands.remove(position)))
    }
}

/// Whether the runbook has this question, and not refloat.
fn is_written(story: &Story, question: &Question) -> bool {
    let step = question.step.and_then(|id| story.book.step(id));
    question.kind == QuestionKind::Gate && step.is_some_and(|step| step.change().is_none())
}
