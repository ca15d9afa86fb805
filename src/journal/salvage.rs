//! Salvages rows from a damaged SQLite file. Each page is read on its own, and a row counts only if the chain of its run confirms
//! it ([`super::history::RunHistory`]).
//!
//! It reads `events`, `packs` and `bases`: tables without row IDs, whose rows are in the leaves and inner pages of an index tree,
//! with overflow pages for long rows (<https://www.sqlite.org/fileformat2.html>).

use std::collections::{BTreeMap, HashMap};
use std::fs::File;
use std::os::unix::fs::FileExt as _;
use std::path::Path;

use super::pack::PackRow;
use super::queries::log_of;
use super::store::{ChainHead, EventRow};
use refloat_base::ids::RunId;

/// The longest row that is believed.
const LONGEST: usize = 64 << 20;

/// The rows of a file, with their positions.
pub(super) struct Salvage {
    pages: Pages,
    /// A packed check has an entry without rows.
    rows: BTreeMap<RunId, Vec<(u64, Cell)>>,
    packs: HashMap<RunId, Cell>,
    bases: HashMap<String, Cell>,
}

enum Record {
    Event(RunId, EventRow),
    Pack(PackRow),
    Base(String, Vec<u8>),
}

/// The position of a row.
#[derive(Clone, Copy)]
struct Cell {
    page: u32,
    at: usize,
}

impl Salvage {
    /// Looks through a file and the write-ahead log beside it. Blocking.
    pub(super) fn of(path: &Path) -> std::io::Result<Self> {
        let pages = Pages::open(path)?;
        let mut rows: BTreeMap<RunId, Vec<(u64, Cell)>> = BTreeMap::new();
        let mut packs = HashMap::new();
        let mut bases = HashMap::new();
        for number in 1..=pages.count {
            let Some(page) = pages.read(number) else { continue };
            for at in cells(&page, number) {
                let cell = Cell { page: number, at };
                match pages.record(&page, at) {
                    Some(Record::Event(run, row)) => rows.entry(run).or_default().push((row.head.seq, cell)),
                    Some(Record::Pack(pack)) => {
                        rows.entry(pack.run.clone()).or_default();
                        packs.insert(pack.run, cell);
                    }
                    Some(Record::Base(id, _)) => drop(bases.insert(id, cell)),
                    None => {}
                }
            }
        }
        for rows in rows.values_mut() {
            rows.sort_by_key(|(seq, _)| *seq);
        }
        Ok(Self { pages, rows, packs, bases })
    }

    fn read(&self, cell: Cell) -> Option<Record> {
        self.pages.record(&self.pages.read(cell.page)?, cell.at)
    }

    /// The pack of a run and its base, if both are left.
    pub(super) fn pack(&self, run: &RunId) -> Option<(PackRow, Vec<u8>)> {
        let Record::Pack(pack) = self.read(*self.packs.get(run)?)? else { return None };
        let Record::Base(_, base) = self.read(*self.bases.get(&pack.base)?)? else { return None };
        Some((pack, base))
    }

    /// The runs of which anything is left, newest first.
    pub(super) fn runs(&self) -> impl Iterator<Item = &RunId> {
        self.rows.keys().rev()
    }

    /// The loose rows of a run from a number on, as far as they are left.
    pub(super) fn rows(&self, run: &RunId, from: u64) -> Vec<EventRow> {
        let mut head = ChainHead::start(run);
        let mut rows = Vec::new();
        for same in self.rows.get(run).into_iter().flat_map(|rows| rows.chunk_by(|one, other| one.0 == other.0)) {
            let read = |(_, cell): &(u64, Cell)| match self.read(*cell)? {
                Record::Event(_, row) => Some(row),
                Record::Pack(_) | Record::Base(..) => None,
            };
            // a page that was given back may still hold an old copy
            let copies: Vec<EventRow> = same.iter().filter_map(read).collect();
            let fits = copies.iter().position(|row| head.next(&row.json) == row.head).unwrap_or(0);
            if let Some(row) = copies.into_iter().nth(fits) {
                head = row.head;
                rows.push(row);
            }
        }
        rows.retain(|row| row.head.seq >= from);
        rows
    }
}

/// The pages of a file, the newer ones out of its log.
struct Pages {
    file: File,
    size: usize,
    count: u32,
    log: Option<File>,
    /// The offsets of pages in the log.
    newer: HashMap<u32, u64>,
}

impl Pages {
    fn open(path: &Path) -> std::io::Result<Self> {
        let file = File::open(path)?;
        let log = File::open(log_of(path)).ok();
        let mut head = [0; 18];
        let _ = file.read_exact_at(&mut head, 0);
        let size = match usize::from(u16::from_be_bytes([head[16], head[17]])) {
            1 => 1 << 16,
            size if size.is_power_of_two() && size >= 512 => size,
            _ => 4096,
        };
        let newer = log.as_ref().map(|log| committed(log, size)).unwrap_or_default();
        let held = u32::try_from(file.metadata()?.len() / size as u64).unwrap_or(u32::MAX);
        let count = newer.keys().copied().max().unwrap_or(0).max(held);
        Ok(Self { file, size, count, log, newer })
    }

    fn read(&self, number: u32) -> Option<Vec<u8>> {
        let mut page = vec![0; self.size];
        match (self.newer.get(&number), &self.log) {
            (Some(at), Some(log)) => log.read_exact_at(&mut page, *at).ok()?,
            _ => self.file.read_exact_at(&mut page, u64::from(number.checked_sub(1)?) * self.size as u64).ok()?,
        }
        Some(page)
    }

    /// The row that begins at a place of a page: in a leaf, or behind the number of a page in an inner one.
    fn record(&self, page: &[u8], at: usize) -> Option<Record> {
        [0, 4].into_iter().find_map(|before| {
            let (length, used) = varint(page.get(at + before..)?)?;
            record(&self.payload(page, at + before + used, length)?)
        })
    }

    /// The bytes of a row, including its overflow pages.
    fn payload(&self, page: &[u8], at: usize, length: usize) -> Option<Vec<u8>> {
        let most = (self.size - 12) * 64 / 255 - 23;
        let least = (self.size - 12) * 32 / 255 - 23;
        if length <= most {
            return page.get(at..at + length).map(<[u8]>::to_vec);
        }
        if length > LONGEST {
            return None;
        }
        let fits = least + (length - least) % (self.size - 4);
        let here = at + if fits <= most { fits } else { least };
        let mut payload = page.get(at..here)?.to_vec();
        let mut next = number(page, here)?;
        while payload.len() < length {
            let page = self.read(next)?;
            let rest = (length - payload.len()).min(self.size - 4);
            payload.extend_from_slice(&page[4..4 + rest]);
            next = number(&page, 0)?;
        }
        Some(payload)
    }
}

/// The offsets of the committed pages in a write-ahead log.
fn committed(log: &File, size: usize) -> HashMap<u32, u64> {
    const HEAD: usize = 32;
    const FRAME: usize = 24;
    let mut pages = HashMap::new();
    let mut waiting = Vec::new();
    let mut head = [0; HEAD];
    if log.read_exact_at(&mut head, 0).is_err() {
        return pages;
    }
    let mut at = HEAD as u64;
    let mut frame = [0; FRAME];
    // frames with other salts are left from before the log began anew
    while log.read_exact_at(&mut frame, at).is_ok() && frame[8..16] == head[16..24] {
        waiting.extend(number(&frame, 0).map(|page| (page, at + FRAME as u64)));
        if number(&frame, 4) != Some(0) {
            pages.extend(waiting.drain(..));
        }
        at += (FRAME + size) as u64;
    }
    pages
}

/// The possible offsets of rows in a page. If the type byte is damaged, tries both kinds of page.
fn cells(page: &[u8], number: u32) -> Vec<usize> {
    const INNER: u8 = 2;
    const LEAF: u8 = 10;
    const OF_TABLES: [u8; 2] = [5, 13];
    let start = if number == 1 { 100 } else { 0 };
    let heads: &[usize] = match page[start] {
        INNER => &[12],
        LEAF => &[8],
        kind if OF_TABLES.contains(&kind) => &[],
        _ => &[8, 12],
    };
    let two = |at: usize| page.get(at..at + 2).map(|two| usize::from(u16::from_be_bytes([two[0], two[1]])));
    let count = two(start + 3).unwrap_or(0);
    let of = |head: &usize| {
        let from = start + head;
        (0..count).map_while(move |n| two(from + 2 * n))
    };
    let mut cells: Vec<usize> = heads.iter().flat_map(of).collect();
    cells.sort_unstable();
    cells.dedup();
    cells
}

/// The row that a record is, by the types of its fields.
fn record(payload: &[u8]) -> Option<Record> {
    let (head, used) = varint(payload)?;
    let mut kinds = payload.get(used..head)?;
    let mut rest = &payload[head..];
    let mut field = || {
        let (kind, used) = varint(kinds)?;
        kinds = &kinds[used..];
        let length = match kind {
            0..=4 => kind,
            5 => 6,
            6 | 7 => 8,
            8 | 9 => 0,
            10 | 11 => return None,
            _ => (kind - 12) / 2,
        };
        let (value, after) = rest.split_at_checked(length)?;
        rest = after;
        Some((kind, value))
    };
    let text = |(kind, value): (usize, &[u8])| {
        let text = std::str::from_utf8(value).ok()?;
        (kind > 12 && kind % 2 == 1).then(|| text.to_owned())
    };
    let blob = |(kind, value): (usize, &[u8])| (kind >= 12 && kind % 2 == 0).then(|| value.to_vec());
    let integer = |(kind, value): (usize, &[u8])| match kind {
        9 => Some(1),
        1..=6 | 8 => Some(value.iter().fold(0, |number, byte| number << 8 | u64::from(*byte))),
        _ => None,
    };
    let key = text(field()?)?;
    let second = field()?;
    if let Some(bytes) = blob(second) {
        return Some(Record::Base(key, bytes));
    }
    let run = RunId::parse(&key)?;
    if let Some(base) = text(second) {
        return Some(Record::Pack(PackRow { run, base, events: integer(field()?)?, bytes: blob(field()?)? }));
    }
    let seq = integer(second)?;
    let json = text(field()?)?;
    let digest = text(field()?)?.parse().ok()?;
    Some(Record::Event(run, EventRow { head: ChainHead { seq, digest }, json }))
}

/// A number of four bytes.
fn number(bytes: &[u8], at: usize) -> Option<u32> {
    Some(u32::from_be_bytes(bytes.get(at..at + 4)?.try_into().ok()?))
}

/// A number of one to nine bytes, and how many.
fn varint(bytes: &[u8]) -> Option<(usize, usize)> {
    let mut value = 0_usize;
    for (n, byte) in bytes.iter().take(8).enumerate() {
        value = value << 7 | usize::from(byte & 0x7f);
        if byte & 0x80 == 0 {
            return Some((value, n + 1));
        }
    }
    None
}
