//! JSON schemas for the keys of probes and guards that have several forms.

use schemars::{JsonSchema, Schema, SchemaGenerator, json_schema};

use super::guard;
use super::probe;
use super::reach;
use refloat_text::schema::{self, forms};

forms! {
    /// A shell command, or its long form.
    CommandProbeForm, "command-probe" => |g| either(&g.subschema_for::<probe::CommandFields>());
    /// A URL or its long form.
    HttpProbeForm, "http-probe" => |g| either(&g.subschema_for::<probe::RequestFields>());
    /// The subject of `launch`, or its long form.
    LaunchForm, "launch-probe" => |g| either(&g.subschema_for::<probe::fact::LaunchFields>());
    /// The subject of `settings`, or its long form.
    SettingsForm, "settings-probe" => |g| either(&g.subschema_for::<probe::fact::SettingsFields>());
    /// The subject of `volume`, or its long form.
    VolumeForm, "volume-probe" => |g| either(&g.subschema_for::<probe::fact::VolumeFields>());
    /// The subject of `certificate`, or its long form.
    CertificateForm, "certificate-probe" => |g| either(&g.subschema_for::<probe::fact::CertificateFields>());
    /// The subject of `last_exit`, or its long form.
    LastExitForm, "last-exit-probe" => |g| either(&g.subschema_for::<probe::fact::LastExitFields>());
    /// The subject of `raft_log`, or its long form.
    RaftLogForm, "raft-log-probe" => |g| either(&g.subschema_for::<probe::fact::RaftLogFields>());
    /// The subject of `etcd_log`, or its long form.
    EtcdLogForm, "etcd-log-probe" => |g| either(&g.subschema_for::<probe::fact::EtcdLogFields>());
    /// A product whose API is found by its own variables.
    ApiForm, "api" => |_| json_schema!({ "enum": reach::names().collect::<Vec<_>>() });
    /// A port, or `address:port`.
    PortForm, "port" => |_| json_schema!({ "type": ["integer", "string"], "minimum": 1, "maximum": 65535 });
    /// The format in which to parse a text.
    ParseForm, "parse" => |_| json_schema!({ "anyOf": [
        { "enum": probe::PARSE_WORDS },
        { "type": "object", "properties": { "regex": { "type": "string" } }, "required": ["regex"],
          "additionalProperties": false },
    ] });
    /// A probe.
    ProbeForm, "a-probe" => |g| {
        let mut probe = schema::fields::<probe::ProbeFields>(g);
        schema::exactly_one(&mut probe, probe::KINDS.iter().copied(), Vec::new());
        probe
    };
    /// One guard.
    GuardForm, "a-guard" => |g| {
        let mut whole = schema::fields::<guard::GuardFields>(g);
        schema::add(&mut whole, &schema::fields::<probe::ProbeFields>(g));
        let kinds = guard::KINDS.iter().chain(probe::KINDS).copied();
        let others: Vec<_> = kinds.clone().map(|key| serde_json::json!({ "required": [key] })).collect();
        let plain = serde_json::json!({ "required": ["that"], "not": { "anyOf": others } });
        schema::exactly_one(&mut whole, kinds, vec![plain]);
        whole
    };
    /// One guard or a list of them.
    GuardsForm, "guards" => |g| {
        let one = g.subschema_for::<GuardForm>();
        json_schema!({ "anyOf": [one, { "type": "array", "items": one }] })
    };
    /// On every host.
    EveryForm, "every-host" => |g| asked::<guard::EveryFields>(g);
    /// On a number of hosts.
    CountForm, "count-hosts" => |g| asked::<guard::CountFields>(g);
    /// The values of hosts.
    ComparedForm, "compare-hosts" => |g| asked::<guard::ValueFields>(g);
}

/// A string, or the `long` form.
fn either(long: &Schema) -> Schema {
    json_schema!({ "anyOf": [{ "type": "string" }, long] })
}

/// The schema of a guard over several hosts, with an optional probe.
fn asked<T: JsonSchema>(generator: &mut SchemaGenerator) -> Schema {
    let mut whole = schema::fields::<T>(generator);
    let own = whole.get("properties").and_then(|all| all.get("value")).cloned();
    schema::add(&mut whole, &schema::fields::<probe::ProbeFields>(generator));
    if let Some(value) = own {
        schema::property(&mut whole, "value", value);
    }
    whole
}
