//! The runbooks of a server, as their files are now. A runbook is read again only if one of its files has changed.

use std::collections::BTreeSet;
use std::os::unix::fs::MetadataExt as _;
use std::path::{Path, PathBuf};
use std::time::Duration;

use tokio::time::Instant;

use super::offer::RunbookChoice;
use refloat_base::clock::{Clock as _, SystemClock};
use refloat_base::diag::{Diagnostics, Severity};
use refloat_base::digest::Digest;
use refloat_base::health::area;
use refloat_base::span::Sources;
use refloat_project::{self as project, CatalogEntry};
use refloat_runbook::{AlertRule, RiskLevel};
use refloat_text::built_in;

/// A runbook is reread after this time anyway: a new template may have replaced a built-in one.
const TRUSTED: Duration = Duration::from_mins(1);

/// A runbook, valid or not.
#[derive(Clone, Debug)]
pub struct RunbookEntry {
    pub name: String,
    pub file: PathBuf,
    pub title: Option<String>,
    pub owner: Option<String>,
    /// The surveys that its key `diagnose` names.
    pub surveys: Vec<String>,
    /// The alerts that it is for.
    pub alert: Option<AlertRule>,
    /// None if its head cannot be read.
    pub risk: Option<RiskLevel>,
    /// Whether it is built in, and has joined the project's own runbooks although the settings do not name it.
    pub is_beside_own: bool,
    /// Whether a check needs a param that `rehearse` does not set.
    pub lacks_param: bool,
    /// The revision of its files; none until they were read.
    pub revision: Option<Digest>,
    /// Its first error.
    pub error: Option<String>,
}

impl RunbookEntry {
    /// Reads only its head.
    fn of(file: &Path) -> Self {
        let listed = CatalogEntry::read(file.to_owned());
        let lacks_param = listed.lacks_param(&[]);
        let book = listed.book.as_ref();
        Self {
            name: book.map_or_else(|| project::runbook_name(file), |book| book.name.value.clone()),
            file: file.to_owned(),
            title: book.and_then(|book| book.title.clone()),
            owner: book.and_then(|book| book.owner.clone()),
            surveys: book.iter().flat_map(|book| &book.diagnose).map(|one| one.survey.value.clone()).collect(),
            alert: book.and_then(|book| book.alert.clone()),
            risk: book.map(|book| book.risk.value),
            is_beside_own: false,
            lacks_param,
            revision: None,
            error: None,
        }
    }

    /// Whether the server starts it only under a rule of `approvals`.
    pub fn needs_rule(&self) -> bool {
        self.is_beside_own && self.risk == Some(RiskLevel::Destructive)
    }

    pub fn diagnoses(&self) -> bool {
        !self.surveys.is_empty()
    }

    /// Whether it is about the cluster that a survey reads.
    pub fn belongs_to(&self, survey: &str) -> bool {
        let goes_with = project::is_inner(&self.name, survey) || built_in::is_below(&self.file);
        self.surveys.iter().any(|own| own == survey)
            || (!self.diagnoses() && goes_with && area(&self.name) == area(survey))
    }

    /// Its drill, if there is one.
    pub fn drill_file(&self) -> Option<PathBuf> {
        refloat_project::companion(&self.file, "drill.yaml")
    }
}

/// The runbooks for inventories with these systems, by name, without their revisions and errors.
pub fn entries(choice: &RunbookChoice, systems: &BTreeSet<String>) -> Vec<RunbookEntry> {
    let (files, is_beside_own) = choice.files(systems);
    arranged(files.iter().map(|file| RunbookEntry::of(file)).collect(), is_beside_own)
}

/// Sorts the runbooks by name, and marks the built-in ones that nobody has asked for.
fn arranged(mut all: Vec<RunbookEntry>, is_beside_own: bool) -> Vec<RunbookEntry> {
    for entry in &mut all {
        entry.is_beside_own = is_beside_own && built_in::is_below(&entry.file);
    }
    all.sort_by(|one, other| (&one.name, &one.file).cmp(&(&other.name, &other.file)));
    all.dedup_by(|one, other| one.file == other.file);
    all
}

/// The runbooks as they were last read.
#[derive(Default)]
pub(super) struct Shelf {
    loaded: Vec<Loaded>,
    /// All files of the folders. A new part may take the place of a built-in one.
    listing: Vec<PathBuf>,
}

impl Shelf {
    /// The runbooks for inventories with these systems, by name.
    pub fn read(&mut self, choice: &RunbookChoice, systems: &BTreeSet<String>) -> Vec<RunbookEntry> {
        let mut before = std::mem::take(&mut self.loaded);
        let listing = project::files(&choice.named, &Diagnostics::new());
        before.retain(|_| listing == self.listing);
        self.listing = listing;
        let (files, is_beside_own) = choice.files(systems);
        for file in files {
            let known = before.iter().position(|one| one.entry.file == file).map(|at| before.swap_remove(at));
            self.loaded.push(known.filter(Loaded::is_current).unwrap_or_else(|| Loaded::read(&file)));
        }
        arranged(self.loaded.iter().map(|one| one.entry.clone()).collect(), is_beside_own)
    }
}

struct Loaded {
    entry: RunbookEntry,
    files: Vec<PathBuf>,
    /// None if it has to be read again: it may lack a file, or one was written while it was read.
    stamps: Option<Vec<Option<Stamp>>>,
    at: Instant,
}

impl Loaded {
    fn read(file: &Path) -> Self {
        // the times of files may be rounded to seconds
        let settled = SystemClock::default().now().0 / 1_000 - 1;
        let mut files = project::used_files(file);
        let error = first_error(file);
        let entry = RunbookEntry { revision: Some(project::revision(&files)), error, ..RunbookEntry::of(file) };
        // it may get a hook
        files.push(project::root().join("refloat.yaml"));
        let stamps = stamps(&files);
        let holds = entry.error.is_none() && stamps.iter().flatten().all(|stamp| stamp.changed.0 < settled);
        Self { entry, files, stamps: holds.then_some(stamps), at: Instant::now() }
    }

    fn is_current(&self) -> bool {
        let is_recent = self.at.elapsed() < TRUSTED || built_in::is_below(&self.entry.file);
        is_recent && self.stamps.as_ref().is_some_and(|then| *then == stamps(&self.files))
    }
}

fn first_error(file: &Path) -> Option<String> {
    if built_in::is_below(file) {
        return None;
    }
    let diags = Diagnostics::new();
    project::runbook(file, None, &mut Sources::default(), &diags);
    diags.into_sorted().into_iter().find(|one| one.severity == Severity::Error).map(|one| one.message)
}

/// File metadata that changes when the file is written or replaced.
#[derive(PartialEq)]
struct Stamp {
    inode: (u64, u64),
    changed: (i64, i64),
}

fn stamps(files: &[PathBuf]) -> Vec<Option<Stamp>> {
    let stamp = |file: &PathBuf| {
        let meta = std::fs::metadata(file).ok()?;
        Some(Stamp { inode: (meta.dev(), meta.ino()), changed: (meta.ctime(), meta.ctime_nsec()) })
    };
    files.iter().map(stamp).collect()
}
