//! Inventory sources: lists, `ssh_config`, programs, Ansible's plugins, Kubernetes and Consul.

mod consul;
mod host_list;
mod kubernetes;
mod plugin;
mod script;
mod ssh_config;

use std::fs::File;
use std::os::unix::fs::PermissionsExt as _;
use std::path::PathBuf;
use std::process::{Child, Command, Stdio};

use serde_json::Value;

use crate::support::{Capture as _, CommandOutput, TestEnv, tier};

/// A folder and an environment to run refloat in.
struct Site {
    env: TestEnv,
    vars: Vec<(&'static str, String)>,
}

impl Site {
    fn new() -> Self {
        let env = TestEnv::with_runbook("runbook: test/note\nrisk: read-only\nsteps: [ { id: say, note: hello } ]\n");
        env.write(
            "gate.yaml",
            "runbook: test/gate\nrisk: destructive\ntargets: { every: all }\n\
             steps: [ { id: agree, confirm: { message: 'go on with {{len targets.every}}?', type: go } } ]\n",
        );
        // a busy machine is no reason to fall back
        Self { env, vars: vec![("REFLOAT_INVENTORY_TIMEOUT", "2m".to_owned())] }
    }

    fn path(&self, name: &str) -> PathBuf {
        self.env.path(name)
    }

    fn write(&self, name: &str, text: &str) {
        self.env.write(name, text);
    }

    fn mode(&self, name: &str, mode: u32) {
        self.env.chmod(name, mode);
    }

    fn set(&mut self, name: &'static str, value: &str) {
        self.vars.push((name, value.to_owned()));
    }

    /// Runs refloat, which must end with this code. Standard error is unwrapped.
    #[track_caller]
    fn ends(&self, code: i32, line: &str) -> CommandOutput {
        let mut output = self.env.line(line).envs(self.vars.clone()).capture();
        assert_eq!(output.code, Some(code), "{line}\n{}\n{}", output.out, output.err);
        output.err = output.err.replace('│', " ").split_whitespace().collect::<Vec<_>>().join(" ");
        output
    }

    /// Asks the source, connects to no host, and expects these words on standard error.
    #[track_caller]
    fn ask(&self, code: i32, source: &str, words: &[&str]) -> String {
        let err = self.ends(code, &format!("run r.yaml -i {source}")).err;
        // long lines are also broken inside of words
        assert!(words.iter().all(|word| err.replace(' ', "").contains(&word.replace(' ', ""))), "{words:?}: {err}");
        err
    }

    /// These keys of each host, as the source last gave them.
    #[track_caller]
    fn hosts(&self, source: &str, keys: &[&str]) -> Vec<String> {
        let out = self.ends(0, &format!("hosts -i {source} --output json")).out;
        let all: Value = serde_json::from_str(&out).expect("JSON");
        let line =
            |host: &Value| keys.iter().map(|key| host[key].to_string().replace('"', "")).collect::<Vec<_>>().join(" ");
        all.get("hosts").unwrap_or(&all).as_array().expect("hosts").iter().map(line).collect()
    }

    /// Writes a bundle, and unpacks it to `refloat`.
    fn bundle(&self, source: &str) {
        self.ends(0, &format!("bundle b.tgz --binary r.yaml -i {source}"));
        let archive = flate2::read::GzDecoder::new(File::open(self.path("b.tgz")).expect("a bundle"));
        tar::Archive::new(archive).unpack(self.env.root()).expect("unpacked");
    }

    /// Bundles, the check of owners, saved plans, drift and resume work with a source. `file` decides what it lists, and
    /// `change` makes it list other hosts.
    fn works_with_every_verb(&self, source: &str, file: &str, change: impl FnOnce()) {
        self.bundle(source);
        let keys = ["host", "address", "user", "port", "via"];
        assert_eq!(self.hosts("refloat/inventory", &keys), self.hosts(source, &keys));

        let mode = self.path(file).metadata().expect("a file").permissions().mode();
        self.mode(file, mode | 0o002);
        let words: Vec<&str> = ["run", "gate.yaml", "-i"].into_iter().chain(source.split(' ')).collect();
        let refused = self.env.refloat(&words);
        assert!(refused.code.is_some_and(|code| code != 0) && refused.err.contains("o-w"), "{}", refused.err);
        self.mode(file, mode);

        let plan = self.ends(0, &format!("plan gate.yaml -i {source} --out p.plan --output json")).out;
        let plan: Value = serde_json::from_str(&plan).expect("JSON");
        let stopped = self.ends(4, "run --plan p.plan").out;
        assert!(stopped.contains("go on with") && !stopped.contains("Cannot read"), "{stopped}");
        change();
        let outdated = self.ends(4, "run --plan p.plan").err;
        assert!(outdated.contains("is out of date"), "{outdated}");
        let runs: Value = serde_json::from_str(&self.ends(0, "runs --output json").out).expect("JSON");
        let resumed =
            self.ends(0, &format!("resume {} --confirm go@{}", runs[0]["run"], plan["plan"]).replace('"', "")).out;
        assert!(resumed.contains("the hosts of every"), "{resumed}");
    }
}

/// A server that ends with the test.
struct Server(Child);

impl Server {
    fn start(site: &Site, program: impl AsRef<std::ffi::OsStr>, arguments: &str) -> Self {
        let mut command = Command::new(program);
        command.args(arguments.split(' ')).current_dir(site.env.root()).env("HOME", site.env.root());
        Self(command.stdin(Stdio::null()).stdout(Stdio::null()).stderr(Stdio::null()).spawn().expect("it starts"))
    }
}

impl Drop for Server {
    fn drop(&mut self) {
        let _ = self.0.kill();
        let _ = self.0.wait();
    }
}

/// A loopback address of this process alone, so that its servers can have fixed ports.
fn loopback(last: u8) -> String {
    let pid = std::process::id();
    format!("127.{}.{}.{last}", 128 + pid / 256 % 127, pid % 256)
}

fn installed(name: &str, programs: &[&str]) -> bool {
    let path = std::env::var_os("PATH").unwrap_or_default();
    let missing = programs.iter().find(|program| refloat::base::process::find(program, &path).is_none());
    tier(name, missing.map_or(Ok(()), |program| Err(format!("no {program}"))))
}

/// Copies the CA, and a certificate for `localhost` with its key.
fn certificates(site: &Site) {
    site.write("ca.pem", include_str!("../../fixtures/tls/ca.pem"));
    site.write("server.pem", include_str!("../../fixtures/tls/server.pem"));
    site.write("server.key", include_str!("../../fixtures/tls/server.key"));
}
