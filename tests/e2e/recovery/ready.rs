//! Services that run before systemd reports them ready, or that systemd restarts: test units and a real Consul.

use refloat::lab::{LabManager, LabSpec};

use crate::support::controller::{Controller, api, fault};
use crate::support::lab::{TestLab, consul, systemd};
use crate::support::until;

/// `joins` is ready when it has joined, `never` never is, `third` stays at its third start and may not be started more often,
/// and `takes` removes what it was given when it is stopped.
const UNITS: [(&str, &str); 4] = [
    (
        "joins",
        "[Service]\nType=notify\nNotifyAccess=all\nUser=ops\n\
         ExecStart=/bin/sh -c 'until [ -e /run/joined ]; do sleep 0.1; done; systemd-notify --ready; exec sleep infinity'",
    ),
    ("never", "[Service]\nType=notify\nTimeoutStartSec=2s\nExecStart=sleep infinity"),
    (
        "third",
        "[Unit]\nStartLimitIntervalSec=10min\nStartLimitBurst=3\n[Service]\nRestart=always\nRestartSec=1s\n\
         ExecStart=/bin/sh -c 'echo x >>/run/starts; [ $$(wc -l </run/starts) = 3 ] || exit 3; exec sleep infinity'",
    ),
    ("takes", "[Service]\nExecStart=sleep infinity\nExecStop=rm -f /run/given"),
];

/// What a step of its own does with one of them.
const SERVICE: &str = "
runbook: test/service
risk: reversible
steps:
  - id: go
    hosts: nodes
    sudo: true
    service: { name: NAME, state: started }
";

const JOINS: &str = "
runbook: test/joins
risk: reversible
defaults: { sudo: true }
steps:
  - { id: start, hosts: nodes, service: { name: joins, state: started, wait: false } }
  - { id: again, hosts: nodes, service: { name: joins, state: started, wait: false } }
  - id: not-yet
    hosts: nodes
    require:
      service: joins
      optional: true
      that:
        - eq result.state \"stopped\"
        - eq result.active_state \"activating\"
        - eq result.sub_state \"start\"
        - eq result.type \"notify\"
        - eq result.user \"ops\"
        - contains result.command \"-c\"
  - { id: join, hosts: nodes, why: it stays, run: touch /run/joined, undo: none }
  - { id: ready, hosts: nodes, service: { name: joins, state: started } }
  - { id: now, hosts: nodes, require: { service: joins, that: eq result.active_state \"active\" } }
";

/// The guard is asked, and then the service is stopped, which is when it takes the file.
const TAKES: &str = "
runbook: test/takes
risk: reversible
on_failure: undo
steps:
  - { id: given, hosts: nodes, sudo: true, file: { path: /run/given, content: x } }
  - id: start
    hosts: nodes
    sudo: true
    service: { name: takes, state: started }
    no_return: { path: /run/given, that: not result.exists }
  - { id: fails, hosts: nodes, why: it changes nothing, run: exit 7, undo: none }
";

#[test]
#[ignore = "needs a lab"]
fn systemd_decides_when_a_service_is_ready_and_how_often_it_starts() {
    if !systemd() {
        return;
    }
    let lab = TestLab::up(LabSpec { class: LabManager::Systemd, ..LabSpec::numbered("node", 1, "nodes") });
    for (name, unit) in UNITS {
        lab.say("node-1", &format!("sudo -n tee /run/systemd/system/{name}.service <<'END'\n{unit}\nEND"));
    }
    lab.say("node-1", "sudo -n systemctl daemon-reload");
    let env = Controller::at(&lab);
    let run = |name: &str, text: &str| env.run(&[&env.write(&format!("{name}.yaml"), text), "-i", &env.inventory()]);

    let ran = run("joins", JOINS);
    assert_eq!(ran.said.code, Some(0), "{}\n{}", ran.said.out, ran.said.err);
    // it is not started again where it is on its way
    let started = ran.events("unit_ended").take(2).map(|event| event["outcome"].clone()).collect::<Vec<_>>();
    assert_eq!(started, ["changed", "ok"]);

    let ran = run("never", &SERVICE.replace("NAME", "never"));
    ran.ended(1, "go", "systemd killed it, since it was not ready within TimeoutStartSec=2s (Type=notify)");

    let ran = run("third", &SERVICE.replace("NAME", "third"));
    assert_eq!(ran.said.code, Some(0), "{}\n{}", ran.said.out, ran.said.err);
    assert_eq!(lab.say("node-1", "wc -l </run/starts"), "3");

    let ran = run("takes", TAKES);
    ran.ended(5, "fails", "while undoing `start`: past the point of no return: node-1 (/run/given does not exist)");
    let undone = ran.events("step_opened").filter(|event| event["phase"] == "undo").map(|event| event["step"].clone());
    assert_eq!(undone.collect::<Vec<_>>(), ["fails", "start"], "`given` stays");
}

/// The one that is left of three, under a unit as the vendor's packages have it: ready when it has joined somebody. Its log
/// shows warnings only.
const LONE: &str = "
runbook: test/lone
risk: destructive
defaults: { sudo: true }
vars: { peers: { type: path, default: /var/lib/consul/raft/peers.json } }
steps:
  - { id: see, hosts: consul-1, gather: { id: { read: /var/lib/consul/node-id } } }
  - { id: agree, confirm: { message: Go on? } }
  - id: recover
    on_failure: undo
    steps:
      - { id: stop, hosts: consul-1, service: { name: consul, state: stopped } }
      - id: peers
        hosts: consul-1
        file:
          path: \"{{vars.peers}}\"
          json: [ { id: \"{{outputs.see.id}}\", address: \"{{host.address}}:8300\", non_voter: false } ]
      - id: start
        hosts: consul-1
        service: { name: consul, state: started, wait: false }
        no_return: { path: \"{{vars.peers}}\", that: not result.exists }
        watch:
          log: journal:consul.service
          within: 60s
          settle: 1s
          until:
            - { path: \"{{vars.peers}}\", optional: true, that: not result.exists }
            - { http: \"http://127.0.0.1:8500/v1/status/leader\", parse: json, that: not (empty result.body) }
          expect: [ { line: cluster leadership acquired, exactly: 1 } ]
          never: [ { line: recovery failed to parse peers.json } ]
      - id: not-yet
        hosts: consul-1
        require: { service: consul, optional: true, that: eq result.active_state \"activating\" }
      - id: join
        why: it changes gossip only
        hosts: consul-1
        run: consul join {{host.address}}
        undo: none
      - { id: ready, hosts: consul-1, service: { name: consul, state: started } }
";

#[test]
#[ignore = "needs a lab"]
fn a_lone_consul_that_systemd_waits_for_is_joined_to_itself() {
    if !(consul() && systemd()) {
        return;
    }
    let lab = TestLab::up(LabSpec { class: LabManager::Systemd, ..LabSpec::built_in("consul", 3) });
    lab.say("consul-1", "consul kv put demo/old 'from before'");
    for dead in ["consul-2", "consul-3"] {
        fault(&lab, &format!("power-off {dead}"));
    }
    until("nobody leads", || api(&lab, "consul-1", "/v1/status/leader") == "");
    lab.say(
        "consul-1",
        "sudo -n sed -i -e 's/^retry_join.*/retry_join = [\"10.66.0.12\", \"10.66.0.13\"]/' -e 's/^log_level.*/log_level = \"warn\"/' \
         /etc/consul.d/10-server.hcl
         sudo -n mkdir -p /run/systemd/system/consul.service.d
         printf '[Service]\\nType=notify\\nKillMode=process\\nKillSignal=SIGTERM\\n' |
             sudo -n tee /run/systemd/system/consul.service.d/hashicorp.conf
         sudo -n systemctl daemon-reload",
    );
    let env = Controller::at(&lab);
    let subject = [&env.write("lone.yaml", LONE), "-i", &env.inventory()].map(str::to_owned);
    let subject: Vec<&str> = subject.iter().map(String::as_str).collect();
    let confirm = format!("yes@{}", &env.plan(&subject)[..12]);
    let ran = env.run(&[&subject[..], &["--confirm", &confirm]].concat());
    assert_eq!(ran.said.code, Some(0), "{}\n{}", ran.said.out, ran.said.err);
    let notes: Vec<_> = ran.events("noted").filter_map(|event| event["text"].as_str()).collect();
    assert!(notes.contains(&"not seen in the log: \"cluster leadership acquired\""), "{notes:#?}");
    assert_eq!(lab.say("consul-1", "systemctl is-active consul"), "active");
    assert_eq!(lab.say("consul-1", "consul kv get demo/old"), "from before");
}
