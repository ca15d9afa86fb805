//! Passes a span, a shape or the spelling of a number through serde, as a sequence of that metadata and then the value.

use std::array;

use serde::de::{DeserializeSeed, Deserializer, IntoDeserializer, SeqAccess};

use super::error::Error;
use crate::shape::NodeShape;
use refloat_base::span::Span;

pub(super) struct Prefixed<P, const N: usize, D> {
    prefix: array::IntoIter<P, N>,
    value: Option<D>,
}

pub(super) fn prefixed<P, const N: usize, D>(prefix: [P; N], value: D) -> Prefixed<P, N, D> {
    Prefixed { prefix: prefix.into_iter(), value: Some(value) }
}

/// Answers `Sp<T>`.
pub(super) fn with_span<D>(span: Span, value: D) -> Prefixed<u32, 3, D> {
    prefixed([span.source.0, span.start, span.end], value)
}

/// Answers [`Shaped`](crate::Shaped) with the index of the variant.
pub(super) fn with_shape<D>(shape: NodeShape, value: D) -> Prefixed<u32, 1, D> {
    prefixed([shape as u32], value)
}

impl<'de, P: IntoDeserializer<'de, Error>, const N: usize, D: Deserializer<'de, Error = Error>> SeqAccess<'de>
    for Prefixed<P, N, D>
{
    type Error = Error;

    fn next_element_seed<S: DeserializeSeed<'de>>(&mut self, seed: S) -> Result<Option<S::Value>, Error> {
        match self.prefix.next() {
            Some(part) => seed.deserialize(part.into_deserializer()).map(Some),
            None => self.value.take().map(|value| seed.deserialize(value)).transpose(),
        }
    }
}
