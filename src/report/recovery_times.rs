//! Recovery times by month, from the journal alone, and as a chart.

use std::collections::{BTreeMap, HashSet};

use super::columns::columns;
use super::escape::escape;
use super::style::{BOLD, DIM, TerminalStyle, took};
use refloat_event::{RunMode, Verdict};
use refloat_journal::{Journal, JournalError, ListFilter, ListedRun};
use refloat_view::{DurationSummary, RecoveryMonth, RecoveryTimes};

/// The times of the runs and drills that pass both filters and succeeded, by runbook. Runs that had nothing to do, or left
/// something out with `--limit` or `--from`, do not count.
pub async fn load(
    journal: &Journal,
    filter: &ListFilter,
    counts: impl Fn(&ListedRun) -> bool,
) -> Result<Vec<RecoveryTimes>, JournalError> {
    let runs =
        journal.list(&ListFilter { mode: filter.mode.or(Some(RunMode::Run)), limit: None, ..filter.clone() }).await?;
    let failed = journal.drills().await?.into_iter().filter(|drill| !drill.as_expected);
    let failed: HashSet<String> = failed.filter_map(|drill| drill.run).collect();
    let mut all: BTreeMap<String, BTreeMap<String, [Vec<u64>; 2]>> = BTreeMap::new();
    for run in runs.into_iter().filter(counts) {
        let succeeded = run.verdict == Some(Verdict::Recovered) && !failed.contains(run.run.as_str());
        let is_in_vain = run.untouched && run.state == refloat_event::SYMPTOM_REMAINS;
        if succeeded && !is_in_vain && !run.partial && run.state != "nothing to do" {
            let month = jiff::Timestamp::from(run.opened).strftime("%Y-%m").to_string();
            all.entry(run.runbook).or_default().entry(month).or_default()[usize::from(run.drill)].extend(run.millis);
        }
    }
    let month = |(month, [runs, drills]): (String, [Vec<u64>; 2])| RecoveryMonth {
        month,
        runs: DurationSummary::of(runs),
        drills: DurationSummary::of(drills),
    };
    let times = all
        .into_iter()
        .map(|(runbook, months)| RecoveryTimes { runbook, months: months.into_iter().map(month).collect() });
    Ok(times.collect())
}

/// The chart of one runbook: a bar for the median of each month.
pub fn chart(times: &RecoveryTimes, look: TerminalStyle) -> String {
    let mut rows = vec![["month", "from", "median", "slowest", ""].map(str::to_owned)];
    let medians = times.months.iter().flat_map(|month| [month.runs, month.drills]).flatten();
    let longest = medians.map(|one| one.median_millis).max().unwrap_or(0).max(1);
    let room = look.width.saturating_sub(48).clamp(8, 32) as u64;
    for month in &times.months {
        for (kind, block, durations) in [("run", "█", month.runs), ("drill", "░", month.drills)] {
            let Some(DurationSummary { count, median_millis, slowest_millis }) = durations else { continue };
            let length = usize::try_from(median_millis.saturating_mul(room).div_ceil(longest)).unwrap_or(0);
            let from = format!("{count} {kind}{}", if count == 1 { "" } else { "s" });
            rows.push([escape(&month.month), from, took(median_millis), took(slowest_millis), block.repeat(length)]);
        }
    }
    let mut lines = columns(&rows);
    lines[0] = look.paint(DIM, &lines[0]);
    format!("{}\n  {}\n", look.paint(BOLD, &escape(&times.runbook)), lines.join("\n  "))
}
