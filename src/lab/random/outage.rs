//! The faults of an outage, and their effect on the hosts.

use std::fmt;

/// A kind of fault.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub(super) enum Kind {
    Kill,
    Stop,
    Restart,
    PowerOff,
    Reboot,
    Partition,
    WipeData,
    DamageData,
    FillDisk,
    NewAddress,
}

impl Kind {
    pub(super) const ALL: [Self; 10] = [
        Self::Kill,
        Self::Stop,
        Self::Restart,
        Self::PowerOff,
        Self::Reboot,
        Self::Partition,
        Self::WipeData,
        Self::DamageData,
        Self::FillDisk,
        Self::NewAddress,
    ];

    pub(super) fn name(self) -> &'static str {
        match self {
            Self::Kill => "kill",
            Self::Stop => "stop",
            Self::Restart => "restart",
            Self::PowerOff => "power_off",
            Self::Reboot => "reboot",
            Self::Partition => "partition",
            Self::WipeData => "wipe_data",
            Self::DamageData => "damage_data",
            Self::FillDisk => "fill_disk",
            Self::NewAddress => "new_address",
        }
    }

    pub(super) fn named(name: &str) -> Option<Self> {
        Self::ALL.into_iter().find(|kind| kind.name() == name)
    }

    /// Whether a person can end it without a runbook.
    pub(super) fn heals(self) -> bool {
        matches!(self, Self::PowerOff | Self::Partition | Self::FillDisk)
    }

    /// Whether it destroys a host's data, or puts it out of reach.
    pub(super) fn takes_data(self) -> bool {
        matches!(self, Self::PowerOff | Self::WipeData | Self::DamageData)
    }

    /// Whether a run that is under way cannot reach the host any more.
    pub(super) fn cuts_off(self) -> bool {
        matches!(self, Self::PowerOff | Self::NewAddress)
    }

    /// Whether it can leave the service down on a host that has power.
    pub(super) fn stops_service(self) -> bool {
        matches!(self, Self::Kill | Self::Stop | Self::DamageData)
    }
}

/// A fault that hits some hosts at once. A partition separates them from the others.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) struct Hit {
    pub(super) kind: Kind,
    pub(super) hosts: Vec<String>,
}

impl fmt::Display for Hit {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{} {}", self.kind.name(), self.hosts.join(" "))
    }
}

/// A lab and its faults. It is shown as `--outage` takes it: `three: stop a; kill b c; @2 power_off a`.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Outage {
    /// The name of its lab.
    pub lab: String,
    /// The faults before the recovery begins.
    pub(super) before: Vec<Hit>,
    /// A fault during the recovery, after this many steps have changed something.
    pub(super) during: Option<(usize, Hit)>,
}

impl fmt::Display for Outage {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let during = self.during.iter().map(|(changes, hit)| format!("@{changes} {hit}"));
        let faults: Vec<String> = self.before.iter().map(Hit::to_string).chain(during).collect();
        f.write_str(format!("{}: {}", self.lab, faults.join("; ")).trim_end())
    }
}

/// The faults that no person has healed.
#[derive(Clone, Debug, Default)]
pub(super) struct InForce(Vec<Hit>);

impl InForce {
    pub(super) fn add(&mut self, hit: &Hit) {
        self.0.push(hit.clone());
    }

    pub(super) fn heal(&mut self, kind: Kind) {
        self.0.retain(|hit| hit.kind != kind);
    }

    /// Whether a fault of such a kind has hit the host.
    pub(super) fn has(&self, host: &str, such: impl Fn(Kind) -> bool) -> bool {
        self.0.iter().any(|hit| such(hit.kind) && hit.hosts.iter().any(|name| name == host))
    }

    pub(super) fn is_off(&self, host: &str) -> bool {
        self.has(host, |kind| kind == Kind::PowerOff)
    }

    /// Whether the host can be reached, and its data was neither wiped nor damaged.
    pub(super) fn is_intact(&self, host: &str) -> bool {
        !self.has(host, Kind::takes_data)
    }

    pub(super) fn kinds(&self) -> impl Iterator<Item = Kind> {
        Kind::ALL.into_iter().filter(|kind| self.0.iter().any(|hit| hit.kind == *kind))
    }
}
