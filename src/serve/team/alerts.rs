//! Receives and shows the alerts that a runbook is for. Their findings are output, so they need the role `view`.

use std::collections::{BTreeSet, HashMap};

use schemars::JsonSchema;
use serde::Serialize;
use tokio::sync::Mutex;

use super::acts::AuditEntry;
use super::diagnose::INVENTORY_LABEL;
use crate::alerts::{AlertRecord, AlertState, AlertStore, ReceivedAlert, RunbookAlert, queue, worth_showing};
use crate::app::App;
use crate::caller::{AccessRole, AccessScope, Caller};
use crate::folder::RunbookEntry;
use crate::jobs::now;
use crate::problem::HttpProblem;
use refloat_base::words::{clip, count};
use refloat_journal::{ListFilter, ListedRun};
use refloat_view::AlertFindings;

/// The number of recent runs among which those of an alert are found.
const RECENT_RUNS: usize = 100;

/// One request at a time stores its alerts, so that a storm leaves the journal to others.
static RECEIVING: Mutex<()> = Mutex::const_new(());

/// An alert with the findings of its last look.
#[derive(Serialize, JsonSchema)]
pub struct AlertDetails {
    pub alert: RunbookAlert,
    /// Null before the first look.
    pub findings: Option<AlertFindings>,
    /// The reason to give a run for it. The server looks again after such a run.
    pub reason: String,
}

impl App {
    /// A new record for each runbook that is for an alert, on each inventory that the alert means and the caller may check.
    pub(super) fn claims(
        &self,
        caller: &Caller,
        entries: &[RunbookEntry],
        received: &ReceivedAlert<'_>,
    ) -> Vec<AlertRecord> {
        let inventories = self.folder.inventories();
        let now = now();
        let mut all = Vec::new();
        let named = received.labels.get(INVENTORY_LABEL).filter(|name| !name.is_empty());
        for entry in entries {
            let Some(rule) = entry.alert.as_ref().filter(|rule| rule.fits(received.labels)) else { continue };
            let meant = inventories.keys().filter(|name| named.is_none_or(|named| named == *name));
            let allowed = meant.filter(|name| caller.may(AccessRole::Check, &AccessScope::on(&entry.name, name)));
            all.extend(allowed.map(|name| AlertRecord::new(received, &entry.name, rule, name, now)));
        }
        all
    }

    /// Ends the alerts that are resolved, and stores the records of those that fire.
    pub(super) async fn receive(
        &self,
        caller: &Caller,
        received: &[ReceivedAlert<'_>],
        firing: Vec<AlertRecord>,
    ) -> Result<(), HttpProblem> {
        let _turn = RECEIVING.lock().await;
        let store = AlertStore::of(self);
        let ends: HashMap<_, _> =
            received.iter().filter(|one| !one.is_firing).map(|one| (&one.series, one.at)).collect();
        let mut open = store.open().await?;
        for record in open.iter_mut().filter(|record| caller.may(AccessRole::Check, &record.alert.scope())) {
            if ends.get(&record.series).is_some_and(|at| record.is_ended_by(*at)) {
                record.end(AlertState::Resolved, now());
                store.change(&record.alert.id, |stored| stored.end(AlertState::Resolved, now())).await?;
            }
        }
        let act = act_of_new(caller, &open, &firing);
        let (admitted, refused) = queue::admit(&open, firing);
        let work = async {
            for record in &admitted {
                store.fire(record).await?;
            }
            if refused == 0 {
                return Ok(());
            }
            let most = queue::MAX_FIRING;
            let refused = count(refused, "alert");
            // Alertmanager sends again after a 5xx, but not after a 429
            Err(HttpProblem::unavailable(format!(
                "the limit of {most} firing alerts is reached; send {refused} again later"
            )))
        };
        match act {
            Some(act) => act.perform(&self.journal, work).await,
            None => work.await,
        }
    }

    /// The firing alerts that a caller may see. Those that most need a person come first.
    pub async fn runbook_alerts(&self, caller: &Caller) -> Result<Vec<RunbookAlert>, HttpProblem> {
        let open = AlertStore::of(self).open().await?;
        let shown = worth_showing(&open).into_iter().map(|record| &record.alert);
        let mut all: Vec<_> = shown.filter(|alert| caller.may(AccessRole::View, &alert.scope())).cloned().collect();
        all.sort_by_key(|alert| (alert.rank(), alert.since));
        Ok(all)
    }

    pub async fn runbook_alert(&self, caller: &Caller, id: &str) -> Result<AlertDetails, HttpProblem> {
        let alert = self.stored_alert(id).await?;
        caller.require(AccessRole::View, &alert.scope())?;
        // those of an earlier alert with these labels may still be stored
        let findings = AlertStore::of(self).findings(id).await?;
        let findings = if alert.looked.is_some() { findings } else { None };
        Ok(AlertDetails { reason: alert.reason(), alert, findings })
    }

    async fn stored_alert(&self, id: &str) -> Result<RunbookAlert, HttpProblem> {
        let none =
            || HttpProblem::not_found(format!("no alert `{}`; ended ones are removed after `jobs.keep`", clip(id)));
        Ok(AlertStore::of(self).get(id).await?.ok_or_else(none)?.alert)
    }

    /// The latest runs that a caller may see, of which some may be for alerts.
    pub(crate) async fn recent_runs(&self, caller: &Caller) -> Result<Vec<ListedRun>, HttpProblem> {
        self.runs(caller, ListFilter { limit: Some(RECENT_RUNS), ..ListFilter::real_runs() }).await
    }

    /// Queues a look at a firing alert, however new its findings are.
    pub async fn look_again(&self, caller: &Caller, id: &str) -> Result<(), HttpProblem> {
        let alert = self.stored_alert(id).await?;
        let work = async {
            caller.require(AccessRole::Check, &alert.scope())?;
            if !alert.is_firing() {
                return Err(HttpProblem::conflict("this alert no longer fires"));
            }
            Ok(self.queue_look(id).await?)
        };
        act_on(caller, "look at alert", &alert).perform(&self.journal, work).await
    }

    pub(super) async fn queue_look(&self, id: &str) -> Result<(), refloat_journal::JournalError> {
        AlertStore::of(self).change(id, |record| record.alert.queued = record.alert.is_firing().then(now)).await
    }

    /// Takes an alert for ended, until it is sent again.
    pub(super) async fn dismiss_alert(&self, caller: &Caller, alert: &RunbookAlert) -> Result<(), HttpProblem> {
        let work = async {
            caller.require(AccessRole::Run, &alert.scope())?;
            Ok(AlertStore::of(self).change(&alert.id, |record| record.end(AlertState::Dismissed, now())).await?)
        };
        act_on(caller, "dismiss alert", alert).perform(&self.journal, work).await
    }
}

fn act_on(caller: &Caller, what: &str, alert: &RunbookAlert) -> AuditEntry {
    AuditEntry::new(&caller.name, what, std::slice::from_ref(&alert.runbook)).on(&alert.inventory)
}

/// The act of a request with new alerts. A repeated alert is none.
fn act_of_new(caller: &Caller, open: &[AlertRecord], received: &[AlertRecord]) -> Option<AuditEntry> {
    let known: HashMap<&String, &AlertRecord> = open.iter().map(|one| (&one.alert.id, one)).collect();
    let is_new = |one: &&AlertRecord| known.get(&one.alert.id).is_none_or(|known| !known.is_repeated_by(one));
    let new: Vec<&RunbookAlert> = received.iter().filter(is_new).map(|one| &one.alert).collect();
    let runbooks: BTreeSet<String> = new.iter().map(|one| one.runbook.clone()).collect();
    let act = AuditEntry::new(&caller.name, "alert", &Vec::from_iter(runbooks));
    let inventory = &new.first()?.inventory;
    Some(if new.iter().all(|one| one.inventory == *inventory) { act.on(inventory) } else { act })
}
