//! Probes: the one vocabulary of read-only questions, used by `gather`, guards, `wait`, `done_when` and `verify`. A probe
//! is one kind of question with common options; each kind is one file.
//!
//! A probe is answered, answered that there is none ([`ProbeError::Absent`]), or could not be asked
//! ([`ProbeError::Unasked`]). `optional` makes null of the second. The third is never an answer: its value is unknown, and
//! has the reason with it.

mod answer;
mod command;
mod describe;
mod disk;
mod http;
mod model;
mod parse;
mod path;
mod port;
mod process;
mod read;
mod service;
mod valid;

pub use answer::{Found, Lack, ProbeError};
pub(in crate::action) use model::{CommandFields, Fields, KINDS, RequestFields};
pub use model::{PROBE_KEYS, Probe, ProbeKind};
pub(in crate::action) use parse::WORDS as PARSE_WORDS;
pub use parse::{Parse, ParseError};
pub(in crate::action) use valid::{decode_port, port as valid_port};

use crate::action::simulated::Simulated;
use crate::template::{EvalError, Expr, Scope, Value};
use crate::transport::HostReader;

use super::Login;

impl Probe {
    /// Asks on `link`, as `login`. `readers` are the expressions that will read the result. Without an answer, `optional`
    /// gives fields instead of an error: null where there is none, unknown where it could not be asked. A link that failed
    /// is none of the host's answers and stays an error.
    pub async fn ask(
        &self,
        look: &dyn HostReader,
        login: &Login,
        scope: &dyn Scope,
        readers: &[Expr],
    ) -> Result<Found, ProbeError> {
        let asking = answer::Asking { probe: self, look, login, scope };
        let found = match &self.kind {
            ProbeKind::Command(command) => command::ask(command, asking).await,
            ProbeKind::Read(path) => read::ask(path, asking).await,
            ProbeKind::Path(path) => path::ask(path, asking).await,
            ProbeKind::Http(request) => http::ask(request, asking).await,
            ProbeKind::Port(address) => port::ask(address, asking).await,
            ProbeKind::Service(name) => service::ask(name, asking).await,
            ProbeKind::Process(name) => process::ask(name, asking).await,
            ProbeKind::Disk(path) => disk::ask(path, asking).await,
        };
        let judged = || readers.iter().any(|reader| self.kind.judges(reader));
        let error = match found {
            Ok(mut found @ Found { lack: Some(lack), .. }) if !judged() => {
                // whoever reads the body may be looking for what an error page says
                found.seen.extend(http::status_hint(&found).filter(|_| !readers.is_empty()));
                found.into_error(lack)
            }
            Ok(found) => return Ok(Found { lack: None, ..found }),
            Err(error) => error,
        };
        let Some(lack) = error.lack().filter(|_| self.optional) else { return Err(error) };
        let value = match lack {
            Lack::Absent => Value::Null,
            Lack::Unasked => Value::unasked(error.to_string()),
        };
        Ok(Found { result: self.kind.all(&value), success: false, seen: error.to_string(), lack: Some(lack) })
    }

    /// Why no guard may hold by what was found. None where the author has allowed for failures.
    pub fn doubt(&self, found: &Found, readers: &[Expr]) -> Option<String> {
        let ProbeKind::Command(command) = &self.kind else { return None };
        let judged = readers.iter().any(|reader| self.kind.judges(reader));
        command::doubt(command, found).filter(|_| !judged && !self.optional)
    }

    /// Whether a command that is to print JSON, as the clients of services do, failed and printed none, and no reader
    /// judges how it failed.
    pub fn is_unanswered(&self, found: &Found, readers: &[Expr]) -> bool {
        let empty = matches!(&found.result, Value::Map(fields) if fields.get("value") == Some(&Value::Null));
        let query = matches!((&self.kind, &self.parse), (ProbeKind::Command(_), Some(Parse::Json)));
        query && !found.success && empty && !readers.iter().any(|reader| self.kind.judges(reader))
    }

    /// Whether what was found counts as an answer.
    pub fn accepts(&self, found: &Found) -> bool {
        found.success || self.optional && found.lack != Some(Lack::Unasked)
    }

    /// Whether `gather` keeps what was found. A `value` that reads the status or the exit code wants any of them, unless
    /// the author has listed the good ones.
    pub fn keeps(&self, found: &Found) -> bool {
        let wants_any = self.ok.status.is_empty()
            && self.ok.codes.is_empty()
            && self.value.as_ref().is_some_and(|value| model::reads(value, &["status", "exit"]));
        found.success || self.optional || wants_any
    }

    /// The value that `gather` keeps: `value:` if written, else the kind's own main field. Where an optional probe got
    /// no good answer, an expression that has no value of it is null: it was written for good answers.
    pub fn value(&self, found: &Found, scope: &dyn Scope) -> Result<Value, EvalError> {
        match &self.value {
            Some(expression) => match expression.eval(scope) {
                Err(_) if self.optional && !found.success && found.lack != Some(Lack::Unasked) => Ok(Value::Null),
                value => value,
            },
            None => Ok(match (self.kind.main_field(), &found.result) {
                (None, whole) => whole.clone(),
                (Some(field), Value::Map(fields)) => fields.get(field).cloned().unwrap_or(Value::Null),
                (Some(_), _) => Value::Null,
            }),
        }
    }
}

/// The scripts of probes; that of `service` is the action's as well.
pub(super) const SIMULATED: Simulated =
    &[("disk", disk::simulated), ("path", path::simulated), ("process", process::simulated), ("read", read::simulated)];
