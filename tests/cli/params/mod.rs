//! Params: their sources, and the settings that they control.

mod files;
mod hosts;
mod lists;
mod maps;
mod settings;

use crate::support::TestEnv;

/// A step that writes a line on each of its hosts, to the one file `marks`.
fn mark(keys: &str, line: &str) -> String {
    format!("{{ {keys}, run: 'echo {line} >>\"$MARKS\"', undo: none, why: a test }}")
}

/// The runbook `r.yaml` with this head and these steps. The group `pair` has the hosts `a-1` and `a-2`.
fn env(head: &str, steps: &[&str]) -> TestEnv {
    let env = TestEnv::with_runbook("");
    write(&env, "r.yaml", "test/params", head, steps);
    env
}

fn write(env: &TestEnv, file: &str, name: &str, head: &str, steps: &[&str]) {
    let text = format!("runbook: {name}\nrisk: reversible\n{head}\nsteps:\n  - {}\n", steps.join("\n  - "));
    env.write(file, &text.replace("$MARKS", &env.path("marks").display().to_string()));
}

/// The lines of `marks` after a run with these flags.
fn run(env: &TestEnv, flags: &str) -> Vec<String> {
    env.write("marks", "");
    env.ends(0, format!("run r.yaml -i i.yaml {flags}").trim_end());
    env.read("marks").lines().map(str::to_owned).collect()
}

#[track_caller]
fn has(text: &str, parts: &[&str]) {
    // diagnostics are wrapped
    let flat = text.split_whitespace().collect::<Vec<_>>().join(" ");
    for part in parts {
        assert!(flat.contains(part), "no {part:?} in\n{text}");
    }
}
