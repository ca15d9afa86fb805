//! Properties of folders with flipped bytes, cut files and random records.

use proptest::collection::vec;
use proptest::prelude::*;
use proptest::sample::Index;

use super::writer::{FIRST, WalWriter, look, real};
use crate::LogState;
use crate::etcd::record::message;

/// A log with entries of these sizes, and where the record of each ends.
fn written(sizes: &[usize]) -> (WalWriter, Vec<usize>) {
    let mut writer = WalWriter::new();
    let mut ends = vec![writer.put(1, 9).tail().len()];
    for size in sizes {
        ends.push(writer.put(1, *size).tail().len());
        if size % 3 == 0 {
            writer.commit(2);
        }
    }
    (writer, ends)
}

proptest! {
    #![proptest_config(crate::testing::few_cases(64))]

    #[test]
    fn a_flipped_byte_hides_no_entry(sizes in vec(0..700_usize, 1..9), place: Index, bits in 1..=255_u8) {
        let (mut writer, ends) = written(&sizes);
        let last = writer.index;
        let size = writer.tail().len();
        let at = place.index(size);
        writer.tail().resize(size + 2048, 0);
        writer.tail()[at] ^= bits;
        // Where a record begins or ends at the edge of a sector, a flip can look just like a torn write.
        let zeros = |at: usize| writer.disk.files[FIRST][at..at + 8] == [0; 8];
        let like_torn = at % 512 >= 496 && zeros(at - at % 8) || (512..size).step_by(512).any(zeros);
        let log = writer.look();
        let intact = 1 + ends.iter().filter(|end| **end <= at).count() as u64;
        prop_assert_ne!(log.state, LogState::Empty);
        prop_assert!(log.index.is_none_or(|index| index == last || (like_torn && index == intact)), "{log:?}");
    }

    #[test]
    fn a_cut_log_ends_at_its_last_whole_entry(sizes in vec(0..700_usize, 1..9), place: Index, zeros: bool) {
        let (mut writer, ends) = written(&sizes);
        let size = writer.tail().len();
        let mut at = ends[0] + place.index(size - ends[0]);
        if zeros {
            at = at.next_multiple_of(512);
        }
        writer.tail().truncate(at);
        writer.tail().resize(if zeros { size + 512 } else { at }, 0);
        let log = writer.look();
        let intact = 1 + ends.iter().filter(|end| **end <= at).count() as u64;
        prop_assert_eq!((log.state, log.index), (LogState::Read, Some(intact)));
    }

    #[test]
    fn spoiled_files_give_no_wrong_index(harms in vec((any::<Index>(), any::<Index>(), any::<Option<u8>>()), 1..5)) {
        let mut disk = real();
        let whole = look(&disk);
        for (file, place, byte) in harms {
            let mut files: Vec<_> = disk.files.iter_mut().filter(|(path, _)| path.starts_with("/one/member/")).collect();
            let bytes = &mut *file.get_mut(&mut files).1;
            let used: Vec<usize> = (0..bytes.len()).filter(|at| bytes[*at] != 0).collect();
            match byte {
                _ if used.is_empty() => {}
                Some(byte) => bytes[*place.get(&used)] = byte,
                None => bytes.truncate(*place.get(&used)),
            }
        }
        let log = look(&disk);
        prop_assert_eq!(log.error.is_some(), log.state == LogState::Unknown);
        prop_assert_eq!(log.damage.is_some(), log.state == LogState::Damaged);
        let is_cut = disk.files[FIRST].len() < 8192;
        prop_assert!(log.state != LogState::Read || log.index == whole.index || is_cut, "{log:?}");
    }

    #[test]
    fn random_records_cause_no_panic(
        records in vec((0..7_u64, vec(prop_oneof![0..4_u64, Just(u64::MAX)], 0..4), vec(any::<u8>(), 0..3)), 1..6),
    ) {
        let mut writer = WalWriter::new();
        writer.put(1, 9);
        for (kind, numbers, data) in records {
            writer.record(kind, &message(&numbers, &data));
        }
        let log = writer.look();
        prop_assert!(log.state != LogState::Read || log.commit <= log.index);
    }
}
