//! Faults that take time: commands and waits. Each ends at its time limit, or when it is cancelled.

use std::io::{Read as _, Seek as _};
use std::process::Stdio;
use std::time::Duration;

use crate::base::clock::{Clock as _, SystemClock};

use super::error::LabError;
use super::{Lab, files, power};

const RUN: &str = include_str!("assets/run.sh");

/// The pause between two looks at a command or at the clock.
const TICK: Duration = Duration::from_millis(10);
/// The pause between two attempts of a command.
const AGAIN: Duration = Duration::from_millis(250);

/// A time limit that has begun.
pub(super) struct Limit<'a> {
    clock: SystemClock,
    time: Duration,
    cancelled: &'a dyn Fn() -> bool,
}

impl<'a> Limit<'a> {
    pub(super) fn new(time: Duration, cancelled: &'a dyn Fn() -> bool) -> Self {
        Self { clock: SystemClock::default(), time, cancelled }
    }

    /// Waits for a condition. False if the time is over first.
    fn allows(&self, mut done: impl FnMut() -> bool) -> Result<bool, LabError> {
        while !done() {
            if (self.cancelled)() {
                return Err(LabError::Fault { why: "cancelled".to_owned() });
            }
            if self.clock.elapsed() >= self.time {
                return Ok(false);
            }
            std::thread::sleep(TICK);
        }
        Ok(true)
    }

    fn late(&self, what: &'static str, detail: String) -> LabError {
        LabError::Late { what, seconds: self.time.as_secs(), detail }
    }

    /// Lets all of the time pass.
    pub(super) fn sleep(&self) -> Result<(), LabError> {
        self.allows(|| false).map(drop)
    }

    /// Runs a bash command on a host. What it leaves running in the background stays, unless it is late.
    pub(super) fn run(&self, lab: &Lab, host: &str, script: &str) -> Result<(), LabError> {
        let failed = |stderr: String| LabError::Program { program: format!("the command on {host}"), stderr };
        let broken = |error: std::io::Error| failed(error.to_string());
        // a pipe would stay open for as long as a daemon that the command starts
        let mut errors = tempfile::tempfile().map_err(broken)?;
        let mut command = power::command_on(lab, host, &["setsid", "--wait", "bash", "-c", RUN])?;
        command.env("REFLOAT_LAB_COMMAND", script);
        command.stdin(Stdio::piped()).stdout(Stdio::null()).stderr(errors.try_clone().map_err(broken)?);
        let mut child = command.spawn().map_err(broken)?;
        let in_time = self.allows(|| !matches!(child.try_wait(), Ok(None)));
        // closes the input, which kills a command that still runs
        let status = child.wait().map_err(broken)?;
        let mut said = Vec::new();
        errors.rewind().and_then(|()| errors.read_to_end(&mut said)).map_err(broken)?;
        if !in_time? {
            return Err(self.late("a command", format!("it was killed on {host}")));
        }
        if status.success() { Ok(()) } else { Err(failed(format!("{status}: {}", files::tail(&said)))) }
    }

    /// Repeats a command until it succeeds.
    pub(super) fn until(&self, lab: &Lab, host: &str, script: &str) -> Result<(), LabError> {
        let mut last = None;
        loop {
            match self.run(lab, host, script) {
                Err(error @ LabError::Program { .. }) => last = Some(error),
                // the limit has cut this attempt short, so the one before says more
                Err(late @ LabError::Late { .. }) => {
                    return Err(last.map_or(late, |error| self.late("a command", error.to_string())));
                }
                ended => return ended,
            }
            let next = self.clock.elapsed() + AGAIN;
            if !self.allows(|| self.clock.elapsed() >= next)? {
                return Err(self.late("a command", last.map(|error| error.to_string()).unwrap_or_default()));
            }
        }
    }
}
