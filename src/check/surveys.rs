//! Runs the surveys of the selected runbooks, so that a check sees the actual outage instead of a rehearsed one.

use std::path::{Path, PathBuf};
use std::sync::Arc;

use super::diagnosis::{Diagnoser, Diagnosis, Fit};
use super::planned::{Planned, Scope};
use super::select::{Occasion, Plans};
use super::table::Table;
use crate::base::diag::Diagnostics;
use crate::base::exit::Exit;
use crate::base::health::{Advised, Diagnosed, Health};
use crate::base::span::Sources;
use crate::discovery;
use crate::exec::Cancel;
use crate::project::{self, Listed, Survey};
use crate::report;
use crate::transport::Transport;
use crate::view::{Findings, Recommendation};

/// Gives each runbook with `diagnose` the findings of its survey, and a proposed one the plan with the found params. Moves
/// those that cannot apply to the table. Returns warnings.
///
/// A check with a limit, or with params that the survey lacks, asks about those. So it gets no survey.
pub async fn apply_surveys(
    (plans, table): (&mut Plans, &mut Table),
    (named, occasion): (&[PathBuf], Occasion),
    scope: Scope<'_>,
    transport: Arc<dyn Transport>,
    cancel: &Cancel,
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
    let (mut surveys, left_out) = project::surveys(runbooks(recoveries.iter().map(|(file, _)| file)));
    surveys.retain(|survey| {
        let has = |name: &String| survey.listed.book.as_ref().is_some_and(|book| book.params.contains_key(name));
        recoveries.iter().any(|(file, _)| is_read(survey, file))
            && scope.params.iter().all(|(name, _)| has(name))
            && survey.unmet(&inventory, scope.params).is_none()
    });
    let mut diagnoser = Diagnoser { inventory, sources, scope };
    let Diagnosis { findings, fits, misfits, warnings, .. } = diagnoser.diagnose(&surveys, transport, cancel).await;
    // the command is pasted elsewhere: from an alert, or the board
    let located: Vec<String> =
        scope.inventory.iter().map(|path| discovery::locate(path).display().to_string()).collect();
    for (file, planned) in recoveries {
        let own = fits.iter().find(|fit| fit.recovery.file == file);
        let read = (0..surveys.len()).filter(|index| is_read(&surveys[*index], &file));
        let worst = read.max_by_key(|index| findings[*index].state);
        let Some(index) = own.map(|fit| fit.survey).or(worst) else { continue };
        if let Some(own) = own {
            // the origin keeps no found params, so that this check is compared with the earlier ones
            *planned = Ok(Planned::new(own.made.clone(), scope.inputs(&file)));
        }
        if let Ok(planned) = planned {
            let fitting: Vec<&Fit> = fits.iter().filter(|fit| fit.survey == index).collect();
            planned.diagnosis = Some(diagnosed(&findings[index], &fitting, own.is_some(), &located));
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
fn recovery(file: &Path, planned: &Result<Planned, Exit>, occasion: Occasion) -> Option<PathBuf> {
    if let Ok(planned) = planned {
        return (!planned.plan.runbook.diagnose.is_empty()).then(|| planned.files[0].clone());
    }
    let listed = (occasion != Occasion::Typed).then(|| Listed::read(project::find(file, ".yaml")))?;
    let diagnoses = listed.book.as_ref().is_some_and(|book| !book.diagnose.is_empty());
    (diagnoses && listed.lacks_param(&[])).then_some(listed.file)
}

/// The findings that a check stores. Those of a healthy system are short, since every check stores them.
fn diagnosed(found: &Findings, fits: &[&Fit], proposed: bool, inventory: &[String]) -> Diagnosed {
    let advised = |fit: &&Fit| {
        let Recommendation { params, does, loses, loses_hosts, .. } = fit.recommendation(inventory);
        Advised { runbook: fit.recovery.book.name.value.clone(), params, does, loses, loses_hosts }
    };
    let is_wrong = found.state != Health::Healthy;
    Diagnosed {
        survey: found.survey.clone(),
        state: found.state,
        summary: found.summary.clone(),
        command: fits.first().map(|fit| fit.recommendation(inventory).command.line()),
        proposed,
        hosts: if is_wrong { report::diagnosis_cells(&found.hosts) } else { Vec::new() },
        causes: found.causes.iter().filter(|_| is_wrong).map(|cause| cause.message.clone()).collect(),
        recoveries: fits.iter().map(advised).collect(),
    }
}

/// The runbooks to check and all others, since a milder recovery may be among those.
fn runbooks<'a>(files: impl Iterator<Item = &'a PathBuf>) -> Vec<Listed> {
    let checked: Vec<Listed> = files.cloned().map(Listed::read).collect();
    let mut all = project::catalog();
    all.retain(|one| one.book.is_some() && !checked.iter().any(|own| own.name() == one.name()));
    all.extend(checked);
    all
}
