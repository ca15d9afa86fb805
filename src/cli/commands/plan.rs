//! `refloat plan`: shows every step, host and rendered command, offline.

use crate::base::exit::Exit;
use crate::cli::args::planned::{self, Planned};
use crate::cli::args::{Common, Output, PlanArgs, plan_file};
use crate::cli::ui::plan_text::text;
use crate::cli::ui::print;
use crate::controller::{self, secrets};
use crate::discovery::Refresh;
use crate::plan;
use crate::project::Inputs;
use crate::runbook::SecretFrom;

pub fn run(args: &PlanArgs, common: &Common) -> Result<Exit, Exit> {
    // a preview needs no secret from a command
    let unasked = |from: &SecretFrom| match from {
        SecretFrom::Command(_) => Ok(None),
        _ => secrets::read(from),
    };
    // a server may have no cache, and its run must have the same hosts
    let refresh = if controller::served_for().is_some() { Refresh::Now } else { Refresh::Never };
    let inputs = Inputs { read: &refresh, secrets: &unasked, ..planned::inputs(&args.subject) };
    let plan = Planned::new(&args.subject, inputs, common)?.plan;
    let steps = plan::preview(&plan);
    if let Some(file) = &args.out {
        plan_file::write(file, &plan, &args.subject)?;
    }
    match common.output {
        Output::Json => print::json(&serde_json::json!(plan::outline(&plan, steps))),
        Output::Text => out!("{}", text(&plan, &steps)),
    }
    if let (Some(file), Output::Text) = (&args.out, common.output) {
        plan_file::tell(file, &plan);
    }
    Ok(Exit::Ok)
}
