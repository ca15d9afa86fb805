//! Words the summary of an incident: how it began, its time without service, and what is left. Pure.

use indexmap::IndexMap;

use super::group::{Incident, IncidentEntry, WriteOutage};
use crate::style::{between, took};
use refloat_base::clock::{Timestamp, millis};
use refloat_base::health::service;
use refloat_journal::ListedRun;

/// The most outages of a service that get a sentence each.
const LISTED: usize = 2;

/// `healthy` is the diagnosis that found the last cluster healthy again.
pub(super) fn sentences(incident: &Incident, outages: &[WriteOutage], healthy: Option<Timestamp>) -> Vec<String> {
    let Some(first) = incident.entries.first() else { return Vec::new() };
    let runs = || {
        incident
            .entries
            .iter()
            .filter_map(|entry| if let IncidentEntry::Run(run) = entry { Some(&**run) } else { None })
    };
    let mut all = Vec::new();
    let beginning = match first {
        IncidentEntry::Diagnosis(_) => "the first diagnosis",
        IncidentEntry::Run(run) => {
            all.extend(run.had_symptom.then(|| symptom(run)));
            "that run began"
        }
    };
    all.extend(downtime(outages));
    let doubt = match first {
        _ if !outages.is_empty() => "An outage begins before its diagnosis; refloat does not know when.",
        IncidentEntry::Diagnosis(_) => "No diagnosis found an outage.",
        IncidentEntry::Run(_) => "No diagnosis came before the run, so the time without service is not known.",
    };
    all.push(doubt.to_owned());
    all.extend(healthy.map(|at| format!("Found healthy again {} after {beginning}.", between(first.at(), at))));
    let troubled = incident.troubled.iter();
    all.extend(troubled.map(|last| format!("Last diagnosis of {}: {}.", service(&last.survey), last.state.word())));
    for run in runs() {
        all.extend(run.owed().iter().map(|duty| format!("Still pending: refloat duty {} {}", run.run, duty.name())));
    }
    all
}

fn time(at: Timestamp) -> String {
    jiff::Timestamp::from(at).strftime("%T UTC").to_string()
}

fn symptom(run: &ListedRun) -> String {
    let end = match run.verdict {
        Some(_) => format!("It ended after {}: {}.", between(run.opened, run.ended()), run.state),
        None => "It has not ended.".to_owned(),
    };
    format!("The run of {} at {} found its symptom. {end}", run.runbook, time(run.opened))
}

/// A sentence for each outage, or a total for a service with many.
fn downtime(outages: &[WriteOutage]) -> Vec<String> {
    let mut services: IndexMap<&str, Vec<&WriteOutage>> = IndexMap::new();
    for outage in outages {
        services.entry(&outage.service).or_default().push(outage);
    }
    let mut all = Vec::new();
    for (service, mut own) in services {
        let ended: Vec<_> = own.iter().filter_map(|outage| Some((outage.found, outage.over?))).collect();
        if ended.len() > LISTED {
            all.extend(total(service, &ended));
            own.retain(|outage| outage.over.is_none());
        }
        all.extend(own.into_iter().map(without_service));
    }
    all
}

fn total(service: &str, ended: &[(Timestamp, Timestamp)]) -> Option<String> {
    let (found, over) = *ended.iter().max_by_key(|(found, over)| over.since(*found))?;
    let sum = millis(ended.iter().map(|(found, over)| over.since(*found)).sum());
    Some(format!(
        "{service} was without service {} times, for {} in all. The longest time was {}, from the diagnosis at {}.",
        ended.len(),
        took(sum),
        between(found, over),
        time(found)
    ))
}

fn without_service(WriteOutage { service, found, over, by_run, last_found }: &WriteOutage) -> String {
    let at = time(*found);
    let last = last_found.map(|last| format!(" It was last seen down at {}.", time(last))).unwrap_or_default();
    let end = if *by_run { "the end of the recovery" } else { "the one that found it working" };
    match over {
        Some(over) => {
            let long = between(*found, *over);
            format!("{service} was without service for {long}, from the diagnosis at {at} to {end}.{last}")
        }
        None => format!("{service} has not been seen working since the diagnosis at {at}."),
    }
}
