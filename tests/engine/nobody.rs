//! A guard asks all the hosts that it names, and neither it nor a run passes with none.

use crate::support::{Capture as _, CommandOutput, TestEnv};

const WIPE: &str = "  - { id: wipe, hosts: a-1, file: { path: HERE/wiped, content: x } }";

/// Runs steps on an inventory with the empty group `backup`, and the unreachable host `gone`.
fn run(steps: &str) -> (TestEnv, CommandOutput) {
    let env = TestEnv::with_runbook("");
    let head = "runbook: db/wipe\nrisk: reversible\nparams: { extra: { type: hosts, optional: true } }\ntargets: { copies: backup }";
    env.write("r.yaml", &format!("{head}\nsteps:\n{steps}\n").replace("HERE", &env.root().display().to_string()));
    env.write("empty.ini", "[backup]\n");
    env.write("gone.yaml", "inventory: gone\nhosts: { gone: { connect: { via: exec, command: [ 'false' ] } } }\n");
    let inventory = "r.yaml -i i.yaml -i empty.ini -i gone.yaml";
    let check = env.line(&format!("check {inventory}")).capture();
    let run = env.line(&format!("run {inventory}")).capture();
    assert_eq!(check.success(), run.success(), "{steps}\n{check:?}\n{run:?}");
    (env, run)
}

#[test]
fn guard_without_hosts_refuses_before_the_first_change() {
    for guard in [
        "hosts: backup, require: { path: /etc }",
        "hosts: copies, require: { path: /etc }",
        "hosts: 'backup:!extra', require: { path: /etc }",
        "hosts: backup, symptom: { path: /etc }",
        "hosts: backup, wait: { within: 1s, until: { path: /etc } }",
        "hosts: backup, steps: [ { id: inner, require: { path: /etc } } ]",
        "require: { every: { hosts: backup, path: /etc } }",
        "require: { count: { hosts: backup, path: /etc, at_most: 0 } }",
        "require: { agree: { hosts: backup, value: host.name } }",
        "require: { down: { hosts: backup, ports: [ 1 ] } }",
    ] {
        for steps in [format!("  - {{ id: ask, {guard} }}\n{WIPE}"), format!("{WIPE}\n  - {{ id: ask, {guard} }}")] {
            let (env, said) = run(&steps);
            said.is(4, "has no hosts");
            assert!(!env.path("wiped").exists(), "{steps}");
        }
    }
}

#[test]
fn guard_that_narrows_to_an_empty_group_is_unknown() {
    for guard in [
        "hosts: pair, when: '\"backup\" in host.groups', require: { path: /etc }",
        "hosts: a-1, for_each: targets.copies, require: { path: /etc }",
        "require: { every: { hosts: pair, when: '\"backup\" in host.groups', path: /etc } }",
        "require: { that: 'targets.copies.all(h => h.name != \"\")' }",
    ] {
        let (env, said) = run(&format!("  - {{ id: ask, {guard} }}\n{WIPE}"));
        said.is(4, "has no hosts");
        assert!(!env.path("wiped").exists(), "{guard}");
    }
}

#[test]
fn runbook_may_allow_no_hosts() {
    let pick = "  - { id: choose, pick: { some: { from: backup, at_least: 0 } } }";
    for steps in [
        &format!("{pick}\n  - {{ id: ask, hosts: some, require: {{ path: /etc }} }}"),
        &format!("{pick}\n  - {{ id: ask, require: {{ every: {{ hosts: some, path: /etc }} }} }}"),
        "  - { id: choose, pick: { up: { from: pair, reachable: true } } }\n  - { id: ask, require: { down: { hosts: 'pair:!up', ports: [ 1 ] } } }",
        "  - { id: ask, hosts: extra, require: { path: /etc } }",
        "  - { id: ask, hosts: copies, when: not empty(targets.copies), require: { path: /etc } }",
        "  - { id: ask, require: { count: { hosts: backup, path: /etc, at_least: 0 } } }",
        &format!("{pick}\n  - {{ id: act, hosts: some, link: {{ path: /a, to: b }} }}"),
        "  - { id: act, hosts: 'pair[2:]', link: { path: /a, to: b } }",
        "  - { id: act, hosts: extra, link: { path: /a, to: b } }",
        "  - { id: act, hosts: copies, when: not empty(targets.copies), link: { path: /a, to: b } }",
    ] {
        let (env, said) = run(&format!("{steps}\n{WIPE}"));
        assert!(said.success() && env.path("wiped").exists(), "{steps}\n{said:?}");
    }
}

#[test]
fn guard_in_a_batch_asks_the_hosts_that_it_names() {
    let write = "{ id: write, file: { path: 'HERE/{{host.name}}', content: x } }";
    for narrowed in ["rolling: 1", "when: host.name == \"a-1\""] {
        for (own, is_written) in [("hosts: pair,", false), ("hosts: a-2,", false), ("", true)] {
            let guard = format!("{{ id: ask, {own} require: {{ that: host.name == \"a-1\" }} }}");
            let (env, said) = run(&format!("  - {{ id: all, hosts: pair, {narrowed}, steps: [ {guard}, {write} ] }}"));
            assert_eq!(env.path("a-1").exists(), is_written, "{narrowed} {own}\n{said:?}");
        }
    }
}

#[test]
fn run_that_reached_no_host_is_not_done() {
    run(&WIPE.replace("a-1", "backup")).1.is(4, "`backup` has no hosts");
    let (_, said) = run(&WIPE.replace("a-1", "gone, reach: best-effort"));
    assert!(!said.success() && said.all().contains("no host was reached: unreachable: gone"), "{said:?}");
    assert!(run(&WIPE.replace("a-1", "'gone:a-1', reach: best-effort")).1.success());
    assert!(run(&WIPE.replace("a-1", "extra")).1.success());
}

#[test]
fn failed_command_proves_nothing() {
    let failed = "command: 'echo replica; exit 2'";
    for (guard, holds) in [
        (format!("{failed}, that: result.value == \"replica\""), false),
        (format!("count: {{ hosts: pair, {failed}, that: result.value == \"primary\", at_most: 0 }}"), false),
        (format!("{failed}, that: [ result.exit == 2, result.value == \"replica\" ]"), true),
        (format!("{failed}, ok_codes: [ 2 ], that: result.value == \"replica\""), true),
        ("command: grep -c no-such-line /etc/passwd, that: result.value == \"0\"".to_owned(), true),
    ] {
        let (env, said) = run(&format!("  - {{ id: ask, hosts: a-1, require: {{ {guard} }} }}\n{WIPE}"));
        assert_eq!((said.success(), env.path("wiped").exists()), (holds, holds), "{guard}\n{said:?}");
    }
}

#[test]
fn empty_value_in_a_path_refuses_before_the_first_change() {
    let see = "  - { id: see, hosts: a-1, gather: { old: { command: 'true' } } }";
    for (action, is_refused) in [
        ("run: 'rm -rf HERE/releases/{{outputs.see.old}}'", true),
        ("run: [ rm, -rf, 'HERE/releases/{{outputs.see.old}}' ]", true),
        ("cwd: 'HERE/{{outputs.see.old}}', run: 'true'", true),
        ("env: { OLD: 'HERE/{{outputs.see.old}}' }, run: 'true'", true),
        ("file: { path: 'HERE/{{outputs.see.old}}/x', content: x }", true),
        ("run: 'true {{outputs.see.old}}'", false),
        ("run: 'ls HERE/{{outputs.see.old ?? \"\"}}'", false),
    ] {
        let (env, said) =
            run(&format!("{see}\n{WIPE}\n  - {{ id: last, hosts: a-1, {action}, undo: none, why: A test. }}"));
        assert_eq!(said.code, Some(if is_refused { 4 } else { 0 }), "{action}\n{said:?}");
        assert_eq!(
            (said.all().contains("is empty"), env.path("wiped").exists()),
            (is_refused, !is_refused),
            "{action}"
        );
    }
}

#[test]
fn change_without_hosts_refuses_before_the_first_change() {
    let link = "link: { path: HERE/a, to: b }";
    for change in [
        format!("hosts: backup, {link}"),
        format!("hosts: copies, {link}"),
        format!("hosts: a-1, run_on: backup, {link}"),
        format!("hosts: backup, when: host.name != '', {link}"),
        format!("hosts: pair, when: '\"backup\" in host.groups', {link}"),
        format!("hosts: a-1, for_each: targets.copies, {link}"),
        format!("hosts: backup, steps: [ {{ id: inner, hosts: a-1, {link} }} ]"),
        "hosts: backup, manual: Take the tape out.".to_owned(),
    ] {
        let (env, said) = run(&format!("{WIPE}\n  - {{ id: save, {change} }}"));
        said.is(4, "has no hosts");
        assert!(!env.path("wiped").exists() && said.all().contains("--skip save"), "{change}\n{said:?}");
        env.ends(0, "resume @1 --skip save");
        assert!(env.path("wiped").exists(), "{change}");
    }
}

#[test]
fn limit_that_drops_a_change_refuses_unless_the_step_is_skipped() {
    let (env, _) = run(&format!("  - {{ id: drain, hosts: a-2, link: {{ path: HERE/drained, to: b }} }}\n{WIPE}"));
    std::fs::remove_file(env.path("wiped")).expect("the whole run has made it");
    let limited = "r.yaml -i i.yaml -i empty.ini --limit a-1";
    assert!(!env.line(&format!("check {limited}")).capture().success());
    env.ends(4, &format!("run {limited}")).is(4, "--limit leaves out all of `a-2`");
    assert!(!env.path("wiped").exists());
    env.ends(0, &format!("run {limited} --skip drain"));
    assert!(env.path("wiped").exists());
}
