//! The findings for an alert, and the coverage of alert rules, at a terminal.

use super::escape::{escape, escape_lines};
use super::shown::shown_lines;
use super::style::{BOLD, DIM, TerminalStyle, wrap};
use super::wrapping::wrap_lines;
use refloat_base::words::count;
use refloat_view::{AlertCoverage, AlertFindings, CommandLine, StatusMark};

/// What a runbook has found. `run` starts it with the same params.
pub fn alert_text(found: &AlertFindings, run: &CommandLine, look: TerminalStyle) -> String {
    let params = found.params.iter().map(|(name, value)| format!(" {name}={value}"));
    let head = escape(&(found.runbook.clone() + &params.collect::<Vec<_>>().concat()));
    let mut lines = vec![
        look.paint(BOLD, &wrap_lines(&head, look.width)),
        look.marked(found.verdict.mark(), found.verdict.words()),
    ];
    let indented = |text: &str| -> Vec<String> {
        let all = escape_lines(text).into_iter().flat_map(|line| wrap(&line, look.width.saturating_sub(2)));
        all.map(|line| format!("  {line}")).collect()
    };
    lines.extend(found.reason.iter().flat_map(|reason| indented(reason)));
    for one in &found.shown {
        lines.push(look.marked(if one.failed { StatusMark::Doubt } else { StatusMark::Fact }, &escape(&one.heading())));
        lines.extend(shown_lines(&one.text).into_iter().map(|line| format!("    {line}").trim_end().to_owned()));
    }
    lines.extend(found.said.iter().flat_map(|said| indented(said)));
    if found.verdict.has_params() {
        let next = found.next.as_ref().map(|next| format!(" A run goes on with: {}", escape(next)));
        let end = format!("Nothing was changed.{}", next.unwrap_or_default());
        lines.push(look.paint(DIM, &wrap_lines(&end, look.width)));
        lines.push(wrap_lines(&format!("  {}", escape(&run.line())), look.width));
    }
    lines.join("\n") + "\n"
}

/// The alerts that lack a runbook, and the runbooks that no longer fit theirs.
pub fn coverage_text(coverage: &AlertCoverage, look: TerminalStyle) -> String {
    let AlertCoverage { alerts, without_runbook, misfits, unread } = coverage;
    let mut lines = Vec::new();
    if !without_runbook.is_empty() {
        lines.push(look.paint(BOLD, "Alerts without a runbook:"));
        lines.extend(without_runbook.iter().map(|alert| format!("  {}", escape(alert))));
    }
    for misfit in misfits {
        lines.push(look.marked(StatusMark::Bad, &escape(&format!("{}: {}", misfit.runbook, misfit.reason))));
    }
    for alert in unread {
        let doubt = format!("refloat cannot read the query of `{alert}`, so its labels are not checked");
        lines.push(look.marked(StatusMark::Doubt, &escape(&doubt)));
    }
    let covered = alerts - without_runbook.len();
    let all = count(*alerts, "alert");
    let verdict = if !misfits.is_empty() {
        "Some runbooks do not fit their rules."
    } else if unread.is_empty() {
        "Every runbook fits its rules."
    } else {
        "Every runbook fits the other rules."
    };
    lines.push(format!("{covered} of {all} with a runbook. {verdict}"));
    wrap_lines(&(lines.join("\n") + "\n"), look.width)
}
