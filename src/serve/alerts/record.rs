//! The record of an alert for one runbook on one inventory, and its changes. Pure.

use std::collections::{HashMap, HashSet};

use indexmap::IndexMap;
use jiff::{SignedDuration, Timestamp};
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::caller::AccessScope;
use crate::jobs::FIRES_FOR;
use refloat_base::digest::Digest;
use refloat_base::secret::Redactor;
use refloat_base::words::shorten;
use refloat_runbook::{ALERT_NAME, AlertLabels, AlertRule};
use refloat_view::{AlertVerdict, StatusMark};

/// A repeated alert is looked at again once its findings are this old.
const LOOK_AGAIN_AFTER: SignedDuration = SignedDuration::from_mins(5);

/// A repetition within this time is not stored.
const SAME_DELIVERY: SignedDuration = SignedDuration::from_mins(1);

/// The most labels that a page shows, and the most characters of each.
const SHOWN_LABELS: usize = 50;
const SHOWN_LENGTH: usize = 200;

/// The most characters that are kept of a label for the runbook. That is more than a param takes, so a cut one is refused.
const USED_LENGTH: usize = 2_000;

/// An alert that a runbook is for, on one inventory.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize, JsonSchema)]
pub struct RunbookAlert {
    /// The same for as long as its labels, runbook and inventory are.
    pub id: String,
    /// Its label `alertname`.
    pub name: String,
    /// Long ones are cut.
    pub labels: AlertLabels,
    pub runbook: String,
    pub inventory: String,
    pub state: AlertState,
    /// The time at which it was first received.
    #[schemars(with = "String")]
    pub since: Timestamp,
    /// The time at which it was last received, or dismissed.
    #[schemars(with = "String")]
    pub updated: Timestamp,
    /// The time since which it waits for a look; null if it does not.
    #[schemars(with = "Option<String>")]
    pub queued: Option<Timestamp>,
    /// The start of the last look; null before the first.
    #[schemars(with = "Option<String>")]
    pub looked: Option<Timestamp>,
    /// The result of that look.
    pub verdict: Option<AlertVerdict>,
    /// The params for a run; null unless that look has accepted the labels.
    pub params: Option<IndexMap<String, String>>,
}

/// Whether an alert fires.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "snake_case")]
pub enum AlertState {
    Firing,
    Resolved,
    Dismissed,
    /// It was neither repeated nor resolved for five hours.
    Expired,
}

/// An alert as it is stored.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct AlertRecord {
    pub alert: RunbookAlert,
    /// The same for all records of these labels.
    pub series: String,
    /// The labels that the runbook matches or maps.
    pub used: AlertLabels,
    /// Its start, by its sender's clock.
    pub starts: Option<Timestamp>,
    /// The verdicts that the channels have heard, and the time of the last message.
    pub told: Vec<AlertVerdict>,
    pub told_at: Option<Timestamp>,
}

/// An alert of a request.
pub struct ReceivedAlert<'a> {
    pub series: String,
    pub labels: &'a AlertLabels,
    pub is_firing: bool,
    /// The time at which it began or ended, by its sender's clock. An end without a time has that of its start.
    pub at: Option<Timestamp>,
}

impl RunbookAlert {
    pub fn scope(&self) -> AccessScope {
        AccessScope::on(&self.runbook, &self.inventory)
    }

    pub fn is_firing(&self) -> bool {
        self.state == AlertState::Firing
    }

    /// Its verdict, or why it has none.
    pub fn outcome(&self) -> (StatusMark, &'static str) {
        match self.verdict {
            // green would contradict the alert
            Some(AlertVerdict::Absent) if self.is_firing() => (StatusMark::Fact, AlertVerdict::Absent.words()),
            Some(AlertVerdict::Present) if !self.is_firing() => (StatusMark::Fact, "symptom was present"),
            Some(verdict) => (verdict.mark(), verdict.words()),
            None if self.is_firing() => (StatusMark::Start, "waits for a look"),
            None => (StatusMark::Skip, "ended before a look"),
        }
    }

    /// Its place in a list: those that most need a person come first.
    pub fn rank(&self) -> u8 {
        match self.verdict {
            Some(AlertVerdict::Present) => 0,
            Some(AlertVerdict::Looked | AlertVerdict::Unknown) => 1,
            Some(AlertVerdict::Invalid | AlertVerdict::Refused | AlertVerdict::NoSuchHost) => 2,
            None => 3,
            Some(AlertVerdict::Absent | AlertVerdict::LeftOut) => 4,
        }
    }

    /// Its name with the values of its params: `DiskAlmostFull (web-2, /srv)`.
    pub fn title(&self) -> String {
        let shown = |value: &String| shorten(Redactor::default().redact(value).as_str(), 80);
        let values: Vec<String> = self.params.iter().flatten().map(|(_, value)| shown(value)).collect();
        if values.is_empty() { self.name.clone() } else { format!("{} ({})", self.name, values.join(", ")) }
    }

    /// The reason of a run for it.
    pub fn reason(&self) -> String {
        format!("alert {}, ID {}", self.title(), self.id)
    }

    /// Whether a run with this reason is for it.
    pub fn is_named_in(&self, reason: Option<&str>) -> bool {
        reason.is_some_and(|reason| reason.contains(&self.id))
    }
}

impl AlertRecord {
    /// The record of an alert that begins to fire.
    pub fn new(received: &ReceivedAlert<'_>, runbook: &str, rule: &AlertRule, inventory: &str, now: Timestamp) -> Self {
        let redactor = Redactor::default();
        let kept = |text: &String, length| shorten(redactor.redact(text.as_str()).as_str(), length);
        // a label that loses a password here fills no param
        let usable = |text: String| shorten(redactor.redact_value(text).as_str(), USED_LENGTH);
        let used: AlertLabels =
            rule.used(received.labels).into_iter().map(|(name, value)| (name, usable(value))).collect();
        let others = received.labels.iter().filter(|(name, _)| !used.contains_key(*name));
        let shown = used.iter().chain(others).take(SHOWN_LABELS);
        let alert = RunbookAlert {
            id: format!("{:.16}", Digest::of_parts([received.series.as_str(), runbook, inventory]).to_string()),
            name: used.get(ALERT_NAME).cloned().unwrap_or_default(),
            labels: shown.map(|(name, value)| (kept(name, SHOWN_LENGTH), kept(value, SHOWN_LENGTH))).collect(),
            runbook: runbook.to_owned(),
            inventory: inventory.to_owned(),
            state: AlertState::Firing,
            since: now,
            updated: now,
            queued: Some(now),
            looked: None,
            verdict: None,
            params: None,
        };
        Self { alert, series: received.series.clone(), used, starts: received.at, told: Vec::new(), told_at: None }
    }

    /// The record after `new` was received. An alert that had ended, or has a later start, begins again without its findings.
    pub fn fire(stored: Option<Self>, new: &Self) -> Self {
        let Some(mut record) = stored.filter(|stored| stored.alert.is_firing()) else { return new.clone() };
        if !record.is_repeated_by(new) {
            return Self { told_at: record.told_at, ..new.clone() };
        }
        let now = new.alert.updated;
        let is_old = record.alert.looked.is_some_and(|looked| now.duration_since(looked) >= LOOK_AGAIN_AFTER);
        // the file may be mended, or map other labels now
        if is_old || record.alert.verdict == Some(AlertVerdict::Invalid) || record.used != new.used {
            record.alert.queued.get_or_insert(now);
        }
        if now.duration_since(record.alert.updated) >= SAME_DELIVERY {
            record.alert.updated = now;
        }
        Self { used: new.used.clone(), starts: record.starts.max(new.starts), ..record }
    }

    /// Whether `new` is this firing once more, and not a later one whose sender has left out the end between them.
    pub fn is_repeated_by(&self, new: &Self) -> bool {
        self.alert.is_firing() && self.starts.zip(new.starts).is_none_or(|(own, other)| other <= own)
    }

    /// The same for the records of one alert and one runbook on all inventories.
    fn family(&self) -> (&str, &str) {
        (&self.series, &self.alert.runbook)
    }

    /// Whether an end at that time is its own, and not the late one of an earlier alert with these labels.
    pub fn is_ended_by(&self, ends: Option<Timestamp>) -> bool {
        ends.zip(self.starts).is_none_or(|(ends, starts)| ends >= starts)
    }

    pub fn end(&mut self, state: AlertState, now: Timestamp) {
        if self.alert.is_firing() {
            (self.alert.state, self.alert.updated, self.alert.queued) = (state, now, None);
        }
    }

    /// The record as it is at that time.
    pub fn at(mut self, now: Timestamp) -> Self {
        if now.duration_since(self.alert.updated) >= FIRES_FOR {
            self.end(AlertState::Expired, self.alert.updated);
        }
        self
    }
}

/// Those that fire. An inventory without the host is left out, unless no other has it or had it.
pub fn worth_showing(all: &[AlertRecord]) -> Vec<&AlertRecord> {
    let distance = |record: &AlertRecord| match record.alert.verdict {
        Some(AlertVerdict::LeftOut) => 2,
        Some(AlertVerdict::NoSuchHost) if !record.told.iter().any(|told| told.has_params()) => 1,
        _ => 0,
    };
    let mut nearest = HashMap::new();
    for record in all {
        let known = nearest.entry(record.family()).or_insert(u8::MAX);
        *known = distance(record).min(*known);
    }
    all.iter().filter(|record| record.alert.is_firing() && nearest[&record.family()] == distance(record)).collect()
}

/// Those that have ended on all inventories. Until then, an ended record still tells [`worth_showing`] who has the host.
pub fn over(all: &[AlertRecord]) -> Vec<&AlertRecord> {
    let firing: HashSet<_> = all.iter().filter(|record| record.alert.is_firing()).map(AlertRecord::family).collect();
    all.iter().filter(|record| !firing.contains(&record.family())).collect()
}

#[cfg(test)]
pub(super) mod tests {
    use super::*;

    pub(in crate::alerts) fn minute(number: i64) -> Timestamp {
        Timestamp::UNIX_EPOCH + SignedDuration::from_mins(number)
    }

    /// An alert that was received in that minute.
    pub(in crate::alerts) fn record(series: &str, runbook: &str, inventory: &str, at: i64) -> AlertRecord {
        let labels = AlertLabels::from([(ALERT_NAME.to_owned(), "Full".to_owned())]);
        let rule = AlertRule { matches: [(ALERT_NAME.to_owned(), Vec::new())].into(), params: IndexMap::new() };
        let received =
            ReceivedAlert { series: series.to_owned(), labels: &labels, is_firing: true, at: Some(minute(at)) };
        AlertRecord::new(&received, runbook, &rule, inventory, minute(at))
    }

    pub(in crate::alerts) fn looked(mut record: AlertRecord, verdict: AlertVerdict) -> AlertRecord {
        (record.alert.looked, record.alert.verdict) = (record.alert.queued.take(), Some(verdict));
        record
    }

    fn repetition(first: &AlertRecord, at: i64) -> AlertRecord {
        AlertRecord { starts: first.starts, ..record("a", "a/b", "prod", at) }
    }

    #[test]
    fn inventory_that_had_the_host_hides_the_others() {
        use AlertVerdict::{NoSuchHost, Present};
        let on = |inventory, verdict| looked(record("a", "a/b", inventory, 0), verdict);
        let mut all = [on("test", NoSuchHost), AlertRecord { told: vec![Present], ..on("prod", NoSuchHost) }];
        assert_eq!(worth_showing(&all), [&all[1]]);
        all[1] = on("prod", Present);
        all[1].end(AlertState::Resolved, minute(1));
        assert!(worth_showing(&all).is_empty() && over(&all).is_empty());
        all[0].end(AlertState::Resolved, minute(1));
        assert_eq!(over(&all).len(), 2);
    }

    #[test]
    fn repeated_alert_waits_for_its_next_look() {
        let first = looked(record("a", "a/b", "prod", 0), AlertVerdict::Present);
        let repeated = |at| AlertRecord::fire(Some(first.clone()), &repetition(&first, at)).alert;
        assert_eq!((repeated(4).queued, repeated(4).updated), (None, minute(4)));
        assert_eq!((repeated(5).queued, repeated(5).verdict), (Some(minute(5)), Some(AlertVerdict::Present)));
    }

    #[test]
    fn ended_alert_begins_without_findings() {
        let mut first = looked(record("a", "a/b", "prod", 0), AlertVerdict::Absent);
        let new = record("a", "a/b", "prod", 2);
        assert_eq!(first.clone().at(minute(299)).alert.state, AlertState::Firing);
        assert_eq!(first.clone().at(minute(300)).alert.state, AlertState::Expired);
        first.end(AlertState::Resolved, minute(1));
        assert_eq!(AlertRecord::fire(Some(first), &new), new);
        assert!(!new.is_ended_by(Some(minute(1))) && new.is_ended_by(Some(minute(3))) && new.is_ended_by(None));
    }

    #[test]
    fn inventory_without_the_host_shows_only_alone() {
        use AlertVerdict::{Absent, LeftOut, NoSuchHost};
        let on = |series, inventory, verdict| looked(record(series, "a/b", inventory, 0), verdict);
        let all = [
            on("found", "test", NoSuchHost),
            on("found", "prod", Absent),
            on("lost", "test", LeftOut),
            on("lost", "prod", NoSuchHost),
            on("waits", "test", NoSuchHost),
            record("waits", "a/b", "prod", 0),
        ];
        assert_eq!(worth_showing(&all), [&all[1], &all[3], &all[5]]);
    }
}
