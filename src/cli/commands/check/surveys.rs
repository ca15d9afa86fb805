//! Runs the surveys of the runbooks to check, so that a check sees the outage that is there and not a rehearsed one.

use std::path::PathBuf;
use std::sync::Arc;

use crate::base::diag::Diagnostics;
use crate::base::health::Diagnosed;
use crate::base::span::Sources;
use crate::cli::args::diagnosis::{Diagnoser, Fit, warn};
use crate::cli::args::load;
use crate::cli::args::planned::Planned;
use crate::discovery::{self, Refresh};
use crate::exec::Cancel;
use crate::project::{self, Listed, Survey};
use crate::transport::Transport;

/// Gives each runbook with `diagnose` the findings of its survey, and a proposed one the plan with the found params.
pub async fn apply(mut plans: Vec<&mut Planned>, paths: &[PathBuf], transport: Arc<dyn Transport>, cancel: &Cancel) {
    plans.retain(|planned| !planned.plan.runbook.diagnose.is_empty());
    if plans.is_empty() {
        return;
    }
    // its mistakes were printed with the plans
    let mut sources = Sources::default();
    let Some(inventory) = load::inventory(paths, Refresh::Now, &mut sources, &Diagnostics::new()) else { return };
    let is_read = |survey: &Survey, planned: &Planned| {
        survey.proposals.iter().any(|(recovery, _)| recovery.file == planned.files[0])
    };
    let (mut surveys, warnings) = project::surveys(runbooks(&plans));
    warn(&warnings);
    surveys.retain(|survey| {
        plans.iter().any(|planned| is_read(survey, planned)) && survey.unmet(&inventory, &[]).is_none()
    });
    let mut diagnoser = Diagnoser { inventory, sources, paths, params: &[] };
    let (findings, fits, warnings) = diagnoser.diagnose(&surveys, transport, cancel).await;
    warn(&warnings);
    // the command is pasted elsewhere: from an alert, or the board
    let located: Vec<String> = paths.iter().map(|path| discovery::locate(path).display().to_string()).collect();
    for planned in plans {
        let own = fits.iter().find(|fit| fit.recovery.file == planned.files[0]);
        let read = (0..surveys.len()).filter(|index| is_read(&surveys[*index], planned));
        let worst = read.max_by_key(|index| findings[*index].state);
        let Some(index) = own.map(|fit| fit.survey).or(worst) else { continue };
        let found = &findings[index];
        planned.diagnosis = Some(Diagnosed {
            survey: found.survey.clone(),
            state: found.state,
            summary: found.summary.clone(),
            command: fits.iter().find(|fit| fit.survey == index).map(|fit| fit.recommendation(&located).command.line()),
            proposed: own.is_some(),
        });
        if let Some(Fit { plan, .. }) = own {
            // the origin keeps no found params, so that this check is compared with the earlier ones
            planned.plan = Arc::clone(plan);
            planned.rehearsed.clear();
        }
    }
}

/// The runbooks to check and all others, since a milder recovery may be among those.
fn runbooks(plans: &[&mut Planned]) -> Vec<Listed> {
    let is_checked = |name: &str| plans.iter().any(|planned| planned.plan.runbook.name.value == name);
    let mut all = project::catalog();
    all.retain(|one| one.book.is_some() && !is_checked(&one.name()));
    all.extend(plans.iter().map(|planned| Listed::read(planned.files[0].clone())));
    all
}
