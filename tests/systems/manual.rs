//! Checks the manual against the systems: the diagnoses that it shows, and its list of causes.

use std::collections::BTreeSet;
use std::fs;
use std::path::{Path, PathBuf};

use refloat::project::{self, Survey};
use refloat::report::{TerminalStyle, diagnosis_text};
use refloat::template::{ReadError, Scope, ScopeBase, ScopeValue, Value};
use refloat::view::{CommandLine, DiagnosisView, Recommendation};
use serde_json::{Map, Value as Json, json};

use super::recording::Recording;

/// The system and the recording of the diagnosis on each page.
const SHOWN: [(&str, &str, &str); 6] = [
    ("docs/consul.md", "consul", "two-gone"),
    ("docs/diagnose.md", "consul", "crash-loop"),
    ("docs/etcd.md", "etcd", "lost"),
    ("docs/nomad.md", "nomad", "stopped"),
    ("docs/postgres-failover.md", "postgres", "stopped"),
    ("docs/vault.md", "vault", "lost"),
];
const PROMPT: &str = "$ refloat diagnose -i inventory.yaml\n";

fn path(page: &str) -> PathBuf {
    Path::new(env!("CARGO_MANIFEST_DIR")).join(page)
}

struct Names(Json);

impl Scope for Names {
    fn read(&self, _: ScopeBase<'_>, path: &[&str]) -> Result<ScopeValue, ReadError> {
        Ok(ScopeValue::new(Value::from_json(&self.0[path[0]]), 1))
    }
}

/// The survey of a system, and its outputs for a recording.
pub fn surveyed(system: &str, recording: &Recording) -> (Survey, Value) {
    refloat::register();
    let survey = project::surveys(project::area(system)).0.swap_remove(0);
    let cluster = recording.survey();
    let scope = Names(json!({ "outputs": { "cluster": cluster }, "targets": { "servers": [] } }));
    let outputs = survey.listed.book.iter().flat_map(|book| &book.outputs);
    let outputs: Map<_, _> = outputs.map(|(name, it)| (name.clone(), it.eval(&scope).expect(name).to_json())).collect();
    (survey, Value::from_json(&outputs.into()))
}

pub fn recommendations(survey: &Survey, found: &Value) -> Vec<Recommendation> {
    let mut proposals: Vec<_> = survey.proposals.iter().map(|(it, at)| (&it.book, &it.book.diagnose[*at])).collect();
    proposals.sort_by_key(|(book, proposal)| (proposal.rank, &book.name.value));
    let fitting = proposals.into_iter().filter_map(|(book, proposal)| {
        let proposed = proposal.evaluate(found, book, &[]).unwrap()?;
        let run = CommandLine::default().with(&["refloat", "run", &book.name.value]).with(&["-i", "inventory.yaml"]);
        Some(Recommendation {
            survey: survey.name.clone(),
            runbook: book.name.value.clone(),
            command: proposed.params.iter().fold(run, |run, (name, it)| run.with(&["-p", &format!("{name}={it}")])),
            params: proposed.params.into_iter().collect(),
            does: proposed.does,
            loses: proposed.loses,
            loses_hosts: proposed.loses_hosts,
            failed: None,
        })
    });
    fitting.collect()
}

/// `REFLOAT_WRITE=1` writes them.
#[test]
fn diagnoses_are_real() {
    for (page, system, recording) in SHOWN {
        let (survey, found) = surveyed(system, &Recording::of(system, recording));
        let view = DiagnosisView::new(vec![survey.findings(&found, None)], vec![], recommendations(&survey, &found));
        let screen = diagnosis_text(&view, TerminalStyle { width: 80, ..TerminalStyle::PLAIN });
        let text = fs::read_to_string(path(page)).unwrap();
        let (before, rest) = text.split_once(PROMPT).expect(page);
        let (shown, after) = rest.split_once("```").expect(page);
        if std::env::var_os("REFLOAT_WRITE").is_some() {
            fs::write(path(page), [before, PROMPT, &screen, "```", after].concat()).unwrap();
        } else {
            assert_eq!(shown, screen, "{page}; to write it: REFLOAT_WRITE=1 cargo test --test all diagnoses_are_real");
        }
    }
}

#[test]
fn causes_are_listed() {
    let mut codes = BTreeSet::new();
    for (_, system, recording) in SHOWN {
        codes.extend(
            surveyed(system, &Recording::of(system, recording)).1.to_json()["causes"]
                .as_object()
                .unwrap()
                .keys()
                .cloned(),
        );
    }
    let page = fs::read_to_string(path("docs/causes.md")).unwrap();
    let cells = page.lines().filter_map(|row| row.strip_prefix('|')?.split('|').next());
    let listed: BTreeSet<_> = cells.flat_map(|cell| cell.split('`').skip(1).step_by(2)).map(str::to_owned).collect();
    let differing: Vec<_> = codes.symmetric_difference(&listed).collect();
    assert!(differing.is_empty(), "docs/causes.md and the surveys differ in {differing:?}");
}
