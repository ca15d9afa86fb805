//! Decides which changes of a cluster's state to send, and words them. Pure.
//!
//! A cluster has two alerts: the page for an outage, and a warning for other trouble. So a pager closes the first when
//! clients are served again, though servers are still missing.

use std::cmp::Ordering;
use std::collections::BTreeMap;
use std::time::Duration;

use serde::{Deserialize, Serialize};

use super::findings::ServerLinks;
use super::message::{Message, MessageScope, MessageStatus, Topic};
use super::wording::{advice, line, time};
use refloat_base::clock::{Timestamp, millis};
use refloat_base::digest::Digest;
use refloat_base::health::{Health, area, service};
use refloat_base::words::first_few;
use refloat_journal::SurveyReading;
use refloat_view::cluster_path;

/// A cluster as a server sees it now.
pub struct WatchedCluster {
    pub server: ServerLinks,
    pub reading: SurveyReading,
    /// Whether an alert fires for it.
    pub has_alert: bool,
    pub hold: Option<HoldReason>,
    /// The time that a worse state must last, and the end of an outage.
    pub lasting: Duration,
}

/// A reason to keep news back.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum HoldReason {
    /// Alerts only end.
    Muted,
    /// The same, but an outage is sent.
    MutedUnlessDown,
    /// The reading is too old to say anything.
    Outdated,
}

/// The alerts that one channel has received, by cluster.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub(super) struct Clusters(BTreeMap<String, Told>);

#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
struct Told {
    /// The last trouble that was sent.
    state: Option<Health>,
    /// The reading of the last message. Another controller may still have an earlier one.
    read: Timestamp,
    /// The reading that has last ended an alert, or the last change under a mute. Trouble before it does not count again.
    #[serde(default)]
    ended: Timestamp,
    /// Whether a survey has found an outage, and none has found its end.
    is_down: bool,
    /// The first of the readings in a row that have shown clients to be served in an unknown state, while the page is open.
    #[serde(default)]
    serving: Option<Timestamp>,
    page: Option<Message>,
    warning: Option<Message>,
    back: Vec<String>,
}

impl Clusters {
    /// Returns the news. `scope` keeps new keys apart from those of other sites.
    pub(super) fn update(&mut self, all: &[&WatchedCluster], scope: &str, now: Timestamp) -> Vec<Message> {
        let mut before = std::mem::take(&mut self.0);
        let mut messages = Vec::new();
        for one in all {
            let mut told = before.remove(&one.name()).unwrap_or_default();
            if !told.waits(one, now) {
                messages.extend(told.update(one, scope, now));
            }
            self.0.insert(one.name(), told);
        }
        for (name, told) in before {
            let subject = format!("No longer watched: {name}");
            let text = "It has left the server, or this channel's limits. Its trouble may last.";
            messages.extend(as_one(
                told.page.into_iter().chain(told.warning).map(|open| resolved(open, &subject, text, now)),
            ));
        }
        messages
    }
}

impl Told {
    fn waits(&self, WatchedCluster { reading, hold, .. }: &WatchedCluster, now: Timestamp) -> bool {
        (reading.at < self.read && self.read <= now) || *hold == Some(HoldReason::Outdated)
    }

    /// Whether the state of a reading counts. A worse one must have lasted, in one piece or in several. A better one
    /// counts at once, unless the cluster flaps or has a page.
    fn has_lasted(&self, WatchedCluster { reading, lasting, .. }: &WatchedCluster) -> bool {
        let state = reading.found.state;
        let told = self.state.unwrap_or(Health::Healthy);
        let ago = |time: Duration| Timestamp(reading.at.0.saturating_sub_unsigned(millis(time)));
        if let Some(since) = self.serving {
            return since <= ago(*lasting);
        }
        if self.page.is_some() && state < Health::Unknown {
            let unserved = reading.spells().at_least(Health::Unknown, [ago(*lasting), reading.at], Duration::MAX);
            return unserved.iter().all(Duration::is_zero);
        }
        let from = ago(*lasting * 5 / 2).max(self.ended.min(reading.at));
        let spells = reading.spells().at_least(state.max(told), [from, reading.at], *lasting / 3);
        match state.cmp(&told) {
            Ordering::Greater => spells.iter().sum::<Duration>() >= *lasting,
            Ordering::Equal => true,
            Ordering::Less => (spells.len() < 2 && self.page.is_none()) || reading.at.since(reading.since) >= *lasting,
        }
    }

    fn update(&mut self, cluster: &WatchedCluster, scope: &str, now: Timestamp) -> Vec<Message> {
        let reading = &cluster.reading;
        if cluster.hold == Some(HoldReason::Muted) && self.state.is_none() {
            self.ended = self.ended.max(reading.since);
        }
        let is_serving = self.page.is_some() && reading.found.state == Health::Unknown && reading.serves;
        // a reading of another state may have come between two that were seen here
        let since = self.serving.map_or(reading.at, |since| since.clamp(reading.since.min(reading.at), reading.at));
        self.serving = is_serving.then_some(since);
        let mut messages = if self.has_lasted(cluster) { self.change(cluster, scope, now) } else { Vec::new() };
        if !cluster.is_muted() {
            messages
                .extend(reading.back.iter().any(|host| !self.back.contains(host)).then(|| cluster.back(scope, now)));
            self.back.clone_from(&reading.back);
        }
        if !messages.is_empty() {
            self.read = reading.at;
        }
        as_one(messages.into_iter())
    }

    fn change(&mut self, cluster: &WatchedCluster, scope: &str, now: Timestamp) -> Vec<Message> {
        let reading = &cluster.reading;
        let name = cluster.name();
        let is_muted = cluster.is_muted();
        let state = reading.found.state;
        let mut messages = Vec::new();
        let may_be_down = state == Health::Unknown && !reading.serves;
        // to lose sight of an outage does not end it
        self.is_down = state == Health::Outage || (may_be_down && self.is_down);
        let pages = self.is_down || (may_be_down && cluster.has_alert);
        let subject = match state {
            Health::Healthy => format!("Resolved: {name} is healthy again"),
            Health::Unknown if reading.serves => format!("Resolved: {name} serves its clients again"),
            Health::Unknown => format!("Resolved: the alert on {name} has ended, and its state is unknown"),
            _ => format!("Resolved: the outage on {name} is over, and it is degraded"),
        };
        for open in self.page.take_if(|_| !pages).into_iter().chain(self.warning.take_if(|_| state == Health::Healthy))
        {
            let text = format!("{}\nFirst seen {}.", cluster.text(), time(open.at));
            messages.push(resolved(open, &subject, &text, now));
            (self.state, self.ended) = (None, reading.at);
        }
        let open = if pages { &mut self.page } else { &mut self.warning };
        if state != Health::Healthy && !is_muted && (self.state != Some(state) || open.is_none()) {
            let mut new = cluster.trouble(pages, scope, now);
            let first = open.get_or_insert_with(|| Message { text: String::new(), at: reading.since, ..new.clone() });
            // its end goes to each channel that has heard of it
            first.topics.retain(|topic| !new.topics.contains(topic));
            first.topics.extend(&new.topics);
            new.key.clone_from(&first.key);
            messages.push(new);
            self.state = Some(state);
        }
        messages
    }
}

/// Marks all but the first as saying the same.
fn as_one(messages: impl Iterator<Item = Message>) -> Vec<Message> {
    messages.enumerate().map(|(n, one)| Message { is_echo: n > 0, ..one }).collect()
}

fn resolved(open: Message, subject: &str, text: &str, at: Timestamp) -> Message {
    Message { status: MessageStatus::Resolved, subject: line(subject), text: text.to_owned(), at, ..open }
}

impl WatchedCluster {
    /// The areas of its survey and of its runbooks.
    pub(super) fn areas(&self) -> Vec<&str> {
        self.server.runbooks.iter().chain([&self.reading.found.survey]).map(|name| area(name)).collect()
    }

    fn is_muted(&self) -> bool {
        match self.hold {
            Some(HoldReason::MutedUnlessDown) => self.reading.found.state != Health::Outage,
            hold => hold == Some(HoldReason::Muted),
        }
    }

    fn name(&self) -> String {
        format!("{} ({})", self.server.inventory, service(&self.reading.found.survey))
    }

    fn trouble(&self, pages: bool, scope: &str, now: Timestamp) -> Message {
        let SurveyReading { found, unreachable, .. } = &self.reading;
        let (what, topic) = match found.state {
            Health::Outage => ("Outage", Some(Topic::Outage)),
            Health::Unknown if pages => ("Possible outage", Some(Topic::Outage)),
            Health::Unknown => ("Unknown state", None),
            _ => ("Degraded", Some(Topic::Degraded)),
        };
        let away = (found.state == Health::Unknown || !unreachable.is_empty()).then_some(Topic::Unreachable);
        let subject = format!("{what} on {}: {}", self.name(), found.brief().summary);
        let message = self.message([scope, if pages { "page" } else { "warning" }], &subject, now);
        Message { topics: away.into_iter().chain(topic).collect(), hosts: unreachable.clone(), ..message }
    }

    fn back(&self, scope: &str, now: Timestamp) -> Message {
        let message = self.message([scope, "back"], &format!("Pending work is due on {}", self.name()), now);
        Message { status: MessageStatus::Info, topics: vec![Topic::Duty], hosts: self.reading.back.clone(), ..message }
    }

    fn message(&self, [scope, kind]: [&str; 2], subject: &str, now: Timestamp) -> Message {
        let found = &self.reading.found;
        let key = Digest::of_parts([scope, kind, &self.name()]).to_string();
        let mut runbooks: Vec<String> = found.recoveries.iter().map(|one| one.runbook.clone()).collect();
        runbooks.extend(runbooks.is_empty().then(|| found.survey.clone()));
        let message = Message::new(
            format!("refloat-{key:.24}"),
            Vec::new(),
            MessageStatus::Firing,
            line(subject),
            self.text(),
            now,
        );
        Message { runbooks, about: MessageScope::cluster(&self.server.inventory, &found.survey), ..message }
    }

    fn text(&self) -> String {
        const HOSTS: usize = 5;
        let SurveyReading { found, at, back, .. } = &self.reading;
        let ServerLinks { url, inventory, .. } = &self.server;
        let hosts = first_few(back.iter(), HOSTS).join(", ");
        let paragraphs = [
            (self.has_alert && found.state == Health::Unknown && !self.reading.serves)
                .then(|| "An alert fires, and refloat cannot tell why.".to_owned()),
            (!back.is_empty()).then(|| line(&format!("Reachable, with pending work: {hosts}. Finish that first."))),
            Some(advice(found, Some(&self.server))),
            Some(format!("The state now: {url}{}\nRead {}.", cluster_path(inventory, &found.survey), time(*at))),
        ];
        paragraphs.into_iter().flatten().collect::<Vec<_>>().join("\n\n")
    }
}

#[cfg(test)]
mod tests {
    use Health::{Degraded, Healthy, Outage, Unknown};

    use super::*;

    const NOW: Timestamp = Timestamp(9);

    fn is(state: Health) -> WatchedCluster {
        let mut reading = SurveyReading::failed(&[], "db/survey", "", Timestamp(5));
        reading.found.state = state;
        let server = ServerLinks { url: String::new(), inventory: "prod".to_owned(), runbooks: Vec::new() };
        WatchedCluster { server, reading, has_alert: false, hold: None, lasting: Duration::ZERO }
    }

    fn held(hold: HoldReason, state: Health) -> WatchedCluster {
        WatchedCluster { hold: Some(hold), ..is(state) }
    }

    /// For each reading, the alerts that open (`+`) and close (`-`), by their topics.
    fn news<const N: usize>(readings: [WatchedCluster; N]) -> [String; N] {
        let mut told = Clusters::default();
        let word = |one: &Message| {
            format!("{}{:?}", if one.status == MessageStatus::Resolved { '-' } else { '+' }, one.topics)
        };
        readings.map(|one| told.update(&[&one], "", NOW).iter().map(word).collect())
    }

    #[test]
    fn each_change_is_sent_once() {
        let sent = news([Healthy, Degraded, Degraded, Outage, Degraded, Healthy, Healthy].map(is));
        assert_eq!(sent, ["", "+[Degraded]", "", "+[Outage]", "-[Outage]+[Degraded]", "-[Degraded]", ""]);
    }

    #[test]
    fn unknown_state_ends_no_outage() {
        assert_eq!(
            news([Outage, Unknown, Healthy].map(is)),
            ["+[Outage]", "+[Unreachable, Outage]", "-[Unreachable, Outage]"]
        );
    }

    #[test]
    fn unknown_state_pages_during_an_alert() {
        let sent = news([is(Unknown), WatchedCluster { has_alert: true, ..is(Unknown) }, is(Unknown)]);
        assert_eq!(sent, ["+[Unreachable]", "+[Unreachable, Outage]", "-[Unreachable, Outage]+[Unreachable]"]);
    }

    #[test]
    fn mute_only_postpones() {
        let sent = news([held(HoldReason::Muted, Outage), is(Outage), held(HoldReason::Muted, Degraded), is(Degraded)]);
        assert_eq!(sent, ["", "+[Outage]", "-[Outage]", "+[Degraded]"]);
    }

    #[test]
    fn old_readings_wait() {
        let mut second = is(Outage);
        second.reading.at = Timestamp(6);
        let sent = news([held(HoldReason::Outdated, Outage), second, is(Healthy)]);
        assert_eq!(sent, ["", "+[Outage]", ""], "the last is older than the second");
    }

    #[test]
    fn mute_can_let_an_outage_through() {
        let sent = news([Degraded, Outage, Degraded].map(|state| held(HoldReason::MutedUnlessDown, state)));
        assert_eq!(sent, ["", "+[Outage]", "-[Outage]"]);
    }

    #[test]
    fn serving_cluster_never_pages() {
        let mut serving = WatchedCluster { has_alert: true, ..is(Unknown) };
        serving.reading.serves = true;
        assert_eq!(news([is(Outage), serving]), ["+[Outage]", "-[Outage]+[Unreachable]"]);
    }

    /// The alerts with their seconds, for a reading every ten: `o` is an outage, `d` is degraded, and a dot is healthy.
    /// `O` and a colon are the same under a mute. `u` is unknown, and `s` too, but serves. A space is no reading.
    fn over_time(states: &str) -> Vec<String> {
        let mut told = Clusters::default();
        let mut last = is(Healthy).reading;
        let mut sent = Vec::new();
        for (second, letter) in (0..).step_by(10).zip(states.chars()).filter(|pair| pair.1 != ' ') {
            let state = match letter {
                'o' | 'O' => Outage,
                'd' => Degraded,
                'u' | 's' => Unknown,
                _ => Healthy,
            };
            let hold = matches!(letter, 'O' | ':').then_some(HoldReason::Muted);
            last.at = Timestamp(second * 1_000);
            last.serves = letter == 's';
            if std::mem::replace(&mut last.found.state, state) != state {
                last.since = last.at;
            }
            last.spells.add(last.at, state);
            let one = WatchedCluster { reading: last.clone(), hold, lasting: Duration::from_mins(1), ..is(state) };
            let word = |one: &Message| format!("{second} {:?} {:?}", one.status, one.topics);
            sent.extend(told.update(&[&one], "", last.at).iter().map(word));
        }
        sent
    }

    #[test]
    fn worse_state_must_last() {
        assert!(over_time(&".o..".repeat(10)).is_empty(), "ten elections");
        assert_eq!(over_time(".ooooooo.......o..."), ["70 Firing [Outage]", "140 Resolved [Outage]"]);
        assert_eq!(over_time(".ddodddd."), ["70 Firing [Degraded]", "80 Resolved [Degraded]"]);
    }

    #[test]
    fn one_good_look_closes_no_page() {
        for look in ['.', 'd', 's', 'u', ':'] {
            assert_eq!(over_time(&format!(".ooooooo{look}ooooooooo")), ["70 Firing [Outage]"], "{look}");
        }
        let blind = over_time(".ooooooouuuuuuuusuuuuuuu.u");
        assert_eq!(blind, ["70 Firing [Outage]", "140 Firing [Unreachable, Outage]"]);
    }

    #[test]
    fn page_closes_once_clients_were_served_for_that_time() {
        assert_eq!(over_time(".oooooooddd....")[1..], ["140 Resolved [Outage]"]);
        assert_eq!(over_time(".ooooooo:::::::")[1..], ["140 Resolved [Outage]"]);
        assert_eq!(over_time(".ooooooo..u.......")[1..], ["170 Resolved [Outage]"]);
        assert_eq!(over_time(".ooooooosssssss")[1..], ["140 Resolved [Outage]", "140 Firing [Unreachable]"]);
    }

    #[test]
    fn time_without_readings_is_no_outage() {
        assert!(over_time(".o       .oo.").is_empty());
    }

    #[test]
    fn muted_outage_counts_only_while_it_lasts() {
        assert!(over_time(":OOOOOOO:.oo.").is_empty());
        assert_eq!(over_time(":OOOOOOOo"), ["80 Firing [Outage]"]);
    }

    #[test]
    fn flapping_cluster_pages_once() {
        let sent = over_time(&(".o".repeat(20) + "......."));
        assert_eq!(sent, ["130 Firing [Outage]", "460 Resolved [Outage]"]);
    }
}
