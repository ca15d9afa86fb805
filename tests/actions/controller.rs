//! Commands on the controller: the project's folder, and no inventory.

use crate::support::TestEnv;

const BOOK: &str = "runbook: tools/here
risk: reversible
steps:
  - { id: look, hosts: controller, require: { command: test -e marker } }
  - { id: top, hosts: controller, run: [ ./tool.sh, top ], undo: [ { run: rm top } ] }
  - { id: below, hosts: controller, cwd: sub, run: ../tool.sh below, undo: [ { run: rm below } ] }
";

/// A project; refloat starts in another folder.
fn project() -> TestEnv {
    let env = TestEnv::local().with_cwd("out");
    env.write("ops/runbooks/tools/here.yaml", BOOK);
    env.write("ops/marker", "");
    env.write("ops/tool.sh", "#!/bin/sh\ntouch \"$1\"\n");
    env.chmod("ops/tool.sh", 0o755);
    env.mkdir("ops/sub");
    env
}

#[test]
fn commands_run_in_the_projects_folder_without_an_inventory() {
    let env = project();
    let made = || ["ops/top", "ops/sub/below"].map(|name| env.path(name).exists());
    env.ends(0, "plan ../ops/runbooks/tools/here.yaml --out saved.plan");
    env.ends(0, "check ../ops/runbooks");
    assert_eq!(made(), [false; 2]);
    for line in ["run ../ops/runbooks/tools/here.yaml", "run --plan saved.plan"] {
        env.ends(0, line);
        assert_eq!(made(), [true; 2]);
        env.ends(0, "undo @1 --yes");
        assert_eq!(made(), [false; 2]);
    }
}

#[test]
fn a_test_needs_no_inventory() {
    let env = project();
    let world = "world: { controller: { commands: { '*': {} } } }";
    env.write(
        "ops/runbooks/tools/here.test.yaml",
        &format!("test: tools/here\n{world}\ncases: [ {{ name: it runs }} ]\n"),
    );
    env.ends(0, "test ../ops/runbooks/tools/here.test.yaml");
}

#[test]
fn other_hosts_need_an_inventory_and_an_absolute_cwd() {
    let env = project();
    for hosts in ["web", "all"] {
        env.write("out/b.yaml", &BOOK.replace("look, hosts: controller", &format!("look, hosts: {hosts}")));
        for verb in ["run", "check", "plan"] {
            env.ends(2, &format!("{verb} b.yaml")).is(2, "no inventory");
        }
    }
    env.write("out/b.yaml", &BOOK.replace("below, hosts: controller", "below, hosts: web"));
    env.ends(3, "validate b.yaml").is(3, "not an absolute path");
}
