//! `refloat report --incident`.

use std::sync::Arc;

use refloat::base::clock::{SystemClock, Timestamp};
use refloat::base::health::Health::{self, Degraded, Healthy, Outage, Unknown};
use refloat::base::secret::Redactor;
use refloat::journal::{Journal, ListFilter, PastDiagnosis, SurveyReading, places};
use refloat::report::incident::{Incident, IncidentEntry};
use serde_json::{Value, json};

use crate::support::TestEnv;
use crate::support::diagnosis::{found, lose, write_runbooks};
use crate::support::history::json;

const START: &str = "run web/start -i i.yaml -p stopped=web-1";

fn env() -> TestEnv {
    let env = TestEnv::with_runbook("");
    let hosts = "inventory: shop\nhosts: { web-1: { connect: { via: local } }, web-2: { connect: { via: exec, command: [env] } } }\ngroups: { web: { hosts: 'web-*' } }\n";
    env.write("i.yaml", hosts);
    env.write("other.yaml", hosts);
    write_runbooks(&env);
    env
}

fn states(incident: &Value) -> Vec<&str> {
    incident["timeline"].as_array().unwrap().iter().map(|event| event["state"].as_str().unwrap()).collect()
}

#[test]
fn has_what_belongs_together() {
    let env = env();
    env.ends(0, START);
    lose(&env, &["web-2"]);
    env.ends(1, "diagnose -i i.yaml");
    env.ends(1, "diagnose -i i.yaml");
    env.ends(0, &START.replace("i.yaml", "other.yaml"));
    env.ends(0, START);
    env.ends(1, "diagnose -i i.yaml");
    env.ends(0, "report --incident").is(0, "web has not been seen working");
    found(&env, &json!({}));
    // it ends with a diagnosis
    env.ends(0, START);
    env.ends(0, START);
    assert_eq!(states(&json(&env, 0, "report --incident")), ["started", "recovered", "healthy"]);
    let incident = json(&env, 0, "report @3 --incident");
    assert_eq!(states(&incident), ["outage", "started", "recovered", "outage", "started", "recovered", "healthy"]);
    let outages: Vec<_> = (0..2).flat_map(|n| ["found", "over"].map(|key| &incident["outages"][n][key])).collect();
    assert_eq!(outages, [0, 2, 3, 5].map(|n| &incident["timeline"][n]["at"]));
    assert_eq!(json(&env, 0, "report @2 --incident"), incident);
    env.ends(0, "report @5 --incident").is(0, "the time without service is not known");
}

#[test]
fn recovery_without_a_diagnosis_begins_an_incident() {
    let env = env();
    found(&env, &json!({ "state": "degraded", "summary": "One is missing." }));
    env.ends(0, START);
    let incident = json(&env, 0, "report --incident");
    assert_eq!(states(&incident), ["started", "recovered", "degraded"]);
    assert_eq!(json(&env, 0, "report @1 --incident"), incident);
    env.ends(0, "report --incident").is(0, "found its symptom");
}

#[test]
fn symptom_without_a_survey_is_an_incident_until_it_is_gone() {
    let env = env();
    let at = |file: &str| env.path(file).display().to_string();
    let book = |name: &str, steps: &str| {
        env.write(&format!("runbooks/{name}.yaml"), &format!("runbook: {name}\nrisk: reversible\nsteps: [{steps}]\n"));
    };
    let step = |command: String| format!("{{ id: do, hosts: web-1, run: {command}, undo: none }}");
    let symptom = format!("{{ id: full, hosts: web-1, symptom: {{ path: {} }} }}", at("full"));
    book("disk/trim", &format!("{symptom}, {}", step(format!("rm {} && rm {}", at("junk"), at("full")))));
    book("web/deploy", &step("echo".to_owned()));
    let run = |name: &str| env.refloat(&["run", name, "-i", "i.yaml"]);
    env.write("full", "");
    run("disk/trim");
    env.write("junk", "");
    for name in ["disk/trim", "web/deploy", "disk/trim"] {
        run(name);
    }
    let incident = json(&env, 0, "report --incident");
    assert_eq!(states(&incident), ["started", "failed", "started", "recovered"]);
    assert_eq!(states(&json(&env, 0, "report @1 --incident")), ["started", "refused"]);
}

#[test]
fn run_with_other_params_ends_no_incident() {
    let env = env();
    let sick = format!("{}-{{{{params.name}}}}", env.path("sick").display());
    let head = "runbook: disk/trim\nrisk: reversible\nparams: { name: { type: string } }\ndefaults: { hosts: web-1 }";
    let mend = format!("test -e {} || rm {sick}", env.path("stuck").display());
    let steps = format!("{{ clears_within: 0s, symptom: {{ path: '{sick}' }} }}, {{ run: '{mend}', undo: none }}");
    env.write("runbooks/disk/trim.yaml", &format!("{head}\nsteps: [ {steps} ]\n"));
    let run = |name: &str| env.refloat(&["run", "disk/trim", "-i", "i.yaml", "-p", &format!("name={name}")]);
    env.write("sick-a", "");
    env.write("stuck", "");
    run("a");
    run("b");
    std::fs::remove_file(env.path("stuck")).unwrap();
    run("a");
    let incident = json(&env, 0, "report --incident");
    assert_eq!(states(&incident), ["started", "symptom remains", "started", "refused", "started", "recovered"]);
}

#[test]
fn a_check_counts_as_a_diagnosis() {
    let env = env();
    lose(&env, &["web-2"]);
    env.refloat(&["check", "web", "-i", "i.yaml"]);
    env.ends(0, START);
    assert_eq!(states(&json(&env, 0, "report --incident")), ["outage", "started", "recovered", "outage"]);
}

#[tokio::test]
async fn slow_reading_keeps_the_run_in_its_incident() {
    let env = env();
    env.ends(0, START);
    let journal = Journal::open(&env.path("state"), Arc::new(SystemClock::default()), Redactor::default()).unwrap();
    let run = journal.list(&ListFilter::default()).await.unwrap().remove(0);
    // both began before the run, and end now
    for (millis_before, state) in [(9000, Outage), (1, Healthy)] {
        let mut reading =
            SurveyReading::failed(&run.inventory, "web/survey", "", Timestamp(run.opened.0 - millis_before));
        reading.found.state = state;
        journal.add_reading(reading).await.unwrap();
    }
    let incident = json(&env, 0, &format!("report {} --incident", run.run));
    assert_eq!(states(&incident), ["outage", "started", "recovered", "healthy"]);
    assert_eq!(incident["outages"][0]["over"], incident["timeline"][2]["at"]);
}

#[test]
fn text_of_a_survey_stays_text() {
    let env = env();
    found(&env, &json!({ "state": "outage", "summary": "<b>\u{1b}[2J", "causes": { "login": "hunter22" } }));
    env.ends(1, "diagnose -i i.yaml -p token=hunter22");
    for (format, words) in [("text", "<b>"), ("markdown", "b"), ("html", "&lt;b&gt;")] {
        let report = env.ends(0, &format!("report --incident --format {format}")).out;
        assert!(report.contains(words) && !report.contains('\u{1b}') && !report.contains("hunter22"), "{report}");
        assert_eq!(report.contains("<b>"), format == "text", "{report}");
    }
}

const HOUR: i64 = 3_600_000;

/// The hours of the incident around the first of these diagnoses, and of the end of its first outage.
fn hours(all: &[(i64, &str, &str, Health)]) -> (Vec<i64>, Option<i64>) {
    let entry = |&(hour, inventories, host, state): &(i64, &str, &str, Health)| {
        let places = inventories.split(' ').flat_map(|one| places(&[one.to_owned()])).collect();
        let survey = "web/survey".to_owned();
        let summary = String::new();
        let hosts = vec![host.to_owned()];
        IncidentEntry::Diagnosis(PastDiagnosis {
            at: Timestamp(hour * HOUR),
            ended: None,
            survey,
            state,
            summary,
            causes: Vec::new(),
            places,
            hosts,
            before: None,
        })
    };
    let incident = Incident::around(&entry(&all[0]), all.iter().map(entry).collect());
    let hour = |entry: &IncidentEntry| if let IncidentEntry::Diagnosis(one) = entry { one.at.0 / HOUR } else { -1 };
    (incident.entries.iter().map(hour).collect(), incident.outages()[0].over.map(|at| at.0 / HOUR))
}

#[test]
fn only_its_own_cluster_ends_an_outage() {
    let others = [(0, "/i", "a", Outage), (1, "/i", "b", Healthy), (2, "/j", "a", Healthy), (3, "/i", "a", Unknown)];
    assert_eq!(hours(&others), (vec![0, 3], None));
    let saved = [(0, "ops@a,b", "a", Outage), (1, "b,a /i", "a", Degraded), (50, "/i", "a", Healthy)];
    assert_eq!(hours(&saved), (vec![0, 1, 50], Some(1)));
}

#[test]
fn outage_after_a_quiet_day_is_new() {
    assert_eq!(hours(&[(30, "/i", "a", Outage), (0, "/i", "a", Outage), (1, "/i", "a", Degraded)]), (vec![30], None));
}

#[test]
fn flapping_is_one_incident() {
    let env = env();
    for _ in 0..3 {
        lose(&env, &["web-2"]);
        env.ends(1, "diagnose -i i.yaml");
        found(&env, &json!({}));
        env.ends(0, "diagnose -i i.yaml");
    }
    assert_eq!(states(&json(&env, 0, "report --incident")), ["outage", "healthy"].repeat(3));
    let report = env.ends(0, "report --incident").out;
    assert!(report.contains("without service 3 times") && !report.contains("without service for"), "{report}");
    assert_eq!(hours(&[(2, "/i", "a", Outage), (0, "/i", "a", Outage), (1, "/i", "a", Healthy)]), (vec![2], None));
}
