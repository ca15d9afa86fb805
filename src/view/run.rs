//! The view of a run, during and after its execution.

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use refloat_base::clock::Timestamp;
use refloat_base::reason::ReasonCode;

use super::hosts::host_list;
use super::mark::StatusMark;
use super::{HostState, HostView, NamedText, TextKind};

/// A run.
#[derive(Clone, Debug, Default, Serialize, JsonSchema)]
pub struct RunView {
    /// Its id.
    pub run: String,
    /// Its runbook.
    pub runbook: String,
    /// The title of the runbook.
    pub title: String,
    /// Further facts about the whole run.
    pub facts: Vec<NamedText>,
    /// Its verdict, or that it is still running.
    pub state: &'static str,
    /// The status of that state.
    pub mark: StatusMark,
    /// Its duration in milliseconds; none: it has not ended.
    pub millis: Option<u64>,
    /// The step at which it ended.
    pub step: Option<String>,
    /// The exit code of the command that ended it.
    pub exit: Option<u8>,
    /// The reason for its verdict.
    pub why: String,
    /// The code of that reason.
    pub code: Option<ReasonCode>,
    /// The answers of a dry run.
    pub answers: Vec<CheckAnswer>,
    /// The changes that were not undone.
    pub kept: Vec<String>,
    /// The outputs of its runbook.
    pub outputs: Vec<NamedText>,
    /// Suggested next commands or actions.
    pub next: Vec<String>,
    /// Its steps on their hosts, ordered by state.
    pub hosts: Vec<HostView>,
    /// Observations that serve as evidence.
    pub evidence: Vec<String>,
    /// Its events, in order.
    pub events: Vec<EventView>,
    /// A run, a check or a drill.
    pub kind: RunKind,
    /// When it began.
    #[schemars(with = "i64")]
    pub started: Timestamp,
    /// Whether it has duties to finish. A refused run has none, whatever it had put off.
    #[serde(skip)]
    pub owes: bool,
    /// From its start to the recovery, in milliseconds, without later duties; none: it recovered nothing.
    pub recovery_millis: Option<u64>,
    /// Its key figures.
    pub figures: Vec<NamedText>,
    /// Caveats to read before trusting the rest.
    pub warnings: Vec<String>,
    /// Its steps in the order of the plan, then their undos.
    pub steps: Vec<StepRun>,
    /// The outcome of `steps` on each host.
    pub matrix: Vec<HostColumn>,
    /// `evidence`, by the step that saw it.
    pub step_evidence: Vec<StepEvidence>,
    /// The texts that its steps show: output, and the lines that edits have changed.
    pub shown: Vec<ShownView>,
    /// The events that are not routine.
    pub timeline: Vec<EventView>,
    /// The actions of people.
    pub people: Vec<EventView>,
    /// Its params and targets.
    pub params: Vec<NamedText>,
    /// The hosts of its plan, as the inventory had them.
    pub inventory: Vec<InventoryHost>,
    /// The digest and length of its history.
    pub journal: Option<String>,
}

/// The kind of a run.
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
    /// The stage of the procedure that it belongs to.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub stage: Option<String>,
    /// The reason for the step.
    pub why: Option<String>,
    /// The status of its outcome.
    pub mark: StatusMark,
    /// Its outcome: `1 failed, 2 changed`.
    pub outcome: String,
    /// Why it failed, if none of its results says so.
    pub reason: Option<String>,
    /// When it ran: once for each batch, item or resume.
    pub periods: Vec<RunPeriod>,
    /// Its results, failures first.
    pub results: Vec<ResultView>,
}

impl StepRun {
    /// Its total duration; none: it never started.
    pub fn millis(&self) -> Option<u64> {
        self.periods.iter().map(|period| period.to - period.from).reduce(u64::saturating_add)
    }
}

/// The steps of a stage, as one.
pub struct StageRun<'a> {
    pub title: &'a str,
    /// The place of its first step among all.
    pub first: usize,
    pub steps: &'a [StepRun],
}

impl StageRun<'_> {
    fn results(&self) -> impl Iterator<Item = &ResultView> {
        self.steps.iter().flat_map(|step| &step.results).filter(|result| !result.retried)
    }

    /// The hosts on which a change stands.
    pub fn changed(&self) -> String {
        host_list(self.results().filter(|result| result.outcome == "changed").flat_map(|result| &result.hosts), 60)
    }

    /// Its status and outcome: that of its most urgent step, if one needs a look.
    pub fn outcome(&self) -> (StatusMark, String) {
        let urgent = [StatusMark::Bad, StatusMark::Start, StatusMark::Doubt]
            .map(|mark| self.steps.iter().find(|step| step.mark == mark));
        let has_begun = |step: &StepRun| !step.periods.is_empty();
        let is_untouched = |step: &StepRun| !has_begun(step) && step.outcome == "not started";
        match (urgent.into_iter().flatten().next(), self.changed().as_str()) {
            (Some(step), _) => (step.mark, step.outcome.clone()),
            _ if self.steps.iter().all(is_untouched) => (StatusMark::Fact, "not started".to_owned()),
            _ if self.results().any(|result| result.outcome.ends_with("undone")) => {
                (StatusMark::Skip, "undone".to_owned())
            }
            _ if self.steps.iter().all(|step| step.mark == StatusMark::Skip) => {
                (StatusMark::Skip, "skipped".to_owned())
            }
            _ if self.steps.last().is_some_and(is_untouched) && self.is_cut_short() => {
                (StatusMark::Fact, "not finished".to_owned())
            }
            (None, "") => (StatusMark::Good, "ok".to_owned()),
            (None, hosts) => (StatusMark::Good, format!("changed {hosts}")),
        }
    }

    /// Whether a step is left that no skipped group holds.
    fn is_cut_short(&self) -> bool {
        self.steps.last().is_some_and(|step| !step.step.contains('/'))
    }

    /// From the beginning of its first step to the end of its last.
    pub fn period(&self) -> Option<RunPeriod> {
        let all = self.steps.iter().flat_map(|step| &step.periods).copied();
        all.reduce(|one, other| RunPeriod { from: one.from.min(other.from), to: one.to.max(other.to) })
    }

    /// The time that its steps took.
    pub fn millis(&self) -> Option<u64> {
        let whole = self.period().map(|period| period.to - period.from)?;
        Some(self.steps.iter().filter_map(StepRun::millis).sum::<u64>().min(whole))
    }
}

/// In milliseconds since the start of the run, without the pauses before it was resumed.
#[derive(Clone, Copy, Debug, Serialize, JsonSchema)]
pub struct RunPeriod {
    /// Its beginning.
    pub from: u64,
    /// Its end, or the last event.
    pub to: u64,
}

/// The result of a step, for all hosts with the same work and output.
#[derive(Clone, Debug, Serialize, JsonSchema)]
pub struct ResultView {
    /// The step with its item: `recover/stop[2]`.
    pub step: String,
    /// The hosts; empty: it is about no host.
    pub hosts: Vec<String>,
    /// Its state.
    pub state: HostState,
    /// The status of that state.
    pub mark: StatusMark,
    /// The outcome in words.
    pub outcome: String,
    /// Whether a later attempt replaced it.
    pub retried: bool,
    /// The time on the slowest host, in milliseconds.
    pub millis: Option<u64>,
    /// The work that was done, and the reason for the outcome.
    pub what: String,
    /// The kind of text in `what`.
    pub text: TextKind,
    /// Its output.
    pub outputs: Vec<OutputView>,
}

/// The output of a command.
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

/// A text that a step shows, for all hosts on which it is the same.
#[derive(Clone, Debug, Serialize, Deserialize, JsonSchema)]
pub struct ShownView {
    /// The step.
    pub step: String,
    /// The hosts.
    pub hosts: Vec<String>,
    /// The stream, the probe, or the edited file.
    pub name: String,
    /// Whether the text is a diff.
    pub diff: bool,
    /// How the probe has ended, such as `exit 1`.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub ending: Option<String>,
    /// Whether the probe has failed.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub failed: bool,
    /// The text. If it is cut, its last line says where the whole is.
    pub text: String,
}

impl ShownView {
    /// `disk on web-1, web-2: stdout`.
    pub fn heading(&self) -> String {
        format!("{} on {}: {}", self.step, host_list(&self.hosts, 400), self.label())
    }

    /// Its name, and how it has ended: `usage (exit 1)`.
    pub fn label(&self) -> String {
        self.ending.as_ref().map_or_else(|| self.name.clone(), |ending| format!("{} ({ending})", self.name))
    }
}

/// The observations of a step's guards and watches.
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
    pub cells: Vec<Option<OutcomeCell>>,
}

/// The outcome of a step on a host; of several items, the worst.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, JsonSchema)]
pub struct OutcomeCell {
    /// The status of the outcome.
    pub mark: StatusMark,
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
    pub vars: Vec<NamedText>,
}

impl RunView {
    /// Its title, or else its runbook.
    pub fn heading(&self) -> &str {
        if self.title.is_empty() { &self.runbook } else { &self.title }
    }

    /// Its steps by stage. Those without one have an empty title.
    pub fn stages(&self) -> Vec<StageRun<'_>> {
        let mut first = 0;
        let stage = |steps| {
            let steps: &[StepRun] = steps;
            first += steps.len();
            StageRun { title: steps[0].stage.as_deref().unwrap_or_default(), first: first - steps.len(), steps }
        };
        self.steps.chunk_by(|one, next| one.stage == next.stage).map(stage).collect()
    }

    /// Its state, with the step at which it ended.
    pub fn ending(&self) -> String {
        self.step.as_ref().map_or_else(|| self.state.to_owned(), |step| format!("{} at {step}", self.state))
    }

    /// The labelled lists that describe the state after the run; none is empty.
    pub fn aftermath(&self) -> Vec<(&'static str, Vec<String>)> {
        let of = |state| {
            let results = self.steps.iter().flat_map(|step| &step.results);
            let open =
                results.filter(|result| result.state == state && result.mark == StatusMark::Doubt && !result.retried);
            open.map(|result| format!("{} on {}: {}", result.step, host_list(&result.hosts, 400), result.what))
                .collect()
        };
        let answers = self
            .answers
            .iter()
            .map(|answer| (answer.name, [answer.words.clone()].into_iter().chain(answer.why.clone()).collect()));
        let lists: [(_, Vec<String>); 5] = [
            ("may have run", of(HostState::MayHaveRun)),
            ("pending", if self.owes { of(HostState::Duty) } else { Vec::new() }),
            ("kept", self.kept.clone()),
            (
                "outputs",
                self.outputs
                    .iter()
                    .filter(|output| output.words != "null")
                    .map(|output| format!("{} = {}", output.name, output.words))
                    .collect(),
            ),
            ("next", self.next.clone()),
        ];
        answers.chain(lists).filter(|(_, lines)| !lines.is_empty()).collect()
    }
}

/// An answer of a dry run: `ready: no`.
#[derive(Clone, Debug, Serialize, JsonSchema)]
pub struct CheckAnswer {
    /// The question.
    pub name: &'static str,
    /// The status of the answer.
    pub mark: StatusMark,
    /// The answer.
    pub words: String,
    /// Why it is so.
    pub why: Vec<String>,
}

/// An event.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, JsonSchema)]
pub struct EventView {
    /// When it happened.
    #[schemars(with = "i64")]
    pub at: Timestamp,
    /// Its status.
    pub mark: StatusMark,
    /// The step, or empty.
    pub step: String,
    /// The host, or empty.
    pub host: String,
    /// Its description.
    pub what: String,
    /// Its details, line by line.
    pub more: Vec<String>,
    /// A note or a question in pieces, for pages: the author's Markdown and a value, in turn.
    #[serde(skip)]
    pub markdown: Vec<String>,
}
