//! Saved plans: `plan --out` writes them, `run --plan` runs them. A plan is refused if its runbook and inventory would
//! now do something else.

use std::path::Path;
use std::sync::Arc;

use super::stored;
use super::{CommonArgs, OutputFormat, SubjectArgs};
use crate::runtime::OrExit as _;
use crate::ui::{drift, print};
use refloat_base::diag::Diagnostics;
use refloat_base::exit::Exit;
use refloat_base::secret::Redactor;
use refloat_base::span::Sources;
use refloat_base::words::and_more;
use refloat_check::{self as check, PlannedRunbook};
use refloat_controller as controller;
use refloat_plan::{self as plan, Plan, PlanFile};
use refloat_project::{self as project, PlanInputs};
use refloat_report::escape;
use refloat_runbook::{GateInput, StepBody, ValueType};

/// The maximum number of differences to show.
const SHOWN: usize = 20;

/// Writes a plan to a file, atomically.
pub fn write(file: &Path, plan: &Arc<Plan>, subject: &SubjectArgs) -> Result<(), Exit> {
    let shown = file.display();
    let origin = check::origin(subject.inputs(), plan);
    let bytes = PlanFile::new(plan, origin, &subject.param, &controller::var, env!("CARGO_PKG_VERSION")).bytes();
    let redactor = Redactor::default();
    for secret in plan.secrets() {
        redactor.learn(&secret);
    }
    if redactor.without_known(&bytes) != bytes {
        print::error(format!("the value of a secret also appears elsewhere in the plan, so {shown} was not written"));
        return Err(Exit::Refused);
    }
    let is_file = file.symlink_metadata().map(|meta| meta.is_file());
    if is_file.is_ok_and(|is| !is) || std::fs::read(file).is_ok_and(|there| !PlanFile::is_one(&there)) {
        print::error(format!("{shown} exists and is not a saved plan; choose another file"));
        return Err(Exit::Refused);
    }
    controller::files::replace(file, &bytes, 0o600)
        .map_err(|error| format!("cannot write {shown}: {error}"))
        .or_exit(Exit::Refused)
}

/// Prints how to use a saved plan.
pub fn tell(file: &Path, plan: &Plan) {
    let shown = escape(&file.display().to_string());
    let typed = quote(&file.display().to_string());
    outln!("\nSaved plan {} to {shown}", plan.digest);
    outln!("Check it: refloat check --plan {typed}");
    outln!("Run it: refloat run --plan {typed}");
    let gates = || {
        plan.runbook.all_steps().into_iter().filter_map(|step| match &step.body {
            StepBody::Gate(gate) => Some(&gate.wants),
            _ => None,
        })
    };
    if gates().any(|wants| matches!(wants, GateInput::Consent(Some(_)))) {
        let digest = plan.digest.short();
        outln!("Run it without a terminal: refloat run --plan {typed} --confirm VALUE@{digest}");
    }
}

/// Reads a saved plan, and refuses one that is damaged or out of date. `params` may set secrets only.
pub fn take(file: &Path, params: &[(String, String)], common: &CommonArgs) -> Result<PlannedRunbook, Exit> {
    let wrong = |why: &dyn std::fmt::Display| {
        print::error(format!("cannot use plan {}: {why}", file.display()));
        Exit::Text
    };
    let bytes = std::fs::read(file).map_err(|error| wrong(&error))?;
    let saved = PlanFile::read(&bytes).map_err(|error| wrong(&error))?;
    let missing = drift::missing(&saved.origin);
    let origin = if missing.is_none() { Some(&saved.origin) } else { None };
    let plan = stored::restore(&saved.stored.bytes(), saved.plan, origin, params, common)?;
    if let Some((name, _)) = params.iter().find(|(name, _)| !is_secret(&plan, name)) {
        print::error(format!(
            "-p {name}: only secrets can be set for a saved plan; for another value, make a new plan: {}",
            command(&saved, file)
        ));
        return Err(Exit::Usage);
    }
    match missing {
        None => check_files(&saved, &plan, params, file, common)?,
        Some(missing) if common.output == OutputFormat::Text => {
            let missing = escape(missing);
            outln!("Cannot read {missing}, so the plan is used as saved, without comparing it to its files.\n");
        }
        Some(_) => {}
    }
    let mut files = vec![file.to_owned()];
    files.extend(plan.inventory.hosts().filter_map(|host| host.connect.ssh_config.clone()));
    Ok(PlannedRunbook {
        plan,
        files,
        rehearsed: Vec::new(),
        other_roles: Vec::new(),
        diagnosis: None,
        origin: saved.origin,
    })
}

/// Refuses a plan if its files would now do something else.
fn check_files(
    saved: &PlanFile,
    plan: &Arc<Plan>,
    params: &[(String, String)],
    file: &Path,
    common: &CommonArgs,
) -> Result<(), Exit> {
    let mut sources = Sources::default();
    let diags = Diagnostics::new();
    let of_the_run = params.iter().filter(|(name, _)| !name.contains('/')).cloned();
    let subject = SubjectArgs {
        runbook: saved.origin.runbook.as_str().into(),
        inventory: saved.origin.inventory.iter().map(|path| path.as_str().into()).collect(),
        param: saved.params.clone().into_iter().chain(of_the_run).collect(),
        limit: saved.origin.limit.clone(),
    };
    let env = |name: &str| saved.env.get(name).cloned().unwrap_or_else(|| controller::var(name));
    // secrets are not compared, so none is read a second time
    let inputs = PlanInputs { env: &env, secrets: &|_| Ok(None), ..subject.inputs() };
    let made = project::plan(inputs, &mut sources, &diags);
    let made = if diags.has_errors() { None } else { made };
    let name = plan.digest.short();
    let Some(now) = made.map(|made| made.plan) else {
        print::findings_of_a_plan(&sources, &diags.into_sorted(), common);
        print::error(format!("plan {name} can no longer be rebuilt from its files; nothing was started"));
        return Err(Exit::Refused);
    };
    let differences = plan::differences(plan, &now);
    if differences.is_empty() {
        return Ok(());
    }
    print::error(format!("plan {name} is out of date: its files would now do something else; nothing was started"));
    errln!("- in the plan, + in the files:");
    for one in differences.iter().take(SHOWN) {
        print::tell(&drift::shown(one));
    }
    if differences.len() > SHOWN {
        errln!("  … {}", and_more(differences.len() - SHOWN));
    }
    errln!("To use the files as they are now, make a new plan: {}", command(saved, file));
    errln!("It will be plan {0}; confirm it with --confirm VALUE@{0}.", now.digest.short());
    errln!("To use this plan, restore its files.");
    Err(Exit::Refused)
}

/// The command that makes the plan again.
fn command(saved: &PlanFile, file: &Path) -> String {
    let mut words = vec!["refloat plan".to_owned(), quote(saved.origin.runbook.as_str())];
    words.extend(saved.origin.inventory.iter().map(|path| format!("-i {}", quote(path.as_str()))));
    words.extend(saved.params.iter().map(|(name, value)| format!("-p {}", quote(&format!("{name}={value}")))));
    words.extend(saved.origin.limit.iter().map(|limit| format!("--limit {}", quote(limit))));
    words.push(format!("--out {}", quote(&file.display().to_string())));
    escape(&words.join(" "))
}

/// Quotes a word for the shell.
fn quote(word: &str) -> String {
    let plain = |c: char| c.is_ascii_alphanumeric() || "-_./=:,@%+".contains(c);
    if !word.is_empty() && word.chars().all(plain) {
        word.to_owned()
    } else {
        format!("'{}'", word.replace('\'', r"'\''"))
    }
}

/// Whether a name of `-p` is a secret of the plan: a param, or a var of a host.
fn is_secret(plan: &Plan, name: &str) -> bool {
    match name.split_once('/') {
        Some((host, var)) => {
            plan.inventory.host_or_controller(host).is_some() && plan.runbook.var_is_secret(var) == Some(true)
        }
        None => plan.runbook.params.get(name).is_some_and(|param| param.limits.kind.value == ValueType::Secret),
    }
}
