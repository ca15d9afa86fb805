//! `lock:` at most one run of a journal holds each name, until its process ends. Locks on the hosts themselves come with
//! takeover and fencing.

use std::sync::Arc;

use indexmap::IndexSet;

use crate::base::ids::RunId;
use crate::journal::{Journal, JournalError, Lock, LockName};
use crate::plan::{Plan, View, World};

/// The locks of a run. Dropped, they are free.
pub struct RunbookLock {
    _locks: Vec<Lock>,
}

/// Takes every lock that the runbook names, or says who has one.
pub async fn lock(plan: &Arc<Plan>, journal: &Journal, run: &RunId) -> Result<RunbookLock, String> {
    let mut locks = Vec::new();
    for name in names(plan)? {
        match journal.try_lock(LockName::Runbook(&name), run.as_str()).await {
            Ok(Some(lock)) => locks.push(lock),
            Ok(None) => {
                return Err(held(journal, &name).await.unwrap_or_else(|| format!("`{name}` was locked; try again")));
            }
            Err(error) => return Err(failed(&name, &error)),
        }
    }
    Ok(RunbookLock { _locks: locks })
}

/// Says which of its locks another run has, and takes none.
pub async fn locked(plan: &Arc<Plan>, journal: &Journal) -> Vec<String> {
    let names = match names(plan) {
        Ok(names) => names,
        Err(why) => return vec![why],
    };
    let mut all = Vec::new();
    for name in names {
        all.extend(held(journal, &name).await);
    }
    all
}

async fn held(journal: &Journal, name: &str) -> Option<String> {
    match journal.holder(LockName::Runbook(name)).await {
        Ok(run) => run.map(|run| format!("`{name}` is locked by run {run}; wait for it, or cancel it there")),
        Err(error) => Some(failed(name, &error)),
    }
}

fn failed(name: &str, error: &JournalError) -> String {
    format!("lock `{name}`: {error}")
}

fn names(plan: &Arc<Plan>) -> Result<IndexSet<String>, String> {
    let mut world = World::offline_parts(plan);
    let mut names = IndexSet::new();
    let parts = plan.runbook.parts().map(|(step, ..)| step.path.as_str());
    for part in std::iter::once("").chain(parts) {
        world.enter(part);
        for text in &world.book().lock {
            let rendered = text.render(&View::new(&world, None, None)).map_err(|error| format!("lock: {error}"))?;
            names.insert(crate::action::known(rendered).map_err(|error| format!("lock: {error}"))?);
        }
    }
    Ok(names)
}
