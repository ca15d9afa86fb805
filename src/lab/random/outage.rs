//! The faults of an outage, and those that are in force.

use std::fmt;

use indexmap::IndexSet;

use super::act::{Chore, Interruption, Word as _};
use super::condition::Condition;
use super::record::Recommendation;

/// The word before the faults of a second outage.
pub(super) const THEN: &str = "then:";

/// A kind of fault.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub(super) enum Kind {
    Kill,
    Stop,
    Restart,
    PowerOff,
    Destroy,
    Reboot,
    NewAddress,
    WipeData,
    StaleData,
    DamageData,
    TearData,
    FlipData,
    DamageLog,
    OfflineChange,
    OnlineChange,
    FillDisk,
    Unmount,
    ReadOnly,
    ChangeOwner,
    BadSetting,
    WrongSetting,
    CrashLoop,
    Pause,
    HangDisk,
    Partition,
    Drop,
    OneWay,
    BlockPort,
    Isolate,
    Load,
}

/// The kinds, in the order in which a person repairs them.
const NAMES: [(Kind, &str); 30] = [
    (Kind::Kill, "kill"),
    (Kind::Stop, "stop"),
    (Kind::Restart, "restart"),
    (Kind::PowerOff, "power_off"),
    (Kind::Destroy, "destroy"),
    (Kind::Reboot, "reboot"),
    (Kind::NewAddress, "new_address"),
    (Kind::WipeData, "wipe_data"),
    (Kind::StaleData, "stale_data"),
    (Kind::DamageData, "damage_data"),
    (Kind::TearData, "tear_data"),
    (Kind::FlipData, "flip_data"),
    (Kind::DamageLog, "damage_log"),
    (Kind::OfflineChange, "offline_change"),
    (Kind::OnlineChange, "online_change"),
    (Kind::FillDisk, "fill_disk"),
    (Kind::Unmount, "unmount"),
    (Kind::ReadOnly, "read_only"),
    (Kind::ChangeOwner, "change_owner"),
    (Kind::BadSetting, "bad_setting"),
    (Kind::WrongSetting, "wrong_setting"),
    (Kind::CrashLoop, "crash_loop"),
    (Kind::Pause, "pause"),
    (Kind::HangDisk, "hang_disk"),
    (Kind::Partition, "partition"),
    (Kind::Drop, "drop"),
    (Kind::OneWay, "one_way"),
    (Kind::BlockPort, "block_port"),
    (Kind::Isolate, "isolate"),
    (Kind::Load, "load"),
];

impl Kind {
    pub(super) fn all() -> impl Iterator<Item = Self> {
        NAMES.into_iter().map(|(kind, _)| kind)
    }

    pub(super) fn name(self) -> &'static str {
        NAMES.into_iter().find(|(kind, _)| *kind == self).map_or("", |(_, name)| name)
    }

    pub(super) fn named(name: &str) -> Option<Self> {
        Self::all().find(|kind| kind.name() == name)
    }

    /// Whether a person can end it without a runbook, and lose nothing by that.
    pub(super) fn heals(self) -> bool {
        let of_disks = matches!(self, Self::FillDisk | Self::Unmount | Self::ReadOnly | Self::ChangeOwner);
        let others = matches!(self, Self::PowerOff | Self::BadSetting | Self::Pause | Self::HangDisk);
        of_disks || others || self.has_sides() || self.is_subtle()
    }

    /// Whether a person learns of it only from a diagnosis.
    pub(super) fn is_subtle(self) -> bool {
        matches!(self, Self::WrongSetting | Self::CrashLoop)
    }

    /// Whether the person ends it sooner or later, also if no diagnosis names it.
    pub(super) fn is_evident(self) -> bool {
        (self.heals() && !self.is_subtle()) || self == Self::Destroy
    }

    /// Whether it is a repair that somebody has tried.
    pub(super) fn is_by_hand(self) -> bool {
        matches!(self, Self::OfflineChange | Self::OnlineChange)
    }

    /// Whether its `command` causes it.
    pub(super) fn needs_command(self) -> bool {
        self.needs_repair() || self.is_by_hand() || matches!(self, Self::Load | Self::DamageLog)
    }

    /// Whether its `repair` ends it.
    pub(super) fn needs_repair(self) -> bool {
        matches!(self, Self::BadSetting | Self::WrongSetting)
    }

    /// Whether it stands between its hosts and the others.
    pub(super) fn has_sides(self) -> bool {
        matches!(self, Self::Partition | Self::Drop | Self::OneWay | Self::BlockPort | Self::Isolate)
    }

    pub(super) fn powers_off(self) -> bool {
        matches!(self, Self::PowerOff | Self::Destroy)
    }

    /// Whether the operator cannot reach its hosts.
    pub(super) fn hides(self) -> bool {
        self.powers_off() || self == Self::Isolate
    }

    /// Whether it changes bytes, so that a copy may look whole and be of no use.
    pub(super) fn damages(self) -> bool {
        matches!(self, Self::DamageData | Self::TearData | Self::FlipData | Self::DamageLog)
    }

    /// Whether it destroys a host's data, or puts it out of reach.
    pub(super) fn takes_data(self) -> bool {
        self.hides()
            || self.damages()
            || matches!(self, Self::WipeData | Self::StaleData | Self::Unmount | Self::OfflineChange)
    }

    /// Whether a run that is under way cannot reach the host any more.
    pub(super) fn cuts_off(self) -> bool {
        self.hides() || self == Self::NewAddress
    }
}

/// The words for `n` hosts by their role. Followers count in the order of the lab.
pub(super) fn roles(n: usize) -> impl Iterator<Item = String> {
    std::iter::once("leader".to_owned()).chain((1..n).map(|n| format!("follower-{n}")))
}

/// A fault that hits some hosts at once. In an [`GeneratedOutage`], these may be [`roles`].
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) struct Hit {
    pub(super) kind: Kind,
    /// Its name in the drill, which is that of its kind unless it has `like`.
    pub(super) name: String,
    pub(super) hosts: Vec<String>,
}

impl Hit {
    pub(super) fn plain(kind: Kind, hosts: Vec<String>) -> Self {
        Self { kind, name: kind.name().to_owned(), hosts }
    }

    /// The same fault, with hosts in the place of roles.
    pub(super) fn cast(&self, all: &[String], leader: &str) -> Self {
        let ranked = all.iter().filter(|host| *host == leader).chain(all.iter().filter(|host| *host != leader));
        let cast = roles(all.len()).zip(ranked).filter(|(role, _)| self.hosts.contains(role) && !all.contains(role));
        let cast: Vec<&String> = cast.map(|(_, host)| host).collect();
        let hosts = all.iter().filter(|host| self.hosts.contains(host) || cast.contains(host));
        Self { hosts: hosts.cloned().collect(), ..self.clone() }
    }
}

impl fmt::Display for Hit {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{} {}", self.name, self.hosts.join(" "))
    }
}

/// The moment of a fault during the recovery.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum When {
    /// After this many steps have changed something, in all runs and duties.
    Changes(usize),
    /// After the first change of a duty.
    Duty,
}

impl When {
    pub(super) fn named(word: &str) -> Option<Self> {
        if word == "duty" { Some(Self::Duty) } else { word.parse().ok().filter(|n| *n > 0).map(Self::Changes) }
    }

    /// The moment after one more change; `None` if it has come.
    pub(super) fn after_change(self, in_duty: bool) -> Option<Self> {
        match self {
            Self::Changes(n) => (n > 1).then(|| Self::Changes(n - 1)),
            Self::Duty => (!in_duty).then_some(self),
        }
    }
}

/// A lab and its faults. It is shown as `--outage` takes it: `three from a: stop a; kill b c; @2 power_off leader`.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct GeneratedOutage {
    /// The name of its lab.
    pub lab: String,
    /// The host whose name is all that the person has; `None` if they have the lab's inventory.
    pub(super) from: Option<String>,
    pub(super) condition: Option<Condition>,
    /// The faults before the recovery begins.
    pub(super) before: Vec<Hit>,
    /// A fault during the recovery.
    pub(super) during: Option<(When, Hit)>,
    /// The runbooks that the person runs before they follow any diagnosis.
    pub(super) chosen: Vec<Recommendation>,
    pub(super) chore: Option<Chore>,
    /// An interruption of the chore, or else of the recovery.
    pub(super) interruption: Option<Interruption>,
    /// The faults of another outage, which begins when all that has healed.
    pub(super) again: Vec<Hit>,
}

impl GeneratedOutage {
    pub(super) fn hits(&self) -> impl Iterator<Item = &Hit> {
        let first = self.before.iter().chain(self.during.iter().map(|(_, hit)| hit));
        first.chain(self.interruption.iter().flat_map(Interruption::hits)).chain(&self.again)
    }

    pub(super) fn has_second_act(&self) -> bool {
        self.chore.is_some() || self.interruption.is_some() || !self.again.is_empty()
    }
}

impl fmt::Display for GeneratedOutage {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let during = self.during.iter().map(|(when, hit)| match when {
            When::Changes(n) => format!("@{n} {hit}"),
            When::Duty => format!("@duty {hit}"),
        });
        let chosen = self.chosen.iter().map(|run| {
            let params = run.params.iter().map(|(name, value)| format!(" {name}={value}"));
            format!("run {}{}", run.runbook, params.collect::<Vec<_>>().concat())
        });
        let mut all: Vec<String> = self.before.iter().map(Hit::to_string).chain(during).chain(chosen).collect();
        all.extend(self.chore.map(|chore| chore.word().to_owned()));
        all.extend(self.interruption.as_ref().map(Interruption::to_string));
        all.extend(self.again.first().map(|hit| format!("{THEN} {hit}")));
        all.extend(self.again.iter().skip(1).map(Hit::to_string));
        let from = self.from.as_ref().map(|host| format!(" from {host}")).unwrap_or_default();
        let with = self.condition.map(|condition| format!(" with {}", condition.name())).unwrap_or_default();
        f.write_str(format!("{}{from}{with}: {}", self.lab, all.join("; ")).trim_end())
    }
}

/// The faults that no person has repaired.
#[derive(Clone, Debug, Default)]
pub(super) struct InForce(Vec<Hit>);

impl InForce {
    pub(super) fn add(&mut self, hit: &Hit) {
        self.0.push(hit.clone());
    }

    /// Ends a fault on some hosts. The machine that replaces a destroyed one has no data.
    pub(super) fn repair(&mut self, repaired: &Hit) {
        for hit in self.0.iter_mut().filter(|hit| hit.name == repaired.name) {
            hit.hosts.retain(|host| !repaired.hosts.contains(host));
        }
        if repaired.kind == Kind::Destroy {
            self.add(&Hit::plain(Kind::WipeData, repaired.hosts.clone()));
        }
    }

    /// Forgets the faults that a recovery has ended, so that they explain nothing in the next outage.
    pub(super) fn heal(&mut self) {
        self.0.retain(|hit| hit.kind.heals());
    }

    /// Whether a fault of such a kind has hit the host.
    pub(super) fn has(&self, host: &str, such: impl Fn(Kind) -> bool) -> bool {
        self.0.iter().any(|hit| such(hit.kind) && hit.hosts.iter().any(|name| name == host))
    }

    pub(super) fn is_off(&self, host: &str) -> bool {
        self.has(host, Kind::powers_off)
    }

    /// Whether the operator can reach the host.
    pub(super) fn reaches(&self, host: &str) -> bool {
        !self.has(host, Kind::hides)
    }

    /// The hosts with power on which the service is killed again and again.
    pub(super) fn crashing(&self) -> Vec<String> {
        self.by_name().filter(|hit| hit.kind == Kind::CrashLoop).flat_map(|hit| hit.hosts).collect()
    }

    /// Each fault with all its hosts, in the order of their repair. Those inside a host without power have to wait.
    pub(super) fn by_name(&self) -> impl Iterator<Item = Hit> {
        let of_kind = |kind| self.0.iter().filter(move |hit| hit.kind == kind).map(|hit| (hit.kind, &hit.name));
        Kind::all().flat_map(of_kind).collect::<IndexSet<_>>().into_iter().filter_map(|(kind, name)| {
            let hit = self.0.iter().filter(|hit| hit.name == *name).flat_map(|hit| &hit.hosts);
            let mut hosts: Vec<String> = hit.cloned().collect();
            hosts.retain(|host| kind.powers_off() || kind.has_sides() || !self.is_off(host));
            hosts.sort();
            hosts.dedup();
            (!hosts.is_empty()).then(|| Hit { kind, name: name.clone(), hosts })
        })
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn roles_follow_the_leader() {
        let all = ["a", "b", "c"].map(str::to_owned);
        let hit = Hit::plain(Kind::Kill, vec!["leader".to_owned(), "follower-2".to_owned()]);
        assert_eq!(hit.cast(&all, "b").to_string(), "kill b c");
        assert_eq!(hit.cast(&all, "c").to_string(), "kill b c");
        assert_eq!(hit.cast(&all, "a").to_string(), "kill a c");
    }
}
