//! Formats a plan as text, for `refloat plan` and for approvers.

use std::fmt::Write as _;

use refloat_plan::Plan;
use refloat_report::{escape, escape_lines};
use refloat_view::{HostView, PlanHost, PlanView, StepView};

/// Marks a step that is over when its run waits at a gate.
const DONE: &str = "(over)";

pub fn text(plan: &Plan, steps: &[StepView]) -> String {
    let mut out = String::new();
    let runbook = &plan.runbook;
    let _ = writeln!(
        out,
        "{}{}",
        runbook.name.value,
        runbook.title.as_ref().map(|title| format!(" · {}", escape(title))).unwrap_or_default()
    );
    let owner = runbook.owner.as_deref().map(|owner| format!(" · owner {}", escape(owner))).unwrap_or_default();
    let _ = writeln!(out, "risk {}{owner} · plan {}", runbook.risk.value.word(), plan.digest.short());
    for line in runbook.description.iter().flat_map(|text| text.lines()) {
        let _ = writeln!(out, "  {}", escape(line));
    }
    for (name, hosts) in &plan.targets {
        let names: Vec<&str> = hosts.iter().map(refloat_inventory::HostName::as_str).collect();
        let _ = writeln!(out, "  {name}: {}", if names.is_empty() { "none".to_owned() } else { names.join(", ") });
    }
    for step in steps {
        let indent = "  ".repeat(step.depth());
        let (id, title) = step.names();
        let _ = writeln!(out, "\n{indent}{id} [{}] {}", step.action, escape(title));
        if let Some(why) = &step.why {
            let _ = writeln!(out, "{indent}  why: {}", escape(why));
        }
        if step.done {
            let _ = writeln!(out, "{indent}  {DONE}");
        }
        if !step.how.is_empty() {
            let _ = writeln!(out, "{indent}  {}", step.how.join(", "));
        }
        if let Some(later) = &step.on {
            let _ = writeln!(out, "{indent}  on {later}");
        }
        for HostView { host, user, what, sends, .. } in &step.hosts {
            for line in on_host(host.as_deref(), user.as_deref(), what, sends.as_deref()) {
                let _ = writeln!(out, "{indent}  {line}");
            }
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
        lines.extend(step.done.then(|| format!("  {DONE}")));
        lines.extend((!step.how.is_empty()).then(|| format!("  {}", step.how.join(", "))));
        lines.extend(step.on.iter().map(|later| format!("  on {later}")));
        for PlanHost { host, user, what, sends, .. } in &step.hosts {
            let work = on_host(host.as_deref(), user.as_deref(), what, sends.as_deref());
            lines.extend(work.into_iter().map(|line| format!("  {line}")));
        }
    }
    lines.iter().map(|line| escape(line) + "\n").collect()
}

/// Escaped lines; all but the first are indented.
fn on_host(host: Option<&str>, user: Option<&str>, what: &str, sends: Option<&str>) -> Vec<String> {
    let user = user.map(|user| format!(" as {user}")).unwrap_or_default();
    let place = escape(&host.map(|name| format!("{name}{user}: ")).unwrap_or_default());
    let mut lines = escape_lines(what).into_iter();
    let first = place + &lines.next().unwrap_or_default();
    let rest = lines.chain(escape_lines(sends.unwrap_or_default())).map(|line| format!("    {line}"));
    std::iter::once(first).chain(rest).collect()
}
