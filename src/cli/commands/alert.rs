//! `refloat alert`: looks into an alert with its runbooks, or compares them with Prometheus's rules.

use std::path::PathBuf;
use std::sync::Arc;

use clap::Args;

use crate::args::default_inventory::{self, InventoryUse};
use crate::args::{CommonArgs, OutputFormat, ParamArgs, load, scope};
use crate::env;
use crate::runtime::{self, OrExit as _};
use crate::ui::passwords::PasswordArgs;
use crate::ui::progress::ProgressLine;
use crate::ui::signals::CancelHandle;
use crate::ui::{help_text, print};
use refloat_base::diag::Diagnostics;
use refloat_base::exit::Exit;
use refloat_base::ids::RunId;
use refloat_base::nearest::nearest;
use refloat_base::span::Sources;
use refloat_check::{AlertPlan, AlertingRules};
use refloat_inventory::Inventory;
use refloat_project::{self as project, CatalogEntry, FileKind};
use refloat_report::{self as report, escape};
use refloat_runbook::{ALERT_NAME, AlertLabels, AlertRule};
use refloat_transport::shared::SharedLinks;
use refloat_transport::ssh::TransportOptions;
use refloat_view::{AlertFindings, AlertReport, AlertVerdict, CommandLine};

#[derive(Args, Debug)]
#[command(override_usage = USAGE, after_help = help_text::ALERT)]
pub struct AlertArgs {
    /// The labels of the alert, with `alertname`.
    #[arg(value_name = "LABEL=VALUE", value_parser = label, required_unless_present = "rules")]
    labels: Vec<(String, String)>,
    /// Inventory file, folder, program or list of hosts; repeatable.
    #[arg(short, long, value_name = "FILE")]
    inventory: Vec<PathBuf>,
    /// Use this runbook or folder; repeatable [default: runbooks].
    #[arg(long, value_name = "RUNBOOK")]
    runbook: Vec<PathBuf>,
    /// Compare the runbooks with these rule files of Prometheus.
    #[arg(long, value_name = "FILE", num_args = 1.., conflicts_with_all = ["labels", "inventory"])]
    rules: Vec<PathBuf>,
    #[command(flatten)]
    password: PasswordArgs,
}

const USAGE: &str = "refloat alert [OPTIONS] <LABEL=VALUE>...\n       refloat alert [OPTIONS] --rules <FILE>...";

#[derive(Debug, thiserror::Error)]
#[error("expected a label and its value, such as alertname=DiskAlmostFull")]
struct NoLabel;

fn label(text: &str) -> Result<(String, String), NoLabel> {
    let (name, value) = text.split_once('=').filter(|(name, _)| !name.is_empty()).ok_or(NoLabel)?;
    Ok((name.to_owned(), value.to_owned()))
}

/// A runbook with the key `alert`.
struct Candidate {
    name: String,
    file: PathBuf,
    rule: AlertRule,
}

pub fn run(args: &AlertArgs, common: &CommonArgs) -> Result<Exit, Exit> {
    let candidates = candidates(&args.runbook, common)?;
    if !args.rules.is_empty() {
        return compare(&args.rules, &candidates, common);
    }
    let labels = labels(&args.labels)?;
    let fitting: Vec<&Candidate> = candidates.iter().filter(|one| one.rule.fits(&labels)).collect();
    if fitting.is_empty() {
        if common.output == OutputFormat::Json {
            print::json(&serde_json::json!(AlertReport::default()));
        }
        return Err(no_runbook(&labels, &candidates)).or_exit(Exit::Failed);
    }
    let files: Vec<_> = fitting.iter().map(|one| &one.file).collect();
    let mut paths = args.inventory.clone();
    default_inventory::require_for(&mut paths, &files, InventoryUse::Reads, common)?;
    let (inventory, mut sources) = match paths.as_slice() {
        [] => (Inventory::of_hosts("none", Vec::new(), &[]), Sources::default()),
        paths => load::fresh(paths, common)?,
    };
    let no_params = ParamArgs::default();
    let plan = |file: &PathBuf| {
        let plan = AlertPlan::new(scope(&paths, &no_params, None).inputs(file), &inventory, &labels, &mut sources);
        if common.output == OutputFormat::Text && !plan.errors.is_empty() {
            print::findings(&sources, &plan.errors, common);
        }
        plan
    };
    let plans: Vec<AlertPlan> = files.into_iter().map(plan).collect();
    runtime::block_on_hosts(look(plans.into_iter().zip(fitting), &paths, args, common))?
}

async fn look<'a>(
    plans: impl Iterator<Item = (AlertPlan, &'a Candidate)>,
    inventory: &[PathBuf],
    args: &AlertArgs,
    common: &CommonArgs,
) -> Result<Exit, Exit> {
    let handle = CancelHandle::quiet();
    let options =
        TransportOptions { passwords: args.password.read(&handle).await?, ..env::ssh_options(RunId::generate()) };
    let links = Arc::new(SharedLinks::new(options, None));
    let mut all = AlertReport::default();
    for (plan, candidate) in plans {
        let is_text = common.output == OutputFormat::Text;
        let progress = is_text.then(|| ProgressLine::show(&format!("Looking with {}", escape(&candidate.name))));
        let found = Box::pin(plan.look(Arc::clone(&links) as _, handle.cancel.clone())).await;
        if let Some(progress) = progress {
            progress.erase();
            let gap = if all.runbooks.is_empty() { "" } else { "\n" };
            out!("{gap}{}", report::alert_text(&found, &command(candidate, inventory, &found), print::look()));
        }
        all.runbooks.push(found);
    }
    links.close().await;
    if common.output == OutputFormat::Json {
        print::json(&serde_json::json!(all));
    }
    Ok(if handle.is_cancelled() { Exit::Cancelled } else { exit(&all.runbooks) })
}

/// The runbooks that have `alert`. One that cannot be read might be the one for an alert, so it is named.
fn candidates(named: &[PathBuf], common: &CommonArgs) -> Result<Vec<Candidate>, Exit> {
    let mut sources = Sources::default();
    let diags = Diagnostics::new();
    let files = if named.is_empty() && !project::runbooks_folder().exists() && project::libraries().is_empty() {
        Vec::new()
    } else {
        project::files_of(FileKind::Runbook, named, &diags)
    };
    let mut all = Vec::new();
    for file in files {
        match CatalogEntry::read(project::find(&file, ".yaml")) {
            CatalogEntry { file, book: Some(book) } if book.alert.is_some() || book.tree.get("alert").is_none() => {
                all.extend(book.alert.map(|rule| Candidate { name: book.name.value, file, rule }));
            }
            CatalogEntry { file, .. } if named.is_empty() => {
                let file = escape(&file.to_string_lossy());
                print::warnings(&[format!("{file} is left out, since it is invalid; `refloat validate` says why")]);
            }
            CatalogEntry { file, .. } => drop(project::runbook(&file, None, &mut sources, &diags)),
        }
    }
    if diags.has_errors() { Err(print::findings(&sources, &diags.into_sorted(), common)) } else { Ok(all) }
}

fn labels(given: &[(String, String)]) -> Result<AlertLabels, Exit> {
    let mut labels = AlertLabels::new();
    for (name, value) in given {
        if labels.insert(name.clone(), value.clone()).is_some() {
            return Err(format!("the label `{}` is given twice", escape(name))).or_exit(Exit::Usage);
        }
    }
    if labels.contains_key(ALERT_NAME) {
        Ok(labels)
    } else {
        Err(format!("the alert has no name; add {ALERT_NAME}=NAME")).or_exit(Exit::Usage)
    }
}

fn no_runbook(labels: &AlertLabels, candidates: &[Candidate]) -> String {
    let name = &labels[ALERT_NAME];
    let names = candidates.iter().flat_map(|one| one.rule.names()).map(String::as_str);
    let help = candidates.iter().find_map(|one| Some(format!("{} needs {}", one.name, one.rule.missed_by(labels)?)));
    let help = help.or_else(|| nearest(name, names).map(|near| format!("did you mean `{near}`?")));
    let help = help.unwrap_or_else(|| "name it under `alert` in a runbook: refloat help alerts".to_owned());
    escape(&format!("no runbook is for this alert `{name}`; {help}"))
}

fn command(candidate: &Candidate, inventory: &[PathBuf], found: &AlertFindings) -> CommandLine {
    let is_found_by_name = project::find(candidate.name.as_ref(), ".yaml") == candidate.file;
    let runbook = if is_found_by_name { candidate.name.as_str().into() } else { candidate.file.to_string_lossy() };
    let line = CommandLine::default().with(&["refloat", "run", &runbook]);
    let line = inventory.iter().fold(line, |line, path| line.with(&["-i", &path.to_string_lossy()]));
    found.params.iter().fold(line, |line, (name, value)| line.with(&["-p", &format!("{name}={value}")]))
}

/// The exit code of the worst verdict. A runbook that is left out counts only if all are.
fn exit(all: &[AlertFindings]) -> Exit {
    let has = |verdict| all.iter().any(|one| one.verdict == verdict);
    if has(AlertVerdict::Invalid) {
        Exit::Text
    } else if has(AlertVerdict::Refused) || !all.iter().any(|one| one.verdict.has_params()) {
        Exit::Refused
    } else if has(AlertVerdict::Unknown) {
        Exit::Unreachable
    } else {
        Exit::Ok
    }
}

fn compare(files: &[PathBuf], candidates: &[Candidate], common: &CommonArgs) -> Result<Exit, Exit> {
    let rules = AlertingRules::read(files).map_err(|why| escape(&why.to_string())).or_exit(Exit::Text)?;
    let coverage = rules.compare(&candidates.iter().map(|one| (one.name.as_str(), &one.rule)).collect::<Vec<_>>());
    match common.output {
        OutputFormat::Json => print::json(&serde_json::json!(coverage)),
        OutputFormat::Text => out!("{}", report::coverage_text(&coverage, print::look())),
    }
    Ok(if coverage.misfits.is_empty() { Exit::Ok } else { Exit::Failed })
}
