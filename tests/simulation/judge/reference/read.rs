//! The steps and keys that only read: guards, `gather`, `pick` and `when`, and the outputs that they leave.

use std::slice::from_ref;

use super::evidence::Fact;
use super::memory::{GuardKey, Turn, UndoState};
use super::place::{Place, Redo};
use super::walk::{Flow, Halt, Walk};
use crate::stage::history::output_of;
use crate::stage::world::Effect;
use crate::story::book::{Body, Check, Condition, Host, Id, Reading, Selector, Step};
use crate::story::yaml::NOTHING;

#[derive(Clone, Debug)]
pub enum Output {
    /// The variant that a `gather` has read.
    Read(u8),
    /// What a command has printed, or a person has answered.
    Text(String),
    /// The command has taken effect, and nobody has seen what it printed.
    Lost,
    Failed,
}

impl Walk<'_> {
    /// The host whose output of a step counts for this one.
    pub fn source(&self, of: Id, host: Option<Host>) -> Option<Host> {
        let around = self.story.book.all_steps().into_iter().filter(|step| step.contains(of));
        match self.resolve(around.filter_map(|step| step.keys.hosts).next_back())[..] {
            _ if matches!(self.step(of).body, Body::Choose(_) | Body::AskSecret) => None,
            [only] => Some(only),
            _ => host,
        }
    }

    pub fn output(&self, of: Id, host: Option<Host>) -> Option<Output> {
        self.outputs.get(&(of, self.source(of, host))).cloned()
    }

    /// Takes the outputs of a group's steps from the earlier processes, without a walk.
    pub fn recall_outputs(&mut self, group: &Step, place: &Place<'_>) {
        let is_here = |turn: &Turn| group.members().iter().any(|step| step.contains(turn.step)) && place.covers(turn);
        for (turn, unit) in self.memory.units.iter().filter(|(turn, _)| is_here(turn)) {
            let output = match self.history.commands[unit.command].fate.is_done() {
                true if unit.is_marked => Output::Lost,
                true => Output::Text(output_of(unit.command)),
                false => Output::Failed,
            };
            self.outputs.insert((turn.step, turn.host), output);
        }
        for (turn, variant) in self.memory.readings.iter().filter(|(turn, _)| is_here(turn)) {
            self.outputs.insert((turn.step, turn.host), Output::Read(*variant));
        }
        for (turn, answer) in self.memory.answers.iter().filter(|(turn, _)| is_here(turn)) {
            self.outputs.insert((turn.step, None), Output::Text(answer.clone()));
        }
    }

    pub fn reading_of(&self, gather: Id) -> Reading {
        let Body::Gather(reading) = self.step(gather).body else { unreachable!("`validate` knows its output") };
        reading
    }

    /// The text of an output in a command or question; `None` if it is unknown, so that the step fails.
    pub fn text_of(&mut self, of: Id, host: Option<Host>, place: &Place<'_>) -> Option<String> {
        let output = self.output(of, host);
        // a step that the group has not reached or finished may be null or unknown
        let is_unsure = place.outside_always.is_some() || self.memory.skipped.contains(&of);
        match output {
            Some(Output::Read(variant)) => Some(self.reading_of(of).word(of, variant)),
            Some(Output::Text(text)) => Some(text),
            Some(Output::Failed) if !is_unsure => None,
            Some(Output::Lost | Output::Failed) if self.guess() => None,
            None if is_unsure && self.guess() => None,
            Some(Output::Lost | Output::Failed) | None => Some(NOTHING.to_owned()),
        }
    }

    pub fn list_of(&self, gather: Id) -> Flow<Vec<String>> {
        match self.output(gather, None) {
            Some(Output::Read(variant)) => Ok(self.reading_of(gather).list(gather, variant)),
            _ => Err(Halt::Failed(Vec::new())),
        }
    }

    fn holds(&mut self, step: &Step, host: Option<Host>) -> Flow<bool> {
        let Some(condition) = step.keys.when else { return Ok(true) };
        self.reach("when");
        let (Condition::Usual(of) | Condition::Changed(of)) = condition;
        match (condition, self.output(of, host)) {
            (_, Some(Output::Read(variant))) => Ok(variant == 0),
            (_, Some(Output::Text(_) | Output::Lost)) => Ok(true),
            (Condition::Usual(_), Some(Output::Failed)) => Err(Halt::Failed(Vec::new())),
            (_, None) if self.story.book.is_in_always(step.id) && self.guess() => Err(Halt::Failed(Vec::new())),
            (_, None) | (Condition::Changed(_), Some(Output::Failed)) => Ok(false),
        }
    }

    pub fn holds_without_host(&mut self, step: &Step) -> Flow<bool> {
        self.holds(step, None)
    }

    /// The hosts for which `when` holds.
    pub fn wanted(&mut self, step: &Step, hosts: &[Host]) -> Flow<Vec<Host>> {
        let mut wanted = Vec::new();
        for host in hosts {
            if self.holds(step, Some(*host))? {
                wanted.push(*host);
            }
        }
        Ok(wanted)
    }

    /// Whether a host may give no answer to a step.
    fn may_be_silent(&mut self, step: &Step, host: Host) -> bool {
        let runs_on_lb = step.change().is_some_and(|change| change.runs_on_lb);
        self.process.troubled.contains(&if runs_on_lb { Host::LB } else { host }) && self.guess()
    }

    /// Whether a guard holds on a host. In a finished step, one that has held stands.
    fn guard_holds(&mut self, step: &Step, key: GuardKey, host: Host, place: &Place<'_>, now: bool) -> bool {
        let has_held = self.memory.held.contains(&(place.turn(step.id, Some(host)), key));
        // an undo may have taken away what a step or a guard has found in place
        let is_judged_anew = matches!(key, GuardKey::DoneBefore | GuardKey::Require)
            && place.redo > Redo::Nothing
            && self.may_have_undone();
        if has_held && (self.is_finished(step, place) && !is_judged_anew || !now && !self.guess()) {
            return true;
        }
        now && !self.may_be_silent(step, host)
    }

    /// Judges a guard on some hosts, and keeps what it establishes.
    fn judge(&mut self, step: &Step, key: GuardKey, hosts: &[Host], place: &Place<'_>, check: Check) -> Flow {
        let mut failed = Vec::new();
        for host in hosts.iter().copied() {
            let effect = check.change().map(|change| (change, host, place.item_text()));
            let now = match &effect {
                Some(effect) => self.world().effects.contains(effect),
                None => !self.world().sick.contains(&(step.id, host)),
            };
            let held = (place.turn(step.id, Some(host)), key);
            if self.guard_holds(step, key, host, place, now) {
                if !self.memory.held.contains(&held) {
                    self.may_be_cut(place)?;
                    self.memory.held.insert(held);
                }
                let fact = effect.map_or(Fact::Healthy(step.id, host), Fact::Kept);
                if self.departed.contains(&host) {
                    self.seen_since_leaving.push(fact.clone());
                }
                if step.body == Body::Require || step.and_inside().iter().any(|it| it.change().is_some()) {
                    self.grounds.push(fact);
                }
            } else {
                self.memory.held.remove(&held);
                failed.push(host);
            }
        }
        if failed.is_empty() { Ok(()) } else { Err(Halt::Failed(failed)) }
    }

    pub fn require(&mut self, step: &Step, hosts: &[Host], place: &Place<'_>) -> Flow {
        self.reach("require");
        self.judge(step, GuardKey::Require, hosts, place, Check::Healthy)
    }

    pub fn verify(&mut self, step: &Step, hosts: &[Host], place: &Place<'_>) -> Flow {
        let Some(check) = step.keys.verify else { return Ok(()) };
        self.reach("verify");
        self.judge(step, GuardKey::Verify, hosts, place, check)
    }

    pub fn judge_done(&mut self, step: &Step, hosts: &[Host], place: &Place<'_>, key: GuardKey) -> Flow {
        step.keys.done_when.map_or(Ok(()), |change| self.judge(step, key, hosts, place, Check::Effect(change)))
    }

    /// Splits hosts into those on which `done_when` holds before the step, and the others. A group that has begun is not done.
    pub fn partition_done(&mut self, step: &Step, hosts: &[Host], place: &Place<'_>) -> Flow<(Vec<Host>, Vec<Host>)> {
        let Some(change) = step.keys.done_when else { return Ok((Vec::new(), hosts.to_vec())) };
        let mut done = Vec::new();
        let mut open = Vec::new();
        for host in hosts.iter().copied() {
            let own = |unit: &&super::memory::Unit| self.history.commands[unit.command].line.subject == host;
            let has_begun = self.units_in(step.members(), place).filter(own).any(|unit| unit.undo != UndoState::Undone);
            let was_done = self.memory.held.contains(&(place.turn(step.id, Some(host)), GuardKey::DoneBefore));
            let now = self.world().effects.contains(&(change, host, place.item_text()));
            let is_doubtful = now && !was_done && self.units_in(step.members(), place).next().is_some();
            if has_begun || is_doubtful && self.guess() {
                open.push(host);
                continue;
            }
            match self.judge_done(step, &[host], place, GuardKey::DoneBefore) {
                Ok(()) => {
                    self.reach("done_when");
                    done.push(host);
                }
                Err(Halt::Failed(_)) => open.push(host),
                Err(halt) => return Err(halt),
            }
        }
        Ok((done, open))
    }

    /// Judges an earlier guard again, on all its hosts.
    pub fn still(&mut self, step: &Step, place: &Place<'_>) -> Flow {
        let Some(guard) = step.keys.still.map(|id| self.step(id)) else { return Ok(()) };
        self.reach("still");
        let hosts = self.resolve(guard.keys.hosts);
        let fails =
            hosts.iter().any(|host| self.world().sick.contains(&(guard.id, *host)) || self.may_be_silent(guard, *host));
        // a resume need not ask it before a group that it only passes through
        let was_entered = !step.members().is_empty() && self.processes().count() > 1;
        let may_pass = was_entered
            && (self.is_finished(step, place) || self.units_in(std::slice::from_ref(step), place).next().is_some());
        if fails && (!may_pass || self.guess()) { Err(Halt::Failed(Vec::new())) } else { Ok(()) }
    }

    pub fn is_last_round(&mut self, step: &Step, host: Host, place: &Place<'_>, until: &Effect) -> Flow<bool> {
        let turn = place.turn(step.id, Some(host));
        let now = self.world().effects.contains(until) && !self.may_be_silent(step, host);
        let next = place.item.as_ref().and_then(|index| Some((index.parse::<u8>().ok()? + 1).to_string()));
        let mut lines = self.commands.iter().map(|index| &self.history.commands[*index].line);
        let seems_last = !lines.any(|line| step.contains(line.step) && Some(&line.item) == next.as_ref());
        let was_repeated =
            self.units_in(from_ref(step), place).any(|it| self.history.commands[it.command].process == self.index);
        match self.memory.rounds.get(&turn).copied() {
            Some(before) if before == now || self.guess_likely(!was_repeated || before == seems_last) => Ok(before),
            _ => {
                self.may_be_cut(place)?;
                self.memory.rounds.insert(turn, now);
                Ok(now)
            }
        }
    }

    pub fn gather(&mut self, step: &Step, hosts: &[Host], place: &Place<'_>) -> Flow {
        self.reach("gather");
        let has_undone =
            self.may_have_undone() || self.memory.units.values().any(|unit| unit.undo == UndoState::Undone);
        let stands = self.is_finished(step, place) && !(has_undone && place.redo > Redo::Nothing);
        let mut failed = Vec::new();
        for host in hosts.iter().copied() {
            let turn = place.turn(step.id, Some(host));
            let now = self.world().reading(step.id, host);
            let output = match self.memory.readings.get(&turn).copied() {
                Some(before) if stands || before != now && !self.guess() => Output::Read(before),
                _ if self.may_be_silent(step, host) => {
                    failed.push(host);
                    Output::Failed
                }
                _ => {
                    self.memory.readings.insert(turn, now);
                    Output::Read(now)
                }
            };
            self.outputs.insert((step.id, Some(host)), output);
        }
        if failed.is_empty() { Ok(()) } else { Err(Halt::Failed(failed)) }
    }

    pub fn pick(&mut self, step: &Step) -> Flow {
        self.reach("pick");
        let (Body::PickUsual(gather) | Body::PickHighest(gather)) = step.body else { unreachable!("a pick") };
        let mut readings = Vec::new();
        for host in self.resolve(Some(Selector::Web)) {
            let Some(Output::Read(variant)) = self.output(gather, Some(host)) else {
                return Err(Halt::Failed(Vec::new()));
            };
            readings.push((host, variant));
        }
        let is_highest = matches!(step.body, Body::PickHighest(_));
        let wanted = if is_highest { readings.iter().map(|(_, variant)| *variant).max() } else { Some(0) };
        let picked = readings.into_iter().filter(|(_, variant)| Some(*variant) == wanted).map(|(host, _)| host);
        self.picks.insert(step.id, picked.take(if is_highest { 1 } else { usize::MAX }).collect());
        Ok(())
    }
}
