//! A run, while it goes on and afterwards.

use schemars::JsonSchema;
use serde::Serialize;

use crate::base::clock::Timestamp;
use crate::base::reason::Code;

use super::hosts::host_list;
use super::mark::Mark;
use super::{HostState, HostView, Named, TextKind};

/// A run.
#[derive(Clone, Debug, Default, Serialize, JsonSchema)]
pub struct RunView {
    /// Its id.
    pub run: String,
    /// Its runbook.
    pub runbook: String,
    /// What the runbook is for.
    pub title: String,
    /// What else is known of it as a whole.
    pub facts: Vec<Named>,
    /// How it ended, or that it goes on.
    pub state: &'static str,
    /// Whether that is as it should be.
    pub mark: Mark,
    /// How long it took, in milliseconds; none: it has not ended.
    pub millis: Option<u64>,
    /// The step at which it ended.
    pub step: Option<String>,
    /// The exit code of the command that ended it.
    pub exit: Option<u8>,
    /// Why it ended so.
    pub why: String,
    /// The code of that reason.
    pub code: Option<Code>,
    /// What a dry run answers.
    pub answers: Vec<Answer>,
    /// What was changed and not undone since.
    pub kept: Vec<String>,
    /// The outputs of its runbook.
    pub outputs: Vec<Named>,
    /// What to do now.
    pub next: Vec<String>,
    /// Its steps on their hosts, by what became of them.
    pub hosts: Vec<HostView>,
    /// What was seen that proves something.
    pub evidence: Vec<String>,
    /// What happened, in order.
    pub events: Vec<EventView>,
    /// A run, a check or a drill.
    pub kind: RunKind,
    /// When it began.
    #[schemars(with = "i64")]
    pub started: Timestamp,
    /// From its start to the recovery, in milliseconds, without later duties; none: it recovered nothing.
    pub recovery_millis: Option<u64>,
    /// Its key figures.
    pub figures: Vec<Named>,
    /// What a reader must know before trusting the rest.
    pub warnings: Vec<String>,
    /// Its steps in the order of the plan, then their undos.
    pub steps: Vec<StepRun>,
    /// What became of `steps` on each host.
    pub matrix: Vec<HostColumn>,
    /// `evidence`, by the step that saw it.
    pub step_evidence: Vec<StepEvidence>,
    /// What its steps show: output, and the lines that edits have changed.
    pub shown: Vec<ShownView>,
    /// The events that are not routine.
    pub timeline: Vec<EventView>,
    /// What people did.
    pub people: Vec<EventView>,
    /// Its params and targets.
    pub params: Vec<Named>,
    /// The hosts of its plan, as the inventory had them.
    pub inventory: Vec<InventoryHost>,
    /// The digest and length of its history.
    pub journal: Option<String>,
}

/// What kind of run something is.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, JsonSchema)]
#[serde(rename_all = "lowercase")]
pub enum RunKind {
    /// On real hosts.
    #[default]
    Run,
    /// A dry run.
    Check,
    /// In a lab.
    Drill,
}

impl RunKind {
    /// At the beginning of a sentence.
    pub fn title(self) -> &'static str {
        match self {
            Self::Run => "Run",
            Self::Check => "Check",
            Self::Drill => "Drill",
        }
    }
}

/// A step in a run.
#[derive(Clone, Debug, Default, Serialize, JsonSchema)]
pub struct StepRun {
    /// Its path and phase: `recover/stop (undo)`.
    pub step: String,
    /// Its title; empty if that only repeats its id.
    pub title: String,
    /// Why it is there.
    pub why: Option<String>,
    /// Whether it went as it should.
    pub mark: Mark,
    /// How it went: `1 failed, 2 changed`.
    pub outcome: String,
    /// Why it failed, if none of its results says so.
    pub reason: Option<String>,
    /// When it ran: once for each batch, item or resume.
    pub periods: Vec<Period>,
    /// What it did, failures first.
    pub results: Vec<ResultView>,
}

impl StepRun {
    /// How long it ran; none: it never started.
    pub fn millis(&self) -> Option<u64> {
        self.periods.iter().map(|period| period.to - period.from).reduce(u64::saturating_add)
    }
}

/// In milliseconds since the start of the run, without the pauses before it was resumed.
#[derive(Clone, Copy, Debug, Serialize, JsonSchema)]
pub struct Period {
    /// Its beginning.
    pub from: u64,
    /// Its end, or the last event.
    pub to: u64,
}

/// What a step did on the hosts where it did and printed the same.
#[derive(Clone, Debug, Serialize, JsonSchema)]
pub struct ResultView {
    /// The step with its item: `recover/stop[2]`.
    pub step: String,
    /// The hosts; empty: it is about no host.
    pub hosts: Vec<String>,
    /// What became of it.
    pub state: HostState,
    /// Whether that is as it should be.
    pub mark: Mark,
    /// The same in words.
    pub outcome: String,
    /// Whether a later attempt replaced it.
    pub retried: bool,
    /// The time on the slowest host, in milliseconds.
    pub millis: Option<u64>,
    /// What was done, and why it ended so.
    pub what: String,
    /// What kind of text that is.
    pub text: TextKind,
    /// What it printed.
    pub outputs: Vec<OutputView>,
}

/// What a command printed.
#[derive(Clone, Debug, Serialize, JsonSchema)]
pub struct OutputView {
    /// `stdout`, `stderr` or `download`.
    pub stream: &'static str,
    /// The size of all of it.
    pub bytes: u64,
    /// The text.
    pub text: String,
    /// Why the text is not all of it.
    pub note: Option<&'static str>,
}

/// What a step shows, of the hosts on which that is the same.
#[derive(Clone, Debug, Serialize, JsonSchema)]
pub struct ShownView {
    /// The step.
    pub step: String,
    /// The hosts.
    pub hosts: Vec<String>,
    /// The stream, the probe, or the edited file.
    pub name: String,
    /// Whether the text is the lines that went and came.
    pub diff: bool,
    /// The text. If it is cut, its last line says where the whole is.
    pub text: String,
}

impl ShownView {
    /// `disk on web-1, web-2: stdout`.
    pub fn heading(&self) -> String {
        format!("{} on {}: {}", self.step, host_list(&self.hosts, 400), self.name)
    }
}

/// What the guards and watches of a step saw.
#[derive(Clone, Debug, Serialize, JsonSchema)]
pub struct StepEvidence {
    /// The step.
    pub step: String,
    /// Each begins with its host, if it has one.
    pub lines: Vec<String>,
}

/// Hosts on which every step went alike.
#[derive(Clone, Debug, Serialize, JsonSchema)]
pub struct HostColumn {
    /// Their names.
    pub hosts: Vec<String>,
    /// One for each step; none: it is not about them.
    pub cells: Vec<Option<Cell>>,
}

/// How a step went on a host; of several items, the worst.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, JsonSchema)]
pub struct Cell {
    /// Whether that is as it should be.
    pub mark: Mark,
    /// In words.
    pub outcome: String,
}

/// A host as the inventory had it.
#[derive(Clone, Debug, Serialize, JsonSchema)]
pub struct InventoryHost {
    /// Its name.
    pub name: String,
    /// `user@address port 22`, as far as the inventory says.
    pub address: String,
    /// Its groups.
    pub groups: Vec<String>,
    /// Its values of the vars that the runbook declares.
    pub vars: Vec<Named>,
}

impl RunView {
    /// Its title, or else its runbook.
    pub fn heading(&self) -> &str {
        if self.title.is_empty() { &self.runbook } else { &self.title }
    }

    /// How it ended, and where.
    pub fn ending(&self) -> String {
        self.step.as_ref().map_or_else(|| self.state.to_owned(), |step| format!("{} at {step}", self.state))
    }

    /// What is left after it, as lists with a label; none is empty.
    pub fn aftermath(&self) -> Vec<(&'static str, Vec<String>)> {
        let of = |state| {
            let results = self.steps.iter().flat_map(|step| &step.results);
            let open = results.filter(|result| result.state == state && result.mark == Mark::Doubt && !result.retried);
            open.map(|result| format!("{} on {}: {}", result.step, host_list(&result.hosts, 400), result.what))
                .collect()
        };
        let answers = self
            .answers
            .iter()
            .map(|answer| (answer.name, [answer.words.to_owned()].into_iter().chain(answer.why.clone()).collect()));
        let lists: [(_, Vec<String>); 5] = [
            ("may have run", of(HostState::MayHaveRun)),
            ("open duties", of(HostState::Duty)),
            ("kept", self.kept.clone()),
            ("outputs", self.outputs.iter().map(|output| format!("{} = {}", output.name, output.words)).collect()),
            ("next", self.next.clone()),
        ];
        answers.chain(lists).filter(|(_, lines)| !lines.is_empty()).collect()
    }
}

/// What a dry run answers: `ready: no`.
#[derive(Clone, Debug, Serialize, JsonSchema)]
pub struct Answer {
    /// What was asked.
    pub name: &'static str,
    /// Whether the answer is as it should be.
    pub mark: Mark,
    /// The answer.
    pub words: &'static str,
    /// Why it is so.
    pub why: Vec<String>,
}

/// An event.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, JsonSchema)]
pub struct EventView {
    /// When it happened.
    #[schemars(with = "i64")]
    pub at: Timestamp,
    /// What kind of thing it says.
    pub mark: Mark,
    /// The step, or empty.
    pub step: String,
    /// The host, or empty.
    pub host: String,
    /// What happened.
    pub what: String,
    /// What was seen, line by line.
    pub more: Vec<String>,
}
