//! `libraries` of `refloat.yaml`: shared runbooks and parts have names, as the project's own have.

use std::fs;

use crate::support::{Capture as _, TestEnv};

const GREET: &str = "\
runbook: common/greet
risk: reversible
steps:
  - include: common/hello
  - { id: write, hosts: controller, file: { path: OUT/greeting, template: greeting.hbs } }
  - { id: script, hosts: controller, run: { script: greet.sh, args: [ OUT/script ] }, undo: none }
";

const OWN: &str = "\
runbook: web/own
risk: reversible
steps:
  - include: common/hello
  - { id: greet, use: { runbook: common/greet } }
  - { id: write, hosts: controller, file: { path: OUT/own, template: greeting.hbs } }
";

const PART: &str = "part: common/hello\nsteps: [ { id: hello, note: Hello from the part } ]\n";
const TEST: &str = "test: common/note\ncases: [ { name: it speaks, expect: { outcome: ok } } ]\n";

fn note(name: &str) -> String {
    format!("runbook: {name}\nrisk: read-only\nsteps: [ {{ id: say, note: said }} ]\n")
}

/// A project in the folder `team`, whose library is at `library`, with the area `common` at `area` in that.
fn project(library: &str, area: &str) -> TestEnv {
    let env = TestEnv::with_runbook("");
    let out = env.mkdir("out").display().to_string();
    let write = |name: &str, text: &str| env.write(&format!("team/{name}"), &text.replace("OUT", &out));
    write("refloat.yaml", &format!("libraries: [ {library} ]\n"));
    write("runbooks/web/own.yaml", OWN);
    write(&format!("{library}/templates/greeting.hbs"), "from the template\n");
    write(&format!("{library}/.github/workflows/ci.yaml"), "on: push\n");
    write(&format!("{library}/mkdocs.yaml"), "site_name: Common\n");
    for (name, text) in [
        ("greet.yaml", GREET),
        ("note.yaml", &note("common/note")),
        ("parts/hello.part.yaml", PART),
        ("scripts/greet.sh", "echo from the script >\"$1\"\n"),
        ("tests/note.test.yaml", TEST),
    ] {
        write(&format!("{library}/{area}/{name}"), text);
    }
    let team = env.path("team").display().to_string();
    env.with_cwd(&team)
}

#[test]
fn every_verb_finds_a_library() {
    for (library, area) in [
        ("../shared", "runbooks/common"),
        ("vendor/shared", "common"),
        ("runbooks/shared", "runbooks/common"),
        ("../elsewhere/common", "."),
    ] {
        let env = project(library, area);
        let valid = env.ends(0, "validate").out;
        assert_eq!(valid.matches("greet.yaml: valid").count(), 1, "{library}: {valid}");
        assert!(env.ends(0, "runbooks").out.contains("common/greet"), "{library}");
        assert!(env.ends(0, "show common/greet").out.contains("common/greet"), "{library}");
        assert!(env.ends(0, "test").out.contains("it speaks"), "{library}");
        assert!(env.ends(0, "test common/note").out.contains("it speaks"), "{library}");
        assert!(env.ends(0, "check -i ../i.yaml").out.contains("common/greet"), "{library}");
        let ran = env.ends(0, "run web/own -i ../i.yaml");
        assert!(format!("{}{}", ran.out, ran.err).contains("Hello from the part"), "{library}");
        let written = ["greeting", "own", "script"].map(|name| env.read(&format!("out/{name}")));
        assert_eq!(written, ["from the template\n", "from the template\n", "from the script\n"], "{library}");
        let below = env.path("team/runbooks/web").display().to_string();
        let env = env.with_cwd(&below);
        let outside = "run ../team/runbooks/web/own.yaml -i ../i.yaml";
        env.ends(0, "run common/note");
        let out = env.path("out").display().to_string();
        env.with_cwd(&out).ends(0, outside);
    }
}

#[test]
fn drill_finds_the_kit_of_a_library() {
    let env = project("../shared", "runbooks/common");
    env.write("shared/runbooks/kits/tiny/kit.yaml", "kit: tiny\ndescription: Nothing\n");
    let drill = "drill: common/note\nrunbook: common/note\nlab: { kit: tiny, hosts: { one: {} } }\nfaults: []\nexpect: { outcome: ok }\n";
    env.write("team/runbooks/web/note.drill.yaml", drill);
    env.ends(0, "validate runbooks/web/note.drill.yaml");
    env.write("team/runbooks/web/note.drill.yaml", &drill.replace("tiny", "tinny"));
    assert!(env.ends(3, "validate runbooks/web/note.drill.yaml").err.contains("`tiny`"));
}

#[test]
fn clash_names_both_files() {
    let kit = "kit: tiny\ndescription: Nothing\n";
    for (file, text, shared, refused) in [
        ("runbooks/common/note.yaml", &*note("common/note"), "note.yaml", "run common/note"),
        ("runbooks/common/hello.part.yaml", PART, "parts/hello.part.yaml", "run web/own -i ../i.yaml"),
        ("runbooks/other.yaml", &note("common/note"), "note.yaml", "runbooks"),
        ("second/common/note.yaml", &note("common/note"), "note.yaml", "show common/note"),
        ("runbooks/kits/tiny/kit.yaml", kit, "kits/tiny/kit.yaml", "test"),
    ] {
        let env = project("../shared", "runbooks/common");
        env.write("team/refloat.yaml", "libraries: [ ../shared, second, ./../shared/ ]\n");
        env.write("team/second/db/other.yaml", &note("db/other"));
        env.write("shared/runbooks/kits/tiny/kit.yaml", kit);
        env.ends(0, "validate");
        env.write(&format!("team/{file}"), text);
        for line in ["validate", refused] {
            let said = env.ends(3, line).err.replace(['\n', ' ', '│'], "");
            assert!(said.contains(file) && said.contains(shared) && said.contains("../shared/"), "{line}: {said}");
        }
        env.ends(0, "run db/other");
    }
}

#[test]
fn template_of_two_libraries_clashes_only_for_others() {
    let env = project("../shared", "runbooks/common");
    env.write("team/refloat.yaml", "libraries: [ second, ../shared ]\n");
    env.write("team/second/templates/greeting.hbs", "another\n");
    assert!(env.ends(3, "run web/own -i ../i.yaml").err.contains("second/templates/greeting.hbs"));
    env.write("team/templates/greeting.hbs", "ours\n");
    env.ends(0, "run web/own -i ../i.yaml");
    assert_eq!([env.read("out/greeting"), env.read("out/own")], ["from the template\n", "ours\n"]);
}

#[test]
fn missing_library_says_what_to_do() {
    let env = project("vendor/shared", "common");
    env.write("team/runbooks/web/note.yaml", &note("web/note"));
    fs::remove_dir_all(env.path("team/vendor/shared")).expect("removed");
    for fault in ["is missing", "has no runbook and no part"] {
        for (code, line) in [
            (3, "validate"),
            (3, "runbooks"),
            (3, "check -i ../i.yaml"),
            (3, "test"),
            (3, "run common/note"),
            (3, "run web/own -i ../i.yaml"),
            (0, "run web/note"),
        ] {
            let said = env.ends(code, line).err.split_whitespace().collect::<Vec<_>>().join(" ");
            assert!(said.contains(&format!("the library vendor/shared {fault}")), "{line}: {said}");
            assert!(said.contains("git submodule update --init vendor/shared"), "{line}: {said}");
        }
        fs::create_dir_all(env.path("team/vendor/shared")).expect("an empty folder");
    }
    env.write("team/refloat.yaml", "libraries: { shared: vendor/shared }\n");
    assert!(env.ends(3, "runbooks").err.contains("cannot tell which libraries"));
}

#[test]
fn library_replaces_a_built_in_runbook() {
    let env = project("../shared", "runbooks/common");
    env.write("shared/runbooks/consul/quorum-loss.yaml", &note("consul/quorum-loss"));
    env.ends(0, "run consul/quorum-loss");
}

#[test]
fn bundle_has_the_libraries() {
    for (library, area) in [("../shared", "runbooks/common"), ("../elsewhere/common", "."), ("vendor/x", "common")] {
        let env = project(library, area);
        env.write("team/small", "#!/bin/sh\n");
        env.ends(0, "bundle ../b.tar.gz -i ../i.yaml --binary small");
        let far = tempfile::tempdir().expect("a folder");
        let bundle = env.path("b.tar.gz").display().to_string();
        let far = far.path().display().to_string();
        assert!(env.program("tar", &["xzf", &bundle, "-C", &far, "--strip-components=1"]).capture().success());
        let env = env.with_cwd(&far);
        env.ends(0, "runbooks");
        env.ends(0, "test common/note");
        env.ends(0, "run web/own -i inventory/inventory.yaml");
        assert_eq!(env.read("out/script"), "from the script\n", "{library}");
    }
}
