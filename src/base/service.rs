//! What an inventory says about a service of a host.

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};

/// The services that an inventory describes, by name.
pub type ServiceDescriptions = BTreeMap<String, ServiceDescription>;

#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct ServiceDescription {
    /// The path of its program on a healthy day.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub program: Option<String>,
    /// Its data folder then.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub data: Option<String>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub commands: Option<ServiceCommands>,
}

/// The shell commands for a supervisor that refloat does not know.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct ServiceCommands {
    /// The command line that the supervisor runs. refloat only reads it.
    pub runs: String,
    pub start: String,
    pub stop: String,
    /// Prints the main process; nothing, or 0, if there is none.
    pub pid: String,
    pub enable: String,
    pub disable: String,
    /// Succeeds if the service starts at boot.
    pub enabled: String,
}

/// Whether an inventory can describe a service of this name.
pub fn is_name(name: &str) -> bool {
    !name.is_empty() && name.bytes().all(|b| b.is_ascii_alphanumeric() || b"-_.@\\".contains(&b))
}
