//! Two people, each with a login and a journal, on one cluster.

use refloat::lab::LabSpec;
use serde_json::{Value, json};

use crate::support::controller::{Controller, api, fault};
use crate::support::lab::{TestLab, consul, namespaces};
use crate::support::{CommandOutput, until};

const LOGIN: &str = "sudo -n sh -ec '
    echo ben:x:1500:1000::/home/ben:/bin/bash >>/etc/passwd; echo ben:*:19000:0:99999:7::: >>/etc/shadow
    cp -a /home/ops /home/ben; rm -rf /home/ben/.refloat; chown -R ben /home/ben
    echo \"ben ALL=(ALL:ALL) NOPASSWD: ALL\" >>/etc/sudoers
    sed -i \"s/^AllowUsers ops/& ben/\" /etc/ssh/sshd_config; kill -HUP $(cat /run/sshd.pid)'";

pub struct Person<'a> {
    pub env: Controller<'a>,
    pub inventory: String,
}

impl<'a> Person<'a> {
    /// The lab's own login, and a second one on these hosts.
    pub fn two(lab: &'a TestLab, hosts: &[&str]) -> [Self; 2] {
        for host in hosts {
            lab.say(host, LOGIN);
            until("sshd is back", || lab.try_say(host, "true").0 == Some(0));
        }
        let own = lab.inventory_path();
        let second = own.with_file_name("ben.yaml");
        let text = std::fs::read_to_string(&own).expect("an inventory");
        std::fs::write(&second, text.replace(r#"user: "ops""#, r#"user: "ben""#)).expect("a file");
        [own, second].map(|file| Self { env: Controller::at(lab), inventory: file.display().to_string() })
    }

    pub fn says(&self, words: &[&str]) -> CommandOutput {
        self.env.refloat(&[words, &["-i", &self.inventory]].concat())
    }

    pub fn json(&self, verb: &str) -> Value {
        let said = self.says(&[verb, "--output", "json"]);
        serde_json::from_str(&said.out).unwrap_or_else(|_| panic!("{said:?}"))
    }

    /// Runs a runbook, and gives a word of `answers` to each question.
    pub fn runs(&self, subject: &[&str], answers: &str) -> CommandOutput {
        let plan = self.env.plan(&[subject, &["-i", &self.inventory]].concat());
        let given: Vec<String> = answers.split(' ').map(|word| format!("--confirm={word}@{}", &plan[..12])).collect();
        self.says(&[&["run"], subject, &given.iter().map(String::as_str).collect::<Vec<_>>()].concat())
    }
}

const WAITS: &str = "
runbook: test/waits
risk: reversible
lock: nodes
defaults: { sudo: true }
steps:
  - { stage: Begin, id: begin, hosts: nodes, run: 'echo {{run.id}} >>/var/tmp/begun' }
  - { stage: Hold on, id: hold, hosts: 'nodes[0]', run: 'touch /var/tmp/holds; until [ -e /var/tmp/go ]; do sleep 0.1; done' }
  - { stage: End, id: end, hosts: nodes, run: 'echo {{run.id}} >>/var/tmp/ended' }
";
const QUICK: &str = "
runbook: test/quick
risk: reversible
lock: nodes
steps: [ { id: one, hosts: nodes, sudo: true, run: 'true' } ]
";
const NODES: [&str; 3] = ["node-1", "node-2", "node-3"];

#[test]
#[ignore = "needs a lab"]
fn takeover_ends_another_logins_run() {
    if !namespaces() {
        return;
    }
    let lab = TestLab::up(LabSpec::numbered("node", 3, "nodes"));
    let [ana, ben] = Person::two(&lab, &NODES);
    let survey = "runbook: test/survey\nrisk: read-only\nsteps: [ { id: see, hosts: nodes, sudo: true, gather: { n: { command: id } } } ]\n\
        outputs: { state: '\"healthy\"', summary: '\"Fine.\"' }";
    std::fs::create_dir(ben.env.path("here/runbooks")).expect("a folder");
    ben.env.write("here/runbooks/survey.yaml", survey);
    let proposal = "diagnose: { survey: test/survey, rank: start, when: 'false', does: Nothing }";
    let quick = ben.env.write("here/runbooks/quick.yaml", &format!("{QUICK}{proposal}"));
    let waits = ana.env.write("waits.yaml", WAITS);
    let run = std::thread::scope(|scope| {
        let first = scope.spawn(|| ana.says(&["run", &waits]));
        until("it holds on", || lab.try_say("node-1", "test -e /var/tmp/holds").0 == Some(0));
        let run = lab.say("node-1", "cat /var/tmp/begun");
        let open = &ben.json("diagnose")["open_runs"][0];
        let seen = json!([open["run"], open["runbook"], open["stage"], open["hosts"]]);
        let refused = ben.says(&["run", &quick]);
        let over = ben.says(&["run", &quick, "--takeover", &run]);
        lab.say("node-1", "touch /var/tmp/go");
        assert_eq!(seen, json!([run, "test/waits", "Hold on", NODES]));
        refused.is(4, &format!("locked by run {run}"));
        over.is(0, "taken over");
        first.join().expect("it ends").is(1, "another run took it over");
        run
    });
    ana.env.refloat(&["resume", &run, "--retry-failed"]).is(1, "over from this run");
    assert!(NODES.iter().all(|host| lab.try_say(host, "test -e /var/tmp/ended").0 == Some(1)));
    assert_eq!(ben.json("diagnose")["open_runs"], Value::Null);
}

#[test]
#[ignore = "needs a lab"]
fn one_of_two_at_once_changes_hosts() {
    if !namespaces() {
        return;
    }
    let lab = TestLab::up(LabSpec::numbered("node", 3, "nodes"));
    let people = Person::two(&lab, &NODES);
    let mut codes = std::thread::scope(|scope| {
        let both =
            people.each_ref().map(|it| scope.spawn(|| it.says(&["run", &it.env.write("waits.yaml", WAITS)]).code));
        until("one has ended", || both.iter().any(std::thread::ScopedJoinHandle::is_finished));
        lab.say("node-1", "touch /var/tmp/go");
        both.map(|it| it.join().expect("it ends"))
    });
    codes.sort_unstable();
    assert_eq!(codes, [Some(0), Some(4)]);
    assert!(NODES.iter().all(|host| lab.say(host, "wc -l </var/tmp/begun") == "1"));
}

#[test]
#[ignore = "needs a lab"]
fn full_disk_keeps_the_lock_working() {
    if !namespaces() {
        return;
    }
    let lab = TestLab::up(LabSpec::numbered("node", 1, "nodes"));
    let [ana, ben] = Person::two(&lab, &NODES[..1]);
    lab.say(
        "node-1",
        "sudo -n sh -c 'for at in /root /var/tmp; do mount -t tmpfs -o size=4k,nr_inodes=1 full $at; done'",
    );
    let waits = ana.env.write("waits.yaml", &WAITS.replace("/var/tmp", "/tmp"));
    std::thread::scope(|scope| {
        let first = scope.spawn(|| ana.says(&["run", &waits]));
        until("it holds on", || first.is_finished() || lab.try_say("node-1", "test -e /tmp/holds").0 == Some(0));
        let refused = ben.says(&["run", &ben.env.write("quick.yaml", QUICK)]);
        lab.say("node-1", "touch /tmp/go");
        first.join().expect("it ends").is(0, "done");
        refused.is(4, "locked by run");
    });
}

#[test]
#[ignore = "needs a lab"]
fn colleague_fences_and_deletes_copies() {
    if !consul() {
        return;
    }
    let lab = TestLab::up(LabSpec::built_in("consul", 3));
    let [ana, ben] = Person::two(&lab, &["consul-1", "consul-2", "consul-3"]);
    lab.say("consul-1", "consul kv put demo/old x");
    until("the survivor has the key", || lab.try_say("consul-1", "consul kv get -stale demo/old").0 == Some(0));
    for dead in ["consul-2", "consul-3"] {
        fault(&lab, &format!("power-off {dead}"));
    }
    until("nobody leads", || api(&lab, "consul-1", "/v1/status/leader") == "");
    ana.runs(&["consul/quorum-loss", "-p", "lost=consul-[2:3]"], "dc1").is(0, "recovered");
    let run = ben.json("copies")["services"][0]["copies"][0]["run"].as_str().expect("a backup").to_owned();
    let delete = ["consul/delete-copies", "-p", &format!("delete={run}")];
    ben.runs(&delete, "delete").is(4, "not healthy");
    ana.says(&["copies", "--delete", "@1"]).is(4, "not healthy");
    ben.says(&["copies", "--delete", &run[..8]]).is(4, "not healthy");
    let archive = format!("consul-1:/var/lib/consul.before-{run}.tar.gz");
    ana.env.refloat(&["report", "--incident", &run]).is(0, &archive);
    let undo = ana.env.refloat(&["undo", &run]);
    assert!(undo.all().contains("consul/snapshot-restore") && !undo.all().contains("by hand"), "{undo:?}");

    for back in ["consul-2", "consul-3"] {
        fault(&lab, &format!("power-on {back}"));
        until("it joins", || lab.try_say(back, "consul join 10.66.0.11").0 == Some(0));
    }
    let voters =
        || api(&lab, "consul-1", "/v1/operator/raft/configuration").to_string().matches(r#""Voter":true"#).count();
    until("they vote", || voters() == 3);
    let found = ben.json("diagnose");
    let advice = &found["recommended"][0];
    assert_eq!(
        json!([found["state"], found["causes"][0]["code"], advice["runbook"], advice["params"]["lost"]]),
        json!(["degraded", "open_fence", "consul/fence-returned", "consul-2,consul-3"])
    );
    assert_eq!(ana.json("diagnose")["recommended"], json!([]), "she has the duty");
    ben.runs(&["consul/fence-returned", "-p", "lost=consul-1"], "yes").is(4, "has not given up its ID");
    ben.runs(&["consul/fence-returned", "-p", "lost=consul-[2:3]"], "yes").is(0, "recovered");
    assert_eq!(voters(), 1);
    assert_eq!(ana.json("diagnose")["duties"], json!([]));
    ana.env.refloat(&["duty", &run]).is(0, "no pending work");

    ben.says(&["run", "consul/failed-server-rejoin", "-p", "failed=consul-[2:3]", "--yes"]).is(0, "recovered");
    assert_eq!(ana.json("diagnose")["state"], "healthy");
    assert_eq!(lab.say("consul-1", "consul kv get -keys refloat/"), "refloat/canary");
    let kept = |such: &dyn Fn(&Value) -> bool| {
        ben.json("copies")["services"][0]["copies"].as_array().expect("a list").iter().filter(|it| such(it)).count()
    };
    assert_eq!(kept(&|it| it["index"].is_u64() && it["size_bytes"].is_u64()), 3);
    ben.runs(&delete, "delete").is(0, "recovered");
    assert_eq!([kept(&|it| it["run"] == *run), kept(&|it| it["index"].is_u64())], [0, 2]);
}
