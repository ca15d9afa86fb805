//! Tells others when the result of a check changes. The channels of `refloat.yaml` get one message for each cause;
//! the hooks, `--notify` and `--webhook`, get JSON for each runbook.

use std::io::Write as _;
use std::os::unix::process::CommandExt as _;
use std::path::Path;
use std::process::Stdio;
use std::sync::mpsc;
use std::time::Duration;

use clap::Args;
use futures_util::future::{join, join_all};
use rustix::process::{Pid, Signal, kill_process_group};
use serde_json::Value;

use crate::base::clock::{Clock as _, SystemClock};
use crate::base::digest::Digest;
use crate::base::exit::Exit;
use crate::base::process;
use crate::base::reason::Reason;
use crate::cli::args::{Common, Output, load};
use crate::cli::commands::notify::{ConfigArg, context, journal, send_news, warn, warn_of_all};
use crate::cli::job;
use crate::cli::runtime::OrExit as _;
use crate::cli::ui::{print, space};
use crate::controller;
use crate::event::RunState;
use crate::exec::{Cancel, CancelLevel};
use crate::journal::{Filter, Journal, JournalError, Listed};
use crate::notify::{
    Check, Delivery, Failure, Handover, Notifier, Outbox, Round, Status, check_url, patiently, post_signed,
    space_warnings,
};
use crate::report::escape;
use crate::view::{Readiness, ReadinessView};

/// Who hears of a change.
#[derive(Args, Debug)]
pub struct Notify {
    #[command(flatten)]
    config: ConfigArg,
    /// Do not notify the channels of refloat.yaml.
    #[arg(long = "no-notify", conflicts_with_all = ["config", "command", "webhook"])]
    silent: bool,
    /// Run a shell command when the result changes.
    #[arg(long = "notify", value_name = "COMMAND")]
    command: Option<String>,
    /// Send a POST request to this URL when the result changes.
    #[arg(long, value_name = "URL")]
    webhook: Option<String>,
}

/// The timeout of the command.
const TIMEOUT: Duration = Duration::from_secs(30);

/// How long a cancelled check goes on sending.
const GRACE: Duration = Duration::from_secs(3);

/// The variable that holds the key of the signature.
const SECRET: &str = "REFLOAT_WEBHOOK_SECRET";

type Error = Box<dyn std::error::Error>;

impl Notify {
    /// Whether there is a hook.
    pub fn is_set(&self) -> bool {
        self.hooks().next().is_some()
    }

    fn hooks(&self) -> impl Iterator<Item = Hook<'_>> {
        self.command.as_deref().map(Hook::Command).into_iter().chain(self.webhook.as_deref().map(Hook::Url))
    }

    /// Whether the key of the signature is set, if it is needed. A wrong URL is reported now, and not with the first change.
    pub fn can_sign(&self) -> Result<(), Exit> {
        if let Some(Err(why)) = self.webhook.as_deref().map(check_url) {
            print::error(format!("--webhook: {why}"));
        }
        match (&self.webhook, controller::var(SECRET)) {
            (Some(_), None) => {
                Err(format!("--webhook signs its requests; set {SECRET} to a key that the receiver knows"))
                    .or_exit(Exit::Usage)
            }
            _ => Ok(()),
        }
    }

    /// Stores the change of a runbook for the hooks. Without a journal, sends it at once.
    pub async fn queue(&self, change: &Value, common: &Common) {
        for hook in self.hooks() {
            if hook.queue(change, common).await.is_err() {
                let failure = patiently(&mut change.clone(), |change| hook.send(change)).await.err();
                warn(hook.flag(), &Delivery { failure, ..Delivery::default() });
            }
        }
    }

    /// The channels that can be used, and the exit code of their file, whose mistakes it prints.
    pub fn channels(&self, common: &Common) -> (Option<Notifier>, Exit) {
        if job::label().is_some() {
            let take_over = |handover: &Handover| Notifier::take_over(handover, context(handover.file.clone()));
            return (job::channels().and_then(take_over), Exit::Ok);
        }
        // the one JSON document is that of the check
        let for_people = Common { output: Output::Text, ..common.clone() };
        if self.silent { (None, Exit::Ok) } else { self.config.notifier(&for_people) }
    }

    /// Sends what is new, and what failed before. Failures are printed, and do not affect the exit code.
    pub async fn send(&self, channels: Option<&Notifier>, round: &mut Round<'_>, cancel: &Cancel, common: &Common) {
        let to_channels = async {
            if let Some(notifier) = channels
                && let Err(why) = tell(notifier, round, common).await
            {
                tell_of_no_journal(notifier, &why.to_string()).await;
            }
        };
        let to_hooks = self.hooks().map(|hook| async move {
            match hook.deliver(common).await {
                Ok(delivery) => warn(hook.flag(), &delivery),
                Err(why) => print::error(format!("{}: {why}", hook.flag())),
            }
        });
        tokio::select! {
            _ = join(to_channels, join_all(to_hooks)) => {}
            () = cancelled(cancel) => errln!("Cancelled: the remaining notifications will be sent next time"),
        }
    }
}

async fn cancelled(cancel: &Cancel) {
    tokio::select! {
        () = cancel.reached(CancelLevel::NoNewWork) => {}
        () = cancel.reached(CancelLevel::Leave) => {}
    }
    tokio::time::sleep(GRACE).await;
}

/// The checks of one call, from the name, the file and the dry run of each runbook.
pub fn round<'a>(
    checked: impl Iterator<Item = (&'a str, &'a Path, Option<&'a RunState>)>,
    table: &'a ReadinessView,
) -> Round<'a> {
    let rows = |state| table.runbooks.iter().filter(move |row| row.state == state);
    let checks = checked.filter_map(|(runbook, file, state)| {
        let result = if let Some(state) = state {
            Ok(state)
        } else {
            let row = rows(Readiness::Invalid).find(|row| row.runbook == runbook)?;
            Err(Reason { text: row.reason.clone()?, code: row.code, subject: row.subject.clone(), ..Reason::default() })
        };
        let file = load::find(file, ".yaml");
        Some(Check { runbook, file: std::path::absolute(&file).unwrap_or(file).display().to_string(), result })
    });
    Round {
        inventory: table.runbooks.first().map(|row| row.inventory.clone()).unwrap_or_default(),
        checks: checks.collect(),
        left_out: rows(Readiness::LeftOut).map(|row| row.runbook.as_str()).collect(),
        at: SystemClock::default().now(),
        server: job::server(),
        is_busy: false,
    }
}

async fn tell(notifier: &Notifier, round: &mut Round<'_>, common: &Common) -> Result<(), Error> {
    let journal = journal(common)?;
    round.is_busy = is_busy(&journal, round).await?;
    let mut news = notifier.observe(&journal, round).await?;
    // a server watches the space itself
    if job::label().is_none() {
        let shortage = space::shortage(&journal).await;
        let (group, warnings) = space_warnings(shortage.as_ref(), journal.location(), &controller::name());
        news.extend(notifier.hold(&journal, &group, warnings).await?);
    }
    Ok(send_news(notifier, &journal, news).await?)
}

/// Whether a run was at work at any time during the checks.
async fn is_busy(journal: &Journal, round: &Round<'_>) -> Result<bool, JournalError> {
    const RECENT: usize = 50;
    let began = round.checks.iter().filter_map(|check| Some(check.result.as_ref().ok()?.opened())).min();
    let runs = journal.list(&Filter { limit: Some(RECENT), ..Filter::real_runs() }).await?;
    Ok(runs.iter().any(|run| run.state == Listed::RUNNING || began.is_some_and(|began| run.updated >= began)))
}

/// Silence would mean that all is well.
async fn tell_of_no_journal(notifier: &Notifier, why: &str) {
    let subject = format!("Checks on {} cannot use their journal", notifier.context.controller);
    errln!("Notifying: {}", escape(&subject));
    warn_of_all(&notifier.announce(Status::Firing, subject, why.to_owned()).await);
}

#[derive(Clone, Copy)]
enum Hook<'a> {
    Command(&'a str),
    Url(&'a str),
}

impl Hook<'_> {
    fn flag(self) -> &'static str {
        match self {
            Self::Command(_) => "--notify",
            Self::Url(_) => "--webhook",
        }
    }

    fn outbox(self) -> Digest {
        let (Self::Command(text) | Self::Url(text)) = self;
        Digest::of_parts([self.flag(), text])
    }

    async fn queue(self, change: &Value, common: &Common) -> Result<(), Error> {
        let changes = vec![(change["runbook"].to_string(), change.clone())];
        Ok(Outbox::new(&journal(common)?, self.outbox()).add(changes).await?)
    }

    async fn deliver(self, common: &Common) -> Result<Delivery, Error> {
        Ok(Outbox::new(&journal(common)?, self.outbox()).deliver(|change| self.send(change)).await?)
    }

    async fn send(self, change: Value) -> Result<(), Failure> {
        let body = format!("{change}\n");
        match self {
            Self::Url(url) => post_signed(url, body, &controller::var(SECRET).unwrap_or_default()).await,
            Self::Command(command) => {
                let command = command.to_owned();
                tokio::task::spawn_blocking(move || run(&command, &body)).await.map_err(|panic| panic.to_string())?
            }
        }
    }
}

fn run(command: &str, body: &str) -> Result<(), Failure> {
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
        return Err(format!("timed out after {} s", TIMEOUT.as_secs()).into());
    };
    let output = output.map_err(|error| error.to_string())?;
    let errors = String::from_utf8_lossy(&output.stderr).trim().to_owned();
    if output.status.success() { Ok(()) } else { Err(Failure::Message(format!("{}: {errors}", output.status))) }
}
