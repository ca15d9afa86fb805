//! Starts the processes that list the clusters of each inventory, and read those that are due.

use std::collections::HashMap;
use std::pin::pin;
use std::sync::Arc;
use std::time::Duration;

use tokio::sync::Semaphore;
use tokio::time::{Instant, sleep, timeout};
use tokio_util::task::AbortOnDropHandle;

use super::clusters::ServedCluster;
use crate::app::{App, ClusterListing};
use crate::folder::{RunbookEntry, blocking};
use crate::jobs::Errand;
use crate::offer::{InventoryListing, InventorySystems, OfferTerms};
use crate::problem::HttpProblem;
use crate::watch::WatchTiming;
use refloat_base::clock::{Clock as _, SystemClock};
use refloat_base::digest::Digest;
use refloat_base::health::Health;
use refloat_base::secret::Redactor;
use refloat_base::task;
use refloat_controller as controller;
use refloat_journal::{LockName, SurveyReading};
use refloat_project as project;
use refloat_report::readiness;

/// The interval at which a dynamic inventory may show new clusters. A change to a file shows at once.
const LIST_EVERY: Duration = Duration::from_hours(1);

/// The time after which the server goes on with the systems that the journal has seen on an inventory.
const SLOW_LISTING: Duration = Duration::from_secs(5);

/// Limits on concurrent processes. Healthy clusters have their own, so they do not delay one in trouble.
static URGENT: Semaphore = Semaphore::const_new(8);
static ROUTINE: Semaphore = Semaphore::const_new(2);

/// The longest wait for a routine turn.
const PATIENCE: Duration = Duration::from_secs(10);

#[derive(Default)]
pub(super) struct Surveyor {
    /// By inventory, with the revision of the files that each lists.
    listers: HashMap<String, (Digest, AbortOnDropHandle<()>)>,
    /// By the ID of a cluster.
    surveys: HashMap<String, AbortOnDropHandle<()>>,
    /// The warnings that the log has already.
    logged: Vec<String>,
}

impl Surveyor {
    /// Lists each inventory that is new, or whose files, runbooks or settings have changed.
    pub async fn list(&mut self, app: &Arc<App>) -> Result<(), HttpProblem> {
        let entries = app.folder.runbooks().await?;
        let inventories = app.folder.inventories();
        self.listers.retain(|name, _| inventories.contains_key(name));
        // the others follow from a listing
        let entries: Arc<[RunbookEntry]> = entries.iter().filter(|entry| !entry.is_beside_own).cloned().collect();
        let runbooks = serde_json::json!(entries.iter().map(|entry| entry.revision).collect::<Vec<_>>()).to_string();
        let settings = app.settings.current();
        let revisions = blocking(move || {
            let env = controller::environment();
            let hooks = project::hooks_alone();
            let of = |name: &str, sources: &[String]| {
                let files = project::inventory_revision(sources, &env);
                let terms = OfferTerms::new(&settings, name);
                Digest::of(format!("{files} {sources:?} {runbooks} {hooks:?} {terms:?}"))
            };
            inventories.iter().map(|(name, sources)| (name.clone(), of(name, sources))).collect::<Vec<_>>()
        });
        for (name, revision) in revisions.await? {
            if self.listers.get(&name).is_none_or(|(listed, _)| *listed != revision) {
                let lister = task::spawn_owned(keep_listing(Arc::clone(app), name.clone(), Arc::clone(&entries)));
                self.listers.insert(name, (revision, lister));
            }
        }
        app.folder.await_systems().await;
        let warnings = app.offer_warnings(&app.folder.runbooks().await?);
        for new in warnings.iter().filter(|one| !self.logged.contains(one)) {
            tracing::warn!("{new}");
        }
        self.logged = warnings;
        Ok(())
    }

    /// Starts the survey of a cluster, unless this server is at it.
    pub fn read(&mut self, app: &Arc<App>, cluster: &ServedCluster) {
        self.surveys.retain(|_, survey| !survey.is_finished());
        self.surveys.entry(cluster.id.clone()).or_insert_with(|| {
            let app = Arc::clone(app);
            let cluster = cluster.clone();
            task::spawn_owned(async move {
                if let Err(problem) = read(&app, &cluster).await {
                    tracing::warn!("cannot read {}: {problem}", cluster.name());
                    sleep(app.watch().trouble()).await;
                }
            })
        });
    }
}

async fn keep_listing(app: Arc<App>, inventory: String, entries: Arc<[RunbookEntry]>) {
    let mut failing: Option<Instant> = None;
    loop {
        let on_record = systems_on_record(&app, &inventory, &entries).await.unwrap_or_default();
        let mut listed = pin!(list(&app, &inventory, &entries, on_record.clone()));
        let listed = if let Ok(listed) = timeout(SLOW_LISTING, &mut listed).await {
            listed
        } else {
            app.folder.note_systems(&inventory, on_record.clone());
            listed.await
        };
        failing = listed.is_err().then(|| failing.unwrap_or_else(Instant::now));
        let watch = app.watch();
        let trouble = app.watch().trouble();
        // its alarm is sent only if the failure lasts
        let again = |since: Instant| watch.after_change(since.elapsed()).map_or(trouble, |soon| soon.min(trouble));
        let pause = failing.map_or(LIST_EVERY, again);
        let before = app.listings.lock().get(&inventory).cloned().unwrap_or_default();
        let (listing, systems) = match listed {
            Ok(InventoryListing { applicable, systems, warnings }) => {
                (ClusterListing { applicable, warnings, error: None }, systems)
            }
            Err(problem) => (ClusterListing { error: Some(clean(&problem)), ..before }, on_record),
        };
        app.listings.lock().insert(inventory.clone(), listing);
        app.folder.note_systems(&inventory, systems);
        sleep(pause).await;
    }
}

async fn systems_on_record(app: &App, inventory: &str, own: &[RunbookEntry]) -> Result<InventorySystems, HttpProblem> {
    let sources = app.folder.recorded_as(inventory);
    let readings = app.journal.readings().await?;
    let checks = readiness::load(&app.journal, SystemClock::default().now().into(), readiness::MAX_AGE).await?.runbooks;
    Ok(InventorySystems::on_record(
        readings.iter().filter(|one| sources.contains(&one.inventory)),
        checks.iter().filter(|row| sources.contains(&row.inventory)),
        |name| own.iter().any(|entry| entry.name == name),
    ))
}

async fn list(
    app: &App,
    inventory: &str,
    entries: &[RunbookEntry],
    on_record: InventorySystems,
) -> Result<InventoryListing, HttpProblem> {
    let mut terms = OfferTerms::new(&app.settings.current(), inventory);
    terms.on_record = on_record;
    if !entries.iter().any(RunbookEntry::diagnoses) && !terms.needs_inventory() {
        return Ok(InventoryListing::default());
    }
    let _turn = ROUTINE.acquire().await;
    let printed = app.jobs.errand(Errand::List(terms), inventory, Vec::new(), app.watch().timeout()).await?;
    serde_json::from_slice(&printed).map_err(|error| HttpProblem::unavailable(format!("bug in refloat: {error}")))
}

async fn read(app: &App, cluster: &ServedCluster) -> Result<(), HttpProblem> {
    let is_urgent =
        cluster.is_in_trouble() || cluster.alert || cluster.timing.ran.max(cluster.timing.asked) > cluster.timing.read;
    // when many hosts fall silent at once, the routine turns are not enough
    let routine = if is_urgent { None } else { timeout(PATIENCE, ROUTINE.acquire()).await.ok() };
    let _turn = if let Some(turn) = routine { turn } else { URGENT.acquire().await };
    let ServedCluster { id, inventory, survey, .. } = cluster;
    let sources = app.folder.recorded_as(&cluster.inventory);
    // of several controllers, the first with the lock reads; the next finds a new reading
    let Some(_lock) = app.journal.try_lock(LockName::Survey(id), "").await? else { return Ok(()) };
    if SurveyReading::newest(&app.journal.readings().await?, survey, &sources) != cluster.reading.as_ref() {
        return Ok(());
    }
    let at = SystemClock::default().now();
    let entries = app.folder.runbooks().await?;
    let files = entries.iter().filter(|entry| entry.surveys.contains(survey)).map(|entry| entry.file.clone()).collect();
    if let Err(problem) = app.jobs.errand(Errand::Survey(survey.clone()), inventory, files, app.watch().timeout()).await
    {
        let (_, sources) = app.folder.inventory(Some(inventory))?;
        return Ok(app.journal.add_reading(SurveyReading::failed(&sources, survey, &clean(&problem), at)).await?);
    }
    let readings = app.journal.readings().await?;
    let new = SurveyReading::newest(&readings, survey, &sources).filter(|new| new.at >= at);
    let new = new.ok_or_else(|| HttpProblem::unavailable("its survey has stored no reading"))?;
    // a run of this server has asked for new checks already
    let WatchTiming { read, ran, asked, .. } = cluster.timing;
    if new.found.state <= Health::Degraded && Some(new.found.state) < cluster.state() && !(ran > read && asked > ran) {
        app.check_again(cluster, new.found.state.word()).await?;
    }
    Ok(())
}

fn clean(problem: &HttpProblem) -> String {
    Redactor::default().redact(problem.message.lines().next().unwrap_or_default()).to_string()
}
