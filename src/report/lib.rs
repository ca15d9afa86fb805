//! Reporters: they show a run to people and programs. Each consumes events, live or replayed. Nothing here decides anything, and
//! a reporter that fails or lags never stops a run.
//!
//! - [`LiveReporter`]: a terminal, with the [`progress`] in its last lines. [`PlainReporter`]: lines for pipes and logs.
//!   [`JsonLines`]: one event a line, for programs. [`for_stdout`] chooses.
//! - [`RunReport`]: a run afterwards, as text or one JSON document. [`load_view`]: all of it, for [`html`], [`markdown()`]
//!   and [`run_junit`].
//!
//! Invariant: text from outside (hosts, runbooks, people) reaches a terminal or a document only through [`escape`] or the escapes
//! of the document's own language.

mod alert;
mod check;
mod check_files;
mod columns;
mod copies;
mod diagnosis;
pub mod diagnostics;
mod escape;
mod events;
mod evidence;
mod fold;
mod hosts;
pub mod html;
pub mod incident;
mod junit;
mod leftovers;
mod lines;
mod live;
mod load;
mod log;
mod markdown;
mod masked;
mod metrics;
mod milestones;
mod overview;
mod pending;
mod procedure;
mod progress;
mod progress_lines;
mod question;
pub mod readiness;
mod readiness_text;
pub mod recovery_times;
mod reporter;
mod risks;
mod routine;
mod run;
pub mod run_list;
mod run_view;
mod runbook;
mod sections;
mod shown;
pub mod space;
mod step_lines;
mod steps;
mod style;
mod summary;
mod titles;
mod why;
mod wrapping;

use std::io::IsTerminal as _;

use tokio::sync::watch;

use refloat_event::RunActivity;

pub use alert::{alert_text, coverage_text};
pub use check::{CheckDetail, CheckReporter, SilentReporter, check_json};
pub use check_files::{CheckedBook, NotCheckedReason};
pub use copies::copies_text;
pub use diagnosis::{INCOMPLETE, diagnosed_text, diagnosis_brief, diagnosis_cells, diagnosis_text, diagnosis_update};
pub use escape::{escape, escape_lines, in_markdown, inert};
pub use junit::{junit, run_junit};
pub use lines::{JsonLines, PlainReporter};
pub use live::{CLEAR, LiveReporter};
pub use load::{RecordedRun, load_view};
pub use log::{LogEntry, LogFilter};
pub use markdown::markdown;
pub use masked::masked_event;
pub use metrics::{Gauges, prometheus};
pub use overview::{runbook_overview, runbook_text, stages_text};
pub use pending::PendingDuties;
pub use procedure::procedure_sections;
pub use progress::progress;
pub use question::{question_details, question_lead};
pub use readiness_text::{readiness_text, readiness_verdict};
pub use reporter::Reporter;
pub use routine::Verbosity;
pub use run::{RunReport, timeline};
pub use runbook::{runbook_json, runbook_markdown};
pub use shown::{shown_lines, shown_unkept, shown_view};
pub use style::TerminalStyle;
pub use why::{NoUnit, why, why_json, why_text};

pub use events::verdict_mark;
pub use readiness_text::ago;
pub use runbook::sections as runbook_sections;
pub use style::{cut, took, wrap};
pub use wrapping::wrap_lines;

/// The reporter that fits standard output: JSON lines when asked for, a live display on a terminal, else plain lines.
/// `supports_cursor`: the terminal can move its cursor. Colours follow `NO_COLOR`, `CLICOLOR_FORCE` and the terminal.
pub fn for_stdout(
    json: bool,
    supports_cursor: bool,
    verbosity: Verbosity,
    activity: &watch::Sender<RunActivity>,
) -> Box<dyn Reporter> {
    let out = std::io::stdout();
    if json {
        Box::new(JsonLines::new(out))
    } else if out.is_terminal() && supports_cursor {
        Box::new(LiveReporter::new(out, TerminalStyle::of_stdout, verbosity, activity.subscribe()))
    } else {
        let terminal = out.is_terminal().then(TerminalStyle::of_stdout);
        Box::new(PlainReporter::new(out, verbosity).on(terminal).with_progress(activity.subscribe()))
    }
}

#[cfg(test)]
mod tests;
