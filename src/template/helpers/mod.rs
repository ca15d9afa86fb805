//! The table of all helpers. Types are strict: a wrong argument is an error that names the expected and the actual type.

mod compare;
pub(super) mod fields;
mod lists;
mod logic;
mod numbers;
mod output;
mod text;

use std::cmp::Ordering;

use super::ast::Origin;
use super::error::EvalError;
use super::order::TypeMismatch;
use super::scope::Scope;
use super::value::Value;
use refloat_base::nearest::nearest;

pub(super) use logic::{LazyHelper, LoopHelper, is_empty};
pub use text::{pattern, plain_regex_error};

pub(super) struct Helper {
    pub name: &'static str,
    /// Its arguments, for messages: `list "path" value`.
    pub usage: &'static str,
    pub min: usize,
    pub max: usize,
    pub run: Evaluation,
    pub unknown: Unknown,
}

impl Helper {
    pub(super) fn is_loop(&self) -> bool {
        matches!(self.run, Evaluation::Lazy(LazyHelper::Each(_)))
    }

    /// Whether the second argument is a path, which must be a literal.
    pub(super) fn takes_path(&self) -> bool {
        matches!(self.name, "pluck" | "find" | "where" | "get") && !self.is_loop()
    }

    /// Whether it can do with null in this argument.
    pub(super) fn takes_null(&self, position: usize) -> bool {
        matches!((self.name, position), ("default" | "empty" | "get" | "known", 0))
    }

    /// Whether its name alone is a mistake. The others have always named a field inside `#each`.
    pub(super) fn is_reserved(&self) -> bool {
        !matches!(
            self.name,
            "range" | "keys" | "values" | "ends_with" | "base64" | "url_path" | "known" | "ip" | "merge"
        )
    }
}

impl std::fmt::Debug for Helper {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.write_str(self.name)
    }
}

type Values = fn(&Cx<'_>, &[Value]) -> Result<Value, Fault>;

/// The evaluation strategy of a helper.
#[derive(Clone, Copy)]
pub(super) enum Evaluation {
    /// Its arguments first.
    Values(Values),
    /// It decides which of its arguments are evaluated.
    Lazy(LazyHelper),
}

/// A helper's treatment of unknown values.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Unknown {
    /// Anywhere in an argument: the result is not known either.
    Deep,
    /// Only an argument as a whole: it looks at lists without looking at their elements.
    Shallow,
    /// It deals with them itself.
    Own,
    /// It replaces them, and leaves all other values as they are, secrets too.
    Replaced,
}

/// Context available to helpers besides their arguments.
pub(super) struct Cx<'a> {
    pub scope: &'a dyn Scope,
    /// Follows a literal path from a value.
    pub walk: &'a dyn Fn(&Value, &str) -> Result<Value, EvalError>,
    /// The compiled pattern, when it is a literal.
    pub regex: Option<&'a regex::Regex>,
    /// The origin of the argument at an index.
    pub origin: &'a dyn Fn(usize) -> Origin,
}

impl Cx<'_> {
    /// Two values as they are compared, each with the argument that it comes from. The one from farther away loses its
    /// final newline, unless the other was written with one. Two outputs both lose it.
    fn compared(&self, (i, a): (usize, &Value), (j, b): (usize, &Value)) -> (Value, Value) {
        let side = |own, value: &Value, others, other: &Value| {
            let own = (self.origin)(own);
            let others = (self.origin)(others);
            let is_exact = if own > others { other.as_line() != *other } else { own != Origin::Output };
            if is_exact { value.clone() } else { value.as_line() }
        };
        (side(i, a, j, b), side(j, b, i, a))
    }

    fn pair(&self, args: &[Value]) -> [Value; 2] {
        self.compared((0, &args[0]), (1, &args[1])).into()
    }
}

/// A path without its final `?`, and whether it had one: then it may be missing everywhere.
pub(super) fn optional(path: &str) -> (&str, bool) {
    path.strip_suffix('?').map_or((path, false), |path| (path, true))
}

/// Why a helper fails; the evaluator adds its name and place.
pub(super) enum Fault {
    /// An argument, from 0, is not of this kind.
    Argument(usize, &'static str),
    /// An argument has the right kind and is no good.
    Bad(String),
    Compare(TypeMismatch),
    Eval(EvalError),
}

impl From<TypeMismatch> for Fault {
    fn from(mismatch: TypeMismatch) -> Self {
        Self::Compare(mismatch)
    }
}

impl From<EvalError> for Fault {
    fn from(error: EvalError) -> Self {
        Self::Eval(error)
    }
}

const fn helper(name: &'static str, usage: &'static str, min: usize, max: usize, run: Values) -> Helper {
    Helper { name, usage, min, max, run: Evaluation::Values(run), unknown: Unknown::Deep }
}

const fn looks_at_lists(name: &'static str, usage: &'static str, min: usize, max: usize, run: Values) -> Helper {
    Helper { name, usage, min, max, run: Evaluation::Values(run), unknown: Unknown::Shallow }
}

const fn kleene(name: &'static str, usage: &'static str, run: Values) -> Helper {
    Helper { name, usage, min: 2, max: 2, run: Evaluation::Values(run), unknown: Unknown::Own }
}

const fn lazy(name: &'static str, usage: &'static str, min: usize, max: usize, run: LazyHelper) -> Helper {
    Helper { name, usage, min, max, run: Evaluation::Lazy(run), unknown: Unknown::Own }
}

const ANY: usize = usize::MAX;

static HELPERS: &[Helper] = &[
    kleene("eq", "a b", compare::eq),
    kleene("ne", "a b", compare::ne),
    kleene("gt", "a b", |cx, args| compare::ordered(cx, args, Ordering::is_gt)),
    kleene("gte", "a b", |cx, args| compare::ordered(cx, args, Ordering::is_ge)),
    kleene("lt", "a b", |cx, args| compare::ordered(cx, args, Ordering::is_lt)),
    kleene("lte", "a b", |cx, args| compare::ordered(cx, args, Ordering::is_le)),
    helper("version", "text", 1, 1, compare::version),
    lazy("and", "a b …", 1, ANY, LazyHelper::And),
    lazy("or", "a b …", 1, ANY, LazyHelper::Or),
    lazy("not", "a", 1, 1, LazyHelper::Not),
    lazy("cond", "test a b", 3, 3, LazyHelper::Cond),
    lazy("default", "value fallback", 2, 2, LazyHelper::Default),
    lazy("empty", "value", 1, 1, LazyHelper::Empty),
    Helper { unknown: Unknown::Replaced, ..helper("known", "value", 1, 1, |_, args| Ok(args[0].known())) },
    helper("concat", "a b …", 1, ANY, text::concat),
    helper("lower", "text", 1, 1, text::lower),
    helper("upper", "text", 1, 1, text::upper),
    helper("trim", "text", 1, 1, text::trim),
    helper("replace", "text from to", 3, 3, text::replace),
    helper("pad", "text width", 2, 2, text::pad),
    helper("snake", "text", 1, 1, text::snake),
    helper("split", "text separator", 2, 2, text::split),
    helper("starts_with", "text beginning", 2, 2, text::starts_with),
    helper("ends_with", "text ending", 2, 2, text::ends_with),
    Helper { unknown: Unknown::Own, ..helper("contains", "text_or_list part", 2, 2, text::contains) },
    helper("matches", "text regex", 2, 2, text::matches),
    helper("sha256", "text", 1, 1, text::sha256),
    helper("base64", "text", 1, 1, text::base64),
    helper("basename", "path", 1, 1, text::basename),
    helper("dirname", "path", 1, 1, text::dirname),
    helper("ip", "text", 1, 1, text::ip),
    looks_at_lists("len", "list_text_or_map", 1, 1, lists::len),
    looks_at_lists("first", "list", 1, 1, lists::first),
    looks_at_lists("last", "list", 1, 1, lists::last),
    helper("range", "count", 1, 2, lists::range),
    looks_at_lists("keys", "map", 1, 1, lists::keys),
    looks_at_lists("values", "map", 1, 1, lists::values),
    looks_at_lists("merge", "map map …", 1, ANY, lists::merge),
    helper("sort", "list [order]", 1, 2, lists::sort),
    helper("unique", "list", 1, 1, lists::unique),
    helper("in", "element list", 2, 2, lists::is_in),
    helper("join", "list separator", 1, 2, lists::join),
    looks_at_lists("pluck", "list \"path\"", 2, 2, fields::pluck),
    looks_at_lists("find", "list \"path\" value", 3, 3, fields::find),
    looks_at_lists("where", "list \"path\" value", 3, 3, fields::filter),
    helper("minus", "list list", 2, 2, lists::minus),
    helper("union", "list list …", 1, ANY, lists::union),
    helper("subset", "list list", 2, 2, lists::subset),
    helper("same_set", "list list", 2, 2, lists::same_set),
    helper("min", "list", 1, ANY, lists::min),
    helper("max", "list", 1, ANY, lists::max),
    helper("sum", "list", 1, 1, lists::sum),
    looks_at_lists("get", "map \"path\"", 2, 2, fields::get),
    helper("int", "value", 1, 1, numbers::int),
    helper("float", "value", 1, 1, numbers::float),
    helper("add", "a b", 2, 2, numbers::add),
    helper("sub", "a b", 2, 2, numbers::sub),
    helper("mul", "a b", 2, 2, numbers::mul),
    helper("div", "a b", 2, 2, numbers::div),
    helper("mod", "a b", 2, 2, numbers::modulo),
    helper("round", "number digits", 1, 2, numbers::round),
    helper("duration", "text", 1, 1, numbers::duration),
    helper("size", "text", 1, 1, numbers::size),
    helper("ago", "time", 1, 1, numbers::ago),
    looks_at_lists("majority", "number_or_list", 1, 1, numbers::majority),
    helper("words", "list", 1, 1, output::words),
    helper("json", "value", 1, 1, output::json),
    helper("sql", "value", 1, 1, output::sql),
    helper("url", "text", 1, 1, output::url),
    helper("url_path", "text", 1, 1, output::url_path),
    helper("raw", "value", 1, 1, output::raw),
];

pub(super) fn find(name: &str) -> Option<&'static Helper> {
    HELPERS.iter().find(|h| h.name == name)
}

const fn each(name: &'static str, kind: LoopHelper) -> Helper {
    lazy(name, "list body", 2, 2, LazyHelper::Each(kind))
}

/// Those that take `x => …`.
static LOOPS: &[Helper] = &[
    each("all", LoopHelper::All),
    each("any", LoopHelper::Any),
    each("map", LoopHelper::Map),
    each("filter", LoopHelper::Filter),
    each("find", LoopHelper::Find),
];

pub(super) fn find_loop(name: &str) -> Option<&'static Helper> {
    LOOPS.iter().find(|h| h.name == name)
}

/// `[a, b]`
pub(super) const LIST: &str = "[…]";
/// `a[b].c`: a value and its keys.
pub(super) const INDEX: &str = "[]";
/// `a?.b.c`: the same, where the value may be null and its first key missing.
pub(super) const MAYBE: &str = "?.";
/// `a[b:c]`
pub(super) const SLICE: &str = "[:]";

/// Those that have only a sign.
static BRACKETS: &[Helper] = &[
    lazy(LIST, "a …", 0, ANY, LazyHelper::List),
    lazy(INDEX, "value key …", 2, ANY, LazyHelper::Index),
    lazy(MAYBE, "value key …", 2, ANY, LazyHelper::Maybe),
    looks_at_lists(SLICE, "list from to", 3, 3, lists::slice),
];

pub(super) fn find_bracket(name: &str) -> Option<&'static Helper> {
    BRACKETS.iter().find(|h| h.name == name)
}

/// Our name for what other languages call so.
pub(super) fn alias(name: &str) -> Option<&'static str> {
    Some(match name {
        "ge" => "gte",
        "le" => "lte",
        "neq" => "ne",
        "length" | "count" => "len",
        "list" | "array" => LIST,
        "every" => "all",
        "some" | "exists" => "any",
        "select" => "filter",
        "includes" => "contains",
        "startswith" | "startsWith" => "starts_with",
        "endswith" | "endsWith" => "ends_with",
        "strip" => "trim",
        "b64encode" | "b64enc" => "base64",
        "tojson" | "to_json" | "toJson" => "json",
        _ => return None,
    })
}

pub(super) fn near(name: &str) -> Option<&'static str> {
    let known = || HELPERS.iter().chain(LOOPS).map(|h| h.name);
    alias(name).map_or_else(|| nearest(name, known()), |ours| known().find(|name| *name == ours))
}

fn text_arg(args: &[Value], position: usize) -> Result<&str, Fault> {
    args[position].as_str().ok_or(Fault::Argument(position, "a string"))
}

fn list_arg(args: &[Value], position: usize) -> Result<&[Value], Fault> {
    args[position].as_list().ok_or(Fault::Argument(position, "a list"))
}

/// Whether an element is in a list: strictly typed, so that a list of numbers is not asked for a text.
fn has(list: &[Value], element: &Value) -> Result<bool, Fault> {
    for candidate in list {
        if candidate.equals(element)? == Some(true) {
            return Ok(true);
        }
    }
    Ok(false)
}

/// The order of two known values.
fn order(a: &Value, b: &Value) -> Result<Ordering, Fault> {
    // Unknown values were sorted out before; equal is as good as any order for them.
    Ok(a.compare(b)?.unwrap_or(Ordering::Equal))
}
