//! Routes as an `OpenAPI` 3.1 document.

use axum::http::Method;
use schemars::SchemaGenerator;
use schemars::generate::SchemaSettings;
use serde_json::{Value, json};

use super::route::{ApiError, ApiRoute, BASE, JSON};

/// Status, name and meaning.
const REFUSALS: [(&str, &str, &str); 12] = [
    ("400", "Malformed", "The request cannot be read."),
    ("401", "Unauthorized", "The token is missing or unknown."),
    ("403", "Forbidden", "The caller lacks a role."),
    ("404", "NotFound", "There is no such run, job, runbook or inventory."),
    ("408", "Timeout", "The request did not arrive in time."),
    ("409", "Conflict", "The request does not fit the current state."),
    ("413", "TooLarge", "The body is too large."),
    ("415", "NotJson", "The content type is not `application/json`."),
    ("421", "UnknownHost", "The server does not have this host name."),
    ("422", "Invalid", "A value is invalid."),
    ("429", "TooManyRequests", "The caller has reached a limit."),
    ("503", "Unavailable", "The journal or the process of a run does not answer."),
];

pub fn document(routes: &[ApiRoute]) -> Value {
    let settings =
        SchemaSettings::draft2020_12().with(|settings| settings.definitions_path = "/components/schemas".into());
    // a field with a default is optional in a request, and always present in a response
    let mut inputs = settings.clone().with(|settings| settings.inline_subschemas = true).into_generator();
    let mut outputs = settings.for_serialize().into_generator();
    let mut paths = json!({});
    let mut responses = json!({});
    for route in routes {
        paths[route.path][route.method.as_str().to_lowercase()] = operation(route, &mut inputs, &mut outputs);
    }
    let refusal = content(outputs.subschema_for::<ApiError>().as_value());
    for (_, name, meaning) in REFUSALS {
        responses[name] = json!({ "description": meaning, "content": refusal });
    }
    json!({
        "openapi": "3.1.0",
        "info": { "title": "refloat", "version": env!("CARGO_PKG_VERSION") },
        "servers": [{ "url": BASE }],
        "security": [{ "token": [] }],
        "paths": paths,
        "components": {
            "securitySchemes": { "token": { "type": "http", "scheme": "bearer" } },
            "responses": responses,
            "schemas": outputs.take_definitions(true),
        },
    })
}

fn operation(route: &ApiRoute, inputs: &mut SchemaGenerator, outputs: &mut SchemaGenerator) -> Value {
    let words = route.summary.split(' ').filter(|word| !["a", "the", "this"].contains(word));
    let id = words.collect::<Vec<_>>().join("_").to_lowercase();
    let mut operation = json!({ "operationId": id, "summary": route.summary });
    let names = route.path.split('/').filter_map(|part| part.strip_prefix('{')?.strip_suffix('}'));
    let in_path = |name: &str| json!({ "name": name, "in": "path", "required": true, "schema": { "type": "string" } });
    let mut parameters: Vec<Value> = names.map(in_path).collect();
    let input = (route.input)(inputs).to_value();
    if route.method == Method::GET {
        let fields = input["properties"].as_object().into_iter().flatten();
        parameters.extend(fields.map(|(name, schema)| in_query(name, schema.clone())));
    } else {
        operation["requestBody"] = json!({ "required": true, "content": content(&input) });
    }
    operation["parameters"] = parameters.into();
    let output = json!({ route.media: { "schema": (route.output)(outputs) } });
    operation["responses"]["200"] = json!({ "description": "Success.", "content": output });
    for (status, name, _) in REFUSALS {
        operation["responses"][status] = json!({ "$ref": format!("#/components/responses/{name}") });
    }
    operation
}

/// A query leaves a value out, and has no null.
fn in_query(name: &str, mut schema: Value) -> Value {
    if let Some(first) = schema["type"].get(0).cloned() {
        schema["type"] = first;
    }
    if let Some(Value::Array(choices)) = schema.get_mut("enum") {
        choices.retain(|choice| !choice.is_null());
    }
    let description = schema.as_object_mut().and_then(|schema| schema.remove("description"));
    json!({ "name": name, "in": "query", "description": description.unwrap_or_else(|| name.into()), "schema": schema })
}

fn content(schema: &Value) -> Value {
    json!({ JSON: { "schema": schema } })
}
