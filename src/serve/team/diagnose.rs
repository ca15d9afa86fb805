//! Diagnoses, asked for by a person or by Alertmanager. They only read: no alert starts a recovery.

use std::collections::BTreeMap;

use indexmap::{IndexMap, IndexSet};
use schemars::JsonSchema;
use serde::Deserialize;
use serde_json::json;

use super::acts::AuditEntry;
use super::strays::Stray;
use crate::alerts::ReceivedAlert;
use crate::app::App;
use crate::caller::{AccessRole, AccessScope, Caller, area};
use crate::folder::RunbookEntry;
use crate::jobs::{AlertSignal, DiagnosisRequest, Job, named};
use crate::last_checks::{self, LastCheck};
use crate::problem::HttpProblem;
use refloat_base::clock::{Clock as _, SystemClock};
use refloat_base::digest::Digest;
use refloat_base::secret::Redactor;
use refloat_base::words::shorten;
use refloat_runbook::ALERT_NAME;

/// The alert labels that select the inventory and area to diagnose.
pub(super) const INVENTORY_LABEL: &str = "refloat_inventory";
const AREA_LABEL: &str = "refloat_area";

/// A diagnosis to start.
#[derive(Clone, Debug, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct NewDiagnosis {
    /// May be left out if the server has only one.
    pub inventory: Option<String>,
    /// By default all areas that the caller may check.
    pub area: Option<String>,
}

/// The body of Alertmanager's webhook. Other fields are ignored.
#[derive(Debug, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
pub struct AlertmanagerBody {
    /// For the alerts that have none; by default `firing`.
    status: Option<AlertStatus>,
    alerts: Vec<Alert>,
    /// The number of alerts that the sender has left out. If any, all that the caller may check is diagnosed.
    truncated_alerts: Option<u64>,
    /// The same for all requests about one group of alerts.
    group_key: Option<String>,
}

impl AlertmanagerBody {
    /// A signal that fires while the sender leaves alerts of this group out.
    fn truncation(&self, caller: &Caller) -> AlertSignal {
        let series = Digest::of(json!([caller.name, self.group_key]).to_string()).short();
        AlertSignal {
            id: series.clone(),
            series,
            name: String::new(),
            firing: self.truncated_alerts > Some(0),
            since: None,
        }
    }
}

#[derive(Debug, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
struct Alert {
    status: Option<AlertStatus>,
    /// They choose the runbooks with a fitting `alert`, and fill their params. `refloat_inventory` and `refloat_area` select the inventory and area; by default all that the caller may check.
    #[serde(default)]
    labels: BTreeMap<String, String>,
    starts_at: Option<String>,
    ends_at: Option<String>,
    fingerprint: Option<String>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Deserialize, JsonSchema)]
#[serde(rename_all = "snake_case")]
enum AlertStatus {
    Firing,
    Resolved,
}

impl Alert {
    /// Prometheus treats an empty label as absent.
    fn label(&self, name: &str) -> Option<&str> {
        self.labels.get(name).map(String::as_str).filter(|value| !value.is_empty())
    }

    fn is_firing(&self) -> bool {
        self.status != Some(AlertStatus::Resolved)
    }

    fn signal(&self) -> AlertSignal {
        let id = Digest::of(json!([self.labels, self.fingerprint, self.starts_at]).to_string()).to_string();
        let since = if self.is_firing() { &self.starts_at } else { &self.ends_at };
        AlertSignal {
            id: format!("{id:.16}"),
            series: format!("{:.16}", Digest::of(json!(self.labels).to_string()).to_string()),
            name: shown(self.label(ALERT_NAME).unwrap_or("without a name")),
            firing: self.is_firing(),
            since: since.as_ref().and_then(|at| at.parse().ok()),
        }
    }

    fn received(&self) -> ReceivedAlert<'_> {
        let AlertSignal { series, firing, since, .. } = self.signal();
        let at = since.or_else(|| self.starts_at.as_ref()?.parse().ok());
        ReceivedAlert { series, labels: &self.labels, is_firing: firing, at }
    }
}

/// Alerts in a few words.
fn cause(alerts: &[&Alert]) -> String {
    let fires = alerts.iter().any(|alert| alert.is_firing());
    let told = alerts.iter().filter(|alert| alert.is_firing() == fires);
    let names: Vec<String> = told.map(|alert| alert.signal().name).collect();
    format!("{}{}", if fires { "" } else { "resolved " }, named(&names))
}

fn shown(label: &str) -> String {
    shorten(Redactor::default().redact(label).as_str(), 100)
}

impl App {
    /// Queues a diagnosis, or returns one that has not begun yet.
    pub async fn diagnose(&self, caller: &Caller, new: NewDiagnosis) -> Result<Job, HttpProblem> {
        let job = self.request(caller, new.inventory.as_deref(), new.area.as_deref(), None).await?;
        job.ok_or_else(|| HttpProblem::unavailable("the diagnosis was not queued; try again"))
    }

    /// Returns the jobs that cover the new alerts. A refused alert does not block the others.
    pub async fn alert(&self, caller: &Caller, mut notification: AlertmanagerBody) -> Result<Vec<Job>, HttpProblem> {
        for alert in &mut notification.alerts {
            alert.status = alert.status.or(notification.status);
        }
        let entries = self.folder.runbooks().await?;
        let received: Vec<ReceivedAlert<'_>> = notification.alerts.iter().map(Alert::received).collect();
        let mut firing = Vec::new();
        let mut diagnosed = Vec::new();
        let mut may_stray = Vec::new();
        for (alert, received) in notification.alerts.iter().zip(&received) {
            let claims = self.claims(caller, &entries, received);
            let wanted = alert.label(AREA_LABEL);
            if claims.is_empty() || wanted.is_some() {
                diagnosed.push(alert);
            }
            if claims.is_empty() || in_area(&entries, wanted).next().is_none() {
                may_stray.push(alert);
            }
            if received.is_firing {
                firing.extend(claims);
            }
        }
        let truncation = notification.truncation(caller);
        let mut strays = self.misfits(caller, &may_stray, &entries);
        let is_truncated = truncation.firing;
        if entries.iter().any(|entry| entry.alert.is_some()) {
            strays.push(Stray::of_truncation(&truncation));
        }
        // only a caller with the role `check` can raise these alarms
        if entries.iter().any(|entry| caller.may(AccessRole::Check, &AccessScope::anywhere(&entry.name))) {
            let heard = received.iter().map(|one| one.series.clone()).chain([truncation.series]).collect();
            self.hear_strays(&heard, &strays).await?;
        }
        let (jobs, mut refusals) = self.diagnose_alerts(caller, &diagnosed, is_truncated, &entries).await;
        refusals.extend(self.receive(caller, &received, firing).await.err());
        // Alertmanager sends again after a 5xx
        refusals.into_iter().max_by_key(|problem| problem.status).map_or(Ok(jobs), Err)
    }

    /// Requests a diagnosis for each inventory and area of these alerts. Returns the jobs and the refusals.
    async fn diagnose_alerts(
        &self,
        caller: &Caller,
        alerts: &[&Alert],
        is_truncated: bool,
        entries: &[RunbookEntry],
    ) -> (Vec<Job>, Vec<HttpProblem>) {
        let inventories = self.folder.inventories();
        let mut groups: IndexMap<(&str, Option<&str>), Vec<&Alert>> = IndexMap::new();
        for &alert in alerts {
            let wanted = alert.label(AREA_LABEL);
            let is_allowed = |on: &&str| {
                in_area(entries, wanted).any(|one| self.folder.is_for(one, on) && may_check(caller, one, on))
            };
            let all = || inventories.keys().map(String::as_str);
            let mut meant = Vec::from_iter(alert.label(INVENTORY_LABEL));
            if meant.is_empty() {
                meant.extend(all().filter(is_allowed));
            }
            // a caller who may check no inventory gets the refusal for the first
            for inventory in if meant.is_empty() { all().take(1).collect() } else { meant } {
                groups.entry((inventory, wanted)).or_default().push(alert);
            }
        }
        // the alerts that were left out may be about anything
        if is_truncated {
            let has_work =
                |on: &&String| entries.iter().any(|one| self.folder.is_for(one, on) && may_check(caller, one, on));
            for inventory in inventories.keys().filter(has_work) {
                groups.entry((inventory, None)).or_default();
            }
        }
        let mut jobs = Vec::new();
        let mut refusals = Vec::new();
        for ((inventory, wanted), alerts) in groups {
            // labels can have any number of wrong values; one refusal is enough
            let exists = inventories.contains_key(inventory) && in_area(entries, wanted).next().is_some();
            if !exists && !refusals.is_empty() {
                continue;
            }
            match self.request(caller, Some(inventory), wanted, Some(&alerts)).await {
                Ok(job) => jobs.extend(job),
                Err(problem) => refusals.push(problem),
            }
        }
        (jobs, refusals)
    }

    /// The alerts for which nothing is diagnosed.
    fn misfits(&self, caller: &Caller, alerts: &[&Alert], entries: &[RunbookEntry]) -> Vec<Stray> {
        let mut groups: IndexMap<_, Vec<&Alert>> = IndexMap::new();
        for &alert in alerts {
            let labels = (alert.label(INVENTORY_LABEL), alert.label(AREA_LABEL));
            groups.entry((labels, near_miss(entries, alert))).or_default().push(alert);
        }
        let strays = groups.into_iter().filter_map(|((labels, miss), alerts)| {
            let (why, is_expected) = self.misfit(caller, entries, labels)?;
            let id = Digest::of(format!("{}{miss}", json!(labels))).short();
            let why = why + &miss;
            let signals = alerts.iter().map(|one| one.signal());
            let mut stray = Stray::new(id, why, labels.0, &signals.collect::<Vec<_>>());
            stray.is_expected = is_expected;
            Some(stray)
        });
        strays.collect()
    }

    /// Why an alert with these labels leads to no runbook, and whether that is to be expected of some alerts.
    fn misfit(
        &self,
        caller: &Caller,
        entries: &[RunbookEntry],
        (inventory, wanted): (Option<&str>, Option<&str>),
    ) -> Option<(String, bool)> {
        let inventories = self.folder.inventories();
        let unknown = |label: &str, value: Option<&str>, known: IndexSet<&str>| {
            let value = shown(value.filter(|value| !known.contains(value))?);
            Some(format!("Its label {label} is `{value}`, and this server has {}.", Vec::from_iter(known).join(", ")))
        };
        let meant = inventories.keys().filter(|name| inventory.is_none_or(|one| one == *name));
        let pairs = meant.flat_map(|name| in_area(entries, wanted).map(move |entry| (entry, name)));
        let allowed: Vec<_> = pairs.filter(|(entry, name)| may_check(caller, entry, name)).collect();
        let place = format!("{} on {}", wanted.unwrap_or("any area"), inventory.unwrap_or("any inventory"));
        let is_idle = allowed.iter().all(|(entry, name)| {
            !is_for_any_alert(entry) || !self.folder.is_for(entry, name) || self.is_left_out(&entry.name, name)
        });
        let is_expected = wanted.is_none() && allowed.iter().any(|(entry, _)| entry.alert.is_some());
        unknown(INVENTORY_LABEL, inventory, inventories.keys().map(String::as_str).collect())
            .or_else(|| unknown(AREA_LABEL, wanted, entries.iter().map(|entry| area(&entry.name)).collect()))
            .or_else(|| allowed.is_empty().then(|| format!("{} lacks the role `check` for {place}.", caller.name)))
            .map(|why| (why, false))
            .or_else(|| is_idle.then(|| (format!("No runbook applies to {place}."), is_expected)))
    }

    /// `alerts` is none for the request of a person.
    async fn request(
        &self,
        caller: &Caller,
        inventory: Option<&str>,
        wanted: Option<&str>,
        alerts: Option<&[&Alert]>,
    ) -> Result<Option<Job>, HttpProblem> {
        let for_alerts = alerts.is_some();
        let alerts = alerts.unwrap_or_default();
        let entries = self.folder.runbooks().await?;
        let inventory = self.folder.inventory(inventory).map(|(name, _)| name);
        let chosen = inventory.clone().and_then(|name| {
            let entries: Vec<RunbookEntry> =
                entries.iter().filter(|one| self.folder.is_for(one, &name)).cloned().collect();
            Ok((choose(caller, &entries, &name, wanted, for_alerts)?, name))
        });
        let runbooks = chosen.as_ref().map(|(runbooks, _)| runbooks.as_slice()).unwrap_or_default();
        let act = AuditEntry::new(&caller.name, if alerts.is_empty() { "diagnose" } else { "alert" }, runbooks);
        let act = if let Ok(name) = &inventory { act.on(name) } else { act };
        let work = async {
            let (runbooks, inventory) = chosen?;
            if runbooks.is_empty() {
                return Ok(None);
            }
            let wanted = DiagnosisRequest {
                shows_trouble: !alerts.is_empty() && self.shows_trouble(&runbooks, &inventory).await?,
                runbooks,
                inventory,
                cause: (!alerts.is_empty()).then(|| cause(alerts)),
                by: caller.name.clone(),
                alerts: alerts.iter().map(|alert| alert.signal()).collect(),
            };
            self.jobs.diagnose(&wanted).await
        };
        match work.await {
            // a repeated alert does nothing, so it is not recorded
            Ok(None) => Ok(None),
            done => act.perform(&self.journal, std::future::ready(done)).await,
        }
    }

    async fn shows_trouble(&self, runbooks: &[String], inventory: &str) -> Result<bool, HttpProblem> {
        let all = last_checks::load(&self.journal, &self.folder, SystemClock::default().now().into()).await?;
        let is_meant = |check: &&LastCheck| check.inventory == inventory && runbooks.contains(&check.entry.name);
        let clusters = self.clusters(&Caller::reader()).await?;
        let is_sick = clusters
            .iter()
            .any(|one| one.is_in_trouble() && runbooks.iter().any(|name| one.is_hit_by(name, inventory)));
        Ok(is_sick || last_checks::show_trouble(&all.iter().filter(is_meant).collect::<Vec<_>>()))
    }
}

fn in_area<'a>(entries: &'a [RunbookEntry], wanted: Option<&'a str>) -> impl Iterator<Item = &'a RunbookEntry> {
    entries.iter().filter(move |entry| wanted.is_none_or(|wanted| area(&entry.name) == wanted))
}

/// A sentence about the runbook that has the name of this alert, and needs other labels. It is empty if there is none.
fn near_miss(entries: &[RunbookEntry], alert: &Alert) -> String {
    let missed = |entry: &RunbookEntry| {
        let labels = entry.alert.as_ref()?.missed_by(&alert.labels)?;
        Some(format!(" {} has its name, but needs {labels}.", entry.name))
    };
    entries.iter().find_map(missed).unwrap_or_default()
}

fn may_check(caller: &Caller, entry: &RunbookEntry, inventory: &str) -> bool {
    caller.may(AccessRole::Check, &AccessScope::on(&entry.name, inventory))
}

/// A runbook with `alert` is only for its own: its rehearsed values are about something else. A survey finds real ones.
fn is_for_any_alert(entry: &RunbookEntry) -> bool {
    entry.alert.is_none() || entry.diagnoses()
}

/// The runbooks with `diagnose` that a caller may check. An area without any falls back to its other runbooks' symptoms.
fn choose(
    caller: &Caller,
    entries: &[RunbookEntry],
    inventory: &str,
    wanted: Option<&str>,
    for_alerts: bool,
) -> Result<Vec<String>, HttpProblem> {
    let mut allowed: Vec<&RunbookEntry> =
        in_area(entries, wanted).filter(|one| may_check(caller, one, inventory)).collect();
    if allowed.is_empty() {
        if let Some(first) = in_area(entries, wanted).next() {
            caller.require(AccessRole::Check, &AccessScope::on(&first.name, inventory))?;
        }
        let place = wanted.map(|wanted| format!(" in the area `{}`", shorten(wanted, 100))).unwrap_or_default();
        return Err(HttpProblem::not_found(format!("this server has no runbook{place}")));
    }
    allowed.retain(|entry| !for_alerts || is_for_any_alert(entry));
    let rank = |entry: &RunbookEntry| (entry.diagnoses(), entry.diagnoses() || !entry.lacks_param);
    // a built-in runbook that has joined an area displaces none of the project's own
    let competes = |one: &RunbookEntry, other: &RunbookEntry| {
        area(&one.name) == area(&other.name) && one.is_beside_own == other.is_beside_own
    };
    let is_best =
        |entry: &&&RunbookEntry| allowed.iter().all(|other| !competes(entry, other) || rank(other) <= rank(entry));
    Ok(allowed.iter().filter(is_best).map(|entry| entry.name.clone()).collect())
}
