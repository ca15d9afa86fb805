//! A service manager that fails to answer, once or always. It is a stub, since a real systemd cannot do that on demand; the lab
//! tests cover `service` with the real managers.

use std::fs::{self, Permissions};
use std::os::unix::fs::PermissionsExt as _;

use super::Bench;

/// Is asked for the time that stands in `asked`; to those in `silent` it does not answer.
const SYSTEMCTL: &str = r#"#!/bin/sh
cd "${0%/*}" || exit
case $1 in
start) echo active >state; exit;;
stop) echo inactive >state; exit;;
reload) [ -e broken ] || exit 0; echo "Job for web.service failed." >&2; exit 1;;
show) case $* in *Job*) exec cat ties;; esac;;
*) exit 9;;
esac
n=$(($(cat asked) + 1)); echo $n >asked
case $(cat silent) in *" $n "*|all) echo "Failed to connect to bus: Connection refused" >&2; exit 1;; esac
printf 'LoadState=loaded\nActiveState=%s\nMainPID=7\nUnitFileState=enabled\n' "$(cat state)"
"#;

const STARTED: &str = "  - { id: up, hosts: a, timeout: 20s, service: { name: web, state: started } }\n";

fn bench(silent: &str) -> Bench {
    let bench = Bench::new();
    let path = bench.out("").display().to_string();
    for (name, text) in [("systemctl", SYSTEMCTL), ("asked", "0"), ("state", "inactive"), ("silent", silent)] {
        fs::write(bench.out(name), text).expect("a file");
    }
    fs::set_permissions(bench.out("systemctl"), Permissions::from_mode(0o755)).expect("a mode");
    let connect = format!("{{ via: local, service_manager: systemd, path: '{path}:/usr/bin:/bin' }}");
    let inventory = format!("inventory: test\nhosts: {{ a: {{ connect: {connect} }} }}\n");
    fs::write(bench.beside("inventory.yaml"), inventory).expect("a file");
    bench
}

fn asked(bench: &Bench) -> u32 {
    fs::read_to_string(bench.out("asked")).expect("a file").trim().parse().expect("a number")
}

#[test]
fn a_service_manager_that_is_silent_for_a_moment_is_asked_again() {
    let bench = bench(" 3 4 ");
    bench.run(STARTED).well(&["changed"]);
    assert!(asked(&bench) > 4, "it was silent");
}

#[test]
fn one_that_cannot_be_asked_is_no_service_in_a_wrong_state() {
    let bench = bench("all");
    let ran = bench.run(STARTED);
    ran.failed("Failed to connect to bus: Connection refused");
    assert!(asked(&bench) < 5, "nothing was done: {}", ran.shown);
    assert_eq!(fs::read_to_string(bench.out("state")).expect("a file"), "inactive");
}

/// The service runs on as before, so its state does not show the failure.
#[test]
fn a_reload_fails_when_systemctl_does() {
    let bench = bench("");
    let reloaded = STARTED.replace("started", "reloaded");
    fs::write(bench.out("state"), "active").expect("a file");
    bench.run(&reloaded).well(&["changed"]);
    fs::write(bench.out("broken"), "").expect("a file");
    bench.run(&reloaded).failed("service web cannot be reloaded: Job for web.service failed.");
}

#[test]
fn a_stop_is_watched_unless_systemd_vouches() {
    for (ties, is_watched) in [
        ("Job=\nActiveState=inactive\nWantedBy=a.target b.target\nTriggeredBy=", false),
        ("Job=\nWantedBy=a.target b.service", true),
        ("Job=\nTriggeredBy=web.socket", true),
        ("Job=\nUpheldBy=a.target", true),
        ("Job=\nActiveState=activating", true),
        ("Job=12", true),
        ("", true),
    ] {
        let bench = bench("");
        fs::write(bench.out("state"), "active").expect("a file");
        fs::write(bench.out("ties"), ties).expect("a file");
        bench.run(&STARTED.replace("started", "stopped")).well(&["changed"]);
        assert_eq!(asked(&bench) > 7, is_watched, "{ties}");
    }
}
