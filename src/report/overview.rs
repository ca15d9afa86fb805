//! Lays a runbook out by stage, for a reviewer.

use super::escape::{escape, escape_lines};
use super::runbook::{WIDTH, paragraphs, runbook_text};
use super::style::{columns, cut, pad, wrap};
use refloat_view::{ChangeView, RunbookView, StageView};

/// Two screens, without the command line, the line that names the file, and the next prompt.
const ROWS: usize = 45;
/// The width of the column of hosts. Longer words get a line of their own.
const HOSTS: usize = 10;
const LEGEND: &str = "(? only if needed; ! no undo; CAPITALS are values of the run. More: --full)";

/// The whole text if it fits. Otherwise the purpose, the required params and the stages, with a line for each change.
pub fn runbook_overview(view: &RunbookView, stages: &[StageView]) -> String {
    let whole = runbook_text(view);
    if whole.lines().map(|line| columns(line).div_ceil(WIDTH).max(1)).sum::<usize>() <= ROWS {
        return whole;
    }
    let title = view.title.as_ref().map(|title| format!(": {title}")).unwrap_or_default();
    let mut lines = paragraph("", &format!("{} ({}){title}", view.runbook, view.risk));
    lines.extend(view.description.iter().flat_map(|text| paragraph("  ", text)));
    for param in view.values.iter().filter(|param| view.required.contains(&param.name)) {
        let about = param.words.split_once("required. ").map_or(&*param.words, |(_, about)| about);
        lines.extend(paragraph("", &format!("Needs -p {}: {about}", param.name)));
    }
    format!("{}\n{}{}", lines.join("\n"), stages_text(stages, false), refusals_text(stages))
}

/// The reasons for which each stage refuses.
fn refusals_text(stages: &[StageView]) -> String {
    let mut lines = Vec::new();
    for stage in stages.iter().filter(|stage| !stage.refusals.is_empty()) {
        let name = if stage.title.is_empty() { "It".to_owned() } else { format!("The stage \"{}\"", stage.title) };
        lines.push(String::new());
        lines.extend(paragraph("", &format!("{name} refuses if:")));
        lines.extend(stage.refusals.iter().flat_map(|reason| paragraph("  - ", reason)));
    }
    lines.into_iter().map(|line| line + "\n").collect()
}

/// The stages after an empty line, and a legend. Without `in_full`, a change is cut to two lines.
pub fn stages_text(stages: &[StageView], in_full: bool) -> String {
    let users: Vec<_> = stages.iter().flat_map(|stage| &stage.changes).map(|change| change.user.as_deref()).collect();
    let usual = users.first().copied().flatten().filter(|first| users.iter().all(|user| *user == Some(*first)));
    let mut lines = Vec::new();
    for stage in stages {
        let guards = stage.guards.iter().map(String::as_str).collect::<Vec<_>>().join(" ");
        if stage.changes.is_empty() && !stage.title.is_empty() && !guards.is_empty() {
            lines.extend(paragraph("", &format!("{}: {guards}", stage.title)));
        } else {
            lines.extend(paragraph("", &stage.title));
            let alike = stage.changes.chunk_by(|one, next| (&one.hosts, one.is_duty) == (&next.hosts, next.is_duty));
            lines.extend(alike.flat_map(|changes| on_hosts(changes, usual, in_full)));
            lines.extend(paragraph("  Guards: ", &guards));
        }
        lines.extend(paragraph("  Point of no return: ", &stage.no_return.join("; or ")));
    }
    lines.extend(usual.map(|user| format!("All changes run as {}.", escape(user))));
    format!("\n{}\n{LEGEND}\n", lines.join("\n"))
}

/// Changes on the same hosts, which are named once.
fn on_hosts(changes: &[ChangeView], usual_user: Option<&str>, in_full: bool) -> Vec<String> {
    let late = if changes[0].is_duty { ", now or when they are back" } else { "" };
    let (mut hosts, mut lines) = (escape(&changes[0].hosts) + late, Vec::new());
    if columns(&hosts) > HOSTS {
        lines.extend(paragraph("  ", &format!("{}:", std::mem::take(&mut hosts))));
    }
    for change in changes {
        let marks = [if change.is_conditional { "?" } else { " " }, if change.has_undo { " " } else { "!" }].concat();
        let lead = format!("  {}{marks} ", pad(&std::mem::take(&mut hosts), HOSTS));
        let user = change.user.as_ref().filter(|_| usual_user.is_none()).map(|user| format!("as {user}"));
        let label =
            change.title.iter().chain(&user).chain(&change.how).map(String::as_str).collect::<Vec<_>>().join(", ");
        let label = if label.is_empty() { lead } else { format!("{lead}{}: ", escape(&label)) };
        let what = escape_lines(&change.what);
        lines.extend(match &what[..] {
            [first, rest @ ..] if in_full => {
                let rest = rest.iter().map(|line| format!("{:HOSTS$}       {line}", ""));
                std::iter::once(label + first).chain(rest).collect()
            }
            [_, _, ..] if change.title.is_some() => two_lines(&format!("{label}a script of {} lines", what.len())),
            _ => two_lines(&(label + &what.join(" ⏎ "))),
        });
    }
    lines
}

fn two_lines(text: &str) -> Vec<String> {
    let mut lines = wrap(text, WIDTH);
    let rest = lines.split_off(1).join(" ");
    lines.extend((!rest.is_empty()).then(|| format!("{:HOSTS$}       {rest}", "")));
    lines.iter().map(|line| cut(line, WIDTH)).collect()
}

/// A wrapped text behind a label; nothing for an empty one.
fn paragraph(lead: &str, text: &str) -> Vec<String> {
    let text = escape(&paragraphs(text).join(" "));
    let indent = if lead.trim().is_empty() { "  " } else { "    " };
    let first = wrap(&format!("{lead}{text}"), WIDTH);
    let rest = wrap(&first[1..].join(" "), WIDTH - indent.len()).into_iter().filter(|line| !line.is_empty());
    let lines = std::iter::once(first[0].clone()).chain(rest.map(|line| format!("{indent}{line}")));
    lines.filter(|_| !text.is_empty()).collect()
}
