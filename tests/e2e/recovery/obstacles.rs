//! The scripts with which Consul's runbooks find out why a server does not work, on files and ports of this machine.

use std::net::TcpListener;
use std::process::Command;

use serde_json::{Value, json};

use crate::support::controller::project;
use crate::support::{Capture as _, TestEnv};

/// The start of a `raft.db`, up to its magic number.
const BOLT: &[u8] = b"\0\0\0\0\0\0\0\0\x04\0\0\0\0\0\0\0\xed\xda\x0c\xed";
const INVALID: &str = "[ERROR] agent: Error starting agent: error=\"Failed to start Raft: invalid database\"\n";

fn ask(script: &str, args: &[&str], prepare: impl FnOnce(&mut Command)) -> Value {
    let mut command = Command::new("/bin/sh");
    prepare(command.arg("-e").arg(project(&format!("runbooks/consul/{script}"))).args(args));
    let said = command.capture();
    serde_json::from_str(&said.out).unwrap_or_else(|error| panic!("{error}: {said:?}"))
}

/// What keeps a stopped server with this raft.db, log and further files from starting.
fn obstacle(db: &[u8], log: &str, files: &[(&str, &str)]) -> Value {
    let env = TestEnv::new();
    std::fs::write(env.mkdir("data/raft").join("raft.db"), db).expect("a file");
    env.write("log", log);
    for (name, text) in files {
        env.write(&format!("data/{name}"), text);
    }
    let [data, log] = ["data", "log"].map(|name| env.path(name).display().to_string());
    ask("obstacle.sh", &[&data, &log, "false"], |_| {})
}

#[test]
fn only_damaged_data_is_damaged() {
    assert_eq!(obstacle(b"not a database, but long enough", "", &[])["cause"], "damaged");
    assert_eq!(obstacle(b"x", INVALID, &[])["why"], "Failed to start Raft: invalid database");
    // the file was repaired since
    assert_eq!(obstacle(BOLT, INVALID, &[])["cause"], "");
    assert_eq!(obstacle(BOLT, "==> Error parsing /etc/consul.d/corrupt.hcl: at 1\n", &[])["cause"], "crash");
}

#[test]
fn good_start_ends_a_crash() {
    let crash = "==> Error starting agent: bind: cannot assign requested address \"x\\y\"\x1b\n";
    assert_eq!(obstacle(BOLT, crash, &[])["cause"], "crash");
    assert_eq!(obstacle(BOLT, &format!("{crash}==> Consul agent running!\n"), &[])["cause"], "");
}

#[test]
fn waiting_peers_json_counts_more_than_age() {
    let old = ("server_metadata.json", r#"{"last_seen_unix":1000}"#);
    assert_eq!(obstacle(BOLT, "", &[old])["cause"], "too_old");
    assert_eq!(obstacle(BOLT, "", &[old, ("raft/peers.json", "[]")])["cause"], "interrupted");
}

#[test]
fn unreadable_raft_log_is_unknown() {
    let env = TestEnv::new();
    for db in [b"x".to_vec(), BOLT.to_vec(), [BOLT, &vec![0xff; 20_000]].concat()] {
        std::fs::write(env.path("raft.db"), db).expect("a file");
        let found = ask("raft.sh", &[], |command| {
            command.env("RAFT_DIR", env.root());
        });
        assert_eq!(found, json!({}));
    }
}

#[test]
fn raft_log_is_read_again_after_a_write() {
    let env = TestEnv::new();
    env.write("raft.db", "x");
    // stands in for a reading that the server's write spoils
    let awk =
        r#"if mkdir "$RAFT_DIR/once"; then touch -d @1 "$RAFT_DIR/raft.db"; echo {}; else echo '{"term": 3}'; fi"#;
    env.write("bin/awk", &format!("#!/bin/sh\n{awk}\n"));
    env.chmod("bin/awk", 0o755);
    let found = ask("raft.sh", &[], |command| {
        command.env("RAFT_DIR", env.root()).env("PATH", format!("{}:/usr/bin:/bin", env.path("bin").display()));
    });
    assert_eq!(found, json!({ "term": 3 }));
}

#[test]
fn port_that_cannot_be_tried_is_not_down() {
    let listener = TcpListener::bind("127.0.0.1:0").expect("a port");
    let open = listener.local_addr().expect("an address").to_string();
    let (_held, port) = crate::support::closed(0);
    let closed = format!("127.0.0.1:{port}");
    let found = ask("reach.sh", &["60", &open, &closed], |_| {});
    assert_eq!(found, json!({ "open": [open], "silent": [], "not_down": [open] }));

    let env = TestEnv::new();
    for program in ["sort", "awk"] {
        std::os::unix::fs::symlink(format!("/usr/bin/{program}"), env.path(program)).expect("a link");
    }
    let found = ask("reach.sh", &["60", &closed], |command| {
        command.env("PATH", env.root());
    });
    assert_eq!(found, json!({ "open": [], "silent": [], "not_down": [closed] }));
}
