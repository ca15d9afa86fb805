//! Keeps the state of each cluster current, and tells the channels of its changes and of alarms.

use std::collections::{HashMap, HashSet};
use std::sync::Arc;
use std::time::Duration;

use tokio::time::{Instant, sleep, timeout};

use super::alarms::{Alarm, AlarmKind};
use super::clusters::ServedCluster;
use super::surveyor::Surveyor;
use crate::app::App;
use crate::caller::Caller;
use crate::folder::RunbookEntry;
use crate::jobs::SERVER_NOTE;
use crate::problem::HttpProblem;
use refloat_base::clock::{Clock as _, SystemClock, Timestamp};
use refloat_journal::SurveyReading;
use refloat_notify::{
    ActiveWarning, HoldReason, Notifier, ReadRequests, ServedInventory, ServerLinks, ServerNote, Topic, WatchedCluster,
};
use refloat_report::{escape, escape_lines, readiness};
use refloat_view::diagnoses;

const TICK: Duration = Duration::from_secs(2);

/// The timeout of one tick.
const PATIENCE: Duration = Duration::from_mins(1);

/// The number of intervals after a start in which surveys and schedules can catch up, before a missing reading is sent.
const GRACE: u32 = 5;

pub struct ClusterWatcher {
    app: Arc<App>,
    /// The address of the server, without a slash at its end.
    url: String,
    started: Instant,
    surveyor: Surveyor,
    published: Option<ServerNote>,
    /// The inventories and surveys of the last checks. An earlier version has stored no readings with them.
    checked: HashSet<(String, String)>,
    /// The inventories and surveys of the clusters that were muted at the last tick, also before a restart.
    muted: HashSet<(String, String)>,
    /// The time at which each alarm was first seen, by its ID.
    raised: HashMap<String, Instant>,
}

impl ClusterWatcher {
    /// Call it before anything notifies, since it finds the alerts of a project that has moved.
    pub async fn new(app: Arc<App>, url: String) -> Result<Self, HttpProblem> {
        let rows =
            readiness::load(&app.journal, SystemClock::default().now().into(), readiness::MAX_AGE).await?.runbooks;
        let checked = diagnoses(&rows).into_iter();
        let checked = checked
            .filter_map(|(row, found)| Some((app.folder.inventory_name(&row.inventory)?, found.survey.clone())))
            .collect();
        let inventories = last_note(&app).await?.into_iter().flat_map(|note| note.inventories);
        let muted =
            inventories.flat_map(|one| one.muted.into_iter().map(move |survey| (one.name.clone(), survey))).collect();
        let mut watcher = Self {
            app,
            url,
            started: Instant::now(),
            surveyor: Surveyor::default(),
            published: None,
            muted,
            raised: HashMap::new(),
            checked,
        };
        if let Some(notifier) = watcher.app.channels.current() {
            let clusters = watcher.app.clusters(&Caller::reader()).await?;
            watcher.publish(&notifier, &clusters).await?;
        }
        Ok(watcher)
    }

    /// Never returns.
    pub async fn run(mut self) {
        let mut is_failing = false;
        loop {
            let began = Instant::now();
            let done = timeout(PATIENCE, self.tick())
                .await
                .unwrap_or_else(|_| Err(HttpProblem::unavailable("the journal does not answer")));
            if let (Err(problem), false) = (&done, is_failing) {
                tracing::warn!("the clusters are not watched: {problem}");
            }
            is_failing = done.is_err();
            // with large inventories or many runs, a tick takes longer
            sleep((10 * began.elapsed()).clamp(TICK, 5 * TICK)).await;
        }
    }

    async fn tick(&mut self) -> Result<(), HttpProblem> {
        self.surveyor.list(&self.app).await?;
        let is_listed = self.app.is_listed();
        let clusters = self.app.clusters(&Caller::reader()).await?;
        let now = SystemClock::default().now();
        let diagnoses = if clusters.is_empty() { Vec::new() } else { self.app.journal.diagnoses().await? };
        let notifier = self.app.channels.current();
        let requests = match &notifier {
            Some(notifier) => notifier.requests(&self.app.journal).await?,
            None => ReadRequests::default(),
        };
        for one in &clusters {
            // `refloat diagnose` and some checks store no reading
            let diagnosed = self.app.diagnoses_of(one, &diagnoses).map(|diagnosis| diagnosis.at);
            let mut news = diagnosed.chain(requests.last(&one.inventory, &one.survey));
            let has_news = news.any(|at| Some(at) > one.timing.read && at <= now);
            let was_checked =
                one.reading.is_none() && self.checked.contains(&(one.inventory.clone(), one.survey.clone()));
            if was_checked || has_news || one.timing.is_due(now) {
                self.surveyor.read(&self.app, one);
            }
        }
        let Some(notifier) = notifier else { return Ok(()) };
        self.publish(&notifier, &clusters).await?;
        let watched: Vec<WatchedCluster> = clusters.iter().map(|one| self.watched(one)).collect();
        notifier.observe_clusters(&self.app.journal, &watched).await?;
        for one in &clusters {
            let key = (one.inventory.clone(), one.survey.clone());
            if one.mute.is_some() {
                self.muted.insert(key);
            } else if self.muted.remove(&key) {
                self.app.check_again(one, "unmuted").await?;
            }
        }
        self.raise_alarms(clusters, is_listed).await?;
        self.app.jobs.repeat_checks().await
    }

    /// A cluster without a reading keeps its alerts as they are.
    fn watched(&self, one: &ServedCluster) -> WatchedCluster {
        let muted = one
            .mute
            .as_ref()
            .map(|mute| if mute.except_outage { HoldReason::MutedUnlessDown } else { HoldReason::Muted });
        let unread = || SurveyReading::failed(&[], &one.survey, "it was not read", Timestamp(0));
        WatchedCluster {
            server: ServerLinks {
                url: self.url.clone(),
                inventory: one.inventory.clone(),
                runbooks: one.runbooks.clone(),
            },
            reading: one.reading.clone().unwrap_or_else(unread),
            has_alert: one.alert,
            hold: if one.outdated || one.reading.is_none() { Some(HoldReason::Outdated) } else { muted },
            lasting: self.app.watch().lasting(),
        }
    }

    /// An unknown state during an alert is left out here: it is the page of its cluster.
    async fn raise_alarms(&mut self, mut clusters: Vec<ServedCluster>, is_listed: bool) -> Result<(), HttpProblem> {
        clusters.retain(|one| one.mute.is_none());
        let app = &self.app;
        let has_caught_up = is_listed && self.started.elapsed() >= GRACE * self.app.watch().trouble();
        let alarms = app.alarms(&Caller::reader(), &clusters).await?;
        let since = |one: &Alarm| (one.id.clone(), self.raised.get(&one.id).copied().unwrap_or_else(Instant::now));
        self.raised = alarms.iter().map(since).collect();
        for (kind, group) in AlarmKind::ALL {
            // a channel gets a second try
            let lasting = app.watch().lasting() * if kind == AlarmKind::Channel { 2 } else { 1 };
            let topic = match kind {
                AlarmKind::Channel | AlarmKind::Alert => None,
                AlarmKind::Inventory if is_listed => Some(Topic::Invalid),
                AlarmKind::Unchecked if has_caught_up => Some(Topic::Invalid),
                _ => continue,
            };
            let warning = |Alarm { id, subject, text, about, .. }: &Alarm| ActiveWarning {
                id: id.clone(),
                includes: &[],
                topic,
                about: about.clone(),
                subject: escape(subject),
                text: format!("{}\n\nThe board: {}/", escape_lines(text).join("\n"), self.url),
                is_pending: self.raised[id].elapsed() < lasting,
            };
            let warnings = alarms.iter().filter(|one| one.kind == kind && !one.is_quiet).map(warning).collect();
            app.channels.hold(&app.journal, &format!("{group} alarms"), warnings).await?;
        }
        Ok(())
    }

    /// Tells checks which clusters this server reports on, and which checks it repeats.
    async fn publish(&mut self, notifier: &Notifier, clusters: &[ServedCluster]) -> Result<(), HttpProblem> {
        let App { journal, folder, jobs, .. } = &*self.app;
        let entries = folder.runbooks().await?;
        let inventory = |name: &String| {
            let own = clusters.iter().filter(|one| one.inventory == *name);
            let muted = own.clone().filter(|one| one.mute.is_some()).map(|one| one.survey.clone()).collect();
            let surveys: Vec<String> = own.map(|one| one.survey.clone()).collect();
            let survey_of =
                |entry: &RunbookEntry| entry.surveys.iter().find(|survey| surveys.contains(survey)).cloned();
            let recoveries = entries.iter().filter_map(|entry| Some((entry.name.clone(), survey_of(entry)?))).collect();
            ServedInventory { name: name.clone(), sources: folder.recorded_as(name), surveys, muted, recoveries }
        };
        let at = SystemClock::default().now();
        let inventories = folder.inventories().keys().map(inventory).collect();
        let runbooks = entries.iter().map(|entry| entry.name.clone()).collect();
        let lasting = self.app.watch().lasting();
        let now = ServerNote {
            at,
            file: notifier.context.file.clone(),
            url: self.url.clone(),
            inventories,
            runbooks,
            lasting,
        };
        if self
            .published
            .clone()
            .is_some_and(|last| at.since(last.at) < ServerNote::RENEWED && ServerNote { at, ..last } == now)
        {
            return Ok(());
        }
        notifier.publish(journal, &now, last_note(&self.app).await?.as_ref()).await?;
        journal.put(&jobs.kind(SERVER_NOTE), "last", &serde_json::json!(now)).await?;
        self.published = Some(now);
        Ok(())
    }
}

/// The note that a server of this project has last published.
async fn last_note(app: &App) -> Result<Option<ServerNote>, HttpProblem> {
    let stored = app.journal.get(&app.jobs.kind(SERVER_NOTE), "last").await?;
    Ok(stored.and_then(|json| serde_json::from_value(json).ok()))
}
