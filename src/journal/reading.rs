//! The result of a survey, as the journal keeps it.

use serde::{Deserialize, Serialize};

use super::past_diagnosis::{PastDiagnosis, places};
use super::spells::HealthSpells;
use refloat_base::clock::Timestamp;
use refloat_base::health::{DiagnosedState, DiagnosisBrief, Health};

/// The result of one survey. It must hold no secret.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct SurveyReading {
    /// The sources of the inventory.
    pub inventory: Vec<String>,
    /// The start of the survey.
    pub at: Timestamp,
    /// The first reading with this state.
    pub since: Timestamp,
    /// The states before it, and its own.
    #[serde(default)]
    pub spells: HealthSpells,
    pub found: DiagnosedState,
    /// Whether clients are shown to be served, though the state may be unknown.
    #[serde(default)]
    pub serves: bool,
    pub unreachable: Vec<String>,
    /// The servers that answer and have an open duty.
    pub back: Vec<String>,
    /// Whether the survey is missing, or no longer applies to the inventory.
    pub is_gone: bool,
}

impl SurveyReading {
    pub fn new(inventory: &[String], found: DiagnosedState, at: Timestamp) -> Self {
        let inventory = inventory.to_vec();
        let (unreachable, back, spells) = Default::default();
        Self { inventory, at, since: at, spells, found, serves: false, unreachable, back, is_gone: false }
    }

    /// A stored reading. One that cannot be decoded is unknown and overdue, so that it ends no alert.
    pub(super) fn decode(stored: &serde_json::Value) -> Option<Self> {
        Self::deserialize(stored).ok().or_else(|| {
            let inventory = Vec::deserialize(&stored["inventory"]).ok()?;
            let survey = stored["found"]["survey"].as_str()?;
            Some(Self::failed(&inventory, survey, "its stored reading cannot be decoded", Timestamp(0)))
        })
    }

    /// Its states so far. An earlier version has stored only the beginning of the last.
    pub fn spells(&self) -> HealthSpells {
        let mut spells = self.spells.clone();
        spells.add(self.since, self.found.state);
        spells.add(self.at, self.found.state);
        spells
    }

    /// A survey that could not run. The state is then unknown, whatever it was before. `why` quotes no host.
    pub fn failed(inventory: &[String], survey: &str, why: &str, at: Timestamp) -> Self {
        let summary = format!("The survey {survey} failed: {why}");
        let found = DiagnosedState {
            survey: survey.to_owned(),
            state: Health::Unknown,
            brief: Some(Box::new(DiagnosisBrief::only(summary.clone()))),
            summary,
            command: None,
            proposed: false,
            hosts: Vec::new(),
            causes: Vec::new(),
            recoveries: Vec::new(),
            risks: Box::default(),
        };
        Self::new(inventory, found, at)
    }

    /// The newest of a survey on an inventory that has had these sources.
    pub fn newest<'a>(all: &'a [Self], survey: &str, sources: &[Vec<String>]) -> Option<&'a Self> {
        all.iter().filter(|one| one.found.survey == survey && sources.contains(&one.inventory)).max_by_key(|one| one.at)
    }

    pub(super) fn for_history(self, before: Option<Timestamp>, ended: Timestamp) -> PastDiagnosis {
        let DiagnosedState { survey, state, summary, causes, .. } = self.found;
        PastDiagnosis {
            at: self.at,
            ended: Some(ended),
            survey,
            state,
            summary,
            causes,
            places: places(&self.inventory),
            hosts: Vec::new(),
            before,
        }
    }
}
