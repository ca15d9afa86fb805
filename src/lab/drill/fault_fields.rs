//! The keys of faults, for decoding and for the JSON Schema.

use schemars::JsonSchema;
use serde::Deserialize;

use refloat_inventory::Selector;
use refloat_text::{Dur, Sp, Tree};

/// The time of the fault; by default before the run.
#[derive(Deserialize, JsonSchema)]
#[schemars(rename = "fault-times", deny_unknown_fields)]
pub(super) struct Times {
    /// Before this step of the run.
    pub(super) before: Option<Sp<String>>,
    /// After this step of the run.
    pub(super) after: Option<Sp<String>>,
}

/// Processes to kill.
#[derive(Deserialize, JsonSchema)]
#[schemars(rename = "fault-kill", deny_unknown_fields)]
pub(super) struct Kill {
    /// Hosts, as a selector.
    #[schemars(with = "Selector")]
    pub(super) hosts: Tree,
    /// Exact name of the process.
    pub(super) process: String,
    /// Keep its service manager from restarting it.
    #[serde(default)]
    pub(super) keep_down: bool,
}

/// Processes to stall, or to let go on.
#[derive(Deserialize, JsonSchema)]
#[schemars(rename = "fault-process", deny_unknown_fields)]
pub(super) struct Process {
    /// Hosts, as a selector.
    #[schemars(with = "Selector")]
    pub(super) hosts: Tree,
    /// Exact name of the process.
    pub(super) process: String,
}

/// Starts to stretch.
#[derive(Deserialize, JsonSchema)]
#[schemars(rename = "fault-slow-start", deny_unknown_fields)]
pub(super) struct SlowStart {
    /// Hosts, as a selector.
    #[schemars(with = "Selector")]
    pub(super) hosts: Tree,
    /// Exact name of the process.
    pub(super) process: String,
    /// Time that a start takes longer.
    pub(super) by: Dur,
}

/// Requests to drop.
#[derive(Deserialize, JsonSchema)]
#[schemars(rename = "fault-drop", deny_unknown_fields)]
pub(super) struct Requests {
    /// Hosts that ask, as a selector.
    #[schemars(with = "Selector")]
    pub(super) from: Tree,
    /// Hosts that they ask, as a selector.
    #[schemars(with = "Selector")]
    pub(super) to: Tree,
    /// The only port that is affected.
    pub(super) port: Option<u16>,
}

/// Links to slow down.
#[derive(Deserialize, JsonSchema)]
#[schemars(rename = "fault-slow", deny_unknown_fields)]
pub(super) struct Slow {
    /// Hosts, as a selector.
    #[schemars(with = "Selector")]
    pub(super) hosts: Tree,
    /// Delay of packets.
    pub(super) delay: Option<Dur>,
    /// Loss of packets, such as `5%`.
    pub(super) loss: Option<Sp<String>>,
}

/// Disks to fill or free.
#[derive(Deserialize, JsonSchema)]
#[schemars(rename = "fault-filldisk", deny_unknown_fields)]
pub(super) struct FillDisk {
    /// Hosts, as a selector.
    #[schemars(with = "Selector")]
    pub(super) hosts: Tree,
    /// A path on the disk.
    pub(super) path: String,
}

/// Hosts of a fault.
#[derive(Deserialize, JsonSchema)]
#[schemars(rename = "fault-hosts", deny_unknown_fields)]
pub(super) struct Hosts {
    /// Hosts, as a selector.
    #[schemars(with = "Selector")]
    pub(super) hosts: Tree,
}

/// Clocks to change.
#[derive(Deserialize, JsonSchema)]
#[schemars(rename = "fault-clock", deny_unknown_fields)]
pub(super) struct SkewClock {
    /// Hosts, as a selector.
    #[serde(rename = "hosts")]
    #[schemars(with = "Selector")]
    pub(super) _hosts: Tree,
    /// Offset of the clock.
    #[serde(rename = "by")]
    pub(super) _by: Tree,
}

/// A command to run.
#[derive(Deserialize, JsonSchema)]
#[schemars(rename = "fault-run", deny_unknown_fields)]
pub(super) struct RunFields {
    /// Hosts, as a selector.
    #[schemars(with = "Selector")]
    pub(super) hosts: Tree,
    /// Bash command to run as root.
    pub(super) command: String,
    /// Time limit; 2m by default.
    pub(super) timeout: Option<Dur>,
}

/// A command to wait for.
#[derive(Deserialize, JsonSchema)]
#[schemars(rename = "fault-wait", deny_unknown_fields)]
pub(super) struct Wait {
    /// Hosts, as a selector.
    #[schemars(with = "Selector")]
    pub(super) hosts: Tree,
    /// Bash command to repeat as root until it succeeds.
    pub(super) until: String,
    /// Time limit for all attempts; 2m by default.
    pub(super) timeout: Option<Dur>,
}

/// A service to stop or start.
#[derive(Deserialize, JsonSchema)]
#[schemars(rename = "fault-service", deny_unknown_fields)]
pub(super) struct Service {
    /// Hosts, as a selector.
    #[schemars(with = "Selector")]
    pub(super) hosts: Tree,
    /// Name of the service.
    pub(super) service: String,
}

/// Data to corrupt or repair.
#[derive(Deserialize, JsonSchema)]
#[schemars(rename = "fault-data", deny_unknown_fields)]
pub(super) struct Data {
    /// Hosts, as a selector.
    #[schemars(with = "Selector")]
    pub(super) hosts: Tree,
    /// Absolute path of a file or folder.
    pub(super) path: String,
}

/// Hosts to move.
#[derive(Deserialize, JsonSchema)]
#[schemars(rename = "fault-address", deny_unknown_fields)]
pub(super) struct NewAddress {
    /// Hosts, as a selector.
    #[schemars(with = "Selector")]
    pub(super) hosts: Tree,
    /// The new IPv4 address of one host; by default a free one.
    pub(super) address: Option<Sp<String>>,
}
