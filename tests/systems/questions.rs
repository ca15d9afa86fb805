//! The confirmations of the destructive built-in runbooks, as a terminal of 80 columns shows them for three servers.

use std::path::Path;

use refloat::base::diag::Diagnostics;
use refloat::base::span::Sources;
use refloat::base::words::names;
use refloat::lab::test::{carry_out, load_test};
use refloat::project;
use refloat::report::{TerminalStyle, question_lead};
use refloat::runbook::{RiskLevel, StepBody};
use refloat::view::QuestionParts;

/// Of 12 lines, the heading of the stage and the prompt take one each.
const ROWS: usize = 10;

/// A line of `questions.tsv`.
struct Expected<'a> {
    test: &'a str,
    /// The start of a case's name.
    case: &'a str,
    /// Words that each part must have, with a bar between them, or a dash for none.
    parts: [&'a str; 3],
}

fn read(path: &str) -> String {
    std::fs::read_to_string(Path::new(env!("CARGO_MANIFEST_DIR")).join(path)).expect("a file")
}

fn expectations(table: &str) -> impl Iterator<Item = Expected<'_>> {
    table.lines().skip(1).map(|line| {
        let [test, case, act, loss, to_do] = line.split('\t').collect::<Vec<_>>().try_into().expect("five columns");
        Expected { test, case, parts: [act, loss, to_do] }
    })
}

/// Runs a case, and returns the screen of each confirmation. All must be in parts, and fit.
fn screens(test: &str, case: &str) -> Vec<String> {
    refloat::register();
    let path = Path::new(env!("CARGO_MANIFEST_DIR")).join(format!("{test}.test.yaml"));
    let mut sources = Sources::default();
    let diags = Diagnostics::new();
    let loaded = load_test(&path, &mut sources, &diags).expect("a test");
    let found = loaded.test.cases.iter().find(|one| one.name.value.starts_with(case));
    let found = found.unwrap_or_else(|| panic!("{test} has no case `{case}`"));
    let ready = loaded.prepare(found, &mut sources, &diags).unwrap_or_else(|| panic!("{:?}", diags.into_sorted()));
    let state = carry_out(ready, None).expect("a run").state;
    let is_confirmation = |path| state.header().planned(path).is_some_and(|step| step.action == "confirm");
    let confirmations = state.questions().iter().filter(|asked| is_confirmation(&asked.step));
    let screens = confirmations.map(|asked| {
        let parts = QuestionParts::asked(&asked.markdown).unwrap_or_else(|| panic!("no parts: {}", asked.message));
        let rows = question_lead(&parts, TerminalStyle { width: 80, ..TerminalStyle::PLAIN });
        let screen = rows.join("\n");
        assert!(rows.len() <= ROWS && rows.iter().all(|row| row.chars().count() < 80), "{case}:\n{screen}");
        screen
    });
    screens.collect()
}

/// The act, the loss and what to do, each on one line, from the top of the screen down.
fn parts(screen: &str) -> [String; 3] {
    let (rest, to_do) = screen.split_once("\n    To do: ").unwrap_or((screen, ""));
    let (act, loss) = rest.split_once("\n    Loss: ").unwrap_or((rest, ""));
    [act, loss, to_do].map(|part| part.replace("\n      ", " "))
}

#[test]
fn forced_quorum_reads_as_act_loss_and_task() {
    let expected = "  ? Force quorum: keep consul-1; give up consul-2, consul-3
    Loss: Each of consul-2, consul-3 cannot be reached: writes that only it
      has are lost. If it can be brought back, do that instead.
      Some changes cannot be undone.
    To do: Keep consul-2, consul-3 off, or away from consul-1 and from
      clients, until fenced: a lost server can overrule all new writes.
      No answer from consul-2, consul-3: make sure that nothing runs there.";
    assert_eq!(screens("tests/fixtures/questions/consul", "two servers are silent"), [expected]);
}

#[test]
fn questions_have_their_parts_in_order_and_fit() {
    for expected in expectations(&read("tests/systems/questions.tsv")) {
        let screens = screens(expected.test, expected.case);
        let has = |(part, words): (&String, &str)| words == "-" || words.split('|').all(|words| names(part, words));
        assert!(
            screens.iter().any(|screen| parts(screen).iter().zip(expected.parts).all(has)),
            "{}, {}: expected {:?} in\n{}",
            expected.test,
            expected.case,
            expected.parts,
            screens.join("\n")
        );
    }
}

#[test]
fn destructive_runbooks_ask_only_in_parts() {
    refloat::register();
    for listed in project::built_in() {
        let Some(book) = listed.book else { continue };
        if book.risk.value != RiskLevel::Destructive || book.name.value.starts_with("examples/") {
            continue;
        }
        let loaded = project::runbook(&listed.file, None, &mut Sources::default(), &Diagnostics::default());
        let book = loaded.expect("a runbook").runbook;
        let confirmations = book.all_steps().into_iter().filter(|step| step.is_confirmation());
        let messages = confirmations.filter_map(|step| match &step.body {
            StepBody::Gate(gate) => Some(gate.message.source().value.clone()),
            _ => None,
        });
        let messages: Vec<_> = messages.collect();
        assert!(!messages.is_empty(), "{} asks nothing", book.name.value);
        for message in messages {
            assert!(QuestionParts::written(std::slice::from_ref(&message)).is_some(), "{}: {message}", book.name.value);
        }
    }
}
