//! Decides which verdicts the channels hear, and words them. Pure. No message quotes a host.

use std::collections::BTreeMap;
use std::time::Duration;

use indexmap::{IndexMap, IndexSet};
use jiff::Timestamp;

use super::alert_path;
use super::record::{AlertRecord, RunbookAlert, worth_showing};
use refloat_base::clock;
use refloat_base::words::count;
use refloat_notify::{Message, MessageScope, MessageStatus, Topic};
use refloat_report::escape;
use refloat_view::AlertVerdict;

/// The most alerts that one message links to.
const LINKED: usize = 5;

/// The pauses between two messages about one runbook on one inventory.
#[derive(Clone, Copy)]
pub struct MessagePauses {
    pub usual: Duration,
    /// While more of its alerts wait for their first look.
    pub in_storm: Duration,
}

/// The alerts with a new verdict, in groups that share a message. All of a group have one runbook and one inventory.
pub fn due(open: &[AlertRecord], pauses: MessagePauses, now: Timestamp) -> Vec<Vec<&RunbookAlert>> {
    let mut groups: BTreeMap<_, Vec<&AlertRecord>> = BTreeMap::new();
    for record in worth_showing(open) {
        groups.entry((&record.alert.runbook, &record.alert.inventory)).or_default().push(record);
    }
    groups.into_values().map(|group| news(&group, pauses, now)).filter(|news| !news.is_empty()).collect()
}

fn news<'a>(group: &[&'a AlertRecord], pauses: MessagePauses, now: Timestamp) -> Vec<&'a RunbookAlert> {
    let is_storm = group.iter().any(|record| record.alert.verdict.is_none());
    let pause = if is_storm { pauses.in_storm.max(pauses.usual) } else { pauses.usual };
    let last = group.iter().filter_map(|record| record.told_at).max();
    if last.is_some_and(|last| now.duration_since(last).unsigned_abs() < pause) {
        return Vec::new();
    }
    let is_new = |record: &&&AlertRecord| record.alert.verdict.is_some_and(|verdict| !record.told.contains(&verdict));
    let mut news: Vec<&RunbookAlert> = group.iter().filter(is_new).map(|record| &record.alert).collect();
    news.sort_by_key(|alert| (alert.rank(), alert.since));
    news
}

/// The message about a group of [`due`]. It opens nothing, so no pager gets it: the sender of the alert pages.
pub fn message(group: &[&RunbookAlert], url: &str, now: Timestamp) -> Message {
    let first = group[0];
    let mut counts: IndexMap<&str, usize> = IndexMap::new();
    for alert in group {
        *counts.entry(alert.outcome().1).or_default() += 1;
    }
    let subject = if let [only] = group {
        format!("Alert {} on {}: {}", title(only), only.inventory, only.outcome().1)
    } else {
        let counts: Vec<String> = counts.iter().map(|(words, number)| format!("{words} ({number})")).collect();
        format!("{} for {} on {}: {}", count(group.len(), "alert"), first.runbook, first.inventory, counts.join(", "))
    };
    let mut lines = vec![format!("The runbook is {}. Its looks only read.", first.runbook), String::new()];
    lines.extend(group.iter().take(LINKED).map(|alert| {
        let looked = alert.looked.unwrap_or(now).strftime("%Y-%m-%d %H:%M UTC");
        format!("{}, {} at {looked}: {url}{}", title(alert), alert.outcome().1, alert_path(&alert.id))
    }));
    if group.len() > LINKED {
        lines.push(format!("All alerts: {url}/alerts"));
    }
    let topic = |verdict: AlertVerdict| if verdict.has_params() { Topic::Degraded } else { Topic::Invalid };
    let topics: IndexSet<Topic> = group.iter().filter_map(|alert| alert.verdict).map(topic).collect();
    let key = format!("refloat-alert-{}", first.id);
    let at = clock::Timestamp(now.as_millisecond());
    Message {
        runbooks: vec![first.runbook.clone()],
        about: MessageScope::inventory(Some(&first.inventory)),
        ..Message::new(key, topics.into_iter().collect(), MessageStatus::Info, subject, lines.join("\n"), at)
    }
}

/// Chats make a link of a URL, and a label must not become one.
fn title(alert: &RunbookAlert) -> String {
    escape(&alert.title()).replace("://", ":\u{200b}//")
}

#[cfg(test)]
mod tests {
    use super::super::record::tests::{looked, minute, record};
    use super::*;
    use AlertVerdict::{Absent, Present};

    const PAUSES: MessagePauses = MessagePauses { usual: Duration::from_mins(1), in_storm: Duration::from_mins(15) };

    fn sizes(open: &[AlertRecord], at: i64) -> Vec<usize> {
        due(open, PAUSES, minute(at)).iter().map(Vec::len).collect()
    }

    fn told(record: AlertRecord) -> AlertRecord {
        AlertRecord { told: vec![Present], told_at: Some(minute(0)), ..record }
    }

    #[test]
    fn each_verdict_is_told_once() {
        let with = |verdict| [told(looked(record("a", "a/b", "prod", 0), verdict))];
        assert!(sizes(&with(Present), 9).is_empty());
        assert!(sizes(&with(Absent), 0).is_empty());
        assert_eq!(sizes(&with(Absent), 1), [1]);
    }

    #[test]
    fn storm_shares_a_message() {
        let present = |series| looked(record(series, "a/b", "prod", 0), Present);
        let mut open = vec![told(present("a")), present("b"), present("c"), record("d", "a/b", "prod", 0)];
        open.push(looked(record("a", "a/b", "test", 0), Present));
        assert_eq!(sizes(&open, 14), [1], "only the other inventory");
        assert_eq!(sizes(&open, 15), [2, 1]);
        open[3] = present("d");
        assert_eq!(sizes(&open, 1), [3, 1]);
    }

    #[test]
    fn label_is_no_link() {
        let mut alert = looked(record("a", "a/b", "prod", 0), Present).alert;
        alert.params = Some([("pod".to_owned(), "see: https://example.org/".to_owned())].into());
        let sent = message(&[&alert], "http://localhost", minute(1));
        assert!(!format!("{} {}", sent.subject, sent.text).contains("https://"), "{sent:?}");
        assert!(sent.text.ends_with(&format!(": http://localhost/alerts/{}", alert.id)), "{sent:?}");
    }
}
