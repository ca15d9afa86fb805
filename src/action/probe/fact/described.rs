//! The facts of a simulated host: what its test describes, with the rest filled in.

use serde_json::{Map, Value as Json, json};

use super::model::{FACTS, FactProbe, LAUNCH};
use refloat_base::diag::Diagnostics;
use refloat_base::nearest::nearest;
use refloat_text::{Node, Sp, Tree};

/// Fields that are empty lists unless they are described.
const LISTS: &[&str] = &[
    "others",
    "files",
    "folders",
    "addresses",
    "names",
    "lines",
    "servers",
    "members",
    "checksums",
    "errors",
    "restarts",
    "chain",
];

/// Fields that are false unless they are described.
const SWITCHES: &[&str] = &["running", "defaults", "expired", "failed", "pending", "fenced", "auth"];

/// The whole result. `free_percent` is the room on the disk of a volume, which has 100 GiB.
pub(super) fn complete(fact: &FactProbe, subject: &str, described: Option<Json>, free_percent: u64) -> Json {
    let has_default = matches!(fact, FactProbe::Volume(_) | FactProbe::LastExit(_));
    let missing = || json!({ "error": format!("the test does not describe `{} {subject}`", fact.key()) });
    let given = described.unwrap_or_else(|| if has_default { json!({}) } else { missing() });
    let has = |field: &str| !given[field].is_null();
    let entries = given["index"].as_u64().is_some_and(|index| index > 0);
    let free = free_percent << 30;
    let usual = match fact {
        FactProbe::RaftLog(_) | FactProbe::EtcdLog(_) if has("unmounted") => {
            json!({ "state": "unknown", "error": super::not_mounted(given["unmounted"].as_str().unwrap_or_default()) })
        }
        FactProbe::RaftLog(_) | FactProbe::EtcdLog(_) if has("error") => json!({ "state": "unknown" }),
        FactProbe::RaftLog(_) | FactProbe::EtcdLog(_) if has("damage") => json!({ "state": "damaged" }),
        FactProbe::RaftLog(_) | FactProbe::EtcdLog(_) => json!({
            "state": if entries { "read" } else { "empty" }, "term": 0, "index": 0, "commit": 0, "snapshot": 0,
            "store": entries.then_some("raft.db"), "db": entries, "started": entries, "size": 0, "db_size": 0,
        }),
        _ if has("error") => json!({}),
        FactProbe::Launch(_) => json!({ "found": true }),
        FactProbe::Volume(_) => json!({
            "exists": true, "path": subject, "mount": "/", "writable": true, "free_bytes": free,
            "free_percent": free_percent,
            "full": given["free_bytes"].as_u64().unwrap_or(free) < refloat_facts::volume::LEAST_BYTES,
        }),
        FactProbe::Certificate(_) => json!({ "valid": given["expired"] != true, "for_clients": true }),
        FactProbe::Settings(_) | FactProbe::LastExit(_) => json!({}),
    };
    let mut result = filled(fact.fields(), &given, &usual);
    if let FactProbe::Settings(settings) = fact {
        // without a word on the launch, an error is about all of it
        let launch = if has("launch") { given["launch"].clone() } else { json!({ "error": given["error"] }) };
        let usual = json!({ "found": launch["error"].is_null().then_some(true) });
        result["launch"] = filled(LAUNCH, &launch, &usual);
        let value = |(name, is_list): (&Sp<String>, bool)| {
            let mut value = given["values"][&name.value].clone();
            if let (Some((_, block)), Some(all)) =
                (settings.blocks.iter().find(|(own, _)| own.value == name.value), value.as_array_mut())
            {
                for one in all.iter_mut().filter_map(Json::as_object_mut) {
                    for key in block.keys.iter().chain(&block.switches).chain(&block.paths) {
                        one.entry(key).or_insert(Json::Null);
                    }
                }
            }
            (name.value.clone(), if is_list && value.is_null() { json!([]) } else { value })
        };
        result["values"] = settings.names().map(value).collect::<Map<_, _>>().into();
    }
    result
}

/// A map of all `fields`, from `given`, else from `usual`, else empty.
fn filled(fields: &[&str], given: &Json, usual: &Json) -> Json {
    let is_read = given["error"].is_null() && usual["error"].is_null();
    let field = |name: &&str| {
        let value = given.get(name).or_else(|| usual.get(name)).cloned().unwrap_or_else(|| match name {
            name if is_read && LISTS.contains(name) => json!([]),
            name if is_read && SWITCHES.contains(name) => json!(false),
            _ => Json::Null,
        });
        ((*name).to_owned(), value)
    };
    fields.iter().map(field).collect::<Map<_, _>>().into()
}

/// Reports a description of a fact or a field that does not exist.
pub fn check_described(name: &str, tree: &Tree, diags: &Diagnostics) {
    let key = name.split(' ').next().unwrap_or_default();
    let Some((_, fields)) = FACTS.iter().find(|(known, _)| *known == key && name.len() > key.len()) else {
        let keys: Vec<&str> = FACTS.iter().map(|(key, _)| *key).collect();
        let help = format!("write one of {}, a space, and its subject or `*`", keys.join(", "));
        diags.error("wrong-value", tree.span, format!("`{name}` is not a fact with its subject")).help(help);
        return;
    };
    check_fields(key, fields, tree, diags);
    if let Some(launch) = tree.get("launch") {
        check_fields("launch", LAUNCH, launch, diags);
    }
}

fn check_fields(key: &str, fields: &[&str], tree: &Tree, diags: &Diagnostics) {
    if !matches!(tree.value, Node::Map(_) | Node::Null) {
        diags.error("wrong-type", tree.span, format!("expected the fields of `{key}`, found {}", tree.value.kind()));
    }
    for (field, _) in tree.entries().iter().filter(|(field, _)| !fields.contains(&field.value.as_str())) {
        let help = nearest(field, fields.iter().copied())
            .map_or_else(|| format!("it has {}", fields.join(", ")), |near| format!("did you mean `{near}`?"));
        diags.error("unknown-key", field.span, format!("`{key}` has no field `{}`", field.value)).help(help);
    }
}
