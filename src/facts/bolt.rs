//! Bolt databases, read by byte ranges.
//!
//! A server may write meanwhile. So neither an answer nor a [`FormatFault::Damaged`] counts if [`BoltTransaction::changed`] afterwards.

use std::collections::{HashMap, HashSet, VecDeque};

use super::disk::FileReader;
use super::{FormatFault, ReadFailure, ReadLimit};
use refloat_base::words::bytes;

pub(super) const MAGIC: u64 = 0xed0c_daed;
const VERSION: u64 = 2;
/// The size of a page header, and of an element.
const HEADER: u64 = 16;
const BRANCH: u64 = 1;
pub(super) const LEAF: u64 = 2;
pub(super) const FREELIST: u64 = 0x10;
const MAX_DEPTH: usize = 32;
const MAX_KEY: u64 = 1 << 15;
const MAX_VALUE: u64 = 64 << 20;

/// The unit of the cache. The first block holds both meta pages.
const BLOCK: u64 = 256 << 10;
/// The same for a few keys. The first block holds both meta pages, unless a page has 64 KiB.
const SMALL_BLOCK: u64 = 64 << 10;
const MAX_BLOCKS: usize = 128;
/// The most bytes that are fetched from the host.
const MAX_FETCHED: u64 = 512 << 20;
/// The most bytes that are taken from the cache. A small piece counts as [`MIN_PIECE`].
const MAX_TAKEN: u64 = 1 << 30;
const MIN_PIECE: u64 = 64;

/// One transaction of a Bolt database.
pub struct BoltTransaction<'a> {
    blocks: Blocks<'a>,
    meta: Meta,
}

/// A tree of keys with their values.
#[derive(Clone, Copy, Debug)]
pub struct BoltBucket(Node);

/// A walk through a bucket, from its last key to its first.
#[derive(Debug)]
pub struct BoltCursor {
    /// The pages from the root, each with the number of elements that are left.
    path: Vec<(Node, u64)>,
    seen: HashSet<u64>,
}

/// A branch or a leaf, by its place in the file.
#[derive(Clone, Copy, Debug)]
struct Node {
    at: u64,
    end: u64,
    is_leaf: bool,
    count: u64,
}

/// The place and length of some bytes.
type Span = (u64, u64);

struct Element {
    key: Span,
    value: Span,
    is_bucket: bool,
    child: u64,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
struct Meta {
    version: u64,
    page_size: u64,
    root: u64,
    freelist: u64,
    pages: u64,
    transaction: u64,
}

impl BoltBucket {
    /// A cursor behind the last key, for [`BoltTransaction::previous`].
    pub fn backwards(&self) -> BoltCursor {
        BoltCursor { path: vec![(self.0, self.0.count)], seen: HashSet::from([self.0.at]) }
    }
}

impl<'a> BoltTransaction<'a> {
    /// Opens the last transaction of a file that was listed with `size`. An empty file is damaged here, though Bolt
    /// would start afresh on it.
    pub async fn open(disk: &'a dyn FileReader, path: &str, size: u64) -> Result<Self, FormatFault> {
        Self::open_by(BLOCK, disk, path, size).await
    }

    /// Opens a file to look up a few keys. It may see the transaction before the last.
    pub async fn glance(disk: &'a dyn FileReader, path: &str, size: u64) -> Result<Self, FormatFault> {
        Self::open_by(SMALL_BLOCK, disk, path, size).await
    }

    async fn open_by(unit: u64, disk: &'a dyn FileReader, path: &str, size: u64) -> Result<Self, FormatFault> {
        let mut blocks = Blocks {
            disk,
            unit,
            path: path.to_owned(),
            held: HashMap::new(),
            order: VecDeque::new(),
            misses: None,
            fetched: 0,
            taken: 0,
        };
        blocks.fetch(0).await?;
        let meta = latest_meta(blocks.held.get(&0).map_or(&[], Vec::as_slice));
        let meta = meta.ok_or_else(|| damaged(path, "is not a database: it has no valid meta page"))?;
        if meta.version != VERSION {
            return Err(ReadFailure(format!("{path} has the unknown BoltDB version {}", meta.version)).into());
        }
        // The file may have grown since it was listed.
        let needed = meta.pages.checked_mul(meta.page_size).filter(|needed| (1..1 << 48).contains(needed));
        match needed {
            Some(needed) if needed <= size || !disk.read(path, needed - 1, 1).await?.is_empty() => {
                Ok(Self { blocks, meta })
            }
            _ => Err(damaged(path, &format!("is cut short: it has {size} bytes for {} pages", meta.pages))),
        }
    }

    /// Fetches ever more blocks at once from now on, for a long walk.
    pub fn read_ahead(&mut self) {
        self.blocks.misses.get_or_insert(0);
    }

    /// Fetches small blocks from now on, for keys that lie far apart.
    pub fn stop_reading_ahead(&mut self) {
        self.blocks.held.clear();
        self.blocks.order.clear();
        (self.blocks.unit, self.blocks.misses) = (SMALL_BLOCK, None);
    }

    /// Whether a transaction was committed since the file was opened.
    pub async fn changed(&self) -> Result<bool, FormatFault> {
        let head = self.blocks.disk.read(&self.blocks.path, 0, narrow(self.meta.page_size * 2)).await?;
        Ok(latest_meta(&head) != Some(self.meta))
    }

    /// Whether the file has no bucket at all.
    pub async fn is_blank(&mut self) -> Result<bool, FormatFault> {
        Ok(self.node(self.meta.root).await?.count == 0)
    }

    /// A bucket at the top.
    pub async fn bucket(&mut self, name: &[u8]) -> Result<Option<BoltBucket>, FormatFault> {
        let root = self.node(self.meta.root).await?;
        let Some(element) = self.find(root, name).await? else { return Ok(None) };
        let (at, length) = element.value;
        if !element.is_bucket || length < HEADER {
            return Err(self.bad_page(at));
        }
        let node = match little(&self.blocks.take((at, 8)).await?, 0, 8) {
            // A small bucket is stored in its parent.
            0 => {
                let header = self.blocks.take((at + HEADER, HEADER)).await?;
                Node::new(&header, at + HEADER, at + length)
                    .filter(|node| node.is_leaf)
                    .ok_or_else(|| self.bad_page(at))?
            }
            page => self.node(page).await?,
        };
        Ok(Some(BoltBucket(node)))
    }

    /// The value of a key.
    pub async fn get(&mut self, bucket: &BoltBucket, key: &[u8]) -> Result<Option<Vec<u8>>, FormatFault> {
        match self.find(bucket.0, key).await? {
            Some(element) if !element.is_bucket => Ok(Some(self.blocks.take(element.value).await?)),
            _ => Ok(None),
        }
    }

    /// Moves the cursor back, and returns that key with its value.
    pub async fn previous(&mut self, cursor: &mut BoltCursor) -> Result<Option<(Vec<u8>, Vec<u8>)>, FormatFault> {
        while let Some((node, left)) = cursor.path.pop() {
            let Some(place) = left.checked_sub(1) else { continue };
            cursor.path.push((node, place));
            let element = self.element(node, place).await?;
            if node.is_leaf {
                return Ok(Some((self.blocks.take(element.key).await?, self.blocks.take(element.value).await?)));
            }
            let child = self.node(element.child).await?;
            if cursor.path.len() == MAX_DEPTH || !cursor.seen.insert(child.at) {
                return Err(self.bad_page(node.at));
            }
            cursor.path.push((child, child.count));
        }
        Ok(None)
    }

    /// The first key of a bucket; `None` if its first leaf is empty.
    pub async fn first_key(&mut self, bucket: &BoltBucket) -> Result<Option<Vec<u8>>, FormatFault> {
        let mut node = bucket.0;
        for _ in 0..MAX_DEPTH {
            if node.count == 0 {
                return Ok(None);
            }
            let element = self.element(node, 0).await?;
            if node.is_leaf {
                return Ok(Some(self.blocks.take(element.key).await?));
            }
            node = self.node(element.child).await?;
        }
        Err(self.bad_page(node.at))
    }

    /// Checks the page that lists the free pages, if the file keeps one. Bolt panics at its start on a bad one.
    pub async fn check_freelist(&mut self) -> Result<(), FormatFault> {
        if self.meta.freelist == u64::MAX {
            return Ok(());
        }
        let (header, at, _) = self.page(self.meta.freelist).await?;
        if little(&header, 8, 2) == FREELIST { Ok(()) } else { Err(self.bad_page(at)) }
    }

    async fn find(&mut self, mut node: Node, key: &[u8]) -> Result<Option<Element>, FormatFault> {
        for _ in 0..MAX_DEPTH {
            // Search the last element that is not above the key.
            let mut low = 0;
            let mut high = node.count;
            let mut found = None;
            while low < high {
                let middle = low.midpoint(high);
                let element = self.element(node, middle).await?;
                let own = self.blocks.take(element.key).await?;
                if own.as_slice() <= key {
                    (low, found) = (middle + 1, Some((element, own == key)));
                } else {
                    high = middle;
                }
            }
            let child = match found {
                _ if node.is_leaf => return Ok(found.and_then(|(element, same)| same.then_some(element))),
                Some((element, _)) => element.child,
                None => self.element(node, 0).await?.child,
            };
            node = self.node(child).await?;
        }
        Err(self.bad_page(node.at))
    }

    /// The header of a page, with its start and end.
    async fn page(&mut self, id: u64) -> Result<(Vec<u8>, u64, u64), FormatFault> {
        if !(2..self.meta.pages).contains(&id) {
            return Err(damaged(&self.blocks.path, &format!("refers to page {id}, which it does not have")));
        }
        let at = id * self.meta.page_size;
        let header = self.blocks.take((at, HEADER)).await?;
        let next = id + 1 + little(&header, 12, 4);
        if little(&header, 0, 8) != id || next > self.meta.pages {
            return Err(self.bad_page(at));
        }
        Ok((header, at, next * self.meta.page_size))
    }

    async fn node(&mut self, id: u64) -> Result<Node, FormatFault> {
        let (header, at, end) = self.page(id).await?;
        Node::new(&header, at, end).ok_or_else(|| self.bad_page(at))
    }

    async fn element(&mut self, node: Node, place: u64) -> Result<Element, FormatFault> {
        let at = node.at + HEADER * (place + 1);
        let bytes = self.blocks.take((at, HEADER)).await?;
        let word = |place: usize| little(&bytes, place * 4, 4);
        let (key, length) =
            if node.is_leaf { ((at + word(1), word(2)), word(3)) } else { ((at + word(0), word(1)), 0) };
        let value = (key.0 + key.1, length);
        if key.1 > MAX_KEY || value.0 + length > node.end {
            return Err(self.bad_page(node.at));
        }
        Ok(Element { key, value, is_bucket: word(0) & 1 == 1, child: little(&bytes, 8, 8) })
    }

    fn bad_page(&self, at: u64) -> FormatFault {
        damaged(&self.blocks.path, &format!("is corrupt in page {}", at / self.meta.page_size))
    }
}

impl Node {
    fn new(header: &[u8], at: u64, end: u64) -> Option<Self> {
        let kind = little(header, 8, 2);
        let count = little(header, 10, 2);
        let sound = (kind == LEAF || (kind == BRANCH && count > 0)) && at + HEADER * (count + 1) <= end;
        sound.then_some(Self { at, end, is_leaf: kind == LEAF, count })
    }
}

/// A cache of a file, which bounds the memory and the work of all that is read through it.
struct Blocks<'a> {
    disk: &'a dyn FileReader,
    path: String,
    /// The size of a block.
    unit: u64,
    held: HashMap<u64, Vec<u8>>,
    order: VecDeque<u64>,
    /// `None` if it does not read ahead.
    misses: Option<u64>,
    fetched: u64,
    taken: u64,
}

impl Blocks<'_> {
    async fn take(&mut self, (mut at, length): Span) -> Result<Vec<u8>, FormatFault> {
        self.taken += length.max(MIN_PIECE);
        if length > MAX_VALUE || self.taken > MAX_TAKEN {
            return Err(self.too_large().into());
        }
        let end = at + length;
        let mut bytes = Vec::new();
        while at < end {
            let block = at / self.unit;
            let from = at % self.unit;
            if !self.held.contains_key(&block) {
                self.fetch(block).await?;
            }
            let to = self.unit.min(from + end - at);
            let piece = self.held.get(&block).and_then(|held| held.get(narrow(from)..narrow(to)));
            bytes.extend_from_slice(
                piece.ok_or_else(|| ReadFailure(format!("{} shrank while it was read", self.path)))?,
            );
            at += to - from;
        }
        Ok(bytes)
    }

    /// Fetches a block, and its neighbours if it reads ahead.
    async fn fetch(&mut self, block: u64) -> Result<(), ReadFailure> {
        let count = 1 << self.misses.unwrap_or(0).min(4);
        let first = block - block % count;
        self.misses = self.misses.map(|misses| misses + 1);
        self.fetched += count * self.unit;
        if self.fetched > MAX_FETCHED {
            return Err(self.too_large());
        }
        let bytes = self.disk.read(&self.path, first * self.unit, narrow(count * self.unit)).await?;
        for (block, bytes) in (first..).zip(bytes.chunks(narrow(self.unit))) {
            if self.held.insert(block, bytes.to_vec()).is_none() {
                self.order.push_back(block);
            }
        }
        for old in self.order.drain(..self.order.len().saturating_sub(MAX_BLOCKS)) {
            self.held.remove(&old);
        }
        Ok(())
    }

    fn too_large(&self) -> ReadFailure {
        ReadLimit::Size.failure(&format!("refloat gave up after {} of {}", bytes(self.fetched), self.path))
    }
}

/// The later of the valid meta pages. Without the first, the second is sought at each size that a page may have.
fn latest_meta(head: &[u8]) -> Option<Meta> {
    let second = |size: u64| meta(head, size).filter(|meta| meta.page_size == size);
    match meta(head, 0) {
        Some(first) => {
            Some(second(first.page_size).filter(|meta| meta.transaction > first.transaction).unwrap_or(first))
        }
        None => (9..=17).find_map(|shift| second(1 << shift)),
    }
}

fn meta(head: &[u8], at: u64) -> Option<Meta> {
    let bytes = head.get(narrow(at + HEADER)..)?.get(..64)?;
    let meta = Meta {
        version: little(bytes, 4, 4),
        page_size: little(bytes, 8, 4),
        root: little(bytes, 16, 8),
        freelist: little(bytes, 32, 8),
        pages: little(bytes, 40, 8),
        transaction: little(bytes, 48, 8),
    };
    let valid = little(bytes, 0, 4) == MAGIC && little(bytes, 56, 8) == fnv(&bytes[..56]);
    (valid && (512..=BLOCK / 2).contains(&meta.page_size)).then_some(meta)
}

/// The hash FNV-1a, of 64 bits.
pub(super) fn fnv(bytes: &[u8]) -> u64 {
    bytes.iter().fold(0xcbf2_9ce4_8422_2325, |sum, byte| (sum ^ u64::from(*byte)).wrapping_mul(0x100_0000_01b3))
}

/// The little-endian number in `width` bytes from `at`.
pub(super) fn little(bytes: &[u8], at: usize, width: usize) -> u64 {
    bytes.get(at..at + width).unwrap_or_default().iter().rfold(0, |sum, byte| sum << 8 | u64::from(*byte))
}

fn narrow(number: u64) -> usize {
    usize::try_from(number).unwrap_or(usize::MAX)
}

fn damaged(path: &str, how: &str) -> FormatFault {
    FormatFault::Damaged(format!("{path} {how}"))
}
