//! The drills of this project. Some run for each commit, and the others take turns. `make drills` runs all.

use std::collections::BTreeSet;
use std::fs;
use std::path::Path;

use serde_json::json;

use super::{Range, words};
use crate::support::lab::consul;
use crate::support::seed;

const FILE: &str = "quorum-loss.drill.yaml";
const KITS: &str = "quorum-loss-kits.drill.yaml";
const HEALTHY: &str = "healthy.drill.yaml";
const OUTAGES: &str = "outages.drill.yaml";
const PROOF: &str = "proof.drill.yaml";
const PODMAN: &str = "quorum-loss-podman.drill.yaml";
const PODS: &str = "pods.drill.yaml";
const REJOIN: &str = "failed-server-rejoin.drill.yaml";
const REMOVE: &str = "failed-server-remove.drill.yaml";
const OFFLINE: &str = "failed-server-remove-offline.drill.yaml";
const RESTART: &str = "single-server-restart.drill.yaml";
const UPGRADE: &str = "single-server-raft-upgrade.drill.yaml";
const ADD: &str = "add-servers.drill.yaml";
const LEFT: &str = "rejoin-after-leave.drill.yaml";
const SURVEY: &str = "survey.drill.yaml";
const MOVED: &str = "single-server-new-address.drill.yaml";
const SNAPSHOT: &str = "snapshot-restore.drill.yaml";

/// The runbooks of this project, below the folder of a range.
fn texts(range: &Range) {
    let below = ["runbooks/consul/parts", "runbooks/consul/scripts", "runbooks/consul/tests"];
    for folder in ["runbooks/consul", "templates/consul/raft"].into_iter().chain(below) {
        let from = Path::new(env!("CARGO_MANIFEST_DIR")).join(folder);
        for entry in fs::read_dir(from).expect("the project's texts").flatten().filter(|entry| !entry.path().is_dir()) {
            let name = format!("{folder}/{}", entry.file_name().to_string_lossy());
            range.write(&name, &fs::read_to_string(entry.path()).expect("a text"));
        }
    }
}

fn is_as_expected(file: &str, variant: &str) {
    if !consul() {
        return;
    }
    let range = Range::new();
    texts(&range);
    let (said, seen) = range.drill(&format!("runbooks/consul/tests/{file}"), variant);
    assert_eq!((said.code, &seen["unmet"]), (Some(0), &json!([])), "{}", said.err);
    // nothing is owed to hosts that are gone
    let duties = range.refloat(&["runs", "--duties", "--output", "json"]);
    assert_eq!(duties.out.trim(), "[]", "{duties:?}");
}

macro_rules! drills {
    (each { $($name:ident: $file:ident $variant:literal,)* } campaign { $($more:ident: $of:ident $other:literal,)* }) => {
        $(#[test] fn $name() { is_as_expected($file, $variant); })*

        $(#[test] #[ignore = "takes minutes: make drills"] fn $more() { is_as_expected($of, $other); })*

        const CAMPAIGN: &[(&str, &str)] = &[$(($of, $other)),*];

        /// One that is not listed here would never be drilled.
        #[test]
        fn every_variant_is_drilled() {
            let folder = Path::new(env!("CARGO_MANIFEST_DIR")).join("runbooks/consul/tests");
            let mut written = BTreeSet::new();
            for entry in fs::read_dir(folder).expect("the project's texts").flatten() {
                let name = entry.file_name().to_string_lossy().into_owned();
                if name.ends_with(".drill.yaml") {
                    let text = fs::read_to_string(entry.path()).expect("a text");
                    let named = text.lines().filter_map(|line| line.strip_prefix("  - name: ")).chain(["main"]);
                    written.extend(named.map(|variant| (name.clone(), variant.to_owned())));
                }
            }
            let each = [$(($file.to_owned(), $variant.to_owned())),*];
            let more = CAMPAIGN.iter().map(|(file, variant)| ((*file).to_owned(), (*variant).to_owned()));
            assert_eq!(written, each.into_iter().chain(more).collect());
        }
    };
}

/// Tests that each run one drill of the campaign. The seed chooses the first, and the others follow at even distances.
macro_rules! turns {
    ($($name:ident: $turn:literal,)*) => {
        const TURNS: usize = [$($turn),*].len();

        $(#[test] fn $name() { take_turn($turn); })*
    };
}

fn take_turn(turn: usize) {
    let first = usize::try_from(seed()).expect("a seed") % CAMPAIGN.len();
    let (file, variant) = CAMPAIGN[(first + turn * CAMPAIGN.len() / TURNS) % CAMPAIGN.len()];
    eprintln!("make drills N=1 DRILLS=runbooks/consul/tests/{file} VARIANT='{variant}'");
    is_as_expected(file, variant);
}

turns! {
    turn_1: 0,
    turn_2: 1,
}

drills! {
    each {
        three_of_five_lose_power: FILE "main",
        lost_majority_returns: FILE "the lost majority returns behind a partition",
        stale_survivor: FILE "the survivor lags, and the two that crashed have newer data",
        rejoin: REJOIN "main",
        snapshot: SNAPSHOT "main",
    }
    campaign {
        podman: PODMAN "main",
        pods: PODS "main",
        lone_survivor: FILE "lone survivor of three",
        reachable_ones_are_fenced: FILE "the reachable lost servers are fenced",
        lost_ones_run_empty: FILE "the lost servers run on empty disks, and consul watch runs on the survivor",
        no_recovery_token: KITS "the survivors are restarted, and nobody has their recovery token",
        secure: KITS "main",
        left: LEFT "main",
        healthy: HEALTHY "main",
        remove: REMOVE "main",
        restart_data_gone: RESTART "its data is gone",
        upgrade: UPGRADE "main",
        upgrade_tells_nothing: UPGRADE "Consul tells nothing about Raft",
        add: ADD "main",
        snapshot_bootstrapped_acls: SNAPSHOT "the ACLs were bootstrapped by command",
        snapshot_keeps_gossip_key: SNAPSHOT "the gossip key was rotated",
        survey: SURVEY "main",
        survey_snapshot: SURVEY "the configuration is only in a snapshot",
        survey_damaged: SURVEY "one is damaged and one is wiped",
        survey_needs_a_person: SURVEY "a firewall and a full disk",
        only_server_moved: MOVED "main",
        left_all_moved: LEFT "all three have new addresses",
        cut_off_with_newer_data: FILE "the lost servers run, are cut off, and have newer data",
        survivor_moved: FILE "the survivor has a new address, and an IPv6 address that Raft does not use",
        crashed_majority_starts: LEFT "two crashed with newer data than the third",
        snapshot_other_datacenter: SNAPSHOT "the snapshot is of another datacenter",
        fenced_majority_returns: FILE "a fenced majority that returns elects no leader",
        restarted_survivors: KITS "the survivors are restarted",
        protocol_2: KITS "raft protocol 2",
        default_timing: KITS "timing of its own",
        healthy_server_down: HEALTHY "a server is down",
        healthy_no_leader: HEALTHY "nobody leads",
        healthy_secure: HEALTHY "with ACLs and TLS",
        nothing_is_broken: OUTAGES "main",
        proof: PROOF "main",
        proof_data_gone: PROOF "the old data is gone",
        rejoin_new_disk: REJOIN "its disk is new",
        rejoin_damaged: REJOIN "its data is damaged",
        rejoin_damage_not_said: REJOIN "nobody said that its data is damaged",
        rejoin_firewall: REJOIN "a firewall is between it and the others",
        rejoin_runs_alone: REJOIN "it runs, and nobody told it of the others",
        rejoin_runs: REJOIN "the server runs",
        rejoin_no_leader: REJOIN "nobody leads",
        rejoin_other_datacenter: REJOIN "the others are another datacenter",
        rejoin_secure: REJOIN "with ACLs and TLS",
        rejoin_other_address: REJOIN "the others know it by another address",
        remove_only_raft_has_it: REMOVE "only the Raft configuration has it",
        remove_lives: REMOVE "it lives",
        remove_no_leader: REMOVE "nobody leads",
        remove_other_datacenter: REMOVE "a typing error in the datacenter",
        remove_nobody_agrees: REMOVE "nobody agrees",
        remove_secure: REMOVE "with ACLs and TLS",
        offline: OFFLINE "main",
        offline_no_downtime_needed: OFFLINE "a Consul that needs no downtime",
        offline_lives: OFFLINE "it lives",
        restart: RESTART "main",
        restart_nobody_agrees: RESTART "nobody agrees that the data is gone",
        restart_leads: RESTART "it leads",
        restart_one_of_three: RESTART "one of three",
        restart_no_start_helps: RESTART "no start helps",
        restart_secure: RESTART "with ACLs and TLS",
        upgrade_leads: UPGRADE "it leads with protocol 2",
        upgrade_only_down: UPGRADE "it is only down",
        upgrade_one_of_three: UPGRADE "one of three",
        upgrade_secure: UPGRADE "with ACLs and TLS",
        add_old_data: ADD "one has data of another time",
        add_other_datacenter: ADD "its configuration names another datacenter",
        add_no_leader: ADD "nobody leads",
        add_wrong_configuration: ADD "Consul would not start there",
        add_firewall: ADD "a firewall is between the old ones and the new",
        add_secure: ADD "with ACLs and TLS",
        left_all_left: LEFT "all left, one after the other, and are down",
        left_did_not_leave: LEFT "it did not leave",
        left_no_data: LEFT "it has no data",
        left_no_leader: LEFT "the others did not leave and have no leader",
        left_secure: LEFT "with ACLs and TLS",
        snapshot_damaged: SNAPSHOT "their data is there and damaged",
        snapshot_lost_in_the_middle: SNAPSHOT "the snapshot is lost in the middle",
        snapshot_leader_answers: SNAPSHOT "a leader answers",
        snapshot_good_data: SNAPSHOT "the data of a survivor may be good",
        snapshot_snapshot_damaged: SNAPSHOT "the snapshot is damaged",
        snapshot_other_consul: SNAPSHOT "another Consul took it",
        snapshot_secure: SNAPSHOT "with ACLs and TLS",
    }
}

/// What fencing is for: without it, the lost majority elects a leader of its own when it returns.
#[test]
fn without_fencing_there_are_two_leaders_and_the_drill_is_red() {
    if !consul() {
        return;
    }
    let range = Range::new();
    texts(&range);
    let path = range.path("texts/runbooks/consul/parts/fence.part.yaml");
    let text = fs::read_to_string(&path).expect("a text");
    let (before, after) = text.split_once("  - include: raft/fence-now\n").expect("the part that fences");
    fs::write(&path, format!("{before}{after}")).expect("a file");
    let drill = range.path("texts/runbooks/consul/tests").join(FILE);
    let text = fs::read_to_string(&drill).expect("a text");
    // what is expected of the fencing itself would be a wrong text now
    let lines = text.lines().map(|line| if line.contains("expect: {") { "" } else { line });
    fs::write(&drill, lines.filter(|line| !line.starts_with("expect: ")).collect::<Vec<_>>().join("\n"))
        .expect("a file");
    let (said, seen) =
        range.drill(&format!("runbooks/consul/tests/{FILE}"), "a fenced majority that returns elects no leader");
    assert_eq!((said.code, &seen["verdict"]), (Some(1), &json!("recovered")), "{said:?}");
    // the dry run while all is well has said so already: nothing would see to it that the lost ones are down
    let unmet = words(&seen["unmet"]);
    let [night, .., after] = &unmet[..] else { panic!("{unmet:#?}") };
    assert!(night.starts_with("the check before the faults was not ready: lost-is-down: "), "{night}");
    assert!(after.starts_with("verify: step `no-second-leader`") && after.contains("8300"), "{after}");
}
