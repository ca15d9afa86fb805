//! `consul/server` on realistic configurations. It inspects a process that imitates Consul, with real files and a real
//! command line, in namespaces where there is no other process and no network.

use std::fs;
use std::os::unix::fs::PermissionsExt as _;
use std::path::Path;
use std::process::{Child, Command, Stdio};

use serde_json::{Value, json};

use crate::support::controller::project;
use crate::support::{Capture as _, TestEnv, tier};

const PACKAGE: &str = r#"
# Full configuration options can be found at https://www.consul.io/docs/agent/config
# data_dir = "/commented/out"
data_dir = "/opt/consul"   // of HashiCorp's packages
client_addr = "0.0.0.0"
ui_config{
  enabled = true
}
server = true
/* bind_addr = "[::]"
   data_dir = "/commented/out" */ bind_addr = "0.0.0.0"
advertise_addr = "10.1.2.3"
"#;

const HARDENED: &str = r#"
datacenter = "Paris-1"
data_dir = "/srv/consul", server = true
ports { http = -1, https = 9501
  server = 9300 serf_lan = 9301 }
addresses = { https = "10.1.2.3 127.0.0.1", "http" = "unix:///run/consul.sock" }
advertise_addr = "{{ GetInterfaceIP \"eth0\" }}"
tls {
  defaults { ca_file = "/etc/ssl/consul/ca.pem", cert_file = "/etc/ssl/consul/a.pem"
    key_file = "/etc/ssl/consul/a.key", verify_incoming = true }
  internal_rpc { verify_server_hostname = true, verify_incoming = false }
  https { cert_file = "/etc/ssl/consul/api.pem" }
}
acl { enabled = true, tokens { agent = "5ecre7-0f-n0b0dy" } }
license_path = <<-END
    data_dir = "/not/this"
    END
log_level = "WARN"
leave_on_terminate = true
service "web" { port = 80, data_dir = "/nor/this" }
services = [ { name = "a", ports = { server = 1 } }, { name = "b" } ]
node_meta { data_dir = "/nor/this" }
"#;

const JSON: &str = r#"{"datacenter": "dc2", "data_dir": "/data/consul", "server": true, "ports": {"server": 8400},
  "retry_join": ["provider=aws tag_key=role", "10.0.0.2"], "bind_addr": "fd00::1", "client_addr": "::1",
  "node_name": "a \"b\" c", "raft_protocol": 2, "encrypt": "5ecre7-0f-n0b0dy=="}"#;

/// Something that the reader takes for Consul: a process of that name with these words on its command line.
struct Agent(Child);

impl Agent {
    fn start(folder: &Path, args: &[&str]) -> Self {
        let program = folder.join("consul");
        fs::write(&program, "#!/bin/sh\nread -r _\n").expect("a program");
        fs::set_permissions(&program, fs::Permissions::from_mode(0o755)).expect("a program");
        let mut command = Command::new(&program);
        command.args(args).current_dir(folder).stdin(Stdio::piped()).stdout(Stdio::null());
        Self(command.spawn().expect("it starts"))
    }
}

impl Drop for Agent {
    fn drop(&mut self) {
        self.0.kill().expect("it runs until then");
        self.0.wait().expect("it ends");
    }
}

/// Starts the imitation with the arguments, and then refloat, which is `$0`. All ends with this shell.
const INSIDE: &str = r#"
mount -t tmpfs none /run
ip link set lo up
ip addr add 10.1.2.3/32 dev lo
sleep 600 | ./consul "$@" >/dev/null &
until grep -qx consul /proc/$!/comm; do sleep 0.01; done
"$0" run r.yaml -i i.yaml --output json
"#;

const READS: &str = r#"runbook: own/read
risk: read-only
params: { token: { type: secret, env: CONSUL_HTTP_TOKEN } }
steps:
  - { id: server, hosts: a, use: { runbook: consul/server, params: { token: "{{params.token}}" } } }
outputs:
"#;

const ALONE: [&str; 3] = ["unshare", "-rnpf", "--mount-proc"];

fn namespaces() -> bool {
    let mut ip = Command::new(ALONE[0]);
    let can = ip.args(&ALONE[1..]).args(["ip", "link", "set", "lo", "up"]).capture().success();
    tier("namespaces", if can { Ok(()) } else { Err("no namespaces, or no `ip`".to_owned()) })
}

/// Checks the outputs of `consul/server` with these files in `conf`, and this command line.
fn reads(files: &[(&str, &str)], args: &[&str], expected: &Value) {
    let env = TestEnv::new().with_home().with_state().with_control().with_var("CONSUL_HTTP_TOKEN", "5ecre7-g1ven");
    for (name, text) in files {
        env.write(&format!("conf/{name}"), text);
    }
    env.write("consul", "#!/bin/sh\nread -r _\n");
    env.chmod("consul", 0o755);
    let host = "hosts: { a: { address: 127.0.0.9, connect: { via: local } } }";
    env.write("i.yaml", &format!("inventory: here\n{host}\ngroups: {{ consul_servers: {{ hosts: a }} }}\n"));
    // an output that is named `token` would be masked
    let names = expected.as_object().expect("a map").keys();
    let outputs: Vec<String> =
        names.map(|name| format!("  {name}: outputs.server.{}\n", name.replace("known_as", "token"))).collect();
    env.write("r.yaml", &format!("{READS}{}", outputs.concat()));
    let wrapper = [&ALONE[..], &["sh", "-ec", INSIDE]].concat();
    let words = [&wrapper[1..], &[TestEnv::bin(), "agent"], args].concat();
    let said = env.program(ALONE[0], &words).current_dir(env.root()).capture();
    assert_eq!(said.code, Some(0), "{said:?}");
    assert!(!said.out.contains("5ecre7") && !said.err.contains("5ecre7"), "a secret was shown: {said:?}");
    let there = env.root().canonicalize().expect("a folder").display().to_string();
    let closed = said.out.lines().last().expect("the last event").replace(&there, "HERE");
    let closed: Value = serde_json::from_str(&closed).expect("JSON");
    is(&closed["outputs"], expected);
}

/// Checks what is named; null means that nothing is said of it.
fn is(read: &Value, expected: &Value) {
    for (name, value) in expected.as_object().expect("a map") {
        assert_eq!(&read[name], value, "{name} in {read:#}");
    }
}

#[test]
fn the_configuration_of_a_package_is_read() {
    if !namespaces() {
        return;
    }
    reads(
        &[("consul.hcl", PACKAGE)],
        &["-config-dir=conf"],
        &json!({
            "running": true, "data_dir": "/opt/consul", "config_dir": "HERE/conf", "datacenter": "dc1",
            "own_rpc_address": "10.1.2.3:8300", "serf_address": "10.1.2.3:8301", "http_addr": "http://127.0.0.1:8500",
            "ca": null, "acls": false, "stop_leaves": false, "log_level": null, "unread": null
        }),
    );
}

#[test]
fn ports_certificates_and_templates_of_a_hardened_one_are_read() {
    if !namespaces() {
        return;
    }
    reads(
        &[("consul.hcl", HARDENED)],
        &["-config-dir", "conf"],
        &json!({
            "data_dir": "/srv/consul", "datacenter": "paris-1", "own_rpc_address": null,
            "rpc_address": "127.0.0.9:9300", "serf_address": "127.0.0.9:9301",
            "http_addr": "https://127.0.0.1:9501", "ca": "/etc/ssl/consul/ca.pem", "cert": "/etc/ssl/consul/api.pem",
            "key": "/etc/ssl/consul/a.key", "tls_server_name": "server.paris-1.consul", "acls": true,
            "stop_leaves": true, "log_level": "warn"
        }),
    );
}

#[test]
fn json_is_read_too_and_a_later_file_counts_more() {
    if !namespaces() {
        return;
    }
    reads(
        &[
            ("10.json", JSON),
            ("20.hcl", "retry_join = [\"10.0.0.3\"]\nports { serf_lan = 8401 }\nraft_protocol = 3\n"),
            ("30.conf", "data_dir = \"/consul/does/not/read/this\"\n"),
        ],
        &["--config-dir=conf"],
        &json!({
            "data_dir": "/data/consul", "datacenter": "dc2", "http_addr": "http://[::1]:8500",
            "rpc_address": "[fd00::1]:8400", "serf_address": "[fd00::1]:8401", "node_name": "a \"b\" c", "raft_protocol": "3"
        }),
    );
}

#[test]
fn the_command_line_counts_most() {
    if !namespaces() {
        return;
    }
    let args =
        ["-config-file=conf/b.hcl", "-config-file", "conf/a.hcl", "-server", "-data-dir", "data", "-server-port=9300"];
    reads(
        &[("a.hcl", PACKAGE), ("b.hcl", "data_dir = \"/b\"\nleave_on_terminate = true\n")],
        &[&args[..], &["-hcl", "log_level = \"err\"", "-client=10.1.2.3", "-node", "me"]].concat(),
        &json!({
            "data_dir": "HERE/data", "config_dir": "/etc/consul.d", "rpc_address": "10.1.2.3:9300", "log_level": "err",
            "node_name": "me", "http_addr": "http://10.1.2.3:8500", "stop_leaves": true
        }),
    );
}

#[test]
fn a_broken_file_does_not_hide_the_others() {
    if !namespaces() {
        return;
    }
    reads(
        &[("a.hcl", PACKAGE), ("b.hcl", "ports {")],
        &["-config-dir=conf"],
        &json!({ "data_dir": "/opt/consul", "own_rpc_address": "10.1.2.3:8300", "has_data": null }),
    );
}

#[test]
fn settings_are_read_as_consul_reads_them() {
    if !namespaces() {
        return;
    }
    let https = "ports { http = -1, https = 8501 }";
    let acl = |tokens: &str| format!("acl {{ enabled = true, default_policy = \"deny\", tokens {{ {tokens} }} }}");
    for (config, expected) in [
        (
            r#"addresses { http = "unix:///run/consul.sock" }"#.to_owned(),
            json!({ "http_addr": "unix:///run/consul.sock" }),
        ),
        (r#"client_addr = "{{ GetPrivateIP }}""#.to_owned(), json!({ "http_addr": "http://127.0.0.9:8500" })),
        (format!(r#"{https} ca_path = "/etc/cas""#), json!({ "ca": null, "ca_path": "/etc/cas" })),
        (
            format!("{https} tls {{ defaults {{ verify_server_hostname = true }} }}"),
            json!({ "tls_server_name": "server.dc1.consul" }),
        ),
        (
            r#"bind_addr = "10.1.2.3", advertise_addr_ipv6 = "fd00::3""#.to_owned(),
            json!({ "own_rpc_address": "10.1.2.3:8300" }),
        ),
        (
            r#"bind_addr = "[FD00:0066:0:0::11]", advertise_addr_ipv4 = "10.1.2.3""#.to_owned(),
            json!({ "own_rpc_address": "[fd00:66::11]:8300" }),
        ),
        (r#"advertise_addr = "1:0:0:2:0:0:0:3""#.to_owned(), json!({ "own_rpc_address": "[1:0:0:2::3]:8300" })),
        (
            r#"node_id = "8F9A", data_dir = "/opt/consul/""#.to_owned(),
            json!({ "node_id": "8f9a", "data_dir": "/opt/consul", "node_name": rustix::system::uname().nodename().to_str().ok() }),
        ),
        ("bootstrap_expect = 1".to_owned(), json!({ "bootstraps": true, "known_as": null })),
        (r#"data_dir = "${DATA}""#.to_owned(), json!({ "data_dir": "/var/lib/consul" })),
        ("bootstrap_expect = 3".to_owned(), json!({ "bootstraps": false })),
        (r#"server_rejoin_age_max = "12h""#.to_owned(), json!({ "rejoin_seconds": 43200 })),
        (r#"datacenter = "rome", primary_datacenter = "paris""#.to_owned(), json!({ "secondary": true })),
        (
            acl(r#"agent_recovery = "5ecre7-g1ven""#),
            json!({ "known_as": "recovery", "acls_deny": true, "secondary": false }),
        ),
        (acl(r#"master = "5ecre7-g1ven", agent_master = "5ecre7-g1ven""#), json!({ "known_as": "initial" })),
        (acl(r#"initial_management = "5ecre7-0ther""#), json!({ "known_as": "other" })),
    ] {
        reads(&[("consul.hcl", &config)], &["-config-dir=conf"], &expected);
    }
}

#[test]
fn only_agents_count_as_consul() {
    let processes = [&["agent", "-server"][..], &["watch", "-type=key"], &["snapshot", "agent"], &["lock", "agent"]];
    let folders = processes.map(|_| tempfile::tempdir().expect("a folder"));
    let started: Vec<Agent> =
        folders.iter().zip(processes).map(|(folder, args)| Agent::start(folder.path(), args)).collect();
    let mut script = Command::new("sh");
    script.args(["-e", &project("runbooks/raft/scripts/agents.sh")]).env("RAFT_PROCESS", "consul agent");
    let output = script.output().expect("sh starts");
    let found: Vec<u32> = serde_json::from_slice(&output.stdout).expect("a list");
    let counted: Vec<bool> = started.iter().map(|process| found.contains(&process.0.id())).collect();
    assert_eq!(counted, [true, false, false, false]);
    // it has no file open there, so it is another server
    let other = tempfile::tempdir().expect("a folder");
    assert_eq!(script.env("RAFT_HOLDS", other.path()).output().expect("sh starts").stdout, b"[]\n");
}

#[test]
fn path_that_looks_like_a_template_stays_text() {
    if !namespaces() {
        return;
    }
    let files = [("consul.hcl", "server = true\ndata_dir = \"conf/{{run.id}}\""), ("{{run.id}}/node-id", "one")];
    reads(&files, &["-config-dir=conf"], &json!({ "data_dir": "HERE/conf/{{run.id}}", "node_id": "one" }));
}
