//! `refloat test`: runs runbooks on simulated hosts, offline and in simulated time.

pub mod from_run;

use std::path::PathBuf;
use std::sync::Arc;

use clap::Args;
use tokio::sync::watch;
use tokio::task::JoinHandle;

use crate::args::{CommonArgs, OutputFormat};
use crate::runtime::OrExit as _;
use crate::ui::{help_text, live_output, print};
use refloat_base::clock::{Clock, SystemClock};
use refloat_base::diag::{Diagnostic, Diagnostics};
use refloat_base::exit::Exit;
use refloat_base::span::Sources;
use refloat_base::task;
use refloat_journal::RunLog;
use refloat_lab::test::{self, CaseResult, PreparedCase, RunDisplay, load_test, load_test_text};
use refloat_project::{self as project, FileKind};
use refloat_report::{self as report, escape};
use refloat_text::{self as text, Tree};

#[derive(Args, Debug)]
#[command(after_help = help_text::TEST)]
pub struct TestArgs {
    /// Test files, runbook names or folders [default: runbooks].
    #[arg(value_name = "FILE")]
    pub files: Vec<PathBuf>,
    /// Run only cases whose names contain this text.
    #[arg(long, value_name = "TEXT")]
    pub case: Option<String>,
    /// Show the output of each run.
    #[arg(long)]
    pub show: bool,
    /// Update failing cases to expect what they got.
    #[arg(long, conflicts_with = "from")]
    pub update: bool,
    /// Replay a past run with the runbook as it is now, and show differences.
    #[arg(long, value_name = "RUN", conflicts_with = "case")]
    pub from: Option<String>,
}

/// A case to run.
struct Selected {
    runbook: String,
    name: String,
    ready: PreparedCase,
    /// The file, and the `expect` of the case in it.
    written: (PathBuf, Option<Tree>),
}

pub fn run(args: &TestArgs, common: &CommonArgs) -> Result<Exit, Exit> {
    if let Some(run) = &args.from {
        return replay(run, args, common);
    }
    let selected = choose(args, common)?;
    let clock = SystemClock::default();
    let mut failed = 0;
    let all = selected.len();
    let mut documents = Vec::new();
    let mut of = String::new();
    let mut wrong = Vec::new();
    for Selected { runbook, name, ready, written } in selected {
        if of != runbook && common.output == OutputFormat::Text {
            outln!("{}{}", if of.is_empty() { "" } else { "\n" }, escape(&runbook));
        }
        of.clone_from(&runbook);
        let ended = test::carry_out(ready, args.show.then_some(show as RunDisplay))
            .map_err(|why| format!("{name}: {why}"))
            .or_exit(Exit::Bug)?;
        failed += usize::from(!ended.unmet.is_empty());
        match common.output {
            OutputFormat::Text => out!("{}", text(&name, &ended)),
            OutputFormat::Json => documents.push(document(&runbook, &name, &ended)),
        }
        if let ((file, Some(expect)), false) = (written, ended.unmet.is_empty()) {
            wrong.push((file, expect, ended));
        }
    }
    if args.update {
        update(&wrong).or_exit(Exit::Unreachable)?;
    }
    let took = clock.elapsed().as_secs_f64();
    match common.output {
        OutputFormat::Json => {
            print::json(&serde_json::json!({ "passed": all - failed, "failed": failed, "cases": documents }));
        }
        OutputFormat::Text if failed == 0 => outln!("\n{all} passed in {took:.2} s"),
        OutputFormat::Text => outln!("\n{} passed, {failed} FAILED in {took:.2} s", all - failed),
    }
    Ok(if failed == 0 { Exit::Ok } else { Exit::Failed })
}

/// Updates the files, in each the last case first, so that the positions of the others stay valid.
fn update(wrong: &[(PathBuf, Tree, CaseResult)]) -> Result<(), String> {
    for (file, expect, ended) in wrong.iter().rev() {
        text::edit(file, |text| test::updated(text, expect, ended))
            .map_err(|error| format!("{}: {error}", file.display()))?;
        errln!("{}: updated what `{}` expects", file.display(), ended.state.header().runbook);
    }
    Ok(())
}

/// Runs a runbook on hosts that are simulated from a past run.
fn replay(run: &str, args: &TestArgs, common: &CommonArgs) -> Result<Exit, Exit> {
    let made = from_run::read(Some(run), common)?;
    let runbook = match args.files.as_slice() {
        [] => made.runbook(),
        [file] => Some(project::find(file, ".yaml")),
        _ => None,
    };
    let Some(runbook) = runbook else {
        print::error("--from needs one runbook: refloat test RUNBOOK --from RUN");
        return Err(Exit::Usage);
    };
    let mut sources = Sources::default();
    let diags = Diagnostics::new();
    let loaded = load_test_text((format!("run {} as a test", made.run), &made.text), &runbook, &mut sources, &diags);
    let ready = loaded.and_then(|loaded| loaded.prepare(loaded.test.cases.first()?, &mut sources, &diags));
    let exit = print::findings_of_a_plan(&sources, &diags.into_sorted(), common);
    let ready = if exit == Exit::Ok { ready } else { None };
    let ready = ready.ok_or(Exit::Text)?;
    let ended = test::carry_out(ready, args.show.then_some(show as RunDisplay)).or_exit(Exit::Bug)?;
    let differences = test::differences(&made.state, &ended.state);
    let shown = escape(&runbook.display().to_string());
    match common.output {
        OutputFormat::Json => {
            let unknown: std::collections::BTreeMap<_, _> = ended.unknown.iter().cloned().collect();
            print::json(&serde_json::json!({ "run": made.run, "differences": differences, "unknown": unknown }));
        }
        OutputFormat::Text if differences.is_empty() => {
            outln!("{shown} behaves as in run {}", made.run);
            // a file that was not read did not exist, but the output of a command cannot be known
            let asked = ended.unknown.iter().flat_map(|(host, all)| all.iter().map(move |what| (host, what)));
            let mut asked = asked.filter(|(_, what)| what.starts_with("command ")).peekable();
            if asked.peek().is_some() {
                outln!("It also runs commands that the run did not, so on real hosts it may behave differently:");
            }
            asked.for_each(|(host, what)| outln!("  {}: {}", escape(host), escape(what)));
        }
        OutputFormat::Text => {
            outln!("{shown} differs from run {}:", made.run);
            for one in &differences {
                outln!("  {}", escape(one));
            }
            out!("{}", undescribed(&ended));
        }
    }
    Ok(if differences.is_empty() { Exit::Ok } else { Exit::Failed })
}

/// Reads and checks every test, and selects the cases.
fn choose(args: &TestArgs, common: &CommonArgs) -> Result<Vec<Selected>, Exit> {
    let mut sources = Sources::default();
    let diags = Diagnostics::new();
    let mut selected = Vec::new();
    let mut known = Vec::new();
    for path in project::files_of(FileKind::Test, &args.files, &diags) {
        let Some(loaded) = load_test(&path, &mut sources, &diags) else { continue };
        for case in &loaded.test.cases {
            known.push(case.name.value.clone());
            if args.case.as_ref().is_some_and(|part| !case.name.value.contains(part.as_str())) {
                continue;
            }
            let Some(ready) = loaded.prepare(case, &mut sources, &diags) else { continue };
            let runbook = loaded.test.runbook.value.clone();
            let name = case.name.value.clone();
            let written = (loaded.path.clone(), case.expect.clone());
            selected.push(Selected { runbook, name, ready, written });
        }
    }
    if known.is_empty() && !diags.has_errors() {
        diags.push(
            Diagnostic::placeless("no-test", "no test found (*.test.yaml)")
                .help("write NAME.test.yaml beside its runbook, or in the folder `tests` there"),
        );
    }
    match print::findings_of_a_plan(&sources, &diags.into_sorted(), common) {
        Exit::Ok if selected.is_empty() => {
            let wanted = args.case.as_deref().unwrap_or_default();
            print::error(format!("no case matches `{wanted}`; available: {}", known.join("; ")));
            Err(Exit::Usage)
        }
        Exit::Ok => Ok(selected),
        exit => Err(exit),
    }
}

/// Shows a run without the summary, which refers to a report that does not exist.
fn show(log: &RunLog, clock: Arc<dyn Clock>) -> JoinHandle<()> {
    let events = log.subscribe(1);
    let (questions, _) = watch::channel(0);
    task::spawn(async move {
        let mut reporter = report::PlainReporter::new(std::io::stdout(), report::Verbosity::Events);
        live_output::follow(events, None, &*clock, &mut reporter, &questions, true).await;
    })
}

/// One line for a case that passed; for a failed one also the reasons.
fn text(name: &str, ended: &CaseResult) -> String {
    let took = ended.took.as_secs_f64();
    if ended.unmet.is_empty() {
        let assumed = if ended.is_cure_assumed { "; the `world` does not say that the symptom goes" } else { "" };
        return format!("  ✓ {}  ({took:.1} s simulated{assumed})\n", escape(name));
    }
    let mut lines = vec![format!("  ✗ {}", escape(name))];
    lines.extend(ended.unmet.iter().map(|why| format!("      {}", escape(why))));
    lines.join("\n") + "\n" + &undescribed(ended)
}

/// The requests that the test does not describe.
fn undescribed(ended: &CaseResult) -> String {
    let host = |(host, all): &(String, Vec<String>)| {
        let all = all.iter().map(|what| format!("        {}\n", escape(what)));
        format!("      {host}: the test does not describe:\n{}", all.collect::<String>())
    };
    ended.unknown.iter().map(host).collect()
}

fn document(runbook: &str, name: &str, ended: &CaseResult) -> serde_json::Value {
    serde_json::json!({
        "runbook": runbook,
        "case": name,
        "passed": ended.unmet.is_empty(),
        "unmet": ended.unmet,
        "verdict": ended.closed.verdict.words(),
        "reason": ended.closed.reason.as_str(),
        "step": ended.closed.step,
        "simulated_seconds": ended.took.as_secs_f64(),
        "unknown": ended.unknown.iter().cloned().collect::<std::collections::BTreeMap<_, _>>(),
    })
}
