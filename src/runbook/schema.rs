//! The JSON schema of runbooks for editors: the fields of a step, all of its actions, and keys that have several forms.

use std::borrow::Cow;

use schemars::{JsonSchema, Schema, SchemaGenerator, json_schema};
use serde_json::{Value, json};

use super::{ValueType, flow, gate, pick, rolling, step, uses, wait, watch};
use refloat_action::{inspect, registry, schema as actions};
use refloat_text::schema::{self, forms};

/// One thing that a step can do, for people.
#[derive(Clone, Debug)]
pub struct StepKindInfo {
    /// The key under which an author writes it.
    pub key: &'static str,
    /// One-line summary.
    pub about: &'static str,
    /// The effect of repeating the action.
    pub effect: &'static str,
    pub example: &'static str,
    pub schema: fn(&mut SchemaGenerator) -> Schema,
}

/// All that a step can do, by its keys.
pub fn all() -> Vec<StepKindInfo> {
    let leaves = registry::entries().map(|entry| StepKindInfo {
        key: entry.key,
        about: entry.about,
        effect: entry.effect,
        example: entry.example,
        schema: entry.schema,
    });
    let mut all: Vec<StepKindInfo> = OWN.iter().cloned().chain(leaves).collect();
    all.sort_by_key(|about| about.key);
    all
}

const OWN: &[StepKindInfo] = &[
    StepKindInfo {
        key: "ask",
        about: "Ask for a value; later steps read it as the output `answer`.",
        effect: "a gate: nothing is touched",
        example: "id: how\nask: { message: \"How many may fail?\", type: int, default: 1 }\n",
        schema: |g| g.subschema_for::<gate::AskFields>(),
    },
    StepKindInfo {
        key: "confirm",
        about: "Wait for a confirmation; without one, the run is refused.",
        effect: "a gate: nothing is touched",
        example: "id: agree\nconfirm: { message: \"This cannot be undone.\", type: web }\n",
        schema: |g| g.subschema_for::<gate::ConfirmFields>(),
    },
    StepKindInfo {
        key: "gather",
        about: "Read values from hosts and save them as outputs.",
        effect: "reads",
        example: "id: see\nhosts: web\ngather:\n  version: { command: web --version }\n  size: { path: /srv/web, value: result.size_bytes, optional: true }\n",
        schema: |g| map_of(&g.subschema_for::<actions::ProbeForm>()),
    },
    StepKindInfo {
        key: "look",
        about: "Show what commands and other probes say, also their errors, and save the values as outputs. A text is a command.",
        effect: "reads, and never fails",
        example: "id: see\nhosts: web\nlook:\n  usage: df -h /srv/web\n  status: { http: \"http://127.0.0.1:8080/status\", parse: json }\n",
        schema: |g| {
            let entry = json_schema!({ "anyOf": [{ "type": "string" }, g.subschema_for::<actions::ProbeForm>()] });
            json_schema!({ "anyOf": [{ "type": "string" }, map_of(&entry)] })
        },
    },
    StepKindInfo {
        key: "manual",
        about: "Wait for something done by hand; with `done_when`, the run continues once the guards hold.",
        effect: "a gate: nothing is touched",
        example: "id: power\nmanual: { instructions: \"Cut the power of {{targets.all_web}}.\", deadline: 30m }\n",
        schema: |g| json_schema!({ "anyOf": [{ "type": "string" }, g.subschema_for::<gate::ManualFields>()] }),
    },
    StepKindInfo {
        key: "inspect",
        about: "Read the servers of a built-in system, get the advice, and refuse a way that is not safe.",
        effect: "reads",
        example: "id: cluster\ninspect: { system: consul, servers: web }\n",
        schema: |g| g.subschema_for::<inspect::InspectFields>(),
    },
    StepKindInfo {
        key: "pick",
        about: "Choose hosts when the step runs; each choice becomes a target.",
        effect: "reads",
        example: "id: choose\npick:\n  up: { from: web, reachable: true }\n",
        schema: |g| map_of(&g.subschema_for::<pick::Fields>()),
    },
    StepKindInfo {
        key: "require",
        about: "Check that guards hold; if not, the run is refused, or fails after its first change.",
        effect: "reads",
        example: "id: safe\nhosts: web\nrequire: { path: /srv/web, message: there is nothing to serve }\n",
        schema: |g| g.subschema_for::<actions::GuardsForm>(),
    },
    StepKindInfo {
        key: "steps",
        about: "Group steps that share settings and are undone together.",
        effect: "what its steps do",
        example: "id: both\nhosts: web\nsteps:\n  - id: one\n    note: first\n  - id: two\n    note: second\n",
        schema: |g| json_schema!({ "type": "array", "items": g.subschema_for::<StepOrInclude>() }),
    },
    StepKindInfo {
        key: "symptom",
        about: "Check for the outage that the runbook is for; if the guards do not hold, there is nothing to recover.",
        effect: "reads",
        example: "id: lost\nsymptom: { down: { hosts: web, ports: [ 80 ] } }\n",
        schema: |g| g.subschema_for::<actions::GuardsForm>(),
    },
    StepKindInfo {
        key: "use",
        about: "Run another runbook as a step; its outputs become outputs of this step.",
        effect: "what its steps do",
        example: "id: part\nuse: { runbook: web/restart, params: { release: \"2\" } }\n",
        schema: |g| g.subschema_for::<uses::Fields>(),
    },
    StepKindInfo {
        key: "wait",
        about: "Wait until guards hold.",
        effect: "reads",
        example: "id: healthy\nhosts: web\nwait: { within: 30s, hold: 2s, until: { port: 80 } }\n",
        schema: |g| g.subschema_for::<wait::Fields>(),
    },
    StepKindInfo {
        key: "watch",
        about: "Check the logs for lines since an earlier step; beside an action, since the start of the action.",
        effect: "reads",
        example: "id: said\nhosts: web\nwatch: { log: \"journal:web.service\", since: start, within: 30s, expect: [ { line: ready } ] }\n",
        schema: |g| g.subschema_for::<watch::Fields>(),
    },
];

fn map_of(schema: &Schema) -> Schema {
    json_schema!({ "type": "object", "additionalProperties": schema, "minProperties": 1 })
}

/// A step: its settings, and exactly one action.
#[derive(Debug)]
pub struct StepForm;

impl JsonSchema for StepForm {
    fn schema_name() -> Cow<'static, str> {
        "a-step".into()
    }

    fn json_schema(generator: &mut SchemaGenerator) -> Schema {
        let mut whole = schema::fields::<step::Fields>(generator);
        schema::add(&mut whole, &schema::fields::<flow::Fields>(generator));
        let steps = json_schema!({ "type": "array", "items": generator.subschema_for::<StepOrInclude>() });
        schema::property(
            &mut whole,
            "always",
            schema::described(steps, "Steps of a group that always run, even after a failure."),
        );
        let all = all();
        for about in &all {
            let words = format!("{}\n\nEffect: {}. For example:\n\n{}", about.about, about.effect, about.example);
            let value = schema::described((about.schema)(generator), &words);
            schema::property(&mut whole, about.key, value);
        }
        let keys: Vec<&str> = all.iter().map(|about| about.key).filter(|key| *key != "watch").collect();
        let others: Vec<Value> = keys.iter().map(|key| json!({ "required": [key] })).collect();
        let alone = json!({ "required": ["watch"], "properties": { "watch": { "required": ["since"] } }, "not": { "anyOf": others } });
        schema::exactly_one(&mut whole, keys, vec![alone]);
        whole
    }
}

forms! {
    /// An entry of a list of steps.
    StepOrInclude, "step-or-include" => |g| json_schema!({
        "if": { "type": "object", "required": ["include"] },
        "then": {
            "properties": {
                "include": { "type": "string", "description": "A part, whose steps take this place." },
                "hosts": schema::described(g.subschema_for::<refloat_inventory::Selector>(), "For steps without hosts."),
                "stage": { "type": "string", "description": "The stage that begins with the first step of the part." },
            },
            "additionalProperties": false,
        },
        "else": g.subschema_for::<StepForm>(),
    });
    /// A param.
    ParamForm, "param" => |g| without(schema::fields::<super::params::Fields>(g), &["log"]);
    /// A var.
    VarForm, "var" => |g| {
        let mut form = without(schema::fields::<super::params::Fields>(g), &["host", "hosts"]);
        form.get_mut("properties").and_then(Value::as_object_mut).map(|properties| properties.remove("of"));
        form
    };
    /// The sizes of batches, or a map with more settings.
    RollingForm, "rolling-form" => |g| json_schema!({ "anyOf": [
        g.subschema_for::<refloat_text::OneOrMany<refloat_text::HostAmount>>(),
        g.subschema_for::<rolling::RollingFields>(),
    ] });
    /// A list, or an expression in braces that gives one.
    ValuesForm, "values" => |_| json_schema!({ "anyOf": [
        { "type": "array" },
        { "type": "string", "pattern": "\\{\\{" },
    ] });
    /// A list, or an expression that gives one.
    ItemsForm, "items" => |g| json_schema!({ "anyOf": [{ "type": "array" }, g.subschema_for::<refloat_template::Expr>()] });
    /// `true` for root, or the name of a user.
    SudoForm, "sudo" => |_| json_schema!({ "type": ["boolean", "string"], "examples": [true, "postgres"] });
    /// How to undo a step: `auto`, `again`, `none`, or a list of actions. In a list, `auto` undoes what the step did.
    UndoForm, "undo" => |g| json_schema!({ "anyOf": [
        { "enum": ["auto", "again", "none"] },
        { "type": "array", "minItems": 1, "items": { "anyOf": [ { "const": "auto" }, undo_entry(g) ] } },
    ] });
}

/// One entry of an `undo` list: an action and nothing else.
fn undo_entry(generator: &mut SchemaGenerator) -> Schema {
    let mut entry = json_schema!({ "type": "object", "additionalProperties": false });
    let all = all();
    let mut keys = Vec::new();
    for about in all.iter().filter(|about| about.key == "wait" || registry::is_on_hosts(about.key)) {
        let value = schema::described((about.schema)(generator), about.about);
        schema::property(&mut entry, about.key, value);
        keys.push(about.key);
    }
    schema::exactly_one(&mut entry, keys, Vec::new());
    entry
}

/// Without some words of `type`.
fn without(mut limits: Schema, types: &[&str]) -> Schema {
    let words: Vec<&str> = ValueType::ALL.iter().map(|kind| kind.word()).filter(|word| !types.contains(word)).collect();
    schema::property(&mut limits, "type", json!({ "description": "The type.", "enum": words }));
    limits
}
