//! Folders and byte ranges of files on a host.

use super::{FactHost, ReadFailure};
use refloat_base::BoxFuture;

/// The most bytes that one [`FileReader::read`] returns.
pub const MAX_RANGE: usize = 8 << 20;

/// An entry of a folder. Links are followed.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct FolderEntry {
    pub name: String,
    pub is_folder: bool,
    pub size: u64,
}

/// A search through a file on its host.
#[derive(Clone, Copy, Debug)]
pub struct ByteSearch {
    /// A regular expression of bytes and sets, with the escapes of `printf`. It begins with an octal escape, which it has
    /// only once, and matches no NUL and no line break.
    pub pattern: &'static str,
    /// Each result has `length` bytes, from `before` bytes before its match.
    pub before: usize,
    pub length: usize,
}

/// The bytes around a match, and their place in the file.
#[derive(Clone, Debug)]
pub struct FoundBytes {
    pub offset: u64,
    pub bytes: Vec<u8>,
}

/// Read access to files. Each call is a round trip, so read large ranges.
pub trait FileReader: Sync {
    /// The entries of a folder, sorted by name; `None` if nothing exists at that path. Fails if the folder or an
    /// ancestor cannot be searched, if it is a file, or if it is or holds a link to nothing.
    fn list<'a>(&'a self, folder: &'a str) -> BoxFuture<'a, Result<Option<Vec<FolderEntry>>, ReadFailure>>;

    /// The bytes of a file from `offset`, at most [`MAX_RANGE`]. They are fewer than `length` only at its end.
    fn read<'a>(&'a self, file: &'a str, offset: u64, length: usize) -> BoxFuture<'a, Result<Vec<u8>, ReadFailure>>;

    /// The bytes around each match. Fails on more than 2,000.
    fn search<'a>(&'a self, file: &'a str, _search: ByteSearch) -> BoxFuture<'a, Result<Vec<FoundBytes>, ReadFailure>> {
        Box::pin(async move { Err(ReadFailure(format!("{file} cannot be searched"))) })
    }
}

/// The files of a host.
pub struct HostFiles<'a>(pub &'a dyn FactHost);

/// Prints `none`, or `MODE SIZE ./NAME` for each entry. A missing path is `none` only below a folder that can be searched.
const LIST: &str = r#"
d=$1
while [ ! -e "$d" ] && [ ! -L "$d" ]; do d=$(dirname -- "$d"); done
[ -e "$d" ] || { echo "$d is a link to nothing" >&2; exit 1; }
[ -d "$d" ] || { echo "$d is not a folder" >&2; exit 1; }
[ -x "$d" ] || { echo "$d: permission denied" >&2; exit 1; }
[ "$d" = "$1" ] || { echo none; exit; }
[ -r "$d" ] || { echo "$d: permission denied" >&2; exit 1; }
cd -- "$d"
set -- ./*
[ -e "$1" ] || [ -L "$1" ] || exit 0
said=$(stat -L -c '%f %s %n' -- "$@" 2>/dev/null) && { printf '%s\n' "$said"; exit; }
for f; do # a file may have gone meanwhile
  if [ -e "$f" ]; then stat -L -c '%f %s %n' -- "$f"
  elif [ -L "$f" ]; then echo "$d/${f#./} is a link to nothing" >&2; exit 1
  fi
done
"#;

/// `dd` seeks in whole blocks.
const BLOCK: usize = 1 << 16;

/// Prints `$3` blocks of a file from block `$2`. Refuses a pipe or device, which may never end.
const READ: &str = r#"
[ -f "$1" ] || [ ! -e "$1" ] || { echo "$1 is not a regular file" >&2; exit 1; }
{ said=$(dd if="$1" bs=65536 skip="$2" count="$3" 2>&1 >&3); } 3>&1 || { echo "$said" | sed 's/^dd: //; q' >&2; exit 1; }
"#;

/// Prints a line for each match of `$2`: an offset that is `$3` before it, and `$4` bytes from there in hex.
/// Its last match is the line `searched`, which shows that the file was read to its end.
/// NULs end lines, to bound grep's memory. The grep of `busybox` tells no offsets, so awk adds up lines that begin at a possible match.
const SEARCH: &str = r#"
export LC_ALL=C
[ -f "$1" ] || exit
lines() { tr "$2" "$3" <"$1" && printf '\n\377searched\n'; }
last=$(printf '^\377searched$')
if [ "$(echo ab | grep -abo b 2>/dev/null)" = 1:b ]; then
  found=$(lines "$1" '\0' '\n' | grep -abo -e "$(printf "$2")" -e "$last" | tr -c '0-9:\nsearchd' . | head -n 2001)
else
  found=$(lines "$1" "\\000\\n${2%"${2#????}"}" '\376\376\n' | REST=$(printf "^${2#????}") LAST=$last awk '
    BEGIN { rest = ENVIRON["REST"]; last = ENVIRON["LAST"] }
    { start = substr($0, 1, 32) }
    NR > 1 && start ~ rest { printf "%.0f:\n", at - 1 }
    { at += length($0) + 1 }
    END { if (start ~ last) print ":.searched" }' | head -n 2001)
fi
case $found in *:.searched) ;; *) echo "$1 cannot be searched" >&2; exit 1 ;; esac
for at in $(printf '%s\n' "$found" | sed '$d; s/:.*//'); do
  [ "$at" -ge "$3" ] || continue
  bytes=$(od -An -v -tx1 -j $((at - $3)) -N "$4" "$1")
  echo $((at - $3)) $bytes
done
"#;

impl FileReader for HostFiles<'_> {
    fn list<'a>(&'a self, folder: &'a str) -> BoxFuture<'a, Result<Option<Vec<FolderEntry>>, ReadFailure>> {
        Box::pin(async move {
            let said = self.0.run(LIST, &[folder]).await?;
            let said = String::from_utf8_lossy(&said);
            if said == "none\n" {
                return Ok(None);
            }
            let entries: Option<Vec<FolderEntry>> = said.lines().map(entry).collect();
            let mut entries = entries.ok_or_else(|| ReadFailure(format!("{folder} has a name with a line break")))?;
            entries.sort_by(|one, other| one.name.cmp(&other.name));
            Ok(Some(entries))
        })
    }

    fn read<'a>(&'a self, file: &'a str, offset: u64, length: usize) -> BoxFuture<'a, Result<Vec<u8>, ReadFailure>> {
        Box::pin(async move {
            let length = length.min(MAX_RANGE);
            let before = usize::try_from(offset % BLOCK as u64).unwrap_or(0);
            let skip = offset / BLOCK as u64;
            let count = (before + length).div_ceil(BLOCK);
            let mut bytes = self.0.run(READ, &[file, &skip.to_string(), &count.to_string()]).await?;
            bytes.truncate(before + length);
            bytes.drain(..before.min(bytes.len()));
            Ok(bytes)
        })
    }

    fn search<'a>(&'a self, file: &'a str, search: ByteSearch) -> BoxFuture<'a, Result<Vec<FoundBytes>, ReadFailure>> {
        Box::pin(async move {
            let ByteSearch { pattern, before, length } = search;
            let said = self.0.run(SEARCH, &[file, pattern, &before.to_string(), &length.to_string()]).await?;
            let found: Option<_> = String::from_utf8_lossy(&said).lines().map(found_bytes).collect();
            found.ok_or_else(|| ReadFailure(format!("the search in {file} has printed no bytes")))
        })
    }
}

fn found_bytes(line: &str) -> Option<FoundBytes> {
    let (offset, hex) = line.split_once(' ')?;
    let bytes = hex.split(' ').map(|byte| u8::from_str_radix(byte, 16).ok()).collect::<Option<_>>()?;
    Some(FoundBytes { offset: offset.parse().ok()?, bytes })
}

fn entry(line: &str) -> Option<FolderEntry> {
    let (mode, rest) = line.split_once(' ')?;
    let (size, name) = rest.split_once(" ./")?;
    let is_folder = u32::from_str_radix(mode, 16).ok()? & 0o170_000 == 0o040_000;
    Some(FolderEntry { name: name.to_owned(), is_folder, size: size.parse().ok()? })
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::testing::{Local, finish};

    #[test]
    fn reads_any_range() {
        let folder = tempfile::tempdir().unwrap();
        let path = folder.path().join("a file");
        let all = (0..=250).cycle().take(200_000).collect::<Vec<u8>>();
        std::fs::write(&path, &all).unwrap();
        for (offset, length) in [(0, 1), (65_535, 2), (70_000, 100_000), (199_990, 50), (300_000, 8), (7, 0)] {
            let read = finish(HostFiles(&Local).read(path.to_str().unwrap(), offset as u64, length)).unwrap();
            assert_eq!(read, all[offset.min(all.len())..(offset + length).min(all.len())], "at {offset}");
        }
    }

    #[test]
    fn missing_is_not_unreadable() {
        let folder = tempfile::tempdir().unwrap();
        let at = |name: &str| format!("{}/{name}", folder.path().display());
        let list = |name: &str| finish(HostFiles(&Local).list(&at(name)));
        std::fs::create_dir_all(at("full/inner")).unwrap();
        std::fs::write(at("full/a b"), "abc").unwrap();
        std::os::unix::fs::symlink(at("gone"), at("link")).unwrap();
        assert_eq!(list("gone/deeper"), Ok(None));
        assert_eq!(list("full/inner"), Ok(Some(Vec::new())));
        assert_eq!(list("full").unwrap().unwrap()[0], FolderEntry { name: "a b".into(), is_folder: false, size: 3 });
        assert_eq!(list("link/raft"), Err(ReadFailure(format!("{} is a link to nothing", at("link")))));
        assert_eq!(list("full/a b"), Err(ReadFailure(format!("{} is not a folder", at("full/a b")))));
        assert!(list("").is_err());
        assert!(finish(HostFiles(&Local).read(&at("gone"), 0, 1)).unwrap_err().0.contains("No such file"));
    }
}
