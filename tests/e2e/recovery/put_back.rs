//! A Consul recovery that fails halfway: everything is undone or, if that is impossible, the old data is kept and a new run works.

use refloat::lab::LabSpec;
use serde_json::Value;

use crate::support::controller::{Controller, Ran, api, fault, project};
use crate::support::lab::{TestLab, consul};
use crate::support::until;

/// Two of four servers survive: no majority, and more than one host in each step.
const SURVIVORS: [&str; 2] = ["consul-1", "consul-2"];

/// Somebody's line in the service: before Consul starts, peers.json is cut short.
const SPOILS: &str = "sudo -n sed -i '2i [ ! -e /var/lib/consul/raft/peers.json ] || truncate -s 7 /var/lib/consul/raft/peers.json' \
                      /etc/service/consul/run";
const SPARES: &str = "sudo -n sed -i '/truncate/d' /etc/service/consul/run";

struct Outage<'a> {
    env: Controller<'a>,
    runbook: String,
    inventory: String,
}

impl<'a> Outage<'a> {
    fn new(lab: &'a TestLab) -> Self {
        lab.say("consul-1", "consul kv put demo/old 'from before'");
        for dead in ["consul-3", "consul-4"] {
            fault(lab, &format!("power-off {dead}"));
        }
        let outage = Self {
            env: Controller::at(lab).replaying(),
            runbook: project("runbooks/consul/quorum-loss.yaml"),
            inventory: lab.inventory_path().display().to_string(),
        };
        outage.nobody_leads();
        outage
    }

    fn nobody_leads(&self) {
        for host in SURVIVORS {
            until("nobody leads", || api(self.env.lab, host, "/v1/status/leader") == "");
        }
    }

    fn run(&self) -> Ran {
        let subject = ["-i", &self.inventory, "-p", "lost=consul-[3:4]", "-p", "canary_key=demo/old"];
        let subject = [&[self.runbook.as_str()][..], &subject[..]].concat();
        let confirm = format!("dc1@{}", &self.env.plan(&subject)[..12]);
        self.env.run(&[&subject[..], &["--confirm", &confirm]].concat())
    }

    /// The files of Consul and whether it runs; not its log, its backups and its snapshots, of which it makes more.
    fn state(&self, host: &str) -> String {
        let look = "sudo -n find /var/lib/consul \\( -path '*/raft*' -o -name node-id \\) ! -path '*/snapshots/*' | sort; pgrep -x consul >/dev/null && echo runs
            ls /etc/service/consul; sudo -n find /var/lib/consul -name 'raft.fenced*'";
        self.env.lab.try_say(host, look).1
    }
}

/// The steps that were put back, newest first.
fn undone(ran: &Ran) -> Vec<String> {
    let mut steps: Vec<String> = Vec::new();
    for row in ran.report["undone"].as_array().expect("a list") {
        let step = row["step"].as_str().unwrap().to_owned();
        if steps.last() != Some(&step) {
            steps.push(step);
        }
    }
    steps
}

fn next(ran: &Ran) -> Vec<String> {
    let lines = ran.closed()["next"].as_array().unwrap().iter();
    lines.map(|line| line.as_str().unwrap().to_owned()).collect()
}

#[test]
#[ignore = "needs a lab"]
fn consul_cannot_parse_the_file_and_everything_is_put_back() {
    if !consul() {
        return;
    }
    let lab = TestLab::up(LabSpec::built_in("consul", 4));
    let mut outage = Outage::new(&lab);
    let before = SURVIVORS.map(|host| outage.state(host));
    assert!(before[0].contains("runs") && !before[0].contains("peers.json"), "{}", before[0]);
    // the file names no voter, which is good JSON, and Consul does not take it
    let right = std::mem::take(&mut outage.runbook);
    let no_voter = "json: [ { id: one, address: \"10.66.0.11:8300\", non_voter: true } ]";
    let wrong = std::fs::read_to_string(&right).unwrap().replace("template: consul/survivors/peers.json.hbs", no_voter);
    assert!(wrong.contains(no_voter));
    crate::support::copy_runbooks(&outage.env.path("here"));
    outage.runbook = outage.env.write("here/runbooks/consul/quorum-loss.yaml", &wrong);
    let ran = outage.run();
    ran.ended(1, "recover/start", "recovery failed to parse peers.json");
    assert_eq!(ran.closed()["verdict"], "failed");
    assert_eq!(undone(&ran), ["recover/start", "recover/peers", "recover/given-up", "recover/draft", "recover/stop"]);
    assert!(ran.events("log_matched").all(|event| event["no_return"] == false));
    for (host, before) in SURVIVORS.iter().zip(&before) {
        until("Consul answers again", || api(&lab, host, "/v1/status/leader") == "");
        assert_eq!(outage.state(host), *before, "{host}");
    }
    outage.env.nothing_is_left(&SURVIVORS);

    // it is the same outage still: with the cause gone it is recovered
    outage.runbook = right;
    let ran = outage.run();
    assert_eq!(ran.said.code, Some(0), "{}\n{}", ran.said.out, ran.said.err);
    assert_eq!(lab.say("consul-1", "consul kv get demo/old"), "from before");
}

/// One has taken the file in, the other cannot read it.
fn one_is_past(outage: &Outage<'_>) {
    let lab = outage.env.lab;
    lab.say("consul-2", SPOILS);
    let ran = outage.run();
    ran.ended(5, "recover/start", "past the point of no return: consul-1");
    assert_eq!(ran.closed()["verdict"], "needs_attention");
    assert_eq!(undone(&ran), Vec::<String>::new());
    let past: Vec<&Value> = ran.events("log_matched").filter(|event| event["no_return"] == true).collect();
    assert!(!past.is_empty() && past.iter().all(|event| event["host"] == "consul-1"), "{past:?}");
    // nothing is undone on the one that is past, nor on the other
    assert!(lab.try_say("consul-1", "pgrep -x consul").0 == Some(0));
    assert_eq!(lab.say("consul-2", "sudo -n stat -c %s /var/lib/consul/raft/peers.json"), "7");
    let next = next(&ran);
    assert!(next.iter().any(|line| line.starts_with("fix the cause, then: refloat resume")), "{next:#?}");
    assert!(next.iter().any(|line| line.contains("`refloat copies`")), "{next:#?}");
    let shown = &ran.said.out;
    assert!(shown.contains("fix the cause, then") && shown.contains("refloat copies"), "{shown}");
    let copies = outage.env.refloat(&["copies", "-i", &outage.inventory, "--output", "json"]);
    let listed: Value = serde_json::from_str(&copies.out).unwrap_or_else(|_| panic!("{copies:?}"));
    let kept = listed["services"][0]["copies"].as_array().unwrap();
    assert!(kept.iter().any(|copy| copy["run"] == ran.report["run"]), "{listed:#}");
}

#[test]
#[ignore = "needs a lab"]
fn past_the_point_of_no_return_one_can_go_on() {
    if !consul() {
        return;
    }
    let lab = TestLab::up(LabSpec::built_in("consul", 4));
    let outage = Outage::new(&lab);
    one_is_past(&outage);
    lab.say("consul-2", SPARES);
    // who finds that out also ends the restarts, of which there is one a second: else a run may see one as it begins
    until("no restarts", || lab.try_say("consul-2", "sudo -n sv -w 20 stop consul").0 == Some(0));
    let ran = outage.run();
    assert_eq!(ran.said.code, Some(0), "{}\n{}", ran.said.out, ran.said.err);
    for host in SURVIVORS {
        assert_eq!(lab.say(host, "consul kv get demo/old"), "from before");
    }
}
