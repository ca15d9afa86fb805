//! The recent past of a service: the errors that it repeats, its restarts, and the limits that hold it.

use indexmap::IndexMap;

use super::fact::{Leaderless, LoggedLine};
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
/// The words of Consul, Nomad and Vault, and those of etcd, for a server that has won an election.
pub(super) const ELECTED: [&str; 2] = ["entering leader state", "became leader at term"];
/// The words with which a server begins another round of an election.
const STANDS: [&str; 3] = ["entering candidate state", "Election timeout reached", "is starting a new election"];
/// The words of etcd from 3.5 on, and of 3.4, until it has had its first leader.
const UNPUBLISHED: [&str; 2] = ["failed to publish local member", "publish error"];
/// The words with which an election may have ended.
const LED: [&str; 5] =
    ["entering leader state", "entering follower state", "New leader elected", "elected leader", "published "];
/// The longest pause within one election. A log without its news does not show an end otherwise.
const ROUND: Millis = 30_000;
/// The words of etcd from 3.5 on, and of 3.4.
pub(super) const SLOW_WRITE: [&str; 2] = ["slow fdatasync", "wal: sync duration of"];
/// Errors of the kernel that some programs log as news.
const EXHAUSTED: [&str; 3] = ["too many open files", "no space left on device", "cannot allocate memory"];

/// The records of the last start, latest first.
pub(super) fn of_last_start(look: &Look) -> impl Iterator<Item = &Record> {
    let records = look.log.iter().flat_map(|log| &log.records).rev().take_while(|record| !begins(record));
    records.filter(|record| !is_of_port_check(record))
}

/// Whether etcd tells of a connection that was closed without a byte, as a survey and a load balancer make them.
fn is_of_port_check(record: &Record) -> bool {
    record.message.starts_with("rejected connection") && record.message.ends_with(": EOF")
}

pub(super) fn is_recent(look: &Look, record: &Record) -> bool {
    record.time.is_some_and(|time| look.now - time <= ERRORS)
}

/// The recent ones among those.
fn records(look: &Look) -> impl Iterator<Item = &Record> {
    of_last_start(look).filter(|record| is_recent(look, record))
}

pub(super) fn is_error(record: &Record) -> bool {
    record.complains() || says(record, &EXHAUSTED)
}

fn says(record: &Record, words: &[&str]) -> bool {
    words.iter().any(|word| record.message.contains(word))
}

/// The seconds since each recent record with one of these words.
pub(super) fn ages(look: &Look, words: &[&str]) -> Vec<u64> {
    let times = records(look).filter(|record| says(record, words)).filter_map(|record| record.time);
    times.map(|at| u64::try_from((look.now - at) / 1000).unwrap_or(0)).collect()
}

/// The rounds of an election that goes on until now.
pub(super) fn leaderless(look: &Look) -> Option<Leaderless> {
    let rounds = of_last_start(look)
        .take_while(|record| !says(record, &LED))
        .filter(|record| says(record, &STANDS) || says(record, &UNPUBLISHED));
    let mut began = look.now;
    let mut found = None::<Leaderless>;
    for record in rounds {
        let Some(time) = record.time.filter(|time| began - time <= ROUND) else { break };
        began = time;
        let since_start = says(record, &UNPUBLISHED) || found.is_some_and(|later| later.since_start);
        found = Some(Leaderless { seconds: u64::try_from((look.now - time) / 1000).unwrap_or(0), since_start });
    }
    found
}

pub(super) fn latest(look: &Look) -> Vec<LoggedLine> {
    records(look)
        .take(10)
        .filter_map(|record| Some(LoggedLine { time: record.time?, text: shown(&record.message) }))
        .collect()
}

/// The recent errors of the last start and then its warnings, the most repeated first. Numbers make no difference.
pub(super) fn errors(look: &Look) -> Vec<String> {
    let mut kinds: IndexMap<String, (usize, &Record)> = IndexMap::new();
    for record in records(look).filter(|record| is_error(record) || record.warns) {
        kinds.entry(record.message.replace(|c: char| c.is_ascii_digit(), "")).or_insert((0, record)).0 += 1;
    }
    // each start has some warnings
    kinds.retain(|_, (count, record)| *count > 1 || is_error(record));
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
