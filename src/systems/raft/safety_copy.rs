//! The safety copy of a server's data: where it goes, and whether each disk has room for its share.

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};

use super::{ProductNames, RaftServer};
use crate::host::{HostAnswer, InspectedHost, NoAnswer, ReadOnlyScript, ScriptOutput};
use crate::raft::refusals::NoRoom;
use crate::refusal::Refusals;
use refloat_base::task::join_all;

const SIZES: ReadOnlyScript = ReadOnlyScript { name: "du -sk", text: include_str!("sizes.sh") };
/// The room for peers.json and the first new entries.
const SPARE_KIB: u64 = 1024;
/// A larger copy is packed only to free the data volume, since the next recovery waits for that.
const PACK_KIB: u64 = 256 << 10;

#[derive(Clone, Debug, Default, Serialize, Deserialize)]
#[serde(default)]
pub struct SafetyCopyParams {
    /// None in a runbook that packs the data at once, by the part `raft/backup`.
    pub safety_copy: Option<bool>,
    pub copy_to: Option<String>,
}

/// The safety copies, by host.
pub type SafetyCopies = BTreeMap<String, SafetyCopy>;

#[derive(Clone, Debug, Serialize)]
pub struct SafetyCopy {
    pub folder: String,
    /// The archive that replaces the folder once the service is back; none if it stays a folder.
    pub archive: Option<String>,
    /// The origin and last entry of the data, for the note in the copy.
    pub holds: SafetyCopyContents,
}

#[derive(Clone, Debug, Serialize)]
pub struct SafetyCopyContents {
    system: String,
    host: String,
    run: String,
    data_dir: String,
    node_id: Option<String>,
    term: Option<u64>,
    index: Option<u64>,
}

/// A server's data and disks, in KiB.
#[derive(Clone, Debug, Default)]
struct Sizes {
    data: u64,
    raft: u64,
    snapshots: Vec<u64>,
    free: u64,
    /// The room in the folder for copies.
    free_beside: u64,
    /// Whether that folder is on another disk, to which nothing can be linked.
    is_apart: bool,
    /// Why that folder takes no copy.
    unfit: Option<String>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Place {
    /// The data folder.
    Inside,
    /// The folder for copies.
    Beside,
}

/// A disk without the room that it needs, in KiB.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct MissingRoom {
    needed: u64,
    free: u64,
}

impl std::fmt::Display for MissingRoom {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        write!(f, "it needs {} MiB, and {} MiB are free", self.needed.div_ceil(1024), self.free >> 10)
    }
}

pub fn fits(needed: u64, free: u64) -> Result<(), MissingRoom> {
    if needed < free { Ok(()) } else { Err(MissingRoom { needed, free }) }
}

impl Sizes {
    fn linked(&self) -> u64 {
        self.snapshots.iter().sum()
    }

    /// The snapshot that a server writes when it takes in peers.json. Most entries of a log overwrite others.
    fn new_snapshot(&self) -> u64 {
        self.snapshots.iter().max().unwrap_or(&0) + self.raft.saturating_sub(self.linked()) / 2
    }

    /// Chooses the quickest place with room. `reserved` must stay free on the data volume.
    fn place(&self, reserved: u64, may_choose: bool) -> Result<Place, MissingRoom> {
        let copied = self.data.saturating_sub(self.linked());
        let on_volume = copied + copied / 10 + reserved + SPARE_KIB;
        if !self.is_apart {
            return fits(on_volume, self.free_beside).map(|()| Place::Beside);
        }
        let beside = fits(self.data + self.data / 10 + SPARE_KIB, self.free_beside);
        if may_choose && on_volume < self.free && (self.linked() > copied || beside.is_err()) {
            return Ok(Place::Inside);
        }
        beside.map(|()| Place::Beside)
    }
}

impl SafetyCopyParams {
    /// The start of the names of a server's copies. Servers may share the folder `copy_to`.
    fn prefix<D>(&self, server: &RaftServer<D>) -> String {
        match &self.copy_to {
            // a copy leaves out what begins with this name
            Some(folder) if folder.trim_end_matches('/') == server.data_dir => format!("{}/refloat", server.data_dir),
            Some(folder) => format!("{}/{}", folder.trim_end_matches('/'), server.name),
            None => server.copies_at(),
        }
    }

    fn folder<D>(&self, server: &RaftServer<D>) -> String {
        self.prefix(server)
            .rsplit_once('/')
            .map(|(folder, _)| folder)
            .filter(|folder| !folder.is_empty())
            .unwrap_or("/")
            .to_owned()
    }
}

async fn free(host: &InspectedHost<'_>, folder: &str) -> HostAnswer<u64> {
    Ok(host.free_bytes(folder).await? >> 10)
}

async fn sizes<D>(host: &InspectedHost<'_>, server: &RaftServer<D>, params: &SafetyCopyParams) -> HostAnswer<Sizes> {
    let folders = [server.data_dir.as_str(), &params.folder(server)];
    let (said, own, beside) =
        tokio::join!(host.script(SIZES, &folders), free(host, folders[0]), free(host, folders[1]));
    let said = said.and_then(ScriptOutput::text)?;
    let all = |label| said.lines().filter_map(move |line: &str| line.strip_prefix(label));
    let number = |text: &str| text.trim().parse::<u64>().map_err(|_| NoAnswer::Unknown(format!("du said: {text}")));
    let unfit = if params.safety_copy.is_some() { all("unfit ").next().map(Into::into) } else { None };
    Ok(Sizes {
        data: number(said.lines().next().unwrap_or_default())?,
        raft: all("raft ").map(number).sum::<HostAnswer<u64>>()?,
        snapshots: all("snapshot ").map(number).collect::<HostAnswer<_>>()?,
        free: own?,
        free_beside: if unfit.is_some() { 0 } else { beside? },
        unfit,
        is_apart: all("mount ").next() != all("mount ").nth(1),
    })
}

/// The sizes of the servers that can be reached.
#[derive(Clone, Debug, Default)]
pub struct DataSizes(BTreeMap<String, HostAnswer<Sizes>>);

/// `hosts` and `servers` have the same order. `writes_peers`: the way needs room even in a runbook without the params.
pub async fn read<D: Sync>(
    hosts: &[InspectedHost<'_>],
    servers: &[RaftServer<D>],
    params: &SafetyCopyParams,
    writes_peers: bool,
) -> DataSizes {
    let mut all = Vec::new();
    for (host, server) in hosts.iter().zip(servers) {
        if host.is_up() && (writes_peers || params.safety_copy.is_some()) {
            all.push(async move { (server.name.clone(), sizes(host, server, params).await) });
        }
    }
    DataSizes(join_all(all).await.into_iter().collect())
}

/// The work of a recovery that takes room.
pub struct RoomNeeds<'a> {
    pub product: &'static ProductNames,
    pub params: &'a SafetyCopyParams,
    /// The servers that take in a peers.json.
    pub restarted: &'a [String],
    /// The ID of the run.
    pub run: &'a str,
}

impl DataSizes {
    /// The KiB of a server's data; 0 if that is unknown.
    pub fn kib(&self, name: Option<&String>) -> u64 {
        name.and_then(|name| self.0.get(name)?.as_ref().ok()).map_or(0, |sizes| sizes.data)
    }

    /// Plans the copies of these servers, and refuses where a disk lacks room.
    pub fn plan<D>(
        &self,
        servers: &[RaftServer<D>],
        work: &RoomNeeds<'_>,
        to_back_up: &[String],
        refusals: &mut Refusals,
    ) -> SafetyCopies {
        let mut copies = SafetyCopies::new();
        for (server, sizes) in servers.iter().filter_map(|server| Some((server, self.0.get(&server.name)?))) {
            let is_copied = work.params.safety_copy == Some(true) && to_back_up.contains(&server.name);
            if !is_copied && !work.restarted.contains(&server.name) {
                continue;
            }
            let refusal = match sizes {
                Err(why) => Some(NoRoom::Unknown { why: why.clone() }),
                Ok(sizes) if work.params.safety_copy.is_none() => work.against_archive(server, sizes),
                Ok(sizes) => work.against(server, sizes, is_copied),
            };
            refusals.of_host(&server.name, refusal);
            copies.extend(
                is_copied.then(|| (server.name.clone(), work.copy(server, &sizes.clone().unwrap_or_default()))),
            );
        }
        copies
    }
}

impl RoomNeeds<'_> {
    fn reserved<D>(&self, server: &RaftServer<D>, sizes: &Sizes) -> u64 {
        // Vault keeps its state in a file of its own, and writes no snapshot
        let writes = self.restarted.contains(&server.name) && server.state_file.is_none();
        if writes { sizes.new_snapshot() } else { 0 }
    }

    fn place<D>(&self, server: &RaftServer<D>, sizes: &Sizes) -> Result<Place, MissingRoom> {
        sizes.place(self.reserved(server, sizes), self.params.prefix(server) == server.data_dir)
    }

    fn against<D>(&self, server: &RaftServer<D>, sizes: &Sizes, is_copied: bool) -> Option<NoRoom> {
        if let Err(lack) = fits(self.reserved(server, sizes) + SPARE_KIB, sizes.free) {
            return Some(NoRoom::ToRecover { product: self.product, folder: server.data_dir.clone(), lack });
        }
        if !is_copied {
            return None;
        }
        let lack = self.place(server, sizes).err()?;
        let folder = self.params.folder(server);
        Some(match &sizes.unfit {
            Some(why) => NoRoom::UnfitFolder { folder, why: why.clone() },
            None => NoRoom::ForBackup { folder, lack: Some(lack) },
        })
    }

    /// The refusal for a runbook with `raft/backup`. Its tests match these words.
    fn against_archive<D>(&self, server: &RaftServer<D>, sizes: &Sizes) -> Option<NoRoom> {
        let disks = [(server.data_dir.clone(), sizes.free), (self.params.folder(server), sizes.free_beside)];
        let (folder, _) = disks.into_iter().find(|(_, free)| *free <= sizes.data)?;
        Some(NoRoom::ForBackup { folder, lack: None })
    }

    fn copy<D>(&self, server: &RaftServer<D>, sizes: &Sizes) -> SafetyCopy {
        let run = self.run;
        let is_inside = self.place(server, sizes) == Ok(Place::Inside);
        let beside = format!("{}.before-{run}", self.params.prefix(server));
        SafetyCopy {
            archive: (is_inside || sizes.data < PACK_KIB).then(|| format!("{beside}.tar.gz")),
            folder: if is_inside { format!("{}/refloat.before-{run}", server.data_dir) } else { beside },
            holds: SafetyCopyContents {
                system: self.product.name.to_lowercase(),
                host: server.name.clone(),
                run: run.to_owned(),
                data_dir: server.data_dir.clone(),
                node_id: server.id.clone(),
                term: server.log.term,
                index: server.log.index,
            },
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const MIB: u64 = 1024;

    /// Two snapshots of 300 MiB and a log of 100 MiB, with so many MiB free on its volume and beside it.
    fn server(free: u64, beside: Option<u64>) -> Sizes {
        let data = 700 * MIB;
        let snapshots = vec![300 * MIB; 2];
        let free_beside = beside.unwrap_or(free) * MIB;
        Sizes { data, raft: data, snapshots, free: free * MIB, free_beside, is_apart: beside.is_some(), unfit: None }
    }

    #[test]
    fn linked_snapshots_need_no_room() {
        assert_eq!(server(120, None).place(0, true), Ok(Place::Beside));
    }

    #[test]
    fn one_disk_holds_copy_and_new_snapshot() {
        let sizes = server(400, None);
        let lack = sizes.place(sizes.new_snapshot(), true).unwrap_err();
        assert_eq!(lack.to_string(), "it needs 461 MiB, and 400 MiB are free");
    }

    #[test]
    fn own_volume_takes_links_if_it_has_room() {
        assert_eq!(server(200, Some(5000)).place(0, true), Ok(Place::Inside));
        assert_eq!(server(200, Some(5000)).place(150 * MIB, true), Ok(Place::Beside));
    }

    #[test]
    fn chosen_folder_needs_room_for_all() {
        assert_eq!(server(5000, Some(700)).place(0, false), Err(MissingRoom { needed: 771 * MIB, free: 700 * MIB }));
    }
}
