//! The specification of a lab: its hosts, their kit, their service manager.
//!
//! Invariant: the host names, addresses and paths of a [`LabSpec`] that passed [`LabSpec::check`] contain no blanks. The
//! lab's scripts read them from files that separate words by blanks.

use std::collections::BTreeSet;
use std::net::Ipv4Addr;

use indexmap::IndexMap;
use serde::{Deserialize, Serialize};

pub use super::class::LabManager;
use super::error::LabError;
use super::kit::Kit;

/// A lab to start.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct LabSpec {
    /// Its hosts, in one /16 network. The first address is that of the operator.
    pub hosts: Vec<HostSpec>,
    /// Needed only for the start, so a lab's record omits it.
    #[serde(skip)]
    pub kit: Kit,
    /// Their service manager.
    pub class: LabManager,
    /// `None` selects the best mode of this machine.
    pub mode: Option<Isolation>,
    /// Separate file systems on every host, which [`super::Fault::FillDisk`] can fill. They survive a power-off.
    pub disks: Vec<DiskSpec>,
    /// Whether disks are ext4 and not tmpfs, so that a loss of power drops what was not synced.
    #[serde(default)]
    pub ext4: bool,
    /// Whether the hosts' files lie in the lab's folder, and not in memory.
    #[serde(default)]
    pub on_disk: bool,
}

/// One host.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct HostSpec {
    /// Host name: lower-case letters, digits and dashes.
    pub name: String,
    pub address: Ipv4Addr,
    /// Its groups in the inventory.
    pub groups: Vec<String>,
    /// Its vars in the inventory.
    pub vars: IndexMap<String, serde_json::Value>,
}

/// The isolation of the hosts from this machine and from each other.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Isolation {
    /// Namespaces made by root: real users, real sudo.
    Root,
    /// Namespaces made by an ordinary user: one user per host.
    User,
    /// No namespaces: one sshd per host on a loopback address.
    Loopback,
}

impl Isolation {
    /// The limits of a lab of this mode, for the operator.
    pub fn lost(self) -> &'static [&'static str] {
        match self {
            Self::Root => &[],
            Self::User => &[
                "hosts have one user: `ops` and the users of the kit are the same",
                "sudo is a stand-in: it runs commands as that user",
                "no systemd hosts",
            ],
            Self::Loopback => &[
                "hosts share this machine's name, files and processes, and run no kit",
                "you log in as yourself; sudo is a stand-in: it runs commands as you",
                "no faults",
                "no systemd hosts",
            ],
        }
    }
}

/// A separate file system.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct DiskSpec {
    /// The mount point.
    pub path: String,
    /// Its maximum size in MiB. It takes only as much memory as its files need.
    pub mib: u32,
}

/// The maximum number of hosts; a Linux bridge has 1,024 ports.
pub const MOST: usize = 600;

/// The number of hosts that share the first three octets of their addresses.
const ROW: usize = 200;

impl LabSpec {
    /// The lab of `refloat lab up N --kit NAME`: the hosts of the kit's groups, from 10.66.0.11 on.
    pub fn of(kit: Kit, n: u16) -> Self {
        Self::with_hosts(kit.hosts(n), kit)
    }

    /// Like [`Self::of`], for a built-in kit.
    pub fn built_in(kit: &str, n: u16) -> Self {
        Self::of(Kit::built_in(kit), n)
    }

    /// The lab of `refloat lab up N --group GROUP`: the hosts are named after their group.
    pub fn grouped(kit: Kit, n: u16, group: &str) -> Result<Self, LabError> {
        if let Some(own) = kit.named_groups().next() {
            let name = kit.name();
            let own = &own.value;
            return Err(LabError::Spec { why: format!("the kit `{name}` is for the group {own}; leave out --group") });
        }
        Ok(Self { kit, ..Self::numbered(&group.replace('_', "-"), n, group) })
    }

    /// `n` hosts `prefix-1..n` in one group, with the kit `bare`.
    pub fn numbered(prefix: &str, n: u16, group: &str) -> Self {
        Self::with_hosts((1..=n).map(|i| (format!("{prefix}-{i}"), group.to_owned())).collect(), Kit::built_in("bare"))
    }

    /// Hosts with these names and groups.
    fn with_hosts(hosts: Vec<(String, String)>, kit: Kit) -> Self {
        let byte = |n: usize| u8::try_from(n).unwrap_or(u8::MAX);
        let mut merged = IndexMap::<String, Vec<String>>::new();
        for (name, group) in hosts {
            merged.entry(name).or_default().push(group);
        }
        let host = |(i, (name, groups))| HostSpec {
            name,
            address: Ipv4Addr::new(10, 66, byte(i / ROW), byte(11 + i % ROW)),
            groups,
            vars: IndexMap::new(),
        };
        Self {
            hosts: merged.into_iter().enumerate().map(host).collect(),
            class: kit.manager().unwrap_or(LabManager::Runit),
            kit,
            mode: None,
            disks: vec![DiskSpec { path: "/var/lib".to_owned(), mib: 512 }],
            ext4: false,
            on_disk: false,
        }
    }

    /// The operator's address in the lab's network.
    pub fn gateway(&self) -> Ipv4Addr {
        let [a, b, ..] = self.hosts.first().map_or([10, 66, 0, 0], |h| h.address.octets());
        Ipv4Addr::new(a, b, 0, 1)
    }

    /// Whether a host can have this address in the lab's network.
    pub(super) fn has_address(&self, address: Ipv4Addr) -> bool {
        let octets = address.octets();
        octets[..2] == self.gateway().octets()[..2] && !matches!(octets[3], 0 | 1 | 255)
    }

    pub fn check(&self) -> Result<(), LabError> {
        self.check_hosts()?;
        let kit = self.kit.name();
        let refuse = |why: String| Err(LabError::Spec { why });
        let is_empty = |group: &&str| !self.hosts.iter().flat_map(|host| &host.groups).any(|own| own == group);
        if let Some(group) = self.kit.required_groups().find(is_empty) {
            return refuse(format!("the kit `{kit}` needs hosts in the group {group}"));
        }
        if let Some(only) = self.kit.manager().filter(|only| *only != self.class) {
            return refuse(format!("the kit `{kit}` supports only {} hosts", only.name()));
        }
        if self.class == LabManager::Systemd && matches!(self.mode, Some(Isolation::User | Isolation::Loopback)) {
            return refuse("systemd hosts need root and namespaces".to_owned());
        }
        Ok(())
    }

    /// Checks its hosts and their disks.
    pub(super) fn check_hosts(&self) -> Result<(), LabError> {
        let refuse = |why: String| Err(LabError::Spec { why });
        if self.hosts.is_empty() || self.hosts.len() > MOST {
            return refuse(format!("a lab can have 1 to {MOST} hosts, not {}", self.hosts.len()));
        }
        if self.mode == Some(Isolation::Loopback) && self.hosts.len() > ROW {
            return refuse(format!("a lab without namespaces can have 1 to {ROW} hosts, not {}", self.hosts.len()));
        }
        let mut names = BTreeSet::new();
        let mut addresses = BTreeSet::new();
        for HostSpec { name, address, groups, .. } in &self.hosts {
            if !is_name(name) {
                return refuse(format!("`{name}` is not a host name; use lower-case letters, digits and dashes"));
            }
            if let Some(group) = groups.iter().find(|g| !is_group(g)) {
                return refuse(format!("`{group}` is not a group name; use letters, digits, `_` and `-`"));
            }
            if !self.has_address(*address) {
                return refuse(format!("{name}: {address} is not a host address in the network of {}", self.gateway()));
            }
            if !names.insert(name) || !addresses.insert(address) {
                return refuse(format!("{name} or its address {address} is used twice"));
            }
        }
        for disk in &self.disks {
            let plain = disk.path.bytes().all(|b| b.is_ascii_alphanumeric() || b"/-_.".contains(&b));
            if !plain || !disk.path.starts_with("/var/") || disk.path.contains("..") || disk.mib == 0 {
                return refuse(format!("`{}` cannot be a disk; use a folder below /var, with a size", disk.path));
            }
        }
        Ok(())
    }
}

/// Whether a name is safe as a host name, as a file name and in the lists of the scripts.
pub(super) fn is_name(name: &str) -> bool {
    let inner = |b: u8| b.is_ascii_lowercase() || b.is_ascii_digit() || b == b'-';
    (1..=40).contains(&name.len()) && name.bytes().all(inner) && !name.starts_with('-') && !name.ends_with('-')
}

fn is_group(name: &str) -> bool {
    !name.is_empty() && name.bytes().all(|b| b.is_ascii_alphanumeric() || b == b'_' || b == b'-')
}

#[cfg(test)]
mod tests {
    use super::*;

    fn why(spec: &LabSpec) -> String {
        spec.check().map_or_else(|e| e.to_string(), |()| "fine".to_owned())
    }

    #[test]
    fn the_default_lab_is_fine() {
        let spec = LabSpec::built_in("consul", 5);
        assert_eq!(why(&spec), "fine");
        assert_eq!(spec.hosts[4].address.to_string(), "10.66.0.15");
        assert_eq!(spec.gateway().to_string(), "10.66.0.1");
        let names: Vec<String> = LabSpec::built_in("web", 1).hosts.into_iter().map(|host| host.name).collect();
        assert_eq!(names, ["web-01", "lb-1", "lb-2"]);
    }

    #[test]
    fn bare_hosts_are_named_after_their_group() {
        let spec = LabSpec::grouped(Kit::built_in("bare"), 2, "redis_cache").unwrap();
        assert_eq!(why(&spec), "fine");
        assert_eq!(
            (spec.hosts[1].name.as_str(), &spec.hosts[1].groups),
            ("redis-cache-2", &vec!["redis_cache".into()])
        );
        assert!(LabSpec::grouped(Kit::built_in("web"), 2, "redis").is_err());
    }

    #[test]
    fn what_cannot_be_is_refused() {
        type Damage = fn(&mut LabSpec);
        let broken: [(Damage, &str); 9] = [
            (|s| s.hosts.clear(), "1 to 600 hosts"),
            (|s| s.hosts[0].name = "A b".into(), "not a host name"),
            (|s| s.hosts[0].name = "consul-2".into(), "used twice"),
            (|s| s.hosts[1].address = s.hosts[0].address, "used twice"),
            (|s| s.hosts[1].address = Ipv4Addr::new(10, 67, 0, 12), "in the network of"),
            (|s| s.hosts[1].address = Ipv4Addr::new(10, 66, 0, 1), "in the network of"),
            (|s| s.disks[0].path = "/usr/../etc".into(), "cannot be a disk"),
            (|s| s.hosts.iter_mut().for_each(|h| h.groups.clear()), "needs hosts in the group"),
            (|s| (s.class, s.mode) = (LabManager::Systemd, Some(Isolation::User)), "need root"),
        ];
        for (damage, expected) in broken {
            let mut spec = LabSpec::built_in("consul", 3);
            damage(&mut spec);
            assert!(why(&spec).contains(expected), "{} should say {expected}", why(&spec));
        }
    }
}
