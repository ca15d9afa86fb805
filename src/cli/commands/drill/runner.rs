//! Runs one drill: starts its lab, runs it in a process inside the lab's network ([`inside`]), removes the lab, and records
//! the time. The process is needed because the engine connects from the network that it runs in.

use std::fs::File;
use std::os::unix::process::CommandExt as _;
use std::path::{Path, PathBuf};
use std::process::Stdio;
use std::sync::atomic::Ordering;

use super::interrupt::Interrupt;
use super::{DrillArgs, Selected, history, inside, progress};
use crate::args::{CommonArgs, OutputFormat};
use crate::env;
use crate::runtime;
use crate::ui::print;
use refloat_base::clock::{Clock as _, SystemClock};
use refloat_base::process;
use refloat_controller as controller;
use refloat_exec::Engine;
use refloat_journal::{DrillResult, JournalLocation, StoreRelay};
use refloat_lab::drill::{DrillCase, DrillOutcome, DrillTimes, LabDrills};
use refloat_lab::{Isolation, Lab, LabEnvironment, LabError, LabSpec, job_labs};
use refloat_text::built_in;

/// The files in the lab's folder for the output of a drill that runs beside others.
const STDOUT: &str = "drill.out";
const STDERR: &str = "drill.err";

pub struct DrillRunner<'a> {
    pub args: &'a DrillArgs,
    pub common: &'a CommonArgs,
    pub location: JournalLocation,
    pub interrupt: &'a Interrupt,
    /// Whether other drills run meanwhile. Then the output of each is held back until its end.
    pub is_parallel: bool,
}

/// A drill that has ended, with all that is still to be shown of it.
#[derive(Default)]
pub struct EndedDrill {
    pub outcome: DrillOutcome,
    /// Its history, with this result.
    pub times: Option<DrillTimes>,
    /// The folder and the lab that stay.
    pub kept: Option<(PathBuf, Lab)>,
    /// The output that was held back.
    pub stdout: String,
    pub stderr: String,
}

impl DrillRunner<'_> {
    /// `place` is its number, and that of all drills. `None` if its lab has failed to start before.
    pub fn run(&self, selected: &Selected, place: (usize, usize)) -> Option<Result<EndedDrill, LabError>> {
        if selected.is_given_up.load(Ordering::SeqCst) {
            return None;
        }
        progress::begin(self.is_silent(), &selected.drill, &selected.case, place);
        let ended = match &self.args.lab {
            Some(dir) => self.run_again(selected, dir),
            None => self.run_one(selected),
        };
        selected.is_given_up.fetch_or(ended.is_err(), Ordering::SeqCst);
        Some(ended)
    }

    /// Whether only the result of each drill is shown.
    pub fn quiet(&self) -> bool {
        self.args.quiet || self.common.output == OutputFormat::Json
    }

    /// Whether nothing of a drill is shown while it runs.
    fn is_silent(&self) -> bool {
        self.quiet() || self.is_parallel
    }

    fn run_one(&self, selected: &Selected) -> Result<EndedDrill, LabError> {
        let Selected { drill, case, .. } = selected;
        let (_guard, folder) = std::env::current_exe()
            .and_then(|own| job_labs::folder(self.common.caller.job().is_some(), &own))
            .map_err(|source| LabError::File { path: std::env::temp_dir(), source })?;
        let clock = SystemClock::default();
        let Some(lab) = self.start_lab(folder.path(), case)? else {
            let outcome = DrillOutcome { interrupted: true, ..DrillOutcome::new(drill, case) };
            return Ok(EndedDrill { outcome, ..EndedDrill::default() });
        };
        let up = clock.elapsed();
        progress::lab_is_up(self.is_silent(), case, up);
        let mut outcome = self.run_in(selected, &lab);
        outcome.phases.insert(0, ("lab".to_owned(), up.as_secs_f64()));
        let held_back =
            |name: &str| String::from_utf8_lossy(&std::fs::read(lab.dir().join(name)).unwrap_or_default()).into_owned();
        let stdout = held_back(STDOUT);
        let stderr = held_back(STDERR);
        let mut kept = None;
        if self.args.keep && !outcome.interrupted {
            kept = Some((folder.keep(), lab));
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
        Ok(EndedDrill { outcome, times, kept, stdout, stderr })
    }

    /// Runs a drill in a lab that is up. Its time says nothing about a new lab, so the history does not get it.
    fn run_again(&self, selected: &Selected, dir: &Path) -> Result<EndedDrill, LabError> {
        let lab = Lab::open(dir)?;
        let _claim = LabDrills::claim(&lab)?;
        let kept = LabDrills::read(&lab)?;
        kept.check(&lab, &selected.case)?;
        let state = kept.state(&lab);
        progress::reused(self.common, kept.outputs().is_some(), &state);
        let outcome = DrillOutcome { reused: Some(state), ..self.run_in(selected, &lab) };
        Ok(EndedDrill { outcome, ..EndedDrill::default() })
    }

    /// Runs a drill in a lab, and notes it there.
    fn run_in(&self, selected: &Selected, lab: &Lab) -> DrillOutcome {
        let Selected { drill, case, .. } = selected;
        let begun = LabDrills::begin(lab, &selected.name());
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
        let quiet = self.is_silent();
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
        if self.is_parallel {
            let file = |name: &str| File::create(lab.dir().join(name)).map_err(|error| format!("{name}: {error}"));
            command.stdout(file(STDOUT)?).stderr(file(STDERR)?);
        }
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
        let ended = self.interrupt.wait_for(&mut child).map_err(|error| error.to_string())?;
        let result = std::fs::read(lab.dir().join(inside::RESULT)).ok();
        result
            .and_then(|text| serde_json::from_slice(&text).ok())
            .ok_or_else(|| format!("the drill process ended without a result: {ended}"))
    }
}
