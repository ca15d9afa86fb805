//! The released cause codes of each survey. Alerts and the tests of users name them, so none may go.

use futures_util::FutureExt as _;
use refloat::systems::host::InspectedHost;
use refloat::systems::system::{InspectionContext, InspectionInput};
use serde_json::{Value as Json, json};

const RAFT: &str = "catching_up certificate_expired crash damaged disk_full diverged election file_access interrupted \
    newer_data no_answer no_data not_asked not_installed not_mounted partition pod_stopped requests_fail requests_hang \
    rolled_back scaled_down silent two_histories two_leaders unasked unlisted unread unread_note";
const POSTGRES: &str = "archive_fails cannot_lead certificate_expired commits_wait connections_full crash delayed \
    disk_full file_access idle_slot login managed more_clusters newer_data no_answer no_data not_asked not_installed \
    other_cluster partition paused read_only released replay_blocked requests_fail requests_hang silent two_histories \
    two_primaries unlisted unmounted unread waits_for wraparound";
const RELEASED: [(&str, &[&str]); 5] = [
    ("consul", &[RAFT, "address no_forwarding other_cluster"]),
    ("etcd", &[RAFT, "certificate corrupt login not_managed"]),
    ("nomad", &[RAFT, "address bootstraps in_charge other_cluster settings token waits_for"]),
    ("postgres", &[POSTGRES]),
    ("vault", &[RAFT, "api_refuses moved seal stale unsupported waits_for"]),
];

pub fn runbook(file: &str) -> Json {
    let text = std::fs::read_to_string(format!("{}/runbooks/{file}", env!("CARGO_MANIFEST_DIR"))).unwrap();
    serde_yaml::from_str(&text).unwrap()
}

/// The output `causes` of a survey of one silent host. A cause that is absent has an empty sentence.
fn causes(name: &str) -> Option<Json> {
    let system = refloat::systems::all().iter().find(|system| system.name() == name)?;
    let hosts = vec![(InspectedHost::new("one", "10.0.0.1", None), json!({}))];
    let input = InspectionInput {
        hosts,
        controller: None,
        way: None,
        params: json!({}),
        before: Json::Null,
        context: InspectionContext::default(),
    };
    let outputs = system.inspect(input).now_or_never()?.ok()?.outputs;
    let survey = runbook(&format!("{name}/survey.yaml"));
    survey["outputs"]["causes"].as_str()?.split('.').skip(2).try_fold(&outputs, Json::get).cloned()
}

#[test]
fn surveys_keep_their_codes() {
    let mut lost = Vec::new();
    for (system, codes) in RELEASED {
        let Some(now) = causes(system) else {
            lost.push(format!("{system}: its survey takes no causes from `inspect`"));
            continue;
        };
        let codes = codes.iter().flat_map(|codes| codes.split(' '));
        lost.extend(codes.filter(|code| !now[code].is_string()).map(|code| format!("{system}: {code}")));
    }
    assert!(lost.is_empty(), "{lost:#?}");
}

#[test]
fn the_public_part_keeps_its_codes() {
    let part = runbook("raft/parts/causes.part.yaml");
    let causes = part["steps"].as_array().unwrap().iter().find_map(|step| step["causes"].as_array()).unwrap();
    assert_eq!(RAFT.split(' ').find(|code| !causes.iter().any(|cause| cause["code"] == *code)), None);
}
