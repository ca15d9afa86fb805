//! Tells the team's channels when a gate waits for approvers, and when it no longer does.

use std::collections::HashMap;
use std::time::Duration;

use serde_json::json;

use crate::base::clock::{Clock as _, SystemClock, Timestamp};
use crate::notify::{Message, Notifier, Status, Topic};
use crate::serve::app::App;
use crate::serve::caller::Caller;
use crate::serve::problem::Problem;
use crate::view::PendingApproval;

const EVERY: Duration = Duration::from_secs(3);

/// After so many rounds, messages that a channel did not accept are sent again.
const RETRY_ROUNDS: usize = 100;

/// The messages that were sent for gates that still wait, by run and question.
const KIND: &str = "reminder";

/// Never returns. `url` is the address of the server, without a slash at its end.
pub async fn send(app: &App, notifier: &Notifier, url: &str) {
    for round in (0..RETRY_ROUNDS).cycle() {
        if let Err(problem) = send_changes(app, notifier, url, round == 0).await {
            tracing::debug!("cannot look for gates that wait: {problem}");
        }
        tokio::time::sleep(EVERY).await;
    }
}

async fn send_changes(app: &App, notifier: &Notifier, url: &str, retry: bool) -> Result<(), Problem> {
    let mut sent: HashMap<_, _> = app.journal.documents(KIND).await?.into_iter().collect();
    let (now, at) = (app.approvals(&Caller::reader()).await?, SystemClock::default().now());
    let mut messages = Vec::new();
    // of several servers, the one that swaps the document sends
    for message in now.waiting.iter().map(|pending| waits(pending, url, at)) {
        if sent.remove(&message.key).is_none()
            && app.journal.swap(KIND, &message.key, None, Some(&json!(message))).await?
        {
            messages.push(message);
        }
    }
    for (key, before) in sent {
        if !now.silent.iter().any(|run| key.contains(run)) && app.journal.swap(KIND, &key, Some(&before), None).await? {
            messages.extend(serde_json::from_value(before).ok().map(|before| is_over(before, at)));
        }
    }
    if retry || !messages.is_empty() {
        notifier.queue(&app.journal, &messages).await?;
        for (channel, delivery) in notifier.deliver(&app.journal).await? {
            if let Some(why) = delivery.failure {
                tracing::warn!("notifying `{channel}` failed: {why}");
            }
        }
    }
    Ok(())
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
    }
}

fn is_over(before: Message, at: Timestamp) -> Message {
    let subject = format!("{} no longer waits for approval", before.runbooks.join(", "));
    let text = "The gate was approved or refused, or the run has stopped.".to_owned();
    Message { status: Status::Resolved, subject, text, at, ..before }
}
