//! Risks: no trouble yet, but the cause of the next outage, or of a failed recovery.

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

/// The risks of a survey. They never change its state.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct Risks<T = String> {
    /// The risks, also those that are accepted.
    #[serde(rename = "risks", default = "Vec::<Risk<T>>::new")]
    pub found: Vec<Risk<T>>,
    /// The risks that could not be judged, since a reading failed.
    #[serde(
        rename = "unchecked_risks",
        default = "Vec::<UncheckedRisk<T>>::new",
        skip_serializing_if = "Vec::is_empty"
    )]
    pub unchecked: Vec<UncheckedRisk<T>>,
    /// The mistakes in the list of accepted risks, or in the survey's output.
    #[serde(rename = "risk_errors", default = "Vec::<T>::new", skip_serializing_if = "Vec::is_empty")]
    pub errors: Vec<T>,
}

/// Something to mend while there is time.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct Risk<T = String> {
    pub code: String,
    pub hosts: Vec<String>,
    /// The finding. It holds for each of the hosts.
    pub message: T,
    pub remedy: Option<T>,
    /// The time that it is about, such as the end of a certificate, in RFC 3339.
    pub date: Option<String>,
    /// The amount that it is about, in `unit`.
    pub figure: Option<serde_json::Number>,
    pub unit: Option<String>,
    /// The recoveries that it would spoil.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub spoils: Vec<String>,
    /// The reason for which the inventory accepts it; null while it is open.
    pub accepted: Option<T>,
}

/// A risk that is neither found nor ruled out.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct UncheckedRisk<T = String> {
    pub code: String,
    pub hosts: Vec<String>,
    pub reason: T,
}

impl<T> Default for Risks<T> {
    fn default() -> Self {
        Self { found: Vec::new(), unchecked: Vec::new(), errors: Vec::new() }
    }
}

impl<T> Risks<T> {
    pub fn is_empty(&self) -> bool {
        self.found.is_empty() && self.unchecked.is_empty() && self.errors.is_empty()
    }

    /// Those that nobody has accepted.
    pub fn open(&self) -> impl Iterator<Item = &Risk<T>> {
        self.found.iter().filter(|risk| risk.accepted.is_none())
    }

    /// Whether each risk is ruled out or accepted.
    pub fn is_clear(&self) -> bool {
        self.open().next().is_none() && self.unchecked.is_empty()
    }

    /// The first open one that would spoil a recovery.
    pub fn spoiling(&self, runbook: &str) -> Option<&Risk<T>> {
        self.open().find(|risk| risk.spoils.iter().any(|name| name == runbook))
    }

    /// Converts every text.
    pub fn map<U>(&self, text: impl Fn(&T) -> U) -> Risks<U> {
        let found = |one: &Risk<T>| Risk {
            code: one.code.clone(),
            hosts: one.hosts.clone(),
            message: text(&one.message),
            remedy: one.remedy.as_ref().map(&text),
            date: one.date.clone(),
            figure: one.figure.clone(),
            unit: one.unit.clone(),
            spoils: one.spoils.clone(),
            accepted: one.accepted.as_ref().map(&text),
        };
        let unchecked = |one: &UncheckedRisk<T>| UncheckedRisk {
            code: one.code.clone(),
            hosts: one.hosts.clone(),
            reason: text(&one.reason),
        };
        Risks {
            found: self.found.iter().map(found).collect(),
            unchecked: self.unchecked.iter().map(unchecked).collect(),
            errors: self.errors.iter().map(&text).collect(),
        }
    }
}

impl<'a, T: Clone> FromIterator<&'a Self> for Risks<T> {
    fn from_iter<I: IntoIterator<Item = &'a Self>>(each: I) -> Self {
        let mut all = Self::default();
        for one in each {
            all.found.extend_from_slice(&one.found);
            all.unchecked.extend_from_slice(&one.unchecked);
            all.errors.extend_from_slice(&one.errors);
        }
        all
    }
}

/// The inventory var that accepts the risks of a service: `consul_accepted_risks`.
pub fn accepting_var(service: &str) -> String {
    format!("{}_accepted_risks", service.replace(|c: char| !c.is_ascii_alphanumeric(), "_"))
}
