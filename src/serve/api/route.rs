//! A typed function as a route. Its types are erased here, so axum's generic code is compiled once for all routes.

use std::sync::Arc;

use axum::body::Bytes;
use axum::extract::{FromRequest as _, FromRequestParts as _, Query, RawPathParams, Request, State};
use axum::http::header::CONTENT_TYPE;
use axum::http::{Method, StatusCode, Uri};
use axum::response::{IntoResponse as _, Response};
use axum::routing::{MethodFilter, on};
use axum::{Json, Router};
use schemars::{JsonSchema, Schema, SchemaGenerator};
use serde::de::DeserializeOwned;
use serde::{Deserialize, Serialize};
use serde_json::Value;

use crate::access::MountPath;
use crate::app::App;
use crate::caller::Caller;
use crate::problem::HttpProblem;
use refloat_base::BoxFuture;

/// The prefix of all paths.
pub const BASE: &str = "/api/v1";

pub const JSON: &str = "application/json";

/// The context that every handler gets besides its input.
pub struct ApiCall {
    pub app: Arc<App>,
    pub caller: Caller,
    /// The parameters of the path, joined by slashes: an ID, or the name of a runbook.
    pub id: String,
    pub mount: MountPath,
}

/// The query of a route that takes none.
#[derive(Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct NoQuery {}

/// Why a request failed.
#[derive(Serialize, Deserialize, JsonSchema)]
pub struct ApiError {
    /// For people; the wording may change.
    pub error: String,
}

pub fn refusal(problem: HttpProblem) -> Response {
    (problem.status, Json(ApiError { error: problem.message })).into_response()
}

type Reply = BoxFuture<'static, Result<Response, HttpProblem>>;
type Handler = Arc<dyn Fn(ApiCall, &Uri, &[u8]) -> Result<Reply, HttpProblem> + Send + Sync>;
type Describe = fn(&mut SchemaGenerator) -> Schema;

/// A method on a path.
pub struct ApiRoute {
    pub method: Method,
    pub path: &'static str,
    /// It also gives the operation its ID, which generated clients depend on.
    pub summary: &'static str,
    /// The query of a GET, or the body of a POST.
    pub input: Describe,
    pub output: Describe,
    /// The media type of a success.
    pub media: &'static str,
    handler: Handler,
}

impl ApiRoute {
    pub fn get<I, O, F>(path: &'static str, summary: &'static str, handle: fn(ApiCall, I) -> F) -> Self
    where
        I: DeserializeOwned + JsonSchema + 'static,
        O: Serialize + JsonSchema + 'static,
        F: Future<Output = Result<O, HttpProblem>> + Send + 'static,
    {
        let handler: Handler = Arc::new(move |call: ApiCall, uri: &Uri, _: &[u8]| {
            let Query(input) = Query::try_from_uri(uri).map_err(|error| invalid("query", &error))?;
            Ok(reply(handle(call, input)))
        });
        let output = SchemaGenerator::subschema_for::<O>;
        Self { method: Method::GET, path, summary, input: I::json_schema, output, media: JSON, handler }
    }

    /// A GET whose success is a file of this media type.
    pub fn file<I, F>(
        path: &'static str,
        summary: &'static str,
        media: &'static str,
        handle: fn(ApiCall, I) -> F,
    ) -> Self
    where
        I: DeserializeOwned + JsonSchema + 'static,
        F: Future<Output = Result<Response, HttpProblem>> + Send + 'static,
    {
        let handler: Handler = Arc::new(move |call: ApiCall, uri: &Uri, _: &[u8]| {
            let Query(input) = Query::try_from_uri(uri).map_err(|error| invalid("query", &error))?;
            Ok(Box::pin(handle(call, input)) as Reply)
        });
        Self { method: Method::GET, path, summary, input: I::json_schema, output: String::json_schema, media, handler }
    }

    pub fn post<I, O, F>(path: &'static str, summary: &'static str, handle: fn(ApiCall, I) -> F) -> Self
    where
        I: DeserializeOwned + JsonSchema + 'static,
        O: Serialize + JsonSchema + 'static,
        F: Future<Output = Result<O, HttpProblem>> + Send + 'static,
    {
        let handler: Handler = Arc::new(move |call: ApiCall, _: &Uri, body: &[u8]| {
            let Json(input) = Json::from_bytes(body).map_err(|error| invalid("body", &error))?;
            Ok(reply(handle(call, input)))
        });
        let output = SchemaGenerator::subschema_for::<O>;
        Self { method: Method::POST, path, summary, input: I::json_schema, output, media: JSON, handler }
    }

    pub fn put<I, O, F>(path: &'static str, summary: &'static str, handle: fn(ApiCall, I) -> F) -> Self
    where
        I: DeserializeOwned + JsonSchema + 'static,
        O: Serialize + JsonSchema + 'static,
        F: Future<Output = Result<O, HttpProblem>> + Send + 'static,
    {
        Self { method: Method::PUT, ..Self::post(path, summary, handle) }
    }

    pub fn add_to(self, router: Router<Arc<App>>) -> Router<Arc<App>> {
        let Self { method, path, handler, .. } = self;
        let serve = move |State(app): State<Arc<App>>, request: Request| async move {
            respond(app, handler, request).await.unwrap_or_else(refusal)
        };
        let method = match method {
            Method::GET => MethodFilter::GET,
            Method::PUT => MethodFilter::PUT,
            _ => MethodFilter::POST,
        };
        router.route(&format!("{BASE}{path}"), on(method, serve))
    }
}

fn reply<O: Serialize + 'static>(work: impl Future<Output = Result<O, HttpProblem>> + Send + 'static) -> Reply {
    Box::pin(async move { work.await.map(|output| Json(output).into_response()) })
}

async fn respond(app: Arc<App>, handler: Handler, request: Request) -> Result<Response, HttpProblem> {
    let (mut parts, body) = request.into_parts();
    let caller = parts.extensions.remove::<Caller>();
    let caller = caller.ok_or_else(|| HttpProblem::new(StatusCode::UNAUTHORIZED, "this route needs a token"))?;
    let uri = parts.uri.clone();
    let mount = parts.extensions.remove::<MountPath>().unwrap_or_default();
    if uri.to_string().contains("%00") {
        return Err(HttpProblem::invalid("the URL contains NUL"));
    }
    let params = RawPathParams::from_request_parts(&mut parts, &()).await.map_err(|error| invalid("path", &error))?;
    let id = params.iter().map(|(_, value)| value).collect::<Vec<_>>().join("/");
    let body =
        if parts.method == Method::POST { json_body(Request::from_parts(parts, body)).await? } else { Bytes::new() };
    let reply = handler(ApiCall { app, caller, id, mount }, &uri, &body)?;
    reply.await
}

/// Reads a JSON object.
async fn json_body(request: Request) -> Result<Bytes, HttpProblem> {
    if request.uri().query().is_some_and(|query| !query.is_empty()) {
        return Err(HttpProblem::invalid("this route takes no query; send the values in the body"));
    }
    let kind = request.headers().get(CONTENT_TYPE).and_then(|kind| kind.to_str().ok()?.split(';').next());
    if !kind.is_some_and(|kind| kind.trim().eq_ignore_ascii_case(JSON)) {
        return Err(HttpProblem::new(StatusCode::UNSUPPORTED_MEDIA_TYPE, "expected `Content-Type: application/json`"));
    }
    let body = Bytes::from_request(request, &()).await;
    let body = body.map_err(|error| HttpProblem::new(error.status(), error.body_text()))?;
    let body = body.slice_ref(body.strip_prefix("\u{feff}".as_bytes()).unwrap_or(&body[..]));
    match serde_json::from_slice::<Value>(&body) {
        Err(error) => Err(HttpProblem::new(StatusCode::BAD_REQUEST, format!("the body is not JSON: {error}"))),
        Ok(value) if !value.is_object() => Err(HttpProblem::invalid("invalid body: expected a JSON object")),
        Ok(value) if has_nul(&value) => Err(HttpProblem::invalid("the body contains NUL")),
        Ok(_) => Ok(body),
    }
}

/// Neither a command line nor a database can hold a NUL.
fn has_nul(value: &Value) -> bool {
    match value {
        Value::String(text) => text.contains('\0'),
        Value::Array(items) => items.iter().any(has_nul),
        Value::Object(fields) => fields.iter().any(|(key, value)| key.contains('\0') || has_nul(value)),
        Value::Null | Value::Bool(_) | Value::Number(_) => false,
    }
}

fn invalid(part: &str, rejection: &(dyn std::error::Error + 'static)) -> HttpProblem {
    HttpProblem::invalid(format!("invalid {part}: {}", rejection.source().unwrap_or(rejection)))
}
