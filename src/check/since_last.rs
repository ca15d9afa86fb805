//! The changes since the last check of the same runbook.

use std::collections::{BTreeSet, HashMap};

use serde_json::{Value, json};

use refloat_base::digest::Digest;
use refloat_base::ids::RunId;
use refloat_base::reason::Reason;
use refloat_base::secret::Redactor;
use refloat_event::{BlockedStep, ReadinessChange, RunHeader, RunMode, RunState, Symptom};
use refloat_journal::{Journal, JournalError};
use refloat_report::escape;

/// The most packed checks that are searched for a complete one.
const PACKED: usize = 100;

/// The checks by subject that are not packed, newest first. The journal is read once for all runbooks of a call.
pub struct EarlierChecks(HashMap<Digest, Vec<RunId>>);

impl EarlierChecks {
    pub async fn of(journal: &Journal) -> Result<Self, JournalError> {
        let check = |opened: &RunHeader| (opened.mode == RunMode::Check).then(|| (subject(opened), opened.run.clone()));
        let mut checks: HashMap<_, Vec<_>> = HashMap::new();
        for (subject, run) in journal.openings(check).await? {
            checks.entry(subject).or_default().push(run);
        }
        Ok(Self(checks))
    }

    /// The last complete check of the same subject before this one.
    pub async fn last(&mut self, journal: &Journal, now: &RunState) -> Result<Option<RunState>, JournalError> {
        let run = &now.header().run;
        let checks = self.0.entry(subject(now.header())).or_default();
        let mut all: BTreeSet<RunId> = journal.packed_like(now.header(), PACKED).await?.into_iter().collect();
        all.extend(checks.iter().cloned());
        let mut last = None;
        for before in all.range(..run).rev() {
            // skips a check that cannot be read
            last = journal.summary(before).await.ok().map(|run| run.state).filter(|state| state.ready().is_some());
            if last.is_some() {
                break;
            }
        }
        if !checks.contains(run) {
            checks.insert(0, run.clone());
        }
        Ok(last)
    }
}

/// The key of comparable checks: runbook, inventory and params.
fn subject(opened: &RunHeader) -> Digest {
    Digest::of(json!([opened.runbook, opened.origin]).to_string())
}

/// The difference between two checks.
pub struct SinceLast {
    pub has_changed: bool,
    /// One line for each difference.
    pub lines: Vec<String>,
    pub document: Value,
    /// The document for `--notify` and `--webhook`, which get no text of a host.
    pub brief: Value,
}

impl SinceLast {
    pub(super) fn new(now: &RunState, last: Option<&RunState>) -> Self {
        let change = now.change_since(last);
        let brief = ReadinessChange {
            blocked: change.blocked.iter().map(in_brief).collect(),
            recovered: change.recovered.iter().map(in_brief).collect(),
            ..change.clone()
        };
        Self {
            has_changed: !change.is_empty(),
            lines: lines(&change, last),
            document: document(&change, now, last),
            brief: document(&brief, now, last),
        }
    }
}

/// The subject and the values of a reason may come from a host too.
fn in_brief(place: &BlockedStep) -> BlockedStep {
    let Reason { code, unreachable, .. } = place.reason.clone();
    let text = Redactor::default().redact(place.reason.brief());
    BlockedStep { reason: Reason { text, code, unreachable, ..Reason::default() }, ..place.clone() }
}

fn lines(change: &ReadinessChange, last: Option<&RunState>) -> Vec<String> {
    let since = last.map_or_else(|| "first check".to_owned(), |last| format!("since {}", last.opened().rfc3339()));
    if change.is_empty() {
        return vec![format!("{since}: no changes")];
    }
    let place = |place: &BlockedStep| {
        let host = place.host.as_ref().map(|host| format!(", {}", escape(host))).unwrap_or_default();
        let reason = place.reason.as_str().lines().next().unwrap_or_default();
        format!("{}{host}: {}", escape(&place.step), escape(reason))
    };
    let blocked = change.blocked.iter().map(|one| format!("{since}: became blocked: {}", place(one)));
    let recovered = change.recovered.iter().map(|one| format!("{since}: recovered: {}", place(one)));
    let word = |symptom: Option<Symptom>| symptom.map_or("none", Symptom::word);
    let symptom = change
        .symptom
        .iter()
        .map(|(was, is)| format!("{since}: the symptom changed from {} to {}", word(*was), word(*is)));
    let spread = (!change.spread.is_empty())
        .then(|| format!("{since}: the symptom has spread to {}", escape(&change.spread.join(", "))));
    blocked.chain(recovered).chain(symptom).chain(spread).collect()
}

fn document(change: &ReadinessChange, now: &RunState, last: Option<&RunState>) -> Value {
    json!({
        "runbook": now.header().runbook,
        "run": now.header().run,
        "at": now.opened().rfc3339(),
        "since": last.map(|last| last.opened().rfc3339()),
        "ready": now.obstacles().is_empty(),
        "symptom": now.symptom(),
        "symptom_hosts": now.symptom_hosts(),
        "blocked": change.blocked,
        "recovered": change.recovered,
        "symptom_was": change.symptom.and_then(|(was, _)| was),
    })
}

/// The document of a change, for people. It stays short, since the size of a variable is limited.
pub(super) fn text(change: &Value) -> String {
    const PLACES: usize = 20;
    const LENGTH: usize = 300;
    let field = |value: &Value| {
        let first = value.as_str().and_then(|text| text.lines().next()).unwrap_or_default();
        escape(first).chars().take(LENGTH).collect::<String>()
    };
    let state = if change["ready"] == true { "ready" } else { "not ready" };
    let mut lines = vec![format!("{} is {state}.", field(&change["runbook"])), String::new()];
    let symptom = field(&change["symptom"]);
    match field(&change["symptom_was"]) {
        _ if symptom.is_empty() => {}
        was if was.is_empty() => lines.push(format!("The symptom is {symptom}.")),
        was => lines.push(format!("The symptom changed from {was} to {symptom}.")),
    }
    for (key, words) in [("blocked", "Became blocked"), ("recovered", "Recovered")] {
        let places = change[key].as_array().map(Vec::as_slice).unwrap_or_default();
        for place in places.iter().take(PLACES) {
            let names = [field(&place["step"]), field(&place["host"])].into_iter().filter(|name| !name.is_empty());
            let parts = [words.to_owned(), names.collect::<Vec<_>>().join(", "), field(&place["reason"])];
            lines.push(parts.into_iter().filter(|part| !part.is_empty()).collect::<Vec<_>>().join(": "));
        }
        if places.len() > PLACES {
            lines.push(format!("{words}: {} more", places.len() - PLACES));
        }
    }
    lines.push(format!("\nChecked at {}.", field(&change["at"])));
    lines.extend(change["run"].as_str().map(|run| format!("For details: refloat report {run}")));
    lines.join("\n")
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_text_of_a_large_change_fits_into_a_variable() {
        let places = vec![json!({ "step": "a", "host": "b", "reason": "\0€".repeat(9000) }); 1000];
        let text = text(&json!({ "runbook": "t/a", "ready": false, "blocked": places, "recovered": places }));
        assert!(text.len() < 100_000 && !text.contains('\0') && text.contains("Became blocked: 980 more"), "{text}");
    }
}
