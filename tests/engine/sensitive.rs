//! A sensitive answer is not shown while it is typed, and is asked for again when a later process needs it.

use rustix::process::Signal;

use crate::cli::duty::away_and_back;
use crate::support::local_run::{LocalRun, events};
use crate::support::terminal::Terminal;

const RUN: [&str; 4] = ["run", "book.yaml", "-i", "inventory.yaml"];
const PROMPT: &str = "Type ";
const ASK: &str = "{ id: key, ask: { message: Unseal key, type: int }, sensitive: true }";
const SEND: &str = r#"{ id: send, hosts: a, run: { command: grep -q ^4711, stdin: "{{outputs.key.answer}}" } }"#;

fn answers(env: &LocalRun, words: &[&str], answer: &str) -> Option<i32> {
    let mut terminal = Terminal::start(&mut env.command(words));
    terminal.shows(PROMPT);
    terminal.types(answer);
    let (code, screen) = terminal.end();
    assert!(!screen.contains(answer), "{screen}");
    code
}

#[test]
fn no_secret_is_echoed_even_early_or_mistyped() {
    let waits = "{ id: first, hosts: a, wait: { within: 1m, every: 100ms, until: { path: OUT/go } } }";
    let env = LocalRun::with(&format!(" [ {waits}, {ASK}, {{ id: name, ask: {{ message: Your name }} }}, {SEND} ]"));
    let mut terminal = Terminal::start(&mut env.command(&RUN));
    terminal.shows("waiting up to");
    terminal.types("555508150042");
    env.touch("go");
    terminal.shows(PROMPT);
    terminal.types("mistyped");
    terminal.shows("does not fit");
    terminal.types("471108150042");
    terminal.shows("Your name");
    terminal.shows("Your answer: ");
    assert!(terminal.echoes());
    terminal.types("olga");
    let (code, screen) = terminal.end();
    assert_eq!(code, Some(0), "{screen}");
    assert!(["555508150042", "mistyped", "471108150042"].iter().all(|typed| !screen.contains(typed)), "{screen}");
}

#[test]
fn the_echo_comes_back_after_a_signal() {
    for (signal, words) in [(Signal::INT, "cancelled"), (Signal::TERM, "detached")] {
        let env = LocalRun::with(&format!(" [ {ASK}, {SEND} ]"));
        let mut terminal = Terminal::start(&mut env.command(&RUN));
        terminal.shows(PROMPT);
        assert!(!terminal.echoes());
        terminal.signal(signal);
        terminal.shows(words);
        terminal.wait();
        assert!(terminal.echoes());
    }
}

#[test]
fn resume_asks_again_only_while_a_step_needs_it() {
    let last = "{ id: last, hosts: a, run: test -e OUT/good }";
    for ask in [ASK.to_owned(), format!("{{ id: keys, steps: [ {ASK} ] }}")] {
        let env = LocalRun::with(&format!(" [ {ask}, {SEND}, {last} ]"));
        assert_eq!(answers(&env, &RUN, "999908150042"), Some(1));
        assert_eq!(answers(&env, &["resume", "--retry-failed"], "471108150042"), Some(1));
        env.touch("good");
        env.refloat(&["resume", "--retry-failed"]).is(0, "");
    }
}

#[test]
fn a_duty_asks_again() {
    let env = away_and_back(&format!(" [ {ASK}, {} ]", SEND.replace("hosts: a", "hosts: b, reach: later")));
    assert_eq!(answers(&env, &RUN, "999908150042"), Some(0));
    env.touch("b-is-there");
    assert_eq!(answers(&env, &["duty", "@1"], "471108150042"), Some(0));
}

#[test]
fn a_sensitive_pick_records_no_reads_in_a_run_or_a_check() {
    let pick = "{ id: choose, pick: { one: { from: a, where: outputs.see.word != 'x' } }, sensitive: HIDES }";
    for (hides, verb) in [(true, "run"), (true, "check"), (false, "run"), (false, "check")] {
        let pick = pick.replace("HIDES", &hides.to_string());
        let env = LocalRun::with(&format!(" [ {{ id: see, set: {{ word: open }} }}, {pick} ]"));
        env.refloat(&[verb, "book.yaml", "-i", "inventory.yaml"]).is(0, "");
        let picked = events(&env.report(), "target_picked")[0].to_string();
        assert_eq!(picked.contains(r#""outputs.see.word":"open""#), !hides, "{verb}: {picked}");
    }
}
