//! Words changes as messages that fit the screen of a phone, for any number of hosts and runbooks. Pure.

use std::collections::BTreeSet;

use indexmap::{IndexMap, IndexSet};

use super::alerts::{Alert, Change};
use super::findings::{CheckRound, Finding, ServerLinks};
use super::message::{Message, MessageScope, MessageStatus, Topic};
use refloat_base::clock::Timestamp;
use refloat_base::health::{DiagnosedState, Health, area};
use refloat_base::words::first_few;
use refloat_base::words::{clip, shorten};
use refloat_report::escape;
use refloat_view::start_path;

/// The most of each that a message names.
const RUNBOOKS: usize = 8;
const HOSTS: usize = 5;
const REASONS: usize = 3;
/// The longest summary or cause of a survey, in characters.
const SUMMARY: usize = 400;

/// The message of a change. `open` are the alerts that remain.
pub(super) fn message(change: &Change, open: &[Alert], round: &CheckRound<'_>, controller: &str) -> Message {
    let (alert, status, subject, mut paragraphs) = match change {
        Change::Served(alert) => {
            let place = round.server.map(|server| format!(" on {}", server.inventory)).unwrap_or_default();
            let hosts: BTreeSet<String> = alert.findings.iter().filter_map(|one| one.host.clone()).collect();
            let rest = format!("Still unreachable: {}.", first_few(hosts, HOSTS).join(", "));
            let text = vec![rest, format!("First seen {}.", time(alert.since))];
            (alert, MessageStatus::Resolved, format!("Resolved: the outage{place} is over"), vec![text])
        }
        Change::Remains(alert) => {
            let text = vec![reasons(&alert.findings, |whole| whole), list("Not ready:", &alert.runbooks)];
            (alert, MessageStatus::Firing, subject(alert), text)
        }
        Change::Opened(alert, also) => {
            let is_symptom = matches!(alert.topic, Topic::Outage | Topic::Degraded);
            let runbooks = if is_symptom { Vec::new() } else { list("Not ready:", &alert.runbooks) };
            let also =
                if also.is_empty() { Vec::new() } else { [vec!["Also:".to_owned()], reasons(also, headline)].concat() };
            let (outages, causes): (Vec<_>, Vec<_>) =
                alert.findings.iter().cloned().partition(|one| one.topic == Topic::Outage);
            (
                alert,
                MessageStatus::Firing,
                outage_subject(alert, round).unwrap_or_else(|| subject(alert)),
                vec![reasons(&causes, |whole| whole), reasons(&outages, |whole| whole), runbooks, also],
            )
        }
        Change::Back(alert) => {
            let subject = format!("{} reachable again", are(&alert.hosts, "hosts"));
            (alert, MessageStatus::Resolved, subject, aftermath(alert, open))
        }
        Change::Resolved(alert) if alert.is_of_survey => {
            let subject = format!("Resolved: {} no longer finds an outage", named(&alert.runbooks, "surveys"));
            (alert, MessageStatus::Resolved, subject, aftermath(alert, open))
        }
        Change::Resolved(alert) if matches!(alert.topic, Topic::Outage | Topic::Degraded) => {
            let subject = format!("Resolved: the symptom of {} is gone", named(&alert.runbooks, "runbooks"));
            (alert, MessageStatus::Resolved, subject, aftermath(alert, open))
        }
        Change::Resolved(alert) => {
            (alert, MessageStatus::Resolved, format!("Resolved: {}", cause(alert)), aftermath(alert, open))
        }
        Change::Forgotten(alert) => {
            let text = vec!["No check has looked at it for five weeks. It may still be so.".to_owned()];
            (alert, MessageStatus::Resolved, format!("No longer checked: {}", cause(alert)), vec![text])
        }
    };
    let mut footer = vec![format!("Checked {} on {controller}", time(round.at))];
    footer.push(format!(
        "Inventory: {}",
        round.server.map_or_else(|| round.inventory.join(", "), |server| server.inventory.clone())
    ));
    if status == MessageStatus::Firing {
        footer.push(details(alert, round));
    }
    paragraphs.push(footer);
    let lines = |lines: &Vec<String>| lines.iter().map(|text| line(text)).collect::<Vec<_>>().join("\n");
    let mut text = if status == MessageStatus::Firing { findings(alert, round) } else { Vec::new() };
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
        about: MessageScope::inventory(round.server.map(|server| server.inventory.as_str())),
        reached: Vec::new(),
        is_echo: matches!(change, Change::Remains(_)),
    }
}

/// A paragraph for each survey behind the alert that found something wrong, and one for its other outages. Commands and
/// links are never cut.
fn findings(alert: &Alert, round: &CheckRound<'_>) -> Vec<String> {
    let mut paragraphs: IndexSet<String> =
        diagnoses(alert, round).iter().map(|found| advice(found, round.server)).collect();
    if paragraphs.is_empty() {
        let outages = alert.findings.iter().filter(|one| one.topic == Topic::Outage).take(REASONS);
        paragraphs.extend(outages.filter_map(|one| start_link(&one.runbook, &IndexMap::new(), round.server)));
    }
    paragraphs.into_iter().collect()
}

/// The unhealthy diagnoses of the alert's areas.
fn diagnoses(alert: &Alert, round: &CheckRound<'_>) -> Vec<DiagnosedState> {
    let areas: BTreeSet<_> = alert.findings.iter().map(|one| area(&one.runbook)).collect();
    let found = round.checks.iter().filter_map(|check| {
        let found = check.diagnosis()?;
        (areas.contains(area(check.runbook)) || areas.contains(area(&found.survey))).then_some(found)
    });
    found.filter(|found| found.state != Health::Healthy).collect()
}

/// A server has a name for the inventory, so its subject names the place and the outage.
fn outage_subject(alert: &Alert, round: &CheckRound<'_>) -> Option<String> {
    if !matches!(alert.topic, Topic::Outage | Topic::Unreachable) {
        return None;
    }
    let server = round.server?;
    let found = diagnoses(alert, round).into_iter().find(|found| found.state == Health::Outage)?;
    Some(format!("Outage on {}: {}", server.inventory, found.brief().summary))
}

pub(super) fn advice(found: &DiagnosedState, server: Option<&ServerLinks>) -> String {
    let brief = found.brief();
    let mut lines = vec![shorten(&escape(&brief.summary), SUMMARY)];
    if server.is_some() {
        // people follow a link at once, so milder options come first
        lines.extend(brief.causes.iter().take(REASONS).map(|cause| shorten(&escape(cause), SUMMARY)));
        lines.extend(brief.does.map(|does| shorten(&escape(&format!("Recovery: {does}")), SUMMARY)));
        lines.extend(brief.loses.map(|loses| line(&format!("May lose: {loses}"))));
    }
    if let Some(best) = found.recoveries.first() {
        if brief.has_open_params {
            lines.extend(start_link(&best.runbook, &best.params, server));
            lines.extend(found.command.iter().map(|command| format!("Recommended: {}", escape(command))));
        } else {
            lines.push(format!("Recommended: {}, with the params that `refloat diagnose` shows", best.runbook));
        }
    }
    lines.join("\n")
}

/// The line that leads to the start form of a runbook, if a server offers it.
fn start_link(runbook: &str, params: &IndexMap<String, String>, server: Option<&ServerLinks>) -> Option<String> {
    let server = server.filter(|server| server.runbooks.iter().any(|name| name == runbook))?;
    Some(format!("Start it: {}{}", server.url, start_path(runbook, &server.inventory, params)))
}

/// One short line without control characters.
pub(super) fn line(text: &str) -> String {
    clip(&escape(&clip(text)))
}

fn subject(alert: &Alert) -> String {
    let runbooks = are(&alert.runbooks, "runbooks");
    match alert.topic {
        Topic::Outage => format!("Outage: {}", cause(alert)),
        Topic::Degraded => format!("Degraded: {}", cause(alert)),
        Topic::Unreachable if !alert.symptoms.is_empty() => format!("Outage: {}; {runbooks} not ready", cause(alert)),
        Topic::Unreachable => format!("{}: {runbooks} not ready", cause(alert)),
        _ => format!("{runbooks} not ready: {}", cause(alert)),
    }
}

fn cause(alert: &Alert) -> String {
    let reason = headline(&alert.reason);
    match alert.topic {
        Topic::Outage if alert.is_of_survey => format!("{} finds the system down", named(&alert.runbooks, "surveys")),
        Topic::Outage | Topic::Degraded => format!("the symptom of {} is present", named(&alert.runbooks, "runbooks")),
        Topic::Unreachable => format!("{} unreachable", are(&alert.hosts, "hosts")),
        _ if alert.hosts.is_empty() => reason.to_owned(),
        _ => format!("{reason} ({})", named(&alert.hosts, "hosts")),
    }
}

/// A reason without the details in brackets at its end.
fn headline(reason: &str) -> &str {
    let line = reason.lines().next().unwrap_or_default();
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
    let lines = hosts.into_iter().map(|(reason, hosts)| match first_few(hosts, HOSTS).join(", ").as_str() {
        "" => reason.to_owned(),
        hosts => format!("{hosts}: {reason}"),
    });
    first_few(lines, REASONS)
}

fn aftermath(alert: &Alert, open: &[Alert]) -> Vec<Vec<String>> {
    let since = vec![format!("First seen {}.", time(alert.since))];
    if matches!(alert.topic, Topic::Outage | Topic::Degraded) {
        return vec![since];
    }
    let others = open
        .iter()
        .flat_map(|other| &other.findings)
        .filter(|one| !matches!(one.topic, Topic::Outage | Topic::Degraded));
    let blocked: BTreeSet<&String> = others.map(|one| &one.runbook).collect();
    let (still, free) = alert.runbooks.iter().cloned().partition(|runbook| blocked.contains(runbook));
    vec![since, list("It no longer blocks:", &free), list("Not ready for another reason:", &still)]
}

/// The page or the command that shows all of it.
fn details(alert: &Alert, round: &CheckRound<'_>) -> String {
    let check = round.checks.iter().find(|check| check.id() == alert.findings[0].check);
    match (check.and_then(|check| check.result.as_ref().ok()), round.server) {
        (Some(state), Some(server)) => format!("Details: {}/runs/{}", server.url, state.header().run),
        (Some(state), None) => format!("Details: refloat report {}", state.header().run),
        (None, _) => "Details: refloat validate".to_owned(),
    }
}

fn list(heading: &str, names: &BTreeSet<String>) -> Vec<String> {
    let heading = (!names.is_empty()).then(|| heading.to_owned());
    heading.into_iter().chain(first_few(names.iter().map(|name| format!("- {name}")), RUNBOOKS)).collect()
}

/// `web-1`, or `3 hosts`.
fn named(names: &BTreeSet<String>, plural: &str) -> String {
    match names.first() {
        Some(only) if names.len() == 1 => only.clone(),
        _ => format!("{} {plural}", names.len()),
    }
}

fn are(names: &BTreeSet<String>, plural: &str) -> String {
    format!("{} {}", named(names, plural), if names.len() == 1 { "is" } else { "are" })
}

pub(super) fn time(at: Timestamp) -> String {
    format!("{:.16} UTC", at.rfc3339().replace('T', " "))
}
