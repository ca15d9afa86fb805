//! Prints the progress and result of a drill, as text or JSON.

use std::io::{IsTerminal as _, Write as _};
use std::path::Path;
use std::time::Duration;

use refloat_event::Verdict;
use refloat_lab::Lab;
use refloat_lab::drill::{Drill, DrillCase, DrillOutcome, DrillTimes, MAIN};
use refloat_report::escape;

use crate::args::{CommonArgs, OutputFormat};

/// The name of a case.
pub fn name(drill: &str, variant: &str) -> String {
    if variant == MAIN { drill.to_owned() } else { format!("{drill} · {variant}") }
}

/// The heading of a drill.
pub fn begin(quiet: bool, drill: &Drill, case: &DrillCase, (number, of): (usize, usize)) {
    if quiet {
        return;
    }
    let count = if of > 1 { format!("  ({number} of {of})") } else { String::new() };
    let gap = if number > 1 { "\n" } else { "" };
    sayln!("{gap}{}{count}", escape(&name(&drill.name.value, &case.name.value)));
    if let Some(title) = &case.title {
        sayln!("{}", escape(title));
    }
}

/// Shows the current activity on a line that the next one replaces.
pub fn step(quiet: bool, what: &str) {
    if !quiet && std::io::stdout().is_terminal() {
        out!("\r\x1b[K  {}", escape(what));
        let _ = anstream::stdout().flush();
    }
}

/// Clears that line.
pub fn clear(quiet: bool) {
    if !quiet && std::io::stdout().is_terminal() {
        out!("\r\x1b[K");
        let _ = anstream::stdout().flush();
    }
}

/// Shows a fault that the drill causes.
pub fn broken(quiet: bool, words: &str) {
    if !quiet {
        clear(quiet);
        sayln!("  break: {}", escape(words));
    }
}

/// Shows a finished phase.
pub fn phase(quiet: bool, name: &str, what: &str, took: Duration) {
    if !quiet {
        sayln!("  {name:<8} {:>6.1} s  {}", took.as_secs_f64(), escape(what));
    }
}

/// Shows the start of a case's lab as a finished phase.
pub fn lab_is_up(quiet: bool, case: &DrillCase, took: Duration) {
    let hosts = case.lab.as_ref().map_or(0, |lab| lab.hosts.len());
    phase(quiet, "lab", &format!("{hosts} hosts, kit {}", case.kit), took);
}

/// Prints commands for using a kept lab.
pub fn kept(common: &CommonArgs, dir: &Path, lab: &Lab, file: &Path, variant: &str) {
    let quoted = |word: &str| shlex::try_quote(word).map_or_else(|_| word.to_owned(), String::from);
    let host = lab.hosts().first().map(|host| host.name.as_str()).unwrap_or_default();
    let text = format!(
        "The lab is still running:\n  refloat lab --dir {dir} ssh {host}\n  \
         refloat lab --dir {dir} run -- refloat hosts -i {inventory} --ping\n  \
         refloat drill {file} --variant {variant} --lab {dir}\n  refloat lab --dir {dir} down",
        file = quoted(&file.to_string_lossy()),
        variant = quoted(variant),
        dir = dir.display(),
        inventory = lab.inventory_path().display(),
    );
    match common.output {
        OutputFormat::Text => sayln!("{text}"),
        OutputFormat::Json => errln!("{text}"),
    }
}

/// Prints the state of a reused lab.
pub fn reused(common: &CommonArgs, is_set_up: bool, state: &[String]) {
    let setup = if is_set_up { "; its setup does not run again" } else { "" };
    let head = format!("  lab      used as it is, and nothing is reset{setup}");
    let text = state.iter().fold(head, |text, line| text + "\n           " + &escape(line));
    match common.output {
        OutputFormat::Text => sayln!("{text}"),
        OutputFormat::Json => errln!("{text}"),
    }
}

/// The name of a drill, and its result.
pub fn line(outcome: &DrillOutcome, times: Option<&DrillTimes>) -> String {
    format!("{}: {}", name(&outcome.drill, &outcome.variant), sentence(outcome, times))
}

/// Prints the result of a drill.
pub fn finish(common: &CommonArgs, outcome: &DrillOutcome, times: Option<&DrillTimes>) {
    let mut lines = vec![escape(&line(outcome, times))];
    lines.extend(outcome.notes.iter().flat_map(|note| note.lines()).map(|line| format!("  {}", escape(line))));
    lines.extend(outcome.unmet.iter().map(|why| format!("  - {}", escape(why))));
    if let (false, Some(run)) = (outcome.as_expected, &outcome.run) {
        lines.push(format!("  timeline: refloat report {run}"));
    }
    let text = lines.join("\n");
    match common.output {
        OutputFormat::Text => sayln!("{text}"),
        OutputFormat::Json => errln!("{text}"),
    }
}

fn sentence(outcome: &DrillOutcome, times: Option<&DrillTimes>) -> String {
    if outcome.interrupted {
        return if outcome.reused.is_some() { "cancelled" } else { "cancelled; its lab was removed" }.to_owned();
    }
    let took = outcome.recovery_seconds.map(|seconds| format!(" in {seconds:.1} s")).unwrap_or_default();
    if !outcome.as_expected {
        return format!("NOT AS EXPECTED{took}");
    }
    let verdict = outcome.verdict.as_deref().unwrap_or_default();
    let verdict =
        if verdict == Verdict::Recovered.words() { verdict.to_owned() } else { format!("{verdict}, as expected,") };
    let history = match times {
        Some(DrillTimes { p50: Some(p50), p95: Some(p95), as_expected, .. }) if *as_expected > 1 => {
            format!("; p50 {p50:.1} s, p95 {p95:.1} s of {as_expected}")
        }
        _ => String::new(),
    };
    format!("{verdict}{took}{history}")
}

/// The results as JSON: that of the drill itself, if only one was requested.
pub fn document(outcomes: &[DrillOutcome], wanted: usize, is_single: bool) -> serde_json::Value {
    let value = |outcome: &DrillOutcome| serde_json::to_value(outcome).unwrap_or_default();
    if is_single && let [one] = outcomes {
        return value(one);
    }
    let slowest = outcomes.iter().filter_map(|outcome| outcome.recovery_seconds).reduce(f64::max);
    serde_json::json!({
        "as_expected": outcomes.len() == wanted && outcomes.iter().all(|outcome| outcome.as_expected),
        "recovered": outcomes.len() == wanted && outcomes.iter().all(|outcome| outcome.recovered),
        "recovery_seconds": slowest,
        "drills": outcomes.iter().map(value).collect::<Vec<_>>(),
    })
}
