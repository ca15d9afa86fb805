//! Checks that a runbook which changes hosts says which advice of `quorum` it follows.

use crate::{ReachPolicy, Runbook, Step, StepBody};
use refloat_base::diag::Diagnostics;

pub(super) fn check(runbook: &Runbook, diags: &Diagnostics) {
    let steps = runbook.own_steps();
    let is_advice = |step: &Step| ["quorum", "inspect"].contains(&step.body.key()) && step.hosts.is_none();
    for follow in &steps {
        let named = follow.ways().into_iter().filter_map(|(id, _)| steps.iter().find(|step| step.id.value == id));
        for other in named.filter(|step| !is_advice(step)) {
            let message = format!("`follow` needs a `quorum` step without hosts, and `{}` is none", other.id.value);
            diags.error("wrong-value", follow.id.span, message).and(other.id.span, "this step");
        }
    }
    let advice = steps.iter().rfind(|step| step.body.key() == "quorum" && step.reach != ReachPolicy::Later);
    let mut held = steps.iter().skip_while(|step| step.body.key() != "follow");
    let follows = held.any(|step| step.changes_hosts() || matches!(step.body, StepBody::Use(_)));
    if let Some(advice) = advice
        && !follows
        && steps.iter().any(|step| step.changes_hosts())
    {
        let id = &advice.id.value;
        diags
            .warning(
                "advice-not-followed",
                runbook.name.span,
                format!("nothing holds this runbook to the advice of `{id}`"),
            )
            .label("may overrule a copy without its backup or a question")
            .help(format!(
                "add a step `follow: outputs.{id}.WAY` between the backups and the change; see `refloat help quorum`"
            ));
    }
}
