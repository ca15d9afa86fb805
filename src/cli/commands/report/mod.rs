//! `refloat report`: shows what a run did, verifies its history, or makes a test from it.

mod downloads;
mod shown;

use clap::{Args, ValueEnum};

use super::test::from_run;
use crate::args::{CommonArgs, OutputFormat};
use crate::runtime::{self, OrExit as _, VerbStop};
use crate::ui::{help_text, print};
use refloat_base::exit::Exit;
use refloat_journal::{HistoryDamage, Journal, JournalError, JournalLocation};
use refloat_report::{RecordedRun, html, incident, markdown, run_junit};

/// The formats of the report of a run.
#[derive(Clone, Copy, Debug, PartialEq, Eq, ValueEnum)]
pub enum RunReportFormat {
    Text,
    Markdown,
    Json,
    Html,
    Junit,
}

#[derive(Args, Debug)]
#[command(after_help = help_text::REPORT)]
#[expect(clippy::struct_excessive_bools, reason = "they are flags")]
pub struct ReportArgs {
    /// ID or number of a run, such as `@2` [default: the latest run].
    #[arg(value_name = "RUN")]
    pub run: Option<String>,
    /// Report format.
    #[arg(long, value_enum, default_value_t = RunReportFormat::Text)]
    pub format: RunReportFormat,
    /// Print a test that simulates the hosts as this run found them.
    #[arg(long, conflicts_with_all = ["verify", "format"])]
    pub as_test: bool,
    /// Verify that the history of the run is complete and unchanged.
    #[arg(long)]
    pub verify: bool,
    /// With `--verify`: expect this digest, which the run printed at its end.
    #[arg(long, value_name = "DIGEST", requires = "verify")]
    pub head: Option<String>,
    /// Save the files that the run downloaded in this folder.
    #[arg(long, value_name = "FOLDER", conflicts_with_all = ["verify", "format", "as_test"])]
    pub downloads: Option<std::path::PathBuf>,
    /// Print the output that steps have shown, without cuts.
    #[arg(long, conflicts_with_all = ["verify", "format", "as_test", "downloads"])]
    pub shown: bool,
    /// Report the whole incident: its diagnoses, runs and duties.
    #[arg(long, conflicts_with_all = ["verify", "as_test", "downloads", "shown"])]
    pub incident: bool,
}

pub fn run(args: &ReportArgs, common: &CommonArgs) -> Result<Exit, Exit> {
    if args.as_test {
        out!("{}", from_run::read(args.run.as_deref(), common)?.text);
        return Ok(Exit::Ok);
    }
    runtime::with_journal(common, async |location| show_run(args, common, location).await)
}

async fn show_run(args: &ReportArgs, common: &CommonArgs, location: &JournalLocation) -> Result<Exit, VerbStop> {
    let journal = Journal::read_at(location)?;
    let format = if common.output == OutputFormat::Json { RunReportFormat::Json } else { args.format };
    if args.incident {
        return show_incident(&journal, args.run.as_deref(), format).await;
    }
    let run = runtime::find_run(&journal, args.run.as_deref()).await?;
    if let Some(folder) = &args.downloads {
        return downloads::save(&journal, &run, folder, common).await;
    }
    if args.shown {
        return shown::print(&journal, &run, common).await;
    }
    if args.verify {
        let head = args.head.as_deref().map(str::parse).transpose();
        let head = head.map_err(|error| format!("--head: {error}")).or_exit(Exit::Usage)?;
        return Ok(match journal.verify(&run, head).await {
            Ok(head) => {
                outln!("run {run}: the history is intact; its digest is {}", head.digest);
                Exit::Ok
            }
            Err(JournalError::Damaged { damage: HistoryDamage::Head { head }, .. }) => {
                print::error(format!(
                    "run {run}: the history is intact, but does not match the digest {head}: that belongs to another run, or the history was truncated or rewritten"
                ));
                Exit::Failed
            }
            Err(error) => {
                print::failure(&error);
                Exit::Failed
            }
        });
    }
    let recorded = RecordedRun::read(&journal, &run).await?;
    match format {
        RunReportFormat::Text => out!("{}", recorded.report().screen(print::look().width)),
        RunReportFormat::Json => print::json(&recorded.report().json()),
        RunReportFormat::Markdown => out!("{}", markdown(&recorded.view(&journal).await?)),
        RunReportFormat::Html => out!("{}", html::document(&recorded.view(&journal).await?).into_string()),
        RunReportFormat::Junit => out!("{}", run_junit(&recorded.view(&journal).await?)),
    }
    let Some(damage) = recorded.damage else { return Ok(Exit::Ok) };
    print::error(format!("the history of run {run} is corrupt; the report covers only the part before that: {damage}"));
    Ok(Exit::Failed)
}

async fn show_incident(journal: &Journal, run: Option<&str>, format: RunReportFormat) -> Result<Exit, VerbStop> {
    let run = match run {
        Some(run) => Some(journal.find(run).await?),
        None => None,
    };
    let none = "found no incident; one begins with a run, or with a diagnosis that finds trouble";
    let view = incident::load(journal, run.as_ref()).await?.ok_or(none).or_exit(Exit::Unreachable)?;
    match format {
        RunReportFormat::Text => out!("{}", incident::text(&view, print::look())),
        RunReportFormat::Json => print::json(&serde_json::json!(view)),
        RunReportFormat::Markdown => out!("{}", incident::markdown(&view)),
        RunReportFormat::Html => out!("{}", incident::html(&view).into_string()),
        RunReportFormat::Junit => {
            Err("an incident has no JUnit format; use text, markdown, html or json").or_exit(Exit::Usage)?;
        }
    }
    Ok(Exit::Ok)
}
