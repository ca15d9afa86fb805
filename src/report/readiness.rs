//! The readiness of runbooks, from the journal alone. Checks are runs; an invalid or left-out runbook has no run, so a document
//! records its state.

use std::collections::{BTreeMap, HashMap, HashSet};
use std::time::Duration;

use jiff::{SignedDuration, Timestamp};
use serde::{Deserialize, Serialize};
use serde_json::json;

use refloat_base::digest::Digest;
use refloat_base::reason::ReasonCode;
use refloat_event::{RunMode, Symptom};
use refloat_journal::{DrillResult, Journal, JournalError, ListFilter, ListedRun};
use refloat_view::{LastDrill, Readiness, ReadinessRow, ReadinessView};

/// A nightly check that is older than this has missed a night.
pub const MAX_AGE: Duration = Duration::from_hours(36);

/// The kind of [`Skipped`], by file and inventory.
const SKIPPED: &str = "skipped-check";
/// The kind of the time at which a runbook was forgotten, by its name.
const FORGOTTEN: &str = "forgotten-runbook";

/// The kind of the inventories that have met the `applies_to` of a runbook, by its name.
const APPLIED: &str = "applied-runbook";

/// The kind of [`Revision`], by runbook and inventory.
const REVISION: &str = "checked-revision";

/// The files that a check has read, as digests.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Revision {
    pub runbook: Digest,
    pub inventory: Digest,
}

/// A runbook that was invalid or left out.
#[derive(Serialize, Deserialize)]
struct Skipped {
    runbook: String,
    inventory: Vec<String>,
    state: Readiness,
    reason: String,
    since: Timestamp,
    checked: Timestamp,
    /// The first real check after that.
    until: Option<Timestamp>,
}

/// The last state of each runbook on each inventory, by inventory and name. Checks with `--limit` do not count.
pub async fn load(journal: &Journal, now: Timestamp, max_age: Duration) -> Result<ReadinessView, JournalError> {
    let checks =
        journal.list(&ListFilter { mode: Some(RunMode::Check), last_answers: true, ..ListFilter::default() }).await?;
    let mut rows = merge(&checks, documents::<Skipped>(journal, SKIPPED).await?.into_values());
    let forgotten = forgotten(journal).await?;
    rows.retain(|row| forgotten.get(&row.runbook).is_none_or(|at| row.checked > *at));
    let drills = last_drills(&journal.drills().await?);
    for row in &mut rows {
        row.outdated = Duration::try_from(now.duration_since(row.checked)).is_ok_and(|age| age > max_age);
        row.drill = drills.get(&row.runbook).cloned();
    }
    Ok(ReadinessView::new(now, rows))
}

/// Records which runbooks are invalid or left out, and which no longer are. Each row comes with the absolute path of its file.
pub async fn record(journal: &Journal, rows: &[(String, &ReadinessRow)]) -> Result<(), JournalError> {
    let mut known = documents::<Skipped>(journal, SKIPPED).await?;
    for (file, row) in rows {
        let key = json!([file, row.inventory]).to_string();
        let skipped = match (row.state, known.remove(&key).filter(|before| before.until.is_none())) {
            (Readiness::Invalid | Readiness::LeftOut, before) => Skipped {
                runbook: row.runbook.clone(),
                inventory: row.inventory.clone(),
                state: row.state,
                reason: row.reason.clone().unwrap_or_default(),
                since: before.filter(|before| before.state == row.state).map_or(row.checked, |before| before.since),
                checked: row.checked,
                until: None,
            },
            (Readiness::Ready | Readiness::NotReady, Some(before)) => Skipped { until: Some(row.checked), ..before },
            _ => continue,
        };
        journal.put(SKIPPED, &key, &json!(skipped)).await?;
    }
    Ok(())
}

/// The revision of the last check, by runbook and inventory. Earlier versions recorded none.
pub async fn revisions(journal: &Journal) -> Result<HashMap<(String, Vec<String>), Revision>, JournalError> {
    let all = documents::<Revision>(journal, REVISION).await?.into_iter();
    Ok(all.filter_map(|(key, revision)| Some((serde_json::from_str(&key).ok()?, revision))).collect())
}

/// Records the revision of a check, unless it is that of the last one.
pub async fn record_revision(journal: &Journal, row: &ReadinessRow, revision: Revision) -> Result<(), JournalError> {
    let key = json!([row.runbook, row.inventory]).to_string();
    let revision = json!(revision);
    if journal.get(REVISION, &key).await?.as_ref() != Some(&revision) {
        journal.put(REVISION, &key, &revision).await?;
    }
    Ok(())
}

/// Hides a runbook until it is checked again.
pub async fn forget(journal: &Journal, runbook: &str, now: Timestamp) -> Result<(), JournalError> {
    journal.remove(APPLIED, runbook).await?;
    journal.put(FORGOTTEN, runbook, &json!(now)).await
}

/// The time at which each runbook was last forgotten.
pub async fn forgotten(journal: &Journal) -> Result<BTreeMap<String, Timestamp>, JournalError> {
    documents(journal, FORGOTTEN).await
}

/// Records the runbooks whose `applies_to` an inventory meets. Returns all whose it has ever met, unless they were forgotten.
pub async fn applied(journal: &Journal, inventory: &[String], met: &[&str]) -> Result<HashSet<String>, JournalError> {
    let mut known = documents::<HashSet<Vec<String>>>(journal, APPLIED).await?;
    for runbook in met {
        let inventories = known.entry((*runbook).to_owned()).or_default();
        if inventories.insert(inventory.to_vec()) {
            journal.put(APPLIED, runbook, &json!(inventories)).await?;
        }
    }
    known.retain(|_, inventories| inventories.contains(inventory));
    Ok(known.into_keys().collect())
}

/// The row of one check, ignoring earlier checks.
pub fn of_check(run: &ListedRun) -> ReadinessRow {
    let (state, reason) = match &run.check {
        Some(check) if check.blocked.is_none() => (Readiness::Ready, None),
        Some(check) => (Readiness::NotReady, check.blocked.clone()),
        None => (Readiness::NotChecked, Some("the check did not finish".to_owned())),
    };
    ReadinessRow {
        reason,
        code: run.check.as_ref().and_then(|check| check.code),
        more_reasons: run.check.as_ref().map_or(0, |check| check.more),
        symptom: run.check.as_ref().and_then(|check| check.symptom).map(Symptom::word),
        symptom_hosts: run.check.as_ref().map(|check| check.symptom_hosts.clone()).unwrap_or_default(),
        unchecked_steps: run.check.as_ref().map_or(0, |check| check.unchecked_steps),
        diagnosis: run.check.as_ref().and_then(|check| check.diagnosis.clone()),
        run: Some(run.run.to_string()),
        ..without_check(&run.runbook, &run.inventory, state, "", run.opened.into())
    }
}

/// The row of a runbook whose check did not start.
pub fn without_check(
    runbook: &str,
    inventory: &[String],
    state: Readiness,
    reason: &str,
    at: Timestamp,
) -> ReadinessRow {
    ReadinessRow {
        runbook: runbook.to_owned(),
        inventory: inventory.to_vec(),
        state,
        reason: Some(reason.to_owned()),
        code: (state == Readiness::Invalid).then_some(ReasonCode::Invalid),
        subject: None,
        more_reasons: 0,
        symptom: None,
        symptom_hosts: Vec::new(),
        unchecked_steps: 0,
        diagnosis: None,
        since: at,
        checked: at,
        outdated: false,
        run: None,
        drill: None,
    }
}

async fn documents<T: serde::de::DeserializeOwned>(
    journal: &Journal,
    kind: &str,
) -> Result<BTreeMap<String, T>, JournalError> {
    let all = journal.documents(kind).await?.into_iter();
    Ok(all.filter_map(|(key, json)| Some((key, serde_json::from_value(json).ok()?))).collect())
}

/// One row for each runbook and inventory. `checks` are newest first.
fn merge(checks: &[ListedRun], skipped: impl Iterator<Item = Skipped>) -> Vec<ReadinessRow> {
    let mut rows: BTreeMap<(Vec<String>, String), ReadinessRow> = BTreeMap::new();
    for mut row in checks.iter().rev().map(of_check) {
        let key = (row.inventory.clone(), row.runbook.clone());
        let same = rows.get(&key).filter(|before| (before.state, before.symptom) == (row.state, row.symptom));
        row.since = same.map_or(row.since, |before| before.since);
        rows.insert(key, row);
    }
    for Skipped { runbook, inventory, state, reason, since, checked, until } in skipped {
        let own = ReadinessRow { since, ..without_check(&runbook, &inventory, state, &reason, checked) };
        let key = (inventory, runbook);
        match (rows.get_mut(&key), until) {
            (Some(row), Some(until)) => row.since = row.since.max(until),
            (None, Some(_)) => {}
            // it was checked since, from another file
            (Some(row), None) if row.checked > checked => row.since = row.since.max(checked),
            (_, None) => drop(rows.insert(key, own)),
        }
    }
    rows.into_values().collect()
}

/// By runbook. `drills` are oldest first.
fn last_drills(drills: &[DrillResult]) -> HashMap<String, LastDrill> {
    const TIMES: usize = 20;
    const SAME_DAY: SignedDuration = SignedDuration::from_hours(24);
    let mut all = HashMap::<String, LastDrill>::new();
    let mut variants = HashSet::new();
    for drill in drills.iter().rev() {
        let (Some(runbook), Ok(at)) = (&drill.runbook, drill.at.parse::<Timestamp>()) else { continue };
        let own =
            |recovery_millis| LastDrill { at, passed: drill.as_expected, run: drill.run.clone(), recovery_millis };
        let last = all.entry(runbook.clone()).or_insert_with(|| own(Vec::new()));
        let still_fails = variants.insert((&drill.drill, &drill.variant)) && !drill.as_expected;
        if still_fails && last.passed && last.at.duration_since(at) < SAME_DAY {
            *last = own(std::mem::take(&mut last.recovery_millis));
        }
        let seconds = if drill.as_expected && drill.recovered { drill.recovery_seconds } else { None };
        let millis = seconds.and_then(|seconds| Duration::try_from_secs_f64(seconds).ok()?.as_millis().try_into().ok());
        if let Some(millis) = millis
            && last.recovery_millis.len() < TIMES
        {
            last.recovery_millis.insert(0, millis);
        }
    }
    all
}
