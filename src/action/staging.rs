//! Shell texts of the actions that stage a file beside its destination, and then rename it into place.

/// Where it is, and where the staged copy lies. Whoever writes through a link means what it leads to: that is replaced.
pub const PLACE: &str = r#"
path=$1 staged=$2 digest=$3 owner=$4 group=$5 mode=$6 follow=$7 backup=$8
if [ "$follow" = follow ] && [ -n "$digest" ] && [ -L "$path" ]; then
  to=$(readlink -f -- "$path") || { echo "$path is a broken link" >&2; exit 4; }
  path=$to
  staged=$(dirname -- "$path")/${staged##*/}
fi
"#;

/// What the scripts that read or write the file know. A symbolic link or a folder that others can write would let somebody
/// else decide what is written where. `found` has a line with owner, group and mode for the folder, and one for the file
/// if that exists. A program starts faster with `LC_ALL=C`.
pub const COMMON: &str = r#"
case $path in /?*/*[!/]) dir=${path%/*};; *) dir=$(dirname -- "$path");; esac
[ -d "$dir" ] || { echo "$dir is not a folder" >&2; exit 3; }
found=; [ ! -f "$path" ] || found=$path
found=$(LC_ALL=C stat -c '%u %g %a' -- "$dir" ${found:+"$found"}) || :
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
  holds "$path" "$digest" && belongs ${found#*[!0-9 ]}
}
"#;

/// `back_up` copies the file to its backup, whole or not at all. The first backup of a run stays: it has what was there before
/// the run. It is no link, which would change with whatever else is one.
pub const BACKUP: &str = r#"
back_up() {
  [ -n "$backup" ] && [ -f "$path" ] || return 0
  [ ! -f "$backup" ] || [ -L "$backup" ] || return 0
  rm -f -- "$backup" "$backup.new"
  copy "$path" "$backup.new" -L || { rm -f -- "$backup.new"; exit 1; }
  mv -- "$backup.new" "$backup"
}
"#;

/// Gives the staged copy its owner, mode and attributes, and writes it to disk. The arguments are owner, group and mode of the
/// copy, then those of the file that it replaces, which are kept where none are written. Attributes come last, since writing
/// and `chown` drop capabilities. The copy is never open to more users than it ends up: another mode is first put on an empty
/// file.
pub const SETTLE: &str = r#"
u=${4-$1} g=${5-$2}
[ -z "$owner" ] || u=$(uid "$owner")
[ -z "$group" ] || g=$(gid "$group")
[ "$u" = "$1" ] || chown "$u" -- "$staged"
[ "$g" = "$2" ] || chgrp "$g" -- "$staged"
if [ $# = 3 ]; then
  chmod "${mode:-${new_mode:-0644}}" -- "$staged"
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
