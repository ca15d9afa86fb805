//! The claims of a diagnosis of Consul, and their evidence. consul-3 leads. The errors are those of Consul 1.8.7.

use serde_json::{Value as Json, json};

use super::recording::Recording;

const SERVERS: [&str; 3] = ["consul-1", "consul-2", "consul-3"];
const SERVICE: &str = "/v1/catalog/service/consul";
const READ: &str = "/v1/catalog/node/refloat";

fn has(text: &Json, words: &str) -> bool {
    text.to_string().contains(words)
}

fn printed(text: &str) -> Json {
    json!({ "exit": 0, "stdout": text, "stderr": "" })
}

fn body(json: &Json) -> Json {
    json!({ "status": 200, "body": json.to_string() })
}

fn failure(status: u16, text: &str) -> Json {
    json!({ "status": status, "body": text })
}

fn healthy() -> Recording {
    Recording::of("consul", "healthy")
}

fn answering(recording: Recording, hosts: &[&str], words: &str, answer: &Json) -> Recording {
    hosts.iter().fold(recording, |all, host| all.forget(host, words).like(host, words, answer))
}

fn with_settings(recording: Recording, hosts: &[&str], values: &Json) -> Recording {
    let set = |answer: &mut Json| answer["values"].as_object_mut().unwrap().extend(values.as_object().unwrap().clone());
    hosts.iter().fold(recording, |all, host| all.change(host, "settings", set))
}

/// The cluster with ACLs, which show nothing to a request.
fn secure() -> Recording {
    let denying = with_settings(healthy(), &SERVERS, &json!({ "acls": true, "acl_policy": "deny" }));
    answering(denying, &SERVERS, SERVICE, &body(&json!([])))
}

fn with_token(recording: &Recording) -> Json {
    recording.inspect(None, json!({ "token": "secret" }))
}

#[test]
fn catalog_must_have_consul() {
    assert!(has(&healthy().survey()["summary"], "Checked: reads"));
    let found = answering(healthy(), &["consul-2"], SERVICE, &body(&json!([]))).survey();
    assert!(found["state"] == "degraded" && has(&found["messages"]["requests_fail"], "lacks the service `consul`"));
}

#[test]
fn no_token_leaves_the_state() {
    let found = secure().survey();
    assert!(found["state"] == "healthy" && has(&found["summary"], "Not checked: reads (no token)"));
}

#[test]
fn refused_token_is_said() {
    let found = with_token(&answering(secure(), &SERVERS, SERVICE, &failure(403, "ACL not found")));
    assert!(found["state"] == "degraded" && has(&found["messages"]["login"], "ACL not found"));
}

#[test]
fn token_with_few_rights_raises_no_alarm() {
    let found = with_token(&answering(secure(), &SERVERS, "/v1/acl/token/self", &body(&json!({}))));
    assert!(found["state"] == "healthy" && has(&found["remarks"], "could not check reads"));
}

#[test]
fn unknown_name_is_no_pass() {
    let found = |recording, passing: Json| {
        let unknown = answering(recording, &SERVERS, "dns.sh", &printed("3"));
        answering(unknown, &SERVERS, "consul?passing", &body(&passing)).survey()
    };
    assert!(has(&found(healthy(), json!([{}]))["messages"]["dns"], "lacks the service `consul`"));
    let in_maintenance = found(healthy(), json!([]));
    assert!(in_maintenance["state"] == "healthy" && has(&in_maintenance["summary"], "Not checked: DNS"));
    let hidden = found(secure(), json!([]));
    assert!(hidden["state"] == "healthy" && has(&hidden["remarks"], "could not check DNS"));
}

#[test]
fn busy_cluster_needs_no_token() {
    let busy = json!({ "state": "unknown", "error": "/var/lib/consul/raft kept changing while it was read" });
    let unread = answering(secure(), &SERVERS, "raft_log", &busy);
    let unread = SERVERS.iter().fold(unread, |all, host| all.forget(host, "raft.sh"));
    let found = |ends: &[u8]| {
        let peers = ends.iter().map(|end| format!("10.66.0.{end}:8300")).collect();
        answering(unread.clone(), &SERVERS, "/v1/status/peers", &body(&peers)).survey()
    };
    let whole = found(&[11, 12, 13]);
    assert!(whole["state"] == "healthy" && has(&whole["summary"], "votes (no token)"), "{}", whole["messages"]);
    assert!(!has(&whole["table"], "kept changing"));
    let partial = found(&[11, 12, 13, 14]);
    assert!(partial["state"] == "unknown" && !has(&partial["messages"], "discard_data"), "{}", partial["messages"]);
}

fn with_https(host: &str) -> Recording {
    let https = json!({ "http_port": "-1", "https_port": "8501", "cert": "/etc/api.pem", "verify_name": true });
    with_settings(healthy(), &[host], &https)
}

#[test]
fn name_comes_from_the_certificate() {
    let name = |names: &[&str]| {
        let recording = with_https("consul-1").like("consul-1", "/etc/api.pem", &json!({ "names": names }));
        recording.survey()["each"]["consul-1"]["tls_server_name"].take()
    };
    assert_eq!(name(&["client.dc1.consul", "localhost", "127.0.0.1"]), "client.dc1.consul");
    assert_eq!(name(&["consul-1", "server.dc1.consul"]), "server.dc1.consul");
}

#[test]
fn own_tls_fault_blames_no_server() {
    let found = |why| {
        let recording = healthy().forget("consul-1", "raft.sh");
        recording.forget("consul-1", "http ").unknown("consul-1", "http ", why).survey()
    };
    let unasked = found("its certificate is not signed by /etc/ca.pem");
    assert_eq!([&unasked["state"], &unasked["messages"]["no_answer"]], ["unknown", ""], "{}", unasked["messages"]);
    assert!(has(&unasked["messages"]["not_asked"], "not signed by"));
    assert_eq!(found("its certificate has expired: renew it")["state"], "degraded");
}

#[test]
fn other_datacenter_is_followed() {
    let found = |answer: &Json| {
        let federated = healthy().like("consul-3", "/v1/catalog/datacenters", &body(&json!(["dc1", "south"])));
        federated.like("consul-3", "leader?dc=south", answer).survey()
    };
    let reached = found(&body(&json!("10.77.0.1:8300")));
    assert!(reached["state"] == "healthy" && has(&reached["summary"], "Checked: reads, other datacenters."));
    for answer in [failure(500, "No path to datacenter"), body(&json!(""))] {
        let cut = found(&answer);
        assert!(cut["state"] == "degraded" && has(&cut["messages"]["other_cluster"], "datacenter south"));
    }
}

fn secondary(primary: &Json) -> Recording {
    with_settings(secure(), &SERVERS, &json!({ "primary_datacenter": "north" })).like("consul-3", "dc=north", primary)
}

#[test]
fn lost_primary_is_an_outage_only_for_refused_clients() {
    let lost = failure(500, "No path to datacenter");
    let cut = answering(secondary(&lost), &SERVERS, "/v1/acl/token/self", &lost);
    let found = with_token(&cut);
    assert!(found["state"] == "degraded" && has(&found["messages"]["waits_for"], "primary datacenter, north"));
    let denying = with_settings(cut, &SERVERS, &json!({ "down_policy": "deny" }));
    assert_eq!([&with_token(&denying)["state"], &denying.survey()["state"]], ["outage", "degraded"]);
}

#[test]
fn replication_fails_until_its_next_success() {
    let state = |[success, error]: [&str; 2]| {
        let status = body(&json!({ "LastSuccess": success, "LastError": error }));
        secondary(&body(&json!("10.77.0.1:8300"))).like("consul-3", "/v1/acl/replication", &status).survey()["state"]
            .take()
    };
    let [never, early, late] = ["0001-01-01T00:00:00Z", "2027-01-05T10:00:00Z", "2027-01-05T11:00:00Z"];
    assert_eq!([[early, late], [never, late]].map(state), ["degraded"; 2]);
    assert_eq!([[late, early], [never, never]].map(state), ["healthy"; 2]);
}

#[test]
fn mesh_needs_a_root() {
    let state = |(mesh, root)| {
        let recording = with_settings(healthy(), &SERVERS, &json!({ "mesh": mesh }));
        recording.like("consul-3", "/ca/roots", &body(&json!({ "ActiveRootID": root }))).survey()["state"].take()
    };
    assert_eq!([(true, "a1"), (true, ""), (false, "")].map(state), ["healthy", "degraded", "healthy"]);
}

#[test]
fn silent_host_of_another_datacenter_is_not_counted() {
    let found = |name: &str| {
        let listed = printed(&format!("alive: {name} 10.77.0.1:8302"));
        healthy().with_silent("far-1", "10.77.0.1").like("consul-1", "wan.sh", &listed).survey()
    };
    let far = found("far-1.south");
    assert!(has(&far["summary"], "3 of 3 servers vote") && far["messages"]["silent"] == "");
    assert_eq!(json!([far["table"][3]["voter"], far["table"][3]["why"]]), json!([null, "of datacenter south"]));
    assert!(has(&found("far-1.dc1")["summary"], "3 of 4 servers vote"));
}

#[test]
fn join_needs_a_follower_that_misses_the_leader() {
    let advises_join = |(hosts, error): (&[&str], &str)| {
        has(&answering(healthy(), hosts, READ, &failure(500, error)).survey()["messages"], "consul join")
    };
    assert!(advises_join((&["consul-1"], "No cluster leader")));
    let relayed = "rpc error making call: No cluster leader";
    let others: [(&[&str], _); 3] = [(&["consul-1"], relayed), (&["consul-1"], "EOF"), (&SERVERS, "No cluster leader")];
    assert_eq!(others.map(advises_join), [false; 3]);
}

#[test]
fn error_of_the_leader_is_quoted() {
    let said = |error: &str, elections: &[u64]| {
        let text = format!("agent.server: failed to establish leadership: error=\"{error}\"");
        let group = json!({ "text": text, "count": 9, "first_seconds": 40, "last_seconds": 1, "is_warning": false });
        let log = json!({ "failed": false, "groups": [group], "elections": elections });
        let refusing = answering(healthy(), &SERVERS, READ, &failure(500, "Not ready to serve consistent reads"));
        refusing.like("consul-3", "last_exit", &log).survey()["messages"].take()
    };
    let refused = "dial tcp 127.0.0.1:18277: connect: connection refused";
    assert!(has(&said(refused, &[])["requests_fail"], "18277"));
    let flapping = said(refused, &[1, 2, 3, 4]);
    assert!(has(&flapping["flapping"], "18277") && !has(&flapping, "disks"));
    assert!(!has(&said("leadership lost while committing log", &[1, 2, 3, 4]), "cannot take up"));
}

/// consul-1 follows, and has no vote.
fn without_vote() -> Recording {
    let demote = |answer: &mut Json| {
        answer["stdout"] = answer["stdout"].as_str().unwrap().replace("Voter ID:051c", "Nonvoter ID:051c").into();
    };
    SERVERS.iter().fold(healthy(), |all, host| all.change(host, "raft.sh", demote))
}

#[test]
fn blocked_gossip_is_no_catching_up() {
    let found = |state: &str| {
        let tried = printed(&json!({ state: ["10.66.0.11:8301"] }).to_string());
        without_vote().like("consul-3", "reach.sh 3 10.66.0.11:8301", &tried).survey()
    };
    let blocked = found("silent");
    assert!(
        has(&blocked["messages"]["partition"], "gossip port: 10.66.0.11:8301")
            && blocked["messages"]["catching_up"] == ""
    );
    assert_eq!(
        [&blocked["survey"]["joining"], &found("open")["survey"]["joining"]],
        [&json!([]), &json!(["consul-1"])]
    );
}

#[test]
fn failure_in_gossip_is_named() {
    let names_gossip = |status: u8| {
        let members = body(&json!([{ "Name": "consul-1", "Status": status }]));
        has(&without_vote().like("consul-3", "/v1/agent/members", &members).survey()["messages"], "gossip has consul-1")
    };
    assert_eq!([4, 1].map(names_gossip), [true, false]);
}

#[test]
fn id_under_another_name_is_named() {
    let id = healthy().survey()["each"]["consul-1"]["node_id"].take();
    let found = |name: &str| {
        let members = body(&json!([{ "Name": name, "Status": 3, "Tags": { "id": id } }]));
        without_vote().like("consul-3", "/v1/agent/members", &members).survey()
    };
    let renamed = found("old");
    let same = found("consul-1");
    assert!(has(&renamed["messages"]["settings"], "force-leave -prune old") && same["messages"]["settings"] == "");
    assert!(renamed["ways"].as_object().unwrap().values().all(|way| way["recommended"] == false));
}

#[test]
fn stalled_log_blames_no_disk() {
    let behind = |answer: &mut Json| {
        answer["stdout"] = answer["stdout"].as_str().unwrap().replace("_index = 12", "_index = 11").into();
    };
    let found = healthy().change("consul-1", "raft.sh", behind).like("consul-1", "lag.sh", &printed("")).survey();
    assert!(has(&found["messages"]["requests_hang"], "has not grown") && !has(&found["messages"], "disk there"));
}

#[test]
fn failed_verification_is_damage() {
    let logging =
        |line: &str| healthy().like("consul-2", "last_exit", &json!({ "failed": false, "errors": [line] })).survey();
    let found = logging("agent.server.raft.logstore.verifier: verification checksum FAILED: storage corruption");
    assert!(found["state"] == "degraded" && has(&found["messages"]["damaged"], "failed=consul-2 -p discard_data=true"));
    assert_eq!(logging("verification checksum skipped as we don't have all logs in range")["state"], "healthy");
}

#[test]
fn each_way_asks_for_its_rights() {
    let denying = answering(secure(), &SERVERS, "acl/authorize", &body(&json!(vec![json!({ "Allow": false }); 64])));
    let lacks = |way, mut params: Json| {
        params["token"] = "secret".into();
        let found = denying.clone().ready_for_run().output(Some(way), params);
        found.refusals.iter().map(ToString::to_string).find(|refusal| refusal.contains("`token` lacks")).unwrap()
    };
    assert!(lacks("restart", json!({})).contains("refloat/canary/consul-3, agent:write on consul-1"));
    assert!(!lacks("restart", json!({ "recovery_token": "other" })).contains("agent:write"));
    assert!(lacks("remove", json!({ "canary_key": "/app" })).contains("key:read on app:"));
    assert!(lacks("force", json!({})).contains("key:write on refloat/canary, "));
    let deregister = lacks("settings", json!({ "will_write": true, "agents": ["consul-2"] }));
    assert!(deregister.contains("lacks agent:read on consul-2, node:write on consul-2:"), "{deregister}");
}

#[test]
fn limit_of_a_request_follows_version_and_settings() {
    let seconds = |version: &str, values: Json| {
        let agent = body(&json!({ "Config": { "Version": version } }));
        let recording = answering(with_settings(healthy(), &SERVERS, &values), &SERVERS, "/v1/agent/self", &agent);
        let limits = recording.survey()["each"]["consul-1"]["snapshot_limits"].take();
        ["save", "restore"].map(|request| limits[request]["seconds"].as_u64())
    };
    assert_eq!(seconds("1.22.3", json!({})), [None, None]);
    assert_eq!(seconds("1.22.4+ent", json!({})), [Some(30), Some(30)]);
    assert_eq!(seconds("2.0.0", json!({ "read_timeout": "1m30s" })), [Some(900), Some(90)]);
    assert_eq!(seconds("1.22.4", json!({ "read_timeout": "1h", "write_timeout": "5m" })), [Some(300), Some(300)]);
}
