//! Generated outages of Consul, with the built-in drill and runbooks, and of a small service with keys. `make outages`
//! plays hundreds.

use std::process::Command;

use refloat::lab::{LabSpec, best_mode};
use serde_json::Value;

use super::Range;
use crate::support::lab::{consul, machine, namespaces};
use crate::support::{seed, tier};

#[test]
#[ignore = "needs a lab"]
fn generated_outage_ends_well() {
    if !consul() {
        return;
    }
    let range = Range::new();
    let seed = seed().to_string();
    let said =
        range.refloat(&["drill", "consul/outages", "--random=1", "--seed", &seed, "--reduce=0", "--output=json"]);
    let document: Value = serde_json::from_str(&said.out).unwrap_or_else(|error| panic!("{error}: {said:?}"));
    let outage = &document["outages"][0];
    let timeline = outage["kept"].as_str().and_then(|kept| std::fs::read_to_string(format!("{kept}/timeline")).ok());
    // a few outages may stay stuck, and `make outages` counts them; none may be harmful, false or unjudged
    let allowed = ["healthy", "announced_loss", "lost_by_faults", "handed_over", "stuck"];
    assert!(
        allowed.iter().any(|verdict| outage["verdict"] == *verdict),
        "{}{}",
        said.err,
        timeline.unwrap_or_default()
    );
    assert_eq!(said.code, Some(i32::from(outage["verdict"] == "stuck")), "{}", said.err);
    assert_eq!(outage["commands"][0]["verb"], "diagnose");
    range.nothing_is_left();
}

/// The result of an outage of a service that is sealed after each start.
fn sealed(range: &Range, outage: &str) -> Value {
    with_runbook(range, include_str!("../../fixtures/sealed/unseal.yaml"), outage)
}

fn with_runbook(range: &Range, unseal: &str, outage: &str) -> Value {
    range.write("runbooks/kits/safe/kit.yaml", include_str!("../../fixtures/sealed/kit.yaml"));
    range.write("runbooks/safe/survey.yaml", include_str!("../../fixtures/sealed/survey.yaml"));
    range.write("runbooks/safe/unseal.yaml", unseal);
    range.write("runbooks/safe/outages.drill.yaml", include_str!("../../fixtures/sealed/outages.drill.yaml"));
    let said = range.refloat(&["drill", "safe/outages", "--outage", outage, "--reduce=0", "--output=json"]);
    assert!(!said.out.contains("unseal-") && !said.err.contains("unseal-"), "{said:?}");
    let mut document: Value = serde_json::from_str(&said.out).unwrap_or_else(|error| panic!("{error}: {said:?}"));
    document["outages"][0].take()
}

#[test]
#[ignore = "needs a lab"]
fn person_gives_keys_and_judge_sees_host_that_does_not_follow() {
    if !namespaces() {
        return;
    }
    let range = Range::new();
    let outage = sealed(&range, "one: reboot safe-1");
    assert_eq!(outage["why"], "diagnose said healthy, and safe-1 did not follow", "{outage}");
    let run = outage["commands"].as_array().expect("commands").iter().find(|command| command["verb"] == "run");
    let ended = &run.expect("a recovery")["ended"];
    assert_eq!((&ended["exit"], &ended["asked"]["key"]), (&0.into(), &2.into()), "{outage}");
    let kept = outage["kept"].as_str().expect("a folder");
    let read = |name: &str| std::fs::read_to_string(format!("{kept}/{name}")).expect(name);
    assert!(read("timeline").contains("unlock    safe-1") && !read("timeline").contains("bystander"));
    assert_eq!(read("host-safe-1.log"), "[secret]\n[secret]\n");
    let search = Command::new("grep").args(["-rl", "unseal-", kept]).output().expect("grep");
    assert_eq!(search.status.code(), Some(1), "{search:?}");
    range.nothing_is_left();
}

#[test]
#[ignore = "needs a lab"]
fn person_cancels_run_that_waits_for_lost_host() {
    if !namespaces() {
        return;
    }
    let range = Range::new();
    let outage = sealed(&range, "one: restart safe-1; @1 power_off safe-1");
    let runs = outage["commands"].as_array().expect("commands").iter().filter(|command| command["verb"] == "run");
    let ended: Vec<_> = runs.map(|run| (run["ended"]["cancelled"] == true, run["ended"]["exit"] == 0)).collect();
    assert_eq!(ended, [(true, false), (false, true)], "{outage}");
    range.nothing_is_left();
}

#[test]
#[ignore = "needs a lab"]
fn person_resumes_and_colleague_takes_over() {
    if !namespaces() {
        return;
    }
    let range = Range::new();
    for (moment, how, reaction, verb) in [
        ("begin", "ctrl-c", "resume", "resume"),
        ("0", "kill-refloat", "resume", "resume"),
        ("1", "lose-laptop", "take-over", "run"),
    ] {
        let words = format!("one: restart safe-1; @{moment} {how}; reboot safe-1; {reaction}");
        let outage = with_runbook(&range, include_str!("../../fixtures/sealed/unseal-later.yaml"), &words);
        let commands = outage["commands"].as_array().expect("commands");
        let runs: Vec<_> = commands.iter().filter(|command| command["verb"] != "diagnose").collect();
        assert_eq!(runs[0]["ended"]["interrupted"], how, "{outage}");
        assert_eq!((&runs[1]["verb"], &runs[1]["ended"]["exit"]), (&verb.into(), &0.into()), "{outage}");
    }
    range.nothing_is_left();
}

/// Each change has a disk or a host to itself, since one sync saves the whole disk.
#[test]
#[ignore = "needs a lab"]
fn fence_outlasts_a_loss_of_power() {
    let missing = LabSpec { ext4: true, ..LabSpec::numbered("node", 1, "nodes") }.needs(&machine().path, best_mode());
    if !tier("ext4", if missing.is_empty() { Ok(()) } else { Err(format!("{missing:?}")) }) {
        return;
    }
    let range = Range::new();
    range.write("runbooks/kits/idle/kit.yaml", include_str!("../../fixtures/power/kit.yaml"));
    range.write("runbooks/idle/fence.yaml", include_str!("../../fixtures/power/fence.yaml"));
    range.write("runbooks/idle/fence.drill.yaml", include_str!("../../fixtures/power/fence.drill.yaml"));
    range.refloat(&["drill", "idle/fence"]).is(0, "");
    range.nothing_is_left();
}

#[test]
fn wrong_requests_start_no_lab() {
    let range = Range::new();
    range.refloat(&["drill", "--random=1"]).is(2, "name one drill");
    range.refloat(&["drill", "consul/outages", "--seed=1"]).is(2, "--random");
    range.refloat(&["drill", "consul/proof", "--random=1"]).is(3, "no key `random`");
    range.refloat(&["drill", "consul/outages", "--outage=three: melt consul-1"]).is(2, "no fault `melt`");
    range.nothing_is_left();
}
