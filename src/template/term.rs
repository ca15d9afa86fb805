//! The syntax tree of an expression before name resolution, and its formatting for suggested fixes.

use std::ops::Range;

use super::helpers::{self, Helper, INDEX, LIST, MAYBE, SLICE};
use super::value::Value;

#[derive(Debug)]
pub(super) struct Term {
    pub kind: TermKind,
    /// Bytes in the source; none for what is implied, such as the 0 of `xs[:2]`.
    pub range: Range<usize>,
    /// Nesting depth, including this term.
    pub depth: usize,
}

#[derive(Debug)]
pub(super) enum TermKind {
    Literal(Value),
    Path(String),
    Call(Applied),
    /// `x => …`
    Lambda(String, Box<Term>),
}

/// A function or an operator with its arguments.
#[derive(Debug)]
pub(super) struct Applied {
    /// Of the function; an operator is one too.
    pub name: String,
    /// Byte range of the name or operator.
    pub at: Range<usize>,
    pub style: Style,
    pub args: Vec<Term>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Style {
    /// `f(a, b)`
    Function,
    /// `a.f(b)`
    Method,
    /// `a + b`
    Operator,
}

/// Operator precedence, loosest first.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Level {
    Choice,
    Or,
    And,
    Not,
    Compare,
    Fallback,
    Sum,
    Product,
    Value,
}

/// A sign between two values.
pub(super) struct Operator {
    pub sign: &'static str,
    pub function: &'static str,
    pub level: Level,
}

const fn operator(sign: &'static str, function: &'static str, level: Level) -> Operator {
    Operator { sign, function, level }
}

pub(super) const OPERATORS: &[Operator] = &[
    operator("or", "or", Level::Or),
    operator("and", "and", Level::And),
    operator("==", "eq", Level::Compare),
    operator("!=", "ne", Level::Compare),
    operator(">", "gt", Level::Compare),
    operator(">=", "gte", Level::Compare),
    operator("<", "lt", Level::Compare),
    operator("<=", "lte", Level::Compare),
    operator("in", "in", Level::Compare),
    operator("??", "default", Level::Fallback),
    operator("+", "add", Level::Sum),
    operator("-", "sub", Level::Sum),
    operator("*", "mul", Level::Product),
    operator("/", "div", Level::Product),
    operator("%", "mod", Level::Product),
];

fn operator_of(function: &str) -> Option<&'static Operator> {
    OPERATORS.iter().find(|operator| operator.function == function)
}

/// The operator spelling of a function.
pub(super) fn sign_of(function: &'static str) -> &'static str {
    operator_of(function).map_or(if function == "cond" { "if" } else { function }, |operator| operator.sign)
}

/// The usage of a function: `a > b`, `split(text, separator)`.
pub(super) fn usage(helper: &Helper) -> String {
    match (helper.name, operator_of(helper.name)) {
        (name, _) if helper.is_loop() => format!("list.{name}(x => …)"),
        (_, Some(operator)) => format!("a {} b", operator.sign),
        ("not", _) => "not a".to_owned(),
        ("cond", _) => "b if a else c".to_owned(),
        (name, None) => format!("{name}({})", helper.usage.replace(' ', ", ")),
    }
}

/// Formats a key access: `.name` or `["a/b"]`.
pub(super) fn key(name: &str) -> String {
    let is_word = !name.is_empty() && name.chars().all(|c| c.is_ascii_alphanumeric() || matches!(c, '_' | '-'));
    if is_word && name != "this" { format!(".{name}") } else { format!("[{}]", Value::from(name).to_json()) }
}

impl Term {
    pub(super) fn new(kind: TermKind, range: Range<usize>) -> Self {
        let inside = match &kind {
            TermKind::Literal(_) | TermKind::Path(_) => 0,
            TermKind::Call(call) => call.args.iter().map(|arg| arg.depth).max().unwrap_or(0),
            TermKind::Lambda(_, body) => body.depth - 1,
        };
        Self { kind, range, depth: inside + 1 }
    }

    /// A number that is not written.
    pub(super) fn implied(number: i128, at: usize) -> Self {
        Self::new(TermKind::Literal(Value::Int(number)), at..at)
    }

    /// A path, or a literal that is a word.
    pub(super) fn word(word: &str, range: Range<usize>) -> Self {
        let kind = match word {
            "true" | "false" => TermKind::Literal((word == "true").into()),
            "null" => TermKind::Literal(Value::Null),
            _ => TermKind::Path(word.to_owned()),
        };
        Self::new(kind, range)
    }

    /// As it should be written.
    pub(super) fn spelled(&self, source: &str) -> String {
        self.within(Level::Choice, source)
    }

    /// In parentheses if it binds less tightly than this.
    fn within(&self, least: Level, source: &str) -> String {
        let (text, level) = match &self.kind {
            TermKind::Literal(_) | TermKind::Path(_) => (source[self.range.clone()].to_owned(), Level::Value),
            TermKind::Lambda(name, body) => (format!("{name} => {}", body.spelled(source)), Level::Choice),
            TermKind::Call(call) => call.spelled(source),
        };
        if level < least { format!("({text})") } else { text }
    }

    /// As Handlebars writes it, if it can.
    pub(super) fn in_prefix_form(&self, source: &str) -> Option<String> {
        match &self.kind {
            TermKind::Literal(value) if self.range.is_empty() => value.to_text(),
            TermKind::Literal(_) | TermKind::Path(_) => Some(source[self.range.clone()].to_owned()),
            TermKind::Lambda(..) => None,
            TermKind::Call(call) => {
                let argument = |arg: &Self| {
                    let text = arg.in_prefix_form(source)?;
                    Some(if matches!(arg.kind, TermKind::Call(_)) { format!("({text})") } else { text })
                };
                let args = call.args.iter().map(argument).collect::<Option<Vec<_>>>()?;
                helpers::find(&call.name).map(|helper| format!("{} {}", helper.name, args.join(" ")))
            }
        }
    }
}

impl Applied {
    fn spelled(&self, source: &str) -> (String, Level) {
        let at = |term: &Term, least| term.within(least, source);
        let listed = |terms: &[Term]| terms.iter().map(|term| term.spelled(source)).collect::<Vec<_>>().join(", ");
        let tight = match (self.name.as_str(), self.args.as_slice()) {
            ("cond", [test, yes, no]) => {
                let text = format!("{} if {} else {}", at(yes, Level::Or), at(test, Level::Or), no.spelled(source));
                return (text, Level::Choice);
            }
            ("not", [Term { kind: TermKind::Call(Self { name, args, .. }), .. }])
                if name == "in" && args.len() == 2 =>
            {
                let text = format!("{} not in {}", at(&args[0], Level::Fallback), at(&args[1], Level::Fallback));
                return (text, Level::Compare);
            }
            ("not", [of]) => return (format!("not {}", at(of, Level::Fallback)), Level::Not),
            ("sub", [zero, of]) if zero.range.is_empty() => {
                return (format!("-{}", at(of, Level::Value)), Level::Product);
            }
            (name, [first, rest @ ..])
                if !rest.is_empty()
                    && let Some(operator) = operator_of(name) =>
            {
                let (left, right) = match operator.level {
                    Level::Sum => (Level::Sum, Level::Product),
                    Level::Product => (Level::Product, Level::Value),
                    Level::Fallback => (Level::Sum, Level::Fallback),
                    Level::Compare => (Level::Fallback, Level::Fallback),
                    // parentheses for those who do not know that `and` binds more tightly than `or`
                    _ => (Level::Not, Level::Not),
                };
                let parts: Vec<_> =
                    [at(first, left)].into_iter().chain(rest.iter().map(|term| at(term, right))).collect();
                return (parts.join(&format!(" {} ", operator.sign)), operator.level);
            }
            (LIST, items) => format!("[{}]", listed(items)),
            (SLICE, [of, from, to]) => {
                format!("{}[{}:{}]", at(of, Level::Value), from.spelled(source), to.spelled(source))
            }
            (name @ (INDEX | MAYBE), [of, keys @ ..]) => {
                let one = |term: &Term| match &term.kind {
                    TermKind::Literal(Value::Str(name)) => key(name),
                    _ => format!("[{}]", term.spelled(source)),
                };
                let keys: String = keys.iter().map(one).collect();
                let keys = if name == MAYBE { format!("?.{}", keys.strip_prefix('.').unwrap_or(&keys)) } else { keys };
                format!("{}{keys}", at(of, Level::Value))
            }
            (name, [of, args @ ..]) if self.style == Style::Method => {
                format!("{}.{name}({})", at(of, Level::Value), listed(args))
            }
            (name, args) => format!("{name}({})", listed(args)),
        };
        (tight, Level::Value)
    }
}
