//! Long logs, which the host searches.

use std::sync::atomic::{AtomicUsize, Ordering::Relaxed};

use super::forge::{BoltPairs, config, entry_of_term, segment_of, wal};
use super::{DB, db, edit, log, real, snapshot};
use crate::LogState::{Damaged, Read};
use crate::disk::{FileReader as _, HostFiles};
use crate::raft::{LogExtent, RaftLog, long_segment, read, skim};
use crate::testing::{Local, Memory, finish};
use crate::{FactHost, ReadFailure};
use refloat_base::BoxFuture;

/// Prefixes for a grep like that of `busybox`, and for a file that cannot be read to its end.
const NO_OFFSETS: &str = "grep() { echo 'no -b' >&2; return 2; };";
const CUT: &str = "tr() { command tr \"$@\" | head -c 9000; false; };";

/// This machine, with a prefix for each script. Counts the bytes that it sends.
struct Counting<'a>(&'a str, AtomicUsize);

impl FactHost for Counting<'_> {
    fn run<'a>(&'a self, script: &'a str, args: &'a [&'a str]) -> BoxFuture<'a, Result<Vec<u8>, ReadFailure>> {
        let said = finish(Local.run(&format!("{}{script}", self.0), args));
        self.1.fetch_add(said.as_ref().map_or(0, Vec::len), Relaxed);
        Box::pin(async { said })
    }
}

fn saved(disk: &Memory) -> tempfile::TempDir {
    let root = tempfile::tempdir().unwrap();
    for (path, bytes) in &disk.files {
        let path = root.path().join(&path[1..]);
        std::fs::create_dir_all(path.parent().unwrap()).unwrap();
        std::fs::write(path, bytes).unwrap();
    }
    root
}

/// The log in real files, and the bytes that were sent for it.
fn on_host(disk: &Memory, prefix: &str) -> (RaftLog, usize) {
    let root = saved(disk);
    let host = Counting(prefix, AtomicUsize::new(0));
    let folder = format!("{}/data/raft", root.path().display());
    (finish(read(&HostFiles(&host), &folder, None, LogExtent::Whole)), host.1.into_inner())
}

/// A log of 30 MB with a new term after so many entries. Entries 1, 256 and 266 are configurations.
fn long(term_length: u64) -> BoltPairs {
    let entry = |index: u64| match (2 + index / term_length, index) {
        (term, 1 | 256 | 266) => entry_of_term(term, index, 5, &config(&format!("of {index}"))),
        (term, _) if index.is_multiple_of(term_length) => entry_of_term(term, index, 1, &[]),
        (term, _) => entry_of_term(term, index, 0, &vec![0xff; 30_000]),
    };
    (1..=1000).map(entry).collect()
}

fn without_checksums(log: RaftLog) -> RaftLog {
    RaftLog { checksums: Vec::new(), skimmed: false, ..log }
}

#[test]
fn skimmed_log_tells_the_same() {
    for disk in [db(&long(170)), snapshot(db(&long(170)[100..].to_vec()), "1", 100, "")] {
        let (skimmed, bytes) = on_host(&disk, "");
        let whole = log(&disk);
        assert!(skimmed.skimmed && !whole.skimmed && bytes < 5 << 20, "{bytes}");
        assert_eq!((skimmed.state, skimmed.since), (Read, Some(266)));
        let last = |log: &RaftLog| log.checksums.last().map(|term| (term.term, term.index + term.crc.len() as u64));
        assert_eq!((skimmed.checksums.len(), last(&skimmed)), (1, last(&whole)));
        assert_eq!(without_checksums(skimmed), without_checksums(whole));
    }
}

#[test]
fn many_terms_leave_no_gap() {
    let disk = db(&long(15));
    let (skimmed, bytes) = on_host(&disk, "");
    let whole = log(&disk);
    assert!(skimmed.terms.len() > 16 && whole.terms.ends_with(&skimmed.terms) && bytes < 12 << 20, "{bytes}");
    assert_eq!(skimmed.servers, whole.servers);
}

#[test]
fn dead_configuration_does_not_count() {
    let disk = edit(db(&long(170)), DB, |file| file.extend(entry_of_term(3, 300, 5, &config("dead")).1));
    assert_eq!(on_host(&disk, "").0.since, Some(266));
}

#[test]
fn skimmed_log_must_reach_its_snapshot() {
    assert_eq!(on_host(&snapshot(db(&long(170)[101..].to_vec()), "1", 100, ""), "").0.state, Damaged);
}

#[test]
fn failed_search_reads_all() {
    let disk = db(&long(170));
    for prefix in [CUT, &format!("{CUT}{NO_OFFSETS}")] {
        assert_eq!(on_host(&disk, prefix).0, log(&disk), "{prefix}");
    }
    let disk = long_wal(700);
    assert_eq!(on_host(&disk, CUT).0.servers, log(&disk).servers);
}

#[test]
fn host_needs_no_offsets_from_grep() {
    let disk = db(&long(170));
    assert_eq!(on_host(&disk, NO_OFFSETS), on_host(&disk, ""));
}

/// Three segments of 12 MB with a new term after so many entries. Entries 1 and 266 are configurations.
fn long_wal(term_length: u64) -> Memory {
    let entry = |index: u64| match (2 + index / term_length, index) {
        (term, 1 | 266) => (term, 5, config(&format!("of {index}"))),
        (term, _) => (term, 0, vec![0xff; 12_000]),
    };
    let segment = |base: u64, max| (base, max, segment_of(base, (base..base + 1000).map(entry), 5, 16 << 20));
    wal(1, vec![segment(1, Some(1000)), segment(1001, Some(1900)), segment(1901, None)])
}

#[test]
fn skimmed_wal_tells_the_same() {
    for disk in [long_wal(700), snapshot(long_wal(950), "1", 100, "")] {
        let (skimmed, bytes) = on_host(&disk, NO_OFFSETS);
        let whole = log(&disk);
        assert!(skimmed.skimmed && bytes < 10 << 20, "{bytes}");
        assert_eq!((skimmed.state, skimmed.index, skimmed.since), (Read, Some(2900), Some(266)));
        assert_eq!(skimmed.terms[1..], whole.terms[whole.terms.len() + 1 - skimmed.terms.len()..]);
        assert_eq!((skimmed.terms.len(), skimmed.servers), (whole.terms.len(), whole.servers));
    }
}

#[test]
fn many_terms_leave_no_gap_in_a_wal() {
    let (skimmed, bytes) = on_host(&long_wal(100), "");
    let starts = skimmed.terms.iter().skip(1).map(|first| (first.term - 2) * 100 == first.index);
    assert!(starts.clone().count() >= 8 && starts.clone().all(|is_start| is_start) && bytes < 12 << 20, "{bytes}");
    assert!(skimmed.terms.windows(2).all(|pair| pair[0].term + 1 == pair[1].term) && skimmed.since == Some(266));
}

#[test]
fn damage_in_the_tail_of_a_wal_is_found() {
    let disk = edit(long_wal(700), "076d.wal", |file| file[11_000_000] ^= 1);
    assert_eq!(on_host(&disk, "").0.state, Damaged);
}

#[test]
fn search_finds_the_configuration_in_a_real_wal() {
    let disk = real("vault-wal");
    let root = saved(&disk);
    let name = disk.files.keys().find(|path| path.contains("01-")).unwrap();
    let found = finish(HostFiles(&Local).search(&format!("{}{name}", root.path().display()), long_segment::SEARCH));
    let first = &found.unwrap()[0];
    let (start, _, entry) = long_segment::frame_before(first.offset, &first.bytes).unwrap();
    assert_eq!((start, entry.index), (32, 1));
}

#[test]
fn search_finds_the_entries_of_real_servers() {
    for name in ["consul", "nomad", "vault"] {
        let root = saved(&real(name));
        let found = finish(HostFiles(&Local).search(&format!("{}{DB}", root.path().display()), skim::SEARCH)).unwrap();
        let found: Vec<_> = found.iter().filter_map(|found| skim::index_and_type(&found.bytes)).collect();
        assert!(found.contains(&(1, 5)) && found.contains(&(2, 1)), "{name}: {found:?}");
    }
}
