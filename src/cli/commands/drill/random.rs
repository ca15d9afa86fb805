//! `refloat drill --random`: plays generated outages, several at once, and counts their verdicts.

use std::fs;
use std::path::{Path, PathBuf};

use clap::Args;
use indexmap::IndexMap;
use serde::Serialize;
use serde_json::json;
use tempfile::TempDir;

use super::DrillArgs;
use super::interrupt::Interrupt;
use super::queue::{self, LabLimits, QueueEvent};
use crate::args::{CommonArgs, OutputFormat};
use crate::commands::lab;
use crate::env;
use crate::runtime::{self, OrExit as _};
use crate::ui::print;
use refloat_base::clock::{Clock as _, SystemClock};
use refloat_base::diag::Diagnostics;
use refloat_base::exit::Exit;
use refloat_base::span::Sources;
use refloat_controller as controller;
use refloat_lab::drill::load_drill;
use refloat_lab::random::{
    GeneratedOutage, OutageJudgement, OutageRecord, OutageVerdict, ProgramUnderTest, RandomSettings, generate, judge,
    play, reduce, variant,
};
use refloat_lab::{Isolation, LabError, best_mode, missing_words};
use refloat_report::{escape, escape_lines};

/// The variables that refloat gets in an outage. The user's secrets, store and server stay out.
const INHERITED: [&str; 7] = ["PATH", "HOME", "USER", "LOGNAME", "TMPDIR", "XDG_RUNTIME_DIR", "REFLOAT_LOG"];

/// The options of generated outages.
#[derive(Args, Debug)]
pub struct RandomArgs {
    /// Generate N outages, follow `refloat diagnose` in each, and judge the results.
    #[arg(long, value_name = "N", group = "outages", value_parser = clap::value_parser!(u32).range(1..=100_000))]
    #[arg(conflicts_with_all = ["variant", "times", "history"])]
    random: Option<u32>,
    /// Play this outage instead, such as `three: kill db-1; power_off db-2`.
    #[arg(long, value_name = "FAULTS", group = "outages")]
    #[arg(conflicts_with_all = ["variant", "times", "history", "seed"])]
    outage: Option<String>,
    /// Seed of the first outage; the next has S+1 [default: from the clock].
    #[arg(long, value_name = "S", requires = "outages")]
    seed: Option<u64>,
    /// Replay a failed outage up to N times to find its fewest faults.
    #[arg(long, value_name = "N", default_value_t = 6, requires = "outages")]
    reduce: usize,
}

impl RandomArgs {
    /// Whether outages are asked for.
    pub fn is_given(&self) -> bool {
        self.random.is_some() || self.outage.is_some()
    }
}

/// The result of one outage.
#[derive(Serialize)]
struct Played {
    seed: Option<u64>,
    lab: String,
    outage: String,
    #[serde(flatten)]
    judgement: OutageJudgement,
    seconds: f64,
    commands: Vec<serde_json::Value>,
    steps: IndexMap<String, IndexMap<String, bool>>,
    /// The folder with its timeline and output.
    kept: Option<String>,
    /// For a failure: the fewest faults with the same verdict, also as the variant of a drill.
    reduced: Option<String>,
    variant: Option<String>,
}

pub fn run(args: &DrillArgs, common: &CommonArgs) -> Result<Exit, Exit> {
    let [file] = args.files.as_slice() else {
        print::error("name one drill to generate outages from, such as `consul/outages`");
        return Err(Exit::Usage);
    };
    let (drill, mut random) = load(file, common)?;
    let outages = choose(&mut random, &args.random)?;
    let folder = std::path::absolute(runtime::state(common)?.join("outages")).or_exit(Exit::Unreachable)?;
    fs::create_dir_all(&folder).map_err(|error| format!("{}: {error}", folder.display())).or_exit(Exit::Unreachable)?;
    let interrupt = Interrupt::listen().map_err(|error| runtime::no_runtime(&error))?;
    let is_cancelled = || interrupt.is_set();
    let program = ProgramUnderTest {
        path: std::env::current_exe().or_exit(Exit::Unreachable)?,
        env: INHERITED.into_iter().filter_map(|name| Some((name, controller::var(name)?))).collect(),
        is_cancelled: &is_cancelled,
    };
    let player = Player { file, random: &random, program, folder, args: &args.random, keep: args.keep, common };
    let limits = LabLimits::exactly(args.jobs.map_or(1, usize::from));
    let all = player.play_all(outages, limits).or_exit(Exit::Unreachable)?;
    let count = |such: &dyn Fn(&OutageJudgement) -> bool| all.iter().filter(|one| such(&one.judgement)).count();
    let counts = OutageVerdict::ALL.map(|verdict| (verdict, count(&|found| found.verdict == verdict)));
    if common.output == OutputFormat::Json {
        let counts: IndexMap<_, _> = counts.into();
        print::json(&json!({ "drill": drill, "counts": counts, "outages": all }));
    } else {
        outln!();
        for (verdict, n) in counts {
            outln!("{:<18}  {n:>5}", verdict.words());
        }
        outln!(
            "\n{} of {} recoverable outages ended healthy; {} of all {} ended at full strength.",
            count(&|found| found.recoverable && found.verdict.is_healthy()),
            count(&|found| found.recoverable),
            count(&|found| found.full_strength),
            all.len()
        );
        outln!(
            "In {}, copies differed during the outage; in {}, the faults alone lost writes.",
            count(&|found| found.copies_differ),
            count(&|found| found.lost_by_itself > 0)
        );
        if let Some(first) = all.first().filter(|first| !first.judgement.not_judged.is_empty()) {
            outln!("Not judged, for lack of a command: {}.", first.judgement.not_judged.join(", "));
        }
    }
    Ok(match all.iter().map(|one| one.judgement.verdict).max() {
        _ if interrupt.is_set() => Exit::Cancelled,
        Some(OutageVerdict::Error) => Exit::Unreachable,
        Some(worst) if worst.is_failure() => Exit::Failed,
        _ => Exit::Ok,
    })
}

/// The name of a drill, and its key `random`.
fn load(file: &Path, common: &CommonArgs) -> Result<(String, RandomSettings), Exit> {
    let mut sources = Sources::default();
    let diags = Diagnostics::new();
    let drill = load_drill(file, &mut sources, &diags).map(|loaded| loaded.drill);
    if let Some(drill) = drill.as_ref().filter(|drill| drill.random.is_none() && !diags.has_errors()) {
        diags
            .error("missing-key", drill.name.span, "this drill has no key `random`")
            .help("it declares the labs, the faults and the client; see `refloat schema drill`");
    }
    let exit = print::findings_of_a_plan(&sources, &diags.into_sorted(), common);
    if exit != Exit::Ok {
        return Err(Exit::Text);
    }
    drill.and_then(|drill| Some((drill.name.value, drill.random?))).ok_or(Exit::Text)
}

/// The outages to play, with their seeds. Labs that this machine cannot run are left out.
fn choose(random: &mut RandomSettings, args: &RandomArgs) -> Result<Vec<(Option<u64>, GeneratedOutage)>, Exit> {
    let mode = best_mode();
    if mode == Isolation::Loopback {
        return Err(lab::failed(&LabError::NoFaultsHere { fault: "drill" }));
    }
    if let Some(words) = &args.outage {
        return Ok(vec![(None, random.outage(words).or_exit(Exit::Usage)?)]);
    }
    random.labs.retain(|name, world| {
        let missing = world.spec.needs(&controller::path(), mode);
        if !missing.is_empty() {
            errln!("Leaving out the lab {name}; missing: {}.", missing_words(&missing));
        }
        missing.is_empty()
    });
    for (name, missing) in random.keep_possible_faults(mode) {
        errln!("Leaving out the fault {name}; missing: {}.", missing_words(&missing));
    }
    let first = args.seed.unwrap_or_else(|| SystemClock::default().now().seconds().unsigned_abs());
    let seeds = (0..args.random.unwrap_or_default()).map(|n| first.wrapping_add(n.into()));
    let outages: Option<Vec<_>> = seeds.map(|seed| Some((Some(seed), generate(random, seed)?))).collect();
    outages.ok_or("this machine can run no lab of this drill; see `refloat doctor`").or_exit(Exit::Refused)
}

struct Player<'a> {
    file: &'a Path,
    random: &'a RandomSettings,
    program: ProgramUnderTest<'a>,
    /// The parent of each outage's folder.
    folder: PathBuf,
    args: &'a RandomArgs,
    /// Whether the files of good outages stay too.
    keep: bool,
    common: &'a CommonArgs,
}

impl Player<'_> {
    /// Plays outages until the user cancels. The results are in the order of their seeds.
    fn play_all(
        &self,
        outages: Vec<(Option<u64>, GeneratedOutage)>,
        limits: LabLimits,
    ) -> std::io::Result<Vec<Played>> {
        let mut results = Vec::new();
        let play = |(seed, outage)| self.play_one(seed, outage);
        queue::run(outages, limits, &|| self.is_cancelled(), &play, &mut |event| {
            if let QueueEvent::Ended(result) = event {
                results.extend(result.transpose());
            }
        });
        let mut all: Vec<Played> = results.into_iter().collect::<Result<_, _>>()?;
        all.sort_by_key(|one| one.seed);
        Ok(all)
    }

    fn is_cancelled(&self) -> bool {
        (self.program.is_cancelled)()
    }

    fn play(&self, name: &str, outage: &GeneratedOutage) -> std::io::Result<(OutageRecord, TempDir)> {
        let folder = tempfile::Builder::new().prefix(&format!("{name}-")).tempdir_in(&self.folder)?;
        Ok((play(self.random, outage, &self.program, &env::machine(), folder.path()), folder))
    }

    /// Plays, judges and reduces an outage; `None` if the user cancelled it.
    fn play_one(&self, seed: Option<u64>, outage: GeneratedOutage) -> std::io::Result<Option<Played>> {
        let name = seed.map_or_else(|| "outage".to_owned(), |seed| seed.to_string());
        let clock = SystemClock::default();
        let (mut record, folder) = self.play(&name, &outage)?;
        if self.is_cancelled() {
            return Ok(None);
        }
        let judgement = judge(self.random, &record);
        let verdict = judgement.verdict;
        let is_plain = verdict == OutageVerdict::Healthy && judgement.full_strength;
        let mut played = Played {
            seed,
            lab: outage.lab.clone(),
            outage: outage.to_string(),
            judgement,
            seconds: clock.elapsed().as_secs_f64(),
            commands: record.commands(),
            steps: record.steps.clone(),
            kept: (self.keep || !is_plain).then(|| folder.keep().display().to_string()),
            reduced: None,
            variant: None,
        };
        self.tell(&lines(&name, &played));
        if verdict.is_failure() {
            let reduced = reduce(outage, self.args.reduce, |smaller| {
                let again = (!self.is_cancelled()).then(|| self.play(&name, smaller).ok()).flatten();
                let same = again.filter(|(again, _)| judge(self.random, again).verdict == verdict);
                let Some((again, _)) = same else { return false };
                record = again;
                true
            });
            let text = variant(self.random, &reduced, &record);
            let file = shlex::try_quote(self.file.to_str().unwrap_or_default()).unwrap_or_default();
            let again = format!("{name}: to play it again: refloat drill {file} --outage '{reduced}'");
            self.tell(&escape_lines(&format!("{again}\n{}", text.trim_end())));
            (played.reduced, played.variant) = (Some(reduced.to_string()), Some(text));
        }
        Ok(Some(played))
    }

    /// Prints lines in one piece.
    fn tell(&self, lines: &[String]) {
        match self.common.output {
            OutputFormat::Text => outln!("{}", lines.join("\n")),
            OutputFormat::Json => errln!("{}", lines.join("\n")),
        }
    }
}

/// A line for an outage; more if there is something to look at.
fn lines(name: &str, played: &Played) -> Vec<String> {
    let Played { outage, judgement, seconds, kept, .. } = played;
    let mut lines = vec![format!("{name:>6}  {:<18}  {seconds:>4.0} s  {outage}", judgement.verdict.words())];
    if let Some(kept) = kept {
        let strength = if judgement.full_strength { "" } else { "; not at full strength in the end" };
        lines.push(format!("        {}{strength}", escape(&judgement.why)));
        lines.push(format!("        see {}/timeline", escape(kept)));
    }
    lines
}
