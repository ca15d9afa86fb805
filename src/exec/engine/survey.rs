//! Runs a survey: a dry run of which only the outputs matter.
//!
//! It has its own journal in memory, so it works when the real journal does not, and leaves no run there.

use std::sync::Arc;

use futures_util::StreamExt as _;
use tempfile::TempDir;

use crate::cancel::CancelSignal;
use crate::check::{DryRunOptions, InMemoryResult};
use crate::operator::{ApproverCalls, Operator, OperatorQuestion, OperatorReply};
use crate::stop::JournalBreakdown;
use crate::{head_start, hosts};
use refloat_base::clock::{Clock, SystemClock};
use refloat_base::reason::Reason;
use refloat_base::{BoxFuture, task};
use refloat_event::{Forecast, ForeseenUnit, RunEnd, RunState, UnitPhase, Verdict};
use refloat_inventory::HostName;
use refloat_journal::{Journal, MemoryStore};
use refloat_plan::{self as plan, Plan};
use refloat_runbook::Approvers;
use refloat_template::Value;
use refloat_transport::{Link, Transport};

use super::error::EngineError;
use super::session::SessionWiring;
use super::{Engine, NewRun};

/// Result of a survey.
pub struct SurveyResult {
    /// A map of its outputs, without secrets; null if it did not reach its end.
    pub outputs: Value,
    /// Why the outputs cannot be relied on.
    pub failure: Option<Reason<String>>,
    /// The readings of its steps, without secrets.
    pub readings: Vec<serde_json::Value>,
}

/// Why a survey could not run.
#[derive(Debug, thiserror::Error)]
pub enum SurveyError {
    #[error("cannot create a temporary folder: {0}")]
    Folder(#[from] std::io::Error),
    #[error(transparent)]
    Engine(#[from] EngineError),
    #[error(transparent)]
    Broken(#[from] JournalBreakdown),
}

/// An engine whose journal is in memory, and the folder for its blobs.
fn engine() -> Result<(Engine, TempDir), SurveyError> {
    let mut temporary = tempfile::Builder::new();
    temporary.prefix("refloat-survey-");
    // a full disk must not prevent a diagnosis
    let folder = temporary.tempdir().or_else(|error| temporary.tempdir_in("/dev/shm").map_err(|_| error))?;
    let clock: Arc<dyn Clock> = Arc::new(SystemClock::default());
    let journal = Journal::in_memory(&folder.path().join("journal"), MemoryStore::default(), Arc::clone(&clock))
        .map_err(EngineError::from)?;
    Ok((Engine::new(journal, clock).with_locks(None), folder))
}

/// Begins to check the ports that a run of this plan will want silent, if it has hosts that are not `reached`. That goes on in the
/// background, and only reads. After a failure the run waits for the ports by itself.
pub async fn find_silences(
    plan: Arc<Plan>,
    transport: Arc<dyn Transport>,
    mut reached: Vec<Arc<dyn Link>>,
    cancel: CancelSignal,
) {
    let controller = HostName::from(HostName::CONTROLLER.to_owned());
    let is_reached = |host: &HostName| *host == controller || reached.iter().any(|link| link.host() == host.as_str());
    if !head_start::checks_ports(&plan) || plan::touched(&plan).iter().all(is_reached) {
        return;
    }
    reached.extend(transport.connect(&hosts::address(&controller, plan.inventory.host(&controller))).await);
    // a head start writes nothing, so the folder need not outlive this call
    if let Ok((engine, _folder)) = engine()
        && let Ok(session) = engine.head_start(plan, reached).await
    {
        task::spawn(session.execute(SessionWiring::new(transport, Arc::new(Nobody), cancel)));
    }
}

/// Makes a dry run that no journal keeps.
async fn in_memory(
    plan: Arc<Plan>,
    dry: DryRunOptions,
    transport: Arc<dyn Transport>,
    cancel: CancelSignal,
) -> Result<(RunEnd, RunState), SurveyError> {
    let (engine, _folder) = engine()?;
    let session = engine.check(plan, NewRun::default(), dry).await?;
    let log = session.run.log.clone();
    let closed = session.execute(SessionWiring::new(transport, Arc::new(Nobody), cancel)).await?;
    Ok((closed, log.state()))
}

/// [`in_memory`] for a dry run that makes further ones.
pub(super) fn rehearse(
    plan: Arc<Plan>,
    dry: DryRunOptions,
    transport: Arc<dyn Transport>,
    cancel: CancelSignal,
) -> BoxFuture<'static, InMemoryResult> {
    Box::pin(async { Ok(Box::pin(in_memory(plan, dry, transport, cancel)).await?) })
}

pub async fn survey(
    plan: Arc<Plan>,
    transport: Arc<dyn Transport>,
    cancel: CancelSignal,
) -> Result<SurveyResult, SurveyError> {
    let dry = DryRunOptions { whole_values: true, ..DryRunOptions::default() };
    let outputs = Arc::clone(&dry.outputs);
    let (closed, state) = Box::pin(in_memory(plan, dry, transport, cancel)).await?;
    Ok(SurveyResult {
        outputs: outputs.get().cloned().unwrap_or(Value::Null),
        failure: (closed.verdict != Verdict::Ready).then(|| closed.reason.draft()),
        readings: readings(&state),
    })
}

/// Judges the symptom, and runs the looks before the first gate or change. No journal keeps that.
pub async fn first_looks(
    plan: Arc<Plan>,
    transport: Arc<dyn Transport>,
    cancel: CancelSignal,
) -> Result<RunState, SurveyError> {
    let dry = DryRunOptions { first_looks: true, ..DryRunOptions::default() };
    Ok(Box::pin(in_memory(plan, dry, transport, cancel)).await?.1)
}

fn readings(state: &RunState) -> Vec<serde_json::Value> {
    let is_probe = |step: &str| {
        state.step(step, UnitPhase::Apply).is_some_and(|step| ["gather", "inspect"].contains(&step.action.as_str()))
    };
    let reading = |ForeseenUnit { unit, forecast, .. }: &ForeseenUnit| {
        let text = match forecast {
            Forecast::Known { what } if is_probe(&unit.step) && unit.about.is_some() => what,
            Forecast::Blocked { reason } => &reason.text,
            _ => return None,
        };
        Some(serde_json::json!({ "step": unit.step, "host": unit.about, "found": values(text.as_str()) }))
    };
    state.forecasts().iter().filter_map(reading).collect()
}

/// The lines `NAME = JSON` of a `gather` as a map, or else the text.
fn values(text: &str) -> serde_json::Value {
    let value = |line: &str| {
        let (name, json) = line.split_once(" = ")?;
        Some((name.to_owned(), serde_json::from_str(json).unwrap_or_else(|_| json.into())))
    };
    text.lines().map(value).collect::<Option<serde_json::Map<_, _>>>().map_or_else(|| text.into(), Into::into)
}

/// A dry run asks no questions.
struct Nobody;

impl Operator for Nobody {
    fn ask<'a>(&'a self, _question: &'a OperatorQuestion) -> BoxFuture<'a, OperatorReply> {
        Box::pin(async { OperatorReply::Nobody("a survey cannot ask".to_owned()) })
    }

    fn approvers<'a>(&'a self, _step: &'a str, _approvers: &'a Approvers) -> ApproverCalls<'a> {
        futures_util::stream::empty().boxed()
    }
}
