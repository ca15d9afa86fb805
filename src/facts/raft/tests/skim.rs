//! Long logs, which the host searches.

use std::sync::atomic::{AtomicUsize, Ordering::Relaxed};

use super::forge::{BoltPairs, config, entry_of_term};
use super::{DB, db, edit, log, real, snapshot};
use crate::LogState::{Damaged, Read};
use crate::disk::{FileReader as _, HostFiles};
use crate::raft::{LogExtent, RaftLog, read, skim};
use crate::testing::{Local, Memory, finish};
use crate::{FactHost, ReadFailure};
use refloat_base::BoxFuture;

/// This machine, with a prefix for each script. Counts the bytes that it sends.
struct Counting(&'static str, AtomicUsize);

impl FactHost for Counting {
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
fn on_host(disk: &Memory, prefix: &'static str) -> (RaftLog, usize) {
    let (root, host) = (saved(disk), Counting(prefix, AtomicUsize::new(0)));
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
        let ((skimmed, bytes), whole) = (on_host(&disk, ""), log(&disk));
        assert!(skimmed.skimmed && !whole.skimmed && bytes < 10 << 20, "{bytes}");
        assert_eq!((skimmed.state, skimmed.since), (Read, Some(266)));
        let last = |log: &RaftLog| log.checksums.last().map(|term| (term.term, term.index + term.crc.len() as u64));
        assert_eq!((skimmed.checksums.len(), last(&skimmed)), (1, last(&whole)));
        assert_eq!(without_checksums(skimmed), without_checksums(whole));
    }
}

#[test]
fn many_terms_leave_no_gap() {
    let disk = db(&long(15));
    let ((skimmed, bytes), whole) = (on_host(&disk, ""), log(&disk));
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
    for prefix in ["grep() { echo 'no -b' >&2; return 2; };", "tr() { command tr \"$@\" | head -c 9000; false; };"] {
        assert_eq!(on_host(&disk, prefix).0, log(&disk), "{prefix}");
    }
}

#[test]
fn search_finds_the_entries_of_real_servers() {
    for name in ["consul", "nomad", "vault"] {
        let root = saved(&real(name));
        let found = finish(HostFiles(&Local).search(&format!("{}{DB}", root.path().display()), skim::SEARCH)).unwrap();
        let found: Vec<_> = found.iter().filter_map(|bytes| skim::index_and_type(bytes)).collect();
        assert!(found.contains(&(1, 5)) && found.contains(&(2, 1)), "{name}: {found:?}");
    }
}
