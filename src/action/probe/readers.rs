//! The readers of a probe's result. A probe skips costly fields that none of them uses.

use refloat_template::{Expr, Reference};

#[derive(Clone, Copy, Debug)]
pub enum ResultReaders<'a> {
    /// These expressions, and nothing else.
    Only(&'a [Expr]),
    /// The whole result is kept, so later steps may read any field.
    Any,
}

impl<'a> ResultReaders<'a> {
    /// The expressions that are known.
    pub(super) fn expressions(self) -> &'a [Expr] {
        match self {
            Self::Only(expressions) => expressions,
            Self::Any => &[],
        }
    }

    /// Whether they may read this field of `result`, by its name or with all others.
    pub(super) fn want(self, field: &str) -> bool {
        let wants = |reference: &Reference| match reference.path.as_slice() {
            [result, rest @ ..] => result == "result" && rest.first().is_none_or(|name| name == field),
            [] => false,
        };
        match self {
            Self::Only(expressions) => expressions.iter().flat_map(Expr::references).any(wants),
            Self::Any => true,
        }
    }
}
