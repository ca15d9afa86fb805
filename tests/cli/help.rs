//! Help for new users: `refloat` without arguments, the help of each verb, completions, manual pages and `doctor`.

use std::fs;

use crate::support::{Capture as _, TestEnv};

#[test]
fn refloat_alone_says_what_to_type_next_in_this_folder() {
    let bare = TestEnv::new();
    // without arguments or variables of any kind
    let alone = || {
        let output = bare.command(&[]).env_clear().capture();
        assert_eq!((output.code, output.out.len()), (Some(2), 0), "nothing was done, which is no success");
        let said = output.err;
        assert!(!said.contains("error") && said.lines().count() < 12, "{said}");
        said
    };
    let empty = alone();
    for way in ["drill consul/quorum-loss", "runbooks", "new web/restart"] {
        assert!(empty.contains(&format!("\n  refloat {way} ")), "{way}\n{empty}");
    }
    let env = TestEnv::with_runbook("");
    assert_eq!(env.refloat(&[]).err, empty, "options alone are no verb");
    assert!(env.ends(2, "shwo").err.contains("unrecognized subcommand"));
    // each of them works as it stands
    env.ends(0, "runbooks");
    env.ends(0, "validate consul/quorum-loss");
    env.ends(0, "new web/restart");
    env.write("inventory.yaml", "inventory: here\nhosts: { web-1: {} }\ngroups: { web: { hosts: web-1 } }\n");
    let with = env.refloat(&[]).err;
    for next in ["validate", "test web/restart", "drill web/restart", "check web/restart -i inventory.yaml"] {
        assert!(with.contains(&format!("\n  refloat {next} ")), "{next}\n{with}");
    }
    assert!(with.contains("\n1 runbook in runbooks/. Next:\n"), "{with}");
}

/// The verbs, as the help lists them.
pub fn verbs(env: &TestEnv) -> Vec<String> {
    let help = env.ends(0, "--help").out;
    let lines = help.lines().skip_while(|line| !line.starts_with("Commands:")).skip(1);
    let lines = lines.take_while(|line| !line.is_empty());
    // what is said of a verb goes on below it, further in
    let verbs = lines.filter(|line| line.starts_with("  ") && !line.starts_with("   "));
    verbs.filter_map(|line| line.split_whitespace().next()).filter(|verb| *verb != "help").map(str::to_owned).collect()
}

#[test]
fn the_help_of_each_verb_ends_with_an_example() {
    let env = TestEnv::with_runbook("");
    let verbs = verbs(&env);
    assert!(verbs.len() > 20 && verbs.contains(&"why".to_owned()), "{verbs:?}");
    for verb in verbs {
        let help = env.ends(0, &format!("{verb} --help")).out;
        let (_, end) = help.split_once("\nOptions:").expect("options");
        assert!(end.contains(&format!("\n  refloat {verb}")), "{verb}\n{help}");
        // what may end with anything but 0 and 2 says with what
        if matches!(
            verb.as_str(),
            "run" | "check" | "diagnose" | "show" | "why" | "hosts" | "duty" | "report" | "validate"
        ) {
            assert!(end.contains("\nExit codes:"), "{verb}\n{help}");
        }
    }
}

#[test]
fn groups_hold_every_verb_once() {
    let env = TestEnv::with_runbook("");
    assert!(env.ends(0, "--help").out.contains("\nCommands:\n In an incident:\n  diagnose "));
    env.ends(0, "man pages");
    let pages = fs::read_dir(env.path("pages")).expect("pages").map(|page| page.expect("a page").file_name());
    let verb = |page: &str| Some(page.strip_prefix("refloat-")?.strip_suffix(".1")?.to_owned());
    let mut all: Vec<String> =
        pages.filter_map(|page| verb(page.to_str()?)).filter(|verb| !verb.contains('-')).collect();
    let mut listed = verbs(&env);
    all.sort();
    listed.sort();
    assert_eq!(listed, all);
}

#[test]
fn completions_and_manual_pages_know_every_verb() {
    let env = TestEnv::with_runbook("");
    let verbs = verbs(&env);
    for shell in ["bash", "zsh", "fish"] {
        let script = env.ends(0, &format!("completions {shell}")).out;
        assert!(verbs.iter().all(|verb| script.contains(verb.as_str())), "{shell}");
    }
    assert!(env.ends(2, "completions csh").err.contains("possible values"));
    assert!(env.ends(0, "man").out.contains(".TH refloat 1"));
    env.ends(0, "man pages/man1");
    for verb in verbs {
        let page = fs::read_to_string(env.path(&format!("pages/man1/refloat-{verb}.1"))).expect("a page");
        assert!(page.contains(&format!("refloat {verb}")), "{verb}\n{page}");
    }
    env.write("file", "");
    assert!(env.ends(6, "man file").err.contains("file:"));
}

#[test]
fn doctor_says_where_the_journal_lies_and_how_old_an_inventory_is() {
    let env = TestEnv::with_runbook("");
    let shown = env.refloat(&["doctor", "-i", "i.yaml", "--output", "json"]).out;
    let rows: serde_json::Value = serde_json::from_str(&shown).expect("JSON");
    let found = |what: &str| {
        let row = rows.as_array().into_iter().flatten().find(|row| row["what"] == what).expect("a row");
        (row["ok"] == true, row["found"].as_str().unwrap_or_default().to_owned())
    };
    assert!(found("file system").0 && found("file system").1.contains("MiB free"), "{shown}");
    assert_eq!(found("inventory"), (true, "last changed 0 days ago".to_owned()));
    assert!(found("processes").0, "{shown}");
    let old = std::time::SystemTime::now() - std::time::Duration::from_hours(24 * 200);
    let file = fs::File::options().write(true).open(env.path("i.yaml")).expect("it is there");
    file.set_modified(old).expect("set");
    let old = env.ends(1, "doctor -i i.yaml").out;
    assert!(old.contains("last changed 200 days ago; do these hosts still exist? refloat hosts -i i.yaml"), "{old}");
}

#[test]
fn doctor_tells_what_runs_need_from_what_labs_need_and_names_all_packages_at_once() {
    let env = TestEnv::with_runbook("");
    // a machine with an ssh, and nothing that a lab needs where it is looked for
    let bin = env.path("bin");
    fs::create_dir(&bin).expect("a folder");
    let refloat = |path: &std::path::Path| env.command(&["doctor"]).env("PATH", path).capture().out;
    let without = refloat(&bin);
    let (runbooks, labs) = without.split_once("\nNeeded for labs:\n").expect("two parts");
    assert!(runbooks.starts_with("Needed for runbooks:\n  missing  ssh  "), "{without}");
    assert!(labs.contains("  kit consul  ") && labs.contains("  kit web  "), "{without}");
    let install: Vec<&str> = without.lines().filter(|line| line.contains("apt-get install")).collect();
    assert!(install.len() == 1 && install[0].contains("openssh-client"), "{without}");
    assert!(!labs.contains("it has errors"), "{without}");
    assert!(without.ends_with("\n✗ Not ready to run runbooks. See above: ssh.\n"), "{without}");
    // nobody needs every system
    assert!(labs.contains("  absent   kit nomad  ") && labs.contains("packages: etcd-server"), "{without}");
    assert!(!install[0].contains("etcd"), "{without}");
    std::os::unix::fs::symlink("/usr/bin/ssh", bin.join("ssh")).expect("a link");
    assert!(refloat(&bin).starts_with("Needed for runbooks:\n  ok       ssh  "));
}

#[test]
fn flags_for_a_dry_run_point_to_check() {
    let env = crate::support::history::env();
    for flag in ["--check", "--dry-run", "-C"] {
        let said = env.ends(2, &format!("run t/one {flag}")).err;
        assert!(said.contains("`refloat check`") && !said.contains("-- -"), "{said}");
    }
}
