//! Writes the operator's files for reaching the hosts of a lab: keys, `known_hosts`, `ssh_config` and the inventory.

use std::fmt::Write as _;
use std::path::Path;

use indexmap::IndexMap;
use serde_json::json;

use refloat_base::process;
use refloat_text::yaml;

use super::error::LabError;
use super::files::{read, run, write};
use super::record::{LabEndpoint, Record};

/// Keys for the operator and each host.
pub(super) fn write_keys(dir: &Path, places: &[LabEndpoint]) -> Result<(), LabError> {
    keygen(&dir.join("id"), "refloat lab")?;
    let mut known = String::new();
    for LabEndpoint { name, address, port } in places {
        let key = dir.join("key").join(name);
        keygen(&key, name)?;
        let public = read(&key.with_extension("pub"))?;
        let mut words = public.split_ascii_whitespace();
        let kind = words.next().unwrap_or_default();
        let data = words.next().unwrap_or_default();
        let _ = match port {
            22 => writeln!(known, "{name},{address} {kind} {data}"),
            _ => writeln!(known, "[{name}]:{port},[{address}]:{port} {kind} {data}"),
        };
    }
    write(&dir.join("known_hosts"), 0o644, &known)
}

fn keygen(path: &Path, comment: &str) -> Result<(), LabError> {
    let mut command = process::blocking("ssh-keygen");
    command.args(["-q", "-t", "ed25519", "-N", "", "-C", comment, "-f"]).arg(path);
    run(&mut command).map(drop)
}

/// The file for ssh's `-F`.
pub(super) fn ssh_config(dir: &Path, places: &[LabEndpoint], user: &str) -> String {
    let mut text = String::new();
    for LabEndpoint { name, address, port } in places {
        let _ = writeln!(text, "Host {name} {address}\n  HostName {address}\n  Port {port}");
    }
    let _ = write!(
        text,
        "Host *\n  User {user}\n  IdentityFile {id}\n  IdentitiesOnly yes\n  IdentityAgent none\n  UserKnownHostsFile {known}\n  \
         GlobalKnownHostsFile /dev/null\n  StrictHostKeyChecking yes\n  UpdateHostKeys no\n  BatchMode yes\n  \
         ConnectTimeout 5\n  KexAlgorithms curve25519-sha256\n",
        id = ssh_path(&dir.join("id")),
        known = ssh_path(&dir.join("known_hosts")),
    );
    text
}

/// Quotes a path for `ssh_config`, and escapes `%`.
fn ssh_path(path: &Path) -> String {
    format!("\"{}\"", path.display().to_string().replace('%', "%%"))
}

/// The lab's inventory, in refloat's own form. Values are written as JSON, which YAML contains.
pub(super) fn inventory(record: &Record) -> Result<String, LabError> {
    let spec = &record.spec;
    let places = &record.places;
    let manager = spec.class.name();
    let mut text = String::from("# Written by `refloat lab up`.\ninventory: lab\n");
    let vars = spec.vars(record.mode)?;
    if !vars.is_empty() {
        text.push_str(&yaml::data(&json!({ "vars": vars })));
    }
    text.push_str("hosts:\n");
    let mut groups: IndexMap<&str, Vec<&str>> = IndexMap::new();
    for (host, place) in spec.hosts.iter().zip(places) {
        let _ = write!(text, "  {}:\n    address: {}\n", host.name, place.address);
        if place.port != 22 {
            let _ = writeln!(text, "    port: {}", place.port);
        }
        let _ = writeln!(
            text,
            "    connect: {{ ssh_config: ssh_config, user: {}, service_manager: {manager}, drill: true }}",
            json!(record.user)
        );
        if !host.vars.is_empty() {
            let _ = writeln!(text, "    vars: {}", json!(host.vars));
        }
        for group in &host.groups {
            groups.entry(group).or_default().push(&host.name);
        }
    }
    if !groups.is_empty() {
        text.push_str("groups:\n");
    }
    for (group, members) in groups {
        let _ = write!(text, "  {group}:\n    hosts: [{}]\n", members.join(", "));
    }
    Ok(text)
}
