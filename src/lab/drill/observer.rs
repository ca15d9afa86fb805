//! The interface of a drill to its caller, which provides journals and shows the progress.

use std::sync::Arc;
use std::time::Duration;

use super::prepare::DrillPart;
use refloat_base::BoxFuture;
use refloat_event::{RunEnd, RunMode};
use refloat_exec::{DryRunOptions, EngineError, RunSession};
use refloat_plan::Plan;
use refloat_transport::Transport;

/// The progress of a drill.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum DrillPhase {
    /// Steps are starting.
    Steps(DrillPart, RunMode),
    /// A fault is caused.
    Broken {
        /// Its description.
        words: String,
    },
    /// A phase has ended.
    Done {
        /// Its name.
        name: String,
        /// A short description.
        what: String,
        /// Its duration.
        took: Duration,
    },
}

/// The executor's inputs for one part.
pub struct PartInputs {
    pub session: RunSession<RunEnd>,
    /// The connections to hosts.
    pub transport: Arc<dyn Transport>,
    /// The task that shows the run, until its last event.
    pub shown: Option<tokio::task::JoinHandle<()>>,
}

/// The caller of a drill.
pub trait DrillObserver: Send + Sync {
    /// Starts the run of a part, or its dry run.
    fn begin(
        &self,
        part: DrillPart,
        dry: Option<DryRunOptions>,
        plan: Arc<Plan>,
    ) -> BoxFuture<'_, Result<PartInputs, EngineError>>;
    /// Shows the progress.
    fn phase(&self, phase: &DrillPhase);
}
