//! Tells the team's channels when a run waits for an approval or an answer, and what ended the wait.

use std::collections::HashMap;
use std::time::Duration;

use serde_json::{Value, json};

use super::attention::AwaitedInput;
use super::gates::running;
use crate::app::App;
use crate::caller::Caller;
use crate::problem::HttpProblem;
use refloat_base::clock::{Clock as _, SystemClock, Timestamp};
use refloat_base::digest::Digest;
use refloat_base::ids::RunId;
use refloat_base::words::{clip, shorten};
use refloat_event::{Event, EventKind, Verdict, Vote};
use refloat_journal::JournalError;
use refloat_notify::{Message, MessageScope, MessageStatus, Notifier, Topic};
use refloat_report::{escape, escape_lines};
use refloat_view::PendingApproval;

/// The messages that were sent for gates that still wait, by run and question.
const KIND: &str = "reminder";

/// The same for steps that wait for an answer, by run and step.
const QUESTIONS: &str = "question reminder";

/// The most characters of a question in a message.
const QUESTION: usize = 1_500;

/// The operator who has just started a run needs no message about its confirmation.
const UNATTENDED: Duration = Duration::from_mins(5);

/// Queues messages for gates that began or stopped waiting. `url` is the server's address, without a final slash.
pub(super) async fn queue(app: &App, notifier: &Notifier, url: &str) -> Result<(), HttpProblem> {
    let mut sent: HashMap<_, _> = app.journal.documents(KIND).await?.into_iter().collect();
    let now = app.approvals(&Caller::reader()).await?;
    let at = SystemClock::default().now();
    for mut message in now.waiting.iter().map(|pending| waits(pending, url, at)) {
        // for a run on other hosts, it is a path
        message.about.inventory.take_if(|name| !app.folder.inventories().contains_key(name));
        ask(app, notifier, KIND, sent.remove(&message.key), message).await?;
    }
    for (key, before) in sent {
        let is_undecided =
            now.silent.iter().any(|run| key.contains(run)) || is_interrupted(app, &key).await.unwrap_or(true);
        if !is_undecided && app.journal.swap(KIND, &key, Some(&before), None).await? {
            let votes = votes(app, &key).await.unwrap_or_default();
            let Ok(before) = serde_json::from_value(before) else { continue };
            // in an incident, a chat hears of the run's end next
            let is_echo = votes.last().is_some_and(|vote| vote.approved) && is_in_incident(app, &before).await;
            notifier.queue(&app.journal, &[Message { is_echo, ..is_over(before, &votes, at) }]).await?;
        }
    }
    queue_questions(app, notifier, url, at).await
}

/// Queues a question that is new, or has waited for long since it was `sent`. Of several servers, one does.
async fn ask(
    app: &App,
    notifier: &Notifier,
    kind: &str,
    sent: Option<Value>,
    mut message: Message,
) -> Result<(), HttpProblem> {
    if let Some(sent) = &sent {
        if message.at.since(Timestamp(sent["at"].as_i64().unwrap_or_default())) < app.watch().remind() {
            return Ok(());
        }
        message.subject.insert_str(0, "Reminder: ");
    }
    if app.journal.swap(kind, &message.key, sent.as_ref(), Some(&json!(message))).await? {
        notifier.queue(&app.journal, &[message]).await?;
    }
    Ok(())
}

/// Whether a question is about a cluster in trouble.
async fn is_in_incident(app: &App, question: &Message) -> bool {
    let Some((runbook, inventory)) = question.runbooks.first().zip(question.about.inventory.as_ref()) else {
        return false;
    };
    let clusters = app.clusters(&Caller::reader()).await.unwrap_or_default();
    clusters.iter().any(|one| one.is_in_trouble() && one.is_hit_by(runbook, inventory))
}

/// A step that asks in rounds, as for unseal keys, gets one message.
async fn queue_questions(app: &App, notifier: &Notifier, url: &str, at: Timestamp) -> Result<(), HttpProblem> {
    let mut sent: HashMap<_, _> = app.journal.documents(QUESTIONS).await?.into_iter().collect();
    let attended = app.jobs.attended().await?;
    let runs = if attended.is_empty() { Vec::new() } else { app.runs(&Caller::reader(), running()).await? };
    // the server resumes these, and they ask again
    let mut pausing: Vec<&RunId> = attended.iter().collect();
    for row in runs.iter().filter(|row| attended.contains(&row.run)) {
        pausing.retain(|run| **run != row.run);
        let is_known = sent.keys().any(|key| key.contains(row.run.as_str()));
        if !is_known && app.awaited(row).await? != Some(AwaitedInput::Answer) {
            continue;
        }
        let state = app.journal.summary(&row.run).await?.state;
        let Some(asked) = state.questions().last() else { continue };
        let key = format!("refloat-{}-{}", row.run, Digest::of(&asked.step).short());
        let is_open = asked.answer.is_none();
        let before = if is_open || state.asks_in_rounds(asked) { sent.remove(&key) } else { None };
        let is_for_anybody =
            state.header().planned(&asked.step).is_some_and(|step| ["ask", "manual"].contains(&&*step.action))
                || asked.expects.as_str() == refloat_exec::ExpectedAnswer::DONE;
        if is_open && (before.is_some() || is_for_anybody || at.since(row.updated) >= UNATTENDED) {
            let place = app.inventory_of(row).map(|name| format!(" on {name}")).unwrap_or_default();
            let subject = escape(&format!("{} waits for an answer{place}", row.runbook));
            // refloat's own questions quote the evidence
            let own = || format!("The step `{}` needs a decision.", asked.step);
            let question = asked.brief.as_ref().map_or_else(own, ToString::to_string);
            let question = escape_lines(&shorten(&question, QUESTION)).join("\n");
            let text = format!("{question}\n\nAnswer it: {url}/runs/{}", row.run);
            let message = Message::new(key, vec![Topic::Approval], MessageStatus::Firing, subject, text, at);
            let about = MessageScope::inventory(app.folder.inventory_name(&row.inventory).as_deref());
            ask(app, notifier, QUESTIONS, before, Message { runbooks: vec![row.runbook.clone()], about, ..message })
                .await?;
        }
    }
    for (key, before) in sent.into_iter().filter(|(key, _)| !pausing.iter().any(|run| key.contains(run.as_str()))) {
        if app.journal.swap(QUESTIONS, &key, Some(&before), None).await?
            && let Ok(before) = serde_json::from_value::<Message>(before)
        {
            let subject = format!("{} no longer waits for an answer", before.runbooks.join(", "));
            let text = "The question was answered, or the run has stopped.".to_owned();
            notifier
                .queue(&app.journal, &[Message { status: MessageStatus::Resolved, subject, text, at, ..before }])
                .await?;
        }
    }
    Ok(())
}

/// The run and the question of a message.
fn ids(key: &str) -> Option<(RunId, &str)> {
    let (run, question) = key.strip_prefix("refloat-")?.rsplit_once('-')?;
    Some((RunId::parse(run)?, question))
}

/// The votes that have decided the question of a message: the last refusal, or the approvals after it.
async fn votes(app: &App, key: &str) -> Option<Vec<Vote>> {
    let (run, question) = ids(key)?;
    let mut votes = Vec::<Vote>::new();
    let mut is_decided = false;
    for event in app.journal.history(&run).await.ok()?.events {
        match event.kind {
            EventKind::ApprovalAsked { question: asked, .. } if asked.short() == question => {
                votes.retain(|vote| vote.approved);
                is_decided = false;
            }
            EventKind::Voted(vote) if vote.question.short() == question => {
                votes.retain(|_| vote.approved);
                votes.push(vote);
                is_decided = true;
            }
            _ => {}
        }
    }
    is_decided.then_some(votes)
}

/// Whether the run of a message has left its gate only for a moment, as during a restart of the server.
async fn is_interrupted(app: &App, key: &str) -> Result<bool, HttpProblem> {
    let Some((run, question)) = ids(key) else { return Ok(false) };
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
        status: MessageStatus::Firing,
        code: None,
        subject: gate.subject(),
        text: pending.brief(&format!("{url}/approvals/{}", gate.run)),
        at,
        hosts: Vec::new(),
        runbooks: vec![gate.runbook.clone()],
        about: MessageScope::inventory(gate.facts.get("inventory").map(String::as_str)),
        reached: Vec::new(),
        is_echo: false,
    }
}

fn is_over(before: Message, votes: &[Vote], at: Timestamp) -> Message {
    let people = escape(&votes.iter().map(|vote| vote.by.as_str()).collect::<Vec<_>>().join(", "));
    let (end, reasons) = match votes.last() {
        Some(last) => {
            let reasons = votes.iter().map(|vote| escape(&clip(&format!("{}: {}", vote.by, vote.reason))));
            (format!("{} by {people}", if last.approved { "approved" } else { "refused" }), reasons.collect())
        }
        None => {
            ("not approved".to_owned(), vec!["The run has stopped, or its time for an approval is over.".to_owned()])
        }
    };
    let subject = format!("{} no longer waits: {end}", before.runbooks.join(", "));
    let text = reasons.join("\n");
    Message { status: MessageStatus::Resolved, subject, text, at, ..before }
}
