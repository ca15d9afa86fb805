//! `Deserialize` for [`Sp`] and [`Node`]. Spans pass through serde as a newtype struct with a special name that our
//! deserializer recognises. Any other deserializer yields an empty span.

use std::fmt;
use std::marker::PhantomData;

use serde::de::value::SeqAccessDeserializer;
use serde::de::{self, Deserialize, Deserializer, MapAccess, SeqAccess, Visitor};

use super::literal::{Literal, Scalar};
use super::tree::{Node, Sp, Tree};
use refloat_base::span::{SourceId, Span};

/// The name by which our deserializer recognises the request for a value with its span.
pub(super) const SP_NAME: &str = "$refloat::text::Sp";

impl<'de, T: Deserialize<'de>> Deserialize<'de> for Sp<T> {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        deserializer.deserialize_newtype_struct(SP_NAME, SpVisitor(PhantomData))
    }
}

struct SpVisitor<T>(PhantomData<T>);

impl<'de, T: Deserialize<'de>> Visitor<'de> for SpVisitor<T> {
    type Value = Sp<T>;

    fn expecting(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("a value")
    }

    fn visit_newtype_struct<D: Deserializer<'de>>(self, deserializer: D) -> Result<Sp<T>, D::Error> {
        T::deserialize(deserializer).map(|value| Sp::new(value, Span::default()))
    }

    fn visit_seq<A: SeqAccess<'de>>(self, mut seq: A) -> Result<Sp<T>, A::Error> {
        let short = || de::Error::custom("a span has three parts");
        let source = SourceId(seq.next_element()?.ok_or_else(short)?);
        let start = seq.next_element()?.ok_or_else(short)?;
        let end = seq.next_element()?.ok_or_else(short)?;
        let value = seq.next_element()?.ok_or_else(short)?;
        Ok(Sp::new(value, Span { source, start, end }))
    }
}

/// The name by which our deserializer recognises the request for a node, whose numbers keep how they are written.
pub(super) const NODE_NAME: &str = "$refloat::text::Node";

impl<'de> Deserialize<'de> for Node {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        deserializer.deserialize_newtype_struct(NODE_NAME, LiteralVisitor)
    }
}

struct LiteralVisitor;

impl<'de> Visitor<'de> for LiteralVisitor {
    type Value = Node;

    fn expecting(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("any value")
    }

    fn visit_newtype_struct<D: Deserializer<'de>>(self, deserializer: D) -> Result<Node, D::Error> {
        deserializer.deserialize_any(NodeVisitor)
    }

    fn visit_seq<A: SeqAccess<'de>>(self, mut seq: A) -> Result<Node, A::Error> {
        let short = || de::Error::custom("a literal has two parts");
        let written: String = seq.next_element()?.ok_or_else(short)?;
        let scalar = seq.next_element()?.ok_or_else(short)?;
        Ok(Node::Literal(Literal::new(scalar, &written)))
    }
}

impl<'de> Deserialize<'de> for Scalar {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        match deserializer.deserialize_any(NodeVisitor)? {
            Node::Literal(literal) => Ok(literal.scalar()),
            _ => Err(de::Error::custom("a number or a boolean is expected")),
        }
    }
}

struct NodeVisitor;

impl<'de> Visitor<'de> for NodeVisitor {
    type Value = Node;

    fn expecting(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("any value")
    }

    fn visit_unit<E>(self) -> Result<Node, E> {
        Ok(Node::Null)
    }

    fn visit_bool<E>(self, v: bool) -> Result<Node, E> {
        Ok(v.into())
    }

    fn visit_i64<E>(self, v: i64) -> Result<Node, E> {
        Ok(v.into())
    }

    fn visit_u64<E>(self, v: u64) -> Result<Node, E> {
        Ok(v.into())
    }

    fn visit_i128<E>(self, v: i128) -> Result<Node, E> {
        Ok(v.into())
    }

    fn visit_f64<E>(self, v: f64) -> Result<Node, E> {
        Ok(v.into())
    }

    fn visit_str<E>(self, v: &str) -> Result<Node, E> {
        Ok(Node::Str(v.to_owned()))
    }

    fn visit_seq<A: SeqAccess<'de>>(self, seq: A) -> Result<Node, A::Error> {
        Vec::deserialize(SeqAccessDeserializer::new(seq)).map(Node::List)
    }

    fn visit_map<A: MapAccess<'de>>(self, mut map: A) -> Result<Node, A::Error> {
        let mut entries: Vec<(Sp<String>, Tree)> = Vec::new();
        while let Some(entry) = map.next_entry()? {
            entries.push(entry);
        }
        Ok(Node::Map(entries))
    }
}
