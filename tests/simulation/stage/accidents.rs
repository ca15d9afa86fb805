//! Lets the accidents of a story happen, each once and at its moment.

use std::sync::Arc;
use std::time::Duration;

use refloat_event::{Event, EventKind};
use refloat_exec::CancelLevel;
use refloat_journal::EventRow;
use tokio::time::sleep;

use super::commands::{CommandLine, Verb};
use super::history::Fate;
use super::{Stage, State, process};
use crate::story::book::{Host, Id};
use crate::story::{Accident, Blow, Failure, Trigger, WorldChange};

/// Shorter than any request waits for a lost connection.
const BLIP: Duration = Duration::from_secs(2);
const REBOOT: Duration = Duration::from_secs(20);

/// No story writes so much, unless refloat goes round in circles.
const MOST_EVENTS: usize = 1000;

/// The accidents that are still to come. Their numbers count down.
#[derive(Default)]
pub struct Accidents {
    failures: Vec<Failure>,
    moves: Vec<(u8, WorldChange)>,
    blows: Vec<(Trigger, Blow)>,
}

/// Whether a count has run out. If not, it goes down by one.
fn is_due(count: &mut u8) -> bool {
    let is_due = *count == 0;
    *count = count.saturating_sub(1);
    is_due
}

impl Accidents {
    pub fn new(all: &[Accident]) -> Self {
        let mut accidents = Self::default();
        for accident in all {
            match *accident {
                Accident::CommandFails(failure) => accidents.failures.push(failure),
                Accident::WorldMoves { gap, change } => accidents.moves.push((gap, change)),
                Accident::Strikes { at, blow } => accidents.blows.push((at, blow)),
            }
        }
        accidents
    }

    pub fn failure_of(&mut self, line: &CommandLine) -> Option<Failure> {
        let due = self.failures.extract_if(.., |failure| {
            let is_meant = (failure.step, failure.host) == (line.step, line.subject) && line.verb != Verb::SaveAgain;
            is_meant && failure.is_of_undo == (line.verb == Verb::Revert) && is_due(&mut failure.after)
        });
        due.last()
    }

    /// The blows that a write of the journal brings, each with its delay.
    fn blows_at(&mut self, events: &[Event]) -> Vec<(Trigger, Blow)> {
        let opened = events.iter().find_map(|event| match &event.kind {
            EventKind::StepOpened { step, .. } => Id::parse(step),
            _ => None,
        });
        let due = self.blows.extract_if(.., |(at, _)| {
            if at.step.is_some() && at.step == opened && is_due(&mut at.after) {
                at.step = None;
            }
            at.step.is_none() && is_due(&mut at.writes)
        });
        due.collect()
    }
}

impl State {
    /// A question is open, or no process runs.
    pub(super) fn pass_gap(&mut self) {
        let due: Vec<_> = self.accidents.moves.extract_if(.., |(gap, _)| is_due(gap)).collect();
        for (_, change) in due {
            self.world.apply(change);
            self.note(format!("the world moves: {} on {}: {:?}", change.step, change.host, change.kind));
        }
    }

    /// Tells the judge that the processes which run now may have lost touch with a host.
    pub(super) fn trouble(&mut self, host: Host) {
        for process in self.alive.keys() {
            self.history.processes[*process].troubled.insert(host);
        }
    }
}

impl Stage {
    /// Whether a process lives to write these rows of its run.
    pub(super) fn lets_write(self: &Arc<Self>, process: usize, rows: &[EventRow]) -> bool {
        let events: Vec<Event> = rows.iter().map(|row| serde_json::from_str(&row.json).expect("an event")).collect();
        let mut state = self.state.lock();
        if let Some(EventKind::RunOpened(header)) = events.first().map(|event| &event.kind) {
            state.history.processes[process].run = header.run.to_string();
        }
        assert!(state.history.journal.len() < MOST_EVENTS || !state.alive.contains_key(&process), "it does not end");
        let is_target = state.alive.contains_key(&process) && !state.history.processes[process].is_colleague;
        let blows = if is_target { state.accidents.blows_at(&events) } else { Vec::new() };
        let strike_with_delay = |state: &mut State, delay| {
            for (_, blow) in blows.iter().filter(|(at, _)| at.delay == delay) {
                self.strike(state, process, *blow);
            }
        };
        strike_with_delay(&mut state, None);
        let is_alive = state.alive.contains_key(&process);
        if is_alive {
            let run = state.history.processes[process].run.clone();
            let now = state.now();
            state.history.journal.extend(events.into_iter().map(|event| (run.clone(), now, event)));
        }
        strike_with_delay(&mut state, Some(0));
        for (at, blow) in blows {
            if let Some(delay @ 1..) = at.delay {
                self.after(Duration::from_millis(delay.into()), move |stage, state| stage.strike(state, process, blow));
            }
        }
        is_alive
    }

    fn after(self: &Arc<Self>, delay: Duration, act: impl FnOnce(&Arc<Self>, &mut State) + Send + 'static) {
        let stage = Arc::clone(self);
        tokio::spawn(async move {
            sleep(delay).await;
            act(&stage, &mut stage.state.lock());
        });
    }

    fn strike(self: &Arc<Self>, state: &mut State, process: usize, blow: Blow) {
        let Some(signals) = state.alive.get(&process).cloned() else { return };
        let now = state.note(format!("accident: {blow:?}"));
        if matches!(blow, Blow::Kill | Blow::CtrlC | Blow::HangUp) {
            state.history.processes[process].interrupted.get_or_insert(now);
        }
        match blow {
            Blow::Kill => {
                state.alive.remove(&process);
                signals.killed.notify_one();
            }
            Blow::CtrlC => drop(signals.canceller.at_least(CancelLevel::NoNewWork)),
            Blow::HangUp => drop(signals.canceller.at_least(CancelLevel::Leave)),
            Blow::Blip(host) => self.cut_off(state, host, Some(BLIP)),
            Blow::Outage(host) => {
                state.trouble(host);
                self.cut_off(state, host, None);
            }
            Blow::Reboot(host) => self.reboot(state, host),
            Blow::Amnesia(host) => {
                state.runner(host).forget_everything();
                self.reboot(state, host);
            }
            Blow::Colleague { takes_over } => {
                let run = takes_over.then(|| state.history.processes[process].run.clone());
                tokio::spawn(process::run_colleague(Arc::clone(self), run));
            }
        }
    }

    /// Ends the connections to a host, and refuses new ones for a time, or until it is mended.
    fn cut_off(self: &Arc<Self>, state: &mut State, host: Host, time: Option<Duration>) {
        let runner = state.runner(host);
        runner.is_up = false;
        runner.drops += 1;
        let drops = runner.drops;
        if let Some(time) = time {
            self.after(time, move |_, state| state.runner(host).is_up |= state.runner(host).drops == drops);
        }
        self.host_changed.notify_waiters();
    }

    fn reboot(self: &Arc<Self>, state: &mut State, host: Host) {
        state.trouble(host);
        state.runner(host).boots += 1;
        for index in 0..state.history.commands.len() {
            let command = &state.history.commands[index];
            if command.host == host && command.fate == Fate::Running {
                let has_effect = (usize::from(command.line.step.0) + index).is_multiple_of(2);
                state.settle_command(index, Fate::Lost { has_effect }, has_effect);
            }
        }
        self.cut_off(state, host, Some(REBOOT));
    }
}
