//! The results and errors of probes, and the output handling that all kinds share.

use crate::fleet::NoLink;
use crate::words::{known, quote, refusal, visible};
use crate::{OutputText, StepLogin};
use refloat_base::reason::{Reason, ReasonCode};
use refloat_template::{EvalError, Plain, Scope, Text, UnknownReason, Value, without_newline};
use refloat_transport::{CommandAnswer, HostReader, LinkError};

use super::model::Probe;
use super::parse::{ParseError, ParseFormat};

/// Begins a hint on how to write a probe.
pub const FOR_AUTHOR: &str = "if that is an answer";

/// A probe with its host, login and scope.
#[derive(Clone, Copy)]
pub(super) struct Asking<'a> {
    pub probe: &'a Probe,
    pub look: &'a dyn HostReader,
    pub login: &'a StepLogin,
    pub scope: &'a dyn Scope,
}

/// The result of a probe.
#[derive(Clone, Debug)]
pub struct ProbeResult {
    /// The fields of `result`.
    pub result: Value,
    /// Whether the probe succeeded by its own rule (exit 0, 2xx, exists, …), regardless of `optional`.
    pub success: bool,
    /// The observation, for people.
    pub seen: String,
    /// Set if the result does not answer the question, such as an error page.
    pub lack: Option<NoAnswerReason>,
    /// Whether it is the content of a file that others may not read, so that no evidence shows its values.
    pub is_private: bool,
}

impl ProbeResult {
    /// A summary without any output of the host, such as "status 403".
    pub fn brief(&self) -> Option<String> {
        let Value::Map(fields) = &self.result else { return None };
        ["status", "exit"].into_iter().find_map(|name| match fields.get(name)? {
            Value::Int(number) => Some(format!("{name} {number}")),
            _ => None,
        })
    }

    /// Converts an unsuccessful result to an error.
    pub fn into_error(self, lack: NoAnswerReason) -> ProbeError {
        ProbeError::Failed { lack, brief: self.brief(), seen: self.seen }
    }
}

/// The reason why a probe has no answer.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum NoAnswerReason {
    /// The host answered that the subject does not exist.
    Absent,
    /// The probe could not be asked.
    Unasked,
}

#[derive(Debug, thiserror::Error)]
pub enum ProbeError {
    /// The subject does not exist: no such file, or a live host refuses the connection.
    #[error("{0}")]
    Absent(String),
    /// The probe could not be asked: no permission, a timeout, or output that does not parse.
    #[error("{0}")]
    Unasked(String),
    /// Either of the above, with a `brief` summary that has no output of the host.
    #[error("{seen}")]
    Failed { lack: NoAnswerReason, seen: String, brief: Option<String> },
    /// Nothing listens on the port of an HTTP request.
    #[error("{seen}")]
    Closed { seen: String, brief: String },
    /// A template of the probe failed to render.
    #[error(transparent)]
    Text(#[from] EvalError),
    #[error(transparent)]
    NoLink(#[from] NoLink),
    #[error(transparent)]
    Link(#[from] LinkError),
}

impl ProbeError {
    /// `None` if the request never reached the host.
    pub fn lack(&self) -> Option<NoAnswerReason> {
        match self {
            Self::Absent(_) | Self::Closed { .. } => Some(NoAnswerReason::Absent),
            Self::Unasked(_) => Some(NoAnswerReason::Unasked),
            Self::Failed { lack, .. } => Some(*lack),
            Self::Text(_) | Self::NoLink(_) | Self::Link(_) => None,
        }
    }

    /// A summary that a sensitive step may show.
    pub fn brief(&self) -> String {
        match self {
            Self::Failed { brief: Some(brief), .. } | Self::Closed { brief, .. } => brief.clone(),
            Self::Absent(_) | Self::Failed { lack: NoAnswerReason::Absent, .. } => "not found".to_owned(),
            Self::Unasked(_) | Self::Failed { lack: NoAnswerReason::Unasked, .. } => "no usable answer".to_owned(),
            Self::Text(_) => "cannot be rendered".to_owned(),
            Self::NoLink(_) | Self::Link(_) => self.to_string(),
        }
    }

    /// The step that must run before the probe can be asked.
    pub fn waits_for(&self) -> Option<&std::sync::Arc<str>> {
        match self {
            Self::Text(error) => error.waits_for(),
            _ => None,
        }
    }

    pub fn reason(&self) -> Reason<String> {
        let code = match self {
            Self::Absent(_) | Self::Closed { .. } | Self::Failed { lack: NoAnswerReason::Absent, .. } => {
                ReasonCode::ProbeFailed
            }
            Self::Unasked(_) | Self::Failed { lack: NoAnswerReason::Unasked, .. } => ReasonCode::ProbeUnknown,
            Self::Text(_) => ReasonCode::BadExpression,
            Self::NoLink(_) => ReasonCode::Unreachable,
            Self::Link(error) => return error.reason(),
        };
        Reason::new(code, self.to_string())
    }

    /// The code of the link's failure, if that is the error.
    pub fn link_code(&self) -> Option<ReasonCode> {
        if self.is_of_the_link() { self.reason().code } else { None }
    }

    /// Whether the link is missing or has failed.
    pub fn is_of_the_link(&self) -> bool {
        matches!(self, Self::NoLink(_) | Self::Link(_))
    }
}

/// The size limit of a probe's output, for messages.
const LIMIT: &str = "16 MiB";

/// Applies the probe's `matches` and `parse` to the output.
pub(super) fn understood(
    probe: &Probe,
    output: &OutputText<'_>,
    cut: bool,
    scope: &dyn Scope,
) -> Result<Value, ProbeError> {
    let text = output.text();
    // a missing match may be in the lost part
    let is_partial = cut || !output.is_text();
    if let Some(pattern) = &probe.matches {
        let pattern = pattern.render(scope).and_then(known)?;
        let regex =
            refloat_template::pattern(&pattern).map_err(|why| ProbeError::Unasked(format!("`matches`: {why}")))?;
        // let `$` also match before the final newline
        if !regex.is_match(text) && !regex.is_match(without_newline(text)) {
            let why = format!("`{}` does not match /{pattern}/", quote(text));
            return Err(if is_partial { ProbeError::Unasked(why) } else { ProbeError::Absent(why) });
        }
    }
    if cut {
        return Ok(whole(output, cut));
    }
    let parse = probe.parse.as_ref().unwrap_or(&ParseFormat::Text);
    parse.read(output).map_err(|why| match why {
        // empty output, or no match, means absent
        _ if text.trim().is_empty() => ProbeError::Absent(why.to_string()),
        ParseError::NoMatch { .. } if !is_partial => ProbeError::Absent(why.to_string()),
        _ => ProbeError::Unasked(why.to_string()),
    })
}

/// The output as a value; unknown if its middle was cut.
pub(super) fn whole(output: &OutputText<'_>, cut: bool) -> Value {
    if !cut {
        return output.value();
    }
    Value::Unknown(UnknownReason::Cut {
        reason: format!("the output is longer than {LIMIT}").into(),
        left: output.text().into(),
    })
}

/// The exit code of a script whose subject does not exist.
pub(super) const NONE: i32 = 3;

/// `none PATH` succeeds if nothing exists at the path. It exits the script if an ancestor cannot be searched, since the
/// answer is then unknown.
pub(super) const NONE_AT: &str = r#"
none() {
  if [ -e "$1" ] || [ -L "$1" ]; then return 1; fi
  d=$1
  while [ ! -e "$d" ] && [ "$d" != / ]; do d=$(dirname -- "$d"); done
  if [ -d "$d" ] && [ ! -x "$d" ]; then echo "$1: permission denied in $d" >&2; exit 1; fi
}
"#;

/// Runs a built-in script on a path or name. Returns the rendered argument and the answer.
pub(super) async fn about(
    text: &Text<Plain>,
    fits: fn(String) -> Result<String, EvalError>,
    (call, script): (&'static str, &str),
    Asking { probe, look, login, scope }: Asking<'_>,
) -> Result<(String, CommandAnswer), ProbeError> {
    let word = text.render(scope).and_then(visible).and_then(fits)?;
    let script = crate::wildcards::refusing_matches(text, &word, 1) + script;
    let answer = login.script(look, probe.timeout, (call, &script), &[&word]).await?;
    match answer.exit {
        0 => Ok((word, answer)),
        NONE => Err(ProbeError::Absent(refusal(&answer, &word))),
        _ => Err(ProbeError::Unasked(refusal(&answer, &word))),
    }
}
