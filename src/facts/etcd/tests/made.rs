//! Logs that are made here, in the style of etcd 3.7.

use std::sync::atomic::{AtomicUsize, Ordering::Relaxed};

use base64::Engine as _;

use super::writer::{DB, FIRST, WalWriter, patch};
use crate::disk::{FileReader, FolderEntry};
use crate::etcd::{EtcdLog, read, record};
use crate::testing::{Memory, finish};
use crate::{LogState, ReadFailure};
use refloat_base::BoxFuture;

/// The term and index of a log that was read.
#[track_caller]
fn last(log: &EtcdLog) -> (u64, u64) {
    assert_eq!(log.state, LogState::Read, "{log:?}");
    (log.term.unwrap(), log.index.unwrap())
}

/// The members, with a `?` after a learner.
fn members(log: &EtcdLog) -> Vec<String> {
    let members = log.members.iter().flatten();
    members
        .map(|member| format!("{} {}{}", member.name, member.urls.join(","), if member.learner { "?" } else { "" }))
        .collect()
}

#[track_caller]
fn assert_damage(writer: &WalWriter, part: &str) {
    let log = writer.look();
    assert!(log.state == LogState::Damaged && log.damage.as_ref().unwrap().contains(part), "{log:?}");
}

fn at(url: &str, learner: bool) -> String {
    format!(r#"{{"peerURLs":["{url}"],"isLearner":{learner}}}"#)
}

#[test]
fn checksums_chain() {
    assert_eq!(record::checksum(record::checksum(0, b"1234"), b"56789"), 0xe306_9283);
}

#[test]
fn reads_records_without_unset_fields() {
    let log = WalWriter::new().entry(0, &[]).entry(0, b"0123456789abcdefgh").put(2, 9).commit(4).look();
    assert_eq!((last(&log), log.commit, log.cluster.as_deref()), ((2, 5), Some(4), Some("c1")));
    assert_eq!((log.mark.as_deref(), log.mark_at), (Some("30313233343536373839616263646566"), Some(3)));
    assert_eq!(members(&log), ["one http://one"]);
}

#[test]
fn a_first_start_is_empty() {
    let mut writer = WalWriter::new();
    writer.file(DB).clear();
    let log = writer.look();
    assert_eq!((log.state, log.index, log.started, log.takeover), (LogState::Empty, Some(0), Some(false), None));
}

#[test]
fn a_new_leader_replaces_entries() {
    let mut writer = WalWriter::new();
    writer.entry(0, b"old").change(0, 2, &at("http://two", false)).put(3, 9);
    assert_eq!((writer.look().mark_at, members(&writer.look()).len()), (None, 2));
    (writer.term, writer.index) = (3, 1);
    let log = writer.entry(0, b"n").put(1, 9).look();
    assert_eq!((last(&log), members(&log).len(), log.mark.as_deref()), ((3, 3), 1, Some("6e")));
    assert_eq!(log.terms.iter().map(|first| (first.term, first.index)).collect::<Vec<_>>(), [(1, 1), (3, 2)]);
    assert_eq!(log.marks, [("3@2".to_owned(), "6e".to_owned())].into());
}

#[test]
fn lists_committed_removals() {
    let mut writer = WalWriter::new();
    writer.put(1, 9).change(0, 10, &at("b", false)).change(1, 10, "");
    assert!(writer.look().removed.is_empty());
    let term = writer.term;
    let index = writer.index;
    let removed = writer.commit(index).look().removed["a"];
    assert_eq!((removed.term, removed.index), (term, index));
}

#[test]
fn applies_only_valid_changes() {
    let mut writer = WalWriter::new();
    writer.put(1, 9).change(3, 2, &at("b", true)).change(3, 3, &at("second learner", true));
    writer.change(0, 4, &at("b", false)).change(2, 5, &at("stranger", false)).change(0, 6, r#"{"isPromote":true}"#);
    assert_eq!(members(&writer.look()), [" b?", "one http://one"]);
    writer.change(0, 2, r#"{"isPromote":true}"#).change(0, 2, &at("again", false));
    assert_eq!(members(&writer.look()), [" b", "one http://one"]);
    assert_eq!(members(&writer.change(2, 2, &at("c", false)).look()), [" c", "one http://one"]);
    let id = writer.id;
    assert_damage(writer.change(1, id, ""), "no member of its own cluster");
}

#[test]
fn a_torn_last_write_is_no_damage() {
    let mut writer = WalWriter::new();
    let end = writer.put(3, 100).tail().len();
    let whole = writer.put(2, 2000).tail().clone();
    for sector in (end.next_multiple_of(512)..end + 1500).step_by(512) {
        writer.tail().clone_from(&whole);
        writer.tail()[sector..sector + 512].fill(0);
        assert_eq!((last(&writer.look()), writer.look().takeover.unwrap().offset), ((2, 4), end as u64));
        writer.tail().truncate(sector - 3);
        assert_eq!(last(&writer.look()), (2, 4));
    }
}

#[test]
fn segments_must_be_whole_and_chained() {
    let made = || {
        let mut writer = WalWriter::new();
        let second = writer.put(3, 900).cut().path.clone();
        assert_eq!(last(&writer.put(1, 9).cut().put(1, 9).look()), (2, 6));
        (writer, second)
    };
    let (mut writer, _) = made();
    writer.file(FIRST)[1000] ^= 1;
    assert_damage(&writer, "a wrong checksum at byte");
    let (mut writer, _) = made();
    writer.file(FIRST)[1024..1536].fill(0);
    assert_damage(&writer, "half a record");
    let (mut writer, second) = made();
    writer.disk.files.remove(&second);
    assert_damage(&writer, "is missing");
    let (mut writer, _) = made();
    writer.file(FIRST).clone_from(WalWriter::new().tail());
    assert_damage(&writer, "a wrong checksum at byte 0");
    let (mut writer, _) = made();
    writer.tail().fill(0);
    assert_damage(&writer, "has lost its first records");
}

#[test]
fn missing_entries_are_damage() {
    assert_damage(WalWriter::new().put(2, 9).commit(7), "ends at 3, but 7 was committed");
    let mut writer = WalWriter::new();
    writer.index = 5;
    assert_damage(writer.put(1, 9), "a gap before entry 6");
}

#[test]
fn other_formats_are_unknown() {
    let logs = [
        WalWriter::new().put(1, 9).record(6, b"new").look(),
        WalWriter::new().put(1, 9).entry(2, b"new").look(),
        WalWriter::new().put(1, 9).change(0, 2, "new").look(),
        WalWriter::new().put(1, 9).commit(7).version("4.0").look(),
    ];
    for log in logs {
        assert_eq!((log.state, log.index, log.members), (LogState::Unknown, None, None));
        assert!(log.error.unwrap().contains("does not know"));
    }
}

#[test]
fn takes_the_newest_valid_snapshot() {
    let mut writer = WalWriter::new();
    writer.put(9, 9).commit(10).applied(10).snapshot_file(4, "old").snapshot(4).snapshot_file(8, "new").snapshot(8);
    assert_eq!(members(&writer.snapshot_file(9, "unrecorded").look()), ["new http://one"]);
    let log = writer.snapshot_file(20, "uncommitted").snapshot(20).look();
    assert_eq!((last(&log), members(&log)), ((2, 10), vec!["new http://one".into()]));
    assert_eq!(log.snapshot, Some(8));
    patch(writer.file("/one/member/snap/0000000000000002-0000000000000008.snap"), b"new", b"bad");
    assert_eq!(members(&writer.look()), ["old http://one"]);
}

#[test]
fn a_snapshot_from_the_leader_replaces_the_log() {
    for index in [4, 50] {
        let mut writer = WalWriter::new();
        writer.put(5, 9).change(0, 2, &at("stale", false)).term = 3;
        assert_damage(writer.snapshot(index).commit(index).applied(index), "its snapshot is missing");
        let log = writer.snapshot_file(index, "sent").look();
        assert_eq!((last(&log), members(&log)), ((3, index), vec!["sent http://one".into()]));
    }
}

#[test]
fn the_database_has_the_members_without_a_snapshot_file() {
    let mut writer = WalWriter::new();
    writer.put(4, 9).cut().put(2, 9).commit(7).snapshot(7).applied(7).change(3, 2, &at("b", true));
    writer.disk.files.remove(FIRST);
    assert_damage(&writer, "its snapshot is missing");
    let log = writer.version("3.7").look();
    assert_eq!((last(&log), members(&log)), ((2, 8), vec![" b?".into(), "one http://127.0.0.1:23792".into()]));
}

#[test]
fn takeover_promotes_and_commits() {
    let mut writer = WalWriter::new();
    let id = writer.id;
    writer.change(0, 2, &at("b", false)).change(1, id, "").change(3, id, &at("a", true)).put(2, 9).term = 5;
    let takeover = writer.commit(2).cut().look().takeover.unwrap();
    assert!(writer.path.ends_with(&takeover.file) && takeover.offset == writer.tail().len() as u64);
    writer.tail().extend(base64::prelude::BASE64_STANDARD.decode(takeover.base64).unwrap());
    let log = writer.look();
    assert_eq!((last(&log), log.commit, members(&log)), ((5, 7), Some(7), vec![" b".into(), "one a".into()]));
}

#[test]
fn a_long_log_takes_few_round_trips() {
    let mut writer = WalWriter::new();
    writer.put(8000, 3000).tail().resize(64_000_000, 0);
    assert_eq!(last(&writer.look()), (2, 8001));
    assert!(writer.disk.requests.load(Relaxed) <= 12 && writer.disk.bytes.load(Relaxed) < 33_000_000);
}

#[test]
fn applied_segments_are_not_read_whole() {
    let mut writer = WalWriter::new();
    writer.put(1, 9).commit(2).put(40, 900_000).commit(42).cut().put(2, 9).commit(44).applied(43).change(
        3,
        2,
        &at("b", true),
    );
    let log = writer.look();
    assert_eq!((last(&log), members(&log).len(), log.mark_at), ((2, 45), 2, Some(2)));
    assert!(writer.disk.bytes.load(Relaxed) < 1 << 20);
    writer.applied(3).look();
    assert!(writer.disk.bytes.load(Relaxed) > 32 << 20);
}

/// A last segment with 50 MB of entries in two terms, and a snapshot in the first. The last ten are not applied.
fn long(size: usize) -> WalWriter {
    let mut writer = WalWriter::new();
    let count = 12_500_000 / size;
    writer.put(1, 9).commit(2).put(count, size);
    let snapshot = writer.index;
    writer.put(1, 9).commit(snapshot).snapshot_file(snapshot, "one").snapshot(snapshot).put(count, size).term = 4;
    let applied = writer.entry(0, &[]).put(2 * count, size).index;
    writer.commit(applied).applied(applied).change(3, 2, &at("b", true)).put(9, 9).tail().resize(64_000_000, 0);
    writer
}

#[test]
fn a_skimmed_segment_tells_the_same() {
    for (size, most) in [(16_000, 4 << 20), (900_000, 24 << 20)] {
        let mut writer = long(size);
        let skimmed = writer.look();
        let bytes = writer.disk.bytes.load(Relaxed);
        assert!(skimmed.skimmed && bytes < most, "{bytes}");
        assert_eq!((last(&skimmed), members(&skimmed).len(), skimmed.terms.len()), ((4, writer.index), 2, 3));
        // without members, the database stands in for nothing
        patch(writer.file(DB), b"members", b"membera");
        assert_eq!(EtcdLog { skimmed: false, members: None, ..skimmed }, EtcdLog { members: None, ..writer.look() });
    }
}

#[test]
fn damage_in_the_tail_of_a_skimmed_segment_is_found() {
    let mut writer = long(16_000);
    let end = usize::try_from(writer.look().takeover.unwrap().offset).unwrap();
    writer.tail()[end - 5000] ^= 1;
    assert_damage(&writer, "a wrong checksum");
}

#[test]
fn a_record_may_exceed_a_range() {
    assert_eq!(last(&WalWriter::new().put(1, 9 << 20).put(1, 9).look()), (2, 3));
}

#[test]
fn reads_only_what_is_needed() {
    let mut writer = WalWriter::new();
    // Zeros take no memory until they are touched.
    let grow = |bytes: &mut Vec<u8>, size| {
        let start = std::mem::replace(bytes, vec![0; size]);
        bytes[..start.len()].copy_from_slice(&start);
    };
    for _ in 0..16 {
        grow(writer.put(1, 9).tail(), 64_000_000);
        writer.cut();
    }
    grow(writer.put(3, 9).commit(20).snapshot_file(19, "one").snapshot(19).applied(20).tail(), 64_000_000);
    grow(writer.file(DB), 1 << 30);
    assert_eq!(last(&writer.look()), (2, 20));
    assert!(writer.disk.requests.load(Relaxed) <= 8 && writer.disk.bytes.load(Relaxed) < 1 << 20);
}

/// A member that runs: its files move on to their next state after some requests.
struct Running {
    states: Vec<Memory>,
    pace: usize,
    requests: AtomicUsize,
}

impl Running {
    fn now(&self) -> &Memory {
        &self.states[(self.requests.fetch_add(1, Relaxed) / self.pace).min(self.states.len() - 1)]
    }
}

impl FileReader for Running {
    fn list<'a>(&'a self, folder: &'a str) -> BoxFuture<'a, Result<Option<Vec<FolderEntry>>, ReadFailure>> {
        self.now().list(folder)
    }

    fn read<'a>(&'a self, file: &'a str, offset: u64, length: usize) -> BoxFuture<'a, Result<Vec<u8>, ReadFailure>> {
        self.now().read(file, offset, length)
    }
}

#[test]
fn a_member_that_writes_is_never_damaged() {
    let mut writer = WalWriter::new();
    // In each state, the last record is half copied.
    let state = |_| {
        let mut disk = Memory { files: writer.put(1, 99).disk.files.clone(), ..Memory::default() };
        disk.files.get_mut(FIRST).unwrap().iter_mut().rev().take(7).for_each(|byte| *byte = 0);
        disk
    };
    let states = (0..40).map(state).collect();
    let mut running = Running { states, pace: 1, requests: 0.into() };
    assert!(finish(read(&running, "/one", None)).error.unwrap().contains("kept changing"));
    running.states.splice(1.., [writer.disk]);
    (running.pace, running.requests) = (8, 0.into());
    assert_eq!(last(&finish(read(&running, "/one", None))), (2, 41));
}

#[test]
fn a_database_in_use_is_not_damaged() {
    let mut writer = WalWriter::new();
    let mut reused = Memory { files: writer.put(3, 9).disk.files.clone(), ..Memory::default() };
    reused.files.get_mut(DB).unwrap()[8192..].fill(7);
    writer.file(DB).clone_from(&super::writer::real().files[DB]);
    let running = Running { states: vec![reused, writer.disk], pace: 3, requests: 0.into() };
    let log = finish(read(&running, "/one", None));
    assert_eq!((last(&log), log.db), ((2, 4), Some(true)));
}
