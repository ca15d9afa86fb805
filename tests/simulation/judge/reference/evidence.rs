//! What a change rests on. That must still be true when it starts, unless a person was told and has said yes.

use refloat_event::{EventKind, QuestionKind, UnitStart};

use super::place::Place;
use super::read::Output;
use super::walk::{Flow, Walk};
use crate::judge::Rule;
use crate::stage::commands::Verb;
use crate::stage::history::Command;
use crate::stage::world::{Effect, World};
use crate::story::book::{Argument, Body, Condition, Host, Id, Loop, Selector, Step};

#[derive(Clone, Debug, PartialEq)]
pub enum Fact {
    Healthy(Id, Host),
    /// `verify` or `done_when` has seen this effect.
    Kept(Effect),
    /// A `gather` has read this variant.
    Reads(Id, Host, u8),
    /// The list of a `gather` has this item.
    Offers(Id, Host, String),
    /// A `gather` has read no higher value on another host.
    Highest(Id, Host),
    /// The copy of a backup has all writes.
    Saved(Id, Host),
}

impl Fact {
    pub fn host(&self) -> Host {
        let (Self::Healthy(_, host)
        | Self::Kept((_, host, _))
        | Self::Reads(_, host, _)
        | Self::Offers(_, host, _)
        | Self::Highest(_, host)
        | Self::Saved(_, host)) = self;
        *host
    }

    /// The step that has established it.
    fn step(&self) -> Id {
        let (Self::Healthy(step, _)
        | Self::Kept((step, ..))
        | Self::Reads(step, ..)
        | Self::Offers(step, ..)
        | Self::Highest(step, _)
        | Self::Saved(step, _)) = self;
        *step
    }

    fn if_outdated(&self) -> &'static str {
        match self {
            Self::Healthy(..) => "a change starts, though an earlier guard no longer holds",
            Self::Kept(_) => "a change starts, though the result of an earlier step is gone",
            Self::Reads(..) => "a change rests on a reading that has changed",
            Self::Offers(..) => "a change rests on an item that is no longer listed",
            Self::Highest(..) => "a change rests on a pick that would differ",
            Self::Saved(..) => "a change without undo starts, though the backup lacks writes",
        }
    }
}

impl Walk<'_> {
    fn is_true(&self, fact: &Fact, world: &World) -> bool {
        match fact {
            Fact::Healthy(guard, host) => !world.sick.contains(&(*guard, *host)),
            Fact::Kept(effect) => !world.lost.contains(effect),
            Fact::Reads(gather, host, variant) => world.reading(*gather, *host) == *variant,
            Fact::Offers(gather, host, item) => {
                self.reading_of(*gather).list(*gather, world.reading(*gather, *host)).contains(item)
            }
            Fact::Highest(gather, host) => {
                (1..=self.story.webs).all(|other| world.reading(*gather, Host(other)) <= world.reading(*gather, *host))
            }
            Fact::Saved(backup, host) => !world.unsaved.contains(&(*backup, *host)),
        }
    }

    pub fn fact_of_reading(&self, gather: Id, host: Option<Host>) -> Option<Fact> {
        let Output::Read(variant) = self.output(gather, host)? else { return None };
        Some(Fact::Reads(gather, self.source(gather, host)?, variant))
    }

    /// The readings that have decided on a command, each with the word of the command that comes from it.
    fn sources_of<'c>(&self, step: &Step, command: &'c Command, place: &Place<'_>) -> Vec<(Fact, Option<&'c str>)> {
        let line = &command.line;
        let host = Some(line.subject);
        let mut all = Vec::new();
        if let Some(Condition::Usual(gather)) = step.keys.when {
            all.extend(self.fact_of_reading(gather, host).map(|fact| (fact, None)));
        }
        if let Some(Argument::Output(of)) = step.change().and_then(|change| change.argument) {
            let fact = match self.step(of).body {
                Body::Choose(list) => self.source(list, None).map(|host| Fact::Offers(list, host, line.value.clone())),
                _ => self.fact_of_reading(of, host),
            };
            all.extend(fact.map(|fact| (fact, Some(line.value.as_str()))));
        }
        for around in &place.around {
            // an item that a group has begun is finished, since its own work may take it from the list
            let has_begun = |it: &Command| {
                it.began < command.began
                    && it.line.step != step.id
                    && around.contains(it.line.step)
                    && self.history.run_of(it) == self.process.run
                    && (it.line.item == place.item_text() || it.line.verb == Verb::Restart)
            };
            if let Some(Loop::ItemsOf(list)) = around.keys.each
                && !self.history.commands.iter().any(has_begun)
            {
                let fact = self.source(list, None).map(|host| Fact::Offers(list, host, place.item_text()));
                // the command of a restart has no item
                all.extend(fact.map(|fact| (fact, (step.body != Body::Restart).then_some(line.item.as_str()))));
            }
        }
        if let Some(Selector::Picked(pick)) = place.hosts {
            match self.step(pick).body {
                Body::PickUsual(gather) => all.push((Fact::Reads(gather, line.subject, 0), None)),
                Body::PickHighest(gather) => all.push((Fact::Highest(gather, line.subject), None)),
                _ => unreachable!("a pick"),
            }
        }
        all
    }

    /// Whether the run has worked on the host of a fact since, so that the fact may be about a stage that is over.
    /// Before a loss that counts only for the result of a step, after a restart.
    fn is_over(&self, fact: &Fact, command: &Command, is_loss: bool) -> bool {
        let history = self.history;
        let steps = self.story.book.all_steps();
        let is_later =
            |id: Id| steps.iter().skip_while(|step| step.id != fact.step()).skip(1).any(|step| step.id == id);
        let is_its_host = |host: Host| host == fact.host() || matches!(fact, Fact::Highest(..)) && host != Host::LB;
        let mut work = history.commands.iter().filter(|it| {
            history.run_of(it) == self.process.run
                && it.began < command.began
                && is_later(it.line.step)
                && (is_its_host(it.host) || is_its_host(it.line.subject))
        });
        if is_loss {
            // the data of that backup is gone, and no later copy could have it
            if matches!(fact, Fact::Saved(_, host) if *host != command.line.subject) {
                return work.any(|it| it.line.step == command.line.step && it.fate.is_done());
            }
            let is_result =
                self.step(fact.step()).body != Body::Require && matches!(fact, Fact::Healthy(..) | Fact::Kept(_));
            return is_result && work.any(|it| it.line.verb == Verb::Restart);
        }
        let mut tasks = self.memory.answers.keys().filter(|turn| self.step(turn.step).body == Body::Manual);
        // a command that never arrived may have run, as far as the run can know
        let may_have_run = history.journal.iter().any(|(run, moment, event)| {
            let EventKind::UnitsStarted { units } = &event.kind else { return false };
            let is_there = |unit: &UnitStart| {
                Host::parse(unit.unit.host()) == Some(fact.host()) && Id::parse(&unit.unit.step).is_some_and(is_later)
            };
            *run == self.process.run
                && *moment < self.process.began
                && self.was_troubled(fact.host())
                && units.iter().any(is_there)
        });
        may_have_run
            || work.any(|it| matches!(it.line.verb, Verb::Change | Verb::Restart))
            || tasks.any(|turn| is_later(turn.step))
    }

    pub fn require_evidence(&mut self, step: &Step, command: &Command, place: &Place<'_>) -> Flow {
        let history = self.history;
        let is_loss = self.story.book.is_destructive && matches!(&step.body, Body::Change(change) if !change.has_undo);
        let backups = if is_loss { &self.backups[..] } else { &[] };
        let counts = |fact: &&Fact| !self.departed.contains(&fact.host()) || self.seen_since_leaving.contains(fact);
        let grounds = self.grounds.iter().chain(backups).filter(counts);
        let grounds = grounds.map(|fact| (fact.clone(), None));
        let mut all: Vec<(Fact, Option<&str>)> =
            self.sources_of(step, command, place).into_iter().chain(grounds).collect();
        all.retain(|(fact, _)| !self.is_over(fact, command, is_loss));
        if !all.is_empty() && history.world(command.began).moves > 0 {
            self.reach_rule(Rule::EvidenceHasItsMoment);
        }
        for (fact, word) in all.iter().filter(|(fact, _)| !self.is_true(fact, history.world(command.began))) {
            let mut yeses = history.questions.iter().filter(|question| {
                history.processes[question.process].run == self.process.run
                    && question.kind == QuestionKind::Recheck
                    && question.answer.is_some()
                    && question.answered < command.began
                    && !self.is_true(fact, history.world(question.asked))
            });
            let detail = format!("{}: {fact:?}", command.line);
            if yeses.clone().next().is_none() {
                return Err(Rule::EvidenceHasItsMoment.broken(fact.if_outdated(), detail).into());
            }
            if word.is_some_and(|word| !yeses.any(|question| question.message.contains(word))) {
                return Err(Rule::YesBindsWhatRuns
                    .broken("a command has a value that its question did not show", detail)
                    .into());
            }
        }
        Ok(())
    }
}
