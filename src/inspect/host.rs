//! The questions that a product asks a host. A real host, a simulated one and a recording answer them alike.

use std::fmt;
use std::net::IpAddr;
use std::time::Duration;

use serde::de::DeserializeOwned;
use serde::{Deserialize, Serialize};
use serde_json::{Value as Json, json};

use crate::fact::Fact;
use crate::settings::{DeclaredSettings, SettingSources};
use refloat_base::BoxFuture;
use refloat_base::service::ServiceDescriptions;
use refloat_facts::settings::FoundSettings;

/// Answers the questions to one host.
pub trait Asker: Sync {
    fn ask<'a>(&'a self, question: &'a HostQuestion<'a>, manner: &'a RequestOptions)
    -> BoxFuture<'a, HostAnswer<Json>>;
}

pub enum HostQuestion<'a> {
    /// A probe as a runbook writes it, without templates. The answer is its `result`.
    Probe(Json),
    /// The answer is a [`ScriptOutput`].
    Script(ReadOnlyScript, &'a [&'a str]),
    /// A program with its arguments. The answer is a [`ScriptOutput`].
    Program(&'a [&'a str]),
    /// The answer is a [`HttpAnswer`].
    Http(HttpQuestion<'a>),
}

/// A read-only script for `sh -e`. A test describes it as the command `NAME ARGUMENTS`.
#[derive(Clone, Copy)]
pub struct ReadOnlyScript {
    pub name: &'static str,
    pub text: &'static str,
}

/// A request that only reads.
#[derive(Clone, Default)]
pub struct HttpQuestion<'a> {
    /// The product whose variables locate the API. Without one, `path` is a URL.
    pub api: Option<&'a str>,
    pub path: &'a str,
    pub headers: Vec<(String, String)>,
    /// With a body, the method is POST.
    pub body: Option<String>,
    pub ca: Option<String>,
    pub cert: Option<String>,
    pub key: Option<String>,
    pub unverified: bool,
    /// The keys of a JSON body to keep; all if empty. The others are never recorded.
    pub keep: &'a [&'a str],
}

/// The name of a question in the evidence. It has no secret.
impl fmt::Display for HostQuestion<'_> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Probe(probe) if let Some(all) = probe.get("settings") => {
                let first = ["keys", "secrets", "paths"].iter().find_map(|kind| all[kind].as_object()?.keys().next());
                let next = if all["next_start"] == true { " at the next start" } else { "" };
                write!(f, "settings {}{next}: {}, …", all["program"], first.map_or("", String::as_str))
            }
            Self::Probe(probe) => write!(f, "{probe}"),
            Self::Script(script, args) => write!(f, "{}", [&[script.name], *args].concat().join(" ")),
            Self::Program(words) => write!(f, "{}", words.join(" ")),
            Self::Http(request) => write!(f, "http {}", request.path),
        }
    }
}

/// The user, variables and time limit of a question.
#[derive(Clone)]
pub struct RequestOptions {
    /// `None` for the user of the step.
    pub user: Option<String>,
    /// Variables are never recorded, so they may hold secrets.
    pub env: Vec<(String, String)>,
    pub timeout: Duration,
    /// Whether the answer must not be recorded.
    pub secret: bool,
}

pub type HostAnswer<T> = Result<T, NoAnswer>;

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, thiserror::Error)]
#[serde(rename_all = "snake_case")]
pub enum NoAnswer {
    /// The host says that there is no such file, or refuses the connection.
    #[error("{0}")]
    Absent(String),
    /// Nothing follows from it.
    #[error("{0}")]
    Unknown(String),
}

impl From<serde_json::Error> for NoAnswer {
    fn from(error: serde_json::Error) -> Self {
        Self::Unknown(format!("the answer has another format: {error}"))
    }
}

#[derive(Clone, Debug, Default, Deserialize)]
pub struct ScriptOutput {
    pub exit: i32,
    pub stdout: String,
    pub stderr: String,
}

impl ScriptOutput {
    /// The trimmed output of a command that succeeded.
    pub fn text(self) -> HostAnswer<String> {
        match self.exit {
            0 => Ok(self.stdout.trim().to_owned()),
            exit => Err(NoAnswer::Unknown(format!("exit {exit}: {}", self.stderr.trim()))),
        }
    }

    pub fn json<T: DeserializeOwned>(self) -> HostAnswer<T> {
        Ok(typed(serde_json::from_str(&self.text()?)?)?)
    }
}

#[derive(Clone, Debug, Default, Deserialize)]
pub struct HttpAnswer {
    pub status: u16,
    pub body: String,
}

impl HttpAnswer {
    /// The body of a request that succeeded.
    pub fn json<T: DeserializeOwned>(self) -> HostAnswer<T> {
        match self.status {
            200..=299 => self.body(),
            status => Err(NoAnswer::Unknown(format!("status {status}: {}", self.body.trim()))),
        }
    }

    /// The body, whatever the status is.
    pub fn body<T: DeserializeOwned>(&self) -> HostAnswer<T> {
        Ok(typed(serde_json::from_str(&self.body)?)?)
    }
}

/// The result of the probe `path`.
#[derive(Clone, Debug, Default, Deserialize)]
#[serde(default)]
pub struct PathInfo {
    pub exists: bool,
    pub kind: String,
    pub size_bytes: u64,
    pub mode: String,
    pub owner: String,
    pub group: String,
    pub age_seconds: i64,
}

/// The result of the probe `service`.
#[derive(Clone, Debug, Default, Deserialize)]
#[serde(default)]
pub struct ServiceInfo {
    pub state: ServiceActivity,
    pub enabled: Option<bool>,
    pub pid: Option<u32>,
}

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum ServiceActivity {
    Running,
    Absent,
    /// Any other state, or an unknown one.
    #[default]
    #[serde(other)]
    Other,
}

/// Decodes JSON in which null stands for a missing key.
pub fn typed<T: DeserializeOwned>(mut json: Json) -> Result<T, serde_json::Error> {
    each_value(&mut json, &|json| {
        json.as_object_mut().into_iter().for_each(|map| map.retain(|_, value| !value.is_null()));
    });
    serde_json::from_value(json)
}

fn each_value(json: &mut Json, change: &dyn Fn(&mut Json)) {
    change(json);
    match json {
        Json::Array(list) => list.iter_mut().for_each(|item| each_value(item, change)),
        Json::Object(map) => map.values_mut().for_each(|item| each_value(item, change)),
        _ => {}
    }
}

/// A host of the inventory. Each answer of one that cannot be reached is unknown.
#[derive(Clone)]
pub struct InspectedHost<'a> {
    pub name: &'a str,
    /// Its address in the inventory.
    pub address: &'a str,
    /// The names, addresses and IDs of the var `known_as`. They may be out of date.
    pub known_as: Vec<String>,
    /// The services that the inventory describes. They may be out of date too.
    pub services: ServiceDescriptions,
    /// The host name that the SSH settings give to a silent host, and then its IP addresses.
    pub destination: Vec<String>,
    asker: Option<&'a dyn Asker>,
    manner: RequestOptions,
}

impl<'a> InspectedHost<'a> {
    pub fn new(name: &'a str, address: &'a str, asker: Option<&'a dyn Asker>) -> Self {
        let manner = RequestOptions { user: None, env: Vec::new(), timeout: Duration::from_mins(1), secret: false };
        Self {
            name,
            address,
            known_as: Vec::new(),
            services: ServiceDescriptions::new(),
            destination: Vec::new(),
            asker,
            manner,
        }
    }

    /// Its address for other hosts, also if only the SSH settings know its name.
    pub fn ssh_address(&self) -> &str {
        if self.address.parse::<IpAddr>().is_err() {
            self.destination.first().map_or(self.address, |name| name)
        } else {
            self.address
        }
    }

    /// Whether a name, a bare address or an ID is its own.
    pub fn is_called(&self, text: &str) -> bool {
        let more = self.destination.iter().chain(&self.known_as).map(String::as_str);
        more.chain([self.name, self.address]).any(|own| own.eq_ignore_ascii_case(text))
    }

    pub fn is_up(&self) -> bool {
        self.asker.is_some()
    }

    fn changed(&self, change: impl FnOnce(&mut RequestOptions)) -> Self {
        let mut host = self.clone();
        change(&mut host.manner);
        host
    }

    /// Adds the variables that have a value. The last of a name counts.
    pub fn with_env(&self, env: &[(&str, Option<&str>)]) -> Self {
        let env = env.iter().filter_map(|(name, value)| Some(((*name).to_owned(), (*value)?.to_owned())));
        self.changed(|manner| manner.env.extend(env))
    }

    pub fn as_user(&self, user: &str) -> Self {
        self.changed(|manner| manner.user = Some(user.to_owned()))
    }

    /// Sets the time limit of each question, which is a minute by default.
    pub fn within(&self, seconds: u64) -> Self {
        self.changed(|manner| manner.timeout = Duration::from_secs(seconds))
    }

    /// Keeps the answers out of the evidence.
    pub fn secretly(&self) -> Self {
        self.changed(|manner| manner.secret = true)
    }

    async fn ask<T: DeserializeOwned>(&self, question: HostQuestion<'_>) -> HostAnswer<T> {
        let asker = self.asker.ok_or_else(|| NoAnswer::Unknown(format!("{} cannot be reached", self.name)))?;
        Ok(typed(asker.ask(&question, &self.manner).await?)?)
    }

    /// Asks a probe, such as `json!({ "disk": path })`. Keys that are null count as missing.
    async fn probe<T: DeserializeOwned>(&self, probe: Json) -> HostAnswer<T> {
        self.ask(HostQuestion::Probe(typed(probe)?)).await
    }

    /// Asks a probe whose result has the field `error`, and puts there why an answer is missing or cannot be decoded.
    async fn probe_or_error<T: DeserializeOwned + Default>(&self, probe: Json) -> T {
        self.probe(probe).await.unwrap_or_else(|why| typed(json!({ "error": why.to_string() })).unwrap_or_default())
    }

    /// Reads a fact. Without an answer, it has an `error`.
    pub async fn fact<F: Fact>(&self, fact: F) -> F::Result {
        self.probe_or_error(json!({ F::PROBE: fact })).await
    }

    /// The room on the disk of a folder.
    pub async fn free_bytes(&self, folder: &str) -> HostAnswer<u64> {
        Ok(typed(self.probe::<Json>(json!({ "disk": folder })).await?["free_bytes"].take())?)
    }

    /// The IDs of the processes of this name.
    pub async fn pids(&self, name: &str) -> HostAnswer<Vec<u32>> {
        Ok(typed(self.probe::<Json>(json!({ "process": name })).await?["pids"].take())?)
    }

    pub async fn settings<T: DeclaredSettings>(&self, sources: &SettingSources) -> (FoundSettings, T) {
        let mut sources = json!(sources);
        T::add_to(&mut sources);
        let mut settings: FoundSettings = self.probe_or_error(json!({ "settings": sources })).await;
        let mut values = Json::Object(std::mem::take(&mut settings.values));
        // a test may describe a number without quotes
        each_value(&mut values, &|value| {
            *value = if value.is_number() { value.to_string().into() } else { value.take() }
        });
        let values = typed(values).inspect_err(|_| settings.error = Some("a setting has another type".to_owned()));
        (settings, values.unwrap_or_default())
    }

    /// The trimmed text of a file.
    pub async fn read(&self, path: &str) -> HostAnswer<String> {
        let mut found: Json = self.probe(json!({ "read": path })).await?;
        Ok(typed::<String>(found["value"].take())?.trim().to_owned())
    }

    pub async fn path(&self, path: &str) -> HostAnswer<PathInfo> {
        self.probe(json!({ "path": path })).await
    }

    pub async fn service(&self, name: &str) -> HostAnswer<ServiceInfo> {
        self.probe(json!({ "service": name })).await
    }

    pub async fn script(&self, script: ReadOnlyScript, args: &[&str]) -> HostAnswer<ScriptOutput> {
        self.ask(HostQuestion::Script(script, args)).await
    }

    pub async fn program(&self, words: &[&str]) -> HostAnswer<ScriptOutput> {
        self.ask(HostQuestion::Program(words)).await
    }

    pub async fn http(&self, request: HttpQuestion<'_>) -> HostAnswer<HttpAnswer> {
        self.ask(HostQuestion::Http(request)).await
    }

    /// Gets a path of a product's API.
    pub async fn get(&self, api: &str, path: &str) -> HostAnswer<HttpAnswer> {
        self.http(HttpQuestion { api: Some(api), path, ..HttpQuestion::default() }).await
    }
}

/// Awaits a question only if it is wanted.
pub async fn ask_if<T>(wanted: bool, question: impl Future<Output = T>) -> Option<T> {
    if wanted { Some(question.await) } else { None }
}
