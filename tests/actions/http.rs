//! `http` as an action: requests, accepted responses, and the outcome without a response.

use std::io::{BufRead as _, BufReader, Read as _, Write as _};
use std::net::TcpListener;
use std::sync::mpsc::{Receiver, channel};

use super::Bench;
use crate::support::TestEnv;

/// A server that gives these answers in turn, an empty one being none at all, and tells what it was sent.
fn server(answers: &'static [&'static str]) -> (u16, Receiver<String>) {
    let listener = TcpListener::bind("127.0.0.1:0").expect("a port");
    let port = listener.local_addr().expect("an address").port();
    let (sender, requests) = channel();
    std::thread::spawn(move || {
        for answer in answers {
            let (mut stream, _) = listener.accept().expect("a request");
            let mut reader = BufReader::new(stream.try_clone().expect("a stream"));
            let mut head = String::new();
            let mut length = 0;
            while !head.ends_with("\r\n\r\n") {
                let from = head.len();
                assert!(reader.read_line(&mut head).expect("a line") > 0, "{head}");
                if let Some(value) = head[from..].to_ascii_lowercase().strip_prefix("content-length:") {
                    length = value.trim().parse().expect("a length");
                }
            }
            let mut body = vec![0; length];
            reader.read_exact(&mut body).expect("a body");
            sender.send(head + &String::from_utf8_lossy(&body)).expect("the test listens");
            if !answer.is_empty() {
                write!(stream, "HTTP/1.1 {answer}").expect("it is sent");
            }
        }
    });
    (port, requests)
}

const NO_CONTENT: &str = "204 No Content\r\n\r\n";
const JSON: &str = "200 OK\r\ncontent-length: 12\r\nx-index: 7\r\n\r\n{\"ok\": true}";

#[test]
fn a_request_is_sent_once_and_its_answer_is_read() {
    let (port, requests) = server(&[JSON, JSON, NO_CONTENT]);
    let steps = format!(
        "  - id: put\n    hosts: controller\n    http: {{ url: 'http://127.0.0.1:{port}/v1/kv/a?cas=0', method: PUT, headers: {{ x-token: abc }}, json: {{ node: '{{{{host.name}}}}', n: [ 1 ] }} }}\n    parse: json\n    outputs: {{ index: get result.headers \"x-index\" }}\n  - id: get\n    hosts: controller\n    http: {{ url: 'http://127.0.0.1:{port}/' }}\n    parse: json\n  - id: gone\n    hosts: controller\n    http: {{ url: 'http://127.0.0.1:{port}/x', method: DELETE, ok_status: [ 204, 404 ] }}\n  - {{ id: told, note: '{{{{outputs.put.status}}}} {{{{outputs.put.index}}}} {{{{outputs.get.value.ok}}}} {{{{outputs.gone.status}}}}' }}\n"
    );
    let bench = Bench::new();
    assert!(bench.plan(&steps).contains(&format!("PUT http://127.0.0.1:{port}/v1/kv/a?cas=0 (")));
    let ran = bench.run(&steps);
    ran.well(&["changed", "ok", "changed", "ok"]);
    assert_eq!(ran.notes(), ["200 7 true 204"]);
    let put = requests.recv().expect("a request");
    assert!(put.starts_with("PUT /v1/kv/a?cas=0 HTTP/1.1\r\n"), "{put}");
    assert!(put.contains("x-token: abc\r\n") && put.contains("content-type: application/json\r\n"), "{put}");
    let (_, body) = put.split_once("\r\n\r\n").expect("a body");
    let body: serde_json::Value = serde_json::from_str(body).expect("JSON");
    assert_eq!(body, serde_json::json!({ "node": "controller", "n": [1] }));
    assert!(requests.recv().expect("a request").starts_with("GET / "));
    assert!(requests.recv().expect("a request").starts_with("DELETE /x "));
}

#[test]
fn header_replaces_the_default_of_its_name() {
    let (port, requests) = server(&[NO_CONTENT]);
    let headers = "{ HOST: shop, Accept: text/plain, user-Agent: ours, Content-Type: text/json }";
    let request = format!("{{ url: 'http://127.0.0.1:{port}/', method: PUT, headers: {headers}, json: [] }}");
    Bench::new().run(&format!("  - {{ id: put, hosts: controller, http: {request} }}\n")).well(&["changed"]);
    let sent = requests.recv().expect("a request");
    for (name, value) in
        [("host", "shop"), ("accept", "text/plain"), ("user-agent", "ours"), ("content-type", "text/json")]
    {
        let values: Vec<&str> = sent.lines().filter_map(|line| line.strip_prefix(name)?.strip_prefix(": ")).collect();
        assert_eq!(values, [value], "{sent}");
    }
}

#[test]
fn query_is_encoded() {
    let (port, requests) = server(&[JSON, JSON]);
    let query = r#"{ query: 'sum by (job) (up{job=~"a.+"}) == 0', 'match[]': [ a&b, '{{host.name}} é' ], limit: 5, gone: '{{null}}' }"#;
    let request = |url: &str| format!("{{ url: 'http://127.0.0.1:{port}{url}', query: {query} }}");
    let action = request("/q");
    let probe = request("/q?x=1");
    let steps =
        format!("  - {{ hosts: a, http: {action} }}\n  - {{ hosts: a, look: {{ up: {{ http: {probe} }} }} }}\n");
    let bench = Bench::new();
    bench.run(&steps).well(&["ok", "ok"]);
    let encoded = "query=sum%20by%20%28job%29%20%28up%7Bjob%3D~%22a.%2B%22%7D%29%20%3D%3D%200\
                   &match%5B%5D=a%26b&match%5B%5D=a%20%C3%A9&limit=5 HTTP/1.1";
    for begin in ["GET /q?", "GET /q?x=1&"] {
        let sent = requests.recv().expect("a request");
        assert!(sent.starts_with(&format!("{begin}{encoded}")), "{sent}");
    }
}

#[test]
fn blank_in_a_url_suggests_query() {
    let ran = Bench::new().run("  - { hosts: a, look: { up: { http: 'http://{{host.address}}/q?query=up == 0' } } }\n");
    assert_eq!(ran.code, Some(3), "{}", ran.shown);
    ran.failed("write it below `query`");
}

#[test]
fn a_request_without_an_answer_is_unknown_and_one_that_never_left_failed() {
    let (port, requests) = server(&["503 No\r\ncontent-length: 4\r\n\r\nbusy", "", ""]);
    let post = |port: u16| {
        format!(
            "  - id: post\n    hosts: controller\n    http: {{ url: 'http://127.0.0.1:{port}/', method: POST, body: x }}\n"
        )
    };
    let bench = Bench::new();
    bench.run(&post(port)).failed("503 busy");
    let ran = bench.run(&post(port));
    assert_eq!(ran.code, Some(5), "{}", ran.shown);
    assert!(ran.events("unit_ended").any(|event| event["outcome"] == "unknown"), "{}", ran.shown);
    // reading can be done again, so it only failed
    bench
        .run(&format!("  - {{ id: get, hosts: controller, http: {{ url: 'http://127.0.0.1:{port}/' }} }}\n"))
        .failed("127.0.0.1");
    assert_eq!(requests.iter().count(), 3);
    // the server is gone
    bench.run(&post(port)).failed("connection refused");
}

#[test]
fn an_idempotent_request_is_retried_even_without_an_answer() {
    let (port, requests) = server(&["503 No\r\ncontent-length: 0\r\n\r\n", "", NO_CONTENT]);
    let put = format!(
        "  - id: put\n    hosts: controller\n    retry: {{ attempts: 3, delay: 0 }}\n    http: {{ url: 'http://127.0.0.1:{port}/', method: PUT, idempotent: true }}\n"
    );
    let ran = Bench::new().run(&put);
    assert_eq!(ran.code, Some(0), "{}", ran.shown);
    assert_eq!(requests.iter().count(), 3);
}

#[test]
fn a_basic_login_is_sent_and_not_shown() {
    const LOGIN: &str = "YWRhOm9wZW4tc2VzYW1l";
    let (port, requests) = server(&[NO_CONTENT, "200 OK\r\ncontent-length: 20\r\n\r\nYWRhOm9wZW4tc2VzYW1l"]);
    let request = format!("url: 'http://127.0.0.1:{port}/', user: ada, password: '{{{{params.password}}}}'");
    let env = TestEnv::with_runbook(&format!(
        "runbook: a/b\nrisk: read-only\nparams: {{ password: {{ type: secret }} }}\ndefaults: {{ hosts: a-1 }}\nsteps:\n  - {{ id: action, http: {{ {request} }} }}\n  - {{ id: probe, gather: {{ echo: {{ http: {{ {request} }} }} }} }}\n  - {{ id: tell, note: '{{{{outputs.probe.echo}}}}' }}\n"
    ));
    let shown = env.ends(0, "run r.yaml -i i.yaml -p password=open-sesame").all();
    assert!(!shown.contains(LOGIN), "{shown}");
    assert_eq!(
        requests.iter().filter(|request| request.contains(&format!("authorization: Basic {LOGIN}\r\n"))).count(),
        2
    );
}

#[test]
fn an_empty_value_widens_no_request() {
    let (port, requests) = server(&[NO_CONTENT; 2]);
    let bench = Bench::new();
    std::fs::write(bench.out("found"), "").expect("a file");
    let steps = |method: &str, rest: &str| {
        format!(
            "  - {{ id: find, hosts: a, gather: {{ prefix: {{ read: OUT/found }}, owner: {{ path: OUT/found, value: result.target }} }} }}\n  \
             - {{ id: it, hosts: a, http: {{ method: {method}, url: 'http://127.0.0.1:{port}/kv{rest} }}, undo: none }}\n"
        )
    };
    for (rest, why) in [
        ("/{{outputs.find.prefix}}', query: { recurse: true }", "the URL would be another one"),
        ("/app-{{url_path(outputs.find.prefix)}}?recurse'", "the URL would be another one"),
        ("', query: { prefix: '{{outputs.find.prefix}}' }", "the URL would be another one"),
        ("', query: { owner: '{{outputs.find.owner}}' }", "`owner` of the query is null"),
    ] {
        bench.run(&steps("DELETE", rest)).failed(why);
    }
    let meant = "/{{url_path(outputs.find.prefix ?? \"\")}}', query: { owner: '{{outputs.find.owner ?? null}}' }";
    bench.run(&steps("DELETE", meant)).well(&["ok", "changed"]);
    bench.run(&steps("GET", "/{{outputs.find.prefix}}'")).well(&["ok", "ok"]);
    let sent: Vec<String> = requests.iter().collect();
    assert!(sent[0].starts_with("DELETE /kv/ ") && sent[1].starts_with("GET /kv/ "), "{sent:?}");
}
