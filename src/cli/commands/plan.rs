//! `refloat plan`: shows the hosts and rendered commands of a run, offline.

use crate::args::{CommonArgs, OutputFormat, PlanArgs, load, plan_file, planned};
use crate::ui::plan_text::text;
use crate::ui::print;
use refloat_base::exit::Exit;
use refloat_check::PlanAttempt;
use refloat_controller::secrets;
use refloat_discovery::RefreshPolicy;
use refloat_plan as plan;
use refloat_project::PlanInputs;
use refloat_report::stages_text;
use refloat_runbook::SecretFrom;

pub fn run(args: &PlanArgs, common: &CommonArgs) -> Result<Exit, Exit> {
    // a preview needs no secret from a command
    let unasked = |from: &SecretFrom| match from {
        SecretFrom::Command(_) => Ok(None),
        _ => secrets::read(from),
    };
    // a server may have no cache, and its run must have the same hosts
    let refresh = if common.caller.is_server() { RefreshPolicy::Now } else { RefreshPolicy::Never };
    let inputs = PlanInputs { read: &load::InteractiveReader(refresh), secrets: &unasked, ..args.subject.inputs() };
    let plan = planned::show(PlanAttempt::new(inputs, &args.subject.param), common)?.plan;
    let steps = plan::preview(&plan);
    if let Some(file) = &args.out {
        plan_file::write(file, &plan, &args.subject)?;
    }
    match common.output {
        OutputFormat::Json => print::json(&serde_json::json!(plan::outline(&plan, steps))),
        OutputFormat::Text if args.full || plan.runbook.stages().is_empty() => out!("{}", text(&plan, &steps)),
        OutputFormat::Text => {
            let procedure = plan::procedure(&plan.runbook, &plan.files, &plan::preview_for_review(&plan));
            out!("{}{}", text(&plan, &[]), plan.redactor().redact(stages_text(&procedure)));
        }
    }
    if let (Some(file), OutputFormat::Text) = (&args.out, common.output) {
        plan_file::tell(file, &plan);
    }
    Ok(Exit::Ok)
}
