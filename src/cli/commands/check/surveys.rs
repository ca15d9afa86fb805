//! Runs the surveys of the runbooks to check, so that a check sees the outage that is there and not a rehearsed one.

use std::path::{Path, PathBuf};
use std::sync::Arc;

use crate::base::diag::Diagnostics;
use crate::base::exit::Exit;
use crate::base::health::{Advised, Diagnosed, Health};
use crate::base::span::Sources;
use crate::cli::args::diagnosis::{Diagnoser, Fit, warn};
use crate::cli::args::planned::{self, Planned};
use crate::cli::args::{Params, Subject, load};
use crate::cli::job;
use crate::discovery::{self, Refresh};
use crate::exec::Cancel;
use crate::project::{self, Listed, Survey};
use crate::report;
use crate::transport::Transport;
use crate::view::{Findings, Recommendation};

/// Gives each runbook with `diagnose` the findings of its survey, and a proposed one the plan with the found params.
pub async fn apply(
    plans: &mut [(PathBuf, Result<Planned, Exit>)],
    paths: &[PathBuf],
    transport: Arc<dyn Transport>,
    cancel: &Cancel,
) {
    let recoveries = plans.iter_mut().filter_map(|(file, planned)| Some((recovery(file, planned)?, planned)));
    let recoveries: Vec<_> = recoveries.collect();
    if recoveries.is_empty() {
        return;
    }
    // its mistakes were printed with the plans
    let mut sources = Sources::default();
    let Some(inventory) = load::inventory(paths, Refresh::Now, &mut sources, &Diagnostics::new()) else { return };
    let is_read = |survey: &Survey, file: &Path| survey.proposals.iter().any(|(recovery, _)| recovery.file == file);
    let (mut surveys, warnings) = project::surveys(runbooks(recoveries.iter().map(|(file, _)| file)));
    warn(&warnings);
    surveys.retain(|survey| {
        recoveries.iter().any(|(file, _)| is_read(survey, file)) && survey.unmet(&inventory, &[]).is_none()
    });
    let mut diagnoser = Diagnoser { inventory, sources, paths, params: &[] };
    let (findings, fits, warnings) = diagnoser.diagnose(&surveys, transport, cancel).await;
    warn(&warnings);
    // the command is pasted elsewhere: from an alert, or the board
    let located: Vec<String> = paths.iter().map(|path| discovery::locate(path).display().to_string()).collect();
    for (file, planned) in recoveries {
        let own = fits.iter().find(|fit| fit.recovery.file == file);
        let read = (0..surveys.len()).filter(|index| is_read(&surveys[*index], &file));
        let worst = read.max_by_key(|index| findings[*index].state);
        let Some(index) = own.map(|fit| fit.survey).or(worst) else { continue };
        if let Some(Fit { plan, files, .. }) = own {
            // the origin keeps no found params, so that this check is compared with the earlier ones
            let subject = Subject { runbook: file, inventory: paths.to_vec(), param: Params::default(), limit: None };
            let (plan, files, origin) = (Arc::clone(plan), files.clone(), planned::origin(&subject, plan));
            *planned = Ok(Planned { plan, files, rehearsed: Vec::new(), diagnosis: None, origin });
        }
        if let Ok(planned) = planned {
            let fitting: Vec<&Fit> = fits.iter().filter(|fit| fit.survey == index).collect();
            planned.diagnosis = Some(diagnosed(&findings[index], &fitting, own.is_some(), &located));
        }
    }
}

/// The file of a runbook with `diagnose`. On a server, one takes part even without a plan if its survey may find the
/// params that it lacks.
fn recovery(file: &Path, planned: &Result<Planned, Exit>) -> Option<PathBuf> {
    if let Ok(planned) = planned {
        return (!planned.plan.runbook.diagnose.is_empty()).then(|| planned.files[0].clone());
    }
    let listed = job::label().map(|_| Listed::read(project::find(file, ".yaml")))?;
    let diagnoses = listed.book.as_ref().is_some_and(|book| !book.diagnose.is_empty());
    (diagnoses && listed.lacks_param(&[])).then_some(listed.file)
}

/// What a check stores of a survey. Of a healthy system that is little, since it is stored again and again.
fn diagnosed(found: &Findings, fits: &[&Fit], proposed: bool, inventory: &[String]) -> Diagnosed {
    let advised = |fit: &&Fit| {
        let Recommendation { params, does, loses, .. } = fit.recommendation(inventory);
        Advised { runbook: fit.recovery.book.name.value.clone(), params, does, loses }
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
