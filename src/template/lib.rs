//! Templates and expressions: a value never becomes syntax of the text in which it is inserted.
//!
//! Handlebars parses blocks; this module parses and evaluates expressions. Evaluation is strictly typed, supports unknown
//! values ([`Value`]), reads through one lazy [`Scope`], and escapes each inserted value for its position ([`TextContext`]).
//! Compilation finds [`TemplateProblem`]s and [`Reference`]s without evaluating.

mod argv;
mod ast;
mod compiled;
mod context;
mod data;
mod decode;
mod division;
mod document;
mod dur_text;
mod error;
mod eval;
mod expr;
mod finding;
mod grammar;
mod helpers;
mod in_code;
mod infix;
mod insertion;
mod limits;
mod loops;
mod lower;
mod order;
mod parse;
mod paths;
mod placeholder;
mod prefix;
mod problem;
mod reference;
mod rendered;
mod scan;
mod schema;
mod scope;
mod sketch;
mod term;
mod text;
mod token;
mod unknown_reason;
mod value;
mod version;

pub use argv::{check_stdin, check_words};
pub use compiled::{CompiledText, respelled};
pub use context::{InContext, Json, Plain, ProgramNeed, Regex, Shell, ShellCall, ShellScript, TextContext, Url, Yaml};
pub use context::{NameMention, ShellState, StallKind, StallingCommand, StrictScript};
pub use context::{SessionLine, has_known_program, is_command, is_for_another_program, leftovers_of_argument, session};
pub use data::DataTemplate;
pub use dur_text::DurText;
pub use error::{EvalError, EvalErrorKind};
pub use expr::Expr;
pub use finding::ComparisonFinding;
pub use helpers::{pattern, plain_regex_error as regex_words};
pub use in_code::{InCode, PossibleValues, ValueDanger};
pub use insertion::{Insertion, InsertionKind};
pub use limits::{MAX_DEPTH, MAX_RANGE, MAX_RENDERED, MAX_WIDTH, MAX_WORK};
pub use order::TypeMismatch;
pub use placeholder::{Placeholder, Placeholders, apart};
pub use problem::TemplateProblem;
pub use reference::{RefBase, Reference};
pub use rendered::{RenderedText, UnknownSpan};
pub use scope::{ReadError, Scope, ScopeBase, ScopeValue};
pub use sketch::SketchScope;
pub use text::{AnyText, Text};
pub use unknown_reason::UnknownReason;
pub use value::{Value, without_newline};
pub use version::Version;
