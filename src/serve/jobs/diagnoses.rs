//! Queues one diagnosis for each change of alerts, however often and to however many controllers it is sent.
//!
//! The controllers share a document for each inventory and set of runbooks. The controller that swaps it queues the job.

use std::collections::{BTreeMap, HashSet};

use indexmap::IndexSet;
use jiff::{SignedDuration, Timestamp};
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use serde_json::json;

use super::job::{Job, JobState, JobWork, now};
use super::moved::DIAGNOSES;
use super::records::{Record, Records};
use crate::caller::area;
use crate::folder::ServedFolder;
use crate::last_checks::{self, LastCheck};
use crate::problem::HttpProblem;
use refloat_base::digest::Digest;
use refloat_base::ids::RunId;
use refloat_base::words::shorten;
use refloat_journal::{JournalError, ListFilter};

/// An alert that was not repeated within this time counts as new.
const FORGOTTEN: SignedDuration = SignedDuration::from_hours(7 * 24);

/// The most alerts that one document remembers.
const REMEMBERED: usize = 5_000;

/// Within this time, a job that is only in the document is assumed to have lost its controller before it was stored.
const UNSTORED: SignedDuration = SignedDuration::from_mins(10);

/// This long after a diagnosis that checked nothing, a repeated alert starts another.
const RETRY_AFTER: SignedDuration = SignedDuration::from_mins(5);

/// An alert counts as firing for so long after it was last sent. Alertmanager and Grafana repeat theirs every 4 hours.
pub const FIRES_FOR: SignedDuration = SignedDuration::from_hours(5);

/// The last request for a diagnosis.
pub struct LastDiagnosisRequest {
    pub inventory: String,
    pub runbooks: Vec<String>,
    pub at: Timestamp,
    pub firing: Option<FiringAlerts>,
}

/// Alerts that have not been resolved.
#[derive(Clone, Debug, Serialize, JsonSchema)]
pub struct FiringAlerts {
    /// The ID for a dismissal.
    pub id: String,
    pub inventory: String,
    /// The runbooks that diagnose them.
    pub runbooks: Vec<String>,
    /// Their names in a few words. Null if an earlier version received them.
    pub cause: Option<String>,
    /// The time at which one was last received.
    #[schemars(with = "String")]
    pub received: Timestamp,
}

/// A request for a diagnosis.
pub struct DiagnosisRequest {
    pub runbooks: Vec<String>,
    pub inventory: String,
    /// A short reason.
    pub cause: Option<String>,
    pub by: String,
    /// Empty for a direct request, which always counts as new.
    pub alerts: Vec<AlertSignal>,
    /// Whether the last checks show trouble. If so, a resolved alert triggers a diagnosis; if not, a repeated one does.
    pub shows_trouble: bool,
}

/// The parts of an alert that distinguish one outage from another.
#[derive(Clone)]
pub struct AlertSignal {
    /// Stable across repetitions.
    pub id: String,
    /// The same for all alerts with its labels, whenever they began.
    pub series: String,
    /// Its name, as it may be shown.
    pub name: String,
    pub firing: bool,
    /// The time it began or ended, by its sender's clock.
    pub since: Option<Timestamp>,
}

/// Alerts in a few words.
pub fn named<'a>(names: impl IntoIterator<Item = &'a String>) -> String {
    let names: IndexSet<&str> = names.into_iter().map(String::as_str).collect();
    format!("alert {}", shorten(&Vec::from_iter(names).join(", "), 400))
}

#[derive(Default, Serialize, Deserialize)]
struct State {
    /// The newest job.
    last: Option<Job>,
    /// Whether each alert was firing when last received, and the time of that.
    alerts: BTreeMap<String, (bool, Timestamp)>,
    /// The series of each firing alert. An end may name another start than the alert did.
    #[serde(default)]
    series: BTreeMap<String, String>,
    /// The name of each firing alert.
    #[serde(default)]
    names: BTreeMap<String, String>,
    /// The last alerts that fired, in a few words. Earlier versions stored no `names`.
    #[serde(default)]
    cause: Option<String>,
}

#[derive(Debug, PartialEq, Eq)]
enum Decision {
    Known,
    /// The last job covers the request.
    Join,
    Start,
}

impl State {
    /// `last` is the state of the last job.
    fn decide(&self, wanted: &DiagnosisRequest, last: JobState) -> Decision {
        let is_news = |alert: &&AlertSignal| {
            let before = self.alerts.get(&alert.id).map(|(firing, _)| *firing);
            before != Some(alert.firing) && (alert.firing || wanted.shows_trouble)
        };
        let news: Vec<&AlertSignal> = wanted.alerts.iter().filter(is_news).collect();
        let began_later = |job: &Job| news.iter().all(|alert| alert.since.is_none_or(|since| since <= job.queued));
        match last {
            _ if news.is_empty() && !wanted.alerts.is_empty() => Decision::Known,
            JobState::Queued => Decision::Join,
            JobState::Running if !news.is_empty() && self.last.as_ref().is_some_and(began_later) => Decision::Join,
            JobState::Running | JobState::Ended => Decision::Start,
        }
    }

    /// The alerts of a job that has checked nothing, or found nothing, still have to be diagnosed.
    fn is_due_again(last: &Job, shows_trouble: bool, now: Timestamp) -> bool {
        let is_unexplained = last.runs.is_empty() || !shows_trouble;
        last.state == JobState::Ended && is_unexplained && now.duration_since(last.queued) >= RETRY_AFTER
    }

    fn asked(self, id: String, now: Timestamp) -> Option<LastDiagnosisRequest> {
        let Job { work: JobWork::Diagnose { runbooks, inventory, .. }, queued, .. } = self.last? else { return None };
        let firing = self.alerts.iter().filter(|(_, (firing, at))| *firing && now.duration_since(*at) < FIRES_FOR);
        let names: Vec<&String> = firing.clone().filter_map(|(id, _)| self.names.get(id)).collect();
        let firing = firing.map(|(_, (_, at))| *at).max().map(|received| FiringAlerts {
            id,
            inventory: inventory.clone(),
            runbooks: runbooks.clone(),
            cause: if names.is_empty() { self.cause } else { Some(named(names)) },
            received,
        });
        Some(LastDiagnosisRequest { inventory, runbooks, at: queued, firing })
    }

    fn hear(&mut self, alerts: &[AlertSignal], now: Timestamp) {
        self.alerts.retain(|_, (_, told)| now.duration_since(*told) < FORGOTTEN);
        if self.alerts.len() > REMEMBERED {
            self.alerts.retain(|_, (firing, _)| *firing);
        }
        let ended: HashSet<&String> = alerts.iter().filter(|alert| !alert.firing).map(|alert| &alert.series).collect();
        self.alerts.extend(
            self.series.iter().filter(|(_, own)| ended.contains(own)).map(|(id, _)| (id.clone(), (false, now))),
        );
        self.alerts.extend(alerts.iter().map(|alert| (alert.id.clone(), (alert.firing, now))));
        self.series.extend(alerts.iter().map(|alert| (alert.id.clone(), alert.series.clone())));
        self.series.retain(|id, _| self.alerts.get(id).is_some_and(|(firing, _)| *firing));
        self.names.extend(alerts.iter().map(|alert| (alert.id.clone(), alert.name.clone())));
        self.names.retain(|id, _| self.series.contains_key(id));
    }
}

/// Returns the job that covers the request, or `None` if its alerts are already known.
pub(super) async fn queue(records: &Records, wanted: &DiagnosisRequest) -> Result<Option<Job>, JournalError> {
    let DiagnosisRequest { runbooks, inventory, cause, by, .. } = wanted;
    let kind = records.kind(DIAGNOSES);
    let key = Digest::of_parts([inventory].into_iter().chain(runbooks).map(String::as_str)).to_string();
    loop {
        let stored = records.journal.get(&kind, &key).await?;
        let mut state: State = stored.clone().and_then(|json| serde_json::from_value(json).ok()).unwrap_or_default();
        let last = match &state.last {
            Some(job) => current(records, job).await?,
            None => None,
        };
        if last.as_ref().is_some_and(|last| State::is_due_again(last, wanted.shows_trouble, now())) {
            for alert in wanted.alerts.iter().filter(|alert| alert.firing) {
                state.alerts.remove(&alert.id);
            }
        }
        if wanted.alerts.iter().any(|alert| alert.firing) {
            state.cause.clone_from(cause);
        }
        let decision = state.decide(wanted, last.as_ref().map_or(JobState::Ended, |job| job.state));
        state.hear(&wanted.alerts, now());
        let answer = match decision {
            Decision::Known => None,
            Decision::Join => last,
            Decision::Start => {
                let work = JobWork::Diagnose {
                    runbooks: runbooks.clone(),
                    inventory: inventory.clone(),
                    cause: cause.clone(),
                };
                Some(state.last.insert(Job::new(work, by)).clone())
            }
        };
        if records.journal.swap(&kind, &key, stored.as_ref(), Some(&json!(state))).await? {
            return match answer {
                Some(job) => current(records, &job).await,
                None => Ok(None),
            };
        }
    }
}

pub(super) async fn asked(records: &Records) -> Result<Vec<LastDiagnosisRequest>, JournalError> {
    let all = records.journal.documents(&records.kind(DIAGNOSES)).await?.into_iter();
    Ok(all.filter_map(|(id, json)| serde_json::from_value::<State>(json).ok()?.asked(id, now())).collect())
}

pub(super) async fn dismiss(records: &Records, id: &str) -> Result<(), JournalError> {
    records.journal.remove(&records.kind(DIAGNOSES), id).await
}

/// Reloads a job of the document. Stores it if it is missing and recent.
async fn current(records: &Records, job: &Job) -> Result<Option<Job>, JournalError> {
    match records.get(&job.id).await? {
        Some(record) => Ok(Some(record.job)),
        None if now().duration_since(job.queued) > UNSTORED => Ok(None),
        None => records.add(&Record::new(job.clone())).await.map(|()| Some(job.clone())),
    }
}

/// Diagnoses the area and the inventory of a finished run again, if their checks show trouble.
pub(super) async fn after_run(records: &Records, folder: &ServedFolder, run: &RunId) -> Result<(), HttpProblem> {
    let filter = ListFilter { run: Some(run.clone()), ..ListFilter::default() };
    let Some(run) = records.journal.list(&filter).await?.pop() else { return Ok(()) };
    let Some(inventory) = folder.inventory_name(&run.inventory) else { return Ok(()) };
    again(records, folder, (&inventory, area(&run.runbook)), format!("{} has ended", run.runbook)).await
}

pub(super) async fn again(
    records: &Records,
    folder: &ServedFolder,
    (inventory, wanted): (&str, &str),
    cause: String,
) -> Result<(), HttpProblem> {
    let all = last_checks::load(&records.journal, folder, now()).await?;
    let is_near = |check: &&LastCheck| {
        let can_be_checked = check.entry.diagnoses() || !check.entry.lacks_param;
        check.inventory == inventory && area(&check.entry.name) == wanted && can_be_checked
    };
    let near: Vec<&LastCheck> = all.iter().filter(is_near).filter(|check| check.row.is_some()).collect();
    if last_checks::show_trouble(&near) {
        let wanted = DiagnosisRequest {
            runbooks: near.iter().map(|check| check.entry.name.clone()).collect(),
            inventory: inventory.to_owned(),
            cause: Some(cause),
            by: "refloat serve".to_owned(),
            alerts: Vec::new(),
            shows_trouble: true,
        };
        queue(records, &wanted).await?;
    }
    Ok(())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn unexplained_alert_is_diagnosed_again() {
        let mut job = Job { state: JobState::Ended, ..Job::new(JobWork::Drill { runbook: String::new() }, "") };
        let is_due = |job: &Job, shows_trouble, after| State::is_due_again(job, shows_trouble, job.queued + after);
        assert!(!is_due(&job, false, SignedDuration::ZERO));
        assert!(is_due(&job, true, RETRY_AFTER), "it has checked nothing");
        job.runs.push("a check".to_owned());
        assert!(!is_due(&job, true, RETRY_AFTER));
        assert!(is_due(&job, false, RETRY_AFTER));
    }

    #[test]
    fn only_news_starts_a_diagnosis() {
        use Decision::{Join, Known, Start};
        use JobState::{Ended, Queued, Running};
        let job = Job::new(JobWork::Drill { runbook: String::new() }, "");
        let minute = SignedDuration::from_mins(1);
        let before = Some(job.queued - minute);
        let after = Some(job.queued + minute);
        let alert = |id: &str, firing, since| AlertSignal {
            id: id.to_owned(),
            series: id.to_owned(),
            name: id.to_owned(),
            firing,
            since,
        };
        let mut state = State { last: Some(job), ..State::default() };
        state.hear(&[alert("told", true, before), alert("over", false, before)], now());
        state.alerts.insert("old".to_owned(), (true, now() - FORGOTTEN));
        state.hear(&[], now());
        let cases = [
            (vec![alert("told", true, before)], false, Ended, Known),
            (vec![alert("told", true, before), alert("new", true, before)], false, Ended, Start),
            (vec![alert("new", true, after)], false, Queued, Join),
            (vec![alert("new", true, before)], false, Running, Join),
            (vec![alert("new", true, after)], false, Running, Start),
            (vec![alert("told", false, after)], false, Ended, Known),
            (vec![alert("told", false, after)], true, Ended, Start),
            (vec![alert("over", false, after)], true, Ended, Known),
            (vec![alert("over", true, before)], false, Ended, Start),
            (vec![alert("old", true, before)], false, Ended, Start),
            (Vec::new(), false, Queued, Join),
            (Vec::new(), false, Running, Start),
        ];
        for (case, (alerts, shows_trouble, last, expected)) in cases.into_iter().enumerate() {
            let inventory = String::new();
            let by = String::new();
            let wanted = DiagnosisRequest { runbooks: Vec::new(), inventory, cause: None, by, alerts, shows_trouble };
            assert_eq!(state.decide(&wanted, last), expected, "case {case}");
        }
    }
}
