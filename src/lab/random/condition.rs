//! The conditions of production under which an outage is played. They are no faults, so they excuse nothing before the judge.

use std::time::Duration;

use schemars::JsonSchema;
use serde::Deserialize;

use super::world::LabChoice;
use crate::{Fault, PathFault};

/// Longer than a lab's elections, and than the time after which a recovery gives up on a host.
const SLOW_START: Duration = Duration::from_secs(16);

/// A condition on all hosts of an outage.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Deserialize, JsonSchema)]
#[serde(rename_all = "snake_case")]
#[schemars(rename = "random-condition")]
pub(super) enum Condition {
    /// Each start during a run takes longer.
    SlowStart,
    /// The disk of the data is 70% full.
    CrowdDisk,
    /// An agent starts the service that a run has stopped. The person pauses it once a run has failed.
    Agent,
}

impl Condition {
    pub(super) const ALL: [Self; 3] = [Self::SlowStart, Self::CrowdDisk, Self::Agent];

    pub(super) fn name(self) -> &'static str {
        match self {
            Self::SlowStart => "slow_start",
            Self::CrowdDisk => "crowd_disk",
            Self::Agent => "agent",
        }
    }

    /// Whether it holds from before the first fault. The others hold during each run.
    pub(super) fn is_lasting(self) -> bool {
        self == Self::CrowdDisk
    }

    pub(super) fn begin(self, world: &LabChoice, host: String) -> Fault {
        match self {
            Self::SlowStart => Fault::SlowStart { host, process: world.process.clone(), time: SLOW_START },
            Self::CrowdDisk => Fault::Mishap { how: PathFault::Crowd, host, path: world.data.clone() },
            Self::Agent => Fault::Agent { host, service: world.service.clone() },
        }
    }

    pub(super) fn end(host: &str) -> Fault {
        Fault::run(host, "rm -f /run/lab-slow-start /run/lab-agent")
    }
}
