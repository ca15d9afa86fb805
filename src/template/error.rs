//! Evaluation errors, with their position in the template.

use std::ops::Range;
use std::sync::Arc;

use super::order::TypeMismatch;
use super::scope::ReadError;
use super::unknown_reason::UnknownReason;

/// A failed evaluation. Its message never holds a secret's text.
#[derive(Clone, Debug, PartialEq, thiserror::Error)]
#[error("{kind}")]
pub struct EvalError {
    /// Bytes in the value.
    pub range: Range<usize>,
    #[source]
    pub kind: Box<EvalErrorKind>,
}

impl EvalError {
    pub fn new(range: Range<usize>, kind: EvalErrorKind) -> Self {
        Self { range, kind: Box::new(kind) }
    }

    /// A value that is needed is not known.
    pub fn unknown(range: Range<usize>, gap: &UnknownReason) -> Self {
        Self::new(range, EvalErrorKind::Unknown(gap.clone()))
    }

    /// Why a value is not known, when that is the error.
    pub fn gap(&self) -> Option<&UnknownReason> {
        match &*self.kind {
            EvalErrorKind::Unknown(gap) => Some(gap),
            _ => None,
        }
    }

    /// Whether values of the wrong types meet, which no wait mends. Null may stand for what is not there yet.
    pub fn is_of_types(&self) -> bool {
        match &*self.kind {
            EvalErrorKind::Compare { mismatch, .. } => ![mismatch.left, mismatch.right].contains(&"null"),
            EvalErrorKind::Argument { found, .. } => *found != "null",
            _ => false,
        }
    }

    /// The step before which the value cannot be known.
    pub fn waits_for(&self) -> Option<&Arc<str>> {
        self.gap()?.step()
    }
}

#[derive(Clone, Debug, PartialEq, thiserror::Error)]
pub enum EvalErrorKind {
    /// The text has problems; it should not have come this far.
    #[error("invalid template: {message}")]
    Invalid { message: String },
    /// A path leads nowhere.
    #[error(transparent)]
    Read(#[from] ReadError),
    /// A key is not in a map.
    #[error("{0}")]
    Key(ReadError),
    /// A step through something that has no fields.
    #[error("`{path}` is {kind} and has no `{segment}`{}", counting(path, kind, segment))]
    NoFields { path: String, kind: &'static str, segment: String },
    /// A position that a list does not have.
    #[error("`{path}` has {len} elements; there is no {index}")]
    NoElement { path: String, len: usize, index: i128 },
    /// Kinds that cannot be compared.
    #[error("`{helper}`: {mismatch}")]
    Compare { helper: &'static str, mismatch: TypeMismatch },
    /// An argument of the wrong kind; `position` counts from 0, and an operator has none.
    #[error("`{helper}` needs {needed}{}, but `{written}` is {found}{}", place(*position), joining(helper, found))]
    Argument {
        helper: &'static str,
        position: Option<usize>,
        needed: &'static str,
        found: &'static str,
        written: String,
    },
    /// An argument of the right kind with a value that is no good.
    #[error("`{helper}`: {reason}")]
    BadValue { helper: &'static str, reason: String },
    /// Null in text.
    #[error("`{written}` is null; write `{} ?? \"…\"` where it may be missing", operand(written))]
    Null { written: String },
    /// A list or map in text.
    #[error("`{written}` is {kind} and cannot be inserted; {instead}")]
    NotText { written: String, kind: &'static str, instead: &'static str },
    /// A block got something that it cannot work on.
    #[error("`#{block}` needs {needed}, but `{written}` is {found}")]
    Block { block: &'static str, needed: &'static str, found: &'static str, written: String },
    /// A secret would become part of a command line.
    #[error("`{written}` is a secret and cannot be in a command line; pass it with `env`, `stdin` or a file")]
    Secret { written: String },
    /// A value that cannot stand where it is inserted.
    #[error("`{written}` cannot be inserted here: {reason}")]
    Unfit { written: String, reason: String },
    /// An empty value would widen a change. `place` is a path, a URL or a pattern.
    #[error(
        "`{written}` is empty, so the {place} would be another one; add `when: not empty({written})` to the step, or \
         write `{} ?? \"\"` if that is meant",
        operand(written)
    )]
    Widens { written: String, place: &'static str },
    /// A null would drop an entry from the query of a changing request.
    #[error(
        "`{name}` of the query is null, so the request would go without it; skip the step with `when`, or end the \
         expression with `?? null` if that is meant"
    )]
    DropsFromQuery { name: String },
    /// A value that is needed is not known.
    #[error("{}", not_known(_0))]
    Unknown(UnknownReason),
    /// A rendered text is not of the field's type.
    #[error("{reason}")]
    Convert { reason: String },
    /// Loops inside each other that would take too long.
    #[error("the loops take more than {limit} steps; compute what does not depend on an item in a `set` step")]
    TooMuchWork { limit: usize },
    /// Too deep or too large.
    #[error("the rendered text is larger than {limit} bytes")]
    TooLarge { limit: usize },
}

fn not_known(gap: &UnknownReason) -> String {
    match gap {
        // no ID has a blank
        UnknownReason::Until(moment) if moment.contains(' ') => format!("not known until {moment}"),
        UnknownReason::Until(step) => format!("not known before step `{step}` has run"),
        UnknownReason::Unasked(_) | UnknownReason::Cut { .. } => gap.to_string(),
    }
}

fn place(position: Option<usize>) -> String {
    match position {
        None => String::new(),
        Some(0) => " as first argument".to_owned(),
        Some(1) => " as second argument".to_owned(),
        Some(2) => " as third argument".to_owned(),
        Some(n) => format!(" as argument {}", n + 1),
    }
}

/// An expression before `??`, as far as it can be repeated there.
fn operand(written: &str) -> &str {
    if written.contains(' ') { "(…)" } else { written }
}

/// `+` joins strings and lists in other languages.
fn joining(helper: &str, found: &str) -> &'static str {
    match (helper, found) {
        ("+", "a string") => "; write `int(…)` around it, or join strings with `concat(a, b)`",
        ("+", "a list") => "; join lists with `union(a, b)`",
        ("-", "a list") => "; write `minus(a, b)`",
        _ => "",
    }
}

/// The length is a field in other languages, and `/` without spaces reads as a dot.
fn counting(path: &str, kind: &str, segment: &str) -> String {
    match (kind, segment) {
        ("a list" | "a string", "length" | "len" | "size" | "count") => format!("; write `len({path})`"),
        ("a whole number" | "a number", _) if segment.parse::<u64>().is_ok() => {
            "; to divide, put spaces around `/`".to_owned()
        }
        _ => String::new(),
    }
}
