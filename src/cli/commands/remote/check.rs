//! `refloat --server URL check`: queues a job, and shows its checks as they happen.

use std::collections::HashMap;
use std::path::PathBuf;

use jiff::Timestamp;
use serde::Deserialize;
use serde_json::json;

use super::client::ApiClient;
use super::events;
use crate::args::{CommonArgs, OutputFormat};
use crate::commands::check::CheckArgs;
use crate::runtime::OrExit as _;
use crate::ui::print;
use refloat_base::exit::Exit;
use refloat_check::{CheckedRunbook, document, exit, worst};
use refloat_event::RunState;
use refloat_journal::ListedRun;
use refloat_report::{
    self as report, CheckDetail, CheckReporter, CheckedBook, NotCheckedReason, Reporter, SilentReporter, escape,
    readiness,
};
use refloat_serve::jobs::{Job, JobState, JobWork};
use refloat_serve::team::NewCheck;
use refloat_view::{LastDrill, Readiness, ReadinessRow, ReadinessView};

/// The parts of the board that the events of a check do not have.
#[derive(Deserialize)]
struct Board {
    at: Timestamp,
    rows: Vec<BoardRow>,
}

#[derive(Deserialize)]
struct BoardRow {
    runbook: String,
    inventory: String,
    last: Option<Last>,
}

#[derive(Deserialize)]
struct Last {
    inventory: Vec<String>,
    state: Readiness,
    reason: Option<String>,
    since: Timestamp,
    checked: Timestamp,
    drill: Option<LastDrill>,
}

pub async fn run(client: &ApiClient, args: &CheckArgs, common: &CommonArgs) -> Result<Exit, Exit> {
    if args.inventory.len() > 1 {
        return Err("with a server, -i takes the name of one of its inventories").or_exit(Exit::Usage);
    }
    let name = |path: &PathBuf| path.display().to_string();
    let new = NewCheck {
        runbooks: args.runbooks.iter().map(name).collect(),
        inventory: args.inventory.first().map(name),
        params: args.param.iter().cloned().collect(),
    };
    let job: Job = client.post("/checks", &json!(new)).await.map_err(|failure| failure.exit(Exit::Text))?;
    let page = format!("{}/jobs/{}", client.url, escape(&job.id));
    if common.output == OutputFormat::Text {
        errln!("Queued {page}");
    }
    let (job, states) = tokio::select! {
        ended = follow(client, &job.id, args, common) => ended?,
        Ok(()) = tokio::signal::ctrl_c() => {
            errln!("\nStopped watching; the check continues: {page}");
            return Ok(Exit::Detached);
        }
    };
    let (checked, table) = results(&job, states, client.poll("/board").await?);
    match common.output {
        OutputFormat::Json => print::json(&document(&checked, &table, worst(&checked, None))),
        OutputFormat::Text if args.runbooks.len() == 1 && job.runs.len() == 1 => {}
        OutputFormat::Text => out!("\n{}", report::readiness_text(&table, print::look())),
    }
    if let Some(why) = &job.error {
        print::error(format!("on the server: {why}"));
    }
    let books =
        checked.iter().map(|one| CheckedBook { name: &one.name, state: one.state.as_ref().map_err(|why| *why) });
    Ok(args
        .exports
        .write(&books.collect::<Vec<_>>(), &table.runbooks, None)
        .err()
        .unwrap_or_else(|| worst(&checked, None)))
}

/// Returns the job once it has ended, and its checks by runbook.
async fn follow(
    client: &ApiClient,
    id: &str,
    args: &CheckArgs,
    common: &CommonArgs,
) -> Result<(Job, HashMap<String, RunState>), Exit> {
    let mut shown: HashMap<String, RunState> = HashMap::new();
    loop {
        let job: Job = client.poll(&format!("/jobs/{id}")).await?;
        let new: Vec<&String> = job.runs.iter().filter(|run| !shown.contains_key(*run)).collect();
        for run in new {
            let detail = CheckDetail { diff: args.shown.diff, ..CheckDetail::default() };
            let mut reporter: Box<dyn Reporter> = match common.output {
                OutputFormat::Json => Box::new(SilentReporter),
                OutputFormat::Text => Box::new(CheckReporter::new(std::io::stdout(), print::look(), detail)),
            };
            shown.insert(run.clone(), events::show(client, &client.run_id(run)?, 0, &mut *reporter).await?);
        }
        if job.state == JobState::Ended {
            // it no longer lists a check that was interrupted and repeated
            let states = job.runs.iter().filter_map(|run| shown.remove(run));
            let states = states.map(|state| (state.header().runbook.clone(), state)).collect();
            return Ok((job, states));
        }
        tokio::time::sleep(events::PAUSE).await;
    }
}

fn results(job: &Job, mut states: HashMap<String, RunState>, board: Board) -> (Vec<CheckedRunbook>, ReadinessView) {
    let is_ours = |row: &BoardRow| matches!(&job.work, JobWork::Check { inventory, .. } if *inventory == row.inventory);
    let known: HashMap<String, Last> =
        board.rows.into_iter().filter(is_ours).filter_map(|row| Some((row.runbook, row.last?))).collect();
    let mut checked = Vec::new();
    let mut rows = Vec::new();
    for name in job.work.runbooks() {
        let state = states.remove(name);
        let row = row(name, state.as_ref(), known.get(name), job);
        let exit = match state.as_ref().and_then(RunState::closed) {
            Some((_, closed)) => exit(closed.verdict),
            None if row.state == Readiness::Invalid || job.exit == Some(Exit::Text.code()) => Exit::Text,
            None => Exit::Unreachable,
        };
        if row.state != Readiness::LeftOut {
            let runbook = PathBuf::from(name);
            let state = state.ok_or(NotCheckedReason::NotBegun);
            checked.push(CheckedRunbook {
                runbook,
                name: name.clone(),
                exit,
                state,
                rehearsed: Vec::new(),
                since: None,
            });
        }
        rows.push(row);
    }
    (checked, ReadinessView::new(board.at, rows))
}

/// An earlier result on the board never stands in for a check that did not happen.
fn row(name: &str, state: Option<&RunState>, last: Option<&Last>, job: &Job) -> ReadinessRow {
    let is_skipped =
        |last: &&Last| last.checked >= job.queued && matches!(last.state, Readiness::Invalid | Readiness::LeftOut);
    let inventory = last.map(|last| last.inventory.as_slice()).unwrap_or_default();
    let row = match (state, last.filter(is_skipped)) {
        (Some(state), _) => readiness::of_check(&ListedRun::of(state)),
        (None, Some(Last { state, reason, checked, .. })) => {
            readiness::without_check(name, inventory, *state, reason.as_deref().unwrap_or_default(), *checked)
        }
        (None, None) => {
            readiness::without_check(name, inventory, Readiness::NotChecked, "the check did not finish", job.queued)
        }
    };
    let since = last.filter(|last| last.state == row.state).map_or(row.since, |last| last.since);
    ReadinessRow { since, drill: last.and_then(|last| last.drill.clone()), ..row }
}
