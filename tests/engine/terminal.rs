//! `terminal: true`, at a real pseudo-terminal: on the controller, over SSH, and by hand.

use std::fs;
use std::process::Command;

use rustix::process::Signal;
use serde_json::json;

use super::end::{RUN, answers, report, write};
use crate::support::sshd::{self, Sshd};
use crate::support::terminal::Terminal;
use crate::support::{Capture as _, TestEnv, tier, until};

const HEAD: &str = "runbook: web/fix\nrisk: destructive\n\
                    params: { word: { type: string, default: \"it's $HOME; `id`\" }, key: { type: secret, env: KEY } }";
const KEY: &str = "hunter2-hunter2";

/// A program with a prompt. It logs each line, outlives Ctrl-C, and leaves the echo off. `exit N` ends it.
const CONSOLE: &str = r#"#!/bin/sh
test -t 0 && test -t 1 || exit 99
log=${0%/*}/log
echo "start $1" >>"$log"
trap 'echo interrupted' INT
stty -echo
echo $((6 * 7))-ready
while :; do
  read -r line || { test -t 0 && continue; exit 98; }
  case $line in
    exit*) exit "${line#exit }" ;;
    who) echo "[$(id -un) $PWD $WORD $TOKEN]" ;;
    spy) echo "on command lines: $(cat /proc/[0-9]*/cmdline 2>/dev/null | tr '\0' '\n' | grep -c 'hunter2[-]hunter2')." ;;
    *) echo "$line" >>"$log" ;;
  esac
done
"#;
const READY: &str = "42-ready";

fn env(steps: &[&str]) -> TestEnv {
    let env = TestEnv::with_runbook("").with_var("KEY", KEY);
    write(&env, "r.yaml", HEAD, steps);
    env.write("console", CONSOLE);
    env.write("log", "");
    for (name, mode) in [("", 0o755), ("console", 0o755), ("log", 0o666)] {
        env.chmod(name, mode);
    }
    env
}

/// The step `it`, with more keys.
fn console(more: &str) -> String {
    format!("id: it, terminal: true, run: 'HERE/console {{{{host.name}}}}', {more}")
}

/// Starts refloat in a session of its own, so that Ctrl-C is a signal.
fn start(env: &TestEnv, line: &str) -> Terminal {
    Terminal::start(&mut env.behind(&["setsid", "-c"], &line.split(' ').collect::<Vec<_>>()))
}

/// A server that is the host `web`.
fn serve(env: &TestEnv, settings: &str) -> Option<Sshd> {
    let sshd = tier("sshd", sshd::available()).then(|| Sshd::start(settings))?;
    let connect = format!("connect: {{ ssh_config: {} }}", sshd.path("ssh_config").display());
    env.write(
        "i.yaml",
        &format!("inventory: far\nhosts: {{ web: {{ address: 127.0.0.1, port: {}, {connect} }} }}\n", sshd.port),
    );
    Some(sshd)
}

/// Talks to the console, and checks that Ctrl-C is its own and that the journal has nothing of the talk.
fn converse(env: &TestEnv, who: &str) {
    let mut terminal = start(env, RUN);
    terminal.answers(READY, "who");
    terminal.shows(&format!("[{who} /usr it's $HOME; `id` {KEY}]"));
    terminal.types("spy");
    terminal.shows("on command lines: 0.");
    terminal.interrupts();
    terminal.answers("interrupted", "typed-words");
    terminal.types("exit 3");
    terminal.shows("Type yes");
    assert!(terminal.echoes());
    terminal.types("yes");
    let (code, screen) = terminal.end();
    assert_eq!(code, Some(0), "{screen}");
    assert!(screen.split(READY).next().is_some_and(|before| before.contains("They are old.")), "{screen}");
    assert!(env.read("log").ends_with("typed-words\n"));
    let report = report(env).to_string();
    assert!(
        report.contains("/console") && report.contains("\"exit\":3") && !report.contains("typed-words"),
        "{report}"
    );
    let found = env.program("grep", &["-rlE", "typed-words|42-ready|hunter2[-]hunter2", "state"]).capture();
    assert_eq!((found.code, found.out.as_str()), (Some(1), ""));
}

fn talk(hosts: &str) -> TestEnv {
    let keys = "env: { WORD: '{{params.word}}', TOKEN: '{{params.key}}' }, cwd: /usr, title: Mend the rows, why: They are old.";
    let step =
        format!("id: it, {hosts}, terminal: true, {keys}, run: {{ command: 'HERE/console; true', ok_codes: [ 3 ] }}");
    env(&[&step, "confirm: { message: Go on? }"])
}

#[test]
fn person_talks_to_a_command_on_the_controller() {
    let me = Command::new("id").arg("-un").capture().out;
    converse(&talk("hosts: controller"), me.trim());
}

#[test]
fn person_talks_to_a_command_over_ssh_as_another_user() {
    let env = talk("hosts: web, sudo: nobody");
    let Some(_sshd) = serve(&env, "") else { return };
    converse(&env, "nobody");
}

#[test]
fn hosts_take_turns_and_a_failure_stops_the_rest() {
    for (first, code, log) in [("exit 0", 0, "start a-1\nstart a-2\n"), ("exit 255", 1, "start a-1\n")] {
        let env = env(&[&console("hosts: pair")]);
        let mut terminal = start(&env, RUN);
        terminal.shows(READY);
        assert_eq!(env.read("log"), "start a-1\n");
        terminal.types(first);
        if code == 0 {
            terminal.answers(READY, "exit 0");
        }
        assert_eq!((terminal.end().0, env.read("log").as_str()), (Some(code), log));
    }
}

#[test]
fn killed_run_never_repeats_the_command() {
    for signal in [Signal::KILL, Signal::TERM] {
        let env = env(&[&console("hosts: a-1, undo: [ { run: 'echo undo >>HERE/log' } ]"), "hosts: a-1, LOG(later)"]);
        let mut terminal = start(&env, RUN);
        terminal.shows(READY);
        terminal.signal(signal);
        terminal.wait();
        for _ in 0..2 {
            let (code, screen) = start(&env, "resume @1").end();
            assert!(code == Some(5) && screen.contains("may have run"), "{screen}");
        }
        let mut marked = start(&env, "resume @1 --mark it@a-1=ok");
        marked.answers("Type yes", "yes");
        assert_eq!(marked.end().0, Some(0));
        assert_eq!(env.read("log"), "start a-1\nlater\n");
    }
}

#[test]
fn undo_after_a_kill_takes_the_command_for_started() {
    let env = env(&[&console("hosts: a-1, undo: [ { run: 'echo undo >>HERE/log' } ]")]);
    let mut terminal = start(&env, RUN);
    terminal.shows(READY);
    terminal.signal(Signal::KILL);
    terminal.wait();
    let mut undo = start(&env, "undo @1");
    undo.answers("Type undo", "undo");
    undo.end();
    assert!(!report(&env).to_string().contains("never started"));
    assert_eq!(env.read("log"), "start a-1\nundo\n");
}

#[test]
fn lost_connection_is_an_unknown_outcome() {
    let env = env(&[&console("hosts: web")]);
    let Some(mut sshd) = serve(&env, "") else { return };
    let mut terminal = start(&env, RUN);
    terminal.shows(READY);
    sshd.kill();
    sshd.again();
    let (code, screen) = terminal.end();
    assert!(code == Some(5) && screen.contains("--mark it@web=ok"), "{screen}");
}

#[test]
fn refused_terminal_has_changed_nothing() {
    let env = env(&[&console("hosts: web")]);
    let Some(_sshd) = serve(&env, "PermitTTY no") else { return };
    let (code, screen) = start(&env, RUN).end();
    assert!(code == Some(4) && screen.contains("not started") && env.read("log").is_empty(), "{screen}");
}

#[test]
fn only_its_own_timeout_ends_it() {
    let slow = "hosts: a-1, timeout: 1ms, steps: [ { terminal: true, run: sleep 0.3 } ]";
    assert_eq!(start(&env(&[slow]), RUN).end().0, Some(0));
    let (code, screen) = start(&env(&[&console("hosts: a-1, timeout: 1s")]), RUN).end();
    assert!(code == Some(5) && screen.contains("at its timeout"), "{screen}");
}

#[test]
fn cancel_hangs_up() {
    let env = env(&["hosts: a-1, terminal: true, run: 'echo $$ >HERE/pid; HERE/console'"]);
    let mut terminal = start(&env, RUN);
    terminal.shows(READY);
    let _ = env.line("cancel @1 --now").capture();
    assert_eq!(terminal.end().0, Some(5));
    until("its end", || !fs::exists(format!("/proc/{}/fd/0", env.read("pid").trim())).unwrap_or(true));
}

#[test]
fn without_a_terminal_a_person_copies_the_command() {
    let step = "id: it, hosts: a-1, terminal: true, cwd: /usr, env: { WORD: '{{params.word}}', TOKEN: '{{params.key}}' }, \
                run: 'echo \"$PWD $WORD $TOKEN\" {{params.word}} >HERE/log'";
    let env = env(&[step]);
    env.ends(4, RUN).is(4, "--confirm 'done@");
    let events = report(&env)["events"].take();
    let asked = events.as_array().into_iter().flatten().find(|event| event["event"] == "asked").expect("a question");
    let (_, line) = asked["message"].as_str().and_then(|text| text.split_once("on a-1:\n\n")).expect("a command");
    assert!(env.read("log").is_empty() && !line.contains("[secret]"), "{line}");

    let mut shell = Terminal::start(&mut env.program("sh", &["-c", line]));
    shell.answers("TOKEN? ", "typed");
    assert_eq!(shell.end().0, Some(0));
    assert_eq!(env.read("log"), "/usr it's $HOME; `id` typed it's $HOME; `id`\n");

    // neither JSON nor a given answer runs it, also at a terminal
    env.write("log", "");
    let mut terminal = start(&env, &format!("{RUN} --output json"));
    terminal.answers("Type done", "done");
    assert_eq!(terminal.end().0, Some(0));
    assert_eq!(start(&env, &format!("{RUN}{}", answers(&env, &["done"]))).end().0, Some(0));
    assert_eq!((env.read("log").as_str(), &report(&env)["done"][0]["outcome"]), ("", &json!("changed")));
}

#[test]
fn its_own_question_needs_no_other() {
    let env = env(&[&console("hosts: controller")]);
    let said = env.ends(0, "validate r.yaml");
    assert!(!said.all().contains("warning"), "{said:?}");
    env.ends(0, "check r.yaml");
    env.ends(0, "show r.yaml").is(0, "at your terminal");
    env.write("runbooks/web/fix.yaml", &env.read("r.yaml"));
    env.write("r.test.yaml", "test: web/fix\ninventory: { a: {} }\nparams: { key: xxxxxxxx }\nanswers: { it: done }\ncases: [ { name: by hand, expect: { changed: [ it ] } } ]\n");
    env.ends(0, "test r.test.yaml");
    assert_eq!(env.read("log"), "");
}

#[test]
fn keys_that_need_the_output_or_a_second_run_are_refused() {
    for (step, words) in [
        (console("hosts: a-1, parse: json"), "`parse` cannot be used with `terminal`"),
        (console("hosts: a-1, undo: again"), "`undo: again` cannot"),
        ("hosts: a-1, terminal: true, run: { command: x, idempotent: true }".to_owned(), "`idempotent` cannot"),
        ("hosts: a-1, terminal: true, run: { command: x, stdin: y }".to_owned(), "`stdin` cannot"),
        ("hosts: a-1, terminal: true, run: 'x {{params.key}}'".to_owned(), "is a secret"),
        ("terminal: true, note: x".to_owned(), "`terminal` cannot be used with `note`"),
        (format!("parallel_steps: true, steps: [ {{ {} }} ]", console("hosts: a-1")), "inside `parallel_steps`"),
    ] {
        env(&[&step]).ends(3, "validate r.yaml -i i.yaml").is(3, words);
    }
}
