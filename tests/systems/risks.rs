//! The scripts that look for risks, on real files, and the manual's list of codes.

use std::fs::File;
use std::time::{Duration, UNIX_EPOCH};

use refloat::systems::risks::RiskCode;

use crate::support::{Capture as _, TestEnv, manual};

fn script(env: &TestEnv, name: &str, args: &[&str]) -> Vec<String> {
    let file = manual::root().join("src/systems/risks").join(name).display().to_string();
    let paths: Vec<String> = args.iter().map(|arg| env.path(arg).display().to_string()).collect();
    let words: Vec<&str> = ["-e", &file].into_iter().chain(paths.iter().map(String::as_str)).collect();
    let said = env.program("sh", &words).capture();
    assert!(said.success(), "{said:?}");
    said.out.replace(&env.root().display().to_string(), "").lines().map(Into::into).collect()
}

#[test]
fn newest_backup_is_found() {
    let env = TestEnv::new();
    let files =
        [("my b/1.snap", "x"), ("my b/day/2 b.snap", "x"), ("my b/log", "x"), ("my b/4.snap", ""), ("my b/.keep", "x")];
    for (time, (name, text)) in (1..).zip(files) {
        env.write(name, text);
        File::open(env.path(name)).unwrap().set_modified(UNIX_EPOCH + Duration::from_secs(time)).unwrap();
    }
    let newest = |path| script(&env, "backups.sh", &[path])[1..].concat();
    assert_eq!(newest("my b"), "3 /my b/log");
    assert_eq!(newest("my b/*.snap"), "1 /my b/1.snap");
    assert_eq!(newest("my b/*/*.snap"), "2 /my b/day/2 b.snap");
    assert_eq!(["my b/4.snap", "my b/*.db", "none/at/all"].map(newest), ["", "", ""]);
}

#[test]
fn absent_files_are_named() {
    let env = TestEnv::new();
    env.write("tls/own key", "x");
    assert_eq!(script(&env, "absent.sh", &["tls/own key", "tls/ca", "no/ca"]), ["/tls/ca", "/no/ca"]);
}

#[test]
fn manual_lists_the_codes() {
    let page = manual::read("docs/risks.md").text;
    let table = page.split("## Codes").nth(1).and_then(|rest| rest.split("###").next()).unwrap();
    let listed: Vec<&str> = table.lines().filter_map(|line| line.strip_prefix("| `")?.split('`').next()).collect();
    assert_eq!(serde_json::json!(listed), serde_json::json!(RiskCode::ALL));
}
