//! The syntax tree of compiled templates and expressions.

use std::ops::Range;

use super::context::Escape;
use super::helpers::{Helper, INDEX, MAYBE};
use super::value::Value;

#[derive(Debug)]
pub(super) struct Ex {
    pub kind: ExKind,
    /// Bytes in the source.
    pub range: Range<usize>,
}

impl Ex {
    pub(super) fn helper(&self) -> Option<&'static str> {
        if let ExKind::Call(call) = &self.kind { Some(call.helper.name) } else { None }
    }

    pub(super) fn literal(&self) -> Option<&Value> {
        if let ExKind::Literal(value) = &self.kind { Some(value) } else { None }
    }

    /// The name of its value in capitals, after the path that it comes from.
    pub(super) fn placeholder(&self) -> String {
        let name = self.name().unwrap_or_else(|| "value".to_owned());
        name.to_uppercase().replace(|c: char| !c.is_alphanumeric(), "_")
    }

    fn name(&self) -> Option<String> {
        match &self.kind {
            ExKind::Literal(_) => None,
            ExKind::Path(path) => name_of(path.segments.iter().map(String::as_str)),
            // `copies[host.name].folder` is a folder
            ExKind::Call(call)
                if let ("get" | INDEX | MAYBE, [_, .., key]) = (call.helper.name, &call.args[..])
                    && let Some(path) = key.literal().and_then(Value::as_str)
                    && let Some(name) = name_of(path.split('.')) =>
            {
                Some(name)
            }
            // the first argument of these is the list or the condition
            ExKind::Call(call) if matches!(call.helper.name, "map" | "cond") => {
                call.args.iter().skip(1).chain(call.args.first()).find_map(Self::name)
            }
            ExKind::Call(call) => call.args.iter().find_map(Self::name),
        }
    }

    /// The origin of the value; the farthest if there are several.
    pub(super) fn origin(&self) -> Origin {
        match &self.kind {
            ExKind::Literal(_) => Origin::Literal,
            ExKind::Path(PathEx { base: PathBase::Frame(0), segments })
                if segments.first().is_some_and(|root| root == "params" || root == "vars") =>
            {
                Origin::Given
            }
            ExKind::Path(_) => Origin::Output,
            ExKind::Call(call) => call.args.iter().map(Self::origin).max().unwrap_or(Origin::Literal),
        }
    }
}

/// The last key of a path that says something, after its owner if it is a common one.
fn name_of<'a>(path: impl DoubleEndedIterator<Item = &'a str>) -> Option<String> {
    let says_nothing = |key: &str| {
        ["outputs", "params", "vars", "targets", "one", "value", "stdout", "answer"].contains(&key)
            || key.parse::<i64>().is_ok()
    };
    let mut keys = path.rev().filter(|key| !says_nothing(key));
    let last = keys.next()?;
    let owner = keys.next();
    let owner = if ["id", "name", "address", "path", "file", "dir"].contains(&last) { owner } else { None };
    Some(owner.map_or_else(|| last.to_owned(), |owner| format!("{owner}_{last}")))
}

/// The origin of a value, ordered by distance from the expression's author.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Origin {
    Literal,
    /// A param or a var, which may hand on an output.
    Given,
    Output,
}

#[derive(Debug)]
pub(super) enum ExKind {
    Literal(Value),
    Path(PathEx),
    Call(Call),
}

#[derive(Debug)]
pub(super) struct Call {
    pub helper: &'static Helper,
    pub args: Vec<Ex>,
    /// For a literal pattern of `matches`.
    pub regex: Option<regex::Regex>,
    /// It is written with a sign, `a == b`, and messages call it so.
    pub is_operator: bool,
}

/// A path, its start resolved.
#[derive(Debug)]
pub(super) struct PathEx {
    pub base: PathBase,
    pub segments: Vec<String>,
}

/// The base of a path. Frames are counted from the outside; frame 0 is the root.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum PathBase {
    Frame(usize),
    /// A parameter of a block or of `=>`: the element, or (second) its index or key.
    Param {
        frame: usize,
        second: bool,
    },
    Local {
        frame: usize,
        name: Local,
    },
}

impl PathBase {
    /// Whether segments may follow: an index or a key has none.
    pub(super) fn has_fields(self) -> bool {
        matches!(self, Self::Frame(_) | Self::Param { second: false, .. })
    }
}

/// Loop variables of `#each`.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Local {
    Index,
    First,
    Last,
    Key,
}

/// A piece of a text.
#[derive(Debug)]
pub(super) enum Node {
    Text {
        text: String,
        /// About where it begins in the source: white space round blocks is gone.
        at: usize,
    },
    Insert {
        ex: Ex,
        /// The whole tag.
        range: Range<usize>,
        escape: Escape,
    },
    Block(Box<Block>),
}

#[derive(Debug)]
pub(super) struct Block {
    pub kind: BlockKind,
    pub arg: Ex,
    /// The opening tag.
    pub range: Range<usize>,
    pub body: Vec<Node>,
    /// The tag of `{{else}}`, and what follows it.
    pub inverse: Option<(Range<usize>, Vec<Node>)>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum BlockKind {
    If,
    Unless,
    Each,
    With,
}

impl BlockKind {
    pub(super) const ALL: [(&'static str, Self); 4] =
        [("if", Self::If), ("unless", Self::Unless), ("each", Self::Each), ("with", Self::With)];

    pub(super) fn name(self) -> &'static str {
        Self::ALL.into_iter().find(|(_, kind)| *kind == self).map_or("", |(name, _)| name)
    }

    /// Whether its body has a scope of its own.
    pub(super) fn opens_frame(self) -> bool {
        matches!(self, Self::Each | Self::With)
    }
}
