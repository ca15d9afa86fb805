//! Runs refloat inside a lab's network as a person would, and agrees to its questions at a terminal.

use std::fs::File;
use std::io::{self, BufRead as _, BufReader, Write as _};
use std::os::unix::process::CommandExt as _;
use std::path::{Path, PathBuf};
use std::process::Child;
use std::time::Duration;

use rustix::fs::{Mode, OFlags};
use rustix::process::{Pid, Signal, kill_process};
use rustix::pty::{OpenptFlags, grantpt, openpt, ptsname, unlockpt};

use crate::base::clock::{Clock as _, SystemClock};
use crate::base::process;
use crate::event::{Answer, Event, EventKind, QuestionKind, StepOutcome};
use crate::exec::Expects;
use crate::lab::{Lab, LabError};

use super::record::Ended;

const POLL: Duration = Duration::from_millis(100);
/// The time limit of one command. A step and its undo may each wait six minutes for a lost host.
const LIMIT: Duration = Duration::from_mins(15);
/// How long a command may take to end after SIGTERM.
const GRACE: Duration = Duration::from_secs(10);

/// The program under test.
pub struct Program<'a> {
    /// Its file.
    pub path: PathBuf,
    /// All of its environment, besides the credentials of the lab.
    pub env: Vec<(&'static str, String)>,
    /// Whether the user has cancelled.
    pub is_cancelled: &'a (dyn Fn() -> bool + Sync),
}

/// Why an outage cannot be played to its end.
#[derive(Debug, thiserror::Error)]
pub(super) enum Halt {
    #[error(transparent)]
    Lab(#[from] LabError),
    #[error("cannot run refloat")]
    Io(#[from] io::Error),
    #[error("refloat did not end within {} s; see {}", LIMIT.as_secs(), .0)]
    Late(String),
    #[error("refloat printed no diagnosis: {0}")]
    NoDiagnosis(Ended, #[source] serde_json::Error),
    #[error("before any fault, {0}")]
    Unfit(&'static str),
    #[error("cancelled")]
    Cancelled,
}

/// A command that runs. It is ended when this is dropped.
pub(super) struct Running<'a> {
    program: &'a Program<'a>,
    child: Child,
    clock: SystemClock,
    keyboard: Option<File>,
    output: BufReader<File>,
    /// The part of a line that is written so far.
    line: Vec<u8>,
    /// The answer to the open question.
    answer: Option<String>,
    ended: Ended,
}

impl<'a> Running<'a> {
    /// Starts a command. Its journal is in `folder`, and so is its output, as `name.json` and `name.log`.
    pub(super) fn start(
        program: &'a Program<'a>,
        lab: &Lab,
        (folder, name): (&Path, &str),
        args: &[String],
        at_terminal: bool,
    ) -> Result<Self, Halt> {
        let enter = lab.enter();
        let (nsenter, options) = enter.split_first().ok_or_else(|| LabError::NotUp { dir: lab.dir().to_owned() })?;
        let output = format!("{name}.json");
        let mut command = process::blocking(nsenter);
        command.args(options).arg(&program.path).args(args).args(["--output", "json", "--state"]);
        command.arg(folder.join("state")).env_clear().envs(program.env.clone()).envs(lab.env()?);
        command.stdout(File::create(folder.join(&output))?).stderr(File::create(folder.join(format!("{name}.log")))?);
        let mut keyboard = None;
        if at_terminal {
            let (keys, terminal) = terminal()?;
            command.stdin(terminal);
            keyboard = Some(keys);
        }
        Ok(Self {
            program,
            output: BufReader::new(File::open(folder.join(&output))?),
            // Ctrl-C is for this process
            child: command.process_group(0).spawn()?,
            clock: SystemClock::default(),
            keyboard,
            line: Vec::new(),
            answer: None,
            ended: Ended { output, ..Ended::default() },
        })
    }

    /// Answers questions until a step has changed something, and returns that step; `None` when the command has ended.
    pub(super) fn next_change(&mut self) -> Result<Option<String>, Halt> {
        loop {
            let status = self.child.try_wait()?;
            while self.output.read_until(b'\n', &mut self.line)? > 0 && self.line.ends_with(b"\n") {
                let event = serde_json::from_slice::<Event>(&std::mem::take(&mut self.line));
                match event.map(|event| event.kind) {
                    Ok(EventKind::Asked { expects, question_key, .. }) => {
                        let is_takeover = question_key.is_some_and(|key| key.kind == QuestionKind::Takeover);
                        self.answer = Some(if is_takeover { Expects::GO } else { expects.as_str() }.to_owned());
                    }
                    Ok(EventKind::Answered { step, answer, .. }) => {
                        // a takeover confirms no loss
                        let given = self.answer.take().filter(|text| answer == Answer::Accepted && text != Expects::GO);
                        self.ended.answers.extend(given.map(|text| (step, text)));
                    }
                    Ok(EventKind::StepClosed { step, outcome: StepOutcome::Changed, .. }) => return Ok(Some(step)),
                    _ => {}
                }
            }
            if let Some(status) = status {
                (self.ended.exit, self.ended.seconds) = (status.code(), self.clock.elapsed().as_secs_f64());
                return Ok(None);
            }
            if (self.program.is_cancelled)() {
                return Err(Halt::Cancelled);
            }
            if self.clock.elapsed() > LIMIT {
                return Err(Halt::Late(self.ended.output.clone()));
            }
            if let (Some(answer), Some(keyboard)) = (&self.answer, &mut self.keyboard) {
                // again and again: refloat discards what is typed before its prompt, and may have ended already
                let _ = keyboard.write_all(format!("{answer}\n").as_bytes());
            }
            std::thread::sleep(POLL);
        }
    }

    /// Answers questions until the command has ended.
    pub(super) fn wait(mut self) -> Result<Ended, Halt> {
        while self.next_change()?.is_some() {}
        Ok(std::mem::take(&mut self.ended))
    }
}

impl Drop for Running<'_> {
    fn drop(&mut self) {
        let clock = SystemClock::default();
        if matches!(self.child.try_wait(), Ok(None)) {
            // so that it closes its connections
            let _ = kill_process(Pid::from_child(&self.child), Signal::TERM);
        }
        while matches!(self.child.try_wait(), Ok(None)) {
            if clock.elapsed() > GRACE {
                let _ = self.child.kill();
            }
            std::thread::sleep(POLL);
        }
    }
}

/// A new terminal: its keyboard, which never blocks, and the end that a program reads.
fn terminal() -> io::Result<(File, File)> {
    let keyboard = openpt(OpenptFlags::RDWR | OpenptFlags::NOCTTY | OpenptFlags::CLOEXEC)?;
    grantpt(&keyboard)?;
    unlockpt(&keyboard)?;
    rustix::fs::fcntl_setfl(&keyboard, OFlags::NONBLOCK)?;
    let name = ptsname(&keyboard, Vec::new())?;
    let terminal = rustix::fs::open(name.as_c_str(), OFlags::RDWR | OFlags::NOCTTY | OFlags::CLOEXEC, Mode::empty())?;
    Ok((keyboard.into(), terminal.into()))
}
