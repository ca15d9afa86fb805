//! Plans, questions and refusals speak of the procedure, and not of its templates and expressions.

use refloat::base::words::clip;
use refloat::template::SketchScope;

use crate::support::terminal::Terminal;
use crate::support::{Capture as _, TestEnv};

const BOOK: &str = r#"
runbook: db/reset
risk: destructive
params: { suffix: { type: string, default: old } }
steps:
  - { stage: Confirm, id: sure, confirm: { message: Sure? } }
  - stage: Fence
    id: fence
    why: Two would take writes.
    hosts: pair
    reach: later
    steps:
      - { id: see, gather: { data_dir: { command: echo /nowhere } } }
      - { id: again, confirm: { message: Really? } }
      - { id: aside, move: { from: "{{outputs.see.data_dir}}/log", to: "{{outputs.see.data_dir}}/log.{{params.suffix}}" } }
  - { stage: Start, id: choose, pick: { best: { from: here, reachable: true } } }
  - { id: room, title: "Is there room?", hosts: here, require: { path: /tmp } }
  - { id: start, hosts: best, when: params.suffix == "old", cwd: /tmp, run: "true {{params.suffix}}\ntrue",
      no_return: { path: /tmp, message: it takes writes } }
"#;

/// The hosts of `pair` are unreachable until the file `back` exists.
fn env(book: &str) -> TestEnv {
    let env = TestEnv::with_runbook(book);
    let away = |n| {
        let command = format!("sh, -c, 'test -e {} && exec \"$@\"', a-{n}", env.path("back").display());
        format!("a-{n}: {{ connect: {{ via: exec, command: [{command}] }} }}")
    };
    let hosts = (1..=30).map(away).collect::<Vec<_>>().join(", ") + ", here: { connect: { via: local } }";
    env.write(
        "i.yaml",
        &format!("inventory: shop\nhosts: {{ {hosts} }}\ngroups: {{ pair: {{ hosts: [a-1, a-2] }} }}\n"),
    );
    env
}

#[test]
fn unknown_values_get_names() {
    for (template, sketch) in [
        ("{{outputs.server.data_dir}}.before-{{run.id}}", "DATA_DIR.before-RUN_ID"),
        ("kill {{outputs.old-pid.value}}", "kill OLD_PID"),
        ("join {{words(targets.all.map(h => h.vars.peer))}}", "join PEER"),
        ("cp {{outputs.old.path}} {{outputs.new.path}}", "cp OLD_PATH NEW_PATH"),
        ("pack {{outputs.see.copies[host.name].folder}} {{outputs.see.log?.offset ?? 0}}", "pack FOLDER OFFSET"),
        ("sync {{'--delete' if params.wipe else '-n'}}", "sync [--delete|-n]"),
        ("start{{#if params.force}} --force{{/if}}", "start[ --force]"),
        ("docker ps --format '{{.Names}'", "docker ps --format '{{.Names}'"),
    ] {
        assert_eq!(SketchScope::default().of(template), sketch);
    }
}

#[test]
fn plan_goes_by_stage() {
    let env = env(BOOK);
    let stages = "
Confirm
  - Asks you to confirm.

Fence
  On pair:
  - see \"When an unreachable host returns\"

Start
  Guards before:
  - Is there room?
  On best:
  - Run [no undo]
      true old
      true (in /tmp)
  Point of no return: it takes writes

When an unreachable host returns
  The run does this if such a host is back by then. For the others it stays
    pending, and `refloat duty` does it once they are back.
  Guards before:
  - Asks you to confirm.
  On a-1, a-2:
  - move DATA_DIR/log to DATA_DIR/log.old
";
    env.ends(0, "plan r.yaml -i i.yaml").is(0, stages);
    env.ends(0, "plan r.yaml -i i.yaml --full").is(0, "choose [pick]");
    let built_in = env.ends(0, "plan consul/quorum-loss -i a,b,c -p servers=all -p lost=b,c");
    for words in ["Start it if it votes again: start the service", "to RAFT_DIR/peers.json", "All changes run as root."]
    {
        built_in.is(0, words);
    }
}

#[test]
fn a_duty_asks_about_its_own_changes() {
    let env = env(BOOK);
    let mut run = Terminal::start(&mut env.line("run r.yaml -i i.yaml"));
    run.shows("Next: Fence (a-1, a-2); Start (the hosts that need it).");
    run.answers("Type yes", "yes");
    assert_eq!(run.end().0, Some(0));
    env.write("back", "");
    let mut duty = Terminal::start(&mut env.line("duty @1"));
    for words in ["Two would take writes.", "Due on a-1, a-2:", "- move DATA_DIR/log to DATA_DIR/log.old"] {
        duty.shows(words);
    }
    duty.answers("Type duty", "duty");
    duty.shows("Next: Fence (a-1).");
}

fn plain_words(env: &TestEnv) -> crate::support::CommandOutput {
    let script = concat!(env!("CARGO_MANIFEST_DIR"), "/tests/scripts/plain_words.py");
    env.program("python3", &[script, TestEnv::bin(), "state"]).capture()
}

#[test]
fn a_long_question_names_hosts_together() {
    let book = |line: &str| {
        let confirm = format!(r#"confirm: {{ message: "{{{{#each targets.lost}}}}{line}\n{{{{/each}}}}" }}"#);
        env(&format!(
            "runbook: db/ask\nrisk: reversible\ntargets: {{ lost: 'a-*' }}\nsteps: [ {{ id: sure, {confirm} }} ]\n"
        ))
    };
    let alike = book("{{name}} is lost.");
    alike.ends(4, "run r.yaml -i i.yaml").is(4, "a-29, a-30 is lost.");
    plain_words(&alike).is(0, "; 0 are not plain");
    for (line, fault) in [("Lose {{name}}.", "takes 31 rows"), ("outputs.lost", "has `outputs.l`")] {
        let env = book(line);
        env.ends(4, "run r.yaml -i i.yaml");
        plain_words(&env).is(1, fault);
    }
}

#[test]
fn a_refusal_leaves_out_the_workings() {
    for (guard, reason) in [
        (
            r#"command: "echo '{\"a\":1,\"b\":2}'", parse: json, that: result.value.a == 3 or result.value.b == 3"#,
            "no vote (on here)",
        ),
        ("command: echo 1; exit 2, that: result.value == '1'", "cannot tell: here: exit 2"),
    ] {
        let step = format!("{{ id: votes, hosts: here, require: {{ {guard}, message: no vote }} }}");
        let env = env(&format!("runbook: db/ask\nrisk: read-only\nsteps: [ {step} ]\n"));
        env.ends(4, "run r.yaml -i i.yaml").is(4, reason);
        plain_words(&env).is(0, "; 0 are not plain");
    }
    assert_eq!(clip("{\"level\":\"warn\",\"msg\":\"retrying\"}\nError: no leader"), "Error: no leader");
}

#[test]
fn inner_runbooks_are_listed_on_request() {
    let env = TestEnv::new();
    for (line, has_inner) in [("runbooks", false), ("runbooks --all", true), ("runbooks --output json", true)] {
        let list = env.ends(0, line).out;
        let has =
            ["consul/quorum-loss", "consul/survey", "etcd/members", "nomad/proof"].map(|name| list.contains(name));
        assert_eq!(has, [true, has_inner, has_inner, has_inner], "{line}");
    }
}

#[test]
fn a_refusal_says_its_reason_once() {
    let step = "{ id: safe, require: { that: empty(params.why), message: '{{params.why}}' } }";
    let params = format!("{{ why: {{ type: string, default: {}end }} }}", "word ".repeat(30));
    let env = env(&format!("runbook: db/ask\nrisk: read-only\nparams: {params}\nsteps: [ {step} ]\n"));
    env.ends(4, "run r.yaml -i i.yaml").is(4, "word end [seen at");
}
