//! Checks a case, reports all mistakes, and prepares its plan.

use std::sync::Arc;

use indexmap::IndexMap;

use super::file::{TestCase, TestFile, TestMode, of_run};
use crate::answers::Answers;
use crate::drill::{self, ExpectationFile, RunExpectation};
use crate::sim::{self, HostDescription};
use refloat_base::diag::Diagnostics;
use refloat_base::ids::RunId;
use refloat_base::secret::SecretError;
use refloat_base::span::Sources;
use refloat_inventory::{HostName, Inventory, Selector};
use refloat_plan::{self as plan, OperatorInputs, Plan};
use refloat_runbook::{self as runbook, Runbook, SecretFrom, TemplateFiles};
use refloat_text::{self as text, Node, Sp, Tree};

/// A case that is ready to run.
#[derive(Debug)]
pub struct PreparedCase {
    /// The id of its run.
    pub run: RunId,
    /// Whether it is a run or a dry run.
    pub mode: TestMode,
    /// Its plan.
    pub plan: Arc<Plan>,
    /// The state of the hosts.
    pub(super) world: IndexMap<String, HostDescription>,
    /// The answers by the path of their step.
    pub(super) answers: Answers,
    /// The expected result.
    pub(super) expect: RunExpectation,
}

/// Prepares a case with its linked runbook and the files that this uses. `None` if there are errors.
pub(super) fn prepare(
    test: &TestFile,
    case: &TestCase,
    (book, templates): &(Runbook, TemplateFiles),
    sources: &mut Sources,
    diags: &Diagnostics,
) -> Option<PreparedCase> {
    let Examined { run, inventory, world, answers, expect } = examine(test, case, book, templates, sources, diags);
    let plan = plan::build(book.clone(), inventory, templates, &given(case, &params(case, book)), sources, diags)?;
    let ready = PreparedCase { run, mode: case.mode, plan: Arc::new(plan), world, answers, expect };
    (!diags.has_errors()).then_some(ready)
}

/// Reports the findings of [`prepare`], and makes no plan.
pub(super) fn check(
    test: &TestFile,
    case: &TestCase,
    (book, templates): &(Runbook, TemplateFiles),
    sources: &mut Sources,
    diags: &Diagnostics,
) {
    let Examined { inventory, .. } = examine(test, case, book, templates, sources, diags);
    plan::check(book, inventory, &given(case, &params(case, book)), sources, diags);
}

/// A case without its plan.
struct Examined {
    run: RunId,
    inventory: Inventory,
    world: IndexMap<String, HostDescription>,
    answers: Answers,
    expect: RunExpectation,
}

fn examine(
    test: &TestFile,
    case: &TestCase,
    book: &Runbook,
    templates: &TemplateFiles,
    sources: &Sources,
    diags: &Diagnostics,
) -> Examined {
    let run = RunId::generate();
    let inventory = Inventory::simple(&test.runbook.value, &case.hosts, diags);
    if book.name.value != test.runbook.value {
        let message = format!("the name of this runbook is `{}`", book.name.value);
        diags.error("name", test.runbook.span, message).and(book.name.span, "named here");
    }
    // findings for the same hosts were reported with an earlier case
    let before = test.cases.iter().take_while(|other| other.name.value != case.name.value);
    if !before.into_iter().any(|other| other.hosts == case.hosts) {
        runbook::validate(book, sources, templates, Some(&inventory), diags);
    }
    drill::check_answers(&case.answers, book, diags);
    drill::check_approvals(&case.approvals, book, diags);
    let world = world(case, &run, book, &inventory, diags);
    let expect =
        case.expect.as_ref().and_then(|tree| RunExpectation::decode(&of_run(tree, &run), ExpectationFile::Test, diags));
    let expect = expect.unwrap_or_default();
    expect.check(book, &inventory, diags);
    let answers = Answers::new(drill::answers(&case.answers, book), "the test")
        .with_approvals(drill::approvals(&case.approvals, book));
    Examined { run, inventory, world, answers, expect }
}

/// A test gets nothing from the user's environment.
fn given<'a>(case: &TestCase, params: &'a IndexMap<Sp<String>, Tree>) -> OperatorInputs<'a> {
    let secrets = &|_: &SecretFrom| Err(SecretError::NotGiven("test"));
    OperatorInputs {
        params: &[],
        written: Some((params, case.name.span)),
        limit: None,
        dry: case.mode == TestMode::Check,
        env: &|_| None,
        secrets,
    }
}

/// The params of a case, without null values. In a dry run, `rehearse` sets the others.
fn params(case: &TestCase, book: &Runbook) -> IndexMap<Sp<String>, Tree> {
    let all = if case.mode == TestMode::Check { book.rehearsed(&case.params) } else { case.params.clone() };
    all.into_iter().filter(|(_, value)| value.value != Node::Null).collect()
}

fn world(
    case: &TestCase,
    run: &RunId,
    book: &Runbook,
    inventory: &Inventory,
    diags: &Diagnostics,
) -> IndexMap<String, HostDescription> {
    let mut world: IndexMap<String, HostDescription> = IndexMap::new();
    for tree in &case.world {
        let entries: IndexMap<Sp<String>, Option<Tree>> = text::decode(tree, diags).unwrap_or_default();
        for (name, tree) in entries {
            let Some(things) = tree.and_then(|tree| text::decode::<HostDescription>(&of_run(&tree, run), diags)) else {
                continue;
            };
            sim::check(&things, diags);
            things.steps().for_each(|step| drill::step(step, book, diags));
            for host in named(&name, inventory, diags) {
                world.entry(host).or_default().merge(things.clone());
            }
        }
    }
    world
}

/// The hosts of a key in `world`: a name, a range, a group, or the controller.
fn named(name: &Sp<String>, inventory: &Inventory, diags: &Diagnostics) -> Vec<String> {
    if name.value == HostName::CONTROLLER {
        return vec![name.value.clone()];
    }
    let Some(selector) = Selector::parse(name, diags) else { return Vec::new() };
    match selector.resolve(inventory) {
        Ok(hosts) => hosts.iter().map(ToString::to_string).collect(),
        Err(diagnostic) => {
            diags.push(diagnostic);
            Vec::new()
        }
    }
}
