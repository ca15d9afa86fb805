//! `refloat new`: the files of every pattern are valid and pass their test unchanged.

use std::fs;

use crate::support::lab::{consul, consul_program, namespaces, web};
use crate::support::terminal::Terminal;
use crate::support::{Capture as _, TestEnv};

const FILES: [&str; 3] = ["is-down.yaml", "is-down.test.yaml", "is-down.drill.yaml"];

/// The files that were written for the runbook `is-down` of an area.
fn written(env: &TestEnv, area: &str) -> [String; 3] {
    FILES.map(|name| fs::read_to_string(env.path("runbooks").join(area).join(name)).expect("written"))
}

#[test]
fn three_files_are_written_and_each_command_that_follows_works() {
    let env = TestEnv::with_runbook("");
    let said = env.ends(0, "new web/is-down").out;
    assert!(said.starts_with("wrote runbooks/web/is-down.yaml\nwrote runbooks/web/is-down.test.yaml\n"), "{said}");
    assert!(
        said.contains("\n  $EDITOR runbooks/web/is-down.yaml ") && said.contains("\n  refloat validate "),
        "{said}"
    );
    let [runbook, test, drill] = written(&env, "web");
    assert!(runbook.contains("\nrisk: reversible\n") && test.contains("\ntest: web/is-down\n"), "{runbook}\n{test}");
    assert!(drill.contains("\n    web-[1:2]: { groups: [ web ] }\n"), "{drill}");
    assert!(env.ends(0, "validate").out.contains("runbooks/web/is-down.drill.yaml: valid"));
    assert!(env.ends(0, "test web/is-down").out.contains("\n4 passed in "));
    assert!(env.ends(0, "show web/is-down").out.contains("May change the hosts of web."));
    let inventory =
        "inventory: here\nhosts: { web-1: { connect: { via: local } } }\ngroups: { web: { hosts: web-1 } }\n";
    env.write("i.yaml", inventory);
    let plan = env.ends(0, "plan web/is-down -i i.yaml").out;
    assert!(plan.contains("web restarted"), "{plan}");
}

#[test]
fn every_pattern_is_valid_without_a_warning_and_passes_its_test() {
    for pattern in ["restart", "fail-over", "roll-back", "disk-full", "quorum-loss"] {
        for names in ["", " --service api@1.service --hosts My_shop"] {
            let env = TestEnv::with_runbook("");
            // a runbook that is called as a pattern is made by it
            let named = if names.is_empty() { format!("web/{pattern}") } else { format!("web/x --pattern {pattern}") };
            env.ends(0, &format!("new {named}{names}"));
            let valid = env.ends(0, "validate");
            assert!(valid.out.matches(": valid").count() == 3 && valid.err.is_empty(), "{pattern}: {}", valid.err);
            let test = env.ends(0, "test").out;
            assert!(test.contains(" passed in ") && !test.contains('✗'), "{test}");
        }
    }
    let none = TestEnv::with_runbook("").ends(2, "new web/x --pattern restrat").err;
    assert!(none.contains("fail-over"), "{none}");
}

#[test]
fn nothing_is_overwritten_and_all_files_are_written_or_none() {
    let env = TestEnv::with_runbook("");
    env.ends(0, "new web/is-down --service nginx --hosts front");
    let before = written(&env, "web");
    assert!(before[0].contains("default: nginx") && before[0].contains("hosts: front"), "{}", before[0]);
    env.ends(0, "validate");
    let refused = env.ends(4, "new web/is-down").err;
    assert!(refused.contains("runbooks/web/is-down.yaml exists already"), "{refused}");
    assert_eq!(written(&env, "web"), before);
    // one of them is enough, and so is a link to nowhere
    fs::remove_file(env.path("runbooks/web/is-down.yaml")).expect("it was there");
    fs::remove_file(env.path("runbooks/web/is-down.test.yaml")).expect("it was there");
    env.ends(4, "new web/is-down");
    let drill = env.path("runbooks/web/is-down.drill.yaml");
    fs::remove_file(&drill).expect("it was there");
    std::os::unix::fs::symlink("nowhere", &drill).expect("a link");
    env.ends(4, "new web/is-down");
    assert_eq!(fs::read_dir(env.path("runbooks/web")).expect("a folder").count(), 1);
    let wrong = env.ends(2, "new Web/Is_down").err;
    assert!(wrong.contains("such as `web/is-down`"), "{wrong}");
    assert!(env.ends(2, "new all/is-down").err.contains("use --service"));
    env.ends(0, "new all/is-down --service a --hosts b");
}

#[test]
fn at_a_terminal_it_asks_for_what_is_missing_and_enter_takes_the_default() {
    let env = TestEnv::with_runbook("");
    let mut new = Terminal::start(&mut env.command(&["new", "web/is-down"]));
    new.shows("disk-full or quorum-loss? [restart] ");
    new.types("");
    new.shows("Which service? [web] ");
    new.types("a b");
    new.shows("is not a service name");
    new.shows("Which service? [web] ");
    new.types("nginx");
    new.shows("Which inventory group runs it? [web] ");
    new.types("");
    let (code, screen) = new.end();
    assert_eq!(code, Some(0), "{screen}");
    let [runbook, ..] = written(&env, "web");
    assert!(runbook.contains("default: nginx") && runbook.contains("hosts: web\n"), "{runbook}");
}

/// The drill of a pattern, as it was written; its variants end so.
fn drill(pattern: &str, ends: &[&str]) {
    let env = TestEnv::with_runbook("");
    env.ends(0, &format!("new shop/{pattern} --service cart --hosts shop_hosts"));
    let mut drill = env.command(&["drill", &format!("shop/{pattern}"), "--quiet"]);
    if pattern == "quorum-loss" {
        drill.env("REFLOAT_CONSUL", consul_program().expect("Consul"));
    }
    let ran = drill.capture();
    assert_eq!(ran.code, Some(0), "{ran:?}");
    let said = ran.out;
    assert!(said.contains(&format!("shop/{pattern}: recovered in")), "{said}");
    for end in ends {
        assert!(said.contains(end), "{end}\n{said}");
    }
}

const NOTHING: &str = "nothing is broken: refused, as expected";

#[test]
#[ignore = "needs a lab"]
fn the_drill_of_a_restart_passes() {
    if namespaces() {
        drill("restart", &[NOTHING]);
    }
}

#[test]
#[ignore = "needs a lab"]
fn the_drill_of_a_fail_over_passes() {
    if namespaces() {
        drill("fail-over", &["only the service is down: recovered in", NOTHING]);
    }
}

#[test]
#[ignore = "needs a lab"]
fn the_drill_of_a_full_disk_passes() {
    if namespaces() {
        drill("disk-full", &[NOTHING]);
    }
}

#[test]
#[ignore = "needs a lab"]
fn the_drill_of_a_quorum_loss_passes() {
    if consul() {
        drill("quorum-loss", &[NOTHING]);
    }
}

#[test]
#[ignore = "needs a lab"]
fn the_drill_of_a_roll_back_passes() {
    if web() {
        drill("roll-back", &["the other release is broken too: failed, as expected", NOTHING]);
    }
}

#[test]
fn test_and_drill_go_into_the_folder_tests_if_there_is_one() {
    let env = TestEnv::with_runbook("");
    env.mkdir("runbooks/web/tests");
    env.ends(0, "new web/is-down").is(0, "wrote runbooks/web/tests/is-down.drill.yaml");
    env.ends(0, "test web/is-down");
    env.ends(0, "test runbooks/web/is-down.yaml");
    env.ends(0, "validate").is(0, "runbooks/web/tests/is-down.drill.yaml: valid");
    let welcome = env.refloat(&[]).all();
    assert!(welcome.contains("refloat test web/is-down") && welcome.contains("refloat drill web/is-down"), "{welcome}");
    fs::remove_file(env.path("runbooks/web/is-down.yaml")).expect("it was there");
    env.ends(4, "new web/is-down").is(4, "runbooks/web/tests/is-down.test.yaml exists already");
}
