//! Dry runs in the formats of others: `JUnit` for continuous integration, Prometheus for alarms.

use std::fmt::Write as _;

use indexmap::IndexSet;

use crate::base::clock::Timestamp;
use crate::base::unmet::lasting;
use crate::event::{RunState, Symptom};

use super::inert;

/// A dry run, or why there is none.
pub struct CheckedBook<'a> {
    /// The runbook: its name, or its file when its text is wrong.
    pub name: &'a str,
    /// The dry run.
    pub state: Result<&'a RunState, Unchecked>,
}

/// Why a runbook was not checked.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Unchecked {
    /// Its text is wrong, or there is no journal.
    NotBegun,
    /// The check was ended before its turn.
    Ended,
}

impl Unchecked {
    pub(super) fn words(self) -> &'static str {
        match self {
            Self::NotBegun => "invalid runbook, or the journal is unavailable",
            Self::Ended => "not checked: the check was cancelled",
        }
    }
}

impl CheckedBook<'_> {
    fn seconds(&self) -> f64 {
        let took = self.state.ok().and_then(|state| Some(state.closed()?.0.since(state.opened())));
        took.unwrap_or_default().as_secs_f64()
    }

    /// When it had looked at everything.
    fn ended(&self) -> Option<Timestamp> {
        let state = self.state.ok().filter(|state| state.ready().is_some())?;
        state.closed().map(|(at, _)| at)
    }

    fn is_ready(&self) -> bool {
        self.state.is_ok_and(|state| state.ready() == Some(true))
    }
}

/// The exposition format of Prometheus.
#[must_use]
pub fn prometheus(books: &[CheckedBook<'_>]) -> String {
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
    let obstacles = books.iter().flat_map(|book| {
        let one = |step: &str, host: &str, reason: &str| {
            // another value that was found is no other series
            let reason = lasting(reason);
            let reason = label(reason.lines().next().unwrap_or_default());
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
