//! The keys of `random` in a drill, for decoding and for the JSON Schema.

use indexmap::IndexMap;
use schemars::JsonSchema;
use serde::Deserialize;

use crate::text::{Dur, Sp, Tree};

/// What `refloat drill --random` generates outages from.
#[derive(Deserialize, JsonSchema)]
#[schemars(rename = "random", deny_unknown_fields)]
pub(in crate::lab) struct Fields {
    /// Area of the runbooks, for `refloat diagnose`; all by default.
    pub(super) area: Option<String>,
    /// Labs to choose from, by name.
    pub(super) labs: Sp<IndexMap<Sp<String>, WorldFields>>,
    /// Name of the service, which runs on every host.
    pub(super) service: String,
    /// Exact name of its process; that of the service by default.
    pub(super) process: Option<String>,
    /// Folder of its data.
    pub(super) data: String,
    /// Faults that may happen, by kind.
    pub(super) faults: Sp<IndexMap<Sp<String>, Option<RuleFields>>>,
    /// Causes of a diagnosis that pass by themselves.
    #[serde(default)]
    pub(super) wait_on: Vec<String>,
    /// Bash commands, which root runs on a host.
    pub(super) commands: Commands,
}

/// A lab for generated outages.
#[derive(Deserialize, JsonSchema)]
#[schemars(rename = "random-lab", deny_unknown_fields)]
pub(super) struct WorldFields {
    /// Hosts on this machine.
    #[schemars(with = "crate::lab::drill::LabFields")]
    pub(super) lab: Tree,
    /// How often it is chosen, relative to the others; 1 by default.
    pub(super) weight: Option<u32>,
    /// How long the service may take to get over a fault by itself; 5s by default.
    pub(super) settle: Option<Dur>,
}

/// A kind of fault in generated outages.
#[derive(Default, Deserialize, JsonSchema)]
#[schemars(rename = "random-fault", deny_unknown_fields)]
pub(super) struct RuleFields {
    /// How often it is chosen, relative to the others; 1 by default.
    pub(super) weight: Option<u32>,
    /// Causes of a diagnosis that name this fault.
    #[serde(default)]
    pub(super) causes: Vec<String>,
    /// What it wipes, damages or fills; `data` by default.
    pub(super) path: Option<String>,
}

/// How the client and the judge talk to the service.
#[derive(Clone, Debug, Default, Deserialize, JsonSchema)]
#[schemars(rename = "random-commands", deny_unknown_fields)]
pub(super) struct Commands {
    /// Prepares a host, once.
    pub(super) setup: Option<String>,
    /// Writes the number `$VALUE`, and succeeds only if the service acknowledges it.
    pub(super) write: String,
    /// Prints all values that the service has now, one on each line.
    pub(super) read: String,
    /// Succeeds if this host leads.
    pub(super) leads: String,
    /// Prints the values on this host's disk, one on each line, also while the service is down.
    pub(super) stored: String,
    /// Prints the log of the service, which is kept if an outage ends badly.
    pub(super) log: Option<String>,
}
