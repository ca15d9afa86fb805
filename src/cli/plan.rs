//! `refloat plan`: shows every step, host and rendered command, offline.

use super::args::{Common, Output, PlanArgs};
use super::dynamic_inventory::Refresh;
use super::plan_text::text;
use super::planned::{self, Planned};
use super::{plan_file, print, secrets};
use crate::base::exit::Exit;
use crate::plan::{self, Plan};
use crate::project::Inputs;
use crate::runbook::SecretFrom;
use crate::view::{StepView, only};

pub fn run(args: &PlanArgs, common: &Common) -> Result<Exit, Exit> {
    // a preview needs no secret from a command
    let unasked = |from: &SecretFrom| match from {
        SecretFrom::Command(_) => Ok(None),
        _ => secrets::read(from),
    };
    let inputs = Inputs { read: &Refresh::Never, secrets: &unasked, ..planned::inputs(&args.subject) };
    let plan = Planned::new(&args.subject, inputs, common)?.plan;
    let steps = plan::preview(&plan);
    if let Some(file) = &args.out {
        plan_file::write(file, &plan, &args.subject)?;
    }
    match common.output {
        Output::Json => print::json(&json(&plan, &steps)),
        Output::Text => out!("{}", text(&plan, &steps)),
    }
    if let (Some(file), Output::Text) = (&args.out, common.output) {
        plan_file::tell(file, &plan);
    }
    Ok(Exit::Ok)
}

fn json(plan: &Plan, steps: &[StepView]) -> serde_json::Value {
    let step = |step: &StepView| {
        let mut view = only(step, &["step", "title", "action", "on", "how", "hosts"]);
        view["hosts"] = step.hosts.iter().map(|host| only(host, &["host", "user", "what"])).collect();
        view
    };
    serde_json::json!({
        "runbook": plan.runbook.name.value,
        "risk": plan.runbook.risk.value.word(),
        "plan": plan.digest.to_string(),
        "targets": plan.targets,
        "steps": steps.iter().map(step).collect::<Vec<_>>(),
    })
}
