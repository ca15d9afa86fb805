//! Detects the format of an inventory from its content.

use std::sync::LazyLock;

use regex::Regex;

use super::ansible::{ini, var_files};
use super::ssh_config::SshConfig;
use refloat_base::span::SourceId;
use refloat_text::{Node, Tree, pasted, yaml11};

const OWN_KEYS: [&str; 5] = ["inventory", "vars", "connect", "hosts", "groups"];

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Format {
    /// The YAML of refloat.
    Own,
    SshConfig,
    AnsibleIni,
    AnsibleYaml,
    /// The JSON of `ansible-inventory --list`.
    AnsibleList,
    /// Encrypted with Ansible Vault.
    Encrypted,
    /// Nothing but comments.
    Empty,
    Unknown,
}

impl Format {
    pub(super) fn of(text: &str) -> Self {
        static YAML: LazyLock<Regex> =
            LazyLock::new(|| Regex::new(r"^([-{%]|[^=\#]*:([ \t]|$))").expect("a valid pattern"));
        // the format's parser reports characters pasted from a web page
        let text = &*pasted::as_meant(text);
        let first =
            text.lines().map(str::trim).find(|line| !matches!(*line, "" | "---") && !line.starts_with(['#', ';']));
        match first {
            None => Self::Empty,
            _ if var_files::vault_header(text).is_some() => Self::Encrypted,
            _ if has_name_line(text) => Self::Own,
            _ if SshConfig::is(text) => Self::SshConfig,
            Some(line) if YAML.is_match(line) => Self::of_yaml(text),
            Some(line) if line.contains(" ansible_") || ini::recognises(text) => Self::AnsibleIni,
            _ => Self::Unknown,
        }
    }

    fn of_yaml(text: &str) -> Self {
        let Ok(tree) = yaml11::parse(SourceId(0), text) else {
            // the parser reports the error
            let mut keys = text.lines().filter_map(|line| Some(line.split_once(':')?.0));
            if keys.any(|key| OWN_KEYS.contains(&key)) {
                return Self::Own;
            }
            let has_groups = ["hosts", "children", "vars"].iter().any(|key| text.contains(key));
            return if has_groups { Self::AnsibleYaml } else { Self::Unknown };
        };
        let Node::Map(entries) = &tree.value else { return Self::Unknown };
        let others = || entries.iter().filter(|(key, _)| !OWN_KEYS.contains(&key.as_str())).map(|(_, body)| body);
        let is_list = |tree: &Tree| matches!(tree.value, Node::List(_));
        let has_list =
            |body: &Tree| [Some(body), body.get("hosts"), body.get("children")].into_iter().flatten().any(is_list);
        let is_group = |body: &Tree| ["hosts", "children", "vars"].iter().any(|key| body.get(key).is_some());
        if tree.get("inventory").is_some_and(|name| name.text().is_some()) {
            Self::Own
        } else if tree.get("_meta").is_some() || text.trim_start().starts_with('{') && others().any(has_list) {
            Self::AnsibleList
        } else if tree.get("all").is_some() || others().any(is_group) {
            Self::AnsibleYaml
        } else if others().count() < entries.len() || entries.is_empty() {
            Self::Own
        } else if others().all(|body| body.value == Node::Null || body.says_nothing()) {
            Self::AnsibleYaml
        } else {
            Self::Unknown
        }
    }

    /// Whether a text has the key `inventory` of refloat's format.
    pub(super) fn has_name(text: &str) -> bool {
        has_name_line(text) || yaml11::parse(SourceId(0), text).is_ok_and(|tree| tree.get("inventory").is_some())
    }

    pub(super) fn is_ansible(self) -> bool {
        matches!(self, Self::AnsibleIni | Self::AnsibleYaml | Self::AnsibleList)
    }
}

/// Whether a line names the inventory, which spares parsing a large file twice.
fn has_name_line(text: &str) -> bool {
    text.lines().filter_map(|line| line.strip_prefix("inventory: ")).any(|name| name.starts_with(char::is_alphanumeric))
}
