//! `refloat show`: describes a runbook for readers who do not know refloat. Runs no program and connects to nothing.

use std::path::PathBuf;

use clap::Args;
use indexmap::IndexMap;

use crate::args::{CommonArgs, OutputFormat, ParamArgs, load};
use crate::ui::last_runs::LastRuns;
use crate::ui::print;
use refloat_base::diag::{Diagnostic, Diagnostics};
use refloat_base::exit::Exit;
use refloat_base::nearest::nearest;
use refloat_base::secret::Redactor;
use refloat_base::span::{Sources, Span};
use refloat_discovery::RefreshPolicy;
use refloat_inventory::Selector;
use refloat_plan::{InventoryTargets, describe, listed};
use refloat_project::LoadedRunbook;
use refloat_report::{runbook_json, runbook_markdown, runbook_overview, runbook_text};
use refloat_runbook::{ParamValues, Runbook};
use refloat_text::{Node, Sp, Tree};

/// `refloat show`
#[derive(Args, Debug)]
#[command(after_help = SHOWING)]
pub struct ShowArgs {
    /// Runbook file, or a name from `refloat runbooks`.
    #[arg(value_name = "RUNBOOK")]
    pub runbook: PathBuf,
    /// Show hosts by name, from this inventory; repeatable.
    #[arg(short, long, value_name = "FILE")]
    pub inventory: Vec<PathBuf>,
    #[command(flatten)]
    pub param: ParamArgs,
    /// Show every param, guard and command, however long that is.
    #[arg(long)]
    pub full: bool,
    /// Print all of it as Markdown.
    #[arg(long)]
    pub markdown: bool,
}

const SHOWING: &str = "\
Examples:
  refloat show consul/quorum-loss
  refloat show consul/quorum-loss -i inventory.yaml -p lost=consul-3
  refloat show consul/quorum-loss --full | less
  refloat show consul/quorum-loss --markdown > quorum-loss.md

Exit codes:
  · 0    shown
  · 2    invalid command line
  · 3    invalid runbook, inventory or param";

pub fn run(args: &ShowArgs, common: &CommonArgs) -> Exit {
    let mut sources = Sources::default();
    let diags = Diagnostics::new();
    let inventory = load::inventory(&args.inventory, RefreshPolicy::Never, &mut sources, &diags);
    let loaded = load::runbook(&args.runbook, inventory.as_ref(), &mut sources, &diags);
    let given = loaded.as_ref().map(|loaded| given(&args.param, &loaded.runbook, &mut sources, &diags));
    if args.inventory.is_empty() && given.as_ref().is_some_and(|(hosts, _)| !hosts.is_empty()) {
        print::error("a param of hosts needs an inventory; name one with --inventory <FILE>");
        return Exit::Usage;
    }
    let loaded = loaded.zip(given.as_ref()).map(|(loaded, (_, values))| LoadedRunbook {
        runbook: loaded.runbook.with_params(values, &IndexMap::new(), &sources, &diags),
        ..loaded
    });
    let findings = args.param.locate(diags.into_sorted(), &mut sources);
    let exit = print::findings_of_a_plan(&sources, &findings, common);
    let (Some(loaded), Some((given, _)), Exit::Ok) = (loaded, given, exit) else { return Exit::Text };
    let book = &loaded.runbook;
    load::tell_which(&loaded.files[0], &book.name.value, common);
    let mut view =
        describe(book, &loaded.templates.files, &mut InventoryTargets::new(book, inventory.as_ref(), &given));
    view.past = LastRuns::read(common).of(&book.name.value);
    let urls = Redactor::default();
    match common.output {
        OutputFormat::Json => print::json(urls.redact_data(runbook_json(&view)).as_value()),
        OutputFormat::Text if args.markdown => out!("{}", urls.redact_value(runbook_markdown(&view))),
        OutputFormat::Text if args.full => out!("{}", urls.redact_value(runbook_text(&view))),
        OutputFormat::Text => out!("{}", urls.redact_value(runbook_overview(&view))),
    }
    Exit::Ok
}

/// The values of `-p`: of params of hosts, and of those that set durations and counts.
fn given(
    params: &[(String, String)],
    book: &Runbook,
    sources: &mut Sources,
    diags: &Diagnostics,
) -> (IndexMap<String, Selector>, ParamValues) {
    let mut given = IndexMap::new();
    let mut values = ParamValues::new();
    let settings = book.setting_params();
    for (name, value) in params {
        match book.params.get(name) {
            Some(param) if param.limits.kind.is_target() => {}
            Some(param) if settings.contains(name.as_str()) => {
                let at = Span::new(sources.add(format!("-p {name}"), value.as_str()), 0..value.len());
                let typed = param.limits.typed_or_say(&Tree::new(Node::Str(value.clone()), at), diags);
                values.extend(typed.map(|typed| (name.clone(), typed)));
                continue;
            }
            // the same `-p` as for `run` is allowed, though it changes nothing here
            Some(_) => continue,
            None => {
                let help = nearest(name, book.params.keys().map(String::as_str)).map_or_else(
                    || "without -p, `refloat show` lists the params".to_owned(),
                    |near| format!("did you mean `{near}`?"),
                );
                let message = format!("no param `{name}`");
                diags.push(Diagnostic::placeless("unknown-param", message).help(help));
                continue;
            }
        }
        // as for `run`, commas may separate names, and an empty value selects no host
        let value = listed(value);
        let value = if value.trim().is_empty() {
            "all:!all".to_owned()
        } else {
            value.split(',').map(str::trim).collect::<Vec<_>>().join(":")
        };
        let source = sources.add(format!("-p {name}"), value.as_str());
        let span = Span::new(source, 0..value.len());
        if let Some(selector) = Selector::parse(&Sp::new(value, span), diags) {
            given.insert(name.clone(), selector);
        }
    }
    (given, values)
}
