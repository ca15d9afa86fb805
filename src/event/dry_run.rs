//! What a dry run foresees, and the two answers that follow from it.

use std::collections::HashSet;

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use super::outcome::Forecast;
use super::records::Foreseen;
use super::run::Verdict;
use super::state::RunState;
use crate::base::secret::Redacted;
use crate::base::unmet::lasting;

/// The wording of the reasons of dry runs. Whoever rewords them raises it: `check --since-last` compares the reasons of
/// one wording only, so that what was known before an update is not told as new.
pub const WORDING: u32 = 2;

/// Whether the outage is there that a runbook is for.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "snake_case")]
pub enum Symptom {
    /// It is.
    Present,
    /// It is not: there is nothing to recover.
    Absent,
    /// It cannot be told now.
    Unknown,
}

impl Symptom {
    /// In a word.
    #[must_use]
    pub fn word(self) -> &'static str {
        match self {
            Self::Present => "present",
            Self::Absent => "absent",
            Self::Unknown => "unknown",
        }
    }
}

/// Why a run could not be made now.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Obstacle<'a> {
    /// The first step that it stops.
    pub step: &'a str,
    /// The host, if it is about one.
    pub host: Option<&'a str>,
    /// What was seen.
    pub reason: &'a Redacted,
}

/// What is otherwise than in an earlier dry run of the same.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize)]
pub struct Change {
    /// What stands in the way now and did not.
    pub blocked: Vec<Place>,
    /// What stood in the way and does not any more.
    pub recovered: Vec<Place>,
    /// Whether the outage is there, then and now, where that is otherwise.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub symptom: Option<(Option<Symptom>, Option<Symptom>)>,
}

impl Change {
    /// Whether nothing is otherwise.
    #[must_use]
    pub fn is_empty(&self) -> bool {
        *self == Self::default()
    }
}

/// A step that something stands in the way of, on a host, if it is one.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub struct Place {
    /// The step.
    pub step: String,
    /// The host.
    pub host: Option<String>,
    /// What was seen there.
    pub reason: Redacted,
}

impl Place {
    /// Reasons that are worded differently cannot be compared.
    fn is_the_same(&self, other: &Self, alike: bool) -> bool {
        let reason = |place: &Self| alike.then(|| gist(place.reason.as_str()));
        (&self.step, &self.host, reason(self)) == (&other.step, &other.host, reason(other))
    }
}

/// What stays the same of a reason from one check to the next.
#[must_use]
pub fn gist(reason: &str) -> String {
    without_numbers(&lasting(reason))
}

/// A text without what may be a measurement: numbers that stand alone, also with a unit behind them.
fn without_numbers(text: &str) -> String {
    let words = text.split_whitespace().map(|word| {
        let word = word.trim_matches(|c: char| c.is_ascii_punctuation());
        if word.starts_with(|c: char| c.is_ascii_digit()) { "#" } else { word }
    });
    words.collect::<Vec<_>>().join(" ")
}

impl RunState {
    /// What has changed since an earlier dry run; without one, since all was well. Another value that was found is no
    /// change, and neither is another number, such as what is free on a disk.
    #[must_use]
    pub fn change_since(&self, before: Option<&Self>) -> Change {
        let places = |state: &Self| -> Vec<Place> {
            let all = state.obstacles().into_iter().map(|obstacle| Place {
                step: obstacle.step.to_owned(),
                host: obstacle.host.map(str::to_owned),
                reason: obstacle.reason.clone(),
            });
            all.collect()
        };
        let (then, now) = (before.map(places).unwrap_or_default(), places(self));
        let wording = |state: &Self| (state.header.version.clone(), state.header.wording);
        let alike = before.is_some_and(|before| wording(before) == wording(self));
        let other = |these: &[Place], those: &[Place]| {
            let same = |one: &Place| those.iter().any(|other| other.is_the_same(one, alike));
            these.iter().filter(|one| !same(one)).cloned().collect()
        };
        let (blocked, recovered) = (other(&now, &then), other(&then, &now));
        let was = before.map_or_else(|| self.symptom().map(|_| Symptom::Absent), Self::symptom);
        let symptom = (was != self.symptom()).then(|| (was, self.symptom()));
        Change { blocked, recovered, symptom }
    }

    /// What a dry run foresaw.
    #[must_use]
    pub fn forecasts(&self) -> &[Foreseen] {
        &self.forecasts
    }

    /// Whether a run could start now; `None`: the dry run goes on, or ended before it had looked at everything.
    #[must_use]
    pub fn ready(&self) -> Option<bool> {
        let (_, closed) = self.closed()?;
        let looked = matches!(closed.verdict, Verdict::Ready | Verdict::NotReady | Verdict::Refused);
        looked.then(|| self.obstacles().is_empty())
    }

    /// Whether the outage is there; `None`: the runbook has no `symptom`.
    #[must_use]
    pub fn symptom(&self) -> Option<Symptom> {
        let asks: HashSet<&String> =
            self.header.outline.iter().filter(|known| known.action == "symptom").map(|known| &known.step).collect();
        let asked = self.forecasts.iter().filter(|foreseen| asks.contains(&foreseen.unit.step));
        let each = asked.map(|foreseen| match foreseen.forecast {
            Forecast::Absent { .. } => Symptom::Absent,
            Forecast::Holds => Symptom::Present,
            _ => Symptom::Unknown,
        });
        each.fold(None, |all, one| match (all, one) {
            (Some(Symptom::Absent), _) | (_, Symptom::Absent) => Some(Symptom::Absent),
            (None | Some(Symptom::Present), now) => Some(now),
            (unknown, _) => unknown,
        })
    }

    /// Everything that would stop a run, each host and reason once.
    #[must_use]
    pub fn obstacles(&self) -> Vec<Obstacle<'_>> {
        let (mut all, mut known) = (Vec::new(), HashSet::new());
        for foreseen in &self.forecasts {
            let Forecast::Blocked { reason } = &foreseen.forecast else { continue };
            let host = foreseen.unit.about.as_deref();
            if known.insert((host, reason)) {
                all.push(Obstacle { step: &foreseen.unit.step, host, reason });
            }
        }
        all
    }
}

#[cfg(test)]
mod tests {
    use super::without_numbers;

    #[test]
    fn what_was_measured_makes_no_other_reason() {
        let same = |a: &str, b: &str| without_numbers(a) == without_numbers(b);
        assert!(same("no room in /srv: 12 KiB are free", "no room in /srv: 7 KiB are free"));
        assert!(same("(expected lag < 5, found 17.5 on a)", "(expected lag < 5, found 9 on a)"));
        assert!(!same("there is no flag1", "there is no flag2"));
        assert!(!same("sudo refused: a password is required", "no room in /srv: 7 KiB are free"));
    }
}
