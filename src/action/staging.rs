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
  *[2367]) echo "others can write to $dir; add follow: true to allow it" >&2; exit 5;;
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

/// The note about a file that is replaced, if `linked` has said on `stderr` that it has other names.
pub fn links_note(path: &str, stderr: &[u8]) -> Option<String> {
    let is_linked = stderr.split(|byte| *byte == b'\n').any(|line| line == b"has hard links");
    is_linked
        .then(|| format!("the other hard links of {path} keep the old content, and an undo does not join them again"))
}

/// `back_up` atomically copies the file to its backup. The first backup of a run stays, since it has the content from
/// before the run. It is not a hard link, which would change along with the file's other links.
pub const BACKUP: &str = r#"
back_up() {
  [ -n "$backup" ] && [ -f "$path" ] || return 0
  [ ! -f "$backup" ] || [ -L "$backup" ] || return 0
  rm -f -- "$backup" "$backup.new"
  copy "$path" "$backup.new" -L || { rm -f -- "$backup.new"; exit 1; }
  mv -- "$backup.new" "$backup"
}
"#;

/// Sets the owner, mode and attributes of the staged copy, and syncs it. The arguments are the owner, group and mode of
/// the copy, then those of the replaced file, which are the defaults. Attributes come last, since writing and `chown`
/// drop capabilities. A changed mode is first applied to an empty file, so that the copy is never open to more users
/// than in the end.
pub const SETTLE: &str = r#"
u=${4-$1} g=${5-$2}
[ -z "$owner" ] || u=$(uid "$owner")
[ -z "$group" ] || g=$(gid "$group")
[ "$u" = "$1" ] || chown "$u" -- "$staged"
[ "$g" = "$2" ] || chgrp "$g" -- "$staged"
if [ $# = 3 ]; then
  LC_ALL=C chmod "${mode:-${new_mode:-0644}}" -- "$staged"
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
