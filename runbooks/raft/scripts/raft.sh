# shellcheck shell=sh
# What the running server on this host says of Raft, as one JSON object: the term and index of its last entry, the index that
# it has applied, its leader, and the servers of its configuration.
# RAFT_STATS is a command that prints the Raft library's figures as `name = value` lines, as `consul info` does also without a
# leader. Without one, or if it fails, the object is empty; the probe `raft_log` then reads the server's files.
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
    printf "\"applied\": %.0f, ", said["applied_index"]
    printf "\"leader\": \"%s\", \"servers\": [%s] }\n", said["leader_addr"], servers
  }'
  ;;
*) echo '{}' ;;
esac
