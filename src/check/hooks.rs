//! The hooks `--notify` and `--webhook`, which get JSON for each runbook whose result changes.

use std::io::Write as _;
use std::os::unix::process::CommandExt as _;
use std::process::Stdio;
use std::sync::mpsc;
use std::time::Duration;

use rustix::process::{Pid, Signal, kill_process_group};
use serde_json::Value;

use super::since_last;
use refloat_base::digest::Digest;
use refloat_base::process;
use refloat_controller as controller;
use refloat_journal::{Journal, JournalError};
use refloat_notify::{Delivery, DeliveryFailure, Outbox, patiently, post_signed};

/// The timeout of the command.
const TIMEOUT: Duration = Duration::from_secs(30);

/// The variable in which the command gets the change as text.
const TEXT: &str = "REFLOAT_CHANGE";

#[derive(Clone, Copy)]
pub enum NotifyHook<'a> {
    Command(&'a str),
    Url(&'a str),
}

impl NotifyHook<'_> {
    /// The variable that holds the key of the signature.
    pub const SECRET: &'static str = "REFLOAT_WEBHOOK_SECRET";

    pub fn flag(self) -> &'static str {
        match self {
            Self::Command(_) => "--notify",
            Self::Url(_) => "--webhook",
        }
    }

    fn outbox(self) -> String {
        let (Self::Command(text) | Self::Url(text)) = self;
        Digest::of_parts([self.flag(), text]).to_string()
    }

    /// Stores a change in the hook's outbox.
    pub async fn queue(self, change: &Value, journal: &Journal) -> Result<(), JournalError> {
        Outbox::new(journal, self.outbox()).add(vec![(change["runbook"].to_string(), change.clone())]).await
    }

    /// Sends all changes of the outbox.
    pub async fn deliver(self, journal: &Journal) -> Result<Delivery, JournalError> {
        Outbox::new(journal, self.outbox()).deliver(|change| self.send(change)).await
    }

    /// Sends a change at once, for want of a journal.
    pub async fn send_now(self, change: &Value) -> Delivery {
        let failure = patiently(&mut change.clone(), |change| self.send(change)).await.err();
        Delivery { failure, ..Delivery::default() }
    }

    async fn send(self, change: Value) -> Result<(), DeliveryFailure> {
        let body = format!("{change}\n");
        match self {
            Self::Url(url) => post_signed(url, body, &controller::var(Self::SECRET).unwrap_or_default()).await,
            Self::Command(command) => {
                let command = command.to_owned();
                let text = since_last::text(&change);
                tokio::task::spawn_blocking(move || run(&command, &body, &text))
                    .await
                    .map_err(|panic| panic.to_string())?
            }
        }
    }
}

fn run(command: &str, body: &str, text: &str) -> Result<(), DeliveryFailure> {
    let mut shell = process::blocking("sh");
    shell.env(TEXT, text);
    // a process group of its own, so that a timeout kills all of it
    let child = shell.args(["-c", command]).stdin(Stdio::piped()).stdout(Stdio::null()).process_group(0).spawn();
    let mut child = child.map_err(|error| format!("sh: {error}"))?;
    let pid = Pid::from_child(&child);
    let input = child.stdin.take();
    let body = body.to_owned();
    // a command that does not read its input must not block
    std::thread::spawn(move || input.map(|mut input| input.write_all(body.as_bytes())));
    let (sender, ended) = mpsc::channel();
    std::thread::spawn(move || sender.send(child.wait_with_output()));
    let Ok(output) = ended.recv_timeout(TIMEOUT) else {
        let _ = kill_process_group(pid, Signal::KILL);
        return Err(format!("timed out after {} s", TIMEOUT.as_secs()).into());
    };
    let output = output.map_err(|error| error.to_string())?;
    let errors = String::from_utf8_lossy(&output.stderr).trim().to_owned();
    if output.status.success() { Ok(()) } else { Err(DeliveryFailure::Message(format!("{}: {errors}", output.status))) }
}
