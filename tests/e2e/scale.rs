//! Many hosts in one run: with fewer open files than they need at first, and in little memory.

use std::fs;
use std::time::{Duration, Instant};

use refloat::lab::LabSpec;

use crate::support::TestEnv;
use crate::support::lab::{TestLab, namespaces};

const BOOK: &str = "
runbook: test/many
risk: reversible
steps:
  - { id: first, hosts: nodes, undo: none, why: it counts, run: echo first >>/var/tmp/many }
  - { id: second, hosts: nodes, undo: none, why: it counts, run: echo second >>/var/tmp/many; wc -l </var/tmp/many, parse: int }
  - { id: seen, require: { every: { hosts: nodes, command: cat /var/tmp/many, that: \"eq result.value \\\"first\\\\nsecond\\\"\" } } }
  - { id: counted, require: { every: { hosts: nodes, that: eq outputs.second.value 2 } } }
";

/// A run on so many hosts, begun with a soft limit of open files; the most memory that refloat itself had, in KiB.
fn run(hosts: u16, files: u32) -> u64 {
    let lab = TestLab::up(LabSpec::numbered("node", hosts, "nodes"));
    let folder = tempfile::Builder::new().prefix("rf").tempdir().expect("a folder");
    let env = TestEnv::in_folder(folder).with_state().with_control();
    env.chmod("control", 0o700);
    env.write("book.yaml", BOOK);
    let line = format!("ulimit -Sn {files} && exec \"$@\"");
    let mut words = lab.enter();
    words.extend(["sh", "-c", &line, "sh"].map(str::to_owned));
    let mut command = env.behind(&words, &["run", "book.yaml", "-i"]);
    command.arg(lab.inventory_path());
    let said = fs::File::create(env.path("said")).expect("a file");
    let mut child = command.stdout(said.try_clone().expect("a file")).stderr(said).spawn().expect("it starts");
    let mut most = 0;
    let begun = Instant::now();
    let status = loop {
        // the most until now; the last look before its end is a moment old
        let text = fs::read_to_string(format!("/proc/{}/status", child.id())).unwrap_or_default();
        let now = text.lines().find_map(|line| line.strip_prefix("VmHWM:")?.trim().strip_suffix(" kB")?.parse().ok());
        most = now.unwrap_or(most).max(most);
        if let Some(status) = child.try_wait().expect("ours") {
            break status;
        }
        assert!(begun.elapsed() < Duration::from_mins(10), "{hosts} hosts: it does not end");
        std::thread::sleep(Duration::from_millis(5));
    };
    let said = fs::read_to_string(env.path("said")).expect("text");
    let last: Vec<&str> = said.lines().rev().take(20).collect();
    assert_eq!(status.code(), Some(0), "{last:#?}");
    assert!(most > 0);
    eprintln!("{hosts} hosts, {files} open files at first: {} MB at most", most / 1024);
    most
}

#[test]
#[ignore = "needs an idle machine"]
fn the_limit_of_open_files_is_raised_for_many_hosts() {
    if namespaces() {
        run(40, 64);
    }
}

#[test]
#[ignore = "needs an idle machine"]
fn campaign_five_hundred_hosts_in_one_run() {
    if namespaces() {
        let most = run(500, 1_024);
        assert!(most < 200 << 10, "{most} KiB");
    }
}
