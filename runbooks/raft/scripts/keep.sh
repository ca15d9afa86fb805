# shellcheck shell=sh
# Copies the data folder $1 to the new folder $2, with HOLDS as the note on what it holds. Finished snapshots never
# change, so they are linked. What earlier runs have set aside is left out. A server that runs is paused meanwhile.
umask 077
part=$2.part
cd "$1" || exit
reflink=$(cp --help 2>&1 | sed -n '/--reflink/ { s/.*/--reflink=auto/p; q; }')
# a user other than root may not give files away
own_like() { chown "$(stat -Lc %u:%g "$1")" "$2" 2>/dev/null || :; }

keep() { # FOLDER
  for file in "$1"/* "$1"/.[!.]*; do
    [ -e "$file" ] || continue
    case ${file#./} in
      raft | raft/snapshots) mkdir -m "$(stat -Lc %a "$file")" "$part/$file" && own_like "$file" "$part/$file"; keep "$file" ;;
      raft/snapshots/*.tmp) ;;
      raft/snapshots/*)
        { [ -f "$file/meta.json" ] && cp -al "$file" "$part/$1" 2>/dev/null; } ||
          { rm -rf "${part:?}/$file" && cp -a ${reflink:+"$reflink"} "$file" "$part/$1"; } || exit
        ;;
      refloat.* | .refloat* | lost+found | *.fenced-* | *.failed-* | *.old-* | *.useless-* | *.replaced-* | *.undone-*) ;;
      *) cp -aH ${reflink:+"$reflink"} "$file" "$part/$1" ;;
    esac
  done
}

# in a pod, refloat has its own records in that folder
# shellcheck disable=SC2012 # the targets of the links
users=$(ls -l /proc/[0-9]*/fd 2>/dev/null | DATA=" -> $(pwd -P)/" awk -F / '
  /^.proc/ { pid = $3 } index($0, ENVIRON["DATA"]) && !index($0, ENVIRON["DATA"] ".refloat") && !seen[pid]++ { print pid }')
signal() { for pid in $users; do kill "-$1" "$pid" || [ ! -e "/proc/$pid" ]; done; }
trap 'signal CONT; rm -rf "$part"' EXIT
trap 'exit 1' HUP INT TERM

rm -rf "$part"
mkdir "$part"
signal STOP
keep .
signal CONT
rm -f "$part/refloat-copy.json"
printf '%s\n' "$HOLDS" >"$part/refloat-copy.json"
own_like . "$part"
find "$part" \( -type f -o -type d \) -exec sync {} +
mv "$part" "$2"
sync "$(dirname "$2")"
