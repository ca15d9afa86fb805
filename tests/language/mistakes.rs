//! A mistake that would make a run do something else than is written is an error, which its author can allow.

use crate::support::TestEnv;

const HEAD: &str = "runbook: a/b\nrisk: reversible\ndefaults: { hosts: controller }\n\
    params: { lost: { type: int, default: 9 }, load: { type: float, default: 0.5 }, key: { type: string, default: a/b } }\n\
    steps:\n  - { id: first, run: echo 1, undo: none }\n  - { id: conf, file: { path: HERE/conf, content: a } }\n";

/// A runbook that ends with these steps, one on each line.
fn env(steps: &str) -> TestEnv {
    let env = TestEnv::with_runbook("");
    let steps: Vec<String> = steps.lines().map(|step| format!("  - {step}\n")).collect();
    env.write("r.yaml", &format!("{HEAD}{}", steps.concat()).replace("HERE", &env.root().display().to_string()));
    env
}

#[test]
fn mistake_refuses_the_run_until_it_is_allowed() {
    for (code, steps) in [
        ("always-holds", "require: { path: HERE/backup, optional: true }"),
        ("whole-division", "require: { that: params.lost / 10 < 0.1 }"),
        ("whole-division", "require: { that: params.lost / 10 < params.load }"),
        ("final-newline", "{ run: 'touch HERE/{{outputs.first.stdout}}', undo: none }"),
        ("group-in-line", r"edit: { path: HERE/conf, matches: '(a)', line: '\1b' }"),
        ("jinja-text", "file: { path: HERE/conf, content: '{% if debug %}a{% endif %}' }"),
        ("never-outcome", "{ when: outcomes.first == 'ok', note: a }"),
        ("never-runs", "end: { as: done }\nnote: a"),
        ("pasted-placeholder", "{ run: 'cp HERE/conf <target> .', undo: none }"),
        ("pasted-character", "{ run: 'ls –l', undo: none }"),
        ("slash-encoded", "require: { http: 'http://127.0.0.1:1/kv/{{params.key}}' }"),
        (
            "still-old-outputs",
            "{ id: safe, require: { that: outputs.first.value == '1' } }\n{ run: 'true', undo: none, still: safe }",
        ),
        ("undo-too-early", "{ run: web reload, undo: [ { run: web reload } ] }"),
        ("undo-without-auto", "{ file: { path: HERE/other, content: a }, undo: [ { run: 'true' } ] }"),
        ("items-before-batches", "{ for_each: [ stop, start ], rolling: 1, run: 'web {{item}}', undo: none }"),
        ("symptom-unproved", "symptom: { that: outputs.first.value == '1' }"),
    ] {
        let env = env(steps);
        for verb in ["validate", "run"] {
            env.ends(3, &format!("{verb} r.yaml")).is(3, &format!("allow({code})"));
        }
        assert!(!env.path("conf").exists(), "{code}");
        let allowed = env.read("r.yaml").replace("steps:", &format!("# refloat: allow({code}) it is meant\nsteps:"));
        env.write("r.yaml", &allowed);
        env.ends(0, "validate r.yaml");
    }
}

#[test]
fn sound_runbook_has_no_mistake() {
    for steps in [
        "require: { that: params.load / 2 < 0.5 }",
        "require: { that: params.lost / 100 * 80 < 5 }",
        "{ run: 'printf %s {{outputs.first.stdout}} >HERE/copy', undo: none }",
        "note: 'The template has {% if debug %} in it.'",
        "{ when: outcomes.first != 'failed', note: a }",
        "{ run: 'grep -q CHANGEME HERE/conf', undo: none }",
        "{ for_each: [ a, b ], rolling: 1, require: { path: '/{{item}}' } }",
        "symptom: { that: params.lost > 1 }",
        "{ id: safe, require: { that: params.lost > 1 } }\n{ run: 'true', undo: none, still: safe }",
        "{ symptom: { that: outputs.first.value == '1' }, clears_within: never }",
        "symptom: { that: outputs.first.value == '1' }\nsymptom: { path: HERE/broken }",
        "note: Copied from a page\u{a0}",
    ] {
        let said = env(steps).ends(0, "validate r.yaml");
        assert!(!said.all().contains("warning"), "{steps}: {said:?}");
    }
}
