//! The table of what each destructive built-in runbook judges again before its last irreversible step.

use refloat::base::diag::Diagnostics;
use refloat::base::span::Sources;
use refloat::project;
use refloat::runbook::{RiskLevel, Runbook, Step, StepBody};

/// The points of no return of a runbook, or else its last irreversible step before the verification.
fn last_irreversible(book: &Runbook) -> Vec<&Step> {
    let mut steps = book.all_steps();
    let stages = book.stages();
    let verifies = |step: &&Step| {
        stages.get(step.path.as_str()).is_some_and(|stage| stage.starts_with("Verify")) || step.id.value == "prove"
    };
    steps.truncate(steps.iter().position(verifies).unwrap_or(steps.len()));
    let points: Vec<&Step> = steps.iter().copied().filter(|step| step.has_no_return()).collect();
    let last =
        steps.iter().rfind(|step| step.is_irreversible()).or_else(|| steps.iter().rfind(|step| step.changes_hosts()));
    if points.is_empty() { last.copied().into_iter().collect() } else { points }
}

fn row(book: &Runbook, step: &Step) -> String {
    let grounds: Vec<&Step> = book.leading_to(step).into_iter().filter(|it| book.is_ground(it)).collect();
    let column = |is_meant: &dyn Fn(&Step) -> bool| {
        let ids: Vec<&str> = grounds.iter().filter(|it| is_meant(it)).map(|it| it.id.value.as_str()).collect();
        if ids.is_empty() { "-".to_owned() } else { ids.join(" ") }
    };
    let guards = column(&|it| matches!(it.body, StepBody::Judge(..) | StepBody::Wait(_)));
    assert_ne!(guards, "-", "{} has no guard before `{}`", book.name.value, step.path);
    [book.name.value.clone(), step.path.clone(), guards, column(&Step::is_confirmation), column(&Step::changes_hosts)]
        .join("\t")
}

#[test]
fn each_destructive_runbook_has_its_row() {
    refloat::register();
    let mut rows = Vec::new();
    for listed in
        project::built_in().filter(|it| it.book.as_ref().is_some_and(|it| it.risk.value == RiskLevel::Destructive))
    {
        let project::LoadedRunbook { runbook: book, .. } =
            project::runbook(&listed.file, None, &mut Sources::default(), &Diagnostics::default()).expect("a runbook");
        let steps = last_irreversible(&book);
        assert!(!steps.is_empty(), "{} changes nothing", book.name.value);
        rows.extend(steps.iter().map(|step| row(&book, step)));
    }
    let table =
        std::fs::read_to_string(concat!(env!("CARGO_MANIFEST_DIR"), "/tests/systems/rechecks.tsv")).expect("a table");
    let table: Vec<&str> = table.lines().skip(1).collect();
    let missing: Vec<&str> = rows.iter().map(String::as_str).filter(|row| !table.contains(row)).collect();
    let outdated: Vec<&str> = table.into_iter().filter(|row| !rows.iter().any(|it| it == row)).collect();
    assert!(
        missing.is_empty() && outdated.is_empty(),
        "Do these guards allow that step? Then put the rows into tests/systems/rechecks.tsv:\n{}\nand delete these:\n{}",
        missing.join("\n"),
        outdated.join("\n")
    );
}
