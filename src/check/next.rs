//! Decides what a diagnosis offers at a terminal, and in which order. Pure.

use indexmap::IndexSet;

use refloat_base::health::Health;
use refloat_base::hooks::is_pause;
use refloat_view::{DiagnosisView, SurveyFindings};

/// A change that a person can start.
#[derive(Debug, PartialEq, Eq)]
pub enum OfferedChange {
    /// The open duties of a run on the hosts that are back.
    Duty { run: String, hosts: IndexSet<String> },
    /// A position in [`DiagnosisView::recoveries`].
    Recovery(usize),
}

/// Duties come first, since a host without its fence can do harm. Then each service's recoveries, the mildest first,
/// unless it waits for a service that is down. `away` are the hosts without a connection.
pub fn offers(view: &DiagnosisView, away: &[String]) -> Vec<OfferedChange> {
    let due: Vec<_> = view.duties.iter().filter(|duty| !away.contains(&duty.server) && !is_pause(&duty.step)).collect();
    let duties = due.chunk_by(|one, next| one.run == next.run).map(|duties| OfferedChange::Duty {
        run: duties[0].run.clone(),
        hosts: duties.iter().map(|duty| duty.host.clone()).collect(),
    });
    let all = &view.surveys;
    // of services that wait for each other, any may begin
    let is_held = |findings: &SurveyFindings| {
        findings.awaited(all).any(|other| other.state == Health::Outage && other.turn(all) < findings.turn(all))
    };
    let mut recoveries: Vec<_> = view
        .recoveries()
        .enumerate()
        .filter_map(|(at, one)| {
            let found = all.iter().find(|found| found.survey == one.survey && !is_held(found))?;
            Some((found.state != Health::Outage, at))
        })
        .collect();
    recoveries.sort_unstable();
    duties.chain(recoveries.into_iter().map(|(_, at)| OfferedChange::Recovery(at))).collect()
}

/// The first recovery of each service that can begin now, as positions in [`DiagnosisView::recoveries`].
pub fn first_of_each(view: &DiagnosisView, offers: &[OfferedChange]) -> Vec<usize> {
    let mut surveys = IndexSet::new();
    let is_first = |at: &usize| view.recoveries().nth(*at).is_some_and(|one| surveys.insert(&one.survey));
    let recoveries =
        offers.iter().filter_map(|offer| if let OfferedChange::Recovery(at) = offer { Some(*at) } else { None });
    recoveries.filter(is_first).filter(|at| *at < view.recommended.len()).collect()
}

/// The whole way to full strength in words: these recoveries, the services that come later, and the hosts that are away.
pub fn order(view: &DiagnosisView, firsts: &[usize], away: &str) -> Vec<String> {
    let firsts: Vec<_> = firsts.iter().filter_map(|at| view.recommended.get(*at)).collect();
    let loss = |loses: bool| if loses { "may lose data, and asks before it does" } else { "loses nothing" };
    let mut steps: Vec<String> =
        firsts.iter().map(|one| format!("{}: {}", one.runbook, loss(one.loses.is_some()))).collect();
    let is_left = |findings: &&SurveyFindings| {
        findings.state != Health::Healthy && firsts.iter().all(|one| one.survey != findings.survey)
    };
    for found in view.surveys.iter().filter(is_left) {
        let others: Vec<&str> = found.awaited(&view.surveys).map(SurveyFindings::service).collect();
        steps.push(match &others[..] {
            [] => format!("{}: look again", found.service()),
            others => format!("{}: look again once {} works", found.service(), others.join(", ")),
        });
    }
    if !away.is_empty() {
        steps.push(format!("{away}: wait for them, fence what was given up, and bring each service back there"));
    }
    steps
}

/// The part of a diagnosis whose change ends a wait. It has no sentence, index or time.
pub fn gist(view: &DiagnosisView, away: &[String]) -> serde_json::Value {
    let codes = |found: &SurveyFindings| found.causes.iter().map(|cause| cause.code.clone()).collect::<Vec<_>>();
    let surveys: Vec<_> = view.surveys.iter().map(|found| (found.state, codes(found))).collect();
    let recoveries: Vec<_> = view.recoveries().map(|one| (&one.runbook, &one.params)).collect();
    let runs: Vec<_> = view.open_runs.iter().map(|run| &run.run).collect();
    serde_json::json!([surveys, recoveries, view.duties.len(), runs, away])
}
