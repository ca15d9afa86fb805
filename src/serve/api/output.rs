//! Routes for the output, log and downloads of a run.

use axum::response::Response;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use super::route::{ApiCall, NoQuery};
use crate::files;
use crate::problem::HttpProblem;
use refloat_report::LogFilter;
use refloat_view::{DownloadView, LiveOutput};

/// The last lines of the steps that are running.
#[derive(Serialize, JsonSchema)]
pub struct OutputList {
    running: Vec<LiveOutput>,
}

pub async fn running(call: ApiCall, _: NoQuery) -> Result<OutputList, HttpProblem> {
    Ok(OutputList { running: call.app.output(&call.caller, &call.id).await? })
}

#[derive(Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct LogQuery {
    /// Only the output of the step or group with this path.
    step: Option<String>,
    /// Only the output of this host.
    host: Option<String>,
}

pub async fn log(call: ApiCall, LogQuery { step, host }: LogQuery) -> Result<Response, HttpProblem> {
    files::log(&call.app, &call.caller, &call.id, &LogFilter { step, host }).await
}

/// The files that the steps of a run have fetched.
#[derive(Serialize, JsonSchema)]
pub struct DownloadList {
    downloads: Vec<DownloadView>,
}

pub async fn downloads(call: ApiCall, _: NoQuery) -> Result<DownloadList, HttpProblem> {
    Ok(DownloadList { downloads: call.app.downloads(&call.caller, &call.id).await? })
}

pub async fn download(call: ApiCall, _: NoQuery) -> Result<Response, HttpProblem> {
    let (id, number) = call.id.split_once('/').unwrap_or_default();
    files::download(&call.app, &call.caller, id, number).await
}
