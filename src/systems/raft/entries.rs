//! Compares the last entries of the logs before an election. Raft compares only terms and indexes, so a log that a disk has
//! spoilt can win.

use std::collections::BTreeMap;

use super::RaftServer;
use crate::words::uncompared;
use refloat_facts::LogState;
use refloat_facts::raft::RaftLog;
use refloat_quorum::{HostSet, LogKind, ServerReading};

/// The start of the name of a mark. Its value is the first server with the same command in that entry.
const ENTRY: &str = "entry ";

/// Marks the first entry in which each two logs differ. Both lists have the same order.
pub(super) fn mark(readings: &mut [ServerReading], logs: &[RaftLog]) {
    let sums = |log: &RaftLog| -> BTreeMap<(u64, u64), u32> {
        let terms = log.checksums.iter();
        terms.flat_map(|term| (term.index..).zip(&term.crc).map(|(index, crc)| ((index, term.term), *crc))).collect()
    };
    let all: Vec<_> = readings.iter().zip(logs).map(|(reading, log)| (reading.name.clone(), sums(log))).collect();
    let pairs = all.iter().flat_map(|(_, one)| all.iter().map(move |(_, other)| (one, other)));
    let differences =
        pairs.filter_map(|(one, other)| one.keys().find(|at| other.get(at).is_some_and(|crc| *crc != one[at])));
    for at @ (index, term) in differences {
        for (reading, (_, own)) in readings.iter_mut().zip(&all) {
            let alike = all.iter().find(|(_, other)| own.contains_key(at) && other.get(at) == own.get(at));
            reading
                .marks
                .extend(alike.map(|(name, _)| (format!("{ENTRY}{index} of term {term}"), name.as_str().into())));
        }
    }
    for (reading, log) in readings.iter_mut().zip(logs) {
        reading.uncompared = log.error.as_ref().map(|why| uncompared("entries", why)).or(reading.uncompared.take());
        // a server may run on an entry that is corrupt, and has then given no checksums to compare
        if log.state == LogState::Damaged {
            reading.log.state = Some(LogKind::Damaged);
            reading.log.servers = Vec::new();
            reading.why.clone_from(&log.damage);
        }
    }
    let Some((entry, sides)) = sides(&readings.iter().collect::<Vec<_>>()) else { return };
    for reading in readings.iter_mut().filter(|reading| reading.why.is_none()) {
        reading.why = sides.iter().find(|side| side.contains(&reading.name)).map(|side| match &side[..] {
            [_] => format!("its {entry} differs"),
            _ => format!("it agrees with {}", side.without(std::slice::from_ref(&reading.name)).join(", ")),
        });
    }
}

/// An entry that differs, and the servers that agree on it. The largest side comes first.
fn sides(readings: &[&ServerReading]) -> Option<(String, Vec<HostSet>)> {
    let entry = readings.iter().flat_map(|reading| reading.marks.keys()).find(|name| name.starts_with(ENTRY))?;
    let mut sides: BTreeMap<&str, HostSet> = BTreeMap::new();
    for (name, mark) in readings.iter().filter_map(|reading| Some((&reading.name, reading.marks.get(entry)?.as_str()?)))
    {
        sides.entry(mark).or_default().insert(name.clone());
    }
    let mut sides: Vec<_> = sides.into_values().collect();
    sides.sort_by_key(|side| std::cmp::Reverse(side.len()));
    Some((entry.clone(), sides))
}

/// An entry in which the logs differ.
#[derive(Clone, Debug)]
pub struct EntryDifference {
    pub entry: String,
    /// The servers that agree on it; two sides at least, with the largest first.
    pub sides: Vec<HostSet>,
    /// The files of a copy on the second side.
    pub files: Vec<String>,
}

pub fn difference<D>(servers: &[RaftServer<D>]) -> Option<EntryDifference> {
    let (entry, sides) = sides(&servers.iter().map(|server| &server.reading).collect::<Vec<_>>())?;
    let second = sides.get(1)?;
    let files = servers.iter().find(|server| server.is_in(second))?.log_at().files();
    Some(EntryDifference { entry, sides, files })
}
