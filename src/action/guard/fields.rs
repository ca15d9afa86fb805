//! The keys of guards, for decoding and for the schema.

use schemars::JsonSchema;
use serde::Deserialize;

use refloat_template::{Expr, Plain, Text};
use refloat_text::{Dur, HostAmount, OneOrMany, Sp, Tree};

/// A condition that must hold.
#[derive(Deserialize, JsonSchema)]
#[schemars(rename = "guard", deny_unknown_fields)]
pub(crate) struct GuardFields {
    /// The message when it does not hold.
    pub(super) message: Option<Text<Plain>>,
    /// The time to keep retrying until it holds.
    pub(super) within: Option<Dur>,
    /// Expressions that must be true; `result` is the result of the probe.
    pub(super) that: Option<OneOrMany<Expr>>,
    /// Holds on every host.
    #[schemars(with = "Option<crate::schema::EveryForm>")]
    pub(super) every: Option<Tree>,
    /// Holds on this number of hosts.
    #[schemars(with = "Option<crate::schema::CountForm>")]
    pub(super) count: Option<Tree>,
    /// All hosts have the same value.
    #[schemars(with = "Option<crate::schema::ComparedForm>")]
    pub(super) agree: Option<Tree>,
    /// All hosts have different values.
    #[schemars(with = "Option<crate::schema::ComparedForm>")]
    pub(super) differ: Option<Tree>,
    /// No port answers.
    #[schemars(with = "Option<PortFields>")]
    pub(super) down: Option<Tree>,
    /// Every port answers.
    #[schemars(with = "Option<PortFields>")]
    pub(super) up: Option<Tree>,
    /// These hosts are a majority.
    #[schemars(with = "Option<QuorumFields>")]
    pub(super) quorum: Option<Tree>,
    /// These hosts are not a majority.
    #[schemars(with = "Option<QuorumFields>")]
    pub(super) no_quorum: Option<Tree>,
}

/// On every host.
#[derive(Deserialize, JsonSchema)]
#[schemars(rename = "every", deny_unknown_fields)]
pub(crate) struct EveryFields {
    /// The hosts.
    #[schemars(with = "refloat_inventory::Selector")]
    pub(super) hosts: Tree,
    /// Expressions that must be true; `result` is the result of the probe.
    pub(super) that: Option<OneOrMany<Expr>>,
    /// Only the hosts for which this is true.
    pub(super) when: Option<OneOrMany<Expr>>,
}

/// On this number of hosts.
#[derive(Deserialize, JsonSchema)]
#[schemars(rename = "count", deny_unknown_fields)]
pub(crate) struct CountFields {
    /// The hosts.
    #[schemars(with = "refloat_inventory::Selector")]
    pub(super) hosts: Tree,
    /// Expressions that must be true; `result` is the result of the probe.
    pub(super) that: Option<OneOrMany<Expr>>,
    /// On exactly this many hosts.
    pub(super) exactly: Option<Sp<HostAmount>>,
    /// On at least this many hosts, or this share.
    pub(super) at_least: Option<Sp<HostAmount>>,
    /// On at most this many hosts, or this share.
    pub(super) at_most: Option<Sp<HostAmount>>,
}

/// A value of each host.
#[derive(Deserialize, JsonSchema)]
#[schemars(rename = "compared", deny_unknown_fields)]
pub(crate) struct ValueFields {
    /// The hosts.
    #[schemars(with = "refloat_inventory::Selector")]
    pub(super) hosts: Tree,
    /// The value to compare; `result` is the result of the probe.
    pub(super) value: Expr,
}

/// Ports of hosts.
#[derive(Deserialize, JsonSchema)]
#[schemars(rename = "ports", deny_unknown_fields)]
pub(crate) struct PortFields {
    /// The hosts.
    #[schemars(with = "refloat_inventory::Selector")]
    pub(super) hosts: Tree,
    /// TCP ports, or templates that give a port or `address:port` for each host.
    #[schemars(with = "OneOrMany<crate::schema::PortForm>")]
    pub(super) ports: OneOrMany<Tree>,
    /// The hosts to connect from; the controller by default.
    #[schemars(with = "Option<refloat_inventory::Selector>")]
    pub(super) from: Option<Tree>,
}

/// Some hosts, compared with a whole group.
#[derive(Deserialize, JsonSchema)]
#[schemars(rename = "quorum", deny_unknown_fields)]
pub(crate) struct QuorumFields {
    /// The hosts.
    #[schemars(with = "refloat_inventory::Selector")]
    pub(super) hosts: Tree,
    /// The whole group.
    #[schemars(with = "refloat_inventory::Selector")]
    pub(super) of: Tree,
}
