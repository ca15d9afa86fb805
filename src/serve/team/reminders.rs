//! Tells the team's channels when a gate waits for approvers, and when it no longer does.

use std::collections::HashMap;

use serde_json::json;

use crate::base::clock::{Clock as _, SystemClock, Timestamp};
use crate::base::ids::RunId;
use crate::event::{Event, EventKind, Verdict};
use crate::journal::JournalError;
use crate::notify::{Message, Notifier, Status, Topic};
use crate::serve::app::App;
use crate::serve::caller::Caller;
use crate::serve::problem::Problem;
use crate::view::PendingApproval;

/// The messages that were sent for gates that still wait, by run and question.
const KIND: &str = "reminder";

/// Queues messages for gates that began or stopped waiting. `url` is the server's address, without a final slash.
pub(super) async fn queue(app: &App, notifier: &Notifier, url: &str) -> Result<(), Problem> {
    let mut sent: HashMap<_, _> = app.journal.documents(KIND).await?.into_iter().collect();
    let (now, at) = (app.approvals(&Caller::reader()).await?, SystemClock::default().now());
    // of several servers, the one that swaps the document sends
    for message in now.waiting.iter().map(|pending| waits(pending, url, at)) {
        if sent.remove(&message.key).is_none()
            && app.journal.swap(KIND, &message.key, None, Some(&json!(message))).await?
        {
            notifier.queue(&app.journal, &[message]).await?;
        }
    }
    for (key, before) in sent {
        let is_undecided =
            now.silent.iter().any(|run| key.contains(run)) || is_interrupted(app, &key).await.unwrap_or(true);
        if !is_undecided && app.journal.swap(KIND, &key, Some(&before), None).await? {
            let over = serde_json::from_value(before).ok().map(|before| is_over(before, at));
            notifier.queue(&app.journal, over.as_slice()).await?;
        }
    }
    Ok(())
}

/// Whether the run of a message has left its gate only for a moment, as during a restart of the server.
async fn is_interrupted(app: &App, key: &str) -> Result<bool, Problem> {
    let ids = key.strip_prefix("refloat-").and_then(|ids| ids.rsplit_once('-'));
    let Some((run, question)) = ids.and_then(|(run, question)| Some((RunId::parse(run)?, question))) else {
        return Ok(false);
    };
    let goes_on = app.jobs.attended().await?.contains(&run) || app.journal.alive(&run).await?;
    match app.journal.history(&run).await {
        Err(JournalError::NoSuchRun { .. }) => Ok(false),
        history => Ok(goes_on && is_open(&history?.events, question)),
    }
}

/// Whether this question is the last that was put to approvers, and nothing has decided it.
fn is_open(events: &[Event], question: &str) -> bool {
    let last = events.iter().rev().find_map(|event| match &event.kind {
        EventKind::ApprovalAsked { question: asked, .. } => Some(asked.short() == question),
        // if more votes are needed, the question is put again
        EventKind::Voted(_) => Some(false),
        EventKind::RunClosed(closed) if closed.verdict != Verdict::Detached => Some(false),
        _ => None,
    });
    last == Some(true)
}

fn waits(pending: &PendingApproval, url: &str, at: Timestamp) -> Message {
    let gate = &pending.gate;
    Message {
        key: format!("refloat-{}-{}", gate.run, gate.question),
        topics: vec![Topic::Approval],
        status: Status::Firing,
        code: None,
        subject: gate.subject(),
        text: pending.brief(&format!("{url}/approvals/{}", gate.run)),
        at,
        hosts: Vec::new(),
        runbooks: vec![gate.runbook.clone()],
        reached: Vec::new(),
    }
}

fn is_over(before: Message, at: Timestamp) -> Message {
    let subject = format!("{} no longer waits for approval", before.runbooks.join(", "));
    let text = "The gate was approved or refused, or the run has stopped.".to_owned();
    Message { status: Status::Resolved, subject, text, at, ..before }
}
