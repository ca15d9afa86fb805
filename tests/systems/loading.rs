//! The script that tells how far a server has got.

use std::fs::File;
use std::io::{Seek as _, SeekFrom};
use std::process::Command;

use serde_json::Value;

use crate::support::{Capture as _, TestEnv};

/// The reading while the only other process holds this file of the data, at 3 MiB.
fn reading(name: &str) -> Value {
    let env = TestEnv::new();
    env.write(&format!("my data/{name}"), "");
    let mut file = File::open(env.path("my data").join(name)).unwrap();
    file.seek(SeekFrom::Start(3 << 20)).unwrap();
    let mut server = Command::new("sleep").arg("600").stdin(file).spawn().unwrap();
    env.write("bin/ls", &format!("#!/bin/sh\necho /proc/{0}/fd:; /bin/ls -l /proc/{0}/fd\n", server.id()));
    env.chmod("bin/ls", 0o755);
    let script = concat!(env!("CARGO_MANIFEST_DIR"), "/runbooks/raft/scripts/loading.sh");
    let path = format!("{}:/usr/bin:/bin", env.path("bin").display());
    let said = Command::new("sh").args(["-e", script]).arg(env.path("my data")).env("PATH", path).capture();
    server.kill().and_then(|()| server.wait()).unwrap();
    serde_json::from_str(&said.out).unwrap()
}

#[test]
fn offsets_show_progress() {
    assert_eq!(reading("raft/snapshots/2-9-1.tmp/state.bin")["MiB of a new snapshot"], 3.0);
    assert_eq!(reading("member/wal/0000000000000000-0000000000000000.wal")["MiB of log checked"], 3.0);
}
