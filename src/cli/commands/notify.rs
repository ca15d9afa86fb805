//! `refloat notify`: tries the channels of `refloat.yaml`, or sends what they have not accepted yet.

use std::path::{Path, PathBuf};

use clap::Args;
use serde_json::json;

use crate::base::diag::Diagnostics;
use crate::base::exit::Exit;
use crate::base::secret::Redactor;
use crate::base::span::Sources;
use crate::base::words::count;
use crate::cli::args::{Common, Output};
use crate::cli::env;
use crate::cli::runtime::{self, OrExit as _};
use crate::cli::ui::{help_text, print};
use crate::controller;
use crate::journal::Journal;
use crate::notify::{Config, Context, Delivery, Notifier, Status};
use crate::project::{self, FileKind};
use crate::report::escape;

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

/// Where the channels are set.
#[derive(Args, Debug)]
pub struct ConfigArg {
    /// File with the channels to notify [default: refloat.yaml].
    #[arg(long, value_name = "FILE")]
    config: Option<PathBuf>,
}

impl ConfigArg {
    pub fn new(config: Option<PathBuf>) -> Self {
        Self { config }
    }

    /// Reads the channels, and prints the mistakes of their file. None if there are no channels.
    pub fn notifier(&self, common: &Common) -> Result<Option<Notifier>, Exit> {
        let Some(file) = self.config.clone().or_else(project::config) else { return Ok(None) };
        let (mut sources, diags) = (Sources::default(), Diagnostics::new());
        let config = read(&file, &mut sources, &diags);
        let exit = print::findings_of_a_plan(&sources, &diags.into_sorted(), common);
        let settings = config.filter(|_| exit == Exit::Ok).ok_or(Exit::Text)?.notify.unwrap_or_default();
        let file = std::path::absolute(&file).unwrap_or(file);
        let context =
            Context { file, controller: controller::name(), variables: controller::var, redactor: Redactor::default() };
        let has_channels = settings.names().next().is_some();
        Ok(has_channels.then_some(Notifier { settings, context }))
    }
}

/// Reads and validates a settings file.
pub fn read(file: &Path, sources: &mut Sources, diags: &Diagnostics) -> Option<Config> {
    if FileKind::of(file) == FileKind::Server {
        return Some(Config { notify: crate::serve::settings::Settings::read(file, sources, diags)?.notify });
    }
    Config::parse(project::read(file, sources, diags)?, sources, diags)
}

pub fn run(args: &NotifyArgs, common: &Common) -> Result<Exit, Exit> {
    let none = "no channels are set; add one to refloat.yaml, as `refloat notify --help` shows";
    let mut notifier = args.config.notifier(common)?.ok_or(none).or_exit(Exit::Text)?;
    let names: Vec<&str> = notifier.settings.names().collect();
    if let Some(unknown) = args.channels.iter().find(|name| !names.contains(&name.as_str())) {
        print::error(format!("unknown channel `{unknown}`: expected one of {}", names.join(", ")));
        return Err(Exit::Usage);
    }
    if !args.channels.is_empty() {
        notifier.settings.keep(&args.channels);
    }
    if common.output == Output::Text {
        errln!("Sending to {}", escape(&notifier.settings.names().collect::<Vec<_>>().join(", ")));
    }
    let deliveries = if args.test {
        let subject = format!("Test from refloat on {}", notifier.context.controller);
        let text =
            format!("This channel works. Nothing is wrong.\n\n{} ran: refloat notify --test", controller::operator());
        runtime::block_on(notifier.announce(Status::Test, subject, text))?
    } else {
        let journal = journal(common).or_exit(Exit::Unreachable)?;
        runtime::block_on(notifier.deliver(&journal))?.or_exit(Exit::Unreachable)?
    };
    show(&deliveries, common);
    Ok(if deliveries.iter().any(|(_, one)| one.failure.is_some()) { Exit::Failed } else { Exit::Ok })
}

/// The journal, which has the outboxes.
pub fn journal(common: &Common) -> Result<Journal, Box<dyn std::error::Error>> {
    Ok(Journal::write_at(&env::location(common)?)?)
}

fn show(deliveries: &[(&str, Delivery)], common: &Common) {
    if common.output == Output::Json {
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
