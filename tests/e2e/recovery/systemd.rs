//! The Consul recovery under systemd, with the real `systemctl` and `journal:`, from a controller without name resolution,
//! outside network or home folder.

use std::process::Command;

use refloat::lab::{LabManager, LabSpec};

use crate::support::controller::{Controller, api, fault, project};
use crate::support::lab::{TestLab, consul, systemd};
use crate::support::until;

#[test]
#[ignore = "needs a lab"]
fn the_data_is_there_again_where_systemd_manages_services() {
    if !(consul() && systemd()) {
        return;
    }
    let lab = TestLab::up(LabSpec { class: LabManager::Systemd, ..LabSpec::built_in("consul", 3) });
    let env = Controller::at(&lab).broken();
    let enter = lab.enter();
    let routes = Command::new(&enter[0]).args(&enter[1..]).args(["ip", "route", "show", "default"]).output();
    assert_eq!(routes.expect("the routes").stdout, b"", "there is a way out");
    lab.say("consul-1", "consul kv put demo/old 'from before'");
    fault(&lab, "kill consul-2 consul keep-down");
    fault(&lab, "power-off consul-3");
    until("nobody leads", || api(&lab, "consul-1", "/v1/status/leader") == "");

    let runbook = project("runbooks/consul/quorum-loss.yaml");
    let inventory = env.inventory();
    let subject =
        [&runbook, "-i", &inventory, "-p", "lost=consul-[2:3]", "-p", "canary_key=demo/old", "-p", "discard_data=true"];
    let confirm = format!("dc1@{}", &env.plan(&subject)[..8]);
    let ran = env.run(&[&subject[..], &["--confirm", &confirm]].concat());
    assert_eq!(ran.said.code, Some(0), "{}\n{}", ran.said.out, ran.said.err);

    let acquired: Vec<_> =
        ran.events("log_matched").filter(|event| event["entry"] == "cluster leadership acquired").collect();
    assert_eq!(acquired.len(), 1, "{acquired:?}");
    assert_eq!(acquired[0]["log"], "journal:consul.service");
    let said = "journalctl -u consul -o cat | grep -c 'cluster leadership acquired' || :";
    assert!(lab.say("consul-1", said).parse::<u32>().unwrap() >= 1);
    assert_eq!(lab.say("consul-1", "consul kv get demo/old"), "from before");
    // fenced against a restart of its host as well
    assert_eq!(lab.try_say("consul-2", "systemctl is-enabled consul").1.trim(), "disabled");
    assert_eq!(lab.try_say("consul-2", "sudo -n ls /var/lib/consul/raft").0, Some(2));
    env.nothing_is_left(&["consul-1", "consul-2"]);
}

const SERVICE: &str = "
runbook: test/service
risk: reversible
steps:
  - id: go
    hosts: nodes
    sudo: SUDO
    service: { name: NAME, state: STATE }
";

#[test]
#[ignore = "needs a lab"]
fn kill_after_leaves_unit_inactive() {
    if !systemd() {
        return;
    }
    let lab = TestLab::up(LabSpec { class: LabManager::Systemd, ..LabSpec::numbered("node", 1, "nodes") });
    let unit = "[Service]\nExecStart=env --ignore-signal=TERM sleep infinity\nRestart=always\nTimeoutStopSec=infinity";
    lab.say("node-1", &format!("sudo -n tee /run/systemd/system/deaf.service <<'END'\n{unit}\nEND"));
    lab.say("node-1", "sudo -n systemctl daemon-reload; sudo -n systemctl start deaf");
    let env = Controller::at(&lab);
    let text = SERVICE.replace("NAME", "deaf").replace("STATE", "stopped, kill_after: 300ms").replace("SUDO", "true");
    let ran = env.run(&[&env.write("service.yaml", &text), "-i", &env.inventory()]);
    assert_eq!(ran.said.code, Some(0), "{}\n{}", ran.said.out, ran.said.err);
    assert_eq!(lab.say("node-1", "sudo -n systemctl show --value -p ActiveState deaf"), "inactive");
}

/// The manager is believed when it leaves a service alone: nobody waits two minutes to hear that.
#[test]
#[ignore = "needs a lab"]
fn a_service_that_cannot_become_what_is_wanted_is_told_at_once_and_why() {
    if !systemd() {
        return;
    }
    let lab = TestLab::up(LabSpec { class: LabManager::Systemd, ..LabSpec::numbered("node", 1, "nodes") });
    for (name, more) in [("ends", ""), ("loops", "Restart=always"), ("stays", "")] {
        let command = if name == "stays" { "sleep infinity" } else { "/bin/sh -c 'sleep 0.3; exit 3'" };
        let unit = format!("[Service]\nExecStart={command}\n{more}");
        lab.say("node-1", &format!("sudo -n tee /run/systemd/system/{name}.service <<'END'\n{unit}\nEND"));
    }
    lab.say("node-1", "sudo -n systemctl daemon-reload; sudo -n systemctl start stays");
    let env = Controller::at(&lab);
    for (name, state, sudo, why) in [
        ("ends", "started", "true", "service ends stays stopped; it ended by itself;"),
        ("loops", "restarted", "true", "times by itself; journalctl -u loops may say why"),
        ("stays", "stopped", "false", "service stays stays running; this was tried as ops"),
    ] {
        let text = SERVICE.replace("NAME", name).replace("STATE", state).replace("SUDO", sudo);
        env.run(&[&env.write("service.yaml", &text), "-i", &env.inventory()]).ended(1, "go", why);
    }
}

/// A unit that reads a settings file as `nobody`, ignores TERM, and has a task that is to outlive it.
const SERVER: &str = r#"set -e
mkdir -p /etc/db; echo 'key_file = "/etc/db/key"' >/etc/db/a.hcl; touch /etc/db/key /etc/db/env; chmod -R a+rX /etc/db
printf '#!/bin/sh\ntrap "" TERM\nsleep 7777 &\nwait\n' >/srv/db; chmod 755 /srv/db
cat >/run/systemd/system/db.service <<END
[Service]
User=nobody
KillMode=process
TimeoutStopSec=1
EnvironmentFile=/etc/db/env
ExecStart=/srv/db -config-dir=/etc/db
END
systemctl daemon-reload; systemctl start db"#;

const STOP_AND_START: &str = "
runbook: test/restart
risk: reversible
defaults: { hosts: nodes, sudo: true }
steps:
  - { id: stop, service: { name: db, state: stopped, kill_after: 200ms } }
  - { id: start, service: { name: db, state: started } }
";

#[test]
#[ignore = "needs a lab"]
fn stop_and_start_respect_the_unit() {
    if !systemd() {
        return;
    }
    let lab = TestLab::up(LabSpec { class: LabManager::Systemd, ..LabSpec::numbered("node", 1, "nodes") });
    let root = |script: &str| lab.say("node-1", &format!("sudo -n sh <<'SCRIPT'\n{script}\nSCRIPT"));
    root(SERVER);
    let env = Controller::at(&lab);
    let run = || env.run(&[&env.write("restart.yaml", STOP_AND_START), "-i", &env.inventory()]).said;
    for (drift, repair, why) in [
        ("systemctl mask db", "systemctl unmask db", "it is masked"),
        ("mv /srv/db /srv/old", "mv /srv/old /srv/db", "its program /srv/db is missing"),
        ("rm /etc/db/env", "touch /etc/db/env", "its EnvironmentFile /etc/db/env is missing"),
        ("chmod 600 /etc/db/a.hcl", "chmod 644 /etc/db/a.hcl", "its user nobody cannot read /etc/db/a.hcl"),
        ("chmod 600 /etc/db/key", "chmod 644 /etc/db/key", "its user nobody cannot read /etc/db/key"),
    ] {
        root(drift);
        run().is(4, why);
        root(repair);
    }
    let task = root("pgrep -fx 'sleep 7777'");
    root("echo Environment=NEW=1 >>/run/systemd/system/db.service");
    run().is(0, "");
    root(&format!("grep -q 7777 /proc/{task}/cmdline"));
    root("grep -q NEW=1 /proc/$(systemctl show --value -p MainPID db)/environ");
}
