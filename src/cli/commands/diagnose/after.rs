//! The diagnosis at the end of a recovery that was started by name. A sitting looks again by itself.

use std::path::PathBuf;
use std::sync::Arc;

use super::args::DiagnoseArgs;
use super::look::Looker;
use crate::args::{CommonArgs, OutputFormat, ParamArgs};
use crate::ui::signals::CancelHandle;
use refloat_event::RunOrigin;
use refloat_plan::Plan;
use refloat_project as project;
use refloat_runbook::ValueType;
use refloat_transport::passwords::Passwords;

/// The cluster of a recovery that has succeeded.
pub struct RecoveredCluster {
    survey: String,
    inventory: Vec<PathBuf>,
    params: Vec<(String, String)>,
    passwords: Arc<Passwords>,
}

impl RecoveredCluster {
    /// `None` for a runbook that names no survey. `typed` has the secrets, which `origin` lacks.
    pub fn of(plan: &Plan, origin: &RunOrigin, typed: &ParamArgs, passwords: &Arc<Passwords>) -> Option<Self> {
        let stored = origin.params.iter().filter_map(|pair| {
            let (name, value) = pair.as_str().split_once('=')?;
            let is_plain = plan.runbook.params.get(name)?.limits.kind.value != ValueType::Secret;
            (is_plain && typed.iter().all(|(own, _)| own != name)).then(|| (name.to_owned(), value.to_owned()))
        });
        Some(Self {
            survey: plan.runbook.diagnose.first()?.survey.value.clone(),
            inventory: origin.inventory.iter().map(|path| path.as_str().into()).collect(),
            params: stored.chain(typed.iter().cloned()).collect(),
            passwords: Arc::clone(passwords),
        })
    }

    /// Shows what its survey finds now. That changes no exit code, and a program diagnoses by itself.
    pub async fn show(self, common: &CommonArgs) {
        if common.output == OutputFormat::Json || common.caller.is_server() {
            return;
        }
        let (surveys, _) = project::surveys(project::catalog_for(|survey| survey.name.value == self.survey));
        let Some(survey) = surveys.into_iter().find(|survey| survey.name == self.survey) else { return };
        let is_its_own = |name: &String| survey.listed.book.as_ref().is_some_and(|book| book.params.contains_key(name));
        let param = self.params.into_iter().filter(|(name, _)| is_its_own(name)).collect();
        let args = DiagnoseArgs::of(self.inventory, param);
        let mut looker = Looker::new(&args, common, CancelHandle::quiet(), self.passwords, true);
        looker.surveys = vec![survey];
        outln!("");
        if let Ok(look) = looker.look_again(true).await {
            looker.show(&look);
            looker.note(&look).await;
            look.links.close().await;
        }
    }
}
