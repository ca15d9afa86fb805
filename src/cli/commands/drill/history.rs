//! Records drill times, and prints them for `refloat drill --history` and after several drills.

use std::path::PathBuf;

use refloat_base::exit::Exit;
use refloat_journal::{DrillResult, Journal, JournalError, JournalLocation};
use refloat_lab::drill::{Drill, DrillCase, DrillHistory, DrillTimes};
use refloat_report::escape;

use super::progress::name;
use crate::args::ReportFormat;
use crate::runtime::{self, OrExit as _};
use crate::ui::print;

pub fn load(location: &JournalLocation) -> Result<DrillHistory, Exit> {
    match runtime::block_on(async { Journal::read_at(location)?.drills().await })? {
        Err(JournalError::NoJournal { .. }) => Ok(DrillHistory::default()),
        drills => drills.map(DrillHistory).map_err(|error| runtime::no_journal(&error)),
    }
}

/// Records a drill, and returns the history with it.
pub fn add(location: &JournalLocation, result: &DrillResult) -> Result<DrillHistory, Exit> {
    let drills = runtime::block_on(async {
        let journal = Journal::write_at(location)?;
        journal.add_drill(result).await?;
        journal.drills().await
    })?;
    drills
        .map(DrillHistory)
        .map_err(|error| format!("cannot update the drill history: {error}"))
        .or_exit(Exit::Unreachable)
}

/// Shows how long past drills took.
pub fn run(files: &[PathBuf], format: ReportFormat, location: &JournalLocation) -> Result<Exit, Exit> {
    let history = load(location)?;
    let wanted = |times: &DrillTimes| {
        let named = |path: &PathBuf| path.display().to_string().contains(times.drill.as_str());
        files.is_empty() || files.iter().any(named)
    };
    let times: Vec<DrillTimes> = history.times().into_iter().filter(wanted).collect();
    match format {
        ReportFormat::Json => print::json(&times.iter().map(json).collect()),
        ReportFormat::Markdown => out!("{}", markdown(&times)),
        ReportFormat::Text if times.is_empty() => outln!("No drills yet."),
        ReportFormat::Text => out!("{}", text(&times)),
    }
    Ok(Exit::Ok)
}

/// Prints the history of the given drills.
pub fn print<'a>(location: &JournalLocation, drills: impl Iterator<Item = (&'a Drill, &'a DrillCase)>) {
    let Ok(history) = load(location) else { return };
    let times = drills.filter_map(|(drill, case)| history.of(&drill.name.value, &case.name.value));
    let times: Vec<DrillTimes> = times.collect();
    if !times.is_empty() {
        out!("\n{}", text(&times));
    }
}

fn seconds(time: Option<f64>) -> String {
    time.map_or_else(|| "-".to_owned(), |time| format!("{time:.1} s"))
}

fn rows(times: &[DrillTimes]) -> Vec<[String; 4]> {
    let row = |times: &DrillTimes| {
        let count = format!("{} of {}", times.as_expected, times.drills);
        [name(&times.drill, &times.variant), seconds(times.p50), seconds(times.p95), count]
    };
    times.iter().map(row).collect()
}

const HEAD: [&str; 4] = ["drill", "p50", "p95", "as expected"];

fn text(times: &[DrillTimes]) -> String {
    let rows = rows(times);
    let width = rows.iter().map(|row| row[0].chars().count()).max().unwrap_or_default();
    let line = |row: [&str; 4]| format!("{:width$}  {:>8}  {:>8}  {:>11}\n", row[0], row[1], row[2], row[3]);
    let head = line(HEAD);
    rows.iter().fold(head, |all, row| all + &escape_line(&line([&row[0], &row[1], &row[2], &row[3]])))
}

fn escape_line(line: &str) -> String {
    format!("{}\n", escape(line.trim_end_matches('\n')))
}

fn markdown(times: &[DrillTimes]) -> String {
    let line = |row: [String; 4]| format!("| {} |", row.join(" | "));
    let cells = |row: [String; 4]| row.map(|cell| escape(&cell).replace('|', r"\|"));
    let rows = rows(times).into_iter().map(|row| line(cells(row)));
    let head = [line(HEAD.map(str::to_owned)), "|---|---|---|---|".to_owned()];
    head.into_iter().chain(rows).fold(String::new(), |all, line| all + &line + "\n")
}

fn json(times: &DrillTimes) -> serde_json::Value {
    serde_json::json!({
        "drill": times.drill, "variant": times.variant, "drills": times.drills, "as_expected": times.as_expected,
        "p50_seconds": times.p50, "p95_seconds": times.p95,
    })
}
