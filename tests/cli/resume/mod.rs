//! Manual `resume`: marking, skipping and retrying units, supplying secrets again, moved runs and edited files.

mod after_undo;
mod begun;
mod groups;
mod old_readings;
mod others;
pub mod recheck;
mod retry;
mod unknown_steps;

use std::fs;

use rustix::process::Signal;
use serde_json::Value;

use crate::support::local_run::{LocalRun, WAITS, events};
use crate::support::terminal::Terminal;
use crate::support::{Capture as _, CommandOutput, until};

/// Its first step is cut off by what watches it on the host.
const LOST: &str = "
  - { id: before, hosts: a, run: echo x >> OUT/before }
  - id: first
    hosts: a
    run: |
      echo x >> OUT/first
      [ -e OUT/again ] || kill -9 $PPID
  - { id: second, hosts: a, run: echo x >> OUT/second }
";

/// How often something was done.
fn count(env: &LocalRun, name: &str) -> usize {
    fs::read_to_string(env.path("out").join(name)).unwrap_or_default().lines().count()
}

/// A run of this that is killed while its first step runs.
fn cut(steps: &str) -> LocalRun {
    let env = LocalRun::with(steps);
    let run = env.run();
    run.signal(Signal::KILL);
    run.end();
    env
}

fn whole(env: &LocalRun) -> CommandOutput {
    env.refloat(&["run", "book.yaml", "-i", "inventory.yaml"])
}

/// The steps of a list of the report.
fn rows(report: &Value, section: &str) -> Vec<String> {
    let rows = report[section].as_array().expect("a list").iter();
    rows.map(|row| format!("{} {}", row["step"].as_str().expect("a step"), row["outcome"].as_str().expect("one")))
        .collect()
}

#[test]
fn a_person_says_that_a_step_of_which_nobody_knows_had_its_effect() {
    let env = LocalRun::with(LOST);
    whole(&env).is(5, "its supervisor there was killed");
    let id = env.id();
    let said = env.refloat(&["resume", &id]);
    said.is(5, &format!("refloat resume {id} --mark first@a=ok"));
    said.is(5, &format!("refloat resume {id} --mark first@a=failed --retry-failed"));
    env.refloat(&["resume", "--mark", "before@a=ok"]).is(2, "no unknown step `before@a`; unknown steps: first@a");
    assert_eq!((count(&env, "first"), count(&env, "second")), (1, 0));
    let said = env.refloat(&["resume", "--mark", "first@a=ok"]);
    said.is(0, "");
    assert_eq!(["before", "first", "second"].map(|step| count(&env, step)), [1, 1, 1], "{said:?}");
    let report = env.report();
    assert_eq!(rows(&report, "done"), ["before changed", "first changed", "second changed"]);
    assert_eq!(events(&report, "unit_marked").len(), 1);
    assert!(env.refloat(&["report"]).out.contains("first"), "{report:#}");
    env.refloat(&["resume", &id]).is(2, "is done; there is nothing to resume");
}

#[test]
fn a_run_whose_hosts_another_one_has_changed_since_goes_on_only_when_it_is_named() {
    let env = LocalRun::with(LOST);
    whole(&env).is(5, "");
    let first = env.id();
    env.touch("again");
    env.refloat(&["run", "book.yaml", "-i", "inventory.yaml", "--takeover", &first]).is(0, "");
    let second = env.id();
    assert_ne!(first, second);
    let said = env.refloat(&["resume"]);
    said.is(2, &format!("run {second} (test/talk) has changed a since"));
    said.is(2, &format!("refloat resume {first}"));
    assert_eq!(count(&env, "second"), 1);
    let said = env.refloat(&["resume", &first, "--mark", "first@a=ok"]);
    said.is(1, &format!("Run {second} has changed a since"));
    env.ends(0, &format!("resume {first} {}", recheck::answer(&said)));
    assert_eq!(count(&env, "second"), 2);
}

#[test]
fn terminal_offers_to_take_over_from_an_ended_run() {
    let env = LocalRun::with(LOST);
    whole(&env).is(5, "");
    let first = env.id();
    env.touch("again");
    whole(&env).is(4, &format!("--takeover {first}"));
    for (answer, code, done) in [("stop", 4, 0), ("go", 0, 1)] {
        let mut run = Terminal::start(&mut env.command(&["run", "book.yaml", "-i", "inventory.yaml", "--yes"]));
        run.shows("Type go or stop: ");
        run.types(answer);
        let (ended, screen) = run.end();
        assert!(screen.contains(&format!("Run {first} has ended")), "{screen}");
        assert_eq!((ended, count(&env, "second")), (Some(code), done), "{screen}");
    }
}

#[test]
fn interrupted_run_is_not_offered_for_takeover() {
    let env = cut(WAITS);
    let (code, screen) = Terminal::start(&mut env.command(&["run", "book.yaml", "-i", "inventory.yaml"])).end();
    assert!(code == Some(4) && screen.contains("is locked by run"), "{screen}");
}

#[test]
fn a_person_says_that_it_had_none_and_it_stays_failed_or_is_begun_anew() {
    let env = LocalRun::with(LOST);
    whole(&env).is(5, "");
    let said = env.refloat(&["resume", "--mark", "first@a=failed"]);
    said.is(1, "marked it as failed");
    said.is(1, "--retry-failed");
    assert_eq!((count(&env, "first"), count(&env, "second")), (1, 0));
    env.touch("again");
    env.refloat(&["resume", "--retry-failed"]).is(0, "");
    assert_eq!(["before", "first", "second"].map(|step| count(&env, step)), [1, 2, 1]);
}

#[test]
fn a_step_is_left_out_before_it_began_and_not_afterwards() {
    let env = cut(WAITS);
    let id = env.id();
    env.refloat(&["resume", "--skip", "nothing"]).is(2, "has no step `nothing`");
    let said = env.refloat(&["resume", "--skip", "first"]);
    said.is(2, "the outcome of `first` on a is unknown");
    said.is(2, "--mark first@a=ok");
    assert_eq!(env.status(), "cut off");
    env.touch("go");
    env.refloat(&["resume", &id, "--skip", "second", "--reason", "no need"]).is(0, "");
    assert!(env.out("ended") && !env.out("second"));
    let report = env.report();
    assert_eq!(rows(&report, "done"), ["first changed"]);
    let skipped = &report["skipped"][0];
    assert_eq!(skipped["step"], "second");
    assert!(skipped["note"].as_str().is_some_and(|note| note.contains(": no need")), "{skipped}");
}

#[test]
fn what_failed_is_begun_anew_when_it_is_wanted_and_what_is_done_is_not() {
    let env = LocalRun::with(
        "
  - { id: one, hosts: a, run: echo x >> OUT/one }
  - { id: two, hosts: a, run: 'echo x >> OUT/two; [ -e OUT/good ]' }
  - { id: three, hosts: a, run: echo x >> OUT/three }
",
    );
    let counts = || ["one", "two", "three"].map(|step| count(&env, step));
    whole(&env).is(1, " --retry-failed");
    env.touch("good");
    env.refloat(&["resume"]).is(1, "fix the cause, then: refloat resume");
    assert_eq!(counts(), [1, 1, 0]);
    env.refloat(&["resume", "--retry-failed"]).is(0, "");
    assert_eq!(counts(), [1, 2, 1]);
    let report = env.report();
    let units = events(&report, "units_started");
    let attempts = units.iter().flat_map(|event| event["units"].as_array().expect("units"));
    let attempts: Vec<String> = attempts
        .map(|unit| format!("{} {}", unit["unit"]["step"].as_str().expect("a step"), unit["unit"]["attempt"]))
        .collect();
    assert_eq!(attempts, ["one 1", "two 1", "two 2", "three 1"]);
}

/// The steps use a secret, which is fetched again.
fn with_a_secret(steps: &str) -> LocalRun {
    let env = LocalRun::with(steps);
    let book = fs::read_to_string(env.path("book.yaml")).expect("a file");
    let book = book.replace("steps:\n", "params: { token: { type: secret, env: TOKEN } }\nsteps:\n");
    fs::write(env.path("book.yaml"), book).expect("a file");
    let mut run = env.command(&["run", "book.yaml", "-i", "inventory.yaml"]);
    let run = env.spawn("run", run.env("TOKEN", "the-first-one"));
    until("the first step began", || env.out("started"));
    run.signal(Signal::KILL);
    run.end();
    env
}

fn resume_with(env: &LocalRun, token: &str) -> CommandOutput {
    env.command(&["resume"]).env("TOKEN", token).capture()
}

#[test]
fn a_step_that_was_begun_with_another_secret_is_not_sent() {
    let of_first = WAITS
        .replace("    run: |\n", "    env: { TOKEN: '{{params.token}}' }\n    run: |\n      echo x >> OUT/count\n");
    let env = with_a_secret(&of_first);
    let said = resume_with(&env, "the-second-one");
    said.is(5, "the value of a secret has changed (token)");
    assert!(!format!("{said:?}").contains("the-second-one"), "{said:?}");
    assert!(count(&env, "count") == 1 && !env.out("ended") && !env.out("second"));
    env.touch("go");
    resume_with(&env, "the-first-one").is(0, "");
    assert!(count(&env, "count") == 1 && env.out("second"));
}

#[test]
fn a_step_that_was_not_begun_takes_the_secret_that_there_is_now() {
    let of_second =
        WAITS.replace("run: touch OUT/second", "env: { TOKEN: '{{params.token}}' }, run: 'echo $TOKEN > OUT/second'");
    let env = with_a_secret(&of_second);
    env.touch("go");
    resume_with(&env, "the-second-one").is(0, "");
    assert_eq!(fs::read_to_string(env.path("out/second")).expect("done"), "the-second-one\n");
}

fn at(env: &LocalRun, state: &str, args: &[&str]) -> CommandOutput {
    env.command(args).env("REFLOAT_STATE", env.path(state)).capture()
}

#[test]
fn a_run_that_is_carried_to_another_machine_goes_on_there_and_only_there() {
    let env = cut(&WAITS.replace("touch OUT/second", "echo x >> OUT/second"));
    let id = env.id();
    let file = env.path("carried").display().to_string();
    env.refloat(&["runs", "--export", &id, &file]).is(0, "now belongs to the other machine");
    env.refloat(&["runs", "--export", &id, &file]).is(4, "carried");
    // torn, and changed
    let bytes = fs::read(&file).expect("a file");
    let torn = env.path("torn").display().to_string();
    fs::write(&torn, &bytes[..bytes.len() / 2]).expect("a file");
    at(&env, "other", &["runs", "--import", &torn]).is(4, "not an exported run: it is truncated");
    fs::write(&torn, String::from_utf8_lossy(&bytes).replacen("\"first\"", "\"third\"", 1)).expect("a file");
    at(&env, "other", &["runs", "--import", &torn]).is(4, "its events were changed since the export");
    at(&env, "other", &["runs"]).is(0, "No runs yet");
    for _ in 0..2 {
        at(&env, "other", &["runs", "--import", &file]).is(0, &format!("Imported run {id}: test/talk, interrupted"));
    }
    for verb in [&["resume", &id][..], &["note", &id, "still here?"], &["duty", &id]] {
        let said = env.refloat(verb);
        assert!(said.code != Some(0) || verb[0] == "duty", "{verb:?} {said:?}");
    }
    env.refloat(&["resume", &id]).is(4, "was exported to");
    env.refloat(&["resume"]).is(2, "no run can be resumed");
    env.touch("go");
    at(&env, "other", &["resume", &id]).is(0, "");
    assert_eq!(count(&env, "second"), 1);
    // it comes back
    let back = env.path("back").display().to_string();
    at(&env, "other", &["runs", "--export", &id, &back]).is(0, &id);
    env.refloat(&["runs", "--import", &back]).is(0, &format!("Imported run {id}: test/talk, done"));
    env.refloat(&["resume", &id]).is(2, "is done; there is nothing to resume");
    assert_eq!((env.status(), count(&env, "second")), ("recovered".to_owned(), 1));
}

#[test]
fn a_run_that_nobody_took_is_taken_back() {
    let env = cut(WAITS);
    let id = env.id();
    let file = env.path("carried").display().to_string();
    env.refloat(&["runs", "--export", &id, &file]).is(0, "");
    env.touch("go");
    env.refloat(&["resume", &id]).is(4, "to take it back: refloat runs --import FILE");
    env.refloat(&["runs", "--import", &file]).is(0, "");
    env.refloat(&["resume", &id]).is(0, "");
    assert!(env.out("second"));
}

#[test]
fn a_run_whose_export_fails_stays_and_one_whose_export_is_cut_off_stands_still() {
    let much = "\n  - { id: much, hosts: a, run: head -c 1200000 /dev/urandom | base64 }\n";
    let env = cut(&format!("{much}{}", WAITS.trim_start_matches('\n')));
    let id = env.id();
    let file = env.path("carried");
    // no file may be so long: an error where the signal is ignored, else the end of the program while it writes
    let export = |signal: &str| {
        // a shell cannot take back what was ignored when it began
        let script = format!("ulimit -c 0 -f 1024; exec env --{signal}-signal=XFSZ \"$@\"");
        env.behind(&["bash", "-c", &script, "-"], &["runs", "--export", &id]).arg(&file).capture()
    };
    export("ignore").is(4, "carried");
    assert!(!file.exists());
    // nothing came of it
    let said = env.refloat(&["note", &id, "still here"]);
    said.is(0, "");
    let said = export("default");
    assert!(said.code.is_none() && file.exists(), "it was not cut off: {said:?}");
    env.touch("go");
    env.refloat(&["resume", &id]).is(4, "was exported to");
    let again = env.path("again").display().to_string();
    env.refloat(&["runs", "--export", &id, &again]).is(0, "");
    env.refloat(&["runs", "--import", &again]).is(0, "");
    env.refloat(&["resume", &id]).is(0, "");
    assert!(env.out("second"));
}

#[test]
fn what_was_begun_and_not_come_to_is_left_as_it_is() {
    // a guard before it does not hold any more
    let guard =
        "\n  - { id: still, hosts: a, require: { path: OUT/started-not, that: not result.exists, optional: true } }\n";
    let env = cut(&format!(
        "{guard}{}",
        WAITS.trim_start_matches('\n').replacen(
            "    hosts: a\n",
            "    hosts: a\n    still: [ still ]\n    on_failure: undo\n    undo: [ { run: touch OUT/undone } ]\n",
            1
        )
    ));
    let id = env.id();
    // the host lost its record, so guards are asked before it is sent again
    let spool = env.path(".refloat");
    fs::rename(&spool, env.path("kept")).expect("records");
    fs::create_dir_all(spool.join(&id)).expect("its folder");
    env.touch("started-not");
    let said = env.refloat(&["resume"]);
    said.is(5, &format!("to ask the hosts what became of `first` on a: refloat resume {id}"));
    assert!(!env.out("undone") && !env.out("ended") && !env.out("second"), "{said:?}");
    assert_eq!(rows(&env.report(), "may_have_run").len(), 1);
    let _ = fs::remove_dir_all(&spool);
    fs::rename(env.path("kept"), &spool).expect("records");
    fs::remove_file(env.path("out/started-not")).expect("removed");
    env.touch("go");
    env.refloat(&["resume"]).is(0, "");
    assert!(env.out("second"));
}

/// The second step writes a template.
fn with_a_template() -> LocalRun {
    let env = LocalRun::with(
        &WAITS.replace("run: touch OUT/second", "file: { path: OUT/second, template: t.hbs }, why: it is wanted"),
    );
    fs::create_dir(env.path("templates")).expect("a folder");
    fs::write(env.path("templates/t.hbs"), "one\ntwo\n").expect("a file");
    let run = env.run();
    run.signal(Signal::KILL);
    run.end();
    env.touch("go");
    env
}

/// `bad` ends as skipped: `b` has left it, and it has no work for `a`.
#[test]
fn host_that_left_a_skipped_step_stays_out() {
    let env = LocalRun::with(
        "
  - id: group
    hosts: 'a:b'
    tolerate: 1
    steps:
      - { id: bad, when: host.name == 'b', run: exit 1 }
      - { id: waits, run: 'touch OUT/started; while [ -d OUT ] && [ ! -e OUT/go ]; do sleep 0.05; done' }
      - { id: mark, run: 'touch OUT/{{host.name}}' }
",
    );
    let hosts = "{ a: { connect: { via: local } }, b: { connect: { via: exec, command: [env] } } }";
    env.write("inventory.yaml", &format!("inventory: test\nhosts: {hosts}\n"));
    let run = env.run();
    run.signal(Signal::KILL);
    run.end();
    env.touch("go");
    env.refloat(&["resume"]).is(0, "left behind: b");
    assert!(env.out("a") && !env.out("b"));
}

#[test]
fn what_was_edited_since_is_told_and_does_not_count() {
    let env = with_a_template();
    let edit = |file: &str, from: &str, to: &str| {
        let text = fs::read_to_string(env.path(file)).expect("a file");
        assert!(text.contains(from), "{text}");
        fs::write(env.path(file), text.replace(from, to)).expect("a file");
    };
    edit("book.yaml", "why: it is wanted", "why: nobody knows");
    edit("templates/t.hbs", "two", "three");
    edit("inventory.yaml", "a: { ", "a: { address: 192.0.2.7, ");
    let said = env.refloat(&["resume"]);
    said.is(0, "The files have changed since the run started. It continues with its original plan, without these changes:\n  runbook test/talk\n    -   - { id: second");
    said.is(0, "why: nobody knows");
    said.is(0, "  template t.hbs\n    - two\n    + three\n");
    said.is(0, "  the inventory of a\n    - address: a\n    + address: 192.0.2.7\n");
    said.is(0, &format!("refloat run {}", env.path("book.yaml").display()));
    assert_eq!(fs::read_to_string(env.path("out/second")).expect("done"), "one\ntwo\n");
}

#[test]
fn files_that_are_the_same_or_gone_stop_nothing_and_programs_see_events_only() {
    let same = with_a_template().refloat(&["resume"]);
    assert!(
        same.code == Some(0) && !same.out.contains("have changed") && !same.out.contains("Cannot read"),
        "{same:?}"
    );
    let env = with_a_template();
    fs::remove_file(env.path("book.yaml")).expect("removed");
    fs::remove_dir_all(env.path("templates")).expect("removed");
    env.refloat(&["resume"]).is(0, "book.yaml; the run continues with its original plan");
    let env = with_a_template();
    fs::write(env.path("book.yaml"), "no runbook").expect("a file");
    let said = env.refloat(&["resume", "--output", "json"]);
    assert_eq!(said.code, Some(0), "{said:?}");
    assert!(said.out.lines().all(|line| serde_json::from_str::<Value>(line).is_ok()), "{said:?}");
}

#[test]
fn a_run_that_was_cut_off_or_left_names_the_command_that_goes_on() {
    let env = cut(WAITS);
    let resume = format!("refloat resume {}", env.id());
    for words in [&["report"][..], &["report", "--format", "markdown"]] {
        env.refloat(words).is(0, &resume);
    }
    env.refloat(&["runs"]).is(0, "refloat resume @1");
    // left: what runs goes on
    let again = env.spawn("again", &mut env.command(&["resume"]));
    again.says("out", "▸ first");
    again.signal(Signal::TERM);
    again.end().is(75, &resume);
    for words in [&["report"][..], &["report", "--format", "markdown"]] {
        env.refloat(words).is(0, &resume);
    }
    env.refloat(&["runs"]).is(0, "refloat resume @1");
    // the journal cannot be written any more
    env.touch("go");
    let broken = env.command(&["resume"]).env("REFLOAT_FULL_AT", "3").capture();
    broken.is(5, &format!("After you fix the cause, continue: {resume}"));
    env.refloat(&["resume"]).is(0, "");
    assert!(env.out("second"));
    assert!(!env.refloat(&["runs"]).out.contains("resume"));
}

#[test]
fn on_another_boot_of_its_host_nothing_is_begun_that_may_have_been() {
    let boot = "/proc/sys/kernel/random/boot_id";
    let script = format!("mount --bind boot {boot} && exec \"$0\" \"$@\"");
    let env = cut(&WAITS.replace("      echo $$", "      echo x >> OUT/count\n      echo $$"));
    fs::write(env.path("boot"), "11111111-2222-3333-4444-555555555555\n").expect("a file");
    let restarted = |args: &[&str]| env.behind(&["unshare", "-rm", "sh", "-c", &script], args).capture();
    let can = match restarted(&["runs"]).code {
        Some(0) => Ok(()),
        _ => Err("no mount namespaces".to_owned()),
    };
    if !crate::support::tier("namespaces", can) {
        return;
    }
    // what a restart does: what ran is gone, and so is what was not on the disk yet
    env.touch("go");
    env.stopped_on_the_host();
    fs::remove_dir_all(env.path(".refloat")).expect("records");
    restarted(&["resume"]).is(5, "the host was restarted, and has no record of this step");
    assert!(count(&env, "count") == 1 && !env.out("second"));
    restarted(&["resume"]).is(5, "--mark first@a=ok");
    restarted(&["resume", "--mark", "first@a=ok"]).is(0, "");
    assert!(count(&env, "count") == 1 && env.out("second"));
}

/// What another run has made the host say is no evidence for this one.
#[test]
fn lines_of_another_run_prove_nothing() {
    let steps = "
  - id: start
    hosts: a
    run: touch OUT/started
    undo: none
    why: a test
    watch: { log: OUT/log, within: 2s, settle: 0s, expect: [ { line: leader } ] }
";
    let env = LocalRun::with(steps);
    env.touch("log");
    whole(&env).is(1, "not in the log within");
    let first = env.id();
    let log = env.path("out/log").display().to_string();
    let other = format!(
        "runbook: test/other\nrisk: reversible\nsteps:\n  - {{ id: say, hosts: a, run: echo leader >> {log} }}\n"
    );
    fs::write(env.path("other.yaml"), other).expect("a file");
    env.refloat(&["run", "other.yaml", "-i", "inventory.yaml"]).is(0, "");
    // nothing is begun anew: it is asked what the log has said since, and another run was there
    let go = recheck::answer(&env.refloat(&["resume", &first]));
    env.ends(5, &format!("resume {first} {go}")).is(5, "cannot tell what the log said");
}

/// A host that failed in a rolling group is asked again, and what always runs follows what was done last.
#[test]
fn what_failed_in_a_group_is_begun_anew_with_all_that_belongs_to_it() {
    let env = LocalRun::with(
        "
  - id: all
    hosts: a
    rolling: 1
    steps:
      - { id: drain, run: { command: echo drain >> OUT/log, idempotent: true }, undo: none, why: a test }
      - { id: upgrade, run: 'echo upgrade >> OUT/log; [ -e OUT/good ]', undo: none, why: a test }
    always:
      - { id: undrain, run: echo undrain >> OUT/log, undo: none, why: a test }
",
    );
    whole(&env).is(1, "exit 1");
    env.touch("good");
    env.refloat(&["resume", "--retry-failed"]).is(0, "");
    let log = fs::read_to_string(env.path("out/log")).expect("a file");
    assert_eq!(log.lines().collect::<Vec<_>>(), ["drain", "upgrade", "undrain", "drain", "upgrade", "undrain"]);
}

/// A host outside of the batches, as a load balancer is, has its turn in each of them, also after a kill.
#[test]
fn a_host_outside_of_the_batches_has_its_turn_in_each() {
    let env = LocalRun::with(
        "
  - id: all
    hosts: [ a, b ]
    rolling: 1
    steps:
      - { id: upgrade, run: 'echo {{host.name}} >> OUT/log', undo: none, why: a test }
      - { id: reload, hosts: lb, run: 'echo reload >> OUT/log; [ $(grep -c reload OUT/log) != 2 ] || [ -e OUT/good ]', undo: none, why: a test }
    always:
      - { id: note, hosts: controller, run: echo noted >> OUT/log, undo: none, why: a test }
",
    );
    let hosts =
        ["a", "b", "lb"].map(|host| format!("{host}: {{ connect: {{ via: exec, command: [ env, HOST={host} ] }} }}"));
    let hosts = hosts.join(", ");
    fs::write(env.path("inventory.yaml"), format!("inventory: test\nhosts: {{ {hosts} }}\n")).expect("a file");
    whole(&env).is(1, "exit 1");
    env.touch("good");
    env.refloat(&["resume", "--retry-failed", "--skip", "all/upgrade"]).is(0, "");
    let log = fs::read_to_string(env.path("out/log")).expect("a file");
    let expected = ["a", "reload", "noted", "b", "reload", "noted", "reload", "noted"];
    assert_eq!(log.lines().collect::<Vec<_>>(), expected);
}
