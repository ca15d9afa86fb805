//! Secrets, their parts and their encodings appear in no file and no output.

use std::fs;
use std::path::Path;

use crate::support::history::unpacked;
use crate::support::local_run::LocalRun;

const STEPS: &str = "
  - { id: wrapped, hosts: a, env: { T: '{{params.token}}' }, run: 'printf %s \"$T\" | base64' }
  - { id: part, hosts: a, env: { P: '{{last (split params.login \":\")}}' }, run: 'echo \"no login with $P\"' }
  - { id: each, hosts: a, for_each: 'split params.list \",\"', env: { P: '{{item}}' }, run: 'echo \"no key $P\"' }
  - { id: pin, set: { pin: '{{int (first (split params.pins \" \"))}}' } }
  - { id: told, hosts: a, run: 'echo pin {{outputs.pin.pin}}, port 5432 of db is open: true' }
  - { id: json, hosts: a, env: { J: '{{params.json}}' }, run: 'expr \"$J\" : \".*: .\\(.*\\).}\"' }
";

const SECRETS: [(&str, &str); 5] = [
    ("token", "tok_0123456789abcdefghijABCDEFGHIJklmnopqrstuvwxyzKLMNOPQRSTUVWXYZ42"),
    ("login", "db:5432:Pa55word-of-db"),
    ("list", "first-key,second-key"),
    ("pins", "83729104 true"),
    ("json", "{\"password\": \"hidden-in-json\"}"),
];

/// What must stand nowhere: parts, and a line of base64.
const HIDDEN: [&str; 6] = [
    "Pa55word-of-db",
    "first-key",
    "second-key",
    "83729104",
    "hidden-in-json",
    "dG9rXzAxMjM0NTY3ODlhYmNkZWZnaGlqQUJDREVG",
];

fn all_files(folder: &Path, text: &mut String) {
    for entry in fs::read_dir(folder).expect("a folder").flatten() {
        if entry.path().is_dir() {
            all_files(&entry.path(), text);
        } else {
            text.push_str(&String::from_utf8_lossy(&fs::read(entry.path()).expect("a file")));
        }
    }
}

#[test]
fn no_part_and_no_spelling_of_a_secret_is_written_or_shown() {
    let env = LocalRun::with(STEPS);
    let text = fs::read_to_string(env.path("book.yaml")).expect("a file");
    let params = SECRETS.map(|(name, _)| format!("  {name}: {{ type: secret }}\n")).concat();
    fs::write(env.path("book.yaml"), text.replace("steps:", &format!("params:\n{params}steps:"))).expect("a file");
    let given: Vec<String> = SECRETS.iter().map(|(name, value)| format!("{name}={value}")).collect();
    let given: Vec<&str> = given.iter().flat_map(|one| ["-p", one]).collect();
    let subject = [&["book.yaml", "-i", "inventory.yaml"], &given[..]].concat();
    let run = env.refloat(&[&["run"], &subject[..]].concat());
    run.is(0, "");
    let mut shown = run.out + &run.err;
    for args in [
        &[&["plan", "--out", "plan.json"], &subject[..]].concat()[..],
        &["report"],
        &["report", "--format", "json"],
        &["report", "--format", "markdown"],
        &["report", "--as-test"],
        &["runs", "--export", &env.id(), "run.refloat"],
    ] {
        let said = env.refloat(args);
        assert_eq!(said.code, Some(0), "{args:?}: {said:?}");
        shown += &said.out;
    }
    all_files(&env.path("state"), &mut shown);
    for file in ["plan.json", "run.refloat"] {
        shown += &fs::read_to_string(env.path(file)).expect("a file");
    }
    for hidden in HIDDEN {
        let found = shown.find(hidden).map(|at| shown[at.saturating_sub(80)..].chars().take(200).collect::<String>());
        assert_eq!(found, None, "{hidden}");
    }
    assert!(shown.contains("no login with [secret]") && shown.contains("pin [secret], port 5432 of db is open: true"));
}

#[test]
fn a_sensitive_answer_is_a_secret_in_later_steps() {
    let env = LocalRun::with(
        "
  - { id: token, sensitive: true, ask: { message: Token? } }
  - { id: uses, hosts: a, run: 'echo {{outputs.token.answer}} | tee OUT/got' }
",
    );
    let said = super::loops::answering(&env, &super::parallel::RUN, &["hunter22"]);
    said.is(0, "");
    assert_eq!(fs::read_to_string(env.path("out/got")).expect("a file"), "hunter22\n");
    assert!(!format!("{said:?}").contains("hunter22"), "{said:?}");
    unpacked(&env.path("state"));
    let found = env.program("grep", &["-rl", "hunter22", "state"]).output().expect("grep");
    assert_eq!(found.status.code(), Some(1), "{found:?}");
}
