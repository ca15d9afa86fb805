//! Lab hosts behave like machines: boots, power, addresses, services, data and time limits.

use std::fs;
use std::process::Command;

use refloat::lab::{Fault, Isolation, Lab, LabError, LabManager, LabSpec};

use crate::support::controller::{Controller, fault};
use crate::support::lab::{TestLab, consul, namespaces, systemd};

fn bare(n: u16) -> LabSpec {
    LabSpec::numbered("node", n, "nodes")
}

fn error(lab: &Lab, line: &str) -> LabError {
    lab.fault(&Fault::parse(&line.split(' ').collect::<Vec<_>>()).unwrap()).unwrap_err()
}

/// Runs a script as root; it must succeed.
fn root(lab: &Lab, host: &str, script: &str) {
    lab.fault(&Fault::run(host, &format!("set -e\n{script}"))).unwrap_or_else(|e| panic!("{script}: {e}"));
}

/// Whether the operator gets any answer from a port, be it a refusal.
fn answers(lab: &Lab, address: &str, seconds: &str) -> bool {
    let words = lab.enter();
    let connect = format!("exec 3<>/dev/tcp/{address}/22");
    let output = Command::new(&words[0]).args(&words[1..]).args(["timeout", seconds, "bash", "-c", &connect]).output();
    let output = output.unwrap();
    output.status.success() || String::from_utf8_lossy(&output.stderr).contains("refused")
}

const REBOOT: &str = "
runbook: test/reboot
risk: reversible
steps:
  - { id: restart, hosts: node-1, sudo: true, reboot: { within: 10m }, undo: none, why: Nothing to undo. }
";

/// The host has the services `on` and `off`, which append `up` and `down` to /var/lib/NAME. Only `on` is enabled.
fn boots_like_a_machine(lab: &TestLab) {
    let has = |lines: &str| fault(lab, &format!("wait node-1 [ \"$(xargs </var/lib/on)\" = '{lines}' ]"));
    fault(lab, "power-off node-1");
    fault(lab, "power-on node-1");
    has("up");
    fault(lab, "start node-1 on");
    fault(lab, "restart node-1 on");
    has("up down up");
    fault(lab, "stop node-1 on");
    fault(lab, "stop node-1 on");
    has("up down up down");
    assert!(matches!(error(lab, "kill node-1 worker"), LabError::NotRunning { .. }));
    assert!(matches!(error(lab, "start node-1 unknown"), LabError::Program { .. }));
    root(lab, "node-1", ": >/var/lib/on; cat /proc/sys/kernel/random/boot_id >/var/lib/boot");
    fault(lab, "reboot node-1");
    has("up");
    root(lab, "node-1", "[ \"$(cat /var/lib/boot)\" != \"$(cat /proc/sys/kernel/random/boot_id)\" ]");
    if lab.mode() == Isolation::Root {
        let env = Controller::at(lab);
        let ran = env.run(&[&env.write("reboot.yaml", REBOOT), "-i", &env.inventory()]);
        assert_eq!(ran.said.code, Some(0), "{:?}", ran.said);
        has("up down up");
    }
    root(lab, "node-1", "[ ! -e /var/lib/off ]");
}

const WORKER: &str = r#"
printf '#!/bin/bash\ntrap "echo down >>/var/lib/$1; exit" TERM\necho up >>/var/lib/$1\nsleep infinity &\nwait\n' >/srv/worker
chmod 755 /srv/worker
"#;

#[test]
#[ignore = "needs a lab"]
fn runit_hosts_boot() {
    if !namespaces() {
        return;
    }
    let lab = TestLab::up(bare(1));
    // with runsvdir stopped, nothing starts before the next boot
    let services = r"
for name in on off; do
    mkdir /etc/sv/$name
    printf '#!/bin/sh\nexec /srv/worker %s\n' $name >/etc/sv/$name/run
    chmod 755 /etc/sv/$name/run
done
touch /etc/sv/off/down
pkill -STOP -x runsvdir
ln -s /etc/sv/on /etc/sv/off /etc/service/
";
    root(&lab, "node-1", &format!("{WORKER}{services}"));
    boots_like_a_machine(&lab);
}

/// Masks the enabled service `on`, and unmasks it; each is undone.
fn masks_a_service(lab: &TestLab) {
    let env = Controller::at(lab);
    let run = |wish: &str, rest: &str| {
        let step = format!("{{ id: it, hosts: node-1, sudo: true, service: {{ name: 'on', {wish} }} }}");
        let book = format!("runbook: test/mask\nrisk: reversible\non_failure: undo\nsteps: [ {step}{rest} ]\n");
        env.run(&[&env.write("mask.yaml", &book), "-i", &env.inventory()]).said
    };
    let is = |state: &str| {
        root(lab, "node-1", &format!("[ \"$(systemctl is-enabled on || :) $(systemctl is-active on)\" = '{state}' ]"));
    };
    let fails = ", { id: check, require: { that: false } }";
    root(
        lab,
        "node-1",
        "mv /etc/systemd/system/on.service /run/systemd/system/; systemctl daemon-reload; systemctl start on",
    );
    run("state: stopped, masked: true", fails).is(1, "stopped, masked");
    is("enabled active");
    run("state: stopped, masked: true", "").is(0, "changed");
    is("masked inactive");
    run("state: started, masked: false", fails).is(1, "started, unmasked");
    is("masked inactive");
    run("state: started, masked: false", "").is(0, "changed");
    is("enabled active");
}

#[test]
#[ignore = "needs a lab"]
fn systemd_hosts_boot() {
    if !systemd() {
        return;
    }
    let lab = TestLab::up(LabSpec { class: LabManager::Systemd, ..bare(1) });
    let units = r"
for name in on off; do
    printf '[Service]\nExecStart=/srv/worker %s\nKillMode=mixed\n[Install]\nWantedBy=multi-user.target\n' $name \
        >/etc/systemd/system/$name.service
done
systemctl enable -q on
";
    root(&lab, "node-1", &format!("{WORKER}{units}"));
    boots_like_a_machine(&lab);
    root(&lab, "node-1", "systemctl is-system-running --wait");
    masks_a_service(&lab);
}

#[test]
#[ignore = "needs a lab"]
fn failed_reboot_shows_its_error() {
    if !namespaces() {
        return;
    }
    let lab = TestLab::up(bare(1));
    if lab.mode() != Isolation::Root {
        return;
    }
    fs::write(lab.dir().join("bin/reboot"), "#!/bin/sh\necho inhibited by backup >&2\nexit 7\n").unwrap();
    let env = Controller::at(&lab);
    let ran = env.run(&[&env.write("reboot.yaml", REBOOT), "-i", &env.inventory()]);
    ran.ended(1, "restart", "`reboot` failed with exit 7: inhibited by backup");
}

#[test]
#[ignore = "needs a lab"]
fn host_without_power_is_silent() {
    if !namespaces() {
        return;
    }
    let lab = TestLab::up(bare(3));
    for host in ["node-1", "node-3"] {
        root(&lab, host, "exec 3<>/dev/tcp/node-2/22; read -r _ <&3; sleep infinity &");
    }
    fault(&lab, "partition node-1 / node-2");
    assert!(answers(&lab, "10.66.0.12", "60"));
    fault(&lab, "power-off node-2");
    assert!(!answers(&lab, "10.66.0.12", "1"));
    root(&lab, "node-3", "ss -tnH state established | grep 10.66.0.12:22");
    for line in ["power-off node-2", "reboot node-2", "stop node-2 sshd", "cut-link node-2", "wait node-2 true"] {
        assert!(matches!(error(&lab, line), LabError::NoPower { .. }), "{line}");
    }
    fault(&lab, "mend-link node-2");
    fault(&lab, "heal");
}

#[test]
#[ignore = "needs a lab"]
fn new_address_lasts() {
    if !namespaces() {
        return;
    }
    let lab = TestLab::up(bare(2));
    let reaches = |from: &str, to: &str| lab.fault(&Fault::run(from, &format!("exec 3<>/dev/tcp/{to}/22"))).is_ok();
    let addresses = |host: &str| lab.say(host, "ip -4 -br address show eth0 | awk '{ $1 = $2 = \"\"; print }'");
    fault(&lab, "partition node-1 / node-2");
    fault(&lab, "fill-disk node-2 /");
    fault(&lab, "new-address node-1");
    assert_eq!(addresses("node-1"), "10.66.1.11/16");
    assert!(!answers(&lab, "10.66.0.11", "1"));
    assert!(fs::read_to_string(lab.inventory_path()).unwrap().contains("address: 10.66.1.11\n"));
    root(&lab, "node-2", "ip route show type unreachable | grep -w 10.66.1.11");
    assert!(!reaches("node-1", "node-2"));
    fault(&lab, "heal");
    assert!(reaches("node-2", "node-1"));
    fault(&lab, "reboot node-1");
    assert_eq!(addresses("node-1"), "10.66.1.11/16");
    assert!(error(&lab, "new-address node-2 10.66.1.11").to_string().contains("is the address of node-1"));
    fault(&lab, "power-off node-2");
    fault(&lab, "new-address node-2 10.66.0.11");
    fault(&lab, "power-on node-2");
    assert_eq!(addresses("node-2"), "10.66.0.11/16");
    assert!(reaches("node-1", "node-2"));
}

#[test]
#[ignore = "needs a lab"]
fn consul_starts_at_new_address() {
    if !consul() {
        return;
    }
    let lab = TestLab::up(LabSpec::built_in("consul", 1));
    fault(&lab, "new-address consul-1");
    fault(&lab, "restart consul-1 consul");
    fault(&lab, "wait consul-1 consul members | grep 10.66.1.11:8301");
    root(&lab, "consul-1", "grep 'retry_join.*10.66.0.11' /etc/consul.d/10-server.hcl");
}

#[test]
#[ignore = "needs a lab"]
fn data_is_wiped_and_damaged() {
    if !namespaces() {
        return;
    }
    let lab = TestLab::up(bare(1));
    let outside = lab.dir().join("outside");
    fs::write(&outside, "of this machine").unwrap();
    let files = "cd /var/lib; mkdir -p a/b c; echo one >a/b/f; echo 0123456789 >c/f";
    root(&lab, "node-1", &format!("{files}; ln -s {} link", outside.display()));
    fault(&lab, "wipe-data node-1 /var/lib/a");
    fault(&lab, "power-off node-1");
    fault(&lab, "damage-data node-1 /var/lib/c");
    for path in ["/var/lib/a/b", "/var/lib/link", "/../../outside"] {
        assert!(matches!(error(&lab, &format!("wipe-data node-1 {path}")), LabError::NoFile { .. }), "{path}");
    }
    fault(&lab, "power-on node-1");
    assert_eq!(lab.say("node-1", "ls -A /var/lib/a; cat /var/lib/c/f"), "damaged\ndam");
    assert!(outside.exists());
}

#[test]
#[ignore = "needs a lab"]
fn commands_end_at_their_limit() {
    if !namespaces() {
        return;
    }
    let lab = TestLab::up(bare(1));
    assert!(matches!(error(&lab, "run node-1 timeout=1s sleep 1000 & sleep 1000"), LabError::Late { .. }));
    fault(&lab, "wait node-1 ! pgrep -x sleep");
    assert!(matches!(error(&lab, "wait node-1 timeout=500ms false"), LabError::Late { .. }));
    fault(&lab, "wait node-1 echo >>/tmp/tries; [ $(wc -l </tmp/tries) = 2 ]");
    // a daemon outlives its command
    fault(&lab, "run node-1 sleep 1000 &");
    fault(&lab, "wait node-1 pgrep -x sleep");
}
