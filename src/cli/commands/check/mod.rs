//! `refloat check`: a dry run that reads from the real hosts and changes nothing. Several runbooks share connections.

mod choice;
mod explain;
mod exports;
mod notify;
mod survey;

use std::path::PathBuf;
use std::sync::Arc;
use std::sync::atomic::AtomicU32;

use clap::Args;
use serde_json::Value;

use choice::Choice;
use exports::ExportArgs;
use notify::CheckNotifyArgs;

use crate::args::risks::RiskArgs;
use crate::args::{CommonArgs, OutputFormat, ParamArgs, plan_file, scope};
use crate::env;
use crate::runtime::{self, OrExit as _, VerbStop};
use crate::ui::execute::{self, AnswerArgs};
use crate::ui::passwords::PasswordArgs;
use crate::ui::progress::ProgressLine;
use crate::ui::signals::CancelHandle;
use crate::ui::{help_text, print, space};
use refloat_base::diag::Diagnostics;
use refloat_base::exit::Exit;
use refloat_base::ids::RunId;
use refloat_check::{
    self as check, ByHand, CheckTable, CheckedRunbook, InvalidRunbooks, PlannedRunbook, PlanningScope, RunbookChecker,
    RunbookPlans, SinceLast, StartedCheck,
};
use refloat_event::RunState;
use refloat_exec::DryRunOptions;
use refloat_journal::Journal;
use refloat_notify::Notifier;
use refloat_report::{self as report, CheckDetail, CheckReporter, CheckedBook, NotCheckedReason, Verbosity, escape};
use refloat_transport::shared::SharedLinks;
use refloat_transport::ssh::TransportOptions;
use refloat_view::{Readiness, ReadinessView, diagnoses};

/// `refloat check`
#[derive(Args, Debug)]
#[command(after_help = help_text::CHECK)]
pub struct CheckArgs {
    /// Runbook files, names, areas or folders [default: runbooks, and the built-in ones that apply].
    #[arg(value_name = "RUNBOOK")]
    pub runbooks: Vec<PathBuf>,
    /// Inventory file, folder, program or list of hosts; repeatable.
    #[arg(short, long, value_name = "FILE")]
    pub inventory: Vec<PathBuf>,
    #[command(flatten)]
    pub param: ParamArgs,
    /// Limit the steps to these hosts, such as `web:!web-3`.
    #[arg(short, long, value_name = "SELECTOR", conflicts_with = "plan")]
    pub limit: Option<String>,
    /// Fail unless the outage is present, as a run would.
    #[arg(long)]
    pub now: bool,
    #[command(flatten)]
    pub shown: CheckDetailArgs,
    /// Check a plan saved by `refloat plan --out`.
    #[arg(long, value_name = "FILE", conflicts_with_all = ["runbooks", "inventory"])]
    pub plan: Option<PathBuf>,
    /// Show what changed since the last check.
    #[arg(long)]
    pub since_last: bool,
    #[command(flatten)]
    pub risks: RiskArgs,
    #[command(flatten)]
    pub password: PasswordArgs,
    #[command(flatten)]
    pub notify: CheckNotifyArgs,
    #[command(flatten)]
    pub exports: ExportArgs,
}

impl CheckArgs {
    /// The files of the runbooks. Planning reports wrong names.
    pub fn files(&self) -> Vec<PathBuf> {
        check::runbooks(&self.runbooks, &self.param, &Diagnostics::new())
    }

    fn scope(&self) -> PlanningScope<'_> {
        scope(&self.inventory, &self.param, self.limit.as_deref())
    }

    fn is_of_one(&self) -> bool {
        self.plan.is_some() || matches!(&self.runbooks[..], [one] if check::is_one(one))
    }

    /// Whether the steps of so many dry runs are shown. Otherwise the table says it all.
    fn shows_steps(&self, runbooks: usize, common: &CommonArgs) -> bool {
        runbooks <= 1 || self.shown.diff || self.shown.explain || env::verbosity(common) == Verbosity::Events
    }

    /// The command line, unless a server has made it or it has an option for schedules.
    fn by_hand(&self, common: &CommonArgs) -> Option<ByHand<'_>> {
        let is_scheduled = self.compares() || self.exports.is_set() || common.caller.job().is_some();
        (!is_scheduled).then(|| ByHand { named: &self.runbooks, params: &self.scope().params.pairs })
    }

    /// Whether each check is compared with the last one.
    fn compares(&self) -> bool {
        self.since_last || self.notify.is_set()
    }
}

/// Details beside the results.
#[derive(Args, Debug)]
pub struct CheckDetailArgs {
    /// Show how files would change, without secrets and binary files.
    #[arg(long)]
    pub diff: bool,
    /// Show all requests, and the commands that a run would send.
    #[arg(long)]
    pub explain: bool,
}

pub fn run(args: &CheckArgs, common: &CommonArgs) -> Result<Exit, Exit> {
    if let Some(errand) = common.caller.errand() {
        return survey::run(errand, &args.runbooks, args.scope(), &args.password, common);
    }
    args.notify.can_sign()?;
    let mut table = CheckTable::new(&args.inventory);
    let mut choice = Choice::new(args, common);
    let plans = match &args.plan {
        Some(file) => vec![(file.clone(), plan_file::take(file, &args.param, &common.for_people()))],
        None => choice.plans(&mut table)?,
    };
    runtime::block_on_hosts(check_all(args, common, table, (choice, plans)))?
}

async fn check_all(
    args: &CheckArgs,
    common: &CommonArgs,
    mut table: CheckTable,
    (choice, mut plans): (Choice<'_>, RunbookPlans),
) -> Result<Exit, Exit> {
    let handle = CancelHandle::new();
    let passwords = args.password.read(&handle).await?;
    let commands = Arc::default();
    let observer = explain::observe(&commands, args.shown.explain && common.output == OutputFormat::Text);
    let options = TransportOptions { passwords, ..env::ssh_options(RunId::generate()) };
    let transport = Arc::new(SharedLinks::new(options, Some(observer)).with_memory());
    let journal = journal(common);
    let invalid = InvalidRunbooks::read(if args.compares() { env::state(common).ok() } else { None });
    let mut checker = None;
    if let Some(journal) = &journal {
        let new = RunbookChecker::new(journal.clone(), common.caller.job(), common.caller.finished());
        checker = Some(new.await.or_exit(Exit::Unreachable)?);
        space::warn(journal).await;
    }
    if args.plan.is_none() {
        choice.complete((&mut plans, &mut table), journal.as_ref(), &transport, &handle).await;
    }
    let shows_steps = args.shows_steps(plans.len(), common);
    let mut terminal = Terminal { args, common, shows_steps, handle: &handle, transport, commands, checker, invalid };
    let (channels, settings) = args.notify.channels(common);
    let checked = Box::pin(terminal.check_each(plans, (channels.as_ref(), table.inventory()))).await;
    for one in &checked {
        table.add_checked(one);
    }
    if let Some(journal) = &journal
        && let Err(error) =
            table.add_history(journal, args.plan.is_none() && args.limit.is_none(), args.by_hand(common)).await
    {
        print::failure(&error);
    }
    let table = table.into_view();
    let exit = check::worst(&checked, Some(settings));
    let exit = args.risks.of_check(exit, &table, common);
    summary(args, common, &checked, &table, exit);
    let names = check::unique_names(&checked);
    let states = checked.iter().map(|one| one.state.as_ref().map_err(|why| *why));
    let books: Vec<_> = names.iter().zip(states).map(|(name, state)| CheckedBook { name, state }).collect();
    let runs = args.exports.runs(journal.as_ref()).await;
    let written = args.exports.write(&books, &table.runbooks, runs.as_ref());
    let mut round = check::round(&checked, &table, common.caller.server());
    args.notify.send(channels.as_ref(), &mut round, &handle.cancel, common).await;
    written.map(|()| exit)
}

fn journal(common: &CommonArgs) -> Option<Journal> {
    let location = runtime::location(common).ok()?;
    Journal::write_at(&location).map_err(|error| print::failure(&error)).ok()
}

fn summary(args: &CheckArgs, common: &CommonArgs, checked: &[CheckedRunbook], table: &ReadinessView, exit: Exit) {
    match common.output {
        OutputFormat::Json => print::json(&check::document(checked, table, exit)),
        // the report of one named runbook needs no table
        OutputFormat::Text if args.is_of_one() => {
            for (_, found) in diagnoses(&table.runbooks) {
                out!("\n{}", report::diagnosed_text(found, print::look()));
            }
        }
        OutputFormat::Text if args.shows_steps(checked.len(), common) => {
            out!("\n{}", report::readiness_text(table, print::look()));
        }
        OutputFormat::Text => {
            out!("{}", report::readiness_text(table, print::look()));
            if table.runbooks.iter().any(|row| row.state == Readiness::NotReady) {
                outln!("For every step and reason, check one runbook, or add -v.");
            }
        }
    }
    if common.output == OutputFormat::Text {
        for remark in check::untested(checked) {
            outln!("{}", escape(&remark));
        }
        out!("{}", report::readiness_verdict(table, print::look()));
    }
    if checked.is_empty() {
        print::error(
            "no runbook applies to this inventory\n\
             Name the system and its servers, such as: refloat check consul -i INVENTORY -p servers=GROUP",
        );
    }
}

/// Shows the dry runs of one call as they happen.
struct Terminal<'a> {
    args: &'a CheckArgs,
    common: &'a CommonArgs,
    shows_steps: bool,
    handle: &'a CancelHandle,
    transport: Arc<SharedLinks>,
    /// The commands of probes that ran since the last report.
    commands: Arc<AtomicU32>,
    /// None if the journal cannot be opened; the error was printed.
    checker: Option<RunbookChecker<'a>>,
    invalid: InvalidRunbooks,
}

impl Terminal<'_> {
    /// Checks the recoveries of an outage first, and tells the channels before it goes on.
    async fn check_each(
        &mut self,
        plans: RunbookPlans,
        (channels, inventory): (Option<&Notifier>, &[String]),
    ) -> Vec<CheckedRunbook> {
        let mut checked: Vec<CheckedRunbook> = Vec::new();
        let all = plans.len();
        let urgent = if channels.is_some() { check::urgent(&plans) } else { Vec::new() };
        let mut plans: Vec<_> = plans.into_iter().enumerate().collect();
        plans.sort_by_key(|(at, _)| !urgent.contains(at));
        let places: Vec<usize> = plans.iter().map(|(at, _)| *at).collect();
        for (number, (_, (runbook, planned))) in (1..).zip(plans) {
            if !urgent.is_empty() && checked.len() == urgent.len() {
                let mut round = check::early_round(&checked, inventory, self.common.caller.server());
                self.args.notify.send(channels, &mut round, &self.handle.cancel, self.common).await;
            }
            let broken = checked.last().is_some_and(|last| last.exit == Exit::Bug || last.is_left());
            checked.push(if broken || self.handle.is_cancelled() {
                CheckedRunbook::not(runbook, &planned, Exit::Cancelled, NotCheckedReason::Ended)
            } else {
                let name = planned.as_ref().map_or("", |planned| &planned.plan.runbook.name.value);
                let is_quiet = self.common.output == OutputFormat::Text && !self.shows_steps;
                let progress = is_quiet.then(|| ProgressLine::show(&format!("Checking {number} of {all}: {name}")));
                let one = self.check(runbook, planned).await;
                // lines below it must stay
                if let Some(progress) = progress
                    && !self.shows_changes()
                    && one.state.is_ok()
                {
                    progress.erase();
                }
                one
            });
        }
        let mut checked: Vec<_> = places.into_iter().zip(checked).collect();
        checked.sort_by_key(|(at, _)| *at);
        let checked: Vec<CheckedRunbook> = checked.into_iter().map(|(_, one)| one).collect();
        self.transport.close().await;
        if let Err(why) = self.invalid.write() {
            print::error(format!("--since-last: {why}"));
        }
        let left: Vec<String> = checked.iter().filter(|one| one.is_left()).map(|one| escape(&one.name)).collect();
        if !left.is_empty() {
            errln!("Not checked, because the check was cancelled: {}", left.join(", "));
        }
        checked
    }

    async fn check(&mut self, runbook: PathBuf, planned: Result<PlannedRunbook, Exit>) -> CheckedRunbook {
        let mut since = None;
        if let Some(change) = self.invalid.change(&runbook, planned.is_err()) {
            if self.shows_changes() {
                outln!("{}", escape(&runbook.display().to_string()));
            }
            since = Some(self.announce(change).await);
        }
        let none = CheckedRunbook::not(runbook, &planned, Exit::Unreachable, NotCheckedReason::NotBegun);
        let planned = match planned {
            Ok(planned) => planned,
            Err(exit) => return CheckedRunbook { exit, since, ..none },
        };
        let rehearsed = planned.rehearsed.clone();
        let Some((exit, state)) = self.dry_run(planned).await else { return CheckedRunbook { rehearsed, ..none } };
        let since = if self.args.compares() && state.ready().is_some() { self.compare(&state).await } else { None };
        CheckedRunbook { exit, state: Ok(state), rehearsed, since, ..none }
    }

    /// Makes the dry run. None if it cannot start; the error was printed.
    async fn dry_run(&self, planned: PlannedRunbook) -> Option<(Exit, RunState)> {
        let CheckDetailArgs { diff, explain } = self.args.shown;
        let detail =
            CheckDetail { diff, explain, rehearsed: planned.rehearsed.clone(), commands: Arc::clone(&self.commands) };
        let started = self
            .checker
            .as_ref()?
            .start(planned, DryRunOptions { now: self.args.now, explain, ..DryRunOptions::default() })
            .await;
        let session = match started.map_err(|error| VerbStop::from(error).exit(runtime::no_journal)).ok()? {
            StartedCheck::Finished(state) => return Some((check::exit(state.closed()?.1.verdict), *state)),
            StartedCheck::New(session) => *session,
        };
        let reporter: Box<dyn report::Reporter> = match self.common.output {
            OutputFormat::Text if self.shows_steps => {
                Box::new(CheckReporter::new(std::io::stdout(), print::look(), detail))
            }
            OutputFormat::Text | OutputFormat::Json => Box::new(report::SilentReporter),
        };
        let log = session.run.log.clone();
        let transport = Arc::clone(&self.transport);
        let handle = self.handle.clone();
        let ended =
            execute::attend_with(session, AnswerArgs::default(), transport, reporter, handle, self.common).await;
        Some((ended.map_or_else(|exit| exit, |closed| check::exit(closed.verdict)), log.state()))
    }

    async fn compare(&mut self, state: &RunState) -> Option<Value> {
        let mut change = self.checker.as_mut()?.compare(state).await.map_err(|error| print::failure(&error)).ok()?;
        if self.shows_changes() && !self.shows_steps {
            if change.has_changed {
                outln!("{}", escape(&state.header().runbook));
            } else {
                change.lines.clear();
            }
        }
        Some(self.announce(change).await)
    }

    /// Shows a change, queues it for the hooks, and returns its JSON.
    async fn announce(&self, change: SinceLast) -> Value {
        if self.shows_changes() {
            for line in &change.lines {
                sayln!("  {line}");
            }
        }
        if change.has_changed {
            self.args.notify.queue(&change.brief, self.common).await;
        }
        change.document
    }

    fn shows_changes(&self) -> bool {
        self.args.since_last && self.common.output == OutputFormat::Text
    }
}
