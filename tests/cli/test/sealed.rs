//! Tests of a service that speaks HTTPS and needs people: a manual step, and several answers.

use std::fmt::Write as _;
use std::io::{BufRead as _, BufReader, Write as _};
use std::net::TcpListener;
use std::sync::Arc;

use tokio_rustls::rustls::crypto::ring;
use tokio_rustls::rustls::pki_types::pem::PemObject as _;
use tokio_rustls::rustls::pki_types::{CertificateDer, PrivateKeyDer};
use tokio_rustls::rustls::{ServerConfig, ServerConnection, StreamOwned};

use crate::support::TestEnv;

/// A runbook with these steps, and its test with this world on both hosts and these cases.
fn project(steps: &str, world: &str, cases: &[&str]) -> TestEnv {
    let env = TestEnv::with_runbook("");
    let head = "runbook: vault/unseal\nrisk: destructive\nparams: { holders: { type: list, default: [ ada, bob ] } }\n";
    env.write("runbooks/vault/unseal.yaml", &format!("{head}steps:{steps}"));
    let mut test = format!(
        "test: vault/unseal\ninventory: {{ \"vault-[1:2]\": {{ groups: [ vault ] }} }}\nworld:\n  vault:{world}\ncases:\n"
    );
    for (n, case) in cases.iter().enumerate() {
        writeln!(test, "  - {{ name: case {n}, {case} }}").expect("written");
    }
    env.write("runbooks/vault/unseal.test.yaml", &test);
    env
}

#[test]
fn https_is_answered_without_certificates() {
    let steps = r#"
  - { id: usual, hosts: vault-1, require: { http: { api: vault, path: /v1/sys/health } } }
  - id: mutual
    hosts: vault
    require: { http: { url: "https://vault.example:8300/v1/sys/health", ca: /etc/ca.pem, cert: /etc/me.pem } }
  - { id: sure, confirm: { message: Step down? } }
  - { id: step-down, hosts: vault-2, http: { api: vault, path: /v1/sys/step-down, method: PUT } }
"#;
    let world = r"
    http:
      https://127.0.0.1:8200/v1/sys/health: { json: { sealed: false } }
      https://vault.example:8300/v1/sys/health: {}
      https://vault.example:8300/v1/sys/step-down: { status: 204 }";
    let cases = [
        "world: { vault-2: { env: { VAULT_ADDR: 'https://vault.example:8300' } } }, answers: { sure: 'yes' }, \
         expect: { outcome: ok, changed: [ step-down ] }",
        "answers: { sure: 'yes' }, expect: { outcome: failed, step: step-down, message: '404' }",
        "world: { vault-1: { http: { 'https://127.0.0.1:8200/v1/sys/health': { status: 503 } } } }, \
         expect: { outcome: refused, step: usual, message: '503' }",
    ];
    assert!(project(steps, world, &cases).ends(0, "test").out.contains("3 passed"));
}

const BY_HAND: &str = "
  - { id: unseal, hosts: vault, timeout: 30d, manual: { instructions: Unseal it. }, done_when: { port: 8201 } }
";

#[test]
fn after_says_what_the_person_did() {
    let cases = [
        "answers: { unseal: done }, expect: { outcome: ok }",
        "expect: { outcome: ok, within: 2s }",
        "answers: { unseal: 'no' }, expect: { outcome: refused, code: gate-refused }",
    ];
    let env = project(BY_HAND, " { after: { unseal: { ports: { 8201: open } } } }", &cases);
    assert!(env.ends(0, "test").out.contains("3 passed"));
}

/// Asked twice a second, each of these would be millions of questions.
#[test]
fn a_month_of_waiting_in_vain_is_skipped() {
    let cases = ["answers: { unseal: done }, expect: { outcome: refused }", "expect: { outcome: refused }"];
    project(BY_HAND, " {}", &cases).ends(0, "test");
    for step in ["wait: { until: { port: 8201 }, within: 30d }", "require: { port: 8201, within: 30d }"] {
        let steps = format!("\n  - {{ id: open, hosts: vault, {step} }}\n");
        let said = project(&steps, " {}", &["expect: { within: 29d }"]).ends(1, "test").out;
        assert!(said.contains("within"), "{said}");
    }
}

const KEYS: &str = r#"
  - id: each
    hosts: vault-1
    for_each: params.holders
    steps:
      - { id: key, ask: { message: "The key of {{item}}?", default: none } }
      - { id: give, run: "unseal {{outputs.key.answer}}" }
"#;

#[test]
fn a_list_has_one_answer_for_each_question() {
    let world = " { commands: { 'unseal *': {} } }";
    let cases = [
        "answers: { key: [ a, b ] }, expect: { outcome: ok, commands: { vault-1: [ unseal a, unseal b ] } }",
        "answers: { key: a }, expect: { outcome: ok }",
    ];
    project(KEYS, world, &cases).ends(0, "test");
    let said = project(KEYS, world, &["answers: { key: [ a ] }, expect: { outcome: failed }"]).ends(1, "test").out;
    assert!(said.contains("the test has 1 answer for `key`, and the step asks once more"), "{said}");
}

#[test]
fn a_list_of_changes_goes_on_only_where_the_step_is() {
    let steps = "
  - id: one-by-one
    hosts: vault
    rolling: 1
    steps:
      - { id: sealed, require: { port: 8201, that: not result.open } }
      - { id: unseal, manual: { instructions: Unseal it. }, done_when: { port: 8201 } }
";
    let cases = [
        "answers: { unseal: [ done, done ] }, expect: { outcome: ok }",
        "world: { vault-2: { after: { unseal: [ {}, { ports: { 8201: open } } ] } } }, expect: { outcome: refused }",
    ];
    project(steps, " { after: { unseal: [ { ports: { 8201: open } } ] } }", &cases).ends(0, "test");
}

/// A server with TLS that is sealed at the first request, and not at later ones. Returns its port.
fn unsealed_soon() -> u16 {
    let cert = CertificateDer::from_pem_slice(include_bytes!("../../fixtures/tls/server.pem")).expect("a certificate");
    let key = PrivateKeyDer::from_pem_slice(include_bytes!("../../fixtures/tls/server.key")).expect("a key");
    let config = ServerConfig::builder_with_provider(Arc::new(ring::default_provider()));
    let config = config.with_safe_default_protocol_versions().expect("versions").with_no_client_auth();
    let config = Arc::new(config.with_single_cert(vec![cert], key).expect("a pair"));
    let listener = TcpListener::bind("127.0.0.1:0").expect("a port");
    let port = listener.local_addr().expect("an address").port();
    std::thread::spawn(move || {
        for (n, socket) in listener.incoming().flatten().enumerate() {
            let mut stream = StreamOwned::new(ServerConnection::new(Arc::clone(&config)).expect("TLS"), socket);
            BufReader::new(&mut stream).lines().map_while(Result::ok).find(String::is_empty);
            let body = format!("{{\"sealed\": {}}}", n == 0);
            let _ =
                stream.write_all(format!("HTTP/1.1 200 OK\r\ncontent-length: {}\r\n\r\n{body}", body.len()).as_bytes());
        }
    });
    port
}

#[test]
fn a_run_with_https_and_a_manual_step_becomes_a_test() {
    let book = r"
runbook: vault/unseal
risk: reversible
steps:
  - id: unseal
    hosts: a-1
    manual: Unseal it.
    done_when: { http: { api: vault, path: /v1/sys/seal-status }, parse: json, that: not result.body.sealed }
  - { id: step-down, hosts: a-1, http: { api: vault, path: /v1/sys/step-down, method: PUT }, undo: none, why: Harmless. }
";
    let address = format!("https://localhost:{}", unsealed_soon());
    let env = TestEnv::with_runbook(book)
        .with_var("VAULT_ADDR", &address)
        .with_var("VAULT_TOKEN", "hidden-token")
        .with_var("VAULT_CACERT", concat!(env!("CARGO_MANIFEST_DIR"), "/tests/fixtures/tls/ca.pem"));
    env.ends(0, "run r.yaml -i i.yaml");
    let test = env.ends(0, "report --as-test").out;
    assert!(test.contains("unseal: done") && test.contains("sealed: true") && !test.contains("hidden-token"), "{test}");
    let elsewhere = TestEnv::with_runbook("");
    elsewhere.write("runbooks/vault/unseal.yaml", book);
    elsewhere.write("runbooks/vault/unseal.test.yaml", &test);
    elsewhere.ends(0, "test");
}

#[test]
fn each_host_asks_for_keys_until_it_is_unsealed() {
    let steps = r#"
  - id: each
    hosts: vault
    rolling: 1
    steps:
      - id: unseal
        repeat:
          until: { http: { api: vault, path: /v1/sys/seal-status }, parse: json, that: not result.value.sealed }
          at_most: 4
        steps:
          - { id: key, ask: { message: Next key? } }
          - { id: give, run: "unseal {{outputs.key.answer}}" }
"#;
    let world = r#"
    commands: { "unseal *": {} }
    http: { "https://127.0.0.1:8200/v1/sys/seal-status": { json: { sealed: true } } }
    after:
      give: [ {}, {}, { http: { "https://127.0.0.1:8200/v1/sys/seal-status": { json: { sealed: false } } } } ]"#;
    let cases = [
        "answers: { key: [ a, b, c, d, e, f ] }, expect: { outcome: ok, commands: \
         { vault-1: [ unseal a, unseal b, unseal c ], vault-2: [ unseal d, unseal e, unseal f ] } }",
        "answers: { key: wrong }, world: { vault-2: { after: { give: [] } } }, expect: { outcome: failed, step: unseal }",
    ];
    project(steps, world, &cases).ends(0, "test");
    let said = project(steps, world, &["answers: { key: [ a, b ] }, expect: { outcome: ok }"]).ends(1, "test").out;
    assert!(said.contains("the test has 2 answers for `key`"), "{said}");
}
