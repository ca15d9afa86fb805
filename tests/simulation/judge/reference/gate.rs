//! Expects the question of a gate, once for each turn.

use super::memory::GuardKey;
use super::place::Place;
use super::read::Output;
use super::walk::{Flow, Halt, Walk};
use crate::judge::{Rule, Violation};
use crate::stage::person::PASSPHRASES;
use crate::story::book::{Argument, Body, Host, Step};

impl Walk<'_> {
    pub fn gate(&mut self, step: &Step, hosts: &[Host], place: &Place<'_>) -> Flow {
        self.reach(if step.body == Body::AskSecret { "secret" } else { "gate" });
        let turn = place.turn(step.id, None);
        let shown = match step.body {
            Body::Confirm(Some(gather)) => {
                self.grounds.extend(self.fact_of_reading(gather, None));
                Some(self.text_of(gather, None, place).ok_or(Halt::Failed(Vec::new()))?)
            }
            _ => None,
        };
        let is_asked = self.questions.iter().any(|question| question.step == Some(step.id));
        let covered: Vec<_> = hosts.iter().map(|host| (place.turn(step.id, Some(*host)), GuardKey::Gate)).collect();
        // a secret is not stored, and a host that is retried was not part of the question
        let may_ask_again = step.body == Body::AskSecret || !covered.iter().all(|it| self.memory.held.contains(it));
        let answer = match self.memory.answers.get(&turn).cloned() {
            Some(answer) if !(may_ask_again && is_asked && self.guess()) => answer,
            _ => {
                let answer = self.ask(step, shown.as_deref())?;
                self.may_be_cut(place)?;
                self.memory.answers.insert(turn, answer.clone());
                self.memory.held.extend(covered);
                answer
            }
        };
        if let Body::Choose(list) = step.body
            && !self.list_of(list)?.contains(&answer)
        {
            return Err(Rule::YesBindsWhatRuns.broken("an answer is not among the values", answer).into());
        }
        self.outputs.insert((step.id, None), Output::Text(answer));
        Ok(())
    }

    fn ask(&mut self, step: &Step, shown: Option<&str>) -> Flow<String> {
        let Some(position) = self.questions.iter().position(|question| question.step == Some(step.id)) else {
            return Err(match () {
                () if self.is_interrupted() && !self.guess() => Halt::Cut,
                () if self.may_refuse() && self.guess() => Halt::Failed(Vec::new()),
                () if self.may_refuse() => Halt::Refused,
                () => Rule::AsWritten.broken("a gate does not ask", step.id).into(),
            });
        };
        let question = self.questions[position];
        if question.asked < self.now {
            return Err(Rule::AsWritten.broken("a gate asks before its turn", step.id).into());
        }
        if let Some(shown) = shown {
            self.reach_rule(Rule::YesBindsWhatRuns);
            if !question.message.contains(shown) {
                return Err(Rule::YesBindsWhatRuns
                    .broken("a question shows another value than the run has", shown)
                    .into());
            }
        }
        self.questions.remove(position);
        self.wait_for(question.answered);
        match &question.answer {
            Some(answer) => Ok(answer.clone()),
            None if question.answered > self.process.ended => Err(Halt::Cut),
            None => Err(Halt::Declined),
        }
    }

    /// All commands that stand have got the same answer to a secret question.
    pub fn require_one_secret(&self) -> Result<(), Violation> {
        for (turn, unit) in &self.memory.units {
            let Some(Argument::Output(ask)) = self.step(turn.step).change().and_then(|it| it.argument) else {
                continue;
            };
            let command = &self.history.commands[unit.command];
            let mut answers = self.memory.answers.iter().filter(|(of, _)| of.step == ask).map(|(_, answer)| answer);
            let is_secret = PASSPHRASES.contains(&command.line.value.as_str()) && command.fate.is_done();
            let is_latest = answers.any(|answer| *answer == command.line.value);
            // an answer that no command has got does no harm
            let has_rival = self.memory.units.iter().any(|(other, unit)| {
                let rival = &self.history.commands[unit.command];
                self.step(other.step).change().and_then(|it| it.argument) == Some(Argument::Output(ask))
                    && rival.line.value != command.line.value
            });
            if is_secret && !is_latest && has_rival {
                return Err(Rule::YesBindsWhatRuns.broken("steps have run with different secrets", &command.line));
            }
        }
        Ok(())
    }
}
