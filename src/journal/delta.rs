//! Compresses a text against an earlier one. Pure.
//!
//! Deflate looks back 32 KiB, and a check repeats text from hundreds of KiB earlier. So long repeats become copies first,
//! and deflate gets the rest:
//!
//! ```text
//! CRC-32 of the text, then deflated: the length of the copies, the copies, the new bytes
//! a copy: the number of new bytes before it, its length, the distance of its source from the expected place
//! ```

use std::io::{Read as _, Write as _};

use flate2::read::DeflateDecoder;
use flate2::write::DeflateEncoder;
use flate2::{Compression, Crc};

/// The longest text.
pub(super) const LONGEST: usize = 256 << 20;
/// The shortest copy from the expected place, and from any other.
const NEAR: usize = 8;
const FAR: usize = 64;
/// The most that a changed value may grow or shrink for the text after it to be found at once.
const SHIFT: usize = 16;
/// The distance between the places that are looked up.
const STRIDE: usize = 32;

/// `text` in terms of `base`, which may be empty.
pub(super) fn encode(base: &[u8], text: &[u8]) -> Vec<u8> {
    let all = [base, text].concat();
    let mut places = Places::new(&all);
    let mut copies = Vec::new();
    let mut new = Vec::new();
    // the text is covered up to `done`, by a copy whose source ended at `source`
    let mut at = base.len();
    let mut done = base.len();
    let mut source = 0;
    while at < all.len() {
        let Some((mut from, mut length)) = places.find(at, source, at - done) else {
            at += 1;
            continue;
        };
        while at > done && from > 0 && from + length < at && all[from - 1] == all[at - 1] {
            (from, at, length) = (from - 1, at - 1, length + 1);
        }
        let expected = source + at - done;
        let away = from.abs_diff(expected) << 1 | usize::from(from < expected);
        for number in [at - done, length, away] {
            write_number(&mut copies, number);
        }
        new.extend_from_slice(&all[done..at]);
        at += length;
        (done, source) = (at, from + length);
    }
    let mut length = Vec::new();
    write_number(&mut length, copies.len());
    let mut deflated = DeflateEncoder::new(checksum(text).to_vec(), Compression::default());
    let written = [&length, &copies, &new, &all[done..]].into_iter().try_for_each(|part| deflated.write_all(part));
    written.and_then(|()| deflated.finish()).expect("writing to memory does not fail")
}

/// The text again. None if `delta` is damaged, or was made against another base.
pub(super) fn decode(base: &[u8], delta: &[u8]) -> Option<Vec<u8>> {
    let (sum, deflated) = delta.split_first_chunk::<4>()?;
    let mut parts = Vec::new();
    DeflateDecoder::new(deflated).take(2 * LONGEST as u64).read_to_end(&mut parts).ok()?;
    let mut rest = &parts[..];
    let length = read_number(&mut rest)?;
    let (mut copies, mut new) = rest.split_at_checked(length)?;
    let mut all = base.to_vec();
    let mut source = 0;
    while !copies.is_empty() {
        let before = read_number(&mut copies)?;
        let length = read_number(&mut copies)?;
        let away = read_number(&mut copies)?;
        all.extend_from_slice(new.split_off(..before)?);
        let expected: usize = source + before;
        let from = if away & 1 == 1 { expected.checked_sub(away >> 1)? } else { expected.checked_add(away >> 1)? };
        source = from.checked_add(length).filter(|end| *end <= all.len() && all.len() <= base.len() + LONGEST)?;
        all.extend_from_within(from..source);
    }
    all.extend_from_slice(new);
    let text = all.split_off(base.len());
    (checksum(&text) == *sum).then_some(text)
}

/// The last position of each block of [`FAR`] bytes, by hash.
struct Places<'a> {
    all: &'a [u8],
    table: Vec<usize>,
    next: usize,
}

impl<'a> Places<'a> {
    fn new(all: &'a [u8]) -> Self {
        Self { all, table: vec![0; (all.len() / STRIDE * 2).next_power_of_two()], next: 0 }
    }

    /// The source and length of a copy for the bytes at `at`, which is `new` bytes after a copy that ended at `source`.
    /// Continuing that copy costs least.
    fn find(&mut self, at: usize, source: usize, new: usize) -> Option<(usize, usize)> {
        while self.next + FAR <= at {
            let slot = self.slot(self.next)?;
            self.table[slot] = self.next;
            self.next += STRIDE;
        }
        let copy = |from: usize, least: usize| Some((from, self.common(from, at))).filter(|copy| copy.1 >= least);
        let mut near = copy(source + new, NEAR);
        if near.is_none() && new < SHIFT {
            near = (source..source + SHIFT).find_map(|from| copy(from, 2 * NEAR));
        }
        let least = near.map_or(0, |(_, length)| length) + FAR;
        self.slot(at).and_then(|slot| copy(self.table[slot], least)).or(near)
    }

    fn slot(&self, at: usize) -> Option<usize> {
        const ODD: u128 = 0x9e37_79b9_7f4a_7c15_f39c_c060_5ced_c835;
        let (words, _) = self.all.get(at..at + FAR)?.as_chunks::<16>();
        let mut hash = 0_u128;
        for word in words {
            hash = (hash.rotate_left(64) ^ u128::from_le_bytes(*word)).wrapping_mul(ODD);
        }
        usize::try_from(hash >> 96).ok().map(|hash| hash & (self.table.len() - 1))
    }

    /// The length of the common prefix at `from` and `at`, without overlap.
    fn common(&self, from: usize, at: usize) -> usize {
        let all = self.all;
        let most = at.saturating_sub(from).min(self.all.len() - at);
        let mut length = 0;
        while length < most && all[from + length] == all[at + length] {
            length += 1;
        }
        length
    }
}

fn checksum(text: &[u8]) -> [u8; 4] {
    let mut crc = Crc::new();
    crc.update(text);
    crc.sum().to_le_bytes()
}

/// Seven bits a byte, the lowest first.
pub(super) fn write_number(bytes: &mut Vec<u8>, mut number: usize) {
    while number > 0x7f {
        bytes.push(number.to_le_bytes()[0] | 0x80);
        number >>= 7;
    }
    bytes.push(number.to_le_bytes()[0]);
}

pub(super) fn read_number(bytes: &mut &[u8]) -> Option<usize> {
    let mut number = 0;
    for shift in (0..usize::BITS).step_by(7) {
        let byte = *bytes.split_off_first()?;
        number |= usize::from(byte & 0x7f) << shift;
        if byte < 0x80 {
            return Some(number);
        }
    }
    None
}

#[cfg(test)]
mod tests {
    use proptest::collection::vec;
    use proptest::prelude::*;

    use super::*;
    use refloat_base::digest::Digest;

    /// Lines that deflate cannot shorten much, each with a time.
    fn lines(time: usize) -> Vec<u8> {
        (0..1_000).flat_map(|n| format!("{} at {time}\n", Digest::of(n.to_string())).into_bytes()).collect()
    }

    #[test]
    fn only_the_changes_take_room() {
        let base = lines(998);
        let text = lines(1_004);
        let delta = encode(&base, &text);
        assert!(delta.len() * 30 < encode(&[], &text).len(), "{}", delta.len());
        assert_eq!(decode(&base, &delta), Some(text));
    }

    #[test]
    fn damage_and_another_base_are_noticed() {
        let base = &lines(1)[..900];
        let text = &lines(22)[..900];
        let delta = encode(base, text);
        assert_eq!(decode(&base.to_ascii_uppercase(), &delta), None);
        for at in 0..delta.len() {
            let mut damaged = delta.clone();
            damaged[at] ^= 0x10;
            assert!(decode(base, &damaged).is_none_or(|same| same == text), "byte {at}");
        }
        assert_eq!(decode(base, &delta[..delta.len() / 2]), None);
    }

    proptest! {
        #![proptest_config(ProptestConfig::with_cases(64))]
        #[test]
        fn any_text_comes_back(
            pieces in vec(vec(0..3_u8, 0..150), 4), base in vec(0..4_usize, 0..8), text in vec(0..4_usize, 0..8),
        ) {
            let join = |order: Vec<usize>| order.into_iter().flat_map(|n| pieces[n].clone()).collect::<Vec<u8>>();
            let base = join(base);
            let text = join(text);
            prop_assert_eq!(decode(&base, &encode(&base, &text)), Some(text));
        }
    }
}
