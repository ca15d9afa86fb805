//! Folders that etcd wrote; see `tests/fixtures/facts/make-etcd.sh`.

use serde_json::{Value, json};

use super::writer::{DB, FIRST, look, real};
use crate::LogState;
use crate::etcd::{EtcdLog, read};
use crate::testing::{Memory, finish};

fn damage(log: &EtcdLog) -> &str {
    assert_eq!((log.state, &log.error, &log.takeover), (LogState::Damaged, &None, &None));
    log.damage.as_deref().unwrap()
}

#[test]
fn agrees_with_etcdctl() {
    for disk in ["etcd-3.4", "etcd-3.5"].map(Memory::fixture) {
        for folder in ["/young", "/one", "/two"] {
            let said = |name| serde_json::from_slice::<Value>(&disk.files[&format!("{folder}/{name}.json")]).unwrap();
            let hex = |id: &Value| Some(format!("{:x}", id.as_u64().unwrap()));
            let member = |entry: &Value| {
                let name = entry["name"].as_str().unwrap_or("");
                let learner = entry["isLearner"] == true;
                json!({ "id": hex(&entry["ID"]), "name": name, "urls": entry["peerURLs"], "learner": learner })
            };
            let log = finish(read(&disk, folder, None));
            let status = &said("status")[0]["Status"];
            assert_eq!((log.state, log.db, log.started), (LogState::Read, Some(true), Some(true)), "{log:?}");
            assert_eq!((log.term, log.index), (status["raftTerm"].as_u64(), status["raftIndex"].as_u64()));
            assert_eq!(log.cluster, hex(&status["header"]["cluster_id"]));
            assert_eq!(log.member, hex(&status["header"]["member_id"]));
            assert_eq!(
                json!(log.members),
                said("members")["members"].as_array().unwrap().iter().map(member).collect::<Value>()
            );
            assert_eq!((log.mark_at, log.mark), (Some(3), look(&disk).mark));
        }
    }
}

#[test]
fn restored_data_has_never_started() {
    for disk in ["etcd-3.4", "etcd-3.5"].map(Memory::fixture) {
        let log = finish(read(&disk, "/restored", None));
        assert_eq!((log.state, log.term, log.index), (LogState::Read, Some(1), Some(2)), "{log:?}");
        assert_eq!((log.db, log.started, log.members.unwrap().len()), (Some(true), Some(false), 2));
    }
}

#[test]
fn nothing_is_empty_and_a_file_is_a_fence() {
    let mut disk = Memory::default();
    assert_eq!((look(&disk).state, look(&disk).index, look(&disk).fenced), (LogState::Empty, Some(0), Some(false)));
    disk.files.insert("/one/member".into(), Vec::new());
    assert_eq!((look(&disk).state, look(&disk).fenced), (LogState::Empty, Some(true)));
}

#[test]
fn unreadable_is_not_empty() {
    for path in ["/one", "/one/member/wal", "/one/member/snap", "/one/member/wal/log.v2"] {
        let mut disk = Memory::default();
        disk.files.insert(path.into(), vec![1]);
        let log = look(&disk);
        assert_eq!((log.state, log.index, log.members), (LogState::Unknown, None, None), "{path}");
        assert!(log.error.unwrap().starts_with("/one"));
    }
}

#[test]
fn finds_the_wal_elsewhere() {
    let mut disk = real();
    let whole = look(&disk);
    let segment = disk.files.remove(FIRST).unwrap();
    disk.files.insert(FIRST.replace("/one/member", "/srv"), segment);
    assert_eq!(finish(read(&disk, "/one/", Some("/srv/wal"))), whole);
    let log = look(&disk);
    assert!(damage(&log).starts_with("its WAL is missing"));
    assert_eq!((log.index, log.db), (None, Some(true)));
}

#[test]
fn overwritten_files_are_damaged() {
    let mut disk = real();
    for bytes in disk.files.values_mut() {
        *bytes = b"damaged\n".repeat(8192);
    }
    let log = look(&disk);
    assert_eq!(damage(&log), format!("its WAL cannot be read: {FIRST} has no valid record at byte 0"));
    assert_eq!((log.index, log.db, log.members), (None, Some(false), Some(Vec::new())));
}

#[test]
fn a_bad_wal_leaves_the_database() {
    let mut disk = real();
    let applied = look(&disk).applied.filter(|index| *index > 1).unwrap();
    for (_, bytes) in disk.files.iter_mut().filter(|(name, _)| name.contains("/wal/")) {
        *bytes = b"damaged\n".repeat(8192);
    }
    let log = look(&disk);
    assert_eq!((log.state, log.applied), (LogState::Damaged, Some(applied)));
}

#[test]
fn a_bad_database_leaves_the_index() {
    let db = real().files[DB].clone();
    let index = look(&real()).index;
    let cases = [
        (Vec::new(), "its database is missing"),
        (db[..8192].to_vec(), "its database cannot be read"),
        ([&db[..8192], &vec![7; db.len()]].concat(), "its database cannot be read"),
        (real().files["/young/member/snap/db"].clone(), "its database is behind its snapshot"),
    ];
    for (bytes, expected) in cases {
        let mut disk = real();
        disk.files.insert(DB.into(), bytes);
        let log = look(&disk);
        assert!(damage(&log).starts_with(expected), "{log:?}");
        assert_eq!(log.index, index);
    }
}

#[test]
fn a_database_from_the_leader_may_wait() {
    let mut disk = real();
    let newer = disk.files.insert(DB.into(), disk.files["/young/member/snap/db"].clone()).unwrap();
    disk.files.insert("/one/member/snap/000000000000002a.snap.db".into(), newer);
    assert_eq!(look(&disk).state, LogState::Read);
}

#[test]
fn a_wal_behind_the_database_has_lost_entries() {
    let mut disk = real();
    disk.files.get_mut(FIRST).unwrap()[2048..2560].fill(0);
    let log = look(&disk);
    assert!(damage(&log).starts_with("its WAL has lost entries"), "{log:?}");
    assert_eq!(log.index, None);
}
