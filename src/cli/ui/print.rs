//! Prints results, errors and diagnostics. Only the reporter of a run writes to standard output by itself.

use std::io::{ErrorKind, IsTerminal as _, Write as _};
use std::sync::atomic::{AtomicBool, Ordering};

use refloat_base::diag::{Diagnostic, Severity};
use refloat_base::exit::Exit;
use refloat_base::reason::{Reason, ReasonCode};
use refloat_base::span::{Sources, Span};
use refloat_journal::JournalError;
use refloat_report::{TerminalStyle, diagnostics, escape, escape_lines, inert, wrap_lines};
use refloat_serve::jobs::ErrorLine;

use crate::args::{CommonArgs, OutputFormat};

/// Prints a line to standard output.
macro_rules! outln {
    () => { $crate::ui::print::print("\n") };
    ($($words:tt)*) => { $crate::ui::print::print(&(format!($($words)*) + "\n")) };
}

/// Prints to standard output.
macro_rules! out {
    ($($words:tt)*) => { $crate::ui::print::print(&format!($($words)*)) };
}

/// Prints a sentence to standard output, wrapped on a terminal.
macro_rules! sayln {
    ($($words:tt)*) => { $crate::ui::print::print(&$crate::ui::print::wrapped(&(format!($($words)*) + "\n"))) };
}

/// Prints a sentence to standard error, wrapped on a terminal.
macro_rules! errln {
    ($($words:tt)*) => { $crate::ui::print::tell_wrapped(&(format!($($words)*) + "\n")) };
}

/// The text in lines that fit standard output.
pub fn wrapped(text: &str) -> String {
    wrap_lines(text, look().width)
}

pub fn tell_wrapped(text: &str) {
    if std::io::stderr().is_terminal() { tell(&wrapped(text)) } else { tell(text) }
}

/// Prints to standard error, and ignores failures: everything important is in the journal.
pub fn tell(text: &str) {
    let mut out = anstream::stderr();
    let _ = out.write_all(text.as_bytes()).and_then(|()| out.flush());
}

/// Whether a write to standard output failed.
static LOST: AtomicBool = AtomicBool::new(false);

/// Prints to standard output. Ignores a closed pipe. Any other failure is reported once and makes the command fail.
pub fn print(text: &str) {
    if LOST.load(Ordering::Relaxed) {
        return;
    }
    let mut out = anstream::stdout();
    match out.write_all(text.as_bytes()).and_then(|()| out.flush()) {
        Err(failed) if failed.kind() != ErrorKind::BrokenPipe => {
            LOST.store(true, Ordering::Relaxed);
            error(format!("cannot write to standard output: {failed}"));
        }
        _ => {}
    }
}

/// The display settings of standard output. Only a terminal has a width.
pub fn look() -> TerminalStyle {
    let look = TerminalStyle::of_stdout();
    TerminalStyle { width: if std::io::stdout().is_terminal() { look.width } else { usize::MAX }, ..look }
}

/// Whether some output was lost.
pub fn lost() -> bool {
    LOST.load(Ordering::Relaxed)
}

/// Prints an error with its causes.
pub fn failure(failed: &(dyn std::error::Error + 'static)) {
    let causes = std::iter::successors(Some(failed), |error| error.source());
    let code = if failed.is::<JournalError>() { ReasonCode::NoJournal } else { ReasonCode::ControllerError };
    reason(Reason::new(code, causes.map(ToString::to_string).collect::<Vec<_>>().join(": ")));
}

/// The most columns of a diagnostic.
const WIDTH: usize = 100;

/// Prints findings; the exit code tells whether one is an error.
pub fn findings(sources: &Sources, findings: &[Diagnostic], common: &CommonArgs) -> Exit {
    match common.output {
        OutputFormat::Json => {
            json(&serde_json::json!({ "diagnostics": diagnostics::json(sources, findings) }));
        }
        OutputFormat::Text if findings.is_empty() => {}
        // without the lines of files, which are not for everyone who sees a job
        OutputFormat::Text if JSON_ERRORS.load(Ordering::Relaxed) => {
            let errors = findings.iter().filter(|finding| finding.severity == Severity::Error);
            for error in errors {
                let place = |span: Span| format!("{}:{}: ", sources.get(span.source).name, sources.position(span).0);
                let place = error.span.filter(|span| !span.is_nowhere()).map(place).unwrap_or_default();
                reason(Reason { text: place + &error.message, ..error.reason(sources) });
            }
        }
        OutputFormat::Text => {
            let color = anstream::stderr().current_choice() != anstream::ColorChoice::Never;
            tell(&diagnostics::render(sources, findings, WIDTH.min(look().width), color));
        }
    }
    if findings.iter().any(|finding| finding.severity == Severity::Error) { Exit::Text } else { Exit::Ok }
}

pub fn warnings(warnings: &[String]) {
    for warning in warnings {
        errln!("warning: {}", escape(warning));
    }
}

/// Prints an error that has no place in a file.
pub fn error(message: impl std::fmt::Display) {
    reason(Reason::new(ReasonCode::ControllerError, message.to_string()));
}

/// Prints why a command is refused, and returns its exit code.
pub fn refusal(code: ReasonCode, why: impl std::fmt::Display) -> Exit {
    reason(Reason::new(code, why.to_string()));
    Exit::Refused
}

/// Whether standard error carries errors as JSON.
static JSON_ERRORS: AtomicBool = AtomicBool::new(false);

/// Prints each error as a line of JSON from now on.
pub fn errors_as_json() {
    JSON_ERRORS.store(true, Ordering::Relaxed);
}

/// Prints an error with its code.
pub fn reason(mut error: Reason<String>) {
    error.text = escape_lines(&error.text).join("\n");
    if JSON_ERRORS.load(Ordering::Relaxed) {
        errln!("{}", serde_json::json!(ErrorLine { error }));
    } else {
        errln!("error: {error}");
    }
}

/// Prints JSON, without control characters.
pub fn json(document: &serde_json::Value) {
    outln!("{}", inert(&format!("{document:#}")));
}

/// Prints findings before the output of a command. With `--output json` only errors are printed, as the single
/// document.
pub fn findings_of_a_plan(sources: &Sources, all: &[Diagnostic], common: &CommonArgs) -> Exit {
    let wrong = all.iter().any(|finding| finding.severity == Severity::Error);
    if common.output == OutputFormat::Json && !wrong { Exit::Ok } else { findings(sources, all, common) }
}
