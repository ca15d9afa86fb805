//! Decodes fields with several forms (`run: ls` or `run: { command: ls }`). The node's shape selects the type to decode, which
//! preserves spans and the diagnostics of its fields.

use std::fmt;
use std::marker::PhantomData;

use serde::Deserialize;
use serde::de::{self, DeserializeSeed, Deserializer, SeqAccess, Visitor};

/// The name by which our deserializer recognises the request for a shape.
pub(super) const SHAPE_NAME: &str = "$refloat::text::Shape";

/// The kind of a node before it is decoded.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Deserialize)]
pub enum NodeShape {
    Scalar,
    List,
    Map,
}

/// A type with several forms. Implement this, and `Deserialize` by a call of [`shaped`].
pub trait Shaped: Sized {
    /// Decodes the form that the shape tells. Types that a form does not fit say so themselves.
    fn from_shape<'de, D: Deserializer<'de>>(shape: NodeShape, form: D) -> Result<Self, D::Error>;
}

/// The body of `Deserialize::deserialize` of a [`Shaped`] type.
pub fn shaped<'de, T: Shaped, D: Deserializer<'de>>(deserializer: D) -> Result<T, D::Error> {
    deserializer.deserialize_newtype_struct(SHAPE_NAME, ShapedVisitor(PhantomData))
}

struct ShapedVisitor<T>(PhantomData<T>);

impl<'de, T: Shaped> Visitor<'de> for ShapedVisitor<T> {
    type Value = T;

    fn expecting(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("a node of our own tree")
    }

    fn visit_seq<A: SeqAccess<'de>>(self, mut seq: A) -> Result<T, A::Error> {
        let unfit = || de::Error::custom("a value with several forms can only be read from a YAML file");
        let shape = seq.next_element()?.ok_or_else(unfit)?;
        seq.next_element_seed(FormSeed(shape, PhantomData))?.ok_or_else(unfit)
    }
}

struct FormSeed<T>(NodeShape, PhantomData<T>);

impl<'de, T: Shaped> DeserializeSeed<'de> for FormSeed<T> {
    type Value = T;

    fn deserialize<D: Deserializer<'de>>(self, deserializer: D) -> Result<T, D::Error> {
        T::from_shape(self.0, deserializer)
    }
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub struct OneOrMany<T>(pub Vec<T>);

impl<T> Default for OneOrMany<T> {
    fn default() -> Self {
        Self(Vec::new())
    }
}

impl<T> std::ops::Deref for OneOrMany<T> {
    type Target = [T];

    fn deref(&self) -> &[T] {
        &self.0
    }
}

impl<T> IntoIterator for OneOrMany<T> {
    type Item = T;
    type IntoIter = std::vec::IntoIter<T>;

    fn into_iter(self) -> Self::IntoIter {
        self.0.into_iter()
    }
}

impl<'a, T> IntoIterator for &'a OneOrMany<T> {
    type Item = &'a T;
    type IntoIter = std::slice::Iter<'a, T>;

    fn into_iter(self) -> Self::IntoIter {
        self.0.iter()
    }
}

impl<T: de::DeserializeOwned> Shaped for OneOrMany<T> {
    fn from_shape<'de, D: Deserializer<'de>>(shape: NodeShape, form: D) -> Result<Self, D::Error> {
        if shape == NodeShape::List {
            Vec::deserialize(form).map(Self)
        } else {
            T::deserialize(form).map(|one| Self(vec![one]))
        }
    }
}

impl<'de, T: de::DeserializeOwned> Deserialize<'de> for OneOrMany<T> {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        shaped(deserializer)
    }
}
