//! `refloat notify`: tests the channels of `refloat.yaml`, or resends undelivered messages.

use std::path::{Path, PathBuf};

use clap::Args;
use serde_json::json;

use crate::args::{CommonArgs, OutputFormat};
use crate::env;
use crate::runtime::{self, OrExit as _};
use crate::ui::{help_text, print};
use refloat_base::clock::Timestamp;
use refloat_base::diag::Diagnostics;
use refloat_base::exit::Exit;
use refloat_base::ids::RunId;
use refloat_base::secret::Redactor;
use refloat_base::span::Sources;
use refloat_base::words::count;
use refloat_controller as controller;
use refloat_journal::{Journal, JournalError, ListFilter, ListedRun};
use refloat_notify::{ChannelContext, Delivery, Message, MessageStatus, NotifiedRun, Notifier, ProjectConfig};
use refloat_project::{self as project, FileKind};
use refloat_report::escape;
use refloat_text::OneOrMany;

#[derive(Args, Debug)]
#[command(after_help = help_text::NOTIFY)]
pub struct NotifyArgs {
    /// Names of channels [default: all].
    #[arg(value_name = "CHANNEL")]
    pub channels: Vec<String>,
    /// Send a test message.
    #[arg(long)]
    pub test: bool,
    #[command(flatten)]
    pub config: ConfigArg,
}

/// The option that names the file with the channels.
#[derive(Args, Debug, Default)]
pub struct ConfigArg {
    /// File with the channels to notify [default: refloat.yaml].
    #[arg(long, value_name = "FILE")]
    config: Option<PathBuf>,
}

impl ConfigArg {
    /// Loads the usable channels, if any. Prints the file's errors, and returns their exit code.
    pub fn notifier(&self, common: &CommonArgs) -> (Option<Notifier>, Exit) {
        let Some(file) = self.config.clone().or_else(project::config) else { return (None, Exit::Ok) };
        let mut sources = Sources::default();
        let diags = Diagnostics::new();
        let config = read(&file, &mut sources, &diags);
        let exit = print::findings_of_a_plan(&sources, &diags.into_sorted(), common);
        let context = context(std::path::absolute(&file).unwrap_or(file));
        (config.and_then(|config| Notifier::new(config.notify?, context)), exit)
    }
}

/// The context of this process for the channels of a file.
pub fn context(file: PathBuf) -> ChannelContext {
    ChannelContext { file, controller: controller::name(), variables: controller::var, redactor: Redactor::default() }
}

/// Reads and validates a settings file.
pub fn read(file: &Path, sources: &mut Sources, diags: &Diagnostics) -> Option<ProjectConfig> {
    if FileKind::of(file) == FileKind::Server {
        let settings = refloat_serve::settings::ServeSettings::read(file, sources, diags)?;
        settings.validate_names(&settings.entries(), diags);
        return Some(ProjectConfig {
            inventory: OneOrMany::default(),
            libraries: OneOrMany::default(),
            notify: settings.notify,
            hooks: None,
        });
    }
    ProjectConfig::parse(project::read(file, sources, diags)?, sources, diags)
}

pub fn run(args: &NotifyArgs, common: &CommonArgs) -> Result<Exit, Exit> {
    let none = "no channels are set; add one to refloat.yaml, as `refloat notify --help` shows";
    // standard output gets one JSON document: the deliveries
    let (mut notifier, settings) = match args.config.notifier(&common.for_people()) {
        (notifier, Exit::Ok) => (notifier.ok_or(none).or_exit(Exit::Text)?, Exit::Ok),
        (Some(notifier), exit) => (notifier, exit),
        (None, exit) if common.output == OutputFormat::Text => return Err(exit),
        // without a usable channel, the diagnostics are that document
        (None, _) => return Err(args.config.notifier(common).1),
    };
    let names: Vec<&str> = notifier.names().collect();
    if let Some(unknown) = args.channels.iter().find(|name| !names.contains(&name.as_str())) {
        if settings != Exit::Ok {
            return Err(settings);
        }
        print::error(format!("unknown channel `{unknown}`: expected one of {}", names.join(", ")));
        return Err(Exit::Usage);
    }
    if !args.channels.is_empty() {
        notifier.keep(&args.channels);
    }
    if common.output == OutputFormat::Text {
        errln!("Sending to {}", escape(&notifier.names().collect::<Vec<_>>().join(", ")));
    }
    let deliveries = if args.test {
        let subject = format!("Test from refloat on {}", notifier.context.controller);
        let text =
            format!("This channel works. Nothing is wrong.\n\n{} ran: refloat notify --test", controller::operator());
        runtime::block_on(notifier.announce(MessageStatus::Test, subject, text))?
    } else {
        let journal = journal(common).or_exit(Exit::Unreachable)?;
        runtime::block_on(notifier.deliver(&journal))?.or_exit(Exit::Unreachable)?
    };
    show(&deliveries, common);
    let has_failed = deliveries.iter().any(|(_, one)| one.failure.is_some());
    Ok(if has_failed && settings == Exit::Ok { Exit::Failed } else { settings })
}

/// Notifies the channels of `refloat.yaml` of a run's changes after `since`. A server does this for its jobs.
pub async fn tell_of_run(row: ListedRun, since: Timestamp, common: &CommonArgs) {
    if common.caller.job().is_some() || row.kind() != "run" {
        return;
    }
    let (Some(notifier), _) = ConfigArg::default().notifier(&common.for_people()) else { return };
    let Ok(journal) = journal(common).map_err(|why| print::error(format!("cannot notify: {why}"))) else { return };
    let work = async {
        let earlier = journal.owing_or_replaced().await?.into_iter().filter(|earlier| {
            // the run may have replaced their duties, or given them back by its undo
            *earlier.run() < row.run && earlier.state.is_in_duty() && earlier.state.last_at() >= since
        });
        let mut rows: Vec<ListedRun> =
            earlier.map(|earlier| earlier.listed()).filter(|row| row.kind() == "run").collect();
        rows.push(row);
        // it may have repaired their failures
        for run in notifier.open_runs(&journal).await?.iter().filter_map(|id| RunId::parse(id)) {
            if rows.iter().all(|row| row.run != run) {
                rows.extend(journal.list(&ListFilter { run: Some(run), ..ListFilter::default() }).await?);
            }
        }
        let settlements = journal.settlements(&rows, |row| row.inventory.clone()).await?;
        let of = |row: ListedRun| NotifiedRun {
            inventory: row.inventory.join(", "),
            settled: settlements.get(&row.run).cloned(),
            row,
            page: None,
        };
        let runs: Vec<NotifiedRun> = rows.into_iter().map(of).collect();
        send_news(&notifier, &journal, notifier.observe_runs(&journal, &runs, since).await?).await
    };
    tokio::select! {
        sent = Box::pin(work) => sent.unwrap_or_else(|why| print::error(format!("cannot notify: {why}"))),
        Ok(()) = tokio::signal::ctrl_c() => errln!("Cancelled: the remaining notifications will be sent next time"),
    }
}

/// Prints the news, adds the channels' configuration errors, and delivers all pending messages.
pub async fn send_news(notifier: &Notifier, journal: &Journal, mut news: Vec<Message>) -> Result<(), JournalError> {
    news.extend(notifier.hold(journal, Notifier::MISTAKES, notifier.mistakes()).await?);
    for message in news {
        errln!("Notifying: {}", escape(&message.subject));
    }
    warn_of_all(&notifier.deliver(journal).await?);
    Ok(())
}

pub fn warn_of_all(deliveries: &[(&str, Delivery)]) {
    for (name, delivery) in deliveries {
        warn(&format!("notifying `{name}`"), delivery);
    }
}

/// The journal, which has the outboxes.
pub fn journal(common: &CommonArgs) -> Result<Journal, Box<dyn std::error::Error>> {
    Ok(Journal::write_at(&env::location(common)?)?)
}

fn show(deliveries: &[(&str, Delivery)], common: &CommonArgs) {
    if common.output == OutputFormat::Json {
        let each = deliveries.iter().map(|(name, one)| {
            let error = one.failure.as_ref().map(ToString::to_string);
            json!({ "name": name, "sent": one.sent, "waiting": one.waiting, "error": error })
        });
        return print::json(&json!({ "channels": each.collect::<Vec<_>>() }));
    }
    for (name, delivery) in deliveries {
        match delivery.sent {
            0 if delivery.failure.is_some() => {}
            0 => outln!("{}: nothing to send", escape(name)),
            sent => outln!("{}: sent {}", escape(name), count(sent, "message")),
        }
        warn(&format!("notifying `{name}`"), delivery);
    }
}

/// Prints why a delivery failed, if it did.
pub fn warn(what: &str, delivery: &Delivery) {
    match (&delivery.failure, delivery.waiting) {
        (None, _) => {}
        (Some(why), 0) => print::error(format!("{what} failed: {why}")),
        (Some(why), n) => {
            print::error(format!("{what} failed: {why}\n  {} will be sent next time", count(n, "message")));
        }
    }
}
