//! `refloat runbooks`: lists the runbooks that can be run from this folder, and copies built-in ones.

use std::collections::HashSet;
use std::path::{Path, PathBuf};

use clap::{Args, Subcommand};
use serde_json::json;
use unicode_width::UnicodeWidthStr as _;

use crate::args::{CommonArgs, OutputFormat};
use crate::ui::last_runs::LastRuns;
use crate::ui::{files, help_text, print};
use refloat_base::diag::Diagnostics;
use refloat_base::exit::Exit;
use refloat_base::nearest::nearest;
use refloat_base::span::Sources;
use refloat_base::words::last_segment;
use refloat_lab::drill::load_drill;
use refloat_lab::test::load_test;
use refloat_project::{self as project, COPY_OF, CatalogEntry, FileKind};
use refloat_report::{escape, wrap};
use refloat_runbook::Runbook;
use refloat_text::built_in;

/// `refloat runbooks`
#[derive(Args, Debug)]
#[command(after_help = help_text::RUNBOOKS)]
pub struct RunbooksArgs {
    #[command(subcommand)]
    pub what: Option<RunbooksVerb>,
    /// Also list the surveys, and the runbooks that they and the recoveries use.
    #[arg(long)]
    pub all: bool,
}

#[derive(Subcommand, Debug)]
pub enum RunbooksVerb {
    /// Copy a built-in runbook with what it includes, its templates, tests and drills.
    Copy(CopyArgs),
}

#[derive(Args, Debug)]
pub struct CopyArgs {
    /// Name of the runbook.
    #[arg(value_name = "NAME")]
    pub name: String,
    /// Name for the copy of an example, as AREA/NAME.
    #[arg(value_name = "NEW_NAME", value_parser = super::new::name)]
    pub new_name: Option<String>,
    /// Folder to create `runbooks` and `templates` in.
    #[arg(long, value_name = "FOLDER", default_value = ".")]
    pub to: PathBuf,
}

pub fn run(args: &RunbooksArgs, common: &CommonArgs) -> Result<Exit, Exit> {
    match &args.what {
        Some(RunbooksVerb::Copy(args)) => copy(args, common),
        None => Ok(list(args.all, common)),
    }
}

/// The names of the surveys, and of the runbooks that go with one.
fn inner(all: &[CatalogEntry]) -> HashSet<String> {
    let surveys =
        all.iter().flat_map(|one| &one.book).flat_map(|book| &book.diagnose).map(|proposal| &proposal.survey.value);
    all.iter()
        .map(CatalogEntry::name)
        .filter(|name| surveys.clone().any(|survey| project::is_inner(name, survey)))
        .collect()
}

fn list(with_inner: bool, common: &CommonArgs) -> Exit {
    let mut all = project::catalog();
    let last_runs = LastRuns::read(common);
    if common.output == OutputFormat::Json {
        let each = all.iter().map(|one| {
            json!({
                "runbook": one.book.as_ref().map(|book| &book.name.value),
                "title": one.book.as_ref().and_then(|book| book.title.as_deref()),
                "risk": one.book.as_ref().map(|book| book.risk.value.word()),
                "file": one.file,
                "built_in": one.is_built_in(),
                "past": one.book.as_ref().map(|book| last_runs.of(&book.name.value)).unwrap_or_default(),
            })
        });
        print::json(&json!({ "runbooks": each.collect::<Vec<_>>() }));
        return Exit::Ok;
    }
    let inner = inner(&all);
    all.retain(|one| with_inner || !inner.contains(&one.name()));
    let wide = all.iter().map(|one| one.name().chars().count()).max().unwrap_or_default();
    let title = |book: &Runbook| escape(book.title.as_deref().unwrap_or_default());
    // if any title does not fit beside its name, all titles go below their names
    let width = print::look().width;
    let beside = all.iter().filter_map(|one| one.book.as_ref()).all(|book| wide + 15 + title(book).width() <= width);
    let indent = if beside { wide + 2 } else { 4 };
    let mut area = String::new();
    for one in &all {
        let name = one.name();
        let of = name.split('/').next().unwrap_or_default();
        if !area.is_empty() && area != of {
            outln!();
        }
        of.clone_into(&mut area);
        let Some(book) = &one.book else {
            outln!("{}  invalid: refloat validate {0}", escape(&name));
            continue;
        };
        let risk = book.risk.value.word();
        if beside {
            outln!("{name:wide$}  {risk:11}  {}", title(book));
        } else {
            outln!("{name:wide$}  {risk}");
        }
        let file = (!one.is_built_in()).then(|| format!("File: {}", escape(&one.file.display().to_string())));
        let below = (!beside).then(|| title(book)).into_iter().chain(file).chain(last_runs.of(&book.name.value));
        for line in below.flat_map(|line| wrap(&line, width.saturating_sub(indent))).filter(|line| !line.is_empty()) {
            outln!("{:indent$}{line}", "");
        }
    }
    outln!("\nDescribe one: refloat show NAME\nCopy a built-in one to change it: refloat runbooks copy NAME");
    outln!("Start from an example: refloat runbooks copy examples/disk-full host/disk-full");
    if !with_inner {
        outln!("With surveys and other inner runbooks: refloat runbooks --all");
    }
    Exit::Ok
}

fn copy(args: &CopyArgs, common: &CommonArgs) -> Result<Exit, Exit> {
    let name = args.name.as_str();
    let runbook = project::built_in_runbook(name);
    let Some(digest) = project::built_in_digest(name) else {
        let all: Vec<String> = project::built_in().map(|one| one.name()).collect();
        let in_any_area = all.iter().map(String::as_str).find(|own| last_segment(own) == last_segment(name));
        let near = nearest(name, all.iter().map(String::as_str)).or(in_any_area);
        let near = near.map(|near| format!(" did you mean {near}?")).unwrap_or_default();
        print::error(format!("no built-in runbook {name};{near} list them with `refloat runbooks`"));
        return Err(Exit::Usage);
    };
    let new_name = args.new_name.as_deref().unwrap_or(name);
    if new_name != name && !project::is_example(&runbook) {
        print::error(format!("{name} is no example: its copy keeps the name, and takes its place"));
        return Err(Exit::Usage);
    }
    if new_name != name && built_in::get(&project::built_in_runbook(new_name)).is_some() {
        print::error(format!("the copy would hide the built-in runbook {new_name}; choose another name"));
        return Err(Exit::Usage);
    }
    let mut files: Vec<(PathBuf, Vec<u8>)> = Vec::new();
    for file in project::own_files(&runbook).into_iter().chain(tests_and_drills(name)) {
        // a template that was copied before is found in the working folder
        let inside = file.strip_prefix(built_in::ROOT).unwrap_or(&file);
        let Some(bytes) = built_in::get(&Path::new(built_in::ROOT).join(inside)) else { continue };
        let (inside, mut bytes) = if new_name != name && inside.starts_with("runbooks") {
            renamed(inside, bytes, name, new_name)
        } else {
            (inside.to_owned(), bytes.to_vec())
        };
        if file == runbook {
            bytes.splice(..0, format!("{COPY_OF}{name} {}\n", digest.short()).into_bytes());
        }
        let to = if args.to == Path::new(".") { inside } else { args.to.join(inside) };
        // a file of the same name beside the runbooks would hide the new one
        let to = project::flat(&to).filter(|flat| flat.exists()).unwrap_or(to);
        // runbooks share scripts and templates
        if file == runbook || !std::fs::read(&to).is_ok_and(|there| there == bytes) {
            files.push((to, bytes));
        }
    }
    files::create(&files)?;
    let files: Vec<PathBuf> = files.into_iter().map(|(file, _)| file).collect();
    match common.output {
        OutputFormat::Json => print::json(&json!({ "runbook": new_name, "files": files })),
        OutputFormat::Text => {
            for file in &files {
                outln!("wrote {}", escape(&file.display().to_string()));
            }
            outln!("refloat now uses your copy in this folder. Test it: refloat test {new_name}");
        }
    }
    Ok(Exit::Ok)
}

/// The path and the text that an example, its test or its drill has under another name.
fn renamed(file: &Path, text: &[u8], old: &str, new: &str) -> (PathBuf, Vec<u8>) {
    let file_name = file.file_name().unwrap_or_default().to_string_lossy();
    let runbook = Path::new("runbooks").join(format!("{new}.yaml"));
    let path = match file_name.split_once('.') {
        Some((_, ending)) if ending != "yaml" => {
            runbook.with_file_name("tests").join(format!("{}.{ending}", last_segment(new)))
        }
        _ => runbook,
    };
    let text = String::from_utf8_lossy(text).replace(&format!(": {old}\n"), &format!(": {new}\n"));
    (path, text.into_bytes())
}

/// The built-in tests and drills of a runbook.
fn tests_and_drills(runbook: &str) -> impl Iterator<Item = PathBuf> {
    built_in::texts().into_iter().filter(move |file| {
        let mut sources = Sources::default();
        let diags = Diagnostics::new();
        let of = match FileKind::of(file) {
            FileKind::Test => load_test(file, &mut sources, &diags).map(|test| test.test.runbook.value),
            FileKind::Drill => load_drill(file, &mut sources, &diags).map(|drill| drill.drill.runbook.value),
            _ => None,
        };
        of.is_some_and(|of| of == runbook)
    })
}
