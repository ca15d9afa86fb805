//! Walks steps in order, each over its items, batches and hosts, and decides what follows a failure.

use super::memory::Turn;
use super::place::{Place, Redo, Tally};
use super::walk::{Flow, Halt, Walk};
use crate::judge::Rule;
use crate::story::book::{Body, Host, Id, Loop, OnFailure, Selector, Step};

impl<'a> Walk<'a> {
    pub fn steps(&mut self, steps: &'a [Step], place: &Place<'a>) -> Flow {
        for step in steps {
            if self.has_batch_failed(place) {
                break;
            }
            let ended = self.one_step(step, place).or_else(|halt| {
                self.after_failure(step, place, halt)?;
                self.hidden_end.take().map_or(Ok(()), |ending| Err(Halt::End(ending)))
            });
            ended?;
        }
        Ok(())
    }

    fn one_step(&mut self, step: &'a Step, place: &Place<'a>) -> Flow {
        if !place.has_branches_around() {
            self.require_explained_until(self.now)?;
        }
        self.may_be_stopped_by_sibling(place)?;
        if self.has_batch_failed(place) {
            return Ok(());
        }
        self.outputs.retain(|(id, _), _| !step.contains(*id));
        if self.process.typed.skip.iter().any(|path| Id::parse(path) == Some(step.id)) {
            self.may_be_cut(place)?;
            self.memory.skipped.insert(step.id);
        }
        if self.memory.skipped.contains(&step.id) {
            self.reach("--skip");
            return Ok(());
        }
        let mut place = place.clone();
        place.around.push(step);
        place.hosts = if step.inherits_hosts() { step.keys.hosts.or(place.hosts) } else { None };
        let whole = place.turn(step.id, None);
        // hosts that a finished step has left behind need not be retried
        let has_left_hosts = self.memory.left.iter().any(|turn| step.contains(turn.step));
        if place.redo > Redo::Nothing && has_left_hosts && self.memory.finished.contains(&whole) && !self.guess() {
            place.redo = Redo::Nothing;
        }
        let hosts = self.hosts_of(step, &place);
        if place.hosts.is_some() && hosts.is_empty() {
            return Ok(());
        }
        match step.keys.each {
            None => self.batches(step, &hosts, &place, &mut Tally::of(step))?,
            Some(Loop::Items(count)) => self.items(step, &hosts, &place, Loop::written_items(count))?,
            Some(Loop::ItemsOf(gather)) => {
                let items = self.list_of(gather)?;
                self.items(step, &hosts, &place, items)?;
            }
            Some(Loop::Rounds { until, last }) => self.rounds(step, &hosts, &place, until, last)?,
        }
        if !self.memory.finished.contains(&whole) {
            self.may_be_cut(&place)?;
            self.memory.finished.insert(whole);
        }
        Ok(())
    }

    pub fn is_finished(&self, step: &Step, place: &Place<'_>) -> bool {
        let whole = place.turn(step.id, None);
        // its own loop lies inside it
        let item = if step.keys.each.is_none() { whole.item.clone() } else { None };
        self.memory.finished.contains(&Turn { item, ..whole })
    }

    pub fn resolve(&self, hosts: Option<Selector>) -> Vec<Host> {
        match hosts {
            None => Vec::new(),
            Some(Selector::Web) => (1..=self.story.webs).map(Host).collect(),
            Some(Selector::One(host)) => vec![host],
            Some(Selector::Picked(pick)) => self.picks.get(&pick).cloned().unwrap_or_default(),
        }
    }

    fn hosts_of(&self, step: &Step, place: &Place<'_>) -> Vec<Host> {
        let mut hosts = self.resolve(place.hosts);
        // a guard that names its hosts asks beyond its batch
        let asks_all = step.body == Body::Require && step.keys.hosts.is_some();
        hosts.retain(|host| self.takes_part(*host, place) || asks_all && !self.departed.contains(host));
        hosts
    }

    pub fn takes_part(&self, host: Host, place: &Place<'_>) -> bool {
        let mut frames = self.frames.iter().skip(place.outside_always.unwrap_or(0));
        !place.left_out.contains(&host) && frames.all(|frame| !frame.gone.contains(&host))
    }

    pub fn has_batch_failed(&self, place: &Place<'_>) -> bool {
        self.frames.iter().skip(place.outside_always.unwrap_or(0)).any(super::place::Frame::has_failed)
    }

    fn items(&mut self, step: &'a Step, hosts: &[Host], place: &Place<'a>, items: Vec<String>) -> Flow {
        self.reach("for_each");
        for (position, item) in items.into_iter().enumerate() {
            if position > 0 {
                self.may_be_stopped_by_sibling(place)?;
            }
            let hosts: Vec<Host> = hosts.iter().copied().filter(|host| self.takes_part(*host, place)).collect();
            if self.has_batch_failed(place) || place.hosts.is_some() && hosts.is_empty() {
                break;
            }
            let grounds = self.grounds.len();
            let ended = self.batches(step, &hosts, &Place { item: Some(item), ..place.clone() }, &mut Tally::of(step));
            self.grounds.truncate(grounds);
            ended?;
        }
        Ok(())
    }

    fn rounds(&mut self, step: &'a Step, all: &[Host], place: &Place<'a>, until: Id, last: u8) -> Flow {
        self.reach("repeat");
        let mut tally = Tally::of(step);
        let mut hosts = self.wanted(step, all)?;
        for round in 1.. {
            if round > 1 && !hosts.is_empty() {
                self.may_be_stopped_by_sibling(place)?;
                hosts.retain(|host| self.takes_part(*host, place));
            }
            if hosts.is_empty() || self.has_batch_failed(place) {
                break;
            }
            let mut place = place.without(all.iter().copied().filter(|host| !hosts.contains(host)));
            place.item = Some((round - 1).to_string());
            let grounds = self.grounds.len();
            let ended = self.batches(step, &hosts, &place, &mut tally);
            self.grounds.truncate(grounds);
            ended?;
            let has_left = |host: Host| {
                self.memory
                    .left
                    .iter()
                    .any(|turn| step.contains(turn.step) && turn.host == Some(host) && place.covers(turn))
            };
            hosts.retain(|host| !has_left(*host) && self.takes_part(*host, &place));
            let mut again = Vec::new();
            for host in hosts {
                if !self.is_last_round(step, host, &place, &(until, host, last.to_string()))? {
                    again.push(host);
                }
            }
            hosts = again;
            let was_retried = self.processes().any(|process| process.typed.retry_failed);
            if round % Loop::MOST_ROUNDS == 0 && !hosts.is_empty() && !(was_retried && round < 30 && self.guess()) {
                if self.tolerates(step, &hosts, &place, &mut tally)? {
                    break;
                }
                return Err(Halt::Failed(hosts));
            }
        }
        Ok(())
    }

    fn batches(&mut self, step: &'a Step, hosts: &[Host], place: &Place<'a>, tally: &mut Tally) -> Flow {
        if let Body::Group(_) | Body::Use(_) = step.body {
            return self.group(step, hosts, place, tally);
        }
        if hosts.is_empty() {
            return self.leaf(step, hosts, place);
        }
        let batches: Vec<&[Host]> = hosts.chunks(step.keys.rolling.unwrap_or(hosts.len())).collect();
        for (number, batch) in batches.iter().enumerate() {
            if number > 0 {
                self.reach("rolling");
                self.may_be_stopped_by_sibling(place)?;
            }
            if self.has_batch_failed(place) {
                break;
            }
            let mut batch: Vec<Host> = batch.to_vec();
            batch.retain(|host| number == 0 || self.takes_part(*host, place));
            self.leaf_without_failed_hosts(step, batch, place, tally)?;
        }
        Ok(())
    }

    fn leaf_without_failed_hosts(
        &mut self,
        step: &'a Step,
        mut hosts: Vec<Host>,
        place: &Place<'a>,
        tally: &mut Tally,
    ) -> Flow {
        let mut failed = self.failed_before(step, &hosts, place);
        loop {
            if !failed.is_empty() && !self.tolerates(step, &failed, place, tally)? {
                return Err(Halt::Failed(failed));
            }
            hosts.retain(|host| !failed.contains(host));
            if hosts.is_empty() {
                return Ok(());
            }
            failed = match self.leaf(step, &hosts, place) {
                Err(Halt::Failed(failed)) if !failed.is_empty() => failed,
                ended => return ended,
            };
        }
    }

    /// The hosts that have left at this step, and are not retried.
    pub fn failed_before(&mut self, step: &Step, hosts: &[Host], place: &Place<'_>) -> Vec<Host> {
        let mut failed = hosts.to_vec();
        failed.retain(|host| self.memory.left.contains(&place.turn(step.id, Some(*host))));
        if place.redo == Redo::UndoneAndFailed {
            for host in failed.drain(..) {
                self.memory.left.remove(&place.turn(step.id, Some(host)));
            }
        }
        self.note_failure(step, &failed);
        failed
    }

    fn leaf(&mut self, step: &'a Step, hosts: &[Host], place: &Place<'a>) -> Flow {
        let hosts = &self.wanted(step, hosts)?;
        if hosts.is_empty() && (place.hosts.is_some() || !self.holds_without_host(step)?) {
            return Ok(());
        }
        self.reach_rule(Rule::AsWritten);
        match step.body {
            Body::Change(_) | Body::Restart | Body::Backup => self.change(step, hosts, place),
            Body::Require => self.require(step, hosts, place),
            Body::Gather(_) => self.gather(step, hosts, place),
            Body::PickUsual(_) | Body::PickHighest(_) => self.pick(step),
            Body::Confirm(_) | Body::Choose(_) | Body::AskSecret | Body::Manual => self.gate(step, hosts, place),
            Body::End(ending) => {
                self.reach("end");
                Err(Halt::End(ending))
            }
            Body::Group(_) | Body::Use(_) => unreachable!("no leaf"),
        }
    }

    /// Whether the run goes on without hosts that have failed at a step. They then leave the innermost group that counts them, or
    /// else the group of the step.
    pub fn tolerates(&mut self, step: &Step, hosts: &[Host], place: &Place<'_>, own: &mut Tally) -> Flow<bool> {
        own.failed.extend(hosts);
        let counting = self.frames.iter().rposition(|frame| hosts.iter().all(|host| frame.batch.contains(host)));
        let mut is_tolerated = !own.is_exceeded();
        if !is_tolerated && let Some(position) = counting {
            let frame = &mut self.frames[position];
            frame.tally.failed.extend(hosts);
            is_tolerated = frame.is_rolling || !frame.tally.is_exceeded();
        }
        if !is_tolerated {
            return Ok(false);
        }
        self.may_be_cut(place)?;
        self.reach("tolerate");
        let from = counting.unwrap_or(self.frames.len().saturating_sub(1));
        self.frames[from..].iter_mut().for_each(|frame| frame.gone.extend(hosts));
        self.departed.extend(hosts);
        self.seen_since_leaving.retain(|fact| !hosts.contains(&fact.host()));
        self.memory.left.extend(hosts.iter().map(|host| place.turn(step.id, Some(*host))));
        Ok(true)
    }

    fn after_failure(&mut self, step: &'a Step, place: &Place<'a>, halt: Halt) -> Flow {
        let has_own_undo = matches!(step.body, Body::Group(_)) && step.keys.hosts.or(place.hosts).is_some();
        match (step.keys.on_failure, &halt) {
            (Some(OnFailure::Undo), _) if !has_own_undo => Err(self.undo_after(halt, |turn| step.contains(turn.step))),
            (Some(OnFailure::Continue), Halt::Failed(_) | Halt::Unknown) => {
                self.reach("on_failure: continue");
                self.has_failed = true;
                Ok(())
            }
            (_, Halt::Failed(hosts)) if !hosts.is_empty() && matches!(step.body, Body::Group(_)) => {
                // the other hosts must not pass a group that they have not finished
                let mut all = self.resolve(step.keys.hosts.or(place.hosts));
                all.retain(|host| self.takes_part(*host, place) && !hosts.contains(host));
                let is_tolerated = all.is_empty() && self.tolerates(step, hosts, place, &mut Tally::default())?;
                if is_tolerated { Ok(()) } else { Err(halt) }
            }
            _ => Err(halt),
        }
    }
}
