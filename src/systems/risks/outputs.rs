//! Maps risks to the output `risks`, in the form that any survey can give.

use indexmap::IndexMap;
use jiff::Timestamp;
use serde::Serialize;
use serde_json::json;

use crate::risks::words::{RiskEvidence, percent};
use crate::risks::{RiskCode, RiskFindings};
use crate::system::RiskOutlook;
use refloat_quorum::HostSet;

#[derive(Default, Serialize)]
struct Entry {
    hosts: HostSet,
    message: String,
    remedy: String,
    date: Option<String>,
    figure: Option<u64>,
    unit: Option<&'static str>,
    spoils: Vec<&'static str>,
}

fn date(found: &RiskEvidence) -> Option<Timestamp> {
    match found {
        RiskEvidence::Certificate { ends, .. }
        | RiskEvidence::Served { ends }
        | RiskEvidence::Authority { ends, .. } => Some(ends.at),
        RiskEvidence::OldBackup { at, .. } => Some(*at),
        _ => None,
    }
}

fn figure(found: &RiskEvidence) -> Option<(u64, &'static str)> {
    Some(match found {
        RiskEvidence::FewBytes { used, .. } => (*used, "percent"),
        RiskEvidence::FewInodes { used, .. } => (*used, "percent_of_inodes"),
        RiskEvidence::Quota { size, quota } => (percent(*size, *quota), "percent"),
        RiskEvidence::Slot { held, .. } => (*held, "bytes"),
        RiskEvidence::NoBackup { .. } => (0, "backups"),
        RiskEvidence::OldBackup { age, .. } => (age.as_secs(), "seconds"),
        RiskEvidence::FewVoters { voters } | RiskEvidence::EvenVoters { voters } => {
            (u64::try_from(*voters).ok()?, "voters")
        }
        _ => return None,
    })
}

/// Hosts with the same sentence share an entry, with the earliest date and the highest figure.
fn entries(risks: &RiskFindings, code: RiskCode) -> impl Iterator<Item = Entry> {
    let mut alike: IndexMap<String, Vec<&(HostSet, RiskEvidence)>> = IndexMap::new();
    for one in risks.found.iter().filter(|(_, found)| found.code() == code) {
        alike.entry(one.1.message()).or_default().push(one);
    }
    alike.into_iter().map(|(message, all)| {
        let hosts: HostSet = all.iter().flat_map(|(hosts, _)| hosts).collect();
        let date = all.iter().filter_map(|(_, found)| date(found)).min().map(|at| at.to_string());
        let servers =
            if date.is_none() { u64::try_from(hosts.len()).ok().map(|count| (count, "servers")) } else { None };
        let (figure, unit) = all.iter().filter_map(|(_, found)| figure(found)).max().or(servers).unzip();
        let first = &all[0].1;
        let spoils = match first {
            RiskEvidence::NoBackup { restore, .. } | RiskEvidence::OldBackup { restore, .. } => {
                Vec::from_iter(*restore)
            }
            _ => Vec::new(),
        };
        Entry { hosts, message, remedy: first.remedy(), date, figure, unit, spoils }
    })
}

/// The entries of every code, also of those that are ruled out or that the product cannot have.
pub fn output(risks: &RiskFindings) -> RiskOutlook {
    let of = |code: RiskCode| {
        let mut unchecked: IndexMap<String, HostSet> = IndexMap::new();
        for (_, hosts, why) in risks.unchecked.iter().filter(|doubt| doubt.0 == code) {
            let all = unchecked.entry(why.to_string()).or_default();
            *all = all.union(hosts);
        }
        let unchecked = unchecked.into_iter().map(|(why, hosts)| json!({ "hosts": hosts, "unchecked": why }));
        (code, entries(risks, code).map(|entry| json!(entry)).chain(unchecked).collect::<Vec<_>>())
    };
    let unread = risks.unchecked.iter().filter(|doubt| doubt.0 == RiskCode::CopiesOld);
    let unread: Vec<_> = unread.map(|(_, hosts, why)| format!("{hosts}: {why}")).collect();
    let copies = crate::copies::outputs::output(&risks.copies, &unread);
    RiskOutlook { risks: json!(IndexMap::from(RiskCode::ALL.map(of))), copies }
}
