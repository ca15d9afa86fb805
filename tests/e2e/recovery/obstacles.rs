//! The script with which Consul's runbooks find out whom a server reaches, on ports of this machine.

use std::net::TcpListener;
use std::process::Command;

use serde_json::{Value, json};

use crate::support::controller::project;
use crate::support::{Capture as _, TestEnv};

fn ask(script: &str, args: &[&str], prepare: impl FnOnce(&mut Command)) -> Value {
    let mut command = Command::new("/bin/sh");
    prepare(command.arg("-e").arg(project(&format!("runbooks/consul/scripts/{script}"))).args(args));
    let said = command.capture();
    serde_json::from_str(&said.out).unwrap_or_else(|error| panic!("{error}: {said:?}"))
}

#[test]
#[ignore = "needs a lab"]
fn port_that_cannot_be_tried_is_not_down() {
    let listener = TcpListener::bind("127.0.0.1:0").expect("a port");
    let open = listener.local_addr().expect("an address").to_string();
    let (_held, port) = crate::support::closed(0);
    let closed = format!("127.0.0.1:{port}");
    let found = ask("reach.sh", &["60", &open, &closed], |_| {});
    assert_eq!(found, json!({ "open": [open], "silent": [], "refused": [closed], "not_down": [open] }));

    let env = TestEnv::new();
    for program in ["sort", "awk", "tr"] {
        std::os::unix::fs::symlink(format!("/usr/bin/{program}"), env.path(program)).expect("a link");
    }
    let mut found = ask("reach.sh", &["60", &closed], |command| {
        command.env("PATH", env.root());
    });
    assert!(found["untried"].take().to_string().contains("timeout: not found"));
    assert_eq!(found, json!({ "open": [], "silent": [], "refused": [], "not_down": [closed], "untried": null }));
}

#[test]
#[ignore = "needs a lab"]
fn each_nc_tells_a_closed_port() {
    let missing = ["/bin/busybox", "/bin/nc.openbsd"].into_iter().find(|file| !std::path::Path::new(file).exists());
    if !crate::support::tier("busybox", missing.map_or(Ok(()), |file| Err(format!("no {file}")))) {
        return;
    }
    let listener = TcpListener::bind("127.0.0.1:0").expect("a port");
    let (_held, port) = crate::support::closed(0);
    let open = listener.local_addr().expect("an address").to_string();
    let closed = format!("127.0.0.1:{port}");
    for nc in ["/bin/busybox".into(), "/bin/nc.openbsd".into(), project("runbooks/kits/containers/alpine-nc.sh")] {
        let env = TestEnv::new();
        std::os::unix::fs::symlink(&nc, env.path("nc")).expect("a link");
        for program in ["sort", "awk", "tr", "timeout", "true"] {
            std::os::unix::fs::symlink(format!("/usr/bin/{program}"), env.path(program)).expect("a link");
        }
        let found = ask("reach.sh", &["60", &open, &closed], |command| {
            command.env("PATH", env.root()).env("OPENBSD_NC", "/bin/nc.openbsd");
        });
        assert_eq!(found, json!({ "open": [open], "silent": [], "refused": [closed], "not_down": [open] }));
    }
}
