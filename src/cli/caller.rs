//! Identifies the caller of this process: a person or a server. `main` reads it once and stores it in `CommonArgs`.

use std::sync::Arc;
use std::time::Duration;

use rustix::process::{Signal, getpid, kill_process, setsid};

use crate::ui::print;
use refloat_base::exit::Exit;
use refloat_base::ids::RunId;
use refloat_base::process::withhold_from_children;
use refloat_base::reason::ReasonCode;
use refloat_check::CheckOccasion;
use refloat_controller as controller;
use refloat_event::RunState;
use refloat_notify::{NotifierHandover, ServerLinks};
use refloat_plan::Plan;
use refloat_runbook::Runbook;
use refloat_serve::jobs::{Errand, JobAssignment};

/// The time that a process may take to detach.
const GRACE: Duration = Duration::from_secs(20);

/// The default is a person at a terminal.
#[derive(Clone, Debug, Default)]
pub struct CliCaller {
    /// The person for whom a server has started this process.
    pub served_for: Option<String>,
    assignment: Option<Arc<JobAssignment>>,
}

impl CliCaller {
    /// Reads the environment. The process of a job reports errors as JSON from here on, and ends with its server.
    pub fn of_process() -> Self {
        let json = controller::var(JobAssignment::VARIABLE);
        // programs that this process starts are not part of the job
        withhold_from_children(JobAssignment::VARIABLE);
        let assignment = json.and_then(|json| serde_json::from_str(&json).ok()).map(Arc::new);
        if assignment.is_some() {
            print::errors_as_json();
            follow_server();
        }
        Self { served_for: controller::served_for(), assignment }
    }

    /// Whether a server has started this process, for a job or for a page.
    pub fn is_server(&self) -> bool {
        self.served_for.is_some()
    }

    /// The name of the job in the journal.
    pub fn job(&self) -> Option<&str> {
        Some(&self.assignment.as_ref()?.label)
    }

    pub fn occasion(&self) -> CheckOccasion {
        match &self.assignment {
            None => CheckOccasion::Typed,
            Some(job) if job.diagnosis => CheckOccasion::ServerDiagnosis,
            Some(_) => CheckOccasion::ServerCheck,
        }
    }

    /// The work that a server wants in place of a whole check.
    pub fn errand(&self) -> Option<&Errand> {
        self.assignment.as_ref()?.errand.as_ref()
    }

    /// The server that the messages of a check link to.
    pub fn server(&self) -> Option<&ServerLinks> {
        self.assignment.as_ref()?.server.as_ref()
    }

    /// The channels that the server has for its checks.
    pub fn channels(&self) -> Option<&NotifierHandover> {
        self.assignment.as_ref()?.channels.as_ref()
    }

    /// The checks or drills that earlier processes of the job have finished.
    pub fn finished(&self) -> &[String] {
        self.assignment.as_ref().map(|job| job.finished.as_slice()).unwrap_or_default()
    }

    /// The number of other people who must approve a new run.
    pub fn approvers(&self, book: &Runbook) -> Option<u32> {
        self.assignment.as_ref()?.approvers.iter().filter_map(|rule| rule.approvers(book)).max()
    }

    /// The ID that the server has chosen for a new run.
    pub fn run(&self) -> Option<RunId> {
        self.assignment.as_ref()?.run.clone()
    }

    /// Refuses a plan other than the one that the person has read.
    pub fn check_plan(&self, plan: &Plan) -> Result<(), Exit> {
        match self.assignment.as_ref().and_then(|job| job.plan.as_ref()) {
            Some(read) if *read != plan.digest.to_string() => {
                Err(print::refusal(ReasonCode::PlanChanged, "the plan has changed since it was shown; review it again"))
            }
            _ => Ok(()),
        }
    }

    /// Refuses a run that another process has resumed since the server looked at it.
    pub fn check_sessions(&self, state: &RunState) -> Result<(), Exit> {
        match &self.assignment {
            Some(job) if job.sessions != state.sessions().len() => {
                Err(print::refusal(ReasonCode::Conflict, "another process has resumed this run meanwhile"))
            }
            _ => Ok(()),
        }
    }
}

/// Detaches as on SIGTERM when the server closes standard input, or dies.
fn follow_server() {
    // Ctrl-C at the server's terminal must not cancel a run
    let _ = setsid();
    std::thread::spawn(|| {
        let _ = rustix::io::retry_on_intr(|| rustix::io::read(std::io::stdin(), &mut [0_u8; 1][..]));
        let _ = kill_process(getpid(), Signal::TERM);
        std::thread::sleep(GRACE);
        let _ = kill_process(getpid(), Signal::KILL);
    });
}
