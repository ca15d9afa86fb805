//! Expressions in whole runbooks, through `validate`, `run` and `show`.

use crate::support::TestEnv;

fn book(steps: &str) -> TestEnv {
    let env = TestEnv::local();
    let head = "runbook: a/b\nrisk: destructive\ntargets: { mine: all }\nparams: { n: { type: int, default: 2 }, \
                waits: { type: list, default: [ 1s ] }, token: { type: secret, optional: true } }\nsteps:\n";
    let see = "  - { id: see, hosts: mine, gather: { name: { command: echo a } } }\n";
    env.write("b.yaml", &format!("{head}{see}{steps}\n"));
    env
}

#[test]
fn mistakes_are_found_offline() {
    let rows = [
        ("require: { that: targets.mine.all(h => h.outputs.see.nmae == 'a') }", "did you mean `name`?"),
        ("require: { that: targets.mine.any(h => h.outputs.see.name > 1) }", "cannot be compared"),
        ("require: { that: targets.mine.all(h => h.outcomes.see != 'okk') }", "is never \"okk\""),
        ("require: { that: \"run.mode in ['run', 'chek']\" }", "did you mean \"check\"?"),
        ("require: { that: first(targets.mine).adress == 'a' }", "did you mean `address`?"),
        ("require: { that: params.n-1 > 0 }", "write `params.n - 1`"),
        ("require: { that: targets.mine.length > 0 }", "write `len(targets.mine)`"),
        ("require: { that: max(params.n, 1) > 0 }", "quote"),
        ("require: { that: params.n in [1, 2] }", "quote"),
        ("require: { that: ge params.n 1 }", "write `params.n >= 1`"),
        ("when: params.n > 1 ? true : false\n    note: a", "`b if a else c`"),
        ("when: !params.n && true\n    note: a", "write `not`, `and` and `or`"),
        ("hosts: mine\n    run: echo {{params.token ?? 'a'}}", "secret"),
        ("hosts: mine\n    run: echo {{targets.mine}}", "`words(…)`"),
        ("for_each: [ params.n ]\n    note: a", "write `\"{{params.n}}\"`"),
        ("for_each: [ a, \"{{params.m}}\" ]\n    note: a", "b.yaml:8"),
    ];
    let steps: Vec<_> = rows.iter().map(|(step, _)| format!("  - id: a\n    {step}")).collect();
    for (step, (_, says)) in steps.iter().zip(rows) {
        let said = book(step).ends(3, "validate b.yaml");
        assert!(format!("{}{}", said.out, said.err).contains(says), "{step}\n{}{}", said.out, said.err);
    }
}

#[test]
fn sound_expressions_get_no_warning() {
    let env = book(
        "  - { id: a, require: { that: params.waits.all(w => duration(w) < 60) } }
  - { id: b, hosts: mine, run: echo a, undo: none }
  - { id: c, hosts: mine, run: \"echo {{outputs.b.stdout.trim()}} {{words(params.waits)}}\" }
  - { id: d, hosts: mine, run: { argv: [ psql ], stdin: \"select {{sql(params.n)}}\" } }",
    );
    let said = env.ends(0, "validate b.yaml");
    assert!(!said.err.contains("final-newline"), "{}", said.err);
}

#[test]
fn for_each_takes_a_list_or_a_range() {
    let env = book(
        "  - { id: a, for_each: [ web, 1.10, \"n{{params.n + 1}}\" ], note: \"<{{item}}>\" }
  - { id: b, for_each: [ { name: db, port: 5 } ], note: \"<{{item.name}}:{{item.port * 2}}>\" }
  - { id: c, for_each: range(params.n), note: \"<{{item}}>\" }",
    );
    let said = env.ends(0, "run b.yaml -i inventory.yaml --yes");
    let text = format!("{}{}", said.out, said.err);
    for note in ["<web>", "<1.10>", "<n3>", "<db:10>", "<0>", "<1>"] {
        assert!(text.contains(note), "{note}\n{text}");
    }
}

#[test]
fn show_keeps_the_form_of_the_author() {
    let env = book("  - { id: a, when: params.n >= 2, require: { that: gt params.n 1 } }");
    let shown = env.ends(0, "show b.yaml").out;
    assert!(shown.contains("params.n >= 2") && shown.contains("gt params.n 1"), "{shown}");
}
