//! A plan for programs and pages.

use super::model::Plan;
use crate::view::{HostView, PlanHost, PlanStep, PlanView, StepView};

/// The view of a plan with this preview.
#[must_use]
pub fn outline(plan: &Plan, preview: Vec<StepView>) -> PlanView {
    let host = |HostView { host, user, what, .. }| PlanHost { host, user, what };
    let step = |StepView { step, title, action, on, how, hosts, .. }| PlanStep {
        step,
        title,
        action: action.to_owned(),
        on,
        how,
        hosts: hosts.into_iter().map(host).collect(),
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
        steps: preview.into_iter().map(step).collect(),
    }
}
