//! Decides whether a test says anything about the end of a symptom.
//!
//! Simulated hosts run no commands and no services. So a symptom stays in most tests, and that says nothing about the runbook,
//! unless the `world` or an action changes the kind of thing that the symptom reads.

use crate::sim::HostDescription;
use refloat_action::probe::ProbeKind;
use refloat_runbook::{Runbook, Step};

/// The paths of the symptoms whose answers can change during a test.
pub(super) fn described_symptoms<'a>(
    runbook: &Runbook,
    world: impl IntoIterator<Item = &'a HostDescription>,
) -> Vec<String> {
    let hosts: Vec<&HostDescription> = world.into_iter().collect();
    let steps = runbook.all_steps();
    let can_change = |kind: &ProbeKind| {
        let by_action = match kind {
            ProbeKind::Path(_) | ProbeKind::Read(_) => steps.iter().any(|step| step.writes_files()),
            ProbeKind::Service(_) => steps.iter().any(|step| step.body.key() == "service"),
            _ => false,
        };
        by_action || hosts.iter().any(|host| host.changes(kind))
    };
    let mut described = Vec::new();
    for book in runbook.books() {
        let is_described = |symptom: &&Step| {
            let probes = book.symptom_probes(symptom);
            !probes.is_empty() && probes.iter().all(|probe| can_change(&probe.kind))
        };
        let symptoms = book.own_steps().into_iter().filter(|step| step.is_symptom());
        described.extend(symptoms.filter(is_described).map(|symptom| symptom.path.clone()));
    }
    described
}
