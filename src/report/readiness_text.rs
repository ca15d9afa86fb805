//! The table of all runbooks, at the end of `check` and in `readiness`.

use indexmap::IndexMap;
use jiff::Timestamp;

use super::columns::columns;
use super::diagnosis::diagnosed_lines;
use super::escape::escape;
use super::fold::LIST;
use super::style::{BOLD, DIM, TerminalStyle, cut, took};
use super::wrapping::wrap_lines;
use refloat_base::health::{Health, area};
use refloat_view::{LastDrill, Readiness, ReadinessRow, ReadinessView, StatusMark, diagnoses, host_list};

/// The most rows that leave room for the rest on a screen of 24 lines.
const ROWS: usize = 14;

/// One table for each inventory.
pub fn readiness_text(view: &ReadinessView, look: TerminalStyle) -> String {
    let inventories = view.runbooks.chunk_by(|one, other| one.inventory == other.inventory);
    let tables: Vec<String> = inventories.map(|rows| inventory(rows, view.at, look).join("\n") + "\n").collect();
    wrap_lines(&tables.join("\n"), look.width)
}

/// The last line of a check: whether all is well, and if not, the worst. Empty if no runbook applies.
pub fn readiness_verdict(view: &ReadinessView, look: TerminalStyle) -> String {
    let rows: Vec<&ReadinessRow> = view.runbooks.iter().filter(|row| row.state != Readiness::LeftOut).collect();
    let such = |is: &dyn Fn(&ReadinessRow) -> bool| match rows.iter().filter(|row| is(row)).collect::<Vec<_>>()[..] {
        [] => None,
        [one] => Some(escape(&one.runbook)),
        ref all if all.len() == rows.len() => Some(format!("all {} runbooks", all.len())),
        ref some => Some(format!("{} of {} runbooks", some.len(), rows.len())),
    };
    let Some(all) = such(&|_| true) else { return String::new() };
    let found = diagnoses(&view.runbooks);
    let has_trouble = rows.iter().any(|row| row.symptom == Some("present"))
        || found.iter().any(|(_, found)| found.state != Health::Healthy);
    let (mark, text) = if let Some(blocked) = such(&|row| row.mark() == StatusMark::Bad) {
        (StatusMark::Bad, format!("Not ready: {blocked} would fail now."))
    } else if let Some(unknown) = such(&|row| row.state == Readiness::NotChecked || row.outdated) {
        (StatusMark::Doubt, format!("Not known: {unknown} could not be checked."))
    } else if has_trouble {
        (StatusMark::Doubt, format!("Ready, and there is trouble now: {all} could start."))
    } else if let Some(spoiled) = such(&|row| row.spoiled_by().is_some()) {
        (StatusMark::Doubt, format!("Ready, with risks: {spoiled} could start, but may not help."))
    } else if found.iter().any(|(_, found)| found.risks.open().next().is_some()) {
        (StatusMark::Doubt, format!("Ready, with risks: {all} could start now."))
    } else {
        (StatusMark::Good, format!("Ready: {all} could start now."))
    };
    wrap_lines(&look.marked(mark, &text), look.width) + "\n"
}

fn inventory(all: &[ReadinessRow], now: Timestamp, look: TerminalStyle) -> Vec<String> {
    let (left_out, mut rows): (Vec<_>, Vec<_>) = all.iter().partition(|row| row.state == Readiness::LeftOut);
    // problems last, where a full screen still shows them
    rows.sort_by_key(|row| (row.mark() == StatusMark::Bad, row.mark() != StatusMark::Good, row.reason.clone()));
    let newest = all.iter().map(|row| row.checked).max().unwrap_or(now);
    let is_long = rows.len() > ROWS;
    let (folded, rows): (Vec<_>, Vec<_>) = rows.into_iter().partition(|row| is_long && is_only_ready(row, newest));
    let checked = ago(newest, now);
    let mut lines = vec![format!("{} · checked {checked}", look.paint(BOLD, &escape(&all[0].inventory.join(", "))))];
    lines.extend(diagnoses(all).into_iter().flat_map(|(_, found)| diagnosed_lines(found, look)));
    lines.extend(ready_lines(&folded).iter().map(|line| look.marked(StatusMark::Good, &escape(line))));
    let (head, table) = table(&rows, now, look.width);
    lines.extend((!rows.is_empty()).then(|| look.paint(DIM, &head)));
    let rows: Vec<_> = rows.into_iter().zip(table).collect();
    // one dead host blocks many runbooks: its reason is shown once
    for same in rows.chunk_by(|(one, _), (other, _)| one.reason == other.reason) {
        for (row, line) in same {
            lines.push(format!("{} {line}", look.symbol(row.mark())));
            if !row.symptom_hosts.is_empty() {
                let hosts = host_list(row.symptom_hosts.iter().map(String::as_str), LIST);
                lines.push(format!("    present on {}", escape(&hosts)));
            }
            if let Some(risk) = row.spoiled_by() {
                lines.push(cut(&escape(&format!("    It could start, but: {}", risk.message)), look.width));
            }
            let own = ago(row.checked, now);
            if row.outdated {
                lines.push(format!("    {}", look.mark(StatusMark::Doubt, &format!("outdated: checked {own}"))));
            } else if is_older(row, newest) {
                lines.push(look.paint(DIM, &format!("    checked {own}")));
            }
        }
        let Some(reason) = &same[0].0.reason else { continue };
        let these = if same.len() == 1 { String::new() } else { format!("these {}: ", same.len()) };
        let more = if same.iter().any(|(row, _)| row.more_reasons > 0) { " (and more)" } else { "" };
        lines.push(format!("    {these}{}{more}", cut(&escape(reason), look.width.saturating_mul(2))));
    }
    lines.extend(left_out_lines(&left_out, all).iter().map(|line| look.marked(StatusMark::Skip, &escape(line))));
    lines.push(summary(all));
    lines
}

fn is_older(row: &ReadinessRow, newest: Timestamp) -> bool {
    newest.duration_since(row.checked).as_hours() > 0
}

/// Whether a row has nothing to show but that the runbook is ready.
fn is_only_ready(row: &ReadinessRow, newest: Timestamp) -> bool {
    row.mark() == StatusMark::Good && row.symptom.is_none() && row.drill.is_none() && !is_older(row, newest)
}

/// A line for each area, with the names of its runbooks.
fn ready_lines(ready: &[&ReadinessRow]) -> Vec<String> {
    let mut by_area: IndexMap<&str, Vec<&str>> = IndexMap::new();
    for row in ready {
        let (area, name) = row.runbook.split_once('/').unwrap_or(("", &row.runbook));
        by_area.entry(area).or_default().push(name);
    }
    let line = |(area, names): (&&str, &Vec<&str>)| match *area {
        "" => format!("ready: {}", names.join(", ")),
        area => format!("ready in {area}: {}", names.join(", ")),
    };
    by_area.iter().map(line).collect()
}

/// A line for each reason. The systems of which nothing applies share one.
fn left_out_lines(left_out: &[&ReadinessRow], all: &[ReadinessRow]) -> Vec<String> {
    let mut by_reason: IndexMap<&str, Vec<&str>> = IndexMap::new();
    for row in left_out {
        by_reason.entry(row.reason.as_deref().unwrap_or_default()).or_default().push(&row.runbook);
    }
    let is_whole = |names: &[&str]| {
        let system = area(names[0]);
        let own = all.iter().filter(|row| area(&row.runbook) == system);
        names.contains(&format!("{system}/survey").as_str()) && own.count() == names.len()
    };
    let mut systems: Vec<&str> =
        by_reason.values().filter(|names| is_whole(names)).map(|names| area(names[0])).collect();
    if systems.len() < 2 {
        systems.clear();
    }
    let others = by_reason.iter().filter(|(_, names)| !systems.contains(&area(names[0])));
    let lines = others.map(|(reason, names)| format!("left out ({reason}): {}", listed(names)));
    lines.chain((!systems.is_empty()).then(|| format!("left out (no servers): {}", systems.join(", ")))).collect()
}

/// The names of runbooks, or the number of many from one area.
fn listed(names: &[&str]) -> String {
    let area = names[0].split_once('/').map(|(area, _)| area);
    match area.filter(|area| names.len() > 3 && names.iter().all(|name| name.starts_with(&format!("{area}/")))) {
        Some(area) => format!("{} runbooks of {area}", names.len()),
        None => names.join(", "),
    }
}

/// The heading and the rows. On a narrow screen each name has a line of its own.
fn table(rows: &[&ReadinessRow], now: Timestamp, width: usize) -> (String, Vec<String>) {
    let mut cells = vec![["runbook", "state", "symptom", "since", "last drill"].map(str::to_owned)];
    cells.extend(rows.iter().map(|row| {
        let drill = row.drill.as_ref().map_or_else(|| "never".to_owned(), |last| drill(last, now));
        [
            escape(&row.runbook),
            row.words().to_owned(),
            row.symptom.unwrap_or("-").to_owned(),
            ago(row.since, now),
            drill,
        ]
    }));
    let mut lines = columns(&cells);
    if lines.iter().all(|line| line.chars().count() + 2 <= width) {
        return (format!("  {}", lines.remove(0)), lines);
    }
    let names: Vec<String> = cells.iter_mut().map(|row| std::mem::take(&mut row[0])).collect();
    let lines = columns(&cells);
    let stacked = names.iter().zip(&lines).skip(1).map(|(name, rest)| format!("{name}\n    {rest}"));
    (format!("    {}", lines[0]), stacked.collect())
}

fn drill(last: &LastDrill, now: Timestamp) -> String {
    let result = match (last.passed, last.recovery_millis.last()) {
        (false, _) => "failed".to_owned(),
        (true, Some(millis)) => took(*millis),
        (true, None) => "passed".to_owned(),
    };
    format!("{result}, {}", ago(last.at, now))
}

fn summary(rows: &[ReadinessRow]) -> String {
    let count = |is: &dyn Fn(&ReadinessRow) -> bool, words: &str| {
        let count = rows.iter().filter(|row| is(row)).count();
        (count > 0).then(|| format!("{count} {words}"))
    };
    let states = Readiness::ALL.map(|state| count(&|row| row.words() == state.words(), state.words()));
    let spoiled = count(&|row| row.spoiled_by().is_some(), "at risk");
    let present = count(&|row| row.symptom == Some("present"), "with the symptom present");
    let outdated = count(&|row| row.outdated && row.state != Readiness::LeftOut, "outdated");
    let unchecked: usize = rows.iter().map(|row| row.unchecked_steps).sum();
    let unchecked = (unchecked > 0).then(|| format!("{} unchecked", refloat_base::words::count(unchecked, "step")));
    states.into_iter().chain([spoiled, present, outdated, unchecked]).flatten().collect::<Vec<_>>().join(", ")
}

pub fn ago(then: Timestamp, now: Timestamp) -> String {
    match now.duration_since(then).as_mins() {
        ..1 => "now".to_owned(),
        minutes @ 1..60 => format!("{minutes} min ago"),
        minutes @ 60..2880 => format!("{} h ago", minutes / 60),
        minutes => format!("{} d ago", minutes / 1440),
    }
}
