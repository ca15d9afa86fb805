//! Probes: the read-only questions of `gather`, `look`, guards, `wait`, `done_when` and `verify`. All kinds share the same
//! options, and each kind has one file.
//!
//! A probe gets an answer, finds its subject absent ([`ProbeError::Absent`]), or cannot be asked
//! ([`ProbeError::Unasked`]). `optional` turns the second case into null. The third is never an answer: its value is
//! unknown, and carries the reason.

mod answer;
mod command;
mod describe;
mod disk;
pub mod fact;
mod heard;
mod http;
mod model;
mod pairs;
mod parse;
mod path;
mod port;
mod process;
mod read;
mod readers;
mod service;
mod table;
mod valid;

pub use answer::{FOR_AUTHOR, NoAnswerReason, ProbeError, ProbeResult};
pub use heard::RawProbeAnswer;
pub(crate) use model::{CommandFields, KINDS, ProbeFields, RequestFields};
pub use model::{PROBE_KEYS, Probe, ProbeKind};
pub(crate) use parse::WORDS as PARSE_WORDS;
pub use parse::{ParseError, ParseFormat};
pub use read::{PRIVATE, reports_private};
pub use readers::ResultReaders;
pub(crate) use valid::{decode_port, port as valid_port};

use crate::simulated::ScriptSimulations;
use refloat_template::{EvalError, Expr, Scope, Value};
use refloat_transport::HostReader;

use super::StepLogin;

impl Probe {
    /// Asks the host as `login`. Without an answer, `optional` gives fields instead of an error: null if the subject is
    /// absent, unknown if it could not be asked. A failed link is always an error.
    pub async fn ask(
        &self,
        look: &dyn HostReader,
        login: &StepLogin,
        scope: &dyn Scope,
        readers: ResultReaders<'_>,
    ) -> Result<ProbeResult, ProbeError> {
        self.listen(look, login, scope, readers, &mut None).await
    }

    /// Like [`Self::ask`], and leaves the raw answer in `heard`, if there is one.
    pub async fn listen(
        &self,
        look: &dyn HostReader,
        login: &StepLogin,
        scope: &dyn Scope,
        readers: ResultReaders<'_>,
        heard: &mut Option<RawProbeAnswer>,
    ) -> Result<ProbeResult, ProbeError> {
        let asking = answer::Asking { probe: self, look, login, scope };
        let found = match &self.kind {
            ProbeKind::Command(command) => command::ask(command, asking, heard).await,
            ProbeKind::Read(path) => read::ask(path, asking).await,
            ProbeKind::Path(path) => path::ask(path, readers.want("sha256"), asking).await,
            ProbeKind::Http(request) => http::ask(request, asking, heard).await,
            ProbeKind::Port(address) => port::ask(address, asking).await,
            ProbeKind::Service(name) => service::ask(name, asking).await,
            ProbeKind::Process(name) => process::ask(name, asking).await,
            ProbeKind::Disk(path) => disk::ask(path, asking).await,
            ProbeKind::Fact(fact) => Box::pin(fact::ask(fact, asking)).await,
        };
        let readers = readers.expressions();
        let judged = || readers.iter().any(|reader| self.kind.judges(reader));
        let error = match found {
            Ok(mut found @ ProbeResult { lack: Some(lack), .. }) if !judged() => {
                // the readers may want the body of an error page
                if !readers.is_empty() {
                    found.seen.extend(http::status_hint(&found));
                }
                found.into_error(lack)
            }
            Ok(found) => return Ok(ProbeResult { lack: None, ..found }),
            Err(error) => error,
        };
        if !self.optional {
            return Err(error);
        }
        let Some(lack) = error.lack() else { return Err(error) };
        let value = match lack {
            NoAnswerReason::Absent => Value::Null,
            NoAnswerReason::Unasked => Value::unasked(error.to_string()),
        };
        let result = self.kind.all(&value);
        Ok(ProbeResult { result, success: false, seen: error.to_string(), lack: Some(lack), is_private: false })
    }

    /// The reason why no guard may hold on this result; `None` if the author has allowed for failures.
    pub fn doubt(&self, found: &ProbeResult, readers: &[Expr]) -> Option<String> {
        let ProbeKind::Command(command) = &self.kind else { return None };
        let judged = readers.iter().any(|reader| self.kind.judges(reader));
        if judged || self.optional {
            return command::failure_before_test(found);
        }
        command::doubt(command, found).or_else(|| command::failure_before_test(found))
    }

    /// The reason to distrust an entry of a look that has exited with 0. Its pipes hide exit codes, so their errors count.
    pub fn hidden_failure(&self, found: &ProbeResult) -> Option<String> {
        let ProbeKind::Command(command) = &self.kind else { return None };
        let is_judged = self.value.iter().any(|reader| self.kind.judges(reader));
        if !self.in_look || !found.success || is_judged {
            return None;
        }
        command::doubt(command, found).or_else(|| command::error_in_pipe(command, found))
    }

    /// Whether a command that should print JSON, such as the client of a service, failed and printed none, and no
    /// reader checks how it failed.
    pub fn is_unanswered(&self, found: &ProbeResult, readers: &[Expr]) -> bool {
        let empty = matches!(&found.result, Value::Map(fields) if fields.get("value") == Some(&Value::Null));
        let query = matches!((&self.kind, &self.parse), (ProbeKind::Command(_), Some(ParseFormat::Json)));
        query && !found.success && empty && !readers.iter().any(|reader| self.kind.judges(reader))
    }

    /// Whether it fails if its command does: nothing reads the exit code, and no code but 0 is an answer.
    pub fn must_succeed(&self, readers: &[Expr]) -> bool {
        !self.optional
            && self.ok.codes.is_empty()
            && !readers.iter().chain(&self.value).any(|one| self.kind.judges(one))
    }

    /// Whether the result counts as an answer.
    pub fn accepts(&self, found: &ProbeResult) -> bool {
        found.success || self.optional && found.lack != Some(NoAnswerReason::Unasked)
    }

    /// The readers of a result that `gather` keeps.
    pub fn gathered(&self) -> ResultReaders<'_> {
        if self.value.is_some() { ResultReaders::Only(self.value.as_slice()) } else { ResultReaders::Any }
    }

    /// Whether `gather` keeps the result. A `value` that reads the status or exit code accepts any, unless `ok_status`
    /// or `ok_codes` is set. To a look, a stopped service or a closed port is an answer.
    pub fn keeps(&self, found: &ProbeResult) -> bool {
        let wants_any = self.ok.status.is_empty()
            && self.ok.codes.is_empty()
            && self.value.as_ref().is_some_and(|value| model::reads(value, &["status", "exit"]));
        let describes = self.in_look && self.kind.main_field().is_none();
        found.success || wants_any || describes || self.keeps_unknown()
    }

    /// Whether `gather` keeps a value with unknown parts. A fact has its `error` for that.
    fn keeps_unknown(&self) -> bool {
        self.optional || matches!(self.kind, ProbeKind::Fact(_))
    }

    /// Why `gather` cannot keep a value. A table is kept with its unknown cells, since its other cells are right.
    pub fn unfit<'v>(&self, value: &'v Value) -> Option<&'v str> {
        let has_cells = matches!((&self.parse, value), (Some(ParseFormat::Table), Value::List(_) | Value::Map(_)));
        if self.keeps_unknown() || self.in_look || has_cells {
            return None;
        }
        value.gap()?.reason().map(AsRef::as_ref)
    }

    /// The value that `gather` keeps: `value` if set, else the kind's main field. If an optional probe did not succeed,
    /// an error in the expression gives null, since the expression was written for a successful result.
    pub fn value(&self, found: &ProbeResult, scope: &dyn Scope) -> Result<Value, EvalError> {
        match &self.value {
            Some(expression) => match expression.eval(scope) {
                Err(_) if self.optional && !found.success && found.lack != Some(NoAnswerReason::Unasked) => {
                    Ok(Value::Null)
                }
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

/// Simulations of the probe scripts. The `service` probe shares that of the action.
pub(super) const SIMULATED: ScriptSimulations =
    &[("disk", disk::simulated), ("path", path::simulated), ("process", process::simulated), ("read", read::simulated)];
