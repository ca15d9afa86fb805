//! The events of a run, by long polling. The client keeps its place, so any server can answer its next request.

use std::time::Duration;

use futures_util::FutureExt as _;
use schemars::{JsonSchema, Schema, SchemaGenerator, json_schema};
use serde::{Deserialize, Serialize};

use super::route::ApiCall;
use crate::app::App;
use crate::problem::HttpProblem;
use refloat_base::digest::Digest;
use refloat_event::{Event, Verdict};
use refloat_journal::{JournalError, ListedRun};

/// Less than the usual timeouts of proxies.
const WAIT: Duration = Duration::from_secs(20);

/// A page ends with the event that reaches this size.
const PAGE_BYTES: usize = 4 << 20;

#[derive(Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct EventQuery {
    /// The `seq` of the last event that was read.
    #[serde(default)]
    after: u64,
    /// If the run has no new event, wait up to 20 seconds for one.
    #[serde(default)]
    wait: bool,
}

/// Events in order, without gaps.
#[derive(Default, Serialize, Deserialize, JsonSchema)]
pub struct EventPage {
    #[schemars(schema_with = "events_schema")]
    pub events: Vec<Event>,
    /// The digest of the history, on an empty page after the last event. Null while more events are expected.
    #[schemars(with = "Option<String>")]
    pub end: Option<Digest>,
}

fn events_schema(_: &mut SchemaGenerator) -> Schema {
    json_schema!({
        "type": "array",
        "items": {
            "description": "An event as `refloat run --output json` prints it. Each kind has more keys.",
            "type": "object",
            "required": ["seq", "at", "event"],
            "properties": {
                "seq": { "type": "integer", "minimum": 1 },
                "at": { "type": "integer", "description": "Milliseconds since the Unix epoch." },
                "event": { "type": "string", "description": "The kind, such as `run_closed`." }
            }
        }
    })
}

pub async fn page(call: ApiCall, query: EventQuery) -> Result<EventPage, HttpProblem> {
    let ApiCall { app, caller, id, .. } = call;
    let run = app.run(&caller, &id).await?;
    if query.after > run.seq {
        return Err(HttpProblem::conflict(format!("the run has only {} readable events", run.seq)));
    }
    let mut page = EventPage::default();
    if query.after == run.seq && run.state == ListedRun::RUNNING && !query.wait {
        return Ok(page);
    }
    let mut follower = app.journal.follow(&run.run, query.after + 1);
    let first = app.stopping.run_until_cancelled(tokio::time::timeout(WAIT, follower.next())).await;
    let Some(Ok(first)) = first else { return Ok(page) };
    let mut next = first.map_err(problem)?;
    let mut bytes = 0;
    while let Some(event) = next
        && bytes < PAGE_BYTES
    {
        bytes += serde_json::to_string(&event).map_or(0, |json| json.len());
        page.events.push(refloat_report::masked_event(&event).into_owned());
        next = follower.next().now_or_never().and_then(Result::ok).flatten();
    }
    if page.events.is_empty() {
        page.end = end(&app, &run, query.after).await?;
    }
    Ok(page)
}

/// The digest of a run that no process executes, unless a server is going to resume it.
async fn end(app: &App, run: &ListedRun, after: u64) -> Result<Option<Digest>, HttpProblem> {
    if run.kind() == "run" && matches!(run.verdict, None | Some(Verdict::Detached)) {
        let jobs = app.jobs.open().await?;
        if jobs.iter().any(|job| job.runs.iter().any(|id| id == run.run.as_str())) {
            return Ok(None);
        }
    }
    let history = app.journal.history(&run.run).await?;
    match history.damage {
        Some(damage) => Err(problem(JournalError::Damaged { run: run.run.clone(), damage })),
        None => Ok((history.head.seq == after).then_some(history.head.digest)),
    }
}

/// Damage is permanent, so a client must not retry.
fn problem(error: JournalError) -> HttpProblem {
    if matches!(error, JournalError::Damaged { .. }) { HttpProblem::conflict(error.to_string()) } else { error.into() }
}
