//! Parses files into spanned trees and decodes those into model structs, reporting all errors at once.
//!
//! Only [`parse`] and [`yaml11`] use the YAML library; [`decode`] is our own `serde::Deserializer` over the tree. Model structs
//! derive `Deserialize`. They use [`Sp`] where a diagnostic may point, [`Tree`] to keep a subtree undecoded, and [`Shaped`] for
//! a field with several forms.

mod allow;
pub mod built_in;
mod decode;
mod file;
mod foreign;
mod limits;
mod literal;
mod other_tools;
mod parse;
pub mod pasted;
mod place;
pub mod scalar;
pub mod schema;
mod shape;
mod spanned;
mod syntax;
mod tree;
pub mod yaml;
pub mod yaml11;

pub use allow::{ALLOW, allowances};
pub use decode::{decode, decode_beside};
pub use file::{NotText, decode as from_bytes, edit, is_file, read};
pub use foreign::{NotYaml, foreign, foreign_yaml};
pub use limits::{MAX_ALIASES, MAX_BYTES, MAX_DEPTH, MAX_FINDINGS, MAX_NODES};
pub use literal::{Literal, Scalar, whole};
pub use parse::{parse, parse_shared};
pub use place::{folds, place};
pub use scalar::{Age, Dur, FileMode, HostAmount, ScalarError, Size, is_kebab, is_snake, not_snake, slug};
pub use shape::{NodeShape, OneOrMany, Shaped, shaped};
pub use tree::{Node, Sp, Tree, from_json, head, is_slip, key_span, split};
