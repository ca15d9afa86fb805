//! Finds the reasons why an outage could go unnoticed.

use schemars::JsonSchema;
use serde::Serialize;

use super::clusters::ServedCluster;
use crate::app::App;
use crate::caller::{AccessRole, AccessScope, Caller};
use crate::problem::HttpProblem;
use refloat_base::health::Health;
use refloat_notify::MessageScope;

/// A failure of the monitoring itself.
#[derive(Clone, Debug, Serialize, JsonSchema)]
pub struct Alarm {
    /// The same for as long as it is the same problem.
    pub id: String,
    pub kind: AlarmKind,
    pub subject: String,
    pub text: String,
    pub about: MessageScope,
    /// Whether a dismissal ends it.
    pub dismissible: bool,
    /// Whether it only shows on the board.
    #[serde(skip)]
    pub is_quiet: bool,
}

/// The part of the monitoring that has failed.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, JsonSchema)]
#[serde(rename_all = "snake_case")]
pub enum AlarmKind {
    /// A channel does not take its messages.
    Channel,
    /// An alert fits nothing that the server has, or its sender has left it out.
    Alert,
    /// An inventory cannot be read.
    Inventory,
    /// A cluster has no recent reading.
    Unchecked,
    /// The state of a cluster is unknown while an alert fires.
    Unreachable,
}

impl AlarmKind {
    pub const ALL: [(Self, &str); 5] = [
        (Self::Channel, "channel"),
        (Self::Alert, "alert"),
        (Self::Inventory, "inventory"),
        (Self::Unchecked, "unchecked"),
        (Self::Unreachable, "unreachable"),
    ];
}

impl Alarm {
    fn new(kind: AlarmKind, id: String, about: MessageScope, subject: String, text: &str) -> Self {
        Self { id, kind, subject, text: text.to_owned(), about, dismissible: false, is_quiet: false }
    }

    fn of_cluster(one: &ServedCluster) -> Option<Self> {
        let name = one.name();
        let (kind, subject, text) = match one.state() {
            Some(Health::Unknown) if one.alert && !one.reading.as_ref().is_some_and(|reading| reading.serves) => (
                AlarmKind::Unreachable,
                format!("An alert fires on {name}, and its state is unknown"),
                "Treat it as an outage.",
            ),
            // its first survey is under way
            None if one.timing.every.is_some() => return None,
            Some(_) if !one.outdated => return None,
            _ => (
                AlarmKind::Unchecked,
                format!("No recent check has read {name}"),
                "Press Diagnose on the board. In serve.yaml, add a schedule, or `watch: { healthy: 5m }`.",
            ),
        };
        Some(Self::new(kind, one.id.clone(), MessageScope::cluster(&one.inventory, &one.survey), subject, text))
    }
}

impl App {
    /// The alarms of the server, and of these clusters.
    pub(super) async fn alarms(&self, caller: &Caller, clusters: &[ServedCluster]) -> Result<Vec<Alarm>, HttpProblem> {
        let mut all = self.channel_alarms(caller).await?;
        // a stray may be meant for anybody, and its labels are not for everybody
        let sees_all = caller.may(AccessRole::View, &AccessScope::everywhere());
        all.extend(self.strays().await?.into_iter().map(|stray| {
            let subject = stray.subject(sees_all);
            let text = if sees_all { &stray.why } else { "Somebody with a role in all areas can see which." };
            // a wrong name may be meant for any inventory
            let inventory = stray.inventory.filter(|name| self.folder.inventories().contains_key(name));
            let about = MessageScope::inventory(inventory.as_deref().filter(|name| caller.knows(name)));
            Alarm {
                dismissible: true,
                is_quiet: stray.is_expected,
                ..Alarm::new(AlarmKind::Alert, stray.id, about, subject, text)
            }
        }));
        let listings = self.listings.lock().clone();
        for name in self.folder.inventories().keys() {
            if let Some(why) = listings.get(name).and_then(|listing| listing.error.as_ref())
                && caller.knows(name)
            {
                let subject = format!("The inventory {name} cannot be read");
                all.push(Alarm::new(
                    AlarmKind::Inventory,
                    format!("inventory {name}"),
                    MessageScope::inventory(Some(name)),
                    subject,
                    why,
                ));
            }
        }
        all.extend(clusters.iter().filter_map(Alarm::of_cluster));
        Ok(all)
    }

    async fn channel_alarms(&self, caller: &Caller) -> Result<Vec<Alarm>, HttpProblem> {
        let Some(notifier) = self.channels.current() else { return Ok(Vec::new()) };
        let inventories = self.folder.inventories();
        let areas = self.folder.offered_areas();
        let mut all = Vec::new();
        for name in notifier.names() {
            let [on, within] = notifier.limits(name);
            let inventory = if let [only] = on { Some(only.as_str()) } else { None };
            let inventory = inventory.filter(|name| inventories.contains_key(*name) && caller.knows(name));
            let alarm = |id: String, what: &str, text: &str| {
                let about = MessageScope { channel: Some(name.to_owned()), ..MessageScope::inventory(inventory) };
                Alarm::new(AlarmKind::Channel, id, about, format!("The channel `{name}` {what}"), text)
            };
            if let Some(why) = notifier.failure(&self.journal, name).await? {
                let text =
                    format!("{why}\nThe server tries again every minute. A dismissal drops the messages that wait.");
                all.push(Alarm {
                    dismissible: true,
                    ..alarm(format!("channel {name}"), "fails, so somebody is not notified", &text)
                });
            }
            let unknown = on
                .iter()
                .filter(|one| !inventories.contains_key(*one))
                .chain(within.iter().filter(|one| !areas.contains(*one)));
            all.extend(unknown.map(|one| {
                let what = format!("is limited to `{one}`, which this server does not have");
                alarm(format!("limit {name} {one}"), &what, "Correct its `inventories` or `areas`.")
            }));
        }
        Ok(all)
    }
}
