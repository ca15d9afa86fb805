//! Tab in a real bash, the manual in the program, and the schemas for editors.

use std::path::Path;

use crate::support::{Capture as _, TestEnv, manual};

/// The words that bash offers for a line with the cursor at its end.
fn tab(env: &TestEnv, line: &str) -> Vec<String> {
    let script = r#"eval "$("$0" completions bash)"
        COMP_LINE=$1 COMP_POINT=${#1}
        read -ra COMP_WORDS <<<"$1"
        [[ $1 != *' ' ]] || COMP_WORDS+=('')
        COMP_CWORD=$((${#COMP_WORDS[@]} - 1))
        refloat() { "$0" "$@"; }
        _refloat_names refloat "${COMP_WORDS[-1]}" "${COMP_WORDS[-2]}"
        printf '%s\n' "${COMPREPLY[@]}""#;
    let said = env.program("bash", &["-c", script, TestEnv::bin(), line]).capture();
    said.out.lines().map(str::to_owned).collect()
}

#[test]
fn tab_completes_runbooks_params_and_runs() {
    let env = TestEnv::with_runbook("");
    env.write(
        "runbooks/web/greet.yaml",
        "runbook: web/greet\nrisk: read-only\nsteps: [ { id: hello, note: Hello } ]\n",
    );
    env.ends(0, "run web/greet");
    let run: serde_json::Value = serde_json::from_str(&env.ends(0, "report --format json").out).expect("JSON");
    for (line, offered) in [
        ("refloat run web/g", "web/greet"),
        ("refloat check -i hosts consul/quo", "consul/quorum-loss"),
        ("refloat run consul/quorum-loss -p lo", "lost="),
        ("refloat --state state report ", run["run"].as_str().expect("an ID")),
        ("refloat diagnose va", "vault"),
        ("refloat help writ", "writing-runbooks"),
        ("refloat diagn", "diagnose"),
        ("refloat run --takeo", "--takeover"),
    ] {
        assert_eq!(tab(&env, line), [offered], "{line}");
    }
    assert!(!tab(&env, "refloat run consul/quorum-loss -p lost=").concat().contains("lost="), "the name only once");
}

#[test]
fn help_prints_the_manual() {
    let env = TestEnv::new();
    let page = |name: &str| std::fs::read_to_string(manual::root().join("docs").join(name)).expect("a page");
    assert_eq!(env.ends(0, "help language").out, page("language.md"));
    assert_eq!(env.ends(0, "help diagnose.md#corrupt-files").out, page("diagnose.md"));
    env.ends(0, "help diagnose").is(0, "Usage: refloat diagnose");
    env.ends(0, "help topics").is(0, "assistants");
    env.ends(2, "help langauge").is(2, "did you mean `language`?");
}

#[test]
fn new_files_point_to_their_schemas() {
    let env = TestEnv::new();
    env.ends(0, "new web/restart");
    for (file, key) in [("restart.yaml", "runbook"), ("restart.test.yaml", "cases"), ("restart.drill.yaml", "faults")] {
        let text = env.read(&format!("runbooks/web/{file}"));
        let schema =
            text.lines().next().and_then(|line| line.strip_prefix("# yaml-language-server: $schema=")).expect(&text);
        let schema = env.read(&Path::new("runbooks/web").join(schema).display().to_string());
        assert!(
            serde_json::from_str::<serde_json::Value>(&schema).expect("JSON")["properties"][key].is_object(),
            "{file}"
        );
    }
}
