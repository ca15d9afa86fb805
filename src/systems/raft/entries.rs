//! Compares the last entries of the logs before an election. Raft compares only terms and indexes, so a log that a disk has
//! spoilt can win.

use std::collections::BTreeMap;

use serde_json::{Value as Json, json};

use super::node::Node;
use crate::host::Host;
use crate::words::{minus, uncompared};
use refloat_facts::raft::RaftLog;
use refloat_quorum::Reading;

/// The start of the name of a mark. Its value is the first server with the same command in that entry.
const ENTRY: &str = "entry ";

/// Reads the tail of a log with its checksums. `keys` are those of the probe `raft_log`.
pub(super) async fn read(host: &Host<'_>, keys: &Json) -> RaftLog {
    let mut keys = keys.clone();
    keys["checksums"] = true.into();
    keys["tail"] = true.into();
    host.fact(json!({ "raft_log": keys })).await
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
    for (reading, log) in readings.iter_mut().zip(logs) {
        reading.uncompared = log.error.as_ref().map(|why| uncompared("entries", why)).or(reading.uncompared.take());
    }
    let Some((entry, sides)) = sides(&readings.iter().collect::<Vec<_>>()) else { return };
    for it in readings.iter_mut().filter(|it| it.why.is_none()) {
        it.why = sides.iter().find(|side| side.contains(&it.name)).map(|side| match &side[..] {
            [_] => format!("its {entry} differs"),
            _ => format!("it agrees with {}", minus(side, std::slice::from_ref(&it.name)).join(", ")),
        });
    }
}

/// An entry that differs, and the servers that agree on it. The largest side comes first.
fn sides(readings: &[&Reading]) -> Option<(String, Vec<Vec<String>>)> {
    let entry = readings.iter().flat_map(|it| it.marks.keys()).find(|name| name.starts_with(ENTRY))?;
    let mut sides: BTreeMap<&str, Vec<String>> = BTreeMap::new();
    for (name, mark) in readings.iter().filter_map(|it| Some((&it.name, it.marks.get(entry)?.as_str()?))) {
        sides.entry(mark).or_default().push(name.clone());
    }
    let mut sides: Vec<_> = sides.into_values().collect();
    sides.sort_by_key(|side| std::cmp::Reverse(side.len()));
    Some((entry.clone(), sides))
}

/// The lines of a question on entries that differ, or that were not compared.
pub fn doubts(nodes: &[Node]) -> Vec<String> {
    let differing = sides(&nodes.iter().map(|it| &it.reading).collect::<Vec<_>>()).map(|(entry, sides)| {
        let sides: Vec<String> = sides.iter().map(|side| side.join(", ")).collect();
        format!("The logs differ in {entry}: {}. The new leader's counts.", sides.join(" against "))
    });
    let unread = nodes.iter().filter_map(|it| Some(format!("{}: {}.", it.name, it.uncompared.as_ref()?)));
    differing.into_iter().chain(unread).collect()
}

/// Says which logs differ in an entry, and how to go on without the wrong one.
pub fn sentence(nodes: &[Node]) -> Option<String> {
    let (entry, sides) = sides(&nodes.iter().map(|it| &it.reading).collect::<Vec<_>>())?;
    let [most, next, ..] = &sides[..] else { return None };
    let (usual, odd) = (most.join(", "), sides[1..].concat().join(", "));
    let store = &nodes.iter().find(|it| next.contains(&it.name))?.raft_log;
    let files = ["path", "state_file"].iter().filter_map(|key| store[key].as_str()).collect::<Vec<_>>().join(" and ");
    let choice = if most.len() > next.len() {
        format!("Unless the disks of {usual} were restored, the wrong copy is that of {odd}.")
    } else {
        "Bring another server back to tell which is right, or decide yourself.".to_owned()
    };
    Some(format!(
        "On {odd}, {entry} differs from that on {usual}: a disk has spoilt it, or has gone back in time. {choice} Stop \
         the server with the wrong copy, move {files} aside there, and diagnose again. Writes that only it has are lost."
    ))
}
