//! Reads a test file: a runbook, simulated hosts, and cases that override them.

use indexmap::IndexMap;
use schemars::JsonSchema;
use serde::Deserialize;

use crate::answers::ApproverDecisions;
use crate::times::Succession;
use refloat_base::diag::Diagnostics;
use refloat_base::ids::RunId;
use refloat_base::span::{SourceId, Sources};
use refloat_event as event;
use refloat_inventory::SimpleHost;
use refloat_text::{self as text, Node, Sp, Tree};

/// A test: a runbook on simulated hosts.
#[derive(Deserialize, JsonSchema)]
#[schemars(rename = "test", deny_unknown_fields)]
pub(super) struct Fields {
    /// Name of the runbook, as `area/name`.
    test: Sp<String>,
    /// Hosts, by name or range; none if the runbook needs only the controller.
    #[serde(default)]
    inventory: IndexMap<Sp<String>, Option<SimpleHost>>,
    /// Params of the run.
    #[serde(default)]
    params: IndexMap<Sp<String>, Tree>,
    /// Answers to questions, by step. A list has one for each time that the step asks.
    #[serde(default)]
    answers: IndexMap<Sp<String>, Succession<Sp<String>>>,
    /// Decisions of simulated approvers, by step and name.
    #[serde(default)]
    approvals: IndexMap<Sp<String>, ApproverDecisions>,
    /// State of the simulated hosts, and how it changes after a step.
    #[schemars(with = "Option<IndexMap<String, crate::sim::HostDescription>>")]
    world: Option<Tree>,
    /// Cases to run.
    cases: Vec<CaseFields>,
}

/// A case: its maps are merged with those of the test; null removes an entry.
#[derive(Deserialize, JsonSchema)]
#[schemars(rename = "test-case", deny_unknown_fields)]
struct CaseFields {
    /// Name of the case: what it shows about the runbook.
    name: Sp<String>,
    /// Changes to the hosts.
    #[serde(default)]
    inventory: IndexMap<Sp<String>, Option<SimpleHost>>,
    /// Whether to run or to check the runbook.
    #[serde(default)]
    mode: TestMode,
    /// Params of the run.
    #[serde(default)]
    params: IndexMap<Sp<String>, Tree>,
    /// Answers to questions, by step. A list has one for each time that the step asks.
    #[serde(default)]
    answers: IndexMap<Sp<String>, Option<Succession<Sp<String>>>>,
    /// Decisions of simulated approvers, by step and name.
    #[serde(default)]
    approvals: IndexMap<Sp<String>, Option<ApproverDecisions>>,
    /// Changes to the state of the hosts.
    #[schemars(with = "Option<IndexMap<String, crate::sim::HostDescription>>")]
    world: Option<Tree>,
    /// Expected result of the run.
    #[schemars(with = "Option<crate::drill::ExpectFields>")]
    expect: Option<Tree>,
}

/// What to do with the runbook.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Deserialize, JsonSchema)]
#[serde(rename_all = "lowercase")]
#[schemars(rename = "test-mode")]
pub enum TestMode {
    /// `refloat run`.
    #[default]
    Run,
    /// `refloat check`.
    Check,
}

impl From<TestMode> for event::RunMode {
    fn from(mode: TestMode) -> Self {
        match mode {
            TestMode::Run => Self::Run,
            TestMode::Check => Self::Check,
        }
    }
}

/// A test file.
#[derive(Clone, Debug)]
pub struct TestFile {
    /// The runbook.
    pub runbook: Sp<String>,
    /// Its cases, merged with the test.
    pub cases: Vec<TestCase>,
}

/// One case.
#[derive(Clone, Debug)]
pub struct TestCase {
    /// Its name.
    pub name: Sp<String>,
    /// The hosts.
    pub hosts: IndexMap<Sp<String>, SimpleHost>,
    /// Whether it is a run or a dry run.
    pub mode: TestMode,
    /// The params of the run.
    pub params: IndexMap<Sp<String>, Tree>,
    /// The answers to questions, by step.
    pub answers: IndexMap<Sp<String>, Succession<Sp<String>>>,
    /// Decisions of simulated approvers, by step and name.
    pub approvals: IndexMap<Sp<String>, ApproverDecisions>,
    /// The states of the hosts to merge, in order.
    pub(super) world: Vec<Tree>,
    /// The expected result.
    pub expect: Option<Tree>,
}

impl TestFile {
    /// Parses a test. `None` if it cannot be decoded. A test that is returned may still have findings.
    pub fn parse(source: SourceId, sources: &Sources, diags: &Diagnostics) -> Option<Self> {
        let tree = text::parse(source, &sources.get(source).text, diags)?;
        let fields: Fields = text::decode(&tree, diags)?;
        let hosts = fields.inventory.into_iter().map(|(name, host)| (name, host.unwrap_or_default())).collect();
        let mut cases: Vec<TestCase> = Vec::new();
        for case in fields.cases {
            if let Some(before) = cases.iter().find(|other| other.name.value == case.name.value) {
                let message = format!("duplicate case `{}`", case.name.value);
                diags.error("same-variant", case.name.span, message).and(before.name.span, "first used here");
            }
            // a null param is kept, so that `rehearse` does not set it
            let params = case.params.into_iter().map(|(name, value)| (name, Some(value))).collect();
            cases.push(TestCase {
                name: case.name,
                hosts: over(&hosts, case.inventory),
                mode: case.mode,
                params: over(&fields.params, params),
                answers: over(&fields.answers, case.answers),
                approvals: over(&fields.approvals, case.approvals),
                world: fields.world.iter().cloned().chain(case.world).collect(),
                expect: case.expect,
            });
        }
        if cases.is_empty() && !diags.has_errors_within(tree.span) {
            let message = "this test has no cases";
            diags.error("no-case", fields.test.span, message).help("add `cases: [ { name: … } ]`");
        }
        Some(Self { runbook: fields.test, cases })
    }
}

/// Merges the entries of a case into those of the test; null removes an entry.
fn over<T: Clone>(base: &IndexMap<Sp<String>, T>, more: IndexMap<Sp<String>, Option<T>>) -> IndexMap<Sp<String>, T> {
    let kept = base.iter().filter(|(name, _)| !more.keys().any(|known| known.value == name.value));
    let mut all: IndexMap<_, _> = kept.map(|(name, value)| (name.clone(), value.clone())).collect();
    all.extend(more.into_iter().filter_map(|(name, value)| Some((name, value?))));
    all
}

/// Replaces `{{run.id}}` with the id of the run.
pub(super) fn of_run(tree: &Tree, run: &RunId) -> Tree {
    let text = |text: &str| {
        if text.contains("run.id") {
            text.replace("{{run.id}}", run.as_str()).replace("{{ run.id }}", run.as_str())
        } else {
            text.to_owned()
        }
    };
    let node = match &tree.value {
        Node::Str(value) => Node::Str(text(value)),
        Node::List(items) => Node::List(items.iter().map(|item| of_run(item, run)).collect()),
        Node::Map(entries) => {
            let entry = |(key, value): &(Sp<String>, Tree)| (Sp::new(text(key), key.span), of_run(value, run));
            Node::Map(entries.iter().map(entry).collect())
        }
        other => other.clone(),
    };
    Tree::new(node, tree.span)
}
