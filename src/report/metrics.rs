//! Checks as metrics for Prometheus.

use std::fmt::{Display, Write as _};

use indexmap::{IndexMap, IndexSet};

use super::check_files::CheckedBook;
use super::escape::inert;
use crate::base::clock::Timestamp;
use crate::base::unmet::lasting;
use crate::event::{RunState, Symptom};
use crate::view::{Readiness, ReadinessRow};

/// The name and the help of a metric.
type Gauge = (&'static str, &'static str);

const READY: Gauge = ("refloat_check_ready", "Whether a run of the runbook could start now.");
const STATE: Gauge = ("refloat_check_state", "The state of the runbook after the last check.");
const BLOCKED: Gauge = ("refloat_check_blocked", "Why a run of the runbook could not start now.");
const SYMPTOM: Gauge = ("refloat_check_symptom", "Whether the outage that the runbook is for is present.");
const CHECKED: Gauge = ("refloat_check_last_run_timestamp_seconds", "When the last check ended.");
const DURATION: Gauge = ("refloat_check_duration_seconds", "How long the last check took.");
const AGE: Gauge = ("refloat_check_age_seconds", "How long ago the last check was.");
const DRILL_PASSED: Gauge = ("refloat_drill_passed", "Whether the last drill went as expected.");
const DRILLED: Gauge = ("refloat_drill_last_run_timestamp_seconds", "When the last drill ended.");
const RECOVERY: Gauge = ("refloat_drill_recovery_seconds", "How long the last recovery in a drill took.");

/// The metrics of a server. Each series has one value, since Prometheus refuses duplicates.
#[derive(Default)]
pub struct Gauges(IndexMap<Gauge, IndexMap<String, String>>);

impl Gauges {
    pub fn set(&mut self, gauge: Gauge, labels: &[(&str, &str)], value: &dyn Display) {
        let labels: Vec<String> = labels.iter().map(|(name, text)| format!("{name}=\"{}\"", label(text))).collect();
        self.0.entry(gauge).or_default().insert(labels.join(","), value.to_string());
    }

    /// Adds a runbook on an inventory. One that was never checked is not ready.
    pub fn readiness(&mut self, runbook: &str, inventory: &str, last: Option<&ReadinessRow>, now: jiff::Timestamp) {
        let (runbook, inventory) = (("runbook", runbook), ("inventory", inventory));
        let state = last.map_or(Readiness::NotChecked, |row| row.state);
        if state != Readiness::LeftOut {
            self.set(READY, &[runbook, inventory], &u8::from(state == Readiness::Ready));
        }
        for one in Readiness::ALL {
            let word = one.words().replace(' ', "_");
            self.set(STATE, &[runbook, inventory, ("state", word.as_str())], &u8::from(one == state));
        }
        let Some(row) = last else { return };
        self.set(CHECKED, &[runbook, inventory], &row.checked.as_second());
        self.set(AGE, &[runbook, inventory], &now.duration_since(row.checked).as_secs().max(0));
        if let Some(found) = row.symptom {
            for one in [Symptom::Present, Symptom::Absent, Symptom::Unknown].map(Symptom::word) {
                self.set(SYMPTOM, &[runbook, inventory, ("symptom", one)], &u8::from(one == found));
            }
        }
        let Some(drill) = &row.drill else { return };
        self.set(DRILL_PASSED, &[runbook], &u8::from(drill.passed));
        self.set(DRILLED, &[runbook], &drill.at.as_second());
        if let Some(millis) = drill.recovery_millis.last() {
            self.set(RECOVERY, &[runbook], &format!("{}.{:03}", millis / 1_000, millis % 1_000));
        }
    }

    /// The exposition format of Prometheus.
    #[must_use]
    pub fn text(&self) -> String {
        let mut out = String::new();
        for (gauge, series) in &self.0 {
            write_family(&mut out, *gauge, series.iter().map(|(labels, value)| format!("{{{labels}}} {value}")));
        }
        out
    }
}

fn write_family(out: &mut String, (name, help): Gauge, lines: impl IntoIterator<Item = String>) {
    let _ = writeln!(out, "# HELP {name} {help}\n# TYPE {name} gauge");
    for line in lines {
        let _ = writeln!(out, "{name}{line}");
    }
}

/// The results of one `refloat check`, in the exposition format of Prometheus.
#[must_use]
pub fn prometheus(books: &[CheckedBook<'_>], rows: &[ReadinessRow]) -> String {
    let mut out = String::new();
    let mut family = |gauge: Gauge, lines: Vec<String>| write_family(&mut out, gauge, lines);
    let each = |value: &dyn Fn(&CheckedBook<'_>) -> Option<String>| -> Vec<String> {
        let line = |book: &CheckedBook<'_>| Some(format!("{{runbook=\"{}\"}} {}", label(book.name), value(book)?));
        books.iter().filter_map(line).collect()
    };
    family(READY, each(&|book| Some(u8::from(book.is_ready()).to_string())));
    family(STATE, states(rows));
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
    family(BLOCKED, obstacles.into_iter().collect());
    let symptoms = books.iter().flat_map(|book| {
        let found = book.state.ok().and_then(RunState::symptom);
        let line = |one: Symptom| {
            let is = u8::from(found == Some(one));
            format!("{{runbook=\"{}\",symptom=\"{}\"}} {is}", label(book.name), one.word())
        };
        let all = [Symptom::Present, Symptom::Absent, Symptom::Unknown].map(line);
        found.map(|_| all).into_iter().flatten()
    });
    family(SYMPTOM, symptoms.collect());
    #[expect(clippy::cast_precision_loss, reason = "milliseconds of this era fit into 52 bits")]
    let time = |at: Timestamp| format!("{:.3}", at.0 as f64 / 1_000.0);
    family(CHECKED, each(&|book| book.ended().map(time)));
    family(DURATION, each(&|book| book.ended().map(|_| format!("{:.3}", book.seconds()))));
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
