//! The deserializer of a map key. An invalid key is reported at its span, and its entry is dropped.

use serde::de::{self, Deserializer, Unexpected, Visitor};

use super::error::Error;
use super::prefixed::with_span;
use crate::spanned::SP_NAME;
use crate::tree::{Sp, Tree};

#[derive(Clone, Copy, Debug)]
pub(super) struct KeyDe<'a> {
    pub(super) key: &'a Sp<String>,
    pub(super) value: &'a Tree,
}

impl KeyDe<'_> {
    fn here<T>(self, result: Result<T, Error>) -> Result<T, Error> {
        result.map_err(|error| error.at_key(self.key.span, self.value))
    }
}

macro_rules! number {
    ($($method:ident $visit:ident $type:ty),+ $(,)?) => {$(
        fn $method<V: Visitor<'de>>(self, visitor: V) -> Result<V::Value, Error> {
            self.here(match self.key.value.parse::<$type>() {
                Ok(n) => visitor.$visit(n),
                Err(_) => Err(de::Error::invalid_value(Unexpected::Str(&self.key.value), &"a number as key")),
            })
        }
    )+};
}

impl<'de> Deserializer<'de> for KeyDe<'_> {
    type Error = Error;

    fn deserialize_any<V: Visitor<'de>>(self, visitor: V) -> Result<V::Value, Error> {
        self.here(visitor.visit_str(&self.key.value))
    }

    number! {
        deserialize_i8 visit_i8 i8, deserialize_i16 visit_i16 i16, deserialize_i32 visit_i32 i32,
        deserialize_i64 visit_i64 i64, deserialize_i128 visit_i128 i128, deserialize_u8 visit_u8 u8,
        deserialize_u16 visit_u16 u16, deserialize_u32 visit_u32 u32, deserialize_u64 visit_u64 u64,
        deserialize_u128 visit_u128 u128,
    }

    fn deserialize_option<V: Visitor<'de>>(self, visitor: V) -> Result<V::Value, Error> {
        visitor.visit_some(self)
    }

    fn deserialize_newtype_struct<V: Visitor<'de>>(self, name: &'static str, visitor: V) -> Result<V::Value, Error> {
        self.here(if name == SP_NAME {
            visitor.visit_seq(with_span(self.key.span, self))
        } else {
            visitor.visit_newtype_struct(self)
        })
    }

    serde::forward_to_deserialize_any! {
        bool f32 f64 char str string bytes byte_buf unit unit_struct seq tuple tuple_struct map struct enum identifier
        ignored_any
    }
}
