# shellcheck shell=sh disable=SC2154,SC2016
# What `permissions` does on a host. Its arguments are `look`, `go` or `undo`, the path, `recursive`, the owner, the group,
# the mode of files and that of folders. An entry is a line `UID GID MODE TYPE PATH`; those that differ are what is kept.
# An undo walks the tree anew, so that it follows no link that has taken the place of a folder.
verb=$1 path=$2 recursive=$3 owner=$4 group=$5 file_mode=$6 directory_mode=$7
LC_ALL=C; export LC_ALL
[ ! -L "$path" ] || { echo "$path is a symbolic link; name what it leads to" >&2; exit 3; }
[ -e "$path" ] || { echo "$path does not exist" >&2; exit 4; }
[ -z "$recursive" ] || bounded "$path"
givable || exit 12
u=; [ -z "$owner" ] || u=$(uid "$owner")
g=; [ -z "$group" ] || g=$(gid "$group")

# A name with a line break would be two lines, so it is an error, like a folder that cannot be read. What a step has set aside
# stays private.
entries() {
  if [ -n "$recursive" ]; then set -- -xdev; else set -- -maxdepth 0; fi
  find "$path" "$@" -name '.refloat-*.removed' -prune -o -name '*
*' -prune -exec printf '! has a name with a line break in it\n' ';' -o -exec stat -c '%u %g %a %A %n' {} + ||
    echo "! cannot be read as a whole by $(id -un)"
}
# judge PROGRAM [FILE...]: awk with the parts of each entry in `type` and `name`, and what is wanted in `want`
judge() {
  program=$1; shift
  top=$path me=$(id -u) awk -v u="$u" -v g="$g" -v f="$file_mode" -v d="$directory_mode" '
    function fail(why) { print why | "cat >&2"; exit 5 }
    # as stat prints them; to some awks a number with a leading zero is octal
    BEGIN { while (f ~ /^0./) f = substr(f, 2); while (d ~ /^0./) d = substr(d, 2) }
    $1 == "!" { fail(ENVIRON["top"] substr($0, 2)) }
    { type = substr($4, 1, 1); name = $0; sub(/^[^ ]* [^ ]* [^ ]* [^ ]* /, "", name)
      mode = type == "d" ? d : type == "l" ? "" : f
      want[1] = u == "" ? $1 : u; want[2] = g == "" ? $2 : g; want[3] = mode == "" ? $3 : mode }
    '"$program" "$@"
}
# chown drops setuid and setgid, and an undo must not give them to a file that another user could write meanwhile
differing() {
  entries | judge '
    want[1] == $1 && want[2] == $2 && want[3] == $3 { next }
    ENVIRON["me"] + 0 != 0 && ENVIRON["me"] != $1 { fail(name " belongs to another user; add sudo: true") }
    type != "d" && $3 >= 2000 && (want[1] != $1 || want[2] != $2) {
      fail(name " is setuid or setgid, which a new owner or group would drop; change it with a run step") }
    { print }'
}
# chown drops the capabilities of a file too, and no undo would bring them back
with_capabilities() {
  if command -v getfattr >/dev/null; then
    getfattr ${recursive:+-R -P} -h --absolute-names -m '^security\.capability$' -- "$path" | sed -n 's/^# file: //p'
  else getcap ${recursive:+-r} "$path" | sed 's/ [= ]*cap_.*//'; fi 2>/dev/null
}
keeps_capabilities() {
  [ -n "$u$g" ] || return 0
  with_capabilities | while read -r name; do
    has=$(stat -c %u:%g -- "$name") || continue
    [ "$has" != "${u:-${has%:*}}:${g:-${has#*:}}" ] || continue
    echo "$name has capabilities, which a new owner or group would drop; change it with a run step" >&2; exit 5
  done
}
# Carries out the lines `PROGRAM ARGUMENT PATH` of a file. Five digits make chmod set the group bit of a folder too.
carry_out() {
  cut -d ' ' -f 1,2 <"$1" | sort -ru | while read -r program argument; do
    if [ "$program" = chown ]; then options=-h; else options=; fi
    # shellcheck disable=SC2086 # none or one
    sed -n "s/^$program $argument //p" <"$1" | tr '\n' '\0' | xargs -0 "$program" $options -- "$argument" || exit 1
  done
}
ORDERS='function order(to) {
  if (to[1] != $1 || to[2] != $2) print "chown " to[1] ":" to[2] " " name
  if (to[3] != $3) printf "chmod %05d %s\n", to[3], name }'

[ "$verb" = undo ] || keeps_capabilities || exit
if [ "$verb" = look ]; then
  count=$({ differing || echo '!'; } | awk '$0 == "!" { exit 5 } END { print NR }') || exit
  [ "$count" = 0 ] || changeable "$path"
  echo "$count"
  exit
fi
todo=$refloat_kept.todo
trap 'rm -f -- "$todo" "$refloat_kept.new"' EXIT
if [ "$verb" = go ]; then
  differing >"$refloat_kept.new"
  if [ ! -s "$refloat_kept.new" ]; then echo same; exit 0; fi
  mv -- "$refloat_kept.new" "$refloat_kept"
  judge "$ORDERS { order(want) }" "$refloat_kept" >"$todo"
else
  entries | judge "$ORDERS"'
    NR == FNR { was[type name] = $1 " " $2 " " $3; made[type name] = want[1] " " want[2] " " want[3]; next }
    (type name) in was {
      split(was[type name], old); split(made[type name], new)
      for (n = 1; n <= 3; n++) {
        if (old[n] == new[n]) old[n] = $n
        else if ($n != old[n] && $n != new[n]) fail(name " has been modified since")
      }
      order(old) }' "$refloat_kept" - >"$todo"
  if [ ! -s "$todo" ]; then echo same; exit 0; fi
fi
carry_out "$todo"
echo changed
