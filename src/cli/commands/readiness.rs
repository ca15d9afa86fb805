//! `refloat readiness`: shows the results of the last checks, without contacting a host.

use std::time::Duration;

use clap::Args;

use super::runs::filter;
use crate::args::{CommonArgs, OutputFormat};
use crate::runtime;
use crate::ui::{help_text, print};
use refloat_base::clock::{Clock as _, SystemClock};
use refloat_base::exit::Exit;
use refloat_journal::{Journal, JournalError};
use refloat_project::is_in_area;
use refloat_report::{escape, readiness, readiness_text};
use refloat_view::ReadinessView;

#[derive(Args, Debug)]
#[command(after_help = help_text::READINESS)]
pub struct ReadinessArgs {
    /// Runbook names, or areas such as `consul` [default: all].
    #[arg(value_name = "RUNBOOK")]
    runbooks: Vec<String>,
    /// Treat older checks as outdated [default: 36h].
    #[arg(long, value_name = "AGE", value_parser = filter::age)]
    max_age: Option<Duration>,
    /// Hide these runbooks until they are checked again.
    #[arg(long, requires = "runbooks")]
    forget: bool,
}

pub fn run(args: &ReadinessArgs, common: &CommonArgs) -> Result<Exit, Exit> {
    runtime::with_journal(common, async |location| {
        let now = SystemClock::default().now().into();
        let mut rows = match Journal::read_at(location) {
            Err(JournalError::NoJournal { .. }) => Vec::new(),
            journal => readiness::load(&journal?, now, args.max_age.unwrap_or(readiness::MAX_AGE)).await?.runbooks,
        };
        if let Some(name) = args.runbooks.iter().find(|name| !rows.iter().any(|row| is_in_area(&row.runbook, name))) {
            print::error(format!("no check of `{name}` in {location}; list all with `refloat readiness`"));
            return Ok(Exit::Failed);
        }
        rows.retain(|row| args.runbooks.is_empty() || args.runbooks.iter().any(|name| is_in_area(&row.runbook, name)));
        if args.forget {
            let journal = Journal::write_at(location)?;
            for row in &rows {
                readiness::forget(&journal, &row.runbook, now).await?;
                errln!("{} is hidden until it is checked again.", escape(&row.runbook));
            }
            return Ok(Exit::Ok);
        }
        let view = ReadinessView::new(now, rows);
        match common.output {
            OutputFormat::Json => print::json(&serde_json::json!(view)),
            OutputFormat::Text if view.runbooks.is_empty() => {
                sayln!("No checks yet in {}. Make one: refloat check -i INVENTORY", escape(&location.to_string()));
            }
            OutputFormat::Text => out!("{}", readiness_text(&view, print::look())),
        }
        Ok(if view.ready { Exit::Ok } else { Exit::Failed })
    })
}
