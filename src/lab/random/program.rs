//! Runs refloat inside a lab's network as a person would, and answers its questions at a terminal.

use std::fs::File;
use std::io::{self, BufRead as _, BufReader, Write as _};
use std::os::unix::process::CommandExt as _;
use std::path::{Path, PathBuf};
use std::process::Child;
use std::time::Duration;

use indexmap::IndexMap;
use rustix::fs::{Mode, OFlags};
use rustix::process::{Pid, Signal, kill_process, kill_process_group};
use rustix::pty::{OpenptFlags, grantpt, openpt, ptsname, unlockpt};

use crate::{Lab, LabError};
use refloat_base::clock::{Clock as _, SystemClock};
use refloat_base::exit::Exit;
use refloat_base::process;
use refloat_base::words::last_segment;
use refloat_event::{Event, EventKind, GateAnswer, NoteCode, QuestionKind, StepOutcome};
use refloat_exec::ExpectedAnswer;

use super::act::{How, Moment};
use super::record::{Ended, Told};
use super::stored::CHANGING;

const POLL: Duration = Duration::from_millis(100);
/// The same while an interruption is near: a step may take only a few milliseconds.
const ALERT: Duration = Duration::from_millis(1);
/// The delay before an answer is typed again. Any sooner, it could reach the next question.
const AGAIN: Duration = Duration::from_secs(1);
/// The time limit of one command. A step and its undo may each wait six minutes for a lost host.
const LIMIT: Duration = Duration::from_mins(15);
/// The time that a command may take to end after SIGTERM.
const GRACE: Duration = Duration::from_secs(10);

/// The program under test.
pub struct ProgramUnderTest<'a> {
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
    #[error("cannot read the journal")]
    Journal(#[from] refloat_journal::JournalError),
    #[error("refloat did not end within {} s; see {}", LIMIT.as_secs(), .0)]
    Late(String),
    #[error("refloat printed no diagnosis: {0}")]
    NoDiagnosis(Box<Ended>, #[source] serde_json::Error),
    #[error("refloat crashed: {0}")]
    Crashed(Box<Ended>),
    #[error("before any fault, {0}")]
    Unfit(&'static str),
    #[error("before any fault, `write` fails on {0}")]
    NoWrite(String, #[source] Option<LabError>),
    #[error("before any fault, no process `{1}` runs on {0}; set `process`")]
    NoProcess(String, String),
    #[error("cancelled")]
    Cancelled,
}

impl Halt {
    /// Whether refloat is at fault, and not the lab or the drill.
    pub(super) fn is_refloat(&self) -> bool {
        matches!(self, Self::Late(_) | Self::NoDiagnosis(..) | Self::Crashed(_))
    }
}

/// Chooses the person's answers to the questions of one command.
struct Typist {
    /// The answers of the drill, by the id of the step. They may be secrets, so no record has them.
    given: IndexMap<String, Vec<String>>,
    /// The answer to the open question, and whether it is the person's consent.
    answer: Option<(String, bool)>,
    /// The text of that question.
    message: String,
}

impl Typist {
    /// Chooses the answer to a question. `kind` is unknown if an earlier version asks.
    fn asked(&mut self, step: &str, kind: Option<QuestionKind>, expects: &str, ended: &mut Ended) {
        let id = last_segment(step);
        self.answer = match (kind, self.given.get(id)) {
            // a takeover confirms no loss
            (Some(QuestionKind::Takeover), _) => Some((ExpectedAnswer::GO.to_owned(), false)),
            (Some(QuestionKind::Wait), _) => Some((ExpectedAnswer::STOP.to_owned(), false)),
            (Some(QuestionKind::Gate), Some(all)) => {
                let turn = ended.asked.entry(id.to_owned()).or_default();
                *turn += 1;
                all.iter().cycle().nth(*turn - 1).map(|text| (text.clone(), text == expects))
            }
            // a confirmation that is asked again has its own word, and a doubt has `go`
            (Some(QuestionKind::Recheck), _) => Some((expects.to_owned(), !expects.starts_with(ExpectedAnswer::GO))),
            // any other question of refloat itself confirms no loss, such as the one before each duty
            _ => Some((
                expects.to_owned(),
                expects != ExpectedAnswer::GO && kind.is_none_or(|kind| kind == QuestionKind::Gate),
            )),
        };
    }

    fn answered(&mut self, step: String, answer: GateAnswer, ended: &mut Ended) {
        let consent = self.answer.take().filter(|(_, is_consent)| *is_consent && answer == GateAnswer::Accepted);
        let told = || Told { step: step.clone(), text: std::mem::take(&mut self.message), is_loss: false };
        ended.told.extend(consent.is_some().then(told));
        ended.answers.extend(consent.map(|(text, _)| (step, text)));
    }
}

/// A command that runs. It is ended when this is dropped.
pub(super) struct Running<'a> {
    program: &'a ProgramUnderTest<'a>,
    child: Child,
    clock: SystemClock,
    keyboard: Option<File>,
    output: BufReader<File>,
    /// The part of a line that is written so far.
    line: Vec<u8>,
    typist: Typist,
    /// The time at which to type the answer to the open question.
    due: Duration,
    /// The time that the person waits for a step to end, and the start of that wait.
    patience: Option<Duration>,
    since: Duration,
    /// The pending interruption.
    interruption: Option<(Moment, How)>,
    /// Whether a step that can change hosts has begun.
    is_at_work: bool,
    /// Whether each step so far has left the hosts as they were.
    is_reading: bool,
    ended: Ended,
}

impl<'a> Running<'a> {
    /// Starts a command. Its journal is in `folder`, and so is its output, as `name.json` and `name.log`. With
    /// `answers`, it has a terminal.
    pub(super) fn start(
        program: &'a ProgramUnderTest<'a>,
        lab: &Lab,
        (folder, name): (&Path, &str),
        args: &[String],
        answers: Option<IndexMap<String, Vec<String>>>,
    ) -> Result<Self, Halt> {
        let enter = lab.enter();
        let (nsenter, options) = enter.split_first().ok_or_else(|| LabError::NotUp { dir: lab.dir().to_owned() })?;
        let output = format!("{name}.json");
        let mut command = process::blocking(nsenter);
        command.args(options).arg(&program.path).args(args).args(["--output", "json", "--state"]);
        command.arg(folder.join("state")).env_clear().envs(program.env.clone()).envs(lab.env()?);
        let path = program.env.iter().filter(|(name, _)| *name == "PATH").map(|(_, path)| format!(":{path}"));
        command.env("PATH", format!("{}{}", lab.programs().display(), path.collect::<String>()));
        command.stdout(File::create(folder.join(&output))?).stderr(File::create(folder.join(format!("{name}.log")))?);
        let mut keyboard = None;
        if answers.is_some() {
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
            typist: Typist { given: answers.unwrap_or_default(), answer: None, message: String::new() },
            due: Duration::ZERO,
            patience: None,
            since: Duration::ZERO,
            interruption: None,
            is_at_work: false,
            is_reading: true,
            ended: Ended { output, ..Ended::default() },
        })
    }

    /// From now on, presses Ctrl-C twice if no step ends within `patience`: a step may wait for a lost host for hours.
    pub(super) fn cancel_after(&mut self, patience: Duration) {
        (self.patience, self.since) = (Some(patience), self.clock.elapsed());
    }

    pub(super) fn interrupt_at(&mut self, moment: Moment, how: How) {
        self.interruption = Some((moment, how));
    }

    /// Interrupts the command if this is the moment.
    fn reach(&mut self, now: &Moment) {
        let Some((_, how)) = self.interruption.take_if(|(moment, _)| moment == now) else { return };
        let pid = Pid::from_child(&self.child);
        // it may just have ended
        let _ = match how {
            How::CtrlC => kill_process(pid, Signal::INT),
            How::KillRefloat => kill_process(pid, Signal::KILL),
            How::LoseLaptop => kill_process_group(pid, Signal::KILL),
        };
        self.ended.interrupted = Some(how);
        self.ended.cancelled |= how == How::CtrlC;
    }

    fn cancel(&mut self) {
        for _ in 0..2 {
            // it may just have ended
            let _ = kill_process(Pid::from_child(&self.child), Signal::INT);
            // two signals at once count as one
            std::thread::sleep(AGAIN);
        }
        (self.patience, self.ended.cancelled) = (None, true);
    }

    /// Answers questions until a step has changed something, and returns that step; `None` when the command has ended.
    pub(super) fn next_change(&mut self) -> Result<Option<String>, Halt> {
        loop {
            let status = self.child.try_wait()?;
            while self.output.read_until(b'\n', &mut self.line)? > 0 && self.line.ends_with(b"\n") {
                let event = serde_json::from_slice::<Event>(&std::mem::take(&mut self.line));
                if let Some(step) = event.ok().and_then(|event| self.hear(event.kind)) {
                    return Ok(Some(step));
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
            if self.patience.is_some_and(|patience| self.clock.elapsed() > self.since + patience) {
                self.cancel();
            }
            let due = if self.clock.elapsed() >= self.due { self.typist.answer.as_ref() } else { None };
            if let (Some((answer, _)), Some(keyboard)) = (due, &mut self.keyboard) {
                self.due = self.clock.elapsed() + AGAIN;
                // repeatedly: refloat discards input before its prompt, and may have ended already
                let _ = keyboard.write_all(format!("{answer}\n").as_bytes());
            }
            let is_near = self.interruption.as_ref().is_some_and(|(moment, _)| moment.is_near());
            std::thread::sleep(if is_near { ALERT } else { POLL });
        }
    }

    /// Takes note of an event, and returns its step if that has changed something.
    fn hear(&mut self, event: EventKind) -> Option<String> {
        match event {
            EventKind::RunOpened(opened) => self.ended.run = opened.run.to_string(),
            EventKind::RunClosed(closed) => self.ended.next = closed.next.iter().map(ToString::to_string).collect(),
            EventKind::Asked { step, message, expects, question_key, .. } => {
                self.typist.message = message.to_string();
                self.typist.asked(&step, question_key.map(|key| key.kind), expects.as_str(), &mut self.ended);
                self.due = Duration::ZERO;
            }
            EventKind::Answered { step, answer, .. } => self.typist.answered(step, answer, &mut self.ended),
            EventKind::Noted { step, note: Some(NoteCode::LossAccepted { hosts }), .. } => {
                let step = step.unwrap_or_default();
                self.ended.told.pop_if(|told| told.step == step);
                self.ended.told.push(Told { step, text: hosts.join(" "), is_loss: true });
            }
            EventKind::StepOpened { step, action, hosts, items, .. } if !hosts.is_empty() && items != Some(0) => {
                if self.ended.interrupted.is_none() {
                    self.ended.step = step;
                }
                self.is_at_work |= CHANGING.contains(&action.as_str());
                if self.is_at_work && action == "wait" {
                    self.reach(&Moment::After(0));
                }
            }
            // from here on, Ctrl-C lets the step finish; any sooner, a race would decide
            EventKind::UnitsStarted { units } => {
                if self.is_at_work {
                    self.reach(&Moment::After(0));
                }
                self.reach(&Moment::During(last_segment(&units.first()?.unit.step).to_owned()));
            }
            EventKind::StepClosed { step, outcome, .. } => {
                self.since = self.clock.elapsed();
                self.is_reading &= matches!(outcome, StepOutcome::Ok | StepOutcome::Skipped { .. });
                if self.is_reading {
                    self.ended.only_read = self.since.saturating_sub(POLL);
                }
                if outcome == StepOutcome::Changed {
                    self.ended.has_changed = true;
                    self.interruption.iter_mut().for_each(|(moment, _)| moment.count_change());
                    return Some(step);
                }
            }
            _ => {}
        }
        None
    }

    /// Answers questions until the command has ended.
    pub(super) fn wait(mut self) -> Result<Ended, Halt> {
        while self.next_change()?.is_some() {}
        let ended = std::mem::take(&mut self.ended);
        if ended.is(Exit::Bug) || (ended.exit.is_none() && !ended.cancelled && ended.interrupted.is_none()) {
            Err(Halt::Crashed(Box::new(ended)))
        } else {
            Ok(ended)
        }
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

#[cfg(test)]
mod tests {
    use super::*;

    /// The answers typed at these questions, and their record.
    fn typed(questions: &[(&str, QuestionKind, &str)]) -> (Vec<String>, Ended) {
        let given = [("key".to_owned(), vec!["first".to_owned(), "second".to_owned()])].into();
        let mut typist = Typist { given, answer: None, message: String::new() };
        let mut ended = Ended::default();
        let mut all = Vec::new();
        for (step, kind, expects) in questions {
            typist.asked(step, Some(*kind), expects, &mut ended);
            all.push(typist.answer.clone().unwrap().0);
            typist.answered((*step).to_owned(), GateAnswer::Accepted, &mut ended);
        }
        (all, ended)
    }

    #[test]
    fn given_answers_take_turns_and_stay_out_of_the_record() {
        let (all, ended) = typed(&[("unseal/key", QuestionKind::Gate, "a string"); 3]);
        assert_eq!(all, ["first", "second", "first"]);
        assert_eq!((ended.answers.len(), ended.asked["key"]), (0, 3));
    }

    #[test]
    fn only_consent_is_recorded() {
        let (all, ended) = typed(&[
            ("key", QuestionKind::Takeover, "go or stop"),
            ("fence", QuestionKind::Duty, "duty"),
            ("agree", QuestionKind::Gate, "yes"),
        ]);
        assert_eq!(all, ["go", "duty", "yes"]);
        assert_eq!(ended.answers.keys().collect::<Vec<_>>(), ["agree"]);
    }
}
