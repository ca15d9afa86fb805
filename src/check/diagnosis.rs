//! Runs surveys and plans the recoveries that they lead to, for `diagnose` and `check`.

use std::path::Path;
use std::rc::Rc;
use std::sync::Arc;

use futures_util::future::join_all;

use super::planned::Scope;
use crate::base::diag::{Diagnostic, Diagnostics, Severity};
use crate::base::health::Health;
use crate::base::span::Sources;
use crate::exec::{self, Cancel};
use crate::inventory::Inventory;
use crate::project::{self, Inputs, Made, Recovery, Survey};
use crate::report;
use crate::runbook::{Proposed, ValueType};
use crate::template::Value;
use crate::transport::Transport;
use crate::view::{CommandLine, DiagnosisView, DutyView, Findings, Recommendation};

/// The hosts and params of a diagnosis. The inventory is read once for all plans.
pub struct Diagnoser<'a> {
    pub inventory: Inventory,
    /// The files that the inventory was read from.
    pub sources: Sources,
    pub scope: Scope<'a>,
}

/// The result of surveys.
pub struct Diagnosis {
    /// The findings of each survey.
    pub findings: Vec<Findings>,
    /// The recoveries that fit, by survey: each after those that it waits for, and of each the mildest first.
    pub fits: Vec<Fit>,
    pub warnings: Vec<String>,
}

/// Reasons why a diagnosis cannot start.
#[derive(Debug, thiserror::Error)]
pub enum NoSurvey {
    #[error("no runbook of `{0}` has the key `diagnose`; list all with `refloat runbooks`")]
    InArea(String),
    #[error("no survey or recovery has a param `{0}`")]
    WithParam(String),
    /// Has a line for each survey, with the reason.
    #[error(
        "no survey applies to this inventory{0}\nAdd the group to the inventory, or name the hosts with -p. \
         `refloat show SURVEY` lists the params."
    )]
    Applies(String),
}

/// The surveys of an area that apply to the inventory, and warnings about runbooks that cannot take part.
pub fn applicable(area: Option<&str>, diagnoser: &Diagnoser<'_>) -> (Result<Vec<Survey>, NoSurvey>, Vec<String>) {
    let (surveys, warnings) = project::surveys(area.map_or_else(project::catalog, project::area));
    let params = diagnoser.scope.params;
    if let (Some(area), true) = (area, surveys.is_empty()) {
        return (Err(NoSurvey::InArea(area.to_owned())), warnings);
    }
    if let Some((name, _)) = params.iter().find(|(name, _)| !surveys.iter().any(|survey| survey.has_param(name))) {
        return (Err(NoSurvey::WithParam(name.clone())), warnings);
    }
    let (mut applicable, mut unmet) = (Vec::new(), Vec::new());
    for survey in surveys {
        match survey.unmet(&diagnoser.inventory, params) {
            None => applicable.push(survey),
            Some(why) => unmet.push(format!("\n  {}: {why}", survey.name)),
        }
    }
    (if applicable.is_empty() { Err(NoSurvey::Applies(unmet.concat())) } else { Ok(applicable) }, warnings)
}

/// A recovery that fits, and has a plan.
pub struct Fit {
    /// The position of its survey.
    pub survey: usize,
    survey_name: String,
    pub recovery: Rc<Recovery>,
    pub proposed: Proposed,
    pub made: Made,
}

impl Diagnoser<'_> {
    /// Runs all surveys at once.
    pub async fn diagnose(&mut self, surveys: &[Survey], transport: Arc<dyn Transport>, cancel: &Cancel) -> Diagnosis {
        let params = self.scope.params;
        let plans: Vec<_> = surveys.iter().map(|survey| self.plan(&survey.listed.file, params)).collect();
        let transport = &transport;
        let read = plans.into_iter().map(|plan| async move {
            let plan = match plan {
                Ok(made) => made.plan,
                Err(error) => return (Value::Null, Some(error.message)),
            };
            match exec::survey(plan, Arc::clone(transport), cancel.clone()).await {
                Ok(surveyed) => (surveyed.outputs, surveyed.failure.map(|reason| reason.text)),
                Err(error) => (Value::Null, Some(error.to_string())),
            }
        });
        let read = join_all(read).await;
        let (mut findings, mut proposals) = (Vec::new(), Vec::new());
        for (index, (survey, (outputs, failure))) in surveys.iter().zip(&read).enumerate() {
            let found = survey.findings(outputs, failure.as_deref());
            if matches!(found.state, Health::Degraded | Health::Outage) {
                proposals.extend(survey.proposals.iter().map(|(recovery, position)| (recovery, *position, index)));
            }
            findings.push(found);
        }
        proposals.sort_by_key(|(recovery, position, _)| {
            (recovery.book.diagnose[*position].rank, recovery.book.name.value.clone(), *position)
        });
        let (mut fits, mut warnings) = (Vec::new(), Vec::new());
        for (recovery, position, survey) in proposals {
            let book = &recovery.book;
            let mut warn = |why: String| warnings.push(format!("cannot recommend {}: {why}", book.name.value));
            match book.diagnose[position].evaluate(&read[survey].0, &book.params, params) {
                Ok(None) => {}
                Ok(Some(proposed)) => match self.plan(&recovery.file, &proposed.params) {
                    Ok(made) => {
                        let (survey_name, recovery) = (surveys[survey].name.clone(), Rc::clone(recovery));
                        fits.push(Fit { survey, survey_name, recovery, proposed, made });
                    }
                    Err(error) => warn(error.message),
                },
                Err(error) => warn(error.to_string()),
            }
        }
        // services that need not wait keep the order of their mildest recoveries
        let order: Vec<usize> = fits.iter().map(|fit| fit.survey).collect();
        fits.sort_by_cached_key(|fit| {
            (findings[fit.survey].turn(&findings), order.iter().position(|survey| *survey == fit.survey))
        });
        Diagnosis { findings, fits, warnings }
    }

    /// Plans a runbook with those params that it has, or returns its first error.
    fn plan(&mut self, file: &Path, params: &[(String, String)]) -> Result<Made, Diagnostic> {
        let (inputs, diags) = (Inputs { params, shared: true, ..self.scope.inputs(file) }, Diagnostics::new());
        let made = project::plan_for(Some(self.inventory.clone()), inputs, &mut self.sources, &diags);
        match diags.into_sorted().into_iter().find(|finding| finding.severity == Severity::Error) {
            Some(error) => Err(error),
            None => made.ok_or_else(|| Diagnostic::placeless("no-runbook", "it has no plan")),
        }
    }
}

impl Fit {
    /// The recommendation, with a command for these inventories.
    pub fn recommendation(&self, inventory: &[String]) -> Recommendation {
        let runbook = self.recovery.argument();
        let mut command = CommandLine::default().with(&["refloat", "run", &runbook]);
        for source in inventory {
            command = command.with(&["-i", source]);
        }
        let mut params = indexmap::IndexMap::new();
        for (name, value) in &self.proposed.params {
            if self.made.plan.runbook.params.get(name).is_some_and(|param| param.limits.kind.value == ValueType::Secret)
            {
                command.withheld.push(format!("-p {name}"));
            } else {
                command = command.with(&["-p", &format!("{name}={value}")]);
                params.insert(name.clone(), value.clone());
            }
        }
        Recommendation {
            survey: self.survey_name.clone(),
            runbook,
            params,
            does: self.proposed.does.clone(),
            loses: self.proposed.loses.clone(),
            command,
        }
    }
}

impl Diagnosis {
    /// The view, with commands for these inventories. Unless all runbooks took part, it cannot say "healthy".
    pub fn view(&self, inventory: &[String], duties: Vec<DutyView>, is_complete: bool) -> DiagnosisView {
        let recommended = self.fits.iter().map(|fit| fit.recommendation(inventory)).collect();
        let mut findings = self.findings.clone();
        findings.sort_by_cached_key(|one| one.turn(&self.findings));
        let mut view = DiagnosisView::new(findings, duties, recommended);
        if !is_complete && view.state == Health::Healthy {
            view.state = Health::Unknown;
            report::INCOMPLETE.clone_into(&mut view.summary);
        }
        view
    }
}
