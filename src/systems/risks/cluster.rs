//! The risks that only the servers together show: values that differ, and the number of voters.

use indexmap::{IndexMap, IndexSet};

use super::{RiskCode, RiskFindings, RiskSubject};
use crate::risks::words::{RiskEvidence, UnjudgedReason};
use refloat_quorum::{HostSet, ServerReading};

/// The name under which versions are compared.
pub const VERSION: &str = "version";

/// A value that all servers must share.
#[derive(Clone, Debug)]
pub struct SharedSetting {
    pub name: &'static str,
    /// Whether it is the value on the disk, which counts from the next start on.
    pub is_next: bool,
    pub value: String,
}

impl SharedSetting {
    pub fn now(name: &'static str, value: impl Into<String>) -> Self {
        Self { name, is_next: false, value: value.into() }
    }

    pub fn next(name: &'static str, value: impl Into<String>) -> Self {
        Self { name, is_next: true, value: value.into() }
    }
}

/// Names the servers whose value is not that of most. Each name is reported once.
pub(super) fn differences(servers: &[RiskSubject<'_>], risks: &mut RiskFindings) {
    let mut all: IndexMap<(&str, bool), IndexMap<&str, Vec<&str>>> = IndexMap::new();
    if servers.len() > 1 {
        for server in servers {
            let doubt = server.doubt();
            // a setting that was not read looks like its default
            let known = server.compared.iter().filter(|one| one.name == VERSION || doubt.is_none());
            for SharedSetting { name, is_next, value } in known {
                all.entry((name, *is_next)).or_default().entry(value).or_default().push(server.host.name);
            }
            if server.compared.iter().all(|one| one.name != VERSION) {
                let why = doubt.clone().unwrap_or(UnjudgedReason::Untold("its version"));
                risks.doubt(&[RiskCode::VersionsDiffer], [server.host.name], &why);
            }
            if let Some(why) = doubt {
                risks.doubt(&[RiskCode::SettingsDiffer], [server.host.name], &why);
            }
        }
    }
    let mut reported = IndexSet::new();
    for ((name, is_next), mut sides) in all {
        sides.sort_by(|_, one, _, other| other.len().cmp(&one.len()));
        if sides.len() < 2 || !reported.insert(name) {
            continue;
        }
        let Some((usual, others)) = sides.shift_remove_index(0) else { continue };
        for (own, hosts) in sides {
            let name = name.to_owned();
            let own = own.into();
            let usual = usual.into();
            let others = HostSet::of(others.clone());
            risks.add(hosts, RiskEvidence::Differs { name, is_next, own, usual, others });
        }
    }
}

/// Counts the voters in the configuration of the newest log.
pub fn voters(readings: &[&ServerReading], risks: &mut RiskFindings) {
    let hosts = readings.iter().map(|reading| &reading.name);
    let listing = readings.iter().filter(|reading| !reading.log.servers.is_empty());
    let Some(newest) = listing.max_by_key(|reading| (reading.leader.is_some(), reading.log.term, reading.log.index))
    else {
        return risks.doubt(&[RiskCode::FewVoters, RiskCode::EvenVoters], hosts, &UnjudgedReason::Untold("the voters"));
    };
    match newest.log.servers.iter().filter(|member| member.voter).count() {
        voters @ ..3 => risks.add(hosts, RiskEvidence::FewVoters { voters }),
        voters if voters % 2 == 0 => risks.add(hosts, RiskEvidence::EvenVoters { voters }),
        _ => {}
    }
}

/// Names the servers that would found a cluster of their own. `bootstraps` has an entry for each server.
pub fn bootstrap(servers: &[RiskSubject<'_>], bootstraps: &[bool], risks: &mut RiskFindings) {
    if servers.len() > 1 {
        for (server, bootstraps) in servers.iter().zip(bootstraps) {
            if *bootstraps {
                risks.add([server.host.name], RiskEvidence::Bootstraps { servers: servers.len() });
            } else if let Some(why) = server.doubt() {
                risks.doubt(&[RiskCode::BootstrapOn], [server.host.name], &why);
            }
        }
    }
}
