//! Decides the next action for a job. Pure.

use std::time::Duration;

use super::job::Lane;
use super::progress::{Progress, Stage};
use refloat_base::exit::Exit;
use refloat_base::reason::{Reason, ReasonCode};
use refloat_text::Dur;

/// The most processes that one server starts in a row for a job.
const ATTEMPTS: usize = 5;

/// The minimum time that a new run may wait for a server.
const START_WITHIN: Duration = Duration::from_mins(15);

/// Why nothing is started for a job in a copy of its journal.
const COPIED: &str =
    "the journal was restored or moved since, so more may have run than it shows; check the hosts first";

/// The result of a process or a job.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(super) struct End {
    /// None if it was killed, or never started.
    pub exit: Option<u8>,
    pub error: Option<Reason<String>>,
}

impl End {
    pub fn error(code: ReasonCode, why: impl Into<String>) -> Self {
        Self { exit: None, error: Some(Reason::new(code, why)) }
    }

    pub fn cancelled(by: &str) -> Self {
        Self { exit: Some(Exit::Cancelled.code()), ..Self::error(ReasonCode::Cancelled, format!("cancelled by {by}")) }
    }

    /// Whether the process found a lock that this run holds.
    pub fn is_locked_by(&self, run: &str) -> bool {
        self.error
            .as_ref()
            .is_some_and(|error| error.code == Some(ReasonCode::Locked) && error.found.as_deref() == Some(run))
    }

    /// Whether a signal or a missing journal stopped the process.
    fn is_interrupted(&self) -> bool {
        self.exit
            .is_none_or(|exit| [Exit::Cancelled, Exit::Detached, Exit::Unreachable].map(Exit::code).contains(&exit))
    }
}

#[derive(Debug, PartialEq, Eq)]
pub(super) enum Next {
    /// Starts a process.
    Start,
    /// Another process is at work.
    Wait,
    End(End),
}

/// `tried`: the processes of this delivery. `idle`: the time since the job was last seen in progress.
pub(super) fn next(lane: Lane, progress: &Progress, tried: &[End], idle: Duration, resume_within: Duration) -> Next {
    let leave = |code, why: &str| Next::End(End::error(code, format!("the server does not resume this run: {why}")));
    if let Some(by) = progress.cancelled.as_ref()
        && progress.stage != Stage::Alive
    {
        return Next::End(End::cancelled(by));
    }
    match (&progress.stage, tried.last()) {
        (Stage::Alive, _) => Next::Wait,
        (Stage::Ended(_) | Stage::Interrupted | Stage::Cancelling, Some(last))
            if progress.own_result && last.exit.is_some_and(|exit| exit != Exit::Detached.code()) =>
        {
            Next::End(last.clone())
        }
        (Stage::Ended(verdict), _) => Next::End(End { exit: Some(verdict.exit().code()), error: None }),
        (Stage::TakenOver(by), _) => {
            Next::End(End::error(ReasonCode::Conflict, format!("{by} has taken over this run")))
        }
        (Stage::Cancelling, _) => leave(
            ReasonCode::Cancelled,
            "it was being cancelled when it was interrupted; check the steps that were running",
        ),
        (Stage::Interrupted, _) if progress.copied => leave(ReasonCode::Conflict, COPIED),
        (Stage::Idle, _) if progress.copied => {
            Next::End(End::error(ReasonCode::Conflict, format!("the server does not start this job: {COPIED}")))
        }
        (Stage::Interrupted, _) if idle >= resume_within => leave(
            ReasonCode::Expired,
            &format!("it was interrupted more than {} ago; check the hosts, then resume it", Dur(resume_within)),
        ),
        (Stage::Interrupted, Some(last)) if tried.len() >= ATTEMPTS || last.exit == Some(Exit::Bug.code()) => {
            let error = last.error.as_ref();
            let code = error.and_then(|error| error.code).unwrap_or(ReasonCode::ControllerError);
            leave(code, error.map_or("its process stops again and again", |error| &error.text))
        }
        (Stage::Idle, Some(last)) if tried.len() >= ATTEMPTS || !last.is_interrupted() => {
            Next::End(End { exit: last.exit.map(|exit| exit.max(progress.failed.into())), error: last.error.clone() })
        }
        (Stage::Idle, _) if lane == Lane::Runs && idle >= resume_within.max(START_WITHIN) => Next::End(End::error(
            ReasonCode::Expired,
            "no server was there to start this run in time; start it again if it is still needed",
        )),
        (Stage::Idle | Stage::Interrupted, _) => Next::Start,
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use refloat_event::Verdict;

    #[test]
    fn own_lock_is_found_by_code() {
        let end = |code, holder: &str| {
            let error = Reason { found: Some(holder.to_owned()), ..Reason::new(code, "is locked by run 01own") };
            End { exit: Some(4), error: Some(error) }
        };
        assert!(end(ReasonCode::Locked, "01own").is_locked_by("01own"));
        assert!(!end(ReasonCode::Locked, "01other").is_locked_by("01own"));
        assert!(!end(ReasonCode::Conflict, "01own").is_locked_by("01own"));
    }

    #[test]
    fn undo_and_duties_end_as_their_process_does() {
        let after = |stage, exit| {
            let progress = Progress { stage, own_result: true, ..Progress::default() };
            next(Lane::Runs, &progress, &[End { exit, error: None }], Duration::ZERO, Duration::from_mins(10))
        };
        let ends = |exit| Next::End(End { exit: Some(exit), error: None });
        assert_eq!(after(Stage::Ended(Verdict::Cancelled), Some(0)), ends(0));
        assert_eq!(after(Stage::Ended(Verdict::Recovered), Some(6)), ends(6));
        // an undo that was declined leaves an interrupted run as it was
        assert_eq!(after(Stage::Interrupted, Some(4)), ends(4));
        assert_eq!(after(Stage::Interrupted, Some(Exit::Detached.code())), Next::Start);
        assert_eq!(after(Stage::Interrupted, None), Next::Start);
    }

    #[test]
    fn the_next_step_follows_from_the_journal_and_the_processes_so_far() {
        type Case<'a> = (Lane, Stage, &'a [Option<u8>], u64, &'a str);
        let cases: &[Case<'_>] = &[
            (Lane::Runs, Stage::Idle, &[], 14, "Start"),
            (Lane::Runs, Stage::Idle, &[], 16, "start it again"),
            (Lane::Runs, Stage::Idle, &[Some(4)], 0, "Some(4)"),
            (Lane::Runs, Stage::Alive, &[Some(2)], 99, "Wait"),
            (Lane::Runs, Stage::Interrupted, &[Some(5)], 9, "Start"),
            (Lane::Runs, Stage::Interrupted, &[], 11, "more than 10m ago"),
            (Lane::Runs, Stage::Interrupted, &[None; 5], 0, "again and again"),
            (Lane::Runs, Stage::Interrupted, &[Some(70)], 0, "does not resume"),
            (Lane::Runs, Stage::Ended(Verdict::NeedsAttention), &[], 0, "Some(5)"),
            (Lane::Checks, Stage::Idle, &[Some(6), Some(130)], 99, "Start"),
            (Lane::Checks, Stage::Idle, &[Some(6); 5], 0, "Some(6)"),
            (Lane::Drills, Stage::Idle, &[None, Some(0)], 0, "Some(1)"),
        ];
        for (lane, stage, exits, idle, wanted) in cases {
            let progress = Progress { stage: stage.clone(), failed: *lane == Lane::Drills, ..Progress::default() };
            let tried: Vec<End> = exits.iter().map(|exit| End { exit: *exit, error: None }).collect();
            let next = next(*lane, &progress, &tried, Duration::from_mins(*idle), Duration::from_mins(10));
            assert!(format!("{next:?}").contains(wanted), "{stage:?} {exits:?} {idle}: {next:?}");
        }
    }
}
