//! Refusals that depend on the reachability of hosts.

use super::{Outage, SERVERS, has_only_read};
use crate::support::controller::{api, fault};
use crate::support::until;

/// Its peers do not reach it, its sshd is gone, and on its RPC port it answers the controller.
pub(super) fn a_lost_server_that_answers(outage: &Outage<'_>) {
    let lab = outage.env.lab;
    fault(lab, "partition consul-1 consul-2 / consul-3");
    lab.say("consul-3", "sudo -n sv start consul");
    until("it answers", || api(lab, "consul-3", "/v1/status/leader") == "");
    lab.say("consul-3", "sudo -n touch /etc/service/consul/down");
    fault(lab, "kill consul-3 sshd keep-down");
    outage.nobody_leads();
    let text = "answers on port 8300, seen from controller";
    let ran = outage.refused_by("a lost server answers", "lost-answers", "down lost:!fenceable", text);
    let judged = ran.events("guard_judged").find(|g| g["verdict"] == "fails").expect("a judgement");
    assert_eq!(judged["host"], "consul-3");
    fault(lab, "power-off consul-3");
    fault(lab, "heal");
}

/// No reason to refuse, but nothing can be done.
pub(super) fn a_survivor_that_cannot_be_reached(outage: &Outage<'_>) {
    let lab = outage.env.lab;
    fault(lab, "cut-link consul-1");
    let ran = outage.run();
    ran.ended(6, "cluster", "consul-1");
    assert_eq!(ran.closed()["verdict"], "unreachable");
    has_only_read("a survivor cannot be reached", &ran);
    fault(lab, "mend-link consul-1");
    // who was asked for while the link was cut is not asked for again at once
    let peer = "exec 3<>/dev/tcp/10.66.0.12/8300";
    until("its peers are there again", || lab.try_say("consul-1", peer).0 == Some(0));
    outage.met("a survivor cannot be reached");
    outage.nobody_leads();
}

const GONE: &str = r#"
runbook: test/gone
risk: read-only
steps:
  - id: gone
    require:
      - down: { hosts: consul-4, ports: [ 8300 ], from: consul-1 }
      # which is open on consul-1 itself
      - every: { hosts: consul-2, port: 8500, from: consul-1, that: eq result.error "refused" }
"#;

/// The operator reaches it, and it reaches nobody: that it gets no answer proves nothing.
pub(super) fn a_vantage_that_sees_nothing(outage: &Outage<'_>) {
    let env = &outage.env;
    let lab = outage.env.lab;
    let runbook = env.write("gone.yaml", GONE);
    let run = || env.run(&[&runbook, "-i", &outage.inventory]);
    let seen = |ran: &crate::support::controller::Ran, host: &str| {
        let judged = ran.events("guard_judged").filter(|judged| judged["host"] == host);
        judged.map(|j| j["seen"].as_str().unwrap().to_owned()).collect::<Vec<_>>().join("; ")
    };
    let ran = run();
    assert_eq!(ran.said.code, Some(0), "{:?}", ran.said);
    let refuses = "refuses on port 8300, seen from consul-1: the host is up, the port is closed";
    assert_eq!(seen(&ran, "consul-4"), refuses);

    fault(lab, "partition consul-1 / consul-2 consul-3 consul-4");
    let before = outage.state();
    let ran = run();
    let text = "consul-1: is no witness: it reaches no other host";
    outage.unchanged("a vantage that sees nothing", &ran, &before, "gone", text);
    assert!(ran.events("guard_judged").any(|judged| judged["verdict"] == "unknown"), "{:#}", ran.report);
    fault(lab, "heal");
}

/// The operator loses the network while the question stands. What nobody answers then proves nothing.
pub(super) fn the_operators_network_is_dead(outage: &Outage<'_>) {
    let env = &outage.env;
    let lab = outage.env.lab;
    lab.say("consul-4", "sudo -n touch /etc/service/consul/down");
    fault(lab, "power-off consul-4");
    let before = outage.state();
    let cut = || {
        for host in ["consul-1", "consul-2"] {
            fault(lab, &format!("cut-link {host}"));
        }
    };
    let said = env.at_a_terminal(&[&["run"][..], &outage.subject()].concat(), cut, "dc1\n");
    let ran = env.ran(said);
    for host in ["consul-1", "consul-2"] {
        fault(lab, &format!("mend-link {host}"));
    }
    outage.nobody_leads();
    let text = "is no witness: it reaches no other host";
    outage.unchanged("the operator's network is dead", &ran, &before, "lost-is-down", text);
    let asked = ran.events("asked").next().expect("a question")["message"].as_str().unwrap().to_owned();
    assert!(asked.contains("No answer from consul-3, consul-4: make sure"), "{asked}");
    let judged: Vec<_> = ran.events("guard_judged").filter(|j| j["verdict"] == "unknown").collect();
    let is_down = |guard: &str| guard.starts_with("down lost:!in_pods: ");
    assert!(judged.iter().all(|j| j["guard"].as_str().is_some_and(is_down)), "{judged:#?}");
    for host in &SERVERS[2..] {
        fault(lab, &format!("power-on {host}"));
    }
    outage.nobody_leads();
}
