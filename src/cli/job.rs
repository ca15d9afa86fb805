//! What is different in a process that a server has started for a job.

use std::sync::LazyLock;
use std::time::Duration;

use rustix::process::{Signal, getpid, kill_process, setsid};

use crate::base::exit::Exit;
use crate::base::ids::RunId;
use crate::base::process::SecretVariable;
use crate::base::reason::Code;
use crate::cli::ui::print;
use crate::controller;
use crate::event::RunState;
use crate::journal::{Journal, JournalError};
use crate::notify::{Handover, Server};
use crate::plan::Plan;
use crate::serve::jobs::Assignment;

/// How long a process may take to detach.
const GRACE: Duration = Duration::from_secs(20);

static ASSIGNMENT: LazyLock<Option<Assignment>> = LazyLock::new(|| {
    let json = controller::var(Assignment::VARIABLE)?;
    // the job is not that of the programs that this process starts
    drop(SecretVariable::from(Assignment::VARIABLE.to_owned()));
    serde_json::from_str(&json).ok()
});

/// Detaches as on SIGTERM when the server closes standard input, or dies.
pub fn follow_server() {
    if ASSIGNMENT.is_none() {
        return;
    }
    print::errors_for_server();
    // Ctrl-C at the server's terminal must not cancel a run
    let _ = setsid();
    std::thread::spawn(|| {
        let _ = rustix::io::retry_on_intr(|| rustix::io::read(std::io::stdin(), &mut [0_u8; 1][..]));
        let _ = kill_process(getpid(), Signal::TERM);
        std::thread::sleep(GRACE);
        let _ = kill_process(getpid(), Signal::KILL);
    });
}

/// The name of the job in the journal.
pub fn label() -> Option<&'static str> {
    Some(&ASSIGNMENT.as_ref()?.label)
}

/// Whether the job is a diagnosis.
pub fn is_diagnosis() -> bool {
    ASSIGNMENT.as_ref().is_some_and(|job| job.diagnosis)
}

/// What the messages of a check link to.
pub fn server() -> Option<&'static Server> {
    ASSIGNMENT.as_ref()?.server.as_ref()
}

/// The channels that the server has for its checks.
pub fn channels() -> Option<&'static Handover> {
    ASSIGNMENT.as_ref()?.channels.as_ref()
}

/// The checks or drills that earlier processes of the job have finished.
pub fn finished() -> &'static [String] {
    ASSIGNMENT.as_ref().map(|job| job.finished.as_slice()).unwrap_or_default()
}

/// The same checks, from the journal.
pub async fn finished_checks(journal: &Journal) -> Result<Vec<RunState>, JournalError> {
    let mut all = Vec::new();
    for run in finished().iter().filter_map(|run| RunId::parse(run)) {
        all.push(journal.summary(&run).await?.state);
    }
    Ok(all)
}

/// The ID that the server has chosen for a new run.
pub fn run() -> Option<RunId> {
    ASSIGNMENT.as_ref()?.run.clone()
}

/// Refuses a plan other than the one that the person has read.
pub fn check_plan(plan: &Plan) -> Result<(), Exit> {
    match ASSIGNMENT.as_ref().and_then(|job| job.plan.as_ref()) {
        Some(read) if *read != plan.digest.to_string() => {
            Err(print::refusal(Code::PlanChanged, "the plan has changed since it was shown; review it again"))
        }
        _ => Ok(()),
    }
}

/// Refuses a run that another process has resumed since the server looked at it.
pub fn check_sessions(state: &RunState) -> Result<(), Exit> {
    match ASSIGNMENT.as_ref() {
        Some(job) if job.sessions != state.sessions().len() => {
            Err(print::refusal(Code::Conflict, "another process has resumed this run meanwhile"))
        }
        _ => Ok(()),
    }
}
