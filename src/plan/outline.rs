//! Converts a plan into the view used by JSON output and web pages.

use std::collections::HashMap;

use super::model::Plan;
use refloat_view::{HostState, HostView, PlanHost, PlanStep, PlanView, StepView, is_group};

pub fn outline(plan: &Plan, preview: Vec<StepView>) -> PlanView {
    let counted = plan.runbook.all_steps().into_iter().filter(|step| !is_group(step.body.key()));
    let counted: HashMap<_, _> =
        (1..).zip(counted).map(|(number, step)| (step.path.as_str(), (number, step))).collect();
    let host = |HostView { host, user, what, sends, state, .. }| PlanHost {
        host,
        user,
        what,
        skipped: state == HostState::Skipped,
        sends,
    };
    let stages = plan.runbook.stages();
    let step = |StepView { step, title, action, on, how, hosts, done, .. }| {
        let own = counted.get(step.as_str());
        PlanStep {
            stage: stages.get(step.as_str()).map(|stage| (*stage).to_owned()),
            number: own.map(|(number, _)| *number),
            changes: own.is_some_and(|(_, step)| step.changes_hosts()),
            step,
            title,
            action: action.to_owned(),
            on,
            how,
            hosts: hosts.into_iter().map(host).collect(),
            done,
        }
    };
    let targets = plan
        .targets
        .iter()
        .map(|(name, hosts)| (name.clone(), hosts.iter().map(|host| host.as_str().to_owned()).collect()));
    PlanView {
        runbook: plan.runbook.name.value.clone(),
        risk: plan.runbook.risk.value.word().to_owned(),
        plan: plan.digest.to_string(),
        targets: targets.collect(),
        step_count: counted.len(),
        steps: preview.into_iter().map(step).collect(),
    }
}
