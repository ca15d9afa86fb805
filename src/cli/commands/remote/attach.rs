//! `refloat --server URL attach`: shows the progress of a run on a server.

use tokio::sync::watch;

use super::client::ApiClient;
use super::events;
use crate::args::{CommonArgs, OutputFormat};
use crate::commands::attach::AttachArgs;
use crate::env;
use crate::runtime::OrExit as _;
use crate::ui::print;
use refloat_base::exit::Exit;
use refloat_report as report;
use refloat_serve::api::RunPage;

pub async fn run(client: &ApiClient, args: &AttachArgs, common: &CommonArgs) -> Result<Exit, Exit> {
    let found = if let Some(id) = &args.run {
        client.run(id).await?
    } else {
        let mut latest: RunPage = client.get("/runs?limit=1").await?;
        latest.runs.pop().ok_or("the server has no runs that you may see").or_exit(Exit::Unreachable)?
    };
    let run = client.run_id(found.run.as_str())?;
    let skip = if args.from_now { found.seq } else { 0 };
    let page = format!("{}/runs/{run}", client.url);
    let activity = watch::Sender::default();
    let mut reporter = report::for_stdout(
        common.output == OutputFormat::Json,
        env::supports_cursor(),
        env::verbosity(common),
        &activity,
    );
    if common.output == OutputFormat::Text {
        errln!("Watching {page}");
    }
    let state = tokio::select! {
        state = events::show(client, &run, skip, &mut *reporter) => state?,
        Ok(()) = tokio::signal::ctrl_c() => {
            reporter.pause();
            errln!("\nStopped watching; the run continues.\nWatch it again: {} attach {run}", client.command());
            return Ok(Exit::Detached);
        }
    };
    if let Some((_, closed)) = state.closed() {
        return Ok(closed.verdict.exit());
    }
    let last = state.last_at().rfc3339();
    print::error(format!("run {run} was interrupted; its last event is from {last}\n  Review and resume it: {page}"));
    Ok(Exit::Detached)
}
