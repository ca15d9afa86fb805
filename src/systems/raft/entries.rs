//! Compares the last entries of the logs before an election. Raft compares only terms and indexes, so a log that a disk has
//! spoilt can win.

use std::collections::BTreeMap;

use serde_json::{Value as Json, json};

use crate::facts::raft::RaftLog;
use crate::quorum::Reading;
use crate::systems::host::Host;

/// The start of the name of a mark. Its value is the first server with the same command in that entry.
const ENTRY: &str = "entry ";

/// Reads a log with its checksums. `keys` are those of the probe `raft_log`.
pub(super) async fn read(host: &Host<'_>, keys: &Json) -> RaftLog {
    let mut keys = keys.clone();
    keys["checksums"] = true.into();
    host.within(120).fact(json!({ "raft_log": keys })).await
}

/// Marks the first entry in which each two logs differ. Both lists have the same order.
pub(super) fn mark(readings: &mut [Reading], logs: &[RaftLog]) {
    let sums = |log: &RaftLog| -> BTreeMap<(u64, u64), u32> {
        let terms = log.checksums.iter();
        terms.flat_map(|it| (it.index..).zip(&it.crc).map(|(index, crc)| ((index, it.term), *crc))).collect()
    };
    let all: Vec<_> = readings.iter().zip(logs).map(|(it, log)| (it.name.clone(), sums(log))).collect();
    let pairs = all.iter().flat_map(|(_, one)| all.iter().map(move |(_, other)| (one, other)));
    let differences =
        pairs.filter_map(|(one, other)| one.keys().find(|at| other.get(at).is_some_and(|crc| *crc != one[at])));
    for at @ (index, term) in differences {
        for (reading, (_, own)) in readings.iter_mut().zip(&all) {
            let alike = all.iter().find(|(_, other)| own.contains_key(at) && other.get(at) == own.get(at));
            reading.marks.extend(alike.map(|(name, _)| (format!("{ENTRY}{index} of term {term}"), json!(name))));
        }
    }
}

/// Says which servers agree on an entry that differs.
pub(super) fn sentence(readings: &[&Reading]) -> Option<String> {
    let entry = readings.iter().flat_map(|it| it.marks.keys()).find(|name| name.starts_with(ENTRY))?;
    let mut sides: BTreeMap<&str, Vec<&str>> = BTreeMap::new();
    for (name, mark) in readings.iter().filter_map(|it| Some((&it.name, it.marks.get(entry)?.as_str()?))) {
        sides.entry(mark).or_default().push(name);
    }
    let sides = sides.values().map(|side| side.join(", ")).collect::<Vec<_>>().join(" and another on ");
    Some(format!(
        "The logs have one command in {entry} on {sides}: a disk has spoilt it, or has gone back in time. If you know \
         which copy is wrong, stop its server, move its Raft data aside, and diagnose again."
    ))
}
