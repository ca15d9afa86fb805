//! `-p @FILE`.

use std::fs;

use super::{env, has, mark, run};
use crate::support::TestEnv;

const SECRET: &str = "s3cret-of-the-file";

fn book() -> TestEnv {
    let head = "params:
  release: { type: string, default: none }
  count: { type: int, default: 1 }
  names: { type: list, default: [] }
  db: { type: map, default: { port: 0 } }
  lost: { type: hosts, default: a-1 }
  token: { type: secret, optional: true }";
    let line = "{{host.name}} {{params.release}} {{params.count}} {{len(params.names)}} {{params.db.port}}";
    env(head, &[&mark("id: a, hosts: lost, env: { T: '{{params.token}}' }", line)])
}

#[test]
fn a_file_sets_params_however_it_is_saved() {
    const YAML: &str = "# a comment\nrelease: 1.10\ncount: 2\nnames: [ 'a,b', c ]\ndb:\n  port: 5\nlost: [ a-2 ]\n";
    const JSON: &str = "{\n\t\"release\": \"1.10\", \"count\":2,\n\t\"names\":[\"\\ud83d\\ude00\",\"a\\/b\"], \"db\":{\"port\":5},\"lost\":\"a-2\"}";
    let env = book();
    let windows = format!("\u{feff}{}", YAML.replace('\n', "\r\n"));
    let utf16 = windows.encode_utf16().flat_map(u16::to_le_bytes).collect();
    for saved in [YAML.into(), JSON.into(), windows.into_bytes(), utf16] {
        fs::write(env.path("p"), saved).expect("a file");
        has(&env.ends(0, "plan r.yaml -i i.yaml -p @p").out, &["a-2 1.10 2 2 5"]);
    }
    for verb in ["check", "show"] {
        env.ends(0, &format!("{verb} r.yaml -i i.yaml -p @p"));
    }
    env.ends(0, "plan r.yaml -i i.yaml -p @p --out plan.json");
    env.ends(0, "run --plan plan.json");
    assert_eq!(env.read("marks"), "a-2 1.10 2 2 5\n");
}

#[test]
fn the_later_param_wins() {
    let env = book();
    env.write("one", "release: one\ncount: 2\n");
    env.write("two", "release: two\ncount: null\n");
    assert_eq!(run(&env, "-p @one -p release=typed"), ["a-1 typed 2 0 0"]);
    assert_eq!(run(&env, "-p release=typed -p @one -p @two"), ["a-1 two 1 0 0"]);
    has(&env.ends(2, "plan r.yaml -i i.yaml -p @one -p count=1 -p count=2").err, &["-p number 2 and number 3"]);
}

#[test]
fn errors_have_their_line_and_no_secret() {
    let env = book();
    for (text, code, words) in [
        ("token: SECRET\ncount: many\n", 3, "p.yaml:2:1"),
        ("{ \"token\": \"SECRET\", \"count\": 1.5 }", 3, "expected a whole number"),
        ("\ntokn: SECRET\n", 3, "p.yaml:2:1"),
        ("release: [ a ]\ntoken: SECRET\n", 3, "expected a string, found a list"),
        ("count: 1\ntoken: *SECRET\n", 2, "line 2"),
        ("token: SECRET\ntoken: SECRET\n", 2, "line 2 sets the same param as line 1"),
        ("token=SECRET\n", 2, "expected a map of params"),
    ] {
        env.write("p.yaml", &text.replace("SECRET", SECRET));
        let said = env.ends(code, "plan r.yaml -i i.yaml -p @p.yaml").all();
        has(&said, &[words]);
        assert!(!said.contains(SECRET), "{said}");
    }
    has(&env.ends(2, "plan r.yaml -i i.yaml -p @missing").err, &["@missing", "cannot read the file"]);
    has(&env.ends(2, "plan r.yaml -i i.yaml -p @/dev/zero").err, &["larger than 4 MiB"]);
}

#[test]
fn the_same_file_resumes_the_run_and_its_secret_is_not_kept() {
    let head = "params: { token: { type: secret }, lost: { type: hosts }, db: { type: map } }";
    let step = "{ id: go, hosts: lost, env: { T: '{{params.token}}' }, run: 'echo $T; test -e \"$HOME/go\"', undo: none, why: x }";
    let env = env(head, &[step]);
    env.write("p.yaml", &format!("token: {SECRET}\nlost: [ a-1 ]\ndb: {{ port: 5 }}\n"));
    let failed = env.ends(1, "run r.yaml -i i.yaml -p @p.yaml").all();
    env.write("go", "");
    env.ends(3, "resume @1 --retry-failed");
    env.ends(0, "resume @1 --retry-failed -p @p.yaml");
    assert!(!(failed + &env.ends(0, "report @1 --output json").out).contains(SECRET));
}
