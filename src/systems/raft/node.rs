//! A product and its servers, as the shared causes and guards see them.

use serde::{Deserialize, Serialize};

use crate::quorum::{Cluster, Reading, State};

/// The names of a product and its runbooks, for messages.
pub struct Product {
    pub name: &'static str,
    /// The runbook that starts stopped servers, and its param for them.
    pub start: (&'static str, &'static str),
    pub rejoin: &'static str,
    pub force: &'static str,
    pub restore: &'static str,
    /// A sentence on how to get at the Raft state, with a space before it; or nothing.
    pub to_compare: &'static str,
}

impl Product {
    /// The input of [`crate::quorum::advise`], without the choices of a person.
    pub fn cluster(&self, nodes: &[Node]) -> Cluster {
        let reading =
            |it: &Node| Reading { parked: it.state == State::Silent && it.pod.is_stopped(), ..it.reading.clone() };
        Cluster {
            servers: nodes.iter().map(reading).collect(),
            product: Some(self.name.to_owned()),
            starts_from_snapshot: true,
            scaled_down: nodes.iter().any(|node| node.pod.scale_up.is_some()),
            ..Cluster::default()
        }
    }
}

/// The vars of the parts `raft/pods` and `raft/copies`.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
#[serde(default)]
pub struct Pod {
    pub pod_state: Option<String>,
    pub scale_up: Option<String>,
    pub copies_at: Option<String>,
}

impl Pod {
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

#[derive(Clone, Debug, Default)]
pub struct Node {
    pub reading: Reading,
    pub pod: Pod,
    pub data_dir: String,
    /// The keys of the probe `raft_log` for its copy.
    pub raft_log: serde_json::Value,
}

impl std::ops::Deref for Node {
    type Target = Reading;

    fn deref(&self) -> &Reading {
        &self.reading
    }
}

/// The names of the servers of which something holds.
pub fn those(nodes: &[Node], holds: impl Fn(&Node) -> bool) -> Vec<String> {
    nodes.iter().filter(|node| holds(node)).map(|node| node.name.clone()).collect()
}
