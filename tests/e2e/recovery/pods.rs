//! Consul in pods: the servers are podman containers that persist the same data as a pod, reached through a stub of kubectl.
//! The inventory, plan and runbook are the shipped ones.

use std::path::PathBuf;
use std::process::Command;

use serde_json::Value;

use crate::support::{Capture as _, CommandOutput, TestEnv, lab::consul_program, tier, until};

const INVENTORY: &str = "consul/pods";
const SUBJECT: [&str; 7] =
    ["consul/kubernetes-quorum-loss", "-i", INVENTORY, "-p", "lost=consul-server-[1:2]", "-p", "canary_key=app/key"];

/// Three pods. Dropped, all of it goes.
struct Pods(TestEnv);

impl Pods {
    fn up() -> Option<Self> {
        let podman = ["podman", "runc", "busybox"].map(|program| Command::new(program).arg("--help").output().is_ok());
        let can = podman == [true; 3] && rustix::process::geteuid().is_root();
        if !tier("podman", can.then_some(()).ok_or("no podman, runc and busybox, or not root".to_owned())) {
            return None;
        }
        let consul = consul_program();
        if !tier("consul", consul.as_ref().map(drop).map_err(Clone::clone)) {
            return None;
        }
        let root = env!("CARGO_MANIFEST_DIR");
        let env = TestEnv::in_repository().with_home().with_state().with_control().without_var("XDG_CACHE_HOME");
        // `kubectl` is the stand-in
        let path = format!("{root}/tests/fixtures/pods:{}", std::env::var("PATH").unwrap_or_default());
        let folder = env.path("pods");
        let pods = Self(env.with_var("PATH", path).with_var("PODS", folder));
        pods.lab("up", &[&consul.expect("a program").display().to_string()]);
        Some(pods)
    }

    fn folder(&self) -> PathBuf {
        self.0.path("pods")
    }

    fn lab(&self, verb: &str, what: &[&str]) {
        let mut command = Command::new("sh");
        command.args(["tests/fixtures/pods/lab.sh", verb]).arg(self.folder()).args(what);
        let said = command.current_dir(env!("CARGO_MANIFEST_DIR")).capture();
        assert_eq!(said.code, Some(0), "{verb} {what:?}: {said:?}");
    }

    /// Tells the stand-in for kubectl, or for the kubelet.
    fn set(&self, file: &str, text: &str) {
        std::fs::write(self.folder().join(file), text).expect("written");
    }

    fn refloat(&self, words: &[&str]) -> CommandOutput {
        self.0.refloat(words)
    }

    /// What a command says in the pod that survives.
    fn survivor(&self, script: &str) -> CommandOutput {
        let pod = ["--context", "lab", "exec", "-i", "consul-server-0", "-n", "consul", "-c", "consul", "--"];
        self.0.program("kubectl", &[&pod[..], &["sh", "-c", script]].concat()).capture()
    }
}

impl Drop for Pods {
    fn drop(&mut self) {
        let script = concat!(env!("CARGO_MANIFEST_DIR"), "/tests/fixtures/pods/lab.sh");
        let down = Command::new("sh").args([script, "down"]).arg(self.folder()).capture();
        if down.code != Some(0) {
            eprintln!("pods are left behind: {down:?}");
        }
    }
}

/// The plan's digest, from what the pods' inventory said last.
fn consent(pods: &Pods) -> String {
    let planned = pods.refloat(&[&["plan"], &SUBJECT[..], &["--output", "json"]].concat());
    let planned: Value = serde_json::from_str(&planned.out).unwrap_or_else(|error| panic!("{error}: {planned:?}"));
    format!("dc1@{}", planned["plan"].as_str().expect("a digest"))
}

#[test]
fn a_pod_that_survives_at_another_address_recovers_in_place() {
    let Some(pods) = Pods::up() else { return };
    until("Consul takes a key", || pods.survivor("consul kv put app/key 1").code == Some(0));

    // nothing is started for a plan, so the pods are known once somebody has asked
    let plan = [&["plan"], &SUBJECT[..]].concat();
    let unasked = pods.refloat(&plan);
    assert_eq!(unasked.code, Some(3), "{unasked:?}");
    assert!(unasked.err.contains("--ping"), "{unasked:?}");
    let asked = pods.refloat(&["hosts", "-i", INVENTORY, "--ping"]);
    assert_eq!((asked.code, asked.out.matches("yes, as consul").count()), (Some(0), 3), "{asked:?}");

    // Consul is asked inside of its pod, where nobody is root
    let healthy = pods.refloat(&["run", "consul/healthy", "-i", INVENTORY]);
    assert_eq!(healthy.code, Some(0), "{healthy:?}");

    let night = pods.refloat(&["check", SUBJECT[0], "-i", INVENTORY]);
    assert_eq!((night.code, night.out.contains("absent: nothing to recover")), (Some(0), true), "{night:?}");
    pods.set("forbidden", "pods/log\n");
    let blind = pods.refloat(&["check", SUBJECT[0], "-i", INVENTORY]);
    assert_eq!((blind.code, blind.out.contains("cannot get resource \"pods/log\"")), (Some(0), true), "{blind:?}");
    pods.set("forbidden", "pods/exec\n");
    let shut = pods.refloat(&["check", SUBJECT[0], "-i", INVENTORY]);
    assert!(shut.code != Some(0) && shut.out.contains("cannot create resource \"pods/exec\""), "{shut:?}");
    std::fs::remove_file(pods.folder().join("forbidden")).expect("removed");

    // the API forgets one of the lost pods, and the kubelet holds back a container that has ended often
    pods.lab("lose", &["consul-server-1"]);
    pods.lab("lose", &["consul-server-2"]);
    std::fs::remove_file(pods.folder().join("consul-server-2.ip")).expect("removed");
    pods.lab("move", &["consul-server-0", "10.77.0.20"]);
    pods.set("backoff", "12");
    until("the survivor hears nobody", || pods.survivor("consul members | grep -c alive").out.ends_with("1\n"));
    let now = pods.refloat(&[&["check", "--now"], &SUBJECT[..]].concat());
    assert_eq!((now.code, now.out.contains("absent: nothing to recover")), (Some(0), false), "{now:?}");

    // nobody agrees yet; then the run goes on in its own cluster, whatever the current context of kubectl is
    let run = pods.refloat(&[&["run"], &SUBJECT[..]].concat());
    assert_eq!(run.code, Some(4), "{run:?}");
    assert!(run.out.contains("consul-server-0 has another address than before the outage: 10.77.0.20"), "{run:?}");
    let consent = consent(&pods);
    pods.set("context", "elsewhere");
    let runs = pods.refloat(&["runs", "--output", "json"]);
    let runs: Value = serde_json::from_str(&runs.out).unwrap_or_else(|error| panic!("{error}: {runs:?}"));
    let run = pods.refloat(&["resume", runs[0]["run"].as_str().expect("a run"), "--confirm", &consent]);
    assert_eq!(run.code, Some(0), "{}\n{}", run.out, run.err);
    assert!(run.out.contains("Kubernetes waits up to 5 minutes"), "{}", run.out);
    assert!(run.out.contains("kubectl --context lab -n consul delete pvc data-consul-consul-server-2"), "{}", run.out);

    // the same pod, another container, and the data of before
    let peers = pods.survivor(
        "consul operator raft list-peers | grep :8300; consul kv get app/key | tail -n 1; ls /consul/data/raft",
    );
    let lines: Vec<&str> = peers.out.lines().collect();
    assert!(lines[0].contains("10.77.0.20:8300") && lines[0].contains("leader"), "{peers:?}");
    assert_eq!(lines[1], "1", "{peers:?}");
    assert!(!lines.contains(&"peers.json"), "{peers:?}");
}
