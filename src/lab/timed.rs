//! Commands and waits of faults and kits. Each ends at its time limit, or when it is cancelled.

use std::fs::File;
use std::io::{Read as _, Seek as _};
use std::process::Stdio;
use std::time::Duration;

use refloat_base::clock::{Clock as _, SystemClock};

use super::error::LabError;
use super::{Lab, files, power, scripts};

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
    /// Whether the output of commands is read.
    output: bool,
}

impl<'a> Limit<'a> {
    pub(super) fn new(time: Duration, cancelled: &'a dyn Fn() -> bool) -> Self {
        Self { clock: SystemClock::default(), time, cancelled, output: false }
    }

    /// Commands return their output, and not an empty text.
    pub(super) fn with_output(self) -> Self {
        Self { output: true, ..self }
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

    /// Runs a bash command on a host. Its background processes survive, unless it times out.
    pub(super) fn run(&self, lab: &Lab, host: &str, script: &str) -> Result<String, LabError> {
        let mut command = power::command_on(lab, host, &[])?;
        command.env("PATH", format!("/opt/lab/bin:{}", scripts::PATH));
        self.run_by(command, host, script)
    }

    /// Like [`Self::run`], through a program that runs its arguments on a host.
    pub(super) fn run_by(
        &self,
        mut command: std::process::Command,
        host: &str,
        script: &str,
    ) -> Result<String, LabError> {
        let failed = |stderr: String| LabError::Program { program: format!("the command on {host}"), stderr };
        let broken = |error: std::io::Error| failed(error.to_string());
        // a pipe would stay open for as long as a daemon that the command starts
        let mut output = tempfile::tempfile().map_err(broken)?;
        let mut errors = tempfile::tempfile().map_err(broken)?;
        let stdout = if self.output { output.try_clone().map_err(broken)?.into() } else { Stdio::null() };
        command.args(["setsid", "--wait", "bash", "-c", RUN]).env("REFLOAT_LAB_COMMAND", script);
        command.stdin(Stdio::piped()).stdout(stdout).stderr(errors.try_clone().map_err(broken)?);
        let mut child = command.spawn().map_err(broken)?;
        let in_time = self.allows(|| !matches!(child.try_wait(), Ok(None)));
        // closes the input, which kills a command that still runs
        let status = child.wait().map_err(broken)?;
        let read = |file: &mut File| {
            let mut bytes = Vec::new();
            file.rewind().and_then(|()| file.read_to_end(&mut bytes)).map(|_| bytes).map_err(broken)
        };
        if !in_time? {
            return Err(self.late("a command", format!("it was killed on {host}")));
        }
        if !status.success() {
            return Err(failed(format!("{status}: {}", files::tail(&read(&mut errors)?))));
        }
        Ok(String::from_utf8_lossy(&read(&mut output)?).into_owned())
    }

    /// Repeats a command until it succeeds.
    pub(super) fn until(&self, lab: &Lab, host: &str, script: &str) -> Result<String, LabError> {
        let mut last = None;
        loop {
            match self.run(lab, host, script) {
                Err(error @ LabError::Program { .. }) => last = Some(error),
                // the limit cut this attempt short, so the previous error is more useful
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
