//! The end of a run in a few lines: what happened, what proves it, what is left to do.

use std::fmt::Write as _;

use super::escape::{escape, escape_lines};
use super::evidence::Evidence;
use super::run_view::{run_view, status};
use super::style::{BOLD, DIM, Look, cut, took};
use crate::event::RunState;
use crate::journal::Head;
use crate::view::{HostState, HostView, Mark};

/// At most so many lines of evidence are shown; the report has them all.
const SHOWN: usize = 8;

/// Below an empty line. Nothing after an undo that was refused: the run stands as it ended before.
pub(super) fn summary(state: &RunState, evidence: &Evidence, head: Option<Head>, look: Look) -> String {
    if state.undo_was_refused() {
        return String::new();
    }
    let view = run_view(state, status(state), evidence);
    let mut out = "\n".to_owned();
    let time = view.millis.map_or_else(String::new, |millis| {
        let after = if view.mark == Mark::Good { "in" } else { "after" };
        format!(" {after} {}", took(millis))
    });
    let step = view.step.as_ref().map_or_else(String::new, |step| format!(", at {}", escape(step)));
    let _ = writeln!(out, "{}{time}{step}", look.marked(view.mark, view.state));
    for reason in escape_lines(&view.why) {
        let _ = writeln!(out, "  {reason}");
    }
    // each group with its label before the first line
    let mut group = |label: &str, lines: Vec<String>| {
        for (n, line) in lines.iter().enumerate() {
            let label = look.paint(DIM, &format!("  {:<10}", if n == 0 { label } else { "" }));
            let _ = writeln!(out, "{label}{line}");
        }
    };
    let wide = |text: &str| cut(&escape(text), look.width.saturating_sub(14));
    let doubt = |text: &str| look.mark(Mark::Doubt, &escape(text));
    let of = |state| view.hosts.iter().filter(move |row| row.state == state);
    let name = |row: &HostView| format!("{} on {}", row.step, row.host.as_deref().unwrap_or_default());
    let unknown = of(HostState::MayHaveRun);
    let unknown = unknown.map(|row| doubt(&format!("{} may have run; its outcome is unknown", name(row))));
    group("unknown", unknown.collect());
    group("kept", view.kept.iter().map(|text| wide(text)).collect());
    let hidden = view.evidence.len().saturating_sub(SHOWN);
    group("evidence", view.evidence[hidden..].iter().map(|text| wide(text)).collect());
    if hidden > 0 {
        group("", vec![format!("and {hidden} more, in the report")]);
    }
    group("outputs", view.outputs.iter().map(|output| wide(&format!("{} = {}", output.name, output.words))).collect());
    let open = of(HostState::Duty).filter(|row| row.outcome == "open");
    group(
        "duties",
        open.map(|row| doubt(&format!("{}: {}", name(row), row.what.lines().next().unwrap_or_default()))).collect(),
    );
    group("next", view.next.iter().map(|next| look.paint(BOLD, &escape(next))).collect());
    group("journal", head.iter().map(|head| format!("{} after {} events", head.digest, head.seq)).collect());
    group("report", vec![format!("refloat report {}", view.run)]);
    out
}
