//! The findings of checks, split into causes and their possible consequences.

use std::collections::HashSet;
use std::time::Duration;

use serde::{Deserialize, Serialize};

use super::message::Topic;
use refloat_base::clock::Timestamp;
use refloat_base::digest::Digest;
use refloat_base::health::{DiagnosedState, Health};
use refloat_base::reason::{Reason, ReasonCode, stored_code};
use refloat_base::unmet::lasting;
use refloat_base::words::clip;
use refloat_event::{RunState, Symptom};

/// A finding that no check has repeated for so long is forgotten: its runbook may be gone.
pub(super) const FORGOTTEN: Duration = Duration::from_hours(35 * 24);

/// Checks that were made together, with one inventory.
#[derive(Debug)]
pub struct CheckRound<'a> {
    /// The sources of the inventory, with absolute paths.
    pub inventory: Vec<String>,
    pub checks: Vec<RunbookCheck<'a>>,
    /// The names of the runbooks that do not apply to the inventory.
    pub left_out: HashSet<&'a str>,
    pub at: Timestamp,
    /// Whether a run was at work during the checks.
    pub is_busy: bool,
    /// The server that has started the checks.
    pub server: Option<&'a ServerLinks>,
}

/// The details that a message needs to link to the pages of a server.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct ServerLinks {
    /// Without a slash at its end.
    pub url: String,
    /// Its name for the inventory.
    pub inventory: String,
    /// The names of the runbooks that it offers.
    pub runbooks: Vec<String>,
}

/// The cause of an outage that a survey has found, and no symptom.
const SURVEY: &str = "survey ";

impl CheckRound<'_> {
    pub(super) fn findings(&self) -> Vec<Finding> {
        let mut found: Vec<Finding> = self.checks.iter().flat_map(|check| check.findings(self.at)).collect();
        // while a run works, its lock is expected, as is anything else that a check sees on its hosts
        let locked = found.iter().filter(|one| self.is_busy && one.code == Some(ReasonCode::Locked));
        let locked: HashSet<Digest> = locked.map(|one| one.check).collect();
        for one in found.iter_mut().filter(|one| one.topic == Topic::Blocked && locked.contains(&one.check)) {
            one.leads = false;
        }
        // dead hosts say why a system is degraded
        let lacks_hosts = found.iter().any(|one| one.topic == Topic::Unreachable);
        for one in found.iter_mut().filter(|one| one.topic == Topic::Degraded) {
            one.leads = !lacks_hosts;
        }
        let surveyed = || self.checks.iter().filter_map(|check| Some((check, check.diagnosis()?)));
        let has_symptom =
            |check: &RunbookCheck<'_>| check.complete().and_then(RunState::symptom) == Some(Symptom::Present);
        let mut told: HashSet<String> =
            surveyed().filter(|(check, _)| has_symptom(check)).map(|(_, found)| found.survey).collect();
        for (check, diagnosis) in surveyed() {
            if diagnosis.state == Health::Outage && told.insert(diagnosis.survey.clone()) {
                found.push(check.outage(diagnosis, self.at));
            }
        }
        found
    }
}

/// The check of one runbook.
#[derive(Debug)]
pub struct RunbookCheck<'a> {
    pub runbook: &'a str,
    /// The absolute path of the runbook.
    pub file: String,
    /// The dry run, or why the files are invalid. A dry run that was cut short counts for nothing.
    pub result: Result<&'a RunState, Reason<String>>,
}

/// One thing that one check has found, on one host at most.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub(super) struct Finding {
    pub topic: Topic,
    /// The same for all findings of a topic that have the same cause: the code and the subject of their reason.
    pub cause: String,
    /// `None` for an outage, and if a release without codes found it.
    #[serde(default, deserialize_with = "stored_code")]
    pub code: Option<ReasonCode>,
    pub host: Option<String>,
    /// The sentence for channels.
    pub reason: String,
    pub runbook: String,
    pub file: String,
    /// See [`RunbookCheck::id`].
    pub check: Digest,
    /// Whether it is the first reason of its check. Later ones often follow from it, so they raise no alert.
    pub leads: bool,
    /// Whether it is an outage that may have been an election, to judge by the readings of its cluster.
    #[serde(skip)]
    pub is_doubted: bool,
    pub seen: Timestamp,
}

impl RunbookCheck<'_> {
    /// The same for checks of the same runbook with the same params and limit.
    pub(super) fn id(&self) -> Digest {
        let origin = self.result.as_ref().ok().and_then(|state| state.header().origin.as_ref());
        Digest::of(serde_json::json!([self.file, origin.map(|origin| (&origin.params, &origin.limit))]).to_string())
    }

    pub(super) fn complete(&self) -> Option<&RunState> {
        self.result.as_ref().ok().copied().filter(|state| state.ready().is_some())
    }

    pub(super) fn diagnosis(&self) -> Option<DiagnosedState> {
        self.result.as_ref().ok()?.diagnosis()
    }

    /// An outage for which no checked runbook has its symptom.
    fn outage(&self, found: DiagnosedState, seen: Timestamp) -> Finding {
        let reason = match found.command {
            Some(_) => "No runbook of this check matches this outage.",
            None => "No runbook fits this outage. To see all that was found: refloat diagnose",
        };
        Finding {
            topic: Topic::Outage,
            cause: format!("{SURVEY}{}", found.survey),
            code: None,
            host: None,
            reason: reason.to_owned(),
            runbook: found.survey,
            file: self.file.clone(),
            check: self.id(),
            leads: true,
            is_doubted: false,
            seen,
        }
    }

    fn findings(&self, seen: Timestamp) -> Vec<Finding> {
        let check = self.id();
        // only `told` reaches a channel
        let finding = |topic, host: Option<&str>, reason: &Reason<String>, told: String| Finding {
            topic,
            cause: match (topic, reason.code) {
                (Topic::Unreachable, _) => String::new(),
                (Topic::Outage | Topic::Degraded, _) => self.runbook.to_owned(),
                (_, Some(code)) => format!("{code} {}", reason.subject.as_deref().unwrap_or_default()),
                (_, None) => lasting(&reason.text),
            },
            code: reason.code,
            host: host.map(str::to_owned),
            reason: told,
            runbook: self.runbook.to_owned(),
            file: self.file.clone(),
            check,
            leads: true,
            is_doubted: false,
            seen,
        };
        if let Err(why) = &self.result {
            // it is about files of the controller
            return vec![finding(Topic::Invalid, None, why, why.text.clone())];
        }
        let Some(state) = self.complete() else { return Vec::new() };
        let mut found = Vec::new();
        let mut blocked = Vec::new();
        let mut dead = HashSet::new();
        // after a step that could not be rehearsed, the others lack its results
        let mut is_rehearsed = true;
        for obstacle in state.obstacles() {
            is_rehearsed &= obstacle.reason.code != Some(ReasonCode::NotRehearsed);
            let missed = state.behind(&obstacle);
            if missed.is_empty() && is_rehearsed {
                let told = format!("{} (step `{}`)", clip(&obstacle.reason.brief()), obstacle.step);
                blocked.push(finding(Topic::Blocked, obstacle.host, &obstacle.reason.draft(), told));
            }
            let new = missed.into_iter().filter(|(host, _)| dead.insert(*host));
            found.extend(new.map(|(host, why)| finding(Topic::Unreachable, Some(host), &why.draft(), why.brief())));
        }
        // during an outage it is no news that the recoveries for other outages are not ready
        let is_for_another = state
            .diagnosis()
            .is_some_and(|found| found.state == Health::Outage && found.command.is_some() && !found.proposed);
        let first =
            if dead.is_empty() && !is_for_another { blocked.first().map(|first| first.cause.clone()) } else { None };
        found.extend(blocked.into_iter().map(|one| Finding { leads: Some(&one.cause) == first.as_ref(), ..one }));
        if state.symptom() == Some(Symptom::Present) {
            let ready = if found.is_empty() { "is ready to run" } else { "is not ready" };
            let is_degraded = state.diagnosis().is_some_and(|found| found.state == Health::Degraded);
            let (topic, what) = if is_degraded { (Topic::Degraded, "state") } else { (Topic::Outage, "outage") };
            let sick = state.symptom_hosts();
            let on = if sick.is_empty() { String::new() } else { format!(" on {}", sick.join(", ")) };
            let advice = state.symptom_advice().map(|advice| format!("; {advice}")).unwrap_or_default();
            let text =
                format!("{} matches this {what}{on} and {ready}: {}{advice}", self.runbook, state.header().title);
            found.push(finding(topic, None, &Reason::default(), text));
        }
        found
    }
}

impl Finding {
    /// The same for all checks that find it.
    pub(super) fn identity(&self) -> (Topic, String, Option<String>) {
        (self.topic, self.cause.clone(), self.host.clone())
    }

    /// Whether it is an outage that only a survey has found. Then `runbook` is that survey.
    pub(super) fn is_of_survey(&self) -> bool {
        self.topic == Topic::Outage && self.cause.starts_with(SURVEY)
    }
}
