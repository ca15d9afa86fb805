//! `refloat why`: explains a decision of a run.

use clap::Args;

use crate::args::{CommonArgs, OutputFormat};
use crate::runtime::{self, OrExit as _, VerbStop};
use crate::ui::{help_text, print};
use refloat_base::exit::Exit;
use refloat_event::RunState;
use refloat_journal::{Journal, JournalLocation};
use refloat_report::{why, why_json, why_text};

#[derive(Args, Debug)]
#[command(override_usage = "refloat why [OPTIONS] [RUN] <UNIT>", after_help = help_text::WHY)]
pub struct WhyArgs {
    /// ID or number of a run, such as `@2` [default: the latest run], and a step or unit.
    #[arg(value_name = "RUN> <UNIT", num_args = 1..=2, required = true)]
    pub words: Vec<String>,
}

pub fn run(args: &WhyArgs, common: &CommonArgs) -> Result<Exit, Exit> {
    let (run, unit) = match args.words.as_slice() {
        [run, unit] => (Some(run.as_str()), unit.as_str()),
        // a run without a step
        [run] if run.starts_with('@') => (Some(run.as_str()), ""),
        [unit] => (None, unit.as_str()),
        _ => return Err(Exit::Usage),
    };
    runtime::with_journal(common, async |location| explain(run, unit, common, location).await)
}

async fn explain(
    run: Option<&str>,
    unit: &str,
    common: &CommonArgs,
    location: &JournalLocation,
) -> Result<Exit, VerbStop> {
    let journal = Journal::read_at(location)?;
    let run = runtime::find_run(&journal, run).await?;
    let events = journal.events(&run).await?;
    let state = RunState::fold(&events)?;
    let found = why(unit, &events, &state).map_err(|none| format!("run {run}: {none}")).or_exit(Exit::Usage)?;
    match common.output {
        OutputFormat::Json => {
            let chains: Vec<_> = found.iter().map(why_json).collect();
            print::json(&serde_json::json!({ "run": run, "unit": unit, "chains": chains }));
        }
        OutputFormat::Text => {
            outln!("run {run} of {}", refloat_report::escape(&state.header().runbook));
            for chain in &found {
                out!("\n{}", why_text(chain));
            }
        }
    }
    Ok(Exit::Ok)
}
