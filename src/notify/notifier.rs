//! Queues messages and delivers them to all channels.

use std::path::PathBuf;

use futures_util::future::join_all;
use indexmap::IndexMap;
use serde::de::DeserializeOwned;
use serde::{Deserialize, Serialize};

use super::alerts::{self, Alert};
use super::failure::Failure;
use super::findings::Round;
use super::message::{Message, Status, Topic};
use super::outbox::{Delivery, Outbox, load, lock};
use super::retry::patiently;
use super::runs::{Run, Told};
use super::settings::{Channel, Settings};
use super::source::Context;
use super::warning::{self, Warning};
use super::wording;
use crate::base::clock::{Clock as _, SystemClock, Timestamp};
use crate::base::digest::Digest;
use crate::journal::{Journal, JournalError};

const ALERTS: &str = "alerts";
const RUNS: &str = "told-runs";
const WARNINGS: &str = "warnings";

/// The channels of one settings file.
#[derive(Clone, Debug)]
pub struct Notifier {
    settings: Settings,
    channels: IndexMap<String, Channel>,
    /// The names of those with a mistake.
    invalid: Vec<String>,
    pub context: Context,
}

/// A notifier on its way to another process. It may hold URLs that are secrets.
#[derive(Debug, Serialize, Deserialize)]
pub struct Handover {
    pub file: PathBuf,
    settings: String,
}

impl Notifier {
    /// The group of the warnings of [`Self::mistakes`].
    pub const MISTAKES: &str = "channels";

    /// Leaves out the channels with a mistake. None if no channel is left.
    pub fn new(settings: Settings, context: Context) -> Option<Self> {
        let (channels, invalid) = settings.channels();
        (!channels.is_empty()).then_some(Self { settings, channels, invalid, context })
    }

    pub fn hand_over(&self) -> Handover {
        Handover { file: self.context.file.clone(), settings: self.settings.to_line() }
    }

    pub fn take_over(handover: &Handover, context: Context) -> Option<Self> {
        Self::new(Settings::from_line(&handover.settings)?, context)
    }

    pub fn names(&self) -> impl Iterator<Item = &str> {
        self.channels.keys().map(String::as_str)
    }

    /// Leaves out the channels that are not named.
    pub fn keep(&mut self, names: &[String]) {
        self.channels.retain(|name, _| names.contains(name));
    }

    /// Queues a message for each cause that is new or gone, and returns them.
    pub async fn observe(&self, journal: &Journal, round: &Round<'_>) -> Result<Vec<Message>, JournalError> {
        let (key, controller) = (self.key(ALERTS, &round.inventory.join("\n")).to_string(), &self.context.controller);
        let update = |open: &mut Vec<Alert>| {
            // two sites may have the same paths and host names, and one pager
            let changes = alerts::update(open, round, &format!("{controller} {key}"));
            changes.iter().map(|one| wording::message(one, open, round, controller)).collect()
        };
        self.remember(journal, ALERTS, &key, Vec::new(), update).await
    }

    /// Queues and returns the news about runs. The first call ever ignores runs that ended before `since`.
    pub async fn observe_runs(
        &self,
        journal: &Journal,
        runs: &[Run],
        since: Timestamp,
    ) -> Result<Vec<Message>, JournalError> {
        let (key, now) = (self.key(RUNS, "").to_string(), SystemClock::default().now());
        self.remember_changes(journal, RUNS, &key, Told::new(since), |told| told.update(runs, now)).await
    }

    /// The IDs of the runs whose failure or duties people know of, and that are not resolved.
    pub async fn open_runs(&self, journal: &Journal) -> Result<Vec<String>, JournalError> {
        let told = load::<Told>(journal, RUNS, &self.key(RUNS, "").to_string()).await?;
        Ok(told.as_ref().map(Told::open).unwrap_or_default())
    }

    /// Queues a message for each warning of a group that is new or gone, and returns them.
    pub async fn hold(
        &self,
        journal: &Journal,
        group: &str,
        warnings: Vec<Warning>,
    ) -> Result<Vec<Message>, JournalError> {
        let (key, now) = (self.key(WARNINGS, group).to_string(), SystemClock::default().now());
        let scope = format!("{} {key}", self.context.controller);
        self.remember_changes(journal, WARNINGS, &key, Vec::new(), |open| warning::update(open, &warnings, &scope, now))
            .await
    }

    /// A warning for each channel with a mistake, for the others to hear.
    pub fn mistakes(&self) -> Vec<Warning> {
        let Context { file, controller, .. } = &self.context;
        let warning = |name: &String| Warning {
            id: name.clone(),
            includes: &[],
            topic: Topic::Invalid,
            subject: wording::line(&format!("The channel `{name}` has a mistake, so somebody is not notified")),
            text: format!("To find it, run on {controller}: refloat validate {}", file.display()),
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
        update: impl Fn(&mut T) -> Vec<Message>,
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
                channel.select(messages).into_iter().map(|one| (one.key.clone(), one.clone())).collect();
            if !wanted.is_empty() {
                self.outbox(journal, name).add(wanted).await?;
            }
        }
        Ok(())
    }

    /// The number of messages that wait for a channel.
    pub async fn waiting(&self, journal: &Journal, channel: &str) -> Result<usize, JournalError> {
        self.outbox(journal, channel).waiting().await
    }

    /// Sends the waiting messages to all channels concurrently.
    pub async fn deliver(&self, journal: &Journal) -> Result<Vec<(&str, Delivery)>, JournalError> {
        let mut all = Vec::new();
        for (name, channel) in &self.channels {
            all.push(async move {
                let outbox = self.outbox(journal, name);
                Ok((name.as_str(), outbox.deliver(|message| channel.send(message, &self.context)).await?))
            });
        }
        join_all(all).await.into_iter().collect()
    }

    /// Sends a message about refloat itself to every channel, without a journal.
    pub async fn announce(&self, status: Status, subject: String, text: String) -> Vec<(&str, Delivery)> {
        let (key, at) = (format!("refloat-{}", Digest::of(&subject).short()), SystemClock::default().now());
        let message = Message::new(key, Vec::new(), status, subject, text, at);
        let mut all = Vec::new();
        for (name, channel) in &self.channels {
            let mut message = message.clone();
            all.push(async move {
                let failure = patiently(&mut message, |message| channel.send(message, &self.context)).await.err();
                let is_sent = matches!(failure, None | Some(Failure::Undeliverable(_))) || !message.reached.is_empty();
                (name.as_str(), Delivery { sent: is_sent.into(), waiting: 0, failure })
            });
        }
        join_all(all).await
    }

    fn outbox<'a>(&self, journal: &'a Journal, channel: &str) -> Outbox<'a, Message> {
        Outbox::new(journal, self.key("channel", channel))
    }

    /// Several settings files may share a journal.
    fn key(&self, kind: &str, name: &str) -> Digest {
        Digest::of_parts([&*self.context.file.to_string_lossy(), kind, name])
    }
}
