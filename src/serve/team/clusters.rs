//! The clusters of a server: one for each survey on each inventory. Board, metrics and channels all take their state from here.

use std::cmp::Reverse;
use std::collections::{BTreeSet, HashMap};
use std::time::Duration;

use jiff::Timestamp;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use super::acts::AuditEntry;
use super::start::check_reason;
use crate::app::App;
use crate::caller::{AccessRole, AccessScope, Caller};
use crate::folder::RunbookEntry;
use crate::jobs::{LastDiagnosisRequest, MUTES};
use crate::problem::HttpProblem;
use crate::watch::{WatchSettings, WatchTiming};
use refloat_base::clock::{self, Clock as _, SystemClock};
use refloat_base::digest::Digest;
use refloat_base::health::{DiagnosedState, Health, area, service};
use refloat_base::secret::Redactor;
use refloat_base::words::clip;
use refloat_journal::{ListFilter, ListedRun, PastDiagnosis, SurveyReading, places};
use refloat_text::Dur;

/// The longest mute.
const MUTE_DAYS: u64 = 30;

/// A system on an inventory.
#[derive(Clone, Debug, Default, Serialize, JsonSchema)]
pub struct ServedCluster {
    /// The same for as long as the names of its inventory and its survey are.
    pub id: String,
    pub inventory: String,
    pub survey: String,
    /// Its last reading; null if it was never read.
    pub found: Option<DiagnosedState>,
    /// The start of that survey.
    #[schemars(with = "Option<String>")]
    pub read: Option<Timestamp>,
    /// Whether a newer reading is overdue.
    pub outdated: bool,
    /// Whether an alert fires for it.
    pub alert: bool,
    /// The number of its open duties.
    pub duties: usize,
    pub mute: Option<ClusterMute>,
    pub runbooks: Vec<String>,
    #[serde(skip)]
    pub reading: Option<SurveyReading>,
    #[serde(skip)]
    pub(super) timing: WatchTiming,
}

/// A time in which the state and the checks of a cluster raise no alert.
#[derive(Clone, Debug, Serialize, Deserialize, JsonSchema)]
pub struct ClusterMute {
    pub by: String,
    pub reason: String,
    #[schemars(with = "String")]
    pub until: Timestamp,
    /// Whether an outage is sent all the same.
    #[serde(default)]
    pub except_outage: bool,
}

/// A cluster to mute.
#[derive(Debug, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct NewMute {
    /// May be left out if the server has only one.
    pub inventory: Option<String>,
    /// Such as `consul/survey`.
    pub survey: String,
    /// Such as `2h`, and at most `30d`. `0s` ends a mute.
    pub duration: String,
    /// Needed unless it ends a mute.
    pub reason: Option<String>,
    /// Whether to send an outage all the same; false by default.
    #[serde(default)]
    pub except_outage: bool,
}

impl ServedCluster {
    fn new(inventory: &str, survey: &str, reading: Option<&SurveyReading>, entries: &[RunbookEntry]) -> Self {
        Self {
            id: format!("{:.16}", Digest::of_parts([inventory, survey]).to_string()),
            inventory: inventory.to_owned(),
            survey: survey.to_owned(),
            found: reading.map(|one| one.found.clone()),
            read: reading.map(|one| one.at.into()),
            runbooks: entries.iter().filter(|entry| entry.belongs_to(survey)).map(|entry| entry.name.clone()).collect(),
            reading: reading.cloned(),
            ..Self::default()
        }
    }

    pub fn state(&self) -> Option<Health> {
        self.found.as_ref().map(|found| found.state)
    }

    pub fn is_in_trouble(&self) -> bool {
        self.state() > Some(Health::Healthy)
    }

    /// Whether it is known to be healthy, and nothing waits.
    pub fn is_fine(&self) -> bool {
        self.state() == Some(Health::Healthy) && !self.outdated && !self.alert && self.duties == 0
    }

    /// Whether a run has been at work since that time, so that a check of then says nothing about now.
    pub fn has_run_since(&self, at: Timestamp) -> bool {
        self.timing.works.is_some() || self.timing.ran.is_some_and(|ran| Timestamp::from(ran) > at)
    }

    /// `production (consul)`
    pub fn name(&self) -> String {
        format!("{} ({})", self.inventory, service(&self.survey))
    }

    /// Whether a run or an alert for this runbook concerns it.
    pub fn is_hit_by(&self, runbook: &str, inventory: &str) -> bool {
        self.inventory == inventory
            && (area(runbook) == area(&self.survey) || self.runbooks.iter().any(|own| own == runbook))
    }

    pub fn scope(&self) -> AccessScope {
        AccessScope::on(&self.survey, &self.inventory)
    }

    /// Adds its alerts and runs, and with them the time of its next reading. Each run has its inventory, and whether it waits.
    fn add_activity(
        &mut self,
        asked: &[LastDiagnosisRequest],
        runs: &[(ListedRun, String, bool)],
        watch: &WatchSettings,
        now: clock::Timestamp,
    ) {
        let asked: Vec<_> =
            asked.iter().filter(|one| one.runbooks.iter().any(|name| self.is_hit_by(name, &one.inventory))).collect();
        let runs = runs.iter().filter(|(run, inventory, _)| self.is_hit_by(&run.runbook, inventory));
        let (running, stopped): (Vec<_>, Vec<_>) = runs.partition(|(run, ..)| run.state == ListedRun::RUNNING);
        self.alert = asked.iter().any(|one| one.firing.is_some());
        self.duties = stopped.iter().map(|(run, ..)| run.owed().len()).sum();
        let usual = watch.every(self.is_in_trouble() || self.alert || self.duties > 0 || !running.is_empty());
        let lasted = self.reading.as_ref().and_then(|reading| Some(reading.at.since(reading.spells().last_change()?)));
        self.timing = WatchTiming {
            read: self.reading.as_ref().map(|reading| reading.at),
            every: usual.into_iter().chain(lasted.and_then(|lasted| watch.after_change(lasted))).min(),
            ran: stopped.iter().map(|(run, ..)| run.updated).max(),
            asked: asked.iter().map(|one| clock::Timestamp(one.at.as_millisecond())).max(),
            works: running.iter().filter(|(.., waits)| !waits).map(|(run, ..)| run.updated).max(),
        };
        self.outdated = self.timing.read.is_some_and(|read| now.since(read) > watch.max_age(self.is_in_trouble()));
    }
}

impl App {
    pub(super) fn watch(&self) -> WatchSettings {
        self.settings.current().watch.unwrap_or_default()
    }

    /// The clusters that a caller may see, the worst first.
    pub async fn clusters(&self, caller: &Caller) -> Result<Vec<ServedCluster>, HttpProblem> {
        let mut all = self.known_clusters().await?;
        all.retain(|one| {
            one.runbooks
                .iter()
                .chain([&one.survey])
                .any(|name| caller.may(AccessRole::View, &AccessScope::on(name, &one.inventory)))
        });
        if all.is_empty() {
            return Ok(all);
        }
        let asked = self.jobs.asked().await?;
        let mut runs = Vec::new();
        let now = SystemClock::default().now();
        for run in self.journal.list(&ListFilter::real_runs()).await? {
            let waits = run.state == ListedRun::RUNNING && self.awaited(&run).await?.is_some();
            runs.extend(self.folder.inventory_name(&run.inventory).map(|inventory| (run, inventory, waits)));
        }
        let mut mutes: HashMap<_, _> = self.journal.documents(&self.jobs.kind(MUTES)).await?.into_iter().collect();
        for one in &mut all {
            one.add_activity(&asked, &runs, &self.watch(), now);
            let mute = mutes.remove(&one.id).and_then(|json| serde_json::from_value::<ClusterMute>(json).ok());
            one.mute = mute.filter(|mute| mute.until > Timestamp::from(now));
        }
        all.sort_by_key(|one| (Reverse(one.state().unwrap_or(Health::Healthy)), one.is_fine()));
        Ok(all)
    }

    /// Those that an inventory has, and those that were ever read: neither a broken file nor a lost group hides one.
    async fn known_clusters(&self) -> Result<Vec<ServedCluster>, HttpProblem> {
        let entries = self.folder.runbooks().await?;
        let mut readings = self.journal.readings().await?;
        let areas = self.folder.offered_areas();
        let listings = self.listings.lock().clone();
        readings.retain(|SurveyReading { found, .. }| {
            areas.contains(area(&found.survey)) || entries.iter().any(|entry| entry.surveys.contains(&found.survey))
        });
        let mut all = Vec::new();
        for name in self.folder.inventories().keys() {
            let sources = self.folder.recorded_as(name);
            let read = readings.iter().filter(|one| sources.contains(&one.inventory)).map(|one| &one.found.survey);
            let listed = listings.get(name).into_iter().flat_map(|listing| &listing.applicable.surveys);
            for survey in read.chain(listed).collect::<BTreeSet<_>>() {
                all.push(ServedCluster::new(
                    name,
                    survey,
                    SurveyReading::newest(&readings, survey, &sources),
                    &entries,
                ));
            }
        }
        Ok(all)
    }

    /// The clusters that a run concerns.
    pub async fn clusters_of(&self, caller: &Caller, run: &ListedRun) -> Result<Vec<ServedCluster>, HttpProblem> {
        let inventory = self.folder.inventory_name(&run.inventory);
        let mut all = self.clusters(caller).await?;
        all.retain(|one| inventory.as_ref().is_some_and(|inventory| one.is_hit_by(&run.runbook, inventory)));
        Ok(all)
    }

    /// The changes of a cluster's state, newest first.
    pub async fn changes(&self, cluster: &ServedCluster) -> Result<Vec<PastDiagnosis>, HttpProblem> {
        let mut all: Vec<_> = self.diagnoses_of(cluster, &self.journal.diagnoses().await?).cloned().collect();
        all.dedup_by_key(|one| one.state);
        all.reverse();
        Ok(all)
    }

    pub(super) fn diagnoses_of<'a>(
        &self,
        cluster: &'a ServedCluster,
        all: &'a [PastDiagnosis],
    ) -> impl Iterator<Item = &'a PastDiagnosis> {
        let own: Vec<String> =
            self.folder.recorded_as(&cluster.inventory).iter().flat_map(|sources| places(sources)).collect();
        all.iter().filter(move |one| one.survey == cluster.survey && one.places.iter().any(|place| own.contains(place)))
    }

    /// Repeats the checks of a cluster that show trouble. They may be stale, or their alerts may have been kept back.
    pub(super) async fn check_again(&self, cluster: &ServedCluster, now: &str) -> Result<(), HttpProblem> {
        let areas: BTreeSet<&str> = cluster.runbooks.iter().chain([&cluster.survey]).map(|name| area(name)).collect();
        for area in areas {
            self.jobs.check_again(&cluster.inventory, area, format!("{} is {now} now", cluster.name())).await?;
        }
        Ok(())
    }

    pub async fn mute(&self, caller: &Caller, new: NewMute) -> Result<ServedCluster, HttpProblem> {
        let (inventory, _) = self.folder.inventory(new.inventory.as_deref())?;
        let length =
            new.duration.trim().parse::<Dur>().map_err(|why| HttpProblem::invalid(format!("duration: {why}")))?.0;
        let act = AuditEntry::new(
            &caller.name,
            if length.is_zero() { "unmute" } else { "mute" },
            std::slice::from_ref(&new.survey),
        );
        let work = async {
            caller.require(AccessRole::Run, &AccessScope::on(&new.survey, &inventory))?;
            let cluster = self
                .clusters(caller)
                .await?
                .into_iter()
                .find(|one| one.inventory == inventory && one.survey == new.survey);
            let none = || {
                HttpProblem::not_found(format!("{inventory} has no cluster with the survey `{}`", clip(&new.survey)))
            };
            let cluster = cluster.ok_or_else(none)?;
            let kind = self.jobs.kind(MUTES);
            if length.is_zero() {
                self.journal.remove(&kind, &cluster.id).await?;
                return Ok(ServedCluster { mute: None, ..cluster });
            }
            if length > Duration::from_hours(24 * MUTE_DAYS) {
                return Err(HttpProblem::invalid(format!("a mute lasts at most {MUTE_DAYS}d")));
            }
            let reason =
                check_reason(new.reason.clone())?.ok_or_else(|| HttpProblem::invalid("give a reason for the mute"))?;
            let until = Timestamp::from(SystemClock::default().now()) + length;
            let reason = Redactor::default().redact(reason).to_string();
            let mute = ClusterMute { by: caller.name.clone(), reason, until, except_outage: new.except_outage };
            self.journal.put(&kind, &cluster.id, &serde_json::json!(mute)).await?;
            Ok(ServedCluster { mute: Some(mute), ..cluster })
        };
        act.on(&inventory).perform(&self.journal, work).await
    }
}
