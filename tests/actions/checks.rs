//! Each check of a value holds wherever the same slip is possible: in functions, steps, probes and containers.

use super::Bench;

const ANSWER: &str = r#"{"lost": 2, "all": 5, "ids": ["9", "10", "now"], "role": "is primary", "none": "", "n": "3",
    "nodes": [{"leader": true, "rpc_port": 1, "services": []}]}"#;

/// The step after one that has read [`ANSWER`] into `outputs.see.it`, which `IT` stands for.
fn steps(step: &str) -> String {
    let see = "{ id: see, hosts: a, gather: { it: { read: OUT/answer, parse: json } } }";
    format!(
        "  - {see}\n  - id: it\n    hosts: a\n    {}\n",
        step.replace("IT", "outputs.see.it").replace('\n', "\n    ")
    )
}

fn bench() -> Bench {
    let bench = Bench::new();
    bench.env.write("out/answer", ANSWER);
    bench
}

#[test]
fn a_slip_fails_wherever_it_is_made() {
    let rows: [(&str, &[&str]); 6] = [
        (
            "sorts before",
            &[
                "require: { that: 'IT.ids[0] < IT.ids[1]' }",
                "require: { that: 'max(IT.ids[:2]) == \"9\"' }",
                "require: { that: 'sort(IT.ids)[0] == \"10\"' }",
                "for_each: sort(IT.ids)\nnote: a",
                "for_each: sort(IT.ids[:2].map(n => concat('r-', n)))[:-1]\nnote: a",
                "for_each: \"[last(sort(IT.ids[:2].map(n => concat('r-', n))))]\"\nnote: a",
            ],
        ),
        (
            "is empty",
            &[
                "require: { that: 'IT.role.matches(IT.none)' }",
                "require: { that: 'IT.role.contains(IT.none)' }",
                "require: { read: OUT/answer, matches: '{{IT.none}}' }",
                "edit: { path: OUT/answer, matches: '{{IT.none}}', state: absent }",
                "run: 'true'\nwatch: { log: OUT/answer, within: 1s, expect: [ { line: '{{IT.none}}' } ] }",
            ],
        ),
        (
            "did you mean `leader`",
            &[
                "require: { that: IT.nodes.all(n => n?.laeder != true) }",
                "require: { that: IT.nodes.all(n => n?.leder != true) }",
                "require: { that: IT.nodes.all(n => n?.leaderr != true) }",
                "require: { that: 'get(IT.nodes[0], \"leafer\") != true' }",
                "when: IT.nodes[0]?.lader != true\nnote: a",
            ],
        ),
        (
            "cannot be compared",
            &[
                "require: { that: IT.n == 3 }",
                "wait: { within: 1h, until: { read: OUT/answer, parse: json, that: result.value.n == 3 } }",
                "run: 'true'\ntimeout: 1h\nverify: { read: OUT/answer, parse: json, that: result.value.n == 3 }",
                "run: 'true'\ntimeout: 1h\ndone_when: { read: OUT/answer, parse: json, that: result.value.n == 3 }",
                "run: 'true'\nrepeat: { at_most: 9, delay: 1h, until: { read: OUT/answer, parse: json, that: result.value.n == 3 } }",
            ],
        ),
        (
            "line 2",
            &[
                "require: { command: printf 'a=1\\nb 2', parse: kv, that: result.value?.b == null }",
                "require: { command: printf 'a b\\n1 2 3', parse: table, that: len(result.value) == 1 }",
                "run: printf 'a=1\\nb 2'\nparse: kv",
            ],
        ),
        (
            "is gone after `it/gone`",
            &[
                "steps:\n  - { id: gone, file: { path: OUT/answer, state: absent } }\n  - { id: e, edit: { path: OUT/answer, line: a } }",
            ],
        ),
    ];
    let bench = bench();
    for (why, steps_with_it) in rows {
        for step in steps_with_it {
            bench.run(&steps(step)).failed(why);
        }
    }
}

#[test]
fn a_division_that_drops_a_needed_fraction_is_refused() {
    let bench = bench();
    for step in [
        "require: { that: IT.lost / IT.all < 0.1 }",
        "when: IT.lost / IT.all * 100 < 10\nnote: a",
        "note: '{{round(IT.lost / IT.all, 2)}}'",
        "require: { that: lt (div IT.lost IT.all) 0.1 }",
    ] {
        bench.refloat(&["validate", "book.yaml"], &steps(step)).is(3, "whole-division");
    }
}

#[test]
fn what_only_looks_like_a_slip_holds() {
    let bench = bench();
    for that in [
        "that: 'sort(IT.ids[:2].map(n => int(n))) == [9, 10]'",
        r#"that: 'sort(["r10", "r9"], "natural")[0] == "r9" and sort(["r9", "r10"]) == ["r10", "r9"]'"#,
        "that: IT.nodes.all(n => n?.grpc_port == null and n?.service == null and n?.header == null)",
        "that: float(IT.lost) / IT.all > 0.1 and IT.all / 2 * 2 == 4",
        r#"that: 'IT.role.matches("\bprimary\b")'"#,
        r#"read: OUT/answer, matches: "\bprimary\b""#,
        "command: cat OUT/answer | grep -q 'is primary'",
    ] {
        let step = steps(&format!("require: {{ {that} }}"));
        let ran = bench.run(&step);
        ran.well(&["ok", "ok"]);
        assert!(!ran.shown.contains('⚠'), "{}", ran.shown);
    }
}

#[test]
fn prefix_form_takes_a_position() {
    bench().run(&steps("require: { that: 'eq IT.ids[1] IT.ids.1' }")).well(&["ok", "ok"]);
}

#[test]
fn secrets_are_refused_in_every_container() {
    let bench = bench();
    for (kind, value) in [("map", "{password: a1}"), ("list", "[{name: a, password: a1}]")] {
        let head = format!("runbook: a/b\nrisk: read-only\nparams: {{ it: {{ type: {kind} }} }}");
        bench.env.write("book.yaml", &format!("{head}\nsteps: [ {{ id: a, note: a }} ]\n"));
        bench.env.refloat(&["plan", "book.yaml", "-p", &format!("it={value}")]).is(3, "looks like a secret");
    }
}

#[test]
fn a_scalar_stays_as_it_was_written() {
    let bench = bench();
    for text in ["722e512", "72225e2", "-1e999", "1.10", "007"] {
        bench.run(&steps(&format!("file: {{ path: OUT/commit, content: {text} }}"))).well(&["ok", "changed"]);
        assert_eq!(bench.env.read("out/commit"), text);
    }
    bench.env.write(
        "book.yaml",
        "runbook: a/b\nrisk: read-only\nparams: { pw: { type: secret } }\nsteps: [ { id: a, note: a } ]",
    );
    bench.env.write("params.yaml", "pw: abcdef #1x\n");
    let said = bench.env.refloat(&["run", "book.yaml", "-p", "@params.yaml"]).all();
    assert!(said.matches("may cut `pw` short").count() == 1 && !said.contains("abcdef"), "{said}");
}

#[test]
fn hosts_of_a_step_do_not_overwrite_each_other() {
    let bench = bench();
    let first = "  - { id: first, hosts: a, file: { path: OUT/first, content: x } }\n";
    let step = |more: &str| format!("{first}  - {{ id: it, hosts: [ a, controller ], run_on: a, {more} }}\n");
    bench.env.write("out/servers", "# all\n");
    let edit = "edit: { path: OUT/servers, line: 'server {{host.name}}' }";
    for action in
        [edit, "file: { path: OUT/b, content: '{{host.name}}' }", "link: { path: OUT/b, to: '/{{host.name}}' }"]
    {
        bench.check(&step(action)).is(1, "at the same time");
        bench.run(&step(action)).failed("at the same time");
        assert!(!bench.out("first").exists(), "{action}");
    }
    let ran = bench.run(&step(&format!("rolling: 1, {edit}")));
    assert_eq!(bench.env.read("out/servers"), "# all\nserver a\nserver controller\n", "{}", ran.shown);
    bench.undo(&ran).is(0, "undone");
    assert_eq!(bench.env.read("out/servers"), "# all\n");
}
