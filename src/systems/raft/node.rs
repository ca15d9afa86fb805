//! A product and its servers, as the shared causes and guards see them.

use serde::{Deserialize, Serialize};

use refloat_quorum::{Cluster, Reading, State};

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
    /// The input of [`refloat_quorum::advise`], without the choices of a person.
    pub fn cluster(&self, nodes: &[Node]) -> Cluster {
        // a pod without a node does not run, also if nobody could try its port
        let unplaced = nodes.iter().filter(|it| it.state == State::Silent && it.pod.no_node.is_some());
        let reading = |it: &Node| {
            let mut own = Reading { parked: it.state == State::Silent && it.pod.is_stopped(), ..it.reading.clone() };
            let is_down = |at: &String| unplaced.clone().any(|pod| pod.address.as_ref() == Some(at));
            own.ports.not_down.retain(|at| !is_down(at) || it.untried(at).is_none());
            own
        };
        let gaps = Gaps::of(nodes);
        Cluster {
            concerns: gaps.missing.into_iter().map(|(host, _)| ("missing".to_owned(), vec![host])).collect(),
            halted: gaps.halts,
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
    pub no_node: Option<String>,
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

/// The servers that an inspection has not seen. All nodes of a cluster have the same.
#[derive(Clone, Debug, Default)]
pub struct Gaps {
    /// A host by whose hints there should be more servers, and the sentence on that.
    pub missing: Option<(String, String)>,
    /// The voters that the inventory has, and `servers` lacks.
    pub left_out: Vec<String>,
    /// Whether no advice can be given without those.
    pub halts: bool,
}

impl Gaps {
    pub fn of(nodes: &[Node]) -> Self {
        nodes.first().map(|node| node.gaps.clone()).unwrap_or_default()
    }

    /// The reason against a new quorum without the servers that were left out.
    pub fn refusal(&self) -> Option<String> {
        let why = "which the inventory has and `servers` leaves out. The newest data may be there: name all servers, \
            also those that are down";
        (!self.left_out.is_empty()).then(|| format!("Raft also has {}, {why}", self.left_out.join(", ")))
    }
}

#[derive(Clone, Debug, Default)]
pub struct Node {
    pub gaps: Gaps,
    pub reading: Reading,
    pub pod: Pod,
    pub data_dir: String,
    /// The keys of the probe `raft_log` for its copy.
    pub raft_log: serde_json::Value,
}

impl Node {
    /// Why its host could not try a port.
    pub fn untried(&self, place: &str) -> Option<&str> {
        self.ports.untried.iter().find_map(|line| Some(line.strip_prefix(place)?.strip_prefix(' ')?.trim()))
    }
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
