# shellcheck shell=sh
# What a member has on its disk, as one JSON object. It only reads, also while etcd runs.
# Arguments: the data folder, and the folder of the WAL if that lies elsewhere.
#   state            ok, blank (no data, or only that of a first start), fenced or damaged
#   cluster, member  their IDs; `members` is the newest configuration
#   term, index      of the last entry of the WAL, or null if that cannot be read; `commit` is known to be committed
#   mark             the index and the first bytes of an early entry, which tell two histories with one cluster ID apart
#   tail             the file, offset, checksum and term that offline.sh needs to add a record
#   db               whether the database has data and looks intact; `started`: whether etcd has ever run on it
set +e
LC_ALL=C
export LC_ALL
member=$1/member wal=${2:-$1/member/wal} db=$1/member/snap/db

# BoltDB needs one of its two meta pages; where the second is depends on the size of a page
case $(for at in 16 4112 16400 65552; do od -A n -t x4 -j $at -N 4 "$db" 2>/dev/null; done) in
  *ed0cdaed*) if grep -q clusterVersion "$db"; then base=used; else base=new; fi ;;
  *) if [ -s "$db" ]; then base=damaged; else base=new; fi ;;
esac
kilobytes() { du -skc "$@" 2>/dev/null | awk '{ n = $1 } END { print n + 0 }'; }
folder=$1
while [ ! -d "$folder" ]; do folder=$(dirname "$folder"); done
free=$(df -Pk "$folder" | awk 'NR == 2 { print $4 }')
[ "$(df -Pi "$folder" 2>/dev/null | awk 'NR == 2 && $2 > 0 && $4 < 10')" = '' ] || free=0

snapshot=
for file in "$member"/snap/*.snap; do [ ! -f "$file" ] || snapshot=$file; done
{
  [ ! -f "$member" ] || echo fenced
  if [ -n "$snapshot" ]; then
    echo "snapshot ${snapshot##*-}"
    tr -cd ' -~' <"$snapshot" | tr -d '\134' | tr '}' '\n' |
      sed -n 's|.*"Path":"/0/members/\([0-9a-f]*\)/[A-Za-z]*ttributes".*"Value":"|member \1 |p'
  fi
  for file in "$wal"/*-*.wal; do [ ! -f "$file" ] || echo "wal ${file##*/}"; done
} | WAL=$wal awk -v base="$base" -v little="$(printf '\001\000' | od -A n -t u2)" -v free="$free" \
  -v size="$(kilobytes "$member" "$wal")" -v db_size="$(kilobytes "$db")" '
function number(hex,   i, n) {
  for (i = 1; i <= length(hex); i++) n = n * 16 + index(digits, substr(hex, i, 1)) - 1
  return n + 0
}
# The eight bytes at an offset, in hex; "" after the end. It reads forwards, and jumps over large entries.
function word(at) {
  if (od == "" || at > next_at + 262144) {
    if (od != "") close(od)
    od = "od -A n -v -t x8 -j " sprintf("%.0f", at) " \"$WAL/" file "\" 2>/dev/null"; next_at = at; line = ""
  }
  while (at >= next_at) {
    if ((od | getline line) <= 0) return ""
    line_at = next_at; next_at += 8 * int(length(line) / 17)
  }
  return substr(line, (at - line_at) / 8 * 17 + 2, 16)
}
function byte(   i) {
  i = at % 8
  if (at - i != held_at) { held = word(held_at = at - i); if (held == "") ended = 1 }
  at++
  return value[substr(held, little == 1 ? 15 - 2 * i : 1 + 2 * i, 2)] + 0
}
function varint(   n, unit, b) {
  for (unit = 1; (b = byte()) >= 128; unit *= 128) n += (b - 128) * unit
  return n + b * unit
}
# A number of 64 bits is too large for awk, so an ID is kept in hex.
function id(   b, n, unit, hex) {
  unit = 1
  do {
    b = byte(); n += b % 128 * unit; unit *= 128
    for (; unit >= 16; unit /= 16) { hex = substr(digits, n % 16 + 1, 1) hex; n = int(n / 16) }
  } while (b >= 128)
  hex = sprintf("%x", n) hex; sub(/^0+/, "", hex)
  return hex
}
function field(tag) { if (byte() != tag) bad = 1 }
function found(text, pattern, skip) { return match(text, pattern) ? substr(text, RSTART + skip, RLENGTH - skip) : "" }
function describe(who, text) {
  if (text ~ /"peerURLs"/) {
    urls[who] = found(text, "\"peerURLs\":[[][^\"]*(\"[^\"]*\",?)*", 12); learner[who] = text ~ /"isLearner":true/
  }
  if (text ~ /"name"/) name[who] = found(text, "\"name\":\"[^\"]*", 8)
}
# Reads the record at `at`, and returns whether it is whole.
function record(   i, n, pad, stop, type, sum, kind, t, x, text, how, who) {
  n = 0
  for (i = 0; i < 7; i++) n += byte() * 256 ^ i
  pad = byte()
  if (ended || n + pad == 0) return 0
  if ((pad != 0 && (pad < 129 || pad > 135)) || n > 2 ^ 31 || (n + pad % 128) % 8) { bad = 1; return 0 }
  stop = at + n; pad %= 128
  if ((i = byte()) == 0) return 0 # power was lost before the rest was written
  if (i != 8) bad = 1
  type = varint(); field(16); sum = varint()
  if (at < stop) { field(26); varint() }
  if (type == 1) { field(8); self = id(); field(16); cluster = id() }
  else if (type == 2) {
    field(8); kind = varint(); field(16); t = varint(); field(24); x = varint()
    if (at < stop) { field(34); varint() }
    if (kind == 1) {
      field(8); id(); field(16); how = varint(); field(24); who = id()
      if (at < stop) { field(34); varint() }
      while (at < stop && !ended) text = text sprintf("%c", byte())
    } else if (mark == "") for (i = 0; i < 16 && at < stop; i++) text = text sprintf("%02x", byte())
  } else if (type == 3) { field(8); t = varint(); field(16); id(); field(24); x = varint() }
  else if (type == 5) { field(8); x = varint(); field(16); t = varint() }
  else if (type != 4) bad = 1
  at = stop + pad - 8; i = word(at); at += 8
  if (ended || i == "" || ((type == 2 || bad) && i ~ /^0+$/ && word(at) ~ /^0*$/)) return bad = 0 # torn, too
  if (bad) return 0
  if (type == 2) {
    while (changes && change_at[changes] >= x) changes-- # a new leader has replaced these entries
    if (x <= mark_at) mark = mark_at = ""
    if (kind == 1 && x > snapshot) {
      change_at[++changes] = x; hows[changes] = how; whos[changes] = who; texts[changes] = text
    }
    if (kind == 0 && text != "") { mark = text; mark_at = x }
    term = t; last = x
  } else if (type == 3) { now = t; commit = x }
  else if (type == 5 && x > last) { term = t; last = x }
  end = at; crc = sum
  return 1
}
# As etcd does, this passes over changes that are not valid.
function change(how, who, text,   other) {
  if (how == 1) { delete urls[who]; return }
  if (text ~ /"isPromote":true/) { learner[who] = 0; return }
  if ((how == 2) != (who in urls)) return
  for (other in urls) if (index(text, urls[other]) || (how == 3 && learner[other])) return
  describe(who, text)
}
function say(key, text) { printf "\"%s\": %s,\n", key, text == "" ? "null" : "\"" text "\"" }
function count(key, n) { printf "\"%s\": %s,\n", key, n == "" ? "null" : sprintf("%.0f", n) }
BEGIN { digits = "0123456789abcdef"; for (i = 0; i < 256; i++) value[sprintf("%02x", i)] = i; snapshot = last = 0 }
$1 == "fenced" { fenced = 1 }
$1 == "snapshot" { snapshot = number(substr($2, 1, 16)) }
$1 == "member" { describe($2, $0) }
$1 == "wal" && $2 ~ /^[0-9a-f-]*[.]wal$/ { files[++n] = $2; if (number(substr($2, 18, 16)) <= snapshot) from = n }
END {
  for (f = from ? from : 1; f <= n && !bad; f++) {
    file = files[f]; od = ""; at = end = ended = 0; held_at = -1
    while (record());
    close(od)
    if (!end) bad = 1
  }
  for (i = 1; i <= changes; i++) change(hows[i], whos[i], texts[i])
  used = snapshot || mark != ""
  if (fenced) state = "fenced"
  else if (bad) why = "its WAL cannot be read"
  else if (base == "damaged") why = "its database cannot be read"
  else if (!used) { if (base == "used") why = "its WAL is missing"; else state = "blank" }
  else if (!(self in urls)) why = "it is no member of its own cluster"
  else if (db_size == 0) why = "its database is missing"
  else state = "ok"
  print "{"
  say("state", state == "" ? "damaged" : state); say("why", why); say("cluster", cluster); say("member", self)
  count("term", used && !bad ? term + 0 : ""); count("index", used && !bad ? last : ""); count("commit", commit + 0)
  count("mark_at", mark != "" && mark_at <= commit ? mark_at : ""); say("mark", mark)
  say("tail", sprintf("%s %.0f %.0f %.0f", file, end, crc, now > term ? now : term))
  count("free", free * 1024); count("size", size * 1024); count("db_size", db_size * 1024)
  printf "\"db\": %s, \"started\": %s,\n", base == "used" ? "true" : "false", mark != "" ? "true" : "false"
  printf "\"members\": ["
  for (who in urls) {
    printf "%s{ \"id\": \"%s\", \"name\": \"%s\", \"urls\": [%s], \"learner\": %s }", comma, who, name[who], urls[who],
      learner[who] ? "true" : "false"
    comma = ", "
  }
  print "] }"
}'
