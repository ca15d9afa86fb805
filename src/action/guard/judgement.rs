//! The verdict of a guard, and the observations behind it.

use std::fmt;
use std::sync::Arc;

use indexmap::{IndexMap, IndexSet};

use crate::check::ObservedChanges;
use refloat_base::diag::Diagnostic;
use refloat_base::reason::{Reason, ReasonCode};
use refloat_base::unmet::unmet;
use refloat_template::ComparisonFinding;

/// Whether a guard holds.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, PartialOrd, Ord)]
pub enum GuardTruth {
    Holds,
    /// Counts as not holding.
    Unknown,
    Fails,
}

/// The text of an observation, for people. It never quotes the guard's source.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub enum ObservationText {
    /// A complete sentence.
    Said(String),
    /// The expressions are true, with these values.
    True(String),
    /// The found value differs from the expected one.
    Unmet {
        /// For example `a leader`.
        expected: String,
        /// For example `none`.
        found: String,
        /// The host's output if it explains the difference; else empty.
        because: String,
        /// The short text before and after the hosts, shown behind the author's message. It has no name from the runbook.
        short: Option<(String, String)>,
    },
}

impl ObservationText {
    pub(super) fn unmet(expected: impl Into<String>, found: impl Into<String>, because: impl Into<String>) -> Self {
        Self::Unmet { expected: expected.into(), found: found.into(), because: because.into(), short: None }
    }

    /// `is_probed`: its names are those of a host's answer, which people know.
    pub(super) fn against(finding: ComparisonFinding, because: &str, is_probed: bool) -> Self {
        let short = match finding.value() {
            _ if finding.is_involved() => Some(String::new()),
            None if is_probed && finding.has_several() => None,
            None => Some(String::new()),
            Some(_) if is_probed && !finding.has_source() => None,
            Some(value) => Some(format!("found {value}")),
        };
        let short = short.map(|words| (words, because.to_owned()));
        Self::Unmet { expected: finding.expected, found: finding.found, because: because.to_owned(), short }
    }
}

impl From<String> for ObservationText {
    fn from(text: String) -> Self {
        Self::Said(text)
    }
}

impl From<&str> for ObservationText {
    fn from(text: &str) -> Self {
        Self::Said(text.to_owned())
    }
}

impl fmt::Display for ObservationText {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Said(text) | Self::True(text) => f.write_str(text),
            Self::Unmet { expected, found, because, .. } => {
                write!(f, "{}{}", unmet(expected, found), behind(because))
            }
        }
    }
}

/// One observation of a guard.
#[derive(Clone, Debug, PartialEq, Eq)]
#[expect(clippy::struct_excessive_bools, reason = "each has its own reader")]
pub struct GuardObservation {
    pub host: Option<String>,
    pub what: ObservationText,
    pub verdict: GuardTruth,
    /// The step that must run before the verdict is known.
    pub until: Option<Arc<str>>,
    /// Whether it could not be asked or judged; `what` then has the reason.
    pub unheard: bool,
    /// Whether it is judged by the output of a command that failed.
    pub unanswered: bool,
    /// Whether its condition on a response was not judged, since nothing listens on the port.
    pub port_closed: bool,
    /// Whether its expression has a type error, so that asking again is useless.
    pub mistaken: bool,
    /// The code of the link's failure, if that made it unheard.
    pub link: Option<ReasonCode>,
    /// The values that the guard read, by path. The caller fills this in.
    pub reads: serde_json::Value,
    /// The request to the host. The caller fills this in.
    pub asked: Option<String>,
    /// A summary of the probe without any output of the host. A sensitive step shows only this.
    pub brief: Option<String>,
}

impl GuardObservation {
    pub(super) fn new(host: Option<&str>, what: impl Into<ObservationText>, verdict: GuardTruth) -> Self {
        let host = host.map(str::to_owned);
        let what = what.into();
        let reads = serde_json::Value::Null;
        Self {
            host,
            what,
            verdict,
            until: None,
            unheard: false,
            unanswered: false,
            port_closed: false,
            mistaken: false,
            link: None,
            reads,
            asked: None,
            brief: None,
        }
    }

    /// Whether this is evidence against the guard, rather than a failure to ask.
    pub fn speaks(&self) -> bool {
        self.verdict != GuardTruth::Holds && !self.unheard
    }

    pub(super) fn until(self, step: Option<Arc<str>>) -> Self {
        Self { until: step, ..self }
    }
}

/// Joins observations into one sentence: `expected a leader, found none on consul-1, consul-2`.
pub fn sentence<'a>(seen: impl IntoIterator<Item = &'a GuardObservation>) -> String {
    // group by expected, then by found value, so that each appears once with its hosts
    let mut all: IndexMap<&str, IndexMap<&ObservationText, IndexSet<&str>>> = IndexMap::new();
    for GuardObservation { host, what, .. } in seen {
        let expected = if let ObservationText::Unmet { expected, .. } = what { expected } else { "" };
        all.entry(expected).or_default().entry(what).or_default().extend(host.as_deref());
    }
    let said = all.into_iter().flat_map(|(expected, found)| {
        let told = found.into_iter().map(|(what, on)| match (what, on.into_iter().collect::<Vec<_>>().join(", ")) {
            (ObservationText::Said(text) | ObservationText::True(text), on) if on.is_empty() => text.clone(),
            (ObservationText::Said(text) | ObservationText::True(text), on) => format!("{on}: {text}"),
            (ObservationText::Unmet { found, because, .. }, on) => {
                let on = if on.is_empty() { on } else { format!(" on {on}") };
                format!("{found}{on}{}", behind(because))
            }
        });
        let told: Vec<String> = told.collect();
        if expected.is_empty() { told } else { vec![unmet(expected, &told.join(" and "))] }
    });
    said.collect::<Vec<_>>().join("; ")
}

/// The author's message, and in brackets what was found: `too few voters (found 1 on consul-1)`.
pub fn after_message<'a>(message: &str, seen: impl IntoIterator<Item = &'a GuardObservation>) -> String {
    // the value may be the message itself, or its shortened form
    let is_echo = |value: &str| {
        value == message.trim() || value.strip_suffix('…').is_some_and(|start| message.starts_with(start))
    };
    match in_short(seen).as_str() {
        "" => message.trim().to_owned(),
        found if found.strip_prefix("found ").is_some_and(is_echo) => message.trim().to_owned(),
        found => format!("{} ({found})", message.trim()),
    }
}

/// Like [`sentence`], without the names and expressions of the runbook.
pub fn in_short<'a>(seen: impl IntoIterator<Item = &'a GuardObservation>) -> String {
    let mut whole = Vec::new();
    let mut short = IndexMap::<_, IndexSet<&str>>::new();
    for one in seen {
        match &one.what {
            ObservationText::Unmet { short: Some(words), .. } => {
                short.entry(words).or_default().extend(one.host.as_deref());
            }
            _ => whole.push(one),
        }
    }
    let told = short.into_iter().map(|((words, because), hosts)| {
        let on = if hosts.is_empty() { String::new() } else { format!(" on {}", Vec::from_iter(hosts).join(", ")) };
        format!("{words}{on}{}", behind(because)).trim_start_matches([' ', ':']).to_owned()
    });
    told.chain([sentence(whole)]).filter(|words| !words.is_empty()).collect::<Vec<_>>().join("; ")
}

fn behind(text: &str) -> String {
    if text.is_empty() { String::new() } else { format!(": {text}") }
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub struct GuardJudgement {
    /// A short form of the guard's source, for the journal.
    pub guard: String,
    /// The same with the probe's request; the subject of its reasons.
    pub subject: String,
    /// Its host, if the guard is judged for each host of its step.
    pub about: Option<String>,
    pub verdict: GuardTruth,
    pub seen: Vec<GuardObservation>,
    /// The author's message for a failure.
    pub message: Option<String>,
    /// What the guard expects, for channels.
    pub expectation: String,
    /// The author's message without the values of hosts. The caller fills this in.
    pub brief: Option<String>,
    /// Hosts that were only silent, and so are not proved dead.
    pub silent: Vec<String>,
    /// The hosts that pass a `count` with `at_least`.
    pub counted: Vec<String>,
    pub observes: ObservedChanges,
    /// Whether hosts other than the asked ones may affect the verdict.
    pub others: bool,
}

impl GuardJudgement {
    /// Whether the guard does not hold, and has a type error.
    pub fn is_mistaken(&self) -> bool {
        self.verdict != GuardTruth::Holds && self.seen.iter().any(|seen| seen.mistaken)
    }

    /// The reason for an observation against the guard. `unmet` is the code if the guard could be judged.
    pub fn reason(&self, seen: &GuardObservation, unmet: ReasonCode, text: String) -> Reason<String> {
        if let Some(code) = seen.link {
            // no subject, so that all guards on that host share one cause
            return Reason::new(code, text);
        }
        let reason = if seen.speaks() {
            let brief = self.brief.clone().unwrap_or_else(|| format!("not met: {}", self.expectation));
            Reason::new(unmet, text).briefly(brief)
        } else {
            Reason::new(ReasonCode::GuardUnknown, text).briefly(format!("cannot tell: {}", self.expectation))
        };
        let reason = reason.about(&self.subject);
        match seen.what.clone() {
            ObservationText::Unmet { expected, found, .. } => {
                Reason { expected: Some(expected), found: Some(found), ..reason }
            }
            ObservationText::Said(_) | ObservationText::True(_) => reason,
        }
    }
}

/// The observations, or the error of a selector.
pub(super) type Outcome = Result<Vec<GuardObservation>, Diagnostic>;

/// An observation for something that could not be asked.
pub(super) fn unheard(host: Option<&str>, why: impl Into<String>) -> GuardObservation {
    GuardObservation {
        unheard: true,
        ..GuardObservation::new(host, ObservationText::Said(why.into()), GuardTruth::Unknown)
    }
}

/// A statement about all hosts holds if the runbook allows that there are none.
pub(super) fn no_hosts() -> Vec<GuardObservation> {
    vec![GuardObservation::new(None, "no hosts", GuardTruth::Holds)]
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_same_is_said_once_for_all_its_hosts() {
        let unmet = |host, found: &str| {
            GuardObservation::new(Some(host), ObservationText::unmet("a leader", found, ""), GuardTruth::Fails)
        };
        let said = |host, text: &str| GuardObservation::new(host, text, GuardTruth::Fails);
        for (seen, told) in [
            (vec![unmet("a", "none")], "expected a leader, found none on a"),
            (vec![unmet("a", "none"), unmet("b", "none")], "expected a leader, found none on a, b"),
            (vec![unmet("a", "none"), unmet("b", "c")], "expected a leader, found none on a and c on b"),
            (vec![said(Some("a"), "refused"), said(Some("b"), "refused"), said(None, "no")], "a, b: refused; no"),
        ] {
            assert_eq!(sentence(&seen), told);
        }
    }
}
