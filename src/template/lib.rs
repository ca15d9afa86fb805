//! Templates and expressions: a value never becomes syntax of the text in which it is inserted.
//!
//! Handlebars parses blocks; this module parses and evaluates expressions. Evaluation is strictly typed, supports unknown
//! values ([`Value`]), reads through one lazy [`Scope`], and escapes each inserted value for its position ([`Context`]).
//! Compilation finds [`Problem`]s and [`Reference`]s without evaluating.

mod argv;
mod ast;
mod compiled;
mod context;
mod data;
mod decode;
mod division;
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
pub use compiled::{Compiled, respelled};
pub use context::{Call, Context, InContext, Json, Need, Plain, Regex, Shell, ShellScript, Url, Yaml, percent};
pub use context::{Mention, ShellState, Stall, StallKind};
pub use context::{SessionLine, has_known_program, is_command, is_for_another_program, leftovers_of_argument, session};
pub use data::Data;
pub use dur_text::DurText;
pub use error::{EvalError, EvalErrorKind};
pub use expr::Expr;
pub use finding::Finding;
pub use helpers::{pattern, plain_regex_error as regex_words};
pub use in_code::{Danger, InCode, Possible};
pub use insertion::{Insertion, InsertionKind};
pub use limits::{MAX_DEPTH, MAX_RANGE, MAX_RENDERED, MAX_WORK};
pub use order::TypeMismatch;
pub use placeholder::{Placeholder, Placeholders, apart};
pub use problem::Problem;
pub use reference::{RefBase, Reference};
pub use rendered::{Hole, Rendered};
pub use scope::{Base, Read, ReadError, Scope};
pub use sketch::Sketch;
pub use text::{AnyText, Text};
pub use unknown_reason::UnknownReason;
pub use value::{Value, without_newline};
pub use version::Version;
