//! An empty value never widens a deletion, whichever way it takes into the command.

use crate::support::TestEnv;

const HEAD: &str = "runbook: web/clean
risk: reversible
vars: { old: { type: path, default: 'HERE/releases/{{outputs.see.old}}' } }
defaults: { hosts: a-1 }
steps:
  - { id: see, gather: { old: { read: HERE/answer } } }
  - { id: build, set: { old: 'HERE/releases/{{outputs.see.old}}', again: '{{vars.old}}/' } }
";

const PART: &str = "runbook: web/delete
risk: reversible
params: { folder: { type: path } }
steps: [ { id: delete, hosts: a-1, run: 'rm -rf {{params.folder}}' } ]
";

/// Runs a step beside the releases `1` and `2`, and returns which of them are left.
fn left(step: &str, answer: &str, code: i32) -> [bool; 2] {
    let env = TestEnv::with_runbook("");
    let book = format!("{HEAD}  - {{ id: clean, {step} }}\n").replace("HERE", &env.root().display().to_string());
    for (name, text) in [
        ("r.yaml", &*book),
        ("runbooks/web/delete.yaml", PART),
        ("answer", answer),
        ("releases/1/x", ""),
        ("releases/2/x", ""),
    ] {
        env.write(name, text);
    }
    env.ends(code, "run r.yaml -i i.yaml").is(code, if code == 0 { "" } else { "` is empty" });
    ["releases/1", "releases/2"].map(|name| env.path(name).exists())
}

#[test]
fn empty_value_is_refused_on_each_way_into_a_path() {
    for step in [
        "run: 'rm -rf HERE/releases/{{outputs.see.old}}'",
        "run: 'rm -rf {{outputs.build.old}}'",
        "run: 'rm -rf {{outputs.build.again}}'",
        "run: [ rm, -rf, '{{vars.old}}' ]",
        "run: 'rm -rf {{concat(\"HERE/releases/\", outputs.see.old)}}'",
        "run: 'old={{outputs.see.old}}; rm -rf HERE/releases/$old'",
        "env: { OLD: '{{outputs.see.old}}' }, run: 'rm -rf HERE/releases/\"$OLD\"'",
        "env: { OLD: '{{vars.old}}' }, run: 'rm -rf \"$OLD\"'",
        "use: { runbook: web/delete, params: { folder: 'HERE/releases/{{outputs.see.old}}' } }",
    ] {
        assert_eq!(left(step, "1", 0), [false, true], "{step}");
        assert_eq!(left(step, "", 4), [true, true], "{step}");
    }
}

#[test]
fn find_without_a_folder_is_refused() {
    let step = "cwd: HERE/releases, run: 'find {{words([outputs.see.old].minus([\"\"]))}} -mindepth 0 -delete'";
    assert_eq!(left(step, "1", 0), [false, true]);
    assert_eq!(left(step, "", 4), [true, true]);
}

#[test]
fn command_may_test_the_value_itself() {
    let step = "run: 'if [ -n \"{{outputs.see.old}}\" ]; then rm -rf {{vars.old}}; fi'";
    assert_eq!(left(step, "", 0), [true, true]);
}

#[test]
fn empty_value_is_refused_in_a_url_and_in_a_pattern() {
    for step in [
        "run: 'true s3://backups/{{outputs.see.old}}'",
        "env: { URL: 's3://backups/db-{{outputs.see.old}}' }, run: 'true \"$URL\"'",
        "run: [ 'true', -recurse, '{{outputs.see.old}}' ]",
        "run: 'true {{concat(\"logs-\", outputs.see.old, \"*\")}}'",
        "edit: { path: HERE/releases/1/x, matches: '^server {{outputs.see.old}}', state: absent }",
        "link: { path: HERE/current, to: 'releases/{{outputs.see.old}}' }",
        "copy: { from: HERE/answer, to: 'HERE/releases/{{outputs.see.old}}/y' }",
    ] {
        assert_eq!(left(step, "1", 0), [true, true], "{step}");
        assert_eq!(left(step, "", 4), [true, true], "{step}");
    }
}
