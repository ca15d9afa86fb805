//! `refloat runs --prune`: deletes old runs, or lists them with `--dry-run`.

use std::collections::BTreeMap;
use std::time::Duration;

use serde_json::{Value, json};

use super::filter::RunFilterArgs;
use crate::args::{CommonArgs, OutputFormat};
use crate::commands::serve;
use crate::runtime;
use crate::ui::print;
use refloat_base::clock::{Clock as _, SystemClock};
use refloat_base::exit::Exit;
use refloat_base::words::count;
use refloat_journal::Journal;
use refloat_journal::prune::{KeepReason, OldRun, PrunePlan};
use refloat_project as project;
use refloat_report::escape;
use refloat_serve::retention::{self, Retention};
use refloat_serve::upkeep;

/// The time between two lines of progress.
const PROGRESS: Duration = Duration::from_secs(2);

pub fn run(chosen: &RunFilterArgs, dry: bool, common: &CommonArgs) -> Result<Exit, Exit> {
    if chosen.is_until_minutes() {
        print::error("`m` means minutes here; for months write `mo`, as in `--until 6mo`, and for minutes `min`");
        return Err(Exit::Usage);
    }
    let setting = if chosen.has_until() { None } else { Some(setting(common)?) };
    let (pruning, acts) = runtime::with_journal(common, async |location| {
        // a mistyped folder gets no new journal
        let mut journal = Journal::read_at(location)?;
        let clock = SystemClock::default();
        let filter = chosen.resolve(&journal).await?;
        let filters = setting.map_or_else(|| vec![filter.clone()], |setting| setting.filters(&filter, clock.now()));
        let mut pruning = upkeep::plan(&journal, &filters).await?;
        let acts = if chosen.is_set() { None } else { setting };
        let acts = acts.unwrap_or_default().old_acts(&journal, clock.now()).await?;
        if !dry {
            if location.store.is_none() {
                journal = Journal::write_at(location)?;
            }
            let all = pruning.delete.len();
            let mut progress = progress();
            pruning.delete = journal.prune(&pruning.delete, |done| progress(done, all)).await?;
            retention::delete_acts(&journal, &acts).await?;
        }
        Ok((pruning, acts.len()))
    })?;
    match common.output {
        OutputFormat::Json => print::json(&document(&pruning, acts, dry)),
        OutputFormat::Text => print_text(&pruning, acts, dry),
    }
    if !dry && common.store.is_none() {
        match Journal::shrink(&runtime::state(common)?) {
            Ok(true) => {}
            Ok(false) => {
                errln!("New runs reuse the freed room. To shrink the file, prune while no other refloat runs.");
            }
            Err(error) => errln!("warning: the file was not shrunk: {error}"),
        }
    }
    Ok(Exit::Ok)
}

/// Prints how many of how many are done, now and then.
pub(super) fn progress() -> impl FnMut(usize, usize) {
    let clock = SystemClock::default();
    let mut due = PROGRESS;
    move |done, all| {
        if clock.elapsed() >= due {
            errln!("  {done} of {all}");
            due = clock.elapsed() + PROGRESS;
        }
    }
}

/// Nothing is deleted by default.
fn setting(common: &CommonArgs) -> Result<Retention, Exit> {
    let settings = project::server_settings().map(|file| serve::load(&file, common)).transpose()?;
    settings.and_then(|settings| settings.retention).filter(|kept| kept.shortest().is_some()).ok_or_else(|| {
        print::error("--prune needs an age, such as `--until 30d`, or `retention` in serve.yaml");
        Exit::Usage
    })
}

fn document(pruning: &PrunePlan, acts: usize, dry: bool) -> Value {
    let kept = |(old, why): &(OldRun, KeepReason)| {
        let OldRun { run, runbook, kind, .. } = old;
        json!({ "run": run, "runbook": runbook, "kind": kind, "why": why })
    };
    let kept: Vec<Value> = pruning.keep.iter().map(kept).collect();
    json!({ "dry_run": dry, "deleted": pruning.delete, "kept": kept, "acts": acts })
}

/// Runs get a line each; checks and drills are counted.
fn print_text(pruning: &PrunePlan, acts: usize, dry: bool) {
    let day = |old: &OldRun| format!("{:.10}", old.updated.rfc3339());
    let named = |old: &OldRun| format!("  run {}  {}  {}", old.run, day(old), escape(&old.runbook));
    let mut groups: BTreeMap<(&str, &str), Vec<&OldRun>> = BTreeMap::new();
    for old in pruning.delete.iter().filter(|old| old.kind != "run") {
        groups.entry((old.kind, &old.runbook)).or_default().push(old);
    }
    let mut lines: Vec<String> = pruning.delete.iter().filter(|old| old.kind == "run").map(named).collect();
    for ((kind, runbook), all) in groups {
        let first = day(all[all.len() - 1]);
        let last = day(all[0]);
        lines.push(format!("  {} of {}, {first} to {last}", count(all.len(), kind), escape(runbook)));
    }
    lines.extend((acts > 0).then(|| format!("  {} of the server", count(acts, "act"))));
    match (lines.is_empty(), dry) {
        (true, _) => outln!("Nothing to delete."),
        (false, true) => outln!("Would delete:\n{}", lines.join("\n")),
        (false, false) => outln!("Deleted:\n{}", lines.join("\n")),
    }
    let (runs, others): (Vec<_>, Vec<_>) = pruning.keep.iter().partition(|(old, _)| old.kind == "run");
    if !pruning.keep.is_empty() {
        outln!("Kept:");
    }
    for (old, why) in runs {
        outln!("{}: {}", named(old), words(*why));
    }
    for (kind, why) in
        ["check", "drill"].into_iter().flat_map(|kind| [(kind, KeepReason::Open), (kind, KeepReason::Readiness)])
    {
        let number = others.iter().filter(|(old, kept)| (old.kind, *kept) == (kind, why)).count();
        if number > 0 {
            outln!("  {}: {}", count(number, kind), words(why));
        }
    }
}

fn words(why: KeepReason) -> &'static str {
    match why {
        KeepReason::Open => "still open",
        KeepReason::Duties => "has pending work",
        KeepReason::Backups => "has set a folder aside; to free it: refloat undo RUN --discard",
        KeepReason::Readiness => "needed for readiness and the board",
        KeepReason::Supersedes => "supersedes an earlier run that can still be resumed",
    }
}
