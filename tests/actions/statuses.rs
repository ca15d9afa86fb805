//! Statuses and exit codes of probes: those that count as success, and the messages for the others.

use super::Bench;
use super::answers::{closed, statuses, verdicts};

#[test]
fn listed_statuses_and_codes_are_success() {
    let port = statuses();
    let url = |status: u16| format!("'http://127.0.0.1:{port}/{status}'");
    let rows = [
        (format!("{{ http: {}, ok_status: [ 200, 429 ] }}", url(429)), "holds", "429"),
        (format!("{{ http: {{ url: {}, ok_status: 429 }} }}", url(429)), "holds", "429"),
        (format!("{{ http: {}, ok_status: 429 }}", url(200)), "fails", "200"),
        (format!("{{ http: {}, ok_status: 429 }}", url(503)), "unknown", "503"),
        (format!("{{ http: {}, ok_status: 500, that: contains result.body 'page' }}", url(500)), "holds", ""),
        (
            format!("{{ http: {}, that: contains result.body 'page' }}", url(500)),
            "unknown",
            "`ok_status: [ 200, 500 ]`",
        ),
        (
            format!("{{ http: {}, parse: json, that: [ eq result.value '', eq result.body '' ] }}", url(200)),
            "holds",
            "",
        ),
        ("{ command: exit 3, ok_codes: [ 0, 3 ] }".to_owned(), "holds", "exit 3"),
        (
            "{ command: { command: echo 7; exit 127, ok_codes: [ 127 ] }, parse: int, that: eq result.value 7 }"
                .to_owned(),
            "holds",
            "",
        ),
        ("{ command: 'true', ok_codes: [ 3 ] }".to_owned(), "fails", "exit 0"),
    ];
    let guards: Vec<String> = rows.iter().map(|(guard, ..)| guard.clone()).collect();
    for ((guard, verdict, why), (found, seen)) in rows.iter().zip(verdicts(&Bench::new(), &guards)) {
        assert!(found == *verdict && seen.contains(why), "{guard}: {found}: {seen}");
    }
}

#[test]
fn gather_keeps_a_status_that_it_is_asked_for() {
    let http = format!("http: 'http://127.0.0.1:{}/429'", statuses());
    let gather = |probes: &str, note: &str| {
        Bench::new().run(&format!("  - {{ id: see, hosts: a, gather: {{ {probes} }} }}\n  - {{ note: '{note}' }}\n"))
    };
    let probes = format!(
        "a: {{ {http}, value: result.status }}, b: {{ {http}, ok_status: 429 }}, c: {{ command: exit 3, value: result.exit }}"
    );
    assert_eq!(
        gather(&probes, "{{outputs.see.a}}, {{outputs.see.b}}, {{outputs.see.c}}").notes(),
        ["429, page 429, 3"]
    );
    gather(&format!("a: {{ {http}, ok_status: 200, value: result.status }}"), "x").failed("429 page 429");
}

#[test]
fn a_sensitive_failure_tells_its_status_and_nothing_else() {
    let url = format!("'http://127.0.0.1:{}/403'", statuses());
    for (step, why) in [
        (format!("http: {{ url: {url} }}"), "status 403"),
        (format!("require: {{ http: {url} }}"), "status 403"),
        (format!("require: {{ agree: {{ hosts: a, http: {url}, value: result.value }} }}"), "status 403"),
        (format!("gather: {{ x: {{ http: {url} }} }}"), "status 403"),
        (format!("require: {{ http: 'http://127.0.0.1:{}/' }}", closed()), "connection refused"),
        ("gather: { x: { command: 'echo page $((400 + 3)) >&2; exit 3' } }".to_owned(), "exit 3"),
    ] {
        let ran = Bench::new().run(&format!("  - {{ id: see, hosts: a, sensitive: true, {step} }}\n"));
        ran.failed(&format!("{why} (sensitive: not shown)"));
        assert!(!format!("{}{}", ran.shown, ran.report).contains("page 403"), "{}", ran.shown);
    }
}

#[test]
fn a_value_keeps_its_slashes_only_with_url_path() {
    let port = statuses();
    let get = |value: &str, insert: &str| {
        let url = format!("http://127.0.0.1:{port}/404/{{{{{insert} outputs.the.key}}}}");
        Bench::new().run(&format!(
            "  - {{ id: the, set: {{ key: '{value}' }} }}\n  - {{ id: get, hosts: a, require: {{ http: '{url}' }} }}\n"
        ))
    };
    get("a b/c?", "").failed("/404/a%20b%2Fc%3F: 404 page 404; to keep the `/` of a value, insert it with `url_path`");
    get("a b/c?", "url_path").failed("/404/a%20b/c%3F: 404");
    get("a/../c", "url_path").failed("lead to another folder");
}
