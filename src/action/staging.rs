//! Shell scripts for the actions that stage a file beside its destination, and then rename it into place.

/// Reads the arguments. With `follow`, it resolves a link, so that the link's target is replaced.
pub const PLACE: &str = r#"
path=$1 staged=$2 digest=$3 owner=$4 group=$5 mode=$6 follow=$7 backup=$8
if [ "$follow" = follow ] && [ -n "$digest" ] && [ -L "$path" ]; then
  to=$(readlink -f -- "$path") || { echo "$path is a broken link" >&2; exit 4; }
  path=$to
  staged=$(dirname -- "$path")/${staged##*/}
fi
"#;

/// Checks and functions for the scripts that read or write the file. A symbolic link, or a folder that others can
/// write, would let another user redirect the write. `found` has a line with the folder's links, owner, group and mode,
/// and another for the file if it exists. Programs start faster with `LC_ALL=C`.
pub const COMMON: &str = r#"
case $path in /?*/*[!/]) dir=${path%/*};; *) dir=$(dirname -- "$path");; esac
[ -d "$dir" ] || { echo "$dir is not a folder" >&2; exit 3; }
found=; [ ! -f "$path" ] || found=$path
found=$(LC_ALL=C stat -c '%h %u %g %a' -- "$dir" ${found:+"$found"}) || :
if [ "$follow" != follow ]; then
  [ ! -L "$path" ] || { echo "$path is a symbolic link; add follow: true to write through it" >&2; exit 4; }
  case ${found%%[!0-9 ]*} in
  *[2367]) echo "others can write to $dir; add follow: true to allow it" >&2; exit 21;;
  esac
fi
[ ! -d "$path" ] || { echo "$path is a folder" >&2; exit 6; }
sum() { s=$(sha256sum <"$1"); echo "${s%% *}"; }
holds() { s=$(LC_ALL=C sha256sum <"$1") && [ "${s%% *}" = "$2" ]; }
same() {
  case $found in *[!0-9\ ]*) ;; *) return 1;; esac
  holds "$path" "$digest" && belongs ${found#*[!0-9 ]* }
}
linked() { case $found in *[!0-9\ ]1\ *) ;; *[!0-9\ ]*) echo "has hard links" >&2;; esac; }
"#;

/// The note about a file that is replaced or deleted, from what `linked` and `back_up` have said on `stderr`.
pub fn replacement_note(path: &str, stderr: &[u8]) -> Option<String> {
    let note = |line: &str| {
        if line == "has hard links" {
            return Some(format!(
                "the other hard links of {path} keep the old content, and an undo does not join them again"
            ));
        }
        line.strip_prefix("backup ").map(|backup| format!("the backup of {path} is {backup}"))
    };
    let notes: Vec<String> = String::from_utf8_lossy(stderr).lines().filter_map(note).collect();
    (!notes.is_empty()).then(|| notes.join("; "))
}

/// `backups` sets the folder of this user's backups. It is not beside the file, where an `include *` would load them.
/// `back_up` atomically copies the file there, below the name of the host, since hosts may share a home. The first backup
/// of a run stays, since it has the content from before the run. It is not a hard link, which would change along with the
/// file's other links.
pub const BACKUP: &str = r#"
backups() {
  if [ "${HOME:-/}" != / ] && [ -d "$HOME" ] && [ -w "$HOME" ]; then backups=$HOME/.refloat-backups
  else backups=/var/tmp/.refloat-backups-$(id -u); fi
}
back_up() {
  [ -n "$backup" ] && [ -f "$path" ] || return 0
  backups
  (umask 077; mkdir -p -- "$backups")
  [ -O "$backups" ] && [ ! -L "$backups" ] || { echo "$backups is a link, or belongs to another user" >&2; exit 1; }
  saved=$backups/$(uname -n)$(cd -P -- "$dir" && pwd)/${backup##*/}
  if [ ! -f "$saved" ]; then
    (umask 077; mkdir -p -- "${saved%/*}")
    rm -f -- "$saved.new"
    copy "$path" "$saved.new" -L || { rm -f -- "$saved.new"; exit 1; }
    mv -- "$saved.new" "$saved"
    sync -- "$saved" "${saved%/*}" 2>/dev/null || sync
  fi
  echo "backup $saved" >&2
}
"#;

/// Puts new content at `$path`. A rename is atomic, so it is the rule. The file is written in place if it is a mount
/// point, or if the host could not give a new file the access list that the old one may have. Such a host still renames
/// a program, which may be running, and a file that has other names or is not writable, if no list can matter.
///
/// `replaceable` exits if neither way can work, and only reads. `overwrite FROM MODE` also takes the owner of FROM, and
/// sets both before the content arrives, which may be a secret. It truncates last, so no reader finds an empty file.
pub const REPLACE: &str = r#"
in_place() {
  [ -f "$path" ] && [ ! -L "$path" ] || return 1
  ! is_mounted "$path" || return 0
  is_blind && [ -w "$path" ] && [ "$(stat -c %h -- "$path")" = 1 ] || return 1
  [ ! -x "$path" ] || favours_group "$path"
}
replaceable() {
  [ -e "$path" ] || return 0
  if is_mounted "$path"; then
    [ -n "$digest" ] && [ -f "$path" ] || { echo "$path is a mount point; unmount it first" >&2; exit 20; }
    case $mount_options in ro*) read_only "$path";; esac
    changeable "$path"
    [ -w "$path" ] || { echo "$path is a mount point, and cannot be written by $(id -un); add sudo: true" >&2; exit 10; }
    return 0
  fi
  removable "$path"
  [ -z "$digest" ] || ! is_blind || in_place || no_unseen_list "$path"
}
set_mode() { [ "$(modeof "$path")" = "$1" ] || chmod "$1" -- "$path"; }
overwrite() {
  whose=$(stat -c %u:%g -- "$1") bits=${2:-$(modeof "$path")}
  size=$(stat -c %s -- "$1")
  {
    [ "$(stat -c %u:%g -- "$path")" = "$whose" ] || chown "$whose" -- "$path"
    # its owner must be able to open it again, to truncate it
    set_mode "$(printf %04o "$((0$bits | 0200))")"
    if ! { cat -- "$1" >&3 && dd if=/dev/null of="$path" bs=1 seek="$size" 2>/dev/null; }; then
      [ ! -f "$refloat_kept/was" ] || cat -- "$refloat_kept/was" >"$path" || :
      echo "$path could not be written in place; its disk may be full" >&2; exit 1
    fi
  } 3<>"$path"
  set_mode "$bits"
  sync -- "$path" 2>/dev/null || sync
}
put_in_place() {
  if in_place; then overwrite "$staged" "$mode"; rm -f -- "$staged"
  else LC_ALL=C mv -f -- "$staged" "$path"; fi
}
"#;

/// Sets the owner, mode and attributes of the staged copy, and syncs it. The arguments are the owner, group and mode of
/// the copy, then those of the replaced file, which are the defaults. Attributes come last, since writing and `chown`
/// drop capabilities. A changed mode is first applied to an empty file, so that the copy is never open to more users
/// than in the end. A copy that will be written in place stays private.
pub const SETTLE: &str = r#"
u=${4-$1} g=${5-$2}
[ -z "$owner" ] || u=$(uid "$owner")
[ -z "$group" ] || g=$(gid "$group")
[ "$u" = "$1" ] || chown "$u" -- "$staged"
[ "$g" = "$2" ] || chgrp "$g" -- "$staged"
if [ $# = 3 ]; then
  LC_ALL=C chmod "${mode:-$new_mode}" -- "$staged"
elif in_place; then :
elif [ -z "$mode" ] || [ "${mode#0}" = "$6" ]; then
  copy_attributes "$path" "$staged"
else
  : >"$staged.mode"
  copy_attributes "$path" "$staged.mode"
  chmod "$mode" -- "$staged.mode"
  copy_attributes "$staged.mode" "$staged"
  rm -f -- "$staged.mode"
fi
[ $# = 3 ] || relabel "$(label "$path")" "$staged" "$path"
LC_ALL=C sync -- "$staged" 2>/dev/null || sync
"#;
