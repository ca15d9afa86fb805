//! The manual's hook keeps an agent away from a real Consul, which would otherwise start a survivor.

use refloat::lab::LabSpec;

use crate::support::controller::{Controller, fault};
use crate::support::lab::{TestLab, consul};
use crate::support::{TestEnv, manual, until};

/// Stands in for Puppet: it ends the lab's fault `agent`. Hosts cannot write to `/usr`.
const INSTALL: &str = r"printf '#!/bin/sh\ncase $2 in --disable) rm -f /run/lab-agent; touch /var/tmp/paused;; print) echo /var/tmp/paused;; *) rm -f /var/tmp/paused;; esac\n' >/etc/puppet && chmod +x /etc/puppet";

const DRILL: &str = r#"drill: site/puppet
runbook: consul/quorum-loss
params: { lost: "consul-[4:5]:consul-3" }
answers: { agree: dc1 }
lab: { kit: consul, hosts: { "consul-[1:5]": { groups: [consul_servers] } } }
setup:
  - { id: puppet, hosts: consul_servers, sudo: true, run: INSTALL }
  - id: leader
    hosts: consul_servers
    wait: { within: 30s, until: { http: "http://127.0.0.1:8500/v1/status/leader", parse: json, that: not empty(result.body) } }
faults:
  - power_off: "consul-[3:5]"
  - wait: { hosts: "consul-[1:2]", until: 'consul info | grep -q "leader_addr = $"' }
  - agent: { hosts: consul-2, service: consul }
  - { after: backup, wait: { hosts: consul-2, until: test -e /var/tmp/paused || pgrep -x consul } }
expect: { outcome: ok }
verify:
  - { id: lifted, hosts: "consul-[1:2]", require: { command: test ! -e /var/tmp/paused } }
"#;

/// The files of the manual's example.
fn example() -> Vec<(&'static str, String)> {
    let page = manual::read("docs/hooks.md");
    let texts = page.blocks().into_iter().map(|(_, text)| text.replace("/opt/puppetlabs/bin/", "/etc/"));
    ["refloat.yaml", "runbooks/puppet/disable.yaml", "runbooks/puppet/enable.yaml"].into_iter().zip(texts).collect()
}

#[test]
fn example_is_short() {
    assert!(example().iter().map(|(_, text)| text.lines().count()).sum::<usize>() < 20);
}

#[test]
#[ignore = "needs a lab"]
fn example_passes_its_drill() {
    if !consul() {
        return;
    }
    let program = crate::support::lab::consul_program().expect("Consul");
    let env = TestEnv::new().with_state().with_control().with_var("REFLOAT_CONSUL", program);
    env.write("puppet.drill.yaml", &DRILL.replace("INSTALL", &serde_json::json!(INSTALL).to_string()));
    env.ends(1, "drill puppet.drill.yaml").is(1, "something has started consul");
    for (name, text) in example() {
        env.write(name, &text);
    }
    env.ends(0, "drill puppet.drill.yaml");
}

#[test]
#[ignore = "needs a lab"]
fn fenced_server_stays_paused_until_it_rejoins() {
    if !consul() {
        return;
    }
    let lab = TestLab::up(LabSpec::built_in("consul", 3));
    let env = Controller::at(&lab).patient();
    let inventory = env.inventory();
    let hosts = ["consul-1", "consul-2", "consul-3"];
    for (name, text) in example() {
        env.write(&format!("here/{name}"), &text);
    }
    let check = || env.refloat(&["check", "-i", &inventory]);
    let missing = check();
    assert!(!missing.success() && missing.all().contains("/etc/puppet"), "{missing:?}");
    for host in hosts {
        lab.say(host, &format!("sudo -n sh -c {}", shlex::try_quote(INSTALL).expect("a command")));
    }
    check().is(0, "");
    let is_paused = |host: &str| lab.try_say(host, "test -e /var/tmp/paused").0 == Some(0);

    fault(&lab, "power-off consul-2");
    fault(&lab, "power-off consul-3");
    until("no leader", || lab.try_say("consul-1", "consul info | grep -q 'leader_addr = $'").0 == Some(0));
    let subject = ["consul/quorum-loss", "-i", &inventory, "-p", "lost=consul-2,consul-3"];
    let confirm = format!("dc1@{}", env.plan(&subject));
    let ran = env.run(&[&subject[..], &["--confirm", &confirm]].concat());
    ran.said.is(0, "paused until back in service: consul-2, consul-3");
    let run = ran.report["run"].as_str().expect("an ID");
    assert!(!is_paused("consul-1"));

    fault(&lab, "power-on consul-3");
    env.refloat(&["duty", run, "consul-3"]).is(0, "consul-3/fence: done");
    assert!(is_paused("consul-3"));
    let rejoin = ["run", "consul/failed-server-rejoin", "-i", &inventory, "-p", "failed=consul-3", "--yes"];
    env.refloat(&[&rejoin[..], &["-p", "servers=consul-1,consul-3"]].concat())
        .is(0, "consul-3 is back, and still paused");
    env.refloat(&["duty", run, "consul-3"]).is(0, "consul-3/puppet.lift: done");
    assert!(!is_paused("consul-3"));
}
