//! Walks a group or a used runbook: its batches, its parallel branches, and its `always`.

use std::collections::BTreeSet;
use std::slice::from_ref;

use super::memory::{GuardKey, Turn, UndoState, Unit};
use super::place::{Frame, Place, Redo, Tally};
use super::walk::{Flow, Halt, Walk};
use crate::judge::Rule;
use crate::stage::history::{Fate, Moment};
use crate::story::book::{Body, Ending, Host, OnFailure, Rerun, Step};

impl<'a> Walk<'a> {
    pub fn group(&mut self, step: &'a Step, hosts: &[Host], place: &Place<'a>, tally: &mut Tally) -> Flow {
        let mut wanted = self.wanted(step, hosts)?;
        let unwanted: Vec<Host> = hosts.iter().copied().filter(|host| !wanted.contains(host)).collect();
        wanted.extend(unwanted.into_iter().filter(|host| self.may_be_half_done(step, Some(*host), place)));
        wanted.sort_unstable();
        if wanted.is_empty()
            && (place.hosts.is_some() || !self.holds_without_host(step)? && !self.may_be_half_done(step, None, place))
        {
            return Ok(());
        }
        let all = self.without_unreachable(step, wanted, place, tally)?;
        let place = place.without(hosts.iter().copied().filter(|host| !all.contains(host)));
        let Some(size) = step.keys.rolling else { return self.batch(step, &all, &place, tally) };
        for (number, batch) in all.chunks(size).enumerate() {
            if number > 0 {
                self.reach("rolling");
                self.reach_rule(Rule::OnlyThere);
                self.may_be_stopped_by_sibling(&place)?;
            }
            if self.has_batch_failed(&place) {
                break;
            }
            let mut place = place.without(all.iter().copied().filter(|host| !batch.contains(host)));
            place.batches.push((all.clone(), number));
            let grounds = self.grounds.len();
            let ended = self.batch(step, batch, &place, tally);
            self.grounds.truncate(grounds);
            ended?;
        }
        Ok(())
    }

    /// A group that has begun its changes is finished, whatever its `when` says now.
    fn may_be_half_done(&mut self, group: &Step, host: Option<Host>, place: &Place<'_>) -> bool {
        let stands = |unit: &Unit| {
            let line = &self.history.commands[unit.command].line;
            unit.undo != UndoState::Undone
                && host.is_none_or(|host| host == line.subject)
                && !group.and_inside().iter().flat_map(|it| it.always()).any(|last| last.contains(line.step))
        };
        self.units_in(group.members(), place).any(stands) && self.guess()
    }

    /// Hosts that are away count as failed before the first batch. So do those that have failed its last check, and are not retried.
    fn without_unreachable(
        &mut self,
        step: &Step,
        mut hosts: Vec<Host>,
        place: &Place<'_>,
        tally: &mut Tally,
    ) -> Flow<Vec<Host>> {
        let mut away = hosts.clone();
        away.retain(|host| {
            let has_left = place.redo == Redo::Undone && self.memory.left.contains(&place.turn(step.id, Some(*host)));
            (has_left || self.was_troubled(*host)) && self.guess()
        });
        if !away.is_empty() && !self.tolerates(step, &away, place, tally)? {
            return Err(Halt::Failed(away));
        }
        hosts.retain(|host| !away.contains(host));
        Ok(hosts)
    }

    fn batch(&mut self, step: &'a Step, batch: &[Host], place: &Place<'a>, tally: &mut Tally) -> Flow {
        self.outputs.retain(|(id, _), _| !step.contains(*id));
        let (done, open) = self.partition_done(step, batch, place)?;
        if place.hosts.is_some() && open.is_empty() {
            return self.verify(step, &done, place);
        }
        self.still(step, place)?;
        let mut inside = place.without(done.iter().copied());
        inside.left_out.extend(self.frames.iter().skip(place.outside_always.unwrap_or(0)).flat_map(|it| &it.gone));
        let last_always =
            self.units_in(step.always(), &inside).map(|unit| self.history.commands[unit.command].began).max();
        let has_failure =
            self.units_in(step.members(), &inside).any(|it| !self.history.commands[it.command].fate.is_done());
        // the judge does not follow the undo of a restart
        let has_restart = || step.and_inside().iter().any(|it| it.body == Body::Restart);
        let is_open = has_failure
            || !self.is_finished(step, place)
            || place.redo > Redo::Nothing && self.may_have_undone() && has_restart();
        if last_always.is_some() && self.cannot_repeat(step, &inside) && is_open && self.guess() {
            return Err(Halt::Refused);
        }
        let may_be_cut_off = !step.always().is_empty()
            && self.processes().any(|it| it.ended < self.process.began && it.interrupted.is_some());
        if may_be_cut_off && is_open && self.guess() {
            self.recall_outputs(step, &inside);
            return self.always(step, &inside, Err(Halt::Refused));
        }
        let counts_hosts = step.keys.rolling.is_some() || step.keys.tolerate.is_some();
        self.frames.push(Frame {
            batch: if counts_hosts { open.clone() } else { Vec::new() },
            is_rolling: step.keys.rolling.is_some(),
            tally: tally.clone(),
            gone: BTreeSet::new(),
        });
        let released = self.released.len();
        let members = Place { released: inside.released.max(last_always), ..inside.clone() };
        let mut ended = self.members(step, &members).and_then(|()| self.check_result(step, &done, &open, &members));
        if place.released.is_none() {
            self.released.truncate(released);
        }
        let frame = self.frames.pop().expect("its own");
        let gone: Vec<Host> = frame.batch.iter().copied().filter(|host| frame.gone.contains(host)).collect();
        if matches!(ended, Ok(()) | Err(Halt::End(_))) && frame.tally.is_exceeded() && !gone.is_empty() {
            if let Err(Halt::End(ending)) = ended {
                self.hidden_end = Some(ending);
            }
            ended = Err(Halt::Failed(gone.clone()));
        }
        *tally = frame.tally;
        if step.keys.on_failure == Some(OnFailure::Undo) && place.hosts.is_some() && matches!(step.body, Body::Group(_))
        {
            ended = self.undo_failed_hosts(step, batch, gone, ended);
        }
        self.always(step, &inside, ended)
    }

    fn members(&mut self, step: &'a Step, place: &Place<'a>) -> Flow {
        match &step.body {
            Body::Group(group) if group.is_parallel => self.branches(&group.steps, place),
            Body::Use(steps) => {
                self.reach("use");
                self.steps(steps, place)
                    .or_else(|halt| if matches!(halt, Halt::End(Ending::Done)) { Ok(()) } else { Err(halt) })
            }
            _ => {
                self.reach("group");
                self.steps(step.members(), place)
            }
        }
    }

    /// Judges `done_when` and `verify` after the last step.
    fn check_result(&mut self, step: &'a Step, done: &[Host], open: &[Host], place: &Place<'a>) -> Flow {
        let outer = &self.frames[..self.frames.len() - 1];
        if outer.iter().skip(place.outside_always.unwrap_or(0)).any(Frame::has_failed) {
            return Ok(());
        }
        let stayed: Vec<Host> = open.iter().copied().filter(|host| self.takes_part(*host, place)).collect();
        let failed = self.failed_before(step, &stayed, place);
        let checked = if failed.is_empty() { Ok(()) } else { Err(Halt::Failed(failed)) }
            .and_then(|()| self.judge_done(step, &stayed, place, GuardKey::DoneAfter))
            .and_then(|()| self.verify(step, &[done, &stayed].concat(), place));
        let counts_hosts =
            self.frames.last().is_some_and(|frame| !frame.batch.is_empty()) || step.keys.on_failure.is_none();
        match checked {
            Err(Halt::Failed(hosts))
                if counts_hosts && self.tolerates(step, &hosts, place, &mut Tally::default())? =>
            {
                Ok(())
            }
            checked => checked,
        }
    }

    fn undo_failed_hosts(&mut self, step: &Step, batch: &[Host], mut hosts: Vec<Host>, ended: Flow) -> Flow {
        match &ended {
            Err(Halt::Failed(failed)) if !failed.is_empty() => {
                hosts.extend(failed.iter().filter(|host| batch.contains(host)));
            }
            Ok(()) | Err(Halt::End(_)) => {}
            Err(_) => hosts = batch.to_vec(),
        }
        let is_meant = |turn: &Turn| step.contains(turn.step) && turn.host.is_some_and(|host| hosts.contains(&host));
        match ended {
            Ok(()) | Err(Halt::End(_)) => self.undo(is_meant).and(ended),
            Err(halt) => Err(self.undo_after(halt, is_meant)),
        }
    }

    /// The units of some steps at a place.
    pub fn units_in<'s>(&'s self, steps: &'s [Step], place: &'s Place<'_>) -> impl Iterator<Item = &'s Unit> {
        let is_here = |turn: &Turn| steps.iter().any(|step| step.contains(turn.step)) && place.covers(turn);
        self.memory.units.iter().filter(move |(turn, _)| is_here(turn)).map(|(_, unit)| unit)
    }

    /// Whether a command of the group stands that must not run twice.
    fn cannot_repeat(&self, group: &Step, place: &Place<'_>) -> bool {
        self.units_in(group.members(), place).any(|unit| {
            let command = &self.history.commands[unit.command];
            let is_once = self.step(command.line.step).change().is_some_and(|change| change.rerun == Rerun::Never);
            is_once && command.fate.is_done() && unit.undo != UndoState::Undone
        })
    }

    fn is_before_first_change(&self) -> bool {
        let mut own = self.history.commands.iter().filter(|it| self.history.run_of(it) == self.process.run);
        own.all(|it| it.began > self.now)
    }

    fn always(&mut self, group: &'a Step, place: &Place<'a>, mut ended: Flow) -> Flow {
        let has_taken_nothing = matches!(ended, Err(Halt::Refused)) && self.memory.units.is_empty();
        let may_have_taken_nothing = matches!(ended, Err(Halt::Sibling))
            && !group.always().is_empty()
            && self.units_in(group.members(), place).next().is_none();
        if matches!(ended, Err(Halt::Cut | Halt::Broken(_)))
            || has_taken_nothing
            || may_have_taken_nothing && self.is_before_first_change() && !self.guess()
        {
            return ended;
        }
        let began = self.units_in(group.members(), place).map(|unit| self.history.commands[unit.command].began);
        let due_since = began.max();
        let whole = place.turn(group.id, None);
        let was_stopped =
            if ended.is_ok() { self.memory.stopped.contains(&whole) } else { !self.memory.stopped.insert(whole) };
        let place = Place {
            may_repeat: was_stopped,
            outside_always: Some(self.frames.len()),
            in_branch: false,
            released: None,
            due_since,
            ..place.clone()
        };
        for step in group.always() {
            self.reach(if ended.is_ok() { "always" } else { "always, after a stop" });
            self.reach_rule(Rule::AlwaysRuns);
            self.frames.push(Frame::default());
            let grounds = self.grounds.len();
            let after = self.steps(from_ref(step), &place);
            self.grounds.truncate(grounds);
            self.frames.pop();
            ended = match (ended, after) {
                (_, Err(halt @ (Halt::Cut | Halt::Broken(_)))) => return Err(halt),
                (Err(Halt::End(ending)), Err(halt)) => {
                    self.hidden_end = Some(ending);
                    Err(halt)
                }
                (Ok(()) | Err(Halt::Sibling), Err(halt)) | (_, Err(halt @ Halt::Unknown)) => Err(halt),
                (ended, _) => ended,
            };
        }
        ended
    }

    /// Walks the branches one after the other, each from the same start.
    fn branches(&mut self, branches: &'a [Step], place: &Place<'a>) -> Flow {
        self.reach("parallel_steps");
        let start = (self.now, self.frames.clone(), self.grounds.len());
        let presumed_outside = std::mem::take(&mut self.presumed_gone);
        let mut joined = self.frames.clone();
        let mut grounds = Vec::new();
        let backups_before = self.backups.clone();
        let mut backups = Vec::new();
        let mut has_lost_data = false;
        let mut halts = Vec::new();
        let mut presumed = BTreeSet::new();
        let mut end: Moment = self.now;
        for branch in branches {
            self.now = start.0;
            self.frames.clone_from(&start.1);
            halts.extend(self.steps(from_ref(branch), &Place { in_branch: true, ..place.clone() }).err());
            if let Some(Halt::Broken(violation)) = halts.last() {
                return Err(violation.clone().into());
            }
            end = end.max(self.now);
            grounds.extend(self.grounds.drain(start.2..));
            // a branch does not rest on the backup of another
            let own = std::mem::replace(&mut self.backups, backups_before.clone());
            has_lost_data |= !own.starts_with(&backups_before);
            backups.extend(own.into_iter().filter(|backup| !backups_before.contains(backup)));
            for (all, own) in joined.iter_mut().zip(&self.frames) {
                all.gone.extend(own.gone.difference(&self.presumed_gone));
                all.tally.failed.extend(&own.tally.failed);
            }
            presumed.append(&mut self.presumed_gone);
        }
        self.now = end;
        self.grounds.extend(grounds);
        if has_lost_data {
            self.backups.clear();
        }
        self.backups.extend(backups);
        presumed.retain(|host| joined.iter().all(|frame| !frame.gone.contains(host)));
        for frame in &mut joined {
            frame.gone.extend(&presumed);
        }
        let too_many =
            joined.iter().rfind(|frame| !frame.is_rolling && !frame.batch.is_empty() && frame.tally.is_exceeded());
        halts.extend(too_many.map(|frame| Halt::Failed(frame.tally.failed.iter().copied().collect())));
        self.frames = joined;
        let has_no_cause =
            !presumed.is_empty() || !halts.is_empty() && halts.iter().all(|it| matches!(it, Halt::Sibling));
        self.presumed_gone = &presumed_outside | &presumed;
        if has_no_cause && !place.in_branch && !halts.iter().any(|it| matches!(it, Halt::Cut)) {
            return Err(Rule::AsWritten.broken("a branch stops, though no other has failed", branches[0].id).into());
        }
        halts.into_iter().reduce(worse).map_or(Ok(()), Err)
    }

    /// Stands before each start in a branch. Another branch may have failed by now, or lost a host.
    pub fn may_be_stopped_by_sibling(&mut self, place: &Place<'_>) -> Flow {
        let has_failures = || {
            let mut commands = self.history.commands.iter().filter(|it| it.began < self.process.ended);
            commands.any(|it| it.fate != Fate::Succeeded) || !self.world().is_sound() || self.may_refuse()
        };
        if !place.in_branch || !has_failures() && self.memory.skipped.is_empty() {
            return Ok(());
        }
        let mut hosts: Vec<Host> =
            (0..=self.story.webs).map(Host).filter(|host| self.takes_part(*host, place)).collect();
        let tolerates = self.story.book.all_steps().iter().any(|it| it.keys.tolerate.or(it.keys.rolling).is_some());
        hosts.retain(|host| tolerates && self.may_fail(*host));
        match self.guess_among(2 + hosts.len()) {
            0 => Ok(()),
            1 => Err(Halt::Sibling),
            guess => {
                let host = hosts[guess - 2];
                let from = self.frames.iter().rposition(|frame| frame.batch.contains(&host)).unwrap_or(0);
                self.frames[from..].iter_mut().for_each(|frame| frame.gone.extend([host]));
                self.presumed_gone.insert(host);
                if self.has_batch_failed(place) { Ok(()) } else { self.may_be_stopped_by_sibling(place) }
            }
        }
    }

    fn may_fail(&self, host: Host) -> bool {
        let world = self.history.world(self.process.ended);
        self.history.commands.iter().any(|it| it.line.subject == host && it.fate != Fate::Succeeded)
            || world.sick.iter().any(|(_, on)| *on == host)
            || world.lost.iter().any(|(_, on, _)| *on == host)
            || self.memory.left.iter().any(|turn| turn.host == Some(host))
            || self.was_troubled(host)
            || self.was_troubled(Host::LB)
    }
}

/// The halt of a group, from those of two branches.
fn worse(one: Halt, other: Halt) -> Halt {
    match (one, other) {
        (Halt::Cut, _) | (_, Halt::Cut) => Halt::Cut,
        (Halt::Unknown, _) | (_, Halt::Unknown) => Halt::Unknown,
        (Halt::Failed(one), Halt::Failed(other)) => Halt::Failed([one, other].concat()),
        (Halt::Sibling | Halt::Refused, halt @ (Halt::Failed(_) | Halt::Refused)) | (halt, _) => halt,
    }
}
