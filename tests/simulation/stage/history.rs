//! What has happened on the hosts and at the terminal. The judge reads this, and nothing of the executor.

use std::collections::BTreeSet;
use std::fmt;
use std::time::Duration;

use refloat_event::{Event, EventKind, NoteCode, QuestionKind, Verdict};

use super::commands::CommandLine;
use super::person::Typed;
use super::world::World;
use crate::story::book::{Host, Id};

/// A position in [`History::moments`].
pub type Moment = usize;

#[derive(Default)]
pub struct History {
    pub moments: Vec<Happening>,
    pub processes: Vec<Process>,
    pub commands: Vec<Command>,
    pub questions: Vec<Question>,
    /// Each event that reached the journal, with its run and the last moment before it.
    pub journal: Vec<(String, Moment, Event)>,
    /// The files beside the journal.
    pub files: Vec<Vec<u8>>,
}

pub struct Happening {
    pub time: Duration,
    pub text: String,
    /// The world just after it.
    pub world: World,
}

/// One `refloat` process.
pub struct Process {
    pub typed: Typed,
    /// Empty if it has not got that far.
    pub run: String,
    pub is_colleague: bool,
    pub began: Moment,
    pub ended: Moment,
    /// When it was killed, or told to stop.
    pub interrupted: Option<Moment>,
    /// The hosts that were away, restarted or taken over while it ran.
    pub troubled: BTreeSet<Host>,
    /// Whether it has found a host locked by another run.
    pub met_lock: bool,
    /// The hosts that its run still had locked at its end.
    pub left_locked: Vec<Host>,
    pub exit: Exit,
    /// What it printed at its end.
    pub said: Vec<String>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Exit {
    Killed,
    /// It refused the command line, and opened no run.
    Rejected,
    /// It hung, panicked, or reported a bug.
    Crashed,
    Ended(Verdict),
    AllUndone,
    PartlyUndone,
    NothingUndone,
}

/// A command that has started on a host.
pub struct Command {
    pub line: CommandLine,
    pub process: usize,
    /// The key of its unit.
    pub key: String,
    pub host: Host,
    pub began: Moment,
    /// [`Moment::MAX`] while it runs.
    pub ended: Moment,
    pub fate: Fate,
    /// The processes that the host has told of its end.
    pub heard_by: Vec<usize>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Fate {
    Running,
    Succeeded,
    Failed,
    /// Its host went down under it.
    Lost {
        has_effect: bool,
    },
}

impl Fate {
    pub fn is_done(self) -> bool {
        matches!(self, Self::Succeeded | Self::Lost { has_effect: true })
    }
}

/// What the command with this index prints.
pub fn output_of(command: usize) -> String {
    format!("lease-{command}")
}

pub struct Question {
    pub process: usize,
    pub kind: QuestionKind,
    pub step: Option<Id>,
    pub message: String,
    /// `None` for a no, and if the process did not live to hear it.
    pub answer: Option<String>,
    pub asked: Moment,
    pub answered: Moment,
}

impl History {
    pub fn world(&self, moment: Moment) -> &World {
        &self.moments[moment].world
    }

    /// When a run has last begun again from new readings.
    pub fn started_over(&self, run: &str) -> Option<Moment> {
        let mut own = self.journal.iter().filter(|(of, ..)| of == run);
        let last =
            own.rfind(|(.., event)| matches!(event.kind, EventKind::Noted { note: Some(NoteCode::StartedOver), .. }));
        last.map(|(_, moment, _)| *moment)
    }

    /// When the journal has got the start of a command. Its host may hear of it much later.
    pub fn announced(&self, command: &Command) -> Moment {
        let is_start = |event: &Event| matches!(&event.kind, EventKind::UnitsStarted { units } if units.iter().any(|unit| command.key.starts_with(&unit.key.to_string())));
        self.journal.iter().find(|(.., event)| is_start(event)).map_or(command.began, |(_, moment, _)| *moment)
    }

    pub fn run_of(&self, command: &Command) -> &str {
        &self.processes[command.process].run
    }
}

impl fmt::Display for History {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        for Happening { time, text, .. } in &self.moments {
            writeln!(f, "{:9.3}  {}", time.as_secs_f64(), text.replace('\n', "\n             "))?;
        }
        if std::env::var_os("JOURNAL").is_some() {
            for (_, moment, event) in &self.journal {
                writeln!(f, "{moment:9}  {}", serde_json::to_string(event).expect("JSON"))?;
            }
        }
        Ok(())
    }
}
