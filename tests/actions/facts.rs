//! Facts through the real program: real files behind sshd, readings that fail, secrets, and their place in tests.

use std::fs;
use std::io::{BufRead as _, BufReader};
use std::path::Path;
use std::process::{Command, Stdio};

use super::Bench;
use super::answers::{closed, statuses, verdicts};
use super::over_ssh::inventory;
use crate::support::sshd::{Sshd, available};
use crate::support::tier;

const FIXTURES: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/tests/fixtures");

fn unpack(name: &str, into: &Path) {
    let file = fs::File::open(format!("{FIXTURES}/facts/{name}.tar.gz")).expect("a fixture");
    tar::Archive::new(flate2::read::GzDecoder::new(file)).unpack(into).expect("an archive");
}

/// Steps that gather a probe as `outputs.see.it`, and note a text.
fn noting(host: &str, probe: &str, note: &str) -> String {
    format!(
        "  - {{ id: see, hosts: {host}, gather: {{ it: {{ {probe} }} }} }}\n  - {{ id: say, hosts: {host}, note: '{note}' }}\n"
    )
}

#[test]
fn reads_a_real_log_over_ssh() {
    if !tier("sshd", available()) {
        return;
    }
    let sshd = Sshd::start("");
    let bench = Bench::new();
    fs::write(bench.beside("inventory.yaml"), inventory(&sshd)).expect("a file");
    unpack("raft-consul", &bench.out("consul"));
    let note = "{{outputs.see.it.state}} {{outputs.see.it.index}} {{outputs.see.it.servers[0].address}}";
    let steps = noting("far", "raft_log: OUT/consul/data/raft", note);
    assert_eq!(bench.run(&steps).notes(), ["read 8 127.0.0.1:8300"]);
    assert!(bench.check(&steps).all().contains("read 8 127.0.0.1:8300"));
}

#[test]
fn unread_log_holds_no_guard() {
    let bench = Bench::new();
    std::os::unix::fs::symlink(bench.out("gone"), bench.out("link")).expect("a link");
    let guards = [
        ("raft_log: OUT/none, that: result.index == 0", "holds"),
        ("raft_log: OUT/link, that: result.index == 0", "unknown"),
        ("raft_log: OUT/link, that: (result.index ?? 0) == 0", "unknown"),
        ("etcd_log: OUT/link, that: empty(result.members)", "unknown"),
        ("raft_log: OUT/link, that: result.state == 'unknown'", "holds"),
        ("raft_log: OUT/link, that: known(result).index == null", "holds"),
        ("certificate: OUT/none, that: not result.expired", "unknown"),
    ];
    let found = verdicts(&bench, &guards.map(|(guard, _)| format!("{{ {guard} }}")));
    for ((guard, expected), (verdict, seen)) in guards.iter().zip(found) {
        assert_eq!(verdict, *expected, "{guard}: {seen}");
    }
}

#[test]
fn only_asked_settings_are_stored() {
    let bench = Bench::new();
    let settings =
        "\u{feff}data_dir = \"/srv/x\"\r\nencrypt = \"never-asked\"\r\nacl { token = \"only-compared\" }\r\n";
    fs::write(bench.out("a.hcl"), settings).expect("a file");
    let probe = "settings: { program: no-such-server, default_files: OUT/a.hcl, paths: { data: data_dir }, \
                 secrets: { token: acl.token } }, value: known(result).values";
    let ran = bench.run(&noting("a", probe, "{{outputs.see.it.data}} {{len(outputs.see.it.token.split(\"-\"))}}"));
    assert_eq!(ran.notes(), ["/srv/x 2"], "{}", ran.shown);
    let mut grep = Command::new("grep");
    grep.args(["-rlE", "never-asked|only-compared"]).arg(bench.beside(""));
    let holders = String::from_utf8(grep.output().expect("grep").stdout).expect("paths");
    assert_eq!(holders.trim(), bench.out("a.hcl").display().to_string());
}

#[test]
fn port_shows_its_certificate() {
    let openssl = Command::new("openssl").arg("version").output().map(drop).map_err(|error| error.to_string());
    if !tier("openssl", openssl) {
        return;
    }
    let bench = Bench::new();
    let said = |port: u16| {
        let note = "{{outputs.see.it.error ?? outputs.see.it.expired}}";
        bench.run(&noting("a", &format!("certificate: {{ port: {port} }}, timeout: 2s"), note)).notes().concat()
    };
    // it wants a certificate of the client, which has none
    for version in ["-tls1_2", "-tls1_3"] {
        let mut server = Command::new("openssl");
        server.args("s_server -accept 127.0.0.1:0 -Verify 1 -cert expired.pem -key server.key -www".split(' '));
        server.arg(version).current_dir(format!("{FIXTURES}/tls")).stdout(Stdio::piped()).stderr(Stdio::null());
        let mut child = server.stdin(Stdio::null()).spawn().expect("openssl");
        let mut lines = BufReader::new(child.stdout.take().expect("its output")).lines().map_while(Result::ok);
        let expired = lines.find_map(|line| line.strip_prefix("ACCEPT 127.0.0.1:")?.parse().ok()).map(said);
        child.kill().and_then(|()| child.wait()).expect("its end");
        assert_eq!(expired.as_deref(), Some("true"), "{version}");
    }
    assert!(said(closed()).ends_with("connection refused"));
    assert!(said(statuses()).starts_with("127.0.0.1:"));
}

#[test]
fn facts_of_a_run_become_its_test() {
    let bench = Bench::new();
    unpack("raft-consul", &bench.out("consul"));
    let steps = "  - { id: see, hosts: a, require: { raft_log: OUT/consul/data/raft, that: result.index == 8 } }\n";
    let ran = bench.run(steps);
    let run = ran.report["run"].as_str().expect("an id");
    assert!(bench.refloat(&["report", run, "--as-test"], steps).out.contains("index: 8"));
    fs::remove_dir_all(bench.out("consul")).expect("a folder");
    let again = |steps: &str| bench.refloat(&["test", "book.yaml", "--from", run], steps).success();
    assert!(again(steps));
    assert!(!again(&steps.replace("== 8", "== 9")));
}

#[test]
fn slips_are_refused() {
    let bench = Bench::new();
    for (guard, why) in [
        ("raft_log: raft", "is not an absolute path"),
        ("raft_log: /raft, that: result.state == 'emtpy'", "is never"),
        ("volume: /srv, that: result.mounted", "mounted"),
        ("certificate: { server_name: a }", "needs `path` or `port`"),
        ("settings: { program: a, keys: { x: a }, paths: { x: b } }", "two settings are named `x`"),
        ("settings: { program: a, prefer: server }", "not among the `switches`"),
    ] {
        let ran = bench.run(&format!("  - {{ id: it, hosts: a, require: {{ {guard} }} }}\n"));
        assert_eq!(ran.code, Some(3), "{guard}: {}", ran.shown);
        ran.failed(why);
    }
}
