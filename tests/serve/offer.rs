//! The built-in runbooks beside a folder `runbooks`: which are offered, which start, and the warnings about them.

use std::collections::BTreeSet;
use std::fs;
use std::os::unix::fs::{PermissionsExt as _, symlink};
use std::sync::Arc;

use refloat::base::clock::{Clock as _, SystemClock};
use refloat::base::health::{Health, area};
use refloat::base::ids::RunId;
use refloat::base::secret::Redactor;
use refloat::journal::{Journal, SurveyReading};
use serde_json::{Value, json};

use super::api::{QUICK, metrics, runbook};
use super::pages::{page, send};
use super::server::{Response, Server, Team};
use crate::support::until;

const FORCE: &str = "consul/quorum-loss";
const RULE: &str = "approvals: [ { areas: [ consul ] } ]";
const NAMED: &str = "runbooks: [ runbooks, consul ]";
const HOOK: &str = "hooks: { puppet: { around: consul/quorum-loss, pause: puppet/disable, lift: puppet/enable } }\n";

/// A team with three more hosts in this group. They are down.
fn with_group(group: &str, settings: &str) -> Team {
    let team = Team::new(&format!("{settings}\n"));
    let inventory =
        team.read("inventory.yaml").replace("groups: { ", &format!("groups: {{ {group}: {{ hosts: 'node-*' }}, "));
    team.write("web.yaml", &team.read("inventory.yaml"));
    team.write(
        "inventory.yaml",
        &format!("{inventory}  'node-[1:3]': {{ connect: {{ via: exec, command: ['false', '{{{{n}}}}'] }} }}\n"),
    );
    team
}

fn with_consul(settings: &str) -> Team {
    with_group("consul_servers", settings)
}

fn add_hook(team: &Team) {
    for name in ["puppet/disable", "puppet/enable"] {
        let steps = "steps: [ { id: do, hosts: hosts, run: 'true', undo: again } ]";
        let text = format!("runbook: {name}\nrisk: reversible\nparams: {{ hosts: {{ type: hosts }} }}\n{steps}\n");
        team.write(&format!("runbooks/{name}.yaml"), &text);
    }
    team.write("refloat.yaml", HOOK);
}

fn offers(server: &Server, runbook: &str) -> bool {
    server.get("ada", &format!("/runbooks/{runbook}")).status == 200
}

/// Plans the forced quorum, and asks for its start.
fn force(server: &Server, inventory: &str) -> Response {
    let subject = json!({ "runbook": FORCE, "inventory": inventory, "params": { "lost": "node-2,node-3" } });
    let plan = server.post("ruth", "/plans", &subject).json();
    server.post("ruth", "/runs", &json!({ "subject": subject, "plan": plan["plan"] }))
}

fn ended(server: &Server, job: &Value) -> Value {
    server.wait_for(&format!("/jobs/{}", job["id"].as_str().expect("an ID")), |job| job["state"] == "ended")
}

fn areas<'a>(names: impl IntoIterator<Item = &'a Value>) -> Vec<&'a str> {
    let areas: BTreeSet<&str> = names.into_iter().filter_map(Value::as_str).map(area).collect();
    areas.into_iter().collect()
}

fn list(value: &Value) -> &[Value] {
    value.as_array().unwrap_or_else(|| panic!("no list: {value}"))
}

/// The warnings of `refloat validate`, each as code, message and help.
fn warnings(team: &Team) -> Vec<String> {
    let printed: Value = serde_json::from_str(&team.ends(0, "validate --output json").out).expect("JSON");
    let codes = ["escapes-approval", "needs-approval-rule", "no-recovery"];
    let all =
        list(&printed["diagnostics"]["diagnostics"]).iter().filter(|one| codes.iter().any(|code| one["code"] == *code));
    all.map(|one| ["code", "message", "help"].map(|key| one[key].as_str().unwrap_or_default()).join(": ")).collect()
}

#[track_caller]
fn assert_warns(team: &Team, expected: &[&str]) {
    let found = warnings(team);
    let fits = found.len() == expected.len() && found.iter().zip(expected).all(|(one, words)| one.contains(words));
    assert!(fits, "expected {expected:#?}, found {found:#?}");
}

#[test]
fn only_systems_of_an_inventory_are_listed_and_checked() {
    let team = with_consul("inventories: { production: inventory.yaml, web: web.yaml }");
    runbook(&team, "consul/rolling-restart", QUICK);
    let server = team.serve(&[]);
    assert!(offers(&server, FORCE) && !offers(&server, "vault/unseal") && !offers(&server, "examples/peers-json"));
    assert_eq!(
        server.get("ada", "/runbooks/consul/rolling-restart").json()["view"]["title"],
        Value::Null,
        "the team's own"
    );

    let board = server.get("vera", "/board").json();
    let rows = |on: &'static str| {
        list(&board["rows"]).iter().filter(move |row| row["inventory"] == on).map(|row| &row["runbook"])
    };
    assert_eq!(rows("web").collect::<Vec<_>>(), ["consul/rolling-restart", "db/health", "web/restart"]);
    assert!(rows("production").any(|name| name == FORCE), "{board}");
    assert_eq!(list(&board["clusters"]).iter().map(|one| &one["inventory"]).collect::<Vec<_>>(), ["production"]);
    let gauges = metrics(&server, "vera");
    assert!(!gauges.contains("vault") && !gauges.contains("consul/single-server"), "{gauges}");

    let checked = server.post("chris", "/checks", &json!({ "inventory": "web" })).json();
    assert_eq!(checked["work"]["runbooks"], json!(["consul/rolling-restart", "db/health", "web/restart"]));
    let alert = json!({ "alerts": [{ "labels": { "refloat_area": "consul" } }] });
    let jobs = server.post("chris", "/alerts", &alert).json();
    let [production, web] = [0, 1].map(|at| list(&jobs["jobs"][at]["work"]["runbooks"]));
    assert!(production.contains(&json!(FORCE)) && production.contains(&json!("consul/rolling-restart")), "{jobs}");
    assert_eq!(web, ["consul/rolling-restart"]);
}

#[test]
fn schedules_keep_to_what_the_inventory_has() {
    let schedule = "schedules: { often: { cron: '@every 1s', check: all, drill: all } }";
    let team = with_consul(&format!("inventories: {{ production: inventory.yaml, web: web.yaml }}\n{schedule}"));
    let server = team.serve(&[]);
    let open = server.wait_for("/jobs", |open| list(&open["jobs"]).len() >= 2);
    for job in list(&open["jobs"]) {
        let expected = if job["work"]["inventory"] == "web" { &["db", "web"][..] } else { &["consul", "db", "web"] };
        assert_eq!(job["work"]["kind"], "check", "{job}");
        assert_eq!(areas(list(&job["work"]["runbooks"])), expected);
    }
}

/// Nobody can give a built-in runbook a `rehearse`, so its nightly check would stay red.
#[test]
fn no_built_in_runbook_of_a_system_lacks_a_param() {
    refloat::register();
    let lacking =
        refloat::project::built_in().filter(|one| !refloat::project::is_example(&one.file) && one.lacks_param(&[]));
    assert_eq!(lacking.map(|one| one.name()).collect::<Vec<_>>(), [""; 0]);
}

#[test]
fn destructive_built_in_runbook_starts_only_with_a_line() {
    let team = with_consul("");
    let server = team.serve(&[]);
    let settings = team.read("serve.yaml");
    for line in [RULE, NAMED] {
        force(&server, "default").refused(403, line);
        assert!(page(&server, "ruth", &format!("/runbooks/{FORCE}")).contains(line));
        assert_warns(&team, &[line]);
        until("the log has it", || server.output().contains(line));
    }
    let form = format!("runbook={FORCE}&param.lost=node-2,node-3");
    let plan = send(&server, "ruth", "POST", "/plans", &form).body;
    assert!(plan.contains(RULE) && !plan.contains("Start the run"), "{plan}");
    send(&server, "ruth", "POST", "/runs", &format!("{form}&plan=any")).refused(403, "does not start on default");
    assert!(!page(&server, "ruth", "/runbooks/consul/rolling-restart").contains(RULE), "it can be undone");
    assert!(page(&server, "ruth", "/").contains(RULE) && !page(&server, "vera", "/").contains(RULE));

    for (line, status) in [(RULE, 200), ("", 403), (NAMED, 200)] {
        team.write("serve.yaml", &format!("{settings}{line}\n"));
        until(line, || page(&server, "ruth", &format!("/runbooks/{FORCE}")).contains(RULE) == line.is_empty());
        assert_eq!(force(&server, "default").status, status, "{line}");
        assert_eq!(warnings(&team).is_empty(), !line.is_empty());
    }
}

#[test]
fn page_of_a_recovery_has_its_procedure() {
    let team = with_consul("");
    let shown = page(&team.serve(&[]), "vera", &format!("/runbooks/{FORCE}"));
    let mut rest = shown.split_once("id=\"procedure\"").expect("the section").1;
    for words in [
        "kill it if it still runs after 200ms",
        "What leaves the hosts",
        "into the journal, as before.tar.gz",
        "Data could be lost",
        "When an unreachable host returns",
        "consul operator raft remove-peer",
    ] {
        rest = rest.split_once(words).unwrap_or_else(|| panic!("no `{words}` in its place: {shown}")).1;
    }
}

#[tokio::test]
async fn restricted_recovery_is_recommended() {
    // so that no newer reading comes
    let team = with_consul("watch: { trouble: 1h, for: 0s }");
    let clock = Arc::new(SystemClock::default());
    let sources = [team.path("inventory.yaml").display().to_string()];
    let mut reading = SurveyReading::failed(&sources, "consul/survey", "", clock.now());
    let recovery = json!({ "runbook": FORCE, "params": {}, "does": "Force the quorum", "loses": null });
    reading.found.state = Health::Outage;
    reading.found.recoveries.push(serde_json::from_value(recovery).expect("a recovery"));
    let journal = Journal::open(&team.path("state"), clock, Redactor::default()).expect("a journal");
    journal.add_reading(reading).await.expect("stored");
    let server = team.serve(&[]);
    let shown = page(&server, "ruth", "/");
    let words = ["Force the quorum", "Open consul/quorum-loss", "Starting it needs a line in serve.yaml"];
    assert!(words.iter().all(|words| shown.contains(words)) && !shown.contains("Start consul/"), "{shown}");
}

#[test]
fn rule_opens_only_its_own_areas_and_inventories() {
    let rules = "approvals: [ { areas: [ consul ], inventories: [ production ] }, { areas: [ web ] } ]";
    let team = with_consul(&format!("inventories: {{ production: inventory.yaml, staging: staging.yaml }}\n{rules}"));
    team.write("staging.yaml", &team.read("inventory.yaml"));
    let server = team.serve(&[]);
    force(&server, "staging").refused(403, "add `{ areas: [ consul ] }` to `approvals`");
    let run = ended(&server, &force(&server, "production").json())["runs"][0].take();
    let events = server.get("vera", &format!("/runs/{}/events", run.as_str().expect("an ID"))).body;
    assert!(events.contains(r#""approvers":1"#), "{events}");
    assert_warns(&team, &["of consul on staging:"]);
}

#[test]
fn line_keeps_libraries_and_other_systems() {
    let team = with_consul("");
    team.write(
        "inventory.yaml",
        &team.read("inventory.yaml").replace("groups: { ", "groups: { etcd: { hosts: web-1 }, "),
    );
    team.write("refloat.yaml", "libraries: our library\n");
    team.write(
        "our library/runbooks/common/note.yaml",
        "runbook: common/note\nrisk: read-only\nsteps: [ { note: a } ]\n",
    );
    let line = r#"runbooks: [ runbooks, "our library/runbooks", consul, etcd ]"#;
    assert_warns(&team, &[line]);
    team.write("serve.yaml", &format!("{}{line}\n", team.read("serve.yaml")));
    let server = team.serve(&[]);
    assert!(["common/note", "web/restart", "etcd/survey", FORCE].iter().all(|name| offers(&server, name)));
}

#[test]
fn restriction_stops_a_queued_job_but_no_run_of_the_server() {
    let team = with_consul(NAMED);
    let server = team.serve(&[]);
    let job = ended(&server, &force(&server, "default").json());
    server.wait_for("/jobs", |open| open["jobs"] == json!([]));
    drop(server);
    let queued = queue_again(&team, &job);
    team.write("serve.yaml", &team.read("serve.yaml").replace(NAMED, ""));

    let server = team.serve(&[]);
    let refused = ended(&server, &queued);
    assert!(refused["error"].to_string().contains(RULE) && refused["runs"] == json!([]), "{refused}");
    let resume =
        |run: &Value| server.post("ruth", &format!("/runs/{}/resume", run.as_str().expect("an ID")), &json!({}));
    let resumed = ended(&server, &resume(&job["runs"][0]).json());
    assert_eq!((&resumed["runs"], &resumed["error"]), (&job["runs"], &Value::Null));

    team.ends(6, &format!("run {FORCE} -i inventory.yaml -p lost=node-2,node-3"));
    let runs = server.get("vera", "/runs").json();
    let typed = list(&runs["runs"]).iter().find(|run| run["operator"] == "olga").unwrap_or_else(|| panic!("{runs}"));
    resume(&typed["run"]).refused(409, "began at a terminal and has changed nothing");
}

/// Stores a copy of a job that has ended, as if the server had stopped right after accepting it.
fn queue_again(team: &Team, job: &Value) -> Value {
    tokio::runtime::Runtime::new().expect("a runtime").block_on(async {
        let clock = Arc::new(SystemClock::default());
        let journal = Journal::open(&team.path("state"), clock, Redactor::default()).expect("a journal");
        let old = job["id"].as_str().expect("an ID");
        let new = RunId::generate().to_string();
        let kinds = [journal.kinds("open job").await.expect("read"), journal.kinds("ended job").await.expect("read")];
        for kind in kinds.concat() {
            let Some(mut record) = journal.get(&kind, old).await.expect("read") else { continue };
            for (key, value) in
                [("id", json!(new)), ("state", json!("queued")), ("runs", json!([])), ("exit", Value::Null)]
            {
                record["job"][key] = value;
            }
            (record["run"], record["holder"]) = (Value::Null, json!(""));
            journal.put(&kind.replace("ended job", "open job"), &new, &record).await.expect("stored");
        }
        json!({ "id": new })
    })
}

#[test]
fn unreadable_inventory_rules_nothing_out_and_adds_no_check() {
    let team = with_consul("inventories: { default: hosts.sh }");
    team.write("hosts.sh", "#!/bin/sh\nexit 1\n");
    fs::set_permissions(team.path("hosts.sh"), fs::Permissions::from_mode(0o755)).expect("set");
    assert!(team.ends(0, "validate").out.contains("not compared with the inventory default"));
    let server = team.serve(&[]);
    let board = server.wait_for("/board", |board| board["alarms"][0]["kind"] == "inventory");
    assert!(offers(&server, FORCE) && offers(&server, "vault/unseal"));
    assert_eq!(areas(list(&board["rows"]).iter().map(|row| &row["runbook"])), ["db", "web"]);
    assert_eq!(
        server.post("chris", "/checks", &json!({})).json()["work"]["runbooks"],
        json!(["db/health", "web/restart"])
    );

    team.write(
        "hosts.sh",
        "#!/bin/sh\necho '{\"consul_servers\": [\"node-1\", \"node-2\"], \"_meta\": {\"hostvars\": {}}}'\n",
    );
    server.wait_for("/board", |board| board["clusters"][0]["survey"] == "consul/survey");
    assert!(offers(&server, FORCE) && !offers(&server, "vault/unseal"));
}

#[test]
fn cluster_keeps_its_recoveries_without_its_inventory() {
    let team = with_consul("watch: { healthy: 1h }");
    team.serve(&[]).wait_for("/board", |board| board["clusters"][0]["found"].is_object());
    for inventory in ["hosts: [", &team.read("web.yaml")] {
        team.write("inventory.yaml", inventory);
        let server = team.serve(&[]);
        server.wait_for("/board", |board| board["clusters"][0]["runbooks"].to_string().contains(FORCE));
    }
}

#[test]
fn group_of_another_name_gets_the_runbooks_but_no_check() {
    let named = with_group("consul_instances", "");
    let hooked = with_group("core", "");
    add_hook(&hooked);
    for (team, group) in [(named, "consul_instances"), (hooked, "core")] {
        let server = team.serve(&[]);
        let subject = json!({ "runbook": FORCE, "params": { "servers": group, "lost": "node-2,node-3" } });
        server.post("ruth", "/plans", &subject).json();
        let board = server.get("vera", "/board").json();
        assert!(!board["rows"].to_string().contains("consul/") && !offers(&server, "vault/unseal"), "{board}");
        assert!(!page(&server, "vera", "/").contains("puppet/disable"), "a hook is checked with its recoveries");
    }
}

#[test]
fn runbook_that_escapes_a_rule_is_a_warning() {
    let team = with_consul(RULE);
    let write = |risk: &str, head: &str, steps: &str| {
        team.write("runbooks/ops/wipe.yaml", &format!("runbook: ops/wipe\nrisk: {risk}\n{head}\nsteps: [ {steps} ]\n"));
    };
    let wipe = |hosts: &str| format!("{{ id: wipe, hosts: {hosts}, run: 'true', undo: none }}");
    let words = "one person can start the destructive runbook ops/wipe on hosts of default that `approvals` protects";
    let gate = "{ id: sure, confirm: { message: Sure?, approvers: 1 } }";
    let pick = |from: &str| format!("{{ pick: {{ one: {{ from: {from}, lowest: host.name }} }} }}, {}", wipe("one"));
    let flag = "params: { ask: { type: bool, default: false } }";
    let all = Some("node-1, node-2, node-3");
    let when = "when: params.ask";
    let first = wipe("node-1");
    let part = "runbook: ops/clear\nrisk: reversible\nparams: { them: { type: hosts } }";
    team.write("runbooks/ops/clear.yaml", &format!("{part}\nsteps: [ {} ]\n", wipe("them")));
    let uses = |hosts: &str| format!("{{ use: {{ runbook: ops/clear, params: {{ them: {hosts} }} }} }}");
    for (risk, head, steps, hosts) in [
        ("destructive", "", pick("web"), None),
        ("destructive", "", pick("consul_servers"), all),
        ("destructive", "params: { many: { type: hosts, default: web } }", wipe("many"), all),
        ("destructive", "params: { many: { type: hosts, default: web, of: web } }", wipe("many"), None),
        ("destructive", "", uses("web"), None),
        ("destructive", "params: { many: { type: hosts, default: web } }", uses("many"), all),
        ("destructive", "", format!("{first}, {gate}"), Some("node-1")),
        ("destructive", flag, format!("{}, {first}", gate.replace("id: sure", when)), Some("node-1")),
        ("destructive", flag, format!("{{ {when}, steps: [ {gate} ] }}, {first}"), Some("node-1")),
        ("destructive", flag, format!("{{ {when}, steps: [ {gate}, {first} ] }}"), None),
        ("destructive", "", wipe("web"), None),
        ("reversible", "", wipe("node-1"), None),
        ("destructive   # refloat: allow(escapes-approval) it only clears a cache", "", wipe("node-1"), None),
        ("destructive", "", format!("{gate}, {}", wipe("node-1")), None),
        ("destructive", "params: { one: { type: host, of: web } }", wipe("one"), None),
        ("destructive", "params: { one: { type: host } }", wipe("one"), Some("node-1, node-2, node-3")),
        ("destructive", "params: { one: { type: host, optional: true } }", wipe("one"), Some("node-1, node-2, node-3")),
        ("destructive", "", wipe("node-2"), Some("node-2")),
    ] {
        write(risk, head, &steps);
        let expected = hosts.map(|hosts| format!("{words}: {hosts}: add `{{ areas: [ ops ] }}`"));
        assert_warns(&team, Vec::from_iter(expected.as_deref()).as_slice());
    }
    let server = team.serve(&[]);
    until("the warning", || server.output().contains(words));
}

#[test]
fn dangling_link_keeps_the_restriction() {
    let team = with_consul("");
    fs::remove_dir_all(team.path("runbooks")).expect("removed");
    team.write("serve.yaml", &team.read("serve.yaml").replace(", areas: [db]", ""));
    for link in ["runbooks", "runbooks/web"] {
        symlink("gone", team.path(link)).expect("linked");
        let server = team.serve(&[]);
        let words = format!("read the folder {link}:");
        force(&server, "default").refused(403, RULE);
        assert!(page(&server, "ruth", "/").contains(&words));
        assert!(team.refloat(&["validate"]).all().contains(&words));
        fs::remove_file(team.path(link)).expect("removed");
        fs::create_dir(team.path(link)).expect("created");
    }
}

#[test]
fn named_example_and_neighbour_escape_a_rule() {
    let team = with_consul(&format!("{RULE}\nrunbooks: [ runbooks, consul, nomad, vault, examples/peers-json ]"));
    let groups = "groups: { nomad_servers: { hosts: 'node-*' }, vault_servers: { hosts: 'web-*' }, ";
    team.write("inventory.yaml", &team.read("inventory.yaml").replace("groups: { ", groups));
    assert_warns(&team, &["the destructive runbooks of nomad", "the destructive runbooks of examples"]);
}

#[test]
fn watched_or_hooked_system_without_a_recovery_is_a_warning() {
    let words = "the server has no recovery for consul on default";
    let team = with_consul("runbooks: [ runbooks ]");
    let settings = team.read("serve.yaml");
    assert_warns(&team, &[]);
    team.write("serve.yaml", &format!("{settings}watch: {{ healthy: 5m }}  # refloat: allow(no-recovery) not ours\n"));
    assert_warns(&team, &[]);
    team.write("serve.yaml", &format!("{settings}watch: {{ healthy: 5m }}\n"));
    assert_warns(&team, &[words]);
    let server = team.serve(&[]);
    until("the warning", || server.output().contains(words));
    assert!(!offers(&server, FORCE), "the settings keep their meaning");

    team.write("serve.yaml", &settings);
    add_hook(&team);
    assert_warns(&team, &[words]);
    let unusual = with_group("consul_instances", &format!("{RULE}\nwatch: {{ healthy: 5m }}"));
    assert_warns(
        &unusual,
        &["no recovery of consul applies to default, which seems to have it: no group consul_servers"],
    );
}

#[test]
fn folder_with_only_an_inventory_is_valid() {
    let team = Team::bare();
    fs::remove_dir_all(team.path("runbooks")).expect("removed");
    assert_eq!(team.ends(0, "validate").out, "inventory.yaml: valid\n");
    team.write("refloat.yaml", "notify:\n  team: { slack: { url: { file: slack.url } } }\n");
    assert_eq!(team.ends(0, "validate").out, "refloat.yaml: valid\ninventory.yaml: valid\n");
    team.write("inventory.yaml", &team.read("inventory.yaml").replace("groups", "gruops"));
    assert!(team.ends(3, "validate").err.contains("gruops"));
}
