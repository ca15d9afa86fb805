//! Refusals when the state of the survivors contradicts the assumptions of the recovery.

use std::fs;

use super::{Outage, SURVIVORS};
use crate::support::controller::fault;
use crate::support::lab::TestLab;
use crate::support::until;

const DATA: &str = "/var/lib/consul";
const NOT_IN_IT: &str = "a survivor is not in the Raft configuration with this node-id and this rpc_address";

/// The inventory tells of other servers than there are.
pub(super) fn inventories(outage: &mut Outage<'_>) {
    let given = fs::read_to_string(&outage.inventory).expect("the inventory");
    let lab_inventory = outage.inventory.clone();
    let config = outage.env.lab.ssh_config_path().display().to_string();
    let given = given.replace("ssh_config: ssh_config", &format!("ssh_config: {config}"));
    let groups = "  consul_servers:\n";
    assert!(given.contains(groups));
    let vars = |port: u16| format!("{groups}    vars: {{ rpc_address: \"{{{{host.address}}}}:{port}\" }}\n");
    outage.inventory = outage.env.write("gossip.yaml", &given.replace(groups, &vars(8301)));
    outage.refused("the port of gossip", "cluster-safe", "found the gossip port 8301");
    outage.inventory = outage.env.write("port.yaml", &given.replace(groups, &vars(8302)));
    let other = "Consul has another address than the inventory says";
    outage.refused("another port than the cluster's", "cluster-safe", other);
    let address = given.replace("address: 10.66.0.14", "address: 10.66.0.15").replace("consul-4", "other-4");
    outage.lost = "lost=consul-3:other-4";
    outage.inventory = outage.env.write("address.yaml", &address);
    let text = "the Raft configuration has a server that is not in the inventory";
    outage.refused("another address than the cluster's", "cluster-safe", text);
    outage.lost = "lost=consul-[3:4]";
    outage.inventory = lab_inventory;
}

/// The operator takes it for another cluster than it is.
pub(super) fn parameters(outage: &mut Outage<'_>) {
    (outage.more, outage.datacenter) = (vec!["-p", "datacenter=dc2"], "dc2");
    let datacenter = "these servers are not in datacenter dc2, but in dc1";
    outage.refused("another datacenter", "cluster-safe", datacenter);
    (outage.more, outage.datacenter) = (vec!["-p", "raft_protocol=2"], "dc1");
    let protocol = "a survivor does not use Raft protocol 2";
    outage.refused("another Raft protocol", "cluster-safe", protocol);
    outage.more.clear();
}

/// Files of a survivor that are not there, or another's.
pub(super) fn files(outage: &Outage<'_>) {
    let lab = outage.env.lab;
    let away = |file: &str, name, text: &str| {
        lab.say("consul-1", &format!("sudo -n mv {DATA}/raft/{file} {DATA}/kept"));
        outage.refused(name, "cluster-safe", text);
        lab.say("consul-1", &format!("sudo -n mv {DATA}/kept {DATA}/raft/{file}"));
    };
    let unread = "peers.info is missing, so Consul would delete peers.json without reading it";
    away("peers.info", "no peers.info", unread);
    away("raft.db", "no raft.db", "a survivor has neither raft.db nor raft/wal");

    let ids = SURVIVORS.map(|host| lab.say(host, &format!("sudo -n cat {DATA}/node-id")));
    let write = |host: &str, id: &str| lab.say(host, &format!("printf %s {id} | sudo -n tee {DATA}/node-id"));
    write("consul-1", "00000000-0000-4000-8000-000000000000");
    outage.refused("a node-id that the cluster does not know", "cluster-safe", NOT_IN_IT);
    write("consul-1", "no-id-at-all");
    outage.refused("a node-id that is none", "cluster-safe", "no valid node-id");
    write("consul-1", &ids[1]);
    outage.refused("one node-id twice", "cluster-safe", "two survivors have the same node-id");
    write("consul-2", &ids[0]);
    outage.refused("node-ids swapped", "cluster-safe", NOT_IN_IT);
    for (host, id) in SURVIVORS.iter().zip(&ids) {
        write(host, id);
    }
}

/// There is no room for what the recovery writes.
pub(super) fn disks(outage: &Outage<'_>) {
    fault(outage.env.lab, "fill-disk consul-2 /var/lib/consul");
    let ran = outage.refused("a full disk", "cluster-safe", "not enough disk space in /var/lib/consul");
    let reason = ran.closed()["reason"].as_str().expect("a reason");
    assert!(reason.contains("consul-2: not enough") && !reason.contains("consul-1"), "{reason}");
    fault(outage.env.lab, "free-disk consul-2 /var/lib/consul");
}

/// Does something to the second survivor while its Consul is stopped, waits until it is up again and `shows` what it
/// should, looks, and puts everything back.
fn with_other_data(lab: &TestLab, change: &str, shows: &str, look: impl FnOnce()) {
    let stop = "sudo -n sv -w 20 force-stop consul";
    let keep = "sudo -n cp -a /var/lib/consul /var/lib/kept && sudo -n cp -a /etc/consul.d /etc/kept.d";
    lab.say("consul-2", &format!("set -e; {stop}; {keep}; {change}; sudo -n sv -w 20 start consul"));
    until(shows, || lab.try_say("consul-2", &format!("consul info | grep {shows}")).0 == Some(0));
    look();
    let back = "sudo -n rm -rf /var/lib/consul /etc/consul.d; \
                sudo -n mv /var/lib/kept /var/lib/consul; sudo -n mv /etc/kept.d /etc/consul.d";
    lab.say("consul-2", &format!("set -e; {stop}; {back}; sudo -n sv -w 20 start consul"));
}

/// Servers that run, and are not what they should be.
pub(super) fn servers(outage: &Outage<'_>) {
    let lab = outage.env.lab;
    let raft_2 = "sudo -n sed -i 's/^raft_protocol = 3/raft_protocol = 2/' /etc/consul.d/*";
    with_other_data(lab, raft_2, "'last_log_index = [1-9]'", || {
        let protocol = "a survivor does not use Raft protocol 3";
        let ran = outage.refused("mixed Raft protocols", "cluster-safe", protocol);
        let reason = ran.closed()["reason"].as_str().unwrap();
        assert!(reason.contains("consul-2: a survivor does not") && !reason.contains("consul-1"), "{reason}");
    });
    outage.nobody_leads();

    let empty = "sudo -n find /var/lib/consul -mindepth 1 -delete";
    with_other_data(lab, empty, "'last_log_index = 0'", || {
        let log = "a survivor's Raft log is empty or corrupt, so there is nothing to recover from";
        let ran = outage.refused("empty Raft data", "cluster-safe", log);
        assert!(ran.closed()["reason"].as_str().unwrap().contains(NOT_IN_IT), "both at once: {:#}", ran.closed());
        outage.met("a survivor that is not in the Raft configuration");
    });
    outage.nobody_leads();

    let [other, third] = [2, 3].map(|n| (lab.say(&format!("consul-{n}"), &format!("sudo -n cat {DATA}/node-id")), n));
    let entry = |(id, n): &(String, i32)| format!("{{\"id\":\"{id}\",\"address\":\"10.66.0.1{n}:8300\"}}");
    let peers = format!("[{},{}]", entry(&other), entry(&third));
    let change = format!("echo '{peers}' | sudo -n tee {DATA}/raft/peers.json");
    with_other_data(lab, &change, "'num_peers = 1'", || {
        let text = "the survivors have different Raft configurations";
        outage.refused("differing Raft configurations", "cluster-safe", text);
    });
    outage.nobody_leads();

    lab.say("consul-2", "sudo -n sv -w 20 force-stop consul");
    lab.say("consul-2", "sudo -n setsid sh /etc/sv/consul/run </dev/null >/dev/null 2>&1 &");
    outage.nobody_leads();
    let text = "a Consul runs outside the service manager";
    outage.refused("a server outside the service manager", "cluster-safe", text);
    lab.say("consul-2", "sudo -n pkill -KILL -x consul; while pgrep -x consul; do :; done");

    lab.say("consul-1", "sudo -n sv -w 20 force-stop consul");
    // beside a store that refloat does not know, the raft.db of a stopped server tells nothing
    for host in SURVIVORS {
        lab.say(host, &format!("sudo -n mkdir {DATA}/raft/other"));
    }
    let text = "no survivor could show its Raft configuration; start Consul on one of them";
    outage.refused("nobody shows a Raft configuration", "cluster-safe", text);
    for host in SURVIVORS {
        lab.say(host, &format!("sudo -n rmdir {DATA}/raft/other && sudo -n sv -w 20 start consul"));
    }
    outage.nobody_leads();
}
