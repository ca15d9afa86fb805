//! The shell scripts of `copy`.

/// The exit code of a script whose file is gone. The script has changed nothing.
pub(super) const GONE: i32 = 7;

/// `checksum KIND PATH`. OpenSSL uses the processor's instructions for SHA-256, and most builds of coreutils do not.
pub(super) const CHECKSUM: &str = r#"
checksum() {
  if [ "$1" = crc ]; then s=$(cksum <"$2") || return
  else s=$(openssl dgst -sha256 -r <"$2" 2>/dev/null) || s=$(sha256sum <"$2") || return; fi
  echo "${s%% *}"
}
fastest() { if command -v cksum >/dev/null; then echo crc; else echo sha256; fi; }
"#;

/// Prints the host's fastest checksum algorithm, then the file's size, mode, inode, timestamps and group. A `+` follows if
/// it has an access list, since the bits of its group are then only a mask. Says on stderr if the
/// file takes less than half of its size.
pub(super) const SOURCE: &str = r#"
no() { echo "$1" >&2; exit 1; }
near=$1
until [ -e "$near" ] || [ "$near" = . ]; do near=$(dirname -- "$near"); done
if [ "$near" != "$1" ] && { [ ! -d "$near" ] || [ -x "$near" ]; }; then no "$1 does not exist"; fi
[ -r "$1" ] || no "$1 cannot be read by $(id -un); add from_sudo: true"
[ ! -d "$1" ] || no "$1 is a folder; pack it with tar first"
[ -f "$1" ] || no "$1 is not a regular file"
stamp=$(stat -Lc '%s %a %i %y %z %G' -- "$1")
case $(ls -Lld -- "$1") in ??????????+*) stamp="$stamp +";; esac
echo "$(fastest) $stamp"
if [ "${stamp%% *}" -gt 1048576 ] && [ "$(($(stat -Lc '%b * %B' -- "$1") * 2))" -lt "${stamp%% *}" ]; then echo holes >&2; fi
"#;

pub(super) const SUM: &str = r#"
[ -e "$2" ] || { echo "$2 has gone" >&2; exit 7; }
checksum "$1" "$2"
"#;

pub(super) const SEND: &str = r#"cat <"$1""#;

/// The prelude of the receiver's scripts. `sweep` removes files that earlier attempts staged, such as before a power
/// loss. It truncates them first, since a writer with a dead connection may still hold one open.
pub(super) const RECEIVER: &str = r#"
keeps=$9
shift 9
sweep() {
  for left in "${staged%-*}"-*; do
    if [ -f "$left" ] && [ ! -L "$left" ] && [ -O "$left" ] && [ "$(stat -c %h -- "$left")" = 1 ]; then true >"$left" || :; fi 2>/dev/null
    rm -f -- "$left" 2>/dev/null || :
  done
}
present() { [ -f "$staged" ] || { echo "the staged copy is missing" >&2; exit 7; }; }
"#;

/// Prints the host's fastest checksum algorithm, the destination's size and whether its owner and mode are right, then
/// its resolved path.
pub(super) const TARGET: &str = r#"
if [ -f "$path" ]; then
  size=$(stat -c %s -- "$path")
  if [ ! -r "$path" ]; then right=unreadable; elif owned "$path"; then right=right; else right=wrong; fi
elif [ -e "$path" ]; then echo "$path is not a regular file" >&2; exit 6
else size=- right=wrong; fi
echo "$(fastest) $size $right"
case $path in /*) echo "$path";; *) echo "${PWD%/}/$path";; esac
"#;

/// Fails unless there is room for a copy of `$1` bytes and for keeping the replaced file. On the file system of the
/// records, keeping needs only a hard link.
pub(super) const ROOM: &str = r#"
fits() {
  free=$(df -Pk -- "$1" 2>/dev/null | tail -n 1 | { read -r _ _ _ free _; echo "$free"; }) || free=
  case $free in ''|*[!0-9]*) return 0;; esac
  [ "$((free + $3 / 1024))" -gt "$(($2 / 1024 + 4))" ] && return
  echo "no room in $1: $(amount "$(($2 / 1024))") are needed$4, and $(amount "$free") are free$5" >&2; exit 11
}
amount() { if [ "$1" -lt 10240 ]; then echo "$1 KiB"; else echo "$(($1 / 1024)) MiB"; fi; }
writable "$dir"
replaceable
givable || exit 12
holds_more "$dir"
swept=0
for left in "${staged%-*}"-*; do [ ! -f "$left" ] || swept=$((swept + $(stat -c %s -- "$left"))); done
fits "$dir" "$1" "$swept" '' ''
if [ -f "$path" ]; then
  keepable "$path"
  if [ -n "$backup" ]; then
    backups
    needed=$(stat -c %s -- "$path")
    [ "$(stat -Lc %d -- "${backups%/*}")" != "$(stat -Lc %d -- "$dir")" ] || needed=$((needed + $1 - swept))
    fits "${backups%/*}" "$needed" 0 " with the backup" "; make room, or remove backup: true"
  fi
  records=${refloat_kept:-$_root}
  until [ -d "${records:-/}" ]; do records=${records%/*}; done
  if [ -n "$keeps" ] && { in_place || [ "$(stat -c %d -- "${records:-/}")" != "$(stat -c %d -- "$path")" ]; }; then
    fits "${records:-/}" "$(stat -c %s -- "$path")" 0 " to keep the old file" "; make room, or set undo: none"
  fi
fi
"#;

/// Creates an empty file that only its owner can read. `chmod` is needed because a folder's default ACL overrides the
/// umask.
pub(super) const CREATE: &str = r#"
(umask 077; set -C; : >"$staged")
chmod 600 -- "$staged" 2>/dev/null || :
"#;

/// Precedes the filling of the staged file. Syncs it in the background to shorten the final sync, and removes it on
/// failure.
pub(super) const FILLING: &str = r#"
present
helpers=
trap 'rc=$?; { kill -KILL $helpers && wait $helpers; } 2>/dev/null || :; [ "$rc" = 0 ] || rm -f -- "$staged"; exit "$rc"' EXIT
trap 'exit 1' HUP INT TERM PIPE
while sleep 1 && [ -f "$staged" ] && sync -d -- "$staged"; do :; done >/dev/null 2>&1 & helpers=$!
"#;

/// Reads exactly `$1` bytes instead of waiting for EOF: the channel stays open until the script's output is read.
pub(super) const RECEIVE: &str = r#"
if dd iflag=fullblock,count_bytes count=0 </dev/null >/dev/null 2>&1; then
  said=$(dd iflag=fullblock,count_bytes bs=262144 count="$1" 2>&1 >"$staged") || { echo "$said" | head -n 1 >&2; exit 1; }
else head -c "$1" >"$staged"; fi
[ "$(stat -c %s -- "$staged")" = "$1" ] || { echo "the copy is incomplete" >&2; exit 1; }
"#;

/// Copies the local file `$1`, and prints the progress.
pub(super) const DUPLICATE: &str = r#"
while sleep 1 && stat -c %s -- "$staged"; do :; done 2>/dev/null & helpers="$helpers $!"
cat <"$1" >"$staged"
"#;

/// Prepares the arguments for setting the staged file's owner and mode; `$1` is the mode of a new file, and `$2` the
/// group of the source. If the copy gets another group that the step does not name, the mode is `$3`.
pub(super) const SEAL: &str = r#"
present
new_mode=$1
[ "$1" = "$3" ] || [ -n "$group" ] || [ "$(stat -c %G -- "$staged")" = "$2" ] || new_mode=$3
set -- $(stat -c '%u %g %a' -- "$staged"; [ ! -f "$path" ] || stat -c '%u %g %a' -- "$path")
"#;

pub(super) const STAMP: &str = r#"stat -c '%s %i %y' -- "$staged""#;

/// `$1` is the stamp of the staged file, or `same`; `$2` its size, `$3` and `$4` its checksum. The replaced file may be
/// large, so it is kept as a hard link if possible. A process that holds it open can still write to it, which `stamp`
/// detects.
pub(super) const COMMIT: &str = r#"
if [ "$1" = same ]; then
  sweep
  if [ -d "$refloat_kept" ]; then echo "changed $2"; else echo "same $2"; fi
  exit 0
fi
present
[ "$(stat -c '%s %i %y' -- "$staged")" = "$1" ] || { echo "the staged copy was modified" >&2; exit 7; }
if [ -n "$keeps" ] && [ ! -d "$refloat_kept" ]; then
  rm -rf -- "$refloat_kept.new"
  trap 'rm -rf -- "$refloat_kept.new"' EXIT
  (umask 077; mkdir -- "$refloat_kept.new")
  if [ -f "$path" ]; then
    not_widened "$path" "$dir"
    { ! in_place && ln -- "$path" "$refloat_kept.new/was" 2>/dev/null; } || copy "$path" "$refloat_kept.new/was" -L
    stat -c '%s %y' -- "$refloat_kept.new/was" >"$refloat_kept.new/stamp"
    label "$path" >"$refloat_kept.new/label"
  fi
  echo "$3 $4" >"$refloat_kept.new/written"
  mv -- "$refloat_kept.new" "$refloat_kept"
fi
back_up
new=; [ -e "$path" ] || new=1
linked
put_in_place
[ -z "$new" ] || policy_label "$path"
sync -- "$dir" 2>/dev/null || sync
echo "changed $2"
"#;

pub(super) const UNSTAGE: &str = "sweep";

/// Restores the kept file, with one rename where that is possible. Fails if the destination has neither the written nor the old content.
pub(super) const UNDO: &str = r#"
was=$refloat_kept/was
read -r kind written <"$refloat_kept/written"
alike() { [ "$(stat -c "$1" -- "$2")" = "$(stat -c "$1" -- "$was")" ]; }
if [ ! -e "$path" ]; then
  [ -f "$was" ] || { echo same; exit 0; }
elif [ -f "$was" ] && { [ "$path" -ef "$was" ] || { alike %s "$path" && [ "$(checksum sha256 "$path")" = "$(checksum sha256 "$was")" ]; }; }; then
  if alike %u:%g:%a "$path"; then echo same; exit 0; fi
elif [ "$(checksum "$kind" "$path")" != "$written" ]; then
  echo "$path has been modified since" >&2; exit 8
fi
if [ ! -f "$was" ]; then rm -f -- "$path"; echo changed; exit 0; fi
if in_place; then overwrite "$was" "$(modeof "$was")"; echo changed; exit 0; fi
umask 077
sweep
trap 'rm -f -- "$staged"' EXIT
ln -- "$was" "$staged" 2>/dev/null || copy "$was" "$staged"
read -r wanted <"$refloat_kept/label" || wanted=
relabel "$wanted" "$staged" "$path"
alike %u:%g:%a "$staged" || { echo "cannot restore owner and mode" >&2; exit 9; }
sync -- "$staged" 2>/dev/null || sync
mv -f -- "$staged" "$path"
sync -- "$dir" 2>/dev/null || sync
if [ -f "$refloat_kept/stamp" ] && [ "$(stat -c '%s %y' -- "$was")" != "$(cat -- "$refloat_kept/stamp")" ]; then
  echo "written to" >&2
fi
echo changed
"#;

/// The end of the stderr of [`UNDO`] if the restored file was modified while it was kept.
pub(super) const WRITTEN_TO: &[u8] = b"written to\n";
