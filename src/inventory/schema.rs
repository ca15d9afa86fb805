//! The JSON schema of inventories and selectors for editors.

use std::borrow::Cow;

use schemars::{JsonSchema, Schema, SchemaGenerator, json_schema};
use serde_json::Value;

use super::file::File;
use super::selector::Selector;
use refloat_text::schema;

pub fn schema() -> Value {
    schema::whole(schema::fields::<File>)
}

impl JsonSchema for Selector {
    fn schema_name() -> Cow<'static, str> {
        "selector".into()
    }

    fn json_schema(_: &mut SchemaGenerator) -> Schema {
        json_schema!({
            "description": "Hosts: a target, a group or a host. Also `a:b` (both), `a:!b` (a without b), `a:&b` (in both), `web-*`, `web-[1:3]`, `web[0]`, or a list.",
            "anyOf": [{ "type": "string" }, { "type": "array", "items": { "type": "string" }, "minItems": 1 }],
        })
    }
}
