//! Runs a program in its own pseudo-terminal, where a test reads and types.

use std::fs::{File, OpenOptions};
use std::io::{Read as _, Write as _};
use std::process::{Child, Command, Stdio};
use std::sync::{Arc, Mutex, PoisonError};
use std::thread::{self, JoinHandle};

use regex::Regex;
use rustix::process::{Pid, Signal, kill_process};
use rustix::pty::{OpenptFlags, grantpt, openpt, ptsname, unlockpt};
use rustix::termios::{LocalModes, tcgetattr};

use super::until;

/// Matches the output that a live display erases: its panel, even a partial one, and lines of progress.
const ERASED: &str = r"\x1b\[J|\x1b\[\?7l(?s:.*?)(\x1b\[\d+A\n|$)|(?m:^)(.*…\n)+(\x1b\[A\x1b\[2K)+";

/// A program that was started at a terminal. It is killed when a test fails.
pub struct Terminal {
    keys: File,
    screen: Arc<Mutex<String>>,
    /// How much of the screen was read.
    read: usize,
    reader: JoinHandle<()>,
    child: Child,
}

impl Terminal {
    /// Starts it; the terminal cannot be steered, so that what it shows is lines.
    pub fn start(command: &mut Command) -> Self {
        Self::of_kind("dumb", command)
    }

    /// Starts it at a terminal of 80x24 that has a live display. The screen has only the lines that stay.
    pub fn start_live(command: &mut Command) -> Self {
        Self::of_kind("xterm", command)
    }

    fn of_kind(kind: &str, command: &mut Command) -> Self {
        let keys = openpt(OpenptFlags::RDWR | OpenptFlags::NOCTTY | OpenptFlags::CLOEXEC).expect("a terminal");
        grantpt(&keys).expect("ours");
        unlockpt(&keys).expect("open");
        let name = ptsname(&keys, Vec::new()).expect("a name").into_string().expect("a path");
        let end = || Stdio::from(OpenOptions::new().read(true).write(true).open(&name).expect("the other end"));
        // with `CI` set, even a dumb terminal gets colours
        command.env("TERM", kind).env("NO_COLOR", "1");
        let child = command.stdin(end()).stdout(end()).stderr(end()).spawn();
        // or its end would be held open here
        command.stdin(Stdio::null()).stdout(Stdio::null()).stderr(Stdio::null());
        let keys = File::from(keys);
        let mut shown = keys.try_clone().expect("an end");
        let screen = Arc::<Mutex<String>>::default();
        let written = Arc::clone(&screen);
        let erased = (kind != "dumb").then(|| Regex::new(ERASED).expect("a pattern"));
        let reader = thread::spawn(move || {
            let mut bytes = Vec::new();
            let mut piece = [0; 4096];
            // the last writer's end is an error here
            while let Ok(n) = shown.read(&mut piece) {
                bytes.extend_from_slice(&piece[..n]);
                let mut text = String::from_utf8_lossy(&bytes).replace('\r', "");
                if let Some(erased) = &erased {
                    text = erased.replace_all(&text, "").into_owned();
                }
                *written.lock().unwrap_or_else(PoisonError::into_inner) = text;
            }
        });
        Self { keys, screen, read: 0, reader, child: child.expect("the program starts") }
    }

    fn text(&self) -> String {
        self.screen.lock().unwrap_or_else(PoisonError::into_inner).clone()
    }

    /// Waits until it has shown this, behind what was waited for before.
    pub fn shows(&mut self, words: &str) {
        until(words, || {
            let text = self.text();
            let found = text[self.read..].find(words);
            self.read += found.map_or(0, |at| at + words.len());
            found.is_some()
        });
    }

    /// Types a line.
    pub fn types(&mut self, line: &str) {
        self.keys.write_all(format!("{line}\n").as_bytes()).expect("it reads");
    }

    /// Presses Ctrl-C.
    pub fn interrupts(&mut self) {
        self.keys.write_all(b"\x03").expect("it reads");
    }

    pub fn answers(&mut self, question: &str, line: &str) {
        self.shows(question);
        self.types(line);
    }

    /// Waits for a new last line that is a prompt, and joins it if it is wrapped; none if the program ends first.
    pub fn prompt(&mut self) -> Option<String> {
        self.prompt_unless(|_| false)
    }

    /// The same; also none once `ends` holds of what is new on the screen.
    pub fn prompt_unless(&mut self, ends: impl Fn(&str) -> bool) -> Option<String> {
        loop {
            let text = self.text();
            if ends(&text[self.read..]) {
                return None;
            }
            let new = text[self.read..].replace("\n  ", " ");
            let last = new.rsplit('\n').next().unwrap_or_default();
            if last.ends_with("] ") || last.ends_with(": ") {
                self.read = text.len();
                return Some(last.to_owned());
            }
            until("more on the screen", || self.text() != text || self.reader.is_finished());
            if self.reader.is_finished() {
                return None;
            }
        }
    }

    /// Whether what is typed is shown.
    pub fn echoes(&self) -> bool {
        tcgetattr(&self.keys).expect("a terminal").local_modes.contains(LocalModes::ECHO)
    }

    /// Sends the program a signal.
    pub fn signal(&self, signal: Signal) {
        kill_process(Pid::from_child(&self.child), signal).expect("it lives");
    }

    /// Waits until the program has ended.
    pub fn wait(&mut self) {
        until("its end", || self.child.try_wait().expect("ours").is_some());
    }

    /// Waits for its end: its exit code, and all that stood on the screen.
    pub fn end(mut self) -> (Option<i32>, String) {
        let mut ended = None;
        until("its end", || {
            ended = self.child.try_wait().expect("ours");
            ended.is_some() && self.reader.is_finished()
        });
        (ended.and_then(|status| status.code()), self.text())
    }
}

impl Drop for Terminal {
    fn drop(&mut self) {
        if thread::panicking() {
            eprintln!("The screen:\n{}", self.text());
        }
        let _ = self.child.kill();
        let _ = self.child.wait();
    }
}
