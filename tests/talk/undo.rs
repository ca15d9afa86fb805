//! `refloat undo`: what a run did is put back later, after any of its ends, and by any number of processes.

use std::fs;
use std::os::unix::fs::PermissionsExt as _;
use std::path::Path;

use rustix::process::Signal;
use serde_json::Value;

use super::{Desk, Said, WAITS, events, until};
use crate::support::terminal::Terminal;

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
pub fn state(desk: &Desk, host: &str) -> Vec<String> {
    let place = desk.path("out").join(host);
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
pub fn desk(steps: &str) -> Desk {
    let desk = Desk::with(steps);
    for host in ["a", "b"] {
        let place = desk.path("out").join(host);
        fs::create_dir(&place).expect("a folder");
        fs::write(place.join("conf"), "old").expect("a file");
        fs::write(place.join("data"), "data").expect("a file");
        std::os::unix::fs::symlink("one", place.join("current")).expect("a link");
    }
    let home = desk.path("home-b");
    fs::create_dir(&home).expect("a folder");
    let door = desk.path("door");
    fs::write(
        &door,
        format!(
            "#!/bin/sh\n[ -e {}/out/open ] || exit 255\nHOME={} exec \"$@\"\n",
            desk.path("").display(),
            home.display()
        ),
    )
    .expect("a file");
    fs::set_permissions(&door, fs::Permissions::from_mode(0o755)).expect("a mode");
    desk.touch("open");
    let inventory = format!(
        "inventory: test\nhosts: {{ a: {{ connect: {{ via: local }} }}, b: {{ connect: {{ via: exec, command: [\"{}\"] }} }} }}\n",
        door.display()
    );
    fs::write(desk.path("inventory.yaml"), inventory).expect("a file");
    desk
}

pub fn run(desk: &Desk) -> Said {
    desk.refloat(&["run", "book.yaml", "-i", "inventory.yaml"])
}

/// The steps that were put back, in order.
pub fn undone(report: &Value) -> Vec<&str> {
    let opened = events(report, "step_opened").into_iter().filter(|event| event["phase"] == "undo");
    opened.map(|event| event["step"].as_str().expect("a step")).collect()
}

#[test]
fn a_run_that_ended_well_is_put_back_newest_first_after_a_person_agreed() {
    let desk = desk(STEPS);
    let before = ["a", "b"].map(|host| state(&desk, host));
    run(&desk).is(0, "");
    let (id, after) = (desk.id(), state(&desk, "a"));
    assert!(after.contains(&"conf: new".to_owned()) && after.contains(&"items: x\ny\n".to_owned()), "{after:?}");
    desk.refloat(&["undo", &id]).is(4, "no terminal to ask at; answer with --confirm 'undo@");
    assert_eq!(state(&desk, "a"), after);
    assert_eq!(desk.status(), "recovered", "it stands as it ended");
    desk.refloat(&["undo", &id, "--confirm", "undo@00000000"]).is(4, "but this run has plan");

    let mut undo = Terminal::start(&mut desk.command(&["undo", &id, "--reason", "too slow"]));
    undo.shows("This is put back, the newest first:");
    undo.shows("each on a: echo no y >> ");
    undo.shows("shift on a: ");
    undo.shows("conf on a: ");
    undo.shows("What these did stays, `undo: none` says so: told on a, told on b");
    undo.shows("Type undo to continue, or no to stop: ");
    undo.types("undo");
    let (code, screen) = undo.end();
    assert_eq!(code, Some(0), "{screen}");
    for (host, before) in ["a", "b"].iter().zip(&before) {
        assert_eq!(state(&desk, host), [&before[..], &BESIDES.map(str::to_owned)].concat(), "{screen}");
    }
    let report = desk.report();
    assert_eq!(undone(&report), ["told", "each", "each", "shift", "switch", "more", "conf"]);
    assert_eq!((&report["verdict"], &report["exit"]), (&"cancelled".into(), &0.into()));
    assert!(report["reason"].as_str().is_some_and(|why| why.contains("undone by ")), "{}", report["reason"]);
    assert_eq!(desk.status(), "undone");
    assert!(!desk.path(".refloat").exists() && !desk.path("home-b/.refloat").exists(), "nothing is left");
    let text = desk.refloat(&["report"]);
    text.is(0, "undone (exit 0)");
    text.is(0, "undo by ");
    desk.refloat(&["undo", &id]).is(0, "has no changes that can be undone");
    desk.refloat(&["resume", &id]).is(2, "was undone; start a new run instead");
}

#[test]
fn one_that_failed_or_was_cut_off_is_put_back_and_what_runs_is_stopped() {
    let steps = format!("{STEPS}{WAITS}");
    let desk = desk(&steps);
    let before = state(&desk, "a");
    let going = desk.run();
    going.signal(Signal::KILL);
    going.end();
    let id = desk.id();
    desk.refloat(&["report"]).is(0, &format!("or undo the changes: refloat undo {id}"));
    let said = desk.refloat(&["undo", &id, "--yes"]);
    // `first` has no undo of its own, so its host is left as it is, and goes on
    said.is(5, "Nothing is undone on a: first: `run` cannot be undone automatically");
    assert!(state(&desk, "a").contains(&"conf: new".to_owned()), "{said:?}");
    assert!(state(&desk, "b").contains(&"conf: old".to_owned()), "{said:?}");
    desk.touch("go");
    until("it ends", || desk.out("ended"));

    let desk = self::desk(&steps.replace("  - id: first\n", "  - id: first\n    undo: [ { run: touch OUT/back } ]\n"));
    let going = desk.run();
    going.signal(Signal::KILL);
    going.end();
    let said = desk.refloat(&["undo", &desk.id(), "--yes"]);
    said.is(0, "Outcome unknown; what still runs is stopped first: first on a");
    desk.stopped_on_the_host();
    assert!(desk.out("back") && !desk.out("ended") && !desk.out("second"), "{said:?}");
    assert!(before.iter().all(|line| state(&desk, "a").contains(line)), "{said:?}");

    let desk =
        self::desk(&format!("{STEPS}  - {{ id: bad, hosts: b, run: exit 3, undo: none, why: it does nothing }}\n"));
    let said = run(&desk);
    said.is(1, &format!("to undo them: refloat undo {}", desk.id()));
    desk.refloat(&["undo", &desk.id(), "--yes"]).is(0, "");
    assert!(before.iter().all(|line| state(&desk, "b").contains(line)), "{said:?}");
}

#[test]
fn a_host_out_of_reach_is_said_and_put_back_when_it_is_there_again() {
    let desk = desk(STEPS);
    let before = state(&desk, "b");
    run(&desk).is(0, "");
    let after = state(&desk, "b");
    fs::remove_file(desk.path("out/open")).expect("open");
    let id = desk.id();
    let said = desk.refloat(&["undo", &id, "--yes"]);
    said.is(5, "Nothing is undone on b: each: ");
    said.is(5, &format!("to undo the rest: refloat undo {id}"));
    assert!(state(&desk, "a").contains(&"conf: old".to_owned()) && state(&desk, "b") == after, "{said:?}");
    desk.refloat(&["resume", &id]).is(2, &format!("continue it with: refloat undo {id}"));
    // with nobody else to put back
    desk.refloat(&["undo", &id, "--yes"]).is(6, "Nothing was undone: b: each: ");
    desk.touch("open");
    desk.refloat(&["undo", &id, "--yes"]).is(0, "");
    assert!(before.iter().all(|line| state(&desk, "b").contains(line)));
    assert_eq!(state(&desk, "a").iter().filter(|line| line.matches("no x").count() == 1).count(), 1, "once");
}

#[test]
fn what_another_run_has_done_since_cannot_be_put_back() {
    let desk = desk(STEPS);
    run(&desk).is(0, "");
    let first = desk.id();
    let book = fs::read_to_string(desk.path("book.yaml")).expect("a text");
    fs::write(
        desk.path("book.yaml"),
        book.replace("content: new", "content: newer").replace("aside' }", "again' }").replace("/data'", "/aside'"),
    )
    .expect("a file");
    run(&desk).is(0, "");
    let now = state(&desk, "a");
    let said = desk.refloat(&["undo", &first, "--yes"]);
    said.is(4, "the host no longer has the backup");
    // a copy that is gone is not spoken of
    assert!(said.out.contains("revert this: ") && !said.out.contains(".kept"), "{said:?}");
    assert_eq!(state(&desk, "a"), now);
    desk.refloat(&["undo", &desk.id(), "--yes"]).is(0, "");
    assert!(state(&desk, "a").contains(&"conf: new".to_owned()));
}

#[test]
fn of_an_undo_that_failed_half_way_only_the_rest_is_left() {
    let desk = desk(
        "
  - id: change
    hosts: a
    on_failure: undo
    steps:
      - id: conf
        file: { path: OUT/a/conf, content: new }
        undo: [ auto, { run: test -e OUT/mended && cat OUT/a/conf >>OUT/a/read } ]
      - { id: bad, run: exit 3, undo: none, why: it does nothing }
",
    );
    let said = run(&desk);
    said.is(5, "not everything could be undone: a: change/conf: a: exit 1");
    said.is(5, "(change/conf; its undo did not finish)");
    // the copy has gone where it belongs: whoever looked for it would take away what is right
    said.is(5, "by hand, in this order:\n              on a: test -e ");
    assert!(!said.out.contains(".kept") && state(&desk, "a").contains(&"conf: old".to_owned()), "{said:?}");
    desk.touch("mended");
    desk.refloat(&["undo", &desk.id(), "--yes"]).is(0, "");
    assert!(state(&desk, "a").contains(&"read: old".to_owned()), "{said:?}");
    assert_eq!(desk.status(), "undone");
}

#[test]
fn what_may_have_been_undone_already_is_not_undone_again_without_a_word() {
    // the first time it takes its supervisor with it, so nobody knows what became of it
    let pay = "echo paid >>OUT/paid; [ $(wc -l <OUT/paid) -gt 1 ] || kill -9 $PPID";
    let desk = desk(&format!(
        "\n  - {{ id: buy, hosts: a, run: touch OUT/bought, undo: [ {{ run: '{pay}' }} ] }}\n  - {{ id: told, hosts: a, why: it only tells, run: 'true', undo: none }}\n"
    ));
    run(&desk).is(0, "");
    desk.refloat(&["undo", &desk.id(), "--yes"]).is(5, "");
    let said = desk.refloat(&["undo", &desk.id(), "--yes"]);
    said.is(0, "May be undone already, and is undone again: buy on a: echo paid");
}

#[test]
fn by_hand_a_link_leads_again_to_where_it_led() {
    let desk = desk(
        "
  - id: change
    hosts: a
    on_failure: undo
    steps:
      - id: current
        link: { path: OUT/a/current, to: two }
        undo: [ { run: test -e OUT/mended }, auto ]
      - { id: bad, run: exit 3, undo: none, why: it does nothing }
",
    );
    let said = run(&desk);
    let current = desk.path("out/a/current").display().to_string();
    said.is(5, &format!("; then point the link {current} to one again  (change/current)"));
}

#[test]
fn a_step_that_changed_nothing_keeps_nobody_from_going_back() {
    let desk = desk(
        "
  - id: change
    hosts: a
    on_failure: undo
    steps:
      - { id: conf, file: { path: OUT/a/conf, content: new } }
      - { id: unseen, run: mkdir -p OUT/folder, undo: none, why: nobody can know it before }
      - { id: other, file: { path: OUT/folder, content: new } }
",
    );
    let said = run(&desk);
    said.is(1, "is a folder (this step changed no host)");
    assert!(state(&desk, "a").contains(&"conf: old".to_owned()) && desk.out("folder"), "{said:?}");
}

#[test]
fn past_a_point_of_no_return_both_ways_on_are_told() {
    let desk = desk(
        "
  - { id: conf, hosts: a, file: { path: OUT/a/conf, content: new } }
  - id: start
    hosts: a
    run: echo taken in >> OUT/log
    undo: [ { run: touch OUT/never } ]
    watch: { log: OUT/log, within: 20s, expect: [ { line: taken in, no_return: true } ] }
",
    );
    desk.touch("log");
    run(&desk).is(0, "");
    assert!(!desk.path(".refloat").exists(), "what nobody can put back is not kept");
    let said = desk.refloat(&["undo", &desk.id(), "--yes"]);
    said.is(4, "Nothing was undone: past the point of no return: a; ");
    for words in
        ["EITHER continue from here", "OR undo by hand, in this order:\n  on a: touch ", "from this run's backup"]
    {
        assert!(said.out.contains(words), "{words}\n{said:?}");
    }
    assert!(!desk.out("never") && state(&desk, "a").contains(&"conf: new".to_owned()));
    assert_eq!(desk.status(), "recovered");
}

#[test]
fn a_destructive_run_takes_no_yes() {
    let desk = desk(STEPS);
    let book = fs::read_to_string(desk.path("book.yaml")).expect("a text");
    fs::write(desk.path("book.yaml"), book.replace("risk: reversible", "risk: destructive")).expect("a file");
    run(&desk).is(0, "");
    let said = desk.refloat(&["undo", &desk.id(), "--yes"]);
    said.is(4, "answer with --confirm 'undo@");
    let answer = said.out.split("--confirm '").nth(1).and_then(|rest| rest.split('\'').next()).expect("an answer");
    desk.refloat(&["undo", &desk.id(), "--confirm", answer]).is(0, "");
    assert!(state(&desk, "a").contains(&"conf: old".to_owned()));
}

/// Kills an undo at a point and goes on with the same command: it is as it was before, and nothing was undone twice. How
/// many points there are, when nothing was killed.
fn killed_at(point: u64) -> Option<u64> {
    let desk = desk(STEPS);
    let before = state(&desk, "a");
    run(&desk).is(0, "");
    let id = desk.id();
    let mut command = desk.command(&["undo", &id, "--yes"]);
    let first = Said::of(&command.env("REFLOAT_KILL_AT", point.to_string()).output().expect("it starts"));
    let points = first.err.lines().find_map(|line| line.strip_prefix("crash points passed: ")?.parse::<u64>().ok());
    if points.is_none() {
        until("it is gone", || desk.status() != "running");
        let again = desk.refloat(&["undo", &id, "--yes"]);
        assert!(again.code == Some(0), "killed at {point}: {first:?}\n{again:?}");
    }
    let now = state(&desk, "a");
    assert_eq!(now, [&before[..], &BESIDES.map(str::to_owned)].concat(), "killed at {point}");
    desk.refloat(&["report", "--verify"]).is(0, "");
    for home in ["", "home-b"] {
        assert!(!desk.path(home).join(".refloat").exists(), "killed at {point}: left in {home:?}");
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
#[ignore = "takes minutes: make campaign"]
fn campaign_kills_an_undo_at_every_point() {
    let all = killed_at(0).expect("nobody killed it");
    for point in 1..=all {
        killed_at(point);
    }
}

/// What failed before it had changed anything has nothing to be put back, and what its author wrote for that does not run.
#[test]
fn of_a_step_that_changed_nothing_nothing_is_undone() {
    let desk = Desk::with(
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
    let said = desk.refloat(&["run", "book.yaml", "-i", "inventory.yaml"]);
    said.is(1, "folder put back on a");
    assert!(!desk.out("restarted") && !desk.out("conf"), "{said:?}");
}
