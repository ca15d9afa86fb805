//! The cases in which `down` waits its full timeout. The tests read the log and measure no time.

use std::net::{TcpListener, TcpStream};

use crate::support::{TestEnv, closed};

const RUNBOOK: &str = "runbook: web/gone\nrisk: reversible\nsteps:
  - { id: first, require: &down { down: { hosts: web, ports: [ PORT ] } } }
  - { id: act, still: first, hosts: controller, run: 'true', undo: none, why: it does nothing }
  - { id: sure, confirm: { message: Sure? } }
  - { id: second, require: *down }
";

/// The kind of each look in a log.
fn looks(log: &str) -> Vec<&'static str> {
    let looks = log.lines().filter_map(|line| line.split_once("looking at ports: "));
    looks.map(|(_, counts)| if counts.starts_with("0 full, 1 short") { "short" } else { "full" }).collect()
}

/// The answer of a test stands for that of a person, during which the ports are watched.
#[test]
fn age_ends_sharing() {
    let env = TestEnv::with_runbook("").with_var("REFLOAT_LOG", "debug");
    let more = "  - { id: waits, wait: { within: 5s, until: *down } }
  - { id: third, require: *down }
  - { id: long, pause: 11s }
  - { id: fourth, require: *down }
";
    env.mkdir("runbooks/web");
    env.write("runbooks/web/gone.yaml", &(RUNBOOK.replace("PORT", "80") + more));
    let test = "test: web/gone\ninventory: { web: {}, db: {} }\nanswers: { sure: 'yes' }
world: { web: { unreachable: true }, controller: { commands: { 'true': {} } } }
cases: [ { name: it is gone, expect: { outcome: ok } } ]\n";
    env.write("runbooks/web/gone.test.yaml", test);
    let said = env.ends(0, "test");
    assert_eq!(looks(&said.err), ["full", "short", "short", "full", "short", "full"], "{}", said.err);
}

#[test]
fn given_answer_keeps_sharing() {
    // with its queue full, it answers no more connections
    let (silent, port) = closed(0);
    rustix::net::listen(&silent, 0).expect("a listener");
    let _queued = TcpStream::connect(("127.0.0.1", port)).expect("a connection");
    let (_ssh, ssh_port) = closed(0);
    let witness = TcpListener::bind("127.0.0.1:0").expect("a port");
    let witness_port = witness.local_addr().expect("an address").port();

    let env = TestEnv::local().with_var("REFLOAT_LOG", "debug");
    let at = |port: u16| format!("{{ address: 127.0.0.1, port: {port} }}");
    let hosts = format!("{{ web: {}, db: {} }}", at(ssh_port), at(witness_port));
    env.write("inventory.yaml", &format!("inventory: test\nhosts: {hosts}\n"));
    env.write("book.yaml", &RUNBOOK.replace("PORT", &port.to_string()));
    let said = env.ends(0, "run book.yaml -i inventory.yaml --yes");
    assert_eq!(looks(&said.err), ["full", "short", "short"], "{}", said.err);
}
