//! Runs surveys and plans the recoveries that they lead to, for `diagnose` and `check`.

use std::path::{Path, PathBuf};
use std::rc::Rc;
use std::sync::Arc;

use futures_util::future::join_all;

use super::{Subject, planned};
use crate::base::diag::{Diagnostic, Diagnostics, Severity};
use crate::base::health::Health;
use crate::base::span::Sources;
use crate::exec::{self, Cancel};
use crate::inventory::Inventory;
use crate::plan::Plan;
use crate::project::{self, Inputs, Made, Recovery, Survey};
use crate::report::escape;
use crate::runbook::{Proposed, ValueType};
use crate::template::Value;
use crate::transport::Transport;
use crate::view::{CommandLine, Findings, Recommendation};

/// The hosts and params of a diagnosis. The inventory is read once for all plans.
pub struct Diagnoser<'a> {
    pub inventory: Inventory,
    /// The files that the inventory was read from.
    pub sources: Sources,
    /// The arguments of `-i`.
    pub paths: &'a [PathBuf],
    pub params: &'a [(String, String)],
}

/// A recovery that fits, and has a plan.
pub struct Fit {
    /// The position of its survey.
    pub survey: usize,
    pub recovery: Rc<Recovery>,
    pub proposed: Proposed,
    pub plan: Arc<Plan>,
    /// The files that the plan was made from.
    pub files: Vec<PathBuf>,
}

impl Diagnoser<'_> {
    /// Runs all surveys at once. Returns the findings of each, the recoveries that fit, mildest first, and warnings.
    pub async fn diagnose(
        &mut self,
        surveys: &[Survey],
        transport: Arc<dyn Transport>,
        cancel: &Cancel,
    ) -> (Vec<Findings>, Vec<Fit>, Vec<String>) {
        let params = self.params;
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
                    Ok(Made { plan, files, .. }) => {
                        fits.push(Fit { survey, recovery: Rc::clone(recovery), proposed, plan, files });
                    }
                    Err(error) => warn(error.message),
                },
                Err(error) => warn(error.to_string()),
            }
        }
        (findings, fits, warnings)
    }

    /// Plans a runbook with those params that it has, or returns its first error.
    fn plan(&mut self, file: &Path, params: &[(String, String)]) -> Result<Made, Diagnostic> {
        let subject = Subject {
            runbook: file.to_owned(),
            inventory: self.paths.to_vec(),
            param: params.iter().cloned().collect(),
            limit: None,
        };
        let (inputs, diags) = (Inputs { shared: true, ..planned::inputs(&subject) }, Diagnostics::new());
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
            if self.plan.runbook.params.get(name).is_some_and(|param| param.limits.kind.value == ValueType::Secret) {
                command.withheld.push(format!("-p {name}"));
            } else {
                command = command.with(&["-p", &format!("{name}={value}")]);
                params.insert(name.clone(), value.clone());
            }
        }
        Recommendation {
            runbook,
            params,
            does: self.proposed.does.clone(),
            loses: self.proposed.loses.clone(),
            command,
        }
    }
}

/// Prints warnings.
pub fn warn(warnings: &[String]) {
    for warning in warnings {
        errln!("warning: {}", escape(warning));
    }
}
