//! Views of a runbook, a step, a host and a run: plain data, the same before, during and after a run. `plan` builds them from the
//! runbook, `report` from events. Terminal, markdown, JSON and pages only lay them out.
//!
//! Invariant: texts are not escaped. The code that lays them out escapes them.

mod address;
mod alert;
mod approval;
mod chain;
mod copies;
mod diagnosis;
mod hosts;
mod incident;
mod mark;
mod output;
mod plan;
mod procedure;
mod progress;
mod question;
mod readiness;
mod recovery_times;
mod run;

use indexmap::IndexSet;
use schemars::JsonSchema;
use serde::Serialize;
use serde_json::Value;

use refloat_base::span::Span;

pub use address::{EMPTY_FIELD, PARAM_FIELD, cluster_path, runbook_path, start_path};
pub use alert::{AlertCoverage, AlertFindings, AlertMisfit, AlertReport, AlertVerdict};
pub use approval::{ApprovalView, PendingApproval};
pub use chain::CauseChain;
pub use copies::{KeptCopies, KeptCopy, LiveData};
pub use diagnosis::{
    CauseView, CommandLine, DiagnosisView, DutyView, FailedRun, OpenRun, PauseView, Recommendation, SurveyFindings,
};
pub use hosts::host_list;
pub use incident::{IncidentCopy, IncidentEvent, IncidentView, OutageView};
pub use mark::StatusMark;
pub use output::{DownloadView, LiveOutput};
pub use plan::{PlanHost, PlanStep, PlanView};
pub use procedure::{ChangeView, ChangeWork, ProcedureView, RefusalGroup, StageView, WayView};
pub use progress::{HostGroup, HostLine, RunProgress, RunningStep};
pub use question::{QUESTION_LABELS, QuestionParts};
pub use readiness::{LastDrill, Readiness, ReadinessRow, ReadinessView, diagnoses};
pub use recovery_times::{DurationSummary, RecoveryMonth, RecoveryTimes};
pub use run::{
    CheckAnswer, EventView, HostColumn, InventoryHost, OutcomeCell, OutputView, ResultView, RunKind, RunPeriod,
    RunView, ShownView, StageRun, StepEvidence, StepRun,
};

/// The parts of a view that a document has, in this order.
pub fn only(view: &impl Serialize, keys: &[&str]) -> Value {
    let mut all = serde_json::json!(view);
    keys.iter().map(|key| ((*key).to_owned(), all[*key].take())).collect()
}

/// Whether an action only holds other steps. Such a step counts in no number of steps.
pub fn is_group(action: &str) -> bool {
    matches!(action, "steps" | "use")
}

/// A runbook, for readers who have never seen the tool.
#[derive(Clone, Debug, Serialize, JsonSchema)]
pub struct RunbookView {
    /// Its name.
    pub runbook: String,
    /// Its purpose, in one line.
    pub title: Option<String>,
    /// A longer description.
    pub description: Option<String>,
    /// Its owner.
    pub owner: Option<String>,
    /// `read-only`, `reversible` or `destructive`.
    pub risk: &'static str,
    /// The meaning of that risk.
    pub risk_words: &'static str,
    /// At most one run holds each of these.
    pub locks: Vec<String>,
    /// The names that it has for hosts.
    pub hosts: Vec<NamedText>,
    /// The hosts that it affects, and its irreversible steps.
    pub reach: BlastRadius,
    /// The same in sentences.
    pub reach_words: Vec<String>,
    /// The values that it is given.
    pub values: Vec<NamedText>,
    /// The names of those without which it does not start.
    #[serde(skip)]
    pub required: Vec<String>,
    /// The questions to people, by step.
    pub people: Vec<NamedText>,
    /// Which steps can be undone, in sentences.
    pub undo: Vec<String>,
    /// Its steps, in order.
    pub steps: Vec<StepView>,
    /// The same by stage, for a reviewer.
    #[serde(skip)]
    pub procedure: ProcedureView,
    /// Its outputs.
    pub outputs: Vec<NamedText>,
    /// Its most recent results, in sentences.
    pub past: Vec<String>,
}

/// A name with a text.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, JsonSchema)]
pub struct NamedText {
    /// The name.
    pub name: String,
    /// Its description or value.
    pub words: String,
}

impl NamedText {
    pub fn new(name: &str, words: impl Into<String>) -> Self {
        Self { name: name.to_owned(), words: words.into() }
    }
}

/// A step.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, JsonSchema)]
pub struct StepView {
    /// Its number: `3.1` is the first of the third.
    pub number: String,
    /// Its path.
    pub step: String,
    /// Its title.
    pub title: String,
    /// The key of its action.
    pub action: &'static str,
    /// The reason for the step.
    pub why: Option<String>,
    /// Its description, line by line.
    pub lines: Vec<StepLine>,
    /// A description of its hosts, if they are not known yet.
    pub on: Option<String>,
    /// The way it works through its hosts.
    pub how: Vec<String>,
    /// Its work on each host, or once without a host.
    pub hosts: Vec<HostView>,
    /// Whether it is over, in a run that waits at a gate.
    #[serde(skip)]
    pub done: bool,
    /// Whether the run may find it needless.
    #[serde(skip)]
    pub is_conditional: bool,
    /// Its id in the runbook.
    #[serde(skip)]
    pub at: Span,
}

impl StepView {
    /// The number of enclosing groups.
    pub fn depth(&self) -> usize {
        self.number.matches('.').count()
    }

    /// Its id, and its title where that says more.
    pub fn names(&self) -> (&str, &str) {
        let id = self.step.rsplit('/').next().unwrap_or(&self.step);
        (id, if self.title == id { "" } else { &self.title })
    }
}

/// A line of a step.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, JsonSchema)]
#[serde(rename_all = "lowercase")]
pub enum StepLine {
    /// A sentence.
    Say(String),
    /// One of several things that the sentence before speaks of.
    Point(String),
    /// A text as it is: a command, a content, a question.
    Text(String),
}

/// The work and the result of a step on one host.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, JsonSchema)]
pub struct HostView {
    /// The step; in a run with its item and phase: `recover/stop[2] (undo)`.
    pub step: String,
    /// The host; none: the step is about no host.
    pub host: Option<String>,
    /// The host that it runs on, if that is another one.
    pub on: Option<String>,
    /// The user, when it is not the login.
    pub user: Option<String>,
    /// Its state.
    pub state: HostState,
    /// The status of that state.
    pub mark: StatusMark,
    /// The outcome in a word; empty when there is none.
    pub outcome: String,
    /// The code of why it failed, is unknown or is blocked.
    pub code: Option<refloat_base::reason::ReasonCode>,
    /// The duration in milliseconds.
    pub millis: Option<u64>,
    /// The work on the host, and the reason for the outcome.
    pub what: String,
    /// The kind of text in `what`.
    pub text: TextKind,
    /// The text that a dry run would send to the host; at a gate, the folder, variables and input of a command.
    pub sends: Option<String>,
}

/// The kind of a text, which decides how it is coloured or shortened.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, JsonSchema)]
#[serde(rename_all = "lowercase")]
pub enum TextKind {
    /// Sentences.
    #[default]
    Words,
    /// A command or a script.
    Command,
    /// Removed and added lines.
    Diff,
}

/// The state of a step on a host.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Serialize, JsonSchema)]
#[serde(rename_all = "snake_case")]
pub enum HostState {
    /// Nothing yet.
    #[default]
    Planned,
    /// It cannot run, regardless of earlier steps.
    Impossible,
    /// Done.
    Done,
    /// Started, outcome unknown.
    MayHaveRun,
    /// Ended badly.
    Failed,
    /// Skipped.
    Skipped,
    /// Put back.
    Undone,
    /// Never started.
    NotStarted,
    /// Owed to the host.
    Duty,
}

impl HostState {
    pub fn mark(self) -> StatusMark {
        match self {
            Self::Planned => StatusMark::Start,
            Self::Done | Self::Undone => StatusMark::Good,
            Self::Failed | Self::Impossible => StatusMark::Bad,
            Self::MayHaveRun | Self::Duty => StatusMark::Doubt,
            Self::Skipped => StatusMark::Skip,
            Self::NotStarted => StatusMark::Fact,
        }
    }
}

/// The hosts that a runbook affects, and its irreversible steps.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, JsonSchema)]
pub struct BlastRadius {
    /// The hosts that it may change.
    pub changes: AffectedHosts,
    /// The hosts that it only looks at.
    pub looks_at: AffectedHosts,
    /// The steps that change a host and cannot be undone.
    pub for_good: Vec<String>,
    /// Lines of logs from which on nothing is undone, with the step that watches for each.
    pub no_return: Vec<(String, String)>,
    /// Guard conditions after which nothing is undone, each with its step.
    pub no_return_when: Vec<(String, String)>,
    /// The titles of the steps that cannot be undone and may have hosts.
    #[serde(skip)]
    pub for_good_words: IndexSet<String>,
    /// The points of no return, one for each step, without patterns or expressions.
    #[serde(skip)]
    pub no_return_words: Vec<String>,
    /// `changes` by stage. Empty unless every change has one.
    #[serde(skip)]
    pub stages: Vec<(String, AffectedHosts)>,
}

/// Hosts, as far as they are known.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, JsonSchema)]
pub struct AffectedHosts {
    /// By name.
    pub hosts: IndexSet<String>,
    /// In words, those that are given or chosen later.
    pub later: IndexSet<String>,
}

impl AffectedHosts {
    /// Whether there are none.
    pub fn is_empty(&self) -> bool {
        self.hosts.is_empty() && self.later.is_empty()
    }

    /// "2 hosts: a, b; the hosts of survivors".
    pub fn words(&self) -> String {
        let join = |names: &IndexSet<String>, by: &str| names.iter().map(String::as_str).collect::<Vec<_>>().join(by);
        let hosts = if self.hosts.len() == 1 { "host" } else { "hosts" };
        let known = format!("{} {hosts}: {}", self.hosts.len(), join(&self.hosts, ", "));
        let later = format!("the hosts of {}", join(&self.later, ", of "));
        match (self.hosts.is_empty(), self.later.is_empty()) {
            (false, false) => format!("{known}; {later}"),
            (false, true) => known,
            (true, false) => later,
            (true, true) => String::new(),
        }
    }
}

impl BlastRadius {
    /// In sentences.
    pub fn words(&self) -> Vec<String> {
        [vec![self.changed()], self.losses()].concat()
    }

    /// The changes and their hosts, in one sentence.
    pub fn changed(&self) -> String {
        let stage = |(stage, hosts): &(String, AffectedHosts)| {
            let later = if hosts.hosts.is_empty() { "the hosts that need it" } else { "others if needed" };
            let later = (!hosts.later.is_empty()).then_some(later);
            let all: Vec<&str> = hosts.hosts.iter().map(String::as_str).chain(later).collect();
            format!("{stage} ({})", all.join(", "))
        };
        match self.stages.as_slice() {
            _ if self.changes.is_empty() => "Changes nothing on any host.".to_owned(),
            [] => format!("May change {}.", self.changes.words()),
            stages => format!("Next: {}.", stages.iter().map(stage).collect::<Vec<_>>().join("; ")),
        }
    }

    /// The irreversible effects, in sentences. A procedure does not list its inner steps.
    pub fn losses(&self) -> Vec<String> {
        let mut words = Vec::new();
        if !self.for_good_words.is_empty() && self.stages.is_empty() {
            let steps: Vec<&str> = self.for_good_words.iter().map(String::as_str).collect();
            words.push(format!("Cannot be undone: {}.", steps.join("; ")));
        } else if !self.for_good_words.is_empty() {
            let is_final = !self.no_return_words.is_empty();
            words.push(
                if is_final { "Some changes cannot be undone." } else { "An undo leaves some steps as they are." }
                    .to_owned(),
            );
        }
        if !self.no_return_words.is_empty() {
            let points = self.no_return_words.join("; or ");
            words.push(format!("Point of no return, after which nothing is undone: {points}."));
        }
        if !self.stages.is_empty() && words.len() > 1 {
            return vec![words.join(" ")];
        }
        words
    }
}
