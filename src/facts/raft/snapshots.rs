//! The folder `snapshots`, and the one that a server would start from.

use base64::Engine as _;
use base64::prelude::BASE64_STANDARD;
use serde::Deserialize;

use super::entry::{Applied, Config, MAX_RECORD, RaftPeer};
use crate::ReadFailure;
use crate::disk::{FileReader, MAX_RANGE};

/// The most snapshots that are tried. Servers keep two.
const MAX_TRIED: usize = 8;
static CRC: crc::Crc<u64> = crc::Crc::<u64>::new(&crc::CRC_64_XZ);

/// The snapshot or state file that the log builds on.
#[derive(Debug)]
pub(super) struct Base {
    /// The newest snapshot, sound or not; zeros without one, and `None` if it does not tell.
    pub newest: Option<Applied>,
    /// The index of the newest snapshot, by its name.
    pub index: u64,
    /// The newest sound snapshot; zeros without one, and `None` if the state is lost.
    pub sound: Option<Applied>,
    /// The flaw of the newest snapshot. An older one and the log may make up for it.
    pub flaw: Option<String>,
    /// Whether nothing makes up for the flaw.
    pub fatal: bool,
}

impl Base {
    pub fn sound(applied: Applied) -> Self {
        Self { index: applied.index, sound: Some(applied.clone()), newest: Some(applied), flaw: None, fatal: false }
    }

    /// A state that may have been at any index.
    pub fn lost(damage: String) -> Self {
        Self { newest: None, index: u64::MAX, sound: None, flaw: Some(damage), fatal: true }
    }
}

#[derive(Deserialize)]
#[serde(rename_all = "PascalCase")]
struct Meta {
    index: u64,
    term: u64,
    #[serde(default)]
    configuration: Configuration,
    #[serde(default)]
    configuration_index: u64,
    size: u64,
    #[serde(rename = "CRC")]
    crc: Checksum,
}

/// Raft writes its checksum in Base64, and also reads a list of bytes. A restore of an earlier release wrote that.
#[derive(Deserialize)]
#[serde(untagged)]
enum Checksum {
    Base64(String),
    Bytes(Vec<u8>),
}

impl Checksum {
    fn fits(&self, state: &[u8]) -> bool {
        let sum = CRC.checksum(state).to_be_bytes();
        match self {
            Self::Base64(text) => *text == BASE64_STANDARD.encode(sum),
            Self::Bytes(bytes) => *bytes == sum,
        }
    }
}

#[derive(Default, Deserialize)]
#[serde(rename_all = "PascalCase")]
struct Configuration {
    servers: Option<Vec<Member>>,
}

#[derive(Deserialize)]
#[serde(rename_all = "PascalCase")]
struct Member {
    suffrage: u64,
    #[serde(rename = "ID")]
    id: String,
    address: String,
}

/// The term, index and name of each finished snapshot, newest first. A name is `TERM-INDEX-TIME`.
pub(super) async fn list(disk: &dyn FileReader, folder: &str) -> Result<Vec<(u64, u64, String)>, ReadFailure> {
    let entries = disk.list(folder).await?.unwrap_or_default();
    let named = entries.into_iter().filter(|entry| entry.is_folder).filter_map(|entry| {
        let numbers: Vec<u64> = entry.name.split('-').map(|part| part.parse().ok()).collect::<Option<_>>()?;
        let [term, index, _] = numbers[..] else { return None };
        Some((term, index, entry.name))
    });
    let mut named: Vec<_> = named.collect();
    named.sort_by(|one, other| other.cmp(one));
    Ok(named)
}

/// Tries the listed snapshots as Raft does: it skips one without a valid `meta.json`, and must restore one of the rest.
pub(super) async fn base(
    disk: &dyn FileReader,
    folder: &str,
    listed: &[(u64, u64, String)],
) -> Result<Base, ReadFailure> {
    let mut base = Base::sound(Applied::default());
    for (place, (_, index, name)) in listed.iter().enumerate() {
        if place == MAX_TRIED {
            return Err(ReadFailure(format!("{folder} has too many broken snapshots")));
        }
        let (applied, flaw) = snapshot(disk, &format!("{folder}/{name}")).await?;
        if place == 0 {
            base = Base { newest: applied.clone(), index: *index, flaw: flaw.clone(), ..base };
        }
        match applied {
            Some(applied) if flaw.is_none() => return Ok(Base { sound: Some(applied), fatal: false, ..base }),
            Some(_) => base.fatal = true,
            None => {}
        }
    }
    Ok(base)
}

/// Reads a snapshot's metadata, and finds its flaw, if any.
async fn snapshot(disk: &dyn FileReader, folder: &str) -> Result<(Option<Applied>, Option<String>), ReadFailure> {
    let files = disk.list(folder).await?.unwrap_or_default();
    let size = |name| files.iter().find(|file| file.name == name).map(|file| file.size);
    let meta_path = format!("{folder}/meta.json");
    let state = format!("{folder}/state.bin");
    if size("meta.json").is_none() {
        return Ok((None, Some(format!("{meta_path} is missing"))));
    }
    let json: serde_json::Value =
        serde_json::from_slice(&disk.read(&meta_path, 0, MAX_RECORD).await?).unwrap_or_default();
    if let Some(version @ 2..) = json["Version"].as_u64() {
        return Err(ReadFailure(format!("{meta_path} has the unknown version {version}")));
    }
    let Ok(meta) = Meta::deserialize(json) else { return Ok((None, Some(format!("{meta_path} is corrupt")))) };
    let flaw = match size("state.bin") {
        None => Some(format!("{state} is missing")),
        Some(size) if size != meta.size => Some(format!("{state} has {size} bytes instead of {}", meta.size)),
        // Only a small state is worth fetching.
        Some(size) if size > MAX_RANGE as u64 => None,
        Some(_) => {
            let fits = meta.crc.fits(&disk.read(&state, 0, MAX_RANGE).await?);
            (!fits).then(|| format!("{state} has a wrong checksum"))
        }
    };
    let members = meta.configuration.servers.into_iter().flatten();
    let servers = members
        .map(|member| RaftPeer { id: member.id, address: member.address, voter: member.suffrage == 0 })
        .collect();
    let config = Config { servers, since: meta.configuration_index };
    Ok((Some(Applied { term: meta.term, index: meta.index, config }), flaw))
}
