//! A cluster whose Raft works is healthy only if it serves its clients.

use serde_json::{Value as Json, json};

use super::recording::Recording;

fn printed(text: &str) -> Json {
    json!({ "exit": 0, "stdout": text, "stderr": "" })
}

fn body(json: &Json) -> Json {
    json!({ "status": 200, "body": json.to_string() })
}

fn has(text: &Json, words: &str) -> bool {
    text.as_str().unwrap().contains(words)
}

fn consul() -> Recording {
    Recording::of("consul", "healthy")
}

#[test]
fn healthy_names_system_and_gaps() {
    for (system, name) in [("consul", "Consul"), ("etcd", "etcd"), ("nomad", "Nomad"), ("postgres", "PostgreSQL")] {
        let summary = &Recording::of(system, "healthy").survey()["summary"];
        assert!(has(summary, name) && has(summary, "Not checked: ") && has(summary, "writes"), "{summary}");
    }
    assert!(has(&Recording::of("vault", "healthy").survey()["survey"]["summary"], "Not checked: writes"));
    assert!(has(&consul().survey()["summary"], "DNS"));
    assert!(has(&consul().like("consul-1", "dns.sh", &printed("0")).survey()["summary"], "Checked: reads, DNS"));
}

#[test]
fn dead_dns_is_not_healthy() {
    let state = |said| consul().like("consul-2", "dns.sh", &printed(said)).survey()["state"].take();
    assert_eq!(["refused", "silent", "2", "5"].map(state), ["degraded"; 4]);
    // a host may lack bash
    assert_eq!(["0", ""].map(state), ["healthy"; 2]);
}

/// consul-1 has the service `web`, whose check is critical.
fn with_catalog(node: &Json, status: &str) -> Recording {
    let check = |status| json!({ "CheckID": "service:web", "Status": status });
    consul()
        .like("consul-1", "sleep", &printed(""))
        .like("consul-1", "/v1/agent/services", &body(&json!({ "web": {} })))
        .like("consul-1", "/v1/agent/checks", &body(&json!({ "service:web": check("critical") })))
        .like("consul-1", "/v1/catalog/node/consul-1", &body(node))
        .like("consul-1", "/v1/health/node/consul-1", &body(&json!([check(status)])))
}

#[test]
fn catalog_must_have_services_and_checks() {
    let listed = json!({ "Services": { "web": {} } });
    assert_eq!(with_catalog(&listed, "critical").survey()["state"], "healthy");
    assert!(has(&with_catalog(&listed, "passing").survey()["messages"]["catalog"], "service:web"));
    assert_eq!(with_catalog(&Json::Null, "critical").survey()["state"], "degraded");
    let taken = with_catalog(&json!({ "Node": { "ID": "old" } }), "critical").survey();
    assert!(has(&taken["messages"]["catalog"], "keeps the name consul-1 for an earlier node, old"));
    assert_eq!(
        json!([taken["ways"]["deregister"]["recommended"], taken["survey"]["shadowed"]]),
        json!([true, ["consul-1"]])
    );
}

#[test]
fn hidden_catalog_is_not_checked() {
    let deny = |answer: &mut Json| answer["values"]["acl_policy"] = "deny".into();
    let found = with_catalog(&Json::Null, "critical").change("consul-1", "settings", deny).survey();
    assert!(found["state"] == "healthy" && has(&found["summary"], "the catalog"));
}

#[test]
fn new_service_raises_no_alarm() {
    let at_first = with_catalog(&json!({ "Services": { "web": {} } }), "critical")
        .add("consul-1", "http /v1/catalog/node/consul-1", &body(&Json::Null))
        .once("consul-1", "http /v1/catalog/node/consul-1");
    assert_eq!(at_first.survey()["state"], "healthy");
}

#[test]
fn one_dead_client_of_many_is_no_trouble() {
    let state = |states: &[u8]| {
        let failed = states.iter().map(|state| usize::from(*state == 4)).sum::<usize>();
        let totals = format!("failed = {failed}\nmembers = {}\n", 3 + states.len());
        let members: Json = states.iter().map(|state| json!({ "Status": state, "Tags": { "role": "node" } })).collect();
        let recording = consul().like("consul-3", "/v1/agent/members", &body(&members));
        let with_totals =
            |answer: &mut Json| answer["stdout"] = (totals.clone() + answer["stdout"].as_str().unwrap()).into();
        recording.change("consul-3", "raft.sh", with_totals).survey()["state"].take()
    };
    assert_eq!([state(&[4]), state(&[1, 4, 4]), state(&[4, 4])], ["healthy", "healthy", "degraded"]);
}

#[test]
fn changing_leaders_are_not_healthy() {
    let state = |first: &[u64], second: &[u64]| {
        let won = |ages| json!({ "failed": false, "elections": ages });
        let both = consul().like("consul-1", "last_exit", &won(first)).like("consul-2", "last_exit", &won(second));
        both.survey()["state"].take()
    };
    assert_eq!(state(&[10, 50], &[30, 70]), "degraded");
    assert_eq!([state(&[10, 50], &[30]), state(&[70, 90], &[80, 100])], ["healthy"; 2]);
}

fn nomad([status, eligibility]: [&str; 2], group: &Json) -> Json {
    let node = json!([{ "Status": status, "SchedulingEligibility": eligibility }]);
    let jobs = json!([{ "ID": "web", "Type": "service", "JobSummary": { "Summary": { "g": group } } }]);
    let healthy = Recording::of("nomad", "healthy");
    let tell = |all: Recording, host: &String| {
        all.like(host, "/v1/nodes", &body(&node)).like(host, "/v1/jobs?n", &body(&jobs))
    };
    healthy.hosts().iter().fold(healthy, tell).survey()
}

#[test]
fn nomad_needs_clients_for_its_jobs() {
    let ready = ["ready", "eligible"];
    let down = ["down", "eligible"];
    assert_eq!(nomad(["ready", "ineligible"], &json!({ "Queued": 1 }))["state"], "outage");
    let lost = json!({ "Queued": 1, "Lost": 1 });
    assert_eq!(nomad(down, &lost)["state"], "outage");
    assert_eq!(nomad(down, &json!({}))["state"], "degraded");
    assert!(has(&nomad(ready, &lost)["messages"]["jobs"], "web"));
    assert_eq!(nomad(ready, &json!({ "Queued": 2, "Complete": 2 }))["state"], "degraded");
    for sound in [json!({ "Queued": 1 }), json!({ "Queued": 1, "Lost": 1, "Running": 2 })] {
        assert_eq!(nomad(ready, &sound)["state"], "healthy");
    }
}

#[test]
fn slow_disk_is_not_healthy() {
    let slow = |ages: &[u64]| json!({ "failed": false, "slow_writes": ages });
    let found = |ages| Recording::of("etcd", "healthy").like("etcd-2", "last_exit", &slow(ages)).survey();
    assert_eq!(found(&[1, 2, 3, 4, 5])["causes"]["slow_disk"], json!(["etcd-2"]));
    assert_eq!(found(&[1, 2])["state"], "healthy");
}

/// A healthy etcd whose members describe their copies, and whose logs give no answer.
fn etcd_by_api(has_files: bool) -> Recording {
    let healthy = Recording::of("etcd", "healthy");
    healthy.hosts().iter().fold(healthy, |all, host| {
        let log = all.answer(host, "etcd_log");
        let id = |key: &str| u64::from_str_radix(log[key].as_str().unwrap(), 16).unwrap();
        let more =
            json!({ "cluster": id("cluster"), "member": id("member"), "term": 2, "index": 9, "has_files": has_files });
        let tell = |answer: &mut Json| {
            let mut live: Json = serde_json::from_str(answer["stdout"].as_str().unwrap()).unwrap();
            live.as_object_mut().unwrap().extend(more.as_object().unwrap().clone());
            answer["stdout"] = live.to_string().into();
        };
        all.change(host, "state.sh", tell).change(host, "etcd_log", |answer| *answer = Json::Null)
    })
}

#[test]
fn serving_etcd_needs_no_log() {
    let found = etcd_by_api(true).survey();
    assert_eq!(json!([found["state"], found["each"]["etcd-1"]["disk"]["error"]]), json!(["healthy", null]));
    assert!(has(&found["summary"], "the files of the data"));
    let has_asked = |found: Json| found["each"]["etcd-1"]["disk"]["error"].is_string();
    assert!(has_asked(etcd_by_api(false).survey()));
    assert!(has_asked(
        etcd_by_api(true).change("etcd-2", "state.sh", |answer| answer["stdout"] = "{}".into()).survey()
    ));
    assert!(has_asked(etcd_by_api(true).inspect(Some("force"), json!({}))));
}

fn postgres(host: &str, fields: &str) -> Recording {
    let add = |answer: &mut Json| {
        let told = answer["stdout"].as_str().unwrap();
        answer["stdout"] = told.replace("live={", &format!("live={{{fields}, ")).into();
    };
    Recording::of("postgres", "healthy").change(host, "live.sh", add)
}

#[test]
fn lock_queue_gets_its_repair() {
    let queue =
        |blocker| postgres("postgres-1", &format!(r#""lock_queue": {{"sessions": 21, "seconds": 61{blocker}}}"#));
    let held = queue(r#", "blocker": {"pid": 77, "query": "alter table notes"}"#);
    let found = held.survey();
    assert_eq!(json!([found["survey"]["state"], found["ways"]["cancel"]["recommended"]]), json!(["degraded", true]));
    assert!(has(&found["survey"]["causes"]["lock_queue"], "alter table notes"));
    let is_safe = |pid| held.inspect(Some("cancel"), json!({ "pid": pid }))["safe"].take();
    assert_eq!([is_safe(77), is_safe(78)], [true, false]);
    assert_eq!(queue("").survey()["ways"]["cancel"]["recommended"], false);
}

#[test]
fn lagging_standby_is_not_healthy() {
    let state =
        |seconds| postgres("postgres-2", &format!(r#""lag_seconds": {seconds}"#)).survey()["survey"]["state"].take();
    assert_eq!([state(5), state(68)], ["healthy", "degraded"]);
}
