//! `refloat diagnose`: reads the hosts, says what is wrong, and recommends recoveries. It changes nothing by itself.

use std::io::{IsTerminal as _, Write as _};
use std::path::PathBuf;
use std::sync::Arc;
use std::time::Duration;

use clap::{Args, FromArgMatches as _};
use tokio::signal::unix::{SignalKind, signal};

use super::run::RunArgs;
use crate::base::exit::Exit;
use crate::base::health::Health;
use crate::base::ids::RunId;
use crate::cli::args::diagnosis::{Diagnoser, Fit, warn};
use crate::cli::args::{Common, Output, Params, load};
use crate::cli::env;
use crate::cli::runtime::{self, OrExit as _};
use crate::cli::ui::operator::{self, Lines};
use crate::cli::ui::passwords::PasswordArgs;
use crate::cli::ui::signals::CancelHandle;
use crate::cli::ui::{help_text, print};
use crate::controller;
use crate::event::Verdict;
use crate::journal::{Journal, JournalError, RunStatus, RunSummary};
use crate::project::{self, Survey};
use crate::report::{self, escape};
use crate::transport::shared::Shared;
use crate::transport::ssh::Options;
use crate::view::{CommandLine, DiagnosisView, DutyView};

/// How long a diagnosis waits for the journal, whose database may be part of the outage.
const JOURNAL_TIMEOUT: Duration = Duration::from_secs(5);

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
    let diagnoser = Diagnoser { inventory, sources, paths: &args.inventory, params: &args.param };
    let (surveys, is_complete) = applicable(args, &diagnoser)?;
    match runtime::block_on_hosts(diagnose(args, common, diagnoser, &surveys, is_complete))?? {
        Next::End(exit) => Ok(exit),
        Next::Start(fit) => super::run::run(&run_args(args, &fit)?, common),
    }
}

/// What follows a diagnosis.
enum Next {
    End(Exit),
    Start(Fit),
}

/// The surveys of the area that apply to the inventory, and whether every runbook could say which survey it names.
fn applicable(args: &DiagnoseArgs, diagnoser: &Diagnoser<'_>) -> Result<(Vec<Survey>, bool), Exit> {
    let runbooks = args.area.as_deref().map_or_else(project::catalog, project::area);
    let (surveys, warnings) = project::surveys(runbooks);
    warn(&warnings);
    if let (Some(area), true) = (&args.area, surveys.is_empty()) {
        return Err(format!("no runbook of `{area}` has the key `diagnose`; list all with `refloat runbooks`"))
            .or_exit(Exit::Usage);
    }
    if let Some((name, _)) = args.param.iter().find(|(name, _)| !surveys.iter().any(|survey| survey.has_param(name))) {
        return Err(format!("no survey or recovery has a param `{name}`")).or_exit(Exit::Usage);
    }
    let (mut applicable, mut help) = (Vec::new(), Vec::new());
    for survey in surveys {
        match survey.unmet(&diagnoser.inventory, &args.param) {
            None => applicable.push(survey),
            Some(why) => help.push(format!("\n  {}: {why}", survey.name)),
        }
    }
    if applicable.is_empty() {
        let help = help.concat();
        return Err(format!(
            "no survey applies to this inventory{help}\nAdd the group to the inventory, or name the hosts with -p. \
             `refloat show SURVEY` lists the params."
        ))
        .or_exit(Exit::Text);
    }
    Ok((applicable, warnings.is_empty()))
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
    let ((findings, fits, mut warnings), owing) =
        tokio::join!(diagnoser.diagnose(surveys, transport.clone(), &handle.cancel), owing(common));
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
        warnings.push(format!("cannot list open duties: {why}"));
        Vec::new()
    });
    warn(&warnings);
    let mut duties = duties(&owing, args, common);
    duties.retain(|duty| diagnoser.inventory.host(&duty.host).is_some());
    let inventory: Vec<String> = args.inventory.iter().map(|path| path.display().to_string()).collect();
    let mut recommended: Vec<_> = fits.iter().map(|fit| fit.recommendation(&inventory)).collect();
    for one in &mut recommended {
        one.command = with_options(std::mem::take(&mut one.command), args, common);
    }
    let mut view = DiagnosisView::new(findings, duties, recommended);
    if !is_complete && view.state == Health::Healthy {
        view.state = Health::Unknown;
        report::INCOMPLETE.clone_into(&mut view.summary);
    }
    match common.output {
        Output::Json => print::json(&serde_json::json!(view)),
        Output::Text => out!("{}", report::diagnosis_text(&view, print::look())),
    }
    let is_attended = common.output == Output::Text && operator::has_terminal() && std::io::stdout().is_terminal();
    if let Some(fit) = fits.into_iter().next().filter(|_| is_attended)
        && offer(&fit.recovery.book.name.value).await?
    {
        return Ok(Next::Start(fit));
    }
    Ok(Next::End(if view.state == Health::Healthy { Exit::Ok } else { Exit::Failed }))
}

/// Says on a terminal what takes time. Returns whether that line can be erased.
fn show_progress(surveys: &[Survey]) -> bool {
    let is_terminal = std::io::stderr().is_terminal();
    if is_terminal {
        let names: Vec<&str> = surveys.iter().map(|survey| survey.name.as_str()).collect();
        errln!("Reading the hosts with {}…", escape(&names.join(", ")));
    }
    is_terminal && env::supports_cursor()
}

/// The runs with open duties.
async fn owing(common: &Common) -> Result<Vec<RunSummary>, Box<dyn std::error::Error>> {
    let location = env::location(common)?;
    let read = async {
        match tokio::task::spawn_blocking(move || Journal::read_at(&location)).await? {
            Err(JournalError::NoJournal { .. }) => Ok(Vec::new()),
            journal => Ok::<_, Box<dyn std::error::Error>>(journal?.owing(usize::MAX).await?),
        }
    };
    tokio::time::timeout(JOURNAL_TIMEOUT, read).await.map_err(|_| "the journal does not answer")?
}

/// The open duties of these runs, without those of drills and of runs that ended before their first change.
fn duties(runs: &[RunSummary], args: &DiagnoseArgs, common: &Common) -> Vec<DutyView> {
    let mut all = Vec::new();
    let counts = |run: &&RunSummary| {
        !run.state.header().drill && !matches!(run.status, RunStatus::Closed(Verdict::Refused | Verdict::Unreachable))
    };
    for summary in runs.iter().filter(counts) {
        let run = summary.run().to_string();
        let mut command = CommandLine::default().with(&["refloat", "duty", &run]);
        // its hosts may have moved since
        if has_inventory(summary, &args.inventory) {
            for path in &args.inventory {
                command = command.with(&["-i", &path.display().to_string()]);
            }
        }
        let command = with_options(command, args, common);
        all.extend(summary.state.open_duties().map(|duty| DutyView {
            run: run.clone(),
            host: duty.host.clone(),
            step: duty.step.clone(),
            command: command.clone(),
        }));
    }
    all
}

/// Whether a run was planned from these sources of an inventory.
fn has_inventory(run: &RunSummary, paths: &[PathBuf]) -> bool {
    let own = run.state.header().origin.iter().flat_map(|origin| &origin.inventory);
    let real = |path: PathBuf| path.canonicalize().unwrap_or(path);
    own.map(|path| real(path.as_str().into())).eq(paths.iter().cloned().map(real))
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

/// The arguments of `refloat run` for a recovery, secrets included.
fn run_args(args: &DiagnoseArgs, fit: &Fit) -> Result<RunArgs, Exit> {
    let mut words = vec!["run".to_owned()];
    words.extend(args.inventory.iter().map(|path| format!("--inventory={}", path.display())));
    words.extend(fit.proposed.params.iter().map(|(name, value)| format!("--param={name}={value}")));
    words.extend(args.password.option());
    words.extend(["--".to_owned(), fit.recovery.argument()]);
    let matches = RunArgs::augment_args(clap::Command::new("run")).try_get_matches_from(words);
    matches.and_then(|matches| RunArgs::from_arg_matches(&matches)).or_exit(Exit::Usage)
}
