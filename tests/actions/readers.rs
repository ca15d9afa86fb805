//! Edits files with awkward values, and asks the program of each format what they mean. An edit is read as meant, or refused.

use std::cell::Cell;
use std::fs;

use proptest::prelude::*;
use proptest::test_runner::TestRunner;

use crate::support::{Capture as _, TestEnv, tier};

/// A format, with files to begin with and its real reader.
struct Format<'a> {
    name: &'static str,
    files: &'static [&'static str],
    /// The keys of `edit` that name the setting.
    keys: &'static str,
    /// A script that prints the value in the file `$1`, and a newline.
    reader: &'a str,
}

fn values() -> impl Strategy<Value = String> {
    let pieces =
        "a|7|é| |  |#| #|;| ;|'|\"|\\|\\n|$HOME|$(id)|`|%i|%|*|=|:|: |,|[|{|}|&|~|!|true|no|1.10|007|null|722e512";
    let piece = prop::sample::select(pieces.split('|').collect::<Vec<_>>());
    prop::collection::vec(piece, 1..4).prop_map(|pieces| pieces.concat())
}

fn is_read_as_meant(format: &Format<'_>, program: &str) {
    let env = TestEnv::local();
    let found = env.program("sh", &["-c", &format!("command -v {program}")]).capture();
    if !tier("readers", (found.code == Some(0)).then_some(()).ok_or_else(|| format!("{program} is not installed"))) {
        return;
    }
    let path = env.path("out").join(format.name).display().to_string();
    let edit = format!("{{ path: {path}, {}, value: '{{{{params.v}}}}' }}", format.keys);
    let head = "runbook: a/b\nrisk: reversible\nparams: { v: { type: string } }";
    env.write("book.yaml", &format!("{head}\nsteps: [ {{ id: it, hosts: controller, edit: {edit} }} ]\n"));
    let cases = std::env::var("PROPTEST_CASES").map_or(24, |cases| cases.parse().expect("a number"));
    let config = ProptestConfig { cases, failure_persistence: None, ..ProptestConfig::default() };
    let edited = Cell::new(0);
    let tried = TestRunner::new(config).run(&(prop::sample::select(format.files), values()), |(file, value)| {
        env.write(&format!("out/{}", format.name), file);
        let ran = env.refloat(&["run", "book.yaml", "-p", &format!("v={value}")]);
        let after = fs::read_to_string(&path).expect("the file");
        if ran.code != Some(0) {
            prop_assert_eq!((ran.code, after.as_str()), (Some(4), file), "{:?}", ran);
            return Ok(());
        }
        edited.set(edited.get() + 1);
        let read = env.program("sh", &["-ec", format.reader, "sh", &path]).capture();
        prop_assert_eq!(&read.out, &format!("{value}\n"), "{}\n{}", after, read.err);
        Ok(())
    });
    tried.unwrap_or_else(|why| panic!("{why}"));
    assert!(edited.get() >= cases / 4, "only {} of {cases} edits were made", edited.get());
}

#[test]
#[ignore = "needs a download"]
fn sshd_reads_what_was_set() {
    let files = &[
        "UseDNS no\nMatch User upload\n    AuthorizedKeysCommandUser exception\n",
        "authorizedkeyscommanduser old # why\nUseDNS no\n",
        "AUTHORIZEDKEYSCOMMANDUSER=\"old one\"\r\nMatch Group a\r\nAuthorizedKeysCommandUser other\r\n",
    ];
    // `-G` came with OpenSSH 9.3
    let sshd = format!("{}/sshd", std::env::var("OPENSSH").unwrap_or_default());
    let reader = &format!(r#"{sshd} -G -f "$1" | sed -n 's/^AuthorizedKeysCommandUser //Ip'"#);
    is_read_as_meant(&Format { name: "sshd_config", files, keys: "key: AuthorizedKeysCommandUser", reader }, &sshd);
}

#[test]
fn postgres_reads_what_was_set() {
    let files = &["#primary_conninfo = ''\nport = 1\n", "PRIMARY_CONNINFO 'it''s'\t# why\n", "primary_conninfo=a#why"];
    let reader =
        r#"for program in /usr/lib/postgresql/*/bin/postgres; do :; done; "$program" -C primary_conninfo -D "${1%/*}""#;
    let format = Format { name: "postgresql.conf", files, keys: "key: primary_conninfo", reader };
    is_read_as_meant(&format, "/usr/lib/postgresql/*/bin/postgres");
}

#[test]
fn mariadb_reads_what_was_set() {
    let files = &[
        "[mysqld]\nport=1\n[client]\ninit-file = other\n",
        "[mysqld]\ninit_file = old # why\n",
        "[MySQLd]\r\ninit-file='a#b'\r\n",
    ];
    let reader = r#"my_print_defaults --defaults-file="$1" mysqld | sed -n 's/^--init.file=//p'"#;
    let format = Format { name: "server.cnf", files, keys: "section: mysqld, key: init-file", reader };
    is_read_as_meant(&format, "my_print_defaults");
}

#[test]
fn a_shell_reads_what_was_set() {
    let files = &["A=1\n", "export OPTS='-a' # why\n", "OPTS=\"a b\"\nB=2\n", "OPTS=#a\n"];
    let reader = r#". "$1"; printf '%s\n' "$OPTS""#;
    is_read_as_meant(&Format { name: "web", files, keys: "key: OPTS", reader }, "sh");
}

#[test]
fn systemd_reads_what_was_set() {
    let files =
        &["[Service]\nExecStart=/bin/true\n", "[Unit]\nDescription=\"old\" # one\n[Service]\nExecStart=/bin/true\n"];
    let reader = r#"LC_ALL=C.UTF-8 SYSTEMD_LOG_LEVEL=debug systemd-analyze verify --man=no "$1" 2>/dev/null |
        sed -n '/Unit web.service:/ { n; s/^[[:space:]]*Description: //p; }'"#;
    let format = Format { name: "web.service", files, keys: "section: Unit, key: Description", reader };
    is_read_as_meant(&format, "systemd-analyze");
}

#[test]
fn other_parsers_read_what_was_set() {
    for (name, files, reader) in [
        (
            "web.json",
            &["{}", "{\n  \"a\": { \"b\": \"old\" }\n}\n"],
            r#"/usr/bin/python3 -c 'import json, sys; print(json.load(open(sys.argv[1]))["a"]["b"] + "")' "$1""#,
        ),
        (
            "web.toml",
            &["c = 1\n", "[a]\r\n# why\r\nb = 'old' # one\r\n"],
            r#"/usr/bin/python3 -c 'import tomllib, sys; print(tomllib.load(open(sys.argv[1], "rb"))["a"]["b"] + "")' "$1""#,
        ),
        (
            "web.yaml",
            &["a: { c: 1 }\n", "a:\n  b: old # why\n"],
            r#"/usr/bin/python3 -c 'import yaml, sys; print(yaml.safe_load(open(sys.argv[1]))["a"]["b"] + "")' "$1""#,
        ),
    ] {
        // Debian's Ansible brings PyYAML
        is_read_as_meant(&Format { name, files, keys: "key: a.b", reader }, "/usr/bin/ansible-inventory");
    }
}
