//! Gives each recommendation to the inspection of its own runbook.

use refloat::view::Recommendation;
use serde_json::{Value as Json, json};

use super::manual::{recommendations, surveyed};
use super::recording::Recording;

/// The outputs of a runbook's first inspection.
fn inspected(advice: &Recommendation, recording: &Recording) -> Json {
    let value = |text: &str| {
        text.parse::<bool>().map_or_else(|_| text.split([',', ':']).filter(|it| !it.is_empty()).collect(), Json::from)
    };
    let mut params: Json = advice.params.iter().map(|(name, text)| (name.clone(), value(text))).collect();
    let book = super::causes::runbook(&format!("{}.yaml", advice.runbook));
    let inspect = book["steps"].as_array().unwrap().iter().find_map(|step| step.get("inspect")).unwrap();
    for (name, text) in inspect["params"].as_object().into_iter().flatten() {
        let target = text.as_str().and_then(|text| text.strip_prefix("{{targets.")?.strip_suffix("}}"));
        params[name] = target.map_or(Json::Null, |target| params[target].clone());
    }
    recording.inspect(inspect["require"].as_str(), params)
}

#[test]
fn runbooks_accept_their_recommendation() {
    let mut refused = Vec::new();
    let mut tried = std::collections::BTreeSet::new();
    for (system, name) in Recording::all() {
        let whole = Recording::of(&system, &name).ready_for_run();
        let with_silent_host = whole.hosts().into_iter().map(|host| whole.clone().silent(&host));
        for recording in with_silent_host.chain([whole.clone()]) {
            let (survey, found) = surveyed(&system, &recording);
            if found.to_json()["state"] == "healthy" {
                assert!(recommendations(&survey, &found).is_empty(), "{system}-{name}");
            }
            for advice in recommendations(&survey, &found) {
                let run = inspected(&advice, &recording);
                let against = [&run["refusal"], &run["needless"], &run["forced"]["needless"]]
                    .map(|it| it.as_str().unwrap_or_default());
                if !against.concat().is_empty() {
                    refused.push(format!("{system}-{name}: {} {:?}: {against:?}", advice.runbook, advice.params));
                }
                tried.insert(advice.runbook);
            }
        }
    }
    assert!(refused.is_empty(), "{refused:#?}");
    assert!(tried.len() >= 8, "{tried:?}");
}

#[test]
fn validate_names_unknown_output() {
    let folder = tempfile::tempdir().unwrap();
    let said = |output: &str| {
        let file = folder.path().join("one.yaml");
        let read = json!({ "id": "cluster", "inspect": { "system": "consul" } });
        let steps = [read, json!({ "id": "say", "hosts": "servers", "note": format!("{{{{outputs.{output}}}}}") })];
        let book = json!({ "runbook": "one", "risk": "read-only", "targets": { "servers": "all" }, "steps": steps });
        std::fs::write(&file, book.to_string()).unwrap();
        let ended =
            std::process::Command::new(crate::support::TestEnv::bin()).arg("validate").arg(&file).output().unwrap();
        (ended.status.success(), String::from_utf8([ended.stdout, ended.stderr].concat()).unwrap())
    };
    for known in [
        "cluster.forced.peers",
        "cluster.force.from_snapshot.index",
        "cluster.survey.best",
        "cluster.messages.crash",
        "server.reading.log.floor",
    ] {
        let (is_valid, text) = said(known);
        assert!(is_valid, "{text}");
    }
    for unknown in ["cluster.forced.nope", "cluster.survey.nope", "cluster.targets.nope", "server.reading.log.nope"] {
        let (is_valid, text) = said(unknown);
        assert!(!is_valid && text.contains("`nope`"), "{text}");
    }
}
