//! `kill_after` of `service`, with the real runit. systemd and OpenRC have theirs beside their other tests.

use std::fs::{self, Permissions};
use std::os::unix::fs::PermissionsExt as _;
use std::process::{Child, Command, Stdio};

use super::Bench;
use crate::support::{tier, until};

/// The service `web` on the host `a`.
struct Runit {
    bench: Bench,
    runsv: Child,
}

impl Runit {
    /// `script` runs in the service's folder, and writes a pid to `ready`.
    fn start(script: &str) -> Option<Self> {
        if !tier("runit", Command::new("sv").output().map(drop).map_err(|error| error.to_string())) {
            return None;
        }
        let bench = Bench::new();
        let inventory = "inventory: test\nhosts: { a: { connect: { via: local, service_manager: runit } } }\n";
        fs::write(bench.beside("inventory.yaml"), inventory).expect("a file");
        fs::create_dir(bench.out("web")).expect("a folder");
        fs::write(bench.out("web/run"), format!("#!/bin/sh\n{script}\n")).expect("a file");
        fs::set_permissions(bench.out("web/run"), Permissions::from_mode(0o755)).expect("a mode");
        let runsv = Command::new("runsv").arg(bench.out("web")).stdin(Stdio::null()).spawn().expect("runsv");
        let runit = Self { bench, runsv };
        until("the service is ready", || !runit.pid().is_empty());
        Some(runit)
    }

    fn pid(&self) -> String {
        fs::read_to_string(self.bench.out("web/ready")).unwrap_or_default().trim().to_owned()
    }

    /// A zombie has no command line.
    fn runs(&self) -> bool {
        fs::read(format!("/proc/{}/cmdline", self.pid())).is_ok_and(|words| !words.is_empty())
    }
}

impl Drop for Runit {
    fn drop(&mut self) {
        // down, kill, exit
        let _ = fs::write(self.bench.out("web/supervise/control"), "dkx");
        let _ = self.runsv.wait();
    }
}

fn step(fields: &str) -> String {
    format!("  - {{ id: stop, hosts: a, timeout: 1m, env: {{ SVDIR: OUT }}, service: {{ name: web, {fields} }} }}\n")
}

#[test]
fn kills_main_process_and_orphans() {
    let deaf = "trap '' TERM; echo $$ >ready; exec sleep 600";
    for script in [deaf.to_owned(), format!("sh -c \"{}\" & wait", deaf.replace('$', "\\$"))] {
        let Some(runit) = Runit::start(&script) else { return };
        let pid = runit.pid();
        runit.bench.run(&step("state: stopped, kill_after: 300ms")).well(&["changed"]);
        assert!(!runit.runs(), "{script}");
        assert_eq!(runit.pid(), pid, "it was started again");
    }
}

#[test]
fn spares_service_that_stops_in_time() {
    let script = "trap 'sleep 0.5; : >clean; exit' TERM; echo $$ >ready; while sleep 0.1; do :; done";
    let Some(runit) = Runit::start(script) else { return };
    runit.bench.run(&step("state: stopped, kill_after: 50s")).well(&["changed"]);
    assert!(runit.bench.out("web/clean").exists());
}

#[test]
fn is_shown_and_validated() {
    let bench = Bench::new();
    let plan = bench.plan(&step("state: stopped, kill_after: 2s"));
    assert!(plan.split_whitespace().collect::<Vec<_>>().join(" ").contains("after 2s"), "{plan}");
    bench.run(&step("state: restarted, kill_after: 2s")).failed("`kill_after` needs `state: stopped`");
    bench.run(&step("state: stopped, kill_after: 2m")).failed("must be shorter than the step's `timeout`");
}

#[test]
fn stops_only_what_starts_again() {
    let Some(runit) = Runit::start("echo $$ >ready; exec sleep 600") else { return };
    fs::remove_file(runit.bench.out("web/run")).expect("a file");
    let start = step("state: started").replace("id: stop", "id: start");
    // a command may repair it, so only the stop itself can refuse
    let repair = "  - { id: repair, hosts: a, run: 'sh -c :', undo: none, why: a test }\n";
    for steps in
        [step("state: restarted"), step("state: stopped") + &start, [repair, &step("state: stopped"), &start].concat()]
    {
        let ran = runit.bench.run(&steps);
        assert!(format!("{ran:?}").contains("would not start again: its program"), "{ran:?}");
        assert!(runit.runs());
    }
    runit.bench.run(&step("state: stopped")).well(&["changed"]);
}
