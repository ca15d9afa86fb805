//! A server in a pod.

use serde::{Deserialize, Serialize};

/// The vars of the parts `raft/pods` and `raft/copies`.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
#[serde(default)]
pub struct PodVars {
    pub pod_state: Option<String>,
    pub scale_up: Option<String>,
    pub no_node: Option<String>,
    pub copies_at: Option<String>,
}

impl PodVars {
    /// Whether its container does not run, on a node that works.
    pub fn is_stopped(&self) -> bool {
        self.pod_state.as_deref() == Some("stopped")
    }

    /// The start of the names of backups and notes. A pod keeps only its volume.
    pub fn copies_at(&self, data_dir: &str) -> String {
        let usual = || format!("{data_dir}{}", if self.pod_state.is_some() { "/refloat" } else { "" });
        self.copies_at.clone().unwrap_or_else(usual)
    }
}
