//! Duties: work owed to an unreachable host, carried out when it returns or closed by the operator.

use refloat::lab::LabSpec;
use serde_json::Value;

use crate::support::controller::{Controller, api, fault, project};
use crate::support::lab::{TestLab, consul, namespaces};
use crate::support::{CommandOutput, until};

const OWED: &str = r#"
runbook: test/owed
risk: reversible
vars: { place: { type: path, default: /var/tmp } }
steps:
  - id: mark
    hosts: nodes
    reach: later
    steps:
      - id: first
        run: echo {{run.id}} >>{{vars.place}}/first
      - id: second
        run: test -e {{vars.place}}/allowed && echo {{run.id}} >>{{vars.place}}/second
        verify: { path: "{{vars.place}}/second" }
  - id: after
    hosts: nodes[0]
    run: echo after
"#;

/// The open duties of all runs, as `host/step`.
fn owed(env: &Controller<'_>) -> Vec<String> {
    let list = env.refloat(&["runs", "--duties", "--output", "json"]);
    assert_eq!(list.code, Some(0), "{list:?}");
    let runs: Value = serde_json::from_str(&list.out).expect("JSON");
    let duties = runs.as_array().unwrap().iter().flat_map(|run| run["duties"].as_array().unwrap());
    duties.map(|duty| format!("{}/{}", duty["host"].as_str().unwrap(), duty["step"].as_str().unwrap())).collect()
}

/// The duties of a run and where they are.
fn states(env: &Controller<'_>, run: &str) -> Vec<(String, String, String)> {
    let report = env.refloat(&["report", run, "--format", "json"]);
    let report: Value = serde_json::from_str(&report.out).expect("JSON");
    let text = |duty: &Value, name: &str| duty[name].as_str().unwrap().to_owned();
    let duties = report["duties"].as_array().unwrap().iter();
    duties.map(|duty| (text(duty, "step"), text(duty, "host"), text(duty, "state"))).collect()
}

fn is(said: &CommandOutput, code: i32, text: &str) {
    assert_eq!(said.code, Some(code), "{said:?}");
    assert!(said.out.contains(text) || said.err.contains(text), "{text:?} is not in {said:?}");
}

#[test]
#[ignore = "needs a lab"]
fn what_is_owed_to_a_host_is_done_once_when_it_is_back_or_closed_by_a_person() {
    if !namespaces() {
        return;
    }
    let lab = TestLab::up(LabSpec::numbered("node", 3, "nodes"));
    let env = Controller::at(&lab);
    let runbook = env.write("owed.yaml", OWED);
    let inventory = env.inventory();
    is(&env.refloat(&["duty"]), 6, "there is no journal in");
    for host in ["node-1", "node-2"] {
        lab.say(host, "touch /var/tmp/allowed");
    }
    fault(&lab, "power-off node-3");
    let ran = env.run(&[&runbook, "-i", &inventory]);
    assert_eq!(ran.said.code, Some(0), "{:?}", ran.said);
    let run = ran.report["run"].as_str().unwrap();
    assert!(ran.said.out.contains(&format!("when node-3 is back: refloat duty {run}")), "{}", ran.said.out);

    // the group as a whole is one duty, and its steps are listed nowhere else
    assert_eq!(states(&env, run), [("mark".to_owned(), "node-3".to_owned(), "open".to_owned())]);
    let named = |section: &str| -> Vec<String> {
        let rows = ran.report[section].as_array().unwrap().iter();
        rows.map(|row| format!("{} {}", row["step"].as_str().unwrap(), row["host"].as_str().unwrap())).collect()
    };
    let done = ["mark/first node-1", "mark/first node-2", "mark/second node-1", "mark/second node-2", "after node-1"];
    assert_eq!(named("done"), done);
    for section in ["skipped", "not_started", "failed", "may_have_run"] {
        assert_eq!(named(section), Vec::<String>::new(), "{section}");
    }
    for (form, duty) in [("text", "left for later\n  mark  node-3  open"), ("markdown", "- pending: mark on node-3")] {
        let report = env.refloat(&["report", run, "--format", form]);
        assert!(report.out.contains(duty), "{report:?}");
    }
    assert_eq!(owed(&env), ["node-3/mark"]);
    is(&env.refloat(&["duty"]), 0, "node-3/mark");

    // still away
    let away = env.refloat(&["duty", run]);
    is(&away, 6, "node-3/mark: still open: host unreachable");
    assert_eq!(owed(&env), ["node-3/mark"]);
    // what is no duty is named
    is(&env.refloat(&["duty", run, "node-1"]), 2, "no pending work `node-1`; this run has: node-3/mark");
    is(&env.refloat(&["duty", run, "node-3", "--close"]), 2, "--reason");
    is(&env.refloat(&["duty", run, "--close", "--reason", "x"]), 2, "DUTY");

    // back, and the second step fails there: the duty stays open
    fault(&lab, "power-on node-3");
    let failed = env.refloat(&["duty", run]);
    is(&failed, 1, "node-3/mark: still open: failed: mark/second: node-3: exit 1");
    assert_eq!(states(&env, run)[0].2, "open");
    assert_eq!(lab.say("node-3", "cat /var/tmp/first"), run);

    // mended: the first step is not done again
    lab.say("node-3", "touch /var/tmp/allowed");
    is(&env.refloat(&["duty", run]), 0, "node-3/mark: done");
    assert_eq!(lab.say("node-3", "cat /var/tmp/first /var/tmp/second"), format!("{run}\n{run}"));
    assert_eq!(states(&env, run)[0].2, "done");
    is(&env.refloat(&["duty", run]), 0, "has no pending work");
    let verified = env.refloat(&["report", run, "--verify"]);
    is(&verified, 0, "the history is intact");
    let report: Value = serde_json::from_str(&env.refloat(&["report", run, "--format", "json"]).out).expect("JSON");
    assert_eq!((&report["verdict"], &report["exit"]), (&"recovered".into(), &0.into()));
    for host in ["node-1", "node-2"] {
        assert_eq!(lab.say(host, "cat /var/tmp/first /var/tmp/second"), format!("{run}\n{run}"), "{host}");
    }
    env.nothing_is_left(&["node-1", "node-2", "node-3"]);

    // a person closes one without touching the host
    fault(&lab, "power-off node-2");
    let ran = env.run(&[&runbook, "-i", &inventory]);
    let second = ran.report["run"].as_str().unwrap();
    assert_eq!(owed(&env), ["node-2/mark"]);
    is(&env.refloat(&["duty", second, "node-2/mark", "--close", "--reason", "scrapped"]), 0, "closed: node-2/mark");
    assert_eq!(states(&env, second)[0].2, "closed");
    let text = env.refloat(&["report", second]);
    assert!(text.out.contains("scrapped"), "{text:?}");
    assert_eq!(owed(&env), Vec::<String>::new());
}

#[test]
#[ignore = "needs a lab"]
fn a_dead_consul_server_is_fenced_when_it_comes_back() {
    if !consul() {
        return;
    }
    let lab = TestLab::up(LabSpec::built_in("consul", 3));
    let env = Controller::at(&lab);
    let run = &recovered_on_one(&lab, &env);
    assert_eq!(owed(&env), ["consul-2/fence", "consul-3/fence"]);

    // one comes back while the survivor cannot be asked: it may have the only copy, and is left alone
    fault(&lab, "cut-link consul-1");
    fault(&lab, "power-on consul-3");
    until("it runs again", || lab.try_say("consul-3", "pgrep -x consul").0 == Some(0));
    assert_ne!(env.refloat(&["duty", run]).code, Some(0));
    assert_eq!(owed(&env), ["consul-2/fence", "consul-3/fence"]);
    assert_eq!(lab.try_say("consul-3", "pgrep -x consul").0, Some(0));
    fault(&lab, "mend-link consul-1");

    // both have joined the survivor and vote, and now the cluster lives on their votes
    until("it joins", || lab.try_say("consul-3", "consul join 10.66.0.11").0 == Some(0));
    until("it follows", || api(&lab, "consul-3", "/v1/status/leader") == "10.66.0.11:8300");
    fault(&lab, "power-on consul-2");
    until("they vote", || voters(&lab).len() == 3);
    fault(&lab, "kill consul-1 consul keep-down");
    let writes = |host| lab.try_say(host, "consul kv put demo/meanwhile x").0 == Some(0);
    until("the two lead", || writes("consul-2"));
    is(&env.refloat(&["duty", run]), 4, "this server may have the best copy of the data");
    assert!(writes("consul-2"));

    // one of them votes and is down again: without the other, one voter of two would be left
    lab.say("consul-1", "sudo -n sv up consul");
    until("all are well, and vote", || health(&lab) == [true; 3] && voters(&lab).len() == 3);
    lab.say("consul-1", "consul operator autopilot set-config -cleanup-dead-servers=false");
    // a duty does not fence the leader, so consul-2 misses a write and cannot win
    fault(&lab, "kill consul-2 consul keep-down");
    until("the others take a write", || writes("consul-1"));
    fault(&lab, "kill consul-3 consul keep-down");
    lab.say("consul-2", "sudo -n sv up consul");
    until("the survivor leads", || writes("consul-1"));
    until("it is missed", || health(&lab).iter().filter(|healthy| **healthy).count() == 2);
    is(&env.refloat(&["duty", run, "consul-2"]), 4, "the cluster would lose its quorum");
    assert!(writes("consul-1"));

    // with all three well, each leaves Raft before it is stopped; also one without a vote, which Consul could still give it
    lab.say("consul-1", "consul operator autopilot set-config -server-stabilization-time=1h");
    lab.say("consul-1", "consul operator raft remove-peer -address=10.66.0.13:8300");
    lab.say("consul-3", "sudo -n sv up consul");
    until("all are well", || health(&lab) == [true; 3]);
    assert_eq!(voters(&lab).len(), 2);
    is(&env.refloat(&["duty", run]), 0, "consul-2/fence: done");
    let report: Value = serde_json::from_str(&env.refloat(&["report", run, "--format", "json"]).out).expect("JSON");
    let removals =
        report["done"].as_array().expect("rows").iter().filter(|row| row["step"] == "fence/old/leave/fence-vote[0]");
    assert_eq!(removals.map(|row| &row["outcome"]).collect::<Vec<_>>(), ["changed", "changed"]);
    assert_eq!(owed(&env), Vec::<String>::new());
    for host in ["consul-2", "consul-3"] {
        let fenced =
            lab.say(host, "sudo -n find /var/lib/consul -maxdepth 1 -name 'raft*'; ls /etc/service/consul/down");
        assert_eq!(fenced, format!("/var/lib/consul/raft.fenced-{run}\n/etc/service/consul/down"));
        assert_eq!(lab.try_say(host, "pgrep -x consul").0, Some(1));
    }
    assert_eq!(voters(&lab), ["10.66.0.11:8300"]);
    assert_eq!(
        lab.say("consul-1", "consul kv put demo/new x && consul kv get demo/old"),
        "Success! Data written to: demo/new\nfrom before"
    );
    env.nothing_is_left(&["consul-1", "consul-2", "consul-3"]);
}

#[test]
#[ignore = "needs a lab"]
fn a_consul_server_that_joins_as_it_is_stopped_leaves_raft() {
    if !consul() {
        return;
    }
    let lab = TestLab::up(LabSpec::built_in("consul", 3));
    let env = Controller::at(&lab);
    let run = recovered_on_one(&lab, &env);
    lab.say("consul-1", "consul operator autopilot set-config -server-stabilization-time=1h");
    let peers = || api(&lab, "consul-1", "/v1/operator/raft/configuration")["Servers"].as_array().map(Vec::len);

    // it runs, and finds the survivor only when runit is about to stop it
    lab.say("consul-1", "sudo -n ip route add blackhole 10.66.0.13");
    fault(&lab, "power-on consul-3");
    until("it runs again", || lab.try_say("consul-3", "consul info").0 == Some(0));
    lab.say("consul-3", "sudo -n ip route add blackhole 10.66.0.11");
    lab.say("consul-1", "sudo -n ip route del blackhole 10.66.0.13");
    let hook = "#!/bin/sh\nip route del blackhole 10.66.0.11 && consul join 10.66.0.11\nexit 1";
    lab.say("consul-3", &format!("echo '{hook}' | sudo -n install -D /dev/stdin /etc/service/consul/control/t"));
    assert_eq!(peers(), Some(1));

    is(&env.refloat(&["duty", &run, "consul-3"]), 0, "consul-3/fence: done");
    assert_eq!(peers(), Some(1));
}

/// `raft.db` has no checksums, so a changed byte in the kept copy shows only beside a sound one.
#[test]
#[ignore = "needs a lab"]
fn fence_asks_before_it_takes_the_sound_entry() {
    if !consul() {
        return;
    }
    let lab = TestLab::up(LabSpec::built_in("consul", 3));
    let env = Controller::at(&lab);
    lab.say("consul-1", "consul kv put demo/spoilt x");
    for host in ["consul-1", "consul-3"] {
        until("it has the key", || lab.try_say(host, "consul kv get -stale demo/spoilt").0 == Some(0));
    }
    let spoil = r#"open F, "+<", shift; $_ = do { local $/; <F> }; s,demo/spoilt,demo/spoild,g; seek F, 0, 0; print F"#;
    fault(&lab, "kill consul-1 consul keep-down");
    lab.say("consul-1", &format!("sudo -n perl -e '{spoil}' /var/lib/consul/raft/raft.db && sudo -n sv up consul"));
    until("it takes writes", || lab.try_say("consul-1", "consul kv put demo/later x").0 == Some(0));
    // the survivor has all entries of the one that comes back
    fault(&lab, "kill consul-3 consul keep-down");
    until("the others take writes", || lab.try_say("consul-1", "consul kv put demo/later y").0 == Some(0));
    let run = recovered_on_one(&lab, &env);
    assert_eq!(lab.try_say("consul-1", "consul kv get demo/spoilt").0, Some(1));

    fault(&lab, "partition consul-1 / consul-3");
    fault(&lab, "power-on consul-3");
    let asked = env.refloat(&["duty", &run, "consul-3"]);
    is(&asked, 4, "A disk has corrupted one of the two");
    assert_eq!(owed(&env), ["consul-2/fence", "consul-3/fence"]);
    lab.say("consul-3", "sudo -n grep -q demo/spoilt /var/lib/consul/raft/raft.db");
}

#[test]
#[ignore = "needs a lab"]
fn failed_recovery_fences_no_voter() {
    if !consul() {
        return;
    }
    let lab = TestLab::up(LabSpec::built_in("consul", 3));
    let env = Controller::at(&lab);
    // no look can foresee that this note cannot be written, so the run fails before it writes peers.json
    let failing = r#"#!/bin/sh\ncase "$*" in *.last-entry.json) exit 1 ;; esac\nexec /opt/mv "$@"\n"#;
    lab.say(
        "consul-1",
        &format!("printf '{failing}' | sudo -n tee /opt/failing-mv && sudo -n chmod 755 /opt/failing-mv"),
    );
    lab.say("consul-1", "sudo -n cp /usr/bin/mv /opt/mv && sudo -n mount --bind /opt/failing-mv /usr/bin/mv");
    let run = recovery_on_one(&lab, &env, 1);
    for host in ["consul-2", "consul-3"] {
        fault(&lab, &format!("power-on {host}"));
    }
    until("it knows a leader", || lab.try_say("consul-1", "consul kv put demo/new x").0 == Some(0));
    until("all are well", || health(&lab) == [true; 3]);
    is(&env.refloat(&["duty", &run]), 4, "the recovery did not take place");
    assert_eq!(voters(&lab).len(), 3);
}

/// Two of three servers are lost, and the first one is recovered. Returns the run.
fn recovered_on_one(lab: &TestLab, env: &Controller<'_>) -> String {
    recovery_on_one(lab, env, 0)
}

fn recovery_on_one(lab: &TestLab, env: &Controller<'_>, exit: i32) -> String {
    lab.say("consul-1", "consul kv put demo/old 'from before'");
    until("the survivor has the key", || lab.try_say("consul-1", "consul kv get -stale demo/old").0 == Some(0));
    for dead in ["consul-2", "consul-3"] {
        fault(lab, &format!("power-off {dead}"));
    }
    until("nobody leads", || api(lab, "consul-1", "/v1/status/leader") == "");
    let runbook = project("runbooks/consul/quorum-loss.yaml");
    let inventory = env.inventory();
    let subject = [&runbook, "-i", &inventory, "-p", "lost=consul-[2:3]", "-p", "canary_key=demo/old"];
    let confirm = format!("dc1@{}", &env.plan(&subject)[..12]);
    let ran = env.run(&[&subject[..], &["--confirm", &confirm]].concat());
    assert_eq!(ran.said.code, Some(exit), "{}\n{}", ran.said.out, ran.said.err);
    ran.report["run"].as_str().unwrap().to_owned()
}

/// Whether each server is healthy, as the autopilot has it.
fn health(lab: &TestLab) -> Vec<bool> {
    let health = api(lab, "consul-1", "/v1/operator/autopilot/health");
    health["Servers"].as_array().into_iter().flatten().map(|server| server["Healthy"] == true).collect()
}

/// Who votes, as the one that recovered has it.
fn voters(lab: &TestLab) -> Vec<String> {
    let raft = api(lab, "consul-1", "/v1/operator/raft/configuration");
    let servers = raft["Servers"].as_array().into_iter().flatten();
    servers
        .filter(|server| server["Voter"] == true)
        .filter_map(|server| server["Address"].as_str())
        .map(str::to_owned)
        .collect()
}

const PART: &str = r"
runbook: part/mark
risk: reversible
targets: { hosts: nodes }
steps:
  - id: put
    hosts: hosts
    run: echo {{run.id}} >>/var/tmp/part
    undo: none
    why: it only marks
";

const AROUND: &str = r"
runbook: test/around
risk: reversible
steps:
  - id: all
    hosts: nodes
    reach: later
    verify: { path: /var/tmp/part }
    steps:
      - id: in
        hosts: nodes
        use: { runbook: part/mark }
";

/// What is owed as a whole is no failure of the part inside, and is the part when it is carried out.
#[test]
#[ignore = "needs a lab"]
fn a_part_in_what_is_owed_is_owed_with_it() {
    if !namespaces() {
        return;
    }
    let lab = TestLab::up(LabSpec::numbered("node", 2, "nodes"));
    let env = Controller::at(&lab);
    std::fs::create_dir_all(env.path("runbooks/part")).expect("a folder");
    env.write("runbooks/part/mark.yaml", PART);
    let around = env.write("around.yaml", AROUND);
    fault(&lab, "power-off node-2");
    let ran = env.run(&[&around, "-i", &env.inventory()]);
    assert_eq!(ran.said.code, Some(0), "{:?}", ran.said);
    let run = ran.report["run"].as_str().unwrap();
    assert_eq!(lab.say("node-1", "cat /var/tmp/part"), run);
    assert_eq!(states(&env, run), [("all".to_owned(), "node-2".to_owned(), "open".to_owned())]);
    fault(&lab, "power-on node-2");
    is(&env.refloat(&["duty", run]), 0, "node-2/all: done");
    assert_eq!(lab.say("node-2", "cat /var/tmp/part"), run);
    assert_eq!(lab.say("node-1", "cat /var/tmp/part"), run, "not a second time");
    is(&env.refloat(&["duty", run]), 0, "has no pending work");
}
