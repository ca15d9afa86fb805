//! What a probe gives, and what its kinds have in common: how a text of the host is understood, and when there is none.

use crate::action::fleet::NoLink;
use crate::action::words::{clip, known, refusal, visible};
use crate::action::{Login, Output};
use crate::base::reason::{Code, Reason};
use crate::template::{EvalError, Plain, Scope, Text, UnknownReason, Value, without_newline};
use crate::transport::{Answer, HostReader, LinkError};

use super::model::Probe;
use super::parse::{Parse, ParseError};

/// A probe with the host that it asks, and the names that its texts can read.
#[derive(Clone, Copy)]
pub(super) struct Asking<'a> {
    pub probe: &'a Probe,
    pub look: &'a dyn HostReader,
    pub login: &'a Login,
    pub scope: &'a dyn Scope,
}

/// What a probe gave.
#[derive(Clone, Debug)]
pub struct Found {
    /// The fields of `result`.
    pub result: Value,
    /// Whether the probe succeeded by its own rule (exit 0, 2xx, exists, …), `optional` or not.
    pub success: bool,
    /// What was seen, for people.
    pub seen: String,
    /// Why this is no answer to what was asked; of an error page, say.
    pub lack: Option<Lack>,
}

impl Found {
    /// How it went, without a word of what the host said: "status 403".
    pub fn brief(&self) -> Option<String> {
        let Value::Map(fields) = &self.result else { return None };
        ["status", "exit"].into_iter().find_map(|name| match fields.get(name)? {
            Value::Int(number) => Some(format!("{name} {number}")),
            _ => None,
        })
    }

    /// The error of a probe that gave this, and did not succeed.
    pub fn into_error(self, lack: Lack) -> ProbeError {
        ProbeError::Failed { lack, brief: self.brief(), seen: self.seen }
    }
}

/// Why a probe has no answer to what was asked.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Lack {
    /// There is none, as was answered.
    Absent,
    /// It could not be asked.
    Unasked,
}

/// Why a probe gave nothing.
#[derive(Debug, thiserror::Error)]
pub enum ProbeError {
    /// It was answered that there is none: no such file, a connection that a live machine refuses.
    #[error("{0}")]
    Absent(String),
    /// It could not be asked: no permission, no answer in time, an answer that cannot be parsed.
    #[error("{0}")]
    Unasked(String),
    /// One of these two, and `brief` says why without a word of what the host said.
    #[error("{seen}")]
    Failed { lack: Lack, seen: String, brief: Option<String> },
    /// Its own text could not be rendered.
    #[error(transparent)]
    Text(#[from] EvalError),
    #[error(transparent)]
    NoLink(#[from] NoLink),
    /// The link to the host failed.
    #[error(transparent)]
    Link(#[from] LinkError),
}

impl ProbeError {
    /// Why there is no answer; `None`: the question never came to the host.
    pub fn lack(&self) -> Option<Lack> {
        match self {
            Self::Absent(_) => Some(Lack::Absent),
            Self::Unasked(_) => Some(Lack::Unasked),
            Self::Failed { lack, .. } => Some(*lack),
            Self::Text(_) | Self::NoLink(_) | Self::Link(_) => None,
        }
    }

    /// What a sensitive step may tell of it.
    pub fn brief(&self) -> String {
        match self {
            Self::Failed { brief: Some(brief), .. } => brief.clone(),
            Self::Absent(_) | Self::Failed { lack: Lack::Absent, .. } => "not found".to_owned(),
            Self::Unasked(_) | Self::Failed { lack: Lack::Unasked, .. } => "no usable answer".to_owned(),
            Self::Text(_) => "cannot be rendered".to_owned(),
            Self::NoLink(_) | Self::Link(_) => self.to_string(),
        }
    }

    /// The step before which it cannot be asked.
    pub fn waits_for(&self) -> Option<&std::sync::Arc<str>> {
        match self {
            Self::Text(error) => error.waits_for(),
            _ => None,
        }
    }

    pub fn reason(&self) -> Reason<String> {
        let code = match self {
            Self::Absent(_) | Self::Failed { lack: Lack::Absent, .. } => Code::ProbeFailed,
            Self::Unasked(_) | Self::Failed { lack: Lack::Unasked, .. } => Code::ProbeUnknown,
            Self::Text(_) => Code::BadExpression,
            Self::NoLink(_) => Code::Unreachable,
            Self::Link(error) => return error.reason(),
        };
        Reason::new(code, self.to_string())
    }

    /// The code of the link's failure, if that is the error.
    pub fn link_code(&self) -> Option<Code> {
        self.reason().code.filter(|_| self.is_of_the_link())
    }

    /// Whether the host could not even be spoken to.
    pub fn is_of_the_link(&self) -> bool {
        matches!(self, Self::NoLink(_) | Self::Link(_))
    }
}

/// The largest text that is read whole, in words.
const LIMIT: &str = "16 MiB";

/// A text that a host gave, by the options of the probe: what must match it, and how it is parsed.
pub(super) fn understood(
    probe: &Probe,
    output: &Output<'_>,
    cut: bool,
    scope: &dyn Scope,
) -> Result<Value, ProbeError> {
    let text = output.text();
    // what is not found may be in the part that is lost
    let is_partial = cut || !output.is_text();
    if let Some(pattern) = &probe.matches {
        let pattern = pattern.render(scope).and_then(known)?;
        if pattern.is_empty() {
            return Err(ProbeError::Unasked("the pattern of `matches` is empty".to_owned()));
        }
        let regex = regex::Regex::new(&pattern).map_err(|error| ProbeError::Unasked(error.to_string()))?;
        // `$` is the end of the last line as well
        if !regex.is_match(text) && !regex.is_match(without_newline(text)) {
            let why = format!("`{}` does not match /{pattern}/", clip(text));
            return Err(if is_partial { ProbeError::Unasked(why) } else { ProbeError::Absent(why) });
        }
    }
    if cut {
        return Ok(whole(output, cut));
    }
    let parse = probe.parse.as_ref().unwrap_or(&Parse::Text);
    parse.read(output).map_err(|why| match why {
        // nothing was said, or nothing of the kind
        _ if text.trim().is_empty() => ProbeError::Absent(why.to_string()),
        ParseError::NoMatch { .. } if !is_partial => ProbeError::Absent(why.to_string()),
        _ => ProbeError::Unasked(why.to_string()),
    })
}

/// A text as an expression reads it: where its middle was cut, nobody knows what that held.
pub(super) fn whole(output: &Output<'_>, cut: bool) -> Value {
    if !cut {
        return output.value();
    }
    Value::Unknown(UnknownReason::Cut {
        reason: format!("the output is longer than {LIMIT}").into(),
        left: output.text().into(),
    })
}

/// The end of a script that was answered that there is none.
pub(super) const NONE: i32 = 3;

/// For scripts about a path: `none PATH` succeeds where there is nothing at the path. Where a folder on the way cannot be
/// searched, nobody can tell, and the script ends.
pub(super) const NONE_AT: &str = r#"
none() {
  if [ -e "$1" ] || [ -L "$1" ]; then return 1; fi
  d=$1
  while [ ! -e "$d" ] && [ "$d" != / ]; do d=$(dirname -- "$d"); done
  if [ -d "$d" ] && [ ! -x "$d" ]; then echo "$1: permission denied in $d" >&2; exit 1; fi
}
"#;

/// Asks one of our own scripts about a path or a name; gives that and the answer.
pub(super) async fn about(
    text: &Text<Plain>,
    fits: fn(String) -> Result<String, EvalError>,
    script: (&'static str, &str),
    Asking { probe, look, login, scope }: Asking<'_>,
) -> Result<(String, Answer), ProbeError> {
    let word = text.render(scope).and_then(visible).and_then(fits)?;
    let answer = login.script(look, probe.timeout, script, &[&word]).await?;
    match answer.exit {
        0 => Ok((word, answer)),
        NONE => Err(ProbeError::Absent(refusal(&answer, &word))),
        _ => Err(ProbeError::Unasked(refusal(&answer, &word))),
    }
}
