//! The keys of a drill, for decoding and for the JSON Schema.

use indexmap::IndexMap;
use schemars::JsonSchema;
use serde::Deserialize;

use crate::answers::ApproverDecisions;
use crate::random;
use crate::times::Succession;
use refloat_inventory::SimpleHost;
use refloat_text::{Sp, Tree};

/// A drill: an outage in a lab, and its recovery by a runbook.
#[derive(Deserialize, JsonSchema)]
#[schemars(rename = "drill", deny_unknown_fields)]
pub(super) struct Fields {
    /// Name of the drill, as `area/name`.
    pub(super) drill: Sp<String>,
    /// Title, in one line.
    pub(super) title: Option<String>,
    /// Name of the runbook.
    pub(super) runbook: Sp<String>,
    /// Params of the run.
    #[serde(default)]
    pub(super) params: IndexMap<Sp<String>, Tree>,
    /// Answers to questions, by step. A list has one for each time that the step asks.
    #[serde(default)]
    pub(super) answers: IndexMap<Sp<String>, Succession<Sp<String>>>,
    /// Decisions of simulated approvers, by step and name.
    #[serde(default)]
    pub(super) approvals: IndexMap<Sp<String>, ApproverDecisions>,
    /// Hosts on this machine, for the drill only.
    pub(super) lab: Sp<LabFields>,
    /// Steps before the faults.
    #[serde(default)]
    #[schemars(with = "Vec<refloat_runbook::StepForm>")]
    pub(super) setup: Vec<Tree>,
    /// Faults, in order.
    #[schemars(with = "Vec<super::schema::FaultForm>")]
    pub(super) faults: Vec<Tree>,
    /// Steps that must succeed after the run.
    #[serde(default)]
    #[schemars(with = "Vec<refloat_runbook::StepForm>")]
    pub(super) verify: Vec<Tree>,
    /// Expected result of the run.
    #[schemars(with = "Option<super::expect::ExpectFields>")]
    pub(super) expect: Option<Tree>,
    /// Variants of the drill.
    #[serde(default)]
    pub(super) variants: Vec<VariantFields>,
    /// Settings from which `refloat drill --random` generates outages.
    pub(super) random: Option<random::RandomFields>,
}

/// A lab.
#[derive(Deserialize, JsonSchema)]
#[schemars(rename = "lab", deny_unknown_fields)]
pub(crate) struct LabFields {
    /// Software on the hosts: the name of a kit, or the path of its folder.
    pub(super) kit: Sp<String>,
    /// Run systemd on the hosts instead of runit; needs root.
    #[serde(default)]
    pub(super) systemd: bool,
    /// Use ext4 disks, on which a loss of power drops what was not synced; needs root.
    #[serde(default)]
    pub(super) ext4: bool,
    /// Hosts, by name or range.
    pub(super) hosts: IndexMap<Sp<String>, Option<SimpleHost>>,
}

/// A variant: its params and answers are merged with those of the drill, other keys replace them.
#[derive(Deserialize, JsonSchema)]
#[schemars(rename = "variant", deny_unknown_fields)]
pub(super) struct VariantFields {
    /// Name of the variant.
    pub(super) name: Sp<String>,
    /// Params of the run.
    #[serde(default)]
    pub(super) params: IndexMap<Sp<String>, Tree>,
    /// Answers to questions, by step. A list has one for each time that the step asks.
    #[serde(default)]
    pub(super) answers: IndexMap<Sp<String>, Succession<Sp<String>>>,
    /// Decisions of simulated approvers, by step and name.
    #[serde(default)]
    pub(super) approvals: IndexMap<Sp<String>, ApproverDecisions>,
    /// Hosts on this machine, for the drill only.
    pub(super) lab: Option<Sp<LabFields>>,
    /// Steps before the faults.
    #[schemars(with = "Option<Vec<refloat_runbook::StepForm>>")]
    pub(super) setup: Option<Vec<Tree>>,
    /// Faults, in order.
    #[schemars(with = "Option<Vec<super::schema::FaultForm>>")]
    pub(super) faults: Option<Vec<Tree>>,
    /// Steps that must succeed after the run.
    #[schemars(with = "Option<Vec<refloat_runbook::StepForm>>")]
    pub(super) verify: Option<Vec<Tree>>,
    /// Expected result of the run.
    #[schemars(with = "Option<super::expect::ExpectFields>")]
    pub(super) expect: Option<Tree>,
}
