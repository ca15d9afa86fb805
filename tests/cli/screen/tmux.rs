//! A shell in a tmux of its own, in a folder with a runbook and hosts.

use std::fmt::Write as _;
use std::fs::{self, File};
use std::path::PathBuf;
use std::process::Command;

use regex::Regex;

use crate::support::{TestEnv, tier, until};

pub struct Tmux(tempfile::TempDir);

impl Tmux {
    /// With the hosts `web-1` and so on. `DIR` in the steps is the folder.
    pub fn start((columns, rows): (u16, u16), hosts: usize, steps: &str) -> Option<Self> {
        if !tier("tmux", Command::new("tmux").arg("-V").output().map(drop).map_err(|error| error.to_string())) {
            return None;
        }
        let tmux = Self(tempfile::tempdir().expect("a folder"));
        let dir = tmux.0.path().display().to_string();
        let scripts = concat!(env!("CARGO_MANIFEST_DIR"), "/tests/cli/screen");
        let mut inventory = "inventory: here\nhosts:\n".to_owned();
        for n in 1..=hosts {
            fs::create_dir(tmux.path(&format!("web-{n}"))).expect("a home");
            tmux.write(&format!("web-{n}/log"), "");
            let _ = writeln!(
                inventory,
                "  web-{n}: {{ connect: {{ via: exec, command: [ {scripts}/enter.sh, {dir}/web-{n} ] }} }}"
            );
        }
        tmux.write("i.yaml", &inventory);
        let steps = steps.replace("DIR", &dir);
        tmux.write(
            "r.yaml",
            &format!("runbook: web/restart\ntitle: Restart the web tier\nrisk: reversible\nsteps:\n{steps}"),
        );
        for (program, name) in [(TestEnv::bin(), "refloat"), (&format!("{scripts}/restart-web.sh"), "restart-web")] {
            std::os::unix::fs::symlink(program, tmux.path(name)).expect("a link");
        }
        let columns = columns.to_string();
        let rows = rows.to_string();
        tmux.command(&["new-session", "-d", "-x", &columns, "-y", &rows, "env", "PS1=[$?]$ ", "sh"]);
        tmux.shows(&["[0]$"]);
        Some(tmux)
    }

    pub fn path(&self, name: &str) -> PathBuf {
        self.0.path().join(name)
    }

    pub fn write(&self, name: &str, text: &str) {
        fs::write(self.path(name), text).expect("written");
    }

    /// Locks a file, until the result is dropped.
    pub fn hold(&self, name: &str) -> File {
        let file = File::create(self.path(name)).expect("a file");
        file.lock().expect("locked");
        file
    }

    pub fn command(&self, words: &[&str]) -> String {
        let dir = self.0.path();
        let path = format!("{}:{}", dir.display(), std::env::var("PATH").unwrap_or_default());
        let mut tmux = Command::new("tmux");
        tmux.env_clear().env("HOME", dir).envs([("PATH", path.as_str()), ("USER", "ada"), ("LANG", "C.UTF-8")]);
        let output =
            tmux.current_dir(dir).args(["-u", "-f", "/dev/null", "-S"]).arg(self.path("socket")).args(words).output();
        let output = output.expect("tmux starts");
        assert!(output.status.success() || std::thread::panicking(), "{output:?}");
        String::from_utf8_lossy(&output.stdout).into_owned()
    }

    pub fn keys(&self, keys: &str) {
        self.command(&["send-keys", keys]);
    }

    pub fn types(&self, line: &str) {
        let before = self.text();
        self.command(&["send-keys", line, "Enter"]);
        until("the echo", || self.text() != before);
    }

    /// The screen, and what has scrolled off it.
    fn text(&self) -> String {
        self.command(&["capture-pane", "-p", "-J", "-S", "-"])
    }

    /// Waits until the text of the last command is as wanted, and returns it without what differs from run to run.
    pub fn when(&self, what: &str, wanted: impl Fn(&str) -> bool) -> String {
        let command = Regex::new(r"(?m)^\[\d+\]\$ \S").expect("a pattern");
        let mut text = String::new();
        until(what, || {
            text = self.text();
            text.drain(..command.find_iter(&text).last().map_or(0, |last| last.start()));
            assert!(wanted(&text) || !has_ended(&text), "it ended without: {what}");
            wanted(&text)
        });
        steady(&text.replace(&self.0.path().display().to_string(), "DIR"))
    }

    /// The text, as soon as it has all of these.
    pub fn shows(&self, all: &[&str]) -> String {
        self.when(&all.join(" | "), |text| all.iter().all(|words| text.contains(words)))
    }

    /// The text when the command has ended with this code. Its summary must be on the screen, from the headline on.
    pub fn ends(&self, code: u8, headline: &str) -> String {
        let text = self.when("the end", has_ended);
        assert!(text.ends_with(&format!("[{code}]$")), "{text}");
        let screen = self.command(&["capture-pane", "-p"]);
        assert!(screen.lines().any(|line| line.starts_with(headline)), "{screen}");
        text
    }
}

impl Drop for Tmux {
    fn drop(&mut self) {
        if std::thread::panicking() {
            eprintln!("{}", self.text());
        }
        self.command(&["kill-server"]);
    }
}

/// Whether the shell prompts again.
fn has_ended(text: &str) -> bool {
    text.trim_end().ends_with("]$") && text.matches("]$").count() > 1
}

/// Without times and IDs, and with hosts that ended together in the order of their names.
fn steady(text: &str) -> String {
    let masks = [
        (r"\d\d:\d\d:\d\d\.\d+Z", "TIME"),
        (r"(\d+ min )?\d+(\.\d)? s\b", "N s"),
        (r"\b[0-9a-f]{64}\b", "HEAD"),
        (r"\b[0-9a-zA-Z]{26}\b", "RUN"),
        (r"plan [0-9a-f]{8}", "plan PLAN"),
        (r"ada@\S+", "ada@desk"),
    ];
    let text = masks.iter().fold(text.to_owned(), |text, (pattern, mask)| {
        Regex::new(pattern).expect("a pattern").replace_all(&text, *mask).into_owned()
    });
    let mut lines: Vec<&str> = text.trim_end().lines().map(str::trim_end).collect();
    lines
        .chunk_by_mut(|one, next| [one, next].iter().all(|line| line.starts_with("  ✓ web-")))
        .for_each(<[_]>::sort_unstable);
    lines.join("\n")
}
