//! Defines the stored form of a plan: enough to resume it on another machine and to verify that it is unchanged.

use std::collections::BTreeMap;
use std::path::PathBuf;
use std::sync::Arc;

use indexmap::IndexMap;
use serde::{Deserialize, Serialize};

use refloat_action::ShellRules;
use refloat_base::digest::{Digest, hex};
use refloat_base::span::Sources;
use refloat_inventory::Inventory;
use refloat_runbook::Runbook;
use refloat_template::Value;

use super::Plan;
use super::external_values::VarName;
use super::hosts::Found;
use super::limit::HostLimit;
use super::params::Resolved;
use super::stored_hosts::{StoredHost, Values};

/// The formats that can be read; the last is written. 3 has `shared`, 4 has `hooks`, and 5 has
/// [`ShellRules::Strict`] and a `use` that inherits.
pub(super) const VERSIONS: [u32; 4] = [2, 3, 4, STRICT_SINCE];
pub(super) const STRICT_SINCE: u32 = 5;

/// The serialized form of a plan. Secrets appear only as references.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct StoredPlan {
    /// The format version.
    pub version: u32,
    pub runbook: String,
    /// The runbook's full text.
    pub text: String,
    /// The texts of the runbooks that it uses, by name.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub parts: BTreeMap<String, String>,
    /// The steps that the project's hooks have added. Their runbooks are among the `parts`.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub hooks: Vec<serde_json::Value>,
    /// Included texts, by the name of the including runbook and of the part.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub included: BTreeMap<String, BTreeMap<String, String>>,
    /// The params of parts that their `use` step does not set, by that step's path and the param.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub part_params: BTreeMap<String, BTreeMap<String, serde_json::Value>>,
    /// Vars from the environment, by runbook and var. Secrets are omitted and read again on restore.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub vars: BTreeMap<String, BTreeMap<String, serde_json::Value>>,
    /// The template files, by name.
    pub templates: BTreeMap<String, String>,
    /// The files that are sent verbatim, by name.
    #[serde(default)]
    pub files: BTreeMap<String, StoredFile>,
    pub params: BTreeMap<String, serde_json::Value>,
    pub targets: BTreeMap<String, Vec<String>>,
    /// The hosts that steps may be about.
    #[serde(default, skip_serializing_if = "HostLimit::is_none")]
    pub limit: HostLimit,
    pub inventory: String,
    /// The hosts that the plan may touch or read, in inventory order, plus stubs for hosts that selectors only name.
    /// The controller is the last, if it has vars.
    pub hosts: IndexMap<String, StoredHost>,
    /// Var values that many hosts share.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub shared: Vec<Arc<serde_json::Value>>,
    /// Empty groups that selectors name.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub empty: Vec<String>,
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(untagged)]
pub enum StoredFile {
    /// Valid UTF-8.
    Text(String),
    /// Any other content.
    Bytes {
        /// Two hex digits per byte.
        hex: String,
    },
}

impl StoredFile {
    fn new(bytes: &[u8]) -> Self {
        std::str::from_utf8(bytes).map_or_else(|_| Self::Bytes { hex: hex(bytes) }, |text| Self::Text(text.to_owned()))
    }

    /// Decodes the content. Returns `None` if the hex is invalid.
    pub fn bytes(&self) -> Option<Vec<u8>> {
        match self {
            Self::Text(text) => Some(text.clone().into_bytes()),
            Self::Bytes { hex } if hex.len().is_multiple_of(2) && hex.bytes().all(|b| b.is_ascii_hexdigit()) => {
                (0..hex.len()).step_by(2).map(|at| u8::from_str_radix(&hex[at..at + 2], 16).ok()).collect()
            }
            Self::Bytes { .. } => None,
        }
    }
}

/// The params of parts, by step path and param name.
type PartParams = IndexMap<String, IndexMap<String, Value>>;
type Texts = IndexMap<String, Arc<str>>;
/// Files that are sent verbatim, by name.
type Files = IndexMap<String, Arc<[u8]>>;

impl StoredPlan {
    pub(super) fn new(
        runbook: &Runbook,
        text: &str,
        (inventory, limit, found): (&Inventory, &HostLimit, &Found),
        (resolved, parts, vars): (&Resolved, &PartParams, &IndexMap<VarName, Value>),
        (templates, files): (&Texts, &Files),
        sources: &Sources,
    ) -> Self {
        let part_text = |book: &Arc<Runbook>| sources.get(book.name.span.source).text.to_string();
        let mut values = Values::default();
        let hosts = inventory.with_controller().filter_map(|host| {
            let kept = if found.has_vars_read(&host.name) {
                StoredHost::new(host, runbook, &mut values)
            } else if found.named.contains(&host.name) {
                StoredHost::only_named(host)
            } else {
                return None;
            };
            if host.name.is_controller() && kept.vars.is_empty() {
                return None;
            }
            Some((host.name.to_string(), kept))
        });
        let mut hosts: IndexMap<String, StoredHost> = hosts.collect();
        let shared = values.share(hosts.values_mut());
        let mut of_environment: BTreeMap<String, BTreeMap<String, serde_json::Value>> = BTreeMap::new();
        for ((book, name), value) in vars.iter().filter(|(_, value)| !matches!(value, Value::Secret(_))) {
            of_environment
                .entry(book.clone())
                .or_default()
                .insert(name.clone(), value.with_spellings_as_strings().to_json());
        }
        Self {
            version: VERSIONS[VERSIONS.len() - 1],
            hooks: runbook.hooks.iter().map(|step| Value::as_written(step).to_json()).collect(),
            vars: of_environment,
            runbook: runbook.name.value.clone(),
            text: text.to_owned(),
            templates: templates.iter().map(|(name, text)| (name.clone(), text.to_string())).collect(),
            files: files.iter().map(|(name, bytes)| (name.clone(), StoredFile::new(bytes))).collect(),
            parts: runbook.parts().map(|(_, uses, book)| (uses.runbook.value.clone(), part_text(book))).collect(),
            included: included(runbook, sources),
            part_params: parts.iter().map(|(path, values)| (path.clone(), kept(values))).collect(),
            params: kept(&resolved.known()),
            targets: resolved
                .targets
                .iter()
                .map(|(name, hosts)| (name.clone(), hosts.iter().map(ToString::to_string).collect()))
                .collect(),
            limit: limit.clone(),
            inventory: inventory.name().to_owned(),
            hosts,
            shared,
            empty: found.empty.iter().cloned().collect(),
        }
    }

    /// A run keeps the rules with which it began, also for its undo and its duties.
    pub(super) fn shell_rules(&self) -> ShellRules {
        if self.version >= STRICT_SINCE { ShellRules::Strict } else { ShellRules::Original }
    }

    /// The plan's digest. It ignores the folders of SSH config and identity files, which differ between machines.
    pub fn name(&self) -> Digest {
        let mut same = self.clone();
        let settings = same.hosts.values_mut().map(|host| &mut host.connect);
        for file in settings.flat_map(|connect| connect.ssh_config.iter_mut().chain(&mut connect.identity)) {
            *file = file.file_name().map(PathBuf::from).unwrap_or_default();
        }
        Digest::of(same.bytes())
    }

    /// Serializes the plan. Maps are sorted or in inventory order, so equal plans give equal bytes.
    ///
    /// # Panics
    /// Never: strings, numbers and maps of them always serialize.
    pub fn bytes(&self) -> Vec<u8> {
        serde_json::to_vec_pretty(self).expect("texts, numbers and maps of them are JSON")
    }
}

impl Plan {
    pub(super) fn kept(&self) -> StoredPlan {
        serde_json::from_slice(&self.stored).expect("it was made of that, or that of it")
    }
}

/// The texts included by a runbook and by the runbooks that it uses.
pub(super) fn included(runbook: &Runbook, sources: &Sources) -> BTreeMap<String, BTreeMap<String, String>> {
    let texts = |book: &Runbook| {
        book.included.iter().map(|(name, source)| (name.clone(), sources.get(*source).text.to_string())).collect()
    };
    runbook
        .books()
        .filter(|book| !book.included.is_empty())
        .map(|book| (book.name.value.clone(), texts(book)))
        .collect()
}

/// Converts values to JSON, replacing each secret with its name.
fn kept(values: &IndexMap<String, Value>) -> BTreeMap<String, serde_json::Value> {
    let kept = |(name, value): (&String, &Value)| {
        let kept = match value {
            Value::Secret(_) => serde_json::json!({ "secret": name }),
            other => other.with_spellings_as_strings().to_json(),
        };
        (name.clone(), kept)
    };
    values.iter().map(kept).collect()
}

#[cfg(test)]
mod tests {
    use super::StoredFile;

    #[test]
    fn every_byte_of_a_file_comes_back() {
        let all: Vec<u8> = (0..=255).collect();
        for bytes in [&b"plain \xc3\xa4\n"[..], &all, b"", b"\xff"] {
            let stored = serde_json::to_string(&StoredFile::new(bytes)).expect("JSON");
            let back: StoredFile = serde_json::from_str(&stored).expect("the same");
            assert_eq!(back.bytes().expect("whole"), bytes);
        }
        for hex in ["f", "fg", "ä", "+1"] {
            assert_eq!(StoredFile::Bytes { hex: hex.to_owned() }.bytes(), None);
        }
    }
}
