//! A log without entries that knows its term.
//!
//! The store also keeps the current term, and a server that makes a new one counts from 0 again. Its next snapshots then
//! sort before the old ones, so it deletes them or starts from an old one, and an old member wins every election.

use super::wal::META;
use crate::bolt::{FREELIST, LEAF, MAGIC, fnv};

const PAGE_BYTES: u64 = 4096;
const META_PAGE: u64 = 4;

/// The path of the file in the Raft folder, and its pages. Each is to be filled with zeros to 4096 bytes.
pub fn blank_log(is_wal: bool, term: u64) -> (String, [Vec<u8>; 4]) {
    let (path, [stable, entries], term) = if is_wal {
        (format!("wal/{META}"), ["stable", "wal-meta"], term.to_le_bytes())
    } else {
        ("raft.db".to_owned(), ["conf", "logs"], term.to_be_bytes())
    };
    // a small bucket has no root, and its page follows inline
    let bucket = |pairs: &[(&str, Vec<u8>)]| [vec![0; 16], leaf(0, false, pairs)].concat();
    let root = leaf(3, true, &[(stable, bucket(&[("CurrentTerm", term.into())])), (entries, bucket(&[]))]);
    (path, [meta(0), meta(1), header(2, FREELIST, 0), root])
}

/// Numbers of so many bytes each.
fn numbers(bytes: usize, values: &[u64]) -> Vec<u8> {
    values.iter().flat_map(|value| value.to_le_bytes().into_iter().take(bytes)).collect()
}

fn header(page: u64, kind: u64, count: usize) -> Vec<u8> {
    [numbers(8, &[page]), numbers(2, &[kind, count as u64, 0, 0])].concat()
}

fn meta(page: u64) -> Vec<u8> {
    let version = 2;
    let root = 3;
    let freelist = 2;
    let pages = 4;
    let transaction = page;
    let fields = [numbers(4, &[MAGIC, version, PAGE_BYTES, 0]), numbers(8, &[root, 0, freelist, pages, transaction])];
    [header(page, META_PAGE, 0), fields.concat(), numbers(8, &[fnv(&fields.concat())])].concat()
}

/// The keys must be in order.
fn leaf(page: u64, are_buckets: bool, pairs: &[(&str, Vec<u8>)]) -> Vec<u8> {
    let mut head = header(page, LEAF, pairs.len());
    let mut data = Vec::new();
    for (place, (key, value)) in pairs.iter().enumerate() {
        let offset = 16 * (pairs.len() - place) + data.len();
        head.extend(numbers(4, &[are_buckets.into(), offset as u64, key.len() as u64, value.len() as u64]));
        data.extend(key.as_bytes().iter().chain(value));
    }
    [head, data].concat()
}
