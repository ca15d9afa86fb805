//! Saved plans: a run executes exactly the reviewed plan, or is refused.

use std::fs::{self, Permissions};
use std::os::unix::fs::{MetadataExt as _, PermissionsExt as _};

use serde_json::Value;

use crate::support::local_run::LocalRun;
use crate::support::{Capture as _, CommandOutput};

/// It writes a template, runs a command, and asks a person in between.
const STEPS: &str = "
  - { id: look, hosts: a, when: eq params.word \"plain\", gather: { load: { command: echo 1, parse: int } } }
  - { id: write, hosts: a, file: { path: OUT/file, template: t.hbs } }
  - { id: agree, confirm: { message: 'go on, {{params.spare}}?', type: '{{params.word}}' } }
  - id: second
    title: The second
    hosts: a
    run: echo {{params.word}} {{vars.place}} >> OUT/second
";

const HEAD: &str = "params:
  word: { type: string, default: plain }
  spare: { type: string, env: SPARE, default: none }
vars: { place: { type: string, default: here }, unused: { type: int, default: 1 } }
";

fn with(head: &str, steps: &str) -> LocalRun {
    let env = LocalRun::with(steps);
    edit(&env, "book.yaml", "steps:", &format!("{head}steps:"));
    fs::create_dir(env.path("templates")).expect("a folder");
    fs::write(env.path("templates/t.hbs"), "one {{params.word}}\n").expect("a file");
    env
}

fn env() -> LocalRun {
    with(HEAD, STEPS)
}

fn edit(env: &LocalRun, file: &str, from: &str, to: &str) {
    let text = fs::read_to_string(env.path(file)).expect("a file");
    assert!(text.contains(from), "{from:?} in {text}");
    fs::write(env.path(file), text.replacen(from, to, 1)).expect("a file");
}

const PLAN: [&str; 6] = ["plan", "book.yaml", "-i", "inventory.yaml", "--out", "plan.json"];

/// Keeps the plan. Gives its name.
fn planned(env: &LocalRun, more: &[&str]) -> String {
    let said = env.refloat(&[&PLAN[..], more].concat());
    said.is(0, " to plan.json\n");
    let file: Value = serde_json::from_slice(&fs::read(env.path("plan.json")).expect("a plan")).expect("JSON");
    file["plan"].as_str().expect("its name").to_owned()
}

/// Carries the plan out, with the answer to its question.
fn run(env: &LocalRun, plan: &str, more: &[&str]) -> CommandOutput {
    let answer = format!("plain@{}", &plan[..8]);
    env.refloat(&[&["run", "--plan", "plan.json", "--confirm", &answer], more].concat())
}

fn nothing_was_begun(env: &LocalRun) {
    assert!(!env.path("state").exists());
    assert!(!env.out("file") && !env.out("second"));
}

#[test]
fn what_was_planned_is_looked_at_kept_and_done() {
    let env = env();
    let said = env.refloat(&PLAN);
    let plan = planned(&env, &[]);
    said.is(0, "echo plain here >> ");
    said.is(0, &format!("Saved plan {plan} to plan.json\nCheck it: refloat check --plan"));
    said.is(0, "\nRun it: refloat run --plan plan.json\n");
    said.is(0, &format!("refloat run --plan plan.json --confirm VALUE@{}", &plan[..8]));
    let file = fs::metadata(env.path("plan.json")).expect("a plan");
    assert_eq!(file.mode() & 0o777, 0o600);
    run(&env, &plan, &[]).is(0, "");
    assert_eq!(fs::read_to_string(env.path("out/second")).expect("done"), "plain here\n");
    assert_eq!(fs::read_to_string(env.path("out/file")).expect("done"), "one plain\n");
    let report = env.report();
    let opened = crate::support::local_run::events(&report, "run_opened");
    assert_eq!(opened[0]["plan"], plan.as_str(), "{report:#}");
    assert_eq!(opened[0]["origin"]["runbook"], env.path("book.yaml").display().to_string());
    // what is given beside a plan could only be meant for another one
    env.refloat(&["run", "book.yaml", "--plan", "plan.json"]).is(2, "cannot be used with");
    env.refloat(&["run", "--plan", "plan.json", "-i", "inventory.yaml"]).is(2, "cannot be used with");
    env.refloat(&["run"]).is(2, "<RUNBOOK>");
    let said = env.refloat(&["run", "--plan", "plan.json", "-p", "word=rich"]);
    said.is(2, "-p word: only secrets can be set for a saved plan");
    said.is(2, "refloat plan ");
}

#[test]
fn the_same_is_the_same_plan_wherever_it_is_made() {
    let ssh = "hosts: { a: { connect: { via: local, ssh_config: ssh_config } } }";
    let other = |env: &LocalRun| {
        edit(env, "inventory.yaml", "hosts: { a: { connect: { via: local } } }", ssh);
        let book = fs::read_to_string(env.path("book.yaml")).expect("a file");
        // the steps of each fixture write to its own folder
        fs::write(env.path("book.yaml"), book.replace(&env.path("out").display().to_string(), "/out")).expect("a file");
    };
    let envs = [env(), env()];
    envs.iter().for_each(other);
    let plans = envs.each_ref().map(|env| planned(env, &[]));
    assert_eq!(plans[0], plans[1]);
    let whole = envs[0].path("book.yaml").display().to_string();
    let inventory = envs[0].path("inventory.yaml").display().to_string();
    envs[1].refloat(&["plan", &whole, "-i", &inventory]).is(0, &format!("plan {}", &plans[0][..8]));
}

#[test]
fn comments_and_what_nothing_uses_are_no_drift() {
    let env = env();
    let plan = planned(&env, &[]);
    edit(&env, "book.yaml", "  - { id: look", "  # a comment\n  - { title: Look, id: look");
    edit(&env, "book.yaml", "title: The second", "why: nobody knows");
    edit(&env, "book.yaml", "default: 1 }", "default: 2 }");
    edit(&env, "inventory.yaml", "hosts: {", "vars: { other: 1 }\nhosts: { b: { address: 192.0.2.7 },");
    // the environment is not what it is made of
    let run = env
        .command(&["run", "--plan", "plan.json", "--confirm", &format!("plain@{plan}")])
        .env("SPARE", "much")
        .output();
    CommandOutput::of(&run.expect("the program starts")).is(0, "");
    assert!(env.out("second"));
}

#[test]
fn drift_is_shown_and_nothing_is_begun() {
    for (file, from, to, words) in [
        (
            "book.yaml",
            "{{vars.place}} >>",
            "{{vars.place}} there >>",
            "  step second\n    - run: echo plain here >> OUT/second\n    + run: echo plain here there >> OUT/second\n",
        ),
        ("book.yaml", "default: here", "default: there", "    + run: echo plain there >> OUT/second\n"),
        (
            "book.yaml",
            "  - { id: agree, confirm: { message: 'go on, {{params.spare}}?', type: '{{params.word}}' } }\n",
            "",
            "  step agree (it is gone)\n",
        ),
        (
            "book.yaml",
            "eq params.word \"plain\"",
            "ne params.word \"plain\"",
            "  step look\n    - when: true\n    + when: false\n",
        ),
        (
            "templates/t.hbs",
            "one",
            "two",
            "  step write\n    - file.template: one plain\n    + file.template: two plain\n",
        ),
        ("inventory.yaml", "via: local", "via: local, path: /bin", "  how a is reached\n    + connect.path: /bin\n"),
        (
            "inventory.yaml",
            "via: local }",
            "via: local }, vars: { place: far }",
            "    + run: echo plain far >> OUT/second\n",
        ),
    ] {
        let env = env();
        let plan = planned(&env, &["-p", "word=plain"]);
        edit(&env, file, from, to);
        let said = run(&env, &plan, &[]);
        said.is(
            4,
            &format!("plan {} is out of date: its files would now do something else; nothing was started", &plan[..8]),
        );
        said.is(4, &words.replace("OUT", &env.path("out").display().to_string()));
        let again = format!(
            "refloat plan {} -i {} -p word=plain --out plan.json",
            env.path("book.yaml").display(),
            env.path("inventory.yaml").display()
        );
        said.is(4, &again);
        nothing_was_begun(&env);
        // it does what it says: another plan, which is carried out, and the answer for the old one is not for it
        let new = planned(&env, &["-p", "word=plain"]);
        said.is(4, &format!("--confirm VALUE@{}.", &new[..8]));
        run(&env, &plan, &[]).is(4, &format!("--confirm is for plan {}", &plan[..8]));
        run(&env, &new, &[]).is(0, "");
    }
    let env = env();
    let plan = planned(&env, &[]);
    edit(&env, "book.yaml", "run: echo", "runn: echo");
    let said = run(&env, &plan, &[]);
    said.is(4, "runn");
    said.is(4, "can no longer be rebuilt from its files; nothing was started");
    nothing_was_begun(&env);
}

#[test]
fn a_part_drifts_in_its_own_names() {
    let part = "runbook: test/part\nrisk: reversible\nparams: { name: { type: string } }\nvars: { place: { type: string, default: x } }\n\
        steps: [ { id: in, hosts: a, run: 'echo {{params.name}} {{vars.place}} > OUT/part' } ]\n";
    let env = with("", "\n  - { id: outer, use: { runbook: test/part, params: { name: me } } }\n");
    fs::create_dir(env.path("test")).expect("a folder");
    let part = part.replace("OUT", &env.path("out").display().to_string());
    fs::write(env.path("test/part.yaml"), part).expect("a file");
    let plan = planned(&env, &[]);
    edit(&env, "test/part.yaml", "risk", "# a comment\nrisk");
    run(&env, &plan, &[]).is(0, "");
    assert_eq!(fs::read_to_string(env.path("out/part")).expect("done"), "me x\n");
    edit(&env, "test/part.yaml", "default: x", "default: y");
    run(&env, &plan, &[]).is(4, "  step outer/in\n    - run: echo me x >");
    edit(&env, "test/part.yaml", "default: y", "default: x");
    edit(&env, "book.yaml", "name: me", "name: you");
    run(&env, &plan, &[]).is(4, "    + run: echo you x >");
}

#[test]
fn a_plan_that_was_made_elsewhere_is_carried_out_as_it_stands() {
    for gone in ["book.yaml", "inventory.yaml"] {
        let env = env();
        let plan = planned(&env, &[]);
        fs::remove_file(env.path(gone)).expect("removed");
        fs::remove_dir_all(env.path("templates")).expect("removed");
        let said = run(&env, &plan, &["--output", "json"]);
        assert_eq!(said.code, Some(0), "{said:?}");
        assert!(said.out.lines().all(|line| serde_json::from_str::<Value>(line).is_ok()), "{said:?}");
        let gone = env.path(gone).display().to_string();
        run(&env, &plan, &[]).is(0, &format!("Cannot read {gone}, so the plan is used as saved"));
        assert_eq!(fs::read_to_string(env.path("out/second")).expect("done"), "plain here\nplain here\n");
    }
}

#[test]
fn a_file_that_is_not_what_was_written_is_no_plan() {
    let env = env();
    let plan = planned(&env, &[]);
    let whole = fs::read_to_string(env.path("plan.json")).expect("a plan");
    let damaged = "its digest does not match";
    for (from, to, words) in [
        ("echo {{params.word}}", "echo pwned {{params.word}}", damaged),
        ("\"via\": \"local\"", "\"via\": \"ssh\"", damaged),
        ("book.yaml\"", "look.yaml\"", damaged),
        ("\"SPARE\": null", "\"SPARE\": \"much\"", damaged),
        (&plan[..8], "00000000", damaged),
        ("\"via\": \"local\"", "\"via\": \"local\", \"more\": 1", damaged),
        ("\"params\"", "\"parans\"", damaged),
        (
            "\"refloat_plan\": 1",
            "\"refloat_plan\": 2",
            "in a format that this version cannot read; make the plan again",
        ),
        ("\"version\": 5", "\"version\": 1", "in a format that this version cannot read; make the plan again"),
        ("refloat_plan", "refloat", "not a plan of refloat"),
        ("}", "", "not a plan of refloat, or truncated"),
    ] {
        fs::write(env.path("plan.json"), &whole).expect("a file");
        edit(&env, "plan.json", from, to);
        let said = run(&env, &plan, &[]);
        said.is(3, "cannot use plan plan.json: ");
        said.is(3, words);
    }
    fs::remove_file(env.path("plan.json")).expect("removed");
    run(&env, &plan, &[]).is(3, "cannot use plan plan.json: No such file");
    nothing_was_begun(&env);
}

#[test]
fn only_a_plan_is_replaced() {
    let env = env();
    let first = planned(&env, &[]);
    let second = planned(&env, &["-p", "word=rich"]);
    assert_ne!(first, second);
    fs::write(env.path("plan.json"), "{}").expect("a file");
    env.refloat(&PLAN).is(4, "plan.json exists and is not a saved plan; choose another file");
    assert_eq!(fs::read_to_string(env.path("plan.json")).expect("left"), "{}");
    fs::remove_file(env.path("plan.json")).expect("removed");
    planned(&env, &[]);
    fs::rename(env.path("plan.json"), env.path("kept.json")).expect("renamed");
    std::os::unix::fs::symlink("kept.json", env.path("plan.json")).expect("a link");
    env.refloat(&PLAN).is(4, "plan.json exists and is not a saved plan");
    let words = ["plan", "book.yaml", "-i", "inventory.yaml", "--out", "nowhere/plan.json"];
    env.refloat(&words).is(4, "cannot write nowhere/plan.json");
    let left =
        fs::read_dir(env.path("")).expect("a folder").filter_map(|entry| entry.ok()?.file_name().into_string().ok());
    let left: Vec<String> = left.filter(|name| name.starts_with(".tmp")).collect();
    assert!(left.is_empty(), "{left:?}");
}

#[test]
fn a_destructive_plan_is_a_file_that_nobody_else_can_write() {
    let env = env();
    edit(&env, "book.yaml", "risk: reversible", "risk: destructive");
    let plan = planned(&env, &[]);
    let mode = |mode| fs::set_permissions(env.path("plan.json"), Permissions::from_mode(mode)).expect("set");
    mode(0o606);
    run(&env, &plan, &[]).is(4, "plan.json is writable by all users; destructive runs refuse it");
    mode(0o600);
    env.refloat(&["run", "--plan", "plan.json", "--confirm", "plain@00000000"]).is(4, "--confirm is for plan 00000000");
    nothing_was_begun(&env);
    let said = env.refloat(&["run", "--plan", "plan.json", "--yes"]);
    said.is(1, &format!("answer with --confirm 'plain@{}'", &plan[..8]));
    assert!(!env.out("second"));
    run(&env, &plan, &[]).is(0, "");
    assert!(env.out("second"));
}

const SECRETS: &str = "params:
  by_hand: { type: secret }
  by_env: { type: secret, env: BY_ENV }
  by_file: { type: secret, from: { file: FILE } }
  by_program: { type: secret, from: { command: [ sh, -c, 'echo x >> COUNT; echo of-a-program' ] } }
vars: { of_host: { type: secret } }
";

const SHOWS: &str = "
  - id: second
    hosts: a
    env: { H: '{{params.by_hand}}', E: '{{params.by_env}}', F: '{{params.by_file}}', P: '{{params.by_program}}', V: '{{vars.of_host}}' }
    run: echo $H $E $F $P $V >> OUT/second
";

#[test]
fn secrets_are_not_in_it_and_are_fetched_again() {
    let env = with(SECRETS, SHOWS);
    edit(&env, "book.yaml", "FILE", &env.path("secret").display().to_string());
    edit(&env, "book.yaml", "COUNT", &env.path("count").display().to_string());
    fs::write(env.path("secret"), "of-a-file\n").expect("a file");
    edit(&env, "inventory.yaml", "via: local }", "via: local }, vars: { of_host: of-the-inventory }");
    let with = |words: &[&str], value: &str| env.command(words).env("BY_ENV", value).capture();
    with(&[&PLAN[..], &["-p", "by_hand=given-first"]].concat(), "of-the-first-shell").is(0, " to plan.json\n");
    assert!(!env.path("count").exists(), "a plan starts no program");
    let file = fs::read_to_string(env.path("plan.json")).expect("a plan");
    for secret in ["given-first", "of-the-first-shell", "of-a-file", "of-the-inventory", "BY_ENV\": "] {
        assert!(!file.contains(secret), "{secret}");
    }
    with(&["run", "--plan", "plan.json"], "of-a-shell").is(3, "the secret `by_hand` is not stored with the plan");
    let words = ["run", "--plan", "plan.json", "-p", "by_hand=given-now"];
    let said = with(&words, "of-a-shell");
    said.is(0, "");
    let done = || fs::read_to_string(env.path("out/second")).expect("done");
    assert_eq!(done(), "given-now of-a-shell of-a-file of-a-program of-the-inventory\n");
    assert_eq!(fs::read_to_string(env.path("count")).expect("asked"), "x\nx\n", "once for each run");
    // elsewhere there is no inventory to take them from
    fs::remove_file(env.path("inventory.yaml")).expect("removed");
    with(&words, "of-a-shell").is(3, "pass it again: -p a/of_host=…");
    with(&[&words[..], &["-p", "a/of_host=by-hand"]].concat(), "of-a-shell").is(0, "");
    assert!(done().ends_with("of-a-program by-hand\n"));
}

#[test]
fn a_plan_that_would_give_a_secret_away_is_not_written() {
    let env = with("params: { token: { type: secret } }\n", "\n  - { id: second, hosts: a, run: echo hunter2-x }\n");
    env.refloat(&[&PLAN[..], &["-p", "token=hunter2-x"]].concat()).is(4, "also appears elsewhere in the plan");
    assert!(!env.path("plan.json").exists());
}
