//! Reads a runbook with everything that it uses: other runbooks, templates, and files that are sent unchanged.

use std::collections::HashMap;
use std::path::{Component, Path, PathBuf};
use std::sync::Arc;

use indexmap::IndexMap;

use super::files::{equally_near, find, find_part, find_runbook, find_sent};
use super::hooks::Hooks;
use super::libraries::{clash, clashes_of};
use refloat_action::Action;
use refloat_action::probe::Probe;
use refloat_base::diag::{Diagnostic, Diagnostics};
use refloat_base::span::{SourceId, Sources};
use refloat_inventory::Inventory;
use refloat_runbook::{self as runbook, RiskLevel, Runbook, Step, StepBody, TemplateFiles};
use refloat_text::{self as text, Sp, built_in};
use refloat_transport::MAX_STDIN;

/// A runbook and its template files.
#[derive(Clone)]
pub struct LoadedRunbook {
    /// The runbook, linked to those that it uses.
    pub runbook: Runbook,
    pub templates: TemplateFiles,
    /// Every file that was read, first the runbook's own.
    pub files: Vec<PathBuf>,
}

/// Reads and checks a runbook with all its files. `None` if it cannot be parsed.
pub fn runbook(
    path: &Path,
    inventory: Option<&Inventory>,
    sources: &mut Sources,
    diags: &Diagnostics,
) -> Option<LoadedRunbook> {
    let path = find(path, ".yaml");
    let source = read(&path, sources, diags)?;
    let mut runbook = parse(source, sources, diags)?;
    let mut files = vec![path.clone()];
    let templates = complete_with_hooks(&path, &mut runbook, &mut files, sources, diags);
    for clash in clashes_of(&files) {
        diags.push(clash);
    }
    runbook::validate(&runbook, sources, &templates, inventory, diags);
    let runbook = runbook.with_params(&IndexMap::new(), &IndexMap::new(), sources, diags);
    Some(LoadedRunbook { runbook, templates, files })
}

/// Parses a runbook that [`read`] has read, with the parts that it includes.
pub fn parse(source: SourceId, sources: &mut Sources, diags: &Diagnostics) -> Option<Runbook> {
    runbook::parse_with_parts(source, "", &mut part, sources, diags)
}

pub(super) fn part(_runbook: &str, name: &Sp<String>, sources: &mut Sources, diags: &Diagnostics) -> Option<SourceId> {
    read(&find_part(&path_of(name.span.source, sources), name, diags)?, sources, diags)
}

fn path_of(source: SourceId, sources: &Sources) -> PathBuf {
    PathBuf::from(&*sources.get(source).name)
}

/// Reads a text file, and reports one that cannot be read.
pub fn read(path: &Path, sources: &mut Sources, diags: &Diagnostics) -> Option<SourceId> {
    match text::read(path) {
        Ok(text) => Some(sources.add(path.display().to_string(), text)),
        Err(_) if path.extension().is_none() && path.is_relative() && !path.exists() => {
            let name = path.display().to_string();
            let missing = Diagnostic::placeless("unreadable", format!("no runbook or file `{name}`"));
            diags.push(Diagnostic { help: Some(super::catalog::suggestion(&name)), ..missing });
            None
        }
        Err(error) => {
            diags.push(Diagnostic::placeless("unreadable", format!("cannot read {}: {error}", path.display())));
            None
        }
    }
}

/// Links a parsed runbook to those that it uses, and reads the templates of all. Adds every file to `files`.
pub fn complete(
    from: &Path,
    book: &mut Runbook,
    files: &mut Vec<PathBuf>,
    sources: &mut Sources,
    diags: &Diagnostics,
) -> TemplateFiles {
    runbook::link(book, &mut finder(from, files), &mut part, sources, diags);
    templates(from, book, files, sources, diags)
}

/// The same, and adds the project's hooks.
pub fn complete_with_hooks(
    from: &Path,
    book: &mut Runbook,
    files: &mut Vec<PathBuf>,
    sources: &mut Sources,
    diags: &Diagnostics,
) -> TemplateFiles {
    runbook::link(book, &mut finder(from, files), &mut part, sources, diags);
    let changes = book.risk.value != RiskLevel::ReadOnly;
    if let Some(hooks) = changes.then(|| Hooks::of_project(sources, diags)).flatten() {
        let steps = hooks.steps(book, diags);
        files.extend((!steps.is_empty()).then(|| hooks.file.clone()));
        book.add_hooks(steps, (&mut finder(&hooks.file, files), &mut part), sources, diags);
    }
    templates(from, book, files, sources, diags)
}

/// Reads each runbook that a file names once, and adds it to `files`.
fn finder(
    from: &Path,
    files: &mut Vec<PathBuf>,
) -> impl FnMut(&Sp<String>, &mut Sources, &Diagnostics) -> Option<SourceId> {
    let mut known: IndexMap<PathBuf, SourceId> = IndexMap::new();
    move |name, sources, diags| {
        let path = find_runbook(from, name, "the runbook", diags)?;
        if let Some(source) = known.get(&path) {
            return Some(*source);
        }
        let source = read(&path, sources, diags)?;
        files.push(path.clone());
        known.insert(path, source);
        Some(source)
    }
}

/// The files of a runbook: itself, what it includes and its templates, without the runbooks that it uses.
pub fn own_files(path: &Path) -> Vec<PathBuf> {
    let mut sources = Sources::default();
    let diags = Diagnostics::new();
    let mut files = vec![path.to_owned()];
    let source = read(path, &mut sources, &diags);
    if let Some(book) = source.and_then(|source| parse(source, &mut sources, &diags)) {
        templates(path, &book, &mut files, &mut sources, &diags);
    }
    files
}

/// Reads the templates and other files of a runbook and of the runbooks it uses, each relative to its own file. Adds
/// them to `files`.
fn templates(
    from: &Path,
    runbook: &Runbook,
    files: &mut Vec<PathBuf>,
    sources: &mut Sources,
    diags: &Diagnostics,
) -> TemplateFiles {
    let mut templates = TemplateFiles::new();
    for book in runbook.books() {
        let part = (!std::ptr::eq(book, runbook)).then_some(book);
        let from = part.map_or_else(|| from.to_owned(), |_| path_of(book.name.span.source, sources));
        let included: HashMap<SourceId, PathBuf> =
            book.included.values().map(|source| (*source, path_of(*source, sources))).collect();
        for source in book.included.values() {
            if !files.contains(&included[source]) {
                files.push(included[source].clone());
            }
        }
        let from = |name: &Sp<String>| included.get(&name.span.source).unwrap_or(&from);
        let kept_as = |name: &str| TemplateFiles::name_in(part, name);
        for (name, _) in actions(book).flat_map(|action| action.templates()) {
            let Some(file) = template(from(name), name, diags) else { continue };
            match text::read(&file) {
                Ok(text) => {
                    let source = sources.add(file.display().to_string(), text);
                    let other = templates.texts.insert(kept_as(name), source);
                    if other.is_some_and(|other| sources.get(other).text != sources.get(source).text) {
                        two_files(name, diags);
                    }
                    files.push(file);
                }
                Err(error) => unreadable(name, format!("cannot read {}: {error}", file.display()), diags),
            }
        }
        let scripts = book.own_steps().into_iter().flat_map(Step::probes).filter_map(Probe::script);
        for name in actions(book).flat_map(|action| action.files()).chain(scripts) {
            if let Some((file, content)) = beside(from(name), name, diags) {
                let kept = templates.files.entry(kept_as(&name.value)).or_insert_with(|| Arc::clone(&content));
                if *kept != content {
                    two_files(name, diags);
                }
                if !files.contains(&file) {
                    files.push(file);
                }
            }
        }
    }
    templates
}

/// Every action of the runbook's own steps and of their undo steps.
fn actions(runbook: &Runbook) -> impl Iterator<Item = &dyn Action> {
    let steps = runbook.own_steps().into_iter().flat_map(|step| std::iter::once(step).chain(step.undo.steps()));
    steps.flat_map(|step| std::iter::once(&step.body).chain(&step.besides)).filter_map(|body| match body {
        StepBody::Action(action) => Some(&**action),
        _ => None,
    })
}

/// Finds a template by its name, in the nearest `templates` folder above the runbook, or else in one library.
fn template(runbook: &Path, name: &str, diags: &Diagnostics) -> Option<PathBuf> {
    let found = is_inside(name).then(|| equally_near(runbook, |folder| vec![folder.join("templates").join(name)]))?;
    if let [one, other, ..] = found.as_slice() {
        diags.push(clash(&format!("template `{name}`"), one, other));
    }
    found.into_iter().next()
}

/// Whether a relative path stays in its folder.
fn is_inside(name: &str) -> bool {
    Path::new(name).components().all(|part| matches!(part, Component::Normal(_)))
}

/// Reads a file that is sent unchanged, by its path relative to the runbook. `validate` reports a missing one.
fn beside(runbook: &Path, name: &Sp<String>, diags: &Diagnostics) -> Option<(PathBuf, Arc<[u8]>)> {
    if !is_inside(&name.value) {
        return None;
    }
    let file = find_sent(runbook, &name.value)?;
    let why = match built_in::get(&file).map_or_else(|| std::fs::read(&file), |content| Ok(content.to_vec())) {
        // it is sent as the standard input of one request
        Ok(content) if content.len() <= MAX_STDIN => return Some((file, content.into())),
        Ok(_) => format!(
            "{} is larger than {} MiB; send it with `copy` and `from_host: controller`",
            file.display(),
            MAX_STDIN >> 20
        ),
        Err(error) => format!("cannot read {}: {error}", file.display()),
    };
    unreadable(name, why, diags);
    None
}

/// Reports why a file of a runbook cannot be used, and suppresses the finding that it is missing.
fn unreadable(name: &Sp<String>, why: String, diags: &Diagnostics) {
    diags.error("unreadable", name.span, why);
    diags.settle(name.span);
}

/// A plan keeps files by the names that are written, so one name cannot stand for two.
fn two_files(name: &Sp<String>, diags: &Diagnostics) {
    let message = format!("this runbook and its parts have two files `{}`", name.value);
    diags.error("include", name.span, message).help("rename one of them, or delete your copy if the other is built in");
}
