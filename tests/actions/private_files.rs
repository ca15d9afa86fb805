//! A new file with a secret is private.

use std::fs;
use std::os::unix::fs::PermissionsExt as _;

use super::{Bench, attributes};

const READ_SECRET: &str = "  - { id: read, hosts: a, sensitive: true, gather: { token: { read: OUT/source } } }\n";

fn mode(bench: &Bench, name: &str) -> u32 {
    fs::metadata(bench.out(name)).expect("a file").permissions().mode() & 0o777
}

#[test]
fn a_new_file_with_a_secret_is_private_unless_its_step_says_otherwise() {
    let group = rustix::process::getegid().as_raw();
    for (action, wanted) in [
        ("file: { path: OUT/new, content: 'a {{outputs.read.token}}' }", 0o600),
        ("file: { path: OUT/new, json: { token: '{{outputs.read.token}}' } }", 0o600),
        ("file: { path: OUT/new, template: token.hbs }", 0o600),
        ("file: { path: OUT/new, upload: server.key }", 0o600),
        ("sensitive: true, file: { path: OUT/new, content: x }", 0o600),
        ("sensitive: true, copy: { from: OUT/source, to: OUT/new }", 0o600),
        (&format!("file: {{ path: OUT/new, content: '{{{{outputs.read.token}}}}', group: '{group}' }}"), 0o640),
        ("file: { path: OUT/new, content: '{{outputs.read.token}}', mode: '0644' }", 0o644),
        ("file: { path: OUT/new, content: password=Marten-12 }", 0o600),
        ("file: { path: OUT/new, content: x }", 0o644),
    ] {
        let bench = Bench::new();
        fs::write(bench.out("source"), "Zebra-91-quilt").expect("a file");
        fs::create_dir(bench.beside("templates")).expect("a folder");
        fs::write(bench.beside("templates/token.hbs"), "{{outputs.read.token}}").expect("a file");
        let key = ["BEGIN", "END"].map(|edge| format!("-----{edge} EC PRIVATE KEY-----\n")).join("AAAA\n");
        fs::write(bench.beside("server.key"), key).expect("a file");
        bench.run(&format!("{READ_SECRET}  - {{ id: it, hosts: a, {action} }}\n")).well(&["ok", "changed"]);
        assert_eq!(mode(&bench, "new"), wanted, "{action}");
    }
}

#[test]
fn the_copy_of_a_private_file_is_not_opened_to_another_group() {
    let Some(bench) = attributes::bench("") else { return };
    attributes::sh(&bench, "cp -p d/plain d/theirs; chgrp daemon d/theirs");
    for (from, more, wanted) in
        [("theirs", "", 0o600), ("rich", "", 0o600), ("plain", "", 0o640), ("theirs", ", group: daemon", 0o640)]
    {
        bench.run(&attributes::step(&format!("copy: {{ from: OUT/d/{from}, to: OUT/new{more} }}"))).well(&["changed"]);
        assert_eq!(mode(&bench, "new"), wanted, "{from}{more}");
        fs::remove_file(bench.out("new")).expect("the copy");
    }
}
