//! The cases in which `down` waits its full timeout. The tests read the log and measure no time.

use std::net::{TcpListener, TcpStream};
use std::os::fd::OwnedFd;

use crate::support::diagnosis::{lose, write_runbooks};
use crate::support::terminal::Terminal;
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

/// A port that answers no connection, since its queue is full.
fn silent_port() -> ((OwnedFd, TcpStream), u16) {
    let (silent, port) = closed(0);
    rustix::net::listen(&silent, 0).expect("a listener");
    ((silent, TcpStream::connect(("127.0.0.1", port)).expect("a connection")), port)
}

#[test]
fn given_answer_keeps_sharing() {
    let (_silent, port) = silent_port();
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

/// `web-1` answers at once, and is the witness. `web-2` hangs until the file `go` exists, and then runs `then`.
fn with_slow_host(then: &str) -> (TestEnv, TcpListener) {
    let env = TestEnv::with_runbook("").with_var("REFLOAT_LOG", "refloat=trace").with_var("TERM", "dumb");
    let witness = TcpListener::bind("127.0.0.1:0").expect("a port");
    let port = witness.local_addr().expect("an address").port();
    let go = env.path("go").display().to_string();
    let hang = format!("until [ -e {go} ]; do kill -0 $PPID || exit; sleep 0.1; done");
    let inventory = format!(
        "inventory: test\ngroups: {{ web: {{ hosts: 'web-*' }} }}\nhosts:
  web-1: {{ address: 127.0.0.1, port: {port}, connect: {{ via: exec, command: [env] }} }}
  web-2: {{ address: 127.0.0.1, connect: {{ via: exec, command: [sh, -c, '{hang}; {then}', sh] }} }}\n"
    );
    env.write("i.yaml", &inventory);
    (env, witness)
}

/// Adds a guard `down` to `web/force`, and lets `web-2` fail only after that guard's port was found silent.
fn after_head_start(line: &str, port: u16) -> (impl Sized + use<>, Terminal) {
    let (env, witness) = with_slow_host("exit 1");
    write_runbooks(&env);
    lose(&env, &["web-2"]);
    let down =
        format!("  - {{ id: gone, require: {{ down: {{ hosts: lost, ports: [ {port} ] }} }} }}\n  - {{ id: agree");
    env.write("runbooks/web/force.yaml", &env.read("runbooks/web/force.yaml").replace("  - { id: agree", &down));
    let mut terminal = Terminal::start(&mut env.line(line));
    terminal.shows("not open");
    env.write("go", "");
    ((env, witness), terminal)
}

#[test]
fn a_run_looks_while_it_connects() {
    let (_silent, port) = silent_port();
    let (_env, mut terminal) = after_head_start("run web/force -i i.yaml -p lost=web-2", port);
    terminal.shows("Type force");
    terminal.types("no");
    assert_eq!(looks(&terminal.end().1), ["full", "short"]);
}

#[test]
fn a_diagnosis_looks_for_its_run() {
    let (_silent, port) = silent_port();
    let (_env, mut terminal) = after_head_start("diagnose -i i.yaml", port);
    terminal.shows("[y/N] ");
    terminal.types("y");
    terminal.shows("0 full, 1 short");
}

#[test]
fn a_port_that_opens_after_the_head_start_is_seen() {
    let (silent, port) = silent_port();
    let (_env, mut terminal) = after_head_start("diagnose -i i.yaml", port);
    terminal.shows("[y/N] ");
    rustix::net::listen(&silent.0, 8).expect("a longer queue");
    terminal.types("y");
    terminal.shows("answers on port");
}

#[test]
fn an_early_inspection_stands_unless_a_host_is_late() {
    for (then, is_read_again) in [("exit 1", false), ("exec \"$@\"", true)] {
        let (env, _witness) = with_slow_host(then);
        let steps = "steps: [ { id: it, inspect: { system: consul, servers: web, require: settings } } ]";
        env.write("book.yaml", &format!("runbook: own/look\nrisk: read-only\n{steps}\n"));
        let mut terminal = Terminal::start(&mut env.line("run book.yaml -i i.yaml"));
        terminal.shows("what=fact");
        env.write("go", "");
        let log = terminal.end().1;
        assert_eq!(log.contains("step{path=it}:host{name=web-1}"), is_read_again, "{log}");
    }
}
