//! Named locks (`lock:`): at most one run of a journal holds each name, until its process ends.
//!
//! Takeover and fencing belong to the locks on the hosts, in [`crate::locks`].

use std::sync::Arc;

use indexmap::IndexSet;

use refloat_base::ids::RunId;
use refloat_base::reason::{Reason, ReasonCode};
use refloat_event::HeldLocks;
use refloat_journal::{Journal, JournalError, JournalLock, LockName};
use refloat_plan::{HostValues, Plan, RunScope};
use refloat_template::EvalError;

/// The named locks of a run, released on drop.
pub struct RunbookLock {
    _locks: Vec<JournalLock>,
}

/// Takes every lock that the runbook names. The error names the holder.
pub async fn lock(plan: &Arc<Plan>, journal: &Journal, run: &RunId) -> Result<RunbookLock, Box<Reason<String>>> {
    let mut locks = Vec::new();
    for name in names(plan).map_err(|why| Reason::new(ReasonCode::BadExpression, format!("lock: {why}")))? {
        match journal.try_lock(LockName::Runbook(&name), run.as_str()).await {
            Ok(Some(lock)) => locks.push(lock),
            Ok(None) => {
                let freed = || Reason::new(ReasonCode::Locked, format!("`{name}` was locked; try again")).about(&name);
                return Err(held(journal, &name).await.unwrap_or_else(freed).into());
            }
            Err(error) => return Err(failed(&name, &error).into()),
        }
    }
    Ok(RunbookLock { _locks: locks })
}

/// Reports which of the runbook's locks other runs hold, without taking any.
pub async fn locked(plan: &Arc<Plan>, journal: &Journal) -> Vec<Reason<String>> {
    let names = match names(plan) {
        Ok(names) => names,
        Err(why) => return vec![Reason::new(ReasonCode::BadExpression, format!("lock: {why}"))],
    };
    let mut all = Vec::new();
    for name in names {
        all.extend(held(journal, &name).await);
    }
    all
}

/// Whether the runbook or one that it uses names a lock.
pub(crate) fn has_lock(plan: &Plan) -> bool {
    plan.runbook.books().any(|book| !book.lock.is_empty())
}

/// The runbook's locks as the journal records them, if it has any.
pub fn recorded(plan: &Arc<Plan>) -> Option<HeldLocks> {
    let names = names(plan).ok().filter(|names| !names.is_empty())?;
    let redactor = plan.redactor();
    let names = names.into_iter().map(|name| redactor.redact(name)).collect();
    Some(HeldLocks { inventory: redactor.redact(plan.inventory.name()), names })
}

async fn held(journal: &Journal, name: &str) -> Option<Reason<String>> {
    match journal.holder(LockName::Runbook(name)).await {
        Ok(run) => run.map(|run| {
            let text = format!("`{name}` is locked by run {run}; wait for it, or cancel it there");
            Reason { found: Some(run), ..Reason::own(ReasonCode::Locked, text).about(name) }
        }),
        Err(error) => Some(failed(name, &error)),
    }
}

fn failed(name: &str, error: &JournalError) -> Reason<String> {
    Reason::new(ReasonCode::NoJournal, format!("lock `{name}`: {error}"))
}

fn names(plan: &Arc<Plan>) -> Result<IndexSet<String>, EvalError> {
    let mut scope = RunScope::offline_parts(plan);
    let mut names = IndexSet::new();
    let parts = plan.runbook.parts().map(|(step, ..)| step.path.as_str());
    for part in std::iter::once("").chain(parts) {
        scope.enter(part);
        for text in &scope.book().lock {
            names.insert(refloat_action::known(text.render(&HostValues::new(&scope, None, None))?)?);
        }
    }
    Ok(names)
}
