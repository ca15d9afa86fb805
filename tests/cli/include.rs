//! `include`: parts that share the names of a runbook.

use std::fs;
use std::process::Command;

use crate::support::{Capture as _, TestEnv};

const RUNBOOK: &str = r#"
runbook: doc/whole
risk: reversible
include: doc/settings
params: { word: { type: string, default: own } }
defaults: { env: { SECOND: own } }
steps:
  - { id: before, set: { mark: "!" } }
  - { include: doc/say, hosts: a-1 }
  - { id: go, confirm: { message: Go on? } }
  - { id: after, hosts: a-1, file: { path: "{{params.out}}", content: "{{outputs.say.said}}" } }
"#;
const SETTINGS: &str = "
part: doc/settings
params: { word: { type: string, default: part }, out: { type: path } }
defaults: { env: { FIRST: part, SECOND: part } }
";
const SAY: &str = r#"
part: doc/say
include: doc/settings
steps:
  - id: say
    gather: { said: { command: { script: say.sh, args: [ "{{params.word}}{{outputs.before.mark}}" ] } } }
"#;
const SAY_FILE: &str = "runbooks/doc/say.part.yaml";

fn project(runbook: &str) -> TestEnv {
    let env = TestEnv::with_runbook(runbook);
    env.write("runbooks/doc/settings.part.yaml", SETTINGS);
    env.write(SAY_FILE, SAY);
    env.write("runbooks/doc/say.sh", "echo \"$FIRST $SECOND $1\"\n");
    env
}

fn arguments(env: &TestEnv) -> String {
    format!("r.yaml -i i.yaml -p out={}", env.path("said").display())
}

#[test]
fn parts_share_names_and_the_runbook_wins() {
    let env = project(RUNBOOK);
    env.ends(0, "validate r.yaml runbooks");
    env.ends(0, &format!("run {} --yes", arguments(&env)));
    assert_eq!(env.read("said"), "part own own!");
    assert!(!env.ends(0, "runbooks").out.contains("doc/say"), "a part is no runbook");
}

#[test]
fn a_stored_plan_keeps_its_parts() {
    let env = project(RUNBOOK);
    env.ends(0, &format!("plan {} --out plan.json", arguments(&env)));
    assert!(env.read("plan.json").contains("outputs.before.mark"));
    env.write(SAY_FILE, &SAY.replace("{{params.word}}", "edited"));
    let said = env.refloat(&["run", "--plan", "plan.json", "--yes"]);
    assert!(said.all().contains("edited"), "the change is shown: {said:?}");
    assert!(!env.read("said").contains("edited"));
}

#[test]
fn mistakes_are_shown_in_the_part() {
    let env = project(RUNBOOK);
    env.write(SAY_FILE, &SAY.replace("params.word", "params.wrod"));
    let said = env.ends(3, "validate r.yaml").err;
    assert!(said.contains("say.part.yaml:6:") && said.contains("did you mean `word`"), "{said}");
    env.write(SAY_FILE, &SAY.replace("steps:", "stpes:"));
    assert!(env.ends(3, &format!("validate {SAY_FILE}")).err.contains("did you mean `steps`"));
}

#[test]
fn wrong_includes_say_what_to_write() {
    let include = "{ include: doc/say, hosts: a-1 }";
    for (old, new, words) in [
        (include, "{ include: doc/sya }", "no part `doc/sya`"),
        (include, "{ include: ../doc/say }", "no part `../doc/say`"),
        (include, "{ include: doc/say, hosts: a-1, when: false }", "give it to a group"),
        ("{ id: go, confirm: { message: Go on? } }", include, "included twice"),
        ("include: doc/settings", "include: doc/say", "where they belong among the steps"),
    ] {
        let said = project(&RUNBOOK.replace(old, new)).ends(3, "validate r.yaml").err;
        assert!(said.contains(words), "{new}: {said}");
    }
    let env = project(RUNBOOK);
    env.write(SAY_FILE, &format!("{SAY}  - include: doc/say\n"));
    assert!(env.ends(3, "validate r.yaml").err.contains("included twice"), "a circle");
    assert!(env.ends(3, &format!("plan {SAY_FILE} -i i.yaml")).err.contains("expected a runbook, found a part"));
}

#[test]
fn nothing_of_a_part_is_dropped_silently() {
    let refused = |includes: &str, files: &[(&str, &str)], words: &str| {
        let env = project(&RUNBOOK.replace("include: doc/settings", &format!("include: [ doc/settings, {includes} ]")));
        for (name, text) in files {
            env.write(name, text);
        }
        let said = env.ends(3, "validate r.yaml").err;
        assert!(said.contains(words), "{words}: {said}");
    };
    let other = [("runbooks/doc/other.part.yaml", "part: doc/other\nparams: { out: { type: secret } }\n")];
    refused("doc/other", &other, "two parts declare `out`");
    let own = [("runbooks/raft/pods.part.yaml", "part: raft/pods\n")];
    refused("raft/copies, raft/pods", &own, "two files are the part");

    let write = |id: &str| format!("  - {{ id: {id}, hosts: a-1, file: {{ path: /x, template: x.hbs }} }}\n");
    let env = project(&format!("{RUNBOOK}{}", write("outer")));
    env.write(SAY_FILE, &format!("{SAY}{}", write("inner")));
    env.write("templates/x.hbs", "outer");
    env.ends(0, "validate r.yaml");
    env.write("runbooks/doc/templates/x.hbs", "inner");
    assert!(env.ends(3, "validate r.yaml").err.contains("two files `x.hbs`"));
}

#[test]
fn parts_and_scripts_may_lie_in_folders_below_their_area() {
    let env = project(RUNBOOK);
    let says = |words: &str| {
        env.ends(0, &format!("run {} --yes", arguments(&env)));
        assert_eq!(env.read("said"), words);
    };
    env.mkdir("runbooks/doc/parts");
    fs::rename(env.path(SAY_FILE), env.path("runbooks/doc/parts/say.part.yaml")).expect("a part");
    env.write("runbooks/doc/scripts/say.sh", "echo below\n");
    says("part own own!");
    fs::remove_file(env.path("runbooks/doc/say.sh")).expect("a script");
    says("below");
    env.write(SAY_FILE, &SAY.replace("{ script: say.sh,", "{ script: flat.sh,"));
    env.write("runbooks/doc/scripts/flat.sh", "echo flat\n");
    says("flat");
}

/// A project whose part `doc/say` has these needs.
fn needing(runbook: &str, needs: &str) -> TestEnv {
    let env = project(runbook);
    env.write(SAY_FILE, &SAY.replace("steps:", &format!("needs: {needs}\nsteps:")));
    env
}

#[test]
fn needs_are_met_by_the_runbook_and_its_other_parts() {
    let nested = "  - { id: outer, steps: [ { id: inner, pick: { picked: { from: a-1 } } } ] }\n  - { id: before,";
    let runbook = RUNBOOK.replace("  - { id: before,", nested).replace("defaults:", "targets: { web: a-1 }\ndefaults:");
    let needs =
        "{ parts: [ doc/settings ], steps: [ before, inner ], params: [ word, out ], targets: [ web, picked ] }";
    needing(&runbook, needs).ends(0, "validate r.yaml");
}

#[test]
fn an_unmet_need_is_one_error_at_the_include() {
    for (needs, words) in [
        ("{ steps: [ look ] }", "the part `doc/say` needs a step `look`"),
        ("{ params: [ size ] }", "the part `doc/say` needs a param `size`"),
        ("{ targets: [ web ] }", "the part `doc/say` needs a target `web`"),
        ("{ parts: [ doc/other ] }", "the part `doc/say` needs the part `doc/other`"),
    ] {
        // without the step `before`, the part has a mistake of its own
        let said = needing(&RUNBOOK.replace("id: before", "id: first"), needs).ends(3, "validate r.yaml").err;
        assert!(said.contains(words) && said.contains("r.yaml:9:") && said.contains("1 error"), "{said}");
    }
    needing(RUNBOOK, "{ step: [ before ] }").ends(3, "validate r.yaml").is(3, "did you mean `steps`");
}

#[test]
fn a_private_part_is_refused_until_it_is_copied() {
    let env = TestEnv::with_runbook("runbook: a/b\nrisk: destructive\nsteps: [ { include: raft/give-up } ]\n");
    env.ends(3, "validate r.yaml").is(3, "`raft/give-up` is private");
    env.ends(0, "runbooks copy consul/quorum-loss");
    assert_eq!(env.ends(0, "validate consul/quorum-loss").err, "");
}

#[test]
fn a_bundle_keeps_changed_and_built_in_parts_apart() {
    let env = TestEnv::with_runbook("");
    env.write("runbooks/consul/late-fence.part.yaml", "part: consul/late-fence\nsteps: [ { id: own, note: Ours. } ]\n");
    env.write(
        "runbooks/doc/own.yaml",
        "runbook: doc/own\nrisk: read-only\nsteps: [ { include: consul/late-fence } ]\n",
    );
    env.write("small", "#!/bin/sh\n");
    env.ends(0, "bundle b.tar.gz -i i.yaml --binary small");
    assert!(Command::new("tar").args(["xzf", "b.tar.gz"]).current_dir(env.root()).capture().success());
    let said = env.command(&["validate", "doc/own", "consul/quorum-loss"]).current_dir(env.path("refloat")).capture();
    assert!(said.success(), "{said:?}");
    assert!(env.path("refloat/built-in/runbooks/consul/quorum-loss.yaml").exists());
}
