//! Answers requests that other processes send to the running run.

use std::sync::Arc;

use tokio_util::sync::CancellationToken;

use crate::cancel::{CancelLevel, Canceller};
use refloat_event::NoteCode;
use refloat_journal::{JournalError, RunLog, RunRequest, RunRequestAnswer, RunRequestKind};

use super::Ballot;
use super::live_output::live_output;
use super::remote::{RemoteError, RemoteOperator};

/// Answers requests until the run is `done` or its journal is broken. A request that ends the run still gets its answer. If
/// requests cannot be received, the run continues without them.
pub async fn answer(log: RunLog, canceller: Canceller, remote: Arc<RemoteOperator>, done: CancellationToken) {
    let mut requests = match log.requests() {
        Ok(requests) => requests,
        Err(error) => {
            tracing::warn!(%error, "cannot receive requests of other processes");
            return;
        }
    };
    while let Some(request) = done.run_until_cancelled(requests.next()).await.flatten() {
        let answer = one(&log, &canceller, &remote, &request).await;
        if let Err(error) = requests.answer(&request, &answer).await {
            tracing::warn!(%error, "cannot answer a request");
        }
    }
}

async fn one(log: &RunLog, canceller: &Canceller, remote: &RemoteOperator, request: &RunRequest) -> RunRequestAnswer {
    let ended = log.with_state(|state| state.closed().map(|(_, closed)| closed.verdict.words()));
    if let Some(verdict) = ended {
        return RunRequestAnswer::Refused(format!("the run has just ended: {verdict}"));
    }
    let reply = |result: Result<String, RemoteError>| {
        result.map_or_else(|why| RunRequestAnswer::Refused(why.to_string()), RunRequestAnswer::Accepted)
    };
    match &request.want {
        RunRequestKind::Cancel { now } => {
            let (before, after) = if *now {
                canceller.at_least(CancelLevel::StopHosts)
            } else if canceller.at_least(CancelLevel::NoNewWork).0 == CancelLevel::Go {
                (CancelLevel::Go, CancelLevel::NoNewWork)
            } else {
                canceller.at_least(CancelLevel::StopHosts)
            };
            let words = match after {
                _ if after == before => "already being cancelled; running steps are stopped on the hosts",
                CancelLevel::NoNewWork => "no new step starts; running steps may finish",
                _ => "running steps are stopped on the hosts; no new step starts",
            };
            // the cancel already applies; only the reply waits for the journal
            let note =
                noted(log, request, NoteCode::CancelRequested, format!("{}: {words}", NoteCode::CANCEL_TEXT)).await;
            note.map_or_else(|error| refused(&error), |()| RunRequestAnswer::Accepted(words.to_owned()))
        }
        RunRequestKind::Note { text } => {
            let note = noted(log, request, NoteCode::Plain, text.clone()).await;
            note.map_or_else(|error| refused(&error), |()| RunRequestAnswer::Accepted("noted".to_owned()))
        }
        RunRequestKind::Answer { question, text } => reply(remote.answer(log, &request.by, *question, text).await),
        RunRequestKind::Address { question } => reply(remote.address(log, *question)),
        RunRequestKind::Secret { question, sealed } => reply(remote.secret(log, &request.by, *question, sealed).await),
        RunRequestKind::Approval { groups } => reply(remote.call(&request.by, groups, None).await),
        RunRequestKind::Vote { groups, question, approved, reason } => {
            let ballot = Ballot { approved: *approved, reason: reason.clone() };
            reply(remote.call(&request.by, groups, Some((question.clone(), ballot))).await)
        }
        RunRequestKind::Output => RunRequestAnswer::Accepted(serde_json::json!(live_output(log)).to_string()),
        RunRequestKind::Unknown => RunRequestAnswer::Refused(
            "the refloat that executes the run is too old for this; use its version".to_owned(),
        ),
    }
}

async fn noted(log: &RunLog, request: &RunRequest, note: NoteCode, text: String) -> Result<(), JournalError> {
    log.record(vec![note.by(&request.by, log.redactor().redact(text))]).await.map(drop)
}

fn refused(error: &JournalError) -> RunRequestAnswer {
    RunRequestAnswer::Refused(format!("cannot write its journal: {error}"))
}
