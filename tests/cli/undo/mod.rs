//! `refloat undo`: undoes a run later, however it ended, across any number of processes.

mod later;
mod no_return;
pub mod restarts;

use std::fs;
use std::os::unix::fs::PermissionsExt as _;
use std::path::Path;

use rustix::process::Signal;
use serde_json::Value;

use crate::support::local_run::{LocalRun, WAITS, events};
use crate::support::terminal::Terminal;
use crate::support::{Capture as _, CommandOutput, until};

/// Something of each kind, on two hosts, of which one is behind a door.
const STEPS: &str = "
  - id: conf
    hosts: all
    file: { path: 'OUT/{{host.name}}/conf', content: new }
    undo: [ auto, { run: 'cat OUT/{{host.name}}/conf >>OUT/{{host.name}}/read' } ]
  - { id: more, hosts: all, file: { path: 'OUT/{{host.name}}/more', content: new } }
  - { id: switch, hosts: all, link: { path: 'OUT/{{host.name}}/current', to: two } }
  - { id: shift, hosts: all, move: { from: 'OUT/{{host.name}}/data', to: 'OUT/{{host.name}}/aside' } }
  - id: each
    hosts: all
    for_each: split \"x y\" \" \"
    run: echo {{item}} >> OUT/{{host.name}}/items
    undo:
      - run: echo no {{item}} >> OUT/{{host.name}}/items
  - { id: told, hosts: all, why: it only tells, run: 'true', undo: none }
";

/// What is there besides when all is put back: what was undone, and how whoever reads `conf` found it then.
const BESIDES: [&str; 2] = ["items: x\ny\nno y\nno x\n", "read: old"];

/// What there is on a host, and what it holds.
pub fn state(env: &LocalRun, host: &str) -> Vec<String> {
    let place = env.path("out").join(host);
    let tell = |path: &Path| match fs::read_link(path) {
        Ok(to) => format!("-> {}", to.display()),
        Err(_) => fs::read_to_string(path).expect("text"),
    };
    let names = fs::read_dir(&place).expect("a folder").map(|entry| entry.expect("an entry").path());
    let mut all: Vec<String> =
        names.map(|path| format!("{}: {}", path.file_name().expect("a name").display(), tell(&path))).collect();
    all.sort();
    all
}

/// Two hosts with something on them; `b` can be reached while its door is there.
pub fn env(steps: &str) -> LocalRun {
    let env = LocalRun::with(steps);
    for host in ["a", "b"] {
        let place = env.path("out").join(host);
        fs::create_dir(&place).expect("a folder");
        fs::write(place.join("conf"), "old").expect("a file");
        fs::write(place.join("data"), "data").expect("a file");
        std::os::unix::fs::symlink("one", place.join("current")).expect("a link");
    }
    let home = env.path("home-b");
    fs::create_dir(&home).expect("a folder");
    let door = env.path("door");
    fs::write(
        &door,
        format!(
            "#!/bin/sh\n[ -e {}/out/open ] || exit 255\nHOME={} exec \"$@\"\n",
            env.path("").display(),
            home.display()
        ),
    )
    .expect("a file");
    fs::set_permissions(&door, fs::Permissions::from_mode(0o755)).expect("a mode");
    env.touch("open");
    let inventory = format!(
        "inventory: test\nhosts: {{ a: {{ connect: {{ via: local }} }}, b: {{ connect: {{ via: exec, command: [\"{}\"] }} }} }}\n",
        door.display()
    );
    fs::write(env.path("inventory.yaml"), inventory).expect("a file");
    env
}

pub fn run(env: &LocalRun) -> CommandOutput {
    env.refloat(&["run", "book.yaml", "-i", "inventory.yaml"])
}

/// The steps that were put back, in order.
pub fn undone(report: &Value) -> Vec<&str> {
    let opened = events(report, "step_opened").into_iter().filter(|event| event["phase"] == "undo");
    opened.map(|event| event["step"].as_str().expect("a step")).collect()
}

#[test]
fn a_run_that_ended_well_is_put_back_newest_first_after_a_person_agreed() {
    let env = env(STEPS);
    let before = ["a", "b"].map(|host| state(&env, host));
    run(&env).is(0, "");
    let id = env.id();
    let after = state(&env, "a");
    assert!(after.contains(&"conf: new".to_owned()) && after.contains(&"items: x\ny\n".to_owned()), "{after:?}");
    env.refloat(&["undo", &id]).is(4, "no terminal to ask at; answer with --confirm 'undo@");
    assert_eq!(state(&env, "a"), after);
    assert_eq!(env.status(), "recovered", "it stands as it ended");
    env.refloat(&["undo", &id, "--confirm", "undo@00000000"]).is(4, "but this run has plan");

    let mut undo = Terminal::start(&mut env.command(&["undo", &id, "--reason", "too slow"]));
    undo.shows("This is undone, newest first:");
    undo.shows("each on a: echo no y >> ");
    undo.shows("shift on a: ");
    undo.shows("conf on a: ");
    undo.shows("Needs no undo: told on a, told on b");
    undo.shows("Type undo to continue, or no to stop: ");
    undo.types("undo");
    let (code, screen) = undo.end();
    assert_eq!(code, Some(0), "{screen}");
    for (host, before) in ["a", "b"].iter().zip(&before) {
        assert_eq!(state(&env, host), [&before[..], &BESIDES.map(str::to_owned)].concat(), "{screen}");
    }
    let report = env.report();
    assert_eq!(undone(&report), ["told", "each", "each", "shift", "switch", "more", "conf"]);
    assert_eq!((&report["verdict"], &report["exit"]), (&"cancelled".into(), &0.into()));
    assert!(report["reason"].as_str().is_some_and(|why| why.contains("undone by ")), "{}", report["reason"]);
    assert_eq!(env.status(), "undone");
    assert!(!env.path(".refloat").exists() && !env.path("home-b/.refloat").exists(), "nothing is left");
    let text = env.refloat(&["report"]);
    text.is(0, "undone (exit 0)");
    text.is(0, "undo by ");
    env.refloat(&["undo", &id]).is(0, "has no changes that can be undone");
    env.refloat(&["resume", &id]).is(2, "was undone; start a new run instead");
}

#[test]
fn one_that_failed_or_was_cut_off_is_put_back_and_what_runs_is_stopped() {
    let steps = format!("{STEPS}{WAITS}");
    let env = env(&steps);
    let before = state(&env, "a");
    let going = env.run();
    going.signal(Signal::KILL);
    going.end();
    let id = env.id();
    env.refloat(&["report"]).is(0, &format!("or undo the changes: refloat undo {id}"));
    let said = env.refloat(&["undo", &id, "--yes"]);
    // `first` has no undo of its own, so its host is left as it is, and goes on
    said.is(5, "Nothing is undone on a: first: `run` cannot be undone automatically");
    assert!(state(&env, "a").contains(&"conf: new".to_owned()), "{said:?}");
    assert!(state(&env, "b").contains(&"conf: old".to_owned()), "{said:?}");
    env.touch("go");
    until("it ends", || env.out("ended"));

    let env = self::env(&steps.replace("  - id: first\n", "  - id: first\n    undo: [ { run: touch OUT/back } ]\n"));
    let going = env.run();
    going.signal(Signal::KILL);
    going.end();
    let said = env.refloat(&["undo", &env.id(), "--yes"]);
    said.is(0, "Outcome unknown; what still runs is stopped first: first on a");
    env.stopped_on_the_host();
    assert!(env.out("back") && !env.out("ended") && !env.out("second"), "{said:?}");
    assert!(before.iter().all(|line| state(&env, "a").contains(line)), "{said:?}");

    let env =
        self::env(&format!("{STEPS}  - {{ id: bad, hosts: b, run: exit 3, undo: none, why: it does nothing }}\n"));
    let said = run(&env);
    said.is(1, &format!("to undo the changes: refloat undo {}", env.id()));
    env.refloat(&["undo", &env.id(), "--yes"]).is(0, "");
    assert!(before.iter().all(|line| state(&env, "b").contains(line)), "{said:?}");
}

#[test]
fn a_host_out_of_reach_is_said_and_put_back_when_it_is_there_again() {
    let env = env(STEPS);
    let before = state(&env, "b");
    run(&env).is(0, "");
    let after = state(&env, "b");
    fs::remove_file(env.path("out/open")).expect("open");
    let id = env.id();
    let said = env.refloat(&["undo", &id, "--yes"]);
    said.is(5, "Nothing is undone on b: each: ");
    said.is(5, &format!("to undo the rest: refloat undo {id}"));
    assert!(state(&env, "a").contains(&"conf: old".to_owned()) && state(&env, "b") == after, "{said:?}");
    env.refloat(&["resume", &id]).is(2, &format!("continue it with: refloat undo {id}"));
    // with nobody else to put back
    env.refloat(&["undo", &id, "--yes"]).is(6, "Nothing was undone: b: each: ");
    env.touch("open");
    env.refloat(&["undo", &id, "--yes"]).is(0, "");
    assert!(before.iter().all(|line| state(&env, "b").contains(line)));
    assert_eq!(state(&env, "a").iter().filter(|line| line.matches("no x").count() == 1).count(), 1, "once");
}

#[test]
fn later_run_of_the_same_runbook_is_undone_first() {
    let env = env(STEPS);
    run(&env).is(0, "");
    let first = env.id();
    let book = fs::read_to_string(env.path("book.yaml")).expect("a text");
    fs::write(
        env.path("book.yaml"),
        book.replace("content: new", "content: newer").replace("aside' }", "again' }").replace("/data'", "/aside'"),
    )
    .expect("a file");
    run(&env).is(0, "");
    let second = env.id();
    let now = state(&env, "a");
    env.refloat(&["undo", &first, "--yes"]).is(4, &format!("Run {second} of this runbook has changed these hosts"));
    assert_eq!(state(&env, "a"), now);
    env.refloat(&["undo", &second, "--yes"]).is(0, "");
    assert!(state(&env, "a").contains(&"conf: new".to_owned()));
    env.refloat(&["undo", &first, "--yes"]).is(0, "undone");
}

#[test]
fn of_an_undo_that_failed_half_way_only_the_rest_is_left() {
    let env = env("
  - id: change
    hosts: a
    on_failure: undo
    steps:
      - id: conf
        file: { path: OUT/a/conf, content: new }
        undo: [ auto, { run: test -e OUT/mended && cat OUT/a/conf >>OUT/a/read } ]
      - { id: bad, run: exit 3, undo: none, why: it does nothing }
");
    let said = run(&env);
    said.is(5, "not everything could be undone: a: change/conf: a: exit 1");
    said.is(5, "(change/conf; its undo did not finish)");
    // the copy has gone where it belongs: whoever looked for it would take away what is right
    said.is(5, "by hand, in this order:\n              on a: test -e ");
    assert!(!said.out.contains(".kept") && state(&env, "a").contains(&"conf: old".to_owned()), "{said:?}");
    env.touch("mended");
    env.refloat(&["undo", &env.id(), "--yes"]).is(0, "");
    assert!(state(&env, "a").contains(&"read: old".to_owned()), "{said:?}");
    assert_eq!(env.status(), "undone");
}

#[test]
fn what_may_have_been_undone_already_is_not_undone_again_without_a_word() {
    // the first time it takes its supervisor with it, so nobody knows what became of it
    let pay = "echo paid >>OUT/paid; [ $(wc -l <OUT/paid) -gt 1 ] || kill -9 $PPID";
    let env = env(&format!(
        "\n  - {{ id: buy, hosts: a, run: touch OUT/bought, undo: [ {{ run: '{pay}' }} ] }}\n  - {{ id: told, hosts: a, why: it only tells, run: 'true', undo: none }}\n"
    ));
    run(&env).is(0, "");
    env.refloat(&["undo", &env.id(), "--yes"]).is(5, "");
    let said = env.refloat(&["undo", &env.id(), "--yes"]);
    said.is(0, "May be undone already, and is undone again: buy on a: echo paid");
}

#[test]
fn by_hand_a_link_leads_again_to_where_it_led() {
    let env = env("
  - id: change
    hosts: a
    on_failure: undo
    steps:
      - id: current
        link: { path: OUT/a/current, to: two }
        undo: [ { run: test -e OUT/mended }, auto ]
      - { id: bad, run: exit 3, undo: none, why: it does nothing }
");
    let said = run(&env);
    let current = env.path("out/a/current").display().to_string();
    said.is(5, &format!("; then point the link {current} to one again  (change/current)"));
}

#[test]
fn a_step_that_changed_nothing_keeps_nobody_from_going_back() {
    let env = env("
  - id: change
    hosts: a
    on_failure: undo
    steps:
      - { id: conf, file: { path: OUT/a/conf, content: new } }
      - { id: unseen, run: mkdir -p OUT/folder, undo: none, why: nobody can know it before }
      - { id: other, file: { path: OUT/folder, content: new } }
");
    let said = run(&env);
    said.is(1, "is a folder (this step changed no host)");
    assert!(state(&env, "a").contains(&"conf: old".to_owned()) && env.out("folder"), "{said:?}");
}

#[test]
fn past_a_point_of_no_return_both_ways_on_are_told() {
    let env = env("
  - { id: conf, hosts: a, file: { path: OUT/a/conf, content: new } }
  - id: start
    hosts: a
    run: echo taken in >> OUT/log
    undo: [ { run: touch OUT/never } ]
    watch: { log: OUT/log, within: 20s, expect: [ { line: taken in, no_return: true } ] }
");
    env.touch("log");
    run(&env).is(0, "");
    assert!(!env.path(".refloat").exists(), "what nobody can put back is not kept");
    let said = env.refloat(&["undo", &env.id(), "--yes"]);
    said.is(4, "Nothing was undone: past the point of no return: a; ");
    for words in
        ["EITHER continue from here", "OR undo by hand, in this order:\n  on a: touch ", "from this run's backup"]
    {
        assert!(said.out.contains(words), "{words}\n{said:?}");
    }
    assert!(!env.out("never") && state(&env, "a").contains(&"conf: new".to_owned()));
    assert_eq!(env.status(), "recovered");
}

#[test]
fn a_destructive_run_takes_no_yes() {
    let env = env(STEPS);
    let book = fs::read_to_string(env.path("book.yaml")).expect("a text");
    fs::write(env.path("book.yaml"), book.replace("risk: reversible", "risk: destructive")).expect("a file");
    assert!(env.agreed("book.yaml -i inventory.yaml").output().expect("it runs").status.success());
    let said = env.refloat(&["undo", &env.id(), "--yes"]);
    said.is(4, "answer with --confirm 'undo@");
    let answer = said.out.split("--confirm '").nth(1).and_then(|rest| rest.split('\'').next()).expect("an answer");
    env.refloat(&["undo", &env.id(), "--confirm", answer]).is(0, "");
    assert!(state(&env, "a").contains(&"conf: old".to_owned()));
}

/// Kills an undo at a point and goes on with the same command: it is as it was before, and nothing was undone twice. How
/// many points there are, when nothing was killed.
fn killed_at(point: u64) -> Option<u64> {
    let env = env(STEPS);
    let before = state(&env, "a");
    run(&env).is(0, "");
    let id = env.id();
    let mut command = env.command(&["undo", &id, "--yes"]);
    let first = command.env("REFLOAT_KILL_AT", point.to_string()).capture();
    let points = first.err.lines().find_map(|line| line.strip_prefix("crash points passed: ")?.parse::<u64>().ok());
    if points.is_none() {
        until("it is gone", || env.status() != "running");
        let again = env.refloat(&["undo", &id, "--yes"]);
        assert!(again.code == Some(0), "killed at {point}: {first:?}\n{again:?}");
    }
    let now = state(&env, "a");
    assert_eq!(now, [&before[..], &BESIDES.map(str::to_owned)].concat(), "killed at {point}");
    env.refloat(&["report", "--verify"]).is(0, "");
    for home in ["", "home-b"] {
        assert!(!env.path(home).join(".refloat").exists(), "killed at {point}: left in {home:?}");
    }
    points
}

#[test]
fn an_undo_that_was_killed_goes_on_with_the_same_command() {
    let all = killed_at(0).expect("nobody killed it");
    assert!(all > 20, "{all}");
    // the last ones are special: everything is put back, and the run is not closed
    for point in [1, all / 4, all / 2, all - 6, all - 3, all - 1, all] {
        killed_at(point);
    }
}

#[test]
#[ignore = "kills runs for minutes"]
fn campaign_kills_an_undo_at_every_point() {
    let all = killed_at(0).expect("nobody killed it");
    for point in 1..=all {
        killed_at(point);
    }
}

/// What failed before it had changed anything has nothing to be put back, and what its author wrote for that does not run.
#[test]
fn of_a_step_that_changed_nothing_nothing_is_undone() {
    let env = LocalRun::with(
        "
  - id: all
    on_failure: undo
    steps:
      - { id: folder, hosts: a, run: mkdir OUT/conf, undo: [ { run: rmdir OUT/conf } ] }
      - id: file
        hosts: a
        file: { path: OUT/conf, content: x }
        undo: [ auto, { run: touch OUT/restarted } ]
",
    );
    let said = env.refloat(&["run", "book.yaml", "-i", "inventory.yaml"]);
    said.is(1, "folder undone on a");
    assert!(!env.out("restarted") && !env.out("conf"), "{said:?}");
}
