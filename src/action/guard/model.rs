//! What an author can say in a guard.

use std::time::Duration;

use crate::base::span::Span;
use crate::inventory::Selector;
use crate::template::{Expr, Plain, RefBase, Text};
use crate::text::Amount as Quantity;

use crate::action::check::Observes;
use crate::action::probe::Probe;

/// A statement that must hold.
#[derive(Clone, Debug)]
pub struct Guard {
    pub span: Span,
    pub kind: GuardKind,
    /// The author's words for when it does not hold.
    pub message: Option<Text<Plain>>,
    /// How long it is asked again until it holds; not at all by default.
    pub within: Duration,
    /// Whether a part could not be understood: then it may have a `result` although no probe is seen.
    pub broken: bool,
    /// Further statements that stand beside it: a mistake that was reported, and they are checked too.
    pub also: Vec<GuardKind>,
}

#[derive(Clone, Debug)]
pub enum GuardKind {
    /// Expressions are true.
    That(Vec<Expr>),
    /// A probe on this host.
    Here(Probe, Vec<Expr>),
    /// On every host (for which `when`).
    Every(Members, Vec<Expr>),
    /// On so many hosts.
    Count(Members, Amount),
    /// All equal.
    Agree(Members, Expr),
    /// All different.
    Differ(Members, Expr),
    /// Nobody gets an answer on any of these ports.
    Down(Ports),
    /// All answer.
    Up(Ports),
    /// The hosts are a majority.
    Quorum(Selector, Selector),
    /// They are none.
    NoQuorum(Selector, Selector),
}

/// Hosts, and what each is asked.
#[derive(Clone, Debug)]
pub struct Members {
    pub hosts: Selector,
    /// What each is asked; without it the expressions speak of what is known already.
    pub probe: Option<Probe>,
    /// What must be true of each.
    pub that: Vec<Expr>,
}

/// Ports of hosts, and who looks at them.
#[derive(Clone, Debug)]
pub struct Ports {
    pub hosts: Selector,
    /// Their ports, each a number or `address:port` in the eyes of the host.
    pub ports: Vec<Text<Plain>>,
    /// The vantages.
    pub from: Selector,
}

#[derive(Clone, Copy, Debug, PartialEq)]
pub enum Amount {
    Exactly(Quantity),
    AtLeast(Quantity),
    AtMost(Quantity),
}

impl Amount {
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

impl std::fmt::Display for Amount {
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

    /// The texts that are no probe's: the ports, which are read in the eyes of each host.
    pub fn ports(&self) -> &[Text<Plain>] {
        match self {
            Self::Down(ports) | Self::Up(ports) => &ports.ports,
            _ => &[],
        }
    }

    /// Every selector, with the hosts that it asks first.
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
    /// All statements: one, or it was reported.
    pub fn kinds(&self) -> impl Iterator<Item = &GuardKind> {
        std::iter::once(&self.kind).chain(&self.also)
    }

    /// Whether the guard speaks of "this host", so that its step needs `hosts`.
    pub fn needs_host(&self) -> bool {
        matches!(&self.kind, GuardKind::Here(..))
    }

    /// Whether it is asked for each host of its step: a probe, or expressions that read what differs from host to host.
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

    /// What it rests on.
    pub fn observes(&self) -> Observes {
        match &self.kind {
            GuardKind::Down(_) | GuardKind::Up(_) => Observes::Running,
            _ => self.probe().map_or(Observes::Nothing, |probe| probe.kind.observes()),
        }
    }

    /// The probe, if it has one: then it is live.
    pub fn probe(&self) -> Option<&Probe> {
        self.kind.probe()
    }
}
