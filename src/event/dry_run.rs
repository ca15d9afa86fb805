//! Results of a dry run: whether a run could start, and whether the outage is present.

use std::collections::HashSet;

use indexmap::IndexSet;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use super::findings::{UncheckedReason, UncheckedStep};
use super::legacy;
use super::outcome::Forecast;
use super::records::{ForeseenUnit, HostStatus};
use super::run::Verdict;
use super::state::RunState;
use refloat_base::health::{DiagnosedState, Health};
use refloat_base::reason::Reason;
use refloat_base::secret::Redacted;

/// The wording of the reasons of dry runs. Releases without codes compare two dry runs by their sentences if it is equal.
pub const WORDING: u32 = 2;

/// Whether the outage that a runbook is for is present.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "snake_case")]
pub enum Symptom {
    /// The outage is present.
    Present,
    /// There is nothing to recover.
    Absent,
    /// The check could not determine it.
    Unknown,
}

impl Symptom {
    /// The result of two conditions that must both hold.
    fn and(self, other: Self) -> Self {
        match (self, other) {
            (Self::Absent, _) | (_, Self::Absent) => Self::Absent,
            (Self::Present, other) => other,
            (Self::Unknown, _) => Self::Unknown,
        }
    }

    pub fn word(self) -> &'static str {
        match self {
            Self::Present => "present",
            Self::Absent => "absent",
            Self::Unknown => "unknown",
        }
    }
}

/// Why a run could not be made now.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub struct Obstacle<'a> {
    /// The first step that it stops.
    pub step: &'a str,
    /// The host, if it is about one.
    pub host: Option<&'a str>,
    #[serde(flatten)]
    pub reason: &'a Reason,
}

/// Changes since the previous check.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize)]
pub struct ReadinessChange {
    /// Steps that are newly blocked.
    pub blocked: Vec<BlockedStep>,
    /// Steps that are no longer blocked.
    pub recovered: Vec<BlockedStep>,
    /// The old and the new symptom, if they differ.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub symptom: Option<(Option<Symptom>, Option<Symptom>)>,
    /// The hosts that have newly got a symptom that others had before.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub spread: Vec<String>,
}

impl ReadinessChange {
    pub fn is_empty(&self) -> bool {
        *self == Self::default()
    }
}

/// A blocked step, with its host if it has one.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub struct BlockedStep {
    pub step: String,
    pub host: Option<String>,
    #[serde(flatten)]
    pub reason: Reason,
}

impl BlockedStep {
    /// A reason without a code cannot be compared, so an upgrade changes nothing.
    fn is_the_same(&self, other: &Self) -> bool {
        let own = &self.reason;
        let theirs = &other.reason;
        let same_cause = (own.code, &own.subject) == (theirs.code, &theirs.subject);
        (&self.step, &self.host) == (&other.step, &other.host) && (same_cause || own.code.and(theirs.code).is_none())
    }
}

impl RunState {
    /// The changes since an earlier dry run, or since a clean one if there is none. Compares causes by code and subject, so a
    /// different observed value is no change.
    pub fn change_since(&self, before: Option<&Self>) -> ReadinessChange {
        let places = |state: &Self| -> Vec<BlockedStep> {
            let all = state.obstacles().into_iter().map(|obstacle| BlockedStep {
                step: obstacle.step.to_owned(),
                host: obstacle.host.map(str::to_owned),
                reason: obstacle.reason.clone(),
            });
            all.collect()
        };
        let then = before.map(places).unwrap_or_default();
        let now = places(self);
        let other = |these: &[BlockedStep], those: &[BlockedStep]| {
            let same = |one: &BlockedStep| those.iter().any(|other| other.is_the_same(one));
            these.iter().filter(|one| !same(one)).cloned().collect()
        };
        let blocked = other(&now, &then);
        let recovered = other(&then, &now);
        let was = before.map_or_else(|| self.symptom().map(|_| Symptom::Absent), Self::symptom);
        let symptom = (was != self.symptom()).then(|| (was, self.symptom()));
        let had = before.map(Self::symptom_hosts).unwrap_or_default();
        let spread = self.symptom_hosts().into_iter().filter(|host| !had.is_empty() && !had.contains(host)).collect();
        ReadinessChange { blocked, recovered, symptom, spread }
    }

    pub fn forecasts(&self) -> &[ForeseenUnit] {
        &self.forecasts
    }

    /// Whether a run could start now; `None`: the dry run goes on, or ended before it had looked at everything.
    pub fn ready(&self) -> Option<bool> {
        let (_, closed) = self.closed()?;
        let looked = matches!(closed.verdict, Verdict::Ready | Verdict::NotReady | Verdict::Refused);
        looked.then(|| self.obstacles().is_empty())
    }

    /// The findings of the runbook's survey before this check.
    pub fn diagnosis(&self) -> Option<DiagnosedState> {
        self.header.diagnosis.as_ref().map(|found| found.map(ToString::to_string))
    }

    /// Whether the outage is there; `None`: the runbook has no `symptom`. Unless the system is healthy, its survey decides
    /// which runbook the outage is for: with rehearsed params, a symptom may hold by chance.
    pub fn symptom(&self) -> Option<Symptom> {
        let own = self.own_symptom();
        let Some(found) = &self.header.diagnosis else { return own };
        match (own, found.state) {
            // a run would be refused, whatever was proposed
            (Some(Symptom::Absent), _) | (_, Health::Healthy) => own,
            _ if found.proposed => Some(Symptom::Present),
            // "absent" would end the alert of an outage that has become too bad for any runbook
            (Some(Symptom::Present), _) if found.command.is_none() => Some(Symptom::Unknown),
            (Some(Symptom::Present), _) => Some(Symptom::Absent),
            _ => own,
        }
    }

    /// The combined result of the `symptom` steps. It is present if each of them holds, on some host that no other finds healthy.
    fn own_symptom(&self) -> Option<Symptom> {
        let sick = self.sick();
        let of_step = |step: &String| {
            let hosts = || self.symptoms.iter().filter(|(of, _)| of == step).map(|(_, hosts)| hosts);
            if hosts().flat_map(|hosts| &hosts.present).any(|host| sick.contains(host)) {
                return Some(Symptom::Present);
            }
            if hosts().next().is_some() {
                return Some(if hosts().all(|hosts| hosts.unknown.is_empty()) {
                    Symptom::Absent
                } else {
                    Symptom::Unknown
                });
            }
            let own = self.forecasts.iter().filter(|foreseen| foreseen.unit.step == *step);
            let each = own.map(|foreseen| match foreseen.forecast {
                Forecast::Absent { .. } => Symptom::Absent,
                Forecast::Holds => Symptom::Present,
                _ => Symptom::Unknown,
            });
            // the walk does not enter a group or runbook whose hosts only an alert gives
            let is_awaited =
                || self.unchecked.0.iter().any(|one| one.step == *step && one.code == UncheckedReason::NoAlert);
            each.reduce(Symptom::and).or_else(|| is_awaited().then_some(Symptom::Unknown))
        };
        let asks = self.header.outline.iter().filter(|known| known.action == "symptom");
        asks.filter_map(|known| of_step(&known.step)).reduce(Symptom::and)
    }

    /// The hosts on which a `symptom` step holds, and none fails.
    fn sick(&self) -> IndexSet<&String> {
        let healthy: HashSet<&String> = self.symptoms.iter().flat_map(|(_, hosts)| &hosts.absent).collect();
        self.symptoms.iter().flat_map(|(_, hosts)| &hosts.present).filter(|host| !healthy.contains(host)).collect()
    }

    /// The hosts that have the symptom; none unless it is present, and its guards name hosts.
    pub fn symptom_hosts(&self) -> Vec<String> {
        let is_present = [self.own_symptom(), self.symptom()] == [Some(Symptom::Present); 2];
        if is_present { self.sick().into_iter().cloned().collect() } else { Vec::new() }
    }

    /// How to recover only the hosts that have the symptom, if others lack it.
    pub fn symptom_advice(&self) -> Option<&Redacted> {
        if self.symptom_hosts().is_empty() {
            return None;
        }
        self.symptoms.iter().find_map(|(_, hosts)| hosts.advice.as_ref())
    }

    /// The steps that the dry run could not look at, and the number of its changing steps.
    pub fn unchecked(&self) -> (&[UncheckedStep], usize) {
        (&self.unchecked.0, self.unchecked.1)
    }

    /// Everything that would stop a run, each host and reason once.
    pub fn obstacles(&self) -> Vec<Obstacle<'_>> {
        let mut all = Vec::new();
        let mut known = HashSet::new();
        for foreseen in &self.forecasts {
            let Forecast::Blocked { reason } = &foreseen.forecast else { continue };
            let host = foreseen.unit.about.as_deref();
            if known.insert((host, &reason.text)) {
                all.push(Obstacle { step: &foreseen.unit.step, host, reason });
            }
        }
        all
    }

    /// Why a host could not be reached.
    pub fn unreachable(&self, host: &str) -> Option<&Reason> {
        match self.hosts().get(host)? {
            HostStatus::Unreachable(why) => Some(why),
            HostStatus::Reached(_) => None,
        }
    }

    /// The unreachable hosts that an obstacle follows from, each with its own reason.
    pub fn behind<'a>(&'a self, obstacle: &Obstacle<'a>) -> Vec<(&'a str, &'a Reason)> {
        let reason = obstacle.reason;
        let hosts = reason.unreachable.iter().map(String::as_str).chain(legacy::named_hosts(reason));
        obstacle.host.into_iter().chain(hosts).filter_map(|host| Some((host, self.unreachable(host)?))).collect()
    }
}
