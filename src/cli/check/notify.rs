//! `check --notify` and `--webhook`: tell others when a result changes.

use std::fmt::Write as _;
use std::io::Write as _;
use std::os::unix::process::CommandExt as _;
use std::process::Stdio;
use std::sync::mpsc;
use std::time::Duration;

use clap::Args;
use ring::hmac;
use rustix::process::{Pid, Signal, kill_process_group};
use serde_json::Value;

use super::super::{env, print, runtime};
use crate::action::reach::post;
use crate::base::process;

/// Who hears of a change.
#[derive(Args, Debug)]
pub struct Notify {
    /// Run a shell command when the result changes.
    #[arg(long, value_name = "COMMAND")]
    notify: Option<String>,
    /// Send a POST request to this URL when the result changes.
    #[arg(long, value_name = "URL")]
    webhook: Option<String>,
}

/// The timeout of a notification.
const TIMEOUT: Duration = Duration::from_secs(30);

/// The variable that holds the key of the signature.
const SECRET: &str = "REFLOAT_WEBHOOK_SECRET";

impl Notify {
    /// Whether anybody does.
    pub fn is_set(&self) -> bool {
        self.notify.is_some() || self.webhook.is_some()
    }

    /// Whether the key of the signature is set, if it is needed.
    pub fn can_sign(&self) -> Result<(), String> {
        match (&self.webhook, env::var(SECRET)) {
            (Some(_), None) => {
                Err(format!("--webhook signs its requests; set {SECRET} to a key that the receiver knows"))
            }
            _ => Ok(()),
        }
    }

    /// Sends the notifications of a change. A failure is printed and does not affect the exit code.
    pub async fn send(&self, document: &Value) {
        let body = format!("{document}\n");
        if let Some(command) = &self.notify {
            let (command, body) = (command.clone(), body.clone());
            let sent = tokio::task::spawn_blocking(move || run(&command, &body)).await;
            warn("--notify", sent.unwrap_or_else(|panic| Err(panic.to_string())));
        }
        if let Some(url) = &self.webhook {
            warn("--webhook", post_signed(url, body).await);
        }
    }
}

fn warn(how: &str, sent: Result<(), String>) {
    if let Err(why) = sent {
        print::error(format!("{how} failed: {why}"));
    }
}

fn run(command: &str, body: &str) -> Result<(), String> {
    let mut shell = process::blocking("sh");
    // a process group of its own, so that a timeout kills all of it
    let child = shell.args(["-c", command]).stdin(Stdio::piped()).stdout(Stdio::null()).process_group(0).spawn();
    let mut child = child.map_err(|error| format!("sh: {error}"))?;
    let (pid, input, text) = (Pid::from_child(&child), child.stdin.take(), body.to_owned());
    // a command that does not read its input must not block
    std::thread::spawn(move || input.map(|mut input| input.write_all(text.as_bytes())));
    let (sender, ended) = mpsc::channel();
    std::thread::spawn(move || sender.send(child.wait_with_output()));
    let Ok(output) = ended.recv_timeout(TIMEOUT) else {
        let _ = kill_process_group(pid, Signal::KILL);
        return Err(format!("timed out after {} s", TIMEOUT.as_secs()));
    };
    let output = output.map_err(|error| error.to_string())?;
    let errors = String::from_utf8_lossy(&output.stderr).trim().to_owned();
    if output.status.success() { Ok(()) } else { Err(format!("{}: {errors}", output.status)) }
}

async fn post_signed(url: &str, body: String) -> Result<(), String> {
    let key = hmac::Key::new(hmac::HMAC_SHA256, env::var(SECRET).unwrap_or_default().as_bytes());
    let signature = hmac::sign(&key, body.as_bytes());
    let signature = signature.as_ref().iter().fold(String::new(), |mut hex, byte| {
        let _ = write!(hex, "{byte:02x}");
        hex
    });
    let headers = vec![
        ("Content-Type".to_owned(), "application/json".to_owned()),
        ("X-Refloat-Signature".to_owned(), format!("sha256={signature}")),
    ];
    let link = runtime::local_link().await?;
    let status = post(url, headers, body, link.look(), TIMEOUT).await?;
    if (200..300).contains(&status) { Ok(()) } else { Err(format!("{url}: {status}")) }
}
