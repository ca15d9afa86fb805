//! Scripts run exactly as written: the shell of a `#!` line, non-text bytes, final newlines and `-e`.

use std::fs;
use std::io::{BufRead as _, BufReader, Write as _};
use std::net::TcpListener;

use super::Bench;
use super::answers::verdicts;

fn judged(bench: &Bench, rows: &[(&str, &str, &str)]) {
    let guards: Vec<String> = rows.iter().map(|(guard, ..)| (*guard).to_owned()).collect();
    for ((guard, verdict, why), (found, seen)) in rows.iter().zip(verdicts(bench, &guards)) {
        assert!(found == *verdict && seen.contains(why), "{guard}: {found}: {seen}");
    }
}

#[test]
fn shebang_chooses_the_shell() {
    let bench = Bench::new();
    let script = |then: &str| format!(r#""\n#!/usr/bin/env bash\nif [[ a == a ]]; then {then}; fi""#);
    let steps = format!(
        "  - {{ id: see, hosts: a, gather: {{ it: {{ command: {} }} }} }}\n  - {{ id: tell, note: '{{{{outputs.see.it}}}}' }}\n  \
         - {{ id: act, hosts: a, run: {}, undo: [ {{ run: {} }} ], on_failure: undo }}\n",
        script("echo bash"),
        script("exit 7"),
        script("touch OUT/undone"),
    );
    let ran = bench.run(&steps);
    ran.failed("exit 7");
    assert!(ran.notes().contains(&"bash") && bench.out("undone").exists(), "{}", ran.shown);
}

#[test]
fn script_file_for_sh_has_no_bash() {
    let bench = Bench::new();
    fs::write(bench.beside("a.sh"), "#!/bin/sh\necho\n[[ -e a ]] && exit 1\n").expect("a file");
    bench.run("  - { id: a, hosts: a, run: { script: a.sh } }\n").failed("`a.sh`, line 3: `[[` needs bash");
}

#[test]
fn bytes_are_never_replaced() {
    let bench = Bench::new();
    fs::write(bench.out("key"), b"id=7\nname=k\xff\n").expect("a file");
    let listener = TcpListener::bind("127.0.0.1:0").expect("a port");
    let url = format!("'http://{}/'", listener.local_addr().expect("an address"));
    std::thread::spawn(move || {
        for mut stream in listener.incoming().flatten() {
            BufReader::new(&stream).lines().map_while(Result::ok).take_while(|line| !line.is_empty()).for_each(drop);
            let _ = stream.write_all(b"HTTP/1.1 200 x\r\ncontent-length: 2\r\n\r\nk\xff");
        }
    });
    for (source, name) in [
        ("gather: { value: { read: OUT/key } }", "value"),
        ("gather: { value: { command: cat OUT/key } }", "value"),
        (&format!("gather: {{ value: {{ http: {url} }} }}"), "value"),
        (&format!("http: {{ url: {url} }}"), "value"),
        ("run: cat OUT/key", "stdout"),
        ("run: cat OUT/key >&2", "stderr"),
        ("run: cat OUT/key, parse: kv", "value.name"),
    ] {
        let copy = format!("file: {{ path: OUT/copy, content: '{{{{outputs.get.{name}}}}}' }}");
        bench
            .run(&format!("  - {{ id: get, hosts: a, {source} }}\n  - {{ id: put, hosts: a, {copy} }}\n"))
            .failed("not UTF-8");
        assert!(!bench.out("copy").exists(), "{source}");
    }
    judged(
        &bench,
        &[
            ("{ read: OUT/key, that: ne result.value \"a\" }", "unknown", "not UTF-8"),
            ("{ read: OUT/key, that: [ eq result.size_bytes 13, contains result.value \"id=7\" ] }", "holds", ""),
            ("{ read: OUT/key, parse: kv, that: eq result.value.id \"7\" }", "holds", ""),
            ("{ read: OUT/key, matches: é, optional: true, that: empty result.value }", "unknown", ""),
        ],
    );
}

#[test]
fn slips_in_commands_make_no_guard_hold() {
    judged(
        &Bench::new(),
        &[
            ("{ command: echo primary, that: ne result.stdout \"primary\" }", "fails", ""),
            ("{ command: 'printf \"primary\\r\\n\"', that: ne result.value \"primary\" }", "fails", ""),
            ("{ command: echo NaN, parse: float, that: ne result.value 0 }", "unknown", "expected a number"),
            ("{ command: cat OUT/rloe, that: ne result.value \"primary\" }", "unknown", "read `result.exit`"),
            ("{ command: exit 7, that: ne result.value \"primary\" }", "unknown", "read `result.exit`"),
            ("{ command: 'echo down; exit 3', that: ne result.value \"up\" }", "unknown", "read `result.exit`"),
            ("{ command: 'n=$(grep -c a /dev/null); echo $n', that: ne result.value \"0\" }", "unknown", "`-e`"),
            ("{ command: '! refloat-none web' }", "unknown", "not found"),
            ("{ command: echo a, matches: '{{trim \" \"}}' }", "unknown", "is empty"),
            ("{ that: [ ~ ] }", "unknown", "null"),
            // these are answers
            ("{ command: 'refloat-none || true' }", "holds", ""),
            ("{ command: grep a /dev/null, that: empty result.value }", "holds", ""),
            ("{ command: 'echo inactive; exit 3', that: [ eq result.exit 3, ne result.value \"up\" ] }", "holds", ""),
            ("{ command: cat OUT/none, that: [ eq result.exit 1, empty result.value ] }", "holds", ""),
            ("{ command: cat OUT/none, that: eq result.value \"a\" }", "fails", ""),
        ],
    );
}

#[test]
fn empty_line_is_not_watched_for() {
    let bench = Bench::new();
    fs::write(bench.out("log"), "").expect("a file");
    let watch = "{ log: OUT/log, within: 2s, expect: [ { line: '{{trim \" \"}}' } ] }";
    let ran = bench.run(&format!("  - {{ id: a, hosts: a, run: echo error >>OUT/log, watch: {watch} }}\n"));
    assert!(ran.code != Some(0) && ran.shown.contains("is empty"), "{}", ran.shown);
}

#[test]
fn script_that_errexit_ends_says_so() {
    let rows = [
        ("n=$(grep -c a /dev/null); echo $n", true),
        ("[ -d / ] || exit 1; f() { false; echo no; }; f; echo no", true),
        ("trap 'echo bye' EXIT; false; echo no", true),
        ("false", false),
        ("echo a; false", false),
        ("[ -d /none ] || exit 1; ls /; echo no", false),
        ("ls / >/dev/null; f() { exit 1; }; f", false),
        ("set +e; false; false", false),
        ("ls / >/dev/null; exec false", false),
    ];
    let shells = ["sh", "bash"];
    let step = |(n, (shell, (script, _))): (usize, (&str, &(&str, bool)))| {
        format!("  - {{ id: s{n}, hosts: a, on_failure: continue, run: {{ shell: {shell}, command: {script:?} }} }}\n")
    };
    let all = || shells.into_iter().flat_map(|shell| rows.iter().map(move |row| (shell, row)));
    let ran = Bench::new().run(&all().enumerate().map(step).collect::<String>());
    let reasons: Vec<&str> = ran.events("unit_ended").filter_map(|event| event["reason"].as_str()).collect();
    assert_eq!(reasons.len(), all().count(), "{}", ran.shown);
    for ((shell, (script, says)), reason) in all().zip(reasons) {
        assert_eq!(reason.contains("-e"), *says, "{shell}: {script}: {reason}");
    }
    assert_eq!(ran.events("unit_output").filter(|event| event["stream"] == "stderr").count(), 0, "{}", ran.shown);
}
