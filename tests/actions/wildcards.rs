//! A wildcard in a path is refused, unless the author means it as a part of the name.

use std::fs;

use super::Bench;

fn bench_with_lock() -> Bench {
    let bench = Bench::new();
    fs::create_dir(bench.out("locks")).expect("a folder");
    fs::write(bench.out("locks/backup.lock"), "").expect("a file");
    bench
}

#[test]
fn a_wildcard_that_a_value_brings_is_not_taken_for_an_absent_file() {
    let bench = bench_with_lock();
    for action in [
        "require: { path: 'OUT/locks/{{outputs.name.pattern}}', that: not result.exists }",
        "file: { path: 'OUT/locks/{{outputs.name.pattern}}', state: absent }",
        "directory: { path: 'OUT/locks/{{outputs.name.pattern}}', state: absent }",
        "directory: { path: 'OUT/locks/{{outputs.name.pattern}}', state: absent, recursive: true }",
    ] {
        let ran = bench
            .run(&format!("  - {{ id: name, set: {{ pattern: '*.lock' }} }}\n  - {{ hosts: a, id: it, {action} }}\n"));
        assert!(ran.code != Some(0) && ran.report.to_string().contains("would miss"), "{action}: {}", ran.shown);
    }
}

#[test]
fn an_allowed_wildcard_is_a_part_of_the_name() {
    let bench = bench_with_lock();
    let delete = "  - { id: it, hosts: a, file: { path: 'OUT/locks/*.lock', state: absent } }";
    bench.run(&format!("{delete}\n")).failed("`*` is not expanded in a path");
    fs::write(bench.out("locks/*.lock"), "").expect("a file");
    let allowed = format!("{delete} # refloat: allow(unexpanded-path) a script has made it\n");
    bench.run(&allowed).well(&["changed"]);
    bench.run(&allowed).well(&["ok"]);
    assert!(bench.out("locks/backup.lock").exists());
}
