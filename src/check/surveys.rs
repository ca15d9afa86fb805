//! Runs the surveys of the selected runbooks, so that a check sees the actual outage instead of a rehearsed one.

use std::path::{Path, PathBuf};
use std::sync::Arc;

use super::diagnosis::{Diagnoser, Diagnosis, FittingRecovery};
use super::planned::{PlannedRunbook, PlanningScope};
use super::readings::{diagnosed, runbooks};
use super::select::{CheckOccasion, RunbookPlans};
use super::table::CheckTable;
use super::ungrouped::StandInServers;
use refloat_base::clock::{Clock as _, SystemClock};
use refloat_base::diag::Diagnostics;
use refloat_base::exit::Exit;
use refloat_base::health::Health;
use refloat_base::span::Sources;
use refloat_exec::CancelSignal;
use refloat_journal::Journal;
use refloat_project::{self as project, CatalogEntry, Survey};
use refloat_transport::shared::SharedLinks;

/// Gives each runbook with `diagnose` the findings of its survey, and a proposed one the plan with the found params. Moves
/// those that cannot apply to the table, and stores the readings. Returns warnings.
///
/// A check with a limit, or with params that the survey lacks, asks about those. So it gets no survey.
pub async fn apply_surveys(
    (plans, table): (&mut RunbookPlans, &mut CheckTable),
    (named, occasion): (&[PathBuf], CheckOccasion),
    (scope, found): (PlanningScope<'_>, &StandInServers),
    journal: Option<&Journal>,
    transport: &Arc<SharedLinks>,
    cancel: &CancelSignal,
) -> Vec<String> {
    if scope.limit.is_some() {
        return Vec::new();
    }
    let recoveries = plans.iter_mut().filter_map(|(file, planned)| Some((recovery(file, planned, occasion)?, planned)));
    let recoveries: Vec<_> = recoveries.collect();
    if recoveries.is_empty() {
        return Vec::new();
    }
    // its mistakes are among the findings of the plans
    let mut sources = Sources::default();
    let Some(inventory) = project::inventory(scope.inventory, scope.read, &mut sources, &Diagnostics::new()) else {
        return Vec::new();
    };
    let is_read = |survey: &Survey, file: &Path| survey.proposals.iter().any(|(recovery, _)| recovery.file == file);
    let (mut surveys, left_out) =
        project::surveys(runbooks(recoveries.iter().map(|(file, _)| file), project::catalog()));
    for survey in &mut surveys {
        survey.found = survey.listed.book.as_ref().map(|book| found.params(book)).unwrap_or_default();
    }
    surveys.retain(|survey| {
        let has = |name: &String| survey.listed.book.as_ref().is_some_and(|book| book.params.contains_key(name));
        recoveries.iter().any(|(file, _)| is_read(survey, file))
            && scope.params.iter().all(|(name, _)| has(name))
            && survey.unmet(&inventory, &survey.params(scope.params)).is_none()
    });
    let mut diagnoser = Diagnoser { inventory, sources, scope };
    let at = SystemClock::default().now();
    let mut diagnosis = diagnoser.diagnose(&surveys, transport.clone(), cancel).await;
    // a server follows only the clusters that have their group
    if let Some(journal) = journal
        && found.is_empty()
        && let Err(why) = diagnoser.store((&diagnosis, at), journal, transport, cancel).await
    {
        diagnosis.warnings.push(format!("cannot store the state of the clusters: {why}"));
    }
    let Diagnosis { findings, fits, misfits, warnings, words, .. } = diagnosis;
    // the command is pasted elsewhere: from an alert, or the board
    let located = diagnoser.located();
    for (file, planned) in recoveries {
        let own = fits.iter().find(|fit| fit.recovery.file == file);
        let read = (0..surveys.len()).filter(|index| is_read(&surveys[*index], &file));
        let worst = read.max_by_key(|index| findings[*index].state);
        let Some(index) = own.map(|fit| fit.survey).or(worst) else { continue };
        if let Some(own) = own {
            // the origin keeps no found params, so that this check is compared with the earlier ones
            *planned = Ok(PlannedRunbook::new(own.made.clone(), scope.inputs(&file)));
        }
        if let Ok(planned) = planned {
            let fitting: Vec<&FittingRecovery> = fits.iter().filter(|fit| fit.survey == index).collect();
            let found =
                planned.diagnosis.insert(diagnosed(&findings[index], &words[index], &fitting, own.is_some(), &located));
            // every check stores this, so it stays short
            if found.state == Health::Healthy {
                (found.hosts, found.causes) = (Vec::new(), Vec::new());
            }
        }
    }
    plans.retain(|(file, planned)| {
        let Ok(planned) = planned else { return true };
        let misfit = misfits.iter().find(|(own, _)| *own == planned.files[0] && occasion.may_leave_out(file, named));
        misfit.inspect(|(_, why)| table.leave_out(file, &planned.plan.runbook.name.value, why)).is_none()
    });
    [left_out, warnings].concat()
}

/// The file of a runbook with `diagnose`. On a server, one takes part even without a plan if its survey may find the
/// params that it lacks.
fn recovery(file: &Path, planned: &Result<PlannedRunbook, Exit>, occasion: CheckOccasion) -> Option<PathBuf> {
    if let Ok(planned) = planned {
        return (!planned.plan.runbook.diagnose.is_empty()).then(|| planned.files[0].clone());
    }
    let listed = (occasion != CheckOccasion::Typed).then(|| CatalogEntry::read(project::find(file, ".yaml")))?;
    let diagnoses = listed.book.as_ref().is_some_and(|book| !book.diagnose.is_empty());
    (diagnoses && listed.lacks_param(&[])).then_some(listed.file)
}
