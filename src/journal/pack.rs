//! A pack: the plan and transcript of a finished run, and all of a check, compressed as one text. Pure.
//!
//! It holds only the differences from its base: the whole text of an earlier run of the same plan. So equal plans are
//! stored once, and a check that finds nothing new costs little more than its times. A base never changes, and stays as
//! long as a pack needs it.

use std::collections::BTreeMap;

use super::delta::{self, read_number, write_number};
use refloat_base::digest::Digest;
use refloat_base::ids::RunId;
use refloat_event::RunHeader;

/// The uses of a base are counted up to this number.
pub(super) const USES: usize = 16;

#[derive(Debug, Default, PartialEq, Eq)]
pub(super) struct Contents {
    /// The first events of the run, exactly as they were written.
    pub events: Vec<String>,
    pub files: BTreeMap<String, Vec<u8>>,
}

/// A stored pack with its base, both compressed.
pub struct StoredPack {
    pub(super) base: Vec<u8>,
    pub(super) bytes: Vec<u8>,
}

/// The newest base of a plan.
pub struct PackBase {
    pub(super) id: String,
    pub(super) bytes: Vec<u8>,
    /// The number of packs that need it, at most [`USES`].
    pub(super) uses: usize,
}

/// A row of `packs`.
pub struct PackRow {
    pub(super) run: RunId,
    /// The ID of its base.
    pub(super) base: String,
    /// The number of its events.
    pub(super) events: u64,
    pub(super) bytes: Vec<u8>,
}

/// The ID prefix of bases for runs of the same mode, runbook, inventory and params.
pub(super) fn subject(opened: &RunHeader) -> String {
    format!(
        "{:.16}",
        Digest::of(serde_json::json!([opened.mode, opened.runbook, opened.origin]).to_string()).to_string()
    )
}

/// The same for those that also have the same plan.
pub(super) fn family(opened: &RunHeader) -> String {
    format!("{}{:.16}", subject(opened), opened.stored.digest.to_string())
}

impl Contents {
    /// The pack, and its base if that is a new one. None if the contents are too large, or would not come back.
    pub(super) fn pack(&self, opened: &RunHeader, newest: Option<PackBase>) -> Option<(PackRow, Option<Vec<u8>>)> {
        let text = Some(self.text()).filter(|text| text.len() <= delta::LONGEST)?;
        let against = |base: &[u8]| {
            let base = delta::decode(&[], base)?;
            Some(delta::encode(&base, &text)).filter(|bytes| delta::decode(&base, bytes).as_ref() == Some(&text))
        };
        let run = opened.run.clone();
        let events = self.events.len() as u64;
        if let Some(base) = newest
            && let Some(bytes) = against(&base.bytes).filter(|bytes| !is_worn(base.bytes.len(), base.uses, bytes.len()))
        {
            return Some((PackRow { run, base: base.id, events, bytes }, None));
        }
        let new = delta::encode(&[], &text);
        // a run that is packed again must not replace its first base
        let base = format!("{}{}", family(opened), RunId::after(Some(&run)));
        Some((PackRow { run, base, events, bytes: against(&new)? }, Some(new)))
    }

    /// The events, then the name and content of each file; each of these after its length.
    fn text(&self) -> Vec<u8> {
        let events = self.events.join("\n");
        let files = self.files.iter().flat_map(|(name, content)| [name.as_bytes(), content.as_slice()]);
        let mut text = Vec::new();
        for part in [events.as_bytes()].into_iter().chain(files) {
            write_number(&mut text, part.len());
            text.extend_from_slice(part);
        }
        text
    }
}

/// Whether packs differ so much from their base, and have for so long, that a new base pays.
fn is_worn(base: usize, uses: usize, pack: usize) -> bool {
    pack * uses > 4 * base
}

impl StoredPack {
    /// None if it is damaged.
    pub(super) fn open(&self) -> Option<Contents> {
        let text = delta::decode(&delta::decode(&[], &self.base)?, &self.bytes)?;
        let mut rest = &text[..];
        let events = str::from_utf8(part(&mut rest)?).ok()?.lines().map(str::to_owned).collect();
        let mut files = BTreeMap::new();
        while !rest.is_empty() {
            files.insert(str::from_utf8(part(&mut rest)?).ok()?.to_owned(), part(&mut rest)?.to_vec());
        }
        Some(Contents { events, files })
    }
}

fn part<'a>(rest: &mut &'a [u8]) -> Option<&'a [u8]> {
    let length = read_number(rest)?;
    rest.split_off(..length)
}
