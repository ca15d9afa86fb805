# shellcheck shell=sh
# What the server on this host knows of Raft, as one JSON object: the term and index of its last entry, its leader, and the
# servers of its configuration. RAFT_STATS is a command that prints the Raft library's figures as `name = value` lines, as
# `consul info` does also without a leader. Without one, or if it fails, they are read from raft.db and the snapshots in
# RAFT_DIR, and `from` is "disk". The object is empty if neither tells.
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

# Beside a write-ahead log, a raft.db is left over from before. A peers.json replaces the configuration at the next start.
if [ ! -s "${RAFT_DIR:-/nowhere}/raft.db" ] || [ -e "$RAFT_DIR/wal" ] || [ -e "$RAFT_DIR/peers.json" ]; then
  echo '{}'
  exit
fi

# raft.db is a BoltDB file. Its bucket `logs` is a B+ tree of entries in MessagePack, ordered by index.
for meta in "$RAFT_DIR"/snapshots/*[0-9]/meta.json; do
  [ ! -f "$meta" ] || { tr -d ' \t\n' <"$meta" && echo; }
done | awk '
function give_up() { print "{}"; exit }
function byte(at,   command, text) {
  if (chunk != int(at / 4096) + 1) {
    chunk = int(at / 4096) + 1
    command = sprintf("od -A n -v -t u1 -j %.0f -N 4096 \"$RAFT_DIR/raft.db\" 2>/dev/null", (chunk - 1) * 4096)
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
  cursor = field["Data"]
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
  transaction = little((at = meta()) + 64, 8)
  root = page(little(at + 32, 8))
  for (i = little(root + 10, 2); i-- && !logs;) {
    cursor = root + 16 + 16 * i
    cursor += little(cursor + 4, 4)
    if (string(4) == "logs") logs = cursor
  }
  if (!logs) give_up()
  walk(little(logs, 8) ? page(little(logs, 8)) : logs + 16, 0)   # a small bucket is stored in its parent
  if (little(meta() + 64, 8) != transaction) give_up()            # the server wrote meanwhile
  if (servers ~ /"id": "[^"]*:/) servers = ""                     # Raft protocol 2 logs its changes in another form
  printf "{ \"from\": \"disk\", \"term\": %.0f, \"index\": %.0f, \"leader\": \"\", \"servers\": [%s] }\n", term, last, servers
}'
