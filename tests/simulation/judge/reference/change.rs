//! Expects the commands of a step that changes hosts.

use super::evidence::Fact;
use super::memory::{GuardKey, UndoState, Unit};
use super::place::{Place, Redo};
use super::read::Output;
use super::walk::{Flow, Halt, Walk};
use crate::judge::Rule;
use crate::stage::commands::Verb;
use crate::stage::history::{Command, Exit, Fate, Question, output_of};
use crate::stage::person::TOKEN;
use crate::story::book::{Argument, Body, Change, Host, Rerun, Step};
use crate::story::yaml::NOTHING;

/// Where a step stands on one host.
#[derive(Clone, Copy, PartialEq)]
enum Progress {
    Due,
    Done,
    /// `done_when` has held before it.
    NothingToDo,
    Failed,
    Unknown,
}

fn hosts_with(all: &[(Host, Progress)], wanted: Progress) -> Vec<Host> {
    all.iter().filter(|(_, progress)| *progress == wanted).map(|(host, _)| *host).collect()
}

impl Walk<'_> {
    pub fn change(&mut self, step: &Step, hosts: &[Host], place: &Place<'_>) -> Flow {
        let change = &step.change().expect("a change");
        let mut progress = Vec::new();
        for host in hosts {
            progress.push((*host, self.progress_before(step, change, *host, place)?));
        }
        let has_failed_before = !hosts_with(&progress, Progress::Failed).is_empty();
        let mut ended = self.attempt(step, change, &mut progress, place);
        if let Err(Halt::Failed(failed)) = &ended
            && change.rerun == Rerun::Retried
            && (!has_failed_before || self.guess())
            && self.may_be_stopped_by_sibling(place).is_ok()
        {
            self.reach("retry");
            for (host, progress) in progress.iter_mut().filter(|(host, _)| failed.contains(host)) {
                self.memory.held.remove(&(place.turn(step.id, Some(*host)), GuardKey::DoneBefore));
                *progress = Progress::Due;
            }
            ended = self.attempt(step, change, &mut progress, place);
        }
        match &ended {
            Ok(()) => self.note_what_stands(step, &progress, place),
            // a command whose check has failed may keep its outputs
            Err(Halt::Failed(_)) if hosts_with(&progress, Progress::Failed).is_empty() && self.guess() => {}
            Err(Halt::Failed(failed)) => self.note_failure(step, failed),
            Err(_) => self.note_failure(step, &hosts_with(&progress, Progress::Unknown)),
        }
        ended
    }

    fn attempt(&mut self, step: &Step, change: &Change, all: &mut [(Host, Progress)], place: &Place<'_>) -> Flow {
        self.start_due(step, change, all, place)?;
        if !hosts_with(all, Progress::Unknown).is_empty() {
            return Err(Halt::Unknown);
        }
        let failed = hosts_with(all, Progress::Failed);
        if !failed.is_empty() {
            return Err(Halt::Failed(failed));
        }
        self.judge_done(step, &hosts_with(all, Progress::Done), place, GuardKey::DoneAfter)?;
        self.verify(step, &all.iter().map(|(host, _)| *host).collect::<Vec<_>>(), place)
    }

    pub fn note_failure(&mut self, step: &Step, hosts: &[Host]) {
        self.outputs.extend(hosts.iter().map(|host| ((step.id, Some(*host)), Output::Failed)));
    }

    fn note_what_stands(&mut self, step: &Step, progress: &[(Host, Progress)], place: &Place<'_>) {
        // where `done_when` holds, nothing was released
        let hosts = hosts_with(progress, Progress::Done);
        match &step.body {
            Body::Backup => self.backups.extend(hosts.iter().map(|host| Fact::Saved(step.id, *host))),
            // the data of those backups is gone now
            Body::Change(change) if !change.has_undo => self.backups.clear(),
            _ => {}
        }
        let is_released = |host: &Host| {
            let unit = self.memory.units.get(&place.turn(step.id, Some(*host)));
            let is_saved_again = |it: &Command| {
                (it.line.verb, it.line.step, it.line.subject) == (Verb::SaveAgain, step.id, *host)
                    && Some(it.began) > place.released
                    && it.began < self.now
            };
            unit.is_some_and(|unit| Some(self.history.commands[unit.command].began) < place.released)
                && !self.history.commands.iter().any(is_saved_again)
        };
        if hosts.iter().any(is_released) {
            self.released.push(step.id);
        }
    }

    /// Decides by the last command of this turn, if an earlier process has started one.
    fn progress_before(&mut self, step: &Step, change: &Change, host: Host, place: &Place<'_>) -> Flow<Progress> {
        let turn = place.turn(step.id, Some(host));
        if self.memory.held.contains(&(turn.clone(), GuardKey::DoneBefore)) {
            return Ok(Progress::Due);
        }
        let Some(unit) = self.memory.units.get(&turn).copied() else { return Ok(Progress::Due) };
        let command = &self.history.commands[unit.command];
        self.wait_for(command.ended);
        let progress = self.outcome(step, change, host, place)?;
        if command.process == self.index {
            return Ok(progress);
        }
        self.reach_rule(Rule::AtMostOnce);
        let can_repeat = change.rerun != Rerun::Never;
        let is_repeated =
            self.commands.iter().any(|it| self.history.commands[*it].line.effect() == command.line.effect());
        let may_repeat = is_repeated || step.keys.done_when.is_some();
        // a retry that was cut off may have recorded the start, and no more
        let mut since = self.processes().filter(|it| it.began > command.began && it.began < self.process.began);
        let may_be_on_its_way = is_repeated && since.any(|it| it.interrupted.is_some() || !it.troubled.is_empty());
        let may_be_retried = place.redo > Redo::Nothing || may_be_on_its_way && self.may_have_undone();
        // its check got no answer, and the next attempt has failed before it reached the host
        let may_have_lost_an_attempt =
            change.rerun == Rerun::Retried && place.redo == Redo::UndoneAndFailed && self.was_troubled(command.host);
        let is_due = match progress {
            _ if Some(command.began) < place.due_since => true,
            Progress::Done if place.may_repeat => is_repeated && self.guess(),
            Progress::Failed if may_be_on_its_way && self.guess() => true,
            Progress::Done if may_be_on_its_way && unit.undo == UndoState::Undone && self.guess() => true,
            Progress::Done if unit.undo == UndoState::Undone => place.redo > Redo::Nothing,
            Progress::Done if may_have_lost_an_attempt && is_repeated && self.guess() => true,
            Progress::Done if step.body == Body::Restart && may_be_retried => {
                // a restart does not show its item, so the command may be that of a later one
                let is_likely = self.is_next_on_host(step, host);
                is_repeated && self.guess_likely(is_likely)
            }
            Progress::Done => Some(command.began) < place.released && can_repeat && may_repeat && !self.guess(),
            // a retry that only now hears of the failure may stop at it
            Progress::Failed if place.redo == Redo::UndoneAndFailed => self.was_recorded(command) || !self.guess(),
            Progress::Unknown => (can_repeat || unit.undo == UndoState::Undone) && is_repeated,
            _ => false,
        };
        if !is_due && progress == Progress::Done {
            self.passed.insert(turn);
        }
        Ok(if is_due { Progress::Due } else { progress })
    }

    fn is_next_on_host(&self, step: &Step, host: Host) -> bool {
        let mut lines = self.commands.iter().map(|index| &self.history.commands[*index].line);
        lines.find(|line| line.subject == host).is_some_and(|line| line.step == step.id)
    }

    /// Whether an earlier process has heard how a command ended, and has lived to record that.
    fn was_recorded(&self, command: &Command) -> bool {
        let is_whole = |process: usize| {
            let process = &self.history.processes[process];
            !matches!(process.exit, Exit::Killed | Exit::Ended(refloat_event::Verdict::Detached))
        };
        command.heard_by.iter().any(|process| *process < self.index && is_whole(*process))
    }

    /// How the last command of a turn has ended, as far as the run can know.
    fn outcome(&mut self, step: &Step, change: &Change, host: Host, place: &Place<'_>) -> Flow<Progress> {
        let turn = place.turn(step.id, Some(host));
        let unit = self.memory.units[&turn];
        let command = &self.history.commands[unit.command];
        let is_heard = command.heard_by.iter().any(|process| *process <= self.index);
        let is_certain = command.heard_by.contains(&self.index) || self.was_recorded(command);
        let may_be_marked = !self.process.typed.marks.is_empty()
            || step.keys.done_when.is_some() && self.world().effects.contains(&command.line.effect());
        let is_troubled = self.was_troubled(command.host);
        let mut is_marked = unit.is_marked;
        if !is_marked && !is_certain && (!is_heard || is_troubled && self.guess()) {
            if self.is_interrupted() && !self.guess() {
                return Err(Halt::Cut);
            }
            is_marked = is_troubled && may_be_marked && !self.guess();
            if !is_marked {
                return Ok(Progress::Unknown);
            }
            self.reach("an unknown outcome is settled");
            self.memory.units.insert(turn, Unit { is_marked, ..unit });
        }
        let has_effect = command.fate.is_done()
            || is_marked
                && step.keys.done_when.is_some()
                && change.rerun == Rerun::Never
                && command.fate == Fate::Failed
                && self.guess();
        if !has_effect {
            return Ok(Progress::Failed);
        }
        let output = if is_marked { Output::Lost } else { Output::Text(output_of(unit.command)) };
        self.outputs.insert((step.id, Some(host)), output);
        Ok(Progress::Done)
    }

    /// Expects a command on each host on which the step is due.
    fn start_due(&mut self, step: &Step, change: &Change, all: &mut [(Host, Progress)], place: &Place<'_>) -> Flow {
        for (host, progress) in all.iter_mut().filter(|(_, progress)| *progress == Progress::Due) {
            if !self.partition_done(step, &[*host], place)?.0.is_empty() {
                *progress = Progress::NothingToDo;
                self.outputs.remove(&(step.id, Some(*host)));
            }
        }
        let due = hosts_with(all, Progress::Due);
        if due.is_empty() {
            return Ok(());
        }
        self.wait_for_own_questions(step, place)?;
        let started = self.take_commands(step, change, &due, place)?;
        let missing: Vec<Host> = due.iter().copied().filter(|host| started.iter().all(|(on, _)| on != host)).collect();
        for (host, command) in &started {
            let unit = Unit { command: *command, undo: UndoState::Stands, is_marked: false };
            self.memory.units.insert(place.turn(step.id, Some(*host)), unit);
            self.wait_for(self.history.commands[*command].ended);
        }
        if !missing.is_empty() && self.is_interrupted() && !self.guess() {
            return Err(Halt::Cut);
        }
        for (host, progress) in all.iter_mut().filter(|(_, progress)| *progress == Progress::Due) {
            *progress = if missing.contains(host) {
                self.explain_missing(step, change, *host, place)?
            } else {
                self.outcome(step, change, *host, place)?
            };
        }
        Ok(())
    }

    /// refloat's own questions come before the next change. After a no, only `always` still runs.
    fn wait_for_own_questions(&mut self, step: &Step, place: &Place<'_>) -> Flow {
        let next = self.commands.iter().map(|it| &self.history.commands[*it]).find(|it| it.line.step == step.id);
        let next = next.map(|command| command.began).into_iter().chain(self.questions.first().map(|it| it.asked)).min();
        let is_own = |question: &&Question| {
            question.step == Some(step.id) || !place.has_branches_around() && place.outside_always.is_none()
        };
        for question in self.own_questions().filter(is_own) {
            if question.asked > self.now && next.is_none_or(|next| question.asked < next) {
                self.wait_for(question.answered);
                if question.answer.is_none() && place.outside_always.is_none() && !place.in_branch {
                    return Err(if question.answered > self.process.ended { Halt::Cut } else { Halt::Refused });
                }
            }
        }
        Ok(())
    }

    /// Returns the hosts on which the command has started, each with its index in the history.
    fn take_commands(
        &mut self,
        step: &Step,
        change: &Change,
        hosts: &[Host],
        place: &Place<'_>,
    ) -> Flow<Vec<(Host, usize)>> {
        if place.outside_always.is_none() {
            self.may_stop_for_undone_work()?;
            // a plain resume does not repeat what an `always` has released
            if place.redo == Redo::Nothing && place.released.is_some() && self.guess() {
                return Err(Halt::Refused);
            }
        }
        // a host that is away, or a changed world, stops the step before it starts anywhere
        let is_next = |host: &Host| {
            let mut own = self.commands.iter().map(|it| &self.history.commands[*it].line);
            own.any(|line| (line.step, line.subject) == (step.id, *host))
        };
        let is_repeated = !place.batches.is_empty() || place.item.is_some();
        if self.may_refuse() && (is_repeated || !hosts.iter().all(is_next)) {
            let executor = |host: &Host| if change.runs_on_lb { Host::LB } else { *host };
            let away: Vec<Host> = hosts.iter().copied().filter(|host| self.was_troubled(executor(host))).collect();
            // a backup that is made again before the step may end in doubt, on any host
            let may_save_again = !self.backups.is_empty() && self.backups.iter().any(|it| self.was_troubled(it.host()));
            match self.guess_among(if away.is_empty() { 2 + usize::from(may_save_again) } else { 4 }) {
                0 => {}
                1 => return Err(Halt::Refused),
                2 => return Err(Halt::Unknown),
                _ => return Err(Halt::Failed(away)),
            }
        }
        self.still(step, place)?;
        let mut values = Vec::new();
        for host in hosts {
            values.push(match change.argument {
                None => NOTHING.to_owned(),
                Some(Argument::Token) => TOKEN.to_owned(),
                Some(Argument::Output(of)) => self.text_of(of, Some(*host), place).ok_or(Halt::Failed(vec![*host]))?,
            });
        }
        let mut started = Vec::new();
        for (host, value) in hosts.iter().zip(values) {
            let item = if step.body == Body::Restart { NOTHING.to_owned() } else { place.item_text() };
            // a restart does not show its item, so that of a host that was away may be the one of a later item
            if step.body == Body::Restart && place.item.is_some() && self.was_troubled(*host) && self.guess() {
                continue;
            }
            let Some(index) = self.take_command(false, step.id, *host, &item)? else { continue };
            self.check_command(step, change, &self.history.commands[index], &value, place)?;
            started.push((*host, index));
        }
        Ok(started)
    }

    fn check_command(
        &mut self,
        step: &Step,
        change: &Change,
        command: &Command,
        value: &str,
        place: &Place<'_>,
    ) -> Flow {
        let line = &command.line;
        self.reach(match step.body {
            Body::Backup => "backup",
            Body::Restart => "service",
            _ if change.runs_on_lb => "run_on",
            _ => "run",
        });
        if command.host != if change.runs_on_lb { Host::LB } else { line.subject } {
            return Err(Rule::OnlyThere.broken("a command runs on another host", line).into());
        }
        if line.value != value {
            let rule = if place.outside_always.is_some() { Rule::AlwaysRuns } else { Rule::OnlyThere };
            return Err(rule
                .broken("a command has another value than its own", format_args!("{line}, not {value}"))
                .into());
        }
        if place.outside_always.is_some() {
            return Ok(());
        }
        if !place.in_branch
            && let Some(released) = self.released.iter().find(|id| **id != step.id)
        {
            let detail = format_args!("{line}, without {released}");
            return Err(Rule::AlwaysRuns
                .broken("a group goes on without what its `always` has released", detail)
                .into());
        }
        self.require_evidence(step, command, place)
    }

    /// A command that is due has not started.
    fn explain_missing(&mut self, step: &Step, change: &Change, host: Host, place: &Place<'_>) -> Flow<Progress> {
        if self.was_troubled(if change.runs_on_lb { Host::LB } else { host }) {
            return Ok(if self.guess() { Progress::Unknown } else { Progress::Failed });
        }
        let detail = format_args!("{} on {host}, item {}", step.id, place.item_text());
        Err(Halt::Broken(match self.process.exit {
            _ if place.outside_always.is_some() => Rule::AlwaysRuns.broken("an `always` step does not run", detail),
            Exit::Ended(refloat_event::Verdict::Recovered) => {
                Rule::SuccessIsWhole.broken("it ends well without a step", detail)
            }
            _ => Rule::AsWritten.broken("a step that is due does not run", detail),
        }))
    }
}
