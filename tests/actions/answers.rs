//! Probes have three results: an answer, "there is none", and no answer. No answer never satisfies a guard, however it is
//! phrased, and its reason is shown.

use std::collections::BTreeMap;
use std::io::{BufRead as _, BufReader, Write as _};
use std::net::TcpListener;

use super::{Bench, Ran};
use crate::support::TestEnv;

/// A server that answers each request with the status in its path, and a page that says so.
pub(super) fn statuses() -> u16 {
    let listener = TcpListener::bind("127.0.0.1:0").expect("a port");
    let port = listener.local_addr().expect("an address").port();
    std::thread::spawn(move || {
        for stream in listener.incoming() {
            let mut stream = stream.expect("a request");
            let lines = BufReader::new(stream.try_clone().expect("a stream")).lines();
            let head: Vec<String> = lines.map_while(Result::ok).take_while(|line| !line.is_empty()).collect();
            let status = head[0].split(['/', ' ']).nth(2).expect("a path").to_owned();
            let page = if status == "200" { "\"\"".to_owned() } else { format!("page {status}") };
            let _ = write!(stream, "HTTP/1.1 {status} x\r\ncontent-length: {}\r\n\r\n{page}", page.len());
        }
    });
    port
}

/// A port that nobody listens on.
pub(super) fn closed() -> u16 {
    let listener = TcpListener::bind("127.0.0.1:0").expect("a port");
    listener.local_addr().expect("an address").port()
}

/// What a dry run says of these guards, each the only one of its step.
pub(super) fn verdicts(bench: &Bench, guards: &[String]) -> Vec<(String, String)> {
    const ALLOW: &str = "# refloat: allow(always-holds) it must not hold without an answer";
    let step = |(n, guard): (usize, &String)| format!("  - {{ id: g{n}, hosts: a, require: {guard} }} {ALLOW}\n");
    let steps: String = guards.iter().enumerate().map(step).collect();
    let checked = bench.refloat(&["check", "book.yaml", "-i", "inventory.yaml"], &steps);
    let ran: Ran = bench.ran(&checked, &steps);
    let mut found: BTreeMap<&str, (String, String)> = BTreeMap::new();
    for event in ran.events("guard_judged") {
        let text = |key: &str| event[key].as_str().unwrap_or_default().to_owned();
        let verdict = text("verdict");
        let seen = text("seen");
        let worse = found.get(event["step"].as_str().expect("a step")).is_none_or(|(known, _)| known == "holds");
        if worse {
            found.insert(event["step"].as_str().expect("a step"), (verdict, seen));
        }
    }
    (0..guards.len())
        .map(|n| found.remove(&*format!("g{n}")).unwrap_or_else(|| panic!("g{n}: {}", ran.shown)))
        .collect()
}

#[test]
fn what_could_not_be_asked_holds_in_no_phrasing() {
    let port = statuses();
    let closed = closed();
    let bench = Bench::new();
    std::fs::write(bench.out("text"), "here\n").expect("a file");
    let url = |status: u16| format!("http: 'http://127.0.0.1:{port}/{status}', parse: json");
    let missing = bench.out("none").display().to_string();
    let rows = [
        // answered
        (format!("{{ {}, that: empty result.body }}", url(200)), "holds", ""),
        (format!("{{ {}, that: not (empty result.body) }}", url(200)), "fails", ""),
        // no permission, an error, a redirection: nobody has answered
        (format!("{{ {}, that: empty result.body }}", url(403)), "unknown", "403"),
        (format!("{{ {}, optional: true, that: empty result.body }}", url(403)), "unknown", "403"),
        (format!("{{ {}, optional: true, that: not (empty result.body) }}", url(403)), "unknown", "403"),
        (format!("{{ {}, optional: true, that: not (eq result.body \"x\") }}", url(500)), "unknown", "500"),
        (format!("{{ {}, optional: true }}", url(503)), "unknown", "503"),
        (format!("{{ {} }}", url(301)), "unknown", "301"),
        (
            format!("{{ every: {{ hosts: a, {}, optional: true, that: empty result.body }} }}", url(500)),
            "unknown",
            "500",
        ),
        (format!("{{ count: {{ hosts: a, {}, exactly: 0 }} }}", url(500)), "unknown", "of 1 hosts"),
        (format!("{{ agree: {{ hosts: a, {}, optional: true, value: result.body }} }}", url(401)), "unknown", "401"),
        // whoever reads the status judges by themselves
        (format!("{{ {}, that: [ eq result.status 500, eq result.body \"page 500\" ] }}", url(500)), "holds", ""),
        // there is none
        (format!("{{ {} }}", url(404)), "fails", "404"),
        (format!("{{ {}, optional: true, that: empty result.body }}", url(404)), "holds", ""),
        (format!("{{ http: 'http://127.0.0.1:{closed}/', optional: true, that: empty result.body }}"), "holds", ""),
        (format!("{{ port: {closed}, that: not result.open }}"), "holds", ""),
        (format!("{{ read: {missing}, optional: true, that: empty result.value }}"), "holds", ""),
        // an answer that cannot be parsed
        ("{ command: echo x, parse: json, optional: true, that: empty result.value }".to_owned(), "unknown", "JSON"),
        ("{ command: 'true', parse: json, optional: true, that: empty result.value }".to_owned(), "holds", ""),
        // commands: another code is their own no; one that never ran has said nothing
        ("{ command: 'false', optional: true, that: empty result.value }".to_owned(), "holds", ""),
        ("{ command: refloat-none, optional: true, that: empty result.value }".to_owned(), "unknown", "not found"),
        ("{ command: refloat-none, that: eq result.exit 127 }".to_owned(), "holds", ""),
        (
            "{ command: { argv: [ sh, -c, 'kill -9 $$' ] }, that: not (contains result.stdout \"x\") }".to_owned(),
            "unknown",
            "exit 137",
        ),
        (
            "{ command: sleep 60, timeout: 1s, optional: true, that: empty result.value }".to_owned(),
            "unknown",
            "within 1s",
        ),
        ("{ command: timeout 1 sleep 60, optional: true, that: empty result.value }".to_owned(), "unknown", "exit 124"),
        // the middle of a long output was cut
        (format!("{{ command: {LONG}, that: not (contains result.stdout \"ERROR\") }}"), "unknown", "longer than"),
        (format!("{{ command: {LONG}, that: contains result.stdout \"begins\" }}"), "holds", ""),
        (format!("{{ command: {LONG}, that: eq result.exit 0 }}"), "holds", ""),
    ];
    let guards: Vec<String> = rows.iter().map(|(guard, ..)| guard.clone()).collect();
    for ((guard, verdict, why), (found, seen)) in rows.iter().zip(verdicts(&bench, &guards)) {
        assert_eq!(found, *verdict, "{guard}: {seen}");
        assert!(seen.contains(why), "{guard}: {seen}");
    }
}

/// Some 20 MB with an error in the middle. A busy machine needs longer for them than a probe may take by default.
const LONG: &str =
    "'echo begins; yes aaaaaaaaa | head -n 1000000; echo ERROR; yes aaaaaaaaa | head -n 1000000', timeout: 2m";

#[test]
fn a_value_that_could_not_be_asked_stays_unknown_and_says_why() {
    let port = statuses();
    let bench = Bench::new();
    let see = format!(
        "  - id: see\n    hosts: a\n    gather: {{ leader: {{ http: 'http://127.0.0.1:{port}/403', optional: true }}, none: {{ http: 'http://127.0.0.1:{port}/404', optional: true }} }}\n"
    );
    let told = format!(
        "{see}  - {{ id: told, hosts: a, note: '{{{{outputs.see.leader}}}} {{{{default outputs.see.none \"none\"}}}}' }}\n"
    );
    let ran = bench.run(&told);
    ran.well(&["ok", "ok"]);
    let note = ran.notes().concat();
    assert!(note.starts_with("⟨unknown: ") && note.contains("403") && note.ends_with("⟩ none"), "{note}");
    let ended = ran.events("unit_ended").next().expect("an end");
    assert!(ended["outputs"]["leader"].is_null() && ended["unknown"]["/leader"].to_string().contains("403"), "{ended}");
    let act = "run: 'touch OUT/acted'\n    undo: none\n    why: a mark\n";
    for (n, line) in [
        "when: empty outputs.see.leader",
        "when: not (empty outputs.see.leader)",
        "done_when: { that: eq outputs.see.leader \"x\" }\n    when: eq (default outputs.see.leader \"\") \"\"",
    ]
    .iter()
    .enumerate()
    {
        bench.run(&format!("{see}  - id: act\n    hosts: a\n    {line}\n    {act}")).failed("403");
        assert!(!bench.out("acted").exists(), "{n}: {line}");
    }
    let picked = "  - id: whom\n    pick: { whom: { from: a, where: empty outputs.see.leader, at_least: 0 } }\n";
    bench.run(&format!("{see}{picked}")).failed("403");
}

#[test]
fn a_folder_that_cannot_be_searched_hides_what_is_in_it() {
    if !rustix::process::geteuid().is_root() {
        return;
    }
    let bench = Bench::new();
    let deep = bench.out("closed/deep");
    std::fs::create_dir_all(&deep).expect("folders");
    std::fs::write(deep.join("data"), "x").expect("a file");
    let mode = |mode| std::os::unix::fs::PermissionsExt::from_mode(mode);
    std::fs::set_permissions(bench.out("closed"), mode(0o700)).expect("a mode");
    std::fs::set_permissions(bench.beside("."), mode(0o755)).expect("a mode");
    let steps = |probe: &str| {
        format!(
            "  - id: it\n    hosts: a\n    sudo: nobody\n    require: {{ {probe}: OUT/closed/deep/data, optional: true, that: {} }}\n",
            if probe == "path" { "not result.exists" } else { "empty result.value" }
        )
    };
    for probe in ["path", "read"] {
        bench.run(&steps(probe)).failed("ermission denied");
    }
}

/// On simulated hosts a reading fails at one of two, or is left out there, and the recovery must not begin.
const READ: &str = r#"runbook: test/read
risk: destructive
lock: x
steps:
  - id: see
    hosts: web
    reach: best-effort
    tolerate: 1
    gather:
      leader: { http: "http://127.0.0.1:8500/v1/status/leader", parse: json }
      peer: { port: 8300, optional: true }
  - id: nobody-leads
    symptom: { every: { hosts: web, that: empty outputs.see.leader }, message: a leader answers }
  - id: same
    require: { agree: { hosts: web, value: outputs.see.peer } }
  - id: agree
    confirm: { message: go, type: go }
  - id: stop
    hosts: web[0]
    service: { name: consul, state: stopped }
"#;

const WORLDS: &str = r#"test: test/read
inventory: { "web-[1:2]": { groups: [web], address: "10.0.0.{{n}}" } }
answers: { agree: go }
world:
  web: { services: { consul: running }, ports: { 8300: open }, http: { "http://127.0.0.1:8500/v1/status/leader": { json: "" } } }
cases:
  - name: nobody leads
    expect: { outcome: ok }
  - name: one may not be asked
    world: { web-2: { http: { "http://127.0.0.1:8500/v1/status/leader": { status: 403, body: denied } } } }
    expect: { outcome: refused, step: nobody-leads, message: "cannot tell: web-2: leader: " }
  - name: one cannot be reached
    world: { web-2: { unreachable: true } }
    expect: { outcome: refused, step: nobody-leads, message: "cannot tell: web-2: " }
  - name: two ports that cannot be asked are not the same
    world: { web: { ports: { 8300: forbidden } } }
    expect: { outcome: refused, step: same, message: "cannot tell: " }
"#;

#[test]
fn a_reading_that_failed_or_was_left_out_is_no_answer() {
    let env = TestEnv::new();
    env.write("test/read.yaml", READ);
    env.write("test/read.test.yaml", WORLDS);
    let output = env.ends(0, "test test/read.test.yaml");
    assert!(output.out.contains("4 passed"), "{output:?}");
}
