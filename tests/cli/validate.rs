//! Size limits of input files: larger input is refused with a position, by counters rather than timeouts, in little memory and
//! on a worker's small stack.

use std::fmt::Write as _;

use refloat::base::diag::Diagnostics;
use refloat::base::span::SourceId;
use refloat::text::{MAX_ALIASES, MAX_BYTES, MAX_DEPTH, MAX_NODES, parse};
use serde_json::Value;

use crate::support::{Capture as _, CommandOutput, TestEnv};

/// The code and the place of the one finding; `None`: the text is read.
fn finding(text: &str) -> Option<(&'static str, u32)> {
    let diags = Diagnostics::new();
    let tree = parse(SourceId(0), text, &diags);
    let all = diags.into_sorted();
    assert_eq!(tree.is_none(), !all.is_empty(), "{all:?}");
    assert!(all.len() < 2, "{all:?}");
    all.first().map(|one| (one.code, one.span.expect("a place").start))
}

/// Exactly at each limit a text is read; one more is refused, at that place.
#[test]
fn the_counters_are_exact() {
    let deep = |n: usize| format!("a: {}1{}", "[".repeat(n), "]".repeat(n));
    // the map around it is a level
    assert_eq!(finding(&deep(MAX_DEPTH - 1)), None);
    let (code, at) = finding(&deep(MAX_DEPTH)).expect("too deep");
    assert_eq!((code, at as usize), ("text-too-large", 3 + MAX_DEPTH - 1));

    let aliases = |n: usize| format!("a: &x 1\nb: [{}]", vec!["*x"; n].join(","));
    assert_eq!(finding(&aliases(MAX_ALIASES)), None);
    let (code, at) = finding(&aliases(MAX_ALIASES + 1)).expect("too many");
    assert_eq!((code, at as usize), ("text-too-large", 8 + 4 + 3 * MAX_ALIASES));

    let large = |n: usize| format!("a: \"{}\"", "x".repeat(n - 5));
    assert_eq!(finding(&large(MAX_BYTES)), None);
    assert_eq!(finding(&large(MAX_BYTES + 1)), Some(("text-too-large", u32::try_from(MAX_BYTES).expect("small"))));

    // the map, its key and the list are values too
    let nodes = |n: usize| format!("a: [{}]", vec!["1"; n].join(","));
    assert_eq!(finding(&nodes(MAX_NODES - 3)), None);
    let (code, at) = finding(&nodes(MAX_NODES + 1)).expect("too many");
    assert_eq!(code, "text-too-large");
    assert!(at as usize >= 2 * (MAX_NODES - 10), "at the value that is too much: {at}");
}

fn laughs() -> String {
    let mut laughs = "a0: &a0 [x,x,x,x,x,x,x,x,x,x]\n".to_owned();
    for n in 1..9 {
        writeln!(laughs, "a{n}: &a{n} [{}]", vec![format!("*a{}", n - 1); 10].join(",")).expect("a string");
    }
    laughs
}

/// `refloat validate` or `refloat plan` of a text in 160 MiB of data. The program's own code does not count.
fn refloat(verb: &str, text: &str) -> CommandOutput {
    let env = TestEnv::new().isolated();
    env.write("book.yaml", text);
    env.write("inventory.yaml", "inventory: t\nhosts: { \"web-[1:200]\": }\n");
    let limited = ["sh", "-c", "ulimit -d 163840 && exec \"$0\" \"$@\""];
    env.behind(&limited, &[verb, "book.yaml", "-i", "inventory.yaml", "--output", "json"]).capture()
}

#[test]
fn what_is_too_large_is_refused_in_little_memory() {
    for (what, text) in [
        ("bytes", format!("a: \"{}\"", "x".repeat(16 * MAX_BYTES))),
        ("depth", format!("a: {}", "[".repeat(MAX_BYTES - 10))),
        ("block depth", (0..1_000).fold(String::new(), |text, n| text + &" ".repeat(n) + "a:\n")),
        ("aliases", format!("a: &x 1\nb: [{}]", "*x,".repeat(100_000))),
        ("values", format!("a: [{}]", "1,".repeat(500_000))),
        ("laughs", laughs()),
    ] {
        let planned = refloat("plan", &text);
        assert_eq!(planned.code, Some(3), "{what}: {}", planned.err);
        let output = refloat("validate", &text);
        assert_eq!(output.code, Some(3), "{what}: {}", output.err);
        let document: Value = serde_json::from_str(&output.out).expect("JSON");
        let all = document["diagnostics"]["diagnostics"].as_array().expect("a list");
        assert_eq!(all.len(), 1, "{what}: {all:#?}");
        // a text that was never read has no place, as it has no lines
        let code = all[0]["code"].as_str().expect("a code");
        assert!(
            code == "text-too-large" && all[0]["place"]["line"].is_number() || code == "unreadable",
            "{what}: {all:#?}"
        );
    }
}

#[test]
fn the_largest_text_that_is_read_needs_little_memory() {
    let list = vec!["1"; 150_000].join(",");
    let text = format!(
        "runbook: a/b\nrisk: read-only\nparams:\n  a: {{ type: list, default: [{list}] }}\nsteps: [ {{ note: a }} ]\n"
    );
    for verb in ["validate", "plan"] {
        let output = refloat(verb, &text);
        assert_eq!(output.code, Some(0), "{verb}: {}", output.err);
    }
    // many steps, each rendered for each of many hosts
    let steps = (0..400).fold(String::new(), |text, n| {
        text + &format!("  - {{ id: s{n}, hosts: all, run: \"echo {{{{host.name}}}} {n}\", undo: none, why: x }}\n")
    });
    let output = refloat("plan", &format!("runbook: a/b\nrisk: reversible\nsteps:\n{steps}"));
    assert_eq!(output.code, Some(0), "{}", output.err);
}

/// A worker's stack is small, and a runtime of one thread has no other.
#[test]
fn the_deepest_text_is_read_on_a_runtime_of_one_thread() {
    let worker = std::thread::Builder::new().stack_size(256 * 1024).spawn(|| {
        let runtime = tokio::runtime::Builder::new_current_thread().build().expect("a runtime");
        runtime.block_on(async {
            let deep = |n: usize| format!("a: {}1{}", "[".repeat(n), "]".repeat(n));
            (finding(&deep(MAX_DEPTH - 1)), finding(&deep(100_000)).map(|(code, _)| code))
        })
    });
    let seen = worker.expect("a thread").join().expect("no panic");
    assert_eq!(seen, (None, Some("text-too-large")));
}

#[test]
fn what_a_web_page_leaves_in_any_yaml_file_is_named() {
    let files = [
        ("runbooks/a/b.yaml", "runbook: a/b\nrisk: read-only\nsteps:\n  - note: hello\n"),
        ("runbooks/a/b.test.yaml", "test: a/b\ninventory:\n  web-1: {}\ncases: [ { name: one } ]\n"),
        ("runbooks/a/b.drill.yaml", "drill: a/b\nlab:\n  kit: bare\n"),
        ("refloat.yaml", "notify:\n  ops: { webhook: { url: 'http://127.0.0.1/' } }\n"),
        ("serve.yaml", "listen: 127.0.0.1:8080\nusers:\n  ada: {}\n"),
        ("own.yaml", "inventory: here\nhosts:\n  web-1: {}\n"),
        ("ansible.yaml", "all:\n  vars: { a: b }\n  hosts:\n    web-1:\n"),
    ];
    for (file, text) in files {
        for (pasted, cause) in [
            (text.replacen(": ", ":\u{a0}", 1), "no-break space"),
            (text.replace("  ", "\u{a0}\u{a0}"), "no-break space"),
            (format!("```yaml\n{text}```\n"), "Markdown fence"),
        ] {
            let env = TestEnv::with_runbook("");
            env.write(file, &pasted);
            let is_inventory = ["own.yaml", "ansible.yaml"].contains(&file);
            let said =
                if is_inventory { env.refloat(&["hosts", "-i", file]) } else { env.refloat(&["validate", file]) };
            assert!(said.err.contains(cause), "{pasted}\n{}", said.err);
        }
    }
}

#[test]
fn placeholder_in_a_script_is_an_error() {
    let env = TestEnv::with_runbook("runbook: a/b\nrisk: reversible\nsteps: [ { hosts: a, run: { script: x.sh } } ]\n");
    env.write("x.sh", "#!/bin/sh\ndbctl drop <member> --force\n");
    let said = env.ends(3, "validate r.yaml").err;
    assert!(said.contains("line 2: `<member>` is a placeholder") && said.contains("by `args`"), "{said}");
}
