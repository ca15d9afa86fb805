//! Runs programs on this machine that print a secret or an inventory.

use std::io::{self, Read};
use std::process::{Child, ExitStatus};
use std::sync::mpsc;
use std::time::Duration;

use rustix::process::{Pid, Signal, kill_process};

use refloat_base::process::{self, ProgramError};

/// The timeout, long enough for a program that asks the user for a passphrase.
pub const TIMEOUT: Duration = Duration::from_mins(2);
/// The most that is read of each stream.
const MAX_MIB: u64 = 64;

pub struct FinishedProgram {
    program: String,
    pub status: ExitStatus,
    pub stdout: Vec<u8>,
    pub stderr: String,
}

impl FinishedProgram {
    /// Its standard output if it succeeded. That is never part of the error.
    pub fn success(self) -> Result<Vec<u8>, ProgramError> {
        if self.status.success() {
            return Ok(self.stdout);
        }
        let last_line = self.stderr.lines().last().unwrap_or_default().to_owned();
        Err(ProgramError::Failed { program: self.program, status: self.status, last_line })
    }
}

/// Runs a program and returns its standard output.
pub fn output(words: &[String]) -> Result<Vec<u8>, ProgramError> {
    let (program, arguments) = words.split_first().ok_or(ProgramError::Empty)?;
    run(process::blocking(program).args(arguments), TIMEOUT)?.success()
}

/// Runs a command to its end, or kills it after the timeout.
pub fn run(command: &mut std::process::Command, timeout: Duration) -> Result<FinishedProgram, ProgramError> {
    let program = command.get_program().display().to_string();
    let child = command.spawn().map_err(|error| ProgramError::Io(program.clone(), error))?;
    let pid = Pid::from_child(&child);
    let name = program.clone();
    let (sender, ended) = mpsc::channel();
    std::thread::spawn(move || sender.send(wait(child, name)));
    let Ok(finished) = ended.recv_timeout(timeout) else {
        let _ = kill_process(pid, Signal::KILL);
        return Err(ProgramError::Timeout { program, seconds: timeout.as_secs() });
    };
    finished.map_err(|error| ProgramError::Io(program, error))
}

fn wait(mut child: Child, program: String) -> io::Result<FinishedProgram> {
    let stderr = child.stderr.take();
    let stderr = std::thread::spawn(move || read(stderr));
    let stdout = read(child.stdout.take()).inspect_err(|_| drop(child.kill()));
    let status = child.wait()?;
    let stdout = stdout?;
    let stderr = stderr.join().unwrap_or_else(|panic| std::panic::resume_unwind(panic))?;
    Ok(FinishedProgram { program, status, stdout, stderr: String::from_utf8_lossy(&stderr).into_owned() })
}

fn read(stream: Option<impl Read>) -> io::Result<Vec<u8>> {
    let mut bytes = Vec::new();
    let limit = MAX_MIB << 20;
    if let Some(stream) = stream
        && stream.take(limit + 1).read_to_end(&mut bytes)? as u64 > limit
    {
        return Err(io::Error::other(format!("its output exceeds {MAX_MIB} MiB")));
    }
    Ok(bytes)
}
