//! Decides what a diagnosis offers at a terminal, and in which order. Pure.

use indexmap::IndexSet;

use refloat_base::health::Health;
use refloat_base::hooks::is_pause;
use refloat_view::{DiagnosisView, Findings};

/// A change that a person can start.
#[derive(Debug, PartialEq, Eq)]
pub enum Offer {
    /// The open duties of a run on the hosts that are back.
    Duty { run: String, hosts: IndexSet<String> },
    /// A position in [`DiagnosisView::recoveries`].
    Recovery(usize),
}

/// Duties come first, since a host without its fence can do harm. Then each service's recoveries, the mildest first,
/// unless it waits for a service that is down. `away` are the hosts without a connection.
pub fn offers(view: &DiagnosisView, away: &[String]) -> Vec<Offer> {
    let due: Vec<_> = view.duties.iter().filter(|duty| !away.contains(&duty.server) && !is_pause(&duty.step)).collect();
    let duties = due.chunk_by(|one, next| one.run == next.run).map(|duties| Offer::Duty {
        run: duties[0].run.clone(),
        hosts: duties.iter().map(|duty| duty.host.clone()).collect(),
    });
    let all = &view.surveys;
    // of services that wait for each other, any may begin
    let is_held =
        |it: &Findings| it.awaited(all).any(|other| other.state == Health::Outage && other.turn(all) < it.turn(all));
    let mut recoveries: Vec<_> = view
        .recoveries()
        .enumerate()
        .filter_map(|(at, one)| {
            let found = all.iter().find(|found| found.survey == one.survey && !is_held(found))?;
            Some((found.state != Health::Outage, at))
        })
        .collect();
    recoveries.sort_unstable();
    duties.chain(recoveries.into_iter().map(|(_, at)| Offer::Recovery(at))).collect()
}

/// The part of a diagnosis whose change ends a wait. It has no sentence, index or time.
pub fn gist(view: &DiagnosisView, away: &[String]) -> serde_json::Value {
    let codes = |found: &Findings| found.causes.iter().map(|cause| cause.code.clone()).collect::<Vec<_>>();
    let surveys: Vec<_> = view.surveys.iter().map(|found| (found.state, codes(found))).collect();
    let recoveries: Vec<_> = view.recoveries().map(|one| (&one.runbook, &one.params)).collect();
    let runs: Vec<_> = view.open_runs.iter().map(|it| &it.run).collect();
    serde_json::json!([surveys, recoveries, view.duties.len(), runs, away])
}
