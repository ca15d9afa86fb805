//! A plan as text, for `refloat plan` and for approvers.

use std::fmt::Write as _;

use crate::plan::Plan;
use crate::report::escape;
use crate::view::{HostView, PlanHost, PlanView, StepView};

pub fn text(plan: &Plan, steps: &[StepView]) -> String {
    let mut out = String::new();
    let runbook = &plan.runbook;
    let _ = writeln!(out, "{} · {}", runbook.name.value, escape(runbook.title.as_deref().unwrap_or_default()));
    let owner = runbook.owner.as_deref().map(|owner| format!(" · owner {}", escape(owner))).unwrap_or_default();
    let _ = writeln!(out, "risk {}{owner} · plan {}", runbook.risk.value.word(), plan.digest.short());
    for line in runbook.description.iter().flat_map(|text| text.lines()) {
        let _ = writeln!(out, "  {}", escape(line));
    }
    for (name, hosts) in &plan.targets {
        let names: Vec<&str> = hosts.iter().map(crate::inventory::HostName::as_str).collect();
        let _ = writeln!(out, "  {name}: {}", if names.is_empty() { "none".to_owned() } else { names.join(", ") });
    }
    for step in steps {
        let (indent, (id, title)) = ("  ".repeat(step.depth()), step.names());
        let _ = writeln!(out, "\n{indent}{id} [{}] {}", step.action, escape(title));
        if let Some(why) = &step.why {
            let _ = writeln!(out, "{indent}  why: {}", escape(why));
        }
        if !step.how.is_empty() {
            let _ = writeln!(out, "{indent}  {}", step.how.join(", "));
        }
        if let Some(later) = &step.on {
            let _ = writeln!(out, "{indent}  on {later}");
        }
        for HostView { host, user, what, .. } in &step.hosts {
            let _ = writeln!(out, "{indent}  {}", escape(&on_host(host.as_deref(), user.as_deref(), what)));
        }
    }
    out
}

/// A plan as a server has it.
pub fn outline(plan: &PlanView) -> String {
    let mut lines = vec![plan.runbook.clone(), format!("risk {} · plan {:.8}", plan.risk, plan.plan)];
    for (name, hosts) in &plan.targets {
        lines.push(format!("  {name}: {}", if hosts.is_empty() { "none".to_owned() } else { hosts.join(", ") }));
    }
    for step in &plan.steps {
        lines.extend([String::new(), format!("{} [{}] {}", step.step, step.action, step.title)]);
        lines.extend((!step.how.is_empty()).then(|| format!("  {}", step.how.join(", "))));
        lines.extend(step.on.iter().map(|later| format!("  on {later}")));
        for PlanHost { host, user, what } in &step.hosts {
            lines.push(format!("  {}", on_host(host.as_deref(), user.as_deref(), what)));
        }
    }
    lines.iter().map(|line| escape(line) + "\n").collect()
}

fn on_host(host: Option<&str>, user: Option<&str>, what: &str) -> String {
    let user = user.map(|user| format!(" as {user}")).unwrap_or_default();
    host.map(|name| format!("{name}{user}: ")).unwrap_or_default() + what
}
