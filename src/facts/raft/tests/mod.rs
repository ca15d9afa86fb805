//! Readings of the files of real servers, and of forged ones.

mod forge;
mod skim;

use std::sync::Mutex;
use std::sync::atomic::Ordering::Relaxed;

use forge::{BATCH, BoltPairs, ChangingFiles, SparseFiles, bolt, config, entries, entry, segment, set_meta, wal};
use proptest::prelude::*;
use proptest::sample::Index;

use super::{RaftLog, blank_log, read};
use crate::LogState::{self, Damaged, Empty, Read, Unknown};
use crate::bolt::little;
use crate::disk::FileReader;
use crate::testing::{Memory, finish};

const DB: &str = "/data/raft/raft.db";
const STATE: &str = "/data/vault.db";
const PAGE: usize = 4096;
const REAL: [&str; 8] = [
    "consul",
    "consul-snapshot",
    "nomad",
    "nomad-snapshot",
    "vault",
    "vault-recovered",
    "vault-wal",
    "vault-wal-recovered",
];

fn real(name: &str) -> Memory {
    Memory::fixture(&format!("raft-{name}"))
}

fn log_with(disk: &dyn FileReader, state_file: Option<&str>) -> RaftLog {
    fn sendable<T: Send>(future: T) -> T {
        future
    }
    let log = finish(sendable(read(disk, "/data/raft", state_file, super::LogExtent::Whole)));
    assert_eq!((log.error.is_some(), log.damage.is_some()), (log.state == Unknown, log.state == Damaged));
    assert!(!matches!(log.state, Read | Empty) || (log.index.is_some() && log.servers.is_some()), "{log:?}");
    log
}

fn log(disk: &Memory) -> RaftLog {
    log_with(disk, disk.files.contains_key(STATE).then_some(STATE))
}

fn brief(disk: &Memory) -> (LogState, Option<u64>) {
    let log = log(disk);
    (log.state, log.index)
}

fn with(mut disk: Memory, path: &str, bytes: impl Into<Vec<u8>>) -> Memory {
    disk.files.insert(path.into(), bytes.into());
    disk
}

/// Changes the first file whose name has this end.
fn edit(mut disk: Memory, end: &str, change: impl FnOnce(&mut Vec<u8>)) -> Memory {
    change(disk.files.iter_mut().find(|(path, _)| path.ends_with(end)).unwrap().1);
    disk
}

fn without(mut disk: Memory, end: &str) -> Memory {
    disk.files.retain(|path, _| !path.ends_with(end));
    disk
}

fn db(pairs: &BoltPairs) -> Memory {
    with(Memory::default(), DB, bolt(PAGE, "logs", pairs))
}

/// Adds a snapshot of term 2 with an empty state.
fn snapshot(disk: Memory, name: &str, index: u64, state: &str) -> Memory {
    let meta = serde_json::json!({
        "Version": 1, "Index": index, "Term": 2, "ConfigurationIndex": 1, "Size": 0, "CRC": "AAAAAAAAAAA=",
        "Configuration": { "Servers": [{ "Suffrage": 0, "ID": "kept", "Address": "a:1" }] },
    });
    let folder = format!("/data/raft/snapshots/2-{index}-{name}");
    with(with(disk, &format!("{folder}/meta.json"), meta.to_string()), &format!("{folder}/state.bin"), state)
}

/// Damages a file as the lab's `damage_data` does.
fn spoil(bytes: &mut [u8]) {
    bytes.iter_mut().zip(b"damaged\n".iter().cycle()).take(1 << 16).for_each(|(byte, new)| *byte = *new);
}

#[test]
fn agrees_with_real_servers() {
    for name in REAL {
        let disk = real(name);
        let log = log(&disk);
        let report = String::from_utf8_lossy(&disk.files["/report"]);
        let said = |key: &str| report.lines().find_map(|line| line.strip_prefix(key)?.strip_prefix(" = "));
        let number = |key| said(key).map(|text| text.parse().unwrap());
        assert_eq!(
            (log.state, log.term, log.index),
            (Read, number("last_log_term"), number("last_log_index")),
            "{name}"
        );
        assert_eq!(log.applied, number("last_snapshot_index").or(log.index), "{name}");
        assert_eq!(log.terms.last().map(|first| first.term), log.term, "{name}");
        assert!(log.terms[0].index <= log.applied.unwrap().max(1), "{name}");
        assert_eq!(log.store.as_deref(), Some(if name.contains("wal") { "wal" } else { "raft.db" }));
        assert_eq!((log.since, log.pending), (Some(1), Some(false)), "{name}");
        let [server] = &log.servers.unwrap()[..] else { panic!("{name}") };
        let listed = format!("[{{Suffrage:Voter ID:{} Address:{}}}]", server.id, server.address);
        assert_eq!((server.voter, Some(&*listed)), (true, said("latest_configuration")));
    }
}

#[test]
fn whole_logs_need_no_state_file() {
    for name in ["vault", "vault-wal"] {
        assert_eq!(log_with(&real(name), None), RaftLog { applied: Some(0), floor: None, ..log(&real(name)) });
        assert_eq!(log_with(&real(&format!("{name}-recovered")), None).state, Damaged);
    }
}

#[test]
fn damaged_log_has_a_floor() {
    for name in ["consul-snapshot", "nomad-snapshot", "vault"] {
        let sound = log(&real(name));
        let damaged = log(&edit(real(name), DB, |bytes| spoil(bytes)));
        assert_eq!((damaged.state, damaged.floor.map(|floor| floor.index)), (Damaged, sound.applied), "{name}");
    }
    assert_eq!(log(&real("consul")).floor, None);
    assert_eq!(log(&snapshot(snapshot(Memory::default(), "1", 5, ""), "2", 9, "spoilt")).floor, None);
}

#[test]
fn blank_log_leaves_the_snapshot() {
    for is_wal in [false, true] {
        let (file, pages) = blank_log(is_wal, 7);
        let filled = pages.into_iter().flat_map(|page| page.into_iter().chain([0; PAGE]).take(PAGE));
        let disk = with(Memory::default(), &format!("/data/raft/{file}"), filled.collect::<Vec<u8>>());
        assert_eq!(brief(&snapshot(disk, "1", 5, "")), (Read, Some(5)), "{file}");
    }
}

#[test]
fn snapshot_checksum_has_two_forms() {
    let state = |crc: serde_json::Value| {
        let meta = serde_json::json!({ "Version": 1, "Index": 9, "Term": 1, "Size": 9, "CRC": crc });
        let disk = with(Memory::default(), "/data/raft/snapshots/1-9-1/meta.json", meta.to_string());
        log(&with(disk, "/data/raft/snapshots/1-9-1/state.bin", "123456789")).state
    };
    let bytes = 0x995d_c9bb_df19_39fa_u64.to_be_bytes();
    assert_eq!([state("mV3Ju98ZOfo=".into()), state(bytes.into())], [Read, Read]);
    assert_eq!([state("AAAAAAAAAAA=".into()), state([0; 8].into())], [Damaged, Damaged]);
}

#[test]
fn checksums_show_a_changed_command() {
    let sums = |id, data: &[u8]| {
        let pairs = vec![entry(1, 5, &config(id)), entry(2, 0, data), entry(3, 0, b"last")];
        let [sums] = log(&db(&pairs)).checksums.try_into().unwrap();
        assert_eq!((sums.term, sums.index), (2, 1));
        sums.crc
    };
    let sound = sums("one", b"Key");
    let spoilt = sums("other", b"Kuy");
    assert_eq!(sound.iter().zip(&spoilt).map(|(one, other)| one == other).collect::<Vec<_>>(), [true, false, true]);
    for name in ["consul", "nomad", "vault", "vault-wal"] {
        let log = log(&real(name));
        let last = log.checksums.last().unwrap();
        assert_eq!((Some(last.term), Some(last.index + last.crc.len() as u64 - 1)), (log.term, log.index), "{name}");
    }
}

#[test]
fn no_entry_is_empty() {
    let no_bytes = with(Memory::default(), DB, "");
    for disk in [Memory::default(), no_bytes, db(&Vec::new()), real("vault-new"), real("vault-wal-new")] {
        let log = log(&disk);
        assert_eq!((log.state, log.term, log.index, log.servers), (Empty, Some(0), Some(0), Some(Vec::new())));
    }
}

#[test]
fn strange_formats_are_unknown() {
    let version = |file: &mut Vec<u8>| set_meta(&mut file[PAGE..], 4, &[3]);
    let disks = [
        with(Memory::default(), "/data/raft", "a file"),
        with(Memory::default(), "/data/raft/logs.dat", "x"),
        with(Memory::default(), "/data/raft/wal/000001.log", "x"),
        with(real("consul"), "/data/raft/pebble/CURRENT", "x"),
        with(Memory::default(), DB, bolt(PAGE, "entries", &entries(1..=3, 1))),
        edit(db(&entries(1..=3, 1)), DB, version),
        db(&vec![entry(1, 9, b"")]),
        with(Memory::default(), "/data/raft/snapshots/2-8-1/meta.json", r#"{"Version":2}"#),
        wal(2, vec![(1, None, segment(1..=3, 2))]),
        edit(wal(1, vec![(1, None, segment(1..=3, 2))]), ".wal", |file| file[7] = 1),
    ];
    for (place, disk) in disks.iter().enumerate() {
        assert_eq!(brief(disk), (Unknown, None), "{place}");
    }
}

#[test]
fn raft_db_counts_among_leftovers() {
    let disk = with(wal(1, vec![(1, None, segment(1..=9, 2))]), DB, bolt(PAGE, "logs", &entries(1..=3, 1)));
    let log = log(&with(with(disk, "/data/raft/raft.db.old", "x"), "/data/raft/peers.json", "[]"));
    assert_eq!((log.store.as_deref(), log.index, log.pending), (Some("raft.db"), Some(3), Some(true)));
}

#[test]
fn latest_configuration_counts() {
    let servers = |last| {
        let log = log(&db(&[entries(1..=2, 1), vec![last, entry(4, 1, b"")]].concat()));
        (
            log.since.unwrap(),
            log.servers.unwrap().into_iter().map(|server| (server.id, server.voter)).collect::<Vec<_>>(),
        )
    };
    assert_eq!(servers(entry(3, 5, &config("two"))), (3, vec![("two".into(), true), ("reader".into(), false)]));
    // Raft protocol 2
    assert_eq!(servers(entry(3, 3, b"")), (3, Vec::new()));
    assert_eq!(servers(entry(3, 5, &config("a:1"))), (3, Vec::new()));
}

#[test]
fn snapshot_may_be_last() {
    for (disk, store) in [(Memory::default(), None), (db(&entries(1..=1, 1)), Some("raft.db"))] {
        let log = log(&snapshot(snapshot(snapshot(disk, "1", 9, ""), "1", 10, ""), "1.tmp", 11, ""));
        assert_eq!((log.state, log.index, log.applied, log.store.as_deref()), (Read, Some(10), Some(10), store));
        assert_eq!(log.servers.unwrap()[0].id, "kept");
    }
}

#[test]
fn gaps_above_the_snapshot_are_damage() {
    let holed = || db(&[entries(1..=3, 1), entries(7..=9, 1)].concat());
    assert_eq!(brief(&snapshot(holed(), "1", 6, "")), (Read, Some(9)));
    for disk in [snapshot(holed(), "1", 5, ""), snapshot(db(&entries(7..=9, 1)), "1", 5, "")] {
        let log = log(&disk);
        assert_eq!(log.damage.unwrap(), format!("{DB} lacks entry 6, and no snapshot has it"));
        assert_eq!((log.index, log.servers), (Some(9), None));
    }
}

#[test]
fn broken_snapshot_needs_an_older_one() {
    let both = |log| snapshot(snapshot(db(&entries(log, 1)), "1", 4, ""), "1", 8, "too long");
    assert_eq!(brief(&both(5..=9)), (Read, Some(9)));
    assert_eq!(brief(&both(6..=9)), (Damaged, Some(9)));
    assert_eq!(brief(&both(5..=7)), (Damaged, Some(8)));
    let sound = log(&real("consul-snapshot"));
    let real = || real("consul-snapshot");
    for disk in [without(real(), "state.bin"), edit(real(), "state.bin", |file| file[9] ^= 1)] {
        let log = log(&disk);
        assert_eq!((log.state, log.index, &log.servers), (Damaged, sound.index, &sound.servers));
    }
    // Raft skips a snapshot that does not tell what it is.
    assert_eq!(brief(&edit(real(), "meta.json", |file| spoil(file))), (Read, sound.index));
    assert_eq!(brief(&without(without(real(), "meta.json"), DB)), (Damaged, None));
}

#[test]
fn overwritten_files_are_damaged() {
    let files =
        [("consul-snapshot", DB), ("vault", DB), ("vault", STATE), ("vault-wal", "meta.db"), ("vault-wal", ".wal")];
    for (name, end) in files {
        assert_eq!(brief(&edit(real(name), end, |file| spoil(file))), (Damaged, None), "{end}");
        assert_eq!(brief(&edit(real(name), end, |file| *file = b"x\n".into())), (Damaged, None), "{end}");
        assert_eq!(brief(&edit(real(name), end, |file| file.truncate(2 * PAGE))), (Damaged, None), "{end}");
    }
    assert_eq!(brief(&without(real("vault-wal"), "meta.db")), (Damaged, None));
}

#[test]
fn inner_damage_keeps_the_last_index() {
    let changed = |at: usize, bytes: &[u8]| {
        brief(&edit(db(&entries(1..=4, 1)), DB, |file| file[at..][..bytes.len()].copy_from_slice(bytes)))
    };
    let changes: [(&str, usize, &[u8]); 6] = [
        ("freelist", 6 * PAGE + 8, &[2]),
        ("page ID", 2 * PAGE, &[3]),
        ("overflow", 2 * PAGE + 12, &[0xff; 4]),
        ("length", 2 * PAGE + 28, &[0xff; 4]),
        ("entry", 2 * PAGE + 56, &[0xdd]),
        ("cycle", 4 * PAGE + 24, &[4]),
    ];
    for (what, at, bytes) in changes {
        assert_eq!(changed(at, bytes), (Damaged, Some(4)), "{what}");
    }
}

#[test]
fn one_meta_page_is_enough() {
    for size in [1024, PAGE, 1 << 16] {
        for at in [32, size + 32] {
            let disk = with(Memory::default(), DB, bolt(size, "logs", &entries(1..=5, 1)));
            assert_eq!(brief(&edit(disk, DB, |file| file[at] ^= 1)), (Read, Some(5)));
        }
    }
}

#[test]
fn wal_skips_dead_entries() {
    let cut = |tail| wal(1, vec![(1, Some(4), segment(1..=9, 2)), (5, None, tail)]);
    let last = |disk| (log(&disk).state, log(&disk).term, log(&disk).index);
    assert_eq!(last(cut(segment(5..=6, 3))), (Read, Some(3), Some(6)));
    assert_eq!(last(cut(vec![0; forge::SEGMENT])), (Read, Some(2), Some(4)));
    assert_eq!(last(without(cut(Vec::new()), "5.wal")), (Read, Some(2), Some(4)));
    assert_eq!(last(without(cut(segment(5..=6, 3)), "1.wal")), (Damaged, Some(3), Some(6)));
}

#[test]
fn only_the_last_batch_may_be_torn() {
    let end = segment(1..=9, 2).iter().rposition(|byte| *byte != 0).unwrap().next_multiple_of(8);
    let zeroed = |back: usize| {
        brief(&edit(wal(1, vec![(1, None, segment(1..=9, 2))]), ".wal", |file| file[end - back..][..8].fill(0)))
    };
    for back in [8, 16, BATCH] {
        assert_eq!(zeroed(back), (Read, Some(8)));
        assert_eq!(zeroed(back + BATCH).0, Damaged);
    }
    // A wrong length leads into the last batch, and a cut into a frame's header.
    let changed =
        |change: &dyn Fn(&mut Vec<u8>)| brief(&edit(wal(1, vec![(1, None, segment(1..=9, 2))]), ".wal", change));
    assert_eq!(changed(&|file| file[end - 2 * BATCH + 4] = 24).0, Damaged);
    assert_eq!(changed(&|file| file.truncate(end - BATCH + 1)).0, Damaged);
}

#[test]
fn segment_of_a_full_disk_grows_by_batches() {
    let ends = (1..=99).map(|last| {
        let mut file = segment(1..=last, 2);
        file.truncate((file.iter().rposition(|byte| *byte != 0).unwrap() + 1).next_multiple_of(8));
        (last, file.len().is_multiple_of(512), brief(&wal(1, vec![(1, None, file)])))
    });
    let (at_sector, others): (Vec<_>, Vec<_>) = ends.partition(|(_, at_sector, _)| *at_sector);
    assert!(others.iter().all(|(last, _, found)| *found == (Read, Some(u64::from(*last)))), "{others:?}");
    assert!(!at_sector.is_empty() && at_sector.iter().all(|(.., found)| found.0 == Damaged), "{at_sector:?}");
}

#[test]
fn long_log_takes_few_requests() {
    let disk = db(&entries(1..=8000, 3000));
    let log = log(&disk);
    assert_eq!((log.state, log.index, log.since), (Read, Some(8000), Some(1)));
    assert!(disk.requests.load(Relaxed) < 30, "{:?}", disk.requests);
}

#[test]
fn huge_files_are_not_read_whole() {
    let huge = edit(db(&entries(1..=9, 1)), DB, |file| set_meta(&mut file[PAGE..], 40, &(1_u64 << 18).to_le_bytes()));
    for disk in [huge, wal(1, vec![(1, None, segment(1..=9, 2))])].map(SparseFiles) {
        assert_eq!(log_with(&disk, None).index, Some(9));
        assert!(disk.0.bytes.load(Relaxed) < 1 << 20);
    }
}

/// Commits a transaction that changes nothing.
fn commit(disk: &mut Memory, path: &str, number: usize) {
    let file = disk.files.get_mut(path).unwrap();
    let later = if little(file, PAGE + 64, 8) > little(file, 64, 8) { PAGE } else { 0 };
    set_meta(&mut file[later..], 48, &(1000 + number as u64).to_le_bytes());
}

#[test]
fn only_new_entries_spoil_a_reading() {
    let state = |new: u64| {
        let write = move |disk: &mut Memory, reads: usize| {
            *disk = db(&entries(1..=4 + new * reads as u64, 1));
            commit(disk, DB, reads);
        };
        log_with(&ChangingFiles(Mutex::new((db(&entries(1..=4, 1)), 0)), write), None).state
    };
    assert_eq!([state(0), state(1)], [Read, Unknown]);
}

#[test]
fn tail_of_long_log_is_cheap() {
    let disk = db(&entries(1..=8000, 3000));
    let log = finish(read(&disk, "/data/raft", None, super::LogExtent::Tail));
    assert_eq!((log.state, log.index, log.servers), (Read, Some(8000), None));
    assert!(disk.bytes.load(Relaxed) < 12 << 20);
}

#[test]
fn written_file_is_never_damaged() {
    let busy_until = |end: usize| {
        let write = move |disk: &mut Memory, reads: usize| {
            commit(disk, DB, reads.min(end));
            disk.files.get_mut(DB).unwrap()[2 * PAGE] = if reads < end { 99 } else { 2 };
        };
        log_with(&ChangingFiles(Mutex::new((db(&entries(1..=4, 1)), 0)), write), None).state
    };
    assert_eq!([busy_until(8), busy_until(usize::MAX)], [Read, Unknown]);
    let half_made = |disk: &mut Memory, reads: usize| {
        *disk = if reads == 1 { with(Memory::default(), DB, "x") } else { real("consul") }
    };
    assert_eq!(log_with(&ChangingFiles(Mutex::new((real("consul"), 0)), half_made), None).state, Read);
}

#[test]
fn applied_state_needs_no_log() {
    let applied = |disk: &Memory| finish(super::read_applied(disk, "/data/raft", STATE));
    let whole = log(&real("vault"));
    let disk = edit(real("vault"), DB, |bytes| bytes.fill(7));
    let found = applied(&disk);
    assert_eq!((found.state, found.index, found.servers), (Read, whole.applied, whole.servers));
    assert!(disk.bytes.load(Relaxed) <= 256 << 10, "{:?}", disk.bytes);
    for unfit in [without(real("vault"), DB), real("vault-new"), edit(real("vault"), STATE, |bytes| bytes.fill(7))] {
        assert_eq!(applied(&unfit).state, Unknown);
    }
}

#[test]
fn torn_state_is_no_other_layout() {
    let write = |disk: &mut Memory, reads: usize| {
        disk.files.insert(STATE.into(), bolt(PAGE, "data", &vec![("key".into(), vec![1])]));
        commit(disk, STATE, reads);
    };
    let log = log_with(&ChangingFiles(Mutex::new((real("vault"), 0)), write), Some(STATE));
    assert_eq!(log.error.as_deref(), Some("/data/raft kept changing while it was read"));
}

#[test]
fn busy_server_is_read_from_its_state() {
    let busy = |step: usize| {
        let write = move |disk: &mut Memory, reads: usize| {
            let indexes = vec![8, 3, 16, u8::try_from(50 + reads * step).unwrap()];
            disk.files.insert(STATE.into(), bolt(PAGE, "config", &vec![("latest_indexes".into(), indexes)]));
            commit(disk, STATE, reads);
        };
        log_with(&ChangingFiles(Mutex::new((real("vault"), 0)), write), Some(STATE))
    };
    let log = busy(1);
    assert_eq!((log.state, log.term, log.index), (Read, Some(3), log.applied));
    assert!(log.index > Some(51));
    assert_eq!(busy(0).state, Unknown);
}

proptest! {
    #![proptest_config(crate::testing::few_cases(48))]

    #[test]
    fn any_bytes_give_an_answer(
        name in prop::sample::select(&REAL[..]),
        file: Index,
        flips in prop::collection::vec(any::<(Index, u8)>(), 0..40),
        cut in prop::option::weighted(0.2, any::<Index>()),
    ) {
        static DISKS: std::sync::LazyLock<[Memory; 8]> = std::sync::LazyLock::new(|| REAL.map(real));
        let files = DISKS[REAL.iter().position(|real| *real == name).unwrap()].files.clone();
        let mut disk = Memory { files, ..Memory::default() };
        let read = |path: &str| path.starts_with("/data") && !path.ends_with("info") && !path.ends_with("version");
        let mut files: Vec<_> = disk.files.iter_mut().filter(|(path, _)| read(path)).map(|(_, bytes)| bytes).collect();
        let bytes = file.get_mut(&mut files);
        let used: Vec<usize> = (0..bytes.len().min(1 << 16)).filter(|at| bytes[*at] != 0 || at % PAGE < 64).collect();
        for (at, flip) in flips {
            bytes[*at.get(&used)] ^= flip;
        }
        if let Some(cut) = cut {
            bytes.truncate(*cut.get(&used));
        }
        log(&disk);
    }

    #[test]
    fn wal_never_gives_a_wrong_index(at in 0..900_usize, flip in 1..=255_u8, cut: bool) {
        let change = |file: &mut Vec<u8>| if cut { file.truncate(at + 1) } else { file[at] ^= flip };
        let log = log(&edit(wal(1, vec![(1, None, segment(1..=30, 2))]), ".wal", change));
        let end = segment(1..=30, 2).iter().rposition(|byte| *byte != 0).unwrap().next_multiple_of(8);
        // a file that ends with a whole batch may have grown so
        prop_assume!(!cut || at + 1 >= end || !(end - at - 1).is_multiple_of(BATCH));
        let least = if (end - BATCH..end).contains(&at) { 29 } else { 30 };
        prop_assert!(matches!(log.state, Damaged | Unknown) || (least..=30).contains(&log.index.unwrap()), "{log:?}");
    }
}
