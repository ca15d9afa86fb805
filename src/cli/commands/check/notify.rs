//! Sends notifications when the result of a check changes. The channels of `refloat.yaml` get one message for each cause; the
//! hooks, `--notify` and `--webhook`, get JSON for each runbook.

use std::time::Duration;

use clap::Args;
use futures_util::future::join;
use serde_json::Value;

use crate::args::CommonArgs;
use crate::commands::notify::{ConfigArg, context, journal, send_news, warn, warn_of_all};
use crate::runtime::OrExit as _;
use crate::ui::{print, space};
use refloat_base::exit::Exit;
use refloat_base::task::join_all;
use refloat_check::{self as check, NotifyHook};
use refloat_controller as controller;
use refloat_exec::{CancelLevel, CancelSignal};
use refloat_notify::{CheckRound, MessageStatus, Notifier, NotifierHandover, check_url, space_warnings};
use refloat_report::escape;

/// The receivers of a change.
#[derive(Args, Debug)]
pub struct CheckNotifyArgs {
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

/// The time for which a cancelled check goes on sending.
const GRACE: Duration = Duration::from_secs(3);

type Error = Box<dyn std::error::Error>;

impl CheckNotifyArgs {
    /// Whether there is a hook.
    pub fn is_set(&self) -> bool {
        self.hooks().next().is_some()
    }

    fn hooks(&self) -> impl Iterator<Item = NotifyHook<'_>> {
        self.command.as_deref().map(NotifyHook::Command).into_iter().chain(self.webhook.as_deref().map(NotifyHook::Url))
    }

    /// Whether the key of the signature is set, if it is needed. A wrong URL is reported now, and not with the first change.
    pub fn can_sign(&self) -> Result<(), Exit> {
        if let Some(Err(why)) = self.webhook.as_deref().map(check_url) {
            print::error(format!("--webhook: {why}"));
        }
        match (&self.webhook, controller::var(NotifyHook::SECRET)) {
            (Some(_), None) => Err(format!(
                "--webhook signs its requests; set {} to a key that the receiver knows",
                NotifyHook::SECRET
            ))
            .or_exit(Exit::Usage),
            _ => Ok(()),
        }
    }

    /// Stores the change of a runbook for the hooks. Without a journal, sends it at once.
    pub async fn queue(&self, change: &Value, common: &CommonArgs) {
        for hook in self.hooks() {
            let queued = async { Ok::<_, Error>(hook.queue(change, &journal(common)?).await?) };
            if queued.await.is_err() {
                warn(hook.flag(), &hook.send_now(change).await);
            }
        }
    }

    /// The channels that can be used, and the exit code of their file, whose mistakes it prints.
    pub fn channels(&self, common: &CommonArgs) -> (Option<Notifier>, Exit) {
        if common.caller.job().is_some() {
            let take_over = |handover: &NotifierHandover| Notifier::take_over(handover, context(handover.file.clone()));
            return (common.caller.channels().and_then(take_over), Exit::Ok);
        }
        if self.silent { (None, Exit::Ok) } else { self.config.notifier(&common.for_people()) }
    }

    /// Sends what is new, and what failed before. Failures are printed, and do not affect the exit code.
    pub async fn send(
        &self,
        channels: Option<&Notifier>,
        round: &mut CheckRound<'_>,
        cancel: &CancelSignal,
        common: &CommonArgs,
    ) {
        let to_channels = async {
            if let Some(notifier) = channels
                && let Err(why) = tell(notifier, round, common).await
            {
                tell_of_no_journal(notifier, &why.to_string()).await;
            }
        };
        let to_hooks = self.hooks().map(|hook| async move {
            let deliver = async {
                let journal = journal(common)?;
                Ok::<_, Error>(hook.deliver(&journal).await?)
            };
            match deliver.await {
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

async fn cancelled(cancel: &CancelSignal) {
    tokio::select! {
        () = cancel.reached(CancelLevel::NoNewWork) => {}
        () = cancel.reached(CancelLevel::Leave) => {}
    }
    tokio::time::sleep(GRACE).await;
}

async fn tell(notifier: &Notifier, round: &mut CheckRound<'_>, common: &CommonArgs) -> Result<(), Error> {
    let journal = journal(common)?;
    round.is_busy = check::is_busy(&journal, round).await?;
    let mut news = notifier.observe(&journal, round).await?;
    // a server watches the space itself
    if common.caller.job().is_none() {
        let shortage = space::shortage(&journal).await;
        let (group, warnings) = space_warnings(shortage.as_ref(), journal.location(), &controller::name());
        news.extend(notifier.hold(&journal, &group, warnings).await?);
    }
    Ok(send_news(notifier, &journal, news).await?)
}

/// Raises an alert, since silence would mean that all is well.
async fn tell_of_no_journal(notifier: &Notifier, why: &str) {
    let subject = format!("Checks on {} cannot use their journal", notifier.context.controller);
    errln!("Notifying: {}", escape(&subject));
    warn_of_all(&notifier.announce(MessageStatus::Firing, subject, why.to_owned()).await);
}
