//! Single sign-on against npm's `oidc-provider`.

use std::io::{BufRead as _, BufReader, Write as _};
use std::process::{Child, Command, Stdio};

use serde_json::{Value, json};

use super::client::{Client, PASSWORD, between, header, settings, team};
use crate::serve::server::{Response, Server, Team};
use crate::support::browser::Browser;
use crate::support::closed;

const SECRET: &str = "client_secret: { file: oidc.secret }";

/// A server and its provider.
struct Sso {
    provider: Child,
    server: Server,
    team: Team,
    browser: Browser,
}

fn eve() -> Value {
    json!({ "email": "eve@example.com", "email_verified": true, "groups": ["sre", "all"] })
}

impl Sso {
    fn start(algorithm: &str, method: &str, keys: &str) -> Option<Self> {
        let browser = Browser::find()?;
        let team = Team::bare();
        team.write("oidc.secret", "a secret: with+signs%\r\n");
        team.write("person.json", &json!({ "claims": eve() }).to_string());
        let mut node = Command::new("node");
        node.arg(concat!(env!("CARGO_MANIFEST_DIR"), "/tests/fixtures/browser/provider.js")).current_dir(team.root());
        node.args([concat!(env!("CARGO_TARGET_TMPDIR"), "/browser"), algorithm, method]);
        let mut provider = node.stdin(Stdio::piped()).stdout(Stdio::piped()).spawn().expect("it starts");
        let mut lines = BufReader::new(provider.stdout.as_mut().expect("piped")).lines().map_while(Result::ok);
        let oidc = format!("oidc: {{ issuer: '{}', client_id: refloat, {keys} }}", lines.next().expect("its URL"));
        team.write("serve.yaml", &settings(&format!("{oidc}\nlimits: {{ failed_logins_per_minute: 99 }}")));
        let server = team.serve(&[]);
        provider.stdin.as_mut().expect("piped").write_all(server.url.as_bytes()).expect("it reads");
        assert!(lines.any(|line| line == "ready"));
        Some(Self { provider, server, team, browser })
    }

    /// A new client that has been to the provider, and the URL to which it is sent back.
    fn visit(&self) -> (Client, String) {
        let client = Client::new(&self.server.url);
        let mut url = url::Url::parse(&format!("{}/login/oidc?next=/history", client.url)).expect("a URL");
        while url.path() != "/login/oidc/callback" {
            url = url.join(header(&client.get(url.as_str()), "location")).expect("a URL");
        }
        (client, url.into())
    }

    /// `/me` after the login, or its refusal.
    fn log_in(&self, person: &Value) -> Response {
        self.team.write("person.json", &person.to_string());
        let (client, back) = self.visit();
        let login = client.get(&back);
        let me = client.me();
        if me.status == 200 { me } else { login }
    }
}

impl Drop for Sso {
    fn drop(&mut self) {
        let _ = self.provider.kill();
        let _ = self.provider.wait();
    }
}

#[test]
#[ignore = "needs a download"]
fn a_code_logs_in_once_and_only_the_browser_that_asked() {
    let Some(sso) = Sso::start("RS256", "client_secret_basic", SECRET) else { return };
    let (client, back) = sso.visit();
    let (other, others_back) = sso.visit();
    other.get(&back).refused(403, "did not start in this browser");
    // PKCE: a foreign code is of no use with one's own state
    let swapped = others_back.replace(between(&others_back, "code=", "&"), between(&sso.visit().1, "code=", "&"));
    other.get(&swapped).refused(502, "invalid_grant");
    assert_eq!(header(&client.get(&back), "location"), "/history");
    let me = client.me().json();
    assert_eq!((&me["name"], &me["groups"]), (&eve()["email"], &eve()["groups"]));
    assert_eq!(client.acts().last().map(String::as_str), Some("eve@example.com: log in"));
    client.get(&back).refused(502, "invalid_grant");
}

#[test]
#[ignore = "needs a download"]
fn wrong_tokens_and_people_are_refused() {
    let Some(sso) = Sso::start("RS256", "client_secret_basic", SECRET) else { return };
    assert_eq!(sso.log_in(&json!({ "claims": eve(), "fault": {} })).status, 200);
    for (fault, words) in [
        (json!({ "claims": { "x": 1 }, "keepSignature": true }), "not signed by the provider"),
        (json!({ "header": { "alg": "none" } }), "unsupported signature"),
        (json!({ "header": { "alg": "HS256" } }), "unsupported signature"),
        (json!({ "claims": { "iss": "https://other.example" } }), "another issuer"),
        (json!({ "claims": { "aud": "other" } }), "another client"),
        (json!({ "claims": { "aud": ["refloat", "other"], "azp": "other" } }), "another client"),
        (json!({ "claims": { "exp": 1 } }), "has expired"),
        (json!({ "claims": { "nbf": 1_i64 << 40 } }), "not valid yet"),
        (json!({ "claims": { "nonce": "other" } }), "another login"),
        (json!({ "claims": { "sub": "other" } }), "another person"),
    ] {
        sso.log_in(&json!({ "claims": eve(), "fault": fault })).refused(502, words);
    }
    for (claim, value, status, words) in [
        ("email_verified", json!(false), 502, "has not verified"),
        ("email", Value::Null, 502, "no claim `email`"),
        ("email", json!("ana\0"), 502, "no valid name"),
        ("email", json!("Ana"), 403, "belongs to a local user"),
        ("groups", json!(["all"]), 403, "no role for eve@example.com"),
        ("groups", json!(["/all/sre"]), 403, "sent the groups `/all/sre`"),
    ] {
        let mut claims = eve();
        claims[claim] = value;
        sso.log_in(&json!({ "claims": claims })).refused(status, words);
    }
    // the name is only there, so the login fails, and says both causes
    let signed = sso.log_in(&json!({ "claims": eve(), "userinfo": "a.signed.answer" }));
    signed.refused(502, "no claim `email`");
    signed.refused(502, "userinfo failed");
    let shaped = json!({ "email": "Eve@Example.com", "email_verified": true, "groups": ["/sre"] });
    let me = sso.log_in(&json!({ "claims": shaped })).json();
    assert_eq!((&me["name"], &me["groups"]), (&json!("Eve@Example.com"), &json!(["/sre", "sre"])));
    sso.log_in(&json!({ "deny": true })).refused(401, "access_denied");
}

#[test]
#[ignore = "needs a download"]
fn other_signatures_claims_and_kinds_of_clients_work() {
    for (algorithm, method, secret) in [("ES256", "client_secret_post", SECRET), ("EdDSA", "none", "")] {
        let keys = format!("name_claim: preferred_username, groups_claim: teams, scopes: [profile], {secret}");
        let Some(sso) = Sso::start(algorithm, method, &keys) else { return };
        let me = sso.log_in(&json!({ "claims": { "preferred_username": "eve", "teams": "sre" } })).json();
        assert_eq!((&me["name"], &me["groups"]), (&json!("eve"), &json!(["sre"])));
    }
}

#[test]
#[ignore = "needs a download"]
fn local_users_get_in_while_the_provider_is_down() {
    let (_held, port) = closed(0);
    let team = team(&format!("oidc: {{ issuer: 'http://127.0.0.1:{port}', client_id: refloat }}"));
    let server = team.serve(&[]);
    let client = Client::new(&server.url);
    client.get("/login/oidc").refused(502, "Connection refused");
    assert_eq!(client.log_in("ana", PASSWORD).status, 303);
}

#[test]
#[ignore = "needs a download"]
fn chromium_logs_in_both_ways_by_keyboard() {
    let Some(sso) = Sso::start("PS256", "client_secret_basic", SECRET) else { return };
    sso.browser.run("login.js", &[&sso.server.url, PASSWORD]);
}
