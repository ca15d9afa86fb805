//! Shell functions for ownership, permissions and free space, shared by the actions on files, folders and links.

use refloat_transport::HostWriter;

/// `writable FOLDER` exits if the user cannot write there, and `holds_more FOLDER` if no inode is free. `holds_more`
/// and `space FOLDER` set `free`, in KiB; it is 99999 if the space is large or unknown. The `test` of `BusyBox` calls
/// everything writable for root, even a setting that the kernel only shows, so its yes does not rule out a read-only mount.
///
/// `removable PATH` exits if the kernel would refuse to delete, rename or replace a path. It asks with the call for the
/// other kind of file, which cannot succeed: Linux checks the mount, the flags and the sticky bit before the kind. A check
/// should only read, so that call is left out where `test` and `lsattr` show that nothing is in the way.
///
/// `changeable PATH` exits if not even root could change the owner or mode of a path.
pub const WRITABLE: &str = r#"
read_only() { echo "$1 cannot be written by $(id -un): the file system is mounted read-only" >&2; exit 20; }
flagged() { echo "$1 cannot be changed: it or its folder is immutable or append-only; clear that with chattr in an earlier step" >&2; exit 20; }
removable() {
  [ -e /proc/self/mountinfo ] || return 0
  if [ -w "$1" ] && [ ! -k "${1%/*}" ] && [ ! -w /proc/sys/kernel/ostype ] && command -v lsattr >/dev/null; then
    case $(lsattr -d -- "$1" "${1%/*}/" 2>/dev/null) in *--[ia]*) ;; *) return 0;; esac
  fi
  if [ -d "$1" ] && [ ! -L "$1" ]; then said=$(LC_ALL=C unlink "$1" 2>&1) || :
  else said=$(LC_ALL=C rmdir -- "$1" 2>&1) || :; fi
  case ${said##*: } in
  Read-only*) read_only "$1";;
  *'not permitted'*)
    [ "$(id -u)" = 0 ] || [ -O "$1" ] || [ ! -k "${1%/*}" ] || { echo "$1 belongs to another user; add sudo: true" >&2; exit 10; }
    flagged "$1";;
  esac
}
changeable() {
  case $(lsattr -d -- "$1" 2>/dev/null | cut -d ' ' -f 1) in *[ia]*) flagged "$1";; esac
  [ -w "$1" ] || [ "$(id -u)" != 0 ] || removable "$1"
}
writable() {
  [ ! -w "$1" ] || [ -w /proc/sys/kernel/ostype ] || return 0
  case $(LC_ALL=C rmdir -- "$1/.refloat-none" 2>&1) in *': Read-only'*) read_only "$1";; esac
  [ ! -w "$1" ] || return 0
  why="$1 cannot be written by $(id -un)"
  if [ "$(id -u)" = 0 ]; then removable "$1"; else why="$why; add sudo: true"; fi
  echo "$why" >&2; exit 10
}
space() {
  set -- $(LC_ALL=C stat -f -c '%a %S %c %d %b' -- "$1" 2>/dev/null)
  free=99999 nodes=1
  case $#$* in 5*[!0-9\ ]*) return 0;; 5*) ;; *) return 0;; esac
  [ "$5" = 0 ] || [ "${#1}" -gt 5 ] || free=$(($1 * ($2 / 512) / 2))
  [ "$3" = 0 ] || nodes=$4
}
holds_more() {
  space "$1"
  [ "$nodes" != 0 ] || { echo "no room in $1: the file system has no free inodes" >&2; exit 11; }
}
"#;

/// `is_mounted PATH` tells whether something is mounted at a path, and sets `mount_options`.
pub const MOUNTED: &str = r#"
is_mounted() {
  mount_options=
  [ -e /proc/self/mountinfo ] || return 1
  point=$(cd -P -- "$(dirname -- "$1")" && pwd) || return 1
  point=${point%/}/${1##*/}
  case $point in *[\ \\]*) point=$(printf '%s\n' "$point" | sed 's/\\/\\134/g; s/ /\\040/g');; esac
  while read -r _ _ _ _ at options _; do [ "$at" != "$point" ] || mount_options=$options; done </proc/self/mountinfo
  [ -n "$mount_options" ]
}
"#;

/// `copy` and related functions, which preserve ACLs, extended attributes and security labels.
pub const ATTRIBUTES: &str = include_str!("attributes.sh");

/// The exit code of a script that runs out of disk space.
pub const NO_ROOM: i32 = 11;

/// The exit code of a script that would write to a read-only file system, or change an immutable or append-only file.
pub const READ_ONLY: i32 = 20;

/// The exit code of a script that would write into a folder in which others could redirect that.
pub const SHARED_FOLDER: i32 = 21;

/// The exit code of a script if a user or group does not exist, or cannot be made the owner.
pub const NOBODY: i32 = 12;

/// `uid NAME` and `gid NAME` print an ID, and pass numbers through. `modeof PATH` prints four digits. `givable` fails
/// with a message if the owner or group cannot be set.
pub const FUNCTIONS: &str = r#"
uid() { case $1 in *[!0-9]*) id -u -- "$1" 2>/dev/null || { echo "no such user: $1" >&2; return 12; };; *) echo "$1";; esac; }
gid() { case $1 in *[!0-9]*) awk -F: -v g="$1" '$1 == g { print $3; f = 1 } END { exit !f }' /etc/group || { echo "no such group: $1" >&2; return 12; };; *) echo "$1";; esac; }
modeof() { printf %04d "$(stat -c %a -- "$1")"; }
# whether owner, group and mode are what is wanted; empty: any
owned() { [ -z "$owner$group$mode" ] || belongs $(stat -c '%u %g %a' -- "$1"); }
belongs() {
  [ $# = 3 ] || return 1
  [ -z "$owner" ] || [ "$1" = "$(uid "$owner")" ] || return 1
  [ -z "$group" ] || [ "$2" = "$(gid "$group")" ] || return 1
  case $mode in ''|"$3"|0"$3"|00"$3"|000"$3") ;; *) return 1;; esac
}
# whether a file of one's own can be given to them
givable() {
  if [ -n "$owner" ]; then
    u=$(uid "$owner") || return 1
    case $(id -u) in 0|"$u") ;; *) echo "$(id -un) cannot change the owner to $owner" >&2; return 1;; esac
  fi
  [ -n "$group" ] || return 0
  g=$(gid "$group") || return 1
  case "$(id -u) $(id -G) " in "0 "*|*" $g "*) ;; *) echo "$(id -un) cannot change the group to $group" >&2; return 1;; esac
}
"#;

/// A staging path, named after the unit. It is in the destination's folder, so that one rename puts the file in place.
pub(super) fn staged_path(path: &str, writer: &HostWriter<'_>) -> String {
    let folder = path.rsplit_once('/').map_or("", |(folder, _)| folder);
    format!("{folder}/.refloat-{}", &writer.key().to_string()[..16])
}
