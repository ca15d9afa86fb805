//! The source of values for evaluation: one lazy `read`, implemented by a run, a check or a test.

use std::sync::Arc;

use super::value::Value;
use refloat_base::clock::{Clock as _, SystemClock, Timestamp};
use refloat_base::nearest::nearest;

/// The base of a path.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum ScopeBase<'a> {
    /// The names of the language: `params`, `vars`, `outputs`, `targets`, `host`, ….
    Root,
    /// The fields of one host: `name address groups vars outputs outcomes`.
    Host(&'a str),
}

/// The result of reading from a [`Scope`].
#[derive(Clone, Debug)]
pub struct ScopeValue {
    pub value: Value,
    /// Number of path segments consumed. The evaluator walks the rest itself, through maps, lists and hosts.
    pub used: usize,
}

impl ScopeValue {
    /// A value that `used` segments of the path lead to.
    pub fn new(value: impl Into<Value>, used: usize) -> Self {
        Self { value: value.into(), used }
    }
}

/// The names that an expression can read.
pub trait Scope: Sync {
    /// Finds what (a beginning of) a path leads to. `path` is never empty.
    fn read(&self, base: ScopeBase<'_>, path: &[&str]) -> Result<ScopeValue, ReadError>;

    /// The content of a file beside the runbook.
    fn file(&self, _name: &str) -> Option<Arc<[u8]>> {
        None
    }

    /// Whether a path names a param or var whose default is the empty string.
    fn is_empty_by_default(&self, _path: &[String]) -> bool {
        false
    }

    /// Renders again the template behind a name, if the runbook builds a path with it.
    fn composed(&self, _path: &[String]) -> Option<super::RenderedText> {
        None
    }

    /// Something was made of a secret: it is to be hidden wherever it comes up.
    fn derived(&self, _value: &Value) {}

    /// The time, for `ago`.
    fn now(&self) -> Timestamp {
        SystemClock::default().now()
    }
}

/// Why a path leads nowhere.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum ReadError {
    /// No such name.
    #[error("`{path}` does not exist{}", instead_of(path, known))]
    Missing {
        /// The path as far as it was followed, the missing name last.
        path: String,
        /// The names that do exist there.
        known: Vec<String>,
    },
    /// `.one` of a target that has another number of hosts.
    #[error("expected one host in `{target}`, found {hosts}")]
    NotOne { target: String, hosts: usize },
    /// A value of each host, read where no host is meant.
    #[error("`{path}` needs a host, and this step has none")]
    NeedsHost { path: String },
}

/// The end of a sentence about a missing name: what was meant, or what there is.
pub(super) fn instead_of(path: &str, known: &[String]) -> String {
    let name = path.rsplit('.').next().unwrap_or(path);
    let names = || known.iter().map(String::as_str);
    // Of one or two letters everything is near.
    let near = || if name.len() > 2 { nearest(name, names()) } else { None };
    if let Some(near) = names().find(|known| known.eq_ignore_ascii_case(name)).or_else(near) {
        return format!("; did you mean `{near}`?");
    }
    match known.len() {
        0 => String::new(),
        1..=12 => format!("; available: {}", known.join(", ")),
        n => format!("; {n} names are available, such as {}", known[..8].join(", ")),
    }
}
