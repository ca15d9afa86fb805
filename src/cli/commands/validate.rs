//! `refloat validate`: finds all mistakes in files at once. Runs no program and connects to nothing.

use std::path::{Path, PathBuf};

use clap::Args;

use super::notify;
use super::serve::{ServerWarnings, usual_inventory};
use crate::args::{CommonArgs, OutputFormat, load};
use crate::ui::{help_text, print};
use refloat_base::codes::{CODES, CodeClass};
use refloat_base::diag::{Diagnostic, Diagnostics, Severity};
use refloat_base::exit::Exit;
use refloat_base::span::Sources;
use refloat_discovery::RefreshPolicy;
use refloat_inventory::Inventory;
use refloat_lab::Kit;
use refloat_lab::drill::{DrillStage, load_drill};
use refloat_lab::test::load_test;
use refloat_plan::{check_hosts, unsupported};
use refloat_project::{self as project, FileKind, SurveyCheck};
use refloat_report::escape;
use refloat_runbook::{Runbook, check_part};

#[derive(Args, Debug)]
#[command(after_help = help_text::VALIDATE)]
pub struct ValidateArgs {
    /// Runbooks, tests, drills, kits, inventories, settings, or folders [default: runbooks, refloat.yaml].
    #[arg(value_name = "FILE")]
    pub files: Vec<PathBuf>,
    /// Also check hosts and selectors against this inventory; repeatable.
    #[arg(short, long, value_name = "FILE")]
    pub inventory: Vec<PathBuf>,
    /// List the codes of all findings, and what each means.
    #[arg(long, conflicts_with_all = ["files", "inventory"])]
    pub codes: bool,
}

pub fn run(args: &ValidateArgs, common: &CommonArgs) -> Exit {
    if args.codes {
        return codes(common);
    }
    let mut sources = Sources::default();
    let diags = Diagnostics::new();
    let inventory = load::inventory(&args.inventory, RefreshPolicy::Never, &mut sources, &diags);
    let files = files(args, &diags);
    let mut surveys = SurveyCheck::default();
    let mut unread = Vec::new();
    for file in &files {
        match FileKind::of(file) {
            FileKind::Part => {
                if let Some(source) = project::read(file, &mut sources, &diags) {
                    check_part(source, &sources, &diags);
                }
            }
            FileKind::Test => {
                if let Some(loaded) = load_test(file, &mut sources, &diags) {
                    loaded.check(&mut sources, &diags);
                }
            }
            FileKind::Drill => drill(file, &mut sources, &diags),
            FileKind::Kit => drop(Kit::load(file, &mut sources, &diags)),
            FileKind::Config => {
                notify::read(file, &mut sources, &diags);
                project::check_hooks(file, &mut sources, &diags);
                project::check_libraries(&diags);
            }
            FileKind::Server => {
                notify::read(file, &mut sources, &diags);
                let warnings = ServerWarnings::of(file, &args.inventory, &mut sources);
                warnings.found.into_iter().for_each(|warning| diags.push(warning));
                unread.extend(warnings.unread);
            }
            FileKind::Inventory => {
                load::inventory(std::slice::from_ref(file), RefreshPolicy::Never, &mut sources, &diags);
            }
            FileKind::Runbook => {
                let loaded = project::runbook(file, inventory.as_ref(), &mut sources, &diags);
                if let Some(loaded) = &loaded {
                    surveys.validate(&loaded.files[0], &loaded.runbook, &mut sources, &diags);
                }
                if let (Some(loaded), Some(inventory)) = (loaded, &inventory) {
                    warn_of_unusable_vars(&loaded.runbook, inventory, &sources, &diags);
                    check_hosts(&loaded.runbook, inventory, &diags);
                }
                project::warn_of_old_copy(&project::find(file, ".yaml"), &mut sources, &diags);
            }
        }
    }
    let findings = diags.into_sorted();
    let exit = print::findings(&sources, &findings, common);
    if exit == Exit::Ok && common.output == OutputFormat::Text {
        for file in &files {
            outln!("{}: valid", file.display());
        }
        if args.inventory.is_empty() && files.iter().any(|file| FileKind::of(file) == FileKind::Runbook) {
            outln!("Host and group names were not checked: add -i INVENTORY");
        }
        for name in &unread {
            outln!(
                "The server's runbooks were not compared with the inventory {}, which cannot be read here",
                escape(name)
            );
        }
    }
    exit
}

/// The named files, or else those of the project. One that uses only built-in runbooks has its settings and its inventory.
fn files(args: &ValidateArgs, diags: &Diagnostics) -> Vec<PathBuf> {
    if !args.files.is_empty() {
        return project::files(&args.files, diags);
    }
    let mut others: Vec<PathBuf> = project::config().into_iter().chain(project::server_settings()).collect();
    if !project::runbooks_folder().exists() && project::libraries().is_empty() {
        others.extend(usual_inventory().filter(|file| FileKind::of(file) == FileKind::Inventory));
        if !others.is_empty() {
            return others;
        }
    }
    [project::files(&[], diags), others].concat()
}

/// Only warnings: params and the environment decide whether a run needs these values.
fn warn_of_unusable_vars(runbook: &Runbook, inventory: &Inventory, sources: &Sources, diags: &Diagnostics) {
    let of_book = |book| unsupported::vars(book, inventory.hosts(), unsupported::is_built_in(book, sources), |_| false);
    let found = runbook.books().flat_map(of_book);
    for finding in unsupported::once_for_each_place(found) {
        diags.push(Diagnostic { code: "inventory-ignored", severity: Severity::Warning, ..finding });
    }
}

/// Lists the codes of findings, by which a file can allow one.
fn codes(common: &CommonArgs) -> Exit {
    match common.output {
        OutputFormat::Json => {
            let all = CODES.iter().map(|code| {
                serde_json::json!({
                    "code": code.name,
                    "severity": code.severity().word(),
                    "can_be_allowed": code.can_be_allowed(),
                    "meaning": code.meaning,
                })
            });
            print::json(&serde_json::json!({ "codes": all.collect::<Vec<_>>() }));
        }
        OutputFormat::Text => {
            let classes = [
                (CodeClass::Error, "errors"),
                (CodeClass::Mistake, "errors that can be allowed"),
                (CodeClass::Warning, "warnings"),
            ];
            for (class, heading) in classes {
                outln!("{heading}");
                for code in CODES.iter().filter(|code| code.class == class) {
                    outln!("  {:24} {}", code.name, code.meaning);
                }
            }
            outln!(
                "\nTo allow a warning or such an error, write `# refloat: allow(NAME) why` on its line or the line before."
            );
        }
    }
    Exit::Ok
}

/// Checks every case of a drill, with the inventory that its lab would write.
fn drill(file: &Path, sources: &mut Sources, diags: &Diagnostics) {
    let Some(mut loaded) = load_drill(file, sources, diags) else { return };
    for case in loaded.drill.cases.clone() {
        loaded.check(&case, DrillStage::Files, sources, diags);
    }
}
