//! Stand-ins for missing required values: empty strings, empty lists and zeros, at [`Span::NOWHERE`]. They let the rest of a
//! struct be decoded and checked. A type without an empty form (a struct, a duration) fails, which drops the enclosing struct.

use std::iter::empty;

use serde::de::value::{MapDeserializer, SeqDeserializer, StrDeserializer};
use serde::de::{Deserializer, Visitor};

use super::error::Error;
use super::prefixed::{with_shape, with_span};
use crate::shape::{NodeShape, SHAPE_NAME};
use crate::spanned::SP_NAME;
use refloat_base::span::Span;

/// A value that is nowhere.
#[derive(Clone, Copy, Debug)]
pub(super) struct Fill;

macro_rules! zero {
    ($($method:ident $visit:ident $value:expr),+ $(,)?) => {$(
        fn $method<V: Visitor<'de>>(self, visitor: V) -> Result<V::Value, Error> {
            visitor.$visit($value)
        }
    )+};
}

impl<'de> Deserializer<'de> for Fill {
    type Error = Error;

    zero! {
        deserialize_bool visit_bool false, deserialize_i8 visit_i8 0, deserialize_i16 visit_i16 0,
        deserialize_i32 visit_i32 0, deserialize_i64 visit_i64 0, deserialize_i128 visit_i128 0,
        deserialize_u8 visit_u8 0, deserialize_u16 visit_u16 0, deserialize_u32 visit_u32 0,
        deserialize_u64 visit_u64 0, deserialize_u128 visit_u128 0, deserialize_f32 visit_f32 0.0,
        deserialize_f64 visit_f64 0.0, deserialize_char visit_char ' ', deserialize_any visit_str "",
        deserialize_str visit_str "",
        deserialize_string visit_str "", deserialize_identifier visit_str "", deserialize_bytes visit_bytes &[],
        deserialize_byte_buf visit_bytes &[],
    }

    fn deserialize_option<V: Visitor<'de>>(self, visitor: V) -> Result<V::Value, Error> {
        visitor.visit_none()
    }

    fn deserialize_newtype_struct<V: Visitor<'de>>(self, name: &'static str, visitor: V) -> Result<V::Value, Error> {
        match name {
            SP_NAME => visitor.visit_seq(with_span(Span::NOWHERE, self)),
            // an empty list is the emptiest of all shapes
            SHAPE_NAME => visitor.visit_seq(with_shape(NodeShape::List, self)),
            _ => visitor.visit_newtype_struct(self),
        }
    }

    fn deserialize_seq<V: Visitor<'de>>(self, visitor: V) -> Result<V::Value, Error> {
        visitor.visit_seq(SeqDeserializer::new(empty::<()>()))
    }

    fn deserialize_map<V: Visitor<'de>>(self, visitor: V) -> Result<V::Value, Error> {
        visitor.visit_map(MapDeserializer::new(empty::<((), ())>()))
    }

    fn deserialize_enum<V: Visitor<'de>>(
        self,
        _: &'static str,
        variants: &'static [&'static str],
        visitor: V,
    ) -> Result<V::Value, Error> {
        visitor.visit_enum(StrDeserializer::<Error>::new(variants.first().copied().unwrap_or_default()))
    }

    serde::forward_to_deserialize_any! { unit unit_struct tuple tuple_struct struct ignored_any }
}
