//! The catalog of a real Consul, with ACLs and TLS, as it loses its leader and then its last server.

use std::process::Command;

use serde_json::json;

use super::{Server, Site, certificates, loopback};
use crate::support::lab::consul_program;
use crate::support::{tier, until};

const SOURCE: &str = "consul/catalog";

#[test]
#[ignore = "needs a download"]
fn the_servers_are_known_throughout_an_outage() {
    if !tier("consul", consul_program().map(drop)) {
        return;
    }
    let mut site = Site::new();
    let program = consul_program().expect("Consul");
    let addresses = [loopback(1), loopback(2)];
    certificates(&site);
    let start = |site: &Site, n: usize| {
        let config = json!({
            "server": true, "bootstrap_expect": 2, "node_name": format!("server-{n}"), "data_dir": format!("data-{n}"),
            "bind_addr": addresses[n], "client_addr": addresses[n], "retry_join": addresses, "retry_interval": "1s",
            "ports": { "https": 8501, "dns": -1, "serf_wan": -1 }, "cert_file": "server.pem", "key_file": "server.key",
            "disable_update_check": true, "performance": { "raft_multiplier": 3, "rpc_hold_timeout": "100ms" },
            "primary_datacenter": "dc1",
            "acl": { "enabled": true, "default_policy": "deny", "tokens": { "master": "s3cret", "agent": "s3cret" } },
        });
        site.write(&format!("{n}.json"), &config.to_string());
        Server::start(site, &program, &format!("agent -config-file {n}.json"))
    };
    let says = |line: &str, word: &str| {
        let mut command = Command::new(&program);
        command.args(line.split(' ')).env_clear().env("CONSUL_HTTP_ADDR", format!("{}:8500", addresses[0]));
        let output = command.env("CONSUL_HTTP_TOKEN", "s3cret").output().expect("it starts");
        String::from_utf8_lossy(&[output.stdout, output.stderr].concat()).contains(word)
    };
    let survivor = start(&site, 0);
    let lost = start(&site, 1);
    for server in ["server-0", "server-1"] {
        until("it is in the catalog", || says("catalog nodes -stale -service consul", server));
    }

    site.set("CONSUL_HTTP_ADDR", &format!("{}:8501", addresses[0]));
    site.set("CONSUL_HTTP_SSL", "true");
    site.set("CONSUL_CACERT", "ca.pem");
    site.set("CONSUL_TLS_SERVER_NAME", "localhost");
    site.ask(3, SOURCE, &["set CONSUL_HTTP_TOKEN"]);
    site.write("token", "s3cret\n");
    site.set("CONSUL_HTTP_TOKEN_FILE", "token");
    site.write("own.yaml", &format!("source: consul\ndatacenter: dc1\naddress: {}:8501\n", addresses[1]));
    site.write("more.yaml", "connect: { user: ops }\n");
    site.works_with_every_verb("own.yaml -i more.yaml", "own.yaml", || site.write("more.yaml", "hosts: { c: {} }\n"));

    let both = [0, 1].map(|n| format!("server-{n} {} [consul_servers]", addresses[n]));
    let listed = |site: &Site| site.hosts(SOURCE, &["host", "address", "groups"]);
    drop(lost);
    until("nobody leads", || says("catalog nodes", "No cluster leader"));
    let said = site.ask(0, SOURCE, &[]);
    assert!(!said.contains("warning"), "{said}");
    assert_eq!(listed(&site), both);

    drop(survivor);
    site.ask(0, SOURCE, &["connection refused", "Using its last answer"]);
    assert_eq!(listed(&site), both);

    let _restarted = start(&site, 0);
    until("it answers", || says("catalog nodes", "No cluster leader"));
    site.ask(0, SOURCE, &["using its Raft peers"]);
    assert_eq!(listed(&site), both);

    // another address may be another cluster
    site.set("CONSUL_HTTP_ADDR", &format!("{}:8501", addresses[1]));
    site.ask(3, SOURCE, &["connection refused"]);
}
