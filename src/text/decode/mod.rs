//! A `serde::Deserializer` from the tree to model structs that finds all errors of a file at once.
//!
//! serde stops at the first error, so decoding iterates to a fixpoint: it reports the failing node, drops it, and starts again.
//! An optional field is then absent, a list is one shorter, and a required field has a stand-in at
//! [`Span::NOWHERE`](refloat_base::span::Span::NOWHERE). A node that fails only because a child was dropped is dropped silently.
//! Each round drops one node, so decoding terminates. Unknown and duplicate keys are recorded and skipped. The result may be
//! partial: check `diags.has_errors()` before using it.

mod access;
mod error;
mod fill;
mod key;
mod node;
mod prefixed;
mod state;

use serde::de::DeserializeOwned;

use self::node::NodeDe;
use self::state::State;
use super::tree::Tree;
use refloat_base::diag::Diagnostics;

/// Decodes a tree into a model type; every mistake goes to `diags`. `None` when not even a partial value can be made.
pub fn decode<T: DeserializeOwned>(tree: &Tree, diags: &Diagnostics) -> Option<T> {
    decode_beside(tree, &[], diags)
}

/// Decodes a map that another vocabulary shares: `beside` are its keys, which "did you mean" may suggest too.
pub fn decode_beside<T: DeserializeOwned>(tree: &Tree, beside: &[&str], diags: &Diagnostics) -> Option<T> {
    let state = State::new(tree, beside);
    let value = loop {
        match T::deserialize(NodeDe::new(tree, &state)) {
            Ok(value) => break Some(value),
            Err(error) => {
                if !state.take_out(tree, error) {
                    break None;
                }
            }
        }
    };
    state.hand_over(tree.span, diags);
    value
}

#[cfg(test)]
mod tests;
