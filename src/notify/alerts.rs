//! Decides which causes are new and which are gone. Pure.

use std::collections::{BTreeSet, HashMap, HashSet};

use indexmap::IndexMap;
use serde::{Deserialize, Serialize};

use super::findings::{CheckRound, FORGOTTEN, Finding, RunbookCheck};
use super::message::Topic;
use super::waiting::Waiting;
use refloat_base::clock::Timestamp;
use refloat_base::digest::Digest;
use refloat_base::health::Health;
use refloat_base::reason::{ReasonCode, stored_code};
use refloat_event::{RunState, Symptom};

/// A cause that people were notified of. Hosts that it hits in the same round share an alert.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub(super) struct Alert {
    pub key: String,
    pub topic: Topic,
    pub since: Timestamp,
    pub reason: String,
    #[serde(default, deserialize_with = "stored_code")]
    pub code: Option<ReasonCode>,
    /// All that it has ever hit.
    pub hosts: BTreeSet<String>,
    pub runbooks: BTreeSet<String>,
    /// The runbooks whose symptom came with its unreachable hosts.
    pub symptoms: BTreeSet<String>,
    /// Whether it is an outage that only a survey has found.
    #[serde(default)]
    pub is_of_survey: bool,
    /// It is open as long as it has one.
    pub findings: Vec<Finding>,
}

/// A change to the alerts in one round.
pub(super) enum Change {
    /// With the other reasons of the same checks.
    Opened(Alert, Vec<Finding>),
    /// Its hosts answer again.
    Back(Alert),
    Resolved(Alert),
    /// Its outage is over, and its hosts are still unreachable.
    Served(Alert),
    /// The hosts of the alert before it, in an alert of their own.
    Remains(Alert),
    /// No check covers it any more.
    Forgotten(Alert),
}

/// Applies the findings of a round to the open alerts of its inventory. `scope` keeps their keys apart from those of other inventories.
pub(super) fn update(
    open: &mut Vec<Alert>,
    round: &CheckRound<'_>,
    mut found: Vec<Finding>,
    waiting: Option<Waiting<'_>>,
    scope: &str,
) -> Vec<Change> {
    follow_moved_files(open, round);
    // halfway through its recovery, no runbook may fit an outage that people know of
    if round.is_busy && open.iter().flat_map(|alert| &alert.findings).any(|one| one.topic == Topic::Outage) {
        found.retain(|one| !one.is_of_survey());
    }
    let proof = Proof::of(round, &found);
    if let Some(mut waiting) = waiting {
        let told: Vec<&Finding> = open.iter().flat_map(|alert| &alert.findings).collect();
        waiting.keep_failures_back(round, &told, &mut found);
        waiting.keep_pages_open(round, &told, &mut found, |one| proof.ends(one));
    }
    let repeated: HashSet<_> = found.iter().map(|one| (one.identity(), one.check)).collect();
    let mut known = HashMap::new();
    for (index, alert) in open.iter_mut().enumerate() {
        for old in &alert.findings {
            known.insert(old.identity(), index);
        }
        alert.findings.retain(|one| !proof.ends(one) && !repeated.contains(&(one.identity(), one.check)));
    }
    let mut new: IndexMap<_, Vec<&Finding>> = IndexMap::new();
    for one in &found {
        match known.get(&one.identity()) {
            Some(index) => open[*index].add(one),
            None => new.entry((one.topic, &one.cause)).or_default().push(one),
        }
    }
    let is_stale = |one: &Finding| round.at.since(one.seen) > FORGOTTEN;
    let closed = open.extract_if(.., |alert| alert.findings.iter().all(is_stale));
    let mut changes: Vec<Change> = closed.map(|alert| proof.close(alert)).collect();
    for alert in open.iter_mut().filter(|alert| alert.has_outlived_its_outage()) {
        // under another key, so that the pager resolves the outage
        let rest = Alert::new(&Vec::from_iter(&alert.findings), &alert.key);
        let rest = Alert { since: alert.since, ..rest };
        changes.extend([Change::Served(std::mem::replace(alert, rest.clone())), Change::Remains(rest)]);
    }
    let (causes, others): (Vec<_>, Vec<_>) = new.into_values().partition(|all| all.iter().any(|one| one.leads));
    // an outage that comes with dead hosts is reported in their message
    let lost = causes.iter().flatten().filter(|one| one.topic == Topic::Unreachable);
    let lost: HashSet<String> = lost.filter_map(|one| one.host.clone()).collect();
    let (outages, causes): (Vec<_>, Vec<_>) =
        causes.into_iter().partition(|all| all[0].topic == Topic::Outage && proof.lacks_any(all[0], &lost));
    for findings in causes {
        let checks: HashSet<Digest> = findings.iter().map(|one| one.check).collect();
        let also = others.iter().filter_map(|all| all.iter().copied().find(|one| checks.contains(&one.check)));
        let mut alert = Alert::new(&findings, scope);
        if alert.topic == Topic::Unreachable {
            for outage in outages.iter().flatten() {
                alert.add(outage);
            }
        }
        changes.push(Change::Opened(alert.clone(), also.cloned().collect()));
        open.push(alert);
    }
    changes
}

/// Gives the findings of a runbook whose file has moved to its new check. On a server, a name stands for one runbook.
fn follow_moved_files(open: &mut [Alert], round: &CheckRound<'_>) {
    if round.server.is_none() {
        return;
    }
    for old in open.iter_mut().flat_map(|alert| &mut alert.findings) {
        if let Some(check) = round.checks.iter().find(|check| check.runbook == old.runbook && check.file != old.file) {
            (old.file, old.check) = (check.file.clone(), check.id());
        }
    }
}

impl Alert {
    fn new(findings: &[&Finding], scope: &str) -> Self {
        let first = findings[0];
        let hosts: BTreeSet<String> = findings.iter().filter_map(|one| one.host.clone()).collect();
        let key = Digest::of(serde_json::json!([scope, first.topic, first.cause, hosts]).to_string()).to_string();
        Self {
            key: format!("refloat-{key:.24}"),
            topic: first.topic,
            since: first.seen,
            reason: first.reason.clone(),
            code: first.code,
            hosts,
            symptoms: BTreeSet::new(),
            is_of_survey: first.is_of_survey(),
            runbooks: findings.iter().map(|one| one.runbook.clone()).collect(),
            findings: findings.iter().copied().cloned().collect(),
        }
    }

    fn has_outlived_its_outage(&self) -> bool {
        !self.symptoms.is_empty() && self.findings.iter().all(|one| one.topic != Topic::Outage)
    }

    fn add(&mut self, finding: &Finding) {
        let runbooks = if finding.topic == self.topic { &mut self.runbooks } else { &mut self.symptoms };
        runbooks.insert(finding.runbook.clone());
        self.findings.push(finding.clone());
    }
}

/// The evidence of a round. Findings that it could not check stay as they were.
struct Proof<'a> {
    checks: HashMap<Digest, &'a RunState>,
    files: HashSet<&'a str>,
    left_out: &'a HashSet<&'a str>,
    reached: HashSet<&'a str>,
    /// The checks that lacked a host that they need, or could not be rehearsed.
    partial: HashSet<Digest>,
    /// The surveys whose system works.
    working: HashSet<String>,
}

impl<'a> Proof<'a> {
    fn of(round: &'a CheckRound<'_>, found: &[Finding]) -> Self {
        let checks: HashMap<_, _> = round.checks.iter().filter_map(|one| Some((one.id(), one.complete()?))).collect();
        let hosts = checks.values().flat_map(|&state| state.hosts().keys().map(move |host| (state, host.as_str())));
        let surveys = round.checks.iter().filter_map(RunbookCheck::diagnosis);
        let is_unrehearsed =
            |state: &RunState| state.obstacles().iter().any(|one| one.reason.code == Some(ReasonCode::NotRehearsed));
        let unrehearsed = checks.iter().filter(|(_, state)| is_unrehearsed(state)).map(|(id, _)| *id);
        Self {
            working: surveys.filter(|found| found.state <= Health::Degraded).map(|found| found.survey).collect(),
            reached: hosts.filter(|(state, host)| state.unreachable(host).is_none()).map(|(_, host)| host).collect(),
            files: round.checks.iter().map(|one| one.file.as_str()).collect(),
            partial: found
                .iter()
                .filter(|one| one.topic == Topic::Unreachable)
                .map(|one| one.check)
                .chain(unrehearsed)
                .collect(),
            left_out: &round.left_out,
            checks,
        }
    }

    /// Whether the check of a finding could not reach one of these hosts. A proposed recovery may not even try.
    fn lacks_any(&self, finding: &Finding, hosts: &HashSet<String>) -> bool {
        let Some(state) = self.checks.get(&finding.check) else { return false };
        let proposed = finding.is_of_survey() || state.header().diagnosis.as_ref().is_some_and(|found| found.proposed);
        hosts.iter().any(|host| proposed || state.unreachable(host).is_some())
    }

    /// Whether the round would have found this again if it were still so.
    fn ends(&self, finding: &Finding) -> bool {
        let state = self.checks.get(&finding.check);
        let host = finding.host.as_deref().unwrap_or_default();
        let looked = state.is_some_and(|state| state.unreachable(host).is_none());
        let health = state.and_then(|state| state.header().diagnosis.as_ref()).map(|found| found.state);
        match finding.topic {
            Topic::Invalid => self.files.contains(&*finding.file) || self.left_out.contains(&*finding.runbook),
            Topic::Outage if finding.is_of_survey() => self.working.contains(&finding.runbook),
            Topic::Outage if health.is_some_and(|health| health <= Health::Degraded) => true,
            // a system that is worse off has not recovered
            Topic::Degraded if health.is_some_and(|health| health > Health::Degraded) => false,
            Topic::Outage | Topic::Degraded => state.is_some_and(|state| match state.symptom() {
                Some(symptom) => symptom != Symptom::Unknown,
                // a group that is blocked, or has lost its hosts, does not come to its symptom
                None => {
                    state.obstacles().is_empty() && state.hosts().keys().all(|host| state.unreachable(host).is_none())
                }
            }),
            Topic::Approval | Topic::Run | Topic::Failure | Topic::Duty | Topic::Storage => false,
            Topic::Unreachable => looked || self.reached.contains(host),
            Topic::Blocked => looked && !self.partial.contains(&finding.check),
        }
    }

    fn close(&self, alert: Alert) -> Change {
        if !alert.findings.is_empty() {
            Change::Forgotten(alert)
        } else if alert.topic == Topic::Unreachable && alert.hosts.iter().all(|host| self.reached.contains(&**host)) {
            Change::Back(alert)
        } else {
            Change::Resolved(alert)
        }
    }
}
