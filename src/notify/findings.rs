//! What checks have found, sorted into causes and what may only follow from them.

use std::collections::HashSet;

use serde::{Deserialize, Serialize};

use super::message::Topic;
use crate::base::clock::Timestamp;
use crate::base::digest::Digest;
use crate::event::{HostStatus, RunState, Symptom, gist};

/// Checks that were made together, with one inventory.
#[derive(Debug)]
pub struct Round<'a> {
    /// The sources of the inventory, with absolute paths.
    pub inventory: Vec<String>,
    pub checks: Vec<Check<'a>>,
    /// The names of the runbooks that do not apply to the inventory.
    pub left_out: HashSet<&'a str>,
    pub at: Timestamp,
}

/// The check of one runbook.
#[derive(Debug)]
pub struct Check<'a> {
    pub runbook: &'a str,
    /// The absolute path of the runbook.
    pub file: String,
    /// The dry run, or why the files are invalid. A dry run that was cut short counts for nothing.
    pub result: Result<&'a RunState, &'a str>,
}

/// One thing that one check has found, on one host at most.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub(super) struct Finding {
    pub topic: Topic,
    /// The same for all findings of a topic that have the same cause.
    pub cause: String,
    pub host: Option<String>,
    pub reason: String,
    pub runbook: String,
    pub file: String,
    /// See [`Check::id`].
    pub check: Digest,
    /// Whether it is the first reason of its check. Later ones often follow from it, so they raise no alert.
    pub leads: bool,
    pub seen: Timestamp,
}

impl Check<'_> {
    /// The same for checks of the same runbook with the same params and limit.
    pub(super) fn id(&self) -> Digest {
        let origin = self.result.ok().and_then(|state| state.header().origin.as_ref());
        Digest::of(serde_json::json!([self.file, origin.map(|origin| (&origin.params, &origin.limit))]).to_string())
    }

    pub(super) fn complete(&self) -> Option<&RunState> {
        self.result.ok().filter(|state| state.ready().is_some())
    }

    pub(super) fn findings(&self, seen: Timestamp) -> Vec<Finding> {
        let check = self.id();
        let finding = |topic, cause: &str, host: Option<&str>, reason: &str| Finding {
            topic,
            cause: cause.to_owned(),
            host: host.map(str::to_owned),
            reason: reason.to_owned(),
            runbook: self.runbook.to_owned(),
            file: self.file.clone(),
            check,
            leads: true,
            seen,
        };
        if let Err(why) = self.result {
            return vec![finding(Topic::Invalid, &gist(why), None, why)];
        }
        let Some(state) = self.complete() else { return Vec::new() };
        let (mut found, mut blocked, mut dead) = (Vec::new(), Vec::new(), HashSet::new());
        for obstacle in state.obstacles() {
            let reason = obstacle.reason.as_str();
            let words = reason.split(|c: char| c.is_whitespace() || ",:;()`".contains(c));
            let named = obstacle.host.into_iter().chain(words);
            let missed: Vec<_> = named.filter_map(|host| Some((host, unreachable(state, host)?))).collect();
            if missed.is_empty() {
                blocked.push(finding(Topic::Blocked, &gist(reason), obstacle.host, reason));
            }
            let new = missed.into_iter().filter(|(host, _)| dead.insert(*host));
            found.extend(new.map(|(host, why)| finding(Topic::Unreachable, "", Some(host), why)));
        }
        let first = blocked.first().filter(|_| dead.is_empty()).map(|first| first.cause.clone());
        found.extend(blocked.into_iter().map(|one| Finding { leads: Some(&one.cause) == first.as_ref(), ..one }));
        if state.symptom() == Some(Symptom::Present) {
            let ready = if found.is_empty() { "is ready to run" } else { "is not ready" };
            let reason = format!("{} matches this outage and {ready}: {}", self.runbook, state.header().title);
            found.push(finding(Topic::Outage, self.runbook, None, &reason));
        }
        found
    }
}

/// Why a check could not reach a host.
pub(super) fn unreachable<'a>(state: &'a RunState, host: &str) -> Option<&'a str> {
    match state.hosts().get(host)? {
        HostStatus::Unreachable(why) => Some(why.as_str().trim_start_matches("unreachable: ")),
        HostStatus::Reached(_) => None,
    }
}
