//! One of the labs in which outages are played.

use std::time::Duration;

use indexmap::IndexMap;

use crate::{Fault, LabSpec};

use super::fields::Answers;

/// A lab to choose.
#[derive(Clone, Debug)]
pub struct LabChoice {
    /// Its hosts.
    pub spec: LabSpec,
    /// The hosts as written in the file.
    pub(super) written: serde_json::Value,
    /// The hosts that run the service. Faults and commands leave the others alone.
    pub(super) hosts: Vec<String>,
    pub(super) weight: u32,
    pub(super) settle: Duration,
    pub(super) answers: Answers,
    pub(super) params: IndexMap<String, String>,
    pub(super) inventory: Option<String>,
    pub(super) service: String,
    pub(super) process: String,
    pub(super) data: String,
    pub(super) port: Option<u16>,
}

impl LabChoice {
    /// The line that precedes each command of the drill.
    pub(super) fn variables(&self) -> String {
        let quoted = |text| shlex::try_quote(text).unwrap_or_default();
        format!("export DATA={} SERVICE={}\n", quoted(&self.data), quoted(&self.service))
    }

    /// Kills that leave it to the service manager to start the process again.
    pub(super) fn crash(&self, hosts: &[String]) -> Vec<Fault> {
        hosts
            .iter()
            .map(|host| Fault::Kill { host: host.clone(), process: self.process.clone(), keep_down: false })
            .collect()
    }
}
