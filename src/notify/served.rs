//! The inventories and clusters that a server reports on. Checks with the same channels leave those to it.

use std::collections::{BTreeMap, BTreeSet};
use std::path::PathBuf;
use std::time::Duration;

use serde::{Deserialize, Serialize};

use super::findings::{CheckRound, Finding, RunbookCheck};
use super::message::Topic;
use refloat_base::clock::Timestamp;
use refloat_base::health::{Health, area};
use refloat_event::Symptom;
use refloat_journal::SurveyReading;

/// A server's note to other processes, and to itself after a move.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct ServerNote {
    pub at: Timestamp,
    /// The settings with its channels.
    pub file: PathBuf,
    pub url: String,
    pub inventories: Vec<ServedInventory>,
    /// The names of the runbooks whose checks it repeats.
    #[serde(default)]
    pub runbooks: Vec<String>,
    /// The time that the news of such a check must last.
    #[serde(default)]
    pub lasting: Duration,
}

#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct ServedInventory {
    pub name: String,
    /// All sources that it has had, the present ones first.
    pub sources: Vec<Vec<String>>,
    /// The surveys of its clusters, and of the muted ones.
    pub surveys: Vec<String>,
    pub muted: Vec<String>,
    /// The survey of each runbook that one of those may propose.
    #[serde(default)]
    pub recoveries: BTreeMap<String, String>,
}

/// The last time at which a check has asked the server to read each cluster.
#[derive(Debug, Default)]
pub struct ReadRequests(pub(super) BTreeMap<String, Timestamp>);

impl ReadRequests {
    pub(super) fn key(inventory: &str, survey: &str) -> String {
        format!("{inventory} {survey}")
    }

    pub fn last(&self, inventory: &str, survey: &str) -> Option<Timestamp> {
        self.0.get(&Self::key(inventory, survey)).copied()
    }
}

impl ServerNote {
    /// The interval at which a server renews it.
    pub const RENEWED: Duration = Duration::from_secs(30);

    pub(super) fn is_alive(&self, now: Timestamp) -> bool {
        now.since(self.at) < 3 * Self::RENEWED
    }

    /// The inventory that has had these sources, or that has the same files by other paths.
    pub(super) fn inventory(&self, sources: &[String]) -> Option<&ServedInventory> {
        let files = |sources: &[String]| -> Vec<PathBuf> {
            sources.iter().map(|source| std::fs::canonicalize(source).unwrap_or_else(|_| source.into())).collect()
        };
        let has_files = |one: &&ServedInventory| one.sources.first().is_some_and(|own| files(own) == files(sources));
        self.inventories.iter().find(|one| one.knows(sources)).or_else(|| self.inventories.iter().find(has_files))
    }
}

impl ServedInventory {
    /// Whether the server sees what is stored under these sources.
    pub(super) fn knows(&self, sources: &[String]) -> bool {
        self.sources.iter().any(|own| own == sources)
    }

    /// The survey that a check of a recovery went without, as with `--limit`. It must judge the check's symptom.
    fn skipped_survey(&self, check: &RunbookCheck<'_>) -> Option<&String> {
        let has_none = check.result.as_ref().is_ok_and(|state| state.header().diagnosis.is_none());
        if has_none { self.recoveries.get(check.runbook) } else { None }
    }

    /// The surveys that the server must run, since these checks have news that its readings lack.
    pub(super) fn to_read(&self, round: &CheckRound<'_>) -> BTreeSet<String> {
        let has_symptom = |check: &&RunbookCheck<'_>| {
            check.complete().is_some_and(|result| result.symptom() == Some(Symptom::Present))
        };
        let skipped = round.checks.iter().filter(has_symptom).filter_map(|check| self.skipped_survey(check).cloned());
        let unseen: Vec<_> =
            if self.knows(&round.inventory) { Vec::new() } else { round.checks.iter().filter_map(stored).collect() };
        let overtaken =
            round.checks.iter().filter(has_symptom).filter_map(stored).filter(|pair| pair.1 == Health::Healthy);
        skipped.chain(unseen.into_iter().chain(overtaken).map(|(survey, _)| survey)).collect()
    }
}

/// The survey whose reading a check has stored, and the state that it found.
fn stored(check: &RunbookCheck<'_>) -> Option<(String, Health)> {
    let header = check.result.as_ref().ok()?.header();
    let found = header.diagnosis.as_ref()?;
    if !header.origin.iter().all(|origin| origin.params.is_empty()) {
        return None;
    }
    Some((found.survey.clone(), found.state))
}

/// The findings of a round. Those on a cluster that is in trouble or muted raise no alert.
pub(super) fn findings(
    round: &CheckRound<'_>,
    served: Option<&ServedInventory>,
    readings: &[SurveyReading],
) -> Vec<Finding> {
    let mut all = round.findings();
    let read: Vec<_> = round.checks.iter().filter_map(stored).collect();
    let ServedInventory { mut sources, mut surveys, muted, .. } = served.cloned().unwrap_or_default();
    sources.push(round.inventory.clone());
    // a server may not know of the first reading of its own check yet
    if round.server.is_some() {
        surveys.extend(read.iter().map(|(survey, _)| survey.clone()));
    }
    for reading in surveys.iter().filter_map(|survey| SurveyReading::newest(readings, survey, &sources)) {
        let survey = &reading.found.survey;
        let worst =
            read.iter().filter(|(own, _)| own == survey).fold(reading.found.state, |worst, pair| worst.max(pair.1));
        for check in &round.checks {
            let own = stored(check).map(|(own, _)| own);
            if own.as_ref().map_or_else(|| area(check.runbook) != area(survey), |own| own != survey) {
                continue;
            }
            let has_changed = check.result.as_ref().is_ok_and(|state| reading.since > state.opened());
            let is_left = served.is_some_and(|served| served.skipped_survey(check).is_some());
            let is_explained = |one: &Finding| match one.topic {
                Topic::Outage if is_left => true,
                // the survey may not look at what this runbook is for
                Topic::Outage if own.is_none() => worst == Health::Outage,
                _ => worst != Health::Healthy || has_changed,
            };
            let was_down = check.complete().is_some_and(|state| {
                !reading.spells().at_least(Health::Outage, [state.opened(), round.at], Duration::ZERO).is_empty()
            });
            let id = check.id();
            for one in all.iter_mut().filter(|one| one.check == id) {
                one.leads &= !is_explained(one) && !muted.contains(survey);
                one.is_doubted |= own.is_some() || was_down;
            }
        }
    }
    all
}
