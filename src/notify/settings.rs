//! `refloat.yaml`: the channels, and which messages each gets.

use indexmap::IndexMap;
use schemars::{JsonSchema, Schema};
use serde::Deserialize;

use super::failure::Failure;
use super::mail::Mail;
use super::message::{Message, Topic};
use super::source::{Context, hide_secrets};
use super::web::{PagerDuty, Slack, Webhook};
use crate::base::diag::Diagnostics;
use crate::base::span::{SourceId, Sources};
use crate::text::{self, OneOrMany, Sp, schema};

/// The settings of a project.
#[derive(Debug, Deserialize, JsonSchema)]
#[schemars(deny_unknown_fields)]
pub struct Config {
    /// Who is notified when the result of a check changes.
    pub notify: Option<Settings>,
}

impl Config {
    /// Decodes and validates a file. The result is complete only if `diags` has no error.
    pub fn parse(file: SourceId, sources: &mut Sources, diags: &Diagnostics) -> Option<Self> {
        let tree = text::parse(file, &sources.get(file).text, diags);
        hide_secrets(file, sources);
        let config: Self = text::decode(&tree?, diags)?;
        config.notify.as_ref().inspect(|notify| notify.validate(diags));
        Some(config)
    }

    #[must_use]
    pub fn schema() -> serde_json::Value {
        schema::whole(schema::fields::<Self>)
    }
}

/// Channels, by names of your choice.
#[derive(Clone, Debug, Default, Deserialize, JsonSchema)]
#[serde(transparent)]
pub struct Settings(pub(super) IndexMap<String, Sp<Channel>>);

impl Settings {
    /// Finds the mistakes that decoding does not. Reads no secret.
    pub fn validate(&self, diags: &Diagnostics) {
        for (name, channel) in &self.0 {
            let Channel { mail, slack, pagerduty, webhook, .. } = &channel.value;
            let set = [mail.is_some(), slack.is_some(), pagerduty.is_some(), webhook.is_some()];
            let services = set.into_iter().filter(|set| *set).count();
            if services != 1 && !diags.has_errors_within(channel.span) {
                let code = if services == 0 { "missing-key" } else { "not-together" };
                let message = format!("`{name}` needs exactly one of `mail`, `slack`, `pagerduty` and `webhook`");
                diags.error(code, channel.span, message);
            }
            mail.as_ref().inspect(|mail| mail.validate(diags));
            slack.as_ref().inspect(|slack| slack.validate(diags));
            pagerduty.as_ref().inspect(|pagerduty| pagerduty.validate(diags));
            webhook.as_ref().inspect(|webhook| webhook.validate(diags));
        }
    }

    pub fn names(&self) -> impl Iterator<Item = &str> {
        self.0.keys().map(String::as_str)
    }

    /// Leaves out the channels that are not named.
    pub fn keep(&mut self, names: &[String]) {
        self.0.retain(|name, _| names.contains(name));
    }
}

/// One way to reach people.
#[derive(Clone, Debug, Deserialize, JsonSchema)]
#[schemars(deny_unknown_fields, transform = one_service)]
pub(super) struct Channel {
    /// Send mail by SMTP.
    mail: Option<Mail>,
    /// Post to an incoming webhook of Slack, or of a chat that accepts the same.
    slack: Option<Slack>,
    /// Trigger and resolve alerts through the Events API v2.
    pagerduty: Option<PagerDuty>,
    /// Post signed JSON.
    webhook: Option<Webhook>,
    /// The topics that this channel gets; by default, all.
    only: Option<OneOrMany<Topic>>,
    /// A PEM file with the authorities to trust instead of those of this machine.
    ca: Option<String>,
}

fn one_service(schema: &mut Schema) {
    schema::exactly_one(schema, ["mail", "slack", "pagerduty", "webhook"], Vec::new());
}

impl Channel {
    pub(super) fn wants(&self, message: &Message) -> bool {
        let topics = &message.topics;
        topics.is_empty() || self.only.as_ref().is_none_or(|only| only.0.iter().any(|topic| topics.contains(topic)))
    }

    pub(super) async fn send(&self, message: Message, context: &Context) -> Result<(), Failure> {
        let ca = self.ca.as_deref();
        match self {
            Self { mail: Some(mail), .. } => mail.send(&message, ca, context).await,
            Self { slack: Some(slack), .. } => slack.send(&message, ca, context).await,
            Self { pagerduty: Some(pagerduty), .. } => pagerduty.send(&message, ca, context).await,
            Self { webhook: Some(webhook), .. } => webhook.send(&message, ca, context).await,
            _ => Err(Failure::Channel("the channel names no service".to_owned())),
        }
    }
}
