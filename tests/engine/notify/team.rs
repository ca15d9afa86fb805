//! A team with three hosts, and the services that notify it.

use std::collections::BTreeMap;
use std::fs;
use std::io::{BufRead as _, BufReader};
use std::os::fd::OwnedFd;
use std::process::{Child, Command, Stdio};

use serde_json::{Value, json};

use crate::support::{Capture as _, CommandOutput, TestEnv, closed, tier};

const TESTS: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/tests");

/// Each channel has the name of its service.
pub const SERVICES: [&str; 4] = ["mail", "slack", "pagerduty", "webhook"];
pub const ALL: &str = "notify:
  mail:
    mail:
      host: 127.0.0.1
      port: $STARTTLS
      user: refloat
      password: { env: MAIL }
      from: Night check <refloat@example.org>
      to: [a@example.org, b@example.org]
    ca: ca.pem
  slack: { slack: { url: { env: SLACK } }, ca: ca.pem }
  pagerduty: { pagerduty: { routing_key: { file: pager.key }, url: 'https://127.0.0.1:$HTTPS/v2/enqueue' }, ca: ca.pem }
  webhook: { webhook: { url: 'http://127.0.0.1:$PLAIN_HTTP/hook', secret: { env: REFLOAT_WEBHOOK_SECRET } } }
";
pub const SECRETS: [&str; 4] = ["mail-password", "slack-token", "R0123456789abcdefghijklmnopqrstu", "hook-key"];

pub struct Team {
    pub env: TestEnv,
    pub vars: BTreeMap<&'static str, &'static str>,
    ports: BTreeMap<String, u16>,
    services: Child,
    dead_ports: [(OwnedFd, u16); 30],
}

impl Team {
    pub fn new() -> Option<Self> {
        let module = fs::metadata("/usr/lib/python3/dist-packages/aiosmtpd");
        if !tier("aiosmtpd", module.map(drop).map_err(|error| format!("python3-aiosmtpd: {error}"))) {
            return None;
        }
        let env = TestEnv::with_runbook("");
        let mut python = Command::new("/usr/bin/python3");
        python
            .args([format!("{TESTS}/engine/notify/services.py"), format!("{TESTS}/fixtures/tls")])
            .current_dir(env.root());
        let mut services = python.stdin(Stdio::piped()).stdout(Stdio::piped()).spawn().expect("Python");
        let mut ports = String::new();
        BufReader::new(services.stdout.take().expect("a pipe")).read_line(&mut ports).expect("a line");
        let slack = "https://localhost:$HTTPS/services/T0/B0/slack-token";
        let vars = [("MAIL", SECRETS[0]), ("SLACK", slack), ("REFLOAT_WEBHOOK_SECRET", SECRETS[3])].into();
        env.write("pager.key", &format!("\u{feff}{}\r\n", SECRETS[2]));
        env.write("ca.pem", include_str!("../../fixtures/tls/ca.pem"));
        env.write("other.pem", include_str!("../../fixtures/tls/other.pem"));
        fs::create_dir(env.path("runbooks")).expect("a folder");
        let team = Self {
            env,
            vars,
            ports: serde_json::from_str(&ports).expect("ports"),
            services,
            dead_ports: [0; 30].map(closed),
        };
        team.settings(ALL);
        team.dead(&[]);
        Some(team)
    }

    fn fill(&self, text: &str) -> String {
        let text = text.replace("$HERE", &self.env.root().display().to_string());
        self.ports.iter().fold(text, |text, (name, port)| text.replace(name, &port.to_string()))
    }

    pub fn settings(&self, text: &str) {
        self.env.write("refloat.yaml", &self.fill(text));
    }

    pub fn runbook(&self, name: &str, steps: &str) {
        let text = format!("runbook: web/{name}\nrisk: read-only\nsteps: [{steps}]\n");
        self.env.write(&format!("runbooks/{name}.yaml"), &self.fill(&text));
    }

    /// These hosts refuse SSH; the others of the first three are this machine.
    pub fn dead(&self, dead: &[usize]) {
        self.env.write("ssh_config", "");
        let host = |n: usize| {
            let port = self.dead_ports[n - 1].1;
            if dead.contains(&n) {
                format!("web-{n}: {{ address: 127.0.0.1, port: {port}, connect: {{ ssh_config: ssh_config }} }}")
            } else {
                format!("web-{n}: {{ connect: {{ via: exec, command: [env, HOST={n}] }} }}")
            }
        };
        let hosts: Vec<String> = (1..=dead.len().max(3)).map(host).collect();
        self.env.write("i.yaml", &format!("inventory: shop\nhosts: {{ {} }}\n", hosts.join(", ")));
    }

    pub fn command(&self, line: &str) -> Command {
        let words = shlex::split(&self.fill(line)).expect("words");
        let mut command = self.env.command(&words.iter().map(String::as_str).collect::<Vec<_>>());
        command.envs(self.vars.iter().map(|(name, value)| (name, self.fill(value))));
        command
    }

    /// Runs refloat, which must end with this code and show no secret.
    #[track_caller]
    pub fn ends(&self, code: i32, line: &str) -> CommandOutput {
        let output = self.command(line).capture();
        assert_eq!(output.code, Some(code), "{line}\n{}\n{}", output.out, output.err);
        assert!(!SECRETS.iter().any(|secret| output.all().contains(secret)), "{output:?}");
        output
    }

    /// Checks, and returns the subjects of the new mails.
    #[track_caller]
    pub fn night(&self, code: i32, more: &str) -> Vec<String> {
        let before = self.got("mail").len();
        self.ends(code, &format!("check -i i.yaml {more}"));
        self.field("mail", "/Subject")[before..].iter().map(|subject| subject.replace("[refloat] ", "")).collect()
    }

    /// All that a service has accepted.
    pub fn got(&self, service: &str) -> Vec<Value> {
        let lines = fs::read_to_string(self.env.path(&format!("{service}.got"))).unwrap_or_default();
        lines.lines().map(|line| serde_json::from_str(line).expect("JSON")).collect()
    }

    pub fn field(&self, service: &str, pointer: &str) -> Vec<String> {
        self.got(service).iter().filter_map(|one| Some(one.pointer(pointer)?.as_str()?.to_owned())).collect()
    }

    pub fn counts(&self) -> [usize; 4] {
        SERVICES.map(|service| self.got(service).len())
    }

    /// The service, or the mailbox, answers its next requests with these statuses.
    pub fn answer(&self, service: &str, statuses: &[u16]) {
        let answers: Value = statuses.iter().map(|status| json!([status, {}, "not now"])).collect();
        self.env.write(&format!("{service}.refuse"), &answers.to_string());
    }

    /// The service refuses its next message.
    pub fn refuse(&self, service: &str, status: u16, retry_after: Option<&str>, body: &str) {
        let headers = retry_after.map_or_else(|| json!({}), |after| json!({ "Retry-After": after }));
        self.env.write(&format!("{service}.refuse"), &json!([[status, headers, body]]).to_string());
    }
}

impl Drop for Team {
    fn drop(&mut self) {
        let _ = self.services.kill().and_then(|()| self.services.wait());
    }
}

/// A step that needs a file of the team's folder.
pub fn needs(file: &str, hosts: &str) -> String {
    format!("{{ id: {file}, hosts: '{hosts}', require: {{ path: $HERE/{file}, message: no {file} }} }}")
}

#[track_caller]
pub fn has(text: &str, parts: &[&str]) {
    for part in parts {
        assert!(text.contains(part), "{part:?} is not in\n{text}");
    }
}
