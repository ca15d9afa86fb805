//! Values for a step that may occur several times in a test or drill: one value, or a list with one for each time.

use std::borrow::Cow;

use schemars::{JsonSchema, Schema, SchemaGenerator};
use serde::de::DeserializeOwned;
use serde::{Deserialize, Deserializer};

use refloat_text::{NodeShape, OneOrMany, Shaped, shaped};

/// A list of one is not the same as its value: a list runs out.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Succession<T> {
    /// The same value every time.
    Any(T),
    /// For the first time, the second, and so on.
    Each(Vec<T>),
}

impl<T> Succession<T> {
    /// All values, in order.
    pub fn values(&self) -> &[T] {
        match self {
            Self::Any(one) => std::slice::from_ref(one),
            Self::Each(all) => all,
        }
    }

    pub fn map<U>(&self, mut change: impl FnMut(&T) -> U) -> Succession<U> {
        match self {
            Self::Any(one) => Succession::Any(change(one)),
            Self::Each(all) => Succession::Each(all.iter().map(change).collect()),
        }
    }
}

impl<T: DeserializeOwned> Shaped for Succession<T> {
    fn from_shape<'de, D: Deserializer<'de>>(shape: NodeShape, form: D) -> Result<Self, D::Error> {
        if shape == NodeShape::List {
            Vec::deserialize(form).map(Self::Each)
        } else {
            T::deserialize(form).map(Self::Any)
        }
    }
}

impl<'de, T: DeserializeOwned> Deserialize<'de> for Succession<T> {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        shaped(deserializer)
    }
}

impl<T: JsonSchema> JsonSchema for Succession<T> {
    fn inline_schema() -> bool {
        true
    }

    fn schema_name() -> Cow<'static, str> {
        OneOrMany::<T>::schema_name()
    }

    fn json_schema(generator: &mut SchemaGenerator) -> Schema {
        OneOrMany::<T>::json_schema(generator)
    }
}
