//! Secrets that refloat was never told of: in evidence, in params, and in exports.

use crate::support::local_run::LocalRun;

const PASSWORD: &str = "Marten-12";

/// All that people and programs can get of the last run.
fn shown(env: &LocalRun, steps: &[&str]) -> String {
    let reports = ["", " --format html", " --format markdown", " --output json", " --shown", " --as-test"];
    let lines = reports.map(|how| format!("report @1{how}")).into_iter();
    let lines = lines.chain(steps.iter().map(|step| format!("why {step}")));
    lines.map(|line| env.ends(0, &line).all()).collect()
}

#[track_caller]
fn assert_masked(text: &str) {
    let leak = text.lines().find(|line| line.contains(PASSWORD));
    assert_eq!(leak, None);
}

#[test]
fn private_file_stays_out_of_the_evidence() {
    let env = LocalRun::with(
        "
  - { id: holds, hosts: a, require: { read: OUT/app.env, that: 'result.value.contains(\"MODE\")' } }
  - { id: same, require: { agree: { hosts: a, read: OUT/app.env, value: result.value } } }
  - { id: see, hosts: a, look: { settings: { read: OUT/app.env } } }
  - { id: fails, hosts: a, require: { read: OUT/app.env, that: 'result.value.contains(\"MODE=test\")' } }
",
    );
    // no name tells that this is a secret
    env.write("out/app.env", &format!("MODE=live\nDSN={PASSWORD}\n"));
    env.chmod("out/app.env", 0o640);
    let check = env.ends(1, "check book.yaml -i inventory.yaml").all();
    let run = env.line("run book.yaml -i inventory.yaml").output().expect("it runs");
    let text = String::from_utf8_lossy(&run.stdout).into_owned() + &shown(&env, &["holds", "same", "fails"]);
    assert!(text.contains("DSN=[secret]") && text.contains("since the file is private"), "{text}");
    assert_masked(&(check + &text));

    // no step can read what only guards have seen, so the journal needs none of it
    let book = env.read("book.yaml");
    env.write("book.yaml", &book.lines().filter(|line| !line.contains("look:")).collect::<Vec<_>>().join("\n"));
    assert!(!env.refloat(&["run", "book.yaml", "-i", "inventory.yaml"]).success());
    env.ends(0, "runs --export @1 run.refloat");
    assert_masked(&env.read("run.refloat"));

    env.chmod("out/app.env", 0o644);
    env.ends(1, "check book.yaml -i inventory.yaml").is(1, "MODE=live");
}

#[test]
fn output_is_masked_and_steps_read_it_exactly_after_a_resume() {
    let env = LocalRun::with(
        "
  - { id: see, hosts: a, show: true, gather: { line: { command: cat OUT/said } } }
  - id: log
    hosts: a
    run: cat OUT/said; cat OUT/said >> OUT/log
    show: true
    undo: none
    watch: { log: OUT/log, expect: [ { matches: 'token=(?<token>[^&]+)' } ] }
  - { id: stop, hosts: a, run: 'cat OUT/said >&2; test -e OUT/go', undo: none }
  - id: keep
    hosts: a
    run: echo {{outputs.see.line}} token={{outputs.log.token}} > OUT/kept
    undo: none
",
    );
    let said = format!("GET /a?token={PASSWORD}&b=1 password={PASSWORD}");
    env.write("out/said", &format!("{said}\n"));
    env.touch("log");
    let first = env.line("run book.yaml -i inventory.yaml --output json").output().expect("it runs");
    let first = String::from_utf8_lossy(&first.stdout).into_owned();
    assert!(first.contains("GET /a?token=[secret]&b=1 password=[secret]"), "{first}");
    env.touch("go");
    let second = env.ends(0, "resume @1 --retry-failed").all();
    assert_eq!(env.read("out/kept"), format!("{said} token={PASSWORD}\n"));
    assert_masked(&(first + &second + &shown(&env, &["see", "log", "stop", "keep"])));
}

#[test]
fn outputs_of_a_run_are_shown_masked() {
    let env = LocalRun::with(
        "
  - { id: see, hosts: a, gather: { word: { command: cat OUT/word } } }
outputs: { password: outputs.see.word }
",
    );
    env.write("out/word", PASSWORD);
    let events = env.ends(0, "run book.yaml -i inventory.yaml --output json").out;
    assert_masked(events.lines().last().expect("the closing event"));
    assert_masked(&env.ends(0, "run book.yaml -i inventory.yaml").all());
}

#[test]
fn name_of_a_secret_needs_its_type() {
    let env = LocalRun::with(" []");
    let validate = |code: i32, declared: &str, step: &str| {
        env.write("book.yaml", &format!("runbook: test/talk\nrisk: read-only\n{declared}\nsteps: [ {step} ]\n"));
        env.ends(code, "validate book.yaml").all()
    };
    for (declared, step) in [
        ("params: { db_password: { type: string } }", "{ note: hello }"),
        ("params: { login: { type: string, env: PGPASSWORD } }", "{ note: hello }"),
        ("vars: { api_key: { type: string } }", "{ note: hello }"),
        ("", "{ id: root-token, ask: { message: Which? } }"),
    ] {
        assert!(validate(3, declared, step).contains("plain-secret"), "{declared}{step}");
    }
    let others = "params:
  token_file: { type: string }
  password_length: { type: int }
  key: { type: string }
  private_key: { type: path }
  db_password: { type: secret }
  # refloat: allow(plain-secret) it names a Secret of Kubernetes
  secret: { type: string }";
    validate(0, others, "{ id: root-token, sensitive: true, ask: { message: Which? } }");
}

#[test]
fn masked_text_fills_no_param_and_no_answer() {
    let env = LocalRun::with(" []");
    let steps = "
  - { id: which, ask: { message: Which? } }
  - { id: use, hosts: a, run: 'echo {{params.url}} > used', undo: none }";
    let steps = steps.replace("used", &env.path("used").display().to_string());
    env.write(
        "book.yaml",
        &format!("runbook: test/talk\nrisk: reversible\nparams: {{ url: {{ type: string }} }}\nsteps:{steps}"),
    );
    let run = |url: &str, answer: &str| {
        let url = format!("url={url}");
        let plan = env.refloat(&["plan", "book.yaml", "-i", "inventory.yaml", "-p", &url, "--output", "json"]).out;
        let plan: serde_json::Value = serde_json::from_str(&plan).unwrap_or_default();
        let answer = format!("{answer}@{}", plan["plan"].as_str().unwrap_or("00000000"));
        env.refloat(&["run", "book.yaml", "-i", "inventory.yaml", "-p", &url, "--confirm", &answer])
    };
    for refused in [run("amqp://shop:[secret]@mq", "b"), run("a", "amqp://shop:[secret]@mq")] {
        assert!(refused.all().contains("stands for a hidden text") && !env.path("used").exists(), "{refused:?}");
    }
    assert!(run("a", "b").success());
}

#[test]
fn export_has_downloads_only_on_request() {
    let env = LocalRun::with("\n  - { id: keep, hosts: a, download: { path: OUT/data, as: data } }\n");
    env.write("out/data", PASSWORD);
    env.ends(0, "run book.yaml -i inventory.yaml");
    env.ends(0, "runs --export @1 plain.refloat").is(0, "--with-downloads");
    env.ends(0, "runs --export @1 whole.refloat --with-downloads");
    assert_masked(&env.read("plain.refloat"));

    let other = LocalRun::with(" []");
    let import = |file: &str| other.ends(0, &format!("runs --import {}", env.path(file).display()));
    import("plain.refloat");
    other.ends(0, "report @1 --verify");
    other.ends(1, "report @1 --downloads saved").is(1, "was not exported");
    other.ends(0, "runs --export @1 again.refloat --with-downloads");
    other.ends(0, "runs --import again.refloat");
    import("whole.refloat");
    let saved = other.ends(0, "report @1 --downloads saved").out;
    assert_eq!(other.read(saved.trim()), PASSWORD);
}
