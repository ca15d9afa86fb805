//! Runs a program that prints an inventory: without arguments for refloat's format, with `--list` for Ansible's.

use std::fs::File;
use std::io::Read as _;
use std::os::unix::fs::PermissionsExt as _;
use std::path::Path;
use std::time::Duration;

use indexmap::IndexSet;
use serde_json::{Map, Value as Json, json};

use super::error::{Result, SourceError};
use refloat_base::process;
use refloat_controller::program::{self, FinishedProgram};
use refloat_text as text;

/// The top-level keys of refloat's format.
const KEYS: [&str; 5] = ["inventory", "vars", "connect", "hosts", "groups"];

/// Whether a file is a program. Its mode alone does not tell: on some file systems every file is executable.
pub fn is_program(path: &Path) -> Result<bool> {
    let is_yaml = path.extension().is_some_and(|ending| ending == "yaml" || ending == "yml");
    let Some(meta) = path.metadata().ok().filter(|meta| meta.is_file() && !is_yaml) else { return Ok(false) };
    let is_executable = meta.permissions().mode() & 0o111 != 0;
    let mut start = Vec::new();
    if File::open(path).and_then(|file| file.take(256).read_to_end(&mut start)).is_err() {
        return Ok(is_executable);
    }

    match start.split(|byte| *byte == b'\n').next().unwrap_or_default() {
        [0xef, 0xbb, 0xbf, b'#', b'!', ..] | [b'#', b'!', .., b'\r'] => Err(SourceError::WindowsText(path.to_owned())),
        [b'#', b'!', ..] | [0x7f, b'E', b'L', b'F', ..] => {
            is_executable.then_some(true).ok_or_else(|| SourceError::NotExecutable(path.to_owned()))
        }
        _ => Ok(false),
    }
}

/// Runs the program. Returns refloat's YAML, or Ansible's JSON with `_meta`.
pub fn run(path: &Path, timeout: Duration) -> Result<String> {
    let call = |arguments: &[&str]| program::run(process::blocking(path).args(arguments), timeout);
    let printed = |finished: FinishedProgram| -> Result<String> { Ok(text::from_bytes(&finished.success()?)?) };
    let plain = printed(call(&[])?);
    if plain.as_deref().is_ok_and(is_native) {
        return plain;
    }
    let listed = printed(call(&["--list"])?).map_err(|why| match &plain {
        Err(first) if first.to_string() == why.to_string() => why,
        Err(first) => why.during(format!("{first}; with --list")),
        Ok(_) => why.during("with --list"),
    })?;
    let mut list: Map<String, Json> = match serde_json::from_str(&listed) {
        Ok(list) => list,
        // it ignores arguments, and the inventory parser gives the best error for its output
        Err(_) if plain.as_ref().is_ok_and(|plain| *plain == listed) => return plain,
        Err(error) => return Err(SourceError::NotAnObject("with --list, the program", error)),
    };
    if list.get("_meta").is_none_or(|meta| meta["hostvars"].is_null()) {
        let mut all = Map::new();
        for host in hosts(&list) {
            let vars =
                call(&["--host", host]).map_err(SourceError::from).and_then(printed).and_then(|text| host_vars(&text));
            all.insert(host.to_owned(), vars.map_err(|why| why.during(format!("with --host {host}")))?.into());
        }
        list.insert("_meta".to_owned(), json!({ "hostvars": all }));
    }
    Ok(format!("{:#}\n", Json::from(list)))
}

/// Whether an output is meant as refloat's format, valid or not.
fn is_native(text: &str) -> bool {
    let Ok(map) = serde_json::from_str::<Map<String, Json>>(text) else {
        return text.lines().filter_map(|line| line.split_once(':')).any(|(key, _)| KEYS.contains(&key));
    };
    let is_ours = |(key, value): (&String, &Json)| KEYS.contains(&key.as_str()) && !value.is_array();
    map.get("inventory").is_some_and(Json::is_string) || !map.is_empty() && map.iter().all(is_ours)
}

fn host_vars(text: &str) -> Result<Map<String, Json>> {
    let text = if text.trim().is_empty() { "{}" } else { text };
    serde_json::from_str(text).map_err(|error| SourceError::NotAnObject("the program", error))
}

/// The hosts in the output of `--list`.
fn hosts(list: &Map<String, Json>) -> IndexSet<&str> {
    let mut hosts = IndexSet::new();
    for (name, group) in list.iter().filter(|(name, _)| *name != "_meta") {
        // Ansible takes a map without these keys for a host and its vars
        if group.is_object() && ["hosts", "vars", "children"].iter().all(|key| group.get(key).is_none()) {
            hosts.insert(name.as_str());
        }
        hosts.extend(group.get("hosts").unwrap_or(group).as_array().into_iter().flatten().filter_map(Json::as_str));
    }
    hosts
}
