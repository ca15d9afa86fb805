//! `expect:` the expected result of the run in a drill or a test.

use std::time::Duration;

use indexmap::IndexMap;
use schemars::JsonSchema;
use serde::Deserialize;

use refloat_base::diag::{Diagnostic, Diagnostics};
use refloat_base::reason::ReasonCode;
use refloat_event::Verdict;
use refloat_inventory::{HostName, Inventory};
use refloat_runbook::Runbook;
use refloat_template::Value;
use refloat_text::{self as text, Dur, Sp, Tree};

use super::content::Content;

/// The expected outcome of a run.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Deserialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
#[schemars(rename = "outcome")]
pub enum ExpectedOutcome {
    /// The run succeeds.
    #[default]
    Ok,
    /// A step failed after the first change.
    Failed,
    /// The run is refused before the first change.
    Refused,
    /// The run needs attention: an outcome is unknown, or an undo failed.
    Unknown,
    /// An `end` step hands the work over.
    HandedOver,
    /// Every step is done, and the symptom is not seen to be gone.
    SymptomRemains,
}

impl ExpectedOutcome {
    /// The word that authors write.
    pub fn word(self) -> &'static str {
        match self {
            Self::Ok => "ok",
            Self::Failed => "failed",
            Self::Refused => "refused",
            Self::Unknown => "unknown",
            Self::HandedOver => "handed-over",
            Self::SymptomRemains => "symptom-remains",
        }
    }

    /// The outcome for a verdict; `None` for verdicts that `expect` cannot name.
    pub fn of(verdict: Verdict) -> Option<Self> {
        match verdict {
            Verdict::Recovered | Verdict::Ready => Some(Self::Ok),
            Verdict::Failed => Some(Self::Failed),
            // a run would be refused
            Verdict::Refused | Verdict::Unreachable | Verdict::NotReady => Some(Self::Refused),
            Verdict::NeedsAttention => Some(Self::Unknown),
            Verdict::HandedOver => Some(Self::HandedOver),
            Verdict::SymptomRemains => Some(Self::SymptomRemains),
            Verdict::Detached | Verdict::Cancelled | Verdict::Bug => None,
        }
    }
}

/// The expected result of a run. Each listed item must have occurred; an empty list means that none of its kind did.
#[derive(Clone, Debug, Default)]
pub struct RunExpectation {
    pub(super) outcome: ExpectedOutcome,
    pub(super) step: Option<Sp<String>>,
    pub(super) code: Option<ReasonCode>,
    pub(super) message: Option<String>,
    /// The maximum duration of the recovery.
    pub within: Option<Duration>,
    pub(super) changed: Option<Vec<Sp<String>>>,
    pub(super) skipped: Option<Vec<Sp<String>>>,
    pub(super) undone: Option<Vec<Sp<String>>>,
    pub(super) unchanged: Vec<Sp<String>>,
    pub(super) duties: Option<Vec<Sp<String>>>,
    pub(super) outputs: IndexMap<Sp<String>, serde_json::Value>,
    pub(super) files: IndexMap<Sp<String>, IndexMap<String, Content>>,
    pub(super) commands: IndexMap<Sp<String>, Vec<String>>,
    pub(super) absent: Option<Vec<Sp<String>>>,
    pub(super) would_change: Option<Vec<Sp<String>>>,
    pub(super) unknown: IndexMap<Sp<String>, Sp<String>>,
}

/// The kind of file with the expectation.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum ExpectationFile {
    /// A run on hosts of a lab.
    Drill,
    /// A run or a dry run on simulated hosts.
    Test,
}

/// The expected result of a run.
#[derive(Deserialize, JsonSchema)]
#[schemars(rename = "expect", deny_unknown_fields)]
pub struct ExpectFields {
    /// The outcome of the run.
    #[serde(default)]
    outcome: ExpectedOutcome,
    /// The step at which the run ends.
    step: Option<Sp<String>>,
    /// The code of the reason; for a dry run, of any of its reasons.
    code: Option<ReasonCode>,
    /// A part of the reason.
    message: Option<String>,
    /// The maximum duration of the run.
    within: Option<Dur>,
    /// Steps that changed something.
    changed: Option<Vec<Sp<String>>>,
    /// Steps that were skipped.
    skipped: Option<Vec<Sp<String>>>,
    /// Steps that were undone.
    undone: Option<Vec<Sp<String>>>,
    /// Hosts without changes.
    #[serde(default)]
    unchanged: Vec<Sp<String>>,
    /// Duties that are left, as HOST/STEP.
    duties: Option<Vec<Sp<String>>>,
    /// Outputs of the runbook. Of a map, only the keys that are given count; `*` in a string matches anything.
    #[serde(default)]
    outputs: IndexMap<Sp<String>, Tree>,
    /// The content of files by host: a string, `{ json: … }`, or null for no file.
    #[serde(default)]
    #[schemars(with = "IndexMap<String, IndexMap<String, super::content::ContentForm>>")]
    files: IndexMap<Sp<String>, IndexMap<String, Tree>>,
    /// Only in tests: commands that ran, by host. `*` matches anything; an empty list means no command.
    #[serde(default)]
    commands: IndexMap<Sp<String>, Vec<String>>,
    /// Only in tests of `check`: symptoms that are absent.
    absent: Option<Vec<Sp<String>>>,
    /// Only in tests of `check`: steps that would change something.
    would_change: Option<Vec<Sp<String>>>,
    /// Only in tests of `check`: steps with an unknown result, and the step that makes it known.
    #[serde(default)]
    unknown: IndexMap<Sp<String>, Sp<String>>,
}

impl RunExpectation {
    /// Decodes `expect`.
    pub fn decode(tree: &Tree, place: ExpectationFile, diags: &Diagnostics) -> Option<Self> {
        let fields: ExpectFields = text::decode(tree, diags)?;
        if place == ExpectationFile::Drill {
            refuse_in_a_drill(tree, diags);
        }
        let mut files = IndexMap::new();
        for (host, entries) in fields.files {
            let content = |(path, tree): (String, Tree)| Some((path, Content::decode(&tree, diags)?));
            files.insert(host, entries.into_iter().filter_map(content).collect());
        }
        Some(Self {
            outcome: fields.outcome,
            step: fields.step,
            code: fields.code,
            message: fields.message,
            within: fields.within.map(|d| d.0),
            changed: fields.changed,
            skipped: fields.skipped,
            undone: fields.undone,
            unchanged: fields.unchanged,
            duties: fields.duties,
            outputs: fields.outputs.into_iter().map(|(name, tree)| (name, Value::from_tree(&tree).to_json())).collect(),
            files,
            commands: fields.commands,
            absent: fields.absent,
            would_change: fields.would_change,
            unknown: fields.unknown,
        })
    }

    pub fn expects_success(&self) -> bool {
        self.outcome == ExpectedOutcome::Ok
    }

    /// Checks that every step and host exists.
    pub fn check(&self, runbook: &Runbook, inventory: &Inventory, diags: &Diagnostics) {
        let lists = [&self.changed, &self.skipped, &self.undone, &self.absent, &self.would_change];
        let unknown = self.unknown.iter().flat_map(|(step, until)| [step, until]);
        for step in self.step.iter().chain(lists.into_iter().flatten().flatten()).chain(unknown) {
            super::prepare::step(step, runbook, diags);
        }
        let with_commands = self.commands.keys().filter(|host| host.value != HostName::CONTROLLER);
        for host in self.unchanged.iter().chain(self.files.keys()).chain(with_commands) {
            super::prepare::host(host, inventory, diags);
        }
        for name in self.outputs.keys().filter(|name| !runbook.outputs.contains_key(&name.value)) {
            diags.error("unknown-name", name.span, format!("the runbook has no output `{}`", name.value));
        }
        for duty in self.duties.iter().flatten() {
            match duty.value.split_once('/') {
                Some((host, step)) => {
                    super::prepare::host(&Sp::new(host.to_owned(), duty.span), inventory, diags);
                    super::prepare::step(&Sp::new(step.to_owned(), duty.span), runbook, diags);
                }
                None => diags.push(
                    Diagnostic::error("wrong-value", duty.span, format!("`{}` is not a duty", duty.value))
                        .help("write HOST/STEP, such as `web-1/fence`"),
                ),
            }
        }
    }
}

/// Refuses keys that only tests can have.
fn refuse_in_a_drill(tree: &Tree, diags: &Diagnostics) {
    for key in ["absent", "unknown", "would_change"] {
        if let Some(span) = text::key_span(tree, key) {
            diags
                .error("only-in-check", span, format!("`{key}` is only for tests of `check`"))
                .help("in a drill, use `outcome`, `step`, `changed`, `skipped`, `undone` or `duties`");
        }
    }
    if let Some(span) = text::key_span(tree, "commands") {
        diags
            .error("not-yet", span, "`commands` is not supported by this version")
            .help("use `verify` steps, which run in the lab");
    }
}
