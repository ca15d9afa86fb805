//! Checks and runs as metrics for Prometheus.

use std::fmt::{Display, Write as _};

use indexmap::IndexMap;

use super::check_files::CheckedBook;
use super::escape::inert;
use refloat_base::clock::Timestamp;
use refloat_base::health::{DiagnosedState, Health};
use refloat_base::unmet::lasting;
use refloat_event::{RunState, Symptom, UncheckedStep};
use refloat_journal::{ListedRun, Settlements};
use refloat_view::{Readiness, ReadinessRow, diagnoses};

/// The name and the help of a metric.
type Gauge = (&'static str, &'static str);

const READY: Gauge = ("refloat_check_ready", "Whether a run of the runbook could start now.");
const STATE: Gauge = ("refloat_check_state", "The state of the runbook after the last check.");
const BLOCKED: Gauge = ("refloat_check_blocked", "Why a run of the runbook could not start now.");
const SYMPTOM: Gauge = ("refloat_check_symptom", "Whether the outage that the runbook is for is present.");
const SYMPTOM_HOST: Gauge = ("refloat_check_symptom_host", "Set for each host that has the symptom.");
const UNCHECKED: Gauge = ("refloat_check_unchecked_steps", "How many changing steps the last check could not look at.");
const CHECKED: Gauge = ("refloat_check_last_run_timestamp_seconds", "When the last check ended.");
const DURATION: Gauge = ("refloat_check_duration_seconds", "How long the last check took.");
const AGE: Gauge = ("refloat_check_age_seconds", "How long ago the last check was.");
const DRILL_PASSED: Gauge = ("refloat_drill_passed", "Whether the last drill went as expected.");
const DRILLED: Gauge = ("refloat_drill_last_run_timestamp_seconds", "When the last drill ended.");
const RECOVERY: Gauge = ("refloat_drill_recovery_seconds", "How long the last recovery in a drill took.");
const TROUBLE: Gauge =
    ("refloat_survey_trouble", "Set while a survey finds an outage, or a degraded or unknown state.");
const RISK: Gauge = ("refloat_risk", "Set for each host that has a risk.");
const RISK_DATE: Gauge = ("refloat_risk_timestamp_seconds", "The date of a risk, such as the end of a certificate.");
const RISK_FIGURE: Gauge = ("refloat_risk_figure", "The figure of a risk, such as the used share of a disk.");
const RISK_UNCHECKED: Gauge = ("refloat_risk_unchecked", "Set for each host on which a risk could not be checked.");
const FAILED: Gauge = ("refloat_run_failed", "Whether a run has failed, and was neither repaired nor dismissed.");
const RUN_STATE: Gauge = ("refloat_run_state", "How the last run ended.");
const RUN_ENDED: Gauge = ("refloat_run_last_end_timestamp_seconds", "When the last run ended.");
const RUN_DURATION: Gauge = ("refloat_run_duration_seconds", "How long the last run took.");
const DUTIES: Gauge = ("refloat_duties_open", "How many duties the runs have left open.");

/// Metrics. Each series has one value, since Prometheus refuses duplicates.
#[derive(Default)]
pub struct Gauges(IndexMap<Gauge, IndexMap<String, String>>);

impl Gauges {
    pub fn set(&mut self, gauge: Gauge, labels: &[(&str, &str)], value: &dyn Display) {
        let labels: Vec<String> = labels.iter().map(|(name, text)| format!("{name}=\"{}\"", label(text))).collect();
        self.0.entry(gauge).or_default().insert(labels.join(","), value.to_string());
    }

    /// Adds a runbook on an inventory. A runbook that was never checked is not ready.
    pub fn readiness(&mut self, runbook: &str, inventory: &str, last: Option<&ReadinessRow>, now: jiff::Timestamp) {
        let runbook = ("runbook", runbook);
        let inventory = ("inventory", inventory);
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
        self.findings([runbook, inventory], &row.symptom_hosts, row.unchecked_steps);
        let Some(drill) = &row.drill else { return };
        self.set(DRILL_PASSED, &[runbook], &u8::from(drill.passed));
        self.set(DRILLED, &[runbook], &drill.at.as_second());
        if let Some(millis) = drill.recovery_millis.last() {
            self.set(RECOVERY, &[runbook], &seconds(*millis));
        }
    }

    fn findings(&mut self, [runbook, inventory]: [(&str, &str); 2], sick: &[String], unchecked: usize) {
        for host in sick {
            self.set(SYMPTOM_HOST, &[runbook, inventory, ("host", host)], &1);
        }
        self.set(UNCHECKED, &[runbook, inventory], &unchecked);
    }

    /// Adds the findings of surveys, each with its inventory.
    pub fn health<'a>(&mut self, all: impl Iterator<Item = (&'a str, &'a DiagnosedState)>) {
        for (inventory, found) in all.filter(|(_, found)| found.state != Health::Healthy) {
            self.set(
                TROUBLE,
                &[("survey", &found.survey), ("inventory", inventory), ("state", found.state.word())],
                &1,
            );
        }
    }

    /// Adds the risks of a survey. Of several with the same labels, the earliest date counts.
    pub fn risks(&mut self, inventory: &str, found: &DiagnosedState) {
        let labels =
            |code, hosts| each_host([("survey", &found.survey), ("inventory", inventory), ("code", code)], hosts);
        let mut risks: Vec<_> =
            found.risks.found.iter().map(|risk| (risk.date.as_deref().and_then(Timestamp::parse), risk)).collect();
        risks.sort_by_key(|(date, _)| std::cmp::Reverse(date.map(Timestamp::seconds)));
        for (date, risk) in risks {
            for mut labels in labels(&risk.code, &risk.hosts) {
                labels.push(("accepted", if risk.accepted.is_some() { "true" } else { "false" }));
                self.set(RISK, &labels, &1);
                if let Some(date) = date {
                    self.set(RISK_DATE, &labels, &date.seconds());
                }
                if let Some(figure) = &risk.figure {
                    labels.push(("unit", risk.unit.as_deref().unwrap_or_default()));
                    self.set(RISK_FIGURE, &labels, figure);
                }
            }
        }
        for labels in found.risks.unchecked.iter().flat_map(|one| labels(&one.code, &one.hosts)) {
            self.set(RISK_UNCHECKED, &labels, &1);
        }
    }

    /// Adds the runs of a runbook on an inventory, newest first.
    pub fn runs(&mut self, runbook: &str, inventory: &str, runs: &[&ListedRun], settlements: &Settlements) {
        let labels = [("runbook", runbook), ("inventory", inventory)];
        self.set(FAILED, &labels, &u8::from(runs.iter().any(|run| run.has_failed() && settlements.is_open(run))));
        self.set(DUTIES, &labels, &runs.iter().map(|run| run.owed().len()).sum::<usize>());
        let Some(last) = runs.iter().find(|run| run.state != ListedRun::RUNNING) else { return };
        self.set(RUN_STATE, &[labels[0], labels[1], ("state", &last.state.replace(' ', "_"))], &1);
        self.set(RUN_ENDED, &labels, &last.ended().seconds());
        if let Some(millis) = last.millis {
            self.set(RUN_DURATION, &labels, &seconds(millis));
        }
    }

    /// Adds a check that has just been made.
    fn check(&mut self, book: &CheckedBook<'_>, inventory: &str) {
        let runbook = ("runbook", book.name);
        let inventory = ("inventory", inventory);
        self.set(READY, &[runbook, inventory], &u8::from(book.is_ready()));
        let none = book.state.err().map(|why| ("", "", why.words()));
        let obstacles = book.state.into_iter().flat_map(RunState::obstacles);
        let obstacles = obstacles.map(|found| (found.step, found.host.unwrap_or(""), found.reason.as_str()));
        for (step, host, reason) in none.into_iter().chain(obstacles) {
            self.set(BLOCKED, &[runbook, inventory, ("step", step), ("host", host), ("reason", &stable(reason))], &1);
        }
        if let Some(found) = book.state.ok().and_then(RunState::symptom) {
            for one in [Symptom::Present, Symptom::Absent, Symptom::Unknown] {
                self.set(SYMPTOM, &[runbook, inventory, ("symptom", one.word())], &u8::from(one == found));
            }
        }
        if let Ok(state) = book.state {
            self.findings([runbook, inventory], &state.symptom_hosts(), UncheckedStep::count(state.unchecked().0));
        }
        if let Some(ended) = book.ended() {
            self.set(CHECKED, &[runbook, inventory], &seconds(ended.0.unsigned_abs()));
            self.set(DURATION, &[runbook, inventory], &format!("{:.3}", book.seconds()));
        }
    }

    /// The exposition format of Prometheus.
    pub fn text(&self) -> String {
        let mut out = String::new();
        for ((name, help), series) in &self.0 {
            let _ = writeln!(out, "# HELP {name} {help}\n# TYPE {name} gauge");
            for (labels, value) in series {
                let _ = writeln!(out, "{name}{{{labels}}} {value}");
            }
        }
        out
    }
}

/// The results of one `refloat check`, in the exposition format of Prometheus. `runs` are newest first.
///
/// A collector merges the files of all checks, and only the paths of an inventory are sure to be unique.
pub fn prometheus(
    books: &[CheckedBook<'_>],
    rows: &[ReadinessRow],
    runs: Option<&(Vec<ListedRun>, Settlements)>,
) -> String {
    let sources = rows.first().map(|row| row.inventory.as_slice()).unwrap_or_default();
    let inventory = sources.join(",");
    let mut gauges = Gauges::default();
    for book in books {
        gauges.check(book, &inventory);
    }
    for ReadinessRow { runbook, .. } in rows {
        for state in Readiness::ALL {
            // two files may hold runbooks of the same name
            let is = rows.iter().any(|row| row.runbook == *runbook && row.state == state);
            let word = state.words().replace(' ', "_");
            gauges.set(STATE, &[("runbook", runbook), ("inventory", &inventory), ("state", &word)], &u8::from(is));
        }
    }
    gauges.health(diagnoses(rows).into_iter().map(|(_, found)| (inventory.as_str(), found)));
    for (_, found) in diagnoses(rows) {
        gauges.risks(&inventory, found);
    }
    if let Some((runs, settlements)) = runs {
        for ReadinessRow { runbook, .. } in rows.iter().filter(|row| row.state != Readiness::LeftOut) {
            let own = runs.iter().filter(|run| run.runbook == *runbook && run.inventory == sources);
            gauges.runs(runbook, &inventory, &own.collect::<Vec<_>>(), settlements);
        }
    }
    gauges.text()
}

/// The labels with each host, or with an empty one if there is none.
fn each_host<'a>(labels: [(&'a str, &'a str); 3], hosts: &'a [String]) -> Vec<Vec<(&'a str, &'a str)>> {
    let hosts = hosts.iter().map(String::as_str).chain(hosts.is_empty().then_some(""));
    hosts.map(|host| [&labels[..], &[("host", host)]].concat()).collect()
}

fn seconds(millis: u64) -> String {
    format!("{}.{:03}", millis / 1_000, millis % 1_000)
}

fn label(text: &str) -> String {
    inert(text).replace('\\', "\\\\").replace('"', "\\\"").replace('\n', "\\n")
}

/// A reason that is the same every night: its first line, without observed values, and with `N` for sizes and durations.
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
