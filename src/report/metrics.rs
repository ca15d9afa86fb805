//! Checks as metrics for Prometheus.

use std::fmt::Write as _;

use indexmap::IndexSet;

use super::check_files::CheckedBook;
use super::escape::inert;
use crate::base::clock::Timestamp;
use crate::base::unmet::lasting;
use crate::event::{RunState, Symptom};
use crate::view::{Readiness, ReadinessRow};

/// The exposition format of Prometheus.
#[must_use]
pub fn prometheus(books: &[CheckedBook<'_>], rows: &[ReadinessRow]) -> String {
    let mut out = String::new();
    let mut family = |name: &str, help: &str, lines: Vec<String>| {
        let _ = writeln!(out, "# HELP {name} {help}\n# TYPE {name} gauge");
        for line in lines {
            let _ = writeln!(out, "{name}{line}");
        }
    };
    let each = |value: &dyn Fn(&CheckedBook<'_>) -> Option<String>| -> Vec<String> {
        let line = |book: &CheckedBook<'_>| Some(format!("{{runbook=\"{}\"}} {}", label(book.name), value(book)?));
        books.iter().filter_map(line).collect()
    };
    family(
        "refloat_check_ready",
        "Whether a run of the runbook could start now.",
        each(&|book| Some(u8::from(book.is_ready()).to_string())),
    );
    family("refloat_check_state", "The state of the runbook after the last check.", states(rows));
    let obstacles = books.iter().flat_map(|book| {
        let one = |step: &str, host: &str, reason: &str| {
            let reason = label(&stable(reason));
            let (name, step, host) = (label(book.name), label(step), label(host));
            format!("{{runbook=\"{name}\",step=\"{step}\",host=\"{host}\",reason=\"{reason}\"}} 1")
        };
        let none = book.state.err().map(|why| one("", "", why.words()));
        let all = book.state.into_iter().flat_map(RunState::obstacles);
        none.into_iter()
            .chain(all.map(move |found| one(found.step, found.host.unwrap_or(""), found.reason.as_str())))
            .collect::<Vec<_>>()
    });
    // reasons that differ below their first line are one series
    let obstacles: IndexSet<String> = obstacles.collect();
    family("refloat_check_blocked", "Why a run of the runbook could not start now.", obstacles.into_iter().collect());
    let symptoms = books.iter().flat_map(|book| {
        let found = book.state.ok().and_then(RunState::symptom);
        let line = |one: Symptom| {
            let is = u8::from(found == Some(one));
            format!("{{runbook=\"{}\",symptom=\"{}\"}} {is}", label(book.name), one.word())
        };
        let all = [Symptom::Present, Symptom::Absent, Symptom::Unknown].map(line);
        found.map(|_| all).into_iter().flatten()
    });
    family("refloat_check_symptom", "Whether the outage that the runbook is for is present.", symptoms.collect());
    #[expect(clippy::cast_precision_loss, reason = "milliseconds of this era fit into 52 bits")]
    let time = |at: Timestamp| format!("{:.3}", at.0 as f64 / 1_000.0);
    family(
        "refloat_check_last_run_timestamp_seconds",
        "When the last check ended.",
        each(&|book| book.ended().map(time)),
    );
    family(
        "refloat_check_duration_seconds",
        "How long the last check took.",
        each(&|book| book.ended().map(|_| format!("{:.3}", book.seconds()))),
    );
    out
}

fn label(text: &str) -> String {
    inert(text).replace('\\', "\\\\").replace('"', "\\\"").replace('\n', "\\n")
}

/// The same series for each runbook, whatever its state.
fn states(rows: &[ReadinessRow]) -> Vec<String> {
    let found: IndexSet<_> = rows.iter().map(|row| (row.runbook.as_str(), row.state.words())).collect();
    let names: IndexSet<&str> = found.iter().map(|(name, _)| *name).collect();
    let line = |name: &str, state: &'static str| {
        let is = u8::from(found.contains(&(name, state)));
        format!("{{runbook=\"{}\",state=\"{}\"}} {is}", label(name), state.replace(' ', "_"))
    };
    names.into_iter().flat_map(|name| Readiness::ALL.map(|state| line(name, state.words()))).collect()
}

/// A reason that is the same every night: its first line, without what was found, and with `N` for sizes and durations.
fn stable(reason: &str) -> String {
    const UNITS: [&str; 8] = ["bytes", "KiB", "MiB", "GiB", "%", "ms", "s", "min"];
    let reason = lasting(reason);
    let mut words: Vec<&str> = reason.lines().next().unwrap_or_default().split(' ').collect();
    for at in 1..words.len() {
        if UNITS.contains(&words[at].trim_end_matches([',', ';', ':', '.', ')']))
            && words[at - 1].parse::<f64>().is_ok()
        {
            words[at - 1] = "N";
        }
    }
    words.join(" ")
}
