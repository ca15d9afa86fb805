//! Resuming after an undo: undone steps run again, and partly undone steps are fully undone first.

use std::fs;

use crate::support::local_run::LocalRun;

/// `wipe` must find the data away, whatever happened before.
const STEPS: &str = "
  - id: group
    hosts: a
    on_failure: undo
    steps:
      - id: away
        move: { from: OUT/data, to: OUT/aside }
        undo: [ auto, { run: test ! -e OUT/undo-fails } ]
      - { id: check, run: test ! -e OUT/fails, undo: none, why: it only looks }
      - id: wipe
        run: ls OUT >>OUT/../seen
        undo: none
        why: it is the last
";

/// A fixture at which the group has failed and was put back, if `files` do not keep it from that.
fn failed(files: &[&str], code: i32) -> LocalRun {
    let env = LocalRun::with(STEPS);
    for name in ["data", "fails"].iter().chain(files) {
        env.touch(name);
    }
    env.refloat(&["run", "book.yaml", "-i", "inventory.yaml"]).is(code, "");
    assert!(env.out("data") && !env.out("aside"));
    env
}

/// What `wipe` saw.
fn seen(env: &LocalRun) -> Option<String> {
    fs::read_to_string(env.path("seen")).ok()
}

#[test]
fn what_was_put_back_is_done_again_before_a_run_goes_on_behind_a_skipped_step() {
    let env = failed(&[], 1);
    env.refloat(&["resume", "--skip", "group/check"]).is(0, "");
    assert_eq!(seen(&env).as_deref(), Some("aside\nfails\n"));
}

#[test]
fn what_was_put_back_in_part_is_put_back_first() {
    let env = failed(&["undo-fails"], 5);
    fs::remove_file(env.path("out/fails")).expect("there");
    for way in [&["--retry-failed"][..], &["--skip", "group/check"]] {
        let said = env.refloat(&[&["resume"], way].concat());
        said.is(5, "`group/away` was only partly undone, so the run cannot continue from there");
        assert!(seen(&env).is_none() && env.out("data"), "{said:?}");
    }
    fs::remove_file(env.path("out/undo-fails")).expect("there");
    env.refloat(&["resume", "--retry-failed"]).is(0, "every step is done");
    assert_eq!(seen(&env).as_deref(), Some("aside\n"));
    env.refloat(&["report", "--verify"]).is(0, "");
}

#[test]
fn a_host_that_was_put_back_and_left_behind_is_left_alone() {
    let env = LocalRun::with(
        "
  - id: group
    hosts: 'a:b'
    rolling: 1
    tolerate: 1
    on_failure: undo
    steps:
      - id: count
        run: echo did >>OUT/{{host.name}}
        undo: [ { run: 'echo undid >>OUT/{{host.name}}' } ]
      - { id: bad, run: 'test {{host.name}} = a', undo: none, why: it only looks }
  - { id: later, hosts: a, run: exit 3, undo: none, why: it only looks }
",
    );
    let inventory =
        "inventory: test\nhosts: { a: { connect: { via: local } }, b: { connect: { via: exec, command: [env] } } }\n";
    fs::write(env.path("inventory.yaml"), inventory).expect("a file");
    env.refloat(&["run", "book.yaml", "-i", "inventory.yaml"]).is(1, "a: exit 3");
    env.refloat(&["resume", "--retry-failed"]).is(1, "a: exit 3");
    env.refloat(&["resume", "--skip", "later"]).is(0, "left behind: b");
    let [a, b] = ["a", "b"].map(|host| fs::read_to_string(env.path("out").join(host)).expect("a file"));
    assert_eq!((&*a, &*b), ("did\n", "did\nundid\n"));
}

#[test]
fn what_may_have_been_put_back_is_not_put_back_again_without_a_word() {
    let env = LocalRun::with(
        "
  - id: group
    hosts: a
    on_failure: undo
    steps:
      - id: buy
        run: touch OUT/bought
        undo: [ { run: 'echo paid >>OUT/paid; kill -9 $PPID' } ]
      - { id: bad, run: exit 3, undo: none, why: it only looks }
",
    );
    env.refloat(&["run", "book.yaml", "-i", "inventory.yaml"]).is(5, "not everything could be undone");
    let said = env.refloat(&["resume", "--retry-failed"]);
    said.is(2, "it is unknown whether this was undone: group/buy on a; check the host, then run: refloat undo ");
    env.refloat(&["resume"]).is(5, "undoing it failed before, and is not retried automatically");
    assert_eq!(fs::read_to_string(env.path("out/paid")).expect("a file"), "paid\n", "{said:?}");
}

/// What undoes a step may read what steps have found, and the item.
#[test]
fn an_undo_that_reads_values_is_finished_first_as_well() {
    let env = LocalRun::with(
        "
  - { id: look, hosts: a, run: echo found, undo: none, why: a test, outputs: { said: trim result.stdout } }
  - id: group
    hosts: a
    on_failure: undo
    for_each: params.names
    steps:
      - id: put
        run: touch OUT/{{item}}
        undo:
          - { run: 'rm -f OUT/{{item}}; echo {{outputs.look.said}} >> OUT/undone' }
          - { run: '[ ! -e OUT/undo-fails ] || exit 4' }
      - { id: check, run: '[ -e OUT/good ]', undo: none, why: a test }
",
    );
    let book = fs::read_to_string(env.path("book.yaml")).expect("a file");
    let params = "params: { names: { type: list, default: [ x ] } }\nsteps:";
    fs::write(env.path("book.yaml"), book.replacen("steps:", params, 1)).expect("a file");
    env.touch("undo-fails");
    env.refloat(&["run", "book.yaml", "-i", "inventory.yaml"]).is(5, "");
    fs::remove_file(env.path("out/undo-fails")).expect("there");
    env.touch("good");
    env.refloat(&["resume", "--retry-failed"]).is(0, "every step is done");
    assert!(env.out("x"));
}

#[test]
fn an_undo_that_cannot_be_rendered_for_one_host_still_runs_on_the_other() {
    let env = LocalRun::with(
        "
  - id: group
    hosts: all
    on_failure: undo
    steps:
      - { id: free, gather: { slots: { command: 'cat OUT/slots-{{host.name}}', parse: json } } }
      - id: take
        run: touch OUT/taken-{{host.name}}
        undo: [ { run: 'rm OUT/taken-{{host.name}} && echo {{ 6 % outputs.free.slots }}' } ]
      - { id: check, require: { path: OUT/never } }
",
    );
    let hosts = "{ a: { connect: { via: local } }, b: { connect: { via: exec, command: [env] } } }";
    env.write("inventory.yaml", &format!("inventory: test\nhosts: {hosts}\n"));
    env.write("out/slots-a", "0");
    env.write("out/slots-b", "4");
    let said = env.refloat(&["run", "book.yaml", "-i", "inventory.yaml"]).all();
    assert!(said.contains("not everything could be undone: a:"), "{said}");
    assert!(env.out("taken-a") && !env.out("taken-b"), "{said}");
}
