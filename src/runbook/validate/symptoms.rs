//! Checks that a run can see its outage end.

use crate::{Runbook, Step, expressions_of, names_in};
use refloat_action::guard::Guard;
use refloat_base::diag::Diagnostics;

/// Symptoms side by side describe one outage, so it is enough if one of them can be asked again.
pub(super) fn check(runbook: &Runbook, diags: &Diagnostics) {
    // what could not be understood may be the probe
    if !diags.is_understood() {
        return;
    }
    let loop_around = |step: &Step| {
        let around = runbook.around(step);
        around.into_iter().rfind(|outer| outer.has_passes()).map(|outer| outer.path.as_str())
    };
    let symptoms: Vec<&Step> = runbook.own_steps().into_iter().filter(|step| runbook.must_clear(step)).collect();
    for symptom in &symptoms {
        let mut same_outage = symptoms.iter().filter(|other| loop_around(other) == loop_around(symptom));
        if reads_results(runbook, symptom) && same_outage.all(|other| runbook.repeatable_guards(other).is_empty()) {
            let message = format!("`{}` cannot be asked again, so nothing shows that it is gone", symptom.id.value);
            diags.warning("symptom-unproved", symptom.id.span, message).help(
                "give it a probe, or read a `gather` that has no `for_each` and is not `sensitive`; \
                 if it outlasts a good run, add `clears_within: never`",
            );
        }
    }
}

/// Whether the guards of a step rest on what earlier steps have found. Params and the inventory never change.
pub(super) fn reads_results(runbook: &Runbook, step: &Step) -> bool {
    let reads_outputs = |guard: &Guard| {
        let mut expressions = expressions_of(guard).into_iter();
        expressions.any(|text| names_in(text, "outputs").chain(names_in(text, "outcomes")).next().is_some())
    };
    step.own_guards().iter().any(|guard| reads_outputs(guard) || !runbook.sources_of(guard).is_empty())
}
