//! curl with a cookie jar, and a team with passwords.

use std::process::Command;

use argon2::{Argon2, Params, PasswordHash, PasswordHasher as _};
use serde_json::Value;

use crate::serve::server::{Response, Team};

pub const PASSWORD: &str = "grüne Äpfel & 100%";
pub const CERTIFICATES: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/tests/fixtures/tls");

/// A cheap hash of [`PASSWORD`], with a new salt.
pub fn hash() -> String {
    let argon2 = Argon2::from(Params::new(8, 1, 1, None).expect("valid"));
    let hash: PasswordHash = argon2.hash_password(PASSWORD.as_bytes()).expect("a hash");
    hash.to_string()
}

/// `ana` and the group `sre` may do everything. More rules or keys follow.
pub fn settings(more: &str) -> String {
    let roles = "roles:\n  - { groups: sre, may: [run, approve] }";
    format!("users:\n  ana: {{ password: '{}', groups: sre }}\n{roles}\n{more}", hash())
}

pub fn team(more: &str) -> Team {
    let team = Team::bare();
    team.write("serve.yaml", &settings(more));
    team
}

/// The exit code, and all output.
pub fn run(team: &Team, words: &[&str]) -> (i32, String) {
    let output = team.refloat(words);
    (output.code.expect("no signal"), output.all())
}

#[track_caller]
pub fn between<'a>(text: &'a str, before: &str, after: &str) -> &'a str {
    let rest = text.split_once(before).unwrap_or_else(|| panic!("no {before} in {text}")).1;
    rest.split(after).next().unwrap_or_default()
}

#[track_caller]
pub fn header<'a>(response: &'a Response, name: &str) -> &'a str {
    let mut all = response.head.lines().filter_map(|line| line.split_once(": "));
    all.find(|(own, _)| own.eq_ignore_ascii_case(name)).unwrap_or_else(|| panic!("no {name}: {response:?}")).1
}

pub struct Client {
    pub url: String,
    /// For each call of curl.
    pub options: Vec<String>,
    jar: tempfile::NamedTempFile,
}

impl Client {
    pub fn new(url: &str) -> Self {
        Self { url: url.to_owned(), options: Vec::new(), jar: tempfile::NamedTempFile::new().expect("a file") }
    }

    pub fn with(mut self, options: &[&str]) -> Self {
        self.options.extend(options.iter().map(ToString::to_string));
        self
    }

    /// A request for a path or a URL. Without an answer the status is 0, and the body is curl's error.
    pub fn send(&self, to: &str, options: &[&str]) -> Response {
        let mut curl = Command::new("curl");
        curl.args(["-q", "-isS", "--noproxy", "*", "-m", "90", "-H", "Expect:", "--cacert"]);
        curl.arg(format!("{CERTIFICATES}/ca.pem")).arg("-b").arg(self.jar.path()).arg("-c").arg(self.jar.path());
        let url = if to.starts_with('/') { format!("{}{to}", self.url) } else { to.to_owned() };
        let output = curl.args(&self.options).args(options).arg(url).output().expect("curl is installed");
        let text = String::from_utf8_lossy(&[output.stdout, output.stderr].concat()).into_owned();
        let (head, body) = text.split_once("\r\n\r\n").unwrap_or(("", text.as_str()));
        let status = head.split(' ').nth(1).and_then(|status| status.parse().ok()).unwrap_or(0);
        Response { status, head: head.to_owned(), body: body.to_owned() }
    }

    pub fn get(&self, to: &str) -> Response {
        self.send(to, &[])
    }

    pub fn post(&self, path: &str, fields: &[(&str, &str)]) -> Response {
        self.send(path, &["-d", &url::form_urlencoded::Serializer::new(String::new()).extend_pairs(fields).finish()])
    }

    pub fn csrf(&self, page: &str) -> String {
        between(&self.get(page).body, r#"name="csrf" value=""#, "\"").to_owned()
    }

    pub fn log_in(&self, name: &str, password: &str) -> Response {
        self.post("/login", &[("csrf", &self.csrf("/login")), ("name", name), ("password", password)])
    }

    pub fn me(&self) -> Response {
        self.get("/api/v1/me")
    }

    /// Each act as `BY: WHAT` and its error, oldest first.
    pub fn acts(&self) -> Vec<String> {
        let line = |act: &Value| {
            ["by", "what", "error"].iter().filter_map(|key| act[*key].as_str()).collect::<Vec<_>>().join(": ")
        };
        self.get("/api/v1/acts").json()["acts"].as_array().expect("a list").iter().rev().map(line).collect()
    }
}
