//! The examples of `docs/checks.md` in the environment that cron and systemd give them. No terminal, no agent, no
//! locale, and nothing is written beside the runbooks.

use std::collections::BTreeSet;
use std::fs;
use std::path::PathBuf;
use std::process::{Command, Stdio};

use super::night::{install, line};
use crate::support::local_run::LocalRun;
use crate::support::sshd::{Sshd, available};
use crate::support::{Capture as _, TestEnv, tier};

const STEPS: &str = "\n  - { id: there, hosts: a, require: { path: OUT } }\n";

/// A folder `etc` as `/etc/refloat` is, with this inventory.
fn env(inventory: Option<&str>) -> LocalRun {
    let env = LocalRun::with(STEPS);
    fs::create_dir_all(env.path("etc/runbooks")).expect("a folder");
    fs::rename(env.path("book.yaml"), env.path("etc/runbooks/book.yaml")).expect("a file");
    fs::rename(env.path("inventory.yaml"), env.path("etc/inventory.yaml")).expect("a file");
    if let Some(inventory) = inventory {
        fs::write(env.path("etc/inventory.yaml"), inventory).expect("a file");
    }
    env
}

/// What lies in `etc`.
fn files(env: &LocalRun) -> BTreeSet<PathBuf> {
    let mut folders = vec![env.path("etc")];
    let mut all = BTreeSet::new();
    while let Some(folder) = folders.pop() {
        for entry in fs::read_dir(folder).expect("a folder").flatten() {
            folders.extend(entry.path().is_dir().then(|| entry.path()));
            all.insert(entry.path());
        }
    }
    all
}

/// crontab(5): `SHELL`, `LOGNAME`, `HOME` and `PATH` are set, and the line begins in the home.
#[test]
fn the_line_for_cron_works_as_cron_starts_it() {
    let env = env(None);
    let before = files(&env);
    install(&env.path("home"));
    let mut shell = Command::new("/bin/sh");
    shell.args(["-c", &line(&env, "etc")]).current_dir(env.path("home")).stdin(Stdio::null()).env_clear();
    shell.env("SHELL", "/bin/sh").env("LOGNAME", "ops").env("HOME", env.path("home")).env("PATH", "/usr/bin:/bin");
    let std::process::Output { status: ended, stderr, .. } = shell.output().expect("a shell");
    assert_eq!(String::from_utf8_lossy(&stderr), "", "cron would mail this every night");
    let log = fs::read_to_string(env.path("log")).expect("a log");
    assert!(ended.success() && log.contains("ready: yes"), "{ended}\n{log}");
    assert!(env.path("home/.local/state/refloat/journal.db").exists(), "{log}");
    assert!(fs::read_to_string(env.path("refloat.prom")).expect("metrics").contains("refloat_check_ready{"));
    assert_eq!(files(&env), before);
}

/// The units of the page, by their file names.
fn units() -> Vec<(String, String)> {
    let page = fs::read_to_string(concat!(env!("CARGO_MANIFEST_DIR"), "/docs/checks.md")).expect("the page");
    let blocks = page.split("```").filter_map(|block| block.strip_prefix("ini\n# /etc/systemd/system/"));
    let named = blocks.filter_map(|block| block.split_once('\n'));
    named.map(|(name, text)| (name.to_owned(), text.to_owned())).collect()
}

/// systemd.exec(5): what a unit with `User=` has, here one that nobody logs in as. ssh goes by a `ProxyCommand`, which it
/// would start by the shell of that user.
#[test]
fn the_unit_works_for_a_user_without_a_login_shell() {
    if !tier("sshd", available()) {
        return;
    }
    let sshd = Sshd::start("");
    let way = "ProxyCommand nc.openbsd %h %p";
    sshd.client(way, "client", "known");
    let env = env(Some(&format!(
        "inventory: night\nhosts: {{ a: {{ address: 127.0.0.1, port: {}, connect: {{ ssh_config: '{}' }} }} }}\n",
        sshd.port,
        sshd.path("ssh_config").display()
    )));
    let before = files(&env);
    let units = units();
    let (_, unit) = units.iter().find(|(name, _)| name == "refloat-check.service").expect("the service");
    let values = |key: &str| -> Vec<&str> { unit.lines().filter_map(|line| line.strip_prefix(key)).collect() };
    assert_eq!(values("WorkingDirectory="), ["/etc/refloat"]);
    // nobody is told of a change here, and the name in the example is not looked up
    let listener = std::net::TcpListener::bind("127.0.0.1:0").expect("a port");
    let nobody = format!("http://{}/", listener.local_addr().expect("an address"));
    let start = values("ExecStart=")[0].replace("https://alerts.example.org/refloat", &nobody);
    assert!(!start.contains("example.org"), "{start}");
    let mut refloat = env.command(&[]);
    refloat.args(start.split(' ').skip(1)).current_dir(env.path("etc")).env_clear();
    refloat.env("PATH", "/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin").env("REFLOAT_WEBHOOK_SECRET", "ours");
    refloat.env("USER", "refloat").env("LOGNAME", "refloat").env("HOME", "/nonexistent");
    refloat.env("SHELL", "/usr/sbin/nologin");
    for (name, value) in values("Environment=").into_iter().filter_map(|one| one.split_once('=')) {
        assert_eq!(name, "REFLOAT_STATE", "{value}");
        refloat.env(name, env.path("state"));
    }
    let said = refloat.capture();
    said.is(0, "ready: yes");
    assert!(env.path("state/journal.db").exists(), "{said:?}");
    assert_eq!(files(&env), before);
}

#[test]
fn systemd_finds_no_mistake_in_the_units() {
    let there = Command::new("systemd-analyze").arg("--version").output().map(drop).map_err(|error| error.to_string());
    if !tier("systemd-analyze", there) {
        return;
    }
    let folder = tempfile::tempdir().expect("a folder");
    let units = units();
    let names: Vec<&str> = units.iter().map(|(name, _)| name.as_str()).collect();
    assert_eq!(names, ["refloat-check.service", "refloat-check.timer"]);
    for (name, text) in &units {
        // it looks whether the program is there
        let program = text.lines().find_map(|line| line.strip_prefix("ExecStart=")?.split(' ').next());
        let text = program.map_or_else(|| text.clone(), |program| text.replace(program, TestEnv::bin()));
        fs::write(folder.path().join(name), text).expect("a unit");
    }
    let mut verify = Command::new("systemd-analyze");
    verify.args(["verify", "--man=no"]).args(names.iter().map(|name| format!("./{name}"))).current_dir(&folder);
    let said = verify.capture();
    assert!(said.code == Some(0) && said.err.is_empty(), "{said:?}");
}
