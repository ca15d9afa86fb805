//! The state shared by the branches of a group with `parallel_steps`. Each step of the group is a branch.

use std::collections::HashSet;
use std::sync::{Arc, OnceLock};

use futures_util::future::select_all;
use tokio::sync::watch;

use crate::stop::{RunStop, StopKind};
use refloat_base::reason::ReasonCode;

use super::WalkPosition;

/// One pass through a group with `parallel_steps`.
#[derive(Debug)]
pub(crate) struct ParallelFork {
    /// The path of the group.
    pub(crate) path: String,
    /// Why the hosts are not ready. One branch looks ahead, and its answer counts for all.
    pub(crate) unready: OnceLock<RunStop>,
    state: watch::Sender<State>,
}

#[derive(Debug)]
struct State {
    /// The first step that failed.
    failed: Option<String>,
    /// After a resume: the branches that had a failure, and have not yet caught up.
    behind: HashSet<usize>,
}

impl ParallelFork {
    pub(crate) fn new(path: &str, behind: HashSet<usize>) -> Arc<Self> {
        let state = watch::Sender::new(State { failed: None, behind });
        Arc::new(Self { path: path.to_owned(), unready: OnceLock::new(), state })
    }

    /// Records a failed step, after which no branch starts new work.
    pub(crate) fn fail(&self, step: &str) {
        self.state.send_modify(|state| {
            state.failed.get_or_insert_with(|| step.to_owned());
        });
    }

    /// Waits until a step has failed.
    pub(crate) async fn failed(&self) {
        self.until(|state| state.failed.is_some()).await;
    }

    /// Fails if a step has failed, so that no new work may start.
    pub(crate) fn check(&self) -> Result<(), RunStop> {
        match &self.state.borrow().failed {
            Some(step) => Err(RunStop::new(
                StopKind::Sibling,
                ReasonCode::Cancelled,
                format!("stopped, since `{step}` did not succeed"),
            )),
            None => Ok(()),
        }
    }

    /// Notes that a branch has reached new work or its end.
    pub(crate) fn caught_up(&self, branch: usize) {
        self.state.send_if_modified(|state| state.behind.remove(&branch));
    }

    /// Waits until it is known whether the failures from before a resume still count.
    pub(crate) async fn settled(&self) {
        self.until(|state| state.behind.is_empty() || state.failed.is_some()).await;
    }

    async fn until(&self, holds: fn(&State) -> bool) {
        // it fails only without a sender, and `self` has one
        let _ = self.state.subscribe().wait_for(holds).await;
    }
}

/// The branch of a fork that the walk is in.
#[derive(Clone, Debug)]
pub(crate) struct ForkBranch {
    pub(crate) fork: Arc<ParallelFork>,
    pub(crate) number: usize,
    /// The number of enclosing groups, including that of the fork.
    pub(crate) depth: usize,
}

/// Waits until a step in another branch has failed. Never returns outside a branch.
pub(crate) async fn sibling_failed(at: &WalkPosition) {
    if at.branches.is_empty() {
        return std::future::pending().await;
    }
    select_all(at.branches.iter().map(|branch| Box::pin(branch.fork.failed()))).await;
}
