//! The view of a diagnosis: the faults of a system, and the recoveries that fit.

use indexmap::IndexMap;
use serde::Serialize;
use serde_json::{Map, Value};

use super::mark::StatusMark;
use refloat_base::health::{Health, service};
use refloat_base::risk::Risks;

/// The findings of all surveys, with recommendations.
#[derive(Debug, Serialize)]
pub struct DiagnosisView {
    /// The worst state of all surveys.
    pub state: Health,
    /// The summaries of the surveys with that state.
    pub summary: String,
    pub hosts: Vec<Map<String, Value>>,
    pub causes: Vec<CauseView>,
    /// The risks of all surveys.
    #[serde(flatten)]
    pub risks: Risks,
    pub duties: Vec<DutyView>,
    /// The runs that lock these hosts or have stopped halfway there, whoever has started them.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub open_runs: Vec<OpenRun>,
    /// By survey, and of each the mildest recovery first.
    pub recommended: Vec<Recommendation>,
    /// The recoveries that fit, and lack a param that only a person knows. Their commands have a placeholder for it.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub needs_input: Vec<Recommendation>,
    /// Each after those that it waits for.
    pub surveys: Vec<SurveyFindings>,
}

impl DiagnosisView {
    pub fn new(surveys: Vec<SurveyFindings>, duties: Vec<DutyView>, recommended: Vec<Recommendation>) -> Self {
        let state = surveys.iter().map(|one| one.state).max().unwrap_or(Health::Unknown);
        let worst = surveys.iter().filter(|one| one.state == state).map(|one| one.summary.as_str());
        Self {
            state,
            summary: worst.collect::<Vec<_>>().join(" "),
            hosts: surveys.iter().flat_map(|one| one.hosts.clone()).collect(),
            causes: surveys.iter().flat_map(|one| one.causes.clone()).collect(),
            risks: surveys.iter().map(|one| &one.risks).collect(),
            duties,
            open_runs: Vec::new(),
            recommended,
            needs_input: Vec::new(),
            surveys,
        }
    }

    /// All recoveries that fit.
    pub fn recoveries(&self) -> impl Iterator<Item = &Recommendation> {
        self.recommended.iter().chain(&self.needs_input)
    }
}

/// A run that locks hosts or has stopped halfway, as they describe it.
#[derive(Clone, Debug, Default, Serialize)]
pub struct OpenRun {
    pub run: String,
    /// Its user and machine.
    pub owner: String,
    /// The age of its locks; `None` if it has none, or its hosts have restarted since.
    pub age_seconds: Option<u64>,
    /// Whether it has ended, and locks no host.
    pub stopped: bool,
    pub hosts: Vec<String>,
    /// This and the rest come from its record, which only a run with a shared lock leaves.
    pub runbook: Option<String>,
    pub stage: Option<String>,
    pub given_up: Vec<String>,
    pub backed_up: Vec<String>,
    /// `HOST:PATH` of the data that it has moved away. This and the pauses include those of the runs that it has taken over.
    pub set_aside: Vec<String>,
    pub paused: Vec<PauseView>,
    /// Why nothing but its pauses is left.
    #[serde(skip)]
    pub closed: Option<String>,
    /// Whether it has ended with a hand-over, and so cannot be resumed.
    #[serde(skip)]
    pub handed_over: bool,
    /// The command that closes its record.
    #[serde(skip)]
    pub close: CommandLine,
}

/// The pause of a hook that an open run has in effect.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub struct PauseView {
    pub hook: String,
    pub host: String,
    /// The runbook that ends it.
    pub lift: String,
}

/// The findings of one survey.
#[derive(Clone, Debug, Serialize)]
pub struct SurveyFindings {
    /// Its name.
    pub survey: String,
    pub state: Health,
    pub summary: String,
    /// One row for each host; the keys are the columns.
    pub hosts: Vec<Map<String, Value>>,
    pub causes: Vec<CauseView>,
    /// Remarks that change no state, such as the errors in the logs. They may quote users' data.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub remarks: Vec<String>,
    #[serde(flatten)]
    pub risks: Risks,
    /// Whether clients are shown to be served. That can hold in an unknown state too.
    #[serde(skip)]
    pub serves: bool,
    /// The surveys of the services that must work before this one can.
    pub waits_for: Vec<String>,
}

impl SurveyFindings {
    /// The name of its service: `consul` for `consul/survey`.
    pub fn service(&self) -> &str {
        service(&self.survey)
    }

    /// Whether the survey has found out nothing at all.
    pub fn has_failed(&self) -> bool {
        self.state == Health::Unknown && self.hosts.is_empty() && self.causes.is_empty()
    }

    /// Whether its outage should end with an election that is under way. A lost host may be the reason for one, and any
    /// other cause may keep it from ending.
    pub fn is_electing(&self) -> bool {
        let mut others = self.causes.iter().filter(|cause| cause.code != "silent").peekable();
        self.state == Health::Outage && others.peek().is_some() && others.all(|cause| cause.code == "election")
    }

    /// The findings of the services that it waits for.
    pub fn awaited<'a>(&'a self, all: &'a [Self]) -> impl Iterator<Item = &'a Self> {
        all.iter().filter(|other| other.survey != self.survey && self.waits_for.contains(&other.survey))
    }

    /// The number of services that it waits for, also through others, and itself. Sorted by this, it comes after them all.
    pub fn turn(&self, all: &[Self]) -> usize {
        let mut chain = vec![self];
        let mut next = 0;
        while let Some(&one) = chain.get(next) {
            for other in one.awaited(all) {
                if chain.iter().all(|known| known.survey != other.survey) {
                    chain.push(other);
                }
            }
            next += 1;
        }
        chain.len()
    }
}

/// Something that a person must do or find out.
#[derive(Clone, Debug, Serialize)]
pub struct CauseView {
    pub code: String,
    pub message: String,
}

/// Work that an earlier run has left for a host.
#[derive(Debug, Serialize)]
pub struct DutyView {
    pub run: String,
    pub host: String,
    /// The name of that host in the inventory now.
    #[serde(skip)]
    pub server: String,
    pub step: String,
    pub command: CommandLine,
}

/// A recovery that fits.
#[derive(Debug, Serialize)]
pub struct Recommendation {
    /// The name of the survey that it follows from.
    pub survey: String,
    /// The runbook, as `refloat run` takes it.
    pub runbook: String,
    /// Its params as `-p` takes them, without secrets.
    pub params: IndexMap<String, String>,
    pub does: String,
    pub loses: Option<String>,
    /// The hosts whose writes may be lost.
    pub loses_hosts: Vec<String>,
    pub command: CommandLine,
    /// Its last run on these hosts, if that has just failed.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub failed: Option<FailedRun>,
}

#[derive(Debug, Serialize)]
pub struct FailedRun {
    pub run: String,
    pub age_seconds: u64,
    pub why: String,
    /// Whether it had other params than the recommendation, which may then be the way past its failure.
    #[serde(skip)]
    pub had_other_params: bool,
}

/// A command to paste into a shell.
#[derive(Clone, Debug, Default)]
pub struct CommandLine {
    /// Quoted words; an option and its value are one part.
    pub parts: Vec<String>,
    /// The options that it needs and does not show, because they hold a secret.
    pub withheld: Vec<String>,
}

impl CommandLine {
    /// Adds words that stay on one line.
    pub fn with(mut self, words: &[&str]) -> Self {
        self.parts.push(words.iter().copied().map(quote).collect::<Vec<_>>().join(" "));
        self
    }

    /// The command on one line.
    pub fn line(&self) -> String {
        self.parts.join(" ")
    }
}

impl Serialize for CommandLine {
    fn serialize<S: serde::Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        serializer.serialize_str(&self.line())
    }
}

/// Unlike `shlex`, it leaves `name=a,b` bare.
fn quote(word: &str) -> String {
    let is_plain = |c: char| c.is_ascii_alphanumeric() || "_-+=:,./@".contains(c);
    if word.starts_with(|c: char| c != '=') && word.chars().all(is_plain) {
        word.to_owned()
    } else {
        format!("'{}'", word.replace('\'', r"'\''"))
    }
}

impl From<Health> for StatusMark {
    fn from(state: Health) -> Self {
        match state {
            Health::Healthy => Self::Good,
            Health::Degraded | Health::Unknown => Self::Doubt,
            Health::Outage => Self::Bad,
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn real_cause_ends_the_hope_for_an_election() {
        let is_electing = |codes: &[&str]| {
            let cause = |code: &&str| CauseView { code: (*code).to_owned(), message: String::new() };
            let found = SurveyFindings {
                survey: "etcd/survey".to_owned(),
                state: Health::Outage,
                summary: String::new(),
                hosts: Vec::new(),
                causes: codes.iter().map(cause).collect(),
                remarks: Vec::new(),
                risks: Risks::default(),
                serves: false,
                waits_for: Vec::new(),
            };
            found.is_electing()
        };
        assert!(is_electing(&["election"]) && is_electing(&["silent", "election"]));
        assert!(!is_electing(&["certificate", "election"]) && !is_electing(&["silent"]));
    }
}
