//! Changes as messages that fit the screen of a phone, however many hosts and runbooks they are about. Pure.

use std::collections::BTreeSet;

use indexmap::{IndexMap, IndexSet};

use super::alerts::{Alert, Change};
use super::findings::{Finding, Round};
use super::message::{Message, Status, Topic};
use crate::base::clock::Timestamp;
use crate::base::health::Health;
use crate::base::words::{clip, shorten};
use crate::report::escape;

/// How many of each a message names.
const RUNBOOKS: usize = 8;
const HOSTS: usize = 5;
const REASONS: usize = 3;
/// The longest summary of a survey, in characters.
const SUMMARY: usize = 400;

/// The message of a change. `open` are the alerts that remain.
pub(super) fn message(change: &Change, open: &[Alert], round: &Round<'_>, controller: &str) -> Message {
    let (alert, status, subject, mut paragraphs) = match change {
        Change::Opened(alert, also) => {
            let runbooks = if alert.topic == Topic::Outage { Vec::new() } else { list("Not ready:", &alert.runbooks) };
            let also =
                if also.is_empty() { Vec::new() } else { [vec!["Also:".to_owned()], reasons(also, headline)].concat() };
            let (outages, causes): (Vec<_>, Vec<_>) =
                alert.findings.iter().cloned().partition(|one| one.topic == Topic::Outage);
            (
                alert,
                Status::Firing,
                subject(alert),
                vec![reasons(&causes, |whole| whole), reasons(&outages, |whole| whole), runbooks, also],
            )
        }
        Change::Back(alert) => {
            let subject = format!("{} reachable again", are(&alert.hosts, "hosts"));
            (alert, Status::Resolved, subject, aftermath(alert, open))
        }
        Change::Resolved(alert) if alert.topic == Topic::Outage => {
            let subject = format!("Resolved: the symptom of {} is gone", named(&alert.runbooks, "runbooks"));
            (alert, Status::Resolved, subject, aftermath(alert, open))
        }
        Change::Resolved(alert) => {
            (alert, Status::Resolved, format!("Resolved: {}", cause(alert)), aftermath(alert, open))
        }
        Change::Forgotten(alert) => {
            let text = vec!["No check has looked at it for five weeks. It may still be so.".to_owned()];
            (alert, Status::Resolved, format!("No longer checked: {}", cause(alert)), vec![text])
        }
    };
    let mut footer = vec![format!("Checked {} on {controller}", time(round.at))];
    footer.push(format!("Inventory: {}", round.inventory.join(", ")));
    if status == Status::Firing {
        footer.push(details(alert, round));
    }
    paragraphs.push(footer);
    let lines = |lines: &Vec<String>| lines.iter().map(|text| line(text)).collect::<Vec<_>>().join("\n");
    let mut text = if status == Status::Firing { findings(alert, round) } else { Vec::new() };
    text.extend(paragraphs.iter().filter(|lines| !lines.is_empty()).map(lines));
    Message {
        key: alert.key.clone(),
        topics: [alert.topic].into_iter().chain(alert.symptoms.first().map(|_| Topic::Outage)).collect(),
        status,
        code: alert.code,
        subject: line(&subject),
        text: text.join("\n\n"),
        at: round.at,
        hosts: alert.hosts.iter().cloned().collect(),
        runbooks: alert.runbooks.union(&alert.symptoms).cloned().collect(),
    }
}

/// A paragraph for each survey behind the alert that found something wrong. Its command is never cut.
fn findings(alert: &Alert, round: &Round<'_>) -> Vec<String> {
    let area = |runbook: &str| runbook.split('/').next().map(str::to_owned);
    let areas: BTreeSet<_> = alert.findings.iter().map(|one| area(&one.runbook)).collect();
    let checks = round.checks.iter().filter(|check| areas.contains(&area(check.runbook)));
    let found = checks.filter_map(|check| check.complete()?.diagnosis()).filter(|found| found.state != Health::Healthy);
    let paragraphs = found.map(|found| {
        let command = found.command.map(|command| format!("\nRecommended: {}", escape(&command)));
        shorten(&escape(&found.summary), SUMMARY) + &command.unwrap_or_default()
    });
    paragraphs.collect::<IndexSet<_>>().into_iter().collect()
}

/// One short line without control characters.
fn line(text: &str) -> String {
    clip(&escape(&clip(text)))
}

fn subject(alert: &Alert) -> String {
    let runbooks = are(&alert.runbooks, "runbooks");
    match alert.topic {
        Topic::Outage => format!("Outage: {}", cause(alert)),
        Topic::Unreachable if !alert.symptoms.is_empty() => format!("Outage: {}; {runbooks} not ready", cause(alert)),
        Topic::Unreachable => format!("{}: {runbooks} not ready", cause(alert)),
        Topic::Blocked | Topic::Invalid | Topic::Approval => format!("{runbooks} not ready: {}", cause(alert)),
    }
}

fn cause(alert: &Alert) -> String {
    let reason = headline(&alert.reason);
    match alert.topic {
        Topic::Outage => format!("the symptom of {} is present", named(&alert.runbooks, "runbooks")),
        Topic::Unreachable => format!("{} unreachable", are(&alert.hosts, "hosts")),
        _ if alert.hosts.is_empty() => reason.to_owned(),
        Topic::Blocked | Topic::Invalid | Topic::Approval => format!("{reason} ({})", named(&alert.hosts, "hosts")),
    }
}

/// A reason without what a check says of every `wait`, and without the details in brackets at its end.
fn headline(reason: &str) -> &str {
    let line = reason.lines().next().unwrap_or_default();
    let line = line.split_once("): ").filter(|_| line.starts_with("not met")).map_or(line, |(_, what)| what);
    let mut depth = 0;
    let opening = line.rfind(|c| {
        depth += i32::from(c == ')') - i32::from(c == '(');
        depth == 0
    });
    opening.filter(|at| *at > 0 && line.ends_with(')')).map_or(line, |at| line[..at].trim_end())
}

/// Each reason once, behind its hosts.
fn reasons(findings: &[Finding], shorten: fn(&str) -> &str) -> Vec<String> {
    let mut hosts: IndexMap<&str, BTreeSet<String>> = IndexMap::new();
    for one in findings {
        hosts.entry(shorten(one.reason.trim_start_matches("unreachable: "))).or_default().extend(one.host.clone());
    }
    let lines = hosts.into_iter().map(|(reason, hosts)| match some(hosts.into_iter(), HOSTS).join(", ").as_str() {
        "" => reason.to_owned(),
        hosts => format!("{hosts}: {reason}"),
    });
    some(lines, REASONS)
}

fn aftermath(alert: &Alert, open: &[Alert]) -> Vec<Vec<String>> {
    let since = vec![format!("First seen {}.", time(alert.since))];
    if alert.topic == Topic::Outage {
        return vec![since];
    }
    let others = open.iter().flat_map(|other| &other.findings).filter(|one| one.topic != Topic::Outage);
    let blocked: BTreeSet<&String> = others.map(|one| &one.runbook).collect();
    let (still, free) = alert.runbooks.iter().cloned().partition(|runbook| blocked.contains(runbook));
    vec![since, list("It no longer blocks:", &free), list("Not ready for another reason:", &still)]
}

/// The command that shows all of it.
fn details(alert: &Alert, round: &Round<'_>) -> String {
    let check = round.checks.iter().find(|check| check.id() == alert.findings[0].check);
    match check.and_then(|check| check.result.as_ref().ok()) {
        Some(state) => format!("Details: refloat report {}", state.header().run),
        None => "Details: refloat validate".to_owned(),
    }
}

fn list(heading: &str, names: &BTreeSet<String>) -> Vec<String> {
    let heading = (!names.is_empty()).then(|| heading.to_owned());
    heading.into_iter().chain(some(names.iter().map(|name| format!("- {name}")), RUNBOOKS)).collect()
}

/// The first few, and how many more there are.
fn some(all: impl ExactSizeIterator<Item = String>, most: usize) -> Vec<String> {
    let more = all.len().saturating_sub(most);
    all.take(most).chain((more > 0).then(|| format!("and {more} more"))).collect()
}

/// `web-1`, or `3 hosts`.
fn named(names: &BTreeSet<String>, plural: &str) -> String {
    names.first().filter(|_| names.len() == 1).cloned().unwrap_or_else(|| format!("{} {plural}", names.len()))
}

fn are(names: &BTreeSet<String>, plural: &str) -> String {
    format!("{} {}", named(names, plural), if names.len() == 1 { "is" } else { "are" })
}

fn time(at: Timestamp) -> String {
    format!("{:.16} UTC", at.rfc3339().replace('T', " "))
}
