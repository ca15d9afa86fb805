//! `refloat drill`: checks the drills that are named, and runs all their variants from one [`queue`].

mod history;
mod inside;
mod interrupt;
mod own;
mod progress;
mod queue;
mod random;
mod results;
mod runner;
mod tally;

use std::cmp::Reverse;
use std::path::PathBuf;
use std::sync::Arc;
use std::sync::atomic::AtomicBool;

use clap::Args;

use crate::args::{CommonArgs, OutputFormat, ReportFormat};
use crate::runtime::{self, OrExit as _};
use crate::ui::{help_text, print};
use interrupt::Interrupt;
use queue::{LabLimits, QueueEvent};
use refloat_base::diag::{Diagnostic, Diagnostics};
use refloat_base::exit::Exit;
use refloat_base::span::Sources;
use refloat_controller::trust;
use refloat_journal::JournalLocation;
use refloat_lab::drill::{Drill, DrillCase, DrillHistory, DrillStage, load_drill};
use refloat_lab::job_labs;
use refloat_project::{self as project, FileKind};
use refloat_runbook::RiskLevel;
use results::DrillResults;
use runner::DrillRunner;

/// `refloat drill`
#[derive(Args, Debug)]
#[command(after_help = help_text::DRILL)]
#[expect(clippy::struct_excessive_bools, reason = "each is a flag")]
pub struct DrillArgs {
    /// Drill files, runbook names or folders [default: runbooks].
    #[arg(value_name = "FILE")]
    pub files: Vec<PathBuf>,
    /// Run only this variant; `main` is the drill itself.
    #[arg(long, value_name = "NAME")]
    pub variant: Option<String>,
    /// Repeat each drill N times.
    #[arg(short = 'n', long, value_name = "N", default_value_t = 1, value_parser = clap::value_parser!(u32).range(1..=1000))]
    pub times: u32,
    /// Run N labs at once [default: as many as the machine has room for; of outages, 1].
    #[arg(short, long, value_name = "N", value_parser = clap::value_parser!(u8).range(1..), conflicts_with_all = ["history", "lab"])]
    pub jobs: Option<u8>,
    /// Leave out the variants whose last drill was as expected.
    #[arg(long, conflicts_with_all = ["history", "lab", "backup", "random", "outage"])]
    pub skip_passed: bool,
    /// Keep the lab running afterwards; of outages, keep all files.
    #[arg(long)]
    pub keep: bool,
    /// Use the running lab of this folder as it is, and keep it; a setup that has run there does not run again.
    #[arg(long, value_name = "FOLDER", conflicts_with_all = ["history", "random", "outage"])]
    pub lab: Option<PathBuf>,
    /// Start from this snapshot of Consul or etcd. None of its data stays behind.
    #[arg(long, value_name = "FILE", value_parser = own::backup, conflicts_with_all = ["keep", "lab", "history", "random", "outage"])]
    pub backup: Option<PathBuf>,
    /// Run this program in the lab, such as the `consul` of your servers.
    #[arg(long, value_name = "FILE", value_parser = own::program, conflicts_with_all = ["lab", "history", "random", "outage"])]
    pub program: Option<PathBuf>,
    /// Show only the result of each drill.
    #[arg(short, long)]
    pub quiet: bool,
    /// Show how long past drills took, and run none.
    #[arg(long, conflicts_with_all = ["variant", "keep", "quiet", "times"])]
    pub history: bool,
    /// History format.
    #[arg(long, value_enum, default_value_t = ReportFormat::Text, requires = "history")]
    pub format: ReportFormat,
    #[command(flatten)]
    pub random: random::RandomArgs,
    /// The folder of a running lab, whose network this process has joined.
    #[arg(long, value_name = "FOLDER", hide = true)]
    pub inside: Option<PathBuf>,
}

pub fn run(args: &DrillArgs, common: &CommonArgs) -> Result<Exit, Exit> {
    if let Some(dir) = &args.inside {
        let _ = rustix::process::set_parent_process_death_signal(Some(rustix::process::Signal::TERM));
        let _held = job_labs::hold(dir);
        let file = args.files.first().ok_or(Exit::Usage)?;
        return inside::run(file, args.variant.as_deref(), (args.quiet, args.keep), common, dir);
    }
    if args.random.is_given() {
        return random::run(args, common);
    }
    let location = runtime::location(common)?;
    if args.history {
        let format = if common.output == OutputFormat::Json { ReportFormat::Json } else { args.format };
        return history::run(&args.files, format, &location);
    }
    let selected = choose(args, common)?;
    run_all(&selected, args, common, location)
}

/// A drill to run.
struct Selected {
    file: PathBuf,
    drill: Arc<Drill>,
    case: DrillCase,
    /// Set when its lab could not start, so that it is not repeated.
    is_given_up: AtomicBool,
}

impl Selected {
    fn name(&self) -> String {
        progress::name(&self.drill.name.value, &self.case.name.value)
    }

    fn takes_backup(&self) -> bool {
        self.case.lab.as_ref().is_some_and(|spec| spec.kit.takes_backup())
    }
}

/// Reads and checks every drill, and selects the variant.
fn choose(args: &DrillArgs, common: &CommonArgs) -> Result<Vec<Selected>, Exit> {
    let mut sources = Sources::default();
    let diags = Diagnostics::new();
    let mut selected = Vec::new();
    let mut files = Vec::new();
    let mut destructive = false;
    for path in project::files_of(FileKind::Drill, &args.files, &diags) {
        let Some(mut loaded) = load_drill(&path, &mut sources, &diags) else { continue };
        let drill = Arc::new(loaded.drill.clone());
        for case in &drill.cases {
            // other variants may need other variables
            let runs = args.variant.as_ref().is_none_or(|wanted| *wanted == case.name.value);
            let plan =
                loaded.check(case, if runs { DrillStage::Start } else { DrillStage::Files }, &mut sources, &diags);
            destructive |= plan.is_some_and(|plan| plan.runbook.risk.value == RiskLevel::Destructive);
            selected.push(Selected {
                file: loaded.path.clone(),
                drill: Arc::clone(&drill),
                case: case.clone(),
                is_given_up: AtomicBool::new(false),
            });
        }
        files.extend(loaded.files);
    }
    if selected.is_empty() && !diags.has_errors() {
        diags.push(Diagnostic::placeless("no-drill", "no drill found (*.drill.yaml)"));
    }
    let exit = print::findings_of_a_plan(&sources, &diags.into_sorted(), common);
    if exit != Exit::Ok {
        return Err(exit);
    }
    if destructive {
        trust::check(&files, trust::DESTRUCTIVE).or_exit(Exit::Refused)?;
    }
    selected.retain(|one| one.takes_backup() == args.backup.is_some());
    if selected.is_empty() {
        print::error(match args.backup {
            Some(_) => "none of these drills starts from a backup; try consul/own-backup or etcd/own-backup",
            None => "this drill starts from a backup; name one with --backup FILE",
        });
        return Err(Exit::Usage);
    }
    if let Some(wanted) = &args.variant {
        let known: Vec<String> = selected.iter().map(|one| one.case.name.value.clone()).collect();
        selected.retain(|one| one.case.name.value == *wanted);
        if selected.is_empty() {
            print::error(format!("no variant `{wanted}`; available: {}", known.join(", ")));
            return Err(Exit::Usage);
        }
    }
    selected.retain(|one| !common.caller.finished().contains(&one.case.name.value));
    Ok(selected)
}

/// A drill in the queue.
struct Queued<'a> {
    /// Its place in the order of the files.
    number: usize,
    selected: &'a Selected,
}

/// How many labs the drills get.
fn lab_limits(args: &DrillArgs, common: &CommonArgs) -> LabLimits {
    // a server has its own limit of drills, and a backup may fill the disk
    let needs_one = common.caller.is_server() || args.lab.is_some() || args.backup.is_some();
    match args.jobs {
        Some(jobs) => LabLimits::exactly(jobs.into()),
        None if needs_one => LabLimits::exactly(1),
        None => LabLimits::by_load(),
    }
}

/// Each drill as often as it is still to run, in the order of the files.
fn repeated<'a>(selected: &'a [Selected], args: &DrillArgs, history: &DrillHistory) -> Vec<Queued<'a>> {
    let times = |one: &Selected| {
        let passed = if args.skip_passed { history.passes_in_a_row(&one.drill, &one.case) } else { 0 };
        (args.times as usize).saturating_sub(passed)
    };
    let all = selected.iter().flat_map(|one| std::iter::repeat_n(one, times(one)));
    all.enumerate().map(|(number, selected)| Queued { number, selected }).collect()
}

fn run_all(
    selected: &[Selected],
    args: &DrillArgs,
    common: &CommonArgs,
    location: JournalLocation,
) -> Result<Exit, Exit> {
    let limits = lab_limits(args, common);
    let may_overlap = limits.allows_several() && selected.len() * args.times as usize > 1;
    let past = if may_overlap || args.skip_passed { history::load(&location)? } else { DrillHistory::default() };
    let mut queued = repeated(selected, args, &past);
    let wanted = queued.len();
    let is_parallel = may_overlap && wanted > 1;
    if is_parallel {
        // a long drill at the end would keep all others waiting
        queued.sort_by_cached_key(|one| Reverse(past.expected_time(&one.selected.drill, &one.selected.case)));
    }
    let interrupt = Interrupt::listen().map_err(|error| runtime::no_runtime(&error))?;
    let runner = DrillRunner { args, common, location, interrupt: &interrupt, is_parallel };
    let mut results = DrillResults::new(&runner, wanted);
    let work = |Queued { number, selected }| (number, selected, runner.run(selected, (number + 1, wanted)));
    queue::run(queued, limits, &|| interrupt.is_set(), &work, &mut |event| match event {
        QueueEvent::Ended((number, selected, ended)) => results.add(number, selected, ended),
        QueueEvent::Tick { running } => results.tick(running),
    });
    Ok(results.finish(selected))
}
