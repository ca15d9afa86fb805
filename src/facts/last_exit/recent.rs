//! The recent past of a service: the errors that it repeats, its restarts, and the limits that hold it.

use indexmap::IndexMap;

use super::look::Look;
use super::record::{Record, begins, shown};
use super::supervisor::State;
use super::time::{self, Millis};
use refloat_base::words::bytes;

/// The age up to which an error counts.
const ERRORS: Millis = 120_000;
/// The age up to which a restart counts.
const RESTARTS: Millis = 3_600_000;
/// The time after an order in which a start is its result.
const ORDERED: Millis = 3000;

/// The recent errors of the last start and then its warnings, the most repeated first. Numbers make no difference.
pub(super) fn errors(look: &Look) -> Vec<String> {
    let records = look.log.iter().flat_map(|log| &log.records).rev().take_while(|it| !begins(it));
    let is_recent = |it: &&Record| it.time.is_some_and(|time| look.now - time <= ERRORS);
    let mut kinds: IndexMap<String, (usize, &Record)> = IndexMap::new();
    for record in records.filter(is_recent).filter(|it| it.complains() || it.warns) {
        kinds.entry(record.message.replace(|it: char| it.is_ascii_digit(), "")).or_insert((0, record)).0 += 1;
    }
    // each start has some warnings
    kinds.retain(|_, (count, record)| *count > 1 || record.complains());
    kinds.sort_by_cached_key(|_, (count, record)| (record.warns, std::cmp::Reverse(*count)));
    kinds.values().take(10).map(|(_, record)| shown(&record.message)).collect()
}

/// The seconds since each recent start that its supervisor has made by itself, latest first.
pub(super) fn restarts(look: &Look, state: &State) -> Vec<u64> {
    let since = match *state {
        State::Started(since) => Some(since),
        State::Pausing(_) => None,
        State::Ended(_) if look.field("SubState").contains("auto-restart") => None,
        _ => return Vec::new(),
    };
    // runit counts nothing, and tells when it got its last order
    let ordered = ["ordered", "supervised"].iter().filter_map(|key| time::seconds(look.field(key))).max();
    let first = ordered.map_or(0, |at| at + ORDERED).max(look.boot).max(look.now - RESTARTS);
    let logged = look.log.iter().flat_map(|log| &log.starts).rev().copied();
    let all = since.into_iter().chain(logged.filter(|at| since.is_none_or(|since| *at < since - 200)));
    let all = all.take(look.field("NRestarts").parse().unwrap_or(usize::MAX).min(10)).filter(|at| *at > first);
    all.filter_map(|at| u64::try_from((look.now - at) / 1000).ok()).collect()
}

/// The most memory that its supervisor allows.
pub(super) fn memory_limit(look: &Look) -> Option<String> {
    let limit = |(key, name): (&str, &str)| match (look.field(key), look.field(key).parse::<u64>()) {
        ("" | "infinity" | "null", _) | (_, Ok(0 | u64::MAX)) => None,
        (text, size) => Some(format!("{} ({name})", size.map_or(shown(text), bytes))),
    };
    let names = [
        ("MemoryMax", "MemoryMax"),
        ("MemoryLimit", "MemoryLimit"),
        ("LimitAS", "LimitAS"),
        ("Memory", "of its container"),
        ("chpst", "chpst -m"),
    ];
    names.into_iter().find_map(limit)
}

/// The limit by which systemd has given up. It keeps the result of the last failure, if there was one.
pub(super) fn start_limit(look: &Look) -> Option<String> {
    let [restarts, most] = ["NRestarts", "StartLimitBurst"].map(|key| look.field(key).parse::<u32>().ok());
    let is_hit = look.field("Result") == "start-limit-hit" || most > Some(0) && restarts >= most;
    let limit = format!("{} starts in {}", most?, look.field("StartLimitIntervalUSec"));
    (is_hit && look.field("ActiveState") == "failed").then_some(limit)
}
