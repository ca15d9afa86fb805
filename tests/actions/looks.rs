//! `look`: what a person sees, what later steps read, and that no failure stops the run.

use serde_json::Value;

use crate::support::terminal::Terminal;
use crate::support::{Capture as _, TestEnv};

const RUN: &str = "run r.yaml -i i.yaml";

fn with_steps(risk: &str, steps: &str) -> TestEnv {
    let params = "params: { token: { type: secret, env: TOKEN } }";
    let env = TestEnv::with_runbook(&format!("runbook: a/b\nrisk: {risk}\n{params}\nsteps:\n{steps}"));
    env.folded().with_var("TOKEN", "s3cret-token")
}

fn has_all(said: &str, wanted: &[&str]) {
    for wanted in wanted {
        assert!(said.contains(wanted), "{wanted:?} is not in {said}");
    }
}

#[test]
fn failures_are_shown_and_stop_nothing() {
    let env = with_steps(
        "read-only",
        r#"
  - id: see
    hosts: a-1
    env: { TOKEN: "{{params.token}}" }
    look:
      fine: expr 4700 + 11
      both: 'expr 4700 + 12; echo "<i>$TOKEN" >&2; exit 3'
      late: { command: "expr 4700 + 13; tail -f /dev/null", timeout: 1s }
      odd: { command: expr 4700 + 14, parse: bool }
      file: { read: /no/such/file }
  - note: went on
"#,
    );
    for line in [RUN, "report", "report --shown", "report --format markdown", "report --format html"] {
        let said = env.ends(0, line).out.replace('\\', "");
        has_all(
            &said,
            &["fine (exit 0)", "4711", "both (exit 3", "4712", "[secret]", "late (timed out after 1", "4713"],
        );
        has_all(&said, &["odd (exit 0, but expected", "4714", "file (/no/such/file"]);
        assert!(!said.contains("s3cret"), "{said}");
    }
    has_all(&env.ends(0, "report --format html").out, &["stderr: &lt;i&gt;[secret]", "went on"]);
    let report: Value = serde_json::from_str(&env.ends(0, "report --format json").out).expect("JSON");
    let failed: Vec<bool> = report["shown"].as_array().into_iter().flatten().map(|one| one["failed"] == true).collect();
    assert_eq!(failed, [false, true, true, true, true]);
}

#[test]
fn failed_entry_is_unknown() {
    for (command, is_known) in [
        ("true", true),
        ("echo No pods found. >&2", true),
        ("true | head", true),
        ("false", false),
        ("echo a | grep b", false),
        ("ls /no/such/folder | head", false),
        ("echo $(no-such-program)", false),
    ] {
        let steps = format!(
            "  - {{ id: see, hosts: a-1, look: '{command}' }}\n  - {{ hosts: a-1, require: {{ that: empty(outputs.see.value) }} }}\n"
        );
        let said = with_steps("read-only", &steps).line(RUN).capture();
        assert_eq!(said.code, Some(if is_known { 0 } else { 4 }), "{command}: {said:?}");
        assert_eq!(said.out.contains("`value` of `see` failed"), !is_known, "{command}: {said:?}");
    }
}

const ROWS: &str = r#"
  - id: see
    hosts: pair
    look:
      rows: { command: "printf 'id\\tquery\\n7\\tselect 1\\n1234\\tvacuum\\n'", parse: table }
      home: basename "$HOME"
  - hosts: a-1
    note: "first: {{outputs.see.rows[0].id}}"
"#;

#[test]
fn equal_hosts_share_a_block() {
    let said = with_steps("read-only", ROWS).ends(0, RUN).out;
    has_all(&said, &["a-1, a-2", "\n    id    query\n    7     select 1\n    1234  vacuum\n", "first: 7"]);
    assert_eq!([" rows (exit 0)", " home (exit 0)"].map(|name| said.matches(name).count()), [1, 2], "{said}");
}

#[test]
fn terminal_shows_each_block() {
    let entries: Vec<String> = (0..8).map(|n| format!("entry_{n}: expr 4710 + {n}")).collect();
    let env = with_steps("read-only", &format!("  - {{ hosts: pair, look: {{ {} }} }}\n", entries.join(", ")));
    let (code, screen) = Terminal::start(&mut env.line(RUN)).end();
    assert_eq!(code, Some(0), "{screen}");
    for n in 0..8 {
        assert_eq!(screen.matches(&format!(" 471{n}\n")).count(), 1, "{screen}");
    }
}

#[test]
fn entries_run_side_by_side() {
    // each waits for all the others
    let entries = (0..7).map(|n| {
        format!("      entry_{n}:\n        timeout: 1m\n        command: touch met/{n}; until [ $(ls met | wc -l) = 7 ]; do sleep 0.1; done\n")
    });
    let env = with_steps("read-only", &format!("  - hosts: controller\n    look:\n{}", entries.collect::<String>()));
    env.mkdir("met");
    assert_eq!(env.ends(0, "run r.yaml").out.matches("(exit 0)").count(), 7);
}

#[test]
fn unreachable_host_is_named_and_left_out() {
    let env = with_steps("read-only", "  - { hosts: all, look: expr 4700 + 11 }\n");
    let hosts = "{ up: { connect: { via: local } }, away: { connect: { via: exec, command: [ 'false' ] } } }";
    env.write("i.yaml", &format!("inventory: here\nhosts: {hosts}\n"));
    has_all(
        &env.ends(0, RUN).out,
        &["expr 4700 + 11 (exit 0)", "4711", "left out, away", "not looked at, since unreachable: away"],
    );
}

#[test]
fn missing_program_fails_only_the_check() {
    let steps = |command: &str| {
        format!(
            "  - {{ hosts: a-1, run: 'true', undo: [ {{ run: 'true' }} ] }}\n  - {{ hosts: a-2, look: '{command}' }}\n"
        )
    };
    let env = with_steps("reversible", &steps("no-such-program | head"));
    has_all(&env.ends(0, RUN).out, &["no-such-program: not found"]);
    let checked = env.line("check r.yaml -i i.yaml").capture();
    assert!(!checked.success() && checked.out.contains("no program no-such-program"), "{checked:?}");
    has_all(
        &with_steps("reversible", &steps("ls /no/such/folder")).ends(0, "check r.yaml -i i.yaml").out,
        &["(exit 2)"],
    );
}

#[test]
fn resume_looks_again_before_a_question() {
    let steps = |between: &str| {
        format!(
            "  - {{ id: see, hosts: controller, look: cat mood }}\n{between}  - {{ id: agree, confirm: {{ message: Go on? }} }}\n  \
             - note: 'it is {{{{outputs.see.value}}}}'\n"
        )
    };
    let change = "  - { hosts: controller, run: 'true', undo: [ { run: 'true' } ] }\n";
    for (between, wanted) in [("", "it is new"), (change, "it is old")] {
        let env = with_steps("reversible", &steps(between));
        env.write("mood", "old");
        let mut terminal = Terminal::start(&mut env.line("run r.yaml"));
        terminal.shows("Go on?");
        terminal.signal(rustix::process::Signal::KILL);
        terminal.end();
        env.write("mood", "new");
        let mut terminal = Terminal::start(&mut env.line("resume"));
        terminal.answers("Type yes", "yes");
        let (code, screen) = terminal.end();
        assert!(code == Some(0) && screen.contains(wanted), "{screen}");
    }
}

#[test]
fn bare_command_is_shown_with_its_values() {
    has_all(
        &with_steps("read-only", "  - { hosts: a-1, look: 'echo {{host.name}}' }\n").ends(0, RUN).out,
        &["echo a-1 (exit 0)"],
    );
}

#[test]
fn coloured_secret_is_masked() {
    let step = r#"  - { hosts: a-1, env: { T: "{{params.token}}" }, look: 'echo "$T" | grep --color=always cret' }"#;
    let env = with_steps("read-only", step);
    for line in [RUN, "report --shown", "report --format json"] {
        let said = env.ends(0, line).out;
        assert!(said.contains("[secret]") && !said.contains("-token"), "{said}");
    }
}

#[test]
fn pipes_raise_no_warning() {
    let env = with_steps("read-only", "  - { hosts: a-1, look: du -x /srv | sort -rn | head }\n");
    let said: Value = serde_json::from_str(&env.ends(0, "validate r.yaml --output json").out).expect("JSON");
    assert!(!said.to_string().contains("hidden-exit-code"), "{said}");
}

#[test]
fn keys_of_gather_are_refused_with_advice() {
    for (step, wanted) in [
        ("look: { command: df, parse: table }", "has a name for each"),
        ("look: { page: 'http://127.0.0.1/' }", "{ http: URL }"),
        ("look: { usage: { command: df, optional: true } }", "`optional` cannot be used in a `look`"),
        ("look: df, on_failure: continue", "`on_failure` cannot be used with `look`"),
        ("look: df, sensitive: true", "read a secret with `gather`"),
    ] {
        has_all(
            &with_steps("read-only", &format!("  - {{ hosts: a-1, {step} }}\n")).ends(3, "validate r.yaml").err,
            &[wanted],
        );
    }
}

#[test]
fn look_in_a_loop_names_its_item() {
    let env = with_steps("read-only", "  - { hosts: a-1, for_each: [ shop, blog ], look: { state: echo down } }\n");
    has_all(&env.ends(0, RUN).all(), &["state for shop (exit 0)", "state for blog (exit 0)"]);
}
