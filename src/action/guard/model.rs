//! The model of guards.

use std::time::Duration;

use refloat_base::span::Span;
use refloat_inventory::Selector;
use refloat_template::{Expr, Plain, RefBase, Text};
use refloat_text::HostAmount;

use crate::check::ObservedChanges;
use crate::probe::Probe;

/// A statement that must hold.
#[derive(Clone, Debug)]
pub struct Guard {
    pub span: Span,
    pub kind: GuardKind,
    /// The author's message for a failure.
    pub message: Option<Text<Plain>>,
    /// The time to retry until it holds; zero by default.
    pub within: Duration,
    /// Whether a part failed to decode. It may then have a `result` without a visible probe.
    pub broken: bool,
    /// Extra statements in the same map. They are already reported as an error, and kept for validation.
    pub also: Vec<GuardKind>,
}

#[derive(Clone, Debug)]
pub enum GuardKind {
    /// Expressions are true.
    That(Vec<Expr>),
    /// A probe on this host.
    Here(Probe, Vec<Expr>),
    /// On every host that matches `when`.
    Every(HostCondition, Vec<Expr>),
    /// On a number of hosts.
    Count(HostCondition, CountBound),
    /// All equal.
    Agree(HostCondition, Expr),
    /// All different.
    Differ(HostCondition, Expr),
    /// None of these ports answers.
    Down(PortCondition),
    /// All of these ports answer.
    Up(PortCondition),
    /// The hosts are a majority.
    Quorum(Selector, Selector),
    /// The hosts are not a majority.
    NoQuorum(Selector, Selector),
}

/// Hosts, and the condition for each.
#[derive(Clone, Debug)]
pub struct HostCondition {
    pub hosts: Selector,
    /// Without a probe, the expressions read only known values.
    pub probe: Option<Probe>,
    pub that: Vec<Expr>,
}

/// Ports of hosts, and the vantages that check them.
#[derive(Clone, Debug)]
pub struct PortCondition {
    pub hosts: Selector,
    /// Each renders to a number or `address:port`, in the scope of the host.
    pub ports: Vec<Text<Plain>>,
    pub from: Selector,
}

#[derive(Clone, Copy, Debug, PartialEq)]
pub enum CountBound {
    Exactly(HostAmount),
    AtLeast(HostAmount),
    AtMost(HostAmount),
}

impl CountBound {
    /// Whether `n` of `all` satisfy it.
    pub fn holds(&self, n: usize, all: usize) -> bool {
        match self {
            Self::Exactly(q) => n == q.of(all),
            Self::AtLeast(q) => n >= q.of_rounded_up(all),
            Self::AtMost(q) => n <= q.of(all),
        }
    }

    /// Whether `n` of `all` are too many.
    pub fn is_exceeded_by(&self, n: usize, all: usize) -> bool {
        match self {
            Self::Exactly(q) | Self::AtMost(q) => n > q.of(all),
            Self::AtLeast(_) => false,
        }
    }
}

impl std::fmt::Display for CountBound {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        match self {
            Self::Exactly(q) => write!(f, "exactly {q}"),
            Self::AtLeast(q) => write!(f, "at least {q}"),
            Self::AtMost(q) => write!(f, "at most {q}"),
        }
    }
}

impl GuardKind {
    pub fn probe(&self) -> Option<&Probe> {
        match self {
            Self::Here(probe, _) => Some(probe),
            Self::Every(members, _) | Self::Count(members, _) | Self::Agree(members, _) | Self::Differ(members, _) => {
                members.probe.as_ref()
            }
            Self::That(_) | Self::Down(_) | Self::Up(_) | Self::Quorum(..) | Self::NoQuorum(..) => None,
        }
    }

    /// The hosts that it judges as a set, unless it says that none will do.
    pub fn judged(&self) -> Option<&Selector> {
        match self {
            Self::That(_) | Self::Here(..) | Self::Count(_, CountBound::AtLeast(HostAmount::Number(0))) => None,
            Self::Every(of, _) | Self::Count(of, _) | Self::Agree(of, _) | Self::Differ(of, _) => Some(&of.hosts),
            Self::Down(ports) | Self::Up(ports) => Some(&ports.hosts),
            Self::Quorum(_, of) | Self::NoQuorum(_, of) => Some(of),
        }
    }

    /// The port templates, which are rendered for each host. They belong to no probe.
    pub fn ports(&self) -> &[Text<Plain>] {
        match self {
            Self::Down(ports) | Self::Up(ports) => &ports.ports,
            _ => &[],
        }
    }

    /// All selectors, starting with that of the hosts to ask.
    pub fn selectors(&self) -> Vec<&Selector> {
        match self {
            Self::That(_) => Vec::new(),
            Self::Here(probe, _) => probe.from.iter().collect(),
            Self::Every(members, _) | Self::Count(members, _) | Self::Agree(members, _) | Self::Differ(members, _) => {
                let from = members.probe.as_ref().and_then(|probe| probe.from.as_ref());
                std::iter::once(&members.hosts).chain(from).collect()
            }
            Self::Down(ports) | Self::Up(ports) => vec![&ports.hosts, &ports.from],
            Self::Quorum(hosts, of) | Self::NoQuorum(hosts, of) => vec![hosts, of],
        }
    }
}

impl Guard {
    /// All statements. More than one is an error that is already reported.
    pub fn kinds(&self) -> impl Iterator<Item = &GuardKind> {
        std::iter::once(&self.kind).chain(&self.also)
    }

    /// Whether the guard probes the step's own host, so that the step needs `hosts`.
    pub fn needs_host(&self) -> bool {
        matches!(&self.kind, GuardKind::Here(..))
    }

    /// Whether it is judged for each host of its step: it is a probe, or its expressions read per-host values.
    pub fn is_of_each_host(&self) -> bool {
        let of_a_host = |expression: &Expr| {
            let names = expression.references().iter().filter(|r| r.base == RefBase::Root).map(|r| r.path.first());
            names.flatten().any(|name| matches!(name.as_str(), "vars" | "host" | "outputs" | "outcomes"))
        };
        match &self.kind {
            GuardKind::Here(..) => true,
            GuardKind::That(that) => that.iter().any(of_a_host),
            _ => false,
        }
    }

    pub fn observes(&self) -> ObservedChanges {
        match &self.kind {
            GuardKind::Down(_) | GuardKind::Up(_) => ObservedChanges::Running,
            _ => self.probe().map_or(ObservedChanges::Nothing, |probe| probe.kind.observes()),
        }
    }

    pub fn probe(&self) -> Option<&Probe> {
        self.kind.probe()
    }
}
