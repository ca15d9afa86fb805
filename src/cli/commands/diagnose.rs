//! `refloat diagnose`: reads the hosts, reports problems, and recommends recoveries. It changes nothing by itself.

use std::io::{IsTerminal as _, Write as _};
use std::path::PathBuf;
use std::sync::Arc;

use clap::Args;
use tokio::signal::unix::{SignalKind, signal};

use super::run::RunArgs;
use crate::base::exit::Exit;
use crate::base::health::Health;
use crate::base::ids::RunId;
use crate::check::{self, Diagnoser, Fit, NoSurvey};
use crate::cli::args::{Common, Output, Params, load, scope};
use crate::cli::ui::operator::{self, Lines};
use crate::cli::ui::passwords::PasswordArgs;
use crate::cli::ui::signals::CancelHandle;
use crate::cli::ui::{help_text, print};
use crate::cli::{env, runtime};
use crate::controller;
use crate::project::Survey;
use crate::report::{self, escape};
use crate::transport::shared::Shared;
use crate::transport::ssh::Options;
use crate::view::CommandLine;

/// `refloat diagnose`
#[derive(Args, Debug)]
#[command(after_help = help_text::DIAGNOSE)]
pub struct DiagnoseArgs {
    /// Only the runbooks of this area, such as `consul` [default: all].
    #[arg(value_name = "AREA")]
    area: Option<String>,
    /// Inventory file, folder, program or list of hosts; repeatable.
    #[arg(short, long, value_name = "FILE")]
    pub inventory: Vec<PathBuf>,
    #[command(flatten)]
    param: Params,
    #[command(flatten)]
    password: PasswordArgs,
}

pub fn run(args: &DiagnoseArgs, common: &Common) -> Result<Exit, Exit> {
    let (inventory, sources) = load::fresh(&args.inventory, common)?;
    let diagnoser = Diagnoser { inventory, sources, scope: scope(&args.inventory, &args.param, None) };
    let (surveys, warnings) = check::applicable(args.area.as_deref(), &diagnoser);
    print::warnings(&warnings);
    let surveys = surveys.map_err(|why| {
        print::error(&why);
        if matches!(why, NoSurvey::Applies(_)) { Exit::Text } else { Exit::Usage }
    })?;
    match runtime::block_on_hosts(diagnose(args, common, diagnoser, &surveys, warnings.is_empty()))?? {
        Next::End(exit) => Ok(exit),
        Next::Start(fit) => {
            let run = RunArgs {
                runbook: Some(fit.recovery.argument().into()),
                inventory: args.inventory.clone(),
                param: fit.proposed.params.into_iter().collect(),
                password: args.password.clone(),
                ..RunArgs::default()
            };
            super::run::run(&run, common)
        }
    }
}

enum Next {
    End(Exit),
    Start(Fit),
}

async fn diagnose(
    args: &DiagnoseArgs,
    common: &Common,
    mut diagnoser: Diagnoser<'_>,
    surveys: &[Survey],
    is_complete: bool,
) -> Result<Next, Exit> {
    let handle = CancelHandle::new();
    let passwords = args.password.read(&handle).await?;
    let transport = Arc::new(Shared::new(Options { passwords, ..env::ssh_options(RunId::generate()) }, None));
    let shown = show_progress(surveys);
    let owing = async { check::owing(env::location(common)?).await };
    let (mut diagnosis, owing) = tokio::join!(diagnoser.diagnose(surveys, transport.clone(), &handle.cancel), owing);
    transport.close().await;
    if handle.is_cancelled() {
        return Err(Exit::Cancelled);
    }
    drop(handle);
    if shown {
        // not through `print`, which strips control codes where colours are off
        let _ = std::io::stderr().write_all(b"\x1b[A\x1b[2K");
    }
    let owing = owing.unwrap_or_else(|why| {
        diagnosis.warnings.push(format!("cannot list open duties: {why}"));
        Vec::new()
    });
    print::warnings(&diagnosis.warnings);
    let inventory: Vec<String> = args.inventory.iter().map(|path| path.display().to_string()).collect();
    let mut view =
        diagnosis.view(&inventory, check::duties(&owing, &diagnoser.inventory, &args.inventory), is_complete);
    let duties = view.duties.iter_mut().map(|duty| &mut duty.command);
    for command in duties.chain(view.recommended.iter_mut().map(|one| &mut one.command)) {
        *command = with_options(std::mem::take(command), args, common);
    }
    match common.output {
        Output::Json => print::json(&serde_json::json!(view)),
        Output::Text => out!("{}", report::diagnosis_text(&view, print::look())),
    }
    let is_attended = common.output == Output::Text && operator::has_terminal() && std::io::stdout().is_terminal();
    if let Some(fit) = diagnosis.fits.into_iter().next().filter(|_| is_attended)
        && offer(&fit.recovery.book.name.value).await?
    {
        return Ok(Next::Start(fit));
    }
    Ok(Next::End(if view.state == Health::Healthy { Exit::Ok } else { Exit::Failed }))
}

/// Shows a line of progress on a terminal. Returns whether that line can be erased.
fn show_progress(surveys: &[Survey]) -> bool {
    let is_terminal = std::io::stderr().is_terminal();
    if is_terminal {
        let names: Vec<&str> = surveys.iter().map(|survey| survey.name.as_str()).collect();
        errln!("Reading the hosts with {}…", escape(&names.join(", ")));
    }
    is_terminal && env::supports_cursor()
}

/// Adds the options of this command line that the next one needs too. It finds those of the environment by itself.
fn with_options(mut command: CommandLine, args: &DiagnoseArgs, common: &Common) -> CommandLine {
    if let Some(option) = args.password.option() {
        command = command.with(&[&option]);
    }
    let is_typed = |value: &String, variable: &str| controller::var(variable).as_ref() != Some(value);
    let state = common.state.as_ref().map(|folder| folder.display().to_string());
    if let Some(state) = state.filter(|state| is_typed(state, "REFLOAT_STATE")) {
        command = command.with(&["--state", &state]);
    }
    match common.store.as_ref().filter(|store| is_typed(store, env::STORE)) {
        Some(store) if may_hold_password(store) => command.withheld.push("--store".to_owned()),
        Some(store) => command = command.with(&["--store", store]),
        None => {}
    }
    command
}

fn may_hold_password(store: &str) -> bool {
    let Ok(url) = url::Url::parse(store) else { return true };
    url.password().is_some() || url.query_pairs().any(|(key, _)| key == "password")
}

/// Asks whether to start a runbook.
async fn offer(runbook: &str) -> Result<bool, Exit> {
    let [Ok(mut interrupt), Ok(mut terminate)] = [SignalKind::interrupt(), SignalKind::terminate()].map(signal) else {
        return Ok(false);
    };
    Lines::here().discard().await;
    print::tell(&format!("Start {}? [y/N] ", escape(runbook)));
    // exactly one line: the next ones answer the questions of the run
    let line = tokio::task::spawn_blocking(|| std::io::stdin().lines().next());
    tokio::select! {
        line = line => {
            let answer = line.ok().flatten().and_then(Result::ok).unwrap_or_default();
            return Ok(matches!(answer.trim().to_lowercase().as_str(), "y" | "yes"));
        }
        _ = interrupt.recv() => {}
        _ = terminate.recv() => {}
    }
    print::tell("\n");
    Err(Exit::Cancelled)
}
