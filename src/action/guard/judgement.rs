//! What judging a guard gives.

use std::fmt;
use std::sync::Arc;

use indexmap::{IndexMap, IndexSet};

use crate::action::check::Observes;
use crate::base::diag::Diagnostic;
use crate::base::reason::{Code, Reason};
use crate::base::unmet::unmet;
use crate::template::Finding;

/// Whether a guard holds.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, PartialOrd, Ord)]
pub enum Truth {
    /// It does.
    Holds,
    /// It cannot be told. Counts as not holding.
    Unknown,
    /// It does not.
    Fails,
}

/// What was seen, for people: never how the guard is written.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub enum What {
    /// A sentence that says all.
    Said(String),
    /// Expressions are true, with these values.
    True(String),
    /// Something else than what was expected.
    Unmet {
        /// `a leader`.
        expected: String,
        /// `none`.
        found: String,
        /// What the host said, where that explains it; else empty.
        because: String,
    },
}

impl What {
    pub(super) fn unmet(expected: impl Into<String>, found: impl Into<String>, because: impl Into<String>) -> Self {
        Self::Unmet { expected: expected.into(), found: found.into(), because: because.into() }
    }

    pub(super) fn against(Finding { expected, found, .. }: Finding, because: &str) -> Self {
        Self::unmet(expected, found, because)
    }
}

impl From<String> for What {
    fn from(text: String) -> Self {
        Self::Said(text)
    }
}

impl From<&str> for What {
    fn from(text: &str) -> Self {
        Self::Said(text.to_owned())
    }
}

impl fmt::Display for What {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Said(text) | Self::True(text) => f.write_str(text),
            Self::Unmet { expected, found, because } => {
                write!(f, "{}{}", unmet(expected, found), behind(because))
            }
        }
    }
}

/// What was seen, and where.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Seen {
    pub host: Option<String>,
    pub what: What,
    /// Whether it speaks for the guard.
    pub verdict: Truth,
    /// The step before which it cannot be told.
    pub until: Option<Arc<str>>,
    /// It could not be asked or judged, and `what` is why.
    pub unheard: bool,
    /// A command that was to print JSON failed, and printed none.
    pub unanswered: bool,
    /// How the link failed, if that is why it is unheard.
    pub link: Option<Code>,
    /// The values that the guard read, by their paths; whoever asks for the guard adds them.
    pub reads: serde_json::Value,
    /// What the host was asked, likewise.
    pub asked: Option<String>,
    /// How its probe went, without a word of what the host said. A sensitive step tells only this.
    pub brief: Option<String>,
}

impl Seen {
    pub(super) fn new(host: Option<&str>, what: impl Into<What>, verdict: Truth) -> Self {
        let (host, what, reads) = (host.map(str::to_owned), what.into(), serde_json::Value::Null);
        Self {
            host,
            what,
            verdict,
            until: None,
            unheard: false,
            unanswered: false,
            link: None,
            reads,
            asked: None,
            brief: None,
        }
    }

    /// Whether it was found that the guard does not hold; else nobody can tell.
    pub fn speaks(&self) -> bool {
        self.verdict != Truth::Holds && !self.unheard
    }

    pub(super) fn until(self, step: Option<Arc<str>>) -> Self {
        Self { until: step, ..self }
    }
}

/// Everything that was seen in one sentence: `expected a leader, found none on consul-1, consul-2`.
pub fn sentence<'a>(seen: impl IntoIterator<Item = &'a Seen>) -> String {
    // by what was expected, then by what was found: each is said once, with its hosts
    let mut all: IndexMap<&str, IndexMap<&What, IndexSet<&str>>> = IndexMap::new();
    for Seen { host, what, .. } in seen {
        let expected = if let What::Unmet { expected, .. } = what { expected } else { "" };
        all.entry(expected).or_default().entry(what).or_default().extend(host.as_deref());
    }
    let said = all.into_iter().flat_map(|(expected, found)| {
        let told = found.into_iter().map(|(what, on)| match (what, on.into_iter().collect::<Vec<_>>().join(", ")) {
            (What::Said(text) | What::True(text), on) if on.is_empty() => text.clone(),
            (What::Said(text) | What::True(text), on) => format!("{on}: {text}"),
            (What::Unmet { found, because, .. }, on) => {
                let on = if on.is_empty() { on } else { format!(" on {on}") };
                format!("{found}{on}{}", behind(because))
            }
        });
        let told: Vec<String> = told.collect();
        if expected.is_empty() { told } else { vec![unmet(expected, &told.join(" and "))] }
    });
    said.collect::<Vec<_>>().join("; ")
}

fn behind(text: &str) -> String {
    if text.is_empty() { String::new() } else { format!(": {text}") }
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Judgement {
    /// The guard as it is written, in short: for the record.
    pub guard: String,
    /// The same with what its probe asks: the subject of its reasons.
    pub subject: String,
    pub verdict: Truth,
    /// What that rests on.
    pub seen: Vec<Seen>,
    /// The author's words for when it does not hold.
    pub message: Option<String>,
    /// Hosts that were silent: not proved dead.
    pub silent: Vec<String>,
    /// What it rests on.
    pub observes: Observes,
    /// Whether other hosts than those that were asked may have a say in it.
    pub others: bool,
}

impl Judgement {
    /// The reason for something seen that speaks against the guard. `unmet` is the code if the guard could be judged.
    pub fn reason(&self, seen: &Seen, unmet: Code, text: String) -> Reason<String> {
        if let Some(code) = seen.link {
            // one cause for all guards on that host
            return Reason::new(code, text);
        }
        let reason = Reason::new(if seen.speaks() { unmet } else { Code::GuardUnknown }, text).about(&self.subject);
        match seen.what.clone() {
            What::Unmet { expected, found, .. } => Reason { expected: Some(expected), found: Some(found), ..reason },
            What::Said(_) | What::True(_) => reason,
        }
    }
}

/// What was seen, or why a selector names no hosts.
pub(super) type Outcome = Result<Vec<Seen>, Diagnostic>;

/// What could not be asked, and why.
pub(super) fn unheard(host: Option<&str>, why: impl Into<String>) -> Seen {
    Seen { unheard: true, ..Seen::new(host, What::Said(why.into()), Truth::Unknown) }
}

/// "No hosts" holds for what is said of every one of them.
pub(super) fn no_hosts() -> Vec<Seen> {
    vec![Seen::new(None, "no hosts", Truth::Holds)]
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_same_is_said_once_for_all_its_hosts() {
        let unmet = |host, found: &str| Seen::new(Some(host), What::unmet("a leader", found, ""), Truth::Fails);
        let said = |host, text: &str| Seen::new(host, text, Truth::Fails);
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
