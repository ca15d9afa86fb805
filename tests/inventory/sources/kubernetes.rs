//! Pods from a real API server, through the real kubectl. There are no nodes: `recovery::pods` enters pods.

use std::process::Command;

use serde_json::json;

use super::{Server, Site, certificates, installed, loopback};
use crate::support::until;

const SOURCE: &str = "consul/pods";

const OBJECTS: &str = "
apiVersion: apps/v1
kind: StatefulSet
metadata: { name: consul-server, labels: &labels { app: consul, component: server } }
spec:
  replicas: 3
  selector: { matchLabels: *labels }
  template: { metadata: { labels: *labels }, spec: { containers: [ { name: consul, image: consul } ] } }
  volumeClaimTemplates:
    - { metadata: { name: data }, spec: { accessModes: [ ReadWriteOnce ], resources: { requests: { storage: 1Gi } } } }
";

fn kubectl(site: &Site, line: &str) -> Result<(), String> {
    let mut command = Command::new("kubectl");
    command.args(line.split(' ')).current_dir(site.path("")).env("HOME", site.path(""));
    let output = command.env("KUBECONFIG", site.path(".kube/config")).output().expect("it starts");
    output.status.success().then_some(()).ok_or_else(|| String::from_utf8_lossy(&output.stderr).into_owned())
}

/// A cluster that lists one of three server pods. The context `ops` may only list pods.
fn cluster(site: &Site) -> [Server; 2] {
    let at = loopback(3);
    certificates(site);
    site.write("tokens", "admin,admin,1,system:masters\nops,ops,2\n");
    site.write("objects.yaml", OBJECTS);
    let users = ["admin", "ops"];
    let config = json!({
        "current-context": "admin",
        "clusters": [{ "name": "lab", "cluster": {
            "server": format!("https://{at}:6443"), "tls-server-name": "localhost", "certificate-authority": "../ca.pem",
        } }],
        "users": users.map(|name| json!({ "name": name, "user": { "token": name } })),
        "contexts": users.map(|name| json!({ "name": name, "context": { "cluster": "lab", "user": name, "namespace": "consul" } })),
    });
    site.write(".kube/config", &config.to_string());
    let etcd = format!(
        "--unsafe-no-fsync --listen-client-urls http://{at}:2379 --advertise-client-urls http://{at}:2379 \
         --listen-peer-urls http://{at}:2380"
    );
    let api = format!(
        "--etcd-servers http://{at}:2379 --bind-address {at} --advertise-address {at} --endpoint-reconciler-type none \
         --tls-cert-file server.pem --tls-private-key-file server.key --token-auth-file tokens --authorization-mode RBAC \
         --service-account-key-file server.pem --service-account-signing-key-file server.key --service-account-issuer lab \
         --disable-admission-plugins ServiceAccount"
    );
    let servers = [Server::start(site, "etcd", &etcd), Server::start(site, "kube-apiserver", &api)];
    until("the API listens", || std::net::TcpStream::connect((at.as_str(), 6443)).is_ok());
    until("the API is ready", || kubectl(site, "get --raw /readyz").is_ok());
    for line in [
        "create namespace consul",
        "create role pods --verb list --resource pods",
        "create rolebinding pods --role pods --user ops",
        "create --validate=false -f objects.yaml",
        r#"run consul-server-1 --image consul -l app=consul,component=server --overrides {"spec":{"containers":[{"name":"consul","image":"consul"}]}}"#,
        "run consul-injector --image consul -l app=consul",
        r#"patch pod consul-server-1 --subresource status -p {"status":{"podIP":"192.0.2.1"}}"#,
    ] {
        kubectl(site, line).expect(line);
    }
    servers
}

#[test]
#[ignore = "needs Kubernetes or podman"]
fn pods_are_listed_with_the_lost_ones() {
    if !installed("kubernetes", &["kubectl", "kube-apiserver", "etcd"]) {
        return;
    }
    let site = Site::new();
    let servers = cluster(&site);
    site.ask(0, SOURCE, &[]);
    assert_eq!(site.hosts(SOURCE, &["address"]), ["consul-server-0", "192.0.2.1", "consul-server-2"]);
    // the binary is enough
    let subject =
        "consul/kubernetes-quorum-loss -i consul/pods -p lost=consul-server-0,consul-server-2 -p canary_key=a";
    site.ends(0, &format!("plan {subject} --out k.plan"));
    let plan = std::fs::read_to_string(site.path("k.plan")).expect("a plan");
    for kept in ["data-consul-server-2", "kubectl --context admin -n consul", ":6443", "HOME=/consul/data"] {
        assert!(plan.contains(kept), "{kept}");
    }
    let pinged = site.env.refloat(&["hosts", "-i", SOURCE, "--ping"]).out;
    assert!(pinged.contains("the pod has no node"), "{pinged}");
    assert!(site.ends(1, "diagnose -n consul --context ops").out.contains("consul-server-1 has no node"));
    assert!(site.ends(3, "diagnose -n infra").err.contains("with --namespace: consul"));
    site.ask(3, "consul/pods,namespace=infra", &["such pods are in: consul"]);

    let with =
        |settings: &str| site.write("k.yaml", &format!("source: kubernetes\nselector: component=server\n{settings}\n"));
    for (settings, why) in [
        ("namespace: infra", "such pods are in: consul"),
        ("context: gone", "kubectl config get-contexts"),
        ("context: ops\nnamespace: infra", "cannot list resource \"pods\""),
    ] {
        with(settings);
        site.ask(3, "k.yaml", &[why]);
    }
    for (settings, warns, hosts) in [("context: ops", true, 1), ("context: ops\nreplicas: 5", false, 5), ("", false, 3)]
    {
        with(settings);
        assert_eq!(site.ask(0, "k.yaml", &[]).contains("lost pods may be missing"), warns);
        assert_eq!(site.hosts("k.yaml", &["host"]).len(), hosts);
    }
    site.works_with_every_verb("k.yaml", "k.yaml", || {
        kubectl(&site, "scale sts consul-server --replicas 4").expect("scaled");
    });
    for line in ["label pod consul-server-1 release=a", "label pod consul-injector component=server release=b"] {
        kubectl(&site, line).expect(line);
    }
    site.ask(3, SOURCE, &["several releases: a, b"]);
    assert_eq!(site.hosts("consul/pods,release=b", &["host"]), ["consul-injector"]);
    drop(servers);
    site.ask(3, SOURCE, &["cannot list the pods", "refused"]);
}

#[test]
fn wrong_settings_are_named_with_their_line() {
    let mut site = Site::new();
    site.set("PATH", "/nowhere");
    site.write("k.yaml", "source: kubernetes\nselector: a=b\nnamspace: x\n");
    site.ask(3, "k.yaml", &["line 3", "`namespace`"]);
    assert!(site.ends(3, "validate k.yaml").err.contains("`namespace`"));
    site.write("k.yaml", "source: k8s\n");
    site.ask(3, "k.yaml", &["expected `kubernetes` or `consul`"]);
    site.ask(3, "vault/pods,ns=a", &["expected `namespace=NAME`"]);
    site.ask(3, SOURCE, &["kubectl is not installed", "save this as a file", "source: kubernetes"]);
}
