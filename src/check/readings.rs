//! Turns a diagnosis into the readings that the journal keeps as the state of each cluster.

use std::path::{Path, PathBuf};
use std::sync::Arc;

use super::diagnosis::{Diagnoser, Diagnosis, FittingRecovery};
use super::duties::{duties, has_inventory, name_open_fences};
use super::survey_words::SurveyWords;
use refloat_base::clock::{Clock as _, SystemClock, Timestamp};
use refloat_base::health::{AdvisedRecovery, DiagnosedState, area};
use refloat_base::secret::Redactor;
use refloat_discovery as discovery;
use refloat_exec::{CancelLevel, CancelSignal};
use refloat_journal::{Journal, JournalError, RunSummary, SurveyReading};
use refloat_project::{self as project, CatalogEntry};
use refloat_report as report;
use refloat_transport::shared::SharedLinks;
use refloat_view::{Recommendation, SurveyFindings};

impl Diagnoser<'_> {
    /// Runs one survey alone, and stores its reading. `files` are recoveries that the catalog may lack.
    pub async fn read_cluster(
        &mut self,
        (name, files): (&str, &[PathBuf]),
        journal: &Journal,
        links: &Arc<SharedLinks>,
        cancel: &CancelSignal,
    ) -> Result<(), JournalError> {
        let at = SystemClock::default().now();
        let catalog = project::catalog_for(|survey| survey.name.value == name);
        let survey = project::surveys(runbooks(files.iter(), catalog)).0.into_iter().rfind(|one| one.name == name);
        let unmet = match &survey {
            Some(survey) => survey.unmet(&self.inventory, &[]).map(|why| format!("it no longer applies: {why}")),
            None => Some("it is missing, or no valid runbook names it".to_owned()),
        };
        if let Some(why) = unmet {
            let mut gone = SurveyReading { is_gone: true, ..SurveyReading::failed(&self.located(), name, &why, at) };
            gone.found
                .causes
                .push("If that is intended, open the cluster's page, and press Forget the cluster.".to_owned());
            return journal.add_reading(gone).await;
        }
        let diagnosis = self.diagnose(survey.as_slice(), links.clone(), cancel).await;
        self.store((&diagnosis, at), journal, links, cancel).await
    }

    /// The sources of the inventory, with absolute paths.
    pub(super) fn located(&self) -> Vec<String> {
        self.scope.inventory.iter().map(|path| discovery::locate(path).display().to_string()).collect()
    }

    /// Stores a diagnosis that began `at`, unless it was cancelled. With params, it may be about other servers.
    pub(super) async fn store(
        &self,
        (diagnosis, at): (&Diagnosis, Timestamp),
        journal: &Journal,
        links: &SharedLinks,
        cancel: &CancelSignal,
    ) -> Result<(), JournalError> {
        if cancel.level() > CancelLevel::Go || !self.scope.params.is_empty() {
            return Ok(());
        }
        let located = self.located();
        let failures = links.failures();
        for (index, found) in diagnosis.findings.iter().enumerate() {
            let mut owing = journal.owing(usize::MAX).await?;
            owing.retain(|run| area(&run.state.header().runbook) == area(&found.survey) && self.is_here(run));
            let mut duties = duties(&owing, &self.inventory, self.scope.inventory).await;
            let mut found = found.clone();
            diagnosis.take_done(&mut duties);
            name_open_fences(&mut found, &duties);
            let servers = found.hosts.iter().filter_map(|row| Some(row.values().next()?.as_str()?.to_owned()));
            let (unreachable, mut back): (Vec<_>, Vec<_>) =
                servers.partition(|name| failures.iter().any(|(host, _)| host.name == *name));
            back.retain(|name| {
                duties.iter().any(|duty| duty.server == *name && !refloat_base::hooks::is_pause(&duty.step))
            });
            let fits: Vec<&FittingRecovery> = diagnosis.fits.iter().filter(|fit| fit.survey == index).collect();
            let serves = found.serves;
            let found = diagnosed(&found, &diagnosis.words[index], &fits, !fits.is_empty(), &located);
            let found = found.map(|text| Redactor::of_process().redact(text).to_string());
            journal
                .add_reading(SurveyReading { unreachable, back, serves, ..SurveyReading::new(&located, found, at) })
                .await?;
        }
        Ok(())
    }

    /// Whether a run was on this inventory, or on one that has moved since. Another may have hosts of the same names.
    fn is_here(&self, run: &RunSummary) -> bool {
        let sources = run.state.header().origin.iter().flat_map(|origin| &origin.inventory);
        let has_moved =
            sources.map(|source| Path::new(source.as_str())).any(|file| file.is_absolute() && !file.exists());
        has_moved || has_inventory(run, self.scope.inventory)
    }
}

/// The findings in the form that is stored.
pub(super) fn diagnosed(
    found: &SurveyFindings,
    words: &SurveyWords,
    fits: &[&FittingRecovery],
    proposed: bool,
    inventory: &[String],
) -> DiagnosedState {
    let advised = |fit: &&FittingRecovery| {
        let Recommendation { params, does, loses, loses_hosts, .. } = fit.recommendation(inventory);
        AdvisedRecovery { runbook: fit.recovery.book.name.value.clone(), params, does, loses, loses_hosts }
    };
    DiagnosedState {
        survey: found.survey.clone(),
        state: found.state,
        summary: found.summary.clone(),
        command: fits.first().map(|fit| fit.recommendation(inventory).command.line()),
        proposed,
        hosts: report::diagnosis_cells(&found.hosts),
        causes: found.causes.iter().map(|cause| cause.message.clone()).collect(),
        recoveries: fits.iter().map(advised).collect(),
        brief: Some(Box::new(words.brief(found, fits.first().copied()))),
        risks: Box::new(found.risks.clone()),
    }
}

/// These files and the others of a catalog, since a milder recovery may be among those.
pub(super) fn runbooks<'a>(files: impl Iterator<Item = &'a PathBuf>, mut all: Vec<CatalogEntry>) -> Vec<CatalogEntry> {
    let checked: Vec<CatalogEntry> = files.cloned().map(CatalogEntry::read).collect();
    all.retain(|one| one.book.is_some() && !checked.iter().any(|own| own.name() == one.name()));
    all.extend(checked);
    all
}
