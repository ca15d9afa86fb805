//! Tells a slip in the `-p` of a check by hand from a runbook that has become invalid. Only the second counts for `readiness`.

use std::collections::BTreeSet;
use std::path::{Path, PathBuf};

use refloat_base::digest::Digest;
use refloat_event::RunMode;
use refloat_journal::{Journal, JournalError, ListFilter};
use refloat_project as project;
use refloat_view::{Readiness, ReadinessRow};

/// The command line of a check without a sign of a schedule.
#[derive(Clone, Copy)]
pub struct ByHand<'a> {
    pub named: &'a [PathBuf],
    pub params: &'a [(String, String)],
}

impl ByHand<'_> {
    /// Whether a runbook is invalid only for this command line.
    pub(super) async fn is_slip(
        self,
        file: &Path,
        row: &ReadinessRow,
        journal: &Journal,
    ) -> Result<bool, JournalError> {
        if row.state != Readiness::Invalid || !row.subject.as_deref().is_some_and(is_about_params) {
            return Ok(false);
        }
        let filter =
            ListFilter { mode: Some(RunMode::Check), runbook: Some(row.runbook.clone()), ..ListFilter::default() };
        let checks = journal.list(&filter).await?.into_iter();
        let checks = checks.filter(|check| check.inventory == row.inventory && !check.partial);
        let earlier: Vec<_> = checks.map(|check| check.params_digest).collect();
        let params: BTreeSet<String> = self.params.iter().map(|(name, value)| format!("{name}={value}")).collect();
        let is_named =
            self.named.iter().any(|name| name == Path::new(&row.runbook) || project::find(name, ".yaml") == file);
        Ok(is_new(Digest::of_parts(params.iter().map(String::as_str)), &earlier, is_named))
    }
}

/// Whether the subject of a reason is a missing param, or a value of `-p`.
fn is_about_params(subject: &str) -> bool {
    subject.split_once(" in ").is_some_and(|(code, place)| code == "missing-param" || place.starts_with("-p "))
}

/// Whether no earlier check has had these params. A new runbook in a folder counts, since a schedule may have found it.
fn is_new(params: Digest, earlier: &[Option<Digest>], is_named: bool) -> bool {
    (is_named || !earlier.is_empty()) && earlier.iter().all(|other| other.is_some_and(|other| other != params))
}
