//! Expects the commands of an undo: on each host the newest change first, with the values that it had.

use std::cmp::Reverse;
use std::collections::BTreeSet;

use super::memory::{Turn, UndoState, Unit};
use super::walk::{Flow, Halt, Walk};
use crate::judge::Rule;
use crate::stage::commands::Verb;
use crate::stage::history::{Command, Exit};
use crate::story::book::{Body, Host, Id, OnFailure, Rerun};

impl Walk<'_> {
    pub fn undo_on_request(&mut self) -> Flow {
        self.reach("refloat undo");
        // an undo needs the secrets of its changes, which no journal has
        let book = &self.story.book;
        let is_secret =
            |step: Option<Id>| step.and_then(|id| book.step(id)).is_some_and(|it| it.body == Body::AskSecret);
        let has_asked = self.questions.extract_if(.., |question| is_secret(question.step)).count() > 0;
        let has_work = self.memory.units.values().any(|unit| self.can_undo(unit));
        if self.process.exit == Exit::NothingUndone
            && self.commands.is_empty()
            && (!has_work || has_asked || self.has_open_unit())
        {
            return Err(Halt::Refused);
        }
        self.undo(|_| true)?;
        // the restarts, which the judge does not follow, need what their hosts have kept
        if self.process.exit != Exit::AllUndone && self.may_refuse() { Err(Halt::Unknown) } else { Ok(()) }
    }

    /// A retry first finishes an undo that was cut off.
    pub fn finish_undo(&mut self) -> Flow {
        let is_due = |unit: &Unit| matches!(unit.undo, UndoState::Due | UndoState::Failed);
        for host in (0..=self.story.webs).map(Host) {
            let own = || self.memory.units.iter().filter(|(turn, _)| turn.host == Some(host)).map(|(_, unit)| unit);
            // nothing is lost if it had not begun there
            if own().any(is_due) && own().all(|unit| unit.undo != UndoState::Undone) && self.guess() {
                let own = self.memory.units.iter_mut().filter(|(turn, _)| turn.host == Some(host));
                own.for_each(|(_, unit)| unit.undo = UndoState::Stands);
            }
            self.may_keep_older_steps(host);
        }
        let due: BTreeSet<Turn> =
            self.memory.units.iter().filter(|(_, it)| is_due(it)).map(|(turn, _)| turn.clone()).collect();
        self.undo(|turn| due.contains(turn))
    }

    /// An undo goes newest first, so the steps before the one in hand are whole, and need not be undone.
    fn may_keep_older_steps(&mut self, host: Host) {
        let is_open = |turn: &Turn, unit: &Unit| {
            turn.host == Some(host) && matches!(unit.undo, UndoState::Due | UndoState::Failed)
        };
        let open = || self.memory.units.iter().filter(|(turn, unit)| is_open(turn, unit));
        let commands = &self.history.commands;
        let Some(newest) = open().map(|(_, unit)| &commands[unit.command]).max_by_key(|it| it.began) else { return };
        // of the changes that have run side by side, any may be the newest
        let first = self.commands.iter().map(|index| &commands[*index].line).find(|line| line.subject == host);
        let is_beside = |step: &Id| {
            open()
                .any(|(turn, unit)| turn.step == *step && commands[unit.command].ended > self.history.announced(newest))
        };
        let in_hand = first.map(|line| line.step).filter(is_beside).unwrap_or(newest.line.step);
        let is_older =
            |turn: &Turn, unit: &Unit| turn.host == Some(host) && unit.undo == UndoState::Due && turn.step != in_hand;
        if open().any(|(turn, unit)| is_older(turn, unit)) && self.guess() {
            let older = self.memory.units.iter_mut().filter(|(turn, unit)| is_older(turn, unit));
            older.for_each(|(_, unit)| unit.undo = UndoState::Stands);
        }
    }

    /// Applies `on_failure: undo`, and returns how the step has ended with it.
    pub fn undo_after(&mut self, halt: Halt, is_meant: impl Fn(&Turn) -> bool) -> Halt {
        if !matches!(halt, Halt::Failed(_) | Halt::Unknown | Halt::Declined) {
            return halt;
        }
        if (matches!(halt, Halt::Unknown) || self.has_open_unit()) && self.guess() {
            return halt;
        }
        self.reach("on_failure: undo");
        self.undo(is_meant).err().unwrap_or(halt)
    }

    /// Whether the run may have a command whose end it does not know. That may still be at work, so nothing is undone.
    fn has_open_unit(&self) -> bool {
        self.processes().any(|process| !process.troubled.is_empty() || process.interrupted.is_some())
    }

    pub fn may_have_undone(&self) -> bool {
        let book = &self.story.book;
        book.undoes_on_failure || book.all_steps().iter().any(|step| step.keys.on_failure == Some(OnFailure::Undo))
    }

    fn can_undo(&self, unit: &Unit) -> bool {
        let step = self.step(self.history.commands[unit.command].line.step);
        unit.undo != UndoState::Undone && matches!(&step.body, Body::Change(change) if change.has_undo)
    }

    pub fn undo(&mut self, is_meant: impl Fn(&Turn) -> bool) -> Flow {
        let mut due: Vec<(Turn, Unit)> =
            self.memory.units.clone().into_iter().filter(|(turn, _)| is_meant(turn)).collect();
        due.sort_by_key(|(_, unit)| Reverse(unit.command));
        due.retain(|(_, unit)| self.can_undo(unit));
        for (turn, unit) in due.iter().filter(|(_, unit)| unit.undo == UndoState::Stands) {
            self.memory.units.insert(turn.clone(), Unit { undo: UndoState::Due, ..*unit });
        }
        let start = self.now;
        let mut end = start;
        let mut halt = None;
        for host in (0..=self.story.webs).map(Host) {
            self.now = start;
            match self.undo_host(due.iter().filter(|(turn, _)| turn.host == Some(host)).collect()) {
                Ok(()) => {}
                Err(broken @ Halt::Broken(_)) => return Err(broken),
                Err(Halt::Cut) => halt = Some(Halt::Cut),
                Err(other) => halt = halt.or(Some(other)),
            }
            end = end.max(self.now);
        }
        self.now = end;
        halt.map_or(Ok(()), Err)
    }

    /// `due` is newest first. Changes that have run side by side may be undone in any order.
    fn undo_host(&mut self, mut due: Vec<&(Turn, Unit)>) -> Flow {
        let commands = &self.history.commands;
        while let Some((_, newest)) = due.first() {
            let next_revert = |unit: &Unit| {
                let line = &commands[unit.command].line;
                self.commands.iter().position(|it| commands[*it].line.effect() == line.effect()).unwrap_or(usize::MAX)
            };
            // a later attempt may have been recorded, and have found its host away
            let may_be_newer = |command: &Command| {
                self.was_troubled(command.host)
                    && self.step(command.line.step).change().is_some_and(|it| it.rerun == Rerun::Retried)
            };
            let is_free = |command: &Command| {
                command.ended > self.history.announced(&commands[newest.command]) || may_be_newer(command)
            };
            let free = due.iter().enumerate().filter(|(_, (_, it))| is_free(&commands[it.command]));
            let (position, _) = free.min_by_key(|(_, (_, unit))| next_revert(unit)).expect("the newest");
            let (turn, unit) = due.remove(position);
            self.undo_unit(turn, *unit)?;
        }
        Ok(())
    }

    /// An undo also covers a command that may have started, as far as the run knows. Its host knows better.
    pub fn drop_undos_of_lost_starts(&mut self) {
        let all = &self.history.commands;
        let is_of_lost_start = |index: &usize| {
            let undo = &all[*index];
            let mut own = all[..*index].iter().filter(|it| self.history.run_of(it) == self.process.run);
            let last = own.rfind(|it| it.line.effect() == undo.line.effect());
            undo.line.verb == Verb::Revert
                && self.was_troubled(undo.host)
                && last.is_none_or(|it| it.line.verb == Verb::Revert && it.fate.is_done())
        };
        self.commands = self.commands.iter().copied().filter(|index| !is_of_lost_start(index)).collect();
    }

    fn undo_unit(&mut self, turn: &Turn, unit: Unit) -> Flow {
        self.reach_rule(Rule::UndoTakesBack);
        let done = &self.history.commands[unit.command];
        let line = &done.line;
        let Some(index) = self.take_command(true, line.step, line.subject, &line.item)? else {
            return Err(match () {
                () if self.is_interrupted() && !self.guess() => Halt::Cut,
                () if unit.undo == UndoState::Failed || self.may_refuse() => Halt::Unknown,
                () => Rule::UndoTakesBack.broken("a change is not taken back", line).into(),
            });
        };
        let command = &self.history.commands[index];
        if command.line.value != line.value || command.host != done.host {
            let detail = format_args!("{}, for {line}", command.line);
            return Err(Rule::UndoTakesBack.broken("an undo has other values than its change", detail).into());
        }
        self.wait_for(command.ended);
        let undo = if command.fate.is_done() { UndoState::Undone } else { UndoState::Failed };
        self.memory.units.insert(turn.clone(), Unit { undo, ..unit });
        let book = &self.story.book;
        self.memory.finished.retain(|step| book.step(step.step).is_some_and(|step| !step.contains(turn.step)));
        match undo {
            UndoState::Undone if command.heard_by.contains(&self.index) => Ok(()),
            _ if !command.heard_by.contains(&self.index) && self.is_interrupted() => Err(Halt::Cut),
            _ => Err(Halt::Unknown),
        }
    }
}
