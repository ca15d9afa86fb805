//! The client for a server's API.

use std::path::{Path, PathBuf};
use std::time::Duration;

use serde::de::DeserializeOwned;
use serde_json::Value;
use url::Url;

use crate::runtime::OrExit as _;
use crate::ui::{live_output, print};
use refloat_base::clock::{Clock as _, SystemClock};
use refloat_base::exit::Exit;
use refloat_base::ids::RunId;
use refloat_controller as controller;
use refloat_http::{ClientRequest, HttpExchange, fetch_up_to};
use refloat_journal::ListedRun;
use refloat_report::escape;
use refloat_serve::access::is_loopback;
use refloat_serve::api::{ApiError, BASE, RunDetails};
use refloat_text as text;

/// Longer than a server waits for an event.
const TIMEOUT: Duration = Duration::from_secs(40);
/// The time limit for retrying an unavailable server.
const PATIENCE: Duration = Duration::from_mins(5);
const MAX_ANSWER: usize = 64 << 20;

const NO_TOKEN: &str = "set REFLOAT_TOKEN or REFLOAT_TOKEN_FILE; to make a token: refloat serve token NAME";

pub struct ApiClient {
    /// Without a slash at its end.
    pub url: String,
    token: String,
    ca: Option<PathBuf>,
}

pub struct ApiFailure {
    /// None without an answer.
    status: Option<u16>,
    message: String,
}

impl ApiFailure {
    /// Prints the failure. `missing` is the exit code for status 404.
    pub fn exit(self, missing: Exit) -> Exit {
        print::error(self.message);
        match self.status {
            Some(401 | 403 | 409) => Exit::Refused,
            Some(404) => missing,
            Some(413 | 422) => Exit::Text,
            _ => Exit::Unreachable,
        }
    }

    fn is_temporary(&self) -> bool {
        matches!(self.status, None | Some(408 | 429 | 500..))
    }
}

/// Prints the failure, since a verb returns only its exit code.
impl From<ApiFailure> for Exit {
    fn from(failure: ApiFailure) -> Self {
        failure.exit(Self::Unreachable)
    }
}

impl ApiClient {
    pub fn new(url: &str) -> Result<Self, Exit> {
        let url = address(url).or_exit(Exit::Usage)?;
        let token = token().or_exit(Exit::Usage)?;
        Ok(Self { url, token, ca: controller::var("REFLOAT_SERVER_CA").map(PathBuf::from) })
    }

    /// The prefix of suggested commands for this server.
    pub fn command(&self) -> String {
        format!("refloat --server {}", shlex::try_quote(&self.url).unwrap_or_default())
    }

    pub async fn get<T: DeserializeOwned>(&self, path: &str) -> Result<T, ApiFailure> {
        self.decode(&self.send("GET", path, None).await?)
    }

    /// Never repeated: the first request may have had its effect.
    pub async fn post<T: DeserializeOwned>(&self, path: &str, body: &Value) -> Result<T, ApiFailure> {
        self.decode(&self.send("POST", path, Some(body.to_string())).await?)
    }

    /// Like [`Self::get`], but retries temporary failures.
    pub async fn poll<T: DeserializeOwned>(&self, path: &str) -> Result<T, ApiFailure> {
        let clock = SystemClock::default();
        let mut lost = false;
        loop {
            match self.send("GET", path, None).await {
                Err(failure) if failure.is_temporary() && clock.elapsed() < PATIENCE => {
                    if !std::mem::replace(&mut lost, true) {
                        let why = escape(&failure.message);
                        let minutes = PATIENCE.as_secs() / 60;
                        live_output::announce(&format!("warning: {why}; retrying for {minutes} min"));
                    }
                    tokio::time::sleep(Duration::from_secs(1)).await;
                }
                answer => {
                    if lost && answer.is_ok() {
                        live_output::announce("The server answers again.");
                    }
                    return self.decode(&answer?);
                }
            }
        }
    }

    /// The run with an ID, or with the start of one.
    pub async fn run(&self, id: &str) -> Result<ListedRun, Exit> {
        let found: RunDetails = self.get(&format!("/runs/{}", self.run_id(id)?)).await?;
        self.run_id(found.summary.run.as_str()).map(|_| found.summary)
    }

    /// An ID that is safe in a path and on the screen. Numbers such as `@1` always mean the local journal.
    pub fn run_id(&self, id: &str) -> Result<RunId, Exit> {
        let wrong = || format!("expected the ID of a run, got `{id}`; list them: {} runs", self.command());
        RunId::parse(&id.to_lowercase()).ok_or_else(wrong).or_exit(Exit::Usage)
    }

    async fn send(&self, method: &'static str, path: &str, body: Option<String>) -> Result<String, ApiFailure> {
        let mut headers = vec![("authorization".to_owned(), format!("Bearer {}", self.token))];
        headers.extend(body.is_some().then(|| ("content-type".to_owned(), "application/json".to_owned())));
        let url = format!("{}{BASE}{path}", self.url);
        let request = ClientRequest { method, url: &url, headers, body, ca: self.ca.as_deref(), timeout: TIMEOUT };
        let answer = Box::pin(fetch_up_to(MAX_ANSWER, request, controller::var)).await;
        let HttpExchange { status, body, .. } = answer.map_err(|why| {
            // the advice is written for files, which have this key
            let why =
                why.to_string().replace(" on the host with `ca`", " with `ca`").replace("`ca`", "REFLOAT_SERVER_CA");
            ApiFailure { status: None, message: format!("cannot reach the server at {why}") }
        })?;
        if status == 200 {
            return Ok(body);
        }
        let message = match (status, serde_json::from_str::<ApiError>(&body)) {
            (401, _) => format!("{} does not accept the token; {NO_TOKEN}", self.url),
            (_, Ok(refusal)) => refusal.error,
            (_, Err(_)) => format!("{} answered with status {status}, and not as a refloat server", self.url),
        };
        Err(ApiFailure { status: Some(status), message })
    }

    fn decode<T: DeserializeOwned>(&self, body: &str) -> Result<T, ApiFailure> {
        serde_json::from_str(body).map_err(|error| ApiFailure {
            status: Some(200),
            message: format!("cannot read the answer of {}: {error}; check the URL and the server's version", self.url),
        })
    }
}

/// The error does not repeat the URL, which may hold a password.
fn address(text: &str) -> Result<String, &'static str> {
    let is_plain = |url: &Url| !url.authority().contains('@') && url.query().is_none() && url.fragment().is_none();
    let url = Url::parse(text).ok().filter(|url| ["http", "https"].contains(&url.scheme()) && is_plain(url));
    let url = url.ok_or("invalid server: expected https://HOST[:PORT], without a login or a query")?;
    if url.scheme() == "http" && !is_loopback(&url) {
        return Err("the token would cross the network unencrypted; use https, or an SSH tunnel to 127.0.0.1");
    }
    Ok(url.as_str().trim_end_matches('/').to_owned())
}

fn token() -> Result<String, String> {
    let token = match (controller::var("REFLOAT_TOKEN"), controller::var("REFLOAT_TOKEN_FILE")) {
        (Some(token), _) => token,
        (None, Some(file)) => {
            text::read(Path::new(&file)).map_err(|error| format!("cannot read REFLOAT_TOKEN_FILE: {error}"))?
        }
        (None, None) => return Err(format!("the server needs a token; {NO_TOKEN}")),
    };
    let token = token.trim();
    if token.is_empty() || !token.bytes().all(|byte| byte.is_ascii_graphic()) {
        return Err("invalid token: expected one word, as `refloat serve token` prints it".to_owned());
    }
    Ok(token.to_owned())
}

#[cfg(test)]
mod tests {
    use super::address;

    #[test]
    fn plain_http_is_only_for_loopback() {
        for good in ["http://127.0.0.1:7380", "http://[::1]:1", "http://localhost", "https://a.example/refloat"] {
            assert_eq!(address(&format!("{good}/")).as_deref(), Ok(good));
        }
        for open in ["http://a.example", "http://192.0.2.1", "http://localhost.example", "http://127.0.0.1.example"] {
            assert!(address(open).is_err_and(|why| why.contains("unencrypted")), "{open}");
        }
        for wrong in ["a.example:7380", "ftp://localhost", "https://me:secret@a.example", "https://a.example/?key=1"] {
            assert!(address(wrong).is_err_and(|why| why.contains("invalid")), "{wrong}");
        }
    }
}
