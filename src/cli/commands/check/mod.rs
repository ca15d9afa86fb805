//! `refloat check`: a dry run that reads from the real hosts and changes nothing. Several runbooks share connections.

mod explain;
mod exports;
mod files;
mod invalid;
mod notify;
mod since_last;
mod surveys;
mod table;

use std::cell::LazyCell;
use std::collections::HashMap;
use std::path::PathBuf;
use std::sync::Arc;
use std::sync::atomic::AtomicU32;

use clap::Args;
use serde_json::Value;

use exports::Exports;
use invalid::InvalidRunbooks;
use notify::Notify;
use since_last::Earlier;
use table::Table;

use crate::base::clock::SystemClock;
use crate::base::diag::{Diagnostics, Severity};
use crate::base::exit::Exit;
use crate::base::ids::RunId;
use crate::base::reason::{Code, Reason};
use crate::base::span::Sources;
use crate::cli::args::planned::{self, Planned};
use crate::cli::args::{Common, Output, Params, Subject, plan_file};
use crate::cli::runtime::{self, OrExit as _, Stop};
use crate::cli::ui::execute::{self, Answers};
use crate::cli::ui::passwords::PasswordArgs;
use crate::cli::ui::signals::CancelHandle;
use crate::cli::ui::{help_text, print, space};
use crate::cli::{env, job};
use crate::discovery::Refresh;
use crate::event::{Closed, RunState, Verdict};
use crate::exec::{Dry, Engine, NewRun};
use crate::journal::{Journal, JournalError, Listed};
use crate::project::{self, Inputs};
use crate::report::{self, CheckedBook, Checks, Detail, Unchecked, escape};
use crate::runbook::Runbook;
use crate::transport::shared::Shared;
use crate::transport::ssh::Options;
use crate::view::{Readiness, ReadinessView, diagnoses};

/// `refloat check`
#[derive(Args, Debug)]
#[command(after_help = help_text::CHECK)]
pub struct CheckArgs {
    /// Runbook files, names, areas or folders [default: runbooks, else the built-in ones].
    #[arg(value_name = "RUNBOOK")]
    pub runbooks: Vec<PathBuf>,
    /// Inventory file, folder, program or list of hosts; repeatable.
    #[arg(short, long, value_name = "FILE")]
    pub inventory: Vec<PathBuf>,
    #[command(flatten)]
    pub param: Params,
    /// Limit the steps to these hosts, such as `web:!web-3`.
    #[arg(short, long, value_name = "SELECTOR", conflicts_with = "plan")]
    pub limit: Option<String>,
    /// Fail unless the outage is present, as a run would.
    #[arg(long)]
    pub now: bool,
    #[command(flatten)]
    pub shown: Shown,
    /// Check a plan saved by `refloat plan --out`.
    #[arg(long, value_name = "FILE", conflicts_with_all = ["runbooks", "inventory"])]
    pub plan: Option<PathBuf>,
    /// Show what changed since the last check.
    #[arg(long)]
    pub since_last: bool,
    #[command(flatten)]
    pub password: PasswordArgs,
    #[command(flatten)]
    pub notify: Notify,
    #[command(flatten)]
    pub exports: Exports,
}

impl CheckArgs {
    /// The files of the runbooks. What is wrong with their names is told when they are planned.
    pub fn files(&self) -> Vec<PathBuf> {
        files::runbooks(&self.runbooks, &self.param, &Diagnostics::new())
    }
}

/// What is shown beside the results.
#[derive(Args, Debug)]
pub struct Shown {
    /// Show how files would change, without secrets and binary files.
    #[arg(long)]
    pub diff: bool,
    /// Show all requests, and the commands that a run would send.
    #[arg(long)]
    pub explain: bool,
}

pub fn run(args: &CheckArgs, common: &Common) -> Result<Exit, Exit> {
    args.notify.can_sign()?;
    let mut table = Table::new(&args.inventory);
    let plans = match &args.plan {
        Some(file) => vec![(file.clone(), plan_file::take(file, &args.param, &for_people(common)))],
        None => make_plans(args, common, &mut table)?,
    };
    runtime::block_on_hosts(check_all(args, common, table, plans))
}

/// Findings are printed as text also with `--output json`, whose one document comes at the end.
fn for_people(common: &Common) -> Common {
    Common { output: Output::Text, ..common.clone() }
}

/// The runbook files, each with its plan or the exit code of why there is none.
type Plans = Vec<(PathBuf, Result<Planned, Exit>)>;

/// Plans the runbooks that apply. Those that do not, and the invalid ones, are added to the table.
fn make_plans(args: &CheckArgs, common: &Common, table: &mut Table) -> Result<Plans, Exit> {
    let diags = Diagnostics::new();
    let mut files = files::runbooks(&args.runbooks, &args.param, &diags);
    if diags.has_errors() {
        return Err(print::findings(&Sources::default(), &diags.into_sorted(), common));
    }
    table.take_revisions(&files);
    let shared = files.len() > 1;
    let inventory = LazyCell::new(|| {
        project::inventory(&args.inventory, &Refresh::Now, &mut Sources::default(), &diags)
            .filter(|_| !diags.has_errors())
    });
    let mut left_out = Vec::new();
    files.retain(|file| {
        // a server names all runbooks of its folder
        let is_swept = job::is_diagnosis() || (shared && job::label().is_some());
        let in_folder = Some(file).filter(|file| !args.runbooks.contains(file) || is_swept);
        let Some((book, why)) = in_folder.and_then(|file| project::left_out(file, &args.param, || inventory.as_ref()))
        else {
            return true;
        };
        table.add_unchecked(file, &book.name.value, Readiness::LeftOut, &why);
        left_out.push(book);
        false
    });
    let one = |runbook: PathBuf| {
        let subject = Subject {
            runbook: runbook.clone(),
            inventory: args.inventory.clone(),
            param: args.param.clone(),
            limit: args.limit.clone(),
        };
        let inputs = Inputs { dry: true, shared, ..planned::inputs(&subject) };
        let (mut sources, findings) = (Sources::default(), Diagnostics::new());
        let planned = Planned::with_findings(&subject, inputs, &for_people(common), &mut sources, &findings);
        if let Some(error) = findings.into_sorted().iter().find(|finding| finding.severity == Severity::Error) {
            let row =
                table.add_unchecked(&runbook, &project::runbook_name(&runbook), Readiness::Invalid, &error.message);
            row.subject = error.reason(&sources).subject;
        }
        (runbook, planned)
    };
    let plans: Plans = files.into_iter().map(one).collect();
    match unknown_param(&args.param, &plans, &left_out).filter(|_| shared) {
        None => Ok(plans),
        Some(name) => {
            print::error(format!("none of these runbooks has a param `{name}`"));
            Err(Exit::Usage)
        }
    }
}

/// Finds a param that none of several runbooks has.
fn unknown_param<'a>(given: &'a [(String, String)], plans: &Plans, left_out: &[Runbook]) -> Option<&'a str> {
    let made: Option<Vec<&Planned>> = plans.iter().map(|(_, planned)| planned.as_ref().ok()).collect();
    let books: Vec<&Runbook> = made?.into_iter().map(|planned| &planned.plan.runbook).chain(left_out).collect();
    let known = |name: &str| books.iter().any(|book| book.params.contains_key(name));
    given.iter().map(|(name, _)| name.as_str()).find(|name| !known(name))
}

/// The result of one runbook.
pub struct Checked {
    pub runbook: PathBuf,
    /// Its name, or its file if the name cannot be read.
    pub name: String,
    pub exit: Exit,
    /// The dry run, as recorded in the journal.
    pub state: Result<RunState, Unchecked>,
    pub rehearsed: Vec<String>,
    /// What changed since the last check, as JSON.
    pub since: Option<Value>,
}

/// What all runbooks of one call share: the journal, the connections and the earlier checks.
struct Checker<'a> {
    args: &'a CheckArgs,
    common: &'a Common,
    handle: CancelHandle,
    transport: Arc<Shared>,
    /// The commands of probes that ran since the last report.
    commands: Arc<AtomicU32>,
    /// None if it cannot be opened; the error was printed.
    journal: Option<Journal>,
    /// Earlier checks, if this one is compared with them.
    earlier: Option<Earlier>,
    invalid: InvalidRunbooks,
    /// The checks that an interrupted process of the same job has finished.
    finished: Vec<RunState>,
}

async fn check_all(args: &CheckArgs, common: &Common, mut table: Table, mut plans: Plans) -> Exit {
    let handle = CancelHandle::new();
    let passwords = match args.password.read(&handle).await {
        Ok(passwords) => passwords,
        Err(exit) => return exit,
    };
    let commands = Arc::default();
    let observer = explain::observe(&commands, args.shown.explain && common.output == Output::Text);
    let options = Options { passwords, ..env::ssh_options(RunId::generate()) };
    let transport = Arc::new(Shared::new(options, Some(observer)));
    let journal = journal(common);
    let invalid = InvalidRunbooks::read(args.since_last || args.notify.is_set(), common);
    let finished = match &journal {
        Some(journal) => job::finished_checks(journal).await,
        None => Ok(Vec::new()),
    };
    let Ok(finished) = finished.or_exit(Exit::Unreachable) else { return Exit::Unreachable };
    if let Some(journal) = &journal {
        space::warn(journal).await;
        let made: Vec<_> = plans.iter().filter_map(|(_, planned)| Some(&*planned.as_ref().ok()?.plan)).collect();
        match table.no_longer_applying(journal, &made).await {
            Ok(files) => plans.extend(files.into_iter().map(|file| (file, Err(Exit::Text)))),
            Err(error) => print::failure(&error),
        }
    }
    if args.param.is_empty() && args.limit.is_none() && args.plan.is_none() {
        surveys::apply(&mut plans, &args.inventory, transport.clone(), &handle.cancel).await;
    }
    let mut checker = Checker { args, common, handle, transport, commands, journal, earlier: None, invalid, finished };
    let mut checked: Vec<Checked> = Vec::new();
    for (runbook, planned) in plans {
        let broken = checked.last().is_some_and(|last| last.exit == Exit::Bug || last.is_left());
        checked.push(if broken || checker.handle.is_cancelled() {
            Checked::not(runbook, &planned, Exit::Cancelled, Unchecked::Ended)
        } else {
            checker.check(runbook, planned).await
        });
    }
    checker.transport.close().await;
    checker.invalid.write();
    let left: Vec<String> = checked.iter().filter(|one| one.is_left()).map(|one| escape(&one.name)).collect();
    if !left.is_empty() {
        errln!("Not checked, because the check was cancelled: {}", left.join(", "));
    }
    for one in &checked {
        one.add_to(&mut table);
    }
    let table = table.finish(checker.journal.as_ref(), args.plan.is_none() && args.limit.is_none()).await;
    let (channels, settings) = args.notify.channels(common);
    let exit = worst(&checked, Some(settings));
    match common.output {
        Output::Json => print::json(&document(&checked, &table, exit)),
        // the report of one named runbook needs no summary
        Output::Text if args.plan.is_some() || matches!(&args.runbooks[..], [one] if files::is_one(one)) => {
            for (_, found) in diagnoses(&table.runbooks) {
                out!("\n{}", report::diagnosed_text(found, print::look()));
            }
        }
        Output::Text => out!("\n{}", report::readiness_text(&table, print::look())),
    }
    if checked.is_empty() {
        print::error("no runbook applies to this inventory; to check one anyway, name it");
    }
    let names = unique_names(&checked);
    let states = checked.iter().map(|one| one.state.as_ref().map_err(|why| *why));
    let books: Vec<_> = names.iter().zip(states).map(|(name, state)| CheckedBook { name, state }).collect();
    let runs = args.exports.runs(checker.journal.as_ref()).await;
    let written = args.exports.write(&books, &table.runbooks, runs.as_deref());
    let each = checked.iter().map(|one| (one.name.as_str(), one.runbook.as_path(), one.state.as_ref().ok()));
    args.notify.send(channels.as_ref(), &mut notify::round(each, &table), &checker.handle.cancel, common).await;
    written.err().unwrap_or(exit)
}

fn journal(common: &Common) -> Option<Journal> {
    let location = runtime::location(common).ok()?;
    Journal::write_at(&location).map_err(|error| print::failure(&error)).ok()
}

/// The names of the runbooks. Two files may hold runbooks of the same name.
fn unique_names(checked: &[Checked]) -> Vec<String> {
    let mut seen = HashMap::new();
    for one in checked {
        *seen.entry(one.name.as_str()).or_insert(0) += 1;
    }
    let name = |one: &Checked| match seen[one.name.as_str()] {
        1 => one.name.clone(),
        _ => format!("{} ({})", one.name, one.runbook.display()),
    };
    checked.iter().map(name).collect()
}

/// The exit code of several checks, and of invalid settings, is the worst one. Having checked nothing is no success.
pub fn worst(checked: &[Checked], settings: Option<Exit>) -> Exit {
    const ORDER: [Exit; 8] = [
        Exit::Bug,
        Exit::Attention,
        Exit::Cancelled,
        Exit::Usage,
        Exit::Text,
        Exit::Unreachable,
        Exit::Refused,
        Exit::Failed,
    ];
    let mut worst =
        ORDER.into_iter().filter(|exit| settings == Some(*exit) || checked.iter().any(|one| one.exit == *exit));
    worst.next().unwrap_or(if checked.is_empty() { Exit::Text } else { Exit::Ok })
}

impl Checked {
    /// A runbook without a dry run.
    fn not(runbook: PathBuf, planned: &Result<Planned, Exit>, exit: Exit, why: Unchecked) -> Self {
        let name = match planned {
            Ok(planned) => planned.plan.runbook.name.value.clone(),
            Err(_) => project::runbook_name(&runbook),
        };
        Self { runbook, name, exit, state: Err(why), rehearsed: Vec::new(), since: None }
    }

    fn add_to(&self, table: &mut Table) {
        match &self.state {
            Ok(state) => table.add(&self.runbook, report::readiness::of_check(&Listed::of(state))),
            // it is invalid
            Err(_) if table.has(&self.runbook) => {}
            Err(_) => {
                let why = if self.is_left() { "the check was cancelled" } else { "the check could not start" };
                table.add_unchecked(&self.runbook, &self.name, Readiness::NotChecked, why);
            }
        }
    }

    /// Whether the check was cancelled before this runbook.
    fn is_left(&self) -> bool {
        self.state.as_ref().err() == Some(&Unchecked::Ended)
    }
}

impl Checker<'_> {
    async fn check(&mut self, runbook: PathBuf, planned: Result<Planned, Exit>) -> Checked {
        let shown = self.args.since_last && self.common.output == Output::Text;
        let since = self.invalid.change(&runbook, planned.is_err(), shown);
        if let Some(change) = &since {
            self.args.notify.queue(change, self.common).await;
        }
        let none = Checked::not(runbook, &planned, Exit::Unreachable, Unchecked::NotBegun);
        let planned = match planned {
            Ok(planned) => planned,
            Err(exit) => return Checked { exit, since, ..none },
        };
        let rehearsed = planned.rehearsed.clone();
        let Some((exit, state)) = self.dry_run(planned).await else { return Checked { rehearsed, ..none } };
        let compares = self.args.since_last || self.args.notify.is_set();
        let since = if compares && state.ready().is_some() { self.compare(&state).await } else { None };
        Checked { exit, state: Ok(state), rehearsed, since, ..none }
    }

    /// Makes the dry run. None if it cannot start; the error was printed.
    async fn dry_run(&self, planned: Planned) -> Option<(Exit, RunState)> {
        let untrusted = planned.check_owners().err();
        let refused = Vec::from_iter(untrusted.map(|why| Reason::new(Code::UntrustedFile, why.to_string())));
        let Planned { plan, origin, rehearsed, diagnosis, .. } = planned;
        if let Some(state) = self.finished.iter().find(|state| state.header().plan == plan.digest) {
            return Some((exit(state.closed()?.1.verdict), state.clone()));
        }
        let (args, common) = (self.args, self.common);
        let engine = Engine::new(self.journal.clone()?, Arc::new(SystemClock::default()));
        let new = NewRun { reason: job::label(), origin: Some(origin), ..NewRun::default() };
        let dry = Dry { now: args.now, explain: args.shown.explain, refused, diagnosis, ..Dry::default() };
        let session =
            engine.check(plan, new, dry).await.map_err(|error| Stop::from(error).exit(runtime::no_journal)).ok()?;
        let commands = Arc::clone(&self.commands);
        let detail = Detail { diff: args.shown.diff, explain: args.shown.explain, rehearsed, commands };
        let reporter: Box<dyn report::Reporter> = match common.output {
            Output::Json => Box::new(report::Silent),
            Output::Text => Box::new(Checks::new(std::io::stdout(), print::look(), detail)),
        };
        let (log, transport, handle) = (session.run.log.clone(), Arc::clone(&self.transport), self.handle.clone());
        let exit = match execute::attend_with(session, Answers::default(), transport, reporter, handle, common).await {
            Ok(Closed { verdict, .. }) => exit(verdict),
            Err(exit) => exit,
        };
        Some((exit, log.state()))
    }

    /// Shows what changed since the last check of the same runbook, and queues it for the hooks.
    async fn compare(&mut self, state: &RunState) -> Option<Value> {
        let journal = self.journal.as_ref()?;
        let failed = |error: JournalError| print::failure(&error);
        let earlier = match &mut self.earlier {
            Some(earlier) => earlier,
            none => none.insert(Earlier::of(journal).await.map_err(failed).ok()?),
        };
        let last = earlier.last(journal, state).await.map_err(failed).ok()?;
        let change = state.change_since(last.as_ref());
        if self.common.output == Output::Text && self.args.since_last {
            for line in since_last::words(&change, last.as_ref()) {
                outln!("  {line}");
            }
        }
        let document = since_last::document(&change, state, last.as_ref());
        if !change.is_empty() {
            self.args.notify.queue(&document, self.common).await;
        }
        Some(document)
    }
}

/// With unreachable hosts the answer is "not ready". A check cannot be resumed, so a detached one is cancelled.
pub fn exit(verdict: Verdict) -> Exit {
    match verdict {
        Verdict::Unreachable | Verdict::Failed => Exit::Failed,
        Verdict::Detached => Exit::Cancelled,
        verdict => verdict.exit(),
    }
}

pub fn document(checked: &[Checked], table: &ReadinessView, exit: Exit) -> serde_json::Value {
    let each = checked.iter().map(|one| {
        let result = one.state.as_ref().ok().map(report::check_json);
        serde_json::json!({
            "file": one.runbook,
            "exit": one.exit.code(),
            "rehearsed": one.rehearsed,
            "since_last": one.since,
            "check": result,
        })
    });
    let surveys = diagnoses(&table.runbooks).into_iter().map(|(_, found)| {
        serde_json::json!({
            "survey": found.survey,
            "state": found.state,
            "summary": found.summary,
            "command": found.command,
        })
    });
    serde_json::json!({
        "surveys": surveys.collect::<Vec<_>>(),
        "ready": !checked.is_empty() && checked.iter().all(|one| one.exit == Exit::Ok),
        "exit": exit.code(),
        "checks": each.collect::<Vec<_>>(),
        "runbooks": table.runbooks,
    })
}
