//! The service managers of hosts.

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

/// The service manager of the hosts.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "snake_case")]
#[schemars(rename = "kit-manager")]
pub enum LabManager {
    /// runit: `sv`, logs under `/var/log`.
    Runit,
    /// systemd as PID 1 of each host: `systemctl`, the journal. Only root can make such hosts.
    Systemd,
}

impl LabManager {
    /// Its name in the inventory.
    pub(super) fn name(self) -> &'static str {
        match self {
            Self::Runit => "runit",
            Self::Systemd => "systemd",
        }
    }

    /// The log source of a service, as `watch` names it.
    pub(super) fn log_of(self, service: &str) -> String {
        match self {
            Self::Runit => format!("/var/log/{service}/current"),
            Self::Systemd => format!("journal:{service}.service"),
        }
    }
}
