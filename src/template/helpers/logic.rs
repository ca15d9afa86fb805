//! Short-circuiting helpers, with Kleene logic for unknown values: `and or not cond default empty`.

use crate::error::EvalError;
use crate::value::Value;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum LazyHelper {
    And,
    Or,
    Not,
    Cond,
    Default,
    Empty,
    List,
    Index,
    Maybe,
    Each(LoopHelper),
}

/// The way a loop combines the results for its items.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum LoopHelper {
    All,
    Any,
    Map,
    Filter,
    Find,
}

impl LazyHelper {
    /// `and` stops at the first false, `or` at the first true. Behind something unknown an error is unknown too: what is
    /// unknown may well turn out so that the rest is never asked.
    pub(crate) fn fold(self, truths: impl Iterator<Item = Result<Value, EvalError>>) -> Result<Value, EvalError> {
        let decides = self == Self::Or;
        let mut unknown = None;
        for truth in truths {
            match truth {
                Ok(Value::Bool(b)) if b == decides => return Ok(Value::Bool(decides)),
                Ok(Value::Bool(_)) => {}
                Ok(gap) => unknown = unknown.or(Some(gap)),
                Err(error) => return unknown.ok_or(error),
            }
        }
        Ok(unknown.unwrap_or(Value::Bool(!decides)))
    }
}

/// Null, "", [] and {} are empty; numbers and booleans never are.
pub(crate) fn is_empty(value: &Value) -> bool {
    match value {
        Value::Null => true,
        Value::Str(s) => s.is_empty(),
        Value::List(l) => l.is_empty(),
        Value::Map(m) => m.is_empty(),
        _ => false,
    }
}
