//! Looks at the alerts that wait, and tells the channels the verdicts. A lock gives this work to one controller.

use std::collections::{HashMap, VecDeque};
use std::sync::Arc;
use std::time::Duration;

use futures_util::future::select_all;
use indexmap::IndexMap;
use tokio::time::{Instant, sleep, sleep_until, timeout};
use tokio_util::task::AbortOnDropHandle;

use crate::alerts::news::{self, MessagePauses};
use crate::alerts::{AlertRecord, AlertStore, RunbookAlert, over, queue};
use crate::app::App;
use crate::caller::Caller;
use crate::jobs::now;
use crate::problem::HttpProblem;
use refloat_base::secret::Redactor;
use refloat_base::task;
use refloat_journal::{JournalLock, ListedRun, LockName};
use refloat_view::{AlertFindings, AlertVerdict};

const TICK: Duration = Duration::from_secs(1);

/// The timeout of one tick.
const PATIENCE: Duration = Duration::from_mins(1);

/// The pause after a look whose findings could not be stored.
const RETRY_AFTER: Duration = Duration::from_secs(30);

/// The most bytes of output that are stored for a look.
const MAX_OUTPUT: usize = 1 << 20;

pub struct AlertExaminer {
    app: Arc<App>,
    /// The address of the server, without a slash at its end.
    url: String,
    /// Held while there is work.
    lock: Option<JournalLock>,
    /// The IDs of the alerts to look at, as of the last tick.
    waiting: VecDeque<String>,
    slots: usize,
    /// By the ID of the alert.
    looks: HashMap<String, AbortOnDropHandle<()>>,
    pruned: Option<Instant>,
}

impl AlertExaminer {
    pub fn new(app: Arc<App>, url: String) -> Self {
        Self { app, url, lock: None, waiting: VecDeque::new(), slots: 0, looks: HashMap::new(), pruned: None }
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
                tracing::warn!("alerts wait: {problem}");
            }
            is_failing = done.is_err();
            // with many alerts, a tick takes longer
            self.look_until(Instant::now() + (5 * began.elapsed()).clamp(TICK, 5 * TICK)).await;
        }
    }

    /// Keeps the slots busy.
    async fn look_until(&mut self, end: Instant) {
        loop {
            while self.looks.len() < self.slots
                && let Some(id) = self.waiting.pop_front()
            {
                let app = Arc::clone(&self.app);
                self.looks.entry(id).or_insert_with_key(|id| task::spawn_owned(look_or_pause(app, id.clone())));
            }
            if self.looks.is_empty() {
                return sleep_until(end).await;
            }
            let (ids, looks): (Vec<String>, Vec<_>) =
                self.looks.iter_mut().map(|(id, look)| (id.clone(), look)).unzip();
            let ended = tokio::select! {
                (_, at, _) = select_all(looks) => at,
                () = sleep_until(end) => return,
            };
            self.looks.remove(&ids[ended]);
        }
    }

    async fn tick(&mut self) -> Result<(), HttpProblem> {
        let app = Arc::clone(&self.app);
        let store = AlertStore::of(&app);
        let keep = app.jobs.keep();
        self.waiting.clear();
        if self.pruned.is_none_or(|at| at.elapsed() >= keep.min(Duration::from_hours(1))) {
            self.pruned = Some(Instant::now());
            store.prune(keep).await?;
        }
        let mut open = store.open().await?;
        if self.lock.is_none() && !open.is_empty() {
            self.lock = app.journal.try_lock(LockName::Alerts(app.jobs.project()), "").await?;
            // another controller may have worked until now
            open = if self.lock.is_some() { store.open().await? } else { Vec::new() };
        }
        if open.is_empty() {
            self.lock = None;
            return Ok(());
        }
        self.slots = queue::slots(app.jobs.has_urgent().await?);
        self.waiting = queue::waiting(&open).into();
        let runs = app.recent_runs(&Caller::reader()).await?;
        let is_idle = |record: &&AlertRecord| !self.looks.contains_key(&record.alert.id);
        for AlertRecord { alert, .. } in over(&open).into_iter().filter(is_idle) {
            store.archive(&alert.id).await?;
        }
        for AlertRecord { alert, .. } in open.iter().filter(is_idle) {
            if alert.is_firing() && alert.queued.is_none() && runs.iter().any(|run| has_overtaken(run, alert)) {
                app.queue_look(&alert.id).await?;
            }
        }
        self.tell(&open).await
    }

    /// Queues the messages that are due. Those about a muted cluster wait for the end of the mute.
    async fn tell(&self, open: &[AlertRecord]) -> Result<(), HttpProblem> {
        let app = &*self.app;
        let now = now();
        let due = news::due(open, MessagePauses { usual: app.watch().lasting(), in_storm: app.watch().remind() }, now);
        let Some(notifier) = (!due.is_empty()).then(|| app.channels.current()).flatten() else { return Ok(()) };
        let mut muted = app.clusters(&Caller::reader()).await?;
        muted.retain(|cluster| cluster.mute.is_some());
        for group in due {
            if muted.iter().any(|cluster| cluster.is_hit_by(&group[0].runbook, &group[0].inventory)) {
                continue;
            }
            notifier.queue(&app.journal, &[news::message(&group, &self.url, now)]).await?;
            for alert in group {
                let mark = |record: &mut AlertRecord| {
                    if record.alert.since == alert.since {
                        record.told.extend(alert.verdict);
                    }
                    record.told_at = Some(now);
                };
                AlertStore::of(app).change(&alert.id, mark).await?;
            }
        }
        Ok(())
    }
}

/// Whether a run for an alert has stopped since the last look. A time in the future is from another clock.
fn has_overtaken(run: &ListedRun, alert: &RunbookAlert) -> bool {
    let stopped = jiff::Timestamp::from(run.updated);
    let is_newer = run.state != ListedRun::RUNNING && alert.looked.is_some_and(|looked| looked < stopped);
    is_newer && alert.is_named_in(run.reason.as_deref()) && stopped <= now()
}

async fn look_or_pause(app: Arc<App>, id: String) {
    if let Err(problem) = look(&app, &id).await {
        tracing::warn!("cannot look at the alert {id}: {problem}");
        sleep(RETRY_AFTER).await;
    }
}

async fn look(app: &App, id: &str) -> Result<(), HttpProblem> {
    let store = AlertStore::of(app);
    let Some(record) = store.get(id).await?.filter(|record| record.alert.queued.is_some()) else { return Ok(()) };
    let began = now();
    let (findings, params) = find(app, &record).await;
    store.put_findings(id, &findings).await?;
    let finish = |stored: &mut AlertRecord| {
        // these findings are older than an alert that has begun again
        if stored.alert.since == record.alert.since {
            let alert = &mut stored.alert;
            (alert.looked, alert.verdict) = (Some(began), Some(findings.verdict));
            alert.params.clone_from(&params);
            alert.queued = alert.queued.filter(|queued| Some(*queued) != record.alert.queued);
        }
    };
    Ok(store.change(id, finish).await?)
}

/// The findings for an alert, and the params if its labels were accepted. A refused label starts no process.
async fn find(app: &App, record: &AlertRecord) -> (AlertFindings, Option<IndexMap<String, String>>) {
    let RunbookAlert { runbook, inventory, .. } = &record.alert;
    let unlooked = |verdict, reason: &str| {
        (AlertFindings::unlooked(runbook.clone(), verdict, Redactor::default().redact(reason).to_string()), None)
    };
    let entry = match app.folder.runbook(runbook).await {
        Ok(entry) => entry,
        Err(problem) => return unlooked(AlertVerdict::Invalid, &problem.message),
    };
    if let Some(error) = &entry.error {
        return unlooked(AlertVerdict::Invalid, error);
    }
    let Some(rule) = entry.alert.as_ref().filter(|rule| rule.fits(&record.used)) else {
        return unlooked(AlertVerdict::LeftOut, "the runbook is no longer for this alert");
    };
    if let Err(refused) = rule.values(&record.used) {
        return unlooked(AlertVerdict::Refused, &refused.to_string());
    }
    match app.jobs.look(&entry.file, inventory, &record.used, app.watch().timeout()).await {
        Ok(findings) => {
            let params = findings.verdict.has_params().then(|| findings.params.clone());
            (within_limit(findings), params)
        }
        Err(problem) => unlooked(AlertVerdict::Unknown, &format!("the look has failed: {problem}")),
    }
}

fn within_limit(mut findings: AlertFindings) -> AlertFindings {
    let mut size = 0;
    for shown in &mut findings.shown {
        size += shown.text.len();
        if size > MAX_OUTPUT {
            "(left out, since the looks have printed over 1 MiB)".clone_into(&mut shown.text);
        }
    }
    findings
}
