//! `refloat drill`: starts a lab for each drill, runs the drill in a process inside the lab's network ([`inside`]),
//! removes the lab, and records the time. The process is needed because the engine connects from the network that it
//! runs in.

mod history;
mod inside;
mod interrupt;
mod own;
mod progress;
mod random;

use std::os::unix::process::CommandExt as _;
use std::path::{Path, PathBuf};
use std::process::Stdio;
use std::sync::Arc;

use clap::Args;

use super::lab;
use crate::args::{CommonArgs, OutputFormat, ReportFormat};
use crate::env;
use crate::runtime::{self, OrExit as _};
use crate::ui::{help_text, print};
use interrupt::Interrupt;
use refloat_base::clock::{Clock as _, SystemClock};
use refloat_base::diag::{Diagnostic, Diagnostics};
use refloat_base::exit::Exit;
use refloat_base::process;
use refloat_base::span::Sources;
use refloat_controller::{self as controller, trust};
use refloat_exec::Engine;
use refloat_journal::{DrillResult, JournalLocation, StoreRelay};
use refloat_lab::drill::{Drill, DrillCase, DrillOutcome, DrillStage, LabDrills, load_drill};
use refloat_lab::{Isolation, Lab, LabEnvironment, LabError, LabSpec, job_labs};
use refloat_project::{self as project, FileKind};
use refloat_runbook::RiskLevel;
use refloat_text::built_in;

/// `refloat drill`
#[derive(Args, Debug)]
#[command(after_help = help_text::DRILL)]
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
        return random::run(&args.files, &args.random, args.keep, common);
    }
    let location = runtime::location(common)?;
    if args.history {
        let format = if common.output == OutputFormat::Json { ReportFormat::Json } else { args.format };
        return history::run(&args.files, format, &location);
    }
    let selected = choose(args, common)?;
    let interrupt = Interrupt::listen().map_err(|error| runtime::no_runtime(&error))?;
    Ok(Runner { args, common, location, interrupt: &interrupt }.run_all(&selected))
}

/// A drill to run.
struct Selected {
    file: PathBuf,
    drill: Arc<Drill>,
    case: DrillCase,
}

impl Selected {
    fn takes_backup(&self) -> bool {
        self.case.lab.as_ref().is_some_and(|spec| spec.kit.takes_backup())
    }
}

/// Reads and checks every drill, and selects the variant.
fn choose(args: &DrillArgs, common: &CommonArgs) -> Result<Vec<Selected>, Exit> {
    let (mut sources, diags) = (Sources::default(), Diagnostics::new());
    let (mut selected, mut files, mut destructive) = (Vec::new(), Vec::new(), false);
    for path in project::files_of(FileKind::Drill, &args.files, &diags) {
        let Some(mut loaded) = load_drill(&path, &mut sources, &diags) else { continue };
        let drill = Arc::new(loaded.drill.clone());
        for case in &drill.cases {
            // other variants may need other variables
            let runs = args.variant.as_ref().is_none_or(|wanted| *wanted == case.name.value);
            let plan =
                loaded.check(case, if runs { DrillStage::Start } else { DrillStage::Files }, &mut sources, &diags);
            destructive |= plan.is_some_and(|plan| plan.runbook.risk.value == RiskLevel::Destructive);
            let (file, drill, case) = (loaded.path.clone(), Arc::clone(&drill), case.clone());
            selected.push(Selected { file, drill, case });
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

struct Runner<'a> {
    args: &'a DrillArgs,
    common: &'a CommonArgs,
    location: JournalLocation,
    interrupt: &'a Interrupt,
}

impl Runner<'_> {
    fn run_all(&self, selected: &[Selected]) -> Exit {
        let mut outcomes = Vec::new();
        let all = selected.len() * self.args.times as usize;
        let mut worst = Exit::Ok;
        for one in selected {
            for _ in 0..self.args.times {
                if self.interrupt.is_set() {
                    break;
                }
                progress::begin(self.quiet(), &one.drill, &one.case, (outcomes.len() + 1, all));
                match self.args.lab.as_ref().map_or_else(|| self.run_one(one), |dir| self.run_again(one, dir)) {
                    Ok(outcome) => {
                        if !outcome.as_expected && worst == Exit::Ok {
                            worst = Exit::Failed;
                        }
                        outcomes.push(outcome);
                    }
                    Err(error) => {
                        worst = lab::failed(&error);
                        break;
                    }
                }
            }
        }
        if self.common.output == OutputFormat::Json {
            print::json(&progress::document(&outcomes, all));
        } else if all > 1 && self.args.lab.is_none() {
            history::print(&self.location, selected.iter().map(|one| (&*one.drill, &one.case)));
        }
        if self.interrupt.is_set() { Exit::Cancelled } else { worst }
    }

    /// Whether only the result of each drill is shown.
    fn quiet(&self) -> bool {
        self.args.quiet || self.common.output == OutputFormat::Json
    }

    fn run_one(&self, selected: &Selected) -> Result<DrillOutcome, LabError> {
        let Selected { drill, case, .. } = selected;
        let (_guard, folder) = std::env::current_exe()
            .and_then(|own| job_labs::folder(self.common.caller.job().is_some(), &own))
            .map_err(|source| LabError::File { path: std::env::temp_dir(), source })?;
        let clock = SystemClock::default();
        let mut outcome = DrillOutcome::new(drill, case);
        let Some(lab) = self.start_lab(folder.path(), case)? else {
            outcome.interrupted = true;
            return Ok(outcome);
        };
        let up = clock.elapsed();
        let what = format!("{} hosts, kit {}", lab.hosts().len(), case.kit);
        progress::phase(self.quiet(), "lab", &what, up);
        outcome = self.run_in(selected, &lab);
        outcome.phases.insert(0, ("lab".to_owned(), up.as_secs_f64()));
        if self.args.keep && !outcome.interrupted {
            let kept = folder.keep();
            progress::kept(self.common, &kept, &lab, &selected.file, &case.name);
        } else {
            match lab.down() {
                Ok(()) => self.close_duties(&outcome),
                Err(error) => outcome.unmet.push(format!("cannot remove the lab: {error}")),
            }
        }
        outcome.as_expected = outcome.unmet.is_empty() && !outcome.interrupted;
        let result =
            DrillResult { job: self.common.caller.job().map(str::to_owned), ..outcome.result(clock.now().rfc3339()) };
        let history = (!outcome.interrupted).then(|| history::add(&self.location, &result));
        // the server repeats a drill whose result is lost
        if result.job.is_some() && !matches!(history, Some(Ok(_))) {
            self.interrupt.set();
        }
        let times = history.and_then(|history| history.ok()?.of(&outcome.drill, &outcome.variant));
        progress::finish(self.common, &outcome, times.as_ref());
        Ok(outcome)
    }

    /// Runs a drill in a lab that is up. Its time says nothing about a new lab, so the history does not get it.
    fn run_again(&self, selected: &Selected, dir: &Path) -> Result<DrillOutcome, LabError> {
        let lab = Lab::open(dir)?;
        let (_claim, kept) = (LabDrills::claim(&lab)?, LabDrills::read(&lab)?);
        kept.check(&lab, &selected.case)?;
        let state = kept.state(&lab);
        progress::reused(self.common, kept.outputs().is_some(), &state);
        let outcome = DrillOutcome { reused: Some(state), ..self.run_in(selected, &lab) };
        progress::finish(self.common, &outcome, None);
        Ok(outcome)
    }

    /// Runs a drill in a lab, and notes it there.
    fn run_in(&self, selected: &Selected, lab: &Lab) -> DrillOutcome {
        let Selected { drill, case, .. } = selected;
        let begun = LabDrills::begin(lab, &progress::name(&drill.name.value, &case.name.value));
        let failed = |why| DrillOutcome { unmet: vec![why], ..DrillOutcome::new(drill, case) };
        let mut outcome = begun
            .map_err(|error| error.to_string())
            .and_then(|()| self.run_inside(selected, lab))
            .unwrap_or_else(failed);
        outcome.run.take_if(|_| selected.takes_backup());
        outcome.interrupted |= self.interrupt.is_set();
        outcome.as_expected &= !outcome.interrupted;
        if !outcome.interrupted
            && let Err(error) = LabDrills::end(lab, progress::line(&outcome, None))
        {
            print::error(error);
        }
        outcome
    }

    /// Closes the duties of the run: its hosts are gone.
    fn close_duties(&self, outcome: &DrillOutcome) {
        let Some(run) = &outcome.run else { return };
        let closed = runtime::block_on(async {
            let engine = Engine::open(&self.location, self.common.caller.job())?;
            let run = engine.load(run).await?;
            let open: Vec<_> = run.state.duties().iter().filter(|duty| duty.end.is_none()).cloned().collect();
            if open.is_empty() { Ok(()) } else { engine.close_duties(run, &open, "its lab was removed").await }
        });
        if let Ok(Err(error)) = closed {
            print::error(error);
        }
    }

    /// Starts the lab; `None` if the drill was cancelled.
    fn start_lab(&self, dir: &Path, case: &DrillCase) -> Result<Option<Lab>, LabError> {
        let Some(spec) = case.lab.clone() else {
            return Err(LabError::Spec { why: "the drill has no lab".to_owned() });
        };
        let quiet = self.quiet();
        // a backup may be larger than the memory
        let spec = LabSpec { on_disk: spec.on_disk || spec.kit.takes_backup(), ..spec };
        let machine =
            LabEnvironment { program: self.args.program.clone(), backup: self.args.backup.clone(), ..env::machine() };
        let made = Lab::up(dir, spec, &machine, &mut |what| progress::step(quiet, what));
        progress::clear(quiet);
        match made {
            Err(_) if self.interrupt.is_set() => Ok(None),
            Err(error) => Err(error),
            Ok(lab) if lab.mode() == Isolation::Loopback => {
                lab.down()?;
                Err(LabError::NoFaultsHere { fault: "drill" })
            }
            Ok(lab) => Ok(Some(lab)),
        }
    }

    /// Runs this program inside the lab's network, and reads its result.
    fn run_inside(&self, selected: &Selected, lab: &Lab) -> Result<DrillOutcome, String> {
        let own = std::env::current_exe().map_err(|error| error.to_string())?;
        // an upgrade may have replaced the file while a server runs
        let own = own.to_string_lossy().trim_end_matches(" (deleted)").to_owned();
        let mut words = lab.enter();
        let text = |path: &Path| path.display().to_string();
        let outside = Some(&selected.file).filter(|file| !built_in::is_below(file));
        let file = outside.and_then(|file| std::path::absolute(file).ok()).unwrap_or_else(|| selected.file.clone());
        // a run records readings and downloads of the data, so with a backup its journal goes with the lab
        let in_lab = selected.takes_backup().then(|| JournalLocation::local(&lab.dir().join(inside::JOURNAL)));
        let location = in_lab.as_ref().unwrap_or(&self.location);
        let state = std::path::absolute(&location.folder).unwrap_or_else(|_| location.folder.clone());
        words.extend([own, "drill".to_owned(), text(&file), "--inside".to_owned(), text(lab.dir())]);
        words.extend(["--variant".to_owned(), selected.case.name.value.clone(), "--state".to_owned(), text(&state)]);
        if self.quiet() {
            words.push("--quiet".to_owned());
        }
        if self.args.keep || self.args.lab.is_some() {
            words.push("--keep".to_owned());
        }
        // remove the result of an earlier drill
        let _ = std::fs::remove_file(lab.dir().join(inside::RESULT));
        let mut command = process::blocking(&words[0]);
        command.args(&words[1..]).stdout(Stdio::inherit()).stderr(Stdio::inherit());
        // commands on the controller find the lab as under `lab run`, but `env.NAME` stays the user's variable
        let drill = refloat_text::read(&selected.file).unwrap_or_default();
        let variables = lab.env().map_err(|error| error.to_string())?;
        command.envs(variables.into_iter().filter(|(name, _)| !drill.contains(&format!("env.{name}"))));
        // the lab's network has no route to the store
        command.env_remove(env::STORE);
        let relay = location.store.as_deref().map(StoreRelay::start).transpose().map_err(|error| error.to_string())?;
        command.envs(relay.iter().map(|relay| (env::STORE, &relay.url)));
        command.envs(self.common.caller.served_for.iter().map(|by| (controller::SERVED_FOR, by)));
        command.envs((self.common.verbose > 0).then_some((env::EVENTS, "all")));
        // Ctrl-C is for this process, which passes it on
        command.process_group(0);
        let mut child = command.spawn().map_err(|error| format!("{}: {error}", words[0]))?;
        self.interrupt.set_child(Some(child.id()));
        let ended = child.wait();
        self.interrupt.set_child(None);
        let ended = ended.map_err(|error| error.to_string())?;
        let result = std::fs::read(lab.dir().join(inside::RESULT)).ok();
        result
            .and_then(|text| serde_json::from_slice(&text).ok())
            .ok_or_else(|| format!("the drill process ended without a result: {ended}"))
    }
}
