//! A diagnosis on one screen: the state, a row for each host, causes, duties, and the commands to paste.

use indexmap::{IndexMap, IndexSet};
use serde_json::{Map, Value};

use super::escape::escape;
use super::pending::PendingDuties;
use super::risks;
use super::style::{BOLD, DIM, TerminalStyle, columns, cut, pad, wrap};
use super::wrapping::wrap_lines;
use refloat_base::health::{DiagnosedState, Health, service};
use refloat_base::hooks::is_pause;
use refloat_base::words::clip;
use refloat_base::words::{and_more, list_few};
use refloat_view::{
    CommandLine, DiagnosisView, DutyView, FailedRun, OpenRun, Recommendation, StatusMark, SurveyFindings,
};

/// The summary of a diagnosis whose surveys are healthy, but which may lack one.
pub const INCOMPLETE: &str = "A system may be missing here, because a runbook is invalid; see the warnings.";
/// The column that explains a row.
const WHY: &str = "why";
/// A table with more hosts is folded.
const ROWS: usize = 7;
/// The lines that stay free for a question and the next prompt.
const PROMPT: usize = 2;

type Row = Map<String, Value>;

/// The spacing of a layout.
#[derive(Clone, Copy)]
struct Layout {
    /// The most lines that a `why` may take below the table; with none, it is cut to fit its row.
    why_lines: usize,
    /// Whether empty lines separate the sections.
    spaced: bool,
    /// Whether it has the table, the commands, and the risks of a system in trouble.
    is_whole: bool,
}

const UPDATE: Layout = Layout { why_lines: 3, spaced: false, is_whole: false };

/// From the most generous to the most compact.
const LAYOUTS: [Layout; 5] = [
    Layout { why_lines: 3, spaced: true, is_whole: true },
    Layout { why_lines: 1, spaced: true, is_whole: true },
    Layout { why_lines: 1, spaced: false, is_whole: true },
    Layout { why_lines: 0, spaced: true, is_whole: true },
    Layout { why_lines: 0, spaced: false, is_whole: true },
];

/// The diagnosis in the first layout that fits the screen. If none does, nothing is gained by cutting.
pub fn diagnosis_text(view: &DiagnosisView, look: TerminalStyle) -> String {
    let all = LAYOUTS.map(|layout| screen(view, layout, look));
    let fitting = all.iter().find(|lines| lines.len() + PROMPT <= look.height);
    fitting.unwrap_or(&all[0]).join("\n") + "\n"
}

/// A later diagnosis of a sitting. Only hosts in trouble have a line, and the offers stand for the commands.
pub fn diagnosis_update(view: &DiagnosisView, look: TerminalStyle) -> String {
    screen(view, UPDATE, look).join("\n") + "\n"
}

/// One line for each survey, between two runs that were agreed together.
pub fn diagnosis_brief(view: &DiagnosisView, look: TerminalStyle) -> String {
    let lines =
        view.surveys.iter().flat_map(|survey| headline(Some(survey.service()), survey.state, &survey.summary, look));
    lines.map(|line| line + "\n").collect()
}

/// The findings of a survey before a check, and the recommended command.
pub(super) fn diagnosed_lines(found: &DiagnosedState, look: TerminalStyle) -> Vec<String> {
    let mut lines = headline(Some(service(&found.survey)), found.state, &found.summary, look);
    lines.extend(found.command.iter().map(|command| format!("  recommended: {}", escape(command))));
    let is_healthy = found.state == Health::Healthy;
    lines.extend(if is_healthy { risks::for_check(&found.risks, look) } else { risks::in_brief(&found.risks, look) });
    lines
}

/// The same as a text of its own.
pub fn diagnosed_text(found: &DiagnosedState, look: TerminalStyle) -> String {
    wrap_lines(&(diagnosed_lines(found, look).join("\n") + "\n"), look.width)
}

fn screen(view: &DiagnosisView, layout: Layout, look: TerminalStyle) -> Vec<String> {
    let mut sections = Vec::new();
    for found @ SurveyFindings { state, summary, hosts, causes, remarks, .. } in &view.surveys {
        sections.push(headline((view.surveys.len() > 1).then(|| found.service()), *state, summary, look));
        sections.push(table(hosts, layout, look));
        let lead = format!("{} ", look.symbol(StatusMark::Doubt));
        sections.push(causes.iter().flat_map(|cause| paragraph(&lead, 2, &cause.message, look)).collect());
        let lead = format!("{} ", look.paint(DIM, "·"));
        // after a recovery, the logs speak of the outage that it has ended
        let remarks = if layout.is_whole || *state == Health::Outage { remarks.iter() } else { [].iter() };
        sections.push(remarks.flat_map(|remark| paragraph(&lead, 2, remark, look)).collect());
        sections.push(match view.state {
            Health::Healthy => risks::in_full(found.service(), &found.risks, look),
            // the most compact layouts have no room for them
            _ if layout.why_lines == 0 || !layout.is_whole => Vec::new(),
            _ => risks::in_brief(&found.risks, look),
        });
    }
    if view.surveys.iter().all(|one| one.state != view.state) {
        sections.push(headline(None, view.state, &view.summary, look));
    }
    sections.extend(view.open_runs.iter().map(|run| open_run(run, look)));
    for duties in view.duties.chunk_by(|one, other| one.run == other.run) {
        sections.push(duty(duties, layout, look));
    }
    let mut advised = IndexSet::new();
    for one in view.recoveries() {
        let command = if layout.is_whole { command(&one.command, look) } else { Vec::new() };
        sections.push([recommendation(one, advised.insert(&one.survey), view, look), command].concat());
    }
    sections.push(without_recovery(view, look));
    sections.retain(|lines| !lines.is_empty());
    if layout.spaced { sections.join(&String::new()) } else { sections.concat() }
}

/// A recovery and its loss. Among several services it names its own, and those to recover before.
fn recommendation(one: &Recommendation, is_first: bool, view: &DiagnosisView, look: TerminalStyle) -> Vec<String> {
    let word = if is_first { "Recommended" } else { "Otherwise" };
    let found = view.surveys.iter().find(|found| found.survey == one.survey && view.surveys.len() > 1);
    let label = match found.map(|found| (escape(found.service()), awaited(found, view))) {
        None => format!("{word}:"),
        Some((service, Some(others))) if is_first => format!("{word} for {service}, after {others}:"),
        Some((service, _)) => format!("{word} for {service}:"),
    };
    let mut lines = labelled(&label, &look.paint(BOLD, &label), &one.does, look);
    lines.extend(match &one.loses {
        Some(loses) => paragraph("  ", 2, &format!("May lose: {loses}"), look),
        None => vec!["  Loses nothing.".to_owned()],
    });
    if let Some(FailedRun { run, age_seconds, why, had_other_params }) = &one.failed {
        let lead = format!("  {} ", look.symbol(StatusMark::Bad));
        let minutes = age_seconds.div_ceil(60).max(1);
        let (subject, advice) =
            if *had_other_params { ("With other params, this", "") } else { ("This", "Mend that first. ") };
        lines.extend(paragraph(&lead, 4, &format!("{subject} failed {minutes} min ago: {why}"), look));
        lines.push(format!("    {advice}Details: refloat report {}", escape(run)));
    }
    lines
}

/// The lines about services that have a fault and no recovery.
fn without_recovery(view: &DiagnosisView, look: TerminalStyle) -> Vec<String> {
    let has_fault = |state: Health| matches!(state, Health::Degraded | Health::Outage);
    let lacks =
        |found: &&SurveyFindings| has_fault(found.state) && view.recoveries().all(|one| one.survey != found.survey);
    let sentence = |found: &SurveyFindings| match awaited(found, view) {
        Some(others) => Some(format!("{} waits for {others}; diagnose again afterwards.", found.service())),
        None if found.is_electing() => {
            Some(format!("{} should elect a leader by itself; diagnose again.", found.service()))
        }
        None => {
            view.recoveries().next().is_some().then(|| format!("No runbook fits the findings for {}.", found.service()))
        }
    };
    let is_stuck =
        view.duties.is_empty() && has_fault(view.state) && !view.surveys.iter().any(SurveyFindings::is_electing);
    let none = (view.recoveries().next().is_none() && is_stuck).then(|| "No runbook fits these findings.".to_owned());
    let all = none.into_iter().chain(view.surveys.iter().filter(lacks).filter_map(sentence));
    all.flat_map(|text| paragraph("", 2, &text, look)).collect()
}

/// The services that one waits for, unless they are all healthy.
fn awaited(found: &SurveyFindings, view: &DiagnosisView) -> Option<String> {
    let others = found.awaited(&view.surveys).filter(|other| other.state != Health::Healthy);
    let others: Vec<String> = others.map(|other| escape(other.service())).collect();
    (!others.is_empty()).then(|| others.join(", "))
}

fn headline(service: Option<&str>, state: Health, summary: &str, look: TerminalStyle) -> Vec<String> {
    let service = service.map(|name| format!("{}: ", escape(name))).unwrap_or_default();
    let label = format!("{} {service}{}:", StatusMark::from(state).symbol(), state.word());
    labelled(&label, &look.mark(state.into(), &label), summary, look)
}

/// A wrapped text that starts with a painted label.
fn labelled(label: &str, painted: &str, text: &str, look: TerminalStyle) -> Vec<String> {
    let mut lines = paragraph("", 2, &format!("{label} {text}"), look);
    lines[0] = lines[0].replacen(label, painted, 1);
    lines
}

/// A wrapped text whose first line starts with `lead`, and whose other lines are indented.
pub(super) fn paragraph(lead: &str, indent: usize, text: &str, look: TerminalStyle) -> Vec<String> {
    let lines = wrap(&escape(text), look.width.saturating_sub(indent)).into_iter().enumerate();
    lines.map(|(n, line)| if n == 0 { format!("{lead}{line}") } else { format!("{:indent$}{line}", "") }).collect()
}

/// The open duties of one run.
fn duty(duties: &[DutyView], layout: Layout, look: TerminalStyle) -> Vec<String> {
    let (pauses, work): (Vec<&DutyView>, Vec<&DutyView>) = duties.iter().partition(|duty| is_pause(&duty.step));
    [owed(&work, layout, look), paused(&pauses, look)].concat()
}

fn open_run(open: &OpenRun, look: TerminalStyle) -> Vec<String> {
    let list = |hosts: &[String]| names(&hosts.iter().map(String::as_str).collect::<Vec<_>>());
    let run = &open.run;
    let hosts = list(&open.hosts);
    let what = open.runbook.as_deref().unwrap_or("A run");
    let whose = if open.owner.is_empty() { what.to_owned() } else { format!("{what} of {}", open.owner) };
    let mut text = vec![match (&open.closed, open.age_seconds) {
        (Some(why), _) if open.stopped => format!("{whose} is over: {why}."),
        _ if open.stopped && open.handed_over => format!("{whose} was handed over, and has left changes on {hosts}."),
        _ if open.stopped => format!("{whose} has stopped halfway on {hosts}."),
        (_, Some(age)) => format!("{whose} has locked {hosts} for {} min.", age.div_ceil(60).max(1)),
        (_, None) => format!("{whose} has locked {hosts} since before a restart."),
    }];
    if open.closed.is_none() {
        text.extend(open.stage.as_ref().map(|stage| format!("Its stage: {stage}.")));
        text.extend((!open.given_up.is_empty()).then(|| format!("It has given up {}.", list(&open.given_up))));
        text.extend((!open.backed_up.is_empty()).then(|| format!("It keeps a copy on {}.", list(&open.backed_up))));
    }
    text.extend((!open.set_aside.is_empty()).then(|| format!("It has set data aside: {}.", list(&open.set_aside))));
    let mut hooks: IndexMap<_, Vec<&str>> = IndexMap::new();
    for pause in &open.paused {
        hooks.entry((&pause.hook, &pause.lift)).or_default().push(&pause.host);
    }
    for ((hook, lift), hosts) in hooks {
        text.push(format!("It has paused `{hook}` on {}; {lift} ends that.", names(&hosts)));
    }
    let take_over = format!("To take over, add `--takeover {run}` to your run.");
    text.push(match (open.stopped, &open.closed) {
        (false, _) => format!("It may still be at work. {take_over}"),
        (true, None) if open.handed_over => format!("Its owner can undo it. {take_over} If nothing is left to do:"),
        (true, None) => format!("Its owner can resume or undo it. {take_over} If nothing is left to do:"),
        (true, Some(_)) => "Afterwards:".to_owned(),
    });
    let mut lines = labelled("Open run:", &look.paint(BOLD, "Open run:"), &text.join(" "), look);
    if open.stopped {
        lines.extend(command(&open.close, look));
    }
    lines
}

fn paused(pauses: &[&DutyView], look: TerminalStyle) -> Vec<String> {
    let Some(first) = pauses.first() else { return Vec::new() };
    let hosts: IndexSet<&str> = pauses.iter().map(|duty| duty.host.as_str()).collect();
    let text = format!(
        "{}, until back in service. A resume or an undo of an unfinished run ends that too. To lift now:",
        names(&Vec::from_iter(hosts))
    );
    let all: Vec<String> = pauses.iter().map(|duty| format!("{}/{}", duty.host, duty.step)).collect();
    let lift = first.command.clone().with(&all.iter().map(String::as_str).collect::<Vec<_>>());
    [labelled("Paused:", &look.paint(BOLD, "Paused:"), &text, look), command(&lift, look)].concat()
}

fn owed(duties: &[&DutyView], layout: Layout, look: TerminalStyle) -> Vec<String> {
    if duties.is_empty() {
        return Vec::new();
    }
    let hosts: IndexSet<&str> = duties.iter().map(|duty| duty.host.as_str()).collect();
    let steps: IndexSet<&str> = duties.iter().map(|duty| duty.step.as_str()).collect();
    let pending = PendingDuties::of(duties.iter().map(|duty| &duty.step));
    let hosts = names(&Vec::from_iter(hosts));
    let text = match pending {
        PendingDuties::Fences(_) => format!("{hosts}, given up by an earlier run"),
        PendingDuties::Work => format!("{} on {hosts}, left by an earlier run", names(&Vec::from_iter(steps))),
    };
    let label = format!("{}:", pending.title());
    let command = if layout.is_whole { command(&duties[0].command, look) } else { Vec::new() };
    [labelled(&label, &look.paint(BOLD, &label), &text, look), command].concat()
}

/// A command, continued with backslashes.
fn command(command: &CommandLine, look: TerminalStyle) -> Vec<String> {
    let mut lines: Vec<String> = Vec::new();
    for part in command.parts.iter().map(|part| escape(part)) {
        if let Some(line) = lines.last_mut() {
            line.push(' ');
            if columns(line) + columns(&part) + " \\".len() <= look.width {
                line.push_str(&part);
                continue;
            }
            line.push('\\');
        }
        let indent = if lines.is_empty() { "  " } else { "    " };
        lines.push(format!("{indent}{part}"));
    }
    if !command.withheld.is_empty() {
        lines.push(look.paint(DIM, &format!("  # add again: {}", escape(&command.withheld.join(", ")))));
    }
    lines
}

fn table(hosts: &[Row], layout: Layout, look: TerminalStyle) -> Vec<String> {
    let hosts: &[Row] = &hosts.iter().map(for_people).collect::<Vec<_>>();
    let keys: IndexSet<&str> = hosts.iter().flat_map(Map::keys).map(String::as_str).filter(|key| *key != WHY).collect();
    let Some(&first) = keys.first() else { return Vec::new() };
    let mut groups = fold(hosts, first);
    let hidden: usize = groups.drain(ROWS.min(groups.len())..).map(|group| group.len()).sum();
    let mut cells: Vec<Vec<String>> = vec![keys.iter().map(|key| escape(key)).collect()];
    cells.extend(groups.iter().map(|group| keys.iter().map(|key| shared_cell(group, key)).collect()));
    let width = |n: usize| cells.iter().map(|row| columns(&row[n])).max().unwrap_or(0);
    let widths: Vec<usize> = (0..keys.len()).map(width).collect();
    let padded =
        |row: &Vec<String>| row.iter().zip(&widths).map(|(cell, width)| pad(cell, width + 2)).collect::<String>();
    let mut lines: Vec<String> = cells.iter().map(padded).collect();

    let why = |group: &Vec<&Row>| group[0].get(WHY).map(text).unwrap_or_default();
    let whys: Vec<String> = groups.iter().map(why).collect();
    let room = look.width.saturating_sub(2 + columns(&lines[0]));
    let is_inline = layout.is_whole && (layout.why_lines == 0 || whys.iter().all(|why| columns(why) <= room));
    if is_inline && whys.iter().any(|why| !why.is_empty()) {
        for (line, why) in lines.iter_mut().zip(std::iter::once(WHY).chain(whys.iter().map(String::as_str))) {
            line.push_str(why);
        }
    }
    let mut lines: Vec<String> = lines.iter().map(|line| cut(&format!("  {}", line.trim_end()), look.width)).collect();
    lines[0] = look.paint(DIM, &lines[0]);
    lines.retain(|_| layout.is_whole);
    lines.extend((hidden > 0).then(|| format!("  {}; `--output json` lists all", and_more(hidden))));
    if !is_inline {
        let mut by_why: IndexMap<&str, Vec<String>> = IndexMap::new();
        for (why, group) in whys.iter().zip(&groups).filter(|(why, _)| !why.is_empty()) {
            by_why.entry(why.as_str()).or_default().extend(group.iter().map(|row| cell(row, first)));
        }
        for (why, hosts) in by_why {
            lines.extend(explanation(&format!("{}: {why}", names(&hosts)), layout.why_lines, look));
        }
    }
    lines
}

/// The names of the columns, and a few rows that stand for all hosts.
pub fn diagnosis_cells(hosts: &[Row]) -> Vec<Vec<String>> {
    let hosts: &[Row] = &hosts.iter().map(for_people).collect::<Vec<_>>();
    let has_value = |key: &&str| hosts.iter().any(|row| row.get(*key).is_some_and(|value| !text(value).is_empty()));
    let keys: IndexSet<&str> = hosts.iter().flat_map(Map::keys).map(String::as_str).filter(has_value).collect();
    let Some(&first) = keys.first() else { return Vec::new() };
    let mut groups = fold(hosts, first);
    let hidden: usize = groups.drain(ROWS.min(groups.len())..).map(|group| group.len()).sum();
    let mut cells: Vec<Vec<String>> = vec![keys.iter().map(|key| escape(key)).collect()];
    cells.extend(groups.iter().map(|group| keys.iter().map(|key| clip(&shared_cell(group, key))).collect()));
    cells.extend((hidden > 0).then(|| vec![and_more(hidden)]));
    cells
}

/// A row in which the value of `NAME_text` stands for that of `NAME`, as an LSN does for its number.
fn for_people(row: &Row) -> Row {
    let is_text = |key: &str| key.strip_suffix("_text").is_some_and(|name| row.contains_key(name));
    let shown = |(key, value): (&String, &Value)| {
        let text = row.get(&format!("{key}_text")).filter(|text| !text.is_null());
        (key.clone(), text.unwrap_or(value).clone())
    };
    row.iter().filter(|(key, _)| !is_text(key)).map(shown).collect()
}

/// A text below the table, in at most so many lines.
fn explanation(text: &str, most: usize, look: TerminalStyle) -> Vec<String> {
    let mut lines = wrap(text, look.width.saturating_sub(4));
    let rest = lines.split_off(lines.len().min(most) - 1).join(" ");
    lines.push(rest);
    let indented = lines.iter().enumerate().map(|(n, line)| format!("{}{line}", if n == 0 { "  " } else { "    " }));
    indented.map(|line| cut(&line, look.width)).collect()
}

/// One group for each host. Many hosts share a row if they differ only in name and numbers, and rare rows come first.
fn fold<'a>(hosts: &'a [Row], name: &str) -> Vec<Vec<&'a Row>> {
    if hosts.len() <= ROWS {
        return hosts.iter().map(|row| vec![row]).collect();
    }
    let mut groups: IndexMap<Vec<String>, Vec<&Row>> = IndexMap::new();
    for row in hosts {
        let alike = row.iter().filter(|(key, value)| *key != name && !value.is_number());
        groups.entry(alike.map(|(key, value)| format!("{key} {value}")).collect()).or_default().push(row);
    }
    let mut groups: Vec<_> = groups.into_values().collect();
    groups.sort_by_key(Vec::len);
    groups
}

/// The cell of hosts that share a row: a range of numbers, or the first name.
fn shared_cell(group: &[&Row], key: &str) -> String {
    let first = cell(group[0], key);
    if group.iter().all(|row| cell(row, key) == first) {
        return first;
    }
    let mut numbers: Vec<&Value> = group.iter().filter_map(|row| row.get(key)).filter(|one| one.is_number()).collect();
    numbers.sort_by(|one, other| one.as_f64().unwrap_or_default().total_cmp(&other.as_f64().unwrap_or_default()));
    match numbers.as_slice() {
        [least, .., most] => format!("{least}..{most}"),
        _ => format!("{first} +{}", group.len() - 1),
    }
}

fn cell(row: &Row, key: &str) -> String {
    row.get(key).map(text).filter(|text| !text.is_empty()).unwrap_or_else(|| "-".to_owned())
}

fn text(value: &Value) -> String {
    match value {
        Value::Null => String::new(),
        Value::Bool(true) => "yes".to_owned(),
        Value::Bool(false) => "no".to_owned(),
        Value::String(text) => escape(text.trim()),
        other => escape(&other.to_string()),
    }
}

/// Up to three names, else the first and a count.
pub(super) fn names<T: AsRef<str>>(all: &[T]) -> String {
    list_few(all.iter().map(AsRef::as_ref), if all.len() > 3 { 1 } else { 3 })
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn text_stands_for_its_number() {
        let rows = json!([{ "name": "a", "at": 255, "at_text": "0/FF" }, { "name": "b", "at": 1, "at_text": null }]);
        let rows: Vec<Row> = serde_json::from_value(rows).unwrap();
        assert_eq!(diagnosis_cells(&rows), [["name", "at"], ["a", "0/FF"], ["b", "1"]]);
    }
}
