//! File responses, shared by the pages and the API.

use axum::body::Body;
use axum::http::header::{CONTENT_DISPOSITION, CONTENT_TYPE};
use axum::response::{IntoResponse as _, Response};

use super::app::App;
use super::caller::Caller;
use super::problem::HttpProblem;
use refloat_report::LogFilter;

pub const TEXT: &str = "text/plain";
pub const BYTES: &str = "application/octet-stream";

/// Served inline, so that the browser's search finds any line.
pub async fn log(app: &App, caller: &Caller, id: &str, filter: &LogFilter) -> Result<Response, HttpProblem> {
    let (run, text) = app.log(caller, id, filter).await?;
    let name = format!("inline; filename=\"refloat-{run}.log\"");
    let headers = [(CONTENT_TYPE, format!("{TEXT}; charset=utf-8")), (CONTENT_DISPOSITION, name)];
    Ok((headers, Body::from_stream(text)).into_response())
}

/// Served as an attachment, whatever its content.
pub async fn download(app: &App, caller: &Caller, id: &str, number: &str) -> Result<Response, HttpProblem> {
    let (file, bytes) = app.download(caller, id, number).await?;
    let name = format!("attachment; filename=\"{}\"", plain(&format!("{}-{}", file.host, file.name)));
    Ok(([(CONTENT_TYPE, BYTES.to_owned()), (CONTENT_DISPOSITION, name)], bytes).into_response())
}

/// Makes a name safe for a header and a path.
fn plain(name: &str) -> String {
    name.replace(|c: char| !c.is_ascii_alphanumeric() && !"-_.".contains(c), "_")
}
