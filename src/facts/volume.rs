//! The file systems that hold a folder and the targets of its links: whether they are mounted, writable and have room.

use std::path::Path;

use serde::{Deserialize, Serialize};

use super::{FactHost, ReadFailure};

const SCRIPT: &str = include_str!("volume.sh");

/// A file system with less room than this is full.
pub const LEAST_BYTES: u64 = 1 << 20;
const LEAST_INODES: u64 = 10;

/// The worst of the file systems that hold a path and the targets of its links.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct Volume {
    /// The reason why some of this could not be read.
    pub error: Option<String>,
    /// Whether the path exists.
    pub exists: Option<bool>,
    /// The path without links.
    pub path: Option<String>,
    /// The owner of the path.
    pub owner: Option<String>,
    /// The mount point that holds the path itself.
    pub mount: Option<String>,
    /// A mount point of `/etc/fstab` or a mount unit that should hold some of it, and is not mounted.
    pub unmounted: Option<String>,
    /// A link to nothing, on the way to the path or in it.
    pub broken_link: Option<String>,
    /// Whether the file system is mounted for writing.
    pub writable: Option<bool>,
    /// The free space.
    pub free_bytes: Option<u64>,
    /// The free inodes; `None` without a limit.
    pub free_inodes: Option<u64>,
    /// The free share of the space, as `df` counts it.
    pub free_percent: Option<u64>,
    /// The free share of the inodes; `None` without a limit.
    pub free_inodes_percent: Option<u64>,
    /// Whether less than 1 MiB or 10 inodes are left.
    pub full: Option<bool>,
    /// A file or folder there that `user` cannot read.
    pub denied: Option<String>,
}

/// Reads the volume of a path. With a `user`, it also looks for a file that this user cannot read.
pub async fn read(host: &dyn FactHost, path: &str, user: Option<&str>) -> Volume {
    match survey(host, &[path], user).await {
        Ok(survey) => survey.volume(),
        Err(ReadFailure(why)) => Volume { error: Some(why), ..Volume::default() },
    }
}

/// A mount point that should hold some of these folders, and is not mounted.
pub async fn unmounted(host: &dyn FactHost, folders: &[&str]) -> Result<Option<String>, ReadFailure> {
    Ok(survey(host, folders, None).await?.unmounted())
}

async fn survey(host: &dyn FactHost, paths: &[&str], user: Option<&str>) -> Result<Survey, ReadFailure> {
    let mut survey = Survey::parse(&host.run(SCRIPT, &[&["links", user.unwrap_or_default()], paths].concat()).await?);
    if !survey.missing.is_empty() {
        // a mount point may be named through a link
        let points = survey.missing.iter().map(|point| point.given.as_str());
        let said = host.run(SCRIPT, &["-", ""].into_iter().chain(points).collect::<Vec<_>>()).await?;
        survey.missing = Survey::parse(&said).places;
        survey.missing.retain(|point| !survey.mounts.iter().any(|mount| mount.point == point.real));
    }
    Ok(survey)
}

/// The output of the script.
#[derive(Debug, Default)]
struct Survey {
    /// The paths, and the links in them.
    places: Vec<Place>,
    mounts: Vec<Mount>,
    /// The mount points that the host declares, and that are not among `mounts`.
    missing: Vec<Place>,
    owner: Option<String>,
    /// A folder that the reading user cannot look into.
    closed: Option<String>,
    foreign: Option<String>,
}

#[derive(Debug, Default)]
struct Place {
    given: String,
    real: String,
    broken_link: Option<String>,
    free_bytes: Option<u64>,
    free_inodes: Option<u64>,
    free_percent: Option<u64>,
    free_inodes_percent: Option<u64>,
}

#[derive(Debug)]
struct Mount {
    point: String,
    writable: bool,
}

impl Survey {
    fn parse(said: &[u8]) -> Self {
        let mut survey = Self::default();
        let mut declared = Vec::new();
        for line in String::from_utf8_lossy(said).lines() {
            let Some((kind, rest)) = line.split_once('\t') else { continue };
            let fields: Vec<&str> = rest.split('\t').collect();
            let words: Vec<&str> = rest.split_whitespace().collect();
            match (kind, &fields[..], &words[..]) {
                ("place", [given, real, broken], _) => survey.places.push(Place {
                    given: (*given).to_owned(),
                    real: (*real).to_owned(),
                    broken_link: (!broken.is_empty()).then(|| (*broken).to_owned()),
                    ..Place::default()
                }),
                ("room", [blocks, size, inodes, free, all, unused], _)
                    if let Some(place) = survey.places.last_mut() =>
                {
                    let number = |text: &str| text.parse::<u64>().ok();
                    place.free_bytes =
                        number(blocks).zip(number(size)).map(|(blocks, size)| blocks.saturating_mul(size));
                    place.free_inodes = if *inodes == "0" { None } else { number(free) };
                    // the blocks that are reserved for root count as neither used nor free
                    let used = number(all).zip(number(unused)).map(|(all, unused)| all.saturating_sub(unused));
                    let usable = used.zip(number(blocks)).map(|(used, free)| used.saturating_add(free));
                    place.free_percent = percent(number(blocks), usable);
                    place.free_inodes_percent = percent(place.free_inodes, number(inodes));
                }
                ("owner", ..) => survey.owner = Some(rest.to_owned()),
                ("denied", ..) => survey.closed = Some(rest.to_owned()),
                ("foreign", ..) => survey.foreign = Some(rest.to_owned()),
                ("mount", _, [_, point, _, options, ..]) => {
                    let writable = !options.split(',').any(|option| option == "ro");
                    survey.mounts.push(Mount { point: unescaped(point), writable });
                }
                ("fstab", _, [source, point, ..]) if !source.trim_start_matches('\u{feff}').starts_with('#') => {
                    declared.push(unescaped(point));
                }
                ("unit", ..) if let Some((key, point)) = rest.split_once('=') => {
                    declared.extend((key.trim() == "Where").then(|| point.trim().to_owned()));
                }
                _ => {}
            }
        }
        // `/` is left out with what is not a path, such as the `none` of swap space
        let points = declared.iter().map(|point| point.trim_end_matches('/')).filter(|point| point.starts_with('/'));
        let missing = points.filter(|point| !survey.mounts.iter().any(|mount| mount.point == *point));
        survey.missing = missing.map(|point| Place { given: point.to_owned(), ..Place::default() }).collect();
        survey
    }

    fn unmounted(&self) -> Option<String> {
        let related = |one: &str, other: &str| Path::new(one).starts_with(other) || Path::new(other).starts_with(one);
        let holds = |point: &&Place| {
            self.places.iter().any(|place| related(&place.real, &point.real) || related(&place.given, &point.given))
        };
        self.missing.iter().find(holds).map(|point| point.given.clone())
    }

    /// The mount that holds a path: of several on the longest mount point, the last.
    fn mount(&self, path: &str) -> Option<&Mount> {
        self.mounts
            .iter()
            .filter(|mount| Path::new(path).starts_with(&mount.point))
            .max_by_key(|mount| mount.point.len())
    }

    fn volume(self) -> Volume {
        let free_bytes = self.places.iter().filter_map(|place| place.free_bytes).min();
        let free_inodes = self.places.iter().filter_map(|place| place.free_inodes).min();
        let path = self.places.first().map(|place| place.real.clone());
        let mut mounts = self.places.iter().filter_map(|place| self.mount(&place.real));
        Volume {
            error: self.closed.as_ref().map(|folder| format!("{folder}: permission denied; add sudo: true")),
            exists: (self.owner.is_some() || self.closed.is_none()).then_some(self.owner.is_some()),
            mount: path.as_ref().and_then(|path| Some(self.mount(path)?.point.clone())),
            unmounted: self.unmounted(),
            broken_link: self.places.iter().find_map(|place| place.broken_link.clone()),
            writable: Some(mounts.all(|mount| mount.writable)),
            full: free_bytes.map(|bytes| bytes < LEAST_BYTES || free_inodes.is_some_and(|free| free < LEAST_INODES)),
            path,
            free_bytes,
            free_inodes,
            free_percent: self.places.iter().filter_map(|place| place.free_percent).min(),
            free_inodes_percent: self.places.iter().filter_map(|place| place.free_inodes_percent).min(),
            owner: self.owner,
            denied: self.foreign,
        }
    }
}

fn percent(part: Option<u64>, whole: Option<u64>) -> Option<u64> {
    (u128::from(part?) * 100).checked_div(whole?.into())?.try_into().ok()
}

/// Decodes the escapes of fstab and the kernel's mount tables.
pub(super) fn unescaped(field: &str) -> String {
    field.replace("\\040", " ").replace("\\011", "\t").replace("\\012", "\n").replace("\\134", "\\")
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::testing::{Local, finish};
    use refloat_base::BoxFuture;

    /// This machine, with more lines in its tables.
    struct With(String);

    impl FactHost for With {
        fn run<'a>(&'a self, script: &'a str, args: &'a [&'a str]) -> BoxFuture<'a, Result<Vec<u8>, ReadFailure>> {
            Box::pin(async move { Ok([Local.run(script, args).await?, self.0.clone().into_bytes()].concat()) })
        }
    }

    /// Reads `path` in a tree with a data folder whose WAL and tablespace are links. `@` stands for the tree.
    fn volume(path: &str, tables: &str) -> Volume {
        let tree = tempfile::tempdir().unwrap();
        let root = tree.path().canonicalize().unwrap().display().to_string();
        for folder in ["data/pg_tblspc", "a disk", "space/one", "data-2", "plain"] {
            std::fs::create_dir_all(format!("{root}/{folder}")).unwrap();
        }
        for (link, to) in [("data/pg_wal", "../a disk/wal"), ("data/pg_tblspc/1", "../../space/one"), ("via", "plain")]
        {
            std::os::unix::fs::symlink(to, format!("{root}/{link}")).unwrap();
        }
        let mut volume = finish(read(&With(tables.replace('@', &root)), &path.replace('@', &root), None));
        for text in [&mut volume.unmounted, &mut volume.broken_link, &mut volume.path].into_iter().flatten() {
            *text = text.replace(&root, "@");
        }
        volume
    }

    #[test]
    fn finds_unmounted_volumes() {
        for (path, tables, unmounted) in [
            ("@/plain", "fstab\t/dev/x @/plain ext4 nofail 0 0\n", Some("@/plain")),
            ("@/plain/not/yet", "fstab\t/dev/x\t@/plain/ ext4\r\n", Some("@/plain")),
            ("@/plain", "fstab\t/dev/x @/plain/raft ext4\n", Some("@/plain/raft")),
            ("@/via", "unit\tWhere = @/plain\n", Some("@/plain")),
            ("@/plain", "fstab\t/dev/x @/via ext4\n", Some("@/via")),
            ("@/data", "fstab\t/dev/x @/a\\040disk ext4\n", Some("@/a disk")),
            ("@/data", "fstab\t/dev/x @/space ext4\n", Some("@/space")),
            ("@/data", "fstab\t/dev/x @/data-2 ext4\n", None),
            ("@/plain", "fstab\t#/dev/x @/plain ext4\nfstab\t/dev/y none swap\n", None),
            ("@/plain", "fstab\t/dev/x @/via ext4\nmount\t/dev/x @/plain ext4 rw 0 0\n", None),
        ] {
            assert_eq!(volume(path, tables).unmounted.as_deref(), unmounted, "{path} {tables}");
        }
    }

    #[test]
    fn fullest_disk_gives_the_shares() {
        let said =
            "place\t/a\t/a\t\nroom\t50\t4096\t0\t0\t1000\t100\nplace\t/b\t/b\t\nroom\t80\t4096\t200\t6\t100\t80\n";
        let volume = Survey::parse(said.as_bytes()).volume();
        assert_eq!((volume.free_percent, volume.free_inodes_percent), (Some(5), Some(3)));
    }

    #[test]
    fn links_count() {
        let data = volume("@/data", "mount\t/dev/x @/space ext4 ro,relatime 0 0\n");
        assert_eq!((data.writable, data.broken_link.as_deref()), (Some(false), Some("@/data/pg_wal")));
        let via = volume("@/via/new", "");
        assert_eq!((via.exists, via.path.as_deref(), via.writable), (Some(false), Some("@/plain/new"), Some(true)));
        assert_eq!((via.full, via.error), (Some(false), None));
    }

    #[test]
    fn finds_files_that_a_user_cannot_read() {
        use std::os::unix::fs::PermissionsExt as _;
        let folder = tempfile::tempdir().unwrap();
        let root = folder.path().canonicalize().unwrap().display().to_string();
        let file = format!("{root}/state.bin");
        std::fs::write(&file, "").unwrap();
        let mode = |path: &str, mode| std::fs::set_permissions(path, std::fs::Permissions::from_mode(mode)).unwrap();
        let denied = |path: &str| finish(read(&Local, path, Some("daemon"))).denied;
        mode(&root, 0o755);
        mode(&file, 0o644);
        assert_eq!(denied(&root), None);
        mode(&file, 0o600);
        assert_eq!((denied(&root), denied(&file)), (Some(file.clone()), Some(file.clone())));
    }

    #[test]
    fn full_by_bytes_or_inodes() {
        for (room, full) in [("255\t4096\t100\t50", true), ("999\t4096\t100\t9", true), ("999\t4096\t0\t0", false)] {
            let volume = Survey::parse(format!("place\t/a\t/a\t\nroom\t{room}\t1000\t1000\n").as_bytes()).volume();
            assert_eq!(volume.full, Some(full), "{room}");
        }
    }
}
