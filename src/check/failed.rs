//! Finds the recommended recoveries that have just failed.

use std::collections::BTreeSet;
use std::path::PathBuf;
use std::time::Duration;

use super::diagnosis::FittingRecovery;
use refloat_base::clock::{Clock as _, SystemClock, Timestamp};
use refloat_base::digest::Digest;
use refloat_event::Verdict;
use refloat_journal::{Journal, JournalError, ListFilter, ListedRun};
use refloat_view::FailedRun;

/// The age up to which a run counts.
const RECENT: Duration = Duration::from_hours(1);

/// The recent runs on real hosts.
pub(super) async fn recent(journal: &Journal) -> Result<Vec<ListedRun>, JournalError> {
    let since = SystemClock::default().now().0.saturating_sub_unsigned(refloat_base::clock::millis(RECENT));
    journal.list(&ListFilter { since: Some(Timestamp(since)), limit: Some(50), ..ListFilter::real_runs() }).await
}

/// Whether a run was planned from these sources of an inventory.
pub(super) fn is_same<'a>(own: impl Iterator<Item = &'a str>, paths: &[PathBuf]) -> bool {
    let real = |path: PathBuf| path.canonicalize().unwrap_or(path);
    own.map(|path| real(path.into())).eq(paths.iter().cloned().map(real))
}

/// The last run of a runbook on this inventory, if it has failed or was refused.
pub fn failed_run(recent: &[ListedRun], fit: &FittingRecovery, inventory: &[PathBuf]) -> Option<FailedRun> {
    let runbook = &fit.recovery.book.name.value;
    let params: BTreeSet<String> = fit.proposed.params.iter().map(|(name, value)| format!("{name}={value}")).collect();
    let params = Digest::of_parts(params.iter().map(String::as_str));
    let is_it =
        |run: &&ListedRun| run.runbook == *runbook && is_same(run.inventory.iter().map(String::as_str), inventory);
    let last = recent.iter().filter(is_it).max_by_key(|run| run.opened)?;
    (last.has_failed() || last.verdict == Some(Verdict::Refused)).then(|| FailedRun {
        run: last.run.to_string(),
        had_other_params: last.params_digest.is_some_and(|given| given != params),
        age_seconds: SystemClock::default().now().since(last.ended()).as_secs(),
        why: last.failure.clone().unwrap_or_else(|| "it was interrupted".to_owned()),
    })
}
