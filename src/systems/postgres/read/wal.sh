# shellcheck shell=sh
# Prints the header and time of the last records that pg_waldump shows with these arguments. Without any, it does so
# from each of the newest segments on, until it has seen a commit or three segments with records.
dump() {
  { as_owner env TZ=UTC "$PG_BIN/pg_waldump" -p "$PG_DATA/pg_wal" "$@" 2>&1 || echo "exit $?"; } | awk '
    function time(line) { return match(line, /[0-9-]+ [0-9:.]+ UTC/) ? substr(line, RSTART, RLENGTH) : "" }
    /^rmgr: / { last["record"] = $0 }
    /^rmgr: Transaction/ { last["commit"] = $0; if (/desc: (COMMIT|ABORT)/) last["ended"] = $0 }
    match($0, /pg_waldump: (error|fatal): .*/) { error = substr($0, RSTART) }
    /^exit / { print "error=" ($2 > 1 || error == "" ? "pg_waldump ended with the code " $2 : error) }
    END { for (key in last) print key "=" substr(last[key], 1, index(last[key], "desc: ") + 5) time(last[key]) }'
}
[ $# = 0 ] || { dump "$@"; exit; }
files=$(find "$PG_DATA/pg_wal/" -maxdepth 1 -printf '%f\n' 2>&1) || { echo "$files" | tail -n 1 | tag error; exit; }
segments=$(echo "$files" | grep -xE '[0-9A-F]{24}' | sort -r) end='' seen=0
[ -n "$segments" ] || { [ -L "$PG_DATA/pg_wal" ] || echo emptied=yes; exit; }
oldest=$(echo "$segments" | sort -k 1.9 | head -n 1) && echo "oldest=$oldest"
dump -n 1 "$oldest" | sed -n 's/^record=/first=/p'
# A segment that waits for reuse has an address before that of the oldest. There may be thousands, so skip them.
addresses=$(cd "$PG_DATA/pg_wal" && [ -z "$(find -L . -maxdepth 1 -name '????????????????????????' -size -16c)" ] &&
  echo "$segments" | as_owner xargs head -qc 16 2>/dev/null | od -An -v -tx8 -w16)
segments=$(printf '%s\n' "$segments" "$addresses" | awk -v oldest="$oldest" '
  NF == 1 { name[++names] = $1 } NF == 2 { at[name[++read]] = "x" toupper($2) }
  END {
    known = read == names && at[oldest] ~ "^x" substr(oldest, 9, 8) "...00000$"
    for (n = 1; n <= names; n++) if (!known || at[name[n]] >= at[oldest]) print name[n]
  }')
for segment in $segments; do
  [ "${end%????????????????}" = "${segment%????????????????}" ] || { [ $seen = 0 ] || break; end=$segment; }
  found=$(dump "$segment" "$end") && printf 'scan=%s\n%s\n' "$segment" "$found"
  case $found in *commit=*) break ;; *record=*) seen=$((seen + 1)) && [ $seen = 3 ] && break ;; esac
done
grep -s '^[0-9]' "$PG_DATA/pg_wal/${end%????????????????}.history" | cut -f 1,2 | tag fork
