//! Queues messages and delivers them to all channels.

use std::path::{Path, PathBuf};
use std::time::Duration;

use indexmap::IndexMap;
use serde::de::DeserializeOwned;
use serde::{Deserialize, Serialize};

use super::alerts::{self, Alert};
use super::clusters::{Clusters, WatchedCluster};
use super::failure::DeliveryFailure;
use super::findings::CheckRound;
use super::message::{Message, MessageStatus, Topic};
use super::outbox::{Delivery, Outbox, load, lock};
use super::retry::patiently;
use super::runs::{NotifiedRun, Told};
use super::served::{self, ReadRequests, ServerNote};
use super::settings::{Channel, NotifySettings};
use super::source::ChannelContext;
use super::waiting::Waiting;
use super::waits::{RepeatableCheck, Waits};
use super::warning::{self, ActiveWarning};
use super::wording;
use refloat_base::clock::{Clock as _, SystemClock, Timestamp};
use refloat_base::digest::Digest;
use refloat_base::task::join_all;
use refloat_journal::{Journal, JournalError};

const ALERTS: &str = "alerts";
const RUNS: &str = "told-runs";
const WARNINGS: &str = "warnings";
const CLUSTERS: &str = "told-clusters";
const WAITS: &str = "waiting-checks";
const SERVED: &str = "served";
const REQUESTS: &str = "read request";
/// By the path of a file that has moved, the path under which its alerts are stored.
const MOVED: &str = "first path";

/// The channels of one settings file.
#[derive(Clone, Debug)]
pub struct Notifier {
    settings: NotifySettings,
    channels: IndexMap<String, Channel>,
    /// The names of those with a mistake.
    invalid: Vec<String>,
    pub context: ChannelContext,
}

/// A notifier on its way to another process. It may hold URLs that are secrets.
#[derive(Debug, Serialize, Deserialize)]
pub struct NotifierHandover {
    pub file: PathBuf,
    settings: String,
}

impl Notifier {
    /// The group of the warnings of [`Self::mistakes`].
    pub const MISTAKES: &str = "channels";

    /// Leaves out the channels with a mistake. None if no channel is left.
    pub fn new(settings: NotifySettings, context: ChannelContext) -> Option<Self> {
        let (channels, invalid) = settings.channels();
        (!channels.is_empty()).then_some(Self { settings, channels, invalid, context })
    }

    pub fn hand_over(&self) -> NotifierHandover {
        NotifierHandover { file: self.context.file.clone(), settings: self.settings.to_line() }
    }

    pub fn take_over(handover: &NotifierHandover, context: ChannelContext) -> Option<Self> {
        Self::new(NotifySettings::from_line(&handover.settings)?, context)
    }

    pub fn names(&self) -> impl Iterator<Item = &str> {
        self.channels.keys().map(String::as_str)
    }

    /// Leaves out the channels that are not named.
    pub fn keep(&mut self, names: &[String]) {
        self.channels.retain(|name, _| names.contains(name));
    }

    /// Queues a message for each cause that is new or gone, and returns them.
    pub async fn observe(&self, journal: &Journal, round: &CheckRound<'_>) -> Result<Vec<Message>, JournalError> {
        let server = self.served(journal).await?;
        let served = server.as_ref().and_then(|server| server.inventory(&round.inventory));
        let renamed =
            served.filter(|served| !served.knows(&round.inventory)).and_then(|inventory| inventory.sources.first());
        let sources = renamed.unwrap_or(&round.inventory).join("\n");
        let first = load(journal, MOVED, &self.key(journal, MOVED, &sources).await?).await?.unwrap_or(sources);
        let key = self.key(journal, ALERTS, &first).await?;
        let controller = &self.context.controller;
        if let Some(served) = served {
            for survey in served.to_read(round) {
                let kind = self.requests_kind(journal).await?;
                journal.put(&kind, &ReadRequests::key(&served.name, &survey), &serde_json::json!(round.at)).await?;
            }
        }
        let found = served::findings(round, served, &journal.readings().await?);
        let update = |open: &mut Vec<Alert>, waiting: Option<Waiting<'_>>| {
            // two sites may have the same paths and host names, and one pager
            let changes = alerts::update(open, round, found, waiting, &format!("{controller} {key}"));
            let mut all: Vec<Message> =
                changes.iter().map(|one| wording::message(one, open, round, controller)).collect();
            for one in all.iter_mut().filter(|one| one.about.inventory.is_none()) {
                one.about.inventory = served.map(|served| served.name.clone());
            }
            all
        };
        let Some((server, served)) = server.as_ref().zip(served) else {
            return self.remember(journal, ALERTS, &key, Vec::new(), |open| update(open, None)).await;
        };
        let waits_key = self.key(journal, WAITS, &served.name).await?;
        let _lock = lock(journal, &waits_key).await?;
        let mut waits: Waits = load(journal, WAITS, &waits_key).await?.unwrap_or_default();
        let waiting = Some(Waiting { waits: &mut waits, server });
        let messages = self.remember(journal, ALERTS, &key, Vec::new(), |open| update(open, waiting)).await?;
        journal.put(WAITS, &waits_key, &serde_json::json!(waits)).await?;
        Ok(messages)
    }

    /// The checks of a server's inventory to repeat now. Of several controllers, one gets them.
    pub async fn due_checks(
        &self,
        journal: &Journal,
        inventory: &str,
        lasting: Duration,
    ) -> Result<Vec<RepeatableCheck>, JournalError> {
        let key = self.key(journal, WAITS, inventory).await?;
        let clock = SystemClock::default();
        if load::<Waits>(journal, WAITS, &key).await?.unwrap_or_default().ask(clock.now(), lasting).is_empty() {
            return Ok(Vec::new());
        }
        let _lock = lock(journal, &key).await?;
        let mut waits: Waits = load(journal, WAITS, &key).await?.unwrap_or_default();
        let due = waits.ask(clock.now(), lasting);
        journal.put(WAITS, &key, &serde_json::json!(waits)).await?;
        Ok(due)
    }

    /// The clusters that checks have asked the server to read.
    pub async fn requests(&self, journal: &Journal) -> Result<ReadRequests, JournalError> {
        let all = journal.documents(&self.requests_kind(journal).await?).await?.into_iter();
        Ok(ReadRequests(all.filter_map(|(key, at)| Some((key, serde_json::from_value(at).ok()?))).collect()))
    }

    async fn requests_kind(&self, journal: &Journal) -> Result<String, JournalError> {
        Ok(format!("{REQUESTS} {}", self.key(journal, REQUESTS, "").await?))
    }

    /// Queues the changes of state. These are all clusters of the server that were ever read.
    ///
    /// Each channel has a record of its own, so a new channel or a changed limit opens and closes what it should.
    pub async fn observe_clusters(&self, journal: &Journal, all: &[WatchedCluster]) -> Result<(), JournalError> {
        let scope = format!("{} {}", self.context.controller, first_path(journal, &self.context.file).await?);
        for (name, channel) in &self.channels {
            let own: Vec<&WatchedCluster> =
                all.iter().filter(|one| channel.covers(Some(&one.server.inventory), one.areas())).collect();
            let alone = Self { channels: [(name.clone(), channel.without_limits())].into(), ..self.clone() };
            let key = self.key(journal, CLUSTERS, name).await?;
            let now = SystemClock::default().now();
            alone
                .remember_changes(journal, CLUSTERS, &key, Clusters::default(), |told| told.update(&own, &scope, now))
                .await?;
        }
        Ok(())
    }

    /// Stores a server's note. Alerts and outboxes follow the files that have moved since its note `before`.
    pub async fn publish(
        &self,
        journal: &Journal,
        now: &ServerNote,
        before: Option<&ServerNote>,
    ) -> Result<(), JournalError> {
        if let Some(before) = before.filter(|before| before.file != now.file) {
            journal.put(MOVED, &now.file.to_string_lossy(), &first_path(journal, &before.file).await?.into()).await?;
        }
        for old in before.iter().flat_map(|before| &before.inventories) {
            let new = now.inventories.iter().find(|new| new.name == old.name).and_then(|new| new.sources.first());
            if let Some((old, new)) = old.sources.first().zip(new).filter(|(old, new)| old != new) {
                let first = journal.get(MOVED, &self.key(journal, MOVED, &old.join("\n")).await?).await?;
                let key = self.key(journal, MOVED, &new.join("\n")).await?;
                journal.put(MOVED, &key, &first.unwrap_or_else(|| old.join("\n").into())).await?;
            }
        }
        journal.put(SERVED, &self.key(journal, SERVED, "").await?, &serde_json::json!(now)).await
    }

    /// The note of a running server with the same channels.
    async fn served(&self, journal: &Journal) -> Result<Option<ServerNote>, JournalError> {
        let served = load::<ServerNote>(journal, SERVED, &self.key(journal, SERVED, "").await?).await?;
        Ok(served.filter(|served| served.is_alive(SystemClock::default().now())))
    }

    /// Queues and returns the news about runs. The first call ever ignores runs that ended before `since`.
    pub async fn observe_runs(
        &self,
        journal: &Journal,
        runs: &[NotifiedRun],
        since: Timestamp,
    ) -> Result<Vec<Message>, JournalError> {
        let key = self.key(journal, RUNS, "").await?;
        let now = SystemClock::default().now();
        let served = self.served(journal).await?;
        let mut runs = runs.to_vec();
        for run in runs.iter_mut().filter(|run| run.page.is_none()) {
            if let Some(served) = &served
                && let Some(inventory) = served.inventory(&run.row.inventory)
            {
                (run.inventory, run.page) =
                    (inventory.name.clone(), Some(format!("{}/runs/{}", served.url, run.row.run)));
            }
        }
        self.remember_changes(journal, RUNS, &key, Told::new(since), |told| told.update(&runs, now)).await
    }

    /// The IDs of the runs whose failure or duties people know of, and that are not resolved.
    pub async fn open_runs(&self, journal: &Journal) -> Result<Vec<String>, JournalError> {
        let told = load::<Told>(journal, RUNS, &self.key(journal, RUNS, "").await?).await?;
        Ok(told.as_ref().map(Told::open).unwrap_or_default())
    }

    /// Queues a message for each warning of a group that is new or gone, and returns them.
    pub async fn hold(
        &self,
        journal: &Journal,
        group: &str,
        warnings: Vec<ActiveWarning>,
    ) -> Result<Vec<Message>, JournalError> {
        let key = self.key(journal, WARNINGS, group).await?;
        let now = SystemClock::default().now();
        let scope = format!("{} {key}", self.context.controller);
        self.remember_changes(journal, WARNINGS, &key, Vec::new(), |open| warning::update(open, &warnings, &scope, now))
            .await
    }

    /// A warning for each channel with a mistake, for the others to hear.
    pub fn mistakes(&self) -> Vec<ActiveWarning> {
        let ChannelContext { file, controller, .. } = &self.context;
        let warning = |name: &String| ActiveWarning {
            id: name.clone(),
            topic: Some(Topic::Invalid),
            subject: wording::line(&format!("The channel `{name}` has a mistake, so somebody is not notified")),
            text: format!("To find it, run on {controller}: refloat validate {}", file.display()),
            ..ActiveWarning::default()
        };
        self.invalid.iter().map(warning).collect()
    }

    /// As [`Self::remember`], but without a change it takes no lock and writes nothing.
    async fn remember_changes<T: Clone + PartialEq + Serialize + DeserializeOwned>(
        &self,
        journal: &Journal,
        kind: &str,
        key: &str,
        first: T,
        update: impl Fn(&mut T) -> Vec<Message>,
    ) -> Result<Vec<Message>, JournalError> {
        let before = load::<T>(journal, kind, key).await?;
        let mut after = before.clone().unwrap_or_else(|| first.clone());
        update(&mut after);
        if before == Some(after) { Ok(Vec::new()) } else { self.remember(journal, kind, key, first, update).await }
    }

    /// Updates the document of sent notifications, and queues the news. Fails if the journal cannot be written.
    async fn remember<T: Serialize + DeserializeOwned>(
        &self,
        journal: &Journal,
        kind: &str,
        key: &str,
        first: T,
        update: impl FnOnce(&mut T) -> Vec<Message>,
    ) -> Result<Vec<Message>, JournalError> {
        let _lock = lock(journal, key).await?;
        let mut told = load(journal, kind, key).await?.unwrap_or(first);
        let messages = update(&mut told);
        self.queue(journal, &messages).await?;
        journal.put(kind, key, &serde_json::json!(told)).await?;
        Ok(messages)
    }

    /// Puts messages into the outboxes of the channels that want them.
    pub async fn queue(&self, journal: &Journal, messages: &[Message]) -> Result<(), JournalError> {
        for (name, channel) in &self.channels {
            let wanted: Vec<_> =
                channel.select(name, messages).into_iter().map(|one| (one.key.clone(), one.clone())).collect();
            if !wanted.is_empty() {
                self.outbox(journal, name).await?.add(wanted).await?;
            }
        }
        Ok(())
    }

    /// The number of messages that wait for a channel.
    pub async fn waiting(&self, journal: &Journal, channel: &str) -> Result<usize, JournalError> {
        self.outbox(journal, channel).await?.waiting().await
    }

    /// Why the last delivery to a channel failed.
    pub async fn failure(&self, journal: &Journal, channel: &str) -> Result<Option<String>, JournalError> {
        self.outbox(journal, channel).await?.failure().await
    }

    /// Drops the messages that wait for a channel.
    pub async fn clear(&self, journal: &Journal, channel: &str) -> Result<(), JournalError> {
        self.outbox(journal, channel).await?.clear().await
    }

    /// The inventories and the areas to which a channel is limited.
    pub fn limits(&self, channel: &str) -> [&[String]; 2] {
        let Some(Channel { inventories, areas, .. }) = self.channels.get(channel) else { return [&[], &[]] };
        [inventories, areas].map(|names| names.as_ref().map(|names| names.0.as_slice()).unwrap_or_default())
    }

    /// Sends the waiting messages to all channels concurrently.
    pub async fn deliver(&self, journal: &Journal) -> Result<Vec<(&str, Delivery)>, JournalError> {
        let mut all = Vec::new();
        for (name, channel) in &self.channels {
            all.push(async move {
                let outbox = self.outbox(journal, name).await?;
                Ok((name.as_str(), outbox.deliver(|message| channel.send(message, &self.context)).await?))
            });
        }
        join_all(all).await.into_iter().collect()
    }

    /// Sends a message about refloat itself to every channel, without a journal.
    pub async fn announce(&self, status: MessageStatus, subject: String, text: String) -> Vec<(&str, Delivery)> {
        let key = format!("refloat-{}", Digest::of(&subject).short());
        let at = SystemClock::default().now();
        let message = Message::new(key, Vec::new(), status, subject, text, at);
        let mut all = Vec::new();
        for (name, channel) in &self.channels {
            let mut message = message.clone();
            all.push(async move {
                let failure = patiently(&mut message, |message| channel.send(message, &self.context)).await.err();
                let is_sent =
                    matches!(failure, None | Some(DeliveryFailure::Undeliverable(_))) || !message.reached.is_empty();
                (name.as_str(), Delivery { sent: is_sent.into(), waiting: 0, failure })
            });
        }
        join_all(all).await
    }

    async fn outbox<'a>(&self, journal: &'a Journal, channel: &str) -> Result<Outbox<'a, Message>, JournalError> {
        Ok(Outbox::new(journal, self.key(journal, "channel", channel).await?))
    }

    /// Several settings files may share a journal.
    async fn key(&self, journal: &Journal, kind: &str, name: &str) -> Result<String, JournalError> {
        Ok(Digest::of_parts([&*first_path(journal, &self.context.file).await?, kind, name]).to_string())
    }
}

async fn first_path(journal: &Journal, file: &Path) -> Result<String, JournalError> {
    let path = file.to_string_lossy();
    Ok(load(journal, MOVED, &path).await?.unwrap_or_else(|| path.into_owned()))
}
