//! Running servers, and what runs them.

use std::sync::atomic::Ordering;

use serde_json::json;

use super::{Recorded, fails, is};
use crate::launch::{Launch, on_host};
use crate::testing::finish;

fn under(parent: &str) -> Recorded {
    Recorded::table(&[(1, 0, "bash"), (5, 1, parent), (6, 5, "sh"), (7, 6, "bao")])
}

#[test]
fn a_process_of_runit_takes_two_rounds() {
    let host =
        under("runsv").process(5, "runsv vault", &[]).process(7, "/opt/bao server -a", &[("program", "/opt/bao")]);
    let host = host.runit("vault", ". /etc/default/vault");
    is(
        &host.best(),
        &json!({ "error": null, "pid": 7, "age_seconds": 43, "supervisor": "runit", "service": "vault",
        "args": "-a", "env": { "A": "b" }, "user": "db", "folder": "/srv", "root": null, "parent": null, "others": [] }),
    );
    assert_eq!(host.1.load(Ordering::Relaxed), 2);
}

#[test]
fn a_unit_runs_only_its_own_process() {
    let of = |main: u32| {
        let unit = format!("Id=safe.service\nLoadState=loaded\nMainPID={main}\n");
        let host = under("sshd").process(7, "bao server", &[("cgroup", "0::/system.slice/safe.service\n")]);
        host.with("service safe", &[("unit", &unit)]).best()
    };
    is(&of(6), &json!({ "service": "safe", "log": "journal:safe.service", "parent": null }));
    is(&of(5), &json!({ "service": null, "supervisor": null, "parent": "sshd" }));
}

#[test]
fn a_stopped_service_yields_only_to_a_process_without_one() {
    let host =
        |parent| under(parent).process(5, "runsv seal", &[]).process(7, "bao server", &[]).runit("vault", "etcd");
    is(&host("runsv").best(), &json!({ "running": false, "service": "vault", "others": ["seal"] }));
    is(&host("sshd").best(), &json!({ "running": true, "service": null, "others": ["vault"] }));
}

#[test]
fn an_ended_process_leaves_its_service() {
    let host = under("runsv").process(7, "", &[("cwd!", "")]).runit("openbao", "exec bao server -a");
    is(&host.best(), &json!({ "error": null, "running": false, "service": "openbao", "args": "-a" }));
}

#[test]
fn tools_and_workers_are_no_servers() {
    let all = [
        (1, 0, "init"),
        (2, 1, "etcdctl"),
        (3, 1, "vault"),
        (4, 1, "vault-k8s"),
        (5, 1, "etcd-3.5"),
        (6, 5, "etcd-3.5"),
    ];
    let host = Recorded::table(&all).process(2, "etcdctl", &[]).process(3, "vault debug server", &[]);
    let host = host.process(4, "vault-k8s server", &[]).process(5, "etcd-3.5", &[]).process(6, "etcd-3.5", &[]);
    is(&host.best(), &json!({ "pid": 5, "others": [] }));
}

#[test]
fn the_child_of_a_script_is_the_server() {
    let host = Recorded::table(&[(1, 0, "init"), (2, 1, "etcd"), (3, 2, "etcd")]);
    is(
        &host.process(2, "/bin/sh /bin/etcd", &[]).process(3, "/opt/etcd", &[]).best(),
        &json!({ "pid": 3, "others": [] }),
    );
}

#[test]
fn a_container_needs_evidence() {
    for (part, container, root) in [
        (("mnt", "mnt:[2]"), None, Some("/proc/7/root")),
        (("root", "8:1"), Some("other"), Some("/proc/7/root")),
        (("pidns", "pid:[2]"), Some("other"), None),
        (("cgroup", "0::/system.slice/docker-1f.scope"), Some("docker"), None),
        (("cgroup", "0::/kubepods.slice/docker-1f.scope"), Some("kubernetes"), None),
        (("cgroup", "0::/system.slice/nomad.service"), None, None),
    ] {
        is(&under("shim").process(7, "bao server", &[part]).best(), &json!({ "container": container, "root": root }));
    }
    let host = under("shim").process(7, "bao server", &[("pidns", "pid:[2]")]).runit("vault", "exec docker run bao");
    is(&host.best(), &json!({ "error": null, "running": true, "service": "vault", "others": [] }));
}

#[test]
fn hidden_is_not_stopped() {
    let launch = under("sshd").process(7, "bao server -a", &[("environ!", "")]).best();
    is(&launch, &json!({ "running": true, "args": "-a" }));
    fails(&launch, "sudo: true");
    let hidden = || Recorded::table(&[(9, 8, "sh")]);
    is(&hidden().best(), &json!({ "found": null, "running": null }));
    is(&hidden().runit("vault", "exec etcd").best(), &json!({ "found": true, "running": null }));
}

#[test]
fn paths_lead_to_the_volumes_of_the_host() {
    let ours = "2 1 8:1 / / rw\n3 2 8:2 / /mnt/a\\040b rw\n4 2 0:9 / /hidden rw\n";
    let theirs = "5 1 0:7 / / rw\n6 5 8:2 /v /data rw\n7 5 8:1 /hidden/x /conf rw\n";
    let launch = Launch { root: Some("/proc/7/root".into()), ..Launch::default() };
    let at = |real: &str, id: &str| {
        let host = Recorded::new().file("/proc/self/mountinfo", ours).file("/proc/7/mountinfo", theirs);
        let host = host.with("inside /p/raft", &[("real", real), ("rest", "raft/"), ("theirs", "1:1"), ("ours", id)]);
        finish(on_host(&host, &launch, &["/p/raft".into()])).unwrap().remove(0)
    };
    assert_eq!(at("/p", "1:1"), "/p/raft");
    assert_eq!(at("/data", "2:2"), "/mnt/a b/v/raft");
    assert_eq!(at("/conf", "2:2"), "/proc/7/root/conf/raft");
    assert_eq!(at("/p", "2:2"), "/proc/7/root/p/raft");
    assert!(finish(on_host(&Recorded::new(), &launch, &["/p".into()])).is_err());
}
