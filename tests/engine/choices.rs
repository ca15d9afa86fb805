//! `ask` with values that the run finds.

use super::loops::answering;
use super::parallel::{RUN, env, log};
use crate::support::local_run::LocalRun;
use crate::support::terminal::Terminal;

const CHECK: [&str; 4] = ["check", "book.yaml", "-i", "inventory.yaml"];
const LISTS: &str = r#"gather: { value: { command: 'printf "old\n\nnew\nold\n"', parse: lines } }"#;

fn asks(list: &str, more: &str) -> LocalRun {
    let ask = format!("{{ id: which, ask: {{ message: Which?, values: '{{{{outputs.list.value}}}}'{more} }} }}");
    env(&format!(
        " [ {{ id: list, hosts: a, {list} }}, {ask}, {{ id: say, note: 'got {{{{outputs.which.answer}}}}' }} ]"
    ))
}

#[test]
fn a_terminal_takes_only_what_was_found() {
    let env = asks(LISTS, "");
    let mut terminal = Terminal::start(&mut env.command(&RUN));
    terminal.shows("Type one of old, new: ");
    terminal.types("newer");
    terminal.shows("expected one of `old`, `new`, found `newer`");
    terminal.types("new");
    terminal.shows("got new");
    assert_eq!(terminal.end().0, Some(0));
}

#[test]
fn a_flag_answers_and_a_resume_offers_the_same_list() {
    let env = asks("gather: { value: { command: 'ls OUT', parse: lines } }", "");
    env.touch("first");
    answering(&env, &RUN, &["second"]).is(4, "expected one of `first`, found `second`");
    env.touch("second");
    answering(&env, &["resume", "@1"], &["second"]).is(4, "expected one of `first`, found `second`");
    answering(&env, &["resume", "@1"], &["first"]).is(0, "got first");
}

#[test]
fn a_default_counts_only_if_it_was_found() {
    asks(LISTS, ", default: '{{last outputs.list.value}}'").refloat(&RUN).is(0, "got old");
    asks(LISTS, ", default: new").refloat(&RUN).is(0, "got new");
    asks(LISTS, ", default: gone").refloat(&RUN).is(4, "not answered");
}

#[test]
fn a_list_that_offers_nothing_fails_and_says_why() {
    for (list, more, why) in [
        ("gather: { value: { command: echo, parse: lines } }", "", "the list of `values` is empty"),
        ("gather: { value: { command: exit 127, parse: lines, optional: true } }", "", "`values`: unknown: exit 127"),
        ("gather: { value: { command: echo 7, parse: json } }", "", "`values`: expected a list, found a whole number"),
        (LISTS, ", type: int", "an item of `values`: expected a whole number, found `old`"),
        (&format!("sensitive: true, {LISTS}"), "", "`values` holds a secret"),
    ] {
        let env = asks(list, more);
        env.refloat(&RUN).is(4, why);
        let checked = env.refloat(&CHECK);
        assert!(!checked.success() && checked.all().contains(why), "{checked:?}");
    }
}

#[test]
fn a_check_shows_the_list_or_where_it_comes_from() {
    asks(LISTS, "").refloat(&CHECK).is(0, "one of old, new");
    asks("run: ls, parse: lines", "").refloat(&CHECK).is(0, "one of {{outputs.list.value}}");
}

#[test]
fn hosts_are_chosen_by_name_and_a_check_knows_no_answer() {
    let env = env("
  - { id: see, pick: { up: { from: 'a:b', reachable: true } } }
  - id: both
    hosts: a
    steps:
      - { id: which, ask: { message: Which?, values: '{{targets.up}}' } }
      - { id: say, run: 'LOG {{outputs.which.answer}}' }
");
    let checked = env.refloat(&CHECK);
    checked.is(0, "one of a, b");
    checked.is(0, "unknown until which");
    answering(&env, &RUN, &["b"]).is(0, "");
    assert_eq!(log(&env), "b");
}
