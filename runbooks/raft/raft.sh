# shellcheck shell=sh
# What the server on this host knows of Raft, as one JSON object: the term and index of its last entry, its leader, and the
# servers of its configuration. RAFT_STATS is a command that prints the Raft library's figures as `name = value` lines, as
# `consul info` does also without a leader. Without one, or if it fails, they are read from raft.db and the snapshots in
# RAFT_DIR, and `from` is "disk". The object is empty if neither tells. RAFT_STATE is the BoltDB file that takes the place
# of snapshots, as vault.db does; `since` is then the index of the configuration, and 1 after a peers.json. A disk
# does not know the leader, so RAFT_LEADER may name it.
LC_ALL=C
export LC_ALL
info=
[ -z "${RAFT_STATS-}" ] || info=$(eval "$RAFT_STATS" 2>/dev/null) || info=
case $info in *last_log_index*)
  echo "$info" | awk '
  $2 == "=" { said[$1] = $3 }
  $1 == "latest_configuration" {
    n = split($0, server, /[{]Suffrage:/)
    for (i = 2; i <= n; i++) {
      sub(/[}].*/, "", server[i])
      split(server[i], word, / (ID|Address):/)
      servers = servers (i > 2 ? ", " : "") "{ \"voter\": " (word[1] == "Voter" ? "true" : "false")
      servers = servers ", \"id\": \"" word[2] "\", \"address\": \"" word[3] "\" }"
    }
  }
  END {
    # after a recovery, the whole log is in the snapshot
    last = said["last_snapshot_index"] + 0 > said["last_log_index"] + 0 ? "last_snapshot" : "last_log"
    printf "{ \"from\": \"api\", \"term\": %.0f, \"index\": %.0f, ", said[last "_term"], said[last "_index"]
    printf "\"leader\": \"%s\", \"servers\": [%s] }\n", said["leader_addr"], servers
  }'
  exit
  ;;
esac

# Beside a write-ahead log, a raft.db is left over from before. A peers.json replaces the configuration at the next start;
# with RAFT_STATE only when the server is unsealed, which may be much later.
if [ ! -s "${RAFT_DIR:-/nowhere}/raft.db" ] || [ -e "$RAFT_DIR/wal" ] ||
  { [ -e "$RAFT_DIR/peers.json" ] && [ -z "${RAFT_STATE-}" ]; }; then
  echo '{}'
  exit
fi

# raft.db is a BoltDB file. Its bucket `logs` is a B+ tree of entries in MessagePack, ordered by index.
for meta in "$RAFT_DIR"/snapshots/*[0-9]/meta.json; do
  [ ! -f "$meta" ] || { tr -d ' \t\n' <"$meta" && echo; }
done | awk '
function say() {
  printf "{ \"from\": \"disk\", \"term\": %.0f, \"index\": %.0f, \"leader\": \"%s\", ", term, last, ENVIRON["RAFT_LEADER"]
  if (ENVIRON["RAFT_STATE"] != "") printf "\"since\": %.0f, ", since
  printf "\"servers\": [%s] }\n", servers
  exit
}
# A busy server never holds still. If it applies entries meanwhile, it has a leader, and its state says enough.
function give_up(   before) {
  if ((before = applied)) { applied = 0; state(); if (applied > before) say() }
  print "{}"
  exit
}
function byte(at,   command, text) {
  if (chunk != int(at / 4096) + 1) {
    chunk = int(at / 4096) + 1
    command = sprintf("od -A n -v -t u1 -j %.0f -N 4096 \"%s\" 2>/dev/null", (chunk - 1) * 4096, file)
    command | getline text
    close(command)
    if (split(text, bytes, " ") != 4096) give_up()
  }
  return bytes[at % 4096 + 1] + 0
}
function little(at, n,   sum) { while (n--) sum = sum * 256 + byte(at + n); return sum }
function big(n,   sum) { while (n--) sum = sum * 256 + byte(cursor++); return sum + 0 }
function string(n,   text) { if (n > 255) give_up(); while (n--) text = text sprintf("%c", byte(cursor++)); return text }
function page(id) { if (little(id * size, 8) != id) give_up(); return id * size }
function server(suffrage, id, address) {
  if ((id address) !~ /^[][0-9A-Za-z:._%-]+$/) give_up()
  return "{ \"voter\": " (suffrage == 0 ? "true" : "false") ", \"id\": \"" id "\", \"address\": \"" address "\" }"
}
# The value at the cursor. The values of a map go to `field`; of `Data`, only where it begins.
function unpack(name,   tag, n, list) {
  tag = byte(cursor++)
  if (tag < 128) return tag
  if (tag == 192) return ""
  if (tag >= 204 && tag <= 211) return big(2 ^ (tag % 4))
  if (tag < 144) {
    for (n = tag - 128; n > 0; n--) { name = unpack(); field[name] = unpack(name) }
    return ""
  }
  if (tag < 160 || tag == 220) {
    for (n = tag == 220 ? big(2) : tag - 144; n > 0; n--) {
      unpack()
      list = list (list == "" ? "" : ", ") server(field["Suffrage"], field["ID"], field["Address"])
    }
    return list
  }
  if (tag < 192) n = tag - 160
  else if (tag >= 196 && tag <= 198) n = big(2 ^ (tag - 196))
  else if (tag >= 217 && tag <= 219) n = big(2 ^ (tag - 217))
  else give_up()
  if (name == "" || name == "ID" || name == "Address") return string(n)
  cursor += n
  return cursor - n
}
# From the last entry back to the last configuration (type 5), or to the snapshot.
function entry(at) {
  cursor = at; field["Index"] = ""
  unpack()
  if (field["Index"] == "") give_up()
  if (field["Index"] <= snapshot) { done = 1; return }
  if (field["Index"] > last) { last = field["Index"]; term = field["Term"] }
  if (field["Type"] != 5) return
  cursor = field["Data"]; since = field["Index"]
  unpack()
  servers = field["Servers"]; done = 1
}
function walk(at, depth,   kind, n, i, element, places) {
  kind = little(at + 8, 2); n = little(at + 10, 2)
  if ((kind != 1 && kind != 2) || depth > 16) give_up()
  for (i = 0; i < n; i++) {
    element = at + 16 + 16 * i
    places[i] = kind == 1 ? little(element + 8, 8) : element + little(element + 4, 4) + little(element + 8, 4)
  }
  while (n-- && !done) if (kind == 1) walk(page(places[n]), depth + 1); else entry(places[n])
}
# Of the two meta pages, the one with the later transaction counts.
function meta() {
  chunk = 0
  if (little(16, 4) != 3977042669 || little((size = little(24, 4)) + 16, 4) != 3977042669) give_up()
  return little(size + 64, 8) > little(64, 8) ? size : 0
}
# Where the value of a key begins in a leaf, and in `end` where it ends; 0 if there is none.
function value(leaf, key,   i, element) {
  for (i = little(leaf + 10, 2); i--;) {
    element = leaf + 16 + 16 * i
    cursor = element + little(element + 4, 4)
    if (string(little(element + 8, 4)) == key) { end = cursor + little(element + 12, 4); return cursor }
  }
  return 0
}
function bucket(name,   at) {
  if (!(at = value(page(little(meta() + 32, 8)), name))) give_up()
  return little(at, 8) ? page(little(at, 8)) : at + 16   # a small bucket is stored in its parent
}
function varint(   sum, unit, b) { for (unit = 1; (b = byte(cursor++)) > 127; unit *= 128) sum += (b - 128) * unit; return sum + b * unit }
# The last entry that was applied, and its configuration. Both are Protocol Buffers, which leave out a 0.
function state(   leaf, tag, n, stop, suffrage, id, address) {
  file = "$RAFT_STATE"; leaf = bucket("config"); servers = ""
  if (value(leaf, "latest_indexes"))
    while (cursor < end) if (byte(cursor++) == 8) term = varint(); else last = snapshot = varint()
  if (value(leaf, "latest_config"))
    while (cursor < end) {
      tag = byte(cursor++); n = varint()
      if (tag == 8) { since = n; continue }
      suffrage = 0
      for (stop = cursor + n; cursor < stop;) {
        tag = byte(cursor++); n = varint()
        if (tag == 8) suffrage = n; else if (tag == 18) id = string(n); else address = string(n)
      }
      servers = servers (servers == "" ? "" : ", ") server(suffrage, id, address)
    }
  applied = snapshot
}
function member(text, name) { return match(text, "\"" name "\":\"?[^\",}]*") ? substr(text, RSTART + length(name) + 3, RLENGTH - length(name) - 3) : "" }
function unquoted(text) { return substr(text, 2) }
member($0, "Term") + 0 > term || (member($0, "Term") + 0 == term && member($0, "Index") + 0 > snapshot) {
  term = member($0, "Term") + 0; last = snapshot = member($0, "Index") + 0; newest = $0
}
END {
  RS = "x"                     # all that od prints is one record
  n = split(newest, part, /[{]"Suffrage":/)
  for (i = 2; i <= n; i++)
    servers = servers (i > 2 ? ", " : "") server(part[i] + 0, unquoted(member(part[i], "ID")), unquoted(member(part[i], "Address")))
  if (ENVIRON["RAFT_STATE"] != "") state()
  file = "$RAFT_DIR/raft.db"
  transaction = little(meta() + 64, 8)
  walk(bucket("logs"), 0)
  if (little(meta() + 64, 8) != transaction) give_up()            # the server wrote meanwhile
  if (servers ~ /"id": "[^"]*:/) servers = ""                     # Raft protocol 2 logs its changes in another form
  say()
}'
