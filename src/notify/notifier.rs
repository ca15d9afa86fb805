//! Takes messages to all channels.

use futures_util::future::join_all;

use super::alerts::{self, Alert};
use super::findings::Round;
use super::message::{Message, Status};
use super::outbox::{Delivery, Outbox, load, lock, patiently};
use super::settings::Settings;
use super::source::Context;
use super::wording;
use crate::base::clock::{Clock as _, SystemClock};
use crate::base::digest::Digest;
use crate::journal::{Journal, JournalError};

const KIND: &str = "alerts";

/// The channels of one settings file.
#[derive(Clone, Debug)]
pub struct Notifier {
    pub settings: Settings,
    pub context: Context,
}

impl Notifier {
    /// Queues a message for each cause that is new or gone, and returns them.
    pub async fn observe(&self, journal: &Journal, round: &Round<'_>) -> Result<Vec<Message>, JournalError> {
        let key = self.key(KIND, &round.inventory.join("\n")).to_string();
        let _lock = lock(journal, &key).await?;
        let mut open: Vec<Alert> = load(journal, KIND, &key).await?.unwrap_or_default();
        let controller = &self.context.controller;
        // two sites may have the same paths and host names, and one pager
        let changes = alerts::update(&mut open, round, &format!("{controller} {key}"));
        let messages: Vec<_> = changes.iter().map(|one| wording::message(one, &open, round, controller)).collect();
        self.queue(journal, &messages).await?;
        journal.put(KIND, &key, &serde_json::json!(open)).await?;
        Ok(messages)
    }

    /// Puts messages into the outboxes of the channels that want them.
    pub async fn queue(&self, journal: &Journal, messages: &[Message]) -> Result<(), JournalError> {
        for (name, channel) in &self.settings.0 {
            let wanted: Vec<_> =
                messages.iter().filter(|one| channel.wants(one)).map(|one| (one.key.clone(), one.clone())).collect();
            if !wanted.is_empty() {
                Outbox::open(journal, self.key("channel", name)).await?.add(wanted).await?;
            }
        }
        Ok(())
    }

    /// Sends what waits, to all channels at the same time.
    pub async fn deliver(&self, journal: &Journal) -> Result<Vec<(&str, Delivery)>, JournalError> {
        let mut all = Vec::new();
        for (name, channel) in &self.settings.0 {
            all.push(async move {
                let outbox = Outbox::open(journal, self.key("channel", name)).await?;
                Ok((name.as_str(), outbox.deliver(|message| channel.send(message, &self.context)).await?))
            });
        }
        join_all(all).await.into_iter().collect()
    }

    /// Sends a message about refloat itself to every channel, without a journal.
    pub async fn announce(&self, status: Status, subject: String, text: String) -> Vec<(&str, Delivery)> {
        let (key, at) = (format!("refloat-{}", Digest::of(&subject).short()), SystemClock::default().now());
        let message = &Message {
            key,
            topics: Vec::new(),
            status,
            code: None,
            subject,
            text,
            at,
            hosts: Vec::new(),
            runbooks: Vec::new(),
        };
        let mut all = Vec::new();
        for (name, channel) in &self.settings.0 {
            all.push(async move {
                let failure = patiently(|| channel.send(message.clone(), &self.context)).await.err();
                (name.as_str(), Delivery { sent: failure.is_none().into(), waiting: 0, failure })
            });
        }
        join_all(all).await
    }

    /// Several settings files may share a journal.
    fn key(&self, kind: &str, name: &str) -> Digest {
        Digest::of_parts([&*self.context.file.to_string_lossy(), kind, name])
    }
}
