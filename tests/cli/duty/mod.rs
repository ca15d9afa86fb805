//! `refloat duty` re-enters a run with the outputs of its earlier steps, also in loops and parts.

mod guards;
mod replaced;

use std::fs;

use crate::support::CommandOutput;
use crate::support::local_run::LocalRun;

/// A host that is there as long as a file is.
pub fn away_and_back(steps: &str) -> LocalRun {
    let env = LocalRun::with(steps);
    let there = env.path("out/b-is-there").display().to_string();
    let command = format!(r#"[ sh, -c, "test -e {there} && exec \"$@\"", b ]"#);
    let hosts =
        format!("{{ a: {{ connect: {{ via: local }} }}, b: {{ connect: {{ via: exec, command: {command} }} }} }}");
    fs::write(env.path("inventory.yaml"), format!("inventory: test\nhosts: {hosts}\n")).expect("a file");
    env
}

fn whole(env: &LocalRun) -> CommandOutput {
    env.refloat(&["run", "book.yaml", "-i", "inventory.yaml"])
}

fn lines(env: &LocalRun, name: &str) -> Vec<String> {
    let text = fs::read_to_string(env.path("out").join(name)).unwrap_or_default();
    text.lines().map(str::to_owned).collect()
}

const OWED: &str = "
  - id: token
    hosts: a
    run: echo t-$((40 + 2))
    undo: none
    why: a test
    outputs: { name: trim result.stdout, early: 'starts_with result.stdout \"t\"' }
  - id: fence
    hosts: b
    reach: later
    when: outputs.token.early
    run: echo {{outputs.token.name}} >> OUT/fenced
    undo: none
    why: a test
";

#[test]
fn what_a_host_is_owed_knows_what_the_steps_before_have_found() {
    let env = away_and_back(OWED);
    let said = whole(&env);
    said.is(0, "every other step is done; to be done when the host is back: b/fence");
    assert!(!said.out.contains("every step is done"), "{said:?}");
    let id = env.id();
    env.refloat(&["resume", &id]).is(2, &format!("except for its pending work: refloat duty {id}"));
    env.touch("b-is-there");
    env.refloat(&["duty", &id]).is(0, "b/fence: done");
    assert_eq!(lines(&env, "fenced"), ["t-42"]);
    env.refloat(&["report", &id]).is(0, "every step is done");
}

#[test]
fn host_lost_after_its_duty_is_noted() {
    let env = away_and_back(
        "
  - id: fence
    hosts: b
    reach: later
    steps:
      - { id: mark, run: 'true', undo: none, why: a test }
      - id: lose
        run_on: a
        run: rm OUT/b-is-there; read -r pid <OUT/pid; pkill -KILL -P $pid; kill -KILL $pid || true
        undo: none
        why: a test
",
    );
    let text = |name| fs::read_to_string(env.path(name)).expect("a file");
    let with_pid = format!("echo $$ >{} && exec", env.path("out/pid").display());
    fs::write(env.path("inventory.yaml"), text("inventory.yaml").replace("&& exec", &format!("&& {with_pid}")))
        .expect("a file");
    fs::write(env.path("book.yaml"), text("book.yaml").replacen("steps:", "lock: one\nsteps:", 1)).expect("a file");
    whole(&env).is(0, "b/fence");
    env.touch("b-is-there");
    env.refloat(&["duty", "@1"]).is(0, "may still be locked");
}

#[test]
fn duty_follows_moved_host() {
    let env = away_and_back(
        "\n  - { id: fence, hosts: b, reach: later, run: 'echo {{host.address}} >OUT/at', undo: none, why: a test }",
    );
    whole(&env).is(0, "b/fence");
    env.touch("b-is-there");
    let moved = fs::read_to_string(env.path("inventory.yaml")).expect("a file").replace("b: {", "b: { address: new,");
    fs::write(env.path("moved.yaml"), &moved).expect("a file");
    fs::write(env.path("other.yaml"), moved.replace("inventory: test", "inventory: other")).expect("a file");
    env.refloat(&["duty", "@1", "-i", "other.yaml"]).is(2, "used the inventory `test`, not `other`");
    env.refloat(&["duty", "@1", "-i", "moved.yaml"]).is(0, "b has moved to new");
    assert_eq!(lines(&env, "at"), ["new"]);
    env.refloat(&["report", "@1"]).is(0, "b has moved to new");
}

#[test]
fn step_skipped_in_a_duty_gives_null() {
    let env = away_and_back(
        "
  - id: fence
    hosts: b
    reach: later
    steps:
      - { id: look, when: host.name == 'a', gather: { said: { command: echo seen } } }
      - { id: mark, run: \"echo {{outputs.look.said ?? 'skipped'}} >OUT/marks\", undo: none, why: a test }
",
    );
    whole(&env).is(0, "b/fence");
    env.touch("b-is-there");
    env.refloat(&["duty", "@1"]).is(0, "b/fence: done");
    assert_eq!(lines(&env, "marks"), ["skipped"]);
}

const LOOP: &str = "
  - id: each
    for_each: params.names
    steps:
      - { id: look, hosts: a, run: 'echo {{item}}-1', undo: none, why: a test, outputs: { said: trim result.stdout } }
      - id: mark
        hosts: b
        reach: later
        run: 'echo {{item}} {{outputs.look.said}} >> OUT/marks'
        undo: none
        why: a test
";

/// Of each item what was found for it.
#[test]
fn what_a_host_is_owed_in_a_loop_is_done_for_each_item() {
    let env = away_and_back(LOOP);
    let book = fs::read_to_string(env.path("book.yaml")).expect("a file");
    let params = "params: { names: { type: list, default: [ x, y ] } }\nsteps:";
    fs::write(env.path("book.yaml"), book.replacen("steps:", params, 1)).expect("a file");
    whole(&env).is(0, "b/each/mark");
    env.touch("b-is-there");
    env.refloat(&["duty", &env.id()]).is(0, "b/each/mark: done");
    assert_eq!(lines(&env, "marks"), ["x x-1", "y y-1"]);
}

/// The run goes on over such a failure; what is owed is not done by it.
#[test]
fn failed_duty_stays_open() {
    let steps = "
  - { id: fence, hosts: b, reach: later, on_failure: continue, run: '[ -e OUT/good ]', undo: none, why: a test }
";
    let env = away_and_back(steps);
    whole(&env).is(0, "b/fence");
    env.touch("b-is-there");
    env.refloat(&["duty", &env.id()]).is(1, "b/fence: still open: failed");
    env.touch("good");
    env.refloat(&["duty", &env.id()]).is(0, "b/fence: done");
}

/// What an earlier attempt has changed does not count: this one was refused, and did nothing.
#[test]
fn what_a_host_is_owed_can_be_refused_after_it_failed() {
    let steps = "
  - id: fence
    hosts: b
    reach: later
    steps:
      - { id: ready, require: { path: OUT/ready, that: result.exists } }
      - { id: mark, run: 'touch OUT/mark; exit 3', undo: none, why: a test }
";
    let env = away_and_back(steps);
    whole(&env).is(0, "b/fence");
    env.touch("b-is-there");
    env.touch("ready");
    env.refloat(&["duty", &env.id()]).is(1, "b/fence: still open: failed");
    fs::remove_file(env.path("out/ready")).expect("there");
    env.refloat(&["duty", &env.id()]).is(4, "b/fence: still open: refused");
}

#[test]
fn a_closed_duty_is_not_called_done() {
    let env = away_and_back(OWED);
    whole(&env).is(0, "b/fence");
    let closed = env.refloat(&["duty", &env.id(), "--close", "b/fence", "--reason", "scrapped"]);
    assert!(closed.code == Some(0) && !closed.out.contains("every step is done"), "{closed:?}");
    for format in ["text", "html", "markdown"] {
        let said = env.refloat(&["report", "--format", format]);
        said.is(0, "every other step is done; closed without being done: b/fence");
        assert!(!said.out.contains("every step is done"), "{said:?}");
    }
    assert_eq!(env.report()["reason"], "every step is done");
}
