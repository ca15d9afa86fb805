//! `refloat runs`: lists the runs in the journal, exports, imports and prunes them, and repairs and backs up the journal.

mod backup;
pub mod filter;
mod migrate;
mod prune;

use std::io::Write as _;
use std::os::unix::fs::OpenOptionsExt as _;
use std::path::{Path, PathBuf};

use clap::Args;

use crate::args::{CommonArgs, OutputFormat};
use crate::commands::notify::tell_of_run;
use crate::runtime;
use crate::ui::{help_text, print};
use filter::RunFilterArgs;
use refloat_base::clock::{Clock as _, SystemClock};
use refloat_base::exit::Exit;
use refloat_base::ids::RunId;
use refloat_base::secret::Redactor;
use refloat_controller as controller;
use refloat_event::{RunMode, Verdict};
use refloat_journal::{
    ARTIFACT, Journal, JournalError, JournalLocation, ListFilter, ListedRun, RepairResult, RunSummary, SavedPart,
};
use refloat_report::{escape, recovery_times, run_list};
use refloat_view::RecoveryTimes;

#[derive(Args, Debug)]
#[command(after_help = help_text::RUNS)]
#[expect(clippy::struct_excessive_bools, reason = "flags of the command line")]
pub struct RunsArgs {
    #[command(flatten)]
    pub filter: RunFilterArgs,
    /// Show recovery times by month, from runs and drills.
    #[arg(long, conflicts_with_all = ["duties", "limit", "export", "import", "repair"])]
    pub chart: bool,
    /// List only runs with open duties, and the duties.
    #[arg(long)]
    pub duties: bool,
    /// List at most this many, newest first.
    #[arg(short = 'n', long, default_value_t = 20)]
    pub limit: usize,
    /// Export a run to a new file, to resume it on another machine.
    #[arg(long, num_args = 2, value_names = ["RUN", "FILE"], conflicts_with_all = ["import", "duties"])]
    pub export: Option<Vec<String>>,
    /// Add the run's downloads to the export; their secrets are not masked.
    #[arg(long, requires = "export")]
    pub with_downloads: bool,
    /// Import an exported run.
    #[arg(long, value_name = "FILE", conflicts_with = "duties")]
    pub import: Option<PathBuf>,
    /// Repair a corrupt journal, and keep the corrupt file.
    #[arg(long, conflicts_with_all = ["export", "import", "duties"])]
    pub repair: bool,
    /// Copy the journal of the state folder into --store.
    #[arg(long, conflicts_with_all = ["export", "import", "duties", "repair", "chart", "limit"])]
    pub migrate: bool,
    /// Delete what is older than --until, or than `retention` in serve.yaml allows.
    #[arg(long, conflicts_with_all = ["export", "import", "duties", "repair", "chart", "limit", "migrate"])]
    pub prune: bool,
    /// Show what --prune would delete.
    #[arg(long, requires = "prune", conflicts_with_all = ["export", "import", "repair", "migrate", "backup"])]
    pub dry_run: bool,
    /// Copy the journal to a new state folder, also while it is in use.
    #[arg(long, value_name = "FOLDER")]
    #[arg(conflicts_with_all = ["export", "import", "duties", "repair", "chart", "limit", "migrate", "prune"])]
    pub backup: Option<PathBuf>,
    /// Verify every run of the journal.
    #[arg(long)]
    #[arg(conflicts_with_all = ["export", "import", "duties", "repair", "chart", "limit", "migrate", "prune", "backup"])]
    pub verify: bool,
    /// End the failure of a run without repairing it; its duties stay.
    #[arg(long, value_name = "RUN")]
    #[arg(conflicts_with_all = ["export", "import", "duties", "repair", "chart", "limit", "migrate", "prune", "backup", "verify"])]
    pub dismiss: Option<String>,
}

pub fn run(args: &RunsArgs, common: &CommonArgs) -> Result<Exit, Exit> {
    if args.prune {
        return prune::run(&args.filter, args.dry_run, common);
    }
    if let Some(folder) = &args.backup {
        return backup::run(folder, common);
    }
    if args.verify {
        return backup::verify(common);
    }
    if let Some(run) = &args.dismiss {
        return dismiss(run, common);
    }
    if args.migrate {
        return migrate::run(args.filter.is_set(), common);
    }
    if args.repair && common.store.is_some() {
        print::error("--repair is for the journal of the state folder; to repair that, add --store ''");
        return Err(Exit::Usage);
    }
    if args.repair {
        return repair(&runtime::state(common)?, common);
    }
    if args.chart {
        return chart(&args.filter, common);
    }
    if args.export.is_none() && args.import.is_none() {
        return list(&args.filter, args.limit, args.duties, common);
    }
    let moved = runtime::block_on(export_or_import(args, &runtime::location(common)?))?;
    moved.map(|()| Exit::Ok).map_err(|error| {
        print::failure(&error);
        Exit::Refused
    })
}

fn dismiss(run: &str, common: &CommonArgs) -> Result<Exit, Exit> {
    runtime::with_journal(common, async |location| {
        let journal = Journal::read_at(location)?;
        let row = journal.summary(&journal.find(run).await?).await?.listed();
        if !row.can_be_dismissed() {
            print::error(format!("this {} cannot be dismissed; its state: {}", row.kind(), row.state));
            return Ok(Exit::Refused);
        }
        Journal::write_at(location)?.dismiss(&row).await?;
        match common.output {
            OutputFormat::Json => print::json(&serde_json::json!({ "dismissed": row.run })),
            OutputFormat::Text => outln!("Dismissed the failure of run {}.", row.run),
        }
        tell_of_run(row, SystemClock::default().now(), common).await;
        Ok(Exit::Ok)
    })
}

/// Repairs the journal, and prints how much of each run was saved.
fn repair(state: &Path, common: &CommonArgs) -> Result<Exit, Exit> {
    let repaired = Journal::repair(state).map_err(|error| {
        print::failure(&error);
        if matches!(error, JournalError::Alive { .. }) { Exit::Refused } else { Exit::Unreachable }
    })?;
    if common.output == OutputFormat::Json {
        print::json(&repaired_json(repaired.as_ref()));
        return Ok(Exit::Ok);
    }
    let Some(RepairResult { kept, runs }) = repaired else {
        outln!("The journal is intact; nothing to repair.");
        return Ok(Exit::Ok);
    };
    for (run, saved) in &runs {
        let words = match saved {
            SavedPart::Whole => "intact".to_owned(),
            SavedPart::Open { events } => {
                format!("{events} events without an end: it was interrupted, or its end is lost")
            }
            SavedPart::Partly { events, damage } => format!("partial: the first {events} events, then {damage}"),
            SavedPart::Lost => {
                format!("lost: only its output is left, in {}", state.join("blobs").join(run.as_str()).display())
            }
        };
        outln!("{run}  {}", escape(&words));
    }
    let whole = runs.iter().filter(|(_, saved)| *saved == SavedPart::Whole).count();
    outln!("\n{whole} of {} runs are intact. The corrupt journal is kept in {}", runs.len(), kept.display());
    Ok(Exit::Ok)
}

fn repaired_json(repaired: Option<&RepairResult>) -> serde_json::Value {
    let run = |(run, saved): &(RunId, SavedPart)| match saved {
        SavedPart::Whole => serde_json::json!({ "run": run, "saved": "whole" }),
        SavedPart::Open { events } => serde_json::json!({ "run": run, "saved": "open", "events": events }),
        SavedPart::Partly { events, damage } => {
            serde_json::json!({ "run": run, "saved": "partly", "events": events, "damage": damage.to_string() })
        }
        SavedPart::Lost => serde_json::json!({ "run": run, "saved": "lost" }),
    };
    serde_json::json!({
        "damaged": repaired.is_some(),
        "kept": repaired.map(|repaired| &repaired.kept),
        "runs": repaired.map(|repaired| repaired.runs.iter().map(run).collect::<Vec<_>>()).unwrap_or_default(),
    })
}

async fn export_or_import(args: &RunsArgs, location: &JournalLocation) -> Result<(), MoveError> {
    if let Some([run, file]) = args.export.as_deref() {
        let journal = Journal::read_at(location)?;
        let run = journal.find(run).await?;
        let mut options = std::fs::OpenOptions::new();
        let mut made = options.write(true).create_new(true).mode(0o600).open(file).map_err(MoveError::file(file))?;
        let ours = journal.is_ours(&run).is_ok();
        let goes_on = journal.summary(&run).await?.can_continue();
        let exported = export(&journal, &run, goes_on, args.with_downloads, file, &mut made, location).await;
        if exported.is_err() {
            // an incomplete file is useless
            std::fs::remove_file(file).map_err(MoveError::file(file))?;
            if ours {
                journal.take_back(&run)?;
            }
        }
        exported?;
        outln!(
            "Exported run {run} to {file}.\nOn the other machine: refloat runs --import FILE && refloat resume {run}"
        );
        let events = journal.events(&run).await?;
        let has_downloads =
            events.iter().filter_map(|event| event.kind.blob()).any(|blob| blob.file.starts_with(ARTIFACT));
        if has_downloads && !args.with_downloads {
            outln!("Its downloads stay here. To export them too, add --with-downloads.");
        }
        if goes_on {
            outln!("The run now belongs to the other machine. To take it back: refloat runs --import {file}");
        }
    }
    if let Some(file) = &args.import {
        let bytes = std::fs::read(file).map_err(MoveError::file(&file.display().to_string()))?;
        let journal = Journal::write_at(location)?;
        let run = journal.import(bytes).await?;
        let summary = journal.summary(&run).await?;
        outln!("Imported run {run}: {}, {}.", escape(&summary.state.header().runbook), summary.listed().state);
        outln!("Show it: refloat report {run}\nResume it: refloat resume {run}");
    }
    Ok(())
}

/// Writes a run to a file. A resumable run is marked as given away first, so it never continues in two places. If this
/// process dies in between, the run cannot be resumed until it is exported again and taken back.
async fn export(
    journal: &Journal,
    run: &RunId,
    goes_on: bool,
    with_downloads: bool,
    file: &str,
    made: &mut std::fs::File,
    location: &JournalLocation,
) -> Result<(), MoveError> {
    if goes_on {
        let journal = Journal::write_at(location)?;
        journal.give_away(run, &format!("{file} by {}", controller::operator())).await?;
    }
    let bytes = if with_downloads { journal.export_with_downloads(run).await? } else { journal.export(run).await? };
    let plan = journal.blob(run, &journal.summary(run).await?.state.header().stored).await?.unwrap_or_default();
    let plan = String::from_utf8_lossy(&plan);
    if Redactor::default().redact_value(&*plan).as_str() != plan {
        let advice = "keep the file secret, and give such a URL in a param of `type: secret`";
        print::warnings(&[format!("the plan in {file} has the password of a URL, since a resume needs it; {advice}")]);
    }
    made.write_all(&bytes).and_then(|()| made.sync_all()).map_err(MoveError::file(file))
}

/// Why a run was not exported or imported.
#[derive(Debug, thiserror::Error)]
enum MoveError {
    #[error(transparent)]
    Journal(#[from] JournalError),
    #[error("{file}")]
    File {
        file: String,
        #[source]
        source: std::io::Error,
    },
}

impl MoveError {
    fn file(file: &str) -> impl FnOnce(std::io::Error) -> Self {
        let file = file.to_owned();
        move |source| Self::File { file, source }
    }
}

fn chart(chosen: &RunFilterArgs, common: &CommonArgs) -> Result<Exit, Exit> {
    runtime::with_journal(common, async |location| {
        let journal = Journal::read_at(location)?;
        let all = recovery_times::load(&journal, &chosen.resolve(&journal).await?, |_| true).await?;
        print_chart(&all, common);
        Ok(Exit::Ok)
    })
}

pub fn print_chart(all: &[RecoveryTimes], common: &CommonArgs) {
    let charts = all.iter().map(|times| recovery_times::chart(times, print::look()));
    match common.output {
        OutputFormat::Json => print::json(&serde_json::json!(all)),
        OutputFormat::Text if all.is_empty() => outln!("No successful runs or drills to show."),
        OutputFormat::Text => out!("{}", charts.collect::<Vec<_>>().join("\n")),
    }
}

/// Lists all open duties.
pub fn duties(common: &CommonArgs) -> Result<Exit, Exit> {
    list(&RunFilterArgs::default(), usize::MAX, true, common)
}

/// Lists the runs; with `duties`, only runs with open duties, and those duties.
fn list(chosen: &RunFilterArgs, limit: usize, duties: bool, common: &CommonArgs) -> Result<Exit, Exit> {
    /// Older runs are shown by their ID only.
    const NUMBERED: usize = 99;
    runtime::with_journal(common, async |location| {
        let journal = Journal::read_at(location)?;
        let filter = ListFilter { limit: Some(limit), ..chosen.resolve(&journal).await? };
        let runs: Vec<ListedRun> = if duties {
            let owing = journal.owing(usize::MAX).await?;
            owing.iter().map(RunSummary::listed).filter(|run| filter.matches(run)).take(limit).collect()
        } else {
            journal.list(&filter).await?
        };
        let newest = journal.ids(if duties || chosen.is_set() { NUMBERED } else { limit.min(NUMBERED) }).await?;
        print_list(&runs, &newest, chosen, duties, common);
        if common.output == OutputFormat::Text && !runs.is_empty() {
            print_hints(&runs, &newest, duties);
        }
        Ok(Exit::Ok)
    })
}

/// Prints runs. Those among `newest` get a number.
pub fn print_list(runs: &[ListedRun], newest: &[RunId], chosen: &RunFilterArgs, duties: bool, common: &CommonArgs) {
    match common.output {
        OutputFormat::Json => print::json(&runs.iter().map(run_list::json).collect()),
        OutputFormat::Text if runs.is_empty() && chosen.is_set() => outln!("No runs match."),
        OutputFormat::Text if runs.is_empty() => outln!("{}", if duties { "No pending work." } else { "No runs yet." }),
        OutputFormat::Text => print_rows(runs, newest, duties),
    }
}

fn print_rows(runs: &[ListedRun], newest: &[RunId], duties: bool) {
    let width = Some(print::look().width).filter(|width| *width < usize::MAX);
    let mut lines = Vec::new();
    for (run, line) in runs.iter().zip(run_list::lines(runs, newest, width)) {
        lines.push(line);
        if duties {
            lines.extend(
                run.duties.iter().map(|duty| escape(&format!("  {}/{}  {}", duty.host, duty.step, duty.reason))),
            );
        }
    }
    sayln!("{}", lines.join("\n"));
}

pub fn is_interrupted(run: &ListedRun) -> bool {
    run.mode == RunMode::Run && run.state != ListedRun::RUNNING && matches!(run.verdict, None | Some(Verdict::Detached))
}

fn print_hints(runs: &[ListedRun], newest: &[RunId], duties: bool) {
    if let (false, Some(run)) = (duties, runs.iter().find(|run| is_interrupted(run))) {
        let verb = if run.undone { "undo" } else { "resume" };
        let name = run_list::number(&run.run, newest).unwrap_or_else(|| run.run.to_string());
        outln!("\nContinue the interrupted run: refloat {verb} {name}");
    }
    if duties {
        outln!(
            "\nWhen a host is back, finish its pending work: refloat duty RUN\nTo close it instead: refloat duty --help"
        );
    }
}
