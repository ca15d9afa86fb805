//! The spanned tree: the only intermediate form between YAML and the model.

use std::ops::Deref;

use super::literal::{Literal, Scalar};
use super::other_tools::meant;
use refloat_base::span::Span;

/// A value with its place. Model structs use it for every field that a diagnostic may point at.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash)]
pub struct Sp<T> {
    pub value: T,
    pub span: Span,
}

impl<T> Sp<T> {
    pub const fn new(value: T, span: Span) -> Self {
        Self { value, span }
    }

    /// Another value at the same place.
    pub fn map<U>(self, f: impl FnOnce(T) -> U) -> Sp<U> {
        Sp { value: f(self.value), span: self.span }
    }
}

impl<T> Deref for Sp<T> {
    type Target = T;

    fn deref(&self) -> &T {
        &self.value
    }
}

/// One node of a file, with its place.
pub type Tree = Sp<Node>;

#[derive(Clone, Debug, PartialEq)]
pub enum Node {
    /// `null`, `~`, or nothing.
    Null,
    /// A number or boolean without quotes.
    Literal(Literal),
    /// Text.
    Str(String),
    /// A list.
    List(Vec<Tree>),
    /// A map in the order of the text; duplicates are still there.
    Map(Vec<(Sp<String>, Tree)>),
}

impl Node {
    /// For messages: "a string", "a list", ….
    pub fn kind(&self) -> &'static str {
        match self {
            Self::Null => "null",
            Self::Literal(literal) => literal.kind(),
            Self::Str(_) => "a string",
            Self::List(_) => "a list",
            Self::Map(_) => "a map",
        }
    }

    /// The value as a string: a string, or a number or boolean as it is written.
    pub fn text(&self) -> Option<&str> {
        match self {
            Self::Str(text) => Some(text),
            Self::Literal(literal) => Some(literal.written()),
            Self::Null | Self::List(_) | Self::Map(_) => None,
        }
    }

    /// Whether it is a list or a map of nothing.
    pub fn says_nothing(&self) -> bool {
        match self {
            Self::List(items) => items.is_empty(),
            Self::Map(entries) => entries.is_empty(),
            _ => false,
        }
    }
}

impl Tree {
    /// The value under a key of a map (the first, where there are duplicates).
    pub fn get(&self, key: &str) -> Option<&Self> {
        self.entries().iter().find(|(k, _)| k.value == key).map(|(_, v)| v)
    }

    /// The entries of a map; anything else has none.
    pub fn entries(&self) -> &[(Sp<String>, Self)] {
        if let Node::Map(entries) = &self.value { entries } else { &[] }
    }
}

/// The entries of a map with these keys, and those without. Both keep the map's span; anything but a map is in both.
pub fn split(tree: &Tree, keys: &[&str]) -> (Tree, Tree) {
    let Node::Map(entries) = &tree.value else { return (tree.clone(), tree.clone()) };
    let (with, without) = entries.iter().cloned().partition(|(key, _)| keys.contains(&key.value.as_str()));
    (Tree::new(Node::Map(with), tree.span), Tree::new(Node::Map(without), tree.span))
}

/// The span of a map's first key. Underlining a whole step would fill a page.
pub fn head(tree: &Tree) -> Span {
    tree.entries().first().map_or(tree.span, |(key, _)| key.span)
}

/// Whether a map lacks a key and has an unknown one that stands for it, which is reported as such.
pub fn is_slip(tree: &Tree, key: &str, beside: &[&str]) -> bool {
    let known = [beside, &[key]].concat();
    let stands_for_it = |word: &str| !known.contains(&word) && meant(word, &known) == Some(key);
    key_span(tree, key).is_none() && tree.entries().iter().any(|(word, _)| stands_for_it(&word.value))
}

pub fn key_span(tree: &Tree, key: &str) -> Option<Span> {
    tree.entries().iter().find(|(k, _)| k.value == key).map(|(k, _)| k.span)
}

/// A tree that no file has. All its nodes are at `span`.
pub fn from_json(json: &serde_json::Value, span: Span) -> Tree {
    use serde_json::Value as Json;
    let node = match json {
        Json::Null => Node::Null,
        Json::Bool(truth) => Node::Literal(Scalar::Bool(*truth).into()),
        Json::Number(n) => n.as_i128().map_or(Node::Str(n.to_string()), |n| Node::Literal(Scalar::Int(n).into())),
        Json::String(text) => Node::Str(text.clone()),
        Json::Array(list) => Node::List(list.iter().map(|item| from_json(item, span)).collect()),
        Json::Object(map) => {
            Node::Map(map.iter().map(|(key, child)| (Sp::new(key.clone(), span), from_json(child, span))).collect())
        }
    };
    Tree::new(node, span)
}
