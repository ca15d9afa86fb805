//! `refloat.yaml`: the inventory, the libraries, the hooks, the channels, and the topics of each channel.

use std::fmt;

use indexmap::IndexMap;
use schemars::{JsonSchema, Schema};
use serde::Deserialize;

use super::failure::DeliveryFailure;
use super::mail::Mail;
use super::message::{Message, MessageStatus, Topic};
use super::source::{ChannelContext, ChannelValue, hide_secrets};
use super::teams::Teams;
use super::web::{PagerDuty, Slack, Webhook};
use refloat_base::diag::Diagnostics;
use refloat_base::span::{SourceId, Sources, Span};
use refloat_text::{self as text, Node, OneOrMany, Sp, Tree, schema};

const SERVICES: [&str; 5] = ["mail", "slack", "teams", "pagerduty", "webhook"];

/// The settings of a project.
#[derive(Debug, Deserialize, JsonSchema)]
#[schemars(deny_unknown_fields)]
pub struct ProjectConfig {
    /// The inventory of commands without `-i`: a file, folder, program or list of hosts, or several.
    #[serde(default)]
    pub inventory: OneOrMany<String>,
    /// Folders of shared runbooks and parts, such as a git submodule, relative to this file.
    #[serde(default)]
    pub libraries: OneOrMany<String>,
    /// The channels to notify when the result of a check changes, or a run ends.
    pub notify: Option<NotifySettings>,
    /// Runbooks of the project that run around recoveries, by names of your choice.
    #[schemars(with = "Option<IndexMap<String, refloat_runbook::Hook>>")]
    pub hooks: Option<Tree>,
}

impl ProjectConfig {
    /// Decodes and validates a file. The result is complete only if `diags` has no error.
    pub fn parse(file: SourceId, sources: &mut Sources, diags: &Diagnostics) -> Option<Self> {
        let tree = text::parse(file, &sources.get(file).text, diags);
        hide_secrets(file, sources);
        let config: Self = text::decode(&tree?, diags)?;
        config.notify.as_ref().inspect(|notify| notify.validate(diags));
        Some(config)
    }

    pub fn schema() -> serde_json::Value {
        schema::whole(schema::fields::<Self>)
    }
}

/// Channels, by names of your choice.
#[derive(Clone, Deserialize, JsonSchema)]
#[serde(transparent)]
pub struct NotifySettings(#[schemars(with = "IndexMap<String, Sp<Channel>>")] Tree);

/// Without the URLs, which may be secrets.
impl fmt::Debug for NotifySettings {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_list().entries(self.0.entries().iter().map(|(name, _)| &name.value)).finish()
    }
}

impl NotifySettings {
    /// Finds all mistakes. Reads no secret.
    pub fn validate(&self, diags: &Diagnostics) {
        for (name, channel) in text::decode::<IndexMap<String, Sp<Channel>>>(&self.0, diags).iter().flatten() {
            channel.validate(name, channel.span, diags);
            channel.mail.as_ref().inspect(|mail| mail.validate_recipients(diags));
        }
    }

    /// Finds the limits that name no inventory of a server. Such a channel would stay silent.
    pub fn validate_inventories(&self, known: &[&str], diags: &Diagnostics) {
        for names in self.channels().0.values().flat_map(|channel| &channel.inventories) {
            for name in names.0.iter().filter(|name| !known.contains(&name.as_str())) {
                let help = format!("this server has {}", known.join(", "));
                diags.error("unknown-name", names.span, format!("unknown inventory `{name}`")).help(help);
            }
        }
    }

    /// The usable channels, and the names of those with a mistake. A channel with a wrong recipient is in both.
    pub(super) fn channels(&self) -> (IndexMap<String, Channel>, Vec<String>) {
        let mut usable = IndexMap::new();
        let mut invalid = Vec::new();
        for (name, tree) in self.0.entries() {
            let diags = Diagnostics::new();
            let channel = text::decode::<Channel>(tree, &diags);
            channel.as_ref().inspect(|channel| channel.validate(name, tree.span, &diags));
            let channel = if !diags.has_errors() && !usable.contains_key(&name.value) { channel } else { None };
            channel.iter().flat_map(|channel| &channel.mail).for_each(|mail| mail.validate_recipients(&diags));
            if channel.is_none() || diags.has_errors() {
                invalid.push(name.value.clone());
            }
            usable.extend(channel.map(|channel| (name.value.clone(), channel)));
        }
        (usable, invalid)
    }

    /// As one line of YAML, which [`Self::from_line`] reads.
    pub(super) fn to_line(&self) -> String {
        flow(&self.0)
    }

    pub(super) fn from_line(line: &str) -> Option<Self> {
        text::parse(Sources::default().add("notify", line), line, &Diagnostics::new()).map(Self)
    }
}

fn flow(tree: &Tree) -> String {
    let quoted = |text: &str| serde_json::Value::from(text).to_string();
    match &tree.value {
        Node::Null => "null".to_owned(),
        Node::Literal(literal) => literal.written().to_owned(),
        Node::Str(text) => quoted(text),
        Node::List(items) => format!("[{}]", items.iter().map(flow).collect::<Vec<_>>().join(", ")),
        Node::Map(entries) => {
            let entries = entries.iter().map(|(key, value)| format!("{}: {}", quoted(key), flow(value)));
            format!("{{ {} }}", entries.collect::<Vec<_>>().join(", "))
        }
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
    /// Post an Adaptive Card to a workflow of Microsoft Teams.
    teams: Option<Teams>,
    /// Trigger and resolve alerts through the Events API v2.
    pagerduty: Option<PagerDuty>,
    /// Post signed JSON.
    webhook: Option<Webhook>,
    /// The topics that this channel gets; by default, all.
    only: Option<Sp<OneOrMany<Topic>>>,
    /// The inventories of a server that this channel hears of; by default, all.
    pub inventories: Option<Sp<OneOrMany<String>>>,
    /// The areas that this channel hears of, such as `consul`; by default, all.
    pub areas: Option<Sp<OneOrMany<String>>>,
    /// A PEM file with the authorities to trust instead of those of this machine.
    ca: Option<Sp<String>>,
}

fn one_service(schema: &mut Schema) {
    schema::exactly_one(schema, SERVICES, Vec::new());
}

impl Channel {
    /// Finds the mistakes that keep the whole channel from being used.
    fn validate(&self, name: &str, span: Span, diags: &Diagnostics) {
        let Self { mail, slack, teams, pagerduty, webhook, only, inventories, areas, ca } = self;
        let set = [mail.is_some(), slack.is_some(), teams.is_some(), pagerduty.is_some(), webhook.is_some()];
        let services = set.into_iter().filter(|set| *set).count();
        if services != 1 && !diags.has_errors_within(span) {
            let code = if services == 0 { "missing-key" } else { "not-together" };
            diags.error(code, span, format!("`{name}` needs exactly one of `{}`", SERVICES.join("`, `")));
        }
        mail.as_ref().inspect(|mail| mail.validate(diags));
        slack.as_ref().inspect(|slack| slack.validate(diags));
        teams.as_ref().inspect(|teams| teams.validate(diags));
        pagerduty.as_ref().inspect(|pagerduty| pagerduty.validate(diags));
        webhook.as_ref().inspect(|webhook| webhook.validate(diags));
        if let Some(only) = only.as_ref().filter(|only| only.0.is_empty() && !diags.has_errors_within(only.span)) {
            let message = format!("`{name}` has no topic, so it hears of no check and no run");
            diags.warning("setting-ignored", only.span, message).help("for all topics, remove `only`");
        }
        for names in
            inventories.iter().chain(areas).filter(|all| all.0.is_empty() && !diags.has_errors_within(all.span))
        {
            diags.error("wrong-value", names.span, "expected at least one name").help("for all, remove the key");
        }
        if let Some(ca) = ca.as_ref()
            && self.is_unencrypted()
        {
            diags.warning("setting-ignored", ca.span, format!("`ca` has no effect: `{name}` does not use TLS"));
        }
    }

    fn is_unencrypted(&self) -> bool {
        let urls = [
            self.slack.as_ref().map(Slack::url),
            self.teams.as_ref().map(Teams::url),
            self.pagerduty.as_ref().and_then(PagerDuty::url),
            self.webhook.as_ref().map(Webhook::url),
        ];
        urls.into_iter().flatten().filter_map(ChannelValue::written).any(|url| url.starts_with("http:"))
            || self.mail.as_ref().is_some_and(Mail::is_unencrypted)
    }

    /// The messages that it gets of these.
    pub(super) fn select<'a>(&self, name: &str, messages: &'a [Message]) -> Vec<&'a Message> {
        let has_alerts = self.pagerduty.is_some() || self.webhook.is_some();
        // a pager may have been limited while an alert was open, and ignores the end of one that it lacks
        let is_covered = |one: &Message| {
            (self.pagerduty.is_some() && one.status == MessageStatus::Resolved)
                || self.covers(one.about.inventory.as_deref(), one.areas().collect())
        };
        let wants = |one: &Message| self.wants(one) && is_covered(one) && one.about.channel.as_deref() != Some(name);
        let is_told = |at: usize| !has_alerts && messages[at].is_echo && (at == 0 || wants(&messages[at - 1]));
        messages.iter().enumerate().filter(|(at, one)| wants(one) && !is_told(*at)).map(|(_, one)| one).collect()
    }

    /// Whether something is within its inventories and areas. What names none is.
    pub(super) fn covers(&self, inventory: Option<&str>, areas: Vec<&str>) -> bool {
        let allows = |limit: &Option<Sp<OneOrMany<String>>>, names: Vec<&str>| {
            names.is_empty()
                || limit.as_ref().is_none_or(|limit| limit.0.iter().any(|one| names.contains(&one.as_str())))
        };
        allows(&self.inventories, Vec::from_iter(inventory)) && allows(&self.areas, areas)
    }

    pub(super) fn without_limits(&self) -> Self {
        Self { inventories: None, areas: None, ..self.clone() }
    }

    fn wants(&self, message: &Message) -> bool {
        // nothing would resolve it there
        if self.pagerduty.is_some() && message.status == MessageStatus::Info {
            return false;
        }
        let topics = &message.topics;
        topics.is_empty() || self.only.as_ref().is_none_or(|only| only.0.iter().any(|topic| topics.contains(topic)))
    }

    pub(super) async fn send(&self, message: Message, context: &ChannelContext) -> Result<(), DeliveryFailure> {
        let ca = self.ca.as_deref().map(String::as_str);
        match self {
            Self { mail: Some(mail), .. } => mail.send(&message, ca, context).await,
            Self { slack: Some(slack), .. } => slack.send(&message, ca, context).await,
            Self { teams: Some(teams), .. } => teams.send(&message, ca, context).await,
            Self { pagerduty: Some(pagerduty), .. } => pagerduty.send(&message, ca, context).await,
            Self { webhook: Some(webhook), .. } => webhook.send(&message, ca, context).await,
            _ => Err(DeliveryFailure::Channel("the channel names no service".to_owned())),
        }
    }
}
