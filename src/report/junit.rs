//! Runs and checks as `JUnit` XML, for continuous integration: a suite for each runbook, a case for each step and host.

use std::time::Duration;

use quick_junit::{NonSuccessKind, Report, TestCase, TestCaseStatus, TestSuite};

use super::check_files::CheckedBook;
use super::escape::inert;
use super::run::RunReport;
use super::run_view::status;
use refloat_view::{HostState, ResultView, RunKind, RunView, StatusMark};

/// The checks of several runbooks.
pub fn junit(books: &[CheckedBook<'_>]) -> String {
    let suites = books.iter().map(|book| match book.state {
        Ok(state) => {
            let view = RunReport { events: &[], state, status: status(state), head: None }.view();
            suite(book.name, view.millis, &cases(&view))
        }
        Err(why) => suite(book.name, None, &[("text".to_owned(), Case::Error(why.words().to_owned()))]),
    });
    document(RunKind::Check, suites)
}

/// One run, check or drill.
pub fn run_junit(view: &RunView) -> String {
    document(view.kind, [suite(&view.runbook, view.recovery_millis.or(view.millis), &cases(view))])
}

enum Case {
    Passed,
    Skipped,
    Failure(String),
    Error(String),
}

/// The cases by name. A run that did not end well has at least one failing case.
fn cases(view: &RunView) -> Vec<(String, Case)> {
    let mut cases = Vec::new();
    let check = view.kind == RunKind::Check;
    for step in &view.steps {
        for result in step
            .results
            .iter()
            .filter(|result| if check { result.state == HostState::Planned } else { !result.retried })
        {
            let name = if check { &step.step } else { &result.step };
            cases.extend(result.hosts.is_empty().then(|| (name.clone(), case(result))));
            cases.extend(result.hosts.iter().map(|host| (format!("{name} on {host}"), case(result))));
        }
    }
    let end = if check {
        let finished = view.answers.first().is_some_and(|ready| ready.mark != StatusMark::Doubt);
        (!finished).then(|| Case::Error("the check did not finish".to_owned()))
    } else {
        Some(match view.mark {
            StatusMark::Good => Case::Passed,
            StatusMark::Bad => Case::Failure(format!("{}\n{}", view.ending(), view.why)),
            _ => Case::Error(format!("{}\n{}", view.ending(), view.why)),
        })
    };
    cases.extend(end.map(|end| ("end".to_owned(), end)));
    cases.extend(view.warnings.iter().map(|warning| ("warning".to_owned(), Case::Error(warning.clone()))));
    cases
}

fn case(result: &ResultView) -> Case {
    match (result.state, result.mark) {
        (_, StatusMark::Bad) => {
            let texts = [&*result.what].into_iter().chain(result.outputs.iter().map(|output| &*output.text));
            Case::Failure(texts.collect::<Vec<_>>().join("\n"))
        }
        (_, StatusMark::Good) => Case::Passed,
        (HostState::MayHaveRun, _) => Case::Error(format!("{}: {}", result.outcome, result.what)),
        (HostState::NotStarted | HostState::Skipped | HostState::Duty, _) | (_, StatusMark::Skip) => Case::Skipped,
        _ => Case::Passed,
    }
}

fn document(kind: RunKind, suites: impl IntoIterator<Item = TestSuite>) -> String {
    let mut report = Report::new(format!("refloat {}", kind.title().to_lowercase()));
    report.add_test_suites(suites);
    report.to_string().expect("writing to memory does not fail")
}

fn suite(name: &str, millis: Option<u64>, cases: &[(String, Case)]) -> TestSuite {
    let mut suite = TestSuite::new(printable(name));
    suite.set_time(Duration::from_millis(millis.unwrap_or(0)));
    for (title, case) in cases {
        let status = match case {
            Case::Passed => TestCaseStatus::success(),
            Case::Skipped => TestCaseStatus::skipped(),
            Case::Failure(text) => problem(NonSuccessKind::Failure, text),
            Case::Error(text) => problem(NonSuccessKind::Error, text),
        };
        let mut case = TestCase::new(printable(title), status);
        case.set_classname(printable(name));
        suite.add_test_case(case);
    }
    suite
}

fn problem(kind: NonSuccessKind, text: &str) -> TestCaseStatus {
    let mut status = TestCaseStatus::non_success(kind);
    status.set_message(printable(text.lines().next().unwrap_or_default())).set_description(printable(text));
    status
}

/// Shows control characters, which the library would drop, and replaces the two characters that XML forbids.
fn printable(text: &str) -> String {
    inert(&text.replace('\t', " ")).replace(['\u{fffe}', '\u{ffff}'], "\u{fffd}")
}
