//! Lists the runbooks that can be run by name from the working directory, and copies built-in ones.

use std::collections::{BTreeMap, BTreeSet};
use std::path::{Path, PathBuf};

use super::files::{FileKind, built_in_runbook, files_of, runbook_name};
use refloat_base::diag::Diagnostics;
use refloat_base::digest::Digest;
use refloat_base::nearest::nearest;
use refloat_base::span::{Sources, Span};
use refloat_base::words::last_segment;
use refloat_runbook::{self as runbook, Runbook};
use refloat_text::{self as text, built_in};

/// The areas of the built-in runbooks that only teach. They lack the safety of a recovery, and escape the rules for its area.
const EXAMPLES: [&str; 2] = ["examples", "web"];

/// A runbook that can be run by its name.
pub struct CatalogEntry {
    pub file: PathBuf,
    /// Without its steps. None: it cannot be listed. With Some it may still be invalid; [`super::runbook()`] tells.
    pub book: Option<Runbook>,
}

impl CatalogEntry {
    /// Reads a file, without its findings.
    pub fn read(file: PathBuf) -> Self {
        let mut sources = Sources::default();
        let diags = Diagnostics::new();
        let source = super::runbook::read(&file, &mut sources, &diags);
        let book =
            source.and_then(|source| runbook::parse_head(source, &mut super::runbook::part, &mut sources, &diags));
        Self { file, book }
    }

    pub fn is_built_in(&self) -> bool {
        built_in::is_below(&self.file)
    }

    /// Whether a check needs a param that neither `given` nor `rehearse` sets. That of a runbook with `alert` needs none.
    pub fn lacks_param(&self, given: &[(String, String)]) -> bool {
        let Some(book) = self.book.as_ref().filter(|book| book.alert.is_none()) else { return false };
        let set = given.iter().map(|(name, _)| name).chain(book.rehearse.keys().map(|name| &name.value));
        let set: Vec<&String> = set.collect();
        book.params.iter().any(|(name, param)| {
            param.default.is_none() && !param.limits.optional && !param.is_given_elsewhere() && !set.contains(&name)
        })
    }

    /// Its name, or its file if it cannot be listed.
    pub fn name(&self) -> String {
        self.book.as_ref().map_or_else(|| self.file.display().to_string(), |book| book.name.value.clone())
    }
}

pub fn built_in() -> impl Iterator<Item = CatalogEntry> {
    built_in_files().map(CatalogEntry::read)
}

pub fn built_in_files() -> impl Iterator<Item = PathBuf> {
    built_in::texts().into_iter().filter(|file| FileKind::of(file) == FileKind::Runbook)
}

/// Whether a file is a built-in example, which is checked and served only if it is named. A copy is none.
pub fn is_example(file: &Path) -> bool {
    built_in::is_below(file) && EXAMPLES.iter().any(|area| is_in_area(&runbook_name(file), area))
}

/// Those of the folder `runbooks` and of the libraries, and the built-in ones whose names are free, by name.
pub fn catalog() -> Vec<CatalogEntry> {
    catalog_of(|_| true, &[])
}

/// The same for an area.
pub fn area(area: &str) -> Vec<CatalogEntry> {
    catalog_of(|name| is_in_area(name, area), &[])
}

/// The help for a name that no runbook has: those that it may mean, with or without their area.
pub(super) fn suggestion(wrong: &str) -> String {
    let files = built_in_files().chain(files_of(FileKind::Runbook, &[], &Diagnostics::new()));
    let names: BTreeSet<String> = files.map(|file| runbook_name(&file)).collect();
    let part = |name| if wrong.contains('/') { name } else { last_segment(name) };
    let near = nearest(wrong, names.iter().map(|name| part(name.as_str())));
    let meant = names.iter().filter(|name| Some(part(name.as_str())) == near).map(|name| format!("`{name}`"));
    match meant.collect::<Vec<_>>().join(" or ") {
        none if none.is_empty() => "`refloat runbooks` lists all".to_owned(),
        meant => format!("did you mean {meant}?"),
    }
}

/// The files that the name of an area stands for, none of which is parsed. They are examples only if it has no others.
pub fn area_files(area: &str) -> Vec<PathBuf> {
    let files = built_in_files().chain(files_of(FileKind::Runbook, &[], &Diagnostics::new()));
    let named = files.map(|file| (runbook_name(&file), file)).filter(|(name, _)| is_in_area(name, area));
    let (examples, others): (Vec<_>, Vec<_>) =
        named.collect::<BTreeMap<_, _>>().into_values().partition(|file| is_example(file));
    if others.is_empty() { examples } else { others }
}

/// The catalog without the built-in runbooks of areas whose survey does not apply, if that of another area does.
pub fn catalog_for(applies: impl Fn(&Runbook) -> bool) -> Vec<CatalogEntry> {
    let surveys = catalog_of(|name| name.ends_with("/survey"), &[]);
    let books = surveys.iter().filter(|survey| survey.is_built_in()).filter_map(|survey| survey.book.as_ref());
    let (applying, others): (Vec<&Runbook>, Vec<&Runbook>) = books.partition(|book| applies(book));
    let idle: Vec<&str> = others.iter().map(|book| book.name.value.trim_end_matches("/survey")).collect();
    catalog_of(|_| true, if applying.is_empty() { &[] } else { &idle })
}

/// The runbooks with such names, but no built-in ones of the `idle` areas. No other file is parsed.
pub(super) fn catalog_of(such: impl Fn(&str) -> bool, idle: &[&str]) -> Vec<CatalogEntry> {
    let files = files_of(FileKind::Runbook, &[], &Diagnostics::new());
    let mut all: Vec<CatalogEntry> =
        files.into_iter().filter(|file| such(&runbook_name(file))).map(CatalogEntry::read).collect();
    let taken: Vec<String> = all.iter().map(CatalogEntry::name).collect();
    let is_wanted =
        |name: &String| such(name) && !taken.contains(name) && !idle.iter().any(|area| is_in_area(name, area));
    all.extend(built_in_files().filter(|file| is_wanted(&runbook_name(file))).map(CatalogEntry::read));
    all.sort_by_key(CatalogEntry::name);
    all
}

/// Whether a runbook has this name, or is in this area.
pub fn is_in_area(name: &str, area: &str) -> bool {
    name.strip_prefix(area.trim_end_matches('/')).is_some_and(|rest| rest.is_empty() || rest.starts_with('/'))
}

/// The vars that the runbooks of the folder `runbooks` declare as secrets.
pub fn secret_vars() -> Vec<String> {
    let files = files_of(FileKind::Runbook, &[], &Diagnostics::new());
    let mut names = Vec::new();
    for book in files.into_iter().filter_map(|file| CatalogEntry::read(file).book) {
        names.extend(book.vars.keys().filter(|name| book.var_is_secret(name) == Some(true)).cloned());
    }
    names
}

/// The start of the first line of a copy; the name and digest of the built-in runbook follow.
pub const COPY_OF: &str = "# Copy of the built-in runbook ";

/// The digest of a built-in runbook with the parts that it includes.
pub fn built_in_digest(name: &str) -> Option<Digest> {
    let files = super::runbook::own_files(&built_in_runbook(name));
    let parts = files[1..].iter().filter(|file| FileKind::of(file) == FileKind::Part);
    let texts: Option<String> = files[..1].iter().chain(parts).map(|file| text::read(file).ok()).collect();
    texts.map(Digest::of)
}

/// Warns if a file is a copy of a built-in runbook that has changed since.
pub fn warn_of_old_copy(file: &Path, sources: &mut Sources, diags: &Diagnostics) {
    let Ok(content) = text::read(file) else { return };
    let mut at = 0;
    for line in content.lines().take_while(|line| line.starts_with('#')) {
        let span = at..at + line.len();
        at = span.end + 1;
        let Some((name, copied)) = line.strip_prefix(COPY_OF).and_then(|of| of.trim_end().split_once(' ')) else {
            continue;
        };
        if built_in_digest(name).is_none_or(|now| now.short() == copied) {
            continue;
        }
        let source = sources.add(file.display().to_string(), content.clone());
        let message = format!("the built-in runbook {name} has changed since this copy was made");
        let help = format!(
            "compare it with `refloat runbooks copy {name} --to FOLDER`; after merging, copy the first line as well"
        );
        diags.warning("copy-is-old", Span::new(source, span), message).help(help);
    }
}
