//! The exit code and the output of a finished command.

use std::process::{Command, Output};

#[derive(Debug)]
pub struct CommandOutput {
    /// `None` if a signal ended the command.
    pub code: Option<i32>,
    pub out: String,
    pub err: String,
}

impl CommandOutput {
    /// Panics unless both streams are UTF-8.
    #[track_caller]
    pub fn of(output: &Output) -> Self {
        let [Ok(out), Ok(err)] = [&output.stdout, &output.stderr].map(|bytes| String::from_utf8(bytes.clone())) else {
            panic!("not UTF-8: {output:?}");
        };
        Self { code: output.status.code(), out, err }
    }

    pub fn success(&self) -> bool {
        self.code == Some(0)
    }

    /// Standard output, then standard error.
    pub fn all(&self) -> String {
        format!("{}{}", self.out, self.err)
    }

    /// Asserts the exit code, and that the output contains these words.
    #[track_caller]
    pub fn is(&self, code: i32, words: &str) {
        assert!(self.code == Some(code) && self.all().contains(words), "not {code} with {words:?}: {self:?}");
    }
}

pub trait Capture {
    /// Runs the command to its end.
    fn capture(&mut self) -> CommandOutput;
}

impl Capture for Command {
    #[track_caller]
    fn capture(&mut self) -> CommandOutput {
        CommandOutput::of(&self.output().expect("the program starts"))
    }
}

/// Metrics without their label `inventory`, which each series must have.
#[track_caller]
pub fn without_inventory(metrics: &str) -> String {
    let line = |line: &str| {
        if line.starts_with('#') {
            return format!("{line}\n");
        }
        let (before, label) = line.split_once(",inventory=\"").expect("the label `inventory`");
        format!("{before}{}\n", label.split_once('"').expect("a closing quote").1)
    };
    metrics.lines().map(line).collect()
}
