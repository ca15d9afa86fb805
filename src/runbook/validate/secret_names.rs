//! Finds the params, vars and questions that are named like a secret, and would be shown and stored.

use crate::{Gate, GateInput, Runbook, StepBody, ValueLimits, ValueType};
use refloat_base::diag::Diagnostics;
use refloat_base::named_secrets::looks_secret;

pub(super) fn check(runbook: &Runbook, diags: &Diagnostics) {
    let params = runbook.params.values().map(|param| ("param", &param.name, &param.env, &param.limits));
    let vars = runbook.vars.values().map(|var| ("var", &var.name, &var.env, &var.limits));
    for (kind, name, variable, limits) in params.chain(vars) {
        if takes_any_text(limits) && (looks_secret(name) || variable.as_deref().is_some_and(looks_secret)) {
            diags
                .warning("plain-secret", name.span, format!("the {kind} `{}` looks like a secret", name.value))
                .label("its value would be shown and stored")
                .help(format!("write `type: secret`; if it only names a secret, call it `{}_name`", name.value));
        }
    }
    for step in runbook.own_steps() {
        if let StepBody::Gate(Gate { wants: GateInput::Answer { limits, found, .. }, .. }) = &step.body
            && takes_any_text(limits)
            && !found.has_values()
            && !step.sensitive
            && looks_secret(&step.id)
        {
            diags
                .warning("plain-secret", step.id.span, format!("`{}` seems to ask for a secret", step.id.value))
                .label("its answer would be shown and stored")
                .help("set `sensitive: true` on the step");
        }
    }
}

/// A number, a path or one of a few written values is no password, whatever its name.
fn takes_any_text(limits: &ValueLimits) -> bool {
    limits.kind.value == ValueType::String && limits.values.is_none()
}
